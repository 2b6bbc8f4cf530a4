"""Studies of several variants: sweeps, comparisons and placements."""

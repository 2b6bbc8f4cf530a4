"""The figures of studies with several variants. :mod:`.catalogue` lists those of sweeps and comparisons."""

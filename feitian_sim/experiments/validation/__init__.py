"""Comparison of simulated results with published ones."""

"""Rough estimates of what a run will cost."""

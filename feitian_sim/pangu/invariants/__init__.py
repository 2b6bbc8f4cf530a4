"""Invariants of Pangu."""

"""Invariants of Fuxi."""

"""Invariants of Nuwa."""

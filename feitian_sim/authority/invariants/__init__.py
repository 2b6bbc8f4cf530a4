"""Invariants of the security service."""

"""Invariants that hold for the servers of every subsystem."""

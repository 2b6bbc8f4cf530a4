"""Loads of Nuwa: reads and writes, locks, and histories for the checker."""

"""Builds a runnable platform from a scenario."""

"""Replay of stored runs: verification, differences and causes."""

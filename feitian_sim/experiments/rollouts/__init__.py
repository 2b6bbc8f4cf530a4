"""Rollouts that the `dayu` commands control."""

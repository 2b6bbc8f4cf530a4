"""Rollouts that the `dayu` commands steer."""

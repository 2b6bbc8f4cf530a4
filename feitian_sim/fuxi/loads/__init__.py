"""Loads of Fuxi: jobs, job traces, and requests to a partitioned service."""

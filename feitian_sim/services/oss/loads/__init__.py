"""Loads of OSS: object requests, object traces, and histories for the checker."""

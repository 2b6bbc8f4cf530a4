"""Loads of the security service: key rotation."""

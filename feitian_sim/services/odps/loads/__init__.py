"""Loads of ODPS: SQL statements."""

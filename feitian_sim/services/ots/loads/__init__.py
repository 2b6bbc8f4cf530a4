"""Loads of OTS: YCSB, and histories of rows for the checker."""

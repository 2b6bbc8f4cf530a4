"""Loads of Pangu: files, logs, random access files, and their histories for the checker."""

"""Pangu workloads on files, logs and random access files, some of which record histories for checking."""

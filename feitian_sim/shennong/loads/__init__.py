"""Loads of Shennong: dashboard queries for the checker."""

"""Observers of the whole simulation, which supply ground truth to metrics and checks.

Server code must not import them.
"""

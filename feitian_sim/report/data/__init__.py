"""Reads a results folder, and reduces its facts to the numbers and series that sections and figures show.

Nothing here formats text or draws.
"""

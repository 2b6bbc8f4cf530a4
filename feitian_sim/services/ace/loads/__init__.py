"""Loads of ACE: visitors of a web application."""

"""Loads on the bare hardware: network flow traces, and a request queue at one machine's CPU cores."""

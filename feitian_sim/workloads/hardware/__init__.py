"""Loads of the bare hardware: flow traces, and a queue at the cores of one machine."""

"""Shennong, the monitoring system: per-machine agents, an elected master, alarms, analysis and diagnosis.

Shennong runs on the machines and links that it monitors. It sees only the data that its agents send, and has no other
access to the simulation's state.
"""

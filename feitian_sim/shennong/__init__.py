"""Shennong, the monitoring system: agents on all machines, one elected master, alarm rules, analysis and diagnosis.

It runs on the machines and links that it monitors. It knows what its agents have sent, and nothing else of the
simulation.
"""

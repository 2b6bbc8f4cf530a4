"""What ``feitian explain``, ``feitian list`` and ``feitian schema`` print.

All of it is derived from the declarations of keys, metrics and presets. No module here is needed to run a scenario.
"""

"""Which event caused which.

These modules name and record the events of a run, and link each event to its cause. ``feitian why`` and ``feitian diff``
read these records; other runs do not keep them.
"""

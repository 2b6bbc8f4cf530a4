"""Tests the report of utilisation with planted bottlenecks: ``make bottlenecks``.

:mod:`.families` lists roomy scenarios and the settings that can be narrowed in each. :mod:`.planting` narrows one until
the result is worse, :mod:`.verdict` checks that the report shows its key, and
:mod:`.campaign` is the command.

A setting is narrowed until relaxing it again makes the result 2.5 times better. Settings that only add latency are not
tested.
"""

"""Tests the ``Limit`` line with planted bottlenecks: ``make bottlenecks``.

:mod:`.families` lists roomy scenarios and the settings that can be narrowed in each. :mod:`.planting` narrows one until
the result is worse, :mod:`.verdict` checks that ``Limit`` names it and that its advice does no harm, and
:mod:`.campaign` is the command.
"""

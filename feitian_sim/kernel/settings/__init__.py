"""What every section of a scenario is built from.

:mod:`.types` has the base model and the quantities with units. The other modules merge and annotate settings, report
wrong values, and locate the files that a scenario names.
"""

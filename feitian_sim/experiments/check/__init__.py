"""``feitian check``: runs a scenario under random faults over many seeds with all invariants on, and shrinks failures.

:mod:`.trial` generates the faults and settings of one seed, and :mod:`.run_trial` runs it and reports any violation.
:mod:`.seed_search` does so for many seeds, :mod:`.shrink` minimises a failing seed, and :mod:`.failure_scenario` writes
it as a scenario that reproduces the failure.
"""

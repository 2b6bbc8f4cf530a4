"""Experiments: run scenarios, store their results, and read, compare and check them.

The subpackages, from the top; each imports only from the rows below its own:

- :mod:`.check` searches for violations of invariants, :mod:`.replay` verifies and explains stored runs,
  :mod:`.validation` compares results with published numbers, :mod:`.rollouts` serves the ``dayu`` commands.
- :mod:`.durability` estimates the probability of data loss.
- :mod:`.studies` runs sweeps and comparisons.
- :mod:`.runs` simulates a scenario; its runs are substreams of one seed.
- :mod:`.answer` computes what a summary opens with, :mod:`.estimate` what a run will cost.
- :mod:`.results` writes and reads the results folder: facts as tables, metrics with intervals, verdicts, a manifest.

Wall clocks, files and signals are used here; none of them reaches a simulation. Reports are in the layer above, so
functions that draw are passed in.
"""

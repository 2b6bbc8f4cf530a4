"""Experiments: run scenarios, store their results, and read, compare and check them.

The subpackages, highest layer first; each imports only from the rows below its own:

- :mod:`.check` searches for invariant violations, :mod:`.replay` verifies and explains stored runs, :mod:`.validation`
  compares results with published numbers, :mod:`.rollouts` serves the ``dayu`` commands.
- :mod:`.kinds` is the table of the kinds of study: :mod:`.durability`, :mod:`.compare`,
  :mod:`.assessment`, :mod:`.sweep`, and the single run. :mod:`.precompile` fills the cache of compiled loops.
- :mod:`.studies` has their common life cycle: one stored request, one runner, one result.
- :mod:`.runs` simulates a scenario; its runs use random substreams of one seed.
- :mod:`.answer` computes a run's key findings, :mod:`.estimate` predicts its CPU time and memory.
- :mod:`.results` writes and reads the results folder: facts as tables, metrics with intervals, verdicts, a manifest.

This layer uses wall clocks, files and signals, but none of them affects a simulation. Reports are in the layer above, so
plotting functions are passed in.
"""

"""Experiments: run scenarios, store their results, and read, compare and check them.

``run`` simulates a scenario (its runs are substreams of one seed) and stores the results: facts as tables, metrics with
intervals, verdicts, a manifest. ``verify`` repeats a folder and compares digests. ``validate`` compares scenarios with
published numbers. ``estimate`` predicts what a run will take. ``doctor`` checks the environment.
Wall clocks, files and signals are used here; none of them reaches a simulation. Reports are in
the layer above, so functions that draw are passed in.
"""

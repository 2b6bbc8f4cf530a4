"""Speed against yardsticks in the same process: ``make bench``, or ``python -m tests.tools.benchmarks NAME...``.

Each file measures one part and yields lines of one table. A ratio is the median of some paired rounds, so that a noisy
machine moves both sides alike. No aim is in seconds, which hold for one computer only. Where there is no closer
yardstick, CPU time is counted in stock SimPy timeouts (:func:`.line.in_timeouts`), with compiled code loaded.

An aim is either a ratio to a named peer, which may be missed, or a guard against regression, which fails the command.
A guard allows at most about 1.5 times the cost that was measured when it was set. Lower it when the code gets faster.
"""

"""``feitian durability``: estimates data loss over years for each scenario variant, by three methods.

:mod:`.assessment` applies the methods of :mod:`feitian_sim.pangu.durability` to one variant, and :mod:`.plain` aggregates
its simulated years. :mod:`.figures` defines the metrics shown. :mod:`.study` assesses all variants and writes the results
folder. :mod:`.published` provides single metrics to ``feitian validate``.
"""

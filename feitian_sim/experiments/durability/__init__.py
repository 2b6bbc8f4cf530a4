"""``feitian durability``: years of failures for each variant of a scenario, by three methods.

:mod:`.assessment` applies the methods of :mod:`feitian_sim.pangu.durability` to one variant, and :mod:`.plain` sums up
its simulated years. :mod:`.figures` defines the metrics shown. :mod:`.study` assesses all variants and writes the results
folder. :mod:`.published` provides single metrics to ``feitian validate``.
"""

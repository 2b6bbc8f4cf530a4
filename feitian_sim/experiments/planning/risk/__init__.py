"""The probabilities with which a design loses data: in a year of recurring faults, and in a power outage.

:mod:`.risks` has those of a table of designs, and :mod:`.published` those of ``feitian validate``. Both, like ``feitian
durability``, use the :mod:`.estimator`. It feeds the engine, :mod:`feitian_sim.pangu.risk`, with what only a simulation
of the :mod:`.cluster` shows: the times of repairs (:mod:`.probes`), and the places of data while a domain is out
(:mod:`.displacement`). It counts simulated years too (:mod:`.plain`). :mod:`.diagnosis` explains its result.
"""

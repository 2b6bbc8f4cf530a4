"""Workloads: the framework of load generators, and the loads of the systems below it.

A load draws its operations and their times from random streams keyed by its name and the number of the client or arrival.
A client executes each operation and reports it as a fact. Each load is a configuration (:mod:`.paced_config`,
:mod:`.history_config`) and a small class with ``setup``, ``start`` and ``check`` (:mod:`.context`).

:mod:`.arrival` generates the arrival times of open loads, :mod:`.load_driver` drives open and closed loads, and
:mod:`.popularity` draws their keys. :mod:`.history_recorder` records operations for the checker, :mod:`.traces` reads
published traces, and :mod:`.wrong_requests` sends invalid requests to any service.

A system keeps its loads in its own ``loads/`` and declares them in ``Subsystem.loads``. Nuwa, Kuafu and the hardware lie
below this package, so their loads are here: :mod:`.nuwa`, :mod:`.rpc` and :mod:`.hardware`.
"""

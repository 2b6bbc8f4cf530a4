"""Workloads: the framework for load generators, and the loads of the lowest-layer systems.

A load picks its operations and their times from random streams keyed by its name and the number of the client or arrival.
A client executes each operation and reports it as a fact. Each load is a configuration (:mod:`.paced_config`,
:mod:`.history_config`) and a small class with ``setup``, ``start`` and ``check`` (:mod:`.context`).

:mod:`.arrival` generates open-loop arrival times, :mod:`.load_driver` drives open-loop and closed-loop loads, and
:mod:`.popularity` picks their keys. :mod:`.history_recorder` records operations for the checker, :mod:`.traces` reads
published traces, and :mod:`.invalid_requests` sends invalid requests to any service.

A system keeps its loads in its own ``loads/`` and declares them in ``Subsystem.loads``. Nuwa, Kuafu and the hardware are
in lower layers than this package, so their loads are here: :mod:`.nuwa`, :mod:`.rpc` and :mod:`.hardware`.
"""

"""Checks that a failover changes no outcome: ``make failovers``.

``storage`` and ``services`` draw long operations, ``oracle`` runs one with and without a failover of its master, and
``campaign`` is the command.

``roles`` is a second command, which pauses, kills and crashes every role beside the workloads of ``platform.yaml``.
``cells`` lists its faults, ``cell_runs`` runs one, and ``cell_checks`` checks the finished runs.
``cell_screens`` reads what the screen of a run shows, and what its clients saw.
"""

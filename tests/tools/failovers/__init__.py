"""Checks that a failover changes no outcome: ``make failovers``.

``storage`` and ``services`` draw long operations, ``oracle`` runs one with and without a failover of its master, and
``campaign`` is the command.
"""

"""The Pangu master: namespace, chunk table, leases, repair and moves, over a replicated log.

:mod:`.server` is the process, :mod:`.leader_term` runs one term as the elected leader, and :mod:`.master` holds the
decision logic.
"""

"""Repair: which missing replica or piece is restored next, and between which servers. It performs no I/O.

A *clone* is the copy that restores one replica. Read the modules in this order:

1. :mod:`.queue`: the order of repairs.
2. :mod:`.scheduler`: starts the most urgent repair for which there are servers and slots.
3. :mod:`.targets` and :mod:`.sources`: the servers of a clone, avoiding those in :mod:`.failures`.
4. :mod:`.slots` and :mod:`.start_limit`: the running clones, and the limits on them.
5. :mod:`.planner`: the default delay, rank, limit and source. A scenario can replace each.

:mod:`.chunks` is what all of them read about a chunk. :mod:`.groups` and :mod:`.backfills` matter only under a policy
whose unit is the placement group, as in Ceph.
"""

from feitian_sim.pangu.master.repair.planner import RepairPlanner

__all__ = ["RepairPlanner"]

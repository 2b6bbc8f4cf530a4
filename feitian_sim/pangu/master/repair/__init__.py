"""Repair: which missing replica or piece is restored next, and between which servers. It performs no I/O.

- :mod:`.planner`: the decisions that a scenario can replace.
- :mod:`.queue`: the chunks that wait, by urgency.
- :mod:`.slots`: the running *clones* (repair copies), and the slots that they occupy.
- :mod:`.sources` and :mod:`.targets`: the servers of a clone, avoiding those in :mod:`.failures`.
- :mod:`.scheduler`: joins these. The master calls its ``start_next_clone`` until it gets None.
- :mod:`.backfills`: the scheduler under a policy whose unit is the placement group.
- :mod:`.chunks`: what all of them read about a chunk.
"""

from feitian_sim.pangu.master.repair.planner import RepairPlanner

__all__ = ["RepairPlanner"]

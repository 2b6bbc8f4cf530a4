"""Migration: moves replicas to rebalance, grow or shrink the cluster (P6).

A move is a clone and then a drop. When the clone has arrived, the chunk has one replica too many, and that of the source
is dropped. If a replica was lost meanwhile, the clone replaces it and nothing is dropped. So a chunk never has fewer
replicas than before the move. Under a spread rule, a stripe has one move at a time, and none starts while one of its
pieces is being repaired.

:mod:`.scheduler` is the master's entry point. It gives the four kinds of moves their turns, in this order:

1. :mod:`.remapped`: placement groups that were mapped to other disks (``RemapState``).
2. :mod:`.misplaced`: chunks that break the spread rule (``MisplacedState``).
3. :mod:`.drain_rounds` and :mod:`.drain`: the replicas of servers that leave (``DrainState``).
4. :mod:`.balance`: what the rebalancer has planned.

Every move begins in :mod:`.starts`, holds slots in :mod:`feitian_sim.pangu.master.moves`, and ends in :mod:`.endings`
(``Outcome``).
"""

"""The batched model of Pangu: years of failures on petabytes, with every repair accounted for piece by piece.

It is the cheaper representation of a cell (DESIGN rule 5), chosen by ``pangu.model: batched``. The hardware, its faults,
the clock, the random streams, the placement policies, the order of repairs and their limits are those of the explicit
model. There are no messages and no clients.

A *group* is the replicas of a chunk, or a stripe of a code; each of its *pieces* lies on one disk. :mod:`.layout` places
the dataset into a :mod:`.group_table`. :mod:`.cell` follows the hardware: which servers are silent or dead, which disks
have failed, which pieces are damaged. :mod:`.scheduler` keeps the queues of repairs and moves and dispatches them in
batches, for which :mod:`.targets` chooses servers in one step. :mod:`.loops` starts and ends each single copy in compiled
code, from one event of the simulation to the next. :mod:`.moves` drains servers and runs the rebalancer.

A test compares it with the explicit model at 100 machines: counts are equal, and repair times differ by less than 3 %.
The differences are these:

- A master is always available. Faults of masters and of Nuwa have no effect.
- A copy from or to a server that falls silent ends at once and is queued again, without a timeout.
- A copy keeps the share of links and disks that it has at its start, and no link exceeds its capacity. Where these limit
  repair and not the slots, times differ by up to 5 %; by 12 % where equal chunks all share one full link. The core of a
  fat tree limits nothing.
- A repair finds all damage of its group, also in pieces that it does not read.
- A piece on a dead server is dropped when its replacement is complete, not when the server returns.
- A few targets of a copy are chosen before its turn. If none has a free slot then, it waits and others go ahead. Where
  all slots of all servers are taken, repairs take 5 % longer for that, and drains 17 %.
- A ``pangu.repair`` fact aggregates copies whose recovery times differ by 1 % at most, and has the longest of them.
- Energy is not counted.
"""

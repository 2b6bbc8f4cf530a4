"""The batched model of Pangu: simulates years of failures on petabytes, accounting for every repair.

It is the cheaper representation of a cell (design rule 5), chosen by ``pangu.model: batched``. It shares the hardware,
faults, clock, random streams, placement policies, repair order and repair limits with the explicit model. There are no
messages. Its clients are open ``read`` and ``write`` loads.

Terms
-----

- A *group* is the replicas of a chunk, or an erasure-coded stripe. Each of its *pieces* is stored on one disk.
- A *row* is an entry of the table: the disks of one group. In a large dataset a row has a *weight*, and stands for that
  many real groups on the same disks (:mod:`.table.weights`).
- A *copy* repairs or moves one piece of a row. A *request* is one read or write of a client.
- A *lane* is a kind of copy, with its own queue and its own slots for running copies. There are four: repairs, drains,
  balancing, and moves of misplaced pieces.
- A *step* is one of the parts of a longer job, which run one after the other. A step of a request reads or writes one
  chunk or stripe, or as much of it as one write request holds. A step of a backfill is one copy
  (:mod:`feitian_sim.pangu.recovery.backfill`).
- A *leg* is one of the parts of a transfer, which run at the same time. A leg of a copy is its work on one *link*:
  a disk, a NIC or a link between switches. A leg of a request's step transfers one piece over its whole route, or writes
  through a pipeline of replicas.

For example, a disk fails, and each row with a piece on that disk gets a copy in the lane of repairs. Within a rack, such
a copy has legs on the source's disk and NIC, and on the target's NIC and disk. Meanwhile a client reads a file of three
replicated chunks: that request has three steps, with one leg each.

Map
---

- :mod:`.table` holds the disk of every piece.
- :mod:`.cell` tracks the hardware: which servers are silent or dead, which disks have failed, which pieces are damaged.
- :mod:`.copies` queues repairs and moves, plans them in batches, and starts and ends each copy between simulation events.
- :mod:`.requests` serves requests in compiled code.
- :mod:`.loads` draws their arrivals, cuts a run into windows, and lets requests and copies slow each other.

``make accuracy`` compares it with the explicit model on random scenarios. ``docs/explanation/accuracy.md`` has the
results, and ``docs/explanation/batched-model.md`` lists how the models differ.
"""

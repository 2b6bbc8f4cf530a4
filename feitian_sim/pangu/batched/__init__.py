"""The batched model of Pangu: simulates years of failures on petabytes, accounting for every repair.

It is the cheaper representation of a cell (design rule 5), chosen by ``pangu.model: batched``. It shares the hardware,
faults, clock, random streams, placement policies, repair order and repair limits with the explicit model. There are no
messages. Its clients are open ``read`` and ``write`` loads.

A *group* is the replicas of a chunk, or an erasure-coded stripe; each of its *pieces* is stored on one disk.
:mod:`.table` holds the disk of every piece. :mod:`.cell` tracks the hardware: which servers are silent or dead, which
disks have failed, which pieces are damaged. :mod:`.copies` queues repairs and moves, plans them in batches, and starts
and ends each copy between simulation events.
:mod:`.requests` serves requests in compiled code. :mod:`feitian_sim.pangu.batched.loads` draws their arrivals, cuts a
run into windows, and lets requests and copies slow each other.

``make accuracy`` compares it with the explicit model on random scenarios. ``docs/explanation/accuracy.md`` has the
results, and ``docs/explanation/systems/pangu.md`` lists how the models differ.
"""

"""Repairs and moves: their queues, their targets, and the compiled loop that runs them on shared disks and links.

:mod:`feitian_sim.pangu.batched` defines copy, row, lane, leg and step.

In Python:

- :mod:`.scheduler`: the queues, the batches, and when the loop runs.
- :mod:`.targets`: the placement policy, and its targets for a whole batch.
- :mod:`.moves`: drains, the rebalancer, and misplaced pieces.
- :mod:`.backfills`: repairs and moves under a policy whose unit is the placement group.
- :mod:`.allocation` and :mod:`.speeds`: the loop's arrays, and their updates from the hardware.

In the loop:

- :mod:`.state`: the records and arrays.
- :mod:`.loop`: the start and the end of a copy.
- :mod:`.slots`: its slots, sources and disk.
- :mod:`.sampling`: its target.
- :mod:`.transfers`: its route and its duration.
- :mod:`.shares` and :mod:`.stalls`: how other copies and clients slow it.
- :mod:`.changes`: new speeds, new shares of the slots, and aborts.
- :mod:`.heap`: the order of the running copies.
"""

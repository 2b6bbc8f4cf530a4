"""The order of repairs against its specification (P3), while replicas are lost and restored at random."""

from random import Random

import numpy as np
import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.master.chunk_table import ChunkTable, Locations
from feitian_sim.pangu.master.repair.chunks import ChunkView
from feitian_sim.pangu.master.repair.scheduler import RepairScheduler
from feitian_sim.pangu.master.repair.slots import Clone
from feitian_sim.pangu.placement import create_placement_policy
from feitian_sim.testing.placement import cluster

CHUNKS = 10


class Recovery:
    """A planner, beside a plain record of the replicas and of the running repairs."""

    def __init__(self, seed: int, order: str) -> None:
        self.draw = draw = Random(seed)
        self.view = cluster([draw.randint(1, 2) for _ in range(draw.randint(4, 5))])
        self.racks = self.view.rack.tolist()
        self.config = RepairConfig(
            order=order,
            delay="0s",
            per_server=draw.randint(1, 2),
            per_cluster=draw.randint(1, 6),
        )
        chunks = ChunkTable()
        chunks.load(np.full(CHUNKS, 10, dtype=np.int64))
        self.locations = Locations(3)
        self.locations.cover(CHUNKS)
        self.holders: list[list[int]] = [[] for _ in range(CHUNKS)]
        for chunk in range(CHUNKS):
            for _ in range(3):
                self.store(chunk, draw.choice(self.list_on_other_racks(chunk)))
        stream = Simulation(seed).stream("repair")
        policy = create_placement_policy("rack-spread")
        known = ChunkView(replicas=3, table=chunks, locations=self.locations, policy=policy, stripe_policy=policy)
        self.planner = RepairScheduler(config=self.config, chunks=known, view=self.view, stream=stream)
        self.running: dict[int, Clone] = {}
        # The chunks that wait for a repair, longest first.
        self.waiting: list[int] = []

    def list_on_other_racks(self, chunk: int) -> list[int]:
        taken = {self.racks[server] for server in self.holders[chunk]}
        return [server for server, rack in enumerate(self.racks) if rack not in taken]

    def store(self, chunk: int, server: int) -> None:
        self.holders[chunk].append(server)
        self.locations.add(chunk, server)

    def change(self) -> None:
        """Finish the repair of a random chunk, or else lose one of its replicas."""
        chunk = self.draw.randrange(CHUNKS)
        holders = self.holders[chunk]
        if chunk in self.running:
            self.planner.on_clone_ended(chunk, now_ns=0)
            self.store(chunk, self.running.pop(chunk).target)
        elif len(holders) > 1:
            self.locations.remove(chunk, holders.pop(self.draw.randrange(len(holders))))
        if len(holders) < 3:
            self.planner.add([chunk], 0)
            if chunk not in self.waiting:
                self.waiting.append(chunk)

    def list_routes(self, chunk: int) -> list[tuple[int, int]]:
        """Return all pairs of source and target with which a repair of the chunk could start now."""
        if len(self.running) >= self.config.per_cluster:
            return []
        sources = [clone.source for clone in self.running.values()]
        targets = [clone.target for clone in self.running.values()]
        return [
            (source, target)
            for target in self.list_on_other_racks(chunk)
            for source in self.holders[chunk]
            if max(sources.count(source), targets.count(target)) < self.config.per_server
        ]


@pytest.mark.slow
@pytest.mark.parametrize("order", ["priority", "fifo"])
def test_the_most_urgent_of_the_possible_repairs_starts(order: str):
    started = 0
    for seed in range(150):
        recovery = Recovery(seed, order)
        for _ in range(30):
            for _ in range(recovery.draw.randint(0, 5)):
                recovery.change()
            sealed = recovery.draw.sample(range(CHUNKS), CHUNKS - 2)
            possible = [chunk for chunk in recovery.waiting if chunk in sealed and recovery.list_routes(chunk)]
            clone = recovery.planner.start_next_clone(0, sealed.__contains__)
            if clone is None:
                assert not possible, seed
                continue
            assert clone.chunk in possible, seed
            assert (clone.source, clone.target) in recovery.list_routes(clone.chunk), seed
            if order == "fifo":
                assert clone.chunk == possible[0], seed
            else:
                assert len(recovery.holders[clone.chunk]) == min(len(recovery.holders[chunk]) for chunk in possible), seed
            recovery.waiting.remove(clone.chunk)
            recovery.running[clone.chunk] = clone
            started += 1
    assert started > 2000

"""What observers count from changes alone, against a count of everything."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.pangu.master.chunk_table import ChunkTable, Locations
from feitian_sim.pangu.observer.shortfall import Shortfall
from tests.support.pangu.cell_harness import CellHarness

REPLICAS = 3
CHUNK, SERVER = st.integers(0, 30), st.integers(0, 4)
STEP = st.tuples(st.sampled_from(["new", "seal", "delete", "add", "remove", "many", "look"]), CHUNK, SERVER)


@pytest.mark.slow
@settings(max_examples=100, deadline=None)
@given(st.lists(STEP, max_size=60))
def test_the_shortfall_is_that_of_all_chunks(steps):
    table, locations = ChunkTable(), Locations(REPLICAS)
    table.load(np.full(4, 5, dtype=np.int64))
    shortfall, locations.changed = Shortfall(table, REPLICAS), []
    for what, chunk, server in (*steps, ("look", 0, 0)):
        chunk = min(chunk, table.count - 1)
        match what:
            case "new":
                table.add(table.count)
            case "seal":
                table.seal(chunk, 7)
            case "delete":
                table.remove(chunk)
            case "add":
                locations.add(chunk, server)
            case "remove":
                locations.remove(chunk, server)
            case "many":
                locations.add_many(np.arange(chunk, dtype=np.int64), server)
            case "look":
                changed, locations.changed = locations.changed, []
                shortfall.update(locations.count_live(table.count), [changed])
                there = [chunk for chunk in range(table.count) if table.present[chunk] and table.sealed[chunk]]
                missing = [max(0, REPLICAS - locations.count_copies(chunk)) for chunk in there]
                assert shortfall.by_level == [missing.count(level) for level in range(REPLICAS + 1)]
                assert shortfall.missing == sum(missing)


def test_the_intact_replicas_are_those_on_the_disks():
    """A server is lost, another restarts, a disk fails and files are written, each between two samples."""
    harness = CellHarness(dataset={"bytes": "5GB", "file_size": "256MiB"})
    client, truth = harness.client(), harness.cell.truth
    for number, injection in enumerate(
        (
            lambda: harness.machine(0).crash("test"),
            lambda: harness.machine(3).disks[0].fail("test"),
            lambda: harness.machine(0).restart(),
        )
    ):
        truth.sample()
        injection()
        harness.do(client.create(f"/{number}"))
        harness.do(client.append(f"/{number}", 1 << 20))
        harness.run(harness.sim.now / 10**9 + 20)
        state = truth.read_state()
        counted = truth.count_intact_replicas(state)
        local_replicas = [replicas for replicas in harness.cell.local_replicas.values() if replicas.machine.up]
        for chunk in range(state.chunks.count):
            version = int(state.chunks.versions[chunk])
            assert counted[chunk] == sum(replicas.is_intact(chunk, version) for replicas in local_replicas)
        assert harness.cell.disk_use.bytes.tolist() == [machine.used_bytes for machine in harness.machines.machines]

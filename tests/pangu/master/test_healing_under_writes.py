"""Chunks are repaired, drained and spread again while a client keeps writing to them."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from tests.support.pangu.cell_harness import MIB, CellHarness

pytestmark = pytest.mark.slow

PATH = "/busy"
KINDS = pytest.mark.parametrize("kind", ["ordinary", "log", "random access"])


class BusyCell(CellHarness):
    """Three zones, and a writer whose chunk never gets full and whose lease never expires."""

    def __init__(self) -> None:
        super().__init__(
            racks=6, per_rack=2, zones=3, dataset=None, spread={"zone": 1}, lease="4s", repair={"delay": "0s"}
        )
        self.written_ns = 0

    def start_writer(self, kind: str) -> None:
        self.sim.process(self._write(kind))
        self.advance(20)

    def _write(self, kind: str) -> Any:
        client = self.client(self.cell.masters.machine.name)
        if kind == "ordinary":
            yield from client.create(PATH)
        else:
            file = yield from (client.create_log(PATH) if kind == "log" else client.create_blocks(PATH, MIB))
        while True:
            if kind == "ordinary":
                yield from client.append(PATH, 4096)
            elif kind == "log":
                yield from file.append(4096)
            else:
                yield from file.write(0, 4096)
                yield from file.flush()
            self.written_ns = self.sim.now
            yield self.sim.timeout(SECOND // 2)

    def advance(self, seconds: int) -> None:
        self.sim.run_until(self.sim.now + seconds * SECOND)

    def remote_holder(self) -> Any:
        """A machine outside the writer's zone that has a replica of the last chunk."""
        machines = map(self.machine, self.holders(self.chunks(PATH)[-1]))
        return next(machine for machine in machines if machine.zone != self.cell.masters.machine.zone)

    def zones(self) -> set[tuple[int, ...]]:
        """For each chunk, the zones of its replicas on running machines."""
        holders = [map(self.machine, self.holders(chunk)) for chunk in self.chunks(PATH)]
        return {tuple(sorted(machine.zone for machine in machines if machine.up)) for machines in holders}

    def assert_healthy(self) -> None:
        assert self.zones() == {(0, 1, 2)}
        assert self.sim.now - self.written_ns < SECOND


@KINDS
def test_a_lost_replica_is_restored(kind: str) -> None:
    harness = BusyCell()
    harness.start_writer(kind)
    harness.remote_holder().crash("a test")
    harness.advance(120)
    harness.assert_healthy()


@KINDS
def test_a_server_is_drained(kind: str) -> None:
    harness = BusyCell()
    harness.start_writer(kind)
    harness.order(21, harness.remote_holder().name, "drain")
    harness.advance(120)
    assert harness.table("pangu.drained")
    harness.assert_healthy()


@KINDS
def test_a_chunk_from_a_zone_outage_is_spread_again(kind: str) -> None:
    harness = BusyCell()
    zone = (harness.cell.masters.machine.zone + 1) % 3
    lost = [machine for machine in harness.machines.machines if machine.zone == zone]
    for machine in lost:
        machine.crash("a test")
    harness.advance(120)
    harness.start_writer(kind)
    assert (0, 1, 2) not in harness.zones()
    for machine in lost:
        machine.restart()
    harness.advance(200)
    harness.assert_healthy()

"""Log files: what a small append costs from end to end, in calls, and whether it costs more in a long file."""

from collections.abc import Iterator
from time import process_time
from typing import Any

from feitian_sim.kernel import SECOND, reduce_gc
from feitian_sim.pangu.chunkserver.replica_store import ReplicaStore
from feitian_sim.pangu.content.extents import Extent, compute_checksum
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import build, load_text
from tests.tools.benchmarks.calls import calls
from tests.tools.benchmarks.line import Line

APPENDS = 100_000
WRITERS = 25
CELL = """\
name: appends
duration: 2s
cluster: {racks: 4, machines_per_rack: 4, machine: {cores: 8, disks: 2, disk: ssd-1tb}, clients: {machines: 1}}
nuwa: {servers: 3}
pangu: {masters: 3}
"""


def lines() -> Iterator[Line]:
    """Processor time of an append, beside that of a checked call."""
    call_s = min(calls(APPENDS) for _ in range(2)) / APPENDS
    append_s = min(appends(APPENDS) for _ in range(2)) / APPENDS
    yield Line("10^5 small appends to a log file", append_s / call_s, "x", "a checked call each", at_most=8.0)
    yield Line("an append after 10^5 others", growth(), "x", "one after few, on the replica's side", at_most=3.0)


def appends(count: int) -> float:
    """Seconds for so many appends of 100 bytes to one log, by several processes at once."""
    platform = build(load_text(CELL))
    sim, cell = platform.sim, platform.context.cell(PanguCell)
    client = cell.client(platform.datacenter.client_machines[0], "writer")
    ended: list[int] = []

    def write(log: Any) -> Any:
        for number in range(count // WRITERS):
            yield from log.append(100, b"%d" % number)
        ended.append(sim.now)

    def start() -> Any:
        log = yield from client.create_log("/log")
        for _ in range(WRITERS):
            sim.process(write(log))

    with reduce_gc():
        sim.run_until(SECOND // 100)
        sim.process(start())
        started = process_time()
        while len(ended) < WRITERS:
            sim.run_until(sim.now + SECOND // 10)
        return process_time() - started


def growth() -> float:
    """Time of an append to a replica with 10^5 extents, relative to one with a thousand."""
    store, extent = ReplicaStore(), Extent("w", 1, 0, 100)
    crc = (compute_checksum((extent,)),)

    def cost_s(count: int) -> float:
        started = process_time()
        for _ in range(count):
            store.extend(1, 1, 0, (extent,), crc)
        return process_time() - started

    early_s = min(cost_s(500) for _ in range(4))
    cost_s(APPENDS)
    return min(cost_s(500) for _ in range(4)) / early_s

"""Processor time of a chunk transfer in a whole cell, and how that grows with the cluster."""

import math
from collections.abc import Iterator
from statistics import mean
from time import process_time

from feitian_sim.kernel import MIB
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import RunResult, build
from tests.support.paths import REPOSITORY
from tests.tools.benchmarks.line import TIMEOUT, Line, timeout_s

SCENARIOS = REPOSITORY / "scenarios" / "pangu"
#: At the size of the example, fixed costs would hide those of the transfers.
_FULL_SIZE = ("pangu.dataset.bytes=12TB", "load[0].arrival.rate=2/s", "load[1].arrival.rate=5/s")


def lines() -> Iterator[Line]:
    """The rack that loses power, and 100 servers beside 1,000."""
    simulated("scale-out.yaml", "cluster.racks=20", "duration=20s")  # Loads compiled code.
    before_s = timeout_s()
    ran, spent_s = simulated("rack-power-loss.yaml", *_FULL_SIZE)
    each = spent_s / transfers(ran) / mean((before_s, timeout_s()))
    yield Line("rack-power-loss: a chunk transfer", each, "x", TIMEOUT, at_most=3400)
    cost_s = {20: math.inf, 200: math.inf}
    # The lowest of paired rounds: others on the machine only ever add.
    for racks in (20, 200, 20, 200):
        ran, spent_s = simulated("scale-out.yaml", f"cluster.racks={racks}", "duration=20s")
        cost_s[racks] = min(cost_s[racks], spent_s / (transfers(ran) + reads(ran)))
    yield Line("a chunk transfer, 1,000 servers", cost_s[200] / timeout_s(), "x", TIMEOUT)
    yield Line("its growth from 100 to 1,000 servers", cost_s[200] / cost_s[20], "x", "100 servers", at_most=1.3)


def simulated(name: str, *overrides: str) -> tuple[RunResult, float]:
    """A run, and its seconds of CPU time without the placing of the dataset."""
    platform = build(load(SCENARIOS / name, overrides), 0)
    started = process_time()
    return platform.run(), process_time() - started


def transfers(ran: RunResult) -> int:
    """Chunks written with all their replicas, and chunks copied by repairs."""
    return _chunks_moved(ran, "write") + int(ran.metrics.get("pangu.replicas_repaired_count", 0.0))


def reads(ran: RunResult) -> int:
    """Chunks read."""
    return _chunks_moved(ran, "read")


def _chunks_moved(ran: RunResult, operation: str) -> int:
    columns = ran.tables.columns("pangu.operation")
    wanted = (columns["op"] == operation) & columns["ok"]
    return sum(math.ceil(size / (64 * MIB)) for size in columns["size_bytes"][wanted].tolist())

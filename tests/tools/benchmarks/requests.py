"""The cost of a request in Pangu's batched model, including its draws and its histogram."""

from collections.abc import Iterator
from time import process_time

from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts

#: 1,200 disks, half busy.
SCENARIO = """
name: reads
duration: {duration_s}s
cluster: {{racks: 10, machines_per_rack: 10, machine: {{disks: 12}}}}
pangu: {{model: batched, dataset: {{bytes: 100TB}}}}
load: [{{kind: read, read_size: 4KiB, arrival: {{kind: poisson, rate: 50000/s}}}}]
"""


def lines() -> Iterator[Line]:
    """Three million reads of three replicas, all simulated."""
    _read_s(1)
    yield Line("a batched, replicated 4 KiB read", in_timeouts(lambda: _read_s(60), 3), "x", TIMEOUT, at_most=1)


def _read_s(duration_s: int) -> float:
    platform = build(load_text(SCENARIO.format(duration_s=duration_s)))
    started_s = process_time()
    ran = platform.run()
    return (process_time() - started_s) / ran.tables.total("pangu.operation_bin", "simulated")

"""Full disks and production request rates in one run of the batched model: a rack is lost and repaired under reads."""

from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from statistics import mean
from time import process_time

from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import build
from tests.tools.benchmarks.line import TIMEOUT, Line, read_peak_bytes, timeout_s

#: 60 % of a rack's 48 TB is 9.6 TB of data in three replicas.
SCENARIO = """
name: full-disks
duration: {duration}
cluster:
  racks: {racks}
  machines_per_rack: 2
  machine: {{disks: 12, disk: hdd-2tb}}
  clients: {{per_server: 0.1}}
pangu:
  model: batched
  request_budget: {budget}
  dataset: {{bytes: {data_tb}TB, file_size: 1GiB}}
load:
  - {{kind: read, read_size: 1MiB, arrival: {{kind: poisson, rate: {rate}/s}}}}
faults:
  - {{kind: machine-loss, at: 10m, target: {{rack: r3, mode: all}}}}
"""


def lines() -> Iterator[Line]:
    """100 servers of 12 x 2 TB, 60 % full, with 2,000 reads a second."""
    # In a process of its own, whose peak of memory is that of this run.
    with ProcessPoolExecutor(1, mp_context=get_context("spawn")) as pool:
        cost, peak_bytes, reads = pool.submit(measured).result()
    yield Line("100 full servers lose a rack under reads", cost, "x", TIMEOUT, at_most=9_000_000)
    yield Line("its memory", peak_bytes / 2**30, "GiB", "resident at the peak", at_most=0.6)
    yield Line("its simulated reads", reads / 1e6, "million", "count", at_least=2)


def scenario(racks: int = 50) -> str:
    """The scenario, with the same fill and the same reads for each disk at any number of racks."""
    # A rack holds 430,000 replicas, and each other rack copies 24 at once, each in 1.34 s or more.
    minutes = 30 + round(2 * 4.3e5 * 1.34 / (24 * (racks - 1)) / 60)
    return SCENARIO.format(
        racks=racks, data_tb=9.6 * racks, rate=40 * racks, budget=40_000 * racks, duration=f"{minutes}m"
    )


def measured(racks: int = 50) -> tuple[float, int, float]:
    """Stock SimPy timeouts for building, running and measuring; the most bytes of memory; and the simulated reads."""
    # Loads compiled code.
    build(load_text(SCENARIO.format(racks=4, data_tb=1, rate=10, budget=1000, duration="30m"))).run()
    before_s, started_s = timeout_s(), process_time()
    ran = build(load_text(scenario(racks))).run()
    metrics = ran.metrics
    spent_s = process_time() - started_s
    peak_bytes = read_peak_bytes()
    assert metrics["pangu.under_replicated_chunks_count"] == 0 < metrics["pangu.replicas_repaired_count"]
    reads = ran.tables.total("pangu.request_window", "requests")
    cost = spent_s / mean((before_s, timeout_s()))
    return cost, peak_bytes, reads

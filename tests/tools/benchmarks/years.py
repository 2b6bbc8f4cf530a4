"""Years of failures in the batched model: an iteration beside the fastest known simulator, and one petabyte."""

from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from statistics import mean
from time import process_time

from feitian_sim.scenario import load
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.batched import BatchedRuns
from feitian_sim.scenario.platform.wiring import build
from tests.support.paths import REPOSITORY
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts, read_peak_bytes, timeout_s

_EXAMPLE = REPOSITORY / "scenarios" / "pangu" / "ten-petabytes-year.yaml"
_TENTH = ("cluster.machines_per_rack=4", "pangu.dataset.bytes=1PB")
#: The model mode of SimEDC in C++ (Han et al., FAST 2021): 349,525 groups of three, repaired through one pipe.
PEER = """
name: peer
duration: 10year
cluster: {racks: 32, machines_per_rack: 32, machine: {disks: 1, disk: {capacity: 1TiB}}}
pangu:
  placement: rack-spread
  chunk_size: 256MiB
  dataset: {bytes: 89478400MiB, file_size: 256MiB}
  repair: {per_cluster: 1, rate: 125MB/s, dispatch_cost: 0s}
faults:
  - {kind: disk-fail, rate: 1.16%/year, replace_after: 0s, target: {role: pangu.chunkserver, mode: all}}
"""
_ITERATIONS = 20


def lines() -> Iterator[Line]:
    """The iteration first: it compiles the loops."""
    note = f"{TIMEOUT}; the aim is the 0.24 s of SimEDC in C++"
    yield Line(
        "ten years of 1,024 disks, an iteration", in_timeouts(iteration_s), "x", note, at_most=137_000, peer="SimEDC"
    )
    # In a process of its own, whose peak of memory is that of this run.
    with ProcessPoolExecutor(1, mp_context=get_context("spawn")) as pool:
        built, ran, peak_bytes = pool.submit(measure_year).result()
    yield Line("a year of one petabyte: building", built, "x", TIMEOUT, at_most=2_500_000)
    # It takes 86 million and 1 GiB. The rows of each loss are split, which doubles the table in the course of the year.
    yield Line("a year of one petabyte: the year and its metrics", ran, "x", TIMEOUT, at_most=110_000_000)
    yield Line("a year of one petabyte: memory", peak_bytes / 2**30, "GiB", "resident at the peak", at_most=1.25)


def iteration_s() -> float:
    """Mean CPU seconds of an iteration, without the placement."""
    runs = BatchedRuns(load_text(PEER))
    runs.simulate(_ITERATIONS)
    started_s = process_time()
    for run in range(_ITERATIONS):
        runs.simulate(run)
    return (process_time() - started_s) / _ITERATIONS


def measure_year() -> tuple[float, float, int]:
    """Stock SimPy timeouts for building and for running, and the most bytes of memory."""
    BatchedRuns(load_text(PEER)).simulate(0)  # Loads compiled code.
    before_s, started_s = timeout_s(), process_time()
    platform = build(load(_EXAMPLE, _TENTH))
    built_s = process_time()
    assert platform.run().metrics["pangu.groups_unaccounted_count"] == 0
    ended_s, yardstick_s = process_time(), mean((before_s, timeout_s()))
    return (built_s - started_s) / yardstick_s, (ended_s - built_s) / yardstick_s, read_peak_bytes()

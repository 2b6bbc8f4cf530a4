"""The cost of a run, which follows what happens in it: the same event in clusters of 100 to 4,000 machines, and minutes
in which nothing happens."""

from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from time import process_time

from feitian_sim.kernel import MINUTE
from feitian_sim.scenario import build, load_text
from tests.tools.benchmarks.line import Line, in_timeouts

#: One machine is lost; each has 100 GB.
LOSS = """\
name: machine-loss
duration: 30m
cluster:
  racks: {racks}
  machines_per_rack: {machines}
  machine: {{disks: 12, disk: hdd-4tb}}
  network: {{kind: tree, oversubscription: 4}}
pangu:
  dataset: {{bytes: {bytes}GB, file_size: 1GiB}}
  heartbeat: {{timeout: 1m}}
faults:
  - {{kind: machine-loss, at: 2m, target: {{machine: r3/m3}}}}
"""
#: Every chunk has a replica in each of the three racks, so that none can be emptied.
BLOCKED = """\
name: blocked-drain
duration: 20m
cluster: {racks: 3, machines_per_rack: 4, machine: {disks: 4}}
pangu: {placement: pangu, dataset: {bytes: 200GB, file_size: 1GiB}}
operations: [{kind: machine-drain, at: 5m, target: {rack: r2}}]
"""
_ROUNDS = 3
#: Stock SimPy timeouts for building a machine.
_BUILD = 1100


def lines() -> Iterator[Line]:
    """Building, simulating and waiting."""
    # Each in a new process, which remembers no signatures. The lowest of some rounds: others on the machine only add.
    with ProcessPoolExecutor(1, mp_context=get_context("spawn"), max_tasks_per_child=1) as pool:
        rounds = [list(pool.map(_loss, (5, 50, 200))) for _ in range(_ROUNDS)]
        build_cost = min(pool.submit(_build).result() for _ in range(_ROUNDS))
    few_s, some_s, many_s = map(min, zip(*rounds, strict=True))
    # A larger cluster has more first contacts between machines, each with a real signature.
    yield Line("a machine is lost of 1,000: simulation", some_s / few_s, "x", "the same of 100 machines", at_most=1.9)
    yield Line("a machine is lost of 4,000: simulation", many_s / few_s, "x", "the same of 100 machines", at_most=1.9)
    yield Line(
        "building 4,000 machines with 400 TB, each", build_cost / 4000, "x", "a stock SimPy timeout", at_most=_BUILD
    )
    yield Line("a drain that cannot end, a minute later on", _blocked(), "x", "the minute it begins", at_most=0.05)


def _loss(racks: int) -> float:
    """Processor seconds of the simulation."""
    platform = build(load_text(LOSS.format(racks=racks, machines=20, bytes=racks * 2000)))
    started_s = process_time()
    platform.run()
    return process_time() - started_s


def _build() -> float:
    """The cost of a process's first build in stock SimPy timeouts. It includes loading numba, as a user's does."""
    loaded = load_text(LOSS.format(racks=100, machines=40, bytes=400_000))

    def seconds() -> float:
        started_s = process_time()
        build(loaded)
        return process_time() - started_s

    return in_timeouts(seconds)


def _blocked() -> float:
    """A minute long after the drain has started over the one in which it starts."""
    platform = build(load_text(BLOCKED))
    spent_s = []
    for until in (5, 6, 15, 16):
        started_s = process_time()
        platform.sim.run_until(until * MINUTE)
        spent_s.append(process_time() - started_s)
    return spent_s[3] / spent_s[1]

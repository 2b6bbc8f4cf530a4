"""Datasets of 10^7 chunks on 1,000 servers: placed by each policy, and held by a whole cell."""

import subprocess
import sys
from collections.abc import Iterator
from functools import partial
from time import process_time

import numpy as np

from feitian_sim.kernel import MIB, Simulation
from feitian_sim.pangu.master.chunk_table import Locations
from feitian_sim.pangu.placement import POLICIES, create_placement_policy
from feitian_sim.testing.placement import cluster
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts

CHUNKS, FEW = 10_000_000, 2_000

#: The loss of a machine writes to every column that takes no memory before.
HELD = """
import ctypes, sys
from pathlib import Path
from feitian_sim.scenario import load_text
from feitian_sim.scenario.platform.wiring import build
loaded = load_text('''
name: large
duration: 80s
cluster: {racks: 50, machines_per_rack: 20, machine: {disks: 12, disk: hdd-2tb}}
pangu: {dataset: {bytes: %dGiB, file_size: 1GiB}, heartbeat: {timeout: 1m}, repair: {per_cluster: 1}}
faults: [{kind: machine-loss, at: 10s, target: {machine: r3/m3}}]
''' % (int(sys.argv[1]) // 16))
platform = build(loaded, 0)
platform.run()
ctypes.CDLL(None).malloc_trim(0)
print(*(line.split()[1] for line in Path("/proc/self/status").read_text().splitlines() if line[:5] in ("VmHWM", "VmRSS")))
"""


def lines() -> Iterator[Line]:
    """Processor time for each policy, how much faster that is than one by one, and memory."""
    for kind in POLICIES:
        placing_s(kind, FEW)  # Loads compiled code.
        each = in_timeouts(partial(placing_s, kind, CHUNKS))
        yield Line(f"a chunk of 10^7 on 1,000 servers, {kind}", each, "x", TIMEOUT, at_most=0.2)
        one_by_one = in_timeouts(partial(placing_s, kind, FEW, at_once=False))
        yield Line(f"placing all at once, {kind}", one_by_one / each, "x", "chunk by chunk")
    yield Line("an hour of repairs forgotten", forgetting(), "x", "time of noting them", at_most=2)
    (_, tenth_kib), (peak_kib, kib) = held_kib(CHUNKS // 10), held_kib(CHUNKS)
    yield Line("10^7 chunks held, whole process", peak_kib / 1024, "MiB", "peak resident memory", at_most=1024.0)
    each_bytes = 1024 * (kib - tenth_kib) / (CHUNKS - CHUNKS // 10)
    yield Line("a chunk in 3 replicas, after a fault", each_bytes, "B", "resident memory", at_most=36)


def placing_s(kind: str, chunks: int, *, at_once: bool = True) -> float:
    """Processor seconds for each of so many chunks."""
    view = cluster([40] * 25)
    view.capacity_bytes[:] = 24 * 10**12
    policy, draws = create_placement_policy(kind), Simulation(seed=1).stream("bench")
    policy.prepare(view, 3, draws.child("prepare"))
    started = process_time()
    if at_once:
        policy.place_many(view, chunks, 3, draws, np.full(chunks, 64 * MIB, dtype=np.int64))
    else:
        for _ in range(chunks):
            policy.place(view, 3, draws, size_bytes=64 * MIB)
    return (process_time() - started) / chunks


def held_kib(chunks: int) -> tuple[int, int]:
    """The resident memory of a process that holds so many chunks: its peak, and at the end of a run."""
    done = subprocess.run([sys.executable, "-c", HELD, str(chunks)], capture_output=True, text=True, check=True)
    peak_kib, kib = map(int, done.stdout.split())
    return peak_kib, kib


def forgetting() -> float:
    """Time of forgetting when 50,000 chunks were touched, all at once, relative to touching them."""
    locations, chunks, times = Locations(3), 50_000, [process_time()]
    for chunk in range(chunks):
        locations.touch(chunk, chunk)
    times.append(process_time())
    locations.are_untouched_since(np.array([0, chunks - 1]), chunks - 2)
    times.append(process_time())
    return (times[2] - times[1]) / (times[1] - times[0])

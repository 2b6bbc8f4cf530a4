"""Comparisons of policies on disks of 16 TB, with open reads: the whole table of ``assess``, with ``-j 1``.

Each case can be named: ``comparisons:200``, ``comparisons:own-policy``, ``comparisons:2000``, or one policy, as in
``comparisons:2000-crush``. Single policies and ``comparisons:5000`` run only if they are named.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from statistics import mean
from typing import NamedTuple

from tests.tools.benchmarks.line import Line, read_peak_bytes, timeout_s

#: The CPU time of the comparison in the README of version 0.4.0, in stock SimPy timeouts: 64 s at 1.85 us.
_UNIT_TIMEOUTS = 64 / 1.85e-6
_POLICIES = ("pangu", "hdfs", "copyset", "crush")
_SCENARIO = """\
name: grid
duration: 1d
cluster:
  racks: {racks}
  machines_per_rack: {machines_per_rack}
  machine: {{disks: 12, disk: {{capacity: 16TB}}, nic: 25Gbit/s}}
pangu: {{model: batched, dataset: {{fill: 60%}}, heartbeat: {{timeout: 2m}}}}
load: [{{kind: read, name: readers, read_size: 1MiB, arrival: {{kind: poisson, rate: {rate}/s}}}}]
"""
_READS_PER_MACHINE_S = 120
_EMPTIEST = '''\
import numpy as np

from feitian_sim.pangu.placement.policy import DistinctRacksPlacement, free_servers, on_other_domains


class Emptiest(DistinctRacksPlacement):
    """Put each replica on the emptiest of a few servers, drawn from the racks that the chunk does not use yet."""

    has_fixed_groups = False

    #: How many servers to draw; 0 considers all of them.
    sample: int = 2

    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        free = free_servers(view, chosen, exclude, size_bytes)
        free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed)
        if self.sample:
            free = np.array([stream.choice(free) for _ in range(self.sample)])
        return int(free[np.argmin(view.used_ratio(free))])
'''
_MAIN = """
import atexit, shutil
from feitian_sim.cli.main import main
atexit.register(shutil.copyfile, "/proc/self/status", "status")
main()
"""


class _Case(NamedTuple):
    racks: int
    machines_per_rack: int
    policies: tuple[str, ...]
    max_units: float | None = None
    max_gib: float | None = None


_CASES = {
    "200": _Case(racks=10, machines_per_rack=20, policies=_POLICIES, max_units=4, max_gib=2),
    "own-policy": _Case(racks=8, machines_per_rack=3, policies=("emptiest.py:Emptiest",), max_units=4),
    "2000": _Case(racks=50, machines_per_rack=40, policies=_POLICIES, max_gib=4),
    **{f"2000-{policy}": _Case(racks=50, machines_per_rack=40, policies=(policy,), max_gib=4) for policy in _POLICIES},
    **{f"5000-{policy}": _Case(racks=125, machines_per_rack=40, policies=(policy,)) for policy in _POLICIES},
}


def lines(selected: str = "") -> Iterator[Line]:
    """The CPU time and the peak memory of the ``selected`` case or size; by default all but the largest."""
    if selected in _CASES:
        names = [selected]
    elif selected:
        names = [name for name in _CASES if name.partition("-")[0] == selected]
    else:
        names = [name for name in _CASES if not name.startswith(("2000-", "5000-"))]
    if not names:
        raise SystemExit(f"comparisons has no case {selected}: choose among {', '.join(_CASES)}")
    for name in names:
        case = _CASES[name]
        before_s = timeout_s()
        cpu_s, peak_bytes = _measure(case)
        unit_s = _UNIT_TIMEOUTS * mean((before_s, timeout_s()))
        what = f"compare {', '.join(case.policies)} on {case.racks * case.machines_per_rack:,} machines"
        yardstick = f"the README comparison of 0.4.0, {unit_s:.0f} s by the SimPy timeout; {cpu_s:.0f} s"
        yield Line(what, cpu_s / unit_s, "x", yardstick, at_most=case.max_units)
        yield Line("its memory", peak_bytes / 2**30, "GiB", "resident at the peak", at_most=case.max_gib)


def _measure(case: _Case) -> tuple[float, int]:
    """Return the CPU seconds and the peak bytes of the command. They include compilation, if the cache is cold."""
    scenario = _SCENARIO.format(
        racks=case.racks,
        machines_per_rack=case.machines_per_rack,
        rate=_READS_PER_MACHINE_S * case.racks * case.machines_per_rack,
    )
    option = "--vary" if len(case.policies) > 1 else "--set"
    command = [sys.executable, "-c", _MAIN, "assess", "grid.yaml", option, f"pangu.placement={','.join(case.policies)}"]
    command += ["-j", "1", "--no-figures", "-o", "results"]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "grid.yaml").write_text(scenario, encoding="utf-8")
        Path(folder, "emptiest.py").write_text(_EMPTIEST, encoding="utf-8")
        # The command's table shows that each policy has a result. Standard output is for the table of benchmarks.
        with subprocess.Popen(command, cwd=folder, stdout=sys.stderr) as child:
            _, status, usage = os.wait4(child.pid, 0)
            child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode:
            raise subprocess.CalledProcessError(child.returncode, command)
        return usage.ru_utime + usage.ru_stime, read_peak_bytes(Path(folder, "status").read_text(encoding="utf-8"))

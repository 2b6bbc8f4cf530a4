"""Comparisons of policies on disks of 16 TB: the whole table of ``assess``.

Each case can be named: ``comparisons:200``, ``comparisons:own-policy``, ``comparisons:2000``, or one policy, as in
``comparisons:2000-crush``. Single policies and ``comparisons:5000`` run only if they are named. So does
``comparisons:0.5.0``, which runs that version from the history beside this one, or one of its cases: ``0.5.0-readme``,
``0.5.0-200`` and ``0.5.0-2000``. Wall times need two quiet cores.
"""

import os
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from functools import cache, partial
from pathlib import Path
from statistics import mean
from typing import NamedTuple

from tests.support.paths import REPOSITORY
from tests.tools.benchmarks.line import Line, read_peak_bytes, timeout_s

#: The yardstick of CPU time, in stock SimPy timeouts: 64 s at 1.85 us.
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
_README = """\
name: rack-loss
duration: 24h
cluster: {racks: 8, machines_per_rack: 3, machine: {disks: 4, disk: {capacity: 16TB}, nic: 10Gbit/s}}
pangu: {model: batched, dataset: {fill: 60%}, request_budget: 100000}
load: [{kind: read, name: readers, read_size: 64MiB, clients: 48}]
faults: [{kind: machine-loss, at: 4h, target: {rack: r3, mode: all}}]
"""
#: Its table calls the same loops as the large ones.
_WARM_UP = _README.replace("16TB", "20GB").replace("100000", "2000")
_FOURTEEN_MACHINES = """\
name: own
duration: 1h
cluster: {racks: 7, machines_per_rack: 2, machine: {disks: 4, disk: {capacity: 10TB}, nic: 10Gbit/s}}
pangu: {model: batched, dataset: {fill: 50%}}
"""
_RING = '''\
import numpy as np

from feitian_sim.pangu.placement.policy import DistinctRacksPlacement, free_servers, on_other_domains


class Ring(DistinctRacksPlacement):
    """Keep the replicas of a chunk on three neighbouring racks of a ring."""

    has_fixed_groups = False

    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        free = free_servers(view, chosen, exclude, size_bytes)
        free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed)
        if len(chosen):
            rack_count = int(view.rack.max()) + 1
            gap = np.abs(view.rack[free][:, None] - view.rack[list(chosen)][None, :])
            span = np.minimum(gap, rack_count - gap).sum(axis=1)
            free = free[span == span.min()]
        return int(stream.choice(free))
'''
_MAIN = """
import atexit, shutil
from feitian_sim.cli.main import main
atexit.register(shutil.copyfile, "/proc/self/status", "status")
main()
"""


_ALONE = ("-j", "1", "--no-figures")
_OLD_VERSION = "0.5.0"
_OLD_COMMIT = "91716b8c2"
#: From prctl(2).
_PR_SET_CHILD_SUBREAPER = 36
#: Runs a command, and waits for all its descendants. The CPU time of workers is otherwise lost: the command does not wait
#: for the fork server, whose children they are.
_REAPER = f"""
import ctypes, os, subprocess, sys
ctypes.CDLL(None).prctl({_PR_SET_CHILD_SUBREAPER}, 1, 0, 0, 0)
os.sched_setaffinity(0, sorted(os.sched_getaffinity(0))[:2])
code = subprocess.call(sys.argv[1:])
try:
    while True:
        os.wait()
except ChildProcessError:
    sys.exit(code)
"""


class _Case(NamedTuple):
    racks: int
    machines_per_rack: int
    policies: tuple[str, ...]
    max_units: float | None = None
    max_gib: float | None = None

    @property
    def scenario(self) -> str:
        """The text of its scenario."""
        rate = _READS_PER_MACHINE_S * self.racks * self.machines_per_rack
        return _SCENARIO.format(racks=self.racks, machines_per_rack=self.machines_per_rack, rate=rate)


class _Cost(NamedTuple):
    #: With that of the workers, also of their start.
    cpu_s: float
    wall_s: float
    #: Of the command's own process.
    peak_bytes: int


class _Code(NamedTuple):
    """A checkout, and its command for the table."""

    folder: Path
    command: tuple[str, ...]


_PRESENT = _Code(REPOSITORY, ("assess",))
_CASES = {
    "200": _Case(racks=10, machines_per_rack=20, policies=_POLICIES, max_units=4, max_gib=2),
    "2000": _Case(racks=50, machines_per_rack=40, policies=_POLICIES, max_gib=4),
    **{f"2000-{policy}": _Case(racks=50, machines_per_rack=40, policies=(policy,), max_gib=4) for policy in _POLICIES},
    **{f"5000-{policy}": _Case(racks=125, machines_per_rack=40, policies=(policy,)) for policy in _POLICIES},
}


def lines(selected: str = "") -> Iterator[Line]:
    """The lines of the ``selected`` case or size; by default of all but the largest, and not beside the old version."""
    cases: dict[str, Callable[[], Iterator[Line]]] = {
        **{name: partial(_measure_case, case) for name, case in _CASES.items()},
        "own-policy": _measure_own_policy,
        f"{_OLD_VERSION}-readme": _compare_readme_table,
        f"{_OLD_VERSION}-200": partial(_compare_one_policy, _CASES["200"], max_ratio=0.7),
        f"{_OLD_VERSION}-2000": partial(_compare_one_policy, _CASES["2000"], max_ratio=0.85),
    }
    if selected in cases:
        names = [selected]
    elif selected:
        names = [name for name in cases if name.partition("-")[0] == selected]
    else:
        names = ["200", "own-policy", "2000"]
    if not names:
        raise SystemExit(f"comparisons has no case {selected}: choose among {', '.join(cases)}")
    for name in names:
        yield from cases[name]()


def _measure_case(case: _Case) -> Iterator[Line]:
    before_s = timeout_s()
    cost = _measure(_PRESENT, case.scenario, case.policies)
    unit_s = _UNIT_TIMEOUTS * mean((before_s, timeout_s()))
    what = f"assess {', '.join(case.policies)} on {case.racks * case.machines_per_rack:,} machines"
    yardstick = f"the README comparison of 0.4.0, {unit_s:.0f} s by the SimPy timeout; {cost.cpu_s:.0f} s"
    yield Line(what, cost.cpu_s / unit_s, "x", yardstick, at_most=case.max_units)
    yield Line("its memory", cost.peak_bytes / 2**30, "GiB", "resident at the peak", at_most=case.max_gib)


def _measure_own_policy() -> Iterator[Line]:
    own = _measure(_PRESENT, _FOURTEEN_MACHINES, ("ring.py:Ring",))
    built_in = _measure(_PRESENT, _FOURTEEN_MACHINES, ("pangu",))
    yardstick = f"the built-in policy pangu, {built_in.cpu_s:.0f} s"
    yield Line("assess a policy in Python on 14 machines", own.cpu_s / built_in.cpu_s, "x", yardstick, at_most=4)


def _compare_readme_table() -> Iterator[Line]:
    old = _measure(_check_out_old(), _README, _POLICIES, options=())
    new = _measure(_PRESENT, _README, _POLICIES, options=())
    what = "the README's table with the default options on two cores"
    yield Line(f"{what}, CPU time", new.cpu_s / old.cpu_s, "x", f"{_OLD_VERSION}, {old.cpu_s:.0f} s", at_most=0.6)
    yield Line("its wall time", new.wall_s / old.wall_s, "x", f"{_OLD_VERSION}, {old.wall_s:.0f} s", at_most=0.45)


def _compare_one_policy(case: _Case, max_ratio: float) -> Iterator[Line]:
    old = _measure(_check_out_old(), case.scenario, ("pangu",))
    new = _measure(_PRESENT, case.scenario, ("pangu",))
    what = f"assess pangu on {case.racks * case.machines_per_rack:,} machines"
    yield Line(what, new.cpu_s / old.cpu_s, "x", f"{_OLD_VERSION}, {old.cpu_s:.0f} s", at_most=max_ratio)
    yield Line("its memory", new.peak_bytes / 2**30, "GiB", "resident at the peak", at_most=2)


def _check_out_old() -> _Code:
    """The folder is kept, and with it the compiled loops of that version."""
    folder = REPOSITORY / "results" / f"version-{_OLD_VERSION}"
    if not (folder / "scenarios").is_dir():
        archive = subprocess.check_output(["git", "archive", _OLD_COMMIT, "feitian_sim", "scenarios"], cwd=REPOSITORY)
        folder.mkdir(parents=True, exist_ok=True)
        subprocess.run(["tar", "-x"], input=archive, cwd=folder, check=True)
    return _Code(folder, ("compare", "--incidents", "all"))


def _measure(code: _Code, scenario: str, policies: tuple[str, ...], options: tuple[str, ...] = _ALONE) -> _Cost:
    """Return the cost of a table, with a warm cache of compiled loops."""
    _warm_up(code)
    return _run(code, scenario, policies, options, compile_mode="auto")


@cache
def _warm_up(code: _Code) -> None:
    _run(code, _WARM_UP, ("pangu", "crush"), _ALONE, compile_mode="always")


def _run(code: _Code, scenario: str, policies: tuple[str, ...], options: tuple[str, ...], compile_mode: str) -> _Cost:
    setting = "--vary" if len(policies) > 1 else "--set", f"pangu.placement={','.join(policies)}"
    subcommand, *own_options = code.command
    command = [sys.executable, "-c", _MAIN, subcommand, "scenario.yaml", *own_options, *setting, *options]
    environment = {**os.environ, "PYTHONPATH": str(code.folder), "FEITIAN_COMPILE": compile_mode}
    # The package of the tests has set it to 1.
    environment.pop("PYTHON_CPU_COUNT", None)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "scenario.yaml").write_text(scenario, encoding="utf-8")
        Path(folder, "ring.py").write_text(_RING, encoding="utf-8")
        before = os.times()
        reaped = [sys.executable, "-c", _REAPER, *command]
        done = subprocess.run(
            reaped, cwd=folder, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
        )
        after = os.times()
        if done.returncode:
            raise SystemExit(f"{done.stdout}feitian {subcommand} has failed with exit code {done.returncode}")
        return _Cost(
            cpu_s=after.children_user + after.children_system - before.children_user - before.children_system,
            wall_s=after.elapsed - before.elapsed,
            peak_bytes=read_peak_bytes(Path(folder, "status").read_text(encoding="utf-8")),
        )

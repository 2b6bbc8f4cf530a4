"""What compilation costs a user: first runs with an empty cache, beside later runs and runs that never compile."""

import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from tests.support.paths import REPOSITORY
from tests.tools.benchmarks.line import Line

QUICKSTART = REPOSITORY / "scenarios" / "quickstart.yaml"
#: A scenario that needs the request loop and the copy loop compiled.
RACK_LOSS = """\
name: rack-loss
duration: 4h
cluster: {racks: 10, machines_per_rack: 4, machine: {disks: 4, disk: {capacity: 500GB}, nic: 10Gbit/s}}
pangu: {model: batched, request_budget: 200000, dataset: {bytes: 16TB}, survey: {bursts: [3]}}
load: [{kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 2000/s}}]
faults: [{kind: machine-loss, at: 15m, target: {rack: r3, mode: all}}]
"""
#: No loop has enough work in all runs of this sweep to repay its compilation.
SMALL_STUDY = """\
name: small-study
duration: 20m
runs: 3
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 2, disk: hdd-2tb}}
pangu: {model: batched, request_budget: 1000, dataset: {bytes: 8GB}}
load: [{kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 20/s}}]
faults: [{kind: machine-loss, at: 1m, target: {machine: r4/m0}}]
"""
_MAIN = "from feitian_sim.cli.main import main; main()"


def lines() -> Iterator[Line]:
    """A small run, a large run and a small study."""
    ratio = _compare_with_next_run(["run", str(QUICKSTART)])
    yield Line("quickstart, first run", ratio, "x", "the next run", at_most=1.2)
    with tempfile.TemporaryDirectory() as folder:
        scenario = Path(folder) / "scenario.yaml"
        scenario.write_text(RACK_LOSS)
        ratio = _compare_with_next_run(["run", str(scenario), "--no-figures"])
        yield Line("a rack is lost under load, first run", ratio, "x", "the next run", at_most=7)
        scenario.write_text(SMALL_STUDY)
        sweep = ["sweep", str(scenario), "--vary", "pangu.replicas=2,3", "--no-figures"]
        ratio = _measure_cpu_s(sweep, folder, "auto") / _measure_cpu_s(sweep, folder, "never")
        yield Line("a small sweep with an empty cache", ratio, "x", "the same, interpreted", at_most=1.3)


def _compare_with_next_run(arguments: list[str]) -> float:
    with tempfile.TemporaryDirectory() as cache:
        first_s = _measure_cpu_s(arguments, cache, "auto")
        return first_s / _measure_cpu_s(arguments, cache, "auto")


def _measure_cpu_s(arguments: list[str], cache: str, mode: str) -> float:
    """Return the CPU seconds of a command; the folder ``cache`` keeps what it has compiled."""
    environment = {**os.environ, "NUMBA_CACHE_DIR": cache, "FEITIAN_COMPILE": mode}
    before = os.times()
    with tempfile.TemporaryDirectory() as output:
        command = [sys.executable, "-c", _MAIN, *arguments, "-q", "-j", "1", "-o", output]
        subprocess.run(command, env=environment, capture_output=True, check=True)
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system

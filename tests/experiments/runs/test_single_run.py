"""Successive runs in one process."""

import subprocess
import sys

import pytest

COUNT_PLATFORMS = """
import gc
from feitian_sim.experiments.runs import single_run
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.kernel import disable_gc
from feitian_sim.kuafu.rpc import Kuafu
from feitian_sim.scenario import load_text

single_run._FREE_AFTER_S = single_run._COST_MULTIPLE = 0
loaded = load_text("{name: bare, duration: 1s, cluster: {racks: 1, machines_per_rack: 2}}")
with disable_gc():
    for run in range(2):
        single_run.run_once(loaded, run, ProgressReporter(None, 2, 1.0))
        print(sum(type(candidate) is Kuafu for candidate in gc.get_objects()))
"""


@pytest.mark.slow
def test_the_platforms_of_earlier_runs_are_freed() -> None:
    """In a new process, because each collection takes seconds in a worker."""
    done = subprocess.run([sys.executable, "-c", COUNT_PLATFORMS], capture_output=True, text=True, check=True)
    assert done.stdout.split() == ["1", "1"]

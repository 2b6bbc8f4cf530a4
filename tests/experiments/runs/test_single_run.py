"""Successive runs in one process."""

from __future__ import annotations

import gc

import pytest

from feitian_sim.experiments.runs import single_run
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.kernel import no_collection
from feitian_sim.kuafu.rpc import Kuafu
from feitian_sim.scenario import load_text


@pytest.mark.slow
def test_the_platforms_of_earlier_runs_are_freed(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("_FREE_AFTER_S", "_COST_MULTIPLE", "_unfreed_s"):
        monkeypatch.setattr(single_run, name, 0)
    loaded = load_text("name: bare\nduration: 1s\ncluster: {racks: 1, machines_per_rack: 2}\n")
    # The platforms of earlier tests can take several collections, since their generators are closed first.
    while gc.collect():
        pass
    platforms = []
    with no_collection():
        for run in range(2):
            single_run.run_once(loaded, run, ProgressReporter(None, 2, 1.0))
            platforms.append(sum(type(candidate) is Kuafu for candidate in gc.get_objects()))
    assert platforms[0] == platforms[1]

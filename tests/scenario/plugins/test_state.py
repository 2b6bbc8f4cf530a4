"""Runs are independent, wherever a plug-in keeps its state."""

import sys
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.experiments.runs.run_folder import read_record
from feitian_sim.experiments.runs.task import isolate
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load
from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support.layouts import survey_of

SCENARIO = """
name: leak
duration: 1m
runs: 3
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1}}
pangu: {dataset: {bytes: 8MiB, file_size: 2MiB}, chunk_size: 1MiB, heartbeat: {timeout: 10s}}
faults: [{kind: machine-loss, at: 1s, target: {machine: r3/m0}}]
"""
#: The planner waits 30 s before a chunk's first repair, which it remembers in every kind of place.
PLANNER = """
from functools import cache
from typing import Any
import state_helper
from feitian_sim.pangu.master.repair import RepairPlanner

REPAIRED = []
has_run = False

@cache
def cached(): return []

def enclose(values): return lambda: values
enclosed = enclose([])

class WaitOnce(RepairPlanner):
    option: Any = None
    _repaired = []

    def setup(self):
        global has_run
        assert not has_run and not hasattr(WaitOnce, "has_run")
        has_run = WaitOnce.has_run = True

    def list_places(self, default=[]):
        return self._repaired, self.option["seen"], REPAIRED, state_helper.find(), cached(), enclosed(), default

    def compute_delay_ns(self, chunk):
        return 0 if any(chunk in place for place in self.list_places()) else 30 * 10**9

    def choose_source(self, chunk, servers):
        for place in self.list_places():
            place.append(chunk)
        return servers[0]
"""
SETTING = "components.repair_planner={kind: 'once.py:WaitOnce', option: {seen: []}}"
POLICIES = """
from feitian_sim.kernel.components import get_shared
from feitian_sim.pangu.placement import POLICIES
from feitian_sim.pangu.rebalance import Rebalancer

class Placement(POLICIES["random"]):
    def prepare(self, *arguments, calls=[]):
        assert not calls
        calls.append(1)
        return super().prepare(*arguments)

PLANS = []

class Once(Rebalancer):
    _plans: list = []

    def plan(self, *arguments):
        run = get_shared().setdefault("run", object())
        PLANS.append(run)
        self._plans.append(run)
        assert {*PLANS, *self._plans} == {run}
        return []
"""


@pytest.fixture
def scenario(tmp_path: Path) -> Path:
    (tmp_path / "once.py").write_text(PLANNER)
    (tmp_path / "policies.py").write_text(POLICIES)
    (tmp_path / "state_helper.py").write_text("SEEN = []\ndef find(): return SEEN\n")
    (tmp_path / "leak.yaml").write_text(SCENARIO)
    return tmp_path / "leak.yaml"


@pytest.fixture
def helper(scenario: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    """The helper module, which the session has imported itself."""
    monkeypatch.syspath_prepend(scenario.parent)
    yield import_module("state_helper")
    sys.modules.pop("state_helper", None)


@pytest.mark.slow
@pytest.mark.parametrize("origin", ["file", "session"])
def test_each_run_of_a_study_equals_that_run_alone(origin: str, scenario: Path, helper: Any) -> None:
    session: dict[str, Any] = {"__name__": "notebook"}
    exec(compile(PLANNER, "<cell>", "exec", dont_inherit=True), session)
    # Python stores the annotations in the class when they are first read.
    assert list(session["WaitOnce"].__annotations__) == ["option"]
    members = dict(vars(session["WaitOnce"]))
    planner = {"kind": "once.py:WaitOnce" if origin == "file" else session["WaitOnce"], "option": {"seen": []}}
    results = feitian_sim.run(scenario, overrides={"components.repair_planner": planner}, output=scenario.parent)
    assert (sys.modules["state_helper"], helper.SEEN, session["REPAIRED"]) == (helper, [], [])
    assert dict(vars(session["WaitOnce"])) == members
    alone = [build(load(scenario, [SETTING]), run).run() for run in range(3)]
    folders = sorted(results.directory.glob("runs/*/run=*"))
    assert [read_record(folder).digest for folder in folders] == [result.digest for result in alone]
    # 9 s of detection, and 30 s of delay.
    assert [result.metrics["pangu.time_at_risk_s"] for result in alone] == pytest.approx([39.5] * 3, abs=1.5)


def test_a_library_that_is_imported_during_the_run_is_fresh(scenario: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (scenario.parent / "lab").mkdir()
    (scenario.parent / "lab/state_library.py").write_text("SEEN = []\n")
    (scenario.parent / "state_helper.py").write_text("def find():\n from state_library import SEEN\n return SEEN\n")
    monkeypatch.syspath_prepend(scenario.parent / "lab")
    with isolate():
        loaded = load(scenario, [SETTING])
        assert build(loaded).run().digest == build(loaded).run().digest


def test_a_helper_that_is_edited_between_runs_is_rejected(scenario: Path) -> None:
    loaded = load(scenario, [SETTING])
    (scenario.parent / "state_helper.py").write_text("def find(): return []\n")
    with pytest.raises(ScenarioError, match=r"state_helper.py.*has changed"):
        build(loaded)


@pytest.mark.slow
def test_surveys_shared_layouts_and_durability_runs_start_afresh(scenario: Path) -> None:
    settings = ["pangu.placement=policies.py:Placement", "pangu.rebalance={kind: 'policies.py:Once', interval: 40s}"]
    loaded = load(scenario, [*settings, "pangu.model=batched", "pangu.share_layout=true"])
    runs = BatchedRuns(loaded)
    rounds = [(survey_of(loaded), build(loaded, run).run().digest, runs.simulate(run)) for run in (0, 1, 0)]
    assert rounds[2] == rounds[0]

"""Loads and faults of the user's own, named as ``file.py:Class``."""

import shutil
from pathlib import Path

import pytest

from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load
from feitian_sim.testing import check_fault, check_load
from tests.support.paths import REPOSITORY

PLUGINS = REPOSITORY / "scenarios/plugins"
LOAD, FAULT = PLUGINS / "custom-load.yaml", PLUGINS / "custom-fault.yaml"
SHORT = ["duration=500ms"]


def _edited(scenario: Path, folder: Path, old: str, new: str) -> Path:
    """Copy an example, with one change in its plug-in."""
    (plugin,) = (part.file for part in load(scenario).policies)
    assert old in plugin.read_text()
    (folder / plugin.name).write_text(plugin.read_text().replace(old, new))
    return Path(shutil.copy(scenario, folder))


def test_an_update_takes_its_computation_and_two_short_calls():
    """One client without pauses; a read and a write take under 1.5 ms together."""
    metrics = build(load(LOAD, ["duration=1s", "load[0].clients=1", "load[0].think=0s"])).run().metrics
    assert 0.020 < metrics["workloads.custom_latency_s.p50"] < 0.0215
    assert 46 <= metrics["workloads.custom_requests_per_s"] < 50


def test_of_two_simultaneous_updates_one_fails():
    overrides = [*SHORT, "load[0].clients=2", "load[0].limit=2", "load[0].attempts=1"]
    tables = (result := build(load(LOAD, overrides)).run()).tables
    assert sorted(tables.read_column("workloads.request", "error")) == ["", "too many conflicts"]
    assert result.metrics["workloads.custom_failed_count"] == 1


def test_each_step_of_the_slowdown_doubles_the_response_time():
    requests = build(load(FAULT)).run().tables.columns("workloads.request")
    took_ms = dict(zip(requests["start_s"].round(1), 1000 * (requests["time_s"] - requests["start_s"]), strict=True))
    assert [took_ms[at_s] for at_s in (1.0, 3.0, 5.0, 7.0, 9.0)] == pytest.approx([10, 20, 40, 80, 10])


def test_the_digest_does_not_depend_on_the_path_to_the_file():
    moved = load(FAULT, ["faults[0].kind=../plugins/gradual_slowdown.py:GradualSlowdown", "faults[0].jitter=1s"])
    assert build(moved).run().digest == build(load(FAULT, ["faults[0].jitter=1s"])).run().digest


@pytest.mark.parametrize(
    ("scenario", "override", "message"),
    [
        (LOAD, "load[0].comptue=1s", "no field 'comptue'.*compute"),
        (LOAD, "load[0].attempts=0", "attempts: .*greater than or equal to 1"),
        (LOAD, "load[0].clients=0", r"load\[0\].clients"),
        (LOAD, "load[0].kind=gradual_slowdown.py:GradualSlowdown", "has no setup, request"),
        (LOAD, "pangu={model: batched}", "batched model cannot run optimistic_updates.py"),
        (FAULT, "faults[0].interval=soon", "interval"),
        (FAULT, "faults[0].target.machine=r7/m0", "r7/m0"),
        (FAULT, "pangu={model: batched}", "batched model cannot run gradual_slowdown.py"),
    ],
)
def test_mistakes_are_rejected_before_the_run(scenario: Path, override: str, message: str):
    with pytest.raises(ScenarioError, match=message):
        load(scenario, [override])


def test_a_trial_of_check_keeps_a_custom_fault():
    generator = TrialGenerator(load(FAULT, ["check={keep_faults: true, profile: none}"]))
    tables = build(generator.build_scenario(generator.draw_trial(0, triggers=False))).run().tables
    assert list(tables.read_column("faults.started", "kind")) == ["GradualSlowdown"]


def test_an_exception_in_a_request_names_its_file_and_line(tmp_path: Path):
    with pytest.raises(ScenarioError, match=r"optimistic_updates.py:34:.*AttributeError"):
        build(load(_edited(LOAD, tmp_path, "client.read,", "client.raed,"), SHORT)).run()


@pytest.mark.slow
def test_the_examples_pass_their_contract_tests():
    check_load(LOAD, SHORT)
    check_fault(FAULT)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("sleep_ns(self.compute)", "sleep_ns(__import__('random').randrange(10**7))", "two runs with one seed differ"),
        ("return written.error", "return 'wrong'", "no request of the load updates succeeded"),
    ],
)
def test_the_contract_test_rejects_a_load(old: str, new: str, message: str, tmp_path: Path):
    with pytest.raises(AssertionError, match=message):
        check_load(_edited(LOAD, tmp_path, old, new), SHORT)


def test_the_contract_test_rejects_a_fault_that_continues_after_its_end(tmp_path: Path):
    with pytest.raises(AssertionError, match="r0/m0 is not as it was before"):
        check_fault(_edited(FAULT, tmp_path, "owner.kill()", "pass"))

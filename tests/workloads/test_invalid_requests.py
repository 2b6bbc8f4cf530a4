"""Each service rejects every request of its table, and the tables have all rejections that need no fault."""

import pytest

from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load, load_text
from feitian_sim.workloads.invalid_requests.facts import InvalidRequestAnswered
from tests.support.paths import REPOSITORY

CHECKS = REPOSITORY / "scenarios" / "check"


@pytest.mark.parametrize(
    ("service", "check", "seconds", "others"),
    [
        ("ots", "tables", 3, {"OTSPartitionUnavailable"}),
        ("oss", "objects", 6, {"InternalError", "ServiceUnavailable"}),
        ("ecs", "instances", 4, {"Throttling"}),
        ("rds", "databases", 8, {"1040", "1213", "1290", "2013"}),
        ("odps", "queries", 6, {"ServiceUnavailable"}),
        ("ace", "pages", 4, {"502", "503", "504"}),
    ],
)
def test_all_invalid_requests_are_rejected_and_leave_nothing(service: str, check: str, seconds: int, others: set[str]):
    loaded, answers = load(CHECKS / f"{check}.yaml"), []
    line = {"kind": "invalid-requests", "service": service, "think": "1ms"}
    found = evaluate_trial(
        TrialGenerator(loaded),
        Trial(0, (), (line,), duration=f"{seconds * 1000}ms"),
        lambda sim: sim.facts.subscribe(InvalidRequestAnswered, lambda _, fact: answers.append(fact.code)),
    )
    assert not found.failed, found.text
    assert found.evaluated["TN2"] == 1, "the tenant has come to its end"
    (subsystem,) = (subsystem for subsystem in loaded.scenario.subsystems if subsystem.name == service)
    assert set(subsystem.error_codes) - set(answers) == others


@pytest.mark.parametrize(
    "line", ["{kind: invalid-requests, service: rds}", "{kind: maintenance, role: rds.agent, think: 1s}"]
)
def test_the_service_must_be_in_the_scenario(line: str):
    with pytest.raises(ScenarioError, match="this load needs rds"):
        load_text(f"name: none\nduration: 1s\ncluster: {{racks: 3, machines_per_rack: 1}}\nload: [{line}]\n")

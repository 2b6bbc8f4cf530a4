"""A new subsystem takes its own package and one line in a table: Echo, in ``tests/support/echo``."""

from dataclasses import replace
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load_text, model
from feitian_sim.scenario.reference.explain import explain
from feitian_sim.scenario.reference.schema import build_scenario_schema
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.echo.subsystem import ECHO

SCENARIO = """\
name: echo
duration: 60s
cluster: {racks: 3, machines_per_rack: 2}
echo: {session: 2s}
load:
  - {kind: echo, clients: 3, think: 100ms}
faults:
  - {kind: process-kill, at: 10s, restart_after: 5s, target: {leader: echo.server}}
  - {kind: machine-crash, at: 30s, duration: 10s, target: {role: echo.server, mode: one}}
check: {}
expect:
  - echo.answers_count > 1000
"""
TABLE = (*SUBSYSTEMS, ECHO)


@pytest.mark.slow
def test_a_new_subsystem_runs_from_a_file_under_faults(tmp_path: Path) -> None:
    """Its metric is in the results, its expectation is checked."""
    file = tmp_path / "echo.yaml"
    file.write_text(SCENARIO)
    results = feitian_sim.run(file, output=tmp_path, subsystems=TABLE)
    assert results.metrics["echo.answers_count"] > 1000
    assert results.ok


@pytest.mark.slow
def test_in_the_platforms_own_table_it_needs_no_other_line(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(model, "SUBSYSTEMS", TABLE)
    monkeypatch.setattr(model, "build_scenario_model", model.build_scenario_model.__wrapped__)
    assert model.build_platform_model().model_fields["echo"].description == ECHO.description
    assert explain("echo.session").default == "4s"
    assert "echo" in build_scenario_schema()["properties"]


@pytest.mark.slow
def test_its_leader_is_replaced_and_its_invariant_evaluated() -> None:
    platform = build(load_text(SCENARIO, subsystems=TABLE))
    leader = platform.context.leaders["echo.server"]
    first = leader()
    ran = platform.run()
    affected = ran.facts.view_columns("faults.started")["target"].tolist()
    assert affected[0] == f"echo.server@{first}"
    assert leader() is not None
    assert platform.checker is not None
    assert platform.checker.evaluated["ECHO1"] == ran.metrics["echo.answers_count"]


def test_its_lint_rule_rejects_a_scenario() -> None:
    with pytest.raises(ScenarioError, match="scenario:4:17: 7 servers need as many machines; there are 6"):
        load_text(SCENARIO.replace("session: 2s", "servers: 7"), subsystems=TABLE)


def test_unknown_keys_and_missing_subsystems_are_rejected_at_their_place() -> None:
    with pytest.raises(ScenarioError, match=r"scenario:4:8: unknown key 'sesion'.*did you mean 'session'"):
        load_text(SCENARIO.replace("session", "sesion"), subsystems=TABLE)
    with pytest.raises(ScenarioError, match="this load needs echo: add the echo section"):
        load_text(SCENARIO.replace("echo: {session: 2s}\n", ""), subsystems=TABLE)
    with pytest.raises(ScenarioError, match="scenario:4:7: echo needs pangu: add the pangu section"):
        load_text(SCENARIO, subsystems=(*SUBSYSTEMS, replace(ECHO, needs=("nuwa", "pangu"))))
    with pytest.raises(ScenarioError, match="unknown key 'echo'"):
        load_text(SCENARIO)

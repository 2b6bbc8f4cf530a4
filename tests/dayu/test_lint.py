"""Rollouts that Dayu would reject are rejected when the scenario is read, with their line."""

import pytest

from feitian_sim.dayu.wiring import DayuCell
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.rollouts import list_dayu_roles, plan_rollouts

TEXT = """\
name: t
duration: 1h
cluster: {racks: 3, machines_per_rack: 8, machine: {disks: 1}, clients: {machines: 1}}
pangu: {}
dayu:
  releases:
    - {module: pangu, version: '1.1', RELEASE}
    - {module: nuwa, version: '1.1', OTHER}
  strategy: {CARE}
  commands:
    - {kind: upgrade, at: 1m, versions: {VERSIONS}}
    - {ORDER}
"""


def text(**parts: str) -> str:
    """The scenario with these parts, else one that is possible."""
    given = {"RELEASE": "", "OTHER": "", "CARE": "", "VERSIONS": "pangu: '1.1'", "ORDER": "kind: pause, at: 50m"} | parts
    found = TEXT
    for name, value in given.items():
        found = found.replace(name, value)
    return found


@pytest.mark.slow
@pytest.mark.parametrize(
    ("parts", "message"),
    [
        (
            {
                "RELEASE": "needs: {nuwa: '1.1'}",
                "OTHER": "needs: {pangu: '1.1'}",
                "VERSIONS": "pangu: '1.1', nuwa: '1.1'",
            },
            "8:7: modules need each other in a circle: nuwa -> pangu -> nuwa",
        ),
        (
            {"CARE": "max_unavailable: {pangu.master: 2}"},
            "9:46: 2 of the 3 servers of pangu.master at once leave 1, and a majority is 2",
        ),
        ({"VERSIONS": "pangu: '1.2'"}, "11:49: no release 1.2 of pangu is in the database; there is 1.0, 1.1"),
        ({"VERSIONS": "pango: '1.1'"}, "11:49: there is no module pango"),
        ({"VERSIONS": "pangu: '1.0'"}, "11:41: there is nothing to do"),
        ({"RELEASE": "needs: {nuwa: '1.1'}"}, "7:7: pangu 1.1 needs nuwa 1.1, and there would be 1.0"),
        ({"RELEASE": "can_roll_back: false"}, "7:7: pangu 1.1 has no rollback"),
        (
            {"RELEASE": "can_roll_back: false", "CARE": "on_alarm: stop", "ORDER": "kind: rollback, at: 2m"},
            "12:14: pangu 1.1 cannot be rolled back: pause or stop its rollout instead",
        ),
        (
            {
                "RELEASE": "can_roll_back: false",
                "CARE": "on_alarm: stop",
                "ORDER": "kind: upgrade, at: 50m, versions: {pangu: '1.0'}",
            },
            "12:50: pangu 1.1 cannot be rolled back: 1.0 cannot be installed over it",
        ),
        (
            {"ORDER": "kind: upgrade, at: 2m, versions: {nuwa: '1.1'}"},
            "12:27: the rollout of dayu.commands[0] still runs then",
        ),
        (
            {"CARE": "max_unavailable: {pangu.mister: 1}"},
            "9:46: there is no role 'pangu.mister'; did you mean 'pangu.master'?",
        ),
        (
            {"CARE": "}\n  version: 1.10\n  spread: {"},
            "10:12: dayu.version: must be text; found 1.10 (write '1.10' in quotes)",
        ),
        ({"RELEASE": "parameters: {replicas: 2}"}, "7:62: a release of pangu cannot change 'replicas'"),
        ({"RELEASE": "parameters: {repair: {per_server: 0}}"}, "7:73: repair.per_server: must be at least 1; found 0"),
        ({"RELEASE": "parameters: {repair: {per_servr: 1}}"}, "7:61: unknown key 'per_servr' in repair; did you mean"),
        ({"RELEASE": "parameters: {repair: {delay: 5 parsecs}}"}, "7:68: repair.delay: "),
    ],
)
def test_what_dayu_would_reject(parts: dict[str, str], message: str):
    with pytest.raises(ScenarioProblems) as found:
        load_text(text(**parts))
    assert f"scenario:{message}" in str(found.value)


def test_an_order_that_is_rejected_unless_the_rollout_before_ends_early():
    loaded = load_text(text(ORDER="kind: upgrade, at: 10m, versions: {nuwa: '1.1'}"))
    assert "12:27: Dayu rejects this unless" in "\n".join(map(str, loaded.warnings))


def test_a_stop_makes_room_for_the_next_order():
    orders = "kind: stop, at: 90s}\n    - {kind: upgrade, at: 2m, versions: {nuwa: '1.1'}"
    loaded = load_text(text(ORDER=orders))
    assert loaded.scenario.dayu is not None
    assert [rollout.order for rollout in plan_rollouts(loaded.scenario, loaded.scenario.dayu).rollouts] == [0, 2]


def test_the_plan_has_the_roles_of_the_built_platform():
    """Also which of them elect a leader, and which need a majority."""
    loaded = load_text(text() + "fuxi: {}\nots: {}\noss: {}\nshennong: {}\n")
    assert list_dayu_roles(loaded.scenario) == build(loaded).context.cell(DayuCell).roles

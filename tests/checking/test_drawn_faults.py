"""Every kind of fault is drawn by some check, within the budget, and a budget that leaves no majority is refused."""

from __future__ import annotations

from typing import get_args

import pytest

from feitian_sim.experiments.check.trial import Arena
from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.swarm import PROFILES
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load, load_text

_KINDS = {get_args(fault.model_fields["kind"].annotation)[0] for fault in get_args(get_args(FaultConfig)[0])}
_CELL = """\
name: cell
duration: 1m
cluster: {racks: 5, machines_per_rack: 3, machine: {disks: 2}}
nuwa: {servers: 5}
pangu: {masters: 5}
fuxi: {}
check:
  budget: BUDGET
"""
_LOSSES = ("machine-loss", "disk-fail", "disk-wiped")


def _cell(budget: str, profile: str = "swarm") -> Arena:
    return Arena(load_text(_CELL.replace("BUDGET", budget)), profile)


def _drawn(arena: Arena, seeds: int) -> tuple[str, ...]:
    return tuple(sorted({line["kind"] for seed in range(seeds) for line in arena.trial(seed).faults}))


def test_the_default_profile_draws_every_kind():
    arena = _cell("{servers_down: 1, disks_lost: 1}")
    assert set(arena.fault_kinds) == _KINDS
    assert _drawn(arena, 200) == arena.fault_kinds


def test_the_shipped_checks_draw_every_kind():
    platform, fuxi = (set(Arena(load(f"scenarios/check/{name}.yaml")).fault_kinds) for name in ("platform", "fuxi"))
    assert _KINDS - platform == {"process-launch-fail"} <= fuxi


@pytest.mark.parametrize("profile", [one for one in PROFILES if one != "swarm"])
def test_a_profile_draws_the_kinds_that_it_names(profile: str):
    arena = _cell("{servers_down: 1}", profile)
    assert _drawn(arena, 100) == arena.fault_kinds


def test_only_what_the_cluster_has_is_struck():
    arena = Arena(load("scenarios/check/nuwa.yaml"))
    assert _drawn(arena, 400) == arena.fault_kinds
    assert not {"disk-misdirect", "process-launch-fail"} & set(arena.fault_kinds)
    assert set(_LOSSES) <= set(arena.fault_kinds)


def test_lost_disks_and_servers_that_stay_down_are_within_the_budget():
    arena, seen = _cell("{servers_down: 2, lost_instead: 0.5}"), set()
    for seed in range(150):
        trial = arena.trial(seed)
        lost = {one["target"]["machine"] for one in trial.faults if one["kind"] in _LOSSES or one.get("of") == "journal"}
        assert len(lost) <= trial.lost_instead
        for role in ("nuwa.server", "pangu.master"):
            members = set(arena.ground.roles[role])
            seen.add((len(members - set(trial.core)), len(members & lost)))
    assert seen == {(0, 0), (1, 0), (2, 0), (0, 1), (1, 1), (0, 2)}


@pytest.mark.parametrize(
    ("budget", "said", "right"),
    [
        ("{servers_down: 3}", ":8:26: ", "servers_down: 2, disks_lost: 0"),
        ("{servers_down: 2, disks_lost: 1}", "2 + disks_lost 1 = 3 of 5 members", "servers_down: 1, disks_lost: 1"),
        ("{disks_lost: 4}", "servers_down 2 (the default) + disks_lost 4 = 6", "servers_down: 0, disks_lost: 2"),
    ],
)
def test_a_budget_that_leaves_no_majority_is_refused_with_one_that_does(budget: str, said: str, right: str):
    with pytest.raises(ScenarioError) as caught:
        _cell(budget)
    assert said in str(caught.value)
    assert right in str(caught.value)
    _cell(f"{{{right}}}")

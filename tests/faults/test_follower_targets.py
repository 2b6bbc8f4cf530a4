"""Faults aimed at followers and standbys, on the whole platform."""

from typing import Any

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import build, load_text

HEAD = """\
name: followers
duration: 60s
cluster: {racks: 5, machines_per_rack: 1, machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
"""


def hit(platform: Any, role: str) -> list[tuple[str, str]]:
    """Run, and return the target of each fault with the leader's machine at that time."""
    found = []
    platform.sim.facts.subscribe(
        "faults.started", lambda _, fact: found.append((fact.target, platform.context.leaders[role]()))
    )
    platform.run()
    return found


@pytest.mark.parametrize("role", ["pangu.master", "nuwa.server"])
def test_followers_are_those_that_run_and_do_not_lead_after_a_failover(role: str) -> None:
    faults = (
        f"faults: [{{kind: machine-crash, at: 5s, target: {{leader: {role}}}}},\n"
        f"  {{kind: process-kill, at: 55s, target: {{follower: {role}, mode: all}}}}]"
    )
    platform = build(load_text(HEAD + faults))
    (old, _), *others = hit(platform, role)
    members = {machine.name for machine in platform.context.machines(role)}
    assert {target for target, _ in others} == {f"{role}@{name}" for name in members - {old, others[0][1]}}


@pytest.mark.parametrize(("kind", "part"), [("machine-crash", ""), ("disk-fail", "/d")])
def test_one_follower_is_hit_by_default(kind: str, part: str) -> None:
    platform = build(load_text(HEAD + f"faults: [{{kind: {kind}, at: 50s, target: {{follower: pangu.master}}}}]"))
    ((target, leader),) = hit(platform, "pangu.master")
    followers = {machine.name for machine in platform.context.machines("pangu.master")} - {leader}
    assert target.startswith(tuple(name + part for name in followers))


@pytest.mark.slow
def test_the_follower_of_a_database_is_its_standby_and_no_read_replica() -> None:
    body = (
        "fuxi: {}\necs: {}\nrds: {databases: [{name: db, replicas: 1, dataset: {kind: tpcc, warehouses: 1}}]}\n"
        "faults: [{kind: machine-crash, at: 58s, target: {follower: rds.agent, mode: all}}]"
    )
    platform = build(load_text(HEAD + body))
    assert len(hit(platform, "rds.agent")) == 1
    agents = next(cell for cell in platform.context.cells.values() if hasattr(cell, "list_standby_machines"))
    left = [member for machine in platform.context.datacenter.machines for member in agents.program.on(machine)]
    assert sorted((member.is_primary, member.is_replica) for member in left) == [(False, True), (True, False)]


@pytest.mark.parametrize(
    ("target", "says"),
    [
        ("follower: pangu.chunkserver", "elects no leader.*say role: pangu.chunkserver.*nuwa.server"),
        ("follower: kuafu.proxy", "elects no leader"),
        ("follower: pangu.mastr", "did you mean pangu.master"),
        ("follower: pangu.master, leader: pangu.master", "no server is both"),
        ("follower: pangu.master, mode: fixed, value: 5", "needs 6 servers of pangu.master"),
    ],
)
def test_impossible_followers_are_rejected(target: str, says: str) -> None:
    with pytest.raises(ScenarioProblems, match=says):
        load_text(HEAD + f"faults: [{{kind: machine-crash, at: 5s, target: {{{target}}}}}]")

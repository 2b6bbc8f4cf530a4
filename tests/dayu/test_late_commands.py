"""A command of a deposed controller that arrives late does not undo the work of its successor."""

import pytest

from feitian_sim.dayu.wiring import DayuCell
from feitian_sim.fuxi.messages import ChangeMachines
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.messages.master import ChangeMembership
from feitian_sim.runtime.command_facts import CommandApplied
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ecs.messages import VacateHost
from tests.support.held_calls import HeldCalls

DRAIN_AND_ADD = """
name: late-drain
duration: 60s
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 16, memory: 64GiB, disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
dayu: {}
operations:
  - {kind: machine-drain, at: 10s, target: {machine: r3/m1}}
  - {kind: machine-add, at: 20s, target: {machine: r3/m1}}
"""


@pytest.mark.slow
@pytest.mark.parametrize("command", [VacateHost, ChangeMachines, ChangeMembership])
def test_a_late_drain_does_not_follow_the_successors_return(command: type, monkeypatch: pytest.MonkeyPatch):
    held = HeldCalls(monkeypatch)
    held.hold(command)
    platform, applied = build(load_text(DRAIN_AND_ADD)), []
    platform.sim.facts.subscribe(CommandApplied, lambda _, fact: applied.append(fact))
    while not held.messages:
        platform.sim.run_until(platform.sim.now + SECOND // 10)
    next(master for master in platform.cell(DayuCell).masters if master.leads).daemon.kill()
    platform.sim.run_until(30 * SECOND)
    latest = {fact.target.partition(",")[0]: fact.command for fact in applied if fact.target != "dayu"}
    assert latest == {"ecs.host on r3/m1": "return", "r3/m1 in Fuxi": "return", "r3/m1 in Pangu": "add"}
    applied.clear()
    held.deliver()
    platform.sim.run_until(31 * SECOND)
    assert applied == []

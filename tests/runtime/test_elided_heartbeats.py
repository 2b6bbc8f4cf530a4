"""Elided heartbeats against explicit ones, and after a change of one machine against a review of all."""

from pathlib import Path

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import build

pytestmark = pytest.mark.slow


def test_a_change_of_one_machine_leaves_nothing_for_a_review_of_all(scenarios: Path):
    """Every machine crashes and returns in turn, pauses its processes or gets a wrong clock."""
    platform = build(load(scenarios / "check" / "pangu.yaml", ["load=[]", "check=null", "duration=30s"]), 0)
    sim, machines = platform.sim, platform.datacenter.machines
    heartbeats, signs = platform.cell(PanguCell).heartbeats, platform.cell(NuwaCell).elision
    elided: list[int] = []

    def review_all(_: object) -> None:
        before = tuple(heartbeats._elided), tuple(signs._elided)
        heartbeats.review()
        signs.review()
        assert (tuple(heartbeats._elided), tuple(signs._elided)) == before
        elided.append(len(before[0]) + len(before[1]))

    platform.datacenter.on_change(review_all)
    for number, machine in enumerate(machines):
        sim.run_until((2 * number + 1) * SECOND)
        match number % 3:
            case 0:
                machine.crash("test")
                sim.run_until((2 * number + 2) * SECOND)
                machine.restart()
            case 1:
                for daemon in machine.daemons:
                    daemon.pause()
                    daemon.resume()
            case 2:
                machine.clock.set_rate(10**9 + 1000)
    assert len(elided) >= 2 * len(machines) - 4
    assert max(elided) > len(machines)


def test_elided_heartbeats_keep_as_many_connections_as_explicit_ones(scenarios: Path):
    """Also after a machine has been down for a while."""

    machines = 0

    def connections(elide: str) -> list[int]:
        nonlocal machines
        settings = ["load=[]", "check=null", "duration=5m", "kuafu.idle=50s", f"pangu.heartbeat.elide={elide}"]
        platform = build(load(scenarios / "check" / "pangu.yaml", settings), 0)
        machines, found = len(platform.datacenter.machines), []
        for time_s in (0, 60, 70, 140):
            platform.sim.run_until(time_s * SECOND)
            found.append(len(platform.kuafu.open_connections))
            if time_s == 60:
                platform.datacenter.machines[-1].crash("test")
            if time_s == 70:
                platform.datacenter.machines[-1].restart()
        return found

    elided = connections("true")
    assert elided == connections("false")
    # One from each other machine to that of the master, though none has been used for longer than kuafu.idle.
    assert elided[1] >= machines - 1

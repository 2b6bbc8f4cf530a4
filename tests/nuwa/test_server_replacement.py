"""Nuwa's servers are replaced one by one while clients write and read: the cell answers on, and nothing is lost."""

from collections.abc import Callable
from itertools import pairwise
from typing import Any

import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.nuwa.operator import NuwaOperator
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.scenario import build, load_text
from tests.support.nuwa.nuwa_harness import MILLISECOND, SECOND, Harness

#: Histories that are checked, as in ``scenarios/check/nuwa.yaml``, without faults.
CHECKED = """\
name: replacement
seed: SEED
duration: 14s
cluster: {racks: 5, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 5}}
nuwa: {servers: 3, session: 2s, log: {snapshot_every: 40}}
load:
  - {kind: nuwa-history, name: ops, clients: 5, operations: 60, files: 2, think: 100ms}
  - {kind: lock, name: locks, clients: 2, locks: 1, hold: 40ms, think: 40ms, touch_every: 30ms, session: 2s, stop: 10s}
check: {profile: none}
"""


def replace_in_turn(
    sim: Simulation, cell: NuwaCell, operator: NuwaOperator, turns: list[tuple[Callable[[], int], Any]]
) -> list[str]:
    """Replace servers one after the other, each by one on another machine; the result grows with each that is done."""
    done: list[str] = []

    def start() -> None:
        if len(done) < len(turns):
            which, machine = turns[len(done)]
            number = which()
            cell.create_replacement(machine).start()
            operator.replace(cell.servers[number].address, cell.servers[-1].address, lambda reason: end(number, reason))

    def end(number: int, reason: str) -> None:
        cell.daemons[number].kill()
        done.append(reason)
        sim.call_later(SECOND, start)

    start()
    return done


@pytest.mark.slow
@pytest.mark.parametrize("leaving", range(3))
def test_a_client_writes_on_while_a_server_is_replaced(leaving: int) -> None:
    """The first server leads; then the pause is that of an election. The client is connected to the one that leaves."""
    harness = Harness(servers=3)
    client = harness.client(first=leaving)
    agent = harness.cell.agent(harness.datacenter.machine("r3/m2"))
    times: list[int] = []

    def go(answer: Any = None) -> None:
        if answer is not None:
            assert answer.ok, answer
            times.append(harness.sim.now)
        if harness.sim.now < 6 * SECOND:
            client.create(f"/{len(times)}", b"x", go)

    go()
    harness.run(2)
    machine = harness.datacenter.client_machines[0]
    endpoint = harness.kuafu.open_endpoint(
        harness.sim.owner("operator"), machine, 7004, harness.guard.issue_for_operator()
    )
    turns = [(lambda: leaving, harness.datacenter.machine("r4/m1"))]
    done = replace_in_turn(harness.sim, harness.cell, harness.cell.operator(endpoint), turns)
    harness.run(6)
    assert done == [""]
    assert max(b - a for a, b in pairwise(times)) < (500 if leaving == 0 else 50) * MILLISECOND
    left = [number for number in range(4) if number != leaving]
    assert [number for number, _ in client.servers] == [number for number, _ in harness.cell.configured] == left
    assert agent.client is not None
    assert agent.client.servers == harness.cell.configured
    # Whoever starts now finds the cell, and what was written.
    other = harness.client("r3/m2")
    assert len(harness.do(other.read, "names", "/", fresh=True).value) > len(times)
    assert harness.cell.elision.is_elided(client)


def test_a_dead_server_is_replaced_and_a_cell_without_a_majority_waits_for_one() -> None:
    harness = Harness(servers=3, session="30s")
    client = harness.client(first=0)
    machine = harness.datacenter.client_machines[0]
    endpoint = harness.kuafu.open_endpoint(
        harness.sim.owner("operator"), machine, 7004, harness.guard.issue_for_operator()
    )
    harness.cell.daemons[1].kill()
    turns = [(lambda: 1, harness.datacenter.machine("r4/m1"))]
    assert harness.do(client.create, "/a", b"").ok
    harness.cell.daemons[2].kill()
    done = replace_in_turn(harness.sim, harness.cell, harness.cell.operator(endpoint), turns)
    harness.run(5)
    assert not done
    (waiting,) = [entry for entry in harness.sim.unfinished.list_facts() if entry.ends_as == "nuwa.server_replaced"]
    assert waiting.what == "the leader is looked for"
    harness.cell.daemons[2].start()
    harness.run(5)
    assert done == [""]
    assert harness.do(client.create, "/b", b"").ok


@pytest.mark.slow
def test_histories_stay_linearizable_while_leaders_are_replaced() -> None:
    """Three times the leader leaves. The invariants of ``feitian check`` are checked, locks and permissions included."""
    platform = build(load_text(CHECKED.replace("SEED", "1")))
    cell = platform.cell(NuwaCell)
    machines = platform.datacenter
    endpoint = platform.kuafu.open_endpoint(
        platform.sim.owner("operator"), machines.client_machines[4], 7004, platform.identities.issue_for_operator()
    )

    def leader() -> int:
        assert cell.leader is not None
        return cell.leader.number

    turns = [(leader, machines.machine(f"r{rack}/m0")) for rack in (3, 4, 0)]
    done: list[list[str]] = []
    platform.sim.call_at(SECOND, lambda: done.append(replace_in_turn(platform.sim, cell, cell.operator(endpoint), turns)))
    platform.simulate()
    assert done == [["", "", ""]]
    assert len(cell.configured) == 3
    assert all(cell.servers[number].alive for number, _ in cell.configured)
    assert platform.checker is not None
    evaluated = [invariant.id for invariant in platform.checker.invariants if invariant.evaluated]
    assert "NW1" in evaluated


def test_only_an_operator_may_replace_a_server() -> None:
    platform = build(load_text(CHECKED.replace("SEED", "1")))
    cell, machine = platform.cell(NuwaCell), platform.datacenter.client_machines[4]
    endpoint = platform.kuafu.open_endpoint(
        platform.sim.owner("ann"), machine, 7004, platform.identities.issue_for_user("ann")
    )
    done: list[str] = []
    cell.create_replacement(platform.datacenter.machine("r4/m0")).start()
    cell.operator(endpoint).replace(cell.servers[0].address, cell.servers[3].address, done.append)
    platform.sim.run_until(SECOND)
    assert done == ["permission-missing"]

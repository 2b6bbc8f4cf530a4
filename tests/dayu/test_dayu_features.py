"""D1 to D7 and P4 in a small cell that runs: what Dayu is for, seen from outside. The command of D8 is tested in
``tests/cli``."""

from collections.abc import Sequence
from typing import Any

import pytest

from feitian_sim.dayu.facts import BatchStarted, Installed, NodeBack, NodeOffline, PackageFetched, RolloutEnded
from feitian_sim.dayu.roster import DatabaseRoster
from feitian_sim.dayu.wiring import DayuCell
from feitian_sim.hardware.facts import MachineSwitchedOff
from feitian_sim.kernel import SECOND
from feitian_sim.nuwa.facts import ServerReplaced
from feitian_sim.pangu.facts.core import Operation
from feitian_sim.pangu.wiring import PanguCell
from tests.support.dayu.run import Run


def _orders(*orders: str) -> str:
    return "  commands:\n" + "".join(f"    - {order}\n" for order in orders)


def _places(facts: Sequence[Any]) -> list[str]:
    return list(dict.fromkeys(fact.role for fact in facts))


@pytest.mark.slow
def test_d1_the_database_says_where_each_role_runs_and_never_reads_back_into_the_past() -> None:
    run = Run("operations: [{kind: machine-decommission, at: 10s, target: {machine: r4/m2}}]", MachineSwitchedOff)
    cell, sim = run.platform.cell(DayuCell), run.platform.sim
    masters = [master.process.address for master in cell.masters]
    roster = DatabaseRoster(cell.nodes[0].process.endpoint, masters)
    assert not roster.list_idle_machines("pangu.chunkserver"), "it has not heard yet"
    sim.run_until(sim.now + SECOND)
    assert roster.list_idle_machines("pangu.chunkserver") == ["r4/m2"]
    # A master that is behind answers when it knows as much as the reader.
    behind = cell.masters[1].database
    seen, behind.revision = behind.revision, 0
    slow = DatabaseRoster(cell.nodes[0].process.endpoint, masters[1:2])
    slow._revision = seen
    slow.list_idle_machines("pangu.chunkserver")
    sim.run_until(sim.now + SECOND)
    assert not slow.list_idle_machines("pangu.chunkserver")


@pytest.mark.slow
def test_d2_node_daemons_upgrade_themselves_first_and_do_each_step_once() -> None:
    run = Run(_orders("{kind: upgrade, at: 5s, versions: {dayu: '1.1', nuwa: '1.1'}}"), Installed, BatchStarted)
    assert _places(run.facts(BatchStarted))[:3] == ["dayu.package", "dayu.node", "dayu.source"]
    installed = [(fact.machine, fact.role) for fact in run.facts(Installed)]
    assert len(installed) == len(set(installed)), "no process is installed twice"
    assert set(run.versions("dayu.node").values()) == {"1.1"}


@pytest.mark.slow
def test_d3_a_release_says_what_it_needs_and_brings_parameters() -> None:
    run = Run(_orders("{kind: upgrade, at: 5s, versions: {pangu: '1.1', nuwa: '1.1'}}"), BatchStarted)
    modules = [role.partition(".")[0] for role in _places(run.facts(BatchStarted))]
    assert modules == sorted(modules), "nuwa is first, since pangu needs it"
    core = run.platform.cell(PanguCell).masters.core
    assert core is not None
    assert core.context.config.repair.per_server == 7


@pytest.mark.slow
def test_d4_the_platform_is_deployed_on_bare_machines() -> None:
    run = Run(
        "  bare: true\nload: [{kind: write, name: w, file_size: 1MiB, arrival: {kind: constant, rate: 1/s}}]",
        RolloutEnded,
        Operation,
        dataset="",
    )
    assert [fact.outcome for fact in run.facts(RolloutEnded)] == ["done"]
    assert all(fact.ok for fact in run.facts(Operation)), "the first operations waited"
    assert len(run.versions("pangu.chunkserver")) == 15


def test_d4_machines_join_and_leave_and_nuwa_keeps_its_servers() -> None:
    more = """operations:
  - {kind: machine-add, at: 5s, target: {rack: r4}}
  - {kind: machine-decommission, at: 1m, target: {machine: r0/m1}}"""
    run = Run(more, MachineSwitchedOff, ServerReplaced, Installed)
    assert set(run.versions("pangu.chunkserver")) >= {"r4/m0", "r4/m1", "r4/m2"}
    assert [fact.leaving for fact in run.facts(ServerReplaced)] == ["tcp://r0/m1:7200"]
    assert len(run.versions("nuwa.server")) == 3
    assert run.facts(MachineSwitchedOff, machine="r0/m1", reason="decommissioned")


@pytest.mark.slow
def test_d5_packages_spread_from_machine_to_machine() -> None:
    run = Run(_orders("{kind: upgrade, at: 5s, versions: {pangu: '1.1', nuwa: '1.1'}}"), PackageFetched)
    fetched = run.facts(PackageFetched, package="pangu-1.1")
    assert len(fetched) == 14, "one machine has it from the beginning"
    assert sum(fact.peers_bytes for fact in fetched) > 0.7 * sum(fact.size_bytes for fact in fetched)


@pytest.mark.slow
def test_d6_a_machine_that_was_away_catches_up_when_it_returns() -> None:
    more = "faults: [{kind: machine-crash, at: 3s, duration: 150s, target: {machine: r3/m2}}]"
    order = _orders("{kind: upgrade, at: 5s, versions: {nuwa: '1.1', pangu: '1.1'}}")
    run = Run(order + more, NodeOffline, NodeBack, RolloutEnded)
    assert [fact.machine for fact in run.facts(NodeOffline)] == ["r3/m2"]
    assert [fact.machine for fact in run.facts(NodeBack)] == ["r3/m2"]
    assert [fact.outcome for fact in run.facts(RolloutEnded)] == ["done"]
    assert run.versions("pangu.chunkserver")["r3/m2"] == "1.1"


@pytest.mark.slow
@pytest.mark.parametrize(("on_alarm", "outcome"), [("rollback", "rolled-back"), ("stop", "stopped")])
def test_d7_a_release_that_does_not_start_goes_back_or_no_further(on_alarm: str, outcome: str) -> None:
    order = _orders("{kind: upgrade, at: 5s, versions: {pangu: '1.2'}}")
    run = Run(order, RolloutEnded, on_alarm=on_alarm)
    ended = run.facts(RolloutEnded)
    assert [(fact.outcome, fact.machines_affected) for fact in ended] == [(outcome, 1)], "only the canary had it"
    assert len(run.versions("pangu.chunkserver")) == 15


@pytest.mark.release
def test_p4_files_are_served_while_every_process_of_pangu_is_replaced() -> None:
    more = _orders("{kind: upgrade, at: 5s, versions: {pangu: '1.1', nuwa: '1.1'}}")
    load = "load: [{kind: write, name: w, file_size: 16MiB, arrival: {kind: poisson, rate: 4/s}}]"
    run = Run(more + load, Operation, RolloutEnded)
    assert [fact.outcome for fact in run.facts(RolloutEnded)] == ["done"]
    assert all(fact.ok for fact in run.facts(Operation))
    assert len(run.facts(Operation)) > 800

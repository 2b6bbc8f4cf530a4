"""Commands take effect in the order in which an operator has issued them, in every subsystem."""

from typing import Any

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.dayu.facts import PauseChanged
from feitian_sim.dayu.wiring import DayuCell
from feitian_sim.fuxi.facts import MachineDrained
from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.kernel import MILLISECOND, SECOND, noop
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.runtime.command_facts import CommandApplied, CommandIssued
from feitian_sim.runtime.drain_commands import DrainCommands
from feitian_sim.runtime.invariants.commands import CommandsKeepTheirOrder
from feitian_sim.scenario import load_text
from feitian_sim.scenario.platform.wiring import Platform, build
from feitian_sim.services.ace.wiring import AceCell
from feitian_sim.services.ecs.wiring import EcsCell
from feitian_sim.services.rds.facts import MemberRecovered
from feitian_sim.services.rds.wiring import RdsCell
from tests.support.services.ace_harness import AceHarness

_SERVICES = """
name: services
duration: 60s
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
"""


def _operator(platform: Platform) -> Endpoint:
    machine, owner = platform.datacenter.client_machines[0], platform.sim.owner("operator")
    return platform.kuafu.open_endpoint(owner, machine, 9_999, platform.identities.issue_for_operator())


def _fuxi() -> Platform:
    return build(load_text("name: fuxi\nduration: 1m\ncluster: {racks: 3, machines_per_rack: 2}\nfuxi: {}\n"))


def _check(issued: str, applied: list[tuple[str, int]]) -> None:
    invariant = CommandsKeepTheirOrder()
    for command in issued.split():
        invariant._on_command_issued(0, CommandIssued("m", command))
    for command, epoch in applied:
        invariant._on_command_applied(0, CommandApplied("m", command, epoch))


def test_the_invariant_allows_repeated_and_skipped_commands_and_deposed_leaders():
    _check("drain add drain", [("drain", 1), ("drain", 1), ("add", 1), ("drain", 2)])
    _check("drain add", [("add", 2), ("drain", 1)])


def test_the_invariant_finds_a_late_duplicate():
    with pytest.raises(InvariantViolated, match="'drain' took effect after 'add'"):
        _check("drain add", [("drain", 1), ("add", 1), ("drain", 1)])


def test_a_pause_that_is_retried_does_not_follow_the_later_resume():
    """The call to the crashed leader times out at 10 s, and the resume is issued before the retry at 11 s."""
    platform = build(
        load_text("""
name: pause
duration: 30s
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1}}
dayu:
  releases: [{module: kuafu, version: '1.1', size: 1MiB}]
  strategy: {canary_duration: 1m}
  commands: [{kind: upgrade, at: 1s, versions: {kuafu: '1.1'}}, {kind: pause, at: 5s}, {kind: resume, at: 10500ms}]
faults: [{kind: machine-crash, at: 4900ms, target: {leader: dayu.master}}]
""")
    )
    changes: list[bool] = []
    platform.sim.facts.subscribe(PauseChanged, lambda _, fact: changes.append(fact.is_paused))
    platform.simulate()
    assert changes == [True, False]


def test_the_retry_of_a_drain_does_not_undo_a_later_return():
    harness = _fuxi()
    operator, sent = _operator(harness), []

    def attempt(_: object, __: str, returns_to_service: bool, ___: int, on_reply: Any, on_error: Any) -> None:
        sent.append(returns_to_service)
        on_reply(None) if len(sent) > 1 else on_error(CallError("deadline", ""))

    vacate = DrainCommands("role", attempt)
    vacate(operator, "r0/m0", False, noop)
    vacate(operator, "r0/m0", True, noop)
    harness.sim.run_until(harness.sim.now + 2 * SECOND)
    assert sent == [False, True, True]
    assert vacate.machines == []


def test_fuxi_ends_the_last_of_drain_return_drain_only_when_the_machine_is_drained():
    harness = _fuxi()
    harness.sim.run_until(5 * SECOND)
    operator, drained, ended = harness.cell(FuxiCell).create_operator(_operator(harness)), [], []
    harness.sim.facts.subscribe(MachineDrained, lambda *_: drained.append(len(operator._commands._commands)))
    operator.drain(["r1/m1"], lambda *_: None)
    operator.return_to_service(["r1/m1"], lambda *_: None)
    operator.drain(["r1/m1"], lambda _, error: ended.append(error))
    harness.sim.run_until(20 * SECOND)
    assert drained == [0], "once, and after all three commands"
    assert ended == [""]


def test_ace_releases_keep_their_order_while_no_control_server_leads():
    """Retried independently each second, the second release is the first to find the new leader."""
    versions = [{"version": version, "start": "1s"} for version in ("1.0", "1.1", "1.2")]
    releases = [{"at": "5s", "version": "1.1"}, {"at": "5500ms", "version": "1.2"}]
    harness = AceHarness(instances=1, versions=versions, releases=releases)
    harness.run(4.9)
    for server in harness.cell.controls:
        server.daemon.kill()
    harness.run(0.3)
    for server in harness.cell.controls:
        harness.sim.call_later(1000 * MILLISECOND, server.daemon.start)
    harness.run(30)
    assert [fact["version"] for fact in harness.facts("ace.release_started")] == ["1.1", "1.2"]


@pytest.mark.slow
def test_drain_and_add_leave_every_machine_in_service_with_or_without_a_router():
    text = _SERVICES + (
        "ace: {applications: [{name: app, instances: 1, pages: {home: {steps: [{kind: compute, time: 1ms}]}}}]}\n"
        "dayu: {}\n"
    )
    names = [f"r{rack}/m{number}" for rack in range(3) for number in range(2)]
    routers = [router.process.machine.name for router in build(load_text(text)).cell(AceCell).routers]
    with_router, without = routers[0], next(name for name in reversed(names) if name not in routers)
    commands = [("drain", 15, with_router), ("add", 30, with_router), ("drain", 35, without)]
    lines = [f"- {{kind: machine-{kind}, at: {at}s, target: {{machine: {name}}}}}\n" for kind, at, name in commands]
    platform = build(load_text(f"{text}operations:\n{''.join(lines)}"))
    drained: list[str] = []
    platform.sim.facts.subscribe(MachineDrained, lambda _, fact: drained.append(fact.machine))
    platform.simulate()
    assert drained == [with_router, without]
    assert with_router in platform.cell(AceCell)._names.list_candidates()


@pytest.mark.slow
def test_an_upgrade_does_not_return_a_drained_host_to_service():
    platform = build(
        load_text(
            _SERVICES + "operations: [{kind: machine-drain, at: 10s, target: {machine: r2/m1}}]\n"
            "dayu:\n  node_timeout: 2s\n  releases: [{module: ecs, version: '1.1', size: 1MiB, start: 100ms}]\n"
            "  strategy: {canary_duration: 100ms, soak: 100ms}\n"
            "  commands: [{kind: upgrade, at: 20s, versions: {ecs: '1.1'}}]\n"
        )
    )
    platform.simulate()
    database = next(master.database for master in platform.cell(DayuCell).masters if master.leads)
    assert database.get_installed("r2/m1", "ecs.host") == "1.1"
    assert platform.cell(EcsCell)._context.vacating["ecs.host"].machines == ["r2/m1"]


@pytest.mark.slow
@pytest.mark.parametrize("after_ns", [10_000, 200_000, 2 * SECOND])
def test_database_servers_restart_when_their_host_is_returned(after_ns: int):
    """The return arrives while the drain's capability is being verified; follows it closely; or comes much later."""
    platform = build(load_text(_SERVICES + "rds: {databases: [{name: bank, dataset: {kind: bank}}]}\n"))
    sim, cell, recovered = platform.sim, platform.cell(RdsCell), []
    operator = _operator(platform)

    def drain_and_return() -> None:
        vacate, host = platform.context.vacating["rds.agent"], cell.find_primary_machine()
        sim.facts.subscribe(MemberRecovered, lambda _, fact: recovered.append(fact.member))
        vacate(operator, host, False, noop)
        sim.call_later(after_ns, vacate, operator, host, True, noop)

    sim.call_at(15 * SECOND, drain_and_return)
    platform.simulate()
    assert len(recovered) == 1
    assert not any(member._is_paused for host in platform.datacenter.machines for member in cell.program.on(host))

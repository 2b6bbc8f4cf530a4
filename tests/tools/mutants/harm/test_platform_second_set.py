"""Each bug of the second blind set in the platform harms a client in a situation that is harmless without the bug."""

from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest

from feitian_sim.authority.messages import Done, Revoke
from feitian_sim.authority.wiring import AuthorityCell
from feitian_sim.dayu.facts import RolloutEnded
from feitian_sim.fuxi.job.plan import EdgePlan, JobPlan, TaskPlan
from feitian_sim.kernel import GIB, MINUTE, SECOND, noop
from feitian_sim.kuafu import IncomingCall, RetryConfig, ServiceCaller
from feitian_sim.nuwa.election import Candidate
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.scenario import build, load_text
from feitian_sim.shennong.messages import ListAlarms
from feitian_sim.shennong.wiring import ShennongCell
from tests.support.authority.cell import AUTHORITY, Cell
from tests.support.dayu.run import Run
from tests.support.fuxi.job_harness import JobHarness
from tests.support.kuafu.harness import NEED, Echo
from tests.support.kuafu.harness import Harness as KuafuHarness
from tests.support.nuwa.nuwa_harness import Harness as NuwaHarness
from tests.support.pangu.cell_harness import MIB, CellHarness
from tests.tools.mutants.mutant import planted
from tests.tools.mutants.table import BLIND

pytestmark = pytest.mark.slow

ONE_CORE = (1000, 2 * GIB, 0)
MONITORED = """
name: monitored
duration: 15s
cluster: {racks: 3, machines_per_rack: 4, machine: {disks: 1}, clients: {machines: 1}}
nuwa: {servers: 3}
shennong:
  inspect: 1s
  period: 1s
  rules:
    - {name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 3s, inhibits: [down]}
    - {name: down, kind: threshold, metric: process.up, below: 0.5, for: 2s, where: zhongkui.agent}
faults:
  - {kind: process-kill, at: 1s, restart_after: 1m, target: {role: shennong.agent, machine: r2/m3}}
  - {kind: process-kill, at: 8s, restart_after: 1m, target: {role: zhongkui.agent, machine: r1/m0}}
"""


def without_and_with[Seen](bug: str, situation: Callable[[], Seen]) -> tuple[Seen, Seen]:
    """What a client sees in a situation without the bug, and with it."""
    sound = situation()
    with planted(next(mutant for mutant in BLIND if mutant.id == bug)):
        return sound, situation()


def test_bl_21_a_free_lock_is_never_granted() -> None:
    def is_granted() -> bool:
        harness = NuwaHarness()
        clients = [harness.client(name=name) for name in ("a", "b")]
        harness.do(clients[0].create, "/lock/", b"")
        holder, waiter = (
            Candidate(harness.sim, harness.owners[user.name], user, "/lock/", noop, noop) for user in clients
        )
        holder.join_election()
        harness.run(1)
        waiter.join_election()
        while not waiter.path:
            harness.run(0.00001)
        # The waiter has asked for the list of candidates, and gets to read it only after the holder has left.
        harness.owners["b"].pause()
        harness.run(0.01)
        holder.resign()
        harness.run(0.3)
        harness.owners["b"].resume()
        harness.run(60)
        return waiter.holds

    assert without_and_with("BL-21", is_granted) == (True, False)


def test_bl_22_the_file_of_a_closed_session_is_still_read() -> None:
    def is_there() -> bool:
        harness = NuwaHarness(log={"snapshot_every": 4})
        follower = (harness.leader() + 1) % 5
        owner = harness.client(first=harness.leader())
        harness.do(owner.create, "/entry", b"", ephemeral=True)
        for number in range(12):
            harness.do(owner.create, f"/other{number}", b"")
        machine = harness.cell.servers[follower].machine
        machine.crash("a test")
        harness.run(1)
        machine.restart()
        harness.run(10)
        owner.close()
        harness.run(5)
        return bool(harness.do(harness.client(first=follower).read, "get", "/entry").ok)

    assert without_and_with("BL-22", is_there) == (False, True)


def test_bl_23_one_call_adds_to_a_counter_twice() -> None:
    def counts() -> list[Any]:
        harness, added = KuafuHarness(), []
        server = harness.process("r0/m0", 7000)

        def add(call: IncomingCall) -> None:
            added.append(call.message.number)
            harness.sim.call_later(3 * SECOND // 2 if len(added) == 2 else 0, call.reply, Echo(sum(added)))

        server.serve(Echo, add, NEED, once=True)
        retry = RetryConfig.model_validate({"attempt_timeout": "1s"})
        caller = ServiceCaller(harness.process("r1/m0", 9000), None, harness.sim.stream("test"), retry=retry)
        for amount in (0, 1, 0):
            caller.call(server.address, Echo(amount), 10 * SECOND, harness.ended, harness.ended)
            harness.run(10)
        return harness.results

    assert without_and_with("BL-23", counts) == ([Echo(0), Echo(1), Echo(1)], [Echo(0), Echo(2), Echo(2)])


def test_bl_24_a_revoked_user_is_served() -> None:
    def is_served() -> bool:
        cell = Cell()
        bob = cell.user("bob", 40_001)
        assert isinstance(cell.query(cell.operator, AUTHORITY, Revoke(subject="user:ann")), Done)
        next(
            server for server in cell.platform.cell(AuthorityCell).servers if server.term is not None
        ).process.daemon.kill()
        cell.sim.run_until(cell.sim.now + MINUTE)
        assert isinstance(cell.query(cell.operator, AUTHORITY, Revoke(subject="user:bob")), Done)
        return cell.echoes(bob)

    assert without_and_with("BL-24", is_served) == (False, True)


def test_bl_25_an_acknowledged_file_does_not_read_back_as_written() -> None:
    def reads_back() -> bool:
        harness = CellHarness()
        harness.run(1)
        # The last server of the file's first chunk dies in the middle of the write.
        harness.at(1.2, lambda: harness.machine(harness.core.context.locations.list_servers(0)[-1]).crash("a test"))
        client = harness.client()
        harness.do(client.write_file("/f", 48 * MIB, request_bytes=MIB))
        try:
            return harness.do(client.read_file("/f")) == [48 * MIB]
        except PanguError:
            return False

    assert without_and_with("BL-25", reads_back) == (True, False)


def test_bl_26_a_client_appends_to_a_file_that_another_has_opened_for_itself() -> None:
    def size_bytes() -> int:
        harness = CellHarness()
        old, new = harness.client(), harness.client("r1/m0")
        harness.do(old.create("/f"))
        harness.do(old.append("/f", MIB))
        harness.do(new.open("/f"))
        with suppress(PanguRejected):
            harness.do(old.append("/f", MIB))
        return int(harness.do(new.read_file("/f"))[0])

    assert without_and_with("BL-26", size_bytes) == (MIB, 2 * MIB)


def test_bl_27_a_finished_job_runs_again() -> None:
    def state_after_retry() -> str:
        harness = JobHarness(racks=3, per_rack=2)
        plan = JobPlan("job", (TaskPlan("map", 2, ONE_CORE, time_ns=5 * SECOND),))
        harness.submit(plan)
        harness.run("job")
        assert harness.ends["job"].state == "finished"
        # The retry of a client that never got the answer to its submission.
        harness.client.submit("job", "job", plan, noop)
        harness.sim.run_until(harness.sim.now + 3 * SECOND)
        answers: list[Any] = []
        harness.client.fetch_status("job", answers.append)
        harness.run_until(lambda: bool(answers))
        return str(answers[0].state)

    assert without_and_with("BL-27", state_after_retry) == ("finished", "running")


def test_bl_28_a_job_fails_after_a_restart_of_its_master() -> None:
    def outcome() -> str:
        harness = JobHarness(pangu={})
        maps = TaskPlan("map", 2, ONE_CORE, time_ns=SECOND, output_bytes=MIB, output_path="/fuxi/job/map")
        reduces = TaskPlan("reduce", 3, ONE_CORE, (EdgePlan(0),), time_ns=5 * SECOND, workers=1)
        harness.submit(JobPlan("job", (maps, reduces)))
        harness.run_until(lambda: (core := harness.core("job")) is not None and core.tasks[0].is_done)
        harness.kill_master("job")
        harness.run("job", within_s=600)
        return harness.ends["job"].state

    assert without_and_with("BL-28", outcome) == ("finished", "failed")


def test_bl_29_a_dead_process_is_missing_from_the_alarms() -> None:
    def rules_firing() -> set[str]:
        platform = build(load_text(MONITORED))
        platform.simulate()
        machine, user = platform.datacenter.client_machines[0], platform.identities.issue_for_user("ann")
        endpoint = platform.kuafu.open_endpoint(platform.sim.owner("user"), machine, 9000, user)
        monitor = next(server for server in platform.cell(ShennongCell).monitors if server.term is not None)
        answers: list[Any] = []
        endpoint.call(monitor.process.address, ListAlarms(), SECOND, answers.append, answers.append)
        platform.sim.run_until(platform.sim.now + SECOND)
        return {alarm.rule for alarm in answers[0].alarms}

    assert without_and_with("BL-29", rules_firing) == ({"silent", "down"}, {"silent"})


def test_bl_30_an_upgrade_that_was_reported_done_is_partly_undone() -> None:
    def versions() -> list[str]:
        upgrade = "  commands: [{kind: upgrade, at: 5s, versions: {nuwa: '1.1'}}]\n"
        leave = "operations: [{kind: machine-decommission, at: 90s, target: {machine: r0/m1}}]"
        run = Run(upgrade + leave, RolloutEnded, dataset="")
        assert [(time_s < 90, fact.outcome) for time_s, fact in run.recorded] == [(True, "done")]
        return sorted(run.versions("nuwa.server").values())

    assert without_and_with("BL-30", versions) == (["1.1", "1.1", "1.1"], ["1.0", "1.1", "1.1"])

"""Each bug of the first blind set in the platform harms a client in a situation that is harmless without the bug."""

from collections.abc import Callable
from contextlib import suppress
from typing import Any

import pytest

from feitian_sim.authority.messages import Revoke, Rotate
from feitian_sim.authority.server import AUTHORITY_ROLE
from feitian_sim.authority.wiring import AuthorityCell
from feitian_sim.dayu.facts import RolloutEnded
from feitian_sim.fuxi.job.plan import JobPlan, TaskPlan
from feitian_sim.fuxi.service.table import encode_integer_key
from feitian_sim.kernel import GIB, MILLISECOND, MINUTE, SECOND, Steps, noop
from feitian_sim.kuafu import ServiceCaller
from feitian_sim.nuwa.lock import Lock
from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.pangu.messages.chunks import AppendLog
from feitian_sim.scenario import build, load_text
from feitian_sim.shennong.facts import AlarmFired
from tests.support.authority.cell import AUTHORITY, Cell
from tests.support.fuxi.job_harness import JobHarness
from tests.support.fuxi.service_harness import ServiceHarness, described
from tests.support.kuafu.harness import NEED, Echo
from tests.support.kuafu.harness import Harness as KuafuHarness
from tests.support.nuwa.nuwa_harness import Harness as NuwaHarness
from tests.support.pangu.cell_harness import CellHarness
from tests.tools.mutants.mutant import planted
from tests.tools.mutants.table import BLIND

pytestmark = pytest.mark.slow

MONITORED = """
name: monitored
duration: 30s
cluster: {racks: 3, machines_per_rack: 3, machine: {disks: 1}, clients: {machines: 1}}
nuwa: {servers: 3}
shennong:
  inspect: 1s
  period: 1s
  rules: [{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 5s}]
faults: [{kind: process-kill, at: 15s, restart_after: 1s, target: {role: shennong.agent, machine: r1/m2}}]
"""
UPGRADED = """
name: upgraded
duration: 10m
cluster: {racks: 3, machines_per_rack: 3, machine: {disks: 1}, clients: {machines: 1}}
pangu: {}
dayu:
  releases: [{module: kuafu, version: '1.1', size: 10MB, start: 1s}]
  strategy: {canary_duration: 2m, soak: 1s, batch: 100%}
  commands: [{kind: upgrade, at: 5s, versions: {kuafu: '1.1'}}]
operations: [{kind: machine-decommission, at: 10s, target: {machine: r2/m2}}]
"""


def _compare(bug: str, situation: Callable[[], object], *, sound: object, harmed: object) -> None:
    """Assert what the client sees in a situation, without the bug and with it."""
    assert situation() == sound
    with planted(next(mutant for mutant in BLIND if mutant.id == bug)):
        assert situation() == harmed


def test_bl_01_a_free_lock_is_never_granted() -> None:
    def is_granted() -> bool:
        harness = NuwaHarness()
        first, second = harness.client(name="first"), harness.client("r1/m2", "second")
        harness.do(first.create, "/lock/", b"")
        cancelled = Lock(harness.sim, harness.owners["first"], first, "/lock/", noop, noop)
        cancelled.acquire()
        cancelled.release()
        harness.run(1)
        wanted = Lock(harness.sim, harness.owners["second"], second, "/lock/", noop, noop)
        wanted.acquire()
        harness.run(60)
        return wanted.token > 0

    _compare("BL-01", is_granted, sound=True, harmed=False)


def test_bl_02_a_watcher_never_learns_that_a_file_is_gone() -> None:
    def notices() -> int:
        harness = NuwaHarness()
        follower = (harness.leader() + 1) % 5
        watcher, writer = harness.client(first=follower), harness.client("r1/m2", first=harness.leader())
        harness.do(writer.create, "/members/", b"")
        harness.do(writer.create, "/members/a", b"")
        fired: list[Any] = []
        assert harness.do(watcher.read, "names", "/members/", watch=fired.append).value == ("a",)
        harness.cell.servers[follower].machine.crash("test")
        assert harness.do(writer.delete, "/members/a").ok
        harness.run(20)
        assert watcher.is_connected
        return len(fired)

    _compare("BL-02", notices, sound=1, harmed=0)


def test_bl_03_an_executed_call_is_reported_as_not_run() -> None:
    def outcome() -> tuple[int, list[str]]:
        harness = KuafuHarness()
        server = harness.process("r0/m0", 7000)
        executed: list[Any] = []
        server.serve(Echo, executed.append, NEED, once=True)
        caller = ServiceCaller(harness.process("r1/m0", 9000), None, harness.sim.stream("test"))
        caller.call(server.address, Echo(1), 30 * SECOND, harness.ended, harness.ended)
        harness.sim.call_later(SECOND, server.owner.kill)
        harness.run(40)
        return len(executed), harness.results

    _compare("BL-03", outcome, sound=(1, ["reset"]), harmed=(1, ["refused"]))


def test_bl_04_a_revoked_capability_is_accepted_again() -> None:
    def is_accepted() -> bool:
        cell = Cell()
        ann = cell.user("ann", 40_001)
        for capability in cell.platform.identities.issue_for_user("ann").capabilities:
            cell.query(cell.operator, AUTHORITY, Revoke(serial=capability.serial))
        assert not cell.echoes(ann)
        leader = next(server for server in cell.platform.cell(AuthorityCell).servers if server.term is not None)
        next(
            daemon
            for daemon in cell.platform.daemons
            if daemon.role == AUTHORITY_ROLE and daemon.machine is leader.machine
        ).kill()
        cell.sim.run_until(cell.sim.now + MINUTE)
        cell.query(cell.operator, AUTHORITY, Rotate())
        return cell.echoes(ann)

    _compare("BL-04", is_accepted, sound=False, harmed=True)


def test_bl_05_another_client_truncates_the_file_of_an_exclusive_writer() -> None:
    def bytes_left() -> int:
        harness = CellHarness(writer_lease="20s")
        old, new, other = harness.client("r0/m1"), harness.client("r1/m1"), harness.client("r2/m1")

        def steps() -> Steps:
            yield from old.create("/file")
            yield from old.open("/file")
            yield harness.sim.timeout(30 * SECOND)
            yield from new.open("/file")
            yield from new.append("/file", 100)
            yield from old.close("/file")
            with suppress(PanguRejected):
                yield from other.truncate("/file", 0)
            return (yield from new.read_file("/file"))

        return int(harness.do(steps())[0])

    _compare("BL-05", bytes_left, sound=100, harmed=0)


def test_bl_06_a_reader_misses_an_acknowledged_record() -> None:
    def records() -> list[bytes]:
        harness = CellHarness(disk="ssd-1tb", log_file={"acknowledged_by": "majority", "slow_after": "5s"})
        writer = harness.machines.machine("r4/m1")
        (log,) = harness.do(harness.client(writer.name).create_log("/log"))
        harness.do(log.append(100, b"first"))
        holders = map(harness.machine, harness.core.context.locations.list_servers(harness.chunks("/log")[-1]))
        behind = next(machine for machine in holders if machine.name not in (writer.name, "r0/m0"))
        harness.machines.network.partition([[writer], [behind]], bystanders=True)
        harness.do(log.append(100, b"second"))
        return [record.value for record in harness.do(harness.client(behind.name).read_records("/log"))[0]]

    _compare("BL-06", records, sound=[b"first", b"second"], harmed=[b"first"])


def test_bl_07_a_job_whose_work_is_done_never_ends() -> None:
    def ends() -> list[str]:
        harness = JobHarness(racks=3, per_rack=2)
        harness.submit(JobPlan("job", (TaskPlan("map", 1, (1000, GIB, 0), time_ns=SECOND),)))
        # The master dies while its last snapshot is being written.
        harness.sim.facts.subscribe(
            "fuxi.instance_ended", lambda *_: harness.sim.call_later(MILLISECOND // 2, harness.kill_master, "job")
        )
        harness.sim.run_until(5 * MINUTE)
        return [status.state for status in harness.ends.values()]

    _compare("BL-07", ends, sound=["finished"], harmed=[])


def test_bl_08_acknowledged_writes_to_a_service_are_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    # Only the client checks: the harness must not stop the run first.
    monkeypatch.setattr("tests.support.fuxi.service_harness.WritesAreRead.build_subscriptions", lambda _: {})

    def writes_read() -> int:
        harness = ServiceHarness(service=described(partitions={"commit_every": 3}))
        harness.up()
        counts: list[int] = []

        def request(*, write: bool) -> None:
            before = len(counts)
            harness.client.query(encode_integer_key(0), lambda answer, _: counts.append(answer.body), write=write)
            harness.run_until(lambda: len(counts) > before, step_ns=MILLISECOND // 20)

        for _ in range(3):
            request(write=True)
        # The worker dies in its checkpoint, when the manifest that names both logs has been sent.
        appends = harness.kuafu.get_method(AppendLog)
        sent = appends.calls
        harness.run_until(lambda: appends.calls > sent, step_ns=MILLISECOND // 20)
        harness.process(harness.worker_of(1)).owner.kill()
        harness.up()
        harness.run(1)
        request(write=False)
        return counts[-1]

    _compare("BL-08", writes_read, sound=3, harmed=0)


def test_bl_09_a_healthy_machine_is_reported_as_silent() -> None:
    def alarms() -> list[str]:
        platform = build(load_text(MONITORED))
        subjects: list[str] = []
        platform.sim.facts.subscribe(AlarmFired, lambda _, fact: subjects.append(fact.subject))
        platform.run()
        return subjects

    _compare("BL-09", alarms, sound=[], harmed=["r1/m2"])


def test_bl_10_an_upgrade_never_ends() -> None:
    def outcomes() -> list[str]:
        platform = build(load_text(UPGRADED))
        ended: list[str] = []
        platform.sim.facts.subscribe(RolloutEnded, lambda _, fact: ended.append(fact.outcome))
        platform.sim.run_until(10 * MINUTE)
        return ended

    _compare("BL-10", outcomes, sound=["done"], harmed=[])

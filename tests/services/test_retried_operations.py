"""What the clients of services report when an attempt loses its reply or arrives late."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND, Simulation, noop
from feitian_sim.kuafu import CallError, Kuafu
from feitian_sim.kuafu.call import Request
from feitian_sim.nuwa import messages as nuwa
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ecs import errors
from feitian_sim.services.ecs import messages as ecs
from feitian_sim.services.ecs.facts import InstancePlaced
from feitian_sim.services.odps.errors import NO_TABLE
from feitian_sim.services.odps.facts import StatementEnded
from feitian_sim.services.oss import messages as oss
from feitian_sim.services.oss.content import create_content
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition
from feitian_sim.services.rds import messages as rds
from feitian_sim.services.rds.errors import UNKNOWN_OUTCOME
from tests.support.nuwa.nuwa_harness import Harness as NuwaHarness
from tests.support.services.ecs_harness import EcsHarness
from tests.support.services.fake_tables import FakePartitions, table_client
from tests.support.services.oss_harness import OssHarness, code_of
from tests.support.services.rds_harness import RdsHarness

OVERTAKEN_DROP = """
name: overtaken-drop
duration: 22s
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 1}}
pangu: {}
fuxi: {}
odps: {compile: 1s, admission: {threads: 1, order: lifo}}
load:
  - {kind: odps-queries, name: busy, start: 10s, clients: 1, limit: 1, queries: {show: SHOW TABLES}}
  - {kind: odps-queries, name: drop, start: 10100ms, clients: 1, limit: 1, queries: {drop: DROP TABLE t}}
  - {kind: odps-queries, name: create, start: 11500ms, clients: 1, limit: 1, queries: {create: CREATE TABLE t (n BIGINT)}}
  - {kind: odps-queries, name: read, start: 20s, clients: 1, limit: 1, queries: {read: DESCRIBE t}}
faults:
  - {kind: rpc-failure, at: 10050ms, duration: 150ms, message: odps.RunStatement, effects: [interrupt],
     target: {machine: '*', mode: all}}
"""


def fail_attempts(kuafu: Kuafu, message_class: type, *kinds: Any) -> None:
    """End the next attempts of a class with these errors. Only an attempt that is reset reaches its server."""
    left = list(kinds)

    def takes(request: Request) -> bool:
        if request.payload_class is not message_class or not left:
            return False
        kind = left.pop(0)
        if kind == "reset":
            kuafu.sim.call_later(0, request.caller.fail_call, request.number, CallError(kind, request.address))
            return False
        kuafu.turn_away(request, kind)
        return True

    kuafu.interceptors.append(takes)


@pytest.mark.slow
def test_a_rejected_drop_does_not_run_later() -> None:
    platform = build(load_text(OVERTAKEN_DROP))
    ended: list[StatementEnded] = []
    platform.sim.facts.subscribe(StatementEnded, lambda _, fact: ended.append(fact))
    platform.simulate()
    assert [fact.error for fact in ended] == ["", NO_TABLE, "", ""]


@pytest.mark.slow
def test_ecs_does_not_report_an_executed_request_as_rejected() -> None:
    harness = EcsHarness()
    user = harness.user()
    kuafu = harness.platform.kuafu
    (name,) = harness.do(user.run("t-small"))
    fail_attempts(kuafu, ecs.ChangeInstance, "reset")
    assert harness.do(user.change(name, "reboot")) == [None]
    assert harness.guest(name).boot == 2
    fail_attempts(kuafu, ecs.MigrateInstance, "reset")
    assert harness.do(user.migrate(name)) == [harness.host_of(name)]
    fail_attempts(kuafu, ecs.ChangeInstance, "refused", "denied")
    assert harness.do(user.change(name, "stop")) == [errors.FORBIDDEN]
    fail_attempts(kuafu, ecs.ChangeInstance, "reset", "denied")
    assert harness.do(user.change(name, "stop")) == [errors.TIMEOUT]
    fail_attempts(kuafu, ecs.Describe, "denied")
    assert harness.do(user.run("t-small")) == [errors.TIMEOUT]
    fail_attempts(kuafu, ecs.ChangeInstance, "reset")
    assert harness.do(user.change(name, "delete")) == [None]


@pytest.mark.slow
def test_a_rejection_holds_for_its_token_and_not_for_its_name() -> None:
    harness = EcsHarness(quota={"instances": 1})
    user = harness.user()
    (name,) = harness.do(user.run("t-small"))
    assert harness.do(user.run("t-small", token="late"), user.run("t-small", name="web")) == [errors.QUOTA] * 2
    harness.do(user.change(name, "delete"))
    assert harness.do(user.run("t-small", token="late")) == [errors.QUOTA]
    assert harness.do(user.run("t-small", name="web"), user.run("t-small", name="web")) == ["i-web"] * 2


def test_oss_reports_a_denied_retry_as_unknown() -> None:
    harness = OssHarness()
    fail_attempts(harness.kuafu, oss.CreateBucket, "reset", "denied")
    assert harness.do(code_of(harness.objects().create_bucket("photos"))) == ["RequestTimeout"]


def test_late_attempts_do_not_change_a_bucket() -> None:
    harness = OssHarness()
    client = harness.objects()
    attempts: list[Request] = []
    harness.kuafu.interceptors.append(attempts.append)

    def repeat(message_class: type) -> None:
        for attempt in attempts[::-1]:
            if attempt.payload_class is message_class:
                attempt.caller.call(attempt.address, attempt.message, 10 * SECOND, noop, noop)
                harness.sim.run_until(harness.sim.now + 10 * SECOND)

    harness.do(client.create_bucket("photos"))
    assert harness.do(code_of(client.create_bucket("photos"))) == ["BucketAlreadyExists"]
    harness.do(client.query(oss.SetVersioning("photos", "Suspended")))
    harness.do(client.query(oss.SetVersioning("photos", "Enabled")))
    repeat(oss.SetVersioning)
    assert [bucket.versioning for bucket in harness.do(client.list_buckets())[0]] == ["Enabled"]
    harness.do(client.delete_bucket("photos"))
    repeat(oss.CreateBucket)
    assert not harness.do(client.list_buckets())[0]


def test_a_write_whose_condition_has_failed_does_not_run_later() -> None:
    sim = Simulation(seed=1)
    partitions = FakePartitions(sim)
    client = table_client(sim, partitions, "client")

    def run(steps: Any) -> Any:
        process = sim.process(code_of(steps))
        sim.run_until(sim.now + 10 * SECOND)
        return process.value

    run(client.create_table("t", {"key": "integer"}))
    assert run(client.delete("t", (1,), Condition(exists=True))) == CONDITION_FAILED
    late = partitions.requested[-1]
    run(client.put("t", (1,), {"n": 1}))
    partitions.query(late.writes[0].key, lambda *_: None, write=True, body=late)
    assert run(client.get("t", (1,))) == {"n": 1}


def test_a_late_attempt_does_not_replace_a_newer_part() -> None:
    harness = OssHarness()
    client = harness.objects()
    attempts: list[Request] = []
    harness.kuafu.interceptors.append(attempts.append)
    harness.do(client.create_bucket("films"))
    (upload,) = harness.do(client.initiate_upload("films", "a"))
    harness.do(client.upload_part("films", "a", upload, 1, create_content("old", 10)))
    (newer,) = harness.do(client.upload_part("films", "a", upload, 1, create_content("new", 20)))
    late = next(attempt for attempt in attempts if attempt.payload_class is oss.UploadPart)
    late.caller.call(late.address, late.message, 10 * SECOND, noop, noop)
    harness.sim.run_until(harness.sim.now + 10 * SECOND)
    assert harness.do(client.list_parts("films", "a", upload)) == [(newer,)]


@pytest.mark.slow
@pytest.mark.parametrize("action", ["stop", "delete"])
def test_a_migration_has_succeeded_once_its_host_is_switched(action: str) -> None:
    harness = EcsHarness()
    user = harness.user()
    (name,) = harness.do(user.run("t-small"))
    targets: list[str] = []

    def interrupt(_: int, fact: InstancePlaced) -> None:
        targets.append(fact.host)
        harness.sim.process(user.change(name, action))

    harness.sim.facts.subscribe(InstancePlaced, interrupt)
    assert harness.do(user.migrate(name)) == targets


@pytest.mark.parametrize(("first", "error"), [("reset", "uncertain"), ("refused", "denied")])
def test_nuwa_reports_a_denial_only_if_no_attempt_has_run(first: str, error: str) -> None:
    harness = NuwaHarness()
    client = harness.client()
    fail_attempts(harness.kuafu, nuwa.Write, first, "denied")
    assert harness.do(client.create, "/file", b"").error == error
    harness.run(1)
    assert harness.do(client.read, "get", "/file").ok == (error == "uncertain")


def test_rds_reports_a_commit_as_unknown_if_its_status_is_denied() -> None:
    harness = RdsHarness()

    def insert(transaction: Any) -> Any:
        yield from transaction.insert("t", (1,), {"n": 0})
        fail_attempts(harness.kuafu, rds.Execute, "reset")

    fail_attempts(harness.kuafu, rds.GetCommitStatus, "denied")
    assert harness.do(harness.client().transaction(insert)) == [UNKNOWN_OUTCOME]

"""Backups in a real OSS: a new database gets the state of any instant that the backups cover, and no other."""

from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.oss.errors import REQUEST_TIMEOUT, OssError
from feitian_sim.services.rds.backups import ArchivedLog, BackupStore, FullBackup, restore_plan
from feitian_sim.services.rds.errors import INVALID_RESTORE_TIME, RdsError
from feitian_sim.services.rds.server import DatabaseProgram
from tests.support.services.oss_harness import OssHarness
from tests.support.services.rds_harness import RdsHarness


class Servers:
    """Knows the servers of OSS."""

    cell = "cell"

    def __init__(self, harness: OssHarness) -> None:
        self._harness = harness

    def follow(self, _: str, reported: Any, owner: object = None) -> None:
        reported(tuple(server.process.address for server in self._harness.servers))


def make_harness(**database: Any) -> RdsHarness:
    """A database with backups, beside an object store."""
    oss = OssHarness(pangu={"per_rack": 5})

    def objects_of(instance: Any) -> ObjectClient:
        endpoint = instance.open_endpoint(3307)
        return ObjectClient(endpoint, Servers(oss), oss.oss.client, name=f"{instance.id}.{instance.label}")

    backup = {"every": "1m", "archive_every": "10s"}
    program = DatabaseProgram({}, BackupStore(objects_of))
    return RdsHarness(beside=oss, program=program, **{"dataset": {"kind": "bank"}, "backup": backup, **database})


@pytest.mark.slow
def test_a_new_database_starts_with_the_state_of_the_instant():
    harness = make_harness()
    client = harness.client()
    states: list[tuple[int, dict[Any, Any]]] = []
    for number in range(60):
        one, two = number % 8, (number * 3 + 1) % 8

        def transfer(t: Any, one: int = one, two: int = two) -> Any:
            yield from t.update("accounts", (one,), add={"balance": -1})
            yield from t.update("accounts", (two,), add={"balance": 1})
            return dict((yield from t.select_range("accounts")))

        (state,) = harness.do(client.transaction(transfer))
        harness.run(2)
        states.append((harness.sim.now, state))
        if number == 30:
            harness.crash("db-1")
    harness.run(30)
    assert len(harness.facts("rds.backed_up")) >= 2
    for at_ns, state in states[10::17]:
        name = f"copy-{at_ns}"
        harness.add(name=name, restore={"database": "db", "at": f"{at_ns}ns"})
        harness.run(10)
        copy = harness.client(database=name)
        assert dict(harness.do(copy.transaction(lambda t: t.select_range("accounts")))[0]) == state
        # Its standby has it too.
        harness.crash(f"{name}-1")
        assert dict(harness.do(copy.transaction(lambda t: t.select_range("accounts")))[0]) == state


def test_an_instant_before_the_first_backup_is_rejected_and_one_to_come_is_waited_for():
    harness = make_harness(standby=False)
    harness.run(60)
    started_ns = harness.facts("rds.backed_up")[0]["time_s"]
    for name, at in (("early", f"{int(started_ns * SECOND) - SECOND}ns"), ("late", "100s")):
        harness.add(name=name, restore={"database": "db", "at": at}, standby=False)
        harness.run(20)
    assert [fact["error"] for fact in harness.facts("rds.restore_failed")] == [INVALID_RESTORE_TIME]
    assert not harness.facts("rds.restored")
    harness.run(60)
    assert [fact["database"] for fact in harness.facts("rds.restored")] == ["late"]


def test_a_gap_in_the_archive_ends_what_can_be_restored():
    backups = [FullBackup(100, 5, 8, 1, 90), FullBackup(500, 40, 41, 1, 490)]
    archive = [ArchivedLog(1, 10, 110), ArchivedLog(11, 20, 200), ArchivedLog(21, 20, 250), ArchivedLog(30, 45, 600)]
    assert restore_plan(backups, archive, 150)[1] == archive[:2]
    assert restore_plan(backups, archive, 240)[1] == archive[:2]
    assert restore_plan(backups, archive, 550) == (backups[1], archive[3:])
    for at_ns in (99, 300, 601):
        with pytest.raises(RdsError, match="Specified restore time"):
            restore_plan(backups, archive, at_ns)


@pytest.mark.parametrize("folder", ["pages", "log"])
def test_a_restore_reads_an_object_again_after_a_failure(monkeypatch: pytest.MonkeyPatch, folder: str):
    harness = make_harness(standby=False)
    client = harness.client()
    harness.run(15)
    harness.do(client.transaction(lambda t: t.update("accounts", (0,), add={"balance": 1})))
    state = harness.do(client.transaction(lambda t: t.select_range("accounts")))
    at_ns, get, failed = harness.sim.now, ObjectClient.get, []

    def fail_once(self: ObjectClient, bucket: str, key: str) -> Any:
        if f"/{folder}/" in key and not failed:
            failed.append(key)
            raise OssError(REQUEST_TIMEOUT)
        return (yield from get(self, bucket, key))

    monkeypatch.setattr(ObjectClient, "get", fail_once)
    harness.add(name="copy", restore={"database": "db", "at": f"{at_ns}ns"}, standby=False)
    harness.run(30)
    assert failed
    assert harness.do(harness.client(database="copy").transaction(lambda t: t.select_range("accounts"))) == state


@pytest.mark.parametrize("put_s", [1, 25])
def test_a_primary_that_stays_up_leaves_no_gap_in_the_archive(monkeypatch: pytest.MonkeyPatch, put_s: int):
    """Records that commit while OSS is writing stay in memory, although checkpoints no longer need them."""
    harness = make_harness(standby=False, storage={"keep_redo": "1B", "checkpoint_every": "1s"})
    client, put, parts = harness.client(), ObjectClient.put, []

    def slow(self: ObjectClient, bucket: str, key: str, content: Any) -> Any:
        if "/log/" in key:
            parts.append(ArchivedLog(*map(int, key.rpartition("/")[2].split("-"))))
            yield harness.sim.timeout(put_s * SECOND)
        return (yield from put(self, bucket, key, content))

    monkeypatch.setattr(ObjectClient, "put", slow)
    while len(parts) < 3:
        harness.do(client.transaction(lambda t: t.update("accounts", (0,), add={"balance": 1})))
        harness.run(0.5)
    assert [part.first_lsn for part in parts[1:]] == [part.last_lsn + 1 for part in parts[:-1]]

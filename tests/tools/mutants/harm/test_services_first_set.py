"""Each bug of the first blind set in the services harms a client in a situation that is harmless without the bug."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.kernel import MILLISECOND, SECOND, Steps
from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.services.oss.content import create_content
from feitian_sim.services.oss.data_files import DataFiles
from feitian_sim.services.ots.messages import Write
from feitian_sim.services.rds.statements import Select
from tests.support.services.ace_harness import AceHarness
from tests.support.services.ecs_harness import GIB, EcsHarness
from tests.support.services.odps_harness import OdpsHarness
from tests.support.services.oss_harness import OssHarness, code_of
from tests.support.services.rds_harness import RdsHarness
from tests.support.services.table_harness import TableHarness
from tests.tools.mutants.mutant import planted
from tests.tools.mutants.table import BLIND

pytestmark = pytest.mark.slow

BLOCK = 4096


def outcomes(bug: str, situation: Callable[[], object]) -> tuple[Any, Any]:
    """What a client sees in the situation without the bug, and with it."""
    healthy = situation()
    with planted(next(mutant for mutant in BLIND if mutant.id == bug)):
        return healthy, situation()


def put(key: bytes, value: str) -> Write:
    """A write that replaces a row of OTS."""
    return Write("put", key, (("v", value),))


def test_a_disk_returns_an_overwritten_block_after_two_snapshots() -> None:
    def situation() -> object:
        harness = EcsHarness()
        (name,) = harness.do(harness.user().run("t-small", disks=[(GIB, "")]))
        disk = harness.guest(name).get_disk("vdb")
        for value in (b"old", b"new"):
            harness.do(disk.write(0, BLOCK, (value,)))
            harness.do(harness.user().snapshot(disk.record.id))
            harness.run(1)
        return harness.do(disk.read(0, BLOCK))[0]

    assert outcomes("BL-11", situation) == ((b"new",), (b"old",))


def test_a_snapshot_never_becomes_ready_after_a_failover() -> None:
    def situation() -> object:
        harness = EcsHarness()
        user = harness.user()
        (disk,) = harness.do(user.create_disk(GIB))

        def interrupted() -> Steps:
            snapshot = yield from user.snapshot(disk, waits=False)
            next(master for master in harness.cell.masters if master.term is not None).daemon.kill()
            return snapshot

        (snapshot,) = harness.do(interrupted())
        harness.run(90)
        return harness.do(user.describe(snapshot))[0][1]

    assert outcomes("BL-12", situation) == ("ready", "progressing")


def test_a_completed_object_is_unreadable_after_a_late_part() -> None:
    def situation() -> object:
        harness, content, errors = OssHarness(), create_content("one", 1000), set()
        client, other = harness.objects(), harness.objects()
        harness.do(client.create_bucket("films"))

        def complete(key: str, upload: str, part: object, after_ns: int) -> Steps:
            yield harness.sim.timeout(after_ns)
            yield from client.complete_upload("films", key, upload, [part])

        for after_ns in range(0, 10 * MILLISECOND, MILLISECOND // 2):
            key = str(after_ns)
            (upload,) = harness.do(client.initiate_upload("films", key))
            (part,) = harness.do(client.upload_part("films", key, upload, 1, content))
            harness.do(
                code_of(other.upload_part("films", key, upload, 1, content)), complete(key, upload, part, after_ns)
            )
            harness.run(harness.sim.now / SECOND + 1)
            errors |= {got for got in harness.do(code_of(client.get("films", key))) if isinstance(got, str)}
        return errors

    assert outcomes("BL-13", situation) == (set(), {"InternalError"})


def test_objects_are_lost_when_a_compaction_cannot_write() -> None:
    def no_room(*_: object, **__: object) -> Steps:
        raise PanguRejected("the disks are full", "no-space")

    def situation() -> object:
        harness = OssHarness(servers=1, shared_file="2MiB", space={"count_every": "1s"})
        client = harness.objects()
        harness.do(client.create_bucket("photos"))
        harness.do(*(client.put("photos", str(number), create_content("a", 50_000)) for number in range(60)))
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(DataFiles, "write", no_room)
            harness.do(*(client.delete("photos", str(number)) for number in range(1, 60)))
            harness.run(harness.sim.now / SECOND + 20)
        (got,) = harness.do(code_of(client.get("photos", "0")))
        return getattr(got, "content", got)

    assert outcomes("BL-14", situation) == (create_content("a", 50_000), "InternalError")


def test_a_row_is_stale_after_a_split_and_a_merge() -> None:
    def situation() -> object:
        harness = TableHarness()
        parent = harness.load()
        parent.write(put(b"a", "old"), put(b"z", "old"))
        parent.context.owner.kill()
        left = harness.load(2, high=b"m", parents=(parent.context.folder,))
        right = harness.load(3, low=b"m", parents=(parent.context.folder,))
        right.write(put(b"z", "new"))
        for _ in range(8):
            # So many files that a compaction moves the new row to a deeper level.
            right.write(put(b"y", "x" * 5000))
            right.settle()
        for half in (left, right):
            half.context.owner.kill()
        merged = harness.load(4, parents=(left.context.folder, right.context.folder))
        return merged.read(b"z")

    assert outcomes("BL-15", situation) == (({"v": "new"},), ({"v": "old"},))


def test_a_row_is_stale_after_its_partition_has_moved() -> None:
    def situation() -> object:
        harness = TableHarness()
        for values in (("first", "old"), ("new",)):
            served = harness.load()
            for value in values:
                # The second row fills the memtable, which becomes a file.
                served.write(put(b"a", value), put(b"b", "x" * 5000))
                served.settle()
            found = served.read(b"a")
            served.context.owner.kill()
        return found

    assert outcomes("BL-16", situation) == (({"v": "new"},), ({"v": "old"},))


def test_a_replica_shows_a_row_that_never_commits() -> None:
    def situation() -> object:
        harness = RdsHarness(replicas=1, on_standby_timeout="wait")
        reader, writer = harness.client(), harness.client()
        harness.do(reader.transaction(lambda t: t.insert("t", (1,), {"v": "committed"})))
        harness.crash("db-2")
        writer._endpoint.owner.process(writer.transaction(lambda t: t.update("t", (1,), {"v": "lost"})))
        harness.run(1)
        (read,) = harness.do(reader.read(Select("t", (1,))))
        writer._endpoint.owner.kill()
        harness.crash("db-1")
        harness.boot("db-2")
        harness.run(15)
        assert harness.do(reader.transaction(lambda t: t.select("t", (1,)))) == [{"v": "committed"}]
        return read.results[0]["v"]

    assert outcomes("BL-17", situation) == ("committed", "lost")


def test_a_range_read_sees_half_of_a_transfer() -> None:
    def situation() -> object:
        harness = RdsHarness(dataset={"kind": "bank"})

        def transfer(t: Any) -> Steps:
            yield from t.update("accounts", (0,), add={"balance": -5})
            yield from t.update("accounts", (7,), add={"balance": 5})
            yield harness.sim.timeout(SECOND // 2)

        def total(t: Any) -> Steps:
            yield harness.sim.timeout(SECOND // 4)
            low = yield from t.select_range("accounts", (0,), (4,))
            high = yield from t.select_range("accounts", (4,))
            return sum(row["balance"] for _, row in (*low, *high))

        return harness.do(harness.client().transaction(transfer), harness.client().transaction(total))[1]

    assert outcomes("BL-18", situation) == (100, 105)


def test_one_of_two_concurrent_inserts_is_lost(tmp_path: Path) -> None:
    (tmp_path / "source.csv").write_text("n\n1\n2\n3\n")

    def situation() -> object:
        harness = OdpsHarness(tmp_path, tables=[{"name": "source", "file": "source.csv"}])
        harness.run("CREATE TABLE target (n BIGINT)")
        answers = [harness.start(f"INSERT INTO TABLE target SELECT n + {more} FROM source") for more in (10, 20)]
        harness.until(lambda: all(answers))
        assert not any(isinstance(answer, Exception) for (answer,) in answers)
        return harness.run("SELECT count(*) FROM target")

    assert outcomes("BL-19", situation) == ([(6,)], [(3,)])


def test_pages_fail_although_an_instance_is_healthy() -> None:
    def situation() -> object:
        harness = AceHarness(instances=1, versions=[{"version": "1.0", "start": "100ms"}])
        harness.run(5)
        for _ in range(2):
            harness.ecs.reboot("i-app-1")
            harness.run(0.5)
        harness.run(30)
        return harness.get(harness.browser())[0]

    assert outcomes("BL-20", situation) == ("", "503")

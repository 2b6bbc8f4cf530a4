"""Each bug of the second blind set in the services harms a client in a situation that is harmless without the bug."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.kernel import MILLISECOND
from feitian_sim.services.oss.content import create_content
from feitian_sim.services.ots.messages import ReadRows, Write, WriteRows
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


def without_and_with(name: str, situation: Callable[[], Any]) -> tuple[Any, Any]:
    """What the client sees in a situation without the named bug, and with it."""
    (mutant,) = [bug for bug in BLIND if bug.id == name]
    healthy = situation()
    with planted(mutant):
        return healthy, situation()


def test_a_retried_creation_after_a_failover_resets_the_disk() -> None:
    def situation() -> Any:
        harness = EcsHarness()
        user = harness.user()
        (name,) = harness.do(user.run("t-small", token="once"))
        disk = harness.guest(name).get_disk("vda")
        harness.do(disk.write(GIB, BLOCK, (b"kept",)))
        harness.do(user.snapshot(disk.record.id))
        harness.do(user.change(name, "stop"))
        next(server for server in harness.cell.masters if server.term is not None).daemon.kill()
        assert harness.do(user.run("t-small", token="once", waits=False)) == [name]
        harness.do(user.change(name, "start"))
        return harness.do(harness.guest(name).get_disk("vda").read(GIB, BLOCK))[0]

    assert without_and_with("BL-31", situation) == ((b"kept",), (b"",))


def test_a_snapshot_cannot_be_restored_after_its_disk_is_deleted() -> None:
    def situation() -> Any:
        harness = EcsHarness()
        user = harness.user()
        (name,) = harness.do(user.run("t-small"))
        disk = harness.guest(name).get_disk("vda")
        harness.do(disk.write(GIB, BLOCK, (b"kept",)))
        (snapshot,) = harness.do(user.snapshot(disk.record.id))
        harness.do(user.change(name, "delete"))
        harness.run(2)
        (copy,) = harness.do(user.run("t-small", snapshot=snapshot, waits=False))
        harness.run(30)
        return harness.do(user.describe(copy))[0][1]

    assert without_and_with("BL-32", situation) == ("running", "starting")


def test_an_acknowledged_object_has_no_data_after_a_timeout_of_the_index() -> None:
    def situation() -> Any:
        harness = OssHarness()
        client, answer, lost = harness.objects(), harness.partitions._answer, list[Any]()
        harness.do(client.create_bucket("photos"))

        def lose_first_commit(key: bytes, body: Any, done: Any) -> None:
            if not lost and isinstance(body, WriteRows) and b"portrait" in key:
                lost.append(body)
                answer(key, body, lambda _, tries: done(None, tries))
            else:
                answer(key, body, done)

        harness.partitions._answer = lose_first_commit  # type: ignore[method-assign]
        harness.do(client.put("photos", "portrait", create_content("face", 3 << 20)))
        assert lost
        (got,) = harness.do(code_of(client.get("photos", "portrait")))
        return getattr(got, "content", got)

    assert without_and_with("BL-33", situation) == (create_content("face", 3 << 20), "InternalError")


def test_a_retried_deletion_removes_a_newer_object() -> None:
    def situation() -> Any:
        harness = OssHarness()
        # Clients of the same name use the same request ids, as a retry does.
        client, first, retry = harness.objects(), harness.objects(name="same"), harness.objects(name="same")
        harness.do(client.create_bucket("photos"))
        harness.do(client.put("photos", "a", create_content("old", 10)))
        harness.do(first.delete("photos", "a"))
        harness.do(client.put("photos", "a", create_content("new", 10)))
        harness.do(retry.delete("photos", "a"))
        (got,) = harness.do(code_of(client.get("photos", "a")))
        return getattr(got, "content", got)

    assert without_and_with("BL-34", situation) == (create_content("new", 10), "NoSuchKey")


def test_the_columns_of_a_deleted_row_come_back() -> None:
    def situation() -> Any:
        served = TableHarness().load()
        served.write_all([Write("put", b"%03d" % number, (("old", "x" * 50),)) for number in range(100)])
        served.settle()
        served.write(Write("delete", b"000"))
        served.write(Write("update", b"000", (("new", 1),)))
        return sorted(served.read(b"000")[0] or ())

    assert without_and_with("BL-35", situation) == (["new"], ["new", "old"])


def test_rows_cannot_be_read_after_a_crash_at_the_end_of_a_compaction() -> None:
    def situation() -> Any:
        harness = TableHarness(compaction={"kind": "levelled", "level0_files": 2})
        served, keys = harness.load(), tuple(b"%03d" % number for number in range(100))
        served.write(*[Write("put", key, (("a", "x" * 50),)) for key in keys])
        served.settle()
        assert served.partition is not None
        (first,) = served.partition._tree.files
        namespace, path = harness.cell.core.context.state.namespace, served.context.folder + first.name
        served.write(*[Write("update", key, (("b", "x" * 50),)) for key in keys])
        harness.run_until(lambda: all(name != path for _, files in namespace.list_directories() for name, _ in files))
        served.context.owner.kill()
        found = harness.load().answer(ReadRows(keys[:1]))
        return found and sorted(found.rows[0])

    assert without_and_with("BL-36", situation) == (["a", "b"], None)


def test_a_commit_during_a_checkpoint_is_lost_after_a_crash() -> None:
    def situation() -> Any:
        harness = RdsHarness(standby=False, times={"write_ns": 20 * MILLISECOND})
        client, storage = harness.client(), harness.member("db-1").storage
        harness.do(client.transaction(lambda t: t.insert("t", (1,), {"v": 1})))
        harness.do(storage.checkpoint(), client.transaction(lambda t: t.update("t", (1,), {"v": 2})))
        harness.do(storage.checkpoint())
        harness.crash("db-1")
        harness.boot("db-1")
        harness.run(30)
        return harness.do(client.transaction(lambda t: t.select("t", (1,))))[0]

    assert without_and_with("BL-37", situation) == ({"v": 2}, {"v": 1})


def test_a_full_outer_join_returns_extra_rows(tmp_path: Path) -> None:
    (tmp_path / "big.csv").write_text("k\n" + "".join(f"{number}\n" for number in range(6000)))
    (tmp_path / "small.csv").write_text("k\n1\n-1\n")

    def situation() -> Any:
        harness = OdpsHarness(tmp_path, tables=[{"name": name, "file": f"{name}.csv"} for name in ("big", "small")])
        return harness.run("SELECT count(*) FROM big FULL OUTER JOIN small ON big.k = small.k")[0][0]

    healthy, harmed = without_and_with("BL-38", situation)
    assert healthy == 6001 < harmed


def test_overwritten_rows_stay_when_the_new_result_is_empty(tmp_path: Path) -> None:
    (tmp_path / "sales.csv").write_text("amount,day\n1,a\n2,b\n")

    def situation() -> Any:
        harness = OdpsHarness(tmp_path, tables=[{"name": "sales", "file": "sales.csv", "partitioned_by": ["day"]}])
        overwrite = "INSERT OVERWRITE TABLE sales PARTITION (day = 'a') SELECT amount FROM sales WHERE amount > 5"
        return harness.run(overwrite, "SELECT amount FROM sales ORDER BY amount")

    assert without_and_with("BL-39", situation) == ([(2,)], [(1,), (2,)])


def test_pages_fail_although_the_instance_runs_again_on_another_host() -> None:
    def situation() -> Any:
        harness = AceHarness(instances=1, versions=[{"version": "1.0", "start": "1s"}])
        harness.run(5)
        harness.ecs.reboot("i-app-1")
        harness.run(15)
        return harness.get(harness.browser())[0]

    assert without_and_with("BL-40", situation) == ("", "503")

"""The client of tables, on partitions that keep their rows in a dict."""

from collections.abc import Callable, Generator
from typing import Any

import pytest

from feitian_sim.kernel import SECOND, FactTables, Simulation
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.keys import encode_key, encode_table_prefix
from feitian_sim.services.ots.messages import Condition, ReadRows, ScanRows, WriteRows
from feitian_sim.services.ots.row_requests import RowWrite
from tests.support.services.fake_tables import FakePartitions, table_client


class Harness:
    """An instance with a table ``orders`` by customer and number, in three partitions: up to g, up to p, and the rest."""

    def __init__(self, **config: Any) -> None:
        self.sim = Simulation(seed=1)
        self.tables = FactTables(self.sim.facts)
        self.partitions = FakePartitions(self.sim, [self.key("g"), self.key("p")])
        self.config = config
        self.client = self.another("client")
        self.do(self.client.create_table("orders", {"customer": "string", "number": "integer"}))

    def another(self, name: str) -> TableClient:
        """Another client of the instance."""
        return table_client(self.sim, self.partitions, name, **self.config)

    def key(self, *values: str | int) -> bytes:
        """A key of the table as bytes."""
        return encode_key(encode_table_prefix("orders"), values)

    def do(self, *steps: Generator[Any, Any, Any]) -> Any:
        """Run operations side by side; the result of the last."""
        processes = [self.sim.process(step) for step in steps]
        while not all(process.processed for process in processes):
            self.sim.run_until(self.sim.now + SECOND)
        return processes[-1].value

    def code(self, steps: Generator[Any, Any, Any]) -> str:
        """The code with which an operation fails."""
        with pytest.raises(OtsError) as caught:
            self.do(steps)
        return caught.value.code

    def errors(self) -> list[tuple[str, str, int]]:
        """The table of errors: operation, code, rows."""
        columns = self.tables.view_columns("ots.error")
        return list(zip(*(columns[name].tolist() for name in ("op", "code", "rows")), strict=True)) if columns else []

    def fill(self, customers: str, count: int = 2) -> None:
        """Write some orders of each customer."""
        writes = [RowWrite("put", (customer, number), {"n": number}) for customer in customers for number in range(count)]
        assert not any(self.do(self.client.write_batch("orders", writes)))


@pytest.fixture
def harness() -> Harness:
    """A table."""
    return Harness()


def test_put_get_update_delete(harness: Harness) -> None:
    """A put replaces the row, an update changes cells, and what is deleted is gone."""
    client, key = harness.client, ("ann", 1)
    harness.do(client.put("orders", key, {"item": "tea", "n": 2, "raw": b"\0"}))
    assert harness.do(client.get("orders", key)) == {"item": "tea", "n": 2, "raw": b"\0"}
    assert harness.do(client.get("orders", key, ["n"])) == {"n": 2}
    harness.do(client.update("orders", key, {"n": 3}, drop=["raw"]))
    assert harness.do(client.get("orders", key)) == {"item": "tea", "n": 3}
    harness.do(client.put("orders", key, {"n": 4}))
    assert harness.do(client.get("orders", key)) == {"n": 4}
    harness.do(client.delete("orders", key))
    assert harness.do(client.get("orders", key)) is None


def test_conditional_writes(harness: Harness) -> None:
    """They are done only if the condition holds, otherwise the client is notified."""
    client, key = harness.client, ("ann", 1)
    is_new, is_two = Condition(exists=False), Condition(equals=(("n", 2),))
    harness.do(client.put("orders", key, {"n": 2}, is_new))
    assert harness.code(client.put("orders", key, {"n": 9}, is_new)) == "OTSConditionCheckFail"
    harness.do(client.update("orders", key, {"n": 3}, condition=is_two))
    assert harness.code(client.delete("orders", key, is_two)) == "OTSConditionCheckFail"
    assert harness.do(client.get("orders", key)) == {"n": 3}
    assert harness.errors() == [("write", "OTSConditionCheckFail", 1)] * 2


def test_a_batch_goes_to_each_partition_once(harness: Harness) -> None:
    """And its results are in the order of its rows."""
    harness.partitions.requested.clear()
    harness.fill("zhaq")
    writes = [request for request in harness.partitions.requested if isinstance(request, WriteRows)]
    assert sorted(len(write.writes) for write in writes) == [2, 2, 4]
    assert len({write.id for write in writes}) == 1
    keys = [("z", 1), ("a", 0), ("b", 0), ("h", 1)]
    assert harness.do(harness.client.get_batch("orders", keys)) == [{"n": 1}, {"n": 0}, None, {"n": 1}]
    assert sum(isinstance(request, ReadRows) for request in harness.partitions.requested) == 1 + 3


def test_a_batch_finds_the_rows_of_partitions_that_were_split(harness: Harness) -> None:
    """The client groups them by the partitions that it knows, and asks again for those that are elsewhere."""
    harness.partitions.split(harness.key("c"))
    harness.partitions.split(harness.key("e"))
    harness.fill("abcdefz")
    keys = [(letter, 1) for letter in "zfedcba"]
    assert harness.do(harness.client.get_batch("orders", keys)) == [{"n": 1}] * 7
    assert harness.errors() == []


def test_rows_are_written_together_or_not_at_all(harness: Harness) -> None:
    """Rows with the same first column; others may be in another partition."""
    client = harness.client
    harness.do(client.put("orders", ("ann", 2), {"n": 2}))
    first = RowWrite("put", ("ann", 1), {"n": 1})
    second = RowWrite("put", ("ann", 2), {"n": 9}, condition=Condition(exists=False))
    errors = harness.do(client.write_batch("orders", [first, second], together=True))
    assert errors == ["OTSConditionCheckFail"] * 2
    assert harness.do(client.get("orders", ("ann", 1))) is None
    assert harness.do(client.write_batch("orders", [first, second])) == ["", "OTSConditionCheckFail"]
    other = RowWrite("put", ("bob", 1), {"n": 1})
    assert harness.code(client.write_batch("orders", [first, other], together=True)) == "OTSParameterInvalid"


def test_a_scan_goes_through_all_partitions_in_order(harness: Harness) -> None:
    """From ``low`` up to, not including, ``high``; both may be the beginning of a key."""
    harness.fill("zhaq", 3)
    scan = harness.client.scan
    everything = harness.do(scan("orders", (), ()))
    assert [key for key, _ in everything] == [(letter, number) for letter in "ahqz" for number in range(3)]
    assert harness.do(scan("orders", ("a", 1), ("q",))) == everything[1:6]
    assert harness.do(scan("orders", (), (), limit=5)) == everything[:5]
    assert harness.do(scan("orders", ("b",), ("c",))) == []
    harness.partitions.requested.clear()
    assert harness.do(scan("orders", ("h",), (), limit=3, columns=["x"])) == [(("h", number), {}) for number in range(3)]
    assert len([request for request in harness.partitions.requested if isinstance(request, ScanRows)]) == 1


def test_tables_are_created_listed_described_and_deleted(harness: Harness) -> None:
    """A deleted table's rows go too, also what clients write that have found the table before."""
    client, late = harness.client, harness.another("late")
    harness.do(client.create_table("carts", {"id": "binary"}))
    assert harness.do(client.list_tables()) == ["carts", "orders"]
    assert harness.do(late.describe_table("orders")) == {"customer": "string", "number": "integer"}
    harness.fill("abc", 60)
    with_rows = len(harness.partitions.rows)

    def write_late() -> Generator[Any, Any]:
        yield harness.sim.timeout(10 * SECOND)
        yield from late.put("orders", ("late", 1), {"n": 1})

    harness.do(write_late(), client.delete_table("orders"))
    assert harness.do(client.list_tables()) == ["carts"]
    assert with_rows - len(harness.partitions.rows) == 180
    assert harness.tables.view_columns("ots.table_deleted")["rows"].tolist() == [181]
    assert harness.code(late.put("orders", ("late", 1), {"n": 1})) == "OTSObjectNotExist"


def test_a_new_table_has_no_rows_of_an_old_one_with_its_name(harness: Harness) -> None:
    """Not even of a client that wakes up long after, since its rows have another number."""
    harness.fill("a")
    harness.do(harness.client.delete_table("orders"))
    harness.do(harness.client.create_table("orders", {"customer": "string"}))
    harness.partitions.rows[harness.key("ann", 7)] = {"n": 7}
    assert harness.do(harness.client.scan("orders", (), ())) == []


def test_a_table_whose_deletion_has_failed_can_be_deleted_again(harness: Harness) -> None:
    """Until then there is no new table of this name."""
    harness.fill("a")
    client = harness.client
    harness.sim.call_later(10 * SECOND, setattr, harness.partitions, "silent", True)
    assert harness.code(client.delete_table("orders")) == "OTSTimeout"
    harness.partitions.silent = False
    assert harness.code(client.create_table("orders", {"id": "binary"})) == "OTSTableNotReady"
    assert harness.code(client.get("orders", ("a", 1))) == "OTSObjectNotExist"
    harness.do(client.delete_table("orders"))
    harness.do(client.create_table("orders", {"id": "binary"}))


def test_of_two_clients_that_create_a_table_one_is_rejected(harness: Harness) -> None:
    """Also when both have found no such table."""
    key: dict[str, Any] = {"id": "binary"}
    codes: list[str] = []

    def create(client: TableClient) -> Generator[Any, Any]:
        try:
            yield from client.create_table("carts", key)
            codes.append("")
        except OtsError as error:
            codes.append(error.code)

    harness.do(create(harness.client), create(harness.another("other")))
    assert sorted(codes) == ["", "OTSObjectAlreadyExist"]


def test_clients_share_one_look_at_the_catalogue(harness: Harness) -> None:
    """Operations that start at the same time wait for the same schema, and it is looked up again when it is old."""
    client = harness.another("other")
    harness.partitions.requested.clear()
    harness.do(*(client.get("orders", ("a", number)) for number in range(5)))
    assert len(harness.partitions.requested) == 6
    harness.do(client.get("orders", ("a", 1)))
    assert len(harness.partitions.requested) == 7
    harness.sim.run_until(harness.sim.now + 30 * SECOND)
    harness.do(client.get("orders", ("a", 1)))
    assert len(harness.partitions.requested) == 9


def read_at(harness: Harness, client: TableClient, after_s: int) -> Generator[Any, Any, tuple[Any, int]]:
    """Read a row after a while; return the row or the error code, and the whole seconds that the read took."""
    yield harness.sim.timeout(after_s * SECOND)
    start_ns = harness.sim.now
    try:
        result: Any = yield from client.get("orders", ("a", 1))
    except OtsError as error:
        result = error.code
    return result, (harness.sim.now - start_ns) // SECOND


def read_all_at(harness: Harness, client: TableClient, *times_s: int) -> list[tuple[Any, int]]:
    """Return the results of :func:`read_at` for reads that overlap."""
    processes = [harness.sim.process(read_at(harness, client, time_s)) for time_s in times_s]
    harness.sim.run_until(harness.sim.now + (max(times_s) + 100) * SECOND)
    return [process.value for process in processes]


def test_a_client_continues_with_its_expired_schema_while_the_catalogue_is_away(harness: Harness) -> None:
    """Only the first read waits, for one attempt. When the catalogue is back, the client learns of a deletion."""
    harness.fill("a")
    harness.partitions.is_catalogue_away = True
    assert read_all_at(harness, harness.client, 40, 50, 71, 95) == [({"n": 1}, 2), *[({"n": 1}, 0)] * 3]
    harness.partitions.is_catalogue_away = False
    harness.do(harness.another("other").delete_table("orders"))
    assert harness.code(harness.client.get("orders", ("a", 1))) == "OTSObjectNotExist"
    harness.partitions.is_catalogue_away = True
    assert harness.code(harness.client.get("orders", ("a", 1))) == "OTSTimeout"


def test_operations_that_share_a_lookup_keep_their_own_deadlines(harness: Harness) -> None:
    """Each fails after its own 30 s, or succeeds if the catalogue returns before that."""
    harness.fill("a")
    harness.partitions.is_catalogue_away = True
    assert read_all_at(harness, harness.another("new"), 0, 10, 29) == [("OTSTimeout", 30)] * 3
    harness.sim.call_later(20 * SECOND, setattr, harness.partitions, "is_catalogue_away", False)
    assert read_all_at(harness, harness.another("newer"), 0, 10) == [("OTSTimeout", 30), ({"n": 1}, 20)]


def test_the_deadline_may_exceed_the_lifetime_of_a_schema() -> None:
    """A deletion then waits for the slowest read of the schema, and for the requests that follow it."""
    harness = Harness(deadline="50s", catalogue="1s")
    harness.fill("a")
    start_ns = harness.sim.now
    harness.do(harness.client.delete_table("orders"))
    assert harness.sim.now - start_ns >= 100 * SECOND


@pytest.mark.parametrize(
    ("steps", "code"),
    [
        (lambda client: client.get("carts", (1,)), "OTSObjectNotExist"),
        (lambda client: client.delete_table("carts"), "OTSObjectNotExist"),
        (lambda client: client.describe_table("carts"), "OTSObjectNotExist"),
        (lambda client: client.create_table("orders", {"id": "string"}), "OTSObjectAlreadyExist"),
        (lambda client: client.create_table("my-orders", {"id": "string"}), "OTSParameterInvalid"),
        (lambda client: client.create_table("a", {}), "OTSParameterInvalid"),
        (lambda client: client.create_table("a", dict.fromkeys("abcde", "string")), "OTSParameterInvalid"),
        (lambda client: client.create_table("a", {"id": "float"}), "OTSParameterInvalid"),
        (lambda client: client.get("orders", ("a",)), "OTSInvalidPK"),
        (lambda client: client.get("orders", ("a", "1")), "OTSInvalidPK"),
        (lambda client: client.get("orders", ("a", True)), "OTSInvalidPK"),
        (lambda client: client.get("orders", ("a", 1 << 63)), "OTSParameterInvalid"),
        (lambda client: client.get("orders", ("a" * 1025, 1)), "OTSParameterInvalid"),
        (lambda client: client.get_batch("orders", [("a", 1)] * 101), "OTSParameterInvalid"),
        (lambda client: client.get_batch("orders", []), "OTSParameterInvalid"),
        (lambda client: client.write_batch("orders", [RowWrite("delete", ("a", 1))] * 2), "OTSParameterInvalid"),
        (lambda client: client.put("orders", ("a", 1), {"1st": 1}), "OTSParameterInvalid"),
        (lambda client: client.put("orders", ("a", 1), {"x": bytes((2 << 20) + 1)}), "OTSParameterInvalid"),
        (lambda client: client.put("orders", ("a", 1), dict.fromkeys("xyz", bytes(2 << 20))), "OTSParameterInvalid"),
        (lambda client: client.scan("orders", ("b",), ("a",)), "OTSParameterInvalid"),
        (lambda client: client.scan("orders", ("b",), (), limit=0), "OTSParameterInvalid"),
    ],
)
def test_wrong_requests_get_the_codes_of_the_real_service(
    harness: Harness, steps: Callable[[TableClient], Generator[Any, Any, Any]], code: str
) -> None:
    """And each is counted in the table of errors."""
    assert harness.code(steps(harness.client)) == code
    assert [found for _, found, _ in harness.errors()] == [code]


def test_an_instance_has_at_most_64_tables(harness: Harness) -> None:
    """As the real service, unless one asks for more."""
    for number in range(63):
        harness.do(harness.client.create_table(f"t{number}", {"id": "string"}))
    assert harness.code(harness.client.create_table("more", {"id": "string"})) == "OTSQuotaExhausted"


def test_no_answer_and_no_permission(harness: Harness) -> None:
    """A read or write that no worker answers, and one that the worker rejects."""
    client = harness.client
    harness.fill("a")
    harness.partitions.rejected = "outside of the grant"
    assert harness.code(client.get("orders", ("a", 1))) == "OTSNoPermissionAccess"
    assert harness.code(client.put("orders", ("a", 1), {})) == "OTSNoPermissionAccess"
    assert harness.code(client.scan("orders", (), ())) == "OTSNoPermissionAccess"
    harness.partitions.silent = True
    started_ns = harness.sim.now
    assert harness.code(client.get("orders", ("a", 1))) == "OTSTimeout"
    assert harness.sim.now - started_ns == 30 * SECOND


@pytest.mark.parametrize("is_cached", [True, False])
def test_an_operation_ends_by_its_callers_deadline(is_cached: bool) -> None:
    """Also while it waits for the schema, whose lookup continues for other operations."""
    harness = Harness()
    harness.fill("a")
    client = harness.client if is_cached else harness.another("new")
    harness.partitions.silent = True
    for operation, arguments in (("get", [("a", 1)]), ("put", [("a", 1), {}]), ("scan", [(), ()])):
        until_ns = harness.sim.now + 2 * SECOND
        assert harness.code(getattr(client.limit_to_deadline(until_ns), operation)("orders", *arguments)) == "OTSTimeout"
        assert harness.sim.now == until_ns


@pytest.mark.parametrize(("rejection", "code"), [("", ""), ("no permission", "OTSTimeout")])
def test_a_written_row_is_not_reported_as_failed_after_a_lost_reply_and_a_split(rejection: str, code: str) -> None:
    harness = Harness()
    harness.fill("z")
    partitions = harness.partitions

    def lose_reply(key, done, **options):
        def retry(*_):
            partitions.split(harness.key("b"))
            partitions.query(key, lambda reply, _: done(reply, 2), **options)
            partitions.rejected = rejection

        del partitions.query
        partitions.query(key, retry, **options)

    partitions.query = lose_reply
    inserts = [RowWrite("put", (customer, 0), {"n": 0}, condition=Condition(exists=False)) for customer in "ac"]
    assert harness.do(harness.client.write_batch("orders", inserts)) == ["", code]
    assert harness.key("c", 0) in partitions.rows

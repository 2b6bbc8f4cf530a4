"""History load for OTS: clients work on the same few rows, and every operation is recorded.

Each write stores a unique value and a large filler column tagged with that value, so a torn write is detectable. An
operation that timed out may have taken effect, or may do so later.
"""

from collections.abc import Generator, Iterable
from functools import partial
from typing import Any

from feitian_sim.kernel import SECOND, Simulation, Steps
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.errors import ALREADY_EXIST, NOT_EXIST, SERVER_UNAVAILABLE, TRANSIENT, OtsError
from feitian_sim.services.ots.keys import Key, KeyType
from feitian_sim.services.ots.loads.config import TableHistoryLoad
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition
from feitian_sim.services.ots.row_requests import RowWrite
from feitian_sim.services.ots.rows import Blob, Row
from feitian_sim.services.ots.wiring import OtsCell, ensure_table
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.history_recorder import AGAIN_NS, HistoryOfSteps, HistoryRecorder, PlannedOperation
from feitian_sim.workloads.invalid_requests.tenant import catch_error
from feitian_sim.workloads.readiness import watch_start

_USER = "history"
_KEY: dict[str, KeyType] = {"group": "string", "row": "string"}
#: Operations that change nothing.
_READS = ("get", "scan", "fetch", "sweep")
#: The recorded result of a failed condition, by operation.
_REJECTED = {"insert": "!exists", "swap": "!bad-version", "remove": "!bad-version", "touch": "!no-node"}
#: Rows on one page of a sweep: few, so that pages end both inside partitions and between them.
_PAGE = 2
#: Deadline and schema lifetime of the clients of the table that is deleted: a deletion waits for both.
_BRIEF = {"deadline": SECOND, "catalogue": SECOND}


class TableHistory(HistoryOfSteps):
    """Runs OTS clients that record an operation history, on a dedicated table."""

    service = "ots.rows"

    def __init__(self, config: TableHistoryLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        self._cell = context.cell(OtsCell)
        self._table = self.name.replace("-", "_")
        endpoints = context.endpoints(self.name, self.config.clients, _USER)
        self._clients: list[TableClient] = [self._cell.client(endpoint, is_of_workload=True) for endpoint in endpoints]
        brief = self._cell.config.client.model_copy(update=_BRIEF)
        pair = context.endpoints(f"{self.name}-tables", 2, _USER) if self.config.recreations else ()
        self._brief = [self._cell.client(endpoint, config=brief, is_of_workload=True) for endpoint in pair]
        self._is_done = False
        #: By client and row: the value that it saw last.
        self._seen: dict[tuple[int, str], str] = {}
        self._recorder = HistoryRecorder(context, self.name, self.config, self.config.ratios, self)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        start = watch_start(self._sim, self.name, "OTS", lambda: self._sim.process(self._start()))
        self._cell.when_ready(start)

    def _start(self) -> Steps:
        """Create the table, start the clients, and optionally read everything at the end."""
        yield from self._record_setup(ensure_table(self._sim, self._clients[0], self._table, _KEY))
        self._recorder.start()
        for number in range(self.config.recreations):
            yield from self._recreate(str(number), self._brief[number % 2], self._brief[1 - number % 2])
        if self.config.read_back is not None:
            yield from self._read_back(self.config, self.config.read_back)
        self._is_done = True

    def _recreate(self, value: str, owner: TableClient, user: TableClient) -> Steps:
        """Create a table, which must be empty, write and read a row through different clients, and delete the table."""
        table, key = f"{self._table}_again", ("again", "r0")

        def create() -> Steps:
            error = yield from catch_error(owner.create_table(table, _KEY))
            if error is not None and error.code != ALREADY_EXIST:
                raise error

        def read() -> Generator[Any, Any, str]:
            return (
                _decode_value((yield from owner.get(table, key)))
                if table in (yield from owner.list_tables())
                else "unlisted"
            )

        put, delete = partial(user.put, table, key, self._build_row(value)), partial(owner.delete_table, table)
        for op, attempt in (("create", create), ("get", read), ("put", put), ("get", read), ("delete", delete)):
            yield from self._record_with_retries(
                PlannedOperation(op, "/".join(key), value if op == "put" else ""), attempt
            )

    def draw(self, client: int, number: int, op: str, key: str) -> str:
        """Return the operation's argument: the new value to write. See :class:`HistoryClient`.

        For a swap the value is prefixed with the expected old value, and for a pair with the second row's name.
        A conditional deletion has only the expected value, and a read of all rows has their keys.
        """
        value = f"{client}.{number}"
        match op:
            case "put" | "update" | "insert" | "batch" | "duplicate_write":
                return value
            case "swap":
                return f"{self._seen.get((client, key), '')}>{value}"
            case "remove":
                return self._seen.get((client, key), "")
            case "fetch" | "sweep":
                return " ".join(map(self.config.format_key, range(self.config.files)))
            case "pair":
                return f"r{(int(key.rpartition('/r')[2]) + 1) % self._rows}>{value}"
        return ""

    @property
    def _rows(self) -> int:
        """Number of rows that share a first key column (a row group), rounded down; at least 1."""
        return max(1, self.config.files // self.config.groups)

    def classify_error(self, op: str, error: Any) -> tuple[str, str]:
        """See :class:`HistoryOfSteps`."""
        if error.code == NOT_EXIST:
            # An earlier attempt may have deleted the table. For a read or a write, the model rejects this result.
            return "ok", "" if op == "delete" else "!no-node"
        if error.code == CONDITION_FAILED and op in _REJECTED:
            return "ok", _REJECTED[op]
        if error.code == SERVER_UNAVAILABLE:
            # An open circuit fails many writes. As unknown ones they would make the history too costly to check.
            return "fail", str(error)
        return "unknown" if error.code in TRANSIENT and op not in _READS else "fail", str(error)

    def execute_operation(self, client: int, wish: PlannedOperation) -> Steps:
        """See :class:`HistoryOfSteps`."""
        tables, table = self._clients[client], self._table
        group, _, name = wish.key.partition("/")
        before, _, value = wish.argument.rpartition(">")
        match wish.op:
            case "get":
                row = yield from tables.get(table, (group, name))
                self._seen[client, wish.key] = found = _decode_value(row)
                return found
            case "scan":
                rows = yield from tables.scan(table, (group,), (f"{group}~",))
                return " ".join(f"{key[1]!s}={_decode_value(row)}" for key, row in rows)
            case "fetch":
                keys = [tuple(key.split("/")) for key in wish.argument.split()]
                return _format_rows(
                    zip(keys, (yield from tables.get_batch(table, keys, ("value", "filling"))), strict=True)
                )
            case "sweep":
                rows = page = yield from tables.scan(table, (), (), limit=_PAGE)
                while len(page) == _PAGE:
                    last = page[-1][0]
                    page = yield from tables.scan(table, (last[0], f"{last[1]!s} "), (), limit=_PAGE)
                    rows = rows + page
                return _format_rows(rows)
            case "remove":
                yield from tables.delete(table, (group, name), Condition(equals=(("value", value),)))
            case "touch":
                added, dropped = f"mark{client % 2}", f"mark{1 - client % 2}"
                yield from tables.update(table, (group, name), {added: client}, (dropped,), Condition(exists=True))
            case "delete":
                yield from tables.delete(table, (group, name))
            case "put":
                yield from tables.put(table, (group, name), self._build_row(value))
            case "duplicate_write":
                write = RowWrite("put", (group, name), self._build_row(value))
                yield from tables.write_once(table, write, f"{table}.{value}")
                yield self._sim.timeout(AGAIN_NS)
                yield from catch_error(self._clients[client - 1].write_once(table, write, f"{table}.{value}"))
            case "update":
                yield from tables.update(table, (group, name), self._build_row(value))
            case "insert":
                yield from tables.put(table, (group, name), self._build_row(value), Condition(exists=False))
            case "swap":
                condition = Condition(equals=(("value", before),))
                yield from tables.put(table, (group, name), self._build_row(value), condition)
            case "pair":
                writes = [RowWrite("put", (group, row), self._build_row(value)) for row in dict.fromkeys((name, before))]
                for code in (yield from tables.write_batch(table, writes, together=True)):
                    if code:
                        raise OtsError(code, "two rows together")
            case "batch":
                # The batch goes to the partition of its first row. After a split the second one is elsewhere.
                other = f"g{(int(group[1:]) + 1) % self.config.groups}", "never"
                writes = [
                    RowWrite("put", other, self._build_row(value), condition=Condition(exists=True)),
                    RowWrite("put", (group, name), self._build_row(value)),
                ]
                _, code = yield from tables.write_batch(table, writes)
                if code:
                    raise OtsError(code, "a row of a batch")
        return ""

    def _build_row(self, value: str) -> Row:
        return {"value": value, "filling": Blob(value.encode(), self.config.row_size)}


def _format_rows(rows: Iterable[tuple[Key, Row | None]]) -> str:
    return " ".join(f"{key[0]!s}/{key[1]!s}={_decode_value(row)}" for key, row in rows if row is not None)


def _decode_value(row: Row | None) -> str:
    """Return a row's value; empty if the row is missing, or both tags joined by ``&`` if it is torn."""
    if row is None:
        return ""
    if "mark0" in row and "mark1" in row:
        # Each update that adds one drops the other.
        return "mark0&mark1"
    value, filling = row["value"], row["filling"]
    assert isinstance(value, str), "it was written so"
    assert isinstance(filling, Blob), "it was written so"
    return value if filling.tag == value.encode() else f"{value}&{filling.tag.decode()}"

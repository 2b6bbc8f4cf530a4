"""Partitions of OTS on a real cell of Pangu, without workers, for tests of their storage."""

from collections.abc import Iterable
from typing import Any

from feitian_sim.fuxi.service.messages import NEVER, Answered, Request
from feitian_sim.kernel import SECOND
from feitian_sim.services.ots.messages import ReadRows, RowsRead, RowsScanned, ScanRows, Write, WriteRows
from feitian_sim.services.ots.partition.compaction_policies import resolve_compaction_policy
from feitian_sim.services.ots.partition.initial_rows import InitialRows
from feitian_sim.services.ots.partition.partition import TablePartition
from feitian_sim.services.ots.partition.program import TableProgram
from feitian_sim.services.ots.rows import Row
from feitian_sim.services.ots.storage_config import CostConfig, StorageConfig
from tests.support.pangu.cell_harness import CellHarness
from tests.support.services.partition_context import ContextOnHarness

#: So small that some hundred rows go through all levels.
SMALL = {
    "memtable": "4KiB",
    "block": "512B",
    "file": "4KiB",
    "cache": "4KiB",
    "compaction": {"kind": "levelled", "level1": "16KiB", "factor": 4},
}


class TableHarness:
    """A cell of Pangu, and the partitions that are loaded on it."""

    def __init__(
        self, *, first_column: Any = lambda key: key, disk: str = "ssd-1tb", pangu: Any = None, **storage: Any
    ) -> None:
        self.cell = CellHarness(disk=disk, **(pangu or {}))
        self._config = StorageConfig.model_validate({**SMALL, **storage})
        self._first_column = first_column
        self.use(None)
        self._tokens = self._requests = 0

    def use(self, initial: InitialRows | None) -> None:
        """Have these rows at the start."""
        self.program = TableProgram(
            self._config, CostConfig(), self._first_column, resolve_compaction_policy(self._config.compaction), initial
        )

    def load(self, partition: int = 1, **where: Any) -> ServedPartition:
        """Load a partition with a new token."""
        served = self.start(partition, **where)
        self.run_until(lambda: served.partition is not None)
        return served

    def start(self, partition: int = 1, **where: Any) -> ServedPartition:
        """Begin to load a partition."""
        self._tokens += 1
        return ServedPartition(self, ContextOnHarness(self.cell, self._tokens, partition=partition, **where))

    def run_until(self, reached: Any, within_s: float = 100) -> None:
        """Let time pass until something is so."""
        end_ns = self.cell.sim.now + int(within_s * 1e9)
        while not reached():
            assert self.cell.sim.now < end_ns, "it does not come"
            self.cell.sim.step()

    def steps(self, count: int) -> None:
        """Let so many events happen, within a second: where nothing is in flight, some thousand events take hours."""
        end_ns = self.cell.sim.now + SECOND
        for _ in range(count):
            if self.cell.sim.peek() > end_ns:
                return
            self.cell.sim.step()

    def names(self, folder: str) -> list[str]:
        """The files in a folder."""
        (names,) = self.cell.do(self.cell.client(name="names").list(folder))
        return sorted(names)

    def delete(self, folder: str) -> None:
        """Delete a folder, as the service's master does."""
        client = self.cell.client(name="deletes")
        self.cell.do(*(client.delete(folder + name) for name in self.names(folder)))

    def new_id(self) -> str:
        """The name of a new request."""
        self._requests += 1
        return f"request-{self._requests}"


class ServedPartition:
    """One loaded partition, with requests as calls that take simulated time."""

    def __init__(self, harness: TableHarness, context: ContextOnHarness) -> None:
        self.harness = harness
        self.context = context
        self.partition: TablePartition | None = None
        context.owner.process(self._load())

    def _load(self) -> Any:
        self.partition = yield from self.harness.program.load(self.context)

    def query(
        self, body: object, *, write: bool = False, within_ns: int = NEVER, is_retry: bool = False
    ) -> list[Answered]:
        """Send a request; its answer is in the list when it has come."""
        answers: list[Answered] = []
        assert self.partition is not None
        self.partition.serve(Request("ots", 0, b"", write, body, timeout_ns=within_ns, is_retry=is_retry), answers.append)
        return answers

    def answer(self, body: object, *, write: bool = False, is_retry: bool = False) -> Any:
        """The answer to a request, when it has come; None: not here."""
        answers = self.query(body, write=write, is_retry=is_retry)
        self.harness.run_until(lambda: answers)
        return answers[0].body if answers[0].ok else None

    def write(self, *writes: Write, request: str = "", together: bool = False) -> tuple[str, ...]:
        """Write rows; the errors."""
        body = WriteRows(request or self.harness.new_id(), writes, together, date_ns=self.harness.cell.sim.now)
        errors: tuple[str, ...] = self.answer(body, write=True).errors
        return errors

    def write_all(self, writes: Iterable[Write]) -> None:
        """Write rows at once, each by a request of its own."""
        now_ns = self.harness.cell.sim.now
        requested = [
            self.query(WriteRows(self.harness.new_id(), (write,), date_ns=now_ns), write=True) for write in writes
        ]
        self.harness.run_until(lambda: all(requested))
        assert all(answers[0].ok for answers in requested)

    def read(self, *keys: bytes, columns: tuple[str, ...] = ()) -> tuple[Row | None, ...]:
        """Read rows."""
        found: RowsRead = self.answer(ReadRows(keys, columns))
        return found.rows

    def scan(self, low: bytes = b"", high: bytes = b"", limit: int = 1 << 30, limit_bytes: int = 1 << 30) -> RowsScanned:
        """Scan rows."""
        found: RowsScanned = self.answer(ScanRows(low, high, limit, limit_bytes))
        return found

    def settle(self) -> None:
        """Let all compactions end."""
        assert self.partition is not None
        compactions = self.partition._compactions
        self.harness.run_until(lambda: not (compactions._is_flushing or compactions._is_merging))

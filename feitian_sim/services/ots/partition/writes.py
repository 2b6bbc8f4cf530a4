"""Write path: check conditions, append entries to the log, and apply them once the append is acknowledged.

The writes of a partition take effect in log order. A condition is checked against the state after all earlier writes in
the log, including those in flight, which readers do not see yet. A reply that depends on an in-flight write waits for it,
since that write may still be lost.
"""

from collections.abc import Callable, Iterable, Mapping
from functools import partial

import msgpack

from feitian_sim.fuxi.service.messages import Answered
from feitian_sim.fuxi.service.partition_log import PartitionLog
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.services.ots.errors import TOO_OLD
from feitian_sim.services.ots.messages import CONDITION_FAILED, FENCED, RowsWritten, WriteRows
from feitian_sim.services.ots.partition.blocks import Blocks, Missing
from feitian_sim.services.ots.partition.done_requests import DoneRequests
from feitian_sim.services.ots.partition.entries import CHANGE, Entry, build_entry, extract_row, merge_entries, pack
from feitian_sim.services.ots.partition.tree import Tree
from feitian_sim.services.ots.rows import Row

_RECORD_BYTES = 32
_ANSWER_BYTES = 64


class Writes:
    """Write path of one partition. If a log write fails, ``failed`` is called and no more replies are sent."""

    def __init__(
        self,
        tree: Tree,
        log: PartitionLog,
        done: DoneRequests,
        written: Callable[[], object],
        failed: Callable[[PanguError], object],
    ) -> None:
        self._tree = tree
        self._log = log
        self._done = done
        self._written = written
        self._failed = failed
        # By key: the merged entry of all in-flight writes, and the number of the last of them.
        self._in_flight: dict[bytes, tuple[Entry, int]] = {}
        # Appends started and ended, and replies that wait for an append.
        self._started = self._ended = 0
        self._after: dict[int, list[Callable[[], object]]] = {}

    def execute(
        self, request: WriteRows, is_retry: bool, answer: Callable[[Answered], object], held: Blocks
    ) -> list[Missing]:
        """Execute a request now and reply when it is durable, or return the blocks that must be read first.

        ``is_retry``: whether an earlier attempt may still arrive.
        """
        # By key: the outcomes of earlier attempts of this request, why this one is too late, and what it writes now.
        before: dict[bytes, str] = {}
        late: dict[bytes, str] = {}
        errors: dict[bytes, str] = {}
        entries: dict[bytes, Entry] = {}
        missing: list[Missing] = []
        for write in request.writes:
            key = write.key
            known = self._done.find_outcome(request.id, key)
            if known is not None:
                before[key] = known
                continue
            if code := self._judge_lateness(request, key):
                late[key] = code
                continue
            if write.condition is not None:
                row = self._find_latest_row(key, held)
                if isinstance(row, Missing):
                    missing.append(row)
                    continue
                if not write.condition.holds(row):
                    errors[key] = CONDITION_FAILED
                    continue
            errors[key] = ""
            entries[key] = build_entry(write)
        if missing:
            return missing
        if request.together and CONDITION_FAILED in errors.values():
            errors, entries = dict.fromkeys(errors, CONDITION_FAILED), {}
        outcomes = {**errors, **late, **before} if before or late else errors
        written = RowsWritten(tuple([outcomes[write.key] for write in request.writes]), bool(before))
        then = partial(answer, Answered(True, written, _ANSWER_BYTES))
        if entries or (request.final and errors):
            self._append(request.id, request.date_ns, entries, errors, then)
        elif errors and is_retry:
            # The conditions may hold when the earlier attempt arrives. The id stays free for other conditions.
            self._append(request.operation, request.date_ns, entries, errors, then)
        elif self._started == self._ended:
            then()
        else:
            self._after.setdefault(self._started, []).append(then)
        return []

    def _judge_lateness(self, request: WriteRows, key: bytes) -> str:
        """Return the error code for a write without an outcome that must not be executed any more; else empty."""
        done = self._done
        if request.date_ns <= done.forgotten_ns:
            return TOO_OLD
        if request.operation and done.find_outcome(request.operation, key):
            return CONDITION_FAILED
        if request.fences and any(done.find_outcome(fence, key) for fence in request.fences):
            return FENCED
        return ""

    def _find_latest_row(self, key: bytes, held: Blocks) -> Row | Missing | None:
        """Return the row with all writes applied, including those in flight."""
        newest, _ = self._in_flight.get(key, (None, 0))
        if newest is not None and newest.kind != CHANGE:
            return extract_row(newest)
        older = self._tree.find(key, held)
        if isinstance(older, Missing):
            return older
        if newest is None or older is None:
            return extract_row(newest or older)
        return extract_row(merge_entries(newest, older))

    def _append(
        self,
        request: str,
        date_ns: int,
        entries: Mapping[bytes, Entry],
        errors: Mapping[bytes, str],
        then: Callable[[], object],
    ) -> None:
        self._started += 1
        number, in_flight = self._started, self._in_flight
        record_bytes = _RECORD_BYTES + len(request)
        for key, entry in entries.items():
            before = in_flight.get(key)
            in_flight[key] = (entry if before is None else merge_entries(entry, before[0]), number)
            record_bytes += len(key) + entry.size_bytes
        for key, error in errors.items():
            self._done.start(request, key, error)
        encoded = {key: entry.encoded for key, entry in entries.items()}
        appended = partial(self._on_appended, number, request, date_ns, entries, errors, then)
        self._log.append(pack((request, encoded, errors, date_ns)), record_bytes, appended)

    def _on_appended(
        self,
        number: int,
        request: str,
        date_ns: int,
        entries: Mapping[bytes, Entry],
        errors: Iterable[bytes],
        then: Callable[[], object],
        error: PanguError | None,
    ) -> None:
        """Handle a finished log append: apply its entries and send the waiting replies, or report the error."""
        if error is not None:
            self._failed(error)
            return
        self._ended = number
        apply(self._tree, entries)
        for key in entries:
            if self._in_flight[key][1] == number:
                del self._in_flight[key]
        for key in errors:
            self._done.end(request, key, date_ns)
        then()
        for waiting in self._after.pop(number, ()):
            waiting()
        self._written()


def apply(tree: Tree, entries: Mapping[bytes, Entry]) -> None:
    """Add a request's entries to the memtable."""
    for key, entry in entries.items():
        tree.memtable.add(key, entry)


def decode_records(values: Iterable[bytes]) -> Iterable[tuple[str, dict[bytes, Entry], dict[bytes, str], int]]:
    """Decode log records, yielding each request's id, its entries, its outcomes by key, and its date."""
    for value in values:
        request, entries, errors, date_ns = msgpack.unpackb(value, strict_map_key=False)
        yield request, {key: Entry.decode(entry) for key, entry in entries.items()}, errors, date_ns

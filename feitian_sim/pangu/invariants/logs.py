"""Invariants of log files: acknowledged records stay, once and in order, and a sealed log never changes.

They compare the acknowledgements to writers with what readers got, record by record.
"""

from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.pangu.facts import trace as trace_facts

_LOGS = ("log-history",)


class LogsAreWhole(Invariant):
    """PG15: reading or recovering a log yields every acknowledged record exactly once and in order."""

    id = "PG15"
    name = "pangu.log-files-complete"
    needs = _LOGS
    claim = (
        "whoever reads a log gets every acknowledged record at its offset, once, in order, and one writer after another"
    )

    def __init__(self) -> None:
        super().__init__()
        # By path and offset: when the record was acknowledged, and the record.
        self._acknowledged: dict[str, dict[int, tuple[int, str]]] = {}
        self._records = 0
        # The paths of logs. In other files, the records of one write share their number.
        self._logs: set[str] = set()

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        # Every master emits each record.
        if fact.index <= self._records:
            return
        self._records = fact.index
        if fact.op == "create":
            self._set_kind(fact.path, is_log=fact.other == "log")
        elif fact.op in ("rename", "snapshot"):
            self._set_kind(fact.other, is_log=fact.path in self._logs)

    def _set_kind(self, path: str, *, is_log: bool) -> None:
        if is_log:
            self._logs.add(path)
        else:
            self._logs.discard(path)

    @on("pangu.log_appended")
    def _on_log_record_acknowledged(self, now_ns: int, fact: trace_facts.LogRecordAcknowledged) -> None:
        self.evaluated += 1
        known = self._acknowledged.setdefault(fact.path, {})
        if fact.offset_bytes in known:
            other = known[fact.offset_bytes][1]
            self.violate(
                now_ns, f"{fact.content} was acknowledged at {fact.offset_bytes} of {fact.path}, where {other} is"
            )
        known[fact.offset_bytes] = now_ns, fact.content

    @on("pangu.records_read")
    def _on_records_read(self, now_ns: int, fact: trace_facts.RecordsRead) -> None:
        if fact.path not in self._logs:
            return
        self.evaluated += 1
        records = split_names(fact.content)
        places, offset_bytes, last = {}, fact.offset_bytes, dict[str, int]()
        for record in records:
            places[offset_bytes] = record
            writer, _, rest = record.rpartition("#")
            number = int(rest.partition("+")[0])
            if writer in last and writer != next(reversed(last)):
                self.violate(
                    now_ns, f"{fact.client} read {record} of {fact.path} after records of {next(reversed(last))}"
                )
            if number <= last.get(writer, 0):
                self.violate(now_ns, f"{fact.client} read {record} of {fact.path} after number {last[writer]}")
            last[writer] = number
            offset_bytes += int(rest.partition(":")[2].partition("=")[0])
        known = self._acknowledged.get(fact.path, {})
        if fact.offset_bytes and fact.offset_bytes not in known:
            # The range may start within a record: then the offsets of the records read are unknown.
            return
        for place, (since_ns, record) in known.items():
            is_inside = place >= fact.offset_bytes and not 0 <= fact.end_bytes <= place
            if is_inside and since_ns < fact.started_ns and places.get(place) != record:
                there = places.get(place, "nothing")
                self.violate(
                    now_ns, f"{fact.client} read {there} at {place} of {fact.path}, where {record} was acknowledged"
                )


class SealedLogsStay(Invariant):
    """PG16: sealed files never grow."""

    id = "PG16"
    name = "pangu.sealed-logs-immutable"
    needs = _LOGS
    claim = "a sealed log gets no new chunk and no new writer, and every read of it returns the same"
    remedy = "let the log-history load run longer, so that it seals logs"

    def __init__(self) -> None:
        super().__init__()
        self._records = 0
        self._sealed_ns: dict[str, int] = {}
        self._contents: dict[str, str] = {}

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        # Every master emits each record.
        if fact.index <= self._records:
            return
        self._records = fact.index
        if fact.op == "finish":
            self._sealed_ns[fact.path] = now_ns
        elif fact.op in ("add", "writer") and fact.path in self._sealed_ns:
            self.evaluated += 1
            self.violate(now_ns, f"{fact.path} is sealed, and record {fact.index} of the log is {fact.op} {fact.other}")
        elif fact.op in ("delete", "rename"):
            self._sealed_ns.pop(fact.path, None)
            self._contents.pop(fact.path, None)

    @on("pangu.records_read")
    def _on_records_read(self, now_ns: int, fact: trace_facts.RecordsRead) -> None:
        if fact.offset_bytes or fact.end_bytes >= 0 or fact.started_ns <= self._sealed_ns.get(fact.path, now_ns):
            return
        self.evaluated += 1
        first = self._contents.setdefault(fact.path, fact.content)
        if fact.content != first:
            sizes = len(split_names(first)), len(split_names(fact.content))
            self.violate(
                now_ns, f"{fact.client} read {sizes[1]} records of {fact.path}, which was sealed with {sizes[0]}"
            )

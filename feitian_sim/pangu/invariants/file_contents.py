"""Invariants of files as clients see them: their bytes and the directory tree.

Files whose blocks are overwritten have an invariant of their own (:mod:`.blocks`).
"""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.names import split_names
from feitian_sim.pangu.facts.trace import parse_damaged_chunks
from feitian_sim.pangu.invariants.file_tree_model import FileTreeModel

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.pangu.facts import core as facts
    from feitian_sim.pangu.facts import stripes as stripe_facts
    from feitian_sim.pangu.facts import trace as trace_facts

_PANGU = ("pangu",)


class ReadsAreAsWritten(Invariant):
    """PG2F: reads are compared with a reference model; PG2 relies on the platform's own record of acknowledged bytes."""

    id = "PG2F"
    name = "pangu.reads-match-writes"
    needs = _PANGU
    is_built_on = True
    claim = "a read returns all acknowledged bytes at their place, and no bytes that no client sent"
    remedy = "add a load of kind read over a load that writes or appends"

    def __init__(self) -> None:
        super().__init__()
        self.model = FileModel()

    @on("pangu.bytes_sent")
    def _on_bytes_sent(self, now_ns: int, fact: trace_facts.BytesSent) -> None:
        self.model.record_sent(fact)

    @on("pangu.bytes_acknowledged")
    def _on_bytes_acknowledged(self, now_ns: int, fact: trace_facts.BytesAcknowledged) -> None:
        self.evaluated += 1
        wrong = self.model.record_acknowledged(now_ns, fact)
        if wrong:
            self.violate(now_ns, f"{fact.client}: {wrong}")

    @on("pangu.chunk_read")
    def _on_chunk_read(self, now_ns: int, fact: trace_facts.ChunkRead) -> None:
        self.evaluated += 1
        wrong = self.model.read(fact)
        if wrong:
            self.violate(now_ns, f"{fact.client} read {fact.path}: {wrong}")


@dataclass(slots=True)
class _File:
    """A file: when it was last truncated or named, its chunks, and its bytes, as (time of acknowledgement, count)."""

    changed_ns: int = -1
    chunks: tuple[int, ...] = ()
    added: list[tuple[int, int]] = field(default_factory=list)


class ReadsAreComplete(Invariant):
    """PG25: a read leaves out no part of a file; PG2F checks only the chunks that it does return."""

    id = "PG25"
    name = "pangu.reads-complete"
    needs = ("read", "log-history")
    claim = "a read returns at least the bytes that acknowledged writes, appends, truncations and snapshots have left"
    remedy = "add a load of kind read over a load that writes or appends"

    def __init__(self) -> None:
        super().__init__()
        self._records = 0
        self._files: dict[str, _File] = {}
        self._damaged: set[int] = set()

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        self._damaged.update(parse_damaged_chunks(fact.what))

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        # Every master emits each record.
        if fact.index <= self._records:
            return
        self._records = fact.index
        file = self._files.setdefault(fact.path, _File())
        if fact.op == "add":
            file.chunks += (fact.chunk,)
        elif fact.op == "truncate":
            self._files[fact.path] = _File(now_ns, file.chunks, [(now_ns, fact.number)])
        if fact.op in ("rename", "snapshot"):
            self._files[fact.other] = _File(now_ns, file.chunks, [*file.added])
        if fact.op in ("rename", "delete"):
            self._files[fact.path] = _File(changed_ns=now_ns)

    @on("pangu.operation")
    def _on_operation_ended(self, now_ns: int, fact: facts.Operation) -> None:
        if fact.ok and fact.op in ("write", "append"):
            file = self._files.setdefault(fact.path, _File())
            if fact.start_ns > file.changed_ns:
                file.added.append((now_ns, fact.size_bytes))

    @on("pangu.file_read")
    def _on_file_read(self, now_ns: int, fact: trace_facts.FileRead) -> None:
        self.evaluated += 1
        file = self._files.get(fact.path, _File())
        # A read of a range may use cached locations, from before the change.
        if file.changed_ns >= (fact.started_ns if fact.end_bytes < 0 else 0):
            return
        size_bytes = sum(size for at_ns, size in file.added if at_ns < fact.started_ns)
        least = (size_bytes if fact.end_bytes < 0 else min(size_bytes, fact.end_bytes)) - fact.offset_bytes
        if fact.size_bytes < least and not self.excuse("chunk-damaged", self._damaged.intersection(file.chunks)):
            self.violate(now_ns, f"{fact.client} read {fact.size_bytes} bytes of {fact.path}, not at least {least}")


class TreeIsTheLog(Invariant):
    """PG8T: the namespace is a function of the log, and all masters have the same log."""

    id = "PG8T"
    name = "pangu.namespace-matches-log"
    needs = _PANGU
    claim = "masters apply the same records, each valid after the ones before, and have the resulting tree"
    remedy = "add a load of kind write or append"

    def __init__(self) -> None:
        super().__init__()
        self._model = FileTreeModel()
        self._records: dict[int, tuple[Any, ...]] = {}

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        self.evaluated += 1
        reported = (fact.op, fact.path, fact.other, fact.chunk, fact.number)
        if fact.index <= self._model.records:
            if reported != self._records[fact.index]:
                self.violate(
                    now_ns, f"record {fact.index} of {fact.member} is {reported}, elsewhere {self._records[fact.index]}"
                )
            return
        self._records[fact.index] = reported
        wrong = self._model.apply(fact)
        if wrong:
            self.violate(now_ns, f"record {fact.index} of {fact.member} is {reported}: {wrong}")

    @on("pangu.tree_status")
    def _on_report(self, now_ns: int, fact: trace_facts.TreeStatus) -> None:
        # The tree of a master also has its decisions that are not chosen yet. Those are in no log.
        expected = self._model.sums.get(fact.records)
        if expected is None:
            return
        self.evaluated += 1
        if fact.sum != expected:
            self.violate(now_ns, f"{fact.member} {fact.reason} with another tree than its {fact.records} records make")


#: How long commands to delete replicas may be in flight.
_IN_FLIGHT_NS = SECOND


class NothingIsLeftOver(Invariant):
    """PG8G: replicas of deleted chunks and surplus replicas are collected."""

    id = "PG8G"
    name = "pangu.no-orphan-replicas"
    needs = _PANGU
    claim = "in a healthy core no server keeps replicas that are no longer needed"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        assert config.liveness is not None
        self._core = dict.fromkeys(config.liveness.core)
        # After a report, the master drops a replica within a heartbeat timeout, for which a third of the bound allows.
        self._dropped_ns = config.liveness.after + config.converge // 3
        # When the last replicas became unneeded.
        self._last_ns = -_IN_FLIGHT_NS

    @on("pangu.record_chosen")
    def _on_record_chosen(self, now_ns: int, fact: trace_facts.RecordChosen) -> None:
        if fact.op in ("delete", "truncate", "abandon", "stripe"):
            self._last_ns = now_ns

    @on("pangu.coding_failed")
    def _on_coding_failed(self, now_ns: int, fact: stripe_facts.CodingFailed) -> None:
        self._last_ns = now_ns

    @on("pangu.replicas_status")
    def _on_report(self, now_ns: int, fact: trace_facts.ReplicasStatus) -> None:
        if fact.server not in self._core or now_ns < self._last_ns + _IN_FLIGHT_NS:
            return
        self.evaluated += 1
        awaits_report = fact.report_every_ns and now_ns < self._dropped_ns + fact.report_every_ns
        if fact.orphans and not self.excuse("report-not-due", awaits_report):
            self.violate(now_ns, f"{fact.server} keeps replicas that are no longer needed, of chunks {fact.orphans}")


_DATASET, _PARITY = "dataset", "parity"
#: Characters of an extent that a message shows: a value may be long.
_SHOWN = 120


class FileModel:
    """Reference model of file contents: decides from sent and acknowledged writes what a read may return.

    Bytes are described as extents, ``writer#sequence+offset:length``, so that a partial write differs from a complete
    one. The rules are those of GFS (sec. 2.7.1). Every reader finds acknowledged bytes at their offset. A record may
    appear more than once, since a failed attempt may have left a copy. Any bytes between records must also have been sent
    by a client.
    """

    def __init__(self) -> None:
        self._sent: dict[int, dict[str, None]] = {}
        # By chunk and offset: when the extent was acknowledged, and the extent.
        self._places: dict[int, dict[int, tuple[int, str]]] = {}

    def record_sent(self, fact: trace_facts.BytesSent) -> None:
        """Record that a client sent this content: from now on the chunk may contain it."""
        self._sent.setdefault(fact.chunk, {}).update(dict.fromkeys(split_names(fact.content)))

    def record_acknowledged(self, now_ns: int, fact: trace_facts.BytesAcknowledged) -> str:
        """Record an acknowledgement of this content. Returns a description of any conflict, or an empty string."""
        places = self._places.setdefault(fact.chunk, {})
        for offset, extent in _locate_extents(fact.content, fact.offset_bytes):
            end = offset + _parse_length(extent)
            for other, (_, known) in places.items():
                if offset < other + _parse_length(known) and other < end:
                    return f"{extent} was acknowledged at {offset} of chunk {fact.chunk}, where {known} is"
            places[offset] = (now_ns, extent)
        return ""

    def read(self, fact: trace_facts.ChunkRead) -> str:
        """A description of the error in a read's result; empty if it is correct."""
        part = fact.offset_bytes, fact.end_bytes
        return self.describe_unsent(fact.chunk, fact.content) or self.describe_missing(
            fact.chunk, fact.content, *part, fact.started_ns
        )

    def describe_unsent(self, chunk: int, content: str) -> str:
        """Describe the first extent that no client sent to the chunk; empty if there is none.

        Preloaded and parity chunks are never written by clients; each must be a single extent labeled with its own chunk
        number.
        """
        extents, sent = split_names(content), self._sent.get(chunk)
        if sent is None and len(extents) == 1 and content.startswith((f"{_DATASET}#{chunk}+0:", f"{_PARITY}#{chunk}+0:")):
            return ""
        strange = [extent for extent in extents if sent is None or extent not in sent]
        return f"chunk {chunk} has {strange[0][:_SHOWN]}, which no client sent" if strange else ""

    def describe_missing(self, chunk: int, content: str, start_bytes: int, end_bytes: int, before_ns: int) -> str:
        """Describe the first extent acknowledged before ``before_ns`` that is missing; empty if there is none.

        ``content`` starts at ``start_bytes``. Extents that start at or after ``end_bytes`` are ignored; -1 means no upper
        limit.
        """
        found = dict(_locate_extents(content, start_bytes))
        for offset, (since_ns, extent) in self._places.get(chunk, {}).items():
            is_inside = offset >= start_bytes and (end_bytes < 0 or offset < end_bytes)
            if is_inside and since_ns < before_ns and found.get(offset) != extent:
                there = found.get(offset, "nothing")
                return f"chunk {chunk} has {there} at {offset}, where {extent} was acknowledged"
        return ""


def _locate_extents(content: str, offset: int) -> list[tuple[int, str]]:
    placed = []
    for extent in split_names(content):
        placed.append((offset, extent))
        offset += _parse_length(extent)
    return placed


def _parse_length(extent: str) -> int:
    return int(extent.rpartition(":")[2].partition("=")[0])

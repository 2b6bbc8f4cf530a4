"""Bugs in Pangu, of kinds that HDFS, GFS and Ceph have had."""

from collections.abc import Callable
from typing import Any

import numpy as np

from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.primary import Primary, WriteSession
from feitian_sim.pangu.master.chunk_requests import ChunkRequests
from feitian_sim.pangu.master.commit_log import CommitLog
from feitian_sim.pangu.master.repair.scheduler import RepairScheduler
from feitian_sim.pangu.master.repair.targets import TargetChooser
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_CHUNKS = "scenarios/check/chunks.yaml"
_RETURNS = "scenarios/check/returns.yaml"
_length_for_write = LocalReplicas.find_write_offset
_good = ReplicaTracker._find_valid


def _older_versions_accepted(patch: Patch, hit: Hit) -> None:
    def length_for_write(self: LocalReplicas, chunk: int, version: int) -> int | None:
        replica = self.store.get(chunk)
        if replica is not None and replica.version != version:
            hit()
            return replica.length_bytes
        return _length_for_write(self, chunk, version)

    patch.setattr(LocalReplicas, "find_write_offset", length_for_write)


def _clones_are_not_requested_again(patch: Patch, hit: Hit) -> None:
    started: dict[int, dict[int, None]] = {}
    next_clone = RepairScheduler.start_next_clone

    def once(self: RepairScheduler, now_ns: int, may_repair: Callable[[int], bool]) -> Any:
        clone = next_clone(self, now_ns, lambda chunk: chunk not in started.get(id(self), {}) and may_repair(chunk))
        if clone is not None:
            # The mark that a clone is in flight is never taken back.
            hit()
            started.setdefault(id(self), {})[clone.chunk] = None
        return clone

    init = RepairScheduler.__init__

    def fresh(self: RepairScheduler, *args: Any, **named: Any) -> None:
        # Identities come again.
        started.pop(id(self), None)
        init(self, *args, **named)

    patch.setattr(RepairScheduler, "__init__", fresh)
    patch.setattr(RepairScheduler, "start_next_clone", once)


def _anywhere(patch: Patch, hit: Hit) -> None:
    def target(self: TargetChooser, chunk: int, holders: tuple[int, ...], sources: Any) -> int | None:
        hit()
        # Whoever is nearest to the source: in its rack, or itself.
        return holders[0]

    patch.setattr(TargetChooser, "choose", target)


def _acknowledged_before_all(patch: Patch, hit: Hit) -> None:
    def committed(self: Primary, session: WriteSession) -> None:
        if session.failed:
            hit()
            session.failed.clear()
        _committed(self, session)

    patch.setattr(Primary, "_on_committed", committed)


_committed = Primary._on_committed


def _answers_before_the_log(patch: Patch, hit: Hit) -> None:
    def when_durable(self: CommitLog, say: Callable[[], object]) -> None:
        if self._chosen < self._logged:
            hit()
        if not self._ended:
            say()

    patch.setattr(CommitLog, "call_when_durable", when_durable)


def _nothing_is_repaired(patch: Patch, hit: Hit) -> None:
    def add(self: RepairScheduler, chunks: Any, now_ns: int, queued_ns: int | None = None) -> None:
        hit()

    patch.setattr(RepairScheduler, "add", add)


def _every_report_is_good(patch: Patch, hit: Hit) -> None:
    def good(self: ReplicaTracker, report: Any) -> Any:
        right = _good(self, report)
        known = report.chunks < self._context.state.chunks.count
        if bool((known & ~right).any()):
            hit()
        return np.asarray(known)

    patch.setattr(ReplicaTracker, "_find_valid", good)


MUTANTS: tuple[Mutant, ...] = (
    _m(
        "PG-01",
        "a replica takes writes of another version",
        "HDFS-7065",
        ("PG5", "PG7", "PG1", "PG2", "PG21"),
        _older_versions_accepted,
        _CHUNKS,
        "network",
    ),
    _m(
        "PG-06",
        "a clone that failed is never asked for again",
        "HDFS-5465",
        ("PG3", "PG12"),
        _clones_are_not_requested_again,
        _CHUNKS,
    ),
    _m(
        "PG-11",
        "repair puts the copy where one is already",
        "HDFS-1480",
        ("PG4", "PG12", "PG3", "G5"),
        _anywhere,
        _CHUNKS,
    ),
    _m(
        "OWN-30",
        "a write is acknowledged though a replica lacks it",
        "GFS, sec. 3.1",
        ("PG7",),
        _acknowledged_before_all,
        _CHUNKS,
    ),
    _m(
        "OWN-31",
        "a master answers before its log is durable",
        "HDFS-2742",
        ("PG5D", "PG1"),
        _answers_before_the_log,
        _CHUNKS,
    ),
    _m("OWN-32", "what is missing is never repaired", "Ceph #14428", ("PG3",), _nothing_is_repaired, _CHUNKS),
    _m(
        "OWN-33",
        "a returning server's stale replicas are taken for good",
        "HDFS-1300",
        ("PG9", "PG3", "PG2", "PG10", "PG21"),
        _every_report_is_good,
        _RETURNS,
    ),
    Mutant(
        id="BL-25",
        what="a repeated request for a chunk leaves the chunk of the earlier attempt in the file",
        provenance="HDFS-3031: getAdditionalBlock() is not idempotent",
        expected=(),
        plant=edit(ChunkRequests.add, "for chunk in beyond:", "for chunk in beyond[1:]:"),
        scenario="scenarios/check/pangu.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 41, "pangu", "PG8T"),
    ),
)

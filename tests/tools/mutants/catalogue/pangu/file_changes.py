"""Bugs in Pangu's operations on files: snapshots, truncation, deletion, and one writer at a time."""

from collections.abc import Collection
from typing import Any

from feitian_sim.pangu.client import read_operations
from feitian_sim.pangu.master import deleted_files
from feitian_sim.pangu.master.chunk_requests import ChunkRequests
from feitian_sim.pangu.master.chunk_table import ChunkTable
from feitian_sim.pangu.master.file_leases import FileLeases
from feitian_sim.pangu.master.file_requests import FileRequests
from feitian_sim.pangu.master.namespace import Namespace
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_FILES = "scenarios/check/files.yaml"


def _leases_continue(patch: Patch, hit: Hit) -> None:
    close = ChunkRequests.close

    def closed(self: ChunkRequests, ticket: int, request: Any, now_ns: int) -> None:
        if close(self, ticket, request, now_ns) is not None:
            hit()

    patch.setattr(ChunkRequests, "close", closed)


def _shared_chunks_not_counted(patch: Patch, hit: Hit) -> None:
    def share(self: ChunkTable, chunks: Collection[int]) -> None:
        if chunks:
            hit()

    patch.setattr(ChunkTable, "share", share)


def _snapshots_are_whole(patch: Patch, hit: Hit) -> None:
    snapshot = Namespace.snapshot

    def made(self: Namespace, path: str, new_path: str) -> list[int]:
        chunks = snapshot(self, path, new_path)
        if self._files[new_path].kept:
            hit()
            self._files[new_path].kept.clear()
        return chunks

    patch.setattr(Namespace, "snapshot", made)


def _first_deleted_comes_back(patch: Patch, hit: Hit) -> None:
    def first(names: Collection[str]) -> str:
        if len(names) > 1:
            hit()
        return min(names)

    patch.setattr(deleted_files, "max", first, raising=False)


def _silent_at_once(patch: Patch, hit: Hit) -> None:
    def has_expired(self: FileLeases, client: str, now_ns: int) -> bool:
        if client in self._last_seen_ns:
            return False
        # A new master takes a writer that it has not seen yet for one that is gone.
        hit()
        return True

    patch.setattr(FileLeases, "has_expired", has_expired)


def _reclaimed_at_once(patch: Patch, hit: Hit) -> None:
    def reclaim(self: FileRequests, now_ns: int) -> Any:
        effects = _reclaim(self, now_ns + self._context.config.reclaim_after)
        if effects:
            hit()
        return effects

    patch.setattr(FileRequests, "reclaim", reclaim)


_reclaim = FileRequests.reclaim


def _cut_chunks_read_whole(patch: Patch, hit: Hit) -> None:
    parts = read_operations._split_range

    def whole(places: Any, offset: int, end: int | None) -> Any:
        found = parts(places, offset, end)
        if end is None and found:
            hit()
            return [(position, skip, -1) for position, skip, _ in found]
        return found

    patch.setattr(read_operations, "_split_range", whole)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-200", "a snapshot leaves the lease on the last chunk", "GFS, sec. 3.4 without its first step", ("PG8T",),
       _leases_continue, _FILES),
    _m("OWN-201", "a deleted file takes the chunks of its snapshot along", "HDFS-9406", ("PG8T", "PG8", "PG10"),
       _shared_chunks_not_counted, _FILES),
    _m("OWN-202", "a snapshot of a truncated file is longer than the file", "HDFS-7056", ("PG8T", "PG8"),
       _snapshots_are_whole, _FILES),
    _m("OWN-203", "of several deleted files of a name the oldest comes back", "generic", ("PG8",),
       _first_deleted_comes_back, _FILES),
    _m("OWN-204", "a new master takes the writers that it has not heard yet for gone", "generic", ("PG8",),
       _silent_at_once, _FILES, "crash-heavy"),
    _m("OWN-205", "a deleted file is reclaimed at the next occasion", "generic", ("PG8",), _reclaimed_at_once, _FILES),
    _m("OWN-206", "a read returns what a truncation has cut off", "generic", ("PG8",), _cut_chunks_read_whole, _FILES),
    _m("OWN-207", "a read of a whole file trusts cached locations, and misses the chunks added since", "generic", ("PG25",),
       edit(read_operations.ReadOperations._find, "fresh=length is None", "fresh=False"), "scenarios/check/chunks.yaml"),
    Mutant(
        "BL-05",
        "a client that has lost a file's lease releases the new writer's lease when it closes the file",
        "HDFS-1141: completeFile does not check lease ownership",
        expected=(),
        plant=edit(
            FileRequests.close,
            "self._context.state.namespace.get_writer(request.path) != request.client",
            "not self._context.state.namespace.get_writer(request.path)",
        ),
        scenario="scenarios/check/files.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 3, "files", "PG8"),
    ),
    Mutant(
        id="BL-26",
        what="a file gets a new writer while its open chunk still takes the appends of the previous one",
        provenance="HDFS-1520 and HBASE-2312, from memory: the old writer adds to a log that another has taken over",
        expected=(),
        plant=edit(FileRequests.open, "closing = self._chunks.close(ticket, request, now_ns)", "closing = None"),
        scenario="scenarios/check/files.yaml",
        origin="blind-2",
        first_result=FirstResult("missed", 186, "files"),
    ),
)  # fmt: skip

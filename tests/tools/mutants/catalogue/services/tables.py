"""Bugs in OTS and OSS: writes that are lost, done twice or half, rows and objects that come back or are not found."""

from collections.abc import Callable, Sequence
from typing import Any

from feitian_sim.fuxi.service.client import ServiceClient
from feitian_sim.fuxi.service.partition_log import PartitionLog
from feitian_sim.services.oss import objects, uploads
from feitian_sim.services.oss.collector import Collector
from feitian_sim.services.oss.conditions import check_to_write
from feitian_sim.services.oss.index import Index
from feitian_sim.services.oss.objects import Objects
from feitian_sim.services.oss.uploads import Uploads
from feitian_sim.services.ots.partition import compactions
from feitian_sim.services.ots.partition.compactions import Compactions
from feitian_sim.services.ots.partition.done_requests import DoneRequests
from feitian_sim.services.ots.partition.entries import DELETION, merge_entries
from feitian_sim.services.ots.partition.program import TableProgram
from feitian_sim.services.ots.partition.sorted_file import WrittenIndex
from feitian_sim.services.ots.partition.tree import Tree
from feitian_sim.services.ots.partition.writes import Writes
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_TABLES = "scenarios/check/tables.yaml"
_OBJECTS = "scenarios/check/objects.yaml"
_m = Mutant


def _answered_before_the_log(patch: Patch, hit: Hit) -> None:
    append = Writes._append

    def early(self: Writes, request: str, date_ns: int, entries: Any, errors: Any, then: Callable[[], object]) -> None:
        hit()
        then()
        append(self, request, date_ns, entries, errors, lambda: None)

    patch.setattr(Writes, "_append", early)


def _blind_for_writes_in_flight(patch: Patch, hit: Hit) -> None:
    row = Writes._find_latest_row

    def blind(self: Writes, key: bytes, held: Any) -> Any:
        in_flight = self._in_flight
        if key in in_flight:
            hit()
        self._in_flight = {}
        try:
            return row(self, key, held)
        finally:
            self._in_flight = in_flight

    patch.setattr(Writes, "_find_latest_row", blind)


def _done_again(patch: Patch, hit: Hit) -> None:
    outcome = DoneRequests.find_outcome

    def unknown(self: DoneRequests, request: str, key: bytes) -> str | None:
        if outcome(self, request, key) is not None:
            hit()
        return None

    def end(self: DoneRequests, request: str, key: bytes, date_ns: int) -> None:
        # It may have been started twice.
        self.restore({(request, key): self._in_flight.pop((request, key), "")}, date_ns)

    patch.setattr(DoneRequests, "find_outcome", unknown)
    patch.setattr(DoneRequests, "end", end)


def _done_is_forgotten(patch: Patch, hit: Hit) -> None:
    def forget(self: DoneRequests, outcomes: Any, date_ns: int, *, is_in_file: bool = False) -> None:
        if outcomes:
            hit()

    patch.setattr(DoneRequests, "restore", forget)


def _frozen_is_not_read(patch: Patch, hit: Hit) -> None:
    find = Tree.find

    def without(self: Tree, key: bytes, held: Any) -> Any:
        frozen = self.frozen
        if frozen is not None and frozen.get(key) is not None:
            hit()
        self.frozen = None
        try:
            return find(self, key, held)
        finally:
            self.frozen = frozen

    patch.setattr(Tree, "find", without)


def _older_wins(patch: Patch, hit: Hit) -> None:
    def older_one(_: bytes, older: bytes) -> bytes:
        hit()
        return older

    patch.setattr(compactions, "merge_entries", older_one)


def _deletions_are_dropped(patch: Patch, hit: Hit) -> None:
    oldest = Compactions._is_oldest

    def always(self: Compactions, chosen: Any, low: bytes, high: bytes) -> bool:
        if not oldest(self, chosen, low, high):
            hit()
        return True

    patch.setattr(Compactions, "_is_oldest", always)


def _filter_denies(patch: Patch, hit: Hit) -> None:
    block_with = WrittenIndex.block_with

    def denies(self: WrittenIndex, key: bytes, hashed: int) -> int | None:
        number = block_with(self, key, hashed)
        if number is not None and not hashed % 2:
            hit()
            return None
        return number

    patch.setattr(WrittenIndex, "block_with", denies)


def _parents_without_their_logs(patch: Patch, hit: Hit) -> None:
    read = PartitionLog.read_parent

    def state_only(self: PartitionLog, folder: str) -> Any:
        state, values = yield from read(self, folder)
        if values:
            hit()
        return state, []

    patch.setattr(PartitionLog, "read_parent", state_only)


def _together_in_part(patch: Patch, hit: Hit) -> None:
    append = Writes._append

    def last_only(
        self: Writes, request: str, date_ns: int, entries: Any, errors: Any, then: Callable[[], object]
    ) -> None:
        if len(entries) > 1:
            hit()
            entries = dict([list(entries.items())[-1]])
        append(self, request, date_ns, entries, errors, then)

    patch.setattr(Writes, "_append", last_only)


# OSS


def _row_is_not_compared(patch: Patch, hit: Hit) -> None:
    write = Index._write

    def blind(self: Index, key: Any, before: Any, after: Any, *args: Any) -> Any:
        found = yield from self.read_object_row(key)
        if found.stamp != before.stamp:
            hit()
        return (yield from write(self, key, found, after, *args))

    patch.setattr(Index, "_write", blind)


def _condition_of_before(patch: Patch, hit: Hit) -> None:
    publish = Objects.publish

    def unconditional(
        self: Objects, bucket: Any, key: Any, written: Any, new: Any, request: Any, conditions: Any = None
    ) -> Any:
        if conditions is not None:
            hit()
            check_to_write(conditions, (yield from self._index.read_object_row(key)).current)
        return (yield from publish(self, bucket, key, written, new, request))

    patch.setattr(Objects, "publish", unconditional)


def _last_part_is_missing(patch: Patch, hit: Hit) -> None:
    chosen = Uploads._select_parts

    def fewer(self: Uploads, upload: Any, requested: Any) -> Sequence[Any]:
        found = chosen(self, upload, requested)
        if len(found) > 1:
            hit()
            return found[:-1]
        return found

    patch.setattr(Uploads, "_select_parts", fewer)


def _list_of_a_moment_ago(patch: Patch, hit: Hit) -> None:
    page = Objects._read_page
    last: dict[str, Any] = {}

    def cached(self: Objects, requested: Any, *args: Any) -> Any:
        place = f"{id(self)}/{requested.bucket}/{requested.after}"
        before = last.get(place)
        last[place] = yield from page(self, requested, *args)
        if before is not None and before != last[place]:
            hit()
        return last[place] if before is None else before

    patch.setattr(Objects, "_read_page", cached)


def _moved_without_a_check(patch: Patch, hit: Hit) -> None:
    def moved(self: Collector, key: Any, piece: Any, content: Any) -> Any:
        written = yield from self._files.write(content, key)

        def put_back(found: Any) -> Any:
            if piece not in found.pieces:
                hit()
            return moved_to.get(key, found).move_piece(piece, written.pieces)

        moved_to = {key: (yield from self._index.read_object_row(key))}
        yield self._sim.timeout(50_000_000)
        yield from self._files.commit(written, key, lambda: self._space.change(key, put_back, files=written.files))

    patch.setattr(Collector, "_move", moved)


def _deleted_comes_back(patch: Patch, hit: Hit) -> None:
    check = check_to_write

    def never(conditions: Any, version: Any) -> None:
        if conditions is not None and version is not None:
            hit()
            return
        check(conditions, version)

    patch.setattr(objects, "check_to_write", never)
    patch.setattr(uploads, "check_to_write", never)


def _scan_skips_a_first_deletion(patch: Patch, hit: Hit) -> None:
    parts_of = Tree._collect_entries

    def skipped(self: Tree, *requested: Any) -> Any:
        parts, edge, missing = parts_of(self, *requested)
        rows = [list(part) for part in parts]
        for part in rows:
            if part and part[0][1].kind == DELETION:
                hit()
                del part[0]
        return rows, edge, missing

    patch.setattr(Tree, "_collect_entries", skipped)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-230", "a write is answered before it is in the log", "generic", ("OT1",), _answered_before_the_log, _TABLES),
    _m(
        "OWN-231",
        "a condition is checked without the writes under way",
        "generic",
        ("OT1",),
        _blind_for_writes_in_flight,
        _TABLES,
    ),
    _m("OWN-232", "a repeated write is done twice", "RIFL, SOSP 2015", ("OT1",), _done_again, _TABLES),
    _m("OWN-233", "a new owner forgets which writes are done", "RIFL, SOSP 2015", ("OT1",), _done_is_forgotten, _TABLES),
    _m("OWN-234", "rows are not found while they are flushed", "HBASE-2422", ("OT1",), _frozen_is_not_read, _TABLES),
    _m("OWN-235", "a compaction keeps the older of two rows", "generic", ("OT1",), _older_wins, _TABLES),
    _m("OWN-236", "a compaction drops a deletion too early", "generic", ("OT1",), _deletions_are_dropped, _TABLES),
    _m("OWN-237", "a bloom filter denies keys that are there", "generic", ("OT1", "TN1"), _filter_denies, _TABLES),
    _m(
        "OWN-238",
        "halves take the files of a split partition, and not its log",
        "generic",
        ("OT1",),
        _parents_without_their_logs,
        _TABLES,
    ),
    _m("OWN-239", "of two rows written together one is written", "generic", ("OT1",), _together_in_part, _TABLES),
    _m(
        "OWN-240",
        "an object's row is written without a look",
        "lost update",
        ("OS1", "OS3"),
        _row_is_not_compared,
        _OBJECTS,
    ),
    _m(
        "OWN-241",
        "a condition holds before the bytes are written, and not after",
        "generic",
        ("OS1",),
        _condition_of_before,
        _OBJECTS,
    ),
    _m("OWN-242", "an upload is completed without its last part", "generic", ("OS1",), _last_part_is_missing, _OBJECTS),
    _m("OWN-243", "a list is that of a moment ago", "S3 before 2020", ("OS1",), _list_of_a_moment_ago, _OBJECTS),
    _m("OWN-244", "moving bytes brings a deleted object back", "generic", ("OS1",), _moved_without_a_check, _OBJECTS),
    _m("OWN-245", "a condition on an object is not looked at", "generic", ("OS1", "TN1"), _deleted_comes_back, _OBJECTS),
    Mutant(
        "PB-26",
        "a scan passes over a deletion at the head of a run",
        "ArcadeDB #4944",
        ("OT1",),
        _scan_skips_a_first_deletion,
        "scenarios/check/tables.yaml",
        origin="published",
        first_result=FirstResult("found", 1, "tables"),
    ),
    Mutant(
        id="BL-15",
        what="the halves of a split keep each other's rows from the log, and a merge brings them back",
        provenance="after StarRocks/starrocks pull request 72350: stale rows surface after a split and a merge of "
        "tablets",
        expected=(),
        plant=edit(
            TableProgram.load, "{key: entry for key, entry in entries.items() if _is_own(context, key)}", "entries"
        ),
        scenario="scenarios/check/tables.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 2, "tables", "G5"),
    ),
    Mutant(
        id="BL-16",
        what="a partition that is loaded again numbers its runs from the start, so new files count as older",
        provenance="after facebook/rocksdb pull requests 10922 and 12602: files of level 0 are ordered by wrong numbers",
        expected=(),
        plant=edit(Compactions.__init__, "max([file.run for file in tree.files], default=0)", "0"),
        scenario="scenarios/check/tables.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 1, "tables", "TN1"),
    ),
    Mutant(
        "BL-35",
        "an update of a deleted row replaces the deletion, so the columns of the old row come back",
        "RocksDB pull request 11136: a merge operand on top of a deletion is treated as a merge that is still in "
        "progress",
        (),
        edit(merge_entries, "if older.kind == CHANGE else", "if older.kind != WHOLE else"),
        scenario="scenarios/check/tables.yaml",
        origin="blind-2",
        first_result=FirstResult("missed", 67, "tables"),
    ),
    Mutant(
        "BL-36",
        "a compaction deletes its input files before the new list of files is committed",
        "RocksDB issues 782 and 9419: files are deleted while the manifest still lists them",
        (),
        edit(
            Compactions._commit,
            "    yield from self._log.commit(self.state.encode(), since_roll=since_roll)\n"
            "    for name in (*unneeded, *old):\n"
            "        self._blocks.forget(name)\n"
            "        yield from self._log.remove(name)\n",
            "    for name in (*unneeded, *old):\n"
            "        self._blocks.forget(name)\n"
            "        yield from self._log.remove(name)\n"
            "    yield from self._log.commit(self.state.encode(), since_roll=since_roll)\n",
        ),
        scenario="scenarios/check/tables.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 1, "tables", "FX7L"),
    ),
    Mutant(
        "OWN-945",
        "a request that waits for the shared read of the partition table fails after the timeout of one attempt",
        "generic",
        ("KF8",),
        edit(
            ServiceClient._recheck,
            "max(0, requested.until_ns - self.sim.now)",
            "self.policy.timeout_ns(self.sim.now, requested.until_ns)",
        ),
        scenario=_TABLES,
    ),
)

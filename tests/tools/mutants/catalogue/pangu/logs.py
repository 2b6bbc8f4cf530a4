"""Bugs in log files: acknowledgement, sealing, taking over and reading."""

from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.pangu.chunkserver.log_appends import LogAppends
from feitian_sim.pangu.chunkserver.server import ChunkServer
from feitian_sim.pangu.client.log_writer import LogWriter
from feitian_sim.pangu.client.read_operations import ReadOperations
from feitian_sim.pangu.content.extents import Extent
from feitian_sim.pangu.content.stored_extents import StoredExtents
from feitian_sim.pangu.master.chunk_requests import ChunkRequests
from feitian_sim.pangu.master.log_requests import LogRequests
from feitian_sim.pangu.master.namespace import NamespaceError
from feitian_sim.pangu.messages.chunks import LogAppended
from feitian_sim.pangu.messages.master import VersionTaken
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_LOGS = "scenarios/check/logs.yaml"
_MAJORITY = "scenarios/check/majority.yaml"


def _first_replica_counts(patch: Patch, hit: Hit) -> None:
    init = LogWriter.__init__

    def made(self: LogWriter, *args: Any, **named: Any) -> None:
        init(self, *args, **named)
        self._needed = 1
        hit()

    patch.setattr(LogWriter, "__init__", made)


class _Answered:
    """A call that was answered already."""

    def __init__(self, message: Any) -> None:
        self.message = message

    def reply(self, _: Any) -> None:
        """Nothing is left to say."""


def _answered_before_the_sync(patch: Patch, hit: Hit) -> None:
    take = LogAppends._take

    def taken(self: LogAppends, call: Any) -> None:
        take(self, call)
        chunk = call.message.chunk
        tail = self._tails.get(chunk)
        if tail is not None and tail.calls and tail.calls[-1] is call:
            hit()
            call.reply(LogAppended(self._server, chunk, tail.end_bytes))
            waiting: Any = _Answered(call.message)
            tail.calls[-1] = waiting

    patch.setattr(LogAppends, "_take", taken)


def _old_version_continues(patch: Patch, hit: Hit) -> None:
    raise_version = ChunkServer._raise_version

    def raised(self: ChunkServer, call: Any) -> None:
        order = call.message
        replica = self.replicas.store.get(order.chunk)
        if replica is None or order.version == 1 or not self._logs._open.get(order.chunk):
            raise_version(self, call)
            return
        hit()
        call.reply(VersionTaken(order.chunk, order.version, replica.length_bytes))

    patch.setattr(ChunkServer, "_raise_version", raised)


def _sent_again(patch: Patch, hit: Hit) -> None:
    acknowledge = LogWriter._acknowledge

    def acknowledged(self: LogWriter, length_bytes: int) -> None:
        if self._change is None:
            acknowledge(self, length_bytes)
        else:
            # The master has sealed more than was acknowledged; all the same is sent again.
            hit()

    patch.setattr(LogWriter, "_acknowledge", acknowledged)


def _rejected_with(code: str, patch: Patch, hit: Hit) -> None:
    check = LogRequests._check

    def checked(self: LogRequests, path: str, client: str = "") -> None:
        try:
            check(self, path, client)
        except NamespaceError as error:
            if error.code != code:
                raise
            hit()

    patch.setattr(LogRequests, "_check", checked)


def _written_as_it_comes(patch: Patch, hit: Hit) -> None:
    take = LogAppends._take

    def taken(self: LogAppends, call: Any) -> None:
        request = call.message
        tail = self._tails.get(request.chunk)
        length_bytes = self._replicas.find_write_offset(request.chunk, request.version) or 0
        end_bytes = tail.end_bytes if tail is not None else length_bytes
        if request.offset_bytes != end_bytes:
            hit()
            call.message = replace(request, offset_bytes=end_bytes)
        take(self, call)

    patch.setattr(LogAppends, "_take", taken)


def _damaged_records_are_read(patch: Patch, hit: Hit) -> None:
    part = StoredExtents.select_range

    def found(self: StoredExtents, start_bytes: int, end_bytes: int) -> tuple[int, tuple[Extent, ...], bool]:
        offset_bytes, extents, sound = part(self, start_bytes, end_bytes)
        if not sound:
            hit()
        return offset_bytes, extents, True

    patch.setattr(StoredExtents, "select_range", found)


def _sealed_at_what_was_sent(patch: Patch, hit: Hit) -> None:
    extend = LogWriter._extend

    def extended(self: LogWriter, retry: Any) -> Any:
        if self._sent_bytes > self._acknowledged_bytes:
            hit()
            self._acknowledged_bytes = self._sent_bytes
        return extend(self, retry)

    patch.setattr(LogWriter, "_extend", extended)


def _sealed_at_the_least(patch: Patch, hit: Hit) -> None:
    def minimum(self: ChunkRequests, chunk: int, grant: Any) -> int | None:
        if len({*grant.taken.values()}) > 1:
            hit()
        return min(grant.taken.values(), default=None)

    patch.setattr(ChunkRequests, "_bound_acknowledged_bytes", minimum)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-210", "a writer takes the answer of one replica for that of all", "generic", ("PG15", "PG7", "PG1", "PG2F", "PG21"),
       _first_replica_counts, _LOGS),
    _m("OWN-211", "a replica answers an append before it is on the disk", "generic", ("PG15", "PG7", "PG1", "PG2F", "PG21"),
       _answered_before_the_sync, _LOGS, "crash-heavy"),
    _m("OWN-212", "a replica says that its chunk is sealed, and goes on taking appends", "generic", ("PG15", "PG1"),
       _old_version_continues, _LOGS),
    _m("OWN-213", "what the sealed chunk has already is sent again", "generic", ("PG15",), _sent_again, _LOGS),
    _m("OWN-214", "a writer whose log was taken over gets a new chunk", "generic", ("PG15",),
       partial(_rejected_with, "fenced"), _LOGS),
    _m("OWN-215", "a sealed log can be taken over", "generic", ("PG16",), partial(_rejected_with, "sealed"), _LOGS),
    _m("OWN-216", "an append that has overtaken others is written at once", "generic", ("PG6", "PG15", "PG2F", "PG21"),
       _written_as_it_comes, _LOGS),
    _m("OWN-217", "records are read without looking at their checksums", "generic", ("PG22", "PG2", "PG2F", "PG15"),
       _damaged_records_are_read, _LOGS, "disks"),
    _m("OWN-218", "a chunk is sealed at what was sent to it", "generic", ("PG7", "PG15", "PG1"),
       _sealed_at_what_was_sent, _LOGS),
    _m("OWN-219", "where a majority acknowledges, the shortest replica says how long a chunk is", "generic",
       ("PG15", "PG7", "PG1"), _sealed_at_the_least, _MAJORITY),
    Mutant(
        "BL-06",
        "the open chunk of a log is read from one replica, although a majority acknowledges its appends",
        "Jepsen's analysis 'MongoDB stale reads' (2015): a single replica serves reads of majority writes (from memory)",
        expected=(),
        plant=edit(ReadOperations._read_chunk, "1 if place.length_bytes else self._replicas_of_open", "1"),
        scenario="scenarios/check/majority.yaml",
        origin="blind-1",
        first_result=FirstResult("missed", 93, "majority"),
    ),
)  # fmt: skip

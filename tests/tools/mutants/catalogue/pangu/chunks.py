"""Bugs in Pangu's primaries, acknowledgements, repair, scrubbing and tree, of kinds that HDFS, GFS and Ceph have had."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import numpy as np

from feitian_sim.hardware import Disk
from feitian_sim.pangu.chunkserver.cloning import Cloning
from feitian_sim.pangu.chunkserver.primary import Primary, WriteSession
from feitian_sim.pangu.chunkserver.replica_reads import ReplicaReads, Stored
from feitian_sim.pangu.chunkserver.server import ChunkServer
from feitian_sim.pangu.content.extents import compute_checksum
from feitian_sim.pangu.master import log_records as records
from feitian_sim.pangu.master.chunk_requests import ChunkRequests
from feitian_sim.pangu.master.chunk_table import Locations
from feitian_sim.pangu.master.effects import Effect, Reply, Send
from feitian_sim.pangu.master.leader_term import LeaderTerm
from feitian_sim.pangu.master.log_records import ChunkSealed
from feitian_sim.pangu.master.log_replica import MasterLog
from feitian_sim.pangu.master.migration.drain import Drain, Drains
from feitian_sim.pangu.master.orphaned_replicas import OrphanedReplicas
from feitian_sim.pangu.master.repair import RepairPlanner
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.messages.chunks import Apply, PullChunk
from feitian_sim.pangu.messages.master import BadReplica, NewVersion
from feitian_sim.replog import ReplicatedLog
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry_contract import RetryCache
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_OPERATIONS = "scenarios/check/operations.yaml"

_m = Mutant
_CHUNKS = "scenarios/check/chunks.yaml"
_LEFTOVERS = "scenarios/check/leftovers.yaml"
_GATHERED_NS = 3_000_000


# The master: who it is, its log and its tree


def _first_master_for_ever(patch: Patch, hit: Hit) -> None:
    learn = LeaderFinder._learn

    def learned(self: LeaderFinder, address: str) -> None:
        is_client = not self._endpoint.credential.subject.startswith("module:")
        if is_client and self.address and address != self.address:
            hit()
        else:
            learn(self, address)

    patch.setattr(LeaderFinder, "_learn", learned)


def _last_comes_first(patch: Patch, hit: Hit) -> None:
    propose = ReplicatedLog.propose
    stacks: dict[int, list[tuple[Any, ...]]] = {}

    def flush(log: ReplicatedLog) -> None:
        stack = stacks.pop(id(log))
        if len(stack) > 1:
            hit()
        while stack:
            propose(log, *stack.pop())

    def proposed(self: ReplicatedLog, command: Any, *rest: Any) -> None:
        of_pangu = isinstance(command, tuple) and type(command[0]).__module__ == records.__name__
        if not of_pangu or not self.is_leader:
            propose(self, command, *rest)
            return
        # Some are gathered before they go into the log together.
        stack = stacks.setdefault(id(self), [])
        stack.append((command, *rest))
        if len(stack) == 1:
            self._owner.call_later(_GATHERED_NS, flush, self)

    init = ReplicatedLog.__init__

    def fresh(self: ReplicatedLog, *args: Any, **named: Any) -> None:
        # Identities come again.
        stacks.pop(id(self), None)
        init(self, *args, **named)

    patch.setattr(ReplicatedLog, "__init__", fresh)
    patch.setattr(ReplicatedLog, "propose", proposed)


def _retries_are_new(patch: Patch, hit: Hit) -> None:
    knows = RetryCache.knows

    def never(self: RetryCache[Any], token: str) -> bool:
        if knows(self, token):
            hit()
        return False

    patch.setattr(RetryCache, "knows", never)


def _lengths_rounded(patch: Patch, hit: Hit) -> None:
    def state(self: MasterLog) -> Any:
        if self._state is None:
            self._state = self._origin()
        for record in self._records[self._state.records_applied :]:
            if isinstance(record, ChunkSealed) and record.length_bytes:
                hit()
                # As if lengths were kept in pages that are full.
                self._state.apply(replace(record, length_bytes=record.length_bytes - 1))
            else:
                self._state.apply(record)
        return self._state

    patch.setattr(MasterLog, "materialize_state", state)


def _drops_said_once(patch: Patch, hit: Hit) -> None:
    patch.setattr(OrphanedReplicas, "add", lambda self, server, chunks, now_ns: hit())


# Versions, leases, seals


def _granted_before_the_log(patch: Patch, hit: Hit) -> None:
    run = LeaderTerm.run

    def ran(self: LeaderTerm, effects: Any, cause: Send | None = None) -> None:
        for effect in effects:
            order = effect.message if isinstance(effect, Send) else None
            if isinstance(order, NewVersion) and order.lease_until_ns and order.version > 1:
                hit()
                self._hold(effect)
            else:
                run(self, [effect], cause)

    patch.setattr(LeaderTerm, "run", ran)


def _all_are_primaries(patch: Patch, hit: Hit) -> None:
    start = ChunkRequests._start

    def started(self: ChunkRequests, **arguments: Any) -> list[Effect]:
        if arguments["reason"] not in ("new", "renew"):
            return start(self, **arguments)
        hit()
        sent: list[Effect] = []
        for effect in start(self, **(arguments | {"query": arguments["servers"]})):
            assert isinstance(effect, Send)
            order = replace(effect.message, lease_until_ns=arguments["now_ns"] + self._context.config.lease)
            sent.append(replace(effect, message=order))
        return sent

    patch.setattr(ChunkRequests, "_start", started)


def _sealed_at_the_longest(patch: Patch, hit: Hit) -> None:
    def longest(self: ChunkRequests, chunk: int, grant: Any) -> int | None:
        longest = max(grant.taken.values(), default=None)
        if len({*grant.taken.values()}) > 1:
            # The shorter ones count as replicas of it too.
            hit()
            grant.taken = dict.fromkeys(grant.taken, longest)
        return longest

    patch.setattr(ChunkRequests, "_bound_acknowledged_bytes", longest)


def _given_up_in_doubt(patch: Patch, hit: Hit) -> None:
    checked, nothing = ChunkRequests._on_polled, ChunkRequests._may_have_nothing

    def given_up(self: ChunkRequests, chunk: int, grant: Any, took: tuple[int, ...], now_ns: int) -> list[Effect]:
        if not took and (grant.in_doubt or not nothing(self, chunk, now_ns)):
            hit()
            grant.in_doubt = False
        return checked(self, chunk, grant, took, now_ns)

    patch.setattr(ChunkRequests, "_on_polled", given_up)
    patch.setattr(ChunkRequests, "_may_have_nothing", lambda self, chunk, now_ns: True)


# Writes


def _room_not_checked(patch: Patch, hit: Hit) -> None:
    allocate = Disk.allocate

    def taken(self: Disk, size_bytes: int) -> None:
        missing = max(0, size_bytes - self.free_bytes)
        if missing and not self.failed:
            hit()
        allocate(self, size_bytes - missing)
        self.used_bytes += missing
        self.machine.use(missing)

    patch.setattr(Disk, "allocate", taken)


def _own_disk_not_waited_for(patch: Patch, hit: Hit) -> None:
    query_all = Primary._query_all

    def requested(self: Primary, session: WriteSession, message: Any, then: Callable[[WriteSession], None]) -> None:
        if not isinstance(message, Apply):
            query_all(self, session, message, then)
            return
        hit()
        apply = self._writes.apply
        self._writes.apply = lambda request, done: (apply(request, _nothing), done(0))[1]  # type: ignore[method-assign, assignment]
        try:
            query_all(self, session, message, then)
        finally:
            del self._writes.apply

    patch.setattr(Primary, "_query_all", requested)


# Reads, damage, returns


def _all_taken_for_damaged(patch: Patch, hit: Hit) -> None:
    bad = ReplicaTracker.on_bad_replica

    def reported(self: ReplicaTracker, ticket: int, message: BadReplica, now_ns: int) -> list[Effect]:
        effects: list[Effect] = []
        for server in self._context.locations.list_servers(message.chunk):
            if server != message.server:
                hit()
                effects += self.on_damage_found(message.chunk, server, message.by, now_ns)
        return [*effects, *bad(self, ticket, message, now_ns)]

    patch.setattr(ReplicaTracker, "on_bad_replica", reported)


class _Unchecked:
    """Replicas of which each is said to be sound, with a checksum that is made of what is there."""

    def __init__(self, replicas: Any, hit: Hit) -> None:
        self._replicas = replicas
        self._hit = hit

    def get_stored(self, chunk: int) -> Stored | None:
        found: Stored | None = self._replicas.get_stored(chunk)
        if found is None or found.sound:
            return found
        self._hit()
        return replace(found, sound=True, crc=compute_checksum(found.extents))


def _damage_is_read(patch: Patch, hit: Hit) -> None:
    serve = ReplicaReads._serve

    def served(self: ReplicaReads, call: Any) -> None:
        replicas = self._replicas
        self._replicas = _Unchecked(replicas, hit)
        try:
            serve(self, call)
        finally:
            self._replicas = replicas

    patch.setattr(ReplicaReads, "_serve", served)


def _sorted_extents(patch: Patch, hit: Hit) -> None:
    stream = ReplicaReads._stream_replica

    def streamed(self: ReplicaReads, call: Any, request: PullChunk, stored: Stored) -> None:
        extents = tuple(sorted(stored.extents, key=lambda extent: (extent.writer, extent.sequence, extent.offset_bytes)))
        if request.cap_bps or extents == stored.extents:
            stream(self, call, request, stored)
            return
        hit()
        stream(self, call, request, replace(stored, extents=extents, crc=compute_checksum(extents)))

    patch.setattr(ReplicaReads, "_stream_replica", streamed)


def _others_dropped_for_a_returning_one(patch: Patch, hit: Hit) -> None:
    holdings = ReplicaTracker.on_chunk_report

    def reported(self: ReplicaTracker, ticket: int, report: Any, now_ns: int) -> list[Effect]:
        context = self._context
        effects = holdings(self, ticket, report, now_ns)
        for effect in effects:
            surplus = effect.message.drop.tolist() if isinstance(effect, Reply) and report.first else ()
            for chunk in surplus:
                if context.state.chunks.knows(chunk):
                    hit()
                    others = context.locations.list_servers(chunk)
                    return [*effects, *(context.drop(other, (chunk,)) for other in others)]
        return effects

    patch.setattr(ReplicaTracker, "on_chunk_report", reported)


# Repair and scrubbing


def _first_come_first_served(patch: Patch, hit: Hit) -> None:
    def place(self: RepairPlanner, chunk: int) -> int:
        if 0 < self._chunks.locations.count_copies(chunk) < 2:
            hit()
        return self._chunks.replicas - 1

    patch.setattr(RepairPlanner, "compute_rank", place)


def _last_copy_is_delayed(patch: Patch, hit: Hit) -> None:
    def compute_delay_ns(self: RepairPlanner, chunk: int) -> int:
        if self._config.delay and self.count_losses_left(chunk) == 1:
            hit()
        return self._config.delay

    patch.setattr(RepairPlanner, "compute_delay_ns", compute_delay_ns)


def _no_limit_of_bandwidth(patch: Patch, hit: Hit) -> None:
    stream = ReplicaReads._stream_replica

    def streamed(self: ReplicaReads, call: Any, request: PullChunk, stored: Stored) -> None:
        if request.cap_bps:
            hit()
        stream(self, call, replace(request, cap_bps=0), stored)

    patch.setattr(ReplicaReads, "_stream_replica", streamed)


def _unreadable_skipped(patch: Patch, hit: Hit) -> None:
    check = ChunkServer._check

    def checked(self: ChunkServer, chunk: int) -> None:
        replica = self.replicas.store.get(chunk)
        if replica is not None and not replica.readable:
            # A read error is taken for the disk being busy.
            hit()
            return
        check(self, chunk)

    patch.setattr(ChunkServer, "_check", checked)


def _nothing(_: object) -> None:
    """Nobody waits."""


def _reserved_space_is_kept(patch: Patch, hit: Hit) -> None:
    fail = Cloning._fail

    def kept(self: Cloning, call: Any, reason: str, *, damaged: bool = False) -> None:
        if self._reservations.pop(call.message.chunk, None) is not None:
            hit()
        fail(self, call, reason, damaged=damaged)

    patch.setattr(Cloning, "_fail", kept)


def _old_report_is_believed(patch: Patch, hit: Hit) -> None:
    holdings, untouched = ReplicaTracker.on_chunk_report, Locations.are_untouched_since

    def all_of_them(self: Locations, chunks: Any, time_ns: int) -> Any:
        if not untouched(self, chunks, time_ns).all():
            hit()
        return np.ones(len(chunks), dtype=np.bool_)

    def believed(self: ReplicaTracker, ticket: int, report: Any, now_ns: int) -> Any:
        with Patch.context() as meanwhile:
            meanwhile.setattr(Locations, "are_untouched_since", all_of_them)
            return holdings(self, ticket, report, now_ns)

    patch.setattr(ReplicaTracker, "on_chunk_report", believed)


def _drain_overlooks_open_chunks(patch: Patch, hit: Hit) -> None:
    is_empty = Drains.is_empty

    def of_sealed_ones(self: Drains, drain: Drain) -> bool:
        context = self._context
        held = context.locations.list_chunks_on(drain.server)
        if len(held) and not context.state.chunks.sealed[held].any():
            hit()
            return not context.view.clones_in[drain.server]
        return is_empty(self, drain)

    patch.setattr(Drains, "is_empty", of_sealed_ones)


MUTANTS: tuple[Mutant, ...] = (
    _m("PG-03", "one damaged replica makes all of them count as damaged", "HDFS-1371", ("PG10", "PG3"), _all_taken_for_damaged,
       _CHUNKS, "disks"),
    _m("PG-10", "a lease is granted before its version is in the log", "GFS, sec. 3.1 reversed", ("PG5D",),
       _granted_before_the_log, _CHUNKS),
    _m("PG-12", "a chunk is closed at the length of its longest replica", "BookKeeper: last add confirmed", ("PG7",),
       _sealed_at_the_longest, _CHUNKS),
    _m("OWN-80", "records enter the log in another order than they were decided in", "found here", ("PG8T", "PG5D"),
       _last_comes_first, _CHUNKS),
    _m("OWN-81", "a retry whose answer got lost counts as new", "HDFS-4942", ("PG8", "CO2"), _retries_are_new, _CHUNKS),
    _m("OWN-82", "an order to drop is given once", "found here", ("PG8G",), _drops_said_once, _LEFTOVERS,
       "network"),
    _m("OWN-83", "every replica is notified that it is the primary", "GFS, sec. 3.1", ("PG6",), _all_are_primaries, _CHUNKS),
    _m("OWN-85", "a primary acknowledges before its own disk has it", "generic", ("PG7",),
       _own_disk_not_waited_for, _CHUNKS),
    _m("OWN-86", "for a replica too many all the others are dropped", "generic", ("PG10",),
       _others_dropped_for_a_returning_one, _CHUNKS),
    _m("OWN-87", "repair in the order of arrival", "GFS, sec. 4.3", ("PG12",), _first_come_first_served, _CHUNKS,
       "crash-heavy"),
    _m("OWN-97", "a chunk with one copy left waits for the repair delay", "found here", ("PG12",), _last_copy_is_delayed,
       "tests/regressions/last-copy-skips-the-delay.yaml", "none"),
    _m("OWN-88", "clones take what the network gives", "generic", ("PG12",), _no_limit_of_bandwidth, _CHUNKS),
    _m("OWN-89", "scrubbing takes a sector that cannot be read for a busy disk", "Bairavasundaram et al., 2007",
       ("PG13",), _unreadable_skipped, _CHUNKS, "disks"),
    _m("OWN-90", "a read sorts what it returns", "generic", ("PG2F",), _sorted_extents, _CHUNKS),
    _m("OWN-93", "who reads makes the checksum anew, of what is there", "generic", ("PG22", "PG2", "PG2F"),
       _damage_is_read, _CHUNKS, "disks"),
    _m("OWN-94", "a client that has found the master never looks for another", "generic", ("PG8L",),
       _first_master_for_ever, "scenarios/check/failover.yaml", "crash-heavy"),
    _m("OWN-95", "an open chunk whose servers do not answer is abandoned", "generic", ("PG1", "PG25"),
       _given_up_in_doubt, _CHUNKS, "network"),
    _m("OWN-96", "a write is taken in though there is no room for it", "generic", ("PG11",), _room_not_checked,
       "scenarios/check/full.yaml"),
    _m("OWN-91", "a standby's replay makes chunks shorter", "generic", ("PG8T",), _lengths_rounded, _CHUNKS),
    Mutant(
        "PB-10",
        "a clone that fails keeps the space that was reserved for it",
        "HDFS-16633",
        ("PG30",),
        _reserved_space_is_kept,
        _CHUNKS,
        origin="published",
        first_result=FirstResult("missed", 65, "chunks"),
    ),
    Mutant(
        "PB-11",
        "a report that is older than a chunk's last change condemns its replica",
        "HDFS-16987",
        ("PG10",),
        _old_report_is_believed,
        "scenarios/check/reports.yaml",
        origin="published",
        first_result=FirstResult("never ran", 52, "chunks"),
    ),
    Mutant(
        "PB-12",
        "a drain ends while the server has replicas of open chunks",
        "HDFS-17658",
        ("PG10", "PG3", "G8"),
        _drain_overlooks_open_chunks,
        _OPERATIONS,
        origin="published",
        first_result=FirstResult("never ran", 44, "operations"),
    ),
)  # fmt: skip

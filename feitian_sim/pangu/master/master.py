"""The decision logic of Pangu's metadata server (master): a state machine without clock, disk or network.

Each input is a request (:meth:`Master.handle`), the reply of a chunk server (:meth:`Master.on_reply`) or a timer
(:meth:`Master.wake`). The master handles it in three steps:

1. Pass the input to the responsible class. Separate classes handle files, unsealed chunks, replicas, moves, erasure
   coding, hot chunks and cluster membership.
2. Start as many repairs as the limits allow (:mod:`.repair`), and then moves and encodings.
3. Return the *effects* (:mod:`.effects`): records to log, messages to send, and when to wake the master next.
   :mod:`.leader_term` executes them.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any, NamedTuple

from feitian_sim.kernel import Fact, Stream, Unfinished
from feitian_sim.pangu.columns import Column
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.facts.core import HotCopyMade, Repair, RepairFailed
from feitian_sim.pangu.facts.moves import ReplicaMoved, SourceRead
from feitian_sim.pangu.facts.stripes import PieceRebuilt, StripeCoded
from feitian_sim.pangu.master.block_requests import BlockRequests
from feitian_sim.pangu.master.chunk_requests import ChunkRequests, SealOpenChunk
from feitian_sim.pangu.master.chunk_table import Locations
from feitian_sim.pangu.master.coding import Coder
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, Reply, Send, WakeAt
from feitian_sim.pangu.master.file_requests import FileRequests
from feitian_sim.pangu.master.hot_chunks import HotChunks
from feitian_sim.pangu.master.leases import Leases
from feitian_sim.pangu.master.log_records import RequestRejected
from feitian_sim.pangu.master.log_requests import LogRequests
from feitian_sim.pangu.master.membership_requests import MembershipRequests
from feitian_sim.pangu.master.migration.scheduler import Migration
from feitian_sim.pangu.master.moves import Moves
from feitian_sim.pangu.master.namespace import NamespaceError
from feitian_sim.pangu.master.repair.backfills import BackfillScheduler
from feitian_sim.pangu.master.repair.chunks import ChunkView
from feitian_sim.pangu.master.repair.scheduler import RepairScheduler
from feitian_sim.pangu.master.repair.slots import Clone
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.master.stripe_locations import StripeLocations
from feitian_sim.pangu.master.stripe_writes import StripeWrites
from feitian_sim.pangu.messages.blocks import CreateBlocks, KeepFile, OpenBlocks, OpenReplica, ReopenChunk
from feitian_sim.pangu.messages.master import (
    AddChunk,
    AwaitRetirement,
    BadReplica,
    ChangeMembership,
    CloneChunk,
    Cloned,
    CloneFailed,
    CloseFile,
    CopyHot,
    CreateFile,
    CreateFileWithChunk,
    CreateLog,
    DeleteFile,
    Done,
    DropReplicas,
    ExtendLog,
    Failed,
    Heartbeat,
    HeartbeatSeen,
    HeatReport,
    Holdings,
    LeaseLast,
    ListDirectory,
    Locate,
    MakeDirectory,
    NewVersion,
    OpenFile,
    RecoverLog,
    RenameFile,
    ReplicasGone,
    SealChunk,
    SealLog,
    SetReplicas,
    SnapshotFile,
    TruncateFile,
    UndeleteFile,
)
from feitian_sim.pangu.messages.stripes import AddStripe, CommitStripe, EncodeStripe, RebuildPiece
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.rebalance import Rebalancer
from feitian_sim.pangu.rebalance.none import NoRebalance
from feitian_sim.pangu.rebalance.remapping import Remapping
from feitian_sim.pangu.recovery import repair_limits
from feitian_sim.runtime.failure_detector import DetectionPolicy, FailureDetector

#: The timeout of a clone, as a multiple of the time that its bytes take at the repair rate.
_CLONE_TIMEOUT = 10


class _Retry(NamedTuple):
    """A failed repair, which is queued again at ``due_ns``, or when one of its ``servers`` is declared dead."""

    due_ns: int
    chunk: int
    queued_ns: int
    servers: tuple[int, ...]


class Master:
    """The decision logic of one master incarnation. ``state`` is the state recovered from the log.

    ``dataset_groups``: the placement group of each preloaded chunk or stripe, if the policy backfills.
    """

    def __init__(
        self,
        config: PanguConfig,
        view: ClusterView,
        policy: PlacementPolicy,
        state: MasterState,
        streams: tuple[Stream, Stream, Stream],
        incarnation: int,
        now_ns: int,
        rebalancer: Rebalancer | None = None,
        remapping: Remapping | None = None,
        stripe_policy: PlacementPolicy | None = None,
        homes: Mapping[int, PlacementPolicy] | None = None,
        detection: DetectionPolicy | None = None,
        dataset_groups: Column | None = None,
        dataset_servers: Column | None = None,
    ) -> None:
        beat = config.heartbeat
        locations = Locations(config.replicas, view.count)
        locations.cover(state.chunks.count)
        placing, repairing, moving = streams
        table, stripe_policy = state.chunks, stripe_policy or policy
        stripes = None if table.stripes is None else StripeLocations(table, table.stripes, locations)
        group_map = stripe_policy.create_group_map()
        create_scheduler = (
            RepairScheduler if group_map is None else partial(BackfillScheduler, group_map, dataset_groups, state)
        )
        chunks = ChunkView(
            replicas=config.replicas,
            table=table,
            locations=locations,
            policy=policy,
            stripe_policy=stripe_policy,
            stripes=stripes,
            homes=homes or {},
        )
        repair = create_scheduler(
            config=config.repair, chunks=chunks, view=view, stream=repairing, heartbeat_ns=beat.every
        )
        detector = FailureDetector(view.count, beat.timeout, beat.scan, now_ns, detection, beat.every)
        self.context = MasterContext(
            config=config,
            state=state,
            locations=locations,
            view=view,
            policy=policy,
            leases=Leases(),
            repair=repair,
            detector=detector,
            incarnation=incarnation,
            dataset_servers=dataset_servers,
            stripe_policy=stripe_policy,
            stripes=stripes,
        )
        self._hot = HotChunks(self.context)
        self._replicas = ReplicaTracker(self.context)
        self._chunks = ChunkRequests(self.context, placing, self._replicas, now_ns, self._handle_again)
        self._files = FileRequests(self.context, self._hot, self._chunks, now_ns)
        self._logs = LogRequests(self.context, self._files, self._chunks)
        self._blocks = BlockRequests(self.context, self._files, self._replicas, placing, self._on_copy_ended, now_ns)
        self._migration = Migration(
            self.context, rebalancer or NoRebalance(), self._replicas, moving, self._is_changing, now_ns, remapping
        )
        self.context.is_moving = self._migration.is_moving
        repair.targets.move_of = self._migration.moves.of
        self._coder: Coder | None = None
        if stripes is not None:
            self._coder = Coder(self.context, stripes, placing, self._migration.moves.__contains__)
            self.context.doubt = self._doubt
        self._stripe_writes = StripeWrites(self.context, self._files, self._chunks, self._replicas, placing)
        self.context.written_to = self._stripe_writes.list_on
        self.context.coming_to = self._list_incoming
        self._roster = MembershipRequests(self.context, placing)
        self._given_up: dict[int, None] = {}
        self._retries: list[_Retry] = []

    # Inputs

    def handle(self, ticket: int, message: Any, now_ns: int) -> list[Effect]:
        """Handle a request and return the effects. The reply may be deferred to the effects of a later input."""
        try:
            effects = self._handle(ticket, message, now_ns)
        except NamespaceError as error:
            return self._reject(ticket, message, error)
        if self._coder is not None and isinstance(message, Locate):
            # It has freed no slot, and a search for a piece whose sources are all free is costly.
            return effects
        return self._advance(effects, now_ns)

    def on_reply(self, server: int, requested: Any, reply: Any, now_ns: int) -> list[Effect]:
        """Handle a chunk server's reply to a command; ``reply`` is None after a timeout or a reset."""
        match requested:
            case NewVersion():
                return self._advance(self._chunks.on_reply(server, requested, reply, now_ns), now_ns)
            case OpenReplica():
                return self._advance(self._blocks.on_reply(server, requested, reply, now_ns), now_ns)
            case CloneChunk():
                return self._advance(self._on_copy_ended(requested, reply, now_ns), now_ns)
            case RebuildPiece():
                self._migration.on_slots_changed()
                return self._advance(self._on_repair_ended(requested, reply, now_ns), now_ns)
            case EncodeStripe() if self._coder is not None:
                return self._advance(self._coder.on_reply(requested, reply, now_ns), now_ns)
            case CopyHot():
                return self._hot.on_reply(server, requested, reply, now_ns)
            case DropReplicas():
                return self._on_drop_ended(server, requested, reply, now_ns)
        return []

    def wake(self, now_ns: int) -> list[Effect]:
        """On a timer: declare silent servers dead, and retry failed repairs and failed drop commands."""
        effects: list[Effect] = []
        scan_ns = self.context.config.heartbeat.scan
        for server in self.context.detector.pop_timed_out(now_ns // scan_ns * scan_ns):
            effects += self._declare_dead(server, now_ns)
        self._queue_retries(lambda retry: retry.due_ns <= now_ns, now_ns)
        effects += [self.context.drop(*order) for order in self.context.orphans.take_due(now_ns, self._judge_orphan)]
        effects += self._files.reclaim(now_ns)
        effects += self._chunks.wake(now_ns)
        effects += self._stripe_writes.expire(now_ns)
        return self._advance(effects, now_ns)

    def _handle(self, ticket: int, message: Any, now_ns: int) -> list[Effect]:
        if rejection := self.context.state.retries.get(_get_token(message)):
            raise NamespaceError(rejection.reason, rejection.code)
        match message:
            case Locate():
                return self._files.locate(ticket, message, now_ns)
            case AddChunk():
                self._files.check_writer(message.path, "", now_ns)
                return self._chunks.add(ticket, message, now_ns)
            case SealChunk():
                return self._chunks.seal(ticket, message, now_ns)
            case LeaseLast():
                self._files.check_writer(message.path, message.client, now_ns)
                return self._chunks.lease_last(ticket, message, now_ns)
            case CreateFileWithChunk():
                # Both records, or neither, are in the log: they are proposed together.
                made = self._files.create_once(message.path, message.token)
                if self.context.state.namespace.get_token(message.path) != message.token:
                    raise NamespaceError(f"{message.path} has been deleted or replaced during the write")
                first = AddChunk(message.path, 0, message.writer, message.exclude, expected_bytes=message.expected_bytes)
                return made + self._chunks.add(ticket, first, now_ns)
            case AddStripe():
                return self._stripe_writes.add(ticket, message, now_ns)
            case CommitStripe():
                return self._stripe_writes.commit(ticket, message, now_ns)
            case CreateFile():
                return self._files.create(ticket, message)
            case DeleteFile():
                return self._files.delete(ticket, message, now_ns)
            case RenameFile():
                return self._files.rename(ticket, message, now_ns)
            case TruncateFile():
                return self._files.truncate(ticket, message, now_ns)
            case SnapshotFile():
                return self._files.snapshot(ticket, message, now_ns)
            case UndeleteFile():
                return self._files.undelete(ticket, message)
            case OpenFile():
                return self._files.open(ticket, message, now_ns)
            case CloseFile():
                return self._files.close(ticket, message, now_ns)
            case CreateLog():
                return self._logs.create(ticket, message)
            case ExtendLog():
                return self._logs.extend(ticket, message, now_ns)
            case RecoverLog():
                return self._logs.recover(ticket, message, now_ns)
            case SealLog():
                return self._logs.seal(ticket, message, now_ns)
            case SealOpenChunk():
                return self._chunks.close(ticket, message, now_ns) or []
            case CreateBlocks():
                return self._blocks.create(ticket, message, now_ns)
            case OpenBlocks():
                return self._blocks.open(ticket, message, now_ns)
            case ReopenChunk():
                return self._blocks.reopen(ticket, message, now_ns)
            case KeepFile():
                return self._blocks.keep(ticket, message, now_ns)
            case ListDirectory():
                return self._files.list_directory(ticket, message)
            case MakeDirectory():
                return self._files.make_directory(ticket, message)
            case Heartbeat():
                return self._on_heartbeat(ticket, message, now_ns)
            case Holdings():
                if self.context.state.roster.get_mode(message.server) == "drained":
                    self._migration.on_slots_changed()
                return self._replicas.on_chunk_report(ticket, message, now_ns)
            case ReplicasGone():
                reported_ns = max(self.context.reported_ns.get(message.server, 0), self.context.all_reported_ns)
                if message.space is not None and message.space.sent_ns >= reported_ns:
                    self._note_space(message.space, now_ns)
                return self._replicas.on_replicas_gone(ticket, message, now_ns)
            case BadReplica():
                return self._replicas.on_bad_replica(ticket, message, now_ns)
            case HeatReport():
                return self._hot.handle_report(ticket, message, now_ns)
            case SetReplicas():
                return self._hot.set_replicas(ticket, message, now_ns)
            case ChangeMembership():
                effects = self._roster.change(ticket, message, now_ns)
                self._migration.on_roster_changed()
                return effects
            case AwaitRetirement():
                return self._roster.await_retirement(ticket, message)
        raise TypeError(f"the master does not handle messages of type {type(message).__name__}")

    def _advance(self, effects: list[Effect], now_ns: int) -> list[Effect]:
        """Start any repairs, moves and encodings that can run, and set the next wake-up; runs after every input.

        A new master starts this work only once every chunk server has registered or been declared dead.
        """
        if not self.context.settled:
            expected = self.context.view.count - self.context.state.roster.out_count
            if len(self.context.registered) + len(self._given_up) >= expected:
                self.context.settled = True
                effects += self._replicas.take_stock(now_ns)
        if self.context.settled:
            effects += self._start_repairs(now_ns)
            for effect in self._migration.advance(now_ns):
                effects += self._prepare_effect(effect, now_ns)
            if self._coder is not None:
                effects += self._coder.advance(now_ns)
        wake_ns = self.context.detector.find_next_check_ns(now_ns)
        times = [retry.due_ns for retry in self._retries]
        # A master that is not settled repairs nothing, so it must not be woken for it.
        repair_ns = self.context.repair.next_due_ns if self.context.settled else None
        coding_ns = self._coder.next_due_ns if self._coder is not None else None
        others = (wake_ns, repair_ns, coding_ns, self.context.orphans.next_due_ns, self._files.next_due_ns)
        writes = (self._chunks.find_next_due_ns(now_ns), self._stripe_writes.next_due_ns)
        times += [at_ns for at_ns in (*others, *writes) if at_ns is not None]
        if times:
            effects.append(WakeAt(min(times)))
        return effects

    # Repair: from the command to its result

    def _start_repairs(self, now_ns: int) -> list[Effect]:
        """Start clones, the most urgent first, until no further one can start. Return their commands."""
        effects: list[Effect] = []
        while self.context.repair.has_queued:
            self.context.repair.failures.suspects = self._chunks.list_suspects(now_ns)
            clone = self.context.repair.start_next_clone(now_ns, lambda chunk: not self._is_changing(chunk, now_ns))
            if clone is None:
                break
            self.context.on_placed(
                "repair", clone.chunk, (clone.target,), self.context.repair.failures.get_avoided(clone.chunk)
            )
            self.context.book_copy(clone.target, clone.length_bytes)
            effects += self._prepare_effect(self._create_clone_command(clone), now_ns)
        return effects

    def _create_clone_command(self, clone: Clone) -> Send:
        """Return the command that makes the clone's target copy a replica, or rebuild a piece of a stripe."""
        command: CloneChunk | RebuildPiece
        moved_bytes = clone.length_bytes
        rate_bps = self.context.repair.slots.throttle.get_rate_bps((clone.target, *clone.helpers))
        if clone.stripe is None or clone.reads is None:
            command = CloneChunk(
                chunk=clone.chunk,
                version=clone.version,
                length_bytes=clone.length_bytes,
                source=clone.source,
                rate_bps=rate_bps,
                epoch=self.context.incarnation,
                disk=clone.disk,
            )
        else:
            command = RebuildPiece(
                chunk=clone.chunk,
                length_bytes=clone.length_bytes,
                stripe=clone.stripe,
                reads=clone.reads,
                trees=clone.trees,
                rate_bps=rate_bps,
                epoch=self.context.incarnation,
                shares_machines=self.context.per_machine > 1,
                disk=clone.disk,
            )
            moved_bytes += command.read_bytes
        moving_ns = moved_bytes * 8 * 1_000_000_000 // rate_bps
        deadline_ns = self.context.config.client.data_deadline + _CLONE_TIMEOUT * moving_ns
        if len(clone.trees) > 1:
            # The requests for later slices time out later, and only they identify a silent helper.
            deadline_ns += self.context.config.client.data_deadline
        return Send(clone.target, command, deadline_ns, hold_ns=clone.dispatch_ns)

    def _is_changing(self, chunk: int, now_ns: int) -> bool:
        """Return whether the chunk may be receiving writes or changing version, and so cannot be cloned now."""
        return self._blocks.is_busy(chunk) or self._chunks.is_being_written(chunk, now_ns)

    def _prepare_effect(self, effect: Effect, now_ns: int) -> list[Effect]:
        """Return ``[effect]``, unless the effect clones a chunk of a random access file.

        In that case, first start the version change that makes the clone's target receive new writes.
        """
        if effect.__class__ is not Send or not isinstance(effect.message, CloneChunk):
            return [effect]
        has_blocks = effect.message.chunk in self.context.state.chunks.blocks
        return self._blocks.copy(effect, now_ns) if has_blocks else [effect]

    def _on_copy_ended(self, requested: CloneChunk, reply: Any, now_ns: int) -> list[Effect]:
        """Handle the result of a clone for a repair or a move; ``reply`` is None if there was no answer."""
        if requested.moving:
            return self._migration.on_move_ended(requested, reply, now_ns)
        self._migration.on_slots_changed()
        return self._on_repair_ended(requested, reply, now_ns)

    def _on_repair_ended(self, requested: CloneChunk | RebuildPiece, reply: Any, now_ns: int) -> list[Effect]:
        """Free the slots of a clone. Accept its replica if that is good, and otherwise try the repair again later."""
        arrived = isinstance(reply, Cloned) and self._is_good(reply)
        at_fault = reply.at_fault if isinstance(reply, CloneFailed) else ()
        clone = self.context.repair.on_clone_ended(requested.chunk, now_ns, failed=not arrived, at_fault=at_fault)
        if clone is None:
            return []
        self.context.unbook_copy(clone.target, clone.length_bytes, clone.started_ns)
        if arrived and not self.context.view.alive[clone.target]:
            # No replica on a dead server counts. If the server comes back, it reports this one with the others.
            self._try_later(clone, now_ns)
            return [
                Emit(
                    RepairFailed(
                        clone.chunk, self._get_name(clone.source), self._get_name(clone.target), "the target has died"
                    )
                )
            ]
        if arrived:
            return self._accept_clone(clone, reply, now_ns)
        reason = reply.reason if isinstance(reply, CloneFailed) else "no answer" if reply is None else "out of date"
        effects: list[Effect] = [
            Emit(RepairFailed(clone.chunk, self._get_name(clone.source), self._get_name(clone.target), reason))
        ]
        effects += self.context.discard_clone(clone.target, clone.chunk, reply, now_ns)
        if isinstance(reply, CloneFailed) and reply.is_disk_full:
            self.context.repair.groups.note_full_disk(clone.chunk, clone.target, clone.disk)
        if isinstance(reply, CloneFailed) and reply.source_damaged:
            effects += self._replicas.on_damage_found(clone.chunk, clone.source, self._get_name(clone.target), now_ns)
        self._try_later(clone, now_ns)
        return effects

    def _is_good(self, copy: Cloned) -> bool:
        """Whether the copy matches the chunk as it is now. The chunk may have changed since the clone command."""
        table = self.context.state.chunks
        if not table.knows(copy.chunk) or copy.version < int(table.versions[copy.chunk]):
            return False
        return not table.sealed[copy.chunk] or copy.length_bytes >= int(table.lengths[copy.chunk])

    def _accept_clone(self, clone: Clone, reply: Cloned, now_ns: int) -> list[Effect]:
        """Count the new replica unless it is surplus, and queue the chunk again if it still misses another."""
        context = self.context
        if context.locations.count_copies(clone.chunk) >= context.count_wanted(clone.chunk):
            # A server came back with its own replica meanwhile.
            return context.discard_clone(clone.target, clone.chunk, reply, now_ns)
        effects = self._replicas.on_replica_restored(clone.chunk, clone.target, now_ns)
        if not context.knows_reservation(clone.target, clone.started_ns, clone.dispatch_ns):
            context.view.used_bytes[clone.target] += reply.length_bytes
        if self._is_short(clone.chunk):
            context.repair.add([clone.chunk], now_ns, clone.queued_ns)
        repaired = Repair(
            chunk=clone.chunk,
            chunks=1,
            copies_left=clone.copies_left,
            source=self._get_name(clone.source),
            target=self._get_name(clone.target),
            size_bytes=reply.moved_bytes,
            queued_ns=clone.queued_ns,
            started_ns=clone.started_ns,
        )
        effects.append(Emit(repaired))
        if clone.reads is not None and context.stripes is not None:
            read_bytes = sum(length_bytes for ranges in clone.reads.values() for _, length_bytes in ranges)
            stripe, piece = context.stripes.table.place_of(clone.chunk)
            effects.append(
                Emit(PieceRebuilt(clone.chunk, stripe, piece, reply.length_bytes, len(clone.reads), read_bytes))
            )
            effects.append(Emit(SourceRead(rebuilds=1, size_bytes=clone.count_max_source_bytes())))
        return effects

    def _try_later(self, clone: Clone, now_ns: int) -> None:
        """Queue a failed repair again after a pause, or at once if one of its servers is known to be dead."""
        servers = (clone.target, *clone.helpers)
        if self.context.view.alive[list(servers)].all():
            due_ns = now_ns + self.context.config.repair.retry_after
            self._retries.append(_Retry(due_ns=due_ns, chunk=clone.chunk, queued_ns=clone.queued_ns, servers=servers))
        else:
            self.context.repair.add([clone.chunk], now_ns, clone.queued_ns)

    def _queue_retries(self, is_due: Callable[[_Retry], bool], now_ns: int) -> None:
        for retry in filter(is_due, self._retries):
            self.context.repair.add([retry.chunk], now_ns, retry.queued_ns)
        self._retries = [retry for retry in self._retries if not is_due(retry)]

    def _is_short(self, chunk: int) -> bool:
        context = self.context
        return context.state.chunks.knows(chunk) and context.locations.count_copies(chunk) < context.count_wanted(chunk)

    # Heartbeats and dead servers

    def _on_heartbeat(self, ticket: int, message: Heartbeat, now_ns: int) -> list[Effect]:
        known = message.server in self.context.registered
        self._note_space(message, now_ns)
        if known:
            self.context.detector.record_heartbeat(message.server, message.sent_ns, now_ns)
        return [Reply(ticket, HeartbeatSeen(known, self.context.incarnation, now_ns))]

    def _note_space(self, message: Heartbeat, now_ns: int) -> None:
        if message.server in self.context.registered:
            self.context.view.used_bytes[message.server] = message.used_bytes
            self.context.reported_ns[message.server] = now_ns
            self.context.view.capacity_bytes[message.server] = message.capacity_bytes
            self.context.view.stops_writes[message.server] = message.stops_all_writes
            self.context.note_disks(message.server, message.working_disks, message.failed_disks)

    def _declare_dead(self, server: int, now_ns: int) -> list[Effect]:
        if self.context.state.roster.is_out(server):
            # It was switched off on purpose, or has not been added yet.
            self.context.set_alive(server, is_alive=False)
            self.context.registered.pop(server, None)
            return []
        self._given_up[server] = None
        effects = self._replicas.on_server_dead(server, now_ns)
        self._queue_retries(lambda retry: server in retry.servers, now_ns)
        return effects

    def on_connection_closed(self, server: int, now_ns: int) -> list[Effect]:
        """Declare a server dead whose machine has closed its connection (``pangu.heartbeat.detects_exit``)."""
        if not self.context.detector.stop_watching(server):
            return []
        return self._advance(self._declare_dead(server, now_ns), now_ns)

    def record_contact(self, server: int, at_ns: int) -> None:
        """Record a heartbeat from ``server`` at ``at_ns`` that was not simulated as a message."""
        self.context.detector.record_contact(server, at_ns)

    def elide(self, server: int, elided: bool, now_ns: int) -> list[Effect]:
        """Stop (``elided=True``) or resume simulating the heartbeats of ``server`` as messages."""
        self.context.detector.elide(server, elided)
        self.context.reported_ns.pop(server, None)
        return [] if elided else self._advance([], now_ns)

    def adopt(self, used_bytes: Sequence[int], runs: Sequence[bool]) -> None:
        """Register every running server of a preloaded cluster without waiting for its chunk report."""
        view = self.context.view
        view.used_bytes[:] = used_bytes
        for server in range(view.count):
            if runs[server]:
                self.context.set_alive(server, is_alive=True)
                self.context.registered[server] = None
        self.context.settled = True

    def knows(self, report: Holdings) -> bool:
        """Return whether a periodic chunk report would leave the master's state unchanged."""
        return self._replicas.knows(report)

    # Requests that wait or are rejected

    def _handle_again(self, ticket: int, message: Any, now_ns: int) -> list[Effect]:
        """Handle a request that has waited for a chunk; it may have become invalid meanwhile."""
        try:
            return self._handle(ticket, message, now_ns)
        except NamespaceError as error:
            return self._reject(ticket, message, error)

    def _reject(self, ticket: int, message: Any, error: NamespaceError) -> list[Effect]:
        """Reject a request. The first outcome of a change goes into the retry cache."""
        token, retries = _get_token(message), self.context.state.retries
        reply = Reply(ticket, Failed(str(error), code=error.code))
        if not token or retries.knows(token):
            return [reply]
        return self.context.log(RequestRejected(token, str(error), error.code), reply)

    # Copies that are unconfirmed or left over

    def _on_drop_ended(self, server: int, requested: DropReplicas, reply: Any, now_ns: int) -> list[Effect]:
        if isinstance(reply, Done):
            self.context.orphans.forget(server, requested.chunks)
            return []
        if server not in self.context.registered:
            return []
        self.context.orphans.add(server, requested.chunks, now_ns)
        return self._advance([], now_ns)

    def _judge_orphan(self, server: int, chunk: int) -> str:
        context = self.context
        if server not in context.registered or server in context.locations.list_servers(chunk):
            return "forget"
        running = context.repair.slots.running.get(chunk)
        if (running is not None and running.target == server) or chunk in self._migration.moves:
            return "wait"
        if self._is_short(chunk) or (self._coder is not None and chunk in self._coder.list_incoming(server)):
            return "wait"
        return "drop"

    def _doubt(self, server: int, chunks: tuple[int, ...] | None = None) -> None:
        assert self._coder is not None, "the cell has no code"
        self._coder.doubt(server, chunks)
        self._stripe_writes.doubt(server, chunks)

    def _list_incoming(self, server: int) -> list[int]:
        moved = [running.move.chunk for running in self._migration.moves.list_running() if running.move.target == server]
        if self._coder is None:
            # The copy of a repair may count as soon as it is reported: it takes no other's place.
            return moved
        return [*self._coder.list_incoming(server), *self.context.repair.slots.list_incoming(server), *moved]

    # What the metrics read

    def list_open_repairs(self) -> Iterator[Unfinished]:
        """Yield the under-replicated chunks as unfinished repairs, grouped by start time.

        Chunks without a live replica are included, unless they are lost.
        """
        found = [*self._replicas.list_unavailable(), *self.context.repair.list_open_since()]
        found += ((retry.chunk, retry.queued_ns) for retry in self._retries)
        repairs: dict[int, int] = {}
        for chunk, since_ns in found:
            if self._is_short(chunk) and not self._replicas.is_lost(chunk):
                repairs[chunk] = min(since_ns, repairs.get(chunk, since_ns))
        for since_ns, chunks in Counter(repairs.values()).items():
            yield Unfinished(Repair.kind, "", "", since_ns, chunks)

    def get_repair_state(self) -> tuple[int, int]:
        """Return the number of running clones and the limit that holds back the queued repairs.

        See :attr:`.RepairScheduler.waits_for`.
        """
        running, waits_for = len(self.context.repair.slots.running), self.context.repair.waits_for
        if self._retries and not running and waits_for == repair_limits.NONE:
            is_full = self.context.repair.lacks_space(self._retries[0].chunk)
            return 0, repair_limits.DISK_SPACE if is_full else repair_limits.RETRIES
        return running, waits_for

    @property
    def moves(self) -> Moves:
        """The replica moves in progress."""
        return self._migration.moves

    def conclude_balancing(self) -> Sequence[Fact]:
        """Return the facts about the rebalancer for the end of the run."""
        return self._migration.conclude()

    def list_open_moves(self) -> Iterator[Unfinished]:
        """Yield the unfinished moves, hot-chunk copies and stripe encodings, each with its start time."""
        for moving in self._migration.moves.list_running():
            yield Unfinished(ReplicaMoved.kind, moving.reason, "", moving.started_ns, 1)
        for since_ns in self._hot.list_open_since():
            yield Unfinished(HotCopyMade.kind, "", "", since_ns, 1)
        for since_ns in self._coder.list_open_since() if self._coder is not None else ():
            yield Unfinished(StripeCoded.kind, "", "", since_ns, 1)

    def _get_name(self, server: int) -> str:
        return self.context.view.names[server]


def _get_token(message: object) -> str:
    """Return the idempotency token of a request; empty if it has none."""
    if isinstance(message, CreateLog | RecoverLog):
        return message.client
    return message.holder if isinstance(message, CreateBlocks | OpenBlocks) else getattr(message, "token", "")

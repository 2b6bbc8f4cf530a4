"""Ground truth: the actual contents of the disks, regardless of what Pangu's processes believe.

For probes, metrics and checks only.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import partial

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware.facts import (
    DiskDamaged,
    MachineCrashed,
    MachineRestarted,
    MachineSwitchedOff,
    MachineSwitchedOn,
)
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.names import join_names
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.client.acknowledged_writes import AcknowledgedFile, AcknowledgedWrites
from feitian_sim.pangu.content.extents import Extent, sum_extent_bytes
from feitian_sim.pangu.dataset import round_up
from feitian_sim.pangu.facts.core import (
    AcknowledgedFiles,
    ChunkStatus,
    Redundancy,
    RepairQueue,
    Shortage,
    Survival,
)
from feitian_sim.pangu.facts.moves import Balance, FullestDisk
from feitian_sim.pangu.facts.stripes import PieceDropped, Space
from feitian_sim.pangu.facts.trace import (
    AcknowledgedLoss,
    DamageSurveyed,
    ReplicaDropped,
    ReplicasStatus,
    SpaceStatus,
    parse_damaged_chunks,
)
from feitian_sim.pangu.master.chunk_table import ChunkTable, Counts, Locations
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.namespace import NamespaceError
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.master.trace import describe_tree
from feitian_sim.pangu.messages.stripes import NONE
from feitian_sim.pangu.observer.disk_use import DiskUse
from feitian_sim.pangu.observer.intact_count import ServerShare
from feitian_sim.pangu.observer.masters import Masters
from feitian_sim.pangu.observer.risk import RiskObserver
from feitian_sim.pangu.observer.shortfall import Shortfall
from feitian_sim.pangu.observer.stripe_truth import StripeOnDisks

Ints = npt.NDArray[np.int64]
_MachineFact = MachineCrashed | MachineRestarted | MachineSwitchedOff | MachineSwitchedOn


class GroundTruth:
    """Observes what the disks of one Pangu cluster actually hold, for metrics and checks."""

    def __init__(
        self,
        sim: Simulation,
        local_replicas: dict[int, LocalReplicas],
        masters: Masters,
        snapshot: Callable[[], MasterState],
        acknowledged: AcknowledgedWrites,
        disk_use: DiskUse,
        risk: RiskObserver,
        replicas: int,
        reports_space: bool = False,
    ) -> None:
        # Whether to publish the facts by which schemes of redundancy are compared.
        self._reports_space = reports_space
        self._sim = sim
        self._local_replicas = local_replicas
        self._masters = masters
        self._durable = DurableState(masters, snapshot)
        self._acknowledged = acknowledged
        self._disk_use = disk_use
        self._replicas = replicas
        self._risk = risk
        # The context of the active master, or of the last one while there is none.
        self._context: MasterContext | None = None
        # What the active master knows to be missing, and its locations.
        self._known_missing: tuple[Locations, Shortfall] | None = None
        # The capacity and use of the servers in the last sample, and what was published of them.
        self._balance: tuple[Ints, Ints, Balance] | None = None
        self._note_changes()
        self._damaged: dict[int, None] = {}
        if sim.facts.wants(DamageSurveyed):
            sim.facts.subscribe(DiskDamaged, self._note_damage)
        if sim.facts.wants(ReplicaDropped):
            for server, stored in local_replicas.items():
                stored.on_drop = partial(self._emit_dropped, server)
            sim.facts.subscribe(MachineSwitchedOff, self._emit_removed)

    def _note_changes(self) -> None:
        """Track the servers whose replicas or machine change, so that the others need no rescan."""
        index = {replicas.machine.name: server for server, replicas in self._local_replicas.items()}

        def note_machine(_time_ns: int, fact: _MachineFact) -> None:
            if fact.machine in index:
                self._risk.note(index[fact.machine])

        for server, local_replicas in self._local_replicas.items():
            local_replicas.store.on_change = partial(self._risk.note, server)
        for what in (MachineCrashed, MachineRestarted, MachineSwitchedOff, MachineSwitchedOn):
            self._sim.facts.subscribe(what, note_machine)

    def load(self) -> None:
        """Initialize from a dataset that was just placed, without scanning for its replicas."""
        self._risk.load()

    def count_intact_replicas(self, state: MasterState) -> Counts:
        """Return each chunk's number of undamaged, current replicas on servers that serve (:mod:`.risk`)."""
        return self._risk.count.count_replicas(state)

    def compute_shortfall(self) -> Shortfall:
        """The chunks that are under-replicated on servers that serve (:mod:`.risk`)."""
        return self._risk.count.refresh_shortfall(self.read_state())

    # Probes

    def sample(self) -> None:
        """Publish a sample of redundancy, repair queue length, missing replicas and disk use."""
        facts = self._sim.facts
        core = self._masters.core
        if facts.wants(Redundancy):
            self._sample_redundancy(self.read_state())
        if facts.wants(RepairQueue):
            repair = core.context.repair if core is not None else None
            queued = len(repair.queue.waiting) if repair is not None else 0
            self._sim.emit(RepairQueue(queued, len(repair.slots.running) if repair is not None else 0))
        if core is not None and core.context.settled and facts.wants(Shortage):
            self._sim.emit(Shortage(self._count_known_missing(core.context), core.context.missing_balance))
        self._context = self._context if core is None else core.context
        if self._context is not None and facts.wants(Balance):
            self._sample_balance(self._context)

    def _count_known_missing(self, context: MasterContext) -> int:
        locations, table = context.locations, context.state.chunks
        if self._known_missing is None or self._known_missing[0] is not locations:
            self._known_missing = locations, Shortfall(table, self._replicas)
        changed, locations.changed = locations.changed, []
        shortfall = self._known_missing[1]
        shortfall.update(locations.count_live(table.count), [changed] if changed else [])
        # The master's running total includes the replicas of empty chunks.
        return shortfall.missing + shortfall.empty_without_replica * self._replicas

    def _sample_balance(self, context: MasterContext) -> None:
        view = context.view
        members = view.alive & view.accepting & (view.capacity_bytes > 0)
        if not members.any():
            return
        capacity, used = view.capacity_bytes[members], self._disk_use.bytes[members]
        last = self._balance
        if last is None or not (np.array_equal(capacity, last[0]) and np.array_equal(used, last[1])):
            self._balance = last = capacity, used, Balance.of(used, capacity)
        self._sim.emit(last[2])

    def emit_fullest_disk(self) -> None:
        """Publish the fullest disk of the servers that the last master had in service."""
        if self._context is None or not self._sim.facts.wants(FullestDisk):
            return
        is_member = self._context.view.alive & self._context.view.accepting
        machines = (replicas.machine for server, replicas in self._local_replicas.items() if is_member[server])
        self._sim.emit(FullestDisk.of(disk for machine in machines for disk in machine.disks))

    def _sample_redundancy(self, state: MasterState) -> None:
        shortfall = self._risk.count.refresh_shortfall(state)
        for level, chunks in enumerate(shortfall.by_level):
            self._sim.emit(Redundancy(level, chunks))

    # What was acknowledged

    def account(self) -> None:
        """Publish, at the end of the run, whether all stored chunks and acknowledged writes have survived."""
        if self._sim.facts.wants(Survival):
            self._sim.emit(self.measure_survival())
        for broken in self._list_acknowledged_losses() if self._sim.facts.wants(AcknowledgedLoss) else ():
            self._sim.emit(broken)
        if self._sim.facts.wants(AcknowledgedFiles):
            self._sim.emit(self.count_acknowledged_files())
        if self._reports_space and self._sim.facts.wants(Space):
            self._sim.emit(self.measure_space())

    def measure_space(self) -> Space:
        """Return the logical size of the files and the raw bytes stored for them.

        A missing replica or erasure-coded fragment counts as stored.
        """
        state = self.read_state()
        table = state.chunks
        lengths = table.lengths.astype(np.int64) * table.are_complete()
        stored_bytes = int(
            np.sum(lengths * np.maximum(self.count_intact_replicas(state), table.count_wanted(self._replicas)))
        )
        lengths *= _mask_file_chunks(table)
        return Space(int(lengths.sum()), int(lengths[table.coded].sum()), stored_bytes)

    def measure_survival(self) -> Survival:
        """Count the lost and the under-replicated chunks; a replica on a server that does not serve is not lost."""
        state = self.read_state()
        shortfall = self._risk.count.refresh_shortfall(state)
        chunks = sum(shortfall.by_level) if state.chunks.stripes is None else int(_mask_file_chunks(state.chunks).sum())
        lost_open = self._count_lost_open_chunks(state.chunks)
        if not shortfall.unreadable:
            return Survival(chunks + lost_open, lost_open, lost_open + shortfall.under_replicated)
        replica_counts = self.count_intact_replicas(state).copy()
        for server, replicas in self._local_replicas.items():
            if not self._risk.is_serving(server):
                ServerShare(replicas).refresh(replica_counts, state, [], counts=True)
        everywhere = Shortfall(state.chunks, self._replicas)
        everywhere.update(replica_counts, [])
        return Survival(chunks + lost_open, lost_open + everywhere.unreadable, lost_open + shortfall.under_replicated)

    def _count_lost_open_chunks(self, table: ChunkTable) -> int:
        """Count the open or abandoned chunks whose acknowledged bytes no disk holds."""
        return len(
            {
                chunk
                for file in self._acknowledged.files
                for chunk, extents in file.chunks.items()
                if extents and chunk < table.count and not table.sealed[chunk] and not self._chunk_is_safe(chunk, extents)
            }
        )

    def read_state(self) -> MasterState:
        """Return the active master's state or, if no master is active, the state a new master would recover."""
        core = self._masters.core
        return core.context.state if core is not None else self._durable.recover_state()

    def count_acknowledged_files(self) -> AcknowledgedFiles:
        """Count the files whose acknowledged data is missing from the disks or from the durable log."""
        files = Counter(lost for lost, _ in {(broken.lost, broken.path) for broken in self._list_acknowledged_losses()})
        return AcknowledgedFiles(len(self._acknowledged.files), files["metadata"], files["bytes"])

    def _list_acknowledged_losses(self) -> Iterator[AcknowledgedLoss]:
        files = self._acknowledged.files
        if not files:
            return
        state = self._durable.recover_state()
        masters = join_names(server.disk.name for server in self._masters.servers), self._masters.core is not None
        for file in files:
            unlogged = _find_unlogged_chunks(state, file)
            if unlogged is None:
                yield AcknowledgedLoss(file.path, "metadata", "", False, *masters)
            unsafe = [chunk for chunk, extents in file.chunks.items() if not self._chunk_is_safe(chunk, extents)]
            for lost, chunks in (("metadata", unlogged or []), ("bytes", unsafe)):
                for chunk in chunks:
                    stripe = " ".join(map(str, _list_stripe_chunks(state.chunks, chunk)))
                    yield AcknowledgedLoss(file.path, lost, stripe, chunk in state.chunks.blocks, *masters)

    def _note_damage(self, _time_ns: int, fact: DiskDamaged) -> None:
        self._damaged.update(dict.fromkeys(parse_damaged_chunks(fact.what)))

    def emit_damage(self) -> None:
        """Publish for checkers where the good replicas of the chunks that faults have damaged are."""
        if not self._damaged:
            return
        state = self.read_state()
        table = state.chunks
        affected = {chunk: None for hit in self._damaged if table.knows(hit) for chunk in _list_stripe_chunks(table, hit)}
        files = [file for _, made in state.namespace.list_directories() for file in made]
        lines = []
        for path, chunks in (*files, *state.namespace.list_dataset_files(affected)):
            for chunk in filter(affected.__contains__, chunks):
                wanted = int(table.versions[chunk]), int(table.lengths[chunk]) if table.sealed[chunk] else 0
                good = [
                    replicas.machine.name
                    for server, replicas in self._local_replicas.items()
                    if _is_good(replicas, chunk, *wanted) and table.counts_on(chunk, server)
                ]
                lines.append(f"{join_names(good)}:{path}")
        self._sim.emit(DamageSurveyed("\n".join(lines)))

    def emit_chunks(self) -> None:
        """Publish for checkers which servers hold each sealed chunk."""
        core = self._masters.core
        if core is None or not self._sim.facts.wants(ChunkStatus):
            return
        context = core.context
        chunks = context.state.chunks
        living = sum(1 for replicas in self._local_replicas.values() if replicas.machine.up)
        promised = {chunk for file in self._acknowledged.files for chunk, extents in file.chunks.items() if extents}
        if chunks.stripes is not None:
            up = {server: replicas for server, replicas in self._local_replicas.items() if replicas.machine.up}
            for stripe in chunks.stripes.list_stripes(np.flatnonzero(chunks.present & chunks.coded).tolist()):
                on_disks = StripeOnDisks(chunks, stripe, up)
                blocked = context.repair.groups.count_blocked(chunks.stripes.list_members(stripe)[0])
                self._sim.emit(on_disks.as_fact(context.locations, context.view, context.per_machine, blocked))
        for chunk in np.flatnonzero(chunks.present & chunks.sealed & ~chunks.coded).tolist():
            if chunk in chunks.blocks and not chunks.blocks[chunk].servers and chunk not in promised:
                continue  # a random access file that no client has opened yet: its replicas are made then
            version, length_bytes = int(chunks.versions[chunk]), int(chunks.lengths[chunk])
            believed = [self._local_replicas[server].machine.name for server in context.locations.list_servers(chunk)]
            holders = [
                replicas.machine.name
                for server, replicas in self._local_replicas.items()
                if replicas.machine.up
                and _is_good(replicas, chunk, version, length_bytes)
                and chunks.counts_on(chunk, server)
            ]
            excluded = [
                replicas.machine.name
                for server, replicas in self._local_replicas.items()
                if not chunks.counts_on(chunk, server) and replicas.store.get(chunk) is not None
            ]
            reported = ChunkStatus(
                chunk=chunk,
                version=version,
                believed=join_names(believed),
                holders=join_names(holders),
                live_servers=living,
                promised=chunk in promised,
                alternatives=_find_alternatives(context, chunk, length_bytes),
                excluded=join_names(excluded),
                blocked=context.repair.groups.count_blocked(chunk),
            )
            self._sim.emit(reported)

    def emit_masters(self) -> None:
        """Publish for checkers the active master's state, and the orphaned replicas on the servers that it knows."""
        term, facts = self._masters.term, self._sim.facts
        if term is None or self._masters.machine is None or not facts.wants(ReplicasStatus):
            return
        context = term.core.context
        self._sim.emit(describe_tree(self._masters.machine.name, context.state, "in the end"))
        for server in context.registered:
            replicas = self._local_replicas[server]
            held = replicas.store.list_holdings()[0].tolist()
            coming = [*context.coming_to(server), *context.written_to(server)]
            orphans = [
                chunk for chunk in held if server not in context.locations.list_servers(chunk) and chunk not in coming
            ]
            # Of a chunk without a good replica the master keeps whatever is left. A deletion counts once it is durable.
            orphans = [
                chunk
                for chunk in orphans
                if context.locations.count_copies(chunk)
                or not (context.state.chunks.knows(chunk) or self._durable.recover_state().chunks.knows(chunk))
            ]
            if replicas.machine.up:
                every_ns = context.config.report_every if all(map(replicas.is_quarantined, orphans)) else 0
                self._sim.emit(ReplicasStatus(replicas.machine.name, len(held), " ".join(map(str, orphans)), every_ns))

    def emit_space(self) -> None:
        """Publish for checkers the space that each running server uses, and the size of its replicas."""
        if not self._sim.facts.wants(SpaceStatus):
            return
        for replicas in self._local_replicas.values():
            if replicas.machine.up:
                used_bytes = sum(disk.used_bytes for disk in replicas.machine.disks if not disk.failed)
                replica_bytes = int(round_up(replicas.store.list_holdings()[2], replicas.unit_bytes).sum())
                self._sim.emit(SpaceStatus(replicas.machine.name, used_bytes, replica_bytes))

    def _emit_removed(self, _time_ns: int, fact: MachineSwitchedOff) -> None:
        """Publish the replicas of a permanently switched-off machine as dropped."""
        for server, replicas in self._local_replicas.items():
            if replicas.machine.name == fact.machine:
                self._emit_dropped(server, replicas.store.list_holdings()[0])

    def _emit_dropped(self, server: int, chunks: Ints) -> None:
        state = self.read_state()
        for chunk in chunks.tolist():
            if self._local_replicas[server].store.get(chunk) is None:
                continue
            # For an open chunk its primary decides, and the master seals it with the replicas that are left.
            needed = state.chunks.knows(chunk) and bool(state.chunks.sealed[chunk])
            version = int(state.chunks.versions[chunk]) if needed else 0
            length_bytes = int(state.chunks.lengths[chunk]) if needed else 0
            good = [
                holder
                for holder, replicas in self._local_replicas.items()
                if _is_good(replicas, chunk, version, length_bytes) and state.chunks.counts_on(chunk, holder)
            ]
            others = sum(holder != server and not self._local_replicas[holder].machine.is_switched_off for holder in good)
            name = self._local_replicas[server].machine.name
            stripes = state.chunks.stripes if needed and state.chunks.is_coded(chunk) else None
            self._sim.emit(ReplicaDropped(name, chunk, needed and stripes is None, server in good, others))
            if stripes is not None and server in good and others:
                self._sim.emit(PieceDropped(name, chunk, False, 0))
            elif stripes is not None and server in good:
                rest = {
                    holder: replicas
                    for holder, replicas in self._local_replicas.items()
                    if not replicas.machine.is_switched_off
                }
                stripe, piece = stripes.place_of(chunk)
                missing = StripeOnDisks(state.chunks, stripe, rest).missing | 1 << piece
                self._sim.emit(PieceDropped(name, chunk, True, missing.bit_count()))

    def _chunk_is_safe(self, chunk: int, promised: Sequence[Extent]) -> bool:
        for server in self._list_likely_holders(chunk):
            found = self._local_replicas[server].store.get(chunk)
            if found is not None and found.sound:
                held = dict.fromkeys(found.extents)
                if all(extent in held for extent in promised):
                    return True
        table = self._durable.recover_state().chunks
        if table.stripes is None or not table.is_coded(chunk):
            return False
        stripe, piece = table.stripes.place_of(chunk)
        held = dict.fromkeys(StripeOnDisks(table, stripe, self._local_replicas).rebuild(piece) or ())
        return all(extent in held for extent in promised)

    def _list_likely_holders(self, chunk: int) -> Iterator[int]:
        core = self._masters.core
        if core is not None:
            yield from core.context.locations.list_servers(chunk)
        yield from self._local_replicas


class DurableState:
    """Computes the state that a new master would recover: the snapshot plus the records on a quorum of disks."""

    def __init__(self, masters: Masters, snapshot: Callable[[], MasterState]) -> None:
        self._masters = masters
        self._snapshot = snapshot
        # Created lazily: the dataset is loaded after this object is made.
        self._known: MasterState | None = None

    def recover_state(self) -> MasterState:
        """Return the state after applying the committed records that are still on a quorum of disks."""
        records = self._masters.list_durable_records()
        if self._known is None or len(records) < self._known.records_applied:
            # The first time, or the disks of the log have failed.
            self._known = self._snapshot()
        for record in records[self._known.records_applied :]:
            self._known.apply(record)
        return self._known


def _mask_file_chunks(table: ChunkTable) -> npt.NDArray[np.bool_]:
    """Return a mask of the sealed chunks that belong to a file."""
    found = table.are_complete()
    if table.stripes is not None:
        found[table.stripes.list_without_file()] = False
    return found


def _is_good(replicas: LocalReplicas, chunk: int, version: int, length_bytes: int) -> bool:
    replica = replicas.store.get(chunk)
    return replica is not None and replicas.is_intact(chunk, version) and replica.length_bytes >= length_bytes


def _list_stripe_chunks(table: ChunkTable, chunk: int) -> list[int]:
    """Return the chunks of the stripe of a coded chunk; for any other chunk, only itself."""
    if table.stripes is None or not table.knows(chunk) or not table.is_coded(chunk):
        return [chunk]
    return [member for member in table.stripes.list_members(table.stripes.place_of(chunk)[0]) if member != NONE]


def _find_unlogged_chunks(state: MasterState, file: AcknowledgedFile) -> list[int] | None:
    """Return the file's acknowledged chunks that the masters' log lacks; None if it lacks the file."""
    try:
        chunks = dict.fromkeys(state.namespace.list_chunks(file.path))
    except NamespaceError:
        return None
    # A log chunk that was sealed too short has lost its last records, even if a disk still holds them.
    table, is_log = state.chunks, state.namespace.get_kind(file.path) == "log"
    return [
        chunk
        for chunk, extents in file.chunks.items()
        if chunk not in chunks or (is_log and table.sealed[chunk] and sum_extent_bytes(extents) > table.lengths[chunk])
    ]


def _find_alternatives(context: MasterContext, chunk: int, length_bytes: int) -> str:
    """Return the ``alternatives`` field of :class:`ChunkStatus`: servers that could fix the chunk's placement."""
    view, servers = context.view, context.locations.list_servers(chunk)
    policy = context.get_policy(chunk) if chunk in context.state.chunks.blocks else context.policy
    if not servers or policy.satisfied(view, servers):
        return ""
    free = np.flatnonzero(view.find_copy_targets(servers, length_bytes))
    if policy.rule is not None and policy.rule.home is not None:
        free = free[view.zone[free] == policy.rule.home]
    elsewhere = free[~np.isin(view.rack[free], view.rack[list(servers)])].tolist()
    if len(np.unique(view.rack[view.capacity_bytes > 0])) < len(servers):
        # A policy that wants a rack for each replica cannot keep its rule in this cluster, and promises nothing.
        elsewhere = [server for server in elsewhere if policy.satisfied(view, [*servers[1:], server])]
    return join_names(view.names[server] for server in elsewhere)

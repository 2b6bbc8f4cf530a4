"""State shared by the components of the master.

It holds the replicated state and the volatile state: replica locations, the view of the servers, leases, the repair queue
and the failure detector. Each component (files, chunks, replicas) is a class that works on one :class:`MasterContext`.
"""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field

import numpy as np

from feitian_sim.pangu.columns import Column
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.master.chunk_table import Counts, Ints, Locations
from feitian_sim.pangu.master.effects import Effect, Log, Send
from feitian_sim.pangu.master.leases import Leases
from feitian_sim.pangu.master.log_records import Record
from feitian_sim.pangu.master.orphaned_replicas import OrphanedReplicas
from feitian_sim.pangu.master.repair.scheduler import RepairScheduler
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.master.stripe_locations import StripeLocations
from feitian_sim.pangu.messages.master import FINAL_VERSION, Cloned, DropReplicas
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import DISKS_FULL
from feitian_sim.pangu.recovery.inactive_groups import InactiveGroups, can_block_writes
from feitian_sim.runtime.failure_detector import FailureDetector


@dataclass(slots=True)
class MasterContext:
    """The state of one master incarnation. Only ``state`` is durable; the next master rebuilds the rest."""

    config: PanguConfig
    #: The replicated state. Only :meth:`log` changes it, so it always reflects all records logged, chosen or not.
    state: MasterState
    #: Replicas that count: of the chunk's version and, once it is sealed, of its whole length, as far as servers
    #: reported.
    locations: Locations
    #: ``view.alive`` is true for exactly the servers in ``registered``.
    view: ClusterView
    policy: PlacementPolicy
    #: At most one lease for a chunk. Its version is durable before the lease is granted.
    leases: Leases
    #: A chunk waits for repair or is being cloned, never both.
    repair: RepairScheduler
    detector: FailureDetector
    #: The epoch of this master, larger than that of every earlier master. Every command carries it, and chunk servers
    #: reject commands with an epoch lower than the highest they have seen.
    incarnation: int
    #: The policy's second instance, which places stripes; without a code, the first.
    stripe_policy: PlacementPolicy
    #: The locations by stripe; None without a code.
    stripes: StripeLocations | None
    #: With ``pangu.client.via_primary`` and replicas: the servers on which each chunk of the dataset was placed.
    dataset_servers: Column | None = None
    #: The chunks that a server was commanded to store, and that count only when it has answered.
    coming_to: Callable[[int], list[int]] = lambda _: []
    #: The pieces of uncommitted stripes that clients may have stored on a server.
    written_to: Callable[[int], Collection[int]] = lambda _: ()
    #: Called with a server that may have lost data, and with the affected chunks if they are known.
    doubt: Callable[..., object] = lambda *_: None
    #: Called with each placement, for observers: its cause (write, coding, repair or move), the chunk, the servers and
    #: those that were avoided. The servers of a repair are its target; of a move, its target and its source.
    on_placed: Callable[[str, int, Sequence[int], Collection[int]], object] = lambda *_: None
    #: Whether a replica of the chunk is being moved.
    is_moving: Callable[[int], bool] = lambda _: False
    #: Servers that have registered with this incarnation and were not declared dead since.
    registered: dict[int, None] = field(default_factory=dict)
    #: When each server last reported its use in a heartbeat, and when all with elided heartbeats did.
    reported_ns: dict[int, int] = field(default_factory=dict)
    all_reported_ns: int = 0
    #: Servers that were added and have not registered yet.
    joining: dict[int, None] = field(default_factory=dict)
    #: By new chunk: servers that were commanded to create its replica and have not answered yet.
    making: dict[int, dict[int, None]] = field(default_factory=dict)
    #: Whether the replicas of a chunk of a random access file are just taking a new version.
    is_opening: Callable[[int], bool] = lambda _: False
    #: Whether every server has registered with this incarnation or was given up. It never becomes false again. Before,
    #: a replica that no server reported is unknown, not missing, and nothing is repaired or moved.
    settled: bool = False
    #: By server that is being decommissioned: tickets of the requests that wait for its end.
    awaited: dict[int, list[int]] = field(default_factory=dict)
    #: Running balance of missing replicas, valid once ``settled``: those found missing, less those that were restored,
    #: came back or were deleted. Observers compare it with ``locations``; :mod:`.blocked_writes` skips a scan if it is 0.
    missing_balance: int = 0
    orphans: OrphanedReplicas = field(init=False)
    #: By whether they hold stripes; empty if writes never wait for their location.
    inactive_groups: dict[bool, InactiveGroups] = field(default_factory=dict)

    def __post_init__(self) -> None:
        # By then a server that did not answer because it is dead has been declared dead.
        beat = self.config.heartbeat
        self.orphans = OrphanedReplicas(beat.timeout + 2 * beat.scan)
        if can_block_writes(self.policy, self.config):
            pieces = self.config.active_pieces
            delay_ns = self.config.repair.delay
            self.inactive_groups[False] = InactiveGroups(self.policy, self.view, self.config.min_replicas, delay_ns)
            self.inactive_groups[True] = InactiveGroups(self.stripe_policy, self.view, pieces, delay_ns)

    @property
    def replicas(self) -> int:
        """The target number of replicas of a chunk that is not erasure-coded."""
        return self.config.replicas

    def count_wanted(self, chunk: int) -> int:
        """Return the target number of copies of a chunk: 1 if it is erasure-coded, else the replica count."""
        return 1 if self.state.chunks.is_coded(chunk) else self.config.replicas

    def count_missing(self, chunks: slice | Ints = slice(None)) -> Counts:
        """Return the number of missing copies of each of ``chunks``; negative for a chunk with surplus copies."""
        table = self.state.chunks
        missing: Counts = (
            table.count_wanted(self.config.replicas, chunks) - self.locations.count_live(table.count)[chunks]
        )
        return missing

    def sum_missing_replicas(self, chunks: slice | Ints = slice(None)) -> int:
        """Return the total number of missing replicas of ``chunks``, counting only sealed chunks still in use."""
        return int(self.count_missing(chunks).clip(min=0)[self.state.chunks.are_complete(chunks)].sum())

    def count_allocated(self, servers: Sequence[int], length_bytes: int) -> None:
        """Add a new replica to the use of each server, until its next heartbeat reports the space that it has reserved.

        Otherwise all writers between two heartbeats would crowd onto the servers that were emptiest at the first.
        """
        for server in servers:
            self.view.used_bytes[server] += self._round_to_units(length_bytes)

    def _count_freed(self, servers: Sequence[int], length_bytes: int) -> None:
        for server in servers:
            self.view.used_bytes[server] = max(0, self.view.used_bytes[server] - self._round_to_units(length_bytes))

    def _round_to_units(self, length_bytes: int) -> int:
        return length_bytes + -length_bytes % self.config.allocation_unit

    def book_copy(self, target: int, length_bytes: int) -> None:
        """Count a copy that starts in its target's fill, so that the next ones do not crowd onto the emptiest server."""
        self.count_allocated((target,), length_bytes)

    def is_booked(self, target: int, started_ns: int) -> bool:
        """Return whether no report of the target has replaced what :meth:`book_copy` added at that time."""
        return self.reported_ns.get(target, self.all_reported_ns) <= started_ns

    def unbook_copy(self, target: int, length_bytes: int, started_ns: int) -> None:
        """Undo :meth:`book_copy` for a copy that has ended."""
        if self.is_booked(target, started_ns):
            self._count_freed((target,), length_bytes)

    def knows_reservation(self, target: int, started_ns: int, dispatch_ns: int) -> bool:
        """Whether the target's use in the view includes the space that it reserved for a copy started at that time.

        ``dispatch_ns``: the time until the command of the copy was sent.
        """
        sent_ns = started_ns + dispatch_ns
        return self.reported_ns.get(target, self.all_reported_ns) > sent_ns

    def list_replicas(self, chunk: int) -> tuple[int, ...]:
        """Return the servers with a good replica. With ``pangu.client.via_primary``, the primary is the first.

        The order follows from the replicated state, and not from the servers' reports, so every master names the same
        primary: by the placement group, or else by the order of the placement.
        """
        servers = self.locations.list_servers(chunk)
        if not self.config.client.via_primary or len(servers) < 2:
            return servers
        if (ordered := self.repair.groups.order_replicas(chunk, servers)) is not None:
            return ordered
        first = self._list_first_servers(chunk)
        # Later replicas take the positions of the lost ones. The rotation favours no server.
        later = sorted(set(servers).difference(first), key=lambda server: (server - chunk) % self.view.count)
        kept = [server if server in servers else later.pop() for server in first if server in servers or later]
        return (*kept, *later)

    def list_replicas_of(self, chunks: Sequence[int]) -> list[tuple[int, ...]]:
        """As :meth:`list_replicas`, for each of ``chunks``."""
        if self.config.client.via_primary:
            return list(map(self.list_replicas, chunks))
        return self.locations.list_servers_by_chunk(chunks)

    def _list_first_servers(self, chunk: int) -> Sequence[int]:
        table = self.state.chunks
        if chunk in table.blocks:
            return table.blocks[chunk].servers
        if self.dataset_servers is not None and chunk < len(self.dataset_servers):
            return tuple(self.dataset_servers[chunk].tolist())
        return table.first_servers.get(chunk, ())

    def list_holders(self, chunk: int) -> tuple[int, ...]:
        """Return the servers that hold the chunk or, if it is erasure-coded, any fragment of its stripe."""
        if self.stripes is not None and self.state.chunks.is_coded(chunk):
            return self.stripes.list_servers(chunk)
        return self.locations.list_servers(chunk)

    def list_members(self, chunk: int) -> list[int]:
        """Return the chunks of the chunk's stripe; for a replicated chunk, only itself."""
        return (
            self.stripes.list_members(chunk)
            if self.stripes is not None and self.state.chunks.is_coded(chunk)
            else [chunk]
        )

    def is_copied(self, chunk: int) -> bool:
        """Whether the chunk is being repaired or moved; under a spread rule, whether any piece of its stripe is."""
        members = [chunk] if self.get_policy(chunk).rule is None else self.list_members(chunk)
        return any(member in self.repair.slots.running or self.is_moving(member) for member in members)

    @property
    def per_machine(self) -> int:
        """The most pieces of a stripe that the spread rule allows on one machine."""
        rule = self.stripe_policy.rule
        return 1 if rule is None else rule.machine

    def get_inactive_groups(self, *, of_stripes: bool) -> InactiveGroups | None:
        """Return the inactive groups of stripes, or of replicated chunks; None if writes never wait for their group."""
        return self.inactive_groups.get(of_stripes)

    def explain_stopped_writes(self) -> str:
        """Return why no chunk is created now, if a full disk of a live server stops all writes; otherwise ""."""
        view = self.view
        if not self.config.full_at.stops_all_writes or not len(full := np.flatnonzero(view.stops_writes & view.alive)):
            return ""
        return f"{DISKS_FULL}: a disk of {view.names[full[0]]} has reached pangu.full_at.writes, which stops all writes"

    def note_disks(self, server: int, working: int, failed: tuple[int, ...]) -> None:
        """Record a server's disks. The number of working ones matters only if pieces share machines."""
        self.repair.groups.note_failed_disks(server, failed)
        if self.per_machine > 1:
            self.view.disks[server] = working
            self.repair.note_servers()

    def set_alive(self, server: int, *, is_alive: bool) -> None:
        """Record whether a server is alive."""
        self.view.alive[server] = is_alive
        self.repair.note_servers()

    def avoid_in_repair(self, chunk: int, servers: Collection[int]) -> None:
        """Let the repair of a chunk avoid the servers that have just failed a write of the chunk.

        These servers may count as alive for long. A copy to one of them would fail, and delay the repair. A backfill has
        no choice of its target.
        """
        if servers and not self.get_policy(chunk).backfills:
            self.repair.failures.avoid(chunk, servers)

    def get_policy(self, chunk: int) -> PlacementPolicy:
        """Return the placement policy for the chunk (:meth:`.ChunkView.get_policy`)."""
        return self.repair.chunks.get_policy(chunk)

    @property
    def all_registered(self) -> bool:
        """Whether every server that is in service has registered."""
        return len(self.registered) >= self.view.count - self.state.roster.out_count

    def log(self, record: Record, *then: Effect) -> list[Effect]:
        """Apply and log a record, and drop the replicas of any chunks that it removes.

        The effects in ``then`` run once the record is durable.
        """
        removed = self.state.apply(record)
        effects: list[Effect] = [Log(record, then)]
        if removed and self.missing_balance:
            chunks = np.array(removed, dtype=np.int64)
            self.missing_balance -= int(
                self.count_missing(chunks).clip(min=0)[self.state.chunks.were_placed(chunks)].sum()
            )
        for chunk in removed:
            self.leases.end(chunk)
            servers = self.locations.forget(chunk)
            self._count_freed(servers, int(self.state.chunks.lengths[chunk]))
            effects.extend(self.drop(server, (chunk,)) for server in servers)
        return effects

    def drop(self, server: int, chunks: tuple[int, ...]) -> Send:
        """Return a command for ``server`` to drop its replicas of ``chunks``.

        A lost command is retried (:mod:`.orphaned_replicas`).
        """
        self.doubt(server, chunks)
        versions = tuple(map(self._get_version_to_drop, chunks))
        return Send(server, DropReplicas(chunks, versions, self.incarnation), self.config.client.call_deadline)

    def _get_version_to_drop(self, chunk: int) -> int:
        """Return the highest version of a chunk that a drop command issued now applies to.

        The logged version would not do for a sealed chunk: its replicas may have the unlogged one that sealed it.
        """
        table = self.state.chunks
        can_change = table.knows(chunk) and (chunk in table.blocks or not table.sealed[chunk])
        return table.get_version(chunk) if can_change else FINAL_VERSION

    def discard_clone(self, server: int, chunk: int, reply: object, now_ns: int) -> list[Effect]:
        """Clean up after a clone that produced no usable replica; ``reply`` is None if there was no answer.

        If the copy was made anyway, it is dropped. If there was no answer, the copy may exist and is recorded as an
        orphan. Nothing is done if the server has meanwhile reported a valid replica.
        """
        if self.state.chunks.knows(chunk) and server in self.locations.list_servers(chunk):
            return []
        if isinstance(reply, Cloned):
            return [self.drop(server, (chunk,))]
        if reply is None:
            self.orphans.add(server, (chunk,), now_ns)
        return []

"""The initial layout of a batched run: the dataset, placed by the placement policy in large batches.

Files are generated and placed with the same random streams as in the explicit (message-level) model, so a dataset that
fits in one batch gets the same disks in both models. The namespace is not stored, only the number of files.
"""

from collections.abc import Iterator
from copy import deepcopy
from dataclasses import dataclass

import numpy as np

from feitian_sim.hardware import DataCenter
from feitian_sim.kernel import ScenarioError, SimulatedError, Simulation, Stream
from feitian_sim.pangu.batched.arrays import Column, Ints, Numbers
from feitian_sim.pangu.batched.table import index_loops
from feitian_sim.pangu.batched.table.group_table import MAX_GROUPS, GroupTable
from feitian_sim.pangu.batched.table.weights import ROWS_PER_DISK, ROWS_PER_GROUP, fit_to_groups
from feitian_sim.pangu.config.cell import DatasetConfig, PanguConfig
from feitian_sim.pangu.dataset import choose_disks, choose_servers, cut, explain_overfull, prepare, round_up
from feitian_sim.pangu.placement.cell import CellPlacement
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.disks import compute_boundaries
from feitian_sim.pangu.placement.fixed_groups import FixedGroupsPlacement
from feitian_sim.pangu.placement.initial_fill import deal_to_groups, weigh_groups_by_fill
from feitian_sim.pangu.placement.node_group import NodeGroupPlacement
from feitian_sim.pangu.placement.policy import PlacementPolicy
from feitian_sim.pangu.placement.wrapper import PlacementWrapper
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.pangu.risk import layout as surveyed_layout

#: Pieces that are placed in one step, and files that are drawn in one.
_BLOCK = 3 << 20
_PLACING_METHODS = ("place", "place_many", "next_server", "chooser", "satisfied", "satisfied_many")


@dataclass(frozen=True, slots=True)
class Layout:
    """A placed dataset. ``view``: the servers' state before the dataset was placed."""

    table: GroupTable
    view: ClusterView
    policy: PlacementPolicy
    files: int
    chunks: int
    data_bytes: int
    #: An unused copy of the random stream from which the files were drawn.
    file_stream: Stream
    #: The real chunks or stripes for which each row stands (:mod:`.weights`). ``files`` and ``chunks`` are real counts.
    weight: int = 1
    #: Whether weighted rows were dealt to copysets, so that servers differ only as much as with the real chunks.
    has_real_scatter: bool = False

    def redraw_file_sizes(self, config: PanguConfig) -> Ints:
        """Draw the sizes of the table's files again, in bytes: int64[files / weight]."""
        parts = _draw_file_sizes(deepcopy(self.file_stream), config.dataset, self.weight) if config.dataset else ()
        return np.concatenate([np.zeros(0, dtype=np.int64), *parts])

    def estimate_real_sizes(self, config: PanguConfig, sizes: Ints) -> tuple[int, Ints]:
        """Return the number of real files and a sample of their sizes, given the ``sizes`` of the table's files.

        The table's last file is cut short. With weights it would stand for many short files that the dataset lacks.
        """
        if self.weight == 1 or config.dataset is None:
            return len(sizes), sizes
        complete = sizes[:-1] if len(sizes) > 1 else np.array([config.dataset.file_size.compute_mean()], dtype=np.int64)
        return max(1, round(config.dataset.bytes * len(complete) / int(complete.sum()))), complete

    @property
    def scheme(self) -> Redundancy:
        """The redundancy scheme."""
        return self.table.scheme

    @property
    def disks(self) -> Column:
        """The disk number of each replica or fragment; shape [chunks or stripes, width]."""
        return self.table.arrays.disks

    @property
    def server_of(self) -> Numbers:
        """The server of each disk: int32[disks]."""
        return self.table.arrays.server_of[:-1]

    @property
    def lengths(self) -> Column:
        """Data chunk sizes in bytes, [chunks or stripes, k]; 0 pads the last stripe. Parity size is the row max."""
        return self.table.arrays.lengths

    @property
    def held(self) -> Ints:
        """The number of replicas or erasure-coded fragments on each disk."""
        return self.table.arrays.held[:-1]

    @property
    def used_bytes(self) -> Ints:
        """Bytes on each disk."""
        return self.table.arrays.used_bytes[:-1]

    def build_server_table(self) -> Numbers:
        """Return a new array with the server of each replica or fragment: int32[chunks or stripes, width]."""
        servers = np.empty(self.disks.shape, dtype=np.int32)
        for block in surveyed_layout.split_into_blocks(len(servers)):
            for piece, disks in enumerate(self.disks[block].T):
                servers[block, piece] = self.server_of.take(disks)
        return servers

    def list_rows(self, config: PanguConfig, *, is_by_disk: bool = False) -> surveyed_layout.Layout:
        """Return the rows of servers, or of disks, as the risk engine takes them. No run may have changed the table."""
        return surveyed_layout.Layout(
            view=self.view,
            scheme=self.scheme,
            rows=self.disks if is_by_disk else self.build_server_table(),
            lengths=self.lengths,
            weight=self.weight,
            unit_bytes=config.allocation_unit,
            is_by_disk=is_by_disk,
        )


def lay_out_table(
    sim: Simulation, datacenter: DataCenter, policy: PlacementPolicy, config: PanguConfig, weight: int = 1
) -> Layout:
    """Place the dataset on the machines that are up, in rows of ``weight`` or, for placement groups, a little less.

    Raises :class:`ScenarioError` when it cannot be placed.
    """
    machines = datacenter.machines
    scheme = config.scheme
    view = ClusterView.of(machines)
    view.alive[:] = [machine.up for machine in machines]
    view.joins_later[:] = ~view.alive
    view.copy_limit = config.full_at.copies
    prepare(sim, view, policy, scheme)
    groups = policy.disk_groups(view) if weight > 1 else None
    weight = weight if groups is None else fit_to_groups(config, weight, len(groups))
    file_stream = deepcopy(sim.stream("pangu.dataset"))
    files, chunks, lengths = _draw_files(sim.stream("pangu.dataset"), config, weight)
    shares_servers = policy.rule is not None and policy.rule.machine > 1
    table = GroupTable.empty(scheme, np.r_[0, np.cumsum(view.disks)].astype(np.int32), lengths, shares_servers, weight)
    table.arrays.counts.allocation_unit_bytes = config.allocation_unit
    table.arrays.counts.active_pieces = config.active_pieces
    # The table has its own copy, and the index is about to take gigabytes.
    del lengths
    try:
        stream = sim.stream("pangu.placement", "dataset")
        has_real_scatter = _place(table, datacenter, view.copy(), policy, config, stream, weight)
    except SimulatedError as error:
        needed_pieces = ROWS_PER_DISK * int(view.disks.sum())
        if weight > 1 and config.max_pieces and config.max_pieces < needed_pieces:
            raise ScenarioError(
                f"pangu.max_pieces: with {config.max_pieces:,}, each row of the table stands for {weight:,} chunks or "
                f"stripes, and such rows do not fit on the disks; raise it to {needed_pieces:,}, or remove it"
            ) from error
        raise ScenarioError(f"the dataset cannot be placed: {error}") from error
    data_bytes = config.dataset.bytes if config.dataset else 0
    return Layout(table, view, policy, weight * files, weight * chunks, data_bytes, file_stream, weight, has_real_scatter)


def _draw_files(stream: Stream, config: PanguConfig, weight: int) -> tuple[int, int, Column]:
    """Generate random files; return the file count, chunk count and chunk lengths (a row per stripe)."""
    kind = np.uint32 if config.chunk_size < 1 << 32 else np.int64
    files = 0
    parts = [np.zeros(0, dtype=kind)]
    for sizes in _draw_file_sizes(stream, config.dataset, weight) if config.dataset else ():
        files += len(sizes)
        parts.append(cut(sizes, config.chunk_size, config.stripe_chunks).lengths.astype(kind))
    chunks = sum(map(len, parts))
    k = config.scheme.data_count
    if chunks > MAX_GROUPS * k:
        raise ScenarioError(f"the dataset has {chunks:,} chunks, and at most {MAX_GROUPS * k:,} can be simulated")
    return files, chunks, np.concatenate([*parts, np.zeros(-chunks % k, dtype=kind)]).reshape(-1, k)


def _draw_file_sizes(stream: Stream, config: DatasetConfig, weight: int) -> Iterator[Ints]:
    """Yield random file sizes in batches; the last is shortened so they sum to the dataset over ``weight``."""
    missing = -(-config.bytes // weight)
    while missing > 0:
        count = min(_BLOCK, int(missing / max(config.file_size.compute_mean(), 1.0) * 1.05) + 16)
        sizes = np.maximum(config.file_size.draw_samples(stream, count), 1)
        sizes = sizes[: int(np.searchsorted(np.cumsum(sizes), missing)) + 1]
        missing -= int(sizes.sum())
        sizes[-1] += min(missing, 0)
        yield sizes


def _deal_in_turn(policy: PlacementPolicy, view: ClusterView, sizes: Ints, first: int) -> Numbers | None:
    """Return the disks of rows from ``first`` on, [rows, width], if placement groups take them in turn and have room.

    Real chunks are so many that the groups get equal shares; rows that are drawn at random would not give them.
    """
    groups = policy.disk_groups(view)
    if groups is None or groups.min() < 0 or weigh_groups_by_fill(policy, view) is not None:
        return None
    disks: Numbers = groups[np.arange(first, first + len(sizes)) % len(groups)]
    return disks if _has_room(view, view.disk_list.server[disks], sizes) else None


def find_copyset_policy(policy: PlacementPolicy) -> FixedGroupsPlacement | None:
    """Return ``policy``, or the one inside its spread rule, if built-in code places its new chunks on copysets."""
    if policy.rule is not None and isinstance(policy, PlacementWrapper):
        policy = policy.inner
    if isinstance(policy, FixedGroupsPlacement) and policy.overridden.isdisjoint(_PLACING_METHODS):
        return policy
    return None


def _deal_to_copysets(
    policy: PlacementPolicy, view: ClusterView, sizes: Ints, weight: int, stream: Stream
) -> Numbers | None:
    """Return the servers of weighted rows, [rows, width], if a built-in policy has copysets that have room for them.

    One in ``weight`` rows is drawn at random, which scatters the shares as much as chance scatters those of real chunks.
    """
    rule = policy.rule
    copyset_policy = find_copyset_policy(policy)
    if copyset_policy is None:
        return None
    sets, shares = copyset_policy.list_shares(view)
    if not len(sets) or len(sizes) < ROWS_PER_GROUP * len(sets):
        return None
    if rule is not None and not rule.holds(view, sets).all():
        return None
    is_drawn = np.arange(len(sizes)) % weight == 0
    servers = np.empty((len(sizes), sets.shape[1]), dtype=np.int32)
    servers[is_drawn] = copyset_policy.draw_sets(view, view.alive, int(is_drawn.sum()), stream)
    servers[~is_drawn] = deal_to_groups(sets.astype(np.int32), shares, sizes[~is_drawn])
    if not _has_room(view, servers, sizes):
        return None
    return copyset_policy.shuffle_members(servers.astype(np.int64), stream).astype(np.int32)


def _deal_to_pairs(
    policy: PlacementPolicy, view: ClusterView, sizes: Ints, weight: int, stream: Stream
) -> Numbers | None:
    """As :func:`_deal_to_copysets`, for two replicas under a policy that gives each server a few equally likely partners.

    A copy then has only one source, so a repair would wait for the partner to which chance has given the most rows.
    """
    if not isinstance(policy, NodeGroupPlacement | CellPlacement) or not policy.overridden.isdisjoint(_PLACING_METHODS):
        return None
    free = view.candidates((), int(sizes.max()))
    pairs = policy.list_pairs(free, max_count=len(sizes) // ROWS_PER_GROUP) if len(free) else None
    if pairs is None:
        return None
    pairs = pairs[policy.satisfied_many(view, pairs) & np.isin(pairs[:, 1], free)]
    partner_counts = np.bincount(pairs[:, 0], minlength=view.count)
    if not partner_counts[free].all():
        return None
    shares = 1 / (len(free) * partner_counts[pairs[:, 0]])
    is_drawn = np.arange(len(sizes)) % weight == 0
    servers = np.empty((len(sizes), 2), dtype=np.int32)
    servers[is_drawn] = pairs[np.searchsorted(np.cumsum(shares)[:-1], stream.uniforms(int(is_drawn.sum())))]
    servers[~is_drawn] = deal_to_groups(pairs.astype(np.int32), shares, sizes[~is_drawn])
    return servers if _has_room(view, servers, sizes) else None


def _has_room(view: ClusterView, servers: Ints | Numbers, sizes: Ints) -> bool:
    """Return whether the ``servers``, [rows, width], have room for pieces of these ``sizes``, [rows]."""
    added_bytes = np.bincount(servers.ravel(), np.repeat(sizes, servers.shape[1]), view.count)
    return bool((view.used_bytes + added_bytes <= view.capacity_bytes).all())


def _place(
    table: GroupTable,
    datacenter: DataCenter,
    view: ClusterView,
    policy: PlacementPolicy,
    config: PanguConfig,
    stream: Stream,
    weight: int,
) -> bool:
    """Place all rows of ``table`` on disks, and return :attr:`Layout.has_real_scatter`.

    Raises SimulatedError if there is no room.
    """
    has_real_scatter = weight > 1
    sizes = [[disk.capacity_bytes for disk in machine.disks] for machine in datacenter.machines]
    room_bytes = np.array([size for of_server in sizes for size in of_server], dtype=np.int64)
    ends = np.concatenate([compute_boundaries(of_server) for of_server in sizes])
    dealt = np.zeros(view.count, dtype=np.int64)
    width = table.scheme.width
    for first in range(0, len(table), _BLOCK // width):
        longest = table.arrays.lengths[first : first + _BLOCK // width].max(axis=1).astype(np.int64)
        if weight > 1:
            longest = weight * round_up(longest, config.allocation_unit)
        given: Numbers | None
        on_copysets = _deal_to_copysets(policy, view, longest, weight, stream) if weight > 1 else None
        if on_copysets is None and weight > 1 and width == 2:
            on_copysets = _deal_to_pairs(policy, view, longest, weight, stream)
        has_real_scatter &= on_copysets is not None
        if on_copysets is not None:
            servers = on_copysets
            given = choose_disks(policy, view, servers, longest, first)
        elif weight > 1 and (disks := _deal_in_turn(policy, view, longest, first)) is not None:
            servers = view.disk_list.server[disks].astype(np.int32)
            given = view.disk_list.index[disks]
        else:
            servers = np.ascontiguousarray(choose_servers(policy, view, config, stream, longest, first), dtype=np.int32)
            given = choose_disks(policy, view, servers, longest, first)
        given = servers[:0] if given is None else np.ascontiguousarray(given, dtype=np.int32)
        full = index_loops.deal(table.arrays, first, servers, given, table.first_disk, ends, room_bytes, dealt)
        if full >= 0:
            raise SimulatedError(explain_overfull(view, config, view.names[full]))
        view.used_bytes[:] = table.sum_by_server(table.arrays.used_bytes)
    return has_real_scatter

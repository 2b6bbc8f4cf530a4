"""The preloaded dataset: random files are generated, split into chunks and placed before a run."""

from collections import deque
from copy import deepcopy
from dataclasses import dataclass
from itertools import pairwise
from typing import Any

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import ScenarioError, SimulatedError, Simulation, Stream
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.pangu.columns import Column, choose_narrowest_dtype, compact, count_values
from feitian_sim.pangu.config.cell import DatasetConfig, PanguConfig
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.computed import place_by_hash
from feitian_sim.pangu.placement.disks import assign_disks_by_rank
from feitian_sim.pangu.placement.initial_fill import (
    compute_disk_targets,
    deal_to_groups,
    match_fill,
    weigh_groups_by_fill,
)
from feitian_sim.pangu.placement.leveling import level_disks
from feitian_sim.pangu.placement.policy import (
    DISKS_FULL,
    PlacementImpossible,
    PlacementPolicy,
    Servers,
    place_many_checked,
)
from feitian_sim.pangu.placement.shared_layout import choose_dataset_policy
from feitian_sim.pangu.redundancy import Redundancy

Ints = npt.NDArray[np.int64]
_Bytes = npt.NDArray[Any]
#: Chunks that are sorted by their servers at once; a power of two.
_BLOCK_ROWS = 1 << 19
#: Files from which the share of padding is estimated.
_SAMPLE_FILES = 1 << 15


@dataclass(frozen=True, slots=True)
class Dataset:
    """The sizes of the dataset's files and chunks. Chunks are numbered consecutively across files."""

    file_sizes: Ints
    chunks_per_file: Column
    #: Bytes of each chunk: all of a file's chunks are full but the last, or those of its last stripe.
    lengths: Column

    @property
    def chunk_count(self) -> int:
        """Chunks of all files."""
        return len(self.lengths)


EMPTY = Dataset(np.zeros(0, dtype=np.int64), np.zeros(0, dtype=np.int64), np.zeros(0, dtype=np.int64))


def draw(sim: Simulation, config: DatasetConfig | None, chunk_size_bytes: int, stripe_chunks: int = 1) -> Dataset:
    """Generate the dataset's random file sizes; the last is shortened to match the configured total."""
    if config is None:
        return EMPTY
    return cut(_draw_file_sizes(sim.stream("pangu.dataset"), config), chunk_size_bytes, stripe_chunks)


def cut(sizes: Ints, chunk_size_bytes: int, stripe_chunks: int = 1) -> Dataset:
    """Cut files of these sizes (bytes, at least one file) into chunks.

    Each file gets a multiple of ``stripe_chunks`` chunks. The last so many share the rest of it evenly, the longer ones
    first; some are empty if that rest has fewer bytes than chunks.
    """
    counts = -(-sizes // (chunk_size_bytes * stripe_chunks)) * stripe_chunks
    ends, rest_bytes = np.cumsum(counts), sizes - (counts - stripe_chunks) * chunk_size_bytes
    lengths = np.full(int(ends[-1]), chunk_size_bytes, dtype=choose_narrowest_dtype(0, chunk_size_bytes))
    for back in range(stripe_chunks):
        lengths[ends - 1 - back] = (rest_bytes + back) // stripe_chunks
    return Dataset(sizes, compact(counts), compact(lengths))


def first_chunks(sizes: Ints, chunk_size_bytes: int, stripe_chunks: int) -> Ints:
    """Return the first chunk of each of n consecutive files, and then the number of all their chunks: int64[n + 1]."""
    return np.concatenate([[0], np.cumsum(-(-sizes // (chunk_size_bytes * stripe_chunks)) * stripe_chunks)])


def round_up(lengths: _Bytes, unit_bytes: int) -> _Bytes:
    """Return the disk space of replicas or pieces of these lengths, given ``pangu.allocation_unit``."""
    return lengths if unit_bytes == 1 else (lengths + np.int64(unit_bytes - 1)) // unit_bytes * unit_bytes


def estimate_data_bytes(config: PanguConfig, raw_bytes: float) -> int:
    """Return the size in bytes, at least 1, of the dataset that takes ``raw_bytes`` with its redundancy and padding.

    The padding is that of a fixed sample of ``config.dataset.file_size``, so the result does not depend on the seed.
    """
    assert config.dataset is not None
    scheme = config.scheme
    sample = config.dataset.file_size.draw_samples(Simulation(0).stream("pangu.dataset"), _SAMPLE_FILES)
    sizes = np.clip(sample, 1, max(1, int(raw_bytes * scheme.data_share_ratio)))
    # All full stripes of a file but one are only counted, as large files have too many chunks to list.
    stripe_bytes = config.chunk_size * scheme.data_count
    full_stripes = np.maximum(sizes // stripe_bytes - 1, 0)
    lengths = cut(sizes - full_stripes * stripe_bytes, config.chunk_size, config.stripe_chunks).lengths
    pieces = round_up(append_parities(lengths, scheme), config.allocation_unit)
    full_piece_bytes = config.chunk_size + -config.chunk_size % config.allocation_unit
    stored_bytes: int = int(pieces.sum()) + sum(full_stripes.tolist()) * scheme.width * full_piece_bytes
    return max(1, round(raw_bytes * sum(map(int, sizes.tolist())) / stored_bytes))


def lay_out_dataset(
    sim: Simulation, view: ClusterView, policy: PlacementPolicy, config: PanguConfig, service_files: Ints | None = None
) -> tuple[Dataset, Servers | None]:
    """Generate and place the dataset; return it with its servers, int32[rows, width], or None if it is empty.

    Each row lists the servers of one chunk's replicas or, with erasure coding, of one stripe
    (:func:`compute_piece_lengths`). Raises :class:`ScenarioError` if the dataset cannot be placed. ``service_files``:
    sizes in bytes of the preloaded files of services, which follow those of ``pangu.dataset``.
    """
    scheme = config.scheme
    prepare(sim, view, policy, scheme)
    dataset = draw(sim, config.dataset, config.chunk_size, config.stripe_chunks)
    if service_files is not None:
        dataset = cut(np.concatenate([dataset.file_sizes, service_files]), config.chunk_size, config.stripe_chunks)
    if not dataset.chunk_count:
        return dataset, None
    stream = sim.stream("pangu.placement", "dataset")
    sizes = group_lengths(dataset.lengths, scheme)
    try:
        return dataset, choose_servers(policy, view, config, stream, sizes)
    except SimulatedError as error:
        raise ScenarioError(f"the dataset cannot be placed: {error}") from error


def choose_servers(
    policy: PlacementPolicy, view: ClusterView, config: PanguConfig, stream: Stream, sizes: Ints, first: int = 0
) -> Servers:
    """Choose a row of servers for each chunk or stripe of ``sizes``, which are numbered from ``first``.

    The rows follow the listed placement groups, or else the fill of the machine list, if any.
    """
    if (dealt := policy.deal_to_listed_groups(first, len(sizes))) is not None:
        return view.disk_list.server[dealt].astype(np.int32)
    if (stated := weigh_groups_by_fill(policy, view)) is not None:
        return view.disk_list.server[deal_to_groups(*stated, sizes)].astype(np.int32)
    sizes = round_up(sizes, config.allocation_unit)
    try:
        if policy.computes and policy.disk_groups(view) is None:
            placer = policy
            rows = place_by_hash(policy, view, config.scheme.width, sizes, first)
        else:
            placer = choose_dataset_policy(policy, view, config.scheme.width, stream, sizes)
            rows = place_many_checked(placer, view, len(sizes), config.scheme.width, stream, sizes)
    except PlacementImpossible as error:
        empty = view.copy()
        empty.used_bytes[:] = 0
        # This fails too, with the policy's own reason, if servers or racks are missing.
        place_many_checked(deepcopy(policy), empty, 1, config.scheme.width, stream, np.ones(1, dtype=np.int64))
        if (
            config.has_rebalancer
            and (even := _place_evenly(policy, view, config.scheme.width, stream, sizes)) is not None
        ):
            return even
        raise PlacementImpossible(explain_overfull(view, config)) from error
    if not policy.has_fixed_groups:
        rows = _fit_whole_pieces(placer, view, rows, sizes, stream)
        match_fill(policy, view, rows, sizes, stream)
    return rows


def _fit_whole_pieces(policy: PlacementPolicy, view: ClusterView, rows: Servers, sizes: Ints, stream: Stream) -> Servers:
    """Place ``rows`` again if they use the last bytes of a server, which are scattered over its disks in remainders."""
    largest_bytes = int(sizes.max(initial=1))
    if (sizes[:-1] == largest_bytes).all():
        listed = view.disk_list
        remainder_bytes = np.bincount(listed.server, listed.capacity_bytes % largest_bytes, view.count).astype(np.int64)
    else:
        remainder_bytes = (view.disks - 1).clip(0).astype(np.int64) * largest_bytes
    reduced = view.copy()
    reduced.used_bytes[:] = np.minimum(view.used_bytes + remainder_bytes, view.capacity_bytes)
    added_bytes = sum(np.bincount(column, sizes, view.count) for column in rows.T)
    if (reduced.used_bytes + added_bytes <= view.capacity_bytes).all():
        return rows
    try:
        return place_many_checked(policy, reduced, len(rows), rows.shape[1], stream, sizes)
    except PlacementImpossible:
        # Small pieces may still fit into the remainders.
        return rows


def _place_evenly(policy: PlacementPolicy, view: ClusterView, width: int, stream: Stream, sizes: Ints) -> Servers | None:
    """Place rows that fit only because a rebalancer has made room while they were written. None if they still do not."""
    empty = view.copy()
    empty.used_bytes[:] = 0
    rows = place_many_checked(policy, empty, len(sizes), width, stream, np.ones_like(sizes))
    even = view.copy()
    even.initial_bytes = view.capacity_bytes.copy()
    match_fill(policy, even, rows, sizes, stream)
    used_bytes = view.used_bytes + sum(np.bincount(column, sizes, view.count) for column in rows.T)
    return rows if (used_bytes <= view.capacity_bytes).all() else None


def explain_overfull(view: ClusterView, config: PanguConfig, server: str = "") -> str:
    """Return the message for a dataset that does not fit on the disks, or on those of ``server``, with the remedy."""
    raw_bytes = (config.dataset.bytes if config.dataset else 0) * config.scheme.width // config.scheme.data_count
    capacity_bytes = int(view.capacity_bytes[view.alive].sum())
    where = f" on {server}" if server else " where the placement needs room" if raw_bytes <= capacity_bytes else ""
    return (
        f"{DISKS_FULL}{where}: pangu.dataset takes {format_rounded_size(raw_bytes)} as {config.scheme.name}, and the "
        f"cluster starts with {format_rounded_size(capacity_bytes)}; store less, add machines, or raise "
        "cluster.machine.disk.capacity"
    )


def choose_disks(
    policy: PlacementPolicy, view: ClusterView, rows: Servers, sizes: Ints, first: int = 0
) -> Servers | None:
    """Return the disk, within its server, of each piece from :func:`choose_servers`; ``first`` numbers its first row.

    That is the disk of its placement group, or one that gives each disk its stated fill. The server chooses where the
    result is -1, and everywhere if it is None.
    """
    listed = view.disk_list
    if (dealt := policy.deal_to_listed_groups(first, len(sizes))) is not None:
        return listed.index[dealt]
    if (stated := weigh_groups_by_fill(policy, view)) is not None:
        return listed.index[deal_to_groups(*stated, sizes)]
    if listed.initial_bytes is None:
        return policy.group_disks(view, rows, first)
    disks, weights = assign_piece_disks(view, rows, None, shares_servers=True), sizes.astype(np.float64)
    level_disks(disks, weights, compute_disk_targets(view, disks, weights), view.alive[listed.server], listed.server)
    return listed.index[disks]


def find_groups(policy: PlacementPolicy, view: ClusterView, rows: Servers, given: Servers) -> Column | None:
    """Return the placement group of each row, or -1, if the policy backfills. ``given``: of :func:`choose_disks`."""
    if (group_map := policy.create_group_map()) is None:
        return None
    first_disk = np.searchsorted(view.disk_list.server, np.arange(view.count)).astype(np.int32)
    groups = np.empty(len(rows), dtype=np.int32)
    for first in range(0, len(rows), _BLOCK_ROWS):
        block = slice(first, first + _BLOCK_ROWS)
        disks = np.where(given[block] < 0, -1, first_disk[rows[block]] + given[block])
        groups[block] = group_map.find_groups(disks, np.arange(first, first + len(disks)))
    return groups


def assign_piece_disks(view: ClusterView, rows: Servers, given: Servers | None, *, shares_servers: bool) -> Servers:
    """Return the disk of each piece in ``view.disk_list``, as the models assign them if all fit.

    ``given`` comes from :func:`choose_disks`. ``shares_servers``: whether a row may name a server twice.
    """
    listed, disks = view.disk_list, np.empty(rows.shape, dtype=np.int32)
    first = np.searchsorted(listed.server, np.arange(view.count + 1))
    if given is None or given.min() < 0:
        for server, pieces in enumerate(list_chunks_by_server(rows.reshape(-1, 1), view.count)):
            capacities = listed.capacity_bytes[first[server] : first[server + 1]].tolist()
            stripes = pieces // rows.shape[1] if shares_servers else None
            disks.reshape(-1)[pieces] = first[server] + assign_disks_by_rank(
                server, np.arange(len(pieces)), capacities, stripes
            )
    return disks if given is None else np.where(given < 0, disks, first.astype(np.int32)[rows] + given)


def prepare(sim: Simulation, view: ClusterView, policy: PlacementPolicy, scheme: Redundancy) -> None:
    """Prepare the placement policy for a redundancy scheme. Raises :class:`ScenarioError` if unsupported."""
    if scheme.is_code and (rejection := policy.rejection_reason(scheme.width)):
        raise ScenarioError(f"stripes of {scheme.name} cannot be placed: {rejection}")
    policy.prepare(view, scheme.width, sim.stream("pangu.placement", "", "policy"))
    if policy.computes:
        policy.seed_hashes(sim.stream("pangu.placement", "", "hashes"))


def list_chunks_by_server(placed: Servers, server_count: int) -> deque[Column]:
    """Invert ``placed``, a row of servers per chunk, into a sorted array of chunks per server.

    Sorts in blocks, since sorting all replicas at once would take three times the memory of the tables.
    """
    held = deque(np.empty(count, np.int32) for count in count_values(placed, server_count).tolist())
    filled = [0] * server_count
    # A key is a server and a row of the block. Sorting keys is several times faster than a stable argsort of servers.
    kind = np.promote_types(np.uint32, np.min_scalar_type(server_count * _BLOCK_ROWS))
    first_keys = np.arange(server_count + 1, dtype=kind) * _BLOCK_ROWS
    for first in range(0, len(placed), _BLOCK_ROWS):
        keys = placed[first : first + _BLOCK_ROWS].T.astype(kind, order="C")
        keys *= _BLOCK_ROWS
        keys += np.arange(keys.shape[1], dtype=kind)
        keys = keys.ravel()
        keys.sort()
        bounds = np.searchsorted(keys, first_keys).tolist()
        keys &= _BLOCK_ROWS - 1
        keys += first
        for server, (into, (start, end)) in enumerate(zip(held, pairwise(bounds), strict=True)):
            into[filled[server] : filled[server] + end - start] = keys[start:end]
            filled[server] += end - start
    return held


def group_lengths(lengths: Column, scheme: Redundancy) -> Ints:
    """Return each stripe's longest chunk size in bytes (its parity size); with replication, each chunk's."""
    if not scheme.is_code or not len(lengths):
        return lengths.astype(np.int64)
    return np.maximum.reduceat(lengths, np.arange(0, len(lengths), scheme.data_count)).astype(np.int64)


def append_parities(lengths: Column, code: Redundancy) -> Column:
    """Return the lengths of the data chunks followed by the lengths of all parities, stripe by stripe."""
    parities = np.repeat(group_lengths(lengths, code), code.width - code.data_count)
    return compact(np.concatenate([lengths, parities]))


def flatten_by_chunk(stripes: Servers, chunks: int, code: Redundancy) -> Servers:
    """Flatten the stripes' servers into one column, in the order of :func:`append_parities`.

    ``chunks``: the number of data chunks.
    """
    data, parities = stripes[:, : code.data_count], stripes[:, code.data_count :]
    return np.concatenate([data.ravel()[:chunks], parities.ravel()])[:, None]


def compute_piece_lengths(lengths: Column, code: Redundancy) -> Column:
    """Return the size in bytes of each stripe fragment, [stripes, width]; 0 pads the last stripe."""
    data = np.pad(lengths, (0, -len(lengths) % code.data_count)).reshape(-1, code.data_count)
    return np.hstack([data, np.repeat(data.max(axis=1, keepdims=True), code.width - code.data_count, axis=1)])


def _draw_file_sizes(stream: Stream, config: DatasetConfig) -> Ints:
    drawn = np.zeros(0, dtype=np.int64)
    missing = config.bytes
    while missing > 0:
        count = int(missing / max(config.file_size.compute_mean(), 1.0) * 1.05) + 16
        # No file is larger than the dataset; the sum of huge draws would overflow.
        more = np.clip(config.file_size.draw_samples(stream, count), 1, config.bytes)
        drawn = np.concatenate([drawn, more])
        missing = config.bytes - int(drawn.sum())
    files = int(np.searchsorted(np.cumsum(drawn), config.bytes)) + 1
    sizes = drawn[:files].copy()
    sizes[-1] -= int(sizes.sum()) - config.bytes
    return sizes

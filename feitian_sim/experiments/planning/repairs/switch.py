"""The data that must be written to get the layout of another design.

Satisfying the other design's rule is not enough, because its risks and its capacity are those of its layout. Nor are the
two layouts subtracted chunk by chunk: unless the policy hashes, any chunk may take the place of any other.
"""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import replace

import numpy as np

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Migration, Missing
from feitian_sim.experiments.planning.repairs.identities import DiskMatch, match_disks
from feitian_sim.experiments.planning.repairs.overlap import (
    count_earlier_repeats,
    encode_holders,
    list_sets,
    match_patterns,
    match_sets,
)
from feitian_sim.kernel import Simulation, Stream
from feitian_sim.pangu.batched.table.layout import Layout
from feitian_sim.pangu.placement.bulk import draw_below
from feitian_sim.pangu.placement.computed import BLOCK_ROWS, compute_locations
from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement
from feitian_sim.pangu.placement.own_rule import waive_power_domains
from feitian_sim.pangu.placement.policy import Ints, Mask, PlacementPolicy, obeying
from feitian_sim.pangu.placement.wrapper import PlacementWrapper
from feitian_sim.pangu.redundancy import Redundancy, is_reencoded

#: The rows of today's table that are examined. The standard error is then below 0.8 % of the stored bytes.
_SAMPLE_ROWS = BLOCK_ROWS
#: The rows of a table from which its sets of holders are listed.
_LISTED_ROWS = 1 << 18
#: The most pairs of a row and a group whose common servers are counted at once. This bounds the memory.
_BLOCK_PAIRS = 1 << 22


def measure_switch(today: Design, other: Design) -> Migration | Missing:
    """Return the bytes to write so that today's data has the layout of ``other``.

    - A new code or chunk size writes everything.
    - To a hashed policy: the pieces whose disk differs for the same keys; for a code, by position. Disks that both
      designs have keep their ids, and groups their upmaps, as when machines join in a run.
    - Otherwise: the fewest pieces after which the data is spread as under the new policy. See :func:`_count_kept`.
    - If that cannot be computed: everything, and at least 100 %, as an upper bound.

    Added replicas count, and so do the pieces on a disk that ``other`` lacks. See :mod:`.identities` for the disks that
    stay. Raises ScenarioError if the data of either design cannot be placed.
    """
    old = today.refine().runs.layout
    new = other.refine().runs.layout
    stored_bytes = int(old.used_bytes.sum())
    if not stored_bytes or not new.data_bytes:
        return Missing("there is no data")
    if is_reencoded(old.scheme, new.scheme) or _get_chunking(today) != _get_chunking(other):
        written_bytes = int(new.used_bytes.sum()) * old.data_bytes // new.data_bytes
        return Migration(written_bytes=written_bytes, written_ratio=written_bytes / stored_bytes)
    match = match_disks(today.runs.datacenter, other.runs.datacenter)
    new_numbers = match.kept
    has_same_policy = _has_same_policy(today, other)
    has_same_hardware = _has_same_hardware(old, new, new_numbers)
    if has_same_policy and has_same_hardware:
        # Data stays even where the policy made an exception.
        return Migration(written_bytes=0, written_ratio=0.0)
    if not has_same_hardware and not new.policy.computes:
        new = _even_out(other).refine().runs.layout
    stream = Simulation(today.loaded.scenario.seed, today.run).stream("assessment.switch")
    if new.policy.computes:
        written_ratio = _measure_hashed_moves(old, new, match, stream)
    elif (kept := _count_kept(old, new, new_numbers, stream, has_same_policy=has_same_policy)) is not None:
        # The solver's last digits are noise, which would miss a requirement of 0.
        written_ratio = round(max(0.0, new.scheme.width - kept) / old.scheme.width, 6)
    else:
        bound_ratio = max(1.0, new.scheme.width / old.scheme.width)
        return Migration(written_bytes=round(bound_ratio * stored_bytes), written_ratio=bound_ratio, is_upper_bound=True)
    return Migration(written_bytes=round(written_ratio * stored_bytes), written_ratio=written_ratio)


def _get_chunking(design: Design) -> tuple[int, int]:
    return design.config.chunk_size, design.config.stripe_chunks


def _even_out(design: Design) -> Design:
    """Return the design in which added machines have their share of the data, also if its list shows them empty."""
    scenario = design.loaded.scenario
    cluster = scenario.cluster.with_even_fill()
    if cluster is scenario.cluster:
        return design
    return replace(design, loaded=replace(design.loaded, scenario=scenario.model_copy(update={"cluster": cluster})))


def _has_same_policy(today: Design, other: Design) -> bool:
    """Return whether both place the same pieces by one policy and one rule."""
    old = today.runs.layout
    new = other.runs.layout
    before = today.config
    after = other.config
    old_policy = _unwrap(old.policy)
    new_policy = _unwrap(new.policy)
    has_same_options = type(old_policy) is type(new_policy) and old_policy.model_dump() == new_policy.model_dump()
    has_same_rule = (before.spread, old.scheme.name) == (after.spread, new.scheme.name)
    return has_same_rule and (before.placement == after.placement or has_same_options)


def _has_same_hardware(old: Layout, new: Layout, new_numbers: Ints) -> bool:
    """Return whether both have the same disks in the same failure domains, in any order."""
    if len(new_numbers) != len(new.server_of) or new_numbers.min() < 0:
        return False
    for level in ("rack", "power_domain", "zone"):
        before = getattr(old.view, level)[old.server_of].tolist()
        after = getattr(new.view, level)[new.server_of[new_numbers]].tolist()
        if not len(set(before)) == len(set(after)) == len(set(zip(before, after, strict=True))):
            return False
    return True


def _unwrap(policy: PlacementPolicy) -> PlacementPolicy:
    return _unwrap(policy.inner) if isinstance(policy, PlacementWrapper) else policy


def _is_built_in(layout: Layout) -> bool:
    return not _unwrap(layout.policy).has_custom_rule


def _is_scattered(layout: Layout) -> bool:
    """Return whether the policy is known to use all sets of servers that share failure domains in the same way."""
    return _is_built_in(layout) and not layout.policy.has_fixed_groups and not layout.policy.computes


def _sample_rows(layout: Layout, stream: Stream) -> Ints:
    """Return the numbers of the rows of a table that stand for all."""
    row_count = len(layout.disks)
    return np.arange(row_count) if row_count <= _SAMPLE_ROWS else draw_below(stream, _SAMPLE_ROWS, row_count)


def _find_servers(layout: Layout, disks: Ints) -> Ints:
    """Return the server of each of the layout's ``disks``; -1 stays -1."""
    servers: Ints = np.append(layout.server_of, -1).astype(np.int64)[disks]
    return servers


def _measure_hashed_moves(old: Layout, new: Layout, match: DiskMatch, stream: Stream) -> float:
    """Return the share of today's bytes that must be written if the new policy computes the place of each chunk."""
    groups = _follow_groups(old, new, match)
    if groups is None:
        groups = _list_disk_groups(new)
    elif (old_groups := old.policy.disk_groups(old.view)) is not None and len(old_groups) == len(groups):
        holders = np.append(match.kept, -1)[old_groups]
        return int(_count_moves(holders, groups, new.scheme).sum()) / old_groups.size
    # A policy that hashes single chunks takes the number of a row as its key.
    rows = np.arange(min(_SAMPLE_ROWS, len(old.disks))) if groups is None else _sample_rows(old, stream)
    old_disks = old.disks[rows].astype(np.int64)
    disks = match.kept[old_disks]
    if groups is None:
        targets = compute_locations(new.policy, new.view, new.scheme.width, len(rows))
        written = _count_moves(_find_servers(new, disks), targets.astype(np.int64), new.scheme)
    else:
        written = _count_moves(disks, groups[_draw_keys(old, old_disks, len(groups), stream)], new.scheme)
    piece_bytes = old.lengths[rows].max(axis=1).astype(np.int64)
    return int((piece_bytes * written).sum()) / (int(piece_bytes.sum()) * old.scheme.width)


def _follow_groups(old: Layout, new: Layout, match: DiskMatch) -> Ints | None:
    """Return the groups that today's become on other hardware; None if it is unchanged, or hashed in another way."""
    before = _unwrap(old.policy)
    after = _unwrap(new.policy)
    if not isinstance(before, HashedGroupsPlacement) or not isinstance(after, HashedGroupsPlacement):
        return None
    if _has_same_hardware(old, new, match.kept) and np.array_equal(match.kept, np.arange(len(match.kept))):
        return None
    groups = after.follow(before, match.successors)
    return None if groups is None else groups.astype(np.int64)


def _list_disk_groups(layout: Layout) -> Ints | None:
    """Return the policy's equally likely groups of disks, once its backfills have ended; None if it has none."""
    if (group_map := layout.policy.create_group_map()) is not None:
        return group_map.cluster.settled.find_table(layout.view.alive).by_slot.disks.astype(np.int64)
    groups = layout.policy.disk_groups(layout.view)
    return None if groups is None else groups.astype(np.int64)


def _draw_keys(old: Layout, disks: Ints, group_count: int, stream: Stream) -> Ints:
    """Return the new group of each row of today's ``disks``. A key belongs to the group of its remainder, as in Ceph."""
    keys = draw_below(stream, len(disks), group_count)
    groups = old.policy.disk_groups(old.view) if old.policy.computes else None
    if groups is None:
        return keys
    numbers = defaultdict(list)
    for number, group in enumerate(map(tuple, groups.tolist())):
        numbers[group].append(number)
    for row, group in enumerate(map(tuple, disks.tolist())):
        if group in numbers:
            keys[row] = (stream.choice(numbers[group]) + len(groups) * keys[row]) % group_count
    return keys


def _count_moves(holders: Ints, targets: Ints, scheme: Redundancy) -> Ints:
    """Return, by row, the ``targets`` that do not hold their piece yet. -1 is a missing holder or target."""
    is_held = holders == targets if scheme.is_code else _find_held(targets, holders)
    moves: Ints = ((targets >= 0) & ~is_held).sum(axis=1)
    return moves


def _find_held(rows: Ints, holders: Ints) -> Mask:
    """Return which entries of ``rows`` are among the ``holders`` of their row. Each holder counts once."""
    is_held: Mask = (rows[:, :, np.newaxis] == holders[:, np.newaxis, :]).sum(axis=2) > count_earlier_repeats(rows)
    return is_held


def _find_nearest(holders: Ints, groups: Ints) -> tuple[Ints, Ints]:
    """Return, for each row of ``holders``, the group that has the most of them, and how many it has."""
    holder_count = int(max(holders.max(), groups.max())) + 1
    feature_count = holder_count * max(holders.shape[1], groups.shape[1])
    members = encode_holders(groups, holder_count, feature_count).T.tocsr()
    encoded = encode_holders(holders, holder_count, feature_count)
    step = max(1, _BLOCK_PAIRS // len(groups))
    blocks = (encoded[first : first + step] @ members for first in range(0, len(holders), step))
    nearest = groups[np.concatenate([block.toarray().argmax(axis=1) for block in blocks])]
    return nearest, (_find_held(nearest, holders) & (nearest >= 0)).sum(axis=1)


def _count_kept(old: Layout, new: Layout, new_numbers: Ints, stream: Stream, *, has_same_policy: bool) -> float | None:
    """Return the mean pieces of a row that can stay under a policy that does not hash; None if that is unknown.

    Between policies that scatter their data, only the patterns must change, such as two replicas on one rack. So it is
    if only the hardware changes under a built-in policy, which keeps its copysets or cells and adds to them. Otherwise
    each set of holders must get its share of the data. In all cases each kind of disk must get its share too.
    """
    if _is_built_in(new) and (has_same_policy or (_is_scattered(old) and _is_scattered(new))):
        old_servers = _find_servers(new, new_numbers[old.disks[_sample_rows(old, stream)]])
        new_servers = new.server_of[new.disks[_sample_rows(new, stream)]].astype(np.int64)
        kept = match_patterns(new.view, old_servers, new_servers)
    else:
        kept = _count_kept_in_sets(old, new, new_numbers, stream)
    return None if kept is None else min(kept, _count_kept_by_load(old, new, new_numbers))


def _count_kept_by_load(old: Layout, new: Layout, new_numbers: Ints) -> float:
    """Return the mean pieces of a row that can stay if each kind of disk gets the share that it has in ``new``.

    Disks are of one kind if both or neither are added, and if they and their machines, racks and zones are equally
    large. Differences within a kind are chance, and no property of a design.
    """
    is_staying = new_numbers >= 0
    old_pieces = np.bincount(new_numbers[is_staying], old.held[is_staying], len(new.server_of))
    old_pieces = old_pieces * old.scheme.width / int(old.held.sum())
    new_pieces = new.held / int(new.held.sum()) * new.scheme.width
    view = new.view
    is_old = np.isin(np.arange(len(new.server_of)), new_numbers)
    domain_bytes = [np.bincount(domain, view.capacity_bytes)[domain] for domain in (view.rack, view.zone)]
    of_servers = np.column_stack([view.capacity_bytes, *domain_bytes])
    traits = np.column_stack([is_old, view.disk_list.capacity_bytes, of_servers[new.server_of]])
    kinds = np.unique(traits, axis=0, return_inverse=True)[1].ravel()
    return float(np.minimum(np.bincount(kinds, old_pieces), np.bincount(kinds, new_pieces)).sum())


def _count_kept_in_sets(old: Layout, new: Layout, new_numbers: Ints, stream: Stream) -> float | None:
    """Return the mean pieces of a row that can stay if a policy uses only some sets of holders; None if unknown."""
    old_holders = new_numbers[old.disks[:_LISTED_ROWS]]
    new_holders = new.disks[:_LISTED_ROWS].astype(np.int64)
    # Groups of disks must also be dissolved within their machines.
    if _list_disk_groups(old) is None and _list_disk_groups(new) is None:
        old_holders = _find_servers(new, old_holders)
        new_holders = _find_servers(new, new_holders)
    old_sets = list_sets(old_holders)
    new_sets = list_sets(new_holders)
    if old_sets.is_complete and new_sets.is_complete and (kept := match_sets(old_sets, new_sets)) is not None:
        return kept
    if _has_same_hardware(old, new, new_numbers):
        # Scattered data fills the nearest sets evenly. The reverse change moves the same pieces.
        for scattered, restricted, numbers in ((old, new, new_numbers), (new, old, np.argsort(new_numbers))):
            if _is_scattered(scattered) and _is_built_in(restricted):
                nearest = _count_nearest(restricted, numbers[scattered.disks[_sample_rows(scattered, stream)]])
                return None if nearest is None else float(nearest.mean())
    return match_sets(old_sets, new_sets) if old_sets.is_complete != new_sets.is_complete else None


def _count_nearest(layout: Layout, disks: Ints) -> Ints | None:
    """Return the most of each row of ``disks`` that one set of the layout's policy has; None if no set is legal."""
    if (disk_groups := _list_disk_groups(layout)) is not None:
        return _find_nearest(disks, disk_groups)[1]
    holders = _find_servers(layout, disks)
    policy = layout.policy
    view = layout.view if policy.rule is not None else waive_power_domains(layout.view, layout.scheme.width)
    pools = policy.pools(view)

    def is_legal(rows: Ints) -> Mask:
        is_in_pool = True if pools is None else (pools[rows] == pools[rows[:, :1]]).all(axis=1)
        return obeying(policy, view, rows) & is_in_pool

    groups = policy.groups_on(view, view.alive & (view.capacity_bytes > 0))
    if groups is not None and len(groups):
        return _find_nearest(holders, groups)[1]
    examples = layout.server_of[layout.disks[:_SAMPLE_ROWS]].astype(np.int64)
    examples = examples[is_legal(examples)]
    return _count_legal_holders(holders, examples, is_legal) if len(examples) else None


def _count_legal_holders(holders: Ints, examples: Ints, is_legal: Callable[[Ints], Mask]) -> Ints:
    """Return the most of each row of ``holders`` that a legal row can have, given ``examples`` of legal rows.

    The holders are exchanged into the nearest example. That is exact for limits on nested domains, whose legal rows are
    the bases of a matroid. Cells and windows are not, so each holder that is left out gets an example of its own.
    """
    best = _exchange(_find_nearest(holders, examples)[0], holders, is_legal)
    kept: Ints = _find_held(best, holders).sum(axis=1)
    example_of = np.full(int(max(holders.max(), examples.max())) + 1, -1)
    servers, places = np.unique(examples, return_index=True)
    example_of[servers] = places // examples.shape[1]
    is_left_out = ~_find_held(holders, best) & (holders >= 0) & (example_of[holders] >= 0)
    for column in range(holders.shape[1]):
        rows = np.flatnonzero(is_left_out[:, column] & (kept < examples.shape[1]))
        if len(rows):
            exchanged = _exchange(examples[example_of[holders[rows, column]]], holders[rows], is_legal)
            kept[rows] = np.maximum(kept[rows], _find_held(exchanged, holders[rows]).sum(axis=1))
    return kept


def _exchange(legal: Ints, holders: Ints, is_legal: Callable[[Ints], Mask]) -> Ints:
    """Return the rows ``legal``, with each of the ``holders`` in place of another server where the row stays legal."""
    legal = legal.copy()
    if holders.shape[1] == legal.shape[1] and len(whole := np.flatnonzero(holders.min(axis=1) >= 0)):
        whole = whole[is_legal(holders[whole])]
        legal[whole] = holders[whole]
    for column in range(holders.shape[1]):
        is_waiting = ~_find_held(holders, legal)[:, column] & (holders[:, column] >= 0)
        is_held = _find_held(legal, holders)
        for place in range(legal.shape[1]):
            rows = np.flatnonzero(is_waiting & ~is_held[:, place])
            if not len(rows):
                continue
            tried = legal[rows]
            tried[:, place] = holders[rows, column]
            fits = is_legal(tried)
            legal[rows[fits]] = tried[fits]
            is_waiting[rows[fits]] = False
    return legal

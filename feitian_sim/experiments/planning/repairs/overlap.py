"""How many pieces can stay when one layout becomes another, if any chunk may take the place of any other.

Rows list the servers or disks of a chunk or stripe, and -1 is a piece that is gone. The best exchange is the solution of
a transportation problem, either between the sets of holders or between their patterns.
"""

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache

import numpy as np
from scipy.optimize import linear_sum_assignment, linprog
from scipy.sparse import coo_array, csr_array

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints
from feitian_sim.pangu.risk.layout import count_distinct_rows

#: The most sets of one layout that are compared. A layout with more sets is sampled.
_MAX_SETS = 4096
#: The most unknowns of a transportation problem. They take about two seconds.
_MAX_PAIRS = 60_000
#: The share of rows whose set occurs once estimates the data on sets that were not seen (Good, Biometrika 1953).
_MAX_UNSEEN_RATIO = 0.05

#: How pieces share failure domains: the sorted patterns of the domains of the next level. A piece is ``()``.
_Pattern = tuple["_Pattern", ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class HolderSets:
    """The distinct sets of holders of a layout, int64[sets, width], and the rows that each has, int64[sets]."""

    members: Ints
    row_counts: Ints
    #: Whether these are nearly all sets that the policy uses, and not a sample of many more.
    is_complete: bool


def list_sets(rows: Ints) -> HolderSets:
    """Return the sets of holders of int64[n, width]."""
    members, row_counts = count_distinct_rows(np.sort(rows, axis=1) + 1)
    unseen_ratio = int((row_counts == 1).sum()) / len(rows)
    is_complete = len(members) <= _MAX_SETS and unseen_ratio <= _MAX_UNSEEN_RATIO
    if len(members) > _MAX_SETS:
        # Equal steps through the sorted rows have less noise than random draws.
        steps = np.arange(_MAX_SETS) * len(rows) // _MAX_SETS
        sampled, row_counts = np.unique(np.searchsorted(row_counts.cumsum(), steps, side="right"), return_counts=True)
        members = members[sampled]
    return HolderSets(members=members - 1, row_counts=row_counts, is_complete=is_complete)


def match_sets(old: HolderSets, new: HolderSets) -> float | None:
    """Return the mean pieces of a row that stay, if each new set gets its share; None if there are too many sets."""
    holder_count = int(max(old.members.max(), new.members.max())) + 1
    feature_count = holder_count * max(old.members.shape[1], new.members.shape[1])
    old_features = encode_holders(old.members, holder_count, feature_count)
    new_features = encode_holders(new.members, holder_count, feature_count)
    return _solve_transport(coo_array(old_features @ new_features.T), old.row_counts, new.row_counts)


def count_earlier_repeats(rows: Ints) -> Ints:
    """Return, for each entry of int64[n, width], how often its value occurs earlier in its row."""
    return np.column_stack([(rows[:, :column] == rows[:, [column]]).sum(axis=1) for column in range(rows.shape[1])])


def encode_holders(rows: Ints, holder_count: int, feature_count: int) -> csr_array:
    """Return a sparse int8[n, feature_count] in which the product of two rows is the number of their common holders."""
    row, column = np.nonzero(rows >= 0)
    # The second piece on a server matches only a second piece.
    features = (rows + holder_count * count_earlier_repeats(rows))[row, column]
    return csr_array((np.ones(len(row), dtype=np.int8), (row, features)), shape=(len(rows), feature_count))


def match_patterns(view: ClusterView, old_servers: Ints, new_servers: Ints) -> float | None:
    """Return the mean pieces of a row that stay, if rows must share failure domains as often as the new ones do.

    Both are int64[n, width], with the servers of ``view``. None if there are too many patterns.
    """
    old = _count_patterns(view, old_servers)
    new = _count_patterns(view, new_servers)
    if len(old) * len(new) > _MAX_PAIRS:
        return None

    @cache
    def count_common(one: _Pattern, other: _Pattern) -> int:
        if not one:
            return 1
        common = np.array([[count_common(ours, theirs) for theirs in other] for ours in one])
        return int(common[linear_sum_assignment(common, maximize=True)].sum())

    # A row without any piece has the pattern of a piece.
    kept = np.array([[count_common(before, after) if before else 0 for after in new] for before in old])
    return _solve_transport(coo_array(kept), np.array(list(old.values())), np.array(list(new.values())))


def _count_patterns(view: ClusterView, rows: Ints) -> Counter[_Pattern]:
    levels = [view.zone.tolist(), view.power_domain.tolist(), view.rack.tolist(), list(range(view.count))]
    return Counter(_find_pattern([server for server in row if server >= 0], levels) for row in rows.tolist())


def _find_pattern(servers: Sequence[int], levels: Sequence[Sequence[int]]) -> _Pattern:
    """Return the pattern of some servers, given the domain of each server at each level, the largest first."""
    if not levels:
        return ((),) * len(servers)
    by_domain = defaultdict(list)
    for server in servers:
        by_domain[levels[0][server]].append(server)
    return tuple(sorted(_find_pattern(members, levels[1:]) for members in by_domain.values()))


def _solve_transport(kept: coo_array, old_counts: Ints, new_counts: Ints) -> float | None:
    """Return the highest mean of ``kept[old, new]`` over all ways to pair the old rows with the new ones."""
    if kept.nnz > _MAX_PAIRS:
        return None
    if not kept.nnz:
        return 0.0
    pairs = np.tile(np.arange(kept.nnz), 2)
    ends = np.concatenate([kept.row, len(old_counts) + kept.col])
    uses = csr_array((np.ones(len(pairs)), (ends, pairs)), shape=(len(old_counts) + len(new_counts), kept.nnz))
    row_count = int(old_counts.sum())
    limits = np.concatenate([old_counts, new_counts * row_count / new_counts.sum()])
    costs = -kept.data.astype(np.float64)
    # The type stubs of SciPy do not know that the solver takes sparse matrices.
    solution = linprog(costs, A_ub=uses, b_ub=limits, method="highs-ipm")  # type: ignore[call-overload]
    return -float(solution.fun) / row_count if solution.success else None

"""Extrapolates the risk of a burst from weighted rows to all chunks or stripes.

A *cut* is a set of servers whose loss destroys data of a chunk or stripe, and that has no server to spare: a copyset, or
any four servers of a stripe under RS(6,3). A burst loses data if it contains a cut. The dataset has the cuts of the rows,
whose risk :mod:`.bursts` computes, and those that :mod:`.unseen` estimates.

Policies treat sets differently by their *shape*: how many pairs of their servers share a zone, a power domain and a rack.
So each shape is estimated by itself, and its unseen cuts are taken to be random sets of that shape.
"""

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import combinations

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.risk.bursts import BurstRisk, compute_subset_probability
from feitian_sim.pangu.risk.domain_losses import group_by_domain
from feitian_sim.pangu.risk.estimates import Floats
from feitian_sim.pangu.risk.layout import Ints, Layout, count_distinct_rows, sort_rows, split_into_blocks
from feitian_sim.pangu.risk.sampler import list_subsets
from feitian_sim.pangu.risk.unseen import estimate_unseen

#: The subsets of rows that are examined for each size of cuts. If there are more, only some servers are considered.
_MAX_SUBSETS = 1 << 20
#: The random bursts for one risk: the most of them, of the subsets of each, and of the subsets of all.
_MAX_BURSTS = 1 << 15
_SUBSETS_PER_BURST = 1 << 11
_SUBSETS_OF_BURSTS = 1 << 21
#: A shape is a number with one digit of this base for each level.
_BASE = 1 << 12


@dataclass(frozen=True, slots=True)
class Cuts:
    """Of the ``possible`` sets of ``size`` servers with one ``shape``, the shares that are cuts: of rows, of all."""

    size: int
    shape: int
    possible: float
    seen_ratio: float
    real_ratio: float


def estimate_cuts(layout: Layout, max_size: int, stream: Stream) -> list[Cuts]:
    """Return the cuts of up to ``max_size`` servers, by size and shape; nothing for sizes of which the rows have all."""
    scheme = layout.scheme
    levels = _list_levels(layout)
    smallest = scheme.fewest_fatal if layout.is_apart else 1
    shuffled = layout.servers[stream.permutation(len(layout.servers))]
    estimates = []
    for size in range(smallest, min(max_size, scheme.width - scheme.data_count + 1) + 1):
        # A choice of servers, unlike a choice of rows, keeps how often each of their cuts occurs.
        share = (_MAX_SUBSETS / (len(layout.rows) * math.comb(scheme.width, size))) ** (1 / size)
        servers = shuffled[: max(size, math.ceil(share * len(shuffled)))]
        cuts, counts = count_distinct_rows(
            np.concatenate([np.zeros((0, size), np.int32), *_list_cuts(layout, servers, size)])
        )
        if not (counts == 1).any():
            continue
        shapes = _compute_shapes(levels, cuts.T)
        among_some = _count_shapes(levels, servers, size)
        among_all = _count_shapes(levels, layout.servers, size)
        loads = layout.used_bytes[servers].astype(np.float64)
        for shape in np.unique(shapes).tolist():
            of_shape = counts[shapes == shape]
            possible = among_some[size, shape]
            unseen = estimate_unseen(of_shape, possible, layout.weight, loads, size)
            estimates.append(
                Cuts(
                    size=size,
                    shape=shape,
                    possible=float(among_all[size, shape]),
                    seen_ratio=len(of_shape) / possible,
                    real_ratio=(len(of_shape) + unseen) / possible,
                )
            )
    return estimates


def extrapolate_risk(risk: BurstRisk, layout: Layout, cuts: Sequence[Cuts], stream: Stream) -> BurstRisk:
    """Return the risk of all chunks, given the ``risk`` of the rows of ``layout`` and its :func:`estimate_cuts`.

    The bounds of the result carry over those of ``risk``, and leave out the error of the extrapolation.
    """
    cuts = [each for each in cuts if each.size <= risk.failures]
    if not cuts or risk.low == 1:
        return risk
    chances = [each.possible * compute_subset_probability(len(layout.servers), risk.failures, each.size) for each in cuts]
    expected = np.array(chances)[:, None]
    held = _count_in_bursts(layout, cuts, risk.failures, stream)

    def estimate_spared(ratios: list[float]) -> float:
        """Return the chance that a burst has no cut, if these shares of the sets are cuts."""
        shares = np.array(ratios)[:, None]
        spared = float(((1 - shares) ** held).prod(axis=0).mean())
        mean_cuts = float((shares * expected).sum())
        if mean_cuts >= 1:
            return spared
        # Few random bursts hold a rare shape. The mean number of cuts is known, so they only show how cuts coincide.
        sampled_cuts = float((shares * held).sum(axis=0).mean())
        return 1 - mean_cuts * ((1 - spared) / sampled_cuts if sampled_cuts else 1.0)

    by_rows = estimate_spared([each.seen_ratio for each in cuts])
    by_all = estimate_spared([each.real_ratio for each in cuts])
    added = max(0.0, 1 - by_all / by_rows) if by_rows else 1.0
    ratio, low, high = (value + (1 - value) * added for value in (risk.any_loss_ratio, risk.low, risk.high))
    return replace(risk, any_loss_ratio=ratio, low=low, high=high, counted=False, trials=risk.trials + held.shape[1])


def _list_levels(layout: Layout) -> list[Ints]:
    """Return the domain of each server for each level that divides the one above it, from zones to racks."""
    view = layout.view
    levels = [np.zeros(view.count, dtype=np.int64)]
    for domain in (view.zone, view.power_domain, view.rack):
        nested = np.unique(levels[-1] * (int(domain.max()) + 1) + domain, return_inverse=True)[1]
        if nested.max() > levels[-1].max():
            levels.append(nested)
    return levels[1:]


def _compute_shapes(levels: Sequence[Ints], members: Ints) -> Ints:
    """Return the shape of each set of ``members``, whose first axis lists the servers of a set."""
    shapes = np.zeros(members.shape[1:], dtype=np.int64)
    for digit, level in enumerate(levels):
        pairs = np.zeros(shapes.shape, dtype=np.int16)
        for first, second in combinations(level.astype(np.int32).take(members), 2):
            pairs += first == second
        shapes += pairs.astype(np.int64) * _BASE**digit
    return shapes


def _count_shapes(levels: Sequence[Ints], servers: Ints, size: int, digit: int = 0) -> Counter[tuple[int, int]]:
    """Return how many sets of up to ``size`` of ``servers`` there are, by size and shape on the levels from ``digit``."""
    if digit == len(levels):
        return Counter({(members, 0): math.comb(len(servers), members) for members in range(size + 1)})
    domain = levels[digit][servers]
    sets = Counter({(0, 0): 1})
    for name in np.unique(domain):
        inside = _count_shapes(levels, servers[domain == name], size, digit + 1)
        joined: Counter[tuple[int, int]] = Counter()
        for (members, shape), count in inside.items():
            own_shape = shape + math.comb(members, 2) * _BASE**digit
            for (others, other_shape), other_count in sets.items():
                if members + others <= size:
                    joined[members + others, own_shape + other_shape] += count * other_count
        sets = joined
    return sets


def _list_cuts(layout: Layout, servers: Ints, size: int) -> Iterator[npt.NDArray[np.integer]]:
    """Yield the cuts of all rows that consist of ``size`` of ``servers``: [cuts, size], each in ascending order."""
    scheme = layout.scheme
    is_chosen = np.zeros(layout.view.count, dtype=np.bool_)
    is_chosen[servers] = True
    is_minimal = size == scheme.fewest_fatal and layout.is_apart
    for block in split_into_blocks(len(layout.rows)):
        rows = layout.rows[block]
        rows = rows[sum(is_chosen.take(column).view(np.uint8) for column in rows.T) >= max(size, scheme.fewest_fatal)]
        if not len(rows):
            continue
        masks = np.broadcast_to(1 << np.arange(scheme.width), rows.shape)
        holders = (rows, masks) if layout.is_apart else group_by_domain(rows, scheme)
        is_member = is_chosen[holders[0]] & (holders[1] != 0)
        member_counts = is_member.sum(axis=1)
        for count in range(size, int(member_counts.max()) + 1):
            is_taken = is_member & (member_counts == count)[:, None]
            subsets = list_subsets(count, size)
            members = holders[0][is_taken].reshape(-1, count)[:, subsets].reshape(-1, size)
            pieces = holders[1][is_taken].reshape(-1, count)[:, subsets].reshape(-1, size)
            lost = pieces.sum(axis=1)
            is_cut = scheme.mask_fatal(lost)
            for spared in () if is_minimal else pieces.T:
                is_cut = is_cut & ~scheme.mask_fatal(lost - spared)
            yield sort_rows(members[is_cut])


def _count_in_bursts(layout: Layout, cuts: Sequence[Cuts], failures: int, stream: Stream) -> Floats:
    """Return how many sets with the size and shape of each of ``cuts`` random bursts contain: [cuts, bursts]."""
    sizes = sorted({each.size for each in cuts})
    subsets = {size: _choose_subsets(failures, size, _SUBSETS_PER_BURST, stream) for size in sizes}
    count = min(_MAX_BURSTS, _SUBSETS_OF_BURSTS // max(failures * failures // 16, sum(map(len, subsets.values()))) + 1)
    bursts = layout.servers[_draw_subsets(len(layout.servers), failures, count, stream)].T
    levels = _list_levels(layout)
    held = np.zeros((len(cuts), count))
    for size, chosen in subsets.items():
        for part in np.array_split(np.arange(count), 1 + count * len(chosen) // (1 << 16)):
            shapes = _compute_shapes(levels, bursts[:, part][chosen.T])
            for number, each in enumerate(cuts):
                if each.size == size:
                    held[number, part] = (shapes == each.shape).mean(axis=0) * float(math.comb(failures, size))
    return held


def _choose_subsets(members: int, size: int, limit: int, stream: Stream) -> Ints:
    """Return all subsets of ``size`` of ``range(members)``, or ``limit`` random ones if there are more."""
    if math.comb(members, size) <= limit:
        return list_subsets(members, size)
    return _draw_subsets(members, size, limit, stream)


def _draw_subsets(members: int, size: int, count: int, stream: Stream) -> Ints:
    """Return ``count`` random subsets of ``range(members)``, int64[count, size], by Floyd's algorithm (CACM 1987)."""
    drawn = np.empty((size, count), dtype=np.int64)
    for position, last in enumerate(range(members - size, members)):
        candidates = (stream.uniforms(count) * (last + 1)).astype(np.int64)
        drawn[position] = np.where((drawn[:position] == candidates).any(axis=0), last, candidates)
    return drawn.T

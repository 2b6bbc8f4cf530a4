"""Builds few random sets of servers that keep a spread rule and load the servers evenly.

Cidon et al. (Copysets, ATC 2013) split permutations of the servers into sets. That is even only if the width of a set
divides the number of servers and no failure domain is too large. What does not divide is covered here by overlapping
sets of lower weight. The weight of a set is its relative share of the data.
"""

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.mixing import Floats
from feitian_sim.pangu.placement.policy import Ints, Mask
from feitian_sim.pangu.placement.rule import ILLEGAL, LEVELS, SpreadRule, get_domains

#: How often each place of a set is offered for an exchange.
_PASSES = 4
#: Decimal places to which shares are compared.
_DECIMALS = 9


def compute_shares(view: ClusterView, servers: Ints, width: int, rule: SpreadRule) -> Floats | None:
    """Return the max-min fair mean number of pieces of a set on each of ``servers``; None if no set keeps the rule."""
    if rule.room(view, np.bincount(servers, minlength=view.count) * width, width) < width:
        return None
    levels = [(np.zeros(len(servers), dtype=np.int64), np.array([width])), (servers, rule.slots(view))]
    for level, limit in rule.limits.items():
        domain = get_domains(view, level)[servers].astype(np.int64)
        levels.append((domain, np.full(domain.max() + 1, limit)))
    shares = np.zeros(len(servers))
    is_rising = np.ones(len(servers), dtype=np.bool_)
    while is_rising.any():
        steps = np.full(len(servers), np.inf)
        for domain, limits in levels:
            room = limits - np.bincount(domain, shares, len(limits))
            steps = np.minimum(steps, (room / np.bincount(domain, is_rising, len(limits)).clip(1))[domain])
        step = steps[is_rising].min()
        shares[is_rising] += step
        is_rising &= (steps - step).round(_DECIMALS) > 0
    return shares


def are_equal(shares: Floats) -> bool:
    """Return whether the rule lets all servers have the same share."""
    return not np.ptp(shares).round(_DECIMALS)


def build_sets(
    view: ClusterView, servers: Ints, shares: Floats, *, rule: SpreadRule, rounds: int, stream: Stream
) -> tuple[Ints, Floats]:
    """Return sets, int64[n, width], and their weights. A server's sets weigh ``rounds`` on average.

    ``shares`` comes from :func:`compute_shares`.
    """
    width = round(float(shares.sum()))
    if are_equal(shares):
        places = np.repeat(servers[_order_by_domain(view, servers, stream)], rounds)
        is_left = _choose_remainder(view, places, width, rule)
        whole = places[~is_left].reshape(width, -1).T.copy()
        _exchange_members(view, whole, rule, stream)
        parts = [(whole, np.ones(len(whole)))]
        if is_left.any():
            parts.append(_cover(places[is_left], np.ones(is_left.sum()), width))
    else:
        orders = [_order_by_domain(view, servers, stream) for _ in range(rounds)]
        parts = [_cover(servers[order], shares[order] / shares.mean(), width) for order in orders]
    sets = np.vstack([rows for rows, _ in parts])
    # The first server of a set is the primary of its chunks.
    shuffled = stream.uniforms(sets.size).reshape(sets.shape).argsort(axis=1, kind="stable")
    return np.take_along_axis(sets, shuffled, axis=1), np.concatenate([weights for _, weights in parts])


def _order_by_domain(view: ClusterView, servers: Ints, stream: Stream) -> Ints:
    """Return a random order of ``servers`` in which those of each failure domain are adjacent."""
    keys = []
    for level in reversed(LEVELS):
        numbers, domain = np.unique(get_domains(view, level)[servers], return_inverse=True)
        keys.append(stream.permutation(len(numbers))[domain])
    return np.lexsort(keys)


def _choose_remainder(view: ClusterView, places: Ints, width: int, rule: SpreadRule) -> Mask:
    """Return a mask of few ``places`` without which the rest splits into whole sets.

    Both parts can give each domain its share of a set, rounded up or down.
    """

    def is_balanced(part: Ints) -> bool:
        for level in rule.limits:
            domain = get_domains(view, level)
            totals = np.bincount(domain[places]) * width
            counts = np.bincount(domain[part], minlength=len(totals)) * width
            fewest = totals // len(places) * len(part)
            most = -(-totals // len(places)) * len(part)
            if ((counts < fewest) | (counts > most)).any():
                return False
        return True

    if len(places) % width == 0:
        return np.zeros(len(places), dtype=np.bool_)
    count = len(places) % width + width
    while count < len(places):
        is_left = np.bincount(np.arange(count) * len(places) // count, minlength=len(places)) > 0
        if is_balanced(places[is_left]) and is_balanced(places[~is_left]):
            return is_left
        count += width * (1 + count // width // 8)
    return np.ones(len(places), dtype=np.bool_)


def _exchange_members(view: ClusterView, sets: Ints, rule: SpreadRule, stream: Stream) -> None:
    """Randomize ``sets`` in place: random pairs exchange a member, unless that breaks the rule or is less even."""
    count, width = sets.shape
    half = count // 2
    for turn in range(_PASSES * width if half else 0):
        rows = stream.permutation(count)[: 2 * half]
        columns = np.full(2 * half, turn % width)
        if turn // width % 2:
            # Members of the same column are of similar domains, so that only their exchange is usually legal.
            columns[half:] = stream.integer(width)
        leaving = sets[rows, columns]
        arriving = np.roll(leaving, half)
        rest = sets[rows]
        rest[np.arange(2 * half), columns] = -1
        costs = rule.costs_on(view, rest, arriving)
        change = costs - rule.costs_on(view, rest, leaving)
        is_legal = costs < ILLEGAL
        is_done = is_legal & np.roll(is_legal, half) & (change + np.roll(change, half) <= 0)
        sets[rows[is_done], columns[is_done]] = arriving[is_done]


def _cover(servers: Ints, loads: Floats, width: int) -> tuple[Ints, Floats]:
    """Return at most one set for each of ``servers``, with weights that give each its load.

    This is systematic sampling (Madow, 1949). The servers lie on a line, each as long as its load, and a set consists of
    those under ``width`` evenly spaced points. So adjacent servers get their share of every set, rounded up or down.
    """
    ends = np.cumsum(loads)
    spacing = ends[-1] / width
    cuts = np.unique(np.r_[0.0, (ends / spacing % 1).round(_DECIMALS), 1.0])
    lengths = np.diff(cuts)
    # Rounding can split one cut in two.
    is_kept = lengths.round(_DECIMALS - 1) > 0
    points = ((cuts[:-1] + lengths / 2)[is_kept, np.newaxis] + np.arange(width)) * spacing
    return servers[np.searchsorted(ends, points)], lengths[is_kept] * spacing

"""The counting method: multiplies failure rates by loss probabilities counted over the layout.

A *burst* is one failure event that destroys several replicas or fragments of a redundancy group. If a source has few
distinct events (a rack, two racks), each is checked against each row. If an event fails F of N machines, a group is lost
with a hypergeometric probability.

An *overlap* is a data loss from fragments that fail one by one, each before the earlier ones are repaired. Its rate is
the integral, over the failure times, of the failure rates and the probabilities that the repairs are still pending. This
is the leading-order term in the probability that a fragment is missing; the confidence interval covers the next order.

Counting ignores outages, and overlaps of a burst with other failures. If these can occur, its result is a lower bound.
"""

import math
from collections.abc import Sequence
from itertools import combinations

import numpy as np

from feitian_sim.kernel import Stream, portable_math
from feitian_sim.pangu.redundancy import Redundancy, mask_of
from feitian_sim.pangu.risk.estimates import Degenerate, Estimate, Floats, Losses, compute_hazard
from feitian_sim.pangu.risk.incidents import Episode, estimate_incidents_per_group, mask_failed_disks
from feitian_sim.pangu.risk.layout import SETS_AT_ONCE, Ints, Layout
from feitian_sim.pangu.risk.sampler import Bursts, compute_binomial_sizes, create_fixed_size
from feitian_sim.pangu.risk.sources import BINS, Source
from feitian_sim.pangu.risk.waits import Waits

#: Maximum number of distinct failure events of a source that are enumerated.
_MAX_INJECTIONS = 512
#: Maximum relative size of the next-order term for which the leading order is accepted.
_NEXT_ORDER = 0.5
#: Points of the integral over the age of a failure, and the first as a share of the longest wait.
_POINTS, _SHORTEST = 8192, 1e-9
#: The error of that integral and of the quantiles of the waits, as a share.
_NUMERICAL = 1e-3


def estimate_by_counting(
    layout: Layout, sources: Sequence[Source], waits: Waits, horizon_s: float, precision: float, stream: Stream
) -> tuple[Losses, list[str]]:
    """Estimate data loss within a horizon with the counting method; also describe any causes that it omits.

    Raises :class:`Degenerate` if the method does not apply.
    """
    destroying = [source for source in sources if source.effect != "outage"]
    single = [source for source in destroying if _takes_one_piece(layout, source)]
    bursts = [source for source in destroying if source not in single]
    total, left_out = Losses(), []
    for source in bursts:
        injections = float(source.injections.sum()) * len(source.sizes)
        each = compute_burst_losses(layout, source, precision, stream.child(source.name))
        if each is None:
            left_out.append(f"the bursts of {source.name}")
        elif injections:
            hazard = compute_hazard(each.incidents, injections) if source.times_s else each.incidents * injections
            total += Losses(each.incidents * injections, hazard, each.groups * injections, each.size_bytes * injections)
    if single:
        total += _estimate_overlaps(
            layout,
            [sources.index(single_source) for single_source in single],
            sources,
            waits,
            horizon_s,
            precision,
            stream,
        )
    is_timed = all(source.times_s for source in destroying)
    if bursts and not is_timed:
        left_out.append("failures during the repair of a burst")
    if len(destroying) < len(sources) and not is_timed:
        left_out.append("outages that delay repairs")
    return total, left_out


def _takes_one_piece(layout: Layout, source: Source) -> bool:
    """Whether failures occur at random times and each destroys at most one fragment per redundancy group."""
    return source.is_single and not source.times_s and is_apart(layout, source)


def is_apart(layout: Layout, source: Source) -> bool:
    """Whether no disk, machine or rack that the source can fail holds two fragments of one redundancy group."""
    return source.unit == "disk" or layout.count_max_per_domain(source.member) == 1


# --- bursts ---------------------------------------------------------------------------------------


def compute_burst_losses(layout: Layout, source: Source, precision: float, stream: Stream) -> Losses | None:
    """Return the data lost by one failure event in a fully redundant cluster; None if it cannot be counted."""
    if source.taken is not None:
        ways = [math.comb(size, taken) for size, taken in zip(source.sizes.tolist(), source.taken.tolist(), strict=True)]
        if sum(ways) <= _MAX_INJECTIONS:
            return _lookup_result(layout, source, source.taken, ways)
    if len(source.sizes) > 1 or (source.member[layout.pieces_on > 0] < 0).any() or not is_apart(layout, source):
        return None
    count = len(source.domain)
    sizes = (
        compute_binomial_sizes(count, source.chance)
        if source.taken is None
        else create_fixed_size(count, source.taken[0])
    )
    bursts = Bursts(source.member, sizes, is_apart=True)
    sums = np.cumsum(bursts.compute_fatal_chances(layout.scheme))
    if not sums[-1]:
        return Losses()

    def draw() -> Episode:
        group = stream.integer(len(layout.rows))
        hits = int(np.searchsorted(sums, stream.uniform() * sums[-1], side="right"))
        members = source.member[layout.rows[group]][_draw_fatal_order(layout.scheme, hits, stream)]
        return Episode(group, (), (source, source.draw_all_failed(members[:hits], members[hits:], stream)))

    groups = Estimate.exact(layout.groups * float(sums[-1]))
    incidents = (groups * estimate_incidents_per_group(layout, draw, precision)).cap_at(1.0)
    size_bytes = (
        layout.groups * layout.scheme.data_count * bursts.compute_lost_ratio(layout.scheme) * layout.mean_piece_bytes
    )
    return Losses(incidents, compute_hazard(incidents), groups, Estimate.exact(size_bytes))


def _lookup_result(layout: Layout, source: Source, taken: Ints, ways: list[int]) -> Losses:
    injections = [
        (np.array(members, dtype=np.int64), 1 / (ways[domain] * len(ways)))
        for domain in range(len(ways))
        for members in combinations(np.flatnonzero(source.domain == domain).tolist(), int(taken[domain]))
    ]
    sums = np.zeros(3)
    for first in range(0, len(injections), SETS_AT_ONCE):
        some = injections[first : first + SETS_AT_ONCE]
        failed = mask_failed_disks(layout, [[(source, members)] for members, _ in some])
        chance = np.array([chance for _, chance in some])
        sets, groups = layout.find_destroyed(failed)
        sizes = layout.piece_bytes[groups] * layout.scheme.count_lost(layout.mask_missing(failed, sets, groups)).astype(
            np.int64
        )
        sums += [
            chance[np.unique(sets)].sum(),
            layout.weight * chance[sets].sum(),
            layout.weight * (chance[sets] * sizes).sum(),
        ]
    incidents = Estimate.exact(min(1.0, float(sums[0])))
    return Losses(incidents, compute_hazard(incidents), Estimate.exact(float(sums[1])), Estimate.exact(float(sums[2])))


def _draw_fatal_order(scheme: Redundancy, count: int, stream: Stream) -> Ints:
    """Return a random permutation of the fragments in which losing the first ``count`` loses data."""
    while True:
        order = stream.permutation(scheme.width)
        if scheme.is_fatal(mask_of(order[:count].tolist())):
            return order


# --- overlaps -------------------------------------------------------------------------------------


def _estimate_overlaps(
    layout: Layout, numbers: list[int], sources: Sequence[Source], waits: Waits, horizon_s: float, precision: float,
    stream: Stream,
) -> Losses:  # fmt: skip
    """Estimate data loss from overlapping single-fragment failures of the sources indexed by ``numbers``."""
    scheme, own = layout.scheme, [sources[number] for number in numbers]
    # Disks of one kind are affected by the same sources. A piece gets its share of the damage of its disk.
    used = layout.pieces_on > 0
    kinds, kind = np.unique(np.stack([source.member[used] >= 0 for source in own], axis=1), axis=0, return_inverse=True)
    pieces = np.bincount(kind.ravel(), weights=layout.pieces_on[used])
    per_piece = np.bincount(kind.ravel()) / pieces
    exposure = kinds * np.where([source.effect == "damage" for source in own], per_piece[:, np.newaxis], 1.0)
    integral = _OverlapIntegral(waits, numbers, horizon_s, scheme.width - scheme.data_count)
    rates, repeats = np.unique(np.stack([source.injections for source in own], axis=1), axis=0, return_counts=True)
    bin_s = horizon_s / BINS
    groups, chunks, missing = np.zeros(3), np.zeros(3), 0.0
    for count in range(scheme.fewest_fatal, scheme.width - scheme.data_count + 2):
        # Orderings of ``count`` pieces in which the last one makes the set fatal.
        already = scheme.count_fatal_sets(count - 1) * (scheme.width - count + 1)
        orders = (scheme.count_fatal_sets(count) * count - already) * math.factorial(count - 1)
        for injections, repeat in zip(rates, repeats.tolist(), strict=True):
            each = exposure * injections / bin_s
            found = orders * repeat * bin_s * layout.groups * integral.compute_rate(each, pieces / pieces.sum(), count)
            groups += found
            chunks += found * scheme.compute_mean_chunks_lost(count)
            missing = max(missing, integral.compute_missing_ratio(each))
    next_order = scheme.width * scheme.fewest_fatal * missing
    if next_order > _NEXT_ORDER:
        raise Degenerate(f"a piece is missing {missing:.1%} of the time, which is too often for a sum of rare overlaps")
    lost, size_bytes = (
        Estimate(*bounds.tolist()).widen(next_order + _NUMERICAL) for bounds in (groups, chunks * layout.mean_piece_bytes)
    )
    incidents = lost * _estimate_overlap_incidents(layout, own, waits, precision, stream)
    return Losses(incidents, incidents, lost, size_bytes)


class _OverlapIntegral:
    """Computes the rate at which given replicas or fragments fail in sequence before any is repaired."""

    def __init__(self, waits: Waits, numbers: list[int], horizon_s: float, levels: int) -> None:
        quantiles = np.minimum(waits.quantiles_s[numbers], horizon_s)
        longest_s = max(float(quantiles.max()), 1.0)
        steps = portable_math.exps(np.arange(_POINTS + 1) / _POINTS * portable_math.log(_SHORTEST))
        ends = np.unique(np.concatenate([[0.0], longest_s * steps, quantiles.ravel()]))
        ages_s, self._widths = (ends[1:] + ends[:-1]) / 2, np.diff(ends)
        #: The probability that a repair still waits: [levels, sources, ages].
        waiting = np.array(
            [[waits.compute_pending_chance(number, 1 + at, ages_s) for number in numbers] for at in range(max(1, levels))]
        )
        if waits.is_serial:
            waiting[1:] = 1.0
        # After a failure that is detected sooner than others, the master may see a lower level than the true one.
        known_s = waits.known_s[numbers]
        is_sooner = (known_s < known_s[np.isfinite(known_s)].max(initial=0.0))[:, np.newaxis]
        minimum, maximum = (np.where(is_sooner, pick.accumulate(waiting), waiting) for pick in (np.minimum, np.maximum))
        self._waiting = (waiting, minimum, maximum)
        self._in_horizon = 1 - ages_s / horizon_s

    def compute_rate(self, rates: Floats, shares: Floats, count: int) -> Floats:
        """Return the rate of ``count`` overlapping failures, with its lower and upper bounds.

        ``rates``: failures per second, [kinds of disks, sources].
        """
        mean = (shares[:, np.newaxis] * rates).sum(axis=0, keepdims=True)
        overlap_rates = []
        for waiting, kinds, pick in zip(self._waiting, (mean, rates, rates), (np.min, np.min, np.max), strict=True):
            # For each age, the integral over the earlier failures, which are older.
            older, whole = self._in_horizon, 1.0
            for level in range(count - 1):
                parts = pick((kinds[:, :, np.newaxis] * waiting[level]).sum(axis=1), axis=0) * older * self._widths
                older, whole = np.cumsum(parts[::-1])[::-1] - parts / 2, float(parts.sum())
            overlap_rates.append(whole * float(pick(kinds.sum(axis=1))))
        return np.array(overlap_rates)

    def compute_missing_ratio(self, rates: Floats) -> float:
        """The fraction of time for which a replica or fragment on the least reliable kind of disk is missing."""
        return float((rates * (self._waiting[0][0] * self._widths).sum(axis=1)).sum(axis=1).max())


def _estimate_overlap_incidents(
    layout: Layout, sources: Sequence[Source], waits: Waits, precision: float, stream: Stream
) -> Estimate:
    """Estimate data-loss incidents per lost redundancy group: 1 / the number of groups on the same failed devices.

    If groups are repaired one by one, some may already be safe. The confidence interval then extends to 1.
    """
    scheme, shares = layout.scheme, []
    for source in {candidate.unit: candidate for candidate in sources if candidate.effect == "loss"}.values():

        def draw(source: Source = source) -> Episode:
            group, count = stream.integer(len(layout.rows)), scheme.fewest_fatal
            members = source.member[layout.rows[group]][_draw_fatal_order(scheme, count, stream)[:count]]
            return Episode(group, (), (source, members[members >= 0]))

        shares.append(estimate_incidents_per_group(layout, draw, precision))
    is_everywhere = all((candidate.member[layout.pieces_on > 0] >= 0).all() for candidate in sources)
    if not waits.is_shared or not is_everywhere or any(candidate.effect == "damage" for candidate in sources):
        shares.append(Estimate.exact(1.0))
    if len(shares) == 1:
        return shares[0]
    low, high = min(share.low for share in shares), min(1.0, max(share.high for share in shares))
    return Estimate(math.sqrt(low * high), low, high, min(share.effective for share in shares))

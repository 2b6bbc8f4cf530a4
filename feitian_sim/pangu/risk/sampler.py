"""The sampler of simultaneous losses: bursts, in which random *members* (servers, disks or racks) fail at once.

The *size* of a burst is the number of members that fail. It is fixed in a survey, and binomial after a power outage.

Only bursts that destroy a given row are drawn. One that destroys K distinct rows counts as 1/K, and the probability of
any loss is the mean of that times the sum of the probabilities of all rows (Karp and Luby, FOCS 1983). The relative
error does not grow as losses become rare. Equal rows count once, so the few chunks that repairs have scattered get as
much attention as a full copyset. The draws are stratified by size, since small bursts destroy few rows but cause many of
the losses.

Bursts that destroy real chunks but no weighted row are estimated from those that destroy one row and two
(:mod:`.unseen`). Fixed groups have several rows, and add none. This is up to a quarter too low for wide codes, whose
bursts differ widely.
"""

import math
from dataclasses import dataclass
from functools import lru_cache
from itertools import combinations

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.pangu.risk.domain_losses import group_by_domain
from feitian_sim.pangu.risk.estimates import ZERO, Estimate, Floats, Z, draw_columns
from feitian_sim.pangu.risk.layout import SETS_AT_ONCE, Ints, Layout
from feitian_sim.pangu.risk.unseen import compute_unseen_per_once

Flags = npt.NDArray[np.bool_]
#: The draws of a row and of the members that it loses, from which bursts are completed.
_DRAWS = 1 << 16
#: The parts of the bursts, whose differences give the error, and Student's t of a 95 % interval from so many.
_PARTS, _T = 16, 2.131
#: Looking up a subset of a burst costs about as much as scanning so many rows.
_LOOKUP_ROWS = 16


@dataclass(frozen=True, slots=True)
class Bursts:
    """Random failures of the members. ``member``: that of each device, or -1; every device with data has one.

    ``sizes``: the probability of each size, from 0 to all members. ``is_apart``: no member holds two pieces of a group.
    """

    member: Ints
    sizes: Floats
    is_apart: bool

    def compute_hit_chances(self, given: int) -> Floats:
        """Return P(a burst has the size, and of ``given`` members takes just j chosen ones): float64[j, sizes]."""
        count, sizes = len(self.sizes) - 1, np.flatnonzero(self.sizes)
        steps = np.arange(given)[:, np.newaxis]
        # Falling factorials of the failed members, of the spared ones and of all, scaled so that they do not overflow.
        failed, spared, total = (
            np.cumprod(np.vstack([np.ones(len(start)), np.maximum(start - steps, 0) / count]), axis=0)
            for start in (sizes, count - sizes, np.array([count]))
        )
        chances = np.zeros((given + 1, count + 1))
        chances[:, sizes] = self.sizes[sizes] * failed * spared[::-1] / total[-1]
        return chances

    def compute_fatal_chances(self, scheme: Redundancy) -> list[float]:
        """By the number of pieces that it takes, the probability that a burst destroys a group on distinct members."""
        chances = self.compute_hit_chances(scheme.width).sum(axis=1).tolist()
        return [scheme.count_fatal_sets(hits) * chance for hits, chance in enumerate(chances)]

    def compute_lost_ratio(self, scheme: Redundancy) -> float:
        """Return the probability that a burst destroys a given chunk of a group on distinct members."""
        chances = self.compute_hit_chances(scheme.width).sum(axis=1).tolist()
        return math.fsum(scheme.count_destroying_sets(hits) * chance for hits, chance in enumerate(chances))


def create_fixed_size(members: int, size: int) -> Floats:
    """Return the ``sizes`` of bursts that take exactly ``size`` of ``members``."""
    return np.array(np.arange(members + 1) == size, dtype=np.float64)


def compute_binomial_sizes(members: int, ratio: float) -> Floats:
    """Return the ``sizes`` if each member fails with ``ratio``, by products alone, which are equal on all processors."""
    mode = min(members, int((members + 1) * ratio))
    above, below = np.arange(mode, members), np.arange(mode, 0, -1)
    rising = np.cumprod((members - above) * ratio / ((above + 1) * (1 - ratio)))
    falling = np.cumprod(below * (1 - ratio) / ((members - below + 1) * ratio))
    terms: Floats = np.concatenate([falling[::-1], [1.0], rising])
    return terms / math.fsum(terms)


class BurstSampler:
    """Draws bursts in proportion to their probability, times the number of rows of ``layout`` that they destroy.

    It first draws rows with enough of their members to lose ``fewest_fatal`` pieces, and keeps the *losses*: those that
    are fatal. Losses are of one *kind* if their rows have equally many members, and lose equally many.
    """

    def __init__(self, layout: Layout, bursts: Bursts, stream: Stream, draws: int = _DRAWS) -> None:
        self._stream, scheme = stream, layout.scheme
        is_all = len(layout.rows) <= draws
        rows = np.arange(len(layout.rows)) if is_all else layout.draw_groups(stream, draws)
        members, masks, needed = group_by_domain(bursts.member[layout.rows[rows]], scheme)
        counts, side = np.count_nonzero(masks, axis=1), masks.shape[1] + 1
        # By the members of a row and by those that fail: the probability of one choice of them, and that of any.
        chances = {count: bursts.compute_hit_chances(count) for count in np.unique(counts).tolist()}
        of_any = np.zeros((side, side))
        for count, of_one in chances.items():
            of_any[count, : count + 1] = [math.comb(count, hits) * float(each.sum()) for hits, each in enumerate(of_one)]
        sums = np.cumsum(of_any[counts] * (np.arange(side) >= needed[:, np.newaxis]))
        max_pieces = int(np.flatnonzero(bursts.sizes)[-1]) * int(np.bitwise_count(masks).max())
        #: Whether it is certain that no burst destroys a row.
        self.is_harmless = not sums[-1] and (is_all or max_pieces < scheme.fewest_fatal)
        points = np.sort(stream.uniforms(draws if sums[-1] else 0))
        drawn, hits = np.divmod(np.searchsorted(sums, points * sums[-1], side="right"), side)
        keys = stream.uniforms(len(drawn) * (side - 1)).reshape(-1, side - 1) + (masks[drawn] == 0)
        is_lost = keys <= np.sort(keys, axis=1)[np.arange(len(drawn)), hits - 1, np.newaxis]
        missing = (masks[drawn] * is_lost).sum(axis=1)
        losses, kind_of = np.flatnonzero(scheme.mask_fatal(missing)), (counts[drawn] * side + hits).astype(np.int16)
        losses = losses[np.argsort(kind_of[losses], kind="stable")]
        kinds, self._starts, self._counts = np.unique(kind_of[losses], return_index=True, return_counts=True)
        self._is_lost = is_lost[losses]
        self._members, self._is_member = members[drawn[losses]], masks[drawn[losses]] != 0
        each_ratio = float(sums[-1]) / len(rows)
        #: The expected share of the data that a burst destroys.
        self.lost_ratio = Estimate.from_samples(
            scheme.count_lost(missing[losses]) * each_ratio / scheme.data_count, draws
        )
        #: float64[kinds, sizes]: the probability that a burst has the size, and that a random row has a loss of the kind.
        self.chances = np.zeros((len(kinds), len(bursts.sizes)))
        for number, (count, lost) in enumerate(divmod(kind, side) for kind in kinds.tolist()):
            fatal_ratio = each_ratio * self._counts[number] / draws / of_any[count, lost]
            ways = scheme.count_fatal_sets(lost) if bursts.is_apart else fatal_ratio * math.comb(count, lost)
            self.chances[number] = float(ways) * chances[count][lost]
        #: The relative standard error of their sum.
        self.error_ratio = 0.0 if bursts.is_apart else math.sqrt((1 - len(losses) / draws) / max(1, len(losses)))

    def draw(self, sizes: Ints) -> Flags:
        """Draw a burst of each of ``sizes``, and return the members that fail: [bursts, members]."""
        stream, numbers = self._stream, np.arange(len(sizes))
        kinds = draw_columns(self.chances[:, sizes].T, stream)
        drawn = self._starts[kinds] + (stream.uniforms(len(sizes)) * self._counts[kinds]).astype(np.int64)
        # The members with the lowest keys fail: those that the row loses, and random ones outside it.
        keys = stream.uniforms(len(sizes) * (self.chances.shape[1] - 1)).reshape(len(sizes), -1)
        burst, column = np.nonzero(self._is_member[drawn])
        keys[burst, self._members[drawn[burst], column]] = np.where(self._is_lost[drawn[burst], column], -1.0, 2.0)
        is_failed: Flags = keys <= np.sort(keys, axis=1)[numbers, sizes - 1, np.newaxis]
        return is_failed


def estimate_lost_ratio(layout: Layout, bursts: Bursts, stream: Stream) -> Estimate:
    """Return the expected share of the data that a burst destroys."""
    if bursts.is_apart:
        return Estimate.exact(bursts.compute_lost_ratio(layout.scheme))
    return BurstSampler(layout, bursts, stream).lost_ratio


def estimate_loss_chance(
    layout: Layout, bursts: Bursts, stream: Stream, *, weight: int, precision: float, batch_size: int, max_bursts: int
) -> Estimate:
    """Return the probability that a burst destroys any data, if each row stands for ``weight`` groups.

    Batches of bursts, a multiple of 64, are drawn up to ``max_bursts`` or a relative standard error of ``precision``.
    """
    sets, row_counts = layout.distinct
    # If each draw is a loss and their probability is known, a few for each burst suffice.
    draws = min(_DRAWS, 4 * max(batch_size, max_bursts)) if bursts.is_apart and layout.is_order_free else _DRAWS
    sampler = BurstSampler(sets, bursts, stream, draws)
    if not len(sampler.chances):
        return ZERO if sampler.is_harmless else Estimate(0.0, 0.0, 3 / _DRAWS, 0.0)
    union_bounds = sampler.chances.sum(axis=0) * len(sets.rows)
    # Only a set with one row may stand for others.
    upper_bounds = np.minimum(bursts.sizes, union_bounds * (1 + (weight - 1) * float(np.mean(row_counts == 1))))
    sizes, sums = _Sizes(bursts.sizes, union_bounds, upper_bounds), np.cumsum(upper_bounds)
    drawn = np.zeros((0, 3), dtype=np.int64)
    while True:
        # Evenly spaced points give each size its share of the bursts.
        points = (np.arange(batch_size) + stream.uniforms(1)) / batch_size
        for some in np.searchsorted(sums, points * sums[-1], side="right").reshape(-1, SETS_AT_ONCE):
            numbers, destroyed = _find_destroyed(sets, sampler.draw(some)[:, bursts.member], bursts)
            columns = [np.bincount(numbers, counts, SETS_AT_ONCE) for counts in (None, row_counts[destroyed])]
            drawn = np.concatenate([drawn, np.column_stack([*columns, some]).astype(np.int64)])
        share = _estimate_share(drawn, sizes, weight)
        if len(drawn) >= max_bursts or share.error_ratio <= precision:
            return (share * float(sums[-1])).widen(Z * sampler.error_ratio).cap_at(1.0)


def _find_destroyed(sets: Layout, is_failed: Flags, bursts: Bursts) -> tuple[Ints, Ints]:
    """Return the pairs of a burst and one of the distinct ``sets`` that it destroys. ``is_failed``: [64, devices]."""
    is_failed, width = is_failed & (bursts.member >= 0), sets.scheme.width
    can_look_up = bursts.is_apart and sets.can_encode and not sets.scheme.is_code
    if not can_look_up or SETS_AT_ONCE * _LOOKUP_ROWS * math.comb(is_failed.sum(axis=1).max(), width) >= len(sets.rows):
        shifts = np.arange(SETS_AT_ONCE, dtype=np.uint64)[:, np.newaxis]
        return sets.find_destroyed(np.bitwise_or.reduce(is_failed.astype(np.uint64) << shifts))
    subsets = [devices[list_subsets(len(devices), width)] for devices in map(np.flatnonzero, is_failed)]
    numbers, codes = np.repeat(np.arange(SETS_AT_ONCE), list(map(len, subsets))), sets.encode(np.concatenate(subsets))
    rows = np.minimum(np.searchsorted(sets.codes, codes), len(sets.codes) - 1)
    return numbers[is_found := sets.codes[rows] == codes], rows[is_found]


@lru_cache(maxsize=64)
def list_subsets(members: int, size: int) -> Ints:
    """Return all subsets of ``size`` of ``range(members)``, each ascending. The array is shared, so do not change it."""
    return np.array(list(combinations(range(members), size)))


@dataclass(frozen=True, slots=True)
class _Sizes:
    """By size: the probability of a burst; that times the mean number of destroyed sets; and the most with a loss."""

    chances: Floats
    union_bounds: Floats
    upper_bounds: Floats


def _estimate_share(bursts: Ints, sizes: _Sizes, weight: int) -> Estimate:
    """Return the chance of a loss as a share of the sum of the upper bounds, with the jackknife's interval.

    ``bursts``: for each, the distinct sets and the rows that it destroys, and its size.
    """
    parts = np.arange(len(bursts)) % _PARTS
    chances, scales = _estimate_by_size(bursts, sizes, weight)
    share = math.fsum(scales * np.minimum(1.0, chances))
    # The chances are not capped here, since that would hide their error.
    uncapped = math.fsum(scales * chances)
    others = (_estimate_by_size(bursts[parts != part], sizes, weight) for part in range(_PARTS))
    shifts = [math.fsum(np.multiply(*other)) - uncapped for other in others]
    half = _T * math.sqrt(math.fsum(shift * shift for shift in shifts) * (_PARTS - 1) / _PARTS)
    return Estimate(share, max(0.0, share - half), share + half, len(bursts))


def _estimate_by_size(bursts: Ints, sizes: _Sizes, weight: int) -> tuple[Floats, Floats]:
    """Return for each drawn size the chance of a loss, which noise can take above 1, and its factor in the share."""
    set_counts, row_counts, lost_counts = bursts.T
    counts, size_of, drawn = np.unique(lost_counts, return_inverse=True, return_counts=True)
    # Numbers of bursts by size, as if they were drawn without the condition that they destroy a set.
    total = drawn * sizes.chances[counts] / sizes.union_bounds[counts]
    seen = np.bincount(size_of, 1 / set_counts)
    once = np.bincount(size_of, row_counts == 1)
    twice = np.bincount(size_of, (row_counts == 2) / set_counts)
    # Those that destroy no row but could have. If none destroys two, nothing shows that any burst is harmless.
    exposed = once * np.maximum(0.0, once - 1) / (2 * twice + 1) + (twice == 0) * np.maximum(0.0, total - seen)
    unseen = once * compute_unseen_per_once(np.maximum(once, 1) / np.maximum(exposed, 1e-9), weight)
    scales = drawn / len(bursts) * sizes.chances[counts] / sizes.upper_bounds[counts]
    return _pool_until_rising((seen + unseen) / total, scales), scales


def _pool_until_rising(chances: Floats, weights: Floats) -> Floats:
    """Return the chances, with their weighted mean where they fall: a larger burst cannot be safer.

    This is isotonic regression. SciPy's is compiled, and may round differently on another processor.
    """
    pools: list[tuple[float, float, int]] = []
    for chance, weight in zip(chances.tolist(), weights.tolist(), strict=True):
        pools.append((chance, weight, 1))
        while len(pools) > 1 and pools[-2][0] > pools[-1][0]:
            last_mean, last_weight, last_length = pools.pop()
            mean, weight, length = pools.pop()
            total = last_weight + weight
            pools.append(((last_mean * last_weight + mean * weight) / total, total, last_length + length))
    return np.array([mean for mean, _, length in pools for _ in range(length)])

"""Converts lost redundancy groups to data-loss incidents by counting how many groups are lost together.

An *episode* is the failure events that destroy one group, drawn in proportion to its likelihood. If K groups are lost
together, it counts as 1/K incidents, as in :mod:`.sampler`. Unlike there, repairs may have saved some of the groups.

In a weighted table, a row that is lost with others stands for ``weight`` groups that are lost together. One that is lost
alone may instead stand for groups on many different disks. How many real groups are lost with it is estimated from the
number of episodes with one other row against those with none (:mod:`.unseen`).
That is exact if all episodes of a size endanger equally many groups. If they differ, it gives too few incidents (Chao,
Biometrics 1987), so the upper end of the interval also allows for the differences that the episodes with two rows show.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

import numpy as np

from feitian_sim.kernel import portable_math
from feitian_sim.pangu.risk.estimates import Estimate, Floats
from feitian_sim.pangu.risk.layout import SETS_AT_ONCE, Bits, Ints, Layout, count_by_set
from feitian_sim.pangu.risk.sources import Source
from feitian_sim.pangu.risk.unseen import compute_unseen_per_once
from feitian_sim.pangu.risk.verdict import FEWEST_EFFECTIVE

#: A failure event: its source, and the members that failed.
Injection = tuple[Source, Ints]
#: Minimum and maximum number of samples. Above the minimum, sampling stops once this many pieces were scanned.
_FEWEST, _MAXIMUM, _PIECES = 256, 4096, 400_000_000


@dataclass(frozen=True, slots=True)
class Episode:
    """The failure events that destroyed a redundancy group; ``last`` is None for silent corruption.

    ``waiting``: the probability that another group on the same devices still awaited repair at the last event.
    """

    group: int
    earlier: tuple[Injection, ...]
    last: Injection | None
    waiting: float = 1.0
    #: Its likelihood ratio.
    weight: float = 1.0
    #: See :attr:`.Waits.batch_size`.
    batch_size: float = 1.0


def estimate_incidents_per_group(layout: Layout, draw: Callable[[], Episode], precision: float) -> Estimate:
    """Estimate incidents per lost redundancy group as the mean of weight / K, for K groups lost together.

    Loss episodes are sampled until the relative standard error reaches ``precision`` or a sample limit is hit.
    """
    samples = np.zeros((0, 5))
    while True:
        samples = np.concatenate([samples, _sample(layout, [draw() for _ in range(SETS_AT_ONCE)])])
        mean, count = _estimate_mean(samples, layout.weight), len(samples)
        is_expensive = count // SETS_AT_ONCE * layout.rows.size >= _PIECES
        # A weighted table is cheap to scan, so sampling continues while the verdict would reject it.
        is_thin = layout.weight > 1 and 0 < mean.effective < FEWEST_EFFECTIVE and count < 8 * _MAXIMUM
        if count >= _FEWEST and (is_expensive or (not is_thin and (mean.error_ratio <= precision or count >= _MAXIMUM))):
            # By the rule of three, 3 in n episodes may hold a second loss that no sample has shown; it halves the share.
            return mean.widen(1.5 / count)


def _estimate_mean(samples: Floats, weight: int) -> Estimate:
    """Return the mean share of the episodes of :func:`_sample`, corrected for the rows that were lost alone."""
    shares, ratios, others, waiting, sizes = samples.T
    alone = np.flatnonzero(others == 0)
    if weight == 1 or not len(alone):
        return Estimate.from_samples(shares * ratios, len(samples))
    kinds = sizes.astype(np.int64)
    none, one, two = (np.bincount(kinds, others == count)[kinds[alone]] for count in (0, 1, 2))
    # The ratios (k + 1) f(k + 1) / f(k) of a Poisson count's frequencies are equal, and those of a mixture rise. They are
    # extrapolated to the episodes in which no row is lost (Rocchetti, Bunge and Böhning, Ann. Appl. Stat. 2011).
    dispersion = np.where(one > 0, np.maximum(2 * two * none / np.maximum(one * one, 1), 1.0), 1.0)
    waiting = np.clip(waiting[alone], 1e-6, 1.0)
    means = []
    # The ends of the 95 % interval of a Poisson count have square roots that differ from its own by 1.
    for shift, divisor in ((0, 1.0), (1, 1.0), (-1, dispersion)):
        root = np.maximum(np.sqrt(one) + shift, 0)
        rate = np.clip(root * root / none / divisor, 1e-3 / weight, 30.0)
        corrected = shares.copy()
        # With this term the mean is that of Poisson(weight * rate) other groups, if the other rows are Poisson(rate).
        corrected[alone] += compute_unseen_per_once(rate, weight, waiting) / weight
        means.append(Estimate.from_samples(np.minimum(corrected, 1.0) * ratios, len(samples)))
    mean, low, high = means
    return mean * Estimate(1.0, min(1.0, low.value / mean.value), max(1.0, high.value / mean.value))


def _sample(layout: Layout, episodes: Sequence[Episode]) -> Floats:
    """Count the groups that are lost together in each episode: float64[episodes, 5].

    The columns: the mean 1/K if all groups of a row share their disks, or 0 if data was lost earlier; the likelihood
    ratio; the other rows that are lost, or -1 if the failed disks alone do not destroy the episode's row; the probability
    that another group on its disks is lost with it; and the binary logarithm of the number of failed disks.
    """
    earlier = mask_failed_disks(layout, [episode.earlier for episode in episodes])
    last = mask_failed_disks(layout, [() if episode.last is None else (episode.last,) for episode in episodes])

    def count_losses(of: Layout, sets: Ints, groups: Ints, weights: Ints | None) -> Floats:
        before = of.scheme.mask_fatal(of.mask_missing(earlier, sets, groups))
        at_once = of.scheme.mask_fatal(of.mask_missing(last, sets, groups)) & ~before
        kinds = 3 * sets + np.where(before, 0, np.where(at_once, 1, 2))
        return np.bincount(kinds, weights, minlength=3 * len(episodes)).reshape(-1, 3).T.astype(np.float64)

    rows, alike = layout.merged or (layout, None)
    if layout.is_order_free:
        # Only the number of failed pieces matters, so all episodes are counted at once.
        lost = rows.find_endangered(earlier | last)
        part = replace(rows, rows=rows.rows[hit := np.flatnonzero(lost)])
        before, at_once = (part.find_endangered(failed) for failed in (earlier, last))
        kinds = before, at_once & ~before, lost[hit] & ~before & ~at_once
        counts = np.array([count_by_set(bits, None if alike is None else alike[hit]) for bits in kinds], np.float64)
    else:
        sets, groups = rows.find_destroyed(earlier | last)
        counts = count_losses(rows, sets, groups, None if alike is None else alike[groups])
    # An episode's own group is not one of the others.
    numbers, own = np.arange(len(episodes)), np.array([episode.group for episode in episodes])
    is_lost = layout.scheme.mask_fatal(layout.mask_missing(earlier | last, numbers, own))
    of_own = count_losses(layout, numbers[is_lost], own[is_lost], None)
    others = np.where(is_lost, counts.sum(axis=0) - 1, -1)
    counts = layout.weight * counts - of_own
    shares = [_share_in_batches(episode, *map(int, row)) for episode, *row in zip(episodes, *counts, strict=True)]
    ratios, waiting = np.array([(episode.weight, episode.waiting) for episode in episodes]).T
    sizes = [size.bit_length() for size in count_by_set(earlier | last).tolist()]
    return np.column_stack([shares, ratios, others, np.where(of_own[1], 1.0, waiting), sizes])


def _share_in_batches(episode: Episode, before: int, certain: int, possible: int) -> float:
    """As :func:`_share`, if whole batches wait independently of each other, and not single groups.

    A batch in which some group still waits is either untouched, or being copied. In the latter case its remaining share f
    has the density 2 f, so the mean of 1 / f is 2: at least half of a batch counts as lost.
    """
    size = episode.batch_size
    if size <= 1 or certain or possible < size / 2:
        return _share(episode.waiting, before, certain, possible)
    batches = max(1, round((possible + 1) / size))
    lost_of_each = max(1.0, (possible + 1) / batches * max(episode.waiting, 0.5))
    return _share(episode.waiting, round(before / size), 0, batches - 1) / lost_of_each


def _share(waiting: float, before: int, certain: int, possible: int) -> float:
    """E[1/K] for K = 1 + certain + Binomial(possible, waiting), times the chance that none of ``before`` was lost."""

    def compute_no_loss_chance(count: int) -> float:
        return 1.0 if not count else 0.0 if waiting >= 1 else portable_math.power(1 - waiting, count)

    if certain or possible * waiting < 1e-6:
        return compute_no_loss_chance(before) / (1 + certain + possible * waiting)
    return compute_no_loss_chance(before) * (1 - compute_no_loss_chance(possible + 1)) / ((possible + 1) * waiting)


def mask_failed_disks(layout: Layout, sets: Sequence[Sequence[Injection]]) -> Bits:
    """The failed disks of up to 64 sets of failure events, with a bit for each set."""
    by_source: dict[Source, Bits] = {}
    for number, injections in enumerate(sets):
        for source, members in injections:
            if source not in by_source:
                # The last entry stays empty: it is that of disks without a member.
                by_source[source] = np.zeros(len(source.domain) + 1, dtype=np.uint64)
            by_source[source][members] |= np.uint64(1 << number)
    failed = np.zeros(layout.device_count, dtype=np.uint64)
    for source, bits in by_source.items():
        failed |= bits[source.member]
    return failed

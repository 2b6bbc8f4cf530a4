"""Bursts (correlated failures): the data lost when random servers fail permanently at the same time.

If its pieces are on distinct servers, a chunk is lost with the same probability wherever it is placed: C(F,R)/C(N,R) for
R replicas, when F of N servers fail. Placements differ in how often any data is lost (Cidon et al., Copysets, ATC 2013),
and so in how much is lost at one time. The last stripe of a dataset counts as full.

P(any loss) is sampled (:mod:`.sampler`), except in three cases:

- On a small cluster every burst is counted.
- Let S1 be the sum of the failure probabilities of all copysets of replicas, and S2 the same sum over all pairs of them.
  Then S1 - S2 <= P <= S1 (Bonferroni). If these bounds are close, they determine P.
- P is 1 if thousands of plain random bursts all lose data, since the sampler would scatter around that value.
"""

import math
from dataclasses import dataclass
from itertools import combinations

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.pangu.risk.estimates import Estimate, Z
from feitian_sim.pangu.risk.layout import Ints, Layout, Rows, count_distinct_rows
from feitian_sim.pangu.risk.sampler import (
    Bursts,
    Flags,
    compute_binomial_sizes,
    create_fixed_size,
    estimate_loss_chance,
    estimate_lost_ratio,
    list_subsets,
)

#: S2 is counted while S1 is below this, and P taken as counted when S2 is less than this share of S1.
_RARE, _CLOSE = 0.1, 0.06
#: Bursts drawn per batch, their maximum number, and the relative half-width of the 95 % interval at which drawing stops.
_BATCH, _MAX_BURSTS, _NARROW = 256, 4096, 0.01
#: Sampled bursts times the pieces of stripes that each is tried on, at most: a few seconds. Fewer widen the interval.
_WORK = 4_000_000_000
#: The same three limits for power outages, whose sizes differ.
_OUTAGE_BATCH, _MAX_OUTAGES, _OUTAGE_WORK = 1024, 1 << 15, 12_800_000_000
#: All bursts are counted if there are at most this many, and at most this many pairs of a burst and a distinct row.
_ALL_BURSTS, _ALL_PAIRS = 200_000, 10_000_000
#: Plain random bursts that must all lose data for P(any loss) to count as 1, and those of them that are tried first.
_PLAIN_BURSTS = 4096
_FIRST_PLAIN_BURSTS = 64


@dataclass(frozen=True, slots=True)
class BurstRisk:
    """The risk when ``failures`` servers fail at once: P(any loss) with bounds, and the expected chunks lost.

    If ``counted``, the bounds are exact; otherwise they are a 95 % interval from ``trials`` sampled bursts.
    """

    failures: int
    any_loss_ratio: float
    low: float
    high: float
    counted: bool
    trials: int
    expected_chunks: float

    @property
    def chunks_per_incident(self) -> float:
        """Expected number of lost chunks, given that any is lost."""
        return self.expected_chunks / self.any_loss_ratio if self.any_loss_ratio > 0 else 0.0


def compute_subset_probability(servers: int, failures: int, members: int) -> float:
    """Return the probability that ``members`` given servers all fail when ``failures`` of ``servers`` fail.

    This is C(F,m)/C(N,m).
    """
    if failures < members:
        return 0.0
    return math.prod((failures - i) / (servers - i) for i in range(members))


def estimate_outage(layout: Layout, loss_ratio: float, precision: float, stream: Stream) -> tuple[Estimate, Estimate]:
    """Return the probability of any loss, and the expected share of the data lost, if each server fails independently.

    Sampling ends at a relative standard error of ``precision``.
    """
    bursts = Bursts(layout.server_of, compute_binomial_sizes(layout.view.count, loss_ratio), layout.is_apart)
    chance = estimate_loss_chance(
        layout, bursts, stream.child("chance"), weight=layout.weight, precision=precision, batch_size=_OUTAGE_BATCH,
        max_bursts=min(_MAX_OUTAGES, _OUTAGE_WORK // layout.distinct[0].rows.size),
    )  # fmt: skip
    return chance, estimate_lost_ratio(layout, bursts, stream.child("size"))


def estimate_burst_risk(layout: Layout, failures: int, stream: Stream, *, is_rough: bool = False) -> BurstRisk:
    """Return the risk when ``failures`` random servers fail at once. P(any loss) is that of the rows, without weight.

    ``is_rough``: sample a few bursts instead of computing bounds. Raises ValueError for more failures than servers.
    """
    scheme, servers = layout.scheme, len(layout.servers)
    if not 0 <= failures <= servers:
        raise ValueError(f"{failures} of {pluralize(servers, 'server')} cannot fail")
    if not layout.chunks or failures < (scheme.fewest_fatal if layout.is_apart else 1):
        return BurstRisk(failures, 0.0, 0.0, 0.0, True, 0, 0.0)
    member = np.full(layout.device_count, -1)
    member[layout.servers] = np.arange(servers)
    bursts = Bursts(member, create_fixed_size(servers, failures), layout.is_apart)
    expected = _estimate_lost_chunks(layout, bursts, failures, stream)
    if (bounds := _count_bounds(layout, failures, is_rough=is_rough)) is not None:
        return BurstRisk(failures, bounds[0], *bounds, True, 0, expected)
    if expected > layout.weight and _is_loss_certain(layout, failures, stream.child("plain")):
        # The lower bound is by the rule of three.
        return BurstRisk(failures, 1.0, 1 - 3 / _PLAIN_BURSTS, 1.0, False, _PLAIN_BURSTS, expected)
    max_bursts = min(_MAX_BURSTS, _WORK // layout.distinct[0].rows.size) if scheme.is_code else _MAX_BURSTS
    chance = estimate_loss_chance(
        layout,
        bursts,
        stream,
        weight=1,
        precision=_NARROW / Z,
        batch_size=_BATCH,
        max_bursts=1 if is_rough else max_bursts,
    )
    trials = round(chance.effective) if chance.high else 0
    return BurstRisk(failures, chance.value, chance.low, chance.high, not chance.high, trials, expected)


def _estimate_lost_chunks(layout: Layout, bursts: Bursts, failures: int, stream: Stream) -> float:
    """The mean number of chunks that a burst destroys; sampled only if groups share servers on a large cluster."""
    if not layout.is_apart:
        rows, counts = count_distinct_rows(layout.rows)
        if (failed := _enumerate_bursts(layout, failures, len(rows))) is not None:
            lost_chunks = layout.scheme.count_lost(_mask_missing_pieces(rows, failed)).mean(axis=1)
            return layout.weight * float((lost_chunks * counts).sum())
    return layout.chunks * estimate_lost_ratio(layout, bursts, stream).value


def _count_bounds(layout: Layout, failures: int, *, is_rough: bool) -> tuple[float, float] | None:
    """Return exact bounds of P(any loss), of which the lower one is the better value; None if it must be sampled."""
    scheme, sets = layout.scheme, layout.distinct[0]
    first = len(sets.rows) * compute_subset_probability(len(layout.servers), failures, scheme.width)
    has_copysets = layout.is_apart and not scheme.is_code
    if failures == len(layout.servers):
        return 1.0, 1.0
    if has_copysets and failures == scheme.width:
        # No two sets fit into the burst: the chances add up.
        return first, first
    if (failed := _enumerate_bursts(layout, failures, len(sets.rows))) is not None:
        exact = float(_mask_destructive_bursts(scheme, sets.rows, failed).mean())
        return exact, exact
    if not has_copysets or not sets.can_encode or is_rough or first > _RARE:
        return None
    second = _sum_pair_probabilities(sets, failures)
    # The next term of the series is S2 * S1 / 3 where sets fail independently: 0.2 % at most.
    return (first - second, first) if second <= _CLOSE * first else None


def _is_loss_certain(layout: Layout, failures: int, stream: Stream) -> bool:
    """Return whether many plain random bursts all destroy a row. At most a few thousand rows are tried."""
    rows = layout.distinct[0].rows
    tried_rows = rows[:: 1 + len(rows) * _PLAIN_BURSTS // (4 * _ALL_PAIRS)]
    for count in (_FIRST_PLAIN_BURSTS, _PLAIN_BURSTS - _FIRST_PLAIN_BURSTS):
        keys = stream.uniforms(count * len(layout.servers)).reshape(count, -1)
        failed = np.zeros((layout.view.count, count), dtype=np.bool_)
        failed[layout.servers[np.argpartition(keys, failures - 1, axis=1)[:, :failures].T], np.arange(count)] = True
        if not _mask_destructive_bursts(layout.scheme, tried_rows, failed).all():
            return False
    return True


def _enumerate_bursts(layout: Layout, failures: int, rows: int) -> Flags | None:
    """Return every burst as bool[servers of the view, bursts]; None if there are too many to try on ``rows`` rows."""
    count = math.comb(len(layout.servers), failures)
    if count > _ALL_BURSTS or count * max(rows, layout.view.count) > _ALL_PAIRS:
        return None
    failed = np.zeros((layout.view.count, count), dtype=np.bool_)
    failed[np.array(list(combinations(layout.servers.tolist(), failures))).T, np.arange(count)] = True
    return failed


def _mask_missing_pieces(rows: Rows, failed: Flags) -> Ints:
    """Return the masks of the pieces that each row loses in each burst of ``failed``: int64[rows, bursts]."""
    masks = np.zeros((len(rows), failed.shape[1]), dtype=np.min_scalar_type(1 << rows.shape[1]))
    for piece, column in enumerate(rows.T):
        masks |= failed[column] * masks.dtype.type(1 << piece)
    return masks.astype(np.int64)


def _mask_destructive_bursts(scheme: Redundancy, rows: Rows, failed: Flags) -> Flags:
    """Return whether each burst of ``failed`` (bool[servers, bursts]) destroys any of ``rows``."""
    is_fatal, start = np.zeros(failed.shape[1], dtype=np.bool_), 0
    while start < len(rows) and len(left := np.flatnonzero(~is_fatal)):
        end = start + 1 + (1 << 19) // len(left)
        is_fatal[left] = scheme.mask_fatal(_mask_missing_pieces(rows[start:end], failed.take(left, axis=1))).any(axis=0)
        start = end
    return is_fatal


def _sum_pair_probabilities(sets: Layout, failures: int) -> float:
    """The sum, over all pairs of the distinct ``sets`` of replicas, of the chance that both fail."""
    replicas, servers = sets.scheme.width, len(sets.servers)
    # By k: pairs of sets that share (at least) k given servers, summed over all groups of k servers.
    sharing = [math.comb(len(sets.rows), 2)]
    for members in range(1, replicas):
        subsets = [sets.encode(sets.rows[:, columns]) for columns in list_subsets(replicas, members)]
        counts = np.unique(np.concatenate(subsets), return_counts=True)[1]
        sharing.append(int((counts * (counts - 1) // 2).sum()))
    exactly = [0] * replicas
    for members in reversed(range(replicas)):
        more = sum(math.comb(wider, members) * exactly[wider] for wider in range(members + 1, replicas))
        exactly[members] = sharing[members] - more
    return math.fsum(
        count * compute_subset_probability(servers, failures, 2 * replicas - members)
        for members, count in enumerate(exactly)
    )

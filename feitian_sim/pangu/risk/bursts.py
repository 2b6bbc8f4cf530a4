"""Bursts (correlated failures): the data lost when F random servers fail permanently at the same time.

A chunk is lost when all its R servers are among the F that fail, out of N. The probability is q = C(F,R)/C(N,R) wherever
the chunk is placed, so the expected number of lost chunks is the same for every placement. Placements differ in how often
any data is lost (Cidon et al., Copysets, ATC 2013), and so in how much is lost at one time.

P(any loss) is the probability that some copyset in use fails. Let S1 be the sum of the failure probabilities of all
copysets, and S2 the same sum over all pairs of copysets. Then S1 - S2 <= P <= S1 (Bonferroni). If these bounds are close,
they are computed exactly and determine P. Otherwise P is sampled with the estimator of Karp and Luby (FOCS 1983), whose
relative error does not grow as P becomes small: P is S1 times the mean of 1/K, where K is the number of copysets lost in
a random burst that contains a copyset drawn beforehand. On a small cluster every burst is counted instead. And P is 1
if thousands of plain random bursts all lose data, since the estimator would scatter around that value.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache
from itertools import combinations

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.pangu.risk.layout import Layout, split_into_blocks

Ints = npt.NDArray[np.int64]
#: S2 is counted while S1 is below this, and P taken as counted when S2 is less than this share of S1.
_RARE, _CLOSE = 0.1, 0.06
#: Bursts drawn per block, their maximum number, and the relative half-width of the 95 % interval at which drawing stops.
_BLOCK, _MAXIMUM, _NARROW = 256, 4096, 0.01
_Z = 1.959964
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


def estimate_burst_risk(layout: Layout, failures: int, stream: Stream, *, is_rough: bool = False) -> BurstRisk:
    """Return the layout's risk of data loss when ``failures`` random servers fail at once.

    Samples from ``stream`` only if the exact bounds are not tight enough. ``is_rough``: sample a few bursts instead of
    computing bounds. Raises ValueError for more failures than servers.
    """
    servers, replicas = len(layout.servers), layout.replicas
    if not 0 <= failures <= servers:
        raise ValueError(f"{failures} of {pluralize(servers, 'server')} cannot fail")
    chance = compute_subset_probability(servers, failures, replicas)
    expected = layout.chunks * chance
    first = len(layout.codes) * chance
    if failures < replicas or not layout.chunks:
        return BurstRisk(failures, 0.0, 0.0, 0.0, True, 0, 0.0)
    if failures == servers:
        return BurstRisk(failures, 1.0, 1.0, 1.0, True, 0, expected)
    if failures == replicas:
        # No two sets fit into the burst: the chances add up.
        return BurstRisk(failures, first, first, first, True, 0, expected)
    if (bursts := enumerate_bursts(layout, failures, len(layout.codes))) is not None:
        exact = float(mask_destructive_bursts(layout.scheme, layout.sets, bursts).mean())
        return BurstRisk(failures, exact, exact, exact, True, 0, expected)
    if first <= _RARE and not is_rough:
        second = _sum_pair_probabilities(layout, failures)
        if second <= _CLOSE * first:
            # The next term of the series is S2 * S1 / 3 where sets fail independently: 0.2 % at most.
            low = first - second
            return BurstRisk(failures, low, low, first, True, 0, expected)
    certain = find_certain_loss(
        layout, layout.scheme, layout.sets, failures=failures, expected_chunks=expected, stream=stream.child("plain")
    )
    return certain or _sample_risk(layout, failures, stream, expected, _BLOCK if is_rough else _MAXIMUM)


def find_certain_loss(
    layout: Layout, scheme: Redundancy, rows: Ints, *, failures: int, expected_chunks: float, stream: Stream
) -> BurstRisk | None:
    """Return a risk of 1 if many plain random bursts all destroy one of ``rows``, and otherwise None.

    ``rows``: the servers of each copyset or stripe, int64[rows, pieces]. At most a few thousand of them are tried.
    """
    if expected_chunks <= layout.weight:
        return None
    tried_rows = rows[:: 1 + len(rows) * _PLAIN_BURSTS // (4 * _ALL_PAIRS)]
    for count in (_FIRST_PLAIN_BURSTS, _PLAIN_BURSTS - _FIRST_PLAIN_BURSTS):
        keys = stream.uniforms(count * len(layout.servers)).reshape(count, -1)
        failed = np.zeros((layout.view.count, count), dtype=np.bool_)
        failed[layout.servers[np.argpartition(keys, failures - 1, axis=1)[:, :failures].T], np.arange(count)] = True
        if not mask_destructive_bursts(scheme, tried_rows, failed).all():
            return None
    return BurstRisk(
        failures=failures,
        any_loss_ratio=1.0,
        # The rule of three.
        low=1 - 3 / _PLAIN_BURSTS,
        high=1.0,
        counted=False,
        trials=_PLAIN_BURSTS,
        expected_chunks=expected_chunks,
    )


def enumerate_bursts(layout: Layout, failures: int, rows: int) -> npt.NDArray[np.bool_] | None:
    """Return every burst as bool[servers of the view, bursts]; None if there are too many to try on ``rows`` rows."""
    count = math.comb(len(layout.servers), failures)
    if count > _ALL_BURSTS or count * max(rows, layout.view.count) > _ALL_PAIRS:
        return None
    failed = np.zeros((layout.view.count, count), dtype=np.bool_)
    failed[np.array(list(combinations(layout.servers.tolist(), failures))).T, np.arange(count)] = True
    return failed


def mask_missing_pieces(rows: Ints, failed: npt.NDArray[np.bool_]) -> Ints:
    """Return the masks of the pieces that each row loses in each burst of ``failed``: int64[rows, bursts]."""
    masks = np.zeros((len(rows), failed.shape[1]), dtype=np.min_scalar_type(1 << rows.shape[1]))
    for piece, column in enumerate(rows.T):
        masks |= failed[column] * masks.dtype.type(1 << piece)
    return masks.astype(np.int64)


def mask_destructive_bursts(scheme: Redundancy, rows: Ints, failed: npt.NDArray[np.bool_]) -> npt.NDArray[np.bool_]:
    """Return whether each burst of ``failed`` (bool[servers, bursts]) destroys any of ``rows``."""
    is_fatal, start = np.zeros(failed.shape[1], dtype=np.bool_), 0
    while start < len(rows) and len(left := np.flatnonzero(~is_fatal)):
        end = start + 1 + (1 << 19) // len(left)
        is_fatal[left] = scheme.mask_fatal(mask_missing_pieces(rows[start:end], failed.take(left, axis=1))).any(axis=0)
        start = end
    return is_fatal


def _sum_pair_probabilities(layout: Layout, failures: int) -> float:
    """The sum, over all pairs of copysets in use, of the chance that both fail."""
    replicas, servers = layout.replicas, len(layout.servers)
    # By k: pairs of sets that share (at least) k given servers, summed over all groups of k servers.
    sharing = [math.comb(len(layout.codes), 2)]
    for members in range(1, replicas):
        sharing.append(
            sum(
                _count_equal_pairs(_encode_subsets(layout, columns))
                for columns in [list(combinations(range(replicas), members))]
            )
        )
    exactly = [0] * replicas
    for members in reversed(range(replicas)):
        more = sum(math.comb(wider, members) * exactly[wider] for wider in range(members + 1, replicas))
        exactly[members] = sharing[members] - more
    return math.fsum(
        count * compute_subset_probability(servers, failures, 2 * replicas - members)
        for members, count in enumerate(exactly)
    )


def _encode_subsets(layout: Layout, columns: list[tuple[int, ...]]) -> Ints:
    return np.concatenate([layout.encode_sets(layout.sets[:, list(chosen)]) for chosen in columns])


def _count_equal_pairs(codes: Ints) -> int:
    """Return the number of pairs of equal values in ``codes``."""
    ordered = np.sort(codes)
    starts = np.flatnonzero(np.r_[True, ordered[1:] != ordered[:-1]])
    runs = np.diff(np.r_[starts, len(ordered)])
    return int((runs * (runs - 1) // 2).sum())


def _sample_risk(layout: Layout, failures: int, stream: Stream, expected: float, most: int) -> BurstRisk:
    """Estimate the risk of data loss from simultaneous server failures (a burst) with the Karp-Luby estimator.

    Each sampled burst contains a random copyset, and is weighted by the inverse of the number of copysets that it
    contains.
    """
    sets = len(layout.codes)
    first = sets * compute_subset_probability(len(layout.servers), failures, layout.replicas)

    def sample_losses(count: int) -> Ints:
        drawn = (stream.uniforms(count) * sets).astype(np.int64)
        return _count_destroyed(layout, _draw_bursts(layout, failures, stream, layout.sets[drawn]))

    return estimate_risk(failures, first, expected, sample_losses, most)


def estimate_risk(
    failures: int, first: float, expected: float, sample_losses: Callable[[int], Ints], most: int = _MAXIMUM
) -> BurstRisk:
    """Run the Karp-Luby estimator for the probability of any data loss.

    ``first`` is S1, the sum of the failure probabilities of all copysets. ``sample_losses(n)`` samples n bursts and
    returns the number of copysets that each destroys. At least 256 bursts are sampled, and about ``most`` at most.
    """
    weights = np.zeros(0)
    value, half = 0.0, math.inf
    while len(weights) < min(max(most, 1), _MAXIMUM) and half > _NARROW * value:
        weights = np.concatenate([weights, 1.0 / sample_losses(_BLOCK)])
        value = first * float(np.mean(weights))
        half = _Z * first * float(np.std(weights, ddof=1)) / math.sqrt(len(weights))
    low, high = min(1.0, max(0.0, value - half)), min(1.0, first, value + half)
    return BurstRisk(failures, min(1.0, value), low, high, False, len(weights), expected)


def _draw_bursts(layout: Layout, failures: int, stream: Stream, sets: Ints) -> Ints:
    """Sample one set of ``failures`` failed servers per copyset in ``sets``: its servers plus random others.

    Returns int64[sets, failures], with each row in ascending order.
    """
    chance = np.full((len(sets), layout.view.count), np.inf)
    chance[:, layout.servers] = stream.uniforms(len(sets) * len(layout.servers)).reshape(len(sets), -1)
    np.put_along_axis(chance, sets, -1.0, axis=1)
    return np.sort(np.argpartition(chance, failures - 1, axis=1)[:, :failures], axis=1)


def _count_destroyed(layout: Layout, bursts: Ints) -> Ints:
    """Return the number of copysets destroyed by each set of simultaneously failed servers in ``bursts``."""
    subsets = math.comb(bursts.shape[1], layout.replicas)
    # Looking up a subset costs about as much as scanning sixteen sets, and 64 bursts share one scan.
    if 64 * subsets * 16 < len(layout.codes):
        return np.array([_count_by_lookup(layout, burst) for burst in bursts])
    return np.concatenate([_count_by_scan(layout, bursts[first : first + 64]) for first in range(0, len(bursts), 64)])


def _count_by_lookup(layout: Layout, burst: Ints) -> int:
    codes = layout.encode_sets(burst[_list_subsets(len(burst), layout.replicas)])
    at = np.minimum(np.searchsorted(layout.codes, codes), len(layout.codes) - 1)
    return int((layout.codes[at] == codes).sum())


@lru_cache(maxsize=8)
def _list_subsets(members: int, size: int) -> Ints:
    return np.array(list(combinations(range(members), size)))


def _count_by_scan(layout: Layout, bursts: Ints) -> Ints:
    """Return the number of copysets destroyed by each of up to 64 sets of failed servers, like :func:`_count_by_lookup`.

    Each set is one bit in a per-server mask; it destroys a copyset if all the copyset's servers have that bit.
    """
    bits = np.zeros(layout.view.count, dtype=np.uint64)
    for number, burst in enumerate(bursts):
        bits[burst] |= np.uint64(1) << np.uint64(number)
    # For each of the eight bytes of a mask, how often each value occurs.
    values = np.zeros((8, 256), dtype=np.int64)
    for block in split_into_blocks(len(layout.sets)):
        lost = np.bitwise_and.reduce(bits.take(layout.sets[block].T), axis=0)
        for counts, column in zip(values, lost[lost != 0].astype("<u8").view(np.uint8).reshape(-1, 8).T, strict=True):
            counts += np.bincount(column, minlength=256)
    found: Ints = (values @ (np.arange(256)[:, None] >> np.arange(8) & 1)).ravel()[: len(bursts)]
    return found

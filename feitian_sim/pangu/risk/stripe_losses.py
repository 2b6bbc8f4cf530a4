"""Data loss of an erasure-coded layout from simultaneous server failures.

A stripe loses data when too few fragments survive to decode it. If F of N servers fail at once (a burst), this
probability is the same for every stripe: the sum over j of the hypergeometric probability of losing j fragments, times
the fraction of j-fragment losses that cannot be decoded.

If servers hold several pieces of a stripe, the probability differs between stripes, and is sampled.

P(any loss) is counted or estimated as in :mod:`.bursts` (Karp and Luby, FOCS 1983), with stripes in the place of
copysets. The last stripe of a dataset counts as full.
"""

import math
from dataclasses import replace

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.redundancy import Redundancy, mask_of
from feitian_sim.pangu.risk.bursts import (
    BurstRisk,
    enumerate_bursts,
    estimate_risk,
    find_certain_loss,
    mask_destructive_bursts,
    mask_missing_pieces,
)
from feitian_sim.pangu.risk.domain_losses import group_by_domain
from feitian_sim.pangu.risk.layout import Layout

Ints = npt.NDArray[np.int64]
_WORD_BITS = 64
#: Samples for the risk of stripes that share servers, and the most stripes that they are drawn from.
_SAMPLES = 1 << 16
#: Sampled bursts times the pieces that each is tried on, at most: a few seconds. Fewer widen the interval.
_WORK = 4_000_000_000


def estimate_stripe_burst_risk(
    layout: Layout, code: Redundancy, failures: int, stream: Stream, *, is_rough: bool = False
) -> BurstRisk:
    """Return the risk of data loss of an erasure-coded layout when ``failures`` random servers fail at once.

    ``is_rough``: sample only a few bursts. Raises ValueError for more failures than servers.
    """
    servers = len(layout.servers)
    if not 0 <= failures <= servers:
        raise ValueError(f"{failures} of {pluralize(servers, 'server')} cannot fail")
    rows = _select_distinct_rows(layout, code)
    if not failures or not layout.chunks:
        return BurstRisk(failures, 0.0, 0.0, 0.0, True, 0, 0.0)
    expected = _estimate_lost_chunks(layout, code, failures, stream)
    if (failed := enumerate_bursts(layout, failures, len(rows))) is not None or failures == servers:
        exact = 1.0 if failed is None else float(mask_destructive_bursts(code, rows, failed).mean())
        return BurstRisk(failures, exact, exact, exact, True, 0, expected)
    if not layout.shares_servers and failures < code.fewest_fatal:
        return BurstRisk(failures, 0.0, 0.0, 0.0, True, 0, 0.0)
    if certain := find_certain_loss(layout, code, rows, failures=failures, expected_chunks=expected, stream=stream):
        return certain
    if layout.shares_servers:
        each, picked, masks, is_exact = _sample_losses(layout, code, rows, failures, stream)
        first = len(rows) * each
        if not len(picked):
            return BurstRisk(failures, 0.0, 0.0, 0.0 if is_exact else min(1.0, 3 / _SAMPLES), is_exact, 0, expected)

        def draw(count: int) -> list[Ints]:
            chosen = (stream.uniforms(count) * len(picked)).astype(np.int64).tolist()
            bits = 1 << np.arange(code.width)
            return [
                _fill_burst(layout, picked[index], picked[index][masks[index] & bits != 0], failures, stream)
                for index in chosen
            ]

    else:
        chances = _compute_hit_chances(servers, failures, code.width)
        steps = np.cumsum([code.count_fatal_sets(hits) * chance for hits, chance in enumerate(chances)])
        first = len(rows) * float(steps[-1])

        def draw(count: int) -> list[Ints]:
            hits = np.searchsorted(steps, stream.uniforms(count) * steps[-1], side="right").tolist()
            picked = rows[(stream.uniforms(count) * len(rows)).astype(np.int64)]
            return [
                _draw_burst(layout, code, row, lost, failures, stream) for row, lost in zip(picked, hits, strict=True)
            ]

    def sample_losses(count: int) -> Ints:
        bursts = draw(count)
        words = (bursts[start : start + _WORD_BITS] for start in range(0, count, _WORD_BITS))
        return np.concatenate([_count_fatal_stripes(layout, code, rows, word) for word in words])

    risk = estimate_risk(failures, first, expected, sample_losses, 1 if is_rough else _WORK // rows.size)
    if not layout.shares_servers:
        return risk
    # ``first`` is a sample's mean too.
    error = 2 * math.sqrt((1 - len(picked) / _SAMPLES) / len(picked))
    return replace(risk, low=max(0.0, risk.low * (1 - error)), high=min(1.0, risk.high * (1 + error)))


def _compute_hit_chances(servers: int, failures: int, members: int) -> list[float]:
    """By j from 0 to ``members``: the chance that a burst takes j given ones of ``members`` servers, and no other."""
    total = math.comb(servers, failures)
    return [math.comb(servers - members, failures - j) / total if j <= failures else 0.0 for j in range(members + 1)]


def _estimate_lost_chunks(layout: Layout, code: Redundancy, failures: int, stream: Stream) -> float:
    """The mean number of chunks that a burst destroys; sampled only if stripes share servers on a large cluster."""
    if not layout.shares_servers:
        chances = _compute_hit_chances(len(layout.servers), failures, code.width)
        return layout.chunks * math.fsum(code.count_destroying_sets(hits) * chance for hits, chance in enumerate(chances))
    rows, counts = layout.distinct
    if (failed := enumerate_bursts(layout, failures, len(rows))) is not None:
        return layout.weight * float((code.count_lost(mask_missing_pieces(rows, failed)).mean(axis=1) * counts).sum())
    each, _, masks, _ = _sample_losses(layout, code, layout.rows, failures, stream)
    return layout.weight * len(layout.rows) * each * float(code.count_lost(masks).mean()) if len(masks) else 0.0


def _sample_losses(
    layout: Layout, code: Redundancy, rows: npt.NDArray[np.integer], failures: int, stream: Stream
) -> tuple[float, Ints, Ints, bool]:
    """Sample pairs of a stripe and a burst that destroys it, uniformly.

    Bursts are drawn that take enough of a stripe's servers to reach ``code.fewest_fatal`` pieces, and kept if fatal.
    Returns the mean chance that a burst destroys a stripe, the stripes and masks of lost pieces, and whether no burst
    takes enough servers of any stripe.
    """
    is_all = len(rows) <= _SAMPLES
    rows = rows if is_all else rows[(stream.uniforms(_SAMPLES) * len(rows)).astype(np.int64)]
    _, masks, needed = group_by_domain(rows, code)
    members, most = np.count_nonzero(masks, axis=1), masks.shape[1]
    # By the servers of a stripe and by j: the chance that a burst takes j of them.
    table = np.zeros((most + 1, most + 1))
    for size in range(most + 1):
        table[size, : size + 1] = [
            math.comb(size, j) * p for j, p in enumerate(_compute_hit_chances(len(layout.servers), failures, size))
        ]
    steps = np.cumsum(table[members] * (np.arange(most + 1) >= needed[:, None]))
    if not steps[-1]:
        return 0.0, masks[:0], masks[:0, 0], is_all or failures * int(np.bitwise_count(masks).max()) < code.fewest_fatal
    picked, hits = np.divmod(np.searchsorted(steps, stream.uniforms(_SAMPLES) * steps[-1], side="right"), most + 1)
    keys = stream.uniforms(_SAMPLES * most).reshape(_SAMPLES, most) + (masks[picked] == 0)
    lost = (masks[picked] * (keys <= np.sort(keys, axis=1)[np.arange(_SAMPLES), hits - 1, None])).sum(axis=1)
    is_fatal = code.mask_fatal(lost)
    return float(steps[-1] / len(rows) * is_fatal.mean()), rows[picked[is_fatal]].astype(np.int64), lost[is_fatal], False


def _select_distinct_rows(layout: Layout, code: Redundancy) -> Ints:
    """Return the stripes' server rows without duplicates; under an MDS code, the order in a row is ignored."""
    fewest = code.fewest_fatal
    if code.count_fatal_sets(fewest) == math.comb(code.width, fewest):
        return layout.sets
    return layout.distinct[0]


def _draw_burst(layout: Layout, code: Redundancy, row: Ints, hits: int, failures: int, stream: Stream) -> Ints:
    """Sample ``failures`` failed servers: ``hits`` that together destroy stripe ``row``, the rest outside it."""
    pieces = stream.permutation(code.width)[:hits]
    while not code.is_fatal(mask_of(pieces.tolist())):
        pieces = stream.permutation(code.width)[:hits]
    return _fill_burst(layout, row, row[pieces], failures, stream)


def _fill_burst(layout: Layout, row: Ints, hit: Ints, failures: int, stream: Stream) -> Ints:
    """Return the servers ``hit`` of stripe ``row``, and random servers outside it, ``failures`` in all."""
    hit, others = np.unique(hit), np.setdiff1d(layout.servers, row, assume_unique=True)
    return np.concatenate([hit, others[stream.permutation(len(others))[: failures - len(hit)]]])


def _count_fatal_stripes(layout: Layout, code: Redundancy, rows: Ints, bursts: list[Ints]) -> Ints:
    """Return the number of stripes destroyed by each of up to 64 sets of failed servers (``bursts``)."""
    bits = np.zeros(layout.view.count, dtype=np.uint64)
    for number, burst in enumerate(bursts):
        bits[burst] |= np.uint64(1 << number)
    enough = np.zeros(len(rows), dtype=np.uint64)
    # In blocks that fit into the processor's cache.
    for start in range(0, len(rows), 1 << 13):
        block = rows[start : start + (1 << 13)]
        # Entry i: the bursts that take more than i pieces of each stripe.
        more_than = np.zeros((code.fewest_fatal, len(block)), dtype=np.uint64)
        for column in block.T:
            hit = bits[column]
            for level in reversed(range(1, code.fewest_fatal)):
                more_than[level] |= more_than[level - 1] & hit
            more_than[0] |= hit
        enough[start : start + len(block)] = more_than[-1]
    suspects = np.flatnonzero(enough)
    enough, values = enough[suspects], 1 << np.arange(code.width)
    found = []
    for number in range(len(bursts)):
        bit = np.uint64(1 << number)
        failed = (bits & bit) != 0
        found.append(int(code.mask_fatal(failed[rows[suspects[(enough & bit) != 0]]] @ values).sum()))
    return np.array(found, dtype=np.int64)

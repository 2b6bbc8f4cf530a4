"""Data loss of an erasure-coded layout from simultaneous server failures and from lost failure domains.

A stripe loses data when too few fragments survive to decode it. If F of N servers fail at once (a burst), this
probability is the same for every stripe: the sum over j of the hypergeometric probability of losing j fragments, times
the fraction of j-fragment losses that cannot be decoded.

P(any loss) is estimated as in :mod:`.bursts` (Karp and Luby, FOCS 1983), with stripes in the place of copysets. The last
stripe of a dataset counts as full.
"""

from __future__ import annotations

import math
from itertools import combinations

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.redundancy import Redundancy, mask_of
from feitian_sim.pangu.survey.bursts import BurstRisk, estimated_risk
from feitian_sim.pangu.survey.layout import Layout
from feitian_sim.pangu.survey.measures import DomainRisk

Ints = npt.NDArray[np.int64]
_WORD_BITS = 64


def stripe_burst_risk(layout: Layout, code: Redundancy, failures: int, stream: Stream) -> BurstRisk:
    """Return the risk of data loss of an erasure-coded layout when ``failures`` random servers fail at once.

    Raises ValueError for more failures than servers.
    """
    servers = len(layout.servers)
    if not 0 <= failures <= servers:
        raise ValueError(f"{failures} of {servers} servers cannot fail")
    # By j: the chance that the burst takes j given servers of a stripe, and no other of it.
    exactly = [
        math.comb(servers - code.width, failures - hits) / math.comb(servers, failures)
        for hits in range(min(code.width, failures) + 1)
    ]
    fatal = [code.fatal_sets(hits) * chance for hits, chance in enumerate(exactly)]
    expected = layout.chunks * math.fsum(code.losing_sets(hits) * chance for hits, chance in enumerate(exactly))
    if failures < code.fewest_fatal or not layout.chunks:
        return BurstRisk(failures, 0.0, 0.0, 0.0, True, 0, 0.0)
    if failures == servers:
        return BurstRisk(failures, 1.0, 1.0, 1.0, True, 0, expected)
    rows = _distinct_rows(layout, code)
    steps = np.cumsum(fatal)

    def held(count: int) -> Ints:
        hits = np.searchsorted(steps, stream.uniforms(count) * steps[-1], side="right").tolist()
        picked = rows[(stream.uniforms(count) * len(rows)).astype(np.int64)]
        bursts = [
            _burst(layout, code, row, hit_count, failures, stream) for row, hit_count in zip(picked, hits, strict=True)
        ]
        words = (bursts[first : first + _WORD_BITS] for first in range(0, count, _WORD_BITS))
        return np.concatenate([_fatal_stripes(layout, code, rows, word) for word in words])

    return estimated_risk(failures, len(rows) * math.fsum(fatal), expected, held)


def _distinct_rows(layout: Layout, code: Redundancy) -> Ints:
    """Return the stripes' server rows without duplicates; under an MDS code, the order in a row is ignored."""
    fewest = code.fewest_fatal
    if code.fatal_sets(fewest) == math.comb(code.width, fewest):
        return layout.sets
    return np.unique(layout.rows, axis=0).astype(np.int64)


def _burst(layout: Layout, code: Redundancy, row: Ints, hits: int, failures: int, stream: Stream) -> Ints:
    """Sample ``failures`` failed servers: ``hits`` that together destroy stripe ``row``, the rest outside it."""
    pieces = stream.permutation(code.width)[:hits]
    while not code.is_fatal(mask_of(pieces.tolist())):
        pieces = stream.permutation(code.width)[:hits]
    others = np.setdiff1d(layout.servers, row, assume_unique=True)
    return np.concatenate([row[pieces], others[stream.permutation(len(others))[: failures - hits]]])


def _fatal_stripes(layout: Layout, code: Redundancy, rows: Ints, bursts: list[Ints]) -> Ints:
    """Return the number of stripes destroyed by each of up to 64 sets of failed servers (``bursts``)."""
    bits = np.zeros(layout.view.count, dtype=np.uint64)
    for number, burst in enumerate(bursts):
        bits[burst] |= np.uint64(1 << number)
    # Entry i: the bursts that take more than i servers of each stripe.
    more_than = np.zeros((code.fewest_fatal, len(rows)), dtype=np.uint64)
    for column in rows.T:
        hit = bits[column]
        for level in reversed(range(1, code.fewest_fatal)):
            more_than[level] |= more_than[level - 1] & hit
        more_than[0] |= hit
    suspects = np.flatnonzero(more_than[-1])
    enough, values = more_than[-1][suspects], 1 << np.arange(code.width)
    found = []
    for number in range(len(bursts)):
        bit = np.uint64(1 << number)
        failed = (bits & bit) != 0
        found.append(int(code.fatal(failed[rows[suspects[(enough & bit) != 0]]] @ values).sum()))
    return np.array(found, dtype=np.int64)


def stripe_domain_risk(layout: Layout, code: Redundancy, domain: npt.NDArray[np.int32], lost: int) -> DomainRisk:
    """Return the risk of data loss when ``lost`` (1 or 2) uniformly random failure domains fail together."""
    names = np.unique(domain[layout.servers])
    count = len(names)
    if count < lost:
        return DomainRisk(count, lost, float(layout.chunks > 0), float(layout.chunks))
    where = np.searchsorted(names, domain[layout.rows])
    ordered, maximum = np.sort(where, axis=1), -(-code.fewest_fatal // lost)
    # Only stripes with at least this many pieces in one domain can be lost.
    where = where[(ordered[:, maximum - 1 :] == ordered[:, : code.width - maximum + 1]).any(axis=1)]
    # For the first piece of a stripe in each domain, the pieces in that domain; 0 for the other pieces.
    masks = np.stack([(where == where[:, [piece]]) @ (1 << np.arange(code.width)) for piece in range(code.width)], axis=1)
    masks[masks & ((1 << np.arange(code.width)) - 1) != 0] = 0
    alone = code.lost_counts(masks).astype(np.int64)
    single = np.unique(where[alone > 0])
    if lost == 1:
        return DomainRisk(count, 1, len(single) / count, int(alone.sum()) / count)
    fatal = np.zeros((count, count), dtype=np.bool_)
    fatal[single, :] = True
    # The other domain of a pair holds no piece of the stripe, or it holds some.
    chunks = int((alone.sum(axis=1) * (count - np.count_nonzero(masks, axis=1))).sum())
    for first_piece, other in combinations(range(code.width), 2):
        both = code.lost_counts(masks[:, first_piece] | masks[:, other]) * (
            (masks[:, first_piece] != 0) & (masks[:, other] != 0)
        )
        chunks += int(both.sum())
        fatal[where[both > 0, first_piece], where[both > 0, other]] = True
    pairs = math.comb(count, 2)
    return DomainRisk(count, 2, float((fatal | fatal.T)[np.triu_indices(count, 1)].sum()) / pairs, chunks / pairs)

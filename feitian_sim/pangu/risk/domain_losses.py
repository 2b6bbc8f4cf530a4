"""Data loss when whole failure domains fail permanently: one exact count for every level and redundancy scheme.

Domains may differ in size and hold several pieces of a stripe. The last stripe of a dataset counts as full.
Weighted rows are extrapolated (:mod:`.unseen`).
"""

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import reduce
from itertools import combinations

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.placement.policy import Ints, mask_all_distinct
from feitian_sim.pangu.redundancy import Masks, Redundancy
from feitian_sim.pangu.risk.layout import Layout, split_into_blocks
from feitian_sim.pangu.risk.unseen import estimate_unseen

#: Up to this many pieces, the chunks lost with each set of pieces are looked up in a table.
_TABLE_WIDTH = 16


@dataclass(frozen=True, slots=True)
class DomainRisk:
    """The risk when ``lost`` uniformly random domains fail at once: P(any loss) and the expected chunks lost."""

    domains: int
    lost: int
    any_loss_ratio: float
    expected_chunks: float


def compute_rack_risks(layout: Layout) -> tuple[DomainRisk, DomainRisk]:
    """Return the risks when one rack with disks fails, and when two do."""
    racks = np.unique(layout.view.rack[layout.servers])
    return assess_domain_losses(
        layout.rows, layout.scheme, np.searchsorted(racks, layout.rack_of), len(racks), layout.weight
    )[1:]


def assess_domain_losses(
    rows: npt.NDArray[np.integer], scheme: Redundancy, domain: Ints, count: int, weight: int = 1
) -> tuple[int, DomainRisk, DomainRisk]:
    """Return how many domains can fail with no data loss, whichever they are, and the risks of one and of two.

    ``rows``: [chunks or stripes, width], the server or disk of each piece. ``domain``: the domain of each server or disk,
    below ``count``. If there is only one domain, the risk of two is that of one.
    Each row stands for ``weight`` real ones.
    """
    count_lost: Callable[[Masks], npt.NDArray[np.int8]] = scheme.count_lost
    if scheme.width <= _TABLE_WIDTH:
        count_lost = scheme.count_lost(np.arange(1 << scheme.width)).take
    fewest, one_chunks, two_chunks = min(scheme.fewest_fatal, count), 0, 0
    # The rows that each domain destroys, and the pairs of domains that destroy rows, with the number of those.
    destroyed = np.zeros(count, dtype=np.int64)
    pairs = [np.zeros(0, dtype=np.int64)]
    pair_times = [np.zeros(0, dtype=np.int64)]
    for where, times in _count_domain_rows(rows, domain.astype(np.int32), count):
        if scheme.fewest_fatal > 2:
            shares = np.flatnonzero(~mask_all_distinct(where))
            where, times = where[shares], times[shares]
        if not len(where):
            continue
        where, masks, needed = group_by_domain(where, scheme)
        fewest = next((k for k in range(int(needed.min()), fewest) if _destroy(k, masks[needed <= k], scheme)), fewest)
        where, masks, times = where[needed <= 2], masks[needed <= 2], times[needed <= 2]
        alone = count_lost(masks) * times[:, None]
        np.add.at(destroyed, where[alone > 0], times[np.nonzero(alone)[0]])
        one_chunks += int(alone.sum())
        # The other domain of a pair holds no piece of the row, or it holds some.
        two_chunks += int((alone.sum(axis=1) * (count - np.count_nonzero(masks, axis=1))).sum())
        for first, second in combinations(range(masks.shape[1] if len(masks) else 0), 2):
            both = count_lost(masks[:, first] | masks[:, second]) * (masks[:, second] != 0)
            two_chunks += int(both @ times)
            a, b = where[both > 0, first].astype(np.int64), where[both > 0, second]
            pairs.append(np.minimum(a, b) * count + np.maximum(a, b))
            pair_times.append(times[both > 0])
    is_fatal = destroyed > 0
    loads = np.zeros(count)
    for block in split_into_blocks(len(rows) if weight > 1 and fewest <= 2 else 0):
        loads += np.bincount(domain.take(rows[block].ravel()), minlength=count)
    fatal = int(is_fatal.sum()) + estimate_unseen(destroyed[is_fatal], count, weight, loads, size=1)
    one = DomainRisk(count, 1, fatal / count, weight * one_chunks / count)
    if count == 1:
        return 0, one, DomainRisk(1, 2, one.any_loss_ratio, one.expected_chunks)
    codes, code_of = np.unique(np.concatenate(pairs), return_inverse=True)
    by_pair = np.bincount(code_of, np.concatenate(pair_times), len(codes)).astype(np.int64)
    by_pair = by_pair[~is_fatal[codes // count] & ~is_fatal[codes % count]]
    # Among the domains whose loss alone destroys no row.
    possible = math.comb(int((~is_fatal).sum()), 2)
    spared = possible - len(by_pair) - estimate_unseen(by_pair, possible, weight, loads * ~is_fatal, size=2)
    spared *= (count - fatal) * max(0.0, count - fatal - 1) / 2 / max(1, possible)
    total = math.comb(count, 2)
    return fewest - 1, one, DomainRisk(count, 2, (total - spared) / total, weight * two_chunks / total)


def _count_domain_rows(
    rows: npt.NDArray[np.integer], domain: npt.NDArray[np.int32], count: int
) -> Iterator[tuple[npt.NDArray[np.integer], Ints]]:
    """Yield blocks of rows of domains, and how often each row occurs. With few domains, equal rows are merged."""
    shape = (count,) * rows.shape[1]
    parts = (domain.take(rows[block].T).T for block in split_into_blocks(len(rows)))
    if count == 1 or math.prod(shape) > len(rows) // 8:
        yield from ((where, np.ones(len(where), dtype=np.int64)) for where in parts)
        return
    times = np.zeros(math.prod(shape), dtype=np.int64)
    for where in parts:
        np.add.at(times, reduce(lambda code, column: code * count + column, where.T), 1)
    codes = np.flatnonzero(times)
    for block in split_into_blocks(len(codes)):
        yield np.array(np.unravel_index(codes[block], shape)).T, times[codes[block]]


def group_by_domain(where: npt.NDArray[np.integer], scheme: Redundancy) -> tuple[npt.NDArray[np.integer], Ints, Ints]:
    """Group the pieces of each row of ``where`` (their domains; at least one row) by domain, the fullest first.

    Returns the domains and the bit masks of their pieces, both [rows, most domains in a row] with mask 0 as padding, and
    for each row the fewest domains that hold ``scheme.fewest_fatal`` pieces.
    """
    columns = np.ascontiguousarray(where.T)
    masks = np.zeros(columns.shape, dtype=np.min_scalar_type(1 << scheme.width))
    for piece, column in enumerate(columns):
        bit, is_left = masks.dtype.type(1 << piece), np.ones(len(column), dtype=np.bool_)
        for first in range(piece + 1):
            is_first = is_left & (columns[first] == column)
            masks[first] |= is_first * bit
            is_left ^= is_first
    counts = np.bitwise_count(masks.T).astype(np.int8)
    order = np.argsort(-counts, axis=1, kind="stable")[:, : int(np.count_nonzero(masks, axis=0).max())]
    needed = (np.take_along_axis(counts, order, axis=1).cumsum(axis=1) < scheme.fewest_fatal).sum(axis=1) + 1
    return np.take_along_axis(where, order, axis=1), np.take_along_axis(masks.T, order, axis=1).astype(np.int64), needed


def _destroy(domains: int, masks: Ints, scheme: Redundancy) -> bool:
    """Whether some ``domains`` of a row's domains destroy it. Under an LRC these need not be the fullest."""
    most = np.bitwise_count(masks).max(axis=0).tolist()
    return any(
        scheme.mask_fatal(reduce(np.bitwise_or, [masks[:, column] for column in chosen])).any()
        for chosen in combinations(range(len(most)), min(domains, len(most)))
        if sum(most[column] for column in chosen) >= scheme.fewest_fatal
    )

"""Data loss in a power outage, after which each machine is lost independently with the same probability.

A sample is an outage that destroys a given set of machines with data. If it destroys K sets, it counts as 1/K (Karp and
Luby, FOCS 1983). Each set is counted once, however many rows it has, so the few chunks that repairs have scattered get
as much attention as a full copyset. The samples are stratified by the number of lost machines, since small outages are
rare among the destroyed sets but common among the losses.

The rows of a weighted table are a sample of the data. Outages that destroy real chunks but no row are estimated from
those that destroy one row and two (Shen, Chao and Lin, Ecology 84, 2003). Fixed groups have several rows, and add none.
This is up to a quarter too low for wide codes, whose outages of one size differ widely.
"""

import math
from dataclasses import dataclass, replace

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream, portable_math
from feitian_sim.pangu.risk.estimates import Estimate, Floats, Z
from feitian_sim.pangu.risk.layout import count_distinct_rows
from feitian_sim.pangu.risk.table import SETS_AT_ONCE, Ints, PieceTable, pack_masks

#: Rows whose machines are drawn; their sums have a standard error of about 1 %.
_DRAWS = 1 << 16
#: The parts of the outages, whose differences give the error.
_PARTS = 16
#: The outages of one round, and the most of all rounds. Sampling also ends once this many pieces were scanned.
_ROUND = _PARTS * SETS_AT_ONCE
_MAX_OUTAGES = 1 << 15
_MAX_PIECES = 200_000_000


@dataclass(frozen=True, slots=True)
class _RowLosses:
    """Draws in which a row was destroyed: its machines, which of its pieces are lost, and the likelihood ratio."""

    machines: Ints
    is_lost: npt.NDArray[np.bool_]
    weights: Floats


@dataclass(frozen=True, slots=True)
class _Sizes:
    """Chances by the size of an outage, which is the number of lost machines."""

    #: Of an outage of each size; the same times the mean number of destroyed sets; and the most that one with a loss has.
    chances: Floats
    union_bounds: Floats
    upper_bounds: Floats
    #: float64[kinds, sizes]: given a row loss. Those with equally many machines, and lost ones, are of one kind.
    of_kinds: Floats
    kind_of: Ints


def estimate_lost_ratio(table: PieceTable, loss_ratio: float, stream: Stream) -> Estimate:
    """Return the expected share of the data that an outage destroys. The "disks" of ``table`` are machines."""
    losses = _draw_row_losses(table, loss_ratio, stream)
    lost_chunks = table.scheme.count_lost(pack_masks(losses.is_lost))
    return Estimate.from_samples(losses.weights * lost_chunks / table.scheme.data_count, _DRAWS)


def estimate_loss_chance(table: PieceTable, loss_ratio: float, precision: float, stream: Stream) -> Estimate:
    """Return the chance that an outage destroys any data. The "disks" of ``table`` are machines.

    Sampling ends at a relative standard error of ``precision``.
    """
    scheme = table.scheme
    is_order_free = scheme.fewest_fatal > scheme.width - scheme.data_count
    machines, row_counts = count_distinct_rows(np.sort(table.disks, axis=1) if is_order_free else table.disks)
    sets = replace(table, disks=machines, weight=1)
    losses = _draw_row_losses(sets, loss_ratio, stream)
    sizes = _list_sizes(sets, losses, loss_ratio, scattered_ratio=float(np.mean(row_counts == 1)), weight=table.weight)
    sums = np.cumsum(sizes.upper_bounds)
    # The union bounds are sampled, and the chances of the sizes are exact.
    sampled_ratio = math.fsum(sizes.upper_bounds[sizes.upper_bounds < sizes.chances]) / float(sums[-1])
    bound_doubt = Z * Estimate.from_samples(losses.weights, _DRAWS).error_ratio * sampled_ratio
    batches: list[Ints] = []
    while True:
        # Evenly spaced draws give each size its share of the outages.
        points = (np.arange(_ROUND) + stream.uniforms(1)) / _ROUND
        for counts in np.searchsorted(sums, points * sums[-1]).reshape(SETS_AT_ONCE, _PARTS).T:
            batches.append(_draw_outages(sets, row_counts, losses, sizes, counts, stream))
        share = _estimate_share(np.concatenate(batches), sizes, table.weight)
        is_dear = len(batches) * SETS_AT_ONCE >= _MAX_OUTAGES or len(batches) * machines.size >= _MAX_PIECES
        if is_dear or share.error_ratio <= precision:
            return (share * float(sums[-1])).widen(bound_doubt).cap_at(1.0)


def _draw_row_losses(table: PieceTable, loss_ratio: float, stream: Stream) -> _RowLosses:
    """Draw rows, and lose their machines so often that about as many pieces are lost as destroy a row."""
    width = table.scheme.width
    bias = table.scheme.fewest_fatal / (width + 1)
    machines = table.disks[table.draw_groups(stream, _DRAWS)].astype(np.int64)
    is_lost = stream.uniforms(_DRAWS * width).reshape(_DRAWS, width) < bias
    weights = np.ones(_DRAWS)
    for piece in range(width):
        first = (machines[:, : piece + 1] == machines[:, [piece]]).argmax(axis=1)
        is_lost[:, piece] = is_lost[np.arange(_DRAWS), first]
        ratios = np.where(is_lost[:, piece], loss_ratio / bias, (1 - loss_ratio) / (1 - bias))
        weights *= np.where(first == piece, ratios, 1.0)
    is_fatal = table.scheme.mask_fatal(pack_masks(is_lost))
    return _RowLosses(machines[is_fatal], is_lost[is_fatal], weights[is_fatal])


def _compute_binomial(trials: int, ratio: float, length: int) -> Floats:
    """Return the chances of 0 to ``length`` - 1 successes, by products alone, which are equal on all processors."""
    mode = min(trials, int((trials + 1) * ratio))
    above = np.arange(mode, trials)
    below = np.arange(mode, 0, -1)
    rising = np.cumprod((trials - above) * ratio / ((above + 1) * (1 - ratio)))
    falling = np.cumprod(below * (1 - ratio) / ((trials - below + 1) * ratio))
    terms: Floats = np.concatenate([falling[::-1], [1.0], rising, np.zeros(length - trials - 1)])
    return terms / math.fsum(terms)


def _list_sizes(sets: PieceTable, losses: _RowLosses, loss_ratio: float, scattered_ratio: float, weight: int) -> _Sizes:
    """Return the chances by size. ``scattered_ratio``: the share of the sets with one row, which may stand for others."""
    length = sets.disk_count + 1
    is_first = np.diff(np.sort(losses.machines, axis=1), axis=1, prepend=-1) > 0
    is_lost = np.take_along_axis(losses.is_lost, np.argsort(losses.machines, axis=1), axis=1)
    counts = np.column_stack([is_first.sum(axis=1), (is_first & is_lost).sum(axis=1)])
    kinds, kind_of = np.unique(counts, axis=0, return_inverse=True)
    of_kinds = np.zeros((len(kinds), length))
    union_bounds = np.zeros(length)
    for kind, (used, lost) in enumerate(kinds.tolist()):
        of_kinds[kind, lost:] = _compute_binomial(sets.disk_count - used, loss_ratio, length - lost)
        union_bounds += of_kinds[kind] * (math.fsum(losses.weights[kind_of == kind]) * sets.rows / _DRAWS)
    chances = _compute_binomial(sets.disk_count, loss_ratio, length)
    return _Sizes(
        chances=chances,
        union_bounds=union_bounds,
        upper_bounds=np.minimum(chances, union_bounds * (1 + (weight - 1) * scattered_ratio)),
        of_kinds=of_kinds,
        kind_of=kind_of,
    )


def _draw_outages(
    sets: PieceTable, row_counts: Ints, losses: _RowLosses, sizes: _Sizes, counts: Ints, stream: Stream
) -> Ints:
    """Draw 64 outages of so many machines that destroy a set. Return the destroyed sets, their rows, and ``counts``."""
    drawn = np.zeros(SETS_AT_ONCE, dtype=np.int64)
    for count in np.unique(counts).tolist():
        sums = np.cumsum(losses.weights * sizes.of_kinds[sizes.kind_of, count])
        is_own = counts == count
        drawn[is_own] = np.searchsorted(sums, stream.uniforms(int(is_own.sum())) * sums[-1])
    numbers = np.arange(SETS_AT_ONCE)[:, np.newaxis]
    # The machines with the lowest keys are lost: those of the drawn row, and random ones outside it.
    keys = stream.uniforms(SETS_AT_ONCE * sets.disk_count).reshape(SETS_AT_ONCE, -1)
    keys[numbers, losses.machines[drawn]] = np.where(losses.is_lost[drawn], -1.0, 2.0)
    is_lost = keys <= np.sort(keys, axis=1)[numbers, counts[:, np.newaxis] - 1]
    outages, destroyed = sets.find_destroyed(np.bitwise_or.reduce(is_lost.astype(np.uint64) << numbers.astype(np.uint64)))
    columns = (
        np.bincount(outages, minlength=SETS_AT_ONCE),
        np.bincount(outages, row_counts[destroyed], minlength=SETS_AT_ONCE),
        counts,
    )
    return np.column_stack(columns).astype(np.int64)


def _estimate_share(outages: Ints, sizes: _Sizes, weight: int) -> Estimate:
    """Return the chance of a loss as a share of the sum of the upper bounds, with the jackknife's interval."""
    parts = np.arange(len(outages)) // SETS_AT_ONCE % _PARTS
    chances, scales = _estimate_by_size(outages, sizes, weight)
    share = math.fsum(scales * np.minimum(1.0, chances))
    # The chances are not capped here, since that would hide their error.
    uncapped = math.fsum(scales * chances)
    others = (_estimate_by_size(outages[parts != part], sizes, weight) for part in range(_PARTS))
    shifts = [math.fsum(np.multiply(*other)) - uncapped for other in others]
    half = Z * math.sqrt(math.fsum(shift * shift for shift in shifts) * (_PARTS - 1) / _PARTS)
    return Estimate(share, max(0.0, share - half), share + half, len(outages))


def _estimate_by_size(outages: Ints, sizes: _Sizes, weight: int) -> tuple[Floats, Floats]:
    """Return for each drawn size the chance of a loss, which noise can take above 1, and its factor in the share."""
    set_counts, row_counts, lost_counts = outages.T
    counts, size_of, drawn = np.unique(lost_counts, return_inverse=True, return_counts=True)
    # Numbers of outages by size, as if they were drawn without the condition that they destroy a set.
    total = drawn * sizes.chances[counts] / sizes.union_bounds[counts]
    seen = np.bincount(size_of, 1 / set_counts)
    once = np.bincount(size_of, row_counts == 1)
    twice = np.bincount(size_of, (row_counts == 2) / set_counts)
    # Those that destroy no row but could have. If none destroys two, nothing shows that any outage is harmless.
    exposed = once * np.maximum(0.0, once - 1) / (2 * twice + 1) + (twice == 0) * np.maximum(0.0, total - seen)
    rates = np.divide(once, exposed, out=np.zeros(len(counts)), where=exposed > 0)
    unseen = exposed * (1 - portable_math.exps(-np.minimum((weight - 1) * rates, 700.0)))
    scales = drawn / len(outages) * sizes.chances[counts] / sizes.upper_bounds[counts]
    return _pool_until_rising((seen + unseen) / total, scales), scales


def _pool_until_rising(chances: Floats, weights: Floats) -> Floats:
    """Return the chances, with their weighted mean where they fall: a larger outage cannot be safer.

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

"""Displaced data: estimates data loss while one of a few large failure domains is out of service.

After the loss of one of three zones, repair crowds every stripe into the other two, or leaves pieces missing if they have
no room. Until the zone is replaced, the cluster survives less than its spread rule promises. The same holds for a few
racks, and for a few hosts that each hold several pieces of a stripe. Under CRUSH the pieces stay missing instead, and
with a rule of several steps they may do so among any number of domains.

A policy without a spread rule also crowds the pieces, and nothing moves them apart when the domain is replaced. That
state lasts for the rest of the horizon.

The placement without one, two or three domains is taken from the simulation. Counting or failure biasing estimates the
losses of each such state, which is weighted by its share of the time. Domains of different sources are not combined.
"""

import math
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream, portable_math
from feitian_sim.pangu.redundancy.reed_solomon import puncture
from feitian_sim.pangu.risk.blocked import (
    MODEL_ERROR,
    NEGLIGIBLE,
    Absence,
    Estimator,
    compute_binomial_pmf,
    list_loss_thresholds,
)
from feitian_sim.pangu.risk.estimates import Estimate, Floats, Losses
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.sources import BINS, TAILED, Source, compute_midpoints
from feitian_sim.pangu.risk.waits import Waits

#: The most domains that are out together, and the most sets of domains that are simulated for each number.
_DEEPEST, _SETS = 3, 4
#: With more domains than a group has pieces plus this, repair finds a legal place in all states that matter.
_SPARE_DOMAINS = 2


@dataclass(frozen=True, slots=True)
class State:
    """The placement after repair has done what it can: the disk of each piece, or the number of disks if it is missing.

    ``is_full``: the remaining disks have no room for further repairs. ``stays_crowded``: repair has put more pieces of a
    group into one rack than before, and they stay there after the replacement.
    """

    disks: npt.NDArray[np.integer]
    is_full: bool
    stays_crowded: bool = False


#: Removes sets of disks one after another, and repairs. Returns None if all groups are whole and keep their rule.
Without = Callable[[tuple[tuple[int, ...], ...]], State | None]


def displaces(layout: Layout, source: Source) -> bool:
    """Return whether a source takes out, at random times, one of so few domains that repair may find no legal place."""
    if source.unit == "disk" or source.times_s or not source.is_single:
        return False
    # Disks that the source never fails may take the pieces, which the simulation shows.
    is_few = len(source.domain) <= layout.scheme.width + _SPARE_DOMAINS
    return is_few and (source.unit == "rack" or layout.count_max_per_domain(source.member) > 1)


def add_displaced_losses(
    layout: Layout, sources: Sequence[Source], waits: Waits, horizon_s: float, without: Without, known: Losses,
    estimator: Estimator, stream: Stream, displacing: Sequence[Source],
) -> Losses:  # fmt: skip
    """Return ``known`` plus the losses while domains of ``displacing`` are out. Raises :class:`Degenerate`."""
    numbers = [number for number, source in enumerate(sources) if not source.times_s]
    random = [sources[number] for number in numbers]
    usual = waits.select(numbers)
    injections = sum(float(source.injections.sum()) * len(source.sizes) for source in random if source.effect != "outage")
    total = known
    for number, source in enumerate(random):
        if not any(source is other for other in displacing):
            continue
        absence, count = _estimate_absence(source, usual, number, horizon_s), len(source.domain)
        shares = _compute_shares(absence, horizon_s)
        for_good = Absence.of(source, np.full(len(TAILED) - 1, horizon_s), horizon_s)
        # The share of the time after any of the losses.
        crowded_ratio = sum(_compute_shares(for_good, horizon_s)[1:])
        order = stream.child(source.name).permutation(count)
        for out in range(1, min(count, len(shares), _DEEPEST + 1)):
            if shares[out] * injections <= NEGLIGIBLE * min(total.incidents.value, total.groups.value / layout.groups):
                break
            starts, length_s = range(min(count, _SETS)), absence.mean_s / out
            for start in starts:
                members = np.roll(order, -start)[:out, np.newaxis]
                state = without(tuple(tuple(source.list_disks(member).tolist()) for member in members))
                if state is None:
                    continue
                own = stream.child(f"{source.name} {out} {start}")
                is_missing = state.disks == layout.device_count
                if state.stays_crowded and out == 1:
                    # The replacement takes the pieces that are missing.
                    crowded = np.where(is_missing, layout.rows, state.disks)
                    found = _sum_losses(
                        list(_estimate_by_missing(layout, crowded, random, usual, estimator, own.child("crowded")))
                    )
                    total += _weigh(found, crowded_ratio / len(starts), duration_ratio=0.5)
                    if not is_missing.any():
                        continue
                disks, own_waits = state.disks, usual
                if source.effect == "outage":
                    # What could not be copied is still where it was.
                    disks = np.where(is_missing.any(axis=1, keepdims=True), layout.rows, disks)
                elif state.is_full:
                    own_waits = replace(usual, quantiles_s=np.maximum(usual.quantiles_s, length_s / 2))
                found = _sum_losses(list(_estimate_by_missing(layout, disks, random, own_waits, estimator, own)))
                if out > 1 and start == 0:
                    # If the term is negligible, one set of domains stands for all.
                    term = _weigh(found, shares[out], duration_ratio=length_s / horizon_s)
                    if _is_negligible(term, total):
                        total += term
                        break
                total += _weigh(found, shares[out] / len(starts), duration_ratio=length_s / horizon_s)
    return total


def _compute_shares(absence: Absence, horizon_s: float) -> list[float]:
    """Return the share of the horizon in which 0, 1, 2, ... domains of a source are absent."""
    pending = absence.estimate_pending(compute_midpoints(np.linspace(0.0, horizon_s, 2 * BINS + 1)), horizon_s)
    chance = 1 - portable_math.exps(-np.minimum(pending, 700.0))
    shares: list[float] = compute_binomial_pmf(chance, len(absence.source.domain)).mean(axis=0).tolist()
    return shares


def _is_negligible(term: Losses, total: Losses) -> bool:
    return (
        0 < term.incidents.value <= NEGLIGIBLE * total.incidents.value
        and term.size_bytes.value <= NEGLIGIBLE * total.size_bytes.value
    )


def _weigh(found: Losses, weight: float, duration_ratio: float) -> Losses:
    """Return the losses of a state that holds for ``weight`` of the horizon, each time for ``duration_ratio`` of it."""
    # Further incidents before the state ends do not count in P(any loss).
    hazard = found.incidents * (weight / (1 + found.incidents.value * duration_ratio / 2))
    return Losses(found.incidents * weight, hazard, found.groups * weight, found.size_bytes * weight).widen(MODEL_ERROR)


def _estimate_absence(source: Source, waits: Waits, number: int, horizon_s: float) -> Absence:
    """Return the time for which one event leaves the data displaced. Moving it back takes as long as moving it away."""
    seconds: Floats = np.zeros(len(TAILED) - 1)
    if source.effect == "loss" and source.replace_s is not None:
        seconds = source.replace_s
    elif source.effect == "outage" and source.down_s is not None and math.isfinite(waits.known_s[number]):
        # In a short outage only a part of the data moves.
        known_s = float(waits.known_s[number])
        moving_s = np.maximum(source.down_s - known_s, 0.0)
        seconds = moving_s * np.minimum(1.0, moving_s / max(float(waits.quantiles_s[number, 0, -1]) - known_s, 1.0))
    return Absence.of(source, seconds, horizon_s)


def _estimate_by_missing(
    layout: Layout, disks: npt.NDArray[np.integer], sources: Sequence[Source], waits: Waits, estimator: Estimator,
    stream: Stream,
) -> Iterator[Losses]:  # fmt: skip
    """Yield the losses within the horizon of the groups on ``disks``, by the number of pieces that they miss."""
    scheme, is_there = layout.scheme, disks < layout.device_count
    missing = scheme.width - is_there.sum(axis=1)
    for count in np.unique(missing).tolist():
        rows = missing == count
        left = disks[rows][is_there[rows]].reshape(int(rows.sum()), scheme.width - count)
        for fatal, share in list_loss_thresholds(scheme) if count else [(scheme.fewest_fatal, 1.0)]:
            if count >= fatal:
                continue
            rest = puncture(scheme, count, fatal) if count else scheme
            part = layout.select(rows, rest, left)
            own_waits = replace(waits, is_shared=waits.is_shared or rest.fewest_fatal == 1)
            found = estimator(part, sources, own_waits, stream.child(f"{count} of {fatal}"))
            together = found.groups.value / found.incidents.value if found.incidents.value else 1.0
            incidents = found.incidents * (1.0 if share >= 1 else 1 - portable_math.power(1 - share, max(together, 1.0)))
            # The pieces that were missing are lost too; one event may take several more.
            if count and found.groups.value:
                taken = found.size_bytes.value / found.groups.value / part.mean_piece_bytes * rest.width / rest.data_count
                chunks = min(1.0, (count + taken) / scheme.width) * scheme.data_count
                found = replace(found, size_bytes=found.groups * (chunks * part.mean_piece_bytes))
            yield Losses(incidents, incidents, found.groups * share, found.size_bytes * share)


def _sum_losses(parts: Sequence[Losses]) -> Losses:
    """Add the losses of disjoint sets of groups. The same event usually hits them all, so the incidents do not add."""
    total = sum(parts, Losses())
    most = max((part.incidents for part in parts), key=lambda amount: amount.value, default=total.incidents)
    incidents = Estimate(most.value, most.low, total.incidents.high, most.effective)
    return replace(total, incidents=incidents, hazard=incidents)

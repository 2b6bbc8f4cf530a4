"""Balanced failure biasing over regenerative cycles (Shahabuddin, Management Science 1994; Goyal et al., IEEE TC 1992).

A cycle follows one group, drawn from the table, from its first failure until it is whole again or lost. Before each
repair a further failure is forced with a large probability, and all sources are equally likely to cause it. The cycle's
weight is its likelihood ratio. Expected losses are the number of cycles in the horizon times the mean weight of the
cycles that end in a loss. The ratio is never carried from one cycle to the next: over years it would degenerate (Nakayama
and Shahabuddin, PEIS 2004).

After pilot cycles, the choice of source is biased towards the sources that caused losses (the cross-entropy method;
Rubinstein, 1997). Part of the probability stays uniform, so that the error stays bounded.

Each missing piece has a repair timer, drawn from its source's repair times for the number of missing pieces that the
master knows of. A repair is postponed while outages leave too few pieces to read from. Many cycles are advanced together,
as rows of arrays.

- The *level* of a missing piece is that number of missing pieces, including itself, when its own failure is detected.
- The *state class* of a cycle combines its number of lost pieces with whether any piece is offline. The bias towards each
  source is learned separately for each class.
"""

import math
from collections.abc import Sequence
from dataclasses import dataclass, fields

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream, portable_math
from feitian_sim.pangu.risk.config import DurabilityConfig
from feitian_sim.pangu.risk.estimates import Degenerate, Estimate, Floats, Losses, Z, compute_hazard, draw_columns
from feitian_sim.pangu.risk.incidents import Episode, Injection, estimate_incidents_per_group
from feitian_sim.pangu.risk.layout import Ints, Layout, pack_masks
from feitian_sim.pangu.risk.sources import BINS, TAILED, Source, draw_cells
from feitian_sim.pangu.risk.waits import Waits

Flags = npt.NDArray[np.bool_]

#: The probability of a failure before the next repair, and the share of the choice of its source that stays balanced.
_BIAS, _BALANCED = 0.75, 0.25
#: Cycles per batch, rounds of pilot cycles, and the number of events after which a cycle is abandoned.
_BATCH, _PILOTS, _MAX_STEPS = 8192, 3, 80
#: The error that cycles may cause by being cut off, or by being long against the horizon, as a share of the estimate.
_TOLERATED = 0.05
#: The largest relative standard error of the incidents that the cycles predict. Those that lose few groups are rare.
_INCIDENTS_ERROR = 0.05
#: The cycles of a pilot if the precision that is asked for is lower than that. Later batches need their size to meet
#: the rare cycles that make many incidents.
_ROUGH_PILOT = 2048


@dataclass
class _Cycles:
    """Failure-and-repair cycles in progress, one per row. Per-fragment arrays are [cycles, width]."""

    group: Ints
    now: Floats
    weight: Floats
    #: The scheduled (fixed-time) source that has fired in the cycle, or -1.
    scheduled: Ints
    #: How often each source was chosen in each state class: [cycles, state classes, sources].
    choices: npt.NDArray[np.int8]
    #: For each source, the probability that its event in a domain takes this piece first: [cycles, sources, width].
    exposure: Floats
    #: Whether a failure event that takes this piece takes no other.
    alone: Flags
    #: Whether a piece is destroyed, and not only offline.
    lost: Flags
    #: The source and the step of a piece's failure, and its level then.
    cause: Ints
    step: Ints
    level: Ints
    #: When a piece's repair timer started, its failure is detected, it is repaired, and its outage ends, in seconds.
    timer_start: Floats
    known: Floats
    due: Floats
    back: Floats

    def __getitem__(self, rows: Flags | Ints) -> _Cycles:
        # Several times faster than a mask for each field.
        numbers = np.flatnonzero(rows) if rows.dtype == np.bool_ else rows
        return _Cycles(*(getattr(self, part.name).take(numbers, axis=0) for part in fields(self)))

    @property
    def missing(self) -> Flags:
        """Mask of the replicas or fragments that are lost or temporarily offline."""
        return self.lost | (self.back < math.inf)


def estimate_by_biasing(
    layout: Layout, sources: Sequence[Source], waits: Waits, horizon_s: float, config: DurabilityConfig, stream: Stream
) -> Losses:
    """Estimate data loss within a horizon by failure biasing (importance sampling). Raises :class:`Degenerate`."""
    if not any(source.injections.any() for source in sources):
        return Losses()
    sampler = _Sampler(layout, sources, waits, horizon_s, stream)
    batch = min(_BATCH, config.cycles)
    pilot = min(_ROUGH_PILOT, batch) if config.precision > _INCIDENTS_ERROR else batch
    for _ in range(_PILOTS if len(sources) > 1 else 0):
        sampler.lean_towards(sampler.run(pilot))
    batches: list[_Cycles] = []
    predictions: list[Floats] = []
    while len(batches) * batch < config.cycles:
        batches.append(sampler.run(batch))
        predictions.append(batches[-1].weight / _predict_lost_groups(layout, sources, waits, batches[-1]))
        weights = np.concatenate([cycles.weight for cycles in batches])
        groups_error = Estimate.from_samples(weights, len(batches) * batch).error_ratio
        incidents_error = Estimate.from_samples(np.concatenate(predictions), len(batches) * batch).error_ratio
        if groups_error <= config.precision and incidents_error <= _INCIDENTS_ERROR:
            break
    count = len(batches) * batch
    ended = _Cycles(*(np.concatenate([getattr(cycles, part.name) for cycles in batches]) for part in fields(_Cycles)))
    # Cycles start only while the group is whole.
    busy_ratio = sampler.busy_s / sampler.count / horizon_s
    ended.weight *= layout.groups / (1 + busy_ratio)
    length_s = sampler.busy_s / sampler.total_weight if sampler.total_weight else 0.0
    # The relative error from treating cycles as short against the horizon. It widens the confidence intervals.
    renewal_error = busy_ratio * length_s / horizon_s
    if renewal_error > _TOLERATED:
        raise Degenerate(
            f"a group that misses a piece stays so for {length_s / horizon_s:.0%} of the horizon on average, so its "
            "cycles do not renew"
        )
    if sampler.given_up / sampler.count > _TOLERATED * float(weights.sum()) / count > 0:
        raise Degenerate("failures come faster than repairs, so cycles do not end")
    if not len(weights):
        nothing = Estimate(0.0, 0.0, 0.0, 0.0)
        return Losses(nothing, nothing, nothing, nothing)
    total = Losses()
    for scheduled in np.unique(ended.scheduled).tolist():
        part = ended[ended.scheduled == scheduled]
        groups = Estimate.from_samples(part.weight, count)
        sizes = layout.piece_bytes[part.group] * layout.scheme.count_lost(pack_masks(part.lost)).astype(np.int64)
        incidents = groups * _estimate_cycle_incidents(layout, sources, waits, part, config.precision, stream)
        injections = float(sources[scheduled].injections.sum()) * len(sources[scheduled].sizes) if scheduled >= 0 else 0
        hazard = compute_hazard(incidents * (1 / injections), injections) if injections else incidents
        total += Losses(incidents, hazard, groups, Estimate.from_samples(part.weight * sizes, count))
    return total.widen(renewal_error)


class _Sampler:
    """Samples failure-and-repair cycles and accumulates their total weights."""

    def __init__(self, layout: Layout, sources: Sequence[Source], waits: Waits, horizon_s: float, stream: Stream) -> None:
        self._layout, self._sources, self._waits, self._stream = layout, sources, waits, stream
        self._horizon_s = horizon_s
        self._bin_s = horizon_s / BINS
        self._state_class_count = 2 * layout.scheme.width
        self._leaning = np.ones((self._state_class_count, len(sources)))
        self._cumulative = [np.r_[0.0, np.cumsum(source.injections)] for source in sources]
        self._is_scheduled = np.array([bool(source.times_s) for source in sources])
        self._is_damage = np.array([source.effect == "damage" for source in sources])
        #: The number of cycles drawn, and the sum of their initial weights.
        self.count = 0
        self.total_weight = 0.0
        #: The weighted sum of their lengths, and the weight of those that were abandoned.
        self.busy_s = 0.0
        self.given_up = 0.0

    def lean_towards(self, fatal: _Cycles) -> None:
        """Bias the sampling towards the failure sources that caused data loss in these weighted cycles."""
        chosen = (fatal.choices * fatal.weight[:, np.newaxis, np.newaxis]).sum(axis=0)
        totals = chosen.sum(axis=1, keepdims=True)
        shares = np.divide(chosen, totals, out=np.zeros_like(chosen), where=totals > 0)
        self._leaning = (1 - _BALANCED) * shares + _BALANCED / len(self._sources)

    def run(self, count: int) -> _Cycles:
        """Sample ``count`` failure-and-repair cycles; return the final states of those that lost data."""
        cycles = self._start(count)
        self.count += count
        self.total_weight += float(cycles.weight.sum())
        fatal_batches = []
        estimate = 0.0
        for step in range(1, _MAX_STEPS):
            is_fatal = self._layout.scheme.mask_fatal(pack_masks(cycles.lost))
            fatal_batches.append(cycles[is_fatal & (cycles.weight > 0)])
            # Russian roulette: cycles lighter than the running estimate continue only by chance, with a higher weight.
            estimate += float(fatal_batches[-1].weight.sum()) / count
            light = np.flatnonzero(cycles.weight < estimate)
            cycles.weight[light] = estimate * (self._stream.uniforms(len(light)) * estimate < cycles.weight[light])
            cycles = cycles[~is_fatal & (cycles.weight > 0) & cycles.missing.any(axis=1)]
            if not len(cycles.now):
                break
            self._advance(cycles, step)
        self.given_up += float(cycles.weight.sum())
        return _Cycles(
            *(np.concatenate([getattr(batch, part.name) for batch in fatal_batches]) for part in fields(_Cycles))
        )

    def _start(self, count: int) -> _Cycles:
        """Start ``count`` failure-and-repair cycles, each with its first failure.

        Each weight is the expected number of such cycles for one redundancy group in the time span.
        """
        group = self._layout.draw_groups(self._stream, count)
        disks = self._layout.rows[group].astype(np.int64)
        exposure, alone = (
            np.stack(arrays, axis=1)
            for arrays in zip(*(self._compute_exposure(s, disks) for s in self._sources), strict=True)
        )
        cycles = _Cycles(
            group=group,
            now=np.zeros(count),
            weight=np.ones(count),
            scheduled=np.full(count, -1),
            choices=np.zeros((count, self._state_class_count, len(self._sources)), dtype=np.int8),
            exposure=exposure,
            alone=alone,
            lost=np.zeros(disks.shape, dtype=np.bool_),
            cause=np.full(disks.shape, -1),
            step=np.full(disks.shape, -1),
            level=np.full(disks.shape, -1),
            timer_start=np.full(disks.shape, math.inf),
            known=np.full(disks.shape, math.inf),
            due=np.full(disks.shape, math.inf),
            back=np.full(disks.shape, math.inf),
        )
        rows = np.arange(count)
        injections = np.array([source.injections for source in self._sources])
        chosen = self._choose(cycles, rows, exposure.sum(axis=2) * injections.sum(axis=1))
        # Cycles start more often in bins in which any source has a higher failure rate.
        shares = injections / np.maximum(injections.sum(axis=1, keepdims=True), 1e-300)
        activity = shares.sum(axis=0)
        bins = draw_columns((shares * activity)[chosen], self._stream)
        cycles.weight *= (shares * activity).sum(axis=1)[chosen] / np.maximum(activity[bins], 1e-300)
        cycles.now = (bins + self._stream.uniforms(count)) * self._bin_s
        self._fail(cycles, rows, chosen, exposure[rows, chosen], 0)
        return cycles

    def _compute_exposure(self, source: Source, disks: Ints) -> tuple[Floats, Flags]:
        """Compute one source's ``exposure`` and ``alone`` arrays; see the fields of :class:`_Cycles`."""
        members = source.member[disks]
        if source.effect == "damage":
            return (members >= 0) / self._layout.pieces_on[disks], np.ones(disks.shape, dtype=np.bool_)
        domains = np.where(members >= 0, source.domain[members], -1)
        exposure, alone = np.zeros(disks.shape), np.ones(disks.shape, dtype=np.bool_)
        if source.is_single and source.unit == "disk":
            return exposure + (members >= 0), alone
        leads = np.zeros(disks.shape, dtype=np.bool_)
        # For each piece, the probability that an event in its domain has spared the pieces before the current one.
        spared = np.ones(disks.shape)
        for column in range(disks.shape[1]):
            together = domains == domains[:, [column]]
            leads[:, column] = (members[:, column] >= 0) & (members[:, :column] != members[:, [column]]).all(axis=1)
            checked = (together & leads)[:, :column].sum(axis=1)
            chance = leads[:, column] * source.compute_next_chance(domains[:, column], checked, np.zeros_like(checked))
            exposure[:, column] = spared[:, column] * chance
            spared *= 1 - together * chance[:, np.newaxis]
            alone[:, column] = together.sum(axis=1) == 1
        return exposure, alone

    def _advance(self, cycles: _Cycles, step: int) -> None:
        """Advance each failure-and-repair cycle by one event: a failure, a repair, or the end of an outage."""
        horizon_s = self._horizon_s
        until = np.minimum(np.minimum(cycles.due, cycles.back).min(axis=1), horizon_s)
        window = until - cycles.now
        exposure = cycles.exposure * ~(cycles.alone & cycles.lost[:, np.newaxis, :])
        expected = exposure.sum(axis=2) * self._estimate_injections_between(cycles.now, until)
        # Scheduled failures are further apart than a cycle lasts.
        expected[(cycles.scheduled >= 0)[:, np.newaxis] & self._is_scheduled] = 0
        total = expected.sum(axis=1)
        natural = _compute_chance_of_any(total)
        self.busy_s += float(
            (cycles.weight * window * np.divide(natural, total, np.ones_like(total), where=total > 0)).sum()
        )
        # Where the next event ends the cycle, only a failure is worth following.
        is_last = (cycles.missing.sum(axis=1) == 1) | (until >= horizon_s)
        forced = np.where(is_last, 1.0, np.where(total > 0, np.maximum(natural, _BIAS), 0.0))
        fails = self._stream.uniforms(len(until)) < forced
        cycles.weight *= np.where(fails, natural, 1 - natural) / np.where(fails, forced, 1 - forced)
        others = np.flatnonzero(~fails)
        cycles.now[others] = until[others]
        self._repair(cycles, others)
        rows = np.flatnonzero(fails & (total > 0))
        # The time of the first failure, given that there is one in the window.
        share, likely = self._stream.uniforms(len(rows)), natural[rows] > 1e-4
        share[likely] = -portable_math.logs(1 - (share * natural[rows])[likely]) / total[rows][likely]
        cycles.now[rows] += share * window[rows]
        chosen = self._choose(cycles, rows, expected[rows] / total[rows, np.newaxis])
        self._fail(cycles, rows, chosen, exposure[rows, chosen], step)

    def _estimate_injections_between(self, start: Floats, end: Floats) -> Floats:
        """Expected failure events per domain of each source between two times: [cycles, sources]."""
        first, last = (np.minimum((time / self._bin_s).astype(np.int64), BINS - 1) for time in (start, end))
        columns = []
        for source, cumulative in zip(self._sources, self._cumulative, strict=True):
            rate = source.injections / self._bin_s
            head, tail = (
                rate[first] * ((first + 1) * self._bin_s - start),
                rate[last] * (end - last * self._bin_s),
            )
            across = head + cumulative[last] - cumulative[first + 1] + tail
            columns.append(np.where(first == last, rate[first] * (end - start), across))
        return np.stack(columns, axis=1)

    def _choose(self, cycles: _Cycles, rows: Ints, natural: Floats) -> Ints:
        """Draw a failure source for each row from the biased distribution, and correct the cycle weights.

        ``natural``: the unbiased probabilities, [rows, sources].
        """
        state_class = 2 * cycles.lost[rows].sum(axis=1) + (cycles.back[rows] < math.inf).any(axis=1)
        biased = self._leaning[state_class] * (natural > 0)
        chosen = draw_columns(biased, self._stream)
        at = np.arange(len(rows)), chosen
        cycles.weight[rows] *= natural[at] * biased.sum(axis=1) / self._leaning[state_class, chosen]
        cycles.choices[rows, state_class, chosen] += 1
        cycles.scheduled[rows] = np.where(self._is_scheduled[chosen], chosen, cycles.scheduled[rows])
        return chosen

    def _fail(self, cycles: _Cycles, rows: Ints, chosen: Ints, exposure: Floats, step: int) -> None:
        """Inject a failure from the chosen source in each row, and start the affected fragments' repair timers."""
        first = draw_columns(exposure, self._stream)
        for number, source in enumerate(self._sources):
            own = (chosen == number) & (cycles.weight[rows] > 0)
            if not own.any():
                continue
            affected = rows[own]
            members = source.member[self._layout.rows[cycles.group[affected]]]
            hit, inside, ratio = self._draw_hit_pieces(source, members, first[own])
            cycles.weight[affected] *= ratio
            lost, missing = cycles.lost[affected], cycles.missing[affected]
            is_outage = source.effect == "outage"
            fresh = hit & ~(missing if is_outage else lost)
            if source.down_s is not None:
                down = (hit if is_outage else inside & ~hit) & ~lost
                cells, ratio = draw_cells(TAILED, self._stream, len(affected))
                if source.down_s[0] < source.down_s[-1]:
                    cycles.weight[affected] *= ratio
                back = cycles.now[affected] + source.down_s[cells]
                later = np.maximum(np.where(missing, cycles.back[affected], 0.0), back[:, np.newaxis])
                cycles.back[affected] = np.where(down, later, cycles.back[affected])
            if not is_outage:
                cycles.lost[affected] |= fresh
                cycles.back[affected] = np.where(fresh, math.inf, cycles.back[affected])
            cycles.known[affected] = np.where(fresh, math.inf, cycles.known[affected])
            for column in np.flatnonzero(fresh.any(axis=0)).tolist():
                self._start_repair_timer(cycles, affected[fresh[:, column]], column, number, step)

    def _draw_hit_pieces(self, source: Source, members: Ints, first: Ints) -> tuple[Flags, Flags, Floats]:
        """Sample which replicas or fragments a failure event hits, given that it hits fragment ``first``.

        Returns the failed fragments, the fragments in the event's failure domain, and the likelihood ratio.
        """
        rows = np.arange(len(first))
        hit = members == members[rows, first, np.newaxis]
        ratio = np.ones(len(first))
        if source.is_single:
            return hit, hit, ratio
        domain = source.domain[members[rows, first]]
        inside = (members >= 0) & (source.domain[members] == domain[:, np.newaxis])
        checked, hits = np.zeros(len(first), dtype=np.int64), np.ones(len(first), dtype=np.int64)
        scheme = self._layout.scheme
        # A burst is made to take about as many pieces as a loss needs.
        bias = 0.0 if source.effect == "outage" else min(0.6, scheme.fewest_fatal / scheme.width)
        for column in range(members.shape[1]):
            leads = inside[:, column] & (members[:, :column] != members[:, [column]]).all(axis=1)
            chance = np.where(leads & (column > first), source.compute_next_chance(domain, checked, hits), 0.0)
            biased = np.where(chance > 0, np.maximum(chance, bias * (hits < scheme.fewest_fatal)), 0.0)
            taken = self._stream.uniforms(len(first)) < biased
            ratio *= np.where(taken, chance, 1 - chance) / np.where(taken, biased, 1 - biased)
            hit |= taken[:, np.newaxis] & (members == members[:, [column]])
            checked += leads
            hits += taken
        return hit, inside, ratio

    def _start_repair_timer(self, cycles: _Cycles, rows: Ints, column: int, source: int, step: int) -> None:
        """Draw when the piece in ``column``, which has just failed in these rows, will be repaired.

        The wait depends on the piece's level. If repairs are serial, it starts after those of the other known pieces.
        """
        now = cycles.now[rows]
        known = now + self._waits.known_s[source]
        is_known = (cycles.known[rows] <= known[:, np.newaxis]) & (cycles.known[rows] < math.inf)
        # The repair of a group finds its damage.
        is_found = cycles.lost[rows] & self._is_damage[cycles.cause[rows]]
        is_found[:, column] = False
        level = 1 + (is_found | (is_known & (cycles.back[rows] >= known[:, np.newaxis]))).sum(axis=1)
        timer_start = now
        if self._waits.is_serial:
            timer_start = np.maximum(now, np.where(is_known, cycles.due[rows], 0.0).max(axis=1))
        wait, ratio = self._waits.draw(np.full(len(rows), source), level, self._stream)
        # The timer of a group that is lost has no part in its likelihood.
        cycles.weight[rows] *= np.where(self._layout.scheme.mask_fatal(pack_masks(cycles.lost[rows])), 1.0, ratio)
        cycles.cause[rows, column] = source
        cycles.step[rows, column] = step
        cycles.level[rows, column] = level
        cycles.timer_start[rows, column] = timer_start
        cycles.known[rows, column] = known
        cycles.due[rows, column] = timer_start + wait

    def _repair(self, cycles: _Cycles, rows: Ints) -> None:
        """End the outages and the repairs that are due in these rows."""
        now = cycles.now[rows, np.newaxis]
        due, back, lost, cause = cycles.due[rows], cycles.back[rows], cycles.lost[rows], cycles.cause[rows]
        returned = back <= now
        back[returned] = math.inf
        missing = lost | (back < math.inf)
        ready = (due <= now) & ~returned
        is_blocked = self._layout.scheme.mask_fatal(pack_masks(missing))[:, np.newaxis]
        # A repair also restores damaged pieces, and those that lazy repair has left waiting.
        waited = lost & ((due == math.inf) | self._is_damage[cause]) & ready.any(axis=1, keepdims=True)
        whole = returned | ((ready | waited) & ~is_blocked)
        at, column = np.nonzero(ready & is_blocked)
        # The failure is known by then, so the wait for its detection is over.
        own, put_off = cause[at, column], (rows[at], column)
        wait, ratio = self._waits.draw(own, cycles.level[put_off], self._stream)
        np.multiply.at(cycles.weight, rows[at], ratio)
        detection = np.where(self._is_damage[own], wait, self._waits.known_s[own])
        cycles.timer_start[put_off] = back.min(axis=1)[at] - detection
        due[at, column] = back.min(axis=1)[at] + np.maximum(wait - detection, 0.0)
        cycles.lost[rows] = lost & ~whole
        cycles.due[rows], cycles.back[rows] = np.where(whole, math.inf, due), np.where(whole, math.inf, back)
        cycles.known[rows] = np.where(whole, math.inf, cycles.known[rows])


def _compute_chance_of_any(expected: Floats) -> Floats:
    """1 - exp(-expected), without the cancellation near zero."""
    chance = expected * (1 - expected / 2 * (1 - expected / 3))
    large = expected > 1e-4
    chance[large] = 1 - portable_math.exps(-np.minimum(expected[large], 700.0))
    return chance


def _estimate_cycle_incidents(
    layout: Layout, sources: Sequence[Source], waits: Waits, fatal: _Cycles, precision: float, stream: Stream
) -> Estimate:
    """Estimate data-loss incidents per lost redundancy group by sampling the cycles that lost data."""
    natural = fatal.weight / fatal.weight.sum()
    # Causes that lose few groups may make most incidents. So half of the sample follows the predicted incidents.
    # The prediction may be wrong, so a quarter follows the lost groups, and a quarter is spread evenly over the causes.
    causes = np.stack([(fatal.lost & (fatal.cause == number)).sum(axis=1) for number in range(len(sources))], axis=1)
    stratum = np.unique(causes, axis=0, return_inverse=True)[1].ravel()
    shares = np.bincount(stratum, weights=natural)
    predicted = natural / _predict_lost_groups(layout, sources, waits, fatal)
    predicted /= predicted.sum()
    biased = predicted / 2 + (natural + natural / shares[stratum] / len(shares)) / 4
    sums = np.cumsum(biased)

    def draw() -> Episode:
        row = int(np.searchsorted(sums, stream.uniform() * sums[-1]))
        columns = np.flatnonzero(fatal.lost[row])
        steps, disks = fatal.step[row, columns], layout.rows[fatal.group[row]]
        injections: list[Injection | None] = []
        for step in np.unique(steps).tolist():
            taken = columns[steps == step]
            source = sources[fatal.cause[row, taken[0]]]
            members = source.member[disks]
            hit, spared = np.unique(members[taken]), members[~fatal.lost[row] & (members >= 0)]
            injections.append(
                None if source.effect == "damage" else (source, source.draw_all_failed(hit, spared, stream))
            )
        waiting = 1.0
        for column in () if waits.is_shared else columns[steps < steps.max()].tolist():
            age_s = float(fatal.now[row] - fatal.timer_start[row, column])
            waiting *= waits.draw_waiting_ratio(fatal.cause[row, column], fatal.level[row, column], age_s, stream)
        earlier = tuple(injection for injection in injections[:-1] if injection is not None)
        ratio = float(natural[row] / biased[row])
        return Episode(int(fatal.group[row]), earlier, injections[-1], waiting, ratio, waits.batch_size)

    # The cycles are a sample too, in which few may make many of the incidents. More episodes do not reduce that error.
    deviations = predicted - natural
    return estimate_incidents_per_group(layout, draw, precision).widen(
        Z * math.sqrt(float((deviations * deviations).sum()))
    )


def _predict_lost_groups(layout: Layout, sources: Sequence[Source], waits: Waits, fatal: _Cycles) -> Floats:
    """Return roughly how many groups are lost together at the end of each cycle: float64[cycles].

    They are few if the failed devices are small, or if an earlier repair has almost ended.
    """
    last_step = np.where(fatal.lost, fatal.step, -1).max(axis=1, keepdims=True)
    is_earlier = fatal.lost & (fatal.step < last_step)
    ages_s = fatal.now[:, np.newaxis] - fatal.timer_start
    disk_ratios = np.ones(fatal.lost.shape)
    waiting_ratios = np.ones(fatal.lost.shape)
    for number, source in enumerate(sources):
        is_cause = fatal.lost & (fatal.cause == number)
        if source.effect == "damage":
            disk_ratios[is_cause] = 0.0
            continue
        event_disks = np.count_nonzero(source.member >= 0) / len(source.domain)
        if not source.is_single:
            taken = source.chance * source.sizes if source.taken is None else source.taken
            event_disks *= max(1.0, float(taken.mean()))
        disk_ratios[is_cause] = event_disks / layout.device_count
        if waits.is_shared or waits.batch_size > 1:
            continue
        for level in np.unique(fatal.level[is_cause & is_earlier]).tolist():
            is_waiting = is_cause & is_earlier & (fatal.level == level)
            waiting_ratios[is_waiting] = waits.compute_pending_chance(number, level, ages_s[is_waiting])
    # If placement is random, any pieces of another group may be on the failed devices, in any order.
    orders = math.perm(layout.scheme.width, layout.scheme.fewest_fatal)
    on_devices = layout.groups * np.minimum(orders * disk_ratios.prod(axis=1), 1.0)
    on_same_disks = 0.0 if layout.merged is None else layout.groups / len(layout.merged[0].rows)
    counts: Floats = 1 + (on_devices + on_same_disks * disk_ratios.all(axis=1)) * waiting_ratios.prod(axis=1)
    return counts

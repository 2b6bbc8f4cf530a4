"""Estimates the repairs of failures that are too rare for the simulated runs to sample.

The rate of a source gives the expected number of pieces that it takes, and its probes (:mod:`.probes`) give
the traffic and the time of the repair of each. Failures are taken one at a time.
"""

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

import numpy as np

from feitian_sim.experiments.results.statistics import compute_confidence_interval, mean
from feitian_sim.pangu.recovery.repair_limits import DELAY, LIMITS, NO_TARGET, compute_shares
from feitian_sim.pangu.risk.estimates import ZERO, Estimate, Floats
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.sources import TAILED, Source
from feitian_sim.pangu.risk.waits import ERROR_OF_ONE, Waits, identify_probes
from feitian_sim.scenario.platform.batched import Outcome

#: The runs suffice up to this relative standard error of their repaired pieces: that of 100 equal failures.
_MAX_RUNS_ERROR = 0.1


@dataclass(frozen=True, slots=True)
class ProbedRepair:
    """The simulated repair after one event of a source, which took ``lost_pieces``."""

    source: Source
    outcome: Outcome
    lost_pieces: int
    #: From detection until the first piece was restored.
    first_s: float
    #: The share of the pieces that have no target before a replacement, which the probe does not wait for.
    blocked_ratio: float


@dataclass(frozen=True, slots=True)
class Repairs:
    """The traffic of the repairs within the horizon, and their mean time after detection; None if there are none."""

    read_bytes: Estimate
    cross_rack_bytes: Estimate
    cross_zone_bytes: Estimate
    wait_s: Estimate | None
    #: The share of each of ``LIMITS`` in the waits of all pieces; empty if the simulated runs give it.
    limit_shares: tuple[float, ...] = ()


@dataclass(frozen=True, slots=True)
class _Sample:
    """The pieces that a source has repaired within the horizon if each event is like one probe, and their mean waits."""

    outcome: Outcome
    pieces: float
    repair_s: float
    replacement_s: float = 0.0

    def scale(self, amount: float) -> float:
        return amount * self.pieces / self.outcome.repaired_pieces


def average_runs(values: Sequence[float]) -> Estimate:
    """Return the mean over runs with its confidence interval, which is unbounded for a single run."""
    low, high = compute_confidence_interval(values) or (0.0, math.inf)
    return Estimate(mean(values), max(0.0, low), high, len(values))


def measure_repairs(runs: Sequence[Outcome]) -> Repairs:
    """Return the means of the simulated runs."""
    waits_s = [run.recovery_mean_s for run in runs if run.repaired_pieces]
    return Repairs(
        read_bytes=average_runs([run.read_bytes for run in runs]),
        cross_rack_bytes=average_runs([run.cross_rack_bytes for run in runs]),
        cross_zone_bytes=average_runs([run.cross_zone_bytes for run in runs]),
        wait_s=average_runs(waits_s) if waits_s else None,
    )


@dataclass(frozen=True, slots=True)
class RepairEstimator:
    """Extrapolates ``probes``, which took one piece of a random group each, to a horizon."""

    layout: Layout
    sources: Sequence[Source]
    waits: Waits
    probes: Sequence[ProbedRepair]
    horizon_s: float
    #: The heartbeat timeout.
    timeout_s: float

    def estimate(self, run_count: int) -> Repairs | None:
        """Return the expected repairs; None if so many runs meet enough failures, or if no probe repaired anything."""
        by_source = []
        variance = 0.0
        for number, source in enumerate(self.sources):
            samples = self._sample_damage(number) if source.effect == "damage" else self._sample_losses(number)
            if not any(sample.pieces for sample in samples):
                continue
            by_source.append(samples)
            if not source.times_s:
                # That of a compound Poisson sum.
                event_pieces = 1.0 if source.effect == "damage" else samples[0].outcome.repaired_pieces
                variance += mean([sample.pieces for sample in samples]) * event_pieces

        def estimate_total(measure: Callable[[_Sample], float]) -> Estimate:
            return sum((_average_probes([measure(sample) for sample in samples]) for samples in by_source), ZERO)

        pieces = estimate_total(lambda sample: sample.pieces).value
        if math.sqrt(variance / run_count) <= _MAX_RUNS_ERROR * pieces:
            return None
        limits_s = np.sum([np.mean([_divide_waits_s(sample) for sample in samples], axis=0) for samples in by_source], 0)
        return Repairs(
            read_bytes=estimate_total(lambda sample: sample.scale(sample.outcome.read_bytes)),
            cross_rack_bytes=estimate_total(lambda sample: sample.scale(sample.outcome.cross_rack_bytes)),
            cross_zone_bytes=estimate_total(lambda sample: sample.scale(sample.outcome.cross_zone_bytes)),
            wait_s=estimate_total(lambda sample: sample.pieces * (sample.repair_s + sample.replacement_s)) * (1 / pieces),
            limit_shares=tuple(compute_shares(limits_s.tolist())),
        )

    def _sample_damage(self, number: int) -> list[_Sample]:
        """A damaged piece that the scrubber finds within the horizon is repaired like the first piece of a probe."""
        source = self.sources[number]
        scrubbed_ratio = float(np.maximum(0.0, 1 - self.waits.quantiles_s[number, 0] / self.horizon_s).mean())
        pieces = float(source.injections.sum()) * len(source.sizes) * scrubbed_ratio
        smallest = min(self.probes, key=lambda probe: probe.lost_pieces, default=None)
        alike = [probe for probe in self.probes if smallest is not None and probe.source is smallest.source]
        return [_Sample(probe.outcome, pieces, probe.first_s) for probe in alike]

    def _sample_losses(self, number: int) -> list[_Sample]:
        source = self.sources[number]
        lost_pieces = source.expected_failures * float(self.layout.pieces_on[source.member >= 0].sum())
        key = identify_probes(source)
        samples = []
        for probe in self.probes:
            if identify_probes(probe.source) != key:
                continue
            outcome = probe.outcome
            pieces = lost_pieces * outcome.repaired_pieces / probe.lost_pieces
            sample = _Sample(outcome, pieces, outcome.recovery_mean_s)
            if source.effect == "outage" or source.mean_replace_s == math.inf:
                sample = replace(sample, pieces=pieces * (1 - probe.blocked_ratio))
            else:
                # Detection and the repair delay pass while the replacement is on its way.
                passed_s = self.timeout_s * (source.unit != "disk") + outcome.limit_durations_s[DELAY]
                sample = replace(sample, replacement_s=probe.blocked_ratio * max(0.0, source.mean_replace_s - passed_s))
            samples.append(self._cut_at_return(sample, number) if source.effect == "outage" else sample)
        return samples

    def _cut_at_return(self, sample: _Sample, number: int) -> _Sample:
        """Keep the repairs that end before the outage does."""
        down_s = self.sources[number].down_s
        assert down_s is not None
        waits_s = self.waits.quantiles_s[number, 0]
        waits_s = waits_s[np.isfinite(waits_s)]
        outlasted = 1 - TAILED[np.searchsorted(down_s, waits_s)]
        if not outlasted.any():
            return replace(sample, pieces=0.0)
        earlier_s = float(waits_s.mean() - np.average(waits_s, weights=outlasted))
        pieces = sample.pieces * float(outlasted.mean())
        return replace(sample, pieces=pieces, repair_s=max(0.0, sample.repair_s - earlier_s))


def _average_probes(values: Sequence[float]) -> Estimate:
    if len(values) > 1:
        return average_runs(values)
    return replace(Estimate.exact(values[0]).widen(2 * ERROR_OF_ONE), effective=1.0)


def _divide_waits_s(sample: _Sample) -> Floats:
    """Return the summed waits of the pieces by limit. Each piece waits for the whole repair delay."""
    durations_s = list(sample.outcome.limit_durations_s)
    delay_s = min(sample.repair_s, durations_s[DELAY])
    durations_s[DELAY] = 0.0
    waits_s: Floats = (sample.repair_s - delay_s) * np.array(compute_shares(durations_s) or [0.0] * len(LIMITS))
    waits_s[DELAY] = delay_s
    waits_s[NO_TARGET] += sample.replacement_s
    return sample.pieces * waits_s

"""Group screening: finds the few settings that matter among many, within a budget of runs.

It is sequential bifurcation (Bettonvil and Kleijnen, EJOR 96, 1997): change a group of settings at once, drop it if
nothing happens, and otherwise split it, the largest effect first. That method adds effects up. Those of bottlenecks do
not add up, so a half is inferred from the other only if the other has no effect.

Groups are first eased, which finds what binds without causing an overload. The rest is then tightened, which finds what
nearly binds, and settings that bind together. Remaining runs go to single settings of unknown direction.
"""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

from feitian_sim.experiments.sensitivity.effects import (
    MIN_SIZE,
    UNBOUNDED_SIZE,
    Sample,
    is_beyond_chance,
    is_lower,
    list_ordered_pairs,
    measure_size,
)
from feitian_sim.experiments.studies.result import Steps
from feitian_sim.kernel.settings.marks import Acts

HALVED = 0.5
DOUBLED = 2.0
#: Keys, each with the factor by which its value is multiplied.
Probe = tuple[tuple[str, float], ...]
#: The directions that may share a group, each with the factor that eases it. A throttle helps a repair and harms a
#: client, so it could cancel the effect of a capacity.
_GROUPS = (
    {Acts.CAPACITY: DOUBLED, Acts.COST: HALVED},
    {Acts.THROTTLE: DOUBLED, Acts.PAUSE: HALVED},
    {Acts.DELAY: HALVED},
    {Acts.DEMAND: HALVED, Acts.IDLE: DOUBLED},
)
#: The first groups run in parallel, and a larger one would almost always have to be split.
_MAX_GROUP = 16
#: A group with less than this share of the largest effect of one setting waits until the others are done.
_MINOR_SHARE = 0.1


class Simulator(Protocol):
    """Runs all variants of a scenario with some settings changed."""

    def restrict(self, probe: Probe) -> Probe:
        """Return the changes of a probe that give valid scenarios together."""

    def measure(self, probes: Sequence[Probe], runs: int) -> Steps[list[list[Sample]]]:
        """Return the metric of each probe and variant in the first ``runs`` runs."""


@dataclass(frozen=True, slots=True)
class Group:
    """Changes whose joint effect has ``size``; see :func:`.effects.measure_size`."""

    probe: Probe
    size: float


class Screening:
    """One search. ``baseline`` has a sample for each variant, and ``budget`` counts the further runs of each."""

    def __init__(self, simulator: Simulator, baseline: Sequence[Sample], budget: int, *, is_share: bool = False) -> None:
        self._simulator = simulator
        self._budget = budget
        self._runs = len(baseline[0])
        self.baseline = baseline
        self.is_share = is_share
        #: The variants that are ranked, as pairs of the lower and the higher one.
        self.order = list_ordered_pairs(baseline, is_share=is_share)
        #: For each probe that was run, a sample for each variant.
        self.samples: dict[Probe, list[Sample]] = {}
        #: The groups that have an effect and are not split yet.
        self.pending: list[Group] = []
        #: The keys that were halved and doubled alone, as far as that is valid and the budget allowed.
        self.examined: list[str] = []

    @property
    def remaining(self) -> int:
        """The runs that are left for each variant."""
        return self._budget - sum(len(samples[0]) for samples in self.samples.values())

    def run(self, chosen: Sequence[str], directed: Mapping[str, Acts], undirected: Sequence[str]) -> Steps[None]:
        """Examine the ``chosen`` keys, screen the ``directed`` ones in groups, and then try the others in order."""
        yield from self._run_probes([((key, factor),) for key in dict.fromkeys(chosen) for factor in (HALVED, DOUBLED)])
        for key in chosen:
            yield from self._examine(key)
        eased = [self._simulator.restrict(probe) for probe in self._form_groups(directed, is_eased=True)]
        eased_keys = {key for probe in eased for key, _ in probe}
        # A single client has no half, but may be what binds.
        others = {key: acts for key, acts in directed.items() if key not in eased_keys}
        yield from self._screen([*eased, *self._form_groups(others, is_eased=False)])
        yield from self._bifurcate(_MINOR_SHARE)
        yield from self._screen(self._form_groups(directed, is_eased=False))
        yield from self._bifurcate(0.0)
        for key in undirected:
            if self.remaining < 2:
                break
            yield from self._examine(key)

    def measure_probe(self, probe: Probe) -> float:
        """Return the largest size of a probe's effect in any variant. To lose the metric is a large effect."""
        sizes = (
            measure_size(changed, baseline, is_share=self.is_share)
            for changed, baseline in zip(self.samples[probe], self.baseline, strict=True)
        )
        return max(UNBOUNDED_SIZE if size is None else size for size in sizes)

    def list_upsets(self, probe: Probe) -> list[tuple[int, int]]:
        """Return the pairs of :attr:`order` that do not keep their order under a probe."""
        samples = self.samples[probe]
        return [pair for pair in self.order if not is_lower(samples[pair[0]], samples[pair[1]], is_share=self.is_share)]

    def _form_groups(self, directed: Mapping[str, Acts], *, is_eased: bool) -> list[Probe]:
        groups = []
        for factors in _GROUPS:
            changes = tuple(
                (key, factors[acts] if is_eased else 1 / factors[acts])
                for key, acts in directed.items()
                if acts in factors and key not in self.examined
            )
            count = math.ceil(len(changes) / _MAX_GROUP)
            groups += [
                changes[len(changes) * part // count : len(changes) * (part + 1) // count] for part in range(count)
            ]
        return groups

    def _run_probes(self, probes: Sequence[Probe]) -> Steps[list[Probe]]:
        """Run the valid part of each probe once, while the budget lasts. Return those that have a result."""
        if not self.remaining:
            return [probe for probe in probes if probe in self.samples]
        valid = list(filter(None, map(self._simulator.restrict, probes)))
        if missing := [probe for probe in valid if probe not in self.samples][: self.remaining]:
            self.samples.update(zip(missing, (yield from self._simulator.measure(missing, 1)), strict=True))
        return [probe for probe in valid if probe in self.samples]

    def _screen(self, probes: Sequence[Probe]) -> Steps[bool]:
        """Run groups, and queue those that have an effect. Return whether there are any."""
        measured = yield from self._run_probes(probes)
        groups = [Group(probe, size) for probe in measured if (size := self.measure_probe(probe)) >= MIN_SIZE]
        self.pending += groups
        return bool(groups)

    def _bifurcate(self, min_share: float) -> Steps[None]:
        while self.pending:
            # A single key that is known to matter is finished first, so that the budget does not end before it.
            singles = [group for group in self.pending if len(group.probe) == 1]
            is_closing = self.remaining < 2 + len(singles)
            if is_closing and not singles:
                return
            group = max(singles if is_closing else self.pending, key=lambda group: group.size)
            largest = max((self.measure_probe(probe) for probe in self.samples if len(probe) == 1), default=0.0)
            if group.size < min_share * min(largest, math.log(DOUBLED)):
                return
            self.pending.remove(group)
            probe = tuple(change for change in group.probe if change[0] not in self.examined)
            if len(probe) == 1:
                yield from self._examine(probe[0][0])
            elif probe != group.probe:
                yield from self._screen([probe])
            elif (yield from self._screen([probe[: len(probe) // 2]])):
                yield from self._screen([probe[len(probe) // 2 :]])
            else:
                self.pending.append(Group(probe[len(probe) // 2 :], group.size))

    def _examine(self, key: str) -> Steps[None]:
        """Halve and double one key. Repeat a change if chance could explain it, or if it upsets the ranking."""
        probes = yield from self._run_probes([((key, HALVED),), ((key, DOUBLED),)])
        if not probes or key in self.examined:
            return
        self.examined.append(key)
        strongest = max(probes, key=self.measure_probe)
        for probe in probes:
            needs_runs = self.list_upsets(probe) or (probe == strongest and self._is_doubtful(probe))
            if needs_runs and self.remaining >= self._runs - 1:
                (self.samples[probe],) = yield from self._simulator.measure([probe], self._runs)

    def _is_doubtful(self, probe: Probe) -> bool:
        return any(
            (measure_size(changed, baseline, is_share=self.is_share) or 0) >= MIN_SIZE
            and not is_beyond_chance(changed, baseline)
            for changed, baseline in zip(self.samples[probe], self.baseline, strict=True)
        )

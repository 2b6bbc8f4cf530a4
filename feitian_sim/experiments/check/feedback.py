"""Coverage-guided search: keeps the trials that reached a new behaviour, and mutates them.

The search runs in generations of a fixed size. Each depends only on the results of the earlier ones, so the search is
the same for any number of workers. Half of the trials are drawn from their seeds as usual. For the others, a parent is
chosen by how rare the behaviours that it discovered still are (Böhme et al., "Coverage-based greybox fuzzing as Markov
chain", CCS 2016).

Mutations stay within the fault budget by construction. They add, remove and change only faults that end within the fault
phase and leave no damage. Lost disks, corrupted data, wrong clocks, permanent faults and the core are the parent's.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import accumulate
from typing import Any

from feitian_sim.experiments.check.run_trial import Finding
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.faults.fault_sampler import FaultSampler
from feitian_sim.faults.trigger_sampler import TRIGGERED_PROFILES, draw_trigger
from feitian_sim.kernel.random_streams import Stream, stream_key
from feitian_sim.kernel.units import parse_duration

#: A number in the search, and the trial to run; None: the trial that the number draws as a seed.
Task = tuple[int, Trial | None]
Fault = Mapping[str, Any]
GENERATION = 12
#: A mutation adds no faults beyond this number: with too many, the systems make no progress that could go wrong.
_MOST_FAULTS = 40
_MOST_MUTATIONS = 4
#: Share of the mutated trials that keep the parent's seed, and so repeat its run up to the first change.
_SAME_SEED = 0.7
#: Keys that say how long a fault lasts.
_LENGTHS = ("duration", "restart_after")


@dataclass
class Parent:
    """A trial of the corpus. ``discovered``: the behaviours that it was the first to reach, with their times in ns."""

    trial: Trial
    discovered: dict[tuple[str, ...], int]
    children: int = 0


def with_feedback(
    generator: TrialGenerator, numbers: range, run: Callable[[Iterable[Task]], Iterator[Finding]]
) -> Iterator[Finding]:
    """Yield one finding for each of ``numbers``. ``run`` evaluates tasks and yields their findings in order."""
    corpus: list[Parent] = []
    reached: Counter[tuple[str, ...]] = Counter()
    for start in numbers[::GENERATION]:
        tasks = [
            (number, _offspring(generator, number, corpus, reached) if corpus and number % 2 else None)
            for number in range(start, min(start + GENERATION, numbers.stop))
        ]
        for finding in run(tasks):
            yield finding
            # The offspring of a failure would only find it again.
            if finding.failed:
                continue
            if new := {one: time_ns for one, time_ns in sorted(finding.behaviours.items()) if one not in reached}:
                corpus.append(Parent(finding.mutated or generator.trial(finding.seed), new))
            reached.update(finding.behaviours.keys())


def _offspring(generator: TrialGenerator, number: int, corpus: list[Parent], reached: Counter[tuple[str, ...]]) -> Trial:
    stream = Stream(stream_key(number, 0, "check", generator.profile, "feedback"))
    # Integer weights are the same on every processor. The rarest behaviour counts: a first trial discovers hundreds.
    weights = [1 + 10**6 // (min(reached[one] for one in known.discovered) + known.children) ** 2 for known in corpus]
    parent, other = (corpus[_weighted(stream, weights)] for _ in range(2))
    parent.children += 1
    rare = sorted(parent.discovered, key=reached.__getitem__)[:4]
    return Mutator(generator, stream, parent.trial, {one: parent.discovered[one] for one in rare}).mutated(
        number, other.trial
    )


def _weighted(stream: Stream, weights: Sequence[int]) -> int:
    """Return an index, with a probability in proportion to its weight."""
    return bisect_right(list(accumulate(weights)), stream.integer(sum(weights)))


class Mutator:
    """Makes one mutation of ``parent``. ``aims``: its rare behaviours, with their times in ns."""

    def __init__(
        self, generator: TrialGenerator, stream: Stream, parent: Trial, aims: Mapping[tuple[str, ...], int]
    ) -> None:
        self._generator, self._trial, self._aims = generator, parent, aims
        self._until_ns = generator.check.faults_until
        self._draw = FaultSampler(stream, generator.targets, self._until_ns)
        self._faults, self._knobs = self._transient(parent), parent.knobs
        self._fixed = [fault for fault in parent.faults if fault not in self._faults]

    def mutated(self, number: int, other: Trial) -> Trial:
        """Apply a few mutations. New faults come from the trial of seed ``number``, spliced ones from ``other``."""
        draw, fresh = self._draw, self._generator.trial(number)
        mutations: tuple[Callable[[], None], ...] = (
            lambda: self._add(fresh),
            lambda: self._add(fresh),
            lambda: self._splice(other),
            lambda: self._splice(fresh),
            self._trigger,
            self._trigger,
            self._knob,
            self._drop,
            lambda: self._change(self._retimed),
            lambda: self._change(self._retargeted),
        )
        for _ in range(1 + draw.stream.integer(_MOST_MUTATIONS)):
            draw.of(mutations)()
        most = max(_MOST_FAULTS, len(self._transient(self._trial)))
        child = self._generator.validated(
            replace(self._trial, faults=(*self._faults[:most], *self._fixed), knobs=self._knobs)
        )
        return child if child != self._trial and draw.chance(_SAME_SEED) else replace(child, seed=number)

    def _transient(self, trial: Trial) -> list[Fault]:
        """Return the drawn faults that end within the fault phase and leave no damage."""
        written = self._generator.loaded.data.get("faults", ())
        return [
            fault
            for fault in trial.faults
            if ("until" in fault or (_length_ns(fault) and _start_ns(fault) + _length_ns(fault) <= self._until_ns))
            and not fault["kind"].startswith("clock-")
            and fault not in written
        ]

    def _moment_ns(self) -> int:
        """Return a time in the fault phase, mostly soon after a rare behaviour of the parent."""
        draw = self._draw
        times = [time_ns for time_ns in self._aims.values() if 0 < time_ns < self._until_ns]
        if times and draw.chance(0.8):
            return int(draw.of(times) + draw.between(0.001, draw.targets.timeout_ms) * 1_000_000)
        return int(draw.stream.uniform() * self._until_ns)

    def _add(self, donor: Trial) -> None:
        if faults := self._transient(donor):
            self._faults.append(self._retimed(self._draw.of(faults)))

    def _trigger(self) -> None:
        """Add a fault that waits for a fact of the parent's rare behaviours, or else for anything."""
        if self._generator.profile not in TRIGGERED_PROFILES:
            return
        # Only the census knows which facts come from servers, whose processes may be hit.
        kinds, names = self._generator.trigger_kinds, {name for behaviour in self._aims for name in behaviour[1:]}
        if rare := tuple(one for one in kinds.occurrences if one.key == "fact" and one.name in names):
            kinds = replace(kinds, occurrences=rare)
        if kinds.occurrences:
            self._faults.append(draw_trigger(self._draw.stream, kinds))

    def _knob(self) -> None:
        if self._generator.profile != "none":
            self._knobs = self._generator.knobs.with_another(self._knobs, self._draw.stream)

    def _drop(self) -> None:
        if self._faults:
            del self._faults[self._draw.stream.integer(len(self._faults))]

    def _splice(self, donor: Trial) -> None:
        """Keep the faults that lead up to some moment, and continue with the donor's."""
        cut_ns = self._moment_ns()
        self._faults = [fault for fault in self._faults if _start_ns(fault) <= cut_ns]
        self._faults += [fault for fault in self._transient(donor) if _start_ns(fault) > cut_ns]

    def _change(self, changed: Callable[[Fault], Fault]) -> None:
        if self._faults:
            place = self._draw.stream.integer(len(self._faults))
            self._faults[place] = changed(self._faults[place])

    def _retimed(self, fault: Fault) -> Fault:
        if "at" not in fault or "until" in fault:
            return fault
        # The duration of this kind is only how long it waits for a sync: the rest of the phase.
        waits = fault["kind"] == "process-crash-at"
        length_ns = _length_ns(fault) - (parse_duration(fault["duration"]) - 1000 if waits else 0)
        latest_us = (self._until_ns - length_ns) // 1000
        at_us = max(0, min(self._moment_ns() // 1000, latest_us))
        return {**fault, "at": f"{at_us}us"} | ({"duration": f"{latest_us - at_us + 1}us"} if waits else {})

    def _retargeted(self, fault: Fault) -> Fault:
        target, targets = fault.get("target"), self._draw.targets
        # Some disk faults are survivable only on the machines for which they are drawn.
        if not isinstance(target, Mapping) or target.get("machine") not in targets.servers or "disk" in fault["kind"]:
            return self._retimed(fault)
        machines = targets.roles.get(target["role"], (target["machine"],)) if "role" in target else targets.servers
        return {**fault, "target": {**target, "machine": self._draw.of(machines)}}


def _start_ns(fault: Fault) -> int:
    return parse_duration(fault.get("at") or fault.get("start") or "0s")


def _length_ns(fault: Fault) -> int:
    return sum(parse_duration(fault[key]) for key in _LENGTHS if key in fault)

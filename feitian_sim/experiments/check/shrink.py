"""Shrinks a failing trial: removes the faults, operations, settings, servers and time that the failure does not need.

It uses delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", TSE 2002): halves,
then quarters and so on are removed as long as the same invariant is violated. First, random client operations become a
fixed script, so that each can be removed; whole clients are removed before single operations. Random message losses,
delays and duplicates become a list of individual message faults, most of which turn out not to matter.

A fault may be needed only under this seed, because it merely shifts elections or delays in a way that the other faults
need. So when nothing else can be removed, removing each fault is also tried under some other seeds.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from feitian_sim.checking.invariant import UNDECIDED, USER_INVARIANTS
from feitian_sim.experiments.check.run_trial import BOOKS, UNHANDLED, Finding, evaluate_trial
from feitian_sim.experiments.check.trial import Trial, TrialGenerator
from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.faults.config import FAULT_CLASSES
from feitian_sim.faults.kinds.messages import MessageFault
from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.workloads.history_config import HistoryLoad

#: Maximum number of runs that a shrinker may use.
BUDGET = 2000
_HISTORIES = tuple(kind.name for kind in KINDS if issubclass(kind.config, HistoryLoad))
_MS = 1_000_000
#: Number of other seeds under which leaving out a fault is tried.
_OTHER_SEEDS = 10
#: Up to this number, single messages explain a failure better than a rate of random message faults.
_FEW = 3
Evaluation = Callable[..., Finding]


@dataclass
class Shrunk:
    """The smallest trial that still fails, and the runs that it took to find it."""

    trial: Trial
    finding: Finding
    runs: int = 0
    #: Why it may not be the smallest; empty when it is.
    stopped: str = ""

    @property
    def replayable(self) -> Trial:
        """The trial with the limits of cost that it exceeds, so that it fails by itself."""
        return replace(self.trial, limits=self.finding.limits or {})

    @property
    def faults(self) -> int:
        """Number of faults that are left."""
        return len(self.trial.faults)

    @property
    def operations(self) -> int:
        """Number of scripted operations that are left."""
        return sum(len(load.get("script") or ()) for load in self.trial.loads)


class Shrinker:
    """Shrinks one failing trial; :attr:`best` is always a trial that fails."""

    def __init__(
        self,
        generator: TrialGenerator,
        trial: Trial,
        finding: Finding,
        budget: int = BUDGET,
        evaluating: Evaluation = evaluate_trial,
    ) -> None:
        self._generator = generator
        self._evaluating = evaluating
        self._invariant = finding.invariant
        # Each run of an undecided history would use up the whole budget of the search for an order.
        self._left = 0 if finding.invariant == UNDECIDED else budget
        self._tried_rates: list[Mapping[str, Any]] = []
        self.best = Shrunk(trial, finding)

    def run(self) -> Shrunk:
        """Shrink until done or out of runs. If interrupted, :attr:`best` holds the smallest failure so far."""
        wanted = () if self._invariant in (UNHANDLED, BOOKS, *USER_INVARIANTS) else (self._invariant,)
        self._try(replace(self.best.trial, invariants=wanted))
        if self.best.trial.ties:
            self._try(replace(self.best.trial, ties=False))
        self._cut_short(slack=1.25)
        self._script_operations()
        while self._left > 0:
            self._remove_parts()
            if not self._under_other_seeds():
                break
        self._cut_short(slack=1.0)
        if self._left <= 0:
            self.best.stopped = "the budget of runs was spent"
        return self.best

    def _remove_parts(self) -> None:
        """Remove faults, loads, operations and settings from the trial until none can be removed."""
        before = None
        while before != self._measure_size() and self._left > 0:
            before = self._measure_size()
            self._shrink_faults()
            self._shrink_loads()
            self._shrink_operations()
            self._pin_message_faults()
            self._shrink_knobs()

    def _measure_size(self) -> tuple[int, int, int, int]:
        best = self.best
        return best.faults, best.operations, len(best.trial.loads), len(best.trial.knobs)

    def _try(self, trial: Trial) -> bool:
        """Run a trial; if it violates the same invariant, keep it as the best so far and return True."""
        if self._left <= 0:
            return False
        raise_if_requested()
        self._left -= 1
        self.best.runs += 1
        try:
            finding = self._evaluating(self._generator, trial)
        except ScenarioError:
            return False
        if finding.label != self.best.finding.label:
            return False
        self.best = Shrunk(trial, finding, self.best.runs)
        return True

    # Parts that can be left out

    def _script_operations(self) -> None:
        """Replace randomly generated client operations with a fixed script, so they can be removed one by one."""
        trial = self.best.trial
        if not any(load.get("kind") in _HISTORIES and not load.get("script") for load in trial.loads):
            return
        steps: dict[str, list[dict[str, Any]]] = {}
        self._evaluating(self._generator, trial, lambda sim: _record_operations(sim, steps))
        names = _list_load_names(trial.loads)
        loads = tuple(
            {**load, "script": steps.get(name, [])} if load.get("kind") in _HISTORIES else load
            for load, name in zip(trial.loads, names, strict=True)
        )
        self._try(replace(trial, loads=loads))

    def _shrink_faults(self) -> None:
        minimise(list(self.best.trial.faults), lambda left: self._try(replace(self.best.trial, faults=tuple(left))))

    def _shrink_loads(self) -> None:
        minimise(list(self.best.trial.loads), lambda left: self._try(replace(self.best.trial, loads=tuple(left))))

    def _shrink_operations(self) -> None:
        for place, load in enumerate(self.best.trial.loads):
            if not load.get("script"):
                continue
            for client in dict.fromkeys(step["client"] for step in load["script"]):
                self._try_script(place, [step for step in self._list_script_steps(place) if step["client"] != client])
            minimise(self._list_script_steps(place), lambda left, place=place: self._try_script(place, left))  # type: ignore[misc]

    def _list_script_steps(self, place: int) -> list[dict[str, Any]]:
        return list(self.best.trial.loads[place]["script"])

    def _try_script(self, place: int, steps: Sequence[Mapping[str, Any]]) -> bool:
        loads = list(self.best.trial.loads)
        loads[place] = {**loads[place], "script": list(steps)}
        return self._try(replace(self.best.trial, loads=tuple(loads)))

    def _pin_message_faults(self) -> None:
        """Replace random message faults with faults on the specific messages they hit, if only a few matter."""
        rates = [fault for fault in self.best.trial.faults if _hits_random_messages(fault)]
        if not rates or rates == self._tried_rates:
            return
        self._tried_rates = rates
        # The number of a message depends on which others are elided, and with a margin that depends on the rates.
        if self.best.trial.margin_ns is not None and not self._try(replace(self.best.trial, margin_ns=None)):
            return
        before = self.best
        affected: list[dict[str, Any]] = []
        self._evaluating(self._generator, before.trial, lambda sim: _record_deviations(sim, affected))
        others = tuple(fault for fault in before.trial.faults if not _hits_random_messages(fault))
        if not self._try(replace(before.trial, faults=(*others, *affected))):
            return
        self._shrink_faults()
        if self.best.faults > max(before.faults, _FEW):
            before.runs = self.best.runs
            self.best = before

    def _under_other_seeds(self) -> bool:
        """Try dropping each fault under other seeds; return True if the failure still occurs."""
        trial = self.best.trial
        if trial.faults and any(load.get("kind") in _HISTORIES and not load.get("script") for load in trial.loads):
            # Drawn operations would change with the seed.
            return False
        for place in range(len(trial.faults)):
            left = trial.faults[:place] + trial.faults[place + 1 :]
            for seed in range(trial.seed + 1, trial.seed + 1 + _OTHER_SEEDS):
                if self._try(replace(trial, faults=left, seed=seed)):
                    return True
        return False

    def _shrink_knobs(self) -> None:
        minimise(list(self.best.trial.knobs), lambda left: self._try(replace(self.best.trial, knobs=tuple(left))))

    def _cut_short(self, slack: float) -> None:
        """Shorten the trial to end at ``slack`` times the time of the violation.

        The slack allows for the violation occurring later in a smaller trial.
        """
        if self.best.trial.after is not None and self._invariant not in ("NW15", "NW9L", "NW10L"):
            self._try(replace(self.best.trial, after=None, core=()))
        trial, time_ns = self.best.trial, self.best.finding.time_ns
        lasts_ms = self._generator.loaded.scenario.duration // _MS
        if trial.duration is not None:
            lasts_ms = int(trial.duration.removesuffix("ms"))
        enough_ms = int(time_ns * slack) // _MS + 1
        if trial.after is not None and trial.invariants is None:
            # A scenario that checks recovery must last until its core is healed.
            enough_ms = max(enough_ms, int(trial.after.removesuffix("us")) // 1000 + 1)
        if time_ns and enough_ms < lasts_ms:
            self._try(replace(trial, duration=f"{enough_ms}ms"))


def _hits_random_messages(fault: Mapping[str, Any]) -> bool:
    fault_class = FAULT_CLASSES.get(fault["kind"])
    return fault_class is not None and issubclass(fault_class, MessageFault)


def _list_load_names(loads: Sequence[Mapping[str, Any]]) -> list[str]:
    return [str(load.get("name", load.get("kind"))) for load in loads]


def _record_operations(sim: Simulation, steps: dict[str, list[dict[str, Any]]]) -> None:
    def on_operation_invoked(now_ns: int, fact: Any) -> None:
        if fact.number < 0:
            # The load adds this operation by itself, also to a script.
            return
        client = int(fact.client.rsplit("-", 1)[1])
        step = {"client": client, "at": f"{now_ns}ns", "op": fact.op, "key": fact.key}
        if fact.argument:
            step["argument"] = fact.argument
        steps.setdefault(fact.load, []).append(step)

    sim.facts.subscribe("history.invoked", on_operation_invoked)


def _record_deviations(sim: Simulation, affected: list[dict[str, Any]]) -> None:
    def on_message_deviated(_: int, fact: Any) -> None:
        line = {
            "kind": "network-message",
            "source": fact.source,
            "target": fact.target,
            "number": fact.number,
            "effect": fact.effect,
        }
        if fact.delay_ns:
            line["delay"] = f"{fact.delay_ns}ns"
        affected.append(line)

    sim.facts.subscribe("faults.deviation", on_message_deviated)


def minimise[T](items: list[T], fails: Callable[[list[T]], bool]) -> list[T]:
    """Minimise a failing list by delta debugging, until no single item can be removed.

    Halves of the list are removed first, then quarters and so on, and finally single items. ``fails`` is called only on
    shorter lists.
    """
    if items and fails([]):
        return []
    size = len(items) // 2
    while size >= 1 and len(items) > 1:
        start, has_shrunk = 0, False
        while start < len(items):
            left = items[:start] + items[start + size :]
            if left and fails(left):
                items, has_shrunk = left, True
            else:
                start += size
        if size > 1:
            size //= 2
        elif not has_shrunk:
            break
    return items

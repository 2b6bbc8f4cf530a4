"""Runs the invariants (test oracles) of one simulation run; they observe its facts without affecting it.

The invariants stop the run at the first violation. At the end of the run they do their final checks, and client histories
are checked against reference models.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.determinism_guard import DeterminismGuard
from feitian_sim.checking.invariant import Invariant
from feitian_sim.checking.probes import Probes
from feitian_sim.kernel import FactBus


class Checker:
    """Subscribes the invariants of one run to its facts, and collects their evaluation counts."""

    def __init__(
        self, config: CheckConfig, facts: FactBus, parts: Collection[str], invariants: Iterable[Invariant]
    ) -> None:
        self._wanted = config.invariants
        self.invariants = list(invariants)
        self._parts = parts
        self._probes = Probes(facts, parts)
        for invariant in self.invariants:
            invariant.is_evaluating = self._wanted is None or invariant.is_among(self._wanted)
            # The end of a run must not depend on which invariants are enabled, so that a shrunk failure keeps its time.
            is_awaited = config.end_early is not None and invariant.when == "liveness"
            if not invariant.is_evaluating and not invariant.is_built_on and not is_awaited:
                continue
            for kind, subscribe in invariant.build_subscriptions().items():
                facts.subscribe(kind, subscribe)

    @contextmanager
    def guard_determinism(self, now: Callable[[], int]) -> Iterator[None]:
        """Forbid use of the host's clock and randomness inside the block (:mod:`.determinism_guard`)."""
        with ExitStack() as guards:
            for invariant in self.invariants:
                if isinstance(invariant, DeterminismGuard):
                    guards.enter_context(invariant.watch(now))
            yield

    def finish(self, now_ns: int) -> None:
        """Run the end-of-run checks of all enabled invariants. Raises InvariantViolated."""
        for invariant in self.invariants:
            if invariant.is_evaluating:
                invariant.at_end(now_ns)

    def settled(self, now_ns: int) -> bool:
        """Whether all invariants allow the run to end early."""
        return all(invariant.settled(now_ns) for invariant in self.invariants)

    @property
    def evaluated(self) -> Mapping[str, int]:
        """Evaluation count per enabled invariant, omitting unevaluated ones that the scenario need not trigger."""
        evaluating = [invariant for invariant in self.invariants if invariant.is_evaluating]
        return {
            invariant.id: invariant.evaluated
            for invariant in evaluating
            if invariant.evaluated or self._must_evaluate(invariant)
        }

    def count_evaluations(self, fault_kinds: Collection[str]) -> dict[str, int]:
        """Return :attr:`evaluated` without the unevaluated invariants that need a fault not in ``fault_kinds``."""
        idle = [
            invariant.id
            for invariant in self.invariants
            if invariant.after_faults and set(invariant.after_faults).isdisjoint(fault_kinds)
        ]
        return {name: count for name, count in self.evaluated.items() if count or name not in idle}

    @property
    def applicable(self) -> Mapping[str, int]:
        """Evaluation count per enabled invariant, including those that the scenario need not trigger."""
        return {invariant.id: invariant.evaluated for invariant in self.invariants if invariant.is_evaluating}

    @property
    def excused(self) -> dict[str, int]:
        """How often the enabled invariants used each excuse, by ``invariant id/excuse``; unused ones are omitted."""
        evaluating = [invariant for invariant in self.invariants if invariant.is_evaluating]
        return {f"{invariant.id}/{name}": count for invariant in evaluating for name, count in invariant.excused.items()}

    def _must_evaluate(self, invariant: Invariant) -> bool:
        if invariant.is_incidental:
            return False
        return not invariant.exercised_by or any(part in self._parts for part in invariant.exercised_by)

    @property
    def probed(self) -> Mapping[str, int]:
        """The number of times that each coverage probe was hit."""
        return self._probes.counts

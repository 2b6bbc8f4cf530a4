"""One policy of a plan: the search for its smallest purchase, or the prediction of it, and its row of the table."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property, partial
from typing import NamedTuple

from feitian_sim.experiments.planning import purchase
from feitian_sim.experiments.planning.alternatives import Change
from feitian_sim.experiments.planning.document import FITS, Finding, PriceStep, Stage, Variant
from feitian_sim.experiments.planning.evaluation import SIMULATED, Evaluation, Evaluator, stage_of
from feitian_sim.experiments.planning.formulas import YEAR_S
from feitian_sim.experiments.planning.requirements import Result, overall, tightest
from feitian_sim.experiments.planning.screening import checks_of, may_meet
from feitian_sim.experiments.planning.search import Answer, Query, drive, search
from feitian_sim.experiments.studies.result import Steps
from feitian_sim.kernel.number_format import counted
from feitian_sim.scenario import Loaded

#: How much more evenly than measured for one scheme a placement may fill the disks under another.
_BALANCE_SLACK = 1.02


class Purchase(NamedTuple):
    """The result of a search. ``units`` is None if no candidate is enough; then ``nearest`` came closest."""

    units: int | None
    nearest: int
    is_monotonic: bool


def find_purchase(
    evaluator: Evaluator, candidates: range, stages: Sequence[Stage] = SIMULATED, *, confirm: bool = False
) -> Steps[Purchase]:
    """Find the first of the ``candidates`` that has the capacity, and meets the requirements of the ``stages``.

    One stage is searched after the other, each from the result of the one before. So the incident is not simulated on
    clusters that are too small for another reason, and only once if it does not bind.
    """

    def evaluate(stages: Sequence[Stage], query: Query) -> Steps[Answer]:
        evaluation = yield from evaluator.evaluate(query.value, stages, confirm=query.confirm)
        return [check for check in evaluation.checks if stage_of(check.expectation) in ("capacity", *stages)]

    def guess(stages: Sequence[Stage], among: range) -> int:
        return evaluator.guess(among, stages) if stages else among[0]

    # Nothing fits into less than perfectly even disks without a reserve.
    needed = evaluator.formulas.data_bytes(evaluator.years)
    usable = partial(evaluator.formulas.usable_bytes, reserve=False)
    units = candidates[min(bisect_left(candidates, needed, key=usable), len(candidates) - 1)]
    required = [stage for stage in stages if evaluator.requirements(stage)]
    is_monotonic = True
    for some in ([], *([stage] for stage in required if len(required) > 1 and not confirm), *[required] * bool(required)):
        steps = search(range(units, candidates.stop), confirm=confirm and bool(some), guess=partial(guess, some))
        found = yield from drive(steps, partial(evaluate, some))
        is_monotonic &= not found.non_monotonic
        if found.value is None:
            return Purchase(None, found.nearest, is_monotonic)
        units = found.value
    return Purchase(units, units, is_monotonic)


@dataclass(eq=False)
class Option:
    """A policy: ``change`` turns the scenario ``base`` into it. An alternative has the ``parent`` that it varies."""

    evaluator: Evaluator
    change: Change
    base: Loaded
    parent: Option | None = None
    is_today: bool = False
    is_excluded: bool = False
    #: The option whose balance is measured for this one; None for itself.
    balanced_as: Option | None = None
    #: The result of the last search, and the largest purchase that it could try.
    _result: Purchase | None = None
    _searched_to: int = field(default=-1)

    @property
    def name(self) -> str:
        """The policy in words."""
        return ", ".join(self.change.names)

    @property
    def today(self) -> Loaded:
        """The scenario of today, with this policy."""
        return self.evaluator.today

    @property
    def is_searched(self) -> bool:
        """Whether any purchase was evaluated."""
        return self._result is not None

    @property
    def is_accepted(self) -> bool:
        """Whether a purchase was shown to meet every requirement."""
        return self._result is not None and self._result.units is not None

    @property
    def units(self) -> int:
        """The accepted purchase, or else the nearest candidate of the search."""
        assert self._result is not None
        return self._result.nearest

    @property
    def _is_predicted(self) -> bool:
        return not self.is_accepted and (self.parent is not None or self._result is None)

    @property
    def warnings(self) -> list[str]:
        """The warnings of the simulations of its purchase."""
        return [] if self._is_predicted else self.evaluator.evaluations[self.units].warnings

    def search(self, max_units: int | None = None) -> Steps[None]:
        """Search by simulation up to ``max_units``, after the purchases that an earlier search has ruled out."""
        last = self.evaluator.plan.buy.max if max_units is None else max_units
        self._result = yield from find_purchase(self.evaluator, range(min(self._searched_to + 1, last), last + 1))
        self._searched_to = last

    def complete(self, *, confirm: bool) -> Steps[None]:
        """Simulate every figure of the purchase. With ``confirm`` that takes more samples; if it fails, search on."""
        evaluator = self.evaluator
        units = self.units
        if confirm and not (yield from evaluator.evaluate(units, confirm=True)).is_met:
            self._searched_to = last = evaluator.plan.buy.max
            self._result = yield from find_purchase(evaluator, range(units, last + 1), confirm=True)
        yield from evaluator.evaluate(self.units, complete=True)

    # Prediction

    @cached_property
    def _balance(self) -> float:
        """The capacity with this placement, as a share of that with perfectly even disks."""
        if self.balanced_as not in (None, self):
            return self.balanced_as._balance
        units = min(self._first_fitting(1.0), self.evaluator.plan.buy.max)
        return min(1.0, self.evaluator.room(units).usable_bytes / self.evaluator.formulas.usable_bytes(units)) or 1.0

    def _first_fitting(self, balance: float) -> int:
        evaluator = self.evaluator
        formulas = self.evaluator.formulas
        needed = [formulas.data_bytes(evaluator.years)]
        for line in evaluator.requirements("capacity"):
            needed.append(line.limit if line.metric == "plan.usable_bytes" else formulas.data_bytes(line.limit / YEAR_S))

        def fits(units: int) -> bool:
            return formulas.has_spare(units) and balance * formulas.usable_bytes(units) >= max(needed)

        return bisect_left(range(evaluator.plan.buy.max + 1), True, key=fits)

    @property
    def fitting(self) -> int:
        """The purchase that is predicted to hold the data; ``plan.buy.max`` + 1 if none does."""
        return self._first_fitting(self._balance)

    def _predict_units(self, *, optimistic: bool) -> float:
        evaluator = self.evaluator
        lines = self.evaluator.requirements(*SIMULATED)
        first = self._first_fitting(min(1.0, self._balance * _BALANCE_SLACK)) if optimistic else self.fitting

        def is_enough(units: int) -> bool:
            figures = evaluator.predict(units)
            return may_meet(lines, figures) if optimistic else overall(checks_of(lines, figures)) is Result.MET

        candidates = range(max(first, self._searched_to + 1), evaluator.plan.buy.max + 1)
        if candidates and is_enough(candidates[0]):
            return candidates[0]
        position = bisect_left(candidates, True, key=is_enough)
        return candidates[position] if position < len(candidates) else math.inf

    def key(self, *, optimistic: bool = False) -> tuple[float, ...]:
        """Order policies by price, then by the work of adopting them. Unless accepted, the price is predicted.

        ``optimistic`` takes the lowest plausible price.
        """
        units = (
            self.units
            if self.is_accepted
            else self._predict_units(optimistic=optimistic)
            if self._is_predicted
            else math.inf
        )
        usd = self._unit_usd * units if units else 0.0
        return usd if units < math.inf else math.inf, units, self._migration_bytes, len(self.change.settings)

    @cached_property
    def _unit_usd(self) -> float:
        return purchase.price(self.today, 1).purchase_usd

    @property
    def shortfall(self) -> tuple[float, ...]:
        """Order rejected policies by the number of requirements met, then by the least margin."""
        checks = () if self._is_predicted else self.evaluator.evaluations[self.units].checks
        return (-sum(check.result is Result.MET for check in checks), -tightest(checks).margins[0]) if checks else ()

    @cached_property
    def _migration_bytes(self) -> float:
        """The raw bytes that are written to convert today's data: all of it, or with a balancer the uneven part."""
        own = self.today.scenario.pangu
        old = self.base.scenario.pangu
        assert own is not None
        assert old is not None
        stored_bytes = self.evaluator.formulas.data_bytes(0) / own.scheme.data_share_ratio
        if own.scheme.name != old.scheme.name and (own.scheme.is_code or old.scheme.is_code):
            return stored_bytes
        if own.placement == old.placement:
            return stored_bytes * max(0, 1 - old.scheme.width / own.scheme.width)
        is_balancer = self.parent is not None and "balancer" in self.change.names
        return stored_bytes * (1 - self.parent._balance if self.parent and is_balancer else 1)

    # The row of the table

    def variant(self) -> Variant:
        """Return the policy as a part of the document."""
        evaluator = self.evaluator
        buy = self.evaluator.plan.buy
        if self._is_predicted:
            units = int(min(self._predict_units(optimistic=False), buy.max))
            usable_bytes = self._balance * evaluator.formulas.usable_bytes(units)
            evaluation = Evaluation(units, usable_bytes, stages=set())
            binding = self._predict_binding(units)
        else:
            evaluation = evaluator.evaluations[self.units]
            binding = self._binding()
        is_rejected = not (self.is_accepted or self._is_predicted)
        return Variant(
            name=self.name,
            overrides=self.change.settings,
            accepted=self.is_accepted,
            candidate=evaluator.candidate(evaluation, predicting=bool(evaluation.usable_bytes)),
            binding=binding,
            reason=f"No purchase of up to {counted(buy.max, buy.unit)} (plan.buy.max) is enough." * is_rejected,
            monotonic=self._result is None or self._result.is_monotonic,
            evaluated=tuple(evaluator.candidate(known) for _, known in sorted(evaluator.evaluations.items())),
            is_today=self.is_today,
            excluded=self.is_excluded,
            screened=self._is_predicted,
            migration_bytes=self._migration_bytes,
            migration_s=self._migration_bytes / evaluator.formulas.repair(evaluation.units, 0, sources=1).rate,
            price_steps=tuple(self._price_steps()) if self.is_accepted else (),
        )

    def _binding(self) -> Finding | None:
        """What one unit less does not meet, or what the nearest candidate misses."""
        if self.is_accepted and not self.units:
            return None
        units = self.units - self.is_accepted
        deciding = self.evaluator.evaluations.get(units) or self.evaluator.capacity(units)
        return deciding.finding(tightest(deciding.checks))

    def _predict_binding(self, units: int) -> Finding | None:
        checks = list(checks_of(self.evaluator.requirements(*SIMULATED), self.evaluator.predict(max(0, units - 1))))
        if units > self.fitting and checks:
            return Evaluation(units).finding(tightest(checks), screened=True)
        fits = Finding(requirement=FITS, metric="plan.usable_bytes", stage="capacity", verdict="missed", screened=True)
        return fits if units else None

    def _price_steps(self) -> Iterator[PriceStep]:
        """Yield what each requirement adds: the next purchase after the largest one that was seen to miss it."""
        evaluator = self.evaluator
        total = 0
        known = {units: at for units, at in evaluator.evaluations.items() if units < self.units}
        if self.units:
            # The search starts at a bound, below which it evaluates nothing.
            first = min(evaluator.evaluations) - 1
            known |= {first: evaluator.capacity(first)} if first >= 0 else {}
        lines = [line.text for stage in ("capacity", *SIMULATED) for line in evaluator.requirements(stage)]
        for text in (FITS, *lines):
            missing = {
                units: stage_of(check.expectation)
                for units, at in known.items()
                for check in at.checks
                if check.expectation.text == text and check.result is not Result.MET
            }
            last = max(missing, default=-1)
            added = max(0, last + 1 - total)
            total = max(total, last + 1)
            limit = ""
            if added and not known[last].usable_bytes:
                limit = f"{evaluator.policy.scheme}: with less, {known[last].notes['capacity']}"
            elif added and missing[last] == "capacity":
                limit = f"{evaluator.policy.scheme} at a fill of {self.today.scenario.fill_limit:.0%} (plan.fill_limit)"
                if (even := self._first_fitting(1.0)) < total:
                    limit += f", and by the racks and the placement: with evenly filled disks, {even} would be enough"
            elif added and missing[last] in known[last].limits:
                limit = "{} ({})".format(*known[last].limits[missing[last]])
            yield PriceStep(requirement=text, add_units=added, add_usd=added * self._unit_usd, limit=limit)

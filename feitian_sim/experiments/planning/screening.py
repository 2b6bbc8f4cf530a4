"""Screening: predicts whether a purchase meets the requirements, from the closed forms and the simulations so far.

Each simulated figure gives the error of its formula there. A prediction takes the error of the most similar policies,
weighted by how near their clusters are in size and data.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from feitian_sim.experiments.planning.formulas import LATENCY, NINES, Formulas
from feitian_sim.experiments.planning.requirements import RequirementCheck, Result, check_requirement
from feitian_sim.experiments.studies.incidents import AT_RISK
from feitian_sim.scenario.expectations import Expectation

#: The error of a corrected formula that is still plausible, as a decimal logarithm: for the policy that was simulated,
#: for one with the same scheme and placement, and for any other. Source: chosen, and tested by `make plans`.
_SLACK = {NINES: (0.1, 0.3, 0.7), AT_RISK: (0.02, 0.1, 0.15), LATENCY: (0.05, 0.2, 0.3)}
_SLACK_OF_OTHERS = (0.15, 0.5, 2.0)
#: Outside the domain of a formula, this many times as much is plausible.
_OUTSIDE_FACTOR = 2
#: The share of its bound that a capacity reaches may plausibly be this many times that of a similar cluster.
_BALANCE_SLACK = 1.1
#: The figures whose formula needs no simulation for its scale.
_ABSOLUTE = (NINES, AT_RISK, "durability.lost_bytes")


class Policy(NamedTuple):
    """What distinguishes variants for screening: the scheme, the placement with its rule, and all settings."""

    scheme: str
    placement: str
    settings: tuple[str, ...]


class _Error(NamedTuple):
    policy: Policy
    #: The logarithms of the servers and of the data.
    place: tuple[float, float]
    #: The simulated figure, and the ends of its interval, less the formula; all as :meth:`Formulas.predict`.
    offsets: tuple[float, float, float]
    #: Why the formula does not apply; "" if it does.
    obstacle: str


@dataclass(frozen=True, slots=True)
class Prediction:
    """A corrected figure in its metric's unit, with a simulation's interval, and its plausible range."""

    value: float
    interval: tuple[float, float]
    plausible: tuple[float, float]
    #: Whether the purchase is in the domain of the formula. If not, the figure only orders the search.
    is_valid: bool


@dataclass(slots=True)
class Screen:
    """The errors of the formulas, by metric."""

    _errors: dict[str, list[_Error]] = field(default_factory=dict)
    #: By policy and number of servers: the assessed capacity over the bound of its outline.
    _balances: dict[tuple[Policy, int], float] = field(default_factory=dict)

    def learn_balance(self, policy: Policy, servers: int, ratio: float) -> None:
        """Record the share of its bound that an assessed capacity has reached."""
        self._balances[policy, servers] = ratio

    def predict_balance(self, policy: Policy, servers: int, *, optimistic: bool = False) -> float:
        """Return that share for the most similar cluster with the same placement, or its highest plausible value."""
        alike = (key for key in self._balances if key[0].placement == policy.placement)
        nearest = min(alike, key=lambda key: (_distance(policy, key[0]), abs(key[1] - servers)), default=None)
        ratio = 1.0 if nearest is None else self._balances[nearest]
        return max(ratio, min(1.0, _BALANCE_SLACK * ratio)) if optimistic else ratio

    def learn(
        self, policy: Policy, formulas: Formulas, units: int, years: float,
        figures: Mapping[str, tuple[float, tuple[float, float] | None]],
    ) -> None:  # fmt: skip
        """Record simulated ``figures``, each with its interval. Zero and infinite ones say nothing of the error."""
        predicted = formulas.predict(units, years)
        place = _place(formulas, units, years)
        for metric, (value, interval) in figures.items():
            if (formula := predicted.get(_formula_of(metric))) is not None and 0 < value < math.inf:
                ends = (end if 0 < end < math.inf else value for end in interval or (value, value))
                middle, low, high = (_to_log(metric, number) - formula for number in (value, *ends))
                known = [error for error in self._errors.get(metric, ()) if error[:2] != (policy, place)]
                obstacle = formulas.find_obstacle(metric, units, years)
                self._errors[metric] = [*known, _Error(policy, place, (middle, low, high), obstacle)]

    def predict(self, policy: Policy, formulas: Formulas, units: int, years: float) -> dict[str, Prediction]:
        """Return the figures that have a formula, and a simulation if that needs one for its scale."""
        predicted = formulas.predict(units, years)
        place = _place(formulas, units, years)
        figures = {}
        for metric in dict.fromkeys((*_ABSOLUTE, *self._errors)):
            if (formula := predicted.get(_formula_of(metric))) is None:
                continue
            obstacle = formulas.find_obstacle(metric, units, years)
            # An error that has one cause says nothing of a purchase without it.
            alike = [error for error in self._errors.get(metric, ()) if error.obstacle == obstacle]
            if not alike and metric not in _ABSOLUTE:
                continue
            known = alike or [_Error(Policy("", "", ()), place, (0.0, 0.0, 0.0), obstacle)]
            rank = min(_distance(policy, error.policy) for error in known)
            nearest = [error for error in known if _distance(policy, error.policy) == rank]
            weights = [1 / (1e-6 + math.dist(place, error.place) ** 2) for error in nearest]
            middle, low, high = (
                formula + math.fsum(map(math.prod, zip(weights, offsets, strict=True))) / math.fsum(weights)
                for offsets in zip(*(error.offsets for error in nearest), strict=True)
            )
            slack = _SLACK.get(_formula_of(metric), _SLACK_OF_OTHERS)[rank]
            if obstacle and rank and metric in _ABSOLUTE:
                slack *= _OUTSIDE_FACTOR
            value, *ends = (_from_log(metric, log) for log in (middle, low, high, middle - slack, middle + slack))
            figures[metric] = Prediction(value, (ends[0], ends[1]), (ends[2], ends[3]), is_valid=not obstacle)
        return figures


def checks_of(requirements: Sequence[Expectation], figures: Mapping[str, Prediction]) -> Iterator[RequirementCheck]:
    """Check each requirement that has a prediction, as a simulation with that result would be checked."""
    for line in requirements:
        if (figure := figures.get(line.metric)) is not None:
            yield check_requirement(line, figure.value, figure.interval)


def may_meet(requirements: Sequence[Expectation], figures: Mapping[str, Prediction]) -> bool:
    """Whether the requirements can be met, if the formulas err by a plausible amount in the right direction."""
    ranges = ((line, figures[line.metric]) for line in requirements if line.metric in figures)
    return all(check_requirement(line, at.value, at.plausible).result is not Result.MISSED for line, at in ranges)


def _formula_of(metric: str) -> str:
    return LATENCY if "_latency_s." in metric and not metric.endswith(("count", "open")) else metric


def _distance(policy: Policy, other: Policy) -> int:
    return 0 if policy == other else 1 if policy[:2] == other[:2] else 2


def _place(formulas: Formulas, units: int, years: float) -> tuple[float, float]:
    return math.log(len(formulas.size(units).disks)), math.log(formulas.data_bytes(years))


def _to_log(metric: str, value: float) -> float:
    return value if metric == NINES else math.log10(value)


def _from_log(metric: str, log: float) -> float:
    return log if metric == NINES else math.pow(10, min(log, 300))

"""The rule ``expected``: compares a value with the typical value at the same load.

A disk that is slow under high load is healthy; a disk that is slow under low load is failing. The typical value comes
from a regression over all peers, as in Perseus (Lu and others, FAST 2023), which finds fail-slow disks by latency and
throughput. Perseus removes outliers before fitting. This rule instead minimizes the absolute residuals, which is robust
to outliers, fitting a polynomial by iteratively reweighted least squares (Schlossmacher, JASA 68, 1973). The fit uses the
logarithms of the values, which must be positive.
"""

from typing import Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel.portable_math import exps, logs
from feitian_sim.shennong.rules.peer_groups import PeerGroups
from feitian_sim.shennong.rules.rule import Floats, Ints, RuleEvaluator, Seen
from feitian_sim.shennong.rules.windows import WindowedRule

#: Rounds of reweighting; the fit hardly changes after that.
_ROUNDS = 12
#: Residuals under this share of the value have the same weight.
_MIN_RESIDUAL = 1e-3
#: Maximum number of peers to which a polynomial is fitted; larger groups are subsampled.
_ENOUGH = 2000
#: Makes the fit unique where all peers have the same load.
_RIDGE = 1e-9


class ExpectedRule(WindowedRule):
    """Scores each value by its ratio to the value that a regression over the peers predicts at the same load."""

    kind: Literal["expected"] = "expected"
    load: str = Field(
        description="The metric on which the value depends: of the same subjects, or of their machines.",
        examples=["disk.bytes_per_s"],
    )
    degree: int = Field(
        default=3,
        ge=1,
        le=3,
        description="Degree of the polynomial (count); default 3. Source: own assumption, for latencies that grow as "
        "1 / (1 - load); Perseus fits a polynomial too.",
    )
    count: int = Field(
        default=10,
        ge=4,
        description="Peers with a sample that a regression needs (count); default 10. Source: own assumption.",
    )

    @property
    def unit(self) -> str:
        """The unit of the score: a ratio of the observed to the predicted value."""
        return "ratio"

    @property
    def metrics(self) -> tuple[str, ...]:
        """The metrics that the rule needs: the scored metric, and the load metric that predicts it."""
        return self.metric, self.load

    def evaluator(self) -> RuleEvaluator:
        """Return an evaluator whose only state is the grouping of monitored entities into peers."""
        return self.apply_window(_Regression(self))


class _Regression:
    def __init__(self, rule: ExpectedRule) -> None:
        self._rule = rule
        self._groups = PeerGroups()

    def scores(self, seen: Seen) -> Floats:
        values, load = seen.values
        scores = np.full(len(values), np.nan)
        rows = np.flatnonzero((values > 0) & ~np.isnan(load))
        codes = self._groups.assign_group_numbers(seen.subjects)[rows]
        is_known = np.bincount(codes, minlength=1)[codes] >= self._rule.count
        rows, codes = rows[is_known], codes[is_known]
        if len(rows):
            # Residuals are shares of a value, as the score is.
            beyond = _fit_residuals(logs(values[rows]), load[rows], codes, self._rule.degree)
            scores[rows] = exps(beyond)
        return scores


def _fit_residuals(values: Floats, load: Floats, codes: Ints, degree: int) -> Floats:
    """Fit a polynomial of ``load`` to the values of each peer group (``codes``); return the residuals."""
    terms, largest = degree + 1, np.zeros(int(codes.max()) + 1)
    np.maximum.at(largest, codes, np.abs(load))
    scaled = load / np.where(largest > 0, largest, 1.0)[codes]
    powers = np.array([scaled**0] + [scaled] * (2 * degree))
    np.multiply.accumulate(powers, out=powers)
    fitted = _subsample(codes)
    few, few_powers, few_values = codes[fitted], powers[:, fitted], values[fitted]
    factors, weights = np.zeros((terms, len(largest))), np.ones(len(fitted))
    for _ in range(_ROUNDS):
        sums = np.array([np.bincount(few, weights * power) for power in few_powers])
        sides = np.array([np.bincount(few, weights * power * few_values) for power in few_powers[:terms]])
        factors = _solve(np.array([sums[row : row + terms] for row in range(terms)]), sides)
        weights = 1.0 / np.maximum(np.abs(few_values - _evaluate_polynomial(factors, few_powers, few)), _MIN_RESIDUAL)
    return values - _evaluate_polynomial(factors, powers, codes)


def _evaluate_polynomial(factors: Floats, powers: Floats, codes: Ints) -> Floats:
    found: Floats = factors[0][codes]
    for factor, power in zip(factors[1:], powers[1:], strict=False):
        found = found + factor[codes] * power
    return found


def _subsample(codes: Ints) -> Ints:
    """Return the indexes of an evenly spaced subsample of each peer group, large enough for a stable fit."""
    order, sizes = np.argsort(codes, kind="stable"), np.bincount(codes)
    rank = np.arange(len(codes)) - (np.cumsum(sizes) - sizes)[codes[order]]
    chosen: Ints = order[rank % (sizes // _ENOUGH + 1)[codes[order]] == 0]
    return chosen


def _solve(matrix: Floats, sides: Floats) -> Floats:
    """Solve each peer group's normal equations (last axis) by hand, as numpy's solvers are not reproducible."""
    size = len(matrix)
    # A group without members has zeros alone.
    ridge = np.where(matrix[0, 0] > 0, _RIDGE * matrix[0, 0], 1.0)
    for place in range(size):
        matrix[place, place] += ridge
    for place in range(size):
        factors = matrix[place + 1 :, place] / matrix[place, place]
        matrix[place + 1 :] -= factors[:, None] * matrix[place]
        sides[place + 1 :] -= factors * sides[place]
    for place in reversed(range(size)):
        for known in range(place + 1, size):
            sides[place] -= matrix[place, known] * sides[known]
        sides[place] /= matrix[place, place]
    return sides

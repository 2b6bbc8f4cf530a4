"""Reduces a finding by deleting parts of its scenario.

Hypothesis's own shrinker needs hundreds of runs, each of which is a simulation. Deleting needs few, and also works on a
finding that is only a file.
"""

import copy
from collections.abc import Callable, Iterator
from dataclasses import replace
from time import process_time
from typing import Any

from tests.tools.fuzz.cases import Case
from tests.tools.fuzz.oracles import Verdict, evaluate
from tests.tools.fuzz.values import KeyPath

#: Without these, other invariants than the applicable ones would be evaluated.
_KEPT = (("check", "invariants"), ("check", "budget"))


def shrink(
    case: Case, verdict: Verdict, budget_cpu_s: float, run: Callable[[Case], Verdict] = evaluate
) -> tuple[Case, Verdict]:
    """A smaller case with the same cause, and its verdict. Larger parts are tried first, until the budget is used."""
    deadline_s = process_time() + budget_cpu_s
    depth = 1
    while paths := list(_paths(case.scenario, depth)):
        # From the end, so that a deletion moves no index that is still to be tried, and users go before their needs.
        for path in reversed(paths):
            if process_time() >= deadline_s:
                return case, verdict
            if path[:2] not in _KEPT:
                smaller = replace(case, scenario=_without(case.scenario, path))
                if (found := run(smaller)).cause == verdict.cause:
                    case, verdict = smaller, found
        depth += 1
    return case, verdict


def _paths(value: Any, depth: int) -> Iterator[KeyPath]:
    if depth == 0:
        yield ()
    elif isinstance(value, dict | list):
        for key, item in value.items() if isinstance(value, dict) else enumerate(value):
            if key != "kind":
                yield from ((key, *path) for path in _paths(item, depth - 1))


def _without(scenario: dict[str, Any], path: KeyPath) -> dict[str, Any]:
    scenario = copy.deepcopy(scenario)
    parent: Any = scenario
    for part in path[:-1]:
        parent = parent[part]
    del parent[path[-1]]
    return scenario

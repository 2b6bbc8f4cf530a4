"""The axes of a sweep: every axis names a key, and every value on it makes a valid scenario."""

from __future__ import annotations

import copy
from collections.abc import Iterator
from functools import partial
from typing import Any

from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.metrics import library
from feitian_sim.scenario.overrides import key_path, put
from feitian_sim.scenario.partial_scenario import Draft, draft_of
from feitian_sim.scenario.problems import Problem, ScenarioProblems, suggestion
from feitian_sim.scenario.schema_walk import default_at
from feitian_sim.scenario.yaml_nodes import Source

#: Beyond so many values an axis is only sampled: each is a whole validation.
_VALUES_TRIED = 64


def axes_are_valid(draft: Draft) -> Iterator[Problem]:
    """The problems of ``sweep``, ``expected_failures`` and ``check.knobs``; called when the scenario has no others."""
    for key, values in draft.scenario.sweep.items():
        path = key_path(key)
        if path is None or path[0] in {"sweep", "extends", "name", "seed", "runs"}:
            names = sorted(set(type(draft.scenario).model_fields) - {"sweep", "name", "seed", "runs"})
            message = f"{key!r} is not a key that can be swept{suggestion(key, names)}"
            yield draft.problem(("sweep", key), message, at_key=True)
            continue
        yield from _axis(draft, ("sweep",), key, values)
    yield from _expected_failures(draft)
    for key, values in draft.scenario.check.knobs.items() if draft.scenario.check is not None else ():
        if key_path(key) is None:
            yield draft.problem(("check", "knobs", key), f"{key!r} is no key such as nuwa.log.window", at_key=True)
        else:
            yield from _axis(draft, ("check", "knobs"), key, values)


def _expected_failures(draft: Draft) -> Iterator[Problem]:
    """Each entry of ``expected_failures`` must name variants that exist, and a metric under ``expect``."""
    scenario = draft.scenario
    metrics = [parse_expectation(text, library(scenario.subsystems)).metric for text in scenario.expect]
    for index, failure in enumerate(scenario.expected_failures):
        path = ("expected_failures", index)
        if failure.metric not in metrics:
            message = f"no line under expect is about {failure.metric!r}{suggestion(failure.metric, metrics)}"
            yield draft.problem((*path, "metric"), message)
        for key, value in failure.variant.items():
            if key not in scenario.sweep:
                message = f"{key!r} is not an axis under sweep{suggestion(key, scenario.sweep)}"
                yield draft.problem((*path, "variant", key), message, at_key=True)
            elif value not in scenario.sweep[key]:
                values = ", ".join(map(str, scenario.sweep[key]))
                yield draft.problem((*path, "variant", key), f"{value} is not a value of the axis {key} ({values})")


def _axis(draft: Draft, section: tuple[str, ...], key: str, values: tuple[Any, ...]) -> Iterator[Problem]:
    path, model = key_path(key), type(draft.scenario)
    assert path is not None, key
    seen: set[str] = set()
    for index, value in enumerate(values[:_VALUES_TRIED]):
        trial = Source(copy.deepcopy(draft.source.data), dict(draft.source.keys), dict(draft.source.values))
        trial.data.pop("sweep", None)
        try:
            put(trial, path, copy.deepcopy(value), partial(default_at, model))
        except ScenarioProblems as error:
            yield draft.problem((*section, key), error.problems[0].message, at_key=True)
            return
        for problem in draft_of(trial, model)[1]:
            about_key = problem.message.startswith("unknown key")
            if problem.message not in seen:
                seen.add(problem.message)
                at: tuple[str | int, ...] = (*section, key) if about_key else (*section, key, index)
                yield draft.problem(at, problem.message, at_key=about_key)

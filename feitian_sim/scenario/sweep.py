"""Checks that each sweep axis names a scenario key, and that each of its values gives a valid scenario."""

import copy
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import chain, islice, product
from typing import Any

from pydantic import ValidationError

from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.runtime.lint import KeyPath, ScenarioProblems, format_suggestion
from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.partial_scenario import PartialScenario, build_partial_scenario
from feitian_sim.scenario.source.fragments import SECTIONS, VARIANT
from feitian_sim.scenario.source.overrides import order_settings, parse_key_path, put
from feitian_sim.scenario.source.yaml_nodes import Source

#: Maximum number of values of an axis that are checked: each takes a full validation.
_VALUES_TRIED = 64
#: The keys that are the same at all points of a study.
_FIXED_KEYS = frozenset({"sweep", "extends", "name", "seed", "runs", *SECTIONS.values()})

type _Settings = Sequence[tuple[KeyPath, Any]]
#: What each value of an axis sets, by the name of the value in a message.
type _Axis = Mapping[str, _Settings]


def check_axes(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check ``sweep``, the fragments, ``expected_failures`` and ``check.knobs`` once the rest is valid."""
    for key, values in partial_scenario.scenario.sweep.items():
        path = parse_key_path(key)
        if path is None or path[0] in _FIXED_KEYS:
            names = sorted(set(type(partial_scenario.scenario).model_fields) - _FIXED_KEYS)
            message = f"{key!r} is not a key that can be swept{format_suggestion(key, names)}"
            yield partial_scenario.create_problem(("sweep", key), message, at_key=True)
            continue
        yield from _check_axis(partial_scenario, ("sweep",), key, values)
    for section in SECTIONS.values():
        for name, fragment in getattr(partial_scenario.scenario, section).items():
            yield from _check_fragment(partial_scenario, (section, name), fragment)
    yield from _check_expected_failures(partial_scenario)
    for key, values in (
        (partial_scenario.scenario.check.knobs or {}).items() if partial_scenario.scenario.check is not None else ()
    ):
        if parse_key_path(key) is None:
            yield partial_scenario.create_problem(
                ("check", "knobs", key), f"{key!r} is no key such as nuwa.log.window", at_key=True
            )
        else:
            yield from _check_axis(partial_scenario, ("check", "knobs"), key, values)


def _check_fragment(partial_scenario: PartialScenario, at: KeyPath, fragment: Mapping[str, Any]) -> Iterator[Problem]:
    for key in fragment:
        path = parse_key_path(key)
        if path is None or path[0] in _FIXED_KEYS:
            message = f"{key!r} is not a key that can vary: write one such as pangu.placement or faults"
            yield partial_scenario.create_problem((*at, key), message, at_key=True)

    def check(earlier: _Settings) -> Iterator[Problem]:
        try:
            problems = _list_problems(partial_scenario, [*earlier, *_list_settings(fragment)])
        except ScenarioProblems as error:
            problems = list(error.problems)
        for problem in problems:
            yield partial_scenario.create_problem(at, problem.message)

    is_variant = at[0] == SECTIONS[VARIANT]
    yield from _check_after([] if is_variant else _list_earlier_axes(partial_scenario.scenario, ()), check)


def _list_settings(fragment: Mapping[str, Any]) -> _Settings:
    paths = ((parse_key_path(key), value) for key, value in fragment.items())
    return [(path, value) for path, value in paths if path is not None and path[0] not in _FIXED_KEYS]


def _list_problems(partial_scenario: PartialScenario, settings: _Settings) -> list[Problem]:
    """Return the problems of the scenario with these settings. Raises ScenarioProblems if one cannot be applied."""
    model = type(partial_scenario.scenario)
    source = partial_scenario.source
    trial = Source(copy.deepcopy(source.data), dict(source.keys), dict(source.values))
    trial.data.pop("sweep", None)
    for path, value in order_settings(settings):
        put(trial, path, copy.deepcopy(value), model)
    return list(build_partial_scenario(trial, model)[1])


def _list_earlier_axes(scenario: Scenario, path: KeyPath) -> list[_Axis]:
    """Return the axes that a study applies before the one at ``path``, and that may define what it reaches into."""
    axes = [{f"variant {name!r}": _list_settings(fragment) for name, fragment in scenario.variants.items()}]
    for key, values in scenario.sweep.items():
        outer = parse_key_path(key)
        if outer == path:
            break
        if outer is not None and outer == path[: len(outer)]:
            axes.append({f"value {number} of the axis {key}": [(outer, value)] for number, value in enumerate(values, 1)})
    return [axis for axis in axes if axis]


def _check_after(axes: Sequence[_Axis], check: Callable[[_Settings], Iterable[Problem]]) -> Iterator[Problem]:
    """Yield nothing if ``check`` passes on the scenario as it is written; else its problems at the points of ``axes``.

    A problem that only some points have names the first of them.
    """
    problems = list(check([]))
    if not problems or not axes:
        yield from problems
        return
    points = list(islice(product(*(axis.items() for axis in axes)), _VALUES_TRIED))
    titles: dict[Problem, list[str]] = {}
    for point in points:
        for problem in dict.fromkeys(check([setting for _, settings in point for setting in settings])):
            titles.setdefault(problem, []).append(", ".join(title for title, _ in point))
    for problem, found in titles.items():
        yield problem if len(found) == len(points) else replace(problem, message=f"{found[0]}: {problem.message}")


def with_valid_axes(scenario: Scenario, resolved: dict[str, Any], written: Mapping[str, Any]) -> dict[str, Any]:
    """Return ``resolved`` with sections restored to their ``written`` form where a sweep axis requires it.

    Only the smallest enclosing section is restored. This is needed if the axis names a shorthand key that resolving has
    expanded, or changes the ``kind`` of a section whose resolved defaults suit only the old kind.
    """
    knobs = (scenario.check.knobs or {}) if scenario.check is not None else {}
    for key, values in (*scenario.sweep.items(), *knobs.items()):
        path = parse_key_path(key) or ()
        parts = (_with_written(resolved, written, path[:depth]) for depth in range(len(path) - 1, 0, -1))
        for data in chain([resolved], (part for part in parts if _is_same(scenario, part))):
            if not any(
                _check_axis(PartialScenario(scenario, Source(data, {}, {(): Position("resolved")})), (), key, values)
            ):
                resolved = data
                break
    return resolved


def _with_written(resolved: Any, written: Any, path: KeyPath) -> Any:
    """Return a copy of ``resolved`` with the value at ``path`` taken from ``written``, or removed if absent."""
    if not path or type(resolved) is not type(written) or not isinstance(written, dict | list):
        return copy.deepcopy(written)
    key: Any = path[0]
    result: Any = copy.copy(resolved)
    try:
        result[key] = _with_written(result[key], written[key], path[1:])
    except LookupError, TypeError:
        if isinstance(result, dict):
            result.pop(key, None)
    return result


def _is_same(scenario: Scenario, data: Any) -> bool:
    try:
        return type(scenario).model_validate(data).model_dump(mode="json") == scenario.model_dump(mode="json")
    except ValidationError:
        return False


def _check_expected_failures(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Each entry of ``expected_failures`` must name variants that exist, and a metric under ``expect``."""
    scenario = partial_scenario.scenario
    metrics = [parse_expectation(text, build_metric_table(scenario.subsystems)).metric for text in scenario.expect]
    axes = {key: names for key, section in SECTIONS.items() if (names := tuple(getattr(scenario, section)))}
    axes |= scenario.sweep
    for index, failure in enumerate(scenario.expected_failures):
        path = ("expected_failures", index)
        if failure.metric not in metrics:
            message = f"no line under expect is about {failure.metric!r}{format_suggestion(failure.metric, metrics)}"
            yield partial_scenario.create_problem((*path, "metric"), message)
        for key, value in failure.variant.items():
            if key not in axes:
                message = f"{key!r} is not an axis under sweep{format_suggestion(key, axes)}"
                yield partial_scenario.create_problem((*path, "variant", key), message, at_key=True)
            elif value not in axes[key]:
                values = ", ".join(map(str, axes[key]))
                yield partial_scenario.create_problem(
                    (*path, "variant", key), f"{value} is not a value of the axis {key} ({values})"
                )


def _check_axis(
    partial_scenario: PartialScenario, section: tuple[str, ...], key: str, values: tuple[Any, ...]
) -> Iterator[Problem]:
    path = parse_key_path(key)
    assert path is not None, key

    def check(earlier: _Settings) -> Iterator[Problem]:
        seen: set[str] = set()
        for index, value in enumerate(values[:_VALUES_TRIED]):
            try:
                problems = _list_problems(partial_scenario, [*earlier, (path, value)])
            except ScenarioProblems as error:
                yield partial_scenario.create_problem((*section, key), error.problems[0].message, at_key=True)
                return
            for problem in problems:
                about_key = problem.message.startswith("unknown key")
                if problem.message not in seen:
                    seen.add(problem.message)
                    at: tuple[str | int, ...] = (*section, key) if about_key else (*section, key, index)
                    yield partial_scenario.create_problem(at, problem.message, at_key=about_key)

    return _check_after(_list_earlier_axes(partial_scenario.scenario, path), check)

"""Converts the arguments of the Python API to those of the commands: plain data, and text in the syntax of ``--set``."""

import itertools
import json
import math
import os
from collections.abc import Iterable, Iterator, Mapping, MappingView, Sequence, Set
from contextlib import contextmanager
from datetime import timedelta  # noqa: TID251 - a value of the caller, not a clock
from decimal import Decimal
from enum import Enum
from numbers import Real
from pathlib import Path
from typing import Any, SupportsIndex

import numpy as np
import pandas as pd

from feitian_sim.experiments.studies.study import Axes, Point
from feitian_sim.kernel import ScenarioError, limits, units
from feitian_sim.kernel.problem import DICT_NAME
from feitian_sim.scenario.plugins.session_classes import PREFIX, SessionClasses
from feitian_sim.scenario.source.in_memory import InMemory, Origin
from feitian_sim.trust import enable_announcements

type PathLike = str | os.PathLike[str]
type ScenarioLike = PathLike | Mapping[str, Any]
type Overrides = Mapping[str, Any] | pd.Series[Any] | Iterable[str] | None
type Vary = Mapping[str, Iterable[Any]]
type Points = pd.DataFrame | Vary | Iterable[Mapping[str, Any]]
type Integer = SupportsIndex

#: Above this, a float is whole only because it has no digits left for a fraction.
_MAX_EXACT = 2**53
#: An object of a type from one of these packages is never a policy.
_NO_POLICIES = ("builtins", "datetime", "functools", "numpy", "pandas")


class Call:
    """One call of the API: its scenario, its overrides, and the policies that were passed as classes or objects."""

    def __init__(self, scenario: ScenarioLike, overrides: Overrides) -> None:
        self.classes = SessionClasses()
        self.origin: Origin
        if isinstance(scenario, Mapping):
            self._folder = Path.cwd()
            self.origin = InMemory(json.dumps(self.plain(scenario, "")), self._folder)
        elif isinstance(scenario, str | os.PathLike):
            self.origin = Path(scenario)
            self._folder = self.origin.absolute().parent
        else:
            raise ScenarioError(f"scenario: a path or a dict is needed; found {type(scenario).__name__}")
        self.overrides = self._format_overrides(overrides)

    @contextmanager
    def enter_work(self, jobs: int = 1) -> Iterator[None]:
        """Context of the work. Raises ScenarioError if other processes would need a class of this session."""
        if jobs > 1 and self.classes.given:
            name = next(iter(self.classes.given)).removeprefix(PREFIX)
            raise ScenarioError(
                f"{name} exists only in this process, but jobs={jobs}: pass jobs=1, or save the class in a file beside "
                f"the scenario and name it as 'file.py:{name}'"
            )
        with enable_announcements(), self.classes.activate():
            yield

    def plain(self, value: Any, key: str, depth: int = 0) -> Any:
        """Convert the value of ``key`` to JSON data. Raises ScenarioError."""
        if depth > (maximum := limits.SCENARIO_DEPTH.maximum):
            raise ScenarioError(f"{key[:80]}: nested deeper than {maximum} levels; does the value contain itself?")
        if isinstance(value, Enum):
            value = value.value
        elif isinstance(value, np.ndarray) and not value.ndim:
            value = value[()]
        if isinstance(value, pd.DataFrame):
            value = value.to_dict("records")
        if isinstance(value, Mapping):
            return {
                str(name): self.plain(item, f"{key}.{name}".removeprefix("."), depth + 1) for name, item in value.items()
            }
        if _is_list(value):
            items = _list_within(limits.SCENARIO_VALUES, value, key)
            return [self.plain(item, f"{key}[{index}]", depth + 1) for index, item in enumerate(items)]
        return self._convert_scalar(value, key or DICT_NAME)

    def _convert_scalar(self, value: Any, key: str) -> Any:
        if value is None or isinstance(value, str):
            return value if value is None else str(value)
        if isinstance(value, bool | np.bool_):
            return bool(value)
        if _is_missing(value):
            raise ScenarioError(f"{key}: the value is missing ({value}): give one, or leave the key out")
        if isinstance(value, timedelta | np.timedelta64):
            return units.format_duration(pd.Timedelta(value).value)
        if isinstance(value, Real | Decimal):
            return _convert_number(value, key)
        if isinstance(value, os.PathLike):
            # A path object is relative to the current folder, as everywhere in Python.
            return str(Path(value) if self._folder == Path.cwd() else Path(value).absolute())
        if (value if isinstance(value, type) else type(value)).__module__.partition(".")[0] in _NO_POLICIES:
            hint = (
                "a set has no order: pass a list"
                if isinstance(value, Set)
                else "pass a number, text, a list, a dict or a policy"
            )
            raise ScenarioError(f"{key}: a value of type {type(value).__name__} cannot be used; {hint}")
        return self.classes.register(value)

    def text(self, value: Any, key: str) -> str:
        """Format a value in the syntax of ``--set``. Text is taken as it is, and so is read as YAML."""
        plain = self.plain(value, key)
        # JSON is YAML, so lists and mappings arrive as such.
        is_bare = isinstance(plain, str) and not isinstance(value, os.PathLike)
        return str(plain) if is_bare else json.dumps(plain, ensure_ascii=False)

    def axes(self, vary: Vary | None) -> Axes:
        """Convert ``vary``. Raises ScenarioError."""
        if vary is not None and not isinstance(vary, Mapping):
            raise ScenarioError(
                f"vary: a dict such as {{'pangu.replicas': [2, 3]}} is needed; found {type(vary).__name__}"
            )
        return {
            key: tuple(self.text(value, key) for value in _require_values(key, given))
            for key, given in (vary or {}).items()
        }

    def point(self, row: Mapping[str, Any], keys: Iterable[str], unit_of: Mapping[str, str]) -> Point:
        """Convert one point of a sweep, with its values in the order of ``keys``. A missing value sets nothing."""
        given = ((key, row[key]) for key in keys if key in row and not _is_missing(row[key]))
        return Point(tuple((key, self._with_unit(value, key, unit_of.get(key))) for key, value in given))

    def _with_unit(self, value: Any, key: str, unit: str | None) -> str:
        number = self.plain(value, key) if unit else None
        if unit is None or isinstance(number, bool) or not isinstance(number, int | float):
            return self.text(value, key)
        # Samplers give more digits than the whole nanoseconds, bytes and bits per second that a scenario holds.
        for factors, base in ((units.DURATION_UNITS, "ns"), (units.SIZE_UNITS, "B"), (units.BANDWIDTH_UNITS, "bit/s")):
            if unit in factors:
                exact = Decimal(str(number)) * factors[unit]
                return f"{Decimal(str(number)):f}{unit}" if exact == round(exact) else f"{round(exact)}{base}"
        return f"{number}{unit}"

    def cell(self, value: Any, key: str) -> Any:
        """Return a point's value for a column of a DataFrame: a scalar as it is, anything else as text."""
        if value is None or isinstance(value, str | Real | np.generic | timedelta) or _is_missing(value):
            return value
        return str(value) if isinstance(value, os.PathLike) else self.text(value, key).replace(PREFIX, "")

    def _format_overrides(self, overrides: Overrides) -> tuple[str, ...]:
        if isinstance(overrides, Mapping | pd.Series):
            return tuple(f"{key}={self.text(value, str(key))}" for key, value in overrides.items())
        settings = (overrides,) if isinstance(overrides, str) else () if overrides is None else tuple(overrides)
        if not all(isinstance(setting, str) for setting in settings):
            raise ScenarioError(f"overrides: a dict, or a list of 'key=value', is needed; found {overrides!r}")
        return settings


def expand_points(points: Points) -> list[dict[str, Any]]:
    """Return the points of a sweep as one dict each. Raises ScenarioError."""
    rows: list[Any]
    if isinstance(points, pd.DataFrame):
        if not points.columns.is_unique:
            raise ScenarioError(f"points: the column {points.columns[points.columns.duplicated()][0]} is given twice")
        limits.POINTS.check(len(points), "points")
        rows = points.to_dict("records")
    elif isinstance(points, Mapping):
        axes = [_require_values(key, values) for key, values in points.items()]
        limits.POINTS.check(math.prod(map(len, axes)), "points")
        rows = [dict(zip(points, values, strict=True)) for values in itertools.product(*axes)]
    else:
        rows = _list_within(limits.POINTS, points, "points") if _is_list(points) else [points]
    for row in rows:
        if not isinstance(row, Mapping | pd.Series) or not all(isinstance(key, str) for key in dict(row)):
            raise ScenarioError(
                f"points: each point maps scenario keys to values; found {row!r}. For an array of samples, pass "
                "pandas.DataFrame(samples, columns=keys)"
            )
    if not any(len(row) for row in rows):
        raise ScenarioError("points: there is nothing to vary: give at least one, such as [{'pangu.replicas': 2}]")
    return [{str(key): value for key, value in row.items()} for row in rows]


def whole(value: Any, name: str, minimum: int) -> int:
    """Return the argument ``name`` as an int. Raises ScenarioError."""
    number = _convert_number(value, name) if isinstance(value, Real) and not isinstance(value, bool) else None
    if not isinstance(number, int) or number < minimum:
        raise ScenarioError(f"{name}: a whole number of at least {minimum} is needed; found {value!r}")
    return number


def optional(value: Any, name: str, minimum: int) -> int | None:
    """Like :func:`whole`, but pass None through."""
    return None if value is None else whole(value, name, minimum)


def _convert_number(value: Any, key: str) -> int | float:
    if isinstance(value, int | np.integer):
        return int(value)
    # The text of a float32 is 0.1, where its value as a float is 0.10000000149.
    number = float(str(value)) if isinstance(value, np.floating) else float(value)
    if not math.isfinite(number):
        raise ScenarioError(f"{key}: a finite number is needed; found {number}")
    return int(number) if number.is_integer() and abs(number) <= _MAX_EXACT else number


def _is_missing(value: Any) -> bool:
    return value is not None and pd.api.types.is_scalar(value) and bool(pd.isna(value))


def _is_list(value: Any) -> bool:
    lists = (Sequence, Iterator, MappingView, np.ndarray, pd.Series, pd.Index, pd.api.extensions.ExtensionArray)
    return isinstance(value, lists) and not isinstance(value, str | bytes)


def _list_within(limit: limits.Limit, values: Iterable[Any], key: str) -> list[Any]:
    """Return the values, which may be endless, as a list. Raises ScenarioError if they are too many."""
    listed = list(itertools.islice(values, limit.maximum + 1))
    limit.check(len(listed), key)
    return listed


def _require_values(key: str, values: Any) -> list[Any]:
    if not _is_list(values) or not (listed := _list_within(limits.POINTS, values, key)):
        raise ScenarioError(f"{key}: a list of one or more values is needed; found {values!r}. To set one, use overrides")
    return listed

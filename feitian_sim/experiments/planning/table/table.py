"""Designs side by side: the content of ``assessment.json``, from which the screen and the page are made."""

import math
from collections.abc import Hashable, Mapping
from dataclasses import asdict, dataclass
from functools import cache
from typing import Any, cast

import numpy as np
from pydantic import TypeAdapter

from feitian_sim.experiments.planning.model import (
    Assessment,
    Assumptions,
    Forecast,
    Migration,
    Missing,
    Purchase,
    RepairOutcome,
    Setup,
)
from feitian_sim.pangu.risk.survey import Survey


@dataclass(frozen=True, slots=True, kw_only=True)
class Cell:
    """One value of a design: the mean over its layouts."""

    #: None if there is none; then ``outcome`` or ``reason`` says why.
    value: float | None
    #: At 95 %, over the layouts; None for one layout.
    interval: tuple[float, float] | None = None
    is_lower_bound: bool = False
    #: The true value is between 0 and ``value``.
    is_upper_bound: bool = False
    #: The worst outcome of the repairs behind the value, unless all succeeded.
    outcome: RepairOutcome | None = None
    reason: str = ""
    #: A few words that are shown with the value, such as "room for a disk only".
    qualifier: str = ""
    #: If False, the cell is never the best of its row, meets no requirement and wins no objective.
    is_comparable: bool = True


@dataclass(frozen=True, slots=True, kw_only=True)
class RowDefinition:
    """A row of the table. ``name`` is what ``expect:`` and ``--objective`` take."""

    name: str
    label: str
    unit: str
    definition: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Column:
    """One design."""

    label: str
    #: The label without the key that varies, such as ``hdfs``.
    name: str
    axes: dict[str, str]
    #: One for each layout. Empty if the design was rejected, for ``rejection_reason``.
    assessments: tuple[Assessment, ...]
    rejection_reason: str = ""
    #: From today's design; None for that one.
    switch: Migration | Missing | None = None
    #: By the name of the row.
    cells: dict[str, Cell]
    #: The lines of ``expect:`` that it does not meet, each with its value.
    missed: tuple[str, ...] = ()
    #: The names of the rows in those lines.
    missed_rows: tuple[str, ...] = ()
    #: None if the design is not valid.
    setup: Setup | None = None
    #: Its ``pangu.survey.fill_limit``; None if the design is not valid.
    fill_limit: float | None = None
    #: None without ``pangu.dataset.growth``.
    forecast: Forecast | None = None
    #: None without ``--buy-for``, and for today's cluster.
    purchase: Purchase | None = None

    @property
    def survey(self) -> Survey | None:
        """The measures of the design's first layout; None if the design was rejected, or they were not requested."""
        return next((each.layout for each in self.assessments if isinstance(each.layout, Survey)), None)


@dataclass(frozen=True, slots=True, kw_only=True)
class DesignTable:
    """The assessments of some designs under the same assumptions. Today's design is the first column."""

    scenario: str
    question: str
    assumptions: Assumptions
    rows: tuple[RowDefinition, ...]
    columns: tuple[Column, ...]
    requirements: tuple[str, ...] = ()
    objective: str | None = None
    #: The labels of the designs that the requirements and the objective choose; empty without either, or if none passes.
    chosen: tuple[str, ...] = ()
    #: The rows that the scenario's ``show`` names.
    show: tuple[str, ...] = ()
    #: The sentences on the choice and on what each other design misses, or else on the rows of ``show``.
    answer: tuple[str, ...] = ()
    #: With ``--buy-for``: the first column is today's cluster, and the others have the data of so many seconds later.
    buy_for_s: float | None = None

    @property
    def candidates(self) -> tuple[Column, ...]:
        """The columns among which the choice is made."""
        return self.columns if self.buy_for_s is None else self.columns[1:]


def dump_record(record: Any) -> dict[str, Any]:
    """Return a dataclass of this package as data for JSON, which has no infinity: that is written as ``"inf"``."""
    return {name: _dump_value(value) for name, value in asdict(record).items()}


def _dump_value(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _dump_value(item) for key, item in value.items()}
    if isinstance(value, tuple | list):
        return [_dump_value(item) for item in value]
    if isinstance(value, float):
        return float(value) if math.isfinite(value) else str(float(value))
    if isinstance(value, np.generic):
        return value.item()
    return str(value) if isinstance(value, str) else value


def read_record[T](record_type: type[T], data: Mapping[str, Any]) -> T:
    """Return the dataclass that :func:`dump_record` has written. Other keys are ignored. Raises ValueError."""
    record: T = _create_adapter(cast("Hashable", record_type)).validate_python(data)
    return record


@cache
def _create_adapter(record_type: Any) -> TypeAdapter[Any]:
    return TypeAdapter(record_type)


def dump_table(table: DesignTable) -> dict[str, Any]:
    """Return the table as data for JSON."""
    return dump_record(table)


def read_table(document: Mapping[str, Any]) -> DesignTable:
    """Return the table that :func:`dump_table` has written. Raises ValueError."""
    return read_record(DesignTable, document)

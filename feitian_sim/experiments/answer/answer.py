"""Computes an experiment's key findings (``Answer``). Timeline and load statistics use the first run."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from feitian_sim.experiments.answer.decisions import Decision, collect_decisions
from feitian_sim.experiments.answer.goals import main_values, value_names
from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.loads import LoadResult, measure_loads, withhold_copy_times
from feitian_sim.experiments.answer.notes import list_load_values
from feitian_sim.experiments.results.confinement import child
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.experiments.results.summary import write_json
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.measures.incident import Timeline, divide
from feitian_sim.kernel.measures.metric import Metric, Tables
from feitian_sim.kernel.measures.shortfall import Shortfall, find_shortfall
from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.metrics import declared
from feitian_sim.scenario.platform.requests import requests_of

#: With more segments, a report counts the triggers by kind, and has one row for each load.
MAX_SEGMENTS = 16
#: A timeline with more triggers and periods is stored in a file of its own, so that summary.json stays small.
_MAX_INLINE_ENTRIES = 100
TIMELINE_FILE = "timeline.json"
_MAX_HEADLINES = 4
#: A run states it among its conditions, not among its results.
_FILL = "pangu.fill_ratio"


@dataclass(frozen=True, slots=True)
class Headline:
    """A value that the summary shows: its name (``pangu.read_latency_s.p99``) and its label."""

    name: str
    label: str


@dataclass(frozen=True, slots=True)
class Answer:
    """The key findings of an experiment, shown at the top of its summary and report."""

    question: str = ""
    timeline: Timeline = field(default_factory=Timeline)
    #: With more than ``MAX_SEGMENTS`` segments, only their totals. ``segments.csv`` has the rest.
    loads: tuple[LoadResult, ...] = ()
    headlines: tuple[Headline, ...] = ()
    #: The share of the raw disk capacity that Pangu uses; None without Pangu.
    fill_ratio: float | None = None
    #: Whether the scenario chose the headlines with ``show``.
    has_show: bool = False
    #: Whether several runs have started from one layout of the dataset.
    shares_layout: bool = False
    #: The names of the values for which the statistics of the loads stand.
    load_metrics: tuple[str, ...] = ()
    #: Whether any metric of lost data is positive in any run.
    has_loss: bool = False
    #: The number of the run that violated an invariant; None if none did, or only the baseline.
    violated_run: int | None = None
    #: What the subsystems decided in the first run.
    decisions: tuple[Decision, ...] = ()
    warmup_s: float = 0.0
    duration_s: float = 0.0

    @property
    def has_many_segments(self) -> bool:
        """Whether the segments are too many to be listed."""
        return len(self.timeline.segments) > MAX_SEGMENTS

    def document(self) -> dict[str, Any]:
        """Serialize the findings as the ``answer`` entry of summary.json, without the segments, which follow from it."""
        document: dict[str, Any] = TypeAdapter(Answer).dump_python(self, mode="json", exclude={"timeline": {"segments"}})
        return document

    @staticmethod
    def from_document(document: Mapping[str, Any]) -> Answer:
        """The inverse of :meth:`document`. Raises ValueError for a document of another shape."""
        answer = TypeAdapter(Answer).validate_python(document)
        timeline = answer.timeline
        segments = divide(timeline.triggers, timeline.periods, answer.warmup_s, answer.duration_s)
        lengths = {len(load.segments) for load in answer.loads if load.count}
        if len(segments) <= MAX_SEGMENTS and lengths - {len(segments)}:
            raise ValueError("the statistics of a load do not match the segments")
        return replace(answer, timeline=replace(timeline, segments=segments))


def store_answer(answer: Answer, folder: Path) -> dict[str, Any]:
    """Return the ``answer`` entry of summary.json. A long timeline is written into ``folder``, and only named there."""
    document = answer.document()
    if len(answer.timeline.triggers) + len(answer.timeline.periods) > _MAX_INLINE_ENTRIES:
        write_json(folder / TIMELINE_FILE, document["timeline"])
        document["timeline"] = TIMELINE_FILE
    return document


def read_answer(summary: Mapping[str, Any], folder: Path) -> Answer:
    """Return the findings of the summary.json of ``folder``. Raises EnvironmentFailure if they are damaged."""
    try:
        document = dict(summary.get("answer", {}))
        if document.get("timeline") == TIMELINE_FILE:
            document["timeline"] = json.loads(child(folder, TIMELINE_FILE).read_bytes())
        return Answer.from_document(document)
    except (OSError, ValueError, TypeError):
        raise EnvironmentFailure(f"{folder}/summary.json is damaged: run the scenario again") from None


def answer_of(
    loaded: Loaded, run_folder: Path, tables: Tables, values: Mapping[str, float], shortfalls: Sequence[Shortfall] = ()
) -> Answer:
    """Compute the key findings from the first run's folder and facts, and the metrics and shortfalls of all runs."""
    scenario = loaded.scenario
    lookup = FactLookup(run_folder)
    ended, binned = [(entry.load, entry.kind) for entry in lookup.requests()], lookup.binned()
    timeline = build_timeline(tables, scenario.used, scenario.cluster.disk_descriptions, scenario.faults)
    timeline = withhold_copy_times(timeline, tables, shortfalls)

    def find_requests(name: str) -> LoadRequests | None:
        kinds = [kind for load, kind in ended if load == name] or binned
        return requests_of(tables, name, kinds, scenario.used, timeline.cuts_s)

    loads = measure_loads(scenario, tables, timeline, find_requests, shortfalls)
    if len(timeline.segments) > MAX_SEGMENTS:
        loads = tuple(replace(load, segments=()) for load in loads)
    headlines = default_headlines(declared(scenario.used), values, after_incident=bool(timeline.triggers))
    names = value_names(scenario.shown_metrics, loaded.metrics) or headlines
    return Answer(
        question=" ".join((scenario.question or "").split()),
        timeline=timeline,
        loads=loads,
        headlines=tuple(
            Headline(name, loaded.metrics.label(name, runs=scenario.runs))
            for name in names
            if not find_shortfall(shortfalls, name)
        ),
        fill_ratio=values.get(_FILL),
        has_show=bool(scenario.shown_metrics),
        shares_layout=scenario.shares_layout and scenario.runs > 1,
        load_metrics=tuple(name for name in list_load_values(scenario, ("p50", "p99", "max")) if name in values),
        has_loss=any(values.get(metric.id) for metric in declared(scenario.used) if metric.category == "loss"),
        decisions=collect_decisions(tables, scenario.used),
        warmup_s=tables.warmup_s,
        duration_s=tables.duration_s,
    )


def default_headlines(metrics: Sequence[Metric], values: Mapping[str, float], *, after_incident: bool) -> list[str]:
    """Return the names of a few headline values for each active subsystem, highest layer first.

    ``metrics`` are in declaration order, from the lowest layer up. A zero is shown only for a loss metric after an
    incident, where "nothing was lost" is informative.
    """
    by_subsystem: dict[str, list[str]] = {}
    for metric in (metric for metric in metrics if metric.headline and metric.id != _FILL):
        names = by_subsystem.setdefault(metric.id.partition(".")[0], [])
        shows_zero = after_incident and metric.category == "loss"
        names += [name for name in main_values(metric) if name in values and (values[name] or shows_zero)]
    active = [names for names in reversed(by_subsystem.values()) if any(values[name] for name in names)]
    return [name for names in active for name in names[:_MAX_HEADLINES]]

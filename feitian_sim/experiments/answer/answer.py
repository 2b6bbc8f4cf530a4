"""Computes an experiment's key findings (``Answer``). Timeline and load statistics use the first run."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from feitian_sim.experiments.answer.decisions import Decision, collect_decisions
from feitian_sim.experiments.answer.goals import main_values, value_names
from feitian_sim.experiments.answer.load_phases import IncidentPhase, divide_incident, measure_phases
from feitian_sim.experiments.answer.notes import list_load_values
from feitian_sim.experiments.answer.requests import WindowStats, window_stats
from feitian_sim.experiments.answer.timeline import Link, incident_window, timeline
from feitian_sim.experiments.answer.withheld import COPY_TIMES, is_tail_withheld
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.kernel.metric import Metric, Tables
from feitian_sim.kernel.shortfall import Shortfall, find_shortfall
from feitian_sim.runtime.overload_metrics import trigger_times_s
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.load_kinds import load_kinds
from feitian_sim.scenario.metrics import declared
from feitian_sim.scenario.platform.requests import is_load_withheld, requests_of
from feitian_sim.workloads.custom import is_controller

_MAX_HEADLINES = 4
#: A run states it among its conditions, not among its results.
_FILL = "pangu.fill_ratio"


@dataclass(frozen=True, slots=True)
class LoadResult:
    """Request statistics of one load, before and during the incident.

    Without an incident, ``during`` covers the whole run after the warm-up.
    """

    name: str
    before: WindowStats | None
    during: WindowStats | None
    #: False for loads that record no single requests, such as packing or an attack.
    has_requests: bool = True
    #: Whether too few of its requests were simulated for any statistic.
    is_withheld: bool = False
    #: Its statistics in each of ``Answer.phases``; None where it was not active.
    phases: tuple[WindowStats | None, ...] = ()
    #: What one of its requests is called.
    noun: str = "request"


@dataclass(frozen=True, slots=True)
class Headline:
    """A value that the summary shows: its name (``pangu.read_latency_s.p99``) and its label."""

    name: str
    label: str


@dataclass(frozen=True, slots=True)
class Answer:
    """The key findings of an experiment, shown at the top of its summary and report."""

    question: str = ""
    timeline: tuple[Link, ...] = ()
    #: Start and end of the incident; None without a fault or a planned change.
    incident_s: tuple[float, float] | None = None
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
    #: The parts of the time from the start of the incident to the end of the first run.
    phases: tuple[IncidentPhase, ...] = ()
    warmup_s: float = 0.0

    def document(self) -> dict[str, Any]:
        """Serialize the findings as the ``answer`` entry of summary.json."""
        document: dict[str, Any] = TypeAdapter(Answer).dump_python(self, mode="json")
        return document

    @staticmethod
    def from_document(document: Mapping[str, Any]) -> Answer:
        """The inverse of :meth:`document`. Raises ValueError for a document of another shape."""
        return TypeAdapter(Answer).validate_python(document)


def answer_of(
    loaded: Loaded, run_folder: Path, tables: Tables, values: Mapping[str, float], shortfalls: Sequence[Shortfall] = ()
) -> Answer:
    """Compute the key findings from the first run's folder and facts, and the metrics and shortfalls of all runs."""
    scenario = loaded.scenario
    lookup = FactLookup(run_folder)
    ended, binned = [(entry.load, entry.kind) for entry in lookup.requests()], lookup.binned()
    named = zip(load_names(scenario.load), scenario.load, strict=True)
    ops = {name: getattr(load, "kind", "") for name, load in named if not is_controller(load)}
    requests = {
        name: requests_of(tables, name, [kind for load, kind in ended if load == name] or binned, scenario.used)
        for name in ops
    }
    withheld = {name for name, op in ops.items() if is_load_withheld(shortfalls, name, op)}
    without_tail = {name for name, op in ops.items() if name in withheld or is_tail_withheld(shortfalls, op)}
    timed = {name: found for name, found in requests.items() if found is not None and name not in without_tail}
    links = timeline(tables, timed, scenario.used)
    has_incident = bool(links)
    if find_shortfall(shortfalls, *COPY_TIMES) is not None:
        # The timeline and the end of the incident would show how long the copies took.
        links = ()
    window = incident_window(tables, links)
    phases = divide_incident(tables, links)
    phase_starts_s = [start_s for phase in phases for start_s, _ in phase.spans_s]
    nouns = {kind.name: kind.noun for kind in load_kinds(scenario.used)}
    loads = []
    for name, found in requests.items():
        if name in withheld:
            loads.append(LoadResult(name, None, None, is_withheld=True))
            continue
        if found is not None and found.weight is not None and (cuts_s := [*(window or ()), *trigger_times_s(tables)]):
            found = requests_of(tables, name, binned, scenario.used, [*cuts_s, *phase_starts_s])
        if found is None:
            loads.append(LoadResult(name, None, None, has_requests=False))
            continue
        if window is None:
            before, during = None, window_stats(found, tables.warmup_s, tables.duration_s)
        else:
            from_s = tables.warmup_s if tables.warmup_s < window[0] else 0.0
            before, during = window_stats(found, from_s, window[0], ended_only=True), window_stats(found, *window)
        by_phase = measure_phases(found, phases)
        if name in without_tail:
            before, during = (stats and replace(stats, p99_s=None) for stats in (before, during))
            by_phase = tuple(stats and replace(stats, p99_s=None) for stats in by_phase)
        loads.append(LoadResult(name, before, during, phases=by_phase, noun=nouns.get(ops[name], "request")))
    headlines = default_headlines(declared(scenario.used), values, after_incident=has_incident)
    names = value_names(scenario.show, loaded.metrics) or headlines
    return Answer(
        question=" ".join((scenario.question or "").split()),
        timeline=links,
        incident_s=window,
        loads=tuple(loads),
        headlines=tuple(
            Headline(name, loaded.metrics.label(name, runs=scenario.runs))
            for name in names
            if not find_shortfall(shortfalls, name)
        ),
        fill_ratio=values.get(_FILL),
        has_show=bool(scenario.show),
        shares_layout=scenario.shares_layout and scenario.runs > 1,
        load_metrics=tuple(name for name in list_load_values(scenario, ("p50", "p99", "max")) if name in values),
        has_loss=any(values.get(metric.id) for metric in declared(scenario.used) if metric.category == "loss"),
        decisions=collect_decisions(tables, scenario.used),
        phases=phases,
        warmup_s=tables.warmup_s,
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

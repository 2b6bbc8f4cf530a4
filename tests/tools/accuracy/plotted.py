"""Collects the numbers that the figures, the console and the summary show for a run in memory, without rendering."""

import sys
from collections.abc import Iterable
from contextlib import ExitStack
from functools import partial
from inspect import unwrap
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast
from unittest.mock import patch

from feitian_sim.experiments.answer import answer
from feitian_sim.experiments.answer.triggers import list_triggers
from feitian_sim.experiments.results.fact_lookup import FactLookup
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel.measures.incident import Timeline
from feitian_sim.report.data.curves import Curves, build_curves
from feitian_sim.report.data.series import Series
from feitian_sim.report.data.stored_run import StoredRun
from feitian_sim.report.data.variants import Variants
from feitian_sim.report.figures.drawing.builder import find_base_unit
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run import FIGURES, goodput, repair
from feitian_sim.report.figures.study import overlays, recovery
from feitian_sim.report.figures.study.catalogue import OVERLAYS
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.report.curves import collect_workloads, reduce_tables


class _Sink:
    """Accepts any attribute and any call, in place of matplotlib."""

    def __getattr__(self, name: str) -> _Sink:
        return self

    def __call__(self, *arguments: object, **options: object) -> _Sink:
        return self


class _Recorder(_Sink):
    """Stands in for a ``FigureBuilder``, and keeps its lines."""

    label_break = " "
    band_alpha = 0.0
    panels = ()

    def __init__(self) -> None:
        self.lines: dict[tuple[str, str], Series] = {}
        self.units: dict[str, str] = {}
        self.spans: list[object] = []

    def add_panel(self, name: str, x_scale: object, y_scale: Scale, *_: object) -> _Sink:
        panel: Any = _Sink()
        panel.x_scale, panel.y_scale = x_scale, y_scale
        self.units[name] = find_base_unit(y_scale.unit)
        panel.draw_line = partial(self._record, name)
        return cast("_Sink", panel)

    def _record(self, panel: str, label: str, series: Series, *_: object, **__: object) -> _Sink:
        self.lines[panel, label] = series
        return _Sink()


def collect_lines(result: RunResult, figure: str) -> dict[tuple[str, str], Series]:
    """Return the lines of a figure by panel and label, as in its CSV file; empty if the figure is omitted."""
    tables, recorder, draw = result.tables, _Recorder(), unwrap(FIGURES[figure])
    data: Any = SimpleNamespace(runs=(tables,), baseline=None, duration_s=tables.duration_s, warmup_s=tables.warmup_s)
    data.timeline = Timeline(triggers=list_triggers(tables))
    if figure in ("throughput", "latency"):
        return _record_overlays(result, [Point(())], [figure])[figure].lines
    if figure == "recovery":
        # Its other panels are those of other figures.
        repair.repair_panel(cast("Any", recorder), data)
        return recorder.lines
    with (
        patch.multiple(
            sys.modules[draw.__module__], FigureBuilder=recorder, draw_timeline=_Sink(), paper_style=ExitStack
        ),
        patch.object(goodput, "RunVariants", lambda *_: _build_variants(result, [Point(())])),
    ):
        draw(data, 3.5, False)
    return recorder.lines


def _build_lookup(result: RunResult) -> FactLookup:
    lookup = FactLookup(Path())
    kinds = {kind: frozenset(result.tables.columns(kind)) for kind in result.facts.list_kinds()}
    vars(lookup).update(_kinds=kinds, _load_columns=result.tables.columns)
    return lookup


def _build_variants(result: RunResult, points: list[Point]) -> Variants:
    """Return a study in which the run stands for each of ``points``."""
    lookup, variants = _build_lookup(result), Variants(Path())
    runs = [reduce_tables(result.tables, [*lookup.request_kinds(), *lookup.list_binned_kinds()])]
    vars(variants).update(
        points=points,
        _list_runs=lambda _: [Path()],
        open_runs=lambda _: iter([result.tables]),
        read_runs=lambda _: runs,
        read_shortfalls=lambda _: [],
    )
    return variants


def _record_overlays(result: RunResult, points: list[Point], names: Iterable[str]) -> dict[str, _Recorder]:
    """Draw the figures that runs and studies share."""
    variants = _build_variants(result, points)
    recorders = {name: _Recorder() for name in names}
    with (
        patch.multiple(overlays, draw_time_axis=_Sink(), paper_style=ExitStack),
        patch.object(recovery, "_is_about_pangu", return_value=True),
    ):
        for name, recorder in recorders.items():
            layout: Any = SimpleNamespace(select=lambda panels, *_: panels, create_builder=recorder)
            OVERLAYS[name](variants, layout)
    return recorders


def collect_overlays(result: RunResult) -> dict[str, dict[str, tuple[Series, str]]]:
    """Return a run's line and its unit of y, by figure of a study and panel. The run stands for both variants."""
    points = [Point((("load[0].arrival.rate", rate),)) for rate in ("1/s", "2/s")]
    return {
        name: {panel: (series, recorder.units[panel]) for (panel, _), series in recorder.lines.items()}
        for name, recorder in _record_overlays(result, points, [name for name in OVERLAYS if name != "cdf"]).items()
    }


def collect_curves(result: RunResult) -> dict[str, Curves]:
    """Return the console's plots by title."""
    run, tables = StoredRun.__new__(StoredRun), result.tables
    run.facts = {kind: dict(tables.columns(kind)) for kind in result.facts.list_kinds()}
    run.tables, run.duration_s, run.warmup_s = tables, tables.duration_s, tables.warmup_s
    lookup = _build_lookup(result)
    run.requests = lookup.list_requests()
    vars(run).update(
        find_workloads=partial(collect_workloads, tables, [*lookup.request_kinds(), *lookup.list_binned_kinds()])
    )
    return {curves.title: curves for curves in build_curves(run)}


def collect_answer(loaded: Loaded, result: RunResult) -> answer.Answer:
    """Return the summary's timeline and table of loads."""
    with patch("feitian_sim.experiments.answer.requests.FactLookup", lambda _: _build_lookup(result)):
        return answer.answer_of(loaded, Path(), result.tables, {})

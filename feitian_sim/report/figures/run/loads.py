"""Draws the figures of studies for a run, which is a study of one variant beside its fault-free baseline."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from weakref import WeakKeyDictionary

from feitian_sim.experiments.results.confinement import join_inside
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel.measures.incident import Timeline
from feitian_sim.report.data.curves import RunCurves
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.variants import SweepAxis, Variants
from feitian_sim.report.figures.drawing.builder import Drawing, Omitted, get_active_layout
from feitian_sim.report.figures.drawing.style import BASELINE_GREY, CYCLE, SeriesStyle
from feitian_sim.report.figures.study import overlays

_BASE, _BASELINE = Point((("runs", "base"),)), Point((("runs", "baseline"),))
#: The facts of a results folder are reduced once for all its figures.
_CURVES: WeakKeyDictionary[RunData, dict[tuple[Point, float | None], list[RunCurves]]] = WeakKeyDictionary()


class RunVariants(Variants):
    """The runs of a scenario as one variant, and its baseline as another."""

    def __init__(self, data: RunData, with_baseline: bool) -> None:
        super().__init__(data.folder)
        self._data = data
        self._runs = _CURVES.setdefault(data, {})
        self._has_baseline = with_baseline and data.baseline is not None

    @property
    def shown(self) -> list[Point]:
        """The baseline, which is drawn behind the runs, and the runs."""
        return [_BASELINE, _BASE] if self._has_baseline else [_BASE]

    @property
    def axes(self) -> dict[str, SweepAxis]:
        """No key is varied."""
        return {}

    @property
    def timeline(self) -> Timeline:
        """The triggers and the periods of run 0."""
        return self._data.timeline

    def format_values(self, point: Point, without: str = "") -> str:
        """Return the name of a line."""
        return "no fault" if point == _BASELINE else "with faults" if self._has_baseline else "run"

    def get_style(self, point: Point) -> SeriesStyle:
        """Return the style of a line."""
        return SeriesStyle(BASELINE_GREY, width=0.7) if point == _BASELINE else CYCLE[0]

    def describe_runs(self) -> str:
        """Return the sentence of a caption on the runs behind each line."""
        return super().describe_runs() if len(self._data.runs) > 1 else ""

    def _list_runs(self, point: Point) -> list[Path]:
        return sorted(join_inside(self.folder, "runs", "baseline" if point == _BASELINE else "base").glob("run=*/DONE"))


def adapt_to_run(draw: overlays.Figure) -> Callable[[RunData, float, bool], Drawing | Omitted]:
    """Return a figure of studies as a figure of runs."""

    def draw_run(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
        return draw(RunVariants(data, with_baseline), replace(get_active_layout(), width_in=width_in))

    return draw_run

"""The figures of sweeps and comparisons by name, for their reports and for Python."""

from collections.abc import Callable, Mapping, Sequence
from itertools import combinations
from pathlib import Path
from typing import Any

from feitian_sim.experiments.answer.withheld import LATENCIES, REPAIR_TIMES, THROUGHPUTS
from feitian_sim.experiments.kinds import read_study_kind
from feitian_sim.experiments.results.reader import StudyFolder
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.shortfall import find_shortfall, format_remedy
from feitian_sim.report.data.variants import Variants
from feitian_sim.report.figures.drawing.builder import Drawing, Layout, Omitted, draw_named
from feitian_sim.report.figures.drawing.gallery import Gallery
from feitian_sim.report.figures.drawing.style import COLUMN_IN
from feitian_sim.report.figures.run import shown_distributions
from feitian_sim.report.figures.study import comparison, overlays, recovery, scaling
from feitian_sim.report.figures.study import conditions as condition_figures
from feitian_sim.report.figures.study import sweep as sweep_figure
from feitian_sim.report.plots import Plotter, as_list

_Figure = Callable[[Any, Layout], Drawing | Omitted]
_Figures = Mapping[str, _Figure]


def _omit_if_withheld(draw: _Figure, *names: str) -> _Figure:
    """Return a figure that is omitted if a shown run withholds a load or one of the values ``names``."""

    def draw_reported(variants: Any, layout: Layout) -> Drawing | Omitted:
        for point in variants.shown:
            shortfalls = variants.read_shortfalls(point)
            of_loads = (shortfall for shortfall in shortfalls if shortfall.load and names != REPAIR_TIMES)
            if (shortfall := find_shortfall(shortfalls, *names) or next(of_loads, None)) is not None:
                return Omitted(f"the values of {point.label} are withheld: {format_remedy(shortfall)}")
        return draw(variants, layout)

    return draw_reported


OVERLAYS: _Figures = {
    "recovery": recovery.draw,
    "throughput": _omit_if_withheld(overlays.draw_throughput, *THROUGHPUTS),
    "latency": _omit_if_withheld(overlays.draw_latency, *LATENCIES),
    "latency-throughput": _omit_if_withheld(overlays.draw_latency_throughput, *LATENCIES),
    "latency-cdf": _omit_if_withheld(overlays.draw_latency_cdf, *LATENCIES),
    "latency-tail": _omit_if_withheld(overlays.draw_latency_tail, *LATENCIES),
    "cdf": shown_distributions.draw,
    "completion": overlays.draw_completion,
    "job-transfers": overlays.draw_job_transfers,
    "utilization": overlays.draw_utilization,
    "recovery-curves": _omit_if_withheld(overlays.draw_repair_times, *REPAIR_TIMES),
    "plugin-metrics": overlays.draw_plugin_metrics,
}
#: These show all conditions of a comparison, unless one is chosen.
_OF_ALL_CONDITIONS = ("sweep", "recovery-by-condition", "disk-fill")


def _name_condition(drawing: Drawing, compared: comparison.Compared) -> Drawing:
    if compared.conditions and drawing.name not in _OF_ALL_CONDITIONS:
        drawing.title += f" ({compared.condition})"
    return drawing


def _draw_scaling(variants: Variants, layout: Layout) -> Drawing | Omitted:
    return scaling.draw(variants.folder, layout.width_in or COLUMN_IN)


#: The figures of each kind of study, in the order of its page. The first is the main one.
FIGURES: Mapping[str, _Figures] = {
    "sweep": {"sweep": sweep_figure.draw, **OVERLAYS, "scaling": _draw_scaling},
    "compare": {
        "sweep": sweep_figure.draw,
        "recovery-by-condition": condition_figures.draw_recovery,
        **OVERLAYS,
        "disk-fill": condition_figures.draw_disk_fill,
        "pareto": comparison.draw_metric_pairs,
        "detection": comparison.draw_variant_detection,
    },
}


def draw_study(kind: str, folder: Path, width_in: float | None = None) -> Gallery:
    """Draw every figure of a kind of study that has data."""
    variants = comparison.Compared(folder)
    drawn = {name: draw(variants, Layout(width_in)) for name, draw in FIGURES[kind].items()}
    drawings = tuple(_name_condition(figure, variants) for figure in drawn.values() if isinstance(figure, Drawing))
    omitted = {name: figure.reason for name, figure in drawn.items() if isinstance(figure, Omitted)}
    return Gallery(drawings, omitted, _find_repeated(drawings))


def _find_repeated(drawings: Sequence[Drawing]) -> dict[str, str]:
    """Return the figures over time whose panels are all in an earlier figure, each with the name of that figure."""
    labels = {each.name: {panel.label for panel in each.time_plot.panels} for each in drawings if each.time_plot}
    return {later: earlier for earlier, later in combinations(labels, 2) if labels[later] <= labels[earlier]}


class StudyPlots(Plotter):
    """The figures of a sweep or a comparison: ``results.plot("latency-cdf", width_in=3.3)``."""

    def __init__(self, folder: Path) -> None:
        super().__init__(FIGURES.get(read_study_kind(folder).name, {}))
        self._variants = comparison.Compared(folder)

    def _draw(
        self,
        name: str,
        layout: Layout,
        variants: Sequence[str] = (),
        names: Mapping[str, str] | None = None,
        condition: str | None = None,
    ) -> Drawing:
        if variants and name in self._figures and name not in (*OVERLAYS, "recovery-by-condition", "disk-fill"):
            raise ScenarioError(f"{name!r} shows all variants; these figures take a choice: {', '.join(OVERLAYS)}")
        self._variants.chosen = as_list(variants)
        self._variants.set_names(names or {})
        self._variants.choose_condition(condition)
        return _name_condition(draw_named(self._figures, name, self._variants, layout), self._variants)


def explain_missing_figure(folder: Path) -> str:
    """Return why the folder of a sweep has no figure; empty if it has one, or is of another kind."""
    if StudyFolder(folder).manifest.get("kind") != "sweep" or any(folder.glob("figures/*")):
        return ""
    drawn = sweep_figure.draw(comparison.Compared(folder), Layout())
    return drawn.reason if isinstance(drawn, Omitted) else ""

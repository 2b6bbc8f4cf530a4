"""Figure ``goodput``: answers, failures and attempts over time, for services whose requests failed or were retried."""

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.measures.columns import count_rows, peek, select
from feitian_sim.kernel.measures.metric import Column, Tables, select_rows
from feitian_sim.kernel.measures.request_bins import get_weights, with_bins
from feitian_sim.report.data.curves import fit_bins
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Activity, Floats, add_sampling_error, count_per_window, step_series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import (
    BLUE,
    CYCLE,
    DASHED,
    DOTTED,
    SOLID,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline, format_runs
from feitian_sim.report.figures.drawing.units import REQUESTS_PER_S
from feitian_sim.report.figures.run.loads import RunVariants
from feitian_sim.report.figures.study import overlays

#: The facts that end the requests of each service, from the top layer down.
_REQUESTS = {
    "ACE": "ace.page",
    "ODPS": "odps.statement",
    "RDS": "rds.transaction",
    "OSS": "oss.operation",
    "ECS": "ecs.operation",
    "OTS": "ots.operation",
    "Pangu": "pangu.operation",
}
_STYLES = {
    "attempts": SeriesStyle(VERMILLION, DASHED, 1.0),
    "goodput": SeriesStyle(BLUE, SOLID, 1.2),
    "with an error": SeriesStyle(CYCLE[6].colour, SOLID, 0.9),
    "shed": SeriesStyle("#009E73", DOTTED, 1.2),
}
_PANELS, _WINDOWS = 3, 60


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """A panel of request rates for each service with a load whose requests failed or were retried."""
    troubled = [title for title, kind in _REQUESTS.items() if any(_has_trouble(run, kind) for run in data.runs)]
    shown = troubled[:_PANELS]
    if not shown:
        return Omitted("no request of a workload failed or was retried")
    builder = FigureBuilder([2.3] if len(shown) == 1 else [1.45] * len(shown), width_in)
    if len(shown) < len(troubled):
        builder.selection = f"the top {len(shown)} of {len(troubled)} services with failures or retries"
    with paper_style():
        for title in shown:
            panel = builder.add_panel(title, choose_time_scale(data), REQUESTS_PER_S, f"{title} requests")
            windows = _choose_windows(data, _REQUESTS[title])
            activities = _list_activities(data, _REQUESTS[title])
            rates = [_measure_rates(run, _REQUESTS[title], windows) for run in data.runs]
            for label, series_style in _STYLES.items():
                series = step_series(windows, [run[label] for run in rates])
                if len(data.runs) == 1 and label in ("goodput", "with an error") and title == "Pangu":
                    ended = _select_load_requests(with_bins(data.runs[0], windows), _REQUESTS[title])
                    series = add_sampling_error(series, select_rows(ended, ok=label == "goodput"), "weight")
                series = overlays.confine_to_activity(series, activities)
                if series.largest or label == "goodput":
                    panel.draw_line(label, series, series_style, steps=True)
            panel.axes.set_ylim(bottom=0)
    draw_timeline(builder, data)
    caption = "Successful (goodput) and failed requests of workloads. Attempts include their retries; shed: rejected."
    return builder.finish("goodput", "Goodput and attempts", caption + format_runs(data))


def _list_activities(data: RunData, kind: str) -> list[Activity]:
    """Return when each workload ran, in each run, whose requests end with facts of ``kind``."""
    loads = {load for run in data.runs for load in set(with_bins(run).read_column(kind, "load"))}
    variants = RunVariants(data, False)
    runs = [run for point in variants.shown for run in variants.read_runs(point)]
    return [activity for run in runs for load, activity in run.activities.items() if load in loads]


def _choose_windows(data: RunData, kind: str) -> Floats:
    """Return the edges of the bins. Those of a single run also end at its stalls."""
    answers_s = None
    if len(data.runs) == 1 and (ended := _select_load_requests(data.runs[0], kind)):
        answers_s = np.sort(peek(ended, "time_s")[peek(ended, "error") == ""])
    return fit_bins(data.duration_s, _WINDOWS, data.timeline.triggers, answers_s)


def _select_load_requests(run: Tables, kind: str) -> Mapping[str, Column]:
    ended = run.columns(kind)
    return select(ended, peek(ended, "load") != "") if ended else {}


def _parse_service_name(kind: str) -> str:
    return kind.partition(".")[0]


def _has_trouble(run: Tables, kind: str) -> bool:
    ended = _select_load_requests(with_bins(run), kind)
    return count_rows(ended) > 0 and bool(np.any(peek(ended, "error") != "") or len(_list_retries_s(run, kind)))


def _list_retries_s(run: Tables, kind: str) -> Floats:
    is_own = run.read_column("kuafu.workload_retry", "service") == _parse_service_name(kind)
    retries_s: Floats = run.read_column("kuafu.workload_retry", "time_s")[is_own]
    return retries_s


def _measure_rates(run: Tables, kind: str, windows: Floats) -> dict[str, Floats]:
    """The rate per second in each window, by the label of its curve."""
    counts_by_label = {label: np.zeros(len(windows) - 1) for label in _STYLES}
    if ended := _select_load_requests(with_bins(run, windows), kind):
        ok = peek(ended, "error") == ""
        for label, chosen in (("goodput", ok), ("with an error", ~ok)):
            counts_by_label[label] = count_per_window(peek(ended, "time_s")[chosen], windows, get_weights(ended)[chosen])
    # An attempt ends with a retry or with its request. The batched model has no attempts.
    if run.count(kind):
        counts_by_label["attempts"] = (
            counts_by_label["goodput"]
            + counts_by_label["with an error"]
            + count_per_window(_list_retries_s(run, kind), windows)
        )
    if totals := select_rows(run.columns("kuafu.service_totals"), service=_parse_service_name(kind)):
        counts_by_label["shed"] = np.diff(
            np.interp(windows, np.append(0.0, totals["time_s"]), np.append(0, totals["shed"]))
        )
    return {label: amounts / np.diff(windows) for label, amounts in counts_by_label.items()}

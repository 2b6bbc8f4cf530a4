"""Figure of a sweep over cluster sizes: total client throughput, compared with ideal scaling.

It reads a sweep's summary and its resolved scenario. The ideal line scales the smallest cluster's throughput in
proportion to the number of servers.
"""

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np
from matplotlib.ticker import NullLocator
lazy from ruamel.yaml import YAML

from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.report.data.series import Floats, Series
from feitian_sim.report.figures.drawing.builder import PLAIN, Drawing, FigureBuilder, Omitted, Panel
from feitian_sim.report.figures.drawing.edits import DecadeLocator, PointLocator
from feitian_sim.report.figures.drawing.style import (
    BASELINE_GREY,
    BLUE,
    COLUMN_IN,
    DASHED,
    DOTTED,
    VERMILLION,
    SeriesStyle,
    paper_style,
)
from feitian_sim.report.figures.drawing.units import PERCENT, Scale, choose_byte_rate_scale

SIZE_KEYS = ("cluster.racks", "cluster.machines_per_rack")
_RATES = {"read": "pangu.read_bytes_per_s", "write": "pangu.write_bytes_per_s"}
_STYLES = {"read": SeriesStyle(VERMILLION, DASHED, marker="o"), "write": SeriesStyle(BLUE, marker="o")}


def draw(folder: Path, width_in: float = COLUMN_IN) -> Drawing | Omitted:
    """Aggregate throughput over the number of servers."""
    try:
        summary = read_document(folder / "summary.json")
        points, axes = summary["points"], summary["axes"]
    except EnvironmentFailure, KeyError:
        raise EnvironmentFailure(f"{folder} is not the folder of a sweep") from None
    if not axes or any(axis not in SIZE_KEYS for axis in axes):
        return Omitted("the axes are not the size of the cluster")
    cluster = read_cluster(folder)
    servers = np.array([count_servers(cluster, point["axes"]) for point in points], dtype=np.float64)
    order = np.argsort(servers, kind="stable")
    shown = {
        operation: Series(
            servers[order],
            _read_metric_column(points, metric, "value")[order],
            _read_metric_column(points, metric, "low")[order],
            _read_metric_column(points, metric, "high")[order],
        )
        for operation, metric in _RATES.items()
        if any(row["name"] == metric for point in points for row in point["metrics"])
    }
    if not shown or len(servers) < 2:
        return Omitted("nothing was read or written, or there is one size only")
    builder = FigureBuilder([2.4, 1.3], width_in)
    with paper_style():
        _draw_throughput(builder, shown)
        _draw_efficiency(builder, shown)
    return builder.finish(
        "scaling",
        "Throughput against the size of the cluster",
        "Bytes per second of all clients; dotted: linear scaling. Below: throughput per server, relative to the "
        "smallest cluster.",
    )


def _draw_throughput(builder: FigureBuilder, shown: Mapping[str, Series]) -> None:
    largest = max(series.largest for series in shown.values())
    panel = builder.add_panel("throughput", Scale(1.0, "server"), choose_byte_rate_scale(largest), "all clients together")
    for operation, series in shown.items():
        ideal = Series(series.x, series.y[0] * series.x / series.x[0])
        panel.draw_line("in proportion", ideal, SeriesStyle(BASELINE_GREY, DOTTED, 1.2), front=2)
        panel.draw_line(operation, series, _STYLES[operation])
        panel.axes.lines[-1].set_markersize(3)
    panel.axes.set_yscale("log")
    panel.set_logarithmic("y", *panel.axes.get_ylim())
    _configure_servers_axis(panel, next(iter(shown.values())).x)
    panel.axes.tick_params(labelbottom=False)


def _draw_efficiency(builder: FigureBuilder, shown: Mapping[str, Series]) -> None:
    panel = builder.add_panel("efficiency", Scale(1.0, "server"), PERCENT, "per server")
    for operation, series in shown.items():
        per_server = series.y / series.x
        panel.draw_line(operation, Series(series.x, per_server / per_server[0]), _STYLES[operation])
        panel.axes.lines[-1].set_markersize(3)
    panel.axes.set_ylim(0, 115)
    _configure_servers_axis(panel, next(iter(shown.values())).x)
    panel.axes.set_xlabel("servers")


def _configure_servers_axis(panel: Panel, servers: Floats) -> None:
    panel.axes.set_xscale("log")
    panel.axes.xaxis.set_major_locator(PointLocator(servers.tolist(), panel.axes.get_xlim(), DecadeLocator()))
    panel.axes.xaxis.set_minor_locator(NullLocator())
    panel.axes.xaxis.set_major_formatter(PLAIN)


def read_cluster(folder: Path) -> Mapping[str, Any]:
    """Return the section ``cluster`` of a study's resolved scenario, before the values of its axes."""
    text = (folder / "scenario.resolved.yaml").read_text(encoding="utf-8")
    cluster: Mapping[str, Any] = YAML(typ="safe", pure=True).load(text)["cluster"]
    return cluster


def count_servers(cluster: Mapping[str, Any], axes: Mapping[str, str]) -> int:
    """Return the servers of a cluster of full racks, at the point of a sweep with these values."""
    racks, machines_per_rack = (int(axes.get(key, cluster[key.removeprefix("cluster.")])) for key in SIZE_KEYS)
    return racks * machines_per_rack


def _read_metric_column(points: Sequence[Mapping[str, Any]], metric: str, what: str) -> Floats:
    """Return a metric's value, low or high limit at each sweep point. With one run, limits equal the value."""
    values = []
    for point in points:
        row = next((row for row in point["metrics"] if row["name"] == metric), None)
        if row is None:
            values.append(np.nan)
        elif what == "value" or row["interval"] is None:
            values.append(row["value"])
        else:
            values.append(row["interval"][what == "high"])
    return np.array(values, dtype=np.float64)

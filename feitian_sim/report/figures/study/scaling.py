"""Figure of a sweep over cluster sizes: total client throughput, compared with ideal scaling.

It reads a sweep's summary and its resolved scenario. The ideal line scales the smallest cluster's throughput in
proportion to the number of servers.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import numpy as np
from matplotlib.ticker import NullLocator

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
from feitian_sim.report.figures.drawing.units import PERCENT, Scale, rate

SIZE_KEYS = ("cluster.racks", "cluster.machines_per_rack")
_RATES = {"read": "pangu.read_bytes_per_s", "write": "pangu.write_bytes_per_s"}
_STYLES = {"read": SeriesStyle(VERMILLION, DASHED, marker="o"), "write": SeriesStyle(BLUE, marker="o")}


def draw(folder: Path, width_in: float = COLUMN_IN) -> Drawing | Omitted:
    """Aggregate throughput over the number of servers."""
    try:
        summary = json.loads((folder / "summary.json").read_text(encoding="utf-8"))
        points, axes = summary["points"], summary["axes"]
    except (OSError, ValueError, KeyError):
        raise EnvironmentFailure(f"{folder} is not the folder of a sweep") from None
    if not axes or any(axis not in SIZE_KEYS for axis in axes):
        return Omitted("the axes are not the size of the cluster")
    cluster = read_cluster(folder)
    servers = np.array([count_servers(cluster, point["axes"]) for point in points], dtype=np.float64)
    order = np.argsort(servers, kind="stable")
    shown = {
        operation: Series(
            servers[order],
            _column(points, metric, "value")[order],
            _column(points, metric, "low")[order],
            _column(points, metric, "high")[order],
        )
        for operation, metric in _RATES.items()
        if any(row["name"] == metric for point in points for row in point["metrics"])
    }
    if not shown or len(servers) < 2:
        return Omitted("nothing was read or written, or there is one size only")
    builder = FigureBuilder([2.4, 1.3], width_in)
    with paper_style():
        _throughput(builder, shown)
        _efficiency(builder, shown)
    return builder.finish(
        "scaling",
        "Throughput against the size of the cluster",
        "Bytes per second of all clients; dotted: linear scaling. Below: throughput per server, relative to the "
        "smallest cluster.",
    )


def _throughput(builder: FigureBuilder, shown: Mapping[str, Series]) -> None:
    largest = max(series.largest for series in shown.values())
    panel = builder.panel("throughput", Scale(1.0, "server"), rate(largest), "all clients together")
    for operation, series in shown.items():
        ideal = Series(series.x, series.y[0] * series.x / series.x[0])
        panel.line("in proportion", ideal, SeriesStyle(BASELINE_GREY, DOTTED, 1.2), front=2)
        panel.line(operation, series, _STYLES[operation])
        panel.axes.lines[-1].set_markersize(3)
    panel.axes.set_yscale("log")
    panel.set_logarithmic("y", *panel.axes.get_ylim())
    _servers_axis(panel, next(iter(shown.values())).x)
    panel.axes.tick_params(labelbottom=False)


def _efficiency(builder: FigureBuilder, shown: Mapping[str, Series]) -> None:
    panel = builder.panel("efficiency", Scale(1.0, "server"), PERCENT, "per server")
    for operation, series in shown.items():
        each = series.y / series.x
        panel.line(operation, Series(series.x, each / each[0]), _STYLES[operation])
        panel.axes.lines[-1].set_markersize(3)
    panel.axes.set_ylim(0, 115)
    _servers_axis(panel, next(iter(shown.values())).x)
    panel.axes.set_xlabel("servers")


def _servers_axis(panel: Panel, servers: Floats) -> None:
    panel.axes.set_xscale("log")
    panel.axes.xaxis.set_major_locator(PointLocator(servers.tolist(), panel.axes.get_xlim(), DecadeLocator()))
    panel.axes.xaxis.set_minor_locator(NullLocator())
    panel.axes.xaxis.set_major_formatter(PLAIN)


def read_cluster(folder: Path) -> Mapping[str, Any]:
    """Return the section ``cluster`` of a study's resolved scenario, before the values of its axes."""
    from ruamel.yaml import YAML

    text = (folder / "scenario.resolved.yaml").read_text(encoding="utf-8")
    cluster: Mapping[str, Any] = YAML(typ="safe", pure=True).load(text)["cluster"]
    return cluster


def count_servers(cluster: Mapping[str, Any], axes: Mapping[str, str]) -> int:
    """Return the servers of a cluster of full racks, at the point of a sweep with these values."""
    racks, machines_per_rack = (int(axes.get(key, cluster[key.removeprefix("cluster.")])) for key in SIZE_KEYS)
    return racks * machines_per_rack


def _column(points: Sequence[Mapping[str, Any]], metric: str, what: str) -> Floats:
    """Return a metric's value, low or high limit at each sweep point. With one run, limits equal the value."""
    found = []
    for point in points:
        row = next((row for row in point["metrics"] if row["name"] == metric), None)
        if row is None:
            found.append(np.nan)
        elif what == "value" or row["interval"] is None:
            found.append(row["value"])
        else:
            found.append(row["interval"][what == "high"])
    return np.array(found, dtype=np.float64)

"""Figure ``rollout``: the versions that each module's processes run over time."""

from collections.abc import Mapping
from typing import Any

import numpy as np
from matplotlib.patches import Patch

from feitian_sim.experiments.results.rollout_history import list_fact_rows
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.versions import parse_version
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, Series, hold_latest
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.spans import draw_instants
from feitian_sim.report.figures.drawing.style import (
    BLACK,
    BLUE,
    CYCLE,
    GREEN,
    MARK_GREY,
    ORANGE,
    PURPLE,
    SKY,
    VERMILLION,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import choose_time_scale, draw_timeline
from feitian_sim.report.figures.drawing.units import Scale

#: Colours of versions, the oldest first.
_COLOURS = ("#C4C4C4", BLUE, ORANGE, GREEN, PURPLE, SKY, BLACK)
#: Height of a module's row, inches, and how much of it is filled.
_ROW_IN, _FILLED = 0.2, 0.8
_COUNT = Scale(1.0, "")
#: What may be decided at a gate, each with its marker.
_GATES = frozendict({"go": ("|", MARK_GREY), "pause": ("s", ORANGE), "stop": ("X", BLACK), "rollback": ("v", VERMILLION)})
#: The processes of a module by version: times, and the number of processes from each time on.
_Running = Mapping[str, tuple[Floats, Floats]]


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Each module's processes by version, and the offline machines."""
    run = data.runs[0]
    if not run.count("dayu.rollout_started"):
        return Omitted("no version was rolled out: there is no dayu.rollout_started")
    modules, offline = _trace_module_versions(run), _trace_offline_machines(run)
    builder = FigureBuilder([0.5 + _ROW_IN * max(3, len(modules)), *[0.7] * bool(offline.largest)], width_in)
    with paper_style():
        _draw_versions_panel(builder, data, modules)
        if offline.largest:
            panel = builder.add_panel("machines offline", choose_time_scale(data), _COUNT, "machines\noffline")
            panel.draw_line(panel.name, offline, CYCLE[0], steps=True)
            panel.axes.set_ylim(0, 1.15 * offline.largest)
    builder.active_until_s = float(run.read_column("dayu.installed", "time_s").max(initial=0.0))
    draw_timeline(builder, data, has_record=False)
    evaluated = list_fact_rows(run, "dayu.gate_evaluated")
    for verdict, (marker, colour) in _GATES.items():
        times_s = [gate["time_s"] for gate in evaluated if gate["verdict"] == verdict]
        draw_instants(builder, f"gate: {verdict}", times_s, marker, colour)
    caption = "Each module's processes by installed version, and the decisions at the rollout's gates, in run 0."
    return builder.finish("rollout", "Versions", caption)


def _trace_module_versions(run: Tables) -> dict[str, _Running]:
    """Return the process counts by version over time, for each module that changed version."""
    first = {row["role"]: row for row in list_fact_rows(run, "dayu.role_listed")}
    steps: dict[str, dict[str, list[tuple[float, int]]]] = {}
    for role, row in first.items():
        steps.setdefault(_parse_module_name(role), {}).setdefault(row["version"], []).append((0.0, row["processes"]))
    running: dict[tuple[str, str], str] = {}
    changed: dict[str, None] = {}
    for row in list_fact_rows(run, "dayu.installed"):
        if not row["error"]:
            role, process, version = row["role"], (row["machine"], row["role"]), row["version"]
            changed[_parse_module_name(role)] = None
            of_module = steps[_parse_module_name(role)]
            of_module.setdefault(running.get(process, first[role]["version"]), []).append((row["time_s"], -1))
            of_module.setdefault(version, []).append((row["time_s"], 1))
            running[process] = version
    return {
        module: {version: _accumulate_steps(version_steps) for version, version_steps in steps[module].items()}
        for module in changed
    }


def _parse_module_name(role: str) -> str:
    return role.partition(".")[0]


def _accumulate_steps(steps: list[tuple[float, int]]) -> tuple[Floats, Floats]:
    times_s, changes = np.array(steps, dtype=np.float64).T
    return times_s, np.cumsum(changes)


def _draw_versions_panel(builder: FigureBuilder, data: RunData, modules: Mapping[str, _Running]) -> None:
    """Draw each module's row as stacked shares of its processes by version, newest at the bottom.

    The unfilled part of a row represents processes that have no version installed yet.
    """
    panel = builder.add_panel("versions", choose_time_scale(data), _COUNT, "processes\nby version")
    versions = sorted({version for running in modules.values() for version in running if version}, key=parse_version)
    colours = {version: _COLOURS[place % len(_COLOURS)] for place, version in enumerate(versions)}
    for place, (module, running) in enumerate(modules.items(), start=1):
        times_s = np.unique(np.concatenate([times_s for times_s, _ in running.values()] + [[data.duration_s]]))
        count = {version: hold_latest(*changes, times_s) for version, changes in running.items()}
        whole, level = sum(count.values()), np.full(len(times_s), float(len(modules) - place))
        for version in reversed([listed for listed in versions if listed in running]):
            top = level + _FILLED * count[version] / whole
            series_style: dict[str, Any] = {"color": colours[version], "linewidth": 0, "zorder": 3}
            panel.axes.fill_between(times_s / panel.x_scale.factor, level, top, step="post", **series_style)
            builder.note(panel, f"{module} {version}", Series(times_s, count[version]))
            level = top
    for version, colour in colours.items():
        panel.entries[version] = Patch(color=colour, linewidth=0)
    panel.min_named = 1
    panel.axes.grid(visible=False, axis="y")
    panel.axes.set_yticks(len(modules) - 1 - np.arange(len(modules)) + _FILLED / 2, list(modules))
    panel.axes.set_ylim(_FILLED - 1, len(modules))


def _trace_offline_machines(run: Tables) -> Series:
    """The number of offline machines, which rollouts skip."""
    changes = [(row["time_s"], 1) for row in list_fact_rows(run, "dayu.node_offline")]
    changes += [(row["time_s"], -1) for row in list_fact_rows(run, "dayu.node_back")]
    return Series(*_accumulate_steps([(0.0, 0), *sorted(changes), (run.duration_s, 0)]))

"""Figure ``job-dag``: the tasks of one job in layers by depth, with its critical path; readable up to 200 tasks."""

from collections.abc import Mapping
from itertools import pairwise

import numpy as np
from matplotlib.collections import LineCollection
from matplotlib.lines import Line2D
from matplotlib.patheffects import withStroke
from matplotlib.ticker import MaxNLocator
lazy import networkx as nx

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Series
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted
from feitian_sim.report.figures.drawing.style import BLUE, LABEL_POINTS, VERMILLION, paper_style
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run.jobs import (
    STARTED,
    ShownTask,
    build_task_graph,
    find_critical_path,
    find_most_eventful_job,
    read_tasks,
)

#: Up to this number of tasks all are labelled, above it only those on the critical path.
_NAMED = 24
_SWEEPS = 8
Places = dict[str, tuple[float, float]]


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw the task graph of run 0's job with the most tasks. Ties go to the job in the Gantt chart."""
    run = data.runs[0]
    job = _find_largest_job(run)
    if job is None:
        return Omitted("no job started a task: there is no fuxi.task_started")
    tasks = read_tasks(run, job)
    places = lay_out_tasks(tasks)
    # A task that had not ended counts with its time until the end of the run.
    took_s = {name: task.took_s if task.has_ended else run.duration_s - task.start_s for name, task in tasks.items()}
    length_s, path = find_critical_path({name: task.after for name, task in tasks.items()}, took_s)
    widest = max(np.bincount([int(x) for x, _ in places.values()]).tolist())
    builder = FigureBuilder([min(6.0, 1.6 + 0.09 * widest)], width_in)
    with paper_style():
        _draw_task_graph(builder, tasks, places, path)
    return builder.finish("job-dag", f"Tasks of {job}", _format_caption(job, tasks, path, length_s))


def _find_largest_job(run: Tables) -> str | None:
    columns = run.columns(STARTED)
    if not columns:
        return None
    counts: dict[str, int] = {}
    for job in columns["job"].tolist():
        counts[str(job)] = counts.get(str(job), 0) + 1
    eventful = find_most_eventful_job(run)
    return min(counts, key=lambda job: (-counts[job], job != eventful, job))


def lay_out_tasks(tasks: Mapping[str, ShownTask]) -> Places:
    """Position of each task: x is its depth; within a layer, tasks are near the mean of their neighbours."""
    graph = build_task_graph(tasks)
    layers = [sorted(layer) for layer in nx.topological_generations(graph)]
    order = {name: float(number) for layer in layers for number, name in enumerate(layer)}
    for sweep in range(_SWEEPS):
        forth = sweep % 2 == 0
        for layer in layers if forth else layers[::-1]:
            neighbours = graph.predecessors if forth else graph.successors
            for name in layer:
                near = [order[other] for other in neighbours(name)]
                order[name] = float(np.mean(near)) if near else order[name]
            layer.sort(key=lambda name: (order[name], name))
            order |= _centre_layer(layer)
    return {name: (float(depth), order[name]) for depth, layer in enumerate(layers) for name in layer}


def _centre_layer(layer: list[str]) -> dict[str, float]:
    """Return evenly spaced positions around 0, so that layers of different sizes are centred."""
    return {name: number - (len(layer) - 1) / 2 for number, name in enumerate(layer)}


def _draw_task_graph(builder: FigureBuilder, tasks: Mapping[str, ShownTask], places: Places, path: list[str]) -> None:
    panel = builder.add_panel("tasks", Scale(1.0, "layer"), Scale(1.0, ""), "tasks")
    panel.min_named = 1
    axes = panel.axes
    critical = list(pairwise(path))
    edges = [(other, task.name) for task in tasks.values() for other in task.after if other in tasks]
    plain = [edge for edge in edges if edge not in set(critical)]
    for chosen, colour, width, front in ((plain, "#A0A0A0", 0.4, 1), (critical, VERMILLION, 1.3, 2)):
        lines = [[places[start], places[end]] for start, end in chosen]
        axes.add_collection(LineCollection(lines, colors=colour, linewidths=width, zorder=front))
    crowded = len(tasks) > _NAMED
    for names, colour, label in (
        ([name for name in tasks if name not in path], BLUE, "task"),
        (path, VERMILLION, "on the critical path"),
    ):
        if names:
            x, y = (np.array([places[name][axis] for name in names]) for axis in (0, 1))
            sizes = [(5 if crowded else 14) * (1 + np.log10(max(1, tasks[name].instances))) for name in names]
            axes.scatter(x, y, s=sizes, color=colour, zorder=3, linewidths=0)
            panel.entries[label] = Line2D([], [], color=colour, linestyle="none", marker="o", markersize=3.5)
            builder.note(panel, label, Series(x, y))
    for name in path if crowded else tasks:
        text = axes.annotate(
            _truncate_name(name),
            places[name],
            xytext=(0, 4.5),
            textcoords="offset points",
            ha="center",
            fontsize=LABEL_POINTS,
            zorder=4,
        )
        text.set_path_effects([withStroke(linewidth=1.2, foreground="white")])
    low, high = min(y for _, y in places.values()), max(y for _, y in places.values())
    deepest = max(x for x, _ in places.values())
    axes.set_xlim(-0.5, deepest + 0.5)
    axes.set_ylim(low - 1.0, high + 1.2)
    axes.yaxis.set_major_locator(MaxNLocator(nbins=1))
    axes.tick_params(axis="y", left=False, labelleft=False)
    axes.xaxis.set_major_locator(MaxNLocator(nbins=8, integer=True, min_n_ticks=1))
    axes.grid(visible=False)
    axes.set_xlabel("depth in the task graph")


def _truncate_name(name: str) -> str:
    return name if len(name) <= 12 else f"{name[:11]}…"


def _format_caption(job: str, tasks: Mapping[str, ShownTask], path: list[str], length_s: float) -> str:
    return (
        f"The {len(tasks)} tasks of {job}; a larger dot has more instances. "
        f"The critical path has {len(path)} tasks and took {format_seconds(length_s)}."
    )

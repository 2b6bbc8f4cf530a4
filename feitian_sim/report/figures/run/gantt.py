"""Figure ``job-gantt``: one job's task instances by machine, with retries, backup attempts and kills."""

from collections.abc import Sequence

import numpy as np
from matplotlib.collections import LineCollection
from matplotlib.lines import Line2D
from matplotlib.patches import Patch
from matplotlib.ticker import FixedLocator, NullFormatter

from feitian_sim.experiments.answer.triggers import Window, list_fault_windows
from feitian_sim.kernel.measures.intervals import merge_intervals
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.tables import Column
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, Series, compute_natural_key
from feitian_sim.report.data.stored_run import list_servers
from feitian_sim.report.figures.drawing.builder import Drawing, FigureBuilder, Omitted, Panel, get_active_layout
from feitian_sim.report.figures.drawing.style import (
    BASELINE_GREY,
    BLACK,
    BLUE,
    FAULT_EDGE,
    GREEN,
    LABEL_POINTS,
    ORANGE,
    PURPLE,
    SKY,
    VERMILLION,
    paper_style,
)
from feitian_sim.report.figures.drawing.time_axis import draw_time_axis
from feitian_sim.report.figures.drawing.units import Scale, run_time
from feitian_sim.report.figures.run.jobs import find_most_eventful_job, read_all_attempts

_COLOURS = (BLUE, ORANGE, GREEN, PURPLE, SKY)
#: Up to this number of machines all are labelled.
_NAMED = 24
#: With more attempts, only some of the machines are drawn: the chart would be unreadable and take megabytes.
_DRAWN = 6_000
#: The gap between two bars that touch.
_GAP_POINTS = 1.0
#: Reasons with which an attempt was ended from outside, so that it did not fail by itself.
KILLED = ("raced", "revoked", "taken back", "machine lost", "worker lost", "stopped", "gang stopped")


def draw(data: RunData, width_in: float, with_baseline: bool = True) -> Drawing | Omitted:
    """Draw a Gantt chart of the job in run 0 that has the most failed and backup attempts."""
    run = data.runs[0]
    job = find_most_eventful_job(run)
    if job is None:
        return Omitted("no instance of a job ended: there is no fuxi.instance_ended")
    all_attempts = read_all_attempts(run, job)
    faults = list_fault_windows(run, data.duration_s)
    faulty = _list_faulty_machines(run, faults, all_attempts)
    attempts, step = downsample_by_machine(all_attempts, _DRAWN, faulty[:_NAMED])
    started_s, ended_s = attempts["started_s"].astype(np.float64), attempts["time_s"].astype(np.float64)
    machines = [str(name) for name in attempts["machine"].tolist()]
    rows, starts = assign_lanes(machines, started_s, ended_s, faulty[:_NAMED])
    first_s, last_s = float(started_s.min()), float(ended_s.max())
    scale = run_time(last_s)
    rows_in = 0.07 * sum(count for _, _, count in starts)
    names_in = 0.11 * min(len(starts), _NAMED)
    builder = FigureBuilder([min(5.0, 1.0 + max(0.8, rows_in, names_in))], width_in)
    with paper_style():
        panel = builder.add_panel("machines", scale, Scale(1.0, ""), "machine")
        panel.min_named = 1
        if step > 1:
            panel.selection = f"{len(rows):,} of {len(all_attempts['machine']):,} attempts, on one machine in {step}"
        _draw_bars(builder, panel, attempts, rows, sum(count for _, _, count in starts))
        _draw_marks(panel, attempts, rows)
        _label_machines(panel, starts, faulty)
        _shade_faults(panel, faults, starts)
    margin_s = 0.02 * max(last_s - first_s, 1e-9)
    range_s = (max(0.0, first_s - margin_s), last_s + margin_s)
    draw_time_axis(builder, data, data.timeline, has_record=False, default_range_s=range_s)
    return builder.finish("job-gantt", f"Instances of {job}", _format_caption(job, len(rows), len(set(machines)), step))


def _list_faulty_machines(run: Tables, faults: Sequence[Window], attempts: dict[str, Column]) -> list[str]:
    """Return the machines that were under a fault while the job ran, whether or not they have attempts."""
    first_s, last_s = attempts["started_s"].min(), attempts["time_s"].max()
    spans_by_target = _index_faults([fault for fault in faults if fault.start_s <= last_s and fault.end_s >= first_s])
    machines = {*list_servers(run), *attempts["machine"].tolist()}
    return sorted((machine for machine in machines if _find_spans_s(spans_by_target, machine)), key=compute_natural_key)


def _index_faults(faults: Sequence[Window]) -> dict[str, list[tuple[float, float]]]:
    """Return the start and the end of the faults on each rack and machine. A machine has those of its parts."""
    spans_by_target: dict[str, list[tuple[float, float]]] = {}
    for fault in faults:
        for target in fault.target.split(","):
            spans_by_target.setdefault("/".join(target.split("/")[:2]), []).append((fault.start_s, fault.end_s))
    return spans_by_target


def _find_spans_s(spans_by_target: dict[str, list[tuple[float, float]]], machine: str) -> list[tuple[float, float]]:
    return merge_intervals(spans_by_target.get(machine, []) + spans_by_target.get(machine.partition("/")[0], []))


def downsample_by_machine(
    attempts: dict[str, Column], maximum: int, required: Sequence[str] = ()
) -> tuple[dict[str, Column], int]:
    """Downsample to about ``maximum`` attempts: those of every n-th machine and the ``required`` ones. Also return n."""
    step = max(1, -(-len(attempts["machine"]) // maximum))
    if step == 1:
        return attempts, 1
    machines = attempts["machine"].astype(str)
    kept = sorted(np.unique(machines).tolist(), key=compute_natural_key)[::step]
    chosen = np.isin(machines, [*kept, *required])
    return {name: column[chosen] for name, column in attempts.items()}, step


def assign_lanes(
    machines: list[str], started_s: Floats, ended_s: Floats, required: Sequence[str] = ()
) -> tuple[Floats, list[tuple[str, int, int]]]:
    """Return the chart row of each task attempt, and each machine's first row and row count.

    Attempts that overlap in time on a machine get different rows, using as few rows as possible.
    A ``required`` machine has a row even without attempts.
    """
    attempt_count = len(machines)
    idle = sorted(set(required) - set(machines))
    machines = [*machines, *idle]
    started_s, ended_s = (np.pad(times_s, (0, len(idle))) for times_s in (started_s, ended_s))
    order = sorted(
        range(len(machines)),
        key=lambda index: (compute_natural_key(machines[index]), started_s[index], ended_s[index], index),
    )
    rows = np.zeros(len(machines))
    starts: list[tuple[str, int, int]] = []
    first = 0
    free_s: list[float] = []
    for index in order:
        if not starts or machines[index] != starts[-1][0]:
            first += len(free_s)
            free_s = []
            starts.append((machines[index], first, 0))
        lane = next((number for number, until_s in enumerate(free_s) if until_s <= started_s[index]), len(free_s))
        if lane == len(free_s):
            free_s.append(0.0)
            starts[-1] = (machines[index], first, len(free_s))
        free_s[lane] = float(ended_s[index])
        rows[index] = first + lane
    return rows[:attempt_count], starts


def _draw_bars(builder: FigureBuilder, panel: Panel, attempts: dict[str, Column], rows: Floats, count: int) -> None:
    scale = panel.x_scale
    tasks = [str(task) for task in attempts["task"].tolist()]
    # In order of their start.
    started_s = attempts["started_s"]
    names = list(dict.fromkeys(tasks[attempt] for attempt in np.argsort(started_s, kind="stable").tolist()))
    width = max(0.5, min(4.0, 0.55 * 72 * builder.heights_in[0] / max(1, count)))
    for number, name in enumerate(names):
        has_own_colour = number < len(_COLOURS)
        colour = _COLOURS[number] if has_own_colour else BASELINE_GREY
        label = name if has_own_colour else "other tasks"
        chosen = [index for index, task in enumerate(tasks) if task == name]
        started, ended = attempts["started_s"][chosen], attempts["time_s"][chosen]
        lines = [
            [(start / scale.factor, row), (end / scale.factor, row)]
            for start, end, row in zip(started, ended, rows[chosen], strict=True)
        ]
        panel.axes.add_collection(
            LineCollection(lines, colors=colour, linewidths=width, capstyle="butt", zorder=3, alpha=0.9)
        )
        panel.entries.setdefault(label, Line2D([], [], color=colour, linewidth=4))
        builder.note(panel, label, Series(started, rows[chosen], started, ended))
    # The attempts of one worker touch. A gap parts them, unless it would hide a short bar.
    ended_s = attempts["time_s"]
    seconds_per_point = (ended_s.max() - started_s.min()) / (72 * builder.width_in)
    is_long = ended_s - started_s > 3 * _GAP_POINTS * seconds_per_point
    panel.axes.plot(
        started_s[is_long] / scale.factor, rows[is_long], linestyle="none", marker="|", markersize=width,
        markeredgewidth=_GAP_POINTS, color="white", zorder=4,
    )  # fmt: skip
    panel.axes.set_ylim(count - 0.4, -0.6)


def _draw_marks(panel: Panel, attempts: dict[str, Column], rows: Floats) -> None:
    good, backup = attempts["ok"].astype(bool), attempts["backup"].astype(bool)
    is_open = attempts["is_open"]
    killed = ~good & np.isin(attempts["reason"].astype(str), KILLED)
    retry = ~backup & (_count_earlier_attempts(attempts) > 0)
    marks = (
        ("retry starts", retry, "started_s", "o", "white", BLACK),
        ("backup starts", backup, "started_s", "D", "white", VERMILLION),
        ("failed", ~good & ~killed & ~is_open, "time_s", "x", BLACK, BLACK),
        ("killed", killed, "time_s", "s", VERMILLION, BLACK),
        ("had not ended", is_open, "time_s", ">", "white", BLACK),
    )
    layout = get_active_layout()
    is_whole = layout.start_s is None and layout.end_s is None
    for label, chosen, column, marker, face, edge in marks:
        if chosen.any():
            x = attempts[column][chosen] / panel.x_scale.factor
            (line,) = panel.axes.plot(
                x, rows[chosen], linestyle="none", marker=marker, markersize=3.2, markerfacecolor=face,
                markeredgecolor=edge, markeredgewidth=0.8, zorder=5, clip_on=not is_whole,
            )  # fmt: skip
            panel.entries[label] = line
            panel.builder.note(panel, label, Series(attempts[column][chosen].astype(np.float64), rows[chosen]))


def _count_earlier_attempts(attempts: dict[str, Column]) -> Floats:
    """For each attempt, count the earlier attempts of the same task instance, excluding backup attempts."""
    tasks, instances = attempts["task"].tolist(), attempts["instance"].tolist()
    keys = [f"{task}\x1f{instance}" for task, instance in zip(tasks, instances, strict=True)]
    backup = attempts["backup"].astype(bool)
    order = np.argsort(attempts["started_s"], kind="stable")
    tries, seen = np.zeros(len(keys)), dict[str, int]()
    for index in order.tolist():
        tries[index] = seen.get(keys[index], 0)
        seen[keys[index]] = seen.get(keys[index], 0) + (not backup[index])
    return tries


def _label_machines(panel: Panel, starts: list[tuple[str, int, int]], faulty: Sequence[str]) -> None:
    axes = panel.axes
    for _, first, _ in starts[1:]:
        axes.axhline(first - 0.5, color="#E4E4E4", linewidth=0.4, zorder=1)
    step = -(-len(starts) // _NAMED)
    first_faulty = next((place for place, (name, _, _) in enumerate(starts) if name in faulty), 0)
    shown = starts[first_faulty % step :: step]
    axes.yaxis.set_major_locator(FixedLocator([first + (count - 1) / 2 for _, first, count in shown]))
    axes.yaxis.set_major_formatter(NullFormatter())
    axes.set_yticks(
        [first + (count - 1) / 2 for _, first, count in shown], [name for name, _, _ in shown], fontsize=LABEL_POINTS
    )
    axes.grid(visible=False, axis="y")


def _shade_faults(panel: Panel, faults: Sequence[Window], starts: list[tuple[str, int, int]]) -> None:
    """Shade the rows of each machine while a fault is on it, on one of its parts, or on its rack."""
    factor = panel.x_scale.factor
    spans_by_target = _index_faults(faults)
    for machine, first, count in starts:
        if spans_s := _find_spans_s(spans_by_target, machine):
            spans = [(start_s / factor, (end_s - start_s) / factor) for start_s, end_s in spans_s]
            panel.axes.broken_barh(spans, (first - 0.5, count), facecolor=FAULT_EDGE, alpha=0.2, linewidth=0, zorder=1)
            panel.entries["machine under a fault"] = Patch(facecolor=FAULT_EDGE, alpha=0.25, linewidth=0)


def _format_caption(job: str, attempts: int, machines: int, step: int) -> str:
    sampling_note = "" if step == 1 else f" (one machine in {step})"
    return (
        f"The {attempts:,} attempts of the task instances of {job} on "
        f"{pluralize(machines, 'machine')}{sampling_note}, in run 0."
    )

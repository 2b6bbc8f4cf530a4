"""Figures of jobs: what they show is what the facts say, inside the column, the same bytes twice, none without data."""

import csv
import io
from collections import defaultdict
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.kernel.measures.tables import read_columns, write_columns
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, Omitted
from feitian_sim.report.figures.drawing.style import COLUMN_IN
from feitian_sim.report.figures.run import FIGURES
from feitian_sim.report.figures.run.completion import estimate_cdf
from feitian_sim.report.figures.run.dag import lay_out_tasks
from feitian_sim.report.figures.run.gantt import assign_lanes, downsample_by_machine
from feitian_sim.report.figures.run.jobs import ShownTask, find_critical_path, find_most_eventful_job, read_tasks
from tests.support.report.synthetic_jobs import BIG, DURATION_S, FAULT_S, WIDE, write_job_results

NAMES = ("resources", "job-queue", "completion", "job-gantt", "job-dag", "quota", "decisions", "service")


@pytest.fixture(scope="module")
def evidence(tmp_path_factory: pytest.TempPathFactory) -> RunData:
    """Results with jobs; one job has two hundred tasks."""
    return RunData(write_job_results(tmp_path_factory.mktemp("jobs"), tasks=200))


@pytest.fixture(scope="module")
def drawings(evidence: RunData) -> dict[str, Drawing]:
    """Every figure of jobs."""
    drawn = {name: FIGURES[name](evidence, COLUMN_IN, True) for name in NAMES}
    return {name: drawing for name, drawing in drawn.items() if isinstance(drawing, Drawing)}


def rows(drawing: Drawing, panel: str) -> dict[str, list[tuple[float, float]]]:
    """What a panel shows, by series."""
    found: dict[str, list[tuple[float, float]]] = defaultdict(list)
    for row in csv.DictReader(io.StringIO(drawing.format_csv())):
        if row["panel"] == panel:
            found[row["series"]].append((float(row["x"]), float(row["y"] or "nan")))
    return found


@pytest.mark.slow
def test_every_figure_of_jobs_is_drawn_and_none_without_data(drawings: dict[str, Drawing], tmp_path: Path) -> None:
    """With facts each is drawn; without facts each says what it lacks."""
    assert tuple(drawings) == NAMES
    empty = write_job_results(tmp_path / "empty", tasks=4)
    for path in (empty / "runs" / "base" / "run=0000" / "facts").glob("fuxi.*"):
        path.unlink()
    for name in NAMES:
        drawn = FIGURES[name](RunData(empty), COLUMN_IN, True)
        assert isinstance(drawn, Omitted), name
        assert "there is no fuxi." in drawn.reason


@pytest.mark.rendered
@pytest.mark.slow
def test_nothing_of_the_job_figures_sticks_out_or_is_covered(drawings: dict[str, Drawing]) -> None:
    """All ink lies on the column, and legends lie beside the axes."""
    for drawing in drawings.values():
        drawing.render_image("png")
        box, (width_in, height_in) = drawing.figure.get_tightbbox(), drawing.figure.get_size_inches()
        assert min(box.x0, box.y0) >= -0.01, drawing.name
        assert box.x1 <= width_in + 0.01, drawing.name
        assert box.y1 <= height_in + 0.01, drawing.name
        legends = [axes.get_legend() for axes in drawing.figure.axes] + list(drawing.figure.legends)
        for legend in (legend.get_window_extent() for legend in legends if legend is not None):
            assert not any(legend.padded(-1).overlaps(axes.get_window_extent()) for axes in drawing.figure.axes)
        assert all(axes.get_ylabel() for axes in drawing.figure.axes)
        assert drawing.figure.axes[-1].get_xlabel()


@pytest.mark.rendered
@pytest.mark.slow
def test_the_same_jobs_give_the_same_bytes(evidence: RunData) -> None:
    """Layouts and orders do not depend on anything but the facts."""
    for name in ("job-gantt", "job-dag"):
        first, second = (FIGURES[name](evidence, COLUMN_IN, True) for _ in range(2))
        assert isinstance(first, Drawing)
        assert isinstance(second, Drawing)
        assert first.render_image("svg") == second.render_image("svg")


@pytest.mark.slow
def test_resources_are_shares_of_what_there_is(drawings: dict[str, Drawing]) -> None:
    """Granted, held and used lie in this order below the capacity; a resource that nobody wants has no panel."""
    shown = rows(drawings["resources"], "memory")
    last = {label: values[-1][1] for label, values in shown.items()}
    assert last["granted"] == pytest.approx(0.97, abs=1e-6)
    assert last["requested"] > last["granted"] > last["held by applications"] > last["used by jobs"]
    assert not rows(drawings["resources"], "storage")


@pytest.mark.slow
def test_requests_beyond_the_machines_are_shown_or_said(drawings: dict[str, Drawing], tmp_path: Path) -> None:
    """Twice what there is fits on the axis; of twenty times as much, the caption says how far it goes."""
    shown = drawings["resources"].axes[0]
    highest = 100 * max(value for _, value in rows(drawings["resources"], "cpu")["requested"])
    assert 150 < highest < shown.get_ylim()[1]
    assert "beyond" not in drawings["resources"].caption
    folder = write_job_results(tmp_path / "jobs", tasks=4)
    path = folder / "runs" / "base" / "run=0000" / "facts" / "fuxi.usage.parquet"
    usage = read_columns(path)
    write_columns(path, usage | {"wanted": usage["capacity"] * 20})
    drawing = FIGURES["resources"](RunData(folder), COLUMN_IN, True)
    assert isinstance(drawing, Drawing)
    assert "2,000 %" in drawing.caption


@pytest.mark.slow
def test_faults_are_shaded_in_every_figure_over_time(drawings: dict[str, Drawing]) -> None:
    """The lost machine is marked, also in the part of the run that the Gantt chart shows."""
    for name in ("resources", "job-queue", "job-gantt", "quota", "decisions", "service"):
        (mark,) = [points for label, points in rows(drawings[name], "marks").items() if label.endswith(" crash")]
        assert mark[0][0] == FAULT_S, name


@pytest.mark.slow
def test_the_partitions_of_a_service_are_what_the_facts_say(drawings: dict[str, Drawing]) -> None:
    """A partition that was placed has not moved."""
    partitions = rows(drawings["service"], "partitions")
    assert partitions["served"][-1][1] == 2
    assert min(count for at_s, count in partitions["served"] if FAULT_S <= at_s < FAULT_S + 21) == 1
    assert partitions["moves so far"][-1] == (DURATION_S, 1)
    assert "splits so far" not in partitions


def test_the_space_of_objects_is_what_the_facts_say(evidence: RunData) -> None:
    drawing = FIGURES["objects"](evidence, COLUMN_IN, True)
    assert isinstance(drawing, Drawing)
    space = rows(drawing, "space")
    assert space["stored"][-1][1] == 2 * space["of live objects"][-1][1]


def test_a_queue_without_any_job_is_no_figure(tmp_path: Path) -> None:
    """As where only services run."""
    folder = write_job_results(tmp_path / "none", tasks=4)
    path = folder / "runs" / "base" / "run=0000" / "facts" / "fuxi.queue.parquet"
    queue = read_columns(path)
    write_columns(path, {name: values if name == "time_s" else np.zeros_like(values) for name, values in queue.items()})
    assert isinstance(FIGURES["job-queue"](RunData(folder), COLUMN_IN, True), Omitted)


def test_the_gantt_chart_marks_what_went_wrong(evidence: RunData, drawings: dict[str, Drawing]) -> None:
    """The most eventful job is shown with every one of its attempts."""
    assert find_most_eventful_job(evidence.runs[0]) == BIG
    shown = rows(drawings["job-gantt"], "machines")
    counts = {label: len(values) for label, values in shown.items()}
    assert counts == {
        "map": 34, "reduce": 8, "retry starts": 3, "backup starts": 1, "failed": 1, "killed": 3,
    }  # fmt: skip


def test_what_had_not_ended_is_drawn_to_the_end_of_the_run(tmp_path: Path) -> None:
    """An attempt that ran has an open end; a task that was never done is the longest."""
    folder = write_job_results(tmp_path / "open", tasks=4)
    facts = folder / "runs" / "base" / "run=0000" / "facts"
    ended = read_columns(facts / "fuxi.instance_ended.parquet")
    one = {name: column[ended["job"] == BIG][:1] for name, column in ended.items() if name not in ("ok", "reason")}
    write_columns(facts / "fuxi.instance_open.parquet", one | {"time_s": np.array([DURATION_S])})
    drawn = FIGURES["job-gantt"](RunData(folder), COLUMN_IN, True)
    assert isinstance(drawn, Drawing)
    assert [x for x, _ in rows(drawn, "machines")["had not ended"]] == [DURATION_S]
    (facts / "fuxi.task_ended.parquet").unlink()
    graph = FIGURES["job-dag"](RunData(folder), COLUMN_IN, True)
    assert isinstance(graph, Drawing)
    assert "0 s in all" not in graph.caption


def test_jobs_that_had_not_ended_leave_the_curve_below_all() -> None:
    """Two ended after 1 s and 3 s; of the others one had lasted for 2 s and one for 4 s (Kaplan-Meier)."""
    x, share = estimate_cdf(np.array([3.0, 1.0]), np.array([2.0, 4.0]))
    assert x.tolist() == [1, 1, 2, 3, 4]
    assert share.tolist() == pytest.approx([0, 1 / 4, 1 / 4, 5 / 8, 5 / 8])


def test_what_runs_at_the_same_time_on_a_machine_lies_in_rows_of_its_own() -> None:
    """As few rows as there can be, machine by machine in natural order."""
    machines = ["r0/m10", "r0/m2", "r0/m2", "r0/m2"]
    started, ended = np.array([0.0, 0.0, 1.0, 5.0]), np.array([9.0, 4.0, 6.0, 7.0])
    found, starts = assign_lanes(machines, started, ended)
    assert found.tolist() == [2, 0, 1, 0]
    assert starts == [("r0/m2", 0, 2), ("r0/m10", 2, 1)]


def test_the_graph_shows_every_task_right_of_what_it_waits_for(evidence: RunData, drawings: dict[str, Drawing]) -> None:
    """Two hundred tasks, no two at one place, each deeper than its parents."""
    tasks = read_tasks(evidence.runs[0], WIDE)
    places = lay_out_tasks(tasks)
    assert len(places) == len(set(places.values())) == 200
    assert all(places[other][0] < places[name][0] for name, task in tasks.items() for other in task.after)
    shown = rows(drawings["job-dag"], "tasks")
    assert sum(map(len, shown.values())) == 200
    assert len(shown["on the critical path"]) > 5


def test_layers_are_ordered_so_that_parallel_chains_do_not_cross() -> None:
    """Chains given in a bad order are straightened."""
    tasks = {f"a{index}": ShownTask(f"a{index}", 1, (), 0, 1) for index in range(4)}
    tasks |= {f"b{index}": ShownTask(f"b{index}", 1, (f"a{3 - index}",), 1, 2) for index in range(4)}
    places = lay_out_tasks(tasks)
    assert all(places[f"b{index}"][1] == places[f"a{3 - index}"][1] for index in range(4))


def test_the_critical_path_is_the_longest_chain() -> None:
    """By time, not by number of tasks."""
    after = {"a": (), "b": ("a",), "c": ("b",), "d": ("a",)}
    assert find_critical_path(after, {"a": 1.0, "b": 1.0, "c": 1.0, "d": 9.0}) == (10.0, ["a", "d"])


def test_slowdown_is_over_the_critical_path_of_the_job(drawings: dict[str, Drawing]) -> None:
    """A fourth of the jobs took their critical path and no more, a fourth took four times that."""
    shown = rows(drawings["completion"], "slowdown")["all 62 jobs"]
    assert {round(x, 6) for x, _ in shown} == {1.0, 2.0, 3.0, 4.0}
    assert max(y for x, y in shown if x < 1.5) == pytest.approx(0.25, abs=0.02)


def test_jobs_that_hardly_wait_have_an_axis_that_can_be_read(tmp_path: Path) -> None:
    """Their slowdowns differ by less than a thousandth."""
    facts = write_job_results(tmp_path) / "runs" / "base" / "run=0000" / "facts"
    ended = RunData(tmp_path).runs[0].columns("fuxi.app_ended")
    critical_s = ended["ran_s"] * np.linspace(0.9995, 1, len(ended["ran_s"]))
    critical = {"time_s": ended["time_s"], "job": ended["app"], "critical_s": critical_s}
    write_columns(facts / "fuxi.job_ended.parquet", critical)
    drawing = FIGURES["completion"](RunData(tmp_path), COLUMN_IN, True)
    assert isinstance(drawing, Drawing)
    low, high = drawing.axes[1].get_xlim()
    assert low == 0
    assert 1 < high < 1.1


def test_completion_and_decisions_show_the_facts(drawings: dict[str, Drawing]) -> None:
    """All jobs that finished; mean latency of the decisions; rates over the whole run."""
    completed = rows(drawings["completion"], "completion")
    assert completed["all 62 jobs"][-1] == (700.0, 1.0)
    latencies = rows(drawings["decisions"], "latency")
    assert all(value == pytest.approx(0.00095) for _, value in latencies["mean"])
    assert max(x for x, _ in rows(drawings["decisions"], "rate")["decisions"]) == DURATION_S


def test_of_too_many_attempts_some_machines_are_shown():
    """Every n-th machine in the order of the figure, whole."""
    attempts = {"machine": np.array([f"m{index % 10}" for index in range(40)]), "started_s": np.arange(40.0)}
    assert downsample_by_machine(attempts, 40) == (attempts, 1)
    shown, step = downsample_by_machine(attempts, 15)
    assert step == 3
    assert sorted(set(shown["machine"].tolist())) == ["m0", "m3", "m6", "m9"]
    assert len(shown["machine"]) == len(shown["started_s"]) == 16

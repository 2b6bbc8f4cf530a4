"""Every load of every system has the same figures, and ``recovery`` shows the recorded periods."""

from __future__ import annotations

import numpy as np
import pytest

import feitian_sim
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.incident import Effect, Timeline, Trigger, divide
from feitian_sim.report.figures.drawing.builder import FigureBuilder
from feitian_sim.report.figures.drawing.time_axis import draw_marks
from feitian_sim.report.figures.drawing.units import Scale

_KILL = {"kind": "process-kill", "restart_after": "2s", "target": {"leader": "nuwa.server"}}
GROUP = {
    "name": "group",
    "duration": "12s",
    "cluster": {"racks": 3, "machines_per_rack": 1},
    "nuwa": {"servers": 3},
    "load": [{"kind": "nuwa", "name": "puts", "ratios": {"put": 1}, "arrival": {"kind": "poisson", "rate": "30/s"}}],
    "faults": [_KILL | {"at": "4s"}, _KILL | {"at": "8s"}],
}


@pytest.fixture(scope="module")
def group(tmp_path_factory):
    return feitian_sim.run(GROUP, output=tmp_path_factory.mktemp("group"), jobs=1)


def _list_bars(drawing, label):
    return [row[6:] for row in drawing.rows if row[0] == "states" and row[1] == label]


@pytest.mark.parametrize("name", ["throughput", "recovery"])
def test_the_area_under_a_curve_of_answers_is_their_number(group, name):
    operations = group.table("nuwa.operation")
    is_answer = operations["owner"].str.startswith("puts-") & (operations["error"] == "")
    x, y = np.array([(row[2], row[4]) for row in group.plot(name, baseline=False).rows if row[0] == "puts"]).T
    assert np.diff(x) @ y[:-1] == pytest.approx(is_answer.sum())
    assert is_answer.sum() > 200


@pytest.mark.parametrize("name", ["latency", "latency-cdf"])
def test_a_load_of_any_system_has_its_latency(group, name):
    assert {row[0] for row in group.plot(name).rows} - {"marks"} == {"puts"}


def test_two_failovers_are_two_bars_and_two_marks(group):
    drawing = group.plot("recovery")
    bars = [bar for bar in _list_bars(drawing, "Nuwa: no leader") if bar[0] >= 4]
    assert [start_s for start_s, _ in bars] == [4, 8]
    assert all(0 < end_s - start_s < 4 for start_s, end_s in bars)
    marks = [(row[1], row[2]) for row in drawing.rows if row[0] == "marks" and row[2] >= 4]
    assert marks == [("process-kill", 4), ("process-kill", 8), *(("cut", end_s) for _, end_s in bars)]


def test_two_short_repairs_are_two_short_bars(tmp_path):
    scenario = {
        "name": "two-disks",
        "duration": "2h",
        "cluster": {"racks": 6, "machines_per_rack": 1, "machine": {"disks": 2}},
        "pangu": {"model": "batched", "dataset": {"bytes": "2GB"}},
        "faults": [
            {"kind": "disk-fail", "at": "1m", "target": {"disk": "r5/m0/d1"}},
            {"kind": "disk-fail", "at": "1h", "target": {"disk": "r4/m0/d1"}},
        ],
    }
    results = feitian_sim.run(scenario, output=tmp_path, jobs=1)
    drawing = results.plot("recovery")
    start_s, end_s = np.array(_list_bars(drawing, "Pangu: repair")).T
    assert start_s == pytest.approx([60, 3600], abs=1)
    assert np.sum(end_s - start_s) == pytest.approx(results.metrics["pangu.restore_after_detection_s"])
    assert {row[0] for row in drawing.rows} == {"states", "redundancy", "repair", "marks"}


def test_a_lone_job_has_a_gantt_chart_and_no_distribution(tmp_path):
    job = {"name": "one", "tasks": {"work": {"instances": 2, "time": "3s", "resources": {"cpu": 1}}}}
    scenario = {
        "name": "job",
        "duration": "20s",
        "cluster": {"racks": 2, "machines_per_rack": 2},
        "fuxi": {"model": "batched"},
        "load": [{"kind": "fuxi-jobs", "clients": 1, "limit": 1, "jobs": [job]}],
    }
    results = feitian_sim.run(scenario, output=tmp_path, jobs=1)
    assert results.plot("job-gantt").rows
    for name in ("throughput", "latency", "latency-cdf", "completion"):
        with pytest.raises(ScenarioError, match=r"several requests|single job"):
            results.plot(name)


@pytest.mark.parametrize(("count", "shades", "lines"), [(2, 2, 2), (300, 0, 1)])
def test_hundreds_of_faults_are_one_row_of_ticks(count, shades, lines):
    triggers = tuple(
        Trigger(name="", effect=Effect.FAULT, kind="crash", text="", start_s=2.0 * number, end_s=2.0 * number + 1)
        for number in range(1, count + 1)
    )
    duration_s = 2.0 * count + 2
    builder = FigureBuilder([1.0])
    axes = builder.panel("a", Scale(1.0, "s"), Scale(1.0, ""), "a").axes
    draw_marks(builder, Timeline(triggers=triggers, segments=divide(triggers, (), 0.0, duration_s)), 0.0, duration_s)
    assert (len(axes.patches), len(axes.lines)) == (shades, lines)


@pytest.mark.parametrize("kinds", [("crash", "slow", "delay"), ("crash", "crash", "crash")])
def test_faults_that_overlap_are_bars_in_rows_of_their_own(kinds):
    windows_s = [(1.0, 5.0), (2.0, 5.0), (3.0, 4.0)]
    triggers = tuple(
        Trigger(name=str(number), effect=Effect.FAULT, kind=kind, text="", start_s=start_s, end_s=end_s)
        for number, (kind, (start_s, end_s)) in enumerate(zip(kinds, windows_s, strict=True), start=1)
    )
    builder = FigureBuilder([1.0])
    axes = builder.panel("a", Scale(1.0, "s"), Scale(1.0, ""), "a").axes
    draw_marks(builder, Timeline(triggers=triggers, segments=divide(triggers, (), 0.0, 6.0)), 0.0, 6.0)
    bars = [line for line in axes.lines if not line.get_clip_on()]
    assert [tuple(bar.get_xdata()) for bar in bars] == windows_s
    assert len({bar.get_transform().transform((0, 1))[1] for bar in bars}) == len(bars)
    assert len({bar.get_color() for bar in bars}) == len(set(kinds))
    assert not axes.patches

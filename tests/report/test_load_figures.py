"""Every load of every system has the same figures, and ``recovery`` shows the recorded periods."""

import numpy as np
import pytest

import feitian_sim
from feitian_sim.kernel import ScenarioError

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


@pytest.mark.slow
@pytest.mark.parametrize("name", ["throughput", "recovery"])
def test_the_area_under_a_curve_of_answers_is_their_number(group, name):
    operations = group.table("nuwa.operation")
    is_answer = operations["owner"].str.startswith("puts-") & (operations["error"] == "")
    x, y = np.array([(row[2], row[4]) for row in group.plot(name, baseline=False).rows if row[0] == "puts"]).T
    assert np.diff(x) @ y[:-1] == pytest.approx(is_answer.sum())
    assert is_answer.sum() > 200


@pytest.mark.slow
@pytest.mark.parametrize("name", ["latency", "latency-cdf"])
def test_a_load_of_any_system_has_its_latency(group, name):
    assert {row[0] for row in group.plot(name).rows} - {"marks"} == {"puts"}


def test_two_failovers_are_two_bars_and_two_marks(group):
    drawing = group.plot("recovery")
    bars = [bar for bar in _list_bars(drawing, "Nuwa: no leader") if bar[0] >= 4]
    assert [start_s for start_s, _ in bars] == [4, 8]
    assert all(0 < end_s - start_s < 4 for start_s, end_s in bars)
    marks = [row for row in drawing.rows if row[0] == "marks"]
    assert [row[6:] for row in marks] == [(4, 6), (8, 10)]
    assert all(row[1].endswith(" killed") for row in marks)
    assert [panel.name for panel in drawing.time_plot.panels] == ["puts", "latency of puts"]


@pytest.mark.slow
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
    # The bins are a minute wide, but no traffic is drawn after the last repair, and no byte is lost.
    x, y = np.array([(row[2], row[4]) for row in drawing.rows if row[0] == "repair"]).T
    assert x[np.flatnonzero(y)[-1] + 1] == pytest.approx(end_s[-1])
    assert np.diff(x) @ y[:-1] == pytest.approx(
        results.table("hardware.transferred").query("purpose == 'repair'")["bytes"].max()
    )


@pytest.mark.slow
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

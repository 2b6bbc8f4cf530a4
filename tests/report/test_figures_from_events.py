"""The figures of a run follow its events, whatever its sampling interval, and its page leads with what it calls."""

import numpy as np
import pytest

import feitian_sim
from feitian_sim.experiments.answer.triggers import name_role_fault
from feitian_sim.kernel.measures.incident import Effect, Period, Timeline
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.build import build_report
from feitian_sim.report.data.curves import build_curves, read_run, trace_repair
from feitian_sim.report.data.redundancy_levels import RedundancyLevels, trace_redundancy
from feitian_sim.report.data.series import hold_latest
from feitian_sim.report.data.stored_run import StoredRun
from feitian_sim.report.figures.drawing.builder import FigureBuilder
from feitian_sim.report.figures.drawing.spans import add_strips, list_strips
from feitian_sim.report.figures.drawing.time_axis import draw_time_axis
from feitian_sim.report.figures.drawing.units import Scale
from feitian_sim.report.figures.run.jobs import find_most_eventful_job, read_all_attempts

CLUSTER = {"racks": 4, "machines_per_rack": 2, "machine": {"cores": 4, "disks": 2, "nic": "10Gbit/s"}}
JOB = {"name": "one", "tasks": {"work": {"instances": 12, "time": "20s", "resources": {"cpu": 2}}}}
JOBS = {"kind": "fuxi-jobs", "name": "etl", "clients": 1, "limit": 1, "jobs": [JOB]}


def _run(folder, **scenario):
    return feitian_sim.run({"name": "events", "cluster": CLUSTER, **scenario}, output=folder, jobs=1)


def _read_line(drawing, panel_name, label):
    (panel,) = (panel for panel in drawing.time_plot.panels if panel.name == panel_name)
    return next(line.series for line in panel.lines if line.label == label)


def test_a_state_that_lasts_to_the_end_keeps_its_bar():
    class Span:
        duration_s = 100.0
        warmup_s = 0.0

    periods = (
        Period(system="pangu", state="chunks degraded", effect=Effect.AT_RISK, start_s=40.0, end_s=None),
        Period(system="nuwa", state="no leader", effect=Effect.LEADERLESS, start_s=40.0, end_s=41.0),
    )
    timeline = Timeline(periods=periods)
    builder = FigureBuilder([1.0], 3.3)
    panel = add_strips(builder, Scale(1.0, "s"), list_strips(timeline, 100.0))
    draw_time_axis(builder, Span(), timeline)
    bars = [(row[1], row[2], row[7]) for row in builder.finish("recovery", "Recovery", "").rows]
    assert bars == [("Pangu: chunks degraded", 40.0, 100.0), ("Nuwa: no leader", 40.0, 41.0)]
    assert panel.axes.get_xlim()[1] == 100.0


def test_a_thinned_curve_keeps_its_peak_its_plateau_and_its_fall():
    times_s = np.concatenate([[0.0, 64.0], np.linspace(5000, 5010, 20_000), [7200.0]])
    chunks = np.concatenate([[0, 20_000], np.arange(20_000)[::-1], [0]]).astype(np.float64)
    thinned = RedundancyLevels(times_s, {1: chunks}).thin()
    assert len(thinned.times_s) < 1000
    assert hold_latest(thinned.times_s, thinned.total, np.array([63.9, 64, 4999, 5010])).tolist() == [
        0,
        20_000,
        20_000,
        0,
    ]
    assert hold_latest(thinned.times_s, thinned.total, times_s) == pytest.approx(chunks, abs=100)


@pytest.mark.parametrize(
    ("kind", "role", "count", "name"),
    [
        ("machine-crash", "RDS primary", 1, "RDS primary crashes"),
        ("machine-crash", "RDS primary", 2, "2 RDS primaries crash"),
        ("process-kill", "RDS standby", 2, "2 RDS standbys killed"),
        ("disk-slow", "Nuwa leader", 2, "Nuwa leader: disk slow"),
    ],
)
def test_names_of_faults_on_roles(kind, role, count, name):
    assert name_role_fault(kind, role, count) == name


@pytest.mark.slow
def test_degraded_chunks_fall_with_each_repair(tmp_path):
    results = _run(
        tmp_path,
        duration="200s",
        sample_every="50s",
        pangu={"heartbeat": {"timeout": "20s"}, "dataset": {"bytes": "5GB"}},
        faults=[{"kind": "machine-loss", "at": "64s", "target": {"machine": "r3/m1"}}],
    )
    repairs = results.table("pangu.repair")
    repaired_s = np.sort(repairs["time_s"].to_numpy())
    at_s = np.arange(0.013, 200, 0.1)
    # A replica is on its disk a moment before the master records the repair.
    at_least, at_most = (
        (at_s >= 64) * (len(repaired_s) - np.searchsorted(repaired_s, at_s + lead_s)) for lead_s in (0.1, 0.0)
    )
    (console,) = (plot for plot in build_curves(StoredRun(results.directory)) if plot.title == "Chunks degraded")
    lines = [_read_line(results.plot(name), "redundancy", "1 replica missing") for name in ("recovery", "redundancy")]
    for times_s, chunks in [(console.times_s, console.values["1 missing"]), *((line.x, line.y) for line in lines)]:
        drawn = hold_latest(times_s, chunks, at_s)
        assert np.all((at_least <= drawn) & (drawn <= at_most))
    traffic = _read_line(results.plot("recovery"), "repair", "repair")
    assert np.diff(traffic.x) @ traffic.y[:-1] == pytest.approx(repairs["size_bytes"].sum())
    assert np.count_nonzero(traffic.y) >= 10
    assert traffic.active_until == pytest.approx(repaired_s[-1], abs=0.1)


@pytest.mark.slow
@pytest.mark.parametrize("redundancy", ["replicas-3", "rs-2-1"])
def test_rare_samples_give_the_curves_of_fine_samples(tmp_path, redundancy):
    scenario = {
        "duration": "40s",
        "pangu": {"heartbeat": {"timeout": "10s"}, "dataset": {"bytes": "2GB"}, "redundancy": redundancy},
        "load": [{"kind": "write", "clients": 1, "think": "2s", "file_size": "8MiB"}],
        "faults": [
            {"kind": "machine-crash", "at": "3.03s", "duration": "4s", "target": {"machine": "r2/m1"}},
            {"kind": "machine-loss", "at": "5.03s", "target": {"machine": "r3/m1"}},
            {
                "kind": "disk-slow",
                "at": "15.53s",
                "duration": "3s",
                "factor": 20,
                "target": {"rack": "r3", "mode": "all"},
            },
            {"kind": "disk-fail", "at": "30.03s", "target": {"disk": "r1/m1/d0"}},
        ],
    }
    rare, fine = (_run(tmp_path / every, sample_every=every, **scenario).tables(0) for every in ("40s", "100ms"))
    levels = trace_redundancy(rare)
    samples = fine.columns("pangu.redundancy")
    assert levels.chunks
    for missing in range(1, samples["missing"].max() + 1):
        own = samples["missing"] == missing
        drawn = hold_latest(levels.times_s, levels.chunks.get(missing, 0 * levels.times_s), samples["time_s"][own])
        assert drawn.tolist() == samples["chunks"][own].tolist()
    traffic, fine_traffic = trace_repair(rare), trace_repair(fine)
    totals = [np.append(0, np.cumsum(np.diff(line.x) * line.y[:-1])) for line in (traffic, fine_traffic)]
    assert totals[0][-1] > 0
    assert totals[0] == pytest.approx(np.interp(traffic.x, fine_traffic.x, totals[1]), abs=0.03 * totals[0][-1])


@pytest.mark.slow
def test_the_reads_of_a_job_are_no_attempts_of_a_workload(tmp_path):
    scan = {"name": "scan", "tasks": {"scan": {"input": {"bytes": "1GiB"}, "time": "1s"}}}
    results = _run(
        tmp_path,
        duration="40s",
        pangu={"dataset": {"bytes": "1GB", "file_size": "256MiB"}},
        fuxi={},
        load=[
            {"kind": "read", "name": "readers", "read_size": "4MiB", "arrival": {"kind": "constant", "rate": "4/s"}},
            JOBS | {"start": "5s", "jobs": [scan]},
        ],
        faults=[{"kind": "machine-crash", "at": "20s", "target": {"machine": "r3/m1"}}],
    )
    attempts, goodput = (_read_line(results.plot("goodput"), "Pangu", label) for label in ("attempts", "goodput"))
    assert attempts.y[attempts.x < 19].tolist() == goodput.y[goodput.x < 19].tolist()
    # The job has ended before the crash, so all retries are those of the readers.
    retries = results.table("kuafu.service_totals").query("service == 'pangu'")["retries"].max()
    assert np.diff(attempts.x) @ (attempts.y - goodput.y)[:-1] == pytest.approx(retries)
    assert retries > 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "fault"),
    [
        ("explicit", {"kind": "machine-crash", "target": {"machine": "r3/m1"}}),
        ("batched", {"kind": "machine-crash", "target": {"machine": "r3/m1"}}),
        ("explicit", {"kind": "process-kill", "target": {"machine": "r3/m1", "role": "fuxi.worker"}}),
    ],
)
def test_a_gantt_bar_ends_when_its_machine_or_its_worker_dies(tmp_path, model, fault):
    # Without its Tubo, the death of a worker is reported late.
    no_tubo = {"kind": "process-pause", "at": "9s", "duration": "5s", "target": {"machine": "r3/m1", "role": "fuxi.tubo"}}
    faults = [fault | {"at": "10s"}, *([no_tubo] if fault["kind"] == "process-kill" else [])]
    run = _run(tmp_path, duration="80s", fuxi={"model": model}, load=[JOBS], faults=faults).tables(0)
    attempts = read_all_attempts(run, find_most_eventful_job(run))
    is_hit = (attempts["machine"] == "r3/m1") & (attempts["started_s"] < 10)
    assert set(attempts["time_s"][is_hit].tolist()) == {10.0}


@pytest.mark.slow
def test_the_page_of_a_job_leads_with_its_gantt_chart(tmp_path):
    fault = {"kind": "machine-slow", "at": "5s", "factor": 2, "target": {"machine": "r1/m1"}}
    results = _run(tmp_path, duration="60s", fuxi={"model": "batched"}, load=[JOBS], faults=[fault])
    gallery = build_report(results.directory).draw(None)
    assert gallery.drawings[0].name == "job-gantt"
    assert "recovery" in gallery.omitted


@pytest.mark.slow
def test_the_page_of_a_database_leads_with_the_database(tmp_path):
    results = _run(
        tmp_path,
        duration="60s",
        cluster={"racks": 4, "machines_per_rack": 2, "machine": {"cores": 32, "memory": "128GiB"}},
        pangu={},
        fuxi={},
        ecs={},
        rds={"databases": [{"name": "shop", "dataset": {"kind": "records"}}]},
        load=[{"kind": "rds-oltp", "database": "shop", "weights": {"insert_record": 1}, "clients": 1, "think": "1s"}],
        faults=[{"kind": "machine-crash", "at": "20s", "target": {"role": "rds.primary"}}],
    )
    assert build_report(results.directory).tiles[0].group.startswith("RDS")
    plot = results.plot("recovery").time_plot
    assert results.table("pangu.at_risk")["groups"].max() > 0
    assert not {"redundancy", "repair"} & {panel.name for panel in plot.panels}
    assert "RDS primary crashes" in {span.label for span in plot.spans}


@pytest.mark.slow
def test_a_fault_on_a_leader_is_named_by_its_role(tmp_path):
    results = _run(
        tmp_path,
        duration="10s",
        nuwa={},
        faults=[{"kind": "process-kill", "at": "5s", "target": {"leader": "nuwa.server"}}],
    )
    assert "Nuwa leader killed" in {row[1] for row in results.plot("recovery").rows}


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_bytes_before_a_fault_are_those_of_a_run_that_ends_there(tmp_path, model):
    """The requests take several seconds, and the fault is between two samples."""
    scenario = {
        "sample_every": "10s",
        "pangu": {"model": model, "dataset": {"bytes": "2GiB", "file_size": "256MiB"}},
        "load": [{"kind": "read", "name": "readers", "read_size": "256MiB", "clients": 4}],
    }
    fault = {"kind": "disk-slow", "at": "13.3s", "factor": 50, "target": {"role": "pangu.chunkserver", "mode": "all"}}
    moved_bytes = []
    for own in ({"duration": "13.3s"}, {"duration": "30s", "faults": [fault]}):
        rate = _read_line(_run(tmp_path, **scenario, **own).plot("throughput"), "readers", "run")
        moved_bytes.append(np.diff(np.minimum(rate.x, 13.3)) @ rate.y[:-1])
    assert moved_bytes[1] == pytest.approx(moved_bytes[0], rel=0.01)


@pytest.mark.slow
def test_the_repair_queue_does_not_rise_before_the_fault(tmp_path):
    results = _run(
        tmp_path,
        duration="10m",
        pangu={"dataset": {"bytes": "1GiB"}, "repair": {"delay": "0s"}},
        faults=[{"kind": "disk-fail", "at": "101.3s", "target": {"machine": "r1/m1", "mode": "all"}}],
    )
    backlog = _read_line(results.plot("repair"), "backlog", "replicas to restore")
    assert 101.3 <= backlog.x[backlog.y > 0][0] < 105


def test_the_death_of_a_worker_does_not_end_the_bar_of_another_task():
    """Instance 0 of two tasks runs on one machine. Only the worker of the task with the number 1 dies."""
    attempt = {"time_s": 20.0, "job": "two", "instance": 0, "attempt": 1, "machine": "r0/m0", "started_s": 2.0}
    facts = {
        "fuxi.task_planned": [{"app": "two", "number": 0, "task": "left"}, {"app": "two", "number": 1, "task": "right"}],
        "fuxi.instance_open": [attempt | {"task": task, "backup": False} for task in ("left", "right")],
        "fuxi.work_interrupted": [{"time_s": 10.0, "machine": "r0/m0", "app": "two", "piece": "1/0/1"}],
    }
    columns = {kind: {name: np.array([row[name] for row in own]) for name in own[0]} for kind, own in facts.items()}
    attempts = read_all_attempts(Tables(lambda kind: columns.get(kind, {}), duration_s=20.0), "two")
    assert dict(zip(attempts["task"], attempts["time_s"], strict=True)) == {"left": 20.0, "right": 10.0}


@pytest.mark.slow
@pytest.mark.parametrize("has_dataset", [False, True])
def test_the_recovery_of_a_study_has_the_panels_of_pangu_only_if_it_is_about_pangu(tmp_path, has_dataset):
    """The job writes its output to Pangu, so chunks are degraded in any case. Only a variant has the dataset."""
    task = {"instances": 8, "time": "1s", "resources": {"cpu": 1}, "output": {"to": "pangu", "bytes": "1MiB"}}
    scenario = {
        "name": "study",
        "duration": "30s",
        "cluster": CLUSTER,
        "pangu": {},
        "fuxi": {},
        "load": [JOBS | {"jobs": [{"name": "one", "tasks": {"work": task}}]}],
        "faults": [{"kind": "rack-power-loss", "at": "20s", "target": {"rack": "r3"}}],
    }
    axes = {"pangu.dataset.bytes": ["64MiB", "128MiB"]} if has_dataset else {"pangu.repair.rate": ["5MB/s", "10MB/s"]}
    table = feitian_sim.sweep(scenario, axes, output=tmp_path, jobs=1)
    rows = feitian_sim.load(table.attrs["directory"]).plot("recovery").data()
    assert rows["series"].str.contains("chunks degraded").any()
    assert ("chunks" in set(rows["panel"])) == has_dataset


@pytest.mark.slow
def test_the_input_of_a_job_before_a_fault_is_that_of_a_run_that_ends_there(tmp_path):
    task = {"input": {"files": "/dataset/*", "split": "256MiB"}, "rate": "20MB/s", "resources": {"cpu": 1}}
    scenario = {
        "sample_every": "2s",
        "pangu": {"dataset": {"bytes": "1GiB", "file_size": "256MiB"}},
        "fuxi": {},
        "load": [JOBS | {"jobs": [{"name": "one", "tasks": {"scan": task}}]}],
    }
    fault = {"kind": "disk-slow", "at": "2.8s", "factor": 50, "target": {"role": "pangu.chunkserver", "mode": "all"}}
    moved_bytes = []
    for own in ({"duration": "2.8s"}, {"duration": "6s", "faults": [fault]}):
        rate = read_run(_run(tmp_path, **scenario, **own).run_folders[0]).job_rates["input"]
        moved_bytes.append(np.diff(np.minimum(rate.x, 2.8)) @ rate.y[:-1])
    assert moved_bytes[1] == pytest.approx(moved_bytes[0], rel=0.01)
    assert moved_bytes[0] > 0

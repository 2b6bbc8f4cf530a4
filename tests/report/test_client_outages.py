"""Outages in the Summary and the figures are those that clients saw, and a figure's data says what it leaves out."""

import io
from dataclasses import replace

import numpy as np
import pandas as pd
import pytest
from ruamel.yaml import YAML

import feitian_sim
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.report.data.series import Activity, Series, confine_rates, downsample_series
from feitian_sim.report.figures.drawing.time_plot import SpanKind
from tests.support.report.curves import create_requests

TABLES = """
name: tables
duration: 90s
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 1}}
nuwa: {servers: 3, first_leader: {rack: r2}}
pangu:
  first_leader: {rack: r2}
  dataset: {bytes: 64MiB, file_size: 16MiB}
  client: {call_deadline: 3s, data_deadline: 75s}
  log_file: {slow_after: 60s}
kuafu: {keepalive: 60s}
fuxi: {first_leader: {rack: r2}}
ots: {workers: 2, tables: [{name: usertable, records: 2000, partitions: 1}], client: {deadline: 2m}}
load: [{kind: ycsb, name: rows, workload: a, requestdistribution: uniform, arrival: {kind: poisson, rate: 4/s}}]
faults: [{kind: machine-crash, at: 15s, target: {machine: r0/m1}}]
"""
JOB = """
name: gantt
duration: 70s
cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 4}}
fuxi: {}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    start: 5s
    jobs: [{name: scan, tasks: {map: {instances: 48, time: 10s, resources: {cpu: 1, memory: 1GiB}}}}]
faults: [{kind: process-launch-fail, at: 1s, target: {machine: r1/m1}}]
"""
READS = """
name: reads
duration: 40s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 2}, clients: {machines: 1}}
nuwa: {servers: 3}
pangu: {dataset: {bytes: 4GB}}
load: [{kind: read, name: readers, read_size: 64KiB, arrival: {kind: poisson, rate: 150/s}, stop: 35s}]
faults:
  - {kind: disk-slow, at: 20s, duration: 5s, factor: 3, target: {disk: r0/m0/d0}}
  - {kind: disk-slow, at: 22s, duration: 5s, factor: 3, target: {disk: r1/m0/d0}}
  - {kind: disk-fail, at: 10s, target: {disk: r2/m0/d0}}
"""


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return lambda text: feitian_sim.run(YAML(typ="safe").load(text))


def create_mixed_requests(start_s, end_s, ops, failed=False, fault_s=None):
    failed = np.broadcast_to(failed, len(ops))
    requests = create_requests(np.array(start_s, float), np.array(end_s, float), duration_s=100, failed=failed)
    facts = {} if fault_s is None else {"faults.started": {"time_s": np.array([fault_s])}}
    tables = Tables(lambda kind: facts.get(kind, {}), duration_s=100)
    return replace(requests, tables=tables, labels={**requests.labels, "op": np.array(ops, dtype=object)})


def measure_pauses_s(requests):
    return {op: pause.length_s for op, pause in requests.find_pauses(np.ones_like(requests.failed)).items()}


def test_reads_do_not_end_a_stall_of_updates():
    requests = create_mixed_requests([0, 0, 20, 40, 10], [1, 1, 21, 41, 70], ["read", "update", "read", "read", "update"])
    assert measure_pauses_s(requests) == {"read": 1, "update": 60}
    assert requests.measure_longest_pause_s() == 60


@pytest.mark.parametrize(("fault_s", "pause_s"), [(None, 1), (30, 1), (2, 7)])
def test_start_up_lasts_until_the_first_success_or_fault(fault_s, pause_s):
    assert measure_pauses_s(create_mixed_requests([0, 20], [9, 21], ["read"] * 2, fault_s=fault_s)) == {"read": pause_s}


def test_dropped_arrivals_stall_each_operation():
    start_s = [0, 0, 10, 11, 12, 13, 50, 50]
    ops = ["get", "put", "", "", "", "", "get", "put"]
    requests = create_mixed_requests(start_s, start_s, ops, failed=[not op for op in ops])
    assert measure_pauses_s(requests) == {"get": 39, "put": 39}


def test_a_histogram_with_answers_and_failures_is_no_stall():
    end_s = np.array([5, 5, 15, 25, 35.0])
    requests = create_mixed_requests(end_s - 0.1, end_s, ["read"] * 5, failed=[False, True, False, True, False])
    assert measure_pauses_s(replace(requests, spread_s=np.full(5, 5.0))) == {"read": 10}


def test_a_rate_is_confined_to_its_workload_and_keeps_its_area_and_outages():
    steps = Series(np.arange(0, 81, 10.0), np.array([0, 2, 4, 0, 4, 4, 1, 0, 0.0]))
    confined = confine_rates(steps, Activity(start_s=0, started_up_s=15, end_s=62.5, first_trigger_s=30))
    assert confined.x.tolist() == [15, 20, 30, 40, 50, 62.5]
    assert confined.y.tolist() == [4, 4, 0, 4, 4, 4]


def test_a_downsampled_curve_says_so():
    assert "of 5,000 points" in downsample_series(np.arange(5000.0), np.arange(5000.0)).selection
    assert not downsample_series(np.arange(50.0), np.arange(50.0)).selection


@pytest.mark.slow
def test_the_summary_and_the_figure_show_a_stall_of_all_updates(run):
    results = run(TABLES)
    gaps_s = (
        results.requests.query("outcome == 'succeeded'")
        .groupby("operation")
        .end_s.agg(lambda ends: ends.sort_values().diff().max())
    )
    assert gaps_s["update"] > 10 * gaps_s["read"]
    (row,) = (line for line in results.answer.splitlines() if "without a success: update" in line)
    assert float(row.split()[-2]) == pytest.approx(gaps_s["update"], rel=0.1)
    plot = results.plot("recovery").time_plot
    (strip,) = (span for span in plot.spans if "stall" in span.label)
    assert strip.label == "rows: longest stall of update"
    assert strip.end_s - strip.start_s == pytest.approx(gaps_s["update"], rel=0.1)


@pytest.mark.slow
def test_a_machine_whose_launches_fail_has_a_shaded_row(run):
    (axes,) = run(JOB).plot("job-gantt").axes
    assert [label.get_text() for label in axes.get_yticklabels()] == ["r0/m0", "r0/m1", "r1/m0", "r1/m1"]
    assert "machine under a fault" in [text.get_text() for text in axes.get_legend().get_texts()]
    (gaps,) = (line for line in axes.lines if line.get_color() == "white")
    assert len(gaps.get_xdata()) == 48


@pytest.mark.release
def test_recovery_marks_thinned_dots_and_tells_faults_and_a_stop_apart(run):
    results = run(READS)
    figure = results.plot("recovery")
    table = pd.read_csv(io.StringIO(figure.format_csv()))
    dots = table.query("panel == 'latency of readers' and series == 'succeeded'")
    count = len(results.requests.query("outcome == 'succeeded'"))
    assert set(dots.selection) == {f"{len(dots):,} of {count:,}, favouring outliers"}
    rates = table.query("panel == 'readers'")
    assert rates.selection.isna().all()
    assert rates.y.min() > 0
    assert rates.x.max() == pytest.approx(35, abs=0.2)
    shades = {span.label: span.colour for span in figure.time_plot.spans if span.kind is SpanKind.SHADED}
    assert len(shades) == len(set(shades.values())) == 3

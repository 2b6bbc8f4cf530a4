"""What the summary and the curves say of an incident: its segments, stalls, errors, and intervals."""

import numpy as np
import pytest

from feitian_sim.cli.output import print_table
from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.loads import LoadResult
from feitian_sim.experiments.compare.paired import compute_variant_interval
from feitian_sim.experiments.results.statistics import estimate_over_runs
from feitian_sim.report.data.latencies import trace_percentiles
from feitian_sim.report.sections import estimates
from feitian_sim.report.sections.workloads import describe_workloads, format_total
from feitian_sim.runtime.segment_stats import WindowStats
from feitian_sim.scenario import build, load
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.platform.requests import collect_load_requests
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.load_requests import measure_whole_run, requests_at
from tests.support.paths import REPOSITORY
from tests.support.report.incidents import tables
from tests.tools.accuracy.plotted import collect_answer, collect_lines
from tests.tools.accuracy.summary import check_summary

CASES = REPOSITORY / "tests/data/statements"


def _facts(**columns):
    return {name: np.array(values) for name, values in columns.items()}


def test_a_percentile_is_a_bound_with_few_requests_and_missing_where_none_succeeded():
    """After 200 fast requests, one waits from 12 s to 25 s, and another from 45 s to the end."""
    start_s = np.append(np.arange(200) / 25, 12.0)
    run = tables(
        ace_page=_facts(start_s=start_s, time_s=np.append(start_s[:-1] + 0.1, 25), load=["web"] * 201, error=[""] * 201),
        run_unfinished=_facts(start_s=[45.0], load=["web"], ends_as=["ace.page"], what=["page"], count=[1]),
    )
    requests = collect_load_requests(run, "web", ["ace.page"], SUBSYSTEMS)
    curve = trace_percentiles(requests, np.array([0.0, 10, 20, 30, 40, 100]), ())[99]
    assert curve.y[:-1] == pytest.approx([0.1, 13, np.nan, np.nan, run.duration_s - 45], nan_ok=True)
    assert curve.is_bound[:-1].tolist() == [False, True, False, False, True]


@pytest.mark.release
def test_a_sampled_run_shows_its_stall_and_its_sampling_error():
    loaded = load(CASES / "stall-before-detection.yaml")
    result = build(loaded).run()
    answer = collect_answer(loaded, result)
    (reads,) = answer.loads
    assert [bool(segment.periods) for segment in answer.timeline.segments[:3]] == [False, False, True]
    assert reads.total.p99_s < 0.2
    # The explicit model gives 4.2 s and 6.03 s.
    assert reads.segments[1].p99_s == pytest.approx(4.2, rel=0.15)
    assert reads.segments[1].max_s == pytest.approx(6.03, rel=0.05)
    assert not list(check_summary(loaded, result))
    (curve,) = collect_lines(result, "throughput").values()
    assert 0.88 < np.mean((curve.low < 40 * 2**20) & (curve.high > 40 * 2**20)) < 1


@pytest.mark.slow
def test_a_failed_statement_is_an_error_and_loading_tables_is_no_traffic():
    loaded = load(CASES / "failed-statement-shows-no-error.yaml", ("duration=30s",))
    result = build(loaded).run()
    answer = collect_answer(loaded, result)
    assert format_total(answer, answer.loads[0]).failed == "1 (33.3 %)"
    assert result.metrics["hardware.uplink_bytes"] < 1e7


def test_requests_that_a_crash_loses_are_errors_and_the_oracle_reads_the_text(monkeypatch):
    """Ten arrive each second: 20 while the machine is down, and one is on the CPU when it crashes."""
    loaded = load_text(
        "name: crash\nduration: 9s\ncluster: {racks: 1, machines_per_rack: 1}\n"
        "load: [{kind: requests, arrival: {kind: constant, rate: 10/s}, service: 100ms}]\n"
        "faults: [{kind: machine-crash, at: 3020ms, duration: 2s, target: {machine: r0/m0}}]"
    )
    result = build(loaded).run()
    (requests,) = collect_answer(loaded, result).loads
    assert [stats.errors for stats in requests.segments] == [0, 21, 0]
    assert not list(check_summary(loaded, result))
    monkeypatch.setattr(estimates, "format_number", lambda count: str(count + 1))
    assert "the error count of a segment differs from the facts" in dict(check_summary(loaded, result))


def test_an_object_that_is_rejected_is_an_error():
    errors = ["NoSuchKey", "EntityTooLarge"]
    run = tables(oss_operation=_facts(load=["web"] * 2, op=["put"] * 2, start_s=[0, 1], time_s=[1, 2], error=errors))
    assert measure_whole_run(collect_load_requests(run, "web", ["oss.operation"], SUBSYSTEMS)).errors == 1


def test_a_request_that_has_just_started_does_not_lower_the_error_rate():
    requests = requests_at([0.0, 1.0, 9.9], [0.5, 2.0, np.inf], [False, True, False], 10.0)
    assert measure_whole_run(requests).error_ratio == 0.5


def test_a_single_job_has_a_row():
    job = LoadResult("etl", measure_whole_run(requests_at([0.0], [5.0], [False], 10.0)), noun="job")
    table = describe_workloads(Answer(loads=(job,)))
    assert [row.cells for row in table.rows] == [["etl", "1", "0", "0.1", "5 s", "5 s", "5 s"]]
    assert "a request is a whole job" in table.legend


def test_no_table_cuts_a_value(capsys):
    cell = "a long detail " * 20 + "17.3 min"
    print_table(["detail"], [[cell]])
    assert cell in capsys.readouterr().out


def test_a_mean_over_runs_is_not_called_a_maximum():
    assert build_metric_table().label("pangu.failover_s.max", runs=5) == "Pangu master failover, mean of maxima"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "values", "expected"),
    [
        ("nuwa.sessions_expired_count", [0, 0, 0, 0, 10], (0, 7.553)),
        ("oss.available_ratio", [1, 1, 1, 1, 0], (0.2447, 1)),
        ("nuwa.sessions_expired_count", [1, 1, 1, 1, 0], (0.2447, 1.355)),
    ],
)
def test_an_interval_stays_in_the_range_of_its_metric(name, values, expected):
    (estimate,) = estimate_over_runs([{name: value} for value in values], {})
    assert estimate.interval == compute_variant_interval(name, values) == pytest.approx(expected, rel=1e-3)


@pytest.mark.parametrize(("overdue", "cell"), [(0, None), (2, "2")])
def test_the_row_of_a_workload_has_its_hung_requests(overdue, cell):
    stats = WindowStats(rate_per_s=1.0, succeeded=9, errors=0, open=3, p50_s=1.0, p99_s=1.0, max_s=1.0, overdue=overdue)
    table = describe_workloads(Answer(loads=(LoadResult("web", stats),)))
    assert dict(zip(table.columns, table.rows[0].cells, strict=True)).get("unanswered") == cell

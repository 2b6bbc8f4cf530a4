"""What the summary and the curves say of an incident: its phases, stalls, errors, and intervals."""

import numpy as np
import pytest

from feitian_sim.cli.output import print_table
from feitian_sim.experiments.answer.answer import Answer, LoadResult, default_headlines
from feitian_sim.experiments.answer.load_phases import divide_incident, measure_phases
from feitian_sim.experiments.answer.phases import phases as list_milestones
from feitian_sim.experiments.answer.requests import WindowStats, window_stats
from feitian_sim.experiments.answer.timeline import timeline
from feitian_sim.experiments.compare.paired import interval_of
from feitian_sim.experiments.results.statistics import over_runs
from feitian_sim.kernel.incident import Effect
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.report import run_loads
from feitian_sim.report.latency_samples import latencies, trace_percentile
from feitian_sim.report.run_loads import describe_loads, format_totals
from feitian_sim.report.run_timeline import describe_timeline
from feitian_sim.scenario import build, load
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.metrics import library
from feitian_sim.scenario.platform.requests import requests_of
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.load_requests import requests_at
from tests.support.paths import REPOSITORY
from tests.support.report.incidents import started, tables
from tests.tools.accuracy.plotted import collect_answer, collect_lines
from tests.tools.accuracy.summary import check_summary

CASES = REPOSITORY / "tests/data/statements"


def _facts(**columns):
    return {name: np.array(values) for name, values in columns.items()}


def _build_crash(**facts):
    """A crash at 10 s of 100 s, which is detected at 20 s and repaired at 60 s."""
    return tables(
        faults_started=started("machine-crash", 10.0, target="r0/m0"),
        pangu_server_dead=_facts(time_s=[20.0], server=["r0/m0"], replicas=[3]),
        pangu_repair=_facts(time_s=[60.0], started_s=[21.0], chunks=[3]),
        **facts,
    )


@pytest.mark.parametrize(
    ("slow_s", "failing_s", "p99", "errors"),
    [
        ((19, 20), (0, 0), ["10 ms", "6,000 ms", "10 ms", "10 ms"], []),
        ((30, 40), (0, 0), ["10 ms", "10 ms", "6,000 ms", "10 ms"], []),
        ((0, 0), (70, 74), ["10 ms", "10 ms", "10 ms", "> 10 ms"], ["0", "0", "0", "40 (10 %)"]),
    ],
)
def test_bad_requests_count_in_the_phase_in_which_they_started(slow_s, failing_s, p99, errors):
    run = _build_crash()
    start_s = np.arange(1000) / 10
    lasted_s = np.where((start_s >= slow_s[0]) & (start_s < slow_s[1]), 6.0, 0.01)
    requests = requests_at(start_s, start_s + lasted_s, (start_s >= failing_s[0]) & (start_s < failing_s[1]), 100.0)
    phases = divide_incident(run, timeline(run, {}))
    before = window_stats(requests, 0.0, 10.0, ended_only=True)
    measured = measure_phases(requests, phases)
    result = LoadResult("web", before, None, phases=measured)
    answer = Answer.from_document(Answer(loads=(result,), phases=phases).document())
    table, _ = describe_loads(answer)
    rows = {row.cells[0].strip(): row.cells[1:] for row in table.rows}
    assert table.columns == ['Load "web"', "before", "until detection", "during repair", "after"]
    assert (rows["p99 latency"], rows.get("failed", [])) == (p99, errors)


def test_the_phases_of_many_faults_are_pooled():
    run = tables(
        faults_started=started("disk-slow", *range(10, 100, 5)), faults_ended=started("disk-slow", *range(11, 100, 5))
    )
    phases = divide_incident(run, timeline(run, {}))
    assert [(phase.name, phase.duration_s) for phase in phases] == [("during the fault", 18), ("after", 72)]


def test_each_crash_has_its_own_detection():
    run = tables(
        faults_started=started("machine-crash", 10.0, 20.0) | _facts(target=["r0/m0", "r1/m0"]),
        pangu_server_dead=_facts(time_s=[32.0, 42.0, 90.0], server=["r0/m0", "r1/m0", "r0/m0"]),
    )
    spans = [(link.start_s, link.end_s, link.event) for link in timeline(run, {})[1:]]
    assert spans == [(10, 32, "declares 1 server dead"), (20, 42, "declares 1 server dead")]


@pytest.mark.parametrize(("under_replicated", "end_s"), [(2, 60.0), (3, None)])
def test_lost_chunks_leave_no_repair_unfinished(under_replicated, end_s):
    run = _build_crash(
        pangu_at_risk=_facts(time_s=[10.0], since_s=[10.0], groups=[1]),
        pangu_survival=_facts(time_s=[100.0], lost=[2], under_replicated=[under_replicated]),
    )
    assert [link.end_s for link in timeline(run, {})[2:]] == [end_s, end_s]


def test_an_alarm_about_another_machine_is_no_detection():
    times_s = [15.0, 40.0]
    run = _build_crash(
        shennong_watched=_facts(time_s=[0.0], rule=["down"], detects=[""], period_s=[1.0], metric=["disk.latency_s"]),
        shennong_alarm_fired=_facts(
            time_s=times_s, fired_s=times_s, since_s=times_s, rule=["down"] * 2, subject=["r1/m0", "r0/m0"]
        ),
    )
    assert [link.end_s for link in timeline(run, {}) if link.layer == "shennong" and link.effect is Effect.DETECTION] == [
        40
    ]


def test_requests_are_blocked_if_they_wait_for_the_end_of_the_outage():
    start_s = np.arange(50.0)
    loads = {
        name: requests_at(start_s, np.where(start_s < 10, start_s + 0.01, end_s), start_s < 0, 100.0)
        for name, end_s in (("put", 50.0), ("get", start_s + 6))
    }
    assert [link.what for link in timeline(_build_crash(), loads)[-2:]] == ["put: blocked", "get: slow"]


def test_a_percentile_is_a_bound_while_requests_wait_and_missing_only_when_idle():
    """After 200 fast requests, one waits from 12 s to 25 s, and another from 45 s to the end."""
    start_s = np.append(np.arange(200) / 25, 12.0)
    run = tables(
        ace_page=_facts(start_s=start_s, time_s=np.append(start_s[:-1] + 0.1, 25), load=["web"] * 201, error=[""] * 201),
        run_unfinished=_facts(start_s=[45.0], load=["web"], ends_as=["ace.page"], count=[1]),
    )
    curve = trace_percentile(latencies("ace.page")(run), np.array([0.0, 10, 20, 30, 40, 100]), 99)
    assert curve.y == pytest.approx([0.1, 8, 13, np.nan, 55], nan_ok=True)
    assert curve.is_bound.tolist() == [False, True, True, False, True]


@pytest.mark.slow
def test_a_sampled_run_shows_its_stall_and_its_sampling_error(monkeypatch):
    loaded = load(CASES / "stall-before-detection.yaml")
    result = build(loaded).run()
    answer = collect_answer(loaded, result)
    (reads,) = answer.loads
    assert answer.phases[0].name == "until detection"
    assert reads.during.p99_s < 0.2
    # The explicit model gives 4.2 s and 6.03 s.
    assert reads.phases[0].p99_s == pytest.approx(4.2, rel=0.15)
    assert reads.phases[0].max_s == pytest.approx(6.03, rel=0.05)
    assert not list(check_summary(loaded, result))
    curve = collect_lines(result, "throughput")["throughput", "read"]
    assert 0.88 < np.mean((curve.low < 40 * 2**20) & (curve.high > 40 * 2**20)) < 1
    monkeypatch.setattr(
        "feitian_sim.experiments.answer.answer.measure_phases", lambda *_: (reads.during,) * len(reads.phases)
    )
    assert "the summary hides a stall" in dict(check_summary(loaded, result))


@pytest.mark.slow
def test_a_failed_statement_is_an_error_and_loading_tables_is_no_traffic():
    loaded = load(CASES / "failed-statement-shows-no-error.yaml", ("duration=30s",))
    result = build(loaded).run()
    assert format_totals(collect_answer(loaded, result).loads).errors[0] == "1 (33.3 %)"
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
    assert (requests.before.errors, requests.during.errors) == (0, 21)
    assert not list(check_summary(loaded, result))
    monkeypatch.setattr(run_loads, "format_number", lambda count: str(count + 1))
    assert "the error count of a phase differs from the facts" in dict(check_summary(loaded, result))


def test_an_object_that_is_rejected_is_an_error():
    errors = ["NoSuchKey", "EntityTooLarge"]
    run = tables(oss_operation=_facts(load=["web"] * 2, op=["put"] * 2, start_s=[0, 1], time_s=[1, 2], error=errors))
    assert window_stats(requests_of(run, "web", ["oss.operation"], SUBSYSTEMS), 0, 100).errors == 1


def test_a_request_that_has_just_started_does_not_lower_the_error_rate():
    requests = requests_at([0.0, 1.0, 9.9], [0.5, 2.0, np.inf], [False, True, False], 10.0)
    assert window_stats(requests, 0, 10).error_ratio == 0.5


def test_a_single_job_has_only_a_duration():
    job = LoadResult("etl", None, window_stats(requests_at([0.0], [5.0], [False], 10.0), 0, 10), noun="job")
    (section,) = describe_loads(Answer(loads=(job,)))
    assert section.sentences == ['The job of load "etl" took 5 s.']


def test_no_table_cuts_a_value(capsys):
    cell = "a long detail " * 20 + "17.3 min"
    print_table(["detail"], [[cell]], fold=False)
    assert cell in capsys.readouterr().out


def test_the_headline_of_a_block_load_is_its_latency():
    values = {"pangu.block_write_latency_s.p99": 0.01, "pangu.fill_ratio": 1e-7}
    assert default_headlines(PANGU.metrics, values, after_incident=False) == ["pangu.block_write_latency_s.p99"]


def test_a_mean_over_runs_is_not_called_a_maximum():
    assert library().label("pangu.failover_s.max", runs=5) == "Pangu master failover, mean of maxima"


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
    (estimate,) = over_runs([{name: value} for value in values], {})
    assert estimate.interval == interval_of(name, values) == pytest.approx(expected, rel=1e-3)


def test_an_election_does_not_take_the_blame_for_a_silent_server():
    elected = _build_crash(replog_leader_absent=_facts(time_s=[10.2], start_s=[10.0], group=["nuwa"]))
    phases = [(phase.name, *phase.spans_s) for phase in divide_incident(elected, timeline(elected, {}))]
    assert phases == [("until detection", (10, 20)), ("during repair", (20, 60)), ("after", (60, 100))]


def test_the_death_of_an_empty_server_is_no_detection():
    run = tables(
        faults_started=started("rack-power-loss", 10.0, target="r0"),
        pangu_server_dead=_facts(time_s=[15.0, 20.0], server=["r0/m0", "r0/m1"], replicas=[0, 3]),
    )
    assert divide_incident(run, timeline(run, {}))[0].spans_s == ((10, 20),)
    assert [phase.time_s for phase in list_milestones(run, 100.0) if phase.name == "detected"] == [20]


@pytest.mark.parametrize(("groups", "name"), [(3, "later in the fault"), (0, "after")])
def test_a_repair_does_not_end_an_incident_with_an_undetected_loss(groups, name):
    """A second server fails during the repair of the first. It does not count if it was empty."""
    run = tables(
        faults_started=started("machine-crash", 10.0, 50.0) | _facts(target=["r0/m0", "r1/m0"]),
        pangu_server_dead=_facts(time_s=[20.0], server=["r0/m0"], replicas=[3]),
        pangu_repair=_facts(time_s=[60.0], started_s=[21.0], chunks=[3]),
        pangu_at_risk=_facts(since_s=[10.0, 60.0], groups=[3, groups]),
        run_unfinished=_facts(
            time_s=[100.0], ends_as=["pangu.server_dead"], what=[""], load=[""], start_s=[50.0], count=[1]
        ),
    )
    last = divide_incident(run, timeline(run, {}))[-1]
    assert (last.name, last.spans_s) == (name, ((60, 100),))


def test_the_repair_phase_does_not_wait_for_lost_chunks():
    run = _build_crash(
        pangu_survival=_facts(lost=[2], under_replicated=[2]),
        run_unfinished=_facts(time_s=[100.0], ends_as=["pangu.repair"], what=[""], load=[""], start_s=[20.0], count=[2]),
    )
    phases = [(phase.name, *phase.spans_s) for phase in divide_incident(run, timeline(run, {}))]
    assert phases[1:] == [("during repair", (20, 60)), ("after", (60, 100))]


@pytest.mark.parametrize(
    ("first_end_s", "events"),
    [
        (
            30,
            [
                "declares 1 server dead, and copies 3 replicas",
                "declares 1 server dead 10 s after its fault, and copies 4 replicas",
            ],
        ),
        (55, ["declares 1 server dead", "copies 7 replicas", "declares 1 server dead 10 s after its fault"]),
    ],
)
def test_the_copies_for_a_second_failure_are_not_attributed_to_the_first(first_end_s, events):
    run = tables(
        faults_started=started("machine-crash", 10.0, 40.0) | _facts(target=["r0/m0", "r1/m0"]),
        pangu_server_dead=_facts(time_s=[20.0, 50.0], server=["r0/m0", "r1/m0"], replicas=[3, 4]),
        pangu_repair=_facts(time_s=[first_end_s, 60.0], started_s=[20.0, 50.0], chunks=[3, 4]),
    )
    table = describe_timeline(Answer(timeline=timeline(run, {})), run.duration_s)
    assert [row.cells[-1] for row in table.rows] == events
    assert table.title.endswith("followed by the fault machine-crash on r1/m0 at 40 s.")


@pytest.mark.parametrize(
    ("overdue", "ending"),
    [(0, "9 requests, and none failed."), (2, "none failed, but 3 had not ended when the run did.")],
)
def test_the_summary_of_a_load_has_its_hung_requests(overdue, ending):
    stats = WindowStats(rate_per_s=1.0, succeeded=9, errors=0, open=3, p50_s=1.0, p99_s=1.0, max_s=1.0, overdue=overdue)
    assert run_loads.summarize_load(LoadResult("web", None, stats)).endswith(ending)

"""Goodput, recovery from a trigger, and the counters of wasted work, against values worked out by hand."""

from importlib import import_module
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.fuxi.loads.metrics import FUXI_LOAD_METRICS
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import STATISTICS, AtLeast, Durations, Metric, Tables, get_upper_bound, measure
from feitian_sim.runtime.overload_metrics import create_overload_metrics
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.platform.trigger import trigger_facts
from feitian_sim.services.ecs.errors import THROTTLING
from feitian_sim.services.ots.loads.metrics import YCSB_METRICS
from feitian_sim.workloads.rpc.metrics import RPC_METRICS
from tests.support.paths import REPOSITORY

STORM = REPOSITORY / "scenarios" / "overload" / "retry-storm.yaml"
RECOVERY = "x.goodput_recovery_s"
#: Ten arrivals a second for 100 s.
STEADY = np.arange(0.05, 99.9, 0.1)


def tables_of(facts: dict[str, dict[str, Any]], warmup_s: float = 0.0) -> Tables:
    columns = {
        kind: dict(zip(table, np.broadcast_arrays(*map(np.atleast_1d, table.values())), strict=True))
        for kind, table in facts.items()
    }
    return Tables(lambda kind: columns.get(kind, {}), duration_s=100.0, warmup_s=warmup_s)


def measured(
    facts: dict[str, dict[str, Any]], *, is_closed: bool = False, warmup_s: float = 0.0, kind: str = "x.request"
) -> dict[str, float]:
    """The metrics of a service x, with a trigger from 20 s to 30 s."""
    trigger = {"load": "a", "is_closed": is_closed, "baseline_s": 0.0, "from_s": 20.0, "until_s": 30.0}
    return measure(create_overload_metrics("x", "X", kind), tables_of({**facts, "workloads.trigger": trigger}, warmup_s))


def requests(start_s: Any, fails: Any = False, end_s: Any = None) -> dict[str, dict[str, Any]]:
    end_s = start_s + 0.01 if end_s is None else end_s
    return {"x.request": {"load": "a", "start_s": start_s, "time_s": end_s, "error": np.where(fails, "503", "")}}


def between(from_s: float, until_s: float) -> Any:
    return (from_s < STEADY) & (until_s > STEADY)


@pytest.mark.parametrize("is_closed", [False, True])
@pytest.mark.parametrize(
    ("fails", "expected_s"),
    [
        (between(20, 30), 0),
        (between(20, 45), 15),
        # A remission is no recovery, and a stray error later is no relapse.
        (between(20, 35) | between(40, 60), 30),
        (between(20, 45) | between(99, 99.3), 15),
        # One request in five fails all the time.
        (between(20, 45) | (np.arange(len(STEADY)) % 5 == 2), 15),
    ],
)
def test_recovery_counts_from_the_end_of_the_trigger(fails: Any, expected_s: float, is_closed: bool) -> None:
    found = measured(requests(STEADY, fails), is_closed=is_closed)[RECOVERY]
    assert found == pytest.approx(expected_s, abs=0.5)
    assert not isinstance(found, AtLeast)


@pytest.mark.parametrize("succeed_of_ten", [0, 3, 8])
def test_goodput_that_stays_low_is_marked(succeed_of_ten: int) -> None:
    found = measured(requests(STEADY, between(20, 100) & (np.arange(len(STEADY)) % 10 >= succeed_of_ten)))[RECOVERY]
    assert isinstance(found, AtLeast)
    assert found == pytest.approx(70, abs=1)


def test_a_stall_without_errors_is_an_outage() -> None:
    ends_s = np.where(between(20, 50), 50, STEADY + 0.01)
    assert measured(requests(STEADY, end_s=ends_s))[RECOVERY] == pytest.approx(20, abs=0.1)


def test_fewer_arrivals_are_an_outage_only_of_a_closed_load() -> None:
    fewer = requests(STEADY[(STEADY < 20) | (np.arange(len(STEADY)) % 2 == 0)])
    assert measured(fewer)[RECOVERY] == 0
    assert isinstance(measured(fewer, is_closed=True)[RECOVERY], AtLeast)


def test_a_load_that_ended_with_the_trigger_has_no_recovery() -> None:
    assert RECOVERY not in measured(requests(STEADY[STEADY < 30]) | {"run.load_complete": {"load": "a"}})


def test_histograms_give_the_same_answer() -> None:
    until_s = np.arange(5.0, 101, 5)
    error = np.where((until_s > 20) & (until_s <= 45), "503", "")
    bins = {"load": "a", "time_s": until_s, "from_s": until_s - 5, "error": error, "ok": error == "", "latency_s": 0.01}
    bins |= {"until_s": until_s, "count": 500, "simulated": 50, "size_bytes": 0}
    found = measured({"pangu.operation_bin": bins}, kind="pangu.operation")
    assert (found[RECOVERY], found["x.goodput_per_s"]) == (15, 75)


def test_rates_leave_out_the_warm_up() -> None:
    totals = {"time_s": [50.0, 100.0], "service": "x", "operations": [500, 1000], "retries": [0, 750]}
    totals |= {"shed": [7, 107], "abandoned": [9, 209]}
    found = measured(requests(STEADY, between(75, 100)) | {"kuafu.service_totals": totals}, warmup_s=50)
    names = ("goodput_per_s", "attempts_ratio", "shed_per_s", "abandoned_per_s")
    assert [found[f"x.{name}"] for name in names] == [5, 2.5, 2, 4]


@pytest.mark.parametrize(
    ("keys", "faults_s", "expected_s"),
    [
        ("", (), None),
        ("", (10, 25), (10, 25)),
        ("crowds: [{at: 20s, factor: 3, rise: 1s, duration: 10s}]", (), (20, 32)),
        ("crowds: [{at: 20s, factor: 3, rise: 1s, duration: 10s}]", (10, 25), (10, 32)),
        ("crowds: [{at: 20s, factor: 3}]", (), None),
        ("stages: [{at: 20s, factor: 3}, {at: 30s, factor: 1, rise: 5s}]", (), (20, 35)),
        ("stages: [{at: 20s, factor: 3}]", (), None),
        ("start: 20s, stop: 30s", (), (20, 30)),
        ("stop: 30s", (), None),
    ],
)
def test_the_trigger_spans_faults_and_surges(
    keys: str, faults_s: tuple[float, ...], expected_s: tuple[int, int] | None
) -> None:
    scenario = load_text(f"""
name: trigger
duration: 100s
cluster: {{racks: 3, machines_per_rack: 1}}
pangu: {{dataset: {{bytes: 1GB}}}}
load:
  - {{kind: read, name: a, clients: 2}}
  - {{kind: read, name: b, arrival: {{kind: poisson, rate: 1/s}}, {keys}}}
""").scenario
    faults = {f"faults.{kind}": {"time_s": time_s} for kind, time_s in zip(("started", "ended"), faults_s, strict=False)}
    found = trigger_facts(scenario.load, tables_of(faults))
    spans = [(fact.is_closed, fact.from_ns / SECOND, fact.until_ns / SECOND) for fact in found]
    assert spans == ([(True, *expected_s), (False, *expected_s)] if expected_s else [])


@pytest.mark.slow
def test_each_page_that_outlasts_two_attempts_is_executed_twice_in_vain() -> None:
    application = "ace.applications[0]"
    settings = [f"{application}.routing={{attempt_timeout: 50ms, attempts: 2, retry_budget: null}}"]
    settings += ["load[0].crowds=[]", "load[0].arrival.rate=1/s", "load[0].stages=[{at: 55s, factor: 0}]"]
    found = build(load(STORM, [*settings, "duration=60s", "warmup=20s"])).run().metrics
    assert found["ace.requests_failed_count"] > 10
    assert (found["ace.goodput_per_s"], found["ace.attempts_ratio"]) == (0, 2)
    assert found["ace.abandoned_per_s"] * 40 == pytest.approx(2 * found["ace.requests_failed_count"], abs=2)


@pytest.mark.slow
@pytest.mark.parametrize(("budget", "recovers"), [("null", False), ("10%", True)])
def test_the_summary_starts_with_a_missing_recovery(
    budget: str, recovers: bool, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    settings = ["--set", f"ace.applications[0].routing.retry_budget={budget}"]
    invoke(["run", str(STORM), *settings, "--no-figures", "-q", "-o", str(tmp_path)])
    lines = capsys.readouterr().out.splitlines()
    assert ("workload readers did not recover" in " ".join(lines[:6])) != recovers
    assert any("goodput recovery time" in line and (">" in line) != recovers for line in lines)


def test_rates_cover_the_time_in_which_the_loads_were_active() -> None:
    """Ten requests a second from 20 s on, or from 20 s to 60 s; 160 calls are shed between 20 s and 60 s."""
    totals = {
        "time_s": [10.0, 20.0, 60.0, 100.0],
        "service": "x",
        "operations": 1,
        "retries": 0,
        "abandoned": [9, 9, 9, 9],
    }
    facts = {"kuafu.service_totals": totals | {"shed": [0, 0, 160, 160]}}
    late = measured(requests(STEADY[between(20, 100)]) | facts)
    assert (late["x.goodput_per_s"], late["x.shed_per_s"]) == pytest.approx((10, 2), rel=0.005)
    # These calls came before the load, from other clients.
    assert late["x.abandoned_per_s"] == 0.09
    short = measured(requests(STEADY[between(20, 60)]) | facts | {"run.load_complete": {"load": "a"}})
    assert (short["x.goodput_per_s"], short["x.shed_per_s"]) == pytest.approx((10, 4), rel=0.005)


LATENCIES = {
    "pangu.read_latency_s": ("pangu.operation", {"op": "read"}, "overloaded"),
    "ots.latency_s": ("ots.operation", {"op": "read"}, "OTSServerBusy"),
    "ace.page_latency_s": ("ace.page", {}, "503"),
    "rds.transaction_latency_s": ("rds.transaction", {}, "1040"),
    "ecs.start_s": ("ecs.operation", {"op": "run"}, THROTTLING),
    "nuwa.read_latency_s": ("nuwa.operation", {"op": "get", "owner": "a-0"}, "timeout"),
    "kuafu.rpc_latency_s": ("kuafu.call", {"measured": True}, "deadline"),
    "fuxi.request_latency_s": ("fuxi.service_request", {}, "deadline"),
}


@pytest.mark.parametrize("is_dropped", [False, True])
@pytest.mark.parametrize("name", LATENCIES)
def test_failing_fast_does_not_improve_a_percentile(name: str, is_dropped: bool) -> None:
    """60 requests take 1 to 60 s, and 41 fail at once: the median is the 51st of 101, and p99 is unknown."""
    kind, columns, code = LATENCIES[name]
    took_s = np.append(np.arange(1.0, 61), np.zeros(0 if is_dropped else 41))
    ended = {"load": "a", "start_s": 1.0, "time_s": 1 + took_s, "error": np.where(took_s > 0, "", code), **columns}
    facts = {
        kind: ended | ({"ok": took_s > 0} if name.startswith(("pangu", "fuxi")) else {}),
        "nuwa.account": {"load": "a"},
    }
    if is_dropped:
        facts["workloads.dropped"] = {"load": "a", "time_s": np.ones(41), "reason": "too many in flight"}
    (metric,) = {metric for metric in library_metrics() if metric.id == name}
    found = metric.measure_values(tables_of(facts))
    assert (found[f"{name}.p50"], found[f"{name}.count"], found[f"{name}.open"]) == pytest.approx((51, 60, 41))
    assert (get_upper_bound(found[f"{name}.p50"]), get_upper_bound(found[f"{name}.p99"])) == pytest.approx((51, np.inf))


def library_metrics() -> list[Metric]:
    modules = (
        "pangu.metrics.core",
        *(f"{part}.metrics" for part in ("services.ace", "services.rds", "services.ecs", "nuwa")),
    )
    declared = [metric for module in modules for metric in import_module(f"feitian_sim.{module}").METRICS]
    return [*declared, *YCSB_METRICS, *RPC_METRICS, *FUXI_LOAD_METRICS]


def test_weighted_failures_count_like_single_ones() -> None:
    answered = Durations(np.arange(1.0, 61), recurring=np.array([5.5]))
    single = answered.with_failures(np.array([0.0] * 30 + [70.0] * 11), np.ones(41, dtype=int))
    weighted = answered.with_failures(np.array([0.0, 70.0]), np.array([30, 11]))
    for statistic in STATISTICS.values():
        assert statistic(weighted) == pytest.approx(statistic(single))

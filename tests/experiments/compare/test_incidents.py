"""Standard incidents, named variants and conditions, and the labels of points."""

import json
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

import feitian_sim
from feitian_sim.cli.study import start
from feitian_sim.experiments.compare.compare import Compare
from feitian_sim.experiments.planning.commands import assess as assessment_study
from feitian_sim.experiments.planning.commands.assess import Assess
from feitian_sim.experiments.planning.design import observed
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.observed import list_run_settings, reload
from feitian_sim.experiments.planning.design.request_budget import choose_request_budget
from feitian_sim.experiments.planning.model import Clients, RepairOutcome
from feitian_sim.experiments.planning.repairs.added_rack import derive_growth, measure_growth
from feitian_sim.experiments.planning.repairs.clients import measure_clients
from feitian_sim.experiments.studies.incidents import AT_RISK, create_loss, parse_incidents
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.experiments.studies.result import Execution
from feitian_sim.experiments.studies.runner import run_study
from feitian_sim.experiments.studies.study import Study, expand_axes
from feitian_sim.experiments.studies.variant_warnings import warn_of_missing_rebalancer, warn_of_shared_rule
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load
from feitian_sim.scenario.platform import refinement
from feitian_sim.scenario.platform.wiring import build
from tests.support.assumptions import choose_assumptions

SCENARIO = {
    "name": "tiny",
    "duration": "5s",
    "cluster": {"racks": 3, "machines_per_rack": 2, "machine": {"disks": 1, "disk": {"capacity": "10GB"}}},
    "pangu": {"dataset": {"bytes": "6GB"}, "replicas": 5, "repair": {"rate": "1MB/s"}, "survey": {"bursts": [1]}},
}


def _create_request(folder: Path, incidents: str = "", **sections: Any) -> StudyRequest:
    path = folder / "tiny.yaml"
    path.write_text(json.dumps(SCENARIO | sections))
    kind = Assess(incidents=parse_incidents(incidents)) if incidents else Compare()
    return StudyRequest(params=kind, scenario=path, runs=1)


def _create_design(folder: Path, **sections: Any) -> Design:
    (variant,) = _prepare(folder, "all", **sections).variants.values()
    return Design(variant)


def _measure_clients(design: Design, incident: str, *metrics: str) -> Clients:
    clients = measure_clients(design, choose_assumptions(design, [incident.partition("=")[0]]), [incident], metrics)
    assert isinstance(clients, Clients)
    return clients


def _prepare(folder: Path, incidents: str = "", **sections: Any) -> Study:
    request = _create_request(folder, incidents, **sections)
    return request.params.prepare(request)


@pytest.mark.parametrize(
    ("key", "values", "labels"),
    [
        ("pangu.placement", ["hdfs", '{"kind": "copyset", "scatter_width": 2}'], ["hdfs", "copyset (scatter width 2)"]),
        ("faults", ["[]", "[{name: outage, kind: zone-loss}]"], ["no faults", "outage"]),
        ("faults", ["[{kind: machine-loss, at: 1m, target: {rack: r1, mode: all}}]"], ["machine loss (rack r1)"]),
        ("faults", ["[{kind: x, at: 1m}]", "[{kind: x, at: 2m}]"], ["x (at 1m)", "x (at 2m)"]),
        ("pangu.placement", ["hdfs", "{kind: hdfs}"], ["hdfs", "{kind: hdfs}"]),
    ],
)
def test_labels_are_the_shortest_distinct_text(key: str, values: list[str], labels: list[str]) -> None:
    assert [point.label for point in expand_axes({key: values})] == labels


def test_a_fragment_is_the_same_as_its_overrides(tmp_path: Path) -> None:
    study = _prepare(
        tmp_path,
        variants={"today": {}, "2 copies": {"pangu": {"replicas": 2, "repair": {"_replace": True}}}},
        conditions={"now": {}, "later": {"pangu.dataset.bytes": "7GB"}},
    )
    names = [(point.variant, point.condition) for point in study.points]
    assert names == [("today", "now"), ("today", "later"), ("2 copies", "now"), ("2 copies", "later")]
    expected = load(study.base.path, ["pangu.replicas=2", "pangu.repair.rate=null", "pangu.dataset.bytes=7GB"])
    assert study.variants[study.points[-1]].scenario.pangu == expected.scenario.pangu
    with pytest.raises(ScenarioError, match="the variants are today, 2 copies"):
        load(study.base.path, ["variant=other"])


@pytest.mark.parametrize("fragment", [{"seed": 2}, {"pangu": {"replicaz": 2}}])
def test_lint_checks_fragments(tmp_path: Path, fragment: dict[str, Any]) -> None:
    with pytest.raises(ScenarioError, match=r"seed|replicaz"):
        load(_create_request(tmp_path, conditions={"wrong": fragment}).scenario)


def test_a_misspelled_policy_is_an_error_and_no_refusal(tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match="copyzet"):
        _prepare(tmp_path, "disk", sweep={"pangu.placement": ["pangu", "copyzet"]})


def test_a_loss_hits_the_largest_unit_of_its_kind(tmp_path: Path) -> None:
    kinds = [
        {"name": "small", "racks": 1, "machine": {"disks": 1, "disk": {"capacity": "10GB"}}},
        {"name": "deep", "racks": 1, "machine": {"disks": 1, "disk": {"capacity": "30GB"}}},
        {"name": "wide", "racks": 1, "machine": {"disks": 4, "disk": {"capacity": "10GB"}}},
    ]
    request = _create_request(tmp_path, cluster={"racks": 3, "machines_per_rack": 2, "machines": kinds})
    cluster = load(request.scenario).scenario.cluster
    targets = [create_loss(cluster, incident)["target"] for incident in parse_incidents("disk,machine,rack")]
    assert targets == [{"disk": "r1/m0/d0"}, {"machine": "r2/m0"}, {"rack": "r2", "mode": "all"}]


def test_growth_replaces_the_faults_and_has_one_throttle(tmp_path: Path) -> None:
    crash = {"kind": "machine-crash", "at": "1s", "target": {"machine": "r0/m0"}}
    study = _prepare(
        tmp_path,
        "growth",
        pangu={"dataset": {"fill": "30%"}, "rebalance_defaults": {"rate": "3MB/s"}},
        shennong={},
        load=[{"kind": "read", "clients": 1, "stop": "2s"}],
        faults=[crash],
        sweep={"pangu.placement": ["pangu", "crush"], "faults": [[], [crash]]},
    )
    balanced, backfilled = map(derive_growth, map(Design, study.variants.values()))
    assert balanced.scenario.pangu
    assert backfilled.scenario.pangu
    assert study.base.scenario.pangu
    limits = balanced.scenario.pangu.compute_rebalance_limits(balanced.create_policy("pangu.rebalance"))
    assert limits.rate == backfilled.scenario.pangu.repair.rate == 24_000_000
    assert balanced.scenario.pangu.dataset == study.base.scenario.pangu.dataset
    assert not balanced.scenario.faults
    assert "incident-left-out" in [warning.code for warning in study.diagnostics]


@pytest.mark.slow
@pytest.mark.parametrize("placement", ["pangu", "crush"])
def test_growth_starts_from_the_listed_fill_of_each_disk(tmp_path: Path, placement: str) -> None:
    rows = [f"h{rack},r{rack},2,10GB,{'70% 30%' if rack == 0 else '40% 40%'}" for rack in range(6)]
    (tmp_path / "machines.csv").write_text("\n".join(["name,rack,disks,disk_capacity,fill", *rows]))
    study = _prepare(
        tmp_path,
        "disk,growth",
        cluster={"machine_list": {"file": "machines.csv"}},
        pangu={"placement": placement, "dataset": {"filled_by": placement, "file_size": "1MB"}},
    )
    (growth,) = map(derive_growth, map(Design, study.variants.values()))
    before_joining = reload(growth, "warmup=0s", "duration=2s", "sample_every=1s", "pangu.rebalance=none", lint=False)
    assert build(before_joining).run().metrics["pangu.used_max_disk_ratio"] == pytest.approx(0.7, abs=0.005)
    assert not reload(growth, "operations=[]", lint=False).scenario.cluster.initial_disk_fill
    with pytest.raises(ScenarioError, match="r99"):
        reload(growth, "operations[0].target.rack=r99")


@pytest.mark.release
def test_runs_last_until_the_end(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # As if the requests delayed the end.
    monkeypatch.setattr(observed, "choose_window_s", lambda expected_s: 0.7 * expected_s)
    design = _create_design(tmp_path, load=[_create_reads("1/s")])
    clients = _measure_clients(design, "machine", "pangu.repaired_bytes", AT_RISK)
    # Five machines receive one copy at a time. A fourth rack takes a quarter.
    assert clients.metrics["pangu.repaired_bytes"] == pytest.approx(30e9 / 6, rel=0.1)
    assert clients.metrics[AT_RISK] > clients.metrics["pangu.repaired_bytes"] / 5e6
    assert (clients.outcome, clients.lower_bounds) == (RepairOutcome.REPAIRED, ())
    assert measure_growth(design).moved_bytes == pytest.approx(30e9 / 4, rel=0.1)


def test_python_names_each_refused_variant_if_none_is_left(tmp_path: Path) -> None:
    variants = {"seven": {"pangu.replicas": 7}, "eight": {"pangu.replicas": 8}}
    with pytest.raises(ScenarioError, match=r"(?s)no design can be assessed.*seven: .*eight: "):
        feitian_sim.assess(SCENARIO, variants=variants, incidents=["disk"], output=tmp_path)


def test_a_mistake_in_a_condition_is_reported_at_its_line(tmp_path: Path) -> None:
    _create_request(tmp_path)
    path = tmp_path / "wrong.yaml"
    faults = [f"    - {{kind: machine-loss, at: 1s, target: {{rack: {rack}}}}}" for rack in ("r1", "r4")]
    path.write_text("\n".join(["extends: tiny.yaml", "conditions:", "  two:", "    faults:", *faults]))
    with pytest.raises(ScenarioError, match=r"wrong.yaml:6:\d+: condition 'two': there is no rack 'r4'"):
        load(path, ["condition=two"])


def test_only_what_the_user_has_set_is_blamed_on_set(tmp_path: Path) -> None:
    study = _prepare(tmp_path, "disk,rack", pangu={"dataset": {"bytes": "1GB"}, "survey": {}})
    assert not any("--set" in str(warning) for warning in study.diagnostics)
    given = {"overrides": (), "varied": ("pangu.replicaz=2,3",), "data": (), "seed": None, "dry_run": True}
    with pytest.raises(ScenarioError, match=r"^--vary pangu\.replicaz: "):
        start(Compare(), study.base.path, given)


def test_added_machines_without_a_rebalancer_get_a_warning(tmp_path: Path) -> None:
    study = _prepare(
        tmp_path,
        pangu={"dataset": {"bytes": "1GB"}},
        operations=[{"kind": "machine-add", "at": "1s", "target": {"machine": "r2/m1"}}],
        sweep={"pangu.placement": ["hdfs", "crush"]},
    )
    (warning,) = warn_of_missing_rebalancer(study)
    assert warning.message.startswith("with hdfs, no rebalancer")


@pytest.mark.parametrize(
    ("spread", "sweep", "warning_count"),
    [
        ({"rack": 1}, {"pangu.placement": ["pangu", "hdfs"]}, 1),
        ({"rack": 1}, {"pangu.replicas": [2, 3]}, 0),
        (None, {"pangu.placement": ["pangu", "hdfs"]}, 0),
    ],
)
def test_a_spread_rule_that_hides_the_compared_policies_is_named(tmp_path: Path, spread, sweep, warning_count) -> None:
    study = _prepare(tmp_path, pangu={"dataset": {"bytes": "6GB"}, "spread": spread}, sweep=sweep)
    assert len(list(warn_of_shared_rule(study))) == warning_count


def _create_reads(rate: str) -> dict[str, Any]:
    return {"kind": "read", "read_size": "4KiB", "arrival": {"kind": "poisson", "rate": rate}}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("loads", "stated", "budget"),
    [
        ([_create_reads("99/s")], {}, 25_000),
        # Six disks fill their queues long before two seconds.
        ([_create_reads("200000/s")], {}, 25_000),
        ([_create_reads("99/s")], {"request_budget": 7000}, 7000),
        ([{"kind": "read", "clients": 300}], {}, 300_000),
        (
            [
                _create_reads("49/s"),
                {"kind": "write", "file_size": "4KiB", "arrival": {"kind": "poisson", "rate": "1/s"}},
            ],
            {},
            # One request in 50 is a write, and one write in 100 is above p99.
            100 * 50 * 100,
        ),
    ],
)
def test_an_incident_simulates_only_the_requests_that_it_needs(tmp_path: Path, loads, stated, budget) -> None:
    study = _prepare(tmp_path, "disk,rack", pangu={"dataset": {"bytes": "6GB"}, **stated}, load=loads)
    (variant,) = study.variants.values()
    settings = list_run_settings(Design(variant), ["pangu.read_latency_s.p99"])
    assert reload(variant, *settings, lint=False).scenario.pangu.request_budget == budget


@pytest.mark.parametrize(("rate", "budget"), [("1000/s", 25_000), ("60000/s", 2 * 60_000), ("200000/s", 32 * 4800)])
def test_requests_grow_with_busy_disks_only(tmp_path: Path, rate: str, budget: int) -> None:
    cluster = {"racks": 10, "machines_per_rack": 40, "machine": {"disks": 12}}
    loaded = load(_create_request(tmp_path, cluster=cluster, load=[_create_reads(rate)]).scenario, lint=False)
    assert choose_request_budget(loaded, ["pangu.read_latency_s.p99"]) == budget


def test_a_higher_percentile_gets_more_requests(tmp_path: Path) -> None:
    writes = {"kind": "write", "file_size": "4KiB", "arrival": {"kind": "poisson", "rate": "1/s"}}
    loaded = load(_create_request(tmp_path, load=[_create_reads("4/s"), writes]).scenario, lint=False)
    assert choose_request_budget(loaded, ["a.p50", "b.p99"]) == 100 * 5 * 100
    assert choose_request_budget(loaded, ["a.p50", "b.p999"]) == 100 * 5 * 1000


@pytest.mark.slow
@pytest.mark.parametrize(("metrics", "is_refined"), [((), False), (("pangu.degraded_read_latency_s.p99",), True)])
def test_a_run_is_refined_only_for_what_is_shown(tmp_path: Path, metrics: tuple[str, ...], is_refined: bool) -> None:
    """A disk has a sixth of the pieces for a short time, so 5,000 requests hold fewer than 500 degraded reads."""
    pangu = {"dataset": {"bytes": "2GB"}, "redundancy": "rs-2-1", "request_budget": 5000, "repair": {"rate": "2MB/s"}}
    design = _create_design(tmp_path, pangu=pangu, load=[_create_reads("30/s")])
    with patch.object(refinement, "choose_refined_size", wraps=refinement.choose_refined_size) as choose_refined_size:
        clients = _measure_clients(design, "disk", *metrics)
    assert choose_refined_size.called == is_refined
    assert not clients.withheld
    assert {"shortfall", "sample-refined"}.isdisjoint(diagnostic.code for diagnostic in design.diagnostics)


@pytest.mark.slow
@pytest.mark.parametrize(("timeout", "outcome"), [("100year", "not detected"), ("2h", "no place")])
def test_an_endless_repair_is_not_simulated_with_requests(tmp_path: Path, timeout, outcome) -> None:
    """CRUSH finds no third rack."""
    pangu = {"dataset": {"bytes": "1GB"}, "placement": "crush", "heartbeat": {"timeout": timeout}}
    design = _create_design(tmp_path, pangu=pangu, load=[_create_reads("1/s")])
    steps: list[str] = []
    design.notify = steps.append
    clients = _measure_clients(design, "rack")
    assert (clients.outcome, list(clients.p99_before_s), clients.p99_repair_s) == (outcome, ["read"], {})
    assert steps[-1] == "simulating requests before the loss"


def test_memory_is_checked_before_any_work(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def check_memory(scenario: Any, *_: Any, **_options: Any) -> None:
        if scenario.pangu.replicas == 3:
            raise ScenarioError("too large")

    monkeypatch.setattr(assessment_study, "check_memory", check_memory)
    monkeypatch.setattr(assessment_study, "assess_designs", lambda *_, **_options: pytest.fail("assessed"))
    with pytest.raises(ScenarioError, match=r"3: too large"):
        run_study(_create_request(tmp_path, "disk", sweep={"pangu.replicas": [2, 3]}), Execution(tmp_path))


@pytest.mark.slow
def test_clients_get_what_a_queue_gives_before_the_loss(tmp_path: Path) -> None:
    """One client that is alone waits for nothing, so its rate is the inverse of its mean latency in a plain run."""
    pangu = {"dataset": {"bytes": "6GB"}, "model": "batched", "request_budget": 10_000}
    design = _create_design(tmp_path, pangu=pangu, load=[{"kind": "read", "read_size": "4KiB", "clients": 1}])
    plain = build(reload(design.loaded, "duration=1m")).run().metrics
    clients = _measure_clients(design, "machine")
    assert clients.throughput_before_per_s == pytest.approx(1 / plain["pangu.read_latency_s.mean"], rel=0.03)
    assert clients.p99_before_s["read"] == pytest.approx(plain["pangu.read_latency_s.p99"], rel=0.05)
    assert clients.throughput_repair_per_s < clients.throughput_before_per_s
    assert clients.p99_repair_s["read"] > clients.p99_before_s["read"]

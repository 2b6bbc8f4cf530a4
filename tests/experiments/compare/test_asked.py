"""A comparison shows what the user asked, and compares variants only within a condition."""

import csv
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.experiments.compare.choice import choose_variant
from feitian_sim.experiments.compare.comparison import Comparison, Condition
from feitian_sim.experiments.compare.document import build_document
from feitian_sim.experiments.compare.overview import write_overview
from feitian_sim.experiments.results.summary import Verdict, index_units
from feitian_sim.experiments.studies.study import Point
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.report.commands.compare import describe_comparison
from feitian_sim.report.formats.terminal import format_screen
from feitian_sim.scenario.metrics import list_declared_metrics

TIME = "pangu.time_at_risk_s"
WRITES = "nuwa.writes_per_s"


def compare(values: Mapping[str, Sequence[float]], labels: Sequence[str] = "ab", count: int = 5) -> Comparison:
    """``values``: by metric, the value of each label in all its runs."""
    runs = {
        label: {run: {metric: row[index] for metric, row in values.items()} for run in range(count)}
        for index, label in enumerate(labels)
    }
    return Comparison(tuple(labels), labels[0], runs, index_units(list_declared_metrics()))


def compare_under_conditions(values: Mapping[str, Sequence[float]], variants: str = "ab") -> Comparison:
    """``values``: by metric, each variant after the loss of a disk, and then after that of a rack."""
    conditions = tuple(
        Condition(name, {variant: f"{variant}, {name}" for variant in variants}, f"a, {name}")
        for name in ("disk", "rack")
    )
    names = {label: variant for condition in conditions for variant, label in condition.labels.items()}
    comparison = compare(values, list(names))
    return replace(comparison, conditions=conditions, names=names)


@pytest.mark.parametrize("count", [1, 5])
def test_shown_metrics_have_a_row_even_without_a_direction(count: int):
    comparison = compare({"pangu.used_sd_ratio": (0.0168, 0.00146), TIME: (1, 1)}, count=count)
    text = _render(replace(comparison, show=("pangu.used_sd_ratio", WRITES)))
    assert "Disk use deviation 1.68 % 0.146 %" in text
    assert text.count(" - - ") == 1


def test_a_failed_repair_is_stated(tmp_path: Path):
    values = {
        TIME: (10, 20, AtLeast(30), 80),
        "pangu.under_replicated_chunks_count": (0, 0, 7, 0),
        "pangu.repair_limit_disk_space_ratio": (0, 0, 0.9, 0),
    }
    document = build_document(replace(compare_under_conditions(values), show=(TIME,)), {})
    assert not document["recommended"]
    lines = [" ".join(line.split()) for line in format_screen(describe_comparison(document)).splitlines()]
    assert lines.index("Condition: Rack") < lines.index("Fully repaired ✗ no room yes")
    assert '"no room" means that the repair stops because disks are full.' in lines
    write_overview(document, tmp_path)
    rows = csv.DictReader((tmp_path / "overview.csv").read_text(encoding="utf-8").splitlines())
    row = next(row for row in rows if (row["section"], row["metric"]) == ("Rack", TIME))
    assert (float(row["b"]), row["note"]) == (80, "a: lower bound, not repaired (no room)")


@pytest.mark.release
def test_clients_and_figures_of_a_study_with_conditions(tmp_path: Path):
    """A fast repair takes bandwidth from a closed loop of readers, but too briefly to show in the mean of a run."""
    loss = {"kind": "machine-loss", "at": "2s"}
    scenario = {
        "name": "slots",
        "duration": "70s",
        "cluster": {"racks": 6, "machines_per_rack": 1, "machine": {"disks": 1, "nic": "200Mbit/s"}},
        "pangu": {"dataset": {"bytes": "512MiB", "file_size": "64MiB"}, "heartbeat": {"timeout": "10s"}},
        "load": [{"kind": "read", "name": "readers", "read_size": "16MiB", "clients": 3}],
        "sweep": {
            "pangu.repair.per_cluster": [1, 20],
            "faults": [[{**loss, "name": rack, "target": {"machine": f"{rack}/m0"}}] for rack in ("r4", "r5")],
        },
    }
    results = feitian_sim.compare(scenario, runs=1, output=tmp_path)
    during = results.values("load.readers.repair_requests_per_s")
    overall = results.values("pangu.read_bytes_per_s")
    assert during["20, r4"] / during["1, r4"] < 0.95 * overall["20, r4"] / overall["1, r4"]
    times_s = results.overview.loc[("R5", TIME)]
    assert times_s["20"] == results.values(TIME)["20, r5"]
    first, second = results.plot("recovery-by-condition").axes
    assert [line.get_color() for line in first.lines] == [line.get_color() for line in second.lines]
    assert times_s["1"] <= second.get_xlim()[1] < 1.2 * times_s["1"]
    throughput = results.plot("throughput", condition="r5")
    assert {row[1] for row in throughput.rows if row[0] == "readers"} == {"1", "20"}
    with pytest.raises(ScenarioError, match="conditions: r4; r5"):
        results.plot("throughput", condition="r6")


@pytest.mark.release
def test_an_incidental_repair_does_not_hide_the_outage_of_a_service(tmp_path: Path):
    """A request that arrives when the primary fails waits for most of its session."""
    scenario = {
        "name": "failover",
        "duration": "50s",
        "cluster": {"racks": 4, "machines_per_rack": 2},
        "pangu": {"heartbeat": {"timeout": "25s"}},
        "fuxi": {},
        "ecs": {},
        "rds": {"databases": [{"name": "orders", "dataset": {"kind": "records"}}]},
        "load": [
            {
                "kind": "rds-oltp",
                "name": "shop",
                "database": "orders",
                "weights": {"insert_record": 1},
                "arrival": {"kind": "poisson", "rate": "5/s"},
            }
        ],
        "faults": [{"kind": "machine-loss", "at": "15s", "target": {"role": "rds.primary"}}],
    }
    results = feitian_sim.compare(scenario, {"rds.defaults.replication.session": ["4s", "15s"]}, runs=1, output=tmp_path)
    for name in ("load.shop.incident_latency_s.p99", "load.shop.incident_latency_s.max", "outage.rds_no_primary_s"):
        times_s = results.values(name)
        assert 2 < times_s["4s"] < 10 < times_s["15s"], name


def _render(comparison: Comparison) -> str:
    return " ".join(format_screen(describe_comparison(build_document(comparison, {}))).split())


def test_under_conditions_the_worst_one_counts():
    comparison = compare_under_conditions({TIME: (10, 20, 80, 40)})
    document = build_document(comparison, {})
    assert not document["recommended"]
    assert document["metrics"][0]["variants"]["b, rack"]["difference"]["value"] == -40
    assert choose_variant(replace(comparison, objective=TIME)).chosen == ("b",)
    missed = Verdict(f"{TIME} < 15s", TIME, held=False, found=20, unit="s", runs_held=0, runs_failed=5, runs=5)
    comparison = replace(comparison, objective=TIME, verdicts={"b, disk": [missed]})
    assert choose_variant(comparison).chosen == ("a",)
    assert f"{TIME} < 15s - ✗ 20 s (5 of 5 runs)" in _render(comparison).partition("Condition: Rack")[0]


def test_lost_data_and_repairs_that_never_end_are_marked():
    values = {
        TIME: (AtLeast(90), AtLeast(90), AtLeast(90), 20),
        "pangu.repaired_bytes": (AtLeast(0), AtLeast(0), AtLeast(5), 7),
        "pangu.chunks_lost": (0, 0, 1, 0),
        "pangu.misplaced_chunks_count": (0, 0, 0, 1),
        "pangu.under_replicated_chunks_count": (1, 1, 0, 0),
        "pangu.repair_limit_no_target_ratio": (1, 1, 0, 0),
    }
    comparison = replace(compare_under_conditions(values), show=(TIME,))
    disk, _, rack = _render(comparison).partition("Condition: Rack")
    assert "Fully repaired ✗ no place ✗ no place" in disk
    assert "Fully repaired ✗ data lost ✗ rule broken Runs that lost data 5 of 5 0 of 5" in rack


def test_sentences_name_the_keys_of_numbers_and_of_several_axes():
    assert Point((("pangu.repair.delay", "1.9s"), ("pangu.replicas", "2"))).name == "delay=1.9s replicas=2"
    assert Point((("a.rate", "1"), ("b.rate", "2"))).name == "a.rate=1 b.rate=2"
    assert Point((("pangu.placement", "hdfs"),)).name == "hdfs"

"""The answer of a comparison is about what the user asked, and ranks variants only within a condition."""

from __future__ import annotations

import csv
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.experiments.answer.goals import Goal
from feitian_sim.experiments.compare import storage
from feitian_sim.experiments.compare.comparison import Comparison, Condition
from feitian_sim.experiments.compare.overview import write_overview
from feitian_sim.experiments.results.summary import units_of
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.metric import AtLeast
from feitian_sim.report.kinds import sweep
from feitian_sim.report.kinds.compare import describe_comparison
from feitian_sim.report.renderers.terminal import format_screen
from feitian_sim.scenario.metrics import declared

TIME = storage.TIME_AT_RISK
TRAFFIC = "hardware.uplink_bytes"
WRITES = "nuwa.writes_per_s"


def compare(values: Mapping[str, Sequence[float]], labels: Sequence[str] = "ab", count: int = 5) -> Comparison:
    """``values``: by metric, the value of each label in all its runs."""
    runs = {
        label: {run: {metric: row[index] for metric, row in values.items()} for run in range(count)}
        for index, label in enumerate(labels)
    }
    return Comparison(tuple(labels), labels[0], runs, units_of(declared()))


def compare_under_conditions(
    values: Mapping[str, Sequence[float]], refused: str = "", variants: str = "ab"
) -> Comparison:
    """``values``: by metric, each variant after the loss of a disk, and then after that of a rack."""
    conditions = tuple(
        Condition(name, {variant: f"{variant}, {name}" for variant in variants + refused}, f"a, {name}", name == "disk")
        for name in ("disk", "rack")
    )
    names = {label: variant for condition in conditions for variant, label in condition.labels.items()}
    reasons = {label: "too few racks" for label, variant in names.items() if variant == refused}
    comparison = compare(values, [label for label in names if label not in reasons])
    return replace(comparison, conditions=conditions, names=names, refused=reasons)


@pytest.mark.parametrize("count", [1, 5])
def test_shown_metrics_come_first_even_without_a_direction(count: int):
    comparison = compare({"pangu.used_sd_ratio": (0.0168, 0.00146), TIME: (1, 1)}, count=count)
    first, second, third = replace(comparison, show=("pangu.used_sd_ratio", WRITES)).answer.sentences
    assert first == "Disk use deviation: 0.146 % with b and 1.68 % with a."
    assert second.startswith("No run measured")
    assert "do not show a difference" not in third


@pytest.mark.parametrize(
    ("metric", "amount", "recommended"),
    [
        (TRAFFIC, 36.8, ("b",)),
        ("rds.retries_count", 36.8, ("b",)),
        (TRAFFIC, 80, ()),
        ("pangu.repair_read_bytes", 36.8, ()),
    ],
)
def test_more_work_is_no_drawback_unless_each_request_costs_more(metric: str, amount: float, recommended: tuple):
    comparison = replace(compare({WRITES: (146, 1704), metric: (3.49, amount)}), show=(WRITES, metric))
    assert comparison.answer.recommended == recommended


def test_a_consistent_loss_of_throughput_prevents_a_choice():
    """The values of the case choose-misses-throughput-drop. Three runs cannot prove 15 %."""
    rate = Goal("load.readers.repair_requests_per_s", "throughput", "higher", "rate")
    comparison = compare({TIME: (125, 49), rate.metric: (344, 292)}, count=3)
    answer = replace(comparison, derived={rate.metric: rate}).answer
    assert not answer.recommended
    assert "trade-off" in answer.sentences[0]
    assert answer.sentences[1] == "Throughput: 292 with b and 344 with a."


@pytest.mark.parametrize(("imbalance", "best"), [(0.6, ()), (0.02, ("a",))])
def test_staying_unbalanced_wins_nothing(imbalance: float, best: tuple):
    comparison = compare({storage.MOVED: (1e9, 9e9), storage.IMBALANCE: (imbalance, 0.02)})
    assert comparison.best(comparison.goal(storage.MOVED)) == best
    assert comparison.answer.recommended == (best or ("b",))


@pytest.mark.parametrize(
    ("rack_s", "phrase", "recommended"),
    [
        ((40, 80), "lowest overall with a, and the order holds in all conditions", ("a",)),
        ((40, 40), "no condition clearly reverses the order", ("a",)),
        ((80, 40), "with a (disk) and with b (rack), so the order depends on the condition", ()),
    ],
)
def test_variants_are_ranked_within_conditions(rack_s: tuple, phrase: str, recommended: tuple):
    comparison = compare_under_conditions({TIME: (10, 20, *rack_s)})
    assert comparison.answer.recommended == recommended
    assert phrase in comparison.answer.sentences[1]
    (row,) = comparison.document({})["metrics"]
    assert row["variants"]["b, rack"]["difference"]["value"] == rack_s[1] - rack_s[0]
    assert ["a, disk", "a, rack"] not in row["wins"]


def test_the_answer_names_the_fastest_variant_although_others_swap_places():
    values = {
        TIME: (10, 20, 50, 40, 90, 60),
        storage.REPAIR_TRAFFIC: (3e9, 1e9, 3e9, 9e9, 6e9, 9e9),
        "pangu.usable_at_limit_bytes": (3e12, 4e12, 4e12) * 2,
    }
    comparison = replace(compare_under_conditions(values, variants="abc"), show=(TIME, storage.REPAIR_TRAFFIC))
    assert comparison.answer.sentences == (
        "No variant is best in everything.",
        "Time at risk is lowest overall with a, while the order of the others depends on the condition: "
        "10 s with a against 50 s with c (disk).",
        "Cross-rack repair traffic is lowest overall with b (1 GB against 3 GB).",
        "a has the lowest usable capacity.",
    )


def test_a_higher_risk_is_not_called_a_higher_tolerance():
    sentences = compare_under_conditions({"pangu.rack_loss_ratio": (0, 0, 1) * 2}, variants="abc").answer.sentences
    assert "c has the highest P(any loss), one rack." in sentences


def test_stopping_far_from_balance_is_not_faster():
    values = {storage.MOVED: (30e9, 21e9), storage.BALANCING_TIME: (66, 107), storage.IMBALANCE: (0.27, 0.07)}
    comparison = compare(values)
    assert not comparison.best(comparison.goal(storage.BALANCING_TIME))


def test_a_failed_repair_a_full_disk_and_a_refusal_are_stated(tmp_path: Path):
    values = {
        TIME: (10, 20, AtLeast(30), 80),
        "pangu.under_replicated_chunks_count": (0, 0, 7, 0),
        "pangu.repair_limit_disk_space_ratio": (0, 0, 0.9, 0),
        storage.FULLEST_DISK: (0.7, 0.7, 0.99935, 0.8),
        "pangu.usd_per_tb_year": (100,) * 4,
    }
    document = compare_under_conditions(values, refused="c").document({})
    assert not document["recommended"]
    lines = [" ".join(line.split()) for line in format_screen(describe_comparison(document, [])).splitlines()]
    assert "The repair runs out of disk space with a (rack)." in lines
    assert "A disk is nearly full, at up to 99.9 %, with a (rack)." in lines
    assert not any("99.93" in line for line in lines)
    assert "lowest with a (disk), but no variant leads in all conditions" in " ".join(lines)
    assert lines.index("Layout") < lines.index("Disk") < lines.index("fully repaired no room yes refused")
    write_overview(document, tmp_path)
    rows = csv.DictReader((tmp_path / "overview.csv").read_text(encoding="utf-8").splitlines())
    row = next(row for row in rows if (row["section"], row["metric"]) == ("Rack", TIME))
    assert (float(row["b"]), row["c"], row["note"]) == (80, "", "a: lower bound, not repaired (no room); c: refused")


@pytest.mark.slow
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
    assert during["20, r5"] / during["1, r5"] < 0.95 * overall["20, r5"] / overall["1, r5"]
    times_s = results.overview.loc[("R5", TIME)]
    assert times_s["20"] == results.values(TIME)["20, r5"]
    first, second = results.plot("recovery").axes
    assert [line.get_color() for line in first.lines] == [line.get_color() for line in second.lines]
    assert times_s["1"] <= second.get_xlim()[1] < 1.2 * times_s["1"]
    throughput = results.plot("throughput", condition="r5")
    assert {row[1] for row in throughput.rows if row[0] == "readers"} == {"1", "20"}
    with pytest.raises(ScenarioError, match="conditions: r4; r5"):
        results.plot("throughput", condition="r6")


@pytest.mark.slow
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


def test_a_value_during_a_repair_is_shown_beside_its_duration():
    rate = Goal("load.readers.repair_requests_per_s", "throughput during repair", "higher", "rate")
    duration = Goal("incident.repair_s", "duration of repair", None, "duration")
    comparison = compare({rate.metric: (344, 100), TIME: (125, 49), duration.metric: (95, 19)})
    text = _render(replace(comparison, derived={goal.metric: goal for goal in (rate, duration)}))
    assert "duration of repair 95 19 throughput during repair * 344 100" in text


@pytest.mark.parametrize("count", [1, 5])
@pytest.mark.parametrize(
    ("metric", "label"),
    [
        ("pangu.drain_s.max", "Chunk server drain time"),
        ("dayu.rollout_s.max", "Rollout time"),
        ("shennong.detect_s.p50", "Time to detect"),
        (storage.BALANCING_TIME, "Rebalancing time"),
    ],
)
def test_a_comparison_opens_with_the_result_of_its_subject(metric: str, label: str, count: int):
    comparison = compare({WRITES: (100, 900), metric: (80, 40)}, count=count)
    assert comparison.answer.sentences[0].startswith(label)
    assert compare_under_conditions({metric: (80, 40) * 2}).answer.sentences[0].startswith(label)
    assert not replace(comparison, show=(WRITES,)).answer.sentences[0].startswith(label)


@pytest.mark.slow
def test_a_sweep_of_drains_opens_with_their_time(tmp_path: Path):
    scenario = {
        "name": "drain",
        "duration": "10m",
        "cluster": {"racks": 5, "machines_per_rack": 1, "machine": {"disks": 1}},
        "pangu": {"model": "batched", "dataset": {"bytes": "2GB"}},
        "operations": [{"kind": "machine-drain", "at": "10s", "target": {"machine": "r1/m0"}}],
    }
    feitian_sim.sweep(scenario, {"pangu.drain.rate": ["5MB/s", "20MB/s"]}, output=tmp_path)
    (folder,) = tmp_path.glob("drain-*")
    assert format_screen(sweep.build_report(folder)).startswith("Chunk server drain time")


def _render(comparison: Comparison) -> str:
    return " ".join(format_screen(describe_comparison(comparison.document({}), [])).split())


def test_the_table_shows_losses_and_repairs_that_never_end():
    values = {
        TIME: (AtLeast(90), AtLeast(90), AtLeast(90), 20),
        storage.REBUILT: (AtLeast(0), AtLeast(0), AtLeast(5), 7),
        storage.DATA_LOST: (0, 0, 3, 0),
        storage.TOLERATED_RACKS: (0,) * 4,
        "pangu.chunks_lost": (0, 0, 1, 0),
        "pangu.misplaced_chunks_count": (0, 0, 0, 1),
        "pangu.under_replicated_chunks_count": (1, 1, 0, 0),
        "pangu.repair_limit_no_target_ratio": (1, 1, 0, 0),
    }
    text = _render(compare_under_conditions(values))
    assert "cannot finish with any variant (disk)" in text
    assert "tolerated rack losses 0 0" in text
    assert "data lost rule broken" in text
    assert "data lost, B 3 * 0" in text
    assert "time at risk, s endless * 20" in text
    assert "≥" not in text
    assert "ended first" not in text


@pytest.mark.parametrize("joined", [0, 6])
def test_simulated_growth_replaces_the_estimate(joined: int):
    values = {storage.SURVEYED_GROWTH: (0.2, 0.4) * 2, storage.JOINED: (0, 0, joined, joined)}
    assert ("data to move on growth" in _render(compare_under_conditions(values))) == (not joined)

"""Expectations: units are converted, and what has no value meets nothing."""

from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast, Metric
from feitian_sim.scenario import load
from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.metrics import MetricTable

TABLE = MetricTable(
    [
        Metric(
            "pangu.chunk_repair_after_detection_s", "s", "d", lambda _: None, statistics=True, label="x", category="level"
        ),
        Metric("pangu.chunks_lost", "", "d", lambda _: 0.0, label="x", category="level"),
        Metric("pangu.repair_bytes_per_s", "bytes_per_s", "d", lambda _: 0.0, label="x", category="level"),
        Metric("pangu.moved_bytes", "bytes", "d", lambda _: 0.0, label="x", category="level"),
        Metric("hardware.balance_ratio", "ratio", "d", lambda _: 0.0, label="x", category="level"),
    ]
)


@pytest.mark.parametrize(
    ("text", "name", "limit"),
    [
        ("pangu.chunk_repair_after_detection_s.p95 < 30m", "pangu.chunk_repair_after_detection_s.p95", 1800.0),
        ("pangu.chunk_repair_after_detection_s.max<=1h30m", "pangu.chunk_repair_after_detection_s.max", 5400.0),
        ("pangu.chunk_repair_after_detection_s.count >= 10", "pangu.chunk_repair_after_detection_s.count", 10.0),
        ("pangu.chunks_lost==0", "pangu.chunks_lost", 0.0),
        ("pangu.repair_bytes_per_s > 440MiB/s", "pangu.repair_bytes_per_s", 440.0 * 2**20),
        ("pangu.repair_bytes_per_s > 8Gbit/s", "pangu.repair_bytes_per_s", 1e9),
        ("pangu.moved_bytes != 1TB", "pangu.moved_bytes", 1e12),
        ("hardware.balance_ratio <= 95%", "hardware.balance_ratio", 0.95),
    ],
)
def test_values_are_read_in_the_unit_of_the_metric(text: str, name: str, limit: float) -> None:
    expectation = parse_expectation(text, TABLE)
    assert (expectation.metric, expectation.limit) == (name, limit)


@pytest.mark.parametrize(
    ("op", "below", "equal", "above"),
    [
        ("==", False, True, False),
        ("!=", True, False, True),
        ("<", True, False, False),
        ("<=", True, True, False),
        (">", False, False, True),
        (">=", False, True, True),
    ],
)
def test_comparisons(op: str, below: bool, equal: bool, above: bool) -> None:
    expectation = parse_expectation(f"pangu.chunks_lost {op} 5", TABLE)
    held = [expectation.check({"pangu.chunks_lost": value}).held for value in (4.0, 5.0, 6.0)]
    assert held == [below, equal, above]


def test_a_metric_without_a_value_meets_no_expectation() -> None:
    expectation = parse_expectation("pangu.chunk_repair_after_detection_s.p95 < 30m", TABLE)
    assert not expectation.check({}).held
    assert expectation.check({"pangu.chunk_repair_after_detection_s.p95": 1.0}).held


def test_names_of_metrics_are_found_and_suggested() -> None:
    assert TABLE.split("pangu.chunk_repair_after_detection_s.p95")[1] == "p95"
    with pytest.raises(ValueError, match=r"did you mean 'pangu\.chunks_lost'"):
        TABLE.split("pangu.chunks_los")
    with pytest.raises(ValueError, match=r"no statistic 'p96'; did you mean 'p9"):
        TABLE.split("pangu.chunk_repair_after_detection_s.p96")


@pytest.mark.parametrize(
    ("text", "found", "held", "failed"),
    [
        # A repair that had not ended after 10 s may take any time.
        ("pangu.chunk_repair_after_detection_s.max < 30s", AtLeast(10.0), False, False),
        ("pangu.chunk_repair_after_detection_s.max < 5s", AtLeast(10.0), False, True),
        ("pangu.chunk_repair_after_detection_s.max > 5s", AtLeast(10.0), True, False),
        ("pangu.chunk_repair_after_detection_s.max > 15s", AtLeast(10.0), False, False),
        ("pangu.chunk_repair_after_detection_s.max == 10s", AtLeast(10.0), False, False),
        ("pangu.chunk_repair_after_detection_s.max == 5s", AtLeast(10.0), False, True),
        ("pangu.chunk_repair_after_detection_s.max != 5s", AtLeast(10.0), True, False),
        ("pangu.chunk_repair_after_detection_s.max != 15s", AtLeast(10.0), False, False),
        # Of many repairs a few are open: the percentile moves by one place at most.
        ("pangu.chunk_repair_after_detection_s.p95 < 30s", AtLeast(10.0, 11.0), True, False),
        ("pangu.chunk_repair_after_detection_s.p95 < 10500ms", AtLeast(10.0, 11.0), False, False),
        ("pangu.chunk_repair_after_detection_s.p95 > 12s", AtLeast(10.0, 11.0), False, True),
        ("pangu.chunk_repair_after_detection_s.p95 == 10500ms", AtLeast(10.0, 11.0), False, False),
        # A request of a load that continues has been in flight for 10 s.
        ("pangu.chunk_repair_after_detection_s.max < 30s", AtLeast(10.0, 10.0), True, False),
        ("pangu.chunk_repair_after_detection_s.max < 5s", AtLeast(10.0, 10.0), False, True),
    ],
)
def test_an_expectation_holds_or_fails_only_for_all_that_the_value_may_be(
    text: str, found: float, held: bool, failed: bool
) -> None:
    expectation = parse_expectation(text, TABLE)
    outcome = expectation.check({expectation.metric: found})
    assert (outcome.held, outcome.failed) == (held, failed)


def test_what_the_scenario_does_not_have_is_neither_expected_nor_measured(queue: Path, tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match="the scenario has no pangu"):
        load(queue, ["expect=[pangu.chunks_lost == 0]"])
    measured = feitian_sim.run(queue, output=tmp_path / "results").metrics
    assert not [name for name in measured if name.startswith(("pangu.", "fuxi.", "nuwa."))]

"""The table of what can be trusted follows from the validations, and counts only blind predictions of the testbed."""

import pytest

from feitian_sim.experiments.validation.evidence import classify, read_evidence
from feitian_sim.runtime.limitations import select_names
from feitian_sim.scenario.metrics import build_metric_table
from tests.tools.evidence import (
    KINDS,
    PAGE,
    Observation,
    format_comparisons,
    format_table,
    list_observations,
    list_pair_observations,
    read_published_pairs,
    summarize,
)
from tests.tools.reference import VALIDATION_TABLE, read_table
from tests.tools.testbed_figure import choose_typical

BY_TITLE = {kind.title: kind for kind in KINDS}
REPAIR = BY_TITLE["Repair time"]


def observe(validation: str) -> list[Observation]:
    """Return the observations of a validation whose later simulation matches every measurement."""
    rows = [row | {"simulated": row["published"]} for row in read_table(VALIDATION_TABLE)]
    return list(list_observations(row for row in rows if row["scenario"] == validation))


@pytest.mark.slow
def test_the_page_and_the_shipped_rows_are_current():
    pairs = read_published_pairs()
    observations = [*list_observations(read_table(VALIDATION_TABLE)), *list_pair_observations(pairs)]
    table = summarize(observations)
    advice = "run `python -m tests.tools.reference validation/mm1`"
    assert list(read_evidence().items()) == list(table.items()), advice
    assert format_table(table) in PAGE.read_text(encoding="utf-8"), advice
    assert format_comparisons(pairs) in PAGE.read_text(encoding="utf-8"), advice
    unlisted = [each for each in observations if each.kind == KINDS[-1] and each.class_ not in ("analytic", "program")]
    assert unlisted == [], "a measured metric needs a kind of question"


def test_a_recording_counts_only_with_its_blind_prediction():
    # The blind predictions that are stored in results/reference/testbed/.
    ratios = [each.ratio for each in observe("testbed-zookeeper-2-1")]
    assert ratios == pytest.approx([0.43 / 1.71, 6.76 / 6.79, 10.4 / 12.4], abs=0.01)


def test_a_repair_that_was_predicted_too_fast_has_a_time_that_is_too_short():
    ratios = [each.ratio for number in range(4) for each in observe(f"testbed-hdfs-12-{number}") if each.kind == REPAIR]
    assert min(ratios) < 0.5


def test_a_range_includes_misses_and_no_calibration():
    rows = [("prediction", 0.9), ("prediction", 1.0), ("prediction", 3.0), ("calibrated", 0.1)]
    table = summarize([Observation(class_, REPAIR, class_, ratio) for class_, ratio in rows])
    assert table[REPAIR].published == "0.90 to 3.00 (median of 3: 1.00)"
    assert table[REPAIR].validations == "prediction"
    assert table[BY_TITLE["Query time"]].best == ""


def test_the_typical_experiment_is_the_worse_of_the_middle_two():
    ratios = {"a": 1.0, "b": 1.3, "c": 0.7, "d": 3.0}
    observations = [Observation(f"testbed-ceph-{name}", REPAIR, "recorded", ratio) for name, ratio in ratios.items()]
    assert choose_typical(observations, "ceph", [REPAIR.title]) == "testbed-ceph-c"


def test_every_pattern_matches_a_metric():
    names = [name for metric in build_metric_table() for name in metric.list_value_names()]
    assert [pattern for kind in KINDS for pattern in kind.patterns.split() if not select_names(names, pattern)] == []


def test_the_evidence_of_a_healthy_system_does_not_cover_an_incident():
    titles = [classify(KINDS, "pangu.read_latency_s.p99", has_incident=flag).title for flag in (False, True)]
    assert titles == ["Tail latency of storage reads", "Storage latency in an incident"]


def test_idle_and_loaded_clusters_have_separate_ranges():
    idle = Observation("a", REPAIR, "recorded", 1.0, "ceph")
    row = summarize([idle, idle._replace(ratio=0.5, is_loaded=True)])[REPAIR]
    assert row.testbed == row.by_preset["ceph"] == "1.00 (one value) when idle, and 0.50 (one value) under load"

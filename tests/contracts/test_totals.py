"""Each total of a system has a value in a run in which nothing happened, and an unmeasured one never reads as zero."""

import re

import pytest

from feitian_sim.kernel.measures.metric import Metric, Tables, list_idle_totals
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.metrics import list_declared_metrics
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.paths import REPOSITORY

NO_FACTS = Tables(lambda _: {}, duration_s=1)
STORAGE = """
name: storage
duration: 30s
cluster: {racks: 6, machines_per_rack: 1}
pangu: {redundancy: rs-3-2, chunk_size: 1MiB, dataset: {bytes: 30MiB}, heartbeat: {timeout: 9s}}
"""
LOSSES = "faults=[{kind: machine-loss, at: 1s, target: {machine: r5/m0}}]"
#: Single values that are in a category of totals, but are the duration of one event.
NOT_CUMULATIVE = {"pangu.longest_pause_s"}


def is_total(metric: Metric) -> bool:
    """Decide from the category and the definition, without the declaration under test."""
    if metric.statistics or metric.unit == "ratio" or metric.id in NOT_CUMULATIVE:
        return False
    is_total_time = metric.category == "duration" and re.search(r"summed over|added up|^Total", metric.definition)
    return metric.category in ("total", "loss", "failure") or bool(is_total_time)


def test_every_total_and_no_other_single_value_counts_as_zero():
    single = [metric for metric in list_declared_metrics() if not metric.statistics]
    assert {metric.id for metric in single if metric.total_name} == {metric.id for metric in single if is_total(metric)}
    assert [metric.id for metric in single if metric.total_name and "longest" in metric.id] == []


def test_a_total_that_only_some_models_measure_is_not_zero_in_the_others():
    idle = list_idle_totals(list_declared_metrics(), NO_FACTS, {})
    assert {"pangu.repaired_bytes", "pangu.balancing_s", "fuxi.failover_s.count"} <= set(idle)
    assert {"pangu.data_lost_bytes", "pangu.repair_read_bytes", "fuxi.failover_s.max"}.isdisjoint(idle)


@pytest.mark.slow
def test_each_total_of_a_system_has_a_value_in_a_run_without_a_fault():
    scenarios = [
        load(REPOSITORY / "scenarios" / "check" / "everything.yaml", ["duration=6s", "load=[]", "dayu={}"], lint=False),
        load_text(STORAGE),
        load_text(STORAGE, overrides=["pangu.model=batched"]),
    ]
    reported: set[str] = set()
    for loaded in scenarios:
        ran = build(loaded).run()
        reported |= {*ran.metrics, *ran.idle_totals}
        for system in loaded.scenario.measured:
            totals = [metric.id for metric in system.metrics if is_total(metric) and not metric.measured_with]
            assert set(totals) <= {*ran.metrics, *ran.idle_totals}
    assert {metric.id for system in SUBSYSTEMS for metric in system.metrics if is_total(metric)} <= reported


@pytest.mark.slow
def test_no_model_reports_zero_for_what_the_other_has_measured():
    explicit, batched = (
        build(load_text(STORAGE, overrides=[f"pangu.model={model}", LOSSES])).run() for model in ("explicit", "batched")
    )
    for ran, other in ((explicit, batched), (batched, explicit)):
        # The batched model times no session and no start of a master, so these samples are rightly empty.
        assert [name for name in ran.idle_totals if other.metrics.get(name) and not name.endswith(".count")] == []

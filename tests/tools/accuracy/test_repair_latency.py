"""The families and the oracle for latency during a repair."""

from random import Random

import pytest
from ruamel.yaml import YAML

from tests.tools.accuracy import differential
from tests.tools.accuracy.campaign import evaluate
from tests.tools.accuracy.repair_latency import DISK_QUANTA, draw_repair_with_classes, draw_repair_without_classes
from tests.tools.accuracy.trial import IN_REPAIR, Trial

REPAIR = """
name: repair
duration: 40s
cluster:
  racks: 5
  machines_per_rack: 1
  machine: {disks: 1}
  sharing: {classes: false, disk_quantum: 4MiB}
pangu: {dataset: {bytes: 2GiB}, repair: {per_server: 4, rate: 150MB/s}}
load: [{kind: read, name: small, read_size: 64KiB, start: 4s, limit: 300, arrival: {kind: poisson, rate: 30/s}}]
faults: [{kind: disk-fail, at: 3s, target: {disk: r4/m0/d0}}]
"""
REBUILD = """
name: rebuild
seed: 553
duration: 100s
cluster:
  racks: 8
  machines_per_rack: 1
  machine: {disks: 1, disk: hdd-80gb-5400rpm}
  sharing: {classes: false, disk_quantum: 16MiB}
pangu:
  redundancy: rs-3-2
  chunk_size: 8MiB
  dataset: {bytes: 4800MiB, file_size: 24MiB}
  repair: {per_server: 1, rate: 50MB/s, dispatch_cost: 100ms}
faults: [{kind: disk-fail, at: 5s, target: {disk: r7/m0/d0}}]
"""


def test_the_families_draw_every_quantum_and_every_kind_of_load():
    scenarios = [draw_repair_without_classes(Random(seed)) for seed in range(60)]
    sharings = [scenario["cluster"]["sharing"] for scenario in scenarios]
    assert {sharing["disk_quantum"] for sharing in sharings} == set(DISK_QUANTA)
    assert not any(sharing["classes"] for sharing in sharings)
    assert draw_repair_with_classes(Random(0))["cluster"]["sharing"]["classes"]
    loads = {(load["name"], "arrival" in load) for scenario in scenarios for load in scenario["load"]}
    assert loads == {(name, is_open) for name in ("small", "large", "writes") for is_open in (False, True)}


@pytest.mark.slow
@pytest.mark.parametrize("model", [differential.EXPLICIT, differential.BATCHED])
def test_the_compared_latency_is_the_reported_one(model):
    run = Trial(YAML(typ="safe").load(REPAIR)).run(model)
    for statistic in ("p50", "p99"):
        compared_s = run.quantities[f"{statistic} in repair", "reads of load small"]
        assert compared_s == run.metrics[f"pangu.repair_read_latency_s.{statistic}"]


@pytest.mark.slow
def test_a_batched_model_that_lets_reads_overtake_copies_is_found(monkeypatch):
    monkeypatch.setattr(differential, "BATCHED", (*differential.BATCHED, "cluster.sharing.classes=true"))
    findings = evaluate(Trial(YAML(typ="safe").load(REPAIR)), ["latency-in-repair"])
    assert any("in repair of reads of load small differs" in cause for cause in findings)


@pytest.mark.slow
def test_a_rebuild_does_not_wait_for_its_sync_behind_the_reads_that_it_starts_with():
    trial = Trial(YAML(typ="safe").load(REBUILD))
    runs = [trial.run(model) for model in (differential.EXPLICIT, differential.BATCHED)]
    explicit_s, batched_s = (run.metrics["pangu.restore_after_detection_s"] for run in runs)
    assert batched_s == pytest.approx(explicit_s, rel=IN_REPAIR["repair time"])

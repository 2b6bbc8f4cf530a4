"""Where the workers of a scan start, and its locality against the bytes on the network."""

from collections import Counter
from collections.abc import Mapping

import pytest

from feitian_sim.fuxi.job.facts import InstanceEnded
from feitian_sim.scenario import load_text
from feitian_sim.scenario.platform.wiring import build

pytestmark = pytest.mark.slow


_SCAN = """
name: scan
duration: 15s
cluster: {{racks: {racks}, machines_per_rack: {per_rack}, machine: {{cores: 64, disks: 1}}}}
pangu: {{model: {model}, chunk_size: 16MiB, dataset: {{bytes: 1GiB, file_size: 256MiB}}, {pangu}}}
fuxi: {{model: {model}, {fuxi}}}
load:
  - kind: fuxi-jobs
    clients: 1
    limit: 1
    jobs:
      - name: scan
        tasks:
          scan: {{input: {{files: /dataset/*, split: {split}}}, workers: {workers}, resources: {{cpu: 1}}}}
"""
_DEFAULTS = {"racks": 10, "per_rack": 1, "pangu": "", "fuxi": "", "split": "16MiB", "workers": 20}
_WAIT = "schedule: {machine_wait: 3s, rack_wait: 3s}"
_STRIPED = "redundancy: rs-4-2, coding: {on_write: true}"
_BOTH_MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])


def _run_scan(model: str, **settings: object) -> tuple[Mapping[str, float], list[str]]:
    """Return the metrics, and the machines of the instances in the order of their starts."""
    platform = build(load_text(_SCAN.format(model=model, **{**_DEFAULTS, **settings})))
    ended: list[InstanceEnded] = []
    platform.sim.facts.subscribe(InstanceEnded, lambda _, fact: ended.append(fact))
    metrics = platform.run().metrics
    return metrics, [fact.machine for fact in sorted(ended, key=lambda fact: fact.started_ns)]


@pytest.mark.parametrize(
    ("model", "fuxi", "split", "workers"),
    [
        ("explicit", _WAIT, "16MiB", 20),
        ("batched", _WAIT, "16MiB", 40),
        ("batched", _WAIT, "4MiB", 10),
        ("batched", "", "4MiB", 10),
        ("batched", "schedule: {machine_wait: 1s, fairness: drf}", "16MiB", 20),
    ],
)
def test_workers_spread_evenly_over_an_idle_cluster(model: str, fuxi: str, split: str, workers: int) -> None:
    _, machines = _run_scan(model, fuxi=fuxi, split=split, workers=workers)
    assert list(Counter(machines[:workers]).values()) == [workers // 10] * 10


@_BOTH_MODELS
@pytest.mark.parametrize(
    ("per_rack", "pangu"),
    [(1, ""), (3, ""), (1, "redundancy: rs-4-2"), (1, _STRIPED), (1, "client: {via_primary: true}")],
)
def test_bytes_that_are_not_local_cross_the_uplinks(model: str, per_rack: int, pangu: str) -> None:
    """A split has four chunks. A byte from another rack crosses two uplinks."""
    metrics, _ = _run_scan(model, per_rack=per_rack, pangu=pangu, split="64MiB")
    in_rack_ratio = 1 - metrics["hardware.uplink_bytes"] / 2 / 2**30
    assert metrics["fuxi.rack_local_ratio"] == pytest.approx(in_rack_ratio, abs=0.002)
    assert (metrics["fuxi.machine_local_ratio"] == metrics["fuxi.rack_local_ratio"]) == (per_rack == 1)


@_BOTH_MODELS
def test_without_locality_reads_are_local_by_chance(model: str) -> None:
    """Three of ten machines hold a chunk. With 64 chunks, the standard error is 0.06."""
    metrics, _ = _run_scan(model, fuxi="jobs: {locality: false}")
    assert metrics["fuxi.machine_local_ratio"] == pytest.approx(0.3, abs=0.15)

"""The mean load of clients follows the data, also before a small sample of requests has shown that."""

import numpy as np
import pytest

from feitian_sim.pangu.batched.loads.mean_load import MeanLoad, compute_queued_seek_ratios
from feitian_sim.scenario import build, load_text

#: Without a gain from deeper queues, the load of a disk is proportional to its requests.
MIXED = """
name: mixed
duration: 1s
cluster:
  racks: 8
  machines_per_rack: 1
  machines:
    - {name: small, racks: 4, machine: {disks: 1, disk: {capacity: 10GB, queue_gain: 1}}}
    - {name: large, racks: 4, machine: {disks: 1, disk: {capacity: 30GB, queue_gain: 1}}}
pangu: {model: batched, dataset: {fill: 30%}}
load: [{kind: read, read_size: 4KiB, arrival: {kind: poisson, rate: 80/s}}]
"""


@pytest.mark.slow
@pytest.mark.parametrize(("placement", "reads_per_s"), [("pangu", [5, 15]), ("random", [10, 10])])
def test_the_first_estimate_of_a_disks_load_follows_its_data(placement, reads_per_s, monkeypatch):
    estimates = []
    expect = MeanLoad.expect

    def record(mean: MeanLoad, *arguments):
        expect(mean, *arguments)
        estimates.append(mean.busy_ratios[mean.heads])

    monkeypatch.setattr(MeanLoad, "expect", record)
    platform = build(load_text(MIXED, overrides=[f"pangu.placement={placement}"]))
    platform.run()
    assert platform.batched is not None
    used_bytes = platform.batched.layout.table.arrays.used_bytes[:-1]
    assert estimates[0] / estimates[0].sum() == pytest.approx(used_bytes / used_bytes.sum(), rel=0.001)
    # A read takes one seek of 12.7 ms. Chance scatters the few chunks among the four disks of each size.
    assert estimates[0].reshape(2, 4).mean(axis=1) / 0.0127 == pytest.approx(reads_per_s, rel=0.1)


@pytest.mark.parametrize("seek_load", [0.0, 0.3, 2.0, 8.0])
def test_seeks_that_all_overlap_keep_a_disk_as_busy_as_an_infinite_server_queue(seek_load):
    """An M/M/infinity queue is empty with the probability exp(-load)."""
    ratios_by_depth = 1 / np.arange(1, 65)[:, np.newaxis]
    (ratio,) = compute_queued_seek_ratios(ratios_by_depth, np.array([seek_load]), np.zeros(1))
    assert seek_load * ratio == pytest.approx(1 - np.exp(-seek_load))


def test_a_queue_that_other_work_overloads_has_the_shortest_seeks():
    ratios_by_depth = np.linspace(1.0, 0.5, 200)[:, np.newaxis]
    assert compute_queued_seek_ratios(ratios_by_depth, np.array([0.1]), np.array([1e6])) == pytest.approx([0.5])


#: Each server is in one copyset. Alone, either workload keeps the disks about a third busy.
COPYSETS = """
name: copysets
duration: 3h
baseline: false
cluster: {racks: 12, machines_per_rack: 2, machine: {disks: 2, disk: {capacity: 100GB, queue_gain: 1}}}
pangu:
  model: batched
  placement: {kind: copyset, scatter_width: 2}
  request_budget: 1000
  dataset: {fill: 20%}
  heartbeat: {timeout: 10s}
faults: [{kind: machine-loss, at: 60s, target: {machine: r3/m0}}]
"""
READS = "load=[{kind: read, read_size: 4KiB, arrival: {kind: poisson, rate: 1200/s}}]"
WRITES = "load=[{kind: write, file_size: 4KiB, arrival: {kind: poisson, rate: 200/s}}]"


def _follow_server_loads(monkeypatch: pytest.MonkeyPatch, *settings: str) -> list[np.ndarray]:
    """Return the sorted loads of the servers after each prediction in a loss, as multiples of their first loads."""
    estimates = []
    update_shares = MeanLoad._update_shares

    def record(mean: MeanLoad):
        estimates.append(mean.busy_ratios[mean.heads].reshape(24, 2).sum(axis=1))
        return update_shares(mean)

    monkeypatch.setattr(MeanLoad, "_update_shares", record)
    loaded = load_text(COPYSETS, overrides=settings)
    batched = build(loaded).batched
    assert batched is not None
    estimates.clear()
    batched.follow_loss(loaded.scenario.faults[0])
    return [np.sort(estimate / estimates[0]) for estimate in estimates[1:]]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "peer_count", "peer_ratio"),
    [
        # Two peers share the reads of the lost replicas.
        ((), 2, 1 + 1 / 2),
        # A read of a lost piece needs four of the five others.
        (("pangu.redundancy=rs-4-2", "pangu.placement.scatter_width=5"), 5, 1 + 4 / 5),
    ],
)
def test_reads_of_a_lost_server_go_to_its_copyset_and_then_to_its_substitute(
    settings, peer_count, peer_ratio, monkeypatch
):
    after_loss, *during_repair, after_repair = _follow_server_loads(monkeypatch, READS, *settings)
    assert after_loss == pytest.approx([0] + [1] * (23 - peer_count) + [peer_ratio] * peer_count, abs=0.03)
    assert after_repair == pytest.approx([0] + [1] * 22 + [2], abs=0.1)
    # Halfway, the substitute has half of the data, and the peers have half of the further reads left.
    halfway = min(during_repair, key=lambda ratios: abs(ratios[-1 - peer_count] - (1 + peer_ratio) / 2))
    assert halfway[-1 - peer_count :] == pytest.approx([(1 + peer_ratio) / 2] * peer_count + [1.5], abs=0.1)


@pytest.mark.slow
def test_writes_to_a_lost_server_go_to_its_substitute_at_once(monkeypatch):
    after_loss, *_ = _follow_server_loads(monkeypatch, WRITES)
    assert after_loss == pytest.approx([0] + [1] * 22 + [2], abs=0.01)

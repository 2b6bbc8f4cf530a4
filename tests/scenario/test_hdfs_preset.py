"""``extends: hdfs`` on one rack, and the bandwidth that the moves of its balancer share."""

from pathlib import Path

import numpy as np
import pytest

from feitian_sim.experiments.planning.capacity.room import measure_room
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.kernel import Stream
from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.hdfs import HdfsPlacement
from feitian_sim.scenario import build, load, load_text

ONE_RACK = """
extends: hdfs
name: one-rack
duration: 10m
cluster: {racks: 1, machines_per_rack: 7, machine: {disks: 1, disk: {capacity: 1GB}}}
pangu: {chunk_size: 4MiB, heartbeat: {timeout: 10s}, dataset: {bytes: 200MiB, file_size: 16MiB}}
faults: [{kind: machine-loss, at: 10s, target: {machine: r0/m6}}]
"""
#: Three full servers and an empty one, with disks that do not limit the moves.
BALANCER = """
extends: hdfs
name: balancer
duration: 4m
cluster: {racks: 1, machines_per_rack: 4, machine: {disks: 1, disk: {preset: nvme-8tb, capacity: 20GB}}}
pangu:
  dataset: {bytes: 16GiB, file_size: 1GiB}
  repair: {dispatch_cost: 0s, periodic_dispatch: false}
  rebalance: {kind: threshold, threshold: 1%, interval: 10s}
operations: [{kind: machine-add, at: 1s, target: {machine: r0/m3}}]
"""
MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])


@pytest.mark.parametrize("width", [2, 3, 4])
def test_replicas_need_two_racks_only_once_a_second_rack_has_been_in_service(width: int) -> None:
    def is_legal(view: ClusterView) -> bool:
        (is_satisfied,) = policy.satisfied_many(view, np.arange(width)[np.newaxis])
        assert policy.satisfied(view, range(width)) == is_satisfied
        return is_satisfied

    racks = [0, 0, 0, 0, 1]
    view, policy = ClusterView("abcde", racks, racks, [1 << 30] * 5), HdfsPlacement()
    view.alive[:4] = view.joins_later[4] = True
    policy.prepare(view, width, Stream(1))
    assert is_legal(view)
    assert not policy.satisfied(view, [0] * width)
    view.alive[4] = True
    assert not is_legal(view)
    # The second rack was there from the start, and is down.
    view.alive[4] = view.joins_later[4] = False
    policy.prepare(view, width, Stream(1))
    assert not is_legal(view)


@pytest.mark.slow
@MODELS
@pytest.mark.parametrize("redundancy", ["replicas-2", "replicas-3", "replicas-4", "rs-3-2"])
def test_no_repair_on_one_rack_breaks_a_rule(model: str, redundancy: str) -> None:
    metrics = (
        build(load_text(ONE_RACK, overrides=[f"pangu.model={model}", f"pangu.redundancy={redundancy}"])).run().metrics
    )
    assert metrics["pangu.replicas_repaired_count"] > 0
    assert not metrics.get("pangu.misplaced_chunks_count")


@pytest.mark.slow
def test_one_rack_has_room_to_rebuild_a_machine(tmp_path: Path) -> None:
    """Four of five machines of 24 TB, filled to 85 %, hold 27.2 TB in three replicas."""
    path = tmp_path / "one-rack.yaml"
    path.write_text(
        "{extends: hdfs, name: one-rack, duration: 1h, pangu: {model: batched, dataset: {bytes: 16TB}},"
        " cluster: {racks: 1, machines_per_rack: 5, machine: {disks: 6, disk: hdd-4tb}}}"
    )
    assert measure_room(Design(load(path)), "machine").usable_bytes == pytest.approx(27.2e12, rel=0.04)


@pytest.mark.slow
@MODELS
@pytest.mark.parametrize(
    ("limits", "bytes_per_s"),
    [
        ("{}", 100e6),
        ("{per_cluster: 1}", 100e6),
        ("{per_server: 5}", 100e6),
        ("{per_cluster: 2, rate: 30MB/s, bandwidth: 100MB/s}", 60e6),
    ],
)
def test_the_running_moves_share_the_bandwidth_of_a_server(model: str, limits: str, bytes_per_s: float) -> None:
    """All moves go to one server, so they get its 100 MB/s however many they are, unless their own rates are lower."""
    loaded = load_text(BALANCER, overrides=[f"pangu.model={model}", f"pangu.rebalance={limits}"])
    assert loaded.scenario.pangu.rebalance_defaults.per_server == 100
    result = build(loaded).run()
    rate = result.metrics["pangu.balance_moved_bytes"] / result.metrics["pangu.balancing_s"]
    assert 0.9 * bytes_per_s < rate <= bytes_per_s
    usage = select_rows(result.tables.columns("pangu.copy_usage"), activity="balance", resource_type="throttle")
    assert usage["busiest_ratio"][0] == pytest.approx(bytes_per_s / 100e6, rel=0.1)


@pytest.mark.slow
@MODELS
def test_the_slots_of_the_cluster_spread_over_all_new_servers(model: str) -> None:
    """Three full servers fill three new ones at 100 MB/s each, although one of these could take all six moves."""
    settings = [
        f"pangu.model={model}",
        "cluster.machines_per_rack=6",
        "pangu={redundancy: replicas-1, dataset: {bytes: 48GiB}}",
        "pangu.rebalance={per_cluster: 6, interval: 1m}",
        "operations=[{kind: machine-add, at: 1s, target: {machine: [r0/m3, r0/m4, r0/m5], mode: all}}]",
    ]
    metrics = build(load_text(BALANCER, overrides=settings)).run().metrics
    # The first plan follows the operation by 59 s, when all have joined. The fullest source ends a little later.
    assert 240e6 < metrics["pangu.balance_moved_bytes"] / (metrics["pangu.balancing_s"] - 59) <= 300e6

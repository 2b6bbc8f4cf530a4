"""The cost of a repair or move beside its bytes, in both models."""

import pytest

from feitian_sim.kernel import MIB, MILLISECOND
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.scenario import build, load_text

MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])
#: One copy at a time, between disks so fast that only the dispatch cost counts.
SERIAL = """
name: serial
duration: 10m
cluster:
  racks: 7
  machines_per_rack: 1
  machine: {disks: 1, nic: 800Gbit/s, disk: {read_bandwidth: 100GB/s, write_bandwidth: 100GB/s, seek: 1us}}
pangu:
  heartbeat: {timeout: 10s}
  coding: {core_rate: 1000GB/s}
  repair: {per_cluster: 1, rate: 100GB/s, dispatch_spread: 0}
  drain: {per_cluster: 1, bandwidth: 200GB/s}
"""
LOSS = "faults=[{kind: machine-loss, at: 5s, target: {machine: r6/m0}}]"
BY_OBJECT = "pangu.repair.dispatch_cost=100ms", "pangu.repair.object_size=4MiB"
CODED = "pangu.redundancy=rs-4-2", "pangu.coding.on_write=true"


def measure(text: str, model: str, *settings: str) -> dict[str, float]:
    return build(load_text(text, overrides=[f"pangu.model={model}", *settings])).run().metrics


def measure_copy_s(model: str, file_mib: int, *settings: str) -> float:
    dataset = f"pangu.dataset={{bytes: {30 * file_mib}MiB, file_size: {file_mib}MiB}}"
    metrics = measure(SERIAL, model, dataset, LOSS, *settings)
    return metrics["pangu.restore_after_detection_s"] / metrics["pangu.replicas_repaired_count"]


@pytest.mark.parametrize(
    ("size_bytes", "data_count", "objects"),
    [(0, 1, 1), (4 * MIB, 1, 1), (4 * MIB + 1, 1, 2), (64 * MIB, 1, 16), (64 * MIB, 4, 64), (4 * MIB // 9 + 1, 9, 1)],
)
def test_the_objects_of_a_copy(size_bytes: int, data_count: int, objects: int):
    config = RepairConfig.model_validate({"dispatch_cost": "100ms", "object_size": "4MiB"})
    assert config.compute_dispatch_ns(size_bytes, data_count) == objects * 100 * MILLISECOND


@pytest.mark.slow
@MODELS
@pytest.mark.parametrize(
    ("file_mib", "settings", "copy_s"),
    [(64, BY_OBJECT[:1], 0.1), (64, BY_OBJECT, 1.6), (10, BY_OBJECT, 0.3), (16, (*BY_OBJECT, *CODED), 0.4)],
)
def test_a_repair_pays_for_each_object(model: str, file_mib: int, settings: tuple[str, ...], copy_s: float):
    assert measure_copy_s(model, file_mib, *settings) == pytest.approx(copy_s, rel=0.1)


@pytest.mark.slow
@MODELS
def test_a_small_piece_among_large_ones_pays_only_for_itself(model: str):
    """A file is a chunk of 16 objects and one of a single object."""
    dataset = "pangu.dataset={bytes: 1950MiB, file_size: 65MiB}"
    metrics = measure(SERIAL, model, dataset, LOSS, *BY_OBJECT)
    copies = metrics["pangu.replicas_repaired_count"]
    duration_s = metrics["pangu.restore_after_detection_s"]
    large = round((metrics["pangu.repair_bytes_per_s"] * duration_s / MIB - copies) / 63)
    assert 0 < large < copies
    assert duration_s == pytest.approx(1.6 * large + 0.1 * (copies - large), rel=0.03)


@pytest.mark.slow
@MODELS
def test_a_move_pays_for_each_object(model: str):
    """16 objects in each 64 MiB."""
    drain = "operations=[{kind: machine-drain, at: 5s, target: {machine: r6/m0}}]"
    metrics = measure(SERIAL, model, "pangu.dataset={bytes: 2GiB}", drain, *BY_OBJECT)
    assert metrics["pangu.drain_bytes_per_s"] == pytest.approx(64 * MIB / 1.6, rel=0.1)


@pytest.mark.slow
@MODELS
def test_there_is_no_cost_by_default(model: str):
    assert measure_copy_s(model, 16, "pangu.chunk_size=16MiB") < 0.01


SMALL_ON_SSDS = """
name: small-objects
duration: 2m
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu: {dataset: {bytes: 16MB, file_size: 32kB}, repair: {per_server: 4}}
faults:
  - {kind: disk-fail, at: 1m, replace_after: 1s, target: {disk: r4/m0/d0}}
"""


@pytest.mark.slow
@MODELS
def test_small_objects_do_not_pay_the_cost_of_a_chunk(model: str):
    """16 slots. A copy takes 0.43 ms at 75 MB/s, and an access and messages."""
    metrics = measure(SMALL_ON_SSDS, model)
    copy_s = 16 * metrics["pangu.restore_after_detection_s"] / metrics["pangu.replicas_repaired_count"]
    assert 0.00043 < copy_s < 0.0015


SMALL_IN_CEPH = """
extends: ceph-16
name: small-objects-in-ceph
duration: 3m
cluster: {racks: 6, machines_per_rack: 1, machine: {disks: 1}}
pangu: {dataset: {bytes: 15MiB, file_size: 64KiB}, repair: {delay: 30s}}
faults:
  - {kind: machine-loss, at: 30s, target: {machine: r5/m0}}
"""


@pytest.mark.slow
@MODELS
def test_cephs_preset_pauses_after_each_small_object(model: str):
    """Five OSDs each pause for 0.1 s after an object. Seeks and idle slots add to that."""
    # Most groups have one object, so the costs of a group would hide those of an object.
    metrics = measure(SMALL_IN_CEPH, model, "pangu.repair.map_interval=0s", "pangu.commit_seeks=0")
    pauses_s = metrics["pangu.replicas_repaired_count"] * 0.1 / 5
    assert pauses_s > 2
    assert pauses_s <= metrics["pangu.restore_after_detection_s"] - 30 <= 3 * pauses_s


SLOW_LINKS = """
name: slow-links
duration: 2m
cluster: {racks: 1, machines_per_rack: 6, machine: {disks: 1, nic: 8Mbit/s, disk: nvme-8tb}}
pangu:
  placement: {kind: crush, groups: 32, balancer: false}
  spread: {machine: 1}
  heartbeat: {timeout: 10s}
  dataset: {bytes: 60MiB, file_size: 256KiB}
  repair: {dispatch_cost: 100ms}
faults:
  - {kind: machine-loss, at: 5s, target: {machine: r0/m5}}
"""


@pytest.mark.slow
def test_the_messages_of_a_backfill_wait_for_other_backfills():
    """A segment takes 1 ms, and a copy 5.8 ms. Batched backfills without these waits are too fast."""
    metric = "pangu.restore_after_detection_s"
    short_copies = "cluster.machine.nic=500Mbit/s", "pangu.repair.dispatch_cost=1600us", "duration=20s"
    explicit_s = measure(SLOW_LINKS, "explicit", *short_copies)[metric]
    assert measure(SLOW_LINKS, "batched", *short_copies)[metric] == pytest.approx(explicit_s, rel=0.06)
    assert measure(SLOW_LINKS, "batched", *short_copies, "cluster.sharing.nic_quantum=1KiB")[metric] < 0.94 * explicit_s


@pytest.mark.slow
def test_the_messages_of_a_single_backfill_do_not_wait():
    metrics = measure(SLOW_LINKS, "batched", "pangu.repair.per_cluster=1", "pangu.repair.dispatch_spread=0")
    copy_s = metrics["pangu.restore_after_detection_s"] / metrics["pangu.replicas_repaired_count"]
    assert copy_s == pytest.approx(0.1 + 256 * 1024 / 1e6, rel=0.01)

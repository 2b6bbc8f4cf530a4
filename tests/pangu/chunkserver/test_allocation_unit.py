"""``pangu.allocation_unit`` rounds up the space of every replica and piece."""

import pytest

from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import build, load_text

pytestmark = pytest.mark.slow


UNIT = 65536
TEXT = """
name: small-objects
duration: 1m
cluster: {racks: 1, machines_per_rack: 7, machine: {disks: 1, disk: {capacity: 100MB}}}
pangu: {replicas: 2, allocation_unit: 64KiB, dataset: {bytes: 4200kB, file_size: 7kB}, heartbeat: {timeout: 5s}}
"""
BOTH_MODELS = pytest.mark.parametrize("model", ["explicit", "batched"])


def measure(*settings: str) -> dict[str, float]:
    return build(load_text(TEXT, overrides=settings)).run().metrics


@BOTH_MODELS
@pytest.mark.parametrize(
    ("settings", "units"),
    [
        ([], 2),
        (["pangu.redundancy=rs-4-2"], 6 / 4),
        (["pangu.redundancy=rs-4-2", "pangu.coding.on_write=true"], 6),
    ],
)
def test_each_piece_of_a_small_object_takes_a_unit(model: str, settings: list[str], units: float):
    metrics = measure(f"pangu.model={model}", "pangu.survey={}", *settings)
    assert metrics["pangu.fill_ratio"] == pytest.approx(600 * units * UNIT / 700e6)
    assert metrics["pangu.layout_max_disk_ratio"] == pytest.approx(600 * units * UNIT / 700e6, rel=0.15)


@BOTH_MODELS
def test_written_and_repaired_replicas_take_units(model: str):
    writes = "load=[{kind: write, file_size: 70kB, limit: 20, start: 45s, arrival: {kind: constant, rate: 5/s}}]"
    repair = "pangu.repair={dispatch_cost: 0s}", "faults=[{kind: machine-loss, at: 2s, target: {machine: r0/m6}}]"
    assert measure(f"pangu.model={model}", writes, *repair)["pangu.fill_ratio"] == pytest.approx(2 * 640 * UNIT / 600e6)


def test_appends_and_deletions_leave_whole_units_in_use():
    ratios = "{write: 2, append: 4, delete: 1}"
    mix = f"{{kind: mix, clients: 2, stop: 6s, think: 50ms, file_size: 70kB, record_size: 30kB, ratios: {ratios}}}"
    platform = build(load_text(TEXT, overrides=[f"load=[{mix}]"]))
    platform.run()
    for replicas in platform.cell(PanguCell).local_replicas.values():
        assert replicas.used_bytes == sum(
            -(-length // UNIT) * UNIT for length in replicas.store.list_holdings()[2].tolist()
        )

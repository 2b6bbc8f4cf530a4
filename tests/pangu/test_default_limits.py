"""The default throttle follows the disks, and is the same for repair, drains and rebalancing."""

from dataclasses import replace
from typing import Any

import pytest

from feitian_sim.hardware.config import MachineConfig
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.config.throttle import UNLIMITED, Throttle, compute_default_rate_bps
from feitian_sim.pangu.metrics.moves import summarize_moves
from feitian_sim.scenario import build, load_text
from tests.tools.accuracy.default_repair import MAX_RATIO, Loss, measure_ratio

both_models = pytest.mark.parametrize("model", ["pangu.model=explicit", "pangu.model=batched"])
MB_PER_S = 8_000_000
#: Each chunk is on all three machines that have joined, so every copy goes to the fourth.
FOUR_MACHINES = """
name: four-machines
duration: 2m
sample_every: 1m
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 2, nic: 100Gbit/s, disk: {preset: nvme-8tb, capacity: 2GiB}}}
pangu: {dataset: {bytes: 2GiB}, heartbeat: {timeout: 10s}}
operations: [{kind: machine-add, at: 1s, target: {machine: r3/m0}}]
"""
#: By section of the limits: the setting that causes such copies.
COPIES = {
    "repair": "faults=[{kind: machine-loss, at: 10s, target: {machine: r2/m0}}]",
    "drain": "operations=[{kind: machine-add, at: 1s, target: {machine: r3/m0}}, "
    "{kind: machine-drain, at: 10s, target: {machine: r2/m0}}]",
    "rebalance": "pangu.rebalance={kind: threshold, threshold: 1%}",
}
#: The lost rack held 480 GB.
RACK_LOSS = """
name: rack-loss
duration: 1h
sample_every: 10m
cluster: {racks: 10, machines_per_rack: 4, machine: {disks: 4, disk: {capacity: 500GB}, nic: 10Gbit/s}}
pangu: {model: batched, dataset: {bytes: 1.6TB}}
faults: [{kind: machine-loss, at: 1m, target: {rack: r3, mode: all}}]
"""


def measure_repair_s(text: str, *settings: str) -> float:
    return build(load_text(text, overrides=settings)).run().metrics["pangu.restore_after_detection_s"]


def measure_mb_per_s(section: str, *settings: str) -> float:
    result = build(load_text(FOUR_MACHINES, overrides=(COPIES[section], *settings))).run()
    if section == "repair":
        return result.metrics["pangu.repair_bytes_per_s"] / 1e6
    summary = summarize_moves(section.removeprefix("re"), result.tables)
    return summary.size_bytes / summary.active_s / 1e6


@pytest.mark.parametrize(("disk", "rate_mb"), [("hdd-2tb", 50), ("hdd-20tb", 62), ("ssd-1tb", 75), ("nvme-8tb", 143)])
def test_the_rate_grows_with_the_cube_root_of_the_bandwidth(disk: str, rate_mb: int):
    assert compute_default_rate_bps(MachineConfig(disk=disk)) == rate_mb * MB_PER_S


@pytest.mark.parametrize(
    ("stated", "server_slots", "rates_mb", "cluster_slots"),
    [
        ({}, [1, 7], [50, 143], UNLIMITED),
        ({"per_server": 8, "per_cluster": 5}, [2, 14], [50, 143], 5),
        ({"disk_share": "30%", "rate": "9MB/s"}, [1, 7], [9, 9], 3),
        ({"bandwidth": "800MB/s"}, [1, 7], [200, 200], UNLIMITED),
        ({"bandwidth": "800MB/s", "rate": "9MB/s"}, [1, 7], [9, 9], UNLIMITED),
    ],
)
def test_limits_of_unequal_machines(
    stated: dict[str, Any], server_slots: list[int], rates_mb: list[int], cluster_slots: int
):
    kinds = [(MachineConfig(disks=1), 1), (MachineConfig(disks=7, disk="nvme-8tb"), 1)]
    throttle = Throttle.for_kinds(RepairConfig(**stated), kinds)
    assert throttle.server_slots.tolist() == server_slots
    assert (throttle.rates_bps // MB_PER_S).tolist() == rates_mb
    assert throttle.cluster_slots == cluster_slots


@pytest.mark.slow
@both_models
@pytest.mark.parametrize("section", COPIES)
@pytest.mark.parametrize(
    ("settings", "expected_mb"),
    [
        ((), 2 * 143),
        (("pangu.repair.rate=40MB/s",), 80),
        (("pangu.SECTION.bandwidth=1GB/s",), 1000),
        (("pangu.SECTION.bandwidth=100GB/s", "cluster.machine.nic=1.6GB/s"), 1600),
        (
            ("cluster.machines=[{name: a, racks: 3, machine: {disk: {preset: ssd-1tb, capacity: 2GiB}}}, {name: b}]",),
            150,
        ),
    ],
    ids=["default", "inherited", "stated", "hardware", "slowest-server"],
)
def test_all_copies_reach_their_limit(model: str, section: str, settings: tuple[str, ...], expected_mb: int):
    settings = tuple(setting.replace("SECTION", section) for setting in settings)
    assert measure_mb_per_s(section, model, *settings) == pytest.approx(expected_mb, rel=0.06)


@pytest.mark.parametrize("rebalancer", ["threshold", "{kind: greedy}"])
def test_the_preset_hdfs_limits_any_rebalancer(rebalancer: str):
    scenario = load_text(
        f"extends: hdfs{FOUR_MACHINES}", overrides=[f"pangu.rebalance={rebalancer}"], lint=False
    ).scenario
    limits = scenario.pangu.limits_by_section["rebalance"]
    assert (limits.per_server, limits.bandwidth, limits.per_cluster) == (100, 100 * MB_PER_S, 1000)


@pytest.mark.slow
def test_hardware_and_placement_decide_the_repair_time():
    default_s = measure_repair_s(RACK_LOSS)
    assert 1 < default_s / (480e9 / (144 * 50e6)) < 1.2
    assert 1 < measure_repair_s(RACK_LOSS, "cluster.machine.nic=1Gbit/s") / (480e9 / (36 * 125e6)) < 1.2
    assert measure_repair_s(RACK_LOSS, "cluster.machine.nic=100Gbit/s", "cluster.machine.disk=nvme-8tb") < default_s / 2
    # At most 16 of the 36 survivors share a copyset with the rack.
    assert measure_repair_s(RACK_LOSS, "pangu.placement=copyset") > 2 * default_s


@pytest.mark.slow
def test_twelve_nodes_with_ssds_rebuild_5_tb_in_about_the_published_30_minutes():
    cluster = (
        "cluster.racks=1",
        "cluster.machines_per_rack=12",
        "cluster.machine={disks: 6, disk: ssd-1tb, nic: 20Gbit/s}",
    )
    loss = "faults=[{kind: machine-loss, at: 1m, target: {machine: r0/m7}}]"
    assert 15 < measure_repair_s(RACK_LOSS, *cluster, loss, "pangu.dataset.bytes=20TB") / 60 < 45


@pytest.mark.slow
def test_the_preset_gfs_keeps_the_former_limits():
    expected_s = 480e9 / 2**26 / 29 * (2**26 / 50e6 + 1.9)
    assert measure_repair_s(f"extends: gfs{RACK_LOSS}") == pytest.approx(expected_s, rel=0.03)


@pytest.mark.slow
@pytest.mark.parametrize(
    "changes",
    [
        {},
        # Half of the legal targets are in the damaged rack, whose uplink would hold up all sources.
        {"racks": 10, "per_rack": 6, "oversubscription": 10},
        {"redundancy": "replicas-3", "disks": 1},
        {"redundancy": "rs-10-4", "disks": 4, "nic_gbit": 1},
    ],
    ids=["each-source-has-the-rate", "rebuilds-avoid-a-crowded-rack", "one-disk", "wide-code-on-slow-nics"],
)
def test_a_repair_is_near_its_bound(changes: dict[str, Any]):
    loss = Loss(
        racks=16,
        per_rack=3,
        disks=12,
        disk="hdd-2tb",
        nic_gbit=10,
        oversubscription=1,
        redundancy="rs-6-3",
        placement="pangu",
        unit="machine",
    )
    loss = replace(loss, **changes)
    assert 1 <= measure_ratio(loss, loss.to_scenario()) <= MAX_RATIO


@both_models
def test_a_failed_copy_is_planned_again_when_its_server_is_declared_dead(model: str):
    """One server is declared dead 4 s after the other. The copies that it has refused do not wait for 30 s."""
    kills = [
        f"{{kind: process-kill, at: {at}, target: {{role: pangu.chunkserver, machine: {machine}}}}}"
        for at, machine in (("5s", "r3/m0"), ("9s", "r4/m0"))
    ]
    settings = "operations=[]", "cluster.racks=6", "pangu.heartbeat.every=1s", f"faults=[{', '.join(kills)}]"
    assert 4 < measure_repair_s(FOUR_MACHINES, model, *settings) < 10


@pytest.mark.slow
@both_models
def test_a_copy_that_fails_on_a_dead_server_is_planned_again_at_once(model: str):
    """The servers of a rack are declared dead a second apart. 12 GB need 7.5 s in 32 slots."""
    cluster = "cluster.racks=5", "cluster.machine.disks=2", "pangu.dataset.bytes=20GB", "pangu.heartbeat.timeout=20s"
    assert 7.5 < measure_repair_s(RACK_LOSS, model, "faults[0].at=40s", "duration=2m", "sample_every=1m", *cluster) < 15


@pytest.mark.slow
def test_servers_that_share_stripes_are_drained_at_the_same_time():
    """Each of eight servers sends its 60 GB through its own NIC."""
    drain = "operations=[{kind: machine-drain, at: 1m, target: {rack: 'r[89]', mode: all}}]"
    settings = "faults=[]", drain, "pangu.redundancy=rs-4-2", "cluster.machine.nic=1Gbit/s"
    metrics = build(load_text(RACK_LOSS, overrides=settings)).run().metrics
    assert metrics["pangu.drain_s.max"] == pytest.approx(60e9 / 125e6, rel=0.1)


@both_models
def test_a_new_masters_wait_for_reports_is_not_repair_time(model: str):
    loss = "faults=[{kind: machine-loss, at: 10s, target: {machine: r0/m0}}]"
    assert measure_repair_s(FOUR_MACHINES, model, loss) == pytest.approx(2**31 / 286e6, rel=0.05)

"""What is reported of repair, drains, time at risk and blocked requests, in cases that once misled."""

import pytest

from feitian_sim.experiments.bottleneck import find_detection_bottleneck
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.paths import TEST_DATA
from tests.support.utilisation import list_remarks, list_shown_keys

both_models = pytest.mark.parametrize("model", ["explicit", "batched"])
THREE = """
name: three-servers
duration: 1m
sample_every: 30s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: nvme-8tb, nic: 1Gbit/s}}
pangu: {dataset: {bytes: 2GiB}, heartbeat: {every: 1s, timeout: 4s}, repair: {delay: 0s}}
"""
REPLACED = "faults=[{kind: disk-fail, at: 5s, replace_after: 1s, target: {disk: r2/m0/d0}}]"
CRASH = "faults=[{kind: machine-crash, at: 5s, target: {machine: r2/m0}}]"
WRITES = "load=[{kind: write, file_size: 1MB, start: 15s, arrival: {kind: constant, rate: 0.1/s}}]"


def run_three(model: str, *settings: str, preset: str = "") -> RunResult:
    text = f"extends: {preset}{THREE}" if preset else THREE
    return build(load_text(text, overrides=[f"pangu.model={model}", *settings])).run()


@both_models
def test_slots_are_named_with_the_cost_that_fills_them(model: str) -> None:
    result = build(load(TEST_DATA / "metrics" / "small-objects-dispatch.yaml", [f"pangu.model={model}"])).run()
    assert {"pangu.repair.dispatch_cost", "pangu.repair.per_server"} <= set(list_shown_keys(result, "repair"))


@pytest.mark.slow
@both_models
def test_the_nic_is_shown_if_one_copy_saturates_the_only_target(model: str) -> None:
    assert "cluster.machine.nic" in list_shown_keys(run_three(model, REPLACED, preset="ceph-nvme"), "repair")


@pytest.mark.slow
@both_models
def test_the_pause_after_each_object_is_named(model: str) -> None:
    """16 objects pause for 1.6 s, and cross the NIC in 0.54 s."""
    assert "pangu.repair.dispatch_cost" in list_shown_keys(run_three(model, REPLACED, preset="ceph-16"), "repair")


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("machines", "limit"), [(1, "servers"), (2, "no_target")])
def test_a_blocked_drain_says_whether_servers_or_racks_are_missing(model: str, machines: int, limit: str) -> None:
    drain = "operations=[{kind: machine-drain, at: 5s, target: {rack: r2}}]"
    assert list_remarks(run_three(model, drain, f"cluster.machines_per_rack={machines}"), "drain") == [limit]


@pytest.mark.slow
@both_models
@pytest.mark.parametrize("min_pieces", [2, 3])
@pytest.mark.parametrize("setting", [WRITES, "pangu.placement=crush"])
def test_the_minimum_of_pieces_is_named_if_it_blocks_requests(model: str, min_pieces: int, setting: str) -> None:
    result = run_three(model, CRASH, setting, f"pangu.min_pieces={min_pieces}", "pangu.repair.delay=10m")
    assert ("pangu.min_pieces" in list_shown_keys(result, "load")) == (min_pieces == 3)
    assert "servers" in list_remarks(result, "repair")


@both_models
def test_the_last_round_of_a_drain_waits_for_no_slot(model: str) -> None:
    """About 24 moves share 20 slots of the cluster. More slots of a server would only divide its bandwidth further."""
    settings = "cluster.racks=4", "cluster.machine.nic=40Gbit/s", "pangu.repair.dispatch_cost=10s"
    throttles = "pangu.drain={per_server: 64, per_cluster: 20, bandwidth: 4GB/s}"
    drain = "operations=[{kind: machine-drain, at: 5s, target: {rack: r3}}]"
    keys = list_shown_keys(run_three(model, *settings, throttles, drain), "drain")
    assert "pangu.repair.dispatch_cost" in keys
    assert "pangu.drain.per_server" not in keys


def test_detection_counts_in_every_incident() -> None:
    """Each of three losses is detected after a minute, and repaired within seconds."""
    losses = ", ".join(
        f"{{kind: machine-loss, at: {2 * rack + 1}m, target: {{machine: r{rack}/m3}}}}" for rack in range(3)
    )
    settings = "cluster.machines_per_rack=4", "pangu.heartbeat.timeout=1m", "duration=7m", f"faults=[{losses}]"
    assert "pangu.heartbeat.timeout" in list_shown_keys(run_three("batched", *settings), "repair")


def test_latent_damage_waits_for_the_scrubber() -> None:
    damage = "faults=[{kind: disk-bitrot, at: 5s, target: {disk: r2/m0/d0}}]"
    result = run_three("batched", damage, "pangu.scrub={every: 1d}", "duration=2d", "sample_every=1d")
    assert "pangu.scrub.every" in list_shown_keys(result, "repair")


@pytest.mark.parametrize(("repair_limit", "is_named"), [("retries", True), ("delay", False), ("servers", False)])
def test_a_majority_that_is_lost_after_detection_binds_only_a_running_repair(repair_limit: str, is_named: bool) -> None:
    values = {
        "pangu.time_at_risk_s": 420.0,
        "pangu.risk_limit_detection_ratio": 0.05,
        f"pangu.repair_limit_{repair_limit}_ratio": 1.0,
    }
    assert (find_detection_bottleneck(values, without_majority_s=300.0) is not None) == is_named


def test_detection_has_the_share_that_the_timeline_shows() -> None:
    values = {"pangu.time_at_risk_s": 1e3, "pangu.risk_limit_detection_ratio": 0.57, "pangu.risk_limit_scan_ratio": 0.24}
    found = find_detection_bottleneck(values, without_majority_s=0.0)
    assert found.share == pytest.approx(0.81)
    assert (found.key, *found.other_keys) == ("pangu.heartbeat.timeout", "pangu.heartbeat.scan")


@pytest.mark.parametrize(("crash_at", "is_named"), [("1s", False), ("9s", True)])
def test_a_lost_majority_is_named_only_if_data_is_degraded_meanwhile(crash_at: str, is_named: bool) -> None:
    """A chunk server is away for 3 s, before or while the masters are away from 8 s to the end."""
    target = "{role: pangu.chunkserver, machine: r2/m0}"
    server = f"{{kind: process-kill, at: {crash_at}, restart_after: 3s, target: {target}}}"
    masters = "{kind: process-kill, at: 8s, restart_after: 1h, target: {role: pangu.master, mode: all}}"
    result = run_three("explicit", f"faults=[{server}, {masters}]", "duration=30s", "pangu.dataset.bytes=64MiB")
    assert result.metrics["pangu.time_at_risk_s"] > 0
    assert ("nuwa.servers" in list_shown_keys(result, "repair")) == is_named

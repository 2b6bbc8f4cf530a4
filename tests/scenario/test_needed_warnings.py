"""A warning appears only in a scenario that it concerns."""

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load, load_text
from tests.support.health import list_unhealthy
from tests.support.paths import REPOSITORY

BASE = "name: a\nduration: 100s\ncluster: {racks: 3, machines_per_rack: 2, machine: {disks: 2}}\npangu: {}\n"
RACK_LOSS = "faults=[{kind: rack-power-loss, at: 1s, target: {rack: r0}}]"


def list_warnings(*settings: str) -> str:
    return "\n".join(warning.message for warning in load_text(BASE, overrides=settings).warnings)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "takes_a_rack"),
    [
        ("rack-power-loss, rate: 1/year, target: {rack: 'r*', mode: all}", True),
        ("switch-loss, at: 1s, target: {rack: r1}", True),
        ("link-loss, at: 1s, target: {link: r1/uplink}", True),
        ("link-loss, at: 1s, target: {link: r1/m0/nic}", False),
        ("machine-loss, at: 1s, target: {machine: r1/m0}", False),
        ("machine-loss, at: 1s, target: {machine: '*/m0', mode: all}", False),
        ("machine-loss, at: 1s, target: {rack: 'r*', mode: fixed, value: 2}", True),
        (
            "machine-loss, at: 1s, target: {rack: 'r*', mode: one}}, {kind: machine-crash, at: 2s, "
            "target: {machine: r1/m0}",
            True,
        ),
        ("machine-loss, rate: 1/year, target: {rack: 'r*', mode: all}", False),
        ("machine-slow, at: 1s, factor: 2, target: {rack: r1, mode: all}", False),
        ("disk-fail, at: 1s, target: {rack: r1, mode: all}", True),
        ("disk-fail, at: 1s, target: {rack: r1, mode: fixed, value: 3}", False),
        ("process-kill, at: 1s, target: {role: pangu.chunkserver, rack: r1, mode: all}", True),
        ("process-kill, at: 1s, target: {role: nuwa.server, mode: all}", False),
        ("network-partition, at: 1s, groups: [[r1]]", True),
        ("network-partition, at: 1s, split: one", False),
    ],
)
def test_a_spare_rack_is_missed_only_if_a_fault_can_take_a_rack(fault: str, takes_a_rack: bool):
    assert ("no spare failure domain" in list_warnings(f"faults=[{{kind: {fault}}}]")) == takes_a_rack


def test_a_drain_of_a_rack_needs_a_spare_one():
    assert "no spare" in list_warnings("operations=[{kind: machine-drain, at: 1s, target: {rack: r1}}]")


@pytest.mark.parametrize("setting", ["cluster.racks=3", "cluster.racks=2", "cluster.zones=2", "pangu.spread={rack: 3}"])
def test_a_small_cluster_without_faults_has_no_warning(setting: str):
    assert not list_warnings(setting)


def test_a_code_has_pieces_and_no_replicas():
    warnings = list_warnings("pangu.redundancy=rs-2-1", RACK_LOSS)
    assert "3 racks for 3 pieces" in warnings
    assert "replicas" not in warnings


def test_blocks_and_the_disks_of_vms_do_not_use_the_code():
    case = REPOSITORY / "tests" / "data" / "statements" / "block-writes-ignore-the-erasure-code.yaml"
    (warning,) = load(case).warnings
    assert "rs-2-1 is not used for the block reads and writes of load[0]" in warning.message
    assert not load(case, ["pangu.redundancy=replicas-3"]).warnings
    assert "not used for the disks of VMs" in list_warnings("pangu.redundancy=rs-2-1", "fuxi={}", "ecs={}")


@pytest.mark.slow
def test_a_lost_host_degrades_the_pool_of_hosts_and_does_not_stall_it():
    fault = "faults=[{kind: machine-crash, at: 20s, target: {machine: r2/m1}}]"
    result = build(load_text(BASE, overrides=["fuxi={}", "ecs={}", "duration=150s", fault])).run()
    assert not result.warnings
    assert "at the end, service ecs-hosts lacks 1 worker while a machine is down" in list_unhealthy(result)


def test_a_sweep_can_supply_the_key_that_a_metric_needs() -> None:
    shown = BASE + "show: [pangu.repair_read_bytes]\n"
    with pytest.raises(ScenarioError, match="nothing can be measured"):
        load_text(shown)
    assert load_text(shown + "sweep: {pangu.redundancy: [replicas-2, rs-2-1]}").scenario.show

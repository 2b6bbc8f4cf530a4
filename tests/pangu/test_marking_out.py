"""Under the presets of Ceph, a loss beyond ``mon_osd_min_in_ratio`` assumes an operator."""

import pytest

from feitian_sim.pangu.marking_out import count_automatic_outs
from feitian_sim.scenario import build, load_text

#: Ceph marks out 9 of these 32 disks by itself.
EIGHT_HOSTS = """
extends: ceph
name: eight-hosts
duration: 5m
cluster: {racks: 8, machines_per_rack: 1, machine: {disks: 4}}
pangu: {dataset: {bytes: 100MB}, repair: {delay: 30s}}
"""


def lose_host(rack: int, at: str = "10s") -> str:
    return f"{{kind: machine-loss, at: {at}, target: {{machine: r{rack}/m0}}}}"


def crash_host(rack: int, at: str, duration: str) -> str:
    return f"{{kind: machine-crash, at: {at}, duration: {duration}, target: {{machine: r{rack}/m0}}}}"


def lose_disk(index: int) -> str:
    return f"{{kind: disk-fail, at: 2m, target: {{disk: r5/m0/d{index}}}}}"


def operate(kind: str, at: str = "1s") -> str:
    return f"operations=[{{kind: machine-{kind}, at: {at}, target: {{machine: r4/m0}}}}]"


TWO_HOSTS = (lose_host(6), lose_host(7))


def test_the_ratio_is_tested_before_each_disk():
    for disks in range(1, 100):
        disks_in = disks
        while disks_in / disks >= 0.75:
            disks_in -= 1
        assert count_automatic_outs(disks) == disks - disks_in


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    ("faults", "settings", "is_assumed"),
    [
        pytest.param((*TWO_HOSTS, lose_host(5, "2m")), (), True, id="three-hosts"),
        pytest.param((*TWO_HOSTS, lose_disk(0)), (), False, id="nine-disks"),
        pytest.param((*TWO_HOSTS, lose_disk(0), lose_disk(1)), (), True, id="ten-disks"),
        pytest.param((*TWO_HOSTS, lose_host(5, "290s")), (), False, id="not-yet-due"),
        pytest.param((*TWO_HOSTS, crash_host(5, "2m", "30s")), ("pangu.repair.delay=2m",), False, id="returns-in-time"),
        pytest.param((crash_host(7, "10s", "70s"), lose_host(6), lose_host(5, "4m")), (), False, id="is-in-again"),
        pytest.param((*TWO_HOSTS, lose_host(5)), ("pangu.repair.rack_needs_operator=false",), False, id="off"),
        pytest.param(TWO_HOSTS, (operate("drain"),), True, id="drained-disks-are-out"),
        # Of 28 disks, it marks out 8.
        pytest.param(TWO_HOSTS, (operate("add", "4m"),), False, id="eight-of-28"),
        pytest.param((*TWO_HOSTS, lose_disk(0)), (operate("add", "4m"),), True, id="nine-of-28"),
        pytest.param((lose_host(6, "3m"), lose_host(7, "3m")), (operate("decommission"),), False, id="decommissioned"),
    ],
)
def test_a_loss_beyond_the_ratio_assumes_an_operator(
    model: str, faults: tuple[str, ...], settings: tuple[str, ...], is_assumed: bool
):
    overrides = [f"pangu.model={model}", f"faults=[{', '.join(faults)}]", *settings]
    result = build(load_text(EIGHT_HOSTS, overrides=overrides)).run()
    assert any("mon_osd_min_in_ratio" in warning for warning in result.warnings) == is_assumed
    assert result.metrics["pangu.replicas_repaired_count"] > 0

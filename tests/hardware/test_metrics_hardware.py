"""What is measured of the hardware, from small tables."""

from collections.abc import Mapping
from typing import Any

import numpy as np
import pytest

from feitian_sim.hardware.metrics import METRICS, measure_disk_use
from feitian_sim.kernel.measures.metric import Tables, measure


def measured(tables: Mapping[str, Mapping[str, list[Any]]], warmup_s: float = 0.0) -> dict[str, float]:
    columns = {kind: {name: np.array(values) for name, values in table.items()} for kind, table in tables.items()}
    return measure(METRICS, Tables(lambda kind: columns.get(kind, {}), duration_s=100.0, warmup_s=warmup_s))


def test_down_time_counts_to_the_restart_or_the_end() -> None:
    values = measured(
        {
            "hardware.machine_crashed": {"time_s": [10.0, 20.0], "machine": ["a", "b"]},
            "hardware.machine_restarted": {"time_s": [15.0], "machine": ["a"]},
        }
    )
    assert values["hardware.machine_down_s"] == 5.0 + 80.0
    assert values["hardware.machine_crashes_count"] == 2


def test_an_untroubled_run_has_zero_failures_and_no_samples() -> None:
    assert measured({}) == {
        "hardware.machine_crashes_count": 0.0,
        "hardware.machine_down_s": 0.0,
        "hardware.rack_power_losses_count": 0.0,
        "hardware.disks_failed_count": 0.0,
        "hardware.disks_damaged_count": 0.0,
    }


def test_traffic_counts_from_the_end_of_the_warmup() -> None:
    traffic = {
        "time_s": [0.0, 0.0, 50.0, 50.0, 100.0, 100.0],
        "link_class": ["nic", "rack"] * 3,
        "bytes": [0, 0, 70, 7, 90, 9],
    }
    assert measured({"hardware.traffic": traffic})["hardware.uplink_bytes"] == 9.0
    assert measured({"hardware.traffic": traffic}, warmup_s=50.0)["hardware.uplink_bytes"] == 2.0
    assert measured({"hardware.traffic": traffic}, warmup_s=75.0)["hardware.uplink_bytes"] == 1.0


def test_energy_counts_from_the_end_of_the_warmup_in_kwh() -> None:
    energy = {
        "time_s": [0.0, 0.0, 0.0, 50.0, 50.0, 50.0, 100.0, 100.0, 100.0],
        "part": ["machines", "disks", "switches"] * 3,
        "joules": [0.0, 0.0, 0.0, 3.6e6, 1.8e6, 0.0, 7.2e6, 3.6e6, 3.6e5],
    }
    assert measured({"hardware.energy": energy})["hardware.energy_kwh"] == pytest.approx(3.1)
    assert measured({"hardware.energy": energy}, warmup_s=50.0)["hardware.energy_kwh"] == pytest.approx(1.6)


def test_disk_use_is_that_of_the_last_sample() -> None:
    use = {
        "time_s": [0.0, 0.0, 100.0, 100.0, 100.0],
        "machine": ["r0/m0", "r0/m1", "r0/m0", "r0/m1", "r0/m2"],
        "used_bytes": [1, 1, 50, 30, 0],
        "capacity_bytes": [100, 100, 100, 100, 0],
    }
    values = measured({"hardware.disk_use": use})
    assert values["hardware.disk_use_ratio.mean"] == pytest.approx(0.4)
    assert values["hardware.disk_use_ratio.count"] == 2
    assert values["hardware.disk_use_min_ratio"] == pytest.approx(0.3)


def test_flow_times_leave_out_the_warmup() -> None:
    flows = {"time_s": [5.0, 40.0], "start_s": [1.0, 10.0], "finish_s": [5.0, 40.0]}
    assert measured({"hardware.flow": flows}, warmup_s=10.0)["hardware.flow_s.mean"] == 30.0


@pytest.mark.parametrize("sampled", [["a"], ["b", "a"]], ids=["never", "at the start"])
def test_a_kind_whose_machines_have_left_has_no_disk_use(sampled: list[str]) -> None:
    use = {
        "time_s": [0.0] * len(sampled) + [100.0],
        "machine": [*sampled, "a"],
        "used_bytes": [10] * len(sampled) + [50],
        "capacity_bytes": [100] * (len(sampled) + 1),
    }
    facts: dict[str, Mapping[str, list[Any]]] = {
        "hardware.disk_use": use,
        "hardware.machine_switched_off": {"time_s": [60.0], "machine": ["b"]},
    }
    columns = {kind: {name: np.array(values) for name, values in table.items()} for kind, table in facts.items()}
    tables = Tables(lambda kind: columns.get(kind, {}), duration_s=100.0, warmup_s=0.0)
    assert measure_disk_use(tables.select_machines(["a"])) == [0.5]
    assert measure_disk_use(tables.select_machines(["b"])) is None

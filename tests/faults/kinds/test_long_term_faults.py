"""Failures of years: lifetimes by age, downtimes, bursts, and machines that do not come back."""

import math
from collections import Counter
from typing import Any

import numpy as np
import pytest
from pydantic import TypeAdapter, ValidationError

from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.traces.formats import TraceConfig
from feitian_sim.faults.traces.replay import read_trace
from feitian_sim.faults.wiring import install
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import DAY, HOUR, MINUTE, YEAR, DurationDistribution, FactTables, ScenarioError, Simulation

FAULT: TypeAdapter[Any] = TypeAdapter(FaultConfig)
DURATIONS: TypeAdapter[Any] = TypeAdapter(DurationDistribution)
BATHTUB = {"kind": "bathtub", "ages": ["1.5year", "3year"], "rates": ["50%/year", "10%/year", "100%/year"]}
RACKS, MACHINES = {"rack": "r*", "mode": "all"}, {"machine": "r*/m*", "mode": "all"}
EVENLY = (np.arange(100_000) + 0.5) / 100_000


def simulated(fault: dict[str, Any], end_ns: int, racks: int = 6, per_rack: int = 2) -> tuple[DataCenter, FactTables]:
    sim = Simulation(seed=1)
    tables = FactTables(sim.facts)
    cluster = {"racks": racks, "machines_per_rack": per_rack, "machine": {"disks": 1}, "power": {"racks_per_domain": 2}}
    datacenter = DataCenter(sim, ClusterConfig.model_validate(cluster))
    install(sim, datacenter, [], [FAULT.validate_python(fault)])
    sim.run_until(end_ns)
    return datacenter, tables


def is_about(count: float, expected: float) -> bool:
    """Within three standard deviations of a Poisson count."""
    return abs(count - expected) < 3 * math.sqrt(expected)


def test_a_bathtub_survives_as_its_rates_say():
    lifetime = DURATIONS.validate_python(BATHTUB)
    years = lifetime.quantiles(EVENLY) / YEAR
    for age, hazard in ((1, 0.5), (2.5, 0.85), (4, 1.9)):
        assert np.mean(years > age) == pytest.approx(math.exp(-hazard), abs=1e-4)
        assert lifetime.share_below(age * YEAR) == pytest.approx(1 - math.exp(-hazard))
    assert lifetime.compute_mean() / YEAR == pytest.approx(years.mean(), rel=1e-4)
    assert [lifetime.quantile(share) for share in EVENLY[::997]] == lifetime.quantiles(EVENLY[::997]).tolist()


def test_a_histogram_has_its_weights_and_is_even_between_its_edges():
    downtime = DURATIONS.validate_python({"kind": "histogram", "edges": ["0s", "15m", "1h"], "weights": [9, 1]})
    drawn = downtime.quantiles(EVENLY)
    assert [np.mean(drawn < minutes * MINUTE) for minutes in (5, 15, 37.5, 60)] == pytest.approx([0.3, 0.9, 0.95, 1])
    assert downtime.compute_mean() == pytest.approx(10.5 * MINUTE)


@pytest.mark.slow
@pytest.mark.parametrize(("age", "hazard"), [("0s", 0.5), ("2year", 0.1), ("2.5year", 0.55)])
def test_disks_fail_at_the_rate_of_their_age(age, hazard):
    fault = {"kind": "disk-fail", "distribution": BATHTUB, "age": age, "replace_after": None, "target": MACHINES}
    _, tables = simulated(fault, YEAR, racks=20, per_rack=50)
    assert is_about(len(tables.view_columns("hardware.disk_failed")["time_s"]), 1000 * (1 - math.exp(-hazard)))


def test_bursts_come_at_their_rate_and_each_hits_other_machines_at_once():
    target = {**MACHINES, "mode": "fixed", "value": 3}
    fault = {"kind": "machine-crash", "rate": "1/day", "correlated": True, "duration": "1s", "target": target}
    started = simulated(fault, YEAR)[1].view_columns("faults.started")
    bursts = Counter(started["time_s"].tolist())
    assert set(bursts.values()) == {3}
    assert is_about(len(bursts), 365.25)
    assert len(set(started["target"].tolist())) == 12


def test_a_power_domain_fails_whole():
    target = {"power_domain": "*", "mode": "one"}
    fault = {"kind": "rack-power-loss", "rate": "1/day", "correlated": True, "by": "power-domain", "duration": "1s"}
    affected = simulated({**fault, "target": target}, 40 * DAY)[1].view_columns("faults.started")["target"].tolist()
    assert set(zip(affected[::2], affected[1::2], strict=True)) == {("r0", "r1"), ("r2", "r3"), ("r4", "r5")}


def test_a_share_of_the_machines_does_not_return_with_the_power_and_is_replaced():
    fault = {"kind": "rack-power-loss", "at": "1h", "duration": "1h", "machine_loss_probability": "10%", "target": RACKS}
    datacenter, _ = simulated(fault, 3 * HOUR, racks=20, per_rack=50)
    away = [machine for machine in datacenter.machines if not machine.up]
    assert is_about(len(away), 100)
    assert away == [machine for machine in datacenter.machines if machine.disks[0].failed]
    datacenter.sim.run_until(7 * DAY + 3 * HOUR)
    assert all(machine.disks[0].works for machine in datacenter.machines)


def test_a_lost_machine_is_replaced_after_its_time_and_can_be_lost_again():
    fault = {"kind": "machine-loss", "every": "3d", "replace_after": "1d", "target": {"machine": "r0/m0"}}
    _, tables = simulated(fault, 8 * DAY)
    for kind, days in (("disk_failed", [3, 6]), ("disk_replaced", [4, 7]), ("machine_restarted", [4, 7])):
        assert (tables.view_columns(f"hardware.{kind}")["time_s"] / 86_400).tolist() == days


@pytest.mark.parametrize(
    ("fields", "phrase"),
    [
        ({"at": "1s", "correlated": True}, "correlated goes with rate"),
        ({"rate": "1/day", "age": "1year"}, "age goes with distribution"),
        ({"distribution": "1year", "age": "2year"}, "no part survives to this age"),
        ({"rate": "1/day", "by": "power-domain"}, "needs correlated: true"),
        ({"distribution": {**BATHTUB, "ages": ["1year"]}}, "1 ages need 2 rates"),
        ({"distribution": {"kind": "histogram", "edges": ["2s", "1s"], "weights": [1]}}, "edges must ascend"),
    ],
)
def test_what_does_not_fit_is_rejected(fields, phrase):
    with pytest.raises(ValidationError, match=phrase):
        FAULT.validate_python({"kind": "rack-power-loss", "target": RACKS, **fields})


def test_a_trace_of_the_clusters_own_names_hits_those_and_others_are_rejected(tmp_path):
    (tmp_path / "t.csv").write_text("when,box\n10,r2/m1\n20,r1/m12\n30,r0/m1\n")
    cluster = ClusterConfig(racks=3, machines_per_rack=2)
    fields = {"file": "t.csv", "columns": {"time": "when", "machine": "box"}, "time_format": "seconds"}
    with pytest.raises(ScenarioError, match=r"t.csv:3: there is no machine 'r1/m12'; did you mean r1/m1\?"):
        read_trace(TraceConfig.model_validate(fields), "machine", cluster, tmp_path)
    reading = read_trace(TraceConfig.model_validate({**fields, "on_bad_row": "drop"}), "machine", cluster, tmp_path)
    assert [injection.target for injection in reading.injections] == ["r2/m1", "r0/m1"]
    assert reading.dropped == {"not in the cluster": 1}

"""Replay of flows over the network alone."""

from math import inf
from pathlib import Path

import pytest

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.hardware.metrics import METRICS
from feitian_sim.kernel import HOUR, SECOND, FactTables, ScenarioError, Simulation
from feitian_sim.kernel.measures.metric import Tables, get_upper_bound, measure
from feitian_sim.workloads.hardware.config import FlowsLoad
from tests.support.started_loads import started


def test_flows_share_a_nic_and_report_when_they_finished(tmp_path: Path, sim: Simulation) -> None:
    # 1 Gbit/s NICs: two flows into one machine get half each; the first ends at 1 + 2 s, the second after it,
    # both 30 us later: the latency between racks.
    (tmp_path / "f.csv").write_text("id,start_s,src,dst,bytes\n7,1.0,0,2,125000000\n8,1,1,2,250000000\n")
    cluster = ClusterConfig.model_validate({"racks": 2, "machines_per_rack": 2, "machine": {"nic": "1Gbit/s"}})
    tables = FactTables(sim.facts)
    load = FlowsLoad.model_validate({"kind": "flows", "file": "f.csv"})
    (running,) = started(DataCenter(sim, cluster), [load], base_dir=tmp_path)
    sim.run_until(100 * SECOND)
    assert running.check() == []
    flows = tables.view_columns("hardware.flow")
    assert flows["id"].tolist() == [7, 8]
    assert flows["start_s"].tolist() == [1.0, 1.0]
    assert flows["finish_s"].tolist() == pytest.approx([3.000_03, 4.000_03], abs=1e-6)
    assert flows["src"].tolist() == ["r0/m0", "r0/m1"]


def test_short_flows_take_the_latency_between_their_machines(tmp_path: Path, sim: Simulation) -> None:
    rows = "0,0,0,2,1\n1,1,0,1,1\n2,2,0,2,1500\n3,3,0,2,1000000\n"
    (tmp_path / "f.csv").write_text(f"id,start_s,src,dst,bytes\n{rows}")
    cluster = ClusterConfig.model_validate({"racks": 2, "machines_per_rack": 2, "machine": {"nic": "10Gbit/s"}})
    tables = FactTables(sim.facts)
    load = FlowsLoad.model_validate({"kind": "flows", "file": "f.csv"})
    started(DataCenter(sim, cluster), [load], base_dir=tmp_path)
    sim.run_until(10 * SECOND)
    flows = tables.view_columns("hardware.flow")
    # 5 us to a switch and from it, 10 us between switches; then 1.25 GB/s.
    took_us = (flows["finish_s"] - flows["start_s"]) * 1e6
    assert took_us.tolist() == pytest.approx([30.001, 10.001, 31.2, 830.0], abs=0.002)


def _replayed(sim: Simulation, folder: Path, **fields: str) -> list[float]:
    """When the flows of a trace that counts from 1970 start in a run of an hour."""
    (folder / "f.csv").write_text("id,start_s,src,dst,bytes\n1,1115818603,0,1,5\n2,1115818663,0,1,5\n")
    cluster = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 2})
    tables = FactTables(sim.facts)
    load = FlowsLoad.model_validate({"kind": "flows", "file": "f.csv", **fields})
    started(DataCenter(sim, cluster), [load], base_dir=folder, duration_ns=HOUR)
    sim.run_until(HOUR)
    return list(tables.view_columns("hardware.flow")["start_s"].tolist())


def test_flows_that_all_start_after_the_end_are_rejected(tmp_path: Path, sim: Simulation) -> None:
    """With their number, their span, the length of the run and the remedy."""
    with pytest.raises(ScenarioError) as rejected:
        _replayed(sim, tmp_path)
    for part in (
        "f.csv: none of its 2 flows",
        "from 1115818603s to 1115818663s",
        "of a run of 1h",
        "offset: 1115818603s",
    ):
        assert part in str(rejected.value)


def test_the_offset_is_the_time_of_the_trace_at_which_the_load_starts(tmp_path: Path, sim: Simulation) -> None:
    """Earlier flows are left out."""
    assert _replayed(sim, tmp_path, offset="1115818603s", start="1s") == [1.0, 61.0]
    assert _replayed(Simulation(seed=1), tmp_path, offset="1115818604s") == [59.0]


def test_flows_that_had_not_ended_and_flows_that_failed_are_measured(tmp_path: Path, sim: Simulation) -> None:
    # The first takes 1 s; the second would take 1,000 s; the machine of the third dies.
    rows = "0,0,0,1,125000000\n1,0,2,3,125000000000\n2,0,4,5,125000000000\n"
    (tmp_path / "f.csv").write_text(f"id,start_s,src,dst,bytes\n{rows}")
    cluster = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 6, "machine": {"nic": "1Gbit/s"}})
    tables = FactTables(sim.facts)
    datacenter = DataCenter(sim, cluster)
    started(datacenter, [FlowsLoad.model_validate({"kind": "flows", "file": "f.csv"})], base_dir=tmp_path)
    sim.call_at(5 * SECOND, datacenter.machines[5].crash, "test")
    sim.run_until(100 * SECOND)
    for probe in sim.final_probes:
        probe()
    for reported in sim.unfinished.list_facts():
        sim.emit(reported)
    values = measure(METRICS, Tables(tables.view_columns, duration_s=100.0))
    assert (values["hardware.flow_s.count"], values["hardware.flow_s.open"]) == (1, 1)
    assert (values["hardware.flow_s.max"], get_upper_bound(values["hardware.flow_s.max"])) == (100, inf)
    assert values["hardware.flows_failed_count"] == 1

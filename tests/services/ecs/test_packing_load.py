"""``instance-packing``: requests of a trace are placed, and leave, or come until enough was asked for."""

from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import FactTables, ScenarioError, Simulation
from feitian_sim.kernel.measures.metric import Tables, measure
from feitian_sim.services.ecs.loads.packing_config import PackingLoad
from feitian_sim.services.ecs.loads.packing_metrics import PACKING_METRICS
from tests.support.started_loads import started

AZURE = """\
vm_id,arrive_s,request_batch,vcpus,memory_gb,life_lo_s,life_hi_s,censored
vm0,0,b0,3,1,100,100,0
vm1,0,b1,3,1,0,0,1
vm2,50,b2,3,1,100,100,0
vm3,200,b3,3,1,100,100,0
"""
DLRM = """\
instance_sn,role,app_name,cpu_request,gpu_request,memory_request,max_instance_per_node,creation_time,deletion_time
i0,CN,app,1,0,1.0,1,,
i1,CN,app,1,0,1.0,1,,
i2,CN,app,1,0,1.0,1,,
"""


def packed(folder: Path, content: str, machines: int = 1, seed: int = 1, **options: Any) -> dict[str, float]:
    """The metrics after a load with this trace, on machines of 4 cores."""
    (folder / "trace.csv").write_text(content, encoding="utf-8")
    sim = Simulation(seed=seed)
    tables = FactTables(sim.facts)
    cluster = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": machines, "machine": {"cores": 4}})
    load = {"kind": "instance-packing", "format": "azure-vm", "file": "trace.csv", **options}
    (running,) = started(DataCenter(sim, cluster), [PackingLoad.model_validate(load)], base_dir=folder)
    sim.run_until(1)
    assert running.check() == []
    values = measure(PACKING_METRICS, Tables(tables.view_columns, duration_s=1))
    return {name.removeprefix("ecs.packing_"): value for name, value in values.items()}


def test_an_instance_leaves_room_for_later_ones_at_the_end_of_its_lifetime(tmp_path: Path) -> None:
    """Of four machines of three cores the last finds the place of the first; the one that stays keeps its own."""
    metrics = packed(tmp_path, AZURE, machines=2)
    assert (metrics["placed_count"], metrics["rejected_count"]) == (3, 1)
    assert metrics["cpu_ratio"] == 6 / 8


def test_oversubscribed_hosts_bear_more(tmp_path: Path) -> None:
    """Twice the CPUs: nothing is rejected on half of the hosts."""
    assert packed(tmp_path, AZURE, oversubscription=2.5)["rejected_count"] == 0


def test_nothing_leaves_while_requests_come_until_enough_was_requested(tmp_path: Path) -> None:
    """A host of 4 cores bears one of 3; six requests of 3 cores ask for 90 % of 20 cores."""
    metrics = packed(tmp_path, AZURE, machines=5, demand="90%", order="shuffled")
    assert (metrics["placed_count"], metrics["rejected_count"]) == (5, 1)
    # The core that is left on each host is of no use for the next request.
    assert metrics["stranded_cpu_ratio"] == 5 / 20


def test_anti_affinity_of_the_trace_holds(tmp_path: Path) -> None:
    """One instance of an application on each host."""
    metrics = packed(tmp_path, DLRM, machines=2, format="alibaba-dlrm")
    assert (metrics["placed_count"], metrics["rejected_count"], metrics["used_hosts_count"]) == (2, 1, 2)


def test_policies_are_compared_under_the_same_requests(tmp_path: Path) -> None:
    """What is drawn depends on the seed alone."""
    mixed = AZURE + "vm4,300,b4,1,1,100,100,0\n"
    found = [packed(tmp_path, mixed, 9, demand=2, policy=policy) for policy in ("best-fit", "random", "worst-fit")]
    requested = [metrics["placed_count"] + metrics["rejected_count"] for metrics in found]
    assert requested == [requested[0]] * 3


@pytest.mark.parametrize(
    ("options", "phrase"),
    [({"order": "shuffled"}, "shuffled needs demand"), ({"policy": "bestfit"}, "did you mean 'best-fit'")],
)
def test_options_that_make_no_sense_are_rejected(options: dict[str, Any], phrase: str) -> None:
    """With the remedy."""
    with pytest.raises(ValueError, match=phrase):
        PackingLoad.model_validate({"kind": "instance-packing", "format": "azure-vm", "file": "x", **options})


SCENARIO = """\
name: own
duration: 1s
cluster: {racks: 1, machines_per_rack: 3, machine: {cores: 4}}
load:
  - {kind: instance-packing, format: azure-vm, file: trace.csv, demand: 50%, policy: POLICY}
"""
OWN = """\
from feitian_sim.services.ecs.placement import HostPolicy

class Last(HostPolicy):
    skip: int = 0

    def choose(self, hosts, need, allowed, uniform):
        return len(allowed) - 1 - self.skip
"""


@pytest.mark.parametrize("policy", ["own.py:Last", "{kind: own.py:Last, skip: 1}"])
def test_a_policy_of_the_users_own_chooses(tmp_path: Path, policy: str) -> None:
    """It is named as everywhere else; a second instance on the same full host is rejected with its place in the code."""
    (tmp_path / "trace.csv").write_text(AZURE, encoding="utf-8")
    (tmp_path / "own.py").write_text(OWN, encoding="utf-8")
    (tmp_path / "own.yaml").write_text(SCENARIO.replace("POLICY", policy), encoding="utf-8")
    with pytest.raises(ScenarioError, match=r"own\.py:6: Last chose host [12], which is not among the allowed"):
        feitian_sim.run(tmp_path / "own.yaml", output=tmp_path / "out")

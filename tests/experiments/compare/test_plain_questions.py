"""Plain questions on a listed cluster: one design, a lost zone, a disk by its name, and retiring any host."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Section
from feitian_sim.experiments.planning.table.assess import assess
from feitian_sim.experiments.planning.table.rows import list_cells
from feitian_sim.experiments.planning.table.table import Cell
from feitian_sim.experiments.studies.incidents import create_loss, parse_incidents
from feitian_sim.faults.cluster_names import build_places
from feitian_sim.faults.fault import Target
from feitian_sim.faults.targets import list_candidates
from feitian_sim.faults.traces.replay import read_trace
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load
from feitian_sim.scenario.platform.wiring import build
from tests.support.assumptions import choose_assumptions
from tests.support.layouts import find_room

#: Zone y is the largest.
MACHINES = """\
name,zone,rack,disks,disk_capacity,disk_names
a,x,a,2,10GB,osd.0 osd.1
b,x,b,2,10GB,osd.3 osd.2
c,y,c,2,20GB,osd.4 osd.5
d,y,d,2,10GB,osd.6 osd.7
e,z,e,2,10GB,osd.8 osd.9
f,z,f,2,10GB,osd.10
"""


def _write(folder: Path, machines: str = MACHINES, **sections: Any) -> Path:
    (folder / "machines.csv").write_text(machines)
    scenario = {
        "name": "listed",
        "duration": "1h",
        "cluster": {"machine_list": {"file": "machines.csv"}},
        "pangu": {"model": "batched", "dataset": {"bytes": "6GB"}},
    }
    (folder / "listed.yaml").write_text(json.dumps(scenario | sections))
    return folder / "listed.yaml"


def _assess(path: Path, incidents: str, *settings: str) -> dict[str, Cell]:
    design = Design(load(path, settings))
    assumptions = choose_assumptions(design)
    sections = [Section.SURVIVAL, Section.INCIDENTS]
    return list_cells([assess(design, assumptions, sections, parse_incidents(incidents))], assumptions)


@pytest.mark.slow
def test_one_design_gets_what_happens_and_no_verdict(tmp_path: Path) -> None:
    without_racks = re.sub(r"(?m)^(\w,\w),\w,", r"\1,,", MACHINES)
    path = _write(tmp_path, without_racks, show=["pangu.repaired_bytes"])
    results = feitian_sim.assess(path, incidents="machine=b", output=tmp_path)
    values = results.table["listed"]
    # Zone x holds one copy of the data, on two equal machines.
    assert values["pangu.repaired_bytes"] == pytest.approx(3e9, rel=0.15)
    assert values["design.named_at_risk_s[machine=b]"] > 0
    assert "design.switch_ratio" not in values
    assert not results.recommended
    assert "Choose" not in repr(results)


@pytest.mark.slow
def test_a_lost_zone_shows_tolerance_and_lost_data(tmp_path: Path) -> None:
    three, one = (_assess(_write(tmp_path), "zone", f"pangu.replicas={count}") for count in (3, 1))
    assert [cells["design.tolerated_zones_count"].value for cells in (three, one)] == [2, 0]
    assert [cells["design.zone_at_risk_s"].outcome for cells in (three, one)] == ["rule broken", "data lost"]


def test_a_loss_hits_the_largest_zone_or_the_named_unit(tmp_path: Path) -> None:
    cluster = load(_write(tmp_path)).scenario.cluster
    hit = [
        list_candidates(
            Target.model_validate(create_loss(cluster, incident)["target"]),
            "disk",
            build_places(cluster, {"pangu.chunkserver": build_places(cluster, {}).servers}),
        )
        for incident in parse_incidents("zone, machine=e,disk=osd.3,machine=e")
    ]
    assert hit == [("b/b/d0",), ("e/e/d0", "e/e/d1"), ("c/c/d0", "c/c/d1", "d/d/d0", "d/d/d1")]


@pytest.mark.parametrize(
    ("incidents", "message"),
    [
        ("rack,zone", "the incident zone: the cluster has no zones"),
        ("rack,machine=g", r"there is no machine 'g' \(there are a, b, c"),
        ("disk=osd.33", "did you mean osd.3"),
        ("disk=osd.*", "matches 11 disks"),
        ("osd.3", "disk=osd.3"),
        ("growth=a", "no standard incident"),
    ],
)
def test_an_incident_without_its_unit_is_an_error(tmp_path: Path, incidents: str, message: str) -> None:
    machines = MACHINES.replace(",zone", "").replace(",x", "").replace(",y", "").replace(",z", "")
    with pytest.raises(ScenarioError, match=message):
        feitian_sim.assess(_write(tmp_path, machines), incidents=incidents, output=tmp_path)


@pytest.mark.parametrize(
    "change",
    [
        "pangu.placement=pangu",
        "pangu.placement=crush",
        "cluster.added.racks=1",
        "cluster.machine.disks=3",
        "cluster.machine_list.exclude=d",
    ],
)
def test_a_disk_keeps_its_name_under_any_design(tmp_path: Path, change: str) -> None:
    path = _write(tmp_path, faults=[{"kind": "disk-fail", "at": "1m", "target": {"disk": "osd.3"}}])
    scenario = load(path, [change]).scenario
    assert list_candidates(scenario.faults[0].target, "disk", build_places(scenario.cluster, {})) == ("b/b/d0",)
    with pytest.raises(ScenarioError, match=r"no disk 'osd.11'.*osd.0, osd.1"):
        load(path, [change, "faults[0].target.disk=osd.11"])


@pytest.mark.slow
def test_an_import_keeps_the_names_of_its_osds(tmp_path: Path) -> None:
    osd = {"type": "osd", "device_class": "hdd", "crush_weight": 1, "reweight": 1, "kb": 2**30, "kb_used": 2**28}
    nodes: list[dict[str, Any]] = [{"id": -1, "name": "default", "type": "root", "children": [-2, -3, -4]}]
    for index, host in enumerate("abc"):
        numbers = [index + 10, index]
        nodes.append({"id": -2 - index, "name": host, "type": "host", "children": numbers})
        nodes += [osd | {"id": number, "name": f"osd.{number}", "status": "up"} for number in numbers]
    (tmp_path / "tree.json").write_text(json.dumps({"nodes": nodes}))
    output = tmp_path / "tree.yaml"
    assert invoke(["import", "ceph", str(tmp_path / "tree.json"), "-o", str(output)]) is ExitCode.DONE
    labels = load(output, lint=False).scenario.cluster.disk_labels
    assert (labels["b/b/d0"], labels["b/b/d1"]) == ("osd.1", "osd.11")


@pytest.mark.slow
def test_traces_controllers_and_surveys_know_the_names_of_disks(tmp_path: Path) -> None:
    (tmp_path / "failures.csv").write_text("time,host,disk\n2024-01-01T00:01:00,b,osd.3\n")
    trace = {"file": "failures.csv", "time_format": "iso", "columns": {"time": "time", "machine": "host", "disk": "disk"}}
    loaded = load(_write(tmp_path, faults=[{"kind": "disk-fail", "trace": trace}]))
    reading = read_trace(loaded.scenario.faults[0].trace, "disk", loaded.scenario.cluster, tmp_path, ends=False)
    assert [injection.target for injection in reading.injections] == ["b/b/d0"]
    assert build(loaded).datacenter.disk("osd.2").name == "b/b/d1"
    room = find_room(load(_write(tmp_path, MACHINES.replace("osd.10", "osd.10 osd.11"))))
    assert room.limiting_disk.startswith("osd.")


@pytest.mark.parametrize(("names", "message"), [("osd.3", "line 3 is called osd.3 too"), ("p q r", "has 3 names")])
def test_names_of_disks_are_distinct_and_fit_the_machine(tmp_path: Path, names: str, message: str) -> None:
    with pytest.raises(ScenarioError, match=f"machines.csv:7: column disk_names: .*{message}"):
        load(_write(tmp_path, MACHINES.replace("osd.10", names)))


@pytest.mark.slow
@pytest.mark.parametrize("hosts", [*"abcdef", ["a", "c", "e"]])
def test_any_host_can_be_retired_where_masters_are_not_simulated(tmp_path: Path, hosts: str | list[str]) -> None:
    path = _write(tmp_path, operations=[{"kind": "machine-decommission", "at": "1m", "target": {"machine": hosts}}])
    (operation,) = load(path).scenario.operations
    assert operation.target.model_dump(mode="json")["machine"] == hosts


@pytest.mark.slow
def test_the_host_of_a_master_is_emptied_in_the_batched_model_only(tmp_path: Path) -> None:
    path = _write(tmp_path, operations=[{"kind": "machine-decommission", "at": "1m", "target": {"machine": "a"}}])
    assert build(load(path)).run().metrics["pangu.moved_bytes"] == pytest.approx(3e9, rel=0.15)
    with pytest.raises(ScenarioError, match=r"runs pangu.master.*machine-drain.*pangu.model: batched"):
        load(path, ["pangu.model=explicit"])


@pytest.mark.slow
def test_a_stripe_that_is_crowded_onto_fewer_racks_breaks_the_rule_of_each_policy(tmp_path: Path) -> None:
    path = _write(
        tmp_path,
        cluster={"racks": 3, "machines_per_rack": 6, "machine": {"disks": 1, "disk": {"capacity": "10GB"}}},
        pangu={"dataset": {"bytes": "12GB"}, "redundancy": "rs-6-3"},
    )
    for policy in ("hdfs", "copyset"):
        cells = _assess(path, "machine,rack", f"pangu.placement={policy}")
        assert [cells[f"design.{level}_at_risk_s"].outcome for level in ("machine", "rack")] == [None, "rule broken"]

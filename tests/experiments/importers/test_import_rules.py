"""The rule of a dump without pools, clusters with too few hosts, and listed fills. All values are worked out by hand."""

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.importers.hdfs import import_hdfs
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Room, Section
from feitian_sim.experiments.planning.table.assess import assess
from feitian_sim.pangu.redundancy import parse_redundancy
from feitian_sim.scenario import load
from tests.experiments.importers.test_import_clusters import report
from tests.support.assumptions import choose_assumptions

TB = 10**12
TIB = 1 << 40


@pytest.fixture(autouse=True)
def work_in_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def create_hdfs(fills: Sequence[float | None], *, racks: int = 0, sizes_tb: Sequence[int] = ()) -> str:
    """Datanodes of 10 TB, in the racks in turn. One without a fill is dead, and lists no capacity."""
    sections: dict[str, list[str]] = {"Live": [], "Dead": []}
    for number, fill in enumerate(fills):
        capacity_bytes = 0 if fill is None else (sizes_tb[number] if sizes_tb else 10) * TB
        sections["Dead" if fill is None else "Live"].append(
            f"Name: 10.0.0.{number}:9866\nHostname: h{number}\nDecommission Status : Normal\n"
            + (f"Rack: /k{number % racks}\n" if racks else "")
            + f"Configured Capacity: {capacity_bytes}\nDFS Used: {round((fill or 0) * capacity_bytes)}\n"
            "Last contact: now\n"
        )
    listed = (f"{name} datanodes ({len(nodes)}):\n{''.join(nodes)}" for name, nodes in sections.items())
    return "Configured Capacity: 1\n" + "".join(listed)


def create_tree(fills: Sequence[float | None], *, racks: int = 1, ssd_host: int = -1) -> str:
    """Hosts with one OSD of 2 TiB, in the racks in turn. One without a fill is out, and lists no size."""
    nodes: list[dict[str, Any]] = [{"id": -1, "name": "default", "type": "root", "children": [*range(-1 - racks, -1)]}]
    for rack in range(racks):
        hosts = [-100 - number for number in range(rack, len(fills), racks)]
        nodes.append({"id": -2 - rack, "name": f"k{rack}", "type": "rack", "children": hosts})
    for number, fill in enumerate(fills):
        nodes.append({"id": -100 - number, "name": f"h{number}", "type": "host", "children": [number]})
        osd = {"id": number, "name": f"osd.{number}", "device_class": "ssd" if number == ssd_host else "hdd"}
        if fill is None:
            state = {"kb": 0, "kb_used": 0, "pgs": 0, "reweight": 0, "status": "down"}
        else:
            state = {"kb": 2 << 30, "kb_used": round(fill * (2 << 30)), "pgs": round(60 * fill)}
        nodes.append(osd | state | {"crush_weight": 2})
    return json.dumps({"nodes": nodes})


def import_dump(dump: str, redundancy: str = "", **options: Any) -> tuple[str, Any]:
    """Return the opening and the scenario, which is written to c.yaml."""
    Path("dump").write_text(dump)
    importer = import_ceph if dump.startswith("{") else import_hdfs
    imported = importer([Path("dump")], redundancy=parse_redundancy(redundancy) if redundancy else None, **options)
    imported.write(Path("c.yaml"), force=True)
    return " ".join(imported.opening), load("c.yaml", lint=False).scenario


def compute_fill(scenario: Any) -> float:
    return float(scenario.pangu.dataset.bytes / scenario.pangu.scheme.data_share_ratio / scenario.cluster.capacity_bytes)


@pytest.mark.parametrize("create", [create_hdfs, create_tree])
@pytest.mark.parametrize(
    ("redundancy", "domain", "spread"),
    [("replicas-2", "host", {"machine": 1}), ("replicas-2", "rack", {"rack": 1}), ("rs-4-2", "host", {"machine": 1})],
)
def test_the_disks_keep_their_fill_under_the_stated_rule(create: Any, redundancy: str, domain: str, spread: Any):
    opening, scenario = import_dump(create([0.78] * 8, racks=4), redundancy, failure_domain=domain)
    assert (opening, scenario.pangu.redundancy) == ("", redundancy)
    assert scenario.pangu.spread.model_dump(exclude_none=True) | {"machine": 1} == spread | {"machine": 1}
    assert compute_fill(scenario) == pytest.approx(0.78, abs=0.001)


@pytest.mark.parametrize("create", [create_hdfs, create_tree])
def test_the_opening_names_the_options_that_were_not_given(create: Any):
    dump = create([0.5] * 4)
    opening = import_dump(dump)[0]
    assert all(part in opening for part in ("assumes replicas-3", "--redundancy", "--failure-domain"))
    opening = import_dump(dump, "replicas-2")[0]
    assert ("--redundancy" in opening, "--failure-domain" in opening) == (False, True)


def test_the_default_rule_of_ceph_takes_every_class():
    opening, scenario = import_dump(create_tree([0.5] * 4, ssd_host=2))
    assert (scenario.cluster.server_count, "--device-class" in opening) == (4, True)
    opening, scenario = import_dump(create_tree([0.5] * 4, ssd_host=2), device_class="hdd")
    assert (scenario.cluster.server_count, "--device-class" in opening) == (3, False)


@pytest.mark.slow
@pytest.mark.parametrize("create", [create_hdfs, create_tree])
@pytest.mark.parametrize(
    ("fills", "redundancy"),
    [([0.6, 0.6, None], "replicas-3"), ([0.6, None, None], "replicas-3"), ([0.6, 0.6, 0.6, None], "rs-2-2")],
)
def test_hosts_that_the_rule_needs_are_restored(create: Any, fills: list[float | None], redundancy: str):
    """Every host has one piece of all data, so the restored hosts become as full as the others."""
    opening, scenario = import_dump(create(fills), redundancy)
    assert opening.startswith("All data lacks a copy")
    assert f"h{len(fills) - 1}" in opening
    assert (scenario.pangu.redundancy, scenario.cluster.server_count) == (redundancy, len(fills))
    assert compute_fill(scenario) == pytest.approx(0.6, abs=0.001)


@pytest.mark.parametrize("create", [create_hdfs, create_tree])
def test_a_host_that_the_rule_can_spare_stays_out(create: Any):
    opening, scenario = import_dump(create([0.6, 0.6, 0.6, None]))
    assert ("lacks" in opening, scenario.cluster.server_count) == (False, 3)


@pytest.mark.parametrize("create", [create_hdfs, create_tree])
def test_the_opening_says_when_a_code_has_too_few_pieces_left(create: Any):
    assert "too few pieces" not in import_dump(create([0.6, 0.6, None, None]), "rs-2-2")[0]
    assert "too few pieces" in import_dump(create([0.6, None, None, None]), "rs-2-2")[0]


@pytest.mark.parametrize(("create", "fill"), [(create_hdfs, 0.4), (create_tree, 0.6)])
def test_a_rack_that_the_rule_needs_is_restored(create: Any, fill: float):
    """HDFS has made the third replica in one of the two racks that are left. CRUSH has not."""
    opening, scenario = import_dump(create([0.6, 0.6, None] * 2, racks=3), "replicas-3", failure_domain="rack")
    assert ("needs 3 racks" in opening, scenario.cluster.server_count) == (True, 6)
    assert compute_fill(scenario) == pytest.approx(fill, abs=0.001)


def test_a_report_restores_the_rack_that_its_pool_needs():
    """Two of three racks hold 4 TiB, which are two copies of 2 TiB."""
    dump = report("take west~hdd", "chooseleaf_firstn 0 rack")
    for osd in dump["osdmap"]["osds"][30:]:
        osd |= {"in": 0, "up": 0}
    dump["osd_sum_by_class"] = {"hdd": {"kb": 80 << 30, "kb_used": 4 << 30}, "ssd": {"kb": 10 << 30, "kb_used": 1 << 30}}
    dump["pool_stats"][1]["stat_sum"] |= {"num_object_copies": 3000, "num_objects_degraded": 1000}
    opening, scenario = import_dump(json.dumps(dump))
    assert opening.startswith("All data lacks a copy")
    assert (scenario.cluster.rack_names, scenario.pangu.replicas) == (("k3", "k4", "k5"), 3)
    assert scenario.pangu.dataset.bytes == pytest.approx(2 * TIB, rel=0.01)


REFUSALS = [
    (create_hdfs([0.5, None]), "", "needs 3 hosts, but the dump has only 2"),
    (create_tree([0.5, None]), "", "needs 3 hosts, but the dump has only 2"),
    (create_tree([0.5] * 5), "--redundancy rs-4-2", "needs 6 hosts"),
    (create_tree([0.5] * 4, racks=2), "--failure-domain rack", "needs 3 racks"),
    (create_hdfs([0.5] * 4, racks=2), "--failure-domain rack", "leave out --failure-domain"),
    (create_hdfs([0.5] * 4), "--failure-domain rack", "name no racks"),
    (create_hdfs([0.5] * 4), "--failure-domain osd", "one of host, rack, zone"),
    (create_tree([0.5] * 4), "--failure-domain room", "one of osd, host, rack"),
    (create_tree([0.5] * 4), "--redundancy 4+2", "rs-6-3"),
    (create_hdfs([0.5] * 4), "--redundancy replicas-0", "--redundancy"),
    (create_hdfs([0.5] * 9), "--redundancy replicas-9", "1 to 8 replicas"),
    (json.dumps(report()), "--redundancy replicas-2", "--redundancy: dump states the rule"),
    (json.dumps(report()), "--failure-domain host", "--failure-domain: dump states the rule"),
]


@pytest.mark.parametrize(("dump", "options", "message"), REFUSALS, ids=range(len(REFUSALS)))
def test_a_rule_that_cannot_apply_is_refused(dump: str, options: str, message: str, capsys: Any):
    Path("dump").write_text(dump)
    assert invoke(["import", "ceph" if dump.startswith("{") else "hdfs", "dump", *options.split()]) != ExitCode.DONE
    assert message in " ".join(capsys.readouterr().err.split())
    assert not Path("scenario.yaml").exists()


def measure_room() -> Room:
    design = Design(load("c.yaml", ["pangu.max_pieces=20000"], lint=False))
    room = assess(design, choose_assumptions(design), [Section.ROOM]).room
    assert isinstance(room, Room), room
    return room


@pytest.mark.slow
@pytest.mark.parametrize("racks", [0, 8], ids=["rack-spread", "hdfs"])
def test_empty_datanodes_add_capacity(racks: int):
    import_dump(create_hdfs([0.8] * 4 + [0] * 4, racks=racks, sizes_tb=[12] * 8), disks=1)
    room = measure_room()
    assert room.stored_bytes == pytest.approx(12.8 * TB, rel=0.001)
    assert room.capacity_bytes == pytest.approx(8 * 12 * TB * 0.85 / 3, rel=0.02)
    assert room.usable_bytes == pytest.approx(7 * 12 * TB * 0.85 / 3, rel=0.02)


@pytest.mark.slow
def test_empty_datanodes_of_another_size_add_their_capacity():
    import_dump(create_hdfs([0.8] * 4 + [0] * 2, sizes_tb=[12] * 4 + [6] * 2), disks=1)
    assert measure_room().capacity_bytes == pytest.approx(60 * TB * 0.85 / 3, rel=0.02)


@pytest.mark.slow
@pytest.mark.parametrize("redundancy", ["replicas-2", "rs-2-1"])
def test_under_crush_the_fullest_listed_disk_limits_the_capacity(redundancy: str):
    import_dump(create_tree([0.7, 0.6, 0.6, 0.6, 0.6, 0.5]), redundancy)
    room = measure_room()
    assert room.capacity_bytes == pytest.approx(room.stored_bytes * 0.85 / 0.7, rel=0.02)
    assert room.usable_bytes < room.capacity_bytes

"""A Ceph import keeps the real map and the healed bytes, and its variants place these bytes afresh."""

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.planning.model import RepairOutcome
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.crush.map_file import read_map_file
from feitian_sim.scenario import build, load
from tests.support.layouts import find_outcome, find_room, list_survival

TIB = 1 << 40


def create_report(roots: Sequence[tuple[int, int]], pools: Sequence[dict[str, float]], groups: int = 16) -> Any:
    """Each root has so many hosts, with so many disks of 1 TiB. A pool has three replicas, and its sizes are in TiB."""
    buckets: list[dict[str, Any]] = []
    rules = []
    osd_count = 0

    def add_bucket(kind: str, items: list[dict[str, int]]) -> dict[str, int]:
        buckets.append({"id": -1 - len(buckets), "name": f"{kind}{len(buckets)}", "type_name": kind, "items": items})
        return {"id": -len(buckets), "weight": sum(item["weight"] for item in items)}

    for host_count, disk_count in roots:
        hosts = []
        for _ in range(host_count):
            hosts.append(add_bucket("host", [{"id": osd_count + disk, "weight": 65536} for disk in range(disk_count)]))
            osd_count += disk_count
        take = {"op": "take", "item": add_bucket("root", hosts)["id"]}
        steps = [take, {"op": "chooseleaf_firstn", "num": 0, "type": "host"}, {"op": "emit"}]
        rules.append({"rule_id": len(rules), "steps": steps})
    common = {"type": 1, "size": 3, "pg_num": groups}
    return {
        "version": "18.2.0",
        "osd_sum": {"kb": osd_count << 30, "kb_used": sum(pool["used"] for pool in pools) * 2**30},
        "crushmap": {
            "buckets": buckets,
            "rules": rules,
            "devices": [{"id": n, "class": "hdd"} for n in range(osd_count)],
        },
        "osdmap": {
            "osds": [{"osd": number, "up": 1, "in": 1} for number in range(osd_count)],
            "pools": [
                common | {"pool": number, "pool_name": f"p{number}", "crush_rule": pool.get("root", 0)}
                for number, pool in enumerate(pools)
            ],
            "pg_upmap_items": [],
        },
        "pool_stats": [
            {
                "poolid": number,
                "store_stats": {"allocated": pool.get("allocated", pool["used"]) * TIB},
                "stat_sum": {
                    "num_bytes": pool["data"] * TIB,
                    "num_object_copies": 3000,
                    "num_objects_degraded": 3000 * pool.get("missing", 0),
                },
            }
            for number, pool in enumerate(pools)
        ],
    }


def create_tree(hosts: Sequence[Sequence[tuple[float, int]]], group_tib: float) -> Any:
    """Each disk has its size in TiB, and its groups."""
    nodes: list[dict[str, Any]] = [{"id": -1, "name": "default", "type": "root", "children": []}]
    number = 0
    for index, disks in enumerate(hosts):
        nodes[0]["children"].append(-2 - index)
        children = list(range(number, number + len(disks)))
        nodes.append({"id": -2 - index, "name": f"h{index}", "type": "host", "children": children})
        for size_tib, groups in disks:
            usage = {"kb": size_tib * 2**30, "kb_used": groups * group_tib * 2**30, "pgs": groups}
            nodes.append({"id": number, "name": f"osd.{number}"} | usage)
            number += 1
    return {"nodes": nodes}


def import_dump(dump: Any, folder: Path, **options: Any) -> Imported:
    (folder / "dump").write_text(dump if isinstance(dump, str) else json.dumps(dump))
    imported = import_ceph([folder / "dump"], **options)
    imported.write(folder / "c.yaml", force=True)
    return imported


def load_variant(folder: Path, others: dict[str, Any] | None = None, **pangu: Any) -> Any:
    document = {"extends": "./c.yaml", "pangu": {"max_pieces": 5000} | pangu} | (others or {})
    (folder / "variant.yaml").write_text(json.dumps(document))
    return load(folder / "variant.yaml")


def compute_usable_bytes(folder: Path, **pangu: Any) -> float:
    return find_room(load_variant(folder, **pangu)).usable_bytes


def is_repaired(folder: Path, kind: str, target: dict[str, str]) -> bool:
    fault = {"kind": kind, "at": "1m", "replace_after": None, "target": target}
    metrics = build(load_variant(folder, {"duration": "10d", "faults": [fault]})).run().metrics
    return not metrics["pangu.under_replicated_chunks_count"]


def read_data_tib(folder: Path) -> float:
    return float(load_variant(folder).scenario.pangu.dataset.bytes / TIB)


@pytest.mark.parametrize("allocated", [1.2, 1.5], ids=["without the lost copies", "with them"])
def test_missing_copies_count_once(tmp_path: Path, allocated: float):
    """The second pool is on the same disks and healthy; the third has a root of its own."""
    degraded = {"data": 0.5, "used": 1.2, "allocated": allocated, "missing": 0.2}
    pools = [degraded, {"data": 0.25, "used": 0.75}, {"root": 1, "data": 0.3, "used": 0.9}]
    imported = import_dump(create_report([(4, 2), (3, 1)], pools), tmp_path)
    assert read_data_tib(tmp_path) == pytest.approx(0.75, rel=1e-4)
    assert any("13.3% of the copies" in line for line in imported.read)


@pytest.mark.parametrize("is_counted", [False, True])
def test_the_copies_of_a_disk_that_is_down_count_once(tmp_path: Path, is_counted: bool):
    """With three hosts of one disk, each has a third of the copies."""
    pool = {"data": 0.5, "used": 1.5 if is_counted else 1.0, "missing": 1 / 3}
    report = create_report([(3, 1)], [pool])
    report["osdmap"]["osds"][0]["up"] = 0
    report["osd_sum"]["kb"] = (3 if is_counted else 2) << 30
    import_dump(report, tmp_path)
    assert read_data_tib(tmp_path) == pytest.approx(0.5, rel=1e-4)
    assert load_variant(tmp_path).scenario.cluster.capacity_bytes == 3 * TIB


def test_data_that_does_not_fit_when_healed_is_a_warning(tmp_path: Path):
    imported = import_dump(create_report([(3, 1)], [{"data": 1.2, "used": 2.7, "missing": 0.25}]), tmp_path)
    assert "would be 120% full" in imported.warnings[0]


def test_the_fill_of_a_disk_sums_all_pools(tmp_path: Path):
    """The second pool has one group, which is on three of the four disks. Upmaps put the first on all but osd.0."""
    report = create_report([(4, 1)], [{"data": 0.4, "used": 1.2}, {"data": 0.3, "used": 0.9}], groups=4)
    report["osdmap"]["pools"][1]["pg_num"] = 1
    for pool, groups in enumerate((4, 1)):
        mappings = [{"from": 3 * pool, "to": target} for target in range(4)]
        report["osdmap"]["pg_upmap_items"] += [{"pgid": f"{pool}.{n}", "mappings": mappings} for n in range(groups)]
    report["num_pg_by_osd"] = [{"osd": n, "num_acting_pg": count} for n, count in enumerate((1, 5, 5, 4))]
    imported = import_dump(report, tmp_path)
    assert not imported.warnings
    assert "The fullest disk is osd.1, at 70.0% with full redundancy." in imported.read
    assert compute_usable_bytes(tmp_path) == pytest.approx(0.85 * TIB, rel=1e-3)


def test_listed_counts_that_the_map_does_not_give_are_followed_with_a_warning(tmp_path: Path):
    """The mean is 32 groups and 64 %, so 40 groups are 80 %."""
    report = create_report([(6, 1)], [{"data": 1.28, "used": 3.84}], groups=64)
    report["num_pg_by_osd"] = [{"osd": n, "num_acting_pg": count} for n, count in enumerate((40, 24, 32, 32, 32, 32))]
    imported = import_dump(report, tmp_path)
    assert "num_pg_by_osd disagrees" in imported.warnings[0]
    assert "The fullest disk is osd.0, at 80.0% with full redundancy." in imported.read
    assert load_variant(tmp_path).scenario.pangu.placement["balancer"] is False


def test_an_unsupported_map_is_generated_with_a_warning(tmp_path: Path):
    report = create_report([(4, 1)], [{"data": 0.1, "used": 0.3}])
    report["crushmap"]["buckets"][0]["alg"] = "straw"
    report["crushmap"]["tunables"] = {"chooseleaf_stable": 0}
    report["osdmap"]["pg_upmap_items"] = [{"pgid": "0.1", "mappings": [{"from": 2147483647, "to": 1}]}]
    assert "straw buckets, tunables from before Jewel" in import_dump(report, tmp_path).warnings[0]
    assert not read_map_file(tmp_path / "c.crush.json").pools[0].upmaps


@pytest.mark.slow
def test_a_group_that_the_reweights_reject_still_has_all_its_replicas(tmp_path: Path):
    report = create_report([(3, 1)], [{"data": 0.1, "used": 0.3}])
    report["osdmap"]["osds"][0]["weight"] = 0.5
    import_dump(report, tmp_path)
    assert list_survival(load_variant(tmp_path))["machine"].unit_count == 3


@pytest.mark.slow
def test_a_large_disk_cannot_be_rebuilt_on_the_small_ones_of_its_host(tmp_path: Path):
    """Each host holds 2.7 TiB, and has 2 TiB without its large disk."""
    import_dump(create_tree([[(4, 16), (1, 4), (1, 4)]] * 3, 2.7 / 24), tmp_path)
    assert find_outcome(load_variant(tmp_path), "disk") is RepairOutcome.NO_ROOM
    assert not is_repaired(tmp_path, "disk-fail", {"disk": "h0/h0/d0"})
    assert is_repaired(tmp_path, "disk-fail", {"disk": "h0/h0/d1"})


@pytest.mark.slow
def test_a_healed_cluster_has_no_room_for_the_loss_of_another_host(tmp_path: Path):
    """It is 64 % full now and 80 % when healed, so three of its four hosts would be 106 % full."""
    import_dump(create_report([(4, 1)], [{"data": 1.06, "used": 2.544, "missing": 0.2}], groups=256), tmp_path)
    assert read_data_tib(tmp_path) == pytest.approx(1.06, rel=1e-4)
    assert not is_repaired(tmp_path, "machine-loss", {"machine": "host0"})


@pytest.mark.slow
def test_growth_does_not_undo_the_listed_fills(tmp_path: Path):
    """A ninth host takes a ninth of the 8 TiB, and a little more moves. Evening out the others would add 0.5 TiB."""
    import_dump(create_tree([[(1, 108), (1, 84)]] * 8, 1 / 192), tmp_path)
    assert read_map_file(tmp_path / "c.crush.json").upmaps == "fitted"
    rows = (path := tmp_path / "c.machines.csv").read_text().splitlines()
    path.write_text("\n".join([*rows, rows[-1].replace("h7", "h8").replace("osd.1", "osd.2")]))
    operations = [{"kind": "machine-add", "at": "1m", "target": {"machine": "h8"}}]
    loaded = load_variant(tmp_path, {"duration": "10d", "faults": [], "operations": operations})
    assert 0.8 < build(loaded).run().metrics["pangu.balance_moved_bytes"] / TIB < 1.15


@pytest.mark.slow
def test_new_empty_disks_add_their_capacity(tmp_path: Path):
    """85 % of 9 TiB in three replicas are 2.55 TiB, less a scatter of 12 % for each disk. The listed fills allow 0.96."""
    import_dump(create_tree([[(1, 114), (1, 7), (1, 7)]] * 3, 0.8 / 114), tmp_path)
    assert read_map_file(tmp_path / "c.crush.json").upmaps == "backfilling"
    assert 1.7 < compute_usable_bytes(tmp_path) / TIB < 2.55


@pytest.mark.slow
def test_only_the_imported_design_keeps_the_listed_fills(tmp_path: Path):
    """osd.0 has 48 groups where the mean is 32. With 4,096 groups, the fullest disk is about 6 % above the mean."""
    import_dump(create_tree([[(1, 48), (1, 16)], *[[(1, 32), (1, 32)]] * 5], 1 / 64), tmp_path)
    assert read_map_file(tmp_path / "c.crush.json").upmaps == "fitted"
    raw_bytes = 0.85 * 12 * TIB
    assert compute_usable_bytes(tmp_path) == pytest.approx(raw_bytes / 3 / 1.5, rel=0.01)
    groups = {"kind": "crush", "groups": 4096}
    assert 0.9 < compute_usable_bytes(tmp_path, placement=groups) / (raw_bytes / 3) < 1
    assert 0.9 < compute_usable_bytes(tmp_path, placement=groups, redundancy="rs-3-2") / (raw_bytes * 3 / 5) < 1


PLAIN_TREE = "ID CLASS WEIGHT TYPE NAME STATUS REWEIGHT PRI-AFF\n-1 6.00000 root default\n" + "".join(
    f"-{n + 2} 2.00000 host h{n}\n{n} hdd 2.00000 osd.{n} up 1.00000 1.00000\n" for n in range(3)
)


def test_a_tree_without_sizes_has_the_stated_data(tmp_path: Path):
    assert not import_dump(PLAIN_TREE, tmp_path, data_bytes=TIB // 4).warnings
    assert (read_data_tib(tmp_path), load_variant(tmp_path).scenario.cluster.capacity_bytes) == (0.25, 6 * TIB)
    assert "state the data with --data" in import_dump(PLAIN_TREE, tmp_path).warnings[0]
    with pytest.raises(ScenarioError, match=r"--data: osd\.0 would be 150% full"):
        import_dump(PLAIN_TREE, tmp_path, data_bytes=3 * TIB)
    with pytest.raises(ScenarioError, match="the table is truncated"):
        import_dump("".join(PLAIN_TREE.splitlines(True)[:-1]), tmp_path)


def test_a_map_file_whose_buckets_share_their_items_is_rejected(tmp_path: Path):
    """Two buckets on each of 25 levels would have 33 million paths."""
    import_dump(create_report([(3, 1)], [{"data": 0.1, "used": 0.3}]), tmp_path)
    document = json.loads((path := tmp_path / "c.crush.json").read_text())
    for number in range(100, 150):
        below = {str(-(number // 2 * 2 + step)): 1 for step in (2, 3) if number < 148}
        document["buckets"][str(-number)] = {"name": "b", "type": "rack", "items": below}
    path.write_text(json.dumps(document))
    with pytest.raises(ScenarioError, match=r"buckets: .* must form a tree"):
        read_map_file(path)


@pytest.mark.slow
@pytest.mark.data("ceph_reports_with_maps")
@pytest.mark.parametrize("name", ["erasure-coded", "three-zones", "two-sites"])
def test_a_real_report_gives_the_groups_that_it_lists(data_dir: Path, name: str):
    imported = import_ceph([data_dir / "clusters" / "with-maps" / f"ceph-report-{name}.json.gz"])
    assert not imported.warnings
    assert "The map gives each OSD the groups of num_pg_by_osd, to within 2." in imported.read


@pytest.mark.slow
@pytest.mark.data("ceph_reports_with_maps")
def test_the_scenario_has_the_fullest_disk_of_the_report(data_dir: Path, tmp_path: Path):
    """This one has reweights, upmaps, two pools, and two groups that CRUSH cannot complete."""
    imported = import_ceph([data_dir / "clusters" / "with-maps" / "ceph-report-three-zones.json.gz"])
    imported.write(tmp_path / "c.yaml")
    (fullest,) = (line for line in imported.read if line.startswith("The fullest disk"))
    scenario = load_variant(tmp_path).scenario
    fill = 0.85 * scenario.pangu.dataset.bytes / compute_usable_bytes(tmp_path)
    assert fill == pytest.approx(float(fullest.partition(" at ")[2].partition("%")[0]) / 100, abs=0.002)

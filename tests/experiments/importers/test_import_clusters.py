"""``feitian import`` for Ceph, HDFS and Kubernetes, on small hand-written dumps and on real ones."""

import gzip
import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.pangu.dataset import estimate_data_bytes
from feitian_sim.scenario import load
from tests.support.layouts import list_survival

TIB = 1 << 40
Import = Callable[..., Any]


@pytest.fixture
def imported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Import:
    """Import a dump, given as text or as a JSON document, and load the scenario."""
    monkeypatch.chdir(tmp_path)

    def run(kind: str, dump: Any, *options: str) -> Any:
        Path("dump").write_text(dump if isinstance(dump, str) else json.dumps(dump))
        assert invoke(["import", kind, "dump", "--force", *options]) == ExitCode.DONE
        return load("scenario.yaml").scenario

    return run


def report(*steps: str, size: int = 3, profile: dict[str, str] | None = None, site: str = "datacenter") -> Any:
    """2 sites x 3 racks x 2 hosts, each with 2 hard disks of 4 TiB (6 TiB used in all) and an SSD of 1 TiB (1 TiB).

    Steps are ``take BUCKET``, ``emit`` or ``OP NUM TYPE``. Pool ``big`` has this rule; ``fast`` is on the SSDs.
    """
    buckets: list[dict[str, Any]] = []

    def bucket(name: str, kind: str, items: list[tuple[int, int]]) -> tuple[int, int]:
        listed = [{"id": number, "weight": weight << 16} for number, weight in items]
        buckets.append({"id": -1 - len(buckets), "name": name, "type_name": kind, "items": listed})
        return -len(buckets), sum(weight for _, weight in items)

    hosts = [bucket(f"h{n}", "host", [(3 * n, 4), (3 * n + 1, 4), (3 * n + 2, 1)]) for n in range(12)]
    racks = [bucket(f"k{n}", "rack", hosts[2 * n : 2 * n + 2]) for n in range(6)]
    bucket("default", "root", [bucket("east", site, racks[:3]), bucket("west", site, racks[3:])])

    def mirror(number: int, device_class: str) -> tuple[int, int]:
        if number >= 0:
            return number, {"hdd": (4, 4, 0), "ssd": (0, 0, 1)}[device_class][number % 3]
        real = buckets[~number]
        items = [mirror(item["id"], device_class) for item in real["items"]]
        return bucket(f"{real['name']}~{device_class}", real["type_name"], [item for item in items if item[1]])

    mirror(-21, "hdd")
    mirror(-21, "ssd")
    bucket("empty", "root", [])
    ids = {item["name"]: item["id"] for item in buckets}

    def rule(number: int, *texts: str) -> dict[str, Any]:
        found = [
            {"op": op} | ({"item": ids[rest[0]]} if op == "take" else dict(zip(("num", "type"), rest, strict=False)))
            for op, *rest in map(str.split, (*texts, "emit"))
        ]
        return {"rule_id": number, "steps": found}

    pool = {"type": 3 if profile else 1, "size": size, "erasure_code_profile": "code"}
    return {
        "crushmap": {
            "devices": [{"id": n, "class": "ssd" if n % 3 == 2 else "hdd"} for n in range(36)],
            "buckets": buckets,
            "rules": [
                rule(0, "take default~ssd", "chooseleaf_firstn 0 host"),
                rule(7, *(steps or ("take default~hdd", "chooseleaf_firstn 0 host"))),
            ],
        },
        "osdmap": {
            "pools": [
                {"pool": 1, "pool_name": "fast", "type": 1, "size": 2, "crush_rule": 0, "pg_num": 8},
                {"pool": 2, "pool_name": "big", "crush_rule": 7, "pg_num": 16} | pool,
            ],
            "erasure_code_profiles": {"code": profile},
            "osds": [{"osd": n, "up": 1, "in": 1} for n in range(36)],
        },
        "pool_stats": [{"poolid": n, "stat_sum": {"num_bytes": n * TIB}} for n in (1, 2)],
        "osd_sum": {"kb": 108 << 30, "kb_used": 7 << 30},
        "osd_sum_by_class": {"hdd": {"kb": 96 << 30, "kb_used": 6 << 30}, "ssd": {"kb": 12 << 30, "kb_used": 1 << 30}},
    }


def tree(used_tib: Callable[[int], float] = lambda _: 1) -> Any:
    """The tree of the cluster of :func:`report`, and a stray OSD."""
    nodes = [
        {"id": b["id"], "name": b["name"], "type": b["type_name"], "children": [item["id"] for item in b["items"]]}
        for b in report()["crushmap"]["buckets"]
        if "~" not in b["name"]
    ]
    for n in range(36):
        kind, size = ("ssd", 1) if n % 3 == 2 else ("hdd", 4)
        nodes.append(
            {
                "id": n,
                "name": f"osd.{n}",
                "device_class": kind,
                "kb": size << 30,
                "kb_used": used_tib(n) * 2**30,
                "pgs": 2,
            }
        )
    return {"nodes": nodes, "stray": [{"id": 99, "name": "osd.99", "device_class": "hdd", "kb": 1 << 40, "kb_used": 0}]}


def datanode(address: str, rack: str = "", status: str = "Normal", name: str = "", capacity: int = 8 * 10**12) -> str:
    return (
        f"Name: {address}:9866 (lookup)\nHostname: {name or address}\n{f'Rack: {rack}' if rack else ''}\n"
        f"Decommission Status : {status}\nConfigured Capacity: {capacity} (7 TB)\nDFS Used: {capacity // 4} (2 TB)\n"
        "Non DFS Used: 1000000000000 (931 GB)\nDFS Used%: 25.00%\nLast contact: Mon Apr 09 14:57:19 UTC 2018\n\n"
    )


def dfsadmin(**sections: list[str]) -> str:
    listed = [
        f"{name.replace('_', ' ')} datanodes ({len(nodes)}):\n\n{''.join(nodes)}" for name, nodes in sections.items()
    ]
    return "WARN util.NativeCodeLoader: Unable\nConfigured Capacity: 1 (1 B)\nDFS Used: 0 (0 B)\n-----\n" + "".join(
        listed
    )


def node(name: str, cpu: str = "8", memory: str = "32Gi", labels: Any = None, spec: Any = None, **more: str) -> Any:
    status = {"capacity": {"cpu": cpu, "memory": memory, **more}, "allocatable": {"cpu": "7910m", "memory": "31Gi"}}
    return {"kind": "Node", "metadata": {"name": name, "labels": labels}, "spec": spec, "status": status}


def limits(scenario: Any) -> dict[str, int]:
    return dict(scenario.pangu.spread.model_dump(exclude_none=True))


def test_a_report_gives_the_disks_and_layout_of_its_largest_pool(imported: Import):
    scenario = imported("ceph", f"report 123\n{json.dumps(report(), indent=1)}\nreport 123\n")
    assert (scenario.cluster.capacity_bytes, scenario.cluster.disk_count) == (96 * TIB, 24)
    assert (scenario.cluster.zone_names, scenario.cluster.racks) == (("east", "west"), 6)
    assert scenario.pangu.dataset.bytes == pytest.approx(6 * TIB / 3)
    assert scenario.pangu.placement == {"kind": "crush", "groups": 16, "balancer": False, "map": "scenario.crush.json"}


@pytest.mark.slow
@pytest.mark.parametrize("options", [("--pool", "fast"), ("--pool", "1"), ("--device-class", "ssd")])
def test_another_pool_has_its_own_disks(imported: Import, options: tuple[str, str]):
    scenario = imported("ceph", report(), *options)
    assert (scenario.cluster.capacity_bytes, scenario.pangu.replicas) == (12 * TIB, 2)
    assert scenario.pangu.dataset.bytes == pytest.approx(TIB / 2)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "size", "expected"),
    [
        ("chooseleaf_indep 0 host", 6, {"machine": 1}),
        ("set_choose_tries 100; chooseleaf_indep 0 rack", 6, {"rack": 1, "machine": 1}),
        ("choose_indep 3 rack; chooseleaf_indep 2 host", 6, {"rack": 2, "machine": 1}),
        ("choose_indep 3 host; choose_indep 2 osd", 6, {"machine": 2}),
        ("choosemsr 3 host; choosemsr 2 osd", 6, {"machine": 2}),
        ("choose_indep 0 osd", 6, {"machine": 2}),
        ("choose_indep 0 datacenter; chooseleaf_indep -3 host", 6, {"zone": 3, "machine": 1}),
        (
            "choose_indep 2 datacenter; choose_indep 2 rack; chooseleaf_indep 2 host",
            8,
            {"zone": 4, "rack": 2, "machine": 1},
        ),
    ],
)
def test_rules_become_limits(imported: Import, steps: str, size: int, expected: dict[str, int]):
    scenario = imported("ceph", report("take default~hdd", *steps.split("; "), size=size, profile={"k": "4"}))
    assert (limits(scenario), scenario.pangu.redundancy) == (expected, f"rs-4-{size - 4}")


@pytest.mark.slow
@pytest.mark.parametrize("site", ["datacenter", "room", "building"])
def test_a_stretch_rule_with_two_takes_has_two_copies_in_each_site(imported: Import, site: str):
    steps = "take east~hdd", "chooseleaf_firstn 2 host", "emit", "take west~hdd", "chooseleaf_firstn 2 host"
    scenario = imported("ceph", report(*steps, size=4, site=site))
    assert (limits(scenario), scenario.cluster.zone_names) == ({"zone": 2, "machine": 1}, ("east", "west"))


def test_a_rule_for_one_site_keeps_only_its_disks(imported: Import):
    scenario = imported("ceph", report("take west~hdd", "chooseleaf_firstn 0 rack"))
    assert (scenario.cluster.rack_names, scenario.cluster.zone_names) == (("k3", "k4", "k5"), ())
    assert scenario.pangu.dataset.bytes == pytest.approx(6 * TIB / 3)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("profile", "size", "expected"),
    [
        ({"plugin": "lrc", "k": "4", "m": "2", "l": "3"}, 8, "lrc-4-2-2"),
        ({"plugin": "lrc", "k": "2", "m": "2", "l": "2"}, 6, "rs-2-4"),
        ({"plugin": "lrc", "mapping": "__DD__DD"}, 8, "rs-4-4"),
        ({"plugin": "clay", "k": "4", "m": "2"}, 6, "rs-4-2"),
        ({"plugin": "shec", "k": "4", "m": "3", "c": "2"}, 7, "rs-4-3"),
    ],
)
def test_other_codes_keep_their_overhead_and_say_so(imported: Import, profile: Any, size: int, expected: str):
    assert imported("ceph", report(size=size, profile=profile)).pangu.redundancy == expected
    assert "of equal overhead" in Path("scenario.yaml").read_text()


def test_out_and_weightless_osds_are_left_out_and_down_ones_kept(imported: Import):
    dump = report()
    dump["osdmap"]["osds"][0]["in"] = dump["osdmap"]["osds"][6]["up"] = 0
    for host in dump["crushmap"]["buckets"]:
        if host["name"] in ("h1", "h1~hdd"):
            host["items"][0]["weight"] = 0
    dump["osd_metadata"] = [{"id": 3, "bluestore_bdev_size": str(4 * TIB)}]
    dump["osd_sum_by_class"]["hdd"]["kb"] = 92 << 30
    scenario = imported("ceph", dump)
    assert (scenario.cluster.capacity_bytes, scenario.cluster.disk_count) == (88 * TIB, 22)
    assert scenario.pangu.dataset.bytes == pytest.approx(6 * TIB / 3)


@pytest.mark.slow
def test_a_report_from_before_device_classes(imported: Import):
    dump = report("take default", "chooseleaf_firstn 0 host")
    for rule in dump["crushmap"]["rules"]:
        rule["ruleset"], rule["rule_id"] = rule["rule_id"], 0
    for pool in dump["osdmap"]["pools"]:
        pool["crush_ruleset"] = pool.pop("crush_rule")
    dump["crushmap"]["devices"] = [{"id": n} for n in range(36)]
    del dump["osd_sum_by_class"]
    assert imported("ceph", dump).cluster.capacity_bytes == 108 * TIB
    stats = [{"osd": n, "kb": 2 << 30, "kb_used": 1 << 30} for n in range(36)]
    dump["pgmap"] = {"pool_stats": dump.pop("pool_stats"), "osd_stats": stats}
    assert imported("ceph", dump).cluster.capacity_bytes == 72 * TIB


def test_a_tree_gives_the_data_alone_or_with_a_report(imported: Import):
    dump = tree(lambda n: 1.5 if n < 2 else 0.5)
    Path("report.gz").write_bytes(gzip.compress(json.dumps(report(size=2)).encode()))
    for more, replicas in ((("--device-class", "hdd"), 3), (("report.gz",), 2)):
        scenario = imported("ceph", dump, *more)
        assert (scenario.cluster.capacity_bytes, scenario.pangu.replicas) == (96 * TIB, replicas)
        assert scenario.pangu.dataset.bytes == pytest.approx(14 * TIB / replicas)


@pytest.mark.slow
def test_hdfs_keeps_the_nodes_in_service_with_their_racks(imported: Import):
    leaving = datanode("10.0.0.5", "/a/r1", "Decommission in progress")
    live = [
        datanode("10.0.0.1", "/a/r1", name="twin"),
        datanode("10.0.0.2", "/a/r2", name="twin"),
        datanode("[fd00::3]", "/b/r1"),
        datanode("10.0.0.4"),
        leaving,
        datanode("10.0.0.6", "/a/r1", "In maintenance"),
    ]
    scenario = imported("hdfs", dfsadmin(Live=live, Dead=[datanode("10.0.0.7", "/a/r1")], Decommissioning=[leaving]))
    assert (scenario.cluster.capacity_bytes, scenario.cluster.disk_count) == (28 * 10**12, 8)
    assert scenario.cluster.rack_names == ("a-r1", "r2", "b-r1", "default-rack")
    assert scenario.cluster.zone_names == ("a", "b", "no-zone")
    # The report counts no under-replicated blocks. The two nodes that are leaving or paused count with their listed
    # bytes. Those of the dead node may have been replaced.
    assert scenario.pangu.dataset.bytes == pytest.approx(12e12 / 3)


def test_one_datanode_can_keep_one_replica(imported: Import):
    scenario = imported(
        "hdfs", dfsadmin(Live=[datanode("10.0.0.1", "/default-rack")]), "--disks", "5", "--redundancy", "replicas-1"
    )
    assert (scenario.pangu.replicas, scenario.cluster.disk_count) == (1, 5)


def test_kubernetes_gives_capacity_zones_and_gpus(imported: Import):
    old, new = "failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone"
    taint = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}
    shared = {new: "b", "nvidia.com/gpu.product": "A100-1g.5gb", "nvidia.com/gpu.replicas": "4"}
    nodes = [
        node("n1", labels={old: "a"}),
        node("n2", "8000m", "33554432Ki", shared, **{"nvidia.com/gpu": "8"}),
        node("n3", "8", "34.359738368G", {new: "b"}, **{"amd.com/gpu": "1"}),
        node("cordoned", spec={"unschedulable": True}),
        node("master", spec={"taints": [taint]}),
    ]
    scenario = imported("kubernetes", {"items": nodes})
    machines = [(kind.machine.cores, kind.machine.memory, kind.machine.gpus) for kind in scenario.cluster.kinds]
    assert machines == [(8, 32 << 30, None), (8, 32 << 30, 2), (8, 32 << 30, 1)]
    assert scenario.cluster.zone_names == ("a", "b")
    assert (scenario.fuxi.resources.reserved_cores, scenario.fuxi.resources.reserved_memory) == (0.09, 1 << 30)
    assert imported("kubernetes", {"items": nodes}, "--all-nodes").cluster.server_count == 5


def test_a_single_node_has_one_master(imported: Import):
    assert imported("kubernetes", node("minikube")).fuxi.masters == 1


def test_hostile_and_reserved_names_inject_nothing(imported: Import):
    names = ["a\nseed: 666\n#", "=cmd|'/c calc',x\n", "b\u2028seed: 666\x85", "switch", "clients", "1e3", "", "z", "z"]
    nodes = [node(name, labels={"topology.kubernetes.io/zone": name}) for name in names]
    scenario = imported("kubernetes", {"items": [*nodes, node(names[0], spec={"unschedulable": True})]})
    assert (scenario.seed, scenario.cluster.server_count) == (1, 9)
    assert not set("=|'\"") & set(Path("scenario.machines.csv").read_text())


def without(document: Any, *path: Any) -> Any:
    inner = document
    for key in path[:-1]:
        inner = inner[key]
    del inner[path[-1]]
    return document


def changed(document: Any, *path: Any, to: Any) -> Any:
    inner = document
    for key in path[:-1]:
        inner = inner[key]
    inner[path[-1]] = to
    return document


INCONSISTENT = [
    (changed(report(), "osdmap", "pools", 1, "pg_placement_num", to=17), "osdmap.pools[1].pg_placement_num"),
    (changed(report(), "osdmap", "pools", 1, "pg_num", to=1 << 24), "osdmap.pools[1].pg_num"),
    (changed(report(), "osdmap", "pools", 1, "crush_rule", to=9), "osdmap.pools[1].crush_rule"),
    (changed(report(), "osdmap", "pools", 0, "pool", to=2), "osdmap.pools[1].pool"),
    (changed(report(), "osdmap", "osds", 3, "weight", to=2), "osdmap.osds[3].weight"),
    (changed(report(), "osdmap", "osds", 3, "osd", to=2), "osdmap.osds[3].osd"),
    (changed(report(), "osdmap", "pg_upmap_items", to=[{"pgid": "2"}]), "osdmap.pg_upmap_items[0].pgid"),
    (changed(report(), "osdmap", "pg_upmap_items", to=[{"pgid": "2.a"}]), "osdmap.pg_upmap_items[0].mappings"),
    (without(report(), "osdmap", "osds", -2) | {"osd_metadata": [{"id": 34}]}, "osdmap.osds: osd.34"),
    (without(report(), "crushmap", "buckets", 0), "crushmap.buckets[11].items: there is no bucket with the id -1"),
    (changed(report(), "crushmap", "buckets", 1, "id", to=-1), "crushmap.buckets[1].id"),
    (changed(report(), "crushmap", "rules", 1, "steps", 0, "item", to=-999), "crushmap.rules[1].steps"),
    (
        changed(report(), "crushmap", "choose_args", to={"-1": [{"bucket_id": -22, "weight_set": [[1]]}]}),
        "choose_args.-1[0].weight_set[0]: expected 2 weights",
    ),
    (changed(report(), "osd_sum_by_class", "hdd", "kb_used", to=1 << 40), "osd_sum_by_class.hdd.kb_used"),
    (changed(report(), "num_pg_by_osd", to=[{"osd": 0, "num_acting_pg": 20_001}]), "num_pg_by_osd[0].num_acting_pg"),
    (changed(tree(), "nodes", -1, "kb_used", to=1 << 40), "kb_used: expected at most kb"),
    (without(tree(), "nodes", -1, "kb"), "].kb: expected a number"),
]


def with_cycle() -> Any:
    dump = report()
    dump["crushmap"]["buckets"][0]["items"].append({"id": -21, "weight": 1})
    return dump


THREE = dfsadmin(Live=[datanode(f"10.0.0.{n}") for n in range(3)])


@pytest.mark.parametrize(
    ("kind", "dump", "named"),
    [
        ("ceph", json.dumps(report()).partition('"pg_num": 16')[0], "after the field 'crush_rule'"),
        ("ceph", without(report(), "osdmap", "pools", 1, "pg_num"), "osdmap.pools[1].pg_num"),
        ("ceph", without(report(), "osd_sum_by_class", "hdd", "kb_used"), "osd_sum_by_class.hdd.kb_used"),
        ("ceph", without(tree(), "nodes", -1), "children: there is no node with the id 35"),
        ("ceph", report("take default", "choose_best 0 host"), "crushmap.rules[1].steps[1].op"),
        ("ceph", report("take empty", "chooseleaf_firstn 0 host"), "take empty"),
        ("ceph", with_cycle(), "must form a tree"),
        ("ceph", {"items": []}, "crushmap"),
        *(("ceph", dump, named) for dump, named in INCONSISTENT),
        ("ceph", "ID CLASS WEIGHT", "no JSON object"),
        ("hdfs", THREE.partition("Name: 10.0.0.2")[0], "Live datanodes: expected 3; found 2"),
        ("hdfs", THREE[:-90], "Last contact"),
        ("hdfs", THREE.replace("Normal", "Odd"), "Decommission Status"),
        ("hdfs", "{}", "Configured Capacity"),
        ("kubernetes", {"items": [node("n", memory="32GB")]}, "items[0].status.capacity.memory"),
        ("kubernetes", {"items": [{"kind": "Pod"}]}, "items[0].kind"),
    ],
    ids=lambda value: value if isinstance(value, str) and len(value) < 45 else "",
)
def test_bad_input_names_the_field_and_writes_nothing(tmp_path: Path, capsys: Any, kind: str, dump: Any, named: str):
    (tmp_path / "dump").write_text(dump if isinstance(dump, str) else json.dumps(dump))
    assert invoke(["import", kind, str(tmp_path / "dump"), "-o", str(tmp_path / "new" / "s.yaml")]) == ExitCode.REJECTED
    assert named in capsys.readouterr().err
    assert [path.name for path in tmp_path.iterdir()] == ["dump"]


@pytest.mark.parametrize("existing", ["s.yaml", "s.machines.csv"])
def test_nothing_is_overwritten_without_force(tmp_path: Path, existing: str):
    (tmp_path / "dump").write_text(THREE)
    (tmp_path / existing).write_text("mine")
    assert invoke(["import", "hdfs", str(tmp_path / "dump"), "-o", str(tmp_path / "s.yaml")]) == ExitCode.REJECTED
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"dump": THREE, existing: "mine"}


@pytest.mark.parametrize(
    ("name", "zones", "machines", "capacity_tb", "fill", "scheme"),
    [
        ("ceph-report-erasure-coded.json.gz", 0, 12, 3395.5, 0.672, "rs-9-3"),
        ("ceph-report-two-sites.json.gz", 2, 12, 1171.0, 0.317, "replicas-4"),
        ("ceph-report-three-zones.json.gz", 3, 15, 77.3, 0.694, "replicas-3"),
        ("ceph-osd-df-tree.json", 0, 3, 0.3221, 0.010, "replicas-3"),
        ("hdfs-dfsadmin-report.txt", 0, 3, 0.05044, 0.0, "replicas-3"),
    ],
)
@pytest.mark.data("ceph_osd_df", "ceph_reports", "hdfs_report")
@pytest.mark.slow
def test_real_dumps(
    data_dir: Path, tmp_path: Path, name: str, zones: int, machines: int, capacity_tb: float, fill: float, scheme: str
):
    path = data_dir / "clusters" / name
    assert invoke(["import", name[:4], str(path), "-o", str(tmp_path / "s.yaml")]) == ExitCode.DONE
    scenario: Any = load(str(tmp_path / "s.yaml")).scenario
    cluster, pangu = scenario.cluster, scenario.pangu
    assert (len(cluster.zone_names), cluster.server_count, pangu.redundancy) == (zones, machines, scheme)
    assert cluster.capacity_bytes == pytest.approx(capacity_tb * 1e12, rel=1e-3)
    assert pangu.dataset.bytes / estimate_data_bytes(pangu, cluster.capacity_bytes) == pytest.approx(fill, abs=1e-3)


@pytest.mark.slow
def test_a_large_cluster_keeps_its_chunk_size_and_cost_of_repair(imported: Import):
    """1,000 TB are 7.5 million blocks of 128 MiB."""
    scenario = imported("hdfs", dfsadmin(Live=[datanode(f"10.0.0.{n}", capacity=10**15) for n in range(4)]))
    assert (scenario.pangu.chunk_size, scenario.pangu.repair.dispatch_cost) == (1 << 27, 1_500_000_000)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "dump"), [("ceph", report()), ("hdfs", THREE.replace("10.0.0.0", "1e3"))], ids=["ceph", "hdfs"]
)
def test_the_scenario_loads_with_the_uncommented_example(imported: Import, kind: str, dump: Any):
    """As imported, every fault has a rate, so that nines are an estimate and not a bound."""
    scenario = imported(kind, dump)
    assert [fault.at for fault in scenario.faults] == [None, None]
    assert [path.name for path in Path().glob("scenario*.yaml")] == ["scenario.yaml"]
    head, faults, tail = Path("scenario.yaml").read_text().partition("\nfaults:")
    Path("scenario.yaml").write_text(head + faults + re.sub(r"(?m)^# (?!To )", "", tail))
    edited: Any = load("scenario.yaml").scenario
    assert re.fullmatch(r"h\d+" if kind == "ceph" else "1e3", *edited.faults[2].target.machine)


@pytest.mark.slow
@pytest.mark.parametrize(("version", "balancer"), [("14.2.22", False), ("16.2.15", True)])
def test_a_report_without_fills_has_the_balancer_of_its_release(imported: Import, version: str, balancer: bool | None):
    assert imported("ceph", report() | {"version": version}).pangu.placement.get("balancer") is balancer


def read_account() -> str:
    return " ".join(line.lstrip("# ") for line in Path("scenario.yaml").read_text().splitlines())


@pytest.mark.slow
def test_a_report_gives_the_object_size(imported: Import):
    dump = report()
    counters = {"num_objects": 1 << 25}
    dump["pool_stats"][1]["stat_sum"] |= counters
    assert imported("ceph", dump).pangu.dataset.file_size.compute_mean() == 64 << 10
    # Its 800 million replicas are placed in weighted rows.
    assert list_survival(load("scenario.yaml"))["machine"].unit_count == 12


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "dump"), [("ceph", report()), ("ceph", tree()), ("hdfs", THREE)], ids=range(3))
def test_an_import_says_what_it_assumes_about_objects(imported: Import, kind: str, dump: Any):
    imported(kind, dump)
    assert "The dump has no object size" in read_account()


@pytest.mark.slow
def test_the_blocks_of_datanodes_give_their_mean_size(imported: Import):
    nodes = [datanode(f"10.0.0.{n}").replace("Last contact", "Num of Blocks: 1000000\nLast contact") for n in range(3)]
    assert imported("hdfs", dfsadmin(Live=nodes)).pangu.dataset.file_size.compute_mean() == 2_000_000


@pytest.mark.slow
@pytest.mark.parametrize(("pool", "pause_ns"), [("big", 100_000_000), ("fast", 0)])
def test_only_a_pool_on_hard_disks_pauses_after_each_object(imported: Import, pool: str, pause_ns: int):
    assert imported("ceph", report() | {"version": "16.2.15"}, "--pool", pool).pangu.repair.dispatch_cost == pause_ns


@pytest.mark.slow
def test_a_coded_pool_keeps_its_stripe_unit(imported: Import):
    dump = report(size=6, profile={"k": "4", "m": "2"})
    imported("ceph", dump)
    assert "The dump has no stripe width" in read_account()
    dump["osdmap"]["pools"][1]["stripe_width"] = 4 * 65536
    assert imported("ceph", dump).pangu.coding.stripe_unit == 65536


@pytest.mark.parametrize(("rotational", "costs"), [("0", (0, 25_000_000)), ("1", (2, 100_000_000))])
def test_a_log_on_an_ssd_spares_seeks_and_shortens_the_pause(imported: Import, rotational: str, costs: tuple[int, int]):
    metadata = [{"id": number, "journal_rotational": rotational} for number in range(36)]
    pangu = imported("ceph", report() | {"version": "16.2.15", "osd_metadata": metadata}).pangu
    assert (pangu.commit_seeks, pangu.repair.dispatch_cost) == costs


def test_a_report_states_its_own_full_ratios(imported: Import):
    dump = report("take default~hdd", "chooseleaf_firstn 0 host")
    dump["osdmap"] |= {"backfillfull_ratio": 0.9200000166893005, "full_ratio": 0.9700000286102295}
    limits = imported("ceph", dump).pangu.full_at
    assert (limits.copies, limits.writes, limits.stops_all_writes) == (0.92, 0.97, True)

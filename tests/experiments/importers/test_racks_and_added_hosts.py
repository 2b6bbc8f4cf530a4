"""An import claims nothing about racks that it does not know, and compares a purchase under today's balancer."""

import json
import re
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.importers.hdfs import import_hdfs
from feitian_sim.experiments.importers.kubernetes import import_kubernetes
from feitian_sim.experiments.planning.capacity.room import measure_room
from feitian_sim.experiments.planning.capacity.survival import measure_survival
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Room
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.crush.upmaps import Constraints, measure_deviation
from feitian_sim.scenario import load
from tests.support.ceph_reports import generate_report

REMEDY = "fill in the column rack"
#: A disk is its size in TB and its placement groups.
Hosts = Sequence[Sequence[tuple[int, int]]]
EQUAL_HOSTS: Hosts = [[(4, 64)] * 4] * 6


def import_tree(folder: Path, hosts: Hosts = EQUAL_HOSTS) -> Path:
    """Import a tree without racks, in which 64 groups fill 60 % of 4 TB, and return the scenario."""
    nodes: list[dict[str, object]] = [
        {"id": -1, "name": "default", "type": "root", "children": [-2 - host for host in range(len(hosts))]}
    ]
    osd = 0
    for host, disks in enumerate(hosts):
        nodes.append({"id": -2 - host, "name": f"h{host}", "type": "host", "children": [*range(osd, osd + len(disks))]})
        for size_tb, groups in disks:
            sizes = {"kb": 976_562_500 * size_tb, "kb_used": 36_621_094 * groups, "pgs": groups}
            nodes.append({"id": osd, "name": f"osd.{osd}", "device_class": "hdd"} | sizes)
            osd += 1
    (folder / "tree.json").write_text(json.dumps({"nodes": nodes}))
    import_ceph([folder / "tree.json"]).write(folder / "ceph.yaml")
    return folder / "ceph.yaml"


def state_racks(path: Path, racks: Sequence[str]) -> Path:
    listed = path.with_suffix(".machines.csv")
    text = listed.read_text()
    for host, rack in enumerate(racks):
        text = text.replace(f"h{host},,", f"h{host},{rack},")
    listed.write_text(text)
    return path


def run_command(capsys: pytest.CaptureFixture[str], command: str, path: Path, *options: str) -> str:
    invoke([command, str(path), *options, "-j", "1", "-o", str(path.parent / "results")])
    captured = capsys.readouterr()
    return captured.out + captured.err


@pytest.fixture(scope="module")
def rackless(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return import_tree(tmp_path_factory.mktemp("ceph"))


def test_every_importer_states_unknown_racks(tmp_path: Path, rackless: Path) -> None:
    # A rack cannot be called clients.
    names = ("clients", "b", "c")
    capacity = {"cpu": "8", "memory": "32Gi"}
    nodes = [{"metadata": {"name": name}, "status": {"capacity": capacity}} for name in names]
    (tmp_path / "nodes.json").write_text(json.dumps({"items": nodes}))
    import_kubernetes([tmp_path / "nodes.json"]).write(tmp_path / "kubernetes.yaml")
    blocks = (
        f"Name: 10.0.0.{number}:9866 ({name})\nHostname: {name}\nDecommission Status : Normal\n"
        "Configured Capacity: 4000000000000\nDFS Used: 1000000000000\nNon DFS Used: 0\nDFS Remaining: 3000000000000\n"
        "Last contact: Mon Jan 04 10:00:00 UTC 2027\n\n"
        for number, name in enumerate(names)
    )
    (tmp_path / "report.txt").write_text(
        "Configured Capacity: 12000000000000\n\nLive datanodes (3):\n\n" + "".join(blocks)
    )
    import_hdfs([tmp_path / "report.txt"]).write(tmp_path / "hdfs.yaml")
    for path in (rackless, tmp_path / "kubernetes.yaml", tmp_path / "hdfs.yaml"):
        cluster = load(path, ["cluster.added.machines=2"]).scenario.cluster
        assert len(cluster.unknown_racks) == cluster.server_count


@pytest.mark.parametrize(
    "setting",
    [
        "pangu.spread={rack: 1}",
        "pangu.spread={power_domain: 2}",
        "cluster.added.racks=1",
        "faults=[{kind: rack-power-loss, at: 1h, target: {rack: h0}}]",
        "faults=[{kind: machine-loss, at: 1h, target: {rack: '*', mode: one}}]",
        "faults=[{kind: switch-loss, at: 1h, target: {switch: h0/switch}}]",
        "expect=['pangu.repair_cross_rack_bytes < 1TB']",
    ],
)
def test_what_needs_the_racks_is_refused_with_the_remedy(rackless: Path, setting: str) -> None:
    with pytest.raises(ScenarioError, match=REMEDY):
        load(rackless, [setting])


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [
        ("--incidents", "rack"),
        ("--incidents", "growth"),
        ("--objective", "design.tolerated_racks_count"),
        ("--vary", "pangu.spread={machine: 1},{rack: 1}"),
        ("--set", "pangu.spread=null"),
    ],
)
def test_an_assessment_of_unknown_racks_names_the_remedy(
    rackless: Path, capsys: pytest.CaptureFixture[str], options: tuple[str, str]
) -> None:
    screen = run_command(capsys, "assess", rackless, "--quick", "--no-figures", *options)
    assert REMEDY in " ".join(screen.split())
    assert "Racks that can fail" not in screen


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments",
    [
        ("assess", "--set", "cluster.added.machines=1"),
        (
            "run",
            "--all",
            "--set",
            "pangu.survey={}",
            "--set",
            "faults=[{kind: machine-loss, at: 1h, target: {machine: [h0, h1], mode: all}}]",
        ),
    ],
    ids=lambda arguments: arguments[0],
)
def test_no_screen_has_a_row_about_unknown_racks(
    rackless: Path, capsys: pytest.CaptureFixture[str], arguments: tuple[str, ...]
) -> None:
    screen = run_command(capsys, arguments[0], rackless, "--no-figures", *arguments[1:])
    assert "(racks unknown)" in screen
    rest = re.sub(r"racks unknown|unknown racks?|the only rack of a cluster", "", " ".join(screen.split()))
    assert not re.findall(r"(?i).{0,40}\bracks?\b.{0,40}", rest)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("racks", "tolerated"),
    [("AAAAAA", 0), ("AAABBB", 0), ("AABBCC", 1), ("AABBC", None), ([f"h{host}" for host in range(6)], 2)],
)
def test_racks_count_once_all_are_stated(tmp_path: Path, racks: Sequence[str], tolerated: int | None) -> None:
    """Three replicas on distinct hosts fit into one rack of three hosts, and into two racks of two."""
    levels = measure_survival(Design(load(state_racks(import_tree(tmp_path), racks))))
    assert {survival.level: survival.tolerated for survival in levels}.get("rack") == tolerated


def test_racks_stay_unknown_under_the_sizes_of_a_stored_scenario(rackless: Path) -> None:
    assert len(load(rackless, ["cluster.racks=6", "cluster.machines_per_rack=1"]).scenario.cluster.unknown_racks) == 6
    assert not load(rackless, ["cluster.machines_per_rack=2"]).scenario.cluster.unknown_racks


@pytest.mark.slow
def test_a_rule_by_stated_racks_moves_as_much_as_in_crushtool(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """crushtool moves 70 %, without a balancer. A tree that is unrelated to the real one would move 1 - 3/24."""
    path = state_racks(import_tree(tmp_path), "AABBCC")
    options = ("--vary", "pangu.spread={machine: 1},{rack: 1}", "--incidents", "disk", "--quick", "--no-figures")
    moved = re.search(
        r"Data to move from the current design +- +([\d.]+) %", run_command(capsys, "assess", path, *options)
    )
    assert moved is not None
    assert float(moved[1]) == pytest.approx(70, abs=5)


def test_an_added_machine_does_not_join_an_unknown_rack(tmp_path: Path) -> None:
    cluster = load(state_racks(import_tree(tmp_path), "AABB"), ["cluster.added.machines=1"]).scenario.cluster
    assert [row.name for row in cluster.listed_rows if row.rack in cluster.unknown_racks] == ["h4", "h5"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("hosts", "gain"),
    [
        (EQUAL_HOSTS, 7 / 6),
        # One disk is 9 groups above its share of 64, and stays so far above the next share.
        ([[(4, 73), (4, 61), (4, 61), (4, 61)], *EQUAL_HOSTS[1:]], 73 / (64 * 6 / 7 + 9)),
        ([[(4, 48)] * 4] * 4 + [[(8, 96)] * 3] * 3, 160 / 136),
    ],
    ids=["even", "uneven", "unequal-hosts"],
)
def test_an_added_host_gains_its_share_under_the_present_balancer(tmp_path: Path, hosts: Hosts, gain: float) -> None:
    path = import_tree(tmp_path, hosts)
    today, grown = (measure_room(Design(load(path, [f"cluster.added.machines={count}"])), "disk") for count in (0, 1))
    assert isinstance(today, Room)
    assert isinstance(grown, Room)
    assert grown.capacity_bytes / today.capacity_bytes == pytest.approx(gain, rel=0.02)


@pytest.mark.slow
def test_a_report_gives_each_pool_the_tolerance_of_its_groups(tmp_path: Path) -> None:
    report = generate_report(1)
    pool = report.pools[0]
    # An upmap without an effect shows that there is a balancer.
    source, target = sorted({osd for group in pool.placed for osd in group} - {*pool.placed[0]})[:2]
    report.document["osdmap"]["pg_upmap_items"] = [{"pgid": f"{pool.id}.0", "mappings": [{"from": source, "to": target}]}]
    (tmp_path / "report.json").write_text(json.dumps(report.document))
    map_file = import_ceph([tmp_path / "report.json"]).crush_map
    assert map_file is not None
    counts = Counter(osd for group in pool.placed for osd in group)
    assert map_file.pools[0].max_deviation == pytest.approx(max(counts.values()) - np.mean([*counts.values()]), abs=1)


@pytest.mark.parametrize(("first_count", "deviation"), [(20, 0), (23, 3)])
def test_groups_that_the_rule_keeps_on_a_small_host_are_no_tolerance(first_count: int, deviation: int) -> None:
    """Two replicas on two hosts, of one and two disks: the single disk has 40 groups, although its share is 26.7."""
    disks = np.array([[0, 1]] * first_count + [[0, 2]] * (40 - first_count), dtype=np.int32)
    constraints = Constraints(
        domains=np.array([[0, 1, 1]]), limits=np.ones((1, 3), dtype=np.int64), scopes=np.zeros(3, dtype=np.int64)
    )
    # The second host's disks are below their share of 26.7, so they limit no capacity.
    assert measure_deviation(disks, np.ones(3), constraints) == 0
    assert measure_deviation(disks, np.array([2.0, 1.0, 1.0]), constraints) == deviation

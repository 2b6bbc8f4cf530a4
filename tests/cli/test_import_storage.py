"""Imports keep the pasted table of Ceph, its groups, and the space that HDFS cannot use."""

import json
import re
from pathlib import Path

import pytest

from feitian_sim.experiments.answer.answer import answer_of
from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.importers.hdfs import import_hdfs
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.scenario import build, load
from tests.support.paths import TEST_DATA

CASES = TEST_DATA / "storage"
TABLE = (CASES / "pasted-tree.txt").read_text(encoding="utf-8")
TOTAL = (
    "                       TOTAL   41 TiB   26 TiB   26 TiB   10 MiB  6.0 GiB   15 TiB  62.58\nMIN/MAX VAR: 0.86/1.27\n"
)
#: As in Ceph 10 to 12: other columns and units, and an OSD that is out.
OLD_TABLE = """\
ID WEIGHT  REWEIGHT SIZE  USE   AVAIL %USE  VAR  TYPE NAME
-1 2.72998        - 1862G  931G  931G 50.00 1.00 root default
-4 2.72998        - 1862G  931G  931G 50.00 1.00     cage left
-2 1.81999        -  931G  372G  558G 40.00 0.80         host a
 0 0.90999  1.00000  931G  372G  558G 40.00 0.80             osd.0
 2 0.90999        0     0     0     0  -nan -nan             osd.2
-3 0.90999        -  931G  558G  372G 60.00 1.20         host b
 1 0.90999  1.00000  931G  558G  372G 60.00 1.20             osd.1
"""


def import_text(text: str, folder: Path, **options):
    (path := folder / "tree.txt").write_text(text, encoding="utf-8")
    return import_ceph([path], **options)


def load_imported(imported, folder: Path):
    return load(imported.write(folder / "imported.yaml", force=True)[0]).scenario


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [TABLE, f"$ ceph osd df tree\n{TABLE}{TOTAL}", re.sub(" +", " ", TABLE), f"```\n{TABLE}```\nThanks"],
    ids=["as it is", "with prompt and total", "without alignment", "in a fence"],
)
def test_a_pasted_table_gives_the_cluster_of_its_json(text: str, tmp_path: Path):
    pasted = load_imported(import_text(text, tmp_path), tmp_path)
    exact = load_imported(import_ceph([CASES / "uneven-disks.json"]), tmp_path)
    assert pasted.cluster.capacity_bytes == pytest.approx(exact.cluster.capacity_bytes, rel=1e-4)
    assert pasted.pangu.dataset.bytes == pytest.approx(exact.pangu.dataset.bytes, rel=1e-3)
    assert (pasted.pangu.placement["groups"], pasted.pangu.min_pieces) == (9 * 50 / 3, 2)


def test_the_table_of_an_old_release_with_its_own_bucket_type(tmp_path: Path):
    scenario = load_imported(import_text(OLD_TABLE, tmp_path, redundancy=Replication(2)), tmp_path)
    assert scenario.cluster.capacity_bytes == pytest.approx(2 * 931 * 2**30, rel=1e-3)
    # Host b has one copy of everything. Host a has lost a disk.
    assert scenario.pangu.dataset.bytes == pytest.approx(0.6 * 931 * 2**30, rel=1e-3)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (TABLE[: TABLE.index("56.06")], r"tree.txt:13: this row is cut off"),
        ("".join(TABLE.splitlines(True)[:-1]), r"tree.txt:11: host c has a weight of 13.6452, and its rows only 9.09"),
        ("".join(TABLE.splitlines(True)[:-4]), r"tree.txt:2: root default .* truncated: paste the whole output"),
        (TABLE.replace("%USE", ""), r"tree.txt:1: expected the columns SIZE"),
    ],
    ids=["in a row", "after a disk", "after a host", "without a column"],
)
def test_a_truncated_table_is_rejected_with_its_line(text: str, message: str, tmp_path: Path):
    with pytest.raises(ScenarioError, match=message):
        import_text(text, tmp_path)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (re.sub(r".*osd\.4\n", "", TABLE), r"tree.txt:7: the SIZE of host b is more than that of its 2 rows"),
        ("".join(TABLE.splitlines(True)[:-4]), r"tree.txt:2: the SIZE of root default"),
        (TABLE.replace(" 4    hdd", " 3    hdd"), r"tree.txt:9: the ID 3 is also in line 8"),
        (TABLE.replace("79.78", "179.78"), r"tree.txt:8: expected at most 100 in the column %USE; found 179.78"),
        (TABLE.replace("4.5 TiB  2.8", "4.5 TiB  9.8", 1), r"tree.txt:4: expected at most the SIZE .* found 9.8 TiB"),
    ],
    ids=["without a disk", "without a host", "with a disk twice", "overfull", "with more used than its size"],
)
def test_a_table_that_contradicts_itself_is_rejected_with_its_line(text: str, message: str, tmp_path: Path):
    with pytest.raises(ScenarioError, match=message):
        import_text(text + TOTAL, tmp_path)


def test_a_table_of_one_class_has_the_weights_of_all(tmp_path: Path):
    text = TABLE.replace("13.64517", "18.19354").replace("40.93551", "54.58063")
    assert "covers 9 of the 9 disks" in import_text(text + TOTAL, tmp_path).coverage


@pytest.mark.parametrize(("children", "field"), [([0, 0], r"nodes\[0\].children"), ([0], r"nodes\[2\].id")])
def test_an_osd_that_the_json_lists_twice_is_rejected(children: list[int], field: str, tmp_path: Path):
    osd = {"id": 0, "name": "osd.0", "crush_weight": 1}
    nodes = [{"id": -1, "name": "a", "type": "host", "children": children}, osd, osd]
    with pytest.raises(ScenarioError, match=field):
        import_text(json.dumps({"nodes": nodes}), tmp_path)


def test_fills_that_the_rule_does_not_allow_are_stated(tmp_path: Path):
    """Three replicas fill three hosts equally, but these are listed at 60, 68 and 60 %."""
    imported = import_text(TABLE, tmp_path)
    assert "The fullest disk in the dump is osd.3, at 79.8%." in imported.read
    assert any(re.search(r"does not allow .* osd.5 is 6[01].\d% full, and listed at 69.6%", s) for s in imported.assumed)


def test_the_import_says_that_reweights_stay(tmp_path: Path):
    assert "Reweights" not in str(import_text(TABLE, tmp_path).assumed)
    assumed = import_text(TABLE.replace("1.00000", "0.80000", 1), tmp_path).assumed
    assert "Reweights (1 OSD, down to 0.80 for osd.0) stay" in str(assumed)


def test_a_variant_with_replicas_may_keep_the_stripe_unit_of_an_import(tmp_path: Path):
    path = import_text(TABLE, tmp_path).write(tmp_path / "imported.yaml")[0]
    assert "stripe_unit" not in str(load(path, ["pangu.coding.stripe_unit=64KiB"]).warnings)
    assert "stripe_unit has no effect" in str(
        load(path, ["pangu.coding.stripe_unit=64KiB", "pangu.placement.map=null"]).warnings
    )


@pytest.mark.slow
def test_a_run_of_an_import_names_its_osds_and_masters(tmp_path: Path):
    imported = import_text(TABLE, tmp_path)
    path = imported.write(tmp_path / "imported.yaml")[0]
    assert "masters (pangu.masters) run on these machines" in path.read_text(encoding="utf-8")
    faults = "[{kind: disk-fail, at: 1s, target: {disk: osd.3}}, {kind: machine-crash, at: 2s, target: {machine: a}}]"
    loaded = load(path, ["duration=1m", "pangu.dataset.bytes=1GiB", f"faults={faults}"])
    result = build(loaded).run()
    answer = answer_of(loaded, tmp_path, result.tables, result.metrics)
    assert answer.timeline.triggers[0].text == "disk osd.3 (b/b/d0) fails"
    assert "they run on a/a, b/b, c/c" in str(result.warnings)


@pytest.mark.slow
def test_a_repair_that_stops_names_the_full_osd(tmp_path: Path):
    path = import_text(TABLE, tmp_path).write(tmp_path / "imported.yaml")[0]
    settings = ["duration=1h", "pangu.dataset.bytes=10GiB", "pangu.full_at.copies=0.01%"]
    result = build(load(path, [*settings, "faults=[{kind: disk-fail, at: 1s, target: {disk: osd.3}}]"])).run()
    assert re.search(r"repair stopped with osd\.[45] \(b/b/d", str(result.diagnostics))


def test_hdfs_cannot_use_the_space_of_other_files(tmp_path: Path):
    scenario = load_imported(import_hdfs([CASES / "hdfs-non-dfs.txt"]), tmp_path)
    capacities = [kind.machine.capacity_bytes for _, kind in scenario.cluster.inventory.list_servers()]
    assert min(capacities) == pytest.approx(1484779454 + 127717777408)


def create_table_with_down_disk(sizes: str) -> str:
    """Four hosts have one disk with 30 groups each. osd.3 is down and in, so it lists these ``sizes`` and no groups."""
    lines = ["ID CLASS WEIGHT REWEIGHT SIZE RAW USE AVAIL %USE VAR PGS STATUS TYPE NAME"]
    lines.append("-1 4.0 - 3.0 TiB 1.5 TiB 1.5 TiB 50.00 1.00 - root default")
    for number in range(4):
        listed, state = (sizes, "0 down") if number == 3 else ("1.0 TiB 0.5 TiB 0.5 TiB 50.00 1.00", "30 up")
        lines.append(f"{-2 - number} 1.0 - {listed} - host h{number}")
        lines.append(f"{number} hdd 1.0 1.0 {listed} {state} osd.{number}")
    return "\n".join(lines)


@pytest.mark.parametrize("sizes", ["1.0 TiB 0.5 TiB 0.5 TiB 50.00 1.00", "0 B 0 B 0 B 0 0"], ids=["sized", "unsized"])
def test_the_groups_of_a_down_disk_are_unknown_and_not_absent(sizes: str, tmp_path: Path):
    imported = import_text(create_table_with_down_disk(sizes), tmp_path)
    assert imported.scenario["pangu"]["placement"]["groups"] == 4 * 30 / 3
    assert "backfill" not in str(imported.assumed)

"""Only what the chosen pool needs can refuse an import, and the dump of a bad day has the right fill."""

from pathlib import Path
from typing import Any

import pytest

from feitian_sim.experiments.importers.hdfs import import_hdfs
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.dataset import estimate_data_bytes
from tests.experiments.importers.test_import_clusters import THREE, changed, without
from tests.experiments.importers.test_import_maps import (
    PLAIN_TREE,
    create_report,
    create_tree,
    import_dump,
    load_variant,
    read_data_tib,
)
from tests.support.ceph_reports import NO_OSD, generate_report
from tests.support.layouts import list_survival

PROMPTS = ["[root@h0 ~]#", "ceph@h0:~$ ", "$ exit\nlogout", "130 root@h0 ~ #", "10:42 h0 % ceph -s\n  cluster:"]


def create_two_roots() -> Any:
    """The pool p0 has the buckets 0 to 4 and the OSDs 0 to 3; p1 has the buckets 5 to 8 and the OSDs 4 to 6."""
    return create_report([(4, 1), (3, 1)], [{"data": 0.5, "used": 1.5}, {"root": 1, "data": 0.1, "used": 0.3}])


def check_generated_report(seed: int, folder: Path) -> None:
    generated = generate_report(seed)
    for device_class, fill in generated.fills.items():
        imported = import_dump(generated.document, folder, device_class=device_class)
        assert any("crushmap.rules[3]" in warning for warning in imported.warnings)
        assert not any("num_pg_by_osd" in warning for warning in imported.warnings)
        scenario = load_variant(folder).scenario
        full_bytes = estimate_data_bytes(scenario.pangu, scenario.cluster.capacity_bytes)
        assert scenario.pangu.dataset.bytes / full_bytes == pytest.approx(fill, abs=0.01)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_report_of_a_bad_day_has_the_healed_fill(tmp_path: Path, seed: int):
    check_generated_report(seed, tmp_path)


def test_holes_in_coded_groups_are_valid_wherever_pieces_are_listed(tmp_path: Path):
    """Each of the 16 groups has a piece on each of the three hosts, and osd.2 is down."""
    report = create_report([(3, 1)], [{"data": 1.0, "used": 1.5, "missing": 1 / 3}])
    report["crushmap"]["rules"][0]["steps"][1]["op"] = "chooseleaf_indep"
    osdmap = report["osdmap"]
    osdmap["pools"][0] |= {"type": 3, "erasure_code_profile": "code"}
    osdmap["erasure_code_profiles"] = {"code": {"k": "2", "m": "1"}}
    osdmap["osds"][2]["up"] = 0
    osdmap["pg_temp"] = [{"pgid": "0.1", "osds": [0, NO_OSD, 1]}]
    osdmap["pg_upmap_items"] = [{"pgid": "0.2", "mappings": [{"from": 2, "to": NO_OSD}]}]
    report["num_pg_by_osd"] = [{"osd": osd, "num_acting_pg": 16} for osd in (0, 1, NO_OSD)]
    imported = import_dump(report, tmp_path)
    assert not any("num_pg_by_osd" in warning or "upmap" in warning for warning in imported.warnings)
    assert any("the groups of num_pg_by_osd" in line for line in imported.read)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "value", "named"),
    [
        (("crushmap", "rules", 1, "steps", 1, "op"), "choose_best", "rules[1].steps[1].op"),
        (("crushmap", "rules", 1, "steps", 1, "num"), "many", "rules[1].steps[1].num"),
        (("crushmap", "rules", 1, "steps", 2, "op"), "noop", "rules[1].steps"),
        (("osdmap", "pools", 1, "pg_num"), 1 << 24, "pools[1].pg_num"),
        (("osdmap", "pools", 1, "pg_placement_num"), 17, "pools[1].pg_placement_num"),
        (("osdmap", "pg_upmap_items"), [{"pgid": "1.a"}], "pg_upmap_items[0].mappings"),
        (("crushmap", "buckets", 6, "name"), "host5", "both named 'host5'"),
        (("crushmap", "buckets", 6, "items"), [{"id": n, "weight": 65536} for n in (5, 4)], "osd.4 is in both"),
        (("osdmap", "osds", 5, "weight"), 2, "osds[5].weight"),
    ],
)
def test_damage_refuses_only_the_pool_that_needs_it(tmp_path: Path, path: tuple[Any, ...], value: Any, named: str):
    report = changed(create_two_roots(), *path, to=value)
    assert any(named in warning for warning in import_dump(report, tmp_path).warnings)
    assert read_data_tib(tmp_path) == pytest.approx(0.5, rel=1e-3)
    assert load_variant(tmp_path).scenario.cluster.capacity_bytes == 4 << 40
    with pytest.raises(ScenarioError) as error:
        import_dump(report, tmp_path, pool="p1")
    assert named in str(error.value)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "value", "named"),
    [
        (("crushmap", "rules", 1, "rule_id"), "one", "pools[1].crush_rule"),
        (("crushmap", "buckets", 8, "items", 0, "id"), -77, "no bucket with the id -77"),
        (("crushmap", "buckets", 5, "items", 0, "id"), -9, "must form a tree"),
        (("crushmap", "choose_args"), {"-1": [{"bucket_id": -9, "weight_set": [[1]]}]}, "expected 3 weights"),
        (("osdmap", "pools", 1, "type"), 3, "pools[1].erasure_code_profile"),
        (("osdmap", "pools", 1), "gone", "pools[1]"),
        (("osdmap", "pg_upmap_items"), [{"pgid": "0.1", "mappings": [{"from": 0, "to": 77}]}], "mappings[0].to"),
        (("pool_stats", 1, "stat_sum", "num_bytes"), "much", "pool_stats[1].stat_sum.num_bytes"),
        (("num_pg_by_osd",), [{"osd": 77, "num_acting_pg": 1}], "num_pg_by_osd[0].osd"),
        (("num_pg_by_osd",), "none", "num_pg_by_osd"),
    ],
)
def test_other_damage_is_a_warning(tmp_path: Path, path: tuple[Any, ...], value: Any, named: str):
    imported = import_dump(changed(create_two_roots(), *path, to=value), tmp_path)
    assert any(named in warning for warning in imported.warnings)


def test_a_tree_names_a_repeated_bucket_and_a_disk_in_two_hosts(tmp_path: Path):
    with pytest.raises(ScenarioError, match="the buckets -3 and -4 are both named 'h1'"):
        import_dump(PLAIN_TREE.replace("h2", "h1"), tmp_path)
    tree = changed(create_tree([[(1, 8)]] * 4, 0.01), "nodes", 1, "children", to=[0, 1])
    with pytest.raises(ScenarioError, match=r"osd\.1 is in both h0 and h1"):
        import_dump(tree, tmp_path)


@pytest.mark.slow
def test_a_min_size_equal_to_the_size_blocks_requests_after_one_loss(tmp_path: Path):
    report = create_report([(4, 1)], [{"data": 0.1, "used": 0.2}])
    report["osdmap"]["pools"][0] |= {"size": 2, "min_size": 2}
    import_dump(report, tmp_path)
    machines = list_survival(load_variant(tmp_path))["machine"]
    assert (machines.tolerated, machines.tolerated_available) == (1, 0)


@pytest.mark.slow
@pytest.mark.parametrize("prompt", PROMPTS)
def test_a_prompt_may_surround_a_pasted_dump(tmp_path: Path, prompt: str):
    machines = import_dump(PLAIN_TREE, tmp_path).machines
    assert import_dump(f"{prompt} ceph osd tree\n{PLAIN_TREE}{prompt}", tmp_path).machines == machines
    (tmp_path / "report").write_text(f"{prompt} hdfs dfsadmin -report\n{THREE}{prompt}")
    assert len(import_hdfs([tmp_path / "report"]).machines) == 3


def test_a_prompt_hides_no_missing_or_damaged_row(tmp_path: Path):
    with pytest.raises(ScenarioError, match="truncated"):
        import_dump("".join(without(PLAIN_TREE.splitlines(True), -1)) + PROMPTS[0], tmp_path)
    with pytest.raises(ScenarioError, match="dump:5: this row is cut off or damaged"):
        import_dump(PLAIN_TREE.replace("-3 2.0", "x3 2.0"), tmp_path)

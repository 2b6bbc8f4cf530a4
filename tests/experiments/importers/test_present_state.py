"""The screen of ``feitian import`` opens with what is true of the cluster when its dump is taken."""

import json
import re
import shlex
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from tests.experiments.importers.test_import_clusters import datanode, dfsadmin, report, tree
from tests.support.ceph_reports import generate_report

Screen = Callable[..., str]


@pytest.fixture
def screen(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Screen:
    """Import a dump, and return the screen above its list of files."""
    monkeypatch.chdir(tmp_path)

    def run(kind: str, dump: Any, *options: str) -> str:
        Path("dump").write_text(dump if isinstance(dump, str) else json.dumps(dump))
        assert invoke(["import", kind, "dump", "--force", *options]) == ExitCode.DONE
        return re.sub(r"\n {4}", " ", capsys.readouterr().out.partition("Wrote ")[0])

    return run


def find_line(text: str, *words: str) -> str:
    (line,) = (line for line in text.splitlines() if all(word in line for word in words))
    return line


def read_count(line: str, state: str) -> int:
    """Return the number of things that a line gives a state."""
    match = re.search(rf"\b(no|\d[\d,]*) [a-z ]+? (?:is|are) (?:down and )?{state}", line, re.IGNORECASE)
    assert match, line
    return 0 if match[1].lower() == "no" else int(match[1].replace(",", ""))


def read_fill(line: str) -> float:
    return float(re.findall(r"([\d.]+) % full", line)[0]) / 100


def create_degraded_report() -> Any:
    """Five hosts with one disk each and a 2+1 pool. osd.4 is down, and 77 of 128 groups lack a shard."""
    numbers = range(5)
    hosts = [
        {"id": -2 - n, "name": f"h{n}", "type_name": "host", "items": [{"id": n, "weight": 4 << 16}]} for n in numbers
    ]
    items = [{"id": host["id"], "weight": 4 << 16} for host in hosts]
    steps = [{"op": "take", "item": -1}, {"op": "chooseleaf_indep", "num": 0, "type": "host"}, {"op": "emit"}]
    pool = {"pool": 1, "pool_name": "data", "type": 3, "size": 3, "min_size": 2, "pg_num": 128, "crush_rule": 0}
    totals = {"num_bytes": 2 << 40, "num_objects": 524288, "num_objects_degraded": 314573}
    return {
        "crushmap": {
            "devices": [{"id": n, "class": "hdd"} for n in numbers],
            "buckets": [{"id": -1, "name": "default", "type_name": "root", "items": items}, *hosts],
            "rules": [{"rule_id": 0, "steps": steps}],
        },
        "osdmap": {
            "osds": [{"osd": n, "up": int(n < 4), "in": 1} for n in numbers],
            "erasure_code_profiles": {"p": {"k": "2", "m": "1"}},
            "pools": [pool | {"erasure_code_profile": "p"}],
        },
        "osd_sum": {"kb": 20 << 30, "kb_used": 3 << 30},
        "num_pg_by_state": [{"state": "active+clean", "num": 51}, {"state": "active+undersized+degraded", "num": 77}],
        "pool_stats": [{"poolid": 1, "stat_sum": totals}],
    }


@pytest.mark.slow
def test_the_first_line_names_what_is_down_and_results_hold_once_healed(screen: Screen) -> None:
    text = screen("ceph", create_degraded_report())
    assert all(word in text.splitlines()[0] for word in ("pool data", "hdd", "down (osd.4)"))
    assert read_count(find_line(text, "128 placement groups of this pool"), "degraded") == 77
    assert "h4" in find_line(text, "Hosts")
    assert "20 %" in find_line(text, "314,573")
    assert "DESTROY DATA" in find_line(text, "degraded group")
    assert "once healed" in find_line(text, "Results hold")


def test_an_out_disk_whose_groups_are_rebuilt_leaves_nothing_to_heal(screen: Screen) -> None:
    dump = create_degraded_report()
    dump["osdmap"]["osds"][4]["in"] = 0
    dump["num_pg_by_state"] = [{"state": "active+clean+scrubbing", "num": 128}]
    dump["pool_stats"][0]["stat_sum"]["num_objects_degraded"] = 0
    text = screen("ceph", dump)
    assert "marked out (osd.4)" in text.splitlines()[0]
    assert "once healed" not in text
    assert "DESTROY" not in text


def test_without_states_the_acting_sets_give_the_degraded_groups(screen: Screen) -> None:
    """During a backfill, ``pg_temp`` overrides the map. Here it gives all groups but one three disks that are up."""
    dump = create_degraded_report() | {"num_pg_by_state": None}
    dump["osdmap"]["pg_upmap_items"] = []
    dump["osdmap"]["pg_temp"] = [{"pgid": f"1.{group:x}", "osds": [0, 1, 2 if group else 4]} for group in range(128)]
    assert read_count(find_line(screen("ceph", dump), "128 placement groups of this pool"), "degraded") == 1


def test_groups_are_those_of_the_pool_if_the_report_lists_them(screen: Screen) -> None:
    states = {"1.0": "down", "2.0": "stale+active+clean", "2.1": "active+degraded", "2.2": "unknown", "21.0": "down"}
    dump = report() | {"pgmap": {"pg_stats": [{"pgid": name, "state": state} for name, state in states.items()]}}
    line = find_line(screen("ceph", dump), "3 placement groups of this pool")
    assert [read_count(line, state) for state in ("unreadable", "degraded", "in an unknown state")] == [1, 1, 1]


@pytest.mark.parametrize("states", ["many", [{"state": 3, "num": 1}], [{"state": "down", "num": -1}]])
def test_damaged_states_do_not_refuse_an_import(screen: Screen, states: Any) -> None:
    assert "does not list the states" in screen("ceph", report() | {"num_pg_by_state": states})


@pytest.mark.parametrize("is_tree", [False, True])
def test_other_disks_have_their_fill_and_a_command_that_imports_them(screen: Screen, is_tree: bool) -> None:
    """The hard disks are 20 % full, and the SSDs 70 %. The report has only one total."""
    dump = report() | {"osd_sum_by_class": None, "osd_sum": {"kb": 108 << 30, "kb_used": 27.6 * 2**30}}
    dump["pool_stats"] = [{"poolid": n, "stat_sum": {"num_bytes": tib * 2**40}} for n, tib in ((1, 4.2), (2, 6.4))]
    if is_tree:
        dump = tree(lambda number: 0.7 if number % 3 == 2 else 0.8)
    text = screen("ceph", dump, "--device-class", "hdd")
    assert "24 disks of class hdd" in find_line(text, "Present state")
    assert "once healed" not in text
    line = find_line(text, "12 disks of class ssd")
    assert read_fill(line) == pytest.approx(0.7, abs=0.01)
    other = screen("ceph", dump, *shlex.split(line.partition("feitian import ceph dump")[2]))
    assert "12 disks of class ssd" in find_line(other, "Present state")
    assert read_fill(find_line(other, "on average")) == pytest.approx(0.7, abs=0.01)
    assert read_fill(find_line(other, "24 disks of class hdd")) == pytest.approx(0.2, abs=0.01)


def test_a_tree_names_its_disks_that_are_down_or_out(screen: Screen) -> None:
    dump = tree()
    osds = {node["id"]: node for node in dump["nodes"]}
    osds[0] |= {"status": "down", "kb": 0, "kb_used": 0, "crush_weight": 4}
    osds[3] |= {"reweight": 0}
    osds[2] |= {"status": "down"}
    text = screen("ceph", dump, "--device-class", "hdd")
    assert re.search(r"down \(osd\.0\).* out \(osd\.3\)", find_line(text, "Present state"))
    assert "down (osd.2)" in find_line(text, "Elsewhere")
    assert "24 disks" in find_line(text, "Present state")
    assert "once healed" in find_line(text, "Results hold", "22 disks")


def test_the_opening_sentences_come_before_the_present_state(screen: Screen) -> None:
    dump = dfsadmin(Live=[datanode(f"192.0.2.{n}") for n in range(2)], Dead=[datanode("192.0.2.9", name="ada")])
    opening, _, rest = screen("hdfs", dump).partition("Present state")
    assert "ada" in opening
    assert "--redundancy" in opening
    assert "once healed" in rest


def test_names_cannot_control_the_terminal(screen: Screen) -> None:
    dump = report()
    for pool in dump["osdmap"]["pools"]:
        pool["pool_name"] += "\x1b[2J"
    assert "\x1b" not in screen("ceph", dump)


@pytest.mark.parametrize(("under_replicated", "missing"), [(0, 0), (1200, 7)])
def test_hdfs_opens_with_dead_nodes_and_unhealthy_blocks(screen: Screen, under_replicated: int, missing: int) -> None:
    dump = dfsadmin(Live=[datanode(f"192.0.2.{n}") for n in range(4)], Dead=[datanode("192.0.2.9", name="ada")])
    text = screen(
        "hdfs", dump.replace("-----", f"Under replicated blocks: {under_replicated}\nMissing blocks: {missing}")
    )
    assert "dead (ada)" in find_line(text, "Present state", "5 datanodes")
    assert read_count(find_line(text, "under-replicated"), "(?:missing or )?under-replicated") == under_replicated
    assert read_count(find_line(text, "missing", "block"), "missing") == missing
    assert ("lower bound" in text) == bool(under_replicated)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [0, 1, 6])
def test_each_opening_line_agrees_with_the_generator(screen: Screen, seed: int) -> None:
    generated = generate_report(seed)
    pool = generated.pools[0]
    text = screen("ceph", generated.document)
    headline = text.splitlines()[0]
    assert f"pool {pool.name}, on {generated.classes.count('hdd')} disks of class hdd" in headline
    for device_class in ("hdd", "ssd"):
        out_ids = {osd for osd in generated.out_ids if generated.classes[osd] == device_class}
        down_ids = out_ids | {osd for osd in generated.down_ids if generated.classes[osd] == device_class}
        if not down_ids:
            assert "Elsewhere" not in text
            continue
        line = headline if device_class == "hdd" else find_line(text, "Elsewhere")
        assert read_count(line, "down") == len(down_ids)
        assert read_count(line, "marked out") == len(out_ids)
        assert set(map(int, re.findall(r"osd\.(\d+)", line))) <= down_ids
    for scope, pools in (("the whole cluster", generated.pools), ("this pool", [pool])):
        line = find_line(text, f"{sum(len(each.placed) for each in pools)} placement groups of {scope}")
        assert read_count(line, "unreadable") == sum(each.inactive_groups for each in pools)
        assert read_count(line, "degraded") == sum(each.degraded_groups - each.inactive_groups for each in pools)
    missing_shards = generated.document["pool_stats"][0]["stat_sum"]["num_objects_degraded"]
    assert (read_count(text, "missing") if "object shard" in text else 0) == missing_shards
    assert ("DESTROY DATA" in text) == (pool.width - pool.data_pieces == 1 and pool.degraded_groups > 0)
    assert read_fill(find_line(text, "on average")) == pytest.approx(generated.fills["hdd"], abs=0.01)
    assert read_fill(find_line(text, "class ssd", "--pool fast")) == pytest.approx(generated.fills["ssd"], abs=0.01)
    assert "once healed" in find_line(text, "Results hold")


def test_an_import_assesses_nothing_and_names_the_command_that_does(tmp_path: Path) -> None:
    (tmp_path / "dump").write_text(json.dumps(report()))
    program = (
        "import sys; from feitian_sim.cli.main import invoke; invoke(['import', 'ceph', 'dump']);"
        "sys.exit('feitian_sim.experiments.planning.table.assess' in sys.modules)"
    )
    done = subprocess.run([sys.executable, "-c", program], cwd=tmp_path, capture_output=True, text=True, check=True)
    assert done.stderr.endswith("Next: feitian assess scenario.yaml --quick\n")

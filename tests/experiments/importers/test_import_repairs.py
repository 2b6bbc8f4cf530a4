"""A dump that was taken during a repair, drain or refill gives the amount of data, or a stated lower bound."""

import json
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.scenario import load
from tests.experiments.importers.test_import_clusters import report
from tests.experiments.importers.test_import_maps import create_report
from tests.experiments.importers.test_import_rules import create_hdfs
from tests.support.repair_dumps import RepairDump, generate_hdfs_report, generate_tree

TB = 10**12
TIB = 1 << 40
RULE = ("--redundancy", "replicas-3", "--failure-domain", "host")


class Outcome(NamedTuple):
    screen: str
    data_bytes: int


Import = Callable[..., Outcome]


@pytest.fixture
def run_import(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Import:
    """Import a dump. The screen is what precedes the list of files, and the warnings."""
    monkeypatch.chdir(tmp_path)

    def run(importer: str, dump: Any, *options: str) -> Outcome:
        Path("dump").write_text(dump if isinstance(dump, str) else json.dumps(dump))
        assert invoke(["import", importer, "dump", "--force", *options]) == ExitCode.DONE
        output = capsys.readouterr()
        screen = " ".join((output.out.partition("Wrote ")[0] + output.err).split())
        return Outcome(screen, load("scenario.yaml", lint=False).scenario.pangu.dataset.bytes)

    return run


def create_tree(hosts: Sequence[Sequence[int | None]]) -> Any:
    """Disks of 4 TB, with the percentage that is used and two groups for each percent. None: down and out."""
    nodes: list[dict[str, Any]] = [{"id": -1, "name": "default", "type": "root", "children": []}]
    number = 0
    for index, percents in enumerate(hosts):
        nodes[0]["children"].append(-2 - index)
        children = list(range(number, number + len(percents)))
        nodes.append({"id": -2 - index, "name": f"h{index}", "type": "host", "children": children})
        for percent in percents:
            osd = {"id": number, "name": f"osd.{number}", "crush_weight": 3.638}
            if percent is None:
                nodes.append(osd | {"kb": 0, "kb_used": 0, "reweight": 0, "status": "down"})
            else:
                nodes.append(osd | {"kb": 4 * TB / 1024, "kb_used": 4 * TB / 1024 * percent / 100, "pgs": 2 * percent})
            number += 1
    return {"nodes": nodes}


def test_a_host_that_has_lost_no_disk_gives_the_data(run_import: Import) -> None:
    """h0 holds 3 x 4 TB x 65 %. The two disks that h2 has left need 7.8 of their 8 TB."""
    screen, data_bytes = run_import("ceph", create_tree([[65] * 3, [65] * 3, [65, 65, None]]), *RULE)
    assert data_bytes == pytest.approx(7.8 * TB, rel=1e-4)
    assert all(part in screen for part in ("73.1 % full", "97.5 % full", "90 %", "once healed"))
    assert "lower bound" not in screen


@pytest.mark.parametrize(
    ("importer", "dump", "data_tb"),
    [("ceph", create_tree([[50] * 3, [50] * 3, [10] * 3]), 6), ("hdfs", create_hdfs([0.5, 0.5, 0.1]), 5)],
    ids=["ceph", "hdfs"],
)
def test_a_refilling_host_is_no_risk_of_data_loss(run_import: Import, importer: str, dump: Any, data_tb: int) -> None:
    screen, data_bytes = run_import(importer, dump, *RULE)
    assert data_bytes == pytest.approx(data_tb * TB, rel=1e-4)
    assert "DESTROY" not in screen
    assert "once healed" in screen


def test_fills_against_an_assumed_rule_may_also_mean_another_rule(run_import: Import) -> None:
    screen, data_bytes = run_import("ceph", create_tree([[50] * 3, [50] * 3, [10] * 3]))
    assert data_bytes == pytest.approx(4.4 * TB, rel=1e-4)
    assert all(part in screen for part in ("lower bound", "repair is unfinished", "may DESTROY DATA"))


@pytest.mark.parametrize(
    ("hosts", "data_tb"),
    [
        pytest.param([[30] * 2] * 4 + [[30, None]], 3.6, id="a disk is out"),
        pytest.param([[30] * 2] * 4 + [[15, 15]], 3.6, id="a host is refilling"),
        pytest.param([[30, 30], [30, 30], [45, 45], [None, None]], 3.6, id="the fourth host is out"),
        pytest.param([[30, 30, None]] * 3, 2.4, id="every host has lost a disk"),
        pytest.param([[60, 60], [60, 60], [60, None]], 3.92, id="the data does not fit"),
    ],
)
def test_an_amount_that_is_not_known_is_a_lower_bound(run_import: Import, hosts: Any, data_tb: float) -> None:
    screen, data_bytes = run_import("ceph", create_tree(hosts), *RULE)
    assert data_bytes == pytest.approx(data_tb * TB, rel=1e-4)
    assert "lower bound" in screen
    assert "once healed" not in screen


def test_a_stated_amount_is_no_lower_bound(run_import: Import) -> None:
    screen, _ = run_import("ceph", create_tree([[30] * 2] * 4 + [[30, None]]), *RULE, "--data", "6TB")
    assert "lower bound" not in screen
    assert "50 % full on average, once healed" in screen


def test_an_osd_that_is_being_drained_counts_with_its_bytes(run_import: Import) -> None:
    dump = create_tree([[30] * 2] * 5)
    dump["nodes"][-1]["crush_weight"] = 0
    screen, data_bytes = run_import("ceph", dump, *RULE)
    assert data_bytes == pytest.approx(4 * TB, rel=1e-4)
    assert "lower bound" not in screen


def test_a_report_with_a_tree_counts_an_osd_that_is_being_drained(run_import: Import) -> None:
    dump = create_report([(5, 1)], [{"data": 0.5, "used": 1.5}])
    for bucket in dump["crushmap"]["buckets"]:
        for item in bucket["items"]:
            if item["id"] == 4:
                item["weight"] = 0
    Path("tree").write_text(json.dumps(create_tree([[6]] * 5)))
    assert run_import("ceph", dump, "tree").data_bytes == pytest.approx(0.4 * TB, rel=1e-4)


@pytest.mark.parametrize("misplaced", [0, 200])
def test_a_report_omits_what_is_left_on_an_osd_that_is_out(run_import: Import, misplaced: int) -> None:
    dump = create_report([(5, 1)], [{"data": 0.5, "used": 1.2 if misplaced else 1.5}])
    dump["osdmap"]["osds"][4]["in"] = 0
    dump["osd_sum"]["kb"] = 4 << 30
    dump["pool_stats"][0]["stat_sum"]["num_objects_misplaced"] = misplaced
    screen, data_bytes = run_import("ceph", dump)
    assert data_bytes == pytest.approx((0.4 if misplaced else 0.5) * TIB, rel=1e-4)
    assert ("lower bound" in screen) == bool(misplaced)


def test_too_few_hosts_for_replicas_on_distinct_osds_cannot_be_simulated(tmp_path: Path, capsys: Any) -> None:
    (tmp_path / "dump").write_text(json.dumps(create_tree([[20] * 2] * 2)))
    options = ["--redundancy", "replicas-3", "--failure-domain", "osd", "-o", str(tmp_path / "c.yaml")]
    assert invoke(["import", "ceph", str(tmp_path / "dump"), *options]) == ExitCode.REJECTED
    error = " ".join(capsys.readouterr().err.split())
    assert "several replicas on one host cannot be simulated" in error
    assert "--failure-domain" not in error


@pytest.mark.parametrize(
    ("dump", "options"),
    [
        (create_tree([[20] * 2] * 3), ("--redundancy", "replicas-3", "--failure-domain", "osd")),
        (report("take default~hdd", "choose_firstn 2 host", "choose_firstn 2 osd", size=4), ()),
    ],
    ids=["tree", "report"],
)
def test_a_rule_that_lets_replicas_share_a_host_gets_a_caveat(run_import: Import, dump: Any, options: Any) -> None:
    screen, _ = run_import("ceph", dump, *options)
    assert "several replicas on one host cannot be simulated" in screen
    assert "DESTROY" not in screen
    assert "cannot be simulated" in load("scenario.yaml", lint=False).scenario.cluster.machine_list.description


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
@pytest.mark.parametrize("generate", [generate_tree, generate_hdfs_report])
def test_a_random_dump_gives_its_data_or_a_lower_bound(
    run_import: Import, generate: Callable[[int], RepairDump], seed: int
) -> None:
    dump = generate(seed)
    rule = ("--redundancy", dump.redundancy, "--failure-domain", dump.failure_domain)
    screen, data_bytes = run_import(dump.importer, dump.text, *rule)
    assert "DESTROY" not in screen
    if "lower bound" in screen:
        assert "once healed" not in screen
        # The scenario's amount is rounded to MiB.
        assert data_bytes <= dump.data_bytes + dump.surplus_bytes + (1 << 20), dump.event
    else:
        assert data_bytes == pytest.approx(dump.data_bytes, rel=0.03), dump.event

"""An import of Ceph describes the version of its dump, and has that version's default ``min_size``."""

import json
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.kernel import MILLISECOND
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.scenario import load
from tests.experiments.importers.test_import_clusters import report


def write_dump(folder: Path, dump: dict[str, Any]) -> list[Path]:
    (folder / "dump.json").write_text(json.dumps(dump))
    return [folder / "dump.json"]


def create_tree(host_count: int) -> dict[str, Any]:
    """Return a tree whose hosts have one hard disk of 100 GiB each."""
    root = {"id": -1, "name": "default", "type": "root", "children": [-2 - host for host in range(host_count)]}
    nodes: list[dict[str, Any]] = [root]
    for host in range(host_count):
        nodes.append({"id": -2 - host, "name": f"h{host}", "type": "host", "children": [host]})
        sizes = {"kb": 100 << 20, "kb_used": 10 << 20, "pgs": 32}
        nodes.append({"id": host, "name": f"osd.{host}", "type": "osd", "device_class": "hdd", "reweight": 1, **sizes})
    return {"nodes": nodes}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("version", "has_log_on_ssd", "preset", "pause_ms", "scheduler"),
    [
        ("16.2.15", False, "ceph-16", 100, "WPQ"),
        ("14.2.22", True, "ceph-16", 25, "WPQ"),
        ("17.2.0-12-gabc", False, "ceph", 0, "mClock"),
        ("18.2.4", True, "ceph", 0, "mClock"),
        ("Development", False, "ceph", 0, "mClock"),
    ],
)
def test_a_report_chooses_the_preset_by_its_version(
    tmp_path: Path, version: str, has_log_on_ssd: bool, preset: str, pause_ms: int, scheduler: str
) -> None:
    metadata = [{"id": number, "journal_rotational": "0" if has_log_on_ssd else "1"} for number in range(36)]
    imported = import_ceph(write_dump(tmp_path, report() | {"version": version, "osd_metadata": metadata}))
    imported.write(tmp_path / "ceph.yaml")
    loaded = load(tmp_path / "ceph.yaml", lint=False)
    assert loaded.preset == preset
    assert loaded.scenario.pangu.repair.dispatch_cost == pause_ms * MILLISECOND
    assert loaded.scenario.pangu.commit_seeks == (0 if has_log_on_ssd else 2)
    assert not loaded.scenario.cluster.sharing.classes
    assert scheduler in " ".join(imported.account())


@pytest.mark.slow
def test_a_tree_of_six_replicas_survives_three_hosts_on_a_current_version(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    imported = import_ceph(write_dump(tmp_path, create_tree(6)), redundancy=Replication(6), failure_domain="host")
    imported.write(tmp_path / "ceph.yaml")
    assert any("min_size" in line and "3 of 6" in line for line in imported.assumed)
    assert invoke(["assess", "ceph.yaml", "--quick", "--no-figures", "-j", "1"]) == 0
    screen = " ".join(capsys.readouterr().out.split())
    assert "Machines that can fail without an outage 3" in screen
    assert all(phrase in screen for phrase in ("Ceph 17 or later", "extends: ceph-16", "pangu.commit_seeks=0"))


@pytest.mark.slow
@pytest.mark.parametrize(("size", "min_size"), [(6, 2), (6, 3), (5, 4), (4, 3), (3, 1)])
def test_a_report_keeps_its_own_min_size(tmp_path: Path, size: int, min_size: int) -> None:
    dump = report("take default~hdd", "chooseleaf_firstn 0 host", size=size)
    dump["osdmap"]["pools"][1]["min_size"] = min_size
    import_ceph(write_dump(tmp_path, dump)).write(tmp_path / "ceph.yaml")
    assert load(tmp_path / "ceph.yaml", lint=False).scenario.pangu.min_pieces == min_size

"""Every command that assesses a design gives the same numbers."""

import json
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.capacity.prices import estimate_usd_per_year
from feitian_sim.experiments.planning.table.table import read_table
from feitian_sim.scenario import load

SURVIVAL = {"design.tolerated_machines_count", "design.tolerated_available_machines_count"}
ROOM = {"design.capacity_bytes", "design.usable_bytes", "design.usd_per_year", "design.usd_per_tb_year"}


@pytest.mark.release
def test_each_quantity_is_identical_in_all_commands(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    report = "Configured Capacity: 700000000000\nLive datanodes (6):\n" + "".join(
        f"\nName: 192.0.2.{number}:9866 (n{number})\nHostname: n{number}\nRack: /r0\nDecommission Status : Normal\n"
        f"Configured Capacity: {capacity_gb}000000000\nDFS Used: {capacity_gb * 2 // 5}000000000\nLast contact: now\n"
        for number, capacity_gb in enumerate((100, 100, 100, 100, 150, 150), 1)
    )
    Path("report.txt").write_text(report)
    assert invoke(["import", "hdfs", "report.txt", "--disks", "2", "-o", "c.yaml"]) == 0
    capsys.readouterr()

    def run(*arguments: str) -> Any:
        assert invoke([*arguments, "--json", "--no-figures", "-j", "1"]) == 0
        return json.loads(capsys.readouterr().out)

    tables = {
        "assess": read_table(run("assess", "c.yaml")),
        "quick": read_table(run("assess", "c.yaml", "--quick")),
        "durability": read_table(run("durability", "c.yaml")["designs"]),
    }
    cells = {command: dict(table.columns[0].cells) for command, table in tables.items()}
    assert cells["quick"].keys() >= SURVIVAL | ROOM
    assert not any("_loss_" in name or "_p99_" in name for name in cells["quick"])
    assert cells["durability"].keys() >= {"design.yearly_loss_ratio", "design.outage_loss_ratio"}
    for command, own in cells.items():
        assert own == {name: cells["assess"][name] for name in own}, command
    yearly_usd = cells["quick"]["design.usd_per_tb_year"].value * cells["quick"]["design.capacity_bytes"].value / 1e12
    assert yearly_usd == pytest.approx(estimate_usd_per_year(load("c.yaml").scenario.cluster), rel=1e-12)

"""The README's question about larger disks, on a small dump. ``test_docs`` can only parse these commands."""

import json
import re
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.model import NOT_REQUESTED
from feitian_sim.experiments.planning.risk.risks import YearlyRisks
from feitian_sim.experiments.planning.table import assess as assessing
from tests.support.doc_examples import blocks, commands
from tests.support.paths import REPOSITORY


def create_tree() -> dict[str, object]:
    """Return ``ceph osd df tree`` of four hosts, each with one disk of 4 TiB that holds 32 GiB."""
    numbers = range(4)
    disk = {"device_class": "hdd", "kb": 4 << 30, "kb_used": 32 << 20, "pgs": 24}
    root = {"id": -1, "name": "default", "type": "root", "children": [-2 - number for number in numbers]}
    hosts = [{"id": -2 - number, "name": f"h{number}", "type": "host", "children": [number]} for number in numbers]
    return {"nodes": [root, *hosts, *({"id": number, "name": f"osd.{number}", **disk} for number in numbers)]}


def read_values(row: str) -> list[float]:
    """Return a row of the latest table of designs."""
    path = max(Path("results").glob("*/assessment.json"), key=lambda path: path.stat().st_mtime_ns)
    return [column["cells"][row]["value"] for column in json.loads(path.read_text())["columns"]]


@pytest.mark.slow
def test_larger_disks_repair_as_fast_until_they_are_filled(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
):
    monkeypatch.chdir(tmp_path)
    # Sampling the chances would take most of the time. ``tests/experiments/planning`` checks them.
    skipped = YearlyRisks(total=NOT_REQUESTED, without_racks=NOT_REQUESTED)
    monkeypatch.setattr(assessing, "estimate_yearly_risks", lambda *_: skipped)
    monkeypatch.setattr(assessing, "estimate_outage_risk", lambda *_: NOT_REQUESTED)
    Path("report.json").write_text(json.dumps(create_tree()))
    (block,) = (block for block in blocks(REPOSITORY / "README.md") if "ceph report > report.json" in block.text)
    importing, comparing = (command.arguments for command in commands(block))
    assert invoke(importing) == ExitCode.DONE
    assert "Next: feitian assess ceph.yaml --quick" in capsys.readouterr().err

    growth = 24e12 / (4 << 40)
    assert invoke([*comparing, "--no-figures"]) == ExitCode.DONE
    usable_today, usable_larger = read_values("design.usable_bytes")
    assert usable_larger / usable_today == pytest.approx(growth, rel=0.01)
    today_s, larger_s = read_values("design.disk_at_risk_s")
    assert larger_s == pytest.approx(today_s, rel=0.05)

    (fill,) = re.findall(r"pangu\.dataset\.fill=\S+", capsys.readouterr().out)
    assert invoke([*comparing, "--no-figures", "--set", fill]) == ExitCode.DONE
    filled_today_s, filled_larger_s = read_values("design.disk_at_risk_s")
    assert filled_today_s == pytest.approx(today_s, rel=0.05)
    # The ten minutes until an OSD is marked out do not grow.
    assert (filled_larger_s - 600) / (today_s - 600) == pytest.approx(growth, rel=0.1)

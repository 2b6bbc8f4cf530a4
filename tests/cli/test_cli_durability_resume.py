"""``feitian durability`` in workers, stopped and resumed, and with weighted rows."""

import json
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.commands import durability_task as task
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.risk.risks import estimate_yearly_risks
from feitian_sim.experiments.studies.status import read_status
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.scenario import load
from tests.support.piece_layouts import create_layout
from tests.support.studies import durability

CELL = """\
name: cell
duration: 1h
cluster: {racks: 30, machines_per_rack: 1, machine: {disks: 2, disk: hdd-2tb}}
pangu: {placement: random, dataset: {bytes: 500GiB, file_size: 64MiB}}
faults:
  - {kind: disk-fail, rate: 10%/year, replace_after: 1d, target: {role: pangu.chunkserver, mode: all}}
durability: {precision: 0.05, repair: {time: 1d}}
"""
OPTIONS = {"axes": {"pangu.replicas": ("2", "3")}, "target": 6}


@pytest.fixture
def cell(tmp_path: Path) -> Path:
    (tmp_path / "cell.yaml").write_text(CELL, encoding="utf-8")
    return tmp_path / "cell.yaml"


@pytest.mark.release
def test_resume_assesses_only_the_missing_variant(cell: Path, monkeypatch, capsys):
    whole, calls, original = durability(cell, **OPTIONS, output=cell.parent / "whole").document, [], task.assess_variant

    def stopping(loaded, *more):
        calls.append(loaded.scenario.pangu.scheme.width)
        if len(calls) == 2:
            raise MemoryError
        return original(loaded, *more)

    monkeypatch.setattr(task, "assess_variant", stopping)
    with pytest.raises(MemoryError):
        durability(cell, **OPTIONS, output=cell.parent / "out")
    cell.unlink()
    (kept,) = (cell.parent / "out").iterdir()
    status = read_status(kept)
    assert (status.state, status.finished, status.runs) == ("stopped", 1, 2)
    assert invoke(["resume", str(kept), "--json", "-q", "--no-figures"]) == ExitCode.DONE
    document = json.loads(capsys.readouterr().out)
    folder = document.pop("directory")
    assert (calls, {key: document[key] for key in whole}) == ([2, 3, 3], whole)
    assert document["target"]["reached_by"] == ["3"]
    assert read_status(Path(folder)).state == "finished"


@pytest.mark.release
def test_workers_give_the_same_study(cell: Path, capsys):
    call = ["durability", str(cell), "--vary", "pangu.replicas=2,3", "-o", str(cell.parent), "--json", "--no-figures"]
    assert invoke([*call, "--target", "6", "-j", "2"]) == ExitCode.DONE
    assert (
        json.loads(capsys.readouterr().out)["digest"] == durability(cell, **OPTIONS, output=cell.parent / "whole").digest
    )


@pytest.mark.slow
def test_weighted_rows_have_the_chance_of_loss_of_single_chunks(cell: Path):
    """8,000 chunks take 22 % of the 32,480 sets of three disks on distinct machines, and 500 rows only 1.5 %."""
    # In one rack only disks fail, so that the sampling error is far below the tolerance.
    one_rack = "cluster.racks=1", "cluster.machines_per_rack=30"
    single, weighted = (
        estimate_yearly_risks(Design(load(cell, (*one_rack, *keys)))).total for keys in ((), ("pangu.max_pieces=1500",))
    )
    assert weighted.chance.value == pytest.approx(single.chance.value, rel=0.1)


def test_groups_on_the_same_disks_share_a_row():
    disks = np.array([[0, 1], [2, 1], [0, 1], [0, 1], [0, 1]], dtype=np.int16)
    rows, counts = create_layout(Replication(2), disks, 3).merged
    assert (rows.rows.tolist(), counts.tolist()) == ([[0, 1], [2, 1]], [4, 1])

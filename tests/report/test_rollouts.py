"""Rollouts in the report, from made-up facts: a bad version on one machine, then its correction on all."""

import json
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.results.rollout_history import format_upgraded_count, list_rollouts
from feitian_sim.kernel.measures.tables import write_columns
from feitian_sim.report.build import build_report
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.figures.drawing.builder import Drawing, Omitted
from feitian_sim.report.figures.drawing.gallery import Gallery
from feitian_sim.report.figures.drawing.style import COLUMN_IN
from feitian_sim.report.figures.run import FIGURES
from feitian_sim.report.formats.html import format_page
from tests.support.report.synthetic_results import finish_run

ROLE = "pangu.chunkserver"
MACHINES = ("r0/m0", "r0/m1", "r1/m0", "r1/m1")


def _started(time_s: float, rollout: int, version: str) -> dict[str, Any]:
    return {"time_s": time_s, "rollout": rollout, "what": "upgrade", "versions": f"pangu {version}", "batches": 2}


def _batch(
    time_s: float, rollout: int, place: int, version: str, machines: str, is_rollback: bool = False
) -> dict[str, Any]:
    where = {"time_s": time_s, "rollout": rollout, "place": place, "role": ROLE, "version": version}
    return where | {"machines": machines, "is_canary": place == 0, "is_rollback": is_rollback}


def _installed(time_s: float, machine: str, version: str) -> dict[str, Any]:
    where = {"time_s": time_s, "machine": machine, "role": ROLE, "version": version}
    return where | {"started_s": time_s - 2, "down_s": 2.0, "error": ""}


def _gate(time_s: float, rollout: int, place: int, reason: str = "") -> dict[str, Any]:
    verdict = "rollback" if reason else "go"
    return {"time_s": time_s, "rollout": rollout, "place": place, "verdict": verdict, "reason": reason}


def _ended(time_s: float, rollout: int, started_s: float, outcome: str, hit: int, reason: str) -> dict[str, Any]:
    found = {"time_s": time_s, "rollout": rollout, "what": "upgrade", "outcome": outcome, "started_s": started_s}
    return found | {"machines_affected": hit, "reason": reason}


FACTS = {
    "dayu.role_listed": [{"time_s": 0.0, "role": ROLE, "version": "1.0", "processes": 4}],
    "dayu.rollout_started": [_started(60, 1, "1.1"), _started(300, 2, "1.2")],
    "dayu.batch_started": [
        _batch(60, 1, 0, "1.1", "r0/m0"),
        _batch(100, 1, 0, "1.0", "r0/m0", is_rollback=True),
        _batch(300, 2, 0, "1.2", "r0/m0"),
        _batch(340, 2, 1, "1.2", "r0/m1 r1/m0 r1/m1"),
    ],
    "dayu.installed": [
        _installed(62, "r0/m0", "1.1"),
        _installed(102, "r0/m0", "1.0"),
        *(_installed(302 if machine == "r0/m0" else 342, machine, "1.2") for machine in MACHINES[:3]),
        # It was away, and catches up after the rollout.
        _installed(500, MACHINES[3], "1.2"),
    ],
    "dayu.node_offline": [{"time_s": 345.0, "machine": MACHINES[3]}],
    "dayu.node_back": [{"time_s": 500.0, "machine": MACHINES[3], "offline_s": 200.0}],
    "dayu.gate_evaluated": [_gate(100, 1, 0, "errors at r0/m0"), _gate(340, 2, 0), _gate(350, 2, 1)],
    "dayu.rollout_ended": [
        _ended(102, 1, 60, "rolled-back", 1, "errors at r0/m0"),
        _ended(350, 2, 300, "done", 4, ""),
    ],
}


@pytest.fixture(scope="module")
def evidence(tmp_path_factory: pytest.TempPathFactory) -> RunData:
    """The results of a run of ten minutes with the two rollouts."""
    folder: Path = tmp_path_factory.mktemp("rolled")
    run = folder / "runs" / "base" / "run=0000"
    for kind, rows in FACTS.items():
        columns = {name: [row[name] for row in rows] for name in rows[0]}
        write_columns(
            run / "facts" / f"{kind}.parquet",
            {
                name: np.array(values, dtype=object if isinstance(values[0], str) else None)
                for name, values in columns.items()
            },
        )
    finish_run(run, 600)
    manifest = {"name": "rolled", "status": "finished", "runs_finished": [{"run": 0}], "digests": ["ab" * 32]}
    (folder / "manifest.json").write_text(json.dumps(manifest), encoding="utf-8")
    (folder / "scenario.resolved.yaml").write_text("{name: rolled, duration: 10m}", encoding="utf-8")
    (folder / "summary.json").write_text("{}", encoding="utf-8")
    return RunData(folder)


def test_a_batch_says_how_many_got_the_version_and_when(evidence: RunData) -> None:
    bad, good = list_rollouts(evidence.runs[0])
    assert [(batch.version, batch.is_rollback, batch.installed_s) for batch in bad.batches] == [
        ("1.1", False, 62),
        ("1.0", True, 102),
    ]
    canary, rest = good.batches
    assert (format_upgraded_count([canary]), format_upgraded_count([rest])) == ("1", "2 of 3, 1 offline")
    assert format_upgraded_count(good.batches) == "3 of 4, 1 offline"
    assert rest.installed_s == 342


def test_the_page_has_a_table_of_each_rollout(evidence: RunData) -> None:
    text = format_page(build_report(evidence.folder), Gallery((), {}))
    assert "Rollout of pangu 1.1: rolled back after 42 s, because of errors at r0/m0" in text
    assert ">2 passed<" in text
    assert "3 of 4, 1 offline" in text


def test_the_figure_counts_the_processes_in_each_version(evidence: RunData) -> None:
    drawing = FIGURES["rollout"](evidence, COLUMN_IN, True)
    assert isinstance(drawing, Drawing)
    found = {(label, x): y for panel, label, x, _, y, *_ in drawing.rows if panel == "versions"}
    assert [found["pangu 1.0", time_s] for time_s in (0, 62, 102, 302, 342)] == [4, 3, 4, 3, 1]
    assert [found["pangu 1.1", time_s] for time_s in (62, 102)] == [1, 0]
    assert found["pangu 1.2", 600] == 4
    marks = {label: x for panel, label, x, *_ in drawing.rows if panel == "marks"}
    assert marks["gate: rollback"] == 100


def test_without_a_rollout_there_is_no_figure(one_run: Path) -> None:
    found = FIGURES["rollout"](RunData(one_run), COLUMN_IN, True)
    assert isinstance(found, Omitted)

"""`feitian explain` knows the titles, headings, column headers and row labels of real screens."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.results.store import locate
from feitian_sim.report.build import build_report
from feitian_sim.report.model import Heading, Priority, Report, Table
from feitian_sim.scenario.reference.labels import explain_label

SCENARIO = """
name: mine
duration: 45s
cluster: {racks: 4, machines_per_rack: 2, clients: {machines: 1}}
pangu: {dataset: {bytes: 2GB}}
fuxi: {}
load:
  - {name: mine-a, kind: read, clients: 1, think: 200ms, read_size: 4KiB}
  - {name: mine-b, kind: fuxi-jobs, clients: 1, jobs: [{kind: dag, name: mine, tasks: {mine: {instances: 2, time: 5s}}}]}
faults:
  - {at: 10s, kind: rack-power-loss, target: {rack: r0}}
expect: [pangu.chunks_lost == 0]
"""
#: What a label says about one study only: the scenario's names, a scope, and remarks in parentheses.
PARTICULARS = re.compile(
    r"\bmine[\w-]*|\bpangu\.\S+|replicas=\d| in run 0| \(.*\)$|"
    r": (\d|passed|resources).*|, after the warm-up|\b\d+( jobs| unfinished|$)"
)
#: Their rows are names of metrics, or topics that their own cells explain.
TABLES_OF_NAMES = ("All metrics", "What was compared with real systems")


def list_labels(report: Report) -> Iterator[str]:
    for table in report.select(Priority.DETAIL):
        if not isinstance(table, Table):
            continue
        yield table.title
        if table.title in TABLES_OF_NAMES:
            continue
        yield from table.columns
        heading = table.title
        for row in table.rows:
            if isinstance(row, Heading):
                heading = row.text
                yield heading
            elif heading.startswith("Timeline") and "event" in table.columns:
                _, _, source, event = (cell.text for cell in row.list_cells())
                yield source
                if source != "Fault" and not re.search(r"\d", state := event.partition(", ")[0]):
                    yield state
            elif table.title.startswith("Summary"):
                yield from (cell.text for cell in row.list_cells()[:2] if cell.text[:1].isalpha())
            elif not heading.startswith(("Expectations", "Phases")):
                yield row.list_cells()[0].text


def list_unknown_labels(report: Report) -> set[str]:
    labels = {PARTICULARS.sub("", label).strip(" ,") for label in list_labels(report)} - {"", "name"}
    assert len(labels) > 15
    return {label for label in labels if not explain_label(label)}


@pytest.mark.slow
@pytest.mark.parametrize(
    "command", ["run", "sweep --vary pangu.replicas=2,3", "compare --vary pangu.replicas=2,3 --runs 2"]
)
def test_every_label_of_a_screen_is_explained(command: str, tmp_path: Path) -> None:
    file = tmp_path / "mine.yaml"
    file.write_text(SCENARIO, encoding="utf-8")
    output = tmp_path / "results"
    assert invoke([*command.split(), str(file), "-j", "1", "-q", "--no-figures", "-o", str(output)]) in (0, 1)
    report = build_report(locate(output))
    assert list_unknown_labels(report) == set()

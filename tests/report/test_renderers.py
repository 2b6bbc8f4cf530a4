"""The renderers lay out any report within the width, and know no kind of study."""

import random
from typing import ClassVar

import pytest

from feitian_sim.experiments.kinds import KINDS
from feitian_sim.experiments.results.manifest import Setup
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.experiments.studies.result import Execution
from feitian_sim.experiments.studies.run import Run
from feitian_sim.experiments.studies.runner import run_study
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity
from feitian_sim.kernel.number_format import format_row
from feitian_sim.report.build import build_report
from feitian_sim.report.formats.notebook import format_cell
from feitian_sim.report.formats.terminal import format_footer, format_screen
from feitian_sim.report.model import Link, Priority, Report, Row, Table, Text
from feitian_sim.report.render import report as write_page
from feitian_sim.report.sections.evidence import describe_evidence

ANSWER = Text(sentences=["It takes <b>42</b> s."], is_summary=True)


def draw_table(draws: random.Random, priority: Priority) -> Table:
    count = draws.randint(1, 12)
    return Table(
        title="Values",
        columns=["", *(f"variant-{column}" for column in range(count))],
        rows=[
            Row(["long label " * draws.randint(1, 4), *(f"{row}.{column} ms" for column in range(count))])
            for row in range(draws.randint(1, 10))
        ],
        numeric=range(1, count + 1),
        priority=priority,
    )


@pytest.mark.parametrize("seed", range(6))
def test_a_screen_keeps_every_value_and_opens_with_the_worst_news(seed):
    draws = random.Random(seed)
    tables = [draw_table(draws, priority) for priority in (Priority.SHOWN, Priority.SHOWN, Priority.SHOWN)]
    notes = [Diagnostic(code="note", severity=Severity.NOTE, message="note " * 20)] * 6
    loss = Diagnostic(code="loss", severity=Severity.DEGRADED, message="Data was lost.")
    report = Report(title="", sections=[ANSWER, *tables], diagnostics=[*notes, loss], links=[Link("Explore", "it")])
    lines = f"{format_screen(report)}\n{format_footer(report, 'results', None)}".splitlines()
    assert lines[:3] == ["Degraded  Data was lost.", "", *ANSWER.sentences]
    assert max(map(len, lines)) <= 100
    assert all(cell in "\n".join(lines) for table in tables for row in table.rows for cell in row.cells[1:])


def test_a_note_appears_only_with_a_value_that_it_qualifies():
    note = Diagnostic(code="note", severity=Severity.NOTE, message="It depends.", metrics=("a_s",))
    detail = Text(title="More", sentences=["1 s"], metrics=["a_s"], priority=Priority.DETAIL)
    report = Report(title="", sections=[ANSWER, detail], diagnostics=[note])
    assert "It depends." not in format_screen(report)
    assert "It depends." in format_screen(report, everything=True)


def test_a_row_has_one_unit():
    assert format_row([0.38, 6.1, None], "s") == ["0.38 s", "6.1 s", "-"]
    assert format_row([125, 900], "s") == ["125 s", "900 s"]


def test_no_duration_of_a_row_has_four_digits_or_a_power_of_ten():
    assert format_row([14.729, 0.0701], "s") == ["14.7 s", "0.0701 s"]
    assert format_row([3750, 3576, 71_520], "s") == ["1.04 h", "0.993 h", "19.9 h"]
    assert format_row([14.729, 5e-5, 0], "s") == ["14.7 s", "50 µs", "0 s"]


class NewKind(Run):
    name: ClassVar[str] = "new"
    report: ClassVar[str] = f"{__name__}:build_new_report"


def build_new_report(folder):
    return Report(title="new", sections=[ANSWER])


@pytest.mark.slow
def test_a_new_kind_of_study_needs_no_printer_and_no_template(tmp_path, monkeypatch):
    monkeypatch.setitem(KINDS, "new", lambda: NewKind)
    file = tmp_path / "new.yaml"
    file.write_text("name: new\nduration: 1s\ncluster: {racks: 1, machines_per_rack: 1}\n")
    folder = run_study(StudyRequest(params=NewKind(), scenario=file), Execution(tmp_path, render=write_page)).directory
    assert ANSWER.sentences[0] in format_screen(build_report(folder))
    for html in (format_cell(build_report(folder), ""), (folder / "report.html").read_text()):
        assert "It takes &lt;b&gt;42&lt;/b&gt; s." in html


@pytest.mark.parametrize("presets", [(), ("minio",), ("ceph-nvme",), ("ceph",)])
@pytest.mark.parametrize("is_batched", [False, True])
def test_a_prediction_is_claimed_only_for_the_preset_and_the_model_that_were_tested(presets, is_batched):
    (row,) = describe_evidence(["pangu.time_at_risk_s"], Setup(presets, is_batched, has_incident=True)).rows
    assert ("we predicted" in row.cells[1]) == ("ceph" in presets)
    assert ("tested the explicit model" in row.cells[1]) == ("ceph" in presets and is_batched)


def test_control_characters_never_reach_a_terminal():
    text = "\x1b]52"
    sections = [Text(sentences=[text]), Table(title=text, columns=[text], rows=[Row([text])])]
    assert "\x1b" not in format_screen(Report(title="", question=text, sections=sections))


def test_a_table_of_phases_wraps_its_label_and_is_not_split():
    columns = ["start", "duration", "requests", "failed", "req/s", "p50", "p99", "max", "phase"]
    label = "r3 power loss, r1/m0 crash, repair; affected: Nuwa, OTS"
    cells = ["74.8 s", "19.3 ms", "192", "0", "0", "9.14 s", "16.6 s", "17.4 s", label]
    table = Table(columns=columns, rows=[Row(cells)], numeric=range(8), is_indented=True)
    assert format_screen(Report(title="", sections=[table])).splitlines()[0].split() == columns

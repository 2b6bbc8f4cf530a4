"""`feitian explain` defines the labels of the screens, and finds the synonyms of the field."""

import json

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.scenario.reference.labels import explain_label, read_glossary
from feitian_sim.scenario.subsystems import SUBSYSTEMS


@pytest.mark.parametrize(
    ("word", "text"),
    [
        ("phase", "part of a run"),
        ("req/s", "per simulated second"),
        ("Concurrent Repairs", "pangu.repair.per_server"),
        ("time degraded", "pangu.time_at_risk_s"),
        ("batched", "without messages"),
        ("digest", "hash"),
        ("mttr", "pangu.time_at_risk_s"),
        ("replication factor", "pangu.replicas"),
        ("OSD", "chunk server"),
        ("p99 during repair", "99th percentile"),
    ],
)
def test_a_word_is_defined(word: str, text: str) -> None:
    assert text in "".join(map(str, explain_label(word)))


@pytest.mark.slow
def test_the_command_prints_every_meaning_of_a_label(capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["explain", "longest time without a success"]) == ExitCode.DONE
    screen = capsys.readouterr().out
    assert all(f"{system}.longest_pause_s" in screen for system in ("ots", "oss", "ace"))
    assert "Nothing is called" not in screen


def test_a_key_keeps_its_meaning_beside_that_of_a_label(capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["explain", "duration", "--json"]) == ExitCode.DONE
    document = json.loads(capsys.readouterr().out)
    assert "glossary" not in document["type"]
    assert "glossary" in document["others"][-1]["type"]


def test_every_summary_row_and_its_title_are_defined() -> None:
    for system in SUBSYSTEMS:
        for row in system.summary:
            assert explain_label(system.title)
            assert any(row.metric in meaning.type and meaning.description for meaning in explain_label(row.label))


def test_a_summary_row_says_that_its_value_is_a_maximum() -> None:
    rows = [row for system in SUBSYSTEMS for row in system.summary if row.metric.endswith(".max")]
    assert [row.label for row in rows if not row.label.startswith(("Longest ", "Peak "))] == []


@pytest.mark.slow
def test_the_glossary_refers_only_to_names_that_exist(capsys: pytest.CaptureFixture[str]) -> None:
    for name in sorted({name for terms in read_glossary().values() for term in terms for name in term.see}):
        assert invoke(["explain", name, "--json"]) == ExitCode.DONE, name
        assert "matches" not in json.loads(capsys.readouterr().out), name

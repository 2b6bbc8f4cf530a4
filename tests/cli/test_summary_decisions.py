"""The decisions that a subsystem declares reach the terminal, the JSON document and the report, and stay short."""

from dataclasses import replace

import pytest

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.decisions import Decision, collect_decisions
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.report.sections.timeline import tabulate_other_decisions, tabulate_timeline
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.report.incidents import tables


@pytest.mark.parametrize(("items", "text"), [("a", "a"), ("abc", "a, b, c"), ("abcde", "a, b, c and 2 more")])
def test_a_long_list_is_counted(items, text):
    assert format_list(items) == text


def test_a_run_without_facts_has_no_decisions():
    assert collect_decisions(tables(), SUBSYSTEMS) == ()


def test_the_sentences_of_a_subsystem_are_limited():
    subsystem = replace(SUBSYSTEMS[0], decisions=lambda tables: map(str, range(100)))
    texts = [decision.text for decision in collect_decisions(tables(), [subsystem])]
    assert texts[29:] == ["29", "and 70 more, which are in the tables of facts"]


def test_only_actions_are_rows_of_the_timeline():
    answer = Answer(decisions=(Decision("odps", "q: map join"), Decision("ace", "scales shop", 30.0, 30.0)))
    assert [row.cells for row in tabulate_timeline(answer).rows] == [("30 s", "", "ACE", "scales shop")]
    assert [row.cells for row in tabulate_other_decisions(answer, "").rows] == [("ODPS (SQL analytics)", "q: map join")]


def test_every_subsystem_explains_its_name():
    assert [system.name for system in SUBSYSTEMS if not system.title.lower().startswith(f"{system.name} (")] == []

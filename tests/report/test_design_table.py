"""The screen, the page and the figures of a table of designs."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace

import numpy as np
import pytest

from feitian_sim.experiments.assessment.model import Assessment, Missing, RepairOutcome
from feitian_sim.experiments.assessment.table import DesignTable
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.survey.levels import QuorumSurvival
from feitian_sim.report.commands.assessment import describe_assessment
from feitian_sim.report.figures.drawing.style import POLICY_STYLES
from feitian_sim.report.figures.study.designs import DesignPlots, average_curves, combine_chances, draw_designs
from feitian_sim.report.formats.html import format_page
from feitian_sim.report.formats.terminal import format_screen
from feitian_sim.report.model import Text
from feitian_sim.report.sections.design_rows import list_rows
from tests.support.design_tables import create_assessment, create_loss, create_risk, create_table


def read_cells(table: DesignTable, name: str) -> list[str]:
    return next(list(row.cells) for row in list_rows(table) if name in row.metrics)


def list_summary_sentences(table: DesignTable) -> list[str]:
    texts = [section for section in describe_assessment(table).sections if isinstance(section, Text)]
    return [sentence for text in texts if text.is_summary for sentence in text.sentences]


def test_the_table_has_one_unit_for_each_row():
    table = create_table({"pangu": create_assessment(), "copyset": create_assessment(4)})
    assert [list(row.cells) for row in list_rows(table)] == [
        ["survives disks/machines/racks", "2/2/1", "2/2/1"],
        ["  with service continuing", "1/1/1", "1/1/1"],
        ["capacity, TB", "425", "106"],
        ["  cost per TB and year, USD", "100", "400"],
        ["usable, room to rebuild a rack, TB", "380", "95"],
        ["cost per year, USD", "38,000", "38,000"],
        ["loss in a year, chance per million", "0.013", "0.052"],
        ["  size of a loss, GB", "1", "1"],
        ["loss in a power outage, chance per million", "1,300", "20"],
        ["  size of a loss, GB", "240", "15,000"],
        ["mean time at risk: a disk, h", "1.2", "4.8"],
        ["  a rack, h", "14", "56"],
        ["worst rack: time at risk, h", "14", "56"],
        ["  time on the last copy, h", "0", "0"],
        ["  fullest disk afterwards, %", "70", "70"],
        ["must move to switch, at least, %", "today", "50"],
    ]


def test_lost_data_comes_first_even_if_its_level_was_not_simulated():
    stalled = {"rack": (create_loss("rack", 1), create_loss("rack", 2, RepairOutcome.NO_ROOM))}
    designs = {
        "full": create_assessment(tolerated={"rack": 3, "zone": 1}, incidents=stalled),
        "rs-10-4": create_assessment(tolerated={"rack": 4, "zone": 0}),
    }
    table = create_table(designs, answer=("Choose full.",))
    assert list_summary_sentences(table) == [
        "With rs-10-4, the loss of one zone destroys data.",
        "With full, after the loss of one rack, the repair stops because disks are full.",
        "Choose full.",
    ]
    assert read_cells(table, "design.tolerated_zones_count") == ["survives racks/zones", "3/1", "4/0"]
    assert read_cells(table, "design.rack_at_risk_s")[1:] == ["no room", "840"]


@pytest.mark.parametrize(("is_unmapped", "reason"), [(True, "CRUSH finds no disk"), (False, "no other place")])
def test_a_stalled_repair_has_its_reason_and_its_share(is_unmapped: bool, reason: str):
    loss = replace(create_loss("disk", 1, RepairOutcome.NO_PLACE), is_unmapped=is_unmapped)
    (answer,) = list_summary_sentences(create_table({"crush": create_assessment(incidents={"disk": (loss,)})}))
    assert reason in answer
    assert answer.endswith(": up to 50 % of the lost data waits for the replacement.")


def test_the_screen_names_too_much_data_and_a_limiting_quorum():
    small = create_assessment(4)
    quorums = (QuorumSurvival(role="pangu.master", server_count=3, tolerated=1),)
    small = replace(small, survival=tuple(replace(level, quorums=quorums) for level in small.survival))
    screen = " ".join(format_screen(describe_assessment(create_table({"a": create_assessment(), "b": small}))).split())
    assert screen.count("exceed") == screen.count("today's 200 TB exceed the usable 95 TB") == 1
    assert "quorum of 3 Pangu masters survives the loss of 1 machine or 1 rack" in screen


def read_screen(*assessments: Assessment) -> str:
    table = create_table(dict(zip("ab", assessments, strict=True)))
    return " ".join(format_screen(describe_assessment(table)).split())


def test_the_screen_says_whether_larger_disks_hold_more_data():
    today = create_assessment()
    emptier = replace(today, room=replace(today.room, raw_bytes=int(6000e12), fill_ratio=0.1))
    as_full = replace(today, room=replace(today.room, raw_bytes=int(6000e12), stored_bytes=int(800e12)))
    assert "40 % with a; 10 % with b. For equally full disks, add --set pangu.dataset.fill=40%" in read_screen(
        today, emptier
    )
    assert "200 TB with a (40 % full); 800 TB with b (40 % full)" in read_screen(today, as_full)
    assert "40 %" not in read_screen(today, today)


def test_the_screen_states_the_sampling_error_and_the_prices():
    risk = create_risk(1e-6)
    sampled = create_assessment(yearly=replace(risk, chance=replace(risk.chance, low=0.7e-6, high=1.4e-6)))
    screen = read_screen(create_assessment(), sampled)
    assert screen.count("Sampling error") == screen.count("Sampling error: up to 40 %.") == 1
    assert "cluster.costs" in screen


def test_mean_and_worst_times_have_one_unit():
    incidents = {"disk": (create_loss("disk", 0.02),), "rack": (create_loss("rack", 14),)}
    table = create_table({"a": create_assessment(incidents=incidents)})
    assert read_cells(table, "design.rack_at_risk_s")[1] == read_cells(table, "design.worst_at_risk_s")[1] == "840"


def test_nothing_is_recommended_without_requirements():
    table = create_table({"pangu": create_assessment(), "copyset": create_assessment(4)})
    assert list_summary_sentences(table) == []


@pytest.mark.parametrize("chances", [(1e-30, 0.5), (1e-18, 2e-15), (3.4e-11, 1e-10), (3e-9, 1e-7), (0.002, 1.0)])
def test_a_small_chance_is_never_zero(chances: tuple[float, float]):
    table = create_table({str(chance): create_assessment(yearly=create_risk(chance)) for chance in chances})
    label, *cells = read_cells(table, "design.yearly_loss_ratio")
    factor = {"chance in %": 1e-2, "chance per million": 1e-6, "chance per billion": 1e-9, "chance": 1.0}[
        label.rpartition(", ")[2]
    ]
    assert [float(cell.replace(",", "")) * factor for cell in cells] == pytest.approx(chances, rel=1e-9, abs=0)


@pytest.mark.slow
def test_intervals_bounds_and_missing_values_are_explained():
    slow = create_assessment(incidents={"rack": (create_loss("rack", 9, RepairOutcome.UNFINISHED),)})
    designs = {
        "pangu": [create_assessment(1), create_assessment(2), create_assessment(3)],
        "hdfs": [replace(slow, yearly=Missing("the policy has no table"))] * 3,
        "wide": [],
    }
    table = create_table(designs)
    # The mean of 14, 28 and 42 h, with a margin of t(2) = 4.30 standard errors of 8.08 h.
    assert read_cells(table, "design.rack_at_risk_s")[1:] == ["28 (0 to 63)", "> 9", "-"]
    screen = " ".join(format_screen(describe_assessment(table)).split())
    for phrase in ("3 layouts", "lower bound", "hdfs: the policy has no table", "wide is rejected: it needs 14 racks"):
        assert phrase in screen


def test_a_named_loss_has_its_own_rows():
    table = create_table({"crush": Assessment(incidents={"machine=ada": (create_loss("machine", 3),)})})
    assert [row.cells[0] for row in list_rows(table)] == [
        "machine ada: time at risk, min",
        "  time on the last copy, min",
        "  fullest disk afterwards, %",
    ]


@pytest.mark.slow
@pytest.mark.parametrize("count", [1, 4, 8])
def test_the_screen_is_whole_and_keeps_each_row_on_one_line(count: int):
    tolerated = {"disk": 2, "machine": 2, "rack": 2, "zone": 1}
    names = list(POLICY_STYLES)[:count]
    table = create_table({name: create_assessment(1 + index, tolerated) for index, name in enumerate(names)})
    lines = format_screen(describe_assessment(table)).splitlines()
    assert max(map(len, lines)) <= 100
    for row in list_rows(table):
        parts = [line.removeprefix(row.cells[0]).split() for line in lines if line.startswith(f"{row.cells[0]}  ")]
        assert Counter(row.cells[1:]) <= Counter(cell for part in parts for cell in part)
    assert sum("r1/m0/d0 reaches 85 % when rack r0 is rebuilt" in line for line in lines) == count
    screen = " ".join(" ".join(lines).split())
    assert all(phrase in screen for phrase in ("Defaults", "2 % of disks", "chance of 1 %", "per outage"))
    assert "--all" not in screen


def test_chances_combine_without_rounding_to_zero():
    counts = np.array([0.5, 2.0])
    assert combine_chances(0.5, 0.75, counts) == pytest.approx([1 - 0.5 * 0.5, 1 - 0.5 / 16])
    assert combine_chances(1e-20, 1e-18, counts) == pytest.approx([5.1e-19, 2.01e-18], rel=1e-9, abs=0)
    assert combine_chances(0.0, 1.0, counts).tolist() == [1.0, 1.0]


def test_a_recovery_curve_is_the_weighted_mean_of_the_units():
    losses = [create_loss("rack", 1, weight=3), create_loss("rack", 2, weight=1), create_loss("rack", 9, weight=0)]
    series = average_curves(losses)
    assert series.x[-1] == 7200
    assert np.interp([0, 3600, 7200], series.x, series.y) == pytest.approx([1e12, 0.5e12 / 4, 0])


@pytest.mark.slow
def test_the_page_has_the_table_the_definitions_and_both_figures():
    certain = create_assessment(yearly=create_risk(0), outage=create_risk(0))
    table = create_table({"crush": create_assessment(), "copyset": create_assessment(4), "cell": certain, "wide": []})
    gallery = draw_designs(table, 3.3)
    recovery, outages = gallery.drawings
    assert {drawing.get_figwidth() for drawing in gallery.drawings} == {3.3}
    assert set(recovery.data().panel) == {"disk", "rack"}
    at_one_a_year = outages.data().query("panel == 'as placed' and x == 1").set_index("series").y.to_dict()
    assert at_one_a_year == pytest.approx({"crush": 1.3e-3 + 1.3e-8, "copyset": 1.3e-3 / 64 + 5.2e-8}, rel=1e-6)
    # With one outage in a million years, the order is the reverse.
    without = outages.data().query("panel == 'as placed' and x == x.min()").set_index("series").y.to_dict()
    assert without == pytest.approx({"crush": 1.3e-8 + 1.3e-9, "copyset": 5.2e-8 + 1.3e-9 / 64}, rel=1e-3)
    assert "unknown or 0: cell" in outages.caption
    for drawing in gallery.drawings:
        for line in drawing.axes[0].lines[:2]:
            assert line.get_color() == POLICY_STYLES[line.get_label()].colour
    page = format_page(describe_assessment(table), gallery)
    assert all(row.name in page and row.definition for row in table.rows)
    with pytest.raises(ScenarioError, match="no variant 'hdfs'"):
        DesignPlots(table)("recovery", variants=["hdfs"])

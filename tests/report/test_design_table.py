"""The screen, the page and the figures of a table of designs."""

import re
from collections import Counter
from dataclasses import replace

import numpy as np
import pytest

from feitian_sim.experiments.planning.model import Assessment, Clients, Missing, RepairOutcome, Utilisation
from feitian_sim.experiments.planning.risk.risks import OUTAGE_LOSS_RATIO
from feitian_sim.experiments.planning.table.choice import choose_design
from feitian_sim.experiments.planning.table.table import Cell, DesignTable
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.pangu.risk.levels import QuorumSurvival
from feitian_sim.report.commands.assessment import describe_assessment
from feitian_sim.report.commands.durability import format_cells
from feitian_sim.report.figures.drawing.style import POLICY_STYLES
from feitian_sim.report.figures.study.designs import DesignPlots, average_curves, combine_chances, draw_designs
from feitian_sim.report.formats.html import format_page
from feitian_sim.report.formats.notebook import format_cell
from feitian_sim.report.formats.terminal import format_screen
from feitian_sim.report.model import Heading, Mark, Report, Row, Text
from feitian_sim.report.sections.design_table import tabulate_designs
from feitian_sim.scenario.design_rows import DESIGN_ROWS, find_row
from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.reference.labels import explain_label
from tests.support.design_tables import SETUP, create_assessment, create_loss, create_risk, create_table

RACKS = "design.tolerated_racks_count"


def read_cells(table: DesignTable, name: str) -> list[str]:
    """Return the label and the cells of a row, with their marks."""
    return next(list(map(str, row.cells)) for row in tabulate_designs(table).value_rows if name in row.metrics)


def list_marks(table: DesignTable, name: str) -> list[Mark | None]:
    row = next(row for row in tabulate_designs(table).value_rows if name in row.metrics)
    return [cell.mark for cell in row.list_cells()[1:]]


def list_summary_sentences(table: DesignTable) -> list[str]:
    texts = [section for section in describe_assessment(table).sections if isinstance(section, Text)]
    return [sentence for text in texts if text.is_summary for sentence in text.sentences]


def test_rows_stand_under_headings_with_one_value_and_its_unit_in_each_cell():
    table = create_table({"pangu": create_assessment(), "copyset": create_assessment(4)})
    rows = tabulate_designs(table).rows
    assert isinstance(rows[0], Heading)
    assert [name for row in rows if isinstance(row, Row) for name in row.metrics] == [row.name for row in table.rows]
    expected = {
        "design.tolerated_racks_count": ["1", "1"],
        "design.capacity_bytes": ["* 425 TB", "✗ 106 TB"],
        "design.usable_bytes": ["* 380 TB", "✗ 95 TB"],
        "design.usd_per_tb_year": ["* $100", "$400"],
        "design.yearly_loss_ratio": ["* 1 in 77 million", "1 in 19 million"],
        "design.outage_loss_ratio": ["1 in 770", "* 1 in 49,000"],
        "design.outage_loss_bytes": ["* 240 GB", "15 TB"],
        "design.rack_at_risk_s": ["* 14 h", "2.33 d"],
        "design.worst_fill_ratio": ["70 %", "70 %"],
        "design.switch_ratio": ["-", "50 %"],
    }
    assert {name: read_cells(table, name)[1:] for name in expected} == expected


def test_explain_finds_every_label_as_it_is_printed():
    incidents = {"rack": (create_loss("rack", 3),), "power_domain=p1": (create_loss("power_domain", 3),)}
    utilisation = Utilisation(resource="Rack uplinks", ratio=0.5)
    table = create_table(
        {"a": create_assessment(incidents=incidents, clients=create_clients(1), utilisation=utilisation)}
    )
    labels = {str(row.cells[0]): row.metrics[0] for row in tabulate_designs(table).value_rows}
    assert len(labels) == len(table.rows)
    for label, name in labels.items():
        assert find_row(name).definition in [meaning.description for meaning in explain_label(label)], label
    share = format_quantity(OUTAGE_LOSS_RATIO, "ratio")
    assert all(share in row.label for name, row in DESIGN_ROWS.items() if name.startswith("design.outage_"))


def test_a_missed_requirement_is_marked_in_every_format():
    designs = {"spread": create_assessment(tolerated={"rack": 2}), "hdfs": create_assessment(tolerated={"rack": 1})}
    lines = [
        parse_expectation(text, build_metric_table()) for text in (f"{RACKS} >= 2", "design.yearly_loss_ratio < 1e-9")
    ]
    table = choose_design(create_table(designs), lines, None, build_metric_table())
    assert list_marks(table, RACKS) == [Mark.BEST, Mark.FAILING]
    assert "(1 in 1 billion): it has 1 in 77 million" in table.answer[1]
    report = describe_assessment(table)
    assert re.search(r"without data loss +\* 2 +✗ 1\n", format_screen(report))
    assert re.search(r'failing">✗ 1<', format_cell(report, ""))


def create_clients(p99_s: float) -> Clients:
    return Clients(
        level="rack",
        unit="r0",
        p99_before_s={"read": p99_s},
        p99_repair_s={"read": p99_s},
        throughput_before_per_s=100 / p99_s,
        throughput_repair_per_s=50 / p99_s,
        metrics={},
    )


def test_the_best_must_lead_by_more_than_the_error_and_is_never_a_p99():
    close = create_table({"a": create_assessment(), "b": create_assessment(1.01), "c": create_assessment(1.5)})
    for name in ("design.usable_bytes", "design.yearly_loss_ratio", "design.rack_at_risk_s"):
        assert list_marks(close, name) == [None] * 3
    risk = create_risk(1e-8)
    vague = create_assessment(yearly=replace(risk, chance=replace(risk.chance, high=5e-8)), clients=create_clients(1))
    table = create_table({"a": vague, "b": create_assessment(2, clients=create_clients(9))})
    assert list_marks(table, "design.yearly_loss_ratio") == [None, None]
    assert list_marks(table, "design.throughput_repair_per_s") == [Mark.BEST, None]
    assert list_marks(table, "design.read_p99_repair_s") == list_marks(table, "design.read_p99_before_s") == [None, None]


def test_a_lower_bound_and_a_value_that_is_not_comparable_are_never_best():
    bounded = create_assessment(yearly=replace(create_risk(1e-12), left_out="racks"))
    table = create_table({"a": bounded, "b": create_assessment(1.5), "c": create_assessment(1.8)})
    assert list_marks(table, "design.yearly_loss_ratio") == [None] * 3
    table.columns[0].cells["design.usable_bytes"] = Cell(value=9e14, qualifier="for a disk only", is_comparable=False)
    table.columns[1].cells["design.switch_ratio"] = Cell(value=1.0, is_upper_bound=True)
    assert list_marks(table, "design.usable_bytes") == [None, Mark.BEST, None]
    assert read_cells(table, "design.switch_ratio")[2] == "up to 100 %"
    assert "for a disk only" in format_cell(describe_assessment(table), "")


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
    assert read_cells(table, "design.tolerated_zones_count")[1:] == ["* 1", "0"]
    assert read_cells(table, "design.rack_at_risk_s")[1:] == ["✗ no room", "14 h"]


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
    assert screen.count("exceed") == screen.count("200 TB exceed this capacity of 95 TB") == 1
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
    assert all(phrase in screen for phrase in ("cluster.costs", SETUP.prices, SETUP.throttle, SETUP.repair_wait))
    assert screen.index(SETUP.hardware) < screen.index(SETUP.data) < screen.index("Fault tolerance")


def test_nothing_is_recommended_without_requirements():
    table = create_table({"pangu": create_assessment(), "copyset": create_assessment(4)})
    assert list_summary_sentences(table) == []


@pytest.mark.parametrize(
    ("probability", "text"),
    [
        (0, "0"),
        (1, "100 %"),
        (0.9972, "99.72 %"),
        (0.734, "73 %"),
        (0.5, "1 in 2"),
        (0.4, "1 in 2.5"),
        (1.3e-3, "1 in 770"),
        (1.001e-6, "1 in 1 million"),
        (1.8e-8, "1 in 56 million"),
        (4e-13, "1 in 2.5 trillion"),
        (4e-19, "1 in 2.5e18"),
    ],
)
def test_a_probability_is_one_in_n_up_to_a_half_and_then_a_percentage(probability: float, text: str):
    risk = create_risk(probability)
    table = create_table({"a": create_assessment(yearly=risk, outage=risk)})
    assert read_cells(table, "design.yearly_loss_ratio")[1] == read_cells(table, "design.outage_loss_ratio")[1] == text
    figures = {"design.yearly_loss_ratio": {"value": probability, "method": "biasing"}}
    metric = {"name": "design.yearly_loss_ratio", "unit": "ratio"}
    assert format_cells(metric, [{"figures": figures, "left_out": ""}], has_intervals=False) == [text]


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
    assert read_cells(table, "design.rack_at_risk_s")[1:] == ["1.17 d", "> 9 h", "-"]
    assert "(0 s to 2.62 d)" in format_cell(describe_assessment(table), "")
    screen = " ".join(format_screen(describe_assessment(table)).split())
    for phrase in (
        "3 layouts",
        "lower bound",
        "with hdfs: the policy has no table",
        "wide is rejected: it needs 14 racks",
    ):
        assert phrase in screen


def test_each_time_has_its_own_unit_in_the_table_the_details_and_the_answer():
    hours = {"fast": 11 / 3600, "slow": 2.0, "slowest": 3.0}
    designs = {name: Assessment(incidents={"rack": (create_loss("rack", time_h),)}) for name, time_h in hours.items()}
    table = create_table(designs)
    assert read_cells(table, "design.rack_at_risk_s")[1:] == ["* 11 s", "2 h", "3 h"]
    shown = choose_design(replace(table, show=("design.rack_at_risk_s",)), [], None, build_metric_table())
    assert all(text in shown.answer[0] for text in ("11 s", "2 h", "3 h"))
    assert "slow (2 h)" in choose_design(table, [], "design.rack_at_risk_s", build_metric_table()).answer[1]
    losses = (create_loss("rack", 11 / 3600), create_loss("rack", 2))
    mixed = describe_assessment(create_table({"a": Assessment(incidents={"rack": losses})}))
    assert re.search(r"rack r0 .* 11 s .*\n.*rack r0 .* 2 h ", format_screen(mixed, everything=True))


@pytest.mark.parametrize(("outcome", "times"), [(RepairOutcome.LOST, "- -"), (RepairOutcome.NO_ROOM, "> 2 h > 2 h")])
def test_the_end_of_a_simulation_is_not_shown_as_the_end_of_a_risk(outcome: RepairOutcome, times: str):
    loss = replace(create_loss("rack", 2, outcome), last_copy_s=7200.0)
    report = describe_assessment(create_table({"a": Assessment(incidents={"rack": (loss,)})}))
    assert f"rack r0 1 {outcome} {times} " in " ".join(format_screen(report, everything=True).split())


@pytest.mark.parametrize("count", [3, 4])
def test_no_label_reaches_into_the_column_of_a_design(count: int):
    names = list(POLICY_STYLES)[:count]
    section = tabulate_designs(create_table({name: create_assessment(1 + index) for index, name in enumerate(names)}))
    lines = format_screen(Report(title="", sections=[replace(section, legend="")])).splitlines()
    (widest,) = (line for line in lines if "77 million" in line)
    column_start = widest.index("* 1 in 77 million")
    assert any(line.startswith("    ") for line in lines[2:])
    assert all(not line[column_start - 2 : column_start].strip() for line in lines)


def test_the_rows_on_a_share_of_the_machines_name_the_power_outage():
    """Of 100 machines, 1 % is one, which destroys nothing. The rows are for outages that destroy so many on average."""
    table = create_table({"a": create_assessment()})
    for name in ("design.outage_loss_ratio", "design.outage_loss_bytes"):
        assert all(phrase in read_cells(table, name)[0] for phrase in ("power outage", "1 %", "on average"))
    shown = choose_design(replace(table, show=("design.outage_loss_ratio",)), [], None, build_metric_table())
    assert shown.answer[0].endswith("on average: 1 in 770.")
    assert "fail at once" not in format_screen(describe_assessment(table), everything=True)


def test_a_named_loss_has_its_own_rows():
    table = create_table({"crush": Assessment(incidents={"machine=ada": (create_loss("machine", 3),)})})
    labels = [str(row.cells[0]) for row in tabulate_designs(table).value_rows]
    assert len(labels) == 3
    assert all("machine ada" in label for label in labels)


@pytest.mark.slow
@pytest.mark.parametrize("count", [1, 4, 8])
def test_the_screen_is_whole_and_keeps_each_value_together(count: int):
    tolerated = {"disk": 2, "machine": 2, "rack": 2, "zone": 1}
    names = list(POLICY_STYLES)[:count]
    table = create_table({name: create_assessment(1 + index, tolerated) for index, name in enumerate(names)})
    lines = format_screen(describe_assessment(table)).splitlines()
    assert max(map(len, lines)) <= 100
    words = Counter(word for line in lines for word in line.split())
    rows = tabulate_designs(table).value_rows
    assert Counter(word for row in rows for cell in row.cells for word in str(cell).split()) <= words
    # Four designs stand side by side, and a number is never parted from its "million".
    assert sum(line == "Durability" for line in lines) == (1 if count <= 4 else 2)
    assert sum("77 million" in line for line in lines) == 1
    assert sum("r1/m0/d0 reaches 85 % when rack r0 is rebuilt" in line for line in lines) == count
    screen = " ".join(" ".join(lines).split())
    assert all(phrase in screen for phrase in ("Defaults", "2 % of disks", "1 in 100", "per power outage"))
    assert "--all" not in screen


@pytest.mark.parametrize("last_resource", ["Concurrent repairs per server", "Rack uplinks"])
def test_four_designs_have_their_values_on_one_line_and_name_each_resource_once(last_resource: str):
    resources = dict.fromkeys(("pangu", "hdfs", "copyset"), "Concurrent repairs per server") | {"crush": last_resource}
    designs = {
        name: create_assessment(1 + index, utilisation=Utilisation(resource=resource, ratio=1.0))
        for index, (name, resource) in enumerate(resources.items())
    }
    section = tabulate_designs(create_table(designs))
    screen = format_screen(Report(title="", sections=[section]))
    assert max(map(len, screen.splitlines())) <= 100
    for row in section.value_rows:
        assert re.search(" {2,}".join(re.escape(str(cell)) for cell in row.cells[1:]) + "\n", screen), row
    words = " ".join(screen.split())
    assert words.count("Concurrent repairs per server") == words.count(last_resource) == 1
    assert ("Rack uplinks with crush" in words) == (last_resource == "Rack uplinks")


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
    at_one_a_year = outages.data().query("x == 1").set_index("series").y.to_dict()
    assert at_one_a_year == pytest.approx({"crush": 1.3e-3 + 1.3e-8, "copyset": 1.3e-3 / 64 + 5.2e-8}, rel=1e-6)
    assert (outages.data().x.min(), outages.data().x.max()) == pytest.approx((0.001, 10))
    assert all(len(drawing.caption.split()) < 25 for drawing in gallery.drawings)
    assert "or 0: cell" in outages.caption
    for drawing in gallery.drawings:
        for line in drawing.axes[0].lines[:2]:
            assert line.get_color() == POLICY_STYLES[line.get_label()].colour
    page = format_page(describe_assessment(table), gallery)
    assert all(row.name in page and row.definition for row in table.rows)
    with pytest.raises(ScenarioError, match="no variant 'hdfs'"):
        DesignPlots(table)("recovery", variants=["hdfs"])

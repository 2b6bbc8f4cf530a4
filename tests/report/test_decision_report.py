"""The report of a purchase plan."""

from __future__ import annotations

from html import unescape
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.experiments.planning.document import Decision, Estimate
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.report import decision
from feitian_sim.report.figure_builder import Drawing
from feitian_sim.report.kinds.plan import build_report, describe_decision, tabulate_policies
from feitian_sim.report.renderers.html import format_page
from feitian_sim.report.renderers.terminal import format_footer, format_screen
from tests.support.example_decision import example_decision

EXAMPLE = example_decision()
WIDE, NARROW, COPIES = EXAMPLE.variants


def changed(**fields: Any) -> Decision:
    return EXAMPLE.model_copy(update=fields)


def read_cells(document: Decision) -> list[dict[str, str]]:
    table = tabulate_policies(document, is_detailed=True)
    return [dict(zip(table.columns, row.cells, strict=True)) for row in table.rows]


def format_html(document: Decision) -> str:
    report = describe_decision(document)
    assert report.draw
    return format_page(report, report.draw(None))


def test_the_recommendation_comes_first_and_the_table_has_a_row_for_each_variant() -> None:
    lines = format_screen(describe_decision(EXAMPLE)).splitlines()
    assert lines[0] == "Buy 20 machines for 280,000 USD and use rs-9-3."
    # 1.695 PB x 1.4^3 = 4.65 PB; 31 x 283 TB x 0.8 x 9/12 = 5.26 PB.
    assert "hold 4.65 PB of data, with room for 5.26 PB" in lines[1]
    assert "The purchase is not enough with twice the failure rate or with growth of 50% a year." in lines
    assert lines[2] == "Required: disks at most 80 % full, durability.nines >= 11, pangu.read_latency_s.p99 <= 200ms."
    rows = read_cells(EXAMPLE)
    assert [row["result"] for row in rows] == ["recommended", "enough", "misses 11 nines"]
    assert [row["time at risk"] for row in rows] == ["55.6 h", "52.9 h", "21.8 h"]
    assert (rows[0]["nines"], rows[0]["deciding requirement"]) == ("11.30 (11.07 to 11.53)", EXAMPLE.requirements[2])


def test_without_an_accepted_variant_the_nearest_candidate_and_its_limit_are_named() -> None:
    first, nearest = describe_decision(changed(variants=(COPIES,), schedule=(), sensitivity=())).answer.split("\n", 1)
    assert first == "No purchase of up to 100 machines meets every requirement."
    for part in (
        "replicas-3 with 100 new machines",
        'misses "durability.nines >= 11" with 8.30',
        "pangu.repair.bandwidth",
    ):
        assert part in nearest


def test_the_screen_has_one_table_of_policies_and_the_link_to_the_scenario() -> None:
    name = "rs-6-3, copyset placement, repair.per_server=16"
    screened = NARROW.model_copy(update={"name": name, "screened": True, "accepted": False, "is_lower_bound": True})
    report = describe_decision(changed(variants=(WIDE, screened, COPIES)))
    lines = f"{format_screen(report)}\n{format_footer(report, 'out', None)}".splitlines()
    assert len(lines) <= 35
    assert max(map(len, lines)) <= 100
    assert sum(line.startswith("policy ") for line in lines) == 1
    assert {*name.split(), "≥", "~12.20"} <= set(" ".join(lines).split())
    assert lines[-1].split() == ["Scenario", "out/recommended/scenario.yaml"]


@pytest.mark.parametrize(
    ("estimate", "cell"),
    [
        (Estimate(value=0.9, low=0.6, high=1.2), "900 ms (600 to 1,200)"),
        (Estimate(value=0.9, low=0.6), "900 ms (at least 600)"),
        (Estimate(value=0.9), "900 ms"),
        (Estimate(value=float("inf")), "infinite"),
        (None, "-"),
    ],
)
def test_an_interval_keeps_its_units_and_open_ends(estimate: Estimate | None, cell: str) -> None:
    assert WIDE.candidate
    variant = WIDE.model_copy(update={"candidate": WIDE.candidate.model_copy(update={"p99_s": estimate})})
    assert read_cells(changed(variants=(variant, NARROW)))[0]["p99 latency"] == cell


def test_capacity_is_in_service_from_the_start_of_the_year_that_needs_it() -> None:
    drawn = decision.capacity(EXAMPLE)
    assert isinstance(drawn, Drawing)
    usable = {row[2]: row[4] for row in drawn.rows if row[1] == "usable capacity"}
    assert usable == pytest.approx({year: hosts * 169.8e12 for year, hosts in enumerate((14, 20, 31, 31))})
    assert [(label.get_text(), label.xy[0]) for label in drawn.axes[0].texts] == [("+3", 0), ("+6", 1), ("+11", 2)]  # type: ignore[attr-defined]


def test_the_cost_figure_has_each_assessed_candidate_once_and_the_requirement() -> None:
    drawn = decision.cost(EXAMPLE)
    assert isinstance(drawn, Drawing)
    assert [(row[2], row[4]) for row in drawn.rows if row[1] == "rs-6-3"] == [(266_000, 12.1), (294_000, 12.2)]
    assert {"recommended", "required: 11"} <= {label.get_text() for label in drawn.legends[0].texts}


def test_a_binding_latency_is_drawn_against_the_purchase() -> None:
    assert WIDE.binding
    limited = WIDE.model_copy(update={"binding": WIDE.binding.model_copy(update={"limit": 0.2})})
    drawn = decision.binding(changed(variants=(limited,)))
    assert isinstance(drawn, Drawing)
    assert [(row[2], row[4]) for row in drawn.rows] == [(17, 0.26), (19, 0.21), (20, 0.19)]
    assert {"recommended", "limit: 200 ms"} <= {label.get_text() for label in drawn.legends[0].texts}
    assert "read latency, p99" in " ".join(drawn.axes[0].get_ylabel().split())
    assert not isinstance(decision.binding(changed(variants=(NARROW,))), Drawing)


def test_a_page_without_figures_has_the_same_sentences_and_escapes_them() -> None:
    bare = COPIES.model_copy(update={"name": "<i>a.b", "candidate": None, "binding": None, "evaluated": ()})
    document = changed(variants=(bare,), schedule=(), sensitivity=())
    page = format_html(document)
    assert "<i>" not in page
    assert "&lt;i&gt;a." in page
    for line in (*describe_decision(document).answer.splitlines(), bare.reason, *document.assumptions):
        assert line in unescape(page)


def test_a_damaged_decision_is_an_error_that_names_the_file(tmp_path: Path) -> None:
    (tmp_path / "decision.json").write_text("{}", encoding="utf-8")
    with pytest.raises(EnvironmentFailure, match=r"decision\.json is damaged .*scenario"):
        build_report(tmp_path)


def test_an_unfinished_plan_says_how_to_continue(tmp_path: Path) -> None:
    with pytest.raises(EnvironmentFailure, match="feitian resume"):
        build_report(tmp_path)

"""A placement policy has one colour on all pages, and no two variants of a figure look the same."""

import re
from itertools import permutations

import pytest

from feitian_sim.pangu.placement import POLICIES
from feitian_sim.report.figures.drawing.style import POLICY_STYLES, choose_styles
from tests.support.paths import REPOSITORY

KEY = "pangu.placement"


def test_each_built_in_policy_has_its_own_colour():
    assert POLICY_STYLES.keys() == POLICIES.keys()
    assert len({style.colour for style in POLICY_STYLES.values()}) == len(POLICIES)


@pytest.mark.parametrize(
    "variant",
    [
        {KEY: "copyset"},
        {KEY: "{kind: copyset, scatter_width: 2}"},
        {KEY: '{"scatter_width": 2, "kind": "copyset"}'},
        {f"{KEY}.kind": "copyset"},
        {"cluster.racks": "6", KEY: "copyset"},
        {"variant": "copyset, faster repair"},
    ],
    ids=str,
)
def test_a_policy_keeps_its_colour_in_any_position_and_with_any_options(variant: dict[str, str]):
    others = [{KEY: "hdfs"}, {KEY: "copyset"}, {KEY: "mine.py:Mine"}, {"variant": "today"}]
    for position in range(len(others) + 1):
        styles = choose_styles([*others[:position], variant, *others[position:]])
        assert styles[position].colour == POLICY_STYLES["copyset"].colour


def test_other_variants_keep_their_lines_in_any_order():
    variants = [{KEY: "mine.py:Mine"}, {KEY: "mine.py:Other"}, {"variant": "today"}, {"variant": "larger"}]
    expected = choose_styles(variants)
    assert len({style.colour for style in expected}) == len(variants)
    assert not {style.colour for style in expected[:2]} & {style.colour for style in POLICY_STYLES.values()}
    for order in permutations(range(len(variants))):
        assert choose_styles([variants[index] for index in order]) == [expected[index] for index in order]
    assert choose_styles([{KEY: "pangu"}, {KEY: "lib/mine.py:Mine"}])[1] == expected[0]


@pytest.mark.parametrize(
    "variants",
    [
        [{KEY: policy, "cluster.racks": str(racks)} for policy in POLICIES for racks in range(6)],
        [{KEY: f"mine.py:Mine{number}"} for number in range(12)],
        [{"cluster.racks": str(racks)} for racks in range(30)],
        [{}, {}],
    ],
    ids=["built-in", "custom", "no policy", "equal"],
)
def test_variants_of_one_colour_differ_as_lines_and_as_points(variants: list[dict[str, str]]):
    styles = choose_styles(variants)
    assert len({(style.colour, style.dash) for style in styles}) == len(variants)
    assert len({(style.colour, style.marker) for style in styles}) == len(variants)


def test_no_figure_of_a_study_colours_variants_by_their_position():
    paths = [path for path in (REPOSITORY / "feitian_sim/report").rglob("*.py") if path.parent.name != "run"]
    by_position = re.compile(r"VARIANTS\[|CYCLE\[(number|index)")
    style = REPOSITORY / "feitian_sim/report/figures/drawing/style.py"
    lines = [line.strip() for path in paths if path != style for line in path.read_text(encoding="utf-8").splitlines()]
    # This line gives all bars the same colour.
    assert list(filter(by_position.search, lines)) == ["colours = dict.fromkeys(points, VARIANTS[0].colour)"]

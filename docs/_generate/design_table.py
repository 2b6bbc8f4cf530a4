"""The reference page of the table of designs, from the definitions of its rows."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.experiments.assessment.model import Assumptions
from feitian_sim.experiments.assessment.table import Column, DesignTable, RowDefinition
from feitian_sim.report.model import Row
from feitian_sim.report.sections.design_rows import list_rows
from feitian_sim.scenario.design_rows import DESIGN_ROWS, NAMED_ROWS, find_row

from .markup import definition, joined

_INTRODUCTION = """\
# The table of designs

`feitian assess` prints this table; see [Compare storage designs](../how-to/compare-policies.md).
`assess --quick`, `durability` and the importers show parts of it, with the same definitions.
Each column is a design, and the first is today's.
The rows of a column describe data that was written under its own policy.

The rows are listed in the order of the screen, under the labels that it prints. A label ends with its unit, and "unit"
below stands for a level, as in `worst rack` or `read p99 before a machine loss`. A table has only the rows that apply.
Use a row's *name* in `expect`, `show`, `--objective` and `--metric`, or in a terminal: `feitian explain NAME`."""

#: The text before the rows of each section, by the name of its first row.
_SECTIONS = {
    "design.tolerated_disks_count": """\
## Survival

Zones appear if there are several, and power domains if one feeds several racks. Service continues while every chunk
can be read or decoded, the policy can place a new chunk, and Nuwa and the masters each keep a majority. A member is
lost with the disk of its log. Three members survive one loss, so use five to serve through two.""",
    "design.capacity_bytes": """\
## Capacity

The fill limit is `pangu.survey.fill_limit`. Below the table, *What limits capacity* names the lost unit and the disk
that reaches the limit, and says if today's data exceeds the usable capacity.

The *reserved level* is the largest unit that any design of the table can rebuild. The worst repair and the clients use
that level in every column, so only the data to move depends on the order of the columns. A design whose disks cannot
hold the data has only these rows, and its values are marked.""",
    "design.yearly_loss_ratio": """\
## Chance of a loss

The chance and the size of a loss are estimates, and have two digits. `--all` shows the sampling error of each chance.
The chances are for the layout as placed. Repairs can scatter copysets, which raises the chance of a loss
in a power outage.""",
    "design.disk_at_risk_s": """\
## Repair

These rows are for today's data. Repair does not stop at the fill limit, so the fullest disk may exceed it.""",
    "design.read_p99_before_s": "## Clients\n\nThese rows need a `read` or `write` load.",
    "design.switch_ratio": "## Switching and growth\n\nThe rows on an added rack need `--incidents growth`.",
}

_CELLS = """\
## Cells

| Cell | Meaning |
|---|---|
| `2/2/1` | A value for each level that the row names, such as disks, machines and racks |
| `14 ±2` | With `--runs`: the mean over the layouts, and the larger half of its 95 % interval |
| `14 (0 to 35)` | The same with the ends of the interval, if it is wider than the mean |
| `> 14` | A lower bound: the repair had not ended, or the estimate leaves something out |
| `14!` | The repair ended, but only by breaking the placement rule |
| `182 (room for a disk only)` | The design cannot rebuild the reserved level, so the value is not compared |
| `51 (too small for the data)` | The data does not fit on the design's disks, so the value is not compared |
| `data lost` | The loss destroys data |
| `no room` | The repair stops because disks are full |
| `no place` | The repair stops because the placement rule allows no other place, or CRUSH finds none (reweights, tries) |
| `not detected` | The lost servers are never declared dead |
| `today` | The design from which the others switch |
| `-` | No value; the line below the table says why |
| `rejected` | The design is not valid on this cluster |"""


def render_design_table() -> str:
    """Return the page in Markdown."""
    return joined(_INTRODUCTION, *_render_rows(), _CELLS)


def _list_screen_rows() -> list[Row]:
    """Lay out a table that has every row and no values, so that the labels are those of the screen."""
    names = [f"{name}[machine=ada]" if name in NAMED_ROWS else name for name in DESIGN_ROWS]
    table = DesignTable(
        scenario="",
        question="",
        assumptions=Assumptions(
            fill_limit=1, reserved_level="unit", faults=(), has_stated_faults=False, outage_loss_ratio=0
        ),
        rows=tuple(RowDefinition(name=name, label=find_row(name).label, unit="") for name in names),
        columns=(Column(label="", name="", axes={}, assessments=(), cells={}),),
    )
    return list_rows(table)


def _render_rows() -> Iterator[str]:
    heading = ""
    for screen_row in _list_screen_rows():
        row, *other_levels = (find_row(name) for name in screen_row.metrics)
        # The scale of a chance depends on its values.
        label = screen_row.cells[0].removesuffix(" in %").removesuffix(", %")
        is_indented = label.startswith(" ")
        if not is_indented:
            heading = label
        text = row.definition + (" Each further number is for the next level." if other_levels else "")
        facts = {
            "Below": f"`{heading}`" if is_indented else "",
            "Name": ", ".join(f"`{name}`" for name in screen_row.metrics),
            "Unit": row.unit,
            "Better": row.better or "",
        }
        yield _SECTIONS.get(row.name, "")
        yield definition(label.strip(), text, facts)

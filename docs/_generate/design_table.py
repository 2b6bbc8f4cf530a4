"""The reference page of the table of designs, from the definitions of its rows."""

from collections.abc import Iterator

from feitian_sim.experiments.planning.table.rows import find_section
from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.report.sections.design_rows import GROUPS
from feitian_sim.scenario.design_rows import DESIGN_ROWS, NAMED_ROWS, find_row

from .markup import definition, joined

_INTRODUCTION = """\
# The table of designs

`feitian assess` prints this table; see [Compare storage designs](../how-to/compare-policies.md).
`assess --quick` and `durability` show parts of it, with the same definitions.
Each column is a design, and the first is the current one.
The rows of a column describe data that was written under its own policy.

The rows are listed in the order of the screen, under the labels that it prints. The word "unit"
in a label stands for a level, such as a machine or a rack. A table has only the rows that apply.
Use a row's *name* in `expect`, `show`, `--objective` and `--metric`, or in a terminal: `feitian explain NAME`.
`feitian explain` also takes a label."""

#: The text before the rows of each group.
_SECTIONS = {
    "Fault tolerance": """\
Zones appear if there are several, and power domains if one feeds several racks. There is no outage while every chunk
can be read or decoded, and the policy can place a new chunk. The quorums of Nuwa and of the masters are a line of the
assumptions: three members survive one failure, so use five to serve through two.""",
    "Capacity and cost": """\
Each design has its own fill limit, `pangu.survey.fill_limit`. Below the table, a line for each design names the lost unit
and the disk that reaches the limit, and says if the stored data exceeds the capacity with room to rebuild.

The *reserved level* is the largest level that `--incidents` names; `all`, `growth` and named units name none.
Otherwise it is the largest level of `pangu.spread` in the file, before any variant is applied. Without that key it is the
rack, or the machine if the cluster has one rack or an unknown one. The worst repair and the clients use that level too.

The fullest disk sets a capacity, so policies with few groups on a disk, such as `crush`, can differ by 10 % between
layouts. `--runs` assesses several layouts. On unequal machines, the capacity with room to rebuild also depends on the
repair throttle: while all slots are busy, copies go to the machines with a free slot, not to the emptiest ones.

No value depends on the other candidates, nor does meeting a requirement. Only the data to move depends on which design is
the current one. A design whose disks cannot hold the data has only these rows, and its values are marked.

The time until full needs `pangu.dataset.growth`. With that key, all designs hold today's bytes, even if the scenario
states a fill. The rows of a purchase need [`--buy-for`](../how-to/plan-a-purchase.md).""",
    "Durability": """\
The probability and the size of a loss are estimates, and have two digits. `--all` shows the sampling error of each
probability. They are for the layout as placed. Repairs can scatter copysets, which raises the probability of data loss
in a power outage.""",
    "Recovery": """\
These rows are for the stored data. Repair does not stop at the fill limit, so the fullest disk may exceed it.""",
    "Clients": """\
These rows need a `read` or `write` load. No p99 is marked as the best, because its order between designs differed on
real Ceph; see [the limitations](../explanation/limitations.md).

No row covers the time between a failure and its detection, in which requests wait for silent servers. That time can
be worse for clients than the repair. To see it, run the scenario with the fault, and read the phases of the workload.""",
    "Migration": "The rows on an added rack need `--incidents growth`.",
}

_CELLS = """\
## Cells

| Cell | Meaning |
|---|---|
| `✗ 1` | The value misses a requirement or the fill limit, is less than the stored data, or follows a failed repair |
| `* 14 h` | The best of its row: it leads every other design by more than the error, see below |
| `1 in 56 million` | A probability. Above one half, it is a percentage |
| `14 h` above `(12 h to 16 h)` | With `--runs`: the mean over the layouts, and its 95 % interval |
| `up to 100 %` | An upper bound: the value cannot be computed |
| `> 14 h` | A lower bound: the repair had not ended, or the estimate leaves something out |
| `14 h` above `rule broken` | The repair ended, but only by breaking the placement rule |
| `182 TB` above `room for a disk only` | The design cannot rebuild the reserved level, so the value is not compared |
| `51 TB` above `too small for the data` | The data does not fit on the design's disks, so the value is not compared |
| `data lost` | The loss destroys data |
| `no room` | The repair stops because disks are full |
| `no place` | The repair stops because the placement rule allows no other place, or CRUSH finds none (reweights, tries) |
| `not detected` | The lost servers are never declared dead |
| `-` | No value; the line below the table says why. The current design has no data to move. |
| `rejected` | The design is not valid on this cluster |"""

_BEST = """\
The best value must lead by more than 3 % for capacities, fills and the cost per TB, 15 % for times, throughput and
growth, and 20 % for the probability and the size of a loss. It must also lead by more than the sampling error, and with
`--runs` by more than the differences between layouts. Latencies, utilisation and the data to move have no best value."""


def render_design_table() -> str:
    """Return the page in Markdown."""
    return joined(_INTRODUCTION, *_render_rows(), _CELLS, _BEST)


def _render_rows() -> Iterator[str]:
    for title, sections in GROUPS.items():
        yield f"## {title}"
        yield _SECTIONS[title]
        for row in DESIGN_ROWS.values():
            if find_section(row.name) in sections:
                name = f"{row.name}[machine=ada]" if row.name in NAMED_ROWS else row.name
                facts = {"Name": f"`{name}`", "Unit": row.unit, "Better": row.better or ""}
                yield definition(capitalize(find_row(name).label), row.definition, facts)

"""The rows of the table of storage designs, by the names that ``expect:``, ``--objective`` and ``feitian explain`` take.

``feitian assess`` computes them; no single run does.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace

from feitian_sim.kernel.measures.metric import Direction
from feitian_sim.kernel.number_format import DOLLARS, MONTHS, PROBABILITY
from feitian_sim.runtime.lint import format_suggestion

PREFIX = "design."
#: The levels of failure domains, the smallest first.
LEVELS = ("disk", "machine", "rack", "power_domain", "zone")
#: The levels that a cluster with an unknown rack does not have. Power domains consist of racks.
RACK_LEVELS = ("rack", "power_domain")
#: The rows that exist once for each named loss, as in ``design.named_at_risk_s[machine=ada]``.
NAMED_ROWS = ("design.named_at_risk_s", "design.named_last_copy_s", "design.named_fill_ratio")
UNTIL_FULL = "design.time_until_full_s"
#: The rows of ``--buy-for``: the machines and their price.
PURCHASE_ROWS = ("design.purchase_machines_count", "design.purchase_usd")
#: In a label, this stands for the level or the name of what fails, which depends on the table.
ANY_UNIT = "unit"
#: "A larger unit" is meant as it is written.
_FAILING_UNIT = re.compile(rf"(?<!larger )\b{ANY_UNIT}\b")
_IN_POWER_OUTAGE = "in a power outage that destroys 1 % of machines on average"


@dataclass(frozen=True, slots=True)
class DesignRow:
    """A quantity of a design, in the base ``unit``."""

    name: str
    label: str
    unit: str
    better: Direction | None
    definition: str

    @property
    def display_unit(self) -> str:
        """The unit in which :mod:`feitian_sim.kernel.number_format` writes its values."""
        if "_loss_" in self.name and self.unit == "ratio":
            return PROBABILITY
        if self.name.startswith("design.throughput_"):
            return "req/s"
        if self.name == UNTIL_FULL:
            return MONTHS
        return DOLLARS if "usd" in self.name else self.unit


def _list_rows() -> Iterator[DesignRow]:
    nouns = {level: level.replace("_", " ") for level in LEVELS}
    for level, noun in nouns.items():
        yield DesignRow(
            name=f"design.tolerated_{level}s_count",
            label=f"{noun}s that can fail without data loss",
            unit="",
            better="higher",
            definition=f"The most {noun}s that can be lost at once without loss of data, for the worst choice and "
            "before any repair. Of several layouts, the lowest counts.",
        )
    for level, noun in nouns.items():
        yield DesignRow(
            name=f"design.tolerated_available_{level}s_count",
            label=f"{noun}s that can fail without an outage",
            unit="",
            better="higher",
            definition=f"The most {noun}s that can be lost at once while all data can be read and new data can be "
            "written, with at least `pangu.min_pieces`, for the worst choice and before any repair. Of several layouts, "
            "the lowest counts. The quorums of the masters and of Nuwa do not count: the assumptions state them.",
        )
    yield DesignRow(
        name="design.capacity_bytes",
        label="capacity up to the fill limit",
        unit="B",
        better="higher",
        definition="The user data at which the fullest disk reaches the fill limit, with no reserve for a repair.",
    )
    yield DesignRow(
        name="design.usable_bytes",
        label=f"capacity with room to rebuild a {ANY_UNIT}",
        unit="B",
        better="higher",
        definition="The user data at which no disk exceeds the fill limit, before or after the repair of any one unit "
        "of the reserved level or a smaller one, without a replacement. That level is the largest that `--incidents` "
        "names, or else the largest level of `pangu.spread` before any variant is applied. Without that key it is the "
        "rack, or the machine if there is one rack. A design that can rebuild only a smaller level shows that capacity, "
        "marked with its level. A marked value meets no requirement and wins no objective.",
    )
    yield DesignRow(
        name=UNTIL_FULL,
        label=f"time until full, with room to rebuild a {ANY_UNIT}",
        unit="s",
        better="higher",
        definition="The time from today until the data, which grows by `pangu.dataset.growth`, exceeds the capacity with "
        "room to rebuild. If that capacity has room only for a smaller level, the time is marked in the same way.",
    )
    yield DesignRow(
        name=PURCHASE_ROWS[0],
        label="machines to buy",
        unit="",
        better="lower",
        definition="With `--buy-for`: the fewest machines, singly or in whole racks, with which the capacity with room "
        "to rebuild holds the data of that day. Machines that the design itself adds to today's cluster count too.",
    )
    yield DesignRow(
        name=PURCHASE_ROWS[1],
        label="price of the purchase",
        unit="",
        better="lower",
        definition="With `--buy-for`: the price of the machines to buy with their disks, and of any disks that the "
        "design adds to today's machines or replaces in them, by `cluster.costs`.",
    )
    yield DesignRow(
        name="design.usd_per_year",
        label="cost of the cluster per year",
        unit="",
        better="lower",
        definition="The yearly cost of the whole cluster, by `cluster.costs`: the price of its machines and disks over "
        "their lifetime, and their power at half load, with cooling.",
    )
    yield DesignRow(
        name="design.usd_per_tb_year",
        label="cost per TB of capacity per year",
        unit="",
        better="lower",
        definition="`design.usd_per_year` over `design.capacity_bytes`.",
    )
    yield DesignRow(
        name="design.yearly_loss_ratio",
        label="annual probability of data loss",
        unit="ratio",
        better="lower",
        definition="The probability that any data is lost in a year, with simulated repair times. It counts the "
        "scenario's recurring faults. Without a rate for disks or machines, 2 % of the disks and 1 % of the machines "
        "are lost in a year. Without a rate for the loss of racks, 0.1 % of the racks are. The only rack of a cluster "
        "is never lost, nor is a rack that the machine list leaves unknown. A value without lost racks says so. "
        "It can meet a requirement, but wins no objective against a design that counts racks.",
    )
    yield DesignRow(
        name="design.yearly_loss_without_racks_ratio",
        label="annual probability of data loss if no rack or larger unit is lost",
        unit="ratio",
        better="lower",
        definition="`design.yearly_loss_ratio` without the faults that destroy a whole rack, power domain or zone. It "
        "shows what the failures of disks and machines do, also where the rate of lost racks hides them in the total. "
        "Faults that destroy only some machines of a rack still count. It is estimated separately, with the same repair "
        "times, and is at most the total.",
    )
    yield DesignRow(
        name="design.yearly_loss_bytes",
        label="expected size of a data loss, if one occurs",
        unit="B",
        better="lower",
        definition="The expected user data that is lost in a year, given any loss under the recurring faults, "
        "including lost racks.",
    )
    yield DesignRow(
        name="design.outage_loss_ratio",
        label=f"probability of data loss {_IN_POWER_OUTAGE}",
        unit="ratio",
        better="lower",
        definition="The probability that any data is lost in one power outage, from which each machine fails to return "
        "with a probability of 1 %, independently of the others. So some outages destroy more than 1 % of the machines. "
        "It is not part of `design.yearly_loss_ratio`.",
    )
    yield DesignRow(
        name="design.outage_loss_bytes",
        label=f"expected size of a data loss {_IN_POWER_OUTAGE}",
        unit="B",
        better="lower",
        definition="The expected user data that is lost, given a loss in a power outage.",
    )
    for level, noun in nouns.items():
        yield DesignRow(
            name=f"design.{level}_at_risk_s",
            label=f"mean time degraded after a {noun} failure",
            unit="s",
            better="lower",
            definition=f"The time from the loss of a {noun} until all data has its redundancy again, under the loads "
            f"and without a replacement. It is the mean over the {noun}s.",
        )
    yield from _list_loss_rows(
        "worst", f"the worst {ANY_UNIT} failure", "The maximum over the lost units of the reserved level."
    )
    yield DesignRow(
        name="design.worst_utilisation_ratio",
        label=f"most utilised resource during the worst {ANY_UNIT} repair",
        unit="ratio",
        better=None,
        definition="The highest row of the table *Utilisation during repair* in a run that loses the unit with the "
        "longest repair, within 3 %. For hardware, it is the utilisation of the busiest disk or link. For concurrent "
        "repairs, it is the share of the time at their limit; they do not count if the repair fills some hardware, which "
        "keeps them all taken.",
    )
    yield from _list_loss_rows(
        "named", f"the failure of a {ANY_UNIT}", "It is of a loss that is named in brackets, such as `[machine=ada]`."
    )
    run = "It is of one run with requests, which loses the unit with the longest repair, unless `--incidents` names one."
    phases = {"before": f"before a {ANY_UNIT} failure", "repair": f"during a {ANY_UNIT} repair"}
    for operation in ("read", "write"):
        for phase, words in phases.items():
            yield DesignRow(
                name=f"design.{operation}_p99_{phase}_s",
                label=f"{operation} latency (p99) {words}",
                unit="s",
                better="lower",
                definition=f"The 99th percentile of the latency of {operation}s {words}. {run}",
            )
    for phase, words in phases.items():
        yield DesignRow(
            name=f"design.throughput_{phase}_per_s",
            label=f"client throughput {words}",
            unit="1/s",
            better="higher",
            definition=f"The requests per second that the closed loads complete {words}. Open loads have a fixed rate, "
            f"and do not count. {run}",
        )
    yield DesignRow(
        name="design.switch_ratio",
        label="data to move from the current design",
        unit="ratio",
        better="lower",
        definition="The data that must be written to get this design's layout, and with it the other values of its "
        "column, as a share of the bytes that the current design stores. Satisfying the placement rule is not enough: "
        "from `pangu` to `hdfs`, one of three replicas moves. Added machines get their share of the data; other disks, "
        "another code or another chunk size need all data to be written. A change of the number of replicas keeps the "
        "number of placement groups of the scenario as written. Later moves of `pangu.rebalance` do not count. If the "
        "amount cannot be computed, as for many custom policies, the cell is an upper bound: all of the data, or more "
        "with added replicas.",
    )
    yield DesignRow(
        name="design.growth_moved_bytes",
        label="data moved after a rack is added",
        unit="B",
        better="lower",
        definition="The bytes that are moved to balance the cluster after a rack is added.",
    )
    yield DesignRow(
        name="design.growth_balancing_s",
        label="rebalancing time after a rack is added",
        unit="s",
        better="lower",
        definition="The time from adding a rack until the last move ends. It includes the wait for the first plan.",
    )
    yield DesignRow(
        name="design.growth_imbalance_ratio",
        label="remaining imbalance after a rack is added",
        unit="ratio",
        better="lower",
        definition="The difference in fill between the fullest and the emptiest server when the moves have ended.",
    )


def _list_loss_rows(kind: str, failure: str, scope: str) -> Iterator[DesignRow]:
    yield DesignRow(
        name=f"design.{kind}_at_risk_s",
        label=f"time degraded after {failure}",
        unit="s",
        better="lower",
        definition=f"The time from a loss until all data has its redundancy again. {scope}",
    )
    yield DesignRow(
        name=f"design.{kind}_last_copy_s",
        label=f"time without redundancy after {failure}",
        unit="s",
        better="lower",
        definition=f"The time after a loss in which some data could not lose another replica or shard. {scope}",
    )
    yield DesignRow(
        name=f"design.{kind}_fill_ratio",
        label=f"fullest disk after {failure}",
        unit="ratio",
        better="lower",
        definition=f"The fill of the fullest disk after the repair of a loss. {scope}",
    )


#: By name, in the order of the table.
DESIGN_ROWS: Mapping[str, DesignRow] = {row.name: row for row in _list_rows()}


def split_row_name(name: str) -> tuple[str, str]:
    """Return the name of a row without its named loss, and that loss, such as ``machine=ada``; "" if it has none."""
    plain_name, _, loss = name.partition("[")
    return plain_name, loss.removesuffix("]")


def name_unit(label: str, level: str) -> str:
    """Return the label of a row in a table in which a unit of this level fails, such as ``power_domain``."""
    return _FAILING_UNIT.sub(level.replace("_", " "), label)


def find_row(name: str) -> DesignRow:
    """Return the row with this name. Raises ValueError with a message that suggests a fix."""
    plain_name, loss = split_row_name(name)
    if plain_name not in DESIGN_ROWS:
        raise ValueError(f"there is no metric {name!r}{format_suggestion(plain_name, tuple(DESIGN_ROWS))}")
    row = DESIGN_ROWS[plain_name]
    if plain_name not in NAMED_ROWS:
        if loss:
            raise ValueError(f"{plain_name} is not of one named loss: leave out [{loss}], or use {NAMED_ROWS[0]}")
        return row
    level, _, unit = loss.partition("=")
    if level not in LEVELS or not unit:
        raise ValueError(f"{name} must name what is lost, as in {plain_name}[machine=r0/m1]")
    return replace(row, name=name, label=row.label.replace(f"a {ANY_UNIT}", f"{level.replace('_', ' ')} {unit}"))

"""What is known about one storage design. Plain data: ratios are fractions from 0 to 1.

A level is one of ``disk``, ``machine``, ``rack``, ``power_domain`` and ``zone``, and a unit is one member of a level.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import StrEnum

from feitian_sim.pangu.config.growth import DataGrowth
from feitian_sim.pangu.risk.bursts import BurstRisk as BurstRisk
from feitian_sim.pangu.risk.estimates import Estimate
from feitian_sim.pangu.risk.levels import Survival as Survival
from feitian_sim.pangu.risk.measures import Movement as Movement
from feitian_sim.pangu.risk.survey import Survey as Survey

#: The share of the racks that are lost for good in a year, unless the scenario states a rate. An assumption.
RACK_LOSS_RATIO = 0.001
#: The ``rack_caveat`` of a risk on a cluster of which no rack is known.
UNKNOWN_RACKS = "unknown racks, never lost"


class Section(StrEnum):
    """A part of an assessment that a command can request."""

    SURVIVAL = "survival"
    INCIDENTS = "incidents"
    ROOM = "room"
    YEARLY = "yearly"
    OUTAGE = "outage"
    CLIENTS = "clients"
    UTILISATION = "utilisation"
    GROWTH = "growth"
    LAYOUT = "layout"


class RepairOutcome(StrEnum):
    """Whether all data had its full redundancy at the end of a run, worst first. The values are cells of the table."""

    LOST = "data lost"
    NO_ROOM = "no room"
    NO_PLACE = "no place"
    UNDETECTED = "not detected"
    UNFINISHED = "not yet"
    MISPLACED = "rule broken"
    REPAIRED = "yes"

    @classmethod
    def find_worst(cls, outcomes: Iterable[RepairOutcome]) -> RepairOutcome:
        """Return the worst of some outcomes; ``REPAIRED`` if there are none."""
        return min(outcomes, key=list(cls).index, default=cls.REPAIRED)


#: What each outcome but ``REPAIRED`` means, as a clause.
CONSEQUENCES = {
    RepairOutcome.LOST: "data is lost for good",
    RepairOutcome.NO_ROOM: "the repair stops because disks are full",
    RepairOutcome.NO_PLACE: "the repair stops because the placement rule allows no other place",
    RepairOutcome.UNDETECTED: "the loss is not detected, so no repair starts",
    RepairOutcome.UNFINISHED: "the repair does not end within the simulated time",
    RepairOutcome.MISPLACED: "the repair ends only by breaking the placement rule",
}


@dataclass(frozen=True, slots=True)
class Missing:
    """Stands for a part that has no value. ``reason`` is a clause without a full stop."""

    reason: str
    #: If the reason is a repair that does not succeed.
    outcome: RepairOutcome | None = None


NOT_REQUESTED = Missing("not requested")
#: Why a design that cannot hold its data has only a capacity and a cost.
TOO_SMALL = "the data does not fit on the disks"


@dataclass(frozen=True, slots=True, kw_only=True)
class Assumptions:
    """What all designs of one table share."""

    #: The level of the reserve, of the worst repair and of the run with clients.
    reserved_level: str
    #: The recurring faults of the yearly loss but the default loss of racks, each as a phrase with its rate, and whether
    #: the scenario states those of disks and machines.
    faults: tuple[str, ...]
    has_stated_faults: bool
    #: If False, racks are lost at ``RACK_LOSS_RATIO`` in each design whose risk has no ``rack_caveat``.
    has_stated_rack_loss: bool = False
    #: Of disks, machines and zones, the levels that no fault of the yearly loss destroys by itself.
    never_lost: tuple[str, ...] = ()
    #: The chance that a machine does not return from a power outage.
    outage_loss_ratio: float


@dataclass(frozen=True, slots=True, kw_only=True)
class UnitLoss:
    """The repair after one unit is lost for good, without a replacement and at the mean load."""

    level: str
    #: As the user calls it, such as ``osd.3``.
    unit: str
    #: How many units of the level it stands for in a mean; 0 if it was lost only as a candidate for the worst.
    weight: float
    outcome: RepairOutcome
    #: From the loss until all data has its redundancy, and the time in which any group could lose no further piece.
    #: They are lower bounds if the repair does not end.
    at_risk_s: float
    last_copy_s: float
    rebuilt_bytes: int
    #: After the repair.
    fullest_disk: str
    fullest_ratio: float
    #: The recovery curve: seconds since the loss, and the bytes of pieces that are then missing. At most 60 points.
    curve: tuple[tuple[float, float], ...]
    #: For ``NO_PLACE``: whether the rule allows a place, which CRUSH misses for its reweights, steps or tries.
    is_unmapped: bool = False
    #: Why the times and the curve must not be shown, such as a flag of an imported cluster; else empty.
    withheld_reason: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Room:
    """How much user data a design holds, and what it costs."""

    #: The data at which the fullest disk reaches the fill limit, with no reserve; None in results that did not store it.
    capacity_bytes: int | None
    #: The data at which no disk exceeds the fill limit, before or after the repair of any one unit of ``level``.
    usable_bytes: int
    #: The reserved level, or else the largest smaller one that the design can rebuild; None if there is none.
    level: str | None
    #: Why the design cannot rebuild the reserved level; None if it can.
    failure: Missing | None = None
    stored_bytes: int
    #: The capacity of all disks, and the share of it that ``stored_bytes`` take with their redundancy.
    raw_bytes: int
    fill_ratio: float
    usd_per_year: float
    #: ``usd_per_year`` over ``capacity_bytes``.
    usd_per_tb_year: float
    #: The loss after which ``limiting_disk`` reaches the limit; None if it does so without a loss. Its numbers are
    #: those of the last amount of data that was simulated.
    limited_by: UnitLoss | None
    limiting_disk: str
    #: Whether the capacity is reached only after ``pangu.rebalance`` has finished.
    counts_rebalancer: bool
    #: The fill that ``limiting_disk`` reaches: the design's fill limit, or ``pangu.full_at.copies`` if that is lower.
    limit_ratio: float
    #: Whether it is that of an import once its unfinished backfill has ended.
    counts_backfill: bool = False
    #: Whether the listed fills are uneven, and the capacity is that after the policy has evened them out.
    counts_even_fill: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Risk:
    """The chance of any loss of data, and the expected user data that is lost given a loss."""

    chance: Estimate
    size_bytes: Estimate
    #: What the estimate leaves out, which makes the chance a lower bound; empty if nothing.
    left_out: str = ""
    #: A few words on why the risk of a year counts no loss of a rack; empty if it counts them.
    rack_caveat: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Clients:
    """One run with the scenario's requests, in which the unit with the longest repair is lost."""

    level: str
    unit: str
    #: By operation, ``read`` or ``write``: before the loss, and during its repair.
    p99_before_s: dict[str, float]
    p99_repair_s: dict[str, float]
    #: Of the closed loads; None without any.
    throughput_before_per_s: float | None
    throughput_repair_per_s: float | None
    #: The metrics of the run that ``show``, ``expect`` or the objective name.
    metrics: dict[str, float]
    #: The rows whose values are lower bounds.
    lower_bounds: tuple[str, ...] = ()
    #: Why a requested value is missing, by the name of its row.
    withheld: dict[str, str] = field(default_factory=dict)
    outcome: RepairOutcome = RepairOutcome.REPAIRED
    #: During the repair of this run; None if it has no repair.
    utilisation: Utilisation | Missing | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Utilisation:
    """The most utilised resource or limit during a repair."""

    #: Its label in the report of a run.
    resource: str
    ratio: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Setup:
    """What the scenario states about a design, in phrases for the reader."""

    hardware: str
    data: str
    #: The policy with its main setting.
    placement: str
    prices: str
    #: What limits the speed of repairs, and how long after a failure they start.
    throttle: str
    repair_wait: str
    #: What the preset assumes about its product: the layout, the version and the place of the logs. May be empty.
    product: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class Growth:
    """The rebalancing after a rack is added."""

    moved_bytes: int
    balancing_s: float
    #: What remains of the difference in fill between servers.
    imbalance_ratio: float


@dataclass(frozen=True, slots=True, kw_only=True)
class Migration:
    """What must be written so that the data of one design has the layout of another."""

    written_bytes: int
    #: Over the bytes that today's design stores, redundancy included.
    written_ratio: float
    #: Whether the amount could not be computed, so that it is that of writing everything.
    is_upper_bound: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Forecast:
    """Today's user data, and how it grows."""

    today_bytes: int
    growth: DataGrowth


@dataclass(frozen=True, slots=True, kw_only=True)
class Purchase:
    """What must be bought so that a design holds the data of a later day."""

    #: All that the design then has beyond today's cluster, and its price.
    machine_count: int
    replaced_disk_count: int
    price_usd: float
    #: The part that the search has added; in ``rack_count`` whole racks, or else in the existing ones.
    added_count: int
    rack_count: int
    #: The machines of the largest rack afterwards; 0 if no rack is known.
    rack_size: int
    #: The disks of each added machine, as a phrase.
    machine: str
    today_bytes: int
    #: The capacity with room to rebuild that is needed. It exceeds the data of that day only for a change of code.
    needed_bytes: int
    #: The overrides that turn the design into the one after the purchase.
    settings: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Assessment:
    """One layout of one design. Levels are in order of size, the smallest first."""

    survival: tuple[Survival, ...] | Missing = NOT_REQUESTED
    #: By level, or by the text of an incident that names its unit, such as ``machine=ada``.
    incidents: dict[str, tuple[UnitLoss, ...]] | Missing = NOT_REQUESTED
    room: Room | Missing = NOT_REQUESTED
    yearly: Risk | Missing = NOT_REQUESTED
    #: The same year, if no rack or larger unit is lost. It belongs to ``Section.YEARLY``.
    yearly_without_racks: Risk | Missing = NOT_REQUESTED
    #: For one power outage, on the layout as placed.
    outage: Risk | Missing = NOT_REQUESTED
    clients: Clients | Missing = NOT_REQUESTED
    utilisation: Utilisation | Missing = NOT_REQUESTED
    growth: Growth | Missing = NOT_REQUESTED
    #: Balance, copysets and movement, which ``feitian assess --all`` shows.
    layout: Survey | Missing = NOT_REQUESTED
    #: Whether the data does not fit on the disks. Then only ``room`` has values.
    is_too_small: bool = False

"""Durability metrics: name, unit and definition of each, and how it follows from an assessment."""

import math
from collections.abc import Callable
from dataclasses import dataclass

from feitian_sim.kernel import SECOND, YEAR
from feitian_sim.pangu.risk.config import Method
from feitian_sim.pangu.risk.estimates import Estimate, Losses
from feitian_sim.pangu.risk.verdict import FEWEST_EFFECTIVE, NAMES

YEAR_S = YEAR / SECOND
MTTDL = "durability.mttdl_s"


@dataclass(frozen=True, slots=True)
class Figure:
    """A metric: its name in files, its label in tables, its unit and its definition."""

    name: str
    label: str
    unit: str
    definition: str


#: The loss metrics; each comes from one method.
OF_LOSSES = (
    Figure(
        "durability.nines", "nines", "",
        "Minus the decimal logarithm of the share of the data that is expected to be lost in a year. With 11 nines, one "
        "chunk in 10^11 is lost each year. It says nothing of how often anything is lost.",
    ),
    Figure("durability.lost_bytes", "expected loss in a year", "bytes", "Bytes of users' data that are lost in a year."),
    Figure(
        MTTDL, "mean time to data loss", "s",
        "MTTDL: the mean time between losses that gives design.yearly_loss_ratio. Where that is unknown or only a bound, "
        "the simulated time over the losses in it, if there were enough.",
    ),
)  # fmt: skip
#: The metrics of the simulated runs, or of the probes where failures are rare (:mod:`.rare_repairs`), and of the layout.
OF_RUNS = (
    Figure(
        "durability.repair_after_detection_s", "chunk repair after detection, mean", "s",
        "Simulated time from the moment at which the master knows of a missing piece until it is restored, on average. "
        "The last piece of a failure waits about twice as long.",
    ),
    Figure("durability.repair_read_bytes", "read by repair in a year", "bytes", "Bytes that simulated repairs read."),
    Figure(
        "durability.cross_rack_bytes", "sent between racks in a year", "bytes", "Bytes that repairs send between racks."
    ),
    Figure(
        "durability.cross_zone_bytes", "sent between zones in a year", "bytes",
        "Bytes that repairs send between zones in a year, with the moves that restore the spread rule after them.",
    ),
    Figure(
        "durability.cross_zone_usd", "zone transfers, USD a year", "",
        "The bytes between zones at the price cluster.zones.transfer_gb_usd.",
    ),
    Figure(
        "durability.fill_ratio", "disk fill", "ratio",
        "Stored bytes, with all replicas or parities, over raw capacity at the start. Losses, repair times and traffic "
        "hold for this fill only; pangu.dataset.bytes sets it.",
    ),
)  # fmt: skip
METRICS = (*OF_LOSSES, *OF_RUNS)
LOSS_METRICS = tuple(figure.name for figure in OF_LOSSES)


def compute_loss_figures(losses: Losses, horizon_s: float, data_bytes: int) -> dict[str, Estimate]:
    """Return the nines and the lost bytes by name. If no loss is possible, the nines are infinite."""
    lost = (losses.size_bytes * (YEAR_S / horizon_s)).cap_at(data_bytes)
    nines = apply_decreasing(lost, lambda size: max(0.0, -math.log10(size / data_bytes)))
    return {"durability.nines": nines, "durability.lost_bytes": lost}


def compute_loss_probability(hazard: Estimate) -> Estimate:
    """Convert a cumulative hazard, -ln P(no loss), to the probability of any loss."""
    return Estimate(-math.expm1(-hazard.value), -math.expm1(-hazard.low), -math.expm1(-hazard.high), hazard.effective)


def apply_decreasing(amount: Estimate, function: Callable[[float], float]) -> Estimate:
    """Apply a decreasing function to an estimate and its confidence bounds, mapping zero to infinity."""
    value, low, high = (function(point) if point else math.inf for point in (amount.value, amount.high, amount.low))
    return Estimate(value, low, high, amount.effective)


def format_method(method: Method | None) -> str:
    """Return what a report calls the method behind a metric."""
    return "none" if method is None else NAMES[method]


def describe_methods(runs: str) -> str:
    """Return how the methods estimate losses, and when one is rejected. ``runs`` describes the simulated runs."""
    return (
        f"Plain simulation counts the losses of {runs}. Counting multiplies the rate of incidents by the "
        "probability of a loss, counted over the table of the placement. Failure biasing follows single groups with "
        "further failures made likely, and weighs each cycle by its likelihood ratio. A result is rejected if its "
        f"effective sample is below {FEWEST_EFFECTIVE:g}, or if it differs by more than three standard errors from a "
        "closed form or another method."
    )

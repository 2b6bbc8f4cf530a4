"""Metrics of the dataset's placement, computed from the replica locations without simulation."""

from collections.abc import Callable
from functools import partial

from feitian_sim.hardware.facts import RACK_UNKNOWN
from feitian_sim.kernel.measures.metric import Measured, Metric, Tables, compute_ratio

_NEEDS = ("pangu.survey", "pangu.dataset")
_LAYOUT, _BURST = "pangu.layout_surveyed", "pangu.burst_surveyed"
_COUNTED = "Counted from the layout of the dataset before anything happens (pangu.survey): "
_AT_THIS_FILL = " It depends on the size of the dataset (pangu.dataset.bytes), and does not hold for fuller disks."
_OF_THE_FIRST_BURST = " The burst is the first of pangu.survey.bursts, by default 1 % of all servers."


def _read_first_value(kind: str, column: str, tables: Tables) -> float | None:
    values = tables.read_column(kind, column)
    return float(values[0]) if len(values) else None


def _measure_chunks_per_incident(tables: Tables) -> Measured:
    return compute_ratio(
        _read_first_value(_BURST, "expected_chunks", tables) or 0.0, _read_first_value(_BURST, "any_loss", tables) or 0.0
    )


def _fill(tables: Tables) -> Measured:
    return tables.find_last("pangu.balance", "mean") or None


def _create_layout_measure(column: str) -> Callable[[Tables], Measured]:
    return partial(_read_first_value, _LAYOUT, column)


_surveyed = partial(Metric, needs=_NEEDS)

METRICS: tuple[Metric, ...] = (
    Metric(
        "pangu.fill_ratio",
        "ratio",
        "Stored bytes, with all replicas or parities, over the raw capacity of the chunk servers that are in service at "
        "the end of the run (pangu.balance). Repair times and loss probabilities hold for this fill only.",
        _fill,
        label="disk fill",
        category="share",
        headline=True,
    ),
    _surveyed(
        "pangu.burst_loss_ratio",
        "ratio",
        _COUNTED + "the probability that any chunk is lost when a burst of servers fails for good at one time, each set "
        "of servers equally likely; from Bonferroni's bounds where these are close, otherwise estimated from random "
        "bursts (columns low and high of pangu.burst_surveyed)." + _OF_THE_FIRST_BURST + _AT_THIS_FILL,
        partial(_read_first_value, _BURST, "any_loss"),
        label="P(any loss) in a burst",
        category="share",
        better="lower",
        headline=True,
    ),
    _surveyed(
        "pangu.burst_lost_chunks",
        "",
        _COUNTED + "expected number of chunks lost in a burst: chunks times C(F,R)/C(N,R), or under a code times the "
        "chance that a chunk is hit and cannot be rebuilt; the same for every placement."
        + _OF_THE_FIRST_BURST
        + _AT_THIS_FILL,
        partial(_read_first_value, _BURST, "expected_chunks"),
        label="expected chunks lost in a burst",
        category="level",
        better="lower",
    ),
    _surveyed(
        "pangu.burst_incident_chunks",
        "",
        _COUNTED + "expected number of lost chunks given that any is lost in the burst: pangu.burst_lost_chunks over "
        "pangu.burst_loss_ratio. Read the two together: a placement that loses data more often loses less each "
        "time." + _OF_THE_FIRST_BURST + _AT_THIS_FILL,
        _measure_chunks_per_incident,
        label="chunks lost in a burst, if any",
        category="level",
        better="lower",
        headline=True,
    ),
    _surveyed(
        "pangu.rack_loss_ratio",
        "ratio",
        _COUNTED + "share of racks whose permanent loss destroys any chunk." + _AT_THIS_FILL,
        _create_layout_measure("rack_loss"),
        label="P(any loss), one rack",
        unknown_with=(RACK_UNKNOWN,),
        category="share",
        better="lower",
    ),
    _surveyed(
        "pangu.two_rack_loss_ratio",
        "ratio",
        _COUNTED + "share of pairs of racks whose permanent loss destroys any chunk." + _AT_THIS_FILL,
        _create_layout_measure("two_rack_loss"),
        label="P(any loss), two racks",
        unknown_with=(RACK_UNKNOWN,),
        category="share",
        better="lower",
        headline=True,
    ),
    _surveyed(
        "pangu.layout_sd_ratio",
        "ratio",
        _COUNTED + "standard deviation of the fill over servers." + _AT_THIS_FILL,
        _create_layout_measure("used_sd"),
        label="spread of the initial fill",
        category="share",
        better="lower",
    ),
    _surveyed(
        "pangu.layout_max_ratio",
        "ratio",
        _COUNTED + "fill of the fullest server." + _AT_THIS_FILL,
        _create_layout_measure("used_max"),
        label="initial fill of fullest server",
        category="share",
        better="lower",
    ),
    _surveyed(
        "pangu.layout_max_disk_ratio",
        "ratio",
        _COUNTED + "fill of the fullest disk." + _AT_THIS_FILL,
        _create_layout_measure("disk_max"),
        label="initial fill of fullest disk",
        category="share",
        better="lower",
    ),
    _surveyed(
        "pangu.copysets_count",
        "",
        _COUNTED
        + "distinct sets of servers that hold all copies of some chunk, or all pieces of some stripe."
        + _AT_THIS_FILL,
        _create_layout_measure("copysets"),
        label="copysets",
        category="level",
    ),
    _surveyed(
        "pangu.scatter_width_count",
        "",
        _COUNTED + "number of other servers with which a server shares chunks, mean over servers." + _AT_THIS_FILL,
        _create_layout_measure("scatter_width"),
        label="scatter width",
        category="level",
    ),
    _surveyed(
        "pangu.spare_racks_count",
        "",
        _COUNTED + "racks with disks beyond those that a chunk or stripe needs: one per piece, or as pangu.spread says.",
        _create_layout_measure("spare_racks"),
        label="spare racks",
        unknown_with=(RACK_UNKNOWN,),
        category="level",
        better="higher",
    ),
    _surveyed(
        "pangu.growth_moved_ratio",
        "ratio",
        _COUNTED + "share of all replicas that move to reach balance when pangu.survey.racks_added racks are "
        "added, each like the first, or of pangu.survey.kind_added. A policy that computes locations moves what its "
        "function remaps, as in a run. For others it is what makes all servers as even as the "
        "spread rule allows, with or without pangu.rebalance. pangu.balance_moved_bytes is what a run has moved.",
        _create_layout_measure("grown"),
        label="data to move on growth",
        category="share",
        better="lower",
        headline=True,
    ),
)

"""The types with which a subsystem declares what its requests compete for, and the limits of all workloads.

``docs/explanation/bottlenecks.md`` describes how a report shows these and the resources.
"""

from collections.abc import Callable
from typing import NamedTuple

from feitian_sim.runtime.measured_run import MeasuredRun

#: The key of a cost is shown with the disks from this share of their busy time. Source: own choice.
MIN_COST_RATIO = 0.3


class Wait(NamedTuple):
    """A wait or a rejection of requests. ``measure`` returns its share, from 0 to 1, of what ``phrase`` says."""

    label: str
    keys: tuple[str, ...]
    measure: Callable[[MeasuredRun], float]
    phrase: str = "of the response time of all workloads"


class RelatedKeys(NamedTuple):
    """Settings without a meter that are shown with a resource, as a cache with misses is with the disks."""

    #: The types of resources that they affect.
    affects: tuple[str, ...]
    keys: tuple[str, ...]
    applies: Callable[[MeasuredRun], bool]


def takes_disk_time(meter: str, run: MeasuredRun) -> bool:
    """Return whether the cost that ``meter`` counts is a large part of the busy time of all disks."""
    return run.read_meter(meter) > MIN_COST_RATIO * run.read_meter("disk")


def _measure_dropping(run: MeasuredRun) -> float:
    # During an outage, requests pile up to any limit.
    dropped = 0.0 if run.scenario.faults else run.read_meter("load.dropped_count")
    return dropped / (dropped + run.read_meter("load.started_count")) if dropped else 0.0


#: Those that belong to no subsystem. Subsystems declare theirs in ``Subsystem.load_limits``.
LOAD_LIMITS: tuple[Wait | RelatedKeys, ...] = (
    Wait("Limit of requests in flight", ("load.max_in_flight",), _measure_dropping, "of the requests dropped"),
    RelatedKeys(("disk",), ("cluster.machine.disk.sync_latency",), lambda run: takes_disk_time("disk.sync", run)),
)

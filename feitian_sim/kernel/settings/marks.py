"""Markers that declare, beside a numeric setting, what it does and where its default comes from.

For example: ``decision: Annotated[Duration, Acts.COST, Basis.MEASURED] = Field(...)``. ``feitian sensitivity`` reads
them. Without a marker, a bandwidth is a capacity, a time with the knob :class:`~feitian_sim.kernel.settings.knobs.Cost`
is a cost, any other setting has no known direction, and a default is assumed.

A section whose defaults follow from other settings has a method ``derive_defaults(cluster)``. It returns their values
as they would be written in a scenario, by their dotted keys within the section.
"""

from enum import Enum


class Acts(Enum):
    """How a setting acts on performance. A subclass that overrides the field keeps the marker."""

    #: More of it serves work sooner: a bandwidth, a pool, a window or a cache.
    CAPACITY = "capacity"
    #: More of it serves work later: a CPU time or a latency.
    COST = "cost"
    #: More of it finishes background work sooner, at the expense of the clients.
    THROTTLE = "throttle"
    #: More of it finishes background work later, to the benefit of the clients.
    PAUSE = "pause"
    #: More of it reacts later to a failure or a change: a failure detector's timeout, or a polling interval.
    DELAY = "delay"
    #: More of it offers more load.
    DEMAND = "demand"
    #: More of it offers less load: a think time.
    IDLE = "idle"


class Recovery(Enum):
    """Whether the recovery from a fault waits for a duration. ``feitian check`` derives its time bound from these.

    A duration of a system counts as ``WAITS`` unless it has a marker, so a new timeout cannot be forgotten. A duration
    of a load, or a distribution, counts only with a marker. A subclass that overrides the field keeps the marker.
    """

    #: A failure detector's timeout, a lease, a retry delay, or the time of a restart.
    WAITS = "waits"
    #: The invariants hold with the default even under a shorter bound, so only a longer value counts.
    WAITS_IF_RAISED = "waits-if-raised"
    #: The bound does not depend on it: a point in time, a retention time, the deadline of a whole operation, or a
    #: timeout that the invariants allow for by themselves.
    INDEPENDENT = "independent"


class WaitsWith:
    """Like ``Recovery.WAITS``, but only in a scenario with one of these parts, named as in ``Invariant.needs``."""

    def __init__(self, *parts: str) -> None:
        self.parts = parts


class Basis(Enum):
    """What a value rests on."""

    #: A measurement of this quantity: published, in a data sheet, or our own.
    MEASURED = "measured"
    #: Chosen so that the simulator reproduces a measured result.
    FITTED = "fitted"
    #: An estimate, a design choice, or the default of another system.
    ASSUMED = "assumed"

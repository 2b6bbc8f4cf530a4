"""Simulation kernel: simulated time, random streams, processes that can crash, facts, digests, units and errors.

The lowest layer: it knows nothing of clouds. One :class:`Simulation` is one run. Its clock counts integer nanoseconds.
Its queue holds SimPy events and plain timers. Every random draw comes from a :class:`Stream` that is keyed by identity.
Whatever a simulated process schedules belongs to its :class:`Owner` and ends with it. What happens is published as a
:class:`Fact`, and tables, metrics, figures and the digest are computed from facts. This layer implements design rule 1
(one clock), design rule 2 (the same digest), design rule 4 (a crash is total) and design rule 7 (models emit facts).
All ten rules are in ``docs/explanation/architecture.md``.
"""

from feitian_sim.kernel.callbacks import Steps, noop
from feitian_sim.kernel.disk_contents import DiskContents
from feitian_sim.kernel.distributions import Distribution, DurationDistribution, IntervalDistribution, SizeDistribution
from feitian_sim.kernel.errors import (
    EnvironmentFailure,
    FeitianError,
    InvariantError,
    MissingDataError,
    ScenarioError,
    SimulatedError,
)
from feitian_sim.kernel.facts import Fact, FactBus, fact
from feitian_sim.kernel.measures.stalled import Stalled, compute_stall_cutoff_s
from feitian_sim.kernel.measures.tables import FactTables
from feitian_sim.kernel.measures.unfinished import LoadClosed, LoadComplete, Unfinished
from feitian_sim.kernel.owner import Owner
from feitian_sim.kernel.random_streams import Stream
from feitian_sim.kernel.record import record
from feitian_sim.kernel.settings.types import (
    Bandwidth,
    Duration,
    Frequency,
    Ratio,
    Size,
    StrictModel,
    build_policy,
    mark_as_text,
)
from feitian_sim.kernel.simulation import LATE, Simulation, disable_gc, reduce_gc
from feitian_sim.kernel.timer import Timer
from feitian_sim.kernel.tracing.event_trace import EventRecorder
from feitian_sim.kernel.units import (
    DAY,
    GIB,
    HOUR,
    KIB,
    MIB,
    MICROSECOND,
    MILLISECOND,
    MINUTE,
    SECOND,
    YEAR,
)

__all__ = [
    "DAY",
    "GIB",
    "HOUR",
    "KIB",
    "LATE",
    "MIB",
    "MICROSECOND",
    "MILLISECOND",
    "MINUTE",
    "SECOND",
    "YEAR",
    "Bandwidth",
    "DiskContents",
    "Distribution",
    "Duration",
    "DurationDistribution",
    "EnvironmentFailure",
    "EventRecorder",
    "Fact",
    "FactBus",
    "FactTables",
    "FeitianError",
    "Frequency",
    "IntervalDistribution",
    "InvariantError",
    "LoadClosed",
    "LoadComplete",
    "MissingDataError",
    "Owner",
    "Ratio",
    "ScenarioError",
    "SimulatedError",
    "Simulation",
    "Size",
    "SizeDistribution",
    "Stalled",
    "Steps",
    "Stream",
    "StrictModel",
    "Timer",
    "Unfinished",
    "build_policy",
    "compute_stall_cutoff_s",
    "disable_gc",
    "fact",
    "mark_as_text",
    "noop",
    "record",
    "reduce_gc",
]

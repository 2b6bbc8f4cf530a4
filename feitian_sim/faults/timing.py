"""Computes the injection times of a fault from its trigger. Pure apart from its random streams.

``at`` injects once and ``every`` periodically, each delayed by a random ``jitter``. ``rate`` and ``distribution`` are
renewal processes, one for each target. Their time runs only while the target is in service, so an annual failure rate is
per disk-year of working disks. With ``correlated``, all targets share one process, whose time never stops. Random numbers
are keyed by (fault, target, purpose, n), so injection times and targets are independent of the policies under test.
"""

from collections.abc import Callable

from feitian_sim.faults.fault import Fault
from feitian_sim.kernel import YEAR, DurationDistribution, Stream, portable_math

#: ``streams(entity, purpose)`` gives the fault's own stream for that entity and purpose.
Streams = Callable[[str, str], Stream]
#: Stands for never: longer than any run, and far from an overflow of integer nanoseconds.
NEVER_NS = 1_000_000 * YEAR
_NS_PER_S = 1e9
_BELOW_ONE = 1.0 - 2.0**-53


def find_injection_time_ns(fault: Fault, number: int, streams: Streams) -> int | None:
    """The time of the ``number``-th injection (from 0) of ``at`` or ``every``; None when there is none."""
    if fault.at is not None:
        planned_ns = fault.at if number == 0 else None
    elif fault.every is not None:
        planned_ns = fault.start + (number + 1) * fault.every
    else:
        planned_ns = None
    if planned_ns is None or (fault.until is not None and planned_ns > fault.until):
        return None
    return planned_ns + _draw_jitter_ns(fault, streams)


def draw_time_in_service_ns(fault: Fault, target: str, streams: Streams, survived: float | None = None) -> int:
    """Sample the time in service until ``target`` next fails. Consumes one random number.

    ``survived`` is the fraction of the lifetime distribution that a target of the fault's ``age`` has already outlived.
    """
    stream = streams(target, "time in service")
    if fault.distribution is not None and survived is not None:
        uniform = min(survived + stream.uniform() * (1.0 - survived), _BELOW_ONE)
        return min(max(0, int(fault.distribution.quantile(uniform)) - fault.age), NEVER_NS)
    if fault.distribution is not None:
        return min(fault.distribution.sample(stream), NEVER_NS)
    assert fault.rate, f"{fault} has neither rate nor distribution"
    mean_ns = _NS_PER_S / fault.rate
    return int(min(-portable_math.log(1.0 - stream.uniform()) * mean_ns, float(NEVER_NS)))


def draw_duration_ns(duration: DurationDistribution | None, target: str, streams: Streams) -> int | None:
    """Sample this injection's duration, consuming one random number; return None if the fault is permanent."""
    if duration is None:
        return None
    return min(duration.sample(streams(target, "duration")), NEVER_NS)


def _draw_jitter_ns(fault: Fault, streams: Streams) -> int:
    return int(streams("", "jitter").uniform() * fault.jitter) if fault.jitter else 0

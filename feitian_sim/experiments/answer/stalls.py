"""The longest time without a success of each operation of each workload: the outages that clients saw."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

import numpy as np

from feitian_sim.experiments.answer.loads import LoadResult
from feitian_sim.experiments.answer.requests import list_operations
from feitian_sim.kernel.measures.metric import AtLeast, Tables
from feitian_sim.runtime.load_requests import ANY_OP, LoadRequests
from feitian_sim.runtime.segment_stats import find_active_s as find_active_s
from feitian_sim.runtime.summary import PAUSE_LABEL as PAUSE_LABEL
from feitian_sim.runtime.summary import PAUSE_NOTE as PAUSE_NOTE

#: A stall is notable from this length, and from this multiple of the median latency in the workload's fastest phase.
#: Source: own assumption; as for a request that is overdue.
_MIN_STALL_S = 1.0
_MIN_STALL_LATENCIES = 10


@dataclass(frozen=True, slots=True, kw_only=True)
class Stall:
    """The longest time in which a workload sent requests of one operation, and none of them succeeded."""

    workload: str
    #: Empty if the workload's requests name no operation.
    operation: str
    length_s: float
    end_s: float
    #: Whether it is much longer than an ordinary request.
    is_notable: bool
    #: Whether no success followed.
    is_open: bool = False
    #: How much longer it may have been, if only histograms of the requests were recorded.
    margin_s: float = 0.0


def list_stalls(
    loads: Sequence[LoadResult], run: Tables, find_requests: Callable[[str], LoadRequests | None], *, has_triggers: bool
) -> tuple[Stall, ...]:
    """Return the stalls of each workload with several requests; without triggers, only if one of them is notable."""
    stalls: list[Stall] = []
    for load in loads:
        if load.total is None or load.count < 2:
            continue
        total = load.total
        medians_s = [stats.p50_s or 0.0 for stats in (total, *load.segments) if stats and stats.succeeded]
        notable_s = max(_MIN_STALL_S, _MIN_STALL_LATENCIES * min(medians_s, default=0.0))
        if not has_triggers and not total.errors and (not total.succeeded or (total.max_s or 0.0) < notable_s):
            continue
        own = list(_measure_stalls(load.name, run, find_requests(load.name), notable_s))
        if has_triggers or any(stall.is_notable for stall in own):
            stalls += own
    return tuple(stalls)


def _measure_stalls(workload: str, run: Tables, requests: LoadRequests | None, notable_s: float) -> Iterator[Stall]:
    """Yield the stalls of a workload's operations. Those that a user's workload names replace its unnamed requests."""
    named: list[tuple[str, LoadRequests | None]] = [
        (label.removeprefix(f"{workload}: "), operations)
        for label, operations in list_operations(run)
        if label.startswith(f"{workload}: ")
    ]
    for name, group in named or [("", requests)]:
        if group is None:
            continue
        counted = replace(group.count_rejections_as_failures(), tables=run)
        for operation, pause in counted.find_pauses(np.ones_like(counted.failed)).items():
            yield Stall(
                workload=workload,
                operation=name or ("" if operation == ANY_OP else operation),
                length_s=float(pause.length_s),
                end_s=pause.end_s,
                is_notable=pause.length_s >= notable_s,
                is_open=isinstance(pause.length_s, AtLeast),
                # The successes on both sides may lie anywhere in their bins.
                margin_s=4 * float(np.max(counted.spread_s)),
            )

"""Matches the machines that a master declared dead to the faults that silenced them."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Container
from dataclasses import dataclass
from operator import attrgetter

from feitian_sim.experiments.answer.triggers import Window, fault_windows
from feitian_sim.kernel.metric import Tables


@dataclass(frozen=True, slots=True)
class Detection:
    """The time from a fault to the first machine that was declared dead for it, and the number of such machines."""

    fault_s: float
    detected_s: float
    machines: int


def find_detections(
    run: Tables, kind: str, column: str, from_s: float, *, only_s: Container[float] | None = None
) -> list[Detection]:
    """Return the detections since ``from_s`` in order of their faults. Facts of ``kind`` name a machine in ``column``.

    A declaration belongs to the latest fault of that machine or its rack that is still in force. Without one, it
    belongs to the latest fault of any target, or else to ``from_s``. With ``only_s``, those at other times are ignored.
    """
    faults = fault_windows(run, run.duration_s)
    by_place: dict[str, list[Window]] = {}
    for fault in faults:
        by_place.setdefault(fault.target.rpartition("@")[2], []).append(fault)
    declared: dict[float, dict[str, float]] = {}
    for time_s, machine in zip(run.column(kind, "time_s").tolist(), run.column(kind, column).tolist(), strict=True):
        if time_s < from_s or (only_s is not None and time_s not in only_s):
            continue
        nearby = [*by_place.get(machine, ()), *by_place.get(machine.partition("/")[0], ())]
        earlier = bisect_right(faults, time_s, key=attrgetter("start_s"))
        fault_s = max(
            (fault.start_s for fault in nearby if fault.start_s <= time_s <= fault.end_s),
            default=faults[earlier - 1].start_s if earlier else from_s,
        )
        # A new master declares the same machine dead again.
        declared.setdefault(fault_s, {}).setdefault(machine, time_s)
    return [Detection(fault_s, min(times_s.values()), len(times_s)) for fault_s, times_s in sorted(declared.items())]

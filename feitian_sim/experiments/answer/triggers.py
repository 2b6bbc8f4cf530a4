"""The triggers of a run: its faults, operations, rollouts and crowds, with their recorded times."""

from __future__ import annotations

from bisect import bisect_left
from dataclasses import dataclass, field

from feitian_sim.kernel.incident import Effect, Trigger
from feitian_sim.kernel.metric import Tables

#: Instantaneous faults whose end, the replacement, comes later: without a replacement they have no window.
_MOMENTARY = ("disk-fail",)


@dataclass(frozen=True, slots=True)
class Window:
    """A fault and how long it lasted; ``end_s`` equals ``start_s`` for an instantaneous fault."""

    kind: str
    target: str
    start_s: float
    end_s: float
    #: Whether it had not ended when the run did.
    is_permanent: bool = field(default=False, compare=False)


def fault_windows(run: Tables, duration_s: float) -> tuple[Window, ...]:
    """Every fault of the run in order of its start."""
    ends: dict[tuple[str, str], list[float]] = {}
    for fault, target, time_s in run.rows("faults.ended", "fault", "target", "time_s"):
        ends.setdefault((str(fault), str(target)), []).append(float(time_s))
    windows = []
    for fault, kind, target, time_s in run.rows("faults.started", "fault", "kind", "target", "time_s"):
        start_s = float(time_s)
        ends_s = ends.get((str(fault), str(target)), [])
        first = bisect_left(ends_s, start_s)
        lasting = start_s if str(kind) in _MOMENTARY else duration_s
        has_ended = first < len(ends_s)
        end_s = ends_s[first] if has_ended else lasting
        windows.append(Window(str(kind), str(target), start_s, end_s, is_permanent=not has_ended and end_s > start_s))
    return tuple(windows)


def list_triggers(run: Tables) -> tuple[Trigger, ...]:
    """Return the triggers in order of their starts."""
    return tuple(
        Trigger(
            number=number,
            effect=Effect.FAULT,
            kind=window.kind,
            text=f"the fault {window.kind} hits {window.target}",
            start_s=window.start_s,
            end_s=None if window.is_permanent else window.end_s,
        )
        for number, window in enumerate(fault_windows(run, run.duration_s), start=1)
    )

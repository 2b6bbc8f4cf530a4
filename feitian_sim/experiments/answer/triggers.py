"""The triggers of a run: its faults, operations, rollouts and crowds, with their recorded times."""

from __future__ import annotations

from feitian_sim.experiments.answer.phases import fault_windows
from feitian_sim.kernel.incident import Effect, Trigger
from feitian_sim.kernel.metric import Tables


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

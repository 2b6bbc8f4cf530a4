"""Reports loads that never started because their service never became ready."""

from __future__ import annotations

from collections.abc import Callable

from feitian_sim.kernel import Simulation
from feitian_sim.workloads.facts import NotStarted


def awaiting(sim: Simulation, load: str, service: str, start: Callable[[], object]) -> Callable[[], None]:
    """Wrap ``start`` for a cell's ``when_ready``. If it is never called, the run ends with a :class:`NotStarted`."""
    has_started = False

    def started() -> None:
        nonlocal has_started
        has_started = True
        start()

    def report() -> None:
        if not has_started:
            sim.emit(NotStarted(load, service))

    sim.final_probes.append(report)
    return started

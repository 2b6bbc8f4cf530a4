"""Reports loads that never started because their service never became ready."""

from collections.abc import Callable

from feitian_sim.kernel import Simulation
from feitian_sim.workloads.facts import NotStarted


def watch_start(sim: Simulation, load: str, service: str, start: Callable[[], object]) -> Callable[[], None]:
    """Wrap a load's ``start`` callback so that :class:`NotStarted` is emitted if the service never calls it."""
    has_started = False

    def on_ready() -> None:
        nonlocal has_started
        has_started = True
        start()

    def report() -> None:
        if not has_started:
            sim.emit(NotStarted(load, service))

    sim.final_probes.append(report)
    return on_ready

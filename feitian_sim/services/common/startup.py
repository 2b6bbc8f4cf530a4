"""Readiness of a service: callbacks wait until its startup has ended."""

from collections.abc import Callable

from feitian_sim.kernel import MILLISECOND, SECOND, Simulation

#: Loads wait so long for the other members of a service that serves, since a fault or a lack of hosts can keep one away.
#: Source: own assumption, above the time in which ECS replaces a lost instance.
HEALTH_TIMEOUT_NS = 30 * SECOND
_POLL_NS = 10 * MILLISECOND


def await_health(sim: Simulation, is_healthy: Callable[[], bool], then: Callable[[], object]) -> None:
    """Call ``then`` as soon as ``is_healthy()``, or after :data:`HEALTH_TIMEOUT_NS`."""
    until_ns = sim.now + HEALTH_TIMEOUT_NS

    def poll() -> None:
        if is_healthy() or sim.now >= until_ns:
            then()
        else:
            sim.call_later(_POLL_NS, poll)

    poll()


class Latch:
    """Holds callbacks back until it is opened. It never closes again."""

    def __init__(self) -> None:
        self.is_open = False
        self._waiting: list[Callable[[], object]] = []

    def call_when_open(self, then: Callable[[], object]) -> None:
        """Call ``then`` when the latch opens, or now if it is open."""
        if self.is_open:
            then()
        else:
            self._waiting.append(then)

    def open(self, run: Callable[[Callable[[], object]], object] = lambda then: then()) -> None:
        """Open the latch, and pass the waiting callbacks to ``run`` in their order."""
        self.is_open = True
        while self._waiting:
            run(self._waiting.pop(0))

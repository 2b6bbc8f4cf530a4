"""Helpers for the startup of a service: its readiness, and the files that it needs before it can serve."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress

from feitian_sim.kernel import SECOND, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.runtime.service_error import ServiceError
from feitian_sim.zhongkui.verify import Reason


class Latch:
    """Holds callbacks back until it is opened. It never closes again."""

    def __init__(self) -> None:
        self.is_open = False
        self._waiting: list[Callable[[], object]] = []

    def when_open(self, then: Callable[[], object]) -> None:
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


def is_capability_expired(error: ServiceError) -> bool:
    """Whether a request was denied for an expired capability, which is renewed when an authority answers again."""
    return error.text.rpartition(": ")[2] == Reason.EXPIRED


def write_initial_file(sim: Simulation, pangu: PanguClient, path: str, size_bytes: int) -> Steps:
    """Write a file, retrying every second until Pangu accepts it."""
    while True:
        try:
            return (yield from pangu.write_file(path, size_bytes))
        except PanguError as error:
            if isinstance(error, PanguRejected) and error.code == "exists":
                # An earlier attempt has left a part of the file.
                with suppress(PanguError):
                    yield from pangu.delete(path)
            yield sim.timeout(SECOND)

"""Retries of conditional writes that have lost against another write of the same row.

Only one of the writes that have read the same row can succeed. If all others retried at once, n writes would take
n * n / 2 attempts. So after a conflict, a server's writes of that row take turns until none is left.
"""

from collections import deque
from collections.abc import Callable, Generator
from contextlib import suppress
from typing import Any

from feitian_sim.kernel import SimulatedError, Simulation
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.services.oss.errors import OssError
from feitian_sim.services.oss.names import RowKey


class Conflict(Exception):
    """The row has changed since the attempt read it. Nothing was written."""


class ConflictQueues:
    """The writes of one server process that wait for their turn, by row."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._queues: dict[RowKey, deque[CallEvent]] = {}

    def run[Result](self, key: RowKey, attempt: Callable[[], Generator[Any, Any, Result]]) -> Generator[Any, Any, Result]:
        """Repeat ``attempt()`` until it raises no :class:`Conflict`, and return its result.

        If OTS fails a write, those that wait for it fail too, instead of timing out one after another.
        """
        if key not in self._queues:
            with suppress(Conflict):
                return (yield from attempt())
        if key in self._queues:
            turn = CallEvent(self._sim)
            self._queues[key].append(turn)
            yield turn
        else:
            self._queues[key] = deque()
        while True:
            try:
                result = yield from attempt()
            except Conflict:
                continue
            except OssError:
                self._pass_turn(key)
                raise
            except SimulatedError as error:
                for turn in self._queues.pop(key):
                    turn.defused = True
                    turn.fail(error)
                raise
            self._pass_turn(key)
            return result

    def _pass_turn(self, key: RowKey) -> None:
        if self._queues[key]:
            self._queues[key].popleft().arrived(None)
        else:
            del self._queues[key]

"""The client of Dayu's masters: it finds the leader without any other service.

It calls the last known leader and follows its redirect. Without a redirect, it tries the next master.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from feitian_sim.dayu.messages import Elsewhere
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import CallError, Endpoint

_CALL_NS = 5 * SECOND
_PAUSE_NS = SECOND


class DayuClient:
    """Sends one process's requests to the leader of Dayu's masters."""

    def __init__(self, endpoint: Endpoint, masters: Sequence[str]) -> None:
        self._endpoint = endpoint
        self._masters = tuple(masters)
        self._address = self._masters[0]

    def query_leader(self, message: object, done: Callable[[Any], object], *, is_redirected: bool = False) -> None:
        """Send a command or query, retrying until the leader answers; then call ``done(reply)``.

        Only one redirect in a row is followed without a pause: during an election, masters may redirect to each other.
        """

        def replied(reply: Any) -> None:
            if not isinstance(reply, Elsewhere):
                done(reply)
            elif reply.address and reply.address != self._address and not is_redirected:
                self._address = reply.address
                self.query_leader(message, done, is_redirected=True)
            else:
                self._try_next(partial(self.query_leader, message, done))

        def failed(_: CallError) -> None:
            self._try_next(partial(self.query_leader, message, done))

        self._endpoint.call(self._address, message, _CALL_NS, replied, failed)

    def _try_next(self, again: Callable[[], object]) -> None:
        place = self._masters.index(self._address)
        self._address = self._masters[(place + 1) % len(self._masters)]
        self._endpoint.owner.call_later(_PAUSE_NS, again)

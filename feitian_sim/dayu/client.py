"""The operator's client of Dayu's masters: it finds the leader without any other service.

It calls the last known leader and follows its redirect. Without a redirect, it tries the next master. Commands are sent
one at a time, so they reach the database in the order in which they were issued.
"""

from collections.abc import Sequence
from functools import partial
from typing import Any

from feitian_sim.dayu.messages import Elsewhere, RequestMove, RequestRollout, RolloutControl
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.runtime.command_facts import CommandIssued
from feitian_sim.runtime.command_queue import CommandQueue
from feitian_sim.runtime.retry import OnError, OnReply

_CALL_NS = 5 * SECOND
_PAUSE_NS = SECOND


class DayuClient:
    """Sends one process's commands to the leader of Dayu's masters."""

    def __init__(self, endpoint: Endpoint, masters: Sequence[str]) -> None:
        self._endpoint = endpoint
        self._masters = tuple(masters)
        self._address = self._masters[0]
        self._commands = CommandQueue(endpoint.owner, _PAUSE_NS)

    def send(self, command: RequestRollout | RolloutControl | RequestMove, done: OnReply) -> None:
        """Send a command after all earlier ones, retrying until the leader answers; then call ``done(reply)``."""
        self._endpoint.sim.trace(CommandIssued, "dayu", command.order)
        self._commands.submit(partial(self._attempt, command), done)

    def _attempt(self, command: object, on_reply: OnReply, on_error: OnError, *, is_redirected: bool = False) -> None:
        """Call one master. Follow only one redirect: during an election, masters may redirect to each other."""

        def on_master_reply(reply: Any) -> None:
            if not isinstance(reply, Elsewhere):
                on_reply(reply)
            elif reply.address and reply.address != self._address and not is_redirected:
                self._address = reply.address
                self._attempt(command, on_reply, on_error, is_redirected=True)
            else:
                on_master_error(CallError("remote", self._address, "not the leader"))

        def on_master_error(error: CallError) -> None:
            place = self._masters.index(self._address)
            self._address = self._masters[(place + 1) % len(self._masters)]
            on_error(error)

        self._endpoint.call(self._address, command, _CALL_NS, on_master_reply, on_master_error)

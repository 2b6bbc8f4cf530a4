"""Command queue of an operator: each command is retried until it is answered, and only then is the next sent.

A delayed attempt of an answered command has no effect (:mod:`.retry_contract`), so it cannot undo a later command.
"""

from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any

from feitian_sim.kernel import Owner
from feitian_sim.runtime.retry import OnError, OnReply, send_until_answered


class CommandQueue:
    """The commands of one process, sent strictly in order."""

    def __init__(self, owner: Owner, retry_ns: int) -> None:
        self._owner = owner
        self._retry_ns = retry_ns
        # The unanswered commands; the first is in flight.
        self._commands: deque[tuple[Callable[[OnReply, OnError], object], OnReply, OnError | None]] = deque()

    def submit(
        self, call: Callable[[OnReply, OnError], object], on_reply: OnReply, on_denied: OnError | None = None
    ) -> None:
        """Queue a command; the arguments are those of :func:`~feitian_sim.runtime.retry.send_until_answered`."""
        self._commands.append((call, on_reply, on_denied))
        if len(self._commands) == 1:
            self._send()

    def _send(self) -> None:
        call, on_reply, on_denied = self._commands[0]
        answered = partial(self._on_command_ended, on_reply)
        denied = None if on_denied is None else partial(self._on_command_ended, on_denied)
        send_until_answered(self._owner, call, self._retry_ns, answered, on_denied=denied)

    def _on_command_ended(self, then: Callable[[Any], object], result: Any) -> None:
        then(result)
        self._commands.popleft()
        if self._commands:
            self._send()

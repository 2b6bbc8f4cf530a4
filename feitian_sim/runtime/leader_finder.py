"""Leader lookup: sends a process's calls to the service leader that Nuwa last reported.

A call in flight fails at once when another leader is reported, since its answer would be useless. A call also fails at
once if no leader is known. The caller decides whether to retry. When a leader does not answer, or replies that it is not
the leader, the process resolves the name again.
"""

from collections.abc import Callable
from typing import Any

from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.runtime.leader_election import LeaderDirectory


class LeaderFinder:
    """Tracks the leader's address for one process. ``on_move(address)`` is called with each new address."""

    def __init__(
        self, endpoint: Endpoint, directory: LeaderDirectory, on_move: Callable[[str], object] | None = None
    ) -> None:
        self._endpoint = endpoint
        self._directory = directory
        self._on_move: Callable[[str], object] | None = None
        #: ``tcp://machine:port``; empty while none is known.
        self.address = ""
        #: False until the first lookup has been answered, with an address or without.
        self.is_resolved = False
        self._waiting: list[Callable[[], object]] = []
        directory.follow(endpoint, self._learn)
        # Set last: the initial address is no leader change, and the caller does not have this object yet.
        self._on_move = on_move

    def call(
        self,
        message: object,
        deadline_ns: int,
        on_reply: Callable[[Any], object] = lambda _: None,
        on_error: Callable[[CallError], object] = lambda _: None,
    ) -> None:
        """Call the leader; exactly one of the callbacks is called."""
        address = self.address
        if not address:
            self._endpoint.owner.call_later(0, on_error, CallError("refused", "", "no master is known"))
            return

        def on_call_failed(error: CallError) -> None:
            if address == self.address:
                self._directory.report_silent(address)
            on_error(error)

        self._endpoint.call(address, message, deadline_ns, on_reply, on_call_failed)

    def _learn(self, address: str) -> None:
        self.is_resolved = True
        if address == self.address or not self._endpoint.alive:
            return
        old, self.address = self.address, address
        for pending in list(self._endpoint.calls.values()):
            if pending.address == old:
                self._endpoint.fail_call(pending.number, CallError("reset", old, "the master has moved"))
        if not address:
            return
        waiting, self._waiting = self._waiting, []
        for call in waiting:
            call()
        if self._on_move is not None:
            self._on_move(address)

    def notify_on_leader_change(self, callback: Callable[[], object]) -> None:
        """Call ``callback()`` once, when another leader is reported."""
        self._waiting.append(self._endpoint.sim.mark_queued(callback))

"""Turns away a call that a later call of the same sender has overtaken.

A connection keeps the order of calls, but a bulk message travels beside it, and a server's queue may be last in, first
out. So an attempt that has timed out can be served after its retry, and would bring back an older state.
"""

from collections.abc import Hashable

from feitian_sim.kuafu import IncomingCall


class CallOrder:
    """The number of the latest call that a server has admitted, by sender and topic."""

    def __init__(self) -> None:
        self._latest: dict[tuple[str, Hashable], int] = {}

    def admit(self, call: IncomingCall, topic: Hashable) -> bool:
        """Return whether no later call of this sender about ``topic`` has been admitted; otherwise fail the call."""
        key = call.sender, topic
        if call.request.number < self._latest.get(key, 0):
            call.fail("a later call has been served")
            return False
        self._latest[key] = call.request.number
        return True

"""Calls of a client to the master: retried until they are answered, permanently rejected, or time out."""

from collections.abc import Generator
from functools import partial
from typing import Any

from feitian_sim.kernel import Simulation, noop
from feitian_sim.kuafu import CallFailed
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client.retry import PanguRejected, RetryState
from feitian_sim.pangu.messages.master import Failed
from feitian_sim.runtime.leader_finder import LeaderFinder

#: Backoffs that a new client may need to find the master: its Nuwa session first has to be synced to disks.
_LOOKUP_WAITS = 2


class MasterCalls:
    """The calls of one client to the master."""

    def __init__(self, sim: Simulation, finder: LeaderFinder, call_ns: int) -> None:
        self._sim = sim
        self._finder = finder
        self._call_ns = call_ns

    def query(self, message: object, retry: RetryState, instead: object = None) -> Generator[Any, Any, Any]:
        """Send ``message`` to the master, with retries, and return the answer.

        Raises :class:`PanguRejected` if the master rejects it permanently, or :class:`PanguError` on timeout.
        ``instead``: the same request without its preferences, sent after the first temporary rejection.
        """
        while True:
            since_ns = self._sim.now
            try:
                answer = CallEvent(self._sim)
                self._finder.call(message, retry.compute_timeout_ns(self._call_ns), answer.arrived, answer.failed)
                reply = yield answer
            except CallFailed as error:
                updates = CallEvent(self._sim)
                self._finder.notify_on_leader_change(partial(updates.arrived, None))
                # A new client first has to look up the master's address. That is not an outage.
                is_lookup = not self._finder.is_resolved and retry.retries < _LOOKUP_WAITS
                yield from retry.wait(
                    None if is_lookup else since_ns, f"the master does not answer: {error}", sooner=updates
                )
                if updates.triggered:
                    # The backoff has grown against the previous master; the new one may need only a moment to get ready.
                    retry.reset_backoff()
            else:
                if not isinstance(reply, Failed):
                    return reply
                if reply.final:
                    raise PanguRejected(reply.reason, reply.code)
                message = message if instead is None else instead
                yield from retry.wait(since_ns, reply.reason)

    def notify(self, message: object) -> None:
        """Send a message whose answer the client does not wait for."""
        self._finder.call(message, self._call_ns, noop, noop)

"""Calls for a client's SimPy process (K3): send now and receive later, or both in one step."""

from typing import TYPE_CHECKING

import simpy

from feitian_sim.kuafu.call import CallError, CallFailed

if TYPE_CHECKING:
    from feitian_sim.kuafu.endpoint import Endpoint


class CallEvent(simpy.Event):
    """Event for a call's completion: ``reply = yield event`` returns the reply or raises :class:`CallFailed`."""

    def arrived(self, reply: object) -> None:
        """Trigger the event with the reply."""
        if not self.triggered:
            self.succeed(reply)

    def failed(self, error: CallError) -> None:
        """Trigger the event with the error."""
        if not self.triggered:
            # If the waiting process was killed, or waits for the first of several events, no process handles this
            # failure. That is not an error of the simulator.
            self.defused = True
            self.fail(CallFailed(error))


class CallFuture:
    """The result of a call that was sent. It can be received any number of times."""

    def __init__(self, endpoint: Endpoint) -> None:
        self._endpoint = endpoint
        self._end: tuple[object, CallError | None] | None = None
        self._waiting: list[CallEvent] = []

    @property
    def is_over(self) -> bool:
        """Whether the result is available, so that :meth:`receive` does not wait."""
        return self._end is not None

    def receive(self) -> CallEvent:
        """An event that is triggered with the result of the call, at once if the call has ended."""
        answer = CallEvent(self._endpoint.sim)
        if self._end is None:
            self._waiting.append(answer)
        else:
            _notify(answer, *self._end)
        return answer

    def on_reply(self, reply: object) -> None:
        """Complete the future with the reply and wake all waiters."""
        self._complete(reply, None)

    def on_error(self, error: CallError) -> None:
        """Complete the future with the error and wake all waiters."""
        self._complete(None, error)

    def _complete(self, reply: object, error: CallError | None) -> None:
        self._end = (reply, error)
        waiting, self._waiting = self._waiting, []
        for answer in waiting:
            _notify(answer, reply, error)


def _notify(answer: CallEvent, reply: object, error: CallError | None) -> None:
    if error is None:
        answer.arrived(reply)
    else:
        answer.failed(error)

"""The calls that an elected server has accepted in its term and has not answered."""

from collections import deque

from feitian_sim.kuafu import IncomingCall


class PendingCalls:
    """Fails the unanswered calls at the end of a term.

    Otherwise, if the same process were elected again, its clients would see no change of address and would keep waiting.
    A handler that answers later must check :attr:`~feitian_sim.kuafu.IncomingCall.answered` first.
    """

    def __init__(self) -> None:
        # From the oldest call that is not answered.
        self._calls: deque[IncomingCall] = deque()

    def add(self, call: IncomingCall) -> None:
        """Track a call until it is answered."""
        while self._calls and self._calls[0].answered:
            self._calls.popleft()
        self._calls.append(call)

    def fail_all(self, text: str) -> None:
        """Answer each unanswered call with the error ``text``."""
        calls = self._calls
        self._calls = deque()
        for call in calls:
            if not call.answered:
                call.fail(text)

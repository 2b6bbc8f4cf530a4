"""Hands what a user's process receives to its code, in the order of arrival.

Messages often arrive in one instant: after a lost one has been repaired, after a pause, or when ``start`` returns. SimPy
starts a handler before it resumes a process that waits for a reply, and each ``gather``, ``any_of`` or nested process
adds a step. So whatever follows a reply is held until those steps have run, which takes no simulated time.
"""

from collections import deque
from collections.abc import Callable

from feitian_sim.kernel import LATE, Owner, Simulation


class Mailbox:
    """The calls, one-way messages and replies of one incarnation that its code has not seen yet."""

    def __init__(self, sim: Simulation, owner: Owner, *, is_open: bool) -> None:
        self._sim = sim
        self._owner = owner
        self._is_open = is_open
        self._held: deque[tuple[Callable[[], object], bool]] = deque()

    def put(self, deliver: Callable[[], object], *, is_reply: bool = False) -> None:
        """Call ``deliver()`` once the code has seen all earlier messages. It must only schedule that code."""
        if self._is_open:
            self._deliver(deliver, is_reply)
        else:
            self._held.append((self._sim.wrap_continuation(deliver), is_reply))

    def open(self) -> None:
        """Deliver the messages that are held, and later ones as they arrive."""
        if self._owner.paused:
            # The process that waits for the last reply may not have run yet.
            self._owner.run(self._open_later)
            return
        self._is_open = self._owner.alive
        while self._is_open and self._held:
            self._deliver(*self._held.popleft())

    def _deliver(self, deliver: Callable[[], object], is_reply: bool) -> None:
        deliver()
        if is_reply:
            self._is_open = False
            self._open_later()

    def _open_later(self) -> None:
        self._sim.call_with_priority(LATE, 0, self.open)

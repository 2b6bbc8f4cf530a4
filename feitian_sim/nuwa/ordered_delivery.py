"""Ordered delivery: a client gets a server's notices in order, and each answer after the notices sent before it.

A server counts the notices that it sends to a client, and each answer states how many there were before it. So a client
is notified of a change before it sees the effects of the change, even if an answer overtakes a notice. It also detects
lost notices: a connection that is reset loses them silently. If an answer has waited too long for a notice, the client
must connect to another server, which reports again what the client has not seen.
"""

from collections.abc import Callable

from feitian_sim.kernel import Owner, Timer
from feitian_sim.nuwa.messages import Fired

Say = Callable[[], object]


class OrderedDelivery:
    """Orders the watch notifications and answers that one client receives from its server.

    ``timeout_ns``: how long an answer may wait for a notification before ``on_missing()`` is called.
    """

    def __init__(self, owner: Owner, timeout_ns: int, notify: Callable[[Fired], object], on_missing: Say) -> None:
        self._owner = owner
        self._timeout_ns = timeout_ns
        self._emit = notify
        self._on_missing = on_missing
        #: Notices received from the first on, without a gap.
        self.received = 0
        self._early: dict[int, Fired] = {}
        # Answers that wait: the number of notices due before each, its callback, and the callback if it is dropped.
        self._held: list[tuple[int, Say, Say]] = []
        self._missing: Timer | None = None
        self._is_released = False

    def restart(self) -> None:
        """Reset the state for a new server, which restarts the notification count and reports missed changes.

        Waiting answers are dropped and requested again, because they would otherwise overtake their notifications.
        """
        self.received = 0
        self._early.clear()
        held, self._held = self._held, []
        self._cancel_timer()
        for _, _, dropped in held:
            dropped()

    def release(self) -> None:
        """Deliver waiting and later answers at once: the session is over and no more notifications will arrive."""
        self._is_released = True
        held, self._held = self._held, []
        self._cancel_timer()
        for _, say, _ in held:
            say()

    def call_after(self, notices: int, say: Say, dropped: Say) -> None:
        """Call ``say()`` once ``notices`` notifications have arrived or the session is over.

        ``dropped()`` is called instead if the client switches servers first.
        """
        if notices <= self.received or self._is_released:
            say()
            return
        self._held.append((notices, say, dropped))
        if self._missing is None:
            self._missing = self._owner.start_timer(self._timeout_ns, self._give_up)

    def take(self, fired: Fired) -> None:
        """Buffer a notification, then deliver all that are now in order, with the answers that waited for them."""
        self._early[fired.order] = fired
        while self.received + 1 in self._early:
            self.received += 1
            self._emit(self._early.pop(self.received))
            late = [say for notices, say, _ in self._held if notices <= self.received]
            self._held = [entry for entry in self._held if entry[0] > self.received]
            if not self._held:
                self._cancel_timer()
            for say in late:
                say()

    def _cancel_timer(self) -> None:
        if self._missing is not None:
            self._missing.cancel()
            self._missing = None

    def _give_up(self) -> None:
        self._missing = None
        self._on_missing()

"""Credits: how many bytes one end of a connection may have in transit to, or unanswered by, one process at the other end.

Each method of a called process has its own account on each connection. So a slow process blocks only its own callers,
and requests that are held cannot keep out those of another method, for which they may be waiting (:mod:`.inbox`).
Requests that wait for others of the same method name a ``channel``, which has an account to itself. Bulk messages have a
second account, so that they do not block small ones. Messages without credit wait in the account's fair queue.

At every instant the credits in use are either in transit or held at the other end: ``used = transit + held``. A message
larger than the whole window is sent alone, and the account is overdrawn until the answer. Credits are never clamped:
otherwise credits would be returned that were never taken.
"""

from collections.abc import Hashable
from typing import Any

from feitian_sim.kuafu.call import Request
from feitian_sim.kuafu.fair_queue import FairQueue

#: The address, the message class, the channel, and whether the messages are bulk. A plain tuple: each request makes one.
AccountKey = tuple[str, type, Hashable, bool]


def get_account_key(request: Request, bulk: bool) -> AccountKey:
    """Return the key of the account for small or for bulk requests like this one."""
    return request.address, type(request.message), getattr(request.message, "channel", ""), bulk


class Credits:
    """Flow-control account: the bytes in use out of a window, and the messages waiting for credit."""

    __slots__ = ("answered_ns", "held", "returned", "transit", "used", "waiting", "waiting_since_ns", "window")

    def __init__(self, window: int) -> None:
        self.window = window
        #: Taken and not returned.
        self.used = 0
        #: Part of ``used``: in transit.
        self.transit = 0
        #: Part of ``used``: at the other end, not answered yet.
        self.held = 0
        #: Total returned since the start.
        self.returned = 0
        #: When the last answer arrived.
        self.answered_ns = 0
        self.waiting: FairQueue | None = None
        #: The time up to which the wait of those messages is metered.
        self.waiting_since_ns: int | None = None

    def wait(self, flow: Hashable, size_bytes: int, envelope: Any, quantum_bytes: int) -> None:
        """Queue an envelope until there is credit. ``flow`` identifies the sender for fair queueing."""
        if self.waiting is None:
            self.waiting = FairQueue(quantum_bytes)
        self.waiting.push(flow, size_bytes, envelope)

    def take(self, size_bytes: int) -> bool:
        """Take credits for a message that leaves now. Returns False if the message must wait."""
        used = self.used
        if used and used + size_bytes > self.window:
            return False
        self.used = used + size_bytes
        self.transit += size_bytes
        return True

    def on_arrival(self, size_bytes: int) -> None:
        """Move the credits of a request that has arrived from ``transit`` to ``held``."""
        self.transit -= size_bytes
        self.held += size_bytes

    def on_answer(self, size_bytes: int) -> None:
        """Release the credits of a request that has been answered."""
        self.held -= size_bytes
        self.used -= size_bytes
        self.returned += size_bytes

    def on_consumed(self, size_bytes: int) -> None:
        """Release the credits of a message that has arrived and needs no answer."""
        self.transit -= size_bytes
        self.used -= size_bytes
        self.returned += size_bytes

    def check(self) -> None:
        """Raise AssertionError when the account does not balance."""
        assert self.transit >= 0, f"{self.transit} bytes in transit"
        assert self.held >= 0, f"{self.held} bytes held"
        assert self.used == self.transit + self.held, f"used {self.used}, transit {self.transit}, held {self.held}"

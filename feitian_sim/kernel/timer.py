"""Timers: pending callbacks that can be cancelled.

Most callbacks of a simulation are never cancelled: ``call_later`` returns nothing, and its entry in the queue is a bare
tuple, the cheapest object that Python can make. A deadline is nearly always cancelled: ``timer`` returns a
:class:`Timer`, which is in the queue's entry.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from feitian_sim.kernel.owner import Owner


class Timer:
    """One pending callback; it is cancelled when its owner dies.

    A cancelled timer calls nothing, but stays in the event queue until it is due or the queue purges cancelled entries.
    """

    __slots__ = ("args", "callback", "owner")

    def __init__(self, callback: Callable[..., object] | None, args: tuple[Any, ...], owner: Owner | None) -> None:
        self.callback = callback
        self.args = args
        self.owner = owner

    @property
    def active(self) -> bool:
        """Whether the timer is pending: it has not fired or been cancelled, and its owner is alive."""
        return self.callback is not None and (self.owner is None or self.owner.alive)

    def call(self) -> None:
        """Call the callback now; the simulation does this when the time has come."""
        owner = self.owner
        if owner is not None and owner.deferred is not None:
            owner.deferred.append((self._call_late, ()))
            return
        callback, args = self.callback, self.args
        assert callback is not None
        self.callback = None
        self.args = ()
        callback(*args)

    def _call_late(self) -> None:
        """Run the deferred callback after the owner has resumed, unless the timer was cancelled meanwhile."""
        if self.active:
            self.call()

    def cancel(self) -> None:
        """Cancel the callback. Cancelling twice, or after the call, does no harm."""
        self.callback = None
        self.args = ()

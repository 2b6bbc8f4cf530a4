"""Loss recovery for one direction of a connection, as in TCP.

A message that arrives after a loss is acknowledged selectively, and the sender repeats everything lost so far when that
acknowledgement arrives: one round trip later in all (RFC 2018; RFC 8985). Otherwise one timer repeats the oldest loss,
and doubles its pause each time (RFC 6298). Acknowledgements that reveal no loss are not simulated.
"""

from collections import deque
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from feitian_sim.kernel import Timer
from feitian_sim.kuafu.call import Envelope
from feitian_sim.kuafu.messages import RESET_BYTES

if TYPE_CHECKING:
    from feitian_sim.kuafu.connection import ConnectionEnd
    from feitian_sim.kuafu.rpc import Kuafu


class LossRecovery:
    """The lost messages of one connection end, and its retransmission timer."""

    __slots__ = ("_end", "_kuafu", "_loss_count", "_lost", "_timeout_count", "_timer")

    def __init__(self, kuafu: Kuafu, end: ConnectionEnd) -> None:
        self._kuafu = kuafu
        self._end = end
        # In the order of the losses: the number of each, and the call that repeats its message.
        self._lost: deque[tuple[int, Callable[[], object]]] = deque()
        self._loss_count = 0
        # How often the timer has fired since the other end was last heard.
        self._timeout_count = 0
        self._timer: Timer | None = None

    def add_loss(self, envelope: Envelope) -> None:
        """Record a message that would have arrived now."""
        self._loss_count += 1
        self._lost.append((self._loss_count, self._kuafu.sim.mark_queued(partial(self._end.retransmit, envelope))))
        self._start_timer()

    def on_arrival(self) -> None:
        """Acknowledge a message that has reached the other end, if that reveals a loss."""
        if self._lost:
            end, args = self._end, (self._loss_count,)
            self._kuafu.messenger.carry_ack(end.peer, end.machine, RESET_BYTES, self._repair, args, self._on_ack_lost)
        else:
            self._timeout_count = 0

    def _repair(self, loss_count: int) -> None:
        """Repeat the messages that had been lost when an acknowledgement left."""
        self._timeout_count = 0
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        while self._lost and self._lost[0][0] <= loss_count:
            self._lost.popleft()[1]()
        self._start_timer()

    def _on_ack_lost(self, _loss_count: int) -> None:
        self._start_timer()

    def _start_timer(self) -> None:
        if self._lost and self._timer is None:
            self._timer = self._end.back_off(self._timeout_count, self._on_timeout)

    def _on_timeout(self) -> None:
        # The timer starts again when this message is lost, or when its acknowledgement is.
        self._timer = None
        self._timeout_count += 1
        self._lost.popleft()[1]()

"""Message trace: facts about the sending, delivery and loss of each message, for checkers; no model reads them."""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from feitian_sim.hardware.facts import MessageArrived, MessageLeft, MessageLost
from feitian_sim.kernel import Simulation

if TYPE_CHECKING:
    from feitian_sim.hardware.network.topology import Station

Callback = Callable[..., object]


class MessageTracer:
    """Traces every message: when it is sent, and whether it is delivered or lost."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._last = 0

    def follow(
        self, source: Station, target: Station, deliver: Callback, on_loss: Callback | None
    ) -> tuple[Callback, Callback | None]:
        """Wrap the callbacks so that each publishes its fact first. Copies made by faults are not traced."""
        self._last += 1
        number = self._last
        self._sim.emit(MessageLeft(number, source.name, target.name, on_loss is not None))
        lost = None if on_loss is None else partial(self._emit, MessageLost(number), on_loss)
        return partial(self._emit, MessageArrived(number), deliver), lost

    def _emit(self, outcome: MessageArrived | MessageLost, then: Callback, *args: Any) -> None:
        self._sim.emit(outcome)
        then(*args)

"""Operators' commands that drain a machine's process, and that return it to service."""

from collections.abc import Callable

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import Endpoint, IncomingCall
from feitian_sim.runtime.call_order import CallOrder
from feitian_sim.runtime.command_facts import CommandApplied, CommandIssued
from feitian_sim.runtime.fencing import Fence
from feitian_sim.runtime.retry import OnError, OnReply, send_until_answered

#: ``attempt(operator, machine, returns_to_service, epoch, on_reply, on_error)``: send the command once.
Attempt = Callable[[Endpoint, str, bool, int, OnReply, OnError], object]


class DrainCommands:
    """The :data:`~feitian_sim.runtime.cell_context.Vacate` of one role: retries each command until it is answered.

    A drain is answered only at its end, so a return cannot queue behind it. Instead each retry carries the operator's
    latest command for the machine, and therefore never undoes a later one.
    """

    def __init__(self, role: str, attempt: Attempt) -> None:
        self._role = role
        self._attempt = attempt
        # Whether the latest command of each operator for each machine is a return.
        self._is_latest_a_return: dict[tuple[Endpoint, str], bool] = {}
        self._drained: dict[tuple[Endpoint, str], None] = {}

    def __call__(
        self, operator: Endpoint, machine: str, returns_to_service: bool, done: Callable[[], object], epoch: int = 0
    ) -> None:
        """See :data:`~feitian_sim.runtime.cell_context.Vacate`."""
        key = operator, machine

        def attempt(on_reply: OnReply, on_error: OnError) -> None:
            self._attempt(operator, machine, self._is_latest_a_return[key], epoch, on_reply, on_error)

        def on_answer(_: object) -> None:
            if returns_to_service and self._is_latest_a_return[key]:
                self._drained.pop(key, None)
            done()

        self._is_latest_a_return[key] = returns_to_service
        self._drained[key] = None
        operator.sim.trace(CommandIssued, *_describe(self._role, machine, operator.address, returns_to_service))
        send_until_answered(operator.owner, attempt, SECOND, on_answer)

    @property
    def machines(self) -> list[str]:
        """The machines that an operator has started to drain and has not yet returned to service, for checkers."""
        return [machine for _, machine in self._drained]


class StaleDrainFilter:
    """The server's side of :class:`DrainCommands`: rejects an attempt that a later one has overtaken.

    The later one comes from the same operator, or from the one that was elected after it.
    """

    def __init__(self, role: str) -> None:
        self._role = role
        self._order = CallOrder()
        self._fence = Fence()

    def admit(self, call: IncomingCall, machine: str, epoch: int = 0) -> bool:
        """Return whether to apply the command in ``call``; otherwise fail the call.

        The message of the call must have the fields ``returns_to_service`` and ``epoch``.
        """
        if not (self._fence.admit_command(call) and self._order.admit(call, machine)):
            return False
        call.server.sim.trace(
            CommandApplied, *_describe(self._role, machine, call.sender, call.message.returns_to_service), epoch
        )
        return True


def _describe(role: str, machine: str, operator: str, returns_to_service: bool) -> tuple[str, str]:
    return f"{role} on {machine}, by {operator}", "return" if returns_to_service else "drain"

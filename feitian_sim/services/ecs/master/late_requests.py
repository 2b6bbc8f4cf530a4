"""Users' requests that arrive after a later one.

A request can reach the master, or leave its queue, long after its client has given up. It must not undo what the client
or its successor has asked for since: stop an instance that was started again, or create one that was deleted.
"""

from feitian_sim.kuafu import IncomingCall
from feitian_sim.runtime.call_order import CallOrder
from feitian_sim.services.ecs import messages as m


class LateRequestFilter:
    """Turns away the attempts that a later change has overtaken, during one term of the master."""

    def __init__(self) -> None:
        self._order = CallOrder()
        # By user: the highest epoch in its requests for instances.
        self._epochs: dict[str, int] = {}

    def admit(self, call: IncomingCall) -> bool:
        """Return whether to serve a call; otherwise fail it. A client that still waits for it sends it again."""
        message = call.message
        if isinstance(message, m.RunInstance) and message.epoch:
            if message.epoch < self._epochs.get(message.user, 0):
                call.fail("a later leader has requested an instance")
                return False
            self._epochs[message.user] = message.epoch
        subject = _name_subject(message)
        return not subject or self._order.admit(call, subject)


def _name_subject(message: object) -> str:
    """Return the id of the instance or disk that a request changes; empty if no other request can undo it."""
    match message:
        case m.ChangeInstance() | m.ResizeInstance() | m.MigrateInstance():
            return message.instance
        case m.RunInstance() if message.name:
            return f"i-{message.name}"
        case m.ChangeDisk():
            return message.disk
    return ""

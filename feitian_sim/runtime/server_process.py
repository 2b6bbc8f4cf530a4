"""A server process: one process of the platform on one machine, through all its restarts.

Each start gives it a new :class:`~feitian_sim.kernel.Owner`, an endpoint at the same port, and the credential of its
role. Message handlers are registered once and stay in effect across restarts. The ``on_start`` callbacks reinitialise the
server's in-memory state.
"""

from collections.abc import Callable
from typing import Any

from feitian_sim.hardware import Daemon, Disk, Machine
from feitian_sim.kernel import Owner, Timer
from feitian_sim.kuafu import Endpoint, Identities, IncomingCall, Kuafu, Need

Handler = Callable[[IncomingCall], object]


class ServerProcess:
    """One server process. Faults select it by ``role``; ``disk`` is the disk that holds its journal."""

    #: Of the current or last incarnation; set from the first start on.
    owner: Owner
    endpoint: Endpoint

    def __init__(
        self,
        kuafu: Kuafu,
        identities: Identities,
        machine: Machine,
        role: str,
        port: int,
        *,
        name: str = "",
        disk: Disk | None = None,
    ) -> None:
        self._kuafu = kuafu
        self._identities = identities
        self.machine = machine
        self._role = role
        self._port = port
        self.address = f"tcp://{machine.name}:{port}"
        self._served: list[tuple[type, Handler, Need, bool]] = []
        #: Called at each start, in order, when the endpoint is open.
        self.on_start: list[Callable[[], object]] = []
        #: Called at each death, in order, before the endpoint closes.
        self.on_death: list[Callable[[], object]] = []
        self.daemon = Daemon(machine, name or f"{role}@{machine.name}", role, self._boot, disk=disk)

    def serve(self, message_class: type, handler: Handler, need: Need, *, once: bool = False) -> None:
        """Register ``handler(call)`` for permitted ``message_class`` requests, in every incarnation.

        With ``once``, requests are deduplicated: a request repeated under the same id is answered again, but not executed
        again.
        """
        self._served.append((message_class, handler, need, once))

    def _boot(self, owner: Owner) -> None:
        self.owner = owner
        for callback in self.on_death:
            owner.on_death(callback)
        credential = self._identities.issue_for_module(self._role, self.machine.name)
        self.endpoint = self._kuafu.open_endpoint(owner, self.machine, self._port, credential)
        for message_class, handler, need, once in self._served:
            self.endpoint.serve(message_class, handler, need, once=once)
        for callback in self.on_start:
            callback()

    @property
    def alive(self) -> bool:
        """Whether the process runs."""
        return self.daemon.alive

    @property
    def is_paused(self) -> bool:
        """Whether the process is paused."""
        return self.daemon.paused

    def call_later(self, delay_ns: int, callback: Callable[..., object], *args: Any) -> Timer:
        """A timer that is cancelled when the process dies."""
        return self.owner.start_timer(delay_ns, callback, *args)

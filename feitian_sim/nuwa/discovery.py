"""Service discovery: servers register under a service's name; clients read the list and are notified of changes (N7, N8).

``nuwa://cell/service`` is the directory ``/service/<name>/``. A server registers with an ephemeral file that holds its
address, so a dead server leaves the list with its session. The processes of a machine share one :class:`Resolver`: it
reads the list once, watches it, and reports each change to them.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Protocol

from feitian_sim.kernel import Owner
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.results import Answer

SERVICES = "/service/"

Listener = Callable[[tuple[str, ...]], object]


def format_service_directory(service: str) -> str:
    """The directory in which the servers of a service register."""
    return f"{SERVICES}{service}/"


class NamedService(Protocol):
    """The simulator's ground-truth view of a named service."""

    #: How long a dead server stays registered.
    session_ns: int

    def list_candidates(self) -> Sequence[str]:
        """Return the machines on which the service has live processes."""
        ...

    def list_absent(self) -> Sequence[str]:
        """Return the machines whose live processes do not take part in the service's leader election."""
        ...

    def list_addresses(self) -> Sequence[str]:
        """The addresses to which its name should resolve."""
        ...


class Registration:
    """One server's registration, which lasts as long as its session.

    One write is in flight at a time: otherwise a retried withdrawal could delete a later registration.
    """

    def __init__(self, client: NuwaClient, service: str, name: str, address: str) -> None:
        self._client = client
        self._path = format_service_directory(service) + name
        self._address = address
        self._is_wanted = False
        self._is_writing = False
        # Whether another write must follow the one in flight.
        self._is_outdated = False
        self._is_preloaded = False

    def preload(self) -> None:
        """Start with an entry that was made before time 0. Replacing it would notify clients that the server has left."""
        self._is_preloaded = True

    def register(self) -> None:
        """Register the server. An entry of the same name from an earlier session is replaced."""
        self._is_wanted = True
        if not self._is_preloaded:
            self._write()
        self._is_preloaded = False

    def withdraw(self) -> None:
        """Remove the registration."""
        self._is_wanted = False
        self._is_preloaded = False
        self._write()

    def _write(self) -> None:
        self._is_outdated = self._is_writing
        if self._is_writing:
            return
        self._is_writing = True
        if self._is_wanted:
            self._client.create(self._path, self._address.encode(), self._on_write_answer, ephemeral=True)
        else:
            self._client.delete(self._path, self._on_write_answer)

    def _on_write_answer(self, answer: Answer) -> None:
        if answer.error == "exists":
            self._is_outdated = True
            self._client.delete(self._path, self._on_write_answer)
            return
        self._is_writing = False
        if self._is_outdated:
            self._write()


@dataclass
class Followed:
    """A watched service: its known addresses and the local listeners to notify of changes."""

    addresses: tuple[str, ...] = ()
    known: bool = False
    listeners: list[Listener] = field(default_factory=list)
    #: Of the newest list that was read in the present session.
    zxid: int = 0


class Resolver:
    """Resolves service names for all processes of a machine, using one session and one watch per service.

    The resolver outlives sessions: it keeps the last known addresses until a new session (:meth:`use`) reads the list
    again.
    """

    def __init__(
        self,
        client: NuwaClient | None = None,
        cell: str = "cell",
        learned: Callable[[str, tuple[str, ...]], object] | None = None,
    ) -> None:
        self._client = client
        #: Called with every change, before the processes that follow the service.
        self._learned = learned
        #: The cell whose service names are resolved.
        self.cell = cell
        self._services: dict[str, Followed] = {}

    @property
    def followed(self) -> dict[str, tuple[str, ...]]:
        """The known addresses of each service that processes of the machine use."""
        return {service: entry.addresses for service, entry in self._services.items()}

    def use(self, client: NuwaClient) -> None:
        """Switch to the open session of ``client`` and reread the addresses of all watched services."""
        self._client = client
        for service, followed in self._services.items():
            followed.zxid = 0
            self.check(service)

    def follow(self, service: str, reported: Listener, owner: Owner | None = None) -> None:
        """Call ``reported(addresses)`` now, if the addresses are known, and at each change.

        The addresses are in order of the servers' names. ``owner``: the process that listens, until it dies.
        """
        followed = self._services.get(service)
        if followed is None:
            followed = self._services[service] = Followed()
            followed.listeners.append(reported)
            self.check(service)
        else:
            followed.listeners.append(reported)
        if owner is not None:
            owner.on_death(partial(followed.listeners.remove, reported))
        if followed.known:
            reported(followed.addresses)

    def start(self, client: NuwaClient) -> None:
        """Start with a session opened before time 0."""
        self._client = client

    def preload(self, service: str, addresses: tuple[str, ...]) -> None:
        """Start with addresses that have been known and watched since before time 0."""
        if service not in self._services and self._client is not None:
            self._services[service] = Followed(addresses, True)
            self._client.preload_watch(format_service_directory(service), "names", lambda _: self.check(service))

    def check(self, service: str) -> None:
        """Read a service's server list and watch it for changes."""
        client = self._client
        if client is None or client.is_over:
            return
        client.read(
            "values",
            format_service_directory(service),
            lambda answer: self._read(service, answer),
            watch=lambda _: self.check(service),
        )

    def _read(self, service: str, answer: Answer) -> None:
        if not answer.ok and answer.error != "no-node":
            return
        addresses = tuple(value.decode() for _, value in answer.value) if answer.ok else ()
        followed = self._services[service]
        # A watch can fire before the answer of the read that set it arrives, and the next read can overtake that answer.
        if answer.zxid < followed.zxid:
            return
        followed.zxid = answer.zxid
        if followed.known and addresses == followed.addresses:
            return
        followed.addresses, followed.known = addresses, True
        if self._learned is not None:
            self._learned(service, addresses)
        for reported in list(followed.listeners):
            reported(addresses)

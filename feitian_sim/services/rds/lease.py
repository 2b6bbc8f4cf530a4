"""The primary's lease in Nuwa, and the in-sync set: the database servers that have all committed transactions.

The lease is won in a leader election, and carries a fencing token. A server outside the set may be missing commits, and
must not become primary. The set is updated by compare-and-swap on its version, so a deposed primary cannot change it.
"""

import json
from collections.abc import Callable, Iterator

from feitian_sim.nuwa.discovery import Resolver, format_service_directory
from feitian_sim.nuwa.election import Candidate
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile
from feitian_sim.services.ecs.guest_process import Incarnation
from feitian_sim.services.rds.boot_registration import BootRegistration


def format_primary_service(database: str) -> str:
    """Return the service name under which the primary is registered, ``nuwa://cell/rds/<database>``."""
    return f"rds/{database}"


def format_replicas_service(database: str) -> str:
    """Return the service name under which the database's read replicas are registered."""
    return f"rds/{database}.replicas"


class PrimaryLease:
    """One database server's participation in the primary election. It keeps a Nuwa session while its process runs.

    ``on_elected(epoch)`` and ``on_deposed()`` are called when the server wins or loses the lease. ``on_primary(address)``
    is called when the primary changes, with an empty address if there is none.
    """

    def __init__(
        self,
        instance: Incarnation,
        database: str,
        member: str,
        address: str,
        session_ns: int,
        *,
        is_replica: bool,
        on_elected: Callable[[int], object],
        on_deposed: Callable[[], object],
        on_primary: Callable[[str], object],
    ) -> None:
        self._instance = instance
        self._database = database
        self._member = member
        self._address = address
        self._session_ns = session_ns
        self._is_replica = is_replica
        self._on_elected = on_elected
        self._on_deposed = on_deposed
        self._root = f"/rds/{database}/"
        self._resolver = Resolver()
        self._wants = False
        self._is_open = False
        self._sessions = 0
        self._join()
        self._resolver.follow(
            format_primary_service(database), lambda addresses: on_primary(addresses[0] if addresses else "")
        )

    def _join(self) -> None:
        """Open a Nuwa session, and reopen it whenever it ends."""
        instance = self._instance
        self._sessions += 1
        self._is_open = False
        name = f"rds/{self._member}#{instance.label}.{self._sessions}"
        self._client = client = instance.create_nuwa_client(name, self._session_ns)
        self._candidate = Candidate(
            instance.sim, instance.owner, client, f"{self._root}primary/", self._on_elected, self._on_deposed
        )
        self._members = VersionedFile(client, f"{self._root}members")
        service = format_replicas_service(self._database) if self._is_replica else format_primary_service(self._database)
        self._registration = BootRegistration(client, service, self._member, instance.vm.boot, self._address)
        client.on_session_end.append(lambda: self._join() if instance.owner.alive else None)
        client.open(lambda: self._make(iter(self._list_directories())))

    def _list_directories(self) -> tuple[str, ...]:
        services = (format_primary_service(self._database), format_replicas_service(self._database))
        return (
            "/rds/",
            self._root,
            f"{self._root}primary/",
            format_service_directory("rds"),
            *map(format_service_directory, services),
        )

    def _make(self, directories: Iterator[str]) -> None:
        """Create the missing Nuwa directories, then join the election or register as a read replica."""
        path = next(directories, "")
        if path:
            self._client.create(path, b"", lambda _: self._make(directories))
            return
        self._is_open = True
        self._resolver.use(self._client)
        if self._wants:
            self._take_part()

    def join_election(self) -> None:
        """From now on campaign as a candidate, or register as a replica that clients can find."""
        self._wants = True
        if self._is_open:
            self._take_part()

    def _take_part(self) -> None:
        if self._is_replica:
            self._registration.register()
        else:
            self._candidate.join_election()

    def resign(self) -> None:
        """Give up the lease, or the candidacy."""
        self._wants = False
        self._candidate.resign()

    @property
    def holds(self) -> bool:
        """Whether this server holds a valid primary lease, so that no other server can be primary.

        The clock is checked too: a paused process runs its overdue callbacks before it learns that the lease has expired.
        """
        client = self._client
        return self._candidate.holds and client.lease_until_ns > client.machine.clock.monotonic_ns

    def announce(self) -> None:
        """Register this address as the primary in service discovery."""
        self._registration.register()

    def withdraw(self) -> None:
        """Remove this address from service discovery."""
        self._registration.withdraw()

    # The in-sync set

    def read_members(self, done: Callable[[tuple[str, ...] | None, bool], object]) -> None:
        """Read the in-sync set and call ``done(members, ok)``. ``members`` is None for a new database."""

        def on_read(answer: Answer) -> None:
            members = tuple(json.loads(answer.value)["in_sync"]) if answer.ok else None
            done(members, answer.error in ("", "no-node"))

        self._members.read(on_read)

    def write_members(self, epoch: int, members: tuple[str, ...], done: Callable[[bool], object]) -> None:
        """Replace the in-sync set, unless another primary has done so."""
        content = json.dumps({"epoch": epoch, "in_sync": members}).encode()
        self._members.write(content, lambda answer: done(answer.ok))

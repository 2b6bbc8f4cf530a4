"""A service's lock and table in Nuwa: the lock holder reads the table and updates it by compare-and-set.

A ServiceMaster whose session has expired, or whose write finds another version, has been replaced or must assume so. It
stops all work, closes its session and exits. A new process starts, so unanswered requests to Nuwa need no follow-up.

Each file in the lock's directory contains the attempt number of its ServiceMaster. The holder of the lock ends when a
later attempt waits for the lock: the FuxiMaster has replaced the holder, but may have no Tubo through which to stop it.
One persistent file in that directory names the last holder, so that a new FuxiMaster knows who has lost the lock.
"""

from collections.abc import Callable

from feitian_sim.fuxi.service.table import Table, decode_table
from feitian_sim.kernel import Owner, Simulation, noop
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.lock import Lock
from feitian_sim.nuwa.messages import Fired
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile

FOLDER = "/fuxi/services/"
#: The name of the file with the last holder's attempt. It sorts before the candidates' files, so the lock ignores it.
_LAST_HOLDER = "attempt"


def format_table_path(app: str) -> str:
    """The path of a service's table."""
    return f"{FOLDER}{app}/table"


def lock_folder(app: str) -> str:
    """The directory of a service's lock."""
    return f"{FOLDER}{app}/master/"


def format_session_name(app: str, attempt: int) -> str:
    """The name of a ServiceMaster as a client of Nuwa and Pangu."""
    return f"fuxi.service.{app}.{attempt}"


def parse_last_holder(answer: Answer) -> int:
    """Return the last attempt that has held a service's lock, or 0, from a ``values`` read of the lock's directory."""
    return next((int(value) for name, value in answer.value if name == _LAST_HOLDER), 0)


def parse_attempts(answer: Answer) -> list[int]:
    """Return the attempts that hold a service's lock or wait for it, from a ``values`` read of the lock's directory."""
    return [int(value) for name, value in answer.value if name != _LAST_HOLDER]


class TableFile:
    """Accesses a service's lock and partition table in Nuwa, for one incarnation of its master.

    ``replaced()`` is called when this incarnation must stop acting as master. A failed read is retried after
    ``retry_ns``.
    """

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        app: str,
        attempt: int,
        client: NuwaClient,
        replaced: Callable[[], object],
        retry_ns: int,
    ) -> None:
        self._owner = owner
        self._app = app
        self._attempt = attempt
        self._client = client
        self._clock = client.machine.clock
        self._replaced = replaced
        self._retry_ns = retry_ns
        self._folders = ("/fuxi/", FOLDER, f"{FOLDER}{app}/", lock_folder(app))
        self._lock = Lock(
            sim, owner, client, lock_folder(app), self._on_lock_acquired, replaced, value=str(attempt).encode()
        )
        self._then: Callable[[], object] = replaced
        self._file = VersionedFile(client, format_table_path(app))
        client.on_session_end.append(replaced)

    @property
    def is_certain(self) -> bool:
        """Whether this master holds the lock under an unexpired lease, so that no other process can hold it."""
        return self._lock.token > 0 and self._clock.monotonic_ns < self._client.lease_until_ns

    def acquire(self, then: Callable[[], object]) -> None:
        """Wait for the lock, then call ``then``."""
        self._then = then
        self._client.open(lambda: self._make_folder(0))

    def _make_folder(self, number: int) -> None:
        if number == len(self._folders):
            self._lock.acquire()
        else:
            self._client.create(self._folders[number], b"", lambda _: self._make_folder(number + 1))

    def _on_lock_acquired(self, _: int) -> None:
        self._record_holder()
        self._watch_successors()
        self._then()

    def _record_holder(self) -> None:
        path = lock_folder(self._app) + _LAST_HOLDER
        value = str(self._attempt).encode()

        def on_created(answer: Answer) -> None:
            if answer.error == "exists":
                self._client.put(path, value, noop)

        self._client.create(path, value, on_created)

    def _watch_successors(self, _: Fired | None = None) -> None:
        self._client.read("values", lock_folder(self._app), self._check_successors, watch=self._watch_successors)

    def _check_successors(self, answer: Answer) -> None:
        if answer.ok and any(attempt > self._attempt for attempt in parse_attempts(answer)):
            self._replaced()

    def read(self, then: Callable[[Table | None], object]) -> None:
        """Read the table, then pass it to ``then``; None: there is none yet."""

        def on_answer(answer: Answer) -> None:
            if answer.ok:
                then(decode_table(answer.value))
            elif answer.error == "no-node":
                then(None)
            else:
                self._owner.call_later(self._retry_ns, self.read, then)

        self._file.read(on_answer)

    def write(self, table: Table, then: Callable[[], object]) -> None:
        """Write the table to Nuwa, then call ``then``; call ``replaced`` instead if another master has written it."""
        self._file.write(table.encode(), lambda answer: then() if answer.ok else self._replaced())

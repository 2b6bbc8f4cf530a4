"""A job's snapshot in Nuwa: a new JobMaster reads it, claims it, and updates it by compare-and-set.

A JobMaster that finds another version has been replaced, and stops. After losing its Nuwa session it does not know
whether the last write was applied, so it reads the file to check. When the end of the job is durable in Nuwa, the
FuxiMaster deletes the file.
"""

from collections.abc import Callable

from feitian_sim.fuxi.job.snapshot import Snapshot, decode_snapshot
from feitian_sim.fuxi.ports import ENDED, SNAPSHOTS
from feitian_sim.kernel import Owner
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile

FOLDERS = ("/fuxi/", SNAPSHOTS)
#: Errors meaning that the file has changed since its version was read.
_MOVED = ("exists", "bad-version", "no-node")


class SnapshotFile:
    """A job's snapshot file in Nuwa, as accessed by one JobMaster incarnation.

    ``client(number)`` creates the client for session ``number``. Failed Nuwa operations are retried after ``retry_ns``.
    """

    def __init__(
        self,
        owner: Owner,
        app: str,
        attempt: int,
        client: Callable[[int], NuwaClient],
        replaced: Callable[[], object],
        retry_ns: int,
    ) -> None:
        self._owner = owner
        self.path = f"{FOLDERS[-1]}{app}"
        self._app = app
        self._attempt = attempt
        self._make = client
        self._replaced = replaced
        self._retry_ns = retry_ns
        self._sessions = 0
        self._client: NuwaClient | None = None
        self.writes = 0

    def open(self, then: Callable[[], object]) -> None:
        """Open a session, then call ``then``."""
        self._sessions += 1
        self._client = client = self._make(self._sessions)
        self._file = VersionedFile(client, self.path)
        client.open(then)

    def claim(self, then: Callable[[Snapshot | None], object]) -> None:
        """Take over the file and fence earlier JobMasters. Calls ``then`` with their snapshot, or None."""

        def on_read(before: Snapshot | None) -> None:
            tasks = before.tasks if before is not None else ()
            claimed = Snapshot(self._attempt, before.number if before is not None else 0, tasks)

            def on_written(answer: Answer) -> None:
                if answer.ok and tasks:
                    then(before)
                elif answer.ok:
                    # The snapshot may be missing because the job has ended.
                    self.confirm_running(lambda: then(None))
                elif answer.error == "no-parent":
                    self._make_folders(lambda: self.claim(then))
                elif answer.error in _MOVED:
                    # The previous attempt has written meanwhile: its write counts.
                    self.claim(then)
                else:
                    self._retry(answer, lambda: self.claim(then))

            self._file.write(claimed.encode(), on_written)

        self._read(on_read)

    def _read(self, then: Callable[[Snapshot | None], object]) -> None:
        """Read the stored snapshot; if a newer JobMaster wrote it, report that this one has been replaced."""

        def on_answer(answer: Answer) -> None:
            if answer.error == "no-node":
                then(None)
            elif not answer.ok:
                self._retry(answer, lambda: self._read(then))
            else:
                snapshot = decode_snapshot(answer.value)
                if snapshot.attempt > self._attempt:
                    self._replaced()
                else:
                    then(snapshot)

        self._file.read(on_answer)

    def write(self, snapshot: Snapshot, then: Callable[[], object]) -> None:
        """Make a snapshot durable, then call ``then``, unless this JobMaster has been replaced."""

        def on_written(answer: Answer) -> None:
            if answer.ok:
                self.writes += 1
                then()
            elif answer.error == "no-parent":
                self._make_folders(lambda: self.write(snapshot, then))
            elif answer.error in _MOVED:
                self._check(snapshot, then)
            else:
                self._retry(answer, lambda: self._check(snapshot, then))

        self._file.write(snapshot.encode(), on_written)

    def _check(self, snapshot: Snapshot, then: Callable[[], object]) -> None:
        """Check whether a write with an unknown outcome was applied, and repeat it if not."""

        def on_read(there: Snapshot | None) -> None:
            if there is not None and there.attempt == self._attempt and there.number == snapshot.number:
                self.writes += 1
                then()
            else:
                # The stored snapshot is an older one of this attempt: since the claim only later attempts could have
                # written.
                self.write(snapshot, then)

        self._read(on_read)

    def confirm_running(self, then: Callable[[], object]) -> None:
        """Call ``then`` unless the end of the job is recorded in Nuwa; if it is, this JobMaster stops."""
        assert self._client is not None, "no session was opened"

        def on_answer(answer: Answer) -> None:
            if answer.ok:
                self._replaced()
            elif answer.error == "no-node":
                then()
            else:
                self._retry(answer, lambda: self.confirm_running(then))

        self._client.read("get", ENDED + self._app, on_answer, fresh=True)

    def _retry(self, answer: Answer, step: Callable[[], object]) -> None:
        """Retry a step, in a new session if this one has expired."""
        if answer.error == "session-expired":
            self._owner.call_later(self._retry_ns, self.open, step)
        else:
            self._owner.call_later(self._retry_ns, step)

    def _make_folders(self, then: Callable[[], object]) -> None:
        assert self._client is not None, "no session was opened"
        client = self._client

        def make_folder(number: int) -> None:
            if number == len(FOLDERS):
                then()
            else:
                client.create(FOLDERS[number], b"", lambda _: make_folder(number + 1))

        make_folder(0)

    def close(self) -> None:
        """Close the session."""
        if self._client is not None:
            self._client.close()

"""Intent log: a table of entries about servers' unfinished work, so that others finish it after a crash.

A file has an entry while it is being written (until the index references it), and while it is being deleted (from before
the index drops it). An upload has an entry until it is completed or aborted. The :mod:`.collector` handles overdue
entries.
"""

from collections.abc import Callable, Generator, Iterable, Sequence
from contextlib import suppress
from typing import Any

from feitian_sim.kernel import Owner, SimulatedError, Simulation, Steps
from feitian_sim.services.oss.config import SpaceConfig
from feitian_sim.services.oss.index import UNFINISHED, Index
from feitian_sim.services.oss.names import RowKey
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition
from feitian_sim.services.ots.row_requests import RowWrite
from feitian_sim.services.ots.schema import MAX_ROWS_WRITTEN

#: The key in notes that are about no single object.
NO_OBJECT: RowKey = (b"", b"")


class IntentLog:
    """One OSS server process's access to the intent log. Background work runs under ``owner``."""

    def __init__(self, sim: Simulation, owner: Owner, index: Index, config: SpaceConfig) -> None:
        self._sim = sim
        self._owner = owner
        self._tables = index.tables
        self._config = config
        # When the notes that it has written are due.
        self._due_ns: dict[str, int] = {}

    def write(self, what: str, key: RowKey, upload: str = "", *, within_ns: int | None = None) -> Steps:
        """Write an intent entry for ``what``, such as a file or an upload, with the ``key`` of its object."""
        due_ns = self._sim.now + (within_ns or self._config.collect_after)
        yield from self._tables.put(UNFINISHED, (what,), _build_row(key, upload, due_ns))
        self._due_ns[what] = due_ns

    def write_many(self, names: Sequence[str], key: RowKey) -> Steps:
        """Write intent entries for files that the index may be about to stop referencing."""
        row = _build_row(key, "", self._sim.now + self._config.collect_after)
        writes = [RowWrite("put", (what,), row) for what in names]
        for first in range(0, len(writes), MAX_ROWS_WRITTEN):
            for code in (yield from self._tables.write_batch(UNFINISHED, writes[first : first + MAX_ROWS_WRITTEN])):
                if code:
                    raise OtsError(code, "files to delete could not be noted")

    def claim(self, what: str) -> Generator[Any, Any, bool]:
        """Write an intent entry for ``what`` unless one exists, and return whether it was written."""
        row = _build_row(NO_OBJECT, "", self._sim.now + self._config.collect_after)
        try:
            yield from self._tables.put(UNFINISHED, (what,), row, Condition(exists=False))
        except OtsError as error:
            if error.code != CONDITION_FAILED:
                raise
            return False
        return True

    def remove(self, what: str) -> Steps:
        """Remove the intent entry for ``what``, whose work is finished."""
        self._due_ns.pop(what, None)
        yield from self._tables.delete(UNFINISHED, (what,))

    def remove_in_background(self, names: Iterable[str]) -> None:
        """Remove intent entries in the background, except entries that another server has rewritten."""
        for what in names:
            due_ns = self._due_ns.pop(what, None)
            condition = None if due_ns is None else Condition(equals=(("due", due_ns),))
            self.run(self._tables.delete(UNFINISHED, (what,), condition))

    # Background work

    def run(self, steps: Steps) -> Any:
        """Run ``steps`` in the background and return the SimPy process. Failed work is left to the collector."""
        return self._owner.process(_ignore_errors(steps))

    def call_later(self, delay_ns: int, what: Callable[..., object], *args: Any) -> None:
        """Call ``what(*args)`` after ``delay_ns``, unless the process has died by then."""
        self._owner.start_timer(delay_ns, what, *args)


def _build_row(key: RowKey, upload: str, due_ns: int) -> dict[str, Any]:
    path, rest = key
    return {"path": path, "rest": rest, "upload": upload, "due": due_ns}


def _ignore_errors(steps: Steps) -> Steps:
    """Run the steps and ignore a failure: the collector finishes the work."""
    with suppress(SimulatedError):
        yield from steps

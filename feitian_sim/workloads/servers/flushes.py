"""Group commit for the log of a user's server: concurrent syncs share a flush, as those of one file do."""

from collections.abc import Callable

from feitian_sim.hardware.disk.journal import Journal
from feitian_sim.kernel import Owner


class SharedFlushes:
    """The syncs of one incarnation. One flush runs at a time, and the syncs that it does not cover share the next."""

    def __init__(self, journal: Journal, owner: Owner) -> None:
        self._journal = journal
        self._owner = owner
        # The callbacks of the syncs that the running flush covers, and of those that need the next.
        self._covered: list[Callable[[], object]] = []
        self._waiting: list[Callable[[], object]] = []
        self._covered_records = 0

    def sync(self, callback: Callable[[], object]) -> None:
        """Call ``callback()`` once all records that have been appended so far are durable."""
        if self._covered and self._journal.appended_count == self._covered_records:
            self._covered.append(callback)
            return
        self._waiting.append(callback)
        if not self._covered:
            self._flush()

    def _flush(self) -> None:
        self._covered, self._waiting = self._waiting, []
        self._covered_records = self._journal.appended_count
        self._journal.sync(self._owner, self._finish)

    def _finish(self) -> None:
        covered, self._covered = self._covered, []
        for callback in covered:
            callback()
        if self._waiting:
            self._flush()

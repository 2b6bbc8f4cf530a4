"""The commit log of one term: records go to the replicated log, and answers wait until the records are chosen.

The records of one decision are one entry of the log. The core applies them as it decides, so any later answer may rest on
records that are not chosen yet. An answer therefore waits for all records logged before it. An answer that waits for none
still needs the assurance that no other master has been elected meanwhile. The replicated log gives it
(:meth:`ReplicatedLog.read`: at once under the leader's lease, after a round of messages otherwise). A deposed master gets
neither, so none of its answers leaves.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable

from feitian_sim.pangu.master.log_records import Record, size_bytes
from feitian_sim.replog import ReplicatedLog


class CommitLog:
    """The log of one term of a master. ``on_lost`` is called once, when the log has, or may have, another leader."""

    def __init__(self, log: ReplicatedLog, on_lost: Callable[[], object]) -> None:
        self._log = log
        self._on_lost = on_lost
        self._logged = 0
        self._chosen = 0
        self._ended = False
        self._held: deque[tuple[int, Callable[[], object]]] = deque()

    def append(self, records: tuple[Record, ...]) -> None:
        """Log records that belong together: all of them are chosen, or none."""
        if self._ended:
            return
        self._logged += 1
        self._log.propose(records, sum(map(size_bytes, records)), self._was_chosen, self._lost)

    def when_durable(self, say: Callable[[], object]) -> None:
        """Call ``say()`` as soon as all records logged so far are chosen: at once if they are, and this master leads."""
        if self._chosen < self._logged:
            self._held.append((self._logged, say))
        elif not self._ended:
            self._log.read(say, self._lost)

    def end(self) -> None:
        """End the term, dropping the held calls."""
        self._ended = True
        self._held.clear()

    def _was_chosen(self, _: object) -> None:
        self._chosen += 1
        while self._held and self._held[0][0] <= self._chosen:
            _, say = self._held.popleft()
            say()

    def _lost(self, _: str) -> None:
        if not self._ended:
            self.end()
            self._on_lost()

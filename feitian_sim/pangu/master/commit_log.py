"""The commit log of one term: replies are held back until the preceding records are committed.

The records of one decision form one entry of the replicated log. The master applies them immediately, so any later reply
may depend on records that are not committed (chosen) yet. A reply therefore waits for all records logged before it. Even
with no records pending, a reply needs confirmation that no other master has been elected meanwhile.
:meth:`ReplicatedLog.read` confirms this: at once under the leader's lease, otherwise after a round of messages. A deposed
master gets neither commits nor confirmations, so it sends no replies.
"""

from collections import deque
from collections.abc import Callable

from feitian_sim.pangu.master.log_records import Record, compute_size_bytes
from feitian_sim.replog import ReplicatedLog


class CommitLog:
    """A master's log for one leadership term. ``on_lost`` is called once if leadership is, or may be, lost."""

    def __init__(self, log: ReplicatedLog, on_lost: Callable[[], object]) -> None:
        self._log = log
        self._on_lost = on_lost
        self._logged = 0
        self._chosen = 0
        self._ended = False
        self._held: deque[tuple[int, Callable[[], object]]] = deque()

    def append(self, records: tuple[Record, ...]) -> None:
        """Append ``records`` as one atomic entry: either all of them are committed, or none."""
        if self._ended:
            return
        self._logged += 1
        self._log.propose(records, sum(map(compute_size_bytes, records)), self._on_chosen, self._on_proposal_lost)

    def call_when_durable(self, say: Callable[[], object]) -> None:
        """Call ``say()`` once all records logged so far are committed and this master is known to be leader."""
        if self._chosen < self._logged:
            self._held.append((self._logged, say))
        elif not self._ended:
            self._log.read(say, self._on_proposal_lost)

    def end(self) -> None:
        """End the term and discard the callbacks that are waiting for a commit."""
        self._ended = True
        self._held.clear()

    def _on_chosen(self, _: object) -> None:
        self._chosen += 1
        while self._held and self._held[0][0] <= self._chosen:
            _, say = self._held.popleft()
            say()

    def _on_proposal_lost(self, _: str) -> None:
        if not self._ended:
            self.end()
            self._on_lost()

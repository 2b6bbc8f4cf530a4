"""The number of good replicas of each chunk on the disks, updated incrementally for changed servers."""

from collections.abc import Callable

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.columns import Column, create_constant, grow_column
from feitian_sim.pangu.master.chunk_table import Counts
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.observer.shortfall import ANY_READABLE, Minimum, Shortfall

#: Some of the chunks whose count has changed.
Part = npt.NDArray[np.int64] | list[int]


class IntactCount:
    """Tracks the number of good replicas of each chunk on eligible servers, and the under-replicated chunks.

    ``counts`` returns whether a server is eligible. Call :meth:`note` whenever a server's eligibility or one of its
    replicas changes.
    """

    def __init__(
        self,
        local_replicas: dict[int, LocalReplicas],
        replicas: int,
        counts: Callable[[LocalReplicas], bool],
        minimum: Minimum = ANY_READABLE,
    ) -> None:
        self._minimum = minimum
        self._local_replicas = local_replicas
        self._replicas = replicas
        self._counts = counts
        self._state: MasterState | None = None
        self._found: Counts = np.zeros(0, dtype=np.int8)
        self._shares: dict[int, ServerShare] = {}
        self._raises_seen = 0
        self._noted: dict[int, None] = {}
        self._shortfall: Shortfall | None = None

    def load(self, state: MasterState) -> None:
        """Initialize from a dataset that was just placed: all replicas exist, so no counting is needed."""
        self._state = state
        self._found = create_constant(self._replicas if state.chunks.stripes is None else 1, state.chunks.count, np.int8)
        self._shortfall = Shortfall(state.chunks, self._replicas, self._minimum)
        self._shares = {server: ServerShare(replicas) for server, replicas in self._local_replicas.items()}
        for share in self._shares.values():
            share.load()
        self._noted = {server: None for server, replicas in self._local_replicas.items() if not self._counts(replicas)}

    def note(self, server: int) -> None:
        """Mark this server as changed, to be rescanned at the next refresh."""
        self._noted[server] = None

    def count_replicas(self, state: MasterState) -> Counts:
        """Return the current number of good replicas of each chunk; callers must not modify the array."""
        self.refresh_shortfall(state)
        return self._found[: state.chunks.count]

    def refresh_shortfall(self, state: MasterState) -> Shortfall:
        """Refresh the replica counts and return the sealed chunks' missing-replica statistics."""
        table = state.chunks
        if self._shortfall is None or state is not self._state:
            self._state, self._raises_seen = state, 0
            self._shares = {server: ServerShare(replicas) for server, replicas in self._local_replicas.items()}
            self._noted = dict.fromkeys(self._local_replicas)
            self._found = np.zeros(table.count, dtype=np.int8)
            self._shortfall = Shortfall(table, self._replicas, self._minimum)
        if table.count > len(self._found):
            self._found = grow_column(self._found, table.count)
        elif (self._noted or len(table.raised) > self._raises_seen) and not self._found.flags.writeable:
            self._found = self._found.copy()
        raised = table.raised[self._raises_seen :]
        self._raises_seen += len(raised)
        changed: list[Part] = []
        # A server that was away may hold a version that was raised meanwhile.
        noted = self._shares if raised else self._noted
        self._noted = {}
        for server in noted:
            share = self._shares[server]
            changed += share.refresh(self._found, state, raised, counts=self._counts(share.replicas))
            if share.waits:
                self.note(server)
        self._shortfall.update(self._found, changed)
        return self._shortfall


class ServerShare:
    """One server's contribution to the per-chunk counts of good replicas.

    Replicas kept in the store's compact arrays are counted in bulk, and the others individually.
    """

    def __init__(self, replicas: LocalReplicas) -> None:
        self.replicas = replicas
        self._counts = False
        self._rows_revision = -1
        self._rows: Column = np.zeros(0, dtype=np.int32)
        self._own: dict[int, None] = {}
        self._changes_seen = 0
        self._unknown: list[int] = []

    def load(self) -> None:
        """Initialize for a preloaded dataset, whose replicas are all in compact arrays and already counted."""
        self._counts = True
        self._rows, self._rows_revision = self.replicas.store.list_dataset_rows()[0], self.replicas.store.rows_revision

    @property
    def waits(self) -> bool:
        """Whether the server holds replicas of chunks that are not yet in the master's state."""
        return bool(self._unknown)

    def refresh(self, found: Counts, state: MasterState, raised: list[int], *, counts: bool) -> list[Part]:
        """Update the replica counts in ``found`` for this server; return the changed chunks, in batches.

        ``raised`` lists the chunks whose version has been raised since the last call.
        """
        if not counts:
            return self._leave(found)
        changed: list[Part] = []
        store = self.replicas.store
        if not self._counts:
            self._counts = True
            self._rows_revision = -1
            self._changes_seen = 0
        if self._rows_revision != store.rows_revision or (raised and self._has_row_of(raised)):
            before, self._rows = self._rows, self._find_current_rows(state)
            found[before] -= 1
            found[self._rows] += 1
            changed.append(np.setxor1d(before, self._rows, assume_unique=True) if len(before) else self._rows)
            self._rows_revision = store.rows_revision
        changes = self._unknown + store.changes[self._changes_seen :]
        self._changes_seen = len(store.changes)
        # The durable log may lag behind: chunks that it does not know yet are checked again later.
        self._unknown = [chunk for chunk in changes if chunk >= state.chunks.count]
        changes += filter(store.is_own, raised)
        own = [chunk for chunk in dict.fromkeys(changes) if self._recheck(chunk, found, state)]
        return [*changed, own] if own else changed

    def _has_row_of(self, raised: list[int]) -> bool:
        rows, _ = self.replicas.store.list_dataset_rows()
        if not len(rows) or min(raised) > rows[-1]:
            return False
        return bool(self.replicas.store.find_untouched(np.array(raised, dtype=np.int64))[0].any())

    def _recheck(self, chunk: int, found: Counts, state: MasterState) -> bool:
        """Recount a replica that is stored as an individual object; return whether the count has changed."""
        # A replica that turned from a row into an object has left the rows by now.
        intact = (
            chunk < state.chunks.count
            and self.replicas.store.is_own(chunk)
            and self.replicas.is_intact(chunk, state.chunks.get_version(chunk))
            and state.chunks.counts_on(chunk, self.replicas.machine.index)
        )
        if intact and chunk not in self._own:
            self._own[chunk] = None
            found[chunk] = found.item(chunk) + 1
            return True
        if not intact and chunk in self._own:
            del self._own[chunk]
            found[chunk] = found.item(chunk) - 1
            return True
        return False

    def _find_current_rows(self, state: MasterState) -> Column:
        chunks, versions = self.replicas.store.list_dataset_rows()
        known = int(np.searchsorted(chunks, chunks.dtype.type(state.chunks.count)))
        chunks, versions = chunks[:known], versions[:known]
        if not state.chunks.raised:
            return chunks
        right = versions >= state.chunks.versions[chunks]
        # Usually all are, and the store's own array serves: it is replaced, never changed.
        return chunks if right.all() else chunks[right]

    def _leave(self, found: Counts) -> list[Part]:
        if not self._counts:
            return []
        left: list[Part] = [self._rows, np.array(list(self._own), dtype=np.int64)]
        for chunks in left:
            found[chunks] -= 1
        self._counts = False
        self._rows = self._rows[:0]
        self._own.clear()
        self._unknown = []
        return left

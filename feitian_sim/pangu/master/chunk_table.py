"""The chunk table and the locations of replicas: two tables with a row per chunk.

:class:`ChunkTable` is part of the replicated state (version, length, sealed). :class:`Locations` is volatile: it is
learned from chunk servers and lost with the master's process. Both are numpy arrays, and handling a dead server costs one
pass over an array. An unmodified chunk of the preloaded dataset takes 7 bytes in total across both tables
(:mod:`feitian_sim.pangu.columns`).
"""

from collections import OrderedDict
from collections.abc import Collection, Sequence
from dataclasses import replace

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import record
from feitian_sim.pangu.columns import (
    Column,
    choose_narrowest_dtype,
    count_values,
    create_constant,
    grow_column,
    write_value,
)
from feitian_sim.pangu.dataset import append_parities
from feitian_sim.pangu.master.stripe_table import StripeTable
from feitian_sim.pangu.redundancy import Redundancy

Ints = npt.NDArray[np.int64]
#: Replicas of each chunk.
Counts = npt.NDArray[np.int8]
_NOWHERE = -1
_FIRST_ROWS = 1024


@record
class BlockChunk:
    """The additional logged state of a chunk of a random access file.

    All replicas have the same length, whether or not they have seen the last writes. So the log lists the servers with
    valid replicas: those that accepted the current version.
    """

    block_bytes: int
    #: Empty as long as the chunk was never opened: then no server has anything of it.
    servers: tuple[int, ...] = ()
    #: The zone in which all its replicas belong; None for a regional file.
    home: int | None = None


class ChunkTable:
    """The durable state of chunks, by number. Numbers are never reused."""

    def __init__(self, code: Redundancy | None = None) -> None:
        self.count = 0
        #: The chunks below this number are those of the dataset.
        self.preloaded = 0
        #: The stripes, if the cell has a code.
        self.stripes = None if code is None else StripeTable(code)
        #: Every chunk whose version was raised, in order.
        self.raised: list[int] = []
        #: Every chunk that was sealed, coded or removed, in order.
        self.settled: list[int] = []
        #: The chunks of random access files.
        self.blocks: dict[int, BlockChunk] = {}
        # Those of them that were never opened: they are sealed, but have no replicas and no data yet.
        self._unplaced: dict[int, None] = {}
        #: Open chunks whose client writes to all replicas itself, each with its file.
        self.direct: dict[int, str] = {}
        #: By written chunk: the servers of its :class:`.log_records.ChunkAdded`, if that has any.
        self.first_servers: dict[int, tuple[int, ...]] = {}
        # Chunks shared by several files after a snapshot: the number of references beyond the first.
        self._shared: dict[int, int] = {}
        self._version: Column = np.zeros(_FIRST_ROWS, dtype=np.int8)
        self._length: Column = np.zeros(_FIRST_ROWS, dtype=np.int32)
        self._sealed: Column = np.zeros(_FIRST_ROWS, dtype=np.bool_)
        self._present: Column = np.zeros(_FIRST_ROWS, dtype=np.bool_)
        self._coded: Column = np.zeros(_FIRST_ROWS, dtype=np.bool_)

    @property
    def versions(self) -> npt.NDArray[np.signedinteger]:
        """Version of each chunk."""
        return self._version[: self.count]

    @property
    def lengths(self) -> npt.NDArray[np.signedinteger]:
        """Acknowledged bytes of each sealed chunk."""
        return self._length[: self.count]

    @property
    def sealed(self) -> npt.NDArray[np.bool_]:
        """Whether each chunk is closed to writes."""
        return self._sealed[: self.count]

    @property
    def present(self) -> npt.NDArray[np.bool_]:
        """Boolean mask of the chunks that are still referenced by a file or needed by a stripe."""
        return self._present[: self.count]

    @property
    def coded(self) -> npt.NDArray[np.bool_]:
        """Whether each chunk is a fragment of an erasure-coded stripe."""
        return self._coded[: self.count]

    def is_coded(self, chunk: int) -> bool:
        """Whether a chunk is a fragment of an erasure-coded stripe."""
        return self.stripes is not None and chunk < self.count and bool(self._coded[chunk])

    def count_wanted(self, replicas: int, chunks: slice | Ints = slice(None)) -> Counts | int:
        """Return the target number of copies of each chunk: 1 if it is erasure-coded, else ``replicas``."""
        return replicas if self.stripes is None else np.where(self.coded[chunks], np.int8(1), np.int8(replicas))

    def add(self, chunk: int, servers: tuple[int, ...] = ()) -> None:
        """Add an unsealed chunk with version 1; ``servers`` as in :class:`.log_records.ChunkAdded`."""
        if servers:
            self.first_servers[chunk] = servers
        self._grow(chunk + 1)
        self.count = max(self.count, chunk + 1)
        self._version = write_value(self._version, chunk, 1)
        self._present = write_value(self._present, chunk, True)

    def load(self, lengths: npt.NDArray[np.signedinteger]) -> None:
        """Load sealed chunks of version 1 into an empty table, without copying the ``lengths`` array.

        With erasure coding, the chunks form stripes, and their parity chunks are added too.
        """
        assert not self.count, "a dataset is loaded into an empty table"
        if self.stripes is not None:
            self.stripes.load(len(lengths))
            lengths = append_parities(lengths, self.stripes.code)
        self._coded = create_constant(self.stripes is not None, len(lengths), np.bool_)
        self.count = self.preloaded = len(lengths)
        self._version = create_constant(1, self.count, np.int8)
        self._length = lengths.view()
        self._length.flags.writeable = False
        self._sealed = self._present = create_constant(True, self.count, np.bool_)

    def seal(self, chunk: int, length_bytes: int, block_bytes: int = 0) -> None:
        """Seal a chunk at ``length_bytes``. With ``block_bytes``, its blocks can still be overwritten."""
        if block_bytes:
            self.blocks[chunk] = BlockChunk(block_bytes)
            self._unplaced[chunk] = None
        self._length = write_value(self._length, chunk, length_bytes)
        self._sealed = write_value(self._sealed, chunk, True)
        self.direct.pop(chunk, None)
        self.settled.append(chunk)

    def reserve(self, count: int) -> None:
        """Reserve the chunk numbers below ``count`` without adding chunks."""
        self._grow(count)
        self.count = max(self.count, count)

    def add_stripe(self, members: tuple[int, ...], servers: tuple[int, ...]) -> None:
        """Form a stripe from sealed data chunks and from parity chunks whose numbers were reserved earlier."""
        assert self.stripes is not None, "the cell has no code"
        data_count = self.stripes.code.data_count
        longest = int(self._length[list(members[:data_count])].max())
        for parity in members[data_count:]:
            self.add(parity)
            self.seal(parity, longest)
        for chunk in members:
            self._coded = write_value(self._coded, chunk, True)
        self.settled += members[:data_count]
        self.stripes.add(members, servers)

    def set_home(self, chunk: int, zone: int) -> None:
        """Set the home zone of a chunk of a random access file."""
        self.blocks[chunk] = replace(self.blocks[chunk], home=zone)

    def raise_version(self, chunk: int, version: int, servers: tuple[int, ...] = ()) -> None:
        """Raise the version of a chunk; ``servers`` as in :class:`.log_records.VersionRaised`."""
        if chunk in self.blocks:
            self.blocks[chunk] = replace(self.blocks[chunk], servers=servers)
            self._unplaced.pop(chunk, None)
        assert version > self._version[chunk], f"chunk {chunk}: version {version} after {self._version[chunk]}"
        self._version = write_value(self._version, chunk, version)
        self.raised.append(chunk)

    def share(self, chunks: Collection[int]) -> None:
        """Add a reference from another file to each of these chunks."""
        for chunk in chunks:
            self._shared[chunk] = self._shared.get(chunk, 0) + 1

    def remove(self, chunk: int) -> list[int]:
        """Drop a file's reference to a chunk, and return the chunks that are no longer needed.

        The result is empty, the chunk itself, or all chunks of its stripe.
        """
        others = self._shared.pop(chunk, 0)
        if others > 1:
            self._shared[chunk] = others - 1
        if others:
            return []
        self.settled.append(chunk)
        gone = [chunk]
        if self.stripes is not None and self.is_coded(chunk):
            gone = self.stripes.delete(chunk)
            self.settled += gone
        for removed in gone:
            self._present = write_value(self._present, removed, False)
            self.first_servers.pop(removed, None)
        self.direct.pop(chunk, None)
        self.blocks.pop(chunk, None)
        return gone

    def knows(self, chunk: int) -> bool:
        """Return whether the chunk is still referenced by a file or needed by a stripe."""
        return 0 <= chunk < self.count and bool(self._present[chunk])

    def is_empty(self, chunk: int) -> bool:
        """Whether a chunk was sealed without a byte."""
        return bool(self._sealed[chunk] and not self._length[chunk])

    def is_complete(self, chunk: int) -> bool:
        """Whether a chunk must be fully replicated: it is sealed, was assigned servers, and is still needed."""
        return bool(self._present[chunk] and self._sealed[chunk]) and chunk not in self._unplaced

    def are_complete(self, chunks: slice | Ints = slice(None)) -> npt.NDArray[np.bool_]:
        """:meth:`is_complete` for each of these chunks."""
        return self.present[chunks] & self.were_placed(chunks)

    def were_placed(self, chunks: slice | Ints) -> npt.NDArray[np.bool_]:
        """Whether each of these chunks is sealed and was given replicas, even if it has been removed since."""
        if not self._unplaced:
            return self.sealed[chunks]
        numbers = np.arange(*chunks.indices(self.count)) if isinstance(chunks, slice) else chunks
        return self.sealed[chunks] & ~np.isin(numbers, list(self._unplaced))

    def get_version(self, chunk: int) -> int:
        """The version of a chunk of the table."""
        return int(self._version.item(chunk))

    def counts_on(self, chunk: int, server: int) -> bool:
        """Return whether ``server`` may hold a valid replica of the chunk (see :class:`BlockChunk`).

        The replica must also have the chunk's current version.
        """
        return chunk not in self.blocks or server in self.blocks[chunk].servers

    def _grow(self, rows: int) -> None:
        if rows > len(self._version):
            for name in ("_version", "_length", "_sealed", "_present"):
                setattr(self, name, grow_column(getattr(self, name), rows))
            longer = len(self._version)
            self._coded = (
                create_constant(False, longer, np.bool_) if self.stripes is None else grow_column(self._coded, longer)
            )


class Locations:
    """The known locations of good replicas: for each chunk a row of distinct servers.

    ``width``: the replicas of a chunk; ``servers``: the maximum number of servers.
    """

    def __init__(self, width: int, servers: int = 1 << 31) -> None:
        self._width = width
        self._servers: Column = np.full(
            (_FIRST_ROWS, width), _NOWHERE, dtype=choose_narrowest_dtype(_NOWHERE, servers - 1)
        )
        self._live = np.zeros(_FIRST_ROWS, dtype=np.int8)
        #: Replicas on silent servers, which may come back.
        self._absent = np.zeros(_FIRST_ROWS, dtype=np.int8)
        # When each chunk was last placed, sealed or cloned, or got a version, in order: a report in flight may not
        # include that yet. A plain dictionary would scan past all removed entries to find its first one.
        self._touched_ns: OrderedDict[int, int] = OrderedDict()
        # Number of replicas on each server: most queries about one server need only this.
        self._held: dict[int, int] = {}
        #: Chunks whose replicas have changed, for an observer that empties the list; None while there is none.
        self.changed: list[int] | None = None
        #: The same, for :mod:`.migration.misplaced`.
        self.unchecked: list[int] | None = None

    def cover(self, rows: int) -> None:
        """Ensure that there is a row for every chunk below ``rows``."""
        if rows > len(self._live):
            self._servers = grow_column(self._servers, rows, _NOWHERE)
            self._live = grow_column(self._live, rows)
            self._absent = grow_column(self._absent, rows)

    def count_live(self, count: int) -> Counts:
        """Return the number of known good replicas for each of the first ``count`` chunks."""
        self.cover(count)
        return self._live[:count]

    def count_absent(self, count: int) -> Counts:
        """Return the number of replicas on unresponsive servers for each of the first ``count`` chunks."""
        self.cover(count)
        return self._absent[:count]

    def touch(self, chunk: int, now_ns: int) -> None:
        """Record ``now_ns`` as the last time the chunk was placed, sealed, cloned or given a new version."""
        self.cover(chunk + 1)
        self._touched_ns[chunk] = now_ns
        self._touched_ns.move_to_end(chunk)

    def are_untouched_since(self, chunks: Ints, time_ns: int) -> npt.NDArray[np.bool_]:
        """Mask of the chunks with no :meth:`touch` after ``time_ns``, which must not decrease between calls."""
        touched = self._touched_ns
        while touched and touched[oldest := next(iter(touched))] <= time_ns:
            del touched[oldest]
        return np.array([chunk not in touched for chunk in chunks.tolist()], dtype=np.bool_)

    def count_copies(self, chunk: int) -> int:
        """Return the number of known good replicas of a chunk."""
        return int(self._live.item(chunk)) if chunk < len(self._live) else 0

    def list_servers(self, chunk: int) -> tuple[int, ...]:
        """Return the servers with a good replica, in slot order; a new replica takes the first free slot."""
        if chunk >= len(self._live):
            return ()
        return _drop_gaps(self._servers[chunk].tolist())

    def list_servers_by_chunk(self, chunks: Sequence[int]) -> list[tuple[int, ...]]:
        """As :meth:`servers`, for each of ``chunks``."""
        self.cover(max(chunks, default=-1) + 1)
        return list(map(_drop_gaps, self._servers[chunks].tolist()))

    def add(self, chunk: int, server: int) -> bool:
        """Record a replica on ``server``; return False if the chunk has no free replica slot."""
        self.cover(chunk + 1)
        # A row is a handful of places: a list is searched faster than an array.
        row = self._servers[chunk].tolist()
        if server in row:
            return True
        if _NOWHERE not in row:
            if len(row) > self._width:
                return False
            self._add_spare_place()
            row.append(_NOWHERE)
        self._servers[chunk, row.index(_NOWHERE)] = server
        self._live[chunk] = self._live.item(chunk) + 1
        self._note((chunk,), server, 1)
        return True

    def _add_spare_place(self) -> None:
        """Add a replica slot to every chunk, since a repair may finish just as the lost replica's server returns."""
        self._servers = np.pad(self._servers, ((0, 0), (0, 1)), constant_values=_NOWHERE)

    def remove(self, chunk: int, server: int) -> bool:
        """Forget a replica; False when it was not known."""
        if chunk >= len(self._live):
            return False
        found = np.flatnonzero(self._servers[chunk] == server)
        if not len(found):
            return False
        self._servers[chunk, found[0]] = _NOWHERE
        self._live[chunk] -= 1
        self._note((chunk,), server, -1)
        return True

    def forget(self, chunk: int) -> tuple[int, ...]:
        """Forget all replicas of a chunk; returns the servers that had one."""
        servers = self.list_servers(chunk)
        if servers:
            self._servers[chunk] = _NOWHERE
            self._live[chunk] = 0
            for server in servers:
                self._note((chunk,), server, -1)
        return servers

    def load(self, servers: npt.NDArray[np.int32]) -> None:
        """Load the replica locations of the dataset, one row per chunk, into an empty table."""
        assert not self._held, "a dataset is loaded before anything else"
        self._servers = servers.astype(self._servers.dtype)
        if servers.shape[1] < self._width:
            # Pieces of stripes have one copy, and the chunks to come have more.
            self._servers = np.pad(self._servers, ((0, 0), (0, self._width - servers.shape[1])), constant_values=_NOWHERE)
        self._live = np.full(len(servers), servers.shape[1], dtype=np.int8)
        self._absent = np.zeros(len(servers), dtype=np.int8)
        self._held = dict(enumerate(count_values(servers, int(servers.max()) + 1).tolist()))

    def _note(self, chunks: Collection[int], server: int, more: int) -> None:
        """Change the replica count of ``server`` by ``more``, and mark these chunks as changed."""
        self._held[server] = self._held.get(server, 0) + more
        if self.changed is not None:
            self.changed.extend(chunks)
        if self.unchecked is not None:
            self.unchecked.extend(chunks)

    def count_on(self, server: int) -> int:
        """The number of chunks of which ``server`` holds a good replica."""
        return self._held.get(server, 0)

    def holds_just(self, server: int, chunks: Ints) -> bool:
        """Whether ``server`` holds good replicas of these chunks, which are distinct, and of no others."""
        return self.count_on(server) == len(chunks) and bool(self.are_on(chunks, server).all())

    def get_rows(self, chunks: Ints) -> npt.NDArray[np.signedinteger]:
        """Return the row of replica slots for each of ``chunks``; a slot holds a server, or -1 if it is free."""
        # A chunk of a random access file has no row until it is first placed.
        self.cover(int(chunks.max(initial=-1)) + 1)
        rows: npt.NDArray[np.signedinteger] = self._servers[chunks]
        return rows

    def list_chunks_on(self, server: int) -> Ints:
        """Return the chunks with a good replica on ``server``, in ascending order.

        This scans all chunks, unless the server holds no replica.
        """
        if not self.count_on(server):
            return np.zeros(0, dtype=np.int64)
        # No server is twice in a row, so no chunk is found twice.
        found: Ints = np.flatnonzero(self._servers.ravel() == server) // self._servers.shape[1]
        return found

    def group_by_server(self, wanted: npt.NDArray[np.bool_], server_count: int) -> list[Ints]:
        """Group the chunks in the mask ``wanted`` by server, in one pass; each group is in ascending order."""
        chunks = np.flatnonzero(wanted)
        rows = self.get_rows(chunks)
        servers, held = rows.ravel(), np.repeat(chunks, rows.shape[1])
        known = servers != _NOWHERE
        order = np.argsort(servers[known], kind="stable")
        ends = np.cumsum(np.bincount(servers[known], minlength=server_count))
        return np.split(held[known][order], ends[:-1])

    def are_on(self, chunks: Ints, server: int) -> npt.NDArray[np.bool_]:
        """For each of ``chunks`` whether ``server`` is known to hold it."""
        found = np.zeros(len(chunks), dtype=np.bool_)
        for place in self.get_rows(chunks).T:
            found |= place == server
        return found

    def find_crowded(self, chunks: Ints, domains: Sequence[npt.NDArray[np.int32]]) -> Ints:
        """Return the ``chunks`` that have two known replicas in the same failure domain, such as a rack.

        Each array in ``domains`` maps a server to its domain.
        """
        rows = self.get_rows(chunks)
        shared = np.zeros(len(chunks), dtype=np.bool_)
        for domain in domains:
            # Places without a replica differ from each other and from every domain.
            there = np.where(rows == _NOWHERE, -1 - np.arange(rows.shape[1]), domain[rows])
            ordered = np.sort(there, axis=1)
            shared |= (ordered[:, 1:] == ordered[:, :-1]).any(axis=1)
        return chunks[shared]

    def remove_many(self, chunks: Ints, server: int) -> None:
        """Forget the replicas of distinct ``chunks`` on ``server``, where known."""
        rows = self.get_rows(chunks)
        hits = rows == server
        rows[hits] = _NOWHERE
        self._servers[chunks] = rows
        self._live[chunks] -= hits.any(axis=1).astype(np.int8)
        self._note(chunks.tolist(), server, -int(np.count_nonzero(hits)))

    def add_many(self, chunks: Ints, server: int) -> None:
        """Record a replica on ``server`` for each distinct chunk, unless it is known or no replica slot is free."""
        rows = self.get_rows(chunks)
        free = rows == _NOWHERE
        missing = ~(rows == server).any(axis=1)
        wanted = free.any(axis=1) & missing
        if rows.shape[1] == self._width and (wanted != missing).any():
            self._add_spare_place()
            self.add_many(chunks, server)
            return
        picked = np.flatnonzero(wanted)
        rows[picked, free[picked].argmax(axis=1)] = server
        self._servers[chunks] = rows
        self._live[chunks[picked]] += 1
        self._note(chunks[picked].tolist(), server, len(picked))

    def set_absent(self, chunks: Ints, change: int) -> None:
        """Adjust by ``change`` the number of replicas on unresponsive servers, for each distinct chunk."""
        self.cover(int(chunks.max(initial=-1)) + 1)
        self._absent[chunks] += change


def _drop_gaps(row: list[int]) -> tuple[int, ...]:
    return tuple([server for server in row if server != _NOWHERE] if _NOWHERE in row else row)

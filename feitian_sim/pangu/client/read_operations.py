"""Read operations: locate a file's chunks, read each from a replica, and verify it against acknowledged writes."""

from collections.abc import Callable, Generator, Sequence
from dataclasses import replace
from itertools import groupby
from typing import Any

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.client.acknowledged_writes import AcknowledgedWrites
from feitian_sim.pangu.client.backup_reads import Replies
from feitian_sim.pangu.client.chunk_reader import ReadPath
from feitian_sim.pangu.client.degraded_reads import CodedReads
from feitian_sim.pangu.client.master_calls import MasterCalls
from feitian_sim.pangu.client.parallel import run_in_parallel
from feitian_sim.pangu.client.retry import PanguRejected, RetryState
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.extents import CONTINUED, Extent, sum_extent_bytes
from feitian_sim.pangu.content.stripe_units import count_bytes_before
from feitian_sim.pangu.facts.trace import ChunkRead, format_content
from feitian_sim.pangu.messages.chunks import ChunkPulled
from feitian_sim.pangu.messages.master import ChunkPlace, Locate, Located
from feitian_sim.pangu.messages.stripes import StripePlace
from feitian_sim.pangu.reads.locality import ReadLocality

#: A part of a chunk: the chunk's position in the file, the offset in it, and how many bytes to read (-1: all).
ChunkPart = tuple[int, int, int]


class ReadOperations:
    """The read operations of one Pangu client, with its cache of chunk locations."""

    def __init__(
        self,
        sim: Simulation,
        name: str,
        config: PanguConfig,
        master: MasterCalls,
        path: ReadPath,
        coded: CodedReads,
        acknowledged: AcknowledgedWrites,
        on_wrong: Callable[[str, int], object],
    ) -> None:
        self._sim = sim
        self._name = name
        self._cache_ttl_ns = config.client.location_cache_ttl
        # Read quorum of an open chunk: among this many replicas, one has everything that was acknowledged.
        self._replicas_of_open = config.replicas - config.log_file.count_needed_replicas(config.replicas) + 1
        self._is_striped = config.codes_on_write
        self._via_primary = config.client.via_primary
        self._unit_bytes = config.stripe_unit_bytes
        self._data_count = config.scheme.data_count
        self._master = master
        self._path = path
        self._coded = coded
        self._acknowledged = acknowledged
        # Called with (path, chunk) when bytes passed every checksum and are not those acknowledged.
        self._on_wrong = on_wrong
        # Locations that the master gave for each file, and when.
        self._located: dict[str, tuple[Located, int]] = {}

    def read(
        self, path: str, offset: int, length: int | None, retry: RetryState, locality: ReadLocality | None = None
    ) -> Generator[Any, Any, int]:
        """Read ``length`` bytes from ``offset``, or to the end, and return the number of bytes read."""
        retry.progress.locality = locality
        return sum([got.moved_bytes for got in (yield from self._read_range(path, offset, length, retry, records=False))])

    def read_records(
        self, path: str, offset: int, length: int | None, retry: RetryState, records: list[Extent], cached: bool
    ) -> Generator[Any, Any, int]:
        """Append the records that start in a byte range of a file to ``records``, and return their size in bytes."""
        if cached and length is not None and (part := self._map_to_open_chunk(path, offset, length, retry)) is not None:
            got = yield from self._read_chunk(path, part, retry, records=True)
            if got is not None and got.length_bytes >= part[1] + length:
                records += got.extents
                return got.moved_bytes
            # The chunk has been sealed, and the file continues in others; or it ends here.
        pulled = yield from self._read_range(path, offset, length, retry, records=True)
        extents = [extent for got in pulled for extent in got.extents]
        if not self._is_striped:
            records += extents
            return sum([got.moved_bytes for got in pulled])
        whole, rest = _join(extents)
        if rest is not None and length is not None:
            pulled = yield from self._read_range(path, *rest, retry, records=True)
            whole, _ = _join([*extents, *(extent for got in pulled for extent in got.extents)])
        records += whole
        return sum_extent_bytes(whole)

    def _read_range(
        self, path: str, offset: int, length: int | None, retry: RetryState, *, records: bool
    ) -> Generator[Any, Any, list[ChunkPulled]]:
        """Read the chunks of a byte range one after another; those of one stripe at once, if files are striped."""
        located, parts = yield from self._find(path, offset, length, retry, records=records)
        groups = self._path.groups
        if doubtful := groups.list_doubtful(located.places[position] for position, _, _ in parts):
            located = yield from groups.await_active(doubtful, retry)
            self._located[path] = (located, retry.now_ns)
            parts = self._split(located.places, offset, length, records=records)
        pulled: list[ChunkPulled | None] = []
        for stripe, group in groupby(parts, lambda part: located.places[part[0]].stripe if self._is_striped else None):
            together = [part for part in group if stripe is None or located.places[part[0]].length_bytes]
            if stripe is not None and together and (len(together) > 1 or self._via_primary):
                pulled += yield from self._read_stripe(path, located, stripe, together, retry, records)
            else:
                for part in together:
                    pulled.append((yield from self._read_chunk(path, part, retry, records=records)))
        if not doubtful and (doubtful := groups.list_doubtful(located.places[position] for position, _, _ in parts)):
            # Servers have failed during the read.
            self._located[path] = ((yield from groups.await_active(doubtful, retry)), retry.now_ns)
        return [got for got in pulled if got is not None]

    def _read_stripe(
        self, path: str, located: Located, stripe: StripePlace, parts: list[ChunkPart], retry: RetryState, records: bool
    ) -> Generator[Any, Any, list[ChunkPulled | None]]:
        pieces = [stripe.chunks.index(located.places[position].chunk) for position, _, _ in parts]
        ranges = {piece: (skip, skip + wanted) for piece, (_, skip, wanted) in zip(pieces, parts, strict=True)}
        retry.progress.width, start_ns = len(parts), self._sim.now
        fetched = yield from self._coded.prefetch(located.places[parts[0][0]], ranges, retry, records=records)
        reads = [
            self._read_chunk(path, part, retry, records=records, shared=(located, start_ns, fetched.get(piece)))
            for piece, part in zip(pieces, parts, strict=True)
        ]
        pulled: list[ChunkPulled | None] = yield from run_in_parallel(self._sim, reads)
        retry.record_progress()
        retry.progress.complete_step(sum([got.moved_bytes for got in pulled if got is not None]))
        retry.progress.width = 1
        retry.progress.relays = ()
        return pulled

    def _map_to_open_chunk(self, path: str, offset: int, length: int, retry: RetryState) -> ChunkPart | None:
        """Map a byte range to the file's unsealed last chunk using cached locations; None if that fails.

        This avoids querying the master for each record of a growing log.
        """
        located, located_ns = self._located.get(path, (None, 0))
        if located is None or retry.now_ns - located_ns >= self._cache_ttl_ns or offset < located.size_bytes:
            return None
        if located.has_blocks or not located.places or located.places[-1].length_bytes:
            return None
        return len(located.places) - 1, offset - located.size_bytes, length

    def _find(
        self, path: str, offset: int, length: int | None, retry: RetryState, *, records: bool
    ) -> Generator[Any, Any, tuple[Located, list[ChunkPart]]]:
        """Locate a file, and return the chunk ranges that cover ``length`` bytes from ``offset``; None: to the end."""
        located: Located = yield from self._locate(path, retry, fresh=length is None)
        if located.has_blocks:
            raise PanguRejected(f"{path} is a random access file: open_blocks opens it for reads in blocks", "kind")
        if length is not None and offset + length > located.size_bytes:
            located = yield from self._locate(path, retry, fresh=True)
        return located, self._split(located.places, offset, length, records=records)

    def _split(self, places: Sequence[ChunkPlace], offset: int, length: int | None, *, records: bool) -> list[ChunkPart]:
        """Return the parts of chunks that hold a byte range. Records are stored whole, so they ignore the stripe unit."""
        parts = _split_range(places, offset, None if length is None else offset + length)
        if records or not self._unit_bytes:
            return parts
        by_stripe = groupby(parts, lambda part: places[part[0]].stripe)
        return [part for _, group in by_stripe for part in self._interleave(places, list(group))]

    def _interleave(self, places: Sequence[ChunkPlace], parts: list[ChunkPart]) -> list[ChunkPart]:
        """Convert consecutive parts of one stripe to those that hold the same bytes if its pieces take units in turn."""
        position, skip, _ = parts[0]
        stripe = places[position].stripe
        if stripe is None:
            return parts
        data_count = self._data_count
        own = stripe.chunks.index(places[position].chunk)
        first = position - own
        pieces = places[max(0, first) : first + data_count]
        lengths = [place.length_bytes for place in pieces]
        stripe_bytes = sum(lengths)
        even = [(stripe_bytes + data_count - 1 - piece) // data_count for piece in range(data_count)]
        if lengths != even or tuple(place.chunk for place in pieces) != stripe.chunks[:data_count]:
            # Whole chunks that were coded later, or a truncated file.
            return parts
        start = sum(lengths[:own]) + skip
        end = min(stripe_bytes, start + sum(wanted for part, _, wanted in parts if places[part].length_bytes))
        found: list[ChunkPart] = []
        for piece in range(data_count if start < end else 0):
            low = count_bytes_before(start, piece, stripe_bytes, data_count, self._unit_bytes)
            high = count_bytes_before(end, piece, stripe_bytes, data_count, self._unit_bytes)
            if low < high:
                found.append((first + piece, low, high - low))
        return found

    def forget(self, path: str) -> None:
        """Drop the cached chunk locations of a file."""
        self._located.pop(path, None)

    def _locate(self, path: str, retry: RetryState, *, fresh: bool) -> Generator[Any, Any, Located]:
        known = self._located.get(path)
        if known is not None and not fresh and retry.now_ns - known[1] < self._cache_ttl_ns:
            return known[0]
        located: Located = yield from self._master.query(Locate(path), retry)
        retry.reset_backoff()
        self._located[path] = (located, retry.now_ns)
        return located

    def _read_chunk(
        self,
        path: str,
        part: ChunkPart,
        retry: RetryState,
        *,
        records: bool = False,
        shared: tuple[Located, int, Replies | None] | None = None,
    ) -> Generator[Any, Any, ChunkPulled | None]:
        """Read a part of a chunk. ``shared``: the locations, start and prefetched replies of a read of its stripe."""
        position, skip, wanted = part
        fresh, (known, start_ns, fetched) = False, shared or (None, self._sim.now, None)
        while True:
            since_ns = retry.now_ns
            located: Located = known or (yield from self._locate(path, retry, fresh=fresh))
            if position >= located.chunk_count:
                return None
            place: ChunkPlace = located.places[position]
            if place.is_sealed and not place.length_bytes:
                # Sealed before its first write. It has nothing to read, and may never have had more than one replica.
                return None
            promised, started_ns = self._acknowledged.get_promised_extents(place.chunk), self._sim.now
            replicas = 1 if place.length_bytes else self._replicas_of_open
            if place.stripe is None:
                outcome = yield from self._path.pull(place, skip, wanted, retry, records=records, replicas=replicas)
            else:
                outcome = yield from self._coded.pull(
                    place, skip, wanted, start_ns, retry, records=records, fetched=fetched
                )
            if outcome.failed:
                # The locations of its replicas have changed since, or will.
                self.forget(path)
            if outcome.got is not None:
                if outcome.got.hot:
                    # By the next read there may be temporary copies of it.
                    self.forget(path)
                got = outcome.got
                if retry.progress.locality is not None:
                    distance = self._path.find_max_distance((*outcome.servers, *retry.progress.relays))
                    retry.progress.locality.count(got.moved_bytes, distance)
                if shared is None:
                    retry.record_progress()
                    retry.progress.complete_step(got.moved_bytes)
                if records and place.length_bytes:
                    got = _drop_truncated_record(got, place.length_bytes)
                extents = got.extents
                if not self._acknowledged.is_right(place.chunk, extents, () if records else promised, whole=not records):
                    self._on_wrong(path, place.chunk)
                if self._sim.facts.wants(ChunkRead):
                    content, end = format_content(extents), skip + wanted if records and wanted >= 0 else -1
                    self._sim.emit(ChunkRead(self._name, path, place.chunk, started_ns, content, got.offset_bytes, end))
                return got
            fresh, known, fetched = True, None, None
            yield from retry.wait(since_ns, outcome.reason)


def _join(extents: Sequence[Extent]) -> tuple[list[Extent], tuple[int, int] | None]:
    """Return the whole records among consecutive extents, and the offset and length of what the last still lacks."""
    records: list[Extent] = []
    first, end_bytes = None, 0
    for extent in extents:
        if extent.record_bytes != CONTINUED:
            first = extent
        end_bytes = extent.offset_bytes + extent.length_bytes
        if first is not None and end_bytes >= first.offset_bytes + first.record_bytes:
            records.append(
                replace(first, length_bytes=first.record_bytes, record_bytes=0) if first.record_bytes else first
            )
            first = None
    return records, None if first is None else (end_bytes, first.offset_bytes + first.record_bytes - end_bytes)


def _drop_truncated_record(got: ChunkPulled, left_bytes: int) -> ChunkPulled:
    """Drop the last record if truncating the chunk to ``left_bytes`` has cut it short."""
    if got.offset_bytes + sum_extent_bytes(got.extents) <= left_bytes:
        return got
    return replace(got, extents=got.extents[:-1])


def _split_range(places: Sequence[ChunkPlace], offset: int, end: int | None) -> list[ChunkPart]:
    """Return (chunk index, offset in the chunk, length) for each chunk that overlaps ``offset`` to ``end``.

    A chunk may be sealed before it is full. Only the replicas know the length of an unsealed chunk; a length of -1 reads
    it to its end.
    """
    parts, start = [], 0
    for position, place in enumerate(places):
        if end is not None and start >= end:
            break
        skip, length = max(0, offset - start), place.length_bytes
        if not length:
            parts.append((position, skip, -1 if end is None else end - start - skip))
        elif skip < length:
            parts.append((position, skip, (length if end is None else min(length, end - start)) - skip))
        start += length
    return parts

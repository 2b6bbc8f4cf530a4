"""Preloaded objects: buckets and objects that exist at time 0, without a simulated write.

Their bytes are in preloaded files of Pangu, laid out as the servers would have written them: small objects in shared
files, one series of files per server, and larger ones in one file per part. Their index rows are initial rows of OTS,
computed on demand from 32 bytes of memory per object. Reads, overwrites, deletions and garbage collection therefore take
the same paths, and cost the same, as for written objects.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import accumulate

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.content.extents import DATASET, Extent
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.content import Content, Run, compute_etag, compute_multipart_etag, concatenate, to_records
from feitian_sim.services.oss.index import BUCKETS, FILES, OBJECTS
from feitian_sim.services.oss.names import RowKey, build_index_path, split_row_key
from feitian_sim.services.oss.object_rows import CURRENT, NULL, STAMP, Piece, Version, encode_version
from feitian_sim.services.ots.keys import Key
from feitian_sim.services.ots.partition.initial_rows import ComputedTable
from feitian_sim.services.ots.rows import Row

Ints = npt.NDArray[np.int64]

#: Origin and stamp of all preloaded objects. No request and no write has this name.
_ORIGIN = "preloaded"


@dataclass(frozen=True, slots=True)
class PreloadedBucket:
    """A bucket and its objects. ``key(n)`` is the name of object ``n``; names ascend in UTF-8 byte order."""

    name: str
    key: Callable[[int], str]
    sizes_bytes: Ints


class PreloadedObjects:
    """The preloaded objects of all buckets, numbered in index order.

    ``path(n)`` is the path in Pangu of the file whose size is ``file_sizes_bytes[n]``; paths ascend.
    """

    def __init__(
        self, config: OssConfig, buckets: Sequence[PreloadedBucket] = (), path: Callable[[int], str] = str
    ) -> None:
        self._config = config
        self._path = path
        self.buckets = sorted(buckets, key=lambda bucket: bucket.name)
        self._first_objects = [0, *accumulate(len(bucket.sizes_bytes) for bucket in self.buckets)]
        self._sizes = sizes = np.concatenate([np.zeros(0, np.int64), *(bucket.sizes_bytes for bucket in self.buckets)])
        # For each object: its first file, and its offset in that file.
        self._files, self._offsets = np.zeros_like(sizes), np.zeros_like(sizes)
        # For each shared file: its objects.
        self._members: list[Ints] = []
        self._max_small_bytes = min(config.small, config.client.part)
        shared_sizes = self._lay_out_small(np.flatnonzero((sizes > 0) & (sizes <= self._max_small_bytes)))
        part_sizes = self._lay_out_large(np.flatnonzero(sizes > self._max_small_bytes))
        #: Shared files first, then the files of larger objects.
        self.file_sizes_bytes: Ints = np.concatenate([shared_sizes, part_sizes])

    def _lay_out_small(self, objects: Ints) -> Ints:
        """Pack small objects into shared files, round-robin over the servers, and return the file sizes."""
        servers = self._config.servers
        for server in range(min(servers, len(objects))):
            written = objects[server::servers]
            sizes = self._sizes[written]
            files = (np.cumsum(sizes) - sizes) // self._config.shared_file
            for members in np.split(written, np.flatnonzero(np.diff(files)) + 1):
                self._files[members] = len(self._members)
                self._offsets[members] = np.cumsum(self._sizes[members]) - self._sizes[members]
                self._members.append(members)
        return np.array([self._sizes[members].sum() for members in self._members], dtype=np.int64)

    def _lay_out_large(self, objects: Ints) -> Ints:
        """Assign each part of the large objects its own file, and return the file sizes."""
        sizes, part_bytes = self._sizes[objects], self._config.client.part
        parts = -(-sizes // part_bytes)
        ends = np.cumsum(parts)
        self._files[objects] = len(self._members) + ends - parts
        file_sizes = np.full(int(parts.sum()), part_bytes, dtype=np.int64)
        file_sizes[ends - 1] = sizes - (parts - 1) * part_bytes
        return file_sizes

    def build_tables(self) -> list[ComputedTable]:
        """Return the index tables that have initial rows, with those rows computed on demand."""
        tables: tuple[tuple[str, int, Callable[[int], Key], Callable[[int], Row]], ...] = (
            (BUCKETS, len(self.buckets), lambda number: (self.buckets[number].name,), _build_bucket_row),
            (FILES, len(self._members), lambda number: (self._path(number),), self._build_file_row),
            (OBJECTS, len(self._sizes), self._build_row_key, self._build_object_row),
        )
        return [ComputedTable(name, count, key, row) for name, count, key, row in tables if count]

    def find_content(self, bucket: str, key: str) -> Content | None:
        """The content that an object has at time 0; None if there is no such object."""
        for first, candidate in zip(self._first_objects, self.buckets, strict=False):
            if candidate.name == bucket:
                number = _find_position(key, len(candidate.sizes_bytes), candidate.key)
                return None if number is None else concatenate(map(_build_content, self._build_pieces(first + number)))
        return None

    def index_key(self, bucket: str, key: str) -> RowKey:
        """Return the key in the index of an object, existing or not, in one of the preloaded buckets."""
        number = bisect_left(self.buckets, bucket, key=lambda candidate: candidate.name)
        return split_row_key(build_index_path(_format_bucket_id(number), key))

    def get_file_size_bytes(self, path: str) -> int:
        """The size of a preloaded file; 0 for any other file."""
        file = _find_position(path, len(self.file_sizes_bytes), self._path)
        return 0 if file is None else int(self.file_sizes_bytes[file])

    def build_records(self, path: str) -> list[Extent]:
        """Return the records of a preloaded file of small objects, as a server would have appended them."""
        file = _find_position(path, len(self._members), self._path)
        assert file is not None, f"{path} is a preloaded shared file"
        records = []
        for number in self._members[file].tolist():
            (piece,) = self._build_pieces(number)
            ((size_bytes, value),) = to_records(_build_content(piece), piece.size_bytes, self._build_row_key(number))
            records.append(Extent(DATASET, number, 0, size_bytes, value))
        return records

    def _build_pieces(self, number: int) -> tuple[Piece, ...]:
        size_bytes, first = int(self._sizes[number]), int(self._files[number])
        if 0 < size_bytes <= self._max_small_bytes:
            path = self._path(first)
            return (Piece(path, int(self._offsets[number]), size_bytes, size_bytes, True, path),)
        files = range(first, first - (-size_bytes // self._config.client.part))
        parts = [(self._path(file), int(self.file_sizes_bytes[file])) for file in files]
        return tuple([Piece(path, 0, part_bytes, self._config.block, False, path) for path, part_bytes in parts])

    def _build_row_key(self, number: int) -> RowKey:
        bucket = bisect_right(self._first_objects, number) - 1
        return split_row_key(
            build_index_path(_format_bucket_id(bucket), self.buckets[bucket].key(number - self._first_objects[bucket]))
        )

    def _build_object_row(self, number: int) -> Row:
        pieces = self._build_pieces(number)
        etags = [compute_etag(_build_content(piece)) for piece in pieces] or [compute_etag(())]
        etag = etags[0] if len(etags) == 1 else compute_multipart_etag(etags)
        version = Version(NULL, 0, etag, int(self._sizes[number]), pieces, origin=_ORIGIN, sequence=1)
        return {STAMP: _ORIGIN, CURRENT: encode_version(version)}

    def _build_file_row(self, number: int) -> Row:
        return {"size": int(self.file_sizes_bytes[number]), "deleted": 0}


def _format_bucket_id(number: int) -> str:
    """Return a preloaded bucket's id. Ids sort like the numbers, which keeps all objects in index order."""
    return f"p{number:06}"


def _build_bucket_row(number: int) -> Row:
    return {"id": _format_bucket_id(number), "versioning": "", "created": 0}


def _build_content(piece: Piece) -> Content:
    return (Run(piece.source, piece.offset_bytes, piece.size_bytes),)


def _find_position(name: str, count: int, name_at: Callable[[int], str]) -> int | None:
    """The position of a name among ``count`` ascending names; None if it is not among them."""
    position = bisect_left(range(count), name, key=name_at)
    return position if position < count and name_at(position) == name else None

"""Symbolic object content: byte ranges that represent the data that clients wrote.

No real bytes are stored. A *run* is a byte range of a named source, such as ``photos-3#17``, and content is stored,
copied, sliced and concatenated as a sequence of runs. So two contents are equal exactly when the real bytes would be.

In Pangu files, content is split into blocks. Each block is a record that lists its runs, and the result of a read is
decoded from the records that a replica has sent.
"""

from collections.abc import Iterable, Sequence
from hashlib import blake2b
from typing import Any

import msgpack

from feitian_sim.kernel import record


@record
class Run:
    """A symbolic byte range: ``size_bytes`` bytes from offset ``start_bytes`` of a named data source."""

    source: str
    start_bytes: int
    size_bytes: int


Content = tuple[Run, ...]


def create_content(source: str, size_bytes: int) -> Content:
    """Return symbolic object content made of the first ``size_bytes`` bytes of the named data source."""
    return (Run(source, 0, size_bytes),) if size_bytes else ()


def sum_content_bytes(content: Content) -> int:
    """Size of a content in bytes."""
    return sum([run.size_bytes for run in content])


def concatenate(contents: Iterable[Content]) -> Content:
    """Concatenate object contents, merging neighbouring byte ranges that are contiguous in the same source."""
    runs: list[Run] = []
    for content in contents:
        for run in content:
            last = runs[-1] if runs else None
            if last and last.source == run.source and last.start_bytes + last.size_bytes == run.start_bytes:
                runs[-1] = Run(run.source, last.start_bytes, last.size_bytes + run.size_bytes)
            elif run.size_bytes:
                runs.append(run)
    return tuple(runs)


def slice_content(content: Content, start_bytes: int, end_bytes: int) -> Content:
    """Slice of a content, from ``start_bytes`` up to ``end_bytes``."""
    runs, at = [], 0
    for run in content:
        start, end = max(start_bytes, at), min(end_bytes, at + run.size_bytes)
        if start < end:
            runs.append(Run(run.source, run.start_bytes + start - at, end - start))
        at += run.size_bytes
    return tuple(runs)


def compute_etag(content: Content) -> str:
    """The entity tag of an object that was written in one request. It represents the MD5 of its bytes."""
    return _hash("".join([f"{run.source}\x1f{run.start_bytes}\x1f{run.size_bytes}\x1e" for run in content]))


def compute_multipart_etag(etags: Sequence[str]) -> str:
    """Return the entity tag of a multipart object: a hash of the parts' tags, followed by the part count."""
    return f"{_hash(''.join(etags))}-{len(etags)}"


def _hash(text: str) -> str:
    return blake2b(text.encode(), digest_size=16).hexdigest().upper()


def to_records(content: Content, block_bytes: int, note: Sequence[object] = ()) -> list[tuple[int, bytes]]:
    """Split content into blocks, and return a (size, encoded value) record for each block.

    ``note``: extra fields stored in each record.
    """
    size_bytes = sum_content_bytes(content)
    records = []
    for start in range(0, size_bytes, block_bytes):
        block = slice_content(content, start, min(size_bytes, start + block_bytes))
        runs = [(run.source, run.start_bytes, run.size_bytes) for run in block]
        records.append((sum_content_bytes(block), msgpack.packb([runs, *note])))
    return records


def from_record(value: bytes) -> tuple[Content, list[Any]]:
    """Decode a record into its content and the extra fields stored with it."""
    runs, *note = msgpack.unpackb(value)
    return tuple([Run(*run) for run in runs]), note

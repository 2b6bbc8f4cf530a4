"""Naming rules for buckets and objects, and the keys of objects in the index. Pure.

Index rows are sorted by object name, the order in which lists return them. An object's *path* is the bucket's id, a ``/``
and the object's name. An OTS key column holds at most 1 KiB, while the name alone may take 1,023 bytes. So the path is
split into two columns, which preserves the sort order.

Source of the rules: Alibaba Cloud, Object Storage Service, "Terms" (alibabacloud.com/help/doc-detail/31827.html).
"""

import re

from feitian_sim.services.oss.errors import INVALID_BUCKET_NAME, INVALID_OBJECT_NAME, OssError

#: The key of a row of the index: a path in two parts.
RowKey = tuple[bytes, bytes]

_BUCKET = re.compile(r"[a-z0-9][a-z0-9-]{1,61}[a-z0-9]")
_LONGEST_KEY_BYTES = 1023
_FIRST_COLUMN_BYTES = 1000


def check_bucket_name(name: str) -> None:
    """Raise :class:`OssError` if the bucket name is invalid."""
    if _BUCKET.fullmatch(name) is None:
        raise OssError(
            INVALID_BUCKET_NAME,
            f"{name!r}: a bucket's name has 3 to 63 lower-case letters, digits and -, with no - at either end",
        )


def check_object_name(key: str) -> None:
    """Raise :class:`OssError` if the object name is invalid."""
    if not 1 <= len(key.encode()) <= _LONGEST_KEY_BYTES or key[0] in "/\\":
        raise OssError(
            INVALID_OBJECT_NAME,
            f"{key[:40]!r}: an object's name has 1 to {_LONGEST_KEY_BYTES} bytes and does not start with / or \\",
        )


def build_index_path(bucket_id: str, key: str) -> bytes:
    """Return the index path (bucket id, ``/``, name) of an object or a name prefix."""
    return f"{bucket_id}/{key}".encode()


def split_row_key(path: bytes) -> RowKey:
    """Split a path into the two key columns of the index."""
    return path[:_FIRST_COLUMN_BYTES], path[_FIRST_COLUMN_BYTES:]


def name_in(key: RowKey) -> str:
    """Extract the object's name from the key of its index row."""
    return b"".join(key).partition(b"/")[2].decode()


def skip_prefix(prefix: bytes) -> bytes:
    """The first path after all those that start with ``prefix``."""
    last = prefix.rstrip(b"\xff")
    return last[:-1] + bytes([last[-1] + 1])

"""Memtable: the newest entries of a partition, in memory."""

from bisect import bisect_left, insort
from collections.abc import Iterator

from feitian_sim.services.ots.partition.entries import DELETION, Entry, merge_entries

#: Above this share of new keys, a full sort is cheaper than inserting each key.
_SORT_ABOVE = 1 / 16


class Memtable:
    """Memtable: entries by key. The keys are sorted when a scan or a file needs their order."""

    __slots__ = ("_entries", "_keys", "_new", "deletions", "size_bytes", "written_bytes")

    def __init__(self) -> None:
        self._entries: dict[bytes, Entry] = {}
        self._keys: list[bytes] = []
        self._new: list[bytes] = []
        #: The size that its rows would have in a file.
        self.size_bytes = 0
        #: Bytes of all writes. Real memtables keep each, and so does the log.
        self.written_bytes = 0
        #: Writes that have deleted a row.
        self.deletions = 0

    def __len__(self) -> int:
        return len(self._entries)

    def get(self, key: bytes) -> Entry | None:
        """Return the entry stored for ``key``, or None."""
        return self._entries.get(key)

    def add(self, key: bytes, entry: Entry) -> None:
        """Add an entry that is newer than all others."""
        self.written_bytes += len(key) + entry.size_bytes
        older = self._entries.get(key)
        if older is None:
            self._new.append(key)
            self.size_bytes += len(key)
        else:
            self.size_bytes -= older.size_bytes
            entry = merge_entries(entry, older)
        self._entries[key] = entry
        self.size_bytes += entry.size_bytes
        self.deletions += entry.kind == DELETION

    def list_rows(self, low: bytes = b"", high: bytes = b"") -> Iterator[tuple[bytes, Entry]]:
        """Yield the (key, entry) pairs from ``low`` to ``high`` (exclusive; empty means no limit), in key order."""
        keys, entries = self._sort_keys(), self._entries
        for place in range(bisect_left(keys, low), bisect_left(keys, high) if high else len(keys)):
            yield keys[place], entries[keys[place]]

    def find_key_after(self, low: bytes, count: int) -> bytes:
        """Return the key reached by skipping ``count`` keys from ``low``; empty if there is no such key."""
        keys = self._sort_keys()
        place = bisect_left(keys, low) + count
        return keys[place] if place < len(keys) else b""

    def _sort_keys(self) -> list[bytes]:
        if len(self._new) > _SORT_ABOVE * len(self._keys):
            self._keys += self._new
            self._keys.sort()
        else:
            for key in self._new:
                insort(self._keys, key)
        self._new = []
        return self._keys

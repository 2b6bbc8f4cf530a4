"""Pages, which store a table's rows and index entries, and the page changes that redo records contain.

A page is one block of the data disk. Pangu writes a block atomically, so a crash leaves no torn page, and no doublewrite
buffer is needed. A page carries the sequence number of the last redo record that changed it, so that no record is applied
twice.
"""

from bisect import bisect_left
from collections.abc import Mapping
from typing import Any

import msgpack

#: The columns of a primary key, which sort in this order.
Key = tuple[int | str, ...]
#: Columns of a row by name. A row is never changed in place.
Row = Mapping[str, Any]
#: Change of a page: its number, what is done, and two arguments.
#: ``put`` key value, ``remove`` key, ``cut`` key (all entries from this key on), ``make`` level entries.
Change = tuple[int, str, Any, Any]

#: The size of a page, as that of a block of the data disk.
PAGE_BYTES = 4096
#: Size of an index entry: a key and the number of a page.
ENTRY_BYTES = 32

_pack = msgpack.Packer().pack


class Page:
    """One page in memory: sorted keys, each with a row or, above level 0, the number of a child page."""

    __slots__ = ("dirty_since", "keys", "level", "lsn", "number", "values")

    def __init__(self, number: int, level: int, keys: list[Key], values: list[Any], lsn: int = 0) -> None:
        self.number = number
        #: 0 for a leaf, which has rows.
        self.level = level
        self.keys = keys
        self.values = values
        #: Sequence number of the last record that changed it.
        self.lsn = lsn
        #: Sequence number of the first record whose change is not on the disk; 0 for a clean page.
        self.dirty_since = 0

    def find(self, key: Key) -> Any:
        """The value of a key; None if it is not there."""
        place = bisect_left(self.keys, key)
        return self.values[place] if place < len(self.keys) and self.keys[place] == key else None

    def change(self, what: str, first_arg: Any, two: Any) -> None:
        """Apply one redo operation to the page: ``put``, ``remove``, ``cut`` (truncate) or ``make`` (rebuild)."""
        keys, values = self.keys, self.values
        if what == "make":
            self.level = first_arg
            self.keys, self.values = [key for key, _ in two], [value for _, value in two]
            return
        place = bisect_left(keys, first_arg)
        if what == "cut":
            del keys[place:], values[place:]
        elif what == "put":
            if place < len(keys) and keys[place] == first_arg:
                values[place] = two
            else:
                keys.insert(place, first_arg)
                values.insert(place, two)
        elif place < len(keys) and keys[place] == first_arg:
            del keys[place], values[place]

    def serialize(self) -> bytes:
        """The page as it is written to the disk."""
        image: bytes = _pack((self.lsn, self.level, self.keys, self.values))
        return image


def deserialize_page(number: int, image: bytes) -> Page:
    """Deserialize a page from its on-disk image."""
    lsn, level, keys, values = msgpack.unpackb(image, use_list=False, strict_map_key=False)
    return Page(number, level, list(keys), list(values), lsn)

"""Clustered index: the rows of a table in the leaves of a B+ tree, in the order of their primary keys.

Everything here is computed on pages in memory. If one is missing, :class:`PageMissing` is raised before anything has
changed; the caller reads the page and retries. Empty leaves are removed from the index. Their pages are not reused.
"""

from bisect import bisect_right
from collections.abc import Callable
from typing import Any

from feitian_sim.services.rds.engine.pages import Change, Key, Page, Row
from feitian_sim.services.rds.engine.tables import INDEX_ENTRIES, Table


class PageMissing(Exception):
    """A page is not in memory."""

    def __init__(self, number: int) -> None:
        super().__init__(number)
        self.number = number


class Index:
    """Index of one table. ``page(number)`` gives a page or raises :class:`PageMissing`."""

    def __init__(self, table: Table, root: int, page: Callable[[int], Page]) -> None:
        self.table = table
        self._root = root
        self._page = page

    def trace_path(self, key: Key) -> list[Page]:
        """The pages from the root to the leaf of a key."""
        page = self._page(self._root)
        path = [page]
        while page.level:
            page = self._page(page.values[max(0, bisect_right(page.keys, key) - 1)])
            path.append(page)
        return path

    def find(self, key: Key) -> Row | None:
        """Return the row with this key, or None."""
        row: Row | None = self.trace_path(key)[-1].find(key)
        return row

    def scan(self, low: Key, high: Key, maximum: int) -> list[tuple[Key, Row]]:
        """Return up to ``maximum`` rows from key ``low`` to ``high`` (exclusive; empty means no limit)."""
        found: list[tuple[Key, Row]] = []
        start: Key | None = low
        while start is not None and (not high or start < high):
            path = self.trace_path(start)
            leaf = path[-1]
            for key, row in zip(leaf.keys, leaf.values, strict=True):
                if key < low:
                    continue
                if (high and key >= high) or len(found) == maximum:
                    return found
                found.append((key, row))
            start = _find_next_leaf_start(path, start)
        return found

    # Changes: each is applied at once, and appended to ``changes``

    def put(self, key: Key, row: Row, new_page: Callable[[], Page], changes: list[Change]) -> None:
        """Write a row."""
        path = self.trace_path(key)
        _do(path[-1], "put", key, row, changes)
        maximum = self.table.max_rows
        for place in range(len(path) - 1, -1, -1):
            page = path[place]
            if len(page.keys) <= maximum:
                return
            maximum = INDEX_ENTRIES
            if place:
                self._split(page, path[place - 1], key >= page.keys[-1], new_page, changes)
            else:
                self._raise_root(page, new_page, changes)

    def _split(
        self, page: Page, above: Page, grew_at_end: bool, new_page: Callable[[], Page], changes: list[Change]
    ) -> None:
        # Where rows come in the order of their keys, the left page stays full, as in InnoDB.
        half = len(page.keys) - 1 if grew_at_end else len(page.keys) // 2
        right = new_page()
        moved = tuple(zip(page.keys[half:], page.values[half:], strict=True))
        _do(right, "make", page.level, moved, changes)
        _do(page, "cut", moved[0][0], None, changes)
        if moved[0][0] <= above.keys[0]:
            # The first child also takes the keys below its entry. That entry must stay before the new one.
            _do(above, "remove", above.keys[0], None, changes)
            _do(above, "put", page.keys[0], page.number, changes)
        _do(above, "put", moved[0][0], right.number, changes)

    def _raise_root(self, root: Page, new_page: Callable[[], Page], changes: list[Change]) -> None:
        """Split a full root: move its entries to two new pages, which become its children."""
        half, parts = len(root.keys) // 2, []
        entries = tuple(zip(root.keys, root.values, strict=True))
        for part in (entries[:half], entries[half:]):
            page = new_page()
            _do(page, "make", root.level, part, changes)
            parts.append((part[0][0], page.number))
        _do(root, "make", root.level + 1, tuple(parts), changes)

    def remove(self, key: Key, changes: list[Change]) -> None:
        """Delete a row."""
        path = self.trace_path(key)
        _do(path[-1], "remove", key, None, changes)
        for page, above in zip(path[:0:-1], path[-2::-1], strict=True):
            if page.keys or len(above.keys) < 2:
                return
            _do(above, "remove", above.keys[above.values.index(page.number)], None, changes)


def _find_next_leaf_start(path: list[Page], key: Key) -> Key | None:
    """The key at which the next leaf starts; None after the last."""
    for page in path[-2::-1]:
        place = max(1, bisect_right(page.keys, key))
        if place < len(page.keys):
            return page.keys[place]
    return None


def _do(page: Page, what: str, first_arg: Any, two: Any, changes: list[Change]) -> None:
    page.change(what, first_arg, two)
    changes.append((page.number, what, first_arg, two))

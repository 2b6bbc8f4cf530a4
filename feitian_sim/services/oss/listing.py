"""Pagination of object lists: which rows of the index a page shows, and where the scan continues. Pure.

Names that contain the delimiter after the prefix are grouped into one *common prefix*, like a folder, and the scan skips
the folder's contents. The scan reads small batches where there are folders, and growing batches where there are none.
"""

from collections.abc import Callable, Iterable

from feitian_sim.services.oss.messages import ObjectInfo, ObjectsListed
from feitian_sim.services.oss.names import RowKey, name_in, skip_prefix, split_row_key
from feitian_sim.services.oss.object_rows import Version

#: Rows that are read at first where there may be folders.
_FEWEST_ROWS = 16


class Page:
    """Builds one page of an object listing from index scans.

    ``build_index_path``: maps an object name to its path in the index. ``maximum``: the maximum number of entries.
    """

    def __init__(
        self, build_index_path: Callable[[str], bytes], prefix: str, delimiter: str, after: str, maximum: int
    ) -> None:
        self._path_of = build_index_path
        self._prefix = prefix
        self._delimiter = delimiter
        self._maximum = maximum
        self._objects: list[ObjectInfo] = []
        self._prefixes: list[str] = []
        self._entries = 0
        self._last = ""
        self._is_cut = False
        self._at_once = _FEWEST_ROWS if delimiter else maximum + 1
        first = build_index_path(prefix)
        #: Where the scan continues.
        self.low: bytes = first
        #: Where it ends.
        self.high: bytes = skip_prefix(first)
        if after:
            # The last entry of the page before may have been a folder.
            folder = self._find_common_prefix(after)
            self._advance(build_index_path(after), is_folder=folder == after)

    @property
    def is_full(self) -> bool:
        """Whether the page needs no more rows."""
        return self._is_cut or self.low >= self.high

    @property
    def wanted(self) -> int:
        """The number of rows to read next. One extra row is requested to detect whether another page follows."""
        return min(self._maximum - self._entries + 1, self._at_once)

    def add(self, rows: Iterable[tuple[RowKey, Iterable[Version]]], *, is_last: bool) -> None:
        """Add the rows of a scan, each with the versions to show. ``is_last``: whether no more rows follow."""
        self._at_once *= 4
        for key, versions in rows:
            path = b"".join(key)
            if path < self.low:
                # In a folder that is shown already.
                self._at_once = _FEWEST_ROWS
                continue
            shown = tuple(versions)
            if not shown:
                self.low = path + b"\0"
                continue
            if self._entries == self._maximum:
                self._is_cut = True
                return
            name = name_in(key)
            folder = self._find_common_prefix(name)
            if folder:
                self._prefixes.append(folder)
            else:
                self._objects += [
                    build_object_info(name, version, is_latest=place == 0) for place, version in enumerate(shown)
                ]
            self._entries += 1
            self._last = folder or name
            self._advance(self._path_of(self._last), is_folder=bool(folder))
        if is_last:
            self.low = self.high

    def _find_common_prefix(self, name: str) -> str:
        """Return the common prefix under which a name is grouped, or an empty string if it is listed directly."""
        if not self._delimiter or not name.startswith(self._prefix):
            return ""
        place = name.find(self._delimiter, len(self._prefix))
        return name[: place + len(self._delimiter)] if place >= 0 else ""

    def _advance(self, path: bytes, *, is_folder: bool) -> None:
        self.low = max(self.low, skip_prefix(path) if is_folder else path + b"\0")

    def build_reply(self) -> ObjectsListed:
        """Return the finished page as a reply message."""
        return ObjectsListed(tuple(self._objects), tuple(self._prefixes), self._last if self._is_cut else "")


def build_object_info(name: str, version: Version, *, is_latest: bool = True) -> ObjectInfo:
    """Convert a stored object version to the metadata that is returned to clients."""
    return ObjectInfo(
        name, version.etag, version.size_bytes, version.created_ns, version.id, is_latest, version.is_marker
    )


def scan_key(path: bytes) -> tuple[bytes, ...]:
    """Convert an index path to a key for use as the bound of a table scan."""
    first, rest = split_row_key(path)
    return (first, rest) if rest else (first,)

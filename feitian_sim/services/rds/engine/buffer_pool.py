"""Buffer pool: the pages in memory. The least recently used ones make room for others.

A changed (dirty) page is written when its room is needed, or by a checkpoint, and never before the redo records of its
changes are durable (write-ahead logging).
"""

from collections import OrderedDict
from collections.abc import Callable, Generator
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.runtime.warm_cache import WarmItems
from feitian_sim.services.rds.engine.disk import Disk
from feitian_sim.services.rds.engine.index import PageMissing
from feitian_sim.services.rds.engine.pages import PAGE_BYTES, Page, deserialize_page


class BufferPool:
    """Cache of the pages that are stored on a data disk starting at ``offset_bytes``.

    ``origin(number)`` returns the initial content of a page that was never written. ``durable(lsn)`` returns a generator
    that waits until the log is durable up to ``lsn``.
    """

    def __init__(
        self,
        sim: Simulation,
        file: Disk,
        offset_bytes: int,
        maximum: int,
        origin: Callable[[int], Page],
        durable: Callable[[int], Steps],
    ) -> None:
        self._sim = sim
        self._file = file
        self._offset_bytes = offset_bytes
        self._maximum = maximum
        self._origin = origin
        self._durable = durable
        self._pages: OrderedDict[int, Page] = OrderedDict()
        #: Initial pages that are in memory but not used yet.
        self.warm = WarmItems()
        # Reads and writes in flight, by page.
        self._reading: dict[int, CallEvent] = {}
        self._writing: dict[int, CallEvent] = {}
        #: Pages requested, and those of them that had to be read from the disk.
        self.requested = self.read = 0
        self.written = 0

    def access_page(self, number: int) -> Page:
        """Return a cached page and mark it as recently used. Raises :class:`PageMissing` if it is not in memory."""
        page = self._pages.get(number) or self.find_resident(number)
        if page is None:
            raise PageMissing(number)
        self.requested += 1
        self._pages.move_to_end(number)
        return page

    def find_resident(self, number: int) -> Page | None:
        """Return a page if it is in memory, without marking it as recently used; otherwise None."""
        if self.warm.take(number):
            self._pages[number] = self._origin(number)
        return self._pages.get(number)

    def add(self, number: int) -> Page:
        """Add a new, empty page."""
        page = self._pages[number] = Page(number, 0, [], [])
        return page

    def mark_dirty(self, page: Page, lsn: int) -> None:
        """Mark a page as dirty after the redo record ``lsn`` has changed it."""
        page.lsn = lsn
        if not page.dirty_since:
            page.dirty_since = lsn

    def preload(self, count: int) -> Steps:
        """Mark the first ``count`` pages as written on disk, so that reading them has the normal I/O cost."""
        yield from self._file.preload(self._place(0), count * PAGE_BYTES)

    def fetch(self, number: int) -> Steps:
        """Read a page into memory, if it is not there."""
        in_flight = self._reading.get(number) or self._writing.get(number)
        if in_flight is not None:
            yield in_flight
            return
        if self.find_resident(number) is not None:
            return
        reading = self._reading[number] = CallEvent(self._sim)
        try:
            while self.warm and len(self._pages) + len(self.warm) >= self._maximum:
                self.warm.evict()
            if len(self._pages) >= self._maximum:
                yield from self._make_room()
            (image,) = yield from self._file.read(self._place(number), PAGE_BYTES)
            self.read += 1
            self._pages[number] = deserialize_page(number, image) if image else self._origin(number)
        finally:
            del self._reading[number]
            reading.arrived(None)

    def _place(self, number: int) -> int:
        return self._offset_bytes + number * PAGE_BYTES

    def _make_room(self) -> Steps:
        """Evict the least recently used page, writing it first if it is dirty."""
        while len(self._pages) >= self._maximum:
            page = next((candidate for number, candidate in self._pages.items() if number not in self._writing), None)
            if page is None:
                return
            if page.dirty_since:
                yield from self._write(page)
                if page.dirty_since or self._pages.get(page.number) is not page:
                    continue
            del self._pages[page.number]

    def _write(self, page: Page) -> Steps:
        """Write a page's current content to disk. It becomes dirty again if it changes during the write."""
        number, since, lsn, image = page.number, page.dirty_since, page.lsn, page.serialize()
        writing = self._writing[number] = CallEvent(self._sim)
        page.dirty_since = 0
        is_written = False
        try:
            yield from self._durable(lsn)
            yield from self._file.write(self._place(number), PAGE_BYTES, (image,))
            self.written += 1
            is_written = True
        finally:
            if not is_written:
                page.dirty_since = since
            del self._writing[number]
            writing.arrived(None)

    def write_dirty(self) -> Steps:
        """Write all currently dirty pages and flush the disk, for a checkpoint."""
        for page in sorted(
            [dirty_page for dirty_page in self._pages.values() if dirty_page.dirty_since],
            key=lambda dirty_page: dirty_page.number,
        ):
            if page.number in self._writing:
                yield self._writing[page.number]
            if page.dirty_since:
                yield from self._write(page)
        yield from list(self._writing.values())
        yield from self._file.flush()

    # Copies of pages, for other members and for backups

    def read_images(self, first: int, count: int) -> Generator[Any, Any, tuple[bytes, ...]]:
        """Return the current serialized contents of ``count`` pages; empty bytes for pages never written."""
        # Also as they were before the read: a page may be written and dropped while the disk is read.
        changed = self._serialize_resident_pages(first, count)
        stored = yield from self._file.read(self._place(first), count * PAGE_BYTES)
        changed |= self._serialize_resident_pages(first, count)
        return tuple([changed.get(first + place, image) for place, image in enumerate(stored)])

    def _serialize_resident_pages(self, first: int, count: int) -> dict[int, bytes]:
        pages = [self._pages[number] for number in range(first, first + count) if number in self._pages]
        return {page.number: page.serialize() for page in pages if page.lsn}

    def install(self, first: int, images: tuple[bytes, ...]) -> Steps:
        """Overwrite pages with copies from another database server or from a backup."""
        # A read that ended later would bring a former page back.
        yield from list(self._reading.values())
        self.warm = WarmItems()
        for number in range(first, first + len(images)):
            self._pages.pop(number, None)
        yield from self._file.write(self._place(first), len(images) * PAGE_BYTES, images)

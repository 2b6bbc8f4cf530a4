"""The pages that the buffer pools of a database hold at the start, as if its loads had been running for a long time.

A member holds only pages that it has used. A standby answers no query, so it has used only those that the loads change.
"""

from collections.abc import Collection, Iterable, Sequence
from copy import deepcopy
from typing import Protocol

from feitian_sim.runtime.warm_cache import WarmItems, interleave
from feitian_sim.services.rds.config import DatabaseConfig
from feitian_sim.services.rds.engine.pages import PAGE_BYTES
from feitian_sim.services.rds.engine.tables import Layout

#: Most uses that are sampled for each page of a buffer pool. Most uses find an index page or a popular row again.
_USES_PER_PAGE = 30


class PageUser(Protocol):
    """A load whose use of pages can be predicted."""

    def sample_pages(self, layout: Layout, *, only_changed: bool) -> Iterable[int]:
        """Yield, without end, the pages that it uses, or only those whose initial rows it updates or deletes."""
        ...

    def list_changed_tables(self, layout: Layout) -> Collection[str]:
        """Return the tables whose initial rows it updates or deletes."""
        ...


class WarmPages:
    """The initial contents of the buffer pools of one database."""

    def __init__(self, database: DatabaseConfig) -> None:
        self._database = database
        self.loads: list[PageUser] = []
        # By whether the pool is a standby's.
        self._pools: dict[bool, WarmItems] = {}

    def copy_pool(self, layout: Layout, is_standby: bool) -> WarmItems:
        """Return the pages of a standby, or else those of a member that answers queries."""
        if self._database.storage.cold_start or self._database.restore is not None:
            return WarmItems()
        if is_standby not in self._pools:
            self._pools[is_standby] = self._fill_pool(layout, is_standby)
        return deepcopy(self._pools[is_standby])

    def _fill_pool(self, layout: Layout, is_standby: bool) -> WarmItems:
        capacity = self._database.storage.buffer // PAGE_BYTES
        loads = [load for load in self.loads if not is_standby or load.list_changed_tables(layout)]
        samples = (load.sample_pages(layout, only_changed=is_standby) for load in loads)
        recent = interleave(samples, _USES_PER_PAGE * capacity)
        if not is_standby:
            return WarmItems(layout.end, capacity, recent)
        changed = {name for load in loads for name in load.list_changed_tables(layout)}
        tables = [range(table.root, table.end) for name, table in layout.tables.items() if name in changed]
        return _WarmTables(tables, capacity, recent)


class _WarmTables(WarmItems):
    """Warm pages that all belong to some tables, each given as the range of its pages."""

    def __init__(self, tables: Sequence[range], capacity: int, recent: Iterable[int]) -> None:
        self._tables = tables
        items = (item for item in map(self._find_item, recent) if item is not None)
        super().__init__(sum(map(len, tables)), capacity, items)

    def take(self, item: int) -> bool:
        """See :meth:`WarmItems.take`; ``item`` is a page number."""
        position = self._find_item(item) if self else None
        return position is not None and super().take(position)

    def _find_item(self, page: int) -> int | None:
        """Return the position of a page among those of the tables, or None if it is in none of them."""
        earlier_pages = 0
        for pages in self._tables:
            if page in pages:
                return earlier_pages + page - pages.start
            earlier_pages += len(pages)
        return None

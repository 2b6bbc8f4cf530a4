"""Dry runs: the pages that a transaction would use, computed from the initial rows without simulating it."""

from collections.abc import Generator
from typing import Any

from feitian_sim.kernel import Steps
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.engine.tables import Layout
from feitian_sim.services.rds.statements import Delete, SelectRange, Statement, Update


class DryRun(OpenTransaction):
    """A transaction that changes nothing. Its statements yield page numbers in place of events.

    With ``only_changed``, only those that would update or delete a row do so.
    """

    def __init__(self, layout: Layout, *, only_changed: bool = False) -> None:
        self._layout = layout
        self._only_changed = only_changed

    def do(self, *statements: Statement) -> Generator[Any, Any, tuple[Any, ...]]:
        """Yield the pages that the statements use, and return the initial rows that they name."""
        results: list[Any] = []
        for statement in statements:
            layout = self._layout.tables[statement.table]
            rows = layout.table.rows
            if isinstance(statement, SelectRange):
                first = layout.count_rows_before(statement.low)
                end = layout.count_rows_before(statement.high) if statement.high else rows.count
                numbers = range(first, min(end, first + statement.limit))
                results.append(tuple((key, rows.build_row(key)) for key in map(rows.key, numbers)))
                pages = list(dict.fromkeys(page for number in (first, *numbers) for page in layout.locate(number)))
            else:
                number = layout.count_rows_before(statement.key)
                exists = number < rows.count and rows.key(number) == statement.key
                results.append(rows.build_row(statement.key) if exists else None)
                pages = layout.locate(number if exists else number - 1)
            if not self._only_changed or isinstance(statement, Update | Delete):
                yield from pages
        return tuple(results)

    def roll_back(self) -> Steps:
        """Do nothing."""
        yield from ()

"""Facts of loads of YCSB."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("ots.operation", canonical=False)
class TableOperation(Fact):
    """An operation of a load on a table has ended. ``op``: read, update, insert, scan or modify (a read and an update of
    one record). ``error``: its code, empty if it has succeeded."""

    load: str
    op: str
    start_ns: int
    error: str


@fact("ots.load_begun")
class YcsbBegun(Fact):
    """A YCSB load has started. Its table is online with ``records`` records, of which the load wrote ``written``."""

    load: str
    table: str
    records: int
    written: int

"""Facts emitted by YCSB loads."""

from feitian_sim.kernel import Fact, fact


@fact("ots.operation", canonical=False)
class TableOperation(Fact):
    """A YCSB operation has ended.

    ``op``: read, update, insert, scan or modify (a read, then an update of the same record). ``error``: the error code,
    empty on success.
    """

    load: str
    op: str
    start_ns: int
    error: str

    def find_served_load(self) -> str:
        """Return the load, unless there was an error."""
        return "" if self.error else self.load


@fact("ots.load_started")
class YcsbStarted(Fact):
    """A YCSB load has started. Its table is online with ``records`` records, of which the load wrote ``written``."""

    load: str
    table: str
    records: int
    written: int

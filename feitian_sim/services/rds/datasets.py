"""Datasets: tables with initial rows."""

from feitian_sim.services.rds.config import BankDataset, DatabaseConfig, RecordsDataset, TpccDataset
from feitian_sim.services.rds.engine.pages import PAGE_BYTES, Key, Row
from feitian_sim.services.rds.engine.tables import Layout, Table
from feitian_sim.services.rds.tpcc_tables import build_tpcc_tables

#: Table of the bank, whose keys are the accounts' numbers.
ACCOUNTS = "accounts"
#: Table of plain records.
RECORDS = "records"
#: Two headers of the redo log, and the root of the table of commits.
_OVERHEAD_PAGES = 3


class BankAccounts:
    """Accounts of a bank. The total is divided evenly, and the first account gets the remainder."""

    def __init__(self, config: BankDataset) -> None:
        self.count = config.accounts
        self._total = config.total

    def key(self, number: int) -> Key:
        """See :class:`FirstRows`."""
        return (number,)

    def build_row(self, key: Key) -> Row:
        """See :class:`FirstRows`."""
        share, rest = divmod(self._total, self.count)
        return {"balance": share + (0 if key[0] else rest)}


class NumberedRecords:
    """Records with keys 1, 2, 3, ..."""

    def __init__(self, count: int) -> None:
        self.count = count

    def key(self, number: int) -> Key:
        """See :class:`FirstRows`."""
        return (number + 1,)

    def build_row(self, key: Key) -> Row:
        """See :class:`FirstRows`."""
        return {"value": 0}


def build_initial_tables(database: DatabaseConfig) -> tuple[Table, ...]:
    """The initial tables of a database."""
    tables = [Table(table.name, table.row) for table in database.tables]
    if isinstance(database.dataset, BankDataset):
        tables.append(Table(ACCOUNTS, 64, BankAccounts(database.dataset)))
    elif isinstance(database.dataset, TpccDataset):
        tables += build_tpcc_tables(database.dataset.warehouses)
    elif isinstance(database.dataset, RecordsDataset):
        tables.append(Table(RECORDS, database.dataset.record, NumberedRecords(database.dataset.count)))
    return tuple(tables)


def compute_initial_bytes(database: DatabaseConfig, origin: DatabaseConfig) -> int:
    """Return the initial data disk usage: ``origin``'s pages, plus the redo log unless it has its own disk."""
    log_bytes = 0 if database.log_disk else database.storage.log
    return (Layout(build_initial_tables(origin)).end + _OVERHEAD_PAGES) * PAGE_BYTES + log_bytes

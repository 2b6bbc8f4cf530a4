"""Table catalogue of one ODPS project, as the SQL compiler sees it."""

from collections.abc import Callable

from feitian_sim.services.odps.sql.catalogue import Column, ColumnStatistics, PartitionSpec, TableSchema, TableStatistics
from feitian_sim.services.odps.stored_table import StoredTable


class ProjectCatalogue:
    """The table catalogue of one project. See :class:`~.sql.catalogue.Catalogue`.

    ``find``: looks up a table by name. The catalogue records which tables were looked up, so that a plan can be reused
    while those tables are unchanged.
    """

    def __init__(self, find: Callable[[str], StoredTable | None], names: Callable[[], tuple[str, ...]]) -> None:
        self._find = find
        self._names = names
        self.used: dict[str, StoredTable] = {}

    def _use_table(self, name: str) -> StoredTable | None:
        stored = self._find(name.lower())
        if stored is not None:
            self.used[name.lower()] = stored
        return stored

    def find_schema(self, name: str) -> TableSchema | None:
        """The schema of a table."""
        stored = self._use_table(name)
        if stored is None:
            return None
        columns, keys = (
            tuple(Column(*pair) for pair in several) for several in (stored.table.columns, stored.table.partitioned_by)
        )
        return TableSchema(stored.table.name, columns, keys, stored.table.lifecycle_days or None)

    def list_names(self) -> tuple[str, ...]:
        """Return the names of all tables in the project."""
        return self._names()

    def find_statistics(self, name: str) -> TableStatistics | None:
        """Statistics of a table."""
        stored = self._use_table(name)
        if stored is None:
            return None
        partition_rows = tuple(sum(rows for _, _, rows in partition.files) for partition in stored.partitions)
        columns = {summary[0]: ColumnStatistics(*summary[1:]) for summary in stored.table.figures}
        return TableStatistics(sum(partition_rows), columns, partition_rows)

    def list_partitions(self, name: str) -> tuple[PartitionSpec, ...]:
        """The partitions of a table, in order."""
        stored = self._use_table(name)
        if stored is None or not stored.table.partitioned_by:
            return ()
        names = [column for column, _ in stored.table.partitioned_by]
        return tuple(tuple(zip(names, partition.values, strict=True)) for partition in stored.partitions)

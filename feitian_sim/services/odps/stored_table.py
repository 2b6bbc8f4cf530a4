"""Stored table: a table with its partitions, as the master knows them."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.services.odps.records import Partition, Table
from feitian_sim.services.odps.rows import estimate_value_width
from feitian_sim.services.odps.sql.stages import Stage, TableInput
from feitian_sim.services.odps.stage_program import TableFile


@dataclass(frozen=True, slots=True)
class StoredTable:
    """Table with its partitions."""

    table: Table
    partitions: Sequence[Partition]

    def select_files(self, scan: TableInput) -> dict[str, TableFile]:
        """Return the table files that a scan reads after partition pruning, keyed by path."""
        names = [name for name, _ in self.table.partitioned_by]
        wanted = None if scan.partitions is None else {tuple(value for _, value in spec) for spec in scan.partitions}
        files_by_path: dict[str, TableFile] = {}
        for partition in self.partitions:
            if wanted is None or partition.values in wanted:
                values = tuple(zip(names, partition.values, strict=True))
                for path, size_bytes, _ in partition.files:
                    files_by_path[path] = TableFile((scan.name,), size_bytes, values)
        return files_by_path

    @property
    def size_bytes(self) -> int:
        """The size of all its files."""
        return sum(size_bytes for partition in self.partitions for _, size_bytes, _ in partition.files)

    @property
    def types(self) -> dict[str, str]:
        """The type of each column."""
        return dict((*self.table.columns, *self.table.partitioned_by))

    def compute_columns_share(self, columns: Sequence[str]) -> float:
        """Return the fraction of the table's bytes that these columns take up."""
        widths = {name: width for name, _, width, *_ in self.table.figures if width is not None}
        sizes = {name: widths.get(name) or estimate_value_width(kind) for name, kind in self.table.columns}
        wanted = {name.lower() for name in columns}
        return sum_sequentially(size for name, size in sizes.items() if name in wanted) / max(
            1e-9, sum_sequentially(sizes.values())
        )


def sum_scanned_bytes(stage: Stage, tables: Mapping[str, StoredTable]) -> int:
    """Return the table bytes that a stage reads, counting only the partitions and columns that it needs."""
    total_bytes = 0
    for scan in stage.scans:
        stored = tables[scan.table.lower()]
        total_bytes += int(
            stored.compute_columns_share(scan.columns)
            * sum(file.size_bytes for file in stored.select_files(scan).values())
        )
    return total_bytes

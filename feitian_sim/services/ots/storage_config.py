"""Configuration of OTS partition storage and per-request CPU costs."""

from typing import Annotated, Any

from pydantic import Field

from feitian_sim.kernel import Bandwidth, Duration, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Cost, OneOf, Threshold, Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery


class StorageConfig(StrictModel):
    """Storage of partitions: memtables, sorted files, and how they are merged."""

    memtable: Annotated[Size, Threshold("2kB", "64kB"), Acts.CAPACITY] = Field(
        default=mark_as_text("64MiB"),
        gt=0,
        description="Size of the writes after which a partition writes its memtable to a sorted file, in size units; "
        "default 64MiB. Source: write_buffer_size of RocksDB.",
    )
    block: Annotated[Size, Threshold("256B", "16kB")] = Field(
        default=mark_as_text("64KiB"),
        gt=0,
        description="Size of a block of a sorted file, in size units: what is read for one row; default 64KiB. Source: "
        "Bigtable, OSDI 2006, sec. 4.",
    )
    file: Annotated[Size, Threshold("1kB", "64kB")] = Field(
        default=mark_as_text("64MiB"),
        gt=0,
        description="Size of the sorted files that a compaction writes, in size units; default 64MiB. Source: "
        "target_file_size_base of RocksDB.",
    )
    bloom_bits: Annotated[int, OneOf(1, 2)] = Field(
        default=10,
        ge=1,
        le=32,
        description="Bits of the bloom filter for each row (count): 10 let one of a hundred needless reads through; "
        'default 10. Source: RocksDB wiki, "RocksDB Bloom Filter".',
    )
    cache: Annotated[Size, Threshold("1kB", "64kB"), Acts.CAPACITY] = Field(
        default=mark_as_text("64MiB"),
        ge=0,
        description="Size of a partition's block cache, in size units; default 64MiB. Source: own assumption: a "
        "worker of ten partitions with the 1 GB of a tablet server (Bigtable, sec. 7), less its memtables.",
    )
    cold_start: Annotated[bool, OneOf(True, False)] = Field(
        default=False,
        description="Whether the block caches are empty at the start; default false: they are in their steady state. A "
        "partition that is loaded again always has an empty one. Source: set by the experiment.",
    )
    compaction: Annotated[str | dict[str, Any], OneOf("levelled", "tiered")] = Field(
        default="levelled",
        description="Compaction policy, which says what sorted files are merged: levelled, tiered, {kind: tiered, runs: "
        "8}, or file.py:Class; default levelled. Source: the default of RocksDB.",
    )
    merge_rate: Annotated[Bandwidth, Times(0.01, 0.1), Acts.THROTTLE] = Field(
        default=mark_as_text("200MB/s"),
        gt=0,
        description="Rate at which a core merges sorted files, in units of bandwidth; default 200MB/s. Source: own "
        "assumption, of the order that RocksDB's compactions reach without compression.",
    )
    stall_files: Annotated[int, OneOf(8, 12)] = Field(
        default=20,
        ge=2,
        description="Files in level 0 at which writes stall (count); default 20. Source: "
        "level0_slowdown_writes_trigger of RocksDB.",
    )
    stall_memtables: Annotated[int, OneOf(1, 4)] = Field(
        default=2,
        ge=2,
        description="Full memtables in memory at which writes stall (count); default 2. Source: "
        "max_write_buffer_number of RocksDB.",
    )
    dedup_window: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("2m"),
        gt=0,
        description="Deduplication window: how long a partition remembers a write, so that a retry is not executed "
        "again, in time units; default 2m. An older write may be rejected, with an unknown outcome. "
        "Source: twice as long as clients of tables or objects retry a request by default.",
    )


class CostConfig(StrictModel):
    """CPU time of requests at a worker, excluding network and file I/O. Defaults match a 2006 tablet server."""

    read: Annotated[Duration, Cost(), Basis.FITTED] = Field(
        default=mark_as_text("185us"),
        description="Cost of each row that is read by its key, in time units; default 185us. Source: Bigtable, OSDI "
        "2006, fig. 6: two cores read 10,811 rows/s from memory.",
    )
    write: Annotated[Duration, Cost(), Basis.FITTED] = Field(
        default=mark_as_text("226us"),
        description="Cost of each row that is written, in time units; default 226us. Source: as read: 8,850 rows/s.",
    )
    scan: Annotated[Duration, Cost(), Basis.FITTED] = Field(
        default=mark_as_text("130us"),
        description="Cost of each row that a scan returns, in time units; default 130us. Source: as read: 15,385 rows/s.",
    )
    block: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("0s"),
        description="Cost of each block that is not cached, in time units; default 0s. Source: to be fitted to a system "
        "that is measured, as 1.44ms for 64 KB to Bigtable, where 1,212 rows/s were read from files.",
    )

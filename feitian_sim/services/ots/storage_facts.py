"""Facts about the storage of OTS's partitions."""

from feitian_sim.kernel import Fact, fact


@fact("ots.flush")
class Flush(Fact):
    """A partition has written its memtable to a sorted file (minor compaction)."""

    app: str
    partition: int
    rows: int
    size_bytes: int
    start_ns: int


@fact("ots.compaction")
class Compaction(Fact):
    """A partition has merged files into one sorted run at ``level`` (major compaction)."""

    app: str
    partition: int
    level: int
    files: int
    read_bytes: int
    written_bytes: int
    start_ns: int


@fact("ots.stall")
class Stall(Fact):
    """Writes to a partition waited for compactions: ``requests`` requests, starting at ``start_ns``."""

    app: str
    partition: int
    requests: int
    start_ns: int


@fact("ots.partition_use", canonical=False)
class PartitionUse(Fact):
    """Usage statistics of a partition on one worker, up to its unloading or the end of the simulation.

    Reports block cache hits and misses, the size of its rows, and the size of its sorted files.
    """

    app: str
    partition: int
    worker: int
    cache_hits: int
    cache_misses: int
    rows_bytes: int
    files_bytes: int
    #: Whether the partition was still loaded at the end of the run.
    is_end: bool


@fact("ots.cache_use", canonical=False)
class CacheUse(Fact):
    """A partition's block cache hits and misses since the last sample, if any; also emitted when it is unloaded."""

    hits: int
    misses: int

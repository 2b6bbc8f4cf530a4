"""External merge sort: the data that a sort spills to disk and reads back because it exceeds memory.

An instance sorts as much as fits into its memory and writes it to disk as a *run*. It then merges runs, at most
``fan_in`` at a time, until the last merge feeds the instance's computation directly. Data that fits into memory never
touches the disk. Up to ``fan_in`` runs are written and read once. With more, the first merges take only as many runs as
they must (Knuth, The Art of Computer Programming, vol. 3, sec. 5.4.9; Hadoop's ``Merger`` does the same).

A hard disk loses time on data in small pieces, since it must seek to each of them:

* A merge reads a little of each run in turn (``read_bytes``).
* In a shuffle every consumer reads its part of every output. Twice as many producers and consumers make four times as
  many parts, each a quarter as long (Zhang et al., "Riffle", EuroSys 2018, sec. 2.2).

Runs bypass the page cache, which holds only the outputs for the shuffle (:mod:`.output_cache`). So a sort that spills on
a machine with much free memory takes longer here than in reality.
"""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class ExternalSort:
    """The parameters of an external merge sort: memory, merge fan-in and read sizes."""

    #: Memory for the data that is being sorted.
    memory_bytes: int
    #: Runs that are merged at a time.
    fan_in: int
    #: Bytes of one run that a merge reads at a time.
    read_bytes: int
    #: Bytes of an earlier instance's output that are read at a time; 0: the consumer's whole part of it.
    part_bytes: int
    #: Disk seeks per part.
    moves: int

    def count_runs(self, size_bytes: int) -> int:
        """Return the number of sorted runs for this much data."""
        return -(-size_bytes // self.memory_bytes)

    def count_spilled_bytes(self, size_bytes: int) -> int:
        """Return the bytes that are written to disk and read again to sort this much data.

        A run is written once for each merge that it goes through: its depth in the tree of merges. The depths of r runs
        add up to q r + ceil(f (r - f^q) / (f - 1)), where f is the fan-in and f^q the largest power of it up to r (Knuth,
        vol. 1, sec. 2.3.4.5).
        """
        runs, fan_in = self.count_runs(size_bytes), self.fan_in
        if runs <= 1:
            return 0
        levels, whole = 0, 1
        while whole * fan_in <= runs:
            levels, whole = levels + 1, whole * fan_in
        depths = levels * runs + -(-fan_in * (runs - whole) // (fan_in - 1))
        return size_bytes * depths // runs

    def count_reads(self, size_bytes: int) -> int:
        """Return the number of disk reads that the merges need for ``size_bytes`` of data."""
        return -(-size_bytes // self.read_bytes)

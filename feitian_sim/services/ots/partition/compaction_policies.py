"""Compaction policies: pure logic that selects which sorted files of a partition are merged next.

*Write amplification* is the number of bytes that a policy writes per byte flushed from memtables. With ``levelled``, each
level holds up to ``factor`` times the bytes of the level above, and a byte is written at most ``factor`` times per level.
With ``tiered``, a byte is written once per level, at the cost of slower reads and more space (Dayan and others, "Monkey",
SIGMOD 2017, sec. 2).
"""

from abc import abstractmethod
from bisect import bisect_left, bisect_right
from collections.abc import Mapping, Sequence
from itertools import accumulate
from typing import Any, Literal

from pydantic import Field

from feitian_sim.kernel import Size, StrictModel, build_policy, mark_as_text, record
from feitian_sim.services.ots.partition.sorted_file import FileMeta

Files = Sequence[FileMeta]


@record
class Compaction:
    """A planned compaction: the files to merge, and the level and sorted run of the output."""

    inputs: tuple[FileMeta, ...]
    level: int
    run: int = 0


class CompactionPolicy(StrictModel):
    """Compaction policy: chooses which files are merged next."""

    @abstractmethod
    def choose(self, files: Files) -> Compaction | None:
        """Return the next compaction to run, or None if none is needed."""

    @abstractmethod
    def level_of(self, size_bytes: int) -> int:
        """Return the LSM level in which to place preloaded data of this total size."""


class LevelledCompaction(CompactionPolicy):
    """Levelled compaction: each level from 1 on is one sorted run; an oversized level merges a file into the next.

    Source: RocksDB's levelled compaction (github.com/facebook/rocksdb/wiki, "Leveled Compaction").
    """

    kind: Literal["levelled"] = "levelled"
    level0_files: int = Field(
        default=4,
        ge=1,
        description="Files in level 0 that trigger a merge into level 1 (count); default 4. Source: "
        "level0_file_num_compaction_trigger of RocksDB.",
    )
    level1: Size = Field(
        default=mark_as_text("256MiB"),
        gt=0,
        description="Size of level 1, in size units; default 256MiB. Source: max_bytes_for_level_base of RocksDB.",
    )
    factor: int = Field(
        default=10,
        ge=2,
        description="Factor by which each level is larger than the one above (count); default 10. Source: "
        "max_bytes_for_level_multiplier of RocksDB.",
    )

    def choose(self, files: Files) -> Compaction | None:
        """Choose a compaction: level 0 first, then the level that is fullest relative to its target size."""
        newest = [file for file in files if not file.level]
        if len(newest) >= self.level0_files:
            return _merge_into_next_level(newest, files)
        levels: dict[int, list[FileMeta]] = {}
        for file in files:
            if file.level:
                levels.setdefault(file.level, []).append(file)
        fullest, maximum = 0, 1.0
        for level, held in levels.items():
            fill = sum([file.size_bytes for file in held]) / (self.level1 * self.factor ** (level - 1))
            if fill > maximum:
                fullest, maximum = level, fill
        if fullest:
            return _merge_into_next_level([_find_least_overlapping(levels[fullest], levels.get(fullest + 1, ()))], files)
        return _choose_cut_file(files) or self._choose_by_deletions(files)

    def _choose_by_deletions(self, files: Files) -> Compaction | None:
        """Choose a compaction for a file in which at least half of the entries are deletion markers.

        The markers move down a level, or are dropped if no older data exists, as with CompactOnDeletionCollector of
        RocksDB.
        """
        for file in files:
            if 2 * file.deletions < file.rows:
                continue
            if not any(other.age > file.age and other.overlaps(file.low, file.high) for other in files):
                return Compaction((file,), file.level, file.run)
            return _merge_into_next_level(
                [other for other in files if not other.level] if not file.level else [file], files
            )
        return None

    def level_of(self, size_bytes: int) -> int:
        """Return the first level whose target size is at least ``size_bytes``."""
        level = 1
        while size_bytes > self.level1 * self.factor ** (level - 1):
            level += 1
        return level


class TieredCompaction(CompactionPolicy):
    """Tiered compaction: once a level has enough runs, they are merged into one run of the next level.

    Source: SizeTieredCompactionStrategy of Cassandra; universal compaction of RocksDB.
    """

    kind: Literal["tiered"] = "tiered"
    runs: int = Field(
        default=4,
        ge=2,
        description="Runs of a level that are merged into one (count); default 4. Source: min_threshold of Cassandra.",
    )
    smallest: Size = Field(
        default=mark_as_text("64MiB"),
        gt=0,
        description="Size of a run of level 0, which determines the level of the initial data, in size "
        "units; default 64MiB. Source: the default of the memtable.",
    )

    def choose(self, files: Files) -> Compaction | None:
        """Choose a compaction of the newest level that has enough sorted runs."""
        levels: dict[int, dict[int, None]] = {}
        for file in files:
            levels.setdefault(file.level, {})[file.run] = None
        for level in sorted(levels):
            if len(levels[level]) >= self.runs:
                inputs = tuple(file for file in files if file.level == level)
                return Compaction(inputs, level + 1, max(levels[level]))
        if files and 2 * sum([file.deletions for file in files]) >= sum([file.rows for file in files]):
            oldest = max(files, key=lambda file: file.age)
            return Compaction(tuple(files), oldest.level, oldest.run)
        return _choose_cut_file(files)

    def level_of(self, size_bytes: int) -> int:
        """Return the level whose sorted runs have about this size."""
        level = 0
        while size_bytes > self.smallest * self.runs**level:
            level += 1
        return level


POLICIES: Mapping[str, type[CompactionPolicy]] = frozendict({"levelled": LevelledCompaction, "tiered": TieredCompaction})


def resolve_compaction_policy(value: str | Mapping[str, Any] | CompactionPolicy) -> CompactionPolicy:
    """Return the policy for an id, a ``{kind: id, ...options}`` mapping or a policy object. Raises ValueError."""
    return build_policy(value, POLICIES, "compaction policy")


def _merge_into_next_level(chosen: Files, files: Files) -> Compaction:
    """Return a compaction that merges ``chosen`` with the overlapping files of the next level."""
    level = chosen[0].level + 1
    low, high = min(file.low for file in chosen), max(file.high for file in chosen)
    below = [file for file in files if file.level == level and file.overlaps(low, high)]
    return Compaction((*chosen, *below), level)


def _find_least_overlapping(held: Files, below: Files) -> FileMeta:
    """Return the file that overlaps the next level least for its size (RocksDB's kMinOverlappingRatio)."""
    below = sorted(below, key=lambda file: file.low)
    lows, highs = [file.low for file in below], [file.high for file in below]
    until = list(accumulate([file.size_bytes for file in below], initial=0))

    def compute_overlap_ratio(file: FileMeta) -> float:
        first = bisect_right(highs, file.low)
        return (until[max(first, bisect_left(lows, file.high))] - until[first]) / file.size_bytes

    return min(held, key=lambda file: (compute_overlap_ratio(file), file.low))


def _choose_cut_file(files: Files) -> Compaction | None:
    """Choose a compaction that removes other partitions' rows from a file, as HBase does after a split."""
    return next((Compaction((file,), file.level, file.run) for file in files if file.is_cut), None)

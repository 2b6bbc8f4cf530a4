"""Contract test for compaction policies.

``check_compaction_policy(MyPolicy())`` raises AssertionError that says which rule was broken. The same files must give
the same choice. A merge must not skip a file with overlapping keys whose age lies between its inputs and its output, or
older rows would hide newer ones. Merging must terminate.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from feitian_sim.kernel import Simulation
from feitian_sim.process_lock import hold_process_lock
from feitian_sim.services.ots.partition.compaction_policies import Compaction, CompactionPolicy
from feitian_sim.services.ots.partition.sorted_file import FileMeta

#: Keys are numbers below this.
KEYS = 1 << 32
_KEY_BYTES = 5
_MAX_MERGES = 1000


class ModelPartition:
    """Metadata-only model of a partition's sorted files, for testing compaction policies.

    All keys are new, and evenly spread in each file.
    """

    def __init__(self, policy: CompactionPolicy, file_bytes: int) -> None:
        self._policy = policy
        self._file_bytes = file_bytes
        self._named = self._runs = 0
        self.files: list[FileMeta] = []
        #: Bytes that came from memtables, and that all compactions have written.
        self.flushed_bytes = self.written_bytes = 0

    def flush(self, size_bytes: int, low: int = 0, high: int = KEYS) -> None:
        """Flush a memtable with keys from ``low`` to ``high``, then compact until the policy is done."""
        for _ in self.flush_stepwise(size_bytes, low, high):
            pass

    def flush_stepwise(self, size_bytes: int, low: int, high: int) -> Iterator[Compaction]:
        """Flush like :meth:`flush`, but yield each merge before applying it."""
        self._runs += 1
        self._add(0, self._runs, low, high, size_bytes)
        self.flushed_bytes += size_bytes
        self.written_bytes += size_bytes
        for _ in range(_MAX_MERGES):
            chosen = self._policy.choose(tuple(self.files))
            if chosen is None:
                return
            yield chosen
            self._merge(chosen)
        raise AssertionError(f"after {_MAX_MERGES} merges there is always another one")

    @property
    def amplification(self) -> float:
        """Write amplification: bytes written per byte flushed from memtables."""
        return self.written_bytes / self.flushed_bytes

    def sum_level_bytes(self) -> Sequence[int]:
        """Bytes in each level."""
        deepest = max(file.level for file in self.files)
        return [sum(file.size_bytes for file in self.files if file.level == level) for level in range(deepest + 1)]

    def _add(self, level: int, run: int, low: int, high: int, size_bytes: int) -> None:
        self._named += 1
        start, end = low.to_bytes(_KEY_BYTES), high.to_bytes(_KEY_BYTES)
        meta = FileMeta(
            name=f"{self._named}",
            level=level,
            run=run,
            low=start,
            high=end,
            size_bytes=size_bytes,
            blocks_bytes=size_bytes,
            index_bytes=0,
            rows=size_bytes,
        )
        self.files.append(meta)

    def _merge(self, chosen: Compaction) -> None:
        gone = {file.name for file in chosen.inputs}
        self.files = [file for file in self.files if file.name not in gone]
        size_bytes = sum(file.size_bytes for file in chosen.inputs)
        low = int.from_bytes(min(file.low for file in chosen.inputs))
        high = int.from_bytes(max(file.high for file in chosen.inputs))
        count = max(1, round(size_bytes / self._file_bytes))
        if len(chosen.inputs) > 1:
            # One file alone only moves.
            self.written_bytes += size_bytes
        for start, end in pairwise(low + (high - low) * place // count for place in range(count + 1)):
            self._add(chosen.level, chosen.run, start, end, size_bytes // count)


@hold_process_lock()
def check_compaction_policy(policy: CompactionPolicy) -> None:
    """Check a policy on 100 memtable flushes, half of which cover only part of the key range."""
    draw = Simulation(seed=1).stream("testing.compaction")
    partition = ModelPartition(policy, file_bytes=16 << 20)
    for number in range(100):
        low, high = 0, KEYS
        if number % 2:
            low = int(KEYS * draw.uniform())
            high = low + 1 + int(KEYS * draw.uniform())
        for chosen in partition.flush_stepwise(64 << 20, low, high):
            assert chosen == policy.choose(tuple(partition.files)), "the same files give different choices"
            _check_ages(chosen, partition.files)
    assert policy.level_of(0) <= policy.level_of(1 << 40), "more data lies in a newer level than less"


def _check_ages(chosen: Compaction, files: Sequence[FileMeta]) -> None:
    """Assert that a compaction skips no overlapping file whose age lies between its inputs and its output."""
    age, inputs = (chosen.level, -chosen.run), {file.name for file in chosen.inputs}
    for file in files:
        for merged in chosen.inputs if file.name not in inputs else ():
            hidden = min(merged.age, age) <= file.age <= max(merged.age, age) and file.overlaps(merged.low, merged.high)
            assert not hidden, f"a merge of {merged} into level {chosen.level} passes {file}, which has the same keys"

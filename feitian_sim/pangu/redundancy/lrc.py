"""Local reconstruction codes (Huang et al., "Erasure Coding in Windows Azure Storage", ATC 2012).

The k chunks form l local groups, each with one local parity; r global parities cover all chunks. A single loss in a local
group is rebuilt from that group alone. The code is *maximally recoverable*, as in the paper: each local parity makes up
for one loss in its group, and each global parity for one more loss anywhere. For r > 2 such a code needs a large finite
field, so a library that works on bytes may decode fewer loss patterns.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from math import comb

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.redundancy.scheme import Masks, Redundancy, count_pieces, mask_of


@dataclass(frozen=True)
class LocalReconstruction(Redundancy):
    """A local reconstruction code with ``k`` data chunks. Raises ValueError for invalid parameters."""

    k: int
    local_count: int
    global_count: int

    def __post_init__(self) -> None:
        if self.local_count < 1 or self.global_count < 1:
            raise ValueError(f"{self.name} needs at least one local and one global parity, as in lrc-12-2-2")
        if self.k % self.local_count or self.k < 2 * self.local_count:
            raise ValueError(
                f"{self.name}: {self.k} chunks do not make {self.local_count} equal local groups of two or more, "
                "as they do in lrc-12-2-2"
            )
        super().__post_init__()

    @property
    def name(self) -> str:
        """The scheme's name in a scenario, such as ``lrc-12-2-2``."""
        return f"lrc-{self.k}-{self.local_count}-{self.global_count}"

    @property
    def width(self) -> int:
        """The number of fragments in a stripe: data chunks plus parity chunks."""
        return self.k + self.local_count + self.global_count

    @property
    def data_count(self) -> int:
        """The number of data chunks in a stripe."""
        return self.k

    @property
    def group_size(self) -> int:
        """The number of data chunks covered by one local parity."""
        return self.k // self.local_count

    @cached_property
    def local_groups(self) -> tuple[int, ...]:
        """A fragment bit mask for each local parity group: its data chunks and its parity chunk."""
        size = self.group_size
        return tuple(
            mask_of((*range(group * size, (group + 1) * size), self.k + group)) for group in range(self.local_count)
        )

    @cached_property
    def _group_of(self) -> tuple[int, ...]:
        """For each fragment, the bit mask of its local parity group; 0 for a global parity."""
        return tuple(sum(group for group in self.local_groups if group >> piece & 1) for piece in range(self.width))

    def compute_margins(self, missing: Masks) -> npt.NDArray[np.int8]:
        """For each mask of missing fragments, return how many more losses are always safe; -1 if data is lost."""
        wide = missing.astype(np.int64)
        # Global parities that are present and not needed yet.
        spare = self.global_count - count_pieces(wide)
        # Whether a local group has used its parity and has more to lose.
        exposed = np.zeros(missing.shape, dtype=np.bool_)
        for group in self.local_groups:
            hit = wide & group
            spare += hit != 0
            exposed |= (hit != 0) & (hit != group)
        # Otherwise a fatal set must enter a whole local group, unless the global parities that are needed are enough.
        exposed |= self.global_count - count_pieces(wide >> (self.k + self.local_count)) > spare
        return np.where(spare < 0, -1, spare + ~exposed).astype(np.int8)

    def compute_margin(self, missing: int) -> int:
        """Return how many more fragment losses one stripe can always survive; -1 if data is already lost."""
        if missing not in self._margins:
            self._margins[missing] = super().compute_margin(missing)
        return self._margins[missing]

    @cached_property
    def _margins(self) -> dict[int, int]:
        return {}

    def count_fatal_sets(self, losses: int) -> int:
        """Return the number of combinations of ``losses`` missing fragments that lose data."""
        return self._count_undecodable(losses, self.local_count)

    def losing_sets(self, losses: int) -> int:
        """Return the number of combinations of ``losses`` missing fragments that lose one given data chunk.

        Such a combination is undecodable, and includes the chunk and at least one more fragment of its local parity
        group.
        """
        return sum(
            comb(self.group_size, more) * self._count_undecodable(losses - 1 - more, self.local_count - 1, used=more)
            for more in range(1, min(self.group_size, losses - 1) + 1)
        )

    def covered(self, parity: int) -> range:
        """Return the indexes of the data fragments from which parity fragment ``parity`` is computed."""
        group = parity - self.k
        return (
            range(group * self.group_size, (group + 1) * self.group_size) if group < self.local_count else range(self.k)
        )

    def _count_undecodable(self, losses: int, groups: int, used: int = 0) -> int:
        """Count the undecodable sets of ``losses`` fragments among the global parities and ``groups`` local groups.

        Other losses are assumed to need ``used`` global parities already.
        """
        # Sets by their size and by the number of local groups that they touch.
        sets = {(size, 0): comb(self.global_count, size) for size in range(self.global_count + 1)}
        for _ in range(groups):
            more: dict[tuple[int, int], int] = {}
            for (size, touched), count in sets.items():
                for lost in range(self.group_size + 2):
                    key = (size + lost, touched + (lost > 0))
                    more[key] = more.get(key, 0) + count * comb(self.group_size + 1, lost)
            sets = more
        return sum(sets.get((losses, touched), 0) for touched in range(losses + used - self.global_count))

    def reads(self, piece: int, missing: int, order: Sequence[int] | None = None) -> tuple[int, ...] | None:
        """Return the fragments to read to rebuild fragment ``piece``, or None if it cannot be rebuilt.

        These are the rest of its local parity group if that is intact; otherwise k fragments: the surviving data chunks,
        plus parities in place of the missing ones.
        """
        missing |= 1 << piece
        group = self._group_of[piece]
        if group & missing == 1 << piece:
            return tuple(other for other in range(self.width) if (group & ~missing) >> other & 1)
        there = self._list_present(missing, order)
        data = [other for other in there if other < self.k]
        first_global = self.k + self.local_count
        local = [other for other in there if self.k <= other < first_global and self._group_of[other] & missing]
        chosen = [*data, *local, *(other for other in there if other >= first_global)][: self.k]
        return tuple(sorted(chosen)) if len(chosen) == self.k else None

    def read_counts(self, pieces: npt.NDArray[np.integer], missing: Masks) -> npt.NDArray[np.int8]:
        """Return how many fragments must be read to rebuild each fragment in ``pieces``; 0 if unrecoverable."""
        own = 1 << pieces.astype(np.int64)
        gone = missing.astype(np.int64) | own
        is_local = np.array(self._group_of, dtype=np.int64)[pieces] & gone == own
        return np.where(is_local, self.group_size, np.where(self.mask_fatal(gone), 0, self.k)).astype(np.int8)

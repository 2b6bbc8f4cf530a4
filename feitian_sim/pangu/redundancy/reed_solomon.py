"""Maximum distance separable (MDS) schemes, where any k fragments can rebuild all the others.

These are Reed-Solomon codes and replication.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from math import comb

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.redundancy.scheme import Masks, Redundancy, count_pieces

#: As ``pangu.replicas``.
_MAX_REPLICAS = 8


@dataclass(frozen=True)
class _AnyPieces(Redundancy):
    """Base class of MDS schemes, where only the number of missing replicas or fragments matters."""

    def compute_margins(self, missing: Masks) -> npt.NDArray[np.int8]:
        left: npt.NDArray[np.int8] = np.maximum(self.width - self.data_count - count_pieces(missing), -1)
        return left

    def compute_margin(self, missing: int) -> int:
        return max(self.width - self.data_count - missing.bit_count(), -1)

    def count_fatal_sets(self, losses: int) -> int:
        return comb(self.width, losses) if losses >= self.fewest_fatal else 0

    def losing_sets(self, losses: int) -> int:
        return comb(self.width - 1, losses - 1) if losses >= self.fewest_fatal else 0

    def reads(self, piece: int, missing: int, order: Sequence[int] | None = None) -> tuple[int, ...] | None:
        there = self._list_present(missing | 1 << piece, order)
        return tuple(sorted(there[: self.data_count])) if len(there) >= self.data_count else None

    def read_counts(self, pieces: npt.NDArray[np.integer], missing: Masks) -> npt.NDArray[np.int8]:
        gone = missing.astype(np.int64) | 1 << pieces.astype(np.int64)
        return np.where(self.mask_fatal(gone), 0, self.data_count).astype(np.int8)


@dataclass(frozen=True)
class Replication(_AnyPieces):
    """Replication: stores ``copies`` whole copies of each chunk. Raises ValueError for an invalid count."""

    copies: int

    def __post_init__(self) -> None:
        if not 1 <= self.copies <= _MAX_REPLICAS:
            raise ValueError(f"a chunk has 1 to {_MAX_REPLICAS} replicas, not {self.copies}")

    @property
    def name(self) -> str:
        """The scheme's name in a scenario, such as ``replicas-3``."""
        return f"replicas-{self.copies}"

    @property
    def width(self) -> int:
        """The number of replicas of a chunk."""
        return self.copies

    @property
    def data_count(self) -> int:
        """Always 1: all replicas are copies of a single data chunk."""
        return 1


@dataclass(frozen=True)
class ReedSolomon(_AnyPieces):
    """Systematic Reed-Solomon code of k chunks and m parities (Reed and Solomon, J. SIAM 1960). Raises ValueError."""

    k: int
    m: int

    def __post_init__(self) -> None:
        if self.m < 1:
            raise ValueError(f"{self.name} has no parity: write rs-{self.k}-1 or more, or replicas-1")
        if self.k < 2:
            raise ValueError(f"a code needs at least 2 chunks of data; for one, write replicas-{self.m + 1}")
        super().__post_init__()

    @property
    def name(self) -> str:
        """The scheme's name in a scenario, such as ``rs-6-3``."""
        return f"rs-{self.k}-{self.m}"

    @property
    def width(self) -> int:
        """The number of fragments in a stripe: data chunks plus parity chunks."""
        return self.k + self.m

    @property
    def data_count(self) -> int:
        """The number of data chunks in a stripe."""
        return self.k


@dataclass(frozen=True)
class Punctured(_AnyPieces):
    """Redundancy of already degraded data: ``pieces`` fragments remain, of which ``tolerated`` may be lost."""

    pieces: int
    tolerated: int

    @property
    def name(self) -> str:
        """A description; no scenario can name this scheme."""
        return f"{self.data_count} of {self.pieces}"

    @property
    def width(self) -> int:
        """The number of replicas or fragments that remain."""
        return self.pieces

    @property
    def data_count(self) -> int:
        """The number of replicas or fragments that must survive for the data to be readable."""
        return self.pieces - self.tolerated


def puncture(scheme: Redundancy, missing: int, fatal: int) -> Redundancy:
    """Return what is left of ``scheme`` without ``missing`` pieces, if ``fatal`` missing pieces in all lose data."""
    rest = Punctured(scheme.width - missing, fatal - 1 - missing)
    return rest.interleaved if scheme.is_interleaved else rest

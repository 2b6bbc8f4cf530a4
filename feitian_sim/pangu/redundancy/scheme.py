"""The interface of redundancy schemes: replication and erasure codes."""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field
from functools import cached_property

import numpy as np
import numpy.typing as npt

#: The widest group: a set of pieces fits in an int64.
MAX_PIECES = 62

#: Sets of pieces as bit masks, of any shape, in an integer type that has a bit for each piece.
Masks = npt.NDArray[np.integer]


def mask_of(pieces: Iterable[int]) -> int:
    """Return the bit mask with one bit set for each of these distinct replica or fragment indexes."""
    return sum(1 << piece for piece in pieces)


def count_pieces(masks: Masks) -> npt.NDArray[np.int8]:
    """Return the number of replicas or fragments (set bits) in each mask."""
    return np.bitwise_count(masks).astype(np.int8)


@dataclass(frozen=True)
class Redundancy(ABC):
    """Base class of replication and erasure codes. ``missing`` is a bit mask of lost replicas or fragments."""

    #: Whether every object is interleaved over the data pieces of its stripe (``pangu.coding.stripe_unit``). The pieces
    #: that an undecodable stripe has left are then useless, so all of its chunks count as lost.
    is_interleaved: bool = field(default=False, init=False, repr=False)

    def __post_init__(self) -> None:
        if self.width > MAX_PIECES:
            raise ValueError(f"{self.name} has {self.width} pieces; at most {MAX_PIECES} can be simulated")

    @property
    @abstractmethod
    def name(self) -> str:
        """The scheme's name in a scenario, such as ``rs-6-3``."""

    @property
    @abstractmethod
    def width(self) -> int:
        """The number of replicas of a chunk, or of data plus parity chunks in a stripe."""

    @property
    @abstractmethod
    def data_count(self) -> int:
        """The number of data chunks in a stripe (k); 1 under replication."""

    @cached_property
    def interleaved(self) -> Redundancy:
        """The same scheme with ``is_interleaved`` set."""
        scheme = copy(self)
        object.__setattr__(scheme, "is_interleaved", True)
        return scheme

    @property
    def repair_read_count(self) -> int:
        """The pieces that are read to restore a single lost data piece."""
        return len(self.reads(0, 1) or (0,))

    @property
    def is_code(self) -> bool:
        """Whether the scheme is an erasure code rather than replication."""
        return self.data_count > 1

    @property
    def data_share_ratio(self) -> float:
        """The fraction of stored bytes that are data rather than redundancy, assuming full stripes."""
        return self.data_count / self.width

    @property
    def fewest_fatal(self) -> int:
        """The fewest missing replicas or fragments that can lose data (the code's minimum distance)."""
        return self.compute_margin(0) + 1

    def count_groups(self, chunks: int) -> int:
        """Return the number of stripes or replica sets needed to store ``chunks`` data chunks."""
        return -(-chunks // self.data_count)

    @abstractmethod
    def compute_margins(self, missing: Masks) -> npt.NDArray[np.int8]:
        """For each mask of missing fragments, return how many more losses are always safe; -1 if data is lost."""

    def compute_margin(self, missing: int) -> int:
        """Return how many more losses one stripe or replica set can always survive; -1 if data is already lost."""
        return int(self.compute_margins(np.array([missing], dtype=np.int64))[0])

    def mask_fatal(self, missing: Masks) -> npt.NDArray[np.bool_]:
        """For each mask of missing replicas or fragments, return whether some data cannot be rebuilt."""
        return self.compute_margins(missing) < 0

    def is_fatal(self, missing: int) -> bool:
        """Return whether losing the replicas or fragments in the bit mask ``missing`` loses data."""
        return self.compute_margin(missing) < 0

    @abstractmethod
    def count_fatal_sets(self, losses: int) -> int:
        """Return the number of combinations of ``losses`` missing replicas or fragments that lose data."""

    @abstractmethod
    def losing_sets(self, losses: int) -> int:
        """Return the number of combinations of ``losses`` missing fragments that lose one given data chunk."""

    def count_destroying_sets(self, losses: int) -> int:
        """As :meth:`losing_sets`, but a chunk of an interleaved stripe is lost with any other."""
        return self.count_fatal_sets(losses) if self.is_interleaved else self.losing_sets(losses)

    def compute_mean_chunks_lost(self, losses: int) -> float:
        """Return the mean number of data chunks lost, given that ``losses`` missing fragments lose data."""
        return self.data_count * self.count_destroying_sets(losses) / self.count_fatal_sets(losses)

    def list_lost(self, missing: int) -> list[int]:
        """Return the data pieces whose chunks are lost without the pieces in the bit mask ``missing``."""
        if not self.is_fatal(missing):
            return []
        pieces = range(self.data_count)
        if self.is_interleaved:
            return list(pieces)
        return [piece for piece in pieces if missing >> piece & 1 and self.reads(piece, missing) is None]

    def count_lost(self, missing: Masks) -> npt.NDArray[np.int8]:
        """For each mask of missing fragments, return the number of data chunks in :meth:`list_lost`."""
        lost = np.zeros(missing.shape, dtype=np.int8)
        fatal = self.mask_fatal(missing)
        if self.is_interleaved:
            lost[fatal] = self.data_count
            return lost
        masks = missing[fatal].astype(np.int64)
        for piece in range(self.data_count if len(masks) else 0):
            lost[fatal] += (masks >> piece & 1 == 1) & (self.read_counts(np.full(len(masks), piece), masks) == 0)
        return lost

    def covered(self, parity: int) -> Sequence[int]:
        """Return the indexes of the data fragments from which parity fragment ``parity`` is computed."""
        return range(self.data_count)

    @abstractmethod
    def reads(self, piece: int, missing: int, order: Sequence[int] | None = None) -> tuple[int, ...] | None:
        """Return the fragments to read to rebuild fragment ``piece``, ascending; None if it cannot be rebuilt.

        Used for degraded reads, which fetch the same range of each, and by default for repairs. ``piece`` counts as
        missing. ``order`` lists all fragments, most preferred first; the default is by number.
        """

    def sub_pieces(self) -> int:
        """Return the number of equal, consecutive parts of a piece that repairs can read (its sub-packetization)."""
        return 1

    def repair_reads(
        self, piece: int, missing: int, order: Sequence[int] | None = None
    ) -> Mapping[int, Sequence[int]] | None:
        """Return the ascending sub-pieces to read of each helper to repair ``piece``; None if it cannot be rebuilt.

        The arguments are those of :meth:`reads`, whose pieces are read whole by default. Each run of adjacent sub-pieces
        costs a disk seek.
        """
        reads = self.reads(piece, missing, order)
        return None if reads is None else dict.fromkeys(reads, range(self.sub_pieces()))

    def find_fault(self, piece: int, missing: int, reads: Mapping[int, Sequence[int]]) -> str:
        """Describe why ``reads`` is no valid result of :meth:`repair_reads`; empty if it is one."""
        for helper, parts in reads.items():
            if not 0 <= helper < self.width or (missing | 1 << piece) >> helper & 1:
                return f"names piece {helper}, which is not a surviving piece"
            if not len(parts) or list(parts) != sorted(set(parts)) or not 0 <= parts[0] <= parts[-1] < self.sub_pieces():
                return f"must list ascending sub-pieces of piece {helper}, from 0 to {self.sub_pieces() - 1}"
        k = self.data_count
        known = {data for helper in reads for data in (self.covered(helper) if helper >= k else (helper,))}
        unknown = [data for data in (self.covered(piece) if piece >= k else (piece,)) if data not in known]
        if unknown:
            return f"names no piece that covers data piece {unknown[0]}: see covered()"
        # The cut-set bound of a code that survives any m losses (Dimakis et al., IEEE Trans. Inf. Theory 2010).
        share, bound = sum(map(len, reads.values())) / self.sub_pieces(), len(reads) / max(1, len(reads) - k + 1)
        if (len(reads) >= k and share >= bound - 1e-9) or self.fewest_fatal <= self.width - k:
            return ""
        if len(reads) < k:
            return f"names {len(reads)} pieces, and an MDS code cannot repair from fewer than k = {k}"
        return f"takes {share:g} pieces, below the cut-set bound of {bound:g}"

    @abstractmethod
    def read_counts(self, pieces: npt.NDArray[np.integer], missing: Masks) -> npt.NDArray[np.int8]:
        """Return how many fragments must be read to rebuild each fragment in ``pieces``; 0 if unrecoverable.

        ``pieces`` and ``missing`` have the same shape.
        """

    def _list_present(self, missing: int, order: Sequence[int] | None) -> list[int]:
        return [piece for piece in (range(self.width) if order is None else order) if not missing >> piece & 1]

"""The base class of a user's own erasure code, and the value of ``pangu.redundancy`` that names one."""

from collections.abc import Mapping
from dataclasses import dataclass, fields
from functools import cached_property
from itertools import combinations
from typing import Any

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.redundancy.reed_solomon import ReedSolomon
from feitian_sim.pangu.redundancy.scheme import Masks, mask_of


@dataclass(frozen=True)
class ErasureCode(ReedSolomon):
    """The base class of your own systematic code: pieces 0 to ``k`` - 1 are data, and the next ``m`` are parities.

    By default any k pieces decode the stripe, and a repair reads them whole. Override :meth:`sub_pieces` and
    :meth:`repair_reads` for repairs that read parts of pieces. Override :meth:`reads` and :meth:`covered` for other
    decoding rules; the losses that the code survives are then derived from ``reads``, by enumeration. Further options are
    fields of a frozen dataclass. A set of pieces is a bit mask, with bit i for piece i.
    """

    @property
    def name(self) -> str:
        """The name in results, such as ``clay-10-4``."""
        options = (str(getattr(self, field.name)) for field in fields(self) if field.name != "is_interleaved")
        return "-".join([type(self).__name__.lower(), *options])

    @property
    def _is_mds(self) -> bool:
        return type(self).reads is ReedSolomon.reads

    @cached_property
    def _margins(self) -> dict[int, int]:
        return {}

    def _list_loss_masks(self, losses: int) -> list[int]:
        return [mask_of(pieces) for pieces in combinations(range(self.width), losses)]

    def _count_lost(self, missing: int) -> int:
        return sum(self.reads(piece, missing) is None for piece in range(self.k) if missing >> piece & 1)

    def is_fatal(self, missing: int) -> bool:
        """Return whether losing the pieces in the bit mask ``missing`` loses data."""
        return missing.bit_count() > self.m or (not self._is_mds and self._count_lost(missing) > 0)

    def compute_margin(self, missing: int) -> int:
        """Return how many more losses the stripe can always survive; -1 if data is already lost."""
        if self._is_mds:
            return super().compute_margin(missing)
        if missing not in self._margins:
            worse = (self.compute_margin(missing | 1 << piece) for piece in self._list_present(missing, None))
            self._margins[missing] = -1 if self.is_fatal(missing) else 1 + min(worse)
        return self._margins[missing]

    def compute_margins(self, missing: Masks) -> npt.NDArray[np.int8]:
        """Return :meth:`compute_margin` for each mask."""
        masks, inverse = np.unique(missing, return_inverse=True)
        return np.array([self.compute_margin(mask) for mask in masks.tolist()], np.int8)[inverse].reshape(missing.shape)

    def count_fatal_sets(self, losses: int) -> int:
        """Return the number of combinations of ``losses`` missing pieces that lose data."""
        if self._is_mds or losses > self.m:
            return ReedSolomon(self.k, self.m).count_fatal_sets(losses)
        return sum(map(self.is_fatal, self._list_loss_masks(losses)))

    def losing_sets(self, losses: int) -> int:
        """Return the number of combinations of ``losses`` missing pieces that lose a given data chunk, on average."""
        if self._is_mds:
            return super().losing_sets(losses)
        return -(-sum(map(self._count_lost, self._list_loss_masks(losses))) // self.k)

    def read_counts(self, pieces: npt.NDArray[np.integer], missing: Masks) -> npt.NDArray[np.int8]:
        """Return the number of :meth:`reads` for each piece and mask; 0 if it cannot be rebuilt."""
        pairs = list(zip(pieces.ravel().tolist(), missing.ravel().tolist(), strict=True))
        counts = {(piece, mask): len(self.reads(piece, mask | 1 << piece) or ()) for piece, mask in dict.fromkeys(pairs)}
        return np.array([counts[pair] for pair in pairs], np.int8).reshape(missing.shape)


class LoadedCode(dict[str, Any]):
    """The value ``{kind: file.py:Class, k: 10, m: 4}`` of a scenario whose class is loaded, with its object."""

    def __init__(self, written: Mapping[str, Any], code: ErasureCode) -> None:
        super().__init__(written)
        self.code = code


def resolve_custom_code(value: Mapping[str, Any]) -> ErasureCode:
    """Return the code that ``value`` names. Raises ValueError.

    Until its class is loaded, an MDS code of the same shape stands for it, so that lint need not execute the file.
    """
    if isinstance(value, LoadedCode):
        return value.code
    k, m = value.get("k"), value.get("m")
    if ".py:" not in str(value.get("kind")) or type(k) is not int or type(m) is not int:
        raise ValueError(
            "write your own code with its numbers of data and parity pieces, as in {kind: file.py:Class, k: 10, m: 4}, "
            "or a built-in one as in rs-6-3"
        )
    return ErasureCode(k, m)

"""File popularity: selects an operation's file among n, as a pure function of one uniform random number.

Under Zipf's law the file of rank k (from 1) is chosen in proportion to 1 / k^exponent. The rank is the position in the
list, so files that a load adds later are less popular than the first ones. Each choice costs one binary search in the
cumulative weights.
"""

from bisect import bisect_right

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import portable_math
from feitian_sim.workloads.popularity_config import Popularity, ZipfPopularity

_FIRST = 1024


class Chooser:
    """Maps a uniform random number to a file index, following a popularity distribution."""

    __slots__ = ("_popularity", "_sums")

    def __init__(self, popularity: Popularity) -> None:
        self._popularity = popularity
        self._sums = np.zeros(0)

    def position(self, uniform: float, count: int) -> int:
        """Return the index, among ``count`` files, at quantile ``uniform`` of the popularity distribution."""
        assert count > 0, f"a choice among {count} files"
        if not isinstance(self._popularity, ZipfPopularity):
            return min(int(uniform * count), count - 1)
        if count > len(self._sums):
            self._grow(self._popularity.exponent, count)
        sums = self._sums.data
        return min(bisect_right(sums, uniform * sums[count - 1], 0, count), count - 1)

    def compute_positions(self, uniforms: portable_math.FloatArray, count: int) -> npt.NDArray[np.int64]:
        """Apply :meth:`position` to each element."""
        if not isinstance(self._popularity, ZipfPopularity):
            return np.minimum((uniforms * count).astype(np.int64), count - 1)
        if count > len(self._sums):
            self._grow(self._popularity.exponent, count)
        return np.asarray(np.searchsorted(self._sums[: count - 1], uniforms * self._sums[count - 1], side="right"))

    def _grow(self, exponent: float, count: int) -> None:
        # Running sums of a longer list start with those of the shorter: growing changes no earlier choice.
        size = max(_FIRST, 2 * len(self._sums), count)
        self._sums = np.cumsum(portable_math.powers(np.arange(1, size + 1, dtype=np.float64), -exponent))

"""Hash functions for placement policies that compute locations instead of choosing them at random."""

import numpy as np
import numpy.typing as npt

Words = npt.NDArray[np.uint64]
Floats = npt.NDArray[np.float64]

_GAMMA = np.uint64(0x9E3779B97F4A7C15)
_FIRST, _SECOND = np.uint64(0xBF58476D1CE4E5B9), np.uint64(0x94D049BB133111EB)
_SHIFTS = (np.uint64(30), np.uint64(27), np.uint64(31))


def hash_pairs(key: npt.NDArray[np.integer] | Words, part: npt.NDArray[np.integer]) -> Words:
    """Hash each pair of ``key`` and ``part`` to 64 bits; the two arrays are broadcast together.

    This is one step of SplitMix64 (Steele et al., OOPSLA 2014). Chain calls to hash tuples:
    ``hash_pairs(hash_pairs(seed, group), server)``. Both arguments must be arrays, because numpy warns about the intended
    overflow for scalars.
    """
    word: Words = key.astype(np.uint64) ^ part.astype(np.uint64)
    word += _GAMMA
    word ^= word >> _SHIFTS[0]
    word *= _FIRST
    word ^= word >> _SHIFTS[1]
    word *= _SECOND
    word ^= word >> _SHIFTS[2]
    return word


def hash_rows(rows: npt.NDArray[np.integer]) -> Words:
    """Return a 64-bit hash of each row of a table. The order of the columns matters."""
    hashes = np.zeros(len(rows), dtype=np.uint64)
    for column in rows.T:
        hashes = hash_pairs(hashes, column)
    return hashes


def compute_straws(hashes: Words, weights: Floats) -> Floats:
    """Convert hashes to scores ("straws"), each of which is highest with a probability proportional to weight.

    The score is ``ln(u) / weight`` for u uniform in (0, 1). This is straw2 of CRUSH, and also weighted rendezvous
    hashing, since ``-weight / ln(u)`` gives the same order. A server that is added or gains weight takes data from the
    others, and no data moves among the others. With equal weights, u gives the same order and is used instead. A weight
    of 0 gives minus infinity.
    """
    uniform = (hashes >> np.uint64(11)).astype(np.float64) + 0.5
    positive_weights = weights[weights > 0]
    if not len(positive_weights):
        return np.full(uniform.shape, -np.inf)
    if (positive_weights != positive_weights[0]).any():
        uniform *= 2.0**-53
        np.log(uniform, out=uniform)
        uniform /= np.maximum(weights, 1.0)
    if len(positive_weights) < weights.size:
        uniform[np.broadcast_to(weights <= 0, uniform.shape)] = -np.inf
    return uniform


def convert_to_uniforms(hashes: Words) -> Floats:
    """Convert hashes to numbers that are uniform in (0, 1)."""
    return ((hashes >> np.uint64(11)).astype(np.float64) + 0.5) * 2.0**-53


class Rankings:
    """For each key, lists items in the order of their :func:`compute_straws`, without computing a straw for every item.

    The items lie side by side on a line, each as long as its weight; ``ends`` are their cumulative weights, the last at
    least 1. A key has an endless sequence of random points on the line. The order in which they first hit the items has
    the distribution of the straws. Items that are appended only insert points into the sequence, so no data moves
    among the others. This is ASURA (Ishikawa, arXiv:1309.7720); a point costs about three hashes.
    """

    def __init__(self, keys: Words, ends: Floats) -> None:
        self._keys, self._ends = keys, ends
        # By level and key, the points drawn from [0, 2**level).
        self._drawn = np.zeros((int(ends[-1]).bit_length() + 1, len(keys)), dtype=np.int32)

    def draw(self, rows: npt.NDArray[np.int64]) -> npt.NDArray[np.int64]:
        """Return the item that the next point hits, for the keys with these distinct indices. Items repeat."""
        points, beyond = np.empty(len(rows)), np.arange(len(rows))
        while len(left := beyond):
            for level in reversed(range(len(self._drawn))):
                drawn, at = self._drawn[level], rows[left]
                drawn[at] += 1
                uniform = convert_to_uniforms(hash_pairs(self._keys[at], ~(drawn[at] << 7 | level)))
                points[left] = uniform * 2.0**level
                # The lower half has a sequence of its own, which a line of half the length uses too.
                if not len(left := left[uniform < 0.5]):
                    break
            beyond = beyond[points[beyond] >= self._ends[-1]]
        return np.searchsorted(self._ends, points, side="right")

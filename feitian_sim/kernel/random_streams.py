"""Random streams: random numbers keyed by identity, not by order (design rule 2).

The n-th draw of a stream depends on the seed, the run, the stream's name, its entity, its purpose and n, and on nothing
else. A new component, another policy or a re-ordered message changes no draws of other streams. The key is a BLAKE2b hash
of the identity. The draws are numpy's counter-based Philox4x64 (Salmon et al., SC'11), whose integer output is the same
for every numpy version; any draw can also be accessed by index.
"""

from array import array
from collections.abc import MutableSequence, Sequence
from functools import lru_cache
from hashlib import blake2b
from typing import Any

import numpy as np
import numpy.typing as npt

FloatArray = npt.NDArray[np.float64]

#: 2**-53: the spacing of doubles just below one.
_SPACING = 1.1102230246251565e-16
#: Draws in a stream's first block; each block is four times the one before, up to the largest.
_FIRST_LENGTH = 4
_LARGEST_BLOCK = 1024
#: Up to this many numbers are converted to draws one by one, which is cheaper than an array.
_FEW = 16
_WORD = (1 << 64) - 1
#: The one generator, shared by all streams: creating one costs ten times as much as setting its state, which is done
#: before each use.
_philox: Any = np.random.Philox(key=0)
_starts: Any = {"key": (0, 0), "counter": (0, 0, 0, 0)}
_state = {
    "bit_generator": "Philox",
    "state": _starts,
    "buffer": (0, 0, 0, 0),
    "buffer_pos": 4,
    "has_uint32": 0,
    "uinteger": 0,
}


def derive_stream_key(seed: int, run: int, name: str, entity: str, purpose: str) -> int:
    """The 128-bit key of one stream; the parts are length-prefixed so that no two identities collide."""
    hashed = _hash_of_name(seed, run, name).copy()
    hashed.update(f"{len(entity)}:{entity}{len(purpose)}:{purpose}".encode())
    return int.from_bytes(hashed.digest(), "big")


@lru_cache(256)
def _hash_of_name(seed: int, run: int, name: str) -> blake2b:
    """Return the cached hash of seed, run and name, the key prefix that many streams share."""
    return blake2b("".join(f"{len(part)}:{part}" for part in (str(seed), str(run), name)).encode(), digest_size=16)


def generate_philox(key: int, first: int, count: int) -> npt.NDArray[np.uint64]:
    """Random numbers ``first`` to ``first + count - 1`` of Philox4x64-10 under a key of 128 bits."""
    _starts["key"] = key & _WORD, key >> 64
    _starts["counter"] = first >> 2, 0, 0, 0
    _philox.state = _state
    skipped = first & 3
    numbers: npt.NDArray[np.uint64] = _philox.random_raw(skipped + count)
    return numbers[skipped:] if skipped else numbers


class Stream:
    """A keyed, reproducible sequence of uniform random numbers ("draws").

    Each decision consumes one draw, which distributions turn into a value by their inverse CDF. ``first_block``: the
    number of draws precomputed on first use; it affects only speed, never the values.
    """

    __slots__ = ("_around", "_around_number", "_key", "_left", "_length", "_made")

    def __init__(self, key: int, first_block: int = _FIRST_LENGTH) -> None:
        self._key = key
        # Draws that were computed and not used yet, the next one last. In a list each would take four times the memory.
        self._left = array("d")
        self._made = 0
        self._length = first_block
        # Cached block of four draws around the last one accessed by index: its neighbours are often needed next.
        self._around_number = -1
        self._around: Sequence[float] = ()

    @property
    def count(self) -> int:
        """The number of draws consumed so far, which is also the index of the next draw."""
        return self._made - len(self._left)

    def uniform(self) -> float:
        """The next draw, in the open interval (0, 1)."""
        left = self._left
        if not left:
            self._refill_block()
        return left.pop()

    def uniforms(self, count: int) -> FloatArray:
        """The next ``count`` draws: the same numbers that ``count`` calls of :meth:`uniform` would give."""
        if count <= _FEW:
            return np.array([self.uniform() for _ in range(count)], dtype=np.float64)
        buffered = self._left[: -count - 1 : -1]
        del self._left[len(self._left) - len(buffered) :]
        fresh = count - len(buffered)
        if not fresh:
            return np.array(buffered, dtype=np.float64)
        rest = _to_uniform(generate_philox(self._key, self._made, fresh))
        self._made += fresh
        return np.concatenate([np.array(buffered, dtype=np.float64), rest]) if buffered else rest

    def _refill_block(self) -> None:
        length = self._length
        numbers = generate_philox(self._key, self._made, length)
        self._made += length
        if length < _LARGEST_BLOCK:
            self._length = 4 * length
        if length > _FEW:
            self._left.frombytes(_to_uniform(numbers[::-1]).tobytes())
        else:
            # Most streams give a few draws.
            self._left.fromlist(_convert_to_uniform_list(numbers)[::-1])

    def at(self, number: int) -> float:
        """Return the draw at index ``number`` (from 0) without advancing the stream."""
        # Philox gives four numbers at a time, so the last block of four is kept.
        block = number // 4
        if block != self._around_number:
            self._around_number = block
            self._around = _convert_to_uniform_list(generate_philox(self._key, 4 * block, 4))
        return self._around[number % 4]

    def child(self, purpose: str) -> Stream:
        """Return a new stream keyed by this stream's key and ``purpose``, without advancing this stream."""
        text = f"{self._key}:{purpose}"
        return Stream(int.from_bytes(blake2b(text.encode(), digest_size=16).digest(), "big"))

    def integer(self, limit: int) -> int:
        """An integer in [0, limit). Raises ValueError when ``limit`` is below one."""
        if limit < 1:
            raise ValueError(f"an integer below {limit} cannot be drawn")
        return int(self.uniform() * limit)

    def choice[T](self, options: Sequence[T] | npt.NDArray[Any]) -> T:
        """One of ``options``, each equally likely."""
        chosen: T = options[self.integer(len(options))]
        return chosen

    def permutation(self, count: int) -> npt.NDArray[np.int64]:
        """Return a random permutation of 0..count-1; consumes ``count`` draws."""
        return np.argsort(self.uniforms(count), kind="stable")

    def shuffle[T](self, items: MutableSequence[T]) -> None:
        """Put ``items`` in random order, in place; spends one draw per item."""
        if len(items) <= _FEW:
            # The same as permutation(): a stable sort by as many draws.
            draws = [self.uniform() for _ in items]
            items[:] = [items[position] for position in sorted(range(len(items)), key=draws.__getitem__)]
            return
        items[:] = [items[position] for position in self.permutation(len(items)).tolist()]


def _convert_to_uniform_list(raw: npt.NDArray[np.uint64]) -> list[float]:
    return [((word >> 11) + 0.5) * _SPACING for word in raw.tolist()]


def _to_uniform(raw: npt.NDArray[np.uint64]) -> FloatArray:
    # Signed numbers are converted faster, and these have 53 bits.
    draws: FloatArray = (raw >> np.uint64(11)).view(np.int64).astype(np.float64)
    draws += 0.5
    draws *= _SPACING
    return draws

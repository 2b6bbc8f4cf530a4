"""Bloom filters, which test whether a sorted file may contain a key.

There are no false negatives. The false positive rate is (1 - e^(-k/b))^k, with b bits per key and k probes (Bloom,
"Space/time trade-offs in hash coding", CACM 1970). The probes are derived from one 64-bit hash by double hashing (Kirsch
and Mitzenmacher, "Less hashing, same performance", ESA 2006).
"""

from collections.abc import Sequence
from hashlib import blake2b

import numpy as np

_HALF = 32
_LOW = (1 << _HALF) - 1


def hash_key(key: bytes) -> int:
    """The hash of a key, 64 bits."""
    return int.from_bytes(blake2b(key, digest_size=8).digest())


class BloomFilter:
    """Bloom filter over key hashes. ``bits`` is the bit array, packed eight bits to a byte."""

    __slots__ = ("_count", "bits", "probes")

    def __init__(self, bits: bytes, probes: int) -> None:
        self.bits = bits
        self.probes = probes
        self._count = 8 * len(bits)

    @classmethod
    def of(cls, hashes: Sequence[int], bits_per_key: int) -> BloomFilter:
        """A filter for these hashes, with the best number of probes: bits x ln 2, rounded."""
        probes = max(1, round(bits_per_key * 0.69))
        count = 8 * max(8, -(-bits_per_key * len(hashes) // 8))
        both = np.array(hashes, dtype=np.uint64)
        first, step = both & np.uint64(_LOW), (both >> np.uint64(_HALF)) | np.uint64(1)
        bits = np.zeros(count, dtype=np.bool_)
        for probe in range(probes):
            bits[(first + np.uint64(probe) * step) % np.uint64(count)] = True
        return cls(np.packbits(bits, bitorder="little").tobytes(), probes)

    def may_have(self, hashed: int) -> bool:
        """Return whether the filter may contain the key with this hash."""
        at, step, bits, count = hashed & _LOW, (hashed >> _HALF) | 1, self.bits, self._count
        for _ in range(self.probes):
            place = at % count
            if not bits[place >> 3] >> (place & 7) & 1:
                return False
            at += step
        return True

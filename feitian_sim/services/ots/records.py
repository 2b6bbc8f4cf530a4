"""Records of the Yahoo! Cloud Serving Benchmark (YCSB), with which a table may be preloaded.

Record ``n`` has the key ``user`` and a hash of n as a number, as with YCSB's ``insertorder=hashed``, so that consecutive
insertions are scattered over the table. With ``insertorder=ordered``, the number is n itself, padded with nines and zeros
so that the keys rise and follow the hashed ones. Its fields are ``field0``, ``field1`` and so on.

Source: CoreWorkload and Utils of YCSB 0.17 (Cooper and others, "Benchmarking cloud serving systems with YCSB", SoCC
2010).
"""

from bisect import bisect_left
from functools import lru_cache

import numpy as np
import numpy.typing as npt

from feitian_sim.services.ots.keys import encode_key
from feitian_sim.services.ots.rows import Blob, Row, compute_row_bytes

_OFFSET, _PRIME = 0xCBF29CE484222325, 1099511628211
_WORD = (1 << 64) - 1
_POWERS = [pow(_PRIME, exponent, _WORD + 1) for exponent in range(9)]
#: Maximum number of digits of a hash.
_DIGITS = 19
#: The number in the key of ordered record 0. It has as many digits as a hash, and is larger than any.
_FIRST_ORDERED = 9_999_999_999 * 1_000_000_000


def compute_fnv_hash(number: int) -> int:
    """Return the absolute value of the signed 64-bit FNV-1a hash of a number's eight bytes."""
    value = _OFFSET
    data = number.to_bytes(8, "little").rstrip(b"\0")
    for byte in data:
        value = (value ^ byte) * _PRIME
    # The remaining bytes are zero.
    value = value * _POWERS[8 - len(data)] & _WORD
    return value if value < 1 << 63 else (1 << 64) - value


def record_name(number: int) -> str:
    """The key of a record."""
    return f"user{compute_fnv_hash(number)}"


def build_initial_cell(name: str, size_bytes: int) -> Blob:
    """Return the initial value for every field of a YCSB record, derived from the record's key."""
    return Blob(int(name[4:]).to_bytes(8), size_bytes)


@lru_cache
def list_field_names(count: int) -> tuple[str, ...]:
    """The names of a record's fields."""
    return tuple([f"field{number}" for number in range(count)])


def build_initial_row(name: str, fields: int, field_bytes: int) -> Row:
    """Return the initial column values of a YCSB record."""
    return dict.fromkeys(list_field_names(fields), build_initial_cell(name, field_bytes))


def record_bytes(prefix: bytes, fields: int, field_bytes: int) -> int:
    """Return the size in bytes of a record's row, assuming the longest possible key."""
    name = "user" + "9" * _DIGITS
    return compute_row_bytes(encode_key(prefix, (name,)), build_initial_row(name, fields, field_bytes))


class Records:
    """The first ``count`` YCSB records in key order, as rows of the table with key prefix ``prefix``."""

    def __init__(self, prefix: bytes, count: int, fields: int, field_bytes: int) -> None:
        self.count = count
        # All keys differ in the digits of the hash alone.
        self._start, self._end = encode_key(prefix, ("user|",)).split(b"|")
        self._fields = fields
        self._field_bytes = field_bytes
        self._hashes = _list_hashes_by_key(count).data
        #: The size of each row.
        self.row_bytes = record_bytes(prefix, fields, field_bytes)

    def key(self, number: int) -> bytes:
        """The key of the row at this position."""
        return b"%s%d%s" % (self._start, self._hashes[number], self._end)

    def count_rows_before(self, key: bytes) -> int:
        """Return the number of rows whose key sorts before ``key``."""
        digits = key[len(self._start) : -len(self._end)]
        if not digits.isdigit() or len(digits) > _DIGITS or key != self._start + digits + self._end:
            return bisect_left(range(self.count), key, key=self.key)
        place = bisect_left(_list_padded_hashes(self.count), int(digits.ljust(_DIGITS, b"0")))
        while place < self.count and self.key(place) < key:
            # The key searched for has more trailing zeros.
            place += 1
        return place

    def build_row(self, number: int) -> Row:
        """The cells of the row at this position."""
        return build_initial_row(f"user{self._hashes[number]}", self._fields, self._field_bytes)


class RecordNames:
    """Maps YCSB record numbers to keys. ``count`` records exist at the start; if ``hashed``, their keys are hashes.

    Later records have hashed keys too, unless ``ordered``.
    """

    __slots__ = ("_hashes", "_ordered")

    def __init__(self, count: int, *, hashed: bool, ordered: bool) -> None:
        self._hashes = _compute_hashes(count if hashed else 0).data
        self._ordered = ordered

    def __getitem__(self, number: int) -> str:
        hashes = self._hashes
        if number < len(hashes):
            return f"user{hashes[number]}"
        return f"user{_FIRST_ORDERED + number}" if self._ordered else record_name(number)

    def get_sorted_name(self, place: int) -> str:
        """Return the key at zero-based position ``place`` when the initial records are sorted by key."""
        return f"user{_list_hashes_by_key(len(self._hashes))[place]}" if len(self._hashes) else self[place]


@lru_cache(4)
def _list_hashes_by_key(count: int) -> npt.NDArray[np.uint64]:
    """The hashes of the first ``count`` records in the order of their keys."""
    return _sort_as_text(_compute_hashes(count))


@lru_cache(4)
def _list_padded_hashes(count: int) -> memoryview:
    return _pad_with_zeros(_list_hashes_by_key(count)).data


def _compute_hashes(count: int) -> npt.NDArray[np.uint64]:
    """Return :func:`compute_fnv_hash` of each number from 0 to ``count - 1``."""
    numbers = np.arange(count, dtype=np.uint64)
    values = np.full(count, _OFFSET, dtype=np.uint64)
    for shift in range(0, 64, 8):
        values = (values ^ (numbers >> np.uint64(shift) & np.uint64(255))) * np.uint64(_PRIME)
    return np.where(values < np.uint64(1 << 63), values, np.uint64(0) - values)


def _sort_as_text(hashes: npt.NDArray[np.uint64]) -> npt.NDArray[np.uint64]:
    """Numbers sorted lexicographically by their digits."""
    numbers = np.sort(hashes)
    # Of two numbers that are equal after padding, the stable sort keeps the shorter one first.
    return numbers[np.argsort(_pad_with_zeros(numbers), kind="stable")]


def _pad_with_zeros(numbers: npt.NDArray[np.uint64]) -> npt.NDArray[np.uint64]:
    """Pad each number with trailing decimal zeros to the maximum length of a hash."""
    padded = numbers.copy()
    for digits in (16, 8, 4, 2, 1):
        padded[padded < np.uint64(10 ** (_DIGITS - digits))] *= np.uint64(10**digits)
    return padded

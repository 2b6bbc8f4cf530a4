"""Hash partitioning: which partition a row belongs to when rows are shuffled by key.

The hash depends on values alone, not on their types, the machine, or a library version. So 1, 1.0 and 1.00 go to the same
partition, as do a date and its midnight timestamp. All NULLs go to one partition.
"""

from typing import TYPE_CHECKING, Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

if TYPE_CHECKING:
    from collections.abc import Sequence

    from numpy.typing import NDArray

    Hashes = NDArray[np.uint64]

#: Odd constants of splitmix64 (Steele, Lea, Flood: Fast Splittable Pseudorandom Number Generators, 2014).
_GOLDEN, _MIX_1, _MIX_2 = np.uint64(0x9E3779B97F4A7C15), np.uint64(0xBF58476D1CE4E5B9), np.uint64(0x94D049BB133111EB)
#: An odd number whose powers weigh the bytes of a text.
_BASE = np.uint64(0x100000001B3)
#: Above this a whole number is not exact as a double.
_EXACT = 1 << 53
#: Above this a power of ten is not exact as a double.
_EXACT_SCALE = 22


def split(table: pa.Table, keys: Sequence[str], parts: int) -> list[pa.Table]:
    """Hash-partition a table by `keys` into `parts` tables, preserving the row order within each."""
    if parts == 1:
        return [table]
    hashes = np.zeros(table.num_rows, np.uint64)
    for key in keys:
        hashes = _mix_bits(hashes + _GOLDEN + _hash_column(table.column(key)))
    numbers = _partition_hashes(hashes, parts)
    order = np.argsort(numbers, kind="stable")
    ends = np.searchsorted(numbers[order], np.arange(parts + 1, dtype=np.uint64))
    rows = table.take(pa.array(order))
    return [rows.slice(ends[n], ends[n + 1] - ends[n]) for n in range(parts)]


def partition_synthetic_keys(count: int, salt: Sequence[int], parts: int) -> NDArray[np.int64]:
    """Return the hash partition of each synthetic key from 0 to `count` - 1.

    Each `salt` produces a different set of keys; its values must be at least -1.
    """
    hashes = np.arange(count, dtype=np.uint64)
    for value in salt:
        hashes = _mix_bits(_mix_bits(hashes + _GOLDEN) + np.uint64(value + 1))
    return _partition_hashes(hashes, parts).astype(np.int64)


def _partition_hashes(hashes: Hashes, parts: int) -> Hashes:
    return (hashes >> np.uint64(32)) % np.uint64(parts)


def _mix_bits(values: Hashes) -> Hashes:
    values = (values ^ (values >> np.uint64(30))) * _MIX_1
    values = (values ^ (values >> np.uint64(27))) * _MIX_2
    return values ^ (values >> np.uint64(31))


def _hash_column(column: pa.ChunkedArray) -> Hashes:
    """Return a 64-bit hash of each value; 0 for NULL."""
    kind = column.type
    array = column.combine_chunks()
    if pa.types.is_null(kind) or not len(array):
        return np.zeros(len(array), np.uint64)
    if pa.types.is_boolean(kind):
        array = array.cast(pa.int8())
    elif pa.types.is_date(kind) or pa.types.is_timestamp(kind):
        array = array.cast(pa.timestamp("us")).cast(pa.int64())
    if pa.types.is_nested(kind):
        array, kind = pa.array([repr(value) for value in array.to_pylist()]), pa.string()
    if _is_text(kind):
        found = _hash_strings(array)
    else:
        numbers = _convert_decimals(array) if pa.types.is_decimal(kind) else _convert_to_doubles(array)
        # -0.0 equals 0.0, and one NaN another.
        numbers = np.where(np.isnan(numbers), np.nan, numbers + 0.0)
        found = numbers.view(np.uint64)
    valid = np.asarray(pc.is_valid(array))
    return np.where(valid, _mix_bits(found + _GOLDEN), np.uint64(0))


def _is_text(kind: pa.DataType) -> bool:
    tests = ("is_string", "is_large_string", "is_string_view", "is_binary", "is_large_binary", "is_binary_view")
    return any(getattr(pa.types, test)(kind) for test in tests)


def _convert_to_doubles(array: Any) -> NDArray[np.float64]:
    numbers: NDArray[np.float64] = np.asarray(array.fill_null(0)).astype(np.float64)
    return numbers


def _convert_decimals(array: Any) -> NDArray[np.float64]:
    """Convert decimals to the nearest doubles, so that equal values convert equally at any scale."""
    scale = array.type.scale
    words = np.frombuffer(array.cast(pa.decimal128(38, scale)).buffers()[1], np.int64).reshape(-1, 2)
    low, high = words[array.offset : array.offset + len(array)].T
    numbers: NDArray[np.float64] = low.astype(np.float64) / float(10**scale)
    inexact = (high != low >> 63) | (np.abs(low) >= _EXACT) | (scale > _EXACT_SCALE)
    for place in np.flatnonzero(inexact & np.asarray(pc.is_valid(array))):
        numbers[place] = float(array[int(place)].as_py())
    return numbers


def _hash_strings(array: Any) -> Hashes:
    """Hash each string as the position-weighted sum of its bytes, plus its length."""
    array = array.cast(pa.large_binary())
    bounds = np.frombuffer(array.buffers()[1], np.int64)[array.offset : array.offset + len(array) + 1]
    lengths = np.diff(bounds)
    total = int(bounds[-1] - bounds[0])
    if not total:
        return lengths.astype(np.uint64)
    data = np.frombuffer(array.buffers()[2], np.uint8)[bounds[0] : bounds[-1]].astype(np.uint64)
    places = np.arange(total) - np.repeat(bounds[:-1] - bounds[0], lengths)
    powers = np.cumprod(np.full(int(lengths.max()), _BASE, np.uint64), dtype=np.uint64)
    sums = np.concatenate([np.zeros(1, np.uint64), np.cumsum(data * powers[places], dtype=np.uint64)])
    found: Hashes = sums[bounds[1:] - bounds[0]] - sums[bounds[:-1] - bounds[0]] + lengths.astype(np.uint64)
    return found

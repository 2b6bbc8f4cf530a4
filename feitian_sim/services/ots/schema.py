"""Table schemas, which define the key columns, and the limits on names, keys, rows and requests.

Source of the limits: Alibaba Cloud, Tablestore, "General limits" (alibabacloud.com/help/doc-detail/91524.html) and
"BatchWriteRow" (alibabacloud.com/help/doc-detail/27311.html).
"""

import re
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import get_args

from feitian_sim.kernel import KIB, MIB
from feitian_sim.services.ots.errors import INVALID_KEY, PARAMETER_INVALID, OtsError
from feitian_sim.services.ots.keys import KEY_TYPES, Key, KeyType, encode_key, encode_table_prefix
from feitian_sim.services.ots.rows import Row, compute_cell_bytes, compute_row_bytes

MAX_TABLES = 64
MAX_KEY_COLUMNS = 4
MAX_KEY_COLUMN_BYTES = KIB
MAX_CELL_BYTES = 2 * MIB
#: Columns that one write may set, and that one read may name.
MAX_CELLS = 1024
MAX_COLUMNS_READ = 128
#: Rows of one batch, and the bytes of a write.
MAX_ROWS_READ = 100
MAX_ROWS_WRITTEN = 200
MAX_BYTES_WRITTEN = 4 * MIB
#: Limits on the result of one scan request.
MAX_ROWS_SCANNED = 5000
MAX_BYTES_SCANNED = 4 * MIB

#: Names of tables and columns.
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]{0,254}")
_INTEGERS = range(-(1 << 63), 1 << 63)


class TableSchema:
    """Schema of a table: its name and its ordered key columns.

    ``number`` distinguishes successive tables with the same name. Raises :class:`OtsError` if the name or the columns are
    invalid.
    """

    def __init__(self, name: str, key: Mapping[str, KeyType], number: int = 0) -> None:
        self.name = name
        self.number = number
        #: The key prefix of its rows.
        self.prefix = encode_table_prefix(name, number)
        #: The first key after its rows.
        self.end = encode_table_prefix(name, number + 1)
        self.key = dict(key)
        self._types = tuple(self.key.values())
        if name:
            check_name(name, "table")
        if not 1 <= len(self.key) <= MAX_KEY_COLUMNS:
            raise _build_parameter_error(f"a key has 1 to {MAX_KEY_COLUMNS} columns; found {len(self.key)}")
        for column, kind in self.key.items():
            check_name(column, "column")
            if kind not in get_args(KeyType):
                raise _build_parameter_error(f"key column {column} is {kind!r}; it can be {', '.join(get_args(KeyType))}")

    def encode_key(self, values: Key, *, is_whole: bool = True) -> bytes:
        """Encode a row key, or a key prefix from the leading columns if ``is_whole`` is False.

        Raises :class:`OtsError` if the values do not match the key columns.
        """
        if len(values) > len(self._types) or (is_whole and len(values) < len(self._types)):
            raise OtsError(INVALID_KEY, f"the key of {self.name} has {len(self._types)} columns; found {len(values)}")
        for value, kind in zip(values, self._types, strict=False):
            if KEY_TYPES.get(type(value)) != kind:
                raise OtsError(INVALID_KEY, f"{value!r} in a key of {self.name} must be {kind}")
            if isinstance(value, int):
                if value not in _INTEGERS:
                    raise _build_parameter_error(f"an integer has 64 bits; found {value}")
            elif 4 * len(value) > MAX_KEY_COLUMN_BYTES and compute_cell_bytes(value) > MAX_KEY_COLUMN_BYTES:
                raise _build_parameter_error(
                    f"a key column has at most {MAX_KEY_COLUMN_BYTES} bytes; found {compute_cell_bytes(value)}"
                )
        return encode_key(self.prefix, values)


def check_name(name: str, what: str) -> None:
    """Raise :class:`OtsError` if ``name`` is not a valid table or column name."""
    if not isinstance(name, str) or not _is_name(name):
        raise _build_parameter_error(
            f"{name!r} names no {what}: a name has 1 to 255 letters, digits and _, and starts with no digit"
        )


@lru_cache(1 << 12)
def _is_name(name: str) -> bool:
    return _NAME.fullmatch(name) is not None


def check_and_measure_row(key: bytes, row: Row) -> int:
    """Validate a row to be written and return its size. Raises :class:`OtsError` if it violates a write limit."""
    if len(row) > MAX_CELLS:
        raise _build_parameter_error(f"a write sets at most {MAX_CELLS} columns; found {len(row)}")
    for name in row:
        check_name(name, "column")
    size = compute_row_bytes(key, row)
    if size > MAX_CELL_BYTES:
        for name, cell in row.items():
            if compute_cell_bytes(cell) > MAX_CELL_BYTES:
                raise _build_parameter_error(
                    f"column {name} has at most {MAX_CELL_BYTES} bytes; found {compute_cell_bytes(cell)}"
                )
    return size


def check_count(rows: Sequence[object], maximum: int) -> None:
    """Raises :class:`OtsError` for a batch of no rows, or of too many."""
    if not 1 <= len(rows) <= maximum:
        raise _build_parameter_error(f"a batch has 1 to {maximum} rows; found {len(rows)}")


def _build_parameter_error(text: str) -> OtsError:
    return OtsError(PARAMETER_INVALID, text)

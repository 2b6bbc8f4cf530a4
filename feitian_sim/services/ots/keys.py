"""Order-preserving key encoding: rows sort by table, then by the values of the key columns in their order.

A key starts with its table's *prefix*: the name, a zero byte and a number. A table that is created under the name of a
deleted one has another number, so that their rows never mix. Each column follows as a type and its value: an integer as
eight bytes with the sign flipped, text and bytes up to a zero byte, and a zero byte within them as ``00 ff``. This is the
layout of FoundationDB's tuple layer. So a key can be read without its table's schema, and a worker sees by the keys alone
which table a request touches.

The *catalogue*, the system table that has a row for each table, has the empty name. So it sorts before all others.
"""

from collections.abc import Sequence
from typing import Literal

KeyType = Literal["integer", "string", "binary"]
KeyValue = int | str | bytes
#: The types of key columns by the classes of their values.
KEY_TYPES: dict[type, KeyType] = {int: "integer", str: "string", bytes: "binary"}
#: The values of the key columns, or of the first of them.
Key = tuple[KeyValue, ...]

_BINARY, _STRING, _INTEGER = b"\1", b"\2", b"\3"
_INTEGER_BYTES = 8
_NUMBER_BYTES = 4
_SIGN = 1 << 63
_END = b"\0"
_ESCAPED = b"\0\xff"


def encode_table_prefix(table: str, number: int = 0) -> bytes:
    """Return the prefix of all keys of a table. The prefix for ``number + 1`` is their exclusive upper bound."""
    return table.encode() + _END + number.to_bytes(_NUMBER_BYTES)


def decode_table_name(key: bytes) -> str:
    """The name of a key's table."""
    return key[: key.index(0)].decode()


def encode_key(prefix: bytes, values: Sequence[KeyValue]) -> bytes:
    """Encode the key of a row in the table with this prefix.

    If there are fewer values than key columns, the result is the common prefix of all keys that start with these values.
    Integers must fit in 64 bits, signed.
    """
    key = prefix
    for value in values:
        if isinstance(value, int):
            key += _INTEGER + (value + _SIGN).to_bytes(_INTEGER_BYTES)
        else:
            kind, data = (_STRING, value.encode()) if isinstance(value, str) else (_BINARY, value)
            key += kind + (data.replace(_END, _ESCAPED) if 0 in data else data) + _END
    return key


def decode_key(key: bytes) -> Key:
    """The values of the key columns of a row."""
    values: list[KeyValue] = []
    at = key.index(0) + 1 + _NUMBER_BYTES
    while at < len(key):
        end = _end_of_column(key, at)
        kind = key[at : at + 1]
        if kind == _INTEGER:
            values.append(int.from_bytes(key[at + 1 : end]) - _SIGN)
        else:
            data = key[at + 1 : end - 1].replace(_ESCAPED, _END)
            values.append(data.decode() if kind == _STRING else data)
        at = end
    return tuple(values)


def truncate_to_first_column(key: bytes) -> bytes:
    """Truncate a key after its first column, giving the table's smallest key with that first column.

    Rows with the same first column are always in the same partition, so partitions start at such keys.
    """
    at = key.index(0) + 1 + _NUMBER_BYTES
    return key[: _end_of_column(key, at)] if at < len(key) else key


def _end_of_column(key: bytes, at: int) -> int:
    """Return the offset just past the encoded key column that starts at offset ``at``."""
    if key[at : at + 1] == _INTEGER:
        return at + 1 + _INTEGER_BYTES
    end = key.index(0, at + 1)
    while key[end + 1 : end + 2] == b"\xff":
        end = key.index(0, end + 1)
    return end + 1

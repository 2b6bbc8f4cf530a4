"""Keys of rows as bytes: they sort as their columns do, and can be read without a schema."""

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as some

from feitian_sim.services.ots.keys import (
    decode_key,
    decode_table_name,
    encode_key,
    encode_table_prefix,
    truncate_to_first_column,
)

_OF_TYPE: dict[str, Any] = {
    "integer": some.integers(-(1 << 63), (1 << 63) - 1),
    # Zero bytes and what escapes them are frequent, since they are what can go wrong.
    "string": some.text(some.one_of(some.sampled_from("\0\1ab"), some.characters(codec="utf-8")), max_size=4),
    "binary": some.binary(max_size=1) | some.lists(some.sampled_from([0, 1, 2, 3, 254, 255]), max_size=4).map(bytes),
}
_TABLE = encode_table_prefix("orders", 256)
_SCHEMAS = some.lists(some.sampled_from(sorted(_OF_TYPE)), min_size=1, max_size=4)


def _two_keys(types: list[str]) -> Any:
    values = some.tuples(*(_OF_TYPE[key_type] for key_type in types))
    return some.tuples(values, values)


@pytest.mark.slow
@given(_SCHEMAS.flatmap(_two_keys))
def test_keys_sort_as_their_columns(keys: tuple[tuple[Any, ...], tuple[Any, ...]]) -> None:
    """Python compares tuples column by column, text by code points and bytes by their values."""
    first, second = keys
    assert (encode_key(_TABLE, first) < encode_key(_TABLE, second)) == (first < second)
    assert (encode_key(_TABLE, first) == encode_key(_TABLE, second)) == (first == second)


@pytest.mark.slow
@given(_SCHEMAS.flatmap(_two_keys))
def test_a_key_reports_its_columns_and_its_table(keys: tuple[tuple[Any, ...], tuple[Any, ...]]) -> None:
    """Without a schema."""
    key = encode_key(_TABLE, keys[0])
    assert decode_key(key) == keys[0]
    assert decode_table_name(key) == "orders"


@pytest.mark.slow
@given(_SCHEMAS.flatmap(_two_keys))
def test_keys_with_the_same_first_column_are_together(keys: tuple[tuple[Any, ...], tuple[Any, ...]]) -> None:
    """They lie between that column alone and the next one, where a partition may start."""
    first, second = (encode_key(_TABLE, key) for key in keys)
    assert truncate_to_first_column(first) == encode_key(_TABLE, keys[0][:1])
    assert (truncate_to_first_column(first) == truncate_to_first_column(second)) == (keys[0][0] == keys[1][0])
    assert first.startswith(truncate_to_first_column(first))


def test_a_table_has_its_own_range_of_keys() -> None:
    """Also beside a table whose name starts with its name, and a later one of the same name; the catalogue is first."""
    tables = [("", 0), ("a", 0), ("a", 1), ("a", 255), ("a", 256), ("a_", 0), ("ab", 7)]
    prefixes = [encode_table_prefix(name, number) for name, number in tables]
    for (name, number), prefix, after in zip(tables, prefixes, [*prefixes[1:], b"\xff"], strict=True):
        assert prefix < encode_key(prefix, ("\U0010ffff",)) < encode_table_prefix(name, number + 1) <= after
        assert truncate_to_first_column(prefix) == prefix

"""The partition function: equal keys meet, on every machine and in every version."""

from datetime import date, datetime
from decimal import Decimal
from typing import Any

import numpy as np
import pyarrow as pa
import pytest

from feitian_sim.services.odps.sql import split


def part_of(value: Any, kind: pa.DataType, parts: int = 1000) -> int:
    table = pa.table({"k": pa.array([value], kind)})
    return [part.num_rows for part in split(table, ["k"], parts)].index(1)


@pytest.mark.parametrize("number", [0, 1, -7, 2**31, 2**53 + 1])
def test_equal_numbers_of_any_type_meet(number: int):
    wide = {
        part_of(number, pa.int64()),
        part_of(float(number), pa.float64()),
        part_of(Decimal(number), pa.decimal128(38, 4)),
    }
    assert len(wide) == 1


def test_the_scale_of_a_decimal_does_not_matter():
    values = [Decimal(cents) / 100 for cents in range(3000)]
    columns = [pa.array(values, pa.decimal128(38, scale)) for scale in (2, 18, 30)]
    columns.append(pa.array([float(value) for value in values]))
    tables = [pa.table({"k": column, "n": range(3000)}) for column in columns]
    one, *others = ([part["n"].to_pylist() for part in split(table, ["k"], 50)] for table in tables)
    assert all(other == one for other in others)


def test_a_date_meets_its_midnight():
    assert part_of(date(2024, 3, 1), pa.date32()) == part_of(datetime(2024, 3, 1), pa.timestamp("us"))


def test_zeros_nans_and_nulls_meet():
    assert part_of(0.0, pa.float64()) == part_of(-0.0, pa.float64())
    assert part_of(float("nan"), pa.float64()) == part_of(-float("nan"), pa.float64())
    assert (
        len({part_of(None, kind) for kind in (pa.int64(), pa.string(), pa.date32(), pa.decimal128(5, 1), pa.null())}) == 1
    )


def test_every_row_is_in_one_part_and_parts_are_even():
    keys = pa.table({"k": [f"key-{n}" for n in range(20_000)], "n": range(20_000)})
    parts = split(keys, ["k"], 10)
    assert sorted(np.concatenate([part["n"].to_numpy() for part in parts])) == list(range(20_000))
    # A binomial of 20,000 rows over 10 parts has a standard deviation of 42.
    assert all(abs(part.num_rows - 2000) < 5 * 42 for part in parts)


def test_all_keys_count_and_so_does_their_order():
    keys = pa.table({"a": [1, 2, 1], "b": [2, 1, 3]})
    assert len({n for n, part in enumerate(split(keys, ["a", "b"], 10_000)) if part.num_rows}) == 3


def test_parts_never_change():
    """Pinned: a new version of a library that gave other parts would change every run with a shuffle."""
    values = {
        "number": (42, pa.int64()),
        "text": ("Häuser", pa.string()),
        "decimal": (Decimal("1.10"), pa.decimal128(9, 2)),
    }
    assert {name: part_of(*value) for name, value in values.items()} == {"number": 521, "text": 995, "decimal": 694}

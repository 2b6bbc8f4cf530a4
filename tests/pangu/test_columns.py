"""Compact columns against plain arrays."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.pangu.columns import compact, create_constant, grow_column, pick_rows, write_value

VALUE = st.sampled_from([0, 1, 127, 128, 40_000, 1 << 31, 1 << 40])
GROW = st.tuples(st.just("grow"), st.just(0), st.just(0))
STEP = st.one_of(st.tuples(st.just("write"), st.integers(0, 99), VALUE), GROW)


@pytest.mark.slow
@settings(max_examples=80, deadline=None)
@given(st.lists(VALUE, min_size=1, max_size=20), st.lists(STEP, max_size=12))
def test_a_compact_column_holds_what_a_plain_one_does(values, steps):
    column, plain = compact(np.array(values)), list(values)
    assert column.tolist() == plain
    for what, place, value in steps:
        if what == "write":
            column = write_value(column, place % len(plain), value)
            plain[place % len(plain)] = value
        else:
            column = grow_column(column, len(plain) + 1)
            plain += [0] * (len(column) - len(plain))
    assert column.tolist() == plain
    mask = np.arange(len(plain)) % 3 == 0
    assert pick_rows(column, mask).tolist() == pick_rows(column, np.flatnonzero(mask)).tolist() == plain[::3]


def test_equal_values_take_the_space_of_one():
    column = create_constant(1, 10**9, np.int8)
    assert (len(column), int(column[10**9 - 1]), column.strides) == (10**9, 1, (0,))
    assert compact(np.full(9, 300)).strides == (0,)
    assert compact(np.arange(300)).dtype == np.int16
    some = pick_rows(column, np.arange(5))
    assert (len(some), some.strides) == (5, (0,))

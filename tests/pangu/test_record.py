"""The fields of a record, as Python reads them."""

from feitian_sim.pangu.record import Record


class _Row(Record):
    is_first: bool
    count: int
    is_last: bool
    ratio: float


def test_a_record_reads_the_present_values_of_its_row_as_python_numbers() -> None:
    rows = _Row.allocate(2, is_last=[False, True], ratio=[1.0, 0.1])
    row = rows[1]
    rows["count"][1] = -(2**62) - 1
    values = [row.is_first, row.count, row.is_last, row.ratio]
    assert values == [False, -(2**62) - 1, True, 0.1]
    assert list(map(type, values)) == [bool, int, bool, float]

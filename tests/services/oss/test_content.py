"""Contents behave as the bytes for which they stand, also when they are cut into the records of a file."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.services.oss.content import (
    Run,
    compute_etag,
    concatenate,
    from_record,
    slice_content,
    sum_content_bytes,
    to_records,
)

RUNS = st.builds(Run, st.sampled_from("ab"), st.integers(0, 9), st.integers(1, 9))
CONTENTS = st.lists(RUNS, max_size=5).map(lambda runs: concatenate([tuple(runs)]))


def bytes_of(content):
    """Each byte by its source and place there."""
    return [(run.source, run.start_bytes + at) for run in content for at in range(run.size_bytes)]


@pytest.mark.slow
@given(CONTENTS, CONTENTS, st.integers(0, 50), st.integers(0, 50))
def test_parts_and_sums_are_those_of_the_bytes(one, other, start, end):
    assert bytes_of(concatenate([one, other])) == bytes_of(one) + bytes_of(other)
    assert bytes_of(slice_content(one, start, end)) == bytes_of(one)[start:end]
    assert sum_content_bytes(one) == len(bytes_of(one))


@given(CONTENTS, CONTENTS)
def test_the_entity_tag_is_the_same_exactly_for_the_same_bytes(one, other):
    assert (compute_etag(one) == compute_etag(other)) == (bytes_of(one) == bytes_of(other))


@given(CONTENTS, st.integers(1, 12))
def test_records_say_what_was_written(content, block_bytes):
    records = to_records(content, block_bytes, (b"key", b""))
    assert [size for size, _ in records[:-1]] == [block_bytes] * (len(records) - 1)
    assert concatenate([from_record(value)[0] for _, value in records]) == content
    assert all(from_record(value)[1] == [b"key", b""] for _, value in records)

"""Locations as numpy rows against a dict of sets, and the durable table."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.pangu.master.chunk_table import ChunkTable, Locations

WIDTH = 3
CHUNK, SERVER = st.integers(0, 1500), st.integers(0, 6)
STEP = st.one_of(
    st.tuples(st.just("add"), CHUNK, SERVER),
    st.tuples(st.just("remove"), CHUNK, SERVER),
    st.tuples(st.just("forget"), CHUNK, SERVER),
    st.tuples(st.sampled_from(["add_many", "remove_many"]), st.lists(CHUNK, unique=True, max_size=9), SERVER),
)


@pytest.mark.slow
@settings(max_examples=80, deadline=None)
@given(st.lists(STEP, max_size=60))
def test_locations_agree_with_a_dict_of_lists(steps):
    locations = Locations(WIDTH)
    locations.cover(1501)
    model: dict[int, list[int]] = {}

    def add(chunk: int, server: int) -> None:
        row = model.setdefault(chunk, [])
        if server not in row and len(row) <= WIDTH:
            row.append(server)

    def remove(chunk: int, server: int) -> None:
        if server in model.get(chunk, []):
            model[chunk].remove(server)

    for what, chunks, server in steps:
        match what:
            case "add":
                locations.add(chunks, server)
                add(chunks, server)
            case "remove":
                assert locations.remove(chunks, server) == (server in model.get(chunks, []))
                remove(chunks, server)
            case "forget":
                assert sorted(locations.forget(chunks)) == sorted(model.pop(chunks, []))
            case "add_many":
                locations.add_many(np.array(chunks, dtype=np.int64), server)
                for chunk in chunks:
                    add(chunk, server)
            case "remove_many":
                locations.remove_many(np.array(chunks, dtype=np.int64), server)
                for chunk in chunks:
                    remove(chunk, server)
    for chunk, servers in model.items():
        assert sorted(locations.list_servers(chunk)) == sorted(servers)
        assert locations.count_copies(chunk) == len(servers)
    for server in range(7):
        held = sorted(chunk for chunk, servers in model.items() if server in servers)
        assert locations.list_chunks_on(server).tolist() == held
        assert locations.count_on(server) == len(held)
    chunks = [*model, 2000]
    assert locations.list_servers_by_chunk(chunks) == [locations.list_servers(chunk) for chunk in chunks]


def test_the_table_grows_and_remembers():
    table = ChunkTable()
    table.load(np.full(3000, 5, dtype=np.int64))
    table.add(3000)
    table.raise_version(3000, 2)
    table.seal(3000, 9)
    table.remove(1)
    assert table.count == 3001
    assert table.knows(3000)
    assert not table.knows(1)
    assert not table.knows(-1)
    assert (int(table.versions[3000]), int(table.lengths[3000]), bool(table.sealed[3000])) == (2, 9, True)
    assert table.raised == [3000]


def test_chunks_touched_since_a_time_are_known():
    locations = Locations(WIDTH)
    for chunk, now_ns in ((0, 1), (1, 2), (2, 3), (0, 4)):
        locations.touch(chunk, now_ns)
    assert locations.are_untouched_since(np.array([0, 1, 2, 3]), 2).tolist() == [False, True, False, True]
    assert locations.are_untouched_since(np.array([0, 1, 2, 3]), 4).tolist() == [True] * 4


def test_a_chunk_that_was_never_placed_has_no_locations():
    """A random access file gets all its chunks at once, and a server can report one before the master has placed it."""
    chunks = np.array([3, 5000])
    assert not Locations(WIDTH).are_on(chunks, 0).any()
    Locations(WIDTH).remove_many(chunks, 0)
    Locations(WIDTH).set_absent(chunks, 1)
    locations = Locations(WIDTH)
    locations.add_many(chunks, 2)
    assert locations.list_servers(5000) == (2,)

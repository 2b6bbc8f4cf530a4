"""Pages of lists against a plain computation over all names, and how many rows they read."""

from functools import partial

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from feitian_sim.services.oss.listing import Page
from feitian_sim.services.oss.names import build_index_path, split_row_key
from feitian_sim.services.oss.object_rows import Version

NAMES = st.text("ab/é", min_size=1, max_size=6)


def listed(names, prefix, delimiter, maximum):
    """The entries of all pages, each in its order, and the rows that were read."""
    rows = sorted(build_index_path("7", name) for name in names)
    pages, after, read = [], "", 0
    while True:
        page = Page(partial(build_index_path, "7"), prefix, delimiter, after, maximum)
        while not page.is_full:
            wanted = page.wanted
            found = [path for path in rows if page.low <= path < page.high][:wanted]
            read += len(found)
            page.add([(split_row_key(path), (Version("null", 0),)) for path in found], is_last=len(found) < wanted)
        shown = page.build_reply()
        pages.append(sorted([*(entry.key for entry in shown.objects), *shown.prefixes], key=str.encode))
        after = shown.next
        if not after:
            return pages, read


@pytest.mark.slow
@settings(max_examples=300, deadline=None)
@given(st.sets(NAMES, max_size=30), st.text("ab/", max_size=2), st.sampled_from(["", "/", "a/"]), st.integers(1, 7))
def test_pages_have_all_entries_in_order_and_each_once(names, prefix, delimiter, maximum):
    entries = {}
    for name in sorted(names, key=str.encode):
        if name.startswith(prefix):
            place = name.find(delimiter, len(prefix)) if delimiter else -1
            entries[name if place < 0 else name[: place + len(delimiter)]] = None
    pages, _ = listed(names, prefix, delimiter, maximum)
    assert [entry for page in pages for entry in page] == sorted(entries, key=str.encode)
    assert all(len(page) == maximum for page in pages[:-1])


def test_a_folder_costs_a_few_rows_however_many_objects_it_has():
    names = [f"{folder}/{number:04}" for folder in "abcdefgh" for number in range(1000)]
    pages, read = listed(names, "", "/", 1000)
    assert pages == [[f"{folder}/" for folder in "abcdefgh"]]
    assert read <= 8 * 16
    _, read = listed(names, "", "", 1000)
    assert read <= 8000 + 8

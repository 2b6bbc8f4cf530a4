"""The reference of a file's bytes, that of the tree, and what a directory's history may be."""

from types import SimpleNamespace
from typing import Any

from feitian_sim.checking.history import UNKNOWN
from feitian_sim.checking.models import Rejection
from feitian_sim.pangu.invariants.file_contents import FileModel
from feitian_sim.pangu.invariants.file_system_model import FileSystem
from feitian_sim.pangu.invariants.file_tree_model import FileTreeModel
from tests.support.checking.rows import evaluated


def _read(content: str, started_ns: int = 100, start: int = 0, end: int = -1) -> SimpleNamespace:
    return SimpleNamespace(chunk=1, content=content, started_ns=started_ns, offset_bytes=start, end_bytes=end)


def _log(*acknowledged: tuple[int, int, str], sent: str = "a#1+0:4 b#1+0:2 b#2+0:2") -> FileModel:
    model = FileModel()
    model.record_sent(SimpleNamespace(chunk=1, content=sent))
    wrong = [
        model.record_acknowledged(now_ns, SimpleNamespace(chunk=1, offset_bytes=offset_bytes, content=content))
        for now_ns, offset_bytes, content in acknowledged
    ]
    assert not any(wrong)
    return model


def test_a_read_shows_what_was_acknowledged_at_its_place():
    model = _log((10, 0, "a#1+0:4"), (20, 4, "b#1+0:2"))
    assert model.read(_read("a#1+0:4 b#1+0:2")) == ""
    assert "at 0" in model.read(_read("b#1+0:2 a#1+0:4"))
    assert "at 4" in model.read(_read("a#1+0:4"))


def test_a_read_of_a_part_shows_what_starts_in_it():
    model = _log((10, 0, "a#1+0:4"), (20, 4, "b#1+0:2"), (20, 6, "b#2+0:2"))
    assert model.read(_read("b#1+0:2", start=4, end=6)) == ""
    assert "at 6" in model.read(_read("b#1+0:2", start=4, end=7))


def test_what_is_acknowledged_later_need_not_be_there():
    model = _log((10, 0, "a#1+0:4"), (200, 4, "b#1+0:2"))
    assert model.read(_read("a#1+0:4")) == ""


def test_a_failed_try_may_be_there_and_a_record_twice():
    model = _log((10, 2, "a#1+0:4"), (50, 8, "b#1+0:2"))
    assert model.read(_read("b#1+0:2 a#1+0:4 b#2+0:2 b#1+0:2")) == ""


def test_a_torn_record_is_not_what_anybody_sent():
    model = _log((10, 0, "a#1+0:4"))
    assert "no client sent" in model.read(_read("a#1+0:4 b#1+0:1"))
    assert "no client sent" in model.read(_read("a#1+0:4 c#1+0:4"))


def test_two_acknowledged_writes_have_places_of_their_own():
    model = _log((10, 0, "a#1+0:4"))
    assert "where a#1+0:4 is" in model.record_acknowledged(
        20, SimpleNamespace(chunk=1, offset_bytes=2, content="b#1+0:2")
    )


def test_a_chunk_of_the_dataset_is_one_write_of_its_own():
    model = FileModel()
    assert model.read(_read("dataset#1+0:64")) == ""
    assert model.read(_read("dataset#2+0:64")) != ""


def _record(index: int, op: str, path: str = "", other: str = "", chunk: int = -1, number: int = -1) -> Any:
    return SimpleNamespace(index=index, op=op, path=path, other=other, chunk=chunk, number=number)


def _tree(*records: tuple[Any, ...]) -> tuple[FileTreeModel, list[str]]:
    model = FileTreeModel()
    return model, [model.apply(_record(number, *record)) for number, record in enumerate(records, start=1)]


def test_the_tree_is_what_its_records_make_whatever_way_they_come_to_it():
    one, wrong = _tree(("create", "/d/a"), ("add", "/d/a", "", 7), ("rename", "/d/a", "/d/b"), ("seal", "", "", 7, 40))
    assert wrong == ["", "", "", ""]
    other, _ = _tree(("create", "/d/b"), ("add", "/d/b", "", 7), ("seal", "", "", 7, 40))
    assert one.sum == other.sum != FileTreeModel().sum
    assert one.sums[2] != one.sums[3]


def test_a_record_that_the_ones_before_do_not_allow_is_reported():
    _, wrong = _tree(("create", "/a"), ("create", "/a"), ("delete", "/b"), ("rename", "/b", "/c"), ("add", "/b", "", 1))
    assert wrong[0] == ""
    assert all(wrong[1:])
    opened = (("create", "/a"), ("add", "/a", "", 1))
    for last in (("add", "/a", "", 1), ("raise", "", "", 1, 1), ("seal", "", "", 2, 5)):
        assert _tree(*opened, last)[1][2]
    sealed = (*opened, ("seal", "", "", 1, 5))
    for last in (("seal", "", "", 1, 5), ("raise", "", "", 1, 2), ("abandon", "/a", "", 1)):
        assert _tree(*sealed, last)[1][3]
    assert _tree(*opened, ("raise", "", "", 1, 2), ("abandon", "/a", "", 1))[1] == [""] * 4


def test_a_deleted_file_takes_its_chunks_along():
    model, wrong = _tree(("create", "/a"), ("add", "/a", "", 1), ("delete", "/a"), ("seal", "", "", 1, 5))
    assert wrong == ["", "", "", "no file has chunk 1"]
    assert model.sum == FileTreeModel().sum


def _is_legal(*operations: tuple[str, Any, Any]) -> bool:
    """Whether these operations may have had these results, one after the other, each of another client."""
    rows = [
        (f"c{now}", op, argument, result, 2 * now, None if result is UNKNOWN else 2 * now + 1)
        for now, (op, argument, result) in enumerate(operations)
    ]
    return evaluated(FileSystem(), *rows).legal


def test_a_rename_takes_one_name_and_gives_another():
    assert _is_legal(("create", "a", None), ("rename", ("a", "b"), None), ("names", "", ("b",)), ("exists", "a", False))
    assert not _is_legal(("create", "a", None), ("rename", ("a", "b"), None), ("exists", "a", True))
    assert _is_legal(("rename", ("a", "b"), Rejection.NO_NODE), ("create", "b", None), ("create", "a", None))
    assert _is_legal(("create", "a", None), ("create", "b", None), ("rename", ("a", "b"), Rejection.EXISTS))
    assert not _is_legal(("create", "a", None), ("rename", ("a", "b"), Rejection.EXISTS))


def test_who_deleted_a_file_is_not_reported_that_there_was_none():
    assert not _is_legal(("create", "a", None), ("delete", "a", Rejection.NO_NODE))
    assert _is_legal(("create", "a", None), ("delete", "a", UNKNOWN), ("delete", "a", Rejection.NO_NODE))


def test_an_undeleted_file_is_the_one_deleted_last():
    made = (("write", ("a", 9), None), ("delete", "a", None), ("create", "a", None), ("delete", "a", None))
    assert _is_legal(*made, ("undelete", "a", None), ("size", "a", 0), ("undelete", "a", Rejection.EXISTS))
    assert _is_legal(
        *made, ("undelete", "a", None), ("rename", ("a", "b"), None), ("undelete", "a", None), ("size", "a", 9)
    )
    assert not _is_legal(*made, ("undelete", "a", None), ("size", "a", 9))


def test_a_snapshot_keeps_its_size_and_no_file_grows_by_truncation():
    made = (("write", ("a", 9), None), ("snapshot", ("a", "d/b"), None), ("truncate", ("a", 4, "me"), None))
    assert _is_legal(*made, ("size", "a", 4), ("size", "d/b", 9), ("truncate", ("a", 5, "me"), Rejection.BEYOND_END))
    assert not _is_legal(*made, ("size", "d/b", 4))
    assert not _is_legal(*made, ("truncate", ("a", 5, "me"), None))


def test_an_open_file_is_for_one_writer():
    opened = (("create", "a", None), ("open", ("a", "me"), None))
    assert _is_legal(
        *opened, ("open", ("a", "you"), Rejection.BUSY), ("close", ("a", "me"), None), ("open", ("a", "you"), None)
    )
    assert not _is_legal(*opened, ("open", ("a", "you"), None))
    assert not _is_legal(*opened, ("truncate", ("a", 0, "you"), None))


def test_a_directory_goes_when_it_is_empty():
    made = (("create", "d/a", None), ("names", "d/", ("a",)), ("remove_directory", "d/", Rejection.NOT_EMPTY))
    assert _is_legal(*made, ("delete", "d/a", None), ("remove_directory", "d/", None), ("names", "d/", Rejection.NO_NODE))
    assert not _is_legal(*made, ("remove_directory", "d/", None))


def test_a_chunk_stays_as_long_as_one_file_has_it():
    whole = (("create", "/a"), ("add", "/a", "", 1), ("seal", "", "", 1, 5), ("snapshot", "/a", "/b"))
    model, wrong = _tree(*whole, ("truncate", "/a", "", -1, 3), ("delete", "/a"), ("delete", "/b"))
    assert wrong == [""] * 7
    assert model.sum == FileTreeModel().sum
    assert not model.chunks
    assert "is open" in _tree(*whole[:2], ("snapshot", "/a", "/b"))[1][2]
    assert "shorter" in _tree(*whole, ("truncate", "/b", "", -1, 6))[1][4]

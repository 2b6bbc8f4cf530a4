"""A results folder is whole or it is not there."""

import errno
import json
import multiprocessing
import os
from pathlib import Path

import pytest

from feitian_sim.experiments.results import store
from feitian_sim.experiments.results.lock import FolderLock
from feitian_sim.experiments.results.manifest import hash_files
from feitian_sim.experiments.results.store import locate, stage_folder, wrap_os_errors
from feitian_sim.kernel import EnvironmentFailure
from tests.support.timing import HANG_TIMEOUT_S


def _fill(folder: Path, text: str) -> None:
    (folder / "manifest.json").write_text(text)


def test_a_committed_folder_stands_whole_and_nothing_beside_it(tmp_path: Path) -> None:
    with stage_folder(tmp_path, "a-1") as made:
        _fill(made.path, "{}")
        assert not made.final.exists()
        made.commit()
    assert [path.name for path in tmp_path.iterdir()] == ["a-1"]


def test_a_folder_that_is_not_committed_leaves_nothing(tmp_path: Path) -> None:
    with stage_folder(tmp_path, "a-1") as made:
        _fill(made.path, "{}")
    assert list(tmp_path.iterdir()) == []


def test_a_new_result_replaces_the_old_one_whole(tmp_path: Path) -> None:
    for text in ("old", "new"):
        with stage_folder(tmp_path, "a-1") as made:
            (made.path / f"{text}.csv").touch()
            _fill(made.path, json.dumps({"files": hash_files(made.path)}))
            made.commit()
    assert sorted(path.name for path in (tmp_path / "a-1").iterdir()) == ["manifest.json", "new.csv"]


def test_the_old_result_survives_a_run_that_fails(tmp_path: Path) -> None:
    with stage_folder(tmp_path, "a-1") as made:
        _fill(made.path, "old")
        made.commit()
    with pytest.raises(RuntimeError), stage_folder(tmp_path, "a-1"):
        raise RuntimeError
    assert (tmp_path / "a-1" / "manifest.json").read_text() == "old"


def test_a_result_that_a_killed_process_was_replacing_is_restored(tmp_path: Path) -> None:
    (tmp_path / ".a-1.replaced").mkdir()
    _fill(tmp_path / ".a-1.replaced", "old")
    with stage_folder(tmp_path, "a-1") as made:
        assert (made.final / "manifest.json").read_text() == "old"
        assert list(made.path.iterdir()) == []


def test_a_folder_that_is_not_ours_is_never_replaced(tmp_path: Path) -> None:
    (tmp_path / "a-1").mkdir()
    (tmp_path / "a-1" / "thesis.tex").touch()
    with pytest.raises(EnvironmentFailure, match="not a results folder"), stage_folder(tmp_path, "a-1"):
        pass
    assert (tmp_path / "a-1" / "thesis.tex").exists()


def _try_to_build(root: Path, answers: multiprocessing.Queue[str]) -> None:
    try:
        with stage_folder(root, "a-1"):
            answers.put("built")
    except EnvironmentFailure as error:
        answers.put(str(error))


def test_two_writers_of_one_folder_do_not_meet(tmp_path: Path) -> None:
    context = multiprocessing.get_context("spawn")
    answers = context.Queue()
    with stage_folder(tmp_path, "a-1"):
        other = context.Process(target=_try_to_build, args=(tmp_path, answers))
        other.start()
        answer = answers.get(timeout=HANG_TIMEOUT_S)
        other.join()
    assert f"another run (process {os.getpid()}) is writing" in answer
    assert "-o DIR" in answer


def test_a_released_lock_leaves_no_file_and_can_be_taken_again(tmp_path: Path) -> None:
    for _ in range(2):
        lock = FolderLock(tmp_path / "lock")
        lock.acquire(tmp_path)
        lock.release()
        lock.release()
    assert list(tmp_path.iterdir()) == []


def test_a_full_disk_is_said_as_text(tmp_path: Path) -> None:
    with pytest.raises(EnvironmentFailure, match="the disk is full"), wrap_os_errors(tmp_path):
        raise OSError(errno.ENOSPC, "No space left on device")


def test_too_little_free_space_is_rejected_before_the_run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(store, "MIN_FREE_BYTES", 1 << 62)
    with pytest.raises(EnvironmentFailure, match="MiB needed"), stage_folder(tmp_path, "a-1"):
        pass


def test_a_results_root_that_is_a_file_is_rejected(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(EnvironmentFailure, match="is a file"), stage_folder(tmp_path / "file", "a-1"):
        pass
    with pytest.raises(EnvironmentFailure, match="cannot be written"), stage_folder(tmp_path / "file" / "sub", "a-1"):
        pass


def test_a_folder_is_found_by_its_parent_if_it_is_the_only_one(tmp_path: Path) -> None:
    with pytest.raises(EnvironmentFailure, match="no such results folder"):
        locate(tmp_path / "absent")
    with pytest.raises(EnvironmentFailure, match=r"no manifest\.json"):
        locate(tmp_path)
    for name in ("a-1", "b-2"):
        (tmp_path / name).mkdir()
        _fill(tmp_path / name, "{}")
        if name == "a-1":
            assert locate(tmp_path) == tmp_path / "a-1"
    with pytest.raises(EnvironmentFailure, match="has 2 results folders"):
        locate(tmp_path)

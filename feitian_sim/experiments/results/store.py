"""Result store: writes results folders atomically, so a folder is either complete or absent.

A study writes into a hidden sibling folder, ``.<folder>.partial``, which is renamed when it is complete. An interrupted
study moves it to ``<folder>.interrupted``; a killed process leaves it behind, with the facts that it had flushed. The
next study of the same name takes over the runs in all three, or keeps them as ``<folder>.earlier-N`` if it cannot.

Only files that the same study wrote are deleted. A file that a user added or edited moves to the new folder, or to
``<folder>.earlier-N`` if it would replace a result or be taken for one.
"""

import errno
import os
import shutil
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from itertools import count
from pathlib import Path

from feitian_sim.experiments.results.confinement import (
    check_tree,
    join_child,
    join_inside,
    link,
    list_files,
    list_folders_with,
    make_folder,
    move,
    remove,
    remove_files,
)
from feitian_sim.experiments.results.lock import FolderLock
from feitian_sim.experiments.results.manifest import MANIFEST, PLAN, hash_file
from feitian_sim.experiments.results.origin import check_format
from feitian_sim.experiments.results.ownership import (
    is_presentation,
    is_run_result,
    list_user_files,
    read_recorded_hashes,
)
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.signals import defer_signals

#: Minimum free disk space for a run: enough for a small run with its figures.
MIN_FREE_BYTES = 16 << 20
_FULL = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)
_EARLIER_RESULTS = "the earlier results"
_USER_FILES = "the files that were added or changed after the earlier run"


class StagedFolder:
    """A results folder that is being written at ``path``, and will be moved to ``final``.

    Raises EnvironmentFailure if one of its names is taken by a symbolic link or a special file.
    """

    def __init__(self, final: Path) -> None:
        self._root = final.parent
        self.final = join_child(self._root, final.name)
        self.path = join_child(self._root, f".{final.name}.partial")
        self._replaced = join_child(self._root, f".{final.name}.replaced")
        self.interrupted = join_child(self._root, f"{final.name}.interrupted")
        #: Where the folder was moved to; None until then.
        self.placed: Path | None = None
        #: The earlier folders whose runs were taken over.
        self._reused: list[Path] = []
        #: The folders ``<folder>.earlier-N`` that were created, each with a description of its content.
        self.set_aside: dict[Path, str] = {}

    @staticmethod
    def derive_final_name(folder: Path) -> str:
        """Return the name that a partial, interrupted or complete results folder has when it is complete."""
        name = folder.name.removesuffix(".interrupted")
        return name[1:].removesuffix(".partial") if name.startswith(".") and name.endswith(".partial") else name

    def start(self, is_reusable: Callable[[Path], bool], sources: Mapping[str, bytes]) -> None:
        """Create the hidden working folder, with the runs of the earlier folders of which ``is_reusable`` is true.

        If it exists, all else is cleared from it but the files ``sources``, from which the study may have been loaded.
        """
        if self._replaced.exists():
            # A process was killed between the two renames: the older result is still valid unless there is a newer one.
            if self.final.exists():
                remove(self._root, self._replaced.name)
            else:
                move(self._root, self._replaced.name, self.final.name)
        if self.final.exists() and not is_results_folder(self.final):
            raise EnvironmentFailure(
                f"{self.final} exists and is not a results folder: move it away, or choose another folder with -o DIR"
            )
        earlier = [check_tree(path) for path in (self.path, self.interrupted, self.final) if path.exists()]
        self._reused = [path for path in earlier if is_reusable(path)]
        make_folder(self._root, self.path.name)
        self._clear_working_folder(sources)
        # The latest attempt has the runs of those before it, unless it was meant to replace them.
        for latest in self._reused[:1]:
            for name in _list_run_files(latest):
                link(latest, self.path, name)

    def _clear_working_folder(self, sources: Mapping[str, bytes]) -> None:
        names = list_files(self.path)
        kept = set(sources)
        if self.path not in self._reused and list_folders_with(self.path, "DONE"):
            self._link_aside(self.path, names, _EARLIER_RESULTS)
        else:
            copies = {name for name in kept.intersection(names) if (self.path / name).read_bytes() == sources[name]}
            self._link_aside(self.path, set(list_user_files(self.path)) - copies, _USER_FILES)
            kept.update(_list_run_files(self.path), [PLAN])
        remove_files(self.path, [name for name in names if name not in kept])

    def _reserve_aside_name(self, description: str) -> str:
        paths = (join_child(self._root, f"{self.final.name}.earlier-{number}") for number in count(1))
        path = next(path for path in paths if not path.exists())
        self.set_aside[path] = description
        return path.name

    def _link_aside(self, folder: Path, names: Collection[str], description: str) -> None:
        if names:
            aside = make_folder(self._root, self._reserve_aside_name(description))
            for name in sorted(names):
                link(folder, aside, name)

    def _preserve(self, earlier: Path, *, has_same_results: bool = False) -> None:
        """Save what the working folder does not supersede in an earlier folder, which can be deleted afterwards."""
        if not earlier.exists():
            return
        if earlier not in self._reused and not has_same_results:
            move(self._root, earlier.name, self._reserve_aside_name(_EARLIER_RESULTS))
            return
        displaced = []
        for name in list_user_files(earlier):
            current = join_inside(self.path, name)
            if current.is_file() and hash_file(current) == hash_file(earlier / name):
                continue
            is_misleading = is_run_result(name) or (is_presentation(name) and not has_same_results)
            if is_misleading or not link(earlier, self.path, name):
                displaced.append(name)
        self._link_aside(earlier, displaced, _USER_FILES)
        # A git repository, for example, needs its empty folders.
        for path, folders, files in os.walk(earlier):
            parts = Path(path).relative_to(earlier).parts
            if not folders and not files and parts[:1] != ("runs",):
                with suppress(FileExistsError, NotADirectoryError):
                    make_folder(self.path, *parts)

    def commit(self, *, has_same_results: bool = False) -> Path:
        """Move the complete folder into place. ``has_same_results``: whether ``final`` has these results already."""
        with wrap_os_errors(self.final), defer_signals():
            self._preserve(self.final, has_same_results=has_same_results)
            self._preserve(self.interrupted)
            _move_whole(self._root, self.path.name, self.final.name, self._replaced.name)
            self.placed = self.final
            remove(self._root, self.interrupted.name)
        return self.final

    def keep_interrupted(self) -> None:
        """Move the finished runs to ``<folder>.interrupted``, which cannot be mistaken for a complete result."""
        with wrap_os_errors(self.interrupted), defer_signals():
            self._preserve(self.interrupted)
            remove(self._root, self.interrupted.name)
            move(self._root, self.path.name, self.interrupted.name)
            self.placed = self.interrupted


def _list_run_files(folder: Path) -> list[str]:
    """Return the files that the finished tasks in a results folder wrote. A task checks their hashes before reuse."""
    recorded = read_recorded_hashes(folder)
    return [name for name in list_files(folder) if name.startswith("runs/") and name in recorded]


@contextmanager
def stage_folder(
    root: Path,
    folder_name: str,
    is_reusable: Callable[[Path], bool] = lambda _: True,
    sources: Mapping[str, bytes] | None = None,
) -> Iterator[StagedFolder]:
    """Lock and create a results folder under ``root``; see :meth:`StagedFolder.start`.

    If the folder is not placed when the block ends, it is removed unless it has a finished run. Raises
    EnvironmentFailure when the folder is in use, cannot be written, or when the disk is full.
    """
    root = root.absolute()
    folder = StagedFolder(join_child(root, folder_name))
    with wrap_os_errors(folder.final):
        probe(root)
        lock = FolderLock(root / f".{folder_name}.lock")
        lock.acquire(folder.final)
    try:
        with wrap_os_errors(folder.final):
            folder.start(is_reusable, sources or {})
        try:
            yield folder
        finally:
            if not list_folders_with(folder.path, "DONE"):
                remove(root, folder.path.name)
    finally:
        lock.release()


def probe(root: Path) -> None:
    """Create ``root`` and check that it can be written and has space. Raises EnvironmentFailure or OSError."""
    if root.exists() and not root.is_dir():
        raise EnvironmentFailure(f"{root} is a file: results need a folder, choose one with -o DIR")
    make_folder(root)
    trial = make_folder(root, f".writable-{os.getpid()}", exist_ok=False)
    remove(root, trial.name)
    free_bytes = shutil.disk_usage(root).free
    if free_bytes < MIN_FREE_BYTES:
        raise EnvironmentFailure(
            f"the disk of {root} is full: {free_bytes >> 20} MiB free, {MIN_FREE_BYTES >> 20} MiB needed at least; "
            "free some space, or choose another folder with -o DIR"
        )


@contextmanager
def wrap_os_errors(folder: Path) -> Iterator[None]:
    """Turn errors of the file system while ``folder`` is written into EnvironmentFailure with a clear message."""
    try:
        yield
    except OSError as error:
        if not _from_files(error):
            raise
        raise EnvironmentFailure(_format(error, folder)) from error


def _from_files(error: OSError) -> bool:
    return error.errno is not None or "No space left" in str(error)


def _format(error: OSError, folder: Path) -> str:
    if error.errno in _FULL or "No space left" in str(error):
        return f"the disk is full: {folder} could not be written: free some space, or choose another folder with -o DIR"
    reason = error.strerror or str(error)
    where = error.filename if error.filename is not None else folder
    return f"{folder} cannot be written: {reason} ({where}); choose another folder with -o DIR"


def _move_whole(root: Path, source: str, target: str, aside: str) -> None:
    remove(root, aside)
    if (root / target).exists():
        move(root, target, aside)
    try:
        move(root, source, target)
    except OSError:
        with suppress(OSError):
            move(root, aside, target)
        raise
    remove(root, aside)


def is_results_folder(path: Path) -> bool:
    """Whether there is a complete result at ``path``."""
    return (path / MANIFEST).is_file()


def _describe_flushed_tables(path: Path) -> str:
    """Return a note on the tables of unfinished runs of the results folder ``path``, or of one inside it; or ""."""
    staged = (path, path.parent / f".{path.name}.partial", *sorted(path.glob(".*.partial")))
    runs = [run for folder in staged for run in list_folders_with(folder / "runs", "facts")]
    found = [run / "facts" for run in runs if run.name.startswith(".run=")]
    if not found:
        return ""
    folders = "".join(f"\n  {facts}" for facts in found[:8])
    return (
        ". A run is in progress or was killed; read its tables so far with pandas.read_parquet('FOLDER/KIND.parquet'), "
        f"where FOLDER is:{folders}"
    )


def locate(path: Path) -> Path:
    """Return the results folder at ``path``, or the only results folder inside it.

    Raises EnvironmentFailure if there is no unique folder, or if it contains symbolic links or has another format.
    """
    if is_results_folder(path):
        return check_format(check_tree(path))
    if not path.is_dir():
        raise EnvironmentFailure(f"{path}: there is no such results folder{_describe_flushed_tables(path)}")
    inside = sorted(entry for entry in path.iterdir() if entry.is_dir() and is_results_folder(entry))
    if len(inside) == 1:
        return check_format(check_tree(join_child(path, inside[0].name)))
    if not inside:
        raise EnvironmentFailure(
            f"{path} is not a results folder: it has no manifest.json{_describe_flushed_tables(path)}"
        )
    names = ", ".join(entry.name for entry in inside[:8])
    raise EnvironmentFailure(f"{path} has {len(inside)} results folders: name one of them: {names}")

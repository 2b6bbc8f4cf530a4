"""Result store: writes results folders atomically, so a folder is either complete or absent.

A run writes into a hidden sibling folder, ``.<folder>.partial``, which is renamed when it is complete and replaces any
older result of the same name. The results of an interrupted run go to ``<folder>.interrupted``, with the finished runs
and a manifest that marks them as interrupted. A killed process leaves its hidden folder behind, with the facts that
it had flushed; the next run into the same folder removes it, and ``feitian resume`` continues it.
"""

from __future__ import annotations

import errno
import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from feitian_sim.experiments.results.confinement import check_tree, child, folders_with, make_folder, move, remove
from feitian_sim.experiments.results.lock import FolderLock
from feitian_sim.experiments.results.signals import deferred
from feitian_sim.kernel import EnvironmentFailure

#: Minimum free disk space for a run: enough for a small run with its figures.
MIN_FREE_BYTES = 16 << 20
_FULL = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)


class StagedFolder:
    """A results folder that is being written at ``path``, and will be moved to ``final``.

    Raises EnvironmentFailure if one of its names is taken by a symbolic link or a special file.
    """

    def __init__(self, final: Path) -> None:
        self._root = final.parent
        self.final = child(self._root, final.name)
        self.path = child(self._root, f".{final.name}.partial")
        self._replaced = child(self._root, f".{final.name}.replaced")
        self.interrupted = child(self._root, f"{final.name}.interrupted")
        #: Where the folder was moved to; None until then.
        self.placed: Path | None = None

    def start(self, *, resume: bool = False) -> None:
        """Create the hidden working folder, or with ``resume`` resume from this result's existing folder."""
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
        check_tree(self.final)
        if resume:
            present = check_tree(next((path for path in (self.path, self.interrupted) if path.exists()), self.final))
            move(self._root, present.name, self.path.name)
            return
        remove(self._root, self.path.name)
        make_folder(self._root, self.path.name, exist_ok=False)

    def commit(self) -> Path:
        """Move the complete folder into place, replacing an older result of the same name."""
        with wrapping_os_errors(self.final), deferred():
            _move_whole(self._root, self.path.name, self.final.name, self._replaced.name)
            self.placed = self.final
            remove(self._root, self.interrupted.name)
        return self.final

    def keep_interrupted(self) -> Path:
        """Move the finished runs to ``<folder>.interrupted``, which cannot be mistaken for a complete result."""
        with wrapping_os_errors(self.interrupted), deferred():
            remove(self._root, self.interrupted.name)
            move(self._root, self.path.name, self.interrupted.name)
            self.placed = self.interrupted
        return self.interrupted

    def abandon(self, *, keeping: bool = False) -> None:
        """Remove the hidden working folder, unless ``keeping`` is set and it contains a finished run."""
        if not (keeping and folders_with(self.path, "DONE")):
            remove(self._root, self.path.name)


@contextmanager
def staged_folder(root: Path, folder_name: str, *, resume: bool = False, keeping: bool = False) -> Iterator[StagedFolder]:
    """Lock and create a results folder under ``root``; with ``resume``, resume an existing partial folder.

    If the folder is neither committed nor kept as interrupted when the block ends, it is removed; with ``keeping`` its
    finished runs stay for ``feitian resume``. Raises EnvironmentFailure when the folder is in use, cannot be written, or
    when the disk is full.
    """
    root = root.absolute()
    final = child(root, folder_name)
    made = StagedFolder(final)
    with wrapping_os_errors(final):
        probe(root)
        lock = FolderLock(root / f".{folder_name}.lock")
        lock.acquire(final)
    try:
        with wrapping_os_errors(final):
            made.start(resume=resume)
        yield made
    finally:
        try:
            if made.placed is None:
                made.abandon(keeping=keeping)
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
def wrapping_os_errors(folder: Path) -> Iterator[None]:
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
        return (
            f"the disk is full: {folder} could not be written, and no part of it was kept; "
            "free some space, or choose another folder with -o DIR"
        )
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
    return (path / "manifest.json").is_file()


def _flushed_tables(path: Path) -> str:
    """Return a note on the tables of unfinished runs of the results folder ``path``, or of one inside it; or ""."""
    staged = (path, path.parent / f".{path.name}.partial", *sorted(path.glob(".*.partial")))
    runs = [run for folder in staged for run in folders_with(folder / "runs", "facts")]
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

    Raises EnvironmentFailure if there is no unique folder, or if it contains symbolic links.
    """
    if is_results_folder(path):
        return check_tree(path)
    if not path.is_dir():
        raise EnvironmentFailure(f"{path}: there is no such results folder{_flushed_tables(path)}")
    inside = sorted(entry for entry in path.iterdir() if entry.is_dir() and is_results_folder(entry))
    if len(inside) == 1:
        return check_tree(child(path, inside[0].name))
    if not inside:
        raise EnvironmentFailure(f"{path} is not a results folder: it has no manifest.json{_flushed_tables(path)}")
    names = ", ".join(entry.name for entry in inside[:8])
    raise EnvironmentFailure(f"{path} has {len(inside)} results folders: name one of them: {names}")

"""Path confinement: the only module of ``experiments``, ``report`` and ``cli`` that writes or deletes files.

A results folder may come from someone else, so neither its entries nor the names in its files are trusted.
:func:`join_inside` decides whether a path is inside a folder, and every other function here calls it. The ``root`` that
the functions take is the user's choice and may be, or lead through, a symbolic link; nothing below it may.

A reader calls :func:`check_tree` once when it opens a folder, and :func:`join_inside` for each name that it takes from a
file. A file is never written in place, so a hard link cannot carry a write out of the folder. A process that modifies
the folder while a command runs is outside this boundary.
"""

import os
import shutil
import stat
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from io import TextIOWrapper
from pathlib import Path
from typing import BinaryIO, TextIO

from feitian_sim.kernel import EnvironmentFailure


def join_inside(root: Path, *names: str) -> Path:
    """Join ``names`` onto ``root``, and verify that the resulting path stays inside ``root``.

    The path need not exist. Each name is a relative path with ``/`` as its separator. Raises EnvironmentFailure for a
    name that is absolute, is empty or has a part ``.`` or ``..``, and for a path that is, or leads through, a symbolic
    link, a FIFO, a socket or a device.
    """
    path = root
    for name in names:
        parts = name.split("/")
        if "\0" in name or any(part in ("", ".", "..") for part in parts):
            raise EnvironmentFailure(
                f"{name!r} is not a path inside {root}: it must be relative and not empty, and have no part '.' or '..'"
            )
        for part in parts:
            path /= part
            try:
                mode = path.lstat().st_mode
            except FileNotFoundError, NotADirectoryError:
                continue
            except (OSError, ValueError) as error:
                raise EnvironmentFailure(f"{path} cannot be accessed: {getattr(error, 'strerror', error)}") from None
            if not (stat.S_ISREG(mode) or stat.S_ISDIR(mode)):
                kind = "a symbolic link" if stat.S_ISLNK(mode) else "a FIFO, socket or device"
                raise EnvironmentFailure(
                    f"{path} is {kind}, but results consist of regular files and folders only: remove it, or replace it "
                    "with a copy"
                )
    return path


def join_child(root: Path, name: str) -> Path:
    """Like :func:`join_inside`, but ``name`` must be a direct child of ``root``."""
    if "/" in name:
        raise EnvironmentFailure(f"{name!r} is not a plain name of a file or folder in {root}: it must have no '/'")
    return join_inside(root, name)


def check_tree(root: Path) -> Path:
    """Apply :func:`join_inside` to everything under ``root``, and return ``root``. Raises EnvironmentFailure.

    Entries that another process removes meanwhile are skipped, as is a ``root`` that is not a folder.
    """
    pending = [root]
    while pending:
        folder = pending.pop()
        try:
            with os.scandir(folder) as entries:
                # The directory entry has the file type, so the many regular files need no system call.
                names = [entry.name for entry in entries if not entry.is_file(follow_symlinks=False)]
        except FileNotFoundError, NotADirectoryError:
            continue
        except OSError as error:
            raise EnvironmentFailure(f"{folder} cannot be read: {error.strerror}") from None
        pending += [join_inside(folder, name) for name in sorted(names)]
    return root


def list_folders_with(root: Path, name: str) -> list[Path]:
    """Return the folders under ``root`` that have an entry ``name``, sorted. Other processes may move them meanwhile."""
    # os.walk skips a folder that has disappeared; Path.rglob raises.
    return sorted(Path(where) for where, folders, files in os.walk(root) if name in files or name in folders)


def list_files(root: Path) -> list[str]:
    """Return the relative paths of all files under ``root``, sorted. Raises EnvironmentFailure."""
    paths = (Path(folder, name) for folder, _, names in os.walk(check_tree(root)) for name in names)
    return sorted(path.relative_to(root).as_posix() for path in paths)


def make_folder(root: Path, *names: str, exist_ok: bool = True) -> Path:
    """Create a folder with its parents, and return its path. Raises EnvironmentFailure or OSError."""
    path = join_inside(root, *names)
    path.mkdir(parents=True, exist_ok=exist_ok)
    return path


@contextmanager
def open_atomic_binary(root: Path, name: str) -> Iterator[BinaryIO]:
    """Open a temporary file that replaces ``root/name`` on success. Raises EnvironmentFailure or OSError."""
    path = join_inside(root, name)
    partial = join_child(path.parent, f".{path.name}.partial")
    try:
        partial.unlink(missing_ok=True)
        with partial.open("xb") as file:
            yield file
        partial.replace(path)
    finally:
        with suppress(OSError):
            partial.unlink()


@contextmanager
def open_atomic_text(root: Path, name: str) -> Iterator[TextIO]:
    """The same as :func:`open_atomic_binary`, for UTF-8 text without translation of line ends."""
    with open_atomic_binary(root, name) as file, TextIOWrapper(file, encoding="utf-8", newline="") as text:
        yield text


def write_file(root: Path, name: str, content: str | bytes) -> Path:
    """Write a whole file, text as UTF-8, and return its path. Raises EnvironmentFailure or OSError."""
    with open_atomic_binary(root, name) as file:
        file.write(content.encode() if isinstance(content, str) else content)
    return root / name


def write_files(root: Path, contents: Mapping[str, bytes]) -> None:
    """Write files by relative path, and create their folders. Raises EnvironmentFailure or OSError."""
    for name, content in contents.items():
        make_folder(root, *Path(name).parent.parts)
        write_file(root, name, content)


@contextmanager
def open_output_file(path: Path) -> Iterator[BinaryIO]:
    """Open an export file for writing: the user's ``-o`` path, or a default from :func:`join_inside`.

    The user may name a symbolic link, a pipe or a device. Raises EnvironmentFailure.
    """
    try:
        target = Path(os.path.realpath(path))
        is_stream = path.exists() and not path.is_file()
        with path.open("wb") if is_stream else open_atomic_binary(target.parent, target.name) as file:
            yield file
    except BrokenPipeError:
        raise
    except OSError as error:
        raise EnvironmentFailure(f"{path} cannot be written: {error.strerror}; choose another file with -o") from None


def link(source: Path, target: Path, name: str) -> bool:
    """Add the file ``name`` from one root to another. Return False, and add nothing, if its path is taken there.

    It becomes a hard link, or a copy where the file system has none. Raises EnvironmentFailure or OSError.
    """
    path = join_inside(source, name)
    if join_inside(target, name).exists() or any((target / parent).is_file() for parent in Path(name).parents):
        return False
    make_folder(target, *Path(name).parent.parts)
    try:
        os.link(path, target / name)
    except OSError:
        with path.open("rb") as original, open_atomic_binary(target, name) as copy:
            shutil.copyfileobj(original, copy)
    return True


def move(root: Path, source: str, target: str) -> None:
    """Rename a file or folder under ``root``. Raises EnvironmentFailure or OSError."""
    join_inside(root, source).rename(join_inside(root, target))


def remove(root: Path, name: str) -> None:
    """Remove a file, or a folder with its content, as far as the file system allows. Raises EnvironmentFailure.

    Symbolic links in the folder are removed, not followed.
    """
    path = join_inside(root, name)
    if path.is_dir():
        shutil.rmtree(path, ignore_errors=True)
    else:
        with suppress(OSError):
            path.unlink()


def remove_files(root: Path, names: Iterable[str]) -> None:
    """Remove files, and the folders below ``root`` that this leaves empty. Raises EnvironmentFailure."""
    for name in names:
        with suppress(OSError):
            join_inside(root, name).unlink()
            for parent in Path(name).parents[:-1]:
                (root / parent).rmdir()


def open_lock_file(root: Path, name: str) -> int:
    """Open or create a lock file for reading and writing, and return its descriptor.

    This is the only file that is written in place, so hard links to it are rejected. Raises EnvironmentFailure or
    OSError.
    """
    path = join_child(root, name)
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC | os.O_NOFOLLOW, 0o644)
    if os.fstat(descriptor).st_nlink > 1:
        os.close(descriptor)
        raise EnvironmentFailure(f"the lock file {path} is a hard link to another file: remove it")
    return descriptor

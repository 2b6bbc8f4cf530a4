"""Locks and checksums for numba's cache, which has neither.

Without a lock, all workers of a study would compile the same loop. Without checksums, a truncated file would raise at
every use, and a flipped bit might be executed. A checksum is the name of an empty file.

The cache has a folder for each loop, and in that one for the present version of its code. There, an empty *marker* file
for each combination of argument types shows that its code is complete.
"""

import fcntl
import hashlib
import shutil
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path


@contextmanager
def use_cache(marker: Path, on_wait: Callable[[], None] = lambda: None) -> Iterator[None]:
    """Let the block load or compile the code of ``marker``, once no other process is compiling the same loop.

    ``on_wait`` is called first, unless the code can be loaded at once.
    """
    folder = marker.parent
    is_cached = marker.exists()
    if not is_cached or _is_being_compiled(folder.parent):
        on_wait()
    with _hold_lock(folder.parent, fcntl.LOCK_SH if is_cached else fcntl.LOCK_EX):
        for version in sorted(folder.parent.glob("*/")):
            if version != folder:
                shutil.rmtree(version, ignore_errors=True)
        with _verify_code(folder):
            yield
        with suppress(OSError):
            marker.touch()


def _is_being_compiled(folder: Path) -> bool:
    """Return whether another process holds the exclusive lock of a loop."""
    try:
        with (folder / "lock").open("rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


@contextmanager
def _hold_lock(folder: Path, mode: int) -> Iterator[None]:
    """Hold a lock, if the file system has locks. The operating system releases it when its process ends in any way."""
    with ExitStack() as stack:
        with suppress(OSError):
            folder.mkdir(parents=True, exist_ok=True)
            fcntl.flock(stack.enter_context((folder / "lock").open("a+b")), mode)
        yield


@contextmanager
def _verify_code(folder: Path) -> Iterator[None]:
    """Discard the code in one loop's ``folder`` if any is damaged, and record the checksums of what the block adds."""
    files = _list_files(folder)
    if not all(map(_is_intact, files)):
        # All of them, because a new index would reuse the names of the old data files.
        for file in files:
            with suppress(OSError):
                file.unlink()
    try:
        yield
    finally:
        # Also after Ctrl-C: numba writes each file under another name first.
        for file in _list_files(folder):
            with suppress(OSError):
                _locate_checksum(file).touch()


def _list_files(folder: Path) -> list[Path]:
    """Return numba's index and data files."""
    return sorted(folder.glob("*/*.nb[ic]"))


def _locate_checksum(file: Path) -> Path:
    checksum = hashlib.sha256(file.name.encode() + file.read_bytes()).hexdigest()
    return file.with_name(f"{checksum}.sha256")


def _is_intact(file: Path) -> bool:
    try:
        return _locate_checksum(file).exists()
    except OSError:
        return False

"""Lock of a results folder: an advisory lock on a file beside it, so that only one process writes.

The kernel frees the lock when its process ends, however it ends, so a killed run never blocks the next.
"""

import fcntl
import os
from pathlib import Path

from feitian_sim.experiments.results.confinement import join_child, open_lock_file, remove
from feitian_sim.kernel import EnvironmentFailure


class FolderLock:
    """File lock on a results folder, held from :meth:`acquire` until :meth:`release` removes its file."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._descriptor = -1

    def acquire(self, folder: Path) -> None:
        """Lock ``folder``. Raises EnvironmentFailure when another process holds the lock."""
        while True:
            descriptor = open_lock_file(self._path.parent, self._path.name)
            try:
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                holder = os.read(descriptor, 64).decode(errors="replace").strip()
                os.close(descriptor)
                raise EnvironmentFailure(_describe_folder_in_use(folder, holder)) from None
            except OSError:
                os.close(descriptor)
                raise
            if self._is_current(descriptor):
                break
            # The holder removed the file between our open and our lock, so our lock protects nothing.
            os.close(descriptor)
        os.ftruncate(descriptor, 0)
        os.write(descriptor, f"{os.getpid()}\n".encode())
        self._descriptor = descriptor

    def _is_current(self, descriptor: int) -> bool:
        try:
            there = os.stat(self._path)
        except FileNotFoundError:
            return False
        return os.path.samestat(os.fstat(descriptor), there)

    def release(self) -> None:
        """Release the lock; does nothing when it is not held."""
        if self._descriptor < 0:
            return
        remove(self._path.parent, self._path.name)
        os.close(self._descriptor)
        self._descriptor = -1


def _describe_folder_in_use(folder: Path, holder: str) -> str:
    who = f" (process {holder})" if holder else ""
    return f"another run{who} is writing to {folder}: wait until it ends, or choose another folder with -o DIR"


def is_held(path: Path) -> bool:
    """Whether a process holds the lock at ``path``; does not disturb the process."""
    try:
        descriptor = os.open(join_child(path.parent, path.name), os.O_RDONLY | os.O_CLOEXEC)
    except OSError:
        return False
    try:
        fcntl.flock(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError:
        return True
    finally:
        os.close(descriptor)
    return False

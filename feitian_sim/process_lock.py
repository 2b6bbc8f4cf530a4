"""The lock that lets one thread of a process use the simulator at a time.

Simulations share state of their process: the random generator, the SQL engine, compiled loops, the garbage collector's
settings and the module path. They are pure Python, so running them in several threads would gain no speed either.
"""

import os
import sys
import threading  # noqa: TID251 (it keeps threads out of a simulation)
from collections.abc import Iterator
from contextlib import contextmanager


class _ProcessLock:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._owner: int | None = None
        self.has_reported_waiting = False

    @property
    def is_owned(self) -> bool:
        """Whether the calling thread holds the lock."""
        return self._owner == threading.get_ident()

    def acquire(self) -> None:
        if self._lock.locked() and not self.has_reported_waiting:
            self.has_reported_waiting = True
            sys.stderr.write(
                "note: a process runs one simulation at a time, so its other threads wait; use several processes (jobs)\n"
            )
        self._lock.acquire()
        self._owner = threading.get_ident()

    def release(self) -> None:
        # Ctrl-C can end the wait for the lock.
        if self.is_owned:
            self._owner = None
            self._lock.release()

    def reset_after_fork(self) -> None:
        """Free the lock if its owner is a thread that does not exist in the child process."""
        if not self.is_owned:
            self._lock = threading.Lock()
            self._owner = None


_lock = _ProcessLock()
os.register_at_fork(after_in_child=_lock.reset_after_fork)


@contextmanager
def hold_process_lock() -> Iterator[None]:
    """Hold the lock in a block or, as a decorator, in a function. Reentrant. The first wait is reported on stderr."""
    if _lock.is_owned:
        yield
        return
    try:
        _lock.acquire()
        yield
    finally:
        _lock.release()


@contextmanager
def release_temporarily() -> Iterator[None]:
    """Let other threads have the lock while this one waits for workers, which may be threads of this process."""
    if not _lock.is_owned:
        yield
        return
    _lock.release()
    try:
        yield
    finally:
        _lock.acquire()

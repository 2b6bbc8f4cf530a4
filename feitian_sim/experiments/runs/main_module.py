"""Keeps new worker processes from importing the ``__main__`` module of this process.

Tasks refer to user classes by file, so they do not need that module. Importing it would rerun a user script that has no
``if __name__ == "__main__"``, and start the same study in each worker.
"""

import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from types import ModuleType


class _StandIn(ModuleType):
    """Has the names of a module, for other threads, but no file or spec by which ``multiprocessing`` could import it."""

    def __init__(self, program: ModuleType) -> None:
        super().__init__("__main__")
        self._program = program
        #: The number of open blocks of :func:`hide_main_module`.
        self._blocks = 0

    def __getattr__(self, name: str) -> object:
        if name == "__file__":
            raise AttributeError(name)
        return getattr(self._program, name)


_lock = threading.Lock()


@contextmanager
def hide_main_module() -> Iterator[None]:
    """Processes that are started inside the block do not import ``__main__``. Blocks may end in any order."""
    with _lock:
        main = sys.modules["__main__"]
        stand_in = sys.modules["__main__"] = main if isinstance(main, _StandIn) else _StandIn(main)
        stand_in._blocks += 1
    try:
        yield
    finally:
        with _lock:
            stand_in._blocks -= 1
            if not stand_in._blocks:
                sys.modules["__main__"] = stand_in._program

"""Keeps tests of memory independent of what the process already holds."""

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def hide_existing_objects() -> Iterator[None]:
    """Make ``gc.collect`` and ``gc.get_objects`` visit only new objects: a worker's old ones take seconds."""
    gc.freeze()
    try:
        yield
    finally:
        gc.unfreeze()

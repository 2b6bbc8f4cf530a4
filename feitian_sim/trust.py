"""Trust: what a scenario may do in this process. SECURITY.md describes the boundary.

The level is set by the caller for a block of code, and enforced where a scenario reaches beyond its own text:
``scenario.plugins.loader.load_class`` (code), ``kernel.settings.data_files.find_data_file`` (input files) and
``scenario.extends``. The ``feitian`` command starts from ``Trust.NONE``. In Python the default is ``Trust.NAMED``; to
replay a results folder that names code::

    with use_trust(Trust.ALL):
        verify("results/mine-1a2b3c4d")

This module imports only the standard library, so that ``feitian --help`` stays fast.
"""

import sys
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from enum import IntEnum
from pathlib import Path


class Trust(IntEnum):
    """Trust levels. Each permits everything that the levels below it permit."""

    #: Code is an error, and so is a file outside the scenario's folder and the data folders.
    NONE = 0
    #: Files are read from anywhere. Code is not imported, so a scenario that names code cannot be simulated.
    READ = 1
    #: The code of a scenario that the user names is executed. Results folders are replayed at ``NONE``.
    NAMED = 2
    #: ``--trust``: results folders are trusted, too.
    ALL = 3


#: The end of every message about something that ``Trust.NONE`` forbids.
NEEDS_TRUST = "pass --trust if you trust the author (see `feitian --help`)"

_level = ContextVar("trust_level", default=Trust.NAMED)
#: The files of code that were announced so far; None if nothing is announced.
_announced: ContextVar[set[Path] | None] = ContextVar("announced_code", default=None)


def get_trust_level() -> Trust:
    """Return the trust level currently in effect."""
    return _level.get()


@contextmanager
def use_trust(level: Trust) -> Iterator[None]:
    """Set the trust level for a ``with`` block or, as a decorator, for a function."""
    token = _level.set(level)
    try:
        yield
    finally:
        _level.reset(token)


@contextmanager
def use_replay_trust() -> Iterator[None]:
    """Context manager or decorator for replaying saved results: lowers trust to ``NONE`` unless it is ``ALL``."""
    with use_trust(Trust.ALL if get_trust_level() is Trust.ALL else Trust.NONE):
        yield


@contextmanager
def enable_announcements() -> Iterator[None]:
    """Context manager or decorator that prints each scenario code file's path once on stderr before it runs."""
    token = _announced.set(set())
    try:
        yield
    finally:
        _announced.reset(token)


def announce(files: Iterable[Path]) -> None:
    """Print the paths of files about to run. Iterates ``files`` only within :func:`enable_announcements`."""
    announced = _announced.get()
    if announced is None:
        return
    for file in files:
        if file.resolve() not in announced:
            announced.add(file.resolve())
            sys.stderr.write(f"note: executing the scenario's code in {file}\n")

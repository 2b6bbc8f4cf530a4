"""Makes other processes import the same ``feitian_sim`` as this one, whatever the current directory holds.

A Python started with ``-c`` or ``-m``, as every worker of ``multiprocessing`` is, searches the current directory first,
and would import a folder ``feitian_sim`` there. So it gets its parent's module path, with that search disabled. Processes
that this one does not start (Dask's, on other machines) are checked by the hash of their code.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from hashlib import sha256
from pathlib import Path

_PACKAGE = Path(__file__).absolute().parents[1]
_ROOT = str(_PACKAGE.parent)


def environment(path: Sequence[str] | None = None) -> dict[str, str]:
    """Environment variables with which another Python finds this package, and everything on ``path`` (``sys.path``)."""
    return {**os.environ, "PYTHONPATH": os.pathsep.join(_found_first(path)), "PYTHONSAFEPATH": "1"}


@contextmanager
def inherited() -> Iterator[None]:
    """Let processes that start within the block, without an environment of their own, import the same modules."""
    variables, path = dict(os.environ), list(sys.path)
    os.environ.update(environment())
    sys.path[:] = _found_first()
    try:
        yield
    finally:
        sys.path[:] = path
        for name in ("PYTHONPATH", "PYTHONSAFEPATH"):
            if name in variables:
                os.environ[name] = variables[name]
            else:
                del os.environ[name]


def _found_first(path: Sequence[str] | None = None) -> list[str]:
    """The entries of a path, with this package's folder before any other that has a package of its name."""
    entries = [entry or os.getcwd() for entry in (sys.path if path is None else path)]
    holders = [at for at, entry in enumerate(entries) if Path(entry, _PACKAGE.name, "__init__.py").is_file()]
    entries.insert(holders[0] if holders else len(entries), _ROOT)
    return list(dict.fromkeys(entries))


@cache
def source_hash() -> str:
    """SHA-256 over this package's sources, by which processes on different machines check that they are equal."""
    summed = sha256()
    for file in sorted(_PACKAGE.rglob("*.py")):
        summed.update(f"{file.relative_to(_PACKAGE).as_posix()}\n".encode())
        summed.update(file.read_bytes())
    return summed.hexdigest()

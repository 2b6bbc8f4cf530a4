"""Ensures that child processes import the same ``feitian_sim`` as this process.

Python started with ``-c`` or ``-m``, as every ``multiprocessing`` worker is, searches the current directory first and
would import a ``feitian_sim`` folder found there. So children get the parent's module path, with that search disabled.
Processes started elsewhere, such as Dask workers on other machines, are checked by the hash of their code.
"""

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from hashlib import sha256
from pathlib import Path

_PACKAGE = Path(__file__).absolute().parents[2]
_ROOT = str(_PACKAGE.parent)


def build_child_environment(path: Sequence[str] | None = None) -> dict[str, str]:
    """Return environment variables that let a child Python find this package and the modules on ``path``.

    ``path`` defaults to ``sys.path``.
    """
    return {**os.environ, "PYTHONPATH": os.pathsep.join(_put_package_first(path)), "PYTHONSAFEPATH": "1"}


@contextmanager
def pass_modules_to_children() -> Iterator[None]:
    """Set the environment inside the block so that child processes import the same modules as this process."""
    variables, path = dict(os.environ), list(sys.path)
    os.environ.update(build_child_environment())
    sys.path[:] = _put_package_first()
    try:
        yield
    finally:
        sys.path[:] = path
        for name in ("PYTHONPATH", "PYTHONSAFEPATH"):
            if name in variables:
                os.environ[name] = variables[name]
            else:
                del os.environ[name]


def _put_package_first(path: Sequence[str] | None = None) -> list[str]:
    """Return the module search path, ordered so that this copy of the package is found before any other."""
    entries = [entry or os.getcwd() for entry in (sys.path if path is None else path)]
    holders = [at for at, entry in enumerate(entries) if Path(entry, _PACKAGE.name, "__init__.py").is_file()]
    entries.insert(holders[0] if holders else len(entries), _ROOT)
    return list(dict.fromkeys(entries))


@cache
def compute_source_hash() -> str:
    """Return the SHA-256 of this package's sources, used to check that remote workers run the same code."""
    hasher = sha256()
    # Every command does this, and pathlib takes longer than reading the files.
    for folder, subfolders, names in os.walk(_PACKAGE):
        subfolders[:] = sorted(name for name in subfolders if name != "__pycache__")
        relative = Path(folder).relative_to(_PACKAGE).as_posix()
        for name in sorted(names):
            if name.endswith(".py"):
                hasher.update(f"{relative}/{name}\n".encode())
                with open(os.path.join(folder, name), "rb") as file:
                    hasher.update(file.read())
    return hasher.hexdigest()

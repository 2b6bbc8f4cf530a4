"""Results of long checks, stored so that an interrupted command can be repeated without running them again."""

import pickle
from collections.abc import Callable
from functools import cache
from hashlib import sha256
from pathlib import Path

from feitian_sim.experiments.runs.same_code import compute_source_hash
from tests.support.paths import REPOSITORY

_CODE_PATTERNS = ("feitian_sim/**/*", "scenarios/**/*", "tests/tools/**/*", "tests/support/**/*", "constraints.txt")


@cache
def hash_code(checkout: Path = REPOSITORY) -> str:
    """Return a short hash of all that decides a campaign: the package, its presets, the scenarios and the oracles."""
    digest = sha256()
    for pattern in _CODE_PATTERNS:
        for file in sorted(checkout.glob(pattern)):
            if "__pycache__" not in file.parts and not file.name.startswith("test_") and file.is_file():
                digest.update(f"{file.relative_to(checkout).as_posix()}\n".encode())
                digest.update(file.read_bytes())
    return digest.hexdigest()[:12]


def stored[T](file: Path, inputs: object, compute: Callable[[], T], is_final: Callable[[T], bool]) -> T:
    """Return the result in ``file`` if it is from the same package code and the same ``inputs``; otherwise compute it.

    ``inputs`` is compared by its ``repr``. A result is stored only if ``is_final(result)``, so a failure runs again.
    """
    fingerprint = f"{compute_source_hash()} {inputs!r}".encode() + b"\0"
    if file.is_file() and (content := file.read_bytes()).startswith(fingerprint):
        previous: T = pickle.loads(content.removeprefix(fingerprint))
        return previous
    result = compute()
    if is_final(result):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.with_suffix(".tmp").write_bytes(fingerprint + pickle.dumps(result))
        file.with_suffix(".tmp").replace(file)
    return result

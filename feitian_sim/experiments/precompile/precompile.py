"""Compiles all loops by simulating tiny scenarios, since only a call gives a loop the types of its arguments.

The locks and checksums of :mod:`feitian_sim.kernel.jit.cache` make this safe beside other processes, and if it is killed.
"""

import os
import sys
from collections.abc import Callable
from contextlib import suppress
from importlib.metadata import version
from pathlib import Path

from feitian_sim.experiments.results.confinement import write_file
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.jit.compiled import find_cache_folder, hash_values, set_compile_mode
lazy from feitian_sim.scenario import build
lazy from feitian_sim.scenario.load import load_text

_PACKAGE = Path(__file__).absolute().parents[2]


def list_scenarios() -> list[str]:
    """Return the text of each scenario. Together they call every compiled loop."""
    return Path(__file__).with_name("scenarios.yaml").read_text(encoding="utf-8").split("\n---\n")


def is_precompiled() -> bool:
    """Return whether :func:`compile_loops` has finished since the code was last changed. This does not import numba."""
    if (folder := find_cache_folder()) is None:
        return False
    try:
        return _locate_stamp(folder).read_bytes() == _hash_code()
    except OSError:
        return False


def compile_loops(notify: Callable[[str], None]) -> None:
    """Compile the loops that the cache lacks, and call ``notify`` before each step.

    Raises EnvironmentFailure if no folder for the cache is writable, or numba is disabled.
    """
    if (folder := find_cache_folder()) is None:
        raise EnvironmentFailure("compiled loops cannot be kept: set NUMBA_CACHE_DIR to a writable folder")
    if os.environ.get("NUMBA_DISABLE_JIT") == "1":
        raise EnvironmentFailure("NUMBA_DISABLE_JIT=1 prevents compilation: unset it")
    # Taken first, so that an edit during the compilation outdates the stamp.
    code_hash = _hash_code()
    scenarios = [load_text(text) for text in list_scenarios()]
    with set_compile_mode("always"):
        for number, loaded in enumerate(scenarios, 1):
            notify(f"step {number} of {len(scenarios)}: {loaded.scenario.name.replace('-', ' ')}")
            build(loaded).run()
    # The folder may have been deleted meanwhile.
    with suppress(OSError, EnvironmentFailure):
        write_file(folder, _locate_stamp(folder).name, code_hash)


def _locate_stamp(folder: Path) -> Path:
    """Several installations can share one cache."""
    return folder / f"complete-{hash_values(str(_PACKAGE), sys.version)}"


def _hash_code() -> bytes:
    """By the times of the files, since numba discards the code of a file that was only touched."""
    times_ns = [(str(path), path.stat().st_mtime_ns) for path in sorted(_PACKAGE.rglob("*.py"))]
    return hash_values(version("numba"), times_ns).encode()

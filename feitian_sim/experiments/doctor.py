"""Checks of the environment: versions, folders, disk space, numba's cache, traces, fonts."""

import shutil
import sys
import tempfile
from collections.abc import Iterable
from dataclasses import dataclass
from importlib import metadata
from pathlib import Path

lazy from matplotlib import font_manager
lazy from packaging.requirements import Requirement

from feitian_sim.experiments.precompile.precompile import is_precompiled
from feitian_sim.experiments.results.store import MIN_FREE_BYTES, probe
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.jit.compiled import find_cache_folder

#: The oldest version that the project's metadata allows.
_OLDEST_PYTHON = (3, 15)


@dataclass(frozen=True, slots=True)
class Check:
    """Result of one check; if a ``required`` one fails, the command fails."""

    name: str
    ok: bool
    found: str
    remedy: str = ""
    required: bool = True


def examine(results: Path, data_dirs: Iterable[Path]) -> list[Check]:
    """Run all environment checks; return the results in the order in which problems should be fixed."""
    return [
        _check_python(),
        *_check_packages(),
        _check_writable("results folder", results),
        _free_space(results),
        _check_writable("temporary folder", Path(tempfile.gettempdir())),
        _check_numba_cache(),
        _check_traces(data_dirs),
        _check_fonts(),
    ]


def _check_python() -> Check:
    python_version = ".".join(map(str, sys.version_info[:3]))
    return Check("Python", sys.version_info >= _OLDEST_PYTHON, python_version, "install Python 3.15")


def _check_packages() -> list[Check]:
    try:
        lines = metadata.requires("feitian-sim") or []
    except metadata.PackageNotFoundError:
        return [Check("feitian-sim", False, "not installed", "install it: pip install .")]
    checks = []
    for requirement in map(Requirement, lines):
        if requirement.marker is None or requirement.marker.evaluate({"extra": ""}):
            installed_version = _read_installed_version(requirement.name)
            ok = bool(installed_version) and requirement.specifier.contains(installed_version, prereleases=True)
            checks.append(Check(requirement.name, ok, installed_version or "missing", f"pip install '{requirement}'"))
    return checks


def _read_installed_version(name: str) -> str:
    try:
        return metadata.version(name)
    except metadata.PackageNotFoundError:
        return ""


def _find_nearest_existing(folder: Path) -> Path:
    """A missing folder is created when it is needed, so its nearest existing parent is checked."""
    return next((path for path in (folder, *folder.parents) if path.exists()), folder)


def _check_writable(name: str, folder: Path) -> Check:
    try:
        probe(_find_nearest_existing(folder))
    except (EnvironmentFailure, OSError) as error:
        return Check(name, False, str(error), "make it writable, or choose another with -o DIR")
    return Check(name, True, str(folder))


def _free_space(folder: Path) -> Check:
    free = shutil.disk_usage(_find_nearest_existing(folder)).free
    return Check("free disk", free >= MIN_FREE_BYTES, f"{free / 1e9:,.1f} GB", "free some space")


def _check_numba_cache() -> Check:
    folder, status = find_cache_folder(), "no writable folder: every large run compiles"
    if folder is not None:
        state = "complete" if is_precompiled() else "large runs may compile first: see `feitian doctor --compile`"
        status = f"{folder} ({state})"
    return Check("numba cache", folder is not None, status, "set NUMBA_CACHE_DIR to a writable folder", required=False)


def _check_traces(data_dirs: Iterable[Path]) -> Check:
    folders = [folder for folder in data_dirs if folder.is_dir()]
    listing = ", ".join(map(str, folders)) if folders else "none"
    remedy = "scenarios that replay published traces need --data DIR or $FEITIAN_DATA"
    return Check("published traces", bool(folders), listing, remedy, required=False)


def _check_fonts() -> Check:
    try:
        path = font_manager.findfont("DejaVu Sans", fallback_to_default=False)
    except ValueError:
        return Check("fonts", False, "DejaVu Sans is missing", "reinstall matplotlib, which brings it")
    return Check("fonts", True, Path(path).name)

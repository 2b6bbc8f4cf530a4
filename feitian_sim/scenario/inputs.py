"""Hashes the input files of a scenario, which together with the scenario's text determine its results.

The inputs are user-defined classes and the local modules that they import, traces of jobs, flows and failures, and job
descriptions. Files that a user's class opens by itself are not included; see :mod:`.plugins.inputs`.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from hashlib import sha256
from pathlib import Path

from pydantic import BaseModel

from feitian_sim.faults.traces.formats import resolve_format
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.plugins.loader import find_local_imports

_READ_AT_ONCE_BYTES = 1 << 20
#: The keys whose text is the name of a data file.
_FILE_KEYS = ("file", "hosts", "labels", "map")


def hash_inputs(
    scenario: Scenario, parts: Iterable[OwnPart], base_dir: Path, data_dirs: Sequence[Path]
) -> Mapping[str, str]:
    """SHA-256 of each file, by the name under which the scenario finds it; missing files are left out."""
    hashes = {}
    for part in parts:
        name = part.reference.rpartition(":")[0]
        hashes[name] = part.own.source_hash
        for path in () if part.own.is_in_session else find_local_imports(part.file):
            hashes[f"{name} imports {path.relative_to(part.file.parent).as_posix()}"] = _hash_file(path)
    for name in list_data_file_names(scenario):
        try:
            hashes[name] = _hash_file(find_data_file(name, base_dir, data_dirs))
        except ScenarioError:
            continue
    return dict(sorted(hashes.items()))


def list_data_file_names(scenario: Scenario) -> Iterator[str]:
    """Yield the names of the data files that the scenario's keys, loads and failure traces refer to."""
    yield from _walk_file_names(scenario)
    yield from (file.name for load in scenario.load for file in load.data_files())
    for fault in scenario.faults:
        trace = getattr(fault, "trace", None)
        if trace is not None:
            yield resolve_format(trace).file


def _walk_file_names(value: object, key: str = "") -> Iterator[str]:
    """Walk the validated values, not their text: there a size such as ``file: 64MiB`` is a number."""
    if isinstance(value, BaseModel | Mapping):
        for name, inner in value.items() if isinstance(value, Mapping) else value:
            yield from _walk_file_names(inner, name)
    elif isinstance(value, list | tuple):
        for inner in value:
            yield from _walk_file_names(inner, key)
    elif isinstance(value, str) and key in _FILE_KEYS:
        yield value


def _hash_file(path: Path) -> str:
    about = path.stat()
    return _hash_of(path, about.st_size, about.st_mtime_ns, about.st_ctime_ns)


@lru_cache(maxsize=256)
def _hash_of(path: Path, size: int, mtime_ns: int, ctime_ns: int) -> str:
    """Return a file's SHA-256, cached by size and timestamps because traces can be large."""
    summed = sha256()
    with path.open("rb") as file:
        while piece := file.read(_READ_AT_ONCE_BYTES):
            summed.update(piece)
    return summed.hexdigest()

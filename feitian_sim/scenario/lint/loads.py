"""Pure checks of a scenario's workloads, which run before anything is built."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.runtime.custom_classes import shorten_kind
from feitian_sim.runtime.subsystem import LoadKind
from feitian_sim.scenario.load_kinds import KINDS, find_load_kind
from feitian_sim.workloads.custom import is_controller
from feitian_sim.workloads.lint import DataFile, LoadScope
from feitian_sim.workloads.paced_config import Load, ShapedLoad
from feitian_sim.workloads.rate_curve import read_factors

#: Top-level directories of Pangu and Nuwa that the platform uses, beside those that are named after a system.
_SHARED_DIRECTORIES = {"pangu": ("dataset", "services"), "nuwa": ("service",)}


def load_names(loads: Sequence[Any]) -> list[str]:
    """Return each load's name. An unnamed load is named after its kind, with a number if the kind repeats."""
    names: list[str] = []
    for load in loads:
        kind = _get_kind(load)
        given = getattr(load, "name", None)
        if given:
            names.append(str(given))
            continue
        number = 1 + sum(1 for earlier in loads[: len(names)] if _get_default_name(earlier) == kind)
        names.append(kind if number == 1 else f"{kind}-{number}")
    return names


def list_workload_names(loads: Sequence[Any]) -> list[str]:
    """Return the names of the loads that may have requests, which controllers have not."""
    return [name for name, load in zip(load_names(loads), loads, strict=True) if not is_controller(load)]


def check_load(
    position: int,
    loads: Sequence[Any],
    cluster: ClusterConfig,
    configs: Mapping[str, Any],
    kinds: Iterable[LoadKind] = KINDS,
) -> list[str]:
    """Return the problems of the workload at index ``position``, each with a suggested fix.

    ``configs`` are the configurations of the scenario's subsystems, by name.
    """
    load = loads[position]
    names = load_names(loads)
    scope = LoadScope(cluster, configs, list(zip(names, loads, strict=True)))
    problems = _name_problems(position, names)
    if (kind := find_load_kind(load, kinds)) is not None:
        problems += scope.list_subsystem_problems(*kind.needs) + load.problems(scope)
        problems += _check_load_directory(load, configs)
    return problems


def list_load_files(load: Load) -> list[DataFile]:
    """Return the data files of a workload, with its daily curve."""
    day = load.day if isinstance(load, ShapedLoad) else None
    curves = [DataFile(day.file, read=lambda path, _: read_factors(path))] if day is not None and day.file else []
    return [*load.data_files(), *curves]


def describe_missing_files(load: Load, base_dir: Path | None, data_dirs: Sequence[Path]) -> list[str]:
    """Return a message for each missing data file of a workload, describing the file if possible."""
    problems = []
    for file in list_load_files(load):
        try:
            if not file.derived:
                find_data_file(file.name, base_dir, data_dirs, file.about)
        except ScenarioError as error:
            problems.append(str(error))
    return problems


def _get_default_name(load: Any) -> str | None:
    return None if getattr(load, "name", None) else _get_kind(load)


def _get_kind(load: Any) -> str:
    return shorten_kind(str(getattr(load, "kind", type(load).__name__)))


def _check_load_directory(load: Load, systems: Collection[str]) -> list[str]:
    """Reject a name that would put the files of a load among those of the platform."""
    name = load.name
    if not load.keeps_files_in or name is None or name == _get_kind(load):
        return []
    is_shared = any(name in _SHARED_DIRECTORIES[system] for system in load.keeps_files_in)
    # A part of a system may have a directory of its own, such as /shennong.monitor/.
    if not is_shared and name.partition(".")[0] not in systems:
        return []
    return [
        f"this load keeps its files in /{name}/, which is reserved for the platform: "
        f"give the load another name, such as load-{name}"
    ]


def _name_problems(position: int, names: Sequence[str]) -> list[str]:
    if names[position] in names[:position]:
        return [f"another load is called {names[position]!r} already: give each its own name"]
    return []

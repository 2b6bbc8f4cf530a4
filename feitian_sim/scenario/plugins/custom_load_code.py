"""Loads the user-defined classes that workloads name: jobs, tasks, service roles and policies.

The policies are hot-spot and host policies. The classes are loaded and instantiated when the scenario is read, so that an
error can point to its line in the scenario. If a class generates a job, the job's tasks are known only during the run.
Those tasks may name classes in files that the scenario already names, and such classes are loaded during the run.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from feitian_sim.kernel.problem import Position
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.runtime.custom_classes import Named, split_reference
from feitian_sim.runtime.subsystem import resolve_reference
from feitian_sim.scenario.load_kinds import find_load_kind
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.checks import check_class
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.plugins.loader import create_instance, load_class
from feitian_sim.scenario.plugins.results import guard_results
lazy from feitian_sim.fuxi.job.program import TaskProgram, format_program_key


def find_load_classes(partial_scenario: PartialScenario, base_dir: Path, data_dirs: Sequence[Path]) -> Iterator[Named]:
    """Yield every user-defined class that a workload names."""
    for path, load in partial_scenario.list_items("load"):
        kind = find_load_kind(load, partial_scenario.scenario.known_load_kinds)
        if kind is not None and kind.classes is not None:
            yield from resolve_reference(kind.classes)(
                path, load, partial_scenario.source.data, lambda name: find_data_file(name, base_dir, data_dirs)
            )


class LoadCode(Mapping[str, Any]):
    """Maps each class reference in a workload, with its options, to an object created on first access."""

    def __init__(self, parts: Sequence[OwnPart], base_dir: Path) -> None:
        self._base_dir = base_dir
        self._parts = {_compute_key(part): part for part in parts if part.key.startswith("load[")}
        self._made: dict[str, Any] = {}

    def __getitem__(self, key: str) -> Any:
        if key not in self._made:
            self._made[key] = self._parts[key].create() if key in self._parts else self._instantiate_from_known_file(key)
        return self._made[key]

    def __iter__(self) -> Iterator[str]:
        return iter(self._parts)

    def __len__(self) -> int:
        return len(self._parts)

    def _instantiate_from_known_file(self, key: str) -> Any:
        """Instantiate a class that only a generated job names, from a file that the scenario already names.

        Raises KeyError if the scenario does not name the file, and ScenarioError if the class cannot be loaded.
        """
        reference, options = split_reference(json.loads(key) if key.startswith("{") else key)
        name = reference.rpartition(":")[0]
        if all(part.reference.rpartition(":")[0] != name for part in self._parts.values()):
            raise KeyError(key)
        position = Position(str(self._base_dir / name))
        own = load_class(reference, self._base_dir, position, contract=TaskProgram)
        check_class(own)
        guard_results(own.made, own.contract)
        return create_instance(own, options, position)


def _compute_key(part: OwnPart) -> str:
    return format_program_key({"kind": part.reference, **part.options} if part.options else part.reference)

"""Users' own classes that loads name: of jobs, tasks, roles of services, hot-spot and host policies.

They are loaded and tried when the scenario is read, so that an error has its line there. The tasks of a job that a class
describes are known only during the run. They may name classes in files that the scenario names; those are loaded then.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from feitian_sim.fuxi.job.program import key_of
from feitian_sim.kernel.data_files import find_data_file
from feitian_sim.runtime.custom_classes import Named, taken_apart
from feitian_sim.runtime.lint import Position
from feitian_sim.runtime.subsystem import resolved
from feitian_sim.scenario.custom_parts import OwnPart
from feitian_sim.scenario.load_kinds import kind_of
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins import instance_of, load_class


def named_by_loads(draft: PartialScenario, base_dir: Path, data_dirs: Sequence[Path]) -> Iterator[Named]:
    """Every class that a load names."""
    for path, load in draft.items("load"):
        kind = kind_of(load, draft.scenario.known_load_kinds)
        if kind is not None and kind.classes is not None:
            yield from resolved(kind.classes)(
                path, load, draft.source.data, lambda name: find_data_file(name, base_dir, data_dirs)
            )


class LoadCode(Mapping[str, Any]):
    """An object of each class that loads name, created on first access; one for each way of naming it."""

    def __init__(self, parts: Sequence[OwnPart], base_dir: Path) -> None:
        self._base_dir = base_dir
        self._parts = {_key(part): part for part in parts if part.key.startswith("load[")}
        self._made: dict[str, Any] = {}

    def __getitem__(self, key: str) -> Any:
        if key not in self._made:
            self._made[key] = self._parts[key].create() if key in self._parts else self._beside(key)
        return self._made[key]

    def __iter__(self) -> Iterator[str]:
        return iter(self._parts)

    def __len__(self) -> int:
        return len(self._parts)

    def _beside(self, key: str) -> Any:
        """Load a class that only a described job names, from a known file. Raises KeyError, ScenarioError."""
        reference, options = taken_apart(json.loads(key) if key.startswith("{") else key)
        name = reference.rpartition(":")[0]
        if all(part.reference.rpartition(":")[0] != name for part in self._parts.values()):
            raise KeyError(key)
        position = Position(str(self._base_dir / name))
        return instance_of(load_class(reference, self._base_dir, position), options, position)


def _key(part: OwnPart) -> str:
    return key_of({"kind": part.reference, **part.options} if part.options else part.reference)

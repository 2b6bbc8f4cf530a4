"""A partial scenario: the valid sections, which can be checked even if other sections have errors.

This lets lint report all problems at once: invalid values, and conflicts between sections, such as a fault in a rack that
does not exist. When pydantic rejects a scenario, the invalid keys are left out, and the checks run on the rest. Each
check tests the keys that it reads with :meth:`PartialScenario.is_valid`.
"""

import copy
import itertools
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from pydantic import BaseModel, ValidationError
from pydantic_core import ErrorDetails

from feitian_sim.faults.cluster_names import build_places
from feitian_sim.faults.outages import can_lose_domain
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.kuafu.config import KuafuConfig
from feitian_sim.runtime.lint import KeyPath, format_key_path
from feitian_sim.runtime.option_lint import walk_models
from feitian_sim.scenario.chosen_policy import create_policy
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.roles import assign_roles, list_absent
from feitian_sim.scenario.source.schema_walk import locate
from feitian_sim.scenario.source.validation_errors import check_forbidden_values, convert_errors_to_problems
from feitian_sim.scenario.source.yaml_nodes import Source

if TYPE_CHECKING:
    from feitian_sim.scenario.plugins.custom_parts import OwnPart


#: Lists of which only the wrong items are left out.
_LISTS = ("load", "faults", "operations", "expect")
#: Placeholders for required parts that are invalid; no check reads them.
_SUBSTITUTES: Mapping[str, Any] = {
    "name": "unnamed",
    "duration": "1s",
    "cluster": {"racks": 1, "machines_per_rack": 1},
}


@dataclass(frozen=True, slots=True)
class PartialScenario:
    """A scenario with the positions of its source, and the keys that were left out because they are wrong.

    Implements :class:`~feitian_sim.runtime.lint.LintContext` for the rules of subsystems.
    """

    scenario: Scenario
    source: Source
    invalid: frozenset[KeyPath] = frozenset()
    #: For each list section the indices of the source that its items have.
    indices: Mapping[str, Sequence[int]] = field(default_factory=dict)
    #: The folders in which its data files are searched for.
    base_dir: Path = Path()
    data_dirs: Sequence[Path] = ()
    #: The user's classes that it names, once they are loaded.
    policies: Sequence[OwnPart] = ()

    @property
    def cluster(self) -> ClusterConfig:
        """The section ``cluster``."""
        return self.scenario.cluster

    @property
    def kuafu(self) -> KuafuConfig:
        """The section ``kuafu``."""
        return self.scenario.kuafu

    @property
    def duration(self) -> int:
        """The duration of a run, in nanoseconds."""
        return self.scenario.duration

    def find_config[Config](self, model: type[Config]) -> Config | None:
        """The section of this type; None if the scenario has none."""
        return next((section for section in vars(self.scenario).values() if type(section) is model), None)

    def get_sections(self) -> Mapping[str, Any]:
        """The sections of subsystems that are present and have no errors, by name."""
        return {name: section for name, section in self.scenario.collect_configs().items() if self.is_valid((name,))}

    def list_models(self) -> Iterator[tuple[KeyPath, BaseModel]]:
        """Yield every pydantic model in the scenario, at any depth, with its key path."""
        return walk_models(self.scenario)

    def can_lose(self, level: str, role: str) -> bool:
        """Return whether faults or drains can stop ``role`` in a whole machine, rack, power_domain or zone."""
        scenario = self.scenario
        if scenario.check is not None:
            # A check draws faults of its own.
            return True
        events = (*scenario.faults, *scenario.operations)
        return bool(events) and can_lose_domain(events, build_places(self.cluster, assign_roles(scenario)), level, role)

    def list_absent(self) -> tuple[str, ...]:
        """Return the machines that join only during the run; none if the operations are invalid."""
        return list_absent(self.scenario) if self.is_valid(("cluster",), ("operations",)) else ()

    def create_policy(self, key: str) -> Any:
        """Return a new object of the policy at ``key``; None if it is invalid, or a user's class that is not trusted."""
        return create_policy(self.scenario, self.policies, key)

    def is_overridden(self, component: str, method: str) -> bool:
        """Return whether the trusted class at ``components.<component>`` overrides ``method``."""
        replacement = next((part.own.made for part in self.policies if part.key == f"components.{component}"), object)
        return sum(method in vars(base) for base in replacement.__mro__) > 1

    def resolve_data_file(self, name: str) -> Path:
        """The path of a data file. Raises ScenarioError if it is missing."""
        return find_data_file(name, self.base_dir, self.data_dirs)

    def is_valid(self, *paths: KeyPath) -> bool:
        """Return whether no key at, above or below any of ``paths`` was dropped because of an error."""
        return not any(bad[: len(path)] == path or path[: len(bad)] == bad for path in paths for bad in self.invalid)

    def list_items(self, section: str) -> list[tuple[KeyPath, Any]]:
        """The items of a list section, each with its key path in the source."""
        found = getattr(self.scenario, section)
        return [((section, index), item) for index, item in zip(self._get_indices(section), found, strict=True)]

    def create_problem(self, path: KeyPath, message: str, *, at_key: bool = False) -> Problem:
        """Create a problem located at the value at ``path``, or at its key if ``at_key`` is set."""
        written = self._find_written_path(path)
        place = self.source.key(written) if at_key else self.source.locate_value(written)
        return Problem(place, message.replace(format_key_path(path), format_key_path(written)), format_key_path(written))

    def _find_written_path(self, path: KeyPath) -> KeyPath:
        """Return ``path`` without the key that a short form in the source leaves out, such as ``job`` of a bare job."""
        for depth, key in enumerate(path[:-1]):
            parent = path[:depth]
            is_skipped = (*parent, key) not in self.source.keys and (*parent, path[depth + 1]) in self.source.keys
            if is_skipped and getattr(dict(self.list_models()).get(parent), "short_for", None) == key:
                return (*parent, *path[depth + 1 :])
        return path

    def _get_indices(self, section: str) -> Sequence[int]:
        return self.indices.get(section, range(len(getattr(self.scenario, section))))


def build_partial_scenario(source: Source, model: type[Scenario]) -> tuple[PartialScenario | None, list[Problem]]:
    """Return the scenario without its invalid keys, and the problems found in individual values."""
    try:
        scenario = model.model_validate(source.data)
        return PartialScenario(scenario, source), list(check_forbidden_values(source, scenario, source.data))
    except ValidationError as error:
        errors = error.errors()
    problems = convert_errors_to_problems(source, model, errors)
    partial_scenario = _without(source, model, errors)
    if partial_scenario is not None:
        problems += check_forbidden_values(source, partial_scenario.scenario, source.data)
    return partial_scenario, problems


def _without(source: Source, model: type[Scenario], errors: Sequence[ErrorDetails]) -> PartialScenario | None:
    """Return the partial scenario without the keys that have errors.

    If dropping a key makes its enclosing section invalid, that section is dropped too, up to a whole top-level section.
    """
    data = copy.deepcopy(source.data)
    invalid: set[KeyPath] = set()
    indices = {name: list(range(len(data[name]))) for name in _LISTS if isinstance(data.get(name), list)}
    while all(error["loc"] for error in errors):
        before = copy.deepcopy(data)
        dropped: dict[str, set[int]] = {section: set() for section in indices}
        for path, kind in [(_choose_key_to_drop(model, data, error), error["type"]) for error in errors]:
            section = str(path[0])
            if section in indices and len(path) > 1 and isinstance(path[1], int):
                dropped[section].add(path[1])
                continue
            if kind != "extra_forbidden":
                invalid.add(path)
            _cut(data, path)
        for section, gone in dropped.items():
            if section in data:
                kept = [place for place in range(len(data[section])) if place not in gone]
                indices[section] = [indices[section][place] for place in kept]
                data[section] = [data[section][place] for place in kept]
        for key, value in _SUBSTITUTES.items():
            data.setdefault(key, value)
        try:
            return PartialScenario(model.model_validate(data), source, frozenset(invalid), indices)
        except ValidationError as error:
            errors = error.errors()
        if data == before:
            return None
    return None


def _choose_key_to_drop(model: type[Scenario], data: Any, error: ErrorDetails) -> KeyPath:
    """Return the key to drop because of ``error``. A list nested in a section is dropped as a whole."""
    path = locate(model, data, error["loc"]).path or (str(error["loc"][0]),)
    if path[0] in _LISTS or error["type"] == "extra_forbidden":
        return path
    return tuple(itertools.takewhile(lambda part: isinstance(part, str), path))


def _cut(data: Any, path: KeyPath) -> None:
    for part in path[:-1]:
        if not isinstance(data, (dict, list)) or (isinstance(data, dict) and part not in data):
            return
        data = data[part]  # type: ignore[index]
    if isinstance(data, dict):
        data.pop(path[-1], None)

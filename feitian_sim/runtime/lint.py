"""Scenario problems, each with a source position and a fix, and the interface for lint rules.

A problem reads ``file:line:column: message``, which editors and CI systems understand. Problems of a key from the command
line read ``--set key: message``.
"""

import difflib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.problem import Position, Problem

if TYPE_CHECKING:
    from pathlib import Path

    from pydantic import BaseModel

    from feitian_sim.hardware.config import ClusterConfig
    from feitian_sim.kuafu.config import KuafuConfig


#: Keys and list indices from the top of a scenario down to one value.
KeyPath = tuple[str | int, ...]


class ScenarioProblems(ScenarioError):
    """All problems of one scenario, in order of position. For ``unchecked``, see ``Loaded.unchecked``."""

    def __init__(self, problems: Iterable[Problem], unchecked: tuple[Problem, ...] = ()) -> None:
        self.unchecked = unchecked
        self.problems: tuple[Problem, ...] = sort_problems(problems)
        super().__init__("\n".join(str(problem) for problem in self.problems))

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.problems, self.unchecked)


class SourceMap(Protocol):
    """The scenario as it is written: its plain data, and the position of each value."""

    data: Any
    values: dict[KeyPath, Position]

    def locate_value(self, path: KeyPath) -> Position:
        """The position of the value at ``path``."""


class LintContext(Protocol):
    """The view of a scenario that a subsystem's lint rules read. Keys with errors are left out."""

    @property
    def source(self) -> SourceMap:
        """The scenario as it is written."""

    @property
    def cluster(self) -> ClusterConfig:
        """The section ``cluster``."""

    @property
    def kuafu(self) -> KuafuConfig:
        """The section ``kuafu``."""

    @property
    def duration(self) -> int:
        """The duration of a run, in nanoseconds."""

    def find_config[Config](self, model: type[Config]) -> Config | None:
        """The section of this type; None if the scenario has none."""

    def get_sections(self) -> Mapping[str, Any]:
        """The sections of subsystems that are present and have no errors, by name."""

    def list_models(self) -> Iterator[tuple[KeyPath, BaseModel]]:
        """Yield every pydantic model in the scenario, at any depth, with its key path."""

    def list_items(self, section: str) -> list[tuple[KeyPath, Any]]:
        """The items of a list section, such as ``load``, each with its key path."""

    def is_valid(self, *paths: KeyPath) -> bool:
        """Return whether there is no error at, above or below any of ``paths``.

        A rule must call this for the keys that it reads.
        """

    def can_lose(self, level: str, role: str) -> bool:
        """Return whether faults or drains can stop ``role`` in a whole machine, rack, power_domain or zone."""

    def list_absent(self) -> tuple[str, ...]:
        """Return the machines that join only during the run; none if the operations are invalid."""

    def create_policy(self, key: str) -> Any:
        """Return a new object of the policy at ``key``; None if it is invalid, or a user's class that is not trusted."""

    def is_overridden(self, component: str, method: str) -> bool:
        """Return whether the trusted class at ``components.<component>`` overrides ``method``."""

    def resolve_data_file(self, name: str) -> Path:
        """The path of a data file. Raises ScenarioError if it is missing."""

    def create_problem(self, path: KeyPath, message: str, *, at_key: bool = False) -> Problem:
        """Create a problem located at the value at ``path``, or at its key if ``at_key`` is set."""


#: A lint rule. It runs for every scenario, also for one without the section of its subsystem.
LintRule = Callable[[LintContext], Iterable[Problem]]


def sort_problems(problems: Iterable[Problem]) -> tuple[Problem, ...]:
    """Return the problems sorted by position, without duplicates."""
    return tuple(sorted(set(problems)))


def format_key_path(path: KeyPath) -> str:
    """Format a key path as text: ``("faults", 0, "target")`` becomes ``faults[0].target``."""
    text = ""
    for part in path:
        if isinstance(part, int):
            text += f"[{part}]"
        elif "." in part:
            text += f"['{part}']"
        else:
            text += f".{part}" if text else part
    return text


def find_nearest(name: str, candidates: Iterable[str]) -> str | None:
    """Return the closest match to ``name``, ignoring case and separator style, or None if nothing is close."""
    plain = {_normalize(candidate): candidate for candidate in sorted(candidates, reverse=True)}
    near = difflib.get_close_matches(_normalize(name), sorted(plain), n=1, cutoff=0.6)
    return plain[near[0]] if near else None


def _normalize(name: str) -> str:
    return name.lower().replace("_", "-").replace(" ", "-")


def format_suggestion(name: str, candidates: Iterable[str]) -> str:
    """Return the hint ``; did you mean 'x'? (allowed: ...)``, leaving out the parts that are empty."""
    names = sorted(set(candidates))
    near = find_nearest(name, names)
    text = f"; did you mean {near!r}?" if near else ""
    return text + (f" (allowed: {format_names(names)})" if names else "")


def format_names(names: Sequence[str], limit: int = 50) -> str:
    """Join names with commas, replacing those beyond ``limit`` with their count."""
    shown = ", ".join(names[:limit])
    return shown if len(names) <= limit else f"{shown}, ... {len(names) - limit} more"

"""A scenario that is given as a Python dict and has no file."""

import json
from dataclasses import dataclass
from pathlib import Path

from feitian_sim.kernel.problem import DICT_NAME, Position
from feitian_sim.runtime.lint import format_key_path
from feitian_sim.scenario.source.yaml_nodes import Source, index_values


@dataclass(frozen=True, slots=True)
class InMemory:
    """A scenario as JSON ``text``, which can be sent to a worker. Its file names are relative to ``parent``."""

    text: str
    parent: Path

    def __str__(self) -> str:
        return str(self.parent / DICT_NAME)

    def absolute(self) -> InMemory:
        """The same scenario, independent of the current folder."""
        return InMemory(self.text, self.parent.absolute())

    def build_source(self) -> Source:
        """A new copy of the data. The position of each value is its key path."""
        data = {key: value for key, value in json.loads(self.text).items() if not key.startswith("x-")}
        places = {path: Position(f"{DICT_NAME} {format_key_path(path)}".rstrip()) for path in index_values(data)}
        return Source(data, dict(places), places)


#: Where a scenario is read from.
Origin = Path | InMemory


def convert_to_origin(scenario: str | Origin) -> Origin:
    """Convert a file name to a path, and pass anything else through."""
    return scenario if isinstance(scenario, InMemory) else Path(scenario)

"""The file in a run's folder that says what was in use."""

import json
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field
from pathlib import Path

from pydantic import TypeAdapter

from feitian_sim.experiments.results.confinement import join_inside, write_file
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.results.usage import Activity

_FILE = "utilisation.json"


@dataclass(frozen=True, slots=True)
class KeyValue:
    """A full scenario key and its effective value.

    ``origin``: ``default``, ``preset NAME``, ``machine list``, or empty if stated.
    """

    key: str
    value: str
    origin: str


@dataclass(frozen=True, slots=True)
class RunUtilisation:
    """The activities of a run, and the settings for which each of their keys stands."""

    activities: tuple[Activity, ...] = ()
    settings: dict[str, tuple[KeyValue, ...]] = field(default_factory=dict)

    def get_settings(self, keys: Iterable[str]) -> tuple[KeyValue, ...]:
        """Return the settings of these keys, each once."""
        return tuple(dict.fromkeys(setting for key in keys for setting in self.settings.get(key, ())))


def write_utilisation(run_folder: Path, utilisation: RunUtilisation) -> None:
    """Store the utilisation of a run, if it has any activity."""
    if utilisation.activities:
        write_file(run_folder, _FILE, json.dumps(asdict(utilisation)) + "\n")


def read_utilisation(run_folder: Path) -> RunUtilisation:
    """Return what a run has stored, which may be nothing. Raises EnvironmentFailure or ValueError for a damaged file."""
    path = join_inside(run_folder, _FILE)
    return TypeAdapter(RunUtilisation).validate_python(read_document(path)) if path.is_file() else RunUtilisation()

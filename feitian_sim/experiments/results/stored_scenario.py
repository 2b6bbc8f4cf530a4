"""The scenario in a results folder: stores its small input files, and loads it without trusting the folder."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.data_files import INPUTS, copy_name, find_data_file, is_plain_name
from feitian_sim.scenario import Loaded, Position, Problem, ScenarioProblems, load
from feitian_sim.scenario.load import list_data_dirs
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.plugins.loader import find_local_imports
from feitian_sim.trust import NEEDS_TRUST, Trust, get_trust_level, use_replay_trust


def read_input_files(inputs: Mapping[str, Path]) -> dict[str, bytes]:
    """Return the contents of ``Loaded.portable_inputs``, by their paths in a results folder."""
    return {Path(INPUTS, copy_name(name)).as_posix(): path.read_bytes() for name, path in inputs.items()}


def read_plugin_files(parts: Iterable[OwnPart]) -> dict[str, bytes]:
    """Return the files of plug-ins and of the modules beside them, by their paths in a results folder."""
    contents = {}
    for part in parts:
        relative = Path(part.reference.rpartition(":")[0])
        if not part.own.is_in_session and not relative.is_absolute():
            if not is_plain_name(str(relative)):
                relative = Path(INPUTS, copy_name(str(relative)))
            for file in (part.file, *find_local_imports(part.file)):
                target = relative.parent / file.relative_to(part.file.parent)
                contents[target.as_posix()] = file.read_bytes()
    return contents


def list_input_dirs(folder: Path, recorded: Sequence[Path]) -> tuple[Path, ...]:
    """Return the extra data folders for a replay; the ``recorded`` folders count only with ``--trust``."""
    return (folder / INPUTS, *(recorded if get_trust_level() is Trust.ALL else ()))


@use_replay_trust()
def load_stored(
    path: Path, points: Iterable[Sequence[str]], seed: int | None, recorded: Sequence[Path], inputs: Iterable[str],
    *, lint: bool = True,
) -> list[Loaded]:  # fmt: skip
    """Load the scenario stored at ``path`` in a results folder, once for each list of overrides in ``points``.

    ``recorded`` and ``inputs`` are the original run's data folders and input files, as claimed by the folder. Raises
    ScenarioProblems with the problems of all points, including everything that needs ``--trust``.
    """
    folders = list_input_dirs(path.parent, recorded)
    problems = list(_check_recorded_inputs(path, list_data_dirs(folders), recorded, inputs))
    loaded = []
    for overrides in points:
        try:
            loaded.append(load(path, overrides, seed, data=folders, lint=lint))
        except ScenarioProblems as error:
            problems += error.problems
    if problems:
        raise ScenarioProblems(problems)
    return loaded


def _check_recorded_inputs(
    path: Path, folders: Sequence[Path], recorded: Sequence[Path], inputs: Iterable[str]
) -> Iterator[Problem]:
    """Yield a problem for each input file that a replay can reach only with ``--trust``, without opening it."""
    for name in filter(is_plain_name, inputs):
        try:
            find_data_file(name, path.parent, folders)
        except ScenarioError:
            for file in [folder / name for folder in recorded if (folder / name).is_file()][:1]:
                message = f"{file} is outside the results folder and the data folders: {NEEDS_TRUST}"
                yield Problem(Position(str(path)), message)


def read_input_dirs(manifest: Mapping[str, Any]) -> list[Path]:
    """The folders in which the original run searched for its input files, according to its manifest."""
    return [Path(folder) for folder in (manifest["base_dir"], *manifest.get("data_dirs", ()))]

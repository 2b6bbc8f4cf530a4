"""Finds the scenarios that are distributed with the package, and the files that each needs."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from difflib import get_close_matches
from pathlib import Path

from ruamel.yaml import YAML
from ruamel.yaml.error import YAMLError

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.shipped_files import list_matching_names, locate_folder
from feitian_sim.kernel.shell import format_command
lazy from feitian_sim.runtime.lint import format_suggestion

VALIDATION = "validation"
SCHEMA = "feitian.schema.json"
#: Folders whose scenarios are the input of ``feitian check`` and ``feitian validate``; all others are examples.
_NOT_EXAMPLES = ("check", VALIDATION)
#: A top-level ``question`` or ``description`` with its indented continuation lines.
_SUMMARY_KEYS = re.compile(r"^(?:question|description):.*\n?(?:(?:[ \t].*)?\n)*", re.MULTILINE)
# Files are found in the text, because loading a scenario takes seconds and imports its code. A test compares the result
# with what the loader reads, for every shipped scenario.
_EXTENDS = re.compile(r"^extends: *(\S+)", re.MULTILINE)
_INPUT = re.compile(r"[\w./-]+\.(?:csv|json|parquet|properties|py|sql)(?:\.gz)?\b")
_DATA_FILE = re.compile(rf"\b(?:file|hosts|labels): *({_INPUT.pattern})")


@dataclass(frozen=True, slots=True)
class ShippedScenario:
    """A shipped scenario file. ``id``: its path in the folder of scenarios, without ``.yaml``."""

    id: str
    path: Path

    @property
    def question(self) -> str:
        """The scenario's ``question`` text.

        The rest of the file is not parsed, so this is fast and a broken scenario is still listed.
        """
        try:
            text = "".join(_SUMMARY_KEYS.findall(self.path.read_text(encoding="utf-8-sig") + "\n"))
            keys = YAML(typ="safe", pure=True).load(text) or {}
        except OSError, UnicodeDecodeError, YAMLError:
            return f"(cannot be read: see {format_command('feitian', 'lint', self.path)})"
        return " ".join(str(keys.get("question") or keys.get("description") or "").split())

    @property
    def outside_data(self) -> tuple[str, ...]:
        """The data files that the scenario needs and that are not shipped: published traces and measurements."""
        names = (
            name
            for file in self._list_files()
            if file.suffix == ".yaml"
            for name in _DATA_FILE.findall(_SUMMARY_KEYS.sub("", _without_comments(file)))
            if not (file.parent / name).is_file()
        )
        return tuple(dict.fromkeys(names))

    def list_copies(self, name: str) -> dict[str, bytes]:
        """Return the content of the scenario and of each shipped file that it needs, by name, for one flat folder.

        The scenario comes first, under ``name``. Raises ScenarioError if it needs another file of that name.
        """
        _, *needed = self._list_files()
        if name in (file.name for file in needed):
            raise ScenarioError(f"{self.id} needs another file that is called {name}: choose another name")
        own = _relocate_paths(self.path).replace(f"scenarios/{self.id}.yaml".encode(), name.encode())
        return {name: own} | {file.name: _relocate_paths(file) for file in needed}

    def _list_files(self) -> list[Path]:
        """The scenario's file, then the shipped files that it names or extends, directly or not."""
        files = [self.path]
        for file in files:
            if file.suffix == ".yaml":
                text = _without_comments(file)
                named = (file.parent / name for name in (*_EXTENDS.findall(text), *_INPUT.findall(text)))
                files += [
                    path for path in dict.fromkeys(map(Path.resolve, named)) if path.is_file() and path not in files
                ]
        return files


def _without_comments(file: Path) -> str:
    return re.sub(r"(?:^|\s)#.*", "", file.read_text(encoding="utf-8", errors="replace"))


def _relocate_paths(file: Path) -> bytes:
    """The content of a file for a folder that also has its inputs and the schema."""
    if file.suffix != ".yaml":
        return file.read_bytes()
    text = file.read_text(encoding="utf-8").replace(f"$schema=../{SCHEMA}", f"$schema=./{SCHEMA}")
    return _INPUT.sub(lambda name: Path(name[0]).name if (file.parent / name[0]).is_file() else name[0], text).encode()


def list_shipped_scenarios() -> Iterator[ShippedScenario]:
    """Every shipped scenario: the quickstart, the other examples by path, then checks and validations."""
    root = locate_folder()
    paths = [path.relative_to(root) for path in root.rglob("*.yaml")]
    for path in sorted(paths, key=lambda path: (path.parts[0] in _NOT_EXAMPLES, len(path.parts) > 1, path)):
        yield ShippedScenario(path.with_suffix("").as_posix(), root / path)


def find_shipped_scenario(name: str) -> ShippedScenario:
    """The shipped scenario with this id, or with this last part of an id. Raises ScenarioError with similar ids."""
    ids = list_matching_names(Path(name))
    if len(ids) == 1:
        return ShippedScenario(ids[0], locate_folder() / f"{ids[0]}.yaml")
    if not ids:
        every = [scenario.id for scenario in list_shipped_scenarios()]
        near = get_close_matches(name, {part for id_ in every for part in (id_, id_.rpartition("/")[2])}, cutoff=0.7)
        ids = [id_ for part in near for id_ in every if part in (id_, id_.rpartition("/")[2])]
        ids = list(dict.fromkeys([*ids, *(id_ for id_ in every if name and name in id_)]))
    hint = f"; did you mean {' or '.join(map(repr, ids[:5]))}?" if ids else "."
    raise ScenarioError(f"there is no example {name!r}{hint} `feitian list scenarios` prints all names")


def list_validation_files(names: tuple[str, ...] = ()) -> list[Path]:
    """The files of these validations, or of all shipped ones. Raises ScenarioError for one that does not exist.

    An argument that ends in ``.yaml`` or ``.yml`` is a path. Any other is the name of a shipped validation (``mm1`` or
    ``validation/mm1``) or, failing that, a path.
    """

    def list_validations() -> dict[str, Path]:
        return {path.stem: path for path in sorted((locate_folder() / VALIDATION).glob("*.yaml"))}

    def find(name: str) -> Path:
        path = Path(name)
        if path.suffix in (".yaml", ".yml"):
            if not path.is_file():
                raise ScenarioError(f"there is no file {name}: give the path of a scenario or the name of a validation")
            return path
        found = list_validations().get(name.removeprefix(f"{VALIDATION}/"), path)
        if not found.is_file():
            raise ScenarioError(f"there is no validation {name!r}{format_suggestion(name, list_validations())}")
        return found

    return [find(name) for name in names] if names else list(list_validations().values())

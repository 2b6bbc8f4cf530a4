"""Finds the scenarios that the repository contains."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from ruamel.yaml import YAML
from ruamel.yaml.error import YAMLError

from feitian_sim.kernel import ScenarioError

VALIDATION = "validation"
#: Folders whose scenarios are the input of ``feitian check`` and ``feitian validate``; all others are examples.
_NOT_EXAMPLES = ("check", VALIDATION)
#: A top-level ``question`` or ``description`` with its indented continuation lines.
_SUMMARY_KEYS = re.compile(r"^(?:question|description):.*\n?(?:(?:[ \t].*)?\n)*", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class ShippedScenario:
    """A scenario file from the repository. ``id``: its path under ``scenarios``, without ``.yaml``."""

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
        except (OSError, UnicodeDecodeError, YAMLError):
            return f"(cannot be read: see feitian lint {self.path})"
        return " ".join(str(keys.get("question") or keys.get("description") or "").split())


def folder() -> Path:
    """The folder of scenarios: ``scenarios`` in the current directory, or in the checkout that this code runs from."""
    here = Path("scenarios")
    if here.is_dir():
        return here
    checkout = Path(__file__).resolve().parents[2] / "scenarios"
    if checkout.is_dir():
        return checkout
    raise ScenarioError(
        "there is no folder `scenarios` here: run this in a checkout of the repository, or start with `feitian init`"
    )


def shipped_scenarios() -> Iterator[ShippedScenario]:
    """Every shipped scenario: the quickstart, the other examples by path, then checks and validations."""
    root = folder()
    paths = [path.relative_to(root) for path in root.rglob("*.yaml")]
    for path in sorted(paths, key=lambda path: (path.parts[0] in _NOT_EXAMPLES, len(path.parts) > 1, path)):
        yield ShippedScenario(path.with_suffix("").as_posix(), root / path)


def validations(names: tuple[str, ...] = ()) -> list[Path]:
    """The files of these validations, or of all shipped ones. Raises ScenarioError for one that does not exist.

    An argument that ends in ``.yaml`` or ``.yml`` is a path. Any other is the name of a shipped validation (``mm1`` or
    ``validation/mm1``) or, failing that, a path.
    """
    # Imported here: the package takes a second to load, and a listing does not need it.
    from feitian_sim.runtime.lint import suggestion

    def shipped() -> dict[str, Path]:
        return {path.stem: path for path in sorted((folder() / VALIDATION).glob("*.yaml"))}

    def find(name: str) -> Path:
        path = Path(name)
        if path.suffix in (".yaml", ".yml"):
            if not path.is_file():
                raise ScenarioError(f"there is no file {name}: give the path of a scenario or the name of a validation")
            return path
        found = shipped().get(name.removeprefix(f"{VALIDATION}/"), path)
        if not found.is_file():
            raise ScenarioError(f"there is no validation {name!r}{suggestion(name, shipped())}")
        return found

    return [find(name) for name in names] if names else list(shipped().values())

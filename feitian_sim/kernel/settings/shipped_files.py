"""Locates the scenario files that are distributed with the package."""

from pathlib import Path

_PACKAGE = Path(__file__).resolve().parents[2]


def locate_folder() -> Path:
    """Return the folder of shipped scenarios, whatever the current folder is.

    A wheel has it inside the package (see pyproject.toml); a checkout and an editable install have it beside the package.
    """
    packaged = _PACKAGE / "_scenarios"
    return packaged if packaged.is_dir() else _PACKAGE.parent / "scenarios"


def list_matching_names(path: Path) -> list[str]:
    """Return the names of the shipped scenarios that a user may mean by ``path``.

    ``scenarios/pangu/burst.yaml``, ``pangu/burst`` and ``burst.yaml`` all give ``["pangu/burst"]``.
    """
    root = locate_folder()
    wanted = path.as_posix().removeprefix("scenarios/").removesuffix(".yaml")
    names = sorted(file.relative_to(root).with_suffix("").as_posix() for file in root.rglob("*.yaml"))
    return [name for name in names if wanted in (name, name.rpartition("/")[2])]

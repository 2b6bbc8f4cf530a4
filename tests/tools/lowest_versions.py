"""Prints constraints for pip that select the lowest declared version of each direct dependency: ``make wheel-smoke``."""

import tomllib

from packaging.requirements import Requirement

from tests.support.paths import REPOSITORY


def read_dependencies() -> list[Requirement]:
    """Return the direct dependencies in ``pyproject.toml``, without those of extras."""
    project = tomllib.loads((REPOSITORY / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    return [Requirement(line) for line in project["dependencies"]]


def pin_lowest(requirement: Requirement) -> str:
    """Return ``name==version`` for the lower bound of a requirement. Raises ValueError if it has none."""
    for specifier in requirement.specifier:
        if specifier.operator == ">=":
            return f"{requirement.name}=={specifier.version}"
    raise ValueError(f"pyproject.toml: {requirement} has no lower bound: add >=VERSION")


if __name__ == "__main__":
    print(*map(pin_lowest, read_dependencies()), sep="\n")

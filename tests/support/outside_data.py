"""Finds the outside data sets of the manifest in ``$FEITIAN_DATA``."""

import os
from collections.abc import Iterable
from pathlib import Path

import pytest

HOW_TO = "set FEITIAN_DATA as in docs/how-to/install.md"


def paths_of(pattern: str) -> list[Path]:
    """The files in ``$FEITIAN_DATA`` that match a name of the manifest, in order."""
    folder = os.environ.get("FEITIAN_DATA")
    return sorted(Path(folder).glob(pattern)) if folder else []


def skip_without(files: Iterable[str]) -> None:
    """Skip the running test if one of these data files is missing."""
    for file in files:
        if not paths_of(file):
            pytest.skip(f"needs {file}: {HOW_TO}")

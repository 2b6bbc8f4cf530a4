"""The manifest of outside data sets, ``datasets.toml``: published traces and measurements that are not shipped."""

import tomllib
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path


@dataclass(frozen=True, slots=True)
class Dataset:
    """Where a data set comes from, and how its files are made from the source."""

    description: str
    source: str
    licence: str
    preparation: str
    #: The SHA-256 of each file's uncompressed content, by its name or glob pattern in the data folder.
    sha256: Mapping[str, str]
    #: Whether only an opt-in tool reads it.
    optional: bool = False


@cache
def datasets() -> Mapping[str, Dataset]:
    """Return the data sets of the manifest, by name."""
    manifest = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
    return {name: Dataset(**fields) for name, fields in manifest.items()}


def describe_data_source(file: str) -> str:
    """Return sentences with the source, licence and preparation of a data file; empty if the manifest lacks it."""
    for dataset in datasets().values():
        if file in dataset.sha256:
            return f"Source: {dataset.source}. Licence: {dataset.licence}. Preparation: {dataset.preparation}"
    return ""

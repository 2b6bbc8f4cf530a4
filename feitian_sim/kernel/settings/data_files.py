"""Data files: finds and opens the files that a scenario names.

The folder of the scenario is searched first, then the folders in the caller's list. The command passes ``--data DIR``
and ``$FEITIAN_DATA``, in this order. At ``Trust.NONE`` no file outside these folders is found.
"""

from __future__ import annotations

import csv
import gzip
import io
import zlib
from collections.abc import Generator, Iterable, Sequence
from difflib import get_close_matches
from pathlib import Path

from feitian_sim.kernel.errors import MissingDataError, ScenarioError, UntrustedError
from feitian_sim.kernel.settings.datasets import describe_data_source
from feitian_sim.trust import NEEDS_TRUST, Trust, get_trust_level

#: UTF-8. Spreadsheets write a byte order mark before the first column's name; this encoding drops it.
_ENCODING = "utf-8-sig"
#: The subfolder of a results folder with copies of the scenario's small input files.
INPUTS = "inputs"


def find_data_file(name: str, base_dir: Path | None, data_dirs: Sequence[Path], what_it_is: str = "") -> Path:
    """The path of a data file. Raises MissingDataError, which says where the file was searched and what it is.

    For a file of :mod:`.datasets`, it also says where to get it. At ``Trust.NONE``, raises UntrustedError for a name
    or a symbolic link that leads out of the folders.
    """
    folders = [*([base_dir] if base_dir is not None else []), *data_dirs]
    is_confined, escapes = get_trust_level() is Trust.NONE, False
    for folder in folders:
        name_there = copy_name(name) if base_dir is not None and folder == base_dir / INPUTS else name
        path = folder / name_there
        if is_confined and not _is_inside(name_there, folder, base_dir):
            escapes = True
        elif path.is_file():
            return path
    if escapes:
        raise UntrustedError(f"{name} is outside the results folder and the data folders: {NEEDS_TRUST}")
    checked = ", ".join(str(folder) for folder in folders) or "nowhere: no folder was given"
    about = f". {what_it_is}" if what_it_is else ""
    option = "" if is_confined else "--data DIR or "
    source = f". It is not shipped. {origin}" if (origin := describe_data_source(name)) else ""
    raise MissingDataError(
        f"data file {name} was not found (looked in {checked}){about}. "
        f"Say where it is with {option}the environment variable FEITIAN_DATA{source}"
    )


def copy_name(name: str) -> str:
    """The name of the copy of an input file under ``INPUTS``: ``../a.csv`` is stored as ``_parent/a.csv``."""
    return str(Path(*("_parent" if part == ".." else part for part in Path(name).parts)))


def is_plain_name(name: str) -> bool:
    """Whether a file name is relative and has no ``..``."""
    return not Path(name).is_absolute() and ".." not in Path(name).parts


def is_within(path: Path, folder: Path) -> bool:
    """Whether a path is in a folder after all symbolic links are followed. False for an invalid path."""
    try:
        return path.resolve().is_relative_to(folder.resolve())
    except OSError, RuntimeError, ValueError:
        return False


def _is_inside(name: str, folder: Path, base_dir: Path | None) -> bool:
    if base_dir is not None and folder in (base_dir, base_dir / INPUTS):
        return is_within(folder / name, base_dir)
    # A data folder is the user's own, and so are the links in it.
    return is_plain_name(name) or is_within(folder / name, folder)


def open_text(path: Path) -> io.TextIOWrapper:
    """Open a plain or gzip-compressed text file as UTF-8. Raises ScenarioError if it cannot be opened."""
    try:
        if path.suffix == ".gz":
            return io.TextIOWrapper(gzip.GzipFile(path), encoding=_ENCODING, newline="")
        return path.open(encoding=_ENCODING, newline="")
    except OSError as error:
        raise ScenarioError(f"{path}: cannot be read: {error.strerror or error}") from None


def read_csv_rows(path: Path) -> Generator[tuple[int, list[str]]]:
    """Yield the line number and the cells of each row, the header first. Raises ScenarioError for an unreadable file."""
    with open_text(path) as text:
        reader = csv.reader(text, strict=True)
        try:
            for cells in reader:
                yield reader.line_num, cells
        except UnicodeDecodeError:
            raise ScenarioError(f"{path}:{reader.line_num + 1}: not UTF-8: save the file as UTF-8") from None
        except csv.Error as error:
            raise ScenarioError(f"{path}:{reader.line_num}: not CSV: {error}") from None
        except (gzip.BadGzipFile, EOFError, zlib.error, OSError) as error:
            raise ScenarioError(f"{path}: cannot be read to its end: {error}") from None


def check_columns(path: Path, line: int, header: Sequence[str], needed: Iterable[str], remedy: str = "") -> None:
    """Raise ScenarioError naming each required column missing from the header, and its closest match."""
    missing = [name for name in dict.fromkeys(needed) if name not in header]
    if missing:
        named = ", ".join(map(repr, missing))
        near = [f"{found!r} for {name!r}" for name in missing if (found := _find_closest_column(name, header))]
        hint = f"; did you mean {', '.join(near)}?" if near else ""
        raise ScenarioError(f"{path}:{line}: there is no column {named} (columns: {', '.join(header)}){hint}{remedy}")


def _find_closest_column(name: str, header: Sequence[str]) -> str | None:
    by_normalized = {column.casefold().replace(" ", "_"): column for column in header}
    matches = get_close_matches(name.casefold().replace(" ", "_"), by_normalized, n=1)
    return by_normalized[matches[0]] if matches else None

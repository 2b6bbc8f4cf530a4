"""Data files: finds and opens the files that a scenario names.

The folder of the scenario is searched first, then the folders in the caller's list. The command passes ``--data DIR``
and ``$FEITIAN_DATA``, in this order. At ``Trust.NONE`` no file outside these folders is found.
"""

import gzip
import io
import zlib
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

lazy import chardet

from feitian_sim.kernel.errors import MissingDataError, ScenarioError, UntrustedError
from feitian_sim.kernel.limits import Limit
from feitian_sim.kernel.settings.datasets import describe_data_source
from feitian_sim.trust import NEEDS_TRUST, Trust, get_trust_level

#: What reading a damaged file or archive raises.
DAMAGE = (EOFError, zlib.error, OSError)
#: The encoding of a file is detected in this much of it.
_SAMPLE_BYTES = 1 << 20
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
    """Open a plain or gzip-compressed text file, in the encoding of its start. Raises ScenarioError."""
    open_bytes = gzip.open if path.suffix == ".gz" else open
    start = bytearray()
    try:
        # The reader of a damaged archive says where it is damaged.
        with open_bytes(path, "rb") as file, suppress(*DAMAGE):
            while len(start) <= _SAMPLE_BYTES and (block := file.read1(io.DEFAULT_BUFFER_SIZE)):
                start += block
        encoding = _detect_encoding(start, _SAMPLE_BYTES)
        return io.TextIOWrapper(open_bytes(path, "rb"), encoding=encoding, newline="")
    except OSError as error:
        raise ScenarioError(f"{path}: cannot be read: {error.strerror or error}") from None
    except ValueError as error:
        raise ScenarioError(f"{path}: {error}") from None


def read_text(path: Path, limit: Limit) -> str:
    """Return all of a plain or gzip-compressed text file. Raises ScenarioError, also past a ``limit`` of characters."""
    with open_text(path) as text:
        try:
            return limit.read_whole(text.read, str(path))
        except UnicodeDecodeError:
            raise ScenarioError(f"{path}: {explain_mixed_encodings(text)}") from None
        except DAMAGE as error:
            raise ScenarioError(f"{path}: the file is cut or damaged and cannot be read to its end ({error})") from None


def decode_text(data: bytes) -> str:
    """Return the text of a file's content. Raises ValueError if it is no text."""
    return data.decode(_detect_encoding(data, len(data) + 1))


def explain_mixed_encodings(text: io.TextIOWrapper) -> str:
    """Return the message for a file whose rest is not in the encoding of its start."""
    return f"the file starts in the encoding {text.encoding}, and continues in another: save it as UTF-8"


def _detect_encoding(data: bytes | bytearray, max_bytes: int) -> str:
    encoding = chardet.detect(data, max_bytes=max_bytes, prefer_superset=False)["encoding"]
    if encoding is None:
        raise ValueError("this is no text file: save it as CSV or plain text, in the encoding UTF-8")
    # The rest of a long file may have more than ASCII.
    return "utf-8" if encoding == "ascii" else encoding

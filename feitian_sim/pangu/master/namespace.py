"""The namespace: files under absolute paths, directories that end in ``/``, and the chunks of each file.

Pure data, part of the master's replicated state. The preloaded dataset is one directory whose files are rows of an array,
since a hundred million file objects would not fit in memory. A dataset file is converted to an ordinary file object when
it is modified.
"""

from collections import OrderedDict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import SimulatedError

Ints = npt.NDArray[np.int64]

#: Kind of a file: an ordinary one, or one whose client writes to all replicas itself.
FileKind = Literal["", "log", "random access"]
DATASET_DIRECTORY = "/dataset/"
_NUMBER_WIDTH = 9


class NamespaceError(SimulatedError):
    """The namespace rejects a request: no such file, already exists, invalid path.

    ``code`` is the error code, for errors that clients may want to handle: ``no-node``, ``exists``, ``not-empty``,
    ``busy`` (another client writes the file), ``beyond-end``, ``kind`` (a file of this kind has other operations),
    ``fenced`` (another client has taken the file over), ``sealed``, ``unaligned`` (not in whole blocks), ``full`` (no
    room on the disks).
    """

    def __init__(self, reason: str, code: str = "") -> None:
        super().__init__(reason)
        self.code = code


@dataclass(slots=True)
class File:
    """A file: its chunks in order, and the token of the request that created it."""

    token: str = ""
    chunks: list[int] = field(default_factory=list)
    #: Bytes of a chunk that belong to the file, for chunks of which a truncation has left only a prefix.
    kept: dict[int, int] = field(default_factory=dict)
    #: The client that alone may write to the file; empty when any may.
    writer: str = ""
    kind: FileKind = ""
    #: Whether a log file is complete.
    sealed: bool = False


class BulkFiles:
    """The files of the dataset: file ``i`` has the chunks from ``first_chunk[i]`` up to ``first_chunk[i + 1]``.

    The last ``unlisted`` files belong to services. The directory does not list them, so ``/dataset/*`` leaves them out.
    """

    def __init__(self, first_chunk: Ints, unlisted: int = 0) -> None:
        self.first_chunk = first_chunk
        self.listed = len(self) - unlisted

    def __len__(self) -> int:
        return len(self.first_chunk) - 1

    def find_number(self, path: str) -> int | None:
        """Return the index of the dataset file at ``path``, or None if ``path`` is not a dataset file."""
        name = path[len(DATASET_DIRECTORY) :]
        if not path.startswith(DATASET_DIRECTORY) or len(name) != _NUMBER_WIDTH or not name.isdigit():
            return None
        number = int(name)
        return number if number < len(self) else None

    def list_chunks(self, number: int) -> list[int]:
        """Return the chunks of dataset file ``number``."""
        return list(range(int(self.first_chunk[number]), int(self.first_chunk[number + 1])))


def format_dataset_path(number: int) -> str:
    """The path of file ``number`` of the dataset."""
    return f"{DATASET_DIRECTORY}{number:0{_NUMBER_WIDTH}d}"


class Namespace:
    """All directories and files of the Pangu cluster."""

    def __init__(self) -> None:
        self._directories: dict[str, dict[str, None]] = {"/": {}}
        self._files: dict[str, File] = {}
        self._bulk = BulkFiles(np.zeros(1, dtype=np.int64))
        # Rows of the dataset that were deleted, renamed or changed.
        self._moved: dict[int, None] = {}

    def load(self, bulk: BulkFiles) -> None:
        """Load the dataset."""
        self.make_directory(DATASET_DIRECTORY)
        self._bulk = bulk

    @property
    def file_count(self) -> int:
        """The number of files in the namespace."""
        return len(self._files) + len(self._bulk) - len(self._moved)

    def is_file(self, path: str) -> bool:
        """Whether a file exists at this path."""
        return path in self._files or self._find_row(path) is not None

    def list_chunks(self, path: str) -> list[int]:
        """Chunks of a file. Raises :class:`NamespaceError`."""
        row = self._find_row(path)
        if row is not None:
            return self._bulk.list_chunks(row)
        return self._get_file(path).chunks

    def list_lengths(self, path: str, lengths: Ints) -> list[int]:
        """Return how many bytes of each of its chunks belong to the file.

        ``lengths`` holds the lengths of all chunks, by chunk number. Raises :class:`NamespaceError`.
        """
        chunks, kept = self.list_chunks(path), self.get_kept_bytes(path)
        whole: list[int] = lengths[chunks].tolist() if chunks else []
        return [kept.get(chunk, length) for chunk, length in zip(chunks, whole, strict=True)] if kept else whole

    def get_kept_bytes(self, path: str) -> Mapping[int, int]:
        """Map each partly truncated chunk of the file to the number of its bytes that remain in the file."""
        file = self._files.get(path)
        return {} if file is None else file.kept

    def get_writer(self, path: str) -> str:
        """Return the file's exclusive writer, or "" if it has none or the file does not exist."""
        file = self._files.get(path)
        return "" if file is None else file.writer

    def set_writer(self, path: str, writer: str) -> None:
        """Set the file's exclusive writer; "" lets any client write. Raises :class:`NamespaceError`."""
        self._get_mutable_file(path).writer = writer

    def get_kind(self, path: str) -> FileKind:
        """Return the kind of the file at ``path``; "" for an ordinary or missing file."""
        file = self._files.get(path)
        return "" if file is None else file.kind

    def is_sealed(self, path: str) -> bool:
        """Return whether the file is a sealed log."""
        file = self._files.get(path)
        return file is not None and file.sealed

    def seal(self, path: str) -> None:
        """Seal a file: nothing is added to it any more. Raises :class:`NamespaceError`."""
        file = self._get_mutable_file(path)
        file.sealed, file.writer = True, ""

    def get_token(self, path: str) -> str:
        """Return the idempotency token of the request that created a file; empty if there is none."""
        return self._files[path].token if path in self._files else ""

    def list_names(self, path: str) -> tuple[str, ...]:
        """The names in a directory, sorted. Raises :class:`NamespaceError`."""
        if path not in self._directories:
            raise NamespaceError(f"there is no directory {path}", "no-node")
        names = list(self._directories[path])
        if path == DATASET_DIRECTORY:
            skip = len(DATASET_DIRECTORY)
            names += [format_dataset_path(row)[skip:] for row in range(self._bulk.listed) if row not in self._moved]
        return tuple(sorted(names))

    def list_names_in_order(self, path: str) -> Iterable[str]:
        """Return the names in a directory in insertion order; preloaded dataset files are not included."""
        return self._directories.get(path, {})

    def list_directories(self) -> Iterator[tuple[str, list[tuple[str, list[int]]]]]:
        """Yield each directory except the dataset's, with its files as (path, chunks) pairs."""
        for directory, names in self._directories.items():
            if directory != DATASET_DIRECTORY:
                here = [directory + name for name in names if not name.endswith("/")]
                yield directory, [(path, self._files[path].chunks) for path in here]

    def list_dataset_files(self, chunks: Iterable[int]) -> list[tuple[str, list[int]]]:
        """Return the files that were preloaded with any of these chunks, as (path, preloaded chunks) pairs."""
        bulk = self._bulk
        rows = {int(np.searchsorted(bulk.first_chunk, chunk, side="right")) - 1 for chunk in chunks}
        return [(format_dataset_path(row), bulk.list_chunks(row)) for row in sorted(rows) if 0 <= row < len(bulk)]

    def create(self, path: str, token: str, kind: FileKind = "") -> None:
        """Make an empty file and the directories above it. Raises :class:`NamespaceError`."""
        self.check_free(path)
        parent, name = split(path)
        self.make_directory(parent)
        self._directories[parent][name] = None
        self._files[path] = File(token, kind=kind)

    def check_free(self, path: str) -> None:
        """Raise :class:`NamespaceError` unless a file can be created at ``path``."""
        parent, _ = split(path)
        if self.is_file(path) or f"{path}/" in self._directories:
            raise NamespaceError(f"{path} is already there", "exists")
        self.check_directory_free(parent)

    def check_directory_free(self, path: str) -> None:
        """Raise :class:`NamespaceError` unless the directory ``path`` exists or can be created."""
        check_directory(path)
        while path not in self._directories:
            if self.is_file(path[:-1]):
                raise NamespaceError(f"{path[:-1]} is a file", "exists")
            path, _ = split(path[:-1])

    def make_directory(self, path: str) -> None:
        """Make a directory and its parents; a no-op if it exists. Raises :class:`NamespaceError`."""
        self.check_directory_free(path)
        if path in self._directories:
            return
        parent, name = split(path[:-1])
        self.make_directory(parent)
        self._directories[parent][f"{name}/"] = None
        # The oldest name is found at once, however many were removed before it (:mod:`.deleted_files`).
        self._directories[path] = OrderedDict()

    def delete(self, path: str) -> list[int]:
        """Remove a file or an empty directory; returns the file's chunks. Raises :class:`NamespaceError`."""
        if path.endswith("/"):
            if path == "/" or self.list_names(path):
                raise NamespaceError(f"{path} is not empty", "not-empty")
            parent, name = split(path[:-1])
            del self._directories[path]
            del self._directories[parent][f"{name}/"]
            return []
        chunks = list(self._get_mutable_file(path).chunks)
        parent, name = split(path)
        del self._files[path]
        del self._directories[parent][name]
        return chunks

    def rename(self, path: str, new_path: str) -> None:
        """Rename a file. Raises :class:`NamespaceError`."""
        file = self._get_mutable_file(path)
        self.create(new_path, file.token)
        self._files[new_path] = file
        parent, name = split(path)
        del self._files[path]
        del self._directories[parent][name]

    def snapshot(self, path: str, new_path: str) -> list[int]:
        """Create a file at ``new_path`` that shares the chunks of ``path``, and return those chunks.

        Raises :class:`NamespaceError`.
        """
        chunks = list(self.list_chunks(path))
        self.create(new_path, "")
        self._files[new_path] = File("", chunks, dict(self.get_kept_bytes(path)))
        return chunks

    def truncate(self, path: str, size_bytes: int, lengths: Ints) -> list[int]:
        """Truncate a file to ``size_bytes`` and return the removed chunks. Raises :class:`NamespaceError`."""
        file, left = self._get_mutable_file(path), size_bytes
        keep = 0
        for chunk, length in zip(file.chunks, self.list_lengths(path, lengths), strict=True):
            if not left:
                break
            if left < length:
                file.kept[chunk] = left
            left -= min(left, length)
            keep += 1
        lost = file.chunks[keep:]
        del file.chunks[keep:]
        for chunk in lost:
            file.kept.pop(chunk, None)
        return lost

    def add_chunk(self, path: str, chunk: int) -> None:
        """Add a chunk at the end of a file. Raises :class:`NamespaceError`."""
        self._get_mutable_file(path).chunks.append(chunk)

    def remove_chunk(self, path: str, chunk: int) -> None:
        """Remove a chunk from a file; a no-op if either does not exist."""
        file = self._files.get(path)
        if file is not None and chunk in file.chunks:
            file.chunks.remove(chunk)

    def _find_row(self, path: str) -> int | None:
        row = self._bulk.find_number(path)
        return None if row is None or row in self._moved else row

    def _get_file(self, path: str) -> File:
        file = self._files.get(path)
        if file is None:
            raise NamespaceError(f"there is no file {path}", "no-node")
        return file

    def _get_mutable_file(self, path: str) -> File:
        """Return the mutable :class:`File` at ``path``, converting a dataset file to an object if necessary."""
        row = self._find_row(path)
        if row is not None:
            self._moved[row] = None
            parent, name = split(path)
            self._directories[parent][name] = None
            self._files[path] = File("", self._bulk.list_chunks(row))
        return self._get_file(path)


def split(path: str) -> tuple[str, str]:
    """Directory and name of an absolute path. Raises :class:`NamespaceError`."""
    if not path.startswith("/") or path.endswith("/") or "//" in path:
        raise NamespaceError(f"{path!r} is not the absolute path of a file: write /directory/name")
    cut = path.rindex("/") + 1
    return path[:cut], path[cut:]


def check_directory(path: str) -> None:
    """Raise :class:`NamespaceError` unless ``path`` is a well-formed absolute directory path."""
    if not path.startswith("/") or not path.endswith("/") or "//" in path:
        raise NamespaceError(f"{path!r} is not the absolute path of a directory: write /directory/")

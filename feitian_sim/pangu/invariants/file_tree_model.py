"""Reference model of a file system's metadata, which applies log records one by one.

The model is written from these rules, not from the masters' code: paths are absolute, directories end in ``/``, an open
chunk belongs to one file, versions only grow, a sealed chunk does not change, and files share a chunk only after a
snapshot. It reports the first rule that a record breaks. After each record it stores a hash of the tree, for comparison
with the masters' trees. The preloaded dataset is not modeled: a file that is moved or copied out of the dataset is
tracked without its chunks.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from hashlib import blake2b
from typing import TYPE_CHECKING, Any

from feitian_sim.pangu.invariants.file_system_model import get_parent

if TYPE_CHECKING:
    from feitian_sim.pangu.facts import trace as trace_facts

_DATASET = "/dataset/"
_OPEN = -1


@dataclass
class Chunk:
    """A chunk of a file."""

    path: str
    version: int = 1
    length_bytes: int = _OPEN
    #: Number of files that reference it.
    files: int = 1
    #: Whether its blocks can be overwritten, so that it can get new versions after sealing.
    has_blocks: bool = False

    def format_line(self, number: int) -> str:
        """Return the text that represents this chunk in the hash of the tree."""
        return f"c {number} {self.version} {self.length_bytes}"


@dataclass
class FileTreeModel:
    """The directories, files and chunks that result from the log records applied so far."""

    records: int = 0
    sum: int = 0
    #: Hashes of the tree, by the number of records.
    sums: dict[int, int] = field(default_factory=dict)
    directories: dict[str, None] = field(default_factory=dict)
    #: The chunks of each file, as ``number`` or, if a truncation left only a prefix, ``number:bytes``.
    files: dict[str, list[str]] = field(default_factory=dict)
    chunks: dict[int, Chunk] = field(default_factory=dict)
    #: All chunk numbers that were ever used.
    named: dict[int, None] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self._make("/")
        self.sums[0] = self.sum

    def apply(self, fact: trace_facts.RecordChosen) -> str:
        """Apply the next record. Returns the rule that it breaks; empty when it breaks none."""
        rules: dict[str, Callable[[Any], str]] = {
            "create": self._create, "directory": self._make_directory, "delete": self._delete, "rename": self._rename,
            "add": self._add, "seal": self._seal, "blocks": self._seal_blocks, "abandon": self._abandon,
            "raise": self._raise,
            "truncate": self._truncate, "snapshot": self._snapshot,
        }  # fmt: skip
        rule = rules.get(fact.op)
        if fact.path.startswith(_DATASET):
            rule = self._from_dataset if fact.op in ("rename", "snapshot") else None
        wrong = rule(fact) if rule is not None else ""
        self.records = fact.index
        self.sums[fact.index] = self.sum
        return wrong

    def _create(self, fact: trace_facts.RecordChosen) -> str:
        if self._is_taken(fact.path):
            return f"{fact.path} is there already"
        self._make(get_parent(fact.path))
        self._put(fact.path, [])
        return ""

    def _from_dataset(self, fact: trace_facts.RecordChosen) -> str:
        if self._is_taken(fact.other):
            return f"{fact.other} is there already"
        if not fact.other.startswith(_DATASET):
            self._make(get_parent(fact.other))
            self._put(fact.other, [])
        return ""

    def _make_directory(self, fact: trace_facts.RecordChosen) -> str:
        if fact.path[:-1] in self.files:
            return f"{fact.path[:-1]} is a file"
        self._make(fact.path)
        return ""

    def _delete(self, fact: trace_facts.RecordChosen) -> str:
        path = fact.path
        if path.endswith("/"):
            if path not in self.directories or self._has_children(path):
                return f"{path} is no empty directory"
            del self.directories[path]
            self.sum ^= _hash(f"d {path}")
            return ""
        if path not in self.files:
            return f"{path} is no file"
        self._release(self._take(path))
        return ""

    def _rename(self, fact: trace_facts.RecordChosen) -> str:
        if fact.path not in self.files:
            return f"{fact.path} is no file"
        if self._is_taken(fact.other):
            return f"{fact.other} is there already"
        chunks = self._take(fact.path)
        self._make(get_parent(fact.other))
        self._put(fact.other, chunks)
        for entry in chunks:
            self.chunks[_parse_chunk_number(entry)].path = fact.other
        return ""

    def _snapshot(self, fact: trace_facts.RecordChosen) -> str:
        if fact.path not in self.files:
            return f"{fact.path} is no file"
        if self._is_taken(fact.other):
            return f"{fact.other} is there already"
        entries = self.files[fact.path]
        for entry in entries:
            number = _parse_chunk_number(entry)
            if self.chunks[number].length_bytes == _OPEN:
                return f"chunk {number} of {fact.path} is open: what is added to it would be in the snapshot too"
            if self.chunks[number].has_blocks:
                return f"chunk {number} of {fact.path} can be overwritten: that would change the snapshot too"
            self.chunks[number].files += 1
            self.sum ^= _hash(self.chunks[number].format_line(number))
        self._make(get_parent(fact.other))
        self._put(fact.other, entries)
        return ""

    def _truncate(self, fact: trace_facts.RecordChosen) -> str:
        if fact.path not in self.files:
            return f"{fact.path} is no file"
        left, kept, entries = fact.number, [], self._take(fact.path)
        for entry in entries:
            length = self._get_entry_bytes(entry)
            if length == _OPEN:
                return f"chunk {_parse_chunk_number(entry)} of {fact.path} is open"
            if left:
                kept.append(entry if length <= left else f"{_parse_chunk_number(entry)}:{left}")
                left -= min(left, length)
        self._put(fact.path, kept)
        self._release(entries[len(kept) :])
        return f"{fact.path} is shorter than {fact.number} bytes" if left else ""

    def _add(self, fact: trace_facts.RecordChosen) -> str:
        if fact.path not in self.files:
            return f"{fact.path} is no file"
        if fact.chunk in self.named:
            return f"chunk {fact.chunk} was given away before"
        self.named[fact.chunk] = None
        self.chunks[fact.chunk] = made = Chunk(fact.path)
        self.sum ^= _hash(made.format_line(fact.chunk))
        self._put(fact.path, [*self._take(fact.path), str(fact.chunk)])
        return ""

    def _seal(self, fact: trace_facts.RecordChosen) -> str:
        chunk = self.chunks.get(fact.chunk)
        if chunk is None:
            return f"no file has chunk {fact.chunk}"
        if chunk.length_bytes != _OPEN:
            return f"chunk {fact.chunk} was sealed before"
        self._change(fact.chunk, chunk.version, fact.number)
        return ""

    def _seal_blocks(self, fact: trace_facts.RecordChosen) -> str:
        problem = self._seal(fact)
        if not problem:
            self.chunks[fact.chunk].has_blocks = True
        return problem

    def _raise(self, fact: trace_facts.RecordChosen) -> str:
        chunk = self.chunks.get(fact.chunk)
        if chunk is None:
            return f"no file has chunk {fact.chunk}"
        if fact.number <= chunk.version or (chunk.length_bytes != _OPEN and not chunk.has_blocks):
            return f"chunk {fact.chunk} (version {chunk.version}, length {chunk.length_bytes}) continues as {fact.number}"
        self._change(fact.chunk, fact.number, chunk.length_bytes)
        return ""

    def _abandon(self, fact: trace_facts.RecordChosen) -> str:
        chunk = self.chunks.get(fact.chunk)
        if chunk is None:
            return ""
        if chunk.length_bytes != _OPEN:
            return f"chunk {fact.chunk} is sealed: what it holds is acknowledged"
        self.sum ^= _hash(self.chunks.pop(fact.chunk).format_line(fact.chunk))
        self._put(chunk.path, [entry for entry in self._take(chunk.path) if entry != str(fact.chunk)])
        return ""

    # Helpers

    def _is_taken(self, path: str) -> bool:
        return path in self.files or f"{path}/" in self.directories

    def _has_children(self, path: str) -> bool:
        return any(name.startswith(path) and name != path for name in (*self.files, *self.directories))

    def _make(self, path: str) -> None:
        while path and path not in self.directories:
            self.directories[path] = None
            self.sum ^= _hash(f"d {path}")
            path = get_parent(path)

    def _get_entry_bytes(self, entry: str) -> int:
        return int(entry.partition(":")[2] or self.chunks[_parse_chunk_number(entry)].length_bytes)

    def _release(self, entries: list[str]) -> None:
        """Release a file's references to these chunks."""
        for number in map(_parse_chunk_number, entries):
            chunk = self.chunks[number]
            self.sum ^= _hash(chunk.format_line(number))
            chunk.files -= 1
            if not chunk.files:
                del self.chunks[number]

    def _put(self, path: str, chunks: list[str]) -> None:
        self.files[path] = chunks
        self.sum ^= _hash_file(path, chunks)

    def _take(self, path: str) -> list[str]:
        chunks = self.files.pop(path)
        self.sum ^= _hash_file(path, chunks)
        return chunks

    def _change(self, number: int, version: int, length_bytes: int) -> None:
        chunk = self.chunks[number]
        self.sum ^= _hash(chunk.format_line(number))
        chunk.version, chunk.length_bytes = version, length_bytes
        self.sum ^= _hash(chunk.format_line(number))


def _parse_chunk_number(entry: str) -> int:
    return int(entry.partition(":")[0])


def _hash_file(path: str, chunks: list[str]) -> int:
    return _hash(" ".join(["f", path, *chunks]))


def _hash(line: str) -> int:
    return int.from_bytes(blake2b(line.encode(), digest_size=8).digest(), "big")

"""Committed state of a partition: the list of its files."""

from collections.abc import Iterable

import msgpack

from feitian_sim.kernel import record
from feitian_sim.services.ots.partition.done_requests import NO_DATE, DoneFile
from feitian_sim.services.ots.partition.sorted_file import FileMeta


@record
class PartitionState:
    """A partition's sorted files and deduplication files, which cover all writes before a log roll."""

    files: tuple[FileMeta, ...] = ()
    done_files: tuple[DoneFile, ...] = ()
    #: The newest date of the requests whose outcomes are in no file any more.
    forgotten_ns: int = NO_DATE

    @property
    def names(self) -> set[str]:
        """The names of all files."""
        return {file.name for file in self.files} | {file.name for file in self.done_files}

    def encode(self) -> bytes:
        """Serialize the state for a commit."""
        packed: bytes = msgpack.packb((_encode_records(self.files), _encode_records(self.done_files), self.forgotten_ns))
        return packed

    @classmethod
    def decode(cls, data: bytes) -> PartitionState:
        """Deserialize a committed state."""
        files, done_files, forgotten_ns = msgpack.unpackb(data)
        return cls(tuple(FileMeta(*each) for each in files), tuple(DoneFile(*each) for each in done_files), forgotten_ns)


def _encode_records(records: Iterable[FileMeta | DoneFile]) -> list[list[object]]:
    return [[getattr(record, name) for name in record.__dataclass_fields__] for record in records]

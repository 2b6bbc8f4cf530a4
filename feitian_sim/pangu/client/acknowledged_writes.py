"""The record of acknowledged writes: every byte that clients may rely on, kept outside the simulated world.

Only checks use it; no simulated process reads it. Clients record the data that they send and the data that was
acknowledged, and compare their reads with this record. At the end of a run all acknowledged data is verified against the
disks and the master's log.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from feitian_sim.pangu.content.extents import Extent

#: What a chunk of the preloaded dataset holds; None when the chunk is not of the dataset.
DatasetRule = Callable[[int], tuple[Extent, ...] | None]


@dataclass(slots=True)
class AcknowledgedFile:
    """A file whose creation was acknowledged, with its acknowledged extents by chunk."""

    path: str
    chunks: dict[int, list[Extent]] = field(default_factory=dict)


class AcknowledgedWrites:
    """Acknowledged writes, by path and by chunk."""

    def __init__(self, dataset_rule: DatasetRule) -> None:
        self._dataset_rule = dataset_rule
        self._files: dict[str, AcknowledgedFile] = {}
        self._by_chunk: dict[int, list[Extent]] = {}
        # By path: how many deletions and renamings have an outcome that no client knows yet.
        self._doubtful: dict[str, int] = {}
        # By path: when the outcome of the last one became known.
        self._removed_ns: dict[str, int] = {}
        # Everything that was ever sent to a chunk: it may be stored there, acknowledged or not.
        self._issued: dict[int, dict[Extent, None]] = {}
        # Chunks that other files have too; and those of deleted files, of which nothing is known any more.
        self._shared: set[int] = set()
        self._forgotten: set[int] = set()

    @property
    def files(self) -> tuple[AcknowledgedFile, ...]:
        """Files that were acknowledged and not deleted since, in order of their acknowledgement."""
        return tuple(self._files.values())

    def on_created(self, path: str, requested_ns: int) -> None:
        """Record that the master acknowledged the creation of ``path``, requested at ``requested_ns``."""
        if self._is_untouched(path, requested_ns):
            self._files.setdefault(path, AcknowledgedFile(path))

    def _is_untouched(self, path: str, since_ns: int) -> bool:
        """Return whether no client can have removed the path since ``since_ns``. Replies may arrive out of order."""
        return path not in self._doubtful and self._removed_ns.get(path, 0) <= since_ns

    def get_promise(self, path: str) -> AcknowledgedFile | None:
        """Acknowledged writes to the file of this path; None when there are none."""
        return self._files.get(path)

    def on_removal_started(self, path: str) -> None:
        """Stop checking ``path`` for data loss until the outcome of a delete, rename or truncate is known."""
        self._files.pop(path, None)
        self._doubtful[path] = self._doubtful.get(path, 0) + 1

    def on_removal_ended(self, path: str, now_ns: int) -> None:
        """Record that the outcome of a delete, rename or truncate of ``path`` is now known."""
        self._doubtful[path] -= 1
        self._removed_ns[path] = now_ns
        if not self._doubtful[path]:
            del self._doubtful[path]

    def mark_shared(self, path: str) -> None:
        """Mark a file's chunks as shared with a snapshot, so that their records outlive the file."""
        promised = self._files.get(path)
        if promised is not None:
            self._shared.update(promised.chunks)

    def forget(self, promised: AcknowledgedFile | None) -> None:
        """Discard the write records of a permanently deleted file, to save memory."""
        for chunk in promised.chunks if promised is not None else ():
            if chunk not in self._shared:
                self._issued.pop(chunk, None)
                self._by_chunk.pop(chunk, None)
                self._forgotten.add(chunk)

    def on_renamed(self, promised: AcknowledgedFile | None, path: str, requested_ns: int) -> None:
        """Move a file's acknowledged writes to ``path`` after the master has acknowledged the rename."""
        if promised is not None and self._is_untouched(path, requested_ns):
            promised.path = path
            self._files[path] = promised

    def on_issued(self, chunk: int, extents: tuple[Extent, ...]) -> None:
        """Record that a client has sent these extents to a chunk."""
        known = self._issued.setdefault(chunk, {})
        for extent in extents:
            known[extent] = None

    def on_acknowledged(self, path: str, chunk: int, extents: tuple[Extent, ...]) -> None:
        """Record that the write of these extents was acknowledged to a client."""
        promised = self._files.get(path)
        if promised is not None:
            promised.chunks.setdefault(chunk, []).extend(extents)
        self._by_chunk.setdefault(chunk, []).extend(extents)

    def is_right(
        self, chunk: int, extents: Sequence[Extent], promised: tuple[Extent, ...], *, whole: bool = True
    ) -> bool:
        """Whether a read may return ``extents``, given the extents ``promised`` that were acknowledged before it.

        Every acknowledged extent must be there. Every other extent must have been sent to this chunk: a failed append may
        leave its bytes behind (GFS, section 2.7.1). ``whole``: it was a read of the whole chunk.
        """
        if chunk in self._forgotten:
            # The read started before the deletion.
            return True
        expected = self._dataset_rule(chunk)
        if expected is not None:
            return extents == expected if whole else all(extent in expected for extent in extents)
        found = dict.fromkeys(extents)
        known = self._issued.get(chunk, {})
        return all(extent in found for extent in promised) and all(extent in known for extent in extents)

    def get_promised_extents(self, chunk: int) -> tuple[Extent, ...]:
        """Extents of a chunk that were acknowledged so far."""
        return tuple(self._by_chunk.get(chunk, ()))

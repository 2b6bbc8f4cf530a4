"""Invariants of the space of OSS: objects keep their files, and deleted objects leave nothing behind."""

from __future__ import annotations

from typing import Any, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on

#: The folder of Pangu in which OSS keeps the bytes of objects.
_FOLDER = "/oss/"


class ObjectsKeepTheirFiles(Invariant):
    """OS4: to a client this loss looks like any other error of a server, so its history does not show it."""

    id = "OS4"
    needs = ("object-history",)
    claim = "no file is deleted while the index names it as a part of an object"

    @on("oss.object_read")
    def _read(self, now_ns: int, fact: Any) -> None:
        self.evaluated += 1
        if not fact.is_whole:
            self.broken(now_ns, f"{fact.key} of {fact.bucket} is in the index, and one of its files is gone")


class DeletedSpaceComesBack(Invariant):
    """OS3: judged when all buckets are deleted, by the files in the log of Pangu's masters."""

    id = "OS3"
    needs = ("object-history",)
    surely_with = ("object-deletion",)
    claim = "with a healthy core, no file of OSS is left when all buckets have been deleted for the bound"
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        assert config.liveness is not None
        self._bound_ns = config.converge
        self._since_ns = config.liveness.after
        self._buckets: dict[str, None] = {}
        self._records = -1
        self._files: dict[str, None] = {}

    @on("oss.bucket_preloaded")
    def _preloaded(self, now_ns: int, fact: Any) -> None:
        self._buckets[fact.bucket] = None

    @on("oss.operation")
    def _ended(self, now_ns: int, fact: Any) -> None:
        if fact.op == "create-bucket" and fact.error in ("", "BucketAlreadyExists"):
            self._buckets[fact.bucket] = None
        elif fact.op == "delete-bucket" and fact.error in ("", "NoSuchBucket"):
            self._buckets.pop(fact.bucket, None)
            self._since_ns = max(self._since_ns, now_ns)

    @on("pangu.record_chosen")
    def _chosen(self, now_ns: int, fact: Any) -> None:
        if fact.index <= self._records:
            # Each master takes in each record.
            return
        self._records = fact.index
        if fact.op in ("delete", "rename"):
            self._files.pop(fact.path, None)
        made = {"create": fact.path, "rename": fact.other, "snapshot": fact.other}.get(fact.op, "")
        if made.startswith(_FOLDER):
            self._files[made] = None

    def settled(self, now_ns: int) -> bool:
        """Nothing is left, or a bucket will stay."""
        return bool(self._buckets) or not self._files

    def at_end(self, now_ns: int) -> None:
        """Judge what is left."""
        if self._buckets or now_ns < self._since_ns + self._bound_ns:
            return
        self.evaluated += 1
        if self._files:
            self.broken(now_ns, f"all buckets are deleted, and {', '.join([*self._files][:3])} is still there")

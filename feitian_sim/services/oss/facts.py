"""Facts about the object store."""

from feitian_sim.kernel import Fact, fact


@fact("oss.operation", setup_ops=("create-bucket",))
class Operation(Fact):
    """A client operation on a bucket or an object has ended. ``error``: the error code; empty on success.

    ``size_bytes``: the amount of content written or read.
    """

    client: str
    load: str
    op: str
    bucket: str
    size_bytes: int
    start_ns: int
    error: str

    def find_served_load(self) -> str:
        """Return the load if the operation has succeeded, and is no part of its setup."""
        return "" if self.error or self.op in self.setup_ops else self.load


@fact("oss.bucket_preloaded", canonical=False)
class BucketPreloaded(Fact):
    """A bucket exists at time 0, with ``objects`` objects of ``size_bytes`` in total."""

    bucket: str
    objects: int
    size_bytes: int


@fact("oss.errors")
class ErrorsCounted(Fact):
    """At the end of a run: how many operations of a kind have ended with an error."""

    op: str
    error: str
    operations: int


@fact("oss.space", canonical=False)
class SpaceSampled(Fact):
    """A sample of space usage: the bytes in OSS files (without replicas), and the bytes of live objects."""

    stored_bytes: int
    live_bytes: int


@fact("oss.file_rewritten")
class FileRewritten(Fact):
    """A shared file with little live data was compacted: its live data was moved and the file deleted."""

    file: str
    size_bytes: int
    live_bytes: int


@fact("oss.collected")
class LeftoverCollected(Fact):
    """A server has cleaned up a file or an upload that another server abandoned."""

    what: str


@fact("oss.object_read", canonical=False, detail=True)
class ObjectRead(Fact):
    """A server has read an object's files.

    ``is_whole``: False if a file was missing although the object's row in the index had not changed.
    """

    bucket: str
    key: str
    is_whole: bool


@fact("oss.progress", canonical=False)
class Progress(Fact):
    """A change of the bytes that a load's unfinished operations have moved: up with each part, down at their end."""

    load: str
    op: str
    change_bytes: int

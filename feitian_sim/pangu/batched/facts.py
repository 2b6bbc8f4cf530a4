"""Facts specific to the batched model. A group is a replicated chunk or an erasure-coded stripe."""

from feitian_sim.kernel import Fact, fact


@fact("pangu.placed")
class Placed(Fact):
    """The dataset was placed. Counts its files, data chunks, bytes and groups (chunks or stripes)."""

    files: int
    chunks: int
    size_bytes: int
    groups: int


@fact("pangu.weighted")
class Weighted(Fact):
    """Each row of the dataset's table stands for ``groups`` chunks or stripes, because of ``pangu.max_pieces``."""

    groups: int


@fact("pangu.data_lost")
class DataLost(Fact):
    """``chunks`` data chunks were just lost permanently, whether or not the master knows it."""

    chunks: int
    size_bytes: int


@fact("pangu.move_batch")
class MovedInBatch(Fact):
    """A batch of replicas or erasure-coded fragments was moved to other servers.

    ``reason`` is balance or drain. ``started_ns``: when the first move started.
    """

    reason: str
    moves: int
    size_bytes: int
    started_ns: int


@fact("pangu.health", canonical=False)
class Health(Fact):
    """Periodic sample: the numbers of chunks or stripes that are fully readable, degraded, and lost.

    ``written``: how many of them writes have added to the dataset and not deleted.
    """

    healthy: int
    degraded: int
    lost: int
    written: int


@fact("pangu.audit", canonical=False)
class Audit(Fact):
    """Final totals of the bytes that were destroyed, were rebuilt, and are still missing.

    ``rebuilt_bytes`` replaced destroyed replicas or fragments; ``replaced_bytes`` replaced intact ones on dead servers.
    ``gone_bytes`` comes from a full table scan. ``miscounted``: the number of chunks or stripes by which that scan
    differs from the running counts. ``cross_rack_bytes``: what repairs have read from other racks.
    ``unwritten_bytes``: what degraded writes have left out, less what was missing of files when they were deleted.
    """

    destroyed_bytes: int
    rebuilt_bytes: int
    replaced_bytes: int
    gone_bytes: int
    miscounted: int
    cross_rack_bytes: int
    unwritten_bytes: int


@fact("pangu.unavailable", canonical=False)
class Unavailable(Fact):
    """The number of temporarily unreadable (not lost) chunks or stripes has changed to ``groups``."""

    groups: int

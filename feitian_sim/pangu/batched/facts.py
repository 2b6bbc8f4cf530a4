"""Facts that only the batched model has. A group is a chunk under replication, and a stripe under a code."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("pangu.placed")
class Placed(Fact):
    """The dataset was placed: its files, its chunks of data and their bytes, and the groups that hold them."""

    files: int
    chunks: int
    size_bytes: int
    groups: int


@fact("pangu.data_lost")
class DataLost(Fact):
    """This number of data chunks were permanently lost at this instant, whether the master knows it or not."""

    chunks: int
    size_bytes: int


@fact("pangu.move_batch")
class MovedInBatch(Fact):
    """A batch of pieces moved to other servers; ``reason`` is balance or drain. ``started_ns``: the first start."""

    reason: str
    moves: int
    size_bytes: int
    started_ns: int


@fact("pangu.health", canonical=False)
class Health(Fact):
    """Sampled: groups that are fully readable, groups with unavailable or destroyed pieces, and lost groups."""

    healthy: int
    degraded: int
    lost: int


@fact("pangu.audit", canonical=False)
class Audit(Fact):
    """At the end: the bytes of pieces that were destroyed, rebuilt and are still gone.

    ``rebuilt_bytes`` took the place of destroyed pieces, ``replaced_bytes`` that of pieces on dead servers.
    ``gone_bytes`` is recounted over the whole table; ``miscounted``: groups by which that differs from running counts.
    """

    destroyed_bytes: int
    rebuilt_bytes: int
    replaced_bytes: int
    gone_bytes: int
    miscounted: int


@fact("pangu.unavailable", canonical=False)
class Unavailable(Fact):
    """Number of groups whose data cannot be read from now on, and is not lost."""

    groups: int

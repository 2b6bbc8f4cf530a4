"""Facts specific to the batched model. A group is a replicated chunk or an erasure-coded stripe."""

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
    """A batch of pieces was moved to other servers.

    ``reason`` is balance or drain. ``started_ns``: when the first move started.
    """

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
    """Final totals of the bytes that were destroyed, were rebuilt, and are still missing.

    ``rebuilt_bytes`` replaced destroyed pieces; ``replaced_bytes`` replaced pieces on dead servers. ``gone_bytes`` is
    recounted from the whole table. ``miscounted``: the number of groups by which the recount differs from the running
    counts.
    """

    destroyed_bytes: int
    rebuilt_bytes: int
    replaced_bytes: int
    gone_bytes: int
    miscounted: int


@fact("pangu.unavailable", canonical=False)
class Unavailable(Fact):
    """The number of groups that are temporarily unreadable, but not lost, has changed to ``groups``."""

    groups: int

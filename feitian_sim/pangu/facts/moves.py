"""Facts about replica moves for rebalancing, growth or shrinking. Servers are named by their machine."""

from collections.abc import Iterable

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware.disk.disk import Disk
from feitian_sim.kernel import Fact, fact


@fact("pangu.move")
class ReplicaMoved(Fact):
    """A replica went from ``source`` to ``target``, read from ``read_from``; ``reason``: balance, drain or misplaced.

    ``size_bytes`` omits blocks of a random access file that were never written: they are not copied.
    """

    chunk: int
    source: str
    target: str
    read_from: str
    reason: str
    size_bytes: int
    started_ns: int


@fact("pangu.move_failed")
class MoveFailed(Fact):
    """A move did not succeed: the replica is where it was."""

    chunk: int
    source: str
    target: str
    reason: str
    error: str


@fact("pangu.copy_usage", canonical=False)
class CopyUsage(Fact):
    """Emitted at the end of a run: a utilisation while an ``activity`` (repair, drain or balance) was in progress.

    For disks and links it includes all other traffic. For slots and starts it is the share of the time without free ones.
    """

    activity: str
    resource_type: str
    mean_ratio: float
    busiest_ratio: float


@fact("pangu.commit_time", canonical=False)
class CommitTime(Fact):
    """Emitted at the end of a run: what ``pangu.commit_seeks`` took of the disks during an ``activity``."""

    activity: str
    #: The time of the commits of copies, summed over the disks.
    copies_ns: int
    #: The share of all disks' time, with the commits of clients.
    mean_ratio: float


@fact("pangu.slots_held", canonical=False)
class SlotsHeld(Fact):
    """Emitted at the end of a batched run, whose facts merge copies: the mean duration of one finished copy."""

    activity: str
    mean_ns: int


@fact("pangu.source_read", canonical=False)
class SourceRead(Fact):
    """So many finished rebuilds have read ``size_bytes`` in all from their busiest source server.

    The pieces on one server share the rate limit of their copy.
    """

    rebuilds: int
    size_bytes: int


@fact("pangu.balance_planned", canonical=False)
class BalancePlanned(Fact):
    """The rebalancer, or a remapping of groups, has planned ``moves`` moves. Also emitted without moves as a run ends.

    ``state``: moving, paused (while chunks are under-replicated), or balanced (it finds nothing more to move).
    """

    moves: int
    state: str


@fact("pangu.groups_remapped", canonical=False)
class GroupsRemapped(Fact):
    """So many placement groups have left disks that still work, and move their data under the limits of repair."""

    groups: int


@fact("pangu.misplaced", canonical=False)
class Misplaced(Fact):
    """The number of chunks whose replicas on live servers break the spread rule; a stripe counts as one chunk.

    With a spread rule, it is emitted at the start, and whenever the master's count changes. Without one, it counts the
    repaired chunks that break the placement policy's own rule, and is emitted only at the end, if there are any.
    """

    chunks: int


@fact("pangu.disk_move")
class DiskMoved(Fact):
    """A replica went from one disk of its server to another."""

    chunk: int
    server: str
    source: str
    target: str
    size_bytes: int
    started_ns: int


@fact("pangu.joined")
class ServerJoined(Fact):
    """A chunk server that was added to the cluster has registered with the master."""

    server: str
    capacity_bytes: int


@fact("pangu.drain_started")
class DrainStarted(Fact):
    """The master started to drain a server (``goal`` drain or decommission) that holds ``replicas`` replicas."""

    server: str
    goal: str
    replicas: int


@fact("pangu.drain_blocked")
class DrainBlocked(Fact):
    """A drain is blocked because ``replicas`` replicas have no target; ``reason`` explains one of the cases."""

    server: str
    replicas: int
    reason: str


@fact("pangu.drained")
class ServerDrained(Fact):
    """A drain finished: the server holds no needed replica, and may be switched off if decommissioned."""

    server: str
    goal: str
    started_ns: int


@fact("pangu.operation_rejected")
class OperationRejected(Fact):
    """The master rejected an operator command as unauthorized, or as invalid in the server's current mode."""

    server: str
    action: str
    reason: str


@fact("pangu.fullest_disk", canonical=False)
class FullestDisk(Fact):
    """At the end of the run: the fullest working disk of the servers of ``pangu.balance``, and its used share."""

    disk: str
    used: float

    @classmethod
    def of(cls, disks: Iterable[Disk]) -> FullestDisk:
        """Find the fullest of ``disks``. Its name is empty if none works."""
        used, name = max(
            ((disk.used_bytes / disk.capacity_bytes, disk.name) for disk in disks if not disk.failed), default=(0.0, "")
        )
        return cls(name, used)


@fact("pangu.balance", canonical=False)
class Balance(Fact):
    """Sampled: statistics of the actual disk use of the live servers that are in service."""

    servers: int
    minimum: float
    median: float
    mean: float
    maximum: float
    deviation: float

    @classmethod
    def of(cls, used_bytes: npt.NDArray[np.int64], capacity_bytes: npt.NDArray[np.int64]) -> Balance:
        """Compute the disk use statistics from the used bytes and capacities of one or more servers."""
        found = used_bytes.astype(np.float64) / capacity_bytes
        mean = float(used_bytes.astype(np.float64).sum() / capacity_bytes.sum())
        # One sort gives min, median and max, at a fifth of what numpy's three functions cost for a small cluster.
        ordered, count = np.sort(found), len(found)
        middle = (ordered.item((count - 1) // 2) + ordered.item(count // 2)) / 2
        return cls(count, ordered.item(0), middle, mean, ordered.item(-1), float(found.std()))

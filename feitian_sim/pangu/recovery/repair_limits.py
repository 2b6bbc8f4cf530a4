"""The reasons why a repair waits, and the limits on its scheduling that both models of Pangu share.

The time from the detection of a loss to the end of its repair is divided between running copies and waits. While no copy
runs, the time is attributed to the reason why the missing replicas wait. The limit on starts in an interval counts for as
long as it holds chunks back. :mod:`.copy_meter` measures what running copies use, including their slots.
"""

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, NamedTuple

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.pangu.facts.core import RepairConditions, RepairLimited

if TYPE_CHECKING:
    from feitian_sim.pangu.config.cell import PanguConfig


class Limit(NamedTuple):
    """A limit: its name in facts and metric ids, its label, and the scenario key that sets it (empty if none does)."""

    name: str
    label: str
    key: str
    other_keys: tuple[str, ...] = ()


LIMITS = (
    Limit("cluster_slots", "cluster slots", "pangu.repair.per_cluster"),
    Limit("server_slots", "server slots", "pangu.repair.per_server"),
    Limit("running", "running copies", ""),
    Limit("retries", "failed copies", "pangu.repair.retry_after"),
    Limit("no_target", "no legal target", "cluster.racks"),
    Limit("delay", "repair delay", "pangu.repair.delay"),
    Limit("other", "other waits", ""),
    Limit("disk_space", "full disks", "cluster.machine.disk.capacity"),
    Limit("starts", "starts in an interval", "pangu.repair.starts_per_server"),
    Limit("servers", "too few servers", "cluster.machines_per_rack", other_keys=("cluster.racks",)),
)
#: Indices into ``LIMITS``. Chunks wait for slots only while other copies run, so that time counts as ``RUNNING``.
#: ``RETRIES``: a failing copy and the pause after it. ``OTHER``: no source can be read, or the chunk is being written.
#: ``DISK_SPACE``: there are targets, but all are full. ``SERVERS``: the metrics' name for ``NO_TARGET`` in a cluster with
#: fewer servers than a chunk needs.
CLUSTER_SLOTS, SERVER_SLOTS, RUNNING, RETRIES, NO_TARGET, DELAY, OTHER, DISK_SPACE, STARTS, SERVERS = range(len(LIMITS))
#: The reasons for which a repair as a whole waits.
WAITS = (RETRIES, NO_TARGET, DELAY, OTHER, DISK_SPACE, STARTS, SERVERS)
#: Losses that are detected within this time of each other are repaired side by side. Source: own assumption; the deaths
#: of servers that failed together are declared within one heartbeat interval and scan.
BURST_NS = 60 * SECOND
#: A loss of more chunks than this is large.
LARGE_LOSS = 64
#: No chunk waits.
NONE = -1


def compute_shares(durations: Sequence[float]) -> list[float]:
    """Return the share of the time of each of ``LIMITS``, given the duration of each; empty if all are 0."""
    total = math.fsum(durations)
    return [min(1.0, duration / total) for duration in durations] if total else []


def emit_limits(sim: Simulation, config: PanguConfig, durations_s: Iterable[float]) -> None:
    """Emit a fact for each of ``LIMITS`` that took some of the time of repair, with that time."""
    per_machine = config.spread.machine if config.spread is not None and config.scheme.is_code else 1
    min_servers = math.ceil(config.scheme.width / per_machine)
    sim.emit(
        RepairConditions(
            min_servers, timeout_ns=config.heartbeat.timeout, scan_ns=config.heartbeat.scan, delay_ns=config.repair.delay
        )
    )
    for limit, duration_s in zip(LIMITS, durations_s, strict=True):
        if duration_s > 0:
            sim.emit(RepairLimited(limit.name, round(duration_s * SECOND)))


def count_max_checks(servers: int) -> int:
    """Return how many waiting copies are examined for one that fits the free slots.

    Too few would leave the slots of a large cluster idle behind blocked copies. The cap bounds the cost of a search.
    """
    return min(max(64, 2 * servers), 1024)


def sum_running_s(durations_s: Sequence[float]) -> float:
    """Return the time in which repairs ran, from that of each of :data:`LIMITS`."""
    return durations_s[RUNNING] + durations_s[RETRIES] + durations_s[STARTS]

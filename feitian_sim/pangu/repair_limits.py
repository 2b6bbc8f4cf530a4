"""The limits on repair speed, and the rule that decides which limit is a copy's bottleneck.

Only ``plan`` and ``durability`` name such a bottleneck; a run reports utilisation (:mod:`.copy_meter`).

Both models of Pangu use this rule. By Little's law, copies end at the rate of the slots over the time of one copy, until
a disk or link is saturated (Lazowska et al., Quantitative System Performance, 1984, ch. 5). A limit's share of the time
estimates how much of a relative change of the limit reaches the duration. Time is divided equally among the running
copies, and each copy's part is attributed as follows:

- A copy is *saturated* if one of its disks or links is nearly always busy with copies, or if it loses a quarter of its
  time to other transfers there. All its time goes to that disk or link, since more slots or a shorter dispatch would only
  lengthen the queue. The batched model names the clients instead if they take most of that time.
- The time of any other copy is divided between its dispatch cost and what limits its transfer.
- While chunks wait for a slot, the time of such a copy also counts for the slots: those of the cluster if all are taken,
  else those of the servers. The two gains multiply, so the shares of the slots come on top of the others.

The limit on starts in an interval binds all copies for as long as it holds chunks back. While no copy runs, the time
is attributed to the reason why the missing replicas wait.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, NamedTuple

from feitian_sim.hardware.disk.timing import compute_work_slowdown
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.compiled import inlined
from feitian_sim.pangu.facts import RepairConditions, RepairLimited

if TYPE_CHECKING:
    from feitian_sim.pangu.config import PanguConfig


class Limit(NamedTuple):
    """A limit: its name in facts and metric ids, its label, and the scenario key that sets it (empty if none does)."""

    name: str
    label: str
    key: str
    other_keys: tuple[str, ...] = ()


_DISK = "cluster.machine.disk"
LIMITS = (
    Limit("cluster_slots", "cluster slots", "pangu.repair.per_cluster"),
    Limit("server_slots", "server slots", "pangu.repair.per_server"),
    Limit("rate", "rate limit", "pangu.repair.rate", other_keys=("pangu.repair.bandwidth",)),
    Limit("dispatch", "dispatch cost", "pangu.repair.dispatch_cost"),
    Limit("disks", "disks", f"{_DISK}.write_bandwidth", other_keys=(f"{_DISK}.read_bandwidth",)),
    Limit("disk_reads", "disk reads", f"{_DISK}.read_bandwidth"),
    Limit("disk_writes", "disk writes", f"{_DISK}.write_bandwidth"),
    Limit("disk_seeks", "disk seeks", f"{_DISK}.seek"),
    Limit("nics", "NICs", "cluster.machine.nic"),
    Limit("uplinks", "rack uplinks", "cluster.network.uplink"),
    Limit("core", "network core", "cluster.network.core"),
    Limit("fabric", "fat-tree links", "cluster.network.link"),
    Limit("zone_links", "zone links", "cluster.zones.bandwidth"),
    Limit("clients", "client requests", "cluster.sharing.background"),
    Limit("decoding", "decoding", "pangu.coding.core_rate"),
    Limit("retries", "failed copies", "pangu.repair.retry_after"),
    Limit("no_target", "no legal target", "cluster.racks"),
    Limit("delay", "repair delay", "pangu.repair.delay"),
    Limit("other", "other waits", ""),
    Limit("disk_space", "full disks", f"{_DISK}.capacity"),
    Limit("starts", "starts in an interval", "pangu.repair.starts_per_server"),
    Limit("servers", "too few servers", "cluster.machines_per_rack", other_keys=("cluster.racks",)),
)
#: Indices into ``LIMITS``. Those before ``NO_TARGET`` bind running copies. ``RETRIES``: a failing copy and the pause
#: after it. ``OTHER``: no source can be read, or the chunk is being written. ``DISK_SPACE``: there are targets, but all
#: are full. ``SERVERS``: the metrics' name for ``NO_TARGET`` in a cluster with fewer servers than a chunk needs.
#: ``DISKS``: the head that reads and writes share.
CLUSTER_SLOTS, SERVER_SLOTS, RATE, DISPATCH, DISKS, DISK_READS, DISK_WRITES, DISK_SEEKS = range(8)
NICS, UPLINKS, CORE, FABRIC, ZONE_LINKS, CLIENTS, DECODING, RETRIES = range(8, 16)
NO_TARGET, DELAY, OTHER, DISK_SPACE, STARTS, SERVERS = range(16, 22)
#: Losses that are detected within this time of each other are repaired side by side. Source: own assumption; the deaths
#: of servers that failed together are declared within one heartbeat interval and scan.
BURST_NS = 60 * SECOND
#: A loss of more chunks than this is large.
LARGE_LOSS = 64
#: A transfer that takes this many times as long as at its rate limit gains nothing from a higher one.
BELOW_RATE = 1.1
#: No chunk waits, or no link is saturated.
NONE = -1
#: In the counts of running copies: whichever slots are exhausted.
SLOTS = CLUSTER_SLOTS
#: From this utilisation of a link on, no other limit can gain more than a tenth.
SATURATED = 0.9

#: Share of a copy's time. From here on, doubling a saturated link gains a third, and doubling the slots hardly more.
_CONTENDED = 0.25


@inlined
def find_transfer_limit(
    dispatch_ns: float, transfer_ns: float, alone_ns: float, slowest: int, busiest: int, saturated: int
) -> tuple[int, bool]:
    """Return what limits the transfer of a copy, and whether the copy is saturated.

    Without other transfers it would take ``alone_ns``, because of the limit ``slowest``. ``busiest`` is the limit at
    which it competes with the most others, and ``saturated`` that of a link above :data:`SATURATED`, or ``NONE``.
    """
    total_ns = dispatch_ns + transfer_ns
    if transfer_ns - alone_ns >= _CONTENDED * total_ns:
        return busiest, True
    if saturated != NONE:
        return saturated, True
    return busiest if transfer_ns > BELOW_RATE * alone_ns else slowest, False


@inlined
def separate_seeks(limit: int, seek_ratio: float, stretch: float, stream_seek_ns: int) -> int:
    """Return ``DISK_SEEKS`` in place of a rate limit or a disk's bandwidth if the disk mostly seeks.

    Alone, the transfer would seek for ``seek_ratio`` of its time. It takes ``stretch`` times as long among about as
    many streams, between which the disk also seeks.
    """
    if limit != RATE and not DISKS <= limit <= DISK_WRITES:
        return limit
    bytes_ratio = 1 - seek_ratio
    return DISK_SEEKS if bytes_ratio / compute_work_slowdown(stretch, stream_seek_ns, bytes_ratio) < 0.5 else limit


def compute_shares(durations: Sequence[float]) -> list[float]:
    """Return the share of the time of each of ``LIMITS``, given how long each was binding; empty if none was."""
    total = math.fsum(durations[RATE:])
    return [min(1.0, duration / total) for duration in durations] if total else []


def emit_limits(sim: Simulation, config: PanguConfig, durations_s: Iterable[float]) -> None:
    """Emit a fact for each of ``LIMITS`` that was ever a bottleneck of repair, with the time for which it was."""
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
    """Return the time in which repairs ran, from that of each of :data:`LIMITS`. The slots only repeat other limits."""
    return math.fsum(durations_s[RATE:NO_TARGET]) + durations_s[STARTS]

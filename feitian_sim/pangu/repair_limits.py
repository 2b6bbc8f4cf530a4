"""The limits on repair speed, and the rule that decides which limit is a copy's bottleneck.

Both models of Pangu use this rule. A limit is binding if relaxing it would shorten the repair. Time is divided equally
among the running copies, and each copy's share is attributed as follows:

- A copy that loses a quarter of its time to other transfers on a disk or link is bound by that disk or link. More slots
  would only lengthen the queue there. The batched model names the clients instead if they take most of that time.
- Otherwise, while other chunks wait for a slot, the copy is bound by the cluster's slots if all are taken, else by the
  servers' slots. If the transfer takes nearly all of a slot's time, doubling its speed gains as much as doubling the
  slots; this tie goes to the rate limit, disk or link if that is unusually slow.
- While no chunk waits, the copy is bound by the dispatch cost or the transfer, whichever takes longer.

The limit on starts in an interval binds all copies for as long as it holds chunks back. While no copy runs, the time
is attributed to the reason why the missing replicas wait.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.compiled import inlined
from feitian_sim.pangu.facts import RepairLimited
from feitian_sim.pangu.move_facts import MoveLimited


class Limit(NamedTuple):
    """A limit: its name in facts and metric ids, its label, and the scenario key that sets it (empty if none does)."""

    name: str
    label: str
    key: str


LIMITS = (
    Limit("cluster_slots", "cluster slots", "pangu.repair.per_cluster"),
    Limit("server_slots", "server slots", "pangu.repair.per_server"),
    Limit("rate", "rate limit", "pangu.repair.rate"),
    Limit("dispatch", "dispatch cost", "pangu.repair.dispatch_cost"),
    Limit("disks", "disks", "cluster.machine.disk"),
    Limit("nics", "NICs", "cluster.machine.nic"),
    Limit("uplinks", "rack uplinks", "cluster.network.uplink"),
    Limit("core", "network core", "cluster.network.core"),
    Limit("fabric", "fat-tree links", "cluster.network.link"),
    Limit("zone_links", "zone links", "cluster.zones.bandwidth"),
    Limit("clients", "client requests", "cluster.sharing.background"),
    Limit("no_target", "no legal target", "cluster.racks"),
    Limit("delay", "repair delay", "pangu.repair.delay"),
    Limit("retries", "failed copies", "pangu.repair.retry_after"),
    Limit("other", "other waits", ""),
    Limit("disk_space", "full disks", "cluster.machine.disk.capacity"),
    Limit("starts", "starts in an interval", "pangu.repair.starts_per_server"),
)
#: Indices into ``LIMITS``. Those before ``NO_TARGET`` bind running copies. ``RETRIES``: the pause after a failed
#: copy. ``OTHER``: no source can be read, or the chunk is being written. ``DISK_SPACE``: there are targets, but all
#: are full.
CLUSTER_SLOTS, SERVER_SLOTS, RATE, DISPATCH, DISKS, NICS, UPLINKS, CORE, FABRIC, ZONE_LINKS, CLIENTS = range(11)
NO_TARGET, DELAY, RETRIES, OTHER, DISK_SPACE, STARTS = range(11, 17)
#: Losses that are detected within this time of each other are repaired side by side. Source: own assumption; the deaths
#: of servers that failed together are declared within one heartbeat interval and scan.
BURST_NS = 60 * SECOND
#: A move whose transfer takes this many times as long as at its rate limit gains nothing from a higher one.
BELOW_RATE = 1.1
#: No chunk waits.
NONE = -1
#: In the verdict on a copy: whichever slots are exhausted.
SLOTS = CLUSTER_SLOTS

#: Share of a copy's time. From here on, doubling a saturated link gains a third, and doubling the slots hardly more.
_CONTENDED = 0.25
#: Share of a copy's time. From here on, doubling the speed of its transfer gains more than half.
_TRANSFER_DOMINATES = 0.7
#: Half of the default of ``pangu.repair.rate``.
_SLOW_BYTES_PER_S = 25e6


@inlined
def copy_limits(
    dispatch_ns: float, transfer_ns: float, alone_ns: float, size_bytes: float, slowest: int, busiest: int
) -> tuple[int, int]:
    """Return a repair copy's bottleneck in two cases: when no other repair is queued, and when some are.

    The copy reads ``size_bytes`` in ``transfer_ns``. Without other transfers it would take ``alone_ns``, because of the
    limit ``slowest``. ``busiest`` is the limit at which it competes with the most other transfers.
    """
    total_ns = dispatch_ns + transfer_ns
    if transfer_ns - alone_ns >= _CONTENDED * total_ns:
        return busiest, busiest
    is_slow = transfer_ns >= _TRANSFER_DOMINATES * total_ns and size_bytes * 1e9 < _SLOW_BYTES_PER_S * alone_ns
    return DISPATCH if dispatch_ns > transfer_ns else slowest, slowest if is_slow else SLOTS


def emit_limits(sim: Simulation, durations_s: Iterable[float]) -> None:
    """Emit a fact for each of ``LIMITS`` that was ever the bottleneck, with the time for which it was."""
    for limit, duration_s in zip(LIMITS, durations_s, strict=True):
        if duration_s > 0:
            sim.emit(RepairLimited(limit.name, round(duration_s * SECOND)))


def emit_move_limits(sim: Simulation, reason: str, cluster_slots: int, durations_ns: Iterable[float]) -> None:
    """Emit a fact for each of ``LIMITS`` that bound a move for ``reason``, with the summed durations of those moves."""
    for limit, duration_ns in zip(LIMITS, durations_ns, strict=True):
        if duration_ns > 0:
            # Moves of years can add up to more than 64 bits.
            sim.emit(MoveLimited(reason, limit.name, min(round(duration_ns), (1 << 63) - 1), cluster_slots))

"""The limits on background copies, which repair, drains and rebalancing count in the same way.

By default a server sends one copy and receives one for each of its disks, each at 50 MB/s times the cube root of the
disk's bandwidth over 150 MB/s. ``docs/explanation/repair-throttle.md`` compares this rule with published rebuilds.

All reads of a rebuild enter one NIC. If that cannot take them at their rate, each uses only a part of its source's slot.
The default slots then grow by the same factor, so that a disk still sends at its rate.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Annotated

import numpy as np
import numpy.typing as npt
from pydantic import Field

from feitian_sim.kernel import Bandwidth, StrictModel
from feitian_sim.kernel.settings.knobs import OneOf, Times
from feitian_sim.kernel.settings.marks import Acts

if TYPE_CHECKING:
    from feitian_sim.hardware.config import ClusterConfig, MachineConfig
    from feitian_sim.pangu.placement.cluster_view import ClusterView

Ints = npt.NDArray[np.int64]

#: The slots of a cluster without a limit.
UNLIMITED = 1_000_000_000
#: Rebuilds take many slots as sources and few as targets, so slots do not spread them over the targets. A crowded
#: target or rack would hold up all sources. So a rebuild goes to the least busy of this many proposals of the policy.
REBUILD_PROPOSALS = 4
_MB_PER_S = 8_000_000
#: The default rate of a copy on the default hard disk, and the bandwidth of that disk.
BASE_RATE_BPS = 50 * _MB_PER_S
_BASE_DISK_BPS = 150 * _MB_PER_S


def compute_default_rate_bps(machine: MachineConfig) -> int:
    """Return the default rate of one copy on a machine: the mean over its disks, each in whole MB/s.

    A disk counts with the lower of its read and write bandwidth.
    """
    total_bps = 0
    for group in machine.disk_groups:
        ratio = min(group.config.read_bandwidth, group.config.write_bandwidth) / _BASE_DISK_BPS
        total_bps += group.count * max(1, round(BASE_RATE_BPS * ratio ** (1 / 3) / _MB_PER_S)) * _MB_PER_S
    return total_bps // machine.disk_count if machine.disk_count else BASE_RATE_BPS


class ThrottleConfig(StrictModel):
    """Limits on one kind of background copy. Drains and rebalancing take those that they do not state from repair."""

    per_server: Annotated[int | None, OneOf(1, 8), Acts.THROTTLE] = Field(
        default=None,
        ge=1,
        description="Copies that a server may send at once, and receive at once (count); default: one for each disk. The "
        "rebuild of a coded piece counts on each source, and the default grows if the target's NIC keeps these below "
        "their rate. Where servers differ, it holds for the mean number of disks, and for others in proportion. Under "
        "crush it counts placement groups. Moves inherit the value of repair. Source: osd_max_backfills of Ceph, "
        "which is for one disk: multiply it by the disks of a server.",
    )
    per_cluster: Annotated[int | None, OneOf(4, 32), Acts.THROTTLE] = Field(
        default=None,
        ge=1,
        description="Copies in the cluster at once (count); default: no limit. Moves inherit the value of repair. "
        "Source: Ceph and HDFS repair without one; the preset gfs has that of GFS.",
    )
    rate: Annotated[Bandwidth | None, Times(2, 8), Acts.THROTTLE] = Field(
        default=None,
        gt=0,
        description="Bandwidth limit of one copy, and of each server from which a piece is rebuilt; default: 50MB/s on "
        "disks of 150MB/s, growing with the cube root of their bandwidth (75MB/s on ssd-1tb, 143MB/s on nvme-8tb). "
        "Moves inherit the value of repair. Source: published rebuilds, in docs/explanation/repair-throttle.md.",
    )
    bandwidth: Annotated[Bandwidth | None, Times(2, 8), Acts.THROTTLE] = Field(
        default=None,
        gt=0,
        description="The limit for a whole server, in place of rate. The running moves of a rebalancer share it, those "
        "that the server sends and those that it receives; each copy of a repair or a drain gets 1/per_server of it. If "
        "both are stated, both apply; default: rate times per_server. Source: HDFS states "
        "dfs.datanode.balance.bandwidthPerSec in this way.",
    )

    def inherit(self, base: ThrottleConfig) -> ThrottleConfig:
        """Return these limits, with those of ``base`` where none is stated. ``rate`` and ``bandwidth`` count as one."""
        speed = self if self.rate or self.bandwidth else base
        return ThrottleConfig.model_construct(
            per_server=self.per_server or base.per_server,
            per_cluster=self.per_cluster or base.per_cluster,
            rate=speed.rate,
            bandwidth=speed.bandwidth,
        )

    def count_cluster_slots(self, live_disks: Ints) -> int:
        """Return the limit on concurrent copies in the cluster, or ``UNLIMITED``, given each live server's disks."""
        return self.per_cluster or UNLIMITED


@dataclass(frozen=True, slots=True)
class Throttle:
    """A :class:`ThrottleConfig` applied to the servers of a healthy cluster. ``sources``: the reads of each copy."""

    #: The copies that each server may send, and receive, at once: int64[servers], at least 1.
    server_slots: Ints
    #: The limit that each server sets on one copy: int64[servers].
    rates_bps: Ints
    cluster_slots: int
    #: The bandwidth that the running copies of each server share; 0 if only their rates limit them.
    shared_bps: int = 0

    @classmethod
    def for_view(cls, config: ThrottleConfig, view: ClusterView, sources: int = 1) -> Throttle:
        """Return the throttle of the servers of a view."""
        return cls._resolve(config, view.disks, view.default_rates_bps, view.nic_bps, sources)

    @classmethod
    def for_rebalancer(cls, config: ThrottleConfig, view: ClusterView) -> Throttle:
        """Return the throttle of a rebalancer, whose moves share the ``bandwidth`` of a server however few they are."""
        throttle = cls.for_view(config, view)
        if not config.bandwidth:
            return throttle
        rates_bps = np.full(view.count, min(config.rate or config.bandwidth, config.bandwidth))
        return replace(throttle, rates_bps=rates_bps, shared_bps=config.bandwidth)

    @classmethod
    def for_kinds(cls, config: ThrottleConfig, kinds: Sequence[tuple[MachineConfig, int]], sources: int = 1) -> Throttle:
        """Return the throttle of so many machines of each kind."""
        counts = [count for _, count in kinds]
        disks = np.repeat([machine.disk_count for machine, _ in kinds], counts)
        rates_bps = np.repeat([compute_default_rate_bps(machine) for machine, _ in kinds], counts)
        nic_bps = np.repeat([machine.nic for machine, _ in kinds], counts)
        return cls._resolve(config, disks, rates_bps, nic_bps, sources)

    @classmethod
    def for_cluster(cls, config: ThrottleConfig, cluster: ClusterConfig, sources: int = 1) -> Throttle:
        """Return the throttle of the machines that have disks, in the order of their kinds."""
        kinds = [(kind.machine, kind.count) for kind in cluster.inventory.kinds]
        return cls.for_kinds(
            config, [(machine, count) for machine, count in kinds if machine.disk_count] or kinds, sources
        )

    @classmethod
    def _resolve(
        cls, config: ThrottleConfig, disks: Ints, default_rates_bps: Ints, nic_bps: Ints, sources: int
    ) -> Throttle:
        mean_disks = max(1, int(disks.sum())) / max(1, int(np.count_nonzero(disks)))
        per_server = min(config.per_server or mean_disks, UNLIMITED)
        stated_bps = [config.rate] if config.rate else []
        if config.bandwidth:
            stated_bps.append(max(1, int(config.bandwidth / per_server)))
        rates_bps = np.full(len(disks), min(stated_bps)) if stated_bps else default_rates_bps
        server_slots = np.maximum(1, (disks * per_server / mean_disks + 0.5).astype(np.int64))
        source_servers = min(sources, len(disks) - 1)
        if config.per_server is None and source_servers > 1:
            read_bps = max(1, int(nic_bps.max()) // source_servers)
            server_slots = np.maximum(server_slots, disks * np.minimum(rates_bps, default_rates_bps) // read_bps)
        return cls(server_slots=server_slots, rates_bps=rates_bps, cluster_slots=config.count_cluster_slots(disks))

    @property
    def mean_slots(self) -> int:
        """The slots of a mean server, rounded."""
        return round(int(self.server_slots.sum()) / len(self.server_slots))

    @property
    def mean_rate_bps(self) -> int:
        """The rate of a mean slot."""
        slots: list[int] = self.server_slots.tolist()
        rates_bps: list[int] = self.rates_bps.tolist()
        return sum(count * rate_bps for count, rate_bps in zip(slots, rates_bps, strict=True)) // sum(slots)

    def count_copies(self, sources: int) -> int:
        """Return how many copies can run at once, if each reads from so many ``sources``."""
        return max(1, min(self.cluster_slots, int(self.server_slots.sum()) // sources))

    def get_rate_bps(self, servers: Iterable[int]) -> int:
        """Return the limit of a copy among these servers, which is that of the slowest."""
        return int(min(map(self.rates_bps.item, servers)))

    def compute_min_rate_bps(self, servers: Sequence[int]) -> int:
        """Return what the throttle leaves to a copy among these servers while all their slots are taken."""
        rate_bps = self.get_rate_bps(servers)
        if not self.shared_bps:
            return rate_bps
        # A server has its slots in each direction.
        sharers = min(2 * int(max(map(self.server_slots.item, servers))), self.cluster_slots)
        return max(1, min(rate_bps, self.shared_bps // sharers))

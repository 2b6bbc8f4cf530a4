"""The running clones. Until its result arrives, each occupies a slot of its sources, its target and the cluster."""

from typing import NamedTuple

import numpy as np

from feitian_sim.kernel import record
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.config.throttle import UNLIMITED, Throttle
from feitian_sim.pangu.master.repair.start_limit import StartLimit
from feitian_sim.pangu.messages.stripes import Ranges, StripePlace
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Mask
from feitian_sim.pangu.recovery.repair_plan import Tree


@record
class Clone:
    """The repair of one replica."""

    chunk: int
    version: int
    length_bytes: int
    copies_left: int
    source: int
    target: int
    queued_ns: int
    started_ns: int
    #: The time until its command is sent; ``RepairConfig.compute_dispatch_ns`` on average.
    dispatch_ns: int
    #: Of a piece that is rebuilt: its stripe, what is read, and the tree of each slice.
    stripe: StripePlace | None = None
    reads: Ranges | None = None
    trees: tuple[Tree, ...] = ()
    #: Of a step of a backfill: the disk within its target. Its ``source`` is then the primary.
    disk: int = -1

    @property
    def sources(self) -> list[int]:
        """The servers whose slots it takes for reading."""
        return [self.source] if self.disk >= 0 else self.helpers

    @property
    def helpers(self) -> list[int]:
        """The servers from which it reads."""
        if self.stripe is None:
            return [self.source]
        return list(dict.fromkeys(self.stripe.servers[piece] for piece in self.reads or ()))

    def count_max_source_bytes(self) -> int:
        """Return the most bytes that it reads from one server."""
        if self.stripe is None or not self.reads:
            return self.length_bytes
        bytes_by_server = dict.fromkeys(self.helpers, 0)
        for piece, ranges in self.reads.items():
            bytes_by_server[self.stripe.servers[piece]] += sum(length_bytes for _, length_bytes in ranges)
        return max(bytes_by_server.values())


class _Live(NamedTuple):
    """The number of live servers, and the cluster's repair slots that follow from them."""

    servers: int
    slots: int


class RepairSlots:
    """Counts the slots of the running clones, also in ``view.clones_in`` and ``view.clones_out``."""

    def __init__(self, config: RepairConfig, view: ClusterView, heartbeat_ns: int, sources: int) -> None:
        self._config = config
        self._view = view
        self._live: _Live | None = None
        #: The clone in progress, by chunk.
        self.running: dict[int, Clone] = {}
        self.throttle = Throttle.for_view(config, view, sources)
        #: Clones that each server may send at once, and receive at once.
        self.max_clones = self.throttle.server_slots
        self.max_incoming = np.full(view.count, UNLIMITED) if config.senders_only and sources == 1 else self.max_clones
        #: The servers without a free slot as a source.
        self.busy_sources: set[int] = set()
        #: Shared with the moves of drains.
        self.starts = StartLimit(heartbeat_ns)

    def take(self, clone: Clone) -> None:
        """Occupy the slots of a clone that starts."""
        self.running[clone.chunk] = clone
        self.starts.record_start()
        for source in clone.sources:
            self._view.clones_out[source] += 1
            if self._view.clones_out[source] >= self.max_clones[source]:
                self.busy_sources.add(source)
        self._view.clones_in[clone.target] += 1

    def release(self, chunk: int) -> Clone | None:
        """Free the slots of the chunk's clone, and return that; None if none is running."""
        clone = self.running.pop(chunk, None)
        if clone is not None:
            for source in clone.sources:
                self._view.clones_out[source] -= 1
                self.busy_sources.discard(source)
            self._view.clones_in[clone.target] -= 1
        return clone

    def may_start(self, now_ns: int) -> bool:
        """Return whether ``starts_per_server`` allows another repair or drain move now."""
        per_server = self._config.starts_per_server
        return per_server is None or self.starts.allows(per_server * self._count_live().servers, now_ns)

    def find_busy_targets(self) -> Mask:
        """Return a mask of the servers without a free slot as a target."""
        return self._view.clones_in >= self.max_incoming

    @property
    def cluster_limit(self) -> int:
        """The clones that the settings allow in the cluster at once."""
        return self._count_live().slots

    @property
    def used_count(self) -> int:
        """The slots of servers that are occupied: one at each target, and one at each source."""
        return sum(1 + len(clone.sources) for clone in self.running.values())

    def note_servers(self) -> None:
        """Call this when a server of the view has died or returned, or its number of disks has changed."""
        self._live = None

    def list_incoming(self, server: int) -> list[int]:
        """Return the chunks that are being restored on a server."""
        if not self._view.clones_in[server]:
            return []
        return [chunk for chunk, clone in self.running.items() if clone.target == server]

    def _count_live(self) -> _Live:
        if self._live is None:
            disks = self._view.disks[self._view.alive]
            self._live = _Live(servers=len(disks), slots=self._config.count_cluster_slots(disks))
        return self._live

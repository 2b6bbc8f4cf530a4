"""The master's view of the chunk servers, used for placement and repair; one row per server."""

from collections.abc import Sequence
from copy import copy
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.config.throttle import BASE_RATE_BPS, compute_default_rate_bps
from feitian_sim.pangu.placement.room import compute_headroom

if TYPE_CHECKING:
    from feitian_sim.hardware.machine import Machine

Ints = npt.NDArray[np.int64]
#: Up to this many elements are faster to set one by one than as an array.
_FEW = 8


@dataclass(frozen=True)
class DiskList:
    """All disks of a cluster, failed ones included, server by server: the server and the capacity of each.

    ``initial_bytes``: the raw bytes in use at the start; None unless the machine list states them for each disk.
    """

    server: Ints
    capacity_bytes: Ints
    initial_bytes: npt.NDArray[np.float64] | None = None

    @classmethod
    def of(cls, capacities: Sequence[Sequence[int]], fills: Sequence[Sequence[float]] = ()) -> DiskList:
        """Build the list from the bytes of each server's disks, and the used share of each if known."""
        server = np.repeat(np.arange(len(capacities)), [len(of_server) for of_server in capacities])
        capacity = np.array([size for of_server in capacities for size in of_server], dtype=np.int64)
        used = [fill for of_server in fills for fill in of_server]
        return cls(server, capacity, capacity * np.array(used) if any(used) else None)

    @cached_property
    def index(self) -> npt.NDArray[np.int32]:
        """The number of each disk within its server."""
        return (np.arange(len(self.server)) - np.searchsorted(self.server, self.server)).astype(np.int32)

    def extends(self, other: DiskList) -> bool:
        """Return whether this list starts with the disks of ``other``."""
        return np.array_equal(self.server[: len(other.server)], other.server)


class ClusterView:
    """Server attributes as arrays indexed by server number. A server is ``alive`` once it has registered."""

    def __init__(
        self,
        names: Sequence[str],
        rack: npt.ArrayLike,
        power_domain: npt.ArrayLike,
        capacity_bytes: npt.ArrayLike,
        disks: npt.ArrayLike | None = None,
        zone: npt.ArrayLike | None = None,
        disk_list: DiskList | None = None,
    ) -> None:
        self.names = tuple(names)
        #: Zone of each server; all 0 in a cluster without zones. A rack lies in one zone.
        self.zone = np.zeros(len(self.names), np.int32) if zone is None else np.array(zone, dtype=np.int32)
        self.rack = np.array(rack, dtype=np.int32)
        self.power_domain = np.array(power_domain, dtype=np.int32)
        self.capacity_bytes = np.array(capacity_bytes, dtype=np.int64)
        #: Disks of each server, failed ones included; equal by default.
        self.disks = np.ones(len(self.names), np.int64) if disks is None else np.array(disks, dtype=np.int64)
        self._disk_list = disk_list
        #: The rate of a background copy on each server, unless the scenario states one.
        self.default_rates_bps = np.full(len(self.names), BASE_RATE_BPS, dtype=np.int64)
        self.nic_bps = np.full(len(self.names), np.iinfo(np.int64).max)
        self.used_bytes = np.zeros(len(self.names), dtype=np.int64)
        #: Raw bytes in use at the start, according to the machine list; all 0 if it does not say.
        self.initial_bytes = np.zeros(len(self.names), dtype=np.int64)
        self.alive = np.zeros(len(self.names), dtype=np.bool_)
        #: Whether the server joins only during the run; set in the view that ``PlacementPolicy.prepare`` gets.
        self.joins_later = np.zeros(len(self.names), dtype=np.bool_)
        #: Whether the server was bought after the others (``cluster.added``).
        self.is_added = np.zeros(len(self.names), dtype=np.bool_)
        #: Whether new replicas may go there; false for a server that is being drained.
        self.accepting = np.ones(len(self.names), dtype=np.bool_)
        #: The fill up to which a disk takes copies (:mod:`..room`).
        self.copy_limit = 1.0
        #: Whether the server has reported a full disk that stops all writes.
        self.stops_writes = np.zeros(len(self.names), dtype=np.bool_)
        #: Clones that each server takes part in now, as target and as source.
        self.clones_in = np.zeros(len(self.names), dtype=np.int32)
        self.clones_out = np.zeros(len(self.names), dtype=np.int32)
        # By rack and power domain: mask of the servers that have neither.
        self._apart: dict[tuple[int, int], npt.NDArray[np.bool_]] = {}

    @classmethod
    def of(cls, machines: Sequence[Machine], capacity_bytes: Sequence[int] | None = None) -> ClusterView:
        """Build the view of ``machines``, none alive yet. By default the capacity is that of all their disks."""
        view = cls(
            names=[machine.name for machine in machines],
            rack=[machine.rack for machine in machines],
            power_domain=[machine.power_domain for machine in machines],
            capacity_bytes=capacity_bytes or [machine.config.capacity_bytes for machine in machines],
            disks=[len(machine.disks) for machine in machines],
            zone=[machine.zone for machine in machines],
            disk_list=DiskList.of(
                [[disk.capacity_bytes for disk in machine.disks] for machine in machines],
                [machine.initial_disk_fill for machine in machines],
            ),
        )
        view.initial_bytes[:] = [machine.initial_bytes for machine in machines]
        view.default_rates_bps[:] = [compute_default_rate_bps(machine.config) for machine in machines]
        view.is_added[:] = [machine.is_added for machine in machines]
        view.nic_bps[:] = [machine.config.nic for machine in machines]
        return view

    @property
    def count(self) -> int:
        """The number of servers, including dead ones."""
        return len(self.names)

    @property
    def disk_list(self) -> DiskList:
        """The disks as installed. Unless the view was given them, those of a server are equal."""
        if self._disk_list is not None:
            return self._disk_list
        server = np.repeat(np.arange(self.count), self.disks)
        return DiskList(server, -(-self.capacity_bytes[server] // self.disks[server]))

    def copy(self) -> ClusterView:
        """An independent copy, for trial changes."""
        duplicate = ClusterView(
            self.names, self.rack, self.power_domain, self.capacity_bytes, self.disks, self.zone, self._disk_list
        )
        duplicate.used_bytes[:] = self.used_bytes
        duplicate.initial_bytes[:] = self.initial_bytes
        duplicate.default_rates_bps[:] = self.default_rates_bps
        duplicate.nic_bps[:] = self.nic_bps
        duplicate.alive[:] = self.alive
        duplicate.joins_later[:] = self.joins_later
        duplicate.is_added[:] = self.is_added
        duplicate.accepting[:] = self.accepting
        duplicate.copy_limit = self.copy_limit
        duplicate.stops_writes[:] = self.stops_writes
        duplicate.clones_in[:] = self.clones_in
        duplicate.clones_out[:] = self.clones_out
        return duplicate

    def limit_fill(self, limit: float) -> ClusterView:
        """Return a view, for reading only, in which the space above the fill ``limit`` counts as used."""
        if limit == 1:
            return self
        limited = copy(self)
        limited.used_bytes = self.used_bytes + compute_headroom(self.capacity_bytes, limit)
        limited.copy_limit = 1.0
        return limited

    def measure_copy_room(self) -> Ints:
        """Return the bytes that each server can take in copies; negative if it is above the limit."""
        return self.capacity_bytes - self.limit_fill(self.copy_limit).used_bytes

    def find_copy_targets(self, exclude: Sequence[int], size_bytes: int) -> npt.NDArray[np.bool_]:
        """Return a mask of the :meth:`usable` servers that have room for a copy of this size."""
        return self.limit_fill(self.copy_limit).usable(exclude, size_bytes)

    def used_ratio(self, servers: Ints | slice = slice(None)) -> npt.NDArray[np.float64]:
        """Used share of the capacity of each server, or of each of ``servers``."""
        return self.used_bytes[servers] / np.maximum(self.capacity_bytes[servers], 1)

    def candidates(self, exclude: Sequence[int] = (), size_bytes: int = 0, apart_from: Sequence[int] = ()) -> Ints:
        """Return the live servers that accept replicas and have ``size_bytes`` free, in ascending order.

        Servers in ``exclude`` are left out, as are servers that share a rack or power domain with a server in
        ``apart_from``.
        """
        return self.usable(exclude, size_bytes, apart_from).nonzero()[0]

    def usable(
        self, exclude: Sequence[int] = (), size_bytes: int = 0, apart_from: Sequence[int] = ()
    ) -> npt.NDArray[np.bool_]:
        """Return a mask of the live servers that can take a new replica; see :meth:`candidates`."""
        usable = self.alive & self.accepting & (self.capacity_bytes - self.used_bytes >= max(size_bytes, 1))
        for server in apart_from:
            rack, domain = place = self.rack.item(server), self.power_domain.item(server)
            if place not in self._apart:
                self._apart[place] = (self.rack != rack) & (self.power_domain != domain)
            usable &= self._apart[place]
        if len(exclude) > _FEW:
            usable[list(exclude)] = False
        else:
            for server in exclude:
                usable[server] = False
        return usable

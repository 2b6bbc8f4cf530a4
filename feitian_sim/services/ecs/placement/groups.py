"""Placement groups: instances that must not share a host or a rack, or are spread over the racks. Pure."""

from __future__ import annotations

import numpy as np

from feitian_sim.kernel import record
from feitian_sim.services.ecs.placement.hosts import HostTable, Integers, Mask


@record
class PlacementGroup:
    """A named group of VMs with its anti-affinity and rack-spreading rules.

    ``at_most_per_host`` and ``at_most_per_rack``: limits on the group's VMs; 0 for no limit. ``spread``: each VM goes to
    the rack with the fewest VMs of the group, among the racks that have room.
    """

    name: str
    at_most_per_host: int = 0
    at_most_per_rack: int = 0
    spread: bool = False


class GroupCounts:
    """Counts each placement group's VMs per host and rack, and filters hosts by the group's rules.

    The cost of a decision grows with the number of hosts at the group's limit, not with the number of its VMs.
    """

    def __init__(self, hosts: HostTable) -> None:
        self._hosts = hosts
        #: Instances of each group by host and by rack; only those that are not zero.
        self._on_host: dict[str, dict[int, int]] = {}
        self._in_rack: dict[str, dict[int, int]] = {}

    def on_host(self, group: str, host: int) -> int:
        """Return how many VMs of a placement group are on a host."""
        return self._on_host.get(group, {}).get(host, 0)

    def narrow(self, group: PlacementGroup, allowed: Mask) -> None:
        """Set ``allowed`` to False for each host that the placement group's rules forbid."""
        if group.at_most_per_host:
            on_host = self._on_host.get(group.name, {})
            allowed[[host for host, count in on_host.items() if count >= group.at_most_per_host]] = False
        if group.at_most_per_rack or group.spread:
            counts = self._rack_counts(group.name)[self._hosts.rack]
            if group.at_most_per_rack:
                allowed &= counts < group.at_most_per_rack
            if group.spread and allowed.any():
                allowed &= counts == counts[allowed].min()

    def _rack_counts(self, group: str) -> Integers:
        counts = np.zeros(len(self._hosts.racks), dtype=np.int64)
        for rack, count in self._in_rack.get(group, {}).items():
            counts[rack] = count
        return counts

    def enter(self, group: str, host: int) -> None:
        """Increment a placement group's counts for a VM that was placed on a host."""
        self._change(group, host, 1)

    def leave(self, group: str, host: int) -> None:
        """Decrement a placement group's counts for a VM that has left a host."""
        self._change(group, host, -1)

    def _change(self, group: str, host: int, by: int) -> None:
        for counts, place in ((self._on_host, host), (self._in_rack, int(self._hosts.rack[host]))):
            of_group = counts.setdefault(group, {})
            of_group[place] = of_group.get(place, 0) + by
            if not of_group[place]:
                del of_group[place]
            if not of_group:
                del counts[group]

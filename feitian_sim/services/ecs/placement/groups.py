"""Placement groups: instances that must not share a host or a rack, or are spread over zones and racks. Pure."""

import numpy as np

from feitian_sim.kernel import record
from feitian_sim.services.ecs.placement.hosts import HostTable, Integers, Mask

#: Separates the name of a group from the name of a subgroup.
SUBGROUP = "#"


@record
class PlacementGroup:
    """A named group of VMs with its anti-affinity and rack-spreading rules.

    ``at_most_per_host`` and ``at_most_per_rack``: limits on the group's VMs; 0 for no limit. ``spread``: each VM goes to
    the zone with the fewest VMs of the group, and there to the rack with the fewest, among those that have room.

    A ``name`` such as ``db#writers`` is a subgroup of ``db``. Its VMs count as those of ``db``, but are first spread over
    the zones among themselves.
    """

    name: str
    at_most_per_host: int = 0
    at_most_per_rack: int = 0
    spread: bool = False


class GroupCounts:
    """Counts each placement group's VMs per host, rack and zone, and filters hosts by the group's rules.

    The cost of a decision grows with the number of hosts at the group's limit, not with the number of its VMs.
    """

    def __init__(self, hosts: HostTable) -> None:
        self._hosts = hosts
        #: Instances of each group by host and by rack; only those that are not zero.
        self._on_host: dict[str, dict[int, int]] = {}
        self._in_rack: dict[str, dict[int, int]] = {}
        #: The same by zone, for groups and for subgroups.
        self._in_zone: dict[str, dict[int, int]] = {}

    def narrow(self, group: PlacementGroup, allowed: Mask, leaving: int | None = None) -> None:
        """Set ``allowed`` to False for each host that the placement group's rules forbid.

        ``leaving``: the host that the VM migrates from. The VM does not count against its own rack and zone.
        """
        whole = strip_subgroup(group.name)
        if group.at_most_per_host:
            on_host = self._on_host.get(whole, {})
            allowed[[host for host, count in on_host.items() if count >= group.at_most_per_host]] = False
        if group.at_most_per_rack or group.spread:
            counts = _map_counts_to_hosts(self._in_rack.get(whole, {}), self._hosts.rack, leaving)
            if group.at_most_per_rack:
                allowed &= counts < group.at_most_per_rack
            if group.spread and allowed.any():
                zone = self._hosts.zone
                in_zones = [
                    _map_counts_to_hosts(self._in_zone.get(name, {}), zone, leaving)
                    for name in _list_group_levels(group.name)
                ]
                for there in (*in_zones, counts):
                    allowed &= there == there[allowed].min()

    def enter(self, group: str, host: int) -> None:
        """Increment a placement group's counts for a VM that was placed on a host."""
        self._change(group, host, 1)

    def leave(self, group: str, host: int) -> None:
        """Decrement a placement group's counts for a VM that has left a host."""
        self._change(group, host, -1)

    def _change(self, group: str, host: int, by: int) -> None:
        whole, rack, zone = strip_subgroup(group), int(self._hosts.rack[host]), int(self._hosts.zone[host])
        zones = [(self._in_zone, name, zone) for name in _list_group_levels(group)]
        for counts, name, place in ((self._on_host, whole, host), (self._in_rack, whole, rack), *zones):
            of_group = counts.setdefault(name, {})
            of_group[place] = of_group.get(place, 0) + by
            if not of_group[place]:
                del of_group[place]
            if not of_group:
                del counts[name]


def strip_subgroup(group: str) -> str:
    """The name of the group that a subgroup belongs to; for a group, its own."""
    return group.partition(SUBGROUP)[0]


def _list_group_levels(group: str) -> tuple[str, ...]:
    """The name of a subgroup and that of its group; only the name, for a group."""
    return (group, strip_subgroup(group)) if SUBGROUP in group else (group,)


def _map_counts_to_hosts(counts: dict[int, int], domain: Integers, leaving: int | None) -> Integers:
    """For each host, the count of its rack or zone (``domain``), without a VM that is ``leaving`` a host."""
    table = np.zeros(int(domain.max(initial=0)) + 1, dtype=np.int64)
    table[list(counts)] = list(counts.values())
    if leaving is not None:
        table[domain[leaving]] -= 1
    return table[domain]

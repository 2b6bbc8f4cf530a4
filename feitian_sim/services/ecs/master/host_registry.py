"""The master's host registry: which hosts exist, and what is free on each.

A host is dead when its heartbeats time out (:class:`~feitian_sim.runtime.failure_detector.FailureDetector`). Rows of the
host table are never removed: a host that returns gets its old row.
"""

from collections import Counter
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND, Stream
from feitian_sim.runtime.failure_detector import FailureDetector
from feitian_sim.services.ecs.config import HostsConfig
from feitian_sim.services.ecs.messages import HelloHost
from feitian_sim.services.ecs.placement import (
    Capacity,
    HostPolicy,
    HostTable,
    Need,
    Placed,
    PlacementGroup,
    Placer,
    Taken,
)
from feitian_sim.services.ecs.records import Instance

_SCAN_NS = SECOND
#: A term has fewer registrations than 2 to this power.
_SESSION_BITS = 32


@dataclass(slots=True)
class Host:
    """The master's state for one host.

    ``session``: the number of the host's current registration with this master. The host rejects commands of earlier
    sessions.
    """

    name: str
    session: int = 0
    #: When the host sent that registration, by its own clock.
    hello_ns: int = 0
    is_alive: bool = False
    #: Millicores and bytes of memory that it has registered with.
    held: tuple[int, int] = (0, 0)
    #: Whether an operator is draining it.
    is_vacated: bool = False
    #: Ids of the instances that have a place on it.
    instances: dict[str, None] = field(default_factory=dict)


class HostRegistry:
    """Tracks the hosts and their allocations during one leadership term of the master.

    ``machines``: each machine with servers, by its name. ``epoch``: the term's epoch. ``disk_zones``: the zones in
    which disks are zonal.
    """

    def __init__(
        self,
        config: HostsConfig,
        policy: HostPolicy,
        stream: Stream,
        machines: Mapping[str, Machine],
        now_ns: int,
        epoch: int,
        disk_zones: Collection[int] = (),
    ) -> None:
        self._disk_zones = disk_zones
        self._all_are_hosts = config.count in (None, len(machines))
        self._machines = {name: number for number, name in enumerate(machines)}
        self._zones = {name: machine.zone for name, machine in machines.items()}
        self._names = tuple(machines)
        self._table = HostTable(config.oversubscription, stream.child("ties"))
        self._placer = Placer(self._table, policy, stream)
        self._detector = FailureDetector(len(machines), config.timeout, _SCAN_NS, now_ns)
        # No two terms have a session in common.
        self._sessions = epoch << _SESSION_BITS
        self.hosts: dict[str, Host] = {}
        # The allocations of each instance: two while it migrates.
        self._placed: dict[str, list[Placed]] = {}
        #: Instances by rack. One that migrates counts at its source.
        self.rack_sizes: Counter[int] = Counter()
        #: Called after each change of the hosts or of what is free on them.
        self.on_change: Callable[[], object] = lambda: None

    # Liveness

    def is_outdated(self, hello: HelloHost) -> bool:
        """Whether a later registration of the host has overtaken this one, whose list of instances is then stale."""
        host = self.hosts.get(hello.machine)
        return host is not None and hello.sent_ns < host.hello_ns

    def register(self, hello: HelloHost, now_ns: int) -> Host:
        """Register a host, which starts a new session."""
        host = self._get_or_add_host(hello.machine)
        self._sessions += 1
        host.session = self._sessions
        host.hello_ns = hello.sent_ns
        host.is_alive = hello.millicores > 0
        self._detector.record_contact(self._machines[hello.machine], now_ns)
        host.held = hello.millicores, hello.memory_bytes
        if host.is_alive:
            self._table.resize(self._get_host_index(host.name), Capacity(*host.held))
        self._open(host)
        return host

    def _get_or_add_host(self, name: str) -> Host:
        host = self.hosts.get(name)
        if host is None:
            host = self.hosts[name] = Host(name)
            self._table.add(name, name.partition("/")[0], Capacity(0, 0), zone=self._zones[name])
        return host

    def _get_host_index(self, name: str) -> int:
        return self._table.index(name)

    def _open(self, host: Host) -> None:
        if host.is_alive and not host.is_vacated:
            self._table.restore(self._get_host_index(host.name))
        else:
            self._table.remove(self._get_host_index(host.name))
        self.on_change()

    def record_contact(self, name: str, now_ns: int) -> None:
        """Record that a heartbeat from a host has arrived."""
        self._detector.record_contact(self._machines[name], now_ns)

    def discount_pause(self, start_ns: int, end_ns: int) -> None:
        """Do not count the master's own pause as silence of the hosts."""
        self._detector.discount_pause(start_ns, end_ns)

    def elide(self, name: str, elided: bool) -> None:
        """Set whether a host's heartbeats are elided (assumed to arrive) or simulated explicitly."""
        self._detector.elide(self._machines[name], elided)

    def expire_silent_hosts(self, now_ns: int) -> list[Host]:
        """Mark the hosts whose heartbeats have timed out as dead, and return the newly dead hosts."""
        hosts = [self.hosts.get(self._names[number]) for number in self._detector.pop_timed_out(now_ns)]
        return [host for host in hosts if host is not None and self.mark_dead(host)]

    def mark_dead(self, host: Host) -> bool:
        """Mark a host dead. Return True if it was alive until now or still has VMs allocated on it."""
        was_alive, host.is_alive = host.is_alive, False
        self._open(host)
        return was_alive or bool(host.instances)

    def compute_next_check_ns(self, now_ns: int) -> int | None:
        """Return the time of the next check for heartbeat timeouts, or None if no check is needed."""
        return self._detector.find_next_check_ns(now_ns)

    def vacate(self, name: str, is_vacated: bool) -> Host:
        """Close a host to new instances, or reopen it."""
        host = self._get_or_add_host(name)
        host.is_vacated = is_vacated
        self._open(host)
        return host

    # Allocations of instances

    def place(self, instance: Instance, *, leaving: str = "", only: str = "", among: tuple[str, ...] = ()) -> str:
        """Allocate an instance's resources on a host; return the host's name, or ``""`` if no host has room.

        ``leaving``: the host that it migrates from. ``only``: the only host to consider. Without it, an instance leaves
        the zone of its disks only for lack of room, and not while that zone is down, since its disks are down too.
        ``among``: the hosts to consider for a new instance; empty for all.
        """
        if instance.pinned_to and leaving:
            return ""
        only = instance.pinned_to or only
        source = self._get_host_index(leaving) if leaving else None
        rows = [row for row, name in enumerate(self._table.names) if name != only] if only else []
        if among:
            rows += [row for row, name in enumerate(self._table.names) if name not in among]
        need, group, zone, placed = build_need(instance), group_of(instance), None if only else instance.zone, None
        if zone is not None:
            elsewhere = (self._table.zone != zone).nonzero()[0].tolist()
            placed = self._placer.place(need, group, except_on=elsewhere, leaving=source)
        if zone is None or (placed is None and not self._is_down(zone)):
            placed = self._placer.place(need, group, except_on=rows, leaving=source)
        host = self._keep(instance, placed) if placed is not None else ""
        # A request without a host also changes which sizes are expected.
        self.on_change()
        return host

    def get_disk_zone(self, host: str) -> int | None:
        """Return the zone that holds the disks of a host's instances; None if they are regional."""
        return self._zones[host] if self._zones[host] in self._disk_zones else None

    def _is_down(self, zone: int) -> bool:
        """Whether most hosts of a zone, and at least two, are dead or have not registered."""
        names = [name for name in (self._names if self._all_are_hosts else self.hosts) if self._zones[name] == zone]
        return sum(name not in self.hosts or not self.hosts[name].is_alive for name in names) > max(1, len(names) // 2)

    def restore(self, instance: Instance, name: str) -> None:
        """Restore the allocation of an instance that is known to be on the host ``name``."""
        host = self._get_or_add_host(name)
        group = group_of(instance)
        placed = Placed(
            self._get_host_index(host.name), Taken(build_need(instance)), group.name if group is not None else ""
        )
        self._placer.restore(placed)
        self._keep(instance, placed)

    def _keep(self, instance: Instance, placed: Placed) -> str:
        name = self._table.names[placed.host]
        self._count(instance.id, -1)
        self._placed.setdefault(instance.id, []).append(placed)
        self._count(instance.id, 1)
        self.hosts[name].instances[instance.id] = None
        return name

    def free(self, instance: str, name: str) -> None:
        """Free the allocation of an instance on a host."""
        row = self._get_host_index(name)
        self._count(instance, -1)
        for placed in [allocation for allocation in self._placed.get(instance, ()) if allocation.host == row]:
            self._placed[instance].remove(placed)
            self._placer.free(placed)
        if not self._placed.get(instance):
            self._placed.pop(instance, None)
        self.hosts[name].instances.pop(instance, None)
        self._count(instance, 1)
        self.on_change()

    def _count(self, instance: str, change: int) -> None:
        if instance in self._placed:
            self.rack_sizes[int(self._table.rack[self._placed[instance][0].host])] += change

    def group_instances_by_host(self) -> dict[str, list[str]]:
        """The instances that have an allocation on each host."""
        instances_by_host: dict[str, list[str]] = {name: [] for name in self.hosts}
        for instance, places in self._placed.items():
            for placed in places:
                instances_by_host[self._table.names[placed.host]].append(instance)
        return instances_by_host

    @property
    def table(self) -> HostTable:
        """The capacity and free resources of the hosts."""
        return self._table


def build_need(instance: Instance) -> Need:
    """The resources that an instance needs on its host."""
    return Need(instance.cores * MILLICORES, instance.memory_bytes)


def group_of(instance: Instance) -> PlacementGroup | None:
    """Return the instance's placement group, or None if it has none."""
    return PlacementGroup(*instance.group) if instance.group else None

"""Network of one data centre: its topology, bulk flows, messages, and the faults of links and switches.

Machines reach each other when both are up, no partition separates them and every link between is up. Flows whose machines
cannot reach each other stall; messages between them are lost.
"""

import math
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING, Any, Protocol

from feitian_sim.hardware.accounts import FlowAccounting, MeasuredMessenger
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.disk.timing import weigh_stream
from feitian_sim.hardware.facts import DiskAccessed, LinkCrossed, SwitchLost, SwitchRestored
from feitian_sim.hardware.flows.engine import Accounting, Carried, FlowEngine
from feitian_sim.hardware.flows.engine import Flow as Flow
from feitian_sim.hardware.network.elided_traffic import ElidedTraffic
from feitian_sim.hardware.network.links import THROTTLE, Links
from feitian_sim.hardware.network.message_faults import MessageInjector
from feitian_sim.hardware.network.messages import Messenger
from feitian_sim.hardware.network.topology import CORE, NIC, RACK, ZONE, Station, Topology
from feitian_sim.hardware.sharing import DISK_PIECE_BYTES, SharedLink, SharedNetworkLink, TrafficClass
from feitian_sim.kernel import LATE, Owner, SimulatedError, Simulation
from feitian_sim.kernel.units import convert_to_bytes_per_s

if TYPE_CHECKING:
    from feitian_sim.hardware.disk.disk import Disk
    from feitian_sim.hardware.disk.queue import DiskTicket, Place

#: The link classes whose traffic is counted: bytes that crossed a link of the class, each direction by itself.
#: A cluster with zones also has the class ``zone``. All include messages.
TRAFFIC_CLASSES = ("nic", "rack", "core", "disk-read", "disk-write")


class ConnectionOwner(Protocol):
    """A service that keeps connections between machines, which faults can break."""

    def has_connections(self, over: Callable[[Station, Station], bool]) -> bool:
        """Whether any connection exists between two machines that satisfy the predicate ``over``."""
        ...

    def break_connections(self, over: Callable[[Station, Station], bool]) -> int:
        """Reset the connections between machines that satisfy ``over``, notifying both ends; return their number."""
        ...

    def forget_connections(self, machine: Station, peers: Callable[[Station], bool]) -> int:
        """Drop ``machine``'s connections to matching ``peers`` without notifying them; return their number."""
        ...


class NoSuchLink(SimulatedError):
    """The network has no link or switch of that name."""


class Network:
    """Carries the flows and messages of a data centre; calls ``changed`` after each change in connectivity.

    ``measured``: whether traffic is recorded in the machines' usage counters.
    """

    def __init__(
        self,
        sim: Simulation,
        config: ClusterConfig,
        machines: Sequence[Station],
        changed: Callable[[], object],
        *,
        measured: bool = False,
    ) -> None:
        self.sim = sim
        self.latency = latency = config.network.latency
        self.links = Links({NIC: latency.nic, RACK: latency.rack, CORE: latency.rack})
        self.topology = Topology(config, machines, self.links)
        self._changed = changed
        self._flows = FlowEngine(sim, self.links, config.network, config.sharing)
        self.sharing = config.sharing
        #: Weight of a transfer by its class.
        self.weights = self._flows.weights
        #: The links that small requests share with bulk transfers, each from its first transfer on.
        self.shared: Mapping[int, SharedLink] = self._flows.shared
        #: Those of them that are not disks.
        self.shared_network: Mapping[int, SharedNetworkLink] = self._flows.shared_network
        # The link of each throttle, by the index of its machine and its bandwidth.
        self._throttles: dict[tuple[int, int], int] = {}
        #: The disk of each read link and write link.
        self.disks: dict[int, Disk] = {}
        #: The largest transfer that a disk serves as one request.
        self.disk_piece_bytes = config.sharing.disk_quantum if config.sharing else DISK_PIECE_BYTES
        #: The owner of the disks' work for transfers, which belongs to no process of the disk's machine.
        self.disk_owner = sim.owner("hardware.disks")
        #: Whether accesses of disks and links are published for the invariants on physical bounds.
        self.is_traced = sim.facts.wants(DiskAccessed) or sim.facts.wants(LinkCrossed)
        self._flows.on_delivered = self._trace if self.is_traced else None
        self.messenger = MeasuredMessenger(self) if measured else Messenger(self)
        self.elided_traffic = ElidedTraffic(sim)
        self._explicit_until_ns = math.inf
        self._flows.accounting = FlowAccounting() if measured else None
        # For each partition in force: whether it cuts messages from one machine to another, both by index.
        self._partitions: dict[int, Callable[[int, int], bool]] = {}
        # Results since the last change: whether there is a path from one machine to another, by index.
        self._connected: dict[tuple[int, int], bool] = {}
        #: Services that keep connections over this network, so that faults can break them.
        self.connection_owners: list[ConnectionOwner] = []
        #: Whether there are no faults: every link has its full capacity and nothing is cut off.
        self.is_fault_free = True
        #: Whether every pair of machines has only one path, so that only faults on its own links matter.
        self.has_one_way = not self.topology.has_choice
        #: Number of changes of reachability or link quality so far: cached results are valid until the next.
        self.changes = 0
        #: Called once at the end of each instant at which disks or links have changed their speed.
        self.on_speed_change: list[Callable[[], object]] = []
        self._has_new_speeds = False
        self._next_token = 0
        self._switches_down: dict[str, None] = {}

    # For models

    def send(
        self,
        source: Station,
        target: Station,
        size_bytes: int,
        owner: Owner | None,
        deliver: Callable[..., object],
        *args: Any,
    ) -> None:
        """Send a message; ``deliver(*args)`` is called at the target, or never if it is lost."""
        self.messenger.send(source, target, size_bytes, owner, deliver, args)

    def transfer(
        self,
        source: Station,
        target: Station,
        size_bytes: int,
        *,
        via: Sequence[Station] = (),
        disks_read: Sequence[int] = (),
        disks_write: Sequence[int] = (),
        place: Place | None = None,
        ticket: DiskTicket | None = None,
        contiguous_bytes: int = 0,
        is_seeking: bool = False,
        cap_bps: int | None = None,
        shared_bps: int = 0,
        weight: float = 1.0,
        traffic_class: TrafficClass = "normal",
        owner: Owner | None = None,
        on_done: Callable[[Flow], object],
        on_fail: Callable[[Flow, str], object],
    ) -> Flow:
        """Start a bulk transfer from ``source`` through ``via`` to ``target``, and over the given disk links.

        The whole path runs at one rate. The first byte arrives after the path's latency, without jitter; within a machine
        there is no latency. Meanwhile each disk seeks (:mod:`feitian_sim.hardware.disk.queue`); ``place`` is the read's
        start position, so a sequential read needs no seek. ``weight``: its share relative to other transfers of its
        traffic class. It ends with ``on_done(flow)`` or ``on_fail(flow, reason)``; neither is called if the owner dies.
        ``ticket``: the handle by which a read from one disk can be withdrawn. ``contiguous_bytes``: the size of its parts
        on disk, if the caller pays for the seeks between them. ``is_seeking``: it stands for such seeks on a disk's head.
        ``shared_bps``: it also passes the throttle of that bandwidth on each of its machines (:meth:`open_throttle`).
        """
        assert size_bytes >= 0, size_bytes
        assert weight > 0.0, weight
        assert cap_bps is None or cap_bps > 0, cap_bps
        stops = (source, *via, target)
        cap = limit = convert_to_bytes_per_s(cap_bps) if cap_bps is not None else math.inf
        number = self._flows.count
        path = self._find_route(stops, number) if via else self.topology.route(source.index, target.index, number)
        served, streams = [], 0.0
        if disks_read or disks_write:
            links = [*disks_read, *disks_write]
            # A disk that does not serve its queue is only a link without capacity, on which the transfer stalls.
            served = [(disk, link) for link in links if (disk := self.disks.get(link)) and disk.is_serving and size_bytes]
            if size_bytes <= self.disk_piece_bytes:
                for disk, link in served:
                    # The request's time in the queue includes its bytes.
                    cap = min(cap, disk.bytes_per_s(link))
                    for own in disk.links_with(link):
                        links.remove(own)
            elif not is_seeking:
                streams = weigh_stream(contiguous_bytes or size_bytes)
            path = (*path, *links)
        if shared_bps:
            path = (*path, *dict.fromkeys(self.open_throttle(stop, shared_bps) for stop in stops))
        blocked = not self._all_connected(stops)
        flow = self._flows.start(
            path, stops, size_bytes, cap, weight, owner, on_done, on_fail,
            blocked=blocked, traffic_class=traffic_class, holds=len(served), streams=streams, is_seeking=is_seeking,
        )  # fmt: skip
        flow.place = place
        if ticket is not None:
            ticket.on_withdraw.append(flow.cancel)
        if served and flow.active:
            flow.served = served
            flow.limit_bytes_per_s = limit
            for disk, link in served:
                disk.serve(flow, link, ticket)
        return flow

    def transfer_over(
        self,
        links: Sequence[int],
        size_bytes: int,
        *,
        cap_bps: int | None = None,
        weight: float = 1.0,
        owner: Owner | None = None,
        on_done: Callable[[Flow], object],
        on_fail: Callable[[Flow, str], object],
    ) -> Flow:
        """Start one flow over ``links`` that represents many machines' transfers and survives their crashes.

        It ends as in :meth:`transfer`. A link that is down stalls it until the stall timeout.
        """
        assert size_bytes >= 0, size_bytes
        assert weight > 0.0, weight
        cap = convert_to_bytes_per_s(cap_bps) if cap_bps is not None else float("inf")
        return self._flows.start(tuple(links), (), size_bytes, cap, weight, owner, on_done, on_fail, blocked=False)

    def add_link(self, name: str, capacity_bytes_per_s: float, link_class: str) -> int:
        """Add a link outside the topology, such as a disk's, and return its id."""
        return self.links.add(name, capacity_bytes_per_s, link_class)

    def open_throttle(self, station: Station, shared_bps: int) -> int:
        """Return the link by which software holds some transfers of a machine to a bandwidth, in and out together."""
        key = station.index, shared_bps
        if key not in self._throttles:
            self._throttles[key] = self.add_link(station.name, convert_to_bytes_per_s(shared_bps), THROTTLE)
        return self._throttles[key]

    def set_capacity(self, link: int, capacity_bytes_per_s: float) -> None:
        """Change the capacity of a link that was added with :meth:`add_link`."""
        self.links.set_nominal(link, capacity_bytes_per_s)
        self._flows.solve_all_soon()

    def note_speed_change(self) -> None:
        """Have :attr:`on_speed_change` called."""
        if self.on_speed_change and not self._has_new_speeds and not self.sim.is_suppressed:
            self._has_new_speeds = True
            self.sim.call_with_priority(LATE, 0, self._announce_speeds)

    def _announce_speeds(self) -> None:
        self._has_new_speeds = False
        for callback in self.on_speed_change:
            callback()

    def rescale_disk(self, disk: Disk, ratio: float) -> None:
        """Apply a disk's new speed to its transfers: work takes ``ratio`` times as long as before."""
        self._flows.rescale_disk(dict.fromkeys((*disk.read_links, *disk.write_links)), ratio, self._find_cap)

    def _find_cap(self, flow: Flow) -> float:
        if flow.size_bytes > self.disk_piece_bytes:
            return flow.limit_bytes_per_s
        disk_rates: list[float] = [disk.bytes_per_s(link) for disk, link in flow.served]
        return min(flow.limit_bytes_per_s, *disk_rates)

    def release(self, flow: Flow, link: int, delay_ns: int, links: tuple[int, ...] = ()) -> None:
        """Record that the disk of ``link`` is ready for a flow after ``delay_ns``, and append ``links`` to its path."""
        if links and flow.active:
            self._flows.extend(flow, links)
        self._flows.release(flow, link, delay_ns)

    def count_bytes(self, link_class: str, size_bytes: int) -> None:
        """Add the bytes of a message or a small disk request to the traffic counter of ``link_class``."""
        self._flows.count_bytes(link_class, size_bytes)

    def count_crossing(self, links: tuple[int, ...], size_bytes: int) -> None:
        """Add the bytes of messages to the traffic counters and the busy time of links between switches."""
        for link in links:
            self._flows.count_bytes(self.links.classes[link], size_bytes)
            self._flows.busy_s[link] += size_bytes / (
                self.links.capacities[link] or self.links.get_nominal_bytes_per_s(link)
            )

    def _trace(self, flow: Flow) -> None:
        links = self.links
        for link in flow.path:
            if link in self.disks:
                self.disks[link].trace(link, flow.size_bytes, flow.place, flow.start_ns, is_bulk=True)
            elif links.classes[link] in (NIC, RACK, CORE, ZONE):
                self.sim.emit(
                    LinkCrossed(links.names[link], flow.size_bytes, flow.start_ns, links.get_nominal_bytes_per_s(link))
                )

    def compute_distance(self, station: Station, other: Station) -> int:
        """Return the distance between two machines: 0 if identical, 1 within a rack, 2 between racks, 3 between zones."""
        if station.index == other.index:
            return 0
        if station.zone != other.zone:
            return 3
        return 1 if station.rack == other.rack else 2

    def reachable(self, source: Station, target: Station) -> bool:
        """Whether both machines are up and a message can currently get from ``source`` to ``target``."""
        return source.up and target.up and self.connected(source, target)

    def can_transfer(self, source: Station, target: Station) -> bool:
        """Whether a transfer between the two machines would advance now, rather than stall."""
        return self._all_connected((source, target))

    def connected(self, source: Station, target: Station) -> bool:
        """Whether the network has a path from ``source`` to ``target``, even if those machines are down."""
        if not self._partitions and not self.links.any_degraded:
            return True
        pair = (source.index, target.index)
        connected = self._connected.get(pair)
        if connected is None:
            connected = self._connected[pair] = self._find_way(*pair)
        return connected

    def _find_way(self, source: int, target: int) -> bool:
        if any(cuts(source, target) for cuts in self._partitions.values()):
            return False
        return all(self.links.is_up(link) for link in self.topology.route(source, target))

    def describe_obstacle(self, source: Station, target: Station) -> str:
        """Describe the partition or link that blocks messages from ``source`` to ``target``; empty if none."""
        for token, cuts in self._partitions.items():
            if cuts(source.index, target.index):
                return _partition_name(token)
        links = self.links
        faulty = [link for link in self.topology.route(source.index, target.index) if links.is_degraded(link)]
        return next(
            (f"{links.names[link]} is cut" for link in faulty if not links.is_up(link) or links.is_lossy(link)), ""
        )

    def impaired(self, source: Station, target: Station) -> bool:
        """Whether messages between the two machines may be lost, late or slow, in either direction.

        Always true for distinct machines while per-message fault injection is active.
        """
        if self.affects_messages and source is not target:
            return True
        if not self.links.any_degraded:
            return not self._both_ways(source, target)
        there = self.topology.route(source.index, target.index)
        back = self.topology.route(target.index, source.index)
        return any(self.links.is_degraded(link) for link in (*there, *back)) or not self._both_ways(source, target)

    def _both_ways(self, station: Station, other: Station) -> bool:
        return self.connected(station, other) and self.connected(other, station)

    def compute_message_latency_ns(self, source: Station, target: Station, size_bytes: int) -> int:
        """Latency of a message on an idle path, without jitter."""
        return self.messenger.compute_latency_ns(source, target, size_bytes)

    def get_zone_latency_ns(self, source: Station, target: Station) -> int:
        """The part of a message's latency that lies between zones; 0 within a zone."""
        if source.zone == target.zone:
            return 0
        zones = self.topology.zone_links
        return self.links.between_ns[zones[source.zone][0], zones[target.zone][1]]

    def sum_carried(self) -> dict[str, Carried]:
        """Return, per link class, the bytes carried so far and the flows' energy, without side effects."""
        self.messenger.flush_counters()
        carried = self._flows.sum_carried()
        totals = {link_class: carried.get(link_class, (0, 0)) for link_class in TRAFFIC_CLASSES}
        if self.topology.zone_links:
            zone_bytes, energy = carried.get(ZONE, (0, 0))
            # Each byte leaves one zone and enters another.
            totals[ZONE] = zone_bytes + 2 * self.elided_traffic.sum_bytes(), energy
        return totals

    def sum_traffic_bytes(self) -> dict[str, int]:
        """Bytes that flows, messages and disks have carried over each class of link so far; reading changes nothing."""
        return {link_class: carried for link_class, (carried, _) in self.sum_carried().items()}

    def link_rates(self) -> dict[int, float]:
        """Return the total rate of the bulk flows on each active link, in bytes per second."""
        return self._flows.link_rates()

    def link_busy_now_s(self) -> defaultdict[int, float]:
        """By link: the seconds that flows, also those in flight, and messages between switches have taken of it."""
        self.messenger.flush_counters()
        return self._flows.measure_busy_s()

    def observe_background(self, observer: Accounting) -> None:
        """Notify an observer of the start and the end of each transfer of the class ``background``."""
        self._flows.background = observer

    # For faults

    def set_link(
        self, name: str, *, up: bool = True, loss: float = 0.0, delay_ns: int = 0, capacity_factor: float = 1.0
    ) -> None:
        """Set the fault state of both directions of a link, such as ``r3/m12/nic`` or ``r3/uplink``.

        Raises :class:`NoSuchLink`.
        """
        self.messenger.flush_counters()
        for link in self._look_up(self.topology.pairs, "link", name):
            before = self.links.get_capacity_factor(link)
            self.links.set_state(link, up=up, factor=capacity_factor, loss=loss, delay_ns=delay_ns)
            if 0.0 < capacity_factor < 1.0 and self.topology.mark_contended(link):
                self.messenger.update_routes()
                self._flows.share(link)
            if before != capacity_factor:
                self.note_speed_change()
                # A link without capacity drops its messages at once.
                self.messenger.rescale(link, before / capacity_factor if capacity_factor else 0.0)
            self.sim.note_condition_start(f"{self.links.names[link]} is cut")
        self._notify()

    def set_switch(self, name: str, up: bool) -> None:
        """Take a switch such as ``r3/switch`` down or up, with all its links. Raises :class:`NoSuchLink`."""
        links = self._look_up(self.topology.switches, "switch", name)
        if up is (name not in self._switches_down):
            return
        if up:
            del self._switches_down[name]
        else:
            self._switches_down[name] = None
        for link in links:
            self.links.set_powered(link, up)
            self.sim.note_condition_start(f"{self.links.names[link]} is cut")
        self.sim.emit(SwitchRestored(name) if up else SwitchLost(name))
        self._notify()

    def partition(self, groups: Sequence[Sequence[Station]], *, one_way: bool = False, bystanders: bool = False) -> int:
        """Partition the network into ``groups``, and return a token for :meth:`heal`.

        Machines in no group form one more group. ``one_way``: only messages from a group to a later group are lost, as
        with a NIC whose transmitter is dead. ``bystanders``: machines in no group can still reach all others, as if over
        another network.
        """
        sides = {machine.index: side for side, group in enumerate(groups) for machine in group}

        def cuts(source: int, target: int) -> bool:
            here, there = sides.get(source, -1), sides.get(target, -1)
            if bystanders and (here < 0 or there < 0):
                return False
            return here != there and (not one_way or here < there)

        return self._cut(cuts)

    def restrict_reachability(self, sees: Mapping[Station, Sequence[Station]]) -> int:
        """Restrict which machines in ``sees`` can reach each other, and return a token for :meth:`heal`.

        Each key of ``sees`` can reach only those other keys that are listed for it.
        """
        seen = {station.index: {other.index for other in (station, *others)} for station, others in sees.items()}
        return self._cut(lambda source, target: source in seen and target in seen and target not in seen[source])

    def _cut(self, cuts: Callable[[int, int], bool]) -> int:
        token = self._next_token
        self._next_token += 1
        self._partitions[token] = cuts
        self.sim.note_condition_start(_partition_name(token))
        self._notify()
        return token

    def heal(self, token: int) -> None:
        """Undo a :meth:`partition` or :meth:`restrict_reachability`."""
        self._partitions.pop(token, None)
        self._notify()

    def set_clogged(self, name: str, clogged: bool) -> None:
        """Clog a link in both directions, holding all traffic without loss (True), or release the traffic (False)."""
        for link in self._look_up(self.topology.pairs, "link", name):
            self.links.set_clogged(link, clogged)
            self.sim.note_condition_start(f"{self.links.names[link]} is cut")
        self._notify()
        if not clogged:
            self.messenger.release()

    def clogged(self, station: Station, other: Station) -> bool:
        """Whether a clogged link is holding back messages between the two machines, in either direction."""
        if not self.links.any_clogged:
            return False
        route = self.topology.route
        here, there = station.index, other.index
        return self.links.is_clogged(route(here, there)) or self.links.is_clogged(route(there, here))

    def can_exchange(self, station: Station, other: Station) -> bool:
        """Whether the network carries messages in both directions between two machines, even if those are down."""
        return self.connected(station, other) and self.connected(other, station) and not self.clogged(station, other)

    def crosses(self, station: Station, other: Station, name: str) -> bool:
        """Whether the route between the two machines uses the link ``name``. Raises :class:`NoSuchLink`."""
        return not set(self.get_link_pair(name)).isdisjoint(self.topology.route(station.index, other.index))

    def get_link_pair(self, name: str) -> Sequence[int]:
        """Both directions of a link. Raises :class:`NoSuchLink`."""
        return tuple(self._look_up(self.topology.pairs, "link", name))

    @property
    def affects_messages(self) -> bool:
        """Whether per-message fault injection is active, so that the simulator may not skip any message."""
        return self.messenger.injector is not None and self.sim.now <= self._explicit_until_ns

    def install_injector(self, injector: MessageInjector, until_ns: float = math.inf) -> None:
        """Install the per-message fault injector; until ``until_ns``, the simulator skips no message."""
        self._explicit_until_ns = until_ns
        self.messenger.injector = injector
        self._check()

    def recheck(self) -> None:
        """Update each flow's path and blocked state after machines, switches or links went up or down."""
        self._flows.recheck(lambda stops: not self._all_connected(stops), self._find_current_path)

    def _find_current_path(self, flow: Flow) -> tuple[int, ...]:
        if not self.topology.has_choice:
            return flow.path
        way = self._find_route(flow.machines, flow.number)
        return (*way, *flow.path[len(way) :])

    def _find_route(self, stops: Sequence[Station], number: int) -> tuple[int, ...]:
        """Return the links along the route through ``stops`` for the flow with this ``number``."""
        way: tuple[int, ...] = ()
        for station, other in pairwise(stops):
            way += self.topology.route(station.index, other.index, number)
        return way

    def _all_connected(self, stops: Sequence[Station]) -> bool:
        for stop in stops:
            if not stop.up:
                return False
        if not self._partitions and not self.links.any_degraded:
            return True
        return all(self._moves(station, other) for station, other in pairwise(stops))

    def _moves(self, station: Station, other: Station) -> bool:
        return self._both_ways(station, other) and not self.clogged(station, other)

    def _notify(self) -> None:
        self._check()
        self._changed()

    def _check(self) -> None:
        self._connected.clear()
        self.changes += 1
        self.is_fault_free = not self._partitions and not self.links.any_degraded

    def _look_up(self, table: dict[str, list[int]], what: str, name: str) -> list[int]:
        found = table.get(name)
        if found is None:
            raise NoSuchLink(f"no {what} is called {name!r} (for example {next(iter(table))})")
        return found


def _partition_name(token: int) -> str:
    return f"network partition {token}"

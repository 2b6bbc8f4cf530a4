"""Measures what crosses each disk and link of a run, from the endpoints of its messages, flows and disk requests.

It reads neither the links' counters nor the topology's routes, so it also sees bytes that a model forgets to charge.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from itertools import pairwise
from typing import Any
from unittest.mock import patch

from feitian_sim.hardware import ClusterConfig, Disk, Flow, Machine, Network
from feitian_sim.hardware.network.messages import Messenger

#: The type of a resource, and its name.
Resource = tuple[str, str]
#: The resources that a transfer occupies, each with its capacity in bytes per second.
Route = list[tuple[Resource, float]]


def route_between(cluster: ClusterConfig, source: Machine, target: Machine) -> Route:
    """Return the NICs, uplinks, core and zone links that lie between two machines. Fat-tree links are left out."""
    route: Route = []
    network, is_far = cluster.network, source.rack != target.rack and cluster.network.kind == "tree"
    for machine, direction in ((source, "out"), (target, "in")) if source is not target else ():
        is_client = machine.rack == cluster.racks
        nic_bps = cluster.client_nic_bps if is_client else machine.config.nic
        route.append((("NIC", f"{machine.name} {direction}"), nic_bps / 8))
        if is_far and (
            uplink_bps := cluster.client_config.uplink if is_client else rack_uplink_bps(cluster, machine.rack)
        ):
            route.append((("uplink", f"{machine.rack_name} {direction}"), uplink_bps / 8))
        if source.zone != target.zone and cluster.zones and cluster.zones.bandwidth:
            route.append((("zone link", f"z{machine.zone} {direction}"), cluster.zones.bandwidth / 8))
    if is_far and network.kind == "tree" and network.core:
        route.append((("core", ""), network.core / 8))
    return route


def rack_uplink_bps(cluster: ClusterConfig, rack: int) -> float:
    """Return the bandwidth of a rack of servers in a tree network, in bits per second."""
    nics_bps = sum(kind.machine.nic for kind in list(cluster.inventory.list_kinds_by_rack())[rack])
    assert cluster.network.kind == "tree"
    return cluster.network.uplink or nics_bps / cluster.network.oversubscription


def _route_of_disk(disk: Disk, direction: str) -> Route:
    name = disk.name if disk.config.half_duplex else f"{disk.name} {direction}"
    return [(("disk", name), getattr(disk.config, f"{direction}_bandwidth") / 8)]


class Meter:
    """The seconds of each resource's capacity that were used, by the intervals within which the bytes must have moved."""

    def __init__(self, cluster: ClusterConfig) -> None:
        self._cluster = cluster
        self._routes: dict[tuple[int, int], Route] = {}
        self._flows: dict[Flow, tuple[Route, int]] = {}
        self._unsynced: defaultdict[Disk, list[tuple[int, int]]] = defaultdict(list)
        #: The boundaries of the intervals.
        self.edges_s = [0.0]
        #: By resource, and by the first and the last interval.
        self.used_s: defaultdict[Resource, defaultdict[tuple[int, int], float]] = defaultdict(lambda: defaultdict(float))

    def end_interval(self, now_s: float) -> None:
        """Book the progress of the flows, and start the next interval."""
        for flow in list(self._flows):
            if flow.active:
                self._advance(flow, flow.carried_bytes)
            else:
                del self._flows[flow]
        self.edges_s.append(now_s)

    @property
    def _interval(self) -> int:
        return len(self.edges_s) - 1

    def _book(self, route: Route, size_bytes: int, first: int) -> None:
        for resource, bytes_per_s in route:
            self.used_s[resource][first, self._interval] += size_bytes / bytes_per_s

    def _advance(self, flow: Flow, carried_bytes: int) -> None:
        if flow in self._flows:
            route, booked_bytes = self._flows[flow]
            self._book(route, max(0, carried_bytes - booked_bytes), self._interval)
            self._flows[flow] = route, max(carried_bytes, booked_bytes)

    def _route(self, source: Machine, target: Machine) -> Route:
        pair = source.index, target.index
        if pair not in self._routes:
            self._routes[pair] = route_between(self._cluster, source, target)
        return self._routes[pair]

    def _booking(self, route: Route, parts: list[tuple[int, int]], callback: Callable[..., Any]) -> Callable[..., Any]:
        """Wrap ``callback`` so that it books ``parts``: pairs of bytes and the interval in which they were issued."""

        def book(*arguments: Any) -> Any:
            while parts:
                self._book(route, *parts.pop())
            return callback(*arguments)

        return book

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Wrap the hardware's entry points. Build and run the platform inside."""
        carry, transfer, read, write, sync = Messenger.carry, Network.transfer, Disk.read, Disk.write, Disk.sync

        def metered_carry(
            messenger: Messenger,
            source: Machine,
            target: Machine,
            size_bytes: int,
            lead_ns: int,
            take_ns: int,
            tail_ns: int,
            deliver: Any,
            *rest: Any,
            **options: Any,
        ) -> None:
            deliver = self._booking(self._route(source, target), [(size_bytes, self._interval)], deliver)
            carry(messenger, source, target, size_bytes, lead_ns, take_ns, tail_ns, deliver, *rest, **options)

        def metered_transfer(
            network: Network, source: Machine, target: Machine, size_bytes: int, *, on_done: Any, **options: Any
        ) -> Flow:
            route = [link for hop in pairwise((source, *options.get("via", ()), target)) for link in self._route(*hop)]
            disks = [
                link
                for direction in ("read", "write")
                for number in options.get(f"disks_{direction}", ())
                if (disk := network.disks.get(number)) and not (direction == "write" and disk.config.nonvolatile_cache)
                for link in _route_of_disk(disk, direction)
            ]
            if size_bytes <= network.disk_piece_bytes:
                # One request of the disk, which may be served before its bytes cross the network.
                on_done, disks = self._booking(disks, [(size_bytes, self._interval)], on_done), []

            def finish(flow: Flow) -> None:
                self._advance(flow, size_bytes)
                on_done(flow)

            flow = transfer(network, source, target, size_bytes, on_done=finish, **options)
            self._flows[flow] = route + disks, 0
            return flow

        def metered_read(disk: Disk, size_bytes: int, owner: Any, callback: Any, *rest: Any, **options: Any) -> None:
            callback = self._booking(_route_of_disk(disk, "read"), [(size_bytes, self._interval)], callback)
            read(disk, size_bytes, owner, callback, *rest, **options)

        def metered_write(disk: Disk, size_bytes: int, *rest: Any) -> None:
            if not disk.config.nonvolatile_cache:
                self._unsynced[disk].append((size_bytes, self._interval))
            write(disk, size_bytes, *rest)

        def metered_sync(disk: Disk, owner: Any, callback: Any, *rest: Any, **options: Any) -> object:
            callback = self._booking(_route_of_disk(disk, "write"), self._unsynced.pop(disk, []), callback)
            return sync(disk, owner, callback, *rest, **options)

        with ExitStack() as stack:
            stack.enter_context(patch.object(Messenger, "carry", metered_carry))
            stack.enter_context(patch.object(Network, "transfer", metered_transfer))
            stack.enter_context(patch.multiple(Disk, read=metered_read, write=metered_write, sync=metered_sync))
            yield

"""Topology: the links between machines, in a tree or a fat tree.

Routes are sequences of directed links. In a fat tree the path is chosen by a hash of the two machines and the flow's
number (ECMP), which is the same in every run, among the paths whose links are up. Routing converges at once (milliseconds
in a real fabric, far below application timeouts), and the other flows keep their path.

A path between zones also crosses the uplink of each of the two zones. The client machines share a switch, but each is
attached in its own zone.
"""

from collections import defaultdict
from collections.abc import Sequence
from hashlib import blake2b
from itertools import permutations
from typing import Protocol

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.network.config import FatTreeNetwork, TreeNetwork
from feitian_sim.hardware.network.links import Links
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.units import convert_to_bytes_per_s

NIC, RACK, CORE, ZONE = "nic", "rack", "core", "zone"


class Station(Protocol):
    """A machine as the network sees it."""

    @property
    def name(self) -> str:
        """The machine's name."""

    @property
    def index(self) -> int:
        """The machine's index among all machines."""

    @property
    def rack(self) -> int:
        """Index of its rack; clients come last."""

    @property
    def rack_name(self) -> str:
        """Name of its rack."""

    @property
    def zone(self) -> int:
        """Index of its zone; 0 without zones."""

    @property
    def up(self) -> bool:
        """Whether the machine is up."""


class Topology:
    """The links of a cluster and the paths over them."""

    def __init__(self, config: ClusterConfig, machines: Sequence[Station], links: Links) -> None:
        self._links = links
        #: Links of each switch, by the switch's name.
        self.switches: dict[str, list[int]] = {}
        #: Both directions of each link that faults can name: ``r3/m12/nic``, ``r3/uplink``.
        self.pairs: dict[str, list[int]] = {}
        self._racks = [machine.rack for machine in machines]
        self._rack_names = list(dict.fromkeys(machine.rack_name for machine in machines))
        self._nic_up: list[int] = []
        self._nic_down: list[int] = []
        by_rack = [[kind.machine.nic for kind in kinds] for kinds in config.inventory.list_kinds_by_rack()]
        nics_bps = [nic for nics in by_rack for nic in nics]
        #: Total NIC bandwidth of each rack of servers, bits per second.
        self.rack_nics_bps = [sum(nics) for nics in by_rack]
        for machine in machines:
            client = machine.rack == config.racks
            rate = convert_to_bytes_per_s(config.client_nic_bps if client else nics_bps[machine.index])
            switch = f"{machine.rack_name}/switch"
            up, down = self._join(f"{machine.name}/nic", machine.name, switch, rate, NIC)
            if config.sharing is not None:
                links.piece_bytes[up] = links.piece_bytes[down] = config.sharing.nic_quantum
            self._nic_up.append(up)
            self._nic_down.append(down)
        network = config.network
        self._fabric: _Tree | _FatTree = (
            _Tree(self, config, network) if isinstance(network, TreeNetwork) else _FatTree(self, config, network)
        )
        self._zones = [machine.zone for machine in machines]
        self._rack_zones = config.rack_zones
        #: The links out of and into each zone; empty without zones.
        self.zone_links = self._join_zones(config)
        self._piece_bytes = config.sharing.nic_quantum if config.sharing else 0
        non_blocking = self._find_non_blocking()
        for link in range(len(links.names)):
            if link not in non_blocking:
                self.mark_contended(link)

    def mark_contended(self, link: int) -> bool:
        """Make messages queue on a link between switches from now on; return whether that is a change."""
        if self._links.classes[link] == NIC or link in self._links.contended:
            return False
        self._links.contended[link] = None
        self._links.piece_bytes[link] = self._piece_bytes
        return True

    def _find_non_blocking(self) -> set[int]:
        """Return the uplinks of racks and zones that are as fast as all NICs behind them together."""
        nominal = self._links.get_nominal_bytes_per_s
        offered: defaultdict[int, float] = defaultdict(float)
        for rack, zone, nic in zip(self._racks, self._zones, self._nic_up, strict=True):
            uplinks = self.pairs[f"{self._rack_names[rack]}/uplink"]
            for link in (*uplinks, *(self.zone_links[zone] if self.zone_links else ())):
                offered[link] += nominal(nic)
        return {link for link, rate in offered.items() if rate <= nominal(link)}

    def _join_zones(self, config: ClusterConfig) -> list[tuple[int, int]]:
        if config.zones is None:
            return []
        names, links = config.zone_names, self._links
        rates = [0.0] * len(names)
        for zone, nic in zip(self._zones, self._nic_up, strict=True):
            rates[zone] += links.get_nominal_bytes_per_s(nic)
        if config.zones.bandwidth is not None:
            rates = [convert_to_bytes_per_s(config.zones.bandwidth)] * len(names)
        joined = [self._join(f"{name}/uplink", name, "core", rate, ZONE) for name, rate in zip(names, rates, strict=True)]
        stated = {frozenset(pair.between): pair.latency for pair in config.zones.pairs}
        for (first, (up, _)), (last, (_, down)) in permutations(zip(names, joined, strict=True), 2):
            links.between_ns[up, down] = stated.get(frozenset((first, last)), config.zones.latency)
        return joined

    def _insert_zone_links(self, way: tuple[int, ...], first: int, last: int) -> tuple[int, ...]:
        """Insert the links from zone ``first`` to zone ``last`` in the middle of ``way``."""
        if first == last:
            return way
        middle = len(way) // 2
        return (*way[:middle], self.zone_links[first][0], self.zone_links[last][1], *way[middle:])

    @property
    def has_choice(self) -> bool:
        """Whether there is more than one path between some machines."""
        return isinstance(self._fabric, _FatTree)

    def route(self, source: int, target: int, flow: int = 0) -> tuple[int, ...]:
        """Links from one machine to another, around failed links if there is another path; none within a machine."""
        if source == target:
            return ()
        first, last = self._racks[source], self._racks[target]
        between = () if first == last else self._fabric.route_between(first, last, source, target, flow)
        if self.zone_links:
            between = self._insert_zone_links(between, self._zones[source], self._zones[target])
        return (self._nic_up[source], *between, self._nic_down[target])

    def route_between_racks(self, first: int, last: int, flow: int = 0) -> tuple[int, ...]:
        """Return the links between two racks' switches for an aggregate transfer; empty within a rack."""
        way = () if first == last else self._fabric.route_between(first, last, -1 - first, -1 - last, flow)
        return self._insert_zone_links(way, self._rack_zones[first], self._rack_zones[last]) if self.zone_links else way

    def _join(
        self, name: str, lower: str, other: str, rate: float, link_class: str, pair: str | None = None
    ) -> tuple[int, int]:
        """Add the up and down links between ``lower`` and ``other``; faults address both by the name ``pair``."""
        up = self._links.add(f"{name}/up", rate, link_class)
        down = self._links.add(f"{name}/down", rate, link_class)
        self.pairs.setdefault(pair or name, []).extend((up, down))
        for end in (lower, other):
            if end.endswith("/switch"):
                self.switches.setdefault(end, []).extend((up, down))
        return up, down


def _compute_uplink_rate(topology: Topology, config: ClusterConfig, network: TreeNetwork, rack: int) -> float:
    clients = config.client_config
    if rack == config.racks:
        return convert_to_bytes_per_s(clients.uplink or config.client_nic_bps * clients.machines)
    if network.uplink is not None:
        return convert_to_bytes_per_s(network.uplink)
    return convert_to_bytes_per_s(topology.rack_nics_bps[rack]) / network.oversubscription


class _Tree:
    """Tree topology: every rack's switch is connected to one core switch."""

    def __init__(self, topology: Topology, config: ClusterConfig, network: TreeNetwork) -> None:
        self._up: list[int] = []
        self._down: list[int] = []
        for rack, name in enumerate(topology._rack_names):
            rate = _compute_uplink_rate(topology, config, network, rack)
            up, down = topology._join(f"{name}/uplink", f"{name}/switch", "core/switch", rate, RACK)
            self._up.append(up)
            self._down.append(down)
        self._core: tuple[int, ...] = ()
        if network.core is not None:
            core = topology._links.add("core", convert_to_bytes_per_s(network.core), CORE)
            topology.pairs["core"] = [core]
            topology.switches["core/switch"].append(core)
            self._core = (core,)

    def route_between(self, first: int, last: int, source: int, target: int, flow: int) -> tuple[int, ...]:
        """Links from one rack's switch to another's."""
        return (self._up[first], *self._core, self._down[last])


class _FatTree:
    """Fat tree: pods of edge and aggregation switches below core switches; clients connect to every core."""

    def __init__(self, topology: Topology, config: ClusterConfig, network: FatTreeNetwork) -> None:
        half = _compute_half_ports(config, network)
        rate = convert_to_bytes_per_s(network.link or config.fastest_nic_bps)
        self._links = topology._links
        self._half = half
        self._clients = config.racks
        self._edge: dict[tuple[int, int], tuple[int, int]] = {}
        self._agg: dict[tuple[int, int], tuple[int, int]] = {}
        self._client: list[tuple[int, int]] = []
        for rack in range(config.racks):
            name, pod = topology._rack_names[rack], rack // half
            for agg in range(half):
                ends = f"{name}/switch", f"pod{pod}-agg{agg}/switch"
                self._edge[rack, agg] = topology._join(f"{name}/uplink{agg}", *ends, rate, RACK, f"{name}/uplink")
        for pod in range(-(-config.racks // half)):
            for core in range(half * half):
                ends = f"pod{pod}-agg{core // half}/switch", f"core{core}/switch"
                self._agg[pod, core] = topology._join(f"pod{pod}/core{core}", *ends, rate, CORE)
        shared = _compute_uplink_rate(topology, config, TreeNetwork(), config.racks) / (half * half)
        client = topology._rack_names[-1]
        for core in range(half * half):
            ends = f"{client}/switch", f"core{core}/switch"
            self._client.append(topology._join(f"{client}/uplink{core}", *ends, shared, RACK, f"{client}/uplink"))

    def route_between(self, first: int, last: int, source: int, target: int, flow: int) -> tuple[int, ...]:
        """Links from one rack's switch to another's, by equal-cost multipath."""
        chance = int.from_bytes(blake2b(f"{source}:{target}:{flow}".encode(), digest_size=8).digest(), "big")
        cores = self._half * self._half
        chosen = self._route_through_core(first, last, chance % cores)
        if not self._links.any_degraded or self._is_up(chosen):
            return chosen
        others = [self._route_through_core(first, last, core) for core in range(cores)]
        living = [way for way in others if self._is_up(way)]
        return living[chance // cores % len(living)] if living else chosen

    def _is_up(self, way: tuple[int, ...]) -> bool:
        return all(self._links.is_up(link) for link in way)

    def _route_through_core(self, first: int, last: int, core: int) -> tuple[int, ...]:
        agg = core // self._half
        if self._clients not in (first, last) and first // self._half == last // self._half:
            return self._edge[first, agg][0], self._edge[last, agg][1]
        up = self._list_links_to_core(first, agg, core, 0)
        return (*up, *reversed(self._list_links_to_core(last, agg, core, 1)))

    def _list_links_to_core(self, rack: int, agg: int, core: int, direction: int) -> tuple[int, ...]:
        if rack == self._clients:
            return (self._client[core][direction],)
        return self._edge[rack, agg][direction], self._agg[rack // self._half, core][direction]


def _compute_half_ports(config: ClusterConfig, network: FatTreeNetwork) -> int:
    """Return half the port count of a switch: as configured, or the smallest that fits all racks and machines.

    Raises :class:`ScenarioError` if the configured count is too small.
    """
    half = 1
    # k pods of k/2 racks, with k/2 machines each.
    while 2 * half * half < config.racks or half < config.max_rack_size:
        half += 1
    if network.k is None:
        return half
    if network.k < 2 * half:
        raise ScenarioError(
            f"cluster.network.k: a fat tree with k: {network.k} holds {pluralize(network.k**2 // 2, 'rack')} of "
            f"{pluralize(network.k // 2, 'machine')}"
            f", but there are {config.racks} of {config.max_rack_size}: write k: {2 * half} or leave it out"
        )
    return network.k // 2

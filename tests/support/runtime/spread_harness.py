"""A data centre in which all machines want one package that one machine has."""

from math import ceil, floor, log2
from typing import Any

from feitian_sim.hardware import ClusterConfig, DataCenter, Machine
from feitian_sim.kernel import SECOND, Fact, Simulation, fact
from feitian_sim.kernel.units import convert_to_bytes_per_s
from feitian_sim.kuafu import Kuafu, Need
from feitian_sim.runtime.packages.cache import PackageCache
from feitian_sim.runtime.packages.config import OneSourceSpreadConfig, UnpackConfig
from feitian_sim.runtime.packages.machine_source import MachineSource, PackageFiles
from feitian_sim.runtime.packages.settings import CacheSettings, PackageFacts, count_full_speed_imports
from feitian_sim.runtime.server_process import ServerProcess
from tests.support.fake_guard import PlainGuard

NEED = Need("call", "test://nodes")
SOURCE_PORT, NODE_PORT = 7001, 7002
PACKAGE = "release"


@fact("test.package_fetched")
class Fetched(Fact):
    machine: str
    package: str
    size_bytes: int
    peers_bytes: int
    took_ns: int


@fact("test.piece_stored", canonical=False, detail=True)
class Stored(Fact):
    machine: str
    disk: str
    package: str
    piece: int


@fact("test.package_unpacked", canonical=False, detail=True)
class Unpacked(Fact):
    machine: str
    disk: str
    package: str
    pieces: int


@fact("test.piece_handed_on", canonical=False, detail=True)
class HandedOn(Fact):
    machine: str
    package: str
    piece: int


class Node:
    """A process on a machine that fetches the package when it starts; ``answers``: what it received."""

    def __init__(self, harness: Harness, machine: Machine) -> None:
        self.cache = PackageCache(harness.datacenter, machine, harness.settings)
        self.process = ServerProcess(harness.kuafu, harness.guard, machine, "test.node", NODE_PORT)
        self.process.on_start.append(self._start)
        self.answers: list[str] = []
        self._harness = harness

    def _start(self) -> None:
        endpoint = self.process.endpoint
        self.cache.serve(endpoint, MachineSource(endpoint, self._harness.source.address, self._harness.settings.call_ns))
        self.cache.fetch(PACKAGE, self.answers.append)


class Harness:
    """One source and so many nodes with disks that are faster than any network NIC."""

    def __init__(
        self,
        nodes: int,
        *,
        size_bytes: int = 400 * 10**6,
        nic: str = "1Gbit/s",
        per_rack: int = 40,
        oversubscription: float = 1.0,
        spares_uplinks: bool = True,
        **spread: Any,
    ) -> None:
        self.sim = Simulation(seed=1)
        self.size_bytes = size_bytes
        self.nodes_count = nodes
        disk = {"read_bandwidth": "1000GB/s", "write_bandwidth": "1000GB/s", "half_duplex": False}
        per_rack = min(per_rack, nodes + 1)
        config = ClusterConfig(
            racks=ceil((nodes + 1) / per_rack),
            machines_per_rack=per_rack,
            machine={"cores": 8, "memory": "32GB", "disks": 1, "disk": disk, "nic": nic},
            network={"kind": "tree", "oversubscription": oversubscription},
        )
        self.datacenter = DataCenter(self.sim, config)
        self.guard = PlainGuard(keep=False)
        self.kuafu = Kuafu(self.sim, self.datacenter, self.guard)
        self.settings = CacheSettings(
            spread=OneSourceSpreadConfig(**spread),
            unpack=UnpackConfig(ratio=0),
            address_of=lambda machine: f"tcp://{machine}:{NODE_PORT}",
            need=NEED,
            facts=PackageFacts(fetched=Fetched, stored=Stored, unpacked=Unpacked, handed_on=HandedOn),
            call_ns=5 * SECOND,
            retry_ns=SECOND,
            timeout_ns=30 * SECOND,
            missing_ns=10 * SECOND,
            margin_ns=SECOND,
            imports=count_full_speed_imports(config) if spares_uplinks else None,
        )
        self.arrived: list[Fetched] = []
        self.sim.facts.subscribe(Fetched, lambda _, item: self.arrived.append(item))
        first, *others = self.datacenter.machines
        self.files = PackageFiles(self.datacenter, first)
        self.files.put(PACKAGE, size_bytes)
        self.source = ServerProcess(self.kuafu, self.guard, first, "test.source", SOURCE_PORT)
        self.source.on_start.append(lambda: self.files.serve(self.source.endpoint, NEED))
        self.source.daemon.start()
        self.nodes = [Node(self, machine) for machine in others[:nodes]]
        self._nic_bytes_per_s = convert_to_bytes_per_s(config.machine.nic)

    def start(self) -> None:
        """All nodes start, and want the package."""
        for node in self.nodes:
            node.process.daemon.start()

    def run(self, seconds: float) -> None:
        """Let time pass."""
        self.sim.run_until(self.sim.now + int(seconds * SECOND))

    @property
    def sending_s(self) -> float:
        """The time in which one machine sends the package once."""
        return self.size_bytes / self._nic_bytes_per_s

    @property
    def bound_s(self) -> float:
        """No algorithm is faster: Mundinger, Weber and Weiss, Journal of Scheduling 11 (2008)."""
        pieces = self.settings.count_pieces(self.size_bytes)
        return (1 + floor(log2(self.nodes_count)) / pieces) * self.sending_s

    def spread_s(self) -> float:
        """The time until all nodes have the package."""
        self.start()
        while len(self.arrived) < self.nodes_count:
            self.run(self.sending_s)
        return max(item.took_ns for item in self.arrived) / SECOND

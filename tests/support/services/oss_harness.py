"""Servers of OSS on a small Pangu cell, with tables that are kept in a dict."""

from collections.abc import Callable
from typing import Any

from feitian_sim.kernel import SimulatedError
from feitian_sim.kuafu import Endpoint
from feitian_sim.services.oss.client import ObjectClient
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.index import TABLES
from feitian_sim.services.oss.preload import PreloadedObjects
from feitian_sim.services.oss.server import OssServer
from feitian_sim.services.oss.space_use import SpaceUse
from feitian_sim.services.ots.config import OtsClientConfig
from tests.support.pangu.cell_harness import CellHarness
from tests.support.services.fake_tables import FakePartitions, table_client

GIB = 1 << 30


class OssHarness(CellHarness):
    """Two servers, on machines of different racks, and clients on the others."""

    def __init__(self, *, servers: int = 2, pangu: dict[str, Any] | None = None, **oss: Any) -> None:
        super().__init__(disk="ssd-1tb", **(pangu or {}))
        self.partitions = FakePartitions(self.sim)
        self.oss = OssConfig.model_validate({"servers": servers, **oss})
        tables = table_client(self.sim, self.partitions, "setup")
        self.do(*(tables.create_table(name, key) for name, key in TABLES.items()))
        self.use = SpaceUse(self.sim, PreloadedObjects(self.oss))
        places = [(number, self.machines.machine(f"r{number}/m0")) for number in range(1, servers + 1)]
        self.servers = [
            OssServer(self.sim, self.kuafu, self.guard, machine, number, self, self.oss, self.use)
            for number, machine in places
        ]
        for server in self.servers:
            server.daemon.start()
        self._clients = 0

    # Where the servers get their clients

    table_timeout_ns = OtsClientConfig().deadline

    def create_table_client(self, endpoint: Endpoint) -> Any:
        return table_client(self.sim, self.partitions, endpoint.identity)

    def create_pangu_client(self, endpoint: Endpoint, name: str, _: Any) -> Any:
        return self.cell.client_of(endpoint.owner, endpoint.machine, name)

    def objects(self, machine: str = "r4/m1", name: str = "") -> ObjectClient:
        """A client on a machine."""
        self._clients += 1
        name = name or f"client-{self._clients}"
        owner, at = self.sim.owner(name), self.machines.machine(machine)
        endpoint = self.kuafu.open_endpoint(owner, at, 50_000 + self._clients, self.guard.issue_for_user(name))
        return ObjectClient(endpoint, Servers(self), self.oss.client, name=name, balance="round-robin")

    # What is there

    def rows(self, table: str) -> int:
        """Rows of a table."""
        client = table_client(self.sim, self.partitions, f"look-{self.sim.now}")
        return len(self.do(client.scan(table, (), ()))[0])

    def files(self) -> list[str]:
        """The files of OSS in Pangu."""
        return [
            path
            for _, files in self.core.context.state.namespace.list_directories()
            for path, _ in files
            if path[:5] == "/oss/"
        ]


class Servers:
    """Knows the servers."""

    cell = "cell"

    def __init__(self, harness: OssHarness) -> None:
        self._harness = harness

    def follow(self, _: str, reported: Callable[[tuple[str, ...]], object], owner: object = None) -> None:
        reported(tuple(server.process.address for server in self._harness.servers))


def code_of(steps: Any) -> Any:
    """The code with which an operation fails, or its result."""
    try:
        return (yield from steps)
    except SimulatedError as error:
        return getattr(error, "code", str(error))

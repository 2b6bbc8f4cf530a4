"""Chain replication with a fixed chain (van Renesse and Schneider, OSDI 2004): write at the head, read at the tail."""

from dataclasses import dataclass

from feitian_sim import Server, handles
from feitian_sim.kernel.measures.plugin_metrics import record_metric
from feitian_sim.workloads.custom import CustomLoad

KEYS = 3


@dataclass
class Put:
    """Write a version of a key. The message also stands for 4 KiB of data."""

    key: int
    version: int
    wire_bytes = 4096


@dataclass
class Get:
    """Read a key."""

    key: int


@dataclass
class Value:
    """The reply to a Put or a Get."""

    version: int


class ChainNode(Server):
    """One server of the chain. Its settings are `successor` and `syncs`."""

    def start(self):
        """Recover the versions from the log."""
        self.versions = {}
        records = yield self.read_log()
        for put in records:
            self.apply(put)

    def apply(self, put):
        """Keep the newest version of the key."""
        self.versions[put.key] = max(put.version, self.versions.get(put.key, 0))

    @handles(Put)
    def put(self, put):
        """Store the write, and reply once all later servers have stored it."""
        yield self.append(put)
        if self.syncs:
            yield self.sync()
        self.apply(put)
        if self.successor:
            yield self.call(self.successor, put)
        return Value(put.version)

    @handles(Get)
    def get(self, get):
        """Reply from memory."""
        return Value(self.versions.get(get.key, 0))


class Chain(CustomLoad):
    """Starts the chain, and sends it reads and writes in turn."""

    syncs: bool = True

    def setup(self, context):
        """Start one server on each machine, and create the client."""
        machines = context.datacenter.machines
        chain = [context.server_address(machine, "plugin.node") for machine in machines]
        for machine, successor in zip(machines, [*chain[1:], None], strict=True):
            context.start_server(ChainNode, machine, "plugin.node", successor=successor, syncs=self.syncs)
        self._head = chain[0]
        self._tail = chain[-1]
        self._client = context.create_client(self.name)
        self._acknowledged = {}

    def request(self, number):
        """Write a key, or read one and check that no acknowledged write is lost."""
        key = number % KEYS
        if number % 2:
            yield self._client.call(self._head, Put(key, number))
            self._acknowledged[key] = max(number, self._acknowledged.get(key, 0))
            record_metric("writes_count")
        else:
            expected = self._acknowledged.get(key, 0)
            value = yield self._client.call(self._tail, Get(key))
            assert value.version >= expected, f"key {key}: read version {value.version} after {expected} was acknowledged"

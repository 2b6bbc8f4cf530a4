"""Wiring of OSS: places its servers in different racks, and creates clients that find them in Nuwa."""

from collections import Counter
from collections.abc import Generator
from typing import Any

from feitian_sim.hardware import Machine, TrafficClass
from feitian_sim.kernel import ScenarioError
from feitian_sim.kuafu import Credential, Endpoint
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.named_servers import NamedServers
from feitian_sim.services.common.startup import Latch
from feitian_sim.services.oss.client import SERVICE, ObjectClient
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.facts import BucketPreloaded, ErrorsCounted, Operation
from feitian_sim.services.oss.index import TABLES
from feitian_sim.services.oss.preload import PreloadedObjects
from feitian_sim.services.oss.server import ROLE, OssServer
from feitian_sim.services.oss.space_use import SpaceUse
from feitian_sim.services.ots.client import TableClient
from feitian_sim.services.ots.errors import OtsError
from feitian_sim.services.ots.wiring import OtsCell, ensure_table

_FIRST_CLIENT_PORT = 40_000


class OssCell:
    """The OSS deployment of a simulated cluster: builds the servers and creates clients."""

    def __init__(self, context: CellContext, config: OssConfig, preloaded: PreloadedObjects | None = None) -> None:
        self._sim = sim = context.sim
        self._kuafu, self._identities = context.kuafu, context.identities
        self._setup_machine = context.datacenter.setup_machine
        self.config = config
        self._pangu, self._ots = context.cell(PanguCell), context.cell(OtsCell)
        #: See :class:`~.server.Stores`.
        self.table_timeout_ns = self._ots.config.client.deadline
        if config.space.collect_after <= self.table_timeout_ns:
            raise ScenarioError(
                "oss.space.collect_after must be above ots.client.deadline: a write to the index needs that time"
            )
        self._names = NamedServers(context.cell(NuwaCell), SERVICE, config.session)
        #: The buckets and objects that exist at time 0.
        self.preloaded = preloaded or PreloadedObjects(config)
        for bucket in self.preloaded.buckets:
            sim.emit(BucketPreloaded(bucket.name, len(bucket.sizes_bytes), int(bucket.sizes_bytes.sum())))
        self.use = SpaceUse(sim, self.preloaded)
        self.servers = context.servers(ROLE, self._build_server)
        self._clients = 0
        self._errors: Counter[tuple[str, str]] = Counter()
        sim.facts.subscribe(Operation, self._count_error)
        sim.final_probes.append(self._emit_errors)
        self._ready = Latch()
        #: Calls its callback as soon as OSS is ready to serve, that is, once its OTS tables exist.
        self.when_ready = self._ready.call_when_open
        self._ots.when_ready(lambda: sim.process(self._create_tables()))

    def _build_server(self, machine: Machine, number: int) -> OssServer:
        server = OssServer(
            sim=self._sim,
            kuafu=self._kuafu,
            identities=self._identities,
            machine=machine,
            number=number,
            stores=self,
            config=self.config,
            use=self.use,
        )
        self._names.add(server.process)
        return server

    # What the servers use

    def create_table_client(self, endpoint: Endpoint) -> TableClient:
        """See :class:`~.server.Stores`."""
        return self._ots.client(endpoint, internal=True)

    def create_pangu_client(self, endpoint: Endpoint, name: str, traffic_class: TrafficClass) -> PanguClient:
        """See :class:`~.server.Stores`."""
        return self._pangu.client_of(endpoint.owner, endpoint.machine, name, traffic_class)

    # Clients

    def client(self, machine: Machine, name: str, load: str = "", credential: Credential | None = None) -> ObjectClient:
        """Create a client process on a machine.

        ``load``: the workload that its operations are attributed to. ``credential``: defaults to that of the user
        ``name``.
        """
        self._clients += 1
        owner, port = self._sim.owner(f"oss.client.{name}"), _FIRST_CLIENT_PORT + self._clients
        endpoint = self._kuafu.open_endpoint(owner, machine, port, credential or self._identities.issue_for_user(name))
        return ObjectClient(endpoint, self._names.prepare_resolver(machine), self.config.client, name=name, load=load)

    def _create_tables(self) -> Generator[Any, Any]:
        machine = self._setup_machine
        owner = self._sim.owner("oss.setup")
        endpoint = self._kuafu.open_endpoint(owner, machine, _FIRST_CLIENT_PORT, self._identities.issue_for_user("oss"))
        tables = self._ots.client(endpoint, internal=True)
        for name, key in TABLES.items():
            try:
                yield from ensure_table(self._sim, tables, name, key)
                yield from self._ots.await_partitions(tables, name)
            except OtsError as error:
                raise ScenarioError(f"oss: its table {name} cannot be created: {error}") from None
        self._ready.open()

    # Errors

    def _count_error(self, _: int, operation: Operation) -> None:
        if operation.error:
            self._errors[operation.op, operation.error] += 1

    def _emit_errors(self) -> None:
        for (op, error), operations in sorted(self._errors.items()):
            self._sim.emit(ErrorsCounted(op, error, operations))

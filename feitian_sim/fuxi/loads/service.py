"""Open- or closed-loop load on a Fuxi service. Each request is for one key, retried until its owner answers.

Requests are spread over client processes; each caches the partition table and reloads it when it is stale. For speed,
requests use callbacks instead of SimPy processes, and each emits one fact when it ends.
"""

from functools import partial

from feitian_sim.fuxi.facts import AppSubmitted
from feitian_sim.fuxi.loads.facts import KeyAnswered, ServiceAccount, ServicePlaces, ServiceRequest
from feitian_sim.fuxi.loads.service_config import FuxiServiceLoad
from feitian_sim.fuxi.messages import Submitted
from feitian_sim.fuxi.service.client import ServiceClient
from feitian_sim.fuxi.service.messages import Answered
from feitian_sim.fuxi.service.table import encode_integer_key
from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.popularity import Chooser


class FuxiService:
    """A load generator that submits a service to Fuxi and sends client requests to it."""

    def __init__(self, config: FuxiServiceLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._sim: Simulation = context.sim
        fuxi = context.cell(FuxiCell)
        nuwa = context.cell(NuwaCell)
        of = config.service.partitions
        assert of is not None, "the configuration checks this"
        self._bounds = [of.keys * place // of.count for place in range(of.count + 1)]
        # Only the default program answers with counts.
        self._counts = not list(config.service.roles.values())[config.service.serving_role].program
        self._chooser = Chooser(config.popularity)
        self._draws = context.stream(self.name, "requests", "key")
        self._submitter = fuxi.client(context.client_machine(0), config.service.user)
        self._clients: list[ServiceClient] = []
        for number, endpoint in enumerate(context.endpoints(self.name, config.processes, config.service.user)):
            session = partial(self._create_nuwa_client, nuwa, endpoint, number)
            self._clients.append(ServiceClient(endpoint, session, config.service.name, fuxi.config.services.client))
        self._driver = LoadDriver.of(context, self.name, self._start, config)
        self._sim.final_probes += (self._emit, self._driver.emit_account)

    def _create_nuwa_client(self, nuwa: NuwaCell, endpoint: Endpoint, number: int, session: int) -> NuwaClient:
        return nuwa.client(
            endpoint.owner, endpoint.machine, f"{self.name}-{number}.{session}", first=number, is_of_workload=True
        )

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, self._submit)
        self._sim.call_at(self.config.start + self.config.warm, self._driver.start)

    def _submit(self) -> None:
        service = self.config.service
        self._sim.trace(
            ServicePlaces, self.name, service.name, " ".join(encode_integer_key(low).hex() for low in self._bounds[:-1])
        )
        number = self._sim.unfinished.start(self._sim.now, AppSubmitted.kind, service.name, self.name)
        self._submitter.submit_service(
            service.name, service, partial(self._on_submission_answered, number), group=service.group
        )

    def _on_submission_answered(self, number: int, answer: object) -> None:
        self._sim.unfinished.end(number)
        if not isinstance(answer, Submitted):
            raise ScenarioError(f"load {self.name}: the service {self.config.service.name} is rejected: {answer}")

    def _start(self, worker: int, ended: Ended) -> None:
        config, draws = self.config, self._draws
        place = self._chooser.position(draws.uniform(), len(self._bounds) - 1)
        low, high = self._bounds[place], self._bounds[place + 1]
        key = encode_integer_key(min(low + int(draws.uniform() * (high - low)), high - 1))
        write = draws.uniform() < config.writes
        now_ns = self._sim.now
        what = "write" if write else "read"
        number = self._sim.unfinished.start(now_ns, ServiceRequest.kind, what, self.name, str(place))
        done = partial(self._on_request_ended, number, place, key, write, now_ns, ended)
        client = self._clients[worker % len(self._clients)]
        until_ns = now_ns + config.deadline
        client.query(key, done, write=write, size_bytes=config.request_size, until_ns=until_ns)

    def _on_request_ended(
        self,
        number: int,
        place: int,
        key: bytes,
        write: bool,
        start_ns: int,
        ended: Ended,
        answered: Answered | None,
        tries: int,
    ) -> None:
        ok = answered is not None and answered.ok
        self._sim.unfinished.end(number)
        self._sim.emit(ServiceRequest(self.name, place, write, start_ns, tries, ok))
        if ok and answered is not None and self._counts and self._sim.facts.wants(KeyAnswered):
            self._sim.emit(KeyAnswered(self.config.service.name, key.hex(), write, start_ns, answered.body))
        ended(ok)

    def _emit(self) -> None:
        driver = self._driver
        retries = sum(client.retries for client in self._clients)
        reads = sum(client.reads for client in self._clients)
        self._sim.emit(
            ServiceAccount(self.name, driver.started, driver.succeeded, driver.failed, driver.in_flight, retries, reads)
        )

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

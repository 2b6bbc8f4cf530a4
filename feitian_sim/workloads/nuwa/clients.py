"""Load of Nuwa clients: each has a session, and reads and writes files in the load's directory.

To detect lost writes, the load records the newest acknowledged version of each file, and every acknowledged creation. At
the end of the run it checks them against the servers' state.
"""

from functools import partial

from feitian_sim.kernel import Simulation, noop
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.facts import Operation
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.nuwa.config import NuwaLoad
from feitian_sim.workloads.nuwa.facts import NuwaAccount


class NuwaClients:
    """One load of Nuwa clients."""

    def __init__(self, config: NuwaLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._written: dict[str, int] = {}
        self._made: dict[str, None] = {}

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._context = context
        self._sim: Simulation = context.sim
        self._cell = context.cell(NuwaCell)
        self._machines = context.client_machines
        config = self.config
        self._directory = f"/{self.name}/"
        self._cell.make(self._directory)
        self._value = bytes(config.value_size)
        self._paths = [f"{self._directory}f{number}" for number in range(config.files)]
        for path in self._paths:
            self._cell.make(path, self._value)
        self._owner = self._sim.owner(f"load.{self.name}")
        closed = config.count_clients(len(context.datacenter.machines))
        self._count = closed or config.sessions
        self._clients: list[NuwaClient] = []
        self._choices = [context.stream(self.name, f"client-{number}", "choice") for number in range(self._count)]
        self._ops, self._bounds = _compute_cumulative_shares(config)
        self._driver = LoadDriver(
            context,
            self.name,
            self._start,
            workers=closed * config.outstanding if closed else None,
            arrival=config.arrival,
            curve=context.curve(config),
            think=config.think,
            ramp_ns=config.ramp,
            stop_ns=config.stop,
            limit=config.limit,
            max_in_flight=config.max_in_flight,
        )
        # Sessions exist from the start, as in a long-running service.
        for number in range(self._count):
            self._clients.append(self._make_client(number))
        for client in self._clients:
            self._cell.preload_session(client)
        self._sim.final_probes += (self._emit_account, self._driver.emit_account)

    def _make_client(self, number: int) -> NuwaClient:
        machine = self._machines[number % len(self._machines)]
        client = self._cell.client(
            self._owner,
            machine,
            f"{self.name}-{number}",
            timeout_ns=self.config.session,
            first=number,
            is_of_workload=True,
        )
        client.on_session_end.append(partial(self._replace_client, number))
        return client

    def _replace_client(self, number: int) -> None:
        """Replace a client whose session has ended with a new client and session."""
        client = self._clients[number] = self._make_client(number)
        client.open(noop)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, self._driver.start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    # One operation

    def _start(self, worker: int, ended: Ended) -> None:
        number = worker % self._count
        client, choice = self._clients[number], self._choices[number]
        draw = choice.uniform()
        op = next(op for op, bound in zip(self._ops, self._bounds, strict=True) if draw < bound)
        ended = self._driver.track_unfinished(Operation.kind, op, ended)
        if op == "create":
            client.create(
                f"{self._directory}n-", self._value, partial(self._on_create_answer, client, ended), sequential=True
            )
            return
        path = self._paths[int(choice.uniform() * len(self._paths))]
        if op == "put":
            client.put(path, self._value, partial(self._put, path, ended))
        else:
            client.read("get", path, partial(_read, ended), fresh=op == "linearizable_read")

    def _on_create_answer(self, client: NuwaClient, ended: Ended, answer: Answer) -> None:
        if answer.ok and self.config.delete_created:
            client.delete(answer.value, noop)
        elif answer.ok:
            self._made[answer.value] = None
        ended(answer.ok)

    def _put(self, path: str, ended: Ended, answer: Answer) -> None:
        if answer.ok and answer.value > self._written.get(path, -1):
            self._written[path] = answer.value
        ended(answer.ok)

    # Totals

    def _emit_account(self) -> None:
        nodes = self._cell.most_advanced.state.tree.nodes
        lost = sum(1 for path in self._made if path not in nodes)
        lost += sum(1 for path, version in self._written.items() if path not in nodes or nodes[path].version < version)
        self._sim.emit(
            NuwaAccount(
                self.name, self._driver.started, self._driver.succeeded, self._driver.failed, len(self._made), lost
            )
        )


def _compute_cumulative_shares(config: NuwaLoad) -> tuple[tuple[str, ...], tuple[float, ...]]:
    """Return the operation names and their cumulative probabilities."""
    weights = config.ratios.model_dump()
    total, sums, running = sum_sequentially(weights.values()), [], 0.0
    for weight in weights.values():
        running += weight
        sums.append(running / total)
    sums[-1] = 1.0
    return tuple(weights), tuple(sums)


def _read(ended: Ended, answer: Answer) -> None:
    ended(answer.ok)

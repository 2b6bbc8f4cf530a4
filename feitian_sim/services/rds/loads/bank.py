"""Bank load: clients move money between accounts and read all of them, as Jepsen's bank test does.

The start and end of each operation are emitted (``history.invoked``, ``history.returned``). A read of all accounts
returns ``account:balance`` for each, joined by spaces; one from a replica also has ``lag_ns=...`` at the end. A transfer
has the argument ``from>to:amount``, and returns ``rejected`` if there was too little money.
"""

from abc import ABC, abstractmethod
from collections.abc import Generator
from typing import Any, cast

from feitian_sim.kernel import ScenarioError, Steps
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.config import BankDataset
from feitian_sim.services.rds.datasets import ACCOUNTS, BankAccounts
from feitian_sim.services.rds.errors import RETRIABLE, RdsError
from feitian_sim.services.rds.loads.config import RdsBankLoad, RdsHistoryLoad
from feitian_sim.services.rds.loads.oltp import resolve_origin_database
from feitian_sim.services.rds.statements import SelectRange
from feitian_sim.services.rds.wiring import RdsCell
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import Invoked, LoadAccount, LoadStopping, Returned
from feitian_sim.workloads.readiness import watch_start


class HistoryClients[Config: RdsHistoryLoad](ABC):
    """Base class of the loads whose clients each execute a fixed number of operations, one at a time."""

    def __init__(self, config: Config, name: str) -> None:
        self.config = config
        self.name = name
        self._started = self._ended = 0
        self._lasted_ns = 0

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim = context.sim
        self._context = context
        cell = context.cell(RdsCell)
        self._origin = resolve_origin_database(cell, self.name, self.config.database)
        self._clients = [
            cell.create_client_for(endpoint, self.config.database, f"{self.name}-{number}", self.name)
            for number, endpoint in enumerate(context.endpoints(self.name, self.config.clients, self.config.kind))
        ]
        self._running = self.config.clients
        self._completion = Completion(context, self.name, lambda: not self._running)
        self._sim.final_probes.append(self._emit_account)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        cell = self._context.cell(RdsCell)
        start = watch_start(self._sim, self.name, f"database {self.config.database}", self._start)
        self._sim.call_at(self.config.start, cell.call_when_ready, self.config.database, start)

    def _start(self) -> None:
        for client in range(self.config.clients):
            self._sim.process(self._run_to_end(client))

    def _run_to_end(self, client: int) -> Steps:
        yield from self._run(client)
        self._sim.trace(LoadStopping, self.name, self._sim.now)
        self._running -= 1
        self._completion.check()

    @abstractmethod
    def _run(self, client: int) -> Steps:
        """Execute the operations of one client."""

    def check(self) -> list[str]:
        """Return no errors: the invariants check the read results. See :class:`RunningLoad`."""
        return []

    @property
    def finished(self) -> bool:
        """See :class:`Finite`."""
        return self._ended == self.config.clients * self.config.operations

    def _emit_account(self) -> None:
        self._sim.emit(LoadAccount(self.name, self._started, self._ended, self._lasted_ns, 0))


class BankClients(HistoryClients[RdsBankLoad]):
    """Runs the clients of one bank load."""

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        super().setup(context)
        dataset = self._origin.dataset
        if not isinstance(dataset, BankDataset):
            raise ScenarioError(f"load {self.name}: {self.config.database} needs the dataset {{kind: bank}}")
        self._accounts, self._first_rows = dataset.accounts, BankAccounts(dataset)

    def _start(self) -> None:
        if self._sim.facts.wants(Invoked):
            # The balances of the dataset. The source of a restored database may have no load to report them.
            balances = [self._first_rows.build_row((number,))["balance"] for number in range(self._accounts)]
            name = f"{self.name}-open"
            self._sim.emit(Invoked("rds", self.name, name, 0, self._origin.name, "open", " ".join(map(str, balances))))
            self._sim.emit(Returned(self.name, name, 0, "ok", ""))
        super()._start()

    def _run(self, client: int) -> Steps:
        config, name = self.config, f"{self.name}-{client}"
        choice, pauses = (self._context.stream(self.name, name, purpose) for purpose in ("choice", "think"))
        for number in range(config.operations):
            yield self._sim.timeout(config.think.sample(pauses))
            draw = choice.uniform() * (config.read + config.transfer + config.read_replica)
            op = "read" if draw < config.read else "transfer"
            if draw >= config.read + config.transfer:
                op = "read-replica"
            source, other = choice.integer(self._accounts), choice.integer(self._accounts - 1)
            other += other >= source
            amount = 1 + choice.integer(config.max_amount)
            argument = f"{source}>{other}:{amount}" if op == "transfer" else ""
            if self._sim.facts.wants(Invoked):
                self._sim.emit(Invoked("rds", self.name, name, number, config.database, op, argument))
            self._started += 1
            started_ns = self._sim.now
            outcome, result = yield from self._do(client, op, source, other, amount)
            self._ended += 1
            self._lasted_ns += self._sim.now - started_ns
            if self._sim.facts.wants(Returned):
                self._sim.emit(Returned(self.name, name, number, outcome, result))

    def _do(self, client: int, op: str, source: int, other: int, amount: int) -> Generator[Any, Any, tuple[str, str]]:
        """Execute one operation and return its outcome and result."""
        database = self._clients[client]

        def read(t: OpenTransaction) -> Steps:
            return (yield from t.select_range(ACCOUNTS))

        def transfer(t: OpenTransaction) -> Steps:
            row = yield from t.select(ACCOUNTS, (source,))
            if row is None or row["balance"] < amount:
                return False
            yield from t.update(ACCOUNTS, (source,), {"balance": row["balance"] - amount})
            yield from t.update(ACCOUNTS, (other,), add={"balance": amount})
            return True

        try:
            if op == "transfer":
                is_done = yield from database.transaction(transfer, op)
                return "ok", "" if is_done else "refused"
            if op == "read":
                return "ok", _as_text((yield from database.transaction(read, op)))
            found = yield from database.read(SelectRange(ACCOUNTS))
            return "ok", f"{_as_text(found.results[0])} lag_ns={found.lag_ns}"
        except RdsError as error:
            # Report a definite failure where the client knows that nothing took effect.
            return ("fail" if error.code in RETRIABLE or op != "transfer" else "unknown"), error.code


def _as_text(rows: Any) -> str:
    return " ".join([f"{key[0]}:{cast(int, row['balance'])}" for key, row in rows])

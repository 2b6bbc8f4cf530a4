"""List-append load: transactions read lists and append unique values to them, as in Jepsen's Elle.

Each attempt of a transaction is one operation of the history (``history.invoked``, ``history.returned``) and has values
of its own. Its argument lists the planned appends, and its result all steps, in JSON: ``[key, value]`` for an append and
``[key, [values]]`` for a read.
"""

import json
from collections.abc import Sequence

from feitian_sim.kernel import Steps
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.errors import RETRIABLE, RdsError
from feitian_sim.services.rds.loads.bank import HistoryClients
from feitian_sim.services.rds.loads.config import RdsAppendLoad
from feitian_sim.workloads.facts import Invoked, Returned

#: The service in the facts of the history.
SERVICE = "rds-append"
#: The most steps of a transaction. Source: max-txn-length in Jepsen's tests of MySQL and PostgreSQL.
_MAX_STEPS = 4
#: After so many transactions a client leaves its oldest key for a new one, so that the lists stay short.
_PER_KEY = 16
#: Share of the transactions that the client rolls back. Their appends must never be read.
_ROLLED_BACK = 0.1
_OPS = ("append", "append", "select", "select-range")


class AppendClients(HistoryClients[RdsAppendLoad]):
    """Runs the clients of one list-append load. Each client executes one transaction at a time."""

    def _run(self, client: int) -> Steps:
        config, name = self.config, f"{self.name}-{client}"
        choice, pauses = (self._context.stream(self.name, name, purpose) for purpose in ("choice", "think"))
        # The number of attempts, and the steps of the current one; None between attempts.
        attempts = 0
        done: list[tuple[int, object]] | None = None

        def end(outcome: str) -> None:
            nonlocal done
            if done is not None:
                self._sim.trace(Returned, self.name, name, attempts, outcome, json.dumps(done))
            done = None

        def attempt(t: OpenTransaction) -> Steps:
            nonlocal attempts, done
            # The client retries only what has certainly not committed.
            end("fail")
            attempts, done = attempts + 1, []
            values = [f"{name}.{attempts}.{place}" for place in range(len(plan))]
            planned = json.dumps([(key, value) for (op, key), value in zip(plan, values, strict=True) if op == "append"])
            self._sim.trace(Invoked, SERVICE, self.name, name, attempts, config.database, config.table, planned)
            for (op, key), value in zip(plan, values, strict=True):
                done += yield from self._execute_step(t, op, key, value)
                yield self._sim.timeout(config.pause.sample(pauses))
            if not commits:
                yield from t.roll_back()

        for number in range(config.operations):
            yield self._sim.timeout(config.think.sample(pauses))
            length, commits = 1 + choice.integer(_MAX_STEPS), choice.uniform() >= _ROLLED_BACK
            plan: Sequence[tuple[str, int]] = [
                (choice.choice(_OPS), number // _PER_KEY + choice.integer(config.keys)) for _ in range(length)
            ]
            self._started += 1
            started_ns = self._sim.now
            try:
                yield from self._clients[client].transaction(attempt, "append")
            except RdsError as error:
                end("fail" if error.code in RETRIABLE or not commits else "unknown")
            else:
                end("ok" if commits else "fail")
            self._ended += 1
            self._lasted_ns += self._sim.now - started_ns

    def _execute_step(self, t: OpenTransaction, op: str, key: int, value: str) -> Steps:
        """Execute one step, and return its reads and appends."""
        table = self.config.table
        if op == "select-range":
            # A missing row is no observation, since range reads allow phantoms.
            rows = yield from t.select_range(table, (key,), (key + 2,))
            return [(found[0], str(row["list"]).split()) for found, row in rows]
        row = yield from t.select(table, (key,), for_update=op == "append")
        values = [] if row is None else str(row["list"]).split()
        if op == "select":
            return [(key, values)]
        yield from (t.insert if row is None else t.update)(table, (key,), {"list": " ".join([*values, value])})
        return [(key, values), (key, value)]

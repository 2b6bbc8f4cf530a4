"""Row load: transactions insert, update, delete and scan the rows of one table, on few keys.

Each transaction, with its retries, is one operation of the history (``history.invoked``, ``history.returned``). Its
argument is the table and the steps in JSON, each as ``[statement, key, value or limit]``. Its result is that of each
step, followed by ``lag_ns=...`` if it was read from a replica.
"""

import json
from functools import partial
from typing import Any

from feitian_sim.kernel import Steps
from feitian_sim.services.rds.client import OpenTransaction
from feitian_sim.services.rds.errors import DUPLICATE_KEY, RETRIABLE, RdsError
from feitian_sim.services.rds.loads.bank import HistoryClients
from feitian_sim.services.rds.loads.config import RdsRowsLoad
from feitian_sim.services.rds.statements import Delete, Insert, Select, SelectRange, Update
from feitian_sim.workloads.facts import Invoked, Returned

_Step = tuple[str, int, Any]
_STATEMENTS = ("insert", "insert", "insert", "delete", "delete", "update", "select", "scan")
#: How a client ends a writing transaction. It may stall until the server's idle timeout, or leave at a short deadline.
_ENDS = (*["commit"] * 13, "roll-back", "stall", "leave")
#: The number of keys: enough for the pages of large rows to split and to become empty.
_KEYS = 12


class RowClients(HistoryClients[RdsRowsLoad]):
    """Runs the clients of one row load."""

    def _run(self, client: int) -> Steps:
        config, name, sim, database = self.config, f"{self.name}-{client}", self._sim, self._clients[client]
        choice, pauses = (self._context.stream(self.name, name, purpose) for purpose in ("choice", "think"))
        idle_ns = self._origin.transactions.idle
        for number in range(config.operations):
            yield sim.timeout(config.think.sample(pauses))
            draw = choice.uniform() * (config.write + config.read + config.read_replica)
            plan: list[_Step] = [("scan", 0, _KEYS)]
            end = "commit" if draw < config.write + config.read else "replica"
            if draw < config.write:
                end = choice.choice(_ENDS)
                plan = [
                    (op, choice.integer(_KEYS), 1 + choice.integer(4) if op == "scan" else f"{name}.{number}")
                    for op in [choice.choice(_STATEMENTS) for _ in range(1 + choice.integer(4))]
                ]
            self._started += 1
            started_ns = sim.now
            sim.trace(Invoked, "rds-rows", self.name, name, number, config.database, config.table, json.dumps(plan))
            try:
                if end == "replica":
                    found = yield from database.read(SelectRange(config.table))
                    result = f"{json.dumps([_format_values(found.results[0])])} lag_ns={found.lag_ns}"
                else:
                    # Deadlines from a 512th of the idle timeout up to all of it.
                    until_ns = sim.now + 1 + (idle_ns >> choice.integer(10)) if end == "leave" else None
                    stall_ns = sim.now + choice.integer(2 * idle_ns) if end == "stall" else 0
                    steps = partial(self._attempt, plan, end, stall_ns)
                    result = json.dumps((yield from database.transaction(steps, "rows", until_ns)))
                outcome = "fail" if end == "roll-back" else "ok"
            except RdsError as error:
                outcome, result = "fail" if error.code in RETRIABLE or end == "roll-back" else "unknown", error.code
            self._ended += 1
            self._lasted_ns += sim.now - started_ns
            sim.trace(Returned, self.name, name, number, outcome, result)

    def _attempt(self, plan: list[_Step], end: str, stall_ns: int, t: OpenTransaction) -> Steps:
        """Execute the steps, wait until the time ``stall_ns``, and return their results."""
        # RDS does not prevent phantoms. So a scan excludes all other transactions, by the lock of an unused key.
        yield from t.select(self.config.table, (_KEYS,), for_update=any(op == "scan" for op, _, _ in plan))
        results = []
        for op, key, value in plan:
            table, row = self.config.table, {"value": value}
            statements: dict[str, Any] = {
                "insert": Insert(table, (key,), row),
                "update": Update(table, (key,), row),
                "delete": Delete(table, (key,)),
                "select": Select(table, (key,)),
                "scan": SelectRange(table, (key,), (), value),
            }
            try:
                (found,) = yield from t.do(statements[op])
                results.append(_format_values(found) if op == "scan" else found and found["value"])
            except RdsError as error:
                if error.code != DUPLICATE_KEY:
                    raise
                results.append(error.code)
        if stall_ns > self._sim.now:
            yield self._sim.timeout(stall_ns - self._sim.now)
        if end == "roll-back":
            yield from t.roll_back()
        return results


def _format_values(rows: Any) -> str:
    return " ".join([f"{key[0]}:{row['value']}" for key, row in rows])

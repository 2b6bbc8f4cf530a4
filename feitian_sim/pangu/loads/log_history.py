"""Load of log writers that take over each other's logs, as servers do on failover.

One client writes a log. After a while the next one makes a snapshot of it. Later it recovers the log, reads it, and
continues writing, although the previous writer may be alive and unaware. In the end each log is recovered, read, sealed,
and read again. Invariants check what was read (:mod:`feitian_sim.pangu.invariants.logs`).
"""

from __future__ import annotations

from functools import partial
from typing import Any

from feitian_sim.kernel import MILLISECOND, SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.log_writer import LogWriter
from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.pangu.loads.config import LogHistoryLoad
from feitian_sim.pangu.loads.context import pangu_clients
from feitian_sim.workloads.context import LoadContext

_PAUSE_NS = 20 * MILLISECOND


class LogHistory:
    """A running workload of log writers that take over each other's logs."""

    def __init__(self, config: LogHistoryLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._problems: list[str] = []

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        self._context = context
        self._clients = pangu_clients(context, self.name, self.config.logs * self.config.clients, "online")

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        for log in range(self.config.logs):
            self._sim.process(self._run_log(log))

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._problems

    def _run_log(self, log: int) -> Steps:
        """Run the workload of one log, rotating the writer role among its clients."""
        config, path = self.config, f"/{self.name}/log-{log}"
        clients = self._clients[log * config.clients : (log + 1) * config.clients]
        terms = self._context.stream(self.name, f"log-{log}", "term")
        yield self._sim.timeout(config.start)
        turn = 0
        writer: Any = yield from self._retry_until_done(partial(clients[0].create_log, path))
        while self._sim.now < config.stop:
            for number in range(config.outstanding):
                self._sim.process(self._append(writer, f"log-{log}/{turn}/{number}"))
            turn += 1
            client = clients[turn % len(clients)]
            keep_ns = config.keep.sample(terms)
            yield self._sim.timeout(keep_ns // 2)
            # The snapshot seals what has been written; the writer may continue.
            yield from self._retry_until_done(partial(client.snapshot, path, f"{path}.{turn}"))
            yield self._sim.timeout(keep_ns // 2)
            writer = yield from self._take_over(client, path)
        yield from self._finish(writer, path, clients)

    def _take_over(self, client: PanguClient, path: str) -> Steps:
        writer: Any = yield from self._retry_until_done(partial(client.recover_log, path))
        yield from self._retry_until_done(partial(client.read_records, path))
        return writer

    def _append(self, writer: LogWriter, entity: str) -> Steps:
        """Append records until ``writer`` loses ownership of the log or the load stops."""
        config, number = self.config, 0
        sizes, pauses = (self._context.stream(self.name, entity, purpose) for purpose in ("size", "think"))
        while self._sim.now < config.stop:
            try:
                yield from writer.append(config.record_size.sample(sizes), f"{entity}/{number}".encode())
            except PanguRejected:
                return
            except SimulatedError:
                yield self._sim.timeout(_PAUSE_NS)
            number += 1
            yield self._sim.timeout(config.think.sample(pauses))

    def _finish(self, writer: LogWriter, path: str, clients: list[PanguClient]) -> Steps:
        yield from self._retry_until_done(writer.close)
        for client in clients:
            yield from self._retry_until_done(partial(client.read_records, path))
        for what, late in (("an append to", writer.append(1)), ("a recovery of", clients[0].recover_log(path))):
            try:
                yield from late
            except SimulatedError:
                continue
            self._problems.append(f"{what} {path} succeeded after the log was sealed")

    def _retry_until_done(self, steps: Any) -> Steps:
        """Retry an operation until it succeeds, like a server that needs its log."""
        while True:
            try:
                return (yield from steps())
            except SimulatedError:
                yield self._sim.timeout(_PAUSE_NS)

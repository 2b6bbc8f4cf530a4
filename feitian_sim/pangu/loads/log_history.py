"""Load of log writers that take over each other's logs, as servers do on failover.

One client writes a log. After a while the next one makes a snapshot of it. Later it recovers the log, reads it, and
continues writing, although the previous writer may be alive and unaware. In the end each log is recovered, read, sealed,
and read again. Readers follow the log and its snapshots meanwhile. Invariants check what was read
(:mod:`feitian_sim.pangu.invariants.logs`).
"""

from contextlib import suppress
from functools import partial
from typing import Any

from feitian_sim.kernel import MILLISECOND, SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.log_writer import LogWriter
from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.pangu.loads.config import LogHistoryLoad
from feitian_sim.pangu.loads.context import create_pangu_clients, note_answer
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import LoadStopping

_PAUSE_NS = 20 * MILLISECOND
#: Share of the readers' reads that cover a whole snapshot; small, because these cost the most.
_SNAPSHOT_SHARE = 0.04


class LogHistory:
    """A running workload of log writers that take over each other's logs."""

    def __init__(self, config: LogHistoryLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._problems: list[str] = []

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        self._context, config = context, self.config
        self._clients = create_pangu_clients(
            context, self.name, config.logs * (config.clients + config.readers), "online"
        )
        # By log: the event of its next acknowledgement, with the record's offset and size; and its latest snapshot.
        self._acknowledged: dict[str, Any] = {}
        self._snapshots: dict[str, str] = {}
        self._open_logs = config.logs
        self._completion = Completion(context, self.name, lambda: not self._open_logs)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.trace(LoadStopping, self.name, self.config.stop)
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
        writer: Any = yield from self._retry_until_done(partial(clients[0].create_log, path), unless="exists")
        writer = writer or (yield from self._take_over(clients[0], path))
        for reader in self._clients[config.logs * config.clients + log :: config.logs]:
            self._sim.process(self._follow(reader, path))
        while self._sim.now < config.stop:
            for number in range(config.outstanding):
                self._sim.process(self._append(writer, f"log-{log}/{turn}/{number}"))
            turn += 1
            client = clients[turn % len(clients)]
            keep_ns = config.keep.sample(terms)
            yield self._sim.timeout(keep_ns // 2)
            # The snapshot seals what has been written; the writer may continue.
            yield from self._retry_until_done(partial(client.snapshot, path, f"{path}.{turn}"), unless="exists")
            self._snapshots[path] = f"{path}.{turn}"
            yield self._sim.timeout(keep_ns // 2)
            writer = yield from self._take_over(client, path)
        yield from self._finish(writer, path, clients)
        self._open_logs -= 1
        self._completion.check()

    def _take_over(self, client: PanguClient, path: str) -> Steps:
        writer: Any = yield from self._retry_until_done(partial(client.recover_log, path))
        yield from self._retry_until_done(partial(client.read_records, path))
        return writer

    def _append(self, writer: LogWriter, entity: str) -> Steps:
        """Append records until ``writer`` loses ownership of the log or the load stops."""
        config, number = self.config, 0
        sizes, pauses = (self._context.stream(self.name, entity, purpose) for purpose in ("size", "think"))
        while self._sim.now < config.stop:
            size_bytes = config.record_size.sample(sizes)
            try:
                offset_bytes = yield from writer.append(size_bytes, f"{entity}/{number}".encode())
                if writer.path in self._acknowledged:
                    self._acknowledged.pop(writer.path).succeed((offset_bytes, size_bytes))
            except PanguRejected as error:
                note_answer(self._sim, self.name, error)
                return
            except SimulatedError:
                yield self._sim.timeout(_PAUSE_NS)
            number += 1
            yield self._sim.timeout(config.think.sample(pauses))

    def _follow(self, reader: PanguClient, path: str) -> Steps:
        """Read a record that has just been acknowledged, or the log from there on, or the latest snapshot."""
        choices, pauses = (self._context.stream(self.name, reader.name, purpose) for purpose in ("choice", "think"))
        while True:
            offset_bytes, size_bytes = yield self._acknowledged.setdefault(path, self._sim.event())
            # A read must return only what was acknowledged strictly before it.
            yield self._sim.timeout(1)
            choice = choices.uniform()
            with suppress(SimulatedError):
                if choice < _SNAPSHOT_SHARE:
                    yield from reader.read_records(self._snapshots.get(path, path))
                else:
                    yield from reader.read_records(path, offset_bytes, size_bytes if choice < 0.75 else None)
            yield self._sim.timeout(self.config.think.sample(pauses))

    def _finish(self, writer: LogWriter, path: str, clients: list[PanguClient]) -> Steps:
        yield from self._retry_until_done(writer.close)
        for client in clients:
            yield from self._retry_until_done(partial(client.read_records, path))
        for what, late in (("an append to", writer.append(1)), ("a recovery of", clients[0].recover_log(path))):
            try:
                yield from late
            except SimulatedError as error:
                note_answer(self._sim, self.name, error)
                continue
            self._problems.append(f"{what} {path} succeeded after the log was sealed")

    def _retry_until_done(self, steps: Any, unless: str | None = None) -> Steps:
        """Retry an operation until it succeeds, like a server that needs its log.

        Returns None on the error code ``unless``, which says that an attempt that timed out has taken effect.
        """
        while True:
            try:
                return (yield from steps())
            except SimulatedError as error:
                note_answer(self._sim, self.name, error)
                if isinstance(error, PanguRejected) and error.code == unless:
                    return None
                yield self._sim.timeout(_PAUSE_NS)

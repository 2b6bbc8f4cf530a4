"""Open-loop and closed-loop loads of Pangu clients: ``write``, ``read``, ``append`` and ``mix``.

A mix may also snapshot and truncate the files that it appends to, and rename and delete the files that it has written.

A closed load is N processes, each of which does one operation after another. An open load starts a process for each
arrival, whether or not earlier ones have ended. Arrivals beyond ``max_in_flight`` are dropped and counted, so that an
overloaded system shows as drops and not as an endless queue in the simulator's memory. Clients are assigned round-robin
to the client machines.
"""

from __future__ import annotations

from typing import Any, get_args

from feitian_sim.kernel import SECOND, LoadComplete, SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.loads.config import AppendLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.loads.context import files, own_files
from feitian_sim.pangu.loads.files import Files, OwnFiles
from feitian_sim.pangu.loads.operations import FileLoadConfig, Op, Operations, Planned, part_of
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.workloads.arrival import Arrivals
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import OperationDropped
from feitian_sim.workloads.popularity import Chooser

#: Backoff after an operation that failed in zero time. Without it, immediate errors would stop the clock.
_ERROR_BACKOFF_NS = SECOND


class FileLoad:
    """A running workload of file operations, issued by Pangu clients."""

    def __init__(self, config: FileLoadConfig, name: str) -> None:
        self.config = config
        self.name = name
        self.started = 0
        self.succeeded = 0
        self.failed = 0
        self.dropped = 0
        self._reported = 0
        self._choosers: dict[str, Chooser] = {}

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._context = context
        self._sim: Simulation = context.sim
        self._cell = context.cell(PanguCell)
        self._machines = context.datacenter.client_machines
        self._written: OwnFiles = own_files(context, self.name)
        # The files that loads may read ``over`` this one: for a mix, those that it writes.
        appends_alone = isinstance(self.config, AppendLoad)
        self._appended = self._written if appends_alone else OwnFiles(self._sim)
        self._sim.facts.subscribe("pangu.operation", self._note_report)
        self._sim.final_probes.append(self._emit_complete)
        over = getattr(self.config, "over", None)
        self._read: Files | None = None if over is None else files(context, self.name, over)
        popularity = getattr(self.config, "popularity", None)
        if popularity is not None:
            self._choosers = {op: Chooser(popularity) for op in get_args(Op)}

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, self._start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`: the counts are consistent, and each success was reported by its client."""
        problems = []
        limit = self.config.limit
        if self.in_flight < 0 or (limit is not None and self.started + self.dropped > limit):
            problems.append(
                f"load {self.name}: {self.started} started, {self.succeeded} succeeded, {self.failed} failed, "
                f"{self.dropped} dropped do not add up"
            )
        if self._reported < self.succeeded:
            problems.append(
                f"load {self.name}: {self.succeeded} operations succeeded, but only {self._reported} pangu.operation "
                "facts say so"
            )
        return problems

    def _note_report(self, _time_ns: int, operation: Any) -> None:
        if operation.load == self.name and operation.ok:
            self._reported += 1

    @property
    def in_flight(self) -> int:
        """Number of operations that have started and not ended."""
        return self.started - self.succeeded - self.failed

    def _start(self) -> None:
        if not isinstance(self.config, (WriteLoad, ReadLoad)) and self._appends():
            self._sim.process(self._make_files(self.config.files))
        clients = self.config.client_count(len(self._context.datacenter.machines))
        if clients is not None:
            for number in range(clients):
                self._sim.process(self._client_loop(number, self.config.ramp * number // clients))
        else:
            self._open()

    def _appends(self) -> bool:
        ratios = getattr(self.config, "ratios", None)
        return ratios is None or bool(ratios.append)

    def _client(self, number: int) -> PanguClient:
        machine = self._machines[number % len(self._machines)]
        return self._cell.client(machine, f"{self.name}-{number}", self.name, self.config.traffic_class)

    def _operations(self, entity: str) -> Operations:
        return Operations(self.config, lambda purpose: self._context.stream(self.name, entity, purpose))

    def _make_files(self, count: int) -> Steps:
        client = self._cell.client(self._machines[0], f"{self.name}-setup")
        for number in range(count):
            path = f"/{self.name}/log-{number}"
            while True:
                started_ns = self._sim.now
                try:
                    yield from client.create(path)
                    break
                except SimulatedError:
                    # An append load needs its files, so it waits for a master that does not answer.
                    yield self._sim.timeout(_ERROR_BACKOFF_NS if self._sim.now == started_ns else 0)
            self._appended.add(path, 0)

    # --- closed -----------------------------------------------------------------------------------

    def _client_loop(self, number: int, after_ns: int) -> Steps:
        if after_ns:
            yield self._sim.timeout(after_ns)
        client = self._client(number)
        operations = self._operations(f"client-{number}")
        think = self.config.think
        pauses = self._context.stream(self.name, f"client-{number}", "think")
        serial = 0
        while self._may_start():
            planned = operations.next()
            while planned.op in ("rename", "delete") and not self._files_for(planned):
                planned = operations.next()
            if not self._files_for(planned):
                yield self._files_of(planned).more()
                if not self._may_start():
                    return
            started_ns, failed = self._sim.now, self.failed
            yield from self._operation(client, planned, f"c{number}-{serial}")
            serial += 1
            if self.failed > failed and self._sim.now == started_ns:
                yield self._sim.timeout(_ERROR_BACKOFF_NS)
            pause_ns = 0 if think is None else think.sample(pauses)
            if pause_ns:
                yield self._sim.timeout(pause_ns)

    def _may_start(self) -> bool:
        config = self.config
        in_time = config.stop is None or self._sim.now < config.stop
        return in_time and (config.limit is None or self.started + self.dropped < config.limit)

    def _emit_complete(self) -> None:
        if not self._may_start():
            self._sim.emit(LoadComplete(self.name))

    # --- open -------------------------------------------------------------------------------------

    def _open(self) -> None:
        assert self.config.arrival is not None, self.config
        self._arrivals = Arrivals(
            self.config.arrival, self._sim.now, self._context.stream(self.name, "arrivals", "arrival")
        )
        self._open_operations = self._operations("arrivals")
        self._open_clients = [self._client(number) for number in range(len(self._machines))]
        self._schedule_arrival()

    def _schedule_arrival(self) -> None:
        config = self.config
        if config.limit is not None and self._arrivals.number >= config.limit:
            return
        number = self._arrivals.number
        time_ns = self._arrivals.next_ns()
        if config.stop is None or time_ns < config.stop:
            self._sim.call_at(time_ns, self._arrive, number)

    def _arrive(self, number: int) -> None:
        planned = self._open_operations.next()
        reason = ""
        if self.in_flight >= self.config.max_in_flight:
            reason = f"{self.in_flight} operations were in flight"
        elif not self._files_for(planned):
            reason = "there was no file yet"
        if reason:
            self.dropped += 1
            self._sim.emit(OperationDropped(self.name, number, planned.op, reason))
        else:
            client = self._open_clients[number % len(self._open_clients)]
            self._sim.process(self._operation(client, planned, f"a{number}"))
        self._schedule_arrival()

    # --- one operation ----------------------------------------------------------------------------

    def _operation(self, client: PanguClient, planned: Planned, name: str) -> Steps:
        self.started += 1
        try:
            yield from self._execute(client, planned, name)
        except SimulatedError:
            self.failed += 1
        else:
            self.succeeded += 1

    def _execute(self, client: PanguClient, planned: Planned, name: str) -> Steps:
        if planned.op == "write":
            assert planned.size_bytes is not None, planned
            path = f"/{self.name}/{name}"
            yield from client.write_file(path, planned.size_bytes, getattr(self.config, "write_size", None))
            self._written.add(path, planned.size_bytes)
            return
        files = self._files_of(planned)
        position = self._choosers[planned.op].position(planned.file_uniform, files.count())
        path, new_path = files.path(position), f"/{self.name}/{name}"
        match planned.op:
            case "append":
                assert planned.size_bytes is not None, planned
                yield from client.append(path, planned.size_bytes)
            case "read":
                offset, length = part_of(planned, files.size_bytes(position))
                yield from client.read_file(path, offset, length)
            case "snapshot":
                yield from client.snapshot(path, new_path)
                self._written.add(new_path, 0)
            case "truncate":
                size_bytes: int = yield from client.stat(path)
                yield from client.truncate(path, int(planned.offset_uniform * size_bytes))
            case "rename":
                # Remove it, so that no other operation chooses it.
                _, size_bytes = self._written.take(position)
                yield from client.rename(path, new_path)
                self._written.add(new_path, size_bytes)
            case "delete":
                self._written.take(position)
                yield from client.delete(path)

    def _files_of(self, planned: Planned) -> Files:
        if planned.op in ("append", "snapshot", "truncate"):
            return self._appended
        if planned.op in ("rename", "delete"):
            return self._written
        assert self._read is not None, planned
        return self._read

    def _files_for(self, planned: Planned) -> bool:
        # Renames and deletions leave one file for readers.
        minimum = 2 if planned.op in ("rename", "delete") else 1
        return planned.op == "write" or self._files_of(planned).count() >= minimum

"""Open-loop and closed-loop loads of Pangu clients: ``write``, ``read``, ``append`` and ``mix``.

A mix may also snapshot and truncate the files that it appends to, and rename and delete the files that it has written. A
write load may delete its oldest files in the background.

A :class:`LoadDriver` decides when operations start. If there is no file for an operation yet, a closed-loop client waits
for one, and an open-loop arrival is dropped. Clients are assigned round-robin to the client machines.
"""

from collections import Counter
from typing import Any, get_args

import simpy

from feitian_sim.kernel import SECOND, SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguRejected
from feitian_sim.pangu.loads.cache_demand import estimate_demand
from feitian_sim.pangu.loads.config import AppendLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.loads.context import files, get_own_files, run_and_report
from feitian_sim.pangu.loads.files import Files, OwnFiles
from feitian_sim.pangu.loads.operations import FileLoadConfig, Op, Operations, Planned, compute_read_range
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.popularity import Chooser

#: Backoff after an operation that failed in zero time. Without it, immediate errors would stop the clock.
_ERROR_BACKOFF_NS = SECOND
#: How often a deletion checks whether the reads of its file have ended.
_READERS_POLL_NS = SECOND // 10


class FileLoad:
    """A running workload of file operations, issued by Pangu clients."""

    def __init__(self, config: FileLoadConfig, name: str) -> None:
        self.config = config
        self.name = name
        self._reported = 0
        self._choosers: dict[str, Chooser] = {}
        self._clients: dict[int, PanguClient] = {}
        # By closed-loop client: its next operation, and the number of operations that it has started.
        self._planned: dict[int, Planned] = {}
        self._serials: Counter[int] = Counter()

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._context = context
        self._sim: Simulation = context.sim
        self._cell = context.cell(PanguCell)
        if (caches := self._cell.page_caches) is not None:
            caches.demands.append(estimate_demand(self.config, caches.file_sizes))
        if isinstance(self.config, WriteLoad) and self.config.deletes:
            # With such churn, placement depends on how old each server's report of its disk use is.
            self._cell.heartbeats.stop_eliding()
        self._machines = context.client_machines
        self._written: OwnFiles = get_own_files(context, self.name)
        # The files that loads may read ``over`` this one: for a mix, those that it writes.
        appends_alone = isinstance(self.config, AppendLoad)
        self._appended = self._written if appends_alone else OwnFiles(self._sim)
        self._sim.facts.subscribe("pangu.operation", self._note_report)
        self.driver = LoadDriver.of(context, self.name, self._start_operation, self.config)
        self.driver.on_arrival = self._plan_arrival
        self.driver.blocked_on = self._plan_for_client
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
        problems = self.driver.check()
        if self._reported < self.driver.succeeded:
            problems.append(
                f"load {self.name}: {self.driver.succeeded} operations succeeded, but only {self._reported} "
                "pangu.operation facts say so"
            )
        return problems

    def _note_report(self, _time_ns: int, operation: Any) -> None:
        if operation.load == self.name and operation.ok:
            self._reported += 1

    def _start(self) -> None:
        if not isinstance(self.config, (WriteLoad, ReadLoad)) and self._appends():
            self._sim.process(self._make_files(self.config.files))
        if isinstance(self.config, WriteLoad) and self.config.deletes:
            # Deletions are no requests of the load.
            self._deleter = self._cell.client(self._machines[0], f"{self.name}-expiry")
        if self.config.arrival is not None:
            for number in range(len(self._machines)):
                self._ensure_client(number)
        self.driver.start()

    def _appends(self) -> bool:
        ratios = getattr(self.config, "ratios", None)
        return ratios is None or bool(ratios.append)

    def _ensure_client(self, number: int) -> PanguClient:
        if number not in self._clients:
            machine, name = self._machines[number % len(self._machines)], f"{self.name}-{number}"
            self._clients[number] = self._cell.client(machine, name, self.name, self.config.traffic_class)
        return self._clients[number]

    def _create_operations(self, entity: str) -> Operations:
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
                except SimulatedError as error:
                    if isinstance(error, PanguRejected) and error.code == "exists":
                        # An attempt that timed out has created it.
                        break
                    # An append load needs its files, so it waits for a master that does not answer.
                    yield self._sim.timeout(_ERROR_BACKOFF_NS if self._sim.now == started_ns else 0)
            self._appended.add(path, 0)

    def _plan_arrival(self) -> tuple[str, str]:
        """Draw the operation of an arrival, even one that is then dropped, so that drops shift no later draw."""
        self._arrived = self._create_operations("arrivals").draw_next()
        return self._arrived.op, "" if self._files_for(self._arrived) else "there was no file yet"

    def _plan_for_client(self, number: int) -> simpy.Event | None:
        """Draw a closed-loop client's next operation; return the event to wait for if it has no file yet."""
        self._ensure_client(number)
        planned = self._planned.get(number)
        while planned is None or (planned.op in ("rename", "delete") and not self._files_for(planned)):
            planned = self._planned[number] = self._create_operations(f"client-{number}").draw_next()
        return None if self._files_for(planned) else self._choose_files(planned).wait_for_file()

    def _start_operation(self, number: int, ended: Ended) -> None:
        if self.config.arrival is not None:
            client, planned, name = self._ensure_client(number % len(self._machines)), self._arrived, f"a{number}"
        else:
            client, planned, name = (
                self._ensure_client(number),
                self._planned.pop(number),
                f"c{number}-{self._serials[number]}",
            )
            self._serials[number] += 1
        operation = self._execute(client, planned, *self._choose_file(planned), f"/{self.name}/{name}")
        self._sim.process(run_and_report(operation, ended))

    def _choose_file(self, planned: Planned) -> tuple[str, int]:
        """Return the path and size of the existing file that an operation uses; a write uses none."""
        if planned.op == "write":
            return "", 0
        files = self._choose_files(planned)
        position = self._choosers[planned.op].position(planned.file_uniform, files.count())
        if planned.op in ("rename", "delete"):
            # Remove it, so that no other operation chooses it.
            return self._written.take(position)
        return files.get_path(position), files.get_size_bytes(position)

    def _execute(self, client: PanguClient, planned: Planned, path: str, size_bytes: int, new_path: str) -> Steps:
        match planned.op:
            case "write":
                assert planned.size_bytes is not None, planned
                yield from client.write_file(new_path, planned.size_bytes, getattr(self.config, "write_size", None))
                self._written.add(new_path, planned.size_bytes)
                if isinstance(self.config, WriteLoad):
                    self._limit_files(self.config, new_path)
            case "append":
                assert planned.size_bytes is not None, planned
                yield from client.append(path, planned.size_bytes)
            case "read":
                offset, length = compute_read_range(planned, size_bytes)
                readers = self._read.readers if isinstance(self._read, OwnFiles) else Counter[str]()
                readers[path] += 1
                try:
                    yield from client.read_file(path, offset, length)
                finally:
                    readers[path] -= 1
            case "snapshot":
                yield from client.snapshot(path, new_path)
                self._written.add(new_path, 0)
            case "truncate":
                size_bytes = yield from client.stat(path)
                yield from client.truncate(path, int(planned.offset_uniform * size_bytes))
            case "rename":
                yield from client.rename(path, new_path)
                self._written.add(new_path, size_bytes)
            case "delete":
                yield from client.delete(path)

    def _limit_files(self, config: WriteLoad, new_path: str) -> None:
        """Delete the file that a new one replaces, and start the lifetime of the new one."""
        if config.overwrite_after is not None and self._written.count() > config.overwrite_after:
            self._expire(self._written.get_path(0))
        if config.lifetime is not None:
            self._sim.call_later(config.lifetime, self._expire, new_path)

    def _expire(self, path: str) -> None:
        # Files expire in order, so one that is not the oldest has been replaced already.
        if self._written.count() and self._written.get_path(0) == path:
            self._written.take(0)
            self._sim.process(self._delete(path))

    def _delete(self, path: str) -> Steps:
        while self._written.readers[path]:
            yield self._sim.timeout(_READERS_POLL_NS)
        del self._written.readers[path]
        while True:
            try:
                yield from self._deleter.delete(path)
                return
            except SimulatedError as error:
                if isinstance(error, PanguRejected) and error.code == "no-node":
                    # An attempt that timed out has deleted it.
                    return
                yield self._sim.timeout(_ERROR_BACKOFF_NS)

    def _choose_files(self, planned: Planned) -> Files:
        if planned.op in ("append", "snapshot", "truncate"):
            return self._appended
        if planned.op in ("rename", "delete"):
            return self._written
        assert self._read is not None, planned
        return self._read

    def _files_for(self, planned: Planned) -> bool:
        # Renames and deletions leave one file for readers.
        minimum = 2 if planned.op in ("rename", "delete") else 1
        return planned.op == "write" or self._choose_files(planned).count() >= minimum

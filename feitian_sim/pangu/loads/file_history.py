"""Workload for linearizability checks: Pangu clients share a few files, and every operation is recorded.

All operations are linearizable: one master orders them in its log, and serves reads only while no other master can have
been elected. An error code of the file system ("exists", "no-node") is a result like any other. An operation that timed
out may have taken effect, or may do so later.

Files get their content as snapshots of one file written in advance, because a whole-file write is not atomic.
"""

from typing import Any

from feitian_sim.kernel import MILLISECOND, SimulatedError, Simulation, Steps
from feitian_sim.pangu.loads.config import FileHistoryLoad
from feitian_sim.pangu.loads.context import create_pangu_clients, note_answer
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.history_recorder import HistoryOfSteps, HistoryRecorder, PlannedOperation

#: Error codes that count as results, because they reveal the state of the tree.
_REPORTING = ("no-node", "exists", "not-empty", "busy", "beyond-end")
#: Operations that change nothing.
_READS = ("list", "exists", "size", "read")

_PAUSE_NS = 100 * MILLISECOND


class FileHistory(HistoryOfSteps):
    """A workload whose Pangu clients record their operations for linearizability checking."""

    service = "pangu"

    def __init__(self, config: FileHistoryLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        self._clients = create_pangu_clients(context, self.name, self.config.clients)
        numbers = range(self.config.clients)
        self._targets = [context.stream(self.name, f"client-{number}", "target") for number in numbers]
        self._content = self._sim.event()
        self._recorder = HistoryRecorder(context, self.name, self.config, self.config.ratios, self)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        if self.config.ratios.write:
            self._sim.process(self._write_content())
        self._recorder.start()

    def _write_content(self) -> Steps:
        """Write the source file for snapshots, retrying under a new name after each failure."""
        number = 0
        while not self._content.triggered:
            path = f"/{self.name}.content-{number}"
            try:
                yield from self._clients[0].write_file(path, self.config.file_size)
            except SimulatedError:
                number += 1
                yield self._sim.timeout(_PAUSE_NS)
            else:
                self._content.succeed(path)

    def draw(self, client: int, number: int, op: str, key: str) -> str:
        """See :class:`HistoryClient`: the new name for a rename or a snapshot, the size for a write or a truncation."""
        target = self._targets[client].uniform()
        match op:
            case "rename" | "snapshot":
                return self.config.format_key(int(target * self.config.files))
            case "truncate":
                return str(int(target * self.config.file_size))
            case "write":
                return str(self.config.file_size)
        return ""

    def classify_error(self, op: str, error: Any) -> tuple[str, str]:
        """See :class:`HistoryOfSteps`. An operation that failed without an error code may take effect later."""
        note_answer(self._sim, self.name, error)
        code = getattr(error, "code", None)
        if code in _REPORTING:
            return "ok", f"!{code}"
        return "fail" if code is not None or op in _READS else "unknown", str(error)

    def execute_operation(self, client: int, planned: PlannedOperation) -> Steps:
        """See :class:`HistoryOfSteps`."""
        files, top = self._clients[client], f"/{self.name}/"
        path = top + planned.key
        directory = path[: path.rindex("/") + 1]
        match planned.op:
            case "write":
                content: Any = yield self._content
                yield from files.snapshot(content, path)
            case "rename":
                yield from files.rename(path, top + planned.argument)
            case "snapshot":
                yield from files.snapshot(path, top + planned.argument)
            case "truncate":
                yield from files.truncate(path, int(planned.argument))
            case "make_directory":
                yield from files.make_directory(directory)
            case "remove_directory":
                yield from files.delete(directory)
            case "list":
                names: Any = yield from files.list(directory)
                return ",".join(names)
            case "exists":
                found: bool = yield from files.exists(path)
                return "yes" if found else "no"
            case "size" | "read":
                size_bytes: int = yield from (files.stat(path) if planned.op == "size" else files.read_file(path))
                return str(size_bytes)
            case _:
                # create, delete, undelete, open, close
                yield from getattr(files, planned.op)(path)
        return ""

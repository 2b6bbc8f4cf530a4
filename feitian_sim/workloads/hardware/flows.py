"""``flows`` load: replays a trace of flows over the network alone, without disks and without messages."""

from feitian_sim.hardware import Flow, Machine
from feitian_sim.kernel import ScenarioError
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import RequestEnded
from feitian_sim.workloads.hardware.config import FlowsLoad
from feitian_sim.workloads.hardware.facts import FlowFailed, FlowFinished
from feitian_sim.workloads.hardware.flow_rows import FlowRow, read_flows
from feitian_sim.workloads.trace_span import describe_trace_outside_run


class FlowReplay:
    """Replays one flow trace, and emits a ``hardware.flow`` fact for each completed flow."""

    def __init__(self, config: FlowsLoad, name: str) -> None:
        self.config = config
        self.name = name
        self.started = 0
        self.finished = 0
        self.failed = 0

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim = context.sim
        self._machines: tuple[Machine, ...] = context.datacenter.machines
        self._network = context.datacenter.network
        self._owner = context.sim.owner(f"load.{self.name}")
        self._completion = Completion(
            context,
            self.name,
            lambda: self.started == len(self._flows),
            lambda: self.started == self.finished + self.failed,
        )
        path = context.data_file(self.config.file)
        flows = read_flows(path, len(self._machines))
        self._flows = [flow for flow in flows if flow.start_ns >= self.config.offset]
        end_ns = context.duration_ns
        if end_ns is not None and not any(self._start_ns(flow) < end_ns for flow in self._flows):
            times_ns = sorted(flow.start_ns for flow in flows)
            where = describe_trace_outside_run(times_ns, self.config.offset, self.config.start, end_ns, "offset")
            raise ScenarioError(f"{path}: none of its {len(flows)} flows starts in this run: {where}")

    def _start_ns(self, flow: FlowRow) -> int:
        return self.config.start + flow.start_ns - self.config.offset

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        for flow in self._flows:
            self._sim.call_at(self._start_ns(flow), self._start, flow)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        ended = self.finished + self.failed
        return [] if ended <= self.started <= len(self._flows) else [f"load {self.name}: {ended} of {self.started} ended"]

    def _start(self, row: FlowRow) -> None:
        self.started += 1
        src, dst = self._machines[row.src], self._machines[row.dst]
        start_ns = self._sim.now
        unfinished = self._sim.unfinished
        number = unfinished.start(start_ns, FlowFinished.kind, "flow", self.name)

        def on_finished(_: Flow) -> None:
            self.finished += 1
            unfinished.end(number)
            self._sim.emit(FlowFinished(row.id, src.name, dst.name, row.size_bytes, start_ns, self._sim.now))
            self._sim.emit(RequestEnded(self.name, start_ns, ok=True))
            self._completion.check()

        def fail(_: Flow, reason: str) -> None:
            self.failed += 1
            unfinished.end(number)
            self._sim.emit(FlowFailed(row.id, src.name, dst.name, reason))
            self._sim.emit(RequestEnded(self.name, start_ns, ok=False, error=reason))
            self._completion.check()

        self._network.transfer(src, dst, row.size_bytes, owner=self._owner, on_done=on_finished, on_fail=fail)

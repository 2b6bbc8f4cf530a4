"""Open-loop replay of a block I/O trace on random access files.

Each device has a client and a file. The file holds only the chunks of the device that the replay touches, in their order,
so requests share a chunk or a block exactly if they would on the whole device. Its blocks are preloaded: every read costs
what a read of written data costs.
"""

from collections.abc import Iterator
from itertools import count

from feitian_sim.kernel import ScenarioError, SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.block_file import BlockFile
from feitian_sim.pangu.loads.block_trace_config import BlockTraceLoad
from feitian_sim.pangu.loads.context import create_pangu_clients, run_and_report
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.runtime.retry import retry_setup
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import FILES_NOT_READY
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.trace_span import AFTER_THE_END, describe_trace_outside_run
from feitian_sim.workloads.trace_work import emit_request_account
from feitian_sim.workloads.traces.block_io import BlockRequest
from feitian_sim.workloads.traces.reading import Selection, read_block_requests


class BlockTraceReplay:
    """A running load of the kind ``block-trace``."""

    def __init__(self, config: BlockTraceLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._files: dict[str, BlockFile] = {}
        #: For each device, the latest error in creating its file.
        self._errors: dict[str, str] = {}

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config, end_ns = self.config, context.duration_ns
        self._sim: Simulation = context.sim
        self._chunk_bytes = context.cell(PanguCell).chunk_size_bytes
        self._trace = trace = read_block_requests(
            config.format,
            [context.data_file(name) for name in config.file],
            Selection(config.window.start, config.window.length, limit=config.limit),
            self._chunk_bytes,
            keep_going=config.on_bad_row == "drop",
            reject=lambda request: (
                AFTER_THE_END if end_ns is not None and self._compute_arrival_ns(request) >= end_ns else ""
            ),
        )
        if end_ns is not None and not trace.account.kept:
            span = describe_trace_outside_run(
                trace.span_ns, trace.start_ns, config.start + config.warm, end_ns, "window.start", config.time_scale
            )
            raise ScenarioError(f"load {self.name} has no request in the run: {span}")
        self._clients = create_pangu_clients(context, self.name, len(trace.chunks), "online")
        limit = None if AFTER_THE_END in trace.account.dropped else trace.account.kept
        self._driver = LoadDriver(
            context, self.name, self._start, workers=None, arrival=None, limit=limit, max_in_flight=config.max_in_flight
        )
        self._driver.on_arrival = self._admit
        self._sim.final_probes.append(self._driver.emit_account)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        emit_request_account(self._sim, self.name, self._trace.account)
        for number, device in enumerate(self._trace.chunks):
            steps = self._create_file(self._clients[number], f"/{self.name}/{number}", device)
            self._sim.call_at(self.config.start, self._sim.process, steps)
        self._driver.replay(self._list_arrival_times())

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    def _compute_arrival_ns(self, request: BlockRequest) -> int:
        return self.config.start + self.config.warm + round(request.arrive_ns * self.config.time_scale)

    def _list_arrival_times(self) -> Iterator[int]:
        """Yield the time of each request. The driver takes the next time only after this request has arrived."""
        for request in self._trace.requests:
            self._arriving = request
            yield self._compute_arrival_ns(request)

    def _create_file(self, client: PanguClient, folder: str, device: str) -> Steps:
        size_bytes, attempts = len(self._trace.chunks[device]) * self._chunk_bytes, count()

        def attempt() -> Steps:
            try:
                file = yield from client.create_blocks(f"{folder}/{next(attempts)}", size_bytes, self.config.block_size)
                # This compares the replicas of each chunk, which would otherwise delay the chunk's first request.
                yield from file.list_written()
                yield from file.preload(0, size_bytes)
            except SimulatedError as error:
                self._errors[device] = f" ({error})"
                raise
            return file

        # Operations without a load do not count in the metrics of loads.
        client.load = ""
        self._files[device] = yield from retry_setup(self._sim, attempt, SimulatedError)
        client.load = self.name

    def _admit(self) -> tuple[str, str]:
        device = self._arriving.name
        reason = "" if device in self._files else FILES_NOT_READY + self._errors.get(device, "")
        return f"block-{self._arriving.op}", reason

    def _start(self, _: int, ended: Ended) -> None:
        request, block_bytes = self._arriving, self.config.block_size
        file, blocks = self._files[request.name], request.cover(block_bytes)
        chunk, offset = divmod(blocks.start * block_bytes, self._chunk_bytes)
        offset += self._trace.chunks[request.name][chunk] * self._chunk_bytes
        operation = file.read if request.op == "read" else file.write
        self._sim.process(run_and_report(operation(offset, len(blocks) * block_bytes), ended))

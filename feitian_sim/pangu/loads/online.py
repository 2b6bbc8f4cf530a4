"""Workload of online services: small appends to log files, and random reads and writes of blocks.

Each client process first creates its own log file and random access file. All parameters of an operation are sampled when
it starts, so that a slow system does not change the later operations of an open-loop workload.
"""

from collections.abc import Callable
from itertools import accumulate, count

from feitian_sim.kernel import SimulatedError, Simulation, SizeDistribution, Steps, Stream
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.loads.context import create_pangu_clients, run_and_report
from feitian_sim.pangu.loads.mix_files import read_mix
from feitian_sim.pangu.loads.online_config import MixFile, OnlineLoad, OnlineMix
from feitian_sim.runtime.retry import retry_setup
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.trace_work import emit_request_account
from feitian_sim.workloads.traces import TraceAccount

#: Size of each write that initially fills a random access file.
_FILL_BYTES = 1 << 20
_OPS = ("append", "read", "write", "flush")


class OnlineProcesses:
    """A running online load, which distributes its operations over its client processes."""

    def __init__(self, config: OnlineLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._account: TraceAccount | None = None

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._context = context
        self._sim: Simulation = context.sim
        mix = self.config.mix
        if isinstance(mix, MixFile):
            mix, self._account = read_mix(context.data_file(mix.file))
        self._mix = mix
        self._processes = [
            _Process(client, self._sim, f"/{self.name}/{number}", self.config, mix)
            for number, client in enumerate(create_pangu_clients(context, self.name, self.config.processes, "online"))
        ]
        self._driver = LoadDriver.of(context, self.name, self._start, self.config)
        self._sim.final_probes.append(self._driver.emit_account)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        if self._account is not None:
            emit_request_account(self._sim, self.name, self._account)
        self._sim.call_at(self.config.start, self._make_files)
        self._sim.call_at(self.config.start + self.config.warm, self._driver.start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    def _make_files(self) -> None:
        for process in self._processes:
            self._sim.process(process.make_files())

    def _start(self, worker: int, ended: Ended) -> None:
        """Sample and start an operation. Each closed-loop client has its own random stream, as its timing varies."""
        entity = "arrivals" if self.config.arrival is not None else f"client-{worker}"
        draws = self._context.stream(self.name, entity, "operation")
        process = self._processes[worker % len(self._processes)]
        self._sim.process(run_and_report(process.execute_operation(*self._draw_operation(draws)), ended))

    def _draw_operation(self, draws: Stream) -> tuple[str, int, float]:
        """Sample an operation; return its type, its size in bytes, and its relative offset in the file (0 to 1)."""
        ends = list(accumulate(getattr(self._mix, op) for op in _OPS))
        chosen = draws.uniform() * ends[-1]
        op = next(op for op, end in zip(_OPS, ends, strict=True) if chosen < end)
        size: SizeDistribution | None = getattr(self._mix, f"{op}_size", None)
        size_bytes = 0 if size is None else max(1, size.sample(draws))
        return op, size_bytes, draws.uniform()


class _Process:
    """A client process and its files."""

    def __init__(self, client: PanguClient, sim: Simulation, folder: str, config: OnlineLoad, mix: OnlineMix) -> None:
        self._client = client
        self._sim = sim
        self._folder = folder
        self._config = config
        self._mix = mix
        #: Triggered when the files exist; operations wait for it.
        self._made = sim.event()

    def make_files(self) -> Steps:
        """Create the files that the operation mix needs."""
        # This is set-up, and operations without a load do not count in the metrics of loads.
        load, self._client.load = self._client.load, ""
        if self._mix.append:
            make = self._client.create_log if self._config.appends_to == "log" else self._client.create
            self._log, self._log_path = yield from self._create_with_retries("log", make)
        if self._mix.read or self._mix.write or self._mix.flush:
            self._blocks, _ = yield from self._create_with_retries("blocks", self._create_block_file)
        self._client.load = load
        if self._mix.append and self._log is not None:
            self._log.load = load
        self._made.succeed()

    def _create_block_file(self, path: str) -> Steps:
        """Create a random access file, and fill it sequentially."""
        block_bytes = self._config.block_size
        size_bytes = self._config.file_size - self._config.file_size % block_bytes
        made = yield from self._client.create_blocks(path, size_bytes, block_bytes)
        step = max(block_bytes, _FILL_BYTES - _FILL_BYTES % block_bytes)
        for offset in range(0, size_bytes, step):
            yield from made.write(offset, min(step, size_bytes - offset))
        yield from made.flush()
        return made

    def _create_with_retries(self, name: str, make: Callable[[str], Steps]) -> Steps:
        """Create a file, retrying under a new name after each failure; return the file and its path."""
        numbers = count()

        def attempt() -> Steps:
            path = f"{self._folder}/{name}-{next(numbers)}"
            return (yield from make(path)), path

        return (yield from retry_setup(self._sim, attempt, SimulatedError))

    def execute_operation(self, op: str, size_bytes: int, place: float) -> Steps:
        """Execute an operation; ``place`` is its relative offset (0 to 1) in the random access file."""
        if not self._made.triggered:
            yield self._made
        if op == "append" and self._log is not None:
            yield from self._log.append(size_bytes)
        elif op == "append":
            yield from self._client.append(self._log_path, size_bytes)
        elif op == "flush":
            yield from self._blocks.flush()
        else:
            blocks, block_bytes = self._blocks, self._config.block_size
            count = min(-(-size_bytes // block_bytes), blocks.size_bytes // block_bytes)
            first = int(place * (blocks.size_bytes // block_bytes - count + 1))
            act = blocks.read if op == "read" else blocks.write
            yield from act(first * block_bytes, count * block_bytes)

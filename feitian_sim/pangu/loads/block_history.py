"""Workload for checking random access files: clients share a few files, and every written value is unique.

A client opens a file, waiting for the previous client if necessary. It reads the whole file to check what that client
left, then reads and writes blocks. The facts that checkers need come from the client library
(:mod:`feitian_sim.pangu.client.block_file`).
"""

from typing import Any

from feitian_sim.kernel import LoadComplete, SimulatedError, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.block_file import BlockFile
from feitian_sim.pangu.loads.block_history_config import BlockHistoryLoad
from feitian_sim.pangu.loads.context import create_pangu_clients, note_answer
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import LoadStopping


class BlockHistory:
    """A workload whose clients share random access files, one client per file at a time."""

    def __init__(self, config: BlockHistoryLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._left = config.clients

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        self._clients = create_pangu_clients(context, self.name, self.config.clients, "online")
        numbers = range(self.config.clients)
        self._draws = [context.stream(self.name, f"client-{number}", "choice") for number in numbers]
        self._pauses = [context.stream(self.name, f"client-{number}", "think") for number in numbers]
        # Writes of each client: every value is written once.
        self._writes = [0 for _ in numbers]

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        for number in range(self.config.clients):
            self._sim.call_at(self.config.start, self._start, number)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`: the invariants check what was read."""
        return []

    def _start(self, number: int) -> None:
        self._sim.process(self._run(number))

    def _run(self, number: int) -> Steps:
        config, draw, client = self.config, self._draws[number], self._clients[number]
        for _ in range(config.max_opens):
            if config.stop is not None and self._sim.now >= config.stop:
                break
            path = f"/{config.over or self.name}/f{draw.integer(config.files)}"
            ends_well = draw.uniform() >= config.abandon_probability
            try:
                file = yield from self._open(client, path)
                yield from self._use(number, file)
                if ends_well:
                    yield from file.close()
                elif draw.uniform() < 0.5:
                    # The client dies in the middle of a write.
                    self._sim.process(self._issue_last_write(number, file))
                else:
                    yield self._sim.timeout(config.abandon_duration.sample(self._pauses[number]))
                    yield from self._use(number, file)
            except SimulatedError as error:
                # Another client has the file, or it cannot be reached now.
                note_answer(self._sim, self.name, error)
                yield self._pause(number)
        self._sim.trace(LoadStopping, self.name, min(self._sim.now, config.stop or self._sim.now))
        self._left -= 1
        if not self._left:
            self._sim.emit(LoadComplete(self.name, self._sim.now))

    def _open(self, client: PanguClient, path: str) -> Steps:
        if (yield from client.exists(path)):
            return (yield from client.open_blocks(path))
        return (yield from client.create_blocks(path, self.config.file_size, self.config.block_size))

    def _use(self, number: int, file: BlockFile) -> Steps:
        """Read the file, then read, write and flush blocks in ``outstanding`` parts of it at once."""
        yield from file.read()
        blocks, count = file.size_bytes // file.block_bytes, self.config.outstanding
        parts = [range(blocks * part // count, blocks * (part + 1) // count) for part in range(count)]
        others = [self._sim.process(self._use_part(number, file, part)) for part in parts[1:]]
        failures = [(yield from self._use_part(number, file, parts[0]))]
        for other in others:
            failures.append((yield other))
        for failure in filter(None, failures):
            raise failure

    def _use_part(self, number: int, file: BlockFile, part: range) -> Steps:
        """Run this part's share of the operations in sequence. Returns the error that ended them, or None."""
        config, draw, block_bytes = self.config, self._draws[number], file.block_bytes
        for _ in range(0, config.operations, config.outstanding):
            yield self._pause(number)
            choice, first = draw.uniform(), part[draw.integer(len(part))]
            count = min(1 + draw.integer(3), part.stop - first) if config.outstanding > 1 else 1
            offset, size_bytes = first * block_bytes, count * block_bytes
            try:
                if choice < 0.5:
                    yield from file.write(offset, size_bytes, [self._generate_value(number) for _ in range(count)])
                elif choice < 0.85:
                    yield from file.read(offset, size_bytes)
                else:
                    yield from file.flush()
            except SimulatedError as error:
                return error
        return None

    def _issue_last_write(self, number: int, file: BlockFile) -> Steps:
        place = self._draws[number].integer(file.size_bytes // file.block_bytes)
        try:
            yield from file.write(place * file.block_bytes, file.block_bytes, [self._generate_value(number)])
        except SimulatedError:
            # No client waits for it.
            return

    def _generate_value(self, number: int) -> bytes:
        self._writes[number] += 1
        return f"{self.name}-{number}.{self._writes[number]}".encode()

    def _pause(self, number: int) -> Any:
        return self._sim.timeout(self.config.think.sample(self._pauses[number]))

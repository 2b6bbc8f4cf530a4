"""Recorder of client histories: each client runs one operation at a time, whose start and end are emitted.

Operations are random or scripted. A scripted operation starts at its scheduled time, or later when its client is free. A
script recorded from a random run therefore reproduces that run's start times, and stays valid when some operations are
removed.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Generator
from functools import partial
from typing import Any, NamedTuple, Protocol
from zlib import crc32

from feitian_sim.kernel import MILLISECOND, SimulatedError, Simulation, Steps
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import Invoked, LoadAccount, LoadStopping, Returned
from feitian_sim.workloads.history_config import HistoryLoad

#: Called at the end of an operation with its outcome (ok, fail, unknown) and result.
Ended = Callable[[str, str], None]
#: Pause before an operation is retried.
AGAIN_NS = 100 * MILLISECOND


class PlannedOperation(NamedTuple):
    """An operation that a client will start."""

    op: str
    key: str
    argument: str


class HistoryClient(Protocol):
    """Service-specific adapter that executes the operations of a history load."""

    service: str

    def draw(self, client: int, number: int, op: str, key: str) -> str:
        """Return the argument for a randomly chosen operation."""
        ...

    def do(self, client: int, wish: PlannedOperation, ended: Ended) -> None:
        """Start the operation; ``ended`` is called once."""
        ...


class HistoryRecorder:
    """Runs and records the operations of all clients of one load."""

    def __init__(self, context: LoadContext, name: str, config: HistoryLoad, ratios: Any, doer: HistoryClient) -> None:
        self._sim: Simulation = context.sim
        self._name = name
        self._config = config
        self._doer = doer
        self._weights = [(op, weight) for op, weight in ratios.model_dump(by_alias=True).items() if weight]
        self._total = sum_sequentially(weight for _, weight in self._weights)
        self._choices = [context.stream(name, f"client-{client}", "choice") for client in range(config.clients)]
        self._pauses = [context.stream(name, f"client-{client}", "think") for client in range(config.clients)]
        self._started = [0] * config.clients
        # Operations of each client that count towards ``operations``.
        self._done = [0] * config.clients
        self._scripts: list[list[Any]] = [[] for _ in range(config.clients)]
        for step in config.script or ():
            self._scripts[step.client].append(step)
        #: Operations started and ended.
        self.started = 0
        self.ended = 0
        self._lasted_ns = 0
        self._results = 0
        self._completion = Completion(context, name, lambda: self.finished)
        context.sim.final_probes.append(self._emit_account)

    @property
    def finished(self) -> bool:
        """Whether every client has completed all its operations."""
        if self._config.script is not None:
            return self.started == self.ended and not any(self._scripts)
        return all(done >= self._config.operations for done in self._done)

    def start(self) -> None:
        """Start all clients."""
        for client in range(self._config.clients):
            if self._config.script is None:
                self._sim.call_at(max(self._config.start, self._sim.now), self._pause, client)
            else:
                self._schedule_scripted(client)

    # Drawn

    def _pause(self, client: int) -> None:
        if self._done[client] < self._config.operations:
            pause_ns, bursts = self._config.think.sample(self._pauses[client]), self._config.bursts
            if bursts is not None:
                due_ns = self._config.start + self._done[client] // bursts.operations * bursts.every
                pause_ns += max(0, due_ns - self._sim.now)
            self._sim.call_later(pause_ns, self._draw_next, client)
        else:
            self._sim.trace(LoadStopping, self._name, self._sim.now)

    def _draw_next(self, client: int) -> None:
        choice = self._choices[client]
        draw, which = choice.uniform() * self._total, choice.uniform()
        op = self._weights[-1][0]
        for name, weight in self._weights:
            if draw < weight:
                op = name
                break
            draw -= weight
        key = self._config.format_key(int(which * self._config.files))
        argument = self._doer.draw(client, self._started[client], op, key)
        self._start(client, PlannedOperation(op, key, argument), self._pause)

    # Scripted

    def _schedule_scripted(self, client: int) -> None:
        if self._scripts[client]:
            due_ns = max(self._scripts[client][0].at, self._sim.now)
            self._sim.call_at(due_ns, self._do_scripted, client)
        elif self._started[client]:
            self._sim.trace(LoadStopping, self._name, self._sim.now)

    def _do_scripted(self, client: int) -> None:
        step = self._scripts[client].pop(0)
        self._start(client, PlannedOperation(step.op, step.key, step.argument), self._schedule_scripted)

    # Both

    def _start(self, client: int, wish: PlannedOperation, then: Callable[[int], None]) -> None:
        number = self._started[client]
        self._started[client] += 1
        self.started += 1
        who = f"{self._name}-{client}"
        wanted = self._sim.facts.wants(Invoked)
        if wanted:
            self._sim.emit(Invoked(self._doer.service, self._name, who, number, wish.key, wish.op, wish.argument))

        started_ns = self._sim.now

        def on_ended(outcome: str, result: str) -> None:
            self.ended += 1
            self._lasted_ns += self._sim.now - started_ns
            self._results = crc32(f"{who} {number} {outcome} {result}\n".encode(), self._results)
            self._done[client] += outcome == "ok" or not self._config.until_answered
            if wanted:
                self._sim.emit(Returned(self._name, who, number, outcome, result))
            self._completion.check()
            then(client)

        self._doer.do(client, wish, on_ended)

    def _emit_account(self) -> None:
        self._sim.emit(LoadAccount(self._name, self.started, self.ended, self._lasted_ns, self._results))


class HistoryOfSteps(ABC):
    """History load whose operations are SimPy generators: it runs each, and records how it ended."""

    service: str
    name: str
    _sim: Simulation
    _recorder: HistoryRecorder
    #: Number of the last operation that the load has added to those of its clients. They count downwards.
    _added = 0
    #: False while the load has work left beside the operations of its clients.
    _is_done = True

    def check(self) -> list[str]:
        """Return no errors: the invariants check for unfinished operations. See :class:`RunningLoad`."""
        return []

    @property
    def finished(self) -> bool:
        """See :class:`Finite`."""
        return self._is_done and self._recorder.finished

    def _record_setup(self, steps: Generator[Any, Any]) -> Generator[Any, Any]:
        """Run the setup steps as a recorded operation, so that the invariants detect a setup that hangs."""
        yield from self._record_steps(PlannedOperation("prepare", "", ""), steps)

    def _record_steps(self, wish: PlannedOperation, steps: Steps | None = None) -> Generator[Any, Any]:
        """Add an operation to the history. ``steps`` must not fail; they return its result, if it has one."""
        self._added -= 1
        client, number = f"{self.name}-0", self._added
        if self._sim.facts.wants(Invoked):
            self._sim.emit(Invoked(self.service, self.name, client, number, wish.key, wish.op, wish.argument))
        result = None if steps is None else (yield from steps)
        if self._sim.facts.wants(Invoked):
            self._sim.emit(Returned(self.name, client, number, "ok", result or ""))

    def _record_with_retries(self, wish: PlannedOperation, attempt: Callable[[], Steps]) -> Generator[Any, Any]:
        """Add an idempotent operation to the history, and retry it until it is answered. Only text counts as a result."""

        def retry() -> Generator[Any, Any, str]:
            while True:
                try:
                    result = yield from attempt()
                    return result if isinstance(result, str) else ""
                except SimulatedError as error:
                    outcome, text = self.classify_error(wish.op, error)
                    if outcome == "ok":
                        return text
                yield self._sim.timeout(AGAIN_NS)

        yield from self._record_steps(wish, retry())

    def _read_back(self, config: HistoryLoad, at_ns: int) -> Generator[Any, Any]:
        """Read every key once more, when the clients have finished and the time ``at_ns`` has come."""
        yield self._sim.timeout(max(0, at_ns - self._sim.now))
        while not self._recorder.finished:
            yield self._sim.timeout(AGAIN_NS)
        for number in range(config.files):
            wish = PlannedOperation("get", config.format_key(number), "")
            yield from self._record_with_retries(wish, partial(self.execute_operation, number % config.clients, wish))

    @abstractmethod
    def draw(self, client: int, number: int, op: str, key: str) -> str:
        """See :class:`HistoryClient`."""

    def do(self, client: int, wish: PlannedOperation, ended: Ended) -> None:
        """See :class:`HistoryClient`."""
        self._sim.process(self._run(client, wish, ended))

    def _run(self, client: int, wish: PlannedOperation, ended: Ended) -> Generator[Any, Any]:
        try:
            result = yield from self.execute_operation(client, wish)
        except SimulatedError as error:
            ended(*self.classify_error(wish.op, error))
        else:
            ended("ok", result)

    @abstractmethod
    def execute_operation(self, client: int, wish: PlannedOperation) -> Generator[Any, Any, str]:
        """Execute the operation and return its result as text."""

    @abstractmethod
    def classify_error(self, op: str, error: Any) -> tuple[str, str]:
        """Map an error to an (outcome, result) pair. An error such as "already exists" counts as a valid result."""

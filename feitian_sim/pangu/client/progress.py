"""Measures how far running reads and writes have come, so that their bytes count when they move.

This only observes: no decision of a client depends on it.
"""

from collections import Counter

from feitian_sim.hardware import Flow
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.facts.core import Progress
from feitian_sim.pangu.reads.locality import ReadLocality
from feitian_sim.runtime.trigger_times import FAULT_CHANGES


class OperationProgress:
    """The progress of one operation, which transfers its data in consecutive steps."""

    __slots__ = ("active", "done_bytes", "flows", "locality", "measured_bytes", "relays", "width")

    def __init__(self) -> None:
        self.active = True
        #: The bytes of the completed steps, and the last result of :meth:`measure`.
        self.done_bytes = self.measured_bytes = 0
        #: The transfers of the present step, each with its chunk.
        self.flows: list[tuple[int, Flow]] = []
        #: The number of chunks whose bytes the present step moves at once.
        self.width = 1
        #: Where a read counts its bytes, if its caller asks for that; and the primary that forwards the present step.
        self.locality: ReadLocality | None = None
        self.relays: tuple[int, ...] = ()

    @property
    def carried_bytes(self) -> int:
        """The bytes moved until now, or until the operation ended."""
        return self.measure() if self.active else self.measured_bytes

    def complete_step(self, size_bytes: int) -> None:
        """Record that a step has moved ``size_bytes``. Its transfers that start late no longer count."""
        self.done_bytes += size_bytes
        # A flow's callbacks refer to the request, and so to this list: break the cycle.
        self.flows.clear()
        self.flows = []

    def measure(self) -> int:
        """Return the bytes moved so far; never less than before.

        Of several transfers of one chunk (hedges, retries) the furthest counts. Different chunks are the fragments from
        which one range is decoded, or the pieces of a stripe, so their mean counts for each chunk of the step.
        """
        by_chunk: dict[int, int] = {}
        for chunk, flow in self.flows:
            by_chunk[chunk] = max(by_chunk.get(chunk, 0), flow.carried_bytes)
        moving_bytes = sum(by_chunk.values()) * self.width // max(self.width, len(by_chunk))
        self.measured_bytes = max(self.measured_bytes, self.done_bytes + moving_bytes)
        return self.measured_bytes


class ProgressMeter:
    """Emits ``pangu.progress`` for all clients of a cell at each sample, and when a fault starts or ends."""

    def __init__(self, sim: Simulation) -> None:
        self._sim = sim
        self._running: dict[OperationProgress, tuple[str, str]] = {}
        self._abandoned: Counter[tuple[str, str]] = Counter()
        self._sampled_ns: int | None = None
        sim.probes.append(self._sample)
        for kind in FAULT_CHANGES:
            sim.facts.subscribe(kind, lambda _time_ns, _fact: self._sample())

    def start(self, progress: OperationProgress, load: str, op: str) -> None:
        """Start to sample an operation."""
        self._running[progress] = load, op

    def end(self, progress: OperationProgress, *, ok: bool) -> None:
        """Stop sampling an operation. If it has succeeded, its ``pangu.operation`` accounts for its bytes."""
        key = self._running.pop(progress)
        progress.active = False
        if ok:
            progress.measured_bytes = progress.done_bytes
        else:
            self._abandoned[key] += progress.measured_bytes

    def _sample(self) -> None:
        if self._sampled_ns == self._sim.now:
            return
        self._sampled_ns = self._sim.now
        in_flight: Counter[tuple[str, str]] = Counter()
        for progress, key in self._running.items():
            in_flight[key] += progress.measure()
        for key in in_flight + self._abandoned:
            self._sim.emit(Progress(*key, in_flight[key], self._abandoned[key]))

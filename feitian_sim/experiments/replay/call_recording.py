"""Records the RPCs of a run and the lifetimes of its daemon processes, while the run is repeated.

Runs are deterministic, so ordinary runs need not store RPCs and have no recording overhead.
"""

from dataclasses import dataclass
from math import inf

from feitian_sim.hardware.facts import ProcessEnded, ProcessStarted
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.facts import FactBus
from feitian_sim.kuafu.facts import CallAnswered, CallArrived, CallEnded, CallMade


@dataclass(slots=True)
class Stay:
    """A trace span: one side of a call, or the lifetime of a daemon process. ``end_ns`` is None while open."""

    machine: str
    process: str
    start_ns: int
    end_ns: int | None = None
    error: str = ""

    def end(self, time_ns: int, error: str = "") -> None:
        """Close the span, unless it is already closed."""
        if self.end_ns is None:
            self.end_ns, self.error = time_ns, error


@dataclass(slots=True)
class Call:
    """A recorded call: the caller's span, and the server's span if the request arrived."""

    method: str
    address: str
    caller: Stay
    server: Stay | None = None


class CallRecording:
    """Records up to ``maximum`` calls made within a time window, and the lifetimes of all daemon processes."""

    def __init__(self, from_s: float = 0.0, to_s: float = inf, maximum: float = inf) -> None:
        self._from_ns, self._to_ns, self._maximum = from_s * SECOND, to_s * SECOND, maximum
        #: By number, in order.
        self.calls: dict[int, Call] = {}
        #: By machine, role and incarnation: the version and the span.
        self.lives: dict[tuple[str, str, int], tuple[str, Stay]] = {}
        #: Calls of that time for which there was no room, and when the first of them was made.
        self.left_out = 0
        self.full_at_s = inf

    def subscribe(self, facts: FactBus) -> None:
        """Subscribe to the facts of a simulation before anything is built."""
        facts.subscribe(CallMade, self._on_call_made)
        facts.subscribe(CallArrived, self._on_call_arrived)
        facts.subscribe(CallAnswered, self._on_call_answered)
        facts.subscribe(CallEnded, self._on_call_ended)
        facts.subscribe(ProcessStarted, self._process_started)
        facts.subscribe(ProcessEnded, self._process_ended)

    def _on_call_made(self, time_ns: int, fact: CallMade) -> None:
        if not self._from_ns <= time_ns <= self._to_ns:
            return
        if len(self.calls) < self._maximum:
            self.calls[fact.number] = Call(fact.method, fact.address, Stay(fact.machine, fact.process, time_ns))
        else:
            self.left_out += 1
            self.full_at_s = min(self.full_at_s, time_ns / SECOND)

    def _on_call_arrived(self, time_ns: int, fact: CallArrived) -> None:
        call = self.calls.get(fact.number)
        if call is not None and call.server is None:
            call.server = Stay(fact.machine, fact.process, time_ns)

    def _on_call_answered(self, time_ns: int, fact: CallAnswered) -> None:
        call = self.calls.get(fact.number)
        if call is not None and call.server is not None:
            call.server.end(time_ns, fact.error)

    def _on_call_ended(self, time_ns: int, fact: CallEnded) -> None:
        if fact.number in self.calls:
            self.calls[fact.number].caller.end(time_ns, fact.error)

    def _process_started(self, time_ns: int, fact: ProcessStarted) -> None:
        self.lives[fact.machine, fact.role, fact.incarnation] = fact.version, Stay(fact.machine, fact.role, time_ns)

    def _process_ended(self, time_ns: int, fact: ProcessEnded) -> None:
        self.lives[fact.machine, fact.role, fact.incarnation][1].end(time_ns)

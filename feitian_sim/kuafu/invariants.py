"""Invariants of Kuafu: calls, flow control, and the underlying messages and queues.

Calls are checked end to end, using request numbers that the workload assigns. These numbers are independent of the
protocol, whose request ids and reply tables are not trusted.

Credits are recomputed from the messages sent and received, then compared with each account's own count. Requests,
answers and notes stay in order even when messages are lost or delayed. Blocks are unordered.

The scenario sets two queue limits: ``kuafu.window`` (KF3) and ``kuafu.inbox`` (G3). Callers that wait for credit,
commands that wait at a leader and jobs that wait for a disk or a core are limited only by their deadlines.
"""

from collections import deque
from typing import TYPE_CHECKING, Protocol

from feitian_sim.checking import protocols
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.kernel.fault_traits import find_traits

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.kuafu import facts


class _FaultStarted(Protocol):
    """The fields of the fact ``faults.started``."""

    fault_kind: str


class _RpcEnded(Protocol):
    """The fields of the fact ``kuafu.rpc_ended``."""

    load: str
    number: int
    error: str
    answered: int
    late_ns: int


class _RpcStarted(Protocol):
    """The fields of the fact ``kuafu.rpc_started``."""

    load: str
    number: int
    until_ns: int


class _InboxFilled(Protocol):
    """The fields of the fact ``kuafu.inbox_filled``."""

    server: str
    size_bytes: int
    held_bytes: int
    max_bytes: int


class AtMostOnce(Invariant):
    """KF1: a non-repeatable call runs at most once, across all servers and restarts."""

    id = "KF1"
    name = "kuafu.at-most-once"
    needs = ("rpc",)
    claim = "a call that must not run twice runs at most once, however often and wherever it is retried"
    remedy = "give the rpc load calls that run at most once"

    def __init__(self) -> None:
        super().__init__()
        self._ran: dict[tuple[str, int], str] = {}

    @on("kuafu.rpc_run")
    def _on_served(self, now_ns: int, fact: protocols.RpcRun) -> None:
        if fact.repeatable:
            return
        self.evaluated += 1
        before = self._ran.get((fact.load, fact.number))
        if before is not None:
            self.violate(now_ns, f"request {fact.number} of {fact.load} ran at {before} and again at {fact.server}")
        self._ran[fact.load, fact.number] = fact.server


class RepliesMatch(Invariant):
    """KF2: replies belong to their requests, and errors do not hide an execution."""

    id = "KF2"
    name = "kuafu.replies-match-requests"
    needs = ("rpc",)
    claim = "a caller gets the reply to its own request, and only if that has run; a refused call never runs"

    def __init__(self) -> None:
        super().__init__()
        self._ran: dict[tuple[str, int], None] = {}
        # Calls whose error says that they have not run.
        self._refused: dict[tuple[str, int], str] = {}

    @on("kuafu.rpc_run")
    def _on_served(self, now_ns: int, fact: protocols.RpcRun) -> None:
        self._ran[fact.load, fact.number] = None
        self._check_refused(now_ns, fact.load, fact.number)

    def _check_refused(self, now_ns: int, load: str, number: int) -> None:
        if (load, number) in self._refused and (load, number) in self._ran:
            self.violate(now_ns, f"request {number} of {load} has run, and ended as {self._refused[load, number]}")

    @on("kuafu.rpc_ended")
    def _on_call_ended(self, now_ns: int, fact: _RpcEnded) -> None:
        if fact.error in ("refused", "unavailable", "too-large"):
            self._refused[fact.load, fact.number] = fact.error
            self._check_refused(now_ns, fact.load, fact.number)
        if fact.error:
            return
        self.evaluated += 1
        if fact.answered != fact.number:
            self.violate(now_ns, f"request {fact.number} of {fact.load} got the reply to {fact.answered}")
        if (fact.load, fact.number) not in self._ran:
            self.violate(now_ns, f"request {fact.number} of {fact.load} got a reply and never ran")


class EndsByItsDeadline(Invariant):
    """KF6: every call ends exactly once, by its deadline."""

    id = "KF6"
    name = "kuafu.deadlines"
    needs = ("rpc",)
    claim = "every call ends once, by its deadline"

    def __init__(self) -> None:
        super().__init__()
        # The deadline of each call that has not ended.
        self._open: dict[tuple[str, int], int] = {}

    @on("kuafu.rpc_started")
    def _on_started(self, now_ns: int, fact: _RpcStarted) -> None:
        self._open[fact.load, fact.number] = fact.until_ns

    @on("kuafu.rpc_ended")
    def _on_call_ended(self, now_ns: int, fact: _RpcEnded) -> None:
        self.evaluated += 1
        if fact.late_ns > 0:
            self.violate(now_ns, f"request {fact.number} of {fact.load} ended {fact.late_ns} ns after its deadline")
        if self._open.pop((fact.load, fact.number), None) is None:
            self.violate(now_ns, f"request {fact.number} of {fact.load} ended twice")

    def at_end(self, now_ns: int) -> None:
        """Check the calls that never ended."""
        for (load, number), until_ns in self._open.items():
            if until_ns < now_ns:
                self.violate(now_ns, f"request {number} of {load} has not ended; its deadline was {until_ns} ns")


class NoEarlyTimeouts(Invariant):
    """KF8: no request times out before its own deadline, even if it waits for a lookup that it shares with others.

    This covers the clients of Kuafu, Pangu, Fuxi's services, OTS, OSS, ECS, RDS, ODPS and ACE. Nuwa's operations have no
    deadline. A client does not start a backoff that would end after the deadline, so it may fail one backoff earlier.
    """

    id = "KF8"
    name = "kuafu.no-early-timeouts"
    needs = ("rpc", "pangu", "fuxi")
    is_incidental = True
    claim = "a request times out only when its own deadline leaves no time for another attempt"
    remedy = "a request must time out: shorten a client's deadline, and set no attempts, retry budget or circuit breaker"

    @on("kuafu.request_timed_out")
    def _on_timeout(self, now_ns: int, fact: facts.RequestTimedOut) -> None:
        if fact.may_give_up:
            return
        self.evaluated += 1
        left_ns = fact.until_ns - now_ns
        if left_ns > fact.longest_backoff_ns:
            self.violate(now_ns, f"a request to {fact.service} timed out {left_ns / 1e9:.3f} s before its deadline")


class CreditsAreConserved(Invariant):
    """KF3: bytes in flight stay within the flow-control window, and all credits are returned."""

    id = "KF3"
    name = "kuafu.credits-conserved"
    needs = ("rpc",)
    claim = "the bytes in flight stay within the window, and all credits of a request come back with its answer"

    def __init__(self) -> None:
        super().__init__()
        # By account: bytes and messages in flight.
        self._balances: dict[str, list[int]] = {}

    @on("kuafu.envelope_left")
    def _on_departure(self, now_ns: int, fact: facts.EnvelopeLeft) -> None:
        if not fact.size_bytes:
            return
        self.evaluated += 1
        balance = self._balances.setdefault(fact.account, [0, 0])
        balance[0] += fact.size_bytes
        balance[1] += 1
        if fact.used_bytes != balance[0]:
            self.violate(now_ns, f"{fact.account} says that {fact.used_bytes} bytes are in flight, not {balance[0]}")
        if balance[0] > fact.window_bytes and balance[1] > 1:
            self.violate(now_ns, f"{fact.account} has {balance[0]} bytes in flight, its window is {fact.window_bytes}")

    @on("kuafu.envelope_arrived")
    def _on_arrival(self, now_ns: int, fact: facts.EnvelopeArrived) -> None:
        if fact.sort != "request":
            # Notes and answers return their own credits.
            self._free(fact.account, fact.size_bytes)
        if fact.frees:
            self._free(fact.frees, fact.frees_bytes)

    def _free(self, account: str, size_bytes: int) -> None:
        balance = self._balances.get(account)
        if balance is not None and size_bytes:
            balance[0] -= size_bytes
            balance[1] -= 1

    @on("kuafu.account_reported")
    def _on_report(self, now_ns: int, fact: facts.AccountReported) -> None:
        self.evaluated += 1
        known = self._balances.get(fact.account, [0])[0]
        if fact.used_bytes != known:
            self.violate(now_ns, f"{fact.account} says that {fact.used_bytes} bytes are in flight, not {known}")


class NoStarvation(Invariant):
    """KF4: senders (flows) that wait for flow-control credit are served fairly, and none starves.

    While a flow's first message waits, another flow may send one quantum per elapsed round-robin round, plus one message.
    See Shreedhar and Varghese, "Efficient fair queueing using deficit round robin", SIGCOMM 1995.

    The first window after a handshake is not counted: until it is used up, no flow waits for credit.
    """

    id = "KF4"
    name = "kuafu.no-starvation"
    needs = ("rpc",)
    claim = "flows that wait for credit take turns fairly, and none waits for ever"
    remedy = "flows must wait for credit: give the rpc load larger requests, or kuafu a smaller window"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        self._config = config
        # By account and flow: the messages that wait, in order.
        self._waiting: dict[str, dict[str, deque[_Waits]]] = {}

    @on("kuafu.envelope_made")
    def _on_request_made(self, now_ns: int, fact: facts.EnvelopeMade) -> None:
        flows = self._waiting.setdefault(fact.account, {})
        flows.setdefault(fact.flow, deque()).append(_Waits(now_ns, fact))

    @on("kuafu.envelope_left")
    def _on_departure(self, now_ns: int, fact: facts.EnvelopeLeft) -> None:
        flows = self._waiting.get(fact.account)
        mine = flows.get(fact.flow) if flows is not None else None
        if flows is None or not mine or (mine[0].number, mine[0].sort) != (fact.number, fact.sort):
            return
        self.evaluated += 1
        mine.popleft()
        if not mine:
            del flows[fact.flow]
        if fact.at_handshake:
            return
        for flow, waits in flows.items():
            if flow == fact.flow:
                continue
            head = waits[0]
            passed, largest = head.passed.get(fact.flow, (0, 0))
            passed, largest = passed + fact.size_bytes, max(largest, fact.size_bytes)
            head.passed[fact.flow] = passed, largest
            rounds = -(-head.size_bytes // head.quantum_bytes) + 2
            maximum = rounds * head.quantum_bytes + largest
            if passed > maximum:
                text = f"{fact.flow} sent {passed} bytes while {head.size_bytes} of {flow} waited, {maximum} are the most"
                self.violate(now_ns, f"{text} ({fact.account})")

    def settled(self, now_ns: int) -> bool:
        """Return False, so the run never ends early: a stuck message shows only at the liveness deadline."""
        return False

    @on("kuafu.account_reported")
    def _on_report(self, now_ns: int, fact: facts.AccountReported) -> None:
        """Check at the end of the run that no message between healthy machines has waited too long for credit."""
        liveness = self._config.liveness
        flows = self._waiting.get(fact.account)
        if liveness is None or not flows or not {fact.machine, fact.peer} <= {*liveness.core}:
            return
        since_ns = now_ns - self._config.converge
        for flow, waits in flows.items():
            self.evaluated += 1
            if waits[0].since_ns < since_ns:
                waited_s = (now_ns - waits[0].since_ns) / 1e9
                self.violate(
                    now_ns, f"{waits[0].size_bytes} bytes of {flow} have waited {waited_s:.1f} s ({fact.account})"
                )


class _Waits:
    """A message waiting for credit, and the bytes that other senders sent while it was first in its queue."""

    __slots__ = ("number", "passed", "quantum_bytes", "since_ns", "size_bytes", "sort")

    def __init__(self, now_ns: int, fact: facts.EnvelopeMade) -> None:
        self.since_ns = now_ns
        self.number: int = fact.number
        self.sort: str = fact.sort
        self.size_bytes: int = fact.size_bytes
        self.quantum_bytes: int = fact.quantum_bytes
        #: By flow: bytes sent, and the size of its largest message.
        self.passed: dict[str, tuple[int, int]] = {}


class StreamsKeepTheirOrder(Invariant):
    """KF5: requests, answers and notes arrive in the order in which they were sent on a connection."""

    id = "KF5"
    name = "kuafu.in-order-delivery"
    needs = ("rpc",)
    claim = "calls, replies and notes arrive once, and in the order in which they left, in each direction of a connection"

    def __init__(self) -> None:
        super().__init__()
        self._streams: dict[str, deque[tuple[str, int]]] = {}

    @on("kuafu.envelope_left")
    def _on_departure(self, now_ns: int, fact: facts.EnvelopeLeft) -> None:
        if fact.stream:
            self._streams.setdefault(fact.stream, deque()).append((fact.sort, fact.number))

    @on("kuafu.envelope_arrived")
    def _on_arrival(self, now_ns: int, fact: facts.EnvelopeArrived) -> None:
        if not fact.stream:
            return
        self.evaluated += 1
        stream = self._streams.get(fact.stream)
        first = stream.popleft() if stream else None
        if first != (fact.sort, fact.number):
            before = "nothing was to come" if first is None else f"{first[0]} {first[1]} was to come before"
            self.violate(now_ns, f"{fact.sort} {fact.number} arrived where {before} ({fact.stream})")


class OneOutcome(Invariant):
    """G2: every message is either delivered or lost, exactly once, and is lost only because of a fault."""

    id = "G2"
    name = "kuafu.delivered-or-lost-once"
    needs = ("rpc",)
    claim = "a message either arrives or is lost, once, and is lost only because of a fault or a machine that is down"
    remedy = "messages must be lost or delayed: choose a profile with network faults"

    def __init__(self, config: CheckConfig) -> None:
        super().__init__()
        self._config = config
        self._in_flight: dict[int, tuple[int, hardware_facts.MessageLeft]] = {}
        # Machines that have been down, and whether a fault may have affected the network.
        self._was_down: set[str] = set()
        self._has_network_fault = False

    @on("hardware.machine_crashed", "hardware.machine_switched_off")
    def _on_down(self, now_ns: int, fact: hardware_facts.MachineCrashed | hardware_facts.MachineSwitchedOff) -> None:
        self._was_down.add(fact.machine)

    @on("faults.started")
    def _on_injected(self, now_ns: int, fact: _FaultStarted) -> None:
        self._has_network_fault |= not find_traits(fact.fault_kind).is_local

    @on("hardware.message_left")
    def _on_departure(self, now_ns: int, fact: hardware_facts.MessageLeft) -> None:
        self._in_flight[fact.number] = (now_ns, fact)

    @on("hardware.message_arrived")
    def _on_arrival(self, now_ns: int, fact: hardware_facts.MessageArrived) -> None:
        self.evaluated += 1
        if self._in_flight.pop(fact.number, None) is None:
            self.violate(now_ns, f"message {fact.number} arrived, and had arrived or been lost before")

    @on("hardware.message_lost")
    def _on_lost(self, now_ns: int, fact: hardware_facts.MessageLost) -> None:
        self.evaluated += 1
        known = self._in_flight.pop(fact.number, None)
        if known is None:
            self.violate(now_ns, f"message {fact.number} was lost, and had arrived or been lost before")
            return
        source, target = known[1].source, known[1].target
        if self.excuse("endpoint-down", source in self._was_down or target in self._was_down):
            return
        # Run-wide by design: the invariant does not know the routes of messages.
        if not self.excuse("after-a-network-fault", self._has_network_fault):
            self.violate(now_ns, f"message {fact.number} from {source} to {target} was lost without a fault")

    def settled(self, now_ns: int) -> bool:
        """Return False, so the run never ends early: a stuck message shows only at the liveness deadline."""
        return False

    def at_end(self, now_ns: int) -> None:
        """Check that no message between healthy machines is in flight for longer than the liveness bound."""
        liveness = self._config.liveness
        if liveness is None:
            return
        since_ns = now_ns - self._config.converge
        for number, (left_ns, fact) in self._in_flight.items():
            if left_ns >= since_ns:
                break
            if fact.notifies_loss and fact.source in liveness.core and fact.target in liveness.core:
                way = f"from {fact.source} to {fact.target}"
                self.violate(
                    now_ns, f"message {number} {way} left at {left_ns / 1e9:.6f} s and neither arrived nor was lost"
                )


class QueuesAreBounded(Invariant):
    """G3: the bytes of unanswered requests that a server holds stay within its inbox limit."""

    id = "G3"
    name = "kuafu.bounded-queues"
    needs = ("rpc",)
    claim = "a process holds no more bytes of requests than its inbox allows, except for a single larger request"
    remedy = "a server must hold requests: give the rpc load more clients, or a smaller kuafu.inbox"

    @on("kuafu.inbox_filled")
    def _on_queue_filled(self, now_ns: int, fact: _InboxFilled) -> None:
        self.evaluated += 1
        if fact.held_bytes > max(fact.max_bytes, fact.size_bytes):
            self.violate(
                now_ns, f"{fact.server} holds {fact.held_bytes} bytes of requests, {fact.max_bytes} are the most"
            )


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Kuafu."""
    return [
        OneOutcome(context.config),
        QueuesAreBounded(),
        AtMostOnce(),
        RepliesMatch(),
        EndsByItsDeadline(),
        NoEarlyTimeouts(),
        CreditsAreConserved(),
        NoStarvation(context.config),
        StreamsKeepTheirOrder(),
    ]

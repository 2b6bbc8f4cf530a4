"""Records the messages of a time window, with their senders, receivers and arrivals, while a run is repeated."""

import re
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from feitian_sim.experiments.replay.message_text import format_message
from feitian_sim.kernel import MILLISECOND
from feitian_sim.kernel.facts import FactBus
from feitian_sim.kernel.names import NAME_PART_PATTERN, strip_incarnation
from feitian_sim.kuafu.address import TcpAddress
from feitian_sim.kuafu.call import CallError, Request
from feitian_sim.kuafu.facts import (
    LeadershipAssigned,
    LeadershipExposed,
    MessageArrived,
    MessageSent,
    PortOpened,
    ProcessChanged,
    ResultArrived,
    ResultSent,
)

#: The most messages that a sequence diagram shows.
MAX_MESSAGES = 200
#: A message that takes at least this long is late: its label has the time of its arrival.
LATE_NS = MILLISECOND
#: The role of every process that is no server, such as the client of a load.
CLIENT_ROLE = "client"
_ADDRESS = re.compile(rf"tcp://{NAME_PART_PATTERN}/{NAME_PART_PATTERN}:\d+")


class Process(NamedTuple):
    """A process through all its restarts. It may have several addresses."""

    role: str
    machine: str
    name: str


@dataclass(slots=True)
class Message:
    """A call, a reply or a one-way message between two addresses."""

    #: The position among all messages and changes of the recording.
    position: int
    sent_ns: int
    sender: str
    receiver: str
    kind: Literal["call", "reply", "one-way"]
    text: str
    #: The envelope of the message, or of the call that it answers; None if it has none.
    request: Request | None
    #: The error that a reply carries.
    error: CallError | None = None
    #: When the receiving process got it. A fault may duplicate a one-way message.
    arrivals_ns: list[int] = field(default_factory=list)
    #: Whether a reply arrived after its call had ended.
    is_ignored: bool = False

    @property
    def is_in_transit(self) -> bool:
        """Whether the message was still on the network when the run ended."""
        if self.arrivals_ns or self.request is None:
            return False
        return self.request.stage == "in-transit" and self.request.end.connection.plain

    @property
    def is_lost(self) -> bool:
        """Whether the message never reached its process, and was not on the network when the run ended."""
        return not self.arrivals_ns and not self.is_in_transit


class Change(NamedTuple):
    """Something that happened to the process at ``address``. For a call that failed, ``peer`` is the called address."""

    position: int
    time_ns: int
    address: str
    text: str
    peer: str = ""


def _is_deadline(error: CallError | None) -> bool:
    return error is not None and error.kind == "deadline"


class MessageRecording:
    """Records the messages that are sent from ``from_ns`` to ``to_ns``, both included, and all their later arrivals.

    It also records earlier calls and one-way messages that arrive late, within that time. Of each pair of addresses it
    keeps one message more than a diagram can show, and only counts the others.
    """

    def __init__(self, from_ns: int, to_ns: int) -> None:
        self.from_ns = from_ns
        self.to_ns = to_ns
        self.messages: list[Message] = []
        self.changes: list[Change] = []
        #: The number of messages by the addresses of the sender and the receiver.
        self.counts: Counter[tuple[str, str]] = Counter()
        #: Every process of the run that opened a port, by address.
        self.processes: dict[str, Process] = {}
        #: By time, the position at which the first fault of that instant started or ended.
        self.fault_positions: dict[int, int] = {}
        self._by_envelope: dict[object, Message] = {}
        # By envelope: what was sent before the window and has not arrived, with its time.
        self._earlier: dict[object, tuple[int, MessageSent]] = {}
        # Of users' servers, by address: how to query the leadership, and the last answer.
        self._leadership_queries: dict[str, Callable[[], bool]] = {}
        self._was_leader: dict[str, bool] = {}
        # By the number of the call.
        self._replies: dict[int, Message] = {}
        self._open_calls: dict[int, MessageSent] = {}

    def subscribe(self, facts: FactBus) -> None:
        """Subscribe to the facts of a simulation before anything is built."""
        for fault_kind in ("faults.started", "faults.ended"):
            facts.subscribe(fault_kind, self._add_fault)
        facts.subscribe(PortOpened, self._add_process)
        facts.subscribe(ProcessChanged, self._add_change)
        facts.subscribe(LeadershipExposed, self._add_leadership_query)
        for kind in (LeadershipAssigned, MessageSent, MessageArrived, ResultSent, ResultArrived):
            facts.subscribe(kind, self._poll_leaders)
        facts.subscribe(MessageSent, self._add_message)
        facts.subscribe(MessageArrived, self._add_arrival)
        facts.subscribe(ResultSent, self._add_reply)
        facts.subscribe(ResultArrived, self._add_result)

    def get_process(self, address: str) -> Process:
        """Return the process at an address, or a placeholder if no process has ever listened there."""
        return self.processes.get(address) or Process("unknown", TcpAddress.parse(address).machine, address)

    def replace_addresses(self, text: str) -> str:
        """Replace each address of a known process by its machine, with its role if the machine has other processes."""

        def name_process(match: re.Match[str]) -> str:
            process = self.processes.get(match[0])
            if process is None:
                return match[0]
            is_alone = all(other == process for other in self.processes.values() if other.machine == process.machine)
            return process.machine if is_alone else f"{process.role} on {process.machine}"

        return _ADDRESS.sub(name_process, text)

    def covers(self, time_ns: int) -> bool:
        """Return whether a time lies in the window."""
        return self.from_ns <= time_ns <= self.to_ns

    @property
    def _position(self) -> int:
        return len(self.messages) + len(self.changes)

    def _count(self, time_ns: int, sender: str, receiver: str) -> bool:
        """Count a message if it is in the window. Return whether to keep it."""
        if not self.covers(time_ns):
            return False
        self.counts[sender, receiver] += 1
        return self.counts[sender, receiver] <= MAX_MESSAGES + 1

    def _add_fault(self, time_ns: int, _: object) -> None:
        self.fault_positions.setdefault(time_ns, self._position)

    def _add_process(self, _: int, fact: PortOpened) -> None:
        name = strip_incarnation(fact.process)
        self.processes[fact.address] = Process(fact.role or CLIENT_ROLE, fact.machine, name)

    def _add_change(self, time_ns: int, fact: ProcessChanged) -> None:
        if self.covers(time_ns):
            self.changes.append(Change(self._position, time_ns, fact.address, fact.text))

    def _add_leadership_query(self, _: int, fact: LeadershipExposed) -> None:
        self._leadership_queries[fact.address] = fact.is_leader
        self._was_leader[fact.address] = False

    def _poll_leaders(self, time_ns: int, _: object) -> None:
        """Note a user's server that has become a leader. If ``is_leader`` is computed, only a message reveals that."""
        for address, query in self._leadership_queries.items() if time_ns <= self.to_ns else ():
            is_leader = query()
            if is_leader and not self._was_leader[address]:
                self._add_change(time_ns, ProcessChanged(address, "is now the leader"))
            self._was_leader[address] = is_leader

    def _add_message(self, time_ns: int, fact: MessageSent) -> None:
        if fact.number and time_ns <= self.to_ns:
            self._open_calls[fact.number] = fact
        if time_ns < self.from_ns:
            self._earlier[fact.envelope] = time_ns, fact
        elif self._count(time_ns, fact.sender, fact.receiver):
            self._keep_message(time_ns, fact)

    def _keep_message(self, sent_ns: int, fact: MessageSent) -> None:
        message = Message(
            position=self._position,
            sent_ns=sent_ns,
            sender=fact.sender,
            receiver=fact.receiver,
            kind="call" if fact.number else "one-way",
            text=format_message(fact.message),
            request=fact.envelope if isinstance(fact.envelope, Request) else None,
        )
        self.messages.append(message)
        self._by_envelope[fact.envelope] = message

    def _add_arrival(self, time_ns: int, fact: MessageArrived) -> None:
        if (earlier := self._earlier.pop(fact.envelope, None)) is not None:
            sent_ns, sent = earlier
            if time_ns - sent_ns >= LATE_NS and self._count(time_ns, sent.sender, sent.receiver):
                self._keep_message(sent_ns, sent)
        if (message := self._by_envelope.get(fact.envelope)) is not None:
            message.arrivals_ns.append(time_ns)

    def _add_reply(self, time_ns: int, fact: ResultSent) -> None:
        request = fact.request
        if not self._count(time_ns, request.address, request.caller.address):
            return
        if _is_deadline(fact.error):
            text = f"{format_message(request.message)} is dropped after its deadline"
        elif fact.error is not None:
            text = f"{format_message(request.message)} fails: {fact.error.kind}"
        elif fact.message is None:
            text = f"{format_message(request.message)} is done"
        else:
            text = format_message(fact.message)
        reply = Message(
            position=self._position,
            sent_ns=time_ns,
            sender=request.address,
            receiver=request.caller.address,
            kind="reply",
            text=text,
            request=request,
            error=fact.error,
        )
        self.messages.append(reply)
        self._replies[request.number] = reply

    def _add_result(self, time_ns: int, fact: ResultArrived) -> None:
        reply = self._replies.get(fact.number)
        call = self._open_calls.pop(fact.number, None)
        if reply is not None and reply.error is fact.error:
            reply.arrivals_ns.append(time_ns)
            reply.is_ignored = not fact.is_awaited and not _is_deadline(fact.error)
        elif call is not None and fact.error is not None and fact.is_awaited and self.covers(time_ns):
            outcome = "times out" if _is_deadline(fact.error) else f"fails: {fact.error.kind}"
            text = f"{format_message(call.message)} {outcome}"
            self.changes.append(Change(self._position, time_ns, call.sender, text, peer=call.receiver))

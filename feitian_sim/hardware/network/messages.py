"""Messages: small transfers, one event each, with propagation, transmission, queueing, jitter and loss.

A message leaves through its machine's NIC, which sends one after the other at line rate. It travels, and enters through
the receiver's NIC, which takes messages one after the other in order of arrival. The sender's queue is represented by the
time until which its NIC is busy. The receiver's queue is computed when the first of the arrived messages would be
received: on an idle NIC that is the only event of the message, and only a message that has to wait costs a second one.
The packets of a large message are pipelined through both NICs, unless a fault affects its path.

The receiver's n threads are one queue that is n times as fast as a thread, followed by the rest of one thread's time
(Seidmann, Schweitzer and Shalev-Oren, 1987). That has the throughput and the idle latency of a pool, and keeps the order.

A message in flight is independent of its sender: the sender's death no longer stops it, the receiver's does. Before it is
delivered, it is charged to the links between the switches, and to the NICs that carry bulk flows (:mod:`.link_queues`).
It costs further events only if it has to wait there.

Over a clogged link nothing moves: messages are held and arrive when the clog ends. A fault injector decides about other
faults of single messages (:mod:`.message_faults`); a run without an injector skips that step.
"""

from collections import defaultdict, deque
from collections.abc import Callable
from dataclasses import dataclass
from heapq import heappop, heappush
from typing import TYPE_CHECKING, Any

from feitian_sim.hardware.facts import FrameDropped, MessageLeft
from feitian_sim.hardware.network.link_queues import LinkQueues
from feitian_sim.hardware.network.message_faults import MessageFault, MessageInjector
from feitian_sim.hardware.network.message_trace import MessageTracer
from feitian_sim.hardware.network.topology import NIC
from feitian_sim.kernel import MILLISECOND, SECOND, Owner, Stream

if TYPE_CHECKING:
    from feitian_sim.hardware.network.network import Network
    from feitian_sim.hardware.network.topology import Station

_UNSERVED = -1
#: A thread that needs longer for one message has its backlog rescheduled when it gets faster. Other threads have a short
#: backlog.
SLOW_THREAD_NS = 2 * MILLISECOND
#: Draws of jitter that are computed at once for a new pair of machines: a connection and a few calls need as many.
_FIRST_JITTERS = 16
_UNHARMED = MessageFault()
#: The largest packet: a jumbo frame of Ethernet.
PACKET_BYTES = 9000


def _compute_overlap_ns(size_bytes: int, out_nic_ns: int, in_nic_ns: int) -> int:
    """Return how long both NICs work on a message at once: the faster NIC's time for all but one packet."""
    return min(out_nic_ns, in_nic_ns) * max(0, size_bytes - PACKET_BYTES) // max(1, size_bytes)


@dataclass(slots=True, eq=False, repr=False)
class _Message:
    """Message between two machines. ``through_ns``: when the receiver has taken it in, once that is computed."""

    pair: _Pair
    size_bytes: int
    nic_ns: int
    take_ns: int
    tail_ns: int
    #: Time of delivery if no other message is before it.
    due_ns: int
    deliver: Callable[..., object]
    args: tuple[Any, ...]
    on_loss: Callable[..., object] | None
    through_ns: int = _UNSERVED

    def get_carried_event(self) -> tuple[str, Callable[..., object], tuple[Any, ...]]:
        """Return the target machine's name and the delivery callback with its arguments, for event traces."""
        return self.pair.target.name, self.deliver, self.args

    def retime(self, nic_ns: int, take_ns: int) -> _Message:
        """Return a copy of the message with new timings, and turn the original's pending event into a no-op."""
        new = _Message(
            self.pair, self.size_bytes, nic_ns, take_ns, self.tail_ns, 0, self.deliver, self.args, self.on_loss
        )
        self.deliver, self.on_loss, self.size_bytes, self.nic_ns, self.take_ns = _skip_delivery, None, 0, 0, 0
        return new


def _skip_delivery(*_: object) -> None:
    """No-op delivery for a message that has been replaced."""


class _Outlet:
    """The queue at a sender's NIC: the time until which the NIC is busy."""

    __slots__ = ("busy_ns", "free_ns")

    def __init__(self) -> None:
        self.free_ns = 0
        self.busy_ns = 0


class _Inlet:
    """The FIFO queues at a receiver's NIC and at the threads that receive messages."""

    __slots__ = ("_free_ns", "_taken_ns", "busy_ns", "coming", "late", "thread_busy_ns", "threads")

    def __init__(self) -> None:
        #: A heap by time of arrival; of those that arrive at once the one sent first goes first.
        self.coming: list[tuple[int, int, _Message]] = []
        #: Messages that have arrived and wait for a slow thread, in order; some may be through by now.
        self.late: deque[_Message] | None = None
        self._free_ns = 0
        self._taken_ns = 0
        self.busy_ns = self.thread_busy_ns = 0
        self.threads = 1

    def serve(self, now_ns: int) -> None:
        """Compute the delivery times of the messages that have arrived by ``now_ns``, in arrival order."""
        coming, free_ns, taken_ns = self.coming, self._free_ns, self._taken_ns
        while coming and coming[0][0] <= now_ns:
            there_ns, _, message = heappop(coming)
            through_ns = free_ns = (there_ns if there_ns > free_ns else free_ns) + message.nic_ns
            self.busy_ns += message.nic_ns
            if message.take_ns:
                self.thread_busy_ns += message.take_ns
                through_ns, turn_ns = free_ns + message.take_ns, taken_ns + message.take_ns // self.threads
                through_ns = taken_ns = turn_ns if turn_ns > through_ns else through_ns
                if message.take_ns > SLOW_THREAD_NS:
                    self.note_late(message, now_ns)
            message.through_ns = through_ns + message.tail_ns
        self._free_ns, self._taken_ns = free_ns, taken_ns

    def note_late(self, message: _Message, now_ns: int) -> None:
        """Record a message that waits for a slow thread, so that it can be rescheduled if the thread gets faster."""
        if self.late is None:
            self.late = deque()
        while self.late and self.late[0].through_ns <= now_ns:
            self.late.popleft()
        self.late.append(message)

    def clear(self, now_ns: int) -> None:
        """Mark the NIC and the receiving thread as free at ``now_ns``, before their messages are rescheduled."""
        self._free_ns, self._taken_ns = min(self._free_ns, now_ns), min(self._taken_ns, now_ns)


@dataclass(slots=True, eq=False, repr=False)
class _Route:
    """The links between two NICs, which many pairs of machines have in common."""

    links: tuple[int, ...]
    #: Those of them on which messages may have to wait.
    contended: tuple[int, ...]


@dataclass(slots=True, eq=False, repr=False)
class _Pair:
    """Cached path data for messages from one machine to another, valid while no link is degraded."""

    source: Station
    target: Station
    path: tuple[int, ...]
    way_ns: int
    jitter: Stream
    outlet: _Outlet
    inlet: _Inlet
    out_bytes_per_s: float
    in_bytes_per_s: float
    #: The first and the last link of the path; -1 within a machine.
    out_link: int
    in_link: int
    route: _Route
    #: Whether no fault was between the two at the network change with the number ``checked``.
    is_healthy: bool = False
    checked: int = -1


class Messenger:
    """Carries the messages of one network."""

    def __init__(self, network: Network) -> None:
        self._network = network
        self._sim = network.sim
        self._latency = network.latency
        self._jitter_ns = network.latency.jitter
        self._shared = network.shared_network
        self._queues = LinkQueues(network.sim, network.links, network.shared_network)
        self._link_ns = self._queues.compute_transmission_ns
        self._routes: dict[tuple[int, ...], _Route] = {}
        # Delivered bytes that are not yet in the network's counters.
        self._uncounted: defaultdict[_Route, int] = defaultdict(int)
        self._outlets: defaultdict[int, _Outlet] = defaultdict(_Outlet)
        self._outlet_at: dict[int, _Outlet] = {}
        self._inlets: defaultdict[int, _Inlet] = defaultdict(_Inlet)
        self._pairs: defaultdict[Station, dict[Station, _Pair]] = defaultdict(dict)
        self._losses: dict[tuple[int, int], Stream] = {}
        # The few different latencies of paths: a million pairs share these objects.
        self._ways: dict[int, int] = {}
        self._next_number = 0
        #: Messages sent so far.
        self.sent_count = 0
        # Messages held before clogged links: when each would arrive, the message, its path, and when it would leave.
        self._held: list[tuple[int, _Message, tuple[int, ...], int]] = []
        # Messages over a slow NIC that may not be through yet: when each has left and arrives, the message and its path.
        self._slowed: deque[tuple[int, int, _Message, tuple[int, ...]]] = deque()
        #: The fault injector for single messages, in a run whose scenario has such faults.
        self.injector: MessageInjector | None = None
        self._witness = MessageTracer(self._sim) if self._sim.facts.wants(MessageLeft) else None

    def send(
        self,
        source: Station,
        target: Station,
        size_bytes: int,
        owner: Owner | None,
        deliver: Callable[..., object],
        args: tuple[Any, ...],
    ) -> None:
        """Send a message; ``deliver(*args)`` is called at the target unless the message is lost."""
        if owner is None or owner.alive:
            self.carry(source, target, size_bytes, 0, 0, 0, deliver, args)

    def carry(
        self,
        source: Station,
        target: Station,
        size_bytes: int,
        lead_ns: int,
        take_ns: int,
        tail_ns: int,
        deliver: Callable[..., object],
        args: tuple[Any, ...],
        on_loss: Callable[..., object] | None = None,
        on_copy: Callable[..., object] | None = None,
    ) -> MessageFault | None:
        """Send a message after ``lead_ns``, and call ``deliver(*args)`` once the target has processed it.

        After passing the target's NIC, the message takes ``take_ns`` on one of the receiving threads, in order,
        and then ``tail_ns`` without queueing. ``on_loss(*args)`` is called if the message is lost in transit; only a
        model that retransmits may use it. ``on_copy(*args)`` is called for each duplicate that a fault creates; without
        it, duplicates are dropped after the target's NIC. Returns the fault that the injector has chosen, if any.
        """
        if not source.up:
            return None
        self.sent_count += 1
        if self._witness is not None:
            deliver, on_loss = self._witness.follow(source, target, deliver, on_loss)
        pair = self._pairs[source].get(target) or self._add_pair(source, target)
        if source is target:
            message = _Message(pair, 0, 0, take_ns, tail_ns, 0, deliver, args, on_loss)
            delay_ns = lead_ns + self._latency.local + take_ns + tail_ns
            if take_ns > SLOW_THREAD_NS:
                message.through_ns = self._sim.now + delay_ns
                pair.inlet.note_late(message, self._sim.now)
            self._sim.call_later(delay_ns, self._hand_over, message)
            return None
        outcome = None if self.injector is None else self.injector.choose_fault(source, target, self._choose_path(pair))
        if outcome is not None or not (pair.is_healthy if pair.checked == self._network.changes else self._check(pair)):
            parcel = size_bytes, lead_ns, take_ns, tail_ns
            self._carry_with_faults(pair, outcome or _UNHARMED, *parcel, deliver, args, on_loss, on_copy)
            return outcome
        now_ns = self._sim.now
        outlet = pair.outlet
        free_ns, leaves_ns = outlet.free_ns, now_ns + lead_ns
        out_nic_ns = int(size_bytes / pair.out_bytes_per_s * SECOND)
        starts_ns = free_ns if free_ns > leaves_ns else leaves_ns
        outlet.free_ns = out_ns = starts_ns + out_nic_ns
        outlet.busy_ns += out_nic_ns
        there_ns = out_ns + pair.way_ns + int(pair.jitter.uniform() * self._jitter_ns)
        if not target.up:
            if on_loss is not None:
                self._sim.call_later(there_ns - now_ns, on_loss, *args)
            return None
        in_nic_ns = int(size_bytes / pair.in_bytes_per_s * SECOND)
        if size_bytes > PACKET_BYTES:
            there_ns -= _compute_overlap_ns(size_bytes, out_nic_ns, in_nic_ns)
        due_ns = there_ns + in_nic_ns + take_ns + tail_ns
        message = _Message(pair, size_bytes, in_nic_ns, take_ns, tail_ns, due_ns, deliver, args, on_loss)
        self._next_number += 1
        heappush(pair.inlet.coming, (there_ns, self._next_number, message))
        self._sim.call_later(due_ns - now_ns, self._enter, message)
        return None

    def carry_ack(
        self,
        source: Station,
        target: Station,
        size_bytes: int,
        deliver: Callable[..., object],
        args: tuple[Any, ...],
        on_loss: Callable[..., object],
    ) -> None:
        """As :meth:`carry`, for an acknowledgement of TCP. Most of those are not simulated, so no account counts any."""
        Messenger.carry(self, source, target, size_bytes, 0, 0, 0, deliver, args, on_loss)

    def _carry_with_faults(
        self,
        pair: _Pair,
        outcome: MessageFault,
        size_bytes: int,
        lead_ns: int,
        take_ns: int,
        tail_ns: int,
        deliver: Callable[..., object],
        args: tuple[Any, ...],
        on_loss: Callable[..., object] | None,
        on_copy: Callable[..., object] | None,
    ) -> None:
        """As :meth:`carry`, for a message that a fault may affect."""
        source, target = pair.source, pair.target
        path = self._choose_path(pair)
        lost = not self._network.reachable(source, target) or self._is_lost(source, target, path) or outcome.lost
        outlet = self._outlet_at[path[0]] = pair.outlet
        leaves_ns, out_nic_ns = self._sim.now + lead_ns, self._link_ns(path[0], size_bytes)
        starts_ns = max(outlet.free_ns, leaves_ns)
        outlet.free_ns = out_ns = starts_ns + out_nic_ns
        outlet.busy_ns += out_nic_ns
        way_ns = pair.way_ns + self._network.links.sum_fault_delays_ns(path) + outcome.delay_ns
        there_ns = out_ns + way_ns + int(pair.jitter.uniform() * self._jitter_ns)
        if lost:
            if on_loss is not None and self._network.links.is_slow(path[0]):
                self._post(there_ns, path, _Message(pair, 0, 0, 0, 0, 0, on_loss, args, on_loss), out_ns)
            elif on_loss is not None:
                self._sim.call_later(there_ns - self._sim.now, on_loss, *args)
            return
        nic_ns = self._link_ns(path[-1], size_bytes)
        if outcome.corrupt:
            drop = (pair, "checksum", on_loss, args)
            self._post(
                there_ns, path, _Message(pair, size_bytes, nic_ns, 0, 0, 0, self._drop, drop, self._lose_damaged), out_ns
            )
            return
        self._post(
            there_ns, path, _Message(pair, size_bytes, nic_ns, take_ns, tail_ns, 0, deliver, args, on_loss), out_ns
        )
        for after_ns in outcome.copies_ns:
            if on_copy is not None:
                copy = _Message(pair, size_bytes, nic_ns, take_ns, tail_ns, 0, on_copy, args, None)
            else:
                copy = _Message(pair, size_bytes, nic_ns, 0, 0, 0, self._drop, (pair, "sequence", None, ()), None)
            self._post(there_ns + after_ns, path, copy, out_ns)

    def _post(self, there_ns: int, path: tuple[int, ...], message: _Message, out_ns: int = 0) -> None:
        """Schedule a message's arrival at ``there_ns``, or hold it if a link on its path is clogged.

        ``out_ns``: the time at which it leaves the sender's NIC.
        """
        links = self._network.links
        if links.is_clogged(path):
            self._held.append((there_ns, message, path, out_ns))
            return
        if links.is_slow(path[0]) or links.is_slow(path[-1]):
            slowed = self._slowed
            while slowed and _UNSERVED < slowed[0][2].through_ns <= self._sim.now:
                slowed.popleft()
            slowed.append((out_ns, there_ns, message, path))
        message.due_ns = there_ns + message.nic_ns + message.take_ns + message.tail_ns
        self._next_number += 1
        heappush(message.pair.inlet.coming, (there_ns, self._next_number, message))
        self._sim.call_later(message.due_ns - self._sim.now, self._enter, message)

    def set_threads(self, station: Station, threads: int) -> None:
        """Set the number of threads that receive a machine's messages."""
        self._inlets[station.index].threads = threads

    def get_busy_ns(self, station: Station) -> tuple[int, int, int]:
        """Return how long messages have occupied a machine's outbound NIC, inbound NIC and mean receiving thread."""
        outlet, inlet = self._outlets.get(station.index) or _Outlet(), self._inlets.get(station.index) or _Inlet()
        return outlet.busy_ns, inlet.busy_ns, inlet.thread_busy_ns // inlet.threads

    def release(self) -> None:
        """Deliver the held messages whose path is no longer clogged, in the order in which they were sent."""
        held, self._held = self._held, []
        for there_ns, message, path, out_ns in held:
            self._post(max(there_ns, self._sim.now), path, message, out_ns)

    def flush_counters(self) -> None:
        """Add the messages delivered since the last call to the network's counters."""
        for route, size_bytes in self._uncounted.items():
            self._network.count_bytes(NIC, 2 * size_bytes)
            self._network.count_crossing(route.links, size_bytes)
        self._uncounted.clear()

    def rescale(self, link: int, ratio: float) -> None:
        """Adapt to a change of a link's capacity; ``ratio`` is the old capacity over the new one."""
        self._queues.rescale(link, ratio)
        if 0.0 < ratio < 1.0:
            self._speed_up(link, ratio)

    def update_routes(self) -> None:
        """Adapt to an addition to ``Links.contended``."""
        for route in self._routes.values():
            route.contended = self._network.links.select_contended(route.links)

    def _speed_up(self, link: int, ratio: float) -> None:
        """After ``link`` became faster, scale the remaining delay of the messages queued on it by ``ratio``."""
        now_ns = self._sim.now
        slowed, self._slowed = self._slowed, deque()
        held, self._held = self._held, []
        for entry in held:
            there_ns, old, path, out_ns = entry
            if path[-1] == link or (path[0] == link and out_ns > now_ns):
                slowed.append((out_ns, there_ns, old, path))
            else:
                self._held.append(entry)
        for out_ns, there_ns, old, path in slowed:
            pair = old.pair
            if _UNSERVED < old.through_ns <= now_ns:
                continue
            nic_ns, gain_ns = old.nic_ns, 0
            if path[0] == link and out_ns > now_ns:
                gain_ns = int((out_ns - now_ns) * (1.0 - ratio))
                out_ns -= gain_ns
            elif path[-1] == link:
                nic_ns = int(nic_ns * ratio)
                pair.inlet.clear(now_ns)
            else:
                self._slowed.append((out_ns, there_ns, old, path))
                continue
            new = old.retime(nic_ns, old.take_ns)
            self._post(max(there_ns - gain_ns, now_ns), path, new, out_ns)
        outlet = self._outlet_at.get(link)
        if outlet is not None and outlet.free_ns > now_ns:
            outlet.free_ns -= int((outlet.free_ns - now_ns) * (1.0 - ratio))

    def speed_up_threads(self, station: Station, take_ns: int, gain_ns: int) -> None:
        """Reschedule a machine's messages after its slow threads have become faster.

        Each incoming message now needs at most ``take_ns``. Outgoing messages leave up to ``gain_ns`` earlier.
        """
        now_ns, inlet = self._sim.now, self._inlets[station.index]
        late, inlet.late = inlet.late or (), None
        waiting = [(now_ns, late_message) for late_message in late if late_message.through_ns > now_ns]
        waiting += [(there_ns, incoming) for there_ns, _, incoming in sorted(inlet.coming)]
        inlet.clear(now_ns)
        held, self._held = self._held, []
        for entry in held:
            there_ns, old, _, _ = entry
            if station is old.pair.source or station is old.pair.target:
                waiting.append((there_ns - gain_ns * (station is old.pair.source), old))
            else:
                self._held.append(entry)
        for other in self._inlets.values() if gain_ns else ():
            sent = [
                (there_ns, outgoing) for there_ns, _, outgoing in sorted(other.coming) if outgoing.pair.source is station
            ]
            waiting += [(there_ns - gain_ns, sent_message) for there_ns, sent_message in sent]
        for there_ns, old in waiting:
            if old.deliver is _skip_delivery:
                continue
            new = old.retime(old.nic_ns, min(old.take_ns, take_ns) if old.pair.target is station else old.take_ns)
            if old.pair.source is old.pair.target:
                self._sim.call_later(new.take_ns + new.tail_ns, self._hand_over, new)
            else:
                self._post(max(there_ns, now_ns), self._choose_path(old.pair), new)
        outlet = self._outlets[station.index]
        outlet.free_ns = max(outlet.free_ns - gain_ns, min(outlet.free_ns, now_ns))

    def _drop(self, pair: _Pair, reason: str, on_loss: Callable[..., object] | None, args: tuple[Any, ...]) -> None:
        """Drop a frame at the receiver; the sender sees it as lost in transit."""
        if self._sim.facts.wants(FrameDropped):
            self._sim.emit(FrameDropped(pair.source.name, pair.target.name, reason))
        if on_loss is not None:
            on_loss(*args)

    @staticmethod
    def _lose_damaged(_: _Pair, __: str, on_loss: Callable[..., object] | None, args: tuple[Any, ...]) -> None:
        """Call ``on_loss`` for a corrupted frame that was lost before it arrived."""
        if on_loss is not None:
            on_loss(*args)

    def _choose_path(self, pair: _Pair) -> tuple[int, ...]:
        """The path of a message that leaves now."""
        if self._network.has_one_way:
            return pair.path
        return self._network.topology.route(pair.source.index, pair.target.index)

    def _check(self, pair: _Pair) -> bool:
        """Cache and return whether the path between two machines is fault-free, ignoring per-message faults."""
        network = self._network
        pair.checked = network.changes
        if network.changes and not network.has_one_way:
            pair.route = self._get_route(self._choose_path(pair))
        pair.is_healthy = network.is_fault_free or (
            network.has_one_way
            and network.links.is_path_healthy(pair.path)
            and network.connected(pair.source, pair.target)
        )
        return pair.is_healthy

    def compute_latency_ns(self, source: Station, target: Station, size_bytes: int) -> int:
        """Latency of a message on an idle path, without jitter."""
        if source is target:
            return self._latency.local
        pair = self._pairs[source].get(target) or self._add_pair(source, target)
        if pair.is_healthy if pair.checked == self._network.changes else self._check(pair):
            out_nic_ns = int(size_bytes / pair.out_bytes_per_s * SECOND)
            in_nic_ns = int(size_bytes / pair.in_bytes_per_s * SECOND)
            latency_ns = pair.way_ns + out_nic_ns + in_nic_ns - _compute_overlap_ns(size_bytes, out_nic_ns, in_nic_ns)
        else:
            out_nic_ns, in_nic_ns = self._link_ns(pair.out_link, size_bytes), self._link_ns(pair.in_link, size_bytes)
            latency_ns = (
                pair.way_ns + self._network.links.sum_fault_delays_ns(self._choose_path(pair)) + out_nic_ns + in_nic_ns
            )
        if pair.route.contended:
            slowest_ns = max(self._link_ns(link, size_bytes) for link in pair.route.contended)
            latency_ns += max(0, slowest_ns - max(out_nic_ns, in_nic_ns))
        return latency_ns

    def _enter(self, message: _Message) -> None:
        due_ns = message.due_ns
        through_ns = message.through_ns
        if through_ns == _UNSERVED:
            message.pair.inlet.serve(due_ns)
            through_ns = message.through_ns
        if through_ns > due_ns:
            self._sim.call_later(through_ns - due_ns, self._hand_over, message)
        else:
            self._hand_over(message)

    def _hand_over(self, message: _Message) -> None:
        """Deliver a message that is through both NICs, once all links of its path have had time for it."""
        pair, size_bytes = message.pair, message.size_bytes
        is_healthy = pair.is_healthy if pair.checked == self._network.changes else self._check(pair)
        sender, receiver = self._shared.get(pair.out_link), self._shared.get(pair.in_link)
        has_flows = (sender is not None and sender.is_metered) or (receiver is not None and receiver.is_metered)
        if (has_flows or pair.route.contended or self._queues.backlogs) and size_bytes:
            span_ns = max(self._link_ns(pair.out_link, size_bytes), message.nic_ns)
            # The NICs come last, so that they also limit a backlog that leaves a faster link.
            self._queues.cross(message, (*pair.route.contended, pair.out_link, pair.in_link), span_ns, self._deliver)
        elif is_healthy and pair.target.up:
            self._uncounted[pair.route] += size_bytes
            message.deliver(*message.args)
        else:
            self._deliver(message)

    def _deliver(self, message: _Message) -> None:
        pair = message.pair
        if pair.target.up and self._network.connected(pair.source, pair.target):
            self._uncounted[pair.route] += message.size_bytes
            message.deliver(*message.args)
        elif message.on_loss is not None:
            message.on_loss(*message.args)

    def _get_route(self, path: tuple[int, ...]) -> _Route:
        links = path[1:-1]
        route = self._routes.get(links)
        if route is None:
            route = self._routes[links] = _Route(links, self._network.links.select_contended(links))
        return route

    def _is_lost(self, source: Station, target: Station, path: tuple[int, ...]) -> bool:
        losses = self._network.links.loss
        if not losses:
            return False
        survival = 1.0
        for link in path:
            survival *= 1.0 - losses.get(link, 0.0)
        if survival == 1.0:
            return False
        key = (source.index, target.index)
        stream = self._losses.get(key)
        if stream is None:
            stream = self._losses[key] = self._sim.stream("network", f"{source.name}>{target.name}", "loss")
        return stream.uniform() >= survival

    def _add_pair(self, source: Station, target: Station) -> _Pair:
        links, path = self._network.links, self._network.topology.route(source.index, target.index)
        way_ns = links.compute_propagation_ns(path)
        pair = self._pairs[source][target] = _Pair(
            source,
            target,
            path,
            self._ways.setdefault(way_ns, way_ns),
            self._sim.create_private_stream("network", f"{source.name}>{target.name}", "jitter", _FIRST_JITTERS),
            self._outlets[source.index],
            self._inlets[target.index],
            links.get_nominal_bytes_per_s(path[0]) if path else 0.0,
            links.get_nominal_bytes_per_s(path[-1]) if path else 0.0,
            path[0] if path else -1,
            path[-1] if path else -1,
            self._get_route(path),
        )
        return pair

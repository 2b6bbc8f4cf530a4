"""Queues in which messages share the links of their path with each other and with bulk flows.

A message is charged to its links at the instant at which it would be delivered if only other messages at its two NICs
were in its way (:mod:`.messages`). Each link looks back over the message's transmission time. If it was idle for long
enough, the message has crossed it meanwhile, which costs neither latency nor an event. Otherwise the message waits for
the rest. So packets are pipelined: an idle path takes the transmission time of its slowest link. No link is reserved for
more than one message ahead, so a change of its capacity or of its flows takes effect at once.

Waiting messages are served by self-clocked fair queueing (Golestani, INFOCOM 1994) between pairs of machines, as TCP
connections share a link. The messages of a pair stay in order, and a heartbeat does not wait for the backlog of other
pairs. Bulk flows get their share as described in :mod:`feitian_sim.hardware.sharing`.
"""

from collections import deque
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from heapq import heappop, heappush
from typing import Any, Protocol

from feitian_sim.hardware.network.links import Links
from feitian_sim.hardware.network.topology import NIC
from feitian_sim.hardware.sharing import SharedNetworkLink
from feitian_sim.kernel import MILLISECOND, SECOND, Simulation, Timer

#: A link remembers this many busy periods, and forgets them after this idle time. Both only bound the memory.
_MAX_PERIODS = 128
_FORGET_NS = 10 * MILLISECOND


class QueuedMessage(Protocol):
    """A message as the queues see it."""

    size_bytes: int

    @property
    def pair(self) -> object:
        """Identifies its source and target."""

    def get_carried_event(self) -> tuple[str, Callable[..., object], tuple[Any, ...]]:
        """Return the target's name and the delivery callback with its arguments, for event traces."""


@dataclass(slots=True, eq=False, repr=False)
class _Crossing:
    """A message that waits at a link."""

    message: QueuedMessage
    deliver: Callable[[Any], object]
    #: The links that it crosses afterwards.
    links: tuple[int, ...]
    #: Its transmission time on the slowest link so far.
    span_ns: int
    #: The last link on which it has waited for a piece of a flow.
    behind: SharedNetworkLink | None

    def get_carried_event(self) -> tuple[str, Callable[..., object], tuple[Any, ...]]:
        """See :class:`QueuedMessage`."""
        return self.message.get_carried_event()


class _Backlog:
    """The message in service on a link, which ends at ``end_ns``, and those that wait behind it."""

    __slots__ = ("current", "end_ns", "last_rank", "rank", "timer", "waiting")

    def __init__(self) -> None:
        self.current: _Crossing
        self.timer: Timer
        self.end_ns = 0
        #: The virtual time of fair queueing, in bytes, and that at which each pair's last message ends.
        self.rank = 0
        self.last_rank: dict[object, int] = {}
        #: A heap of (rank, arrival number, message, time of its first byte, whether it waits for a piece of a flow).
        self.waiting: list[tuple[int, int, _Crossing, int, bool]] = []


class LinkQueues:
    """The message queues of all links of a network. ``shared``: the links that have carried bulk flows."""

    def __init__(self, sim: Simulation, links: Links, shared: Mapping[int, SharedNetworkLink]) -> None:
        self._sim = sim
        self._capacities = links.capacities
        self._classes = links.classes
        self._shared = shared
        # By link: the start and end of its recent busy periods, in order.
        self._periods: dict[int, deque[tuple[int, int]]] = {}
        #: The links on which a message is waiting.
        self.backlogs: dict[int, _Backlog] = {}
        self._arrivals = 0

    def cross(
        self,
        message: QueuedMessage,
        links: tuple[int, ...],
        span_ns: int,
        deliver: Callable[[Any], object],
        crossing: _Crossing | None = None,
    ) -> None:
        """Charge a message to ``links`` in turn, then call ``deliver(message)``; at once if it need not wait.

        ``span_ns``: the transmission time that it has already paid. ``crossing``: its state, if it has waited before.
        """
        now_ns, behind = self._sim.now, None if crossing is None else crossing.behind
        first_ns = now_ns - span_ns
        for link in links:
            shared, backlog, meets_piece = self._shared.get(link), self.backlogs.get(link), False
            is_nic = self._classes[link] == NIC
            if shared is not None and shared.flows:
                # A switch interleaves packets, so flows queue there only if they fill the link. A message that has
                # waited for a flow travels between its pieces from then on.
                if (is_nic or shared.is_saturated) and (behind is None or behind.is_apart(shared)):
                    meets_piece, behind = True, shared
            elif is_nic and backlog is None and crossing is None and (shared is None or not shared.is_metered):
                # The messenger has already queued it behind the other messages of this NIC.
                continue
            if backlog is None:
                end_ns = self._reserve(link, message.size_bytes, first_ns, meets_piece)
                if end_ns <= now_ns:
                    self._charge(link, message.size_bytes)
                    continue
            if crossing is None:
                deliver = self._sim.wrap_continuation(deliver)
            crossing = _Crossing(message, deliver, links[links.index(link) + 1 :], span_ns, behind)
            if backlog is None:
                self.backlogs[link] = _Backlog()
                self._serve(link, crossing, end_ns)
            else:
                rank = max(backlog.rank, backlog.last_rank.get(message.pair, 0)) + message.size_bytes
                backlog.last_rank[message.pair] = rank
                self._arrivals += 1
                heappush(backlog.waiting, (rank, self._arrivals, crossing, first_ns, meets_piece))
            return
        deliver(message)

    def rescale(self, link: int, ratio: float) -> None:
        """Multiply the remaining time of the message in service by ``ratio``, after the link's capacity has changed."""
        backlog, now_ns = self.backlogs.get(link), self._sim.now
        if backlog is not None:
            backlog.timer.cancel()
            self._serve(link, backlog.current, now_ns + int((backlog.end_ns - now_ns) * ratio))
            # Idle time from before the change is of no use at the new rate.
            self._block(link, backlog.end_ns)
        else:
            self._periods.pop(link, None)
        if link in self._shared:
            self._shared[link].restart(now_ns)

    def compute_transmission_ns(self, link: int, size_bytes: int) -> int:
        """Return the time of ``size_bytes`` at the link's present capacity; 0 if it is down, and so drops them."""
        capacity = self._capacities[link]
        return int(size_bytes / capacity * SECOND) if capacity else 0

    def _reserve(self, link: int, size_bytes: int, first_ns: int, meets_piece: bool) -> int:
        """Give a message the link's idle time from ``first_ns`` on, and return when it has had enough."""
        work_ns = service_ns = self.compute_transmission_ns(link, size_bytes)
        periods = self._periods.get(link)
        if periods is None:
            periods = self._periods[link] = deque(maxlen=_MAX_PERIODS)
        elif periods[-1][1] < first_ns - _FORGET_NS:
            periods.clear()
        from_ns = first_ns
        while periods and periods[-1][1] >= from_ns:
            start_ns, end_ns = periods.pop()
            work_ns += end_ns - start_ns
            from_ns = min(from_ns, start_ns)
        end_ns = from_ns + work_ns
        if meets_piece and self._shared[link].flows:
            end_ns += self._shared[link].compute_piece_wait_ns(first_ns, end_ns - service_ns)
        periods.append((from_ns, end_ns))
        return end_ns

    def _charge(self, link: int, size_bytes: int) -> None:
        """Charge a served message to the link's flows, and keep the link free for as long as it owes them."""
        shared, now_ns = self._shared.get(link), self._sim.now
        if shared is not None and shared.is_metered:
            wait_ns = shared.charge(size_bytes, now_ns, self._capacities[link])
            if wait_ns:
                self._block(link, now_ns + wait_ns)

    def _block(self, link: int, until_ns: int) -> None:
        self._periods[link] = deque([(0, until_ns)], _MAX_PERIODS)

    def _serve(self, link: int, crossing: _Crossing, end_ns: int) -> None:
        backlog = self.backlogs[link]
        backlog.current, backlog.end_ns = crossing, end_ns
        backlog.timer = self._sim.start_timer(end_ns - self._sim.now, self._finish, crossing, link)

    def _finish(self, crossing: _Crossing, link: int) -> None:
        """Start the link's next message, and pass on the one that it has served."""
        backlog = self.backlogs[link]
        self._charge(link, crossing.message.size_bytes)
        if backlog.waiting:
            backlog.rank, _, following, first_ns, meets_piece = heappop(backlog.waiting)
            end_ns = self._reserve(link, following.message.size_bytes, first_ns, meets_piece)
            self._serve(link, following, max(end_ns, self._sim.now))
        else:
            del self.backlogs[link]
        span_ns = max(crossing.span_ns, self.compute_transmission_ns(link, crossing.message.size_bytes))
        self.cross(crossing.message, crossing.links, span_ns, crossing.deliver, crossing)

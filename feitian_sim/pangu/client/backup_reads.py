"""Hedged and tied reads: backup requests that keep one slow server from delaying a read.

Both are from Dean and Barroso, "The Tail at Scale", CACM 2013.

- A **hedged** request is sent when a read has taken longer than a percentile of the earlier reads of about its size.
- A **tied** request is sent two network round trips after the first. Each names the other's server, and whichever starts
  service first cancels the other (:mod:`feitian_sim.pangu.chunkserver.read_cancellation`). So tying avoids a queue, but
  not a disk that is slow once it has started.

When the client has its data, it cancels the requests that still wait. A request in service is completed at full cost.
"""

from bisect import insort
from collections import deque
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from feitian_sim.kernel import Timer
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.messages.blocks import ReadBlocks
from feitian_sim.pangu.messages.chunks import CancelRead, PullChunk, RaceEntry, ReadCancelled
from feitian_sim.pangu.reads.replica_selection import ReadSender

#: Address and request, by a number that the caller chooses: a server, or a piece of a stripe.
Reads = Mapping[int, tuple[str, PullChunk | ReadBlocks]]
#: The reply or :class:`CallError` of each request that has ended and was not cancelled, by the same number.
Replies = dict[int, Any]
#: Reads of a size that are remembered.
_REMEMBERED = 1000


class RecentLatencies:
    """Percentiles of the durations of the latest calls."""

    def __init__(self) -> None:
        self._latest: deque[int] = deque()
        self._sorted: list[int] = []

    def add(self, took_ns: int) -> None:
        """Add the duration of a call."""
        self._latest.append(took_ns)
        insort(self._sorted, took_ns)
        if len(self._latest) > _REMEMBERED:
            self._sorted.remove(self._latest.popleft())

    def get_percentile_ns(self, share: float) -> int | None:
        """The duration that ``share`` of the calls did not exceed; None while there are too few samples."""
        place = int(share * len(self._sorted)) + 1
        return self._sorted[place] if place < len(self._sorted) else None


@dataclass(slots=True)
class _Race:
    """The requests that serve one read."""

    number: int
    needed: int
    started_ns: int
    timeout_ns: int
    is_done: Callable[[Replies], bool]
    on_silent: Callable[[int], object]
    ended: CallEvent
    usual: RecentLatencies | None = None
    replies: Replies = field(default_factory=dict)
    #: Addresses of the requests in flight.
    pending: dict[int, str] = field(default_factory=dict)
    timers: list[Timer] = field(default_factory=list)


class BackupReads:
    """Sends one client's reads with backups: hedged at the latency quantile ``hedge``, tied if ``tie``, or both."""

    def __init__(self, endpoint: Endpoint, hedge: float | None, *, tie: bool, sender: ReadSender | None = None) -> None:
        self._endpoint = endpoint
        self._sender = sender or endpoint
        self._hedge = hedge
        self.ties = tie
        # By the number of first requests, and the number of bits of the length that is read.
        self._usual: dict[tuple[int, int], RecentLatencies] = {}
        self._last_race = endpoint.incarnation << 32

    def race(
        self,
        first: Reads,
        tied: Reads,
        hedged: Callable[[Replies, Collection[int]], Reads],
        is_done: Callable[[Replies], bool],
        on_silent: Callable[[int], object],
        timeout_ns: int,
    ) -> CallEvent:
        """Send ``first`` and, later, their backups. Return an event for the :data:`Replies`.

        ``tied``: either one request that can replace any of ``first``, or several that together replace the only one.
        ``hedged(replies, pending)`` returns the requests to add if the read is slow. The event fires when
        ``is_done(replies)``, or when no request is in flight. ``timeout_ns`` counts from now for all requests.
        ``on_silent(number)`` is called for each call that fails, even after the race. Otherwise the client would keep
        trying a dead server first, and those reads would drive the hedging percentile up without bound.
        """
        endpoint = self._endpoint
        self._last_race += 1
        race = _Race(
            self._last_race, len(first), endpoint.now_ns, timeout_ns, is_done, on_silent, CallEvent(endpoint.sim)
        )
        group = {**first, **tied} if tied and self.ties else {}
        if group:
            delay_ns = 2 * max(endpoint.round_trip_ns(address) for address, _ in group.values())
            peers = group if len(tied) == 1 else first
            race.timers.append(endpoint.owner.start_timer(delay_ns, self._send, race, tied, peers, True))
        if self._hedge is not None:
            _, request = next(iter(first.values()))
            race.usual = self._usual.setdefault((len(first), request.length_bytes.bit_length()), RecentLatencies())
            after_ns = race.usual.get_percentile_ns(self._hedge)
            if after_ns is not None:
                race.timers.append(endpoint.owner.start_timer(after_ns, self._send_hedged, race, hedged))
        self._send(race, first, group, False)
        return race.ended

    def _send_hedged(self, race: _Race, hedged: Callable[[Replies, Collection[int]], Reads]) -> None:
        self._send(race, hedged(race.replies, race.pending), {}, True)

    def _send(self, race: _Race, reads: Reads, peers: Reads, is_backup: bool) -> None:
        """Send requests, each of which is cancelled when all its ``peers`` besides itself have started."""
        left_ns = race.started_ns + race.timeout_ns - self._endpoint.now_ns
        for member, (address, request) in reads.items():
            if left_ns > 0 and member not in race.pending and member not in race.replies:
                others = tuple([(peer, number) for number, (peer, _) in peers.items() if number != member])
                entry = RaceEntry(race.number, member, race.needed, is_backup, others, len(others))
                race.pending[member] = address
                ended = partial(self._on_read_ended, race, member)
                self._sender.call(address, replace(request, entry=entry), left_ns, ended, ended)

    def _on_read_ended(self, race: _Race, member: int, reply: object) -> None:
        if isinstance(reply, CallError):
            race.on_silent(member)
        if race.ended.triggered:
            return
        del race.pending[member]
        if not isinstance(reply, ReadCancelled):
            race.replies[member] = reply
        is_done = race.is_done(race.replies)
        if is_done or not race.pending:
            for timer in race.timers:
                timer.cancel()
            for loser, address in race.pending.items():
                self._endpoint.notify(address, CancelRead(race.number, loser, is_final=True))
            if is_done and race.usual is not None:
                race.usual.add(self._endpoint.now_ns - race.started_ns)
            race.ended.arrived(race.replies)

"""Hedged reads: a second replica is queried when the first is unusually slow, and the first answer wins.

A read is unusually slow if it exceeds a given latency percentile of earlier reads of about the same size. As a result few
reads are duplicated, and reads held up by one slow server still finish quickly (Dean and Barroso, "The Tail at Scale",
CACM 2013). The losing answer is still sent, at full cost, and then discarded.
"""

from __future__ import annotations

from bisect import insort
from collections import deque
from functools import partial

from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.block_messages import ReadBlocks
from feitian_sim.pangu.chunk_messages import PullChunk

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

    def percentile_ns(self, share: float) -> int | None:
        """The duration that ``share`` of the calls did not exceed; None while there are too few samples."""
        place = int(share * len(self._sorted)) + 1
        return self._sorted[place] if place < len(self._sorted) else None


class HedgedCalls:
    """Hedges one client's reads: queries a second replica once latency exceeds the quantile ``share``."""

    def __init__(self, endpoint: Endpoint, share: float) -> None:
        self._endpoint = endpoint
        self._share = share
        # By the number of bits of the length that is read.
        self._usual: dict[int, RecentLatencies] = {}
        #: Reads that were also sent to a second replica.
        self.hedged = 0

    def query(self, first: str, second: str, request: PullChunk | ReadBlocks, deadline_ns: int) -> CallEvent:
        """Read from ``first``, and also from ``second`` if that is slow. Return an event for (address, reply)."""
        sim, started_ns = self._endpoint.sim, self._endpoint.sim.now
        usual = self._usual.setdefault(request.length_bytes.bit_length(), RecentLatencies())
        ended, waiting = CallEvent(sim), [first]
        after_ns = usual.percentile_ns(self._share)

        def hedge() -> None:
            self.hedged += 1
            waiting.append(second)
            call(second)

        timer = self._endpoint.owner.timer(after_ns, hedge) if after_ns is not None else None

        def call(address: str) -> None:
            self._endpoint.call(address, request, deadline_ns, partial(replied, address), partial(failed, address))

        def replied(address: str, reply: object) -> None:
            if not ended.triggered:
                if timer is not None:
                    timer.cancel()
                usual.add(sim.now - started_ns)
                ended.arrived((address, reply))

        def failed(address: str, error: CallError) -> None:
            waiting.remove(address)
            if not waiting and not ended.triggered:
                if timer is not None:
                    timer.cancel()
                ended.failed(error)

        call(first)
        return ended

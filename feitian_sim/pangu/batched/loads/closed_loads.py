"""Starts the clients of a closed load in the request loop, supplies them with requests, and measures their rate."""

import math
from typing import Any

import numpy as np

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.loads.request_hardware import RequestHardware, find_queued
from feitian_sim.pangu.batched.loads.request_loads import BLOCK, RequestSource
from feitian_sim.pangu.batched.loads.settling import Settling
from feitian_sim.pangu.batched.requests.clients import start_clients
from feitian_sim.pangu.batched.requests.state import Traffic

#: The rate is measured over about this many requests, which gives an error of 7 %.
_MEMORY = 200
#: A ramp is cut into at least so many segments.
_RAMP_SEGMENTS = 32


class ClosedLoad(RequestSource):
    """Load ``number``, in a cluster of ``servers`` machines. Its ``rate`` is that of the last windows, and 0 before.

    ``estimated_rate`` stands in for it until then.
    """

    def __init__(self, *source: Any, number: int, servers: int, estimated_rate: float) -> None:
        super().__init__(*source)
        self.settling = Settling()
        #: The highest rate that was estimated or measured. After a change, the load may return to it.
        self.peak_rate = estimated_rate
        config = self.config
        self._number = number
        count = self._client_count = config.count_clients(servers) or 1
        self._starts_ns = config.start + np.array([config.ramp * worker // count for worker in range(count)])
        self._running = 0
        # Decaying sums of the requests that have ended in windows, and of the time of those.
        self._ended = self._seen_ns = 0.0
        self._window_start_ns = 0
        # The requests that the last gap was taken to have.
        self._assumed = 0.0

    def list_cuts(self) -> list[int]:
        """Return the times along the ramp at which a segment ends."""
        steps = range(1, _RAMP_SEGMENTS + 1) if self.config.ramp else ()
        return [self.config.start + self.config.ramp * step // _RAMP_SEGMENTS for step in steps]

    def estimate_requests(self, from_ns: int, until_ns: int) -> float:
        """Return the mean number of requests between two times, whatever the load's start, stop and limit."""
        return (self.rate or self.peak_rate) * max(0, until_ns - from_ns) / SECOND

    def choose_probe_ns(self, requests: float) -> int:
        """Return the time that about ``requests`` requests, and one of each client, take at the highest rate."""
        return math.ceil(max(requests, self._client_count) * SECOND / self.peak_rate)

    def note_change(self) -> None:
        """Measure the rate afresh from the next window on, and wait for a new steady state."""
        self._ended = self._seen_ns = 0.0
        self.settling.restart()

    def skip(self, from_ns: int, gap_ns: int) -> None:
        """Store the files of a time between windows at the last rate. :meth:`end_window` corrects their number."""
        self._assumed = self.rate * gap_ns / SECOND
        self._store_skipped(from_ns, gap_ns, self.left)

    def start_window(self, hardware: RequestHardware, window_ns: int) -> None:
        """Let the clients run in a window that starts now, including those that the ramp adds."""
        progress = hardware.traffic.progress
        self._window_start_ns = now_ns = int(progress.now_ns)
        hardware.traffic.loads[self._number].allowed = min(self.left, math.ceil(self.left / progress.weight))
        count = int(np.searchsorted(self._starts_ns, now_ns + progress.skipped_ns + window_ns))
        if count > self._running:
            while progress.free_legs <= count - self._running:
                hardware.grow()
            times_ns = np.maximum(self._starts_ns[self._running : count] - progress.skipped_ns, now_ns)
            start_clients(hardware.traffic, self._number, self._running, times_ns)
            self._running = count

    def supply(self, traffic: Traffic, until_ns: int, ahead_ns: int) -> None:
        """Draw requests for the next ``ahead_ns``. If there is no file to read, the clients wait past ``until_ns``."""
        load = traffic.loads[self._number]
        now_ns = int(traffic.progress.now_ns)
        count = BLOCK
        if getattr(self.config, "over", "") != "dataset":
            # Files are stored and chosen when their requests are drawn, so few of those may be left over.
            surplus = load.started - self.rate * (now_ns - self._window_start_ns) / SECOND
            # A window is short, and each further draw costs more than its requests. What it leaves starts the next one.
            drawn_ratio = 1.0 if traffic.progress.weight > 1 else 0.75
            count = min(BLOCK, 1 + int(max(drawn_ratio * self.rate * ahead_ns / SECOND, surplus / 8)))
        rows = self._draw(
            self._number, np.full(min(count, load.allowed - load.started), now_ns + traffic.progress.skipped_ns)
        )
        if self.config.think is not None:
            rows["think_ns"] = self.config.think.draw_samples(self._get_stream("think"), len(rows))
        load.next_row = self._number * BLOCK
        load.end_row = self._number * BLOCK + len(rows)
        traffic.supply[load.next_row : load.end_row] = rows
        load.supplied_ns = 0 if len(rows) else until_ns + 1

    def end_window(self, traffic: Traffic, window_ns: int) -> int:
        """Update the rate, and return the number of requests that have started in the window."""
        load = traffic.loads[self._number]
        weight = float(traffic.progress.weight)
        started = int(load.started)
        ended = int(load.ended)
        load.allowed = load.started = load.ended = 0
        kept = 1.0 / (1.0 + ended / _MEMORY)
        self._ended = kept * self._ended + ended
        self._seen_ns = kept * self._seen_ns + window_ns
        # One more, since a window may be too short for any. Clients that start together are faster only at first.
        think_ns = self.config.think.compute_mean() if self.config.think else 0.0
        self.rate = min((self._ended + 1) / self._seen_ns, self._client_count / max(1.0, think_ns)) * SECOND
        if ended >= _MEMORY:
            self.peak_rate = max(self.peak_rate, self.rate)
        cycle_ns = self._measure_oldest_ns(traffic) + think_ns
        self.settling.add_window(window_ns=window_ns, cycle_ns=cycle_ns, requests=started, weight=weight)
        self._skipped = self._skipped + (weight - 1) * started - self._assumed
        self._assumed = 0.0
        self.simulated = self.simulated + started
        self.left = max(0, self.left - round(weight * started))
        return started

    def _measure_oldest_ns(self, traffic: Traffic) -> int:
        """Return the age of the oldest request on the loop's clock."""
        now_ns = int(traffic.progress.now_ns)
        return now_ns - int(traffic.requests["start_ns"].min(initial=now_ns, where=find_queued(traffic, self._number)))

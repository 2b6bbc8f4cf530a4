"""How the streams of jobs share disks and links with the copies and the clients of a batched cell.

Jobs get what the clients' mean load leaves. Running copies take part in the solve of the streams, and the copy
loop then gets what the streams leave of each link, or its fair share if that is more.
"""

from collections import defaultdict
from collections.abc import Callable

import numpy as np

from feitian_sim.hardware import DataCenter
from feitian_sim.hardware.disk.timing import weigh_stream
from feitian_sim.hardware.flows.streams import NO_USE, LinkUse, Streams
from feitian_sim.hardware.flows.time_shares import Flows, compute_time_left, divide_by_slowdowns
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.batched.arrays import Floats, Ints
from feitian_sim.pangu.batched.copies.scheduler import Scheduler
from feitian_sim.pangu.batched.copies.state import FAILING, STREAMING, WRITING
from feitian_sim.pangu.config.cell import PanguConfig

_NO_FLOWS = Flows(NO_USE.links, NO_USE.links, *np.zeros((4, 0)))


class JobTraffic:
    """The streams of all jobs. It is their :class:`~feitian_sim.hardware.flows.streams.OtherTraffic`."""

    def __init__(self, datacenter: DataCenter, config: PanguConfig, scheduler: Scheduler) -> None:
        self._sim = datacenter.sim
        self._scheduler = scheduler
        weights = datacenter.network.weights
        self._copy_weight = config.repair.weight * weights["background"] / weights["normal"]
        self._copy_streams = weigh_stream(config.chunk_size)
        self._classes, self._class_of = np.unique(datacenter.network.links.classes, return_inverse=True)
        self.streams = Streams(datacenter, self)
        #: The present use of the links.
        self.use = NO_USE
        #: Called when the streams start to use any link, and when they stop.
        self.on_turn: list[Callable[[], object]] = []
        self._served_ns = np.zeros(len(self.streams.busy_ns))
        self._served_until_ns = 0
        scheduler.has_clients = True

    def list_flows(self) -> Flows:
        """Return the copies that transfer at the time of the copy loop's links."""
        if not self._scheduler.running_count:
            return _NO_FLOWS
        copies = self._scheduler.copies
        rows = copies.heap_rows[: self._scheduler.running_count]
        is_moving = copies.running["transfer_end_ns"][rows] > self._sim.now + copies.settings.lead_ns
        running = copies.running.take(rows[is_moving & (copies.running["phase"][rows] != FAILING)])
        flow, position = np.nonzero(np.arange(copies.settings.max_legs) < running["leg_count"][:, np.newaxis])
        legs = running["number"][flow] * copies.settings.max_legs + position
        links = copies.legs["link"][legs]
        is_writing = running["phase"] == WRITING
        # Pools are left to find_available.
        repeats = (links < len(self._class_of)).astype(np.int64)
        if running["needs_decoding"].any():
            # A link that gathers several pieces is crossed once for each.
            piece_bytes = (running["written_bytes"] / running["weight"])[flow] + copies.links["positioning_bytes"][links]
            work_bytes = copies.legs["work_bytes"][legs] / running["rounds"][flow]
            repeats *= np.rint(work_bytes / np.maximum(piece_bytes, 1)).astype(np.int64)
            repeats[is_writing[flow] & (copies.legs["end_ns"][legs] > 0)] = 0
        # The real copies of a weighted row pause between their transfers.
        pause_ns = (running["between_ns"] + running["decode_ns"] + running["write_ns"]) * (running["phase"] == STREAMING)
        span_ns = running["transfer_end_ns"] - running["transfer_start_ns"]
        transfers = running["parallel"] * np.maximum(span_ns - pause_ns, 1) / np.maximum(span_ns, 1)
        piece_ratios = running["written_bytes"] / running["weight"] / np.maximum(running["max_read_bytes"], 1)
        return Flows(
            links=np.repeat(links, repeats),
            lengths=np.bincount(flow, repeats, len(running)).astype(np.int64),
            weights=self._copy_weight * transfers,
            max_bytes_per_s=np.where(is_writing, np.inf, transfers * running["rate_bps"] / 8 * piece_ratios),
            streams=self._copy_streams * transfers,
            part_bytes=np.maximum(running["written_bytes"] / running["weight"], 1),
        )

    def find_available(self, links: Ints) -> Floats:
        """Return what clients leave of these links, and the copies that are spread over their pools."""
        available: Floats = self._scheduler.speeds.left_by_clients[links]
        rows = self._scheduler.copies.links
        first_pool = len(self._class_of)
        if rows["leg_count"][first_pool:].any():
            pools = rows["pool"][links]
            available /= 1 + self._copy_weight * (pools >= first_pool) * rows["streams"][pools] / rows["members"][pools]
        return available

    def note_use(self, use: LinkUse) -> None:
        """Set the share of each link that copies get, those that start before the next tick included."""
        was_used = len(self.use.links) > 0
        self.use = use
        rows = self._scheduler.copies.links
        copies = np.maximum(rows["streams"][use.links], 1)
        left = compute_time_left(self._copy_weight * copies, use.flows, use.time_ratio)
        # The copy loop counts only the seeks between its own streams.
        counted = np.ones(len(left))
        seeks_ns = rows["stream_seek_ns"][use.links]
        bytes_ratios = 1 - rows["seeking_streams"][use.links] / np.maximum(rows["streams"][use.links], 1)
        divide_by_slowdowns(self._copy_streams * copies, seeks_ns, bytes_ratios, counted)
        divide_by_slowdowns(self._copy_streams * copies + use.streams, seeks_ns, bytes_ratios, left)
        self._scheduler.set_left_by_jobs(use.links, left / counted)
        if was_used != (len(use.links) > 0):
            for callback in self.on_turn:
                callback()

    def count_bytes(self) -> dict[str, int]:
        """Return the bytes that jobs have moved so far, by class of link."""
        totals = np.bincount(self._class_of, self.streams.carried_bytes[: len(self._class_of)])
        return dict(zip(self._classes.tolist(), map(round, totals.tolist()), strict=True))

    def measure_busy_s(self) -> defaultdict[int, float]:
        """Return the seconds that jobs and copies have taken of each link, without work that is counted ahead."""
        work_ns = self.streams.busy_ns + self._scheduler.measure_busy_ns()
        self._served_ns = np.minimum(work_ns, self._served_ns + (self._sim.now - self._served_until_ns))
        self._served_until_ns = self._sim.now
        used = np.flatnonzero(self._served_ns)
        return defaultdict(float, zip(used.tolist(), (self._served_ns[used] / SECOND).tolist(), strict=True))

"""Bulk transfers whose rates are solved once per tick, not at every start and end. The batched models use them.

A *stream* is a sequence of *legs*, and a leg is bytes over disks and links. Each tick, one solve (:mod:`.time_shares`)
gives the rates of all present legs. A leg that starts between two ticks gets its first rate backdated,
and one that ends between them leaves its rate unused; the two errors cancel on average. Ticks are shorter than a typical
leg, and stop while there is no stream.

A leg that fits between two ticks does not wait for a solve: it gets the share that the last one leaves to a further
stream, beside other such legs. In the solves, the short legs that happen to span a tick stand for those that do not.
"""

from bisect import bisect, insort
from collections import Counter, defaultdict
from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple, Protocol

import numpy as np

from feitian_sim.hardware.disk.timing import weigh_stream
from feitian_sim.hardware.flows.arrays import Floats, Ints
from feitian_sim.hardware.flows.time_shares import Crossings, Flows, compute_costs
from feitian_sim.kernel import LATE, MILLISECOND, SECOND

if TYPE_CHECKING:
    from feitian_sim.hardware.datacenter import DataCenter
    from feitian_sim.hardware.machine import Machine

MAX_TICK_NS = 250 * MILLISECOND
_MIN_TICK_NS = 2 * MILLISECOND
_TICKS_PER_LEG = 2
#: Columns of a leg's state. ``_MOVED_NS``: when it last moved. ``_SINCE_NS``: the time to which ``_LEFT`` refers.
_LEFT, _SIZE, _PART, _STREAMS, _MOVED_NS, _SINCE_NS = range(6)
_NO_LINK = -1


class Leg(NamedTuple):
    """``size_bytes`` over each of ``links``, after ``delay_ns``. A link that is named twice carries them twice."""

    links: Sequence[int]
    size_bytes: int
    #: The bytes that a disk transfers after each positioning.
    part_bytes: int
    delay_ns: int = 0
    #: The user's bytes for each of ``size_bytes``: more than 1 if the pieces of a stripe move side by side.
    payload_ratio: float = 1.0


def pause(delay_ns: int) -> Leg:
    """Return a leg that only waits."""
    return Leg((), 0, 1, delay_ns)


_NO_LEG = pause(0)

#: Yields legs, and is sent whether each was completed rather than stalled. It returns why it failed, or "". It is resumed
#: up to a tick before its leg ends.
Legs = Generator[Leg, bool, str]


class LinkUse(NamedTuple):
    """What the streams take of each of the ``links`` that they use, until the next tick."""

    links: Ints
    flows: Floats
    streams: Floats
    #: With what a disk could transfer while it positions for them.
    work_bytes_per_s: Floats
    #: Of the time that is available to bulk transfers.
    time_ratio: Floats


NO_USE = LinkUse(np.zeros(0, dtype=np.int64), *np.zeros((4, 0)))


class OtherTraffic(Protocol):
    """The other users of the disks and links."""

    def list_flows(self) -> Flows:
        """Return the bulk transfers that compete with the streams now."""

    def find_available(self, links: Ints) -> Floats:
        """Return the share of each of these links that is available to those transfers and to the streams."""

    def note_use(self, use: LinkUse) -> None:
        """Take over the new rates of the streams."""


@dataclass(slots=True, eq=False)
class Stream:
    """A running stream. ``row`` is -1 once it has no leg left."""

    legs: Legs
    done: Callable[[str], object] | None
    row: int
    started_ns: int
    streams: Streams
    #: The present leg, and the user's bytes of the earlier ones.
    leg: Leg = _NO_LEG
    ended_bytes: int = 0

    @property
    def active(self) -> bool:
        """Whether it has a leg left."""
        return self.row >= 0

    @property
    def carried_bytes(self) -> int:
        """The user's bytes that it has carried up to the next tick, without those of legs that timed out."""
        moving_bytes = self.streams.measure_leg_bytes(self) if self.active else 0.0
        return self.ended_bytes + round(moving_bytes * self.leg.payload_ratio)


class Streams:
    """All streams of a data centre."""

    def __init__(self, datacenter: DataCenter, others: OtherTraffic) -> None:
        self._sim = datacenter.sim
        self._network = network = datacenter.network
        self._others = others
        self._stall_timeout_ns = datacenter.config.network.stall_timeout
        count = len(network.links.capacity)
        #: By link, up to the next tick: the bytes that it has carried, and the time that they took.
        self.carried_bytes = np.zeros(count)
        self.busy_ns = np.zeros(count)
        #: The total time of the streams that have ended, and the part in which they only waited for a tick.
        self.total_ns = 0
        self.late_ns = 0
        self._positioning_bytes = np.zeros(count)
        self._seeks_ns = np.zeros(count, dtype=np.int64)
        self._is_up = np.ones(count, dtype=np.bool_)
        disks = [disk for machine in datacenter.machines for disk in machine.disks]
        heads = [disk.read_links[-1] for disk in disks]
        self._positioning_bytes[heads] = [disk.config.compute_positioning_bytes(1) for disk in disks]
        self._seeks_ns[list(network.links.stream_seek_ns)] = list(network.links.stream_seek_ns.values())
        self._streams: dict[int, Stream] = {}
        self._free_rows: list[int] = []
        self._paths = np.full((0, 1), _NO_LINK)
        self._states = np.zeros((0, _SINCE_NS + 1))
        # The legs that the arrays have yet to get, with their starts, by row.
        self._changes: dict[int, tuple[Leg, int]] = {}
        self._is_ticking = False
        # Of the last solve: until when it holds, and its links. By link: the share of the time for a further stream, and
        # the share of the bandwidth that seeks between streams leave.
        self._solved_until_ns = 0
        self._solved_links = NO_USE.links
        self._left_ratios = np.ones(count)
        self._speed_ratios = np.ones(count)
        # By link: the sorted ends of the legs that pass before the next tick, and when it has had time for them all.
        self._passing_ends_ns: defaultdict[int, list[int]] = defaultdict(list)
        self._passed_until_ns = np.zeros(count)
        datacenter.on_change(self._note_machine)

    def __len__(self) -> int:
        return len(self._streams)

    def start(self, legs: Legs, done: Callable[[str], object]) -> Stream:
        """Start a stream. ``done`` is called later, with what ``legs`` returns."""
        row = self._free_rows.pop() if self._free_rows else len(self._streams)
        stream = self._streams[row] = Stream(legs, done, row, self._sim.now, self)
        self._advance(stream, self._sim.now, None)
        if self._streams and not self._is_ticking:
            self._is_ticking = True
            self._sim.call_with_priority(LATE, 0, self._tick)
        return stream

    def cancel(self, stream: Stream) -> None:
        """Stop a stream, unless it has ended. Its callback is not called."""
        stream.done = None
        if stream.row >= 0:
            stream.ended_bytes = stream.carried_bytes
            self._remove(stream)

    def measure_leg_bytes(self, stream: Stream) -> float:
        """Return how much of its present leg an active stream has moved up to the next tick."""
        if stream.row in self._changes:
            return 0.0
        return stream.leg.size_bytes - float(self._states[stream.row, _LEFT])

    def _remove(self, stream: Stream) -> None:
        del self._streams[stream.row]
        self._changes[stream.row] = pause(0), 0
        self._free_rows.append(stream.row)
        stream.row = -1

    def _advance(self, stream: Stream, at_ns: int, is_complete: bool | None) -> None:
        """Start the next leg at ``at_ns``, or end the stream then."""
        now_ns = self._sim.now
        if is_complete:
            stream.ended_bytes += round(stream.leg.size_bytes * stream.leg.payload_ratio)
        try:
            leg = next(stream.legs) if is_complete is None else stream.legs.send(is_complete)
        except StopIteration as stop:
            self._remove(stream)
            self.total_ns += max(now_ns, at_ns) - stream.started_ns
            self.late_ns += max(0, now_ns - MAX_TICK_NS - at_ns)
            self._sim.call_at(max(now_ns, at_ns), self._end, stream, stop.value)
            return
        stream.leg = leg
        start_ns = at_ns + leg.delay_ns
        self._changes[stream.row] = leg, start_ns
        if not leg.links:
            self._sim.call_at(max(now_ns, start_ns), self._resume, stream)
        elif self._may_pass(leg, start_ns):
            self._sim.call_at(max(now_ns, start_ns), self._pass, stream)

    def _may_pass(self, leg: Leg, start_ns: int) -> bool:
        """Return whether a leg would end before the next tick, apart from seeks, clients and other short legs."""
        if max(start_ns, self._sim.now) >= self._solved_until_ns:
            return False
        needed_bytes_per_s = leg.size_bytes * SECOND / (self._solved_until_ns - start_ns)
        capacities = self._network.links.capacities
        return all(
            capacities[link] * self._speed_ratios.item(link) * self._left_ratios.item(link) > needed_bytes_per_s
            for link in leg.links
        )

    def _pass(self, stream: Stream) -> None:
        """Complete the leg that a stream starts now, if it ends before the next tick."""
        if stream.row < 0:
            return
        leg, start_ns = self._changes[stream.row]
        crossings = Counter(leg.links)
        links = np.array(list(crossings))
        speed_ratios = self._speed_ratios[links]
        capacities = self._network.links.capacity[links] * self._is_up[links] * speed_ratios
        available = self._others.find_available(links)
        if not (capacities * available).all():
            return
        sizes = leg.size_bytes * np.array(list(crossings.values()))
        costs = compute_costs(self._positioning_bytes[links] * speed_ratios, leg.part_bytes)
        work_ns = sizes * costs * SECOND / capacities
        starts_ns = np.maximum(self._passed_until_ns[links], start_ns)
        served_ns = starts_ns + work_ns / available
        passing = [self._passing_ends_ns[link] for link in crossings]
        sharers = 1 / self._left_ratios[links] + [len(ends_ns) - bisect(ends_ns, start_ns) for ends_ns in passing]
        end_ns = int(np.maximum(served_ns, start_ns + sharers * work_ns / available).max())
        if end_ns >= self._solved_until_ns:
            self._changes[stream.row] = leg, int(starts_ns.max())
            return
        for ends_ns in passing:
            insort(ends_ns, end_ns)
        self._passed_until_ns[links] = served_ns
        self.carried_bytes[links] += sizes
        self.busy_ns[links] += work_ns
        self._advance(stream, end_ns, True)

    def _resume(self, stream: Stream) -> None:
        if stream.row >= 0:
            self._advance(stream, self._sim.now, True)

    @staticmethod
    def _end(stream: Stream, failure: str) -> None:
        done = stream.done
        stream.done = None
        if done is not None:
            done(failure)

    def _note_machine(self, machine: Machine | None) -> None:
        if machine is not None:
            self._is_up[self._network.topology.pairs[f"{machine.name}/nic"]] = machine.up

    def _apply_changes(self) -> None:
        changes = self._changes
        self._changes = {}
        rows = np.fromiter(changes, dtype=np.int64)
        lengths = np.array([len(leg.links) for leg, _ in changes.values()])
        more_rows = max(0, int(rows.max()) + 1 - len(self._paths))
        more_links = max(0, int(lengths.max()) - self._paths.shape[1])
        if more_rows or more_links:
            self._paths = np.pad(self._paths, ((0, more_rows), (0, more_links)), constant_values=_NO_LINK)
            self._states = np.pad(self._states, ((0, more_rows), (0, 0)))
        paths = np.full((len(rows), self._paths.shape[1]), _NO_LINK)
        paths[np.arange(paths.shape[1]) < lengths[:, np.newaxis]] = [
            link for leg, _ in changes.values() for link in leg.links
        ]
        self._paths[rows] = paths
        self._states[rows] = [
            (leg.size_bytes, leg.size_bytes, leg.part_bytes, weigh_stream(leg.part_bytes), start_ns, start_ns)
            for leg, start_ns in changes.values()
        ]

    def _tick(self) -> None:
        self._passing_ends_ns.clear()
        if self._changes:
            self._apply_changes()
        starts_ns = np.where(self._paths[:, 0] == _NO_LINK, np.inf, self._states[:, _SINCE_NS])
        rows = np.flatnonzero(starts_ns <= self._sim.now)
        self._is_ticking = bool(self._streams)
        if len(rows):
            tick_ns, use = self._transfer(rows)
        else:
            tick_ns = max(_MIN_TICK_NS, int(min(MAX_TICK_NS, starts_ns.min(initial=np.inf) - self._sim.now)))
            use = NO_USE
        if self._is_ticking:
            self._sim.call_later(tick_ns, self._tick)
        self._others.note_use(use)

    def _transfer(self, rows: Ints) -> tuple[int, LinkUse]:
        """Move the legs in ``rows`` up to the next tick. Return the time until then, and their use of the links."""
        paths = self._paths[rows]
        states = self._states[rows].T
        is_link = paths != _NO_LINK
        own = Flows(
            links=paths[is_link],
            lengths=is_link.sum(axis=1),
            weights=np.ones(len(rows)),
            max_bytes_per_s=np.full(len(rows), np.inf),
            streams=states[_STREAMS],
            part_bytes=states[_PART],
        )
        flows = Flows._make(map(np.concatenate, zip(own, self._others.list_flows(), strict=True)))
        crossings = Crossings(flows, self._positioning_bytes, self._seeks_ns)
        links = crossings.links
        own_flow = crossings.flow[: len(own.links)]
        own_costs = crossings.costs[: len(own.links)]
        capacities = self._network.links.capacity[links] * self._is_up[links] * crossings.speed_ratios
        available = capacities * self._others.find_available(links)
        all_rates = crossings.solve(available)
        rates = all_rates[: len(rows)]
        tick_ns = _choose_tick_ns(rates / states[_SIZE])
        ends_ns = self._find_ends_ns(rows, rates)
        active_ratios = (all_rates > 0).astype(np.float64)
        active_ratios[: len(rows)] *= ((ends_ns - self._sim.now) / tick_ns).clip(0, 1)
        self._left_ratios[self._solved_links] = 1.0
        self._left_ratios[links] = crossings.find_time_left(available, all_rates, active_ratios)
        self._speed_ratios[self._solved_links] = 1.0
        self._speed_ratios[links] = crossings.speed_ratios
        self._solved_links = links
        self._solved_until_ns = self._sim.now + tick_ns
        moved_bytes = self._move(rows, rates, ends_ns, self._solved_until_ns)[own_flow]
        self.carried_bytes[links] += crossings.add_up(moved_bytes)
        self.busy_ns[links] += crossings.add_up(moved_bytes * own_costs) * SECOND / np.maximum(capacities, 1)
        link_rates = crossings.add_up(rates[own_flow] * own_costs)
        used = np.flatnonzero(link_rates)
        return tick_ns, LinkUse(
            links=links[used],
            flows=crossings.add_up((rates > 0)[own_flow].astype(np.float64))[used],
            streams=crossings.add_up(own.streams[own_flow])[used],
            work_bytes_per_s=link_rates[used],
            time_ratio=link_rates[used] / available[used],
        )

    def _find_ends_ns(self, rows: Ints, rates: Floats) -> Floats:
        """Return when legs end at these rates, or time out."""
        left_ns = self._states[rows, _LEFT] * SECOND / np.maximum(rates, 1e-9)
        timeouts_ns = self._states[rows, _MOVED_NS] + self._stall_timeout_ns
        ends_ns: Floats = np.where(rates > 0, self._states[rows, _SINCE_NS] + left_ns, timeouts_ns)
        return ends_ns

    def _move(self, rows: Ints, rates: Floats, ends_ns: Floats, until_ns: int) -> Floats:
        """Advance legs at these rates, replace those that end or time out, and return the bytes that each has moved."""
        left_bytes = self._states[rows, _LEFT]
        since_ns = self._states[rows, _SINCE_NS]
        is_moving = rates > 0
        moved_bytes: Floats = np.minimum(left_bytes, rates * (until_ns - since_ns) / SECOND)
        self._states[rows, _LEFT] -= moved_bytes
        self._states[rows, _SINCE_NS] = until_ns
        self._states[rows[is_moving], _MOVED_NS] = until_ns
        ended = np.flatnonzero(ends_ns <= until_ns)
        for row, end_ns, is_complete in zip(
            rows[ended].tolist(), ends_ns[ended].tolist(), is_moving[ended].tolist(), strict=True
        ):
            self._advance(self._streams[row], int(end_ns), is_complete)
        return moved_bytes


def _choose_tick_ns(legs_per_s: Floats) -> int:
    """Return a tick that suits the fastest quarter of the streams, given the pace of each."""
    rank = 3 * len(legs_per_s) // 4
    ticks_per_s = _TICKS_PER_LEG * float(np.partition(legs_per_s, rank)[rank])
    return max(_MIN_TICK_NS, int(SECOND / max(ticks_per_s, SECOND / MAX_TICK_NS)))

"""Directed links, which flows and messages cross, and their state.

A link has a nominal capacity (bytes per second) and a state that faults change: up or down, a share of its capacity, a
probability of losing a message, an added delay, clogged or not (nothing moves, nothing is lost). Disks are links too,
so that one solver shares the capacity of all.
"""

from collections.abc import Callable, Mapping
from itertools import pairwise

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware.disk.timing import compute_stream_slowdown

_FIRST = 256
#: The class of a link that stands for a limit which software sets on some transfers of a machine.
THROTTLE = "throttle"


class Links:
    """All links of a data centre, in the order in which they were added.

    ``hop_ns``: the propagation latency of a link by its class; a link of another class has none.
    """

    def __init__(self, hop_ns: Mapping[str, int] | None = None) -> None:
        self._hop_ns = hop_ns or {}
        self._latency_ns: list[int] = []
        #: Latency between two links that follow each other on a path: out of one zone and into another.
        self.between_ns: dict[tuple[int, int], int] = {}
        self.names: list[str] = []
        self.classes: list[str] = []
        #: The energy that a byte takes on a link, in the disk or the switches at its ends.
        self.byte_femtojoules: list[int] = []
        #: The piece of a bulk transfer that nothing interrupts, where small requests share the link; 0 elsewhere.
        self.piece_bytes: list[int] = []
        #: The links between switches that can be a bottleneck. The others are as fast as all NICs behind them together.
        self.contended: dict[int, None] = {}
        #: The heads of hard disks.
        self.heads: set[int] = set()
        #: By link of a disk, for the flows that do not pass its queue: the start, end and weight of its last request.
        self.last_requests: dict[int, tuple[int, int, float]] = {}
        #: Called with a link whose state or nominal capacity has been set.
        self.on_change: list[Callable[[int], object]] = []
        #: Present capacity for flows, bytes per second; 0 when the link is down. Longer than ``names``.
        self.capacity: npt.NDArray[np.float64] = np.zeros(_FIRST)
        #: The same as Python numbers, which are faster to read one by one.
        self.capacities: list[float] = []
        #: As ``capacity``, but without the loss to seeks between streams.
        self.max_capacity: npt.NDArray[np.float64] = np.zeros(_FIRST)
        #: By head of a hard disk, and by the link of its slower direction: the time of such a seek.
        self.stream_seek_ns: dict[int, int] = {}
        self._stream_slowdown: dict[int, float] = {}
        self._nominal: list[float] = []
        self._factor: list[float] = []
        self._up: list[bool] = []
        # For each link, how many of the switches at its ends are down.
        self._dark: list[int] = []
        #: Share of messages lost, and added one-way delay: only for links that have any.
        self.loss: dict[int, float] = {}
        self.delay_ns: dict[int, int] = {}
        self._clogged: dict[int, None] = {}
        self.any_clogged = False
        self._degraded: dict[int, None] = {}
        #: Whether any link is down, slow, lossy, late or clogged.
        self.any_degraded = False

    def add(self, name: str, capacity: float, link_class: str) -> int:
        """Add a link and return its id."""
        link = len(self.names)
        self.names.append(name)
        self.classes.append(link_class)
        self.byte_femtojoules.append(0)
        self.piece_bytes.append(0)
        self._latency_ns.append(self._hop_ns.get(link_class, 0))
        self._nominal.append(capacity)
        self._factor.append(1.0)
        self._up.append(True)
        self._dark.append(0)
        if link == len(self.capacity):
            self.capacity = np.concatenate([self.capacity, np.zeros(link)])
            self.max_capacity = np.concatenate([self.max_capacity, np.zeros(link)])
        self.capacity[link] = self.max_capacity[link] = capacity
        self.capacities.append(float(capacity))
        return link

    def set_nominal(self, link: int, capacity: float) -> None:
        """Change the link's nominal capacity."""
        self._nominal[link] = capacity
        self._settle(link)

    def set_streams(self, link: int, streams: float) -> None:
        """Set the capacity of a disk's head to what seeks between that many streams leave."""
        slowdown = self._stream_slowdown[link] = compute_stream_slowdown(streams, self.stream_seek_ns[link])
        self.capacity[link] = self.capacities[link] = self.max_capacity.item(link) / slowdown

    def get_stream_slowdown(self, link: int) -> float:
        """Return the factor by which :meth:`set_streams` has divided a link's capacity."""
        return self._stream_slowdown.get(link, 1.0)

    def set_state(self, link: int, *, up: bool, factor: float, loss: float, delay_ns: int) -> None:
        """Set the whole state that link faults control."""
        self._up[link] = up
        self._factor[link] = factor
        _set_or_drop(self.loss, link, loss)
        _set_or_drop(self.delay_ns, link, delay_ns)
        self._settle(link)

    def set_powered(self, link: int, powered: bool) -> None:
        """Record that a switch at one end of the link went down (False) or came back (True)."""
        self._dark[link] += -1 if powered else 1
        self._settle(link)

    def set_clogged(self, link: int, clogged: bool) -> None:
        """Clog the link, so that traffic is delayed but not lost (True), or unclog it (False)."""
        if clogged:
            self._clogged[link] = None
        else:
            self._clogged.pop(link, None)
        self.any_clogged = bool(self._clogged)
        self._settle(link)

    def is_clogged(self, path: tuple[int, ...]) -> bool:
        """Whether one of these links is clogged."""
        return self.any_clogged and not self._clogged.keys().isdisjoint(path)

    def is_up(self, link: int) -> bool:
        """Whether the link passes any traffic."""
        return self._up[link] and not self._dark[link] and self._factor[link] > 0.0

    def is_slow(self, link: int) -> bool:
        """Whether a fault has reduced the link's capacity."""
        return self._factor[link] != 1.0

    def get_capacity_factor(self, link: int) -> float:
        """Return the fraction of the link's nominal capacity that remains under the current faults."""
        return float(self._factor[link])

    def is_degraded(self, link: int) -> bool:
        """Whether the link is down, slow, lossy, delayed or clogged."""
        return link in self._degraded

    def is_lossy(self, link: int) -> bool:
        """Whether the link drops messages or is clogged."""
        return link in self.loss or link in self._clogged

    def is_path_healthy(self, path: tuple[int, ...]) -> bool:
        """Whether none of these links is degraded."""
        return self._degraded.keys().isdisjoint(path)

    def select_contended(self, path: tuple[int, ...]) -> tuple[int, ...]:
        """Return those of these links that are in :attr:`contended`."""
        return tuple(link for link in path if link in self.contended)

    def compute_propagation_ns(self, path: tuple[int, ...]) -> int:
        """Propagation latency over these links, one after the other, without faults."""
        way_ns = sum(map(self._latency_ns.__getitem__, path))
        return way_ns + sum(self.between_ns.get(hop, 0) for hop in pairwise(path)) if self.between_ns else way_ns

    def sum_fault_delays_ns(self, path: tuple[int, ...]) -> int:
        """The delay that faults add to these links."""
        return sum([self.delay_ns.get(link, 0) for link in path]) if self.delay_ns else 0

    def get_nominal_bytes_per_s(self, link: int) -> float:
        """The link's capacity without faults."""
        return float(self._nominal[link])

    def _settle(self, link: int) -> None:
        capacity = self.max_capacity[link] = self._nominal[link] * self._factor[link] if self.is_up(link) else 0.0
        self.capacity[link] = self.capacities[link] = capacity / self.get_stream_slowdown(link)
        is_lossy_or_late = link in self.loss or link in self.delay_ns or link in self._clogged
        if not self.is_up(link) or self._factor[link] != 1.0 or is_lossy_or_late:
            self._degraded[link] = None
        else:
            self._degraded.pop(link, None)
        self.any_degraded = bool(self._degraded)
        for callback in self.on_change:
            callback(link)


def _set_or_drop(table: dict[int, float] | dict[int, int], link: int, value: float) -> None:
    if value:
        table[link] = value  # type: ignore[assignment]
    else:
        table.pop(link, None)

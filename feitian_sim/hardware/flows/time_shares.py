"""The rule by which streams share disks and links: each gets an equal share of their time, not of their bytes.

A byte has a *cost* on each link, in units of the time that the link needs to transfer it. The cost is 1, except on the
head of a hard disk, which also positions for each part. So a stream of small parts moves few bytes in its time there,
and takes no more from the others than any stream does. On a NIC, it has the same share as they have. Time that a flow
cannot use, because another link or its cap limits it, goes to the others.

This is bottleneck max fairness (Bonald and Roberts, "Multi-resource fairness", SIGMETRICS 2015). With equal costs it is
max-min fairness. Otherwise the links have no order in which they fill, as :mod:`.max_min` requires, so they divide their
time in turn until the rates settle. The explicit model needs no costs: seeks are a flow of their own there
(:meth:`..disk.disk.Disk.position`).
"""

from math import inf
from typing import NamedTuple

import numpy as np

from feitian_sim.hardware.disk.timing import compute_work_slowdown
from feitian_sim.hardware.flows.arrays import NONE, Floats, Ints
from feitian_sim.kernel.jit.compiled import allocating, compiled, floats, inlined, ints

#: The rates have settled when a round changes none by more than this share.
_TOLERANCE = 1e-3
_MAX_ROUNDS = 30


class Flows(NamedTuple):
    """Concurrent transfers. ``links``: all their paths, one after the other. The other arrays have one entry each."""

    links: Ints
    lengths: Ints
    #: Relative to a stream.
    weights: Floats
    max_bytes_per_s: Floats
    #: What each counts as for the seeks of a disk (:func:`..disk.timing.weigh_stream`).
    streams: Floats
    #: The bytes that a disk transfers after each positioning.
    part_bytes: Floats


class _Graph(NamedTuple):
    """:class:`Crossings` for the compiled loop. A *level* is a rate per unit of weight."""

    #: By crossing.
    link: Ints
    flow: Ints
    cost: Floats
    #: The crossings, sorted by link.
    by_link: Ints
    #: Where each link starts in ``by_link``, and each flow among the crossings. The last entry is their number.
    link_starts: Ints
    flow_starts: Ints
    #: By flow.
    weight: Floats
    max_level: Floats


class Crossings:
    """Which of ``flows`` crosses which link, and at what cost.

    By link of the network, ``positioning_bytes``: what it could transfer during one positioning, and ``seeks_ns``: the
    time of a seek between streams.
    """

    def __init__(self, flows: Flows, positioning_bytes: Floats, seeks_ns: Ints) -> None:
        self._flows = flows
        count = len(flows.links)
        # Distinct keys, so that every sorting algorithm gives the same order.
        keys = np.sort(flows.links << 32 | np.arange(count))
        self._order = keys & (1 << 32) - 1
        is_first = np.ones(count, dtype=np.bool_)
        is_first[1:] = keys[1:] >> 32 != keys[:-1] >> 32
        self._heads = np.flatnonzero(is_first)
        #: The links that are used.
        self.links = keys[self._heads] >> 32
        self._local = np.empty(count, dtype=np.int64)
        self._local[self._order] = np.cumsum(is_first) - 1
        #: By crossing: its flow.
        self.flow = np.repeat(np.arange(len(flows.lengths)), flows.lengths)
        #: By link: the share of its bandwidth that the seeks between its streams leave.
        self.speed_ratios = np.ones(len(self.links))
        streams = self.add_up(flows.streams[self.flow])
        divide_by_slowdowns(streams, seeks_ns[self.links], np.ones(len(self.links)), self.speed_ratios)
        #: By crossing: the cost of a byte. In the time of a positioning, a slower link transfers less.
        self.costs = compute_costs(
            positioning_bytes[flows.links] * self.speed_ratios[self._local], flows.part_bytes[self.flow]
        )

    def add_up(self, values: Floats) -> Floats:
        """Return by link the sum of ``values``, which are those of the first crossings."""
        return np.bincount(self._local[: len(values)], values, len(self.links)).astype(np.float64, copy=False)

    def solve(self, capacities: Floats) -> Floats:
        """Return the bytes per second of each flow, given those that each of ``links`` transfers without positioning."""
        flows = self._flows
        graph = _Graph(
            link=self._local,
            flow=self.flow,
            cost=self.costs,
            by_link=self._order,
            link_starts=np.append(self._heads, len(self._local)),
            flow_starts=np.append(0, np.cumsum(flows.lengths)),
            weight=flows.weights,
            max_level=flows.max_bytes_per_s / flows.weights,
        )
        # With the most crowded links first, few rounds are needed.
        order = np.argsort(capacities / self.add_up(flows.weights[self.flow]), kind="stable")
        levels = graph.max_level.copy()
        _settle(graph, capacities, order, levels)
        return levels * flows.weights

    def find_time_left(self, capacities: Floats, rates: Floats, active_ratios: Floats) -> Floats:
        """Return by link the share of time for a further stream, if the flows run for ``active_ratios`` of the time."""
        weights = self.add_up((active_ratios * self._flows.weights)[self.flow])
        loads = self.add_up(rates[self.flow] * self.costs)
        return compute_time_left(1.0, weights, loads / np.maximum(capacities, 1))


def compute_costs(positioning_bytes: Floats, part_bytes: Floats | int) -> Floats:
    """Return the cost of a byte on links that position once for each part."""
    return 1 + positioning_bytes / part_bytes


@compiled(lambda streams, *_: len(streams), steady=True)
def divide_by_slowdowns(streams: Floats, seeks_ns: Ints, bytes_ratios: Floats, capacities: Floats) -> None:
    """Lower the ``capacities`` of disks, in place, by :func:`..disk.timing.compute_work_slowdown`."""
    for link in range(len(streams)):
        capacities[link] /= compute_work_slowdown(streams[link], seeks_ns[link], bytes_ratios[link])


def compute_time_left(weights: Floats | float, other_weights: Floats, other_time_ratios: Floats) -> Floats:
    """Return the share of each link's time that flows can get beside others, which now take ``other_time_ratios``."""
    left: Floats = np.maximum(1 - other_time_ratios, weights / (weights + other_weights))
    return left


@compiled(lambda graph, *_: 10 * len(graph.link), steady=True)
@allocating
def _settle(graph: _Graph, capacities: Floats, order: Ints, levels: Floats) -> None:
    """Lower the ``levels`` of the flows from their caps to their fair values."""
    shares = floats(len(order))
    for link in order:
        shares[link] = inf
    # By flow: the link that limits it, and the level that the links other than the present one allow.
    bottlenecks = ints(len(levels))
    limits = floats(len(levels))
    is_last = False
    for number in range(_MAX_ROUNDS + 1):
        is_settled = True
        for link in order:
            crossings = graph.by_link[graph.link_starts[link] : graph.link_starts[link + 1]]
            for crossing in crossings:
                flow = graph.flow[crossing]
                limits[flow] = levels[flow]
            # The last round only lowers rates, so that no link ends up overloaded.
            if not is_last:
                for crossing in crossings:
                    flow = graph.flow[crossing]
                    if bottlenecks[flow] == link:
                        limits[flow], bottlenecks[flow] = _find_other_limit(graph, shares, flow, link)
            shares[link] = _divide_time(graph, crossings, limits, capacities[link])
            for crossing in crossings:
                flow = graph.flow[crossing]
                level = min(limits[flow], shares[link] / graph.cost[crossing])
                if level < limits[flow]:
                    bottlenecks[flow] = link
                if abs(level - levels[flow]) > _TOLERANCE * level:
                    is_settled = False
                levels[flow] = level
        if is_last:
            return
        is_last = is_settled or number == _MAX_ROUNDS - 1


@inlined
def _find_other_limit(graph: _Graph, shares: Floats, flow: int, link: int) -> tuple[float, int]:
    """Return the level that a flow could have without ``link``, and the link that would limit it then."""
    limit = graph.max_level[flow]
    bottleneck = NONE
    for crossing in range(graph.flow_starts[flow], graph.flow_starts[flow + 1]):
        other = graph.link[crossing]
        level = shares[other] / graph.cost[crossing]
        if other != link and level < limit:
            limit = level
            bottleneck = other
    return limit, bottleneck


@inlined
def _divide_time(graph: _Graph, crossings: Ints, limits: Floats, capacity: float) -> float:
    """Return the capacity per unit of weight for the flows that a link limits; inf if it limits none."""
    demand = 0.0
    for crossing in crossings:
        flow = graph.flow[crossing]
        demand += graph.weight[flow] * limits[flow] * graph.cost[crossing]
    if demand <= capacity:
        return inf
    share = 0.0
    while True:
        left = capacity
        weight = 0.0
        for crossing in crossings:
            flow = graph.flow[crossing]
            wanted = limits[flow] * graph.cost[crossing]
            if wanted <= share:
                left -= graph.weight[flow] * wanted
            else:
                weight += graph.weight[flow]
        if weight == 0.0 or left / weight <= share:
            return share
        share = left / weight

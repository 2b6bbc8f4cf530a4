"""Exact weighted max-min fair rates, by progressive filling over arrays.

All flows grow together, each in proportion to its weight, until a link is full or a flow reaches its cap. The flows
limited there are frozen and the others grow on (Bertsekas and Gallager, Data Networks, section 6.5.2). A link's fair
share only rises while flows freeze, so a heap of shares with lazy correction visits each link a few times instead of
all links in every round: O((L + P) log L) for L used links and P link crossings.

It solves for all flows. :mod:`feitian_sim.hardware.flows.incremental_rates` solves for those that an event affects.

Plain loops, which run as they are or compiled (:mod:`feitian_sim.kernel.jit.compiled`), with the same bits. A path
that names a link twice uses it twice.
"""

from math import inf

from feitian_sim.hardware.flows.arrays import (
    BOUND,
    CAP,
    FIRST,
    HEAD,
    IS_FREE,
    LENGTH,
    LOCAL,
    NONE,
    RATE,
    TAIL,
    WEIGHT,
    Floats,
    Ints,
    Net,
)
from feitian_sim.kernel.jit.compiled import allocating, floats, inlined, ints


@allocating
def solve(net: Net, members: Ints) -> None:
    """Compute max-min fair rates; store each flow's rate in RATE and its bottleneck link in BOUND.

    ``members``: int64[n], all flows, in tie-breaking order. Links that cannot saturate are skipped, since they limit no
    flow. A flow with an empty path and no cap gets inf.
    """
    flow_ints, flow_floats = net.flow_ints, net.flow_floats
    links, total_weight, growing = _number_used_links(net, members)
    spare_capacity = floats(len(links))
    level, by_level, capped = _build_cap_heap(net, members)
    heap_share = floats(len(links))
    heap_link = ints(len(links))
    size = 0
    for link in range(len(links)):
        spare_capacity[link] = net.capacity[links[link]]
        size = _push(heap_share, heap_link, size, spare_capacity[link] / total_weight[link], link)
    frozen = 0
    while frozen < len(members):
        while capped > 0 and flow_floats[RATE, members[by_level[0]]] >= 0.0:
            capped = _pop(level, by_level, capped)
        size = _refresh_heap_top(heap_share, heap_link, size, spare_capacity, total_weight, growing)
        share = heap_share[0] if size > 0 else inf
        if capped > 0 and level[0] <= share:
            flow = members[by_level[0]]
            flow_floats[RATE, flow] = flow_floats[CAP, flow]
            flow_ints[BOUND, flow] = NONE
            _subtract_frozen_flow(net, flow, spare_capacity, total_weight, growing)
            frozen += 1
            continue
        link = heap_link[0]
        size = _pop(heap_share, heap_link, size)
        for flow in net.lists[net.link_ints[HEAD, links[link]] : net.link_ints[TAIL, links[link]]]:
            if flow_floats[RATE, flow] < 0.0:
                flow_floats[RATE, flow] = flow_floats[WEIGHT, flow] * share
                flow_ints[BOUND, flow] = links[link]
                _subtract_frozen_flow(net, flow, spare_capacity, total_weight, growing)
                frozen += 1
    for link in links:
        net.link_ints[LOCAL, link] = NONE


@allocating
def _number_used_links(net: Net, members: Ints) -> tuple[Ints, Floats, Ints]:
    """Collect the links that could limit the flows in ``members``, and number them 0, 1, ... in LOCAL.

    Returns the links, the total flow weight on each link, and the number of flows on each link.
    """
    crossings = 0
    for flow in members:
        crossings += net.flow_ints[LENGTH, flow]
    maximum = min(crossings, len(net.capacity))
    links, total_weight, growing = ints(maximum), floats(maximum), ints(maximum)
    used = 0
    paths, link_ints = net.paths, net.link_ints
    for flow in members:
        first, weight = net.flow_ints[FIRST, flow], net.flow_floats[WEIGHT, flow]
        for link in paths[first : first + net.flow_ints[LENGTH, flow]]:
            if link_ints[IS_FREE, link]:
                continue
            number = link_ints[LOCAL, link]
            if number == NONE:
                number = used
                link_ints[LOCAL, link] = used
                links[used] = link
                used += 1
            growing[number] += 1
            total_weight[number] += weight
    return links[:used], total_weight[:used], growing[:used]


@allocating
def _build_cap_heap(net: Net, members: Ints) -> tuple[Floats, Ints, int]:
    """Build a heap of the rate-capped flows, ordered by cap divided by weight.

    Returns the heap's keys, the flows' positions in ``members``, and the heap's size. Also sets the rate of all
    ``members`` to -1, which means not yet final.
    """
    level, by_level = floats(len(members)), ints(len(members))
    size = 0
    for position in range(len(members)):
        flow = members[position]
        cap = net.flow_floats[CAP, flow]
        net.flow_floats[RATE, flow] = -1.0
        if cap < inf or net.flow_ints[LENGTH, flow] == 0:
            size = _push(level, by_level, size, cap / net.flow_floats[WEIGHT, flow], position)
    return level, by_level, size


def _refresh_heap_top(
    heap_share: Floats, heap_link: Ints, size: int, spare_capacity: Floats, total_weight: Floats, growing: Ints
) -> int:
    """Refresh stale heap entries until the link with the smallest share is on top; return the heap's size."""
    while size > 0:
        link = heap_link[0]
        if growing[link] == 0:
            size = _pop(heap_share, heap_link, size)
            continue
        share = max(spare_capacity[link], 0.0) / total_weight[link]
        if share <= heap_share[0]:
            break
        size = _pop(heap_share, heap_link, size)
        size = _push(heap_share, heap_link, size, share, link)
    return size


def _subtract_frozen_flow(net: Net, flow: int, spare_capacity: Floats, total_weight: Floats, growing: Ints) -> None:
    """Subtract a flow whose rate is final from its links' remaining capacity, weight and flow count."""
    paths, link_ints = net.paths, net.link_ints
    first, rate, weight = net.flow_ints[FIRST, flow], net.flow_floats[RATE, flow], net.flow_floats[WEIGHT, flow]
    for step in range(first, first + net.flow_ints[LENGTH, flow]):
        number = link_ints[LOCAL, paths[step]]
        if number != NONE:
            spare_capacity[number] -= rate
            total_weight[number] -= weight
            growing[number] -= 1


@inlined
def _push(heap_share: Floats, heap_link: Ints, size: int, share: float, link: int) -> int:
    """Add to the heap (smallest share first, then lowest link); returns its new size."""
    child = size
    while child > 0:
        parent = (child - 1) // 2
        if heap_share[parent] < share or (heap_share[parent] == share and heap_link[parent] < link):
            break
        heap_share[child] = heap_share[parent]
        heap_link[child] = heap_link[parent]
        child = parent
    heap_share[child] = share
    heap_link[child] = link
    return size + 1


@inlined
def _pop(heap_share: Floats, heap_link: Ints, size: int) -> int:
    """Remove the smallest entry; returns the heap's new size."""
    size -= 1
    share = heap_share[size]
    link = heap_link[size]
    parent = 0
    while True:
        child = 2 * parent + 1
        if child >= size:
            break
        other = child + 1
        if other < size and (
            heap_share[other] < heap_share[child]
            or (heap_share[other] == heap_share[child] and heap_link[other] < heap_link[child])
        ):
            child = other
        if share < heap_share[child] or (share == heap_share[child] and link < heap_link[child]):
            break
        heap_share[parent] = heap_share[child]
        heap_link[parent] = heap_link[child]
        parent = child
    heap_share[parent] = share
    heap_link[parent] = link
    return size

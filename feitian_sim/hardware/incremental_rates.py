"""Incremental max-min fair rates: after an event, solves only for the flows that the event can affect.

Every flow has a bottleneck: a full link on which no flow has a larger share, or its own cap. The flows of the region grow
together, as in :mod:`feitian_sim.hardware.max_min`, while all others keep their rates and their use of their links. The
region initially has the flows that have started, and those whose bottleneck an ended flow has left. Others join while it
is solved, each at most once:

- when a link is full, the flows on it that have more than its share;
- when a flow gets less than before, those whose bottleneck is a link on its path, which now has room.

Links become full in the order of their shares, and a flow that joins had more than the share reached by then. So it had
to grow until now in any case, and nothing is ever solved again.

Most flows of a lightly used cluster are alone: no other flow crosses a link that could limit them. When such a flow
starts or ends, nothing is solved.

The result agrees with a full solve to rounding (a relative difference below 1e-9 of a share counts as none).
"""

from __future__ import annotations

from math import ceil, inf

from feitian_sim.hardware.flow_arrays import (
    BEFORE,
    BOUND,
    CAP,
    DEMAND,
    FALLEN,
    FINISH_NS,
    FIRST,
    FLOW,
    GROWING,
    HAS_ROOM,
    HEAD,
    IS_FREE,
    IS_MEMBER,
    LEFT,
    LENGTH,
    LINK,
    MAXIMUM,
    NEVER,
    NEXT,
    NONE,
    PREVIOUS,
    RATE,
    REMAINING,
    SEEN_AT,
    SINCE_NS,
    STATE,
    TAIL,
    UNUSED,
    USED,
    WAITS_AT,
    WEIGHT,
    Ints,
    Net,
    ints,
)
from feitian_sim.hardware.max_min import _pop, _push, solve

#: A distance in nanoseconds beyond which a finish time counts as never.
FAR = 4e18
_SAME = 1e-9
#: The flows of a free link can reach at most this share of its capacity, which leaves room for rounding errors.
_FREE_BELOW = 1.0 - 1e-6
#: With fewer flows, finding the region costs more than solving all.
_FEW_FLOWS = 16


def update(
    net: Net, flows: int, order: Ints, started: Ints, ended: Ints, whole: bool, relist: bool, now_ns: int
) -> tuple[int, int]:
    """Update rates and finish times; ``flows`` is the number of flows.

    ``order``: the flows in start order, read only if :func:`needs_order`. ``started``, ``ended``: the flows that started
    and ended since the last update. ``whole``: recompute all flows. ``relist``: rebuild the per-link flow lists, because
    paths have moved. Returns (number of recomputed flows that are stalled, number recomputed).
    """
    # The first solve of few flows is a whole one, which removes the rounding of regions.
    alone = not (whole or relist or flows < _FEW_FLOWS <= flows - len(started) + len(ended))
    if relist:
        _relist(net, order)
    else:
        for flow in ended:
            alone &= _leave_lists(net, flow)
        for flow in started:
            alone &= _enter_lists(net, flow)
    whole = needs_order(flows, whole, relist)
    region = ints(len(started) if alone else flows)
    size = 0
    if alone:
        _classify_links(net, ended)
        _classify_links(net, started)
        for flow in started:
            _run_alone(net, flow)
            region[size] = flow
            size += 1
    elif not whole:
        size = _solve_region(net, started, ended, region)
    else:
        _classify_links(net, started)
        _classify_links(net, ended)
        for flow in order:
            region[size] = flow
            size += 1
            net.flow_floats[BEFORE, flow] = net.flow_floats[RATE, flow]
        solve(net, region)
    return _settle(net, region[:size], now_ns), size


def needs_order(flows: int, whole: bool, relist: bool) -> bool:
    """Whether an update may solve for all flows, and therefore needs their start order."""
    return whole or relist or flows < _FEW_FLOWS


def _run_alone(net: Net, flow: int) -> None:
    """Give a new uncontended flow the rate of its slowest link or its cap, rounded as the solver would."""
    first, weight = net.flow_ints[FIRST, flow], net.flow_floats[WEIGHT, flow]
    bound, minimum = NONE, inf
    for step in range(first, first + net.flow_ints[LENGTH, flow]):
        link = net.crossings[LINK, step]
        if not net.link_ints[IS_FREE, link] and net.capacity[link] / weight < minimum:
            bound, minimum = link, net.capacity[link] / weight
    cap = net.flow_floats[CAP, flow]
    is_capped = cap / weight <= minimum
    net.flow_floats[BEFORE, flow] = 0.0
    net.flow_floats[RATE, flow] = cap if is_capped else weight * minimum
    net.flow_ints[BOUND, flow] = NONE if is_capped else bound


def _solve_region(net: Net, started: Ints, ended: Ints, region: Ints) -> int:
    """Recompute the rates of the flows that an event affects; store them in ``region``, return their count."""
    flow_ints, flow_floats, crossings = net.flow_ints, net.flow_floats, net.crossings
    link_ints, link_floats = net.link_ints, net.link_floats
    size = waiting = 0
    some = ints(len(region))
    # By the state before the event: flows that a link limited then must be solved again, however free it is now.
    for flow in ended:
        for crossed in range(flow_ints[FIRST, flow], flow_ints[FIRST, flow] + flow_ints[LENGTH, flow]):
            size = _list_bound(net, crossings[LINK, crossed], region, size)
    _classify_links(net, started)
    _classify_links(net, ended)
    for flow in started:
        flow_ints[IS_MEMBER, flow] = 1
        region[size] = flow
        size += 1
    grown = 0
    while grown < size or waiting > 0:
        if grown < size:
            _grow(net, region[grown:size])
            waiting = _wait(net, region[grown:size], waiting)
            for flow in region[grown:size]:
                cap = flow_floats[CAP, flow]
                if cap < inf or flow_ints[LENGTH, flow] == 0:
                    level = cap / flow_floats[WEIGHT, flow]
                    waiting = _push(net.heap_share, net.heap_entry, waiting, level, -1 - flow)
            grown = size
        share, entry = net.heap_share[0], net.heap_entry[0]
        waiting = _pop(net.heap_share, net.heap_entry, waiting)
        if entry < 0:
            flow = -1 - entry
            if flow_floats[RATE, flow] < 0.0:
                some[0] = flow
                size = _freeze(net, some[:1], share, NONE, region, size)
            continue
        link_floats[WAITS_AT, entry] = inf
        if link_ints[GROWING, entry] == 0:
            continue
        now = max(link_floats[LEFT, entry], 0.0) / link_floats[DEMAND, entry]
        if now > share:
            if link_floats[SEEN_AT, entry] == FALLEN:
                link_floats[WAITS_AT, entry] = now
                waiting = _push(net.heap_share, net.heap_entry, waiting, now, entry)
            waiting = _wait(net, some[: _growing_on(net, entry, some, True)], waiting)
            continue
        before = size
        step = link_ints[HEAD, entry]
        while step != NONE:
            flow = crossings[FLOW, step]
            step = crossings[NEXT, step]
            if not flow_ints[IS_MEMBER, flow]:
                own = flow_floats[RATE, flow] / flow_floats[WEIGHT, flow]
                if own > share * (1.0 + _SAME) or (flow_ints[BOUND, flow] == entry and own < share * (1.0 - _SAME)):
                    flow_ints[IS_MEMBER, flow] = 1
                    region[size] = flow
                    size += 1
        if size > before:
            link_floats[WAITS_AT, entry] = share
            waiting = _push(net.heap_share, net.heap_entry, waiting, share, entry)
            continue
        size = _freeze(net, some[: _growing_on(net, entry, some, False)], share, entry, region, size)
    for flow in region[:size]:
        flow_ints[IS_MEMBER, flow] = 0
        for step in range(flow_ints[FIRST, flow], flow_ints[FIRST, flow] + flow_ints[LENGTH, flow]):
            link_ints[STATE, crossings[LINK, step]] = UNUSED
    return size


def _growing_on(net: Net, link: int, flows: Ints, waiting: bool) -> int:
    """Write a link's flows whose rates are not final yet into ``flows``, and return their number.

    With ``waiting``, only flows whose bottleneck is this link are included.
    """
    flow_ints, flow_floats, crossings = net.flow_ints, net.flow_floats, net.crossings
    count = 0
    step = net.link_ints[HEAD, link]
    while step != NONE:
        flow = crossings[FLOW, step]
        step = crossings[NEXT, step]
        is_new = count == 0 or flows[count - 1] != flow
        if flow_floats[RATE, flow] < 0.0 and is_new and (not waiting or flow_ints[BOUND, flow] == link):
            flows[count] = flow
            count += 1
    return count


def _list_bound(net: Net, link: int, region: Ints, size: int) -> int:
    """Add the flows bottlenecked on ``link`` to ``region``, the flows to recompute; return its new size."""
    if net.link_ints[IS_FREE, link]:
        return size
    flow_ints, crossings = net.flow_ints, net.crossings
    step = net.link_ints[HEAD, link]
    while step != NONE:
        flow = crossings[FLOW, step]
        step = crossings[NEXT, step]
        if flow_ints[BOUND, flow] == link and not flow_ints[IS_MEMBER, flow]:
            flow_ints[IS_MEMBER, flow] = 1
            region[size] = flow
            size += 1
    return size


def _grow(net: Net, flows: Ints) -> None:
    """Prepare flows for recomputation: free their bandwidth and add their weights to each link's demand."""
    flow_floats, crossings, link_ints, link_floats = net.flow_floats, net.crossings, net.link_ints, net.link_floats
    flow_ints, capacity = net.flow_ints, net.capacity
    for flow in flows:
        rate, weight = flow_floats[RATE, flow], flow_floats[WEIGHT, flow]
        first, length = flow_ints[FIRST, flow], flow_ints[LENGTH, flow]
        for crossed in range(first, first + length):
            link = crossings[LINK, crossed]
            if link_ints[IS_FREE, link]:
                continue
            if link_ints[STATE, link] == UNUSED:
                left = capacity[link]
                step = link_ints[HEAD, link]
                while step != NONE:
                    left -= flow_floats[RATE, crossings[FLOW, step]]
                    step = crossings[NEXT, step]
                link_ints[STATE, link], link_ints[GROWING, link] = USED, 0
                link_floats[LEFT, link], link_floats[DEMAND, link], link_floats[WAITS_AT, link] = left, 0.0, inf
                link_floats[SEEN_AT, link] = inf
            link_floats[LEFT, link] += rate
            link_floats[DEMAND, link] += weight
            link_ints[GROWING, link] += 1
        flow_floats[BEFORE, flow] = rate
        flow_floats[RATE, flow] = -1.0


def _wait(net: Net, flows: Ints, waiting: int) -> int:
    """Push each unfinished flow's most constraining link onto the heap; return the heap's new size.

    That link has the smallest fair share on the flow's path. The other links cannot saturate before it, unless their
    shares fall when more flows join. A link whose share has fallen stays in the heap.
    """
    flow_ints, crossings, link_ints, link_floats = net.flow_ints, net.crossings, net.link_ints, net.link_floats
    heap_share, heap_entry = net.heap_share, net.heap_entry
    for flow in flows:
        first, length = flow_ints[FIRST, flow], flow_ints[LENGTH, flow]
        minimum, min_share = NONE, inf
        for crossed in range(first, first + length):
            link = crossings[LINK, crossed]
            if link_ints[IS_FREE, link]:
                continue
            share = max(link_floats[LEFT, link], 0.0) / link_floats[DEMAND, link]
            if share < link_floats[SEEN_AT, link] < inf:
                link_floats[SEEN_AT, link] = FALLEN
            if link_floats[SEEN_AT, link] != FALLEN:
                link_floats[SEEN_AT, link] = share
            elif share < link_floats[WAITS_AT, link]:
                link_floats[WAITS_AT, link] = share
                waiting = _push(heap_share, heap_entry, waiting, share, link)
            if minimum == NONE or share < min_share:
                minimum, min_share = link, share
        flow_ints[BOUND, flow] = minimum
        if minimum != NONE and (min_share < link_floats[WAITS_AT, minimum] or min_share == inf):
            link_floats[WAITS_AT, minimum] = min_share
            waiting = _push(heap_share, heap_entry, waiting, min_share, minimum)
    return waiting


def _freeze(net: Net, flows: Ints, share: float, bound: int, region: Ints, size: int) -> int:
    """Fix the final rates of ``flows``, and return the new size of ``region``, the flows to recompute.

    Flows limited by a link that gains spare capacity join ``region``. ``bound``: the link that is saturated at ``share``,
    or NONE for flows that have reached their caps.
    """
    flow_ints, flow_floats, crossings = net.flow_ints, net.flow_floats, net.crossings
    link_ints, link_floats = net.link_ints, net.link_floats
    for flow in flows:
        weight = flow_floats[WEIGHT, flow]
        rate = flow_floats[CAP, flow] if bound == NONE else weight * share
        flow_floats[RATE, flow] = rate
        flow_ints[BOUND, flow] = bound
        has_less = rate < flow_floats[BEFORE, flow] * (1.0 - _SAME)
        first = flow_ints[FIRST, flow]
        for step in range(first, first + flow_ints[LENGTH, flow]):
            link = crossings[LINK, step]
            if link_ints[IS_FREE, link]:
                continue
            link_floats[LEFT, link] -= rate
            link_floats[DEMAND, link] -= weight
            link_ints[GROWING, link] -= 1
            if has_less and link_ints[STATE, link] == USED:
                link_ints[STATE, link] = HAS_ROOM
                size = _list_bound(net, link, region, size)
    return size


def _relist(net: Net, flows: Ints) -> None:
    """Rebuild the cleared per-link data from the paths of the flows."""
    for flow in flows:
        _enter_lists(net, flow)
    _classify_links(net, flows)


def _classify_links(net: Net, flows: Ints) -> None:
    """Mark the links of these flows that cannot saturate, even with all flows at their maximum rates."""
    crossings, link_ints, maximum, capacity = net.crossings, net.link_ints, net.maximum, net.capacity
    for flow in flows:
        first = net.flow_ints[FIRST, flow]
        for step in range(first, first + net.flow_ints[LENGTH, flow]):
            link = crossings[LINK, step]
            link_ints[IS_FREE, link] = maximum[link] < _FREE_BELOW * capacity[link]


def _enter_lists(net: Net, flow: int) -> bool:
    """Append a flow to the flow list of each link on its path; return whether it competes with no other flow."""
    crossings, link_ints, max_on, capacity = net.crossings, net.link_ints, net.maximum, net.capacity
    first, end = net.flow_ints[FIRST, flow], net.flow_ints[FIRST, flow] + net.flow_ints[LENGTH, flow]
    maximum = net.flow_floats[CAP, flow]
    for step in range(first, end):
        maximum = min(maximum, capacity[crossings[LINK, step]])
    net.flow_floats[MAXIMUM, flow] = maximum
    alone = True
    for step in range(first, end):
        link = crossings[LINK, step]
        max_on[link] += maximum
        last = link_ints[TAIL, link]
        crossings[NEXT, step] = NONE
        crossings[PREVIOUS, step] = last
        if last == NONE:
            link_ints[HEAD, link] = step
        else:
            crossings[NEXT, last] = step
            alone &= max_on[link] < _FREE_BELOW * capacity[link]
        link_ints[TAIL, link] = step
    return alone


def _leave_lists(net: Net, flow: int) -> bool:
    """Remove a flow from the flow list of each link on its path; return whether it competed with no other flow."""
    crossings, link_ints = net.crossings, net.link_ints
    first, maximum = net.flow_ints[FIRST, flow], net.flow_floats[MAXIMUM, flow]
    alone = True
    for step in range(first, first + net.flow_ints[LENGTH, flow]):
        link = crossings[LINK, step]
        net.maximum[link] -= maximum
        before, after = crossings[PREVIOUS, step], crossings[NEXT, step]
        if (before != NONE or after != NONE) and not link_ints[IS_FREE, link]:
            alone = False
        if before == NONE:
            link_ints[HEAD, link] = after
        else:
            crossings[NEXT, before] = after
        if after == NONE:
            link_ints[TAIL, link] = before
        else:
            crossings[PREVIOUS, after] = before
    return alone


def _settle(net: Net, region: Ints, now_ns: int) -> int:
    """Update the finish times of the flows in ``region`` whose rate changed; return how many are stalled.

    A flow whose rate did not change keeps its finish time, so that nothing is rounded twice. Finish times are whole
    nanoseconds, rounded up.
    """
    flow_ints, flow_floats = net.flow_ints, net.flow_floats
    still = 0
    for flow in region:
        rate, before = flow_floats[RATE, flow], flow_floats[BEFORE, flow]
        if rate == before and flow_ints[FINISH_NS, flow] != NEVER:
            continue
        # A flow without a limit ends at the instant in which it started: infinity times zero is not a number.
        if now_ns > flow_ints[SINCE_NS, flow]:
            flow_floats[REMAINING, flow] -= before * ((now_ns - flow_ints[SINCE_NS, flow]) / 1e9)
            flow_ints[SINCE_NS, flow] = now_ns
        if rate <= 0.0:
            flow_ints[FINISH_NS, flow] = NEVER
            still += 1
        elif flow_floats[REMAINING, flow] <= 0.0 or rate == inf:
            flow_ints[FINISH_NS, flow] = now_ns
        else:
            left_ns = flow_floats[REMAINING, flow] / rate * 1e9
            flow_ints[FINISH_NS, flow] = now_ns + ceil(left_ns) if left_ns < FAR else NEVER
    return still

"""Incremental max-min fair rates: after an event, solves only for the flows that the event can affect.

Every flow has a bottleneck: a full link on which no flow has a larger share, or its own cap. The flows of the region grow
together, as in :mod:`feitian_sim.hardware.flows.max_min`, while all others keep their rates and their use of their links.
The region initially has the flows that have started, and those whose bottleneck an ended flow has left. Others join while
it is solved, each at most once:

- when a link is full, the flows on it that have more than its share;
- when a flow gets less than before, those whose bottleneck is a link on its path, which now has room.

Links become full in the order of their shares, and a flow that joins had more than the share reached by then. So it had
to grow until now in any case, and nothing is ever solved again.

Most flows of a lightly used cluster are alone: no other flow crosses a link that could limit them. When such a flow
starts or ends, nothing is solved.

The result agrees with a full solve to rounding (a relative difference below 1e-9 of a share counts as none).
"""

from math import ceil, inf

from feitian_sim.hardware.flows.arrays import (
    BEFORE,
    BOUND,
    CAP,
    DEMAND,
    FALLEN,
    FIRST,
    GROWING,
    HAS_ROOM,
    HEAD,
    IS_FREE,
    IS_MEMBER,
    LEFT,
    LENGTH,
    MAXIMUM,
    NEVER,
    NONE,
    RATE,
    REMAINING,
    ROOM,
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
)
from feitian_sim.hardware.flows.max_min import _pop, _push, solve
from feitian_sim.kernel.jit.compiled import allocating, compiled, inlined, ints

#: A distance in nanoseconds beyond which a finish time counts as never.
FAR = 4e18
_SAME = 1e-9
#: The flows of a free link can reach at most this share of its capacity, which leaves room for rounding errors.
_FREE_BELOW = 1.0 - 1e-6
#: With fewer flows, finding the region costs more than solving all.
_FEW_FLOWS = 16


@compiled(lambda _net, _flows, slots, *_: 20 * len(slots), frequent=True)
@allocating
def update(
    net: Net, flows: int, slots: Ints, starts: int, ends: int, whole: bool, relist: bool, now_ns: int
) -> tuple[int, int]:
    """Update rates and finish times; ``flows`` is the number of flows.

    ``slots``: the ``starts`` flows that started since the last update, then the ``ends`` flows that ended, and then, if
    :func:`needs_order`, all flows in start order. ``whole``: recompute all flows. ``relist``: rebuild the per-link flow
    lists, because paths have moved. Returns (number of recomputed flows that are stalled, number recomputed).
    """
    started, ended, order = slots[:starts], slots[starts : starts + ends], slots[starts + ends :]
    # The first solve of few flows is a whole one, which removes the rounding of regions.
    alone = not (whole or relist or flows < _FEW_FLOWS <= flows - starts + ends)
    if relist:
        _relist(net, order)
    else:
        for flow in ended:
            alone &= _leave_lists(net, flow)
        for flow in started:
            alone &= _enter_lists(net, flow)
    whole = needs_order(flows, whole, relist)
    region = ints(starts if alone else flows)
    size = 0
    if alone:
        _classify_links(net, ended)
        _classify_links(net, started)
        for flow in started:
            _run_alone(net, flow)
            region[size] = flow
            size += 1
    elif not whole:
        size = _solve_region(net, started, ended, region, ints(flows + 1))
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
    for link in net.paths[first : first + net.flow_ints[LENGTH, flow]]:
        if not net.link_ints[IS_FREE, link] and net.capacity[link] / weight < minimum:
            bound, minimum = link, net.capacity[link] / weight
    cap = net.flow_floats[CAP, flow]
    is_capped = cap / weight <= minimum
    net.flow_floats[BEFORE, flow] = 0.0
    net.flow_floats[RATE, flow] = cap if is_capped else weight * minimum
    net.flow_ints[BOUND, flow] = NONE if is_capped else bound


def _solve_region(net: Net, started: Ints, ended: Ints, region: Ints, some: Ints) -> int:
    """Recompute the rates of the flows that an event affects; store them in ``region``, return their count.

    ``some``: working space for one flow more than ``region``.
    """
    flow_ints, flow_floats, paths = net.flow_ints, net.flow_floats, net.paths
    link_ints, link_floats = net.link_ints, net.link_floats
    size = waiting = 0
    # By the state before the event: flows that a link limited then must be solved again, however free it is now.
    for flow in ended:
        for crossed in range(flow_ints[FIRST, flow], flow_ints[FIRST, flow] + flow_ints[LENGTH, flow]):
            size = _list_bound(net, paths[crossed], region, size)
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
            waiting = _wait(net, some[: _collect_growing_flows(net, entry, some, True)], waiting)
            continue
        before = size
        for flow in net.lists[link_ints[HEAD, entry] : link_ints[TAIL, entry]]:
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
        size = _freeze(net, some[: _collect_growing_flows(net, entry, some, False)], share, entry, region, size)
    for flow in region[:size]:
        flow_ints[IS_MEMBER, flow] = 0
        for step in range(flow_ints[FIRST, flow], flow_ints[FIRST, flow] + flow_ints[LENGTH, flow]):
            link_ints[STATE, paths[step]] = UNUSED
    return size


@inlined
def _collect_growing_flows(net: Net, link: int, flows: Ints, waiting: bool) -> int:
    """Write a link's flows whose rates are not final yet into ``flows``, and return their number.

    With ``waiting``, only flows whose bottleneck is this link are included.
    """
    flow_ints, flow_floats = net.flow_ints, net.flow_floats
    count, last = 0, NONE
    for flow in net.lists[net.link_ints[HEAD, link] : net.link_ints[TAIL, link]]:
        # Without a branch, which the processor could not predict. A flow that crosses the link twice is listed once.
        flows[count] = flow
        count += (flow_floats[RATE, flow] < 0.0) & (flow != last) & ((flow_ints[BOUND, flow] == link) | (not waiting))
        last = flow
    return count


@inlined
def _list_bound(net: Net, link: int, region: Ints, size: int) -> int:
    """Add the flows bottlenecked on ``link`` to ``region``, the flows to recompute; return its new size."""
    if net.link_ints[IS_FREE, link]:
        return size
    flow_ints = net.flow_ints
    for flow in net.lists[net.link_ints[HEAD, link] : net.link_ints[TAIL, link]]:
        if (flow_ints[BOUND, flow] == link) & (flow_ints[IS_MEMBER, flow] == 0):
            flow_ints[IS_MEMBER, flow] = 1
            region[size] = flow
            size += 1
    return size


def _grow(net: Net, flows: Ints) -> None:
    """Prepare flows for recomputation: free their bandwidth and add their weights to each link's demand."""
    flow_floats, paths, link_ints, link_floats = net.flow_floats, net.paths, net.link_ints, net.link_floats
    flow_ints, capacity = net.flow_ints, net.capacity
    for flow in flows:
        rate, weight = flow_floats[RATE, flow], flow_floats[WEIGHT, flow]
        first, length = flow_ints[FIRST, flow], flow_ints[LENGTH, flow]
        for link in paths[first : first + length]:
            if link_ints[IS_FREE, link]:
                continue
            if link_ints[STATE, link] == UNUSED:
                left = capacity[link]
                for other in net.lists[link_ints[HEAD, link] : link_ints[TAIL, link]]:
                    left -= flow_floats[RATE, other]
                link_ints[STATE, link], link_ints[GROWING, link] = USED, 0
                link_floats[LEFT, link], link_floats[DEMAND, link], link_floats[WAITS_AT, link] = left, 0.0, inf
                link_floats[SEEN_AT, link] = inf
            link_floats[LEFT, link] += rate
            link_floats[DEMAND, link] += weight
            link_ints[GROWING, link] += 1
        flow_floats[BEFORE, flow] = rate
        flow_floats[RATE, flow] = -1.0


@inlined
def _wait(net: Net, flows: Ints, waiting: int) -> int:
    """Push each unfinished flow's most constraining link onto the heap; return the heap's new size.

    That link has the smallest fair share on the flow's path. The other links cannot saturate before it, unless their
    shares fall when more flows join. A link whose share has fallen stays in the heap.
    """
    flow_ints, paths, link_ints, link_floats = net.flow_ints, net.paths, net.link_ints, net.link_floats
    heap_share, heap_entry = net.heap_share, net.heap_entry
    for flow in flows:
        first, length = flow_ints[FIRST, flow], flow_ints[LENGTH, flow]
        minimum, min_share = NONE, inf
        for link in paths[first : first + length]:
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


@inlined
def _freeze(net: Net, flows: Ints, share: float, bound: int, region: Ints, size: int) -> int:
    """Fix the final rates of ``flows``, and return the new size of ``region``, the flows to recompute.

    Flows limited by a link that gains spare capacity join ``region``. ``bound``: the link that is saturated at ``share``,
    or NONE for flows that have reached their caps.
    """
    flow_ints, flow_floats, paths = net.flow_ints, net.flow_floats, net.paths
    link_ints, link_floats = net.link_ints, net.link_floats
    for flow in flows:
        weight = flow_floats[WEIGHT, flow]
        rate = flow_floats[CAP, flow] if bound == NONE else weight * share
        flow_floats[RATE, flow] = rate
        flow_ints[BOUND, flow] = bound
        has_less = rate < flow_floats[BEFORE, flow] * (1.0 - _SAME)
        first = flow_ints[FIRST, flow]
        for link in paths[first : first + flow_ints[LENGTH, flow]]:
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
    paths, link_ints, maximum, capacity = net.paths, net.link_ints, net.maximum, net.capacity
    for flow in flows:
        first = net.flow_ints[FIRST, flow]
        for link in paths[first : first + net.flow_ints[LENGTH, flow]]:
            link_ints[IS_FREE, link] = maximum[link] < _FREE_BELOW * capacity[link]


def _enter_lists(net: Net, flow: int) -> bool:
    """Append a flow to the flow list of each link on its path; return whether it competes with no other flow."""
    paths, link_ints, max_on, capacity = net.paths, net.link_ints, net.maximum, net.capacity
    first, end = net.flow_ints[FIRST, flow], net.flow_ints[FIRST, flow] + net.flow_ints[LENGTH, flow]
    maximum = net.flow_floats[CAP, flow]
    for step in range(first, end):
        maximum = min(maximum, net.max_capacity[paths[step]])
    net.flow_floats[MAXIMUM, flow] = maximum
    alone = True
    for link in paths[first:end]:
        max_on[link] += maximum
        if link_ints[TAIL, link] > link_ints[HEAD, link]:
            alone &= max_on[link] < _FREE_BELOW * capacity[link]
        if link_ints[TAIL, link] == link_ints[ROOM, link]:
            _make_room(net, link)
        net.lists[link_ints[TAIL, link]] = flow
        link_ints[TAIL, link] += 1
    return alone


def _make_room(net: Net, link: int) -> None:
    """Move a link's flow list to unused space, with room for as many flows again."""
    lists, link_ints = net.lists, net.link_ints
    count = link_ints[TAIL, link] - link_ints[HEAD, link]
    room = 2 * count + 2
    if lists[0] + room >= len(lists):
        _compact(net)
    old, new = link_ints[HEAD, link], lists[0] + 1
    for step in range(count):
        lists[new + step] = lists[old + step]
    link_ints[HEAD, link], link_ints[TAIL, link], link_ints[ROOM, link] = new, new + count, new + room
    lists[0] += room


def _compact(net: Net) -> None:
    """Close the gaps between the flow lists of all links, by way of the heap, which is empty between solves."""
    lists, link_ints, kept = net.lists, net.link_ints, net.heap_entry
    used = 0
    for link in range(len(net.capacity)):
        head = used + 1
        for flow in lists[link_ints[HEAD, link] : link_ints[TAIL, link]]:
            kept[used] = flow
            used += 1
        link_ints[HEAD, link] = head
        link_ints[TAIL, link] = link_ints[ROOM, link] = used + 1
    for step in range(used):
        lists[step + 1] = kept[step]
    lists[0] = used


def _leave_lists(net: Net, flow: int) -> bool:
    """Remove a flow from the flow list of each link on its path; return whether it competed with no other flow."""
    lists, link_ints = net.lists, net.link_ints
    first, maximum = net.flow_ints[FIRST, flow], net.flow_floats[MAXIMUM, flow]
    alone = True
    for link in net.paths[first : first + net.flow_ints[LENGTH, flow]]:
        net.maximum[link] -= maximum
        head, last = link_ints[HEAD, link], link_ints[TAIL, link] - 1
        if head < last and not link_ints[IS_FREE, link]:
            alone = False
        if lists[last] == flow:
            link_ints[TAIL, link] = last
            continue
        # The older flows move up by one. They are usually few, since old flows tend to end first.
        link_ints[HEAD, link] = head + 1
        moved = lists[head]
        while moved != flow:
            head += 1
            lists[head], moved = moved, lists[head]
    return alone


def _settle(net: Net, region: Ints, now_ns: int) -> int:
    """Update the finish times of the flows in ``region`` whose rate changed; return how many are stalled.

    A flow whose rate did not change keeps its finish time, so that nothing is rounded twice. Finish times are whole
    nanoseconds, rounded up.
    """
    flow_ints, flow_floats, finish_ns = net.flow_ints, net.flow_floats, net.finish_ns
    still = 0
    for flow in region:
        rate, before = flow_floats[RATE, flow], flow_floats[BEFORE, flow]
        if rate == before and finish_ns[flow] != NEVER:
            continue
        # A flow without a limit ends at the instant in which it started: infinity times zero is not a number.
        if now_ns > flow_ints[SINCE_NS, flow]:
            flow_floats[REMAINING, flow] -= before * ((now_ns - flow_ints[SINCE_NS, flow]) / 1e9)
            flow_ints[SINCE_NS, flow] = now_ns
        if rate <= 0.0:
            finish_ns[flow] = NEVER
            still += 1
        elif flow_floats[REMAINING, flow] <= 0.0 or rate == inf:
            finish_ns[flow] = now_ns
        else:
            left_ns = flow_floats[REMAINING, flow] / rate * 1e9
            finish_ns[flow] = now_ns + ceil(left_ns) if left_ns < FAR else NEVER
    return still

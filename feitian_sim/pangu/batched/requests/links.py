"""Routes, the latency of calls, and flows that share links by weighted max-min fairness, as in ``hardware.flows``.

Each saturated link has a fair *share*, and a flow runs at its weight times the lowest share on its path. A link becomes
*stale* if it is overloaded, or limits flows without being full. Its share is then recomputed from what the other links
allow its flows, which may make those stale. This converges to the max-min fair rates (Charny, Clark and Jain, "Congestion
control with explicit rate indication", ICC 1995), and costs nothing on links with spare capacity.
"""

from feitian_sim.hardware.disk.timing import compute_stream_slowdown, weigh_stream
from feitian_sim.hardware.turns import FULL as SATURATED
from feitian_sim.hardware.turns import limit_segment_bytes
from feitian_sim.kernel.jit.compiled import compiled, inlined, unsigned
from feitian_sim.kuafu.messages import SMALL_MESSAGE_BYTES
from feitian_sim.pangu.batched.requests.state import (
    FLOWING,
    NEVER,
    NO_LINK,
    UNLIMITED,
    Leg,
    Link,
    Machine,
    Settings,
    Traffic,
)
from feitian_sim.pangu.batched.requests.timers import derive_draw, schedule

#: A link with more flows is filled only to between ``1 - 2 * _SLACK`` and 1. Its share then outlasts many changes,
#: so that the cost of a request does not grow with an overload.
CROWD = 32
_SLACK = 0.01
_ROUNDING = 1e-9
#: After this many recomputations at one instant, shares are only lowered, which takes at most one more for each link.
_MAX_UPDATES = 256
#: The last index of ``rack_links`` and ``zone_links``.
_UP = 0
_DOWN = 1


# Routes


@inlined
def get_first_hop(traffic: Traffic, leg: Leg) -> int:
    """Return the first of a leg's consecutive rows in ``hops``."""
    return leg.number * traffic.settings.max_hops


@inlined
def link_at(traffic: Traffic, hop: int) -> Link:
    """Return the link of a row of ``hops``."""
    return traffic.links[unsigned(traffic.hops[unsigned(hop)].link)]


@inlined
def add_hop(traffic: Traffic, leg: Leg, link: int) -> None:
    """Append a link, unless it is -1, to the path of a leg."""
    if link >= 0:
        traffic.hops[get_first_hop(traffic, leg) + leg.hop_count].link = link
        leg.hop_count += 1


@inlined
def _choose_uplink(traffic: Traffic, rack: int, draw: int, direction: int) -> int:
    count = traffic.rack_links.shape[1]
    link = traffic.rack_links[rack, 0, direction]
    for step in range(count if count > 1 else 0):
        link = traffic.rack_links[rack, (draw + step) % count, direction]
        if traffic.links[link].capacity:
            break
    return int(link)


@inlined
def _route(traffic: Traffic, source: Machine, target: Machine, draw: int) -> tuple[int, ...]:
    """Return the links between two machines in order, with -1 for each kind that the route does not have."""
    rack_up = -1
    zone_up = -1
    zone_down = -1
    core = -1
    rack_down = -1
    if source.rack != target.rack:
        rack_up = _choose_uplink(traffic, source.rack, draw, direction=_UP)
        rack_down = _choose_uplink(traffic, target.rack, draw, direction=_DOWN)
        core = traffic.settings.core_link
    if source.zone != target.zone:
        zone_up = int(traffic.zone_links[source.zone, _UP])
        zone_down = int(traffic.zone_links[target.zone, _DOWN])
    return source.nic_up, rack_up, zone_up, zone_down, core, rack_down, target.nic_down


@inlined
def _compute_propagation_ns(traffic: Traffic, source: Machine, target: Machine) -> int:
    settings = traffic.settings
    switch_links = 0 if source.rack == target.rack else 2 if settings.core_link < 0 else 3
    return int(2 * settings.nic_ns + switch_links * settings.switch_ns + traffic.zone_ns[source.zone, target.zone])


@inlined
def add_route(traffic: Traffic, leg: Leg, source: Machine, target: Machine, draw: int) -> int:
    """Append the links between two machines to the path of a leg, and return their latency in nanoseconds."""
    if source.nic_up == target.nic_up:
        return 0
    # Unpacked, since a loop over a tuple compiles to an indirect jump for each item.
    nic_up, rack_up, zone_up, zone_down, core, rack_down, nic_down = _route(traffic, source, target, draw)
    add_hop(traffic, leg, nic_up)
    add_hop(traffic, leg, rack_up)
    add_hop(traffic, leg, zone_up)
    add_hop(traffic, leg, zone_down)
    add_hop(traffic, leg, core)
    add_hop(traffic, leg, rack_down)
    add_hop(traffic, leg, nic_down)
    return _compute_propagation_ns(traffic, source, target)


@inlined
def queues_flows(link: Link) -> bool:
    """Return whether messages wait for pieces of flows. A switch interleaves packets unless flows fill its link."""
    return link.rate + link.copy_rate > (_ROUNDING if link.is_nic else (1 - 2 * _SLACK) * link.capacity)


def can_wait(traffic: Traffic, behind: int, has_waited: bool, link: Link) -> bool:
    """Return whether a message that met flows on the link ``behind`` can find a piece in its way on ``link``.

    It travels between the pieces of those flows. But a gap between pieces closes on a narrower link.
    """
    if behind >= 0 and not has_waited and link.capacity < traffic.links[behind].capacity:
        return True
    row = traffic.links[behind].first_hop
    for _ in range(min(traffic.links[behind].flows, CROWD) if behind >= 0 else 0):
        leg = traffic.legs[traffic.hops[row].leg]
        row = traffic.hops[row].following
        for other in range(get_first_hop(traffic, leg), get_first_hop(traffic, leg) + leg.hop_count):
            if traffic.hops[other].link == link.number:
                return False
    return True


@inlined
def compute_mean_piece_bytes(settings: Settings, link: Link) -> float:
    """Return the size of the pieces on a busy link of the network, weighted by rate."""
    piece_bytes = (link.piece_rate + link.copy_rate * settings.link_piece_bytes) / (link.rate + link.copy_rate)
    return limit_segment_bytes(piece_bytes, link.capacity)


@inlined
def queue_message(machine: Machine, now_ns: int) -> int:
    """Charge a message that arrives now to the RPC threads of a machine, and return its wait in nanoseconds."""
    wait_ns = max(0, machine.free_ns - now_ns)
    message_ns = int(machine.message_ns * machine.slowdown)
    machine.free_ns = now_ns + wait_ns + message_ns
    machine.work_ns += message_ns
    return wait_ns


@inlined
def queue_call(traffic: Traffic, caller: int, callee: int) -> int:
    """Charge a request and its reply to the RPC threads of both machines. Return the longer wait in nanoseconds."""
    if caller == callee:
        return 0
    now_ns = traffic.progress.now_ns
    return max(queue_message(traffic.machines[callee], now_ns), queue_message(traffic.machines[caller], now_ns))


def call_ns(traffic: Traffic, caller: int, callee: int, draw: int, has_data: bool) -> int:
    """Draw the time of a call between two machines. If the reply ``has_data``, its time on links is left out.

    On each link, a message waits for other messages, and for the rest of a piece of a flow if one is being sent.
    """
    source = traffic.machines[caller]
    target = traffic.machines[callee]
    settings = traffic.settings
    if caller == callee:
        return 2 * settings.proxies_ns
    total_ns = 2.0 * (settings.proxies_ns + _compute_propagation_ns(traffic, source, target))
    servers = traffic.noticed_ns.shape[1]
    if caller >= servers > callee and not traffic.is_connected[(caller - servers) * servers + callee]:
        traffic.is_connected[(caller - servers) * servers + callee] = True
        # The handshake of a first contact. In a window, that request stands for many that have a connection.
        total_ns += 2.0 * _compute_propagation_ns(traffic, source, target) * (traffic.progress.weight <= 1)
    total_ns += settings.threads_ns * (source.slowdown + target.slowdown - 2.0)
    for _ in range(0 if settings.has_fast_calls else 1 if has_data else 2):
        behind = -1
        has_waited = False
        for number in _route(traffic, source, target, draw):
            if number < 0 or not traffic.links[number].queues_messages or not traffic.links[number].capacity:
                continue
            link = traffic.links[number]
            backlog_ns = max(0, link.free_ns - traffic.progress.now_ns)
            # Switches queue fairly between pairs of machines.
            total_ns += (
                backlog_ns + SMALL_MESSAGE_BYTES / link.capacity if link.is_nic else min(backlog_ns, link.message_ns)
            )
            if queues_flows(link) and not backlog_ns and can_wait(traffic, behind, has_waited, link):
                phase = derive_draw(draw, number) / (1 << 31) * max(1.0, link.capacity / (link.rate + link.copy_rate))
                total_ns += max(0.0, 1.0 - phase) * compute_mean_piece_bytes(settings, link) / link.capacity
                behind = number
                has_waited = phase < 1.0
        source, target = target, source
    return int(total_ns)


# Rates


@inlined
def _load_of(link: Link) -> float:
    return link.rate + min(link.copy_rate, link.copy_weight * link.share)


@inlined
def _is_overloaded(link: Link) -> bool:
    return _load_of(link) > link.capacity + _ROUNDING


@inlined
def _is_underused(link: Link) -> bool:
    return link.share < UNLIMITED and _load_of(link) < link.capacity * (
        1 - 2 * _SLACK if link.flows > CROWD else SATURATED
    )


@inlined
def review_link(traffic: Traffic, link: Link) -> None:
    """Queue a link for :func:`share_links` if its share no longer fits its load."""
    if link.share == UNLIMITED and link.rate + link.copy_rate <= link.capacity:
        return
    if not link.flows:
        link.share = UNLIMITED
    elif (_is_overloaded(link) or _is_underused(link)) and not link.is_stale:
        progress = traffic.progress
        if progress.first_stale_link < 0:
            progress.first_stale_link = link.number
        else:
            traffic.links[progress.last_stale_link].next_stale = link.number
        link.is_stale = True
        link.next_stale = -1
        progress.last_stale_link = link.number


@inlined
def _add_streams(link: Link, streams: float) -> None:
    link.streams += streams
    slowdown = compute_stream_slowdown(link.streams + link.copy_streams, link.stream_seek_ns)
    link.capacity = link.capacity * (link.stream_slowdown / slowdown)
    link.stream_slowdown = slowdown


@inlined
def update_copies(traffic: Traffic, link: Link) -> None:
    """Bring the demand of the copies on a disk or NIC up to the present."""
    now_ns = traffic.progress.now_ns
    if now_ns < link.copies_until_ns:
        return
    row = link.first_copy
    link.copy_rate = 0.0
    link.copy_weight = 0.0
    link.copy_count = 0.0
    link.copy_access_rate = 0.0
    link.copy_short_rate = 0.0
    link.copies_until_ns = NEVER
    link.copies_end_ns = 0
    link.copy_streams = 0.0
    while row >= 0:
        transfer = traffic.copy_transfers[row]
        if now_ns >= transfer.to_ns:
            shift_ns = ((now_ns - transfer.to_ns) // transfer.period_ns + 1) * transfer.period_ns
            transfer.from_ns += shift_ns
            transfer.to_ns += shift_ns
        if now_ns < transfer.from_ns:
            link.copies_until_ns = min(link.copies_until_ns, transfer.from_ns)
        else:
            link.copies_until_ns = min(link.copies_until_ns, transfer.to_ns)
            link.copies_end_ns = max(link.copies_end_ns, transfer.to_ns)
            link.copy_rate += transfer.rate
            link.copy_weight += transfer.weight
            link.copy_count += transfer.flows
            link.copy_access_rate += transfer.rate * transfer.is_access
            link.copy_short_rate += transfer.rate * transfer.short_bytes
            link.copy_streams += transfer.streams
        row = transfer.following
    if link.stream_seek_ns:
        _add_streams(link, 0.0)
    review_link(traffic, link)


@inlined
def find_allowed_rate(traffic: Traffic, leg: Leg) -> float:
    """Return the rate that the present shares of its links give a flow."""
    rate = leg.max_rate
    first = get_first_hop(traffic, leg)
    for row in range(first, first + leg.hop_count):
        link = link_at(traffic, row)
        rate = min(rate, link.capacity, leg.weight * link.share)
    return rate


@inlined
def _settle(leg: Leg, now_ns: int) -> None:
    leg.left_bytes = max(0.0, leg.left_bytes - leg.rate * (now_ns - leg.settled_ns))
    leg.settled_ns = now_ns


@inlined
def _add_rate(traffic: Traffic, leg: Leg, link: Link, rate: float) -> None:
    # Rounding errors end with the last flow.
    is_used = link.flows > 0
    piece_bytes = min(leg.size_bytes, traffic.settings.link_piece_bytes)
    link.rate = (link.rate + rate) * is_used
    link.piece_rate = (link.piece_rate + rate * piece_bytes) * is_used
    review_link(traffic, link)


def set_rate(traffic: Traffic, leg: Leg, rate: float) -> None:
    """Change the rate of a flow. If it gets slower, its timer stays, and is set again when it expires."""
    now_ns = traffic.progress.now_ns
    first = get_first_hop(traffic, leg)
    _settle(leg, now_ns)
    for row in range(first, first + leg.hop_count):
        _add_rate(traffic, leg, link_at(traffic, row), rate - leg.rate)
    leg.rate = rate
    leg.finish_ns = now_ns + (int(min(leg.left_bytes / rate, NEVER / 4)) + 1 if rate else traffic.settings.stall_ns)
    schedule(traffic, leg.number, min(leg.finish_ns, leg.expires_ns))


def _compute_share(traffic: Traffic, link: Link) -> float:
    """Fill a link progressively: flows that demand less than their share leave the rest to the others."""
    capacity = link.capacity * (1 - _SLACK if link.flows > CROWD else 1.0)
    share = 0.0
    while True:
        is_limited = link.copy_rate > link.copy_weight * share
        left, weight = (capacity, link.copy_weight) if is_limited else (capacity - link.copy_rate, 0.0)
        row = link.first_hop
        while row >= 0:
            leg = traffic.legs[traffic.hops[row].leg]
            row = traffic.hops[row].following
            if leg.demand > leg.weight * share:
                weight += leg.weight
            else:
                left -= leg.demand
        if not weight:
            return UNLIMITED
        if left / weight <= share:
            return share
        share = left / weight


@inlined
def share_links(traffic: Traffic) -> None:
    """Recompute the shares of stale links, and the rates of their flows, until no link is stale."""
    updates = 0
    while traffic.progress.first_stale_link >= 0:
        link = traffic.links[traffic.progress.first_stale_link]
        traffic.progress.first_stale_link = link.next_stale
        if _is_overloaded(link) or (updates < _MAX_UPDATES and _is_underused(link)):
            updates += 1
            link.share = UNLIMITED
            row = link.first_hop
            while row >= 0:
                leg = traffic.legs[traffic.hops[row].leg]
                row = traffic.hops[row].following
                leg.demand = find_allowed_rate(traffic, leg)
            link.share = _compute_share(traffic, link)
            row = link.first_hop
            while row >= 0:
                leg = traffic.legs[traffic.hops[row].leg]
                row = traffic.hops[row].following
                rate = min(leg.demand, leg.weight * link.share)
                if rate != leg.rate:
                    set_rate(traffic, leg, rate)
        link.is_stale = False


# Flows


@inlined
def start_flow(traffic: Traffic, leg: Leg) -> None:
    """Start to move the bytes of a leg over its path."""
    first = get_first_hop(traffic, leg)
    free_ns = 0
    now_ns = traffic.progress.now_ns
    for row in range(first, first + leg.hop_count):
        hop = traffic.hops[row]
        link = traffic.links[hop.link]
        free_ns = max(free_ns, link.free_ns)
        update_copies(traffic, link)
        hop.leg = leg.number
        hop.previous = -1
        hop.following = link.first_hop
        hop.used_ns = 0
        hop.requested_ns = 0
        if link.flows:
            traffic.hops[link.first_hop].previous = row
        link.first_hop = row
        traffic.may_have_bulk[hop.link] = True
        link.flows += 1
        if link.stream_seek_ns:
            _add_streams(link, weigh_stream(leg.size_bytes))
    leg.state = FLOWING
    leg.weight = traffic.weights[leg.traffic_class]
    leg.stalled_by = NO_LINK
    leg.rate = 0.0
    leg.left_bytes = leg.size_bytes
    leg.counted_bytes = 0
    leg.stalled_ns = 0
    rate = find_allowed_rate(traffic, leg)
    for row in range(first, first + leg.hop_count if free_ns > now_ns and rate else first):
        # It stalls for small requests that are under way, as far as it needs their link.
        link = link_at(traffic, row)
        own_rate = min(rate, link.capacity / link.flows)
        stall_ns = (link.free_ns - now_ns) * min(1.0, (link.rate + rate) / link.capacity)
        leg.left_bytes = max(leg.left_bytes, leg.size_bytes + own_rate * stall_ns)
    set_rate(traffic, leg, rate)


@inlined
def count_bytes(traffic: Traffic, leg: Leg) -> None:
    """Add the bytes that a leg has moved since the last call to the counters of its links and disks."""
    _settle(leg, traffic.progress.now_ns)
    moved_bytes = max(0, leg.size_bytes - int(leg.left_bytes) - leg.counted_bytes)
    first = get_first_hop(traffic, leg)
    leg.counted_bytes += moved_bytes
    for row in range(first, first + leg.hop_count):
        link = link_at(traffic, row)
        link.carried_bytes += moved_bytes
        if link.stream_seek_ns:
            link.seek_bytes += int(moved_bytes * (link.stream_slowdown - 1.0))
    if leg.is_in_memory:
        return
    if leg.is_write:
        traffic.progress.written_bytes += moved_bytes * leg.disk_count
    else:
        traffic.progress.read_bytes += moved_bytes


@inlined
def stop_flow(traffic: Traffic, leg: Leg) -> None:
    """Take a flow that has ended or failed off its links."""
    count_bytes(traffic, leg)
    first = get_first_hop(traffic, leg)
    for row in range(first, first + leg.hop_count):
        hop = traffic.hops[row]
        link = traffic.links[hop.link]
        if hop.previous < 0:
            link.first_hop = hop.following
        else:
            traffic.hops[hop.previous].following = hop.following
        if hop.following >= 0:
            traffic.hops[hop.following].previous = hop.previous
        link.flows -= 1
        if link.stream_seek_ns:
            _add_streams(link, -weigh_stream(leg.size_bytes))
        _add_rate(traffic, leg, link, -leg.rate)


@compiled(lambda traffic, *_: 5 * traffic.progress.timers)
def count_flows(traffic: Traffic) -> None:
    """Add the bytes that unfinished flows have moved so far to the counters."""
    for position in range(traffic.progress.timers):
        owner = traffic.timers[position].owner
        if owner >= 0 and traffic.legs[owner].state == FLOWING:
            count_bytes(traffic, traffic.legs[owner])

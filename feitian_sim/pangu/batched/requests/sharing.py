"""How small requests and bulk transfers delay each other on a disk or link: the rules of ``hardware.sharing``.

Bulk transfers are the flows of clients and the copies of repairs and moves. Only flows are stalled here; the schedule of
copies allows for the mean load of clients.
"""

from feitian_sim.hardware.sharing import BURST_BYTES, SPARE_PIECES
from feitian_sim.hardware.turns import FULL as SATURATED
from feitian_sim.hardware.turns import (
    NOT_LEFT_NS,
    compute_pipeline_guarantee,
    compute_stage_slowdown,
    grant_stall,
    read_bulk_clock_ns,
    take_turn,
)
from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.requests.links import (
    CROWD,
    can_wait,
    compute_mean_piece_bytes,
    get_first_hop,
    queues_flows,
    update_copies,
)
from feitian_sim.pangu.batched.requests.state import (
    BACKGROUND,
    NEVER,
    NO_LINK,
    ONLINE,
    SEVERAL_LINKS,
    UNLIMITED,
    Hop,
    Leg,
    Link,
    Traffic,
    Turns,
)
from feitian_sim.pangu.batched.requests.timers import schedule


@inlined
def has_bulk(traffic: Traffic, number: int) -> bool:
    """Return whether small requests meet bulk transfers on a link now."""
    if not traffic.may_have_bulk[number]:
        return False
    link = traffic.links[number]
    update_copies(traffic, link)
    traffic.may_have_bulk[number] = link.flows > 0 or link.copy_rate > 0 or link.copies_until_ns < NEVER
    return traffic.settings.has_sharing and link.rate + link.copy_rate > 1e-9 and link.capacity > 0


@inlined
def start_turns(turns: Turns, now_ns: int) -> None:
    """Start the first piece on a link that had no bulk transfer."""
    turns.left_ns = NOT_LEFT_NS
    turns.left_before_ns = NOT_LEFT_NS
    turns.first_piece_ns = read_bulk_clock_ns(turns, now_ns)
    turns.since_ns = now_ns
    turns.spare_ns = 0.0


@inlined
def _survey_bulk(traffic: Traffic, link: Link) -> tuple[float, int]:
    """Return the total weight of the classes of a link's bulk transfers, and when the last of them ends."""
    now_ns = traffic.progress.now_ns
    row = link.first_hop
    left_bytes = 0.0
    end_ns = 0
    classes = int(link.copy_rate > 0) << BACKGROUND
    for _ in range(min(link.flows, CROWD)):
        leg = traffic.legs[traffic.hops[row].leg]
        row = traffic.hops[row].following
        classes = classes | 1 << leg.traffic_class
        end_ns = max(end_ns, leg.finish_ns)
        left_bytes += leg.rate * (leg.finish_ns - now_ns)
    if link.rate >= SATURATED * link.capacity:
        end_ns = now_ns + int(left_bytes / link.rate)
    weight = 0.0
    for traffic_class in range(len(traffic.weights)):
        weight += traffic.weights[traffic_class] * (classes >> traffic_class & 1)
    return weight, NEVER if link.flows > CROWD else max(end_ns, link.copies_end_ns)


@inlined
def _sum_stage_slowdowns(traffic: Traffic, leg: Leg, until_ns: int) -> float:
    """Return the sum of the slowdowns by each disk that has stalled a flow."""
    first = get_first_hop(traffic, leg)
    slowdowns = 0.0
    for row in range(first, first + leg.hop_count):
        requested_ns = traffic.hops[row].requested_ns
        if requested_ns:
            slowdowns += compute_stage_slowdown(requested_ns, until_ns - leg.ready_ns)
    return slowdowns


@inlined
def _limit_stall(traffic: Traffic, hop: Hop, stall_ns: int, until_ns: int, guarantee: float, buffer_ns: int) -> int:
    """Note that the link of a disk stalls a flow, and return how much of that stall applies."""
    leg = traffic.legs[hop.leg]
    hop.requested_ns += stall_ns
    if leg.stalled_by == NO_LINK:
        leg.stalled_by = hop.link
        leg.stall_at_ns = leg.ready_ns
        leg.stall_credit_ns = 0
        leg.stall_pending_ns = 0
        leg.stall_buffer_ns = 0
    if leg.stalled_by == hop.link:
        leg.stall_guarantee = guarantee
    else:
        leg.stalled_by = SEVERAL_LINKS
        leg.stall_guarantee = min(guarantee, leg.stall_guarantee)
        guarantee = compute_pipeline_guarantee(leg.stall_guarantee, _sum_stage_slowdowns(traffic, leg, until_ns))
    return grant_stall(leg, stall_ns, until_ns, guarantee, buffer_ns, has_several_links=leg.stalled_by == SEVERAL_LINKS)


@inlined
def _stall_flows(traffic: Traffic, link: Link, use: float, guarantee: float, piece_ns: int) -> None:
    """Stall a link's flows for the time that small requests took beyond its idle time."""
    turns = traffic.turns[link.number]
    row = link.first_hop
    excess_ns = float(turns.taken_ns)
    if use < 1.0:
        excess_ns -= turns.spare_ns + (1.0 - use) * (turns.until_ns - turns.since_ns)
    while excess_ns > 0 and row >= 0:
        hop = traffic.hops[row]
        leg = traffic.legs[hop.leg]
        row = hop.following
        stall_ns = int(min(turns.taken_ns, excess_ns / use))
        if link.queues_messages:
            # Messages first use the time for which the flow has lately stalled elsewhere.
            hop.used_ns = max(hop.used_ns + stall_ns, leg.stalled_ns - int(BURST_BYTES / link.capacity))
            stall_ns = max(0, hop.used_ns - leg.stalled_ns)
        else:
            stall_ns = _limit_stall(traffic, hop, stall_ns, turns.until_ns, guarantee, SPARE_PIECES * piece_ns)
        if leg.rate:
            leg.left_bytes += leg.rate * stall_ns
            leg.finish_ns += stall_ns
            leg.stalled_ns += stall_ns
    turns.spare_ns = min(max(0.0, -excess_ns), SPARE_PIECES * piece_ns)
    turns.taken_ns = 0
    turns.since_ns = turns.until_ns


def serve_small_request(
    traffic: Traffic,
    link: Link,
    piece_bytes: float,
    bulk_ns: int,
    start_ns: int,
    service_ns: int,
    resume_ns: int,
    weight: float,
) -> int:
    """Record a small request on a link that :func:`has_bulk`, stall its flows for it, and return the request's wait.

    The last arguments are those of :func:`~feitian_sim.hardware.turns.take_turn`.
    """
    turns = traffic.turns[link.number]
    use = (link.rate + link.copy_rate) / link.capacity
    piece_ns = max(1, int(piece_bytes / link.capacity))
    bulk_weight, end_ns = _survey_bulk(traffic, link)
    if use >= SATURATED or link.share < UNLIMITED:
        use = 1.0
    else:
        bulk_weight = min(bulk_weight, traffic.weights[ONLINE] * use / (1.0 - use))
    turns.has_classes = traffic.settings.has_classes
    turns.use = use
    turns.piece_ns = piece_ns
    turns.deficit_ratio = bulk_weight
    transfer_count = link.flows + int(link.copy_count + 0.5)
    wait_ns = take_turn(turns, bulk_ns, start_ns, transfer_count, service_ns, resume_ns, weight=weight, end_ns=end_ns)
    if start_ns + wait_ns >= end_ns:
        return wait_ns
    turns.taken_ns += service_ns + turns.resumed_ns
    if turns.taken_ns >= link.flows // CROWD * piece_ns:
        share = bulk_weight / (bulk_weight + weight) if turns.has_classes else 0.0
        guarantee = min(1.0, share * piece_ns / (piece_ns + resume_ns) / use)
        _stall_flows(traffic, link, use, guarantee, piece_ns)
    return wait_ns


def send_message(traffic: Traffic, leg: Leg) -> None:
    """Pass a reply with data along its links until it must wait for one, and set its timer.

    Each link sends messages in order of arrival. Packets are pipelined, so the message ends with its slowest link.
    """
    now_ns = traffic.progress.now_ns
    start_ns = now_ns
    # Each wait ends the loop, and a later call continues it.
    has_waited = True
    while start_ns == now_ns and leg.hops_done < leg.hop_count:
        link = traffic.links[traffic.hops[get_first_hop(traffic, leg) + leg.hops_done].link]
        if not link.capacity:
            leg.expires_ns = min(leg.expires_ns, now_ns + traffic.settings.stall_ns)
            leg.finish_ns = leg.expires_ns
            leg.hops_done = leg.hop_count
            break
        if not link.queues_messages:
            leg.hops_done += 1
            continue
        start_ns = max(now_ns, link.free_ns)
        service_ns = int(leg.size_bytes / link.capacity)
        if start_ns >= leg.expires_ns:
            leg.finish_ns = leg.expires_ns
            leg.hops_done = leg.hop_count
            break
        if has_bulk(traffic, link.number):
            turns = traffic.turns[link.number]
            piece_bytes = compute_mean_piece_bytes(traffic.settings, link)
            bulk_ns = turns.first_piece_ns
            if queues_flows(link) and can_wait(traffic, leg.behind, has_waited, link):
                bulk_ns = read_bulk_clock_ns(turns, now_ns)
                leg.behind = link.number
                has_waited = False
            start_ns += serve_small_request(
                traffic, link, piece_bytes, bulk_ns, start_ns, service_ns, resume_ns=0, weight=traffic.weights[ONLINE]
            )
        link.free_ns = start_ns + service_ns
        link.message_ns = service_ns
        leg.finish_ns = max(leg.finish_ns, link.free_ns)
        leg.hops_done += 1
        if leg.server == traffic.log.leader and leg.request >= 0 and start_ns > now_ns:
            client = traffic.machines[traffic.requests[leg.request].client]
            client.master_free_ns = max(client.master_free_ns, link.free_ns)
    schedule(traffic, leg.number, start_ns if leg.hops_done < leg.hop_count else leg.finish_ns)

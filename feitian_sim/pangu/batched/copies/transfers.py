"""The transfer of a copy: its route, its legs, and when it ends.

A fixed lead precedes the transfer and the rest of the dispatch cost follows it, so transfers start in the order of their
copies. The links run ahead by that lead, so a small copy whose cost is below it still ends after its legs.

Each leg of a weighted row has the bytes of all its rounds. It runs as fast as its link allows, while real copies pause
for their dispatch between rounds; :func:`_interleave` gives the time with these pauses. When a link of the row changes,
or its share of the slots does, its remaining copies get new legs (:func:`stop_transfer`).

A rebuild reads, decodes and then writes. A weighted row that runs one rebuild at a time does each of these phases for all
its rounds at once. Such rows meet each other as real rebuilds do, on a longer scale of time. A row that runs several
rebuilds at once, or has got new legs, *streams* instead: it has the legs of all phases together.
"""

import math

from feitian_sim.hardware.disk.timing import weigh_stream
from feitian_sim.hardware.turns import limit_segment_bytes
from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.copies.shares import (
    STALLED_NS,
    add_leg,
    cancel_leg,
    compute_duration_ns,
    estimate_end_ns,
    measure_served_ratio,
    serve_link,
    stretch_leg,
)
from feitian_sim.pangu.batched.copies.stalls import compute_fair_ns, estimate_message_wait_ns, estimate_stalls
from feitian_sim.pangu.batched.copies.state import (
    BALANCE,
    DISK_LINK,
    DOWN,
    FAILING,
    HEAD,
    NIC_LINK,
    NO_LINK,
    READ,
    READING,
    REPAIR,
    STREAMING,
    SWITCH_LINK,
    TARGET,
    THROTTLE_LINK,
    UP,
    WRITE,
    WRITING,
    Copies,
    Copy,
)
from feitian_sim.pangu.batched.table.pieces import compute_piece_bytes, count_bits, group_width
from feitian_sim.pangu.batched.table.state import Table
from feitian_sim.pangu.batched.table.weights import ROWS_PER_GROUP
from feitian_sim.pangu.config.dispatch import compute_periodic_wait_ns

#: A link with less than this share of the mean capacity of its pool holds its copies up, and so is not pooled.
_STRAGGLER_RATIO = 0.5
#: Parallel copies are counted in these steps, so that their sums have no rounding errors.
_PARALLEL_STEPS = 64
#: Two NICs, two uplinks, the core and two zone links.
_FORWARD_HOPS = 7
_HASH_MASK = (1 << 31) - 1


@inlined
def get_first_leg(copies: Copies, copy: Copy) -> int:
    """Return the first of a copy's ``leg_count`` rows in ``copies.legs``."""
    return copy.number * copies.settings.max_legs


@inlined
def get_link_time_ns(copies: Copies) -> int:
    """Return the present time of the links, which run ahead of the loop's clock."""
    return copies.progress.clock_ns + copies.settings.lead_ns


@inlined
def _interleave(shared_ns: float, alone_ns: float, pause_ns: float) -> int:
    """Return the time that transfers take if they alternate with pauses of ``pause_ns`` in all, as their rivals do.

    Without pauses they would take ``shared_ns``, and without rivals ``alone_ns``. A rival is met only in the share
    t / (t + pause) of the time, so t = alone + (shared - alone) t / (t + pause) (Schweitzer's mean value analysis, 1979).
    """
    half_ns = (shared_ns - pause_ns) / 2
    return int(half_ns + math.sqrt(half_ns * half_ns + alone_ns * pause_ns))


# Legs


@inlined
def is_scattered(copies: Copies, copy: Copy) -> bool:
    """Return whether a row's parallel copies run on other disks and servers of its racks than its own."""
    return copies.lanes[copy.lane].is_scattered and copy.parallel > 1


@inlined
def _can_pool(copies: Copies, link_number: int) -> bool:
    """Return whether a link is in a pool, and fast enough that the pool can stand for it."""
    link = copies.links[link_number]
    pool = copies.links[link.pool]
    return link.pool != link_number and link.capacity * pool.members > _STRAGGLER_RATIO * pool.capacity > 0


def _start_leg(copies: Copies, copy: Copy, own_link: int, size_bytes: int, link_kind: int) -> int:
    """Start a copy's leg on a link, and return its row. ``size_bytes``: of one real copy.

    A disk's head also seeks once for each piece, as for a bulk transfer in the explicit model. That of the target also
    makes the seeks of the commits.
    """
    number = get_first_leg(copies, copy) + copy.leg_count
    copy.leg_count += 1
    leg = copies.legs[number]
    leg.link = own_link
    leg.own_link = own_link
    leg.side = TARGET
    leg.stretch = 1.0
    leg.use = 0.0
    leg.streams = copy.parallel
    link = copies.links[own_link]
    if is_scattered(copies, copy) and link.pool != own_link:
        if _can_pool(copies, own_link):
            leg.link = link.pool
            link = copies.links[link.pool]
        else:
            leg.streams = 1.0
    if link.busy_period != copies.progress.busy_period:
        link.busy_period = copies.progress.busy_period
        link.earlier_busy_ns = link.busy_ns
    leg.seek_streams = leg.streams * weigh_stream(size_bytes)
    leg.commit_seeks = copy.commit_seeks if own_link == copies.disk_links[copy.target_disk, HEAD] else 0
    seek_bytes = link.positioning_bytes * (1 + leg.commit_seeks)
    if copy.phase == WRITING:
        # With equal seeks, rebuilds that start together would all read, and then all write, for the whole repair.
        deviation = draw_deviation(copies.settings.dispatch_key + 1, copy.group, copy.piece)
        seek_bytes += int(link.positioning_bytes * link.positioning_spread * deviation)
    leg.work_bytes = copy.rounds * max(1, size_bytes + seek_bytes)
    leg.seek_ratio = seek_bytes / max(1, size_bytes + seek_bytes)
    is_access = link_kind == DISK_LINK and size_bytes <= copies.settings.disk_quantum_bytes
    leg.access_bytes = size_bytes + link.positioning_bytes if is_access else 0
    copies.links[own_link].started_bytes += leg.streams * leg.work_bytes
    commit_bytes = link.positioning_bytes * leg.commit_seeks
    copies.links[own_link].access_bytes += leg.streams * copy.rounds * (leg.access_bytes + commit_bytes)
    leg.link_kind = link_kind
    add_leg(link, copies.legs, number, copy.transfer_start_ns)
    leg.alone_ns = compute_duration_ns(leg.work_bytes * link.members, link.rate)
    link.copy_count += leg.streams
    return number


def _predict_shared_ns(copies: Copies, copy: Copy, number: int) -> int:
    """Return the expected time of a leg that has just started, beside the link's other copies and those that follow."""
    leg = copies.legs[number]
    link = copies.links[leg.link]
    rivals = (link.copy_count - 1) / link.members
    dispatch_ns = copy.rounds * copy.dispatch_ns
    steady_ns = _interleave(min(float(STALLED_NS), (rivals + 1) * leg.alone_ns), leg.alone_ns, dispatch_ns)
    return max(steady_ns, _estimate_leg_ns(copies, copy, number))


def _cross(copies: Copies, copy: Copy, link_number: int, size_bytes: int, link_kind: int) -> None:
    """Add a link to a copy's transfer."""
    if link_number == NO_LINK or not size_bytes:
        return
    number = _start_leg(copies, copy, link_number, size_bytes, link_kind)
    copy.shared_ns = max(copy.shared_ns, _predict_shared_ns(copies, copy, number))


def release_legs(copies: Copies, copy: Copy) -> None:
    """Take a copy off all its links."""
    first = get_first_leg(copies, copy)
    for number in range(first, first + copy.leg_count):
        leg = copies.legs[number]
        link = copies.links[leg.link]
        link.copy_count -= leg.streams
        link.use -= leg.streams * leg.use
        if not leg.end_ns:
            cancel_leg(link, copies.legs, number, get_link_time_ns(copies))
    copy.leg_count = 0


# Routes


@inlined
def _add_hop(copies: Copies, copy: Copy, sender: int, receiver: int, size_bytes: int) -> None:
    copy.sent_bytes += size_bytes if sender != receiver else 0
    copy.cross_rack_bytes += size_bytes if copies.rack[sender] != copies.rack[receiver] else 0
    copy.cross_zone_bytes += size_bytes if copies.zone[sender] != copies.zone[receiver] else 0


@inlined
def _sum_read_bytes(table: Table, copies: Copies, copy: Copy, piece: int) -> int:
    """Return the bytes of a piece and of the earlier sources on its server, which share one slot and its rate."""
    size_bytes = compute_piece_bytes(table, copy.group, piece)
    server = table.server_of[copies.source_disks[copy.number, piece]]
    for earlier in range(piece if copies.settings.shares_servers else 0):
        if copy.source_mask >> earlier & 1 and table.server_of[copies.source_disks[copy.number, earlier]] == server:
            size_bytes += compute_piece_bytes(table, copy.group, earlier)
    return size_bytes


def set_sources(table: Table, copies: Copies, copy: Copy, source_mask: int) -> None:
    """Set the pieces that a copy reads, its rate, and the bytes that it sends between servers, racks and zones."""
    copy.source_mask = source_mask
    copy.needs_decoding = count_bits(source_mask) > 1
    for piece in range(group_width(table)):
        copies.source_disks[copy.number, piece] = table.disks[copy.group, piece]
    lane = copy.lane if copy.step < 0 else REPAIR
    copy.rate_bps = copies.rates_bps[lane, table.server_of[copy.target_disk]]
    copy.max_read_bytes = 0
    copy.read_bytes = 0
    copy.sent_bytes = 0
    copy.cross_rack_bytes = 0
    copy.cross_zone_bytes = 0
    _add_hop(copies, copy, copy.gatherer, int(table.server_of[copy.target_disk]), copy.written_bytes)
    for piece in range(group_width(table)):
        if copy.source_mask >> piece & 1:
            size_bytes = copy.weight * compute_piece_bytes(table, copy.group, piece)
            server = int(table.server_of[copies.source_disks[copy.number, piece]])
            copy.rate_bps = min(copy.rate_bps, copies.rates_bps[lane, server])
            copy.max_read_bytes = max(copy.max_read_bytes, _sum_read_bytes(table, copies, copy, piece))
            copy.read_bytes += size_bytes
            _add_hop(copies, copy, server, copy.gatherer, size_bytes)


def _choose_uplink(copies: Copies, copy: Copy, server: int, direction: int) -> int:
    """Return a working link between a server's rack and the rest. The groups take a rack's links in turn."""
    count = copies.rack_links.shape[1]
    link = NO_LINK
    for step in range(count):
        link = int(copies.rack_links[copies.rack[server], (copy.group + step) % count, direction])
        if copies.links[link].capacity > 0:
            break
    return link


@inlined
def _cross_throttle(copies: Copies, copy: Copy, server: int, size_bytes: int) -> None:
    """Add the bandwidth that a move of the rebalancer shares on a server. A backfill has the limits of repair."""
    if copy.lane == BALANCE and copy.step < 0:
        _cross(copies, copy, int(copies.throttle_links[server]), size_bytes, THROTTLE_LINK)


def _cross_from_source(table: Table, copies: Copies, copy: Copy, piece: int) -> None:
    """Add the links on which one piece leaves its disk, server, rack and zone."""
    disk = copies.source_disks[copy.number, piece]
    server = int(table.server_of[disk])
    target = copy.gatherer
    size_bytes = compute_piece_bytes(table, copy.group, piece)
    _cross(copies, copy, int(copies.disk_links[disk, READ]), size_bytes, DISK_LINK)
    _cross(copies, copy, int(copies.disk_links[disk, HEAD]), size_bytes, DISK_LINK)
    _cross_throttle(copies, copy, server, size_bytes)
    if not copies.progress.has_network_legs or server == target:
        return
    _cross(copies, copy, int(copies.nic_links[server, UP]), size_bytes, NIC_LINK)
    if copies.rack[server] != copies.rack[target]:
        _cross(copies, copy, _choose_uplink(copies, copy, server, UP), size_bytes, SWITCH_LINK)
    if copies.zone[server] != copies.zone[target]:
        _cross(copies, copy, int(copies.zone_links[copies.zone[server], UP]), size_bytes, SWITCH_LINK)


def _cross_to_target(table: Table, copies: Copies, copy: Copy) -> None:
    """Add the links of the network on which all pieces reach the server that gathers them."""
    target = copy.gatherer
    last = int(table.server_of[copy.target_disk])
    # The piece that it forwards has legs of its own.
    _add_hop(copies, copy, target, last, -copy.written_bytes)
    sent_bytes = copy.sent_bytes // copy.weight
    cross_rack_bytes = copy.cross_rack_bytes // copy.weight
    cross_zone_bytes = copy.cross_zone_bytes // copy.weight
    _add_hop(copies, copy, target, last, copy.written_bytes)
    _cross(copies, copy, int(copies.nic_links[target, DOWN]), sent_bytes, NIC_LINK)
    _cross(copies, copy, copies.settings.core_link, cross_rack_bytes, SWITCH_LINK)
    _cross(copies, copy, _choose_uplink(copies, copy, target, DOWN), cross_rack_bytes, SWITCH_LINK)
    _cross(copies, copy, int(copies.zone_links[copies.zone[target], DOWN]), cross_zone_bytes, SWITCH_LINK)


def _get_forward_link(copies: Copies, copy: Copy, target: int, hop: int) -> int:
    """Return one of the ``_FORWARD_HOPS`` links from a copy's gatherer to the server ``target``, or ``NO_LINK``."""
    direction = UP if hop % 2 == 0 else DOWN
    server = copy.gatherer if hop % 2 == 0 else target
    if hop < 2:
        return NO_LINK if copy.gatherer == target else int(copies.nic_links[server, direction])
    if copies.rack[copy.gatherer] == copies.rack[target]:
        return NO_LINK
    if hop < 4:
        return _choose_uplink(copies, copy, server, direction)
    if hop == 4:
        return copies.settings.core_link
    is_remote = copies.zone[copy.gatherer] != copies.zone[target]
    return int(copies.zone_links[copies.zone[server], direction]) if is_remote else NO_LINK


@inlined
def _get_forward_kind(hop: int) -> int:
    return NIC_LINK if hop < 2 else SWITCH_LINK


@inlined
def _count_unwritten_rounds(copy: Copy) -> float:
    """Return the rounds that a copy has yet to write. A single rebuild writes all, however much it has left to read."""
    return 1.0 if copy.phase == READING and copy.weight == 1 else copy.rounds


def _add_forwarding(table: Table, copies: Copies, copy: Copy) -> None:
    """Add the time in which the gatherer sends the rebuilt piece on, between its decoding and its write.

    A rebuild in phases gets these legs with those of its write (:func:`start_write`), so the longer time is left out.
    """
    target = int(table.server_of[copy.target_disk])
    size_bytes = copy.written_bytes // copy.weight
    rounds = _count_unwritten_rounds(copy)
    links_ns = 0
    for hop in range(_FORWARD_HOPS):
        link = _get_forward_link(copies, copy, target, hop)
        if link != NO_LINK and copies.links[link].capacity > 0:
            links_ns = max(links_ns, compute_duration_ns(rounds * size_bytes, copies.links[link].capacity))
            if copy.phase == STREAMING:
                _cross(copies, copy, link, size_bytes, _get_forward_kind(hop))
    copy.decode_ns += max(links_ns, int(rounds * size_bytes * 8e9 / copy.rate_bps))
    if copy.phase == READING:
        copy.decode_ns -= max(0, links_ns - copy.write_ns)
        copy.write_ns = max(copy.write_ns, links_ns)


def _compute_write_ns(copies: Copies, copy: Copy, rounds: float) -> int:
    """Return the time in which an idle disk writes so many rounds of a copy."""
    write_ns = 0
    for kind in range(WRITE, HEAD + 1):
        number = copies.disk_links[copy.target_disk, kind]
        if number != NO_LINK:
            link = copies.links[number]
            size_bytes = copy.written_bytes // copy.weight + link.positioning_bytes
            write_ns = max(write_ns, compute_duration_ns(rounds * size_bytes, link.capacity))
    return write_ns


def _add_write_waits(table: Table, copies: Copies, copy: Copy, first_write_leg: int, pause_ns: float) -> None:
    """Set ``write_wait_ns`` of a streaming rebuild: its waits for clients and other copies on the target's disk.

    Each real write follows its reads, so these waits add to the time of the row. ``pause_ns``: the rest of that time.
    Of the other copies, only reads count. Where writes queue behind each other, the time of their legs decides.
    """
    target = table.server_of[copy.target_disk]
    read_count = copies.outgoing[copy.lane, target]
    other_write_count = max(0, copies.incoming[copy.lane, target] - 1)
    read_ratio = 1.0 - other_write_count / max(1, read_count + other_write_count)
    for number in range(first_write_leg, get_first_leg(copies, copy) + copy.leg_count):
        leg = copies.legs[number]
        shared_ns = compute_fair_ns(copies, leg) / copies.links[leg.link].available_ratio
        shared_ns = min(float(STALLED_NS), leg.alone_ns + read_ratio * max(0.0, shared_ns - leg.alone_ns))
        # Stalls keep these reads on the disk for longer.
        write_ns = _interleave(shared_ns, leg.alone_ns, pause_ns / copy.stretch)
        own_commit_ns = copy.commit_ns if leg.commit_seeks else 0
        copy.write_wait_ns = max(copy.write_wait_ns, write_ns - own_commit_ns - copy.write_ns)
    # The sources are idle while it decodes and writes.
    copies.progress.transfer_ratio = copy.shared_ns / (pause_ns + copy.write_ns + copy.write_wait_ns)


# Messages


def _estimate_link_wait_ns(copies: Copies, copy: Copy, link_number: int) -> int:
    """Return the mean rest of the quantum that another copy is sending on a link now; 0 if there is none."""
    link = copies.links[link_number]
    serve_link(link, copies.legs, copy.transfer_start_ns)
    if not link.leg_count or link.capacity <= 0:
        return 0
    piece_bytes = min(copies.settings.quantum_bytes, copy.written_bytes // copy.weight)
    return compute_duration_ns(limit_segment_bytes(piece_bytes, link.capacity) / 2, link.capacity)


def _estimate_call_wait_ns(copies: Copies, copy: Copy, caller: int, callee: int) -> int:
    """Return how long a request between two servers and its reply wait for other copies."""
    if caller == callee:
        return 0
    total_ns = 0
    for end in range(2):
        server = callee if end else caller
        for direction in range(UP, DOWN + 1):
            wait_ns = _estimate_link_wait_ns(copies, copy, int(copies.nic_links[server, direction]))
            if copies.rack[caller] != copies.rack[callee]:
                # A message that has waited for a transfer travels between its quanta from then on.
                uplink = _choose_uplink(copies, copy, server, direction)
                wait_ns = max(wait_ns, _estimate_link_wait_ns(copies, copy, uplink))
            total_ns += wait_ns
    return total_ns


@inlined
def _add_wait(copy: Copy, wait_ns: float) -> None:
    """Let each round of a copy hold its slots for ``wait_ns`` more, without moving bytes."""
    copy.idle_ns += int(wait_ns)
    copy.between_ns += int(max(0.0, copy.rounds - 1) * wait_ns)


@inlined
def _has_pauses(copy: Copy) -> bool:
    """Return whether a copy's legs last through the pauses between its rounds."""
    return copy.phase == STREAMING and copy.rounds > 1


def _estimate_sync_wait_ns(copies: Copies, copy: Copy) -> int:
    """Return how long a copy's sync waits in a queue in order of arrival: for a turn of each other copy on that disk.

    The first is half done on average. The copies there now stand for those at its end. It has no leg there yet.
    """
    head = copies.disk_links[copy.target_disk, HEAD]
    number = int(copies.disk_links[copy.target_disk, WRITE] if head == NO_LINK else head)
    if is_scattered(copies, copy) and _can_pool(copies, number):
        number = copies.links[number].pool
    link = copies.links[number]
    serve_link(link, copies.legs, copy.transfer_start_ns)
    if not link.leg_count or link.capacity <= 0:
        return 0
    turn_bytes = copies.legs[link.first].access_bytes or copies.settings.disk_quantum_bytes
    # The legs of a weighted row stay on the link during its pauses.
    turns = link.streams / link.members * (copies.progress.transfer_ratio if _has_pauses(copy) else 1.0)
    return compute_duration_ns((turns - min(1.0, turns) / 2) * turn_bytes * link.members, link.capacity)


@inlined
def _add_sync_wait(copies: Copies, copy: Copy) -> None:
    """Add the wait of a copy's sync when its write starts. A rebuild that still reads has not met its target's queue."""
    has_wait = copies.settings.is_in_order and copy.phase != READING
    copy.sync_wait_ns = _estimate_sync_wait_ns(copies, copy) if has_wait else 0
    _add_wait(copy, float(copy.sync_wait_ns))


def _add_backfill_calls(table: Table, copies: Copies, copy: Copy) -> None:
    """Add the waits of the master's call to the target, and of the target's to the primary. The step has no legs yet."""
    target = int(table.server_of[copy.target_disk])
    primary = int(table.server_of[copies.steps[copy.step].primary_disk])
    wait_ns = _estimate_call_wait_ns(copies, copy, copies.progress.leader, target)
    wait_ns += _estimate_call_wait_ns(copies, copy, target, primary)
    _add_wait(copy, float(wait_ns))


# The life of a transfer


@inlined
def draw_deviation(key: int, group: int, piece: int) -> float:
    """Return a number in [-1, 1) that depends only on the arguments. The mixing follows MurmurHash3's finalizer."""
    value = (key + (group & _HASH_MASK) * 0x3C6EF35F + piece * 0x165667B1) & _HASH_MASK
    value = (value ^ (value >> 15)) * 0x05EBCA6B & _HASH_MASK
    value = (value ^ (value >> 13)) * 0x42B2AE35 & _HASH_MASK
    return (value ^ (value >> 16)) / (1 << 30) - 1.0


@inlined
def count_objects(copies: Copies, size_bytes: int) -> int:
    """Return the objects in a piece, as ``RepairConfig.count_objects`` does."""
    object_bytes = copies.settings.object_bytes
    return max(1, -(-size_bytes // object_bytes)) if object_bytes else 1


@inlined
def compute_dispatch_ns(copies: Copies, size_bytes: int) -> int:
    """Return the mean dispatch cost of one real copy, as ``RepairConfig.compute_dispatch_ns`` does."""
    return copies.settings.object_ns * count_objects(copies, size_bytes)


def _set_dispatch_costs(copies: Copies, copy: Copy) -> None:
    """Draw the dispatch costs of a copy's rounds. They vary, so that copies that start together leave lockstep."""
    settings = copies.settings
    deviation_ns = compute_dispatch_ns(copies, copy.written_bytes // copy.weight) * settings.dispatch_spread
    deviation_ns *= draw_deviation(settings.dispatch_key, copy.group, copy.piece)
    copy.idle_ns = int(copy.dispatch_ns + deviation_ns) - settings.lead_ns
    if settings.is_dispatch_periodic:
        # The wait of a single round follows from its end.
        copy.idle_ns = copy.dispatch_ns if copy.rounds > 1 else 0
    # The deviations of many rounds cancel.
    copy.between_ns = int(max(0.0, copy.rounds - 1) * copy.dispatch_ns)


@inlined
def _stretch(duration_ns: int, factor: float) -> int:
    return duration_ns + int(min(float(STALLED_NS), (factor - 1) * duration_ns))


def _set_stalls(copies: Copies, copy: Copy, left_ratio: float) -> None:
    """Estimate the present stalls of a copy, and apply them to the share ``left_ratio`` of its reads."""
    former_stretch = copy.present_stretch
    former_late_ratio = copy.present_late_ratio
    former_limit_stretch = copy.present_limit_stretch
    estimate_stalls(copies, copy)
    copy.limit_stretch += left_ratio * (copy.present_limit_stretch - former_limit_stretch)
    copy.late_ratio += left_ratio * (copy.present_late_ratio - former_late_ratio)
    if copy.present_stretch == former_stretch:
        return
    factor = 1 + left_ratio * (copy.present_stretch - former_stretch) / copy.stretch
    copy.stretch *= factor
    copy.shared_ns = _stretch(copy.shared_ns, factor)
    first = get_first_leg(copies, copy)
    for number in range(first, first + copy.read_leg_count):
        leg = copies.legs[number]
        leg.alone_ns = _stretch(leg.alone_ns, factor)
        stretch_leg(copies.links[leg.link], copies.legs, number, get_link_time_ns(copies), copy.present_stretch)


def update_stalls(copies: Copies, copy: Copy) -> None:
    """Let the reads that a running copy has left follow the present load of the clients, and its present rivals."""
    if not len(copies.clients) or copy.phase in (WRITING, FAILING):
        return
    now_ns = get_link_time_ns(copies)
    # What its rate limit has left, or else its slowest leg.
    limited_ns = copy.transfer_start_ns + _stretch(copy.min_ns, copy.limit_stretch) - now_ns
    left_ratio = limited_ns / (copy.min_ns * copy.present_limit_stretch)
    first = get_first_leg(copies, copy)
    for number in range(first, first + copy.read_leg_count):
        link = copies.links[copies.legs[number].link]
        left_ratio = max(left_ratio, 1 - measure_served_ratio(link, copies.legs, number, now_ns))
    if left_ratio > 0:
        _set_stalls(copies, copy, left_ratio)


def _apply_stalls(copies: Copies, copy: Copy) -> None:
    """Lengthen the reads of a copy, which has no other legs yet, by their stalls."""
    copy.read_leg_count = copy.leg_count
    copy.stretch = 1.0
    copy.present_stretch = 1.0
    copy.limit_stretch = 1.0
    copy.present_limit_stretch = 1.0
    copy.late_ratio = 0.0
    copy.present_late_ratio = 0.0
    if len(copies.clients):
        _set_stalls(copies, copy, 1.0)
        _add_wait(copy, estimate_message_wait_ns(copies, copy))
    copies.progress.transfer_ratio = copy.shared_ns / (copy.shared_ns + copy.rounds * copy.dispatch_ns)


def start_transfer(table: Table, copies: Copies, copy: Copy) -> None:
    """Start the legs for the ``remaining`` real copies, as many at once as there are slots."""
    # Copies that are partly done keep their slots.
    parallel = min(copy.slots, max(copy.remaining, copy.parallel))
    copy.parallel = max(1.0, int(parallel * _PARALLEL_STEPS) / _PARALLEL_STEPS)
    copy.has_network_legs = copies.progress.has_network_legs
    copy.rounds = copy.remaining / copy.parallel
    is_serial = copy.weight == 1 or (copy.parallel == 1.0 and copy.remaining == copy.weight)
    copy.phase = READING if copy.needs_decoding and is_serial else STREAMING
    copy.transfer_start_ns = get_link_time_ns(copies)
    read_bytes = copy.read_bytes // copy.weight
    round_ns = copies.seek_ns[copy.target_disk] + copy.max_read_bytes * 8e9 / copy.rate_bps
    copy.min_ns = max(1, int(copy.rounds * round_ns))
    copy.shared_ns = copy.min_ns
    copy.decode_ns = 0
    copy.write_ns = 0
    copy.write_wait_ns = 0
    unwritten_rounds = _count_unwritten_rounds(copy)
    copy.commit_seeks = copies.commit_seeks[copy.target_disk] * count_objects(copies, copy.written_bytes // copy.weight)
    copy.commit_ns = int(unwritten_rounds * copy.commit_seeks * copies.seek_ns[copy.target_disk])
    if copy.needs_decoding:
        copy.decode_ns = int(unwritten_rounds * read_bytes * 8e9 / copies.settings.coding_bps)
        copy.write_ns = _compute_write_ns(copies, copy, unwritten_rounds)
    _set_dispatch_costs(copies, copy)
    _add_sync_wait(copies, copy)
    if copy.step >= 0 and copy.has_network_legs:
        _add_backfill_calls(table, copies, copy)
    for piece in range(group_width(table)):
        if copy.source_mask >> piece & 1:
            earlier_legs = copy.leg_count
            _cross_from_source(table, copies, copy, piece)
            for position in range(earlier_legs, copy.leg_count):
                copies.legs[get_first_leg(copies, copy) + position].side = piece
    if copies.progress.has_network_legs:
        _cross_to_target(table, copies, copy)
    _cross_throttle(copies, copy, copy.gatherer, read_bytes)
    if copy.needs_decoding:
        # The write follows the reads, so its stalls are not theirs.
        _apply_stalls(copies, copy)
        if copy.gatherer != table.server_of[copy.target_disk]:
            _add_forwarding(table, copies, copy)
    pause_ns = copy.shared_ns + copy.decode_ns + copy.rounds * copy.dispatch_ns
    first_write_leg = get_first_leg(copies, copy) + copy.leg_count
    for kind in range(WRITE, HEAD + 1 if copy.phase == STREAMING else WRITE):
        link = int(copies.disk_links[copy.target_disk, kind])
        _cross(copies, copy, link, copy.written_bytes // copy.weight, DISK_LINK)
    if not copy.needs_decoding:
        _apply_stalls(copies, copy)
    elif copy.phase == STREAMING:
        _add_write_waits(table, copies, copy, first_write_leg, pause_ns)
    else:
        copy.read_ratio = copy.shared_ns / (pause_ns + copy.write_ns + copy.commit_ns)


def start_write(table: Table, copies: Copies, copy: Copy) -> None:
    """Start writing the pieces that have been read and decoded."""
    piece_bytes = copy.written_bytes // copy.weight
    copy.phase = WRITING
    copy.late_ratio = 0.0
    copy.transfer_start_ns = get_link_time_ns(copies)
    copy.remaining = copy.weight
    copy.rounds = copy.weight
    write_wait_ns = 0
    _add_sync_wait(copies, copy)
    for kind in range(WRITE, HEAD + 1):
        link = int(copies.disk_links[copy.target_disk, kind])
        if link != NO_LINK:
            number = _start_leg(copies, copy, link, piece_bytes, DISK_LINK)
            write_wait_ns = max(write_wait_ns, _estimate_leg_ns(copies, copy, number) - copy.write_ns)
    for hop in range(_FORWARD_HOPS if copies.settings.has_gatherers else 0):
        link = _get_forward_link(copies, copy, int(table.server_of[copy.target_disk]), hop)
        if link != NO_LINK:
            number = _start_leg(copies, copy, link, piece_bytes, _get_forward_kind(hop))
            write_wait_ns = max(write_wait_ns, _estimate_leg_ns(copies, copy, number) - copy.write_ns)
    copy.shared_ns += write_wait_ns


def _estimate_leg_ns(copies: Copies, copy: Copy, number: int) -> int:
    """Return the time from the start of a copy's present transfer until its rounds are through one of its links.

    It leaves out ``commit_ns``, which follows the slowest link.
    """
    leg = copies.legs[number]
    end_ns = estimate_end_ns(copies.links[leg.link], copies.legs, number, get_link_time_ns(copies))
    leg_ns = end_ns - copy.transfer_start_ns
    own_commit_ns = copy.commit_ns if leg.commit_seeks else 0
    if _has_pauses(copy):
        serial_ns = copy.decode_ns + copy.write_ns + copy.commit_ns - own_commit_ns
        pause_ns = copy.between_ns + serial_ns * (1 - 1 / copy.rounds)
        leg_ns = _interleave(leg_ns, min(leg.alone_ns, leg_ns), pause_ns)
    return leg_ns - own_commit_ns


def estimate_moving_ns(copies: Copies, copy: Copy, number: int) -> int:
    """Return the time in which all rounds of a copy pass the leg ``number``, before their commits.

    The commits share the head of the target as the bytes do, so they take their part of the leg's waits.
    """
    leg = copies.legs[number]
    leg_ns = _estimate_leg_ns(copies, copy, number)
    if not leg.commit_seeks:
        return leg_ns
    commit_bytes = copy.rounds * leg.commit_seeks * copies.links[leg.link].positioning_bytes
    return int((leg_ns + copy.commit_ns) * (1 - commit_bytes / max(1.0, leg.work_bytes)))


def estimate_path_ns(copies: Copies, copy: Copy, source: int) -> int:
    """Return the time in which all rounds of a copy read the piece ``source``, if nothing changes."""
    path_ns = _stretch(copy.min_ns, copy.limit_stretch)
    first = get_first_leg(copies, copy)
    for number in range(first, first + copy.read_leg_count):
        if copies.legs[number].side in (source, TARGET):
            path_ns = max(path_ns, estimate_moving_ns(copies, copy, number))
    return path_ns


def estimate_next_event_ns(copies: Copies, copy: Copy) -> int:
    """Return the earliest time on the loop's clock at which a copy starts to write, or else ends.

    It also updates ``transfer_end_ns``. Only copies that start later, and changes of the links, can alter the result.
    """
    if copy.phase == FAILING:
        return copy.transfer_end_ns
    transfer_ns = 0 if copy.phase == WRITING else _stretch(copy.min_ns, copy.limit_stretch)
    first = get_first_leg(copies, copy)
    target_ns = 0
    for number in range(first, first + copy.leg_count):
        leg_ns = _estimate_leg_ns(copies, copy, number)
        if copies.legs[number].side == TARGET:
            target_ns = max(target_ns, leg_ns)
        else:
            transfer_ns = max(transfer_ns, leg_ns)
    # While one source is late, the others use its share of the links to the target.
    transfer_ns = max(target_ns, transfer_ns + int(copy.late_ratio * transfer_ns))
    copy.transfer_end_ns = copy.transfer_start_ns + transfer_ns
    if copy.phase == READING:
        return copy.transfer_end_ns + copy.decode_ns - copies.settings.lead_ns
    copy.transfer_end_ns += copy.commit_ns
    if copy.phase == STREAMING:
        copy.transfer_end_ns += copy.between_ns + copy.decode_ns + copy.write_ns + copy.write_wait_ns
    end_ns = copy.transfer_end_ns + copy.idle_ns
    if copy.phase == WRITING:
        end_ns += copy.between_ns
    if not copies.settings.is_dispatch_periodic:
        return end_ns
    if copy.rounds <= 1:
        return end_ns + compute_periodic_wait_ns(copy.dispatch_ns, copy.dispatcher, end_ns)
    if not copy.needs_decoding:
        # The slot of a sender serves at most one round in a period.
        end_ns = max(end_ns, copy.transfer_start_ns + int(copy.rounds * 2 * copy.dispatch_ns))
        copy.transfer_end_ns = end_ns - copy.idle_ns
    return end_ns


def measure_progress_ratio(copies: Copies, copy: Copy, at_ns: int) -> float:
    """Return the share of a copy's present transfer that is done at ``at_ns``: at a constant rate, if its legs allow.

    The real rebuilds of a weighted row end one after the other, so its phases count as parts of one transfer.
    """
    next_event_ns = estimate_next_event_ns(copies, copy)
    if copy.phase == STREAMING or copy.weight == 1:
        return _measure_moved_ratio(copies, copy, at_ns)
    if copy.phase == READING:
        return copy.read_ratio * _measure_moved_ratio(copies, copy, at_ns)
    written_ratio = (at_ns - copy.transfer_start_ns) / max(1, next_event_ns - copy.transfer_start_ns)
    return copy.read_ratio + (1 - copy.read_ratio) * max(0.0, min(1.0, written_ratio))


def _measure_moved_ratio(copies: Copies, copy: Copy, at_ns: int) -> float:
    """Return the share of the bytes of a copy's present legs that it has moved at ``at_ns``."""
    if at_ns >= copy.transfer_end_ns:
        return 1.0
    # Each of several rounds has a dispatch cost, also the last.
    span_ns = copy.transfer_end_ns - copy.transfer_start_ns + (copy.dispatch_ns if _has_pauses(copy) else 0)
    ratio = (at_ns - copy.transfer_start_ns) / max(1, span_ns)
    first = get_first_leg(copies, copy)
    for number in range(first, first + copy.leg_count):
        link = copies.links[copies.legs[number].link]
        ratio = min(ratio, measure_served_ratio(link, copies.legs, number, get_link_time_ns(copies)))
    return max(0.0, min(1.0, ratio))


def stop_transfer(copies: Copies, copy: Copy, done_ratio: float) -> None:
    """End the legs of a copy after ``done_ratio`` of its transfer, so that :func:`start_transfer` continues it."""
    first = get_first_leg(copies, copy)
    for number in range(first, first + copy.leg_count):
        leg = copies.legs[number]
        link = copies.links[leg.link]
        if link.rate > 0:
            # What a leg has run ahead of its copy will be carried again, and must not count twice.
            ahead_ratio = measure_served_ratio(link, copies.legs, number, get_link_time_ns(copies)) - done_ratio
            link.busy_ns -= ahead_ratio * leg.work_bytes * leg.streams * link.time_ratio / link.rate
    release_legs(copies, copy)
    copy.remaining *= 1 - done_ratio
    copy.earlier_rounds += done_ratio * copy.rounds


def estimate_latest_end_ns(copies: Copies, copy: Copy, open_ns: int) -> int:
    """Return when the links of a weighted row that ends now could have finished with another sample of rows.

    If a link has carried n of the lane's N rows in the last ``open_ns``, the busiest of N / n such links has about
    ``sqrt(2 n ln(N / n))`` rows above the mean (Raab and Steger, Balls into bins, 1998). These first take its idle time.
    Fixed groups are sampled evenly, and leave only the coarseness of a group's rows. One real copy of each row does not
    count, because the real system has that granularity too. Nor does a single disk or NIC of a scattered row: the rows
    that chance has crowded there spread over its pool as soon as slots are free.
    """
    end_ns = 0
    first = get_first_leg(copies, copy)
    for number in range(first, first + copy.leg_count):
        leg = copies.legs[number]
        link = copies.links[leg.link]
        if copies.lanes[copy.lane].is_scattered and _can_pool(copies, leg.link):
            continue
        # The leg of a straggler carries only a part of the row.
        if link.capacity > 0 and leg.streams == copy.parallel and copy.rounds > 0:
            row_ns = compute_duration_ns((copy.weight - 1) * leg.work_bytes / copy.rounds, link.capacity)
            busy_ns = min(link.busy_ns - link.earlier_busy_ns, float(open_ns))
            excess_rows = float(ROWS_PER_GROUP)
            if copies.lanes[REPAIR].is_scattered:
                rows = max(1.0, busy_ns / max(1, row_ns))
                excess_rows = math.sqrt(2 * rows * math.log(max(1.0, copies.lanes[copy.lane].weighted_rows / rows)))
                # The real copies have such an excess too, of sqrt(weight) copies for each of these rows.
                excess_rows *= (copy.weight - math.sqrt(copy.weight)) / (copy.weight - 1)
            end_ns = max(end_ns, leg.end_ns + max(row_ns, int(excess_rows * row_ns - (open_ns - busy_ns))))
    return end_ns

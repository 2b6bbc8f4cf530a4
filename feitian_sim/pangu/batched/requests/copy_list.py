"""Lists the running copies on the links of the request loop.

A copy is listed with its *demand* on each link: the rate that its limit and its other links allow. Its achieved rate
would be too low, since that has already yielded to the clients. Each transfer repeats until the list is renewed, and so
stands in for the copy that takes its slot. A weighted row is listed as the real copies that it runs now.

A piece of at most ``disk_quantum`` is no flow on its disks, but one access in the queue of each. It takes all of a disk,
and leaves it when that disk has served it, however long the other takes.
"""

from feitian_sim.hardware.disk.timing import weigh_stream
from feitian_sim.kernel.jit.compiled import compiled, inlined
from feitian_sim.pangu.batched.copies.heap import get_copy_at
from feitian_sim.pangu.batched.copies.stalls import compute_fair_ns, compute_flow_ratio, compute_moving_ratio
from feitian_sim.pangu.batched.copies.state import FAILING, READING, STREAMING, TARGET, WRITING, Copies, Copy, Leg
from feitian_sim.pangu.batched.copies.transfers import estimate_moving_ns, estimate_path_ns, get_first_leg
from feitian_sim.pangu.batched.requests.state import CopyTransfer, Link, Traffic
from feitian_sim.pangu.batched.table.pieces import count_bits, group_width
from feitian_sim.pangu.batched.table.state import READABLE, Table

#: Its multiples spread evenly over the unit interval.
_GOLDEN_RATIO = 0.6180339887498949


def _add_transfer(traffic: Traffic, link: Link, flow: CopyTransfer, rate: float) -> None:
    """List ``flow`` on a link. One between switches has too many, and keeps only their mean."""
    traffic.may_have_bulk[link.number] = True
    if link.is_between_switches:
        time_ratio = (flow.to_ns - flow.from_ns) / flow.period_ns
        link.copy_rate += time_ratio * rate
        link.copy_weight += time_ratio * flow.weight
        link.copy_count += time_ratio
        return
    row = traffic.progress.listed_transfers
    traffic.progress.listed_transfers += 1
    if row >= len(traffic.copy_transfers):
        return
    transfer = traffic.copy_transfers[row]
    transfer.from_ns = flow.from_ns
    transfer.to_ns = flow.to_ns
    transfer.period_ns = flow.period_ns
    transfer.weight = flow.weight
    transfer.flows = 1.0
    transfer.is_access = flow.is_access
    transfer.short_bytes = flow.short_bytes
    transfer.streams = flow.streams
    transfer.rate = rate
    transfer.following = link.first_copy
    link.first_copy = row
    link.copies_until_ns = 0


@inlined
def _set_turns(copies: Copies, flow: CopyTransfer, access_bytes: int) -> None:
    """Describe ``flow`` as one access of ``access_bytes`` or, if that is 0, as a bulk transfer in whole quanta."""
    flow.is_access = access_bytes > 0
    flow.short_bytes = copies.settings.disk_quantum_bytes - access_bytes if access_bytes else 0


def _scatter(table: Table, copies: Copies, traffic: Traffic, link: int, disk: int, stream: int, turn: int) -> Link:
    """Return the link that one real copy of a row takes in place of ``link``, which is on the way to or from ``disk``.

    The real chunks of a row are not on its own disks. Its rounds take the disks of a server in turn, and its parallel
    streams take other servers.
    """
    own_server = int(table.server_of[disk])
    server = (own_server + stream) % len(copies.rack)
    disk_count = int(copies.first_disk[server + 1] - copies.first_disk[server])
    if not disk_count or not stream + turn:
        return traffic.links[link]
    other = traffic.disks[int(copies.first_disk[server]) + (disk + turn) % disk_count]
    number = link
    if link == traffic.disks[disk].read_link:
        number = other.read_link
    elif link == traffic.disks[disk].write_link:
        number = other.write_link
    elif link == traffic.machines[own_server].nic_up:
        number = traffic.machines[server].nic_up
    elif link == traffic.machines[own_server].nic_down:
        number = traffic.machines[server].nic_down
    is_alike = (
        table.disk_states[other.number] == READABLE and copies.links[number].capacity == copies.links[link].capacity
    )
    return traffic.links[number if is_alike else link]


@inlined
def _compute_allowed_ns(copies: Copies, leg: Leg) -> float:
    """Return the time of a leg's bytes at its fair share beside flows.

    Its own positioning and small requests only pause a transfer, and do not change its rate.
    """
    return compute_moving_ratio(copies, leg) * compute_fair_ns(copies, leg) / (1 - compute_flow_ratio(copies, leg))


def _list_path(
    table: Table, copies: Copies, traffic: Traffic, copy: Copy, flow: CopyTransfer, source: int, stream: int, turn: int
) -> None:
    """List the flow that reads the piece ``source``; for ``TARGET``, the flow that writes a decoded piece."""
    first = get_first_leg(copies, copy)
    start = first + copy.read_leg_count if source == TARGET else first
    end = first + (copy.leg_count if source == TARGET else copy.read_leg_count)
    slowest = -1
    slowest_ns = 1.0 if source == TARGET else max(1.0, copy.min_ns - copy.rounds * copies.seek_ns[copy.target_disk])
    second_ns = slowest_ns
    for number in range(start, end):
        if copies.legs[number].side in (source, TARGET):
            allowed_ns = _compute_allowed_ns(copies, copies.legs[number])
            second_ns = max(second_ns, min(slowest_ns, allowed_ns))
            if allowed_ns > slowest_ns:
                slowest = number
                slowest_ns = allowed_ns
    piece_bytes = copy.written_bytes / copy.weight
    achieved_rate = piece_bytes / (flow.to_ns - flow.from_ns) if copy.rounds >= 1 else 0.0
    to_ns = flow.to_ns
    for number in range(start, end):
        leg = copies.legs[number]
        if leg.side in (source, TARGET):
            disk = copy.target_disk if leg.side == TARGET else int(copies.source_disks[copy.number, source])
            link = traffic.links[leg.own_link]
            if copies.lanes[copy.lane].is_scattered:
                link = _scatter(table, copies, traffic, leg.own_link, disk, stream, turn)
            rate = max(achieved_rate, copy.rounds * piece_bytes / (second_ns if number == slowest else slowest_ns))
            if leg.side != source:
                # Not every source is behind each link of the target.
                rate *= min(1.0, leg.work_bytes / max(1.0, copy.rounds * piece_bytes * count_bits(copy.source_mask)))
            _set_turns(copies, flow, leg.access_bytes)
            if leg.access_bytes:
                rate = copies.links[link.number].capacity
            if leg.access_bytes and source != TARGET:
                queued_ns = estimate_moving_ns(copies, copy, number) / copy.stretch / max(1.0, copy.rounds)
                flow.to_ns = min(to_ns, flow.from_ns + max(1, int(queued_ns)))
            _add_transfer(traffic, link, flow, min(rate, copies.links[link.number].capacity))
            flow.to_ns = to_ns


def _list_stream(table: Table, copies: Copies, traffic: Traffic, copy: Copy, stream: int, now_ns: int) -> None:
    """List the present round of one of a row's parallel copies. Row 0 of ``copy_transfers`` holds the flow to list."""
    flow = traffic.copy_transfers[0]
    flow.streams = weigh_stream(copy.written_bytes // copy.weight)
    rounds = max(1.0, copy.rounds)
    span_ns = copy.transfer_end_ns - copy.transfer_start_ns
    cycle_ns = span_ns + copy.sync_wait_ns + copy.dispatch_ns
    # A weighted row in phases repeats the transfers of its present phase without a pause, and no others.
    is_in_phases = copy.phase != STREAMING and copy.weight > 1
    if is_in_phases:
        if now_ns + copies.settings.lead_ns >= copy.transfer_end_ns:
            return
        cycle_ns = span_ns
    elif copy.phase != STREAMING:
        cycle_ns += copy.decode_ns + (copy.write_ns + copy.commit_ns if copy.phase == READING else copy.shared_ns)
    flow.period_ns = max(1, int(cycle_ns / rounds))
    start_ns = copy.transfer_start_ns - int(stream * _GOLDEN_RATIO % 1 * flow.period_ns)
    turn = 0
    if copy.weight > 1:
        start_ns += max(0, now_ns + copies.settings.lead_ns - start_ns) // flow.period_ns * flow.period_ns
        turn = max(0, start_ns) // flow.period_ns
    flow.from_ns = start_ns + traffic.progress.now_ns - now_ns
    read_end_ns = flow.from_ns
    commit_end_ns = flow.from_ns + int((span_ns - copy.between_ns) / rounds)
    for source in range(group_width(table) if copy.phase != WRITING else 0):
        if copy.source_mask >> source & 1:
            flow.to_ns = flow.from_ns + max(1, min(flow.period_ns, int(estimate_path_ns(copies, copy, source) / rounds)))
            read_end_ns = max(read_end_ns, flow.to_ns)
            _list_path(table, copies, traffic, copy, flow, source, stream, turn)
    link = copies.links[traffic.disks[copy.target_disk].write_link]
    if not copy.needs_decoding:
        if copy.commit_ns:
            flow.from_ns = read_end_ns
            flow.to_ns = read_end_ns + max(1, int(copy.commit_ns / rounds), commit_end_ns - read_end_ns)
            flow.streams = 0.0
            # Like an access, a commit has its positioning in its own time.
            flow.is_access = True
            flow.short_bytes = max(0, copies.settings.disk_quantum_bytes - copy.commit_seeks * link.positioning_bytes)
            _add_transfer(traffic, traffic.links[traffic.disks[copy.target_disk].write_link], flow, link.capacity)
        return
    if is_in_phases and copy.phase == READING:
        return
    write_ns = int(span_ns / rounds)
    if copy.phase != WRITING:
        flow.from_ns = read_end_ns + int(copy.decode_ns / rounds)
        write_ns = int(min(float(flow.period_ns), (copy.write_ns + copy.commit_ns) / rounds / link.available_ratio))
    flow.to_ns = flow.from_ns + max(1, write_ns)
    if copy.phase == READING:
        is_access = copy.written_bytes <= copies.settings.disk_quantum_bytes
        _set_turns(copies, flow, copy.written_bytes + link.positioning_bytes if is_access else 0)
        _add_transfer(traffic, traffic.links[traffic.disks[copy.target_disk].write_link], flow, link.capacity)
    else:
        _list_path(table, copies, traffic, copy, flow, TARGET, stream, turn)


@compiled(lambda table, copies, traffic, *_: len(traffic.links) + 40 * copies.progress.running_count * group_width(table))
def list_copies(table: Table, copies: Copies, traffic: Traffic, now_ns: int, weight: float) -> int:
    """List the copies that are running at the real time ``now_ns``, each as flows of ``weight``.

    Returns the rows of ``copy_transfers`` that this needs. If it has fewer, call again with more.
    """
    for number in range(len(traffic.links)):
        link = traffic.links[number]
        if link.is_between_switches:
            link.copy_rate = 0.0
            link.copy_weight = 0.0
            link.copy_count = 0.0
        elif link.first_copy >= 0:
            link.first_copy = -1
            link.copies_until_ns = 0
    traffic.copy_transfers[0].weight = weight
    traffic.progress.listed_transfers = 1
    for position in range(copies.progress.running_count):
        copy = get_copy_at(copies, position)
        # A fraction of a parallel copy is listed for that fraction of the rows.
        for stream in range(int(copy.parallel + copy.group * _GOLDEN_RATIO % 1) if copy.phase != FAILING else 0):
            _list_stream(table, copies, traffic, copy, stream, now_ns)
    return traffic.progress.listed_transfers

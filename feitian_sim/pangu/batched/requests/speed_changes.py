"""Applies a change of speed to the rest of the work that disks and links have taken on.

The request loop computes the end of an access or a message when it starts. Without this, it would outlast a slowdown.
Each ``ratios`` array holds the new time of a unit of work over the old one.
"""

from feitian_sim.hardware.turns import rescale_time, rescale_turns
from feitian_sim.kernel.jit.compiled import compiled
from feitian_sim.pangu.batched.arrays import Floats
from feitian_sim.pangu.batched.requests.links import get_first_hop, link_at
from feitian_sim.pangu.batched.requests.state import ENDING, FLOWING, POSITIONING, SENDING, UNLIMITED, Disk, Leg, Traffic
from feitian_sim.pangu.batched.requests.timers import reschedule, schedule


def _rescale_disk(traffic: Traffic, disk: Disk, ratio: float) -> int:
    """Move the end of a disk's present access. Return the work that this adds, in nanoseconds."""
    now_ns = traffic.progress.now_ns
    free_ns = rescale_time(disk.free_ns, now_ns, ratio)
    disk.latency_ns += max(free_ns - disk.free_ns, -disk.latency_ns)
    disk.free_ns = free_ns
    if disk.waiting:
        schedule(traffic, ~disk.number, max(now_ns, free_ns))
    before_ns = disk.work_end_ns - disk.work_start_ns
    disk.work_start_ns = rescale_time(disk.work_start_ns, now_ns, ratio)
    disk.work_end_ns = rescale_time(disk.work_end_ns, now_ns, ratio)
    return disk.work_end_ns - disk.work_start_ns - before_ns


def _rescale_positioning(traffic: Traffic, leg: Leg, ratios: Floats) -> None:
    """Move the time at which the disks of a leg let it continue, and its timer with it."""
    now_ns = traffic.progress.now_ns
    before_ns = now_ns
    after_ns = now_ns
    for position in range(leg.disk_count):
        ready_ns = traffic.leg_ready_ns[leg.number, position]
        before_ns = max(before_ns, ready_ns)
        ready_ns = rescale_time(
            ready_ns, now_ns, ratios[traffic.disks[traffic.leg_disks[leg.number, position]].read_link]
        )
        traffic.leg_ready_ns[leg.number, position] = ready_ns
        after_ns = max(after_ns, ready_ns)
    if after_ns == before_ns:
        return
    # If the leg was to be ready later than its disks, it also waits for the latency of its path.
    shift_ns = after_ns - leg.ready_ns if leg.ready_ns <= before_ns else max(0, after_ns - leg.ready_ns)
    leg.ready_ns += shift_ns
    if not leg.holds:
        reschedule(traffic, leg.number, traffic.timers[traffic.timer_positions[leg.number]].time_ns + shift_ns)


def _limit_to_disks(traffic: Traffic, leg: Leg) -> None:
    """Set the rate limit of a small transfer to the present bandwidth of its slowest disk."""
    leg.max_rate = UNLIMITED
    for position in range(leg.disk_count):
        disk = traffic.disks[traffic.leg_disks[leg.number, position]]
        model = traffic.models[disk.model]
        leg.max_rate = min(leg.max_rate, (model.write_rate if leg.is_write else model.read_rate) / (disk.slowdown or 1.0))


def _rescale_message(traffic: Traffic, leg: Leg, ratios: Floats) -> None:
    """Move the timer of a reply with data that waits for a link whose speed has changed."""
    now_ns = traffic.progress.now_ns
    due_ns = traffic.timers[traffic.timer_positions[leg.number]].time_ns
    for hop in range(leg.hops_done):
        link = link_at(traffic, get_first_hop(traffic, leg) + hop)
        ratio = ratios[link.number]
        if ratio != 1.0 and due_ns <= link.free_ns and leg.finish_ns != leg.expires_ns:
            leg.finish_ns = rescale_time(leg.finish_ns, now_ns, ratio)
            reschedule(traffic, leg.number, rescale_time(due_ns, now_ns, ratio))
            return


@compiled(lambda traffic, ratios, _: 10 * len(traffic.legs) + len(ratios))
def rescale_links(traffic: Traffic, ratios: Floats, added_ns: Floats) -> None:
    """Apply new speeds of links, including those of disks. ``added_ns`` receives the change of the work on each."""
    now_ns = traffic.progress.now_ns
    for number in range(len(traffic.legs)):
        leg = traffic.legs[number]
        if not leg.disk_count or not (leg.holds or traffic.timer_positions[number] >= 0):
            continue
        if leg.state in (POSITIONING, ENDING):
            _rescale_positioning(traffic, leg, ratios)
        elif leg.state == SENDING:
            _rescale_message(traffic, leg, ratios)
        if leg.state in (POSITIONING, FLOWING) and leg.max_rate != UNLIMITED:
            _limit_to_disks(traffic, leg)
        for position in range(leg.disk_count):
            if ratios[traffic.disks[traffic.leg_disks[number, position]].read_link] != 1.0:
                # The bound on its stalls restarts, as in the explicit model.
                leg.stall_at_ns = now_ns
                leg.stall_credit_ns = 0
                leg.stall_pending_ns = 0
                leg.stall_buffer_ns = 0
    for number in range(len(traffic.disks)):
        disk = traffic.disks[number]
        if ratios[disk.read_link] != 1.0:
            added_ns[disk.read_link] = _rescale_disk(traffic, disk, ratios[disk.read_link])
            added_ns[disk.write_link] = added_ns[disk.read_link]
    for number in range(len(ratios)):
        if ratios[number] != 1.0:
            link = traffic.links[number]
            turns = traffic.turns[number]
            link.free_ns = rescale_time(link.free_ns, now_ns, ratios[number])
            rescale_turns(turns, now_ns, ratios[number])
            turns.since_ns = rescale_time(turns.since_ns, now_ns, ratios[number])
            turns.spare_ns *= ratios[number]

"""The event queue of the request loop, and the timeouts and backoffs of requests."""

from feitian_sim.kernel.jit.compiled import compiled, inlined, unsigned
from feitian_sim.pangu.batched.requests.state import BLOCKED, NEVER, Arrival, Leg, Progress, Request, Traffic


@inlined
def _put(traffic: Traffic, position: int, time_ns: int, owner: int) -> None:
    timer = traffic.timers[unsigned(position)]
    timer.time_ns = time_ns
    timer.owner = owner
    traffic.timer_positions[owner] = position


@inlined
def _sift_up(traffic: Traffic, position: int, time_ns: int, owner: int) -> None:
    while position:
        parent = traffic.timers[unsigned(position - 1 >> 1)]
        if parent.time_ns <= time_ns:
            break
        _put(traffic, position, parent.time_ns, parent.owner)
        position = position - 1 >> 1
    _put(traffic, position, time_ns, owner)


@inlined
def schedule(traffic: Traffic, owner: int, time_ns: int) -> None:
    """Set the timer of a leg or disk, unless it is set to an earlier time."""
    position = traffic.timer_positions[owner]
    if position < 0:
        position = traffic.progress.timers
        traffic.progress.timers = position + 1
    elif traffic.timers[position].time_ns <= time_ns:
        return
    _sift_up(traffic, position, time_ns, owner)


@inlined
def pop_timer(traffic: Traffic) -> int:
    """Remove the earliest timer and return its owner."""
    timers = traffic.timers
    count = traffic.progress.timers - 1
    owner = timers[0].owner
    position = 0
    last_ns = timers[count].time_ns
    timers[count].time_ns = NEVER
    while 2 * position + 1 < count:
        child = 2 * position + 1
        child += int(timers[unsigned(child + 1)].time_ns < timers[unsigned(child)].time_ns)
        earlier = timers[unsigned(child)]
        _put(traffic, position, earlier.time_ns, earlier.owner)
        position = child
    _sift_up(traffic, position, last_ns, timers[count].owner)
    traffic.progress.timers = count
    traffic.timer_positions[owner] = -1
    return owner


def reschedule(traffic: Traffic, owner: int, time_ns: int) -> None:
    """Move the timer of a leg to an earlier or later time."""
    _sift_up(traffic, traffic.timer_positions[owner], -1, owner)
    pop_timer(traffic)
    schedule(traffic, owner, time_ns)


@inlined
def allocate_leg(traffic: Traffic, request: int) -> Leg:
    """Take an unused leg for a request, or for the master's log if ``request`` is -1."""
    traffic.progress.free_legs -= 1
    leg: Leg = traffic.legs[traffic.free_legs[traffic.progress.free_legs]]
    leg.request = request
    leg.pieces = 0
    leg.disk_count = 0
    leg.hop_count = 0
    leg.ready_ns = traffic.progress.now_ns
    if request >= 0:
        traffic.requests[request].open_legs += 1
    return leg


@inlined
def free_leg(traffic: Traffic, leg: Leg) -> None:
    """Return a leg that has no timer to the unused ones."""
    traffic.free_legs[traffic.progress.free_legs] = leg.number
    traffic.progress.free_legs += 1


@inlined
def derive_draw(draw: int, number: int) -> int:
    """Return the ``number``-th value of 31 random bits that derives from a request's draw."""
    value = draw + (number + 1) * 0x9E3779B1 & 0x7FFFFFFF
    value = (value ^ value >> 15) * 0x2C1B3C6D & 0x7FFFFFFF
    value = (value ^ value >> 12) * 0x297A2D39 & 0x7FFFFFFF
    return value ^ value >> 15


@inlined
def compute_age_ns(progress: Progress, request: Request) -> int:
    """Return the latency of a request so far."""
    return progress.now_ns - request.start_ns + request.extra_ns


@inlined
def compute_caller_row(traffic: Traffic, request: Request | Arrival) -> int:
    """Return the row of a request's client in ``noticed_ns``."""
    return int((request.client - traffic.noticed_ns.shape[1]) * len(traffic.loads) + request.load)


def wait(traffic: Traffic, leg: Leg, delay_ns: int) -> None:
    """Set a leg's timer to ``delay_ns`` of real time."""
    request = traffic.requests[leg.request]
    passed_ns = min(delay_ns, request.credit_ns)
    request.credit_ns -= passed_ns
    request.extra_ns += passed_ns
    request.skipped_ns += passed_ns
    earlier_ns = traffic.progress.window_start_ns - request.start_ns
    if not request.weight and earlier_ns > 0:
        # It was in flight when this segment began, for example at a fault, and so started only that much before.
        request.real_start_ns = traffic.progress.segment_start_ns - earlier_ns
    request.weight = request.weight or traffic.progress.weight
    if traffic.loads[request.load].is_closed:
        # A client has time for only so many such requests.
        lasts_ns = compute_age_ns(traffic.progress, request) + delay_ns - passed_ns
        request.weight = min(request.weight, max(1.0, traffic.progress.segment_ns / max(1, lasts_ns)))
    schedule(traffic, leg.number, traffic.progress.now_ns + delay_ns - passed_ns)


def schedule_timeout(traffic: Traffic, leg: Leg, caller: int, delay_ns: int) -> None:
    """Fail a leg after ``delay_ns`` or, if its server is cut off, together with the caller's earlier calls."""
    settings = traffic.settings
    server = traffic.machines[leg.server]
    real_ns = traffic.progress.now_ns + traffic.progress.skipped_ns
    noticed_ns = traffic.noticed_ns[caller, leg.server]
    left_ns = max(0, settings.deadline_ns - compute_age_ns(traffic.progress, traffic.requests[leg.request]))
    delay_ns = min(delay_ns, left_ns, settings.attempt_timeout_ns or delay_ns)
    # A writer reaches its secondaries through the connections of changing primaries.
    is_striped = traffic.loads[traffic.requests[leg.request].load].is_striped
    is_direct = not leg.is_write or is_striped or caller == len(traffic.noticed_ns) - 1
    if not noticed_ns or noticed_ns + settings.avoid_ns <= real_ns:
        traffic.noticed_ns[caller, leg.server] = real_ns + delay_ns
        server.suspect_until_ns = max(server.suspect_until_ns, real_ns + delay_ns + settings.avoid_ns)
    elif server.is_cut_off and is_direct and delay_ns == server.fails_after_ns and noticed_ns > real_ns:
        delay_ns = noticed_ns - real_ns
    wait(traffic, leg, delay_ns)


@compiled(lambda traffic, *_: 5 * traffic.progress.timers)
def skip(traffic: Traffic, gap_ns: int) -> None:
    """Let ``gap_ns`` pass between two windows. Queues and flows stay as they are; timeouts and backoffs run on."""
    traffic.progress.skipped_ns += gap_ns
    for position in range(traffic.progress.timers):
        time_ns = traffic.timers[position].time_ns
        owner = traffic.timers[position].owner
        if owner >= 0 and traffic.legs[owner].state >= BLOCKED:
            request = traffic.requests[traffic.legs[owner].request]
            passed_ns = min(gap_ns, time_ns - traffic.progress.now_ns)
            # The timers of parallel legs overlap.
            request.extra_ns += passed_ns // request.open_legs
            request.skipped_ns += passed_ns // request.open_legs
            request.credit_ns = gap_ns - passed_ns
            _sift_up(traffic, position, time_ns - passed_ns, owner)

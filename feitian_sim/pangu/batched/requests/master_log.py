"""The cost of the master's replicated log, as in :mod:`feitian_sim.pangu.master.commit_log`.

Each reply of the master waits until all earlier records are durable on a majority of the masters. These sync on their
first disk, which also holds chunks. Records that arrive during a sync share the next one.
"""

from feitian_sim.hardware.disk.disk import CACHE_SYNC_NS
from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.requests.disks import queue_sync, release
from feitian_sim.pangu.batched.requests.links import call_ns, queue_message
from feitian_sim.pangu.batched.requests.state import LOG_REPLYING, LOG_SYNCING, Leg, Request, Traffic
from feitian_sim.pangu.batched.requests.timers import allocate_leg, derive_draw, free_leg, schedule

#: The round trips of a lookup: open a session in Nuwa, forward it to the leader, replicate it, and read the address.
_LOOKUP_CALLS = 4


@inlined
def compute_lookup_wait_ns(traffic: Traffic, request: Request, round_trip_ns: int) -> int:
    """Return how long a call waits for the master's address. In a window, it stands for many calls that do not wait."""
    if traffic.progress.weight > 1:
        return 0
    now_ns = traffic.progress.now_ns + traffic.progress.skipped_ns + request.extra_ns
    return max(0, traffic.settings.lookup_synced_ns + _LOOKUP_CALLS * round_trip_ns - now_ns)


@inlined
def charge_lookup(traffic: Traffic, client: int) -> None:
    """Before a client machine's first call, charge its lookup to the RPC threads of the master, which Nuwa shares."""
    servers = traffic.noticed_ns.shape[1]
    leader = traffic.log.leader
    if (
        client >= servers
        and traffic.progress.weight <= 1
        and not traffic.is_connected[(client - servers) * servers + leader]
    ):
        for _ in range(_LOOKUP_CALLS):
            queue_message(traffic.machines[leader], traffic.progress.now_ns)


@inlined
def append_record(traffic: Traffic) -> None:
    """Add a record to the next batch."""
    if traffic.log.quorum:
        traffic.log.appended = traffic.log.proposed + 1
        traffic.log.is_due = True


@inlined
def await_log(traffic: Traffic, request: Request, appends: bool) -> bool:
    """Return whether a request, which ``appends`` a record or only reads, has to wait for :func:`pop_committed`."""
    log = traffic.log
    if appends:
        append_record(traffic)
    if log.committed == log.appended:
        return False
    request.batch = log.appended
    request.following = -1
    if log.first < 0:
        log.first = request.number
    else:
        traffic.requests[log.last].following = request.number
    log.last = request.number
    log.is_due |= appends
    return True


@inlined
def pop_committed(traffic: Traffic) -> int:
    """Return the next request whose wait is over, or -1."""
    first = traffic.log.first
    if first < 0 or traffic.requests[first].batch > traffic.log.committed:
        return -1
    traffic.log.first = traffic.requests[first].following
    return first


def advance_log(traffic: Traffic) -> None:
    """Commit the batches that a quorum has, propose the next, and start a sync on each idle member that is behind."""
    log = traffic.log
    members = traffic.members
    log.is_due = False
    while log.committed < log.appended:
        votes = 0
        for number in range(len(members)):
            votes += int(members[number].acknowledged > log.committed)
        if votes < log.quorum:
            break
        log.committed += 1
    log.proposed = min(log.appended, log.committed + log.window)
    for number in range(len(members)):
        member = members[number]
        if member.is_up and not member.is_syncing and member.written < log.proposed:
            leg = allocate_leg(traffic, request=-1)
            leg.state = LOG_SYNCING
            leg.member = number
            leg.batch = log.proposed
            member.is_syncing = True
            member.written = log.proposed
            if log.is_in_nvram:
                leg.ready_ns = traffic.progress.now_ns + CACHE_SYNC_NS
            else:
                queue_sync(traffic, leg, traffic.disks[member.disk], has_records=True)
            release(traffic, leg)


def continue_log_leg(traffic: Traffic, leg: Leg) -> None:
    """Handle the end of a member's sync, or the arrival of its reply. The whole round trip follows the sync."""
    log = traffic.log
    member = traffic.members[leg.member]
    log.is_due = True
    if leg.state == LOG_SYNCING:
        member.is_syncing = False
        leg.state = LOG_REPLYING
        if member.machine != log.leader:
            delay_ns = call_ns(traffic, log.leader, member.machine, derive_draw(leg.batch, leg.member), has_data=False)
            schedule(traffic, leg.number, traffic.progress.now_ns + log.commit_ns + delay_ns)
            return
    member.acknowledged = max(member.acknowledged, leg.batch)
    free_leg(traffic, leg)

"""The queues of disks, with the costs of :mod:`feitian_sim.hardware.disk.queue`.

An access holds its leg until its service starts. The time at which the leg can continue is known from then on, so a disk
needs an event only while accesses wait.
"""

from feitian_sim.hardware.disk.disk import CACHE_SYNC_NS
from feitian_sim.hardware.disk.timing import QUANTILES, compute_reordered_share
from feitian_sim.hardware.turns import read_bulk_clock_ns
from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.requests.links import add_hop
from feitian_sim.pangu.batched.requests.sharing import has_bulk, serve_small_request
from feitian_sim.pangu.batched.requests.state import BACKGROUND, NEVER, NORMAL, ONLINE, Access, Disk, Leg, Traffic
from feitian_sim.pangu.batched.requests.timers import derive_draw, schedule
from feitian_sim.pangu.batched.table.state import READABLE, Table


@inlined
def _draw_quantile(disk: Disk) -> int:
    disk.draws += 1
    return derive_draw(disk.seed, disk.draws) & QUANTILES - 1


@inlined
def _draw_positioning_ns(traffic: Traffic, disk: Disk, depth: int) -> int:
    mean_ns = traffic.positioning_ns[disk.model, min(depth, traffic.positioning_ns.shape[1]) - 1]
    return int(mean_ns * traffic.seek_factors[disk.model, _draw_quantile(disk)])


@inlined
def _wait_for_disk(traffic: Traffic, leg: Leg, disk: Disk, ready_ns: int) -> None:
    """Record when one of its disks lets a leg continue."""
    leg.ready_ns = max(leg.ready_ns, ready_ns)
    for position in range(leg.disk_count):
        if traffic.leg_disks[leg.number, position] == disk.number:
            traffic.leg_ready_ns[leg.number, position] = ready_ns


def _enqueue(
    traffic: Traffic, disk: Disk, leg: int, link: int, traffic_class: int, transfer_ns: int, may_reorder: bool
) -> Access:
    """Queue a small access in the order of self-clocked fair queueing."""
    progress = traffic.progress
    accesses = traffic.accesses
    progress.free_accesses -= 1
    row: int = traffic.free_accesses[progress.free_accesses]
    access = accesses[row]
    traffic_class = traffic_class if traffic.settings.has_classes else ONLINE
    start_rank = max(disk.virtual_ns, traffic.last_ranks[disk.number, traffic_class])
    rank = start_rank + int((traffic.positioning_ns[disk.model, 0] + transfer_ns) / traffic.weights[traffic_class])
    traffic.last_ranks[disk.number, traffic_class] = rank
    access.leg = leg
    access.link = link
    access.traffic_class = traffic_class
    access.transfer_ns = transfer_ns
    access.needs_positioning = True
    access.is_bulk = False
    access.sync_ns = 0
    access.commit_ns = 0
    access.since_ns = progress.now_ns
    access.depth = disk.waiting + 1 + int(disk.free_ns > progress.now_ns)
    access.bulk_ns = read_bulk_clock_ns(traffic.turns[link], progress.now_ns) if has_bulk(traffic, link) else NEVER
    if may_reorder and access.depth > 2:
        model = traffic.models[disk.model]
        share = model.reordering * compute_reordered_share(access.depth, model.max_depth, model.has_head)
        rank += int((start_rank - disk.virtual_ns) * share * traffic.shifts[_draw_quantile(disk)])
    access.rank = rank
    before = -1
    after = disk.first
    if not disk.waiting:
        disk.next_due = progress.first_due_disk
        progress.first_due_disk = disk.number
    elif accesses[disk.last].rank - rank <= rank - accesses[disk.first].rank:
        before = disk.last
        after = -1
    # From the nearer end, so that the cost does not grow with an overload.
    while before >= 0 and accesses[before].rank > rank:
        after = before
        before = -1 if before == disk.first else accesses[before].previous
    while after >= 0 and accesses[after].rank <= rank:
        before = after
        after = accesses[after].following
    access.previous = before
    access.following = after
    if before < 0:
        disk.first = row
    else:
        accesses[before].following = row
    if after < 0:
        disk.last = row
    else:
        accesses[after].previous = row
    disk.waiting += 1
    if leg >= 0:
        traffic.legs[leg].holds += 1
    return access


@inlined
def queue_transfer(traffic: Traffic, leg: Leg, disk: Disk) -> None:
    """Position a disk for a leg, as ``Disk.serve`` does. A bulk transfer gets the disk's links added to its path."""
    model = traffic.models[disk.model]
    piece_bytes = traffic.settings.disk_piece_bytes
    link, rate = (disk.write_link, model.write_rate) if leg.is_write else (disk.read_link, model.read_rate)
    is_bulk = leg.size_bytes > piece_bytes
    transfer_ns = int(min(leg.size_bytes, piece_bytes) / rate)
    owner = leg.number
    traffic_class = leg.traffic_class
    if is_bulk:
        add_hop(traffic, leg, link)
        add_hop(traffic, leg, disk.slow_write_link if leg.is_write else disk.slow_read_link)
        if not model.has_head:
            seek_ns = int(_draw_positioning_ns(traffic, disk, depth=1) * disk.slowdown)
            _wait_for_disk(traffic, leg, disk, traffic.progress.now_ns + seek_ns)
            return
    else:
        leg.max_rate = min(leg.max_rate, rate / (disk.slowdown or 1.0))
        if leg.is_write and disk.cached_ns * rate + leg.size_bytes <= model.safe_cache_bytes:
            owner = -1
            traffic_class = BACKGROUND
            disk.cached_ns += transfer_ns
    access = _enqueue(traffic, disk, owner, link, traffic_class, transfer_ns, may_reorder=not (is_bulk or leg.is_write))
    access.is_bulk = is_bulk


def queue_sync(traffic: Traffic, leg: Leg, disk: Disk, has_records: bool) -> None:
    """Make a leg wait for a sync. If it ``has_records`` in the cache, the disk must also position for those."""
    model = traffic.models[disk.model]
    owner = leg.number
    commit_ns = 0 if has_records else model.commit_ns
    traffic_class = NORMAL if commit_ns else ONLINE
    if model.safe_cache_bytes:
        _wait_for_disk(traffic, leg, disk, traffic.progress.now_ns + int(CACHE_SYNC_NS * disk.slowdown))
        owner = -1
        traffic_class = BACKGROUND if traffic.settings.has_classes else ONLINE
        # Records join a write-back that is still queued.
        if not has_records or traffic.last_ranks[disk.number, traffic_class] > disk.virtual_ns:
            return
    access = _enqueue(traffic, disk, owner, disk.write_link, traffic_class, transfer_ns=0, may_reorder=False)
    access.needs_positioning = has_records
    access.sync_ns = 0 if model.safe_cache_bytes else model.sync_ns
    access.commit_ns = commit_ns


@inlined
def release(traffic: Traffic, leg: Leg) -> None:
    """Set the timer of a leg, unless it still waits in the queue of a disk."""
    if not leg.holds:
        schedule(traffic, leg.number, leg.ready_ns + leg.queued_ns)
        leg.queued_ns = 0


@inlined
def _start_access(traffic: Traffic, disk: Disk, access: Access) -> int:
    """Occupy a disk with an access, and return the time at which its leg can continue."""
    now_ns = traffic.progress.now_ns
    link = traffic.links[access.link]
    lead_ns = access.sync_ns
    if access.commit_ns and access.since_ns > disk.committed_ns:
        disk.committed_ns = now_ns
        disk.commit_ns += int(access.commit_ns * disk.slowdown)
        lead_ns += access.commit_ns
    is_shared = has_bulk(traffic, access.link)
    if access.needs_positioning:
        depth = max(access.depth, disk.waiting + 1 + (link.flows if access.is_bulk and is_shared else 0))
        lead_ns += _draw_positioning_ns(traffic, disk, depth)
    lead_ns = int(lead_ns * disk.slowdown)
    transfer_ns = int(access.transfer_ns * disk.slowdown)
    # The first piece of a bulk transfer is part of its flow.
    work_ns = lead_ns if access.is_bulk else lead_ns + transfer_ns
    wait_ns = 0
    if is_shared:
        turns = traffic.turns[access.link]
        weight = traffic.weights[access.traffic_class]
        moves_head = traffic.models[disk.model].has_head and not access.is_bulk
        bulk_rate = link.rate + link.copy_rate
        # A copy that is one access is not interrupted, and has its positioning in its piece.
        interrupted_ratio = max(0.0, 1 - link.copy_access_rate / bulk_rate) if moves_head else 0.0
        resume_ns = int(traffic.positioning_ns[disk.model, 0] * disk.slowdown * interrupted_ratio)
        bulk_ns = turns.first_piece_ns if access.bulk_ns == NEVER else access.bulk_ns
        piece_bytes = traffic.settings.disk_piece_bytes - link.copy_short_rate / bulk_rate
        wait_ns = serve_small_request(
            traffic, link, piece_bytes, bulk_ns, start_ns=now_ns, service_ns=work_ns, resume_ns=resume_ns, weight=weight
        )
        if link.flows:
            work_ns += turns.resumed_ns
        else:
            disk.return_ns += turns.resumed_ns
    disk.work_ns += work_ns
    disk.write_work_ns += work_ns if access.link != disk.read_link else 0
    disk.work_start_ns = now_ns + wait_ns
    disk.work_end_ns = now_ns + wait_ns + work_ns
    disk.accesses += int(not access.is_bulk)
    disk.bulk_accesses += int(access.is_bulk)
    disk.virtual_ns = access.rank
    disk.free_ns = now_ns + wait_ns + lead_ns + transfer_ns
    disk.served += 1
    disk.latency_ns += disk.free_ns - access.since_ns
    if traffic.settings.has_sharing and not traffic.models[disk.model].has_head:
        link.free_ns = now_ns + work_ns
    return now_ns + wait_ns + lead_ns


@inlined
def serve_disk(table: Table, traffic: Traffic, disk: Disk) -> None:
    """Start the next access if the disk is free. Those of legs that are going to fail take no time."""
    progress = traffic.progress
    while disk.waiting and disk.free_ns <= progress.now_ns:
        access = traffic.accesses[disk.first]
        traffic.free_accesses[progress.free_accesses] = disk.first
        progress.free_accesses += 1
        disk.first = access.following
        disk.waiting = disk.waiting - 1
        leg = traffic.legs[access.leg]
        is_wanted = True
        if access.leg >= 0 and leg.request >= 0:
            if progress.now_ns - access.since_ns > traffic.settings.data_deadline_ns:
                leg.expires_ns = min(leg.expires_ns, progress.now_ns)
            is_wanted = progress.now_ns < leg.expires_ns and table.disk_states[disk.number] == READABLE
        ready_ns = _start_access(traffic, disk, access) if is_wanted else progress.now_ns
        if access.leg < 0:
            disk.cached_ns -= access.transfer_ns
        else:
            leg.holds = leg.holds - 1
            _wait_for_disk(traffic, leg, disk, ready_ns)
            release(traffic, leg)
    if disk.waiting:
        schedule(traffic, ~disk.number, disk.free_ns)

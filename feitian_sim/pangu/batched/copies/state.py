"""The records and arrays of the copy loop.

:mod:`feitian_sim.pangu.batched` defines copy, row, lane, leg, link and step.

A weighted row stands for many real copies (:mod:`..table.weights`). They run in *rounds* of ``parallel`` at once.
"""

from typing import NamedTuple

from feitian_sim.pangu.batched.arrays import Floats, Ints, Mask, Numbers
from feitian_sim.pangu.record import Record, Rows
from feitian_sim.pangu.recovery.backfill import Backfill, SlotQueue, Step
from feitian_sim.pangu.recovery.map_changes import MapChanges

#: The lanes. Earlier ones go first. ``RESPREAD`` moves misplaced pieces back.
REPAIR, DRAIN, BALANCE, RESPREAD = LANES = range(4)
#: ``Copies.planned_waits`` has a bit for the sources of each remainder of this number, and then one for any target.
SOURCE_BITS = 61
AWAITS_TARGET = 1 << SOURCE_BITS
#: The most targets that ``Copies.freed_targets`` lists.
MAX_FREED = 32
#: Values of ``Copy.phase``. A rebuild is read, and then written; other copies do both at once (:mod:`.transfers`).
#: ``FAILING``: see :mod:`.failures`.
STREAMING, READING, WRITING, FAILING = range(4)
#: Columns of ``Copies.disk_links``, and the directions of the links of the network.
READ, WRITE, HEAD = range(3)
UP, DOWN = range(2)
#: No link: the resource does not exist, or can never be the bottleneck.
NO_LINK = -1
#: The ``Leg.side`` of the links that lead to the target, which the flows from all sources share.
TARGET = -1
#: Values of ``Leg.link_kind``. The links of switches are uplinks, the core and zone links.
DISK_LINK, NIC_LINK, SWITCH_LINK, THROTTLE_LINK = range(4)


class CopySettings(Record):
    """The constants of a run."""

    #: The mean dispatch cost of an object, and its bytes in a piece; 0 bytes if each piece is one object.
    object_ns: int
    object_bytes: int
    #: The share by which the dispatch cost of a copy varies, and the key of its draws.
    dispatch_spread: float
    dispatch_key: int
    #: The time from the start of a copy to its transfer: the shortest dispatch cost of a typical piece.
    lead_ns: int
    is_dispatch_periodic: bool
    stall_timeout_ns: int
    #: The interval in which ``CopyProgress.max_starts`` copies may start.
    start_interval_ns: int
    #: The planned copies that are scanned for one that can start.
    max_checks: int
    #: Whether sources are random and not the least busy, and whether those on the target's rack go first.
    draws_sources: bool
    prefers_rack_source: bool
    #: The speed of decoding on one core.
    coding_bps: int
    core_link: int
    #: The bytes of a transfer that a link of the network sends without interruption; 0 if messages never wait for them.
    quantum_bytes: int
    #: A piece of at most this size is one access in the queue of a disk, which nothing interrupts.
    disk_quantum_bytes: int
    #: Whether disks serve small requests and the quanta of transfers in order of arrival: traffic has no classes.
    is_in_order: bool
    #: The rows of ``Copies.legs`` that each copy has.
    max_legs: int
    #: Whether a server may hold several pieces of a group.
    shares_servers: bool
    #: Whether the primaries of backfills rebuild the pieces of a code.
    has_gatherers: bool
    #: Whether similar copies share a row of the log.
    merges_log: bool


class CopyProgress(Record):
    """The clock of the loop, and its other changing values."""

    clock_ns: int
    #: The used rows of the heap, the log, ``Copies.returned`` and ``Copies.ticket_ns``.
    running_count: int
    logged_count: int
    returned_count: int
    ticket_count: int
    #: The real repairs and drain moves that may start in an interval, or 0 for any number; the present interval, and
    #: its starts. A weighted row can exceed the limit, and so takes the starts of later intervals.
    max_starts: int
    start_interval: int
    start_count: int
    #: Whether no copy may start, because a new master waits for the report of a silent server.
    is_paused: bool
    #: The server on whose machine the master leads.
    leader: int
    #: The group of the repair that has failed last, and its server that did not answer, or -1.
    failed_group: int
    failed_server: int
    #: The state of the draws of targets.
    random_state: int
    #: What repairs have written in place of destroyed pieces.
    refilled_pieces: int
    refilled_bytes: int
    #: The groups that repairs have made no longer critical since the last ``pangu.at_risk``, and the sum of those times.
    critical_repairs: int
    critical_repair_ends_ns: float
    #: The end of the last such repair in the run.
    last_critical_ns: int
    #: Until when ``Copies.limit_ns`` is up to date, and what groups have waited for since then.
    accounted_ns: int
    waits_for: int
    #: The number of the busy period, which lasts while copies wait or run, and the time in it in which some have run.
    busy_period: int
    active_ns: int
    #: The running repairs in the phase ``FAILING``.
    failing_repairs: int
    #: What groups wait for while no repair runs.
    idle_waits_for: int
    #: Whether copies have legs in the network. They need none while it cannot limit them.
    has_network_legs: bool
    #: The share of its time in which the latest copy transfers.
    transfer_ratio: float


class Lane(Record):
    """The limits of a lane, the state of its batch, and the totals of its finished copies."""

    max_active: int
    #: Whether the real copies of a weighted row run all over the cluster, and not between the row's own disks.
    is_scattered: bool
    #: Whether a server may receive any number of its copies.
    senders_only: bool
    #: The real copies that the slots of the cluster and of its servers allow at once.
    total_slots: int
    #: The slots of the racks that have sent its copies, and of those that have received some.
    source_slots: int
    target_slots: int
    sources_per_copy: int
    #: Running copies.
    active: int
    #: Since ``noted_ns``: whether copies run or wait for a later interval, and the limit for which others wait.
    noted_ns: int
    is_in_progress: bool
    waits_for: int
    #: The time in progress until then, and the summed durations of the finished real copies.
    progress_ns: int
    held_s: float
    #: The time that the disks have spent on the commits of those copies.
    commit_s: float
    #: What the finished real copies have read from their busiest source server.
    source_bytes: float
    #: The range of planned copies that have not started, and whether more wait for the next batch.
    next: int
    end: int
    wants_more: bool
    #: What has gained a slot since the planned copies were last scanned: sources, as bits, and the number of targets.
    #: With -1 for the sources, all copies are tried again.
    freed_sources: int
    freed_count: int
    #: The planned copy whose target the policy is asked for, or -1, and the answer.
    asked_place: int
    answer: int
    #: The steps of backfills that count as its copies and have not ended.
    open_steps: int
    #: The rows among which the slots were last divided; 0 to divide them again.
    sharing_rows: int
    #: The slots for which real copies of the running rows wait, as a limit.
    rows_wait_for: int
    pieces: int
    written_bytes: int
    read_bytes: int
    #: The parts of ``read_bytes`` that came from other servers, racks and zones.
    sent_bytes: int
    cross_rack_bytes: int
    cross_zone_bytes: int
    #: The sum and the maximum of the times from queue to end, and the latest end.
    waited_s: float
    longest_ns: int
    last_ns: int
    #: The finished rows of a weight above 1.
    weighted_rows: int
    #: The latest time at which a link would have finished with another sample of such rows.
    latest_end_ns: int
    #: The longest time that such rows were copied for, and by how much ``latest_end_ns`` exceeded the end of that time.
    sampled_ns: int
    sampling_error_ns: int


class Copy(Record):
    """A running copy. Its bytes are those of all its real copies."""

    #: Its row in ``Copies.running``.
    number: int
    lane: int
    group: int
    piece: int
    target_disk: int
    #: Its row in ``Copies.steps``; -1 if it is not part of a backfill.
    step: int
    #: The server to which its sources send. If that is not the target's, it decodes the piece and forwards it.
    gatherer: int
    #: The pieces that it reads, as bits.
    source_mask: int
    needs_decoding: bool
    #: The limit of one real copy at each source server, and the most bytes that it reads from one.
    rate_bps: int
    max_read_bytes: int
    #: The pieces that its group had at the start.
    pieces_left: int
    started_ns: int
    written_bytes: int
    read_bytes: int
    sent_bytes: int
    cross_rack_bytes: int
    cross_zone_bytes: int
    #: The real copies that it stands for, and those that were left at ``transfer_start_ns``.
    weight: int
    remaining: float
    #: Its share of the slots.
    slots: float
    #: How many real copies run at once; their rounds; and the rounds before ``transfer_start_ns``.
    parallel: float
    rounds: float
    earlier_rounds: float
    phase: int
    #: Of a failing copy: whether it has lost a connection or a disk, and so cannot continue after the outage.
    is_reset: bool
    #: Its legs, and the first ones of these, on which it reads. Those that follow write a decoded piece.
    leg_count: int
    read_leg_count: int
    has_network_legs: bool
    #: While its legs are replaced: the share of their bytes that it has moved.
    done_ratio: float
    #: The start of the present legs, and the earliest end of the last round's transfer.
    transfer_start_ns: int
    transfer_end_ns: int
    #: The shortest time of all transfers, from the rate limit.
    min_ns: int
    #: The time in which all rounds decode and forward their pieces, and write them on an idle disk; 0 without decoding.
    decode_ns: int
    write_ns: int
    #: How much longer the writes of a streaming rebuild take than on an idle disk.
    write_wait_ns: int
    #: Of a rebuild in phases: the expected share of its time in which it reads.
    read_ratio: float
    #: The seeks with which one real copy is committed after its write, and their time in all rounds on an idle disk.
    commit_seeks: int
    commit_ns: int
    #: The time for which the sync of one real copy waits behind other copies on its target disk.
    sync_wait_ns: int
    #: The mean dispatch cost of one real copy.
    dispatch_ns: int
    #: The server for whose periodic dispatch it waits.
    dispatcher: int
    #: The dispatch costs between the rounds, and what one exceeds ``CopySettings.lead_ns`` by, which may be negative.
    between_ns: int
    idle_ns: int
    #: The expected time of all transfers beside other copies.
    shared_ns: int
    #: The factor by which its reads take longer, because clients stall it on each link at other times.
    stretch: float
    #: The share of that time for which it then waits for its last source. The others have freed their links.
    late_ratio: float
    #: The factor by which clients lengthen ``min_ns``; at least ``stretch``.
    limit_stretch: float
    #: Those three are means over the bytes of its present transfer. These values apply to the bytes that it has left.
    present_stretch: float
    present_late_ratio: float
    present_limit_stretch: float
    #: The share of the time for which small requests stall it, and the share of its rate that they leave at least.
    stalled_ratio: float
    owed_ratio: float


class Link(Record):
    """A link, or a *pool*: the disks or NICs of one kind in a rack, over which the copies of a scattered row spread."""

    #: The bytes that each stream has been served at ``updated_ns``, and its bytes per ns since then.
    virtual_bytes: float
    updated_ns: int
    stream_rate: float
    #: The active legs: their number, the ends of their list, and the bytes that they have left.
    leg_count: int
    first: int
    last: int
    backlog_bytes: float
    #: Their real transfers, and what these count as for the seeks of a disk.
    streams: float
    seek_streams: float
    #: The part of ``streams`` that is the legs' own seeks: each counts with its ``Leg.seek_ratio``.
    seeking_streams: float
    #: The part of ``streams`` that is stalled on other links. It keeps its share, and leaves the link idle.
    stalled_streams: float
    #: The real copies that have a leg here, also one that has ended.
    copy_count: float
    #: The sum of their ``Leg.use``.
    use: float
    #: The bytes per ns and the share of the link's time that copies get, as set at the last change.
    rate: float
    time_ratio: float
    #: The time that copies have taken until ``updated_ns``. For a pool, the mean of its members.
    busy_ns: float
    #: The last ``CopyProgress.busy_period`` in which it had a leg, and its ``busy_ns`` before that.
    busy_period: int
    earlier_busy_ns: float
    #: The hardware's bytes per ns, and the share that clients leave. The scheduler sets both.
    capacity: float
    available_ratio: float
    has_new_capacity: bool
    #: When it last lost all capacity.
    stopped_ns: int
    #: The working links of a pool; 1 for a link. The pool of a link; its own number if it is in none.
    members: int
    pool: int
    #: The positioning of a disk's head, as the bytes that it could carry meanwhile, and a seek between streams.
    positioning_bytes: int
    stream_seek_ns: int
    #: The share by which one positioning varies, uniformly in both directions.
    positioning_spread: float
    #: The work of all legs that have had it as their ``own_link``, and the part in ``Leg.access_bytes`` or commits.
    started_bytes: float
    access_bytes: float


class Leg(Record):
    """The work of a copy on a link."""

    #: The link that serves it, which is a pool or else ``own_link``.
    link: int
    own_link: int
    #: The piece that it carries away from its source, or ``TARGET``.
    side: int
    #: Its neighbours in the link's list.
    before: int
    after: int
    #: A leg that was some way before it. That one may since have ended, or moved to another link.
    shortcut: int
    #: The bytes of each of its streams, and the link's ``virtual_bytes`` when they have been served.
    work_bytes: float
    virtual_end_bytes: float
    #: ``Copy.commit_seeks`` on the head of the target disk, where they are part of the bytes; else 0.
    commit_seeks: int
    #: The work of one round, with its positioning, if that is a single access in the queue of a disk; else 0.
    access_bytes: int
    #: The share of ``work_bytes`` that stands for its own seeks, which take no longer beside other streams.
    seek_ratio: float
    streams: float
    seek_streams: float
    #: It holds its share this many times as long as its bytes need (``Copy.present_stretch``).
    stretch: float
    #: The share of a disk that one of its streams takes between stalls; 0 without clients there.
    use: float
    #: 0 while it is active.
    end_ns: int
    #: Its duration without other transfers.
    alone_ns: int
    link_kind: int


class RackSlots(Record):
    """The slots of a rack's live servers in a lane, and its running copies that read and write there."""

    total: int
    outgoing: int
    incoming: int
    #: Whether it has had such copies since nothing was last waiting or running.
    has_sent: bool
    has_received: bool


class TargetRule(Record):
    """A ``RepairChoice`` of the placement policy. A limit of 0 is none, and 0 ``choices`` ask the policy."""

    zone_limit: int
    power_domain_limit: int
    rack_limit: int
    machine_limit: int
    is_even: bool
    needs_two_racks: bool
    choices: int
    preference: float
    tolerance: float
    pairs: bool
    prefers_planned: bool
    waits_for_planned: bool
    window: int
    ring_length: int
    #: ``pangu.repair.target``.
    prefers_same_rack: bool


class TargetServer(Record):
    """A server as the master knows it. ``used_bytes`` includes the copies that it is receiving."""

    is_open: bool
    is_silent: bool
    capacity_bytes: int
    used_bytes: int
    disks: int
    pool: int
    position: int


class TargetSearch(Record):
    """The planned copy whose target is being chosen."""

    holder_count: int
    size_bytes: int
    #: Whether it is a repair that has not failed yet, and so may go to a silent server.
    is_first_repair: bool
    is_rebuild: bool
    #: Its planned target, the cost of that, and whether that lies in the policy's window.
    planned: int
    planned_cost: int
    has_window: bool
    #: The used part of ``Copies.candidates``, and their cost.
    candidate_count: int
    lowest_cost: int


class Outage(Record):
    """What the repairs of a server that does not serve run into."""

    #: The time until they fail.
    timeout_ns: int
    #: Whether its process has ended, and its connections with it.
    is_reset: bool


class ClientLoad(Record):
    """The mean load of clients on a link."""

    #: The share of its time for the accesses in a disk's queue, and for flows.
    queue_ratio: float
    flow_ratio: float
    #: Those accesses, and the small ones, in the time of one piece of a bulk transfer; a positioning, in such pieces.
    accesses_per_piece: float
    small_per_piece: float
    return_pieces: float
    #: The share that copies get of the link if small requests saturate it.
    owed_ratio: float
    #: The share that one flow of a client can take, and the weight of a copy over that of such a flow.
    peak_ratio: float
    copy_weight: float
    #: The mean time for which a message waits for a piece of such a flow; 0 on other links than NICs.
    message_wait_ns: float
    #: The size of such a flow, and what it counts as for the seeks of a disk.
    flow_bytes: float
    seek_streams: float
    #: The share of their bytes that are reads. A write waits for all its disks, so its bursts on each are shallower.
    read_ratio: float


class LogRow(Record):
    """One finished copy, or several similar ones, which ended from ``first_ns`` to ``last_ns``."""

    lane: int
    group: int
    pieces_left: int
    queued_ns: int
    started_ns: int
    first_ns: int
    last_ns: int
    pieces: int
    written_bytes: int
    #: The rounds of the last copy.
    rounds: float


class Copies(NamedTuple):
    """The planned and running repairs and moves, and the slots and links that they occupy."""

    settings: CopySettings
    progress: CopyProgress
    lanes: Rows[Lane]
    #: By lane, the bytes that aborted copies had moved.
    aborted: Rows[Lane]
    #: The time of repair that has counted for each of :data:`feitian_sim.pangu.recovery.repair_limits.LIMITS`.
    limit_ns: Floats
    #: The parts of ``Lane.progress_ns`` in which copies waited for each limit, [lanes, limits].
    waited_ns: Ints
    #: The batch of each lane, [lanes, rows]: group, piece that moves (-1 for a repair), target in an idle cluster.
    planned_groups: Ints
    planned_pieces: Ints
    planned_targets: Ints
    #: The slots for which each of these waits, as bits; 0 if it has yet to be tried.
    planned_waits: Ints
    #: The first of ``Lane.freed_count``, [lanes, MAX_FREED].
    freed_targets: Ints
    #: The server that has set each bit of ``Lane.freed_sources``, or -1 if several have, [lanes, SOURCE_BITS].
    freed_source_of: Ints
    #: The choice of a target (:mod:`.sampling`), with the servers of the copy's other pieces, and the best free ones.
    target_rule: TargetRule
    search: TargetSearch
    holders: Ints
    candidates: Ints
    #: The plan of a policy that backfills (:mod:`feitian_sim.pangu.recovery.backfill`).
    steps: Rows[Step]
    backfills: Rows[Backfill]
    slot_queues: Rows[SlotQueue]
    map_changes: Rows[MapChanges]
    running: Rows[Copy]
    #: The disks of the pieces of each running copy's group at its start, [rows, width].
    source_disks: Numbers
    #: ``max_legs`` for each row of ``running``.
    legs: Rows[Leg]
    #: A binary heap of the next events of running copies, with their rows. The rows behind the heap are free.
    heap_ns: Ints
    heap_rows: Numbers
    #: Groups that need a place in a queue again; as ``~group`` those whose sources cannot be read now.
    returned: Numbers
    #: No rows if finished copies are not wanted.
    log: Rows[LogRow]
    #: The time that each ticket represents.
    ticket_ns: Ints
    # By server.
    rack: Numbers
    zone: Numbers
    power_domain: Numbers
    servers: Rows[TargetServer]
    first_disk: Numbers
    is_full: Mask
    outages: Rows[Outage]
    #: The rate of a copy, the slots in each direction, and those that are taken, [lanes, servers].
    rates_bps: Ints
    server_slots: Ints
    outgoing: Numbers
    incoming: Numbers
    #: The first server of each rack, and then the number of servers.
    rack_starts: Ints
    #: For each rack, a row for each lane.
    rack_slots: Rows[RackSlots]
    # By disk: the bytes that it can hold now, those above the limit for copies, those reserved for running copies, and
    # its positioning time.
    room_bytes: Ints
    headroom_bytes: Ints
    reserved_bytes: Ints
    seek_ns: Ints
    #: By disk: the seeks with which it commits one copied object.
    commit_seeks: Ints
    # Numbers of links: [disks, 3], [servers, 2], [racks, uplinks, 2] and [zones, 2].
    disk_links: Numbers
    nic_links: Numbers
    rack_links: Numbers
    zone_links: Numbers
    #: By server: the link of the bandwidth that the rebalancer's moves share, or ``NO_LINK``.
    throttle_links: Numbers
    #: The links of the hardware, and then the pools.
    links: Rows[Link]
    #: By link of the hardware; no rows without clients.
    clients: Rows[ClientLoad]
    #: The latest repairs as (group, piece, end), each in row ``group % rows``; no rows without clients.
    rebuilt: Ints

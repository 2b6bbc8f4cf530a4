"""The records and arrays of the request loop. Records refer to each other by row number; -1 means none.

Rates are in bytes per nanosecond.
"""

from typing import NamedTuple

from feitian_sim.pangu.batched.arrays import Floats, Ints, Mask, Numbers
from feitian_sim.pangu.record import Record, Rows

NEVER = 1 << 62
#: The fair share on a link that is not saturated. Finite, so that it can be multiplied by a weight of 0.
UNLIMITED = 1e18
# Traffic classes.
ONLINE, NORMAL, BACKGROUND = range(3)
# In place of a written file's first chunk: the cluster is full, or too few servers are available for now.
NO_ROOM = -1
NO_SERVERS = -2
# In place of the link that has stalled a flow.
NO_LINK = -1
SEVERAL_LINKS = -2
# What a request does next. The first four involve the master.
LOCATE, ALLOCATE, LEASE, SEAL, TRANSFER, FINISH = range(6)
# Why the step of a request must be repeated, if not 0.
WAITED = 1
CALL_FAILED = 2
# States of a leg: moving data, serving the master's log, the pause of a closed load's client, and waiting for a timer
# that also runs between windows.
POSITIONING, FLOWING, SENDING, COMMITTING, ENDING, LOG_SYNCING, LOG_REPLYING, THINKING = range(8)
BLOCKED, TIMING_OUT, BACKING_OFF = range(8, 11)
# Outcomes. The last is that of an arrival that found too many requests in flight.
OK, DEGRADED, UNAVAILABLE, TIMED_OUT, FULL, DROPPED = range(OUTCOMES := 6)
# The purposes for which values are derived from a request's draw. Lower numbers are those of pieces.
NEXT_DRAW, LOCATION_MISS_DRAW, LOCATION_AGE_DRAW, GROUP_DRAW = range(64, 68)
FIRST_SERVER_DRAW = 128


class Settings(Record):
    """Constants from the scenario."""

    disk_piece_bytes: int
    link_piece_bytes: int
    #: The largest online read whose data is part of the reply; 0 if there are no online reads.
    inline_bytes: int
    #: Whether calls are taken to cross idle links, because their waits are negligible beside the disks' positioning.
    has_fast_calls: bool
    has_sharing: bool
    has_classes: bool
    #: ``pangu.client.via_primary``.
    via_primary: bool
    core_link: int
    client_machines: int
    #: The real time at which the first load's clients would know the master's address, if messages took no time.
    lookup_synced_ns: int
    #: The rows of ``Traffic.hops`` that each leg has.
    max_hops: int
    #: Propagation on a NIC's link and on one between switches; the time of a message in both proxies.
    nic_ns: int
    switch_ns: int
    proxies_ns: int
    #: The part of that which is CPU time.
    threads_ns: int
    #: Of one core.
    coding_rate: float
    stall_ns: int
    call_deadline_ns: int
    data_deadline_ns: int
    deadline_ns: int
    avoid_ns: int
    first_backoff_ns: int
    max_backoff_ns: int
    cache_ttl_ns: int
    duration_ns: int
    #: Limits of the client policy; 0 for none.
    max_attempts: int
    attempt_timeout_ns: int


class Progress(Record):
    """The clock and the other scalar variables."""

    #: The real time is the sum of these two.
    now_ns: int
    skipped_ns: int
    #: The number of requests that a simulated one represents now.
    weight: float
    #: The real time that the present window represents.
    segment_ns: int
    #: When that started, and when the window did on the loop's clock.
    segment_start_ns: int
    window_start_ns: int
    #: The used rows of ``Traffic.endings``.
    endings: int
    #: A closed load whose supply of requests is used up, which stops the loop.
    starved_load: int
    #: The real time at which the latest repair ended.
    rebuilt_ns: int
    #: The share of the placement groups that block their writes.
    blocked_share: float
    timers: int
    free_requests: int
    free_legs: int
    free_accesses: int
    #: Lists of work for the present instant: disks with a new access, and links whose fair share is out of date.
    first_due_disk: int
    first_stale_link: int
    last_stale_link: int
    #: The used rows of ``Traffic.copy_transfers``.
    listed_transfers: int
    read_bytes: int
    written_bytes: int
    #: Of the page caches, weighted.
    hits: float
    misses: float


class Load(Record):
    """A load."""

    is_write: bool
    #: Whether its files are striped, so that a step covers a stripe instead of a chunk.
    is_striped: bool
    #: The unit in which the pieces of the stripes that it reads take turns; 0 if each is contiguous.
    unit_bytes: int
    #: Whether it deletes an old file for each new one by now.
    deletes: bool
    traffic_class: int
    max_step_bytes: int
    #: The server's time for each step.
    step_ns: int
    #: The share of misses in the cache of locations that would remain if the requests between windows had filled it.
    miss_ratio: float
    max_in_flight: int
    in_flight: int
    #: When its latest request ended, on the loop's clock.
    last_end_ns: int
    is_closed: bool
    #: Of a closed load: its unused rows of ``Traffic.supply``, and the time before which it gets no more.
    next_row: int
    end_row: int
    supplied_ns: int
    #: In this window: the requests that it may start, has started and has ended.
    allowed: int
    started: int
    ended: int


class Arrival(Record):
    """A request that has not started."""

    start_ns: int
    load: int
    #: The index of its machine.
    client: int
    chunk: int
    offset_bytes: int
    size_bytes: int
    #: 31 random bits.
    draw: int
    #: -1 for a request that always asks the master.
    file: int
    #: How long ago its data was last used on a server, in the time of :mod:`...cache_model`.
    age_bytes: float
    #: In a closed load: the number of its client, and the pause of that afterwards.
    worker: int
    think_ns: int


class Request(Record):
    """A request in flight, with the fields of its :class:`Arrival`. A free row has no load."""

    number: int
    start_ns: int
    load: int
    client: int
    chunk: int
    offset_bytes: int
    size_bytes: int
    draw: int
    file: int
    age_bytes: float
    worker: int
    think_ns: int
    #: The real time that its start stands for.
    real_start_ns: int
    #: The draw of its arrival, which no retry changes.
    first_draw: int
    phase: int
    left_bytes: int
    step_bytes: int
    #: With a stripe unit: the data of the step's stripe, and where the step starts in it.
    stripe_bytes: int
    stripe_offset_bytes: int
    open_legs: int
    #: Of a step that a primary forwards: the piece of that server, and whether the step's data has arrived there.
    primary_piece: int
    is_at_primary: bool
    #: When the RPC threads will have handled the replies to its legs.
    replied_ns: int
    #: Bit masks: the data chunks that the step covers, and the pieces that have failed and have been read.
    wanted_pieces: int
    failed_pieces: int
    read_pieces: int
    setback: int
    failures: int
    #: The server that has last failed this write, if its client keeps no suspects; otherwise -1.
    excluded_server: int
    outcome: int
    #: Latency that has not passed on the clock: calls, and timers between windows; and the part of the latter.
    extra_ns: int
    skipped_ns: int
    backoff_ns: int
    #: Time between windows that its timers may still use.
    credit_ns: int
    #: If it has waited for a timer, the weight of the window in which that began; otherwise 0.
    weight: float
    #: The real time at which its client located the file.
    located_ns: int
    #: The batch of the master's log that it waits for, and the next request that waits.
    batch: int
    following: int


class Ending(Record):
    """A request that has ended or was dropped. It stands for ``weight`` requests, and started at a real time."""

    load: int
    outcome: int
    start_ns: int
    latency_ns: int
    size_bytes: int
    weight: float


class Leg(Record):
    """A transfer of data, a wait of a request or client, or a step of a member of the master's log."""

    number: int
    request: int
    state: int
    #: The mask of its pieces, and their first server. After a failure, those that are at fault.
    pieces: int
    server: int
    #: The machine that calls that server: the client, or a primary.
    caller: int
    is_write: bool
    #: Whether its data comes from the server's memory, or goes only there.
    is_in_memory: bool
    #: The time that the commit of a write takes to reach its replicas, which then sync.
    commit_ns: int
    traffic_class: int
    size_bytes: int
    #: Its rows in ``Traffic.leg_disks`` and ``Traffic.hops``.
    disk_count: int
    hop_count: int
    #: Its accesses that are queued, and when the others let it continue.
    holds: int
    ready_ns: int
    #: The wait of its calls for RPC threads, which is added to ``ready_ns``.
    queued_ns: int
    expires_ns: int
    # As a flow.
    weight: float
    max_rate: float
    rate: float
    #: The bytes that were left at ``settled_ns``, and those that the counters include.
    left_bytes: float
    settled_ns: int
    counted_bytes: int
    #: When it ends or, without a rate, gives up.
    finish_ns: int
    # As a ``hardware.turns.StallState``.
    stalled_by: int
    stall_guarantee: float
    stall_at_ns: int
    stall_credit_ns: int
    stall_pending_ns: int
    stall_buffer_ns: int
    #: The sum of its stalls on all links.
    stalled_ns: int
    #: Its rate if the link that is being shared out did not limit it.
    demand: float
    #: As a message: the links that it has entered, and the last on which it has waited for a flow.
    hops_done: int
    behind: int
    # In the master's log.
    member: int
    batch: int
    # As a client that thinks.
    load: int
    worker: int


class Hop(Record):
    """A link on the path of a leg, and an entry in that link's list of flows."""

    link: int
    leg: int
    previous: int
    following: int
    #: The part of the leg's ``stalled_ns`` that messages on this link have used or missed.
    used_ns: int
    #: On a disk: the sum of its stalls of the leg, before any was cut.
    requested_ns: int


class Access(Record):
    """An entry in the queue of a disk. A write-back from the cache has no leg."""

    leg: int
    link: int
    traffic_class: int
    needs_positioning: bool
    #: Whether it is the start of a bulk transfer.
    is_bulk: bool
    #: Time between positioning and the moment at which the leg continues, and time after that moment.
    sync_ns: int
    transfer_ns: int
    #: The seeks of a commit, unless one has started since its arrival.
    commit_ns: int
    rank: int
    #: At its arrival: the time, the queue depth, and the clock of the link's bulk transfers.
    since_ns: int
    depth: int
    bulk_ns: int
    previous: int
    following: int


class DiskModel(Record):
    """A kind of disk."""

    read_rate: float
    write_rate: float
    sync_ns: int
    #: The time of ``pangu.commit_seeks``.
    commit_ns: int
    has_head: bool
    #: 0 if the cache is volatile.
    safe_cache_bytes: int
    reordering: float
    max_depth: int


class Disk(Record):
    """A disk and its queue."""

    number: int
    model: int
    #: 0 while it hangs.
    slowdown: float
    #: The links that its queue shares with flows: the head, if it has one.
    read_link: int
    write_link: int
    free_ns: int
    waiting: int
    first: int
    last: int
    next_due: int
    #: Its last draw is derived from these two.
    seed: int
    draws: int
    #: When the work for its last access starts and ends.
    work_start_ns: int
    work_end_ns: int
    #: When its last commit started.
    committed_ns: int
    #: The virtual time of fair queueing.
    virtual_ns: int
    #: In this window: the part of ``work_ns`` that went to the seeks of commits.
    commit_ns: int
    #: In this window: the time that the queue has worked, its small accesses, and those that start a bulk transfer.
    work_ns: int
    accesses: int
    bulk_accesses: int
    #: The part of ``work_ns`` that was for writes and syncs on a solid-state disk.
    write_work_ns: int
    #: In this window: the time in which the head has returned to copies and jobs after small accesses. It is not part of
    #: ``work_ns``, since the speed of copies already allows for it.
    return_ns: int
    #: Since monitoring last collected them: the accesses that were served, and the sum of their times with waiting.
    served: int
    latency_ns: int
    #: The transfer time of the write-backs in the queue.
    cached_ns: int
    #: A further link for the direction that is slower than the head.
    slow_read_link: int
    slow_write_link: int


class Link(Record):
    """One direction of a link of the network, or a link of a disk."""

    number: int
    capacity: float
    #: The rate of a flow of weight 1 that this link limits.
    share: float
    flows: int
    first_hop: int
    #: Sums over its flows: of the rates, and of each rate times the size of the flow's pieces on the network.
    rate: float
    piece_rate: float
    carried_bytes: int
    #: The demand and weight of the copies on it, valid before ``copies_until_ns``.
    copy_rate: float
    copy_weight: float
    #: How many they are, whatever their weights. Between switches it is a mean.
    copy_count: float
    #: Of a disk: the part of ``copy_rate`` that is single accesses, and the sum of each rate times ``short_bytes``.
    copy_access_rate: float
    copy_short_rate: float
    copies_until_ns: int
    #: When its messages, or the small access of a solid-state disk, will have ended; and the time of the last message.
    free_ns: int
    message_ns: int
    is_nic: bool
    is_between_switches: bool
    #: True for NICs and for those links between switches that are slower than the NICs behind them.
    queues_messages: bool
    is_stale: bool
    next_stale: int
    first_copy: int
    copies_end_ns: int
    #: Of a head: the time of a seek between streams, the streams of flows and of copies, the factor by which they have
    #: divided ``capacity``, and the bytes that flows could have carried during these seeks.
    stream_seek_ns: int
    streams: float
    copy_streams: float
    stream_slowdown: float
    seek_bytes: int


class Turns(Record):
    """How small requests and bulk transfers alternate on a link: a ``hardware.turns.TurnState``."""

    has_classes: bool
    use: float
    piece_ns: int
    deficit_ratio: float
    first_piece_ns: int
    served_ns: int
    until_ns: int
    last_ns: int
    left_ns: int
    left_before_ns: int
    resumed_ns: int
    deficit_ns: float
    #: The time of small requests for which flows have not stalled yet, since when, and the idle time left before that.
    taken_ns: int
    since_ns: int
    spare_ns: float


class CopyTransfer(Record):
    """The use of a disk or NIC by a repair or move."""

    from_ns: int
    to_ns: int
    #: It repeats at this interval.
    period_ns: int
    rate: float
    #: The transfers that it stands for: 1, or the streams of jobs. ``weight`` is that of all.
    flows: float
    #: Whether it is one access in the queue of a disk or a commit, and by how much its turns are below ``disk_quantum``.
    is_access: bool
    short_bytes: int
    weight: float
    streams: float
    following: int


class Machine(Record):
    """A server or client machine."""

    nic_up: int
    nic_down: int
    rack: int
    zone: int
    #: Its RPC threads as one queue: the time for a message, when it will be empty, and its work in this window.
    message_ns: int
    free_ns: int
    work_ns: int
    #: When the data that is queued on links between it and the master's machine will have arrived.
    master_free_ns: int
    #: Its cores: their number, the factor of their times, and when they will have coded what they have been given.
    cores: int
    slowdown: float
    coded_ns: int
    #: Its page cache holds the data whose ``age_bytes`` is below this.
    horizon_bytes: float
    is_silent: bool
    #: While it is silent: whether it is down or unreachable, so that all its calls fail together; how long a call takes
    #: to fail; and the share of new chunks that the master would place on it.
    is_cut_off: bool
    fails_after_ns: int
    write_share: float
    #: The real time until which any client may avoid it.
    suspect_until_ns: int
    #: The real time at which the master declared it dead; ``NEVER`` while it is only silent.
    listed_until_ns: int


class Log(Record):
    """The master's log. Batches of records are numbered from 1."""

    leader: int
    #: The batches that may be in flight, and the members that must have one.
    window: int
    quorum: int
    #: The CPU time of a commit.
    commit_ns: int
    is_in_nvram: bool
    appended: int
    proposed: int
    committed: int
    #: Whether anything has changed at this instant.
    is_due: bool
    #: The requests that wait for a commit.
    first: int
    last: int


class Member(Record):
    """A master, as a member of the log."""

    machine: int
    disk: int
    is_up: bool
    is_syncing: bool
    #: The last batch that it has started to sync, and the last that the leader knows to be durable.
    written: int
    acknowledged: int


class Timer(Record):
    """An entry of the event queue. Its owner is the number of a leg, or the complement of that of a disk."""

    time_ns: int
    owner: int


class Location(Record):
    """When a client has located a file."""

    key: int
    time_ns: int
    #: When the master's first reply arrives. Until then, each request of the client asks the master itself.
    ready_ns: int


class Traffic(NamedTuple):
    """The state of the request loop."""

    settings: Settings
    progress: Progress
    log: Log
    members: Rows[Member]
    #: By traffic class.
    weights: Floats
    loads: Rows[Load]
    #: The next requests of closed loads, without their times and clients.
    supply: Rows[Arrival]
    machines: Rows[Machine]
    #: The servers that are silent and not declared dead.
    silent: Ints
    disks: Rows[Disk]
    is_hung: Mask
    #: The rank of the latest access, [disks, traffic classes].
    last_ranks: Ints
    models: Rows[DiskModel]
    #: [models, queue depth - 1].
    positioning_ns: Ints
    #: The tables of ``hardware.disk_timing``: [models, QUANTILES] and [QUANTILES].
    seek_factors: Floats
    shifts: Floats
    links: Rows[Link]
    turns: Rows[Turns]
    #: False for a link without flows or copies. It spares most accesses of disks a cache miss.
    may_have_bulk: Mask
    #: [racks, uplinks, (up, down)], with the clients' rack last; [zones, (up, down)]; one-way latency, [zones, zones].
    rack_links: Numbers
    zone_links: Numbers
    zone_ns: Ints
    #: The real time at which a caller notices that a server does not answer, or 0: [callers, servers]. The callers are
    #: the clients of each load, and lastly the master.
    noticed_ns: Ints
    #: Whether a client machine has a connection to a server: [client machines * servers].
    is_connected: Mask
    #: Sorted ``group * servers + server`` of the destroyed pieces of silent servers, which the master still lists, and
    #: of all pieces of dead servers that the cache of a client may still name.
    stale_locations: Ints
    #: The clients' caches as one direct-mapped table, and ``Copies.rebuilt``.
    locations: Rows[Location]
    rebuilt: Ints
    copy_transfers: Rows[CopyTransfer]
    requests: Rows[Request]
    legs: Rows[Leg]
    #: [legs, longest pipeline].
    leg_disks: Ints
    #: In the same shape: when each of these disks lets the leg continue.
    leg_ready_ns: Ints
    hops: Rows[Hop]
    accesses: Rows[Access]
    #: Stacks of unused rows.
    free_requests: Ints
    free_legs: Ints
    free_accesses: Ints
    #: A binary heap, and the position of each owner in it; disks count from the end.
    timers: Rows[Timer]
    timer_positions: Ints
    #: The log of the requests that are in no histogram yet.
    endings: Rows[Ending]

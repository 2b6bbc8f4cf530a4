"""The arrays that the batched model's compiled loops use, with constants for their columns and values."""

from __future__ import annotations

from typing import Any, NamedTuple

import numpy as np
import numpy.typing as npt

Ints = npt.NDArray[np.int64]
Numbers = npt.NDArray[np.int32]
Floats = npt.NDArray[np.float64]
Mask = npt.NDArray[np.bool_]
Column = npt.NDArray[Any]

#: Groups on a page of the index.
PAGE = 256

# States of a disk, each worse than the one before. The master counts the pieces on a silent server until it is declared
# dead. The last state is that of the sentinel row after all disks, which means no disk.
READABLE, SILENT, DEAD, GONE = 0, 1, 2, 3

# The state of a group. Its low bits say where it waits: nowhere, in one of the queues 1 to QUEUES, or as below.
IDLE, QUEUES, PARKED, DELAYED, PLANNED, RUNNING = 0, 11, 12, 13, 14, 15
PLACE_BITS = 15
#: Its data cannot be read now, and is not lost.
UNAVAILABLE = 16
#: Lazy repair has started on it, and continues until it is complete.
STARTED = 32
#: Its file is deleted. It has no pieces, and is in no count but that of idle groups.
DELETED = 64

# Places in ``Table.counts``.
FREE_PAGES, LOST_GROUPS, LOST_CHUNKS, LOST_BYTES, UNAVAILABLE_GROUPS, DESTROYED_PIECES, DESTROYED_BYTES = range(7)
# Pieces that degraded writes have left out, less the missing pieces of deleted groups.
UNWRITTEN_PIECES, UNWRITTEN_BYTES, DELETED_GROUPS = range(7, 10)
# ``OPEN_GROUPS`` wait for a copy or are being copied.
ALLOCATION_UNIT, OPEN_GROUPS, TABLE_COUNTS = range(10, 13)

# Lanes: kinds of copies, each with slots of its own. Earlier ones go first. RESPREAD moves misplaced pieces back.
REPAIR, DRAIN, BALANCE, RESPREAD = LANES = range(4)
# Columns of ``Copies.lanes``: limits and costs, the state of the batch, totals.
LIMIT, RATE_BPS, ACTIVE, NEXT, END, WANTS_MORE = range(6)
PIECES, BYTES, READ_BYTES, CROSS_RACK_BYTES, LONGEST_NS, LAST_NS, CROSS_ZONE_BYTES, SENT_BYTES = range(6, 14)
LANE_COLUMNS = 14
# Columns of a planned copy. ``PIECE`` is the one that moves; -1 for a repair.
# From ``TARGET`` on there are ``CHOICES`` servers or -1, of which the first with a free slot is taken.
GROUP, PIECE, TARGET = range(3)
CHOICES = 6
# A running copy has the first three, with a disk as its target, and some more.
LANE, SOURCES, STARTED_NS, SIZE, CROSSING, LEFT, LINKS, READ = range(3, 11)
# The limit that binds it while no group waits for a slot, and while some do (:mod:`..repair_limits`).
BOUND_BY, BOUND_BY_QUEUED = range(11, 13)
# The bytes that it reads from other zones, and from other servers.
FROM_ZONES, SENT = range(13, 15)
# How long it writes after it has read everything; 0 if it does both at once. How long it reads without stalls.
WRITE_NS, UNSTALLED_NS = range(15, 17)
# The shortest time of its transfer, from its rate limit and its stalls, and the number of its legs before that write.
MIN_NS, READ_LEGS = range(17, 19)
# The real copies that it stands for, and how many of them run one after the other. Its bytes are those of all.
WEIGHT, ROUNDS = range(19, 21)
# The part of its dispatch costs that follows its transfers: all but ``LEAD_NS``.
IDLE_NS = 21
COPY_COLUMNS = 22
#: A link in :mod:`.copy_shares`: the service that each active leg has had at ``updated_ns``, when all of them will have
#: ended, their number, and the ends of their list.
SHARE = np.dtype(
    [("virtual_ns", "i8"), ("updated_ns", "i8"), ("idle_ns", "i8"), ("active", "i8"), ("first", "i4"), ("last", "i4")]
)
#: The work of a copy on a link, with its neighbours in the link's list. ``end_ns`` is 0 while it is active.
LEG = np.dtype(
    [("virtual_end_ns", "i8"), ("end_ns", "i8"), ("link", "i4"), ("limit", "i4"), ("before", "i4"), ("after", "i4")]
)
# Columns of ``Copies.clients``: the share of a disk's time that they take, their small accesses in the time of one piece
# of a bulk transfer, the positioning time in pieces, and the share that copies get of a saturated disk.
CLIENT_BUSY, PER_PIECE, RETURN_PIECES, OWED = range(4)
# Places in ``Copies.stalls``. Of the copy that is starting: the share of time for which it stalls, and the share of its
# rate that it is owed. Of the copy before it: the share of its time in which it transfers.
STALLED, OWED_RATE, TRANSFERRING = range(3)
# Columns of a row of the log.
LOG_LANE, LOG_GROUP, LOG_LEFT, LOG_QUEUED_NS, LOG_STARTED_NS, LOG_FIRST_NS, LOG_LAST_NS, LOG_PIECES, LOG_BYTES = range(9)
LOG_COLUMNS = 9
# Places in ``Copies.counts``.
CLOCK_NS, HEAP, LOGGED, RETURNED, TICKETS, REFILLED_PIECES, REFILLED_BYTES = range(7)
DISPATCH_NS, SOURCE_RULE, CORE_LINK, MERGES, NETWORK_LIMITS = range(7, 12)
# The limit that links between switches count as. Until when ``limit_ns`` is up to date, what groups wait for since then,
# and what they wait for while no repair runs.
UPLINK_LIMIT, ACCOUNTED_NS, WAITS_FOR, IDLE_WAITS_FOR = range(12, 16)
# Of the links of the copy that is starting: the longest time without other copies and with them, each with its limit.
ALONE_NS, SLOWEST, SHARED_NS, BUSIEST = range(16, 20)
# Whether a server may hold several pieces of a group.
SHARES_SERVERS = 20
MAX_LEGS = 21
# The speed of decoding on one core.
CODING_BPS = 22
# The real copies of a weighted row that a repair runs at once, in thousandths (:mod:`.weights`).
PARALLEL = 23
# The time from the start of a copy to its transfers: the shortest dispatch cost. The delay of repairs.
LEAD_NS, DELAY_NS = range(24, 26)
# The state of the generator that draws dispatch costs.
RANDOM = 26
COPY_COUNTS = 27
RANDOM_MODULUS = 2**31 - 1
# Values of ``SOURCE_RULE``.
LEAST_BUSY, ANY_SOURCE, SAME_RACK = range(3)
# Passed instead of a ticket for groups that keep theirs: they are requeued, or their delay may be over.
BACK, RIPE = -1, -2
# Why ``copy_loop.advance`` has stopped. It stops with the number of a lane when that needs another batch.
REACHED, NO_ROOM = -1, -2


class Table(NamedTuple):
    """Arrays that locate every replica or erasure-coded fragment: by chunk or stripe (a "group"), and by disk.

    The first four fields are columns of one record array; each record takes one or two cache lines. Counts and
    bytes are those of the real chunks, unless they are said to be rows.
    """

    #: The disk of each piece, [groups, width]; the number of disks for a piece that is gone.
    disks: Column
    #: Bytes of the chunks of data in each group, [groups, k]. Other pieces are as long as the longest.
    lengths: Column
    #: The state of each group.
    states: npt.NDArray[np.uint8]
    #: For each waiting group a place in ``Copies.ticket_ns``, which says since when it waits.
    tickets: Numbers
    #: The real groups for which each row stands (:mod:`.weights`); empty if every row is one.
    weights: Numbers
    #: For each piece of a local reconstruction code the mask of its local group; otherwise 0.
    local: Ints
    #: The number of global parities, which cover a loss anywhere in a group, and the index of the first.
    spare: Ints
    # By disk, with one more row for no disk.
    server_of: Numbers
    disk_states: npt.NDArray[np.uint8]
    held: Ints
    used_bytes: Ints
    # The index: each disk has a chain of pages with the groups that it holds, and some that it has held.
    held_rows: Ints
    entries: Ints
    first_page: Numbers
    last_page: Numbers
    pages: Numbers
    next_page: Numbers
    free_pages: Numbers
    #: Groups that are not lost, by the number of their pieces that are gone.
    by_gone: Ints
    #: Rows by the place where they wait.
    by_place: Ints
    counts: Ints


class Copies(NamedTuple):
    """Arrays for planned and running repairs and moves, and the copy slots and links that they occupy."""

    counts: Ints
    #: [lanes, LANE_COLUMNS].
    lanes: Ints
    #: Sum of the seconds from queue to end, by lane.
    waited_s: Floats
    #: Running repairs by ``BOUND_BY`` and by ``BOUND_BY_QUEUED``, [2, limits]; the time for which each limit was binding.
    bound: Ints
    limit_ns: Floats
    #: The durations of ended moves by their limit, [lanes, limits].
    move_limit_ns: Floats
    #: The batch of each lane, [lanes, rows, TARGET + CHOICES].
    planned: Ints
    #: The running copies, [slots, COPY_COLUMNS], and the disks of their groups' pieces at their start, [slots, width].
    running: Ints
    read_from: Numbers
    #: ``LEG`` records, ``MAX_LEGS`` for each row of ``running``; its ``LINKS`` says how many are in use.
    legs: Column
    #: A binary heap of the ends of running copies, with their rows. The rows behind the heap are free.
    heap_ns: Ints
    heap_rows: Numbers
    #: Groups that need a place in a queue again; as ``~group`` those whose sources cannot be read now.
    returned: Numbers
    #: Ended copies, similar ones together if ``MERGES`` is set; no rows where they are not wanted.
    log: Ints
    #: The time that each ticket represents.
    ticket_ns: Ints
    # By server; ``maximum`` and ``taken`` by lane too. The slots of repairs as a target are ``clones_in``.
    rack: Numbers
    zone: Numbers
    maximum: Ints
    taken: Numbers
    clones_in: Numbers
    is_full: Mask
    first_disk: Numbers
    #: Bytes that each disk can hold now, and those reserved on it for running copies.
    room_bytes: Ints
    reserved_bytes: Ints
    # Links of the network: [disks, (read, write, head)], -1 for one that limits nothing; [servers, (up, down)];
    # [racks, uplinks, (up, down)]; [zones, (up, down)]. The last three count only if ``NETWORK_LIMITS`` is set.
    disk_links: Numbers
    nic_links: Numbers
    rack_links: Numbers
    zone_links: Numbers
    #: Bytes per second of each link, the running copies on it, and its ``SHARE`` record.
    capacity: Floats
    on_link: Numbers
    shares: Column
    #: The share of each link that clients leave to copies, and the time that copies have taken of it in all.
    left: Floats
    carried_ns: Floats
    #: The mean load of clients on the links of disks, [links, 4]; no rows without clients.
    clients: Floats
    stalls: Floats
    #: The latest repairs as (group, piece, end), each in row ``group % rows``; no rows without clients.
    rebuilt: Ints
    #: Positioning of each disk, and of each link as the bytes that it could carry meanwhile (0: it is no head).
    seek_ns: Ints
    positioning_bytes: Ints
    #: By link: the time of a seek between streams.
    stream_seek_ns: Ints

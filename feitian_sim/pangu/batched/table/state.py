"""The arrays of the table, as the compiled loops use them, and the states of its disks and groups."""

from typing import NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.batched.arrays import Column, Ints, Numbers
from feitian_sim.pangu.record import Record

#: Groups on a page of the index.
PAGE = 256

# States of a disk, each worse than the one before. The master counts the pieces on a silent server until it is declared
# dead. The last state is that of the sentinel row after all disks, which means no disk.
READABLE, SILENT, DEAD, GONE = range(4)

# The state of a group. Its low bits say where it waits: nowhere, in one of the queues 1 to QUEUES, or as below.
IDLE = 0
QUEUES = 11
PARKED, DELAYED, PLANNED, RUNNING = range(12, 16)
PLACE_BITS = 15
#: Its data cannot be read now, and is not lost.
UNAVAILABLE = 16
#: Lazy repair has started on it, and continues until it is complete. Without lazy repair: its delay was cut short.
STARTED = 32
#: Its file is deleted. It has no pieces, and is in no count but that of idle groups.
DELETED = 64
#: Its last repair has failed, so the next one avoids servers and disks that do not answer.
RETRIED = 128

# Passed instead of a ticket for groups that keep theirs: they are requeued, or their delay may be over.
BACK = -1
RIPE = -2


class TableCounts(Record):
    """The constants and running totals of a table. Totals are those of the real chunks."""

    #: The number of global parities, which cover a loss anywhere in a group, and the index of the first.
    global_parities: int
    first_global_parity: int
    #: See :attr:`.Redundancy.is_interleaved`.
    is_interleaved: bool
    allocation_unit_bytes: int
    #: A group with fewer live pieces blocks its requests (:mod:`feitian_sim.pangu.recovery.inactive_groups`); 0 if none
    #: does.
    active_pieces: int
    free_pages: int
    lost_groups: int
    lost_chunks: int
    lost_bytes: int
    unavailable_groups: int
    #: The counts of ``pangu.at_risk``. They are kept only with ``tracks_risk``, since each outage costs a scan.
    tracks_risk: bool
    degraded_groups: int
    critical_groups: int
    destroyed_pieces: int
    destroyed_bytes: int
    #: Pieces that degraded writes have left out, less the missing pieces of deleted groups.
    unwritten_pieces: int
    unwritten_bytes: int
    deleted_groups: int
    #: Groups that wait for a copy or are being copied.
    open_groups: int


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
    #: The placement group of each row, negative or absent if unknown; and the present ``GroupMap.disks``. Both are empty
    #: until the map is first needed, and under a policy without one.
    placement_groups: Numbers
    mapped_disks: Numbers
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
    #: With ``tracks_risk``: the degraded groups by their unreadable pieces. The last bin has those that cannot be read.
    by_unreadable: Ints
    #: Rows by the place where they wait.
    by_place: Ints
    counts: TableCounts

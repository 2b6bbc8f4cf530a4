"""Repairs that fail, because the master does not know yet that one of their servers or disks has stopped.

Such a copy moves nothing, and keeps its slots until it times out. Its group then waits for ``pangu.repair.retry_after``,
or until that server is declared dead. Its next copy avoids what does not answer.
"""

from feitian_sim.kernel.jit.compiled import inlined
from feitian_sim.pangu.batched.copies.slots import get_read_link
from feitian_sim.pangu.batched.copies.state import FAILING, Copies, Copy, Outage
from feitian_sim.pangu.batched.table.pieces import group_width
from feitian_sim.pangu.batched.table.state import GONE, READABLE, Table

#: The result of :func:`find_timeout_ns` if all disks of a copy answer.
NO_TIMEOUT = -1


@inlined
def _get_outage(table: Table, copies: Copies, disk: int) -> Outage:
    return copies.outages[int(table.server_of[disk])]


@inlined
def _get_disk(table: Table, copies: Copies, copy: Copy, piece: int) -> int:
    """Return the disk from which a copy reads a piece, or -1. The piece after the last one stands for its target."""
    if piece == group_width(table):
        return copy.target_disk
    return int(copies.source_disks[copy.number, piece]) if copy.source_mask >> piece & 1 else -1


def find_timeout_ns(table: Table, copies: Copies, copy: Copy) -> int:
    """Return the time after which the first disk of a copy that does not answer fails it, or ``NO_TIMEOUT``.

    It also sets ``copy.is_reset`` if the copy would fail even if its servers and disks answered again.
    """
    shortest_ns = NO_TIMEOUT
    for piece in range(group_width(table) + 1):
        disk = _get_disk(table, copies, copy, piece)
        if disk < 0:
            continue
        if table.disk_states[disk] != READABLE:
            timeout_ns = _get_outage(table, copies, disk).timeout_ns
            copy.is_reset |= _get_outage(table, copies, disk).is_reset
        elif copies.room_bytes[disk] <= 0 or (
            piece < group_width(table) and table.disk_states[table.disks[copy.group, piece]] == GONE
        ):
            timeout_ns = 0
            copy.is_reset = True
        elif get_read_link(copies, disk).capacity <= 0:
            timeout_ns = copies.settings.stall_timeout_ns
        else:
            continue
        if shortest_ns == NO_TIMEOUT or timeout_ns < shortest_ns:
            shortest_ns = timeout_ns
    return shortest_ns


def find_silent_server(table: Table, copies: Copies, copy: Copy) -> int:
    """Return a server of a copy that does not answer, or -1."""
    for piece in range(group_width(table) + 1):
        disk = _get_disk(table, copies, copy, piece)
        if disk >= 0 and table.disk_states[disk] != READABLE:
            return int(table.server_of[disk])
    return -1


def start_failing(copy: Copy, due_ns: int) -> None:
    """Let a repair that has no legs wait for its failure at ``due_ns``."""
    copy.phase = FAILING
    copy.transfer_end_ns = due_ns
    copy.idle_ns = 0
    copy.rounds = 1.0

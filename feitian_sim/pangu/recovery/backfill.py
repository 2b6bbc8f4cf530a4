"""Backfill: repairs and moves whose unit is the placement group, as in Ceph. Both models use it.

A *backfill* copies the chunks or stripes of one group to one new disk, one at a time; each such copy is a *step*. It
first takes a slot of the group's primary, and keeps it while it waits for a slot of the target. Each disk has slots for
sending and as many for receiving. Groups with fewer copies left go first, and moves go last; among equals, the seed
decides, since Ceph takes them in another order each time. After each step a backfill gives its slots up if a more urgent
one waits for them. A group with several new disks fills one after the other. Source: Ceph,
doc/dev/osd_internals/backfill_reservation.rst.

The caller plans all backfills again whenever the cluster changes. It then repeats :func:`take_step`, and calls
:func:`end_step` when that copy has ended or could not start. These two also run in the compiled copy loop.
A step that does start lies between :func:`begin_turns` and :func:`end_turns`, which apply :mod:`.map_changes`.
"""

from typing import NamedTuple

import numpy as np

from feitian_sim.kernel.jit.compiled import compiled, inlined
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.placement.mixing import hash_pairs
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers
from feitian_sim.pangu.record import Record, Rows
from feitian_sim.pangu.recovery import map_changes, repair_limits
from feitian_sim.pangu.recovery.map_changes import MapChanges

#: No step or backfill.
NONE = -1
#: The first two queues: the backfills that can start a step, and those that wait for a slot of the cluster. In the first,
#: ``taken`` counts all that hold or want slots.
_READY, _CLUSTER = range(2)
#: A backfill takes this many slots: of its primary's disk and server, of its target's, and of the cluster.
_SLOTS = 5
_URGENCY_OF_MOVES = 1 << 62


class Step(Record):
    """The copy of one piece of a chunk or stripe."""

    row: int
    piece: int
    #: The disk that the piece leaves; -1 for a repair.
    old_disk: int
    target_disk: int
    primary_piece: int
    primary_disk: int
    backfill: int
    #: The next step of the same row, or ``NONE``.
    later: int
    #: Whether it has not started, and follows no step of its row that has yet to end.
    is_ready: bool
    #: For the caller: the kind of copy that it counts as.
    lane: int
    #: Once it runs: its objects, the end of its wait for a turn, and the number of maps before its start.
    objects: int
    turn_ns: int
    earlier_maps: int


class Backfill(Record):
    """The steps of one group to one disk."""

    #: The range of its steps that have not started.
    next: int
    end: int
    #: Lower values go first.
    urgency: int
    #: The queues of the slots that it needs, and how many of these it holds.
    primary_disk: int
    primary_server: int
    target_disk: int
    target_server: int
    held: int
    #: The backfill behind it in its queue, and the one of its group that follows it; or ``NONE``.
    behind: int
    later: int


class SlotQueue(Record):
    """Slots, and the ends of the list of backfills that wait for one."""

    limit: int
    taken: int
    first: int
    last: int
    #: Of a primary's disk: its groups that want to copy and run no step, and the waits that its next step makes up for.
    waiting_groups: int
    owed_ns: int


class Wanted(NamedTuple):
    """The chunks or stripes that may need copies, one in each row."""

    #: The caller's number of each, and its placement group.
    rows: Ints
    groups: Ints
    #: The disk of each piece, [rows, width]; -1 if it is missing.
    disks: Servers
    #: Whether its missing pieces are to be restored now, and whether its others are to move to the disks of the group.
    may_repair: Mask
    may_move: Mask
    #: Of its next repair; lower values go first, and each repair adds one.
    urgencies: Ints
    #: The piece and the target of its running step; -1 if there is none.
    running_pieces: Ints
    running_targets: Ints


class BackfillPlan(NamedTuple):
    """The state of all backfills. ``running``: for each row of :class:`Wanted`, its running step or ``NONE``."""

    steps: Rows[Step]
    backfills: Rows[Backfill]
    queues: Rows[SlotQueue]
    running: Ints

    @classmethod
    def create_empty(cls) -> BackfillPlan:
        """Return a plan without backfills."""
        queues = SlotQueue.allocate(_CLUSTER + 1, first=NONE)
        return cls(Step.allocate(0), Backfill.allocate(0), queues, np.zeros(0, dtype=np.int64))


def count_disk_slots(config: RepairConfig, disks: Ints) -> int:
    """Return the backfills that a disk may send, and receive, at once. ``disks``: the number on each server."""
    return -(-config.per_server * int(np.count_nonzero(disks)) // max(1, int(disks.sum()))) if config.per_server else 1


def plan_backfills(
    group_map: GroupMap, wanted: Wanted, *, disk_slots: int, server_slots: Ints, cluster_slots: int
) -> BackfillPlan:
    """Return the backfills that bring ``wanted`` to the disks of its groups. Running ones keep their slots."""
    busy = np.flatnonzero(wanted.running_pieces >= 0)
    disks = wanted.disks.copy()
    disks[busy, wanted.running_pieces[busy]] = wanted.running_targets[busy]
    route = group_map.route(wanted.groups, disks, wanted.may_repair, wanted.may_move)
    rows = np.r_[busy, route.rows]
    running = np.full(len(wanted.rows), NONE)
    if not len(rows):
        return BackfillPlan.create_empty()._replace(running=running)
    pieces = np.r_[wanted.running_pieces[busy], route.pieces]
    targets = np.r_[wanted.running_targets[busy], route.targets]
    depths = np.r_[np.zeros_like(busy), route.depths + (wanted.running_pieces[route.rows] >= 0)]
    is_running = np.arange(len(rows)) < len(busy)
    old_disks = np.where(is_running, wanted.disks[rows, pieces], disks[rows, pieces])
    urgencies = np.where(old_disks < 0, wanted.urgencies[rows] + depths, _URGENCY_OF_MOVES)

    keys = ((wanted.groups[rows] * (disks.shape[1] + 1) + depths) * 2 + (old_disks >= 0)) * len(
        group_map.usable
    ) + targets
    numbers = np.unique(keys, return_inverse=True)[1]
    has_started = np.bincount(numbers, is_running) > 0
    order = np.lexsort((wanted.rows[rows], ~is_running, numbers, ~has_started[numbers], depths, wanted.groups[rows]))
    is_first = np.diff(numbers[order], prepend=-1) != 0
    firsts = np.flatnonzero(is_first)
    primaries = group_map.find_primaries(wanted.groups, wanted.disks)[rows]
    steps = Step.allocate(
        len(rows),
        row=wanted.rows[rows][order],
        piece=pieces[order],
        old_disk=old_disks[order],
        target_disk=targets[order],
        primary_piece=primaries[order],
        primary_disk=wanted.disks[rows, primaries][order],
        backfill=np.cumsum(is_first) - 1,
        later=NONE,
        is_ready=((depths == 0) & ~is_running)[order],
    )
    by_row = np.argsort(rows[order], kind="stable")
    has_later = np.diff(rows[order][by_row]) == 0
    steps["later"][by_row[:-1][has_later]] = by_row[1:][has_later]
    running[rows[order][is_running[order]]] = np.flatnonzero(is_running[order])

    disk_count = len(group_map.usable)
    limits = np.r_[0, cluster_slots, np.tile(np.r_[np.full(disk_count, disk_slots), server_slots], 2)]
    queues = SlotQueue.allocate(len(limits), limit=limits, first=NONE)
    sending = _CLUSTER + 1
    receiving = sending + disk_count + len(server_slots)
    groups = wanted.groups[rows[order[firsts]]]
    is_later = np.diff(groups, prepend=-1) == 0
    has_started = is_running[order[firsts]]
    backfills = Backfill.allocate(
        len(firsts),
        next=firsts + has_started,
        end=np.r_[firsts[1:], len(rows)],
        urgency=np.minimum.reduceat(urgencies[order], firsts),
        primary_disk=sending + steps["primary_disk"][firsts],
        primary_server=sending + disk_count + group_map.server_of[steps["primary_disk"][firsts]],
        target_disk=receiving + steps["target_disk"][firsts],
        target_server=receiving + disk_count + group_map.server_of[steps["target_disk"][firsts]],
        held=_SLOTS * has_started,
        later=np.where(np.r_[is_later[1:], False], np.arange(len(firsts)) + 1, NONE),
    )
    for name in ("primary_disk", "primary_server", "target_disk", "target_server"):
        np.add.at(queues["taken"], backfills[name][has_started], 1)
    queues["taken"][[_READY, _CLUSTER]] += np.count_nonzero(has_started)
    # Equally urgent groups ask in an order that follows from the seed, and is the same in each plan of a run.
    waiting = np.flatnonzero(~is_later & ~has_started)
    turns = hash_pairs(np.array([~group_map.cluster.shape.seed]), groups[waiting])
    _request_all(backfills, queues, waiting[np.lexsort((turns, backfills["urgency"][waiting]))])
    return BackfillPlan(steps, backfills, queues, running)


def carry_over_turns(plan: BackfillPlan, running: Rows[Step], queues: Rows[SlotQueue]) -> None:
    """Copy the state of turns from the last plan: its ``queues``, and the steps of the first rows of :class:`Wanted`."""
    for name in ("objects", "turn_ns", "earlier_maps"):
        plan.steps[name][plan.running[: len(running)]] = running[name]
    if len(queues) == len(plan.queues):
        plan.queues["owed_ns"] = queues["owed_ns"]


def find_waiting_steps(backfills: Rows[Backfill]) -> Ints:
    """Return the next step of each backfill that waits for its slots."""
    numbers: Ints = backfills["next"][(backfills["held"] < _SLOTS) & (backfills["next"] < backfills["end"])]
    return numbers


@inlined
def _get_queue(queues: Rows[SlotQueue], backfill: Backfill, slot: int) -> SlotQueue:
    if slot < 2:
        return queues[backfill.primary_server if slot else backfill.primary_disk]
    if slot < 4:
        return queues[backfill.target_disk if slot == 2 else backfill.target_server]
    return queues[_CLUSTER]


def _enqueue(backfills: Rows[Backfill], queue: SlotQueue, number: int) -> None:
    """Put a backfill behind all that are at least as urgent."""
    urgency = backfills[number].urgency
    ahead = NONE
    behind = queue.first
    if behind != NONE and backfills[queue.last].urgency <= urgency:
        ahead = queue.last
        behind = NONE
    while behind != NONE and backfills[behind].urgency <= urgency:
        ahead = behind
        behind = backfills[behind].behind
    backfills[number].behind = behind
    if ahead == NONE:
        queue.first = number
    else:
        backfills[ahead].behind = number
    if behind == NONE:
        queue.last = number


@inlined
def _dequeue(backfills: Rows[Backfill], queue: SlotQueue) -> int:
    number = queue.first
    queue.first = backfills[number].behind
    return number


def _acquire(backfills: Rows[Backfill], queues: Rows[SlotQueue], number: int) -> None:
    """Take the slots that a backfill lacks, in their order, until it must wait for one."""
    backfill = backfills[number]
    while backfill.held < _SLOTS:
        queue = _get_queue(queues, backfill, backfill.held)
        if queue.taken >= queue.limit:
            _enqueue(backfills, queue, number)
            return
        queue.taken += 1
        backfill.held += 1
    _enqueue(backfills, queues[_READY], number)


def _release(backfills: Rows[Backfill], queues: Rows[SlotQueue], backfill: Backfill) -> None:
    while backfill.held:
        backfill.held -= 1
        queue = _get_queue(queues, backfill, backfill.held)
        queue.taken -= 1
        if queue.first != NONE and queue.taken < queue.limit:
            _acquire(backfills, queues, _dequeue(backfills, queue))


@compiled(lambda _backfills, _queues, numbers: 15 * len(numbers))
def _request_all(backfills: Rows[Backfill], queues: Rows[SlotQueue], numbers: Ints) -> None:
    for number in numbers:
        queues[_READY].taken += 1
        queues[backfills[number].primary_disk].waiting_groups += 1
        _acquire(backfills, queues, number)


def _is_overtaken(backfills: Rows[Backfill], queues: Rows[SlotQueue], backfill: Backfill) -> bool:
    for slot in range(_SLOTS):
        first = _get_queue(queues, backfill, slot).first
        if first != NONE and backfills[first].urgency < backfill.urgency:
            return True
    return False


@inlined
def has_step(queues: Rows[SlotQueue]) -> bool:
    """Return whether some backfill holds all its slots and runs no step."""
    return queues[_READY].first != NONE


@inlined
def take_step(backfills: Rows[Backfill], queues: Rows[SlotQueue]) -> int:
    """Return the number of a step to start. Call this only if :func:`has_step`."""
    backfill = backfills[_dequeue(backfills, queues[_READY])]
    backfill.next += 1
    queues[backfill.primary_disk].waiting_groups -= 1
    return backfill.next - 1


def begin_turns(
    backfills: Rows[Backfill], queues: Rows[SlotQueue], maps: MapChanges, step: Step, objects: int, now_ns: int
) -> int:
    """Return the nanoseconds that a step of so many ``objects``, which starts now, loses to turns that copy nothing."""
    if not maps.interval_ns:
        return 0
    backfill = backfills[step.backfill]
    primary = queues[backfill.primary_disk]
    wait_ns = primary.owed_ns + map_changes.compute_wait_ns(maps, primary.waiting_groups, now_ns)
    if backfill.next == backfill.end:
        wait_ns += map_changes.EMPTY_TURNS * maps.sleep_ns
    primary.owed_ns = 0
    step.objects = objects
    step.turn_ns = now_ns + wait_ns
    step.earlier_maps = map_changes.count_published(maps, now_ns)
    return wait_ns


def end_turns(backfills: Rows[Backfill], queues: Rows[SlotQueue], maps: MapChanges, step: Step, now_ns: int) -> None:
    """Record that a step has copied its piece. Call this before :func:`end_step`.

    The maps that came between its objects were not known at its start, so the primary's next step waits for them.
    """
    if not maps.interval_ns:
        return
    backfill = backfills[step.backfill]
    primary = queues[backfill.primary_disk]
    map_count = map_changes.count_published(maps, now_ns) - step.earlier_maps
    copy_ns = now_ns - step.turn_ns
    primary.owed_ns += map_changes.estimate_later_waits_ns(maps, primary.waiting_groups, map_count, step.objects, copy_ns)
    if backfill.next == backfill.end and backfill.later == NONE:
        map_changes.note_finished_group(maps, now_ns)


def end_step(backfills: Rows[Backfill], queues: Rows[SlotQueue], step: Step) -> None:
    """Let the backfill of a step continue, or pass its slots on."""
    backfill = backfills[step.backfill]
    if backfill.next < backfill.end:
        queues[backfill.primary_disk].waiting_groups += 1
        if _is_overtaken(backfills, queues, backfill):
            _release(backfills, queues, backfill)
        _acquire(backfills, queues, step.backfill)
        return
    _release(backfills, queues, backfill)
    if backfill.later == NONE:
        queues[_READY].taken -= 1
    else:
        queues[backfills[backfill.later].primary_disk].waiting_groups += 1
        _acquire(backfills, queues, backfill.later)


@inlined
def find_awaited_slots(queues: Rows[SlotQueue]) -> int:
    """Return the slots for which backfills wait, as a constant of :mod:`.repair_limits`; its ``NONE`` if none does."""
    if queues[_CLUSTER].first != NONE:
        return repair_limits.CLUSTER_SLOTS
    return repair_limits.SERVER_SLOTS if queues[_READY].taken > queues[_CLUSTER].taken else repair_limits.NONE

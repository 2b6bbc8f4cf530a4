"""Plans the repairs and moves of a policy whose unit is the placement group (:mod:`feitian_sim.pangu.recovery.backfill`).

A row's group is found from its disks before the first of them changes. A row that has no group, or whose copy has failed,
stays with the scheduler and is copied as under any other policy, unless it is blocked (:mod:`...blocked_backfills`).
"""

from collections.abc import Callable

import numpy as np

from feitian_sim.kernel import Simulation
from feitian_sim.pangu.batched.arrays import Column, Ints, Mask, Numbers, sort_distinct
from feitian_sim.pangu.batched.copies.state import BALANCE, DRAIN, LANES, REPAIR, Copies
from feitian_sim.pangu.batched.table import table_loops
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.batched.table.state import DEAD, DELETED, IDLE, PLACE_BITS, PLANNED, RETRIED, RUNNING, SILENT
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.pangu.dataset import round_up
from feitian_sim.pangu.facts.moves import BalancePlanned, GroupsRemapped
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.group_map import NO_GROUP, GroupMap
from feitian_sim.pangu.recovery.backfill import (
    NONE,
    BackfillPlan,
    Wanted,
    carry_over_turns,
    count_disk_slots,
    find_waiting_steps,
    plan_backfills,
)
from feitian_sim.pangu.recovery.blocked_backfills import Block, Blocks, find_blocks
from feitian_sim.pangu.recovery.inactive_groups import Unfilled

#: The group of a row that has not been looked up.
_UNKNOWN = -2


class Backfills:
    """Keeps the map of the groups up to date, and writes their backfills into the arrays of the copy loop."""

    def __init__(
        self, sim: Simulation, config: RepairConfig, group_map: GroupMap, table: GroupTable, view: ClusterView
    ) -> None:
        self._sim = sim
        self._config = config
        self._map = group_map
        self._table = table
        self._disk_slots = count_disk_slots(config, view.disks)
        self._server_slots = Throttle.for_view(config, view).server_slots
        self._groups = np.zeros(0, dtype=np.int32)
        self._no_plan = BackfillPlan.create_empty()
        # Rows that may have a piece on a disk that their group has left.
        self._misplaced = np.zeros(0, dtype=np.int32)
        #: Whether to plan again when all copies have ended: these may free some of those rows, or room for them.
        self.has_deferred = False
        self._is_balancing = False
        # Whether repairs were blocked under the present map, and by disk the least bytes that one of them waits for.
        self._has_blocked = False
        self._awaited_bytes: dict[int, int] = {}
        #: Called, in an event of its own, with the primary server of each group when groups start to move.
        self.on_moving: list[Callable[[Numbers], object]] = []

    @property
    def has_moves(self) -> bool:
        """Whether some rows may have to move."""
        return len(self._misplaced) > 0

    def identify(self, rows: Numbers) -> Numbers:
        """Return the placement group of each row, or ``NO_GROUP``. Call this before a disk of the row changes."""
        self._cover_table()
        unknown = rows[self._groups[rows] == _UNKNOWN]
        if len(unknown):
            disks = self._table.arrays.disks[unknown].astype(np.int32)
            self._groups[unknown] = self._map.find_groups(disks, unknown.astype(np.int64))
        groups: Numbers = self._groups[rows]
        return groups

    def assign(self, rows: Numbers, groups: Ints, is_misplaced: Mask) -> None:
        """Set the placement groups of new rows. The next plan moves those that are misplaced."""
        self._cover_table()
        self._groups[rows] = groups
        if is_misplaced.any():
            self._misplaced = np.concatenate([self._misplaced, rows[is_misplaced]])

    def _cover_table(self) -> None:
        if len(self._groups) < len(self._table):
            self._groups = np.pad(
                self._groups, (0, len(self._table) * 9 // 8 - len(self._groups)), constant_values=_UNKNOWN
            )
            self._share_map()

    def _share_map(self) -> None:
        """Let requests find the primaries of the groups. Replaces the table's ``arrays``."""
        disks = np.ascontiguousarray(self._map.disks, dtype=np.int32)
        self._table.arrays = self._table.arrays._replace(placement_groups=self._groups, mapped_disks=disks)

    def list_unfilled(self, copies: Copies) -> Unfilled:
        """Return the backfills that wait for their slots."""
        steps = copies.steps[find_waiting_steps(copies.backfills)]
        return Unfilled(self._groups[steps["row"]].astype(np.int64), steps["target_disk"], steps["old_disk"])

    def can_return(self, rows: Numbers, pieces: Ints, disk: int) -> Mask:
        """Return whether the given piece of each row belongs on ``disk``, and may be there beside the others."""
        table = self._table.arrays
        groups = self.identify(rows).astype(np.int64)
        disks = table.disks[rows].astype(np.int32)
        disks[table.disk_states[disks] >= DEAD] = -1
        disks[np.arange(len(rows)), pieces] = disk
        has_group: Mask = groups != NO_GROUP
        return has_group & self._map.can_return(groups, disks, disk)

    def find_blocks(self, copies: Copies, rows: Numbers, leaving: Ints | None = None) -> Blocks:
        """Return what blocks the next repair of each row, or else the move of its piece ``leaving``."""
        table = self._table.arrays
        disks = table.disks[rows].astype(np.int32)
        disks[table.disk_states[disks] >= DEAD] = -1
        if leaving is not None:
            disks[np.arange(len(rows)), leaving] = -1
        groups = self.identify(rows).astype(np.int64)
        blocks = find_blocks(
            self._map, groups, disks, sizes=self._measure_sizes(rows), free_bytes=self._measure_free(copies)
        )
        # The failed disk of a silent server is still in the map. It has no room, but it is not full.
        blocks.reasons[(blocks.full_disks >= 0) & (copies.room_bytes[blocks.full_disks] == 0)] = Block.NO_DISK
        return blocks

    def block(self, copies: Copies, rows: Numbers) -> Ints:
        """Return the :class:`.Block` of each row's repair. Blocked ones wait for :meth:`unblock`."""
        reasons, full_disks = self.find_blocks(copies, rows)
        if len(blocked := rows[reasons != Block.NONE]):
            self._has_blocked = True
            # Their next attempt is a backfill again.
            self._table.arrays.states[blocked] &= 255 - RETRIED
            is_full = full_disks >= 0
            for disk, size_bytes in zip(
                full_disks[is_full].tolist(), self._measure_sizes(rows[is_full]).tolist(), strict=True
            ):
                self._awaited_bytes[disk] = min(size_bytes, self._awaited_bytes.get(disk, size_bytes))
        return reasons

    def unblock(self, copies: Copies, accepting: Mask) -> bool:
        """Remap the groups if repairs are blocked. Return whether the map or new room may let some of these continue."""
        if not self._has_blocked:
            return False
        usable = self._map.usable.copy()
        self.remap(copies, accepting, is_needed=True)
        has_room = self._measure_free(copies)[list(self._awaited_bytes)] >= list(self._awaited_bytes.values())
        if np.array_equal(usable, self._map.usable) and not has_room.any():
            return False
        self._has_blocked = False
        self._awaited_bytes = {}
        return True

    def remap(self, copies: Copies, accepting: Mask, *, is_needed: bool) -> None:
        """Remap the groups to the disks that the master can use.

        Unless the map ``is_needed`` for copies, disks that are merely gone wait for a later call: most soon come back.
        """
        table = self._table.arrays
        states = table.disk_states[:-1]
        has_data = np.where(states == SILENT, self._map.usable, (states < DEAD) & (copies.room_bytes > 0))
        usable = has_data & accepting[table.server_of[:-1]]
        is_changed = usable != self._map.usable
        if not (is_changed if is_needed or self.has_moves else is_changed & has_data).any():
            return
        if self._map.has_new_servers(usable):
            self.identify(np.arange(len(self._table), dtype=np.int32))
        groups, before = self._map.remap(usable)
        self._share_map()
        left = self._map.find_left_disks(groups, before)
        is_occupied = (table.disk_states[left] < DEAD) & ((table.held_rows[left] > 0) | (copies.reserved_bytes[left] > 0))
        if not is_occupied.any():
            return
        for callback in self.on_moving:
            self._sim.call_later(0, callback, self._list_primaries(groups, before))
        groups = groups[is_occupied.any(axis=1)]
        running = copies.running["group"][copies.heap_rows[: copies.progress.running_count]].astype(np.int32)
        rows = np.concatenate([running, *map(self._table.on_disk, np.unique(left[is_occupied]).tolist())])
        if len(rows := rows[np.isin(self.identify(rows), groups)]):
            self._misplaced = sort_distinct(self._misplaced, rows)
            self._sim.emit(GroupsRemapped(len(groups)))

    def _list_primaries(self, groups: Ints, before: Numbers) -> Numbers:
        """Return the primary server of each group that has one, while ``groups`` are still on the disks ``before``."""
        table = self._table.arrays
        disks = self._map.disks.copy()
        disks[groups] = before
        disks[table.disk_states[disks] >= DEAD] = -1
        numbers = np.arange(len(disks))
        primaries = disks[numbers, self._map.find_primaries(numbers, disks)]
        servers: Numbers = table.server_of[primaries[primaries >= 0]]
        return servers

    def release(self, copies: Copies) -> Numbers:
        """Cancel the steps that have not started, and return their rows, which are marked as planned."""
        is_ready = copies.steps["is_ready"]
        rows: Numbers = copies.steps["row"][is_ready].astype(np.int32)
        is_ready[:] = False
        return rows

    def plan(self, copies: Copies, queued: Numbers, accepting: Mask, ticket: int) -> tuple[Copies, Numbers]:
        """Plan the backfills of the ``queued`` rows, which are marked as planned, and of those that are to move.

        Returns the new arrays, and the rows with a step that has not started. Rows that move get ``ticket``.
        """
        table = self._table.arrays
        numbers = copies.heap_rows[: copies.progress.running_count]
        numbers = numbers[copies.running["step"][numbers] != NONE]
        running = copies.running[numbers]
        self._misplaced = self._misplaced[table.states[self._misplaced] != DELETED]
        places = table.states[self._misplaced] & PLACE_BITS
        has_group = self.identify(queued) != NO_GROUP
        candidates = queued[has_group & (table.states[queued] & RETRIED == 0)], self._misplaced[places == IDLE]
        rows = np.concatenate([running["group"].astype(np.int32), *candidates])
        plan = self._no_plan
        if len(rows):
            wanted = self._describe(copies, rows, running["piece"], running["target_disk"])
            plan = plan_backfills(
                self._map,
                wanted,
                disk_slots=self._disk_slots,
                server_slots=self._server_slots,
                cluster_slots=copies.lanes[REPAIR].max_active,
            )
            carry_over_turns(plan, copies.steps[running["step"]], copies.slot_queues)
            copies.running["step"][numbers] = plan.running[: len(numbers)]
            # Rows that could move and need no step have arrived, unless their group lacks a disk.
            is_whole = ((wanted.disks >= 0) & (self._map.disks[wanted.groups] >= 0)).all(axis=1)
            whole_rows = wanted.rows[wanted.may_move & is_whole].astype(np.int32)
            arrived = _exclude(whole_rows, plan.steps["row"])
            self._misplaced = _exclude(self._misplaced, arrived)
        steps = plan.steps
        is_leaving = ~accepting[table.server_of[steps["old_disk"]]]
        steps["lane"] = np.where(steps["old_disk"] < 0, REPAIR, np.where(is_leaving, DRAIN, BALANCE))
        steps["is_ready"] &= self._measure_free(copies)[steps["target_disk"]] >= self._measure_sizes(steps["row"])
        copies.lanes["open_steps"] = np.bincount(steps["lane"], minlength=len(LANES))
        planned = steps["row"][steps["is_ready"]].astype(np.int32)
        idle = planned.copy()
        table.tickets[idle[: table_loops.shift(table, idle, IDLE, PLANNED)]] = ticket
        others = _exclude(self._misplaced, steps["row"])
        is_moving = steps["is_ready"] & (steps["lane"] != REPAIR)
        self.has_deferred = bool(is_moving.any() or (table.states[others] & PLACE_BITS >= PLANNED).any())
        if len(steps) or len(copies.steps):
            # Each step may hand its row back.
            size = len(copies.running) + copies.planned_groups.size + len(steps)
            returned = copies.returned if size <= len(copies.returned) else np.empty(size, dtype=np.int32)
            copies = copies._replace(steps=steps, backfills=plan.backfills, slot_queues=plan.queues, returned=returned)
        return copies, planned

    def _describe(self, copies: Copies, rows: Numbers, running_pieces: Ints, running_targets: Ints) -> Wanted:
        """Describe the ``rows``, of which the first ones have these running steps."""
        table = self._table.arrays
        disks = table.disks[rows].astype(np.int32)
        disks[table.disk_states[disks] >= DEAD] = -1
        found = np.empty((len(rows), 4), dtype=np.int64)
        table_loops.describe(table, rows, np.full(len(rows), -2), np.empty(disks.shape, dtype=np.int64), found)
        margins = found[:, 3]
        pieces, targets = np.full((2, len(rows)), -1)
        pieces[: len(running_pieces)] = running_pieces
        targets[: len(running_pieces)] = running_targets
        places = table.states[rows] & PLACE_BITS
        # The repair of a row that was only to move is not due yet.
        is_moving = (places == IDLE) | ((places == RUNNING) & (disks[np.arange(len(rows)), pieces] >= 0))
        is_due = (margins >= 0) & ~(is_moving & (disks < 0).any(axis=1))
        return Wanted(
            rows=rows.astype(np.int64),
            groups=self.identify(rows).astype(np.int64),
            disks=disks,
            may_repair=is_due,
            may_move=is_due & np.isin(rows, self._misplaced),
            urgencies=margins if self._config.order == "priority" else copies.ticket_ns[table.tickets[rows]],
            running_pieces=pieces,
            running_targets=targets,
        )

    def _measure_free(self, copies: Copies) -> Ints:
        """Return the bytes that backfills may still copy to each disk."""
        taken_bytes = self._table.arrays.used_bytes[:-1] + copies.reserved_bytes
        free_bytes: Ints = copies.room_bytes - copies.headroom_bytes - taken_bytes
        return free_bytes

    def _measure_sizes(self, rows: Numbers | Ints) -> Ints:
        """Return the bytes that a piece of each row takes on a disk."""
        table = self._table.arrays
        sizes = round_up(table.lengths[rows].max(axis=1), table.counts.allocation_unit_bytes or 1)
        weighted: Ints = sizes * self._table.get_weights(rows)
        return weighted

    def publish(self, copies: Copies, time_ns: int) -> None:
        """Emit, at ``time_ns``, whether groups have begun or ceased to move for another reason than a drain."""
        moves = copies.lanes[BALANCE].open_steps
        if self._is_balancing != (moves > 0):
            self._is_balancing = moves > 0
            self._sim.call_at(time_ns, self._sim.emit, BalancePlanned(moves, "moving" if moves else "balanced"))


def _exclude(rows: Numbers, excluded: Column) -> Numbers:
    """Return the ``rows`` that are not ``excluded``, in their order. ``np.setdiff1d`` would hash and sort both arrays."""
    if not len(rows):
        return rows
    kept: Numbers = rows[np.isin(rows, excluded, invert=True, kind="table")]
    return kept

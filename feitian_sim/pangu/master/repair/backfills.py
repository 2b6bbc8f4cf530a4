"""The repair scheduler of a policy whose unit is the placement group (:mod:`feitian_sim.pangu.recovery.backfill`).

:meth:`BackfillScheduler.start_next_clone` follows Ceph's backfill:

1. If the usable disks have changed, map the groups to disks again.
2. Plan a backfill for each group whose data is not on its disks. One *step* of a backfill copies one replica or piece.
3. Start the next step of a backfill that holds its slots. The map has fixed its source and its target.
4. If no step can start, repair the chunks that no backfill has taken, as :mod:`.scheduler` does.

The master knows only the servers of a replica. It takes the replica to be on the disk of its group there. The group of a
preloaded chunk is given; that of a written one is chosen among the groups on its servers, when the cluster next changes.
A write during the absence of a server names its group.

A chunk that has no group, whose clone has failed on live servers, or that is being written, is repaired as under any
other policy. A move that cannot start is tried again later, and a drain may make it meanwhile. Neither happens while its
backfill is blocked (:mod:`feitian_sim.pangu.recovery.blocked_backfills`). The master learns that a disk is full when it
rejects a copy.

Changes of the map are logged (:mod:`..group_state`), so a new master continues the backfills of the last one.

A *row* is a replicated chunk, or a stripe. In a cell with a code, only stripes have groups.
"""

from collections import Counter, deque
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

import numpy as np

from feitian_sim.kernel import DAY, SECOND
from feitian_sim.pangu.columns import Column
from feitian_sim.pangu.master.legal_targets import without
from feitian_sim.pangu.master.log_records import BackfillsEnded, DiskChanged, GroupRecord, GroupsAssigned, GroupsMapped
from feitian_sim.pangu.master.moves import Reason
from feitian_sim.pangu.master.repair.groups import PlacementGroups
from feitian_sim.pangu.master.repair.scheduler import RepairScheduler
from feitian_sim.pangu.master.repair.slots import Clone
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.master.write_placement import WriteGroup
from feitian_sim.pangu.messages.stripes import NONE
from feitian_sim.pangu.placement.group_map import NO_GROUP, GroupMap
from feitian_sim.pangu.placement.mixing import hash_pairs
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers
from feitian_sim.pangu.rebalance import Move, keeps_rule
from feitian_sim.pangu.recovery import backfill, repair_limits
from feitian_sim.pangu.recovery.backfill import BackfillPlan, Step, Wanted
from feitian_sim.pangu.recovery.blocked_backfills import Block, BlockedGroups, Blocks, find_blocks
from feitian_sim.pangu.recovery.inactive_groups import Unfilled
from feitian_sim.pangu.recovery.map_changes import create_map_changes
from feitian_sim.pangu.recovery.repair_plan import TARGET, DirectRepair, PieceRepair, Tree, route_and_check

#: While backfills run, chunks that join the queue are planned at most this often, since a plan covers all of them.
_PLAN_EVERY_NS = SECOND
#: Values of ``Step.lane``.
_REPAIR, _DRAIN, _BALANCE = range(3)


class GroupMove(NamedTuple):
    """A step that moves a replica, read from the server ``reader``, to this disk of its target."""

    move: Move
    reason: Reason
    reader: int
    disk: int
    #: Its wait for a turn of the primary.
    wait_ns: int


class BackfillScheduler(RepairScheduler, PlacementGroups):
    """Plans repairs and moves by placement groups. ``dataset_groups``: the group of each preloaded row, or -1."""

    def __init__(self, group_map: GroupMap, dataset_groups: Column | None, state: MasterState, **arguments: Any) -> None:
        super().__init__(**arguments)
        view = self._view
        self.groups = self
        self.queue.divert = self._take_chunk
        self._stripes = self.chunks.stripes
        self._map = group_map
        self._first_disk = np.searchsorted(group_map.server_of[:-1], np.arange(view.count))
        self._server_of: list[int] = group_map.server_of.tolist()
        self._disk_slots = backfill.count_disk_slots(self._config, view.disks)
        self._dataset_groups = np.zeros(0, dtype=np.int32) if dataset_groups is None else dataset_groups
        self._state = state
        self._unlogged: list[GroupRecord] = []
        # These two change only through records.
        self._written = state.groups.written
        self._misplaced = state.groups.misplaced
        if state.groups.unusable_disks is not None:
            # A server that has joined stays in the map while it is down.
            for disks in (state.groups.unused_disks, state.groups.unusable_disks):
                group_map.remap(~np.isin(np.arange(len(group_map.usable)), disks))
        # By chunk and server: the disk to which a backfill has copied it.
        self._copied_to = dict(state.groups.changed_disks)
        self._failed_disks: dict[int, tuple[int, ...]] = {}
        # The disks that have rejected a copy as full, each with the fewest free bytes that its server has had since.
        self._full_disks: dict[int, int] = {}
        # The mask of open servers, as bytes, when the groups were last mapped; None after a change of a disk.
        self._mapped_for: bytes | None = None
        # Whether disks that are gone were then left in the map.
        self._has_deferred_remap = False
        # Waiting chunks whose delay is over.
        self._due: dict[int, None] = {}
        self._backfills = BackfillPlan.create_empty()
        self._map_changes = create_map_changes(self._config)[0]
        # The group of each step, and the waiting groups with new rows, which are planned when their turn comes.
        self._step_groups: Ints = np.zeros(0, dtype=np.int64)
        self._grown_groups: set[int] = set()
        # The steps that have not ended, counted by chunk; those that run; and those that wait for a slot that a clone
        # without a group has taken.
        self._repair_steps: Counter[int] = Counter()
        self._move_steps: Counter[int] = Counter()
        self._running_steps: dict[int, int] = {}
        self._stalled: list[int] = []
        # When the backfills were last planned, and when they are next; and the pause after a move that was not made.
        self._planned_ns = -_PLAN_EVERY_NS
        self._plan_ns: int | None = 0 if self._misplaced else None
        self._retry_ns = self._config.retry_after
        #: The moves that hold their slots. The caller starts them, and calls :meth:`end_move` for each.
        self.due_moves: deque[GroupMove] = deque()
        #: The planned and running moves that are not part of a drain.
        self.balancing_count = 0
        #: Groups that have left working disks. The caller resets it.
        self.remapped_count = 0

    def start_next_clone(self, now_ns: int, may_repair: Callable[[int], bool]) -> Clone | None:
        """Return the next repair to start, or None. Moves that can start are added to ``due_moves``."""
        self._advance(now_ns)
        self._review_full_disks()
        if self._remap() or (self._plan_ns is not None and self._plan_ns <= now_ns):
            self._plan_backfills(now_ns)
        plan = self._backfills
        for number in self._stalled:
            if self._has_free_slots(plan.steps[number]):
                self._stalled.remove(number)
                return self._start_step(number, now_ns, may_repair) or self.start_next_clone(now_ns, may_repair)
        while backfill.has_step(plan.queues):
            number = backfill.take_step(plan.backfills, plan.queues)
            if not self._has_free_slots(plan.steps[number]):
                self._stalled.append(number)
            elif (clone := self._start_step(number, now_ns, may_repair)) is not None:
                return clone
        return super().start_next_clone(now_ns, may_repair)

    def on_clone_ended(
        self, chunk: int, now_ns: int, *, failed: bool = False, at_fault: tuple[int, ...] = ()
    ) -> Clone | None:
        """See :meth:`.RepairScheduler.on_clone_ended`."""
        clone = super().on_clone_ended(chunk, now_ns, failed=failed, at_fault=at_fault)
        if not failed:
            self.queue.due_by_ns.pop(chunk, None)
        if clone is not None and clone.disk >= 0:
            self._end_step(self._running_steps.pop(chunk), now_ns, has_copied=not failed)
        return clone

    def end_move(self, chunk: int, now_ns: int, *, has_moved: bool) -> None:
        """Record that a move of the chunk has ended; it need not be one of ``due_moves``."""
        if (number := self._running_steps.pop(chunk, None)) is not None:
            self._end_step(number, now_ns, has_copied=has_moved)
            if has_moved:
                self._retry_ns = self._config.retry_after
                if self._plan_ns is None and not self._running_steps and not backfill.has_step(self._backfills.queues):
                    # The plan records that the rows have arrived, after which the rebalancer may move them.
                    self._plan_by(now_ns)
            else:
                self._plan_by(now_ns + self._retry_ns)

    # Mapping and planning

    def _remap(self) -> bool:
        """Remap the groups if the usable disks have changed, and return whether they were remapped.

        Disks that are merely gone stay in the map until a copy is due, like an OSD that is down but not out.
        """
        view = self._view
        is_open = view.alive & view.accepting
        is_needed = bool(self._due or self._misplaced or self._running_steps or self.slots.running)
        if is_open.tobytes() == self._mapped_for and not (is_needed and self._has_deferred_remap):
            return False
        self._mapped_for = is_open.tobytes()
        has_data = np.r_[view.alive[self._map.server_of[:-1]], False]
        for server, disks in self._failed_disks.items():
            has_data[self._first_disk[server] + np.array(disks, dtype=np.int64)] = False
        usable = has_data[:-1] & is_open[self._map.server_of[:-1]]
        is_changed = usable != self._map.usable
        self._has_deferred_remap = bool(is_changed.any()) and not is_needed and not (is_changed & has_data[:-1]).any()
        if self._has_deferred_remap or not is_changed.any():
            return False
        former = self._map.disks.copy()
        groups, before = self._map.remap(usable)
        count = self.chunks.table.count if self._stripes is None else self._stripes.table.count
        has_lost = ((former >= 0) & ~has_data[former]).any(axis=1)
        new_rows = range(max(len(self._dataset_groups), self._state.groups.examined_count), count)
        self._identify([row for row in new_rows if row not in self._written], former, has_lost)
        is_moving = np.zeros(len(former) + 1, dtype=np.bool_)
        is_moving[groups] = has_data[self._map.find_left_disks(groups, before)].any(axis=1)
        rows = np.flatnonzero(is_moving[self._dataset_groups]).tolist()
        rows += [row for row, (group, _) in self._written.items() if is_moving[group]]
        unusable_disks = tuple(np.flatnonzero(~usable).tolist())
        self._apply(GroupsMapped(unusable_disks=unusable_disks, row_count=count, misplaced_rows=tuple(rows)))
        self.remapped_count += int(is_moving.sum()) if rows else 0
        self._retry_ns = self._config.retry_after
        self._full_disks.clear()
        self.queue.review_blocked(is_forced=True)
        return True

    def _plan_backfills(self, now_ns: int) -> None:
        """Plan all backfills again, and pass the waiting chunks that they do not take to the ordinary queues."""
        self._planned_ns = now_ns
        self._plan_ns = None
        self._stalled = []
        self._due = {chunk: None for chunk in self._due if self.queue.revalidate(chunk)}
        earlier = self._backfills
        self._backfills = plan = backfill.plan_backfills(
            self._map,
            wanted := self._describe(),
            disk_slots=self._disk_slots,
            server_slots=self.slots.max_clones,
            cluster_slots=self.limit,
        )
        running = np.array(list(self._running_steps.values()), dtype=np.int64)
        backfill.carry_over_turns(plan, earlier.steps[running], earlier.queues)
        self._running_steps = dict(zip(self._running_steps, plan.running.tolist(), strict=False))
        steps = plan.steps
        self._step_groups = np.array(list(map(self._get_group, steps["row"].tolist())), dtype=np.int64)
        self._grown_groups.clear()
        is_leaving = ~self._view.accepting[self._map.server_of[steps["old_disk"]]]
        steps["lane"] = np.where(steps["old_disk"] < 0, _REPAIR, np.where(is_leaving, _DRAIN, _BALANCE))
        chunks = np.array(
            list(map(self._get_chunk, steps["row"].tolist(), steps["piece"].tolist(), strict=True)), dtype=np.int64
        )
        self._repair_steps = Counter(chunks[steps["lane"] == _REPAIR].tolist())
        self._move_steps = Counter(chunks[steps["lane"] != _REPAIR].tolist())
        self.balancing_count = int(np.count_nonzero(steps["lane"] == _BALANCE))
        is_short = ((wanted.disks < 0) | (self._map.disks[wanted.groups] < 0)).any(axis=1)
        is_open = wanted.may_move & np.isin(wanted.rows, steps["row"])
        unfinished = dict.fromkeys(wanted.rows[is_short | is_open].tolist())
        if ended := tuple(row for row in self._misplaced if row not in unfinished):
            self._apply(BackfillsEnded(ended))
        if self._misplaced:
            self._retry_ns = min(2 * self._retry_ns, max(DAY, self._config.retry_after))
        for chunk in [chunk for chunk in self._due if not self._repair_steps[chunk]]:
            self._set_aside(chunk)

    def _describe(self) -> Wanted:
        """Describe the rows that may need copies, beginning with those of the running steps."""
        running = [self._backfills.steps[number] for number in self._running_steps.values()]
        urgencies = {step.row: self._get_urgency(chunk) for chunk, step in zip(self._running_steps, running, strict=True)}
        may_repair = {step.row: None for step in running if step.lane == _REPAIR}
        for chunk in self._due:
            if (row := self._get_row(chunk)) is not None:
                urgencies[row] = self._get_urgency(chunk)
                may_repair[row] = None
        unknown = [row for row in urgencies if row >= len(self._dataset_groups) and row not in self._written]
        self._identify(unknown, self._map.disks, np.zeros(len(self._map.disks), dtype=np.bool_))
        found = {}
        for place, row in enumerate(urgencies | self._misplaced):
            if (group := self._get_group(row)) != NO_GROUP:
                disks = self._find_disks(row, group)
                if max(disks) >= 0 or place < len(running):
                    found[row] = disks
        pieces, targets = np.full((2, len(found)), -1)
        for place, step in enumerate(running):
            disks = found[step.row]
            is_replica = self._stripes is None and (step.old_disk in disks or -1 in disks)
            pieces[place] = disks.index(step.old_disk if step.old_disk in disks else -1) if is_replica else step.piece
            targets[place] = step.target_disk
        rows: Ints = np.array(list(found), dtype=np.int64)
        table = np.array(list(found.values()), dtype=np.int32).reshape(len(rows), self._map.disks.shape[1])
        is_due = np.isin(rows, list(may_repair))
        return Wanted(
            rows=rows,
            groups=np.array(list(map(self._get_group, found)), dtype=np.int64),
            disks=table,
            may_repair=is_due,
            may_move=np.isin(rows, list(self._misplaced)),
            urgencies=np.array([urgencies.get(row, 0) for row in found], dtype=np.int64),
            running_pieces=pieces,
            running_targets=targets,
        )

    def _get_urgency(self, chunk: int) -> int:
        if self._config.order == "priority":
            return self.chunks.count_losses_left(chunk) if self.chunks.table.knows(chunk) else 0
        return self.slots.running[chunk].queued_ns if chunk in self.slots.running else self.queue.waiting.get(chunk, 0)

    def _set_aside(self, chunk: int) -> None:
        del self._due[chunk]
        if not self._block_backfill(chunk):
            self.queue.push(chunk)

    def _take_chunk(self, chunk: int) -> bool:
        """Take a chunk that has become due for the next plan, and return whether its group can repair it."""
        if (row := self._get_row(chunk)) is None:
            return False
        if chunk in self.failures:
            if self._view.alive[list(self.failures.get_failed(chunk))].all():
                return False
            # The server that failed its copy has left the map.
            self.failures.forget(chunk)
        self._due[chunk] = None
        if chunk in self.queue.due_by_ns and self._awaits_repair(self._get_group(row)):
            self._grown_groups.add(self._get_group(row))
        elif not self._repair_steps[chunk]:
            self._plan_by(self._planned_ns + _PLAN_EVERY_NS if self._running_steps else 0)
        return True

    def _awaits_repair(self, group: int) -> bool:
        unfilled = self.list_unfilled()
        return group in unfilled.groups[unfilled.old_disks < 0]

    def _plan_by(self, time_ns: int) -> None:
        self._plan_ns = time_ns if self._plan_ns is None else min(self._plan_ns, time_ns)

    def _review_full_disks(self) -> None:
        """Try a full disk again if its server has gained space: heartbeats do not say on which disk."""
        for disk, least_bytes in list(self._full_disks.items()):
            free_bytes = self._count_free_bytes(self._server_of[disk])
            if free_bytes > least_bytes:
                del self._full_disks[disk]
                self.queue.review_blocked(is_forced=True)
                self._plan_by(self._planned_ns + _PLAN_EVERY_NS)
            elif not self._running_steps:
                self._full_disks[disk] = free_bytes

    def _has_room(self, disk: int, length_bytes: int) -> bool:
        return disk not in self._full_disks and self._count_free_bytes(self._server_of[disk]) >= length_bytes

    def _count_free_bytes(self, server: int) -> int:
        return int(self._view.capacity_bytes[server] - self._view.used_bytes[server])

    def take_records(self) -> list[GroupRecord]:
        """Return the records that were applied to the state since the last call. The caller logs them."""
        records = self._unlogged
        self._unlogged = []
        return records

    def _apply(self, record: GroupRecord) -> None:
        self._state.apply(record)
        self._unlogged.append(record)

    # Steps

    def _has_free_slots(self, step: Step) -> bool:
        """Return whether the clones without a group have left the slots of servers that a step needs."""
        if step.lane != _REPAIR:
            return True
        source = self._server_of[step.primary_disk]
        target = self._server_of[step.target_disk]
        is_free = source not in self.slots.busy_sources and not self.slots.find_busy_targets()[target]
        return is_free and len(self.slots.running) < self.limit

    def _start_step(self, number: int, now_ns: int, may_copy: Callable[[int], bool]) -> Clone | None:
        """Start a step if its chunk still needs it and allows it, and return its clone if it is a repair."""
        step = self._backfills.steps[number]
        chunk = self._get_chunk(step.row, step.piece)
        if self._step_groups.item(number) in self._grown_groups:
            self._plan_by(max(now_ns, self._planned_ns + _PLAN_EVERY_NS))
        clone = None
        move = None
        if step.lane != _REPAIR:
            move = self._create_move(chunk, step, now_ns) if self.chunks.table.knows(chunk) and may_copy(chunk) else None
            if move is None:
                self._plan_by(now_ns + self._retry_ns)
            else:
                self.due_moves.append(move)
        elif chunk in self._due:
            if self.queue.revalidate(chunk) and may_copy(chunk):
                clone = self._start_repair(chunk, step, now_ns)
            if clone is None:
                self._set_aside(chunk)
            else:
                del self._due[chunk]
        if clone is None and move is None:
            self._end_step(number, now_ns, has_copied=False)
        else:
            self._running_steps[chunk] = number
        return clone

    def _begin_turns(self, chunk: int, step: Step, now_ns: int) -> int:
        plan = self._backfills
        data_count = 1 if self._stripes is None else self._stripes.code.data_count
        objects = self._config.count_objects(self.chunks.get_length_bytes(chunk), data_count)
        return backfill.begin_turns(plan.backfills, plan.queues, self._map_changes, step, objects, now_ns)

    def _end_step(self, number: int, now_ns: int, *, has_copied: bool) -> None:
        plan = self._backfills
        step = plan.steps[number]
        chunk = self._get_chunk(step.row, step.piece)
        (self._repair_steps if step.lane == _REPAIR else self._move_steps)[chunk] -= 1
        self.balancing_count -= step.lane == _BALANCE
        if has_copied:
            self._note_copy(chunk, step)
            backfill.end_turns(plan.backfills, plan.queues, self._map_changes, step, now_ns)
        backfill.end_step(plan.backfills, plan.queues, step)

    def _note_copy(self, chunk: int, step: Step) -> None:
        """Remember the disk of a copy, and log it if a new master would take the copy to be on the row's first disk."""
        server = self._server_of[step.target_disk]
        self._copied_to[chunk, server] = step.target_disk
        is_elsewhere = any(
            self._server_of[disk] == server and disk != step.target_disk for disk in self._get_first_disks(step.row)
        )
        if is_elsewhere or (chunk, server) in self._state.groups.changed_disks:
            self._apply(DiskChanged(chunk=chunk, server=server, disk=step.target_disk))

    def _can_store(self, chunk: int, disk: int) -> bool:
        """Return whether the disk has room, and no piece of the chunk's row is being copied."""
        return not self._is_copied(chunk) and self._has_room(disk, self.chunks.get_length_bytes(chunk))

    def _is_copied(self, chunk: int) -> bool:
        members = self.chunks.list_members(chunk)
        return any(member in self.slots.running or self.targets.move_of(member) is not None for member in members)

    def _start_repair(self, chunk: int, step: Step, now_ns: int) -> Clone | None:
        policy = self.chunks.stripe_policy
        holders = self.chunks.list_holders(chunk)
        primary = self._server_of[step.primary_disk]
        target = self._server_of[step.target_disk]
        length_bytes = self.chunks.get_length_bytes(chunk)
        is_legal = policy.satisfied(self._view, (*holders, target)) or (
            policy.rule is not None and not self.targets.find_worse(chunk, holders)[target]
        )
        if not is_legal or primary not in holders or not self._can_store(chunk, step.target_disk):
            return None
        stripe = None
        ranges = None
        trees: tuple[Tree, ...] = ()
        if (stripes := self._stripes) is not None:
            stripe = stripes.place(step.row)
            reads = stripe.repair_reads(stripes.code, step.piece, stripe.missing, range(stripes.code.width))
            if not reads:
                return None
            ranges = stripe.to_ranges(stripes.code, reads)
            helpers = {piece: stripe.servers[piece] for piece in reads}
            trees = self._route(PieceRepair(length_bytes, helpers, target, self._view), step.primary_piece)
        return self._start(
            chunk,
            now_ns,
            source=primary,
            target=target,
            stripe=stripe,
            reads=ranges,
            trees=trees,
            wait_ns=self._begin_turns(chunk, step, now_ns),
            disk=step.target_disk - int(self._first_disk[target]),
        )

    def _route(self, repair: PieceRepair, primary: int) -> tuple[Tree, ...]:
        """Return the trees of a rebuild. By default the primary gathers the pieces, or else the first helper."""
        if not isinstance(self.plan, DirectRepair):
            return route_and_check(self.plan, repair)
        gatherer = primary if primary in repair.helpers else min(repair.helpers)
        return ({piece: TARGET if piece == gatherer else gatherer for piece in repair.helpers},)

    def _create_move(self, chunk: int, step: Step, now_ns: int) -> GroupMove | None:
        policy = self.chunks.stripe_policy
        copies = self.chunks.locations.list_servers(chunk)
        holders = self.chunks.list_holders(chunk)
        source = self._server_of[step.old_disk]
        target = self._server_of[step.target_disk]
        is_whole = len(holders) == (
            self.chunks.replicas if self._stripes is None else len(self._stripes.list_members(chunk))
        )
        # A repair goes first, unless the group has no disk for it.
        mapped = self._map.disks[self._get_group(step.row)]
        is_whole |= (mapped < 0).any() and len(holders) >= (mapped >= 0).sum()
        if not is_whole or source not in copies or not self._can_store(chunk, step.target_disk):
            return None
        if source == target:
            # The copy overwrites the replica, so that must not change meanwhile.
            is_legal = bool(self.chunks.table.sealed[chunk]) and chunk not in self.chunks.table.blocks
        else:
            is_legal = target not in (holders if policy.rule is None else copies) and keeps_rule(
                policy, self._view, holders, (*without(holders, source), target)
            )
        if not is_legal:
            return None
        primary = self._server_of[step.primary_disk]
        return GroupMove(
            move=Move(chunk, source, target, self.chunks.get_length_bytes(chunk)),
            reason="drain" if step.lane == _DRAIN else "balance",
            reader=primary if primary in copies else source,
            wait_ns=self._begin_turns(chunk, step, now_ns),
            disk=step.target_disk - int(self._first_disk[target]),
        )

    # Rows and their groups

    def _get_row(self, chunk: int) -> int | None:
        """Return the row of a chunk; None if the placement groups do not apply to it."""
        if not self.chunks.table.knows(chunk) or self.chunks.get_policy(chunk) is not self.chunks.stripe_policy:
            return None
        if self._stripes is None:
            return chunk
        return self._stripes.table.place_of(chunk)[0] if self.chunks.table.is_coded(chunk) else None

    def _get_chunk(self, row: int, piece: int) -> int:
        return row if self._stripes is None else self._stripes.table.list_members(row)[piece]

    def _list_pieces(self, row: int) -> list[tuple[int, int]]:
        """Return the chunk and the server of each known piece of a row, in its order."""
        if self._stripes is None:
            return [(row, server) for server in self.chunks.locations.list_servers(row)[: self.chunks.replicas]]
        members = [chunk for chunk in self._stripes.table.list_members(row) if chunk != NONE]
        return [(chunk, server) for chunk in members for server in self.chunks.locations.list_servers(chunk)[:1]]

    def _get_group(self, row: int) -> int:
        if row < len(self._dataset_groups):
            return int(self._dataset_groups[row])
        return self._written[row][0] if row in self._written else NO_GROUP

    def _identify(self, rows: list[int], disks: Servers, has_lost: Mask) -> None:
        """Choose a group for written rows among those whose ``disks`` are on all their servers.

        A row that lacks a piece gets one of the groups ``has_lost`` if it can, and another row does not.
        """
        servers = self._map.server_of[disks] if rows else disks
        groups_on: dict[int, Mask] = {}
        assigned = []
        for row, draw in zip(
            rows, hash_pairs(np.array(rows, dtype=np.int64), np.zeros(1, np.int64)).tolist(), strict=True
        ):
            pieces = self._list_pieces(row)
            if not pieces or self._get_row(pieces[0][0]) is None:
                continue
            for _, server in pieces:
                if server not in groups_on:
                    groups_on[server] = (servers == server).any(axis=1)
            groups = np.flatnonzero(np.logical_and.reduce([groups_on[server] for _, server in pieces]))
            alike = groups[has_lost[groups] == (len(pieces) < disks.shape[1])]
            if len(groups := alike if len(alike) else groups):
                group = int(groups[draw % len(groups)])
                assigned.append((row, group, tuple(disks[group].tolist())))
        if assigned:
            self._apply(GroupsAssigned(tuple(assigned)))

    def _get_first_disks(self, row: int) -> tuple[int, ...]:
        """Return the disks that the group of a row had when the row joined it."""
        if row in self._written:
            return self._written[row][1]
        return tuple(self._map.start_disks[self._get_group(row)].tolist())

    def _find_disks(self, row: int, group: int) -> list[int]:
        """Return the disk of each piece of a row, or -1. Replicas keep the positions that they have in their group."""
        first = self._get_first_disks(row)
        disks = [-1] * len(first)
        others = []
        for chunk, server in self._list_pieces(row):
            piece = -1 if self._stripes is None else self._stripes.table.place_of(chunk)[1]
            tried = (first[piece], *first, *self._map.disks[group].tolist())
            on_server = (disk for disk in tried if self._server_of[disk] == server and disk not in disks)
            disk = self._copied_to.get((chunk, server))
            disk = next(on_server, int(self._first_disk[server])) if disk is None else disk
            if piece >= 0 or disk in first:
                disks[piece if piece >= 0 else first.index(disk)] = disk
            else:
                others.append(disk)
        for disk in others:
            disks[disks.index(-1)] = disk
        return disks

    # The methods of PlacementGroups

    def note_failed_disks(self, server: int, disks: tuple[int, ...]) -> None:
        """Record which disks a server reports as failed."""
        if self._failed_disks.get(server, ()) != disks:
            self._failed_disks[server] = disks
            self._mapped_for = None

    def note_full_disk(self, chunk: int, server: int, disk: int) -> None:
        """See :meth:`.PlacementGroups.note_full_disk`."""
        self.failures.forget(chunk)
        self._full_disks[int(self._first_disk[server]) + disk] = self._count_free_bytes(server)

    def find_block(self, chunk: int, *, leaving: int | None = None) -> Block:
        """See :meth:`.PlacementGroups.find_block`."""
        return self._locate_block(chunk, leaving)[0]

    def _locate_block(self, chunk: int, leaving: int | None = None) -> tuple[Block, int]:
        """Return the block, and the disk that has no room or -1."""
        if (row := self._get_row(chunk)) is None or (group := self._get_group(row)) == NO_GROUP:
            return Block.NONE, -1
        disks = self._find_disks(row, group)
        piece = None if self._stripes is None else self._stripes.table.place_of(chunk)[1]
        if leaving is not None:
            servers = [self._server_of[disk] for disk in disks]
            if leaving not in servers:
                return Block.NONE, -1
            disks[servers.index(leaving) if piece is None else piece] = -1
        if not self._may_block(group, length_bytes := self.chunks.get_length_bytes(chunk)):
            return Block.NONE, -1
        free_bytes = (self._view.capacity_bytes - self._view.used_bytes)[self._map.server_of[:-1]]
        free_bytes[list(self._full_disks)] = -1
        blocks = find_blocks(
            self._map,
            np.array([group]),
            np.array([disks], dtype=np.int32),
            sizes=np.array([length_bytes]),
            free_bytes=free_bytes,
            piece=piece,
        )
        return Block(blocks.reasons.item()), blocks.full_disks.item()

    def _may_block(self, group: int, length_bytes: int) -> bool:
        return any(disk < 0 or not self._has_room(disk, length_bytes) for disk in self._map.disks[group].tolist())

    def count_blocked(self, chunk: int) -> int:
        """See :meth:`.PlacementGroups.count_blocked`."""
        missing = filter(self.chunks.is_repairable, self.chunks.list_members(chunk))
        blocks = [block for block in map(self.find_block, missing) if block is not Block.NONE]
        if self._stripes is not None or not blocks:
            return len(blocks)
        return self.chunks.count_missing(chunk)

    def report_blocks(self) -> BlockedGroups:
        """See :meth:`.PlacementGroups.report_blocks`."""
        rows = {chunk: row for chunk in self.queue.blocked.chunks if (row := self._get_row(chunk)) is not None}
        groups = np.array(list(map(self._get_group, rows.values())), dtype=np.int64)
        reasons, full_disks = np.array(list(map(self._locate_block, rows)), dtype=np.int64).reshape(-1, 2).T
        return BlockedGroups(groups, Blocks(reasons, full_disks), self.chunks.stripe_policy.rule)

    def list_unfilled(self) -> Unfilled:
        """See :meth:`.PlacementGroups.list_unfilled`."""
        numbers = backfill.find_waiting_steps(self._backfills.backfills)
        steps = self._backfills.steps
        return Unfilled(self._step_groups[numbers], steps["target_disk"][numbers], steps["old_disk"][numbers])

    def order_replicas(self, chunk: int, servers: tuple[int, ...]) -> tuple[int, ...] | None:
        """See :meth:`.PlacementGroups.order_replicas`."""
        if self._stripes is not None or self._get_row(chunk) is None or (group := self._get_group(chunk)) == NO_GROUP:
            return None
        disks = self._find_disks(chunk, group)
        ranks = self._map.rank_pieces(np.array([group]), np.array([disks], dtype=np.int32))[0].tolist()
        ranked = [self._server_of[disk] for _, disk in sorted(zip(ranks, disks, strict=True)) if disk >= 0]
        # A surplus replica has no position.
        return tuple(dict.fromkeys((*ranked, *servers)))

    def find_primary_piece(self, stripe: int) -> int:
        """See :meth:`.PlacementGroups.find_primary_piece`."""
        if (group := self._get_group(stripe)) == NO_GROUP:
            return 0
        disks = np.array([self._find_disks(stripe, group)], dtype=np.int32)
        return int(self._map.find_primaries(np.array([group]), disks)[0])

    def note_written(self, chunk: int, group: WriteGroup) -> None:
        """Log the group of a new row. What it lacks is due when its server is out, or now if that is alive."""
        if (row := self._get_row(chunk)) is None:
            return
        self._apply(GroupsAssigned(((row, group.number, group.disks),), are_misplaced=group.is_misplaced))
        if group.is_misplaced:
            self._grown_groups.add(group.number)
            self._move_steps.update(self.chunks.list_members(chunk))
            if group.number not in self.list_unfilled().groups:
                self._plan_by(self._planned_ns + _PLAN_EVERY_NS)
        if group.out_ns is not None:
            are_alive = all(self._view.alive[self._server_of[disk]] for disk in group.disks if disk >= 0)
            for member in filter(self.chunks.is_repairable, self.chunks.list_members(chunk)):
                self.queue.due_by_ns[member] = 0 if are_alive else group.out_ns

    def note_returned(self, server: int, stale: Iterable[int], now_ns: int) -> None:
        """End the delay of the chunks that belong on a working disk of the server, and are stale or missing there."""
        queue = self.queue
        chunks = [chunk for chunk in queue.waiting | queue.due_by_ns if self._is_lacking(chunk, server)]
        chunks += [chunk for chunk in stale if chunk in queue.waiting]
        queue.due_by_ns.update(dict.fromkeys(chunks, now_ns))
        self.add([chunk for chunk in chunks if chunk in queue.waiting], now_ns)

    def _is_lacking(self, chunk: int, server: int) -> bool:
        row = self._get_row(chunk)
        if row is None or self._get_group(row) == NO_GROUP:
            return False
        disks = [
            disk - self._first_disk[server] for disk in self._get_first_disks(row) if self._server_of[disk] == server
        ]
        working_count = sum(disk not in self._failed_disks.get(server, ()) for disk in disks)
        return working_count > self.chunks.list_holders(chunk).count(server)

    def find_stand_in(self, chunk: int, server: int, *, is_settled: bool) -> int | None:
        """Return the holder from which a backfill would move the chunk to ``server``, if there is one.

        Until the master ``is_settled``, it does not know which servers are absent, and takes none to be.
        """
        if is_settled and self._remap():
            self._plan_by(0)
        table = self.chunks.table
        row = self._get_row(chunk)
        if row is None or (group := self._get_group(row)) == NO_GROUP:
            return None
        if not table.sealed[chunk] or chunk in table.blocks or self._is_copied(chunk):
            return None
        wanted = self._map.server_of[(self._map.disks if is_settled else self._map.home_disks)[group]].tolist()
        holders = self.chunks.list_holders(chunk)
        if holders.count(server) >= wanted.count(server):
            return None
        for holder in self.chunks.locations.list_servers(chunk):
            may_leave = self._stripes is not None or holder not in wanted
            if may_leave and keeps_rule(
                self.chunks.stripe_policy, self._view, holders, (*without(holders, holder), server)
            ):
                return holder
        return None

    # What the master and the metrics read

    @property
    def has_queued(self) -> bool:
        """Always true: any change of the servers may remap groups."""
        return True

    @property
    def awaited_slots(self) -> int:
        """The slots for which the backfills of repairs and moves wait; see :func:`.backfill.find_awaited_slots`."""
        return backfill.find_awaited_slots(self._backfills.queues)

    @property
    def waits_for(self) -> int:
        """See :attr:`.RepairScheduler.waits_for`."""
        awaited = self.awaited_slots
        return awaited if self.slots.running and awaited != repair_limits.NONE else super().waits_for

    @property
    def next_due_ns(self) -> int | None:
        """Next time at which a delayed repair or a new plan is due, or None."""
        return min((time_ns for time_ns in (super().next_due_ns, self._plan_ns) if time_ns is not None), default=None)

    def will_move(self, chunk: int) -> bool:
        """Return whether a backfill is yet to move a replica of the chunk."""
        return self._move_steps[chunk] > 0

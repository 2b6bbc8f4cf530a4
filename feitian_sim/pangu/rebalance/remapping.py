"""Moves what the function of a policy that ``computes`` its locations moves when servers join. Both models use it.

The pieces of a chunk or stripe move one after the other, in an order that keeps the placement rule at each step. Pieces
of a stripe that could only trade their servers with each other stay. A chunk that is not where the function put it, as
after a repair, moves as many pieces as the function does. A move to a server that is down waits for its return.
Policies that backfill have their own mechanism.
"""

from collections import deque
from collections.abc import Sequence
from copy import deepcopy
from dataclasses import dataclass, field

import numpy as np

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.computed import compute_locations, list_changes, subtract
from feitian_sim.pangu.placement.mixing import hash_pairs
from feitian_sim.pangu.placement.policy import Ints, Mask, PlacementImpossible, PlacementPolicy
from feitian_sim.pangu.rebalance.rebalancer import Move, Situation, keeps_rule
from feitian_sim.pangu.redundancy import Redundancy


@dataclass(slots=True)
class _Remapped:
    """A chunk or stripe with pieces to move, from any of ``sources`` to each of ``targets``."""

    chunk: int
    sources: list[int] = field(default_factory=list)
    targets: list[int] = field(default_factory=list)
    #: The next move, and the sorted servers for which it was chosen.
    source: int = -1
    target: int = -1
    holders: list[int] = field(default_factory=list)


class _Function:
    """The locations that a policy computes for one redundancy scheme, before and after the last join."""

    def __init__(self, policy: PlacementPolicy, scheme: Redundancy) -> None:
        self.scheme = scheme
        self._policy = policy
        # An add command may change the policy's state before the servers join.
        self._earlier = deepcopy(policy)
        self._before = self._after = np.zeros((0, scheme.width), dtype=np.int32)
        # The placement groups by their sorted servers before the join; empty without groups.
        self._groups: dict[tuple[int, ...], list[int]] = {}
        self._hashes = np.zeros(0, dtype=np.uint64)

    def evaluate(self, before: ClusterView, after: ClusterView, count: int) -> None:
        """Compute the locations of ``count`` chunks or stripes. Nothing moves if either cluster is too small."""
        try:
            self._before = compute_locations(self._earlier, before, self.scheme.width, count)
            self._after = compute_locations(self._policy, after, self.scheme.width, count)
        except PlacementImpossible:
            self._before = self._after = np.full((count, self.scheme.width), -1, dtype=np.int32)
        self._earlier = deepcopy(self._policy)
        self._groups = {}
        if self._policy.disk_groups(after) is not None:
            self._hashes = hash_pairs(np.arange(count), np.array([0]))
            for group, servers in enumerate(np.sort(self._before).tolist()):
                self._groups.setdefault(tuple(servers), []).append(group)

    def list_moves(self, number: int, holders: Sequence[int]) -> tuple[list[int], list[int]]:
        """Return the possible sources and the targets for the chunk or stripe ``number``, which is on ``holders``."""
        if self._groups:
            groups = self._groups.get(tuple(sorted(holders))) or range(len(self._before))
            number = groups[self._hashes.item(number) % len(groups)]
        before = self._before[number].tolist()
        after = self._after[number].tolist()
        if before == after or -1 in before or -1 in after:
            return [], []
        sources, targets = list_changes(before, after, is_code=self.scheme.is_code)
        return [server for server in sources if server in holders] + subtract(holders, before), targets


class Remapping:
    """The pieces that have yet to move to their computed locations.

    ``policies``: the prepared policy of each scheme. With two, a chunk is coded if it has other ``members``. ``absent``:
    the servers that join later.
    """

    def __init__(self, policies: Sequence[tuple[PlacementPolicy, Redundancy]], absent: Mask) -> None:
        self._functions = [_Function(policy, scheme) for policy, scheme in policies]
        self._absent = absent.copy()
        self._remapped: dict[int, _Remapped] = {}
        # By the target of the next move; and those that the next plan examines again.
        self._queues: dict[int, deque[_Remapped]] = {}
        self._taken: list[_Remapped] = []

    @classmethod
    def create(cls, policies: Sequence[tuple[PlacementPolicy, Redundancy]], view: ClusterView) -> Remapping | None:
        """Return the remapping for a run that starts with ``view``; None if the run needs none."""
        policy = policies[0][0]
        is_needed = policy.computes and not policy.backfills and view.joins_later.any()
        return cls(policies, view.joins_later) if is_needed else None

    def plan(self, situation: Situation, budget_bytes: Ints) -> list[Move]:
        """Return the next moves: to each server about its ``budget_bytes``. Those that are not made are planned again."""
        view = situation.view
        moving = {situation.members(move.chunk)[0] for move in situation.moves}
        taken = self._taken
        for target in [server for server in self._queues if not (view.alive[server] and view.accepting[server])]:
            taken += self._queues.pop(target)
        self._taken = [remapped for remapped in taken if remapped.chunk in moving]
        for remapped in reversed(taken):
            if remapped.chunk not in moving:
                self._enqueue(situation, remapped)
        if (joined := self._absent & view.alive & view.accepting).any():
            self._absent &= ~joined
            self._remap(situation, joined)
        moves = []
        room_bytes = view.measure_copy_room()
        for target, queue in self._queues.items():
            left_bytes = min(int(room_bytes[target]), int(budget_bytes[target]))
            while queue and left_bytes > 0:
                self._taken.append(remapped := queue.popleft())
                if remapped.chunk in moving or (move := _find_move(situation, remapped)) is None:
                    continue
                if move.size_bytes <= room_bytes[target]:
                    moves.append(move)
                room_bytes[target] -= move.size_bytes
                left_bytes -= move.size_bytes
        return moves

    def _remap(self, situation: Situation, joined: Mask) -> None:
        after = situation.view.copy()
        after.alive &= after.accepting
        after.joins_later[:] = self._absent
        before = after.copy()
        before.alive &= ~joined
        before.joins_later |= joined
        # By function: each chunk, or first chunk of a stripe, with the number under which it was placed.
        numbers: dict[_Function, dict[int, int]] = {function: {} for function in self._functions}
        for chunk in np.flatnonzero(situation.lengths).tolist():
            members = situation.members(chunk)
            if len(members) == 1:
                numbers[self._functions[0]][chunk] = chunk
            elif members[0] == chunk:
                numbers[self._functions[-1]][chunk] = chunk // self._functions[-1].scheme.data_count
        for function, chunks in numbers.items():
            function.evaluate(before, after, max(chunks.values(), default=-1) + 1)
            for chunk, number in reversed(chunks.items()):
                self._add(situation, function, chunk, number)

    def _add(self, situation: Situation, function: _Function, chunk: int, number: int) -> None:
        holders: Sequence[int] = situation.holders(chunk)
        if (earlier := self._remapped.get(chunk)) is None:
            sources, targets = function.list_moves(number, holders)
            if targets:
                self._remapped[chunk] = _Remapped(chunk, sources, targets, holders=sorted(holders))
                self._enqueue(situation, self._remapped[chunk])
            return
        # The moves of an earlier join have not ended. A piece that would move twice goes straight to its last place.
        sources, targets = function.list_moves(number, subtract(holders, earlier.sources) + earlier.targets)
        earlier.sources += subtract(sources, earlier.targets)
        earlier.targets = subtract(earlier.targets, sources) + targets

    def _enqueue(self, situation: Situation, remapped: _Remapped) -> None:
        """Record the last move if it was made, and queue the next; forget the chunk if it has none."""
        holders = sorted(situation.holders(remapped.chunk))
        arrived = subtract(holders, remapped.holders)
        # A repaired piece stands in for a lost source.
        remapped.sources += subtract(arrived, [remapped.target])
        if remapped.target in arrived:
            remapped.sources = subtract(remapped.sources, [remapped.source])
            if remapped.target in remapped.targets:
                remapped.targets.remove(remapped.target)
            else:
                # A later join has given the piece another place while it was being copied.
                remapped.sources.append(remapped.target)
        remapped.holders = holders
        if _choose_move(situation, remapped):
            self._queues.setdefault(remapped.target, deque()).appendleft(remapped)
        elif remapped.targets and (situation.degraded or not situation.view.alive[remapped.targets].all()):
            self._taken.append(remapped)
        else:
            del self._remapped[remapped.chunk]


def _choose_move(situation: Situation, remapped: _Remapped) -> bool:
    """Set the next move of ``remapped`` to one that keeps the placement rule, and return whether there is one."""
    view = situation.view
    holders = remapped.holders
    policy = situation.policy_of(remapped.chunk) if situation.policy_of else situation.policy
    shares_servers = policy.rule is not None and policy.rule.machine > 1
    # A server that also takes another piece gives its own first.
    for source in sorted(remapped.sources, key=lambda server: server not in remapped.targets):
        if source not in holders:
            continue
        rest = subtract(holders, [source])
        for target in remapped.targets:
            has_slot = holders.count(target) < (view.disks[target] if shares_servers else 1)
            is_open = target != source and has_slot and view.alive[target] and view.accepting[target]
            if is_open and keeps_rule(policy, view, holders, [*rest, target]):
                remapped.source = source
                remapped.target = target
                return True
    return False


def _find_move(situation: Situation, remapped: _Remapped) -> Move | None:
    """Return the next move of ``remapped``; None if its servers have changed, or if it cannot be moved now."""
    if sorted(situation.holders(remapped.chunk)) != remapped.holders:
        return None
    movable = situation.chunks_on(remapped.source)
    for chunk in situation.members(remapped.chunk):
        if chunk in movable:
            return Move(chunk, remapped.source, remapped.target, int(situation.lengths[chunk]))
    return None

"""The server on which a clone is stored. A restored chunk obeys the same placement rules as a new one.

1. Take the servers that accept copies and have room, without those that hold the chunk.
2. Under a spread rule, take the legal servers, and count the repairs and moves of the stripe that are in progress. If no
   server is legal, take those that give the most even spread (:mod:`..legal_targets`, :mod:`..migration.misplaced`).
3. Leave out suspected servers, and those that have failed this chunk, as long as there are others.
4. Let the planner, or else the placement policy, choose among the rest that have a free slot. A repair waits for a busy
   legal target rather than take an illegal one.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.master.legal_targets import (
    choose_free_target,
    choose_least_busy,
    find_best_targets,
    restrict_to_racks,
    stays_in_rack,
    without,
)
from feitian_sim.pangu.master.repair.chunks import ChunkView
from feitian_sim.pangu.master.repair.failures import FailureHistory
from feitian_sim.pangu.master.repair.planner import RepairPlanner, require_among
from feitian_sim.pangu.master.repair.slots import RepairSlots
from feitian_sim.pangu.placement.policy import Mask, PlacementImpossible, explain_full, list_possible_targets
from feitian_sim.pangu.rebalance import Move


class TargetChooser:
    """Chooses the targets of repairs among the servers with a free slot."""

    def __init__(
        self,
        *,
        config: RepairConfig,
        chunks: ChunkView,
        planner: RepairPlanner,
        slots: RepairSlots,
        failures: FailureHistory,
        stream: Stream,
    ) -> None:
        self._config = config
        self._chunks = chunks
        self._planner = planner
        self._view = planner.view
        self._slots = slots
        self._failures = failures
        self._stream = stream
        self._asks_planner = planner.is_overridden("choose_target")
        #: Returns the move of a chunk that is in progress.
        self.move_of: Callable[[int], Move | None] = lambda _: None
        # By chunk that waits for a busy target: its holders, and the free servers that did not suit it.
        self._declined: dict[int, tuple[tuple[int, ...], Mask]] = {}

    def choose(self, chunk: int, holders: tuple[int, ...], sources: Sequence[int]) -> int | None:
        """Return the target for one more copy beside ``holders``, of which ``sources`` have a free slot.

        Returns None if the chunk waits for a busy server, and raises PlacementImpossible if there is none to wait for.
        """
        length_bytes = self._chunks.get_length_bytes(chunk)
        busy = self._slots.find_busy_targets()
        usable = self._view.find_copy_targets((), length_bytes)
        free = usable & ~busy
        if chunk in self._declined and busy.any():
            earlier_holders, declined = self._declined[chunk]
            if earlier_holders == holders and not (free & ~declined).any():
                return None
        self._declined.pop(chunk, None)
        allowed = usable & ~self.find_worse(chunk, holders)
        suspects = list(self._failures.suspects)
        if allowed[suspects].any():
            trusted = allowed.copy()
            trusted[suspects] = False
            if trusted.any():
                with suppress(PlacementImpossible):
                    return self._choose_allowed(chunk, holders, sources, trusted, free)
        return self._choose_allowed(chunk, holders, sources, allowed, free)

    def _choose_allowed(
        self, chunk: int, holders: tuple[int, ...], sources: Sequence[int], allowed: Mask, free: Mask
    ) -> int | None:
        """Choose among the ``allowed`` servers, and prefer those that have not failed this chunk."""
        policy = self._chunks.get_policy(chunk)
        if chunk in self._failures:
            untried = allowed.copy()
            untried[list(self._failures.get_failed(chunk))] = False
            # One failure may be the fault of the source, and does not cost a server its place in a copyset.
            reliable = allowed.copy()
            reliable[self._failures.list_abandoned_targets(chunk)] = False
            if not np.array_equal(members := policy.restrict_targets(self._view, holders, reliable), reliable):
                untried = members
            try:
                return self._choose_among(chunk, holders, untried, untried & free)
            except PlacementImpossible:
                self._failures.stop_avoiding(chunk)
            is_near = False
        else:
            is_near = stays_in_rack(self._config, policy, holders)
        allowed = policy.restrict_targets(self._view, holders, allowed)
        if is_near:
            near = restrict_to_racks(policy, self._view, holders, sources, allowed)
            return self._choose_among(chunk, holders, allowed, near & free)
        target = self._choose_among(chunk, holders, allowed, allowed & free)
        if target is None:
            self._declined[chunk] = holders, free
        return target

    def _choose_among(self, chunk: int, holders: tuple[int, ...], allowed: Mask, free: Mask) -> int | None:
        policy = self._chunks.get_policy(chunk)
        if self._asks_planner:
            servers = np.flatnonzero(free).tolist()
            legal = [server for server in servers if policy.satisfied(self._view, (*holders, server))]
            if legal and (target := self._planner.choose_target(chunk, legal)) is not None:
                return require_among(self._planner, "choose_target", target, legal)
        propose = partial(
            choose_free_target,
            policy,
            self._view,
            self._stream,
            holders=holders,
            size_bytes=self._chunks.get_length_bytes(chunk),
            allowed=allowed,
            free=free,
        )
        if self._chunks.get_stripes(chunk) is None:
            return propose()
        return choose_least_busy(propose, self._view, self._slots.max_clones)

    def find_worse(self, chunk: int, holders: tuple[int, ...]) -> Mask:
        """Return a mask of the holders or, under a spread rule, of the servers that are worse than the best ones."""
        view = self._view
        rule = self._chunks.get_policy(chunk).rule
        if rule is None:
            return np.bincount(holders, minlength=view.count) > 0
        length_bytes = self._chunks.get_length_bytes(chunk)
        best = find_best_targets(rule, view, holders, length_bytes, self._failures.list_abandoned_targets(chunk))
        if not best.any():
            best = find_best_targets(rule, view, holders, length_bytes)
        for move in map(self.move_of, self._chunks.list_members(chunk)):
            if move is not None and move.source in holders:
                # If no server suits both outcomes of the move, the repair goes first and the move is rejected.
                both = best & rule.allowed(view, (*without(holders, move.source), move.target))
                best = both if both.any() else best
        return ~best

    def exists(self, chunk: int, holders: tuple[int, ...]) -> bool:
        """Return whether any server, even a busy one, can store one more copy beside ``holders``."""
        length_bytes = self._chunks.get_length_bytes(chunk)
        rule = self._chunks.get_policy(chunk).rule
        if rule is None:
            return bool(self._view.find_copy_targets(holders, length_bytes).any())
        return bool(find_best_targets(rule, self._view, holders, length_bytes).any())

    def lacks_space(self, chunk: int) -> bool:
        """Return whether all possible targets of a chunk are full."""
        if not self._chunks.table.knows(chunk):
            return False
        targets = list_possible_targets(self._chunks.get_policy(chunk), self._view, self._chunks.list_holders(chunk))
        return bool(explain_full(self._view, targets, self._chunks.get_length_bytes(chunk)))

    def note_servers(self) -> None:
        """Call this when a server has died or returned, which changes what is worth waiting for."""
        self._declined.clear()

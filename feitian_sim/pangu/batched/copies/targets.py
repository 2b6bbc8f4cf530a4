"""Connects the placement policy with the copy loop.

The policy plans a target for each chunk or stripe of a batch, as if no server were busy. The loop makes the final choice
when a copy starts (:mod:`.sampling`). A user's policy is called for each copy, which is a hundred times slower.
"""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial

import numpy as np

from feitian_sim.kernel import Stream
from feitian_sim.pangu.batched.arrays import Ints, Mask
from feitian_sim.pangu.batched.copies.sampling import TARGETS_BUSY
from feitian_sim.pangu.batched.copies.state import REPAIR, Copies
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.master.legal_targets import (
    choose_free_target,
    choose_least_busy,
    find_best_targets,
    restrict_to_racks,
    stays_in_rack,
)
from feitian_sim.pangu.placement.bulk import mask_not_taken
from feitian_sim.pangu.placement.by_rule import repair_by_rule
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import (
    PlacementImpossible,
    PlacementPolicy,
    Sampling,
    find_repair_choice,
    is_vectorised,
    list_possible_targets,
    obeying,
    place_checked,
)
from feitian_sim.pangu.placement.spread import SpreadRule


def can_take(view: ClusterView, rule: SpreadRule | None, servers: Ints, holders: Ints) -> Mask:
    """Return a mask of the ``servers`` that may hold one more piece beside their row of ``holders``."""
    if rule is None or rule.machine == 1:
        return mask_not_taken(servers, holders)
    fits: Mask = (holders == servers[:, np.newaxis]).sum(axis=1) < view.disks[servers]
    return fits


class Targets:
    """Chooses target servers for repairs and moves from ``view``, which the caller keeps up to date."""

    def __init__(self, config: RepairConfig, view: ClusterView, policy: PlacementPolicy, stream: Stream) -> None:
        self._config = config
        self._view = view
        self._policy = policy
        self._stream = stream
        self._shares_servers = policy.rule is not None and policy.rule.machine > 1
        #: Servers that do not answer, and that the master has not declared dead.
        self.silent = np.zeros(view.count, dtype=np.bool_)
        # What each server had when it fell silent.
        self._reported_bytes = view.capacity_bytes.copy()
        self._reported_disks = view.disks.copy()

    def set_silent(self, server: int, is_silent: bool) -> None:
        """Record whether a server is silent. Call this before the view shows the loss of its disks."""
        self.silent[server] = is_silent
        self._reported_bytes[server] = self._view.capacity_bytes[server]
        self._reported_disks[server] = self._view.disks[server]

    @contextmanager
    def assume_alive(self, *, silent: bool) -> Iterator[None]:
        """Let the view show the ``silent`` servers meanwhile as the master knows them: alive, and with their disks."""
        view = self._view
        servers = np.flatnonzero(self.silent & silent)
        capacity_bytes = view.capacity_bytes[servers]
        disks = view.disks[servers]
        view.alive[servers] = True
        view.capacity_bytes[servers] = self._reported_bytes[servers]
        view.disks[servers] = self._reported_disks[servers]
        try:
            yield
        finally:
            view.alive[servers] = False
            view.capacity_bytes[servers] = capacity_bytes
            view.disks[servers] = disks

    def plan(self, holders: Ints, sizes: Ints) -> Ints:
        """Return the policy's target for each chunk or stripe of ``sizes`` bytes on ``holders``: int64[n], or -1."""
        view = self._view
        policy = self._policy
        free = view.candidates((), int(sizes.min()))
        targets = np.full(len(holders), -1)
        if not len(free):
            return targets
        if not self._shares_servers and len(free) == holders.shape[1] + 1 and np.isin(holders, free).all():
            # Without a spare server each group has one possible target, which random proposals are slow to find.
            only: Ints = free.sum() - holders.sum(axis=1)
            if obeying(policy, view, np.column_stack([holders, only])).all():
                return only
        if holders.shape[1] and is_vectorised(policy, "repair_many", "place", "next_server"):
            targets = policy.repair_many(view, free, holders, self._stream)
        rows = np.flatnonzero(targets < 0)
        if not self._shares_servers and len(free) <= holders.shape[1]:
            # The policy is not called for groups that are on every free server already.
            rows = rows[np.isin(holders[rows], free).sum(axis=1) < len(free)]
        if len(rows) and (choice := find_repair_choice(policy)).is_plain and holders.shape[1]:
            # Few servers are legal, or none, as after the loss of one of three racks.
            targets[rows] = repair_by_rule(
                choice.rule, choice.sampling or Sampling(), view, free, holders[rows], self._stream
            )
            return targets
        for row in rows.tolist():
            with suppress(PlacementImpossible):
                existing = holders[row].tolist()
                (targets[row],) = place_checked(
                    policy, view, 1, self._stream, existing=existing, size_bytes=int(sizes[row])
                )
        return targets

    def publish(self, copies: Copies, reserved_bytes: Ints) -> None:
        """Describe the policy and the servers to the loop. ``reserved_bytes``: what each server is receiving."""
        view = self._view
        choice = find_repair_choice(self._policy)
        sampling = choice.sampling or Sampling(choices=0)
        rule = copies.target_rule
        rule.zone_limit = choice.rule.zone or 0
        rule.power_domain_limit = choice.rule.power_domain or 0
        rule.rack_limit = choice.rule.rack or 0
        rule.machine_limit = choice.rule.machine
        rule.is_even = choice.rule.even
        rule.needs_two_racks = choice.needs_two_racks
        rule.choices = sampling.choices
        rule.preference = sampling.preference
        rule.tolerance = sampling.tolerance
        rule.pairs = sampling.pairs
        rule.prefers_planned = choice.prefers_planned
        rule.waits_for_planned = choice.waits_for_planned
        rule.window = choice.window
        servers = copies.servers
        if choice.pools is not None:
            servers["pool"] = choice.pools
        if choice.positions is not None:
            servers["position"] = choice.positions
            rule.ring_length = int(choice.positions.max()) + 1
        with self.assume_alive(silent=True):
            servers["is_open"] = view.alive & view.accepting & (view.capacity_bytes > 0)
            servers["is_silent"] = self.silent
            servers["capacity_bytes"] = view.capacity_bytes
            servers["used_bytes"] = view.used_bytes + reserved_bytes
            servers["disks"] = view.disks

    def ask_policy(self, copies: Copies, lane: int) -> int:
        """Return the policy's target for ``copies.search`` among the servers with a free slot, or ``TARGETS_BUSY``."""
        view = self._view
        policy = self._policy
        search = copies.search
        holders = copies.holders[: search.holder_count].tolist()
        has_slot = (copies.incoming[lane] < copies.server_slots[lane]) | copies.lanes["senders_only"][lane]
        if lane != REPAIR:
            has_slot &= view.clones_in + view.clones_out == 0
        with self.assume_alive(silent=search.is_first_repair):
            if policy.rule is None:
                allowed = view.usable(holders, search.size_bytes)
            else:
                allowed = find_best_targets(policy.rule, view, holders, search.size_bytes)
            allowed = policy.restrict_targets(view, holders, allowed)
            near = allowed
            if search.is_first_repair and stays_in_rack(self._config, policy, holders):
                sources = [server for server in holders if view.clones_out[server] < copies.server_slots[REPAIR, server]]
                near = restrict_to_racks(policy, view, holders, sources, allowed)
            propose = partial(
                choose_free_target,
                policy,
                view,
                self._stream,
                holders=holders,
                size_bytes=search.size_bytes,
                allowed=allowed,
                free=near & has_slot,
            )
            try:
                target = choose_least_busy(propose, view, copies.server_slots[lane]) if search.is_rebuild else propose()
            except PlacementImpossible:
                # The servers have filled up since the plan. If the planned one is full, it returns the copy.
                return search.planned
        return TARGETS_BUSY if target is None else target

    def exists(self, accepting: Mask, holders: list[int], leaving: int = -1) -> bool:
        """Return whether one of the ``accepting`` servers would be a target if it had room."""
        view = self._view.copy()
        view.accepting[:] = accepting
        return bool(len(list_possible_targets(self._policy, view, holders, leaving)))

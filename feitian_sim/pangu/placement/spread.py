"""Decides which spread rule is in effect, and makes a placement policy keep it.

The rule says which servers are legal, and the policy chooses among them (:meth:`PlacementPolicy.chooser`).
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, ClassVar

import numpy as np
from pydantic import PrivateAttr

from feitian_sim.kernel import ScenarioError, Stream
from feitian_sim.pangu.placement.bulk import fill_in_blocks, group_equal_rows
from feitian_sim.pangu.placement.by_rule import place_by_rule, repair_by_rule
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.crush import CrushPlacement
from feitian_sim.pangu.placement.fixed_groups import FixedGroupsPlacement
from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement
from feitian_sim.pangu.placement.policy import (
    Ints,
    Mask,
    PlacementImpossible,
    PlacementPolicy,
    RepairChoice,
    Sampling,
    Servers,
    find_repair_choice,
    is_vectorised,
)
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.placement.wrapper import PlacementWrapper
from feitian_sim.pangu.redundancy import Redundancy, Replication

if TYPE_CHECKING:
    from feitian_sim.pangu.config.cell import PanguConfig

__all__ = [
    "SpreadRule",
    "build_home_policies",
    "build_home_rules",
    "choose_spread_rule",
    "constrain_policy",
    "with_spread",
]


def with_spread(policy: PlacementPolicy, config: PanguConfig, view: ClusterView, scheme: Redundancy) -> PlacementPolicy:
    """Return ``policy`` under the rule in effect for ``scheme`` (:func:`choose_spread_rule`), or itself if there is none.

    Call it before ``prepare``. Raises :class:`ScenarioError` if the policy cannot keep the rule.
    """
    rule = choose_spread_rule(policy, config, view, scheme) if policy.rule is None else None
    policy = policy.for_stripes() if scheme.is_code else policy
    if config.listed_groups is not None and scheme.is_code == config.scheme.is_code:
        policy = policy.with_listed_groups(config.listed_groups)
    if (
        config.imported_pools is not None
        and scheme.is_code == config.scheme.is_code
        and isinstance(policy, CrushPlacement)
    ):
        policy = policy.with_imported_pools(config.imported_pools)
    return policy if rule is None else constrain_policy(policy, rule, is_code=scheme.is_code)


def constrain_policy(policy: PlacementPolicy, rule: SpreadRule, *, is_code: bool = False) -> PlacementPolicy:
    """Return a copy of ``policy`` that keeps ``rule``. Raises :class:`ScenarioError` if its design cannot."""
    if policy.keeps_no_rule:
        raise ScenarioError(f"the placement policy cannot keep the spread rule {rule}: {policy.keeps_no_rule}")
    constrained = (_ComputedUnderRule if policy.computes else _UnderRule)()
    constrained._inner, constrained._rule, constrained._is_code = policy.given(rule), rule, is_code
    return constrained


def choose_spread_rule(
    policy: PlacementPolicy, config: PanguConfig, view: ClusterView, scheme: Redundancy
) -> SpreadRule | None:
    """Return the rule for ``scheme`` on the servers of the start, dead or alive; None if the policy keeps its own.

    A stated rule (``pangu.spread``) is for ``config.scheme``. In a coded cell, the replicas of new data get its limits in
    proportion, rounded up. Without one, a policy with ``spreads_over`` gets the most even rule if there are zones or too
    few racks, and any policy does if there are fewer machines than the pieces of a stripe.
    """
    width = scheme.width
    view = _exclude_later_servers(view, scheme)
    if config.spread is not None:
        stated = SpreadRule(**config.spread.model_dump(exclude={"machine"}))
        if scheme.is_code:
            stated = SpreadRule(**config.spread.model_dump())
            if policy.evens_racks(width, is_code=True):
                return replace(stated, rack=stated.rack or width, even=True)
            return stated
        if config.code is None:
            return stated
        scaled = {level: -(-limit * width // config.code.width) for level, limit in stated.limits.items()}
        return SpreadRule(even=True).tightened(view, width, scaled | {"machine": 1})
    has_disks = view.capacity_bytes > 0
    own = policy.spreads_over
    zoned = len(np.unique(view.zone[has_disks])) > 1
    too_small = ("rack" in own and len(np.unique(view.rack[has_disks])) < width) or (
        scheme.is_code and has_disks.sum() < width
    )
    if not too_small and not (zoned and "zone" in own and not policy.keeps_no_rule):
        return None
    levels = [level for level in own if level != "zone" or zoned]
    if policy.evens_racks(width, is_code=scheme.is_code):
        levels.append("rack")
    is_present = ~view.joins_later
    if len(np.unique(view.power_domain[is_present])) in (1, len(np.unique(view.rack[is_present]))):
        levels = [level for level in levels if level != "power_domain"]
    loosest = SpreadRule(machine=width if scheme.is_code else 1, even=True)
    apart = loosest.tightened(view, width, dict.fromkeys(["machine", *levels], 1))
    if not scheme.is_code:
        return apart
    # Pieces share a machine more than they must only if the stripe then survives the loss of a larger domain.
    even = loosest.tightened(view, width, dict.fromkeys([*levels, "machine"], 1))
    gains = any(
        even.limits[level] < scheme.fewest_fatal <= apart.limits[level] for level in levels if level in apart.limits
    )
    return even if gains else apart


def _exclude_later_servers(view: ClusterView, scheme: Redundancy) -> ClusterView:
    """Return a copy in which the servers that join later have no capacity, unless nothing can be stored without them."""
    present = view.copy()
    present.capacity_bytes[view.joins_later] = 0
    if SpreadRule(machine=scheme.width if scheme.is_code else 1).slots(present).sum() < scheme.width:
        present.capacity_bytes[:] = view.capacity_bytes
        present.joins_later[:] = False
    return present


def build_home_rules(policy: PlacementPolicy, config: PanguConfig, view: ClusterView) -> dict[int, SpreadRule]:
    """Return, by zone, the rule for the replicas of a zonal file. In a zone that is left out, such a file is regional.

    A zone is left out if it has no room for all replicas, and every zone is if ``pangu.spread.zone`` spreads them.
    """
    view = _exclude_later_servers(view, Replication(config.replicas))
    zones, width = np.unique(view.zone[view.capacity_bytes > 0]).tolist(), config.replicas
    if len(zones) < 2 or policy.keeps_no_rule or config.spreads_over_zones:
        return {}
    regional, rules = choose_spread_rule(policy, config, view, Replication(width)) or SpreadRule(), {}
    for zone in zones:
        rule = replace(regional, zone=None, home=zone)
        if config.spread is None:
            rule = replace(SpreadRule(even=True, home=zone).tightened(view, width, rule.limits), machine=1)
        if rule.room(view, np.full(view.count, width), width) == width:
            rules[zone] = rule
    return rules


def build_home_policies(regional: PlacementPolicy, config: PanguConfig, view: ClusterView) -> dict[int, PlacementPolicy]:
    """Return a policy for each of :func:`build_home_rules`. They share the prepared state of ``regional``."""
    inner = regional._inner if isinstance(regional, _UnderRule) else regional
    policies: dict[int, PlacementPolicy] = {}
    for zone, rule in build_home_rules(inner, config, view).items():
        policy = policies[zone] = _UnderRule()
        policy._inner, policy._rule, policy._is_code = inner, rule, False
    return policies


class _UnderRule(PlacementWrapper):
    """Restricts a policy to the servers that a spread rule allows. The rule replaces the policy's own."""

    _rule: SpreadRule = PrivateAttr()
    _is_code: bool = PrivateAttr()

    def __repr__(self) -> str:
        return f"{self._inner!r} under {self._rule}"

    @property
    def rule(self) -> SpreadRule:
        return self._rule

    def rejection_reason(self, width: int) -> str:
        return self._inner.rejection_reason(width)

    def place(
        self,
        view: ClusterView,
        replicas: int,
        stream: Stream,
        *,
        writer: int | None = None,
        exclude: Sequence[int] = (),
        existing: Sequence[int] = (),
        size_bytes: int = 0,
    ) -> tuple[int, ...]:
        """Choose legal servers, or the most even ones for a repair, and for new replicas while domains are down.

        A new stripe waits for legal servers instead, since its data is safe in replicas until then.
        """
        if isinstance(inner := self._inner, FixedGroupsPlacement) and "chooser" not in inner.overridden:
            members = inner.choose_members(
                view, replicas, stream, exclude=exclude, existing=existing, size_bytes=size_bytes, rule=self._rule
            )
            if len(members) == replicas and self.satisfied(view, [*existing, *members]):
                return tuple(members)
        rule, space = self._rule, self._rule.slots(view, size_bytes)
        space[list(exclude)] = 0
        choose = self._inner.chooser(view, existing, stream, writer, size_bytes)
        servers = rule.completed(view, space, existing, replicas, choose, relaxed=bool(len(existing)))
        if len(servers) < replicas and not len(existing) and not self._is_code and self._too_few(view, replicas, exclude):
            servers += rule.completed(
                view, _subtract_pieces(space, servers), servers, replicas - len(servers), choose, relaxed=True
            )
        if len(servers) < replicas:
            raise PlacementImpossible(
                f"under the spread rule {rule}, living servers with {size_bytes} bytes free can take "
                f"{len(existing) + len(servers)} of {len(existing) + replicas} pieces"
            )
        return tuple(servers)

    def place_many(self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: Ints) -> Servers:
        inner, rule = self._inner, self._rule
        if rule.even and self._too_few(view, replicas, ()):
            # Machines are still to be installed: the dataset gets the most even spread over those that are there.
            if rule.machine == 1 and (alive := int(view.alive.sum())) < replicas:
                raise PlacementImpossible(f"{replicas} replicas or pieces need as many servers; {alive} are there")
            present = view.copy()
            present.capacity_bytes[~view.alive] = 0
            looser = SpreadRule(machine=replicas if rule.machine > 1 else 1, even=True)
            rule = looser.tightened(present, replicas, rule.limits)

        def place_one(filling: ClusterView, size_bytes: int) -> Sequence[int]:
            choose = inner.chooser(filling, (), stream, None, size_bytes)
            servers = rule.completed(filling, rule.slots(filling, size_bytes), (), replicas, choose, relaxed=False)
            return servers if len(servers) == replicas else self.place(filling, replicas, stream, size_bytes=size_bytes)

        if (pools := inner.pools(view)) is not None:
            in_pools = partial(_draw_in_pools, rule, pools, replicas, stream)
            return fill_in_blocks(
                policy=self,
                view=view,
                replicas=replicas,
                stream=stream,
                sizes=sizes,
                draw=in_pools,
                block_rows=1 << 20,
                one=place_one,
            )
        if is_vectorised(inner, "sampling", "place", "next_server", "chooser") and (sampling := inner.sampling()):
            return place_by_rule(rule, sampling, view, replicas, stream, sizes, place_one)

        def draw(filling: ClusterView, rows: int, size_bytes: int) -> Ints:
            usable = filling.usable((), size_bytes * rule.machine)
            if isinstance(inner, FixedGroupsPlacement) and "groups_on" not in inner.overridden:
                return inner.shuffle_members(inner.draw_sets(filling, usable, rows, stream, rule=rule), stream)
            groups = inner.groups_on(filling, usable)
            if self.computes and groups is not None and len(groups) > rows and groups.shape[1] == replicas:
                # There may be millions of groups, and usually all keep the rule.
                sample: Ints = groups[(stream.uniforms(rows) * len(groups)).astype(np.int64)]
                if rule.holds(view, sample).all():
                    return sample
            if groups is None or not len(groups := groups[rule.holds(view, groups)]) or groups.shape[1] != replicas:
                raise PlacementImpossible("no group has room")
            drawn: Ints = groups[(stream.uniforms(rows) * len(groups)).astype(np.int64)]
            return drawn

        return fill_in_blocks(self, view, replicas, stream, sizes, draw, one=place_one)

    def groups_on(self, view: ClusterView, usable: Mask) -> Ints | None:
        return self._inner.groups_on(view, usable)

    def pools(self, view: ClusterView) -> Ints | None:
        return self._inner.pools(view)

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        rule = self._rule
        if rule.home is not None and any(view.zone[server] != rule.home for server in servers):
            return False
        for level, limit in rule.limits.items():
            found = list(servers if level == "machine" else map(getattr(view, level).item, servers))
            if len(found) > limit and max(map(found.count, found)) > limit:
                return False
        return rule.machine == 1 or all(found.count(server) <= max(1, view.disks[server]) for server in found)

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        return self._rule.holds(view, rows)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        if is_vectorised(self._inner, "sampling", "place", "next_server", "chooser") and (
            sampling := self._inner.sampling()
        ):
            return repair_by_rule(self._rule, sampling, view, free, holders, stream)
        if self.describe_repair().sampling is None:
            return super().repair_many(view, free, holders, stream)
        if not isinstance(self._inner, HashedGroupsPlacement):
            return self._repair_in_groups(view, free, holders, stream)
        # The chunks of a placement group have the same holders, and so the same target.
        space = np.bincount(free, minlength=view.count)
        targets = np.full(len(holders), -1)
        for servers, rows in group_equal_rows(holders):
            choose = self._inner.chooser(view, servers, stream, None, 0)
            (targets[rows],) = self._rule.completed(view, space, servers, 1, choose, relaxed=True) or [-1]
        members = self._inner.draw_ambiguous_members(view, free, holders, stream)
        return self._prefer_own(view, holders, own=members, others=targets)

    def restrict_targets(self, view: ClusterView, holders: Sequence[int], allowed: Mask) -> Mask:
        # The groups of the inner policy are those of regional chunks.
        return allowed if self._rule.home is not None else self._inner.restrict_targets(view, holders, allowed)

    def describe_repair(self) -> RepairChoice:
        return find_repair_choice(self._inner)._replace(rule=self._rule, needs_two_racks=False)

    def _repair_in_groups(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw targets from the copyset or pool of each row, unless another server is closer to the rule."""
        targets = repair_by_rule(self._rule, Sampling(), view, free, holders, stream)
        own = np.full(len(holders), -1)
        if isinstance(self._inner, FixedGroupsPlacement):
            own = self._inner.draw_members(view, free, holders, stream)
        elif (pools := self._inner.pools(view)) is not None:
            for pool in np.unique(pools[holders[:, 0]]):
                rows = np.flatnonzero(pools[holders[:, 0]] == pool)
                own[rows] = repair_by_rule(self._rule, Sampling(), view, free[pools[free] == pool], holders[rows], stream)
        return self._prefer_own(view, holders, own=own, others=targets)

    def _prefer_own(self, view: ClusterView, holders: Ints, *, own: Ints, others: Ints) -> Ints:
        """Return the inner policy's ``own`` target of each row, unless the other one is closer to the rule."""
        targets = others.copy()
        rows = np.flatnonzero((own >= 0) & (targets >= 0))
        own_excess = self._rule.excess(view, np.column_stack([holders[rows], own[rows]]))
        rows = rows[own_excess <= self._rule.excess(view, np.column_stack([holders[rows], targets[rows]]))]
        targets[rows] = own[rows]
        return targets

    def _too_few(self, view: ClusterView, width: int, exclude: Sequence[int]) -> bool:
        """Return whether the rule cannot be kept on the servers that are up, however much space they have."""
        space = (view.alive & view.accepting) * width
        space[list(exclude)] = 0
        return self._rule.room(view, space, width) < width


class _ComputedUnderRule(_UnderRule):
    computes: ClassVar[bool] = True


def _draw_in_pools(
    rule: SpreadRule, pools: Ints, width: int, stream: Stream, view: ClusterView, count: int, size_bytes: int
) -> Ints:
    """Draw ``count`` rows of legal servers, each uniformly within the pool of a random server."""
    usable = view.usable((), size_bytes * rule.machine)
    whole = [
        pool for pool in np.unique(pools[usable]) if rule.room(view, (usable & (pools == pool)) * width, width) == width
    ]
    if not whole:
        raise PlacementImpossible("no pool has room")
    servers = np.flatnonzero(usable & np.isin(pools, whole))
    drawn, rows = (
        pools[servers[(stream.uniforms(count) * len(servers)).astype(np.int64)]],
        np.empty((count, width), np.int64),
    )
    within = view.copy()
    for pool in whole:
        within.accepting[:], here = usable & (pools == pool), np.flatnonzero(drawn == pool)
        # The caller counts the space, so the pool has room for every row.
        rows[here] = place_by_rule(rule, Sampling(), within, width, stream, np.zeros_like(here), lambda *_: ())
    return rows


def _subtract_pieces(space: Ints, servers: Sequence[int]) -> Ints:
    return space - np.bincount(np.array(servers, dtype=np.int64), minlength=len(space))

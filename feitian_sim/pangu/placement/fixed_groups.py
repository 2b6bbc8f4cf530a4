"""Placement on copysets: a few groups of servers that are fixed beforehand. Base of ``copyset`` and ``tiered``.

Repairs and drains keep the number of copysets that hold data:

- A piece returns to the member of its copyset that lacks it, and waits for a slot there.
- If that member cannot take it, one substitute replaces the member in that copyset, as in Cidon et al., Copysets, ATC
  2013. The paper draws the substitute at random; here it is the emptiest legal server.
- New chunks use the substitute while the member is dead or draining, and the member once it is back. No data moves back.

All masters share the policy, so substitutes outlast a failover, like the copysets themselves.
"""

import math
from collections.abc import Sequence
from contextlib import suppress

import numpy as np
import numpy.typing as npt
from pydantic import PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import draw_fitting, fill_in_blocks, group_equal_rows, require_distinct_domains
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.copyset_table import CopysetTable
from feitian_sim.pangu.placement.mixing import Floats
from feitian_sim.pangu.placement.policy import (
    DistinctRacksPlacement,
    Ints,
    Mask,
    PlacementImpossible,
    RepairChoice,
    Sampling,
    Servers,
    obeying,
)
from feitian_sim.pangu.placement.rule import ILLEGAL, NEVER, SpreadRule


class FixedGroupsPlacement(DistinctRacksPlacement):
    """Places all replicas of a chunk on one random copyset; a subclass's ``prepare`` builds them.

    If no copyset has room on all its servers, or a repair finds none that contains the surviving replicas, servers are
    chosen one by one by ``next_server``.
    """

    _table: CopysetTable | None = PrivateAttr(default=None)
    #: The rule that the copysets keep.
    _set_rule: SpreadRule = PrivateAttr(default=SpreadRule(rack=1))
    #: The copysets for new chunks with their weights, after the servers in service for which they were listed.
    _open: tuple[bytes, Ints, Floats] | None = PrivateAttr(default=None)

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
        """Choose servers from a random copyset; if ``existing`` is given, from a copyset that contains it."""
        servers = self.choose_members(view, replicas, stream, exclude=exclude, existing=existing, size_bytes=size_bytes)
        if len(servers) == replicas:
            return tuple(self.sort_by_tier(np.array(servers)[stream.permutation(replicas)]).tolist())
        return super().place(
            view, replicas, stream, writer=writer, exclude=exclude, existing=existing, size_bytes=size_bytes
        )

    def choose_members(
        self,
        view: ClusterView,
        count: int,
        stream: Stream,
        *,
        exclude: Sequence[int],
        existing: Sequence[int],
        size_bytes: int,
        rule: SpreadRule | None = None,
    ) -> list[int]:
        """Return ``count`` members of one copyset that contains ``existing``, or fewer if none has them.

        A new chunk gets only a copyset that keeps ``rule``.
        """
        if not len(existing):
            usable = view.usable(exclude, size_bytes * self._set_rule.machine)
            with suppress(PlacementImpossible):
                (members,) = self.draw_sets(view, usable, 1, stream, rule=rule, needed=count)
                members = members[usable[members]]
                return list(self.sort_by_tier(members[stream.permutation(len(members))])[:count].tolist())
            return []
        # An exclusion lasts for one call, so it does not cause a substitute.
        usable = view.usable((), size_bytes)
        servers: list[int] = []
        for _ in range(count):
            targets = self._weigh_targets(view, [*existing, *servers], usable)
            targets = {server: weight for server, weight in targets.items() if server not in exclude}
            if not targets:
                break
            servers.append(list(targets)[_draw_weighted(np.array(list(targets.values())), 1, stream)[0]])
        return servers

    def restrict_targets(self, view: ClusterView, holders: Sequence[int], allowed: Mask) -> Mask:
        """Return the members of the copysets that contain ``holders``, if there are any."""
        targets = list(self._weigh_targets(view, holders, allowed)) if len(holders) else []
        if targets and "satisfied" in self.overridden:
            rows = np.column_stack([np.tile(holders, (len(targets), 1)), targets])
            targets = rows[obeying(self, view, rows), -1].tolist()
        return np.bincount(targets, minlength=view.count) > 0 if targets else allowed

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row of ``holders``: from a copyset that contains it, or else on another rack."""
        targets = self.draw_members(view, free, holders, stream)
        rows = np.flatnonzero(targets < 0)
        targets[rows] = draw_fitting(free, holders[rows], stream, require_distinct_domains(view.rack))
        return targets

    def describe_repair(self) -> RepairChoice:
        """Repairs wait for the member of the copyset."""
        return RepairChoice(rule=SpreadRule(rack=1), sampling=Sampling(), waits_for_planned=True)

    def draw_members(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """For each row of ``holders``, draw a further ``free`` member of the copysets that contain it, or -1."""
        is_free = np.bincount(free, minlength=view.count) > 0
        targets = np.full(len(holders), -1)
        for servers, rows in group_equal_rows(holders):
            if weights := self._weigh_targets(view, servers, is_free):
                drawn = _draw_weighted(np.array(list(weights.values())), len(rows), stream)
                targets[rows] = np.array(list(weights))[drawn]
        return targets

    def _weigh_targets(self, view: ClusterView, holders: Sequence[int], usable: Mask) -> dict[int, float]:
        """Return the next server of each copyset that contains ``holders``, with the weight of those copysets."""
        # This gives all damaged copysets their substitutes, in an order that no repair or write can change.
        self._list_open(view)
        table = self._get_table()
        targets: dict[int, float] = {}
        matches = table.find_versions(holders)
        if len(matches) > 1 and len(holders) == table.members.shape[1] - 1:
            # Several copysets have these holders. The chunk is taken to belong to those that have lost their last member.
            in_service = _mask_in_service(view)
            damaged = {
                origin: versions
                for origin, versions in matches.items()
                if not all(in_service[others].all() for _, others in versions)
            }
            matches = damaged or matches
        for origin, versions in matches.items():
            if (server := self._find_member(view, holders, usable, origin, versions)) is not None:
                targets[server] = targets.get(server, 0.0) + table.weights.item(origin)
        return targets

    def _find_member(
        self,
        view: ClusterView,
        holders: Sequence[int],
        usable: Mask,
        origin: int,
        versions: list[tuple[int, list[int]]],
    ) -> int | None:
        """Return a further ``usable`` member of one copyset, which gets a substitute if none of its versions has one."""
        table = self._get_table()
        row, others = versions[0]
        for server in others if table.is_legal[row] else ():
            if usable[server] and server not in holders:
                return server
        costs = np.where(usable, self._compute_costs(view, holders), NEVER)
        if (lowest := costs.min()) >= NEVER:
            return None
        for _, servers in versions:
            for server in servers:
                if costs[server] // ILLEGAL == lowest // ILLEGAL:
                    return server
        substitute = table.choose_substitute(view, origin, np.flatnonzero(costs == lowest))
        # The substitute comes last, so that a chunk that lacks several pieces gets them in the same order as before.
        members = np.r_[np.delete(table.members[row], table.members[row].tolist().index(others[0])), substitute]
        table.add_version(origin, members, is_legal=self._is_legal(view, members))
        return substitute

    def _compute_costs(self, view: ClusterView, holders: Sequence[int]) -> Ints:
        """Return the cost of one more piece on each server, as :meth:`SpreadRule.costs` does."""
        costs: Ints = self._set_rule.costs(view, np.array([holders], dtype=np.int64))[0]
        return costs

    def _is_legal(self, view: ClusterView, members: Ints) -> bool:
        return bool(self._set_rule.holds(view, members[np.newaxis])[0])

    def _list_open(self, view: ClusterView) -> tuple[Ints, Floats]:
        """Return the copysets for new chunks and their weights. Members that are out of service have substitutes."""
        in_service = _mask_in_service(view)
        if self._open is not None and self._open[0] == in_service.tobytes():
            return self._open[1:]
        table = self._get_table()
        originals = table.originals
        sets = table.members[originals]
        is_open = np.asarray(in_service[sets].all(axis=1))
        for place in np.flatnonzero(~is_open).tolist():
            origin = originals.item(place)
            members = sets[place, in_service[sets[place]]].tolist()
            # No substitute is recorded for a copyset that could not keep the rule.
            while 0 < len(members) < sets.shape[1] and (self._compute_costs(view, members)[in_service] < ILLEGAL).any():
                server = self._find_member(view, members, in_service, origin, table.find_versions(members)[origin])
                assert server is not None
                members.append(server)
            if len(members) == sets.shape[1]:
                sets[place] = self.sort_by_tier(np.array(members))
                is_open[place] = True
        self._open = in_service.tobytes(), sets[is_open], table.weights[originals[is_open]]
        return self._open[1:]

    def draw_sets(
        self,
        view: ClusterView,
        usable: Mask,
        count: int,
        stream: Stream,
        *,
        rule: SpreadRule | None = None,
        needed: int | None = None,
    ) -> Ints:
        """Draw copysets for new chunks by weight: int64[count, replicas]. Raises :class:`PlacementImpossible`.

        They keep ``rule``, and ``needed`` of their servers are ``usable``; by default all.
        """
        sets, weights = self._list_open(view)
        fits = usable[sets].sum(axis=1) >= (needed or sets.shape[1])
        if rule is not None and rule != self._set_rule:
            fits &= rule.holds(view, sets)
        rows = np.flatnonzero(fits)
        if not len(rows):
            raise PlacementImpossible("no copyset has room on all its servers")
        drawn: Ints = sets[rows[_draw_weighted(weights[rows], count, stream)]]
        return drawn

    def groups_on(self, view: ClusterView, usable: Mask) -> Ints:
        """Return the copysets for new chunks whose servers are all ``usable``."""
        sets, _ = self._list_open(view)
        groups: Ints = sets[usable[sets].all(axis=1)]
        return groups

    def list_shares(self, view: ClusterView) -> tuple[Ints, Floats]:
        """Return the copysets for new chunks, and the share of the chunks that each gets if all have room."""
        sets, weights = self._list_open(view)
        return sets, weights / math.fsum(weights)

    def predict_gains(self, view: ClusterView, lost_bytes: Floats) -> Floats:
        """Return the bytes that repairs bring to each server, if ``view`` shows the cluster after a loss.

        ``lost_bytes``: what each server has lost, spread over its original copysets by their weights. Pieces that have
        no place in a copyset are left out. The policy does not change.
        """
        repairing = self.model_copy(deep=True)
        table = self._get_table()
        sets = self.copysets
        weights = table.weights[table.originals]
        server_weights = np.bincount(sets.ravel(), np.repeat(weights, sets.shape[1]), view.count)
        usable = view.usable()
        gained_bytes = np.zeros(view.count)
        for row in np.flatnonzero(lost_bytes[sets].any(axis=1)).tolist():
            members = sets[row]
            holders = members[lost_bytes[members] == 0].tolist()
            for member in members[lost_bytes[members] > 0].tolist():
                targets = repairing._weigh_targets(view, holders, usable) if holders else {}
                if not targets:
                    break
                piece_bytes = lost_bytes[member] * weights[row] / server_weights[member]
                for target, weight in targets.items():
                    gained_bytes[target] += piece_bytes * weight / math.fsum(targets.values())
                holders.append(max(targets, key=targets.__getitem__))
        return gained_bytes

    def sort_by_tier(self, members: Ints) -> Ints:
        """Return the servers of a copyset, or of each row, in replica order: the first is the chunk's primary."""
        return members

    def shuffle_members(self, sets: Ints, stream: Stream) -> Ints:
        """Return each row of ``sets`` in a random replica order, so that no server holds only primaries or parities."""
        order = np.argsort(stream.uniforms(sets.size).reshape(sets.shape), axis=1, kind="stable")
        return self.sort_by_tier(np.take_along_axis(sets, order, axis=1))

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Choose a copyset for each chunk, at random by weight among those with room for it."""

        def draw(filling: ClusterView, rows: int, size_bytes: int) -> Ints:
            sets = self.draw_sets(filling, filling.usable((), size_bytes), rows, stream)
            return self.shuffle_members(sets, stream)

        return fill_in_blocks(self, view, replicas, stream, sizes, draw)

    @property
    def copysets(self) -> Ints:
        """The copysets without substitutes: int64[copysets, replicas]. Raises RuntimeError before ``prepare``."""
        table = self._get_table()
        sets: Ints = table.members[table.originals]
        return sets

    def _add_sets(self, sets: Ints, weights: Floats) -> None:
        self._get_table().add(sets, weights)
        self._open = None

    def _get_table(self) -> CopysetTable:
        if self._table is None:
            raise RuntimeError(f"{type(self).__name__}.prepare must be called before anything is placed")
        return self._table


def _mask_in_service(view: ClusterView) -> Mask:
    """Return the servers that need no substitute: they are alive, are not draining, and have a working disk."""
    in_service: Mask = view.alive & view.accepting & (view.capacity_bytes > 0)
    return in_service


def _draw_weighted(weights: Floats, count: int, stream: Stream) -> Ints:
    """Draw ``count`` indices of ``weights``, each in proportion to its weight."""
    ends = np.cumsum(weights)
    points = stream.uniforms(count) * ends[-1]
    indices: Ints = points.astype(np.int64) if (weights == 1).all() else np.searchsorted(ends[:-1], points, side="right")
    return indices

"""The ``copyset`` policy: places chunks only on a few fixed groups of servers."""

from collections.abc import Sequence
from typing import Literal

import numpy as np
from pydantic import Field, PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.copyset_table import CopysetTable
from feitian_sim.pangu.placement.even_sets import are_equal, build_sets, compute_shares
from feitian_sim.pangu.placement.fixed_groups import FixedGroupsPlacement
from feitian_sim.pangu.placement.members import Members, can_hold
from feitian_sim.pangu.placement.mixing import Floats
from feitian_sim.pangu.placement.policy import Ints
from feitian_sim.pangu.placement.rule import Chooser, SpreadRule


class CopysetPlacement(FixedGroupsPlacement):
    """Places a chunk's replicas on one of the copysets of a random server.

    See Cidon et al., Copysets, ATC 2013. Each server is in ``ceil(scatter_width / (replicas - 1))`` random groups whose
    members are on distinct racks. Servers that do not divide into whole groups, or whose racks are too unequal, share
    more groups with less data each, so that the load is as even as the racks allow. Because few groups are used, a burst
    of failures rarely destroys a whole group, but loses more data when it does.

    Repair keeps the groups. A lost disk is rebuilt on its own server if that has room, and a lost server on one
    substitute for each of its groups, from only ``scatter_width`` other servers. Like the paper, the policy assumes equal
    servers: a copyset with a full member gets no more chunks, so small servers limit the large servers in their copysets.
    """

    kind: Literal["copyset"] = "copyset"
    scatter_width: int = Field(default=4, ge=1, description="Servers that share chunks with a server (count).")

    _spread_rule: SpreadRule | None = PrivateAttr(default=None)
    _members: Members = PrivateAttr(default_factory=Members)

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Generate the random copysets (fixed sets of servers) from the servers with disks that have joined."""
        self._members = Members.from_initial_view(view, replicas, self._spread_rule)
        view = self._members.restrict(view)
        self._table = CopysetTable(view.count, replicas)
        self._open = None
        self._update_rule(view, replicas)
        servers = np.flatnonzero(view.capacity_bytes)
        if (shares := compute_shares(view, servers, replicas, self._set_rule)) is not None:
            rounds = self._count_rounds(replicas)
            self._add_sets(*build_sets(view, servers, shares, rule=self._set_rule, rounds=rounds, stream=stream))

    def add_servers(self, view: ClusterView, servers: Sequence[int], stream: Stream) -> None:
        """Add copysets of the new servers, completed with the least used old ones where racks or the rule need it."""
        new = self._members.add(servers)
        if not len(new):
            return
        view = self._members.restrict(view)
        table = self._get_table()
        replicas = table.members.shape[1]
        rounds = self._count_rounds(replicas)
        self._update_rule(view, replicas)
        rule = self._set_rule
        shares = compute_shares(view, new, replicas, rule)
        if shares is not None and are_equal(shares):
            self._add_sets(*build_sets(view, new, shares, rule=rule, rounds=rounds, stream=stream))
        else:
            sets = _extend(table.loads, new, replicas, view=view, rule=rule, rounds=rounds, stream=stream)
            self._add_sets(sets, np.ones(len(sets)))

    def _update_rule(self, view: ClusterView, replicas: int) -> None:
        has_racks = can_hold(view, view.capacity_bytes > 0, replicas, rule=None)
        self._set_rule = self._spread_rule or SpreadRule(rack=1 if has_racks else None)

    def _count_rounds(self, replicas: int) -> int:
        return max(1, -(-self.scatter_width // max(1, replicas - 1)))

    def given(self, rule: SpreadRule) -> CopysetPlacement:
        """Return a copy whose copysets keep ``rule``."""
        made = self.model_copy(deep=True)
        made._spread_rule = rule
        return made

    def chooser(
        self, view: ClusterView, existing: Sequence[int], stream: Stream, writer: int | None, size_bytes: int
    ) -> Chooser:
        """Choose any legal server. It is used only for a chunk that no copyset can take."""
        return lambda legal, _: int(stream.choice(legal))


def _extend(
    loads: Floats, new: Ints, replicas: int, *, view: ClusterView, rule: SpreadRule, rounds: int, stream: Stream
) -> Ints:
    """Return enough copysets to put each ``new`` server in ``rounds`` of them. ``loads``: those of each server so far."""
    uses = np.rint(loads).astype(np.int64)
    space = np.full(view.count, replicas)
    is_new = np.isin(np.arange(view.count), new)
    # A copyset with a full server gets no chunks, and one with a dead or draining server needs a substitute.
    is_usable = is_new | view.usable()

    def choose(legal: Ints, _: Sequence[int]) -> int:
        preferences = (legal[is_new[legal] & (uses[legal] < rounds)], legal[is_usable[legal]], legal)
        best = next(servers for servers in preferences if len(servers))
        return int(stream.choice(best[uses[best] == uses[best].min()]))

    groups = []
    for done in range(rounds):
        for server in new[stream.permutation(len(new))].tolist():
            if uses[server] > done:
                continue
            group = [server, *rule.completed(view, space, [server], replicas - 1, choose, relaxed=False)]
            if len(group) == replicas:
                np.add.at(uses, group, 1)
                groups.append(group)
    return np.array(groups, dtype=np.int64).reshape(len(groups), replicas)

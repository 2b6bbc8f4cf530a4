"""The ``tiered`` policy: puts each chunk's last replica in a separate backup tier, using few copysets."""

from collections.abc import Sequence
from typing import ClassVar, Literal

import numpy as np
import numpy.typing as npt
from pydantic import Field, PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import draw_fitting, require_distinct_domains
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.copyset_table import CopysetTable
from feitian_sim.pangu.placement.fixed_groups import FixedGroupsPlacement
from feitian_sim.pangu.placement.initial_fill import fit_groups
from feitian_sim.pangu.placement.members import Members
from feitian_sim.pangu.placement.policy import (
    Ints,
    RepairChoice,
    distinct,
    free_servers,
    mask_all_distinct,
    on_other_domains,
)
from feitian_sim.pangu.placement.rule import ILLEGAL

Mask = npt.NDArray[np.bool_]


class TieredPlacement(FixedGroupsPlacement):
    """Places the last replica in a backup tier and all others in a primary tier (Cidon et al., ATC 2015).

    Copysets are built greedily. A server with fewer than ``scatter_width`` neighbours (servers with which it shares
    chunks) gets a new copyset; the other members are on other racks, are not yet its neighbours, and have the fewest
    neighbours. With N servers and R replicas this gives about ``N * scatter_width / (R (R - 1))`` copysets, the fewest
    for that width. A burst of failures in one tier, from a bad kernel or a power feed, loses nothing while the other tier
    survives. Racks of a power domain go to the backup tier together. A server is rebuilt from about ``scatter_width``
    others, on one substitute for each of its copysets, as under ``copyset``; all repair crosses racks.

    Load is even when the backup tier has 1/R of the servers, which is the default as far as whole racks allow. Within a
    tier, copysets get unequal shares of the data, so that a server in one more copyset holds no more than the rest. The
    policy assumes equal servers: a copyset with a full member gets no more chunks. With a single replica there are no
    tiers. If a tier has no room, the other tier is used.
    """

    keeps_no_rule: ClassVar[str] = "its tiers decide which racks share a chunk; use placement: copyset"

    kind: Literal["tiered"] = "tiered"
    scatter_width: int = Field(
        default=10,
        ge=1,
        description="Servers that share chunks with a server, at least (count); default 10. Source: Cidon et al., "
        "ATC 2015.",
    )
    backup_share: float | None = Field(
        default=None,
        gt=0,
        lt=1,
        description="Racks in the backup tier (ratio); default 1 / pieces of a chunk or stripe, which loads both tiers "
        "equally. Source: Cidon et al., ATC 2015.",
    )

    _backup: Mask = PrivateAttr(default_factory=lambda: np.zeros(0, dtype=np.bool_))
    _replicas: int = PrivateAttr(default=0)
    _members: Members = PrivateAttr(default_factory=Members)

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Choose the racks of the backup tier and build the copysets, over the servers with disks that have joined."""
        self._members = Members.from_initial_view(view, replicas)
        view = self._members.restrict(view)
        self._replicas = replicas
        self._backup = _draw_backup_tier(view, replicas, self.backup_share, stream)
        groups = _Copysets(view, replicas, self._backup, stream).build(self.scatter_width)
        sets = np.array(groups, dtype=np.int64).reshape(len(groups), replicas)
        self._table = CopysetTable(view.count, replicas)
        self._open = None
        if len(sets):
            self._add_sets(sets, len(sets) * fit_groups(sets.astype(np.int32), self._compute_shares(view)))

    def _compute_shares(self, view: ClusterView) -> npt.NDArray[np.float64]:
        """Return the pieces of a chunk on each server if the load of each tier is even."""
        backups = int(self._backup.any())
        is_primary = (view.capacity_bytes > 0) & ~self._backup
        shares: npt.NDArray[np.float64] = is_primary * (self._replicas - backups) / is_primary.sum()
        shares[self._backup] = 1 / max(1, int(self._backup.sum()))
        return shares

    def add_servers(self, view: ClusterView, servers: Sequence[int], stream: Stream) -> None:
        """Give each new server a tier, and add copysets until it has the scatter width."""
        new = self._members.add(servers)
        if not len(new):
            return
        view = self._members.restrict(view)
        if self._replicas > 1:
            self._backup = _extend_backup_tier(view, self._backup, new, self.backup_share or 1 / self._replicas)
        builder = _Copysets(view, self._replicas, self._backup, stream)
        builder.resume(self.copysets, new, view.usable())
        sets = np.array(builder.build(self.scatter_width), dtype=np.int64).reshape(-1, self._replicas)
        self._add_sets(sets, np.ones(len(sets)))

    def _compute_costs(self, view: ClusterView, holders: Sequence[int]) -> Ints:
        """A server of the wrong tier breaks the rule, but less than one on the rack of a holder."""
        backups = int(self._backup[list(holders)].sum())
        is_wrong = np.where(self._backup, backups > 0, len(holders) - backups >= self._replicas - 1)
        costs: Ints = super()._compute_costs(view, holders) + is_wrong * ILLEGAL
        return costs

    def _is_legal(self, view: ClusterView, members: Ints) -> bool:
        return self.satisfied(view, members.tolist())

    def next_server(
        self,
        view: ClusterView,
        chosen: Sequence[int],
        stream: Stream,
        writer: int | None,
        exclude: Sequence[int],
        size_bytes: int,
        relaxed: bool,
    ) -> int:
        """Any free server on another rack, if possible in the tier that is missing a replica."""
        free = free_servers(view, chosen, exclude, size_bytes)
        free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed)
        backups = int(self._backup[list(chosen)].sum())
        primaries_full = len(chosen) - backups >= self._replicas - 1
        tier = free[self._backup[free] == (primaries_full and not backups)]
        return int(stream.choice(tier if len(tier) else free))

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Return whether ``servers`` are on different racks and split correctly between the tiers.

        At most one replica may be in the backup tier, and at most all but one in the primary tier.
        """
        backups = int(self._backup[list(servers)].sum())
        primaries = len(servers) - backups
        return distinct(view, servers, view.rack) and backups <= 1 and primaries <= max(1, self._replicas - 1)

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """For each row of servers, return whether they are on different racks and split correctly between tiers."""
        backups = self._backup[rows].sum(axis=1)
        by_tier: Mask = (backups <= 1) & (rows.shape[1] - backups <= max(1, self._replicas - 1))
        return mask_all_distinct(view.rack[rows]) & by_tier

    def describe_repair(self) -> RepairChoice:
        """Repairs stay in the tier that is missing a replica."""
        return super().describe_repair()._replace(pools=self._backup.astype(np.int64))

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row: from a copyset that contains it, or else from the tier that lacks one."""
        needs_backup = ~self._backup[holders].any(axis=1) & (holders.shape[1] >= self._replicas - 1)
        targets = self.draw_members(view, free, holders, stream)
        for is_backup in (False, True):
            tier = free[self._backup[free] == is_backup]
            rows = np.flatnonzero((targets < 0) & (needs_backup == is_backup))
            targets[rows] = draw_fitting(
                tier if len(tier) else free, holders[rows], stream, require_distinct_domains(view.rack)
            )
        return targets

    def sort_by_tier(self, members: Ints) -> Ints:
        """Return ``members``, or each of its rows, with the servers of the primary tier first."""
        return np.take_along_axis(members, np.argsort(self._backup[members], kind="stable"), axis=-1)

    @property
    def backup(self) -> Mask:
        """Mask of the servers in the backup tier: bool[servers]."""
        return self._backup


def _draw_backup_tier(view: ClusterView, replicas: int, share: float | None, stream: Stream) -> Mask:
    """Return a mask of the servers in the backup tier, which consists of whole racks.

    Racks are taken one power domain at a time, in random order. The primary tier keeps at least one rack for each
    remaining replica. Without a ``share``, the tiers get the sizes at which the fuller one is emptiest.
    """
    with_disks = view.capacity_bytes > 0
    racks, first = np.unique(view.rack[with_disks], return_index=True)
    domains, domain = np.unique(view.power_domain[with_disks][first], return_inverse=True)
    ranks = stream.permutation(len(domains))
    order = racks[np.lexsort((stream.uniforms(len(racks)), ranks[domain]))]
    maximum = len(racks) - (replicas - 1)
    if share is None:
        sizes = range(1, len(racks))
        wanted = min(sizes, key=lambda size: max(1 / size, (replicas - 1) / (len(racks) - size)), default=1)
    else:
        wanted = max(1, round(share * len(racks)))
    count = min(wanted, maximum) if replicas > 1 else 0
    backup: Mask = with_disks & np.isin(view.rack, order[: max(0, count)])
    return backup


def _extend_backup_tier(view: ClusterView, backup: Mask, new: Ints, share: float) -> Mask:
    """Return the backup tier with its part of the ``new`` servers.

    A server takes the tier of its rack or power domain if that has one, and otherwise the tier that is short of racks.
    """
    backup = backup.copy()
    has_tier = view.capacity_bytes > 0
    has_tier[new] = False
    for server in new.tolist():
        for domain in (view.rack, view.power_domain):
            tiers = np.unique(backup[has_tier & (domain == domain[server])])
            if len(tiers) == 1:
                backup[server] = tiers[0]
                break
        else:
            racks = len(np.unique(view.rack[has_tier])) + 1
            backup[server] = len(np.unique(view.rack[backup])) < round(share * racks)
        has_tier[server] = True
    return backup


class _Copysets:
    """Builds copysets greedily (algorithm 1 of Cidon et al., ATC 2015)."""

    def __init__(self, view: ClusterView, replicas: int, backup: Mask, stream: Stream) -> None:
        self._rack, self._backup, self._replicas = view.rack, backup, replicas
        #: Servers with disks in random order, which breaks ties.
        with_disks = np.flatnonzero(view.capacity_bytes > 0)
        self._servers = with_disks[stream.permutation(len(with_disks))]
        #: By server: those that share a copyset with it, how many they are, and how many copysets it is in.
        self._met: list[dict[int, None]] = [{} for _ in range(view.count)]
        self._width = np.zeros(view.count, dtype=np.int64)
        self._uses = np.zeros(view.count, dtype=np.int64)
        #: The servers around which copysets are built, and those that complete one only if no other can.
        self._is_new = np.ones(view.count, dtype=np.bool_)
        self._is_avoided = np.zeros(view.count, dtype=np.bool_)

    def resume(self, sets: Ints, new: Ints, usable: Mask) -> None:
        """Start from existing ``sets``: build only around the ``new`` servers, if possible with ``usable`` old ones."""
        for group in sets.tolist():
            self._join(group)
        self._is_new = np.isin(np.arange(len(usable)), new)
        self._is_avoided = ~(usable | self._is_new)

    def build(self, scatter_width: int) -> list[list[int]]:
        """Build copysets until every server reaches ``scatter_width`` or can gain no more neighbours.

        Within a copyset, members of the backup tier come last.
        """
        if self._replicas == 1:
            return [[server] for server in self._servers.tolist() if self._is_new[server]]
        wanted = min(scatter_width, len(self._servers) - 1)
        open_servers = self._is_new.copy()
        groups: list[list[int]] = []
        while True:
            short = self._servers[(self._width < wanted)[self._servers] & open_servers[self._servers]]
            if not len(short):
                return groups
            server = int(short[np.argmin(self._width[short])])
            before = int(self._width[server])
            group = self._build_around(server)
            if group is not None:
                self._join(group)
                groups.append(sorted(group, key=lambda member: bool(self._backup[member])))
            # A server that gained no neighbour has met all that racks and tiers allow.
            open_servers[server] = int(self._width[server]) > before

    def _build_around(self, server: int) -> list[int] | None:
        group = [server]
        while len(group) < self._replicas:
            backups = int(self._backup[group].sum())
            fits = ~np.isin(self._rack[self._servers], self._rack[group])
            if backups:
                fits &= ~self._backup[self._servers]
            elif len(group) == self._replicas - 1:
                fits &= self._backup[self._servers]
            candidates = self._servers[fits]
            if not len(candidates):
                return None
            # Prefer servers that were not met yet, then those with the fewest neighbours: both keep copysets few.
            met = np.zeros(len(self._width), dtype=np.int64)
            for member in group:
                met[list(self._met[member])] += 1
            order = np.lexsort([key[candidates] for key in (self._uses, self._width, met, self._is_avoided)])
            group.append(int(candidates[order[0]]))
        return group

    def _join(self, group: list[int]) -> None:
        for member in group:
            self._met[member].update((other, None) for other in group if other != member)
            self._width[member] = len(self._met[member])
            self._uses[member] += 1

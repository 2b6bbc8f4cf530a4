"""The cluster map for hash-based placement: servers, disks, weights, and each placement group's disks."""

import re
from abc import ABC, abstractmethod
from collections.abc import Sequence
from copy import copy
from functools import cached_property
from typing import NamedTuple, Self

import numpy as np

from feitian_sim.pangu.crush.upmaps import MAX_DEVIATION, Constraints, apply_upmaps, balance, list_upmaps
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.crush_generator import list_constraints
from feitian_sim.pangu.placement.mixing import Floats, Words, hash_rows
from feitian_sim.pangu.placement.policy import Ints, Mask, Servers
from feitian_sim.pangu.placement.rule import SpreadRule

#: Up to this many groups, all are computed again when a new chunk needs one of them.
_FEW_GROUPS = 4096
#: If more servers than this have a disk that is out, scanning all groups is faster than the index.
_FEW_SERVERS = 8
#: A stated fill is met to the nearest whole group.
_FIT_GROUPS = 0.5


class GroupTable:
    """Maps placement groups to their disks and servers, and servers to their placement groups.

    ``disks`` is int32[groups, width] and ``rows`` has their servers, with -1 where a piece has no place. A table that
    differs from ``base`` only in the groups ``changed`` indexes only these. ``slots``: as in :class:`ClusterMap`.
    """

    def __init__(
        self,
        disks: Servers,
        rows: Ints,
        slots: Ints | None = None,
        *,
        base: GroupTable | None = None,
        changed: Ints | None = None,
    ) -> None:
        self.disks = disks
        self.rows = rows
        self.slots = slots
        self._base = base
        self._changed = changed

    @cached_property
    def by_slot(self) -> GroupTable:
        """The table whose rows get equal shares of the data: a group of twice the size has two."""
        return self if self.slots is None else GroupTable(self.disks[self.slots], self.rows[self.slots])

    @cached_property
    def complete(self) -> Ints:
        """The rows of the groups that have a place for every piece."""
        return self.rows if self.rows.min() >= 0 else self.rows[(self.rows >= 0).all(axis=1)]

    @cached_property
    def by_hash(self) -> tuple[Words, Ints]:
        """The hashes of the rows in ascending order, and the group of each."""
        hashes = hash_rows(self.rows)
        order = np.argsort(hashes, kind="stable")
        return hashes[order], order

    @cached_property
    def by_disk_hash(self) -> tuple[Words, Ints]:
        """As :attr:`by_hash`, for the rows of disks."""
        hashes = hash_rows(self.disks)
        order = np.argsort(hashes, kind="stable")
        return hashes[order], order

    @cached_property
    def _by_server(self) -> tuple[Ints, Ints]:
        """The indexed groups, server by server, and where those of each server start; server -1 comes first."""
        servers = (self.rows if self._changed is None else self.rows[self._changed]).ravel() + 1
        # Narrow integers are sorted by radix.
        groups = (
            np.argsort(servers.astype(np.min_scalar_type(servers.max(initial=0))), kind="stable") // self.rows.shape[1]
        )
        return groups if self._changed is None else self._changed[groups], np.cumsum(np.bincount(servers))

    def find_groups_with(self, servers: Sequence[int]) -> Ints:
        """Return the placement groups that include all these servers, in ascending order."""
        groups, starts = self._by_server
        groups = groups[slice(*starts[servers[0] : servers[0] + 2])] if servers[0] + 1 < len(starts) else groups[:0]
        if self._base is not None:
            groups = np.union1d(groups, self._base.find_groups_with(servers))
        for server in reversed(servers):
            groups = groups[(self.rows[groups] == server).any(axis=1)]
        return groups


class Base(NamedTuple):
    """The groups if all disks of the servers ``members`` are usable: ``hashed`` before ``upmaps``, ``table`` after."""

    members: Mask
    hashed: GroupTable
    upmaps: Ints
    table: GroupTable


class Shape(NamedTuple):
    """What a policy requires of its groups. ``has_balancer``: whether upmaps even out the disks."""

    group_count: int
    width: int
    is_code: bool
    rule: SpreadRule
    has_balancer: bool
    seed: int


class ClusterMap(ABC):
    """The disks of a cluster, and the function from those that can be used to the disks of each placement group.

    A server that has not joined is *absent*: it has no weight, and its arrival can change any group. A disk that has
    failed or is being drained is *out*: it keeps its weight, and only its own groups change. The result depends on these
    two sets alone, not on their history. A subclass supplies the hash function.
    """

    def __init__(self, view: ClusterView, shape: Shape) -> None:
        self.view = view.copy()
        self.shape = shape
        self.disks = view.disk_list
        #: By server, its capacity: the share of the groups that it gets.
        self.weight = view.capacity_bytes.astype(np.float64)
        #: Masks of the servers that can have replicas at all, and of those among them that are there at the start.
        self.with_disks: Mask = self.weight > 0
        present = self.with_disks & ~view.joins_later
        self.present: Mask = present if present.any() else self.with_disks
        self.disk_weight: Ints = self.disks.capacity_bytes * self.with_disks[self.disks.server]
        #: The server of each disk, and of disk -1.
        self.server_of: Ints = np.r_[self.disks.server, -1]
        ranks = np.stack([_rank_names(view.names), view.is_added, ~self.present])[:, self.disks.server]
        #: The disks by the names of their servers: first the cluster's own, then added ones, then those that join later.
        #: A disk's place in it is its id, so neither growth nor the order of a machine list changes an id.
        self.order: Ints = np.lexsort((*ranks, self.disk_weight == 0))
        self._grown: Base | None = None
        # The mask of usable servers of the last table, as bytes, and that table.
        self._latest: tuple[bytes, GroupTable] | None = None
        # The mask of usable disks in the last call of predict_loss, as bytes, and the result of that call.
        self._predicted: tuple[bytes, Ints, Servers] | None = None

    def __deepcopy__(self, _memo: object) -> ClusterMap:
        # Its tables are large, and depend on nothing that changes.
        return self

    @abstractmethod
    def hash_groups(self, members: Mask, groups: Ints, is_in: Mask) -> Servers:
        """Return the disks of ``groups`` before upmaps, among the servers ``members`` and their disks ``is_in``."""

    @cached_property
    def constraints(self) -> Constraints:
        """What the rule requires of an upmap."""
        return list_constraints(self.shape.rule, self.view)

    @cached_property
    def slots(self) -> Ints | None:
        """The group of each equal part of the data; None if the groups themselves are equal."""
        return None

    def compute_shares(self, members: Mask) -> Floats:
        """Return the relative number of pieces at which the balancer aims for each disk."""
        return (self.disk_weight * members[self.disks.server]).astype(np.float64)

    def is_of(self, view: ClusterView) -> bool:
        """Return whether ``view`` has the same servers and racks as this map; weights are not compared."""
        return np.array_equal(self.view.rack, view.rack)

    @cached_property
    def start(self) -> Base:
        """The groups at the start. If the machine list states the fill of each disk, upmaps follow that."""
        hashed = self.hash_all(self.present)
        stated = self.disks.initial_bytes
        if stated is not None and (shares := stated * self.present[self.disks.server]).any():
            # The real cluster has hashed its groups to other domains, so the fit may use any that keep the limits.
            limits = self.constraints._replace(scopes=np.zeros_like(self.constraints.scopes))
            return self.create_base(self.present, hashed, balance(hashed, hashed, shares, limits, _FIT_GROUPS))
        return self.create_base(self.present, hashed, self.run_balancer(self.present, hashed, hashed))

    def find_whole(self, members: Mask) -> Base:
        """Return the groups if all disks of the servers ``members``, which include those of the start, are usable."""
        if np.array_equal(members, self.present):
            return self.start
        if self._grown is None or not np.array_equal(members, self._grown.members):
            self._grown = self.grow(members.copy())
        return self._grown

    def grow(self, members: Mask) -> Base:
        """Hash all groups again, keep the upmaps of the start that are still legal, and run the balancer."""
        return self._carry_upmaps(self.start, np.arange(len(self.order)), members, self.hash_all(members))

    def follow(self, previous: Self, successors: Ints) -> Base:
        """Return the groups once the cluster of ``previous`` has been changed into this one, as in :meth:`grow`.

        ``successors``: the number here of each disk of ``previous``, or -1. These disks keep their ids. Upmaps stay only
        if the shape does.
        """
        hashed = self.inherit_ids(previous, successors).hash_all(self.present)
        if self.shape != previous.shape:
            return self.create_base(self.present, hashed, self.run_balancer(self.present, hashed, hashed))
        return self._carry_upmaps(previous.settled.start, successors, self.present, hashed)

    def inherit_ids(self, previous: Self, successors: Ints) -> Self:
        """Return a copy, only for :meth:`hash_groups`, in which the ``successors`` have the ids of ``previous``."""
        heir = copy(self)
        shared = successors[previous.order]
        heir.order = np.r_[shared[shared >= 0], self.order[~np.isin(self.order, shared)]]
        return heir

    def _carry_upmaps(self, before: Base, successors: Ints, members: Mask, hashed: Servers) -> Base:
        """Return the base of the table ``hashed`` with the upmaps of ``before`` that are legal, after the balancer."""
        is_in = members[self.disks.server]
        numbers = np.r_[np.where((successors >= 0) & is_in[successors], successors, -1), -1]
        disks = numbers[before.table.disks].astype(np.int32)
        has_lost_disk = (disks < 0) & (before.table.disks >= 0)
        changed = np.flatnonzero(((hashed != numbers[before.hashed.disks]) | has_lost_disk).any(axis=1))
        upmaps = np.column_stack([before.upmaps[:, 0], numbers[before.upmaps[:, 1:]]])
        is_left = ((upmaps >= 0) | (before.upmaps < 0)).all(axis=1)
        disks[changed] = apply_upmaps(hashed[changed], changed, upmaps[is_left], is_in, self.constraints)
        return self.create_base(members, hashed, self.run_balancer(members, hashed, disks))

    def find_base(self, members: Mask, is_in: Mask) -> Base:
        """Return the groups from which those on the disks ``is_in`` follow by :meth:`recompute`."""
        return self.find_whole(members)

    def list_displaced(self, base: Base, is_in: Mask) -> Ints:
        """Return, in ascending order, the groups of ``base`` that have a disk that is out, before or after upmaps."""
        is_out = np.r_[base.members[self.disks.server] & ~is_in, False]
        servers = np.unique(self.server_of[is_out]).tolist()
        is_displaced = np.zeros(len(base.table.disks), dtype=np.bool_)
        for table in (base.table, base.hashed) if len(base.upmaps) else (base.table,):
            if len(servers) > _FEW_SERVERS:
                is_displaced[np.flatnonzero(is_out[table.disks]) // self.shape.width] = True
                continue
            for groups in (table.find_groups_with([server]) for server in servers):
                is_displaced[groups[is_out[table.disks[groups]].any(axis=1)]] = True
        return np.flatnonzero(is_displaced)

    def displace(self, base: Base, is_in: Mask) -> tuple[Ints, Servers]:
        """Return the groups of :meth:`list_displaced` and their new disks. The caller must not change the arrays.

        A loss is often simulated right after :meth:`predict_loss`, whose result is then reused.
        """
        if base is self.start and self._predicted is not None and self._predicted[0] == is_in.tobytes():
            return self._predicted[1:]
        groups = self.list_displaced(base, is_in)
        return groups, self.recompute(base, groups, is_in) if len(groups) else base.table.disks[groups]

    def recompute(self, base: Base, groups: Ints, is_in: Mask) -> Servers:
        """Return the disks of the ascending ``groups`` of ``base`` if only the disks ``is_in`` can be used."""
        hashed = self.hash_groups(base.members, groups, is_in)
        return apply_upmaps(hashed, groups, base.upmaps, is_in, self.constraints)

    def find_table(self, usable: Mask) -> GroupTable:
        """Return the groups on the ``usable`` servers. Any other is out, or absent if it was absent at the start."""
        usable = usable & self.with_disks
        if np.array_equal(usable, self.present):
            return self.start.table
        if self._latest is None or self._latest[0] != usable.tobytes():
            is_in = usable[self.disks.server]
            base = self.find_base(self.present | usable, is_in)
            table = base.table
            if len(groups := self.list_displaced(base, is_in)):
                disks = table.disks.copy()
                rows = table.rows.copy()
                disks[groups] = self.recompute(base, groups, is_in)
                rows[groups] = self.server_of[disks[groups]]
                table = GroupTable(disks, rows, self.slots, base=table, changed=groups)
            self._latest = usable.tobytes(), table
        return self._latest[1]

    def find_servers(self, group: int, usable: Mask) -> Ints:
        """Return the row of one group in :meth:`find_table`, without computing a large table."""
        usable = usable & self.with_disks
        if self.shape.group_count <= _FEW_GROUPS or (self._latest is not None and self._latest[0] == usable.tobytes()):
            servers: Ints = self.find_table(usable).rows[group]
            return servers
        is_in = usable[self.disks.server]
        base = self.find_base(self.present | usable, is_in)
        disks = base.table.disks[group]
        if not (is_in[disks].all() and is_in[base.hashed.disks[group]].all()):
            disks = self.recompute(base, np.array([group]), is_in)[0]
        return np.asarray(self.server_of[disks])

    def predict_loss(self, is_lost: Mask) -> tuple[Ints, Servers]:
        """Return the groups that the loss of these disks displaces from the start, and their new disks."""
        is_in = self.present[self.disks.server] & ~is_lost
        groups, disks = self.displace(self.start, is_in)
        self._predicted = is_in.tobytes(), groups, disks
        return groups, disks

    @property
    def settled(self) -> ClusterMap:
        """The map once the backfills that are in progress at the start have ended."""
        return self

    def compute_pool_shares(self) -> Floats | None:
        """Return each disk's share of the stored bytes of all pools; None if the groups are those of the only one."""
        return None

    def compute_gains(self, is_lost: Mask) -> Floats:
        """Return the share of all stored bytes that each disk gains when the disks ``is_lost`` are out."""
        groups, disks = self.predict_loss(is_lost)
        sizes = self._piece_shares[groups]
        before = self.start.table.disks[groups]
        return sum_by_disk(disks, sizes, len(is_lost)) - sum_by_disk(before, sizes, len(is_lost))

    @cached_property
    def _piece_shares(self) -> Floats:
        return compute_piece_shares(self.start.table.disks, self.slots)

    def create_base(self, members: Mask, hashed: Servers, disks: Servers) -> Base:
        """Return the base whose upmaps turn the table ``hashed`` into ``disks``."""
        table = GroupTable(disks, self.server_of[disks], self.slots)
        upmaps = list_upmaps(hashed, disks)
        before = GroupTable(hashed, self.server_of[hashed], self.slots) if len(upmaps) else table
        return Base(members=members, hashed=before, upmaps=upmaps, table=table)

    def hash_all(self, members: Mask) -> Servers:
        """Return the disks of all groups before upmaps, if all disks of the servers ``members`` are in."""
        return self.hash_groups(members, np.arange(self.shape.group_count), members[self.disks.server])

    def run_balancer(self, members: Mask, hashed: Servers, disks: Servers) -> Servers:
        """Return ``disks`` after the moves of the balancer, if there is one."""
        if not self.shape.has_balancer or not members.any():
            return disks
        return balance(hashed, disks, self.compute_shares(members), self.constraints, self.max_deviation)

    @property
    def max_deviation(self) -> float:
        """The groups above or below a disk's share at which the balancer stops."""
        return MAX_DEVIATION


def _rank_names(names: Sequence[str]) -> Ints:
    """Return the place of each name in their natural order, in which ``r2/m9`` precedes ``r2/m10``."""
    padded = [re.sub(r"\d+", lambda digits: digits[0].zfill(20), name) for name in names]
    ranks: Ints = np.argsort(sorted(range(len(names)), key=lambda server: (padded[server], names[server])))
    return ranks


def compute_piece_shares(disks: Servers, slots: Ints | None) -> Floats:
    """Return the share of a pool's bytes that one piece of each of its groups has."""
    sizes = np.ones(len(disks)) if slots is None else np.bincount(slots).astype(np.float64)
    shares: Floats = sizes / sizes.sum() / disks.shape[1]
    return shares


def sum_by_disk(disks: Servers, amounts: Floats, disk_count: int) -> Floats:
    """Return the sum for each disk, if each piece of a row of ``disks`` has that row's amount. Gaps count nowhere."""
    return np.bincount(disks.ravel() + 1, np.repeat(amounts, disks.shape[1]), disk_count + 1)[1:].astype(np.float64)

"""Why a backfill cannot continue. Both models use it.

As in Ceph, a piece belongs on the disk that the map gives to its placement group, and nowhere else. If there is no such
disk, or it has no room (:mod:`feitian_sim.pangu.placement.room`), the backfill is *blocked*: a missing piece stays
missing, and one that is to move stays where it is, until the map changes or the disk has room. Sources: Ceph,
doc/rados/troubleshooting/troubleshooting-pg.rst (``undersized``) and doc/rados/operations/health-checks.rst
(``PG_BACKFILL_FULL``).
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from enum import IntEnum
from typing import NamedTuple

import numpy as np

from feitian_sim.hardware import Disk
from feitian_sim.pangu.facts.core import BackfillBlocked
from feitian_sim.pangu.placement.group_map import NO_GROUP, GroupMap
from feitian_sim.pangu.placement.policy import DISKS_FULL, Ints, Mask, Servers
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.recovery import repair_limits


class Block(IntEnum):
    """What blocks a backfill. The value is the limit of :mod:`.repair_limits` to which its wait counts."""

    NONE = repair_limits.NONE
    NO_DISK = repair_limits.NO_TARGET
    NO_ROOM = repair_limits.DISK_SPACE

    def explain(self, rule: SpreadRule | None) -> str:
        """Return the cause in words, for placement groups under this spread rule."""
        if self is Block.NO_ROOM:
            return f"{DISKS_FULL} where CRUSH maps these placement groups, and a group does not take another disk"
        reason = "the CRUSH rule has no disk for these placement groups"
        limits = {} if rule is None else rule.limits
        if outer := [level.replace("_", " ") for level, limit in limits.items() if limit > 1]:
            reason += f". It has several steps, and CRUSH does not leave a {' or '.join(outer)} that it has chosen"
        return reason


class Blocks(NamedTuple):
    """By chunk or stripe: its :class:`Block`, and for ``NO_ROOM`` the full disk; otherwise -1."""

    reasons: Ints
    full_disks: Ints


def find_blocks(
    group_map: GroupMap, groups: Ints, disks: Servers, *, sizes: Ints, free_bytes: Ints, piece: int | None = None
) -> Blocks:
    """Return what keeps each chunk or stripe from getting one more piece of ``sizes`` bytes, or this ``piece``.

    ``groups``: the placement group of each, or ``NO_GROUP``. ``disks``, [rows, width]: where its pieces are, with -1 for
    one that is missing or must leave. ``free_bytes``: by disk.
    """
    reasons = np.full(len(groups), Block.NONE.value)
    full_disks = np.full(len(groups), -1)
    mapped = group_map.disks[groups]
    is_mapped = mapped >= 0
    is_short = (groups != NO_GROUP) & (disks < 0).any(axis=1)
    is_complete = is_short & ((disks >= 0).sum(axis=1) >= is_mapped.sum(axis=1))
    has_gap = is_short & ~is_mapped.all(axis=1)
    reasons[has_gap] = Block.NO_DISK
    has_full_disk = (is_mapped & (free_bytes[mapped] < sizes[:, np.newaxis])).any(axis=1)
    if len(rows := np.flatnonzero(is_short & ~is_complete & (has_gap | has_full_disk))):
        every = np.ones(len(rows), dtype=np.bool_)
        route = group_map.route(groups[rows], disks[rows], may_repair=every, may_move=~every)
        is_next = route.depths == 0 if piece is None else route.pieces == piece
        rows = rows[route.rows[is_next]]
        targets = route.targets[is_next]
        is_full = free_bytes[targets] < sizes[rows]
        reasons[rows] = np.where(is_full, Block.NO_ROOM, Block.NONE)
        full_disks[rows[is_full]] = targets[is_full]
    return Blocks(reasons, full_disks)


def count_gaps(group_map: GroupMap, is_lost: Mask) -> int:
    """Return how many pieces of the groups have a disk at the start, and none without the disks ``is_lost``."""
    groups, disks = group_map.cluster.predict_loss(is_lost)
    return max(0, int(np.count_nonzero(disks < 0) - np.count_nonzero(group_map.start_disks[groups] < 0)))


class BlockedGroups(NamedTuple):
    """The placement group of each waiting chunk or stripe, what blocks it, and the spread rule of the groups."""

    groups: Ints
    blocks: Blocks
    rule: SpreadRule | None

    def summarize(self, disks: Sequence[Disk]) -> Iterator[BackfillBlocked]:
        """Yield a fact for each cause, given all disks of the cluster."""
        for block in (Block.NO_DISK, Block.NO_ROOM):
            is_blocked = self.blocks.reasons == block
            if not (count := len(np.unique(self.groups[is_blocked]))):
                continue
            fact = BackfillBlocked(groups=count, reason=block.explain(self.rule), full_disk="", used=0.0)
            if block is Block.NO_ROOM:
                disk = disks[int(np.bincount(self.blocks.full_disks[is_blocked]).argmax())]
                fact = replace(fact, full_disk=disk.name, used=disk.used_bytes / disk.capacity_bytes)
            yield fact

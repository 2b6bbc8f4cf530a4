"""Placement on copysets: a few groups of servers that are fixed beforehand. Base of ``copyset`` and ``tiered``."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import numpy.typing as npt
from pydantic import PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import fill_in_blocks
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import (
    DistinctRacksPlacement,
    Ints,
    PlacementImpossible,
    Servers,
    free_servers,
)


class FixedGroupsPlacement(DistinctRacksPlacement):
    """Places all replicas of a chunk on one uniformly random copyset; a subclass's ``prepare`` builds them.

    If no copyset has room on all its servers, or a repair finds none that contains the surviving replicas, servers are
    chosen one by one by ``next_server``.
    """

    #: All copysets of the cluster, int64[copysets, replicas]. Those of a dead server wait for its return.
    _sets: Ints | None = PrivateAttr(default=None)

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
        usable = np.zeros(view.count, dtype=np.bool_)
        usable[free_servers(view, existing, exclude, size_bytes)] = True
        sets = self.copysets
        fits = usable[sets].sum(axis=1) >= replicas
        for server in existing:
            fits &= (sets == server).any(axis=1)
        candidates = sets[fits]
        if len(candidates):
            chosen = candidates[stream.integer(len(candidates))]
            members = chosen[usable[chosen]]
            return tuple(self.in_order(members[stream.permutation(len(members))])[:replicas].tolist())
        # The copyset of the survivors has lost a member: servers outside of it replace it, chosen one by one.
        return super().place(
            view, replicas, stream, writer=writer, exclude=exclude, existing=existing, size_bytes=size_bytes
        )

    def in_order(self, members: Ints) -> Ints:
        """Return a copyset's servers in replica order: the first is the chunk's primary."""
        return members

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Choose a copyset for each chunk, uniformly at random among those with room for it."""

        def draw(filling: ClusterView, rows: int, size_bytes: int) -> Ints:
            usable = filling.usable((), size_bytes)
            sets = self.copysets[usable[self.copysets].all(axis=1)]
            if not len(sets):
                raise PlacementImpossible("no copyset has room on all its servers")
            return sets[(stream.uniforms(rows) * len(sets)).astype(np.int64)]

        return fill_in_blocks(self, view, replicas, stream, sizes, draw)

    @property
    def copysets(self) -> Ints:
        """All copysets (fixed server sets): int64[copysets, replicas]. Raises RuntimeError before ``prepare``."""
        if self._sets is None:
            raise RuntimeError(f"{type(self).__name__}.prepare must be called before anything is placed")
        return self._sets

"""The ``cell`` policy: keeps all replicas of a chunk within one small, fixed group of servers."""

from collections.abc import Sequence
from typing import Any, ClassVar, Literal

import numpy as np
import numpy.typing as npt
from pydantic import Field, PrivateAttr

from feitian_sim.kernel import ScenarioError, Stream
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.placement.bulk import (
    draw_fitting,
    draw_within,
    mask_not_taken,
    place_in_blocks,
    require_distinct_domains,
)
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.members import Members, can_hold
from feitian_sim.pangu.placement.policy import (
    Ints,
    Mask,
    PlacementImpossible,
    PlacementPolicy,
    RepairChoice,
    Sampling,
    Servers,
    distinct,
    free_servers,
    mask_all_distinct,
    on_other_domains,
)
from feitian_sim.pangu.placement.rule import Chooser, SpreadRule


class CellPlacement(PlacementPolicy):
    """Partitions the servers into cells that span many racks, and keeps each chunk in one cell.

    The replicas of a chunk are on distinct racks. This is how storage is partitioned in practice: MinIO's erasure sets,
    the cells of Amazon ("Reducing the scope of impact with cell-based architecture", AWS Well-Architected, 2023),
    partitioned clusters in the terms of Cidon et al. (Copysets, ATC 2013). Data is lost only if R servers of one cell
    fail together, where R is the number of replicas. N servers in cells of size c use at most ``N / c * C(c, R)``
    copysets, and the scatter width is c - 1. A server is rebuilt only from the c - 1 others of its cell, so repair is
    slow, and a cell that fails loses much data at once. Within a cell, load is even if servers are equal, which the
    policy assumes; small servers fill first. A cluster grows by whole cells, and no existing data moves.

    Cells have at most ``cell_size`` servers, unless they need more to keep R pieces apart, and differ in size by at most
    one. But if a chunk spans most of a few equal racks, a cell takes equally many servers of each rack, as MinIO's sets
    do of each host: a rack's only server in a cell would get the load of two. A repair that finds no room in the chunk's
    cell uses a server outside it. Servers that join on too few racks for cells of their own enlarge the existing cells,
    even beyond ``cell_size``.
    """

    spreads_over: ClassVar[tuple[str, ...]] = ("zone", "rack")

    kind: Literal["cell"] = "cell"
    cell_size: int = Field(
        default=12,
        ge=1,
        description="Servers in a cell, at most (count); default 12. Source: MinIO, whose erasure sets have 2 to 16 "
        "drives.",
    )

    _cell: Ints | None = PrivateAttr(default=None)
    _replicas: int = PrivateAttr(default=1)
    #: The limits on a chunk's pieces in each failure domain, set by :meth:`given`. None: one piece on each rack.
    _spread_rule: SpreadRule | None = PrivateAttr(default=None)
    _members: Members = PrivateAttr(default_factory=Members)

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Split the joined servers into fixed groups (cells), round-robin by rack, so that each spans many racks."""
        self._replicas = replicas
        self._members = Members.from_initial_view(view, replicas, self._spread_rule)
        joined = np.flatnonzero(self._members.restrict(view).capacity_bytes)
        self._cell, count = self._split(view, joined, stream, max_count=len(joined))
        rule = self._spread_rule
        # A spread rule without ``even`` is taken as stated by the user, and must hold in cells of the configured size.
        has_stated_spread_rule = rule is not None and not rule.even
        if not has_stated_spread_rule and can_hold(view, self._cell >= 0, replicas, rule):
            # Form fewer and larger cells until each can hold a chunk.
            while not self._can_all_hold(view, self._cell, count):
                self._cell, count = self._split(view, joined, stream, max_count=count - 1)
        if rule is None:
            return
        for cell in range(count):
            is_member = self._cell == cell
            if rule.room(view, is_member * replicas, replicas) < replicas:
                raise ScenarioError(
                    f"a cell of {pluralize(int(np.sum(is_member)), 'server')} cannot keep the spread "
                    f"rule {rule} for {replicas} pieces: raise cell_size"
                )

    def add_servers(self, view: ClusterView, servers: Sequence[int], stream: Stream) -> None:
        """Form new cells of the new servers. If those could not hold a chunk, each server joins the smallest cell."""
        new = self._members.add(servers)
        if not len(new):
            return
        view = self._members.restrict(view)
        cells = self.cells.copy()
        added, count = self._split(view, new, stream, max_count=len(new))
        if self._can_all_hold(view, added, count):
            cells[new] = cells.max() + 1 + added[new]
        else:
            for server in new:
                cells[server] = np.bincount(cells[cells >= 0], minlength=1).argmin()
        self._cell = cells

    def _can_all_hold(self, view: ClusterView, cells: Ints, count: int) -> bool:
        """Return whether each of ``count`` cells has a place for all pieces of a chunk."""
        if self._spread_rule is not None:
            return all(can_hold(view, cells == cell, self._replicas, self._spread_rule) for cell in range(count))
        racks_of_cells = np.unique(np.column_stack([cells, view.rack])[cells >= 0], axis=0)
        return bool(np.bincount(racks_of_cells[:, 0], minlength=count).min() >= self._replicas)

    def _split(self, view: ClusterView, servers: Ints, stream: Stream, *, max_count: int) -> tuple[Ints, int]:
        """Return the cell of each server of the view, -1 for all but ``servers``, and the number of cells."""
        count = max(1, min(-(-len(servers) // self.cell_size), len(servers) // max(1, self._replicas), max_count))
        racks, index, sizes = np.unique(view.rack[servers], return_inverse=True, return_counts=True)
        order = np.lexsort((stream.uniforms(len(servers)), stream.permutation(len(racks))[index]))
        if self._spread_rule is not None:
            # Every cell gets an even share of each zone and power domain too.
            order = order[np.lexsort((view.power_domain[servers[order]], view.zone[servers[order]]))]
        cells = np.full(view.count, -1, dtype=np.int64)
        turns = np.arange(len(servers))
        if len(np.unique(sizes)) == 1 and sizes[0] > count and len(racks) < 2 * self._replicas:
            # A row has one server of each rack, and a cell consists of whole rows.
            rows = int(sizes[0])
            max_rows = max(1, self.cell_size // len(racks))
            min_rows = -(-self._replicas // len(racks))
            count = max(1, min(-(-rows // max_rows), rows // min_rows, max_count))
            turns %= rows
        cells[servers[order]] = turns % count
        return cells, count

    def given(self, rule: SpreadRule) -> CellPlacement:
        """Return a copy whose cells can each keep ``rule``; its ``prepare`` raises ScenarioError if one cannot."""
        made = self.model_copy(deep=True)
        made._spread_rule = rule
        return made

    def pools(self, view: ClusterView) -> Ints:
        """Return the cell of each server; -1 for all before ``prepare``."""
        return np.full(view.count, -1) if self._cell is None else self._cell

    def chooser(
        self, view: ClusterView, existing: Sequence[int], stream: Stream, writer: int | None, size_bytes: int
    ) -> Chooser:
        """Choose a random legal server, in the cell of the chunk's first server if that has one."""

        def choose(legal: Ints, so_far: Sequence[int]) -> int:
            near = legal[self.cells[legal] == self.cells[so_far[0]]] if len(so_far) else legal
            return int(stream.choice(near if len(near) else legal))

        return choose

    def place(self, view: ClusterView, replicas: int, stream: Stream, **requested: Any) -> tuple[int, ...]:
        """See :class:`PlacementPolicy`. A write of fewer pieces (``pangu.min_pieces``) needs fewer racks in its cell."""
        policy = self
        if replicas < self._replicas and not len(requested.get("existing", ())):
            policy = self.model_copy()
            policy._replicas = replicas
        return PlacementPolicy.place(policy, view, replicas, stream, **requested)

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
        """Choose the first replica in any server group (cell) with room, and the rest on its other racks."""
        free = free_servers(view, chosen, exclude, size_bytes)
        if not len(chosen):
            whole = self._select_in_whole_cells(view, free)
            if not len(whole):
                racks = len(np.unique(view.rack[free]))
                raise PlacementImpossible(
                    f"{self._replicas} replicas need a cell with as many racks with a living server that has room; "
                    f"no cell has, with {pluralize(racks, 'rack')} in all"
                )
            return int(stream.choice(whole))
        near = free[self.cells[free] == self.cells[chosen[0]]]
        if relaxed:
            is_other_rack = ~np.isin(view.rack, view.rack[list(chosen)])
            preferences = (
                near[is_other_rack[near]],  # In the cell, on another rack.
                near,  # In the cell, on any rack.
                free[is_other_rack[free]],  # In any cell, on another rack.
                free,  # Anywhere.
            )
            return int(stream.choice(next(servers for servers in preferences if len(servers))))
        if not len(near):
            raise PlacementImpossible(f"the cell of server {chosen[0]} has no room for another replica")
        return int(stream.choice(on_other_domains(view, near, chosen, view.rack, "racks", relaxed)))

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place chunks in bulk: the first replica anywhere, the rest on other racks of its server group (cell)."""
        return place_in_blocks(self, view, replicas, stream, sizes, self._draw_next_replicas)

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Return whether all ``servers`` are on different racks and in the same server group (cell)."""
        return distinct(view, servers, view.rack) and len(np.unique(self.cells[list(servers)])) <= 1

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """For each row of servers, return whether they are on different racks of one server group (cell)."""
        cells = self.cells[rows]
        together: Mask = (cells == cells[:, :1]).all(axis=1)
        return mask_all_distinct(view.rack[rows]) & together

    def describe_repair(self) -> RepairChoice:
        """Repairs go to any other rack of the cell."""
        return RepairChoice(rule=SpreadRule(rack=1), sampling=Sampling(), pools=self.cells)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Pick a repair target per row of ``holders``: a free server of the same server group, on another rack."""
        drawn = np.full(len(holders), -1)
        has_room = np.isin(self.cells[holders[:, 0]], self.cells[free])
        drawn[has_room] = self._draw_next_replicas(view, free, holders[has_room], stream)
        return drawn

    @property
    def cells(self) -> Ints:
        """Each server's cell, or -1 if it has no disks or has not joined. Raises RuntimeError before ``prepare``."""
        if self._cell is None:
            raise RuntimeError("CellPlacement.prepare must be called before anything is placed")
        return self._cell

    def list_pairs(self, servers: Ints, max_count: int) -> Ints | None:
        """Return each of ``servers`` beside each of them in its cell: int64[pairs, 2]. None above ``max_count``."""
        cells = self.cells[servers]
        groups = [servers[cells == cell] for cell in np.unique(cells)]
        if sum(len(members) ** 2 for members in groups) > max_count:
            return None
        firsts = [np.repeat(members, len(members)) for members in groups]
        seconds = [np.tile(members, len(members)) for members in groups]
        return np.column_stack([np.concatenate(firsts), np.concatenate(seconds)])

    def _draw_next_replicas(self, view: ClusterView, free: Ints, chosen: Ints, stream: Stream) -> Ints:
        """Draw each chunk's next server, or -1 if none fits. ``chosen``: its servers so far, [chunks, replicas]."""
        if not chosen.shape[1]:
            whole = self._select_in_whole_cells(view, free)
            return draw_fitting(whole, chosen, stream, mask_not_taken) if len(whole) else np.full(len(chosen), -1)
        return draw_within(free, self.cells, chosen[:, 0], chosen, stream, require_distinct_domains(view.rack))

    def _select_in_whole_cells(self, view: ClusterView, free: Ints) -> Ints:
        """Return the servers in ``free`` whose server group (cell) has room on enough racks for all replicas."""
        cell, rack = self.cells[free], view.rack[free]
        has_rack = np.zeros((int(self.cells.max(initial=0)) + 1, int(view.rack.max(initial=0)) + 1), dtype=np.bool_)
        has_rack[cell, rack] = True
        whole: Ints = free[has_rack.sum(axis=1)[cell] >= self._replicas]
        return whole

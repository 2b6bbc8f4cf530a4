"""``node-group``: the first replica anywhere, the others on the next few servers of a ring."""

from collections.abc import Sequence
from typing import ClassVar, Literal

import numpy as np
import numpy.typing as npt
from pydantic import Field, PrivateAttr

from feitian_sim.kernel import Stream
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.placement.bulk import (
    draw_again_until,
    draw_fitting,
    mask_not_taken,
    place_in_blocks,
    require_distinct_domains,
)
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.members import Members
from feitian_sim.pangu.placement.policy import (
    Ints,
    Mask,
    PlacementPolicy,
    RepairChoice,
    Sampling,
    Servers,
    distinct,
    free_servers,
    mask_all_distinct,
    on_other_domains,
)
from feitian_sim.pangu.placement.rule import SpreadRule


class NodeGroupPlacement(PlacementPolicy):
    """Places the first replica anywhere, and the others among the next few servers of a ring (HDFS-1094).

    All replicas are on distinct racks. This is the rule that Facebook used, as analyzed by Cidon et al. (Copysets, ATC
    2013). With R replicas and a window of S servers, a ring of N > 2 S servers has ``N * C(S, R - 1)`` copysets if every
    server is its own rack (275,000 for N = 5,000, R = 3, S = 11), and fewer if a window holds two servers of one rack.
    That is far fewer than the ``C(N, R)`` of random placement, but more than the minimum for the same scatter width. The
    scatter width is 2 S: a server shares chunks with, and is rebuilt from, its S neighbours on each side. Load is even,
    as every server is drawn first equally often.

    The policy assumes equal servers: small ones fill first. The published code keeps a second window, of racks. Here the
    ring interleaves the racks instead, with each rack's servers evenly spaced, so that the next servers are on other
    racks. If no server in the window fits, the first suitable server after the window is used.
    """

    spreads_over: ClassVar[tuple[str, ...]] = ("zone", "rack")
    keeps_no_rule: ClassVar[str] = "its window of the ring decides which servers share a chunk; use placement: copyset"

    kind: Literal["node-group"] = "node-group"
    machine_window: int = Field(
        default=10,
        ge=1,
        description="Servers of the ring after a chunk's first, where its others are (count); default 10. "
        "Source: HDFS-1094; Cidon et al., ATC 2013, section 2.",
    )

    #: Servers in order of the ring, and where in the ring each server is; -1 until it has joined.
    _ring: Ints | None = PrivateAttr(default=None)
    _position: Ints | None = PrivateAttr(default=None)
    _members: Members = PrivateAttr(default_factory=Members)

    def prepare(self, view: ClusterView, replicas: int, stream: Stream) -> None:
        """Arrange the joined servers in a ring that interleaves the racks, spacing each rack's servers evenly."""
        self._members = Members.from_initial_view(view, replicas)
        joined = np.setdiff1d(np.arange(view.count), sorted(self._members.waiting))
        self._set_ring(view, _interleave_racks(view, joined))

    def add_servers(self, view: ClusterView, servers: Sequence[int], stream: Stream) -> None:
        """Insert the new servers into the ring at even distances. Older chunks may then span more than a window."""
        new = self._members.add(servers)
        if not len(new):
            return
        ring, _ = self._order()
        places = (np.arange(len(new)) * len(ring) + stream.integer(max(1, len(ring)))) // len(new)
        self._set_ring(view, np.insert(ring, places, _interleave_racks(view, new)))

    def _set_ring(self, view: ClusterView, ring: Ints) -> None:
        self._ring = ring
        self._position = np.full(view.count, -1, dtype=np.int64)
        self._position[ring] = np.arange(len(ring))

    def rejection_reason(self, width: int) -> str:
        """Return an error message if ``machine_window`` is below ``width - 1`` servers, otherwise ""."""
        if self.machine_window >= width - 1:
            return ""
        remedy = f"write {{kind: node-group, machine_window: {2 * width}}}"
        return f"a window of {pluralize(self.machine_window, 'server')} is too small: {remedy}"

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
        """Choose the first replica anywhere, and later replicas from the window that follows it on the ring.

        A repair chooses a server that keeps all replicas within one window.
        """
        free = free_servers(view, chosen, exclude, size_bytes)
        if not len(chosen):
            return int(stream.choice(free))
        free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed)
        after = self._count_steps_after(free, chosen[0])
        if relaxed:
            # Which of the survivors was the first is not known: any window that holds all of them will do.
            beside = np.broadcast_to(np.array(chosen, dtype=np.int64), (len(free), len(chosen)))
            near = free[self._compute_spans(np.column_stack([beside, free])) <= self.machine_window]
        else:
            near = free[after <= self.machine_window]
        return int(stream.choice(near)) if len(near) else int(free[np.argmin(after)])

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place chunks in bulk: the first replica anywhere, the rest on other racks just after it on the ring."""
        return place_in_blocks(self, view, replicas, stream, sizes, self._draw_next_replicas)

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Return whether all ``servers`` are on different racks and within ``machine_window`` ring steps."""
        return distinct(view, servers, view.rack) and bool(
            self._compute_spans(np.array([servers], dtype=np.int64))[0] <= self.machine_window
        )

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """For each row of servers, return whether they are on different racks and close enough on the ring."""
        return mask_all_distinct(view.rack[rows]) & (self._compute_spans(rows) <= self.machine_window)

    def describe_repair(self) -> RepairChoice:
        """Repairs go to any other rack within the window."""
        _, positions = self._order()
        return RepairChoice(rule=SpreadRule(rack=1), sampling=Sampling(), positions=positions, window=self.machine_window)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Pick a repair target per row: a free server on another rack, near the other replicas on the ring."""
        ring, position = self._order()
        usable = np.zeros(view.count, dtype=np.bool_)
        usable[free] = True
        window = min(self.machine_window, view.count - 1)
        offsets = min(2 * window + 1, len(ring))

        def propose(rows: Ints) -> Ints:
            step = (stream.uniforms(len(rows)) * offsets).astype(np.int64) - window
            near: Ints = ring[(position[holders[rows, 0]] + step) % len(ring)]
            return near

        def fits(servers: Ints, beside: Ints) -> Mask:
            return usable[servers] & self.satisfied_many(view, np.column_stack([beside, servers]))

        return draw_again_until(propose, holders, fits)

    def list_pairs(self, servers: Ints, max_count: int) -> Ints | None:
        """Return each of ``servers`` beside each server of its window: int64[pairs, 2]. None above ``max_count``."""
        ring, position = self._order()
        steps = np.arange(1, min(self.machine_window, len(ring) - 1) + 1)
        if len(servers) * len(steps) > max_count:
            return None
        partners = ring[(position[servers, np.newaxis] + steps) % len(ring)]
        return np.column_stack([np.repeat(servers, len(steps)), partners.ravel()])

    def _draw_next_replicas(self, view: ClusterView, free: Ints, chosen: Ints, stream: Stream) -> Ints:
        if not chosen.shape[1]:
            return draw_fitting(free, chosen, stream, mask_not_taken)
        ring, position = self._order()
        usable = np.zeros(view.count, dtype=np.bool_)
        usable[free] = True
        other_rack = require_distinct_domains(view.rack)
        window = min(self.machine_window, len(ring) - 1)
        first = position[chosen[:, 0]]

        def propose(rows: Ints) -> Ints:
            step = 1 + (stream.uniforms(len(rows)) * window).astype(np.int64)
            near: Ints = ring[(first[rows] + step) % len(ring)]
            return near

        return draw_again_until(propose, chosen, lambda servers, beside: usable[servers] & other_rack(servers, beside))

    def _count_steps_after(self, servers: Ints, first: int) -> Ints:
        """Number of steps of the ring from the first server to each of these."""
        ring, position = self._order()
        steps: Ints = (position[servers] - position[first]) % len(ring)
        return steps

    def _compute_spans(self, rows: Ints) -> Ints:
        """Return the length of the shortest arc of the ring that covers each row of servers."""
        ring, position = self._order()
        ordered = np.sort(position[rows], axis=1)
        # The longest way between neighbours, around the end too, is what the row leaves out.
        around = ordered[:, :1] + len(ring) - ordered[:, -1:]
        spans: Ints = len(ring) - np.concatenate([np.diff(ordered, axis=1), around], axis=1).max(axis=1)
        return spans

    def _order(self) -> tuple[Ints, Ints]:
        if self._ring is None or self._position is None:
            raise RuntimeError("NodeGroupPlacement.prepare must be called before anything is placed")
        return self._ring, self._position


def _interleave_racks(view: ClusterView, servers: Ints) -> Ints:
    """Return ``servers`` in an order in which those of each rack are evenly spaced."""
    by_rack = servers[np.argsort(view.rack[servers], kind="stable")]
    _, first, sizes = np.unique(view.rack[by_rack], return_index=True, return_counts=True)
    within = np.arange(len(servers)) - np.repeat(first, sizes)
    return by_rack[np.argsort((2 * within + 1) / np.repeat(sizes, sizes), kind="stable")]

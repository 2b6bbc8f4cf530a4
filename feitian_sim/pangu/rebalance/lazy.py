"""``lazy``: nothing is moved; new and repaired replicas go to the emptiest servers."""

from collections.abc import Sequence
from typing import Literal

import numpy as np
import numpy.typing as npt
from pydantic import Field

from feitian_sim.kernel import Ratio, Stream
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import (
    Ints,
    Mask,
    PlacementImpossible,
    PlacementPolicy,
    RepairChoice,
    Servers,
    find_repair_choice,
    obeying,
)
from feitian_sim.pangu.placement.rule import SpreadRule
from feitian_sim.pangu.placement.wrapper import PlacementWrapper
from feitian_sim.pangu.rebalance.rebalancer import Move, Rebalancer, Situation


class LazyRebalance(Rebalancer):
    """New and repaired replicas go to servers that are more than ``margin`` emptier than the cluster.

    Source: GFS, SOSP 2003, sec. 4.1 and 4.3 (new replicas on servers with below-average disk use; "gradually fills up a
    new chunkserver rather than instantly swamps it"). Expected: no byte is copied; the imbalance shrinks as fast as data
    is written; and meanwhile all writes concentrate on the few new servers, which the other rebalancers avoid.
    """

    kind: Literal["lazy"] = "lazy"
    margin: Ratio = Field(
        default=0.05,
        ge=0,
        description="How much emptier than the whole cluster a server must be to be preferred (a share of its "
        "capacity); default 5%. Source: a few chunks beyond the noise of random placement.",
    )

    def plan(self, situation: Situation) -> list[Move]:
        """No moves."""
        return []

    def placement(self, policy: PlacementPolicy) -> PlacementPolicy:
        """Wrap ``policy`` so that it tries the emptier servers first."""
        return EmptierFirst.wrap(policy, self.margin)

    @property
    def active(self) -> bool:
        """False: it never plans a move."""
        return False


class EmptierFirst(PlacementWrapper):
    """Wraps a placement policy, restricting it to the emptier servers whenever they can satisfy its rule."""

    margin: float = 0.05

    @classmethod
    def wrap(cls, inner: PlacementPolicy, margin: float) -> EmptierFirst:
        """Policy ``inner``, restricted to the emptier servers."""
        policy = cls(margin=margin)
        policy._inner = inner
        return policy

    @property
    def rule(self) -> SpreadRule | None:
        """The spread rule of the inner policy."""
        return self._inner.rule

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
        """As many replicas as possible on the emptier servers, the others wherever the inner policy puts them."""
        chosen = list(existing)
        fuller = self._list_fuller_servers(view)
        # A new chunk gets emptier servers as far as the rule allows. A policy that wants to choose all replicas at once
        # (copyset) still completes those that are there already.
        while fuller and len(chosen) < len(existing) + replicas:
            try:
                (server,) = self._inner.place(
                    view, 1, stream, writer=writer, exclude=(*exclude, *fuller), existing=chosen, size_bytes=size_bytes
                )
            except PlacementImpossible:
                break
            if not self._inner.satisfied(view, [*chosen, server]):
                break
            chosen.append(int(server))
        missing = len(existing) + replicas - len(chosen)
        if missing:
            chosen += self._inner.place(
                view, missing, stream, writer=writer, exclude=exclude, existing=chosen, size_bytes=size_bytes
            )
        if self.rule is not None and fuller and not self.satisfied(view, chosen):
            # Completing a chunk relaxes the rule, as a repair does.
            return self._inner.place(
                view, replicas, stream, writer=writer, exclude=exclude, existing=existing, size_bytes=size_bytes
            )
        return tuple(chosen[len(existing) :])

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """The inner policy places the dataset, since it exists before any imbalance."""
        return self._inner.place_many(view, count, replicas, stream, sizes)

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Delegates to the inner policy."""
        return self._inner.satisfied(view, servers)

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """Delegates to the inner policy."""
        return obeying(self._inner, view, rows)

    def describe_repair(self) -> RepairChoice:
        """The inner policy's rule holds, but each choice depends on the present fill."""
        return find_repair_choice(self._inner)._replace(sampling=None, prefers_planned=False, waits_for_planned=False)

    def _list_fuller_servers(self, view: ClusterView) -> list[int]:
        """Return the servers that are not at least ``margin`` emptier than the mean; [] if that is all servers."""
        members = view.alive & view.accepting & (view.capacity_bytes > 0)
        mean = int(view.used_bytes[members].sum()) / max(1, int(view.capacity_bytes[members].sum()))
        emptier = members & (view.used_ratio() < mean - self.margin)
        return np.flatnonzero(~emptier).tolist() if emptier.any() else []

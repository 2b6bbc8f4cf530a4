"""The ``available-space`` policy: samples two servers and favors the one with lower disk use."""

from collections.abc import Sequence
from typing import ClassVar, Literal

import numpy as np
import numpy.typing as npt
from pydantic import Field

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.by_rule import repair_by_rule
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.in_turn import place_in_turn
from feitian_sim.pangu.placement.policy import (
    DistinctRacksPlacement,
    Ints,
    Sampling,
    Servers,
)
from feitian_sim.pangu.placement.rule import SpreadRule


class AvailableSpacePlacement(DistinctRacksPlacement):
    """Places replicas on distinct racks, picking the emptier of two servers with probability 0.6.

    Follows AvailableSpaceRackFaultTolerantBlockPlacementPolicy (HDFS-8131, HDFS-15288). If the utilizations of the two
    sampled servers differ by less than ``tolerance`` (HDFS-16277), the first is chosen; otherwise the emptier one is
    chosen with probability ``preference``. An empty server among full ones receives 1.2 times the mean number of new
    replicas with a preference of 0.6, and twice the mean with a preference of 1. So new servers are not flooded with
    writes, but usage evens out slowly, and below the tolerance the spread equals that of ``rack-spread``. Scatter width,
    losses in failure bursts, and repair are also the same as for ``rack-spread``.
    """

    has_fixed_groups: ClassVar[bool] = False

    kind: Literal["available-space"] = "available-space"
    preference: float = Field(
        default=0.6,
        ge=0.5,
        le=1.0,
        description="Probability of the less used of two (ratio); default 0.6. Source: HDFS, "
        "dfs.namenode.available-space-block-placement-policy.balanced-space-preference-fraction.",
    )
    tolerance: float = Field(
        default=0.05,
        ge=0.0,
        le=1.0,
        description="Two servers whose shares of used space differ by less count as equal (ratio); default 0.05. "
        "Source: HDFS-16277.",
    )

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
        """Sample two servers on racks that the chunk does not use yet, and return one, favoring the emptier."""
        free = self._find_candidates(view, chosen, exclude, size_bytes, relaxed)
        first, second = (int(stream.choice(free)) for _ in range(2))
        gap = float(view.used_ratio()[first] - view.used_ratio()[second])
        emptier = stream.uniform() < self.preference
        if gap == 0.0 or abs(gap) < self.tolerance:
            return first
        return second if (gap > 0.0) == emptier else first

    def sampling(self) -> Sampling:
        """Under a spread rule, choose one of two legal servers, favoring the emptier."""
        return Sampling(2, self.preference, self.tolerance)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row of ``holders``, on another rack where there is one."""
        return repair_by_rule(SpreadRule(rack=1), self.sampling(), view, free, holders, stream)

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place the chunks one at a time, so that each choice sees the space used by the earlier chunks."""
        return place_in_turn(
            policy=self,
            view=view,
            replicas=replicas,
            stream=stream,
            sizes=sizes,
            choices=2,
            preference=self.preference,
            tolerance=self.tolerance,
        )

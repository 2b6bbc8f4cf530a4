"""``rack-spread``: every replica on another rack."""

from typing import ClassVar, Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import draw_fitting, place_in_blocks, require_distinct_domains
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import (
    DistinctRacksPlacement,
    Ints,
    Sampling,
    Servers,
)


class RackSpreadPlacement(DistinctRacksPlacement):
    """Places each replica on a random server of a different rack.

    Follows BlockPlacementPolicyRackFaultTolerant (HDFS-7891). A chunk survives the loss of fewer racks than it has
    replicas; all repair crosses racks. Assumes equal servers, as HDFS does: small ones fill first, until HDFS's Balancer
    evens out the utilization.
    """

    has_fixed_groups: ClassVar[bool] = False

    kind: Literal["rack-spread"] = "rack-spread"

    def sampling(self) -> Sampling:
        """Under a spread rule, choose uniformly among the legal servers."""
        return Sampling()

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place chunks in bulk, redrawing any server whose rack the chunk already uses."""
        other_rack = require_distinct_domains(view.rack)
        return place_in_blocks(
            self,
            view,
            replicas,
            stream,
            sizes,
            lambda _, free, chosen, draws: draw_fitting(free, chosen, draws, other_rack),
        )

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row of ``holders``: a random free server on another rack."""
        return draw_fitting(free, holders, stream, require_distinct_domains(view.rack))

"""``rack-spread``: every replica on another rack."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import apart, draw_fitting, place_in_blocks
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import (
    Ints,
    Mask,
    PlacementPolicy,
    Servers,
    all_differ,
    distinct,
    free_servers,
    on_other_domains,
)


class RackSpreadPlacement(PlacementPolicy):
    """Places each replica on a random server of a different rack.

    Follows BlockPlacementPolicyRackFaultTolerant (HDFS-7891). A chunk survives the loss of fewer racks than it has
    replicas; all repair crosses racks. Assumes equal servers, as HDFS does: small ones fill first, until HDFS's Balancer
    evens out the utilization.
    """

    kind: Literal["rack-spread"] = "rack-spread"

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
        """Choose a random free server on a rack that the chunk does not use yet."""
        free = free_servers(view, chosen, exclude, size_bytes)
        return int(stream.choice(on_other_domains(view, free, chosen, view.rack, "racks", relaxed)))

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place chunks in bulk, redrawing any server whose rack the chunk already uses."""
        other_rack = apart(view.rack)
        return place_in_blocks(
            self,
            view,
            replicas,
            stream,
            sizes,
            lambda _, free, chosen, draws: draw_fitting(free, chosen, draws, other_rack),
        )

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Return whether all ``servers`` are on different racks."""
        return distinct(view, servers, view.rack)

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """For each row of servers, return whether they are all on different racks."""
        return all_differ(view.rack[rows])

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row of ``holders``: a random free server on another rack."""
        return draw_fitting(free, holders, stream, apart(view.rack))

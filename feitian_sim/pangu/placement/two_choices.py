"""The ``two-choices`` policy: samples two servers and picks the less full."""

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


class TwoChoicesPlacement(DistinctRacksPlacement):
    """Places each replica on the less full of two random servers, on distinct racks.

    See Mitzenmacher, IEEE TPDS 2001. With d = ``choices`` and n servers, the fullest server exceeds the mean by about
    ``ln ln n / ln d`` chunks, regardless of the number of chunks (Berenbrink et al., SIAM J. Comput. 2006); with a single
    choice the excess is ``sqrt(2 k ln n)`` for a mean of k. Otherwise the policy behaves like ``rack-spread``. Any
    servers of distinct racks may share a chunk, so the scatter width is the whole cluster, and repair is fully parallel
    and always crosses racks. With many chunks, data is lost whenever as many servers fail at once as a chunk has
    replicas. Added servers attract new chunks until they are as full as the rest; existing data does not move. Servers of
    different sizes reach equal utilization, except that a server larger than ``choices`` times the mean is not sampled
    often enough.
    """

    has_fixed_groups: ClassVar[bool] = False

    kind: Literal["two-choices"] = "two-choices"
    choices: int = Field(
        default=2,
        ge=1,
        le=64,
        description="Servers drawn for a replica, of which the less full is taken (count); default 2. "
        "Source: Mitzenmacher, IEEE TPDS 2001.",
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
        """Choose the least full of ``choices`` random servers on racks that the chunk does not use yet."""
        free = self._find_candidates(view, chosen, exclude, size_bytes, relaxed)
        drawn = free[(stream.uniforms(self.choices) * len(free)).astype(np.int64)]
        # The first drawn of equally full ones: with the lowest index, all chunks would go to the same server.
        return int(drawn[int(np.argmin(view.used_ratio()[drawn]))])

    def sampling(self) -> Sampling:
        """Under a spread rule, choose the least full of ``choices`` legal servers."""
        return Sampling(self.choices)

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row of ``holders``, on another rack where there is one."""
        return repair_by_rule(SpreadRule(rack=1), self.sampling(), view, free, holders, stream)

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place the chunks one at a time, so that each choice sees the space used by the earlier chunks."""
        return place_in_turn(self, view, replicas, stream, sizes, self.choices)

"""``random``: any distinct servers."""

from collections.abc import Sequence
from typing import ClassVar, Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import draw_fitting, mask_not_taken, place_in_blocks
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, PlacementPolicy, Sampling, Servers, free_servers


class RandomPlacement(PlacementPolicy):
    """Places replicas on distinct, uniformly random servers, ignoring racks; the baseline for comparisons.

    Assumes equal servers: small ones fill first, and full ones get nothing more. It is the fastest to rebuild, since
    every server shares chunks with every other. For the same reason, data is lost whenever as many servers fail at once
    as a chunk has replicas (Cidon et al., Copysets, ATC 2013).
    """

    has_fixed_groups: ClassVar[bool] = False
    ignores_racks: ClassVar[bool] = True

    kind: Literal["random"] = "random"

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
        """Choose a random free server that does not hold the chunk yet."""
        return int(stream.choice(free_servers(view, chosen, exclude, size_bytes)))

    def sampling(self) -> Sampling:
        """Under a spread rule, choose uniformly among the legal servers."""
        return Sampling()

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place chunks in bulk, redrawing any server that the chunk already uses."""
        return place_in_blocks(
            self,
            view,
            replicas,
            stream,
            sizes,
            lambda _, free, chosen, draws: draw_fitting(free, chosen, draws, mask_not_taken),
        )

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row of ``holders``: a random free server that is not in the row."""
        return draw_fitting(free, holders, stream, mask_not_taken)

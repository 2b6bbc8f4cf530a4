"""The ``pangu`` policy: spreads replicas over racks and power domains, and favors emptier servers."""

from collections.abc import Sequence
from math import inf
from typing import ClassVar, Literal

import numpy as np
import numpy.typing as npt
from pydantic import Field

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.bulk import draw_fitting, require_distinct_domains
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.in_turn import place_in_turn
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


class PanguPlacement(PlacementPolicy):
    """Places each replica on the least full of ``sample`` random servers on unused racks.

    Power domains are distinct too, if there are enough. Source: Alibaba Cloud help document 35108 ("chunk server disk
    usage, distribution across racks, power distribution conditions, node workloads"). Taking the emptiest of a few
    samples balances as well as taking the emptiest of all, without sending everything to one new server (Mitzenmacher,
    IEEE TPDS 2001). Servers of different sizes reach equal utilization, except that a server larger than ``sample`` times
    the mean is not sampled often enough.
    """

    has_fixed_groups: ClassVar[bool] = False
    spreads_over: ClassVar[tuple[str, ...]] = ("zone", "power_domain", "rack")

    kind: Literal["pangu"] = "pangu"
    sample: int = Field(default=4, ge=1, description="Servers drawn, of which the least full is taken; default 4.")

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
        """Choose the least full of ``sample`` random servers on racks and power domains the chunk does not use."""
        free = view.candidates(exclude, size_bytes, apart_from=() if self._is_under_rule else chosen)
        if not len(free):
            free = free_servers(view, chosen, exclude, size_bytes)
            free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed)
            # With as few power domains as replicas, sharing one is better than failing.
            free = on_other_domains(view, free, chosen, view.power_domain, "power domains", relaxed=True)
        return self._sample_emptiest(view, free, stream)

    def sampling(self) -> Sampling:
        """Under a spread rule, choose the least full of ``sample`` legal servers."""
        return Sampling(self.sample)

    def place_many(
        self, view: ClusterView, count: int, replicas: int, stream: Stream, sizes: npt.NDArray[np.int64]
    ) -> Servers:
        """Place chunks one at a time, in a compiled loop.

        With a disk use that lags, the same few servers would be emptiest for many chunks in a row. They would share far
        more chunks than other servers do, which slows their repair.
        """
        return place_in_turn(self, view, replicas, stream, sizes, self.sample, domain=view.power_domain, hashed=True)

    def satisfied(self, view: ClusterView, servers: Sequence[int]) -> bool:
        """Return whether all ``servers`` are on different racks and in different power domains."""
        return distinct(view, servers, view.rack) and distinct(view, servers, view.power_domain)

    def satisfied_many(self, view: ClusterView, rows: Ints) -> Mask:
        """For each row of servers, return whether they are all on different racks and power domains."""
        return mask_all_distinct(view.rack[rows]) & mask_all_distinct(view.power_domain[rows])

    def repair_many(self, view: ClusterView, free: Ints, holders: Ints, stream: Stream) -> Ints:
        """Draw a repair target for each row: the least full of a few servers on unused racks and power domains."""
        other_rack, other_domain = require_distinct_domains(view.rack), require_distinct_domains(view.power_domain)
        # With every power domain in the row already, sharing one is better than failing.
        both = len(np.unique(view.power_domain[free])) > holders.shape[1]

        def fits(servers: Ints, beside: Ints) -> npt.NDArray[np.bool_]:
            good = other_rack(servers, beside)
            return good & other_domain(servers, beside) if both else good

        ratios = view.used_ratio()
        emptiest = draw_fitting(free, holders, stream, fits)
        lowest, failed = ratios[emptiest], emptiest < 0
        for _ in range(1, self.sample):
            drawn = draw_fitting(free, holders, stream, fits)
            failed |= drawn < 0
            # The first drawn of equally full ones.
            emptier = ratios[drawn] < lowest
            emptiest = np.where(emptier, drawn, emptiest)
            lowest = ratios[emptiest]
        emptiest[failed] = -1
        return emptiest

    def describe_repair(self) -> RepairChoice:
        """Repairs go to a rack and a power domain that the chunk does not use."""
        return RepairChoice(rule=SpreadRule(power_domain=1, rack=1), sampling=self.sampling())

    def _sample_emptiest(self, view: ClusterView, free: Ints, stream: Stream) -> int:
        emptiest, lowest = -1, inf
        for _ in range(self.sample):
            server = free.item(int(stream.uniform() * len(free)))
            ratio = view.used_bytes.item(server) / (view.capacity_bytes.item(server) or 1)
            # The first drawn of equally full ones: with the lowest index, all chunks would go to the same server.
            if ratio < lowest:
                emptiest, lowest = server, ratio
        return emptiest

"""Finds the failures after which repair cannot spread the data as before, and simulates where the data then is."""

from collections.abc import Sequence
from dataclasses import replace
from functools import cached_property

import numpy as np
import numpy.typing as npt

from feitian_sim.experiments.planning.risk.cluster import PlacedCluster
from feitian_sim.faults.kinds.machines import MachineLoss
from feitian_sim.kernel import SECOND, YEAR
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.placement.group_map import GroupMap
from feitian_sim.pangu.recovery.blocked_backfills import count_gaps
from feitian_sim.pangu.risk.displaced import State, displaces
from feitian_sim.pangu.risk.layout import Ints
from feitian_sim.pangu.risk.sources import Source


class Displacement:
    """Provides what :mod:`feitian_sim.pangu.risk.displaced` needs to know of one cluster."""

    def __init__(self, cluster: PlacedCluster) -> None:
        self._cluster, self._placed = cluster, cluster.runs.layout
        self._layout, self._spares = cluster.layout, cluster.spares
        self._is_displacing: dict[Source, bool] = {}
        self._states: dict[tuple[tuple[int, ...], ...], State | None] = {}

    def displaces(self, source: Source) -> bool:
        """Return whether the data may be impossible to spread as before after a failure of ``source``."""
        if self._cluster.assumes_spares:
            return False
        if source not in self._is_displacing:
            if self._placed.policy.rule is None:
                # The repairs may have to put two pieces of a group on one rack.
                lacks_domains = self._has_few_racks and _loses_racks(source) and source.is_single
            else:
                lacks_domains = displaces(self._layout, source) or self._leaves_gaps(source)
            self._is_displacing[source] = lacks_domains or self._exceeds_spares(source)
        return self._is_displacing[source]

    @cached_property
    def _has_few_racks(self) -> bool:
        """Whether each piece of a group can have a rack of its own, but not after the loss of one or two racks."""
        count = len(np.unique(self._placed.view.rack[self._spares.servers]))
        return self._layout.scheme.width <= count <= self._layout.scheme.width + 1 and count < len(self._spares.servers)

    def _exceeds_spares(self, source: Source) -> bool:
        """Return whether a source destroys racks of several servers, for whose data the others may have no room."""
        if not _loses_racks(source) or not source.is_single:
            return False
        members = source.member[np.searchsorted(self._spares.server_of, self._spares.servers)]
        return int(np.bincount(members[members >= 0]).max(initial=0)) > max(1, self._spares.count)

    def _leaves_gaps(self, source: Source) -> bool:
        """Return whether a source takes out, at random times, machines or racks whose groups find no other disk."""
        if source.unit == "disk" or source.times_s or not source.is_single or self._spares.is_tight:
            return False
        return self.measure_gaps(source.list_disks(np.zeros(1, dtype=np.int64))) > 0

    @cached_property
    def _group_map(self) -> GroupMap | None:
        return self._placed.policy.create_group_map()

    def measure_gaps(self, disks: Ints) -> float:
        """Return the share of the pieces on these ``disks`` for which their placement groups find no other disk."""
        if (group_map := self._group_map) is None:
            return 0.0
        gap_count = count_gaps(group_map, np.isin(np.arange(len(group_map.usable)), disks))
        if not gap_count:
            return 0.0
        return min(1.0, gap_count / max(1, int(np.isin(group_map.disks, disks).sum())))

    def simulate_without(self, domains: tuple[tuple[int, ...], ...]) -> State | None:
        """Simulate the loss of these sets of disks, a year apart; see :data:`.displaced.Without`."""
        if domains not in self._states:
            faults = [
                MachineLoss.model_validate(
                    {
                        "kind": "machine-loss",
                        "at": f"{turn * YEAR // SECOND}s",
                        "target": {"machine": self._cluster.list_names(disks, of_machines=True), "mode": "all"},
                    }
                )
                for turn, disks in enumerate(domains)
                if disks
            ]
            outcome = self._cluster.simulate(faults, len(domains) * YEAR, keep_table=True)
            assert outcome.disks is not None
            room_bytes = np.delete(self._spares.disk_bytes, [disk for disks in domains for disk in disks]).sum()
            state = State(
                disks=outcome.disks.copy(),
                is_full=bool(room_bytes < self._placed.used_bytes.sum()),
                stays_crowded=self._placed.policy.rule is None and self._is_crowded(outcome.disks),
            )
            self._states[domains] = state if outcome.open_repairs or outcome.misplaced or state.stays_crowded else None
        return self._states[domains]

    def _is_crowded(self, disks: npt.NDArray[np.integer]) -> bool:
        """Return whether a rack has more pieces of one group on these ``disks`` than any rack has as placed."""
        layout, rack_of_disk = self._layout, self._layout.rack_of
        restored = np.where(disks == layout.device_count, layout.rows, disks)
        repaired = replace(layout, rows=restored)
        return repaired.count_max_per_domain(rack_of_disk) > layout.count_max_per_domain(rack_of_disk)

    def describe_left_out(self, sources: Sequence[Source]) -> str:
        """Return a caveat if racks are lost in bursts that force two pieces onto one rack; otherwise empty."""
        if self._placed.policy.rule is not None:
            return self._describe_broken_rule(sources)
        is_unfollowed = any(_loses_racks(source) and not self.displaces(source) for source in sources)
        if self._cluster.assumes_spares or not self._has_few_racks or not is_unfollowed:
            return ""
        racks = pluralize(self._layout.scheme.width, "rack")
        return f"that repairs put two pieces on one rack while fewer than {racks} are left"

    def _describe_broken_rule(self, sources: Sequence[Source]) -> str:
        """Return a caveat for sources that repeatedly destroy whole zones or racks in a way that no model follows."""
        names = [
            source.name
            for source in sources
            if source.effect == "loss"
            and len(source.times_s) != 1
            and source.unit == "rack"
            and len(source.domain) <= self._layout.scheme.width + 1
            and not self.displaces(source)
            and not self._cluster.assumes_spares
        ]
        return f"that repairs break the spread rule after {' and '.join(names)}" if names else ""


def _loses_racks(source: Source) -> bool:
    return source.unit == "rack" and source.effect == "loss" and not source.times_s

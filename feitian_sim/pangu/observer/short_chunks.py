"""Samples of the number of under-replicated chunks on the disks of each server, by ground truth.

Only the servers that ``cluster.sample_machines`` names are sampled, since a sample scans all their replicas while any
chunk is under-replicated.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from feitian_sim.hardware.inventory import matches
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.facts import ShortChunks
from feitian_sim.pangu.observer.ground_truth import GroundTruth


class ShortChunkSampling:
    """Samples the servers that one of ``patterns`` names."""

    def __init__(
        self, sim: Simulation, truth: GroundTruth, keepers: Iterable[LocalReplicas], patterns: Sequence[str]
    ) -> None:
        self._sim = sim
        self._truth = truth
        self._keepers = [
            keeper
            for keeper in keepers
            if any(matches(pattern, keeper.machine.name, keeper.machine.kind) for pattern in patterns)
        ]
        self._told: dict[str, int] = {}

    def sample(self) -> None:
        """Publish the count of each server for which it has changed."""
        if not self._sim.facts.wants(ShortChunks):
            return
        shortfall = self._truth.shortfall()
        is_any_short = shortfall.missing > 0
        for keeper in self._keepers:
            chunks = shortfall.short_among(keeper.store.holdings()[0]) if is_any_short else 0
            if self._told.get(keeper.machine.name) != chunks:
                self._told[keeper.machine.name] = chunks
                self._sim.emit(ShortChunks(keeper.machine.name, chunks))

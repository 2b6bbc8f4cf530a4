"""Samples of the number of under-replicated chunks on the disks of each server, by ground truth.

Only the servers that ``cluster.sample_machines`` names are sampled, since a sample scans all their replicas while any
chunk is under-replicated.
"""

from collections.abc import Iterable, Sequence

from feitian_sim.hardware.inventory import matches
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.facts.core import ShortChunks
from feitian_sim.pangu.observer.ground_truth import GroundTruth


class ShortChunkSampling:
    """Samples the number of under-replicated chunks on each server that matches one of ``patterns``."""

    def __init__(
        self, sim: Simulation, truth: GroundTruth, local_replicas: Iterable[LocalReplicas], patterns: Sequence[str]
    ) -> None:
        self._sim = sim
        self._truth = truth
        self._local_replicas = [
            replicas
            for replicas in local_replicas
            if any(matches(pattern, replicas.machine.name, replicas.machine.kind) for pattern in patterns)
        ]
        self._reported: dict[str, int] = {}

    def sample(self) -> None:
        """Publish the number of under-replicated chunks of each server whose number has changed."""
        if not self._sim.facts.wants(ShortChunks):
            return
        shortfall = self._truth.compute_shortfall()
        is_any_short = shortfall.missing > 0
        for replicas in self._local_replicas:
            chunks = shortfall.count_degraded(replicas.store.list_holdings()[0]) if is_any_short else 0
            if self._reported.get(replicas.machine.name) != chunks:
                self._reported[replicas.machine.name] = chunks
                self._sim.emit(ShortChunks(replicas.machine.name, chunks))

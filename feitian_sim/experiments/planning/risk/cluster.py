"""A scenario's cluster with its data placed, as the parts of a loss estimate share it."""

from collections.abc import Sequence
from functools import cached_property
from typing import Any

import numpy as np

from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.faults.cluster_names import build_places, parse_machine
from feitian_sim.faults.fault import Fault
from feitian_sim.pangu.placement.room import compute_headroom
from feitian_sim.pangu.risk.blocked import Spares
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.platform.batched import BatchedRuns, Outcome


class PlacedCluster:
    """The ``layout`` by disk and the ``spares`` of a scenario with data. It simulates faults on that layout."""

    def __init__(self, scenario: Scenario, runs: BatchedRuns) -> None:
        assert scenario.pangu is not None
        self.scenario, self.pangu, self.runs = scenario, scenario.pangu, runs
        self.layout = runs.layout.list_rows(scenario.pangu, is_by_disk=True)
        view = self.layout.view
        disk_bytes = np.array([disk.capacity_bytes for machine in runs.datacenter.machines for disk in machine.disks])
        disk_bytes -= compute_headroom(disk_bytes, view.copy_limit)
        self.spares = Spares(self.layout, disk_bytes * view.alive[self.layout.server_of])
        repair = scenario.durability.repair if scenario.durability else None
        self.assumes_spares = repair is not None and repair.assume_spares

    @cached_property
    def _disk_names(self) -> tuple[str, ...]:
        return build_places(self.scenario.cluster, {}).disks

    def list_names(self, disks: Sequence[int], *, of_machines: bool) -> list[str]:
        """Return the names of these disks, or of their machines."""
        names = [self._disk_names[disk] for disk in disks]
        return list(dict.fromkeys(map(parse_machine, names))) if of_machines else names

    def simulate(self, faults: Sequence[Fault], duration_ns: int, **options: Any) -> Outcome:
        """Simulate these faults in place of the scenario's, with the ``options`` of :meth:`.BatchedRuns.simulate`."""
        raise_if_requested()
        return self.runs.simulate(0, faults, duration_ns, has_operations=bool(self.scenario.operations), **options)

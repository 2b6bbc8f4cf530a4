"""A finished run, as the functions that diagnose and explain it see it."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from feitian_sim.hardware.facts import Metered
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import Tables


@dataclass(frozen=True)
class MeasuredRun:
    """A :class:`~feitian_sim.scenario.Scenario`, and the metric values and the facts of one of its runs."""

    scenario: Any
    values: Mapping[str, float]
    tables: Tables
    #: Returns a new object of the policy at a key such as ``pangu.placement``; None if it is unknown.
    create_policy: Callable[[str], Any] = lambda key: None
    #: Returns the names of the machines that have a role, such as ``pangu.master``.
    list_machines: Callable[[str], Sequence[str]] = lambda role: ()

    def get_config[Config](self, model: type[Config]) -> Config:
        """Return the scenario's section of this type, or its defaults if the scenario has none."""
        return next((section for section in vars(self.scenario).values() if type(section) is model), None) or model()

    def read_meter(self, meter: str) -> float:
        """Return a total of :class:`~feitian_sim.hardware.facts.Metered`, or 0 if there is none."""
        return self._totals.get(meter, 0.0)

    @cached_property
    def _totals(self) -> dict[str, float]:
        totals: dict[str, float] = self.tables.lookup(Metered.kind, "meter", "total")
        return totals

    def get_value(self, name: str) -> float:
        """Return the value of a metric, or 0 if the run has not measured it."""
        return self.values.get(name, 0.0)

    def get_utilization(self, *resource_types: str) -> float:
        """Return the mean utilisation, in [0, 1], of the busiest resource of these types."""
        return max(self.get_value(f"hardware.busiest_{name}_ratio") for name in resource_types)

    @property
    def duration_s(self) -> float:
        """The duration of a run."""
        return float(self.scenario.duration / SECOND)

    @property
    def zone_round_trip_s(self) -> float:
        """The longest time that crossing zones adds to a round trip; 0 without zones."""
        zones = self.scenario.cluster.zones
        if zones is None:
            return 0.0
        return float(2 * max([zones.latency, *(pair.latency for pair in zones.pairs)]) / SECOND)

    @property
    def has_only_ssds(self) -> bool:
        """Whether no server has a hard disk."""
        kinds = self.scenario.cluster.kinds
        return not any(disk.has_slow_seeks for kind in kinds for disk in kind.machine.disk_configs)

    def sum_durations_s(self, metric: str) -> float:
        """Return the sum of the sample of a metric of durations."""
        return self.values.get(f"{metric}.mean", 0.0) * self.values.get(f"{metric}.count", 0.0)

    @cached_property
    def request_s(self) -> float:
        """The time for which the loads' requests were in flight, summed over them; 0 if it is unknown."""
        if self.scenario.is_batched:
            return self.sum_durations_s("pangu.read_latency_s") + self.sum_durations_s("pangu.write_latency_s")
        return self.read_meter("load.in_flight")

    def misses_cache(self, metric: str) -> bool:
        """Whether the cache whose hit ratio is ``metric`` has misses, and the disks mostly read."""
        writes_s = self.read_meter("disk.write") + self.read_meter("disk.sync")
        return self.values.get(metric, 1.0) < 1 and self.read_meter("disk.read") > writes_s

    def divide_by_requests(self, time_s: float) -> float:
        """Return ``time_s`` as a share of :attr:`request_s`, at most 1."""
        return min(1.0, time_s / self.request_s) if self.request_s else 0.0

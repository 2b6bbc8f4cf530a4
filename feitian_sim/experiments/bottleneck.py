"""The bottleneck of repair and of the load, from the metrics of one run or their means over runs."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from feitian_sim.hardware import bottleneck_metrics as hardware
from feitian_sim.hardware.facts import Busiest
from feitian_sim.hardware.utilization import RESOURCE_TYPES
from feitian_sim.kernel.metric import Tables
from feitian_sim.pangu import bottleneck_metrics as pangu
from feitian_sim.pangu.repair_limits import LIMITS

_MAX_WIDTH = 80


@dataclass(frozen=True, slots=True)
class Bottleneck:
    """A limiting resource, and the scenario key that sets it.

    ``share``, in [0, 1]: of repair, the share of the time in which the limit was binding; of the load, the utilisation.
    """

    resource: str
    share: float
    key: str

    @property
    def text(self) -> str:
        """At most 80 characters: ``server slots, 92 % of the time (pangu.repair.per_server)``."""
        is_of_repair = any(limit.label == self.resource for limit in LIMITS if limit.key == self.key)
        percent = f"{100 * self.share:.0f}" if self.share >= 0.005 else "< 1"
        rest = f", {percent} % {'of the time' if is_of_repair else 'busy'} ({self.key})"
        room = _MAX_WIDTH - len(rest)
        return (self.resource if len(self.resource) <= room else f"{self.resource[: room - 3]}...") + rest


def repair_bottleneck(values: Mapping[str, float]) -> Bottleneck | None:
    """The limit that was binding for the longest time. None without repairs, or if they waited for no limit."""
    limit = max(LIMITS, key=lambda limit: values.get(pangu.metric_id(limit), 0.0))
    share = values.get(pangu.metric_id(limit), 0.0)
    return Bottleneck(limit.label, share, limit.key) if share > 0 and limit.key else None


def load_bottleneck(values: Mapping[str, float], tables: Tables | None = None) -> Bottleneck | None:
    """The busiest resource, however low its utilisation; with ``tables``, by its name. None if none was measured."""
    busiest = max(RESOURCE_TYPES, key=lambda resource_type: values.get(hardware.metric_id(resource_type), 0.0))
    share = values.get(hardware.metric_id(busiest), 0.0)
    if not share > 0:
        return None
    name = "" if tables is None else tables.lookup(Busiest.kind, "resource_type", "resource").get(busiest.name, "")
    # The workers of OTS are those of a Fuxi service that OTS configures.
    is_ots = busiest.name == "worker" and any(value for metric, value in values.items() if metric.startswith("ots."))
    resource = f"{busiest.label} {name}" if name and name != busiest.name else f"busiest {busiest.label}"
    return Bottleneck(resource, share, "ots.threads" if is_ots else busiest.key)

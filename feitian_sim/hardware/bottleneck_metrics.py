"""Metrics of the busiest resource of each type (:mod:`.utilization`). Batched runs have them only with loads."""

from functools import partial

from feitian_sim.hardware.facts import Busiest
from feitian_sim.hardware.resources import ResourceType
from feitian_sim.kernel.measures.metric import Metric, Tables


def format_metric_id(resource_type: ResourceType) -> str:
    """Return the id of the utilisation metric for a resource type."""
    return f"hardware.busiest_{resource_type.name}_ratio"


def _measure_busy_ratio(resource_type: ResourceType, tables: Tables) -> float | None:
    busy_ratios: dict[str, float] = tables.lookup(Busiest.kind, "resource_type", "busy_ratio")
    return busy_ratios.get(resource_type.name)


def create_utilization_metric(resource_type: ResourceType) -> Metric:
    """Return the metric of the busiest resource of this type."""
    meaning = (
        "the time in which requests wait for it"
        if resource_type.meter == "queue"
        else "the time that its work takes at full capacity (of a link, in its busier direction)"
    )
    return Metric(
        format_metric_id(resource_type),
        "ratio",
        f"Utilisation of the busiest resource of this type: {resource_type.label} ({resource_type.key}). It is "
        f"{meaning}, as a share of the time after the warm-up in which the resource exists and a load is active "
        f"(from the end of its set-up until it is complete; without loads, always). {Busiest.kind} names the resource.",
        partial(_measure_busy_ratio, resource_type),
        label=f"busiest {resource_type.label}",
        category="share",
    )

"""Names the busiest resource of a run, for tests of the metrics of utilisation."""

from collections.abc import Mapping

from feitian_sim.experiments.bottleneck import Bottleneck
from feitian_sim.experiments.results.usage import FULL
from feitian_sim.hardware.bottleneck_metrics import format_metric_id
from feitian_sim.hardware.resources import FLOW_CONTROL
from feitian_sim.runtime.subsystem import list_resource_types
from feitian_sim.scenario.subsystems import SUBSYSTEMS


def load_bottleneck(values: Mapping[str, float]) -> Bottleneck | None:
    """Return the most used type of resource, or None if nothing was measured.

    Among full ones it is that of the lowest layer, because a request holds the others while it waits.
    """
    resources = sorted(
        list_resource_types(SUBSYSTEMS), key=lambda resource: (resource.meter != "work", resource in FLOW_CONTROL)
    )
    busiest = max(resources, key=lambda resource: min(FULL, values.get(format_metric_id(resource), 0.0)))
    share = values.get(format_metric_id(busiest))
    return Bottleneck(f"busiest {busiest.label}", share, busiest.key) if share else None

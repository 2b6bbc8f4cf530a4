"""What was in use while the loads of a run were active, from what the subsystems declare."""

from collections.abc import Iterator, Sequence

from feitian_sim.experiments.results.usage import AT_THE_LIMIT, BUSY, FULL, Activity, Remark, Usage, select_used
from feitian_sim.hardware.bottleneck_metrics import format_metric_id
from feitian_sim.hardware.facts import Busiest
from feitian_sim.hardware.resources import FLOW_CONTROL, ResourceType
from feitian_sim.runtime.lint import format_key_path
from feitian_sim.runtime.load_limits import LOAD_LIMITS, RelatedKeys, Wait
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.subsystem import list_resource_types


def measure_load(run: MeasuredRun) -> Activity:
    """Return the utilisation of the resources and limits while any workload was active."""
    configured = run.scenario.collect_configs()
    declared = [limit for system in run.scenario.used if system.name in configured for limit in system.load_limits]
    declared += LOAD_LIMITS
    related = [keys for keys in declared if isinstance(keys, RelatedKeys)]
    # From the inside out: a request holds later ones while it waits for earlier ones.
    resources = sorted(list_resource_types(run.scenario.used), key=FLOW_CONTROL.__contains__)
    usages = [
        _measure_resource(resource, run, related) for resource in resources if run.values.get(format_metric_id(resource))
    ]
    usages += (_measure_wait(wait, run) for wait in declared if isinstance(wait, Wait))
    shown = select_used(usages)
    clients = tuple(_list_concurrency_keys(run))
    remarks = []
    if shown and clients and not any(usage.mean_ratio >= FULL for usage in shown):
        remarks.append(Remark("clients", "The number of clients limits the requests in flight", clients))
    return Activity(name="load", label="the workloads", usages=shown, remarks=tuple(remarks))


def _list_concurrency_keys(run: MeasuredRun) -> Iterator[str]:
    """Yield the keys whose product is the number of open requests of each closed load."""
    for index, load in enumerate(run.scenario.load):
        if load.is_closed:
            yield format_key_path(("load", index, load.clients_key))
            if load.clients_key != "outstanding" and getattr(load, "outstanding", 1) > 1:
                yield format_key_path(("load", index, "outstanding"))


def _measure_resource(resource: ResourceType, run: MeasuredRun, related: Sequence[RelatedKeys]) -> Usage:
    is_busy = round(run.values[format_metric_id(resource)], 2) >= BUSY
    capacity_keys = resource.list_keys(run.scenario) if is_busy else ()
    keys = (*capacity_keys, *_list_related_keys(resource.name, run, related))
    return Usage(
        name=resource.name,
        label=resource.title,
        mean_ratio=run.tables.lookup(Busiest.kind, "resource_type", "mean_ratio")[resource.name],
        busiest_ratio=run.values[format_metric_id(resource)],
        phrase=AT_THE_LIMIT if resource.meter == "queue" else "{share}",
        keys=tuple(dict.fromkeys(keys)),
        metrics=(format_metric_id(resource),),
    )


def _measure_wait(wait: Wait, run: MeasuredRun) -> Usage:
    return Usage(
        name=wait.keys[0] if wait.keys else "",
        label=wait.label,
        mean_ratio=min(1.0, wait.measure(run)),
        phrase=f"{{share}} {wait.phrase}",
        keys=wait.keys,
    )


def _list_related_keys(name: str, run: MeasuredRun, related: Sequence[RelatedKeys]) -> list[str]:
    return [key for entry in related if name in entry.affects and entry.applies(run) for key in entry.keys]

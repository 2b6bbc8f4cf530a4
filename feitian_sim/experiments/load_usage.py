"""What was in use while the loads of a run were active, from what the subsystems declare."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence

from feitian_sim.experiments.results.usage import FULL, MIN_COST_RATIO, Activity, Remark, Usage, select_most_used
from feitian_sim.hardware.bottleneck_metrics import metric_id
from feitian_sim.hardware.facts import Busiest
from feitian_sim.hardware.resources import FLOW_CONTROL, ResourceType
from feitian_sim.runtime.lint import dotted
from feitian_sim.runtime.load_limits import LOAD_LIMITS, RelatedKeys, ServiceCost, Wait, measure_costs_s
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.subsystem import resource_types


def measure_load(run: MeasuredRun) -> Activity:
    """Return the most used resources, limits and costs of all loads together."""
    configured = run.scenario.configured()
    declared = [limit for system in run.scenario.used if system.name in configured for limit in system.load_limits]
    declared += LOAD_LIMITS
    costs = [cost for cost in declared if isinstance(cost, ServiceCost)]
    related = [keys for keys in declared if isinstance(keys, RelatedKeys)]
    # From the inside out: a request holds later ones while it waits for earlier ones.
    resources = sorted(resource_types(run.scenario.used), key=FLOW_CONTROL.__contains__)
    usages = [
        _measure_resource(resource, run, costs, related) for resource in resources if run.values.get(metric_id(resource))
    ]
    usages += (_measure_wait(wait, run) for wait in declared if isinstance(wait, Wait))
    usages += _list_costs(run, costs, related)
    shown = select_most_used(usages)
    clients = tuple(_list_concurrency_keys(run))
    remarks = []
    if shown and clients and not any(usage.is_capacity and usage.mean_ratio >= FULL for usage in shown):
        remarks.append(Remark("clients", "The clients limit the number of open requests", clients))
    return Activity(name="load", label="the load", usages=shown, remarks=tuple(remarks))


def _list_concurrency_keys(run: MeasuredRun) -> Iterator[str]:
    """Yield the keys whose product is the number of open requests of each closed load."""
    for index, load in enumerate(run.scenario.load):
        if load.is_closed:
            yield dotted(("load", index, load.clients_key))
            if load.clients_key != "outstanding" and getattr(load, "outstanding", 1) > 1:
                yield dotted(("load", index, "outstanding"))


def _measure_resource(
    resource: ResourceType, run: MeasuredRun, costs: Sequence[ServiceCost], related: Sequence[RelatedKeys]
) -> Usage:
    busiest = run.tables.lookup(Busiest.kind, "resource_type", "resource")[resource.name]
    own_costs = [cost for cost in costs if cost.resource_type == resource.name]
    # Some costs are known only for all resources of a type together.
    where = busiest if any(run.read_meter(cost.meter, busiest) for cost in own_costs) else ""
    min_cost_s = MIN_COST_RATIO * run.read_meter(resource.name, where)
    cost_keys = [key for cost in own_costs if cost.read_s(run, where) > min_cost_s for key in cost.keys]
    keys = (*resource.list_keys(run.scenario), *cost_keys, *_list_related_keys(resource.name, run, related))
    return Usage(
        name=resource.name,
        label=resource.plural or resource.label,
        mean_ratio=run.tables.lookup(Busiest.kind, "resource_type", "mean_ratio")[resource.name],
        busiest_ratio=run.values[metric_id(resource)],
        measure="of the time requests waited" if resource.meter == "queue" else "busy",
        keys=tuple(dict.fromkeys(keys)),
        metrics=(metric_id(resource),),
    )


def _measure_wait(wait: Wait, run: MeasuredRun) -> Usage:
    return Usage(
        name=wait.keys[0] if wait.keys else "",
        label=wait.label,
        mean_ratio=min(1.0, wait.measure(run)),
        measure=wait.phrase,
        keys=wait.keys,
        is_capacity=wait.is_contention,
    )


def _list_costs(run: MeasuredRun, costs: Sequence[ServiceCost], related: Sequence[RelatedKeys]) -> Iterator[Usage]:
    """Yield the costs that are a large part of the time of a request."""
    times_s = measure_costs_s(run, costs)
    # Parallel work, such as that of replicas, can add up to more than the response time.
    total_s = max(math.fsum(times_s.values()), run.request_s)
    for cost, time_s in times_s.items():
        ratio = run.divide_by_requests(cost.elapsed(run, time_s)) if cost.elapsed else time_s / total_s
        if ratio >= MIN_COST_RATIO:
            measure = "of a request's time" if cost.elapsed or total_s == run.request_s else "of all service time"
            yield Usage(
                name=cost.meter,
                label=cost.label,
                mean_ratio=min(1.0, ratio),
                measure=measure if run.request_s else "of the time in service, without queueing",
                keys=(*cost.keys, *_list_related_keys(cost.resource_type or cost.meter, run, related)),
                is_capacity=False,
            )


def _list_related_keys(name: str, run: MeasuredRun, related: Sequence[RelatedKeys]) -> list[str]:
    return [key for entry in related if name in entry.affects and entry.applies(run) for key in entry.keys]

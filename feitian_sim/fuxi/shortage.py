"""Explains why a resource request is pending: what it needs, and why that is not granted. Pure."""

from collections.abc import Iterator, Mapping

from feitian_sim.fuxi.facts import UnitsWanted
from feitian_sim.fuxi.resources import (
    CPU,
    GPU,
    MILLICORES,
    PHYSICAL,
    Vector,
    count_slots,
    format_gpus,
    format_other_gpu_resource,
)
from feitian_sim.fuxi.scheduler.inspection import Waiting
from feitian_sim.fuxi.scheduler.scheduler import Scheduler
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.units import format_rounded_size


def list_shortages(scheduler: Scheduler) -> Iterator[UnitsWanted]:
    """All requests that wait, each with the reason."""
    explanations: dict[tuple[object, ...], tuple[str, bool]] = {}
    view = scheduler.inspect()
    usable, masters = view.collect_capacities(), _describe_master_share(scheduler)
    down = view.count_down()
    for request in view.list_waiting():
        gang = request.wanted if request.is_gang else 0
        key = (request.unit == 0, request.group, request.vector, request.room, request.avoid, gang, request.held_by)
        if key not in explanations:
            explanations[key] = _explain_wait(scheduler, usable, request, masters)
        reason, is_permanent = explanations[key]
        awaits_machines = request.unit > 0 and not is_permanent and request.room != 0 and request.wanted <= down
        yield UnitsWanted(
            request.app, request.unit, request.wanted, request.since_ns, reason, is_permanent, awaits_machines
        )


def _explain_wait(scheduler: Scheduler, usable: Mapping[int, Vector], request: Waiting, masters: str) -> tuple[str, bool]:
    """Return why a request is waiting, and whether that reason persists even if other applications end."""
    requested = format_resources(scheduler, request.vector) + (" for its master" if request.unit == 0 else "")
    if request.held_by == "master-share":
        return f"{requested}, and other masters have all that fuxi.schedule.master_share allows", False
    slots = count_slots(request.vector, ((there, 1) for index, there in usable.items() if index not in request.avoid))
    if not slots:
        return f"{requested}, which no machine has that is up and may be used", True
    count = request.wanted if request.is_gang else 1
    if count > 1:
        requested = f"a gang of {count:,} times {requested}"
    if slots < count:
        return f"{requested}, and the machines that are up have room for {slots:,}", True
    if 0 <= request.room < count:
        has_any = any(scheduler.groups[request.group].used)
        more = "no more than it has" if has_any else f"{'less' if request.room else 'nothing'}: see fuxi.schedule.groups"
        return f"{requested}, and quota group {request.group} may have {more}", not has_any
    down = scheduler.inspect().count_down()
    lost = f"; {down} of {pluralize(len(scheduler.places), 'machine')} cannot be used" if down else ""
    return (
        f"{requested}, which {'the machines do not have' if count > 1 else 'no machine has'} free{lost}{masters}",
        False,
    )


def _describe_master_share(scheduler: Scheduler) -> str:
    """Return a hint if application masters hold at least half of all CPU cores; otherwise empty."""
    there = (entry for index in range(len(scheduler.places)) for entry in scheduler.list_allocations(index))
    cores = sum(vector[0] * held for _, unit, vector, held, _ in there if unit == 0) / MILLICORES
    maximum = scheduler.get_total_capacity()[0] / MILLICORES
    if not cores or 2 * cores < maximum:
        return ""
    return f"; applications' own masters hold {cores:g} of {maximum:g} cores: see fuxi.application_master"


def format_resources(scheduler: Scheduler, vector: Vector) -> str:
    """Format a resource vector as text."""
    parts = []
    for name, amount in zip(scheduler.dimensions.names, vector, strict=True):
        if name == CPU and amount:
            parts.append("1 core" if amount == MILLICORES else f"{amount / MILLICORES:g} cores")
        elif name == GPU and amount:
            parts.append(format_gpus(amount))
        elif name.startswith(format_other_gpu_resource("")) and amount:
            parts.append(f"no {name.removeprefix(format_other_gpu_resource(''))}")
        elif amount:
            parts.append(f"{format_rounded_size(amount)} of {name}" if name in PHYSICAL else f"{amount} {name}")
    return " and ".join(parts)

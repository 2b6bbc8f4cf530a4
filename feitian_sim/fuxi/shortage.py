"""Explains why a resource request is pending: what it needs, and why that is not granted. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.fuxi.facts import UnitsWanted
from feitian_sim.fuxi.master.context import MasterContext
from feitian_sim.fuxi.resources import CPU, GPU, MILLICORES, PHYSICAL, Vector, fits, format_gpus, other_than
from feitian_sim.fuxi.scheduler.inspection import Waiting
from feitian_sim.kernel.units import rounded_size


def shortages(context: MasterContext) -> Iterator[UnitsWanted]:
    """All requests that wait, each with the reason."""
    known: dict[tuple[bool, str, Vector, int, tuple[int, ...]], tuple[str, bool]] = {}
    masters = _held_by_masters(context)
    for request in context.scheduler.standing().waiting():
        key = (request.unit == 0, request.group, request.vector, request.room, request.avoid)
        if key not in known:
            known[key] = _reason(context, request, masters)
        yield UnitsWanted(request.app, request.unit, request.wanted, request.since_ns, *known[key])


def _reason(context: MasterContext, request: Waiting, masters: str) -> tuple[str, bool]:
    """Return why a request is waiting, and whether that reason persists even if other applications end."""
    requested = amounts(context, request.vector) + (" for its master" if request.unit == 0 else "")
    usable = [machine for machine in context.machines if machine.standing == "up" and not machine.disabled]
    usable = [machine for machine in usable if machine.index not in request.avoid]
    if not any(fits(request.vector, machine.capacity) for machine in usable):
        return f"{requested}, which no machine has that is up and may be used", True
    if request.room == 0:
        has_any = any(context.scheduler.groups[request.group].used)
        more = "no more than it has" if has_any else "nothing: see fuxi.schedule.groups"
        return f"{requested}, and quota group {request.group} may have {more}", not has_any
    down = sum([machine.standing != "up" for machine in context.machines])
    lost = f"; {down} of {len(context.machines)} machines cannot be used" if down else ""
    return f"{requested}, which no machine has free{lost}{masters}", False


def _held_by_masters(context: MasterContext) -> str:
    """Return a hint if application masters hold at least half of all CPU cores; otherwise empty."""
    scheduler = context.scheduler
    there = range(len(context.machines))
    count = sum(held for index in there for _, unit, _, held, _ in scheduler.on_machine(index) if unit == 0)
    cores, maximum = context.config.master_unit[0] * count / MILLICORES, scheduler.capacity()[0] / MILLICORES
    if not count or 2 * cores < maximum:
        return ""
    return f"; applications' own masters hold {cores:g} of {maximum:g} cores: see fuxi.application_master"


def amounts(context: MasterContext, vector: Vector) -> str:
    """Format a resource vector as text."""
    parts = []
    for name, amount in zip(context.scheduler.dimensions.names, vector, strict=True):
        if name == CPU and amount:
            parts.append("1 core" if amount == MILLICORES else f"{amount / MILLICORES:g} cores")
        elif name == GPU and amount:
            parts.append(format_gpus(amount))
        elif name.startswith(other_than("")) and amount:
            parts.append(f"no {name.removeprefix(other_than(''))}")
        elif amount:
            parts.append(f"{rounded_size(amount)} of {name}" if name in PHYSICAL else f"{amount} {name}")
    return " and ".join(parts)

"""The FuxiMaster's trace facts about preemptions, read from the scheduler's records before anything is granted."""

from collections.abc import Iterator, Mapping, Sequence

from feitian_sim.fuxi.scheduler.allocations import MASTER, Machine, Moves, Reason, Unit, sum_counts
from feitian_sim.fuxi.scheduler.quota import add
from feitian_sim.fuxi.scheduler.scheduler import Scheduler
from feitian_sim.fuxi.trace_facts import Displaced, format_amounts


def describe_preemptions(scheduler: Scheduler, moves: Moves) -> Iterator[Displaced]:
    """Yield a fact for each preempted gang, and for the other victims one for each unit and machine."""
    gangs: dict[Unit, dict[int, int]] = {}
    victims: list[tuple[Unit, int, Reason]] = []
    for unit, index, count, reason in moves:
        if unit.is_gang:
            gangs.setdefault(unit, {})[index] = -count
        if reason in ("preempted", "quota"):
            victims.append((unit, index, reason))
    has_quota_victims = any(reason == "quota" for _, _, reason in victims)
    for unit, index, reason in victims:
        counts = gangs.get(unit, {index: 1})
        machine = scheduler.inspect().get_machine(index)
        is_replaceable = len(counts) == 1 and not (machine.get_gpu_demand(unit) and machine.has_shared_gpus())
        limits = [
            *_describe_machines(scheduler, unit, counts),
            *_describe_quotas(unit, sum_counts(counts), has_quota_victims),
        ]
        yield Displaced(
            machine=scheduler.places[index].name,
            app=unit.app.name,
            unit=unit.number,
            priority=unit.priority,
            reason=reason,
            vector=format_amounts(sum_counts(counts) * amount for amount in unit.shape.vector),
            spared=" ".join(_describe_spared(unit, machine)) if is_replaceable else "",
            limits=" ".join(limits),
        )


def _describe_spared(victim: Unit, machine: Machine) -> Iterator[str]:
    for unit in machine.units:
        if unit.group is victim.group and unit.number != MASTER and not unit.is_gang and machine.index in unit.held:
            amounts = format_amounts(unit.shape.vector)
            yield f"{unit.app.name}/{unit.number}:{unit.priority}:{unit.held[machine.index]}:{amounts}"


def _describe_machines(scheduler: Scheduler, victim: Unit, counts: Mapping[int, int]) -> Iterator[str]:
    for index, count in counts.items():
        machine = scheduler.inspect().get_machine(index)
        left = list(machine.predict_free())
        if machine.has_shared_gpus():
            # What is left of one GPU is of no use on another.
            left[scheduler.dimensions.gpu] = 0
        claimed = [0] * len(left)
        for unit, processes in machine.claims.items():
            add(claimed, unit.shape, processes)
        yield _format_limit(victim, count, claimed, left)


def _describe_quotas(victim: Unit, count: int, has_quota_victims: bool) -> Iterator[str]:
    group = victim.group
    if group.maximum is not None:
        left = [maximum - used for maximum, used in zip(group.maximum, group.predict_use(), strict=True)]
        yield _format_limit(victim, count, group.claimed, left)
    if has_quota_victims:
        left = [minimum - used for minimum, used in zip(group.minimum, group.predict_use(), strict=True)]
        guaranteed = [claimed if rest >= 0 else 0 for claimed, rest in zip(group.claimed, left, strict=True)]
        yield _format_limit(victim, count, guaranteed, left)


def _format_limit(victim: Unit, count: int, claimed: Sequence[int], left: Sequence[int]) -> str:
    freed = [count * amount for amount in victim.shape.vector]
    return f"{format_amounts(freed)}:{format_amounts(claimed)}:{format_amounts(left)}"

"""The FuxiMaster's trace facts for checkers: waiting requests, free resources and accounting errors."""

from collections import Counter
from collections.abc import Sequence
from functools import partial

from feitian_sim.fuxi.master.context import MasterContext
from feitian_sim.fuxi.master.preemption_trace import describe_preemptions
from feitian_sim.fuxi.ports import MASTER_ROLE
from feitian_sim.fuxi.scheduler.allocations import MASTER, UNADMITTED, Move, Moves, Unit, sum_counts
from feitian_sim.fuxi.scheduler.quota import add
from feitian_sim.fuxi.trace_facts import (
    AccountingAudited,
    Adjusted,
    Displaced,
    GroupHolds,
    GroupStatus,
    MachineFree,
    MastersCounted,
    QueueChanged,
    UnitHolds,
    UnitRequests,
    UnitWaits,
    format_amounts,
)
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.names import join_names


def emit_waiting(sim: Simulation, context: MasterContext) -> None:
    """Emit the scheduler's current state for checkers. Call this after all pending decisions are made."""
    scheduler = context.scheduler
    problem = ""
    try:
        scheduler.check()
    except AssertionError as error:
        problem = str(error)
    sim.emit(AccountingAudited(MASTER_ROLE, problem))
    standing = scheduler.inspect()
    sim.emit(Adjusted(context.epoch, standing.preempts))
    waiting = list(standing.list_waiting())
    if not waiting:
        return
    for group, stays, claimed, minimum in standing.list_groups():
        sim.emit(GroupStatus(group, format_amounts(stays), format_amounts(claimed), format_amounts(minimum)))
    names = [machine.name for machine in context.machines]
    for machine in context.machines:
        if machine.standing == "up" and not machine.disabled:
            free, coming = scheduler.free(machine.index), standing.predict_free(machine.index)
            sim.emit(MachineFree(machine.name, format_amounts(free), format_amounts(coming)))
            with_gangs = standing.sum_held(machine.index, with_gangs=True)
            for group, vector in standing.sum_held(machine.index).items():
                sim.emit(GroupHolds(machine.name, group, format_amounts(vector), format_amounts(with_gangs[group])))
    for request in waiting:
        requested, avoid = format_amounts(request.vector), join_names(names[index] for index in request.avoid)
        waits = (request.room, avoid, request.group, request.unclaimed, request.wanted if request.is_gang else 0)
        sim.emit(UnitWaits(request.app, request.unit, requested, *waits, request.held_by))


def trace_decisions(sim: Simulation, context: MasterContext) -> None:
    """Have the facts about each decision emitted, as far as a checker subscribes to them."""
    if sim.facts.wants(UnitRequests):
        context.on_applied.append(_QueueTracer(context).trace)
    if sim.facts.wants(MastersCounted):
        context.on_applied.append(_MasterTracer(context).trace)
    if sim.facts.wants(Displaced):
        context.scheduler.on_preempted = partial(_trace_preemptions, context)


def _trace_preemptions(context: MasterContext, moves: Moves) -> None:
    for fact in describe_preemptions(context.scheduler, moves):
        context.emit(fact)


class _QueueTracer:
    """Emits the requests and allocations whenever the requests or the machines have changed."""

    def __init__(self, context: MasterContext) -> None:
        self._context = context
        self._last: object = None

    def trace(self, moves: Sequence[Move]) -> None:
        context, view = self._context, self._context.scheduler.inspect()
        units, capacities = view.list_units(), view.collect_capacities()
        granted: dict[tuple[str, int], Counter[int]] = {}
        for move in moves:
            if move.reason == "granted":
                granted.setdefault((move.app, move.unit), Counter())[move.machine] += move.count
        requests = [
            self._describe(unit, sum_counts(granted.get((unit.app.name, unit.number), {})))
            for unit in units
            if unit.number != MASTER and not unit.app.ended and (unit.wanted or (unit.app.name, unit.number) in granted)
        ]
        is_steady = not any(unit.claimed or (unit.number != MASTER and self._is_orphaned(unit)) for unit in units)
        if not granted and self._last == (requests, capacities, is_steady):
            return
        self._last = (requests, capacities, is_steady)
        for unit in units if any(request.wanted for request in requests) else ():
            name, vector = (unit.app.name, unit.number), format_amounts(unit.shape.vector)
            kind = (unit.expected_end_ns if unit.estimate_ns else -1, unit.number == MASTER or unit.app.is_service)
            for index, count in (Counter(unit.held) + Counter(unit.returning)).items():
                new = granted[name][index] if name in granted else 0
                context.emit(UnitHolds(*name, context.machines[index].name, vector, count, new, *kind))
        for request in requests:
            context.emit(request)
        machines = join_names(
            f"{context.machines[index].name}:{format_amounts(whole)}" for index, whole in capacities.items()
        )
        schedule = context.config.schedule
        backfill = schedule.backfill if context.config.is_served_in_order else ""
        context.emit(QueueChanged(context.epoch, backfill, schedule.reserve_after, machines, is_steady))

    def _is_orphaned(self, unit: Unit) -> bool:
        return bool(unit.held or unit.returning) and not (unit.app.ended or self._context.apps[unit.app.name].registered)

    def _describe(self, unit: Unit, granted: int) -> UnitRequests:
        record, machines = self._context.apps[unit.app.name].record, self._context.machines if unit.avoid else ()
        avoid = join_names(machine.name for machine in machines if unit.avoid >> machine.index & 1)
        what = (format_amounts(unit.shape.vector), unit.wanted, granted, unit.is_gang, unit.priority)
        return UnitRequests(record.app, unit.number, *what, unit.since_ns, record.submitted_ns, record.number, avoid)


class _MasterTracer:
    """Emits the jobs that run or may start, whenever they have changed."""

    def __init__(self, context: MasterContext) -> None:
        self._context = context
        self._last: dict[Unit, bool] = {}

    def trace(self, moves: Sequence[Move]) -> None:
        context, scheduler = self._context, self._context.scheduler
        placed = {move.app for move in moves if move.unit == MASTER and move.count > 0}
        # The master of each such job, and whether the job is starting.
        masters: dict[Unit, bool] = {}
        for unit in scheduler.inspect().list_units():
            if unit.app.is_service or unit.app.ended:
                continue
            has_processes = bool(unit.held or unit.returning)
            if unit.number == MASTER:
                is_running = has_processes and unit.app.name not in placed
            else:
                is_running = has_processes or unit.wanted > 0
            if is_running:
                masters[unit.app.units[MASTER]] = False
            elif unit.number == MASTER and (unit.held or (unit.wanted and unit.queue != UNADMITTED)):
                masters.setdefault(unit, True)
        before, self._last = self._last, masters
        for group in scheduler.groups.values() if masters.keys() != before.keys() else ():
            own, others = [master for master in masters if master.group is group], [0] * len(group.used)
            for master, is_starting in masters.items():
                add(others, master.shape, master.group is not group and not is_starting)
            jobs = " ".join(f"{master.app.name}:{format_amounts(master.shape.vector)}" for master in own)
            starting = " ".join(master.app.name for master in own if masters[master])
            amounts = (
                format_amounts(others),
                format_amounts(scheduler.get_total_capacity()),
                format_amounts(group.minimum),
            )
            context.emit(MastersCounted(context.epoch, jobs, starting, *amounts, context.config.schedule.master_share))

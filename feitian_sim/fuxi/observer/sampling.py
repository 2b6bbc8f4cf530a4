"""Samples of a cell: how full it is by three counts, its quota groups, and the FuxiMaster's decisions.

The counts are those of the Fuxi paper (VLDB 2014, fig. 10): what the FuxiMaster has granted, what application masters
know that they hold, and what Tubos have as processes. They differ by what is on its way. Without a FuxiMaster the grants
are those that the Tubos still have: the next FuxiMaster rebuilds its state from them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial

from feitian_sim.fuxi.facts import QuotaSampled, UsageSampled
from feitian_sim.fuxi.machine_host import MachineHost
from feitian_sim.fuxi.master.leader_term import LeaderTerm
from feitian_sim.fuxi.observer.masters import ActiveMaster
from feitian_sim.fuxi.process_table import ProcessCounts
from feitian_sim.fuxi.resources import Vector, other_than
from feitian_sim.fuxi.shortage import shortages
from feitian_sim.fuxi.trace_facts import MachineBooked
from feitian_sim.hardware.facts import MachineSwitchedOff, MachineSwitchedOn
from feitian_sim.kernel import Simulation


class Sampling:
    """Takes the samples of one cell."""

    def __init__(
        self,
        sim: Simulation,
        active_master: ActiveMaster,
        hosts: Sequence[MachineHost],
        capacities: Sequence[Vector],
        names: tuple[str, ...],
    ) -> None:
        self._sim = sim
        self._active_master = active_master
        self._hosts = hosts
        self._capacities = capacities
        # The sum of the capacities of machines in service, until one is switched on or off.
        self._capacity: list[int] | None = None
        for what in (MachineSwitchedOff, MachineSwitchedOn):
            sim.facts.subscribe(what, self._forget_capacity)
        # Positions of the machines that have changed since the last sample or whose Tubo has news, and of those on which
        # applications may have something.
        self._changed = dict.fromkeys(range(len(hosts)))
        self._occupied: dict[int, None] = {}
        self._counts = ProcessCounts()
        for position, host in enumerate(hosts):
            host.table.counts = self._counts
            host.table.on_change = partial(self._changed.__setitem__, position, None)
        self._names = names
        # What was granted and waited for in the last sample with a FuxiMaster.
        self._wanted = [0] * len(names)

    def sample(self) -> None:
        """Emit the samples of this instant; only the usage while no FuxiMaster serves."""
        term = self._active_master.term
        if term is not None:
            term.sample()
        if self._sim.facts.wants(UsageSampled):
            self._usage(term)
        if term is not None and self._sim.facts.wants(QuotaSampled):
            self._quota(term)

    def _usage(self, term: LeaderTerm | None) -> None:
        self._look_at_changed()
        used, ending = self._resources(self._counts.held), self._resources(self._counts.ending)
        if term is not None and term.core.settled:
            self._wanted, planned, held = self._granted(term)
        else:
            planned = held = self._allowed()
        capacity = self._capacity = self._capacity or self._in_service()
        for place, name in enumerate(self._names):
            if name.startswith(other_than("")):
                # There is always plenty of it.
                continue
            self._sim.emit(
                UsageSampled(
                    resource=name,
                    capacity=capacity[place],
                    wanted=max(self._wanted[place], planned[place]),
                    planned=planned[place],
                    obtained=max(used[place], held[place]) - ending[place],
                    used=used[place] - ending[place],
                )
            )

    def _forget_capacity(self, _time_ns: int, _fact: object) -> None:
        self._capacity = None

    def _in_service(self) -> list[int]:
        capacity = [0] * len(self._names)
        for host, vector in zip(self._hosts, self._capacities, strict=True):
            if not host.machine.is_switched_off:
                _add(capacity, vector, 1)
        return capacity

    def _look_at_changed(self) -> None:
        """Note which of the changed machines are in use. Look no more at those whose Tubo has no news."""
        for position in tuple(self._changed):
            host = self._hosts[position]
            if host.table.is_empty:
                self._occupied.pop(position, None)
            else:
                self._occupied[position] = None
            news = host.tubo.news
            if news is None or (news.under_way is None and not news.pending):
                del self._changed[position]

    def _granted(self, term: LeaderTerm) -> tuple[list[int], list[int], list[int]]:
        """By the FuxiMaster's count: what is granted or waited for, what is granted, and what applications know of it."""
        scheduler = term.core.context.scheduler
        names = self._names
        granted = scheduler.used()
        wanted, coming = list(granted), [0] * len(names)
        for name, unit, count, _ in scheduler.waiting():
            _add(wanted, _vector(term, name, unit), count)
        for app in term.core.context.apps.values():
            for unit, count in app.grants.coming().items():
                _add(coming, app.units[unit].vector, count)
        told, free = self._free(term, len(names))
        planned = [amount - returned for amount, returned in zip(granted, told, strict=True)]
        known = [amount - untold - ended for amount, untold, ended in zip(granted, coming, free, strict=True)]
        return wanted, planned, known

    def _free(self, term: LeaderTerm, width: int) -> tuple[list[int], list[int]]:
        """Free resources that count as granted: the part whose report waits at the FuxiMaster, and all of it."""
        told, free = [0] * width, [0] * width
        context, waiting = term.core.context, term.waiting_news()
        for host in map(self._hosts.__getitem__, self._changed):
            news, machine = host.tubo.news, context.machines[host.machine.index]
            if news is None or machine.standing != "up":
                continue
            for app, unit, count in news.untold():
                _add(free, context.scheduler.vector_on(machine.index, app, unit), count)
            way = news.under_way
            if way is None or way.seq <= machine.heard:
                continue
            for one in way.freed:
                vector = context.scheduler.vector_on(machine.index, one.app, one.unit)
                _add(free, vector, one.count)
                if (way.machine, way.seq) in waiting:
                    _add(told, vector, one.count)
        return told, free

    def tell_open(self) -> None:
        """At the end of the run: emit the requests that the FuxiMaster had not handled, and the units that wait."""
        term = self._active_master.term
        if term is not None:
            term.tell_waiting()
            for wanted in shortages(term.core.context):
                self._sim.emit(wanted)

    def show_books(self) -> None:
        """At the end of the run: emit the counts of both sides, for checkers that compare them."""
        term = self._active_master.term
        if term is None or not self._sim.facts.wants(MachineBooked):
            return
        for host in self._hosts:
            here = {(app.name, unit.number): unit for app in host.table.apps.values() for unit in app.units.values()}
            counted = {
                (app, unit): held + returning
                for app, unit, _, held, returning in term.core.context.scheduler.on_machine(host.machine.index)
            }
            for key in dict.fromkeys([*here, *counted]):
                unit = here.get(key)
                at_tubo, held = (unit.allowed + unit.returning, unit.held) if unit is not None else (0, 0)
                self._sim.emit(MachineBooked(host.machine.name, *key, counted.get(key, 0), at_tubo, held))

    def _resources(self, counts: Mapping[Vector, int]) -> list[int]:
        """The resources of so many processes of each vector."""
        amounts = [0] * len(self._names)
        for vector, count in counts.items():
            _add(amounts, vector, count)
        return amounts

    def _allowed(self) -> list[int]:
        """The resources that Tubos allow applications. It looks at all of them, but only while no FuxiMaster serves."""
        allowed = [0] * len(self._names)
        for host in map(self._hosts.__getitem__, self._occupied):
            for app in host.table.live:
                for unit in app.units.values():
                    _add(allowed, unit.vector, unit.allowed + unit.returning)
        return allowed

    def _quota(self, term: LeaderTerm) -> None:
        scheduler = term.core.context.scheduler
        capacity = scheduler.capacity()
        wanted: dict[str, list[int]] = {name: list(group.used) for name, group in scheduler.groups.items()}
        for name, unit, count, _ in scheduler.waiting():
            app = term.core.context.apps.get(name)
            if app is not None:
                _add(wanted[app.record.group], _vector(term, name, unit), count)
        for name, group in scheduler.groups.items():
            self._sim.emit(
                QuotaSampled(
                    group=name,
                    share_ratio=_dominant(group.used, capacity),
                    guaranteed_ratio=group.config.minimum,
                    wanted_ratio=_dominant(wanted[name], capacity),
                )
            )


def _add(amounts: list[int], vector: Sequence[int], count: int) -> None:
    for place, amount in enumerate(vector):
        amounts[place] += amount * count


def _vector(term: LeaderTerm, name: str, unit: int) -> Sequence[int]:
    """The resources of one process of an application's unit; unit 0 is the application master."""
    app = term.core.context.apps.get(name)
    book = app.units.get(unit) if app is not None else None
    return book.vector if book is not None else term.core.context.config.master_unit


def _dominant(amounts: Sequence[int], capacity: Sequence[int]) -> float:
    return max((amount / whole for amount, whole in zip(amounts, capacity, strict=True) if whole), default=0.0)

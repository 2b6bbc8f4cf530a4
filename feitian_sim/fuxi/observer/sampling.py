"""Samples a cell's resource utilisation, its quota groups, and the FuxiMaster's decisions.

Utilisation is measured in three ways, as in the Fuxi paper (VLDB 2014, fig. 10): what the FuxiMaster has granted, what
application masters know that they hold, and what Tubos run as processes of jobs. They differ by messages in flight, and
by what services reserve, which is granted but does not count as used. While there
is no FuxiMaster, the Tubos' records of the grants are used; the next FuxiMaster rebuilds its state from those.

The values are updated incrementally and integrated over time at each change. So their time averages do not depend on
``sample_every``, and idle machines cost nothing.
"""

from collections.abc import Sequence
from functools import partial

from feitian_sim.fuxi.facts import UsageSampled
from feitian_sim.fuxi.machine_host import MachineHost
from feitian_sim.fuxi.master.leader_term import LeaderTerm
from feitian_sim.fuxi.observer.masters import ActiveMaster
from feitian_sim.fuxi.observer.usage import Level, UsageMeter
from feitian_sim.fuxi.process_table import ProcessCounts
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.shortage import list_shortages
from feitian_sim.fuxi.trace_facts import MachineBooked
from feitian_sim.hardware.facts import MachineSwitchedOff, MachineSwitchedOn
from feitian_sim.kernel import Simulation

#: Resources as counts of vectors.
_Amounts = list[tuple[Vector, int]]


class _Sum:
    """A running total of resources over machines or applications, whose contributions can be replaced."""

    def __init__(self, width: int) -> None:
        self.total = [0] * width
        self._parts: dict[int | str, _Amounts] = {}

    def set(self, part: int | str, amounts: _Amounts) -> None:
        for vector, count in self._parts.pop(part, ()):
            _add(self.total, vector, -count)
        for vector, count in amounts:
            _add(self.total, vector, count)
        if amounts:
            self._parts[part] = amounts


class Sampling:
    """Integrates the usage of one cell over time, and takes its samples."""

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
        self._names = names
        self._meter = UsageMeter(sim, names)
        self._positions = {host.machine.name: position for position, host in enumerate(hosts)}
        self._capacity = _Sum(len(names))
        self._counts = ProcessCounts(self._meter.services)
        for position, host in enumerate(hosts):
            self._capacity.set(position, [] if host.machine.is_switched_off else [(capacities[position], 1)])
            host.table.counts = self._counts
            changed = partial(self._on_machine_changed, position)
            host.table.observers.append(changed)
            host.tubo.process.on_death.append(changed)
        sim.facts.subscribe(MachineSwitchedOff, lambda _, fact: self._on_machine_switched(fact.machine, 0))
        sim.facts.subscribe(MachineSwitchedOn, lambda _, fact: self._on_machine_switched(fact.machine, 1))
        # Positions of the machines that have applications or unacknowledged reports, and maybe of some more.
        self._in_use: dict[int, None] = {}
        # The term of the FuxiMaster that grants; None while there is none.
        self._term: LeaderTerm | None = None
        self._reset_sums()
        # What is granted or waited for, as the last FuxiMaster knew it.
        self._wanted = [0] * len(names)
        self._levels: list[Level] = [(0, 0, 0, 0, 0) for _ in self._meter.places]
        self._update_levels()

    def _reset_sums(self) -> None:
        # Free resources that the FuxiMaster counts as granted, and the part whose report waits in its queue.
        self._freed, self._reported = _Sum(len(self._names)), _Sum(len(self._names))
        # Grants that applications have not received.
        self._coming = _Sum(len(self._names))
        # What Tubos allow applications; kept only while no FuxiMaster grants.
        self._allowed = _Sum(len(self._names))

    # Changes

    def _on_machine_switched(self, machine: str, count: int) -> None:
        position = self._positions.get(machine)
        if position is not None:
            self._capacity.set(position, [(self._capacities[position], count)])
            self.update()

    def _on_machine_changed(self, position: int) -> None:
        self._in_use[position] = None
        if self._sim.facts.wants(UsageSampled):
            self._count_machine(position)
            self._update_levels()

    def update(self) -> None:
        """Update the usage counts after the FuxiMaster's state, or the active FuxiMaster, has changed."""
        if not self._sim.facts.wants(UsageSampled):
            return
        term = self._active_master.term
        if term is not None and not term.core.settled:
            term = None
        if term is not self._term:
            self._term = term
            self._reset_sums()
            for position in tuple(self._in_use):
                self._count_machine(position)
        if term is not None:
            self._count_changes(term)
        self._update_levels()

    def _count_changes(self, term: LeaderTerm) -> None:
        context = term.core.context
        for position in context.changed_machines:
            self._count_machine(position)
        context.changed_machines.clear()
        for name in context.changed_apps:
            app, coming = context.apps.get(name), []
            if app is not None:
                coming = [(app.units[unit].vector, count) for unit, count in app.grants.count_pending().items()]
            self._coming.set(name, coming)
        context.changed_apps.clear()
        self._meter.check_quotas(context.scheduler)

    def _count_machine(self, position: int) -> None:
        host, term = self._hosts[position], self._term
        updates = host.tubo.updates
        if host.table.is_empty and (updates is None or (updates.in_flight is None and not updates.pending)):
            self._in_use.pop(position, None)
        if term is None:
            units = [unit for app in host.table.live for unit in app.units.values()]
            self._allowed.set(position, [(unit.vector, unit.allowed + unit.returning) for unit in units])
            return
        machine, vector_on = term.core.context.machines[position], term.core.context.scheduler.get_unit_vector
        freed: _Amounts = []
        reported: _Amounts = []
        if updates is not None and machine.standing == "up":
            freed = [(vector_on(position, app, unit), count) for app, unit, count in updates.list_unreported()]
            report = updates.in_flight
            if report is not None and report.seq > machine.received:
                sent = [(vector_on(position, part.app, part.unit), part.count) for part in report.freed]
                freed += sent
                if (report.machine, report.seq) in term.pending_updates:
                    reported = sent
        self._freed.set(position, freed)
        self._reported.set(position, reported)

    def _update_levels(self) -> None:
        groups = self._term.core.context.scheduler.groups.values() if self._term is not None else None
        levels: list[Level] = []
        for place in self._meter.places:
            if groups is None:
                planned = known = self._allowed.total[place]
            else:
                granted = waiting = 0
                for group in groups:
                    granted += group.used[place]
                    waiting += group.wanted[place]
                self._wanted[place] = granted + waiting
                planned = granted - self._reported.total[place]
                known = granted - self._coming.total[place] - self._freed.total[place]
            held, ending = self._counts.held[place], self._counts.ending[place]
            wanted = max(self._wanted[place], planned)
            used = held - ending - self._counts.reserved[place]
            levels.append((self._capacity.total[place], wanted, planned, max(held, known) - ending, used))
        if levels != self._levels:
            self._meter.integrate(self._levels)
            self._levels = levels

    # Facts

    def sample(self) -> None:
        """Emit the usage, decision and quota samples; only the usage sample if no FuxiMaster is active."""
        term = self._active_master.term
        if term is not None:
            term.sample()
        self.update()
        self._meter.sample(self._levels, None if term is None else term.core.context.scheduler)

    def emit_open(self) -> None:
        """At the end of the run, emit the FuxiMaster's queued requests and the ungranted resource demands."""
        term = self._active_master.term
        if term is not None:
            term.report_waiting()
            for wanted in list_shortages(term.core.context.scheduler):
                self._sim.emit(wanted)

    def emit_accounting(self) -> None:
        """Emit the FuxiMaster's and the Tubos' grant counts at the end of the run, for checkers to compare."""
        term = self._active_master.term
        if term is None or not self._sim.facts.wants(MachineBooked):
            return
        for host in self._hosts:
            here = {(app.name, unit.number): unit for app in host.table.apps.values() for unit in app.units.values()}
            counted = {
                (app, unit): held + returning
                for app, unit, _, held, returning in term.core.context.scheduler.list_allocations(host.machine.index)
            }
            for key in dict.fromkeys([*here, *counted]):
                unit = here.get(key)
                at_tubo, held = (unit.allowed + unit.returning, unit.held) if unit is not None else (0, 0)
                self._sim.emit(MachineBooked(host.machine.name, *key, counted.get(key, 0), at_tubo, held))


def _add(amounts: list[int], vector: Sequence[int], count: int) -> None:
    for place, amount in enumerate(vector):
        amounts[place] += amount * count

"""Inspection of the scheduler: a read-only view for checkers, and the audit of its counters.

This module makes no scheduling decisions and calls no scheduling code. It only reads the records of granted, requested
and soon-to-be-released resources.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.scheduler.allocations import MASTER, UNADMITTED, Accounting, App, Machine, Unit, sum_counts
from feitian_sim.fuxi.scheduler.backfill import Backfill
from feitian_sim.fuxi.scheduler.locality_tree import LocalityTree
from feitian_sim.fuxi.scheduler.master_limit import MasterLimit
from feitian_sim.fuxi.scheduler.quota import Group, add


@dataclass(frozen=True, slots=True)
class Waiting:
    """A pending resource request of one application.

    ``room`` is how many more grants its quota allows (-1 means unlimited). ``unclaimed`` is the part of ``wanted`` that
    has no reservation. ``held_by`` says what may keep it from free resources: ``master-share``, ``order`` (no
    backfilling), ``cycle`` (one is pending), or nothing.
    """

    app: str
    unit: int
    group: str
    vector: Vector
    room: int
    unclaimed: int
    avoid: tuple[int, ...]
    wanted: int
    since_ns: int
    is_gang: bool
    held_by: str


class SchedulerView:
    """A read-only view of the resources that a scheduler has granted, has queued or is taking back.

    ``preempts`` says whether preemption is enabled.
    """

    __slots__ = ("_accounting", "_apps", "_backfill", "_groups", "_is_strict", "_tree", "preempts")

    def __init__(
        self,
        accounting: Accounting,
        tree: LocalityTree,
        apps: Mapping[str, App],
        groups: Sequence[Group],
        preempts: bool,
        backfill: Backfill,
        is_strict: bool,
    ) -> None:
        self._backfill = backfill
        self._is_strict = is_strict
        self._accounting = accounting
        self._tree = tree
        self._apps = apps
        self._groups = groups
        self.preempts = preempts

    def list_waiting(self) -> Iterator[Waiting]:
        """Yield all pending resource requests, in no particular order."""
        is_pending = self._backfill.is_cycle_pending or self._backfill.is_backfill_pending
        held_by = "cycle" if is_pending else "order" if self._is_strict else ""
        for unit in self._tree.list_waiting():
            room = unit.group.count_room(unit.shape)
            machines = self._accounting.machines if unit.avoid else ()
            avoid = tuple(machine.index for machine in machines if unit.avoid >> machine.index & 1)
            yield Waiting(
                app=unit.app.name,
                unit=unit.number,
                group=unit.group.name,
                vector=unit.shape.vector,
                room=-1 if room is None else room,
                unclaimed=unit.wanted - sum_counts(unit.claimed),
                avoid=avoid,
                wanted=unit.wanted,
                since_ns=unit.since_ns,
                is_gang=unit.is_gang,
                held_by="master-share" if unit.queue == UNADMITTED else held_by,
            )

    def list_groups(self) -> Iterator[tuple[str, Vector, Vector, Vector]]:
        """Yield (name, usage excluding pending releases, reservations, minimum) for each quota group."""
        for group in self._groups:
            stays = tuple(used - back for used, back in zip(group.used, group.returning, strict=True))
            yield group.name, stays, tuple(group.claimed), tuple(group.minimum)

    def predict_free(self, machine: int) -> Vector:
        """Return a machine's unreserved resources that are free or are being released."""
        return self._accounting.machines[machine].predict_free()

    def collect_capacities(self) -> dict[int, Vector]:
        """Return the capacity of each machine on which resources may be granted."""
        return {
            machine.index: machine.capacity for machine in self._accounting.machines if machine.up and not machine.closed
        }

    def count_down(self) -> int:
        """Return the number of machines that are lost or have not reported."""
        return sum(not machine.up for machine in self._accounting.machines)

    def list_units(self) -> list[Unit]:
        """Return the records of all resource units. The caller must not change them."""
        return [unit for app in self._apps.values() for unit in app.units.values()]

    def get_machine(self, index: int) -> Machine:
        """Return the record of a machine. The caller must not change it."""
        return self._accounting.machines[index]

    def sum_held(self, machine: int, *, with_gangs: bool = False) -> dict[str, Vector]:
        """Return the resources that each quota group's workers hold on a machine, or with the rest of their gangs."""
        amounts: dict[str, list[int]] = {}
        of: Machine = self._accounting.machines[machine]
        for unit in of.units:
            if unit.number != MASTER and machine in unit.held:
                group = amounts.setdefault(unit.group.name, [0] * len(of.capacity))
                count = sum_counts(unit.held) if with_gangs and unit.is_gang else unit.held[machine]
                add(group, unit.shape, count - unit.requested.get(machine, 0))
        return {name: tuple(amount) for name, amount in amounts.items()}


def check_accounting(
    accounting: Accounting, groups: Mapping[str, Group], apps: Mapping[str, App], tree: LocalityTree
) -> None:
    """Recompute the scheduler's counters from the individual allocations, and check its invariants.

    Raises AssertionError with the first count that is wrong.
    """
    units = [unit for app in apps.values() for unit in app.units.values()]
    for machine in accounting.machines:
        _check_machine(accounting, machine, units)
    for group in groups.values():
        group.check()
        own = [unit for unit in units if unit.group is group]
        assert group.used == _sum(own, group, "held", "returning"), (
            f"group {group.name}: `used` is not the sum of its units"
        )
        assert group.returning == _sum(own, group, "returning", "requested"), (
            f"group {group.name}: `returning` is not the sum of its units"
        )
        assert group.claimed == _sum(own, group, "claimed"), f"group {group.name}: `claimed` is not the sum of its units"
        assert group.firm_claims == _sum([unit for unit in own if unit.has_firm_claims], group, "claimed"), (
            f"group {group.name}: `firm_claims` is not the sum of its units"
        )
    waiting = {(unit.app.name, unit.number): unit for unit in tree.list_waiting()}
    for unit in units:
        _check_unit(unit)
        name = f"{unit.app.name}/{unit.number}"
        assert (unit.wanted > 0) == ((unit.app.name, unit.number) in waiting), (
            f"{name}: it must wait exactly while it wants more: {unit.wanted} wanted"
        )
    for dimension, whole in enumerate(accounting.totals):
        assert whole == sum(machine.capacity[dimension] for machine in accounting.machines), (
            f"the total of dimension {dimension} is not the sum of the machines"
        )


def check_reservation(accounting: Accounting, backfill: Backfill, is_held: bool) -> None:
    """Check that the machines withhold what the reservation says, for a request that waits. Raises AssertionError."""
    holder, withheld = backfill.holder, backfill.reservation.withheld
    assert holder is not None or not withheld, "resources are withheld, but no request has the reservation"
    assert holder is None or holder.wanted or backfill.is_cycle_pending or is_held, (
        f"{holder.app.name}/{holder.number} has the reservation, but does not wait"
    )
    for machine in accounting.machines:
        assert machine.withheld == withheld.get(machine, ()), (
            f"machine {machine.index} withholds {machine.withheld}, but the reservation has {withheld.get(machine, ())}"
        )
        assert machine.holder is (holder if machine.withheld else None), (
            f"machine {machine.index}: its holder is not that of the reservation"
        )


def check_admission(masters: MasterLimit, apps: Mapping[str, App]) -> None:
    """Recompute what the masters of admitted jobs take, and check that no other job runs. Raises AssertionError."""
    used = {group: [0] * len(masters.used) for group in masters.used_by}
    for app in apps.values():
        master = app.units.get(MASTER)
        if master is None or app.ended or app.is_service:
            assert not app.is_admitted, f"{app.name} is admitted, but is no running job"
        elif app.is_admitted:
            assert master.queue != UNADMITTED, f"{app.name} is admitted, but waits for admission"
            add(used[app.group], master.shape, 1)
        else:
            has_bypassed = master.held or (master.wanted and master.queue != UNADMITTED)
            assert not has_bypassed, f"{app.name} has bypassed the limit on masters"
    assert used == masters.used_by, "the masters counted for the groups are not those of their admitted jobs"
    assert masters.used == [sum(column) for column in zip(*used.values(), strict=True)], (
        "the masters counted for the cluster are not those of the admitted jobs"
    )


def _check_machine(accounting: Accounting, machine: Machine, units: list[Unit]) -> None:
    index = machine.index
    free = list(machine.capacity)
    for unit in machine.units:
        add(free, unit.shape, -unit.held.get(index, 0) - unit.returning.get(index, 0))
    assert free == machine.free, f"machine {index}: {free} is free, but {machine.free} is recorded"
    assert machine.overcommitted or min(free) >= 0, f"machine {index} is over its capacity: {free} left"
    assert machine.up or not machine.units, f"machine {index} is down, but has units"
    there = [unit for unit in units if index in unit.held or index in unit.returning]
    assert all(unit in machine.units for unit in there), f"machine {index}: a unit that runs there is not in its list"
    assert len(there) == len(machine.units), f"machine {index}: its list has a unit that does not run there"
    assert accounting.index.free(index) == machine.open_free(), (
        f"machine {index}: the index of free resources is out of date"
    )
    is_open = bool(accounting.index.open >> index & 1)
    assert is_open == (machine.up and not machine.closed), f"machine {index}: `open` in the index is {is_open}"


def _check_unit(unit: Unit) -> None:
    name = f"{unit.app.name}/{unit.number}"
    assert unit.wanted >= 0, f"{name}: a negative number of units is wanted: {unit.wanted}"
    for counts in (
        unit.held,
        unit.requested,
        unit.returning,
        unit.claimed,
        unit.preferred_machines,
        unit.preferred_racks,
    ):
        assert all(count > 0 for count in counts.values()), f"{name}: a count that is not positive: {counts}"
    assert unit.preferred_mask == sum(1 << machine for machine in unit.preferred_machines), (
        f"{name}: `preferred_mask` is not that of `preferred_machines`"
    )
    assert all(count <= unit.held.get(machine, 0) for machine, count in unit.requested.items()), (
        f"{name}: more is reclaimed than it holds: {unit.requested} of {unit.held}"
    )
    assert sum(unit.claimed.values()) <= unit.wanted, f"{name}: more is reserved for it than it wants"
    assert not unit.is_gang or sum_counts(unit.claimed) in (0, unit.wanted), f"{name}: only a part of its gang is claimed"


def _sum(units: list[Unit], group: Group, *columns: str) -> list[int]:
    amounts = [0] * len(group.used)
    for unit in units:
        for column in columns:
            add(amounts, unit.shape, sum(getattr(unit, column).values()))
    return amounts

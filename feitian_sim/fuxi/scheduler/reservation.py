"""Plans a reservation: where, and if possible when, the first waiting request will fit.

For a gang, the running gangs end in the order of their requested times until it fits; that time is the *shadow time* of
EASY backfilling (Lifka, JSSPP 1995; Mu'alem and Feitelson, TPDS 2001). It is placed on what they release first, so only
the rest is withheld from the free resources. What stays free are EASY's *extra* processors.

If the ends of workers are unknown, machines are drained for the request as in YARN: those that are reserved
already, then the emptiest. A request that is no gang reserves one process on each. Services are not expected
to end, nor are the masters of jobs that wait themselves, nor the workers of jobs that wait for a master.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from itertools import chain

from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.scheduler.allocations import MASTER, Accounting, Machine, Unit
from feitian_sim.fuxi.scheduler.free_index import list_machines_in_mask
from feitian_sim.fuxi.scheduler.quota import add


@dataclass(frozen=True, slots=True)
class Reservation:
    """The resources to withhold on each machine, and the latest start time in ns if it is known."""

    withheld: dict[Machine, Vector]
    shadow_ns: int | None = None


def plan_by_estimates(
    accounting: Accounting, gang: Unit, running: Iterable[Unit], reserved: Iterable[Machine], now_ns: int
) -> Reservation | None:
    """Reserve for ``gang`` what the ``running`` gangs release first; None if they do not release enough."""
    shape, machines = gang.shape, accounting.machines
    usable = accounting.index.open & ~gang.avoid
    with_room = (machines[index] for index in list_machines_in_mask(accounting.index.with_room(shape)))
    then = {
        machine: list(machine.free_after({})) for machine in chain(reserved, with_room) if usable >> machine.index & 1
    }
    slots = {machine: machine.fit_later(shape, free) for machine, free in then.items()}
    missing = gang.wanted - sum(slots.values())
    released: dict[Machine, list[int]] = {}
    shadow_ns = now_ns
    for other in sorted(running, key=lambda unit: unit.expected_end_ns):
        if missing <= 0 and other.expected_end_ns > shadow_ns:
            break
        if _stays(other):
            continue
        shadow_ns = max(shadow_ns, other.expected_end_ns)
        for index, count in chain(other.held.items(), other.returning.items()):
            if usable >> index & 1:
                machine = machines[index]
                if machine not in then:
                    then[machine], slots[machine] = list(machine.free_after({})), 0
                add(released.setdefault(machine, [0] * len(shape.vector)), other.shape, count)
                add(then[machine], other.shape, count)
                missing += slots[machine]
                slots[machine] = machine.fit_later(shape, then[machine])
                missing -= slots[machine]
    if missing > 0:
        return None
    return Reservation(_withhold_rest(gang, slots, released), shadow_ns)


def _withhold_rest(
    gang: Unit, slots: Mapping[Machine, int], released: Mapping[Machine, list[int]]
) -> dict[Machine, Vector]:
    """Return what ``gang`` needs of today's free resources, in addition to those that will be ``released``."""
    covered = {
        machine: min(slots[machine], machine.fit_later(gang.shape, amounts)) for machine, amounts in released.items()
    }
    left = gang.wanted - sum(covered.values())
    withheld = {}
    for machine in dict.fromkeys(chain(released, slots)) if left > 0 else ():
        count = min(slots[machine], covered.get(machine, 0) + left)
        if count > covered.get(machine, 0):
            left -= count - covered.get(machine, 0)
            coming = released.get(machine) or [0] * len(gang.shape.vector)
            needed = machine.compute_room_needed(gang.shape, count)
            withheld[machine] = tuple([max(0, amount - back) for amount, back in zip(needed, coming, strict=True)])
    return withheld


def plan_by_draining(accounting: Accounting, unit: Unit, count: int, reserved: Iterable[Machine]) -> Reservation | None:
    """Reserve room for ``count`` processes of ``unit``; None if that takes more than the workers of jobs can release.

    A request that is no gang may get fewer.
    """
    withheld = {}
    for machine in _list_emptiest(accounting, unit, reserved):
        room = list(machine.capacity)
        for other in machine.units:
            if _stays(other):
                add(room, other.shape, -other.held.get(machine.index, 0))
        if here := min(machine.fit_later(unit.shape, room), count if unit.is_gang else 1):
            withheld[machine] = tuple(machine.compute_room_needed(unit.shape, here))
            count -= here
            if not count:
                break
    return None if not withheld or (count and unit.is_gang) else Reservation(withheld)


def _stays(unit: Unit) -> bool:
    """Whether a unit's processes may never end while others are kept waiting."""
    app = unit.app
    if app.ended or app.is_service:
        return not app.ended
    if unit.number == MASTER:
        return any(other.wanted for other in app.units.values())
    return MASTER in app.units and app.units[MASTER].wanted > 0


def _list_emptiest(accounting: Accounting, unit: Unit, reserved: Iterable[Machine]) -> Iterator[Machine]:
    """Yield the machines that ``unit`` accepts: first the ``reserved`` ones, then from the emptiest to the fullest."""
    index = accounting.index
    usable = index.open & ~unit.avoid
    for machine in reserved:
        if usable >> machine.index & 1:
            usable ^= index.bits[machine.index]
            yield machine
    for level in reversed(index.levels):
        for number in list_machines_in_mask(level & usable):
            yield accounting.machines[number]

"""The victims and claims of one round of preemption, which are tentative until it ends.

Room is made for one process at a time, so a later victim can free enough for earlier processes too, also on other
machines. At the end of the round each victim is spared if the claims fit without it, where they are or elsewhere.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import chain
from typing import NamedTuple

from feitian_sim.fuxi.scheduler.allocations import MASTER, Accounting, Machine, Moves, Reason, Unit, sum_counts
from feitian_sim.fuxi.scheduler.free_index import Shape, list_machines_in_mask
from feitian_sim.fuxi.scheduler.quota import Group, add


class Claim(NamedTuple):
    """Room for one process of ``unit``, and the right by which it got it."""

    unit: Unit
    reason: Reason

    def accepts(self, machine: Machine) -> bool:
        """Whether the process may be placed on ``machine``. A guarantee overrides a reservation."""
        if self.unit.avoid >> machine.index & 1:
            return False
        return self.reason == "quota" or not machine.is_reserved_against(self.unit)


@dataclass(frozen=True, slots=True, eq=False)
class _Victim:
    """A process or a whole gang, which was chosen on ``machine``. ``counts``: its processes by machine."""

    unit: Unit
    machine: Machine
    counts: dict[int, int]
    reason: Reason


def has_room(machine: Machine, shape: Shape) -> bool:
    """Whether one more process of ``shape`` fits on ``machine`` once the revoked processes have ended."""
    return machine.up and not machine.closed and shape.fit(machine.predict_free()) > 0


def _list_substitutes(victim: _Victim) -> list[Unit]:
    """Return processes of lower priority in the victim's group and on its machine that free as much, or none."""
    unit = victim.unit
    machine = victim.machine
    lower = [other for other in machine.units if other.priority < unit.priority and other.group is unit.group]
    if not lower or len(victim.counts) > 1 or (machine.get_gpu_demand(unit) and machine.has_shared_gpus()):
        return []
    freed = tuple(sum_counts(victim.counts) * amount for amount in unit.shape.vector)
    missing = list(freed)
    substitutes = []
    for other in sorted(lower, key=lambda candidate: candidate.priority):
        # A borrower that gave more might fall below its minimum.
        if other.number == MASTER or other.is_gang or (victim.reason == "quota" and other.shape.vector != freed):
            continue
        for _ in range(other.held.get(machine.index, 0)):
            substitutes.append(other)
            add(missing, other.shape, -1)
            if max(missing) <= 0:
                return substitutes
    return []


class PreemptionRound:
    """Records victims and claims in the accounting, and can take them back."""

    def __init__(self, accounting: Accounting) -> None:
        self._accounting = accounting
        self._victims: dict[_Victim, None] = {}
        self._claims: dict[Machine, list[Claim]] = {}
        # Groups that have claimed by their guarantee, and so must stay within it.
        self._entitled: dict[Group, None] = {}
        # While victims are spared: the machines with room for each shape, as bits.
        self._room: dict[Shape, int] = {}

    def revoke(self, unit: Unit, machine: Machine, reason: Reason) -> list[Machine]:
        """Revoke a process of ``unit`` on ``machine``, or its whole gang; return the machines on which room is made."""
        victim = _Victim(unit, machine, dict(unit.held) if unit.is_gang else {machine.index: 1}, reason)
        self._victims[victim] = None
        self._mark(victim, 1)
        return self._list_machines(victim)

    def claim(self, claim: Claim, machine: Machine) -> None:
        """Reserve room for one process on ``machine``."""
        self._accounting.claim(claim.unit, machine, 1)
        self._claims.setdefault(machine, []).append(claim)
        if claim.reason == "quota":
            self._entitled[claim.unit.group] = None

    def merge(self, trial: PreemptionRound) -> None:
        """Adopt the victims and claims of ``trial``."""
        self._victims.update(trial._victims)
        self._entitled.update(trial._entitled)
        for machine, claims in trial._claims.items():
            self._claims.setdefault(machine, []).extend(claims)

    def roll_back(self) -> None:
        """Take back all victims and claims, which ends the round."""
        for victim in self._victims:
            self._mark(victim, -1)
        for machine, claims in self._claims.items():
            for claim in claims:
                self._accounting.claim(claim.unit, machine, -1)

    def count_borrowers(self) -> int:
        """Return the number of victims that give back what their group has borrowed."""
        return sum(victim.reason == "quota" for victim in self._victims)

    def commit(self, moves: Moves) -> list[Machine]:
        """Add the necessary victims to ``moves``, and return the machines whose claims have changed."""
        while self._spare_victims() or self._exchange_victims():
            pass
        for victim in self._victims:
            for index, count in victim.counts.items():
                moves.add(victim.unit, index, -count, victim.reason if index == victim.machine.index else "gang")
        for claim in chain.from_iterable(self._claims.values()):
            self._accounting.make_firm(claim.unit)
        return list(self._claims)

    def _spare_victims(self) -> bool:
        """Try to spare each victim, the most valuable first; return whether any was spared."""
        victims = list(reversed(self._victims))
        victims.sort(key=lambda victim: (-victim.unit.priority, -sum_counts(victim.counts)))
        needed: set[tuple[Unit, Machine]] = set()
        for victim in victims:
            if (victim.unit, victim.machine) not in needed and self._spare(victim):
                del self._victims[victim]
            else:
                needed.add((victim.unit, victim.machine))
        return len(self._victims) < len(victims)

    def _exchange_victims(self) -> bool:
        """Replace victims by lower priorities that were spared and free as much; return whether any was replaced."""
        is_changed = False
        for victim in list(self._victims):
            if substitutes := _list_substitutes(victim):
                del self._victims[victim]
                self._mark(victim, -1)
                for unit in substitutes:
                    self.revoke(unit, victim.machine, victim.reason)
                self._update_room([victim.machine])
                is_changed = True
        return is_changed

    def _spare(self, victim: _Victim) -> bool:
        """Let ``victim`` continue if all claims can be met without it, and return whether they can."""
        if self._frees_needed_quota(victim):
            return False
        machines = self._list_machines(victim)
        room = 0
        for machine in machines:
            for claim in self._claims.get(machine, ()):
                room |= self._find_room(claim.unit.shape)
        self._mark(victim, -1)
        crowded = [machine for machine in machines if machine.is_in_the_way(victim.unit)]
        if crowded and not (room and self._move_claims(crowded, victim.unit)):
            self._mark(victim, 1)
            return False
        self._update_room(machines)
        return True

    def _frees_needed_quota(self, victim: _Victim) -> bool:
        group = victim.unit.group
        planned = group.predict_use()
        for dimension, amount in victim.unit.shape.needs:
            if not group.claimed[dimension]:
                continue
            with_victim = planned[dimension] + amount * sum_counts(victim.counts)
            if group.maximum is not None and with_victim > group.maximum[dimension]:
                return True
            loses_right = group in self._entitled and planned[dimension] <= group.minimum[dimension] < with_victim
            if loses_right and any(other.reason == "quota" for other in self._victims):
                return True
        return False

    def _move_claims(self, crowded: Sequence[Machine], spared: Unit) -> bool:
        """Place this round's claims on the ``crowded`` machines again; change nothing unless all of them fit."""
        accounting = self._accounting
        before = {machine: dict(machine.claims) for machine in crowded}
        lifted = [(claim, machine) for machine in crowded for claim in self._claims.get(machine, ())]
        for claim, machine in lifted:
            accounting.claim(claim.unit, machine, -1)
        trial = PreemptionRound(accounting)
        is_placed = all(self._place(claim, machine, trial) for claim, machine in lifted)
        if is_placed and not any(machine.is_in_the_way(spared) for machine in crowded):
            self._claims.update({machine: [] for machine in crowded})
            self.merge(trial)
            self._update_room(trial._claims)
            return True
        trial.roll_back()
        for claim, machine in lifted:
            accounting.claim(claim.unit, machine, 1)
        for machine in crowded:
            # Claims are granted in their order.
            machine.claims = before[machine]
        return False

    def _place(self, claim: Claim, preferred: Machine, trial: PreemptionRound) -> bool:
        shape = claim.unit.shape
        for index in chain([preferred.index], list_machines_in_mask(self._room[shape])):
            machine = self._accounting.machines[index]
            if claim.accepts(machine) and has_room(machine, shape):
                trial.claim(claim, machine)
                return True
        return False

    def _find_room(self, shape: Shape) -> int:
        if shape not in self._room:
            machines = self._accounting.machines
            self._room[shape] = sum(1 << machine.index for machine in machines if has_room(machine, shape))
        return self._room[shape]

    def _update_room(self, machines: Iterable[Machine]) -> None:
        for machine in machines:
            bit = 1 << machine.index
            for shape, room in self._room.items():
                self._room[shape] = room | bit if has_room(machine, shape) else room & ~bit

    def _list_machines(self, victim: _Victim) -> list[Machine]:
        return [self._accounting.machines[index] for index in victim.counts]

    def _mark(self, victim: _Victim, sign: int) -> None:
        """Mark the processes of ``victim`` as revoked (1), or as granted again (-1)."""
        for machine in self._list_machines(victim):
            self._accounting.notify(victim.unit, machine, sign * victim.counts[machine.index])

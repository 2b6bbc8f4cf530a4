"""Preemption: which units must end so that others that take precedence can run (Fuxi, VLDB 2014, sec. 3.4).

There are two levels. *Priority*: a unit may displace units of lower priority of its own quota group. *Quota*: a unit that
is within its group's minimum may displace units of groups that use more than theirs. Such a group falls below its
minimum only through one indivisible victim, and only if no other choice makes room. Apart from that, the lowest priority
that suffices goes first, and the preemption policy decides among equals (:mod:`.victim_search`). No victim is
unnecessary (:mod:`.preemption_round`). Application masters are spared, since an application depends on its master.

Both override fairness: units that are being reclaimed (:mod:`.reclaiming`) may be preempted as well.

A preempted process needs time to end. Until then its resources are reserved (*claimed*) for the unit that caused the
preemption. Resources that are already returning count before another unit is displaced, so that one request never
displaces twice. A gang preempts only if all of it then fits, and is preempted as a whole.
"""

import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from heapq import heappop, heappush

from feitian_sim.fuxi.scheduler.allocations import (
    MASTER,
    UNADMITTED,
    Accounting,
    Machine,
    Moves,
    Reason,
    Unit,
    sum_counts,
)
from feitian_sim.fuxi.scheduler.free_index import Shape, list_machines_in_mask
from feitian_sim.fuxi.scheduler.locality_tree import LocalityTree
from feitian_sim.fuxi.scheduler.matching import Offer, Request, describe_machine, describe_request
from feitian_sim.fuxi.scheduler.preemption_round import Claim, PreemptionRound, has_room
from feitian_sim.fuxi.scheduler.quota import Group
from feitian_sim.fuxi.scheduler.victim_choice import PreemptionPolicy, Victim
from feitian_sim.fuxi.scheduler.victim_search import NO_VICTIM, Cost, Victims, VictimSearch
from feitian_sim.kernel.components import Component
from feitian_sim.kernel.plugin_errors import build_result_error

#: Number of machines evaluated before the cheapest of them is chosen.
_AT_A_TIME = 256


@dataclass(frozen=True, slots=True)
class _Plan:
    """The processes to preempt on a machine so that one more process fits."""

    machine: Machine
    victims: Victims
    cost: Cost
    #: Number of preemptions when the plan was made; later ones may have made it wrong.
    stamp: int

    def is_acceptable(self, priority: int) -> bool:
        """Whether to take it without evaluating further machines, whose victims have at least ``priority``."""
        if self.cost.breaks_guarantee or self.cost.priority > priority:
            return False
        has_gang = self.cost.processes > sum(self.victims.values())
        return self.cost.priority < priority or not has_gang


class Preemption(Component):
    """Chooses the workers that make room for a higher priority or a guaranteed quota. The active FuxiMaster has one."""

    overridable = ("choose_victims",)

    def __init__(
        self, accounting: Accounting, tree: LocalityTree, groups: Sequence[Group], policy: PreemptionPolicy
    ) -> None:
        self._accounting = accounting
        self._groups = groups
        self._tree = tree
        self._policy = policy
        self._reported = 0
        #: Whether the last round spared victims of a borrowing group, which it had counted as back at its minimum.
        self.has_spared_borrowers = False
        self._is_custom = self.is_overridden()

    def choose_victims(self, request: Request, offer: Offer, victims: list[Request]) -> list[Request]:
        """Return those of ``victims`` that ``request`` may displace on a machine, in the order in which they should go.

        Lower priorities still go first. This is asked about many machines, of which the cheapest is taken, and its answer
        is reused in that round for requests of the same size, priority and group.
        """
        return victims

    def run(self, moves: Moves, barrier: Unit | None, is_next_barrier: Callable[[Unit], bool]) -> list[Machine]:
        """Preempt for every waiting request that may do so; return the machines with new reservations.

        Requests behind ``barrier`` do not preempt by priority until room has been made for it. The next request for
        which ``is_next_barrier`` holds then takes its place.
        """
        touched: dict[Machine, None] = {}
        searches: dict[tuple[Reason, Group, Shape, int], _Search] = {}
        places: dict[tuple[Reason, Group, int], dict[int, int]] = {}
        # The highest priority for which nothing was found; then there is nothing for a lower one either.
        vain: dict[tuple[Reason, Group, Shape], int] = {}
        waiting = sorted(
            (unit for unit in self._tree.list_waiting() if unit.queue != UNADMITTED), key=self._tree.compute_precedence
        )
        if self._accounting.requested and any(True for unit in waiting for _ in self._list_rights(unit)):
            self._withdraw(moves, touched)
        pending = PreemptionRound(self._accounting)
        is_barred = False
        is_behind_barrier = False
        for unit in waiting:
            for reason in self._list_rights(unit):
                if is_barred and reason == "preempted":
                    continue
                left = unit.wanted - sum_counts(unit.claimed)
                same = (reason, unit.group, unit.shape)
                if not left or vain.get(same, unit.priority - 1) >= unit.priority:
                    continue
                if unit.is_gang:
                    self._displace_for_gang(unit, reason, pending)
                    continue
                search = searches.get((*same, unit.priority))
                if search is None:
                    search = searches[*same, unit.priority] = _Search(self._list_places(unit, reason, places))
                self._displace(unit, left, reason, search, pending)
                if search.exhausted:
                    vain[same] = unit.priority
            is_barred |= unit is barrier and sum_counts(unit.claimed) < unit.wanted
            is_barred |= is_behind_barrier and is_next_barrier(unit)
            is_behind_barrier |= unit is barrier
        chosen = pending.count_borrowers()
        touched.update(dict.fromkeys(pending.commit(moves)))
        self.has_spared_borrowers = pending.count_borrowers() < chosen
        return list(touched)

    def make_room_for_masters(self, masters: Sequence[Unit], moves: Moves) -> list[Machine]:
        """Preempt by priority for these masters only; return the machines with new reservations."""
        pending = PreemptionRound(self._accounting)
        for master in masters:
            search = _Search(self._list_places(master, "preempted", {}))
            self._displace(master, master.wanted - sum_counts(master.claimed), "preempted", search, pending)
        return list(pending.commit(moves))

    def _withdraw(self, moves: Moves, touched: dict[Machine, None]) -> None:
        """Withdraw all outstanding reclaim requests."""
        for unit in list(self._accounting.requested):
            for machine, count in self._accounting.forgo(unit):
                moves.add(unit, machine.index, count, "fairness")
                touched[machine] = None

    def _list_rights(self, unit: Unit) -> Iterator[Reason]:
        if any(held and priority < unit.priority for priority, held in unit.group.holding.items()):
            yield "preempted"
        borrowed = any(group is not unit.group and group.over_minimum() for group in self._groups)
        if borrowed and unit.group.count_entitled(unit.shape):
            yield "quota"

    def _displace_for_gang(self, gang: Unit, reason: Reason, pending: PreemptionRound) -> None:
        """Claim room for all of ``gang``, free resources first, or for none of it."""
        left = gang.wanted - sum_counts(gang.claimed)
        if reason == "quota" and gang.group.count_entitled(gang.shape) < left:
            return
        trial = PreemptionRound(self._accounting)
        claim = Claim(gang, reason)
        for machine in filter(claim.accepts, self._accounting.machines):
            while left and has_room(machine, gang.shape) and max(gang.group.compute_excess_over_maximum(gang.shape)) <= 0:
                trial.claim(claim, machine)
                left -= 1
        self._displace(gang, left, reason, _Search(self._list_places(gang, reason, {})), trial)
        self._reported += 1
        if sum_counts(gang.claimed) == gang.wanted:
            pending.merge(trial)
        else:
            trial.roll_back()

    def _displace(self, unit: Unit, left: int, reason: Reason, search: _Search, pending: PreemptionRound) -> None:
        """Preempt other processes and reserve their resources for up to ``left`` more processes of ``unit``."""
        avoided: list[_Plan] = []
        while left and (before := search.pop_cheapest(lambda machine: self._plan(unit, machine, reason))) is not None:
            if unit.avoid >> before.machine.index & 1:
                avoided.append(before)
                continue
            # Preemptions since then may have used up a quota, or have freed more than they needed: plan again.
            plan = before if before.stamp == self._reported else self._plan(unit, before.machine, reason)
            if plan is not None and plan.cost <= before.cost:
                changed = {plan.machine: None}
                for victim, count in plan.victims.items():
                    for _ in range(count):
                        changed.update(dict.fromkeys(pending.revoke(victim, plan.machine, reason)))
                pending.claim(Claim(unit, reason), plan.machine)
                self._reported += 1
                left -= 1
                for machine in changed:
                    if (following := self._plan(unit, machine, reason)) is not None:
                        search.push(following)
            elif plan is not None:
                search.push(plan)
        for skipped in avoided:
            search.push(skipped)

    def _list_places(
        self, unit: Unit, reason: Reason, known: dict[tuple[Reason, Group, int], dict[int, int]]
    ) -> Iterator[tuple[int, Machine]]:
        """Yield the lowest priority that can be preempted on a machine, and the machine, in ascending order."""
        # With a right by quota, the priority of the unit does not matter.
        kind = (reason, unit.group, unit.priority if reason == "preempted" else 0)
        found = known.get(kind)
        if found is None:
            found = known[kind] = self._group_by_victim_priority(unit, reason)
        for priority in sorted(found):
            for index in list_machines_in_mask(found[priority]):
                yield priority, self._accounting.machines[index]

    def _group_by_victim_priority(self, unit: Unit, reason: Reason) -> dict[int, int]:
        """Group the machines into bit sets, keyed by the lowest priority that can be preempted on each machine."""
        machines_by_priority: dict[int, int] = {}
        for machine in self._accounting.machines:
            if not machine.up or machine.closed:
                continue
            lowest: int | None = None
            for other in machine.units:
                if other.returning and machine.index in other.returning:
                    lowest = NO_VICTIM
                    break
                if (lowest is None or other.priority < lowest) and self._may_go(unit, other, reason):
                    lowest = other.priority
            if lowest is not None:
                machines_by_priority[lowest] = machines_by_priority.get(lowest, 0) | 1 << machine.index
        return machines_by_priority

    @staticmethod
    def _may_go(unit: Unit, other: Unit, reason: Reason) -> bool:
        if other.number == MASTER:
            return False
        if reason == "preempted":
            return other.group is unit.group and other.priority < unit.priority
        return other.group is not unit.group and other.group.over_minimum()

    def _plan(self, unit: Unit, machine: Machine, reason: Reason) -> _Plan | None:
        """Plan the preemptions that make room for one more process of ``unit`` on a machine; None if impossible."""
        if reason == "quota" and not unit.group.count_entitled(unit.shape):
            return None
        if not machine.up or machine.closed or (reason != "quota" and machine.is_reserved_against(unit)):
            return None
        search = VictimSearch(unit, machine)
        victims = {} if search.suffices({}) else search.choose(self._order_victims(unit, machine, reason))
        return None if victims is None else _Plan(machine, victims, search.compute_cost(victims), self._reported)

    def _order_victims(self, unit: Unit, machine: Machine, reason: Reason) -> list[Unit]:
        """Return the allocations on ``machine`` that ``unit`` may preempt, in preemption order."""
        ranked: list[tuple[int, tuple[float, ...], int, Unit]] = []
        for arrival, other in enumerate(machine.units):
            if machine.index in other.held and other.shape.needs and self._may_go(unit, other, reason):
                ranked.append(
                    (other.priority, self._policy.rank(_create_victim(other, machine, arrival)), -arrival, other)
                )
        ranked.sort(key=lambda line: line[:3])
        units = [line[3] for line in ranked]
        return self._ask_for_victims(unit, machine, units) if self._is_custom and units else units

    def _ask_for_victims(self, unit: Unit, machine: Machine, others: list[Unit]) -> list[Unit]:
        unit_of = {describe_request(other, machine): other for other in others}
        victims = self.choose_victims(describe_request(unit, machine), describe_machine(machine), list(unit_of))
        if not isinstance(victims, list) or not all(victim in unit_of for victim in victims):
            raise build_result_error(self, "choose_victims", victims, "a list of some of the victims that it was given")
        return sorted((unit_of[victim] for victim in dict.fromkeys(victims)), key=lambda other: other.priority)


class _Search:
    """Finds the cheapest preemption plan for one kind of request, a few hundred machines at a time."""

    __slots__ = ("_machines", "_plans", "_priority", "_serials", "exhausted")

    def __init__(self, machines: Iterator[tuple[int, Machine]]) -> None:
        self._machines = machines
        # No machine that is still to be evaluated has a victim below this priority.
        self._priority = NO_VICTIM
        self._plans: list[tuple[Cost, int, int, _Plan]] = []
        self._serials = itertools.count()
        #: Whether no plan is left.
        self.exhausted = False

    def push(self, plan: _Plan) -> None:
        """Add a possible plan."""
        heappush(self._plans, (plan.cost, plan.machine.index, next(self._serials), plan))
        self.exhausted = False

    def pop_cheapest(self, plan_for: Callable[[Machine], _Plan | None]) -> _Plan | None:
        """Take the cheapest plan; None when there is none."""
        while not (self._plans and self._plans[0][-1].is_acceptable(self._priority)):
            batch = list(itertools.islice(self._machines, _AT_A_TIME))
            if not batch:
                break
            for priority, machine in batch:
                self._priority = priority
                if (plan := plan_for(machine)) is not None:
                    self.push(plan)
        self.exhausted = not self._plans
        return None if self.exhausted else heappop(self._plans)[-1]


def _create_victim(unit: Unit, machine: Machine, arrival: int) -> Victim:
    share = max(
        amount / capacity if capacity else 0.0
        for amount, capacity in zip(unit.shape.vector, machine.capacity, strict=True)
    )
    held = unit.held[machine.index]
    app = unit.app
    return Victim(app.name, unit.number, unit.priority, unit.shape.vector, held, app.submitted_ns, arrival, share)

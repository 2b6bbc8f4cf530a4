"""Grants free resources to waiting requests, event by event (Fuxi, VLDB 2014, sec. 3.3).

Three events trigger grants:

1. A request arrives (:meth:`Granting.serve`). It takes free resources on its preferred machines, then in its preferred
   racks, then anywhere. No waiting request could have used them, or they would not be free.
2. Resources are freed on a machine (:meth:`Granting.run`). They go first to the requests that have reserved them, and
   then to the best request in the locality tree, until no request fits.
3. Granting resumes after the master has rebuilt its state, or a group falls below its maximum
   (:meth:`Granting.serve_all`). Waiting requests are served in order of precedence.

While gangs wait or a reservation exists, :mod:`.backfill` decides when these steps run.

A user's matcher reviews the grants of these same steps one worker at a time, so one that agrees changes nothing.
"""

from heapq import heapify, heappop, heappush

from feitian_sim.fuxi.scheduler.allocations import MASTER, Accounting, Machine, Moves, Unit, sum_counts
from feitian_sim.fuxi.scheduler.delay_scheduling import DelayScheduling
from feitian_sim.fuxi.scheduler.free_index import FreeIndex, Shape
from feitian_sim.fuxi.scheduler.locality_tree import MACHINE, RACK, LocalityTree, can_grant
from feitian_sim.fuxi.scheduler.machine_choice import MachineChoice, ask_policy
from feitian_sim.fuxi.scheduler.matching import Matcher, describe_machine, describe_request
from feitian_sim.fuxi.scheduler.quota import Group
from feitian_sim.kernel import Stream
from feitian_sim.kernel.plugin_errors import build_result_error


class Granting:
    """Grants free resources to waiting requests. Callers record changes first, then call :meth:`run`."""

    def __init__(
        self,
        accounting: Accounting,
        tree: LocalityTree,
        choice: MachineChoice,
        stream: Stream,
        racks: list[int],
        several: bool,
        delay: DelayScheduling,
    ) -> None:
        self._accounting = accounting
        self._tree = tree
        self._choice = choice
        self._delay = delay
        self.stream = stream
        self._matcher = Matcher.create()
        self._asks_matcher = Matcher.is_overridden()
        #: The machines that the matcher has left free in this round of offers, as bits; None outside such a round.
        self._declined: int | None = None
        self.latest = -1
        # What a policy sees as ``latest`` when it places the master of a job.
        self._master_turn = -1
        self.held = False
        self._several_groups = several
        #: Whether every single grant changes the order of the waiting units.
        self._one_by_one = tree.policy.parties != "nothing"
        self._rack_masks = [0] * (max(racks) + 1 if racks else 0)
        for machine, rack in enumerate(racks):
            self._rack_masks[rack] |= 1 << machine
        #: Machines on which something has become free, and groups that have come below their maximum.
        self._machines: dict[Machine, None] = {}
        self._groups: dict[Group, None] = {}
        #: By group, the machines on which its claims wait only for quota.
        self._awaiting_quota: dict[Group, dict[Machine, None]] = {}
        #: Machines whose free resources are in the index, and wait for a cycle to be offered.
        self.deferred: dict[Machine, None] = {}

    # Event 1: a request looks for machines

    def serve(self, unit: Unit, moves: Moves, limit: int | None = None) -> int:
        """Grant free resources to ``unit``, at most ``limit`` times, and return the number of grants.

        The caller must then call :meth:`LocalityTree.settle`.
        """
        maximum = unit.wanted if limit is None else min(unit.wanted, limit)
        room = unit.group.count_room(unit.shape)
        if room is not None and room < maximum:
            unit.group.capped = True
            maximum = room
        if maximum <= 0:
            return 0
        avoid = unit.avoid
        candidates = self._find_room(unit.shape) & ~avoid
        if not candidates:
            return 0
        left = maximum
        # First the preferred machines.
        if candidates & unit.preferred_mask:
            candidates, left = self._put_on_preferred(unit, candidates, moves, left)
            if not left:
                return maximum
        if unit.avoid != avoid:
            # It waits for the other machines that it prefers, or does not wait any more.
            candidates = self._find_room(unit.shape) & ~unit.avoid
        # Then the preferred racks.
        for rack in list(unit.preferred_racks):
            here = min(left, unit.preferred_racks[rack])
            while here and candidates & self._rack_masks[rack]:
                before = left
                candidates, left = self._put_somewhere(unit, here, candidates, self._rack_masks[rack], moves, left)
                here -= before - left
            if not left:
                return maximum
        # Then any machine.
        while left and candidates:
            candidates, left = self._put_somewhere(unit, left, candidates, candidates, moves, left)
        return maximum - left

    def serve_arrival(self, unit: Unit, moves: Moves) -> None:
        """As :meth:`serve`, but the matcher may give the resources to other requests, or leave them free."""
        self._declined = 0 if self._asks_matcher else None
        self.serve(unit, moves)
        self._declined = None

    def _put_on_preferred(self, unit: Unit, candidates: int, moves: Moves, left: int) -> tuple[int, int]:
        """Make each grant on the preferred machine on which ``unit`` holds least; return as :meth:`_put`.

        With delay scheduling, a request prefers several times more places than it wants, so the order decides the load.
        """
        queue = [
            (unit.held.get(machine, 0), position, machine)
            for position, machine in enumerate(unit.preferred_machines)
            if candidates >> machine & 1
        ]
        heapify(queue)
        while left and queue:
            held, position, machine = heappop(queue)
            candidates, left = self._put(unit, machine, 1, candidates, moves, left)
            if candidates >> machine & 1 and machine in unit.preferred_machines:
                heappush(queue, (held + 1, position, machine))
        return candidates, left

    def _put_somewhere(
        self, unit: Unit, maximum: int, candidates: int, among: int, moves: Moves, left: int
    ) -> tuple[int, int]:
        machine = self._choose_machine(unit, candidates & among)
        fit = self._accounting.machines[machine].fit(unit.shape, self.index.free(machine))
        at_once = min(fit, max(1, self._choice.at_once(self, machine, unit.shape, fit)))
        return self._put(unit, machine, min(maximum, at_once), candidates, moves, left)

    def _choose_machine(self, unit: Unit, candidates: int) -> int:
        """Ask the policy. The masters of jobs go round the machines independently of workers.

        Otherwise the timing of other jobs' workers would decide whether the crash of a given machine hits a master.
        """
        if unit.number != MASTER or unit.app.is_service:
            self.latest = ask_policy(self._choice, self, candidates, unit.shape)
            return self.latest
        latest_worker = self.latest
        self.latest = self._master_turn
        machine = ask_policy(self._choice, self, candidates, unit.shape)
        self._master_turn = (self._master_turn + 1) % len(self._accounting.machines)
        self.latest = machine if latest_worker < 0 else latest_worker
        return machine

    def _put(self, unit: Unit, index: int, maximum: int, candidates: int, moves: Moves, left: int) -> tuple[int, int]:
        """Make up to ``maximum`` grants on machine ``index``; return the updated ``candidates`` and ``left``."""
        machine = self._accounting.machines[index]
        fit = machine.fit(unit.shape, self.index.free(index))
        count = min(maximum, fit)
        if self._declined is None:
            self.grant(unit, machine, count, moves)
            is_exhausted = count == fit
        else:
            wanted = unit.wanted
            is_declined = not self._offer(unit, machine, count, moves)
            if is_declined:
                self._declined |= self.index.bits[index]
            count = wanted - unit.wanted
            is_exhausted = count == fit or is_declined or not can_grant(unit, machine)
        self._accounting.show(machine)
        return (candidates ^ self.index.bits[index] if is_exhausted else candidates), left - count

    def grant(self, unit: Unit, machine: Machine, count: int, moves: Moves) -> None:
        """Grant ``unit`` the resources for ``count`` processes on ``machine``, and record that in ``moves``."""
        self._accounting.take(unit, machine, count)
        moves.add(unit, machine.index, count)
        unit.want(unit.wanted - count)
        unit.granted_ns = self._delay.now_ns
        if unit.preferred_machines or unit.preferred_racks:
            is_preferred = machine.index in unit.preferred_machines
            self._tree.deduct_preferences(unit, machine.index, count)
            if is_preferred:
                self._delay.start(unit)
        if unit.claimed:
            self.trim_claims(unit)

    def _find_room(self, shape: Shape) -> int:
        """Return the machines that have room for ``shape`` and that the matcher has not declined, as bits."""
        machines = self.index.with_room(shape)
        return machines & ~self._declined if self._declined else machines

    @property
    def index(self) -> FreeIndex:
        """Free resources, as machine choice policies see them."""
        return self._accounting.index

    # Event 2: a machine with freed resources looks for requests

    def run(self, moves: Moves) -> None:
        """Offer all newly freed resources to the waiting requests, and record the grants in ``moves``."""
        relieved = self._accounting.relieved
        while self._machines or relieved or (self._groups and not self.held):
            if self._machines:
                machine = next(iter(self._machines))
                del self._machines[machine]
                self._offer_machine(machine, moves)
            elif relieved:
                group, _ = relieved.popitem()
                self.on_usage_decreased(group)
            else:
                only = next(iter(self._groups)) if len(self._groups) == 1 else None
                self._groups.clear()
                self.serve_all(moves, only)

    def _offer_machine(self, machine: Machine, moves: Moves) -> None:
        """Grant the free resources of ``machine``: first to its reservations, then to the best waiting requests."""
        if machine.up and not machine.closed and not self.held:
            if machine.claims:
                self._grant_reserved(machine, moves)
            bit = self.index.bits[machine.index]
            while (found := self._tree.find_best_for(machine, bit)) is not None:
                unit, level = found
                count = self._count_portion(unit, machine, level)
                if not self._asks_matcher:
                    self.grant(unit, machine, count, moves)
                elif not self._offer(unit, machine, count, moves):
                    break
                if not unit.wanted:
                    self._tree.settle(unit)
        self._accounting.show(machine)

    def _count_portion(self, unit: Unit, machine: Machine, level: int) -> int:
        """Return how many grants ``unit`` gets on ``machine`` before other requests are considered again."""
        count = unit.wanted
        if level == MACHINE:
            count = min(count, unit.preferred_machines[machine.index])
        elif level == RACK:
            count = min(count, unit.preferred_racks[machine.rack])
        room = unit.group.count_room(unit.shape)
        if room is not None:
            count = min(count, room)
        turn = self._count_turn(unit)
        if turn is not None:
            count = min(count, turn)
        return min(count, machine.fit(unit.shape, machine.open_free()))

    def mark_changed(self, machine: Machine) -> None:
        """Mark ``machine`` as changed, so that the next :meth:`run` offers its free resources."""
        self._machines[machine] = None

    def on_usage_decreased(self, group: Group) -> None:
        """If a quota group was at its limit, queue it for scheduling now that it may have room again."""
        if self._awaiting_quota:
            self._machines.update(self._awaiting_quota.pop(group, {}))
        if group.capped:
            group.capped = False
            self._groups[group] = None

    def defer(self, moves: Moves) -> None:
        """Record the newly freed resources, and grant only those that are claimed."""
        while self._machines:
            machine = next(iter(self._machines))
            del self._machines[machine]
            if machine.claims and machine.up and not machine.closed and not self.held:
                self._grant_reserved(machine, moves)
            self._accounting.show(machine)
            self.deferred[machine] = None

    def resume(self, moves: Moves) -> None:
        """Offer the deferred resources, and serve the requests that have arrived meanwhile."""
        self._machines.update(self.deferred)
        self.deferred.clear()
        self.run(moves)
        self.serve_all(moves)

    # Event 3: all waiting requests are served in turn

    def serve_all(self, moves: Moves, group: Group | None = None, before: Unit | None = None) -> None:
        """Grant free resources to the waiting requests in scheduling order; only to those that precede ``before``."""
        tree = self._tree
        is_reviewed = self._asks_matcher and before is None
        self._declined = 0 if is_reviewed else None
        with_room = self._find_room if is_reviewed else self.index.with_room
        while (unit := tree.find_best_anywhere(with_room, self._accounting.totals, group)) is not None:
            if before is not None and tree.compute_precedence(before) < tree.compute_precedence(unit):
                break
            if not self.serve_turn(unit, moves) and not is_reviewed:
                raise AssertionError(f"{unit.app.name}/{unit.number} was not placed although a machine has room")
        self._declined = None

    def serve_turn(self, unit: Unit, moves: Moves) -> bool:
        """Grant free resources to ``unit`` until another request may precede it; return whether it got any."""
        count = self.serve(unit, moves, self._count_turn(unit))
        if count:
            self._tree.settle(unit)
        return count > 0

    def _count_turn(self, unit: Unit) -> int | None:
        """Return how many grants ``unit`` may get before the queue is reordered; None means no limit."""
        if self._one_by_one:
            return 1
        if self._several_groups:
            guaranteed = unit.group.count_guaranteed(unit.shape)
            return guaranteed if guaranteed else None
        return None

    # Reservations

    def _grant_reserved(self, machine: Machine, moves: Moves) -> None:
        """Turn the reservations on ``machine`` into grants, as far as the resources have become free."""
        for unit, count in list(machine.claims.items()):
            if unit.is_gang:
                continue
            fit = min(count, unit.wanted, machine.fit(unit.shape, machine.free, claimed=True))
            room = (
                unit.group.count_grantable(unit.shape, fit) if unit.has_firm_claims else unit.group.count_room(unit.shape)
            )
            ready = fit if room is None else min(fit, room)
            if ready < fit:
                self._awaiting_quota.setdefault(unit.group, {})[machine] = None
            if ready:
                self._accounting.claim(unit, machine, -ready)
                self.grant(unit, machine, ready, moves)
                if not unit.wanted:
                    self._tree.settle(unit)

    def settle_claims(self, gang: Unit, moves: Moves) -> bool:
        """Start ``gang`` and return True if all that it has claimed is free. Cancel claims that no longer suffice."""
        group, shape, machines = gang.group, gang.shape, self._accounting.machines
        claims = [(machines[index], count) for index, count in gang.claimed.items()]
        is_valid = sum_counts(gang.claimed) == gang.wanted and not group.is_overbooked(shape)
        if is_valid:
            is_free = all(machine.fit(shape, machine.free, claimed=True) >= count for machine, count in claims)
            if self.held or not is_free or group.count_grantable(shape, gang.wanted) < gang.wanted:
                return False
        for machine in self._accounting.drop_claims(gang):
            self.mark_changed(machine)
        self.on_usage_decreased(group)
        for machine, count in claims if is_valid else ():
            self.grant(gang, machine, count, moves)
        self._tree.settle(gang)
        return is_valid

    def trim_claims(self, unit: Unit) -> None:
        """Cancel the reservations of ``unit`` that exceed its outstanding request."""
        excess = sum_counts(unit.claimed) - unit.wanted
        for index in list(unit.claimed):
            if excess <= 0:
                return
            count = min(excess, unit.claimed[index])
            machine = self._accounting.machines[index]
            self._accounting.claim(unit, machine, -count)
            self.mark_changed(machine)
            excess -= count

    # The user's matcher

    def _offer(self, unit: Unit, machine: Machine, count: int, moves: Moves) -> bool:
        """Propose ``count`` grants to the matcher, and make those that it chooses. Return False if it declines.

        This ends early if other requests take the room or the quota that ``unit`` needs.
        """
        while count and can_grant(unit, machine):
            winner = unit if unit.number == MASTER else self._ask_matcher(unit, machine)
            if winner is None:
                return False
            self.grant(winner, machine, 1, moves)
            if winner is unit:
                count -= 1
            else:
                self._tree.settle(winner)
        if count and unit.group.maximum is not None:
            unit.group.capped = True
        return True

    def _ask_matcher(self, proposed: Unit, machine: Machine) -> Unit | None:
        """Return the request that gets one worker on ``machine``. The matcher cannot keep a master from free room."""
        rivals = self._tree.list_rivals(proposed, machine)
        units = [proposed, *(unit for unit in rivals if unit.number != MASTER)]
        requests = [describe_request(unit, machine) for unit in units]
        request = self._matcher.choose(describe_machine(machine), list(requests))
        if request is None:
            return next((unit for unit in rivals if unit.number == MASTER), None)
        if request not in requests:
            raise build_result_error(self._matcher, "choose", request, "one of the requests that it was given, or None")
        return units[requests.index(request)]

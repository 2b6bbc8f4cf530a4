"""Invariants of the FuxiMaster's queue: reservations, backfilling and the limit on masters (FX26, FX27)."""

import math
from collections.abc import Iterable
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.fuxi.invariants.gangs import GANGS
from feitian_sim.fuxi.invariants.resources import parse_vector
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.fuxi.trace_facts import MastersCounted, QueueChanged, UnitHolds, UnitRequests


def _rank(request: UnitRequests) -> tuple[int, ...]:
    """A gang has the place of its job in the durable record, which a failover does not change."""
    age_ns = request.submitted_ns if request.is_gang else request.since_ns
    return -request.priority, age_ns, request.submitted_ns, request.number, request.unit


class _Head:
    """The first waiting request, and the machines that it accepts."""

    def __init__(self, request: UnitRequests, machines: str) -> None:
        self.name = f"{request.app}/{request.unit}"
        self.is_gang = request.is_gang
        self.vector = parse_vector(request.vector)
        self.count = request.wanted if request.is_gang else 1
        entries = (entry.split(":") for entry in split_names(machines))
        self._capacities = {
            name: parse_vector(whole) for name, whole in entries if name not in split_names(request.avoid)
        }

    def count_slots(self, holds: Iterable[UnitHolds]) -> dict[str, int]:
        """Return how many of its processes fit on each machine beside ``holds``."""
        free = dict(self._capacities)
        for row in holds:
            if row.machine in free:
                amounts = zip(free[row.machine], parse_vector(row.vector), strict=True)
                free[row.machine] = tuple(left - row.count * amount for left, amount in amounts)
        return {
            machine: max(
                0, min((left // need for left, need in zip(amounts, self.vector, strict=True) if need), default=1)
            )
            for machine, amounts in free.items()
        }

    def fits(self, holds: Iterable[UnitHolds]) -> bool:
        return sum(self.count_slots(holds).values()) >= self.count

    def find_start_ns(self, holds: list[UnitHolds], now_ns: int) -> float:
        """Return when it fits if gangs end at their requested times and nothing else ends; infinite if never."""
        for at_ns in sorted({max(now_ns, row.end_ns) for row in holds} | {now_ns}):
            if self.fits(row for row in holds if not 0 <= row.end_ns <= at_ns):
                return at_ns
        return math.inf

    def is_overtaken_by(self, row: UnitHolds) -> bool:
        """Whether workers were granted that compete for all its resources. One that is no smaller passes by locality."""
        pairs = [(amount, need) for amount, need in zip(parse_vector(row.vector), self.vector, strict=True) if need]
        is_smaller = self.is_gang or any(amount < need for amount, need in pairs)
        return bool(row.unit and row.granted and is_smaller and all(amount for amount, _ in pairs))


class FirstRequestIsProtected(Invariant):
    """FX26: grants to later requests do not delay the first waiting one, under any FuxiMaster.

    Without backfilling there are no such grants. With EASY backfilling, no gang moves the time at which a first gang can
    start by the requested times. If that time is unknown, then from ``reserve_after`` on there is room for the first
    request that no later worker takes, so it waits only for work that was there before. Exempt are a request that cannot
    fit beside masters and services, and the time of a preemption or of a job's recovery. The order is known only under
    ``fifo`` without quota groups.
    """

    id = "FX26"
    name = "fuxi.first-request-protected"
    needs = GANGS
    exercised_by = ("fuxi-order",)
    claim = "later requests do not delay the first waiting request beyond its reservation, also after a failover"
    remedy = "a request must wait: add gangs that need more than the cluster has"

    def __init__(self) -> None:
        super().__init__()
        self._holds: list[UnitHolds] = []
        self._requests: list[UnitRequests] = []
        self._was_steady: dict[int, bool] = {}
        # What the reservation depends on, and when the head was first overtaken since that changed.
        self._situation: object = None
        self._overtaken_ns: int | None = None
        # By machine, how many processes of the head can be reserved there, given what later workers have left free.
        self._untouched: dict[str, int] = {}

    @on("fuxi.unit_holds")
    def _on_unit_holds(self, now_ns: int, fact: UnitHolds) -> None:
        self._holds.append(fact)

    @on("fuxi.unit_requests")
    def _on_unit_requests(self, now_ns: int, fact: UnitRequests) -> None:
        self._requests.append(fact)

    @on("fuxi.queue_changed")
    def _on_queue_changed(self, now_ns: int, fact: QueueChanged) -> None:
        holds, requests, self._holds, self._requests = self._holds, sorted(self._requests, key=_rank), [], []
        is_steady = fact.is_steady and self._was_steady.get(fact.epoch, True)
        self._was_steady[fact.epoch] = fact.is_steady
        before, self._situation = self._situation, None
        place = next((place for place, request in enumerate(requests) if request.wanted), None)
        if place is None or not fact.backfill or not is_steady:
            return
        head, lasting = _Head(requests[place], fact.machines), [row for row in holds if row.is_lasting]
        if not head.fits(lasting):
            return
        self.evaluated += 1
        later = {(request.app, request.unit): request for request in requests[place + 1 :] if request.granted}
        text = f"{', '.join(f'{app}/{unit}' for app, unit in later)} started before {head.name}"
        if fact.backfill == "none" and later:
            self.violate(now_ns, f"{text}, without backfilling")
        start_ns = head.find_start_ns(holds, now_ns) if head.is_gang else math.inf
        gangs = [row for row in holds if (request := later.get((row.app, row.unit))) and request.is_gang]
        # A gang that starts again may still have earlier workers, whose end is not recorded.
        if head.is_gang and gangs and all(row.granted == row.count for row in gangs):
            without_ns = head.find_start_ns([row for row in holds if row not in gangs], now_ns)
            if start_ns > without_ns:
                self.violate(
                    now_ns, f"{text}, which moves its start from {without_ns / 1e9:.3f} to {start_ns / 1e9:.3f} s"
                )
        if start_ns < math.inf:
            return
        waiting = {request.app for request in requests if request.wanted}
        slots = head.count_slots(row for row in lasting if row.unit or row.app in waiting)
        self._situation = (fact.epoch, head.name, head.count, slots)
        if self._situation != before or any(request.granted for request in requests[: place + 1]):
            self._overtaken_ns, self._untouched = None, dict(slots)
        self._check_room(head, holds, now_ns, fact.reserve_after_ns, text)

    def _check_room(self, head: _Head, holds: list[UnitHolds], now_ns: int, grace_ns: int, text: str) -> None:
        machines = [row.machine for row in holds if row.machine in self._untouched and head.is_overtaken_by(row)]
        if machines and self._overtaken_ns is None:
            self._overtaken_ns = now_ns
        if machines and self._overtaken_ns is not None and now_ns > self._overtaken_ns + grace_ns:
            slots = head.count_slots(holds)
            self._untouched.update({machine: min(self._untouched[machine], slots[machine]) for machine in machines})
            if (room := sum(self._untouched.values())) < head.count:
                self.violate(now_ns, f"{text}, and room is kept for at most {room} of its {head.count} workers")


class MastersKeepTheirShare(Invariant):
    """FX27: a job is admitted only while the masters of all jobs stay within ``master_share`` of the cluster.

    Exempt are the only job of a quota group, a group whose masters are within the share of its minimum, a job whose
    master restarts or that a new FuxiMaster finds running, and services. A job of gangs alone does not count, since its
    master takes nothing.
    """

    id = "FX27"
    name = "fuxi.master-share"
    needs = ("fuxi-jobs", "fuxi-trace")
    claim = "no further job gets a master while the masters of jobs have their share of the cluster"
    remedy = "add a load of kind fuxi-jobs"

    def __init__(self) -> None:
        super().__init__()
        self._admitted: set[tuple[int, str]] = set()

    @on("fuxi.masters_counted")
    def _on_masters_counted(self, now_ns: int, fact: MastersCounted) -> None:
        masters = {app: parse_vector(vector) for app, _, vector in (entry.rpartition(":") for entry in fact.jobs.split())}
        masters = {app: vector for app, vector in masters.items() if any(vector)}
        new = [app for app in fact.starting.split() if app in masters and (fact.epoch, app) not in self._admitted]
        self._admitted.update((fact.epoch, app) for app in masters)
        self.evaluated += len(new)
        others, capacity, minimum = map(parse_vector, (fact.others, fact.capacity, fact.minimum))
        # Of several new jobs, any may have been the group's first.
        for app in new if len(new) < len(masters) or len(set(masters.values())) == 1 < len(new) else ():
            used = {
                place: sum(vector[place] for vector in masters.values())
                for place, need in enumerate(masters[app])
                if need
            }
            over = [place for place, amount in used.items() if amount + others[place] > fact.share * capacity[place]]
            if over and any(amount > fact.share * minimum[place] for place, amount in used.items()):
                text = f"{app} was admitted, and masters take {used[over[0]] + others[over[0]]} of {capacity[over[0]]}"
                self.violate(now_ns, f"{text} in dimension {over[0]}; their share is {fact.share:.0%}")

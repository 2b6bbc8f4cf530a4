"""The scheduler's bookkeeping of applications, their resource units, machines, and grants.

Every process is counted in four places: its machine, its resource unit, its quota group, and the application, user or
group that the fairness policy compares. A revoked grant still counts as used (*returning*) until the Tubo reports that
its process has exited.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal

from feitian_sim.fuxi.progress import JobProgress
from feitian_sim.fuxi.resources import ONE_GPU, Vector
from feitian_sim.fuxi.scheduler.fairness import Party
from feitian_sim.fuxi.scheduler.free_index import FreeIndex, Shape
from feitian_sim.fuxi.scheduler.gpu_cards import GpuDevices
from feitian_sim.fuxi.scheduler.quota import Group, add
from feitian_sim.kernel import record

#: The number of an application's unit that is its master.
MASTER = 0
#: The queues of the cluster: requests that take what fits, gangs, and masters of jobs that are not admitted yet.
ELASTIC, GANG, UNADMITTED = 0, 1, 2

#: A unit in a wait queue: its negated priority, its party's key, its turn, a serial number, and itself.
type Entry = tuple[int, float, tuple[int, int, int, int], int, Unit]

#: ``fairness``: to be returned between two instances; the application keeps it until then. ``gang``: another
#: process of its gang was preempted.
Reason = Literal["granted", "preempted", "quota", "gang", "fairness", "drained", "machine-gone"]


@dataclass(frozen=True, slots=True)
class Place:
    """The name and the rack of a machine."""

    name: str
    rack: str


@record
class Move:
    """A scheduler decision that grants (``count`` > 0) or revokes (``count`` < 0) resource units on a machine.

    For a grant, ``since_ns`` is when the request started waiting.
    """

    app: str
    unit: int
    machine: int
    count: int
    reason: Reason = "granted"
    since_ns: int = 0


@dataclass(slots=True, eq=False)
class App:
    """The scheduler's record of an application: its user, its quota group, and its resource units by number."""

    name: str
    user: str
    group: Group
    #: The party whose share the fairness policy compares.
    party: Party
    submitted_ns: int
    order: int
    units: dict[int, Unit] = field(default_factory=dict)
    ended: bool = False
    #: Whether its workers run until they are stopped.
    is_service: bool = False
    #: Whether its master counts against the limit (:mod:`.master_limit`).
    is_admitted: bool = False
    #: Whether jobs report their progress to this scheduler, and the last report.
    has_reports: bool = False
    progress: JobProgress | None = None


class Unit:
    """One kind of process of an application, with its outstanding request and its grants per machine.

    Counts in all mappings are positive. :mod:`.inspection` checks this and the invariants below.
    """

    __slots__ = (
        "app",
        "avoid",
        "blacklist",
        "claimed",
        "deadline_ns",
        "entries",
        "estimate_ns",
        "granted_ns",
        "group",
        "has_firm_claims",
        "held",
        "is_gang",
        "number",
        "party",
        "preferred_machines",
        "preferred_mask",
        "preferred_racks",
        "priority",
        "queue",
        "requested",
        "returning",
        "shape",
        "since_ns",
        "turn",
        "wanted",
    )  # fmt: skip

    def __init__(self, app: App, number: int, shape: Shape, priority: int) -> None:
        self.app = app
        self.group = app.group
        self.party = app.party
        #: Number within the application; 0 is the application master.
        self.number = number
        self.shape = shape
        #: Larger is more urgent.
        self.priority = priority
        #: The queue of the cluster in which it waits.
        self.queue = ELASTIC
        #: Whether its request is granted all at once, and for how long a gang holds its grants at most (0: unknown).
        self.is_gang = False
        self.estimate_ns = 0
        #: The time of its last grant.
        self.granted_ns = 0
        #: How many more are wanted, never negative. The unit waits in the locality tree exactly while this is positive.
        self.wanted = 0
        #: Since when it waits: set when ``wanted`` rises from 0.
        self.since_ns = 0
        #: Its place among waiting units of equal priority and key: by waiting time, then by submission.
        self.turn = (0, app.submitted_ns, app.order, number)
        #: Preferred machines and racks, with how many would best be there. Cleared when ``wanted`` falls to 0.
        self.preferred_machines: dict[int, int] = {}
        self.preferred_racks: dict[int, int] = {}
        #: The keys of ``preferred_machines``, as bits.
        self.preferred_mask = 0
        #: Machines that the application avoids, as bits; and these with those that it does not accept yet, since it waits
        #: for one that it prefers (:mod:`.delay_scheduling`).
        self.blacklist = 0
        self.avoid = 0
        #: Since when it waits for a machine that it prefers.
        self.deadline_ns = 0
        #: Machine -> how many the application may use there.
        self.held: dict[int, int] = {}
        #: Machine -> how many of ``held`` the application was requested to return between two instances.
        self.requested: dict[int, int] = {}
        #: Machine -> how many were revoked there and have not ended yet. They count as used.
        self.returning: dict[int, int] = {}
        #: Machine -> how many are reserved for it there, until preempted units have ended. Together at most ``wanted``.
        self.claimed: dict[int, int] = {}
        #: Whether ``claimed`` also reserves quota below its group's maximum: from a preemption until nothing is claimed.
        self.has_firm_claims = False
        #: Queue -> its valid entry there (see :mod:`.wait_queue`).
        self.entries: dict[int, Entry] = {}

    def want(self, count: int) -> None:
        """Set how many more processes of this kind are requested, and update the quota group's total."""
        add(self.group.wanted, self.shape, count - self.wanted)
        self.wanted = count

    def prefer(self, machine: int, still: bool) -> None:
        """Note in ``preferred_mask`` whether a machine is preferred."""
        bit = 1 << machine
        self.preferred_mask = self.preferred_mask | bit if still else self.preferred_mask & ~bit

    def forget_preferences(self) -> None:
        """Drop all preferences for machines and racks."""
        self.preferred_machines.clear()
        self.preferred_racks.clear()
        self.preferred_mask = 0

    def start_waiting(self, now_ns: int) -> None:
        """Record that this request started waiting at ``now_ns``, which sets its position in the wait queue."""
        self.since_ns = now_ns
        # A gang keeps the place of its job, also when it starts again and after a failover.
        app = self.app
        self.turn = (app.submitted_ns if self.is_gang else now_ns, app.submitted_ns, app.order, self.number)

    @property
    def expected_end_ns(self) -> int:
        """When a running gang will have ended, by its requested time."""
        return self.granted_ns + self.estimate_ns if self.held else 0


class Machine:
    """The scheduler's record of a machine: its capacity, its free resources, and the grants on it.

    Invariant: ``free`` is the capacity minus all grants, including revoked ones whose processes have not exited.
    Claims and reservations are subtracted only in :meth:`open_free`. GPUs are also tracked individually.
    """

    __slots__ = (
        "_gpu",
        "capacity",
        "claims",
        "closed",
        "free",
        "gpu_devices",
        "holder",
        "index",
        "overcommitted",
        "rack",
        "units",
        "up",
        "withheld",
    )  # fmt: skip

    def __init__(self, index: int, rack: int, dimensions: int, gpu: int = -1) -> None:
        self.index = index
        self.rack = rack
        self.capacity: Vector = (0,) * dimensions
        self.free: list[int] = [0] * dimensions
        #: Units with processes on it, in order of their arrival.
        self.units: dict[Unit, None] = {}
        #: Unit -> how many are reserved for it on this machine.
        self.claims: dict[Unit, int] = {}
        #: Resources that are kept from other requests for ``holder`` (:mod:`.backfill`); empty if there are none.
        self.withheld: Vector = ()
        self.holder: Unit | None = None
        #: Whether it is in the cluster. A machine that is not runs nothing.
        self.up = False
        #: Whether nothing new is granted on it; existing processes keep running.
        self.closed = False
        #: Whether ``free`` may be negative: more ran on it than it has room for when it was recovered or its capacity
        #: changed.
        self.overcommitted = False
        self._gpu = gpu
        self.gpu_devices = GpuDevices() if gpu >= 0 else None

    def open_free(self) -> Vector:
        """Return the free, unreserved resources; for GPUs, the maximum that one process can get."""
        free = self.free_after({}) if self.claims or self.gpu_devices is not None else tuple(self.free)
        if not self.withheld:
            return free
        left = [there - min(kept, max(0, there)) for there, kept in zip(free, self.withheld, strict=True)]
        if self.gpu_devices is not None and (kept := self.withheld[self._gpu]):
            left[self._gpu] = min(free[self._gpu], self.predict_gpus_without({}).without_emptiest(kept).available)
        return tuple(left)

    def is_reserved_against(self, unit: Unit) -> bool:
        """Whether another request of at least the same priority has a reservation here."""
        return self.holder is not None and self.holder is not unit and self.holder.priority >= unit.priority

    def free_after(self, ending: Mapping[Unit, int]) -> Vector:
        """The unclaimed resources after the processes counted in ``ending`` have ended, withheld ones included."""
        kept = list(self.free)
        for unit, count in ending.items():
            for dimension, amount in unit.shape.needs:
                kept[dimension] += amount * count
        for unit, count in self.claims.items():
            for dimension, amount in unit.shape.needs:
                kept[dimension] -= amount * count
        if self.gpu_devices is not None:
            gpus = self.predict_gpus_without(ending) if self.claims or ending else self.gpu_devices
            # The sum is smaller where adopted processes share a GPU in this accounting.
            kept[self._gpu] = min(kept[self._gpu], gpus.available)
        return tuple(kept)

    def compute_shortfall(self, shape: Shape, ending: Mapping[Unit, int]) -> list[int]:
        """Return the shortfall per resource for one more process of ``shape`` after the ``ending`` processes exit.

        A value of zero or less means that there is no shortfall.
        """
        short = [-amount for amount in self.free_after(ending)]
        for dimension, amount in shape.needs:
            short[dimension] += amount
        return short

    def fit(self, shape: Shape, free: Sequence[int], *, claimed: bool = False, reserved: bool = False) -> int:
        """Return how many processes of ``shape`` fit into ``free`` and onto the free GPUs.

        Set ``claimed`` if the request has a claim on this machine, and ``reserved`` if it may use what is withheld.
        """
        count = shape.fit(free)
        if not count or self.gpu_devices is None or not shape.vector[self._gpu]:
            return count
        # The GPU amount in ``free`` is for one more process; the total and the individual GPUs limit the count.
        count = min((self.free if place == self._gpu else free)[place] // amount for place, amount in shape.needs)
        gpus = self.gpu_devices if claimed or not self.claims else self.predict_gpus_without({})
        if self.withheld and not (claimed or reserved):
            gpus = gpus.without_emptiest(self.withheld[self._gpu])
        return min(count, gpus.fit(shape.vector[self._gpu]))

    def fit_later(self, shape: Shape, free: Sequence[int]) -> int:
        """Return how many processes of ``shape`` will fit into ``free``, if its GPU amount is not fragmented."""
        count = shape.fit(free)
        if count and self._gpu >= 0 and 0 < (share := shape.vector[self._gpu]) < ONE_GPU:
            whole, rest = divmod(free[self._gpu], ONE_GPU)
            return min(count, whole * (ONE_GPU // share) + rest // share)
        return count

    def compute_room_needed(self, shape: Shape, count: int) -> list[int]:
        """Return the free resources that ``count`` processes of ``shape`` need; shares of GPUs take whole ones."""
        amounts = [count * amount for amount in shape.vector]
        if self._gpu >= 0 and 0 < (share := shape.vector[self._gpu]) < ONE_GPU:
            amounts[self._gpu] = -(-count // (ONE_GPU // share)) * ONE_GPU
        return amounts

    def resize_gpus(self) -> None:
        """Adjust the number of GPUs after a change of capacity."""
        if self.gpu_devices is not None and len(self.gpu_devices.free) != self.capacity[self._gpu] // ONE_GPU:
            self.gpu_devices.resize(self.capacity[self._gpu] // ONE_GPU)

    def get_gpu_demand(self, unit: Unit) -> int:
        """Return the thousandths of a GPU that one process of ``unit`` needs."""
        return unit.shape.vector[self._gpu] if self._gpu >= 0 else 0

    def has_shared_gpus(self) -> bool:
        """Whether a running or claimed process needs a part of a GPU, so that amounts of GPUs do not add up."""
        return any(self.get_gpu_demand(unit) % ONE_GPU for unit in (*self.units, *self.claims))

    def predict_gpus_without(self, ending: Mapping[Unit, int]) -> GpuDevices:
        """Return the GPU state after the ``ending`` processes exit and the reserved processes start."""
        assert self.gpu_devices is not None, "only machines of a cell with GPUs have cards"
        going = {unit: count for unit, count in ending.items() if count and self.get_gpu_demand(unit)}
        coming = {
            unit: (self.get_gpu_demand(unit), count) for unit, count in self.claims.items() if self.get_gpu_demand(unit)
        }
        return self.gpu_devices.predict(going, coming)

    def count_ending(self) -> dict[Unit, int]:
        """Return, per resource unit, the number of processes here that were revoked or requested to exit."""
        here = self.index
        return {
            unit: unit.returning.get(here, 0) + unit.requested.get(here, 0)
            for unit in self.units
            if here in unit.requested or here in unit.returning
        }

    def predict_free(self) -> Vector:
        """Return the resources that will be free and unreserved once all revoked and reclaimed processes exit."""
        return self.free_after(self.count_ending())

    def is_in_the_way(self, running: Unit) -> bool:
        """Whether the claims are short of a resource that ``running`` uses, once the revoked processes have exited."""
        ending = self.count_ending()
        left = self.free_after(ending)
        for dimension, _ in running.shape.needs:
            if left[dimension] < 0 and any(unit.shape.vector[dimension] for unit in self.claims):
                return True
        return self.get_gpu_demand(running) > 0 and self.predict_gpus_without(ending).is_overbooked


def add_count(counts: dict[int, int], key: int, count: int) -> None:
    """Add ``count`` to ``counts[key]``, and delete the key if the result is zero."""
    now = counts.get(key, 0) + count
    if now:
        counts[key] = now
    elif key in counts:
        del counts[key]


def sum_counts(counts: Mapping[int, int]) -> int:
    """The sum of the counts."""
    return sum(counts.values())


class Moves:
    """Collects the grants and revocations of one scheduler call, merged by resource unit, machine and reason.

    They are kept in the order of first occurrence.
    """

    __slots__ = ("_lines",)

    def __init__(self) -> None:
        # The count of each, and since when its request had waited.
        self._lines: dict[tuple[Unit, int, Reason], list[int]] = {}

    def add(self, unit: Unit, machine: int, count: int, reason: Reason = "granted") -> None:
        """Record a grant of ``count`` resource units on ``machine``, or a revocation if ``count`` is negative."""
        self._lines.setdefault((unit, machine, reason), [0, unit.since_ns])[0] += count

    def __iter__(self) -> Iterator[tuple[Unit, int, int, Reason]]:
        return ((unit, machine, count, reason) for (unit, machine, reason), (count, _) in self._lines.items())

    def list_moves(self) -> list[Move]:
        """Return the collected grants and revocations, in order."""
        return [
            Move(unit.app.name, unit.number, machine, count, reason, since_ns)
            for (unit, machine, reason), (count, since_ns) in self._lines.items()
        ]


class Accounting:
    """All machines, their free resources, and the totals. Each change is recorded in all counters at once."""

    def __init__(self, racks: Sequence[int], dimensions: int, gpu: int = -1) -> None:
        #: Units with an outstanding reclaim request.
        self.requested: dict[Unit, None] = {}
        #: Gangs that have claims.
        self.claiming: dict[Unit, None] = {}
        #: Groups whose firm claims have shrunk, until their quota is offered again.
        self.relieved: dict[Group, None] = {}
        self.machines = [Machine(index, rack, dimensions, gpu) for index, rack in enumerate(racks)]
        self.index = FreeIndex(len(racks), dimensions)
        #: The capacity of all machines that are up together; always the same list.
        self.totals = [0] * dimensions

    def take(self, unit: Unit, machine: Machine, count: int) -> None:
        """Record that ``unit`` holds ``count`` more grants on ``machine``."""
        group = unit.group
        free, used = machine.free, group.used
        for dimension, amount in unit.shape.needs:
            free[dimension] -= amount * count
            used[dimension] += amount * count
        if machine.gpu_devices is not None and (needed := machine.get_gpu_demand(unit)):
            machine.gpu_devices.take(unit, needed, count)
        add_count(unit.held, machine.index, count)
        machine.units[unit] = None
        if unit.party.used is not group.used:
            add(unit.party.used, unit.shape, count)
            unit.party.known = None
        group.holding[unit.priority] = group.holding.get(unit.priority, 0) + count

    def notify(self, unit: Unit, machine: Machine, count: int) -> None:
        """Mark ``count`` grants of ``unit`` as revoked, or undo that; they count as used until their processes exit."""
        add_count(unit.held, machine.index, -count)
        add_count(unit.returning, machine.index, count)
        self._count_releasing(unit, count)
        unit.group.holding[unit.priority] -= count

    def request_return(self, unit: Unit, machine: Machine, count: int) -> None:
        """Adjust by ``count`` the number of this unit's grants on ``machine`` that the application must return."""
        add_count(unit.requested, machine.index, count)
        self._count_releasing(unit, count)
        if unit.requested:
            self.requested[unit] = None
        else:
            self.requested.pop(unit, None)

    def forgo(self, unit: Unit) -> list[tuple[Machine, int]]:
        """Withdraw all requests for ``unit`` to give back its grants; return their machines and counts.

        Reservations that relied on those resources are cancelled, newest first.
        """
        expected = [(self.machines[index], count) for index, count in unit.requested.items()]
        for machine, count in expected:
            self.request_return(unit, machine, -count)
            while machine.claims and min(machine.predict_free()) < 0:
                self.claim(next(reversed(machine.claims)), machine, -1)
        return expected

    def free_exited(self, unit: Unit, machine: Machine, count: int) -> int:
        """Free up to ``count`` grants whose processes exited, revoked grants first. Return the number freed."""
        index = machine.index
        reported = 0
        if unit.returning and (reported := min(count, unit.returning.get(index, 0))):
            add_count(unit.returning, index, -reported)
            self._count_releasing(unit, -reported)
        unreported = min(count - reported, unit.held.get(index, 0))
        if unreported:
            if unit.requested and index in unit.requested:
                self.request_return(unit, machine, -min(unreported, unit.requested[index]))
            add_count(unit.held, index, -unreported)
            unit.group.holding[unit.priority] -= unreported
        went = reported + unreported
        if not went:
            return 0
        free, used = machine.free, unit.group.used
        for dimension, amount in unit.shape.needs:
            free[dimension] += amount * went
            used[dimension] -= amount * went
        if machine.gpu_devices is not None and machine.get_gpu_demand(unit):
            machine.gpu_devices.release(unit, went)
        if unit.party.used is not used:
            add(unit.party.used, unit.shape, -went)
            unit.party.known = None
        if index not in unit.held and index not in unit.returning:
            del machine.units[unit]
        return went

    def claim(self, unit: Unit, machine: Machine, count: int) -> None:
        """Adjust by ``count`` the number of grants reserved for ``unit`` on ``machine``."""
        add_count(unit.claimed, machine.index, count)
        add(unit.group.claimed, unit.shape, count)
        add(unit.party.changing, unit.shape, count)
        if unit.has_firm_claims:
            add(unit.group.firm_claims, unit.shape, count)
            unit.has_firm_claims = bool(unit.claimed)
            if count < 0:
                self.relieved[unit.group] = None
        if unit.is_gang:
            if unit.claimed:
                self.claiming[unit] = None
            else:
                self.claiming.pop(unit, None)
        left = machine.claims.get(unit, 0) + count
        if left:
            machine.claims[unit] = left
        else:
            machine.claims.pop(unit, None)

    @staticmethod
    def make_firm(unit: Unit) -> None:
        """Count the claims of ``unit`` against the maximum of its group, if that has one."""
        if unit.group.maximum is not None and not unit.has_firm_claims:
            unit.has_firm_claims = True
            add(unit.group.firm_claims, unit.shape, sum_counts(unit.claimed))

    def drop_claims(self, unit: Unit) -> list[Machine]:
        """Cancel all claims of ``unit``, and return their machines."""
        machines = [self.machines[index] for index in unit.claimed]
        for machine in machines:
            self.claim(unit, machine, -unit.claimed[machine.index])
        return machines

    @staticmethod
    def _count_releasing(unit: Unit, count: int) -> None:
        """Adjust by ``count`` the number of this unit's grants that are being released."""
        add(unit.group.returning, unit.shape, count)
        add(unit.party.changing, unit.shape, -count)

    def resize(self, machine: Machine, capacity: Vector, groups: Sequence[Group]) -> None:
        """Set the capacity of a machine."""
        for dimension, (now, before) in enumerate(zip(capacity, machine.capacity, strict=True)):
            self.totals[dimension] += now - before
            machine.free[dimension] += now - before
        machine.capacity = capacity
        machine.resize_gpus()
        machine.overcommitted = min(machine.free) < 0
        self.index.set_capacity(machine.index, capacity)
        for group in groups:
            group.resize(self.totals)

    def show(self, machine: Machine) -> None:
        """Update the index of free resources for a machine."""
        self.index.show(machine.index, machine.open_free(), machine.free if machine.gpu_devices is not None else None)
        bit = self.index.bits[machine.index]
        if machine.up and not machine.closed:
            self.index.open |= bit
        else:
            self.index.open &= ~bit

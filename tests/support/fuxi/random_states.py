"""Random states of a nearly full scheduler, with a record of their own for specifications by brute force."""

import random
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from feitian_sim.fuxi.invariants.preemption import LowestPriorityIsPreempted, PreemptionsAreNeeded
from feitian_sim.fuxi.master.preemption_trace import describe_preemptions
from feitian_sim.fuxi.messages import Gang, UnitDemand
from feitian_sim.fuxi.resources import Dimensions, Vector, fits
from feitian_sim.fuxi.scheduler.allocations import Moves
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.scheduler import Move, Place, Scheduler
from feitian_sim.kernel import SECOND
from tests.support.fuxi.vectors import how_many, minus, plus, times

CAPACITY = (8, 16, 0)
_SHAPES = [(1, 1, 0), (1, 2, 0), (2, 2, 0), (1, 7, 0), (4, 2, 0), (3, 6, 0), (2, 10, 0)]


@dataclass(eq=False)
class Job:
    """A job of one task. ``machines`` has an entry for each running process."""

    name: str
    group: str
    vector: Vector
    priority: int
    gang: Gang | None
    machines: list[int] = field(default_factory=list)


@dataclass(frozen=True, eq=False)
class Piece:
    """What can only be preempted as a whole: a process, or a gang."""

    job: Job
    machines: tuple[int, ...]


def check_preemptions(scheduler: Scheduler) -> None:
    """Have each round of preemption raise InvariantViolated if it violates FX3 or FX28."""

    def check(moves: Moves) -> None:
        for fact in describe_preemptions(scheduler, moves):
            for invariant in (LowestPriorityIsPreempted(), PreemptionsAreNeeded()):
                invariant.build_subscriptions()[fact.kind](0, fact)

    scheduler.on_preempted = check


def build_scheduler(machines: int, capacity: Vector = CAPACITY, **config) -> Scheduler:
    places = [Place(f"m{number}", "r") for number in range(machines)]
    scheduler = Scheduler(places, Dimensions(), ScheduleConfig(**config))
    for machine in range(machines):
        scheduler.add_machine(machine, capacity)
    check_preemptions(scheduler)
    return scheduler


class RandomState:
    """Up to three machines that run jobs of the groups ``running``, with priorities from 0 to 2."""

    def __init__(self, seed: int, running: Sequence[str] = ("default",), gang_ratio: float = 0.4, **config) -> None:
        self.draw = random.Random(seed)
        self.machines = range(self.draw.randint(1, 3))
        policy = self.draw.choice(["latest", "largest", "smallest"])
        self.scheduler = build_scheduler(len(self.machines), preemption=policy, **config)
        self.jobs: dict[str, Job] = {}
        self.free = [CAPACITY for _ in self.machines]
        self.pieces: list[Piece] = []
        for _ in range(4 * len(self.machines)):
            self._place(self.add_job(self.draw.choice(running), self.draw.randrange(3), gang_ratio))

    def add_job(self, group: str, priority: int, gang_ratio: float = 0.4) -> Job:
        gang = Gang(self.draw.randint(1, 5) * SECOND) if self.draw.random() < gang_ratio else None
        job = Job(f"j{len(self.jobs)}", group, self.draw.choice(_SHAPES), priority, gang)
        self.jobs[job.name] = job
        self.scheduler.add_app(job.name, "user", group, len(self.jobs))
        return job

    def request(self, job: Job, count: int) -> list[Move]:
        return self.scheduler.change_requests(
            job.name, [UnitDemand(1, count, job.vector, job.priority, gang=job.gang)], 0
        )

    def _place(self, job: Job) -> None:
        self.request(job, 0)
        for machine in self.draw.choices(self.machines, k=self.draw.randint(1, 4)):
            maximum = self.scheduler.groups[job.group].maximum
            is_allowed = maximum is None or fits(plus(self.sum_use(job.group), job.vector), maximum)
            if is_allowed and fits(job.vector, self.free[machine]):
                self.free[machine] = minus(self.free[machine], job.vector)
                self.scheduler.adopt(job.name, 1, machine, 1, job.vector)
                job.machines.append(machine)
        if job.gang is None:
            self.pieces += [Piece(job, (machine,)) for machine in job.machines]
        elif job.machines:
            self.pieces.append(Piece(job, tuple(job.machines)))

    def list_victims(self, moves: Iterable[Move]) -> list[Piece]:
        """Return what ``moves`` revoke. Raises AssertionError for a part of a gang."""
        revoked = Counter((move.app, move.machine) for move in moves for _ in range(-move.count))
        victims = []
        for piece in self.pieces:
            processes = Counter((piece.job.name, machine) for machine in piece.machines)
            if processes <= revoked:
                revoked -= processes
                victims.append(piece)
        assert not revoked, f"a part of a gang was revoked: {revoked}"
        return victims

    def sum_use(self, group: str, without: Iterable[Piece] = ()) -> Vector:
        used = (0, 0, 0)
        for job in self.jobs.values():
            if job.group == group:
                used = plus(used, times(job.vector, len(job.machines)))
        for piece in without:
            if piece.job.group == group:
                used = minus(used, times(piece.job.vector, len(piece.machines)))
        return used

    def count_slots(self, job: Job, without: Sequence[Piece], free: Sequence[Vector] | None = None) -> int:
        """Return how many processes of ``job`` fit on the machines and in its quota once these pieces have ended."""
        free = list(free or self.free)
        for piece in without:
            for machine in piece.machines:
                free[machine] = plus(free[machine], piece.job.vector)
        slots = sum(how_many(job.vector, amounts) for amounts in free)
        maximum = self.scheduler.groups[job.group].maximum
        if maximum is None:
            return slots
        return min(slots, how_many(job.vector, minus(maximum, self.sum_use(job.group, without))))

    def end_victims(self, moves: Sequence[Move]) -> Counter[str]:
        """End the revoked processes one by one, while their jobs request them again; return the grants by job."""
        ending = [move for move in moves for _ in range(-move.count)]
        self.draw.shuffle(ending)
        later = list(moves)
        for app, count in Counter(move.app for move in ending).items():
            later += self.request(self.jobs[app], count)
        for move in ending:
            later += self.scheduler.release(move.app, 1, move.machine, 1, 0)
            later += self.scheduler.on_wait_expired(0)
        self.scheduler.check()
        return Counter(move.app for move in later for _ in range(move.count))

"""Random jobs, faults and failovers around the pure scheduler, with an audit after every call."""

import random
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from heapq import heappop, heappush
from itertools import count

from feitian_sim.fuxi.messages import Gang, Preference, UnitDemand
from feitian_sim.fuxi.resources import Dimensions, Vector
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.fuxi.scheduler.scheduler import Move, Place, Scheduler
from feitian_sim.kernel import SECOND
from tests.support.fuxi.random_states import check_preemptions
from tests.support.fuxi.vectors import how_many, minus, times

_PLACES = [Place(f"r{number // 2}/m{number}", f"r{number // 2}") for number in range(4)]
#: Cores, memory, storage and thousandths of a GPU.
_CAPACITIES = [(8, 16, 0, 2000), (8, 8, 0, 0), (12, 16, 0, 4000), (6, 12, 0, 1000)]
_SHAPES = [(1, 1, 0, 0), (1, 1, 0, 0), (2, 3, 0, 0), (5, 2, 0, 0), (1, 1, 0, 300), (1, 2, 0, 600), (2, 2, 0, 1000)]
_GROUPS = [{"name": "x", "minimum": 0.5, "maximum": 0.8}, {"name": "y", "minimum": 0.3}]
_MASTER = (1, 1, 0, 0)
_FAULTS_UNTIL_S, _END_S = 60, 900


@dataclass(eq=False)
class _Job:
    """A job of one task. It keeps its workers until its master stops them."""

    name: str
    group: str
    priority: int
    vector: Vector
    left: int
    gang: Gang | None
    run_s: float
    preferences: tuple[Preference, ...]
    submitted_ns: int = 0
    master: int | None = None
    wanted: int = 0
    #: The machine of each worker, by its number.
    workers: dict[int, int] = field(default_factory=dict)


class RandomGangs:
    """One random history. :meth:`run` raises AssertionError if the scheduler breaks a rule or a job never ends."""

    def __init__(self, seed: int) -> None:
        draw = self._draw = random.Random(seed)
        self.config = ScheduleConfig(
            groups=draw.choice([(), _GROUPS]),
            backfill=draw.choice(["easy", "easy", "none", "greedy"]),
            fairness=draw.choice(["fifo", "fifo", "drf"]),
            machine_choice=draw.choice(["spread", "pack"]),
            machine_wait=draw.choice(["0s", "0s", "1s"]),
            master_share=draw.choice([0.1, 0.2]),
            reserve_after="2s",
        )
        self._now_ns = 0
        self._numbers = count()
        self._events: list[tuple[int, int, Callable[..., object], tuple[object, ...]]] = []
        self._jobs: dict[str, _Job] = {}
        # Processes that are ending, by number: job, unit, machine.
        self._ending: dict[int, tuple[_Job, int, int]] = {}
        self._down: set[int] = set()
        self._closed: set[int] = set()
        self._fail_over()

    def run(self) -> None:
        draw = self._draw
        for number in range(14):
            self._after(draw.uniform(0, 40), self._submit, self._draw_job(f"j{number}"))
        for _ in range(draw.choice([0, 4, 12])):
            fault = draw.choice([self._lose_machine, self._close, self._kill_master, self._kill_job, self._fail_over])
            self._after(draw.uniform(0, _FAULTS_UNTIL_S), fault)
        self._after(3, self._adjust)
        while self._events and self._now_ns < _END_S * SECOND:
            due_ns = self._scheduler.next_wait_ns
            if due_ns is not None and due_ns < self._events[0][0]:
                self._now_ns = max(self._now_ns, due_ns)
                self._apply(self._scheduler.on_wait_expired(self._now_ns))
            else:
                self._now_ns, _, action, args = heappop(self._events)
                action(*args)
        assert not self._events, f"{', '.join(self._jobs)} never end"

    def _after(self, delay_s: float, action: Callable[..., object], *args: object) -> None:
        heappush(self._events, (self._now_ns + int(delay_s * SECOND), next(self._numbers), action, args))

    def _draw_job(self, name: str) -> _Job:
        draw = self._draw
        run_s = draw.uniform(1, 15)
        gang = draw.choice([None, Gang(), Gang(int(run_s * draw.choice([0.5, 1, 2]) * SECOND))])
        preferences = draw.choice([(), (), (Preference("machine", draw.choice(_PLACES).name, 2),)])
        group = draw.choice("xy") if self.config.groups else "default"
        vector = draw.choice(_SHAPES)
        return _Job(name, group, draw.randrange(3), vector, draw.randint(1, 18 // vector[0]), gang, run_s, preferences)

    # Jobs

    def _add(self, job: _Job) -> None:
        self._scheduler.add_app(job.name, "user", job.group, job.submitted_ns)
        self._scheduler.define(job.name, 0, _MASTER, 100 + job.priority)

    def _submit(self, job: _Job) -> None:
        job.submitted_ns, self._jobs[job.name] = self._now_ns, job
        self._add(job)
        self._register(job)

    def _register(self, job: _Job) -> None:
        demand = UnitDemand(0, 1, priority=100 + job.priority) if job.master is None else self._demand(job, job.wanted)
        self._apply(self._scheduler.register(job.name, [demand], self._now_ns))

    def _demand(self, job: _Job, delta: int) -> UnitDemand:
        return UnitDemand(1, delta, job.vector, job.priority, job.preferences if delta > 0 else (), None, job.gang)

    def _reconcile(self, job: _Job) -> None:
        if job.master is None or job.name not in self._jobs:
            return
        if not job.left:
            self._end(job)
            return
        for worker in list(job.workers) if job.gang and len(job.workers) < job.left else ():
            self._stop(job, worker)
        if delta := job.left - len(job.workers) - job.wanted:
            job.wanted += delta
            self._apply(self._scheduler.change_requests(job.name, [self._demand(job, delta)], self._now_ns))

    def _finish(self, job: _Job, worker: int) -> None:
        if worker in job.workers and job.master is None:
            self._after(1, self._finish, job, worker)
        elif worker in job.workers and not (job.gang and len(job.workers) < job.left):
            for finished in list(job.workers) if job.gang else [worker]:
                job.left -= 1
                self._stop(job, finished)
            self._reconcile(job)

    def _end(self, job: _Job) -> None:
        del self._jobs[job.name]
        for worker in list(job.workers):
            self._stop(job, worker)
        if job.master is not None:
            self._release(job, 0, job.master)
        self._apply(self._scheduler.remove_app(job.name))

    def _stop(self, job: _Job, worker: int) -> None:
        self._release(job, 1, job.workers.pop(worker))

    def _release(self, job: _Job, unit: int, machine: int) -> None:
        self._ending[number := next(self._numbers)] = (job, unit, machine)
        self._after(self._draw.choice([0, 0.1, 2]), self._freed, number)

    def _freed(self, number: int) -> None:
        if number in self._ending:
            job, unit, machine = self._ending.pop(number)
            self._apply(self._scheduler.release(job.name, unit, machine, 1, self._now_ns))

    def _apply(self, moves: list[Move]) -> None:
        self._scheduler.check()
        granted: Counter[_Job] = Counter()
        for move in moves:
            job = self._jobs.get(move.app)
            if job is None or move.reason in ("fairness", "machine-gone"):
                continue
            assert move.count, f"an empty grant to {job.name}"
            if move.unit == 0:
                job.master = move.machine
            elif move.count > 0:
                granted[job] += move.count
                for _ in range(move.count):
                    job.workers[worker := next(self._numbers)] = move.machine
                    self._after(job.run_s * (1 if job.gang else self._draw.random()), self._finish, job, worker)
            else:
                for worker in [worker for worker, at in job.workers.items() if at == move.machine][: -move.count]:
                    self._stop(job, worker)
            self._after(0.01, self._reconcile, job)
        for job, workers in granted.items():
            assert not job.gang or workers == job.wanted, f"{job.name} got {workers} of a gang of {job.wanted}"
            job.wanted -= workers

    def _adjust(self) -> None:
        before = {request.app: request.unclaimed for request in self._scheduler.inspect().list_waiting()}
        moves = self._scheduler.wake(self._now_ns)
        after = {request.app: request.unclaimed for request in self._scheduler.inspect().list_waiting()}
        assert before != after or all(move.reason == "fairness" for move in moves), "a preemption made no room"
        self._apply(moves)
        self._apply(self._scheduler.reclaim(self._now_ns))
        if self._events or any(map(self._fits_beside_masters, self._jobs.values())):
            self._after(3, self._adjust)

    def _fits_beside_masters(self, job: _Job) -> bool:
        """Whether the job's request fits into the machines and its quota if only the masters run."""
        masters = [other for other in self._jobs.values() if other.master is not None]
        room = 0
        for machine, capacity in enumerate(_CAPACITIES):
            free = minus(capacity, times(_MASTER, sum(other.master == machine for other in masters)))
            by_gpus = capacity[3] // 1000 * (1000 // job.vector[3]) if job.vector[3] else 99
            room += min(how_many(job.vector, free), by_gpus)
        if (maximum := self._scheduler.groups[job.group].maximum) is not None:
            own = times(_MASTER, sum(other.group == job.group for other in masters))
            room = min(room, how_many(job.vector, minus(tuple(maximum), own)))
        return bool(job.workers) or not masters or (job.master is not None and room >= (job.left if job.gang else 1))

    # Faults

    def _lose_machine(self) -> None:
        machine = self._draw.randrange(len(_PLACES))
        if machine in self._down:
            return
        self._down.add(machine)
        self._ending = {number: process for number, process in self._ending.items() if process[2] != machine}
        orphans = [job for job in self._jobs.values() if job.master == machine]
        for job in self._jobs.values():
            job.workers = {worker: at for worker, at in job.workers.items() if at != machine}
            self._after(0.01, self._reconcile, job)
        self._apply(self._scheduler.remove_machine(machine))
        for job in orphans:
            self._restart_master(job)
        self._after(self._draw.uniform(1, 20), self._restore, machine)

    def _restore(self, machine: int) -> None:
        self._down.remove(machine)
        self._apply(self._scheduler.add_machine(machine, _CAPACITIES[machine]))

    def _close(self) -> None:
        machine = self._draw.randrange(len(_PLACES))
        self._closed.add(machine)
        self._apply(self._scheduler.close(machine))
        self._after(self._draw.uniform(1, 20), self._open, machine)

    def _open(self, machine: int) -> None:
        self._closed.discard(machine)
        self._apply(self._scheduler.open(machine))

    def _kill_master(self) -> None:
        if jobs := [job for job in self._jobs.values() if job.master is not None]:
            job = self._draw.choice(jobs)
            machine = job.master
            job.master, job.wanted = None, 0
            self._apply(self._scheduler.register(job.name, [], self._now_ns))
            self._apply(self._scheduler.release(job.name, 0, machine, 1, self._now_ns))
            self._restart_master(job)

    def _restart_master(self, job: _Job) -> None:
        job.master, job.wanted = None, 0
        self._register(job)

    def _kill_job(self) -> None:
        if self._jobs:
            self._end(self._draw.choice(list(self._jobs.values())))

    def _fail_over(self) -> None:
        """Rebuild the state from machines and jobs that report in any order."""
        scheduler = self._scheduler = Scheduler(_PLACES, Dimensions(gpus=()), self.config)
        check_preemptions(scheduler)
        scheduler.hold(True)
        for job in self._jobs.values():
            self._add(job)
        for machine in self._closed:
            scheduler.close(machine)
        processes = list(self._ending.values())
        for job in self._jobs.values():
            processes += [(job, 0, job.master), *((job, 1, machine) for machine in job.workers.values())]
        reports: list[int | _Job] = [machine for machine in range(len(_PLACES)) if machine not in self._down]
        reports += [job for job in self._jobs.values() if job.master is not None]
        self._draw.shuffle(reports)
        for report in [*reports, *(job for job in self._jobs.values() if job.master is None)]:
            if isinstance(report, _Job):
                self._register(report)
                continue
            for (job, unit, _), there in Counter(process for process in processes if process[2] == report).items():
                scheduler.adopt(job.name, unit, report, there, job.vector if unit else _MASTER)
            self._apply(scheduler.add_machine(report, _CAPACITIES[report]))
        self._apply(scheduler.hold(False))

"""A FIFO queue with identical servers: the common model of CPU cores and disk heads.

Each job belongs to an owner (a simulated process). When the owner dies, its waiting and running jobs are dropped, and the
freed servers take the next jobs at once (design rule 4).
A change of speed applies at once, also to the rest of the jobs in service.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from math import inf
from typing import Any, Protocol

from feitian_sim.hardware.power.draw import ONE, PowerDraw
from feitian_sim.kernel import Owner, Simulation

#: Duration of a job at full speed: nanoseconds, or a function that returns them when its service starts.
Service = int | Callable[[], int]


@dataclass(slots=True, eq=False, repr=False)
class Job:
    """Job in a queue."""

    service: Service
    owner: Owner
    callback: Callable[..., object]
    args: tuple[Any, ...]
    has_started: bool = False
    #: When its service ends at the present speed. Infinite once it has ended or was dropped, which voids its events.
    end_ns: float = inf
    #: Whether its end concerns the hardware only, so that it is not deferred while the process is paused.
    at_once: bool = False
    #: When it started to wait; -1 if it did not.
    since_ns: int = -1
    #: The account of its process, set where accounts are kept.
    account: Any = field(init=False)
    #: Its place among waiting jobs, set by a queue that orders them.
    rank: float = field(init=False)

    def get_carried_event(self) -> tuple[str, Callable[..., object], tuple[Any, ...]]:
        """Return the owner's name and the completion callback with its arguments, for event traces."""
        return self.owner.name, self.callback, self.args


#: Stands for the waiting jobs until there is one: an empty deque takes 760 bytes, and most disks never have a queue.
_NEVER_WAITED: deque[Job] = deque(maxlen=0)


class QueueAccount(Protocol):
    """Usage counters of a queue, notified when a job enters or leaves service."""

    def on_job_started(self, job: Job) -> None:
        """Record that a job has entered service."""
        ...

    def on_job_ended(self, job: Job, *, done: bool) -> None:
        """Record that a job has left service; ``done`` is false if it was dropped before completion."""
        ...


class ServiceQueue:
    """A first-come, first-served queue with ``servers`` identical servers."""

    def __init__(self, sim: Simulation, servers: int) -> None:
        self._sim = sim
        self.servers = servers
        #: Service times are multiplied by this (:meth:`set_slow_factor`).
        self.slow_factor = 1.0
        #: Owners whose jobs take longer than others', and by how much.
        self.slow_owners: dict[Owner, float] = {}
        #: The power that the servers draw, where it is measured.
        self.power: PowerDraw | None = None
        #: The account of what is served, where one is kept.
        self.account: QueueAccount | None = None
        self._held = False
        # Jobs whose time ended while the servers were held.
        self._stuck: list[Job] = []
        self._waiting = _NEVER_WAITED
        self._served: dict[Job, None] = {}
        # Owners with a registered death callback; one registration serves all jobs of an owner.
        self._owners: dict[Owner, Callable[[], None]] = {}

    @property
    def busy(self) -> int:
        """The number of busy servers."""
        return len(self._served)

    @property
    def waiting(self) -> int:
        """The number of waiting jobs."""
        return len(self._waiting)

    @property
    def oldest(self) -> Job | None:
        """The oldest job, in service or waiting; None if there is none."""
        return next(iter(self._served), self._waiting[0] if self._waiting else None)

    def count_jobs(self, owner: Owner) -> tuple[int, int]:
        """Return the numbers of an owner's jobs in service and waiting."""
        served, waiting = (sum(job.owner is owner for job in jobs) for jobs in (self._served, self._waiting))
        return served, waiting

    def submit(self, service: Service, owner: Owner, callback: Callable[..., object], *args: Any) -> Job | None:
        """Queue a job; ``callback(*args)`` is called at its end. A dead owner's job is dropped."""
        if not owner.alive:
            return None
        if owner not in self._owners:
            self._owners[owner] = partial(self._free, owner)
            owner.on_death(self._owners[owner])
        job = Job(service, owner, callback, args)
        if len(self._served) < self.servers and not self._held:
            self._start(job)
        else:
            job.since_ns = self._sim.now
            job.callback = self._sim.mark_queued(callback)
            if self._waiting is _NEVER_WAITED:
                self._waiting = deque()
            self._waiting.append(job)
        return job

    def set_slow_factor(self, factor: float) -> None:
        """Let all work take ``factor`` times as long as nominal from now on."""
        ratio = factor / self.slow_factor
        self.slow_factor = factor
        for job in self._served:
            self._rescale_job(job, ratio)

    def slow_down(self, owner: Owner, factor: float) -> None:
        """Let the work of ``owner`` and its parts take ``factor`` times as long as that of others from now on."""
        before = {job: self.find_slowdown(job.owner) for job in self._served}
        if factor == 1.0:
            self.slow_owners.pop(owner, None)
        else:
            if owner not in self.slow_owners:
                owner.on_death(lambda: self.slow_owners.pop(owner, None))
            self.slow_owners[owner] = factor
        for job, slowdown in before.items():
            self._rescale_job(job, self.find_slowdown(job.owner) / slowdown)

    def _rescale_job(self, job: Job, ratio: float) -> int:
        """Multiply the remaining time of a job in service by ``ratio``. Return the time that this adds."""
        now_ns = self._sim.now
        if ratio == 1.0 or not now_ns < job.end_ns < inf:
            return 0
        before_ns = int(job.end_ns) - now_ns
        left_ns = round(before_ns * ratio)
        job.end_ns = now_ns + left_ns
        self._sim.call_later(left_ns, self._end, job)
        return left_ns - before_ns

    def hold(self, held: bool) -> None:
        """Suspend all servers, so that no job starts or ends (True), or resume them (False)."""
        self._held = held
        if not held:
            stuck, self._stuck = self._stuck, []
            for job in stuck:
                self._end(job)
            self._fill()

    def clear(self) -> None:
        """Drop every job without calling back."""
        self._waiting.clear()
        for job in self._served:
            job.end_ns = inf
            if self.account is not None:
                self.account.on_job_ended(job, done=False)
        if self.power is not None:
            self.power.load(-ONE * len(self._served))
        self._served.clear()
        for owner, callback in self._owners.items():
            owner.forget_death(callback)
        self._owners.clear()

    def _start(self, job: Job) -> None:
        self._served[job] = None
        job.has_started = True
        if self.power is not None:
            self.power.load(ONE)
        if self.account is not None:
            self.account.on_job_started(job)
        service_ns = job.service
        if service_ns.__class__ is not int:
            service_ns = job.service()  # type: ignore[operator]
        if self.slow_factor != 1.0:
            service_ns = int(service_ns * self.slow_factor)
        if self.slow_owners and (factor := self.find_slowdown(job.owner)) != 1.0:
            service_ns = int(service_ns * factor)
        # The function may have ended the job's owner.
        if job in self._served:
            job.end_ns = self._sim.now + service_ns
        self._sim.call_later(service_ns, self._end, job)

    def find_slowdown(self, owner: Owner | None) -> float:
        """Return the slowdown factor of an owner, times that of the process of which it is a part."""
        return 1.0 if owner is None else self.slow_owners.get(owner, 1.0) * self.find_slowdown(owner.whole)

    def _end(self, job: Job) -> None:
        if job.end_ns > self._sim.now:
            return
        if self._held:
            self._stuck.append(job)
            return
        job.end_ns = inf
        del self._served[job]
        if self.power is not None:
            self.power.load(-ONE)
        if self.account is not None:
            self.account.on_job_ended(job, done=True)
        if self._waiting:
            self._fill()
        owner = job.owner
        if owner.deferred is None or job.at_once:
            job.callback(*job.args)
        else:
            owner.deferred.append((job.callback, job.args))

    def _fill(self) -> None:
        while self._waiting and len(self._served) < self.servers and not self._held:
            self._start(self._waiting.popleft())

    def _free(self, owner: Owner) -> None:
        del self._owners[owner]
        if self._waiting:
            self._waiting = deque(job for job in self._waiting if job.owner is not owner)
        for job in [job for job in self._served if job.owner is owner]:
            job.end_ns = inf
            del self._served[job]
            if self.power is not None:
                self.power.load(-ONE)
            if self.account is not None:
                self.account.on_job_ended(job, done=False)
        self._fill()

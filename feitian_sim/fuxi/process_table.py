"""The process table of a machine: its processes and their limits, as the machine's operating system keeps them.

Like cgroups and process ids in a kernel, limits and processes outlive the Tubo that created them, so a restarted Tubo
takes them over. They are lost when the machine goes down. Each resource unit of an application has three counts.
``allowed``: how many processes it may have. ``returning``: how many more were revoked but have not exited yet. ``held``:
how many exist. ``held`` is never above ``allowed + returning``; the difference is *unused*.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Container
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Any

from feitian_sim.fuxi.messages import MasterProcess, Running, StartMaster
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.worker_messages import Result, WorkerSpec
from feitian_sim.hardware import Daemon
from feitian_sim.kernel import Owner, Timer

#: Process states: waiting for an allowance; fetching its package or starting; running; being ended; ended.
WAITING, STARTING, RUNNING, ENDING, GONE = range(5)


class Process:
    """One process of an application, from its request to its end."""

    __slots__ = ("allowed_ns", "app", "number", "owner", "ready_ns", "reason", "requested_ns", "state", "unit")

    def __init__(self, app: LocalApp, unit: LocalUnit, number: int, requested_ns: int) -> None:
        self.app = app
        self.unit = unit
        #: For a worker the application's number, for a master its attempt.
        self.number = number
        self.state = WAITING
        #: Set while the process holds resources.
        self.owner: Owner | None = None
        self.requested_ns = requested_ns
        self.allowed_ns = 0
        self.ready_ns = 0
        #: Why it is being ended; empty while it is not.
        self.reason = ""


class WorkerProcess(Process):
    """A worker process. Its work is managed by the worker runtime."""

    __slots__ = ("batch", "context", "ended", "fetched_ns", "kept", "piece", "queue", "spec", "started_ns")

    def __init__(self, app: LocalApp, unit: LocalUnit, number: int, spec: WorkerSpec, requested_ns: int) -> None:
        super().__init__(app, unit, number, requested_ns)
        self.spec = spec
        self.fetched_ns = 0
        #: The context passed to its work; created by the runtime with the first work.
        self.context: Any = None
        #: The work that it is doing, None while it is idle, and the work that waits, by piece.
        self.piece: Any = None
        self.started_ns = 0
        self.queue: dict[Any, Any] = {}
        #: While it does a batch: the timer that ends the batch, and the results that are reported when it ends.
        self.batch: Timer | None = None
        self.ended: list[Result] = []
        #: Results that the application master has not allowed it to forget, by piece.
        self.kept: dict[Any, Result] = {}


class LocalMaster(Process):
    """An application master's entry in a machine's process table."""

    __slots__ = ("address", "start")

    def __init__(self, app: LocalApp, unit: LocalUnit, start: StartMaster, requested_ns: int) -> None:
        super().__init__(app, unit, start.attempt, requested_ns)
        self.start = start
        self.address = ""


class ProcessCounts:
    """Total resources of the running and exiting processes on all machines that share this object."""

    __slots__ = ("ending", "held", "reserved", "services")

    def __init__(self, services: Container[str] = ()) -> None:
        #: The names of the applications that are services.
        self.services = services
        #: Resources of all existing processes.
        self.held: defaultdict[int, int] = defaultdict(int)
        #: Resources of the workers among them that are being ended.
        self.ending: defaultdict[int, int] = defaultdict(int)
        #: Resources of the other processes that belong to services, which hold them whether they work or not.
        self.reserved: defaultdict[int, int] = defaultdict(int)


def _add(amounts: defaultdict[int, int], vector: Vector, count: int) -> None:
    for dimension, amount in enumerate(vector):
        amounts[dimension] += amount * count


@dataclass(slots=True, eq=False)
class LocalUnit:
    """The process limit and process counts of one application's resource unit on this machine."""

    app: LocalApp
    number: int
    vector: Vector
    allowed: int = 0
    held: int = 0
    #: How many of ``held`` are being ended.
    ending: int = 0
    returning: int = 0
    #: How many of ``returning`` are to be killed, and when: (time, count), in order of time.
    revoked: deque[tuple[int, int]] = field(default_factory=deque)
    #: Processes that wait for an allowance.
    waiting: deque[Process] = field(default_factory=deque)
    #: Since when an allowance has been unused; -1 if none is.
    unused_ns: int = -1
    #: Future allowances that the application has already given back.
    forgone: int = 0
    forgone_until_ns: int = 0

    @property
    def unused(self) -> int:
        """The number of processes that may still be started."""
        return self.allowed + self.returning - self.held

    @property
    def is_idle(self) -> bool:
        """Whether this resource unit has no processes, no granted slots, and no process waiting for a slot."""
        return not (self.allowed or self.held or self.waiting or self.revoked) and self.unused_ns < 0

    def revoke(self, count: int, due_ns: int) -> int:
        """Revoke ``count`` process slots with deadline ``due_ns``. Return how many are unused and can be freed now."""
        revoked = min(count, self.allowed)
        idle = min(revoked, self.unused)
        left = revoked - idle
        if left:
            self.allowed -= left
            self.returning += left
            self.revoked.append((due_ns, left))
        return idle

    def add_held(self, count: int) -> None:
        """Add ``count`` to the number of existing processes; may be negative."""
        self.held += count
        _add(self.app.counts.held, self.vector, count)
        if self.app.is_service:
            _add(self.app.counts.reserved, self.vector, count)

    def add_ending(self, count: int) -> None:
        """Add ``count`` to the number of processes being ended; may be negative."""
        self.ending += count
        if self.number:
            _add(self.app.counts.ending, self.vector, count)
            if self.app.is_service:
                _add(self.app.counts.reserved, self.vector, -count)

    def resize(self, vector: Vector) -> None:
        """Set the resources of each process."""
        if vector != self.vector:
            held, ending = self.held, self.ending
            self.add_held(-held)
            self.add_ending(-ending)
            self.vector = vector
            self.add_held(held)
            self.add_ending(ending)

    def release(self) -> None:
        """Remove one exited process and its granted slot, using up revoked slots first."""
        self.add_held(-1)
        if not self.revoked:
            self.allowed -= 1
            return
        self.returning -= 1
        due_ns, count = self.revoked[0]
        if count > 1:
            self.revoked[0] = (due_ns, count - 1)
        else:
            self.revoked.popleft()


@dataclass(slots=True, eq=False)
class LocalApp:
    """The processes and resource grants of one application on this machine."""

    name: str
    #: Its number among the applications that this machine knows, in order.
    serial: int
    counts: ProcessCounts
    is_service: bool = False
    #: The latest attempt of its master that has called this machine, and that master's address.
    attempt: int = 0
    address: str = ""
    units: dict[int, LocalUnit] = field(default_factory=dict)
    #: By number: the workers that exist or wait for an allowance.
    workers: dict[int, WorkerProcess] = field(default_factory=dict)
    #: Numbers that have been used: a late message starts no worker twice.
    past: dict[int, None] = field(default_factory=dict)
    master: LocalMaster | None = None
    #: Whether all its processes are to end.
    ended: bool = False
    #: Ended workers that its master does not know of yet: (unit, worker or -1, reason, unused).
    gone: list[tuple[int, int, str, int]] = field(default_factory=list)

    @property
    def is_idle(self) -> bool:
        """Whether the application has no processes, grants or pending process starts on this machine."""
        return all(unit.is_idle for unit in self.units.values())

    def ensure_unit(self, number: int, vector: Vector) -> LocalUnit:
        """Return the application's resource unit ``number``, creating it on first use."""
        known = self.units.get(number)
        if known is None:
            known = self.units[number] = LocalUnit(self, number, vector)
        return known


_by_serial = attrgetter("serial")


class ProcessTable:
    """All processes of applications on one machine."""

    def __init__(self) -> None:
        self.apps: dict[str, LocalApp] = {}
        # Applications that may be active here. The others keep little but used worker numbers, and they accumulate, so
        # searches skip them.
        self._live: dict[LocalApp, None] = {}
        self._serial = 0
        #: The last FuxiMaster that has called this machine, and the last of its numbered allowances.
        self.epoch = 0
        self.received = 0
        #: How often the machine has started.
        self.boot = 0
        #: Processes that died while there was no Tubo.
        self.unreaped: list[Process] = []
        #: The Tubo, while it runs: called for each process that dies by itself.
        self.watcher: Callable[[Process], object] | None = None
        #: The daemons under which application masters and workers run.
        self.hosts: dict[type[Process], Daemon] = {}
        #: Called by :meth:`on_change`.
        self.observers: list[Callable[[], object]] = []
        #: Its processes by their resources. Before the first one, an observer may give all tables the same object.
        self.counts = ProcessCounts()

    def on_change(self) -> None:
        """Notify the observers: the table or the Tubo's pending updates may have changed."""
        for observer in self.observers:
            observer()

    def clear(self) -> None:
        """Kill all processes and empty the table, because the machine has gone down."""
        apps, self.apps = self.apps, {}
        self._live.clear()
        self.epoch = self.received = 0
        self.unreaped = []
        self.boot += 1
        for app in apps.values():
            for unit in app.units.values():
                _add(self.counts.held, unit.vector, -unit.held)
                _add(self.counts.ending, unit.vector, -unit.ending if unit.number else 0)
                if app.is_service:
                    _add(self.counts.reserved, unit.vector, (unit.ending if unit.number else 0) - unit.held)
            # Nothing that happens to its processes from now on is counted.
            app.counts = ProcessCounts()
            masters = (app.master,) if app.master is not None else ()
            for process in (*masters, *app.workers.values()):
                if process.owner is not None:
                    process.state = GONE
                    process.owner.kill()
        self.on_change()

    def ensure_app(self, name: str) -> LocalApp:
        """Return the entry for application ``name``, creating it on first use."""
        known = self.apps.get(name)
        if known is None:
            self._serial += 1
            known = self.apps[name] = LocalApp(name, self._serial, self.counts, is_service=name in self.counts.services)
        self._live[known] = None
        return known

    @property
    def live(self) -> list[LocalApp]:
        """All applications that are active here, and possibly some idle ones, in the order they became known."""
        return sorted(self._live, key=_by_serial)

    @property
    def is_empty(self) -> bool:
        """Whether no application is in :attr:`live`."""
        return not self._live

    def deactivate_if_idle(self, app: LocalApp) -> None:
        """Remove ``app`` from :attr:`live` if it is idle, so that searches skip it."""
        if app.is_idle:
            self._live.pop(app, None)

    def forget_if_done(self, app: LocalApp) -> None:
        """Remove ``app`` if it has ended and has no processes or grants left on this machine."""
        if app.ended and not any(unit.allowed or unit.held for unit in app.units.values()):
            self.apps.pop(app.name, None)
            self._live.pop(app, None)

    def attach_owner(self, process: Process, owner: Owner) -> None:
        """Attach ``owner`` to a newly created process, and watch for its death."""
        process.owner = owner
        host = self.hosts.get(type(process))
        if host is not None:
            host.adopt(owner)
        owner.on_death(lambda: self._on_process_died(process))

    def _on_process_died(self, process: Process) -> None:
        if isinstance(process, WorkerProcess):
            # The two refer to each other, and would wait for the garbage collector.
            process.context = None
        if process.state in (GONE, ENDING):
            return
        process.state = GONE
        if self.watcher is not None:
            self.watcher(process)
        else:
            self.unreaped.append(process)

    # Views

    def list_running(self) -> tuple[Running, ...]:
        """Return the allowed and existing process counts for each active resource unit of each application."""
        return tuple(
            Running(app.name, unit.number, unit.vector, unit.allowed, unit.held, unit.returning)
            for app in self.apps.values()
            for unit in app.units.values()
            if unit.allowed or unit.held
        )

    def list_masters(self) -> tuple[MasterProcess, ...]:
        """The application masters that run here or are being started."""
        return tuple(
            MasterProcess(app.name, app.master.number, app.master.address)
            for app in self.apps.values()
            if app.master is not None and app.master.state in (WAITING, STARTING, RUNNING)
        )

    def list_processes(self) -> list[Process]:
        """Every process that holds resources, in order."""
        holders: list[Process] = []
        for app in self.apps.values():
            if app.master is not None and app.master.owner is not None:
                holders.append(app.master)
            holders += [worker for worker in app.workers.values() if worker.owner is not None]
        return holders

    def audit(self) -> str:
        """Return a description of the first inconsistent count, or "" if all counts are consistent."""
        try:
            self.check()
        except AssertionError as error:
            return str(error)
        return ""

    def check(self) -> None:
        """Raises AssertionError when counts do not match."""
        for app in self.apps.values():
            assert app in self._live or app.is_idle, f"{app.name} is not listed as live, but is not idle"
            held: dict[int, int] = {}
            ending: dict[int, int] = {}
            for process in self.list_processes():
                if process.app is app:
                    number = process.unit.number
                    held[number] = held.get(number, 0) + 1
                    ending[number] = ending.get(number, 0) + (process.state == ENDING)
            for unit in app.units.values():
                name = f"{app.name} unit {unit.number}"
                assert unit.allowed >= 0, f"{name}: {unit.allowed} allowed"
                assert unit.returning == sum(count for _, count in unit.revoked), f"{name}: {unit.returning} returning"
                assert unit.unused >= 0, f"{name}: {unit.held} held of {unit.allowed} and {unit.returning}"
                assert unit.held == held.get(unit.number, 0), f"{name}: {unit.held} held, {held} counted"
                found = ending.get(unit.number, 0)
                assert unit.ending == found, f"{name}: {unit.ending} being ended, {found} counted"

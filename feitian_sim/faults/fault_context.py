"""The context that faults act on: the simulated hardware, its processes, and the active fault effects."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from math import prod

from feitian_sim.faults.cluster_names import Places, build_places
from feitian_sim.faults.facts import FaultMissed
from feitian_sim.faults.message_injector import FaultyMessages
from feitian_sim.faults.overlapping_faults import Holds, Stack
from feitian_sim.hardware import Daemon, DataCenter, Disk, Machine
from feitian_sim.kernel import Simulation, noop
from feitian_sim.kuafu.rpc import Kuafu

Undo = Callable[[], None]
#: By a target's key and role, such as ("role", "rds.primary"): returns those processes in VMs, of one database or any.
GuestFinders = Mapping[tuple[str, str], Callable[[str | None], Sequence[Daemon]]]

#: The product of many overlapping slowdowns would overflow. At this factor, a microsecond takes over eleven days.
_MAX_SLOW_FACTOR = 1e12
#: The role of the masters of applications, which only a target that names it selects.
_MASTER_ROLE = "fuxi.jobmaster"

ApplicationFinders = Mapping[str, Callable[[], Mapping[str, Collection[str]]]]


@dataclass(frozen=True, slots=True)
class LinkEffect:
    """The effect of one fault on a link."""

    up: bool = True
    loss: float = 0.0
    delay_ns: int = 0
    capacity_factor: float = 1.0


@dataclass
class FaultContext:
    """The hardware and processes that faults act on, and the faults that are active on each of them."""

    sim: Simulation
    datacenter: DataCenter
    daemons: Sequence[Daemon]
    #: For each role that elects a leader: the machine that leads now, if there is one.
    leaders: Mapping[str, Callable[[], str | None]] = field(default_factory=dict)
    #: For each role under which applications run: returns their machines now, by application.
    applications: ApplicationFinders = field(default_factory=dict)
    #: For roles whose followers are not simply their other processes: the machines of the followers now.
    standbys: Mapping[str, Callable[[], Collection[str]]] = field(default_factory=dict)
    #: None in the batched model, which has no messages.
    kuafu: Kuafu | None = None
    guest_finders: GuestFinders = field(default_factory=dict)
    #: The processes in VMs that targets have matched, by name.
    guests: dict[str, Daemon] = field(default_factory=dict)
    holds: Holds = field(default_factory=Holds)
    #: Of machines, disks and processes, by name.
    slow_factors: Stack[float] = field(default_factory=Stack)
    link_effects: Stack[LinkEffect] = field(default_factory=Stack)
    #: Drifts of clocks, in parts per million.
    clock_drifts: Stack[int] = field(default_factory=Stack)
    #: The time at which each frozen clock stopped.
    clocks_stood_ns: dict[str, int] = field(default_factory=dict)
    #: Of the faults that wait for something to hit, by identity and reason: whether each injection has.
    _hit_checks: dict[tuple[str, str], list[Callable[[], object]]] = field(default_factory=dict)
    #: Injects faults into single messages, in a run in which they are numbered.
    injector: FaultyMessages | None = None
    #: Whether the injector also applies the losses and delays that affect all messages of a link.
    names_messages: bool = False
    #: The fault that is being injected at this moment: its identity in facts.
    injecting: str = ""
    #: Ends the injection that is being made at this moment. A fault that finishes by itself keeps it, to call it later.
    finish: Callable[[], None] = noop

    def __post_init__(self) -> None:
        self._places = build_places(self.datacenter.config, {})

    def places(self) -> Places:
        """Return the names of all cluster parts, with the current assignment of roles to machines."""
        roles: dict[str, dict[str, None]] = {}
        for daemon in self.daemons:
            roles.setdefault(daemon.role, {})[daemon.machine.name] = None
        return replace(self._places, roles=roles)

    def process(self, name: str) -> Daemon | None:
        """The process called ``name`` (:func:`.cluster_names.process_name`), whether it runs or not."""
        if name in self.guests:
            return self.guests[name]
        role, _, machine = name.partition("@")
        return next((daemon for daemon in self.daemons if daemon.role == role and daemon.machine.name == machine), None)

    def find_guests(self, key: str, role: str, database: str | None) -> Sequence[Daemon] | None:
        """Return the processes in VMs that ``key: role`` of a target names now; None if it names none at any time."""
        if (key, role) not in self.guest_finders:
            return None
        guests = self.guest_finders[key, role](database)
        self.guests.update({guest.name: guest for guest in guests})
        return guests

    def leader(self, role: str) -> str | None:
        """Return the machine of the leader of ``role``, or of its first live process if it elects no leader."""
        if role in self.leaders:
            return self.leaders[role]()
        return next((daemon.machine.name for daemon in self.daemons if daemon.role == role and daemon.alive), None)

    def followers(self, role: str) -> Collection[str]:
        """Return the machines of the running followers or standbys of ``role``; none during an election."""
        if role in self.standbys:
            return self.standbys[role]()
        leader = self.leader(role)
        running = (daemon.machine.name for daemon in self.daemons if daemon.role == role and daemon.alive)
        return () if leader is None else [machine for machine in running if machine != leader]

    def find_applications(self, role: str | None) -> Mapping[str, Collection[str]]:
        """Return the machines of each application: of its processes under ``role``, or else of its workers or VMs."""
        if role is not None and role in self.applications:
            return self.applications[role]()
        finders = [find for host, find in self.applications.items() if host != _MASTER_ROLE]
        return {application: machines for find in finders for application, machines in find().items()}

    def busy(self, role: str) -> Collection[str]:
        """Return the machines on which the process of ``role`` runs, and has child processes or holds data for others."""
        running = (daemon for daemon in self.daemons if daemon.role == role and daemon.alive)
        return [daemon.machine.name for daemon in running if daemon.children() or daemon.holds()]

    def expect_hit(self, target: str, reason: str, has_hit: Callable[[], object]) -> None:
        """Warn with ``reason`` at the end of the run, unless ``has_hit()`` for some injection of the current fault."""
        if (self.injecting, reason) not in self._hit_checks:
            self.sim.final_probes.append(partial(self._report_if_missed, self.injecting, target, reason))
        self._hit_checks.setdefault((self.injecting, reason), []).append(has_hit)

    def expect_increase(self, target: str, reason: str, count: Callable[[], int]) -> None:
        """Warn with ``reason`` at the end of the run, unless ``count()`` has grown by then."""
        before = count()
        self.expect_hit(target, reason, lambda: count() > before)

    def _report_if_missed(self, fault_id: str, target: str, reason: str) -> None:
        if not any(has_hit() for has_hit in self._hit_checks[fault_id, reason]):
            self.sim.trace(FaultMissed, fault_id, target, reason)

    def hold(self, what: str, name: str, start: Callable[[], object], end: Callable[[], object]) -> Undo:
        """Reference-count overlapping faults on ``name``: the first calls ``start``, the last undo calls ``end``."""
        if self.holds.take(what, name):
            start()

        def undo() -> None:
            if self.holds.release(what, name):
                end()

        return undo

    def slow_down(self, part: Machine | Disk | Daemon, name: str, factor: float) -> Undo:
        """Slow down a machine, disk or process. The factors of overlapping faults multiply."""
        remove = self.slow_factors.add(name, factor)
        part.slow_factor = self.slow_factor(name)

        def undo() -> None:
            remove()
            part.slow_factor = self.slow_factor(name)

        return undo

    def slow_factor(self, name: str) -> float:
        """Return the combined slowdown factor of all faults on ``name``: 1.0 if there are none, at most 10^12."""
        return min(prod(self.slow_factors.list_values(name), start=1.0), _MAX_SLOW_FACTOR)

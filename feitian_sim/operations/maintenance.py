"""``maintenance`` load: an operator drains the tenants' work from a process and restarts the process."""

from functools import partial

from feitian_sim.hardware import Daemon
from feitian_sim.kernel import MILLISECOND, LoadComplete, Steps
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.operations.facts import VacatingEnded, VacatingStarted
from feitian_sim.operations.maintenance_config import MaintenanceLoad
from feitian_sim.workloads.context import LoadContext

#: Interval at which the operator polls whether a paused process has resumed.
_CHECK_NS = 200 * MILLISECOND


class Maintenance:
    """The ``maintenance`` workload: an operator, on a client machine, who drains and restarts processes."""

    def __init__(self, config: MaintenanceLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim = context.sim
        owner, credential = self._sim.owner(f"load.{self.name}.operator"), context.identities.issue_for_operator()
        operator = context.kuafu.open_endpoint(owner, context.client_machine(0), context.ports(1), credential)
        self._vacate = partial(context.cells.vacating[self.config.role], operator)
        self._daemons = [daemon for daemon in context.cells.daemons if daemon.role == self.config.role]
        self._leader = context.cells.leaders.get(self.config.role, lambda: None)
        self._draws = context.stream(self.name, "operator", "choice")

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, lambda: self._sim.process(self._run()))

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return []

    def _run(self) -> Steps:
        config = self.config
        while True:
            yield self._sim.timeout(config.think.sample(self._draws))
            if config.stop is not None and self._sim.now > config.stop:
                self._sim.emit(LoadComplete(self.name, self._sim.now))
                return
            yield from self._maintain(self._draw_daemon())

    def _draw_daemon(self) -> Daemon:
        """Pick a random process of the role. If the role has a leader, pick the leader half of the time."""
        any_one, leader = self._draws.choice(self._daemons), self._leader() if self._draws.integer(2) else None
        return next((daemon for daemon in self._daemons if daemon.machine.name == leader), any_one)

    def _maintain(self, daemon: Daemon) -> Steps:
        self._sim.trace(VacatingStarted, daemon.role, daemon.machine.name)
        yield self._send_command(daemon, returns_to_service=False)
        self._sim.trace(VacatingEnded, daemon.role, daemon.machine.name)
        yield self._sim.timeout(self.config.duration.sample(self._draws))
        # The restart ends no fault: a process that is dead or paused stays so.
        while daemon.alive and daemon.paused:
            yield self._sim.timeout(_CHECK_NS)
        if daemon.alive:
            daemon.kill()
            daemon.start()
        yield self._send_command(daemon, returns_to_service=True)

    def _send_command(self, daemon: Daemon, *, returns_to_service: bool) -> CallEvent:
        done = CallEvent(self._sim)
        self._vacate(daemon.machine.name, returns_to_service, partial(done.arrived, None), 0)
        return done

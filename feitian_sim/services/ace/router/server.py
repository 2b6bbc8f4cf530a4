"""The router (load balancer) process on one machine, across all its restarts.

It discovers each application's instances through Nuwa, and learns the rest from its own health checks and requests, so it
can serve without a control server. It reports to the control server periodically, and immediately when an instance's
health changes.
"""

import math
from collections.abc import Callable, Mapping, Sequence
from functools import partial

from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import Identities, IncomingCall, Kuafu
from feitian_sim.nuwa.discovery import Resolver
from feitian_sim.runtime.drain_commands import StaleDrainFilter
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.named_servers import NamedServers
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.services.ace import messages as m
from feitian_sim.services.ace.config import ApplicationConfig
from feitian_sim.services.ace.errors import NOT_FOUND
from feitian_sim.services.ace.permissions import OPERATE, VISIT
from feitian_sim.services.ace.ports import ROUTER_PORT, ROUTER_ROLE, format_pool_service
from feitian_sim.services.ace.router.pool import Pool

_CALL_NS = 2 * SECOND
#: Interval at which a draining router checks whether all requests have ended.
_CHECK_NS = SECOND // 10


class Router:
    """Load balancer that forwards users' page requests to application VMs.

    ``cores``: vCPUs per VM, by application. ``withdraw``: removes a process from the list of routers.
    ``serves(application)``: called when a VM becomes healthy.
    """

    def __init__(
        self,
        kuafu: Kuafu,
        identities: Identities,
        machine: Machine,
        applications: Sequence[ApplicationConfig],
        cores: Mapping[str, int],
        report_ns: int,
        resolver: Resolver,
        control: Callable[[Machine], LeaderDirectory],
        names: NamedServers,
        serves: Callable[[str], object],
    ) -> None:
        self._applications = applications
        self._cores = cores
        self._report_ns = report_ns
        self._resolver = resolver
        self._control = control
        self._names = names
        self._drain_filter = StaleDrainFilter(ROUTER_ROLE)
        self._serves = serves
        self.process = process = ServerProcess(kuafu, identities, machine, ROUTER_ROLE, ROUTER_PORT)
        self.daemon = process.daemon
        self.pools: dict[str, Pool] = {}
        process.serve(m.Visit, self._serve, VISIT, once=True)
        process.serve(m.DrainRouter, self._drain, OPERATE)
        process.on_start.append(self._start)
        self.daemon.export("ace.waiting_count", lambda: sum([pool.in_flight for pool in self.pools.values()]))
        self.daemon.export("ace.errors_ratio", self._sample_errors_ratio)
        self.daemon.export("ace.answers_count", partial(self._read_increase, "count", "answered"))
        self.daemon.export("ace.server_errors_count", partial(self._read_increase, "count", "failed"))

    def _start(self) -> None:
        process = self.process
        self._finder = LeaderFinder(process.endpoint, self._control(process.machine), lambda _: self._report())
        self._is_reporting = self._has_updates = False
        self._last_totals: dict[tuple[str, str], int] = {}
        self.pools = {
            application.name: Pool(
                process.owner,
                process.endpoint,
                application,
                self._cores[application.name],
                self._report,
                partial(self._serves, application.name),
            )
            for application in self._applications
        }
        for name, pool in self.pools.items():
            pool.emit_listed(self._report_ns)
            self._resolver.follow(format_pool_service(name), pool.on_instances_listed, process.owner)
        process.call_later(self._report_ns, self._measure)
        self._report()

    def _serve(self, call: IncomingCall) -> None:
        pool = self.pools.get(call.message.application)
        if pool is None:
            call.reply(m.Answer(NOT_FOUND))
        else:
            pool.serve(call)

    def _sample_errors_ratio(self) -> float:
        """Return the share of server errors in the answers since the previous call; NaN without an answer."""
        answers = self._read_increase("ratio", "answered")
        errors = self._read_increase("ratio", "failed")
        return errors / answers if answers else math.nan

    def _read_increase(self, reader: str, counter: str) -> int:
        """Return the increase of a counter of all pools since ``reader`` last read it."""
        total: int = sum([getattr(pool, counter) for pool in self.pools.values()])
        increase = total - self._last_totals.get((reader, counter), 0)
        self._last_totals[reader, counter] = total
        return increase

    # Reports

    def _measure(self) -> None:
        """Sample each application's response rate and send the periodic report, even if nothing has changed."""
        for pool in self.pools.values():
            pool.measure()
            pool.emit_listed(self._report_ns)
        self.process.call_later(self._report_ns, self._measure)
        self._report()

    def _report(self) -> None:
        """Send a report to the control server now, or as soon as the previous report is answered."""
        if self._is_reporting:
            self._has_updates = True
            return
        self._is_reporting, self._has_updates = True, False
        report = m.Report(self.process.machine.name, tuple([pool.report() for pool in self.pools.values()]))
        self._finder.call(report, _CALL_NS, self._on_report_ended, self._on_report_ended)

    def _on_report_ended(self, _: object) -> None:
        self._is_reporting = False
        if self._has_updates:
            self._report()

    # The operator

    def _drain(self, call: IncomingCall) -> None:
        if not self._drain_filter.admit(call, self.process.machine.name):
            return
        if call.message.returns_to_service:
            self._names.restore(self.process)
            call.reply(m.Done())
            return
        self._names.withdraw(self.process)
        self.process.call_later(SECOND, self._check_if_idle, partial(call.reply, m.Done()))

    def _check_if_idle(self, done: Callable[[], object]) -> None:
        if any(pool.in_flight for pool in self.pools.values()):
            self.process.call_later(_CHECK_NS, self._check_if_idle, done)
        else:
            done()

"""Inspections: periodically publish the status of the platform during the liveness phase of a check.

Liveness invariants use them to find conditions that stay wrong for the whole time allowed for convergence
(:mod:`feitian_sim.checking.eventual_invariant`). An inspection only reads state, between two events, so it does not
change the run.
"""

from collections.abc import Iterable, Sequence

from feitian_sim.checking.config import CheckConfig
from feitian_sim.hardware import Daemon
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.names import join_names
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.status_facts import (
    CostStatus,
    HealthStatus,
    Inspected,
    NameKnown,
    NameStatus,
    RoleStatus,
    SessionMissing,
)

#: Number of inspections within the bound. An intermittent failure hardly ever shows in all of them.
_PER_BOUND = 8


class Inspections:
    """The periodic status inspections of one run, which start when the check's liveness phase does."""

    def __init__(self, context: CellContext, config: CheckConfig, end_ns: int) -> None:
        assert config.liveness is not None
        self._context = context
        self._end_ns = end_ns
        self._every_ns = -(-config.converge // _PER_BOUND)
        #: The time of the next inspection.
        self.next_ns = self._last_ns = config.liveness.after
        # The time of the last inspection, and the messages sent until then.
        self._sent = 0, 0

    def inspect(self) -> None:
        """Publish the status of all roles and service names, and run the subsystems' inspection hooks."""
        context = self._context
        self.next_ns += self._every_ns
        self._last_ns = context.sim.now
        self._emit_roles()
        nuwa = context.find(NuwaCell)
        if nuwa is not None:
            self._emit_names(nuwa)
        for notify in context.at_inspection:
            notify()
        for _, condition in context.inspect_health():
            if condition.machines:
                machines = join_names(condition.machines)
                context.sim.emit(
                    HealthStatus(
                        condition.subject,
                        condition.problem,
                        condition.is_met,
                        machines,
                        condition.backlog,
                        condition.progress,
                    )
                )
        self._emit_cost()
        context.sim.emit(Inspected(self._end_ns))

    def finish(self) -> None:
        """Run a final inspection at the end of the scenario, unless the run ended early with nothing pending."""
        if self._last_ns < self._end_ns <= self._context.sim.now:
            self.inspect()

    def _emit_cost(self) -> None:
        sim, (since_ns, before) = self._context.sim, self._sent
        self._sent = _, sent = sim.now, self._context.datacenter.network.messenger.sent_count
        rate_per_s = (sent - before) * SECOND // max(1, sim.now - since_ns)
        # The wire schedules a retransmission for each message to a machine that stays faulty. No process holds these.
        timers = sim.count_scheduled(exclude=self._context.kuafu.wire)
        gauges = {**dict(self._context.measure_cost()), "timers": timers, "messages_per_s": rate_per_s}
        for gauge, value in gauges.items():
            sim.emit(CostStatus(gauge, value))

    def _emit_roles(self) -> None:
        context = self._context
        roles: dict[str, list[Daemon]] = {}
        for machine in (*context.datacenter.machines, *context.datacenter.client_machines):
            for daemon in machine.daemons:
                roles.setdefault(daemon.role, []).append(daemon)
        for role, daemons in roles.items():
            running = [process for process in daemons if process.alive]
            find_leader = context.leaders.get(role)
            status = RoleStatus(
                role=role,
                placed=_format_machines(daemons),
                installed=_format_machines(process for process in daemons if process.release is not None),
                running=_format_machines(running),
                serving=_format_machines(_select_serving(running)),
                is_elected=find_leader is not None,
                leader=(find_leader() or "") if find_leader is not None else "",
                is_quorum=role in context.quorums,
                is_pinned=role in context.pinned_roles,
            )
            context.sim.emit(status)

    def _emit_names(self, nuwa: NuwaCell) -> None:
        emit = self._context.sim.emit
        for service, named in nuwa.named.items():
            lists = named.list_candidates(), named.list_addresses(), nuwa.list_addresses(service)
            candidates, servers, listed = (join_names(entries) for entries in lists)
            emit(NameStatus(service, candidates, servers, listed, named.session_ns, join_names(named.list_absent())))
        for agent in nuwa.agents:
            client = agent.client
            if agent.daemon.alive and client is not None and (client.is_over or not client.session):
                emit(SessionMissing(agent.machine.name))
            for service, addresses in agent.resolver.followed.items():
                if agent.daemon.alive and service in nuwa.named:
                    emit(NameKnown(agent.machine.name, service, join_names(addresses)))


def _select_serving(daemons: Sequence[Daemon]) -> list[Daemon]:
    return [daemon for daemon in daemons if daemon.serves()]


def _format_machines(daemons: Iterable[Daemon]) -> str:
    return join_names([daemon.machine.name for daemon in daemons])

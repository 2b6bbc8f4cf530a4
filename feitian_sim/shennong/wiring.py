"""Wiring of Shennong: three elected services, and an agent on every machine with servers.

The simulation starts in a steady state: at time 0 the agents are already registered and have all subscriptions, without
any messages being sent.
"""

from collections import Counter
from functools import cached_property

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.names import join_names
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.active_leader import ActiveLeader
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.heartbeats import BeatTimes, Heartbeats
from feitian_sim.runtime.status_facts import WorkersStatus
from feitian_sim.shennong import analysis, master, monitor
from feitian_sim.shennong.agent import AgentServer, build_reporting
from feitian_sim.shennong.analysis import AnalysisServer
from feitian_sim.shennong.config import ShennongConfig
from feitian_sim.shennong.costs import Costs
from feitian_sim.shennong.diagnosis import Dependencies
from feitian_sim.shennong.facts import MasterServing, Watched
from feitian_sim.shennong.inspector import Inspector
from feitian_sim.shennong.master import MasterServer, build_subscribed_fact
from feitian_sim.shennong.messages import Subscription
from feitian_sim.shennong.monitor import AlarmFacts, MonitorServer
from feitian_sim.shennong.parts import MonitoringContext
from feitian_sim.shennong.ports import AGENT_ROLE, ANALYSIS_ROLE, MASTER_ROLE, MONITOR_ROLE
from feitian_sim.shennong.rounds import Rounds
from feitian_sim.shennong.rules import build_active_rules

#: Interval of agent heartbeats. They have no timeout: they only reveal a master that does not know the agent.
_BEAT_NS = 10 * SECOND
_SCAN_NS = SECOND


def _serves(server: MasterServer | MonitorServer | AnalysisServer) -> bool:
    return server.term is not None


class ShennongCell:
    """The Shennong deployment of a simulated cluster: masters, monitors, analysis servers and agents."""

    def __init__(self, context: CellContext, config: ShennongConfig) -> None:
        sim, kuafu, datacenter = context.sim, context.kuafu, context.datacenter
        self._context = context
        self.config = config
        leader, of_monitor, of_analysis = (
            context.election(service.SERVICE, service.ELECTION, config.session) for service in (master, monitor, analysis)
        )
        #: Where others learn which monitor serves, and which process of the analysis service.
        self.monitor_on = of_monitor.create_directory
        self.analysis_on = of_analysis.create_directory
        watched = context.machines(AGENT_ROLE)
        rounds = Rounds(sim, kuafu, datacenter.network, config.inspect, batched=config.batched)
        parts = MonitoringContext(
            sim=sim,
            kuafu=kuafu,
            identities=context.identities,
            config=config,
            masters=leader,
            rounds=rounds,
            costs=Costs(sim, len(watched)),
            # Dayu installs its own later.
            roster=lambda endpoint: context.roster(endpoint),
        )
        self.masters = context.servers(MASTER_ROLE, lambda machine, _: MasterServer(parts, machine), leads=_serves)
        self.active_master = ActiveLeader(datacenter, self.masters)
        self.agents = [AgentServer(parts, machine, number, self.active_master) for number, machine in enumerate(watched)]
        reporting = build_reporting(self.agents)
        self._rules = rules = build_active_rules(config.rules, context.policy, config.rule_set)
        alarms = AlarmFacts(sim)
        self.monitors = context.servers(
            MONITOR_ROLE,
            lambda machine, _: MonitorServer(parts, machine, of_monitor, reporting, rules, alarms),
            leads=_serves,
        )
        self.analyses = context.servers(
            ANALYSIS_ROLE,
            lambda machine, _: AnalysisServer(parts, machine, of_analysis, reporting, lambda: self._dependencies),
            leads=_serves,
        )
        times = BeatTimes(sim, _BEAT_NS, _SCAN_NS, "shennong.heartbeat")
        heartbeats = Heartbeats(sim, times, self.active_master, context.machines(MASTER_ROLE), elide=True)
        datacenter.on_change(heartbeats.review)
        for server in self.masters:
            server.on_turn = heartbeats.review
        for agent in self.agents:
            agent.heartbeats = heartbeats
            context.host(agent.daemon)
        subscribers: list[MonitorServer | AnalysisServer] = [*self.monitors, *self.analyses]
        rounds.receivers = {subscriber.process.address: subscriber for subscriber in subscribers}
        self._subscribers = subscribers
        self._first = self._prepare_nuwa()
        context.at_start.append(self._start)
        context.at_inspection.append(self._emit_status)

    def _emit_status(self) -> None:
        term = self.active_master.term
        known = term.agents if term is not None else {}
        names = join_names(
            [agent.machine.name for agent in self.agents if known.get(agent.machine.name) == agent.incarnation]
        )
        self._context.sim.emit(WorkersStatus(AGENT_ROLE, MASTER_ROLE, names, _BEAT_NS, 0))

    def _prepare_nuwa(self) -> dict[str, Subscription]:
        """Create the initial files in Nuwa, and return the subscriptions of the first leaders."""
        nuwa = self._context.cell(NuwaCell)
        running = [
            [server for server in servers if not server.machine.is_bare] for servers in (self.monitors, self.analyses)
        ]
        subscriptions = {
            subscription.name: subscription
            for servers in running
            for first in servers[:1]
            for subscription in first.subscriptions
        }
        nuwa.make(master.PATH, master.to_bytes(subscriptions))
        nuwa.make(monitor.PATH, monitor.to_bytes((), {}))
        return subscriptions

    def _start(self) -> None:
        """Set up the state at time 0: all agents are registered and have all subscriptions."""
        for agent in self.agents:
            agent.inspector = Inspector(agent.machine)
        sim = self._context.sim
        for rule in self._rules:
            kind, period_ns = str(getattr(rule, "kind", "")), rule.period or self.config.period
            detects, limit = ",".join(rule.detects), rule.limits()[0]
            sim.emit(
                Watched(
                    rule=rule.name,
                    metric=rule.metric,
                    detects=detects,
                    rule_kind=kind,
                    scope=rule.group or "",
                    limit=limit,
                    period_ns=period_ns,
                    forget_ns=rule.stale_after,
                    window_ns=rule.window_ns or (period_ns if self.config.aggregate_at == "monitor" else 0),
                )
            )
        for subscriber in self._subscribers:
            if subscriber.process.alive and subscriber.is_elected:
                subscriber.start_with_cell()
        serving, term = self.active_master.serving, self.active_master.term
        if serving is None or term is None:
            # On bare machines the first master is elected later.
            return
        term.subscriptions = self._first
        sim.emit(MasterServing(serving.machine.name, term.epoch, len(self._first)))
        term.agents = {agent.machine.name: agent.incarnation for agent in self.agents if agent.process.alive}
        for subscription in self._first.values():
            sim.emit(build_subscribed_fact(subscription))
        for agent in self.agents:
            if agent.process.alive:
                agent.take(term.list_subscriptions())
                for address in dict.fromkeys(followed.address for followed in self._first.values()):
                    agent.process.endpoint.preload_connection(address)

    @cached_property
    def _dependencies(self) -> Dependencies:
        """Dependency graph: components depend on their machine and rack, and servers on their subsystem's leader."""
        subjects = [
            name
            for agent in self.agents
            for metric in ("machine.cpu_busy_ratio", "disk.busy_ratio", "process.up")
            for name in agent.inspector.list_subjects(metric)
        ]
        by_role: dict[str, list[str]] = {}
        for name in subjects:
            role, is_process, _ = name.partition("@")
            if is_process:
                by_role.setdefault(role, []).append(name)
        needed_by = {
            leader: [role for role in by_role if role != elected and role.partition(".")[0] == elected.partition(".")[0]]
            for elected in self._context.leaders
            for leader in by_role.get(elected, ())
        }
        machines = self._context.datacenter.machines
        racks = dict.fromkeys((machine.rack_name, machine.power_domain_name) for machine in machines)
        shared = Counter(domain for _, domain in racks)
        return Dependencies(subjects, {rack: domain for rack, domain in racks if shared[domain] > 1}, needed_by)

"""Deploys Dayu: its masters, a node daemon on every server machine, and the operator's client.

Dayu is built last, so it can discover all platform processes on their machines. At time 0 they are already in its
database.
"""

from collections.abc import Sequence
from functools import cached_property, partial

from feitian_sim.dayu.client import DayuClient
from feitian_sim.dayu.config import DayuConfig, PackageConfig, UpgradeCommand
from feitian_sim.dayu.database import Database, Move
from feitian_sim.dayu.facts import (
    BadRelease,
    PackageFetched,
    PackageListed,
    PackageUnpacked,
    PieceForwarded,
    PieceStored,
    ReleaseNeeds,
    RoleKnown,
    RoleListed,
    RolloutEnded,
    StrategyConfigured,
)
from feitian_sim.dayu.gates import Gate
from feitian_sim.dayu.history import DatabaseHistory
from feitian_sim.dayu.master import DayuMaster, MasterContext
from feitian_sim.dayu.messages import BE_DAYU, RequestMove, RequestRollout, RolloutControl
from feitian_sim.dayu.node import NodeContext, NodeDaemon
from feitian_sim.dayu.operators import PlatformOperators
from feitian_sim.dayu.plan import OF_USERS, OWN, Role, build_platform_roles
from feitian_sim.dayu.ports import (
    MASTER_ROLE,
    NODE_ROLE,
    OPERATOR_PORT,
    SOURCE_PORT,
    SOURCE_ROLE,
    format_master_address,
    format_node_address,
)
from feitian_sim.dayu.roster import DatabaseRoster
from feitian_sim.hardware import ClusterConfig, Machine
from feitian_sim.hardware.release import ORIGINAL, Release
from feitian_sim.kernel import SECOND, noop
from feitian_sim.kernel.names import join_names
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.replog import Group
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.packages.cache import PackageCache
from feitian_sim.runtime.packages.machine_source import MachineSource, PackageFiles
from feitian_sim.runtime.packages.settings import CacheSettings, PackageFacts, count_full_speed_imports
from feitian_sim.runtime.server_process import ServerProcess
from feitian_sim.shennong.wiring import ShennongCell

_CALL_NS = 10 * SECOND


class DayuCell:
    """Dayu's processes in one cluster: the masters, the package source and the node daemons."""

    def __init__(self, context: CellContext, config: DayuConfig) -> None:
        self._context = context
        self._config = config
        self._sim = context.sim
        self._shennong = context.find(ShennongCell)
        every = context.datacenter.machines
        self._absent = tuple([machine.name for machine in every if not machine.up])
        self._bare = tuple([machine.name for machine in every if machine.is_bare])
        nuwa = context.find(NuwaCell)
        if nuwa is not None:
            for machine in context.machines(NODE_ROLE):
                # Otherwise the agent would start lazily, at the first service lookup, and be unknown to Dayu.
                nuwa.agent(machine)
        machines = context.machines(MASTER_ROLE)
        addresses = {number: format_master_address(machine.name) for number, machine in enumerate(machines)}
        self.group = Group("dayu", addresses, first_leader=0, quorums=context.quorums[MASTER_ROLE])
        parts = MasterContext(
            datacenter=context.datacenter,
            kuafu=context.kuafu,
            identities=context.identities,
            group=self.group,
            config=config,
            database=lambda: Database(self.roles, config.version, self._bare, self._absent),
            gate=self._create_gate,
            history=DatabaseHistory(context.sim),
            operators=partial(PlatformOperators, context),
        )
        self.masters = context.servers(
            MASTER_ROLE, lambda machine, number: DayuMaster(parts, machine, number), leads=lambda master: master.leads
        )
        self._files = PackageFiles(context.datacenter, context.machines(SOURCE_ROLE)[0])
        self._source = context.servers(SOURCE_ROLE, self._create_source)[0]
        self._settings = settings = cache_settings(config, context.datacenter.config)
        node_parts = NodeContext(
            kuafu=context.kuafu,
            identities=context.identities,
            packages=lambda: self.packages,
            first_version=config.version,
            cache_of=lambda machine: PackageCache(context.datacenter, machine, settings),
            source_of=self._create_source_client,
            leads=self._leads,
        )
        self.nodes = [NodeDaemon(node_parts, machine) for machine in context.machines(NODE_ROLE)]
        for node in self.nodes:
            context.host(node.process.daemon)
        for process in (
            [self._source] + [master.process for master in self.masters] + [daemon.process for daemon in self.nodes]
        ):
            # Dayu's processes are preinstalled, also on bare machines.
            process.daemon.release = Release(OWN, config.version)
        context.roster = lambda endpoint: DatabaseRoster(endpoint, tuple(addresses.values()))
        self._moves = 0
        context.at_start.append(self._start)

    @cached_property
    def roles(self) -> tuple[Role, ...]:
        """The platform's roles in upgrade order, discovered from the daemons on the machines."""
        found: dict[str, list[str]] = {}
        for machine in self._context.datacenter.machines:
            for daemon in machine.daemons:
                if daemon.is_process:
                    found.setdefault(daemon.role, []).append(machine.name)
        modules = dict.fromkeys(daemon.role.partition(".")[0] for daemon in self._context.daemons)
        logs = {
            role: None
            if quorums.is_majority
            else quorums.count_tolerated(tuple(range(len(self._context.machines(role)))))
            for role, quorums in self._context.quorums.items()
        }
        return build_platform_roles(found, modules, self._context.leaders, logs)

    @cached_property
    def packages(self) -> dict[tuple[str, str], PackageConfig]:
        """Releases by module and version, the initial ones included."""
        packages = self._config.list_packages(role.module for role in self.roles)
        return {(package.module, package.version): package for package in packages}

    def _create_source(self, machine: Machine, _: int) -> ServerProcess:
        """Create the package source: the server process that has all packages from the start."""
        process = ServerProcess(self._context.kuafu, self._context.identities, machine, SOURCE_ROLE, SOURCE_PORT)
        process.on_start.append(lambda: self._files.serve(process.endpoint, BE_DAYU))
        return process

    def _create_source_client(self, endpoint: Endpoint) -> MachineSource | None:
        """Return a node daemon's client for the package source; None on the source machine itself."""
        if endpoint.machine is self._source.machine:
            return None
        return MachineSource(endpoint, self._source.address, _CALL_NS)

    def _leads(self, role: str, machine: str) -> bool:
        leader = self._context.leaders.get(role)
        return leader is not None and leader() == machine

    def _create_gate(self, process: ServerProcess) -> Gate:
        if self._shennong is None:
            return Gate(None, self._config.retry)
        return Gate(LeaderFinder(process.endpoint, self._shennong.monitor_on(process.machine)), self._config.retry)

    def _start(self) -> None:
        """Emit the initial packages and roles, and schedule the operator's commands."""
        for package in self.packages.values():
            self._files.put(package.file_name, package.size)
            pieces, nic = self._settings.count_pieces(package.size), self._context.datacenter.config.fastest_nic_bps
            self._sim.emit(PackageListed(package.file_name, package.size, pieces, nic / 8))
        first = {role.module: Release(role.module, self._config.version) for role in self.roles}
        for machine in self._context.datacenter.machines:
            for daemon in machine.daemons:
                if daemon.role in OF_USERS:
                    daemon.release = ORIGINAL
                    daemon.start()
                elif daemon.release is ORIGINAL and daemon.is_process:
                    daemon.release = daemon.running = first.get(daemon.role.partition(".")[0], ORIGINAL)
        version = "" if self._config.bare else self._config.version
        for release in self._config.releases:
            if release.release.is_bad:
                self._sim.emit(BadRelease(release.module, release.version, release.role or ""))
        for role in self.roles:
            self._sim.emit(RoleListed(role.name, version, len(role.machines)))
        self._emit_for_checkers()
        if self._config.bare:
            self._order("deploy", ())
        for number, order in enumerate(self._config.commands):
            if isinstance(order, UpgradeCommand):
                self._sim.call_at(order.at, self._order, f"order {number}", tuple(order.versions.items()))
            else:
                message = RolloutControl(f"order {number}", order.kind)
                self._sim.call_at(order.at, self.operator.send, message, noop)

    def _emit_for_checkers(self) -> None:
        sim, strategy = self._sim, self._config.strategy
        config = self._config
        may_pause = "pause" in (strategy.on_alarm, *config.answers, *(order.kind for order in config.commands))
        sim.trace(StrategyConfigured, config.version, strategy.canary_duration, strategy.soak, strategy.batch, may_pause)
        for role in self.roles:
            keeps_majority = role.is_group and not strategy.allow_outage
            max_unavailable = strategy.max_unavailable.get(role.name, 0)
            sim.trace(
                RoleKnown,
                role.name,
                join_names(role.machines),
                role.is_group,
                keeps_majority,
                max_unavailable,
                role.has_log,
                0 if role.tolerated is None else role.quorum,
            )
        for release in self._config.releases:
            for module, version in release.needs.items():
                sim.trace(ReleaseNeeds, release.module, release.version, module, version)

    def _order(self, name: str, versions: tuple[tuple[str, str], ...]) -> None:
        open_number = self._sim.unfinished.start(self._sim.now, RolloutEnded.kind, "ordered")
        self.operator.send(RequestRollout(name, versions), lambda _: self._sim.unfinished.end(open_number))

    def order(self, machines: Sequence[Machine], move: Move) -> None:
        """Add machines to the cluster, drain them, or decommission them."""
        self._moves += 1
        names = tuple([machine.name for machine in machines])
        self.operator.send(RequestMove(f"move {self._moves}", move, names), noop)

    @cached_property
    def operator(self) -> DayuClient:
        """The operator's process, on the first client machine."""
        machine = self._context.datacenter.client_machines[0]
        owner = self._sim.owner("dayu.operator")
        endpoint = self._context.kuafu.open_endpoint(
            owner, machine, OPERATOR_PORT, self._context.identities.issue_for_operator()
        )
        return DayuClient(endpoint, [master.process.address for master in self.masters])


def cache_settings(config: DayuConfig, cluster: ClusterConfig) -> CacheSettings:
    """Return the settings for the node daemons' package caches."""
    return CacheSettings(
        spread=config.spread,
        unpack=config.unpack,
        address_of=format_node_address,
        need=BE_DAYU,
        facts=PackageFacts(PackageFetched, PieceStored, PackageUnpacked, PieceForwarded),
        call_ns=_CALL_NS,
        retry_ns=SECOND,
        timeout_ns=config.node_timeout,
        missing_ns=config.node_timeout,
        margin_ns=SECOND,
        imports=count_full_speed_imports(cluster),
    )

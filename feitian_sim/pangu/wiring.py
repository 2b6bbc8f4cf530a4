"""Assembles a Pangu cluster (cell): masters, a chunk server per machine with disks, and clients.

At time 0 the cluster acts as if it had been running for a while: the dataset is placed, its replicas are registered, and
all processes know each other, without any messages being simulated.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property, partial

import numpy as np

from feitian_sim.hardware import Daemon, DataCenter, Machine, TrafficClass
from feitian_sim.kernel import Owner, ScenarioError, SimulatedError, Simulation
from feitian_sim.kernel.names import join_names
from feitian_sim.kernel.settings.types import build_policy
from feitian_sim.kuafu import Endpoint
from feitian_sim.pangu import dataset as datasets
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.page_cache import PageCaches
from feitian_sim.pangu.chunkserver.server import CHUNK_SERVER_PORT, CHUNK_SERVER_ROLE, ChunkServer
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.acknowledged_writes import AcknowledgedWrites
from feitian_sim.pangu.client.progress import ProgressMeter
from feitian_sim.pangu.columns import Column, count_values, create_constant, pick_rows
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.content.extents import Extent, create_dataset_extents
from feitian_sim.pangu.facts.core import MOVE, REPAIR, REPAIR_READ
from feitian_sim.pangu.facts.trace import DrainStatus
from feitian_sim.pangu.master.master import Master
from feitian_sim.pangu.master.namespace import format_dataset_path
from feitian_sim.pangu.master.replicated_state import MasterState
from feitian_sim.pangu.master.server import ELECTION, MASTER_PORT, MASTER_ROLE, SERVICE, MasterContext, MasterServer
from feitian_sim.pangu.master.stripe_table import StripeTable
from feitian_sim.pangu.messages.blocks import ForwardBlocks, WriteBlocks
from feitian_sim.pangu.observer.disk_use import DiskUse
from feitian_sim.pangu.observer.ground_truth import GroundTruth
from feitian_sim.pangu.observer.masters import Masters
from feitian_sim.pangu.observer.misplaced_repairs import MisplacedRepairs
from feitian_sim.pangu.observer.open_work import OpenWork
from feitian_sim.pangu.observer.placement_witness import PlacementWitness
from feitian_sim.pangu.observer.repair_limit_monitor import RepairLimitMonitor
from feitian_sim.pangu.observer.replica_witness import ReplicaWitness
from feitian_sim.pangu.observer.risk import RiskObserver
from feitian_sim.pangu.observer.short_chunks import ShortChunkSampling
from feitian_sim.pangu.observer.shortfall import ANY_READABLE, Minimum
from feitian_sim.pangu.observer.usage_monitor import UsageMonitor
from feitian_sim.pangu.operator import OPERATOR_PORT, Operator
from feitian_sim.pangu.placement import PlacementPolicy, create_placement_policy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Servers
from feitian_sim.pangu.placement.spread import build_home_policies, with_spread
from feitian_sim.pangu.reads.replica_selection import SELECTORS, PrimaryFirst, create_sender
from feitian_sim.pangu.rebalance import Rebalancer, create_rebalancer
from feitian_sim.pangu.rebalance.remapping import Remapping
from feitian_sim.pangu.recovery.repair_plan import DirectRepair, RepairPlan
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.survey import survey
from feitian_sim.pangu.scrub_load import charge_scrubbing
from feitian_sim.paxos import Quorums
from feitian_sim.replog import Group
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.failure_detector import DETECTORS
from feitian_sim.runtime.health import Condition, inspect_log
from feitian_sim.runtime.heartbeats import BeatTimes, Heartbeats
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.status_facts import WorkersStatus

_FIRST_CLIENT_PORT = 20_000
#: Of clients inside other processes, of which there may be many.
_FIRST_INNER_PORT = 2_000_000


class PanguCell:
    """A running Pangu cluster. Raises :class:`ScenarioError` when the dataset cannot be placed.

    ``service_files``: sizes in bytes of files that are preloaded for services (:meth:`service_file`).
    """

    def __init__(self, context: CellContext, config: PanguConfig, service_files: datasets.Ints | None = None) -> None:
        self._sim = sim = context.sim
        self._datacenter = datacenter = context.datacenter
        datacenter.transfer_meter.follow(REPAIR, REPAIR_READ, MOVE)
        self._kuafu = context.kuafu
        if config.block_file.write_cpu:
            for request in (WriteBlocks, ForwardBlocks):
                self._kuafu.extra_cpu_ns[request] = config.block_file.write_cpu
        self._identities = context.identities
        self._config = config
        self._rebalancer: Rebalancer = context.policy("pangu.rebalance", lambda: create_rebalancer(config.rebalance))
        chosen: PlacementPolicy = context.policy("pangu.placement", lambda: create_placement_policy(config.placement))
        self._new_selector = partial(
            context.policy,
            "pangu.client.replica_selection",
            partial(build_policy, config.client.replica_selection, SELECTORS, "replica selection"),
        )
        self._new_detector = partial(
            context.policy,
            "pangu.heartbeat.detector",
            partial(build_policy, config.heartbeat.detector, DETECTORS, "failure detector"),
        )
        self._repair_plan: RepairPlan = context.policy("pangu.coding.repair_plan", DirectRepair)
        servers = ClusterView.of(datacenter.machines)
        servers.joins_later[:] = [not machine.up for machine in datacenter.machines]
        regional = with_spread(chosen, config, servers, Replication(config.replicas))
        self._policy = self._rebalancer.placement(regional)
        #: The policy for zonal files in each zone that can hold them.
        self.homes = {
            zone: self._rebalancer.placement(policy)
            for zone, policy in build_home_policies(regional, config, servers).items()
        }
        # A policy is prepared for groups of one width.
        self._stripe_policy = self._policy
        if config.code is not None:
            for_stripes = with_spread(chosen.model_copy(deep=True), config, servers, config.code)
            self._stripe_policy = self._rebalancer.placement(for_stripes)
        # Machines that are switched off at the start, to be added later.
        self._absent: tuple[int, ...] = ()
        # Shared by the masters, like the policy: each can compute it from the servers and the locations.
        self._remapping: Remapping | None = None
        self._dataset = datasets.EMPTY
        self._dataset_groups: Column | None = None
        self._dataset_servers: Column | None = None
        self._service_files = service_files
        self._clients = 0
        self._inner_clients = 0
        self._addresses = [f"tcp://{machine.name}:{CHUNK_SERVER_PORT}" for machine in datacenter.machines]
        self._servers = {address: server for server, address in enumerate(self._addresses)}
        self.local_replicas = {
            machine.index: LocalReplicas(machine, config.allocation_unit, config.full_at)
            for machine in datacenter.machines
        }
        self.acknowledged = AcknowledgedWrites(self._find_dataset_extents)
        self._election = context.election(SERVICE, ELECTION, config.election.session)
        quorums = context.quorums[MASTER_ROLE]
        self.masters = Masters(self._create_master_servers(context.machines(MASTER_ROLE), quorums), quorums)
        self._usage = UsageMonitor(datacenter, self.masters)
        self._repair_limits = RepairLimitMonitor(datacenter, self.masters, config)
        self.disk_use = DiskUse(datacenter.machines, config)
        beat = config.heartbeat
        times = BeatTimes(sim, beat.every, beat.scan)
        self._active_master = ActiveMaster(sim, datacenter, self.masters, self.disk_use, times, beat.every)
        self.heartbeats = Heartbeats(sim, times, self._active_master, context.machines(MASTER_ROLE), elide=beat.elide)
        datacenter.on_change(self.heartbeats.review)
        #: The cell's processes, the masters first.
        self.daemons: list[Daemon] = self._create_daemons()
        self.risk: RiskObserver = RiskObserver(
            datacenter,
            self.local_replicas,
            self.daemons[len(self.masters.servers) :],
            self.master_machines(),
            lambda: self.truth.read_state(),
            config.replicas,
            Minimum(config.min_replicas, config.active_pieces) if config.active_pieces else ANY_READABLE,
        )
        self.truth: GroundTruth = GroundTruth(
            sim=sim,
            local_replicas=self.local_replicas,
            masters=self.masters,
            snapshot=self._build_initial_state,
            acknowledged=self.acknowledged,
            disk_use=self.disk_use,
            risk=self.risk,
            replicas=config.replicas,
            reports_space=bool(config.redundancy),
        )
        names = [machine.name for machine in datacenter.machines]
        self.open_work = OpenWork(sim, self.truth, self.risk, self.masters, names, config.replicas)
        sim.probes.append(self.truth.sample)
        self._progress_meter = ProgressMeter(sim)
        if sampled := datacenter.config.sample_machines:
            sim.probes.append(ShortChunkSampling(sim, self.truth, self.local_replicas.values(), sampled).sample)
        sim.final_probes += [self.risk.evaluate, self.truth.account, self.truth.emit_fullest_disk, self.open_work.publish]
        sim.final_probes.append(MisplacedRepairs(sim, self.masters).emit)
        self._placements = PlacementWitness(sim, self.local_replicas, self.masters)
        #: None without ``pangu.page_cache``.
        self.page_caches: PageCaches | None = None
        self._preload()
        if config.scrub is not None:
            disks = [disk for machine in datacenter.machines for disk in machine.disks]
            charge_scrubbing(sim, disks, config.scrub.every, lambda: [disk.used_bytes for disk in disks])
        context.daemons += self.daemons
        context.leaders[MASTER_ROLE] = self._get_leader_name
        context.at_inspection.append(self._emit_status)
        context.at_inspection.append(self.truth.emit_damage)
        context.at_end += [self.truth.emit_chunks, self.truth.emit_masters]
        context.at_end.append(ReplicaWitness(sim, self.local_replicas, self.masters).emit_all)
        if config.hot is None:
            context.at_end.append(self.truth.emit_space)

    def _emit_status(self) -> None:
        core, config, machines = self.masters.core, self._config, self._datacenter.machines
        alive, retired, beat = "", "", config.heartbeat
        if core is not None:
            view, roster = core.context.view, core.context.state.roster
            alive = join_names([machine.name for machine in machines if view.alive[machine.index]])
            retired = join_names([machine.name for machine in machines if roster.get_mode(machine.index) == "retired"])
        self._sim.emit(WorkersStatus(CHUNK_SERVER_ROLE, MASTER_ROLE, alive, beat.every, beat.timeout, retired))
        self._sim.emit(DrainStatus(config.code.width if config.code else config.replicas, config.drain.linger))

    def inspect_health(self) -> Iterator[Condition]:
        """The masters' log is healthy, and each live server that is in service takes new replicas."""
        yield from inspect_log(MASTER_ROLE, self._group)
        if (core := self.masters.core) is not None:
            view, roster = core.context.view, core.context.state.roster
            for machine in self._datacenter.machines:
                if view.alive[machine.index] and roster.get_mode(machine.index) == "in-service":
                    server, is_open = f"{CHUNK_SERVER_ROLE} on {machine.name}", bool(view.accepting[machine.index])
                    yield Condition(server, "takes no new replicas", is_open, (machine.name,), code="server-excluded")

    def _get_leader_name(self) -> str | None:
        machine = self.masters.machine
        return machine.name if machine is not None else None

    def _update_monitors(self) -> None:
        self._repair_limits.update()
        self._usage.update()

    def _create_master_servers(self, machines: Sequence[Machine], quorums: Quorums) -> list[MasterServer]:
        """Create one master server per machine, all members of the same replicated log."""
        config, datacenter = self._config, self._datacenter
        addresses = {number: f"tcp://{machine.name}:{MASTER_PORT}" for number, machine in enumerate(machines)}
        self._group = Group("pangu.masters", addresses, first_leader=0, quorums=quorums)
        parts = MasterContext(
            config=config,
            group=self._group,
            origin=self._build_initial_state,
            preloaded_chunks=lambda: self._dataset.chunk_count,
            preloaded_files=lambda: len(self._dataset.file_sizes),
            core_of=self._create_master,
            address_of=self.address_of,
            election=self._election,
            identities=self._identities,
            on_turn=lambda: self.heartbeats.review(),
            before_decision=lambda: self._active_master.catch_up(),
            after_decision=self._update_monitors,
        )
        return [
            MasterServer(self._sim, datacenter, self._kuafu, machine, number, parts)
            for number, machine in enumerate(machines)
        ]

    def _create_daemons(self) -> list[Daemon]:
        daemons = [server.daemon for server in self.masters.servers]
        for replicas in self.local_replicas.values():
            server = ChunkServer(
                sim=self._sim,
                datacenter=self._datacenter,
                kuafu=self._kuafu,
                config=self._config,
                replicas=replicas,
                identities=self._identities,
                masters=self.masters,
                directory=self._election.create_directory,
                heartbeats=self.heartbeats,
                address_of=self.address_of,
                on_exit=self._active_master.close_connection,
                disks=self._rebalancer.disks,
            )
            daemons.append(server.daemon)
        return daemons

    def address_of(self, server: int) -> str:
        """Address of the chunk server of a machine."""
        return self._addresses[server]

    # Start-up

    def _preload(self) -> None:
        """Place the dataset and start every process."""
        everywhere = self._build_view()
        everywhere.alive[:] = [machine.up and not machine.is_bare for machine in self._datacenter.machines]
        self._absent = tuple(machine.index for machine in self._datacenter.machines if not machine.up)
        everywhere.joins_later[list(self._absent)] = True
        self._dataset, placed = datasets.lay_out_dataset(
            self._sim, everywhere, self._stripe_policy, self._config, self._service_files
        )
        code, lengths = self._config.code, self._dataset.lengths
        policies = [(self._stripe_policy, self._config.scheme)]
        if code is not None:
            self._policy.prepare(everywhere, self._config.replicas, self._sim.stream("pangu.placement", "", "replicas"))
            policies.insert(0, (self._policy, Replication(self._config.replicas)))
        self._remapping = Remapping.create(policies, everywhere)
        if placed is not None:
            groups, sizes = placed, datasets.group_lengths(lengths, self._config.scheme)
            disks = datasets.choose_disks(self._stripe_policy, everywhere, placed, sizes)
            del sizes
            if disks is not None:
                self._dataset_groups = datasets.find_groups(self._stripe_policy, everywhere, placed, disks)
            if code is None and self._config.client.via_primary:
                self._dataset_servers = placed
            if code is not None:
                disks = None if disks is None else datasets.flatten_by_chunk(disks, len(lengths), code)
                placed, lengths = (
                    datasets.flatten_by_chunk(groups, len(lengths), code),
                    datasets.append_parities(lengths, code),
                )
            self._fill(placed, lengths, disks)
            self._survey(everywhere, groups)
        if self._config.page_cache:
            self.page_caches = PageCaches(self._datacenter, self._config, self._dataset, self.dataset_paths())
            for replicas in self.local_replicas.values():
                replicas.page_caches = self.page_caches
        for daemon in self.daemons:
            daemon.start()
        core = self.masters.core
        if core is not None:
            core.adopt([replicas.used_bytes for replicas in self.local_replicas.values()], everywhere.alive.tolist())
            if placed is not None:
                core.context.locations.load(placed)
                self._placements.on_preloaded(core.context)
        if placed is not None:
            self.truth.load()
        self._active_master.catch_up()
        if core is not None and core.context.locations.unchecked is not None:
            # The master counts the misplaced chunks. The dataset has some only if machines are still to be added.
            core.context.locations.unchecked.extend(range(core.context.state.chunks.count if self._absent else 0))
            self.masters.run(core.wake(self._sim.now))

    def _fill(self, placed: Servers, chunk_lengths: Column, given_disks: Servers | None) -> None:
        """Store the preloaded replicas on their servers' disks. ``given_disks`` has the shape of ``placed``."""
        held = datasets.list_chunks_by_server(placed, len(self.local_replicas))
        rule, stripes = self._stripe_policy.rule, None
        if self._config.code is not None and rule is not None and rule.machine > 1:
            table = StripeTable(self._config.code)
            table.load(self._dataset.chunk_count)
            numbers = np.arange(table.count, dtype=np.int32).repeat(table.code.width).reshape(table.count, -1)
            stripes = datasets.flatten_by_chunk(numbers, self._dataset.chunk_count, table.code)[:, 0].astype(np.int64)
            for replicas in self.local_replicas.values():
                replicas.preloaded_stripe = table.list_preloaded_members
        # Looking lengths up misses the processor's cache for each replica, so servers with only full chunks do not.
        full = int(chunk_lengths.max())
        has_short = count_values(placed[chunk_lengths != full], len(held)).tolist()
        try:
            for server, replicas in enumerate(self.local_replicas.values()):
                # Taken out, so that all chunks are never in memory twice.
                chunks = held.popleft()
                disks = None if given_disks is None else given_disks[chunks][placed[chunks] == server].astype(np.int64)
                lengths = (
                    pick_rows(chunk_lengths, chunks)
                    if has_short[server]
                    else create_constant(full, len(chunks), np.int64)
                )
                replicas.fill(chunks, lengths, disks, None if stripes is None else stripes[chunks])
        except SimulatedError as error:
            raise ScenarioError(f"the dataset cannot be placed: {error}") from error

    def _survey(self, view: ClusterView, placed: Servers) -> None:
        """Measure the layout (balance, rack tolerance, loss probability), if the scenario has ``pangu.survey``."""
        requested = self._config.survey
        if requested is None:
            return
        layout = Layout.of_chunks(view, self._config.scheme, placed, self._dataset.lengths, self._config.allocation_unit)
        found = survey(self._sim, layout, self._stripe_policy, self._datacenter.config, self._config, requested)
        for surveyed in found.list_facts():
            self._sim.facts.emit(surveyed)

    def _build_initial_state(self) -> MasterState:
        """The master's state before the first record of its log: the dataset's files and chunks."""
        state = MasterState(self._config.code)
        for server in self._absent:
            state.roster.set(server, "absent", 0)
        if self._dataset.chunk_count:
            of_services = len(self._dataset.file_sizes) - self.dataset_paths()
            state.load_dataset(self._dataset.chunks_per_file, self._dataset.lengths, of_services)
        return state

    def _create_master(self, config: PanguConfig, state: MasterState, incarnation: int, now_ns: int) -> Master:
        state.before_change = self.risk.evaluate_before_change
        stream = self._sim.stream
        streams = (stream("pangu.placement"), stream("pangu.placement", "", "repair"), stream("pangu.rebalance"))
        view = self._build_view()
        core = Master(
            config=config,
            view=view,
            policy=self._policy,
            state=state,
            streams=streams,
            incarnation=incarnation,
            now_ns=now_ns,
            rebalancer=self._rebalancer,
            remapping=self._remapping,
            stripe_policy=self._stripe_policy,
            homes=self.homes,
            detection=self._new_detector(),
            dataset_groups=self._dataset_groups,
            dataset_servers=self._dataset_servers,
        )
        core.context.repair.plan = self._repair_plan
        if self._placements.is_active:
            core.context.on_placed = partial(self._placements.on_placed, core.context)
        return core

    def _build_view(self) -> ClusterView:
        machines = self._datacenter.machines
        view = ClusterView.of(machines, [replicas.capacity_bytes for replicas in self.local_replicas.values()])
        view.copy_limit = self._config.full_at.copies
        return view

    def _find_dataset_extents(self, chunk: int) -> tuple[Extent, ...] | None:
        if chunk >= self._dataset.chunk_count:
            return None
        return create_dataset_extents(chunk, int(self._dataset.lengths[chunk]))

    # For other subsystems and loads

    @cached_property
    def operator(self) -> Operator:
        """The operator process on the first client machine; started on first use, since most runs need none."""
        machine = self._datacenter.client_machines[0]
        owner = self._sim.owner("pangu.operator")
        return self.operator_at(
            self._kuafu.open_endpoint(owner, machine, OPERATOR_PORT, self._identities.issue_for_operator())
        )

    def operator_at(self, endpoint: Endpoint, epoch: int = 0) -> Operator:
        """Return an operator that uses an existing ``endpoint``, whose credential must permit operator commands."""
        finder = LeaderFinder(endpoint, self._election.create_directory(endpoint.machine))
        return Operator(self._sim, endpoint, finder, self._datacenter.machines, self._config, epoch)

    def client(self, machine: Machine, name: str, load: str = "", traffic_class: TrafficClass = "normal") -> PanguClient:
        """Start a client on ``machine``; ``load`` labels its operations and ``traffic_class`` its transfers."""
        port = _FIRST_CLIENT_PORT + self._clients
        self._clients += 1
        return self._create_client(self._sim.owner(f"pangu.client.{name}"), machine, port, name, load, traffic_class)

    def client_of(self, owner: Owner, machine: Machine, name: str, traffic_class: TrafficClass = "normal") -> PanguClient:
        """Create a client that runs inside the process ``owner`` and dies with it. ``name`` must never be reused."""
        self._inner_clients += 1
        return self._create_client(owner, machine, _FIRST_INNER_PORT + self._inner_clients, name, "", traffic_class)

    def _create_client(
        self, owner: Owner, machine: Machine, port: int, name: str, load: str, traffic_class: TrafficClass
    ) -> PanguClient:
        endpoint = self._kuafu.open_endpoint(owner, machine, port, self._identities.issue_for_user(name))
        selector = PrimaryFirst() if self._config.client.via_primary else self._new_selector()
        return PanguClient(
            self._sim,
            self._datacenter,
            endpoint,
            self._config,
            name=name,
            load=load,
            traffic_class=traffic_class,
            finder=LeaderFinder(endpoint, self._election.create_directory(machine)),
            address_of=self.address_of,
            acknowledged=self.acknowledged,
            meter=self._progress_meter,
            selector=selector,
            sender=create_sender(endpoint, selector, self._servers),
        )

    @property
    def chunk_size_bytes(self) -> int:
        """The maximum size of a chunk, in bytes."""
        return self._config.chunk_size

    def master_machines(self) -> list[Machine]:
        """Return the machines that run this Pangu cluster's masters."""
        return [server.machine for server in self.masters.servers]

    def dataset_paths(self) -> int:
        """Number of files in the dataset, without those of services."""
        return len(self._dataset.file_sizes) - (0 if self._service_files is None else len(self._service_files))

    def service_file(self, number: int) -> str:
        """The path of a file that is preloaded for a service."""
        return format_dataset_path(self.dataset_paths() + number)

    def dataset_path(self, number: int) -> str:
        """The path of one file of the dataset."""
        return format_dataset_path(number)

    def dataset_size_bytes(self, number: int) -> int:
        """The size of one file of the dataset."""
        return int(self._dataset.file_sizes[number])


#: The smallest Ethernet frame.
_CLOSING_PACKET_BYTES = 64


class ActiveMaster:
    """Gives the active master the liveness and disk use from heartbeats that are not simulated as messages."""

    def __init__(
        self,
        sim: Simulation,
        datacenter: DataCenter,
        masters: Masters,
        disk_use: DiskUse,
        times: BeatTimes,
        every_ns: int,
    ) -> None:
        self._sim = sim
        self._index = {machine.name: machine.index for machine in datacenter.machines}
        self._machines = datacenter.machines
        self._network = datacenter.network
        self._masters = masters
        self._disk_use = disk_use
        self._every_ns = every_ns
        # For each server whether its heartbeats are elided.
        self._elided = np.zeros(len(datacenter.machines), dtype=np.bool_)
        self._due_ns = 0
        self._times = times
        self._is_report_scheduled = False
        disk_use.on_change = self._schedule_report

    def _schedule_report(self, server: int) -> None:
        """Report a change with the server's next heartbeat: repairs and moves may be waiting for the space."""
        if not self._is_report_scheduled and self._elided[server] and not self._sim.is_suppressed:
            self._is_report_scheduled = True
            beat_ns = self._times.compute_next_beat_ns(self._machines[server].name, self._sim.now)
            self._sim.call_at(max(beat_ns, self._due_ns), self._report)

    def _report(self) -> None:
        self._is_report_scheduled, self._due_ns = False, 0
        core = self._masters.core
        if core is not None and self._elided.any():
            self.catch_up()
            self._masters.run(core.wake(self._sim.now))

    def elide(self, server: str, elided: bool) -> None:
        """Stop (``elided=True``) or resume simulating the heartbeats of ``server`` as messages."""
        index = self._index[server]
        self._elided[index] = elided
        core = self._masters.core
        if core is not None:
            self._masters.run(core.elide(index, elided, self._sim.now))

    def record_contact(self, server: str, at_ns: int) -> None:
        """Notify the active master that the last unsimulated heartbeat of ``server`` arrived at ``at_ns``."""
        core = self._masters.core
        if core is not None:
            core.record_contact(self._index[server], at_ns)

    def close_connection(self, machine: Machine) -> None:
        """Send the packet by which a running machine closes the connection of a chunk server that has ended."""
        if machine.up and (master := self._masters.machine) is not None:
            self._network.send(machine, master, _CLOSING_PACKET_BYTES, None, self._receive_close, machine.index)

    def _receive_close(self, server: int) -> None:
        if (core := self._masters.core) is not None:
            self._masters.run(core.on_connection_closed(server, self._sim.now))

    def catch_up(self) -> None:
        """Give the master the disk use that unsimulated heartbeats would have reported; call before a decision."""
        core = self._masters.core
        if core is None or self._sim.now < self._due_ns:
            return
        self._due_ns = self._sim.now + self._every_ns
        view, elided = core.context.view, self._elided
        core.context.all_reported_ns = self._sim.now
        view.used_bytes[elided] = self._disk_use.bytes[elided]
        view.stops_writes[elided] = self._disk_use.stops_writes[elided]
        for server in np.flatnonzero(elided & (view.capacity_bytes != self._disk_use.capacity_bytes)).tolist():
            disks = self._machines[server].disks
            failed = tuple(disk.index for disk in disks if disk.failed)
            core.context.note_disks(server, len(disks) - len(failed), failed)
        view.capacity_bytes[elided] = self._disk_use.capacity_bytes[elided]

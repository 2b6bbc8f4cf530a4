"""The driver of a ServiceMaster attempt: holds the lock, maintains the table, and executes the decisions.

Startup has two concurrent steps: it registers with the FuxiMaster, and it waits for the service's lock, reads the table
and rewrites it as its own. A later attempt then recovers the workers that still run. It renews leases and sends workers
their partitions only while no other process can hold the lock.
"""

from functools import partial

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.appmaster.server import AppMasterServer
from feitian_sim.fuxi.messages import Preference
from feitian_sim.fuxi.permissions import NOTIFY_APPLICATION
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.service.description import ServiceDescription
from feitian_sim.fuxi.service.facts import PartitionMoved, PartitionsMerged, PartitionSplit, ServiceStarted, TableWritten
from feitian_sim.fuxi.service.messages import Holds, Middle, Renew
from feitian_sim.fuxi.service.partition_folders import PartitionFolders
from feitian_sim.fuxi.service.partition_server import ServePlan, ServeWork
from feitian_sim.fuxi.service.pins import Pins, PinsWorkers, watch_pins
from feitian_sim.fuxi.service.plain_program import PlainProgram
from feitian_sim.fuxi.service.program import WorkerProgram
from feitian_sim.fuxi.service.service_calls import ServiceCalls
from feitian_sim.fuxi.service.service_master import ServiceMaster
from feitian_sim.fuxi.service.shared import ServiceCell
from feitian_sim.fuxi.service.table import Partition, Table, create_table
from feitian_sim.fuxi.service.table_file import TableFile, format_session_name
from feitian_sim.fuxi.service.worker_pool import Effects, HoldCommand
from feitian_sim.fuxi.worker_messages import WorkerList, WorkerSpec
from feitian_sim.kuafu import IncomingCall
from feitian_sim.pangu.client import PanguClient


class ServiceServer(AppMasterServer):
    """Runs one ServiceMaster incarnation. Its state machine (``core``) identifies machines by name."""

    calls: ServiceCalls
    core: ServiceMaster | None

    def __init__(
        self, host: ApplicationHost, cell: ServiceCell, service: ServiceDescription, vectors: tuple[Vector, ...]
    ) -> None:
        super().__init__(host, ServiceCalls(host), host.machine.clock, cell.config.adopt_timeout)
        self._cell = cell
        self._service = service
        self._vectors = vectors
        self._roles = tuple(service.roles.values())
        # None for a service without partitions, and until it is read.
        self._table: Table | None = None
        self._has_table = False
        self._is_saving = False
        self._plans = [self._plan(role) for role in range(len(self._roles))]
        plans: list[object] = [*self._plans]
        self._pins_paths = {role: plan.pins_path for role, plan in enumerate(plans) if isinstance(plan, PinsWorkers)}
        self._pins: dict[int, Pins] = {}
        self._nuwa = host.nuwa(format_session_name(self._app, self._attempt), timeout_ns=cell.config.session)
        self._file = TableFile(
            sim=self._sim,
            owner=self._owner,
            app=self._app,
            attempt=self._attempt,
            client=self._nuwa,
            replaced=self._step_down,
            retry_ns=host.config.retry,
        )
        host.endpoint.serve(Renew, self._renew, NOTIFY_APPLICATION)
        self._clock.on_change(self._owner, self._on_clock_changed)
        self._folders = PartitionFolders(self._sim, self._owner, self._create_pangu_client, self._app, host.config.retry)

    def _step_down(self) -> None:
        """Stop acting as master for good, release the lock, and exit."""
        # Answers from Nuwa may still arrive, and must find nothing to act on.
        self.core = None
        self._has_table = False
        self._host.step_down(self._nuwa)

    def _create_pangu_client(self) -> PanguClient:
        assert self._host.pangu is not None, "a service with partitions is rejected in a cell without Pangu"
        return self._host.pangu(format_session_name(self._app, self._attempt))

    def _plan(self, role: int) -> ServePlan | WorkerProgram | None:
        """Return the serving plan for the role that serves partitions; for other roles, their program or None."""
        of, config, fuxi = self._service.partitions, self._roles[role], self._host.config
        if of is None or role != self._service.serving_role:
            return self._cell.get_worker_program(config.program) if config.program else None
        plain = PlainProgram.of(config.service, of.commit_every)
        program = self._cell.get_partition_program(config.program) if config.program else plain
        return ServePlan(self._cell, fuxi.call, fuxi.retry, config.threads, program, config.admission)

    # Startup

    def start(self) -> None:
        """Wait for the service's lock; registration with the FuxiMaster is already in progress."""
        self._file.acquire(self._on_lock_acquired)

    def _on_lock_acquired(self) -> None:
        for role, path in self._pins_paths.items():
            watch_pins(self._nuwa, path, partial(self._on_pins, role))
        if self._service.partitions is None:
            self._has_table = True
            self._advance()
        else:
            self._file.read(self._on_table_read)

    def _on_pins(self, role: int, pins: Pins) -> None:
        self._pins[role] = pins
        self.update_core("pin", role, pins)
        self._advance()

    def _on_table_read(self, table: Table | None) -> None:
        of = self._service.partitions
        assert of is not None, "only a service with partitions has a table"
        if table is None:
            claimed = create_table(of.compute_first_keys(), self._attempt)
        elif table.attempt > self._attempt:
            # This master has been replaced, and got the lock only because its successor has ended.
            self._step_down()
            return
        else:
            claimed = Table(self._attempt, table.number + 1, table.last, table.token, table.partitions)
        self._file.write(claimed, partial(self._on_table_claimed, claimed))

    def _on_table_claimed(self, table: Table) -> None:
        self._table, self._has_table = table, True
        self._emit_table(table)
        self._advance()

    def _advance(self) -> None:
        if self.core is not None or self._held is None or not self._has_table or len(self._pins) < len(self._pins_paths):
            return
        of = self._service.partitions
        policy = self._cell.resolve_hotspot_policy(of.hot.kind if of is not None else "leave-alone")
        now_ns = self._clock.monotonic_ns
        core = self.core = ServiceMaster(self._service, self._table, self._attempt, self._cell.config, policy, now_ns)
        core.pool.pins.update(self._pins)
        if self._attempt == 1 and not self._held:
            core.start(now_ns)
            self._emit_started()
            self._execute_effects()
            return
        core.restore({(unit - 1, machine): count for (unit, machine), count in self._held.items()}, now_ns)
        if of is not None:
            self._folders.sweep(core.assignment.is_named)
        self._recover_workers()

    def _adopt(self, machine: str, reply: WorkerList) -> None:
        self.update_core("adopt", machine, reply.workers)

    def _emit_started(self) -> None:
        core = self.core
        assert core is not None, "it has started"
        workers = len(core.pool.workers)
        self._sim.emit(ServiceStarted(self._app, self._attempt, len(core.assignment.rows), workers))

    def on_machine_enabled(self, machine: str) -> None:
        """Ignore a re-enabled machine: workers that were moved off it are not moved back."""

    def _reconcile_workers(self) -> None:
        core = self.core
        if core is None or core.is_held:
            return
        for machine in dict.fromkeys(worker.machine for worker in core.pool.workers.values()):
            there = [worker for worker in core.pool.workers.values() if worker.machine == machine]
            for role in dict.fromkeys(worker.role for worker in there):
                starting = [worker.number for worker in there if worker.role == role and not worker.ready]
                if starting:
                    # The command is idempotent. A Tubo that lost it starts the workers now.
                    self.calls.start(machine, self._build_worker_spec(role), starting)
            known = [worker.number for worker in there if worker.ready]
            self.calls.query(machine, partial(self._on_workers_listed, machine, known))

    def _on_workers_listed(self, machine: str, known: list[int], reply: WorkerList) -> None:
        """Reconcile with a machine's worker list: remove ready workers that the machine no longer runs."""
        there = {state.worker for state in reply.workers}
        self.update_core("on_workers_gone", machine, [number for number in known if number not in there], "vanished")
        for state in reply.workers:
            if state.piece is None:
                self.update_core("on_workers_ready", machine, state.unit - 1, [state.worker])

    # From Tubos and workers

    def _on_workers_gone(self, call: IncomingCall) -> None:
        if self.core is None:
            call.fail("the master is coming up")
        else:
            super()._on_workers_gone(call)

    def _renew(self, call: IncomingCall) -> None:
        core = self.core
        if core is None or core.is_over or not self._file.is_certain:
            call.fail("the master is coming up")
            return
        answer = core.renew(call.message, self._clock.monotonic_ns)
        if answer is None:
            call.fail("the master is coming up")
        else:
            call.reply(answer)
        self._execute_effects()

    def _on_partitions_reported(self, order: HoldCommand, holds: Holds) -> None:
        self.update_core("on_partitions_reported", order.worker, holds)

    # Decisions of the core

    def _execute_effects(self) -> None:
        core = self.core
        assert core is not None, "only a core decides"
        effects = core.take_effects()
        if effects.ended:
            # The FuxiMaster ends the processes, and lock and workers go with them, as when a client stops a service.
            self.link.end(False, effects.ended)
            return
        for (machine, role), workers in effects.starts.items():
            self.calls.start(machine, self._build_worker_spec(role), workers)
        self._return_units(effects)
        for role, delta in effects.wants:
            wanted = self._roles[role]
            racks = self._prefer_emptiest_racks(role, delta) if wanted.spread else ()
            avoid = self._list_avoided(core.pool.accepted[role]) if role in self._pins else None
            if core.pool.blacklist is not None:
                avoid = tuple(dict.fromkeys((*(avoid or ()), *core.pool.blacklist)))
            self.link.want(
                role + 1, delta, vector=self._vectors[role], priority=wanted.priority, preferences=racks, avoid=avoid
            )
        self._serve_partitions(effects)
        for moved in effects.moved:
            row = (moved.partition, moved.source, moved.worker, moved.machine, moved.token, moved.reason)
            self._sim.emit(PartitionMoved(self._app, *row))
        for split in effects.splits:
            keys = split.row.low.hex(), split.middle.hex(), split.row.high.hex()
            self._sim.emit(PartitionSplit(self._app, split.row.number, *keys, split.first, split.second))
        for merge in effects.merges:
            self._sim.emit(PartitionsMerged(self._app, merge.first, merge.second, merge.merged))
        self._folders.delete(effects.unneeded)
        self._save(core)
        self._wake_at(core.compute_next_check_ns())

    def _list_avoided(self, accepted: tuple[str, ...]) -> tuple[str, ...]:
        """Return all machines but the ``accepted`` ones; none if that is empty."""
        machines = self._host.datacenter.machines if accepted else ()
        return tuple(machine.name for machine in machines if machine.name not in accepted)

    def _prefer_emptiest_racks(self, role: int, count: int) -> list[Preference]:
        """Return rack preferences for ``count`` new workers that spread a role over the zones, then the racks."""
        assert self.core is not None, "only a core decides"
        datacenter = self._host.datacenter
        zone_of = {machine.rack_name: machine.zone for machine in datacenter.machines}
        there, in_zone = dict.fromkeys(zone_of, 0), dict.fromkeys(zone_of.values(), 0)
        for worker in self.core.pool.workers.values():
            if worker.role == role and not worker.draining:
                machine = datacenter.machine(worker.machine)
                there[machine.rack_name] += 1
                in_zone[machine.zone] += 1
        chosen: dict[str, int] = {}
        for _ in range(count):
            rack = min(there, key=lambda name: (in_zone[zone_of[name]], there[name]))
            there[rack] += 1
            in_zone[zone_of[rack]] += 1
            chosen[rack] = chosen.get(rack, 0) + 1
        return [Preference("rack", rack, number) for rack, number in chosen.items()]

    def _serve_partitions(self, effects: Effects) -> None:
        """Have workers start serving, and send them their partitions."""
        work: dict[str, list[tuple[int, ServeWork]]] = {}
        for machine, worker, role in effects.assigns:
            made = ServeWork(("serve", worker), self._plans[role], self._host.endpoint.address)
            work.setdefault(machine, []).append((worker, made))
        for machine, given in work.items():
            self.calls.assign(machine, given)
        for order in effects.holds:
            again = partial(self.update_core, "hold_again", order.worker, order.number)
            if self._file.is_certain:
                self.calls.hold(order, partial(self._on_partitions_reported, order), again)
            else:
                # The master may be cut off for a moment only; otherwise its process ends.
                self._owner.call_later(self._host.config.retry, again)
        for row in effects.middles:
            self.calls.query_split_key(row, partial(self._on_split_key, row))

    def _on_split_key(self, row: Partition, middle: Middle) -> None:
        self.update_core("split", row, middle.key)

    def _build_worker_spec(self, role: int) -> WorkerSpec:
        return WorkerSpec(role + 1, self._vectors[role], self._roles[role].package)

    # The table

    def _save(self, core: ServiceMaster) -> None:
        if core.assignment.dirty and not self._is_saving:
            self._is_saving = True
            # All decisions of this instant go in one write.
            self._owner.call_later(0, self._write)

    def _write(self) -> None:
        core = self.core
        assert core is not None, "there is nothing to write"
        table = core.assignment.start_save()
        self._file.write(table, partial(self._on_table_saved, table))

    def _on_table_saved(self, table: Table) -> None:
        self._is_saving = False
        self._emit_table(table)
        self.update_core("on_table_saved")

    def _emit_table(self, table: Table) -> None:
        if self._sim.facts.wants(TableWritten):
            rows = ",".join(
                f"{partition.number}:{partition.low.hex()}-{partition.high.hex()}:{partition.worker}:{partition.token}"
                for partition in table.partitions
            )
            self._sim.emit(TableWritten(self._app, table.attempt, table.number, rows))

    # Time

    def _on_clock_changed(self) -> None:
        if self.core is not None:
            self._check_ns = -1
            self._wake_at(self.core.compute_next_check_ns())

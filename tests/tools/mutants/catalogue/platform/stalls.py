"""Bugs that stall something for ever: services, jobs, drains, repairs, upgrades, renewals and registrations."""

from typing import Any

from feitian_sim.authority.renewal import Renewal
from feitian_sim.authority.server import AuthorityServer
from feitian_sim.dayu.controller import Controller
from feitian_sim.dayu.moves import MachineMoves
from feitian_sim.dayu.operators import PlatformOperators
from feitian_sim.fuxi.job.job_master import JobMaster
from feitian_sim.fuxi.master.applications import Applications
from feitian_sim.fuxi.master.drains import Drains as FuxiDrains
from feitian_sim.fuxi.master.machine_blacklist import MachineBlacklist
from feitian_sim.fuxi.master.machines import Machines
from feitian_sim.fuxi.service.client import ServiceClient
from feitian_sim.fuxi.service.partition_server import PartitionServer
from feitian_sim.fuxi.service.service_master import ServiceMaster
from feitian_sim.fuxi.service.worker_pool import WorkerPool
from feitian_sim.nuwa.agent import Agent
from feitian_sim.nuwa.discovery import Registration
from feitian_sim.pangu.master.migration.drain import Drains
from feitian_sim.pangu.master.repair.scheduler import RepairScheduler
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.pangu.operator import Operator
from feitian_sim.runtime.leader_election import Candidacy
from feitian_sim.runtime.named_servers import NamedServers
from feitian_sim.runtime.registration import WorkerRegistration
from feitian_sim.services.ecs.host.server import EcsHost
from feitian_sim.shennong.agent import AgentServer
from feitian_sim.shennong.alarms import _RuleAlarms
from feitian_sim.shennong.monitor import MonitorServer
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import Mutant


def _m(number: int, what: str, expected: str, check: str, function: Any, old: str, new: str) -> Mutant:
    """A bug of one edit. ``check``: the name of a check, and perhaps a profile after it."""
    check, _, profile = check.partition(" ")
    plant, scenario = edit(function, old, new), f"scenarios/check/{check}.yaml"
    return Mutant(f"OWN-{number}", what, "generic", tuple(expected.split()), plant, scenario, profile or "swarm")


MUTANTS = (
    # Services and jobs
    _m(300, "the partitions of a dead worker are never placed again", "FX7L FX7r", "services",
       ServiceMaster._expire, "(*over, *[silent_worker.number for silent_worker in silent])",
       "[worker.number for worker in silent]"),
    _m(301, "a service does not ask again for a worker that it has lost", "FX7n FX7L FX7r", "services",
       WorkerPool.on_granted, "self._requested[role] = max(0, self._requested[role] - count)", "pass"),
    _m(302, "a worker renews its lease only when it has expired", "RN1 FX7L FX7r", "services",
       PartitionServer._renew, "self._plan.cell.config.renew_every", "self._plan.cell.config.lease * 11 // 10"),
    _m(303, "the master of an application is not started again when its machine is lost", "FX7L FX7n FX7r FX11", "services",
       Applications.on_master_ended, "    else:", '    elif reason not in ("machine-lost", "lock-lost"):'),
    _m(304, "a job waits for ever for the workers of a lost machine", "FX11", "fuxi",
       JobMaster.on_machine_lost, "in self.pool.list_workers_on(machine):", "in ():"),
    _m(305, "a disabled machine is never tried again", "FX10L", "disabled",
       MachineBlacklist._stays, "now_ns - machine.disabled_ns < self._config.reenable_after", "True"),
    # Drains
    _m(306, "a drain forgets the replicas whose move has failed", "OP1", "drains",
       Drains.start_round, "drain.round = deque(conditions.chunks.tolist())",
       "drain.round = deque(conditions.chunks.tolist() if drain.conditions is None else ())"),
    _m(307, "a drain never moves the master of an application", "OP1", "drains",
       FuxiDrains.check_one, "self._applications.move_master(app, now_ns)", "pass"),
    _m(308, "the next controller does not go on with a drain", "OP1", "drains",
       MachineMoves.__init__, "self._started: dict[str, Move] = {}", "self._started = dict(database.moving)"),
    _m(309, "an operator asks only the first master whether a machine is empty", "OP1", "drains",
       Operator._await_empty, "self._retry_ns,", "_AWAIT_NS,"),
    _m(310, "a drained machine that is added again gets no work", "OP1", "drains",
       PlatformOperators._return, "self._fuxi.return_to_service([machine], lambda *_: done())", "done()"),
    # Repairs and upgrades
    _m(311, "a replica that is found damaged is dropped, and not replaced", "PG3", "chunks disks",
       ReplicaTracker.on_damage_found, "effects + self._queue_repairs(hit, now_ns)", "effects"),
    _m(312, "the replicas of a silent server are not made anew", "PG3 PG3c", "chunks",
       ReplicaTracker.on_server_dead, ", *self._queue_repairs(chunks, now_ns)]", "]"),
    _m(314, "a machine that is away is not asked again", "DY1 DY6", "drains",
       Controller._install_next, "self._process.call_later(", "machine in self._database.away or self._process.call_later("),
    _m(315, "a machine that has caught up counts as away for ever", "DY6", "drains",
       Controller._install_next, "self._note_back(machine)", "pass"),
    _m(316, "an installation that was not answered keeps its turn", "DY1", "operations",
       Controller._install, "self._resume_install,", "lambda *_: None,"),
    # Alarms
    _m(872, "an alarm stays pending for twice its time", "SN6", "monitoring",
       _RuleAlarms.evaluate, ">= self._rule.for_", ">= 2 * self._rule.for_"),
    _m(873, "queries keep returning an alarm that has ended", "SN7 SN2", "monitoring",
       MonitorServer._save, "term.firing.pop((alarm.rule, alarm.subject), None)", "pass"),
    # Renewals
    _m(317, "a renewal that has failed is not tried again", "ZG8", "drains",
       Renewal._on_renewal_failed, "self._endpoint.owner.call_later(self._all.pause_ns, self._on_due)", "pass"),
    _m(318, "capabilities are renewed only once", "ZG8", "drains", Renewal._take, "self.arm()", "pass"),
    _m(319, "the authority sends its news to servers only", "ZG9", "drains",
       AuthorityServer._publish, "in self._everybody:", "in self._everybody[:-1]:"),
    # Registrations
    _m(320, "a registration that has failed is under way for ever", "RG1", "chunks",
       WorkerRegistration.report, "            on_lost()\n        self._is_registering = False", "            on_lost()"),
    _m(321, "a machine that was lost is never taken back", "RG1 FX22", "fuxi",
       Machines.on_hello, ' and (message.running or message.masters):', ":"),
    _m(322, "an agent that has restarted does not register", "RG1 SN4", "monitoring",
       AgentServer.build_hello, "self.incarnation)", "1)"),
    _m(323, "a newly elected authority never begins to serve", "RG2", "monitoring",
       AuthorityServer._read, "if not answer.ok or not self.is_elected:", "if self.is_elected:"),
    _m(324, "a candidate whose session has expired does not stand again", "RG2 RG3", "monitoring",
       Candidacy._on_session_expired, "if self._owner.alive:", "if False:"),
    _m(325, "a server whose old entry is still there does not register", "RG3 RG1", "pages",
       Registration._on_write_answer, "self._is_outdated = True", "pass"),
    _m(326, "a server whose session has expired does not register again", "RG3", "pages",
       NamedServers._register, "if owner.alive and self._sessions.get(process) is client", "if False"),
    _m(327, "the agent of a machine opens no second session", "RG3 RG1 SN4 SN5", "monitoring",
       Agent._restart, "if owner.alive:", "if False:"),
    _m(411, "a host does not register again when Fuxi changes its resources", "RG1 EC6 EC7", "instances",
       EcsHost._register, "self._registration.register()", "pass"),
    _m(412, "a clone that fails keeps its slot at the target", "PG12", "chunks",
       RepairScheduler.on_clone_ended, "self.failures.record(", "self._view.clones_in[clone.target] += 1; self.failures.record("),
    _m(328, "a client never reads the partition table again", "FX7r", "services",
       ServiceClient._on_table_read, "self._is_reading = False", "pass"),
)  # fmt: skip

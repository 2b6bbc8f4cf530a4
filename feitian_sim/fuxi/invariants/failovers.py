"""Failover invariant (FX8): a master or Tubo crash neither kills nor duplicates healthy processes."""

import math
from dataclasses import dataclass
from typing import TYPE_CHECKING

from feitian_sim.checking import protocols
from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.fuxi.invariants.resources import Name, name_of, parse_vector
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts
    from feitian_sim.fuxi.job import facts as job_facts
    from feitian_sim.fuxi.loads import facts as loads_facts
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.kuafu import facts as kuafu_facts
    from feitian_sim.nuwa import facts as nuwa_facts


@dataclass(slots=True)
class _LockRequest:
    """What Nuwa has seen of one ServiceMaster."""

    app: str
    #: By when the master must have requested its service's lock.
    due_ns: float = math.inf
    session: int | None = None
    is_made_in_time: bool = False
    is_session_over: bool = False

    def has_failed(self, now_ns: int) -> bool:
        """Whether the master has stepped down, or was silent for a session timeout: it runs, but is not healthy."""
        return self.is_session_over or (now_ns >= self.due_ns and not self.is_made_in_time)


def _name_session(app: str, attempt: int) -> str:
    """Return the name of a ServiceMaster as a client of Nuwa."""
    return f"fuxi.service.{app}.{attempt}"


class HealthyProcessesContinue(Invariant):
    """FX8: no failover kills or duplicates a healthy process; checked from each process's exit reason."""

    id = "FX8"
    name = "fuxi.failover-keeps-workers"
    needs = ("fuxi",)
    claim = "no failover kills a healthy process, or starts a second master of an application beside a healthy one"
    remedy = "a master must fail over while jobs run: choose the profile crash-heavy, or let the jobs run longer"

    def __init__(self) -> None:
        super().__init__()
        #: For each application master, by the name that its session has if it is a ServiceMaster.
        self._lock_requests: dict[str, _LockRequest] = {}
        self._over: dict[str, None] = {}
        #: Machines that a FuxiMaster has declared dead, and when.
        self._given_up: dict[str, int] = {}
        #: The probes that have got no answer, by call number: their address, and when they were sent.
        self._unanswered: dict[int, tuple[str, int]] = {}
        #: Workers and application masters that have been silent for the probe timeout.
        self._unresponsive: dict[Name, None] = {}
        #: By machine: the epoch of the last FuxiMaster that its Tubo has reported to.
        self._known: dict[str, int] = {}
        self._taken_back: dict[tuple[str, int, str], int] = {}
        #: Revocations for which the JobMaster has not given up a worker yet.
        self._owed: dict[tuple[str, int, str], int] = {}
        #: The number of each task, by job and name.
        self._task_numbers: dict[tuple[str, str], int] = {}
        #: Job, machine and attempt that a JobMaster gave up while a revocation on that machine was outstanding.
        self._surrendered: dict[tuple[str, str, str], None] = {}
        self._busy: dict[Name, str] = {}
        #: The first worker that completed each instance.
        self._done: dict[tuple[str, str], Name] = {}
        #: Workers that completed an instance that another also completed. Within a batch, the JobMaster stops them late.
        self._raced: dict[Name, None] = {}
        self._alive: dict[str, dict[Name, None]] = {}
        self._doubled: dict[Name, str] = {}
        self._started_ns: dict[Name, int] = {}
        self._streams: dict[tuple[str, int], None] = {}
        self._drained: dict[str, None] = {}
        #: Applications that were asked to return resources on a machine, and machines that have been disabled.
        self._asked: dict[tuple[str, str], None] = {}
        self._disabled: dict[str, None] = {}
        #: By job and unit of each gang: its instances by the time of their dispatch, with their workers.
        self._gangs: dict[tuple[str, int], dict[int, dict[Name, str]]] = {}
        #: When a job last lost output, or got a master that did not find all running instances.
        self._set_back_ns: dict[str, int] = {}

    # Reasons

    @on("fuxi.job_ended", "fuxi.job_stop_requested")
    def _on_job_over(self, now_ns: int, fact: job_facts.JobEnded | loads_facts.JobStopRequested) -> None:
        self._over[fact.job] = None

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self._over[fact.app] = None

    @on("fuxi.task_planned")
    def _on_task_planned(self, now_ns: int, fact: job_facts.TaskPlanned) -> None:
        self._task_numbers[fact.app, fact.task] = fact.number
        if fact.is_stream:
            self._streams[fact.app, fact.number + 1] = None
        if fact.is_gang:
            self._gangs.setdefault((fact.app, fact.number + 1), {})

    @on("fuxi.instance_dispatched")
    def _on_instance_dispatched(self, now_ns: int, fact: job_facts.InstanceDispatched) -> None:
        if (launches := self._gangs.get((fact.app, fact.task + 1))) is not None:
            name = (fact.machine, fact.app, fact.task + 1, fact.worker)
            launches.setdefault(now_ns, {})[name] = f"{fact.task}/{fact.instance}"

    @on("fuxi.output_lost")
    def _on_output_lost(self, now_ns: int, fact: job_facts.OutputLost) -> None:
        self._set_back_ns[fact.app] = now_ns

    @on("fuxi.job_started")
    def _on_job_started(self, now_ns: int, fact: job_facts.JobStarted) -> None:
        if fact.attempt > 1 and fact.adopted < sum(name[1] == fact.job for name in self._busy):
            self._set_back_ns[fact.job] = now_ns

    @on("fuxi.tubo_registered")
    def _on_tubo_registered(self, now_ns: int, fact: trace_facts.TuboRegistered) -> None:
        self._known[fact.machine] = max(fact.epoch, self._known.get(fact.machine, 0))

    @on("fuxi.machine_evicted")
    def _on_machine_evicted(self, now_ns: int, fact: trace_facts.MachineEvicted) -> None:
        self._given_up[fact.machine] = now_ns
        if self._known.get(fact.machine, 0) <= fact.epoch:
            self._known.pop(fact.machine, None)

    @on("operations.requested")
    def _on_operation_requested(self, now_ns: int, fact: protocols.OperationRequested) -> None:
        """Treat a machine as drained from the operator's request on; its application masters may then be moved."""
        if fact.action != "add":
            self._drained[fact.machine] = None

    @on("fuxi.machine_enabled")
    def _on_machine_enabled(self, now_ns: int, fact: facts.MachineEnabled) -> None:
        if fact.reason == "drained":
            self._drained.pop(fact.machine, None)

    @on("fuxi.granted")
    def _on_granted(self, now_ns: int, fact: facts.UnitsGranted) -> None:
        if fact.count < 0:
            key = (fact.app, fact.unit, fact.machine)
            self._taken_back[key] = self._taken_back.get(key, 0) - fact.count
            self._owed[key] = self._owed.get(key, 0) - fact.count

    @on("fuxi.instance_ended")
    def _on_instance_ended(self, now_ns: int, fact: job_facts.InstanceEnded) -> None:
        """Allow one stop for each revocation: the JobMaster may not know that the Tubo has enforced it on another."""
        number = self._task_numbers.get((fact.job, fact.task))
        if fact.reason != "taken back" or number is None:
            return
        if self._owed.get((fact.job, number + 1, fact.machine), 0) > 0:
            self._owed[fact.job, number + 1, fact.machine] -= 1
            self._surrendered[fact.job, fact.machine, f"{number}/{fact.instance}/{fact.attempt}"] = None

    @on("fuxi.units_recalled")
    def _on_units_recalled(self, now_ns: int, fact: facts.UnitsRecalled) -> None:
        self._asked[fact.app, fact.machine] = None

    @on("fuxi.disabled_counted")
    def _on_disabled_counted(self, now_ns: int, fact: trace_facts.DisabledCounted) -> None:
        self._disabled |= dict.fromkeys(split_names(fact.machines))

    # Probes

    @on("kuafu.call_made")
    def _on_call_made(self, now_ns: int, fact: kuafu_facts.CallMade) -> None:
        if fact.method == "fuxi.Probe":
            self._unanswered[fact.number] = fact.address, now_ns

    @on("kuafu.call_ended")
    def _on_call_ended(self, now_ns: int, fact: kuafu_facts.CallEnded) -> None:
        if not fact.error:
            self._unanswered.pop(fact.number, None)

    @on("fuxi.probes_timed_out")
    def _on_probes_timed_out(self, now_ns: int, fact: trace_facts.ProbesTimedOut) -> None:
        """Accept a timeout only if Kuafu confirms that the probes were sent that long ago, and got no answer."""
        self.evaluated += 1
        probes = [self._unanswered.get(number, ("", now_ns)) for number in parse_vector(fact.probes)]
        if any(address != fact.address for address, _ in probes):
            self.violate(now_ns, f"{fact.app} lost the process at {fact.address}, which had answered a probe")
        silent_ns = max((now_ns - sent_ns for _, sent_ns in probes), default=0)
        if silent_ns < fact.timeout_ns:
            self.violate(now_ns, f"{fact.app} lost the process at {fact.address} after {silent_ns / 1e9:g} s of silence")
        for name in self._started_ns:
            machine, app, unit, _ = name
            if (machine, app) == (fact.machine, fact.app) and (unit == 0) == fact.is_master:
                self._unresponsive[name] = None

    # The locks of services

    @on("fuxi.lock_watched")
    def _on_lock_watched(self, now_ns: int, fact: trace_facts.LockWatched) -> None:
        if request := self._lock_requests.get(_name_session(fact.app, fact.attempt)):
            request.due_ns = min(request.due_ns, now_ns + fact.grace_ns)

    @on("nuwa.session_opened")
    def _on_session_opened(self, now_ns: int, fact: nuwa_facts.SessionOpened) -> None:
        if request := self._lock_requests.get(fact.owner):
            request.session = fact.session

    @on("nuwa.operation")
    def _on_nuwa_operation(self, now_ns: int, fact: nuwa_facts.Operation) -> None:
        request = self._lock_requests.get(fact.owner)
        if request and fact.op == "create" and not fact.error and now_ns < request.due_ns:
            request.is_made_in_time |= fact.path.startswith(f"/fuxi/services/{request.app}/master/candidate-")

    @on("nuwa.session_expired", "nuwa.session_lost")
    def _on_session_ended(self, now_ns: int, fact: nuwa_facts.SessionExpired | nuwa_facts.SessionLost) -> None:
        for request in self._lock_requests.values():
            request.is_session_over |= request.session == fact.session

    # Work

    @on("fuxi.work_started")
    def _on_work_started(self, now_ns: int, fact: trace_facts.WorkStarted) -> None:
        self._busy[name_of(fact)] = fact.piece

    @on("fuxi.work_done")
    def _on_work_done(self, now_ns: int, fact: trace_facts.WorkDone) -> None:
        self._busy.pop(name_of(fact), None)
        if fact.ok:
            name = name_of(fact)
            first = self._done.setdefault((fact.app, fact.piece.rpartition("/")[0]), name)
            if first != name:
                self._raced[first] = self._raced[name] = None

    # Processes

    @on("fuxi.process_started")
    def _on_process_started(self, now_ns: int, fact: facts.ProcessStarted) -> None:
        # A process may still start after its machine was declared dead, if it was allowed before.
        self._started_ns[name_of(fact)] = now_ns if fact.machine in self._known else -1
        if fact.unit == 0:
            self._alive.setdefault(fact.app, {})[name_of(fact)] = None
            self._lock_requests[_name_session(fact.app, fact.worker)] = _LockRequest(fact.app)

    @on("fuxi.master_requested")
    def _on_master_requested(self, now_ns: int, fact: trace_facts.MasterRequested) -> None:
        """Flag an application master as duplicated if the FuxiMaster starts another while knowing it is alive."""
        for name in self._alive.get(fact.app, ()):
            self.evaluated += 1
            if self._lock_requests[_name_session(fact.app, name[3])].has_failed(now_ns):
                continue
            if self._known.get(name[0]) == fact.epoch and name[3] < fact.attempt and name[0] not in self._drained:
                self._doubled[name] = f"attempt {fact.attempt} was ordered on {fact.machine}"

    @on("fuxi.process_ended")
    def _on_process_ended(self, now_ns: int, fact: facts.ProcessEnded) -> None:
        name = name_of(fact)
        piece = self._busy.pop(name, "")
        doubled = self._doubled.pop(name, "")
        started_ns = self._started_ns.pop(name, now_ns)
        if fact.unit == 0:
            self._alive.get(fact.app, {}).pop(name, None)
        if fact.app in self._over:
            return
        self.evaluated += 1
        harm, is_given_up = "", self._given_up.get(fact.machine, -1) >= started_ns
        if fact.reason == "ended":
            harm = "was ended while its application still runs"
        elif fact.reason == "replaced" and doubled:
            harm = f"was healthy and known, and {doubled}"
        elif fact.reason == "unresponsive" and name not in self._unresponsive:
            harm = "was killed as unresponsive, and had left no probes unanswered"
        elif fact.reason == "revoked" and (is_given_up or not self._taken(fact)):
            harm = "was killed as revoked, and its resources had not been revoked"
        elif fact.reason == "stopped" and piece and not (self._may_stop(fact, piece) or self._is_gang_broken(fact)):
            harm = f"was stopped at instance {piece}, which no other worker has run or runs"
        if harm and not self.excuse("machine-given-up", is_given_up):
            self.violate(now_ns, f"{fact.app}/{fact.unit}#{fact.worker} on {fact.machine} {harm}")

    def _taken(self, fact: facts.ProcessEnded) -> bool:
        key = (fact.app, fact.unit, fact.machine)
        left = self._taken_back.get(key, 0)
        self._taken_back[key] = left - 1
        return left > 0

    def _may_stop(self, fact: facts.ProcessEnded, piece: str) -> bool:
        instance = piece.rpartition("/")[0]
        if (fact.app, instance) in self._done or name_of(fact) in self._raced or (fact.app, fact.unit) in self._streams:
            return True
        if self._taken_back.get((fact.app, fact.unit, fact.machine)) or fact.machine in self._drained:
            return True
        if (fact.app, fact.machine, piece) in self._surrendered or name_of(fact) in self._unresponsive:
            return True
        # A service stops a worker that must leave as soon as it has no partitions, even its only one.
        if instance == "serve" and (fact.machine in self._disabled or (fact.app, fact.machine) in self._asked):
            return True
        return any(name[1] == fact.app and other.rpartition("/")[0] == instance for name, other in self._busy.items())

    def _is_gang_broken(self, fact: facts.ProcessEnded) -> bool:
        """Whether the process belongs to a gang of which another member has failed, or is lost or revoked."""
        launches = self._gangs.get((fact.app, fact.unit), {})
        launched_ns = max((at_ns for at_ns, members in launches.items() if name_of(fact) in members), default=None)
        return launched_ns is not None and (
            self._set_back_ns.get(fact.app, -1) >= launched_ns
            or any(
                self._given_up.get(name[0], -1) >= self._started_ns.get(name, -1)
                or name in self._unresponsive
                or (name not in self._busy and (fact.app, instance) not in self._done)
                or self._taken_back.get((fact.app, fact.unit, name[0]))
                for name, instance in launches[launched_ns].items()
                if name != name_of(fact)
            )
        )

    @on("hardware.machine_crashed")
    def _on_machine_crashed(self, now_ns: int, fact: hardware_facts.MachineCrashed) -> None:
        for name in [process for process in self._started_ns if process[0] == fact.machine]:
            del self._started_ns[name]
            self._busy.pop(name, None)
            self._doubled.pop(name, None)
            self._alive.get(name[1], {}).pop(name, None)

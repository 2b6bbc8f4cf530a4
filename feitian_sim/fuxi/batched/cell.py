"""The FuxiMaster of the batched model: accepts jobs, starts their masters, and passes the scheduler's moves to them.

Starting and ending processes take their configured times. Messages, decisions and writes to Nuwa take none.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Any

from feitian_sim.fuxi.batched.detailed_job import DetailedJob
from feitian_sim.fuxi.batched.instance_data import JobStorage
from feitian_sim.fuxi.batched.limits import Omissions, check_plan, moves_data
from feitian_sim.fuxi.batched.machines import Machines
from feitian_sim.fuxi.batched.sessions import NuwaSessions
from feitian_sim.fuxi.batched.uniform_job import Places, UniformJob, is_uniform
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.facts import (
    AppEnded,
    AppMasterEnded,
    AppStarted,
    AppSubmitted,
    MasterPlaced,
    MasterReady,
    QueueSampled,
    UnitsRevoked,
)
from feitian_sim.fuxi.job.facts import JobLaunched
from feitian_sim.fuxi.job.inputs import NoSuchInput
from feitian_sim.fuxi.job.plan import JobPlan, TaskPlan
from feitian_sim.fuxi.messages import Ack, Kind, Status, Submitted, UnitDemand
from feitian_sim.fuxi.observer.usage import Level, UsageMeter
from feitian_sim.fuxi.ports import MASTER_ROLE, WORKER_ROLE
from feitian_sim.fuxi.progress import JobProgress
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.scheduler.allocations import MASTER
from feitian_sim.fuxi.scheduler.matching import Matcher
from feitian_sim.fuxi.scheduler.preemption import Preemption
from feitian_sim.fuxi.scheduler.scheduler import AccessDenied, Move, Place, Scheduler
from feitian_sim.fuxi.shortage import list_shortages
from feitian_sim.fuxi.tubo.launcher import draw_process_ns
from feitian_sim.fuxi.wiring import create_policies
from feitian_sim.hardware import Daemon, Machine
from feitian_sim.hardware.time_integral import TimeIntegral
from feitian_sim.kernel import Distribution, Simulation, noop
from feitian_sim.kernel.distributions import Constant
from feitian_sim.runtime.cell_context import CellContext
from feitian_sim.runtime.health import Condition

#: The priority of events that come after all others of their instant.
_LAST = 2


@dataclass(slots=True, eq=False)
class _Job:
    """A job that has not ended."""

    plan: JobPlan
    submitted_ns: int
    #: Since when it waits for a master; how many it has had; the machine of the present one, if it has a place.
    since_ns: int
    attempt: int = 0
    machine: int | None = None
    is_master_up: bool = False
    runner: UniformJob | DetailedJob | None = None
    on_end: Callable[[Status], object] = noop


class _Delay:
    """The time that a process takes to start or to end, drawn as in the explicit model."""

    def __init__(self, sim: Simulation, distribution: Distribution, stream: str) -> None:
        self.fixed_ns = int(distribution.value) if isinstance(distribution, Constant) else None
        self._draw = partial(draw_process_ns, sim, distribution, stream)

    def draw(self, app: str, process: int) -> int:
        return self._draw(app, process) if self.fixed_ns is None else self.fixed_ns


class BatchedFuxi:
    """A Fuxi cell in the batched model. It is its own client: see :mod:`feitian_sim.fuxi.loads.job_client`."""

    def __init__(self, context: CellContext, config: FuxiConfig) -> None:
        self.config = config = config.adapt_to_cluster(context.datacenter.config)
        self.sim = sim = context.sim
        # Batches only save messages.
        self.job_config = config.jobs.model_copy(update={"batch": 0})
        self._hardware = hardware = context.datacenter.machines
        self.names = [machine.name for machine in hardware]
        self.racks = [machine.rack for machine in hardware]
        self._scheduler = Scheduler(
            [Place(machine.name, machine.rack_name) for machine in hardware],
            config.resources.dimensions,
            config.schedule,
            stream=sim.stream("fuxi.scheduler"),
            # Reports cost no simulated time here, so they are skipped only if nothing can read them.
            has_reports=Matcher.is_overridden() or Preemption.is_overridden(),
            **create_policies(context),
        )
        self.needs_progress = self._scheduler.needs_progress
        self._capacities = [self.compute_capacity(machine) for machine in hardware]
        self._master_vector = config.master_unit
        tubo = config.tubo
        self._master_start = _Delay(sim, config.application_master.start, "fuxi.master_start")
        self._starts = [_Delay(sim, time, "fuxi.worker_start") for time in (tubo.process_start, tubo.thread_start)]
        self._has_fixed_starts = all(start.fixed_ns is not None for start in self._starts)
        self._kill = _Delay(sim, tubo.kill, "fuxi.kill")
        self._energy = context.datacenter.energy
        # By the number of a computation: the CPU account that Shennong reads, and its millicores.
        self._metered: dict[int, tuple[TimeIntegral, int]] = {}
        self.end_work = self._energy.end if hardware[0].account is None else self._end_metered
        pangu = context.find_named("pangu")
        #: None without Pangu: data then moves in no time.
        self.storage = None if pangu is None else JobStorage(context.datacenter, pangu, config.jobs.shuffle)
        self._jobs: dict[str, _Job] = {}
        self._detailed: dict[str, DetailedJob] = {}
        self._launched: dict[str, None] = {}
        sim.facts.subscribe(JobLaunched, lambda _, fact: self._launched.setdefault(fact.job))
        #: The instances of uniform jobs, which keep these counts.
        self.instances_waiting = self.instances_running = 0
        self._waited_ns: int | None = None
        self._is_adjusting = self._is_reclaiming = False
        self._total = [sum(column) for column in zip(*self._capacities, strict=True)]
        # Resources whose processes have been stopped, and have not exited.
        self._ending = [0] * len(self._total)
        # The resources of the processes on machines that are cut off and were declared lost.
        self._orphans: dict[int, Vector] = {}
        # What the processes of such machines, and of crashed ones, use beyond what the scheduler counts; and the sum.
        self._corrections: dict[int, Sequence[int]] = {}
        self._correction = [0] * len(self._total)
        self._groups = tuple(self._scheduler.groups.values())
        self._usage = UsageMeter(sim, config.resources.dimensions.names)
        self._measured_ns = 0
        self._sampled = {machine.index: machine.on_occupied for machine in hardware if machine.on_occupied is not None}
        leader = context.machines(MASTER_ROLE)[0]
        self._omissions = Omissions(sim, config, leader)
        self._sessions = NuwaSessions(context, config)
        self.machines = Machines(context, config.heartbeat, self)
        for machine in hardware:
            moves = self._scheduler.add_machine(machine.index, self._capacities[machine.index])
            assert not moves, "no job has been submitted yet"
            machine.free_memory.reserved_bytes = config.resources.reserved_memory
            machine.occupied.append(partial(self._measure_occupancy, machine.index))
        if leader.account is not None:
            master = Daemon(leader, f"{MASTER_ROLE}@{leader.name}", MASTER_ROLE, noop)
            master.export("fuxi.instances_waiting_count", self._count_wanted)
            master.start()
        sim.emit(MasterReady(leader.name, 1, 0, len(hardware)))
        context.applications[WORKER_ROLE] = self._list_worker_machines
        sim.probes.append(self._sample)
        sim.final_probes += (self._emit_open, self._omissions.emit)

    # For loads

    def client(self, machine: Machine, user: str) -> BatchedFuxi:
        """The client of any user."""
        return self

    def compute_capacity(self, machine: Machine) -> Vector:
        """The resources that a machine offers."""
        return self.config.resources.compute_capacity(machine.config)

    def get_known_apps(self) -> Mapping[str, object]:
        """The jobs that have not ended."""
        return self._jobs

    def submit(
        self,
        app: str,
        kind: Kind,
        description: Any,
        done: Callable[[Any], object],
        *,
        group: str = "",
        size_bytes: int = 0,
    ) -> None:
        """Accept a job's plan. Raises ScenarioError if it needs what this model leaves out."""
        plan: JobPlan = description
        scheduler = self._scheduler
        now_ns = self.sim.now
        check_plan(plan, has_storage=self.storage is not None)
        if self.storage is None and moves_data(plan):
            self._omissions.jobs_with_data += 1
        try:
            if app in self._jobs:
                raise AccessDenied(f"{app}: a job of this name runs already")
            scheduler.add_app(app, plan.user, scheduler.choose_group(plan.user, group), now_ns)
        except AccessDenied as error:
            done(str(error))
            return
        job = self._jobs[app] = _Job(plan, now_ns, now_ns)
        self.sim.emit(AppSubmitted(app, kind, plan.user))
        if self.needs_progress:
            scheduler.report(app, plan.build_progress())
        done(Submitted(app))
        if plan.is_rigid:
            self._start_master(job, None)
        else:
            self._want_master(job)

    def stop(self, app: str, done: Callable[[Any], object]) -> None:
        """Stop a job."""
        self.end(app, False, "stopped")
        done(Ack(1))

    def end_of(self, app: str, done: Callable[[Any], object]) -> None:
        """Call ``done`` with the status of a job when it ends."""
        self._jobs[app].on_end = done

    # For jobs

    def request(self, app: str, demands: Sequence[UnitDemand]) -> None:
        """Change a job's requests by these deltas."""
        self._measure()
        self._omissions.requests += 1
        self._apply(self._scheduler.change_requests(app, demands, self.sim.now))

    def report(self, app: str, progress: JobProgress) -> None:
        """Pass a job's remaining work to the fairness policy."""
        self._scheduler.report(app, progress)

    def release(self, app: str, unit: int, vector: Vector, places: Places, *, has_process: bool = True) -> None:
        """Stop processes, or return grants that have none, and free their resources."""
        self._measure()
        count = sum([some for _, some in places])
        for dimension, amount in enumerate(vector):
            self._ending[dimension] += amount * count
        kill_ns = self._kill.draw(app, unit) if has_process else 0
        incarnations = self.machines.incarnations
        before = [incarnations[machine] for machine, _ in places]
        self.sim.call_later(kill_ns, self._on_processes_exited, app, unit, vector, places, before, count)

    def draw_start_ns(self, app: str, task: TaskPlan, worker: int) -> int:
        """Return the time that a worker takes to start on a healthy machine."""
        return self._starts[task.threads].draw(app, worker)

    def start_work(self, app: str, machine: int, millicores: int) -> int:
        """Keep cores busy until ``end_work`` is called with the returned number."""
        power = self._hardware[machine].cpu.power
        assert power is not None, "the power of servers is measured"
        work = self._energy.start(app, power, millicores)
        if (account := self._hardware[machine].account) is not None:
            cpu = account.process(WORKER_ROLE).cpu
            cpu.change(millicores)
            self._metered[work] = cpu, millicores
        return work

    def _end_metered(self, number: int) -> None:
        self._energy.end(number)
        cpu, millicores = self._metered.pop(number)
        cpu.change(-millicores)

    def end(self, app: str, ok: bool, reason: str) -> None:
        """End a job, and stop its processes."""
        self._measure()
        job = self._jobs.pop(app)
        self._detailed.pop(app, None)
        self._omissions.requests += 2
        self.sim.emit(AppEnded(app, ok, reason, self.sim.now - job.submitted_ns))
        self._launched.pop(app, None)
        if job.runner is not None:
            job.runner.stop()
        if self.storage is not None:
            self.storage.end(app)
        if job.machine is not None:
            self.release(app, MASTER, self._master_vector, [(job.machine, 1)])
        self._apply(self._scheduler.remove_app(app))
        job.on_end(Status(app, "finished" if ok else "failed", reason))

    # Masters

    def _want_master(self, job: _Job) -> None:
        self._measure()
        job.since_ns = self.sim.now
        job.machine = None
        job.is_master_up = False
        demand = UnitDemand(MASTER, 1, *self.config.describe_master(job.plan))
        self._apply(self._scheduler.register(job.plan.name, (demand,), self.sim.now))

    def _start_master(self, job: _Job, machine: int | None) -> None:
        job.attempt += 1
        job.machine = machine
        self.sim.emit(MasterPlaced(job.plan.name))
        start_ns = self._master_start.draw(job.plan.name, 0)
        if machine is None:
            self.sim.call_later(start_ns, self._on_master_up, job)
        else:
            report = (machine, self.machines.incarnations[machine], self._on_master_up, job)
            self._hardware[machine].cpu.delay(start_ns, None, self.machines.report, *report)

    def _on_master_up(self, job: _Job) -> None:
        name = job.plan.name
        if name not in self._jobs:
            return
        place = "" if job.machine is None else self.names[job.machine]
        self.sim.emit(AppStarted(name, place, job.attempt, self.sim.now - job.since_ns))
        if job.machine is not None and (delay_ns := self._sessions.open(self._hardware[job.machine])):
            incarnation = self.machines.incarnations[job.machine]
            self.sim.call_later(delay_ns, self.machines.report, job.machine, incarnation, self._run_job, job)
        else:
            self._run_job(job)

    def _run_job(self, job: _Job) -> None:
        name = job.plan.name
        if self._jobs.get(name) is not job:
            return
        job.is_master_up = True
        if job.runner is not None:
            self._expand(job).resume()
            return
        if self._has_fixed_starts and not self.job_config.track_instances and is_uniform(job.plan):
            job.runner = UniformJob(self, job.plan)
        else:
            try:
                job.runner = self._detailed[name] = DetailedJob(self, job.plan)
            except NoSuchInput as error:
                self.end(name, False, str(error))
                return
        job.runner.start()

    def _on_master_lost(self, job: _Job) -> None:
        assert job.machine is not None, "only a master with a place can be lost"
        self.sim.emit(AppMasterEnded(job.plan.name, self.names[job.machine], job.attempt, "machine-lost"))
        job.machine = None
        if job.attempt >= self.config.application_master.attempts:
            self.end(job.plan.name, False, f"its master ended {job.attempt} times, the last time: machine-lost")
            return
        if job.runner is not None:
            self._expand(job).cancel_requests()
        self._want_master(job)

    def _expand(self, job: _Job) -> DetailedJob:
        """Return the job's JobMaster, which takes over from its waves at the first call."""
        runner = job.runner
        assert runner is not None, "the job has started"
        if isinstance(runner, DetailedJob):
            return runner
        job.runner = detailed = self._detailed[job.plan.name] = DetailedJob(self, job.plan)
        detailed.take_over(runner)
        return detailed

    # The scheduler

    def _apply(self, moves: Iterable[Move], changed: Iterable[_Job] = ()) -> None:
        """Pass all moves to their jobs, and only then let these and the ``changed`` jobs react."""
        jobs = dict.fromkeys(changed)
        irregular = self.machines.irregular
        for move in moves:
            if move.machine in irregular:
                self._correct_usage(move.machine)
            job = self._jobs[move.app] if move.app in self._jobs and move.reason != "machine-gone" else None
            if job is None:
                continue
            if move.unit == MASTER:
                self._start_master(job, move.machine)
            elif job.runner is None:
                raise AssertionError(f"{move.app} has workers before it has a master")
            elif move.reason == "granted":
                runner = self._expand(job) if move.machine in irregular else job.runner
                runner.on_units_granted(move.unit - 1, move.machine, move.count)
            elif move.reason == "fairness":
                job.runner.on_reclaim_requested(move.unit - 1, move.machine, -move.count)
            else:
                self.sim.emit(UnitsRevoked(move.app, -move.count, move.reason))
                self._expand(job).core.on_units_revoked(move.unit - 1, move.machine, -move.count, self.sim.now)
            jobs[job] = None
            if self.storage is not None:
                self._hardware[move.machine].free_memory.reclaim()
            if move.machine in self._sampled:
                self._sampled[move.machine]()
        for job in jobs:
            if job.runner is not None and job.plan.name in self._jobs:
                job.runner.flush()
        self._arm()

    def _on_processes_exited(
        self, app: str, unit: int, vector: Vector, places: Places, incarnations: list[int], count: int
    ) -> None:
        self._measure()
        for dimension, amount in enumerate(vector):
            self._ending[dimension] -= amount * count
        machines = self.machines
        reported = []
        for place, incarnation in zip(places, incarnations, strict=True):
            if place[0] in machines.irregular or incarnation != machines.incarnations[place[0]]:
                machines.report(place[0], incarnation, self._free, app, unit, [place])
            else:
                reported.append(place)
        self._free(app, unit, reported)

    def _free(self, app: str, unit: int, places: Places) -> None:
        self._measure()
        self._omissions.offers += len(places)
        self._apply(self._scheduler.release_together(app, unit, places, self.sim.now))
        for machine, _ in places if self._sampled else ():
            self._sampled.get(machine, noop)()

    def _arm(self) -> None:
        """Schedule the scheduler's timers. The periodic ones run only while requests wait."""
        scheduler = self._scheduler
        sim = self.sim
        due_ns = scheduler.next_wait_ns
        if due_ns is not None and (self._waited_ns is None or max(due_ns, sim.now) < self._waited_ns):
            self._waited_ns = max(due_ns, sim.now)
            sim.call_with_priority(_LAST, self._waited_ns - sim.now, self._on_wait_expired, self._waited_ns)
        if scheduler.has_waiting:
            schedule = self.config.schedule
            if not self._is_adjusting and scheduler.may_preempt:
                self._is_adjusting = True
                sim.call_later(schedule.adjust_every - sim.now % schedule.adjust_every, self._adjust)
            if not self._is_reclaiming and scheduler.may_reclaim:
                self._is_reclaiming = True
                sim.call_later(schedule.reclaim_every - sim.now % schedule.reclaim_every, self._reclaim)
        self._usage.check_quotas(scheduler)

    def _on_wait_expired(self, due_ns: int) -> None:
        if due_ns == self._waited_ns:
            self._waited_ns = None
            self._measure()
            self._apply(self._scheduler.on_wait_expired(due_ns))

    def _adjust(self) -> None:
        self._is_adjusting = False
        self._measure()
        self._apply(self._scheduler.wake(self.sim.now))

    def _reclaim(self) -> None:
        self._is_reclaiming = False
        self._measure()
        self._apply(self._scheduler.reclaim(self.sim.now))

    # Machines

    def _list_jobs(self, machine: int) -> list[_Job]:
        apps = dict.fromkeys(app for app, *_ in self._scheduler.list_allocations(machine))
        return [self._jobs[app] for app in apps if app in self._jobs]

    def on_machine_disturbed(self, machine: int) -> None:
        """See :class:`MachineEvents`."""
        self._measure()
        is_silent = self.machines.is_silent(machine)
        if not self._hardware[machine].up or not is_silent:
            self._orphans.pop(machine, None)
        if is_silent:
            self._omissions.record_silence(machine)
            if self.storage is not None:
                self.storage.suspect(machine)
        self._correct_usage(machine)
        started = [job for job in self._list_jobs(machine) if job.runner is not None]
        for job in started:
            runner = self._expand(job)
            runner.on_machine_disturbed(machine)
            if job.machine == machine and job.is_master_up and is_silent:
                runner.suspend()
            elif job.machine == machine and job.is_master_up and runner.core.is_held:
                runner.core.finish_recovery(self.sim.now)
        self._apply((), started)
        self._sampled.get(machine, noop)()

    def on_machine_lost(self, machine: int) -> None:
        """See :class:`MachineEvents`."""
        self._measure()
        there = self._list_jobs(machine)
        if machine not in self.machines.crashed:
            self._orphans[machine] = self._scheduler.sum_used_on(machine)
        with_output = [self._jobs[app] for app, runner in self._detailed.items() if runner.has_local_output]
        concerned = [job for job in dict.fromkeys([*there, *with_output]) if job.runner is not None]
        for job in concerned:
            self._expand(job).on_machine_lost(machine)
        self._apply(self._scheduler.remove_machine(machine), concerned)
        self._correct_usage(machine)
        for job in there:
            if job.machine == machine and job.plan.name in self._jobs:
                self._on_master_lost(job)
        self._sampled.get(machine, noop)()

    def on_machine_joined(self, machine: int) -> None:
        """See :class:`MachineEvents`."""
        self._measure()
        self._apply(self._scheduler.add_machine(machine, self._capacities[machine]))

    # Observations

    def _measure(self) -> None:
        """Add the time since the last change to the usage; call it before the usage changes."""
        if self.sim.now != self._measured_ns:
            self._measured_ns = self.sim.now
            self._usage.integrate(self._list_levels())

    def _correct_usage(self, machine: int) -> None:
        """Update the correction after a change of an irregular machine or of its grants."""
        amounts: Sequence[int] = self._orphans.get(machine, ())
        if machine in self.machines.crashed:
            amounts = [-amount for amount in self._scheduler.sum_used_on(machine)]
        for place, amount in enumerate(self._corrections.get(machine, ())):
            self._correction[place] -= amount
        for place, amount in enumerate(amounts):
            self._correction[place] += amount
        self._corrections[machine] = amounts

    def _list_levels(self) -> list[Level]:
        levels = []
        for place in self._usage.places:
            planned = waiting = 0
            for group in self._groups:
                planned += group.used[place]
                waiting += group.wanted[place]
            obtained = planned - self._ending[place]
            used = max(0, obtained + self._correction[place])
            levels.append((self._total[place], planned + waiting, planned, obtained, used))
        return levels

    def _count_wanted(self) -> int:
        return sum([wanted for _, _, wanted, _ in self._scheduler.list_waiting()])

    def _measure_occupancy(self, machine: int) -> tuple[int, int, int]:
        used = self._scheduler.sum_used_on(machine)
        gpu = self.config.resources.dimensions.gpu
        return (0, 0, 0) if machine in self.machines.crashed else (used[0], used[1], used[gpu] if gpu >= 0 else 0)

    def _sample(self) -> None:
        self._measure()
        self._usage.sample(self._list_levels(), self._scheduler)
        tasks = [task for runner in self._detailed.values() for task in runner.core.tasks]
        waiting = self.instances_waiting + sum([task.table.waiting for task in tasks])
        running = self.instances_running + sum([task.table.running + len(task.backups) for task in tasks])
        self.sim.emit(QueueSampled(len(self._jobs) - len(self._launched), len(self._launched), waiting, running))

    def _emit_open(self) -> None:
        for job in self._jobs.values():
            if job.runner is not None:
                job.runner.emit_open()
        for wanted in list_shortages(self._scheduler):
            self.sim.emit(wanted)

    def _list_worker_machines(self) -> dict[str, list[str]]:
        held = {app: self._scheduler.count_grants(app) for app in self._jobs}
        places = {app: [self.names[machine] for unit, machine in units if unit != MASTER] for app, units in held.items()}
        return {app: names for app, names in places.items() if names}

    def inspect_health(self) -> Iterable[Condition]:
        """There is nothing to inspect beside the Tubos' processes."""
        return ()

"""Invariants of Fuxi's jobs: task order, exactly-once commits, restarts, completion (FX4-6, 10j, 11)."""

from collections import Counter
from typing import TYPE_CHECKING, ClassVar

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.liveness import Recoverable

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts, trace_facts
    from feitian_sim.fuxi.job import facts as job_facts
    from feitian_sim.fuxi.loads import facts as loads_facts

_REMEDY = "add a load of kind fuxi-jobs whose jobs end within the run"

#: Loads that run jobs.
JOBS = ("fuxi-jobs", "fuxi-trace")
#: Reasons for the end of an attempt that are not the instance's fault.
_NO_FAILURES = ("taken back", "revoked", "raced", "machine lost", "input-lost", "gang stopped")
#: Number of a task, number of an instance.
Instance = tuple[int, int]


class ObservedJob:
    """The state of one job, reconstructed from its facts."""

    def __init__(self) -> None:
        #: The number of its latest JobMaster.
        self.incarnation = 0
        self.numbers: dict[str, int] = {}
        self.instances: dict[int, int] = {}
        #: By task: tasks that must be complete before it may start.
        self.after: dict[int, tuple[int, ...]] = {}
        #: By task: its committed instances.
        self.committed: dict[int, dict[int, None]] = {}
        #: Committed instances that a new JobMaster has not restored yet.
        self.missing: dict[Instance, None] = {}

    def is_committed(self, task: int, instance: int) -> bool:
        """Whether an instance is committed."""
        return instance in self.committed.get(task, ())

    def find_uncommitted_dependency(self, task: int) -> int | None:
        """Return a task that ``task`` depends on and that is not fully committed yet, or None."""
        for before in self.after.get(task, ()):
            if len(self.committed.get(before, ())) < self.instances[before]:
                return before
        return None


class CommittedOnce(Invariant):
    """FX5: exactly one result is committed for a task instance, across all its backups and retries."""

    id = "FX5"
    name = "fuxi.instances-commit-once"
    needs = JOBS
    is_built_on = True
    claim = "an instance is committed once, by the current JobMaster, and a job that succeeds has committed all instances"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        self.jobs: dict[str, ObservedJob] = {}

    @on("fuxi.task_planned")
    def _on_task_planned(self, now_ns: int, fact: job_facts.TaskPlanned) -> None:
        job = self.jobs.setdefault(fact.app, ObservedJob())
        if fact.incarnation > job.incarnation:
            job.incarnation = fact.incarnation
            job.missing = {(task, instance): None for task, done in job.committed.items() for instance in done}
        job.numbers[fact.task] = fact.number
        job.instances[fact.number] = fact.instances
        job.after[fact.number] = tuple(map(int, fact.after.split(","))) if fact.after else ()

    @on("fuxi.instance_restored")
    def _on_instance_restored(self, now_ns: int, fact: job_facts.InstanceRestored) -> None:
        job = self.jobs[fact.app]
        if fact.incarnation == job.incarnation:
            job.missing.pop((fact.task, fact.instance), None)
            job.committed.setdefault(fact.task, {})[fact.instance] = None

    @on("fuxi.instance_committed")
    def _on_instance_committed(self, now_ns: int, fact: job_facts.InstanceCommitted) -> None:
        self.evaluated += 1
        job = self.jobs[fact.app]
        task = job.numbers[fact.task]
        was = job.is_committed(task, fact.instance)
        text = f"instance {fact.instance} of {fact.app}/{fact.task} was committed as attempt {fact.attempt}"
        if fact.incarnation < job.incarnation:
            # The successor has restored what was durable before; the fact of the commit may come late.
            if not was:
                self.violate(
                    now_ns,
                    f"{text} by attempt {fact.incarnation} of its master, after attempt {job.incarnation} took over",
                )
            return
        if was:
            self.violate(now_ns, f"{text}, and it had been committed before")
        job.committed.setdefault(task, {})[fact.instance] = None

    @on("fuxi.output_lost")
    def _on_output_lost(self, now_ns: int, fact: job_facts.OutputLost) -> None:
        job = self.jobs[fact.app]
        if fact.incarnation == job.incarnation:
            task = job.numbers[fact.task]
            job.committed.get(task, {}).pop(fact.instance, None)
            job.missing.pop((task, fact.instance), None)

    @on("fuxi.job_ended")
    def _on_job_ended(self, now_ns: int, fact: job_facts.JobEnded) -> None:
        self.evaluated += 1
        job = self.jobs.get(fact.job)
        if not fact.ok or job is None or fact.attempt < job.incarnation:
            return
        for task, count in job.instances.items():
            done = len(job.committed.get(task, ()))
            if done != count:
                self.violate(now_ns, f"{fact.job} succeeded with {done} of {count} instances of task {task} committed")


class InputsFirst(Invariant):
    """FX4: no task instance is assigned to a worker before all tasks that it depends on are committed."""

    id = "FX4"
    name = "fuxi.dependency-order"
    needs = JOBS
    claim = "no instance is given to a worker before all tasks that its own task depends on are committed"
    remedy = "add jobs with two tasks, of which one depends on the other"

    def __init__(self, seen: CommittedOnce) -> None:
        super().__init__()
        self._seen = seen

    @on("fuxi.instance_dispatched")
    def _on_instance_dispatched(self, now_ns: int, fact: job_facts.InstanceDispatched) -> None:
        job = self._seen.jobs[fact.app]
        if fact.incarnation < job.incarnation or not job.after[fact.task]:
            return
        self.evaluated += 1
        before = job.find_uncommitted_dependency(fact.task)
        if before is not None:
            text = f"instance {fact.instance} of {fact.app}, task {fact.task}, was given to a worker on {fact.machine}"
            self.violate(now_ns, f"{text} before task {before} was committed")


class CommitsAreDurable(Invariant):
    """FX6: committed work survives the death of any master."""

    id = "FX6"
    name = "fuxi.no-needless-reruns"
    needs = JOBS
    claim = "a committed instance runs again only if its output is lost, and no later JobMaster forgets it"
    remedy = _REMEDY

    def __init__(self, seen: CommittedOnce) -> None:
        super().__init__()
        self._seen = seen
        self._given: dict[tuple[str, int, int, int], tuple[str, int]] = {}
        self._launched: dict[tuple[str, str], None] = {}
        # Jobs whose snapshot is deleted. A FuxiMaster that is cut off may still start a master for them.
        self._ended: dict[str, None] = {}

    @on("fuxi.instance_dispatched")
    def _on_instance_dispatched(self, now_ns: int, fact: job_facts.InstanceDispatched) -> None:
        self.evaluated += 1
        job = self._seen.jobs[fact.app]
        text = f"instance {fact.instance} of {fact.app}, task {fact.task}, attempt {fact.attempt}"
        if fact.incarnation == job.incarnation and job.is_committed(fact.task, fact.instance):
            self.violate(now_ns, f"{text}, is committed, and was given to a worker on {fact.machine}")
        key = (fact.app, fact.task, fact.instance, fact.attempt)
        if key in self._given:
            self.violate(now_ns, f"{text}, was given to two workers: {self._given[key]} and on {fact.machine}")
        self._given[key] = (fact.machine, fact.worker)

    @on("fuxi.work_started")
    def _on_work_started(self, now_ns: int, fact: trace_facts.WorkStarted) -> None:
        self.evaluated += 1
        if (fact.app, fact.piece) in self._launched:
            self.violate(now_ns, f"{fact.piece} of {fact.app} was started twice, now on {fact.machine}")
        self._launched[fact.app, fact.piece] = None

    @on("fuxi.job_started")
    def _on_job_started(self, now_ns: int, fact: job_facts.JobStarted) -> None:
        job = self._seen.jobs.get(fact.job)
        if job is None or fact.attempt != job.incarnation or fact.attempt == 1 or fact.job in self._ended:
            return
        self.evaluated += 1
        for task, instance in job.missing:
            self.violate(
                now_ns, f"master {job.incarnation} of {fact.job} has forgotten instance {instance} of task {task}"
            )

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self._ended[fact.app] = None
        self._given = {key: worker for key, worker in self._given.items() if key[0] != fact.app}
        self._launched = {key: None for key in self._launched if key[0] != fact.app}


class BadMachinesAreAvoided(Invariant):
    """FX10j: a job assigns no work to a blacklisted machine. Each new JobMaster's blacklist starts empty."""

    id = "FX10j"
    name = "fuxi.blacklist-respected"
    needs = JOBS
    after_faults = ("process-launch-fail",)
    claim = "a job gives no instance to a machine on its blacklist"
    remedy = (
        "a job must blacklist a machine: give it more instances than the cluster runs at once, so that it starts "
        "workers while they fail, and make fuxi.tubo.launch_timeout shorter than the faults"
    )

    def __init__(self) -> None:
        super().__init__()
        # By job and JobMaster attempt: a partitioned JobMaster may still run beside its successor.
        self._avoids: dict[tuple[str, int], dict[str, None]] = {}

    @on("fuxi.machine_avoided")
    def _on_machine_avoided(self, now_ns: int, fact: job_facts.MachineAvoided) -> None:
        self._avoids.setdefault((fact.app, fact.incarnation), {})[fact.machine] = None

    @on("fuxi.machine_cleared")
    def _on_machine_cleared(self, now_ns: int, fact: job_facts.MachineCleared) -> None:
        self._avoids.get((fact.app, fact.incarnation), {}).pop(fact.machine, None)

    @on("fuxi.instance_dispatched")
    def _on_instance_dispatched(self, now_ns: int, fact: job_facts.InstanceDispatched) -> None:
        avoided = self._avoids.get((fact.app, fact.incarnation))
        if avoided:
            self.evaluated += 1
            if fact.machine in avoided:
                text = f"instance {fact.instance} of {fact.app}, task {fact.task}"
                self.violate(now_ns, f"{text}, was given to a worker on {fact.machine}, which is on the job's blacklist")


class OnlyFailuresCount(Invariant):
    """FX20: attempts that were preempted, beaten by a backup, or lost with their machine are not failures."""

    id = "FX20"
    name = "fuxi.only-failures-count"
    needs = JOBS
    claim = "an attempt that was preempted, overtaken or lost with its machine does not count as a failure of its job"
    remedy = _REMEDY

    def __init__(self) -> None:
        super().__init__()
        # By job: attempts that may have failed by themselves.
        self._failed: Counter[str] = Counter()

    @on("fuxi.instance_ended")
    def _on_instance_ended(self, now_ns: int, fact: job_facts.InstanceEnded) -> None:
        if not fact.ok and fact.reason not in _NO_FAILURES:
            self._failed[fact.job] += 1

    @on("fuxi.job_ended")
    def _on_job_ended(self, now_ns: int, fact: job_facts.JobEnded) -> None:
        self.evaluated += 1
        if fact.failed > self._failed[fact.job]:
            self.violate(now_ns, f"{fact.job} counts {fact.failed} failed attempts, and had {self._failed[fact.job]}")


class JobsEnd(Invariant):
    """FX11: every submitted job ends; checked from the counts that the submitting loads report.

    The bound is for a recovery, and not for a queue of jobs. That of a job which is admitted in the place of one that
    has ended starts then, and the jobs behind it may wait for as long.
    """

    id = "FX11"
    name = "fuxi.jobs-finish"
    needs = JOBS
    claim = "with a healthy core every submitted job ends, and none is lost"
    remedy = _REMEDY
    when: ClassVar[When] = "liveness"

    def __init__(self, config: CheckConfig, recoverable: Recoverable) -> None:
        super().__init__()
        assert config.liveness is not None
        self._recoverable = recoverable
        self._bound_ns = config.converge
        self._due_ns = config.liveness.after + config.converge
        self._last_end_ns = -1
        # By job that is admitted and has not ended: when it must have ended.
        self._deadlines_ns: dict[str, int] = {}
        self._unadmitted: set[str] = set()

    @on("fuxi.app_submitted")
    def _on_app_submitted(self, now_ns: int, fact: facts.AppSubmitted) -> None:
        if fact.app_kind == "job":
            self._unadmitted.add(fact.app)

    @on("fuxi.master_requested")
    def _on_master_requested(self, now_ns: int, fact: trace_facts.MasterRequested) -> None:
        if fact.app in self._unadmitted:
            self._unadmitted.remove(fact.app)
            self._deadlines_ns[fact.app] = now_ns + self._bound_ns if now_ns == self._last_end_ns else self._due_ns

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self._unadmitted.discard(fact.app)
        self._deadlines_ns.pop(fact.app, None)
        self._last_end_ns = now_ns

    @on("fuxi.load_account")
    def _on_load_account(self, now_ns: int, fact: loads_facts.LoadAccount) -> None:
        if now_ns < self._due_ns or self._recoverable.explain_rejection():
            return
        self.evaluated += 1
        is_queue_moving = now_ns < min(self._deadlines_ns.values(), default=0)
        may_run = len(self._deadlines_ns) + len(self._unadmitted) if is_queue_moving else 0
        for what, limit in (("submitting", 0), ("running", may_run), ("lost", 0)):
            count = getattr(fact, what)
            if count > limit:
                self.violate(now_ns, f"of {fact.started} jobs of load {fact.load} {count} are still {what}")

"""Facts about jobs, tasks and instances."""

from feitian_sim.kernel import Fact, fact

#: Instance attempts of one attempt of a JobMaster have numbers in a range of this size.
ATTEMPTS_PER_MASTER = 100
#: Purposes in ``hardware.transferred``: what instances read from Pangu, fetch from earlier tasks, and write to Pangu.
JOB_INPUT = "job-input"
JOB_SHUFFLE = "job-shuffle"
JOB_OUTPUT = "job-output"


@fact("fuxi.job_sent", canonical=False)
class JobSent(Fact):
    """A client submits a job. All times of the job count from the first such fact.

    ``load`` is empty if a service submits the job. ``template``: its name in the load; empty for a job of a trace.
    """

    load: str
    job: str
    template: str


@fact("fuxi.job_started")
class JobStarted(Fact):
    """A JobMaster is ready to run its job, from scratch or from its predecessor's state after a restart."""

    job: str
    attempt: int
    tasks: int
    instances: int
    #: Instances that are in the snapshot.
    committed: int
    #: Running instance attempts that this JobMaster has adopted.
    adopted: int


@fact("fuxi.job_launched", canonical=False)
class JobLaunched(Fact):
    """A JobMaster has assigned its first instance to a worker, which ends the job's wait in the queue."""

    job: str


@fact("fuxi.task_started")
class TaskStarted(Fact):
    """The instances of a task may start; ``after``: the tasks that it depends on, joined by commas."""

    job: str
    task: str
    instances: int
    after: str


@fact("fuxi.task_capped", canonical=False)
class TaskCapped(Fact):
    """A task has started of whose instances the share ``waiting_ratio`` must wait, because its workers are limited."""

    job: str
    task: str
    waiting_ratio: float


@fact("fuxi.task_ended")
class TaskEnded(Fact):
    """Every instance of a task is committed."""

    job: str
    task: str
    instances: int
    #: Started by this attempt of the JobMaster.
    attempts: int
    backups: int


@fact("fuxi.job_ended")
class JobEnded(Fact):
    """A JobMaster reports that its job has ended, with its own totals (``fuxi.job_interrupted`` has earlier ones).

    ``worker_start_ns`` is the mean time from a worker's start command until it is ready. ``instance_overhead_ns`` is the
    mean difference between a task instance's duration as seen by the JobMaster and by the worker. ``critical_ns`` is the
    critical path of the task graph, using each task's longest instance compute time.
    """

    job: str
    attempt: int
    ok: bool
    reason: str
    ran_ns: int
    critical_ns: int
    #: The computing time of all instances, added up.
    work_ns: int
    instances: int
    attempts: int
    failed: int
    backups: int
    workers: int
    worker_start_ns: int
    instance_overhead_ns: int
    #: What successful attempts read from files: on their machine, elsewhere in its rack, and in other racks.
    on_machine_bytes: int
    in_rack_bytes: int
    off_rack_bytes: int
    snapshots: int


@fact("fuxi.job_decisions", canonical=False)
class JobDecisions(Fact):
    """The number of task instances that a finished job's JobMaster scheduled, and the time it spent deciding.

    Decision time runs from when the JobMaster learns of free workers until all of them have instances, including the wait
    for a CPU core. Separate events may be handled in parallel on different CPU cores.
    """

    job: str
    attempt: int
    instances: int
    deciding_ns: int


@fact("fuxi.job_open", canonical=False)
class JobOpen(Fact):
    """The state of an unfinished job at the end of a run, as known to its last ready JobMaster.

    The columns are those of ``fuxi.job_ended`` and ``fuxi.job_decisions``, as far as they are known. ``starting`` counts
    the workers that were not ready yet, and ``starting_ns`` sums the times since they were requested.
    """

    job: str
    attempt: int
    instances: int
    attempts: int
    failed: int
    backups: int
    workers: int
    worker_start_ns: int
    starting: int
    starting_ns: int
    instance_overhead_ns: int
    on_machine_bytes: int
    in_rack_bytes: int
    off_rack_bytes: int
    scheduled: int
    deciding_ns: int
    #: Whether an instance waits for the end of its retry delay.
    is_backing_off: bool = False


@fact("fuxi.job_interrupted", canonical=False)
class JobInterrupted(Fact):
    """The totals of a JobMaster that did not end its job: a successor is ready, or the job was stopped.

    The columns are those of ``fuxi.job_open``.
    """

    job: str
    attempt: int
    attempts: int
    workers: int
    worker_start_ns: int
    instance_overhead_ns: int
    scheduled: int
    deciding_ns: int


@fact("fuxi.instance_abandoned", canonical=False)
class InstanceAbandoned(Fact):
    """An attempt whose end no JobMaster saw; emitted when the job or the run ends.

    The attempt was lost while its job had no JobMaster, or was stopped with its worker or its job. ``ended_ns`` is when
    the next JobMaster was ready, or the time of the stop. The other columns are those of ``fuxi.instance_ended``.
    """

    job: str
    task: str
    instance: int
    attempt: int
    machine: str
    started_ns: int
    ended_ns: int
    backup: bool
    reason: str
    failed: bool
    count: int = 1


@fact("fuxi.instance_open", canonical=False)
class InstanceOpen(Fact):
    """A task instance attempt that is still running when the simulation ends; ``count`` as in ``fuxi.instance_ended``."""

    job: str
    task: str
    instance: int
    attempt: int
    machine: str
    started_ns: int
    backup: bool
    count: int = 1


@fact("fuxi.instance_ended", canonical=False)
class InstanceEnded(Fact):
    """An attempt to run a task instance has ended.

    ``reason`` says why it did not succeed; ``raced`` means that a duplicate attempt, such as a backup, finished first.
    In the batched model, a row stands for ``count`` instances with consecutive numbers.
    """

    job: str
    task: str
    instance: int
    attempt: int
    machine: str
    started_ns: int
    ok: bool
    backup: bool
    reason: str
    count: int = 1
    #: Whether its program or its worker failed, as opposed to being stopped, or losing its machine or its input.
    failed: bool = False
    #: Whether the attempt has an earlier row, as when a worker sends its result again to a new JobMaster.
    is_repeat: bool = False
    #: What a successful attempt read from files: on its machine, elsewhere in its rack, and in other racks.
    on_machine_bytes: int = 0
    in_rack_bytes: int = 0
    off_rack_bytes: int = 0


@fact("fuxi.phases", canonical=False, detail=True)
class InstancePhases(Fact):
    """The times that a successful instance took to read, shuffle, compute and write."""

    job: str
    task: str
    instance: int
    read_ns: int
    shuffle_ns: int
    compute_ns: int
    write_ns: int


@fact("fuxi.task_phases", canonical=False)
class TaskPhases(Fact):
    """Where a task's time has gone since ``since_ns``; emitted when the task, its job, its master or the run ends.

    Each moment is shared equally among the task's busy workers, so the seven phases add up to the elapsed time. A task
    has a further row after a failover, and for each time that it recomputes lost outputs.
    """

    job: str
    task: str
    since_ns: int
    #: No worker was busy.
    wait_ns: int
    #: From a worker's start command until it is ready, with the download of its package.
    start_ns: int
    #: Reading files in Pangu.
    read_ns: int
    #: Fetching the local outputs of earlier tasks, waiting for them, and spilling sorted runs.
    shuffle_ns: int
    compute_ns: int
    write_ns: int
    #: Attempts that failed, were stopped or had not ended, and so reported no phases.
    other_ns: int
    #: The most workers that were busy at once.
    workers: int
    #: The successful attempts, and the sum of their compute times.
    instances: int
    work_ns: int
    #: Whether the task states a time, a rate or a program.
    has_compute_time: bool


@fact("fuxi.instance_committed", canonical=False, detail=True)
class InstanceCommitted(Fact):
    """A task instance's result is committed to the job's snapshot. ``incarnation`` identifies the JobMaster."""

    app: str
    task: str
    instance: int
    attempt: int
    incarnation: int


@fact("fuxi.output_started", canonical=False, detail=True)
class OutputStarted(Fact):
    """An attempt starts to write the file ``path``, which is meant for the output directory ``directory`` in Pangu."""

    app: str
    task: int
    instance: int
    attempt: int
    path: str
    directory: str
    has_committer: bool


@fact("fuxi.output_lost", canonical=False, detail=True)
class OutputLost(Fact):
    """The output of a committed instance is lost while a consumer needs it: the instance will run again."""

    app: str
    task: str
    instance: int
    attempt: int
    incarnation: int


@fact("fuxi.task_planned", canonical=False)
class TaskPlanned(Fact):
    """A JobMaster incarnation has planned a task.

    ``after`` lists the tasks that must finish first, and ``along`` the tasks whose output it streams; both are
    comma-separated task numbers. ``vector`` is the resources of one worker.
    """

    app: str
    incarnation: int
    number: int
    task: str
    instances: int
    after: str
    is_stream: bool
    along: str
    vector: str
    is_gang: bool = False


@fact("fuxi.instance_drawn", canonical=False, detail=True)
class InstanceDrawn(Fact):
    """The compute time that a JobMaster sampled for a task instance, assuming a healthy machine.

    Emitted after the task's ``fuxi.task_planned`` fact.
    """

    app: str
    incarnation: int
    task: int
    instance: int
    compute_ns: int


@fact("fuxi.instance_restored", canonical=False, detail=True)
class InstanceRestored(Fact):
    """A restarted JobMaster found an instance marked done in the snapshot; precedes ``fuxi.job_started``."""

    app: str
    incarnation: int
    task: int
    instance: int


@fact("fuxi.instance_dispatched", canonical=False, detail=True)
class InstanceDispatched(Fact):
    """A JobMaster has assigned an instance to a worker."""

    app: str
    incarnation: int
    task: int
    instance: int
    attempt: int
    machine: str
    worker: int
    backup: bool


@fact("fuxi.machine_avoided", canonical=False, detail=True)
class MachineAvoided(Fact):
    """A JobMaster has put a machine on its job's blacklist."""

    app: str
    incarnation: int
    machine: str


@fact("fuxi.machine_cleared", canonical=False, detail=True)
class MachineCleared(Fact):
    """A JobMaster that gets no workers tries a machine again on which its workers have failed."""

    app: str
    incarnation: int
    machine: str


@fact("fuxi.job_bad_machine")
class BadMachineFound(Fact):
    """A job has blacklisted a machine and reported it to the FuxiMaster."""

    job: str
    machine: str
    reason: str

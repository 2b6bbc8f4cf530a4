"""The ``jobs`` part of Fuxi's configuration: snapshots, retries, blacklists, backup instances, shuffles, costs."""

from typing import Annotated

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, Ratio, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import Cost, Interval, OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery, WaitsWith


class BackupConfig(StrictModel):
    """The three conditions that must all hold before a straggler gets a backup instance.

    Source: the platform's design.
    """

    enabled: Annotated[bool, OneOf(True, False)] = Field(
        default=True,
        description="Whether there are backup instances; default true. Source: the platform's design.",
    )
    finished: Annotated[Ratio, OneOf(0.25, 0.5)] = Field(
        default=0.9,
        description="Share of the task's instances that are finished. All but one always suffice, so that small "
        "tasks get backups too; default 90%. Source: Fuxi, VLDB 2014, sec. 4.3.2.",
    )
    factor: Annotated[float, OneOf(1.1, 1.5)] = Field(
        default=2.0,
        ge=1,
        description="It has run this many times the mean of the finished ones (ratio); default 2. Source: Fuxi, VLDB "
        "2014, sec. 4.3.2, says several times.",
    )
    check_every: Annotated[Duration, Interval(), Acts.DELAY, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="Interval between checks for stragglers; default 5s. Source: a fraction of a runtime.",
    )


class BlacklistConfig(StrictModel):
    """How many failures on a machine make a task or a job blacklist it.

    Source: the platform's design.
    """

    task_after: Annotated[int, OneOf(1, 2)] = Field(
        default=3,
        ge=1,
        description="A task avoids a machine on which this many of its instances or workers failed (count); default 3. "
        "Preemption and memory limits do not count. Source: Fuxi, VLDB 2014, sec. 4.3.2, says a certain number; "
        "mapreduce.job.maxtaskfailures.per.tracker is 3.",
    )
    job_after: int = Field(
        default=1,
        ge=1,
        description="The job avoids a machine that this many of its tasks avoid, and notifies the FuxiMaster "
        "(count); default 1. Source: Fuxi, VLDB 2014, sec. 4.3.2.",
    )
    max_share: Ratio = Field(
        default=0.1,
        description="Share of the machines that a job avoids at most; default 10%. A task also avoids further machines "
        "on which its workers crash, hang or do not start. Source: Fuxi, VLDB 2014, sec. 4.3.2, bounds the list.",
    )
    enabled: Annotated[bool, OneOf(True, False)] = Field(
        default=True,
        description="Whether failed instances count against their machines, and jobs report machines; default true. A "
        "task always avoids a machine on which its workers hang or do not start. Source: the platform's design.",
    )


class ShuffleConfig(StrictModel):
    """The shuffle: consumers pull the output that producers left on local disks."""

    fetches: Annotated[int, OneOf(1, 2), Acts.CAPACITY] = Field(
        default=5,
        ge=1,
        description="Machines that a consumer pulls from at once (count); default 5. Source: Hadoop, "
        "mapreduce.reduce.shuffle.parallelcopies.",
    )
    attempts: Annotated[int, OneOf(2, 3)] = Field(
        default=10,
        ge=1,
        description="Output that fails this many pulls counts as lost, and is made again (count); default 10. "
        "Source: Hadoop, mapreduce.reduce.shuffle.maxfetchfailures.",
    )
    page_cache: bool = Field(
        default=True,
        description="Whether output stays in the memory that workers and resources.reserved_memory leave free, and is "
        "read from there; default true. If false, every part is read from disk, without read-ahead. Source: Linux; "
        "Hadoop and Spark use buffered I/O.",
    )
    read_ahead: Size = Field(
        default=mark_as_text("128KiB"),
        description="Bytes of an uncached output that a disk reads at a time, so that smaller parts share a seek while "
        "free memory can keep them, in size units; default 128KiB. Source: Linux, read_ahead_kb.",
    )
    bundle_above: Annotated[int, OneOf(1, 8)] = Field(
        default=20_000,
        ge=0,
        description="Transfers of an edge (producers' machines times consumers) above which they go in bundles, one per "
        "pair of racks (count); default 20000. Source: design rule 5.",
    )
    window: Annotated[Duration, Times(0.25, 0.5)] = Field(
        default=mark_as_text("1s"),
        description="The longest that consumers of a rack wait for others to share their bundles, in time units; default "
        "1s. They wait at most 3 % of the time that their fetches need. Source: small against the minutes of a bundle.",
    )
    retry: Annotated[Duration, Times(0.25, 0.5), Acts.DELAY, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("2s"),
        gt=0,
        description="A consumer retries output that is not ready yet after this; default 2s. Source: a fraction "
        "of an instance's time; Hadoop's reducers poll every second.",
    )


class JobConfig(StrictModel):
    """Configuration of batch jobs and their JobMasters."""

    snapshot_every: Annotated[Duration, Times(0.1, 0.5, 4), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("5s"),
        description="At least this between two snapshots of a job, unless a task has just ended; default 5s. Source: own "
        "assumption: Fuxi, VLDB 2014, sec. 4.3.1, writes on every change; later changes are recovered from workers.",
    )
    attempts: int = Field(
        default=4,
        ge=1,
        description="Failures of an instance that fail its job (count); default 4. Source: Hadoop, "
        "mapreduce.map.maxattempts.",
    )
    backoff: Annotated[Duration, Acts.DELAY] = Field(
        default=mark_as_text("0s"),
        description="Retry delay: an instance or a gang that has failed, lost its machine or been preempted waits this "
        "long before it requests resources again, in time units; default 0s. Source: Hadoop and Spark retry at once; a "
        "Job of Kubernetes waits 10 s, and Slurm 120 s.",
    )
    backoff_max: Annotated[Duration | None, Recovery.WAITS] = Field(
        default=None,
        description="The retry delay doubles with each retry of an instance or a gang, up to this, in time units; "
        "default: it does not grow. Source: Slurm; for a Job of Kubernetes it grows to 6 min.",
    )
    decision_cost: Annotated[Duration, Cost(), Basis.MEASURED] = Field(
        default=mark_as_text("25us"),
        description="CPU that a JobMaster spends for each instance that it schedules, in time units; default 25us. "
        "Source: Fuxi, VLDB 2014, sec. 4.2: 100,000 instances in less than 3 seconds.",
    )
    batch: Annotated[Duration, Times(0.01, 0.1, 0.5), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("30s"),
        description="Length of a batch, in time units: a worker gets as many waiting instances in one message as take "
        "about this time. All workers together get at most half of the instances that wait. Instances whose input has a "
        "location, or whose output is read while their task runs, are assigned one by one; 0s: all are; default 30s. "
        "Source: own assumption; for the half Hummel et al., Factoring, CACM 1992.",
    )
    locality: bool = Field(
        default=True,
        description="Whether jobs request workers near their input, and give each worker the nearest instance. false is "
        "the baseline for a study of locality; reads still take the nearest replica; default true. Source: the "
        "platform's design.",
    )
    track_instances: bool = Field(
        default=False,
        description="Whether a JobMaster assigns every instance by itself, polls its workers for their progress every "
        "backup.check_every, and reports the remaining work to the scheduler. Some methods of components need this. It "
        "changes the timing of jobs, so all variants should share it; default false. Source: own choice; Hadoop's tasks "
        "report every 3 s.",
    )
    worker_idle: Annotated[Duration, OneOf("20ms", "200ms")] = Field(
        default=mark_as_text("0s"),
        description="How long a worker without an instance is kept, in time units; default 0s, it is given back at "
        "once. Source: the platform's design; workers are reused while the "
        "task has instances that wait.",
    )
    stream_after: Annotated[Ratio, OneOf(0.3, 0.9)] = Field(
        default=0.05,
        description="A task behind a stream starts when this share of its producers' instances is done; default 5%. "
        "Source: Hadoop, mapreduce.job.reduce.slowstart.completedmaps.",
    )
    stream_timeout: Annotated[Duration, Times(0.5), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("30s"),
        gt=0,
        description="Producers that wait for workers for this long take them from the consumers that stream from "
        "them; default 30s. Source: Hadoop preempts reducers for maps, "
        "mapreduce.job.reducer.unconditional-preempt.delay.sec (300 s).",
    )
    adopt_timeout: Annotated[Duration, Times(0.5), Acts.DELAY, WaitsWith("fuxi-jobs", "fuxi-trace", "odps")] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="A restarted JobMaster waits this long for machines to report their workers; default 10s. "
        "Source: two deadlines of a call.",
    )
    backup: BackupConfig = Field(default_factory=BackupConfig, description="Backup instances.")
    blacklist: BlacklistConfig = Field(default_factory=BlacklistConfig, description="Machines that are avoided.")
    shuffle: ShuffleConfig = Field(default_factory=ShuffleConfig, description="Pulling what producers left.")

    @model_validator(mode="after")
    def _check_backoff(self) -> JobConfig:
        if self.backoff_max is not None and self.backoff_max < self.backoff:
            raise ValueError("backoff_max is below backoff, the first delay: raise it, or remove it for a fixed delay")
        return self

"""The scenario's ``fuxi`` section: masters, machine resources, process startup and machine blacklisting."""

from typing import Annotated, Literal

from pydantic import Field, PrivateAttr, field_validator, model_validator

from feitian_sim.fuxi.config.jobs import JobConfig
from feitian_sim.fuxi.config.packages import PackageConfig
from feitian_sim.fuxi.config.services import ServiceConfig
from feitian_sim.fuxi.resources import (
    CPU,
    GPU,
    MEMORY,
    MILLICORES,
    ONE_GPU,
    PHYSICAL,
    PLENTY,
    STORAGE,
    Dimensions,
    Vector,
    format_gpu_resource,
    format_other_gpu_resource,
)
from feitian_sim.fuxi.scheduler.config import ScheduleConfig
from feitian_sim.hardware.config import ClusterConfig, MachineConfig
from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import Duration, Size, StrictModel, mark_as_text
from feitian_sim.kernel.distributions import DurationDistribution
from feitian_sim.kernel.settings.knobs import Cost, Interval, OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery
from feitian_sim.runtime.admission import REORDERING, AdmissionConfig
from feitian_sim.runtime.packages.config import SpreadConfig, UnpackConfig


class ResourcesConfig(StrictModel):
    """The resources that each machine offers to applications."""

    reserved_cores: float = Field(
        default=0.0,
        ge=0,
        description="Cores of each machine that are kept for the system (count); default 0. Source: the 5,000 machines "
        "of VLDB 2014 sec. 5.2 offer all of their 24.",
    )
    reserved_memory: Annotated[Size, Times(0)] = Field(
        default=mark_as_text("7.6GB"),
        description="Memory of each machine that is kept for the system, in size units; default 7.6GB. Source: VLDB 2014 "
        "sec. 5.2, 442 TB in all of 5,000 machines with 96 GB.",
    )
    storage: Annotated[Size, Acts.CAPACITY] = Field(
        default=mark_as_text("1TB"),
        description="Local storage of each machine that has disks, in size units; default 1TB. Source: own assumption, "
        "half of a disk of VLDB 2014's machines.",
    )
    virtual: Annotated[dict[str, int], Acts.CAPACITY] = Field(
        default={},
        description="Virtual resources of each machine by name (count); default none. Source: VLDB 2014 sec. 3.1, whose "
        "production cluster had five.",
        examples=[{"licence": 4}],
    )

    #: The models of the cluster's GPUs; None where it has none.
    _gpus: tuple[str, ...] | None = PrivateAttr(default=None)

    @field_validator("virtual")
    @classmethod
    def _check_virtual_resources(cls, virtual: dict[str, int]) -> dict[str, int]:
        for name, count in virtual.items():
            if name in PHYSICAL:
                raise ValueError(f"{name} is no virtual resource: every machine has it")
            if name == GPU or name.startswith(format_gpu_resource("")):
                raise ValueError(f"{name} is no virtual resource: say in cluster.machine which GPUs machines have")
            if count < 0:
                raise ValueError(f"a machine cannot have {count} of {name}")
        return virtual

    @property
    def dimensions(self) -> Dimensions:
        """The cell's resource types, in the order used by resource vectors."""
        return Dimensions(tuple(self.virtual), self._gpus)

    def extend_with_gpu_models(self, cluster: ClusterConfig) -> ResourcesConfig:
        """Return this configuration extended with the GPU models found in ``cluster``."""
        models = dict.fromkeys(kind.machine.gpu for kind in cluster.kinds if kind.machine.gpus)
        if not models:
            return self
        extended = self.model_copy()
        extended._gpus = tuple(model for model in models if model is not None)
        return extended

    def compute_capacity(self, machine: MachineConfig) -> Vector:
        """Return the resource vector that a machine with this configuration offers to applications."""
        amounts = {
            CPU: max(0, int((machine.cores - self.reserved_cores) * MILLICORES)),
            MEMORY: max(0, machine.memory - self.reserved_memory),
            STORAGE: self.storage if machine.disk_count else 0,
            **self.virtual,
        }
        if machine.gpus and self._gpus is not None:
            amounts[GPU] = machine.gpus * ONE_GPU
            if machine.gpu is not None:
                amounts[format_gpu_resource(machine.gpu)] = machine.gpus * ONE_GPU
                amounts |= {
                    format_other_gpu_resource(model): PLENTY for model in self.dimensions.barred if model != machine.gpu
                }
        return self.dimensions.build_vector(amounts)


class MasterProcessConfig(StrictModel):
    """The resources, priority, restart limit and startup time of an application master process."""

    cores: Annotated[float, Times(0)] = Field(
        default=0.5,
        ge=0,
        description="Cores (count); default 0.5. Set this and memory to 0 for a scheduler without job masters, such as "
        "Kubernetes or Slurm. Source: as a worker of VLDB 2014.",
    )
    memory: Annotated[Size, Times(0)] = Field(
        default=mark_as_text("2GB"),
        ge=0,
        description="Memory, in size units; default 2GB. Source: as a worker of VLDB 2014.",
    )
    priority: int = Field(
        default=1_000_000,
        description="Its priority among what waits, to which that of its job is added (larger is more urgent; no "
        "unit); default 1000000. Source: own assumption, above every worker: a master that waits holds up all that it "
        "would use.",
    )
    attempts: int = Field(
        default=8,
        ge=1,
        description="A job fails after this many exits of its master (count); default 8. The master of a service is "
        "always restarted. Source: own assumption, above YARN's yarn.resourcemanager.am.max-attempts of 2, since "
        "machines here are made to fail.",
    )
    start: Annotated[DurationDistribution, OneOf("0s"), Acts.COST, Basis.FITTED, Recovery.WAITS] = Field(
        default=mark_as_text("1.2s"),
        description="From the start command until it runs, beside messages and decisions, in time units or a "
        "distribution; default 1.2s. Source: VLDB 2014 sec. 5.2, a job's master is there 1.91 s after its submission.",
    )


class TuboConfig(StrictModel):
    """Times and limits of a Tubo for starting, watching and ending processes."""

    process_start: Annotated[DurationDistribution, OneOf("0s"), Acts.COST, Recovery.WAITS] = Field(
        default=mark_as_text("500ms"),
        description="From fork to a worker that is ready, once its package is on the machine, in time units or a "
        "distribution; default 500ms. Source: own assumption, the start of a process with some hundred MB of libraries.",
    )
    thread_start: Annotated[DurationDistribution, Acts.COST] = Field(
        default=mark_as_text("1ms"),
        description="The same for a worker that is a thread of a process that runs already; default 1ms. Source: own "
        "assumption.",
    )
    kill: Annotated[DurationDistribution, OneOf("0s"), Acts.COST] = Field(
        default=mark_as_text("100ms"),
        description="From the command to end a process until it is gone with its memory, in time units or a "
        "distribution; default 100ms. Source: own assumption.",
    )
    watch_every: Annotated[Duration, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("3s"),
        gt=0,
        description="Interval between memory checks of processes; default 3s. Source: YARN's "
        "yarn.nodemanager.container-monitor.interval-ms.",
    )
    memory_slack: float = Field(
        default=1.0,
        ge=1,
        description="A process is killed when it uses more than this many times the memory of its unit (ratio); "
        "default 1. Source: VLDB 2014 sec. 2: a process that overuses its grant is killed.",
    )
    allocation_timeout: Annotated[Duration, Recovery.WAITS] = Field(
        default=mark_as_text("30s"),
        gt=0,
        description="How long workers wait for an allowance that does not come, and allowances for workers, before they "
        "are given up; default 30s. Source: own assumption, above the delay of a message that was lost twice.",
    )
    launch_timeout: Annotated[Duration, Times(0.5), Recovery.WAITS] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="How long it takes to find that a process cannot be launched (a damaged disk); default 10s. Source: "
        "own assumption.",
    )


class DisableConfig(StrictModel):
    """The cluster's blacklist: when the FuxiMaster disables a machine."""

    blacklist_votes: int = Field(
        default=3,
        ge=1,
        description="Different applications that must have put the machine on their own blacklists (count); default 3. "
        "Source: VLDB 2014 sec. 4.3.2, 'different JobMasters'; the number is an assumption.",
    )
    window: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("30m"),
        gt=0,
        description="An application's mark counts for this long; default 30m. Source: own assumption.",
    )
    health: int = Field(
        default=40,
        ge=0,
        le=100,
        description="A machine whose score of health is below this is disabled (0 to 100); default 40. Source: VLDB 2014 "
        "sec. 4.3.2 disables machines whose score is low for long; the number is an assumption.",
    )
    share: float = Field(
        default=0.1,
        ge=0,
        le=1,
        description="At most this share of the machines is disabled at a time (ratio); default 0.1. Source: VLDB 2014 "
        "sec. 4.3.2 has an upper bound; the number is an assumption.",
    )
    reenable_after: Annotated[Duration, Interval(), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("1h"),
        gt=0,
        description="A machine that was disabled for its marks or its failed launches is tried again after this; "
        "default 1h. Source: own assumption.",
    )


class FuxiBeatConfig(StrictModel):
    """Heartbeats of Tubos, and how the FuxiMaster detects that one has failed."""

    every: Annotated[Duration, Times(0.5), Recovery.WAITS] = Field(
        default=mark_as_text("3s"), gt=0, description="Between heartbeats; default 3s. Source: as Pangu's."
    )
    timeout: Annotated[Duration, Times(0.75), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("30s"),
        gt=0,
        description="Silence after which a machine is lost with all that ran there; default 30s. Source: VLDB 2014 "
        "4.3.2 has a timeout; ten beats are an assumption.",
    )
    scan: Annotated[Duration, Times(0.5, 2), Acts.DELAY] = Field(
        default=mark_as_text("1s"),
        gt=0,
        description="The FuxiMaster scans for silent machines at multiples of this; default 1s. Source: as Pangu's.",
    )
    elide: bool = Field(
        default=True,
        description="Whether heartbeats and probes that certainly arrive take no events (equal detection times); default "
        "true. Source: design rule 5.",
    )


class FuxiConfig(StrictModel):
    """Configuration of Fuxi, the resource manager, and of the jobs and services that run on it."""

    model: Literal["explicit", "batched"] = Field(
        default="explicit",
        description="explicit: every process and message. batched: the same scheduler and jobs without them, for long "
        "traces and large clusters; it has no FuxiMaster failover or services, and moves data only on batched Pangu; "
        "default explicit. Source: design rule 5.",
    )
    masters: int = Field(
        default=2,
        ge=1,
        le=9,
        description="FuxiMasters, one of which serves (count); default 2. Source: VLDB 2014, a hot-standby pair.",
    )
    first_leader: FirstLeader = None
    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("6s"),
        gt=0,
        description="Session timeout after which another FuxiMaster is elected, in time units; default 6s. Source: "
        "as for Pangu's masters.",
    )
    rebuild: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("10s"),
        gt=0,
        description="A new FuxiMaster still missing reports of some Tubos resumes granting after this, in time "
        "units; default 10s. Source: own assumption, three heartbeats.",
    )
    decision: Annotated[Duration, Cost(), Basis.MEASURED] = Field(
        default=mark_as_text("880us"),
        description="CPU time of the FuxiMaster for an application's request that may lead to grants, in time "
        "units; default 880us. Source: VLDB 2014 sec. 5.2, 0.88 ms on average.",
    )
    offer: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("880us"),
        description="CPU time of the FuxiMaster for offering resources that a Tubo reports as free, in time units; "
        "default 880us. Source: as for decision.",
    )
    message: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("20us"),
        description="CPU time of the FuxiMaster for any other request, in time units; default 20us. Source: as of "
        "Pangu's master.",
    )
    concurrent_decisions: Annotated[int, OneOf(1, 16), Acts.CAPACITY] = Field(
        default=4,
        ge=1,
        description="Requests that the FuxiMaster works on at a time (count); default 4. Source: own assumption; its "
        "machine has 24 cores.",
    )
    admission: Annotated[AdmissionConfig, OneOf(*REORDERING)] = Field(
        default_factory=AdmissionConfig,
        description="The FuxiMaster's queue of requests, heartbeats included. Rejected callers try again.",
    )
    grace: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("15s"),
        description="How long an application may take to end what was taken back, before its processes are killed; "
        "default 15s. Source: YARN's max_wait_before_kill.",
    )
    call: Annotated[Duration, Recovery.WAITS] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="Deadline of a call in Fuxi; default 5s. Source: as Pangu's.",
    )
    retry: Annotated[Duration, Times(0.5, 2)] = Field(
        default=mark_as_text("1s"), gt=0, description="An unanswered call is retried after this; default 1s."
    )
    probe_timeout: Annotated[Duration, Acts.DELAY, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("10m"),
        gt=0,
        description="A worker or an application master that leaves all probes unanswered for this long is stopped and "
        "replaced, in time units; default 10m. Probes are a tenth of this apart. It does not limit how long a task "
        "runs. Source: Hadoop, mapreduce.task.timeout and yarn.am.liveness-monitor.expiry-interval-ms.",
    )
    watch: Annotated[Duration, Interval(), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("5m"),
        gt=0,
        description="Deadline of a client's call that waits for the end of an application, after which it retries, in "
        "time units; default 5m. Source: own assumption, so long that most jobs need one call.",
    )
    watch_margin: Duration = Field(
        default=mark_as_text("1s"),
        gt=0,
        description="This long before the deadline of a long poll the FuxiMaster, or a package's "
        "tracker, answers all the same, in time units; default 1s. Source: own assumption, far above the latency of a "
        "message.",
    )
    drain: Annotated[Duration, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("10m"),
        description="How long instances of jobs may run on on a machine that is being drained, before they are run again "
        "elsewhere, in time units; default 10m. Source: own assumption, longer than most instances run; YARN's graceful "
        "decommissioning waits for up to 1 h.",
    )
    resources: ResourcesConfig = Field(default_factory=ResourcesConfig, description="What each machine offers.")
    application_master: MasterProcessConfig = Field(
        default_factory=MasterProcessConfig, description="The process of an application's master."
    )
    packages: dict[str, PackageConfig] = Field(
        default={},
        description="Packages that workers may need, by name; they are put into Pangu when the cell starts.",
        examples=[{"worker": {"size": "400MB"}}],
    )
    spread: SpreadConfig = Field(default_factory=SpreadConfig, description="How packages get to machines.")
    unpack: UnpackConfig = Field(default_factory=UnpackConfig, description="What becomes of a package there.")
    tubo: TuboConfig = Field(default_factory=TuboConfig, description="What starting and ending processes takes.")
    schedule: ScheduleConfig = Field(
        default_factory=ScheduleConfig, description="Quota groups, fairness, machine choice, preemption."
    )
    jobs: JobConfig = Field(default_factory=JobConfig, description="How jobs are run.")
    services: ServiceConfig = Field(default_factory=ServiceConfig, description="How services are run.")
    heartbeat: FuxiBeatConfig = Field(default_factory=FuxiBeatConfig, description="How lost machines are noticed.")
    disable: DisableConfig = Field(default_factory=DisableConfig, description="When a machine is taken out of use.")

    @model_validator(mode="after")
    def _check_timeouts(self) -> FuxiConfig:
        beat = self.heartbeat
        if beat.timeout < 2 * beat.every:
            raise ValueError("heartbeat.timeout must be at least twice heartbeat.every: one lost beat ends a machine")
        if self.watch <= self.watch_margin:
            raise ValueError("watch must be longer than watch_margin: no answer would wait for an end")
        return self

    def adapt_to_cluster(self, cluster: ClusterConfig) -> FuxiConfig:
        """Return this configuration with the GPUs of ``cluster`` added as resources."""
        resources = self.resources.extend_with_gpu_models(cluster)
        return self if resources is self.resources else self.model_copy(update={"resources": resources})

    @property
    def is_batched(self) -> bool:
        """Whether the cell runs in the batched model."""
        return self.model == "batched"

    @property
    def simulated_masters(self) -> int:
        """The number of FuxiMasters that get a machine."""
        return 1 if self.is_batched else self.masters

    @property
    def has_no_messages(self) -> bool:
        """Whether the cell needs no Nuwa."""
        return self.is_batched

    @property
    def master_unit(self) -> Vector:
        """The resource vector of an application master."""
        of = self.application_master
        amounts = {CPU: int(of.cores * MILLICORES), MEMORY: of.memory}
        return self.resources.dimensions.build_vector(amounts)

    @property
    def is_served_in_order(self) -> bool:
        """Whether priority and age alone decide which request is first, it is protected, and no GPUs can fragment."""
        schedule = self.schedule
        is_fifo = schedule.fairness == "fifo" and not schedule.groups
        return is_fifo and schedule.backfill != "greedy" and self.resources.dimensions.gpu < 0

    def describe_master(self, description: object) -> tuple[Vector, int]:
        """Return the resources and the priority of the master of the application with this description.

        The master of a job of gangs takes no resources.
        """
        is_rigid = getattr(description, "is_rigid", False)
        vector = self.resources.dimensions.build_vector({}) if is_rigid else self.master_unit
        return vector, self.application_master.priority + getattr(description, "priority", 0)

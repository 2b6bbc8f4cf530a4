"""Configuration of ECS: the section ``ecs:`` of a scenario."""

from collections.abc import Mapping
from typing import Annotated, Any

from pydantic import Field, model_validator

from feitian_sim.fuxi.job.description import ResourceConfig
from feitian_sim.hardware import ClusterConfig
from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import Bandwidth, Duration, Ratio, Size, StrictModel, mark_as_text
from feitian_sim.kernel.settings.knobs import OneOf, Times
from feitian_sim.kernel.settings.marks import Acts, Recovery
from feitian_sim.kernel.units import format_size
from feitian_sim.runtime.admission import FEW_THREADS, HandlerAdmissionConfig
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.services.common.requests import MasterClientConfig

#: Share of the smallest machine that a host has by default.
_SHARE = 0.75
#: Names of flavours after the families of the real service: general, compute and memory.
_FLAVOURS = {
    "g-large": {"cores": 2, "memory": "8GiB"},
    "g-xlarge": {"cores": 4, "memory": "16GiB"},
    "g-2xlarge": {"cores": 8, "memory": "32GiB"},
    "c-large": {"cores": 2, "memory": "4GiB"},
    "c-xlarge": {"cores": 4, "memory": "8GiB"},
    "r-large": {"cores": 2, "memory": "16GiB"},
    "t-small": {"cores": 1, "memory": "2GiB"},
}


class FlavourConfig(StrictModel):
    """An instance flavour: the number of vCPUs and the memory size."""

    cores: int = Field(ge=1, le=1024, description="Virtual processors (count).")
    memory: Size = Field(gt=0, description="Memory, in size units.")


class ImageConfig(StrictModel):
    """Disk image from which VMs boot."""

    size: Size = Field(
        default=mark_as_text("256MiB"),
        gt=0,
        description="Size of its content, in size units; default 256MiB. Source: a minimal cloud image of Ubuntu 22.04.",
    )
    boot_read: Annotated[Size, Times(0.25, 0.5), Acts.COST] = Field(
        default=mark_as_text("128MiB"),
        description="Bytes that an instance reads of it to boot, in size units; default 128MiB. Source: own assumption, "
        "half of the image.",
    )
    boot_cpu: Annotated[Duration, Times(0.25, 2), Acts.COST, Recovery.WAITS] = Field(
        default=mark_as_text("4s"),
        description="CPU time until the program of an instance runs, in time units; default 4s. Source: own "
        "assumption: kernel and first services of a small Linux.",
    )


class HostsConfig(StrictModel):
    """Hosts: the machines on which VMs run. Fuxi chooses them and reserves their resources for ECS."""

    count: int | None = Field(
        default=None,
        ge=1,
        description="Hosts requested from Fuxi (count); default: as many as there are machines with servers.",
    )
    resources: ResourceConfig | None = Field(
        default=None,
        description="Resources of a host; default: three quarters of the smallest machine. Source: own assumption, which "
        "leaves room for the platform's own processes and one more application master.",
    )
    oversubscription: float = Field(
        default=1.0,
        ge=1,
        le=64,
        description="vCPUs that are sold for each core of a host (ratio); default 1. Memory is never sold "
        "twice. Source: the service's flavours with cores of their own; 4 and more for burstable ones.",
    )
    heartbeat: Annotated[Duration, Times(0.5), Recovery.WAITS] = Field(
        default=mark_as_text("3s"),
        gt=0,
        description="Heartbeat interval of hosts, in time units; default 3s. Source: Fuxi's.",
    )
    timeout: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("18s"),
        gt=0,
        description="Time without a heartbeat after which a host counts as dead and its instances start elsewhere, in "
        "time units; default 18s. Source: own assumption, three intervals above lease.",
    )
    lease: Annotated[Duration, Recovery.WAITS] = Field(
        default=mark_as_text("12s"),
        gt=0,
        description="Time without an answer after which a host accepts no commands and abandons its copies of disks, "
        "while its instances keep running; in time units; default 12s. Source: above a failover of the masters.",
    )

    evacuation_timeout: Annotated[Duration, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("10m"),
        gt=0,
        description="Time in which the instances of a host must have moved away before its process is stopped; what is "
        "left then boots again elsewhere; in time units; default 10m. Source: own assumption.",
    )

    def resolve_resources(self, cluster: ClusterConfig) -> ResourceConfig:
        """Return each host's resources: as configured, or else three quarters of the smallest machine."""
        if self.resources is not None:
            return self.resources
        kinds = [kind.machine for kind in cluster.kinds]
        cores = max(1, int(_SHARE * min([kind.cores for kind in kinds])))
        memory_bytes = int(_SHARE * min([kind.memory for kind in kinds]))
        return ResourceConfig(cpu=cores, memory=mark_as_text(format_size(max(1, memory_bytes))))

    @model_validator(mode="after")
    def _check_timeout_outlasts_lease(self) -> HostsConfig:
        if self.timeout < self.lease + 2 * self.heartbeat:
            raise ValueError(
                "timeout must be at least lease and two heartbeats: a host that counts as dead could still obey commands"
            )
        return self


class AutoConvergeConfig(StrictModel):
    """Throttling of an instance that writes its memory too fast for a live migration to end, as in QEMU."""

    threshold: Ratio = Field(
        default=mark_as_text("50%"),
        gt=0,
        lt=1,
        description="Memory written, as a share of that sent, above which a period of at least 1s counts; every second "
        "such period raises the throttle; default 50%. Source: throttle-trigger-threshold of QEMU.",
    )
    initial: Ratio = Field(
        default=mark_as_text("20%"),
        gt=0,
        lt=1,
        description="First share of time taken from the vCPUs; default 20%. Source: cpu-throttle-initial of QEMU.",
    )
    increment: Ratio = Field(
        default=mark_as_text("10%"),
        ge=0.01,
        lt=1,
        description="Share of time that each further step takes; default 10%. Source: cpu-throttle-increment of QEMU.",
    )
    max: Ratio = Field(
        default=mark_as_text("99%"),
        gt=0,
        lt=1,
        description="Largest share of time taken from the vCPUs; default 99%. Source: max-cpu-throttle of QEMU.",
    )

    @model_validator(mode="after")
    def _check_initial_within_max(self) -> AutoConvergeConfig:
        if self.initial > self.max:
            raise ValueError("initial must not be above max")
        return self


class MigrationConfig(StrictModel):
    """Live migration by pre-copy."""

    downtime: Annotated[Duration, Times(0.1, 4)] = Field(
        default=mark_as_text("300ms"),
        gt=0,
        description="Maximum time for the last copy: as soon as the rest is expected to take less, the instance is "
        "stopped for it; in time units; default 300ms. Source: downtime-limit of QEMU.",
    )
    rounds: Annotated[int, OneOf(1, 2)] = Field(
        default=29,
        ge=1,
        description="Maximum rounds before the instance is stopped anyway (count); default 29. Source: Xen.",
    )
    max_transfer_ratio: Annotated[float, OneOf(1.0, 1.5)] = Field(
        default=3.0,
        ge=1,
        description="Multiple of its memory size sent before the instance is stopped anyway (ratio); default 3. Source: "
        "Xen.",
    )
    rate: Annotated[Bandwidth | None, Acts.THROTTLE] = Field(
        default=None,
        gt=0,
        description="Largest rate at which memory is sent, in bytes per time; default: what the network gives.",
    )
    auto_converge: Annotated[AutoConvergeConfig | None, OneOf({})] = Field(
        default=None,
        description="Slow down an instance until its migration converges: {}. Then rounds and max_transfer_ratio count "
        "from the time at which the throttle reaches its max. Default: off. Source: auto-converge of QEMU.",
    )


class QuotaConfig(StrictModel):
    """Quota of each user."""

    instances: Annotated[int, Acts.CAPACITY] = Field(
        default=100_000, ge=0, description="Maximum instances of a user (count); default 100000: no limit in practice."
    )
    cores: Annotated[int, Acts.CAPACITY] = Field(
        default=1_000_000,
        ge=0,
        description="Maximum vCPUs of a user (count); default 1000000. Source: as above.",
    )


class EcsConfig(StrictModel):
    """The compute service."""

    servers: int = Field(
        default=3, ge=1, description="Masters, one of which leads (count); default 3. Source: as Pangu's masters."
    )
    first_leader: FirstLeader = None
    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("6s"),
        gt=0,
        description="Session timeout of the masters in Nuwa: after it another one leads, in time units; default 6s. "
        "Source: as for Pangu's masters.",
    )
    flavours: Mapping[str, FlavourConfig] = Field(
        default_factory=lambda: {name: FlavourConfig.model_validate(flavour) for name, flavour in _FLAVOURS.items()},
        description="Flavours by name; default: seven sizes of general (g), compute (c), memory (r) and small (t) ones. "
        "Source: the families of the real service.",
    )
    images: Mapping[str, ImageConfig] = Field(
        default_factory=lambda: {"linux": ImageConfig()}, description="Images by name; default: linux."
    )
    hosts: HostsConfig = Field(default_factory=HostsConfig, description="Hosts of instances.")
    placement: str | dict[str, Any] = Field(
        default="best-fit",
        description="Which host gets an instance: an id, {kind: id, ...options}, or file.py:Class; default best-fit. "
        "Source: own assumption: full hosts leave whole ones free for large instances.",
    )
    system_disk: Size = Field(
        default=mark_as_text("20GiB"),
        gt=0,
        description="Size of the disk from which an instance boots, in size units; default 20GiB. Source: the minimum of "
        "the real service.",
    )
    migration: MigrationConfig = Field(default_factory=MigrationConfig, description="Live migration.")
    quota: QuotaConfig = Field(default_factory=QuotaConfig, description="Quota of each user.")
    client: MasterClientConfig = Field(
        default_factory=MasterClientConfig,
        description="The client policy. attempt_timeout does not apply to migrations, reboots and waits for a state.",
    )
    admission: Annotated[
        HandlerAdmissionConfig | None, OneOf(*FEW_THREADS, {"threads": 1, "max_queue": 1, "order": "lifo"})
    ] = Field(
        default=None,
        description="Admission control of the master for users' requests, except migrations and waits for a state. "
        "Expired ones are always dropped. Rejected requests get Throttling. Default: none, all start on arrival.",
    )

    def get_worker_resources(self, cluster: ClusterConfig) -> tuple[KeyPath, Mapping[str, int]]:
        """See :class:`feitian_sim.fuxi.lint.RunsWorkers`."""
        return ("hosts", "resources"), self.hosts.resolve_resources(cluster).compute_amounts()

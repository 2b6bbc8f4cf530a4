"""Configuration of the ``ecs-instances`` load: users create VMs, use them for a while, and delete them."""

from collections.abc import Mapping
from typing import Annotated, Any, Literal

from pydantic import Field, field_validator

from feitian_sim.kernel import Duration, DurationDistribution, IntervalDistribution, Ratio, mark_as_text
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.workloads.lint import DataFile
from feitian_sim.workloads.operation_mix import OperationMix, declare_weight
from feitian_sim.workloads.paced_config import Load, PacedLoad
from feitian_sim.workloads.traces import INSTANCE_FORMATS
from feitian_sim.workloads.traces.opendc import derive_fragments_name


class InstanceChanges(OperationMix, OneValue):
    """Relative weights of the operations that users perform on an instance during its lifetime."""

    reboot: float = declare_weight("restarts")
    stop: float = declare_weight("stops, each followed by a start")
    migrate: float = declare_weight("migrations to another host")
    snapshot: float = declare_weight("snapshots of the system disk")
    resize: float = declare_weight("stops for another flavour, then starts")
    disk: float = declare_weight("data disks that are attached, and passed on to another instance by the next of these")
    copy_disk: float = declare_weight("data disks that are made from a snapshot of the system disk, and attached")
    restore_disk: float = declare_weight("data disks that are detached, deleted, and made again from their snapshot")


class InstancesLoad(PacedLoad):
    """Instances that are created, used and deleted. The load starts when ECS has hosts and images."""

    kind: Literal["ecs-instances"]
    user: str = Field(
        default="tenant", pattern=r"^[a-z][a-z0-9-]*$", description="The user of the instances; default tenant."
    )
    flavours: Annotated[Mapping[str, float], OneValue] = Field(
        default={"g-large": 1.0},
        min_length=1,
        description="Flavours with their weights; default {g-large: 1}.",
        examples=[{"g-large": 3, "r-large": 1}],
    )
    image: str = Field(default="linux", description="The image; default linux.")
    lifetime: DurationDistribution = Field(
        default=mark_as_text("10m"),
        description="Time from when an instance runs until it is deleted, in time units or a distribution; default 10m.",
    )
    program: str = Field(
        default="load",
        description="The program of the instances: idle, load, or for `feitian check` history and fixed-history, which "
        "cannot move while it runs; default load, with these settings.",
    )
    cores_busy: Ratio = Field(
        default=0.2,
        description="Share of its vCPUs that an instance keeps busy (ratio); default 20%. Source: mean "
        "use in published traces of clouds (Cortez and others, SOSP 2017, sec. 3.2).",
    )
    memory_write: float = Field(
        default=0.0, ge=0, description="Memory that an instance writes (MB/s); default 0. Source: set by the experiment."
    )
    working_set: Ratio = Field(
        default=0.1,
        description="Share of its memory to which an instance writes (ratio); default 10%. Source: writable working "
        "sets in Clark and others, NSDI 2005, sec. 2.3.",
    )
    disk_writes: float = Field(
        default=0.0, ge=0, description="Blocks that an instance writes and flushes (1/s); default 0."
    )
    per_host: int = Field(
        default=0, ge=0, description="Maximum instances of the load on one host (count); default 0: no limit."
    )
    per_rack: int = Field(
        default=0, ge=0, description="Maximum instances of the load in one rack (count); default 0: no limit."
    )
    spread: bool = Field(default=False, description="Whether they are spread evenly over zones and racks; default false.")
    changes: InstanceChanges = Field(
        default_factory=InstanceChanges, description="What users do with an instance meanwhile; default nothing."
    )
    change_every: IntervalDistribution = Field(
        default=mark_as_text("1m"), description="Time between two changes of an instance, in time units; default 1m."
    )

    overlap: Ratio = Field(
        default=0.0,
        description="Share of the changes and deletions of an instance that race with a second change (ratio); default "
        "0. If above 0, changes are also read back. Source: set by the experiment.",
    )

    @field_validator("flavours")
    @classmethod
    def _check_weights(cls, flavours: Mapping[str, float]) -> Mapping[str, float]:
        if min(flavours.values()) < 0 or not sum(flavours.values()):
            raise ValueError("weights are not negative, and one of them is above 0")
        return flavours

    def build_guest_settings(self, cores: int, memory_bytes: int) -> dict[str, Any]:
        """Return the guest program's settings for a VM with the given vCPUs and memory."""
        return {
            "cores": round(cores * self.cores_busy, 3),
            "memory_write": int(self.memory_write * 1e6),
            "working_set": int(memory_bytes * self.working_set),
            "disk_writes": self.disk_writes,
        }


class InstanceTraceLoad(Load):
    """Replay of a trace of instances: each is created at its arrival and deleted at the end of its lifetime.

    It gets the smallest flavour with enough vCPUs and memory. Instances that are larger than any flavour, or need GPUs,
    are skipped and counted.
    """

    kind: Literal["ecs-trace"]
    format: Literal["azure-vm", "alibaba-gpu", "alibaba-dlrm", "opendc"] = Field(
        description=f"Format of the file: {', '.join(INSTANCE_FORMATS)}."
    )
    file: str = Field(
        description="Trace of requests for instances. It is searched beside the scenario, then in --data DIR "
        "or $FEITIAN_DATA."
    )
    on_bad_row: Literal["error", "drop"] = Field(
        default="error",
        description="What to do with a row that cannot be read: reject the file (error), or skip the row (drop); default "
        "error.",
    )
    window_start: Duration | None = Field(
        default=None, description="Time of the trace at which the load starts; default: its first arrival."
    )
    sample: Ratio = Field(
        default=1.0,
        gt=0,
        description="Share of the instances that is replayed, chosen by a hash of their names (ratio); default all.",
    )
    limit: int | None = Field(default=None, ge=1, description="Maximum instances (count); default: no limit.")
    time_scale: float = Field(
        default=1.0,
        gt=0,
        description="Factor for arrivals and lifetimes (ratio): 0.1 replays ten days in one; default 1.",
    )
    user: str = Field(
        default="trace", pattern=r"^[a-z][a-z0-9-]*$", description="The user of the instances; default trace."
    )
    image: str = Field(default="linux", description="The image; default linux.")
    cores_busy: Ratio = Field(
        default=0.2,
        description="Share of its vCPUs that an instance keeps busy, where the trace does not say (ratio); "
        "default 20%. Source: as for ecs-instances.",
    )

    def data_files(self) -> list[DataFile]:
        """See :class:`Load`."""
        return [
            DataFile(self.file, read=INSTANCE_FORMATS[self.format].read),
            *list_companion_files(self.format, self.file),
        ]


def list_companion_files(trace_format: str, file: str) -> list[DataFile]:
    """Return the extra data files that a VM trace in this format needs."""
    return [DataFile(derive_fragments_name(file), derived=True)] if trace_format == "opendc" else []

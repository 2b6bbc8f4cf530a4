"""The loads of a scenario: one model for each kind, and the table of all kinds.

The models of Pangu's clients are here, the others in files of their own. What all loads share is in ``paced_config``.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Annotated, Any, Literal, Union

from pydantic import Field, model_validator

from feitian_sim.faults.attack.config import AttackLoad, KeyRotationLoad
from feitian_sim.fuxi.loads.config import FuxiJobsLoad, FuxiTraceLoad
from feitian_sim.fuxi.loads.service_config import FuxiServiceLoad
from feitian_sim.hardware import TrafficClass
from feitian_sim.kernel import Duration, DurationDistribution, Size, SizeDistribution, StrictModel, written
from feitian_sim.kernel.deferred import Deferred
from feitian_sim.operations.maintenance_config import MaintenanceLoad
from feitian_sim.pangu.loads.block_history_config import BlockHistoryLoad
from feitian_sim.pangu.loads.online_config import OnlineLoad
from feitian_sim.runtime.subsystem import LoadKind
from feitian_sim.services.ace.loads.config import WebLoad
from feitian_sim.services.ecs.loads.config import InstancesLoad, InstanceTraceLoad
from feitian_sim.services.ecs.loads.packing_config import PackingLoad
from feitian_sim.services.odps.loads.config import OdpsQueriesLoad
from feitian_sim.services.oss.loads.config import ObjectsLoad, ObjectTraceLoad
from feitian_sim.services.ots.loads.config import YcsbLoad
from feitian_sim.services.rds.loads.config import RdsBankLoad, RdsOltpLoad
from feitian_sim.workloads.history_config import (
    DashboardHistoryLoad,
    FileHistoryLoad,
    LogHistoryLoad,
    NuwaHistoryLoad,
    ObjectHistoryLoad,
    TableHistoryLoad,
)
from feitian_sim.workloads.nuwa.config import NuwaLoad
from feitian_sim.workloads.nuwa.lock_config import LockLoad
from feitian_sim.workloads.paced_config import Arrival, Load, PacedLoad, weight
from feitian_sim.workloads.popularity_config import Popularity
from feitian_sim.workloads.rpc.config import RpcLoad
from feitian_sim.workloads.wrong_requests.config import WrongRequestsLoad

_POPULARITY = "Which file: uniform (default), or {kind: zipf, exponent: 0.99}."


class ClientLoad(PacedLoad):
    """What the loads of Pangu clients share."""

    traffic_class: TrafficClass = Field(
        default="normal",
        alias="class",
        description="Class of its transfers on disks and network cards: online, normal or background (no unit); default "
        "normal. Source: set by the experiment; cluster.sharing has the weights.",
    )


class WriteLoad(ClientLoad):
    """New files, written from beginning to end."""

    kind: Literal["write"]
    file_size: SizeDistribution = Field(description="Size of each file: 1GiB, or a distribution.")
    write_size: Size | None = Field(
        default=None, gt=0, description="Bytes of each write request, one after the other. Default: a chunk each."
    )


class ReadLoad(ClientLoad):
    """Reads of files that are there."""

    kind: Literal["read"]
    read_size: SizeDistribution | None = Field(
        default=None, description="Bytes of each read, at a uniformly drawn offset. Default: the whole file."
    )
    over: str = Field(default="dataset", description="Whose files: dataset, or the name of a load. Default dataset.")
    popularity: Popularity = Field(default=written("uniform"), description=_POPULARITY)


class AppendLoad(ClientLoad):
    """Record appends to a few files that all clients share."""

    kind: Literal["append"]
    record_size: SizeDistribution = Field(description="Size of each record: 64KiB, or a distribution.")
    files: int = Field(
        default=1,
        ge=1,
        description="How many files the load creates and appends to; default 1. Source: the one shared log of "
        "GFS, SOSP 2003, sec. 6.1.3.",
    )
    popularity: Popularity = Field(default=written("uniform"), description=_POPULARITY)


class MixRatios(StrictModel):
    """Relative frequencies of operations."""

    read: float = weight("reads")
    write: float = weight("writes of new files")
    append: float = weight("record appends")
    snapshot: float = weight("snapshots of the files that are appended to")
    truncate: float = weight("truncations of the files that are appended to, to a drawn size")
    rename: float = weight("renamings of files written or snapshotted")
    delete: float = weight("deletions of files written or snapshotted")

    @model_validator(mode="after")
    def _something(self) -> MixRatios:
        if self.read + self.write + self.append <= 0:
            raise ValueError("one of read, write and append needs a weight above 0")
        if self.snapshot + self.truncate and not self.append:
            raise ValueError("snapshot and truncate are for files that are appended to: append needs a weight above 0")
        if self.rename + self.delete and not self.write + self.snapshot:
            raise ValueError("rename and delete need files: write or snapshot needs a weight above 0")
        return self


class MixLoad(ClientLoad):
    """Reads, writes and appends in given proportions."""

    kind: Literal["mix"]
    ratios: MixRatios = Field(description="Weights: {read: 0.8, write: 0.2}.")
    file_size: SizeDistribution | None = Field(default=None, description="Needed when ratios.write is above 0.")
    record_size: SizeDistribution | None = Field(default=None, description="Needed when ratios.append is above 0.")
    read_size: SizeDistribution | None = Field(default=None, description="Of each read. Default: the whole file.")
    files: int = Field(default=1, ge=1, description="How many files the appends go to. Default 1.")
    over: str = Field(
        default="dataset", description="Whose files are read: dataset, own, or the name of a load. Default dataset."
    )
    popularity: Popularity = Field(default=written("uniform"), description=_POPULARITY)

    @model_validator(mode="after")
    def _sizes_given(self) -> MixLoad:
        if self.ratios.write and self.file_size is None:
            raise ValueError("file_size is needed: ratios.write is above 0")
        if self.ratios.append and self.record_size is None:
            raise ValueError("record_size is needed: ratios.append is above 0")
        return self


class FlowsLoad(Load):
    """Replay of a flow trace over the network alone: columns id, start_s, src, dst, bytes."""

    kind: Literal["flows"]
    file: str = Field(
        description="CSV, plain or .gz; machines are numbered through the racks. Looked for beside the scenario, in "
        "--data DIR, $FEITIAN_DATA, ../shared/data."
    )
    offset: Duration = Field(
        default=written("0s"),
        description="Time of the trace (start_s) at which the load starts; earlier flows are left out. Default 0s.",
    )


class RequestsLoad(Load):
    """Requests to one machine's cores: a queue with c servers, for comparison with closed forms (M/M/c)."""

    kind: Literal["requests"]
    arrival: Arrival = Field(description="{kind: poisson, rate: 80/s}.")
    service: DurationDistribution = Field(description="Time on a core: {kind: exponential, mean: 10ms}.")
    machine: str = Field(default="r0/m0", description="Whose cores. Default r0/m0.")
    stop: Duration | None = Field(default=None, description="No request arrives after this. Default: the end.")
    limit: int | None = Field(default=None, ge=1, description="Requests in all. Default: no limit.")


#: Every kind of load, in the order in which messages and ``explain`` list them.
KINDS: tuple[LoadKind, ...] = (
    LoadKind(WriteLoad, "feitian_sim.pangu.loads.file_operations:FileLoad", needs=("pangu",)),
    LoadKind(ReadLoad, "feitian_sim.pangu.loads.file_operations:FileLoad", needs=("pangu",)),
    LoadKind(AppendLoad, "feitian_sim.pangu.loads.file_operations:FileLoad", needs=("pangu",)),
    LoadKind(MixLoad, "feitian_sim.pangu.loads.file_operations:FileLoad", needs=("pangu",)),
    LoadKind(OnlineLoad, "feitian_sim.pangu.loads.online:OnlineProcesses", needs=("pangu",)),
    LoadKind(FlowsLoad, "feitian_sim.workloads.hardware.flows:FlowReplay"),
    LoadKind(RequestsLoad, "feitian_sim.workloads.hardware.request_queue:RequestQueue"),
    LoadKind(NuwaLoad, "feitian_sim.workloads.nuwa.clients:NuwaClients", needs=("nuwa",)),
    LoadKind(NuwaHistoryLoad, "feitian_sim.workloads.nuwa.history:NuwaHistory", needs=("nuwa",)),
    LoadKind(FileHistoryLoad, "feitian_sim.pangu.loads.file_history:FileHistory", needs=("pangu",)),
    LoadKind(LogHistoryLoad, "feitian_sim.pangu.loads.log_history:LogHistory", needs=("pangu",)),
    LoadKind(BlockHistoryLoad, "feitian_sim.pangu.loads.block_history:BlockHistory", needs=("pangu",)),
    LoadKind(TableHistoryLoad, "feitian_sim.services.ots.loads.table_history:TableHistory", needs=("ots",)),
    LoadKind(DashboardHistoryLoad, "feitian_sim.shennong.loads.dashboard_history:DashboardHistory", needs=("shennong",)),
    LoadKind(ObjectHistoryLoad, "feitian_sim.services.oss.loads.object_history:ObjectHistory", needs=("oss",)),
    LoadKind(LockLoad, "feitian_sim.workloads.nuwa.locks:LockClients", needs=("nuwa",)),
    LoadKind(RpcLoad, "feitian_sim.workloads.rpc.calls:RpcProcesses"),
    LoadKind(AttackLoad, "feitian_sim.faults.attack.load:Attack", needs=("nuwa",)),
    LoadKind(KeyRotationLoad, "feitian_sim.authority.loads.key_rotation:KeyRotation", needs=("nuwa",)),
    LoadKind(FuxiJobsLoad, "feitian_sim.fuxi.loads.jobs:FuxiJobs", needs=("fuxi",)),
    LoadKind(FuxiTraceLoad, "feitian_sim.fuxi.loads.jobs:FuxiTrace", needs=("fuxi",)),
    LoadKind(FuxiServiceLoad, "feitian_sim.fuxi.loads.service:FuxiService", needs=("fuxi", "pangu")),
    LoadKind(YcsbLoad, "feitian_sim.services.ots.loads.ycsb:YcsbClients", needs=("ots",)),
    LoadKind(ObjectsLoad, "feitian_sim.services.oss.loads.objects:ObjectClients", needs=("oss",)),
    LoadKind(PackingLoad, "feitian_sim.services.ecs.loads.packing:InstancePacking"),
    LoadKind(ObjectTraceLoad, "feitian_sim.services.oss.loads.objects:ObjectTrace", needs=("oss",)),
    LoadKind(InstancesLoad, "feitian_sim.services.ecs.loads.instances:InstanceUsers", needs=("ecs",)),
    LoadKind(InstanceTraceLoad, "feitian_sim.services.ecs.loads.instances:InstanceTrace", needs=("ecs",)),
    LoadKind(RdsOltpLoad, "feitian_sim.services.rds.loads.oltp:OltpClients", needs=("rds",)),
    LoadKind(RdsBankLoad, "feitian_sim.services.rds.loads.bank:BankClients", needs=("rds",)),
    LoadKind(OdpsQueriesLoad, "feitian_sim.services.odps.loads.queries:QueryClients", needs=("odps",)),
    LoadKind(WebLoad, "feitian_sim.services.ace.loads.web:WebVisitors", needs=("ace",)),
    LoadKind(WrongRequestsLoad, "feitian_sim.workloads.wrong_requests.load:WrongRequests"),
    LoadKind(MaintenanceLoad, "feitian_sim.operations.maintenance:Maintenance"),
)


def any_of(kinds: Iterable[LoadKind]) -> Any:
    """The type of a load of any of these kinds, told apart by ``kind``."""
    return Annotated[Union[tuple(kind.config for kind in kinds)], Deferred()]  # noqa: UP007


if TYPE_CHECKING:
    LoadConfig = Load
else:
    #: Any load of a scenario.
    LoadConfig = any_of(KINDS)

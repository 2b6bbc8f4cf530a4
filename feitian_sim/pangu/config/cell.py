"""Configuration of Pangu: replication, placement, leases, heartbeats, repair, hot chunks, and the preloaded
dataset."""

import re
from typing import Annotated, Any, Literal

import numpy as np
import numpy.typing as npt
from pydantic import (
    Field,
    PrivateAttr,
    SerializerFunctionWrapHandler,
    ValidationInfo,
    ValidatorFunctionWrapHandler,
    WithJsonSchema,
    field_validator,
    model_serializer,
    model_validator,
)

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.hardware.location import FirstLeader
from feitian_sim.kernel import (
    Bandwidth,
    Duration,
    Ratio,
    ScenarioError,
    Size,
    SizeDistribution,
    Stream,
    StrictModel,
    mark_as_text,
)
from feitian_sim.kernel.settings.knobs import Cost, IfDefault, Interval, OneOf, Threshold, Times
from feitian_sim.kernel.settings.marks import Acts, Basis, Recovery, WaitsWith
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.types import keep_defaults
from feitian_sim.kuafu.client_policy import ClientPolicyConfig, create_client_field
from feitian_sim.pangu.config.dispatch import compute_periodic_wait_ns
from feitian_sim.pangu.config.growth import GrowthText
from feitian_sim.pangu.config.listed_groups import ListedGroups
from feitian_sim.pangu.config.throttle import Throttle, ThrottleConfig
from feitian_sim.pangu.crush.map_file import ImportedPools, MapFile
from feitian_sim.pangu.redundancy import Redundancy, Replication, parse_redundancy
from feitian_sim.pangu.redundancy.custom import resolve_custom_code
from feitian_sim.replog import ReplogConfig
from feitian_sim.runtime.admission import REORDERING, HandlerAdmissionConfig

#: A minimum of pieces, relative to the data pieces.
_SPARE = r"^k(?: ?\+ ?(\d{1,2}))?$"
#: The value of ``min_pieces`` that follows the scheme as the default of Ceph's ``min_size`` does.
_CEPH_MIN_SIZE = "ceph"
#: The placement policies that checks draw. Those that map groups of chunks have the most logic of their own.
_PLACEMENTS = IfDefault(
    *("rack-spread", "random", "hdfs", "copyset", "two-choices", "available-space", "tiered", "node-group", "cell"),
    *({"kind": kind, "balancer": balancer} for kind in ("crush", "crush", "rendezvous") for balancer in (True, False)),
)


def _parse_scheme(value: str | dict[str, Any]) -> Redundancy:
    return parse_redundancy(value) if isinstance(value, str) else resolve_custom_code(value)


class HeartbeatConfig(StrictModel):
    """Heartbeats of chunk servers, and the timeout after which a server is declared dead."""

    every: Annotated[Duration, Times(0.5), Recovery.WAITS] = Field(
        default=mark_as_text("3s"), gt=0, description="Between heartbeats; default 3s. Source: HDFS, MSST 2010, sec. 2."
    )
    timeout: Annotated[Duration, Times(0.75), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("15m"),
        gt=0,
        description="Silence after which a server is dead; default 15m. Source: Ford et al., OSDI 2010: GFS waits "
        "15 minutes, within which 90 % of outages end.",
    )
    detector: str | dict[str, Any] = Field(
        default="fixed-timeout",
        description="What decides that a silent server is dead: fixed-timeout, or file.py:Class, which may decide sooner "
        "than pangu.heartbeat.timeout but not later; default fixed-timeout. Source: HDFS, MSST 2010, sec. 2.",
    )
    scan: Annotated[Duration, Times(0.5, 2), Acts.DELAY] = Field(
        default=mark_as_text("1s"),
        gt=0,
        description="The master checks for silent servers at multiples of this; or half-timeout: half of what the "
        "timeout leaves after ten heartbeats, as in HDFS; default 1s. Source: a fraction of the heartbeat, so that "
        "detection is not delayed by it.",
    )
    detects_exit: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether a server is dead at once if its process ends while its machine runs, and so closes its "
        "connections (no unit); default false. Source: GFS and HDFS wait for the timeout; osd_fast_fail_on_connection_"
        "refused of Ceph is true.",
    )
    avoids_stale: Annotated[bool, OneOf(False)] = Field(
        default=True,
        description="Whether the master places no new data on a server that has missed three heartbeats, if "
        "pangu.min_pieces or pangu.coding.on_write is set (no unit); default true. Source: "
        "dfs.namenode.avoid.write.stale.datanode of HDFS, where it is false.",
    )
    elide: bool = Field(
        default=True,
        description="Whether heartbeats that certainly arrive take no events (equal detection times); default true. "
        "None are elided beside a write load that deletes its files, or for a detector that observes them. Source: "
        "design rule 5.",
    )

    @field_validator("scan", mode="wrap")
    @classmethod
    def _resolve_scan_interval(cls, given: Any, validate: ValidatorFunctionWrapHandler, info: ValidationInfo) -> int:
        if given != "half-timeout":
            scan_ns: int = validate(given)
            return scan_ns
        every_ns: int = info.data.get("every", 1)
        timeout_ns: int = info.data.get("timeout", 0)
        return max(every_ns, (timeout_ns - 10 * every_ns) // 2)


class SpreadConfig(StrictModel, OneValue):
    """The most replicas of a chunk, or pieces of a stripe, in one failure domain of each level."""

    zone: int | None = Field(
        default=None, ge=1, description="Most in one zone (count); default: no limit. Source: set by the experiment."
    )
    power_domain: int | None = Field(
        default=None,
        ge=1,
        description="Most in one power domain (count); default: no limit. Source: set by the experiment.",
    )
    rack: int | None = Field(
        default=None, ge=1, description="Most in one rack (count); default: no limit. Source: set by the experiment."
    )
    machine: int = Field(
        default=1,
        ge=1,
        description="Most pieces of a stripe on one machine, each on its own disk (count); replicas never share a "
        "machine; default 1. Source: the failure domain of Ceph's default rule is the host.",
    )


class RepairConfig(ThrottleConfig):
    """Repair: how missing replicas are restored, and how much load that may cause."""

    order: Literal["priority", "fifo"] = Field(
        default="priority",
        description="Which chunk first: fewest copies left, or longest waiting; default priority. Source: GFS, SOSP "
        "2003, sec. 4.3.",
    )
    disk_share: Annotated[Ratio | None, IfDefault("50%", "100%"), Acts.THROTTLE] = Field(
        default=None,
        gt=0,
        description="per_cluster of repairs as a share of the live disks (ratio); default: no limit. Source: the preset "
        "gfs has 20%, from SOSP 2003, sec. 6.2.5.",
    )
    starts_per_server: Annotated[int | None, IfDefault(4, 16), Acts.THROTTLE] = Field(
        default=None,
        ge=1,
        description="Repairs and drain moves that the master starts in each pangu.heartbeat.every, for each live server "
        "(count); default: no limit. Source: dfs.namenode.replication.work.multiplier.per.iteration of HDFS is 2.",
    )
    senders_only: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether per_server of repairs and drains limits only what a server sends, so that it may receive "
        "any number of copies (no unit). Not for the repairs of a code, or a rebalancer; default false. Source: HDFS "
        "counts dfs.namenode.replication.max-streams on the sender of a replica, and on the target of a rebuild.",
    )
    dispatch_cost: Annotated[Duration, Times(0, 2), Acts.PAUSE] = Field(
        default=mark_as_text("0s"),
        description="Mean time for which a repair or move occupies its slots without moving bytes, beyond its messages "
        "and seeks; default 0s. Source: set by the presets: Ceph sleeps after each object, HDFS waits for a heartbeat, "
        "and gfs has a fitted 1.9s.",
    )
    object_size: Annotated[Size | None, IfDefault("1MiB", "4MiB"), Acts.THROTTLE] = Field(
        default=None,
        gt=0,
        description="A repair or move pays dispatch_cost and pangu.commit_seeks for each object of at most this size, "
        "in size units; a piece of a code holds 1/k of each object; default: once for a chunk or piece. Source: Ceph "
        "recovers object by object, and RBD, CephFS and RGW cut their data into objects of 4MiB.",
        examples=["4MiB"],
    )
    map_interval: Annotated[Duration, OneOf("100ms", "1s")] = Field(
        default=mark_as_text("0s"),
        description="Shortest time between two maps of the cluster, in time units. Each backfilled placement group "
        "changes the map twice, and after each map a primary pays dispatch_cost for each of its waiting groups. A "
        "backfill also pays it three times to begin and end; default 0s: neither is paid. Source: Ceph's "
        "paxos_propose_interval is 1s.",
    )
    dispatch_spread: Ratio = Field(
        default=0.5,
        ge=0,
        le=1,
        description="Share of dispatch_cost by which that of a single repair or move varies, uniformly in both "
        "directions (ratio); with 0, copies that start together stay in lockstep; default 0.5. Source: own assumption.",
    )
    periodic_dispatch: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether each server starts copies only at regular times, twice dispatch_cost apart. A copy then "
        "waits for the next of these, in place of a random time, and a slot serves at most one copy in a period (no "
        "unit); default false. Source: a DataNode of HDFS gets its copies in the reply to its heartbeat.",
    )
    delay: Annotated[Duration, OneOf("20ms", "200ms"), Acts.PAUSE] = Field(
        default=mark_as_text("0s"),
        description="From finding that a replica is missing to restoring it, see also delays_last_copy; in time "
        "units; default 0s. Source: the timer of 15 minutes of GFS (Ford et al., OSDI 2010) lies in heartbeat.timeout; "
        "this one also covers disks.",
    )
    delays_last_copy: Annotated[bool, OneOf(True, False)] = Field(
        default=False,
        description="Whether delay also applies to a chunk with one copy, and to a stripe that can lose no further piece "
        "(no unit); default false. Source: own assumption; Ceph's mon_osd_down_out_interval applies to all.",
    )
    rack_needs_operator: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether the real system needs an operator to mark out a whole rack, and any disk while less than "
        "75 % of the disks are in. The simulation assumes one who does so after delay, and a run in which that happens "
        "warns (no unit); default false. Source: mon_osd_down_out_subtree_limit and mon_osd_min_in_ratio of Ceph.",
    )
    lazy_below: int | None = Field(
        default=None,
        ge=2,
        description="Restore a chunk only once fewer copies than this are left, and then all of them; a stripe "
        "once fewer further losses than this destroy data (count); default: as soon as one is missing. Source: lazy "
        "recovery, Silberstein et al., SYSTOR 2014.",
    )
    source: Annotated[Literal["least-busy", "random", "same-rack"], OneOf("least-busy", "random", "same-rack")] = Field(
        default="least-busy",
        description="From which copy: the server with the fewest clones, any, or one on the target's rack if there is "
        "one; default least-busy. Source: HDFS, chooseSourceDatanodes, prefers servers that are not busy.",
    )
    target: Annotated[Literal["policy", "same-rack"], OneOf("policy", "same-rack")] = Field(
        default="policy",
        description="Among which servers with a free slot the placement policy chooses: all, or those on the rack of a "
        "source if its rule allows any there, so that fewer bytes cross racks; default policy. Source: the platform's "
        "design.",
    )
    weight: Annotated[float, Times(0.5, 4), Acts.THROTTLE] = Field(
        default=1.0,
        gt=0,
        le=100,
        description="Share of a link that a clone gets beside a client's transfer (ratio); default 1. The "
        "weights of their classes come on top (cluster.sharing). Source: max-min fair sharing between equals; below 1 "
        "repair yields to the foreground.",
    )
    retry_after: Annotated[Duration, Times(0.25, 0.5), Recovery.WAITS] = Field(
        default=mark_as_text("30s"),
        gt=0,
        description="A chunk that could not be repaired is tried again after this, or as soon as a server of the failed "
        "copy is declared dead; default 30s. Source: ten heartbeats.",
    )

    def compute_object_bytes(self, data_count: int) -> int:
        """Return the bytes of an object in one of ``data_count`` data pieces; 0 if a chunk or piece is one object."""
        return -(-(self.object_size or 0) // data_count)

    def count_objects(self, size_bytes: int, data_count: int) -> int:
        """Return the objects in a replica, or in a piece of a code with ``data_count`` data pieces."""
        object_bytes = self.compute_object_bytes(data_count)
        return max(1, -(-size_bytes // object_bytes)) if object_bytes else 1

    def compute_dispatch_ns(self, size_bytes: int, data_count: int = 1) -> int:
        """Return the mean dispatch cost of copying a replica, or a piece of a code with ``data_count`` data pieces."""
        return self.dispatch_cost * self.count_objects(size_bytes, data_count)

    def draw_dispatch_ns(self, stream: Stream, size_bytes: int, data_count: int = 1, *, server: int, now_ns: int) -> int:
        """Draw the dispatch cost of one repair or move that ``server`` runs; see :meth:`compute_dispatch_ns`."""
        mean_ns = self.compute_dispatch_ns(size_bytes, data_count)
        if self.periodic_dispatch:
            return compute_periodic_wait_ns(mean_ns, server, now_ns)
        return int(mean_ns * (1 + self.dispatch_spread * (2 * stream.uniform() - 1)))

    def count_cluster_slots(self, live_disks: npt.NDArray[np.int64]) -> int:
        """Return the limit on concurrent clones in the cluster, or ``UNLIMITED``, given each live server's disks."""
        if self.per_cluster is not None or self.disk_share is None:
            return super().count_cluster_slots(live_disks)
        # Rounded up, ignoring floating-point error.
        return max(1, -(-int(int(live_disks.sum()) * self.disk_share * 1000) // 1000))


class CodingConfig(StrictModel):
    """When and how fast data is erasure-coded, if ``pangu.redundancy`` is a code."""

    on_write: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether clients code a file as they write it, and stripe it over all data pieces, as in Ceph, "
        "MinIO and HDFS. Otherwise it is written with pangu.replicas, and whole chunks are coded later (no "
        "unit); default false. Source: the platform's design; Huang et al., "
        "ATC 2012, sec. 4.2.",
    )
    stripe_unit: Annotated[Size | None, IfDefault("4KiB", "87382B", "1MiB")] = Field(
        default=None,
        gt=0,
        description="With on_write: the consecutive bytes of a file that go to one data piece before the next piece "
        "takes its turn, in size units. A read accesses each piece of which it covers a unit, and a stripe that cannot "
        "be decoded is lost whole. It applies to the dataset too; default none: each piece is one contiguous part of "
        "its file. Source: state yours; Ceph has 4KiB (osd_pool_erasure_code_stripe_unit), and HDFS cells of 1MiB.",
        examples=["4KiB", "1MiB"],
    )
    delay: Annotated[Duration, Times(0.25, 2), Acts.PAUSE, WaitsWith("pangu.code")] = Field(
        default=mark_as_text("5m"),
        description="How long a chunk stays replicated after it is sealed (of a log file: after the log is), in time "
        "units; default 5m. Source: own assumption: short-lived files are gone by then; Azure codes sealed extents "
        "lazily (Huang et al., ATC 2012).",
    )
    per_cluster: Annotated[int, OneOf(4, 8), Acts.THROTTLE] = Field(
        default=32,
        ge=1,
        description="Stripes that are being coded at once (count); none starts while repairs run; default 32. Source: "
        "own assumption: about 1 GB/s of data at the default rate.",
    )
    rate: Annotated[Bandwidth, Times(2, 8), Acts.THROTTLE] = Field(
        default=mark_as_text("100MB/s"),
        gt=0,
        description="Bandwidth limit of all reads of one stripe, and then of its writes; default 100MB/s. Source: "
        "two clones at pangu.repair.rate.",
    )
    core_rate: Annotated[Bandwidth, Basis.MEASURED] = Field(
        default=mark_as_text("8GB/s"),
        gt=0,
        description="Input that one core encodes or decodes, also for repairs and degraded reads, in bandwidth units; "
        "default 8GB/s. Source: ISA-L with AVX2 encodes 6+3 at 8.4 GB/s (ceph/ceph, pull request 59494).",
    )
    repair_plan: str | dict[str, Any] = Field(
        default="direct",
        description="How the data that rebuilds a piece reaches its new server: direct, from each piece that is read, or "
        "file.py:Class; default direct. Source: HDFS and Ceph decode on one server.",
    )

    def compute_cpu_ns(self, input_bytes: int) -> int:
        """Return the time in which one core codes ``input_bytes``."""
        return 8 * input_bytes * 1_000_000_000 // self.core_rate


class DrainConfig(ThrottleConfig):
    """Draining and decommissioning: how servers are emptied, and how much load that may cause."""

    retry_after: Annotated[Duration, Times(0.25, 0.5), WaitsWith("operations", "dayu")] = Field(
        default=mark_as_text("30s"),
        gt=0,
        description="A chunk that could not be moved is retried after this; default 30s. Source: "
        "dfs.namenode.decommission.interval of HDFS.",
    )
    linger: Annotated[Duration, Times(0.25, 0.5), WaitsWith("operations", "dayu")] = Field(
        default=mark_as_text("60s"),
        description="A decommissioned machine is switched off this long after its last chunk has left, so that clients "
        "with cached locations get an error, not a timeout; default 60s. Source: pangu.client.location_cache_ttl.",
    )


class DatasetConfig(StrictModel):
    """Files that exist when the simulation starts, placed by the policy."""

    # 0 where it is left out, until the scenario is loaded.
    bytes: Size = Field(
        default_factory=int,
        validate_default=False,
        gt=0,
        description="Size of all files together, each counted once, in size units; no default, but fill, or the column "
        "fill of cluster.machine_list, may give it.",
    )
    fill: Annotated[Ratio, Field(gt=0, lt=1)] | None = Field(
        default=None,
        description="In place of bytes: the share of the raw capacity that the files take, with redundancy and padding "
        "(ratio), as in 70%. Machines that join during the run do not count; default: bytes gives the size.",
    )
    growth: GrowthText | None = Field(
        default=None,
        description="How the data grows, for the time until full and the purchase of `feitian assess`: by a share that "
        "compounds, or by a size, per day, week, month or year. A run keeps today's data; default none. Source: state "
        "yours.",
        examples=["4%/month", "50%/year", "20TB/month"],
    )
    file_size: SizeDistribution = Field(
        default=mark_as_text("1GiB"), description="Size of each file: a size or a distribution; default 1GiB."
    )
    filled_by: str | dict[str, Any] | None = Field(
        default=None,
        description="The design that caused the fills in cluster.machine_list: a placement policy with any of its "
        "options, redundancy and spread, as in {kind: hdfs, redundancy: replicas-3, spread: {rack: 2}}. With other "
        "values of these, or with cluster.added, the dataset is placed afresh; default: the fills hold under any design.",
    )

    @model_validator(mode="after")
    def _check_one_size(self) -> DatasetConfig:
        if self.bytes and self.fill is not None:
            raise ValueError("bytes and fill both give the size of the dataset: keep one of them")
        return self

    @model_serializer(mode="wrap")
    def _dump_one_size(self, dump: SerializerFunctionWrapHandler) -> dict[str, Any]:
        """Leave out the bytes that follow from a fill, so that a stored scenario keeps the fill on another cluster."""
        data: dict[str, Any] = dump(self)
        data.pop("fill" if self.fill is None else "bytes", None)
        return data


class FullAtConfig(StrictModel):
    """The fills at which a disk takes no more data. The dataset may start above them."""

    copies: Annotated[Ratio, IfDefault("90%")] = Field(
        default=mark_as_text("100%"),
        gt=0,
        le=1,
        description="No repair, drain or rebalancing fills a disk beyond this (ratio); default 100%. Source: state "
        "yours; Ceph's backfillfull_ratio is 90%.",
    )
    writes: Annotated[Ratio, IfDefault("95%")] = Field(
        default=mark_as_text("100%"),
        gt=0,
        le=1,
        description="No write of a client fills a disk beyond this (ratio); default 100%. Source: state yours; Ceph's "
        "full_ratio is 95%.",
    )
    stops_all_writes: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether no chunk is created while any disk has no room to write one; otherwise writes go to the "
        "other disks (no unit); default false. Source: the platform's design; one full OSD stops the pools of Ceph.",
    )


class ScrubConfig(StrictModel):
    """Reading all replicas in the background, to find damage."""

    every: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("14d"),
        gt=0,
        description="Each replica is checked once in this time; default 14d. Source: HDFS, MSST 2010, sec. 5.",
    )


class ClientConfig(ClientPolicyConfig):
    """Clients: their deadlines and retries."""

    deadline: Duration = create_client_field(
        "deadline",
        "10m",
        "above every restart simulated",
        note="Writes to logs and blocks notice it only when they change replicas, after their slow_after.",
    )
    attempt_timeout: Annotated[Duration | None, Recovery.WAITS] = create_client_field(
        "attempt_timeout",
        None,
        "call_deadline and data_deadline apply",
        note="It shortens both of those; a read that then goes to another replica is a further attempt.",
    )
    attempts: int | None = create_client_field(
        "attempts",
        None,
        "own assumption: the deadline ends the retries",
        note="Each request after a timeout, a rejection or damaged data is a further attempt, also at another replica, "
        "so 1 rules out failover; hedged and tied requests are not attempts.",
    )
    backoff_max: Annotated[Duration, Recovery.WAITS] = create_client_field("backoff_max", "10s", "gRPC's order")
    call_deadline: Annotated[Duration, Times(0.75), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("10s"), gt=0, description="For one call without data; default 10s. Source: three heartbeats."
    )
    data_deadline: Annotated[Duration, Times(0.75), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("60s"),
        gt=0,
        description="For one call that moves a chunk; of a read it bounds the silence, so that a reader among many is "
        "slow but does not restart; default 60s. Source: a chunk at 1 MB/s; dfs.client.socket-timeout of HDFS.",
    )
    avoid: Annotated[Duration, Times(0.25, 0.5), Recovery.WAITS] = Field(
        default=mark_as_text("60s"),
        description="A server that did not answer is excluded from writes and tried last in reads for this long; with "
        "0s, only from the write that it has failed; default 60s. Source: a lease, within which the master finds it "
        "silent; HDFS-13571 for the mechanism.",
    )
    location_cache_ttl: Annotated[Duration, Interval(), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("60s"),
        description="How long a client caches the locations of a file's chunks; default 60s. Source: GFS, sec. "
        "2.3: until the information expires; for how long is not published, a lease's time is assumed.",
    )
    replica_selection: str | dict[str, Any] = Field(
        default="nearest",
        description="The order in which a read tries the replicas: nearest, or file.py:Class; default nearest. Source: "
        "HDFS, MSST 2010, sec. 3.",
    )
    via_primary: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether clients exchange data only with the primary of a chunk or stripe: the first server of "
        "its placement group that holds a piece, or else the first on which it was placed. The primary serves "
        "the reads of a replicated chunk, and gathers those of a stripe. It receives all of a write, and then sends it "
        "to each other server. Log files are still written directly (no unit); default false: clients read any replica "
        "or piece, and write through a pipeline or to each server. Source: primary-copy replication in Ceph, Weil et "
        "al., PDSW 2007, sec. 3.1.",
    )
    hedge: Annotated[Ratio | None, OneOf("50%", "90%")] = Field(
        default=None,
        gt=0,
        lt=1,
        description="A read that takes longer than this share of the client's earlier reads of such a size is also sent "
        "to a second replica (or decoded from its stripe), and the first answer counts; default: one replica is read at "
        "a time. Source: Dean and Barroso, The Tail at Scale, CACM 2013, who propose 95%.",
    )
    tie: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether each read is also sent to a second replica after two network round trips; the request "
        "that a disk starts first cancels the other. An erasure-coded chunk is tied to the reads that decode it, which "
        "costs several disk reads whenever it waits (no unit); default false. Source: as hedge.",
    )


class RequestConfig(StrictModel):
    """Fixed cost of one request at a chunk server, in addition to message, disk and transfer times.

    It grows when the server or its machine is slow.
    """

    read_cost: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("0s"),
        description="Between a read request and the first byte, in time units; default 0s. Source: to be fitted to a "
        "system that is measured; about 80ms for 4 MB on the servers of GFS, SOSP 2003, sec. 6.1.",
    )
    write_cost: Annotated[Duration, Cost()] = Field(
        default=mark_as_text("0s"),
        description="Of each write request at the primary, within its turn, so that requests for one chunk pay one "
        "after the other, in time units; default 0s. Source: as read_cost; about 75ms for 1 MB there.",
    )


class LogFileConfig(StrictModel):
    """Settings for log files, whose client writes directly to all replicas."""

    acknowledged_by: Literal["all", "majority", "first"] = Field(
        default="all",
        description="How many replicas must have an append on their disks before it is acknowledged: all, more than "
        "half, or the first to answer, which loses the append if the master seals the chunk while only a silent "
        "replica has it; default all. Source: Pangu returns after two of three where latency matters "
        "(Li et al., FAST 2023).",
    )
    slow_after: Annotated[Duration, Times(0.25, 0.5), Acts.DELAY] = Field(
        default=mark_as_text("300ms"),
        gt=0,
        description="A replica with pending appends that is silent this long is dropped: the log continues in a new "
        "chunk without it; in time units; default 300ms. Source: dfs.datanode.slow.io.warning.threshold.ms of HDFS.",
    )

    def count_needed_replicas(self, replicas: int) -> int:
        """The number of replicas that must have an append before it is acknowledged."""
        return {"all": replicas, "majority": replicas // 2 + 1, "first": 1}[self.acknowledged_by]


class BlockFileConfig(StrictModel):
    """Random access files: reads and writes of blocks anywhere, by one client at a time."""

    slow_after: Annotated[Duration, Times(0.5), Acts.DELAY] = Field(
        default=mark_as_text("1s"),
        gt=0,
        description="A replica that has been silent for this long is excluded and replaced; a flush has as long for "
        "each MiB; in time units; default 1s. Source: own assumption: above the queue of a busy disk, since a new "
        "replica costs a copy of the chunk.",
    )
    unflushed: Annotated[Size, Threshold("4KiB", "256KiB")] = Field(
        default=mark_as_text("16MiB"),
        gt=0,
        description="A client that has written this much to a chunk since the last flush flushes it itself, in size "
        "units; default 16MiB. Source: own assumption: some tenths of a second of a disk's time.",
    )
    write_through: Annotated[bool, OneOf(True)] = Field(
        default=False,
        description="Whether each write takes a disk access on every replica and is durable when it is acknowledged, as "
        "in Ceph and Longhorn. Otherwise it is acknowledged from the cache, and one access serves all writes until a "
        "flush. Keep slow_after above the wait in a disk's queue (no unit); default false. Source: RFC 1813, sec. 3.3.7: "
        "unstable and stable writes.",
    )
    write_cpu: Annotated[Duration, Cost(), Acts.COST] = Field(
        default=mark_as_text("0s"),
        description="CPU time of a write of up to kuafu.bulk_above on each replica, beyond kuafu.cpu_per_message and on "
        "the same threads, in time units; default 0s. Source: to be fitted, as in the preset ceph-nvme.",
    )


class SurveyConfig(StrictModel):
    """Settings for the survey, a static analysis of the dataset's initial placement."""

    bursts: tuple[Ratio | int, ...] = Field(
        default=(mark_as_text("1%"), 3, 4, 5, 10, 20, 50),
        min_length=1,
        description="Servers that fail for good at one time: shares of all, or counts; the first is shown in tables; "
        "default 1%, then 3 to 50. Source: Cidon et al., ATC 2013: 0.5 to 1 % do not return after a power outage.",
    )
    fill_limit: Ratio = Field(
        default=0.85,
        gt=0,
        le=1,
        description="Fill that no disk should exceed, even after a failure domain is rebuilt (ratio). It sets the usable "
        "capacity in every command; default 85%. Source: mon_osd_nearfull_ratio of Ceph.",
    )
    racks_added: int = Field(
        default=1,
        ge=1,
        description="Racks added to measure how much data moves on growth (count); default 1. Source: the "
        "smallest step of growth.",
    )
    kind_added: str | None = Field(
        default=None,
        description="Kind of machine in these racks (a name of cluster.machines): each is filled as the first rack with "
        "machines of this kind; default: as the first rack. Source: set by the experiment.",
        examples=["new"],
    )

    def list_failure_counts(self, servers: int) -> tuple[int, ...]:
        """Return the distinct numbers of simultaneous server failures to analyse, up to the cluster size."""
        counts = [burst if isinstance(burst, int) else max(1, round(burst * servers)) for burst in self.bursts]
        return tuple(dict.fromkeys(count for count in counts if count <= servers))


class MasterLogConfig(ReplogConfig):
    """Configuration of the masters' replicated log."""

    nvram: bool = Field(
        default=True,
        description="Whether records go to a fast device of their own, so that a sync takes 0.1 ms and no time of the "
        "machine's log disk. They are still lost with that disk. Default true. Source: the edit log of HDFS and the "
        "monitors of Ceph are kept off the disks of data; GFS has machines for its master, SOSP 2003, sec. 6.1.",
    )


def _create_master_log_config() -> MasterLogConfig:
    """Return the default configuration of the masters' log, whose leader is elected through Nuwa.

    Standby masters need not learn at once that a record is committed: the next record usually carries that information,
    and a new leader finds out by itself. An HDFS standby reads the journal once a minute (dfs.ha.tail-edits.period).
    """
    return MasterLogConfig(self_elect=False, announce_after=mark_as_text("1s"))


class MasterElectionConfig(StrictModel):
    """Election of the active master."""

    session: Annotated[Duration, Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("4s"),
        gt=0,
        description="Session timeout in Nuwa, after which a master is replaced; default 4s. Source: the shortest session "
        "of ZooKeeper at its usual tick (2s); Mesos, NSDI 2011, sec. 6.5, fails its masters over in 4 to 8s this way.",
    )
    retry: Annotated[Duration, Times(0.5, 2)] = Field(
        default=mark_as_text("1s"),
        gt=0,
        description="An elected master that does not lead the log yet tries again after this; default 1s. Source: "
        "several elections of the log, each of some hundred milliseconds.",
    )
    resign_after: Annotated[Duration, Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="An elected master that cannot lead the log resigns after this; default 5s. Source: "
        "about a session, so that one that reaches Nuwa but no quorum of masters holds the cell up no longer than a "
        "dead one.",
    )


class HotConfig(StrictModel):
    """Settings for temporary copies of hot chunks: the read threshold and the maximum number of copies."""

    copies: Annotated[int, OneOf(1, 3)] = Field(
        default=10,
        ge=0,
        le=1000,
        description="Temporary copies of a chunk at most, beside its replicas (count); 0 leaves hot chunks alone; "
        "default 10. Source: mapreduce.client.submit.file.replication of Hadoop, for files that every task reads.",
    )
    window: Annotated[Duration, Times(0.5, 2), Recovery.WAITS] = Field(
        default=mark_as_text("5s"),
        gt=0,
        description="A server counts the reads of a chunk over this, in time units; default 5s. Source: own assumption: "
        "some reads of a chunk one after the other, so that a burst of a few is none.",
    )
    above: Annotated[int, OneOf(2, 4)] = Field(
        default=10,
        ge=1,
        description="A chunk with this many reads at one server within the window is hot there (count); default 10. "
        "Source: a disk of 150 MB/s reads 11 chunks of 64 MiB in 5s.",
    )
    idle: Annotated[Duration, Times(0.25, 0.5), Recovery.WAITS] = Field(
        default=mark_as_text("60s"),
        gt=0,
        description="A temporary copy that was not read for this long is dropped, in time units; default 60s. Source: "
        "as pangu.client.location_cache_ttl, so that a client with its location cached finds it.",
    )
    weight: float = Field(
        default=8.0,
        gt=0,
        le=100,
        description="Share of a link that making a temporary copy gets beside one reader's transfer (ratio); default 8. "
        "Source: own assumption: all readers win by it, and at an equal share it comes when they have all read.",
    )
    rate: Annotated[Bandwidth, Acts.THROTTLE] = Field(
        default=mark_as_text("100MB/s"),
        gt=0,
        description="Bandwidth limit for making one temporary copy; default 100MB/s. Source: twice "
        "pangu.repair.rate: it helps for as long as the chunk is read.",
    )


class PanguConfig(StrictModel):
    """The distributed file system."""

    model: Literal["explicit", "batched"] = Field(
        default="explicit",
        description="How the cell is simulated: explicit, with all its processes and messages; or batched, for years and "
        "petabytes: the dataset, failures, repairs, moves, read and write loads, Shennong and batched Fuxi, without "
        "messages; default explicit. Source: design rule 5.",
    )
    request_budget: int = Field(
        default=5_000_000,
        ge=1000,
        description="Batched model: about how many requests of a run are simulated one by one (count). If the loads have "
        "more, windows are simulated and weighted by time. A request of more than 16 disk accesses counts in proportion. "
        "A run whose sample falls short is repeated once with four times as many; "
        "default 5000000. Source: chosen; about 8,000 requests for each sampling interval. A run that uses all of "
        "them can take 40 CPU seconds or more.",
    )
    max_pieces: int | None = Field(
        default=None,
        ge=100,
        description="Batched model: the most replicas or pieces of the dataset that are simulated one by one (count). "
        "Above it, each row of the table stands for several chunks of the real size. A placement group keeps four rows, "
        "and a survey extrapolates. Default: all up to 2000000; then as many as keep repairs accurate, at most "
        "16000000 or 256 on each disk. Source: own measurement, `make accuracy`.",
        examples=[1_000_000],
    )
    masters: int = Field(
        default=3,
        ge=1,
        le=9,
        description="Masters, of which one is active and the others are standbys that apply its log (count); default "
        "3. Source: the platform's design.",
    )
    first_leader: FirstLeader = None
    log: Annotated[MasterLogConfig, keep_defaults(_create_master_log_config)] = Field(
        default_factory=_create_master_log_config, description="The masters' replicated log."
    )
    election: MasterElectionConfig = Field(
        default_factory=MasterElectionConfig, description="Choosing the active master."
    )
    replicas: int = Field(
        default=3,
        ge=1,
        le=8,
        description="Copies of each chunk (count); default 3. Source: the platform's design.",
    )
    redundancy: str | dict[str, Any] | None = Field(
        default=None,
        description="How sealed data is protected: replicas-3, which stands for pangu.replicas and wins over it; rs-6-3, "
        "a Reed-Solomon code of 6 chunks and 3 parities; lrc-12-2-2, a local reconstruction code with 2 local and 2 "
        "global parities; these with other numbers; or your own code of k chunks and m parities, as {kind: "
        "file.py:Class, k: 10, m: 4}. pangu.coding.on_write says when data is coded; default: "
        "pangu.replicas. Source: Huang et al., ATC 2012.",
        examples=["replicas-3", "rs-6-3", "lrc-12-2-2"],
    )
    coding: CodingConfig = Field(default_factory=CodingConfig, description="When and how fast data is coded.")
    min_pieces: Annotated[
        int | None,
        IfDefault("k", "k+1", _CEPH_MIN_SIZE),
        WithJsonSchema({"type": ["integer", "string", "null"], "minimum": 1, "pattern": f"{_SPARE}|^{_CEPH_MIN_SIZE}$"}),
    ] = Field(
        default=None,
        description="Fewest replicas, or pieces of a stripe, with which a write succeeds if there is no place for "
        "more; repair adds the others later. Not for logs and random access files (count). If stated, a chunk or "
        "stripe with fewer live ones also blocks its reads, under every placement policy. So does new data whose "
        "computed location has fewer, as under crush and rendezvous. It can also be "
        "k, the data pieces (1 with replicas), k+1, which stays below all pieces, or ceph, which is half of the "
        "replicas, rounded up, and k+1 under a code; default: all. Source: the platform's design; Ceph's "
        "osd_pool_default_min_size.",
        examples=[2, "k", "k+1", _CEPH_MIN_SIZE],
    )
    allocation_unit: Annotated[Size, IfDefault("512B", "4KiB")] = Field(
        default=mark_as_text("1B"),
        gt=0,
        description="The space of each replica or piece is rounded up to a multiple of this, in size units; default 1B. "
        "Source: state yours; BlueStore has 4KiB, and had 64KiB on hard disks before Ceph 16.",
    )
    full_at: FullAtConfig = Field(default_factory=FullAtConfig, description="When a disk takes no more data.")
    commit_seeks: Annotated[int, OneOf(1, 2), Acts.COST] = Field(
        default=0,
        ge=0,
        le=100,
        description="Seeks with which a server commits a write of a file to a log on the same hard disk; concurrent "
        "writes share a commit, and a repair or move commits twice for each repair.object_size. Free on solid-state "
        "disks and with a nonvolatile_cache (count); default 0. Source: state yours; the preset ceph has 2, fitted to "
        "BlueStore on a disk without a write cache.",
    )
    chunk_size: Annotated[Size, Times(0.25, 0.5)] = Field(
        default=mark_as_text("64MiB"),
        gt=0,
        description="Largest chunk, in size units; default 64MiB. Source: the platform's design; GFS.",
    )
    spread: SpreadConfig | None = Field(
        default=None,
        description="Spread rule: the most replicas or pieces in one domain of each level (no unit); default: the "
        "placement policy's own rule. Source: the failure domains of CRUSH rules, Weil et al., SC 2006.",
        examples=[{"zone": 3, "rack": 1}],
    )
    placement: Annotated[str | dict[str, Any], _PLACEMENTS] = Field(
        default="pangu",
        description="Where replicas go: pangu, rack-spread, random, hdfs, copyset, two-choices, available-space, "
        "tiered, node-group, crush, rendezvous, cell, one with options as in {kind: copyset, "
        "scatter_width: 4}, or file.py:Class; default pangu. Source: the platform's design.",
    )
    lease: Annotated[Duration, Times(0.5), Acts.DELAY, Recovery.WAITS] = Field(
        default=mark_as_text("60s"),
        gt=0,
        description="How long a primary may order writes; default 60s. Source: GFS, sec. 3.1.",
    )
    writer_lease: Annotated[Duration, Times(0.5), Recovery.WAITS_IF_RAISED] = Field(
        default=mark_as_text("2m"),
        gt=0,
        description="The exclusive writer of a file can lose it to another client when it has sent no request to "
        "the master for this long, in time units; default 2m. Source: own assumption: twice pangu.lease, as "
        "an appending client calls at least once a lease; the soft limit of HDFS is 60s, of renewals of their own.",
    )
    reclaim_after: Annotated[Duration, Recovery.INDEPENDENT] = Field(
        default=mark_as_text("0s"),
        description="A deleted file keeps its chunks for this long and can be undeleted, in time units; default 0s: "
        "they are removed at once. Source: GFS, SOSP 2003, sec. 4.4.1, for the mechanism; it keeps them for three days.",
    )
    heartbeat: HeartbeatConfig = Field(default_factory=HeartbeatConfig, description="Detection of dead servers.")
    report_every: Annotated[Duration, Interval(), Recovery.INDEPENDENT] = Field(
        default=mark_as_text("1h"),
        gt=0,
        description="Between reports of a server about its replicas that have changed, in time units; default 1h. "
        "Source: HDFS, MSST 2010, sec. 2, for the interval; its later versions also report changes alone.",
    )
    repair: RepairConfig = Field(default_factory=RepairConfig, description="Restoring missing replicas.")
    rebalance: str | dict[str, Any] = Field(
        default="none",
        description="What moves replicas from fuller servers to emptier ones: none, threshold, two-choices, lazy, "
        "greedy, {kind: threshold, threshold: 5%}, or file.py:Class; default none. Source: the platform's design.",
    )
    rebalance_defaults: ThrottleConfig = Field(
        default_factory=ThrottleConfig,
        description="The limits of any rebalancer that does not state its own. They remain when its kind changes.",
    )
    drain: DrainConfig = Field(default_factory=DrainConfig, description="Emptying servers that are to go.")
    dataset: DatasetConfig | None = Field(default=None, description="Files that are there at the start.")
    page_cache: Annotated[Size | None, Acts.CAPACITY] = Field(
        default=None,
        description="Memory in which each chunk server keeps recently read and written data, in size units; scale it "
        "down with the dataset. It shrinks while workers and their cached output need the memory; "
        "default none, and 0B also turns off the advice to set it. Source: state yours.",
        examples=["32GiB"],
    )
    scrub: ScrubConfig | None = Field(default=None, description="Background checks; default none.")
    hot: HotConfig | None = Field(
        default=None, description="Temporary copies of chunks that are read by many; default: none are made."
    )
    log_file: LogFileConfig = Field(
        default_factory=LogFileConfig, description="Log files: small appends, acknowledged without the master."
    )
    block_file: BlockFileConfig = Field(
        default_factory=BlockFileConfig, description="Random access files: blocks that can be overwritten."
    )
    request: RequestConfig = Field(default_factory=RequestConfig, description="Fixed cost of a read and a write.")
    admission: Annotated[HandlerAdmissionConfig | None, OneOf(*REORDERING)] = Field(
        default=None,
        description="Admission control of each chunk server's reads; a rejected reader tries the next replica. Writes "
        "and background reads are exempt. Default: none, every read goes to its disk on arrival.",
    )
    survey: SurveyConfig | None = Field(
        default=None, description="Count what the layout of the dataset would survive and cost; default: not."
    )
    share_layout: bool = Field(
        default=False,
        description="Whether all runs of the batched model start from the layout and survey of run 0, which are then "
        "built once (no unit). Intervals over runs then leave out the chance of placement, and a run needs memory for a "
        "second table; default false. Source: set by the experiment.",
    )
    client: ClientConfig = Field(default_factory=ClientConfig, description="How clients call and retry.")
    snapshot_bytes_per_chunk: Size = Field(
        default=mark_as_text("64B"),
        description="What a chunk takes in the master's snapshot, in size units; default 64B. Source: GFS, sec. 2.6.1.",
    )

    _listed_groups: ListedGroups | None = PrivateAttr(default=None)
    _imported_pools: ImportedPools | None = PrivateAttr(default=None)

    @property
    def imported_pools(self) -> ImportedPools | None:
        """The CRUSH map of the file ``placement.map``, once the scenario is loaded."""
        return self._imported_pools

    def install_imported_pools(self, map_file: MapFile) -> None:
        """Keep the map of an import, and note in which respects this is still the design that was imported.

        Another redundancy is that of the first pool. The others keep their raw bytes, so the imported ``dataset.bytes``,
        which stands for all pools, becomes the amount that takes as much room. Raises ScenarioError.
        """
        design = map_file.design
        limits = None if self.spread is None else self.spread.model_dump(exclude_none=True)
        try:
            overhead_ratio = parse_redundancy(design.redundancy).data_share_ratio / self.scheme.data_share_ratio
        except ValueError as error:
            raise ScenarioError(f"design.redundancy: {error}") from None
        self._imported_pools = ImportedPools(
            file=map_file,
            keeps_rule=self.scheme.name == design.redundancy and limits is not None and limits == design.spread,
            keeps_data=self.dataset is not None and self.dataset.bytes == design.data_bytes,
            overhead_ratio=overhead_ratio,
        )
        if self.dataset is not None and self._imported_pools.keeps_data:
            other_bytes = design.data_bytes * (1 - design.first_pool_ratio)
            data_bytes = design.data_bytes + round(other_bytes / overhead_ratio - other_bytes)
            # The model is frozen for its users; this key follows from the map.
            vars(self).update(dataset=self.dataset.model_copy(update={"bytes": data_bytes}))

    @property
    def listed_groups(self) -> ListedGroups | None:
        """The contents of the file ``placement.map``, if there is one."""
        return self._listed_groups

    def install_listed_groups(self, listed: ListedGroups) -> None:
        """Keep the contents of the file ``placement.map``; called when the scenario is loaded."""
        self._listed_groups = listed

    @field_validator("redundancy")
    @classmethod
    def _normalize_scheme(cls, value: str | dict[str, Any] | None) -> str | dict[str, Any] | None:
        name = None if value is None else _parse_scheme(value).name
        return value if isinstance(value, dict) else name

    @model_validator(mode="after")
    def _set_replicas_from_scheme(self) -> PanguConfig:
        if self.code is None:
            # The model is frozen, but still under construction.
            object.__setattr__(self, "replicas", self.scheme.width)
        return self

    @field_validator("min_pieces", mode="wrap")
    @classmethod
    def _fits_the_scheme(cls, given: Any, validate: ValidatorFunctionWrapHandler, info: ValidationInfo) -> int | None:
        if given is None or "redundancy" not in info.data or "replicas" not in info.data:
            return None
        name = info.data["redundancy"]
        scheme = _parse_scheme(name) if name else Replication(info.data["replicas"])
        if given == _CEPH_MIN_SIZE:
            given = "k+1" if scheme.is_code else scheme.width - scheme.width // 2
        if isinstance(given, str) and (spare := re.fullmatch(_SPARE, given)):
            return max(scheme.data_count, min(scheme.width - 1, scheme.data_count + int(spare[1] or 0)))
        count: int = 0 if isinstance(given, str) else validate(given)
        if not scheme.data_count <= count <= scheme.width:
            raise ValueError(
                f"{scheme.name} has {scheme.width} pieces and needs {scheme.data_count} to read: expected "
                f"{scheme.data_count} to {scheme.width}, k, k+1 or ceph; found {given!r}"
            )
        return count

    @property
    def codes_on_write(self) -> bool:
        """Whether files are striped and coded as they are written."""
        return self.coding.on_write and self.code is not None

    @property
    def stripe_chunks(self) -> int:
        """The number of chunks over which the bytes of a file are striped; 1 unless it is coded on write."""
        return self.scheme.data_count if self.codes_on_write else 1

    @property
    def stripe_unit_bytes(self) -> int:
        """The unit in which the pieces of a striped file take turns; 0 if each is a contiguous part of its file."""
        return (self.coding.stripe_unit or 0) if self.codes_on_write else 0

    def derive_defaults(self, cluster: ClusterConfig) -> dict[str, object]:
        """See :mod:`feitian_sim.kernel.settings.marks`. The values are those of a healthy cluster."""
        defaults: dict[str, object] = {}
        for section, limits in self.limits_by_section.items():
            throttle = Throttle.for_cluster(limits, cluster, self.scheme.repair_read_count if section == "repair" else 1)
            defaults[f"{section}.per_server"] = throttle.mean_slots
            if limits.bandwidth is None:
                defaults[f"{section}.rate"] = f"{throttle.mean_rate_bps / 8e6:.6g}MB/s"
        return defaults

    @property
    def limits_by_section(self) -> dict[str, ThrottleConfig]:
        """The limits that the scenario sets for ``repair``, ``drain`` and ``rebalance``."""
        options = self.rebalance if isinstance(self.rebalance, dict) else {}
        own = ThrottleConfig(**{key: options[key] for key in ThrottleConfig.model_fields if key in options})
        return {"repair": self.repair, "drain": self.drain_limits, "rebalance": self.compute_rebalance_limits(own)}

    @property
    def drain_limits(self) -> ThrottleConfig:
        """The limits of drains, and of the moves of misplaced pieces."""
        return self.drain.inherit(self.repair)

    @property
    def has_rebalancer(self) -> bool:
        """Whether ``rebalance`` states a rebalancer."""
        return (self.rebalance if isinstance(self.rebalance, str) else self.rebalance.get("kind")) != "none"

    def compute_rebalance_limits(self, rebalancer: ThrottleConfig) -> ThrottleConfig:
        """Return the limits of a rebalancer: its own, or else those of ``rebalance_defaults``, or else of repair."""
        return rebalancer.inherit(self.rebalance_defaults).inherit(self.repair)

    @property
    def copy_commit_seeks(self) -> int:
        """The seeks with which the target of a repair or move commits one object, and then its progress."""
        return 2 * self.commit_seeks

    @property
    def typical_copy_bytes(self) -> int:
        """The size of a full chunk, or of a piece of a mean file of the dataset if that is smaller."""
        if self.dataset is None:
            return self.chunk_size
        return int(min(self.chunk_size, self.dataset.file_size.compute_mean() / self.stripe_chunks))

    @property
    def typical_dispatch_ns(self) -> int:
        """The mean dispatch cost of copying :attr:`typical_copy_bytes`."""
        return self.repair.compute_dispatch_ns(self.typical_copy_bytes, self.scheme.data_count)

    @property
    def writes_avoid_stale(self) -> bool:
        """Whether the master places no new data on servers that have missed heartbeats."""
        return self.heartbeat.avoids_stale and (self.min_pieces is not None or self.codes_on_write)

    @property
    def active_pieces(self) -> int:
        """The live pieces without which a chunk or stripe blocks its requests; 0 unless ``min_pieces`` is stated."""
        return self.min_pieces or 0

    @property
    def min_replicas(self) -> int:
        """The fewest replicas of a successful write. Under a code they survive as many losses as ``min_pieces`` do."""
        if self.min_pieces is None:
            return self.replicas
        return min(self.replicas, self.min_pieces - self.scheme.data_count + 1)

    def could_write_less(self, servers: int) -> bool:
        """Return whether ``min_pieces`` can be lowered, to what so many live servers can store."""
        if self.codes_on_write:
            return servers >= self.scheme.data_count and self.min_pieces != self.scheme.data_count
        return servers > 0 and self.min_replicas > 1

    @property
    def min_block_replicas(self) -> int:
        """The fewest replicas with which an existing random access file takes writes: half, rounded up."""
        return (self.replicas + 1) // 2

    @property
    def spreads_over_zones(self) -> bool:
        """Whether the stated spread rule forbids all pieces in one zone, which makes zonal files regional."""
        return self.spread is not None and self.spread.zone is not None and self.spread.zone < self.scheme.width

    @property
    def tolerated_losses(self) -> int:
        """The number of server losses that all data survives, whether it is still replicated or already coded."""
        return min(self.min_replicas, self.scheme.fewest_fatal) - 1

    @property
    def scheme(self) -> Redundancy:
        """The redundancy of the dataset and of sealed files."""
        scheme = _parse_scheme(self.redundancy) if self.redundancy else Replication(self.replicas)
        return scheme.interleaved if self.coding.stripe_unit and self.coding.on_write and scheme.is_code else scheme

    @property
    def code(self) -> Redundancy | None:
        """The redundancy scheme if it is an erasure code, otherwise None."""
        return self.scheme if self.scheme.is_code else None

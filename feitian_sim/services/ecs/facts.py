"""Facts about instances, their hosts and disks."""

from feitian_sim.kernel import Fact, fact


@fact("ecs.instance_placed")
class InstancePlaced(Fact):
    """The master has chosen a host for an instance.

    ``reason``: created, started, host-lost, ended (the previous host reported that the instance ended), or moved.
    """

    instance: str
    boot: int
    host: str
    cores: int
    memory_bytes: int
    reason: str


@fact("ecs.rejected")
class RequestRejected(Fact):
    """The master rejected a request. ``code``: as in :mod:`.errors`."""

    request: str
    code: str
    cores: int


@fact("ecs.instance_running")
class InstanceRunning(Fact):
    """A VM has booted and its guest program is running. ``start_ns``: when the host got the boot command."""

    instance: str
    boot: int
    host: str
    start_ns: int


@fact("ecs.instance_down")
class InstanceDown(Fact):
    """A running or booting instance has gone down.

    ``reason``: stopped, host-died, superseded (the master gave it up while its host was cut off), moved (to boot on
    another host), or a description of the failure, such as that another host has opened its disks.
    """

    instance: str
    boot: int
    host: str
    reason: str


@fact("ecs.instance_recovered")
class InstanceRecovered(Fact):
    """An instance that went down unexpectedly is running again.

    ``start_ns``: when it went down, as far as is known.
    """

    instance: str
    boot: int
    host: str
    start_ns: int


@fact("ecs.instance_deleted")
class InstanceDeleted(Fact):
    """A VM has been deleted, together with its system disk."""

    instance: str


@fact("ecs.host_lost", due_to="no ecs.heartbeat from {item.host}")
class HostLost(Fact):
    """The master declared a host dead. ``instances``: the number of VMs that ran on it."""

    host: str
    instances: int


@fact("ecs.migrated")
class InstanceMigrated(Fact):
    """A live migration has ended.

    ``downtime_ns``: how long the instance was paused. ``sent_bytes``: the total over all rounds. ``error``: why the
    migration failed; empty on success.
    """

    instance: str
    source: str
    target: str
    start_ns: int
    rounds: int
    sent_bytes: int
    downtime_ns: int
    error: str


@fact("ecs.migration_round", canonical=False)
class MigrationRound(Fact):
    """One pre-copy round of a live migration has ended.

    ``dirty_bytes``: the memory that was written during the round and must be sent again. ``throttle_ratio``: the
    share of the time that auto-converge took from the instance.
    """

    instance: str
    number: int
    start_ns: int
    sent_bytes: int
    dirty_bytes: int
    throttle_ratio: float


@fact("ecs.snapshot_ready")
class SnapshotReady(Fact):
    """A snapshot is ready for use. ``size_bytes``: the amount of data copied."""

    snapshot: str
    disk: str
    size_bytes: int
    start_ns: int


@fact("ecs.disk_compared")
class DiskCompared(Fact):
    """A VM running the ``load`` guest program rebooted and read back the data that it had flushed.

    ``blocks``: the flushed blocks of its system disk. ``lost``: those that were missing or changed.
    """

    instance: str
    boot: int
    blocks: int
    lost: int


@fact("ecs.operation")
class Operation(Fact):
    """A client request has ended. ``error``: the error code; empty on success."""

    client: str
    load: str
    op: str
    start_ns: int
    error: str

    def find_served_load(self) -> str:
        """Return the load, unless there was an error."""
        return "" if self.error else self.load


@fact("ecs.sampled", canonical=False)
class HostsSampled(Fact):
    """The number, capacity and allocation of the hosts, emitted after each change and at each sample.

    ``cores`` are vCPUs, including oversubscription. ``stranded``: free capacity on hosts where the next instance would
    not fit, averaged over the requested sizes.
    """

    hosts: int
    used_hosts: int
    instances: int
    cores: int
    sold_cores: int
    memory_bytes: int
    sold_memory_bytes: int
    stranded_cores: int
    stranded_memory_bytes: int
    #: Instances in the fullest rack: the blast radius of a rack failure.
    largest_rack: int
    #: Pending instances: they should run, but no host has room.
    waiting: int


@fact("ecs.cpu_time", canonical=False)
class CpuTime(Fact):
    """Running totals in core-seconds: the CPU time that all instances wanted, and the part they did not get."""

    wanted_s: float
    stolen_s: float


@fact("ecs.instance_requested", canonical=False)
class InstanceRequested(Fact):
    """A load's request for a new VM was accepted, or failed with the code ``error``."""

    load: str
    cores: int
    error: str


@fact("ecs.disk_stalled", canonical=False)
class DiskStalled(Fact):
    """An instance has waited for a disk operation since ``start_ns``, long enough to count as a stall.

    ``has_ended``: False if it was still waiting at the end of the run.
    """

    instance: str
    start_ns: int
    has_ended: bool


@fact("ecs.host_reachability", canonical=False)
class HostReachability(Fact):
    """A running host became unreachable or reachable again.

    An unreachable host is paused, has no proxy, or is cut off from most of the cluster. The master may not know yet.
    """

    host: str
    is_unreachable: bool


# Details


@fact("ecs.boot_started", canonical=False, detail=True)
class BootStarted(Fact):
    """A host starts running an instance, which can now use CPU time and write to its disks."""

    instance: str
    boot: int
    host: str
    cores: int
    memory_bytes: int
    group: str
    per_host: int
    per_rack: int


@fact("ecs.boot_ended", canonical=False, detail=True)
class BootEnded(Fact):
    """A VM has stopped running on a host."""

    instance: str
    boot: int
    host: str


@fact("ecs.instance_recorded", canonical=False, detail=True)
class InstanceRecorded(Fact):
    """The master's log has durably recorded a VM's boot number and host."""

    instance: str
    boot: int
    host: str


@fact("ecs.disk_failed", canonical=False, detail=True)
class DiskFailed(Fact):
    """An instance can no longer use one of its disks.

    ``code``: Pangu's error code, such as ``fenced`` when another host has opened the disk; empty when Pangu does not
    answer.
    """

    instance: str
    boot: int
    host: str
    code: str
    reason: str


@fact("ecs.host_opened", canonical=False, detail=True)
class HostOpened(Fact):
    """The vCPUs and memory that a host offers to VMs; 0 once the machine stops serving as a host."""

    host: str
    cores: int
    memory_bytes: int


@fact("ecs.operation_started", canonical=False, detail=True)
class OperationStarted(Fact):
    """A client starts a request; :class:`Operation` reports its end."""

    client: str
    op: str


@fact("ecs.instance_wanted", canonical=False, detail=True)
class InstanceWanted(Fact):
    """The state that a user wants for an instance has changed.

    ``runs``: True once the master has confirmed a request to run the instance; False when the user is about to stop or
    delete it.
    """

    instance: str
    runs: bool


@fact("ecs.snapshot_taken", canonical=False, detail=True)
class SnapshotTaken(Fact):
    """A snapshot that a client requested at ``start_ns`` is ready."""

    snapshot: str
    disk: str
    start_ns: int


@fact("ecs.snapshot_cut", canonical=False, detail=True)
class SnapshotCut(Fact):
    """A host begins to copy a disk for a snapshot, which must contain no write that is sent from now on."""

    disk: str


@fact("ecs.disk_created", canonical=False, detail=True)
class DiskCreated(Fact):
    """A client has created a disk. ``snapshot``: the source snapshot; empty for a blank disk."""

    disk: str
    snapshot: str


# What programs read and write. ``holder``: one use of a disk by one boot of an instance; ``path``: the disk.


@fact("ecs.disk_opened", canonical=False, detail=True)
class DiskOpened(Fact):
    """A guest program starts to use a disk. ``holder`` identifies this use by one boot of a VM.

    ``fence``: the directory that names the generation of this use. Later generations sort after earlier ones.
    """

    holder: str
    path: str
    is_new: bool
    fence: str = ""


@fact("ecs.disk_sent", canonical=False, detail=True)
class DiskSent(Fact):
    """A guest program is about to write ``contents`` to a disk, starting at block ``first``.

    ``number``: the write's sequence number within ``holder`` (one use of the disk by one VM boot).
    """

    holder: str
    path: str
    number: int
    first: int
    contents: str


@fact("ecs.disk_written", canonical=False, detail=True)
class DiskWritten(Fact):
    """A guest program's disk write was acknowledged."""

    holder: str
    path: str
    number: int


@fact("ecs.disk_flushed", canonical=False, detail=True)
class DiskFlushed(Fact):
    """Every write that was acknowledged before ``started_ns`` is durable."""

    holder: str
    path: str
    started_ns: int


@fact("ecs.disk_read", canonical=False, detail=True)
class DiskRead(Fact):
    """A guest program has read ``contents`` from a disk, starting at block ``first``."""

    holder: str
    path: str
    started_ns: int
    first: int
    contents: str


@fact("ecs.host_status", canonical=False)
class HostStatus(Fact):
    """The VMs allocated on a host at the end of the run, according to the active master.

    Both fields are space-separated VM ids. ``needed``: the VMs that should run there or are migrating there.
    """

    host: str
    placed: str
    needed: str


@fact("ecs.unfinished", canonical=False, detail=True)
class WorkUnfinished(Fact):
    """At an inspection, work of ``service`` is in progress on ``machines``. Progress changes the ``text``."""

    service: str
    text: str
    machines: str


@fact("ecs.instance_stopped", canonical=False)
class InstanceStopped(Fact):
    """An instance that its user has stopped has no host any more. ``boot`` was its last."""

    instance: str
    boot: int


@fact("ecs.guest_paused", canonical=False)
class GuestPaused(Fact):
    """A process in a VM was paused, or its pause has ended. Two boots of a VM can run at the same time."""

    process: str
    boot: int
    is_paused: bool

"""Facts that only checkers read. They are built only if a checker subscribes, and never affect a digest.

Resource vectors are comma-separated amounts, one per resource dimension.
"""

from collections.abc import Iterable

from feitian_sim.kernel import Fact, fact


def format_amounts(vector: Iterable[int]) -> str:
    """Format a resource vector as comma-separated amounts."""
    return ",".join(map(str, vector))


# Machines


@fact("fuxi.machine_offered", canonical=False, detail=True)
class MachineOffered(Fact):
    """A Tubo has come up on a machine with these resources."""

    machine: str
    vector: str


@fact("fuxi.memory_overused", canonical=False, detail=True)
class MemoryOverused(Fact):
    """A process exceeds its memory limit; its Tubo will detect this at the next check, at ``due_ns``."""

    machine: str
    app: str
    unit: int
    worker: int
    due_ns: int


@fact("fuxi.worker_command", canonical=False, detail=True)
class WorkerCommand(Fact):
    """A Tubo has accepted a command to start a worker, or to stop it."""

    machine: str
    app: str
    worker: int
    to_stop: bool


@fact("fuxi.exit_unreported", canonical=False, detail=True)
class ExitUnreported(Fact):
    """The exit of a process could not be reported immediately.

    ``by`` is ``tubo`` if the Tubo was down, or ``application`` if the application did not answer.
    """

    machine: str
    app: str
    by: str


@fact("fuxi.work_started", canonical=False, detail=True)
class WorkStarted(Fact):
    """A worker has started a work item. For a job, ``piece`` is ``task/instance/attempt``."""

    machine: str
    app: str
    unit: int
    worker: int
    piece: str


@fact("fuxi.work_done", canonical=False, detail=True)
class WorkDone(Fact):
    """A worker has finished a work item."""

    machine: str
    app: str
    unit: int
    worker: int
    piece: str
    ok: bool


# Packages


@fact("fuxi.piece_stored", canonical=False, detail=True)
class PieceStored(Fact):
    """A package block has been stored on a disk."""

    machine: str
    disk: str
    package: str
    piece: int


@fact("fuxi.package_unpacked", canonical=False, detail=True)
class PackageUnpacked(Fact):
    """A package of ``pieces`` blocks has been unpacked on its disk."""

    machine: str
    disk: str
    package: str
    pieces: int


@fact("fuxi.package_used", canonical=False, detail=True)
class PackageUsed(Fact):
    """A worker's process starts to run the binaries of a package."""

    machine: str
    app: str
    unit: int
    worker: int
    package: str


@fact("fuxi.piece_forwarded", canonical=False, detail=True)
class PieceForwarded(Fact):
    """A machine starts sending a package block to another machine."""

    machine: str
    package: str
    piece: int


# The FuxiMaster's decisions


@fact("fuxi.tubo_registered", canonical=False, detail=True)
class TuboRegistered(Fact):
    """The FuxiMaster of this epoch has registered a machine and what runs there."""

    machine: str
    epoch: int


@fact("fuxi.probes_timed_out", canonical=False, detail=True)
class ProbesTimedOut(Fact):
    """The process at ``address`` is given up: the master of ``app``, or the runtime of its workers on ``machine``.

    ``probes``: the comma-separated call numbers of the probes that it has left unanswered for ``timeout_ns``.
    """

    app: str
    machine: str
    address: str
    is_master: bool
    probes: str
    timeout_ns: int


@fact("fuxi.machine_evicted", canonical=False, detail=True)
class MachineEvicted(Fact):
    """The FuxiMaster of this epoch has dropped all allocations on a machine, whether registered or not."""

    machine: str
    epoch: int


@fact("fuxi.lock_watched", canonical=False, detail=True)
class LockWatched(Fact):
    """A FuxiMaster has started to watch the lock of a service. This attempt has ``grace_ns`` to request the lock."""

    app: str
    attempt: int
    grace_ns: int


@fact("fuxi.master_requested", canonical=False, detail=True)
class MasterRequested(Fact):
    """A new master of an application is to be started."""

    app: str
    attempt: int
    machine: str
    epoch: int


@fact("fuxi.group_charged", canonical=False, detail=True)
class GroupCharged(Fact):
    """Resources were granted and charged to a quota group.

    ``used``: the group's usage after the grant. ``maximum``: its limit (empty: the whole cluster).
    """

    group: str
    app: str
    unit: int
    vector: str
    used: str
    maximum: str


@fact("fuxi.displaced", canonical=False, detail=True)
class Displaced(Fact):
    """Processes were preempted. A victim is one of them or their whole gang, and has the resources ``vector``.

    ``spared``: the workers of its group that stay on the machine, without gangs, as space-separated
    ``app/unit:priority:count:vector`` entries; none if the victim spans machines or uses GPUs where they are shared.
    ``limits``: a ``freed:claimed:left`` entry of vectors for each machine of the victim and each quota that binds its
    group: what it frees there, what waiting requests have claimed, and what is left over once all victims have ended.
    """

    machine: str
    app: str
    unit: int
    priority: int
    reason: str
    vector: str
    spared: str
    limits: str


@fact("fuxi.adjusted", canonical=False, detail=True)
class Adjusted(Fact):
    """The FuxiMaster has completed its periodic scheduling pass.

    Facts about its state follow: first the quota groups, then the machines, then the waiting requests. ``preempts``:
    whether preemption is enabled.
    """

    epoch: int
    preempts: bool


@fact("fuxi.group_status", canonical=False, detail=True)
class GroupStatus(Fact):
    """A quota group after a scheduling pass: its usage (minus pending releases), reservations and minimum."""

    group: str
    stays: str
    claimed: str
    minimum: str


@fact("fuxi.machine_free", canonical=False, detail=True)
class MachineFree(Fact):
    """The free resources of a machine after a scheduling pass; ``coming`` includes those being released."""

    machine: str
    vector: str
    coming: str


@fact("fuxi.group_holds", canonical=False, detail=True)
class GroupHolds(Fact):
    """The resources that a quota group's workers (not masters) keep on a machine after a scheduling pass.

    ``with_gangs``: these and the rest of their gangs on other machines.
    """

    machine: str
    group: str
    vector: str
    with_gangs: str


@fact("fuxi.unit_waits", canonical=False, detail=True)
class UnitWaits(Fact):
    """A resource request that is still waiting after a scheduling pass.

    ``room``: how many more grants its quota group allows; -1 for no limit. ``avoid``: the machines to avoid, separated by
    spaces. ``unclaimed``: the number of requested processes without a reservation. ``gang``: the size of a gang, else 0.
    ``held_by``: what keeps it from free resources, if anything: ``master-share``, ``order`` or ``cycle``.
    """

    app: str
    unit: int
    vector: str
    room: int
    avoid: str
    group: str
    unclaimed: int
    gang: int = 0
    held_by: str = ""


@fact("fuxi.unit_holds", canonical=False, detail=True)
class UnitHolds(Fact):
    """The ``count`` processes that a resource unit has on a machine after a decision, which has ``granted`` some of them.

    ``end_ns``: when a gang ends by its requested time, else -1. ``is_lasting``: a master, or a worker of a service.
    """

    app: str
    unit: int
    machine: str
    vector: str
    count: int
    granted: int
    end_ns: int
    is_lasting: bool


@fact("fuxi.unit_requests", canonical=False, detail=True)
class UnitRequests(Fact):
    """A request for workers of which a decision has ``granted`` some, or which still has some ``wanted`` after it.

    ``number`` and ``submitted_ns`` are those of the application's durable record. ``avoid``: as in ``fuxi.unit_waits``.
    """

    app: str
    unit: int
    vector: str
    wanted: int
    granted: int
    is_gang: bool
    priority: int
    since_ns: int
    submitted_ns: int
    number: int
    avoid: str


@fact("fuxi.queue_changed", canonical=False, detail=True)
class QueueChanged(Fact):
    """A decision has changed the queue of the FuxiMaster; follows its ``fuxi.unit_holds`` and ``fuxi.unit_requests``.

    ``backfill``: the policy if requests are served by priority and age alone, else empty. ``machines``: those that accept
    grants, as space-separated ``name:capacity`` entries. ``is_steady``: nothing is claimed after a preemption, and each
    application with workers has a registered master.
    """

    epoch: int
    backfill: str
    reserve_after_ns: int
    machines: str
    is_steady: bool


@fact("fuxi.masters_counted", canonical=False, detail=True)
class MastersCounted(Fact):
    """The jobs of a quota group that run or may start their master, after these have changed.

    ``jobs``: space-separated ``app:vector`` entries with the resources of each master. ``starting``: those that do not
    run yet. ``others``: the resources of the masters of other groups' jobs that are not starting.
    """

    epoch: int
    jobs: str
    starting: str
    others: str
    capacity: str
    minimum: str
    share: float


@fact("fuxi.disabled_counted", canonical=False, detail=True)
class DisabledCounted(Fact):
    """All disabled machines, separated by spaces, and the maximum number that may be disabled.

    Emitted when a FuxiMaster starts serving and after changes.
    """

    epoch: int
    machines: str
    maximum: int


# Accounting


@fact("fuxi.accounting_audited", canonical=False, detail=True)
class AccountingAudited(Fact):
    """A process has audited its resource accounting. ``problem``: the mismatches; empty if there are none."""

    process: str
    problem: str


@fact("fuxi.machine_booked", canonical=False, detail=True)
class MachineBooked(Fact):
    """The FuxiMaster's and the Tubo's count of one allocation on a machine, at the end of the run."""

    machine: str
    app: str
    unit: int
    at_master: int
    at_tubo: int
    processes: int


@fact("fuxi.machines_status", canonical=False, detail=True)
class MachinesStatus(Fact):
    """Lists the disabled and the drained machines at an inspection, separated by spaces.

    ``disabled``: machines disabled for failure marks or failed launches. ``back_after_ns`` is
    ``fuxi.disable.reenable_after``; ``drain_ns`` is ``fuxi.drain`` plus ``fuxi.grace``.
    """

    disabled: str
    drained: str
    back_after_ns: int
    drain_ns: int

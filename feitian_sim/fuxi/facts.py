"""Facts about applications, machines, masters and packages, plus per-process facts for checkers.

Canonical facts are few: several per application, and none for a machine unless it fails. Grants and processes number in
the millions, so their facts are marked ``detail``: they are created only if something subscribes to them.
"""

from feitian_sim.kernel import Fact, fact


@fact("fuxi.app_submitted")
class AppSubmitted(Fact):
    """The FuxiMaster has persisted an application and will run it."""

    app: str
    app_kind: str
    user: str


@fact("fuxi.master_placed", canonical=False)
class MasterPlaced(Fact):
    """An application master has its resources, and is being started."""

    app: str


@fact("fuxi.app_started")
class AppStarted(Fact):
    """An application master has registered, ``waited_ns`` after the FuxiMaster first needed to start it."""

    app: str
    machine: str
    attempt: int
    waited_ns: int


@fact("fuxi.app_master_ended")
class AppMasterEnded(Fact):
    """The FuxiMaster learned that an application master exited while its application was still running."""

    app: str
    machine: str
    attempt: int
    reason: str


@fact("fuxi.app_ended")
class AppEnded(Fact):
    """An application has ended, and the FuxiMaster has persisted that. ``ran_ns``: time since its acceptance."""

    app: str
    ok: bool
    reason: str
    ran_ns: int


@fact("fuxi.master_ready")
class MasterReady(Fact):
    """A new FuxiMaster has started granting resources.

    ``rebuild_ns``: time since its election; ``received``: number of Tubos that had reported by then.
    """

    machine: str
    epoch: int
    rebuild_ns: int
    received: int


@fact("fuxi.master_stopped")
class MasterStopped(Fact):
    """A FuxiMaster has stopped serving: it has died, or another may have been elected."""

    machine: str
    epoch: int


@fact("fuxi.machine_lost", due_to="no fuxi.heartbeat from {item.machine}")
class MachineLost(Fact):
    """The FuxiMaster has declared a machine and all its processes lost.

    ``silent_ns`` is the time since the machine's last message to this master, or since the master's start.
    """

    machine: str
    silent_ns: int


@fact("fuxi.machine_back")
class MachineBack(Fact):
    """A machine that was lost has reported again."""

    machine: str


@fact("fuxi.machine_disabled")
class MachineDisabled(Fact):
    """The FuxiMaster has disabled a machine and no longer grants resources on it."""

    machine: str
    reason: str


@fact("fuxi.machine_enabled")
class MachineEnabled(Fact):
    """A machine that was disabled is used again."""

    machine: str
    reason: str


@fact("fuxi.machine_drained")
class MachineDrained(Fact):
    """The operator has learned that a drained machine is empty; the drain was requested at ``start_ns``."""

    machine: str
    start_ns: int


@fact("fuxi.tubo_adopted")
class TuboAdopted(Fact):
    """A Tubo has restarted and taken over the processes that it found on its machine."""

    machine: str
    workers: int
    masters: int


@fact("fuxi.decisions", canonical=False)
class Decisions(Fact):
    """The number of requests that the FuxiMaster decided since the last sample, and their latency.

    Latency runs from arrival to decision. ``expired`` counts requests whose callers timed out before they were handled,
    and ``expired_ns`` sums their waiting times. ``longest_ns`` is the longest time among decided and expired requests.
    """

    count: int
    total_ns: int
    longest_ns: int
    expired: int
    expired_ns: int


@fact("fuxi.package_fetched")
class PackageFetched(Fact):
    """A package has arrived on a machine, and is not unpacked yet. ``peers_bytes``: the part that came from other
    machines."""

    machine: str
    package: str
    size_bytes: int
    peers_bytes: int
    took_ns: int


# Samples: resources, queues and shares, as the Fuxi paper plots them (VLDB 2014, fig. 10). They are taken whenever the
# scenario samples, and have no side effects. The gaps between ``planned``, ``obtained`` and ``used`` are messages in
# flight and processes that are starting or ending.


@fact("fuxi.usage", canonical=False)
class UsageSampled(Fact):
    """A cell-wide usage sample for one resource, in the units of resource vectors.

    - ``capacity``: the total of all machines, including those that are down but not those that an operator has switched
      off (FM_total).
    - ``wanted``: the granted amount plus pending requests.
    - ``planned``: granted by the FuxiMaster, minus the amount reported free again, even if not yet regranted
      (FM_planned).
    - ``obtained``: the amount that applications believe they hold (AM_obtained).
    - ``used``: the amount held by the processes of jobs (FA_planned), without the reservations of services.

    While no FuxiMaster serves, ``planned`` and ``obtained`` are the amount that the Tubos still allow applications, and
    ``wanted`` keeps its last value. The ``*_seconds`` columns are the integrals of these five values over time since the
    start.
    """

    resource: str
    capacity: int
    wanted: int
    planned: int
    obtained: int
    used: int
    capacity_seconds: float
    wanted_seconds: float
    planned_seconds: float
    obtained_seconds: float
    used_seconds: float


@fact("fuxi.units_wanted", canonical=False)
class UnitsWanted(Fact):
    """At the end of a run, an application still waits for ``count`` resource units (unit 0 is its master).

    ``reason`` describes the request and why it is pending. ``is_permanent`` means that it would stay pending even if
    other applications ended. ``awaits_machines`` means that it asks for no more workers than machines are down.
    """

    app: str
    unit: int
    count: int
    since_ns: int
    reason: str
    is_permanent: bool
    awaits_machines: bool = False


@fact("fuxi.queue", canonical=False)
class QueueSampled(Fact):
    """A sample of the numbers of waiting and running jobs and task instances.

    A job waits until its first instance starts. Instances count from the start of their job's master.
    """

    jobs_waiting: int
    jobs_running: int
    instances_waiting: int
    instances_running: int


@fact("fuxi.masters_limited", canonical=False)
class MastersLimited(Fact):
    """At a sample, ``jobs`` jobs waited only because of ``fuxi.schedule.master_share``: no worker was waiting."""

    jobs: int


@fact("fuxi.left_out", canonical=False)
class LeftOut(Fact):
    """The batched model has left out something that would have affected this run."""

    what: str


@fact("fuxi.quota", canonical=False)
class QuotaSampled(Fact):
    """A sample of a quota group's dominant share of the cell, its guaranteed share, and the share it wants."""

    group: str
    share_ratio: float
    guaranteed_ratio: float
    wanted_ratio: float


@fact("fuxi.quota_restored", canonical=False)
class QuotaRestored(Fact):
    """A quota group is back at its guaranteed share (or its demand, if lower), within 2 % of cell capacity.

    The group had been below that share since ``start_ns``.
    """

    group: str
    start_ns: int


@fact("fuxi.units_revoked", canonical=False)
class UnitsRevoked(Fact):
    """The scheduler has taken ``count`` resource units from an application, whose workers in them are stopped.

    ``reason``: preempted (by priority), quota, gang (another worker of the gang was preempted), or drained.
    """

    app: str
    count: int
    reason: str


@fact("fuxi.units_recalled", canonical=False)
class UnitsRecalled(Fact):
    """An application above its fair share was requested to return resource units as its task instances finish.

    A negative count withdraws the request, because those units may instead be preempted for a more urgent request.
    """

    app: str
    unit: int
    machine: str
    count: int


# Details


@fact("fuxi.granted", canonical=False, detail=True)
class UnitsGranted(Fact):
    """Resource units were granted to an application on a machine, or revoked if the count is negative.

    ``reason``: the reason for revoking, else empty.
    """

    app: str
    unit: int
    machine: str
    count: int
    waited_ns: int
    reason: str


@fact("fuxi.decided", canonical=False, detail=True)
class Decided(Fact):
    """The FuxiMaster has handled one request."""

    request: str
    latency_ns: int


@fact("fuxi.allowed", canonical=False, detail=True)
class Allowed(Fact):
    """A Tubo has changed by ``delta`` how many of an application's processes of type ``unit`` it may run."""

    machine: str
    app: str
    unit: int
    delta: int


@fact("fuxi.process_started", canonical=False, detail=True)
class ProcessStarted(Fact):
    """A process has started and holds one resource unit; worker 0 of unit 0 is the application master."""

    machine: str
    app: str
    unit: int
    worker: int
    #: Amounts in the order of the cell's dimensions, joined by commas.
    vector: str


@fact("fuxi.process_ended", canonical=False, detail=True)
class ProcessEnded(Fact):
    """A process has ended, and its resources are free."""

    machine: str
    app: str
    unit: int
    worker: int
    reason: str


@fact("fuxi.work_interrupted", canonical=False)
class WorkInterrupted(Fact):
    """A worker has died during a work item, whenever its master learns of that.

    For a job, ``piece`` is ``task/instance/attempt``, with the number of the task in ``fuxi.task_planned``.
    """

    machine: str
    app: str
    piece: str


@fact("fuxi.worker_ready", canonical=False, detail=True)
class WorkerReady(Fact):
    """A worker is ready, ``start_ns`` after it was requested.

    Of that time, it spent ``waiting_ns`` waiting for the FuxiMaster's permission to run and ``package_ns`` waiting for
    its package.
    """

    machine: str
    app: str
    unit: int
    worker: int
    start_ns: int
    waiting_ns: int
    package_ns: int

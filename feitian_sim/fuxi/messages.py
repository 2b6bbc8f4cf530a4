"""Messages between FuxiMasters, application masters, Tubos and clients. Each docstring names sender and receiver.

Counts in incremental messages may be negative. ``epoch`` is the number of the elected FuxiMaster, ``attempt`` that of an
application master's process. Both are monotonic, and a process that knows a later one rejects messages of an earlier one.
``seq`` numbers the incremental messages between two processes, restarting at 1 with each epoch, attempt or incarnation. A
process that finds a gap requests the full state (``Registered`` with ``resync``, :class:`Hello`, :class:`Register`).
"""

from typing import Any, Literal

from feitian_sim.fuxi.progress import JobProgress
from feitian_sim.fuxi.resources import Vector
from feitian_sim.kernel import record

Kind = Literal["job", "service"]
#: The level of a preference.
Level = Literal["machine", "rack"]


def compute_message_bytes(base_bytes: int, items: int, item_bytes: int = 24) -> int:
    """The size of a message with a list: a header and a number of bytes for each item."""
    return base_bytes + items * item_bytes


# Clients and the FuxiMaster. For ``token``, see :mod:`feitian_sim.runtime.retry_contract`.


@record
class Submit:
    """Client to FuxiMaster: run an application. ``app`` is the client's name for it, unique in the cell: submitting it
    twice is the same as once."""

    app: str
    kind: Kind
    user: str
    description: Any
    wire_bytes: int = 4096
    #: The quota group; if empty, the first one that admits the user.
    group: str = ""
    token: str = ""


@record
class Submitted:
    """FuxiMaster to client: the application is persisted and will run."""

    app: str


@record
class Stop:
    """Client to FuxiMaster: stop an application, with everything that it runs."""

    app: str
    token: str = ""


#: The answer of a FuxiMaster that is not the elected one, or cannot decide yet. The client tries again.
NOT_SERVING = "this FuxiMaster does not serve"
#: The error of a request that admission control rejected; it may be sent again.
OVERLOADED = "the FuxiMaster is overloaded"


@record
class GetAppStatus:
    """Client to FuxiMaster: request an application's status.

    With ``until_ended``, the reply comes when the application has ended, or shortly before the call expires.
    """

    app: str
    until_ended: bool = False

    @property
    def is_answered_later(self) -> bool:
        """See :class:`feitian_sim.kuafu.messages.Message`."""
        return self.until_ended


@record
class Status:
    """FuxiMaster to client: ``waiting`` (no master runs yet), ``running``, ``finished``, ``failed`` or ``unknown``."""

    app: str
    state: Literal["waiting", "running", "finished", "failed", "unknown"]
    reason: str = ""


# The operator and the FuxiMaster


@record
class ChangeMachines:
    """Operator to FuxiMaster: drain these machines, or return them to service. Idempotent.

    A drained machine gets no new work, and its existing work ends there or moves away.
    """

    machines: tuple[str, ...]
    action: Literal["drain", "return"]
    token: str = ""
    #: The fencing token of an elected operator; 0 for any other.
    epoch: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(64, len(self.machines))


@record
class MachinesChanged:
    """FuxiMaster to operator: the command is persisted, except for the machines of ``rejected``, with reasons."""

    rejected: tuple[tuple[str, str], ...] = ()


@record
class AwaitDrain:
    """Operator to FuxiMaster: answer when this machine holds no work any more, or shortly before the call expires."""

    machine: str

    @property
    def is_answered_later(self) -> bool:
        """See :class:`feitian_sim.kuafu.messages.Message`."""
        return True


@record
class DrainStatus:
    """FuxiMaster to operator: ``waits_for`` names the work that blocks a drain; empty if none is left.

    ``is_drained`` says whether the machine is still marked for draining; it may have been returned to service.
    """

    waits_for: str = ""
    is_drained: bool = True


# Tubos and the FuxiMaster


@record
class Running:
    """Tubo to FuxiMaster: the process counts of one application's resource unit on this machine.

    ``allowed`` processes may run and ``held`` exist. ``returning`` counts revoked processes that have not exited yet.
    """

    app: str
    unit: int
    vector: Vector
    allowed: int
    held: int
    returning: int = 0


@record
class MasterProcess:
    """An application master that runs on a machine; ``address`` is empty while it is being started."""

    app: str
    attempt: int
    address: str


@record
class MasterExit:
    """An application master that has exited on a machine, or never came up there."""

    app: str
    attempt: int
    reason: str


@record
class Hello:
    """Tubo to FuxiMaster: the full state of its machine; sent when the Tubo starts, when there is a new FuxiMaster, and
    on request."""

    machine: str
    incarnation: int
    capacity: Vector
    running: tuple[Running, ...]
    masters: tuple[MasterProcess, ...]
    health: int = 100
    #: The last FuxiMaster that it knew, the last :class:`Allow` of that one, and the last :class:`MachineUpdates`
    #: that this includes.
    epoch: int = 0
    received: int = 0
    seq: int = 0
    #: Counts the starts of the machine: after a restart no earlier process exists.
    boot: int = 0
    #: Applications that the machine knows, and that neither hold nor may use resources there.
    others: tuple[str, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(256, len(self.running) + len(self.masters) + len(self.others))


@record
class Welcome:
    """FuxiMaster to Tubo: the machine is registered; stop all applications except the ``known`` ones.

    The Tubo must ignore any unapplied :class:`Allow` message with a sequence number up to ``settled``.
    """

    epoch: int
    known: tuple[str, ...]
    settled: int = 0


@record
class Beat:
    """Tubo to FuxiMaster: heartbeat. ``health``: 0 (unusable) to 100."""

    machine: str
    incarnation: int
    health: int = 100


@record
class Freed:
    """``count`` processes of an application's resource unit have exited, and their resources are free."""

    app: str
    unit: int
    count: int
    reason: Literal["stopped", "exited", "killed", "not-started"] = "stopped"


@record
class MachineUpdates:
    """Tubo to FuxiMaster: changes on its machine, in order; sent again until it is answered."""

    machine: str
    incarnation: int
    epoch: int
    seq: int
    freed: tuple[Freed, ...] = ()
    #: Starts and exits of application masters, in the order in which they happened.
    masters: tuple[MasterProcess | MasterExit, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.freed) + len(self.masters))


@record
class Ack:
    """Acknowledges heartbeats, Tubo updates and incremental messages of the right epoch and sequence number.

    ``resync`` requests the full state instead.
    """

    epoch: int
    resync: bool = False


@record
class Probe:
    """Application master to worker runtime, or Tubo to application master: answer with :class:`Ack` if you run."""


@record
class Allowance:
    """A change in how many processes of one resource unit an application may run on a machine."""

    app: str
    unit: int
    vector: Vector
    delta: int


@record
class Allow:
    """FuxiMaster to Tubo: changes to how many processes may run. Excess ones are killed after ``grace_ns``.

    Within one epoch, ``seq`` is never reused, and is one more than the last number that was applied or cancelled.
    """

    epoch: int
    seq: int
    changes: tuple[Allowance, ...]
    grace_ns: int = 0

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.changes))


@record
class StartMaster:
    """FuxiMaster to Tubo: start an application master, using the resources granted as its resource unit 0."""

    epoch: int
    app: str
    attempt: int
    kind: Kind
    user: str
    description: Any
    vector: Vector
    wire_bytes: int = 4096


@record
class EndApp:
    """FuxiMaster to Tubo: the application has ended; kill its remaining processes."""

    epoch: int
    app: str


@record
class EndMaster:
    """FuxiMaster to Tubo: stop the application's masters up to ``attempt``, but not its workers.

    Those masters have a successor on another machine.
    """

    epoch: int
    app: str
    attempt: int


# Application masters and the FuxiMaster


@record
class Preference:
    """A request to place ``count`` of the requested resource units on a given machine or rack, if possible.

    These units are part of the total request, not additional to it.
    """

    level: Level
    name: str
    count: int


@record
class Gang:
    """Marks a resource unit whose request is granted all at once.

    ``estimate_ns``: for how long it holds its grants at most; 0 if unknown. ``granted_ns``: when it got those that it
    holds, for a new FuxiMaster.
    """

    estimate_ns: int = 0
    granted_ns: int = 0


@record
class UnitDemand:
    """An application's demand for one resource unit; ``wanted`` is the number not yet granted.

    In a :class:`Demand`, ``wanted`` and the preference counts are deltas; in :class:`Register` they are totals. The first
    message about a unit defines its ``vector`` and ``priority`` (larger is more urgent). ``avoid`` is the application's
    own blacklist of machines: the full list whenever it changes, otherwise None.
    """

    unit: int
    wanted: int
    vector: Vector = ()
    priority: int = 0
    preferences: tuple[Preference, ...] = ()
    avoid: tuple[str, ...] | None = None
    gang: Gang | None = None


@record
class Holding:
    """The number of resource units of one type that are granted to an application on a machine."""

    unit: int
    machine: str
    count: int


@record
class Register:
    """Application master to FuxiMaster: all its requests and holdings; sent at its start, to a new FuxiMaster, and on
    request."""

    app: str
    attempt: int
    address: str
    demands: tuple[UnitDemand, ...]
    holdings: tuple[Holding, ...]
    #: The FuxiMaster that it was registered with last, the last :class:`Granted` of that one, and the last
    #: :class:`Demand` that ``demands`` include.
    epoch: int = 0
    received: int = 0
    seq: int = 0
    progress: JobProgress | None = None

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(256, len(self.demands) + len(self.holdings))


@record
class Registered:
    """FuxiMaster to application master: confirms registration, listing its resources and the disabled machines.

    ``holdings`` are the granted resources, as reported by the Tubos. Grant messages with sequence numbers up to
    ``settled`` are either included in them or cancelled. ``lost`` reports to a newly started master which machines are
    lost at present: its predecessor may have left outputs there.
    """

    epoch: int
    holdings: tuple[Holding, ...]
    disabled: tuple[str, ...] = ()
    settled: int = 0
    lost: tuple[str, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.holdings) + len(self.lost))


@record
class Demand:
    """Application master to FuxiMaster: changes of its requests. Answered by :class:`Ack`."""

    app: str
    attempt: int
    epoch: int
    seq: int
    changes: tuple[UnitDemand, ...]
    #: The job's remaining work, if the fairness policy reads it and it has changed.
    progress: JobProgress | None = None

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, sum(1 + len(change.preferences) for change in self.changes))


@record
class Granted:
    """FuxiMaster to application master: grants, or revocations if negative (preemption or a lost machine).

    - ``lost``: machines that were lost, with all their processes and outputs. Every application is told.
    - ``disabled``: machines that get no more grants.
    - ``enabled``: machines that may get grants again.
    - ``requested``: units to return for fairness, each after its worker finishes its current instance; a negative count
      withdraws the request.
    - ``unclaimed``: machines on which a new FuxiMaster found workers although the application holds nothing there.

    Sequence number 0 only announces a FuxiMaster of this epoch. Answered by :class:`Ack`.
    """

    app: str
    epoch: int
    seq: int
    grants: tuple[Holding, ...]
    lost: tuple[str, ...] = ()
    disabled: tuple[str, ...] = ()
    enabled: tuple[str, ...] = ()
    requested: tuple[Holding, ...] = ()
    unclaimed: tuple[str, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        machines = len(self.lost) + len(self.disabled) + len(self.enabled)
        return compute_message_bytes(128, len(self.grants) + len(self.requested) + machines)


@record
class BadMachine:
    """Application master to FuxiMaster: it has put a machine on its own blacklist, for this reason."""

    app: str
    machine: str
    reason: str


@record
class Ended:
    """Application master to FuxiMaster: the application has ended, and its resources can be freed."""

    app: str
    attempt: int
    ok: bool
    reason: str = ""

"""Facts of Dayu: rollouts, their health gates, and the versions installed on each machine."""

from feitian_sim.kernel import Fact, fact


@fact("dayu.role_listed")
class RoleListed(Fact):
    """A role's initial database entry: its process count and version (empty if not installed)."""

    role: str
    version: str
    processes: int


@fact("dayu.bad_release")
class BadRelease(Fact):
    """A release has a defect, in one role, or in all roles of its module if ``role`` is empty."""

    module: str
    version: str
    role: str


@fact("dayu.rollout_started")
class RolloutStarted(Fact):
    """A rollout started. ``versions``: modules and new versions, comma-separated; ``batches``: their number."""

    rollout: int
    what: str
    versions: str
    batches: int


@fact("dayu.rollout_rejected")
class RolloutRejected(Fact):
    """A rollout was rejected before anything was changed."""

    versions: str
    reason: str


@fact("dayu.batch_started")
class BatchStarted(Fact):
    """A batch started: a role gets a version on some machines. ``place``: the number of the batch, from 0.

    ``machines`` are separated by spaces. ``is_rollback``: whether it is part of a rollback.
    """

    rollout: int
    place: int
    role: str
    version: str
    machines: str
    is_canary: bool
    is_rollback: bool


@fact("dayu.batch_waits")
class BatchWaits(Fact):
    """A server's restart waits for quorum: ``serving`` other servers are up, but ``majority`` are needed."""

    rollout: int
    place: int
    role: str
    serving: int
    majority: int


@fact("dayu.restart_deferred", canonical=False)
class RestartDeferred(Fact):
    """A process was not restarted, because too many others are down. It is checked again by ``until_ns``."""

    machine: str
    role: str
    reason: str
    until_ns: int


@fact("dayu.installed")
class Installed(Fact):
    """A process was restarted in another version, or failed to start in that version (``error``).

    ``started_ns``: when its machine received the command. ``down_s``: how long the process did not serve.
    """

    machine: str
    role: str
    version: str
    started_ns: int
    down_s: float
    error: str


@fact("dayu.gate_evaluated")
class GateEvaluated(Fact):
    """A batch's health gate was evaluated. ``verdict``: go, pause, rollback or stop; ``reason``: the alarms."""

    rollout: int
    place: int
    verdict: str
    reason: str


@fact("dayu.gate_blocked")
class GateBlocked(Fact):
    """A batch's soak time is over, but the rollout waits: there is no evidence yet that the batch is healthy."""

    rollout: int
    place: int
    reason: str


@fact("dayu.gate_waits")
class GateWaits(Fact):
    """A rollout waits at a health gate for manual approval. ``found``: the problems detected, if any."""

    rollout: int
    place: int
    found: str


@fact("dayu.pause_changed", canonical=False)
class PauseChanged(Fact):
    """A rollout was paused or resumed. ``is_at_gate``: whether it was paused at a gate and not by a command."""

    rollout: int
    is_paused: bool
    is_at_gate: bool


@fact("dayu.node_offline")
class NodeOffline(Fact):
    """A machine timed out: rollouts continue without it.

    ``since_ns`` is when the controller began to wait for it. The machine may have gone down earlier.
    """

    machine: str
    since_ns: int


@fact("dayu.node_back")
class NodeBack(Fact):
    """A machine that was offline is back and runs its desired versions.

    ``offline_ns`` counts from the ``since_ns`` of :class:`NodeOffline`.
    """

    machine: str
    offline_ns: int


@fact("dayu.rollout_ended")
class RolloutEnded(Fact):
    """A rollout has ended. ``outcome``: done, rolled-back or stopped; ``started_ns``: when it started.

    ``machines_affected``: machines that ever ran one of its versions.
    """

    rollout: int
    what: str
    outcome: str
    started_ns: int
    machines_affected: int
    reason: str


# Package distribution


@fact("dayu.package_listed")
class PackageListed(Fact):
    """A package was registered. It is sent as ``pieces`` blocks, over NICs of speed ``nic_bytes_per_s``."""

    package: str
    size_bytes: int
    pieces: int
    nic_bytes_per_s: float


@fact("dayu.package_fetched")
class PackageFetched(Fact):
    """A package has arrived on a machine. ``peers_bytes``: the part that came from other machines."""

    machine: str
    package: str
    size_bytes: int
    peers_bytes: int
    took_ns: int


@fact("dayu.piece_stored", canonical=False, detail=True)
class PieceStored(Fact):
    """A package block was written to a disk."""

    machine: str
    disk: str
    package: str
    piece: int


@fact("dayu.package_unpacked", canonical=False, detail=True)
class PackageUnpacked(Fact):
    """A package of ``pieces`` blocks has been unpacked on its disk."""

    machine: str
    disk: str
    package: str
    pieces: int


@fact("dayu.piece_forwarded", canonical=False, detail=True)
class PieceForwarded(Fact):
    """A machine starts to send a package block to a peer."""

    machine: str
    package: str
    piece: int


# Facts for checkers only


@fact("dayu.strategy_configured", canonical=False, detail=True)
class StrategyConfigured(Fact):
    """Rollout settings. ``version``: initial version; ``batch``: max fraction of a role's machines per batch."""

    version: str
    canary_ns: int
    soak_ns: int
    batch: float
    #: Whether a command, an answer or ``on_alarm`` of the scenario asks for a pause.
    may_pause: bool = False


@fact("dayu.role_known", canonical=False, detail=True)
class RoleKnown(Fact):
    """Announces a platform role and its machines (space-separated) to the invariants.

    ``max_unavailable`` is the role's own limit on concurrent restarts, or 0 if it has none. ``has_log`` is true
    if the role keeps a replicated log and so needs a majority of its servers; otherwise one server is enough.
    ``custom_quorum`` is the number of servers that user-defined quorums need instead, or 0.
    """

    role: str
    machines: str
    is_group: bool
    keeps_majority: bool
    max_unavailable: int
    has_log: bool = True
    custom_quorum: int = 0


@fact("dayu.release_needs", canonical=False, detail=True)
class ReleaseNeeds(Fact):
    """A release of ``module`` requires version ``oldest`` or newer of the module ``other``."""

    module: str
    version: str
    other: str
    oldest: str


@fact("dayu.process_stopped", canonical=False, detail=True)
class ProcessStopped(Fact):
    """A node daemon stopped a process to install ``version``.

    The command came from the controller of ``epoch`` and arrived at ``notified_ns``.
    """

    machine: str
    role: str
    version: str
    epoch: int
    notified_ns: int

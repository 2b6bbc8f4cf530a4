"""The configuration database: installed and desired versions by machine and role, and the current rollout.

It is the state machine of a replicated log (:class:`feitian_sim.replog.StateMachine`), so it is pure: each command gives
the same result on every server. It stores only differences from the initial state, since most machines never change.
"""

from collections.abc import Iterable, Sequence
from copy import copy
from dataclasses import dataclass, replace
from typing import Any, Literal

from feitian_sim.dayu.plan import BASE, PACKAGE, Batch, Role
from feitian_sim.kernel import record
from feitian_sim.runtime.retry_contract import RetryCache

#: What a rollout does: the first installation, or a change of versions.
What = Literal["deploy", "upgrade"]
Outcome = Literal["done", "rolled-back", "stopped"]
#: What happens to a machine of the cluster.
Move = Literal["add", "drain", "decommission"]
_ENTRY_BYTES = 64


@record
class StartRollout:
    """Command: start a rollout. Its result is empty, or the reason for its rejection."""

    order: str
    what: What
    versions: tuple[tuple[str, str], ...]
    batches: tuple[Batch, ...]
    at_ns: int


@record
class StartBatch:
    """Command: assign the batch's version to ``machines``. ``place`` is the batch number."""

    rollout: int
    place: int
    machines: tuple[str, ...]


@record
class RecordInstalled:
    """Command: record that a machine runs this version of a role, or failed to start it (``error``)."""

    machine: str
    role: str
    version: str
    error: str


@record
class RecordOffline:
    """Command: mark a machine as unreachable since ``since_ns``, or as reachable again if that is -1."""

    machine: str
    since_ns: int


@record
class PassGate:
    """Command: pass the health gate after a batch. ``requested`` is true for a manual approval."""

    rollout: int
    place: int
    requested: bool


@record
class ReplaceCanary:
    """Command: replace the current batch's unavailable canary machines (``lost``) with ``spares`` from later batches.

    If the batch has not started, the lost machines are upgraded last in their role. Otherwise the batch's health gate is
    skipped, and the spares form a new canary batch with the same soak time. In a role that elects a leader, the next
    batch becomes the canary.
    """

    rollout: int
    place: int
    lost: tuple[str, ...]
    spares: tuple[str, ...]


@record
class ControlRollout:
    """Command: pause, resume, roll back or stop a rollout.

    ``place`` is the batch number for a decision at a gate, and -1 otherwise. ``order`` is the id of the operator's
    command, used for deduplication; it is empty for a decision at a gate.
    """

    rollout: int
    action: Literal["pause", "resume", "rollback", "stop"]
    reason: str
    place: int = -1
    requested: bool = False
    order: str = ""


@record
class MoveMachines:
    """Command: add machines to the cluster, drain them, or decommission them."""

    order: str
    move: Move
    machines: tuple[str, ...]


@record
class RecordMoved:
    """Command: record that a machine has finished joining, draining or leaving."""

    machine: str
    move: Move


@record
class PlaceRole:
    """Command: move a role's server from the machine ``leaving`` to the machine ``joining``."""

    role: str
    leaving: str
    joining: str


@record
class RejectOrder:
    """Command: reject an operator's command, unless an earlier attempt of it was applied."""

    order: str
    reason: str


Command = (
    StartRollout
    | RejectOrder
    | StartBatch
    | RecordInstalled
    | RecordOffline
    | PassGate
    | ReplaceCanary
    | ControlRollout
    | MoveMachines
    | RecordMoved
    | PlaceRole
)


@dataclass(slots=True)
class Rollout:
    """Rollout in progress. ``ordered``: the machines of the current batch, empty until it starts."""

    number: int
    what: What
    versions: tuple[tuple[str, str], ...]
    batches: tuple[Batch, ...]
    started_ns: int
    place: int = 0
    ordered: tuple[str, ...] = ()
    is_paused: bool = False
    #: Whether it is paused at a gate, so that resuming passes that gate.
    is_at_gate: bool = False
    #: The rollback reason; empty while it rolls forward.
    rollback_reason: str = ""
    #: Processes of the present batch that could not be started: machine and reason.
    failures: tuple[tuple[str, str], ...] = ()
    #: The machines of each batch before the present one.
    past: tuple[tuple[str, ...], ...] = ()
    #: The role of the last gate that was passed. Until it is that of the present batch, the batch acts as a canary.
    verified_role: str = ""

    @property
    def batch(self) -> Batch:
        """The current batch."""
        return self.batches[self.place]

    def list_restarts(self) -> list[tuple[Batch, tuple[str, ...]]]:
        """Return the batches so far that restart processes, each with the machines that were ordered to do so."""
        started = zip(self.batches, (*self.past, self.ordered), strict=False)
        return [(batch, machines) for batch, machines in started if machines and not batch.role.endswith(PACKAGE)]


@record
class Ended:
    """The outcome of a finished rollout, with the reason if it was stopped or rolled back."""

    number: int
    what: What
    outcome: Outcome
    started_ns: int
    reason: str


def _replace_machines(batch: Batch, machines: Sequence[str]) -> Batch:
    return replace(batch, machines=tuple(machines), count=len(machines))


class Database:
    """The state of the configuration database.

    ``roles``: where each role runs; ``initial``: the initial version of all modules; ``bare``: machines that start with
    only the base system; ``absent``: the bare machines that join later.
    """

    def __init__(self, roles: Sequence[Role], initial: str, bare: Iterable[str] = (), absent: Iterable[str] = ()) -> None:
        self.roles = tuple(roles)
        self.initial = initial
        #: The number of the last command.
        self.revision = 0
        #: The versions of whole modules, as rollouts have left them.
        self.versions: dict[str, str] = {}
        self._installed: dict[tuple[str, str], str] = {}
        self._wanted: dict[tuple[str, str], str] = {}
        # By machine: its outdated roles, whose desired version it has not yet confirmed.
        self._missing: dict[str, tuple[str, ...]] = {}
        #: Machines with a move in progress, and those out of service, each with its last move or ``absent``.
        self.moving: dict[str, Move] = {}
        self.out: dict[str, str] = dict.fromkeys(absent, "absent")
        self._bare = dict.fromkeys((*bare, *absent))
        #: Machines that do not answer, and since when.
        self.away: dict[str, int] = {}
        self.rollout: Rollout | None = None
        #: The end of the last rollout.
        self.ended: Ended | None = None
        #: Number of rollouts so far, and of gates that the operator answered.
        self.rollouts = 0
        self.requested = 0
        #: The result of each command of the operator.
        self.command_results: RetryCache[str] = RetryCache()
        #: The id of the operator's command that this revision has decided; empty if there is none.
        self.decided_order = ""
        # Which machines had a version of the present rollout, in order.
        self._hit: dict[str, None] = {}

    # Queries

    def get_installed(self, machine: str, role: str) -> str:
        """The version that a machine runs; empty if none."""
        found = self._installed.get((machine, role))
        return self._get_initial_version(machine, role) if found is None else found

    def get_desired(self, machine: str, role: str) -> str:
        """The version that a machine should run; empty if none."""
        found = self._wanted.get((machine, role))
        return self._get_initial_version(machine, role) if found is None else found

    def _get_initial_version(self, machine: str, role: str) -> str:
        has_it = machine not in self._bare or role.partition(".")[0] in BASE
        return self.initial if has_it else ""

    def get_role(self, name: str) -> Role:
        """A role by its name."""
        return next(role for role in self.roles if role.name == name)

    def get_version(self, module: str) -> str:
        """Return a module's version as of the last completed rollout."""
        return self.versions.get(module, self.initial)

    def list_missing(self, machine: str) -> tuple[str, ...]:
        """Return the roles whose desired version the machine has not yet confirmed, in installation order.

        The running version of such a role is unknown, because the machine may be executing a superseded command.
        """
        return self._missing.get(machine, ())

    @property
    def waiting(self) -> tuple[str, ...]:
        """The machines with an outdated role."""
        return tuple(self._missing)

    def is_leaving(self, machine: str) -> bool:
        """Whether the operator's last command for a machine was to drain or decommission it."""
        return self.moving.get(machine, self.out.get(machine)) in ("drain", "decommission")

    def is_batch_done(self) -> bool:
        """Whether every reachable machine of the current batch runs the batch's version."""
        rollout = self.rollout
        assert rollout is not None, "there is a rollout"
        role = rollout.batch.role
        return all(
            machine in self.away or self.is_off(machine) or role not in self.list_missing(machine)
            for machine in rollout.ordered
        )

    def is_off(self, machine: str) -> bool:
        """Whether a machine is outside the cluster: it has not joined yet, or was decommissioned."""
        return machine not in self.moving and self.out.get(machine) in ("absent", "decommission")

    def is_in_service(self, machine: str) -> bool:
        """Whether a machine answers and carries its normal load, so that it can test a version."""
        return machine not in self.away and machine not in self.out and machine not in self.moving

    def choose_spare_canaries(self, count: int) -> tuple[str, ...]:
        """Return up to ``count`` in-service machines from later batches that can replace a canary."""
        rollout = self.rollout
        assert rollout is not None, "there is a rollout"
        role = rollout.batch.role
        later = [batch for batch in rollout.batches[rollout.place + 1 :] if batch.role == role]
        waiting = dict.fromkeys(machine for batch in later for machine in batch.machines)
        busy = {machine for group in self.roles if group.is_group for machine in group.machines}
        spares = [machine for machine in waiting if self.is_in_service(machine) and machine not in rollout.ordered]
        return tuple(sorted(spares, key=lambda machine: machine in busy)[:count])

    @property
    def machines_affected(self) -> int:
        """The number of machines that have run a new version from the current or last rollout."""
        return len(self._hit)

    def list_upgraded(self) -> tuple[str, ...]:
        """Return the machines on which the current rollout has started a new version.

        A machine that has only downloaded a package, or that was skipped because it is offline, is not among them.
        """
        rollout = self.rollout
        assert rollout is not None, "there is a rollout"
        ordered = dict.fromkeys(machine for _, machines in rollout.list_restarts() for machine in machines)
        return tuple([machine for machine in ordered if machine in self._hit])

    def is_settled(self, module: str) -> bool:
        """Whether a module has the same desired version on all machines; a stopped rollout can leave a mix."""
        settled = self.get_version(module)
        return all(version == settled for (_, role), version in self._wanted.items() if role.startswith(f"{module}."))

    # Commands

    def apply(self, index: int, command: Command) -> str:
        """Apply a command. The result is empty, or the reason why it has no effect."""
        self.revision = index
        self.decided_order = ""
        order: str = getattr(command, "order", "")
        result = self.command_results.get(order)
        if result is None:
            result = self._execute(command)
            self.command_results.note(order, result)
            self.decided_order = order
        return result

    def _execute(self, command: Command) -> str:
        match command:
            case RejectOrder():
                return command.reason
            case StartRollout():
                return self._start(command)
            case RecordInstalled():
                return self._note_installed(command)
            case RecordOffline():
                if command.since_ns < 0:
                    self.away.pop(command.machine, None)
                else:
                    self.away.setdefault(command.machine, command.since_ns)
                return ""
            case MoveMachines():
                return self._move(command)
            case RecordMoved():
                if self.moving.get(command.machine) != command.move:
                    return "another move was ordered since"
                del self.moving[command.machine]
                if command.move == "add":
                    self.out.pop(command.machine, None)
                else:
                    self.out[command.machine] = command.move
                return ""
            case PlaceRole():
                return self._place(command)
        rollout = self.rollout
        if rollout is None or rollout.number != command.rollout:
            return "that rollout has ended"
        if isinstance(command, ControlRollout):
            return self._steer(rollout, command)
        if rollout.place != command.place or rollout.is_paused:
            return "the rollout is elsewhere"
        if isinstance(command, StartBatch):
            if rollout.ordered:
                return "the batch is ordered"
            rollout.ordered = command.machines
            role = rollout.batch.role
            for machine in command.machines:
                self._want(machine, role, rollout.batch.version)
            return ""
        if isinstance(command, ReplaceCanary):
            return self._replace_canary(rollout, command)
        self.requested += command.requested
        rollout.verified_role = rollout.batch.role
        self._advance(rollout)
        return ""

    def _replace_canary(self, rollout: Rollout, command: ReplaceCanary) -> str:
        canary, past, rest = rollout.batch, rollout.batches[: rollout.place], rollout.batches[rollout.place + 1 :]
        # The batches of a role are consecutive.
        later = [batch for batch in rest if batch.role == canary.role]
        other_roles = rest[len(later) :]
        if not later:
            return "the role has no other machines"
        if self.get_role(canary.role).is_group:
            batches = [canary, replace(later[0], soak_ns=canary.soak_ns, is_canary=canary.is_canary), *later[1:]]
        else:
            kept = [
                _replace_machines(batch, [name for name in batch.machines if name not in command.spares])
                for batch in later
            ]
            if rollout.ordered:
                batches = [canary, _replace_machines(canary, command.spares), *kept]
            else:
                machines = [*[name for name in canary.machines if name not in command.lost], *command.spares]
                batches = [
                    _replace_machines(canary, machines),
                    *kept,
                    *[_replace_machines(later[-1], [name]) for name in command.lost],
                ]
        rollout.batches = (*past, *[batch for batch in batches if batch.machines], *other_roles)
        if rollout.ordered:
            self._advance(rollout)
        return ""

    def _start(self, command: StartRollout) -> str:
        rejection = ""
        if self.rollout is not None:
            rejection = f"rollout {self.rollout.number} is in progress: wait for its end, or stop it"
        elif not command.batches:
            rejection = "there is nothing to do: all modules have these versions"
        if not rejection:
            self.rollouts += 1
            self._hit = {}
            self.rollout = Rollout(self.rollouts, command.what, command.versions, command.batches, command.at_ns)
        return rejection

    def _move(self, command: MoveMachines) -> str:
        for machine in command.machines:
            self.moving[machine] = command.move
            for role in self.roles if command.move == "add" else ():
                if machine in role.machines:
                    # A rollout may have changed its desired version while it was absent.
                    self._want(machine, role.name, self.get_desired(machine, role.name) or self.get_version(role.module))
        return ""

    def _place(self, command: PlaceRole) -> str:
        role = self.get_role(command.role)
        if command.leaving not in role.machines:
            return "it has left"
        machines = tuple([command.joining if machine == command.leaving else machine for machine in role.machines])
        self.roles = tuple([replace(other, machines=machines) if other is role else other for other in self.roles])
        self._wanted.pop((command.leaving, role.name), None)
        self._installed.pop((command.leaving, role.name), None)
        self._clear_outdated(command.leaving, role.name)
        # The role was not installed there before.
        self._installed[command.joining, role.name] = ""
        self._want(command.joining, role.name, self.get_version(role.module))
        return ""

    def _note_installed(self, command: RecordInstalled) -> str:
        key, rollout = (command.machine, command.role), self.rollout
        if self._wanted.get(key) != command.version:
            return "another version is wanted by now"
        if not command.error:
            self._installed[key] = command.version
            self._clear_outdated(*key)
            if rollout is not None and not rollout.rollback_reason and not command.role.endswith(PACKAGE):
                self._hit[command.machine] = None
        elif rollout is not None and command.machine in rollout.ordered and command.role == rollout.batch.role:
            self._hit[command.machine] = None
            if command.machine not in dict(rollout.failures):
                rollout.failures += ((command.machine, command.error),)
        return ""

    def _want(self, machine: str, role: str, version: str) -> None:
        self._wanted[machine, role] = version
        # Roles are installed in the order of request: later ones may depend on earlier ones.
        if role not in self.list_missing(machine):
            self._missing[machine] = (*self.list_missing(machine), role)

    def _clear_outdated(self, machine: str, role: str) -> None:
        others = tuple([name for name in self.list_missing(machine) if name != role])
        if others:
            self._missing[machine] = others
        else:
            self._missing.pop(machine, None)

    def _advance(self, rollout: Rollout) -> None:
        rollout.past += (rollout.ordered,)
        rollout.place += 1
        rollout.ordered = rollout.failures = ()
        if rollout.place == len(rollout.batches):
            if not rollout.rollback_reason:
                self.versions |= dict(rollout.versions)
            self._end(rollout, "rolled-back" if rollout.rollback_reason else "done", rollout.rollback_reason)

    def _end(self, rollout: Rollout, outcome: Outcome, reason: str) -> None:
        self.rollout = None
        self.ended = Ended(rollout.number, rollout.what, outcome, rollout.started_ns, reason)

    def _steer(self, rollout: Rollout, command: ControlRollout) -> str:
        if command.place >= 0 and command.place != rollout.place:
            return "the rollout is elsewhere"
        self.requested += command.requested
        match command.action:
            case "pause":
                rollout.is_paused, rollout.is_at_gate = True, command.place >= 0
            case "resume":
                passes, rollout.is_paused, rollout.is_at_gate = rollout.is_at_gate, False, False
                if passes:
                    rollout.verified_role = rollout.batch.role
                    self._advance(rollout)
            case "stop":
                self._end(rollout, "stopped", command.reason)
            case "rollback":
                if rollout.rollback_reason:
                    return "the rollout goes back already"
                rollout.rollback_reason = command.reason
                rollout.is_paused = False
                # Only the batches after the current one are replaced, so that each keeps its number.
                rollout.batches = (*rollout.batches[: rollout.place + 1], *self._plan_rollback(rollout))
                self._advance(rollout)
        return ""

    def _plan_rollback(self, rollout: Rollout) -> tuple[Batch, ...]:
        """The rollback batches: they restore the previous versions on all touched machines, in reverse order."""
        return tuple(
            Batch(batch.role, self.get_version(batch.role.partition(".")[0]), machines, len(machines), 0)
            for batch, machines in reversed(rollout.list_restarts())
        )

    # Snapshots

    def take_snapshot(self) -> tuple[Any, int]:
        """A copy of the state, and its size in bytes."""
        held = vars(self).copy()
        for name, value in held.items():
            if isinstance(value, dict):
                held[name] = dict(value)
        held["command_results"] = copy(self.command_results)
        held["rollout"] = copy(self.rollout)
        return held, _ENTRY_BYTES * self.object_count

    @property
    def object_count(self) -> int:
        """The number of entries in a snapshot."""
        return len(self._installed) + len(self._wanted) + len(self.roles) + 1

    def restore(self, image: Any) -> None:
        """Restore the state from a snapshot."""
        vars(self).update({name: dict(value) if isinstance(value, dict) else value for name, value in image.items()})
        self.command_results = copy(self.command_results)
        self.rollout = copy(self.rollout)

"""The decisions of a JobMaster after an event; its driver executes them."""

from dataclasses import dataclass, field
from typing import Any, NamedTuple

from feitian_sim.fuxi.appmaster.effects import WorkerEffects

#: The name of a piece of work: task, instance, attempt.
Piece = tuple[int, int, int]


class Want(NamedTuple):
    """A request for ``delta`` more (or fewer) workers for a task, with changes to its preferred machines."""

    task: int
    delta: int
    preferences: dict[int, int]
    #: The whole list of machines to avoid, when it has changed.
    avoid: tuple[int, ...] | None = None


class Order(NamedTuple):
    """Command for a worker to run an instance."""

    worker: int
    machine: int
    task: int
    instance: int
    attempt: int
    backup: bool

    @property
    def piece(self) -> Piece:
        """The (task, instance, attempt) tuple that identifies this piece of work."""
        return self.task, self.instance, self.attempt


class Attempt(NamedTuple):
    """A finished attempt to run a task instance.

    ``held_ns`` is how long it was assigned to its worker, as measured by the JobMaster; -1 if unknown. ``output`` is the
    output reported in its result.
    """

    task: int
    instance: int
    attempt: int
    machine: int
    started_ns: int
    ok: bool
    backup: bool
    reason: str
    ended_ns: int
    held_ns: int = -1
    output: Any = None
    failed: bool = False


@dataclass(slots=True)
class Effects(WorkerEffects[int]):
    """The JobMaster's decisions after an event, grouped by kind and in order within each kind."""

    wants: list[Want] = field(default_factory=list)
    dispatches: list[Order] = field(default_factory=list)
    #: Workers that are to end their batches, by machine.
    recalls: dict[int, list[int]] = field(default_factory=dict)
    #: Results that workers need not keep any more, by machine.
    forget: dict[int, list[Piece]] = field(default_factory=dict)
    bad: list[tuple[int, str]] = field(default_factory=list)
    #: Machines that were taken off the blacklist.
    cleared: tuple[int, ...] = ()
    #: Machines whose workers are to report their progress.
    polls: tuple[int, ...] = ()
    #: Events, for facts.
    attempts: list[Attempt] = field(default_factory=list)
    #: Attempts whose workers were stopped, each with its machine and the time at which it started.
    stopped: list[tuple[Piece, int, int]] = field(default_factory=list)
    committed: list[Piece] = field(default_factory=list)
    lost: list[Piece] = field(default_factory=list)
    tasks_started: list[int] = field(default_factory=list)
    tasks_ended: list[int] = field(default_factory=list)
    #: Set when the job has ended: whether it succeeded, and the reason if not.
    ended: tuple[bool, str] | None = None

    @property
    def changes_workers(self) -> bool:
        """Whether these decisions start or stop any worker, or request or release any resources."""
        return bool(self.starts or self.stops or self.revoked or self.gone or self.unused or self.wants)

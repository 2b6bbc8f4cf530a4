"""The interface for fairness policies, which order waiting resource requests that are otherwise tied.

Freed resources are assigned by guaranteed quota first, then by priority, then by locality. To break ties, the policy
compares *parties*: applications, their tasks, users or quota groups. The party with the smallest key goes first; if
keys are equal, the request that has waited longest goes first.
"""

from abc import abstractmethod
from collections.abc import Sequence
from typing import ClassVar, Literal

from feitian_sim.fuxi.progress import JobProgress
from feitian_sim.kernel import SECOND, StrictModel

#: What a policy compares; "nothing": all are equal, and time alone decides.
Among = Literal["nothing", "app", "task", "user", "group"]


class AgeClock:
    """The time from which ages are computed, and whether the policy has read one."""

    __slots__ = ("is_read", "now_ns")

    def __init__(self, now_ns: int = 0) -> None:
        self.now_ns = now_ns
        self.is_read = False


class Party:
    """An application, task, user or quota group that a fairness policy ranks, with its usage and guaranteed minimum."""

    __slots__ = (
        "changing",
        "clock",
        "epoch",
        "job",
        "known",
        "minimum",
        "name",
        "submitted_ns",
        "task",
        "totals",
        "used",
    )

    def __init__(self, name: str, used: list[int], totals: Sequence[int], minimum: Sequence[int] = ()) -> None:
        self.name = name
        #: In the order of the cell's dimensions, as the amounts below.
        self.used = used
        #: The capacity of all machines that are up together.
        self.totals = totals
        #: A group's minimum quota; empty of an application or user.
        self.minimum = minimum
        #: Resources reserved for it, less those it is returning: the pending change of ``used``.
        self.changing = [0] * len(used)
        #: The policy's last key, None once the use has changed, and for which size of the cluster it was computed.
        self.known: float | None = None
        self.epoch = 0
        #: The job's task graph and remaining work, as last reported; None for a service, a user or a group.
        self.job: JobProgress | None = None
        #: If tasks are compared, the position of this one in ``job.tasks``; None for the job's master.
        self.task: int | None = None
        self.submitted_ns = 0
        self.clock: AgeClock | None = None

    @property
    def age_s(self) -> float:
        """Seconds since the application was submitted, at most one second out of date; 0 for a user or a group."""
        if self.clock is None:
            return 0.0
        self.clock.is_read = True
        return max(0, self.clock.now_ns - self.submitted_ns) / SECOND


class FairnessPolicy(StrictModel):
    """The base class of fairness policies; its fields are the options. Check yours with ``feitian_sim.testing``.

    The policy orders waiting requests by ranking *parties* (applications, tasks, users or groups). It also drives
    rebalancing: an application gives up a worker if its party's key is above the receiver's, and would still be at least
    the receiver's new key (see :mod:`..reclaiming`).

    ``key`` must not decrease when a party's usage of any resource increases, all else being equal: a grant never moves a
    party forward in the queue.
    """

    #: What is compared; a policy with a choice defines a field ``among`` instead.
    compares: ClassVar[Among] = "app"
    #: Whether ``key`` reads ``party.job``. JobMasters then report their progress, which takes messages.
    reads_jobs: ClassVar[bool] = True
    #: Whether ``key`` relies on the run times of tasks. A run then notes that real schedulers only have estimates.
    uses_run_times: ClassVar[bool] = False

    @property
    def parties(self) -> Among:
        """What this policy compares: applications, tasks, users, quota groups, or nothing."""
        chosen: Among = getattr(self, "among", self.compares)
        return chosen

    @property
    def needs_progress(self) -> bool:
        """Whether JobMasters must report their progress."""
        return self.reads_jobs and self.parties in ("app", "task")

    @abstractmethod
    def key(self, party: Party) -> float:
        """The party's sort key: the smallest goes first."""

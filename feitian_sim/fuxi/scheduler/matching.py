"""The matcher: the decision that sees a machine and the waiting requests together."""

from dataclasses import dataclass
from typing import Literal

from feitian_sim.fuxi.progress import TRACK_INSTANCES, JobProgress
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.scheduler.allocations import MASTER, Machine, Unit, sum_counts
from feitian_sim.kernel import SECOND, ScenarioError
from feitian_sim.kernel.components import Component


@dataclass(frozen=True, slots=True, eq=False)
class Request:
    """The workers of one task or service role, in relation to one machine."""

    #: The names of the job or service, its user and its quota group.
    app: str
    user: str
    group: str
    #: The position of the task in ``job.tasks``; None for the application's master.
    task: int | None
    #: The resources of one worker: thousandths of a core, bytes of memory, and so on.
    vector: Vector
    #: Larger is more urgent.
    priority: int
    #: The workers that it still wants, that it has in the cluster, and that it has on this machine.
    wanted: int
    held: int
    held_here: int
    #: Simulated times: of the submission, of the start of its present wait, and of its last grant.
    submitted_s: float
    waits_since_s: float
    granted_s: float
    #: Whether it prefers this machine or its rack, because its input is there.
    locality: Literal["machine", "rack", "any"]
    _job: JobProgress | None
    _lacks_reports: bool

    @property
    def job(self) -> JobProgress | None:
        """The job's task graph and remaining work, as last reported; None for a service.

        In the explicit model, reports are messages. Raises ScenarioError if the scenario has none: see
        ``fuxi.jobs.track_instances``.
        """
        if self._lacks_reports:
            raise ScenarioError(f"Request.job needs progress reports, which are further messages: {TRACK_INSTANCES}")
        return self._job


@dataclass(frozen=True, slots=True)
class Offer:
    """A machine as the scheduler sees it. Its vectors are in the order of :attr:`Request.vector`."""

    #: The numbers of the machine and of its rack, from 0, rack by rack.
    machine: int
    rack: int
    capacity: Vector
    free: Vector
    #: What runs on it.
    running: tuple[Request, ...]


class Matcher(Component):
    """Chooses the request that gets a machine's free resources. There is one in the active FuxiMaster.

    It is asked when resources become free, and when a request arrives; ``fuxi.schedule.machine_choice`` then says which
    machine is offered first. Quotas, priorities, application masters and gangs are handled before it, and while a gang
    waits, backfilling may bypass it. So do workers that are reclaimed for fairness, unless ``fuxi.schedule.reclaims``
    is false. A job keeps a worker for its next instance unless the ``dispatcher`` returns it.
    """

    overridable = ("choose",)

    def choose(self, offer: Offer, requests: list[Request]) -> Request | None:
        """Return the request that gets one worker. All ``requests`` fit, and the built-in choice is the first.

        None leaves the resources free until this machine or a request changes.
        """
        return requests[0]


def describe_request(unit: Unit, machine: Machine) -> Request:
    """Return the view of a unit that components get."""
    in_rack: Literal["rack", "any"] = "rack" if machine.rack in unit.preferred_racks else "any"
    return Request(
        app=unit.app.name,
        user=unit.app.user,
        group=unit.group.name,
        task=None if unit.number == MASTER else unit.number - 1,
        vector=unit.shape.vector,
        priority=unit.priority,
        wanted=unit.wanted,
        held=sum_counts(unit.held),
        held_here=unit.held.get(machine.index, 0),
        submitted_s=unit.app.submitted_ns / SECOND,
        waits_since_s=unit.since_ns / SECOND,
        granted_s=unit.granted_ns / SECOND,
        locality="machine" if machine.index in unit.preferred_machines else in_rack,
        _job=unit.app.progress,
        _lacks_reports=not (unit.app.has_reports or unit.app.is_service),
    )


def describe_machine(machine: Machine) -> Offer:
    """Return the view of a machine that components get."""
    running = tuple(describe_request(unit, machine) for unit in machine.units)
    return Offer(machine.index, machine.rack, machine.capacity, machine.open_free(), running)

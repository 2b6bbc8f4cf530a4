"""Status facts about roles and service names, emitted for checkers during a check's liveness phase.

Lists of machines and of addresses are separated by spaces.
"""

from feitian_sim.kernel import Fact, fact


@fact("runtime.role_status", canonical=False, detail=True)
class RoleStatus(Fact):
    """The machines on which a role is ``placed``, is ``installed``, is ``running``, and is ``serving``.

    ``leader``: the machine of its leader, empty while it has none. ``is_quorum``: whether a majority of it must run.
    ``is_pinned``: whether only the machines that hold its data can lead.
    """

    role: str
    placed: str
    installed: str
    running: str
    serving: str
    is_elected: bool
    leader: str
    is_quorum: bool
    is_pinned: bool = False


@fact("runtime.workers_status", canonical=False, detail=True)
class WorkersStatus(Fact):
    """The machines whose ``role`` process is registered and alive according to the ``leader_role`` leader.

    ``every_ns`` is the heartbeat period. ``timeout_ns`` is the silence after which a worker is declared dead; 0 means
    never.
    """

    role: str
    leader_role: str
    registered: str
    every_ns: int
    timeout_ns: int
    #: Machines that have left the service permanently, and may still run.
    retired: str = ""


@fact("runtime.health_status", canonical=False, detail=True)
class HealthStatus(Fact):
    """A condition of health that a check requires while all its ``machines`` are healthy.

    Unless it ``is_met``, ``subject`` has the ``problem``. It gets more time while ``backlog`` halves or ``progress``
    changes.
    """

    subject: str
    problem: str
    is_met: bool
    machines: str
    backlog: int
    progress: int


@fact("runtime.cost_status", canonical=False, detail=True)
class CostStatus(Fact):
    """The current value of a gauge of cost, such as ``watches``; see ``check.limits``."""

    gauge: str
    value: int


@fact("runtime.name_status", canonical=False, detail=True)
class NameStatus(Fact):
    """The addresses to which a service's name should resolve, and the addresses that Nuwa lists for it.

    ``candidates`` lists the machines of the live processes that could serve. ``session_ns`` is how long a dead process
    stays listed. ``absent`` lists the candidates that have no file in the directory of their election.
    """

    service: str
    candidates: str
    servers: str
    listed: str
    session_ns: int
    absent: str


@fact("runtime.name_known", canonical=False, detail=True)
class NameKnown(Fact):
    """The addresses that a machine's resolver has cached for a service."""

    machine: str
    service: str
    addresses: str


@fact("runtime.session_missing", canonical=False, detail=True)
class SessionMissing(Fact):
    """The Nuwa agent of a machine runs and has no session, so its resolver learns of no change."""

    machine: str


@fact("run.inspected", canonical=False, detail=True)
class Inspected(Fact):
    """All status facts of one checker inspection have been published. ``end_ns``: the scenario's end time."""

    end_ns: int

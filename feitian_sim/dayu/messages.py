"""Messages of Dayu. Each docstring names sender and receiver."""

from typing import Literal

from feitian_sim.kernel import record
from feitian_sim.kuafu import Need

#: For Dayu's processes among themselves, and for the operator alone.
BE_DAYU = Need("call", "dayu://cell/nodes")
OPERATE = Need("admin", "dayu://cell/rollouts")
#: For all modules: to read where a role runs.
READ_ROLES = Need("read", "dayu://cell/roles")

#: What an operator may do with a rollout in progress.
Action = Literal["pause", "resume", "rollback", "stop"]


@record
class Install:
    """Controller to node daemon: run this version of a role.

    The daemon replies when the process serves or has failed to start. ``epoch`` increases with each new controller. An
    empty ``version`` stops and removes the process.
    """

    epoch: int
    role: str
    version: str
    is_answered_later: bool = True


@record
class InstallEnded:
    """Node daemon to controller: the install succeeded, or failed with ``error``."""

    error: str = ""


@record
class GetProcessState:
    """Controller to node daemon: query the process state of a role. Older controllers are fenced from now on."""

    epoch: int
    role: str


@record
class ProcessState:
    """Node daemon to controller: the state of a process.

    ``serves``: the process is serving and no install is pending. ``leads``: it is the elected leader of its role.
    ``started_ns``: when it last started. ``is_running``: it is alive and no install is pending.
    """

    serves: bool
    leads: bool
    started_ns: int = 0
    is_running: bool = False


@record
class RequestRollout:
    """Operator to master: roll out these versions. ``order``: a unique id, so that the command is applied once."""

    order: str
    versions: tuple[tuple[str, str], ...]


@record
class RolloutControl:
    """Operator to master: pause, resume, roll back or stop the rollout in progress."""

    order: str
    action: Action


@record
class RequestMove:
    """Operator to master: add, drain or decommission these machines."""

    order: str
    move: Literal["add", "drain", "decommission"]
    machines: tuple[str, ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 64 + 16 * len(self.machines)


@record
class CommandResult:
    """Master to operator: the command is in the database, or ``rejection`` is the reason for its rejection."""

    rejection: str = ""


@record
class Elsewhere:
    """Master to any caller: redirect to the leader at this address; empty if none is known."""

    address: str


@record
class ReadRole:
    """Any process to any master: list the machines of a role.

    ``since`` is the newest database revision that the caller has seen.
    """

    role: str
    since: int


@record
class RoleMachines:
    """Master to any process: the machines of a role, each with its version, at a revision of the database.

    The version is empty where the role is not installed yet, and on machines that are out of service.
    """

    revision: int
    machines: tuple[tuple[str, str], ...]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return 64 + 24 * len(self.machines)

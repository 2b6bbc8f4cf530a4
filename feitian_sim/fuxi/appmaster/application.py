"""The interface between Fuxi and a kind of application, whose master processes the Tubos start.

A *kind* (``job``, ``service``, or one of the user's own) is one object for the whole cell. For each application, and
for each new attempt of it, a Tubo makes a process and calls :meth:`ApplicationKind.start` with the
:class:`ApplicationHost` of that process. What the kind makes there belongs to ``host.owner`` and dies with it: state
that must survive is in Nuwa, with the workers, or known to the FuxiMaster. A kind usually makes an
:class:`~feitian_sim.fuxi.appmaster.resource_client.ResourceClient` first.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, Protocol

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.messages import StartMaster
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.kernel import Owner, Simulation
from feitian_sim.kuafu import Endpoint
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.pangu.client import PanguClient
from feitian_sim.runtime.leader_election import LeaderDirectory


@dataclass(frozen=True, slots=True)
class ApplicationHost:
    """The environment of an application master process, as created by the Tubo (the machine's agent)."""

    sim: Simulation
    datacenter: DataCenter
    #: Dies with the process, the machine, or at the end of the application.
    owner: Owner
    #: Open already, with the credentials of a module of the platform. The kind registers its own handlers there.
    endpoint: Endpoint
    machine: Machine
    #: The FuxiMaster's start request: the application's name, its attempt, its description.
    start: StartMaster
    #: Finds the FuxiMaster, for the :class:`~feitian_sim.fuxi.appmaster.resource_client.ResourceClient`.
    directory: LeaderDirectory
    #: Makes a client of Nuwa for this process, from a name and the session's ``timeout_ns``. The kind opens the
    #: session.
    nuwa: Callable[..., NuwaClient]
    #: Kills ``owner`` at once, but ends the process only when it has closed the session of this client. A successor then
    #: need not wait for that session to expire.
    step_down: Callable[[NuwaClient], None]
    #: A client of Pangu on this machine that dies with the process; None in a cell without Pangu.
    pangu: Callable[[str], PanguClient] | None
    config: FuxiConfig


class ApplicationKind(Protocol):
    """The interface for starting and validating applications of one kind, such as jobs or services."""

    def start(self, host: ApplicationHost) -> None:
        """Start the master in a new process, either fresh or from the state of the previous attempt."""
        ...

    def explain_rejection(self, description: Any, config: FuxiConfig) -> str:
        """Return why this cell cannot run the application, as a message for the client; empty if it can."""
        ...


#: By the name of the kind, as in :class:`~feitian_sim.fuxi.messages.Submit`.
Kinds = Mapping[str, ApplicationKind]

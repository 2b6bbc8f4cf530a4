"""The interface of machine choice policies, which place a process after locality has been considered.

A policy sees machines as bit sets (see :mod:`..free_index`): the machines that have room, and the machines in each
free-capacity bucket. It returns one machine and the number of processes to place there at once.
"""

from abc import abstractmethod
from bisect import bisect_left
from typing import Protocol

from feitian_sim.fuxi.scheduler.free_index import FreeIndex, Shape
from feitian_sim.kernel import Stream, StrictModel
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import find_code


class Cluster(Protocol):
    """The view of the cluster that a machine choice policy receives."""

    @property
    def index(self) -> FreeIndex:
        """The index of each machine's free resources, capacity and free-capacity bucket."""

    @property
    def latest(self) -> int:
        """The machine that a policy chose last, -1 at first."""

    @property
    def stream(self) -> Stream:
        """The policy's own random stream."""


class MachineChoice(StrictModel):
    """The base class of machine choice policies; its fields are the options. Check yours with ``feitian_sim.testing``."""

    @abstractmethod
    def choose(self, cluster: Cluster, candidates: int, shape: Shape) -> int:
        """Return the index of one machine from the non-empty bit set ``candidates``."""

    def at_once(self, cluster: Cluster, machine: int, shape: Shape, fit: int) -> int:
        """Return how many processes, at most ``fit``, to place on ``machine`` before choosing again."""
        return fit


def draw_machine(machines: int, stream: Stream) -> int:
    """Return a machine drawn uniformly at random from a non-empty bit set."""
    rank = stream.integer(machines.bit_count())
    return bisect_left(range(machines.bit_length()), -rank, key=lambda machine: -(machines >> machine + 1).bit_count())


def ask_policy(policy: MachineChoice, cluster: Cluster, candidates: int, shape: Shape) -> int:
    """Call ``policy.choose`` and return its result. Raises ScenarioError if the result is not a candidate."""
    machine = policy.choose(cluster, candidates, shape)
    if machine < 0 or not candidates >> machine & 1:
        own = vars(type(policy)).get("choose")
        code = find_code(own)
        where = f"{code.co_filename}:{code.co_firstlineno}: " if code is not None else ""
        raise PluginError(f"{where}{type(policy).__name__} chose machine {machine}, which is not among the candidates")
    return machine

"""The contract of machine choice policies: to which of the machines with room a unit goes, after locality was
considered.

A policy sees the machines as sets (the bits of an integer, see :mod:`..free_index`): those that have room, and those on
each level of free share. It names one of them and how many units it puts there at once.
"""

from __future__ import annotations

from abc import abstractmethod
from bisect import bisect_left
from typing import Protocol

from feitian_sim.fuxi.scheduler.free_index import FreeIndex, Shape
from feitian_sim.kernel import ScenarioError, Stream, StrictModel


class Cluster(Protocol):
    """Interface of the machines that policies see."""

    @property
    def index(self) -> FreeIndex:
        """Free resources, capacities, levels."""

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
        """One of the machines of ``candidates``, which is not empty."""

    def at_once(self, cluster: Cluster, machine: int, shape: Shape, fit: int) -> int:
        """The number of units, up to the ``fit`` that have room, that go there before a machine is chosen again."""
        return fit


def drawn_machine(machines: int, stream: Stream) -> int:
    """A machine of a set that is not empty, each equally likely wherever it is in the cluster's list."""
    rank = stream.integer(machines.bit_count())
    return bisect_left(range(machines.bit_length()), -rank, key=lambda machine: -(machines >> machine + 1).bit_count())


def chosen(policy: MachineChoice, cluster: Cluster, candidates: int, shape: Shape) -> int:
    """The checked answer of ``policy.choose``. Raises ScenarioError for a machine that is no candidate."""
    machine = policy.choose(cluster, candidates, shape)
    if machine < 0 or not candidates >> machine & 1:
        own = vars(type(policy)).get("choose")
        code = getattr(own, "__code__", None)
        where = f"{code.co_filename}:{code.co_firstlineno}: " if code is not None else ""
        raise ScenarioError(f"{where}{type(policy).__name__} chose machine {machine}, which is not among the candidates")
    return machine

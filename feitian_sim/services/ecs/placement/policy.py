"""The interface of host policies, which choose the host for an instance."""

from abc import abstractmethod
from typing import Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel import StrictModel
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import find_code
from feitian_sim.services.ecs.placement.hosts import CPU, GPU, MEMORY, Floats, HostTable, Mask
from feitian_sim.services.ecs.placement.needs import Need

_ROWS = {"cpu": CPU, "memory": MEMORY, "gpu": GPU}


class HostPolicy(StrictModel):
    """The base class of host policies; its fields are the options. Check yours with ``feitian_sim.testing``.

    A policy has no side effects, and returns the same answer for the same arguments. Its only randomness is ``uniform``,
    a random number between 0 and 1 supplied for each decision.
    """

    @abstractmethod
    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """Return the index of one of the ``allowed`` hosts, which all have room, or -1 if none is allowed."""

    def gpu(self, hosts: HostTable, host: int, need: Need, uniform: float) -> int:
        """The GPU of the chosen host for a fractional request: the fullest one that has room."""
        return hosts.fullest_gpu(host, need.gpu_thousandths)


class ResourcePolicy(HostPolicy):
    """Base class of the policies that compare hosts by their free resources."""

    resources: tuple[Literal["cpu", "memory", "gpu"], ...] = Field(
        default=("cpu", "memory", "gpu"),
        min_length=1,
        description="Resources that are compared, with equal weights (names); default [cpu, memory, gpu]. Source: all "
        'that an instance takes; "Beware of Fragmentation", USENIX ATC 2023, compares cpu and gpu.',
    )

    def free_share(self, hosts: HostTable, needs: tuple[int, int, int] | None = None) -> Floats:
        """Return each host's free capacity, summed over the resources as shares of the largest host's capacity.

        ``needs``: requested amounts of CPU, memory and GPUs. If given, each resource is weighted by its requested share.
        """
        total: Floats = np.zeros(len(hosts))
        for resource in self.resources:
            row = _ROWS[resource]
            maximum = max(1, int(hosts.capacity[row].max(initial=0)))
            total += hosts.free[row] * ((1 if needs is None else needs[row] / maximum) / maximum)
        return total


def convert_to_points(scores: Floats) -> Floats:
    """Convert scores between 0 and 1 to whole points from 0 to 100, as Kubernetes schedulers do.

    Ties always go to the same host (see :func:`choose_lowest`), whereas Kubernetes breaks them randomly for each pod. So
    instances that score nearly the same everywhere are packed together, and the other hosts stay empty.
    """
    return np.floor(100 * scores)


def choose_lowest(hosts: HostTable, scores: Floats, allowed: Mask) -> int:
    """Return the allowed host with the lowest score, or -1 if none is allowed.

    Ties go to the lowest :attr:`HostTable.rank`, which is seeded random, so host list order does not affect the result.
    """
    candidates = np.flatnonzero(allowed)
    if not len(candidates):
        return -1
    candidate_scores = scores[candidates]
    tied = candidates[candidate_scores == candidate_scores.min()]
    return int(tied[np.argmin(hosts.rank[tied])])


def choose_host(policy: HostPolicy, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
    """Call ``policy.choose`` and return its host. Raises ScenarioError if that host is not allowed."""
    host = policy.choose(hosts, need, allowed, uniform)
    if host != -1 and not (0 <= host < len(allowed) and allowed[host]):
        code = find_code(vars(type(policy)).get("choose"))
        where = f"{code.co_filename}:{code.co_firstlineno}: " if code is not None else ""
        raise PluginError(f"{where}{type(policy).__name__} chose host {host}, which is not among the allowed ones")
    return int(host)

"""What a layout survives at each level of failure domains: zone, power domain, rack, machine and disk.

Every count is for the worst choice of domains, lost at the same time and before any repair.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

import numpy as np
import numpy.typing as npt

from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import Ints, Mask, PlacementPolicy
from feitian_sim.pangu.redundancy.reed_solomon import Punctured
from feitian_sim.pangu.risk.domain_losses import assess_domain_losses
from feitian_sim.pangu.risk.hierarchy import Hierarchy, Limits, can_place, infer_domain_limits, number_domains
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.paxos import Quorums


@dataclass(frozen=True, slots=True, kw_only=True)
class QuorumSurvival:
    """How many units of a level the ``server_count`` servers of a ``role``, such as ``nuwa.server``, can lose."""

    role: str
    server_count: int
    tolerated: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Survival:
    """How many of the ``unit_count`` units of a level can be lost at once, for the worst choice and before any repair."""

    level: str
    unit_count: int
    #: Without loss of data.
    tolerated: int
    #: While all data can be read and a new chunk can be placed, both with at least ``pangu.min_pieces``.
    tolerated_available: int
    #: What ends with one more: ``reads``, ``writes`` or both.
    limited_by: tuple[str, ...]
    #: The mean share of the data that the loss of one unit destroys.
    lost_ratio: float
    #: Of each replicated log. They do not limit ``tolerated_available``, which is of the data alone.
    quorums: tuple[QuorumSurvival, ...] = ()


@dataclass(frozen=True, slots=True)
class Service:
    """What availability needs beside the data: the prepared policy and the fewest pieces of a write, and quorums.

    ``quorums``: the servers of each replicated log, by role. ``custom_quorums``: of those that do not use majorities.
    """

    policy: PlacementPolicy
    replicas: int
    quorums: Mapping[str, Sequence[int]]
    custom_quorums: Mapping[str, Quorums] = field(default_factory=dict)


def assess_levels(layout: Layout, service: Service, *, active_pieces: int) -> list[Survival]:
    """Return the levels that the cluster has, from the disks up. The ``layout`` is by disk.

    ``active_pieces``: the live pieces without which a group blocks its requests; 0 if groups never do.
    Zones are left out if there is only one, and power domains if each is a rack.
    """
    view = layout.view
    present = np.flatnonzero(np.isin(layout.server_of, layout.servers))
    server = layout.server_of[present]
    of_servers: dict[str, npt.NDArray[np.integer]] = {
        "zone": view.zone,
        "power_domain": view.power_domain,
        "rack": view.rack,
        "machine": np.arange(view.count),
    }
    domains = number_domains(view, server)
    write_limits = infer_domain_limits(service.policy, view, service.replicas)
    levels = []
    counted = {}
    for name, domain in domains.items():
        count = int(domain.max()) + 1
        if (name == "zone" and count == 1) or (name == "power_domain" and count == domains["rack"].max() + 1):
            continue
        of_rows = np.zeros(len(layout.server_of), dtype=np.int64)
        of_rows[present] = domain
        if (key := domain.tobytes()) not in counted:
            counted[key] = assess_domain_losses(layout.rows, layout.scheme, of_rows, count, layout.weight)
        tolerated, one, _ = counted[key]
        tree = Hierarchy(domains, name)
        bounds = {
            "reads": tolerated,
            "writes": _count_write_safe_losses(tree, view, server, service, write_limits, tolerated + 1),
        }
        if active_pieces > layout.scheme.data_count:
            blocking = Punctured(layout.scheme.width, layout.scheme.width - active_pieces)
            bounds["reads"] = min(tolerated, assess_domain_losses(layout.rows, blocking, of_rows, count)[0])
        of_logs = []
        for role, members in service.quorums.items():
            # A member keeps its log on one disk of its machine.
            of_members = of_servers.get(name, of_servers["machine"])[list(members)].tolist()
            quorums = service.custom_quorums.get(role) or Quorums()
            spare = quorums.count_tolerated(tuple(range(len(members))), of_members)
            of_logs.append(QuorumSurvival(role=role, server_count=len(members), tolerated=spare))
        available = min(bounds.values())
        survival = Survival(
            level=name,
            unit_count=count,
            tolerated=tolerated,
            tolerated_available=available,
            limited_by=tuple(what for what, bound in bounds.items() if bound == available),
            lost_ratio=min(1.0, one.expected_chunks / layout.chunks),
            quorums=tuple(of_logs),
        )
        levels.append(survival)
    return levels[::-1]


def _count_write_safe_losses(
    tree: Hierarchy, view: ClusterView, server: Ints, service: Service, limits: Limits, most: int
) -> int:
    """Return how many domains can be lost, up to ``most``, while the policy still places a new chunk.

    The worst losses under the rule are put to the policy itself, since it may relax the outer limits when it must.
    """

    def places(lost: Mask) -> bool:
        return can_place(service.policy, view, np.bincount(server[~lost], minlength=view.count), service.replicas)

    for first in range(len(limits)):
        losses = tree.find_blocking_losses(dict(list(limits.items())[first:]), service.replicas, most)
        most = next((count - 1 for count, lost in losses if not places(lost)), most)
    return most

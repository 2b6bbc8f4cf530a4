"""The built-in placement policies, one per module, and their registry.

If servers have different capacities, the policies differ in what they balance. ``crush`` and ``rendezvous`` weigh servers
by capacity. ``pangu``, ``two-choices`` and ``available-space`` compare the fraction of each server's capacity that is
used. The others assume equal servers, as their published designs do: every server gets the same number of chunks, small
servers fill up first, and a rebalancer (``pangu.rebalance``) evens out the utilization.

A scenario can load a custom policy as ``file.py:Class``, a subclass of :class:`PlacementPolicy`.
"""

from collections.abc import Mapping
from typing import Any

from feitian_sim.kernel import build_policy
from feitian_sim.pangu.placement.available_space import AvailableSpacePlacement
from feitian_sim.pangu.placement.cell import CellPlacement
from feitian_sim.pangu.placement.copyset import CopysetPlacement
from feitian_sim.pangu.placement.crush import CrushPlacement
from feitian_sim.pangu.placement.hdfs import HdfsPlacement
from feitian_sim.pangu.placement.node_group import NodeGroupPlacement
from feitian_sim.pangu.placement.pangu import PanguPlacement
from feitian_sim.pangu.placement.policy import PlacementImpossible, PlacementPolicy, free_servers, on_other_domains
from feitian_sim.pangu.placement.rack_spread import RackSpreadPlacement
from feitian_sim.pangu.placement.random import RandomPlacement
from feitian_sim.pangu.placement.rendezvous import RendezvousPlacement
from feitian_sim.pangu.placement.tiered import TieredPlacement
from feitian_sim.pangu.placement.two_choices import TwoChoicesPlacement

__all__ = [
    "POLICIES",
    "PlacementImpossible",
    "PlacementPolicy",
    "create_placement_policy",
    "free_servers",
    "on_other_domains",
]

POLICIES: Mapping[str, type[PlacementPolicy]] = frozendict(
    {
        "pangu": PanguPlacement,
        "rack-spread": RackSpreadPlacement,
        "random": RandomPlacement,
        "hdfs": HdfsPlacement,
        "copyset": CopysetPlacement,
        "two-choices": TwoChoicesPlacement,
        "available-space": AvailableSpacePlacement,
        "tiered": TieredPlacement,
        "node-group": NodeGroupPlacement,
        "crush": CrushPlacement,
        "rendezvous": RendezvousPlacement,
        "cell": CellPlacement,
    }
)


def create_placement_policy(value: str | Mapping[str, Any] | PlacementPolicy) -> PlacementPolicy:
    """Return the policy for an id, a ``{kind: id, ...options}`` mapping or an instance. Raises ValueError."""
    return build_policy(value, POLICIES, "placement policy")

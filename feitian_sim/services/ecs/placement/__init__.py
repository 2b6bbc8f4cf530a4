"""Choice of hosts for instances: host policies, placement groups, and the ECS master's placer. Pure.

Each built-in policy has its own file and is listed in ``POLICIES``. A user-defined policy is a subclass of
:class:`HostPolicy`, named as ``file.py:Class`` and loaded by the scenario.
"""

from collections.abc import Mapping
from typing import Any

from feitian_sim import kernel
from feitian_sim.services.ecs.placement.best_fit import BestFit
from feitian_sim.services.ecs.placement.dot_product import DotProduct
from feitian_sim.services.ecs.placement.first_fit import FirstFit
from feitian_sim.services.ecs.placement.fragmentation import FragmentationGradientDescent, estimate_stranded
from feitian_sim.services.ecs.placement.groups import PlacementGroup
from feitian_sim.services.ecs.placement.hosts import Capacity, HostTable, Taken
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.placer import Placed, Placer
from feitian_sim.services.ecs.placement.policy import HostPolicy
from feitian_sim.services.ecs.placement.random import RandomFit
from feitian_sim.services.ecs.placement.worst_fit import WorstFit

__all__ = [
    "POLICIES",
    "Capacity",
    "HostPolicy",
    "HostTable",
    "Need",
    "Placed",
    "PlacementGroup",
    "Placer",
    "Taken",
    "build_policy",
    "estimate_stranded",
]

POLICIES: Mapping[str, type[HostPolicy]] = frozendict(
    {
        "best-fit": BestFit,
        "worst-fit": WorstFit,
        "first-fit": FirstFit,
        "random": RandomFit,
        "dot-product": DotProduct,
        "fragmentation": FragmentationGradientDescent,
    }
)


def resolve_policy(value: str | Mapping[str, Any] | HostPolicy) -> HostPolicy:
    """Return the policy for an id, a mapping ``{kind: id, ...options}`` or a policy object.

    Raises ValueError.
    """
    return kernel.build_policy(value, POLICIES, "host policy")

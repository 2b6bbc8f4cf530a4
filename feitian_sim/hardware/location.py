"""Locations in a cluster, by which a scenario says where clients and first leaders run. Pure."""

from collections.abc import Collection
from difflib import get_close_matches
from fnmatch import fnmatchcase
from typing import TYPE_CHECKING, Annotated, Any

from pydantic import Field, model_validator

from feitian_sim.kernel import StrictModel
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.types import Names

if TYPE_CHECKING:
    from feitian_sim.hardware.config import ClusterConfig

#: The rack of the client machines.
CLIENT_RACK = "clients"


class Location(StrictModel, OneValue):
    """The machines for which all given conditions hold. Each takes a name, a pattern with ``*``, or a list of them."""

    zone: Names | None = Field(default=None, description="In these zones: z1. Default: any.")
    rack: Names | None = Field(default=None, description="In these racks: r3, or [r3, r4]. Default: any.")
    machine: Names | None = Field(
        default=None, description="These machines: r3/m0, r*/m0, or a name from cluster.machine_list. Default: any."
    )

    @model_validator(mode="before")
    @classmethod
    def _require_a_condition(cls, keys: Any) -> Any:
        if isinstance(keys, str) or (isinstance(keys, dict) and all(value is None for value in keys.values())):
            raise ValueError("expected a location, such as {zone: z1}, {rack: r2} or {machine: r2/m0}")
        return keys

    def _list_conditions(self) -> dict[str, tuple[str, ...]]:
        conditions = {"zone": self.zone, "rack": self.rack, "machine": self.machine}
        return {key: patterns for key, patterns in conditions.items() if patterns is not None}

    def select(self, cluster: ClusterConfig) -> list[str]:
        """Return the names of the matching servers, and then those of the matching client machines."""
        conditions = self._list_conditions()
        return [
            machine
            for machine, labels in _label_machines(cluster).items()
            if all(_matches(labels[key], patterns) for key, patterns in conditions.items())
        ]

    def find_unknown_names(self, cluster: ClusterConfig) -> dict[str, str]:
        """Return an error message by key, for each condition with a name that the cluster does not have."""
        machines = _label_machines(cluster)
        messages = {}
        for key, patterns in self._list_conditions().items():
            known = list(dict.fromkeys(name for labels in machines.values() for name in labels[key]))
            for pattern in patterns:
                if not known:
                    messages[key] = "this cluster has no zones: set cluster.zones, or name a rack"
                elif not _matches(known, (pattern,)):
                    nearest = get_close_matches(pattern, known, n=1, cutoff=0)[0]
                    messages[key] = f"there is no {key} {pattern!r}; did you mean {nearest}? ({known[0]} ... {known[-1]})"
        return messages


#: The key ``first_leader`` of a service that elects a leader.
FirstLeader = Annotated[
    Location | None,
    Field(
        description="Where the leader runs at the start: {zone: z1}, {rack: r2} or {machine: r2/m0} (no unit). If no "
        "server of the service is there, the nearest one moves there. Later elections ignore it. Default: in the first "
        "rack. Source: set by the experiment.",
    ),
]


def select_client_machines(clients_on: Location | str, cluster: ClusterConfig, absent: Collection[str]) -> list[str]:
    """Return the machines of a load's clients, for a location or ``servers``, without those ``absent`` at the start.

    A zone alone means its client machines.
    """
    if not isinstance(clients_on, Location):
        names = [name for name, _ in cluster.inventory.list_servers()]
    elif clients_on.rack is None and clients_on.machine is None:
        names = [name for name in clients_on.select(cluster) if name.startswith(f"{CLIENT_RACK}/")]
    else:
        names = clients_on.select(cluster)
    return [name for name in names if name not in absent]


def _matches(names: Collection[str], patterns: Collection[str]) -> bool:
    return any(fnmatchcase(name, pattern) for name in names for pattern in patterns)


def _label_machines(cluster: ClusterConfig) -> dict[str, dict[str, tuple[str, ...]]]:
    """Return for each machine the names that it has under each key of a location."""
    rack_zones = dict(zip(cluster.rack_names, cluster.rack_zones, strict=True))
    zones = {name: rack_zones[name.partition("/")[0]] for name, _ in cluster.inventory.list_servers()}
    zones |= {
        f"{CLIENT_RACK}/m{number}": cluster.compute_client_zone(number)
        for number in range(cluster.client_config.machines)
    }
    zone_names = cluster.zone_names
    own_names = cluster.own_names
    labels: dict[str, dict[str, tuple[str, ...]]] = {}
    for name, zone in zones.items():
        rack, _, short_name = name.partition("/")
        labels[name] = {
            "zone": (zone_names[zone],) if zone_names else (),
            "rack": (rack,),
            "machine": (name, short_name) if name in own_names else (name,),
        }
    return labels

"""Derives a component's location in the cluster from its name, and relates components to each other.

The names of machines, disks, links, switches and processes encode their location (``r3/m12/d0``,
``pangu.chunkserver@r3/m12``).
"""

import re
from fnmatch import fnmatchcase

from feitian_sim.kernel.names import NAME_PART_PATTERN

#: After the role of a process: a rack and perhaps a machine, but no switch or link above the racks.
_PLACE = re.compile(
    r"(?:[^@]*@)?(?!(?:core\d*|pod\d+-agg\d+)(?:/|$)|pod\d+/core\d)"
    rf"({NAME_PART_PATTERN})(?:/(?!(?:switch|uplink\d*)(?:/|$))({NAME_PART_PATTERN}))?(?:/|$)"
)
#: A role without a machine: ``pangu.master``.
_ROLE = re.compile(r"[a-z]+\.[a-z_-]+")
_DISK = re.compile(r"/[^/]+/d\d+$")


def place_of(part: str) -> str:
    """Return a component's machine (``r3/m12``), or its rack for a rack-level component like ``r3/switch``.

    The result is empty for cluster-wide components: a core switch, or a role without a machine.
    """
    found = _PLACE.match(part)
    if found is None or _ROLE.fullmatch(part):
        return ""
    rack, machine = found.groups()
    return f"{rack}/{machine}" if machine else str(rack)


def list_enclosing_places(place: str) -> tuple[str, ...]:
    """Return a location and those that contain it: ``r3/m12``, ``r3`` and the empty name (the cluster)."""
    rack = place.partition("/")[0]
    return tuple(dict.fromkeys((place, rack, "")))


def selects(where: str, part: str) -> bool:
    """Return whether the glob pattern ``where`` matches the component's name, role, machine or rack."""
    around = (part, part.rpartition("@")[0], *list_enclosing_places(place_of(part)))
    return any(fnmatchcase(name, where) for name in around)


def are_two_disks(part: str, other: str) -> bool:
    """Whether these are two different disks."""
    return part != other and bool(_DISK.search(part)) and bool(_DISK.search(other))


def sort_of(part: str) -> str:
    """Return a component's type: ``machine``, ``disk``, ``rack``, or the role name for a process or role."""
    role, at, _ = part.partition("@")
    if at:
        return role
    place = place_of(part)
    if not place:
        return part
    if "/" not in place:
        return "rack"
    return "disk" if _DISK.search(part) else "machine"

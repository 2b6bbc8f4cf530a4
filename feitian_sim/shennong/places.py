"""Places: where a part of the cluster is, read from its name, and which parts belong together.

Names of machines, disks, links, switches and processes say where they are (``r3/m12/d0``,
``pangu.chunkserver@r3/m12``).
"""

from __future__ import annotations

import re
from fnmatch import fnmatchcase

_PLACE = re.compile(r"(?:[^@]*@)?((?:r\d+|clients))(?:/(m\d+))?(?:/|$)")
_DISK = re.compile(r"/d\d+$")


def place_of(part: str) -> str:
    """The machine of a part (``r3/m12``), or the rack of one that serves a rack (``r3/switch``).

    Empty for what serves the whole cluster: a core switch, or a role without a machine.
    """
    found = _PLACE.match(part)
    if found is None:
        return ""
    rack, machine = found.groups()
    return f"{rack}/{machine}" if machine else str(rack)


def places_around(place: str) -> tuple[str, ...]:
    """The place itself, its rack and the whole cluster: ``r3/m12``, ``r3`` and the empty name."""
    rack = place.partition("/")[0]
    return tuple(dict.fromkeys((place, rack, "")))


def selects(where: str, part: str) -> bool:
    """Whether a pattern with * and ? matches the name of the part, or the role, the machine or the rack to which it
    belongs."""
    around = (part, part.rpartition("@")[0], *places_around(place_of(part)))
    return any(fnmatchcase(name, where) for name in around)


def are_two_disks(part: str, other: str) -> bool:
    """Whether these are two different disks."""
    return part != other and bool(_DISK.search(part)) and bool(_DISK.search(other))


def sort_of(part: str) -> str:
    """Sort of a part: ``machine``, ``disk`` or ``rack``, the role of a process, or the role itself."""
    role, at, _ = part.partition("@")
    if at:
        return role
    place = place_of(part)
    if not place:
        return part
    if "/" not in place:
        return "rack"
    return "disk" if _DISK.search(part) else "machine"

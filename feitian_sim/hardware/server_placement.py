"""Placement of the servers of a small replicated service: over the zones first, and one per rack where possible.

The loss of a zone, or of a rack, its switch or its power, then takes down as few servers as it can.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from feitian_sim.hardware.machine import Machine


def spread_over_racks[T](
    racks: Sequence[Sequence[T]], count: int, place: int = 0, zones: Sequence[int] = ()
) -> tuple[T, ...]:
    """Up to ``count`` distinct machines: round robin over the zones, and within a zone over its racks.

    ``zones`` has the zone of each rack; if it is empty, all are in one. Each rack starts at index ``place``, so services
    with different ``place`` values run on different machines if the racks are large enough.
    """
    by_zone: dict[int, list[list[T]]] = {}
    for rack, zone in zip(racks, zones or [0] * len(racks), strict=True):
        turns = range(min(count, len(rack)))
        by_zone.setdefault(zone, []).append([rack[(place + turn) % len(rack)] for turn in turns])
    return tuple(_interleave([_interleave(inside) for inside in by_zone.values()])[:count])


def place_leader_first[T](
    servers: Sequence[T], allowed: Collection[T], *, racks: Sequence[Sequence[T]], place: int, zones: Sequence[int]
) -> tuple[T, ...]:
    """Return ``servers`` with an ``allowed`` machine first; unchanged if ``racks`` have none.

    If no server is allowed, an allowed machine replaces the last server of its rack, or else of its zone, or else of all,
    so that the spread is kept. The other arguments are those of :func:`spread_over_racks`.
    """
    allowed_racks = [[machine for machine in rack if machine in allowed] for rack in racks]
    candidates = [server for server in servers if server in allowed] or spread_over_racks(allowed_racks, 1, place, zones)
    if not candidates:
        return tuple(servers)
    leader = candidates[0]
    rack_of = {machine: number for number, rack in enumerate(racks) for machine in rack}

    def measure_distance(server: T) -> tuple[bool, bool, bool]:
        return zones[rack_of[server]] != zones[rack_of[leader]], rack_of[server] != rack_of[leader], server != leader

    replaced = min(reversed(servers), key=measure_distance)
    return (leader, *(server for server in servers if server != replaced))


def _interleave[T](groups: Sequence[Sequence[T]]) -> list[T]:
    """The first item of each group, then the second of each that has one, and so on."""
    return [group[turn] for turn in range(max(map(len, groups), default=0)) for group in groups if turn < len(group)]


def choose_replacement(
    candidates: Iterable[Machine], members: Sequence[Machine], lost: Machine | None = None
) -> Machine | None:
    """Choose the machine for a new member beside the remaining ``members``; None if there are no candidates.

    It is the first candidate in a zone with the fewest members, if possible in a rack that has neither a member nor the
    ``lost`` machine that it replaces.
    """
    in_zone, racks = Counter(member.zone for member in members), {member.rack for member in (*members, lost) if member}
    return min(candidates, key=lambda machine: (in_zone[machine.zone], machine.rack in racks), default=None)

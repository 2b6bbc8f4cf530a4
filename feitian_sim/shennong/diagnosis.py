"""Diagnosis: infers the likely faulty components from the firing alarms and the dependency graph.

A failure affects other components: a switch silences its rack, a slow disk slows a process, and a lost leader leaves its
servers without answers. Each component (*part*) therefore has a *risk group*: the parts that its failure affects. The
search follows SCORE for IP links (Kompella, Yates, Greenberg and Snoeren, "IP Fault Localization Via Risk Modeling", NSDI
2005). Among the groups with a high *hit ratio* (the share of the group that has alarms), it picks the group with the
highest *coverage ratio* (the share of the alarms that are in the group), marks those alarms as explained, and repeats
with the remaining alarms.

SCORE observes every link, but here each rule watches one type of part: a silent machine raises machine alarms and no disk
alarms. A machine's hit ratio therefore counts only the types of part that have alarms. A rack's hit ratio counts its
machines, and a machine with any alarm is a hit.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from heapq import heapify, heappop, heapreplace

from feitian_sim.shennong.alarms import Alarm
from feitian_sim.shennong.places import place_of, sort_of

#: The smallest hit ratio of a part that is suspected. Source: own choice: a rack is suspected when three of its four
#: machines have alarms, and not for two of three, which may well be two faults.
HIT_RATIO_MIN = 0.75


class _Reach(IntEnum):
    """Blast radius of a component's failure. Of two equally good explanations, the smaller radius wins."""

    ITSELF = 0
    DISK = 1
    MACHINE = 2
    LEADER = 3
    RACK = 4
    POWER_DOMAIN = 5
    CORE = 6


#: The kind of part, and what has alarms when such a part is at fault.
_DESCRIPTIONS = {
    _Reach.ITSELF: ("", "this part itself"),
    _Reach.DISK: ("disk", "the disk and the processes that use it"),
    _Reach.MACHINE: ("machine", "the machine and what is on it"),
    _Reach.LEADER: ("process", "the leader and the servers that need it"),
    _Reach.RACK: ("rack", "behind the rack's switch and power"),
    _Reach.POWER_DOMAIN: ("power", "in racks that share this power"),
    _Reach.CORE: ("switch", "behind the core switch"),
}
#: A risk group: the reach and the name of the part that can fail.
_Group = tuple[_Reach, str]


@dataclass(frozen=True, slots=True)
class Suspect:
    """A component that is probably at fault. ``score`` is the share of alarming components that it explains.

    ``kind`` is disk, process, machine, rack, power, switch or role. ``rack`` covers both the rack's switch and its power,
    which are indistinguishable while nothing in the rack answers.
    """

    part: str
    kind: str
    reason: str
    score: float


class Dependencies:
    """Dependency graph of the monitored components.

    ``subjects`` lists all machines, disks and processes. ``power_of`` maps each rack to its power domain, if domains span
    several racks. ``needed_by`` maps each elected leader's process to the roles that depend on it.
    """

    def __init__(
        self,
        subjects: Iterable[str],
        power_of: Mapping[str, str] | None = None,
        needed_by: Mapping[str, Sequence[str]] | None = None,
    ) -> None:
        self._power_of = power_of or {}
        self._needed_by = needed_by or {}
        # The leaders that the servers of each role need. An elected role may have a process on every machine.
        self._needed: dict[str, list[str]] = {}
        for leader, roles in self._needed_by.items():
            for role in roles:
                self._needed.setdefault(role, []).append(leader)
        units = {
            (group, *_identify_counted_unit(group, subject)): None
            for subject in subjects
            for group in self.list_groups(subject)
        }
        self._sizes = Counter((group, sort) for group, sort, _ in units)

    def list_groups(self, subject: str) -> Iterator[_Group]:
        """Yield the shared-risk groups (failure domains) that contain this component, except those of disks."""
        place = place_of(subject)
        rack = place.partition("/")[0]
        yield _Reach.ITSELF, subject
        if place != rack:
            yield _Reach.MACHINE, place
        if subject in self._needed_by:
            yield _Reach.LEADER, subject
        for leader in self._needed.get(sort_of(subject), ()):
            if leader != subject:
                yield _Reach.LEADER, leader
        if rack:
            yield _Reach.RACK, rack
        if rack in self._power_of:
            yield _Reach.POWER_DOMAIN, self._power_of[rack]
        yield _Reach.CORE, "core/switch"

    def count_components(self, group: _Group, sort: str) -> int:
        """Return the number of components of type ``sort`` in a shared-risk group (failure domain)."""
        # A disk's group has one disk, and one process of each role that uses it.
        return 1 if group[0] is _Reach.DISK else max(1, self._sizes[group, sort])


def diagnose(alarms: Sequence[Alarm], parts: Dependencies) -> list[Suspect]:
    """Return the components whose failure explains the firing alarms, most probable first."""
    subjects = list(dict.fromkeys(alarm.subject for alarm in alarms if alarm.state == "firing"))
    groups = _group_alarmed_subjects(subjects, parts)
    counts = {group: _count_alarmed_by_type(group, members, parts) for group, members in groups.items()}
    unexplained = set(subjects)
    # Lazy greedy search by coverage: it only decreases, so the first entry whose count is still correct is the best.
    queue = [
        (-len(groups[group]), group) for group, found in counts.items() if _compute_alarmed_ratio(found) >= HIT_RATIO_MIN
    ]
    heapify(queue)
    suspects = []
    while unexplained:
        maximum, group = queue[0]
        covered = len(unexplained.intersection(groups[group]))
        if covered != -maximum:
            heapreplace(queue, (-covered, group))
            continue
        heappop(queue)
        unexplained.difference_update(groups[group])
        suspects.append(_suspect(group, len(groups[group]), len(subjects), counts[group]))
    return suspects


def _identify_counted_unit(group: _Group, subject: str) -> tuple[str, str]:
    """Return the (type, name) under which a component is counted in a failure domain.

    In rack-level and larger domains, a component counts as its machine.
    """
    is_on_machine = group[0] >= _Reach.RACK and "/" in place_of(subject)
    return ("machine", place_of(subject)) if is_on_machine else (sort_of(subject), subject)


def _group_alarmed_subjects(subjects: Sequence[str], parts: Dependencies) -> dict[_Group, list[str]]:
    """Map each shared-risk group (failure domain) to its components that have alarms."""
    groups: dict[_Group, list[str]] = {}
    processes: dict[str, list[str]] = {}
    for subject in subjects:
        for group in parts.list_groups(subject):
            groups.setdefault(group, []).append(subject)
        if "@" in subject:
            processes.setdefault(place_of(subject), []).append(subject)
    for subject in subjects:
        if sort_of(subject) == "disk":
            groups[_Reach.DISK, subject] = [subject, *processes.get(place_of(subject), ())]
    return groups


def _count_alarmed_by_type(group: _Group, members: Sequence[str], parts: Dependencies) -> dict[str, tuple[int, int]]:
    """Return (components with alarms, total) for each component type with alarms in a failure domain."""
    alarmed_counts = Counter(
        sort for sort, _ in dict.fromkeys(_identify_counted_unit(group, member) for member in members)
    )
    return {sort: (number, parts.count_components(group, sort)) for sort, number in alarmed_counts.items()}


def _compute_alarmed_ratio(counts: Mapping[str, tuple[int, int]]) -> float:
    return sum(hit for hit, _ in counts.values()) / sum(size for _, size in counts.values())


def _suspect(group: _Group, explained: int, total: int, counts: Mapping[str, tuple[int, int]]) -> Suspect:
    reach, part = group
    kind, what = _DESCRIPTIONS[reach]
    if reach is _Reach.ITSELF:
        sort = sort_of(part)
        kind = "process" if "@" in part else "role" if sort == part else sort
    shares = ", ".join(f"{hit} of {size} ({sort})" for sort, (hit, size) in counts.items())
    return Suspect(part, kind, f"{explained} of {total} parts with alarms are {what}: {shares}.", explained / total)

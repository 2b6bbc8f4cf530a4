"""Which failure domains the faults and drains of a scenario can take out of service, judged before the run."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from feitian_sim.faults.cluster_names import Places, parse_machine, parse_rack
from feitian_sim.faults.fault import Target
from feitian_sim.faults.targets import count_selected, list_candidates, list_matching_machines


class _Reach(NamedTuple):
    """A fault takes out ``at_once`` of its targets. ``target_of`` has the target that takes each machine with it."""

    target_of: Mapping[str, str]
    at_once: int


def can_lose_domain(events: Iterable[Any], where: Places, level: str, role: str) -> bool:
    """Return whether ``events``, which are faults and operations, can stop ``role`` in a whole domain of ``level``.

    The levels are machine, rack, power_domain and zone. Different events are assumed to overlap in time; independent
    failures of one fault are not. An unknown rack is no domain.
    """
    reaches = [_find_reach(event, where) for event in events if event.can_stop(role)]
    # Events without a choice go first, so that the others spend theirs on what is left.
    reaches.sort(key=lambda reach: len(set(reach.target_of.values())) - reach.at_once)
    domains = defaultdict(list)
    for machine in where.roles.get(role, ()):
        if level not in ("rack", "power_domain") or parse_rack(machine) not in where.unknown_racks:
            domains[_find_domain(machine, level, where)].append(machine)
    return any(_can_cover(machines, reaches) for machines in domains.values())


def _can_cover(machines: Sequence[str], reaches: Iterable[_Reach]) -> bool:
    for reach in reaches:
        sizes = Counter(reach.target_of[machine] for machine in machines if machine in reach.target_of)
        chosen = dict(sizes.most_common(reach.at_once))
        machines = [machine for machine in machines if reach.target_of.get(machine) not in chosen]
    return not machines


def _find_domain(machine: str, level: str, where: Places) -> str:
    rack = parse_rack(machine)
    if level == "zone":
        return where.zone_of.get(rack, "")
    if level == "power_domain":
        return where.power_domain_of.get(rack, "")
    return rack if level == "rack" else machine


def _find_reach(event: Any, where: Places) -> _Reach:
    target = getattr(event, "target", None) or Target(mode="all")
    if groups := getattr(event, "groups", None):
        return _Reach(
            {machine: "" for group in groups for name in group for machine in list_matching_machines(name, where)}, 1
        )
    names = list_candidates(target, event.unit, where)
    if event.unit == "groups":
        # Any machine can be on the smaller side, also beside a leader.
        names = names if event.split == "one" else where.servers
        return _Reach({name: name for name in names}, {"one": 1, "link": 0}.get(event.split, len(names)))
    at_once = len(names) if target.mode in (None, "all") else count_selected(target, len(names))
    if getattr(event, "trigger", "at") in ("rate", "distribution") and not event.correlated:
        at_once = 1
    if event.unit == "disk":
        matched = Counter(map(parse_machine, names))
        disks = Counter(map(parse_machine, where.disks))
        whole = {machine: count for machine, count in matched.items() if count == disks[machine] <= at_once}
        return _Reach({machine: machine for machine in whole}, at_once // min(whole.values(), default=1))
    # A switch or a link is named after the machine, rack or zone that it connects.
    parts = {name.rpartition("/")[0] if event.unit in ("switch", "link") else name for name in names}
    drawn_level = {"zone": "zone", "power-domain": "power_domain"}.get(getattr(event, "by", ""))
    target_of = {}
    for machine in where.servers:
        for part in (machine, parse_rack(machine), where.zone_of.get(machine, "")):
            if part in parts:
                target_of[machine] = _find_domain(machine, drawn_level, where) if drawn_level else part
    return _Reach(target_of, at_once)

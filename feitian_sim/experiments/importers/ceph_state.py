"""Describes the present state of a Ceph cluster: disks that are down or out, unhealthy groups, and the other disks.

A damaged statistic is treated as absent: nothing here refuses an import. Source of the states: "Placement Group States"
in the Ceph documentation.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import NamedTuple

from feitian_sim.experiments.importers.ceph_layout import Disk
from feitian_sim.experiments.importers.ceph_usage import read_count
from feitian_sim.experiments.importers.crush_rule import Location
from feitian_sim.experiments.importers.dump import Field
from feitian_sim.experiments.importers.layout import MAX_FILL, format_first_names, sanitize_name
from feitian_sim.experiments.importers.present import DataAmount, OtherDisks, PresentState, describe_count, describe_fill
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.phrases import join_words
from feitian_sim.kernel.number_format import format_quantity, pluralize
from feitian_sim.pangu.redundancy import Redundancy

#: The class of a disk that has none.
NO_CLASS = "none"


class ChosenPool(NamedTuple):
    """The pool of a ``report`` that an import covers."""

    report: Field
    id: int
    name: str
    scheme: Redundancy
    #: The replicas or shards that a group needs to serve requests; None if the report does not say.
    min_size: int | None
    #: For each group, its replicas or shards on disks that are up; empty if the map does not give the real groups.
    live_counts: Sequence[int]


class Overfull(NamedTuple):
    """The fullest disk under full redundancy, if it exceeds the fill at which backfills stop."""

    name: str
    fill_ratio: float
    limit_ratio: float


@dataclass(frozen=True, kw_only=True)
class _Groups:
    """Counts of placement groups. Each group is in at most one of the three unhealthy classes."""

    is_of_pool: bool
    total: int
    unreadable: int
    degraded: int
    unknown: int


class _Objects(NamedTuple):
    """A pool's replicas or shards, those of them that are missing, and its objects without a known current copy."""

    copies: int
    missing_copies: int
    unfound: int


def describe_state(
    disks: Mapping[int, Disk],
    covered: Mapping[int, Location],
    kept: Sequence[Disk],
    pool: ChosenPool | None,
    fill_ratio: float | None,
    other_disks: Sequence[OtherDisks],
    amount: DataAmount,
    overfull: Overfull | None,
) -> PresentState:
    """Return the state of the ``covered`` disks, which include those that are out. ``pool`` is None for a tree.

    ``disks`` are as the dump lists them. ``fill_ratio`` is that of the covered disks once healed; None if it is unknown.
    ``kept`` are the disks of the scenario, to which the verdicts on losses apply. If the ``amount`` of data is a lower
    bound, so is ``fill_ratio``.
    """
    own = [disks[number] for number in sorted(covered)]
    down = [disk for disk in own if disk.down]
    out = [disk for disk in own if not disk.reweight]
    details = []
    if hosts := _list_down_hosts(disks, covered):
        details.append(f"Hosts on which all disks of this import are down: {format_first_names(hosts)}.")
    groups = None if pool is None else _count_groups(pool)
    if groups is None:
        details.append("The dump does not list the states of placement groups, such as degraded or unreadable.")
        is_healed = not (down or out or amount.lacks_copies or amount.is_lower_bound)
    else:
        details.append(_describe_groups(groups))
        is_healed = not (groups.unreadable or groups.degraded or groups.unknown or any(disk.reweight for disk in down))
    if pool is not None:
        lacking_groups = 0
        # The map adds nothing if the report has the states of this pool, or all groups of the cluster are healthy.
        if pool.live_counts and (groups is None or not (groups.is_of_pool or is_healed)):
            lacking_groups = sum(count < pool.scheme.width for count in pool.live_counts)
            details.append(_describe_mapped_groups(pool, lacking_groups))
        objects = _count_objects(pool)
        details += _describe_objects(objects, pool.scheme)
        is_healed = is_healed and not (objects.missing_copies or objects.unfound or lacking_groups)
        is_degraded = (
            objects.missing_copies or lacking_groups or (groups is not None and groups.is_of_pool and groups.degraded)
        )
        if is_degraded and pool.scheme.fewest_fatal == 2:
            details.append("A degraded group of this pool has no redundancy left: one more lost disk can DESTROY DATA.")
    details += amount.sentences
    has_real_amount = not amount.is_lower_bound and (overfull is None or overfull.fill_ratio <= MAX_FILL)
    if fill_ratio is not None and has_real_amount:
        details.append(f"The disks are {describe_fill(fill_ratio)} on average{'' if is_healed else ', once healed'}.")
    elif fill_ratio is not None:
        bound = "at least " if amount.is_lower_bound else ""
        details.append(f"With full redundancy, the disks would be {bound}{describe_fill(fill_ratio)} on average.")
    if overfull is not None and not is_healed:
        details.append(
            f"With full redundancy, {overfull.name} would be {describe_fill(overfull.fill_ratio)}. A repair that needs "
            f"this disk CANNOT FINISH: Ceph stops copying to a disk at {format_quantity(overfull.limit_ratio, 'ratio')}."
        )
    others = [disk for number, disk in sorted(disks.items()) if number not in covered]
    if any(disk.down or not disk.reweight for disk in others):
        details.append(f"Elsewhere in the cluster, {_describe_absent(others)}.")
    hardware = _describe_disks(own)
    subject = f"the {_describe_disks(kept)}" if pool is None else f"pool {pool.name:.60}"
    if pool is None and len(kept) < len(own):
        subject = f"the remaining {_describe_disks(kept)}"
    scope = f"the {hardware}" if pool is None else f"{subject}, on {hardware}"
    return PresentState(
        subject=subject,
        headline=f"Present state of {scope}: {_describe_absent(own)}.",
        details=tuple(details),
        is_healed=is_healed,
        has_real_amount=has_real_amount,
        other_disks=tuple(other_disks),
    )


def _describe_disks(disks: Sequence[Disk]) -> str:
    classes = sorted({disk.device_class for disk in disks})
    if classes == [NO_CLASS]:
        return f"{pluralize(len(disks), 'disk')} without a class"
    return (
        f"{pluralize(len(disks), 'disk')} of class "
        f"{format_first_names(classes) if len(classes) > 5 else join_words(classes)}"
    )


def _describe_absent(disks: Sequence[Disk]) -> str:
    """Return a clause on the disks that are down, and on those that are out. A disk can be both."""
    down_names = [disk.name for disk in disks if disk.down]
    out_names = [disk.name for disk in disks if not disk.reweight]
    if not down_names and not out_names:
        return "no disk is down or marked out"
    if down_names == out_names:
        return f"{describe_count(len(down_names), 'disk', 'down and marked out')} ({format_first_names(down_names)})"
    return ", and ".join(
        describe_count(len(names), "disk", state) + (f" ({format_first_names(names)})" if names else "")
        for state, names in (("down", down_names), ("marked out", out_names))
    )


def _list_down_hosts(disks: Mapping[int, Disk], covered: Mapping[int, Location]) -> list[str]:
    """Return the hosts of which all covered disks are down."""
    hosts = {location["host"] for location in covered.values() if "host" in location}
    return sorted(hosts - {location.get("host") for number, location in covered.items() if not disks[number].down})


def _count_groups(pool: ChosenPool) -> _Groups | None:
    """Count the groups of the pool if the report allows that, or else of the cluster; None if it has no states."""
    report = pool.report
    states: Counter[str] = Counter()
    try:
        # Before Luminous, a report lists each group.
        for group in report["pgmap"]["pg_stats"].list_items(optional=True):
            if group["pgid"].read_string().startswith(f"{pool.id}."):
                states[group["state"].read_string()] += 1
        is_of_pool = bool(states) or len(report["osdmap"]["pools"].list_items()) == 1
        if not states:
            for entry in (report["num_pg_by_state"] or report["pgmap"]["num_pg_by_state"]).list_items(optional=True):
                states[(entry["state"] or entry["name"]).read_string()] += entry["num"].read_integer()
    except ScenarioError:
        return None
    if not states.total():
        return None
    unreadable = 0
    degraded = 0
    unknown = 0
    for state, count in states.items():
        flags = set(state.split("+"))
        if "unknown" in flags:
            unknown += count
        elif "active" not in flags or flags & {"stale", "down", "incomplete"}:
            unreadable += count
        elif flags & {"degraded", "undersized"}:
            degraded += count
    return _Groups(is_of_pool=is_of_pool, total=states.total(), unreadable=unreadable, degraded=degraded, unknown=unknown)


def _describe_groups(groups: _Groups) -> str:
    clauses = _list_group_clauses(unreadable=groups.unreadable, degraded=groups.degraded)
    if groups.unknown:
        clauses.append(describe_count(groups.unknown, "group", "in an unknown state"))
    scope = "this pool" if groups.is_of_pool else "the whole cluster (all pools)"
    return f"Of the {pluralize(groups.total, 'placement group')} of {scope}, {join_words(clauses)}."


def _describe_mapped_groups(pool: ChosenPool, lacking_groups: int) -> str:
    """Describe the groups to which the map gives too few disks that are up. Others may still be recovering."""
    needed = max(pool.min_size or 0, pool.scheme.data_count)
    unreadable = sum(count < needed for count in pool.live_counts)
    clauses = _list_group_clauses(unreadable=unreadable, degraded=lacking_groups - unreadable)
    total = pluralize(len(pool.live_counts), "placement group")
    return f"Of the {total} of this pool, according to the CRUSH map, {join_words(clauses)}."


def _list_group_clauses(*, unreadable: int, degraded: int) -> list[str]:
    return [
        describe_count(unreadable, "group", "UNREADABLE" if unreadable else "unreadable"),
        describe_count(degraded, "group", "degraded but readable" if degraded else "degraded"),
    ]


def _count_objects(pool: ChosenPool) -> _Objects:
    with suppress(ScenarioError):
        for entry in (pool.report["pool_stats"] or pool.report["pgmap"]["pool_stats"]).list_items(optional=True):
            if entry["poolid"].read_integer() == pool.id:
                totals = entry["stat_sum"]
                copies = read_count(totals["num_object_copies"]) or read_count(totals["num_objects"]) * pool.scheme.width
                return _Objects(
                    copies=round(copies),
                    missing_copies=round(read_count(totals["num_objects_degraded"])),
                    unfound=round(read_count(totals["num_objects_unfound"])),
                )
    return _Objects(copies=0, missing_copies=0, unfound=0)


def _describe_objects(objects: _Objects, scheme: Redundancy) -> Iterator[str]:
    if objects.missing_copies:
        clause = describe_count(objects.missing_copies, "object shard" if scheme.is_code else "object replica", "missing")
        # Ceph's count can exceed the total during a recovery.
        is_share = objects.missing_copies <= objects.copies
        share = f" ({format_quantity(objects.missing_copies / objects.copies, 'ratio')} of all)" if is_share else ""
        yield f"In this pool, {clause}{share}."
    if objects.unfound:
        yield f"In this pool, {describe_count(objects.unfound, 'object', 'UNREADABLE')} (unfound)."


def list_disks_of_pools(
    others: Mapping[int, Disk], pools: Mapping[str, Mapping[int, Disk]], healed_bytes: Mapping[int, float]
) -> list[OtherDisks]:
    """Divide the ``others`` by class, and by the first of the ``pools`` that uses them.

    ``pools`` has the disks of each pool by its name. ``healed_bytes``: by id, for the disks without a listed fill.
    """
    sets: dict[tuple[str, str], dict[int, Disk]] = {}
    for number, disk in others.items():
        name = next((name for name, members in pools.items() if number in members), "")
        sets.setdefault((name, disk.device_class), {})[number] = disk
    found = []
    for (name, device_class), members in sorted(sets.items()):
        description = _describe_disks(list(members.values()))
        if not name:
            obstacle = "no pool with a usable rule is on these disks"
            found.append(OtherDisks(description=description, fill_ratio=_compute_fill(members, {}), obstacle=obstacle))
            continue
        options = ["--pool", name]
        stem = name
        if any(disk.device_class != device_class for disk in pools[name].values()):
            options += ["--device-class", device_class]
            stem = f"{name}-{device_class}"
        found.append(
            OtherDisks(
                description=f"{description} (pool {name:.60})",
                fill_ratio=_compute_fill(members, healed_bytes),
                options=(*options, "-o", f"{sanitize_name(stem)}.yaml"),
            )
        )
    return found


def list_disks_of_roots(others: Mapping[int, Disk], roots: Mapping[str, Mapping[int, Disk]]) -> list[OtherDisks]:
    """Divide the ``others`` of a tree by class, and by the ``roots``, each of which has its disks by id."""
    found = []
    for root, members in roots.items():
        for device_class in sorted({disk.device_class for number, disk in members.items() if number in others}):
            own = {n: disk for n, disk in members.items() if n in others and disk.device_class == device_class}
            capacities = {
                name: sum(disk.capacity for disk in disks.values() if disk.device_class == device_class)
                for name, disks in roots.items()
            }
            # For a class, the import of a tree takes the root with the most capacity.
            is_reachable = max(capacities, key=capacities.__getitem__) == root
            options = ("--device-class", device_class, "-o", f"{sanitize_name(device_class)}.yaml")
            found.append(
                OtherDisks(
                    description=f"{_describe_disks(list(own.values()))} (root {root:.60})",
                    fill_ratio=_compute_fill(own, {}),
                    options=options if is_reachable else (),
                    obstacle="" if is_reachable else "add the output of `ceph report`, and choose their pool with --pool",
                )
            )
    return found


def _compute_fill(disks: Mapping[int, Disk], healed_bytes: Mapping[int, float]) -> float | None:
    """Return the mean fill of the disks that list one, or else that by ``healed_bytes``; None without either."""
    used = {number: disk.used for number, disk in disks.items() if disk.used is not None}
    used = used or {number: healed_bytes[number] for number in disks if number in healed_bytes}
    capacity = sum(disks[number].capacity for number in used)
    return sum(used.values()) / capacity if capacity else None

"""Imports ``ceph report`` and ``ceph osd df tree``: the disks of one pool, its redundancy and its rule.

In these dumps, ``kb`` fields are KiB, and the weights in a CRUSH map are TiB in 16.16 fixed point.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from statistics import fmean, pstdev
from typing import Any

from feitian_sim.experiments.importers.ceph_table import read_table
from feitian_sim.experiments.importers.crush_rule import (
    GROUPS,
    SITES,
    Location,
    Take,
    levels,
    limit,
    takes_of,
    type_order,
)
from feitian_sim.experiments.importers.dump import Field, read_json, read_text
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import Host, Requests, Usage, size, some, storage_scenario
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import counted
from feitian_sim.pangu.redundancy import Redundancy, Replication, redundancy_from

_COMMANDS = "`ceph report` or `ceph osd df tree`"
_NO_CLASS = "none"
_ERASURE_CODED = 3
_MAX_DEPTH = 32
#: The first release whose balancer is on by default.
_OCTOPUS = 15


@dataclass
class _Disk:
    name: str
    device_class: str
    #: Bytes.
    capacity: float
    used: float
    solid_state: bool
    #: Why it gets no data; empty if it does.
    unused: str
    down: bool
    #: Whether ``used`` is its own, not a share of a total.
    is_measured: bool = True
    has_log_on_ssd: bool = False


@dataclass(frozen=True)
class _Bucket:
    name: str
    kind: str
    children: list[int]
    source: Field


def import_ceph(paths: Sequence[Path], pool: str | None = None, device_class: str | None = None) -> Imported:
    """Import a report, a tree, or one of each; the tree then gives the size and fill of each disk.

    ``pool`` is a name or id; by default the pool that stores the most. ``device_class`` keeps the disks of one class,
    and chooses among the pools that use it. Raises ScenarioError.
    """
    report, tree = _documents(paths)
    result = Imported("A Ceph cluster, imported by `feitian import ceph`. This simulates Pangu on its hardware with its "
                      "layout, not Ceph's own protocols.")  # fmt: skip
    if report:
        buckets, disks = _from_report(report, tree, result)
    else:
        buckets, disks = _from_tree(tree)
    classes = _totals(list(disks.values()), lambda disk: disk.device_class)
    if device_class is not None and device_class not in classes:
        raise ScenarioError(f"--device-class: {paths[0]} has no class {device_class!r} (classes: {some(classes)})")
    placement: dict[str, Any] = {"kind": "crush"}
    min_pieces = None
    usage = Usage()
    if report:
        scheme, takes, placement["groups"], min_pieces, usage = _pool(report, buckets, disks, pool, device_class, result)
    elif pool is not None:
        raise ScenarioError(f"--pool: {paths[0]} has no pools: add the output of `ceph report`")
    else:
        scheme, takes = Replication(3), [_default_take(buckets, disks, device_class)]
        result.assumed.append(f"A tree has no pools, so this is Ceph's default: 3 replicas; {takes[0]}.")
    located = _located(takes, buckets, disks, device_class)
    if not located:
        raise ScenarioError(f"{paths[0]}: no OSD with a size and a weight is in the rule '{some(map(str, takes))}'")
    if not report and (
        pieces := sum(node["pgs"].whole(0) for node in tree["nodes"].items() if _id(node["id"]) in located)
    ):
        placement["groups"] = min(1 << 24, max(1, round(pieces / scheme.width)))
        result.read.append(f"Placement groups: {placement['groups']:,}, from the {pieces:,} that the OSDs hold.")
    _account_for_disks(disks, located, buckets, result)
    hosts, spread = _hosts(located, disks, takes, scheme.width, result)
    if not report and len({host.zone for host in hosts}) > 1:
        result.assumed.append("Replicas are not spread over zones. If your rule does that, add zone to pangu.spread.")
    kept = [disks[number] for number in located]
    placement["balancer"] = _is_balanced(report, kept, placement.get("groups"), scheme.width, result)
    result.comments["pangu.placement"] = "Chunks are hashed to placement groups, and those to disks."
    result.ignored.append("Ceph's upmap entries, reweights and full ratios.")
    preset_name = "ceph-nvme" if all(host.solid_state for host in hosts) else "ceph"
    storage_scenario(result, "ceph", hosts, scheme, placement, spread, min_pieces, preset_name=preset_name, usage=usage)
    _account_for_logs([disk for disk in kept if not disk.solid_state], result)
    return result


def _account_for_logs(hard_disks: Sequence[_Disk], result: Imported) -> None:
    """Turn off the preset's seeks to the log if most hard disks have theirs on an SSD."""
    hybrids = sum(disk.has_log_on_ssd for disk in hard_disks)
    if 2 * hybrids > len(hard_disks):
        result.scenario["pangu"]["commit_seeks"] = 0
        result.read.append(
            f"{hybrids:,} of {len(hard_disks):,} hard disks have their log on an SSD, so commits do not seek."
        )
    elif hard_disks:
        result.assumed.append("Each hard disk holds its own log. If that is on an SSD, set pangu.commit_seeks to 0.")


def _is_balanced(report: Field, disks: Sequence[_Disk], groups: int | None, width: int, result: Imported) -> bool:
    """Infer whether a balancer runs: from the fills of the disks, or else from the release. Account for it."""
    fills = [disk.used / disk.capacity for disk in disks]
    if all(disk.is_measured for disk in disks) and any(fills):
        result.read.append(f"The fullest disk is {disks[fills.index(max(fills))].name}, at {max(fills):.1%}.")
        # With g groups on a disk, hashing alone makes the fills deviate by 1 / sqrt(g) of their mean.
        is_on = pstdev(fills) < fmean(fills) / math.sqrt(groups * width / len(disks) if groups else 100) / 2
        reason = f"the disks are {'far more' if is_on else 'not much more'} even than hashing leaves them"
    else:
        major = str(report["version"].value if report else "").partition(".")[0]
        is_on = major.isdecimal() and int(major) >= _OCTOPUS
        reason = "that is the default since Octopus" if is_on else "the dump does not say that it is of Octopus or later"
    result.assumed.append(f"The balancer is {'on' if is_on else 'off'} (pangu.placement.balancer): {reason}.")
    return is_on


def _documents(paths: Sequence[Path]) -> tuple[Field, Field]:
    """Return the report and the tree; one of them may be absent."""
    found: dict[str, Field] = {}
    for path in paths:
        text = read_text(path)
        document = read_table(text, path) or read_json(path, _COMMANDS, text)
        if not document["crushmap"] and not document["nodes"]:
            document.fail(f"has neither the field crushmap nor nodes: expected the output of {_COMMANDS}")
        if found.setdefault("report" if document["crushmap"] else "tree", document) is not document:
            document.fail("is the second of its kind: give one report, one tree, or one of each")
    absent = Field(None, paths[0])
    return found.get("report", absent), found.get("tree", absent)


def _id(field: Field) -> int:
    return field.whole(least=-math.inf)


def _from_tree(tree: Field) -> tuple[dict[int, _Bucket], dict[int, _Disk]]:
    buckets, disks = {}, {}
    for node in [*tree["nodes"].items(), *tree["stray"].items(optional=True)]:
        if (number := _id(node["id"])) < 0:
            children = [_id(child) for child in node["children"].items(optional=True)]
            buckets[number] = _Bucket(node["name"].text(), node["type"].text(), children, node["children"])
            continue
        if not node["kb"]:
            node["kb"].expected("the size, as `ceph osd df tree -f json` writes it (`ceph osd tree` does not)")
        device_class = node["device_class"].text("") or _NO_CLASS
        out, weightless = node["reweight"].number(1) == 0, node["crush_weight"].number(1) == 0
        disks[number] = _Disk(
            node["name"].text(),
            device_class,
            node["kb"].number() * 1024,
            node["kb_used"].number() * 1024,
            _is_solid_state(device_class),
            "out" if out else "of weight 0" if weightless else "" if node["kb"].number() else "of unknown size",
            node["status"].text("up") != "up",
        )
    if not buckets:
        tree["nodes"].fail("there are no hosts: expected `ceph osd df tree -f json`, with the word tree")
    for bucket in buckets.values():
        if missing := [child for child in bucket.children if child not in buckets and child not in disks]:
            bucket.source.fail(f"there is no node with the id {missing[0]}: the tree is incomplete")
    return buckets, disks


def _is_solid_state(device_class: str) -> bool:
    return any(word in device_class.lower() for word in ("ssd", "nvme", "flash"))


def _from_report(report: Field, tree: Field, result: Imported) -> tuple[dict[int, _Bucket], dict[int, _Disk]]:
    buckets, weights = {}, dict[int, float]()
    for bucket in report["crushmap"]["buckets"].items():
        items = {_id(item["id"]): item["weight"].number() / 65536 for item in bucket["items"].items()}
        buckets[_id(bucket["id"])] = _Bucket(bucket["name"].text(), bucket["type_name"].text(), [*items], bucket["items"])
        weights |= {number: max(weight, weights.get(number, 0)) for number, weight in items.items()}
    classes = {item["id"].whole(): item["class"].text("") for item in report["crushmap"]["devices"].items()}
    metadata = {item["id"].whole(): item for item in report["osd_metadata"].items(optional=True)}
    disks = {}
    for osd in report["osdmap"]["osds"].items():
        number = osd["osd"].whole()
        about = metadata.get(number, Field(None, report.file))
        device_class = classes.get(number) or _NO_CLASS
        disks[number] = _Disk(
            f"osd.{number}",
            device_class,
            about["bluestore_bdev_size"].number(0) or weights.get(number, 0) * 2**40,
            0,
            _is_solid_state(device_class) or (device_class != "hdd" and about["rotational"].value in ("0", 0)),
            "out" if not osd["in"].whole() else "" if weights.get(number) else "of weight 0",
            not osd["up"].whole(),
            has_log_on_ssd=about["journal_rotational"].value in ("0", 0),
        )
    # Before Luminous, a report has the statistics of each OSD.
    stats = report["pgmap"]["osd_stats"].items(optional=True)
    measured = {item["osd"].whole(): (item["kb"].number() * 1024, item["kb_used"].number() * 1024) for item in stats}
    if tree:
        measured = {number: (disk.capacity, disk.used) for number, disk in _from_tree(tree)[1].items()}
        if absent := [disk.name for number, disk in disks.items() if not disk.unused and number not in measured]:
            tree["nodes"].fail(f"{some(absent)} of the report are missing: take both dumps from one cluster")
    if measured:
        for number, disk in disks.items():
            disk.capacity, disk.used = measured.get(number, (0, 0))
            disk.unused = disk.unused or ("" if disk.capacity else "of unknown size")
    else:
        _share_totals(report, [disk for disk in disks.values() if disk.unused != "out"], result)
    return buckets, disks


def _share_totals(report: Field, disks: Sequence[_Disk], result: Imported) -> None:
    """Scale the disks of each class to its total capacity, which includes DB devices, and fill them evenly."""
    by_class = report["osd_sum_by_class"]
    if not all(by_class[disk.device_class] for disk in disks if not disk.unused and not disk.down):
        by_class = Field(None, report.file)
    groups: dict[str, list[_Disk]] = {}
    for disk in disks:
        groups.setdefault(disk.device_class if by_class else "", []).append(disk)
    for name, group in groups.items():
        total = by_class[name] if by_class else report["osd_sum"]
        nominal, weighted = sum(d.capacity for d in group), sum(d.capacity for d in group if not d.unused)
        if weighted and (total or not by_class):
            scale = total["kb"].number(least=1) * 1024 / nominal
            for disk in group:
                disk.used = 0 if disk.unused else total["kb_used"].number() * 1024 * disk.capacity / weighted
                disk.capacity *= scale
                disk.is_measured = False
    result.assumed.append(
        f"All disks{' of a class' if by_class else ''} are equally full, and their sizes are scaled to the report's "
        "total. For the size and fill of each, also give the output of `ceph osd df tree -f json`."
    )


def _pool(
    report: Field,
    buckets: dict[int, _Bucket],
    disks: dict[int, _Disk],
    wanted: str | None,
    device_class: str | None,
    result: Imported,
) -> tuple[Redundancy, list[Take], int, int | None, Usage]:
    """Choose a pool, and return its redundancy, its rule, its number of placement groups, ``min_size`` and usage."""
    stats = (report["pool_stats"] or report["pgmap"]["pool_stats"]).items(optional=wanted is not None)
    stored = {item["poolid"].whole(): item["stat_sum"]["num_bytes"].number(least=-math.inf) for item in stats}
    pools = sorted(report["osdmap"]["pools"].items(), key=lambda pool: -stored.get(pool["pool"].whole(), 0))
    names = {number: bucket.name for number, bucket in buckets.items()}
    candidates = pools
    if wanted is not None:
        candidates = [pool for pool in pools if pool["pool_name"].text() == wanted]
        candidates = candidates or [pool for pool in pools if str(pool["pool"].whole()) == wanted]
    for pool in candidates:
        # Before Luminous, a pool names a rule set.
        key, number = ("rule_id", pool["crush_rule"]) if not pool["crush_ruleset"] else ("ruleset", pool["crush_ruleset"])
        rules = [rule for rule in report["crushmap"]["rules"].items() if rule[key].whole() == number.whole()]
        if not rules:
            number.expected("the id of a rule in crushmap.rules")
        takes = takes_of(rules[0], pool["size"].whole(least=1), names)
        if device_class is None or _located(takes, buckets, disks, device_class):
            break
    else:
        named, classed = f" {wanted!r}" if wanted else "", f" on the class {device_class}" if device_class else ""
        report["osdmap"]["pools"].fail(
            f"there is no pool{named}{classed} "
            f"(pools: {some(pool['pool_name'].text() for pool in pools) or 'none; import `ceph osd df tree -f json`'})"
        )
    scheme, groups = _scheme(pool, report["osdmap"]["erasure_code_profiles"], result), pool["pg_num"].whole(least=1)
    if groups > 1 << 24:
        pool["pg_num"].expected("at most 16,777,216")
    result.read.append(
        f"Pool {pool['pool_name'].text()}: {scheme.name}, {groups:,} placement groups, "
        f"{size(stored.get(pool['pool'].whole(), 0))} stored. Rule: {'; '.join(map(str, takes))}."
    )
    if others := [other["pool_name"].text() for other in pools if other is not pool]:
        result.assumed.append("All used bytes of these disks have this pool's layout, also those of other pools.")
        result.ignored.append(f"The layouts of the other pools (choose one with --pool): {some(others)}.")
    totals = next((item["stat_sum"] for item in stats if item["poolid"].whole() == pool["pool"].whole()), None)
    usage = replace(_read_usage(totals) if totals else Usage(), stripe_bytes=pool["stripe_width"].whole(0))
    return scheme, takes, groups, pool["min_size"].whole(0) or None, usage


def _read_usage(totals: Field) -> Usage:
    """Return the mean object size and the requests in a pool's ``stat_sum``. Ceph's counters can be negative."""

    def count(key: str) -> float:
        return max(0.0, totals[key].number(0, least=-math.inf))

    return Usage(
        object_bytes=math.ceil(count("num_bytes") / count("num_objects")) if count("num_objects") >= 1 else 0,
        reads=Requests(count("num_read"), 1024 * count("num_read_kb")),
        writes=Requests(count("num_write"), 1024 * count("num_write_kb")),
    )


def _scheme(pool: Field, profiles: Field, result: Imported) -> Redundancy:
    width = pool["size"].whole(least=1)
    if pool["type"].whole() != _ERASURE_CODED:
        return Replication(width) if pool["type"].whole() == 1 and width < 63 else pool["type"].expected("1 or 3")
    profile = profiles[pool["erasure_code_profile"].text()]
    data = profile["mapping"].text("").count("D") or profile["k"].whole(least=1)
    plugin = profile["plugin"].text("jerasure")
    if plugin == "lrc" and profile["l"]:
        with suppress(ValueError):
            scheme = redundancy_from(f"lrc-{data}-{width - data - profile['m'].whole()}-{profile['m'].whole()}")
            result.assumed.append(
                f"The code is {scheme.name}, of equal overhead. Unlike Ceph's, its local groups cover no global "
                "parities and are not kept within a failure domain."
            )
            return scheme
    if plugin not in ("jerasure", "isa"):
        differs = "repair reads more" if plugin == "clay" else "it may survive more losses, and repair reads more"
        result.assumed.append(f"A Reed-Solomon code of equal overhead stands for the plugin {plugin}: {differs}.")
    try:
        return redundancy_from(f"rs-{data}-{width - data}" if data > 1 else f"replicas-{width}")
    except ValueError as error:
        profile.fail(f"with {data} data chunks in a pool of size {width}: {error}")


def _below(buckets: dict[int, _Bucket], name: str) -> Iterator[tuple[int, Location]]:
    """Yield the id and location of each OSD under a bucket. The location includes the buckets above that one."""
    real = {number: bucket for number, bucket in buckets.items() if "~" not in bucket.name}
    parents = {child: number for number, bucket in reversed(real.items()) for child in bucket.children}
    pending = [[number] for number, bucket in real.items() if bucket.name == name]
    for path in pending:
        while path[0] in parents and len(path) <= _MAX_DEPTH:
            path.insert(0, parents[path[0]])
    seen = set()
    while pending:
        path = pending.pop()
        if len(set(path)) < len(path) or len(path) > _MAX_DEPTH:
            real[path[-1]].source.fail("the buckets contain each other, but must form a tree")
        if path[-1] not in seen:
            seen.add(path[-1])
            for child in real[path[-1]].children:
                if child >= 0:
                    yield child, {real[number].kind: real[number].name for number in path}
                elif child in real:
                    pending.append([*path, child])
                else:
                    real[path[-1]].source.fail(f"there is no bucket with the id {child}")


def _located(
    takes: Sequence[Take], buckets: dict[int, _Bucket], disks: dict[int, _Disk], device_class: str | None
) -> dict[int, Location]:
    """Return the location of each disk that the rule can choose, by id."""
    return {
        number: location
        for take in takes
        for number, location in _below(buckets, take.bucket)
        if (disk := disks.get(number))
        and not disk.unused
        and take.device_class in ("", disk.device_class)
        and device_class in (None, disk.device_class)
    }


def _default_take(buckets: dict[int, _Bucket], disks: dict[int, _Disk], device_class: str | None) -> Take:
    """Return Ceph's default rule for the root and the class with the most capacity."""
    children = {child for bucket in buckets.values() for child in bucket.children}
    capacity: dict[tuple[str, str], float] = {}
    for root in (bucket.name for number, bucket in buckets.items() if number not in children):
        for number in _located([Take(root, "")], buckets, disks, device_class):
            key = root, disks[number].device_class
            capacity[key] = capacity.get(key, 0) + disks[number].capacity
    return Take(*max(capacity, key=capacity.__getitem__, default=("default", "")), [("host", 3)], 3)


def _totals(disks: Sequence[_Disk], key: Callable[[_Disk], str]) -> dict[str, str]:
    """Describe the number and capacity of the disks with each key."""
    groups: dict[str, list[float]] = {}
    for disk in disks:
        groups.setdefault(key(disk), []).append(disk.capacity)
    return {name: f"{len(sizes)} with {size(sum(sizes))}" for name, sizes in sorted(groups.items())}


def _account_for_disks(
    disks: dict[int, _Disk], located: dict[int, Location], buckets: dict[int, _Bucket], result: Imported
) -> None:
    kept = [disks[number] for number in located]
    result.read += [f"OSDs of class {name}: {text}." for name, text in _totals(kept, lambda d: d.device_class).items()]
    if down := [disk.name for disk in kept if disk.down]:
        result.assumed.append(f"OSDs that are down but in return: {some(down)}.")
    others = [disk for number, disk in disks.items() if number not in located]
    reasons = _totals(others, lambda disk: disk.unused or f"of class {disk.device_class} and outside this rule or class")
    result.ignored += [f"OSDs that are {reason}: {text}." for reason, text in reasons.items()]
    classes = some(sorted({disk.device_class for disk in kept}))
    result.coverage = (
        f"The import covers {len(kept):,} of the {counted(len(disks), 'disk')} in the dump: "
        f"{size(sum(disk.capacity for disk in kept))} of class {classes}."
    )
    if others:
        left_out = _totals(others, lambda disk: disk.unused or f"of class {disk.device_class}")
        result.coverage += f" Left out: {some(f'{text} ({reason})' for reason, text in left_out.items())}."
    hosts = {location.get("host") for location in located.values()}
    if empty := [b.name for b in buckets.values() if b.kind == "host" and "~" not in b.name and b.name not in hosts]:
        result.ignored.append(f"Hosts without such disks: {some(empty)}.")


def _hosts(
    located: dict[int, Location], disks: dict[int, _Disk], takes: Sequence[Take], width: int, result: Imported
) -> tuple[list[Host], dict[str, int]]:
    """Group the disks by machine, and translate the rule into limits for zones, racks and machines."""
    order = type_order(list(located.values()))
    # A map may have its own name for the type of a machine, or have disks directly in a rack or root.
    machine = "host" if "host" in order or order[-1] in (*SITES, *GROUPS, "root") else order[-1]
    if machine not in order:
        order.append(machine)
    if unknown := [kind for take in takes for kind, _ in take.choices if kind not in (*order, "osd", "host")]:
        raise ScenarioError(
            f"crushmap.rules: the pool's rule chooses the type {unknown[0]!r}, but no such bucket has OSDs"
        )
    if hostless := [disks[number].name for number, location in located.items() if machine not in location]:
        result.assumed.append(f"Each OSD without a host is a machine: {some(hostless)}.")
    located = {number: {machine: disks[number].name, **location} for number, location in located.items()}
    locations = list(located.values())
    counts = {kind: len({location.get(kind) for location in locations}) for kind in order}
    above = [kind for kind in order[: order.index(machine)] if counts[kind] > 1]
    most = {kind: limit(kind, takes, locations, order) for kind in (*above, machine)}
    # A type adds a limit only if the next one out allows more.
    limited = [kind for index, kind in enumerate(above) if most[kind] < (most[above[index - 1]] if index else width)]
    zone, rack = levels(above, limited)
    if not rack and counts.get("rack") == 1:
        rack = "rack"
    result.read += [f"Buckets of type {kind} are {level}." for kind, level in ((zone, "zones"), (rack, "racks")) if kind]
    if dropped := [kind for kind in order if kind not in (zone, rack, machine, "root")]:
        result.ignored.append(f"Buckets of type {some(dropped)}, and any limits of the rule for them.")
    if len(takes) > 1:
        result.assumed.append("The rule's takes become one limit for each level; no piece is bound to a bucket or class.")
    spread = {level: most[kind] for level, kind in (("zone", zone), ("rack", rack)) if kind in limited}
    members: dict[Host, list[_Disk]] = {}
    for number, location in sorted(located.items()):
        members.setdefault(Host(location[machine], location.get(zone, ""), location.get(rack, "")), []).append(
            disks[number]
        )
    hosts, mixed = [], []
    for host, own in sorted(members.items(), key=lambda item: (item[0].zone, item[0].rack, item[0].name)):
        sizes, media = [disk.capacity for disk in own], Counter(disk.solid_state for disk in own)
        if max(sizes) > 1.05 * min(sizes) or len(media) > 1:
            mixed.append(host.name)
        used = sum(disk.used for disk in own)
        fills = tuple(disk.used / disk.capacity for disk in own if disk.is_measured)
        hosts.append(
            replace(
                host, fills=fills, disks=len(own), capacity=sum(sizes), used=used, solid_state=media[True] > media[False]
            )
        )
    if mixed:
        result.assumed.append(f"Mixed disks of a host have their mean size and the commonest medium: {some(mixed)}.")
    return hosts, spread | {"machine": min(most[machine], max(host.disks for host in hosts))}

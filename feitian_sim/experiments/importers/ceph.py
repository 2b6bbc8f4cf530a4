"""Imports ``ceph report``, ``ceph osd df tree`` and ``ceph osd tree``: the disks of one pool, their map and their data.

In these dumps, ``kb`` fields are KiB, and the weights in a CRUSH map are TiB in 16.16 fixed point.
"""

import math
from collections import Counter
from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass, replace
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

import numpy as np

from feitian_sim.experiments.importers.ceph_damage import Damage
from feitian_sim.experiments.importers.ceph_flags import import_flags
from feitian_sim.experiments.importers.ceph_layout import (
    UNKNOWN_SIZE,
    Disk,
    Layout,
    lay_out_report,
    lay_out_tree,
    read_major_version,
)
from feitian_sim.experiments.importers.ceph_map import (
    MAX_DEPTH,
    MAX_DISK_GROUPS,
    UNIT_WEIGHT,
    ReportedMap,
    ReportedTree,
    create_record,
    find_rule,
    read_id,
)
from feitian_sim.experiments.importers.ceph_repair import describe_lower_bound, heal_tree
from feitian_sim.experiments.importers.ceph_state import (
    NO_CLASS,
    ChosenPool,
    Overfull,
    describe_state,
    list_disks_of_pools,
    list_disks_of_roots,
)
from feitian_sim.experiments.importers.ceph_stretch import import_peering, read_stretch
from feitian_sim.experiments.importers.ceph_table import read_table
from feitian_sim.experiments.importers.ceph_unread import account_for_unread
from feitian_sim.experiments.importers.ceph_usage import ERASURE_CODED, Total, count_data_pieces, read_count
from feitian_sim.experiments.importers.crush_rule import (
    GROUPS,
    SITES,
    Location,
    Take,
    choose_zone_and_rack_types,
    limit,
    order_bucket_types,
    parse_takes,
)
from feitian_sim.experiments.importers.dump import Field, read_json, read_text
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import (
    MAX_FILL,
    Host,
    Shortage,
    Usage,
    build_storage_scenario,
    describe_assumed_rule,
    format_decimal_size,
    format_first_names,
    read_preset_config,
    refuse_shared_replicas,
)
from feitian_sim.experiments.importers.present import DataAmount, OtherDisks
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.units import format_size, parse_size
from feitian_sim.pangu.config.cell import FullAtConfig
from feitian_sim.pangu.crush.algorithm import Floats
from feitian_sim.pangu.crush.map_file import BucketRecord, Design, DeviceRecord, MapFile, SiteLevel
from feitian_sim.pangu.redundancy import Redundancy, Replication, parse_redundancy
from feitian_sim.scenario.source.extends import PRESETS, read_extended

_COMMANDS = "`ceph report`, `ceph osd df tree` or `ceph osd tree`"
_TIB = 1 << 40
#: Source: Ceph, ``osd_recovery_sleep_hybrid``.
_HYBRID_PAUSE = "25ms"
#: The first release whose default scheduler is mClock, which does not pause after an object.
_QUINCY = 17
#: The fill of a cluster whose dump has none.
_ASSUMED_FILL = 0.5


@dataclass(frozen=True)
class _Bucket:
    name: str
    kind: str
    children: list[int]
    source: Field


class _Sum(NamedTuple):
    """A total of a report, and whether it includes the OSDs that are down."""

    used_bytes: float
    has_down: bool


def import_ceph(
    paths: Sequence[Path],
    pool: str | None = None,
    device_class: str | None = None,
    data_bytes: int | None = None,
    *,
    redundancy: Redundancy | None = None,
    failure_domain: str | None = None,
) -> Imported:
    """Import a report, a tree, or one of each; the tree then gives the size and fill of each disk.

    ``pool`` is a name or id; by default the pool that stores the most. ``device_class`` keeps the disks of one class,
    and chooses among the pools that use it. ``data_bytes``, without redundancy, replaces the data of the dump.
    ``redundancy`` and ``failure_domain``, a type of bucket or ``osd``, are the rule of a tree. Raises ScenarioError.
    """
    report, tree = _read_report_and_tree(paths)
    if report and (redundancy or failure_domain is not None):
        option = "--redundancy" if redundancy else "--failure-domain"
        raise ScenarioError(
            f"{option}: {report.file} states the rule of each pool: leave the option out, and choose a pool with --pool. "
            "To try another rule, give `feitian assess` --vary pangu.redundancy or --vary pangu.spread"
        )
    result = Imported("A Ceph cluster, imported by `feitian import ceph`. This simulates Pangu on its hardware with its "
                      "layout, not Ceph's own protocols.")  # fmt: skip
    damage = Damage()
    reported_tree = ReportedTree(report, damage) if report else None
    buckets, disks = _from_report(report, reported_tree, tree) if reported_tree else _from_tree(tree)
    has_fills = any(disk.used is not None for disk in disks.values())
    sums = _read_sums(report, disks, damage, result) if report and not has_fills else {}
    listed_disks = {number: Disk(**vars(disk)) for number, disk in disks.items()}
    classes = _describe_disk_totals(list(disks.values()), lambda disk: disk.device_class)
    if device_class is not None and device_class not in classes:
        raise ScenarioError(
            f"--device-class: {paths[0]} has no class {device_class!r} (classes: {format_first_names(classes)})"
        )
    min_pieces = None
    usage = Usage()
    reported = None
    pools: list[Field] = []
    if reported_tree:
        reweights = {number: disk.reweight for number, disk in disks.items() if disk.is_in}
        reported = ReportedMap(report, reported_tree, reweights)
        pools = _sort_pools(report, reported)
        scheme, takes, pool_id, min_pieces, usage = _import_pool(
            report, reported, pools, buckets, disks, pool, device_class, result
        )
    elif pool is not None:
        raise ScenarioError(f"--pool: {paths[0]} has no pools: add the output of `ceph report`")
    else:
        scheme = redundancy or Replication(3)
        takes = [_create_take(buckets, disks, device_class, scheme, failure_domain)]
        _account_for_rule(takes[0], buckets, disks, redundancy, failure_domain, result)
    located = _locate_eligible(takes, buckets, disks, device_class)
    if not report:
        _estimate_down_groups([disks[number] for number in located], result)
    # Two hosts of one name would count as too few hosts.
    _check_places(buckets, located, takes, damage)
    is_rule_stated = bool(redundancy and failure_domain)
    if _restore_domains(takes, buckets, disks, scheme, result, has_pools=bool(report), is_rule_stated=is_rule_stated):
        located = _locate_eligible(takes, buckets, disks, device_class)
        if reported_tree:
            reweights = {number: disk.reweight for number, disk in disks.items() if disk.is_in}
            reported = ReportedMap(report, reported_tree, reweights)
    if not located:
        raise ScenarioError(
            f"{paths[0]}: no OSD with a size and a weight is in the rule '{format_first_names(map(str, takes))}'"
        )
    _account_for_disks(disks, located, buckets, result)
    members, spread, levels = _import_hosts(located, disks, takes, scheme.width, result)
    machine_type = next(kind for kind, level in levels.items() if level == "machine")
    kept = {number: disks[number] for numbers in members.values() for number in numbers}
    _account_for_fills([disk for disk in kept.values() if not disk.is_restored] or list(kept.values()), result)
    pool_entry = Field(None, report.file) if reported is None else reported.sources[pool_id]
    flags = import_flags(report, tree, pool_entry, kept, located, result)
    stretch = read_stretch(report, pool_entry)
    peering = None if stretch is None else import_peering(report, stretch, levels, located, result)
    covered = _locate_all(takes, buckets, listed_disks, device_class)
    if reported is not None:
        leaving = [listed_disks[number] for number in covered if number not in kept and not listed_disks[number].down]
        totals = _list_totals(disks, kept, covered, sums)
        layout = lay_out_report(report, reported, pool_id, disks, kept, totals, result)
        amount = _describe_reported_amount(report, leaving, layout, scheme)
    else:
        if len({host.zone for host in members}) > 1 and "zone" not in spread:
            result.assumed.append("The data is not spread over zones. If your rule does that, state --failure-domain.")
        records, root = _list_records(buckets, disks, takes[0])
        is_tree_usable = all(machine_type in location for location in located.values())
        domain = failure_domain or "host"
        if domain == "host":
            domain = machine_type if is_tree_usable else "osd"
        amount = heal_tree(
            listed=listed_disks,
            covered=covered,
            kept=kept,
            domain_type=domain,
            scheme=scheme,
            is_domain_stated=failure_domain is not None,
            result=result,
        )
        layout = lay_out_tree(records, root, domain, scheme, kept, result)
    used = _scale_data(layout, kept, scheme, data_bytes, result)
    hosts = [_describe_host(host, numbers, disks, used) for host, numbers in members.items()]
    if mixed := [host.name for host, numbers in members.items() if len({disks[n].solid_state for n in numbers}) > 1]:
        result.assumed.append(
            f"Hosts with hard and solid-state disks have only their commonest medium: {format_first_names(mixed)}."
        )
    placement = {"kind": "crush", "groups": layout.pools[0].groups, "balancer": layout.has_balancer}
    result.comments["pangu.placement"] = "Chunks are hashed to placement groups, and those to disks by the CRUSH map."
    preset_name = _choose_preset(report, hosts, result)
    healed_min_pieces = min_pieces if stretch is None else stretch.heal_min_size(min_pieces)
    build_storage_scenario(
        result, "ceph", hosts, scheme, placement, spread, healed_min_pieces, preset_name=preset_name, usage=usage
    )
    _account_for_logs([disk for disk in kept.values() if not disk.solid_state], result)
    _account_for_min_size(healed_min_pieces, result)
    pangu = result.scenario["pangu"]
    if data_bytes is not None:
        pangu["dataset"]["bytes"] = format_size(data_bytes)
    if report and (full_at := _read_full_ratios(report["osdmap"])):
        pangu["full_at"] = full_at
        result.comments["pangu.full_at"] = "The report's backfillfull_ratio and full_ratio."
    design = Design(
        redundancy=scheme.name,
        spread=spread if report or is_tree_usable else None,
        balancer=layout.has_balancer and layout.is_balanced,
        data_bytes=parse_size(pangu["dataset"]["bytes"]),
        first_pool_ratio=min(1.0, layout.pools[0].raw_bytes / layout.raw_bytes) if layout.raw_bytes else 1.0,
    )
    devices = _list_devices(
        layout, disks, dict(zip((row["name"] for row in result.machines), members.values(), strict=True))
    )
    result.crush_map = create_record(
        MapFile,
        report or tree,
        flags=flags,
        peering=peering,
        buckets=layout.buckets,
        devices=devices,
        pools=layout.pools,
        design=design,
        total_tries=50 if reported is None else reported.total_tries,
        upmaps=layout.upmaps,
        is_mapped=layout.is_mapped,
    )
    if not layout.is_mapped:
        result.assumed.append(
            "The placement groups are too many to hash here, so the import neither checks them against the dump nor "
            "finds the fullest disk by them. `feitian assess` hashes them."
        )
    result.warnings += damage.list_warnings()
    chosen = None
    if report:
        chosen = ChosenPool(
            report=report,
            id=pool_id,
            name=layout.pools[0].name,
            scheme=scheme,
            min_size=min_pieces,
            # Whether a group of a stretch pool is readable also depends on where its copies are.
            live_counts=layout.live_counts if stretch is None else (),
        )
    raw_bytes = layout.raw_bytes
    if amount.is_lower_bound and data_bytes is not None:
        raw_bytes = data_bytes / scheme.data_share_ratio
        amount = DataAmount(lacks_copies=True)
    elif amount.is_lower_bound:
        result.comments["pangu.dataset"] += " The amount is a lower bound: the dump omits copies."
    result.present = describe_state(
        disks=listed_disks,
        covered=covered,
        kept=list(kept.values()),
        pool=chosen,
        fill_ratio=None if raw_bytes is None else raw_bytes / sum(disk.capacity for disk in kept.values()),
        amount=amount,
        overfull=None if raw_bytes is None else _find_overfull(raw_bytes * layout.shares, list(kept.values()), result),
        other_disks=_list_other_disks(report, pools, buckets, listed_disks, kept, layout),
    )
    account_for_unread(report, tree, pool_entry, result)
    return result


def _describe_reported_amount(report: Field, leaving: Sequence[Disk], layout: Layout, scheme: Redundancy) -> DataAmount:
    """Return what is known of the data of a report. ``leaving``: the OSDs of the rule that are up, but get no data.

    An OSD that is out is in no total, and the objects that it still has are misplaced, not degraded.
    """
    names = [disk.name for disk in leaving if not disk.reweight and disk.used is None]
    with suppress(ScenarioError):
        stats = (report["pool_stats"] or report["pgmap"]["pool_stats"]).index_by("poolid")
        own_stats = [stats[pool.id] for pool in layout.pools if pool.id in stats]
        if names and any(read_count(entry["stat_sum"]["num_objects_misplaced"]) for entry in own_stats):
            cause = f"the report omits the bytes that are still to be drained from {format_first_names(names)}"
            return describe_lower_bound(layout.raw_bytes or 0.0, scheme, [cause])
    return DataAmount()


def _find_overfull(disk_bytes: Floats, disks: Sequence[Disk], result: Imported) -> Overfull | None:
    """Return the fullest of the ``disks`` if its bytes exceed the limit of backfills in the scenario of ``result``."""
    preset_keys = read_extended(PRESETS[result.scenario["extends"]])[0].data["pangu"]
    full_at = FullAtConfig.model_validate(preset_keys.get("full_at", {}) | result.scenario["pangu"].get("full_at", {}))
    fills = disk_bytes / [disk.capacity for disk in disks]
    if fills.max() <= min(full_at.copies, MAX_FILL):
        return None
    return Overfull(name=disks[int(fills.argmax())].name, fill_ratio=float(fills.max()), limit_ratio=full_at.copies)


def _list_other_disks(
    report: Field,
    pools: Sequence[Field],
    buckets: dict[int, _Bucket],
    disks: dict[int, Disk],
    kept: Container[int],
    layout: Layout,
) -> list[OtherDisks]:
    """Return the sets of disks that can hold data, but are not ``kept``. A damaged rule or root reaches no disk."""
    others = {number: disk for number, disk in disks.items() if number not in kept and not disk.unused}
    if not others:
        return []
    members: dict[str, dict[int, Disk]] = {}
    if not report:
        children = {child for bucket in buckets.values() for child in bucket.children}
        for root in (bucket.name for number, bucket in buckets.items() if number not in children):
            with suppress(ScenarioError):
                members[root] = {
                    number: disks[number] for number in _locate_eligible([Take(root, "")], buckets, disks, None)
                }
        return list_disks_of_roots(others, members)
    names = {number: bucket.name for number, bucket in buckets.items()}
    for pool in pools:
        with suppress(ScenarioError):
            takes = parse_takes(find_rule(report, pool), pool["size"].read_integer(least=1), names)
            members[pool["pool_name"].read_string()] = {
                n: disks[n] for n in _locate_eligible(takes, buckets, disks, None)
            }
    return list_disks_of_pools(others, members, layout.healed_bytes)


def _read_full_ratios(osdmap: Field) -> dict[str, str]:
    """Return the keys of ``pangu.full_at`` that the map states. A ratio of 0 is one that was never set."""
    full_at = {}
    for key, name in (("copies", "backfillfull_ratio"), ("writes", "full_ratio")):
        ratio = round(osdmap[name].read_number(0), 4)
        if ratio > 1:
            osdmap[name].raise_expected("a ratio of at most 1")
        if ratio:
            full_at[key] = f"{100 * ratio:g}%"
    return full_at


def _account_for_fills(disks: Sequence[Disk], result: Imported) -> None:
    """State the fullest disk if the dump lists fills, and the effect of reweights on disks that are added."""
    fullest = max(disks, key=lambda disk: (disk.used or 0) / disk.capacity)
    if fullest.used:
        result.read.append(f"The fullest disk in the dump is {fullest.name}, at {fullest.used / fullest.capacity:.1%}.")
    if reweighted := [disk for disk in disks if disk.reweight < 1]:
        lowest = min(reweighted, key=lambda disk: disk.reweight)
        result.assumed.append(
            f"Reweights ({pluralize(len(reweighted), 'OSD')}, down to {lowest.reweight:.2f} for {lowest.name}) stay in "
            "every variant, and new disks get none. So a new disk can fill first, and adding it can lower the usable "
            "capacity. The balancer aims at these reweights too."
        )


def _scale_data(
    layout: Layout, kept: dict[int, Disk], scheme: Redundancy, data_bytes: int | None, result: Imported
) -> dict[int, float]:
    """Return the bytes on each disk of the import: those of the dump, or the stated or assumed ones. Account for it."""
    capacities = np.array([disk.capacity for disk in kept.values()])
    raw_bytes = layout.raw_bytes
    if data_bytes is not None:
        raw_bytes = data_bytes / scheme.data_share_ratio
        result.read.append(f"The data is {format_size(data_bytes)} without redundancy (--data).")
    elif raw_bytes is None:
        raw_bytes = _ASSUMED_FILL * float(capacities.sum())
        result.warnings.append(
            f"The dump has no fills, so the disks are {_ASSUMED_FILL:.0%} full: state the data with --data."
        )
    fills = raw_bytes * layout.shares / capacities
    listed = np.array([disk.healed_bytes for disk in kept.values()])
    fullest = list(kept.values())[int(fills.argmax())]
    is_exact = layout.is_mapped and (layout.is_balanced or not layout.has_balancer)
    if fills.max() > MAX_FILL:
        max_bytes = raw_bytes * MAX_FILL / float(fills.max())
        problem = f"{fullest.name} would be {fills.max():.0%} full"
        if data_bytes is not None:
            raise ScenarioError(
                f"--data: {problem}: state at most {format_decimal_size(max_bytes * scheme.data_share_ratio)}"
            )
        result.warnings.append(
            f"The data does not fit with full redundancy: {problem}. The scenario has only {max_bytes / raw_bytes:.0%} "
            f"of the {format_decimal_size(raw_bytes * scheme.data_share_ratio)}, so its pangu.dataset.bytes "
            "is a lower bound."
        )
        raw_bytes = max_bytes
    elif is_exact and (data_bytes is not None or not listed.any()):
        result.read.append(f"The fullest disk is {fullest.name}, at {fills.max():.1%} with full redundancy.")
    shares = listed / listed.sum() if listed.any() else layout.shares
    return dict(zip(kept, (raw_bytes * shares).tolist(), strict=True))


def _describe_host(host: Host, numbers: Sequence[int], disks: dict[int, Disk], used: dict[int, float]) -> Host:
    sizes = tuple(_round_capacity(disks[number]) for number in numbers)
    return replace(
        host,
        disks=len(sizes),
        sizes=sizes,
        disk_names=tuple(f"osd.{number}" for number in numbers),
        capacity=sum(sizes),
        used=sum(used[number] for number in numbers),
        solid_state=2 * sum(disks[number].solid_state for number in numbers) > len(sizes),
    )


def _round_capacity(disk: Disk) -> int:
    return max(1, min(2**62, round(disk.capacity)))


def _list_devices(layout: Layout, disks: dict[int, Disk], members: dict[str, list[int]]) -> dict[int, DeviceRecord]:
    """Return the OSDs that are in the tree and not out. ``members``: those of each machine, by its name in the list."""
    in_tree = {item for bucket in layout.buckets.values() for item in bucket.items}
    places = {number: (machine, index) for machine, numbers in members.items() for index, number in enumerate(numbers)}
    needs_fills = not layout.is_mapped and layout.upmaps != "reported"
    devices = {}
    # Fills are fitted in the order of the machines.
    for number in dict.fromkeys([*places, *disks]) if needs_fills else disks:
        disk = disks[number]
        if number in places:
            machine, index = places[number]
            used = disk.healed_bytes if needs_fills else 0.0
            devices[number] = DeviceRecord(
                machine=machine, disk=index, capacity=_round_capacity(disk), reweight=disk.reweight, used=used
            )
        elif disk.is_in and number in in_tree:
            devices[number] = DeviceRecord(reweight=disk.reweight)
    return devices


def _estimate_down_groups(disks: Sequence[Disk], result: Imported) -> None:
    """Give groups to the OSDs of a tree that are down, by their used bytes. Ceph lists 0, whatever they hold."""
    unknown = [disk for disk in disks if disk.down and disk.used and not disk.groups]
    listed = [disk for disk in disks if disk.groups]
    listed_bytes = sum(disk.used or 0 for disk in listed)
    if not unknown or not listed_bytes:
        return
    groups_per_byte = sum(disk.groups for disk in listed) / listed_bytes
    for disk in unknown:
        disk.groups = min(MAX_DISK_GROUPS, round(groups_per_byte * (disk.used or 0)))
    result.assumed.append(
        f"OSDs that are down list no placement groups, so theirs ({sum(disk.groups for disk in unknown):,}) are "
        f"estimated from their used bytes: {format_first_names(disk.name for disk in unknown)}."
    )


def _list_records(buckets: dict[int, _Bucket], disks: dict[int, Disk], take: Take) -> tuple[dict[int, BucketRecord], int]:
    """Return the buckets of a tree below that of ``take``, with the OSDs of its class, and the id of that bucket."""
    records: dict[int, BucketRecord] = {}

    def visit(number: int) -> int:
        """Record a bucket, and return the weight of a bucket or OSD."""
        if number >= 0:
            is_taken = take.device_class in ("", disks[number].device_class)
            return round(disks[number].weight * UNIT_WEIGHT) if is_taken else 0
        if number not in records:
            bucket = buckets[number]
            items = {child: weight for child in bucket.children if (weight := visit(child))}
            records[number] = create_record(BucketRecord, bucket.source, name=bucket.name, type=bucket.kind, items=items)
        return sum(records[number].items.values())

    root = next(number for number, bucket in buckets.items() if bucket.name == take.bucket)
    visit(root)
    return {number: record for number, record in records.items() if record.items}, root


def _choose_preset(report: Field, hosts: Sequence[Host], result: Imported) -> str:
    """Return the preset for the version of the report, or else for a current version, and account for it."""
    major = read_major_version(report)
    if all(host.solid_state for host in hosts):
        return "ceph-nvme"
    if major is None:
        result.assumed.append(
            f"The dump has no version, so Ceph {_QUINCY} or later is assumed, whose scheduler mClock does not pause "
            "repairs. For an older version, write `extends: ceph-16`."
        )
        return "ceph"
    if major < _QUINCY:
        result.read.append(f"The report is of Ceph {major}, whose default scheduler WPQ pauses after each object.")
        return "ceph-16"
    result.read.append(f"The report is of Ceph {major}, whose default scheduler mClock does not pause repairs.")
    return "ceph"


def _account_for_logs(hard_disks: Sequence[Disk], result: Imported) -> None:
    """If most hard disks have their log on an SSD, turn off the seeks to it, and shorten any pause of repairs."""
    pangu = result.scenario["pangu"]
    has_pause = read_preset_config(result.scenario["extends"], pangu["redundancy"]).repair.dispatch_cost > 0
    hybrids = sum(disk.has_log_on_ssd for disk in hard_disks)
    if 2 * hybrids > len(hard_disks):
        pangu["commit_seeks"] = 0
        pause = ""
        if has_pause:
            pangu.setdefault("repair", {})["dispatch_cost"] = _HYBRID_PAUSE
            pause = f", and repair pauses {_HYBRID_PAUSE} after each object"
        result.read.append(
            f"{hybrids:,} of {len(hard_disks):,} hard disks have their log on an SSD, so commits do not seek{pause}."
        )
    elif hard_disks:
        pause = f" and pangu.repair.dispatch_cost to {_HYBRID_PAUSE}" if has_pause else ""
        result.assumed.append(
            f"Each hard disk holds its own log. If that is on an SSD, set pangu.commit_seeks to 0{pause}."
        )


def _account_for_min_size(min_size: int | None, result: Imported) -> None:
    """State the ``min_size`` of the scenario if the dump has none."""
    if min_size is None:
        preset = read_preset_config(result.scenario["extends"], result.scenario["pangu"]["redundancy"])
        result.assumed.append(
            f"min_size is Ceph's default: a group needs {preset.min_pieces} of {preset.scheme.width} pieces to serve "
            "requests (pangu.min_pieces)."
        )


def _read_report_and_tree(paths: Sequence[Path]) -> tuple[Field, Field]:
    """Return the report and the tree; one of them may be absent."""
    documents: dict[str, Field] = {}
    for path in paths:
        text = read_text(path)
        document = read_table(text, path) or read_json(path, _COMMANDS, text)
        if not document["crushmap"] and not document["nodes"]:
            document.fail(f"has neither the field crushmap nor nodes: expected the output of {_COMMANDS}")
        if documents.setdefault("report" if document["crushmap"] else "tree", document) is not document:
            document.fail("is the second of its kind: give one report, one tree, or one of each")
    absent = Field(None, paths[0])
    return documents.get("report", absent), documents.get("tree", absent)


def _read_osd_id(field: Field, taken: Container[int]) -> int:
    if (number := field.read_integer()) in taken or number >= 2**31 - 1:
        field.raise_expected("an id below 2147483647 that no other OSD has")
    return number


def _read_reweight(field: Field) -> float:
    return reweight if (reweight := field.read_number(1)) <= 1 else field.raise_expected("a reweight from 0 to 1")


def _check_repeats(nodes: Sequence[Field]) -> None:
    """Raise ScenarioError for an id that a bucket lists twice, or that has more nodes than paths from the roots."""
    parents: dict[int, set[int]] = {}
    node_ids = [read_id(node["id"]) for node in nodes]
    for number, node in zip(node_ids, nodes, strict=True):
        if not node["children"]:
            continue
        children = Counter(map(read_id, node["children"].list_items()))
        for child, count in children.items():
            if count > 1:
                node["children"].fail(f"the id {child} is listed {count} times: expected each once")
            parents.setdefault(child, set()).add(number)
    totals = Counter(node_ids)
    seen: Counter[int] = Counter()
    for number, node in zip(node_ids, nodes, strict=True):
        seen[number] += 1
        if seen[number] > 1 and seen[number] > sum(totals[parent] for parent in parents.get(number, ())):
            node["id"].raise_expected("an id that no other node in its bucket has")


def _check_places(
    buckets: dict[int, _Bucket], located: dict[int, Location], takes: Sequence[Take], damage: Damage
) -> None:
    """Find buckets that share a name, and OSDs in two buckets of one root. Raises ScenarioError if the rule uses them."""
    used_names = {name for location in located.values() for name in location.values()}
    used_names |= {f"{name}~{take.device_class}" for name in used_names for take in takes}
    first_ids: dict[str, int] = {}
    for number, bucket in buckets.items():
        if (first_id := first_ids.setdefault(bucket.name, number)) != number:
            with nullcontext() if bucket.name in used_names else damage.defer(number):
                bucket.source.fail(
                    f"the buckets {first_id} and {number} are both named {bucket.name!r:.60}: expected distinct names"
                )
    children = {child for bucket in buckets.values() for child in bucket.children}
    for root_id in sorted(buckets.keys() - children):
        root = buckets[root_id].name
        parents: dict[int, _Bucket] = {}
        pending = [root_id]
        while pending:
            bucket = buckets[pending.pop()]
            for child in bucket.children:
                if child not in parents:
                    parents[child] = bucket
                    pending += [child] if child in buckets else []
                elif child >= 0:
                    with nullcontext() if child in located and root in used_names else damage.defer(child):
                        bucket.source.fail(
                            f"osd.{child} is in both {bucket.name:.60} and {parents[child].name:.60}: expected it once "
                            f"below {root:.60}"
                        )


def _from_tree(tree: Field) -> tuple[dict[int, _Bucket], dict[int, Disk]]:
    buckets: dict[int, _Bucket] = {}
    disks: dict[int, Disk] = {}
    nodes = [*tree["nodes"].list_items(), *tree["stray"].list_items(optional=True)]
    has_sizes = any(node["kb"] for node in nodes)
    _check_repeats(nodes)
    for node in nodes:
        if (number := read_id(id_field := node["id"])) < 0:
            children = [read_id(child) for child in node["children"].list_items(optional=True)]
            buckets[number] = _Bucket(node["name"].read_string(), node["type"].read_string(), children, node["children"])
            continue
        device_class = node["device_class"].read_string("") or NO_CLASS
        capacity = node["kb"].read_number() * 1024 if has_sizes else node["crush_weight"].read_number() * _TIB
        used = node["kb_used"].read_number() * 1024 if has_sizes else None
        if used is not None and used > capacity:
            node["kb_used"].raise_expected(f"at most kb, {capacity / 1024:.0f}")
        if (groups := node["pgs"].read_integer(0)) > MAX_DISK_GROUPS:
            node["pgs"].raise_expected(f"at most {MAX_DISK_GROUPS:,} placement groups on an OSD")
        weight = node["crush_weight"].read_number(capacity / _TIB)
        reweight = _read_reweight(node["reweight"])
        is_weightless = weight * UNIT_WEIGHT < 1 and (bool(node["crush_weight"]) or capacity > 0)
        # An OSD below several roots has a row in each.
        disks[_read_osd_id(id_field, ())] = Disk(
            name=node["name"].read_string(),
            device_class=device_class,
            capacity=capacity,
            weight=weight,
            reweight=reweight,
            solid_state=_is_solid_state(device_class),
            unused="out" if not reweight else "of weight 0" if is_weightless else "" if capacity else UNKNOWN_SIZE,
            down=node["status"].read_string("up") != "up",
            used=used,
            groups=groups,
        )
    if not buckets:
        tree["nodes"].fail("there are no hosts: expected `ceph osd df tree -f json`, with the word tree")
    for bucket in buckets.values():
        if missing := [child for child in bucket.children if child not in buckets and child not in disks]:
            bucket.source.fail(f"there is no node with the id {missing[0]}: the tree is incomplete")
    return buckets, disks


@lru_cache
def _is_solid_state(device_class: str) -> bool:
    return any(word in device_class.lower() for word in ("ssd", "nvme", "flash"))


def _from_report(report: Field, reported: ReportedTree, tree: Field) -> tuple[dict[int, _Bucket], dict[int, Disk]]:
    """Return the buckets that can be read, and the OSDs. The errors of OSDs are added to ``reported.damage``."""
    damage = reported.damage
    buckets, weights = {}, dict[int, float]()
    for bucket_id, record in reported.buckets.items():
        items = {item: weight / UNIT_WEIGHT for item, weight in record.items.items()}
        buckets[bucket_id] = _Bucket(record.name, record.type, [*items], reported.sources[bucket_id]["items"])
        weights |= {number: max(weight, weights.get(number, 0)) for number, weight in items.items()}
    devices = report["crushmap"]["devices"].index_by("id")
    if not report["crushmap"]["devices"]:
        report["crushmap"]["devices"].raise_expected("a list")
    metadata = report["osd_metadata"].index_by("id")
    absent = Field(None, report.file)
    disks: dict[int, Disk] = {}
    for osd in report["osdmap"]["osds"].list_items():
        number = _read_osd_id(osd["osd"], disks)
        device_class = NO_CLASS
        with damage.defer(number):
            device_class = devices.get(number, absent)["class"].read_string("") or NO_CLASS
            disks[number] = _read_disk(osd, metadata.get(number, absent), device_class, weights.get(number, 0))
        if number not in disks:
            # The entry is damaged, but the disk still has its part of the report's totals.
            assumed = Field({"osd": number, "in": 1, "up": 1}, report.file)
            disks[number] = _read_disk(assumed, absent, device_class, weights.get(number, 0))
    # The CRUSH map may keep an OSD that was removed, but that has neither metadata nor groups.
    known_ids = set(metadata)
    with suppress(ScenarioError):
        counts = report["num_pg_by_osd"].index_by("osd")
        known_ids |= {number for number, row in counts.items() if row["num_acting_pg"].value}
    for number in sorted(known_ids - set(disks)):
        if weights.get(number):
            with damage.defer(number):
                report["osdmap"]["osds"].fail(f"osd.{number} of crushmap.buckets is missing: the list is incomplete")
    # Before Luminous, a report has the statistics of each OSD.
    measured = {}
    for number, item in report["pgmap"]["osd_stats"].index_by("osd").items():
        with damage.defer(number):
            measured[number] = item["kb"].read_number() * 1024, item["kb_used"].read_number() * 1024
    if tree:
        listed = _from_tree(tree)[1]
        for number, disk in disks.items():
            if not disk.unused and number not in listed:
                with damage.defer(number):
                    tree["nodes"].fail(f"{disk.name} of the report is missing: take both dumps from one cluster")
        measured |= {number: (disk.capacity, disk.used) for number, disk in listed.items() if disk.used is not None}
    for number, (capacity, used) in measured.items():
        if capacity and number in disks:
            disks[number].capacity = capacity
            disks[number].used = used
    return buckets, disks


def _read_disk(osd: Field, metadata: Field, device_class: str, weight: float) -> Disk:
    reweight = _read_reweight(osd["weight"]) if osd["in"].read_integer() else 0
    return Disk(
        name=f"osd.{osd['osd'].read_integer()}",
        device_class=device_class,
        capacity=metadata["bluestore_bdev_size"].read_number(0) or weight * _TIB,
        weight=weight,
        reweight=reweight,
        solid_state=_is_solid_state(device_class) or (device_class != "hdd" and metadata["rotational"].value in ("0", 0)),
        unused="out" if not reweight else "" if weight else "of weight 0",
        down=not osd["up"].read_integer(),
        has_log_on_ssd=metadata["journal_rotational"].value in ("0", 0),
    )


def _read_sums(report: Field, disks: dict[int, Disk], damage: Damage, result: Imported) -> dict[str, _Sum]:
    """Return the totals of a report by class, or else its only one under the key "".

    Scales the disks to the total capacity, which includes their DB devices.
    """
    in_use = [disk for disk in disks.values() if disk.is_in]
    by_class = report["osd_sum_by_class"]
    if not all(by_class[disk.device_class] for disk in in_use if not disk.unused and not disk.down):
        by_class = Field(None, report.file)
    groups: dict[str, list[Disk]] = {}
    for disk in in_use:
        groups.setdefault(disk.device_class if by_class else "", []).append(disk)
    sums = {}
    for name, group in groups.items():
        total = by_class[name] if by_class else report["osd_sum"]
        with damage.defer(*(number for number, disk in disks.items() if name in ("", disk.device_class))):
            if any(not disk.unused and not disk.down for disk in group) or total["kb"].read_number(0):
                sums[name] = _scale_to_total(group, total)
    result.assumed.append(
        "The sizes of the disks are scaled to the report's total. For the size of each, also give the output of "
        "`ceph osd df tree -f json`."
    )
    return sums


def _scale_to_total(disks: Sequence[Disk], total: Field) -> _Sum:
    capacity = total["kb"].read_number(least=1) * 1024
    if total["kb_used"].read_number() * 1024 > capacity:
        total["kb_used"].raise_expected(f"at most kb, {capacity / 1024:.0f}")
    # The total has a disk that is down only if the manager has had its statistics since it started.
    up_bytes = sum(disk.capacity for disk in disks if not disk.down)
    all_bytes = sum(disk.capacity for disk in disks)
    has_down = capacity > (up_bytes + all_bytes) / 2
    for disk in disks:
        disk.capacity *= capacity / max(1.0, all_bytes if has_down else up_bytes)
    return _Sum(used_bytes=total["kb_used"].read_number() * 1024, has_down=has_down)


def _list_totals(
    disks: dict[int, Disk], kept: dict[int, Disk], covered: Container[int], sums: dict[str, _Sum]
) -> list[Total]:
    """Return the used bytes of parts of the OSDs that are in: the ``sums``, or else within and outside the import.

    The import also gets the bytes of the ``covered`` OSDs that are being drained.
    """
    in_use = {number: disk for number, disk in disks.items() if disk.is_in}
    if sums:
        is_down = np.array([disk.down for disk in in_use.values()])
        is_restored = np.array([disk.is_restored for disk in in_use.values()])
        return [
            Total(
                devices=np.array([name in ("", disk.device_class) for disk in in_use.values()]),
                used_bytes=own.used_bytes,
                silent=is_restored | (is_down & (not own.has_down)),
            )
            for name, own in sums.items()
        ]
    is_kept = np.array([number in kept for number in in_use])
    own_ids = {number for number, disk in disks.items() if number in kept or (number in covered and not disk.down)}
    own_bytes = sum(disks[number].used or 0.0 for number in sorted(own_ids))
    other_bytes = sum(disk.used or 0.0 for number, disk in in_use.items() if number not in own_ids)
    is_silent = np.array([disk.used is None for disk in in_use.values()])
    return [
        Total(devices=is_kept, used_bytes=own_bytes, silent=is_silent),
        Total(devices=~is_kept, used_bytes=other_bytes, silent=is_silent),
    ]


def _import_pool(
    report: Field,
    reported: ReportedMap,
    pools: Sequence[Field],
    buckets: dict[int, _Bucket],
    disks: dict[int, Disk],
    wanted: str | None,
    device_class: str | None,
    result: Imported,
) -> tuple[Redundancy, list[Take], int, int | None, Usage]:
    """Choose among the sorted ``pools``, and return its redundancy, its rule, its id, ``min_size`` and usage."""
    listed = report["pool_stats"] or report["pgmap"]["pool_stats"]
    if not listed and wanted is None:
        listed.raise_expected("a list")
    stats = listed.index_by("poolid")
    names = {number: bucket.name for number, bucket in buckets.items()}
    candidates = pools
    if wanted is not None:
        candidates = [pool for pool in pools if pool["pool_name"].value == wanted]
        candidates = candidates or [pool for pool in pools if str(pool["pool"].read_integer()) == wanted]
    for pool in candidates:
        is_chosen = device_class is None or wanted is not None
        with nullcontext() if is_chosen else reported.damage.tolerate("This pool is not chosen."):
            reported.require(pool["pool"].read_integer())
            takes = parse_takes(find_rule(report, pool), pool["size"].read_integer(least=1), names)
            if device_class is None or _locate_eligible(takes, buckets, disks, device_class):
                break
    else:
        if device_class is not None:
            reported.damage.require({number for number, disk in disks.items() if disk.device_class == device_class})
        pool_names = format_first_names(str(pool["pool_name"].value) for pool in pools)
        named, classed = f" {wanted!r}" if wanted else "", f" on the class {device_class}" if device_class else ""
        report["osdmap"]["pools"].fail(
            f"there is no pool{named}{classed} (pools: {pool_names or 'none; import `ceph osd df tree -f json`'})"
        )
    scheme, groups = (
        _import_scheme(pool, report["osdmap"]["erasure_code_profiles"], result),
        pool["pg_num"].read_integer(least=1),
    )
    result.read.append(
        f"Pool {pool['pool_name'].read_string()}: {scheme.name}, {groups:,} placement groups. "
        f"Rule: {'; '.join(map(str, takes))}."
    )
    totals = stats.get(pool["pool"].read_integer(), Field(None, report.file))["stat_sum"]
    usage = replace(_read_usage(totals) if totals else Usage(), stripe_bytes=pool["stripe_width"].read_integer(0))
    return scheme, takes, pool["pool"].read_integer(), pool["min_size"].read_integer(0) or None, usage


def _sort_pools(report: Field, reported: ReportedMap) -> list[Field]:
    """Return the pools, starting with the one that stores the most."""
    stored = {}
    for pool_id, entry in (report["pool_stats"] or report["pgmap"]["pool_stats"]).index_by("poolid").items():
        with reported.damage.tolerate("This pool counts as empty when the largest is chosen."):
            stored[pool_id] = entry["stat_sum"]["num_bytes"].read_number(least=-math.inf)
    return sorted(reported.sources.values(), key=lambda pool: -stored.get(pool["pool"].read_integer(), 0))


def _read_usage(totals: Field) -> Usage:
    """Return the mean object size in a pool's ``stat_sum``."""
    objects = read_count(totals["num_objects"])
    return Usage(object_bytes=math.ceil(read_count(totals["num_bytes"]) / objects) if objects >= 1 else 0)


def _import_scheme(pool: Field, profiles: Field, result: Imported) -> Redundancy:
    width = pool["size"].read_integer(least=1)
    if pool["type"].read_integer() != ERASURE_CODED:
        return (
            Replication(width)
            if pool["type"].read_integer() == 1 and width < 63
            else pool["type"].raise_expected("1 or 3")
        )
    profile = profiles[pool["erasure_code_profile"].read_string()]
    data = count_data_pieces(pool, profiles)
    plugin = profile["plugin"].read_string("jerasure")
    if plugin == "lrc" and profile["l"]:
        with suppress(ValueError):
            scheme = parse_redundancy(
                f"lrc-{data}-{width - data - profile['m'].read_integer()}-{profile['m'].read_integer()}"
            )
            result.assumed.append(
                f"The code is {scheme.name}, of equal overhead. Unlike Ceph's, its local groups cover no global "
                "parities and are not kept within a failure domain."
            )
            return scheme
    if plugin not in ("jerasure", "isa"):
        differs = "repair reads more" if plugin == "clay" else "it may survive more losses, and repair reads more"
        result.assumed.append(f"A Reed-Solomon code of equal overhead stands for the plugin {plugin}: {differs}.")
    try:
        return parse_redundancy(f"rs-{data}-{width - data}" if data > 1 else f"replicas-{width}")
    except ValueError as error:
        profile.fail(f"with {data} data chunks in a pool of size {width}: {error}")


def _list_osds_below(buckets: dict[int, _Bucket], name: str) -> Iterator[tuple[int, Location]]:
    """Yield the id and location of each OSD under a bucket. The location includes the buckets above that one."""
    real = {number: bucket for number, bucket in buckets.items() if "~" not in bucket.name}
    parents = {child: number for number, bucket in reversed(real.items()) for child in bucket.children}
    pending = [[number] for number, bucket in real.items() if bucket.name == name]
    for path in pending:
        while path[0] in parents and len(path) <= MAX_DEPTH:
            path.insert(0, parents[path[0]])
    seen = set()
    while pending:
        path = pending.pop()
        if len(set(path)) < len(path) or len(path) > MAX_DEPTH:
            real[path[-1]].source.fail("the buckets contain each other, but must form a tree")
        if path[-1] not in seen:
            seen.add(path[-1])
            location = {real[number].kind: real[number].name for number in path}
            for child in real[path[-1]].children:
                if child >= 0:
                    yield child, location
                elif child in real:
                    pending.append([*path, child])
                else:
                    real[path[-1]].source.fail(f"there is no bucket with the id {child}")


def _locate_eligible(
    takes: Sequence[Take], buckets: dict[int, _Bucket], disks: dict[int, Disk], device_class: str | None
) -> dict[int, Location]:
    """Return the location of each disk that the rule can choose, by id."""
    locations = _locate_all(takes, buckets, disks, device_class)
    return {number: location for number, location in locations.items() if not disks[number].unused}


def _locate_all(
    takes: Sequence[Take], buckets: dict[int, _Bucket], disks: dict[int, Disk], device_class: str | None
) -> dict[int, Location]:
    """Return the location of each disk that the rule reaches, by id, even if the disk is out or has no weight."""
    return {
        number: location
        for take in takes
        for number, location in _list_osds_below(buckets, take.bucket)
        if (disk := disks.get(number))
        and take.device_class in ("", disk.device_class)
        and device_class in (None, disk.device_class)
    }


def _create_take(
    buckets: dict[int, _Bucket], disks: dict[int, Disk], device_class: str | None, scheme: Redundancy, domain: str | None
) -> Take:
    """Return the rule of a tree: on the root with the most capacity, with each piece in another ``domain`` or host.

    Like Ceph's default rule, it takes every class unless one is stated. Raises ScenarioError for an unknown domain.
    """
    children = {child for bucket in buckets.values() for child in bucket.children}
    roots = [bucket.name for number, bucket in buckets.items() if number not in children]
    located = {root: _locate_eligible([Take(root, "")], buckets, disks, device_class) for root in roots}
    root = max(roots, key=lambda name: sum(disks[number].capacity for number in located[name]), default="default")
    if domain not in (None, "osd", "host") and (locations := located.get(root)):
        kinds = [kind for kind in reversed(order_bucket_types(list(locations.values()))) if kind not in ("host", "root")]
        if domain not in kinds:
            known = ", ".join(f"{kind:.60}" for kind in ("osd", "host", *kinds))
            raise ScenarioError(f"--failure-domain: the tree has no failure domain {domain!r}: expected one of {known}")
        if outside := [disks[number].name for number, location in locations.items() if domain not in location]:
            raise ScenarioError(
                f"--failure-domain: no {domain} contains {format_first_names(outside)}: choose a type of "
                "bucket that has all OSDs"
            )
    return Take(root, device_class or "", [(domain or "host", scheme.width)], scheme.width)


def _account_for_rule(
    take: Take,
    buckets: dict[int, _Bucket],
    disks: dict[int, Disk],
    redundancy: Redundancy | None,
    failure_domain: str | None,
    result: Imported,
) -> None:
    """State the rule of a tree, and open with the parts of it that the options do not give."""
    name = (redundancy or Replication(take.pieces)).name
    rule = f"{name} on distinct {failure_domain or 'host'}s"
    result.opening += describe_assumed_rule(rule, has_redundancy=bool(redundancy), has_domain=bool(failure_domain))
    (result.read if redundancy and failure_domain else result.assumed).append(f"One pool: {name}. Rule: {take}.")
    classes = sorted({disks[number].device_class for number in _locate_eligible([take], buckets, disks, None)})
    if len(classes) > 1:
        result.opening += (
            f"Like Ceph's default rule, the import takes every device class ({format_first_names(classes)}). "
            "If your rule takes one class, state it with --device-class.",
        )


def _restore_domains(
    takes: Sequence[Take],
    buckets: dict[int, _Bucket],
    disks: dict[int, Disk],
    scheme: Redundancy,
    result: Imported,
    *,
    has_pools: bool,
    is_rule_stated: bool,
) -> bool:
    """If the rule has too few failure domains, put those that are out back in, and open with that. Return whether so.

    Raises ScenarioError if even those are too few.
    """
    if not _locate_eligible(takes, buckets, disks, None):
        return False
    if has_pools:
        remedy = "choose another pool with --pool"
    elif is_rule_stated:
        remedy = "Ceph cannot place the data under the stated rule; check it with `ceph osd pool ls detail`"
    else:
        remedy = "state the real rule with --redundancy and --failure-domain"
    for take in takes:
        shortage, in_disks, out_disks = _find_shortage(take, buckets, disks, scheme)
        if shortage.in_count >= shortage.needed_count:
            continue
        is_by_disk = not take.choices or take.choices[0][0] == "osd"
        if is_by_disk and not scheme.is_code and shortage.total_count < shortage.needed_count:
            refuse_shared_replicas(scheme, shortage.total_count)
        shortage.check_restorable(remedy)
        result.opening = (shortage.describe(), *result.opening)
        # An OSD that is out lists no size, and a report's sizes are scaled.
        in_weight = sum(disk.weight for disk in in_disks)
        bytes_per_weight = sum(disk.capacity for disk in in_disks) / in_weight if in_weight else _TIB
        for disk in out_disks:
            disk.capacity = disk.capacity or disk.weight * bytes_per_weight
            disk.reweight = disk.reweight or 1.0
            disk.unused = ""
            disk.is_restored = True
            if has_pools:
                # The report counts the missing copies of each pool.
                disk.used = None
            elif disk.down and disk.used is not None:
                # What it lists is out of date.
                disk.used = 0.0
                disk.groups = 0
        result.assumed.append(
            f"Restored OSDs receive the missing copies: {format_first_names(disk.name for disk in out_disks)}."
        )
    return any(disk.is_restored for disk in disks.values())


def _find_shortage(
    take: Take, buckets: dict[int, _Bucket], disks: dict[int, Disk], scheme: Redundancy
) -> tuple[Shortage, list[Disk], list[Disk]]:
    """Count the domains of the first choice of ``take``. Also return its OSDs that are in, and those of domains out."""
    located = {
        number: location
        for number, location in _list_osds_below(buckets, take.bucket)
        if (disk := disks.get(number)) and disk.weight * UNIT_WEIGHT >= 1 and take.device_class in ("", disk.device_class)
    }
    (kind, _), *inner = take.choices or [("osd", 1)]
    pieces_per_domain = max(1, math.prod(count for _, count in inner))
    if located and (kind == "host" or (kind == "osd" and not scheme.is_code)):
        # The simulator keeps replicas on distinct hosts under any rule.
        kind = _find_machine_type(order_bucket_types(list(located.values())))
    domains: dict[str, list[Disk]] = {}
    for number, location in located.items():
        domains.setdefault(location.get(kind, disks[number].name), []).append(disks[number])
    out = {name: members for name, members in domains.items() if all(disk.unused for disk in members)}
    shortage = Shortage(
        scheme=scheme,
        kind=kind,
        needed_count=math.ceil(take.pieces / pieces_per_domain),
        in_count=len(domains) - len(out),
        out_names=tuple(sorted(out)),
    )
    in_disks = [disks[number] for number in located if not disks[number].unused]
    return shortage, in_disks, [disk for members in out.values() for disk in members]


def _find_machine_type(order: Sequence[str]) -> str:
    """A map may have its own name for the type of a machine, or have disks directly in a rack or root."""
    return "host" if "host" in order or order[-1] in (*SITES, *GROUPS, "root") else order[-1]


def _describe_disk_totals(disks: Sequence[Disk], key: Callable[[Disk], str]) -> dict[str, str]:
    """Describe the number and capacity of the disks with each key."""
    groups: dict[str, list[float]] = {}
    for disk in disks:
        groups.setdefault(key(disk), []).append(disk.capacity)
    return {
        name: f"{len(sizes)} with {format_decimal_size(sum(sizes)) if any(sizes) else 'no listed size'}"
        for name, sizes in sorted(groups.items())
    }


def _account_for_disks(
    disks: dict[int, Disk], located: dict[int, Location], buckets: dict[int, _Bucket], result: Imported
) -> None:
    kept = [disks[number] for number in located]
    result.read += [
        f"OSDs of class {name}: {text}." for name, text in _describe_disk_totals(kept, lambda d: d.device_class).items()
    ]
    if down := [disk.name for disk in kept if disk.down and not disk.is_restored]:
        result.assumed.append(f"OSDs that are down but in return: {format_first_names(down)}.")
    others = [disk for number, disk in disks.items() if number not in located]
    reasons = _describe_disk_totals(
        others, lambda disk: disk.unused or f"of class {disk.device_class} and outside this rule or class"
    )
    result.ignored += [f"OSDs that are {reason}: {text}." for reason, text in reasons.items()]
    classes = format_first_names(sorted({disk.device_class for disk in kept}))
    result.coverage = (
        f"The import covers {len(kept):,} of the {pluralize(len(disks), 'disk')} in the dump: "
        f"{format_decimal_size(sum(disk.capacity for disk in kept))} of class {classes}."
    )
    if others:
        left_out = _describe_disk_totals(others, lambda disk: disk.unused or f"of class {disk.device_class}")
        result.coverage += f" Left out: {format_first_names(f'{text} ({reason})' for reason, text in left_out.items())}."
    hosts = {location.get("host") for location in located.values()}
    if empty := [b.name for b in buckets.values() if b.kind == "host" and "~" not in b.name and b.name not in hosts]:
        result.ignored.append(f"Hosts without such disks: {format_first_names(empty)}.")


def _import_hosts(
    located: dict[int, Location], disks: dict[int, Disk], takes: Sequence[Take], width: int, result: Imported
) -> tuple[dict[Host, list[int]], dict[str, int], dict[str, SiteLevel]]:
    """Return the OSDs of each machine, the rule's limits for zones, racks and machines, and these levels by type."""
    order = order_bucket_types(list(located.values()))
    machine = _find_machine_type(order)
    if machine not in order:
        order.append(machine)
    if unknown := [kind for take in takes for kind, _ in take.choices if kind not in (*order, "osd", "host")]:
        raise ScenarioError(
            f"crushmap.rules: the pool's rule chooses the type {unknown[0]!r}, but no such bucket has OSDs"
        )
    if hostless := [disks[number].name for number, location in located.items() if machine not in location]:
        result.assumed.append(f"Each OSD without a host is a machine: {format_first_names(hostless)}.")
    # The OSDs of one bucket share their location.
    located = {
        number: location if machine in location else {machine: disks[number].name, **location}
        for number, location in located.items()
    }
    locations = list({id(location): location for location in located.values()}.values())
    counts = {kind: len({location.get(kind) for location in locations}) for kind in order}
    above = [kind for kind in order[: order.index(machine)] if counts[kind] > 1]
    most = {kind: limit(kind, takes, locations, order) for kind in (*above, machine)}
    # A type adds a limit only if the next one out allows more.
    limited = [kind for index, kind in enumerate(above) if most[kind] < (most[above[index - 1]] if index else width)]
    zone, rack = choose_zone_and_rack_types(above, limited)
    if not rack and counts.get("rack") == 1:
        rack = "rack"
    result.read += [f"Buckets of type {kind} are {level}." for kind, level in ((zone, "zones"), (rack, "racks")) if kind]
    if dropped := [kind for kind in order if kind not in (zone, rack, machine, "root")]:
        result.ignored.append(
            f"Buckets of type {format_first_names(dropped)} are in the map, but are no failure domains."
        )
    spread = {level: most[kind] for level, kind in (("zone", zone), ("rack", rack)) if kind in limited}
    places: dict[tuple[str, str, str], list[int]] = {}
    for number, location in sorted(located.items()):
        places.setdefault((location.get(zone, ""), location.get(rack, ""), location[machine]), []).append(number)
    members = {Host(name, site, group): numbers for (site, group, name), numbers in sorted(places.items())}
    levels: dict[str, SiteLevel] = {zone: "zone", rack: "rack", machine: "machine"}
    levels.pop("", None)
    return members, spread | {"machine": min(most[machine], max(map(len, members.values())))}, levels

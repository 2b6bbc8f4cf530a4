"""Decides which pools and upmaps the map file of a Ceph import has, and how they fill its disks."""

import math
from collections.abc import Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from typing import Literal

import numpy as np

from feitian_sim.experiments.importers.ceph_estimate import EstimatedPool, choose_pool_type
from feitian_sim.experiments.importers.ceph_map import MAX_DISK_GROUPS, ReportedMap
from feitian_sim.experiments.importers.ceph_usage import PoolSize, Total, heal, read_pool_size
from feitian_sim.experiments.importers.dump import Field
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.layout import format_decimal_size, format_first_names
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.pangu.crush.algorithm import Floats, Ints, Mask
from feitian_sim.pangu.crush.crush_map import CrushMap, Step
from feitian_sim.pangu.crush.map_file import MAX_GROUPS, BucketRecord, PoolRecord, list_buckets
from feitian_sim.pangu.placement.crush_generator import Choice, create_rule
from feitian_sim.pangu.placement.mapped_pool import MappedPool
from feitian_sim.pangu.redundancy import Redundancy

UNKNOWN_SIZE = "of unknown size"
#: The first release whose balancer is on by default.
_OCTOPUS = 15
#: The groups on an OSD if a dump does not say. Source: Ceph, ``mon_target_pg_per_osd``.
GROUPS_PER_DISK = 100
#: Source: Ceph, ``set_choose_tries`` in the rule that it creates for an erasure code.
_CODE_TRIES = 100
#: Near-ties that the computed logarithm decides differently change the groups of an OSD by at most so many.
_MAX_COUNT_ERROR = 2
#: Hashing leaves a disk so many standard deviations from its share about once in 100,000 disks.
_MAX_SCATTER = 4.5
#: A tree does not say which groups have the data. The fills scatter more if only this share of them does.
_DATA_GROUP_RATIO = 0.25


@dataclass
class Disk:
    """An OSD. Sizes are bytes, and ``weight`` is that of CRUSH in TiB."""

    name: str
    device_class: str
    capacity: float
    weight: float
    reweight: float
    solid_state: bool
    #: Why it gets no data; empty if it does.
    unused: str
    down: bool
    #: None if the dump does not say.
    used: float | None = None
    #: The placement groups that a tree lists for it.
    groups: int = 0
    has_log_on_ssd: bool = False
    #: Whether it is out in the dump, and in the scenario only because the rule needs its failure domain.
    is_restored: bool = False
    #: The bytes that a repair or a drain has yet to copy to it.
    incoming: float = 0.0
    #: Whether its listed fill is low because its failure domain is being filled.
    is_refilling: bool = False

    @property
    def healed_bytes(self) -> float:
        """The listed bytes, and those that it has yet to receive."""
        return (self.used or 0.0) + self.incoming

    @property
    def is_unlisted(self) -> bool:
        """Whether it gets no data, and a tree does not say how much it holds that no other OSD has received."""
        return bool(self.unused) and (self.down or not self.capacity)

    @property
    def is_in(self) -> bool:
        """Whether it accepts groups."""
        return self.reweight > 0 and self.unused != UNKNOWN_SIZE


@dataclass(frozen=True)
class Layout:
    """The tree, pools and kind of ``upmaps`` of a map file."""

    buckets: Mapping[int, BucketRecord]
    pools: list[PoolRecord]
    upmaps: Literal["reported", "fitted", "backfilling"]
    #: The bytes on the disks of the import when they are healed, or None if that is unknown; and each one's share.
    raw_bytes: float | None
    shares: Floats
    has_balancer: bool
    #: Whether the upmaps have the work of the balancer, if there is one. Otherwise it runs when the map is loaded.
    is_balanced: bool
    #: By id, the bytes that the pools of a report give each OSD that is in, also outside the import.
    healed_bytes: Mapping[int, float] = field(default_factory=dict)
    #: For each group of the first pool, its pieces on OSDs that are up; empty unless these are the real groups.
    live_counts: Sequence[int] = ()
    #: False if the groups were too many to hash. The ``shares`` are then those of the weights or of the listed fills.
    is_mapped: bool = True


def lay_out_report(
    report: Field,
    reported: ReportedMap,
    pool_id: int,
    disks: Mapping[int, Disk],
    kept: Mapping[int, Disk],
    totals: Sequence[Total],
    result: Imported,
) -> Layout:
    """Return the layout of the pools on the OSDs ``kept``, starting with ``pool_id``, and account for it.

    The masks of ``totals`` are over the ``disks`` that are in. Raises ScenarioError.
    """
    in_ids = [number for number, disk in disks.items() if disk.is_in]
    numbers = {device_id: number for number, device_id in enumerate(in_ids)}
    own = np.array([numbers[device_id] for device_id in kept])
    pools = sorted(reported.map_pools(), key=lambda pool: pool.record.id != pool_id)
    are_used = [bool(pool.count_groups()[own].any()) or pool is pools[0] for pool in pools]
    used_ids = [pool.record.id for pool, is_used in zip(pools, are_used, strict=True) if is_used]
    unsupported = sorted({feature for used_id in used_ids for feature in reported.unsupported[used_id]})
    _check_group_counts(report, pools, own, kept)
    down_ids = {number for number, disk in disks.items() if disk.down or disk.is_restored}
    is_mapped = not isinstance(pools[0], EstimatedPool)
    excess = reported.compare_counts(pools, down_ids) if is_mapped else None
    has_counts = excess is not None if is_mapped else bool(report["num_pg_by_osd"].value)
    is_confirmed = excess is not None and int(np.abs(excess[own]).max()) <= _MAX_COUNT_ERROR
    is_real = is_confirmed or (not unsupported and (has_counts or bool(report["osdmap"]["pg_upmap_items"])))
    has_balancer, reason = _infer_balancer(report, [reported.pools[used_id] for used_id in used_ids])
    if is_confirmed:
        result.read.append(f"The map gives each OSD the groups of num_pg_by_osd, to within {_MAX_COUNT_ERROR}.")
    elif unsupported:
        result.warnings.append(
            f"The map has {format_first_names(unsupported)}, which is not supported. Its groups are "
            "generated, with straw2 and the "
            "tunables of Jewel on the same tree, so single disks are not as full as the real ones."
        )
        pools = [pool.create(pool.record.model_copy(update={"upmaps": {}}), pool.crush_map) for pool in pools]
    # The counts include the groups of damaged pools, which are unknown.
    elif excess is not None and not reported.errors:
        pools[0] = _fit_counts(pools[0], excess, own, list(kept.values()), result)
    shares = np.array([pool.compute_shares() for pool in pools])
    is_down = np.array([disks[device_id].down or disks[device_id].is_restored for device_id in in_ids])
    raw_bytes = _heal_pools(report, reported, pools, shares, totals, is_down, own, result)
    device_bytes = raw_bytes @ (shares / np.maximum(shares.sum(axis=1, keepdims=True), 1e-9))
    # The simulated pool is confined to the disks of the import, which --device-class may have narrowed.
    own_shares = shares[:, own] / np.maximum(shares.sum(axis=1, keepdims=True), 1e-9)
    held_bytes = (raw_bytes[:, np.newaxis] * own_shares).sum(axis=0)
    total_bytes = float(held_bytes.sum())
    raw_bytes[0] *= own_shares[0].sum()
    if not is_real and all(disk.used is not None for disk in kept.values()):
        crush_map = replace(pools[0].crush_map, device_ids=tuple(kept))
        record = pools[0].record.model_copy(update={"raw_bytes": total_bytes, "upmaps": {}})
        return _fit_fills(reported.buckets, pools[0].create(record, crush_map), list(kept.values()), result)
    if has_balancer and is_real:
        pools = [pool.adopt_deviation(reported.buckets) if pool.record.id in used_ids else pool for pool in pools]
    records = [
        pool.record.model_copy(update={"raw_bytes": float(round(own_bytes))})
        for pool, own_bytes, is_used in zip(pools, raw_bytes, are_used, strict=True)
        if is_used
    ]
    _account_for_pools(records, [pool.record.name for pool in pools if pool.record.id not in used_ids], result)
    state = "on" if has_balancer else "off"
    result.assumed.append(f"The balancer is {state} (pangu.placement.balancer): {reason}.")
    if has_balancer and is_real:
        _account_for_deviation(pools[0], result)
    capacities = np.array([disk.capacity for disk in kept.values()])
    is_exact = is_confirmed or (is_real and (excess is None or bool(reported.errors)))
    is_even = not total_bytes or (has_balancer and not is_real)
    return Layout(
        buckets=reported.buckets,
        pools=records,
        upmaps="reported",
        raw_bytes=total_bytes,
        shares=capacities / capacities.sum() if is_even else held_bytes / total_bytes,
        has_balancer=has_balancer,
        is_balanced=is_real,
        live_counts=reported.count_live_pieces(pools[0], down_ids) if is_exact and is_mapped else (),
        is_mapped=is_mapped,
        healed_bytes=dict(zip(in_ids, device_bytes.tolist(), strict=True)),
    )


def lay_out_tree(
    buckets: Mapping[int, BucketRecord],
    root: int,
    domain: str,
    scheme: Redundancy,
    kept: Mapping[int, Disk],
    result: Imported,
) -> Layout:
    """Return the layout of one pool with each piece in another bucket of the type ``domain``, and account for it."""
    width = scheme.width
    disks = list(kept.values())
    if pieces := sum(disk.groups for disk in disks):
        groups = min(MAX_GROUPS, max(1, round(pieces / width)))
        result.read.append(f"Placement groups: {groups:,}, from the {pieces:,} that the OSDs hold or will receive.")
    else:
        groups = min(MAX_GROUPS, 1 << round(math.log2(GROUPS_PER_DISK * len(disks) / width)))
        result.assumed.append(f"Placement groups: {groups:,}, about {GROUPS_PER_DISK} on each OSD.")
    rule = [Step("take", root), Step("chooseleaf_firstn", 0, domain), Step("emit")]
    if scheme.is_code:
        rule = list(create_rule([Choice(domain, width)], is_code=True, tries=_CODE_TRIES, root=root))
    record = PoolRecord(
        id=1,
        name="all",
        width=width,
        groups=groups,
        placed_groups=groups,
        rule=[*rule],
        raw_bytes=sum(disk.healed_bytes for disk in disks),
    )
    reweights = {number: disk.reweight for number, disk in kept.items()}
    crush_map = CrushMap(list_buckets(buckets, None), tuple(kept), reweights)
    if any(disk.used is not None for disk in disks):
        return _fit_fills(buckets, choose_pool_type([record], buckets).create(record, crush_map), disks, result)
    result.assumed.append("The sizes of the disks are their weights in TiB.")
    result.assumed.append("The balancer is on (pangu.placement.balancer): that is the default since Octopus.")
    shares = crush_map.compute_shares(record.create_pool())
    return Layout(
        buckets=buckets,
        pools=[record],
        upmaps="reported",
        raw_bytes=None,
        shares=shares / shares.sum(),
        has_balancer=True,
        is_balanced=False,
    )


def _fit_fills(buckets: Mapping[int, BucketRecord], pool: MappedPool, disks: Sequence[Disk], result: Imported) -> Layout:
    """Return the layout in which one pool stands for all, with upmaps that give the ``disks`` their listed fills."""
    used = np.array([disk.healed_bytes for disk in disks])
    capacities = np.array([disk.capacity for disk in disks])
    fills = used / capacities
    hashed = pool.count_groups()
    # With g groups on a disk, hashing alone makes the fills deviate by 1 / sqrt(g) of their mean.
    settled = [disk for disk in disks if not (disk.is_refilling or disk.is_restored)] or disks
    settled_fills = np.array([(disk.used or 0.0) / disk.capacity for disk in settled])
    has_balancer = bool(settled_fills.std() < settled_fills.mean() / math.sqrt(max(1.0, float(hashed.mean()))) / 2)
    reason = f"the disks are {'far more' if has_balancer else 'not much more'} even than hashing leaves them"
    result.assumed.append(f"The balancer is {'on' if has_balancer else 'off'} (pangu.placement.balancer): {reason}.")
    is_unexplained = np.zeros(len(disks), dtype=np.bool_)
    fitted = pool
    if used.any():
        fitted = pool.fit_fills(buckets, used, capacities)
        is_unexplained = _find_unexplained(pool, used, _DATA_GROUP_RATIO)
        if (listed := np.array([disk.groups for disk in disks], dtype=np.float64)).any():
            is_unexplained |= _find_unexplained(pool, listed, 1.0)
    if is_unexplained.any():
        names = format_first_names(disks[number].name for number in np.flatnonzero(is_unexplained).tolist())
        result.assumed.append(
            f"Hashing cannot explain the fills of {names}, so a backfill is unfinished. Runs start from the listed "
            "fills, and capacity is that after the backfill."
        )
    elif has_balancer:
        fitted = fitted.adopt_deviation(buckets)
        _account_for_deviation(fitted, result)
    is_mapped = not isinstance(pool, EstimatedPool)
    counts = fitted.count_groups()
    group_bytes = float(used.sum()) / max(1, int(counts.sum()))
    errors = np.abs(counts * group_bytes - used)
    if not is_mapped:
        result.assumed.append("One pool stands for all. Upmaps give each disk its listed fill, if the rule allows that.")
    elif (errors > group_bytes).any():
        worst = int((errors / capacities).argmax())
        result.assumed.append(
            "One pool stands for all. Its rule does not allow the listed fills, so upmaps only come near them. The "
            f"largest difference: {disks[worst].name} is {counts[worst] * group_bytes / capacities[worst]:.1%} full, "
            f"and listed at {fills[worst]:.1%}{' with the copies that it will receive' if disks[worst].incoming else ''}."
        )
    else:
        result.assumed.append(
            "One pool stands for all. Upmaps give each disk its listed fill, within one placement group. They stay if "
            "the disks grow, so larger disks are as unevenly filled."
        )
    return Layout(
        buckets=buckets,
        pools=[fitted.record],
        upmaps="backfilling" if is_unexplained.any() else "fitted",
        raw_bytes=pool.record.raw_bytes,
        shares=counts / max(1, int(counts.sum())) if is_mapped else fitted.compute_shares(),
        is_mapped=is_mapped,
        has_balancer=has_balancer,
        is_balanced=True,
    )


def _find_unexplained(pool: MappedPool, amounts: Floats, group_ratio: float) -> Mask:
    """Return the disks whose ``amounts`` hashing cannot give, if they are in ``group_ratio`` of the pool's groups."""
    hashed = pool.count_groups()
    listed = amounts / amounts.sum() * hashed.sum()
    shares = pool.crush_map.compute_shares(pool.record.create_pool())
    expected = shares / shares.sum() * hashed.sum()
    # If a rule needs nearly all domains, it cannot follow the weights, and only the hashed counts show that.
    distances = np.minimum(np.abs(listed - expected), np.abs(listed - hashed))
    is_unexplained: Mask = distances > _MAX_SCATTER * np.sqrt(np.maximum(expected, 1.0) / group_ratio)
    return is_unexplained


def _check_group_counts(report: Field, pools: Sequence[MappedPool], own: Ints, kept: Mapping[int, Disk]) -> None:
    """Raise ScenarioError if the map or the report gives too many groups to a disk ``kept``, at the indexes ``own``."""
    limit = f"at most {MAX_DISK_GROUPS:,} placement groups on an OSD"
    counts = np.sum([pool.count_groups()[own] for pool in pools], axis=0)
    if counts.max() > MAX_DISK_GROUPS:
        name = list(kept.values())[int(counts.argmax())].name
        report["osdmap"]["pools"].fail(f"their pg_num gives {name} {counts.max():,} groups: expected {limit}")
    rows = report["num_pg_by_osd"]
    for device_id, row in (rows.index_by("osd") if isinstance(rows.value, list) else {}).items():
        count = row["num_acting_pg"]
        if device_id in kept and isinstance(count.value, int | float) and count.value > MAX_DISK_GROUPS:
            count.raise_expected(limit)


def _fit_counts(pool: MappedPool, excess: Ints, own: Ints, disks: Sequence[Disk], result: Imported) -> MappedPool:
    """Return the pool with upmaps that give the devices ``own`` so many more groups, and warn that they need them."""
    errors = np.abs(excess[own])
    worst = int(errors.argmax())
    result.warnings.append(
        f"num_pg_by_osd disagrees with the map for {pluralize(int((errors > _MAX_COUNT_ERROR).sum()), 'OSD')}, by up to "
        f"{errors[worst]:,} groups ({disks[worst].name}). Further upmaps of the pool {pool.record.name:.60} follow it."
    )
    targets = pool.count_groups().astype(np.float64)
    # An OSD without any group has not reported them.
    targets[own] = np.where(targets[own] + excess[own] > 0, targets[own] + excess[own], targets[own])
    return pool.fit(targets) if targets.any() else pool


def _heal_pools(
    report: Field,
    reported: ReportedMap,
    pools: Sequence[MappedPool],
    shares: Floats,
    totals: Sequence[Total],
    is_down: Mask,
    own: Ints,
    result: Imported,
) -> Floats:
    """Return the healed bytes of the ``pools``, and account for the copies that are missing on the devices ``own``."""
    stats = (report["pool_stats"] or report["pgmap"]["pool_stats"]).index_by("poolid")
    absent = Field(None, report.file)
    sizes = [PoolSize(raw_bytes=0.0, missing_ratio=0.0)] * len(pools)
    for index, pool in enumerate(pools):
        consequence = f"The bytes of the pool {pool.record.name:.60} count for the other pools."
        with reported.damage.tolerate(consequence) if index else nullcontext():
            profiles = report["osdmap"]["erasure_code_profiles"]
            sizes[index] = read_pool_size(reported.sources[pool.record.id], stats.get(pool.record.id, absent), profiles)
    raw_bytes = heal(sizes, shares, totals, is_down)
    own_bytes = raw_bytes * shares[:, own].sum(axis=1)
    if missing_bytes := float((own_bytes * [entry.missing_ratio for entry in sizes]).sum()):
        result.read.append(
            f"The cluster is degraded: {missing_bytes / own_bytes.sum():.1%} of the copies "
            f"({format_decimal_size(missing_bytes)}) are "
            "missing. The scenario starts healed, and the used bytes include them."
        )
    return raw_bytes


def read_major_version(report: Field) -> int | None:
    """Return the first number of a report's version; None without a report, or if that has no such number."""
    major = str(report["version"].value).partition(".")[0]
    return int(major) if major.isdecimal() and len(major) < 4 else None


def _infer_balancer(report: Field, pools: Sequence[PoolRecord]) -> tuple[bool, str]:
    """Return whether a balancer runs, and the reason to assume that."""
    if any(pool.upmaps or pool.weights for pool in pools):
        return True, "the map has upmaps or a weight set"
    if report["osdmap"]["pg_upmap_items"]:
        return False, "these pools have neither upmaps nor a weight set"
    if (read_major_version(report) or 0) >= _OCTOPUS:
        return True, "that is the default since Octopus"
    return False, "the dump does not say that it is of Octopus or later"


def _account_for_deviation(pool: MappedPool, result: Imported) -> None:
    evenness = ": as even as whole placement groups allow"
    if isinstance(pool, EstimatedPool):
        evenness = ""
    elif pool.record.max_deviation:
        evenness = f": within {pool.record.max_deviation:g} placement groups of their share"
    result.assumed.append(f"After a change, the balancer leaves the disks as it has left them today{evenness}.")


def _account_for_pools(records: Sequence[PoolRecord], other_names: Sequence[str], result: Imported) -> None:
    upmap_count = sum(len(pairs) for record in records for pairs in record.upmaps.values())
    weight_set = ", and a weight set" if any(record.weights for record in records) else ""
    result.read.append(
        f"The CRUSH map, with the reweights of the OSDs and {pluralize(upmap_count, 'upmap')}{weight_set}."
    )
    if len(records) > 1:
        names = format_first_names(record.name for record in sorted(records[1:], key=lambda record: -record.raw_bytes))
        result.read.append(f"Other pools that add to the fill of these disks (choose one with --pool): {names}.")
        result.assumed.append(
            f"The amount of data includes the other pools on these disks, as if pool {records[0].name:.60} stored their "
            "bytes. In a run, all data has the redundancy and the groups of that pool."
        )
    if other_names:
        result.ignored.append(f"Pools on other disks (choose one with --pool): {format_first_names(other_names)}.")

"""Reads the CRUSH map and the pools of ``ceph report`` as the records of a map file, and maps their groups."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import dataclass
from typing import Any, TypeVar, get_args

import numpy as np
from pydantic import BaseModel, ValidationError

from feitian_sim.experiments.importers.dump import Field
from feitian_sim.kernel.settings.value_errors import format_value_error
from feitian_sim.pangu.crush.algorithm import Disks, Floats, Ints
from feitian_sim.pangu.crush.crush_map import DEVICE, CrushMap, Operation
from feitian_sim.pangu.crush.map_file import (
    MAX_GROUPS,
    MAX_TRIES,
    BucketRecord,
    PoolRecord,
    list_buckets,
    list_rule_problems,
    list_tree_problems,
)
from feitian_sim.pangu.crush.upmaps import apply_upmaps, balance, list_upmaps
from feitian_sim.pangu.placement.cluster_map import compute_piece_shares, sum_by_disk

#: A CRUSH weight of 1 TiB.
UNIT_WEIGHT = 1 << 16
#: A listed fill or count is met to the nearest whole group.
_FIT_GROUPS = 0.5
#: Ceph's id for a place without an OSD.
_NO_OSD = 2**31 - 1
#: The tunables since Jewel, which are the ones that :mod:`feitian_sim.pangu.crush.algorithm` has.
_TUNABLES = {
    "choose_local_tries": 0,
    "choose_local_fallback_tries": 0,
    "chooseleaf_descend_once": 1,
    "chooseleaf_vary_r": 1,
    "chooseleaf_stable": 1,
}
_GROUP_NAME = re.compile(r"(\d{1,10})\.([0-9a-f]{1,8})")

_Record = TypeVar("_Record", bound=BaseModel)


def read_id(field: Field) -> int:
    """Return the id of a bucket or OSD."""
    return field.whole(least=-math.inf)


def create_record(kind: type[_Record], source: Field, **values: Any) -> _Record:
    """Return a record of a map file. Raises ScenarioError about ``source`` if a value is out of range."""
    try:
        return kind(**values)
    except ValidationError as error:
        detail = error.errors()[0]
        source.fail(f"{'.'.join(map(str, detail['loc']))}: {format_value_error(detail)}")


def find_rule(report: Field, pool: Field) -> Field:
    """Return the rule of a pool. Raises ScenarioError."""
    # Before Luminous, a pool names a rule set.
    key, number = ("ruleset", pool["crush_ruleset"]) if pool["crush_ruleset"] else ("rule_id", pool["crush_rule"])
    rules = [rule for rule in report["crushmap"]["rules"].items() if rule[key].whole() == number.whole()]
    return rules[0] if rules else number.expected("the id of a rule in crushmap.rules")


@dataclass(frozen=True)
class MappedPool:
    """A pool, and the devices of its groups after upmaps: int32[groups, width], as indexes of the map's device ids."""

    record: PoolRecord
    crush_map: CrushMap
    disks: Disks

    @classmethod
    def create(cls, record: PoolRecord, crush_map: CrushMap) -> MappedPool:
        """Map all groups of a pool."""
        groups = np.arange(record.groups)
        is_in = np.ones(len(crush_map.device_ids), dtype=np.bool_)
        hashed = crush_map.map_groups(record.create_pool(), groups, is_in)
        return cls(record, crush_map, apply_upmaps(hashed, groups, record.number_upmaps(crush_map), is_in, None))

    def count_groups(self) -> Ints:
        """Return the groups of each device."""
        return np.bincount(self.disks.ravel() + 1, minlength=len(self.crush_map.device_ids) + 1)[1:]

    def compute_shares(self) -> Floats:
        """Return each device's share of the pool's bytes. A gap in a group has the rest."""
        sizes = compute_piece_shares(self.disks, self.record.create_pool().list_slots())
        return sum_by_disk(self.disks, sizes, len(self.crush_map.device_ids))

    def fit(self, targets: Floats) -> MappedPool:
        """Return the pool with further upmaps, which give the devices groups in proportion to ``targets``."""
        constraints = self.crush_map.derive_constraints(self.record.create_pool())
        disks = balance(self.disks, self.disks, targets, constraints, _FIT_GROUPS)
        device_ids = self.crush_map.device_ids
        upmaps = {group: list(pairs) for group, pairs in self.record.upmaps.items()}
        for group, source, target in list_upmaps(self.disks, disks).tolist():
            upmaps.setdefault(group, []).append((device_ids[source], device_ids[target]))
        return MappedPool(self.record.model_copy(update={"upmaps": upmaps}), self.crush_map, disks)


class ReportedMap:
    """The tree and the pools of a report. ``reweights``: by id, those of the OSDs that are in. Raises ScenarioError."""

    def __init__(self, report: Field, reweights: Mapping[int, float]) -> None:
        self._report = report
        self._reweights = reweights
        self._sources = {read_id(bucket["id"]): bucket for bucket in report["crushmap"]["buckets"].items()}
        self.buckets = self._read_buckets()
        tries = report["crushmap"]["tunables"]["choose_total_tries"]
        self.total_tries = tries.whole(50, least=1)
        if self.total_tries > MAX_TRIES:
            tries.expected(f"at most {MAX_TRIES:,}")
        #: By the id of a pool, the features for which its groups are not the real ones.
        self.unsupported: dict[int, list[str]] = {}
        #: The pools by their ids, without their bytes.
        self.pools: dict[int, PoolRecord] = {}
        sources = report["osdmap"]["pools"].items()
        self._group_counts = {pool["pool"].whole(): pool["pg_num"].whole(least=1) for pool in sources}
        if sum(self._group_counts.values()) > MAX_GROUPS:
            max(sources, key=lambda pool: pool["pg_num"].whole())["pg_num"].expected(
                f"at most {MAX_GROUPS:,} in all pools"
            )
        self._upmaps = self._index_by_group("pg_upmap_items")
        self._temporary = self._index_by_group("pg_temp")
        self._whole_upmaps = self._index_by_group("pg_upmap")
        for pool in sources:
            if pool["pool"].whole() in self.pools:
                pool["pool"].expected("an id that no other pool has")
            self.pools[pool["pool"].whole()] = self._read_pool(pool)

    def map_pools(self) -> list[MappedPool]:
        """Map the groups of all pools onto the OSDs that are in."""
        trees: dict[str, CrushMap] = {}
        for record in self.pools.values():
            if (key := str(record.weights)) not in trees:
                buckets = list_buckets(self.buckets, record)
                trees[key] = CrushMap(buckets, tuple(self._reweights), self._reweights, self.total_tries)
        # If the largest pool needs the compiled loop, the small ones should not be interpreted before it.
        records = sorted(self.pools.values(), key=lambda record: -record.groups * record.create_pool().width)
        mapped = {record.id: MappedPool.create(record, trees[str(record.weights)]) for record in records}
        return [mapped[pool_id] for pool_id in self.pools]

    def compare_counts(self, pools: Sequence[MappedPool], down_ids: Set[int]) -> Ints | None:
        """Return how many more groups ``num_pg_by_osd`` lists for each device than ``pools`` give; None without it.

        It counts the acting sets, which follow ``pg_temp`` and have no OSD that is down.
        """
        rows = self._report["num_pg_by_osd"].items(optional=True)
        if not rows:
            return None
        numbers = {device_id: number for number, device_id in enumerate(self._reweights)}
        known_ids = {osd["osd"].whole() for osd in self._report["osdmap"]["osds"].items()}
        excess = np.zeros(len(numbers) + 1, dtype=np.int64)
        for row in rows:
            if row["osd"].whole() not in known_ids and row["num_acting_pg"].whole():
                row["osd"].expected("the id of an OSD in osdmap.osds")
            excess[numbers.get(row["osd"].whole(), -1)] += row["num_acting_pg"].whole()
        for pool in pools:
            excess[:-1] -= pool.count_groups()
            for group, entry in self._temporary.get(pool.record.id, {}).items():
                if acting_ids := {read_id(osd) for osd in entry["osds"].items()} - down_ids - {_NO_OSD}:
                    np.add.at(excess, pool.disks[group], 1)
                    np.subtract.at(excess, [numbers.get(device_id, -1) for device_id in acting_ids], 1)
        excess[[numbers.get(device_id, -1) for device_id in down_ids]] = 0
        return excess[:-1]

    def _read_buckets(self) -> dict[int, BucketRecord]:
        listed = self._report["crushmap"]["buckets"]
        buckets = {}
        for source in listed.items():
            bucket_id = read_id(source["id"])
            if bucket_id in buckets or not -(1 << 31) <= bucket_id < 0:
                source["id"].expected("a negative id that no other bucket has")
            items = {read_id(item["id"]): item["weight"].whole() for item in source["items"].items()}
            if missing := [item for item in items if item < 0 and item not in self._sources]:
                source["items"].fail(f"there is no bucket with the id {missing[0]}")
            name = source["name"].text()
            buckets[bucket_id] = create_record(
                BucketRecord, source, name=name, type=source["type_name"].text(), items=items
            )
        if problem := next(list_tree_problems(buckets), ""):
            listed.fail(problem.partition(": ")[2])
        return buckets

    def _index_by_group(self, key: str) -> dict[int, dict[int, Field]]:
        """Return the entries of a list in the OSD map by pool and group. Those of groups that are gone are left out."""
        entries: dict[int, dict[int, Field]] = {}
        for entry in self._report["osdmap"][key].items(optional=True):
            if not (name := _GROUP_NAME.fullmatch(entry["pgid"].text())):
                entry["pgid"].expected("the name of a placement group, such as 2.1f")
            pool_id = int(name[1])
            group = int(name[2], 16)
            if group < self._group_counts.get(pool_id, 0):
                entries.setdefault(pool_id, {})[group] = entry
        return entries

    def _read_pool(self, pool: Field) -> PoolRecord:
        pool_id = pool["pool"].whole()
        unsupported = self.unsupported.setdefault(pool_id, [])
        groups = self._group_counts[pool_id]
        placed_groups = pool["pg_placement_num"].whole(groups, least=1)
        if placed_groups > groups:
            pool["pg_placement_num"].expected(f"at most pg_num, {groups}")
        if not 1 <= pool["size"].whole() <= 64:
            pool["size"].expected("1 to 64")
        source = find_rule(self._report, pool)
        rule = list(self._read_steps(source, unsupported))
        if problem := next(list_rule_problems(rule, self.buckets), ""):
            source["steps"].fail(problem)
        upmaps = {}
        for group, entry in self._upmaps.get(pool_id, {}).items():
            pairs = [(pair["from"].whole(), pair["to"].whole()) for pair in entry["mappings"].items()]
            # A healed group has no gaps.
            upmaps[group] = [pair for pair in pairs if _NO_OSD not in pair]
        if pool_id in self._whole_upmaps:
            unsupported.append("pg_upmap")
        if not pool["flags"].whole(1) & 1:
            unsupported.append("no flag hashpspool")
        tunables = self._report["crushmap"]["tunables"]
        if any(tunables[name].whole(value) != value for name, value in _TUNABLES.items()):
            unsupported.append("tunables from before Jewel")
        bucket_ids = {item for operation, item, _ in rule if operation == "take"}
        level = set(bucket_ids)
        while level := {item for bucket_id in level for item in self.buckets[bucket_id].items if item < 0}:
            bucket_ids |= level
        algorithms = {self._sources[bucket_id]["alg"].text("straw2") for bucket_id in bucket_ids}
        unsupported += [f"{algorithm:.20} buckets" for algorithm in sorted(algorithms - {"straw2"})]
        return create_record(
            PoolRecord,
            pool,
            id=pool_id,
            name=pool["pool_name"].text(),
            width=pool["size"].whole(),
            groups=groups,
            placed_groups=placed_groups,
            rule=rule,
            raw_bytes=0,
            weights=self._read_weight_set(pool_id, unsupported),
            upmaps=upmaps,
        )

    def _read_steps(self, rule: Field, unsupported: list[str]) -> Iterator[tuple[str, int, str]]:
        """Yield the steps of a rule, or the nearest ones that are supported."""
        for step in rule["steps"].items():
            operation = step["op"].text()
            if operation == "take":
                yield operation, read_id(step["item"]), DEVICE
            elif operation == "emit":
                yield operation, 0, DEVICE
            elif operation == "choosemsr":
                unsupported.append("an MSR rule")
                yield "choose_indep", read_id(step["num"]), step["type"].text()
            elif operation in get_args(Operation):
                yield operation, read_id(step["num"]), DEVICE if operation.startswith("set_") else step["type"].text()
            elif (name := operation.removeprefix("set_")) in _TUNABLES and step["num"].whole() != _TUNABLES[name]:
                unsupported.append(f"the step {operation}")
            elif operation != "noop" and not operation.startswith("set_"):
                step["op"].expected(f"one of {', '.join(get_args(Operation))}")

    def _read_weight_set(self, pool_id: int, unsupported: list[str]) -> dict[int, list[int]]:
        choose_args = self._report["crushmap"]["choose_args"]
        weights = {}
        for entry in (choose_args[str(pool_id)] or choose_args["-1"]).items(optional=True):
            bucket_id = read_id(entry["bucket_id"])
            if bucket_id not in self.buckets:
                entry["bucket_id"].expected("the id of a bucket in crushmap.buckets")
            positions = entry["weight_set"].items(optional=True)
            if entry["ids"] or any(position.value != positions[0].value for position in positions):
                unsupported.append("weights by position")
            if positions:
                weights[bucket_id] = [round(weight.number() * UNIT_WEIGHT) for weight in positions[0].items()]
                if len(weights[bucket_id]) != (item_count := len(self.buckets[bucket_id].items)):
                    positions[0].expected(f"{item_count} weights, one for each item of the bucket")
        return weights

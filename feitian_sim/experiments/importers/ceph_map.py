"""Reads the CRUSH map and the pools of ``ceph report`` as the records of a map file, and maps their groups.

A *group* is a placement group. ``damage`` collects the errors of malformed entries in the report; it says nothing about
the health of the cluster.
"""

import math
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from contextlib import nullcontext, suppress
from typing import Any, get_args

import numpy as np
from pydantic import BaseModel, ValidationError

from feitian_sim.experiments.importers.ceph_damage import Damage
from feitian_sim.experiments.importers.ceph_estimate import choose_pool_type
from feitian_sim.experiments.importers.dump import Field
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.value_errors import format_value_error
from feitian_sim.pangu.crush.algorithm import Ints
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
from feitian_sim.pangu.placement.mapped_pool import MappedPool

#: A CRUSH weight of 1 TiB.
UNIT_WEIGHT = 1 << 16
#: Far above the 750 at which an OSD stops creating them by default.
MAX_DISK_GROUPS = 20_000
MAX_DEPTH = 32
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
_GROUP_NAME = re.compile(r"\d{1,10}\.([0-9a-f]{1,8})")
_GROUP_EXAMPLE = "the name of a placement group, such as 2.1f"
#: The groups on each disk of a pool whose rule is malformed. They leave its bytes even to about a tenth.
_APPROXIMATE_GROUPS_PER_DISK = 100


def read_id(field: Field) -> int:
    """Return the id of a bucket or OSD."""
    return field.read_integer(least=-math.inf)


def create_record[Record: BaseModel](kind: type[Record], source: Field, **values: Any) -> Record:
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
    rule = report["crushmap"]["rules"].index_by(key).get(number.read_integer())
    return rule or number.raise_expected("the id of a rule in crushmap.rules")


class ReportedTree:
    """The buckets of a report. One that is malformed, or has a malformed one below it, is only in ``damage``.

    Raises ScenarioError if the tree is too large to walk.
    """

    def __init__(self, report: Field, damage: Damage) -> None:
        self.damage = damage
        #: The entries of all buckets, by id.
        self.sources: dict[int, Field] = {}
        listed = report["crushmap"]["buckets"]
        for source in listed.list_items():
            with damage.tolerate("This bucket is left out."):
                bucket_id = read_id(source["id"])
                with damage.defer(bucket_id):
                    if self.sources.setdefault(bucket_id, source) is not source or not -(1 << 31) <= bucket_id < 0:
                        source["id"].raise_expected("a negative id that no other bucket has")
        self._records: dict[int, BucketRecord] = {}
        for bucket_id, source in self.sources.items():
            with damage.defer(bucket_id):
                record = self._read_bucket(source)
                self._records[bucket_id] = record
                if missing := [item for item in record.items if item < 0 and item not in self.sources]:
                    source["items"].fail(f"there is no bucket with the id {missing[0]}")
        self._spread_errors()
        self.buckets = {number: record for number, record in self._records.items() if number not in damage.errors}
        if problem := next(list_tree_problems(self.buckets), ""):
            listed.fail(problem.partition(": ")[2])

    def list_below(self, bucket_ids: Iterable[int]) -> set[int]:
        """Return these ids, and those of all buckets and OSDs below them."""
        item_ids = set(bucket_ids)
        level = set(item_ids)
        while level := {item for parent in level & self._records.keys() for item in self._records[parent].items}:
            level -= item_ids
            item_ids |= level
        return item_ids

    def find(self, name: object) -> list[int]:
        """Return the ids of the buckets with this name, including malformed ones."""
        return [bucket_id for bucket_id, source in self.sources.items() if source["name"].value == name]

    def _read_bucket(self, source: Field) -> BucketRecord:
        items = {read_id(item["id"]): item["weight"].read_integer() for item in source["items"].list_items()}
        items.pop(_NO_OSD, None)
        return create_record(
            BucketRecord, source, name=source["name"].read_string(), type=source["type_name"].read_string(), items=items
        )

    def _spread_errors(self) -> None:
        """Pass the errors of buckets up to their parents, and give one to the buckets in or above a cycle."""
        errors = self.damage.errors
        pending = {
            bucket_id: [item for item in bucket.items if item < 0]
            for bucket_id, bucket in self._records.items()
            if bucket_id not in errors
        }
        for _ in range(MAX_DEPTH):
            for bucket_id in [parent for parent, children in pending.items() if pending.keys().isdisjoint(children)]:
                if malformed_ids := [child for child in pending.pop(bucket_id) if child in errors]:
                    errors[bucket_id] = errors[malformed_ids[0]]
        for bucket_id in pending:
            with self.damage.defer(bucket_id):
                self.sources[bucket_id]["items"].fail("the buckets contain each other, but must form a tree")


class ReportedMap:
    """The pools of a report. ``reweights``: by id, those of the OSDs that are in. Raises ScenarioError.

    A pool that cannot be read is in ``errors``. If its rule still names a bucket, it is spread over the OSDs below that
    one, so that its bytes do not count for other disks.
    """

    def __init__(self, report: Field, tree: ReportedTree, reweights: Mapping[int, float]) -> None:
        self._report = report
        self._tree = tree
        self._reweights = reweights
        self._osd_ids = report["osdmap"]["osds"].index_by("osd").keys()
        self.buckets = tree.buckets
        self.damage = tree.damage
        tries = report["crushmap"]["tunables"]["choose_total_tries"]
        self.total_tries = tries.read_integer(50, least=1)
        if self.total_tries > MAX_TRIES:
            tries.raise_expected(f"at most {MAX_TRIES:,}")
        #: By the id of a pool, the features for which its groups are not the real ones.
        self.unsupported: dict[int, list[str]] = {}
        #: The pools by their ids, without their bytes.
        self.pools: dict[int, PoolRecord] = {}
        #: The entries of all pools, and the errors of the malformed ones, by id.
        self.sources: dict[int, Field] = {}
        self.errors: dict[int, ScenarioError] = {}
        #: By the key of a list in the OSD map, its entries by the pool in their group's name.
        self._entries: dict[str, dict[str, list[Field]]] = {}
        for pool in report["osdmap"]["pools"].list_items():
            with self.damage.tolerate("This pool is left out."):
                self._add_pool(pool)
        if sum(record.groups for record in self.pools.values()) > MAX_GROUPS:
            largest = max(self.pools.values(), key=lambda record: record.groups)
            self.sources[largest.id]["pg_num"].raise_expected(f"at most {MAX_GROUPS:,} in all pools")

    def require(self, pool_id: int) -> None:
        """Raise ScenarioError if this pool, or a bucket or OSD that it needs, is malformed."""
        if pool_id in self.errors:
            raise self.errors[pool_id]
        taken_ids = [item for operation, item, _ in self.pools[pool_id].rule if operation == "take"]
        # The buckets of a class mirror those that give the locations of its disks.
        mirrored_ids = [real for item in taken_ids for real in self._tree.find(self.buckets[item].name.partition("~")[0])]
        mirrored_buckets = {item for item in self._tree.list_below(mirrored_ids) if item < 0}
        self.damage.require(self._tree.list_below(taken_ids) | mirrored_buckets)

    def map_pools(self) -> list[MappedPool]:
        """Map the groups of all pools onto the OSDs that are in, or estimate them if they are too many."""
        trees: dict[str, CrushMap] = {}
        for record in self.pools.values():
            if (key := str(record.weights)) not in trees:
                buckets = list_buckets(self.buckets, record)
                trees[key] = CrushMap(buckets, tuple(self._reweights), self._reweights, self.total_tries)
        # If the largest pool needs the compiled loop, the small ones should not be interpreted before it.
        records = sorted(self.pools.values(), key=lambda record: -record.groups * record.create_pool().width)
        pool_type = choose_pool_type(records, self.buckets)
        mapped = {record.id: pool_type.create(record, trees[str(record.weights)]) for record in records}
        return [mapped[pool_id] for pool_id in self.pools]

    def compare_counts(self, pools: Sequence[MappedPool], down_ids: Set[int]) -> Ints | None:
        """Return, for each device, the number of groups that Ceph reports minus the number that ``pools`` map to it.

        Ceph's count is ``num_pg_by_osd``. It includes temporary mappings (``pg_temp``) and omits OSDs that are down, so
        ours is adjusted in the same way. Returns None if the report lacks that count. If the count or ``pg_temp`` is
        malformed, adds a warning and returns None.
        """
        with self.damage.tolerate("The groups of the map are not compared with num_pg_by_osd."):
            if rows := self._report["num_pg_by_osd"].list_items(optional=True):
                return self._compute_excess(rows, pools, down_ids)
        return None

    def count_live_pieces(self, pool: MappedPool, down_ids: Set[int]) -> list[int]:
        """Return the size of each group's acting set, which follows ``pg_temp``; nothing if that list is malformed."""
        is_up = np.array([device_id not in down_ids for device_id in pool.crush_map.device_ids])
        counts: list[int] = ((pool.disks >= 0) & is_up[pool.disks]).sum(axis=1).tolist()
        try:
            for group, entry in self._index_by_group("pg_temp", pool.record.id).items():
                acting_ids = {read_id(osd) for osd in entry["osds"].list_items()} - down_ids - {_NO_OSD}
                counts[group] = len(acting_ids) or counts[group]
        except ScenarioError:
            return []
        return counts

    def _compute_excess(self, rows: Sequence[Field], pools: Sequence[MappedPool], down_ids: Set[int]) -> Ints:
        numbers = {device_id: number for number, device_id in enumerate(self._reweights)}
        excess = np.zeros(len(numbers) + 1, dtype=np.int64)
        for row in rows:
            device_id = row["osd"].read_integer()
            if device_id != _NO_OSD and device_id not in self._osd_ids and row["num_acting_pg"].read_integer():
                row["osd"].raise_expected("the id of an OSD in osdmap.osds")
            if device_id in numbers:
                excess[numbers[device_id]] = row["num_acting_pg"].read_integer()
        for pool in pools:
            excess[:-1] -= pool.count_groups()
            for group, entry in self._index_by_group("pg_temp", pool.record.id).items():
                if acting_ids := {read_id(osd) for osd in entry["osds"].list_items()} - down_ids - {_NO_OSD}:
                    np.add.at(excess, pool.disks[group], 1)
                    np.subtract.at(excess, [numbers.get(device_id, -1) for device_id in acting_ids], 1)
        excess[[numbers.get(device_id, -1) for device_id in down_ids]] = 0
        return excess[:-1]

    def _index_by_group(self, key: str, pool_id: int) -> dict[int, Field]:
        """Return a pool's entries of a list in the OSD map by group. Those of groups that are gone are left out."""
        if key not in self._entries:
            self._entries[key] = {}
            for entry in self._report["osdmap"][key].list_items(optional=True):
                with self.damage.tolerate("This entry is left out."):
                    prefix = entry["pgid"].read_string().partition(".")[0]
                    if not prefix.isdecimal():
                        entry["pgid"].raise_expected(_GROUP_EXAMPLE)
                    self._entries[key].setdefault(prefix, []).append(entry)
        entries = {}
        for entry in self._entries[key].get(str(pool_id), ()):
            if not (name := _GROUP_NAME.fullmatch(entry["pgid"].read_string())):
                entry["pgid"].raise_expected(_GROUP_EXAMPLE)
            if (group := int(name[1], 16)) < self.sources[pool_id]["pg_num"].read_integer():
                entries[group] = entry
        return entries

    def _add_pool(self, pool: Field) -> None:
        pool_id = pool["pool"].read_integer()
        try:
            if self.sources.setdefault(pool_id, pool) is not pool:
                pool["pool"].raise_expected("an id that no other pool has")
            self.pools[pool_id] = self._read_pool(pool)
        except ScenarioError as error:
            self.errors[pool_id] = error
            self.unsupported[pool_id] = []
            consequence = "is left out, and its bytes count for the other pools"
            with suppress(ScenarioError):
                if record := self._approximate_pool(pool):
                    self.pools[pool_id] = record
                    consequence = f"is spread evenly over {self.buckets[record.rule[0][1]].name:.60}"
            self.damage.warnings.append(f"{error}. The pool {pool['pool_name'].value!s:.60} {consequence}.")

    def _approximate_pool(self, pool: Field) -> PoolRecord | None:
        """Return a pool on all OSDs of the first bucket that its rule takes; None if there is no such bucket."""
        for step in find_rule(self._report, pool)["steps"].list_items():
            for bucket_id in [step["item"].value, *self._tree.find(step["item_name"].value)]:
                if isinstance(bucket_id, int) and bucket_id in self.buckets:
                    groups = _APPROXIMATE_GROUPS_PER_DISK * max(1, self._count_devices([bucket_id]))
                    return create_record(
                        PoolRecord,
                        pool,
                        id=pool["pool"].read_integer(),
                        name=pool["pool_name"].read_string(),
                        width=1,
                        groups=groups,
                        placed_groups=groups,
                        rule=[("take", bucket_id, DEVICE), ("choose_firstn", 0, DEVICE), ("emit", 0, DEVICE)],
                        raw_bytes=0,
                    )
        return None

    def _count_devices(self, bucket_ids: Iterable[int]) -> int:
        return len(self._tree.list_below(bucket_ids) & self._reweights.keys())

    def _read_upmaps(self, pool_id: int) -> dict[int, list[tuple[int, int]]]:
        upmaps: dict[int, list[tuple[int, int]]] = {}
        for group, entry in self._index_by_group("pg_upmap_items", pool_id).items():
            upmaps[group] = []
            for mapping in entry["mappings"].list_items():
                pair = mapping["from"].read_integer(), mapping["to"].read_integer()
                # A healed group has no gaps.
                if _NO_OSD not in pair:
                    with self.damage.tolerate("This upmap is left out, as in Ceph."):
                        if pair[1] not in self._osd_ids:
                            mapping["to"].raise_expected("the id of an OSD in osdmap.osds")
                        upmaps[group].append(pair)
        return upmaps

    def _read_pool(self, pool: Field) -> PoolRecord:
        pool_id = pool["pool"].read_integer()
        unsupported = self.unsupported.setdefault(pool_id, [])
        groups = pool["pg_num"].read_integer(least=1)
        placed_groups = pool["pg_placement_num"].read_integer(groups, least=1)
        if placed_groups > groups:
            pool["pg_placement_num"].raise_expected(f"at most pg_num, {groups}")
        if not 1 <= pool["size"].read_integer() <= 64:
            pool["size"].raise_expected("1 to 64")
        source = find_rule(self._report, pool)
        rule = list(self._read_steps(source, unsupported))
        taken_ids = {item for operation, item, _ in rule if operation == "take"}
        self.damage.require(taken_ids)
        if problem := next(list_rule_problems(rule, self.buckets), ""):
            source["steps"].fail(problem)
        # Checked before the groups are mapped, which takes time and memory for each.
        max_groups = MAX_DISK_GROUPS * max(1, self._count_devices(taken_ids)) // pool["size"].read_integer()
        if groups > max_groups:
            pool["pg_num"].raise_expected(
                f"at most {max_groups:,}, which is {MAX_DISK_GROUPS:,} placement groups on an OSD"
            )
        if self._index_by_group("pg_upmap", pool_id):
            unsupported.append("pg_upmap")
        if not pool["flags"].read_integer(1) & 1:
            unsupported.append("no flag hashpspool")
        tunables = self._report["crushmap"]["tunables"]
        if any(tunables[name].read_integer(value) != value for name, value in _TUNABLES.items()):
            unsupported.append("tunables from before Jewel")
        bucket_ids = {item for item in self._tree.list_below(taken_ids) if item < 0}
        algorithms = {self._tree.sources[bucket_id]["alg"].read_string("straw2") for bucket_id in bucket_ids}
        unsupported += [f"{algorithm:.20} buckets" for algorithm in sorted(algorithms - {"straw2"})]
        return create_record(
            PoolRecord,
            pool,
            id=pool_id,
            name=pool["pool_name"].read_string(),
            width=pool["size"].read_integer(),
            groups=groups,
            placed_groups=placed_groups,
            rule=rule,
            raw_bytes=0,
            weights=self._read_weight_set(pool_id, bucket_ids, unsupported),
            upmaps=self._read_upmaps(pool_id),
        )

    def _read_steps(self, rule: Field, unsupported: list[str]) -> Iterator[tuple[str, int, str]]:
        """Yield the steps of a rule, or the nearest ones that are supported."""
        for step in rule["steps"].list_items():
            operation = step["op"].read_string()
            if operation == "take":
                yield operation, read_id(step["item"]), DEVICE
            elif operation == "emit":
                yield operation, 0, DEVICE
            elif operation == "choosemsr":
                unsupported.append("an MSR rule")
                yield "choose_indep", read_id(step["num"]), step["type"].read_string()
            elif operation in get_args(Operation):
                yield (
                    operation,
                    read_id(step["num"]),
                    DEVICE if operation.startswith("set_") else step["type"].read_string(),
                )
            elif (name := operation.removeprefix("set_")) in _TUNABLES and step["num"].read_integer() != _TUNABLES[name]:
                unsupported.append(f"the step {operation}")
            elif operation != "noop" and not operation.startswith("set_"):
                step["op"].raise_expected(f"one of {', '.join(get_args(Operation))}")

    def _read_weight_set(self, pool_id: int, bucket_ids: Set[int], unsupported: list[str]) -> dict[int, list[int]]:
        """Return the weights by bucket. Only damage to those of ``bucket_ids`` raises ScenarioError."""
        choose_args = self._report["crushmap"]["choose_args"]
        weights = {}
        for entry in (choose_args[str(pool_id)] or choose_args["-1"]).list_items(optional=True):
            bucket_id = read_id(entry["bucket_id"])
            with nullcontext() if bucket_id in bucket_ids else self.damage.tolerate("These weights are left out."):
                if bucket_id not in self.buckets:
                    entry["bucket_id"].raise_expected("the id of a bucket in crushmap.buckets")
                positions = entry["weight_set"].list_items(optional=True)
                if entry["ids"] or any(position.value != positions[0].value for position in positions):
                    unsupported.append("weights by position")
                if positions:
                    if len(positions[0].list_items()) != (item_count := len(self.buckets[bucket_id].items)):
                        positions[0].raise_expected(f"{item_count} weights, one for each item of the bucket")
                    weights[bucket_id] = [
                        round(weight.read_number() * UNIT_WEIGHT) for weight in positions[0].list_items()
                    ]
        return weights

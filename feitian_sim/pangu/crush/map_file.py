"""The file in which an import keeps the CRUSH map of a real cluster, with its pools (``pangu.placement.map``).

It is JSON with the fields of :class:`MapFile`. Ids are Ceph's, and weights are in TiB times 65,536.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Literal

import numpy as np
from pydantic import BaseModel, ConfigDict, Field, ValidationError

from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.settings.data_files import read_text
from feitian_sim.kernel.settings.value_errors import format_value_error
from feitian_sim.pangu.crush.algorithm import Ints
from feitian_sim.pangu.crush.crush_map import Bucket, CrushMap, Operation, Pool, Step
from feitian_sim.pangu.crush.flags import FLAGS
from feitian_sim.pangu.crush.upmaps import MAX_DEVIATION

SUFFIX = ".json"
MAX_GROUPS = 1 << 24
_MAX_DEPTH = 32
MAX_TRIES = 10_000
_MAX_STEPS = 64
#: A bucket may be in several others, and then has several paths from the roots.
_MAX_PATHS = 1 << 21

SiteLevel = Literal["zone", "rack", "machine"]
_BucketId = Annotated[int, Field(ge=-(1 << 31), lt=0)]
_DeviceId = Annotated[int, Field(ge=0, lt=1 << 31)]
_Weight = Annotated[int, Field(ge=0, lt=1 << 48)]


class _Record(BaseModel):
    model_config = ConfigDict(frozen=True, extra="forbid", defer_build=True, allow_inf_nan=False)


class BucketRecord(_Record):
    """A bucket, with the weight of each item by its id. Those of a device class have names such as ``host~hdd``."""

    name: str
    type: str
    items: dict[Annotated[int, Field(ge=-(1 << 31), lt=1 << 31)], _Weight]


class DeviceRecord(_Record):
    """An OSD that is in: the name of its ``machine``, its index ``disk`` there, and its ``capacity`` in bytes.

    One without a machine is not part of the import, and only holds pieces of other pools. ``used``: the listed bytes
    that upmaps have yet to give it, in a map that is not ``is_mapped``.
    """

    machine: str = ""
    disk: int = Field(default=0, ge=0)
    capacity: int = Field(default=1, ge=1, lt=1 << 63)
    reweight: float = Field(default=1.0, gt=0, le=1)
    used: float = Field(default=0.0, ge=0, le=1e30)


class PoolRecord(_Record):
    """A pool. ``raw_bytes``: what it takes on all disks when it is healed.

    ``weights``: by bucket, the weight set that replaces the weights of its items. ``upmaps``: by group, the pairs of a
    device and its replacement. ``max_deviation``: the groups above or below a disk's share at which the balancer stops.
    """

    id: int = Field(ge=0, lt=1 << 31)
    name: str
    width: int = Field(ge=1, le=64)
    groups: int = Field(ge=1, le=MAX_GROUPS)
    placed_groups: int = Field(ge=1, le=MAX_GROUPS)
    rule: list[tuple[Operation, Annotated[int, Field(ge=-(1 << 31), le=MAX_TRIES)], str]] = Field(max_length=_MAX_STEPS)
    raw_bytes: float = Field(ge=0, le=1e30)
    weights: dict[_BucketId, list[_Weight]] = {}
    upmaps: dict[Annotated[int, Field(ge=0)], Annotated[list[tuple[_DeviceId, _DeviceId]], Field(max_length=128)]] = {}
    max_deviation: float = Field(default=MAX_DEVIATION, ge=0)

    def create_pool(self) -> Pool:
        """Return the pool as CRUSH needs it."""
        rule = tuple(Step(*step) for step in self.rule)
        return Pool(id=self.id, width=self.width, groups=self.groups, placed_groups=self.placed_groups, rule=rule)

    def number_upmaps(self, crush_map: CrushMap) -> Ints:
        """Return the upmaps between the devices of a map, in the form of :mod:`.upmaps`."""
        numbers = {device_id: number for number, device_id in enumerate(crush_map.device_ids)}
        rows = [
            (group, numbers[source], numbers[target])
            for group, pairs in sorted(self.upmaps.items())
            for source, target in pairs
            if source in numbers and target in numbers
        ]
        return np.array(rows, dtype=np.int64).reshape(-1, 3)


class Design(_Record):
    """The values of the imported scenario. A variant that changes one of them no longer has the upmaps.

    ``spread``: the limits by level that the first pool's rule keeps; None if ``pangu.spread`` cannot state them.
    ``balancer``: whether the upmaps include the balancer's. ``data_bytes`` takes as much room, with this ``redundancy``,
    as all pools; ``first_pool_ratio`` is the share of the first.
    """

    redundancy: str
    spread: dict[str, int] | None
    balancer: bool
    data_bytes: int = Field(ge=0)
    first_pool_ratio: float = Field(default=1.0, ge=0, le=1)


class Peering(_Record):
    """The rule of a stretch pool: a group is active only with pieces in ``min_sites`` domains of the ``level``.

    ``excuses_lost_site``: whether the cluster continues without a site that is down as a whole, as in stretch mode.
    """

    level: SiteLevel
    min_sites: int = Field(ge=1)
    excuses_lost_site: bool = False

    def describe(self) -> str:
        """Return the rule as a clause."""
        subject = "the cluster is in stretch mode" if self.excuses_lost_site else "the pool is a stretch pool"
        exception = f", unless a whole {self.level} is down" if self.excuses_lost_site else ""
        sites = pluralize(self.min_sites, self.level)
        return f"{subject}: a placement group serves requests only with copies in {sites}{exception}"


class MapFile(_Record):
    """A CRUSH map. The first of the ``pools`` is simulated, and the others add to the fill of the disks.

    ``upmaps`` says where those of the first pool come from. ``reported``: from the cluster. ``fitted``: they give each
    disk its listed fill, in a pool that stands for all. ``backfilling``: the same, but hashing cannot explain these
    fills, so they will not last. ``flags``: those of :mod:`.flags` that are set, each with its OSDs; with none if it is
    set for all. Unless ``is_mapped``, the import has not hashed the groups, so the pools lack fitted upmaps and their
    ``max_deviation``.
    """

    flags: dict[str, list[_DeviceId]] = {}
    peering: Peering | None = None
    buckets: dict[_BucketId, BucketRecord]
    devices: dict[_DeviceId, DeviceRecord]
    pools: list[PoolRecord] = Field(min_length=1)
    design: Design
    total_tries: int = Field(default=50, ge=1, le=MAX_TRIES)
    upmaps: Literal["reported", "fitted", "backfilling"] = "reported"
    is_mapped: bool = True

    def list_problems(self) -> Iterator[str]:
        """Yield the field and the fault of each reference that cannot be followed."""
        yield from list_tree_problems(self.buckets)
        for name in self.flags:
            if name not in FLAGS:
                yield f"flags: there is no flag {name!r:.60}: expected one of {', '.join(FLAGS)}"
        if sum(pool.groups for pool in self.pools) > MAX_GROUPS:
            yield f"pools: expected at most {MAX_GROUPS:,} groups in all"
        places = Counter((device.machine, device.disk) for device in self.devices.values() if device.machine)
        for (machine, disk), count in places.items():
            if count > 1:
                yield f"devices: {count} are disk {disk} of {machine}: give each a disk of its own"
        for number, pool in enumerate(self.pools):
            yield from (f"pools[{number}].rule: {problem}" for problem in list_rule_problems(pool.rule, self.buckets))
            for bucket_id, weights in pool.weights.items():
                if bucket_id not in self.buckets or len(weights) != len(self.buckets[bucket_id].items):
                    yield f"pools[{number}].weights: expected one for each item of a bucket with the id {bucket_id}"
            if max(pool.upmaps, default=0) >= pool.groups or pool.placed_groups > pool.groups:
                yield f"pools[{number}]: upmaps or placed_groups go beyond its {pool.groups} groups"


@dataclass(frozen=True, eq=False)
class ImportedPools:
    """A map file, and whether the scenario has the redundancy and spread, and the amount of data, of its design.

    ``overhead_ratio``: the raw bytes of the first pool with the scenario's redundancy, over those with the design's.
    """

    file: MapFile
    keeps_rule: bool
    keeps_data: bool
    overhead_ratio: float

    def __deepcopy__(self, _memo: object) -> ImportedPools:
        return self


def list_buckets(buckets: Mapping[int, BucketRecord], pool: PoolRecord | None) -> dict[int, Bucket]:
    """Return the tree, with the weight set of ``pool`` if it is given."""
    weight_set = {} if pool is None else pool.weights
    return {
        bucket_id: Bucket(
            bucket.type, dict(zip(bucket.items, weight_set.get(bucket_id, bucket.items.values()), strict=True))
        )
        for bucket_id, bucket in buckets.items()
    }


def list_rule_problems(rule: Sequence[tuple[str, int, str]], buckets: Mapping[int, BucketRecord]) -> Iterator[str]:
    """Yield the reasons for which a rule cannot run."""
    operations = [operation for operation, _, _ in rule if not operation.startswith("set_")]
    parts = " ".join(operations).split("emit")
    if parts.pop().strip() or not parts or any(not part.strip().startswith("take choose") for part in parts):
        yield "expected take, at least one choice, and emit, once or several times"
    for operation, item, _ in rule:
        if operation == "take" and item not in buckets:
            yield f"there is no bucket with the id {item}"


def list_tree_problems(buckets: Mapping[int, BucketRecord]) -> Iterator[str]:
    """Yield the field and the fault if the buckets are not a forest of a size that can be walked."""
    for bucket_id, bucket in buckets.items():
        for item in bucket.items:
            if item < 0 and item not in buckets:
                yield f"buckets[{bucket_id}].items: there is no bucket with the id {item}"
                return
    # By bucket, the paths of the present length that end in it.
    path_counts = Counter(buckets.keys())
    total = 0
    for _ in range(_MAX_DEPTH):
        longer_counts: Counter[int] = Counter()
        for bucket_id, count in path_counts.items():
            total += count * len(buckets[bucket_id].items)
            longer_counts.update({item: count for item in buckets[bucket_id].items if item < 0})
        path_counts = longer_counts
    if path_counts or total > _MAX_PATHS:
        yield "buckets: they contain each other or share their items, but must form a tree"


def read_map_file(path: Path) -> MapFile:
    """Read and check the file. Raises ScenarioError, which names the field."""
    content = read_text(path, limits.DOCUMENT_CHARACTERS)
    remedy = "write the file again with `feitian import ceph`"
    try:
        map_file = MapFile.model_validate_json(content)
    except ValidationError as error:
        detail = error.errors()[0]
        place = ".".join(map(str, detail["loc"])) or "the file"
        raise ScenarioError(f"{path}: {place}: {format_value_error(detail)}; {remedy}") from None
    if problem := next(map_file.list_problems(), ""):
        raise ScenarioError(f"{path}: {problem}; or {remedy}")
    return map_file

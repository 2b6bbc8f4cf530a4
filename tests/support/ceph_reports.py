"""Generates the ``ceph report`` of a small cluster on a bad day, and says what is true of that cluster.

The groups are placed with the simulator's CRUSH, which ``tests/pangu/crush`` compares with Ceph's. All other numbers are
counted here, group by group.
"""

import random
from collections import Counter
from dataclasses import dataclass
from typing import Any

import numpy as np

from feitian_sim.pangu.crush.crush_map import DEVICE, Bucket, CrushMap, Pool, Step

NO_OSD = 2**31 - 1
_TIB = 1 << 40
_OBJECT_BYTES = 4 << 20
_DISK_TIB = {"hdd": 4, "ssd": 1}
#: The id of the root of all disks, and of each class. The ids of its hosts follow.
_ROOT_IDS = {"": -1, "hdd": -21, "ssd": -41}
#: The step of a rule that is damaged, and the fields that replace its own.
_DAMAGES: list[tuple[int, dict[str, Any]]] = [
    (0, {"item": -999}),
    (1, {"op": "choose_best"}),
    (1, {"num": "many"}),
    (2, {"op": "noop"}),
]


@dataclass(frozen=True)
class GeneratedPool:
    """A pool. ``placed``: by group, the OSD of each piece, including those that are down."""

    id: int
    name: str
    device_class: str
    data_pieces: int
    width: int
    min_size: int
    stored_bytes: int
    placed: list[list[int]]
    #: The groups that lack a piece, including those that are unreadable.
    degraded_groups: int
    #: The groups with fewer live pieces than ``min_size``, which serve no requests.
    inactive_groups: int
    #: The groups with fewer live pieces than data pieces.
    unreadable_groups: int

    @property
    def piece_bytes(self) -> float:
        """The bytes of one piece of a group."""
        return self.stored_bytes / len(self.placed) / self.data_pieces


@dataclass(frozen=True)
class GeneratedReport:
    """A report. The first of the ``pools`` stores the most, and the rule of the last is damaged."""

    document: dict[str, Any]
    pools: list[GeneratedPool]
    #: The class of each OSD, by its id.
    classes: list[str]
    #: The OSDs that are down but in.
    down_ids: list[int]
    #: The OSDs that are down and out. Their groups have been rebuilt elsewhere.
    out_ids: list[int]
    #: By class, the used share of the disks that are in, once they are healed.
    fills: dict[str, float]


def generate_report(seed: int) -> GeneratedReport:
    """Return a cluster of 6 to 8 hosts, each with hard disks and SSDs. One to four disks are down, and one or two out."""
    rng = random.Random(seed)
    classes: list[str] = []
    hosts: list[list[int]] = []
    for _ in range(rng.randint(6, 8)):
        own_classes = ["hdd"] * rng.randint(2, 3) + ["ssd"] * 2
        hosts.append(list(range(len(classes), len(classes) + len(own_classes))))
        classes += own_classes
    out_ids = sorted(rng.choice(host) for host in rng.sample(hosts, rng.randint(1, 2)))
    in_ids = [osd for osd in range(len(classes)) if osd not in out_ids]
    first_down = rng.choice([osd for osd in in_ids if classes[osd] == "hdd"])
    down_ids = sorted({first_down, *rng.sample(in_ids, rng.randint(0, 3))})
    buckets = _list_buckets(hosts, classes)
    tree = {
        bucket["id"]: Bucket(bucket["type_name"], {item["id"]: item["weight"] for item in bucket["items"]})
        for bucket in buckets
    }
    crush_map = CrushMap(tree, tuple(in_ids), dict.fromkeys(in_ids, 1.0))
    capacities = {name: sum(classes[osd] == name for osd in in_ids) * tib * _TIB for name, tib in _DISK_TIB.items()}
    # The name, class, data pieces and width of each pool, and the share of its class that it fills.
    plans = [
        ("archive", "hdd", *rng.choice([(2, 3), (2, 4), (3, 5)]), rng.uniform(0.25, 0.35)),
        ("volumes", "hdd", 1, 3, rng.uniform(0.05, 0.15)),
        ("fast", "ssd", 1, rng.choice([2, 3]), rng.uniform(0.2, 0.45)),
        ("scratch", "ssd", 1, 3, rng.uniform(0.01, 0.03)),
    ]
    pools = []
    fills = dict.fromkeys(capacities, 0.0)
    for pool_id, (name, device_class, data_pieces, width, fill) in enumerate(plans, 1):
        groups = 8 if name == "scratch" else rng.choice([32, 64])
        rule = tuple(Step(*step) for step in _list_steps(device_class, data_pieces))
        shape = Pool(id=pool_id, width=width, groups=groups, placed_groups=groups, rule=rule)
        indexes = crush_map.map_groups(shape, np.arange(groups), np.ones(len(in_ids), dtype=np.bool_))
        placed = [[in_ids[index] if index >= 0 else NO_OSD for index in row] for row in indexes.tolist()]
        live_counts = [len(set(row) - {NO_OSD, *down_ids}) for row in placed]
        min_size = min(width - 1, data_pieces + 1)
        pool = GeneratedPool(
            id=pool_id,
            name=name,
            device_class=device_class,
            data_pieces=data_pieces,
            width=width,
            min_size=min_size,
            stored_bytes=round(fill * capacities[device_class] * data_pieces / width),
            placed=placed,
            degraded_groups=sum(count < width for count in live_counts),
            inactive_groups=sum(count < min_size for count in live_counts),
            unreadable_groups=sum(count < data_pieces for count in live_counts),
        )
        pools.append(pool)
        fills[device_class] += fill
    rules = [_describe_rule(pool) for pool in pools]
    step, damage = rng.choice(_DAMAGES)
    rules[-1]["steps"][step] |= damage
    devices = [{"id": osd, "name": f"osd.{osd}", "class": name} for osd, name in enumerate(classes)]
    document = {
        "version": "18.2.0",
        "crushmap": {"devices": devices, "buckets": buckets, "rules": rules},
        "osdmap": _describe_osdmap(pools, len(classes), down_ids, out_ids),
        "osd_metadata": [{"id": osd, "bluestore_bdev_size": _DISK_TIB[name] * _TIB} for osd, name in enumerate(classes)],
        "pool_stats": [_describe_usage(pool, down_ids) for pool in pools],
    }
    # The totals have the disks that are down only if the manager has had their statistics since it started.
    counted_ids = in_ids if rng.random() < 0.5 else [osd for osd in in_ids if osd not in down_ids]
    document |= _describe_totals(pools, classes, counted_ids) | _describe_groups(pools, down_ids)
    return GeneratedReport(
        document=document, pools=pools, classes=classes, down_ids=down_ids, out_ids=out_ids, fills=fills
    )


def _list_buckets(hosts: list[list[int]], classes: list[str]) -> list[dict[str, Any]]:
    buckets = []
    for device_class, root_id in _ROOT_IDS.items():
        suffix = f"~{device_class}" if device_class else ""
        root_items = []
        for number, osds in enumerate(hosts):
            weights = {osd: _DISK_TIB[classes[osd]] << 16 for osd in osds if device_class in ("", classes[osd])}
            items = [{"id": osd, "weight": weight} for osd, weight in weights.items()]
            host_id = root_id - 1 - number
            buckets.append({"id": host_id, "name": f"h{number}{suffix}", "type_name": "host", "items": items})
            root_items.append({"id": host_id, "weight": sum(weights.values())})
        buckets.append({"id": root_id, "name": f"default{suffix}", "type_name": "root", "items": root_items})
    return buckets


def _list_steps(device_class: str, data_pieces: int) -> list[tuple[Any, int, str]]:
    choice = "chooseleaf_indep" if data_pieces > 1 else "chooseleaf_firstn"
    return [("take", _ROOT_IDS[device_class], DEVICE), (choice, 0, "host"), ("emit", 0, DEVICE)]


def _describe_rule(pool: GeneratedPool) -> dict[str, Any]:
    take, choice, _ = _list_steps(pool.device_class, pool.data_pieces)
    steps = [
        {"op": "take", "item": take[1], "item_name": f"default~{pool.device_class}"},
        {"op": choice[0], "num": 0, "type": "host"},
        {"op": "emit"},
    ]
    return {"rule_id": pool.id, "rule_name": pool.name, "steps": steps}


def _describe_osdmap(
    pools: list[GeneratedPool], osd_count: int, down_ids: list[int], out_ids: list[int]
) -> dict[str, Any]:
    return {
        "osds": [
            {
                "osd": osd,
                "up": int(osd not in down_ids + out_ids),
                "in": int(osd not in out_ids),
                "weight": int(osd not in out_ids),
            }
            for osd in range(osd_count)
        ],
        "pools": [
            {
                "pool": pool.id,
                "pool_name": pool.name,
                "type": 3 if pool.data_pieces > 1 else 1,
                "size": pool.width,
                "min_size": pool.min_size,
                "crush_rule": pool.id,
                "pg_num": len(pool.placed),
                "erasure_code_profile": pool.name if pool.data_pieces > 1 else "",
            }
            for pool in pools
        ],
        "erasure_code_profiles": {
            pool.name: {"k": str(pool.data_pieces), "m": str(pool.width - pool.data_pieces), "plugin": "jerasure"}
            for pool in pools
            if pool.data_pieces > 1
        },
        "pg_upmap_items": [],
        "pg_temp": [],
    }


def _describe_usage(pool: GeneratedPool, down_ids: list[int]) -> dict[str, Any]:
    objects = pool.stored_bytes // _OBJECT_BYTES
    missing_pieces = sum(osd == NO_OSD or osd in down_ids for row in pool.placed for osd in row)
    totals = {
        "num_bytes": pool.stored_bytes,
        "num_objects": objects,
        "num_object_copies": objects * pool.width,
        "num_objects_degraded": objects * missing_pieces // len(pool.placed),
    }
    return {"poolid": pool.id, "num_pg": len(pool.placed), "stat_sum": totals}


def _describe_totals(pools: list[GeneratedPool], classes: list[str], counted_ids: list[int]) -> dict[str, Any]:
    by_class = {name: {"kb": 0, "kb_used": 0} for name in _DISK_TIB}
    for osd in counted_ids:
        used_bytes = sum(pool.piece_bytes * row.count(osd) for pool in pools for row in pool.placed)
        by_class[classes[osd]]["kb"] += _DISK_TIB[classes[osd]] << 30
        by_class[classes[osd]]["kb_used"] += round(used_bytes / 1024)
    overall = {key: sum(total[key] for total in by_class.values()) for key in ("kb", "kb_used")}
    return {"osd_sum": overall, "osd_sum_by_class": by_class}


def _describe_groups(pools: list[GeneratedPool], down_ids: list[int]) -> dict[str, Any]:
    """The acting set of a coded group has a hole for an OSD that is down, and that of a replicated one is shorter."""
    acting_counts: Counter[int] = Counter()
    states: Counter[str] = Counter()
    for pool in pools:
        for row in pool.placed:
            live_ids = [osd for osd in row if osd != NO_OSD and osd not in down_ids]
            acting_counts.update(live_ids)
            if pool.data_pieces > 1:
                acting_counts[NO_OSD] += pool.width - len(live_ids)
        states["active+clean"] += len(pool.placed) - pool.degraded_groups
        states["active+undersized+degraded"] += pool.degraded_groups - pool.inactive_groups
        states["undersized+degraded+peered"] += pool.inactive_groups - pool.unreadable_groups
        states["down"] += pool.unreadable_groups
    messages = {
        "OSD_DOWN": f"{len(down_ids)} osds down",
        "PG_DEGRADED": f"Degraded data redundancy: {sum(pool.degraded_groups for pool in pools)} pgs degraded",
    }
    if inactive_groups := sum(pool.inactive_groups for pool in pools):
        messages["PG_AVAILABILITY"] = f"Reduced data availability: {inactive_groups} pgs inactive"
    checks = {name: {"severity": "HEALTH_WARN", "summary": {"message": text}} for name, text in messages.items()}
    return {
        "health": {"status": "HEALTH_WARN", "checks": checks},
        "num_pg_by_state": [{"state": state, "num": count} for state, count in states.items() if count],
        "num_pg_by_osd": [{"osd": osd, "num_acting_pg": count} for osd, count in sorted(acting_counts.items()) if count],
    }

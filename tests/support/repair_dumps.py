"""Generates a Ceph tree or an HDFS report midway through a repair, drain or refill, and says how much data it has.

Unlike :mod:`tests.support.ceph_reports`, this uses nothing of the simulator: it draws the disks of each placement group
or batch of blocks by weight, and then copies them one by one.
"""

import json
import random
from collections.abc import Sequence
from dataclasses import dataclass, field

_TB = 10**12
#: The name, data pieces and width of each scheme.
_SCHEMES = [("replicas-2", 1, 2), ("replicas-3", 1, 3), ("replicas-3", 1, 3), ("rs-2-2", 2, 4), ("rs-4-2", 4, 6)]
_TREE_EVENTS = ("disk out", "host out", "disk down", "host down", "disk replaced", "host refilled", "drain", "out and up")
_HDFS_EVENTS = ("dead", "two dead", "decommission", "decommission and dead", "refilled")


@dataclass(frozen=True, kw_only=True)
class RepairDump:
    """A dump, the options that state its rule, and the truth."""

    importer: str
    text: str
    redundancy: str
    failure_domain: str
    event: str
    #: Without redundancy.
    data_bytes: float
    #: What the copies that are in flight, and so are listed twice, add to ``data_bytes``.
    surplus_bytes: float = 0.0


@dataclass(eq=False, kw_only=True)
class _Store:
    """An OSD or a datanode. ``pieces``: by group, the share of its piece that is here."""

    host: int
    rack: int
    domain: int
    capacity_bytes: int
    pieces: dict[int, float] = field(default_factory=dict)

    @property
    def piece_count(self) -> float:
        return sum(self.pieces.values())


def _create_stores(rng: random.Random, width: int, domain_type: str, max_disks: int) -> list[_Store]:
    """Return unequal hosts in as many failure domains as pieces, or in up to five more."""
    stores = []
    host = 0
    for domain in range(width + rng.choice([0, 0, 1, 2, 5])):
        for _ in range(rng.randint(1, 2) if domain_type == "rack" else 1):
            capacity_bytes = rng.choice([4, 4, 6]) * _TB
            rack = domain if domain_type == "rack" else 0
            for _ in range(rng.randint(max(1, max_disks - 1), max_disks)):
                stores.append(_Store(host=host, rack=rack, domain=domain, capacity_bytes=capacity_bytes))
            host += 1
    return stores


def _draw_target(rng: random.Random, stores: Sequence[_Store], group: int) -> _Store | None:
    """Return one of the ``stores`` in a domain without a piece of the group; None if there is none."""
    taken = {store.domain for store in stores if group in store.pieces}
    allowed = [store for store in stores if store.domain not in taken]
    return rng.choices(allowed, [store.capacity_bytes for store in allowed])[0] if allowed else None


def _place(rng: random.Random, stores: Sequence[_Store], group_count: int, width: int) -> float:
    """Place the groups, and return the bytes of a piece with which the fullest store is 30 % to 60 % full."""
    for group in range(group_count):
        for _ in range(width):
            target = _draw_target(rng, stores, group)
            assert target is not None
            target.pieces[group] = 1.0
    return rng.uniform(0.3, 0.6) * min(store.capacity_bytes / store.piece_count for store in stores)


def _refill(rng: random.Random, stores: Sequence[_Store], progress: float) -> None:
    for store in stores:
        store.pieces = {group: 1.0 for group in store.pieces if rng.random() < progress}


def generate_tree(seed: int) -> RepairDump:
    """Return ``ceph osd df tree -f json``. Ceph deletes a group that has moved, and lists 0 for an OSD that is out."""
    rng = random.Random(f"tree {seed}")
    redundancy, data_pieces, width = rng.choice(_SCHEMES)
    domain_type = rng.choice(["host", "rack"])
    stores = _create_stores(rng, width, domain_type, max_disks=4)
    group_count = rng.choice([50, 100]) * len(stores) // width
    piece_bytes = _place(rng, stores, group_count, width)
    event = _TREE_EVENTS[seed % len(_TREE_EVENTS)]
    progress = rng.uniform(0.1, 0.9)
    first = rng.choice(stores)
    hit = [store for store in stores if store.host == first.host] if event.startswith("host") else [first]
    others = [store for store in stores if store not in hit]
    surplus_pieces = 0.0
    if event in ("disk replaced", "host refilled"):
        _refill(rng, hit, progress)
    elif not event.endswith("down"):
        for store in hit:
            # With the default of osd_max_backfills, an OSD is the source of one backfill at a time.
            is_sending = False
            for group in list(store.pieces):
                target = _draw_target(rng, others, group)
                if target is not None and rng.random() < progress:
                    target.pieces[group] = 1.0
                    del store.pieces[group]
                elif target is not None and not is_sending:
                    is_sending = True
                    target.pieces[group] = rng.random()
                    surplus_pieces += target.pieces[group] if event == "drain" else 0.0
    lists_stale_bytes = event.endswith("down") and rng.random() < 0.3
    children: dict[int, list[int]] = {}
    nodes: list[dict[str, object]] = []
    for number, store in enumerate(stores):
        is_hit = store in hit
        is_out = is_hit and "out" in event
        is_down = is_hit and event.endswith(("out", "down"))
        is_listed = not is_out and (not is_down or lists_stale_bytes)
        nodes.append(
            {
                "id": number,
                "name": f"osd.{number}",
                "device_class": "hdd",
                "crush_weight": 0 if is_hit and event == "drain" else store.capacity_bytes / 2**40,
                "reweight": 0 if is_out else 1,
                "status": "down" if is_down else "up",
                "kb": store.capacity_bytes // 1024 if is_listed else 0,
                "kb_used": int(store.piece_count * piece_bytes / 1024) if is_listed else 0,
                "pgs": 0 if is_down else len(store.pieces),
            }
        )
        for parent, child in ((-1, -2 - store.rack), (-2 - store.rack, -100 - store.host), (-100 - store.host, number)):
            if child not in children.setdefault(parent, []):
                children[parent].append(child)
    for bucket, items in children.items():
        kind = "root" if bucket == -1 else "rack" if bucket > -100 else "host"
        nodes.append({"id": bucket, "name": f"{kind}{-bucket}", "type": kind, "children": items})
    return RepairDump(
        importer="ceph",
        text=json.dumps({"nodes": nodes}),
        redundancy=redundancy,
        failure_domain=domain_type,
        event=event,
        data_bytes=group_count * data_pieces * piece_bytes,
        surplus_bytes=surplus_pieces * piece_bytes * data_pieces / width,
    )


def generate_hdfs_report(seed: int) -> RepairDump:
    """Return ``hdfs dfsadmin -report``. A node that is being decommissioned keeps the blocks that have been copied."""
    rng = random.Random(f"hdfs {seed}")
    redundancy, data_pieces, width = rng.choice(_SCHEMES)
    domain_type = rng.choice(["host", "rack"])
    stores = _create_stores(rng, width, domain_type, max_disks=1)
    group_count = 100 * len(stores) // width
    block_bytes = rng.choice([20, 70, 128]) << 20
    blocks_per_group = int(_place(rng, stores, group_count, width) / block_bytes)
    event = _HDFS_EVENTS[seed % len(_HDFS_EVENTS)]
    progress = rng.uniform(0.1, 0.9)
    # No block is lost, and a node stays in service.
    first, second = rng.sample(stores, 2)
    seconds = [second] if width - data_pieces > 1 else []
    leaving = [first] if event.startswith("decommission") else []
    dead = {"dead": [first], "two dead": [first, *seconds], "decommission and dead": seconds}.get(event, [])
    live = [store for store in stores if store not in leaving + dead]
    if event == "refilled":
        _refill(rng, [first], progress)
    for group in [group for store in leaving + dead for group in store.pieces]:
        if rng.random() < progress and (target := _draw_target(rng, live, group)) is not None:
            target.pieces[group] = 1.0
    short_blocks = blocks_per_group * sum(
        sum(group in store.pieces for store in live) < width for group in range(group_count)
    )
    # Hadoop lists the blocks of a node since version 3.1, and has codes since 3.0.
    lists_blocks = data_pieces > 1 or rng.random() < 0.6
    lists_stale_bytes = rng.random() < 0.5
    sections = {"Live": "", "Dead": ""}
    for store in stores:
        is_listed = store not in dead or lists_stale_bytes
        blocks = len(store.pieces) * blocks_per_group if is_listed else 0
        sections["Dead" if store in dead else "Live"] += (
            f"Name: 10.0.0.{store.host}:9866\nHostname: n{store.host}\nRack: /rack{store.rack}\n"
            f"Decommission Status : {'Decommission in progress' if store in leaving else 'Normal'}\n"
            f"Configured Capacity: {store.capacity_bytes if is_listed else 0}\nDFS Used: {blocks * block_bytes}\n"
            "Last contact: Mon\n" + (f"Num of Blocks: {blocks}\n\n" if lists_blocks else "\n")
        )
    summary = (
        f"Configured Capacity: {sum(store.capacity_bytes for store in live)}\n"
        f"Under replicated blocks: {short_blocks if data_pieces == 1 else 0}\nMissing blocks: 0\n"
        f"Low redundancy block groups: {short_blocks if data_pieces > 1 else 0}\n"
    )
    return RepairDump(
        importer="hdfs",
        text=summary + "".join(f"{name} datanodes:\n{text}" for name, text in sections.items()),
        redundancy=redundancy,
        failure_domain=domain_type,
        event=event,
        data_bytes=group_count * blocks_per_group * data_pieces * block_bytes,
    )

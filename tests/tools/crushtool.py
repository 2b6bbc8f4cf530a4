"""Records what Ceph's ``crushtool`` and ``osdmaptool`` compute for maps of our own, as the oracle of ``pangu.crush``.

Run ``python -m tests.tools.crushtool`` with Debian's ``ceph-base`` installed. The tests read only the stored output.
"""

import re
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import numpy as np

from feitian_sim.pangu.crush.algorithm import Disks, Mask
from feitian_sim.pangu.crush.crush_map import DEVICE, CrushMap, Pool, Step
from feitian_sim.pangu.placement.cluster_map import Shape
from feitian_sim.pangu.placement.cluster_view import ClusterView, DiskList
from feitian_sim.pangu.placement.crush_cluster_map import CrushClusterMap
from feitian_sim.pangu.placement.rule import SpreadRule

RECORDING = Path(__file__).parents[1] / "data" / "crush" / "crushtool.npz"
TIB = 1 << 40
GROUPS = 512
_GAP = 2147483647
_TUNABLES = {
    "choose_local_tries": 0,
    "choose_local_fallback_tries": 0,
    "chooseleaf_descend_once": 1,
    "chooseleaf_vary_r": 1,
    "chooseleaf_stable": 1,
}


@dataclass(frozen=True)
class Cluster:
    """``racks`` has the machines of each rack. They take turns to have ``disk_tib``. The last rack joins later."""

    racks: Sequence[int]
    disk_tib: Sequence[Sequence[int]]
    width: int
    rule: SpreadRule
    is_code: bool = False
    zones: int = 1
    groups: int = GROUPS
    #: Replaces the generated rule.
    steps: tuple[Step, ...] = ()

    def create_map(self, *, has_balancer: bool = False) -> CrushClusterMap:
        """Return the map of pool 1."""
        rack = np.repeat(np.arange(len(self.racks)), self.racks)
        sizes = [[tib * TIB for tib in self.disk_tib[server % len(self.disk_tib)]] for server in range(len(rack))]
        view = ClusterView(
            names=[f"m{server}" for server in range(len(rack))],
            rack=rack,
            power_domain=rack,
            capacity_bytes=list(map(sum, sizes)),
            disks=list(map(len, sizes)),
            zone=rack % self.zones,
            disk_list=DiskList.of(sizes),
        )
        view.joins_later[:] = rack == rack.max()
        shape = Shape(self.groups, self.width, self.is_code, self.rule, has_balancer=has_balancer, seed=1)
        cluster = CrushClusterMap(view, shape, tries=100)
        if self.steps:
            cluster.pool = replace(cluster.pool, rule=self.steps)
        return cluster


_MIXED = ((4, 4, 8), (16, 2), (1, 1, 1, 12))
CLUSTERS = {
    "replicas": Cluster([3] * 7, [(4,) * 4], 3, SpreadRule(rack=1)),
    "replicas-mixed": Cluster([2, 5, 3, 1, 4, 3], _MIXED, 3, SpreadRule()),
    "replicas-two-steps": Cluster([3] * 7, _MIXED, 3, SpreadRule(zone=2, rack=1), zones=2),
    "code": Cluster([1] * 13, [(8,) * 6], 9, SpreadRule(), is_code=True),
    "code-without-spare": Cluster([1] * 7, _MIXED, 6, SpreadRule(), is_code=True),
    "code-two-steps": Cluster([3] * 6, _MIXED, 6, SpreadRule(rack=2), is_code=True),
    "code-on-disks": Cluster([1] * 5, [(4,) * 5], 7, SpreadRule(machine=2), is_code=True),
    "code-in-parts": Cluster([1, 3, 3, 4, 2], _MIXED, 6, SpreadRule(rack=2, even=True), is_code=True),
    "two-takes": Cluster(
        [3] * 7,
        _MIXED,
        4,
        SpreadRule(),
        zones=2,
        steps=(
            Step("take", -2),
            Step("chooseleaf_firstn", 1, "rack"),
            Step("emit"),
            Step("take", -7),
            Step("choose_firstn", -1, "machine"),
            Step("choose_firstn", 1),
            Step("emit"),
        ),
    ),
}
#: Maps of replicas for the balancer.
BALANCED = {
    "32-groups": Cluster([1] * 5, [(1,) * 4], 3, SpreadRule(), groups=32),
    "128-groups": Cluster([1] * 5, [(1,) * 4], 3, SpreadRule(), groups=128),
    "512-groups": Cluster([1] * 5, [(1,) * 4], 3, SpreadRule(), groups=512),
    "racks": Cluster([3] * 7, [(4,) * 4], 3, SpreadRule(rack=1), groups=2048),
    "three-racks": Cluster([2] * 4, [(4,) * 4], 3, SpreadRule(rack=1), groups=1024),
    "mixed": Cluster([3] * 5, _MIXED, 3, SpreadRule(), groups=1024),
    "two-replicas": Cluster([2] * 6, [(8, 8, 8), (4, 4)], 2, SpreadRule(rack=1), groups=1024),
}


@dataclass(frozen=True)
class State:
    """The servers that have joined, the disks that are in, and the reweights by device id."""

    members: Mask
    is_in: Mask
    reweights: Mapping[int, float] = field(default_factory=dict)


def list_states(cluster: CrushClusterMap) -> dict[str, State]:
    """Return the start, and the changes of it that are recorded."""
    server = cluster.disks.server
    is_present = cluster.present[server]
    return {
        "start": State(cluster.present, is_present),
        "disk-out": State(cluster.present, is_present & (np.arange(len(server)) != 5)),
        "host-out": State(cluster.present, is_present & (server != 2)),
        "rack-out": State(cluster.present, is_present & (cluster.view.rack[server] != 1)),
        "reweights": State(cluster.present, is_present, {1: 0.5, 4: 0.75, 7: 0.25}),
        "grown": State(cluster.with_disks, cluster.with_disks[server]),
    }


def create_tree(cluster: CrushClusterMap, state: State) -> CrushMap:
    """Return the tree of the members, with the reweights."""
    absent_ids = np.array(cluster.crush_map.device_ids)[~state.members[cluster.disks.server]]
    return replace(cluster.crush_map.remove_devices(set(absent_ids.tolist())), reweights=state.reweights)


def format_map(tree: CrushMap, pool: Pool, weight_unit: int = TIB) -> str:
    """Return the text that ``crushtool -c`` compiles. The pool's rule has the id 0."""
    tunables = _TUNABLES | {"choose_total_tries": tree.total_tries}
    types = dict.fromkeys((DEVICE, *(bucket.type for bucket in tree.buckets.values())))
    device_ids = sorted({item for bucket in tree.buckets.values() for item in bucket.weights if item >= 0})
    lines = [f"tunable {name} {value}" for name, value in tunables.items()]
    lines += [f"device {device_id} {_name(device_id)}" for device_id in device_ids]
    lines += [f"type {number} {name}" for number, name in enumerate(types)]
    for bucket_id in dict.fromkeys(bucket for root in tree.buckets for bucket in _list_bottom_up(tree, root)):
        bucket = tree.buckets[bucket_id]
        items = " ".join(
            f"item {_name(item)} weight {weight / weight_unit:.6f}" for item, weight in bucket.weights.items()
        )
        lines.append(f"{bucket.type} {_name(bucket_id)} {{ id {bucket_id} alg straw2 hash 0 {items} }}")
    steps = " ".join(f"step {_format_step(step)}" for step in pool.rule)
    lines.append(f"rule own {{ id 0 type replicated min_size 1 max_size 64 {steps} }}")
    return "\n".join(lines) + "\n"


def _list_bottom_up(tree: CrushMap, item: int) -> Iterator[int]:
    if item < 0:
        for child in tree.buckets[item].weights:
            yield from _list_bottom_up(tree, child)
        yield item


def _name(item: int) -> str:
    return f"osd.{item}" if item >= 0 else f"bucket{-item}"


def _format_step(step: Step) -> str:
    if step.operation == "take":
        return f"take {_name(step.number)}"
    if step.operation.startswith("choose"):
        return f"{step.operation.replace('_', ' ')} {step.number} type {step.type}"
    return "emit" if step.operation == "emit" else f"{step.operation} {step.number}"


def _run(folder: str, *command: object) -> str:
    return subprocess.run(list(map(str, command)), cwd=folder, check=True, capture_output=True, text=True).stdout


def run_crushtool(text: str, pool: Pool, reweights: Mapping[int, float]) -> Disks:
    """Return the device ids of each group under the map ``text``: int32[groups, width], with -1 for a gap."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "map.txt").write_text(text)
        _run(folder, "crushtool", "-c", "map.txt", "-o", "map")
        weights = [word for device_id, weight in reweights.items() for word in ("--weight", device_id, weight)]
        inputs = ["--min-x", 0, "--max-x", pool.groups - 1, "--pool-id", pool.id]
        test = ["--test", "--show-mappings", "--rule", 0, "--num-rep", pool.width]
        output = _run(folder, "crushtool", "-i", "map", *test, *inputs, *weights)
    devices = np.full((pool.groups, pool.width), -1, dtype=np.int32)
    for group, row in enumerate(re.findall(r"\[(.*)\]", output)):
        ids = [int(word) for word in row.split(",") if word]
        devices[group, : len(ids)] = ids
    return np.where(devices == _GAP, -1, devices)


def run_balancer(tree: CrushMap, pool: Pool, device_count: int) -> Disks:
    """Return the groups on each device after ``osdmaptool`` has balanced pool 1."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "map.txt").write_text(format_map(tree, pool))
        _run(folder, "crushtool", "-c", "map.txt", "-o", "map")
        bits = ["--pg-bits", 0, "--pgp-bits", 0, f"--osd_pool_default_size={pool.width}"]
        _run(folder, "osdmaptool", "--createsimple", pool.groups, "osdmap", "--with-default-pool", *bits)
        _run(folder, "osdmaptool", "osdmap", "--import-crush", "map", "--save")
        _run(folder, "osdmaptool", "osdmap", "--mark-up-in", "--upmap", "upmaps.txt", "--upmap-max", 10000)
        upmaps = Path(folder, "upmaps.txt").read_text()
    counts = np.bincount(run_crushtool(format_map(tree, pool), pool, {}).ravel(), minlength=device_count)
    for pairs in re.findall(r"pg-upmap-items \S+ (.*)", upmaps):
        sources, targets = np.array(pairs.split(), dtype=np.int64).reshape(-1, 2).T
        np.subtract.at(counts, sources, 1)
        np.add.at(counts, targets, 1)
    return counts.astype(np.int32)


def main() -> None:
    """Write the recording."""
    arrays: dict[str, Any] = {}
    for name, described in CLUSTERS.items():
        cluster = described.create_map()
        for change, state in list_states(cluster).items():
            is_out = state.members[cluster.disks.server] & ~state.is_in
            reweights = dict.fromkeys(np.flatnonzero(is_out).tolist(), 0.0) | dict(state.reweights)
            text = format_map(create_tree(cluster, state), cluster.pool)
            arrays[f"{name}.{change}"] = run_crushtool(text, cluster.pool, reweights).astype(np.int8)
    for name, described in BALANCED.items():
        cluster = described.create_map()
        start = list_states(cluster)["start"]
        arrays[f"balanced.{name}"] = run_balancer(create_tree(cluster, start), cluster.pool, int(start.is_in.sum()))
    np.savez_compressed(RECORDING, allow_pickle=False, **arrays)


if __name__ == "__main__":
    main()

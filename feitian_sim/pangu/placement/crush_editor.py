"""Fits the tree of an import to the scenario's hardware, as an operator would with ``ceph osd crush``.

A disk is the same OSD if its machine has the same name, and it has the same index there. A resized disk keeps its id, and
its weight changes in proportion. A disk or machine that is gone leaves the tree. New disks and buckets get the lowest
free ids, as in Ceph, and the weight of their capacity.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import count, pairwise

from feitian_sim.pangu.crush.algorithm import Ints
from feitian_sim.pangu.crush.crush_map import Bucket, CrushMap
from feitian_sim.pangu.crush.map_file import MapFile, PoolRecord, list_buckets
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.crush_generator import label_disks

#: A weight of 1 stands for so many bytes.
WEIGHT_BYTES = 1 << 24
_LEVELS = ("zone", "rack", "machine")


class TreeEditor:
    """Edits the trees of ``imported`` for the disks of ``view``. New disks get their ids in the ``order`` of all."""

    def __init__(self, imported: MapFile, view: ClusterView, order: Ints) -> None:
        self._imported = imported
        self._order: list[int] = order.tolist()
        disks = view.disk_list
        self._capacities: list[int] = disks.capacity_bytes.tolist()
        self._labels = {level: labels.tolist() for level, labels in label_disks(view, list(_LEVELS)).items()}
        by_place = {(device.machine, device.disk): device_id for device_id, device in imported.devices.items()}
        machines = [name.rpartition("/")[2] for name in view.names]
        places = zip(disks.server.tolist(), disks.index.tolist(), strict=True)
        #: By disk, the id of each that was imported.
        self.known_ids = {
            disk: by_place[machines[server], index]
            for disk, (server, index) in enumerate(places)
            if (machines[server], index) in by_place
        }
        used_ids = {*imported.devices, *(item for bucket in imported.buckets.values() for item in bucket.items)}
        free_ids = (device_id for device_id in count() if device_id not in used_ids)
        ids = {disk: self.known_ids[disk] if disk in self.known_ids else next(free_ids) for disk in self._order}
        #: The id of each disk.
        self.device_ids = tuple(ids[disk] for disk in range(len(ids)))
        #: The devices that are in, but outside the import.
        self.foreign_ids = tuple(device_id for device_id, device in imported.devices.items() if not device.machine)
        self._gone_ids = set(imported.devices) - {*self.device_ids, *self.foreign_ids}

    def is_changed(self, disk: int) -> bool:
        """Return whether a disk is new, or has another size than in the import."""
        return disk not in self.known_ids or self._get_scale(disk) != 1

    @property
    def has_removals(self) -> bool:
        """Whether some imported disks are gone."""
        return bool(self._gone_ids)

    def create_map(self, pool: PoolRecord | None) -> CrushMap:
        """Return the edited map, with the weight set of ``pool``. The foreign devices follow the disks."""
        imported = self._imported
        buckets = list_buckets(imported.buckets, pool)
        contents = {bucket_id: dict(bucket.weights) for bucket_id, bucket in buckets.items()}
        types = {bucket_id: bucket.type for bucket_id, bucket in buckets.items()}
        free_ids = (bucket_id for bucket_id in count(-1, -1) if bucket_id not in contents)
        children = {item for weights in contents.values() for item in weights}
        # Ceph numbers the buckets of a device class after those that they mirror.
        roots = sorted(contents.keys() - children, key=lambda root: ("~" in imported.buckets[root].name, -root))
        trees = {root: _Tree(root, contents, types, self.known_ids, self._labels) for root in roots}
        for disk in filter(self.is_changed, self._order):
            weight = max(1, round(self._capacities[disk] / WEIGHT_BYTES))
            new_counts: dict[str, int] = {}
            for root, tree in trees.items():
                name = imported.buckets[root].name
                if disk in self.known_ids:
                    tree.scale(disk, self.device_ids[disk], self._get_scale(disk))
                elif tree.paths:
                    new_counts[name] = tree.add(disk, self.device_ids[disk], weight, free_ids)
                else:
                    # The trees of other classes mirror the new buckets too. These stay empty, but take ids.
                    for _ in range(new_counts.get(name.partition("~")[0], 0)):
                        next(free_ids)
        crush_map = CrushMap(
            buckets={bucket_id: Bucket(types[bucket_id], weights) for bucket_id, weights in contents.items()},
            device_ids=self.device_ids + self.foreign_ids,
            reweights={device_id: device.reweight for device_id, device in imported.devices.items()},
            total_tries=imported.total_tries,
        )
        return crush_map.remove_devices(self._gone_ids) if self._gone_ids else crush_map

    def find_type(self, crush_map: CrushMap, root: int, level: str) -> str | None:
        """Return the type of the buckets below ``root`` that are the domains of ``level``; None if no type is."""
        if level not in self._labels:
            return None
        disks = {device_id: disk for disk, device_id in enumerate(self.device_ids)}
        paths = {disks[path[-1]]: path[:-1] for path, _ in crush_map.walk((root,)) if path[-1] in disks}
        types = {bucket_id: bucket.type for bucket_id, bucket in crush_map.buckets.items()}
        return _match_type(paths, types, self._labels[level], level) if len(paths) == len(disks) else None

    def add_level(self, crush_map: CrushMap, root: int, level: str) -> CrushMap:
        """Return the map with a bucket for each zone or rack, as after ``ceph osd crush add-bucket`` and ``move``.

        The map is unchanged if it has such buckets below ``root``, or if a domain has no single place in the tree.
        """
        buckets = dict(crush_map.buckets)
        if level not in ("zone", "rack") or self.find_type(crush_map, root, level):
            return crush_map
        domain_of = dict(zip(self.device_ids, self._labels[level], strict=True))
        paths = [path for path, _ in crush_map.walk((root,)) if path[-1] in domain_of]
        domains_below: dict[int, set[int]] = {}
        for path in paths:
            for item in path:
                domains_below.setdefault(item, set()).add(domain_of[path[-1]])
        # By domain: the largest items that lie within it, each with its parent.
        members: dict[int, dict[int, int]] = {}
        for path in paths:
            parent, item = next((parent, item) for parent, item in pairwise(path) if len(domains_below[item]) == 1)
            members.setdefault(domain_of[path[-1]], {})[item] = parent
        free_ids = (bucket_id for bucket_id in count(-1, -1) if bucket_id not in buckets)
        for _, parents in sorted(members.items()):
            parent, *other_parents = set(parents.values())
            if other_parents:
                return crush_map
            weights = dict(buckets[parent].weights)
            moved = {item: weights.pop(item) for item in sorted(parents, reverse=True)}
            bucket_id = next(free_ids)
            buckets[bucket_id] = Bucket(level, moved)
            buckets[parent] = Bucket(buckets[parent].type, weights | {bucket_id: sum(moved.values())})
        return replace(crush_map, buckets=buckets)

    def _get_scale(self, disk: int) -> float:
        return self._capacities[disk] / self._imported.devices[self.known_ids[disk]].capacity


class _Tree:
    """The buckets below one root. It edits ``contents``, the weights of their items, and ``types``."""

    def __init__(
        self,
        root: int,
        contents: dict[int, dict[int, int]],
        types: dict[int, str],
        known_ids: Mapping[int, int],
        labels: Mapping[str, list[int]],
    ) -> None:
        self._contents = contents
        self._types = types
        self._labels = labels
        disks = {device_id: disk for disk, device_id in known_ids.items()}
        #: By disk, the buckets from the root down to it.
        self.paths: dict[int, tuple[int, ...]] = {}
        pending: list[tuple[int, ...]] = [(root,)]
        while pending:
            path = pending.pop()
            pending += [(*path, item) for item in contents[path[-1]] if item < 0]
            self.paths |= {disks[item]: path for item in contents[path[-1]] if item in disks}
        self._level_types = {level: _match_type(self.paths, types, labels[level], level) for level in _LEVELS}
        # By level and domain: the path of one of its disks.
        self._examples: dict[tuple[str, int], tuple[int, ...]] = {}
        for disk in sorted(self.paths):
            self._note_example(disk)

    def scale(self, disk: int, device_id: int, factor: float) -> None:
        """Multiply the weight of a disk, if it is in this tree."""
        if path := self.paths.get(disk):
            weight = self._contents[path[-1]][device_id]
            self._add_weight((*path, device_id), round(weight * factor) - weight)

    def add(self, disk: int, device_id: int, weight: int, free_ids: Iterator[int]) -> int:
        """Add a disk beside the nearest known one, and return the number of new buckets.

        There is one for each failure domain that the two do not share.
        """
        keys = [(level, self._labels[level][disk]) for level in _LEVELS]
        new_levels = [level for level, domain in keys if (level, domain) not in self._examples]
        example = next((self._examples[key] for key in reversed(keys) if key in self._examples), None)
        path = list(example or self.paths[min(self.paths)])
        new_types = {self._level_types[level] for level in new_levels}
        first_new = next((depth for depth in range(1, len(path)) if self._types[path[depth]] in new_types), len(path))
        # As ``crushtool --add-item`` does, from the host up.
        for depth in reversed(range(first_new, len(path))):
            bucket_id = next(free_ids)
            self._types[bucket_id] = self._types[path[depth]]
            self._contents[bucket_id] = {}
            path[depth] = bucket_id
        self._add_weight((*path, device_id), weight)
        self.paths[disk] = tuple(path)
        self._note_example(disk)
        return len(path) - first_new

    def _add_weight(self, path: tuple[int, ...], weight: int) -> None:
        for parent, item in pairwise(path):
            self._contents[parent][item] = max(0, self._contents[parent].get(item, 0) + weight)

    def _note_example(self, disk: int) -> None:
        for level in _LEVELS:
            self._examples.setdefault((level, self._labels[level][disk]), self.paths[disk])


def _match_type(
    paths: Mapping[int, tuple[int, ...]], types: Mapping[int, str], labels: list[int], level: str
) -> str | None:
    """Return a type whose buckets divide the disks of ``paths`` as their ``labels`` do; None if there is none.

    Of several, it is the innermost for machines. Otherwise it is the one that is called as the level, or the outermost.
    """
    pairs: dict[str, set[tuple[int, int]]] = {}
    disk_counts: dict[str, int] = {}
    for disk, path in paths.items():
        for bucket_id in path[1:]:
            pairs.setdefault(types[bucket_id], set()).add((bucket_id, labels[disk]))
            disk_counts[types[bucket_id]] = disk_counts.get(types[bucket_id], 0) + 1
    domain_count = len({labels[disk] for disk in paths})
    matches = [
        name
        for name, own in pairs.items()
        if disk_counts[name] == len(paths) and len(own) == domain_count == len({bucket_id for bucket_id, _ in own})
    ]
    if not matches:
        return None
    return matches[-1] if level == "machine" else level if level in matches else matches[0]

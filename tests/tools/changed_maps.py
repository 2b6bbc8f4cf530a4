"""Records the fullest disk of random Ceph clusters after an operator's changes, as the oracle of variants of an import.

``crushtool`` builds, edits and evaluates each map, and nothing here uses the simulator. Run ``python -m
tests.tools.changed_maps`` with Debian's ``ceph-base`` installed. The tests read only the stored output.
"""

import argparse
import gzip
import json
import re
import subprocess
import tempfile
from collections import Counter
from collections.abc import Sequence
from copy import deepcopy
from dataclasses import dataclass, replace
from itertools import count
from pathlib import Path
from random import Random
from statistics import pstdev
from typing import Any

RECORDING = Path(__file__).parents[1] / "data" / "crush" / "changed_maps.json.gz"
MAP_COUNT = 10
KINDS = ("groups", "code", "failure-domain", "more-disks", "larger-disks", "another-host", "one-host-fewer")
TIB = 1 << 40
#: Near 4, 8 and 12 TB. Eighths survive the three decimals of a decompiled map.
_DISK_TIB = (3.625, 7.25, 10.875)
_CODES = ((2, 1), (2, 2), (3, 2), (4, 2), (6, 3))
_GAP = 2147483647
_HEADER = """\
tunable choose_local_tries 0
tunable choose_local_fallback_tries 0
tunable choose_total_tries 50
tunable chooseleaf_descend_once 1
tunable chooseleaf_vary_r 1
tunable chooseleaf_stable 1
tunable straw_calc_version 1
tunable allowed_bucket_algs 54
"""

#: Its ``kind``, and the values that describe it.
Change = dict[str, Any]


@dataclass(frozen=True)
class Osd:
    """A disk. ``rack`` and ``device_class`` are empty in a map without any."""

    host: str
    rack: str
    tib: float
    device_class: str
    reweight: float = 1.0


@dataclass(frozen=True)
class Pool:
    """A pool with a rule of its own. It is replicated if ``data_pieces`` is 1."""

    id: int
    groups: int
    data_pieces: int
    width: int
    domain: str
    device_class: str
    data_bytes: int

    def format_rule(self, rule_id: int) -> str:
        """Return the rule that Ceph creates for such a pool."""
        take = "step take default" + (f" class {self.device_class}" if self.device_class else "")
        if self.data_pieces == 1:
            steps = f"{take} step chooseleaf firstn 0 type {self.domain}"
        else:
            tries = "step set_chooseleaf_tries 5 step set_choose_tries 100"
            steps = f"{tries} {take} step chooseleaf indep 0 type {self.domain}"
        kind = "replicated" if self.data_pieces == 1 else "erasure"
        return f"rule rule{rule_id} {{ id {rule_id} type {kind} min_size 1 max_size 20 {steps} step emit }}\n"

    def list_piece_bytes(self) -> list[float]:
        """Return the size of a piece of each group. A group that is not split yet has two shares of the objects."""
        shares = 1 << (self.groups - 1).bit_length()
        counts = Counter(share if share < self.groups else share - shares // 2 for share in range(shares))
        return [self.data_bytes / self.data_pieces * counts[group] / shares for group in range(self.groups)]


class Cluster:
    """A compiled map, with what Ceph keeps beside it. The first pool is the one that changes."""

    def __init__(self, osds: dict[int, Osd], pools: list[Pool]) -> None:
        self.osds = osds
        self.pools = pools
        self._rule_ids = list(range(len(pools)))
        self._map = b""
        lines = [f"device {number} osd.{number}" for number in sorted(osds)]
        lines += ["type 0 osd", "type 1 host", "type 3 rack", "type 11 root"]
        buckets: dict[tuple[str, str], dict[str, None]] = {}
        for number, osd in osds.items():
            buckets.setdefault(("host", osd.host), {})[f"item osd.{number} weight {osd.tib}"] = None
        for osd in osds.values():
            if osd.rack:
                buckets.setdefault(("rack", osd.rack), {})[f"item {osd.host}"] = None
        buckets["root", "default"] = {f"item {osd.rack or osd.host}": None for osd in osds.values()}
        for (kind, name), items in buckets.items():
            lines.append(f"{kind} {name} {{ {'id -1' if kind == 'root' else ''} alg straw2 hash 0 {' '.join(items)} }}")
        lines += [pool.format_rule(rule_id) for rule_id, pool in enumerate(pools)]
        self._compile(_HEADER + "\n".join(lines))

    def list_hosts(self) -> dict[str, list[int]]:
        """Return the ids of the OSDs that the first pool can use, by host, rack by rack."""
        hosts: dict[str, list[int]] = {}
        for number, osd in sorted(self.osds.items(), key=lambda item: (item[1].rack, item[1].host, item[0])):
            if self.pools[0].device_class in ("", osd.device_class):
                hosts.setdefault(osd.host, []).append(number)
        return hosts

    def count_domains(self, domain: str) -> int:
        """Return the number of hosts or racks."""
        return len({getattr(osd, domain) for osd in self.osds.values()} - {""})

    def apply(self, change: Change) -> None:
        """Make a change as an operator would."""
        pool = self.pools[0]
        hosts = self.list_hosts()
        match change["kind"]:
            case "groups":
                self.pools[0] = replace(pool, groups=change["groups"])
            case "code":
                self._set_rule(replace(pool, data_pieces=change["data_pieces"], width=change["width"]))
            case "failure-domain":
                self._set_rule(replace(pool, domain=change["domain"]))
            case "more-disks":
                for numbers in hosts.values():
                    for _ in range(change["disks"] - len(numbers)):
                        self._add_osd(replace(self.osds[numbers[-1]], reweight=1.0))
            case "larger-disks":
                for number in (number for numbers in hosts.values() for number in numbers):
                    self.osds[number] = replace(self.osds[number], tib=change["tib"])
                    self._run("--reweight-item", f"osd.{number}", change["tib"], "-o", "map")
            case "another-host":
                for number in list(hosts.values())[-1]:
                    self._add_osd(replace(self.osds[number], host="new", rack=self._choose_rack(), reweight=1.0))
            case "one-host-fewer":
                for number in [number for number, osd in self.osds.items() if osd.host == change["host"]]:
                    del self.osds[number]
                    self._run("--remove-item", f"osd.{number}", "-o", "map")
                self._run("--remove-item", change["host"], "-o", "map")
        # Only the text of a map can give a new device its class.
        self._compile(self._run("-d", "map"))

    def measure_disks(self) -> tuple[Counter[int], dict[int, float]]:
        """Return the groups and the bytes of all pools on each OSD."""
        group_counts: Counter[int] = Counter()
        used_bytes = dict.fromkeys(self.osds, 0.0)
        weights = [word for number, osd in self.osds.items() for word in ("--weight", number, osd.reweight)]
        for pool, rule_id in zip(self.pools, self._rule_ids, strict=True):
            inputs = ["--min-x", 0, "--max-x", pool.groups - 1, "--pool-id", pool.id]
            output = self._run("--test", "--show-mappings", "--rule", rule_id, "--num-rep", pool.width, *inputs, *weights)
            for row, piece_bytes in zip(re.findall(r"\[(.*)\]", output), pool.list_piece_bytes(), strict=True):
                for number in {int(word) for word in row.split(",")} - {_GAP}:
                    group_counts[number] += 1
                    used_bytes[number] += piece_bytes
        return group_counts, used_bytes

    def describe_fills(self) -> dict[str, float]:
        """Return the highest fill of the disks that the first pool can use, and the standard deviation of all."""
        used_bytes = self.measure_disks()[1]
        numbers = [number for own in self.list_hosts().values() for number in own]
        fills = [used_bytes[number] / (self.osds[number].tib * TIB) for number in numbers]
        return {"fullest_ratio": max(fills), "sd_ratio": pstdev(fills)}

    def create_report(self) -> dict[str, Any]:
        """Return the fields of ``ceph report`` that describe the placement."""
        group_counts, used_bytes = self.measure_disks()
        osds = dict(sorted(self.osds.items()))

        def add_up(numbers: Sequence[int]) -> dict[str, int]:
            total_kib = round(sum(osds[number].tib for number in numbers) * TIB / 1024)
            used_kib = round(sum(used_bytes[number] for number in numbers) / 1024)
            return {"kb": total_kib, "kb_used": used_kib, "kb_avail": total_kib - used_kib}

        profiles = {
            f"code{pool.id}": {"k": str(pool.data_pieces), "m": str(pool.width - pool.data_pieces), "plugin": "jerasure"}
            for pool in self.pools
            if pool.data_pieces > 1
        }
        return {
            "version": "16.2.15",
            "crushmap": json.loads(self._run("--dump")),
            "osdmap": {
                "pools": [_describe_pool(pool, rule_id) for rule_id, pool in enumerate(self.pools)],
                "erasure_code_profiles": profiles,
                "osds": [{"osd": number, "up": 1, "in": 1, "weight": osd.reweight} for number, osd in osds.items()],
                "pg_upmap": [],
                "pg_upmap_items": [],
                "pg_temp": [],
            },
            "osd_sum": add_up(list(osds)),
            "osd_sum_by_class": {
                name: add_up([number for number, osd in osds.items() if osd.device_class == name])
                for name in sorted({osd.device_class for osd in osds.values()} - {""})
            },
            "pool_stats": [_describe_usage(pool) for pool in self.pools],
            "osd_metadata": [
                {"id": number, "bluestore_bdev_size": str(round(osd.tib * TIB))} for number, osd in osds.items()
            ],
            "num_pg_by_osd": [{"osd": number, "num_acting_pg": group_counts[number]} for number in osds],
        }

    def _choose_rack(self) -> str:
        """Return the first of the racks with the fewest old hosts, or a new one if all have as many."""
        sizes = Counter({osd.host: osd.rack for osd in self.osds.values() if osd.host != "new"}.values())
        if "" not in sizes and len(set(sizes.values())) == 1:
            return "new-rack"
        return min(sorted(sizes), key=sizes.__getitem__)

    def _add_osd(self, osd: Osd) -> None:
        number = next(number for number in count() if number not in self.osds)
        self.osds[number] = osd
        location = ["--loc", "host", osd.host, *(["--loc", "rack", osd.rack] if osd.rack else [])]
        self._run("--add-item", number, osd.tib, f"osd.{number}", *location, "--loc", "root", "default", "-o", "map")

    def _set_rule(self, pool: Pool) -> None:
        self.pools[0] = pool
        self._rule_ids[0] = max(self._rule_ids) + 1
        self._compile(self._run("-d", "map") + pool.format_rule(self._rule_ids[0]))

    def _compile(self, text: str) -> None:
        for number, osd in self.osds.items():
            if osd.device_class:
                text = text.replace(f" osd.{number}\n", f" osd.{number} class {osd.device_class}\n")
        self._run("-c", "map.txt", "-o", "map", text=text)

    def _run(self, *arguments: object, text: str = "") -> str:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "map").write_bytes(self._map)
            Path(folder, "map.txt").write_text(text)
            source = [] if arguments[0] in ("-c", "-d") else ["-i", "map"]
            command = ["crushtool", *source, *map(str, arguments)]
            output = subprocess.run(command, cwd=folder, check=True, capture_output=True, text=True).stdout
            self._map = Path(folder, "map").read_bytes()
        return output


def _describe_pool(pool: Pool, rule_id: int) -> dict[str, Any]:
    is_code = pool.data_pieces > 1
    return {
        "pool": pool.id,
        "pool_name": f"pool{pool.id}",
        "type": 3 if is_code else 1,
        "size": pool.width,
        "min_size": min(pool.data_pieces + 1, pool.width - 1),
        "crush_rule": rule_id,
        "pg_num": pool.groups,
        "pg_placement_num": pool.groups,
        "erasure_code_profile": f"code{pool.id}" if is_code else "",
        "stripe_width": 4096 * pool.data_pieces if is_code else 0,
        "flags": 1,
        "flags_names": "hashpspool",
    }


def _describe_usage(pool: Pool) -> dict[str, Any]:
    objects = pool.data_bytes >> 22
    return {
        "poolid": pool.id,
        "stat_sum": {"num_bytes": pool.data_bytes, "num_objects": objects, "num_object_copies": objects * pool.width},
        "store_stats": {"allocated": pool.data_bytes * pool.width // pool.data_pieces},
    }


def draw_cluster(random: Random) -> Cluster:
    """Return a cluster of 8 to 18 hosts, from which one more has been retired, so that its ids have holes."""
    if random.random() < 0.6:
        racks = [f"rack{rack}" for rack in range(random.randint(5, 6)) for _ in range(random.randint(2, 3))]
    else:
        racks = [""] * random.randint(8, 12)
    device_class, has_ssds = random.choice([("", False), ("hdd", False), ("hdd", True), ("hdd", True)])
    sizes = random.sample(_DISK_TIB, random.randint(1, 3))
    hosts = [(f"host{number:02}", rack) for number, rack in enumerate(racks)] + [("retired", racks[0])]
    disks = []
    for host, rack in hosts:
        disks += [Osd(host, rack, random.choice(sizes), device_class) for _ in range(random.randint(2, 4))]
        disks += [Osd(host, rack, 1.75, "ssd")] * has_ssds
    random.shuffle(disks)
    for number in random.sample(range(len(disks)), random.choice([0, 3])):
        disks[number] = replace(disks[number], reweight=random.choice([0.625, 0.75, 0.875]))
    domain = random.choice(["host", "rack"]) if racks[0] else "host"
    domain_count = len(set(racks)) if domain == "rack" else len(racks)
    data_pieces, width = random.choice([(1, 3), random.choice(_list_codes(domain_count))])
    raw_bytes = sum(osd.tib for osd in disks if osd.device_class == device_class) * TIB
    first = Pool(
        id=random.randint(1, 20),
        groups=random.choice([128, 256, 384, 512]),
        data_pieces=data_pieces,
        width=width,
        domain=domain,
        device_class="hdd" if has_ssds else random.choice(["", device_class]),
        data_bytes=round(0.2 * raw_bytes * data_pieces / width),
    )
    pools = [first]
    if random.random() < 0.6:
        pools.append(Pool(first.id + 1, 64, 1, 3, "host", first.device_class, round(0.02 * raw_bytes)))
    if has_ssds:
        pools.append(Pool(first.id + 2, 32, 1, 3, "host", "ssd", TIB))
    cluster = Cluster(dict(enumerate(disks)), pools)
    cluster.apply({"kind": "one-host-fewer", "host": "retired"})
    return cluster


def _list_codes(domain_count: int) -> list[tuple[int, int]]:
    """Return the data pieces and the width of each code that leaves two failure domains to spare."""
    return [(data, data + parity) for data, parity in _CODES if data + parity + 2 <= domain_count]


def draw_change(random: Random, kind: str, cluster: Cluster) -> Change | None:
    """Return a change of this kind; None if the cluster allows none."""
    pool = cluster.pools[0]
    hosts = cluster.list_hosts()
    other_domain = "host" if pool.domain == "rack" else "rack"
    codes = {(1, 3), *_list_codes(cluster.count_domains(pool.domain))} - {(pool.data_pieces, pool.width)}
    options: dict[str, list[Change]] = {
        "groups": [{"groups": groups} for groups in (64, 768, 1024)],
        "code": [{"data_pieces": data_pieces, "width": width} for data_pieces, width in sorted(codes)],
        "failure-domain": [{"domain": other_domain}] * (cluster.count_domains(other_domain) > pool.width),
        "more-disks": [{"disks": disks} for disks in (5, 6)],
        "larger-disks": [{"tib": tib} for tib in (14.5, 18.25)],
        "another-host": [{}],
        "one-host-fewer": [{"host": host} for host in hosts],
    }
    return {"kind": kind, **random.choice(options[kind])} if options[kind] else None


def record_map(seed: int, kind_counts: Counter[str]) -> dict[str, Any]:
    """Return a report, and the fills after each of three changes, of the kinds that are rarest so far."""
    random = Random(seed)
    cluster = draw_cluster(random)
    kinds = sorted(random.sample(KINDS, len(KINDS)), key=kind_counts.__getitem__)
    changes = [change for kind in kinds if (change := draw_change(random, kind, cluster))][:3]
    for change in changes:
        kind_counts[change["kind"]] += 1
        changed = deepcopy(cluster)
        changed.apply(change)
        change.update(changed.describe_fills())
    return {"report": cluster.create_report(), "changes": changes}


def record_special_cases() -> list[dict[str, Any]]:
    """Return entries as :func:`record_map` does, for changes that are rare in random ones."""
    cases: dict[int, Change] = {
        # The class of the pool is the second, so the new host's bucket of that class gets the third free id.
        12: {"kind": "another-host"},
        # The first pool has too few groups to stand for the others.
        18: {"kind": "groups", "groups": 16},
    }
    entries = []
    for seed, change in cases.items():
        cluster = draw_cluster(Random(seed))
        report = cluster.create_report()
        cluster.apply(change)
        entries.append({"report": report, "changes": [change | cluster.describe_fills()]})
    return entries


def main() -> None:
    """Write the recording."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=0, help="the seed of the first map")
    parser.add_argument("--output", type=Path, default=RECORDING)
    arguments = parser.parse_args()
    kind_counts: Counter[str] = Counter()
    maps = [record_map(arguments.seed + number, kind_counts) for number in range(MAP_COUNT)]
    maps += record_special_cases()
    arguments.output.write_bytes(gzip.compress(json.dumps(maps, separators=(",", ":")).encode(), mtime=0))


if __name__ == "__main__":
    main()

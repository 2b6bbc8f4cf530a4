"""The families ``repair_with_classes`` and ``repair_without_classes``: clients share disks with a throttled repair.

The repair is sized to the loads, so that each has enough requests during it for a p99. The oracle is the shortcut
``latency in repair`` of :mod:`.differential`.
"""

import math
from random import Random
from typing import Any, NamedTuple

from feitian_sim.hardware import DISKS
from feitian_sim.kernel import KIB, MIB, SECOND
from feitian_sim.pangu.redundancy import parse_redundancy

Node = dict[str, Any]

WITH_CLASSES = "repair_with_classes"
WITHOUT_CLASSES = "repair_without_classes"
DISK_QUANTA = ("256KiB", "512KiB", "1280KiB", "4MiB", "4MiB", "8MiB", "16MiB")
_DISKS = ("hdd-2tb", "hdd-2tb", "hdd-12tb", "hdd-20tb", "hdd-80gb-5400rpm", "hdd-constant", "ssd-1tb", "cloud-ssd-1tb")
_FAULT_S = 5
_TIMEOUT_S = 10
#: The requests of each load during the fastest possible repair, and the most in a run.
_REQUESTS = 600
_MAX_REQUESTS = 1000
#: A repair on fast disks lasts at least this long, and its loads are lighter for that.
_MIN_REPAIR_S = 20
#: Chunks are enlarged until the repair has at most so many copies, which decide the cost of the explicit model.
_MAX_COPIES = 400
#: The preset ``ceph-16`` pauses after each object of this size.
_OBJECT_BYTES = 4 * MIB


class _Requests(NamedTuple):
    """One load, without its pace."""

    name: str
    kind: str
    size_bytes: int


def draw_repair_with_classes(random: Random) -> Node:
    """Draw a repair beside clients that have priority over it."""
    return _draw_repair(random, has_classes=True)


def draw_repair_without_classes(random: Random) -> Node:
    """Draw a repair beside clients that wait in one queue with it."""
    return _draw_repair(random, has_classes=False)


def _draw_requests(random: Random) -> tuple[_Requests, ...]:
    small = _Requests("small", "read", random.choice((4, 64, 64, 512)) * KIB)
    large = _Requests("large", "read", random.choice((2, 4, 8)) * MIB)
    writes = _Requests("writes", "write", random.choice((64, 1024, 4096)) * KIB)
    return random.choice(((small,), (small,), (small,), (large,), (writes,), (small, large), (small, writes)))


def _draw_pace(random: Random, rate: float, service_s: float) -> Node:
    """Return open arrivals at ``rate``, or a closed load that has this rate while no request waits."""
    if random.random() < 0.6:
        return {"arrival": {"kind": "poisson", "rate": f"{rate:.3f}/s"}}
    clients = math.ceil(rate * service_s * random.choice((1, 4, 16)))
    return {"clients": clients, "think": f"{round((clients / rate - service_s) * 1e6)}us"}


def _draw_repair(random: Random, *, has_classes: bool) -> Node:
    is_ceph = random.random() < 0.35
    is_coded = random.random() < 0.2
    redundancy = random.choice(("rs-3-2", "rs-4-2")) if is_coded else "replicas-3"
    scheme = parse_redundancy(redundancy)
    servers = scheme.width + random.choice((2, 3, 5))
    disks_per_server = random.choice((1, 1, 2, 3))
    disk_name = random.choice(_DISKS)
    disk = DISKS[disk_name]
    live_disks = (servers - 1) * disks_per_server

    def compute_access_s(size_bytes: float) -> float:
        return disk.seek / SECOND + 8 * size_bytes / disk.write_bandwidth

    def compute_service_s(requests: _Requests) -> float:
        """Return the time that a request takes of each disk that it uses."""
        if requests.kind == "read":
            return compute_access_s(requests.size_bytes)
        commit_ns = disk.sync_latency + disk.seek * (3 if is_ceph else 1)
        return compute_access_s(requests.size_bytes / scheme.data_count) + commit_ns / SECOND

    def compute_work_s(requests: _Requests) -> float:
        """Return the time that a request takes of all disks together."""
        if requests.kind == "write":
            return scheme.width * compute_service_s(requests)
        # The preset stripes its codes, so a read may seek on every data piece.
        return compute_service_s(requests) + is_ceph * (scheme.data_count - 1) * disk.seek / SECOND

    mix = _draw_requests(random)
    work_s = sum(map(compute_work_s, mix))
    rate = min(random.uniform(0.1, 0.5) * live_disks / work_s, _REQUESTS / _MIN_REPAIR_S)
    repair_s = _REQUESTS / rate

    slots = disks_per_server * random.choice((1, 1, 2, 4))
    rate_mb = random.choice((20, 50, 150, 10_000))
    dispatch_s = 0.1 if is_ceph else random.choice((0.0, 0.0, 0.1))

    def count_copies(chunk_bytes: int) -> int:
        """Return how many copies fit into the repair at most, by the disks and by the throttle."""
        access_s = compute_access_s(chunk_bytes)
        objects = math.ceil(chunk_bytes * scheme.data_count / _OBJECT_BYTES) if is_ceph else 1
        slot_s = max(access_s, chunk_bytes / rate_mb / 1e6) + objects * dispatch_s
        by_disks = (live_disks - rate * work_s) / ((scheme.data_count + 1) * access_s)
        by_slots = (servers - 1) * slots / slot_s / (1 if is_ceph else scheme.data_count)
        return math.ceil(repair_s * min(by_disks, by_slots))

    chunk_bytes = max(random.choice((4, 4, 16, 64)) * MIB, *(requests.size_bytes for requests in mix))
    while count_copies(chunk_bytes) > _MAX_COPIES:
        chunk_bytes *= 2

    machine = f"r{servers - 1}/m0"
    fault: Node = random.choice(
        (
            {"kind": "machine-loss", "target": {"machine": machine}},
            {"kind": "process-kill", "target": {"machine": machine, "role": "pangu.chunkserver"}},
            {"kind": "disk-fail", "target": {"disk": f"{machine}/d0"}},
        )
    )
    lost_share = 1 / (servers * disks_per_server if fault["kind"] == "disk-fail" else servers)
    files = math.ceil(count_copies(chunk_bytes) / lost_share / scheme.width)
    file_bytes = chunk_bytes * scheme.data_count
    # The loads start after the detection and before the repair, so that queues decide the tail and timeouts do not.
    start_s = _FAULT_S + 2 * _TIMEOUT_S
    delay_s = 2 * _TIMEOUT_S + math.ceil(repair_s / 10)
    pangu: Node = {
        "redundancy": redundancy,
        "chunk_size": f"{chunk_bytes}B",
        "dataset": {"bytes": f"{files * file_bytes}B", "file_size": f"{file_bytes}B"},
        "heartbeat": {"timeout": f"{_TIMEOUT_S}s"},
        "repair": {
            "per_server": slots,
            "rate": f"{rate_mb}MB/s",
            "dispatch_cost": f"{round(dispatch_s * 1000)}ms",
            "delay": f"{delay_s}s",
            "delays_last_copy": True,
        },
    }
    if not is_ceph:
        pangu["placement"] = random.choice(("pangu", "pangu", "rack-spread", "crush"))
    if is_coded:
        pangu["coding"] = {"on_write": True}
    loads = []
    for requests in mix:
        size_key = "read_size" if requests.kind == "read" else "file_size"
        load = {"kind": requests.kind, "name": requests.name, size_key: f"{requests.size_bytes}B"}
        pace = _draw_pace(random, rate, compute_service_s(requests))
        loads.append(load | {"start": f"{start_s}s", "limit": _MAX_REQUESTS} | pace)
    duration_s = math.ceil(start_s + delay_s + 8 * repair_s)
    return ({"extends": "ceph-16"} if is_ceph else {}) | {
        "name": WITH_CLASSES if has_classes else WITHOUT_CLASSES,
        "seed": random.randrange(1000),
        "duration": f"{duration_s}s",
        "sample_every": f"{duration_s // 40}s",
        "cluster": {
            "racks": servers,
            "machines_per_rack": 1,
            "machine": {"disks": disks_per_server, "disk": disk_name, "nic": "10000Mbit/s"},
            "clients": {"machines": 4},
            "sharing": {"classes": has_classes, "disk_quantum": random.choice(DISK_QUANTA)},
        },
        "pangu": pangu,
        "load": loads,
        "faults": [fault | {"at": f"{_FAULT_S}s"}],
    }

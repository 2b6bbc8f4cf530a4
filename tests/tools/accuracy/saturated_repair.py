"""The family ``saturated_repair``: an unthrottled repair fills the disks, NICs or uplinks that clients use too.

Latencies have no stable value there, so its oracle compares the repair time and the clients' throughput during it. Busy
hardware is no exemption, and a withheld result is a finding.
"""

import math
from collections.abc import Iterator
from random import Random
from typing import Any

from feitian_sim.hardware.disk.timing import compute_stream_slowdown, weigh_stream
from feitian_sim.kernel import KIB, MIB, SECOND
from feitian_sim.pangu.placement import POLICIES
from feitian_sim.pangu.redundancy import parse_redundancy
from tests.tools.accuracy.differential import BATCHED, EXPLICIT
from tests.tools.accuracy.trial import IN_REPAIR, Finding, Trial

Node = dict[str, Any]

NAME = "saturated_repair"
_FAULT_S = 2
_TIMEOUT_S = 10
#: The default hard disk.
_DISK_BYTES_PER_S = 150e6
_SEEK_S = 0.0127
#: The repair fills its slots at least so many times, and reads at least so many pieces.
_WAVES = 6
_MIN_PIECES = 300
#: The disk accesses of the clients during the repair. They decide the cost of the explicit model.
_MAX_ACCESSES = 9000


def draw_saturated_repair(random: Random) -> Node:
    """Draw the loss of a rack beside open or closed reads or writes, under any placement or a code."""
    bottleneck = random.choice(("disks", "nics", "uplinks"))
    is_coded = random.random() < 0.25
    redundancy = random.choice(("rs-3-2", "rs-4-2")) if is_coded else "replicas-3"
    scheme = parse_redundancy(redundancy)
    racks = random.choice((8, 9) if is_coded else (6, 7))
    per_rack = random.choice((2, 3))
    disks = random.choice((1, 2) if bottleneck == "disks" else (2, 4))
    servers = (racks - 1) * per_rack
    link_mbit = random.choice((100, 200, 400))
    cluster: Node = {
        "racks": racks,
        "machines_per_rack": per_rack,
        "machine": {"disks": disks, "nic": f"{link_mbit if bottleneck == 'nics' else 10_000}Mbit/s"},
        "network": {"kind": "tree", "oversubscription": 1},
        "clients": {"machines": 8, "nic": "10Gbit/s"},
    }
    if bottleneck == "uplinks":
        cluster["network"] = {"kind": "tree", "uplink": f"{link_mbit}Mbit/s"}
    devices = {"disks": servers * disks, "nics": servers, "uplinks": racks - 1}[bottleneck]

    def compute_work_s(size_bytes: int, kind: str = "read") -> float:
        """Return the time that a transfer takes of a device of the bottleneck."""
        if bottleneck != "disks":
            return size_bytes * 8e-6 / link_mbit
        # A write also syncs, and a large transfer alternates with the streams of about four copies.
        slowdown = compute_stream_slowdown(4 + weigh_stream(size_bytes), int(_SEEK_S * SECOND))
        return _SEEK_S * (2 if kind == "write" else 1) + slowdown * size_bytes / _DISK_BYTES_PER_S

    chunk_bytes = (64 if bottleneck == "disks" else random.choice((8, 16))) * MIB
    copies = max(_MIN_PIECES, _WAVES * servers * disks) // scheme.data_count
    # A disk both reads and writes, while a link has two directions.
    copies_s = copies * (scheme.data_count + (bottleneck == "disks")) * compute_work_s(chunk_bytes) / devices
    busy_ratio = random.uniform(0.2, 0.55)
    repair_s = copies_s / (1 - busy_ratio)
    kinds = random.choice((("read",), ("read",), ("write",), ("read", "write")))
    loads = []
    for kind in kinds:
        work_s = busy_ratio * devices / len(kinds)
        sizes = [size * KIB for size in (64, 256, 1024, 2048, 4096, 8192, 16384, 32768)]
        affordable = [
            size for size in sizes if len(kinds) * work_s * repair_s / compute_work_s(size, kind) <= _MAX_ACCESSES
        ]
        piece_bytes = min(chunk_bytes, random.choice(affordable[kind == "write" :][:3] or sizes[-1:]))
        pieces = scheme.width if kind == "write" else 1
        # The load meets the silent servers before they are declared dead, and outlasts most repairs.
        start_s = max(_FAULT_S + 1, _FAULT_S + _TIMEOUT_S - 4 * math.ceil(repair_s / 30))
        load: Node = {"kind": kind, "start": f"{start_s}s", "stop": f"{_FAULT_S + _TIMEOUT_S + 1.5 * repair_s:.1f}s"}
        if kind == "read":
            load |= {"read_size": f"{piece_bytes}B", "class": random.choice(("normal", "normal", "online"))}
        else:
            load["file_size"] = f"{piece_bytes * scheme.data_count}B"
        if random.random() < 0.5:
            load["arrival"] = {"kind": "poisson", "rate": f"{work_s / pieces / compute_work_s(piece_bytes, kind):.2f}/s"}
        else:
            load["clients"] = math.ceil(random.uniform(1, 3) * work_s / pieces)
        loads.append(load)
    rate_mb = random.choice((50, 100, 150)) if bottleneck == "disks" else 50
    file_bytes = chunk_bytes * scheme.data_count
    pangu: Node = {
        "redundancy": redundancy,
        "placement": random.choice(("pangu", "rack-spread", "crush") if is_coded else (*POLICIES, "crush")),
        "chunk_size": f"{chunk_bytes}B",
        "dataset": {"bytes": f"{copies * racks // scheme.width * file_bytes}B", "file_size": f"{file_bytes}B"},
        "heartbeat": {"timeout": f"{_TIMEOUT_S}s"},
        "repair": {"rate": f"{rate_mb}MB/s"},
    }
    if is_coded and "write" in kinds:
        pangu["coding"] = {"on_write": True}
    fault = {"kind": "machine-loss", "at": f"{_FAULT_S}s", "target": {"rack": f"r{racks - 1}", "mode": "all"}}
    return {
        "name": NAME,
        "description": f"The {bottleneck} limit the repair.",
        "seed": random.randrange(1000),
        "duration": f"{math.ceil(60 + 12 * repair_s)}s",
        "sample_every": f"{math.ceil(2 + repair_s / 4)}s",
        "cluster": cluster,
        "pangu": pangu,
        "load": loads,
        "faults": [fault],
    }


def check_saturated_repair(trial: Trial) -> Iterator[Finding]:
    """Yield what the batched model withholds of a scenario of this family, or changes beyond the tolerance."""
    if trial.scenario.name != NAME:
        return
    comparisons = trial.compare(EXPLICIT, BATCHED, tolerances=IN_REPAIR)
    trial.comparisons["saturated repair"] = comparisons
    for comparison in comparisons:
        if comparison.status == "differs":
            yield f"{comparison.quantity} of {comparison.name} differs", str(comparison)
    for repeat in range(max((comparison.seeds for comparison in comparisons), default=1)):
        for shortfall in trial.run(BATCHED, repeat).result.shortfalls:
            yield "a result is withheld", shortfall.reason

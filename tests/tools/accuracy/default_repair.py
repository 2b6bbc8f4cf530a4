"""Checks that a repair with default settings takes between 1 and 2 times what its slots and hardware need.

A case loses a disk, a machine or a rack of an idle cluster. The bound uses no code of the simulator. The exit code is 1
if a repair lies outside that range.
"""

import json
import math
import sys
from dataclasses import dataclass
from functools import partial
from random import Random
from typing import NamedTuple

from feitian_sim.scenario import build, load_text
from tests.tools.accuracy.scenarios import Node
from tests.tools.campaign import Record, create_parser, has_crash, print_cases, run_campaign, sum_cpu_minutes

MAX_RATIO = 2.0
#: The dataset is sized so that the bound is about this long.
_BOUND_S = 70.0


class _Disk(NamedTuple):
    """Bytes per second, from the reference of the disks and of ``pangu.repair.rate``."""

    read: float
    write: float
    copy: float
    is_half_duplex: bool


_DISKS = {
    "hdd-2tb": _Disk(read=150e6, write=150e6, copy=50e6, is_half_duplex=True),
    "hdd-12tb": _Disk(read=250e6, write=250e6, copy=59e6, is_half_duplex=True),
    "ssd-1tb": _Disk(read=550e6, write=500e6, copy=75e6, is_half_duplex=False),
    "nvme-8tb": _Disk(read=6500e6, write=3500e6, copy=143e6, is_half_duplex=False),
}
#: The pieces that a repair reads, and all pieces.
_SCHEMES = {"replicas-2": (1, 2), "replicas-3": (1, 3), "rs-4-2": (4, 6), "rs-6-3": (6, 9), "rs-10-4": (10, 14)}


@dataclass(frozen=True, kw_only=True)
class Loss:
    """A cluster with a rack for each piece, and the unit that it loses."""

    racks: int
    per_rack: int
    disks: int
    disk: str
    nic_gbit: int
    oversubscription: int
    redundancy: str
    placement: str
    unit: str

    @property
    def lost_disks(self) -> int:
        """The disks that the fault destroys."""
        return {"disk": 1, "machine": self.disks, "rack": self.per_rack * self.disks}[self.unit]

    def list_max_rates(self) -> dict[str, float]:
        """Return the restored bytes per second that each resource allows."""
        reads, width = _SCHEMES[self.redundancy]
        disk = _DISKS[self.disk]
        nic = self.nic_gbit * 1e9 / 8
        # The damaged rack holds no other piece of its chunks. It is their only legal place if no rack is spare.
        sources = (self.racks - 1) * self.per_rack
        neighbours = self.per_rack - self.lost_disks // self.disks
        targets = neighbours + sources * (self.racks > width)
        uplinks = self.racks - 1 if self.racks > width else 1
        uplink = self.per_rack * nic / self.oversubscription
        rates = {
            "slots": min(sources / reads, targets) * self.disks * disk.copy,
            "disks": min(sources * disk.read / reads, targets * disk.write) * self.disks,
            "NICs": min(sources, targets) * nic / reads,
            "uplinks": uplinks * uplink / reads,
        }
        if disk.is_half_duplex:
            rates["heads"] = (sources + neighbours) * self.disks * disk.read / (reads + 1)
        return rates

    def to_scenario(self, bound_s: float = _BOUND_S) -> Node:
        """Return a scenario that states nothing about repair."""
        reads, width = _SCHEMES[self.redundancy]
        disk_bytes = bound_s * min(self.list_max_rates().values()) / self.lost_disks
        # Whole stripes, of files of 1 GiB.
        data_gib = reads * math.ceil(disk_bytes * self.racks * self.per_rack * self.disks / width / 2**30)
        rack = f"r{self.racks - 1}"
        faults: dict[str, Node] = {
            "disk": {"kind": "disk-fail", "target": {"disk": f"{rack}/m1/d0"}},
            "machine": {"kind": "machine-loss", "target": {"machine": f"{rack}/m1"}},
            "rack": {"kind": "machine-loss", "target": {"rack": rack, "mode": "all"}},
        }
        disk = {"preset": self.disk, "capacity": f"{round(3 * disk_bytes / 1e9) + 100}GB"}
        return {
            "name": "default-repair",
            "duration": "30m",
            "cluster": {
                "racks": self.racks,
                "machines_per_rack": self.per_rack,
                "machine": {"disks": self.disks, "disk": disk, "nic": f"{self.nic_gbit}Gbit/s"},
                "network": {"kind": "tree", "oversubscription": self.oversubscription},
            },
            "pangu": {
                "model": "batched",
                "placement": self.placement,
                "redundancy": self.redundancy,
                "dataset": {"bytes": f"{data_gib}GiB"},
            },
            "faults": [faults[self.unit] | {"at": "10s"}],
        }


def draw_loss(seed: int, number: int) -> Loss:
    """Return a random loss."""
    random = Random(f"{seed}/{number}")
    redundancy = random.choice((*_SCHEMES, "replicas-3"))
    unit = random.choice(("disk", "machine", "machine", "rack"))
    return Loss(
        racks=_SCHEMES[redundancy][1] + (unit == "rack") + random.choice((0, 1, 2, 4, 7, 12)),
        per_rack=random.choice((2, 3, 4, 6, 10)),
        disks=random.choice((1, 2, 4, 6, 12)),
        disk=random.choice((*_DISKS, "hdd-2tb")),
        nic_gbit=random.choice((1, 10, 10, 25, 100)),
        oversubscription=random.choice((1, 1, 2, 4, 10)),
        redundancy=redundancy,
        placement=random.choice(("pangu", "rack-spread")),
        unit=unit,
    )


def measure_ratio(loss: Loss, scenario: Node) -> float:
    """Run a scenario of a loss, and return its repair time over the bound."""
    metrics = build(load_text(json.dumps(scenario))).run().metrics
    bound_s = metrics["pangu.repaired_bytes"] / min(loss.list_max_rates().values())
    return float(metrics["pangu.restore_after_detection_s"] / bound_s)


def _run_case(seed: int, number: int) -> Record:
    loss = draw_loss(seed, number)
    ratio = measure_ratio(loss, loss.to_scenario())
    rates = loss.list_max_rates()
    return {
        "cause": "" if 1 <= ratio <= MAX_RATIO else "outside the range",
        "detail": f"{ratio:.2f} times the bound of the {min(rates, key=rates.__getitem__)}: {loss}",
        "ratio": ratio,
    }


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    options = create_parser("accuracy.default_repair", __doc__, default_count=30).parse_args(arguments)
    records = run_campaign(options, partial(_run_case, options.seed))
    print_cases(records, verbose=options.verbose)
    if has_crash(records):
        return 1
    ratios = sorted(record["ratio"] for record in records)
    print(
        f"{len(ratios)} repairs take {ratios[0]:.2f} to {ratios[-1]:.2f} times their bounds, "
        f"median {ratios[len(ratios) // 2]:.2f}; {sum_cpu_minutes(records):.1f} CPU minutes"
    )
    return int(any(record["cause"] for record in records))


if __name__ == "__main__":
    sys.exit(main())

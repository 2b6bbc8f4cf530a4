"""Roomy scenarios with a client load or jobs, for each system and model, and the settings that can bind them."""

from __future__ import annotations

from functools import partial
from random import Random
from typing import Any

from feitian_sim.kernel.remedy import Remedy
from tests.tools.bottlenecks.planting import Family
from tests.tools.bottlenecks.settings import Node

_DISK = "cluster.machine.disk"


def _list_knobs(*, capacities: str = "", costs: str = "") -> tuple[Remedy, ...]:
    return (*(Remedy("raise", key) for key in capacities.split()), *(Remedy("lower", key) for key in costs.split()))


def _draw_cluster(random: Random, **machine: Any) -> Node:
    disk = {
        "read_bandwidth": f"{random.choice((400, 800))}MB/s",
        "write_bandwidth": f"{random.choice((400, 800))}MB/s",
        "seek": f"{random.choice((100, 200))}us",
        "sync_latency": "100us",
    }
    return {
        "racks": 3,
        "machines_per_rack": random.choice((1, 2)),
        "machine": {"cores": 16, "disks": 2, "disk": disk, "nic": "10Gbit/s"} | machine,
        "network": {"kind": "tree", "uplink": "20Gbit/s"},
        "clients": {"machines": 2, "nic": "20Gbit/s", "uplink": "40Gbit/s"},
    }


def _draw_reads(model: str, random: Random) -> Node:
    load = {"kind": "read", "start": "1s", "read_size": random.choice(("1MiB", "2MiB")), "clients": 16}
    return {
        "duration": "1300ms",
        "warmup": "1050ms",
        "cluster": _draw_cluster(random),
        "kuafu": {"threads": 4},
        "pangu": {"model": model, "dataset": {"bytes": "2GiB"}},
        "load": [load],
    }


_LINKS = "cluster.machine.nic cluster.network.uplink cluster.clients.nic cluster.clients.uplink"
_READ_KNOBS = _list_knobs(
    capacities=f"{_DISK}.read_bandwidth {_LINKS} load[0].clients", costs=f"{_DISK}.seek kuafu.cpu_per_message"
)

FAMILIES = (
    Family("reads", partial(_draw_reads, "explicit"), _READ_KNOBS, "pangu.read_bytes_per_s"),
    Family("batched-reads", partial(_draw_reads, "batched"), _READ_KNOBS, "pangu.read_bytes_per_s"),
)

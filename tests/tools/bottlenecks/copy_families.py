"""Roomy scenarios with a repair, a drain or rebalancing, in both models, and the settings that can bind them."""

from functools import partial
from random import Random

from feitian_sim.kernel.measures.remedy import Remedy
from tests.tools.bottlenecks.planting import Family
from tests.tools.bottlenecks.settings import Node

_TARGET = {"machine": "r5/m1"}


def _draw_base(model: str, random: Random) -> Node:
    """Draw twelve servers with about 50 replicas or pieces each. A copy takes well under a second."""
    disk = {
        "capacity": "6GB",
        "read_bandwidth": f"{random.choice((400, 800))}MB/s",
        "write_bandwidth": f"{random.choice((400, 800))}MB/s",
        "seek": "1ms",
    }
    cluster: Node = {
        "racks": 6,
        "machines_per_rack": 2,
        "machine": {"disks": 2, "disk": disk, "nic": "20Gbit/s"},
        "network": {"kind": "tree", "uplink": "40Gbit/s", "core": "100Gbit/s"},
    }
    preset = random.choice(("", "", "ceph", "hdfs"))
    repair = {
        "per_server": 8,
        "per_cluster": 32,
        "starts_per_server": 64,
        "rate": f"{random.choice((100, 200, 400))}MB/s",
        "dispatch_cost": "20ms" if preset == "ceph" else f"{random.choice((200, 400))}ms",
        "delay": "100ms",
    }
    pangu = {
        "model": model,
        "chunk_size": "64MiB",
        "dataset": {"bytes": "12GiB", "file_size": "192MiB"},
        "heartbeat": {"every": "3s", "timeout": "8s", "scan": "1s"},
        "repair": repair,
    }
    if random.random() < 0.3:
        cluster["zones"] = {"count": 3, "bandwidth": "40Gbit/s"}
    if random.random() < 0.4:
        pangu |= {"redundancy": "rs-3-2", "dataset": {"bytes": "21GiB", "file_size": "192MiB"}}
    if preset == "ceph":
        pangu["placement"] = {"kind": "crush", "groups": 128}
    scenario = {"duration": "4m", "sample_every": "4m", "cluster": cluster, "pangu": pangu}
    return scenario | ({"extends": preset} if preset else {})


def _draw_repair(model: str, random: Random) -> Node:
    scenario = _draw_base(model, random)
    return scenario | {"faults": [{"kind": "machine-loss", "at": "5s", "target": _TARGET}]}


def _draw_busy_repair(model: str, random: Random) -> Node:
    """Draw a repair beside closed loads that saturate the disks or a part of the network. Slow hardware saves CPU."""
    scenario = _draw_repair(model, random)
    cluster = scenario["cluster"]
    bandwidth = f"{random.choice((30, 60))}MB/s"
    cluster["machine"]["disk"] |= {"capacity": "60GB", "read_bandwidth": bandwidth, "write_bandwidth": bandwidth}
    cluster["machine"]["nic"] = f"{random.choice((400, 1000))}Mbit/s"
    cluster["network"] |= {"uplink": f"{random.choice((600, 2000))}Mbit/s", "core": "10Gbit/s"}
    cluster["clients"] = {"machines": 4, "nic": "10Gbit/s"}
    scenario["pangu"]["repair"]["rate"] = "40MB/s"
    load = {"kind": "read", "start": "10s", "read_size": "64MiB", "clients": random.choice((24, 48))}
    return scenario | {"duration": "50s", "sample_every": "50s", "load": [load]}


def _draw_committed_repair(model: str, random: Random) -> Node:
    scenario = _draw_repair(model, random)
    scenario["pangu"]["commit_seeks"] = 1
    # Each object also pays the dispatch cost, which would otherwise exceed the most seeks that can be stated.
    scenario["pangu"]["repair"] |= {"object_size": "4MiB", "dispatch_cost": "10ms"}
    return scenario


def _draw_throttles(random: Random) -> Node:
    return {"per_server": 8, "per_cluster": 32, "bandwidth": f"{random.choice((800, 1600))}MB/s"}


def _draw_drain(model: str, random: Random) -> Node:
    scenario = _draw_base(model, random)
    scenario["pangu"]["drain"] = _draw_throttles(random)
    return scenario | {"operations": [{"kind": "machine-drain", "at": "5s", "target": _TARGET}]}


def _draw_growth(model: str, random: Random) -> Node:
    scenario = _draw_base(model, random)
    if scenario.get("extends") != "ceph":
        scenario["pangu"]["rebalance"] = {"kind": "threshold", "threshold": "8%", "interval": "1s"}
        scenario["pangu"]["rebalance"] |= _draw_throttles(random)
    return scenario | {"operations": [{"kind": "machine-add", "at": "5s", "target": _TARGET}]}


def _list_knobs(section: str, *, capacities: str = "", costs: str = "") -> tuple[Remedy, ...]:
    raised = (Remedy("raise", f"{section}.{key}") for key in capacities.split())
    return (*raised, *(Remedy("lower", f"{section}.{key}") for key in costs.split()))


#: Under crush, the limits of repair also apply to moves.
_COMMON = (
    *_list_knobs("cluster.machine.disk", capacities="read_bandwidth write_bandwidth", costs="seek"),
    *_list_knobs("cluster", capacities="machine.nic network.uplink network.core zones.bandwidth"),
    *_list_knobs("pangu.repair", capacities="per_server per_cluster starts_per_server rate", costs="dispatch_cost"),
)
_REPAIR = (*_COMMON, *_list_knobs("pangu", capacities="coding.core_rate", costs="repair.delay"))
_DRAIN = (*_COMMON, *_list_knobs("pangu.drain", capacities="per_server per_cluster bandwidth"))
_BALANCE = (*_COMMON, *_list_knobs("pangu.rebalance", capacities="per_server per_cluster bandwidth", costs="interval"))
_COMMITS = _list_knobs("pangu", costs="commit_seeks")
_RISK = (*_REPAIR, Remedy("lower", "pangu.heartbeat.timeout"), Remedy("lower", "pangu.heartbeat.scan"))

FAMILIES = (
    *(
        Family(f"{prefix}{subject}", partial(draw, model), knobs, metric, subject)
        for model, prefix in (("explicit", ""), ("batched", "batched-"))
        for subject, draw, knobs, metric in (
            ("repair", _draw_repair, _REPAIR, "pangu.restore_after_detection_s"),
            ("drain", _draw_drain, _DRAIN, "pangu.drain_s.max"),
            ("balance", _draw_growth, _BALANCE, "pangu.balancing_s"),
        )
    ),
    *(
        Family(
            f"{prefix}committed-repair",
            partial(_draw_committed_repair, model),
            _COMMITS,
            "pangu.restore_after_detection_s",
            "repair",
        )
        for model, prefix in (("explicit", ""), ("batched", "batched-"))
    ),
    Family("batched-risk", partial(_draw_repair, "batched"), _RISK, "pangu.time_at_risk_s", "repair"),
)
BUSY_FAMILIES = tuple(
    Family(
        f"{prefix}busy-repair", partial(_draw_busy_repair, model), _COMMON, "pangu.repair_bytes_per_s", "repair", step=8
    )
    for model, prefix in (("explicit", ""), ("batched", "batched-"))
)

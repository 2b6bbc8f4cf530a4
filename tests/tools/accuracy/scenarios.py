"""Draws small scenarios that a user might write. Unlike the fuzzer's, their loads are sized to their hardware.

To have a new setting compared, draw it in the family that it affects.
"""

import math
from collections.abc import Callable
from random import Random
from typing import Any

from feitian_sim.fuxi.scheduler.fairness import FAIRNESS
from feitian_sim.hardware import DISKS
from feitian_sim.kernel.units import parse_duration
from feitian_sim.pangu.redundancy import parse_redundancy
from tests.tools.accuracy.data_jobs import draw_data_jobs
from tests.tools.accuracy.load_scenarios import TEMPLATES, draw_load_scenario
from tests.tools.accuracy.repair_latency import DISK_QUANTA, draw_repair_with_classes, draw_repair_without_classes
from tests.tools.accuracy.saturated_repair import draw_saturated_repair
from tests.tools.accuracy.sql_work import draw_warehouse

Node = dict[str, Any]

KIB, MIB = 1 << 10, 1 << 20
_CODES = ("rs-3-2", "rs-4-2", "rs-6-3", "lrc-4-2-1")
_UNITS = {"4KiB": 4 * KIB, "1MiB": MIB}
_PLACEMENTS = ("rack-spread", "random", "hdfs", "two-choices", "available-space", "copyset", "crush")
#: The work of one run of requests, in reads, and the cost of a written chunk in reads. Sized to about a CPU second.
_READS, _WRITE_COST = 2000, 8
#: Loads start when the masters have been elected.
_START_S = 2
#: The jobs of one run of a scheduler. Sized to about two CPU seconds of the explicit model.
_JOBS = 50


def draw(seed: int, number: int) -> Node:
    """Return scenario ``number`` of a campaign. The families take turns, so that 39 scenarios have every family."""
    random = Random(f"{seed}/{number}")
    family = _FAMILIES[number % len(_FAMILIES)]
    if family in (draw_saturated_repair, draw_data_jobs, draw_repair_with_classes, draw_repair_without_classes):
        return family(random)
    # The services and the kinds of load take turns too.
    turn = sum(_FAMILIES[earlier % len(_FAMILIES)] is family for earlier in range(number))
    if family is draw_load_scenario:
        kind = list(TEMPLATES)[(seed + turn) % len(TEMPLATES)]
        return draw_load_scenario(random, kind) | {"seed": random.randrange(1000)}
    if family is _service:
        scenario = _service(random, list(SERVICES)[(seed + turn) % len(SERVICES)])
    else:
        scenario = family(random)
    if family is not _placement:
        _vary_hardware(_fork(random), scenario)
        _vary_locations(_fork(_fork(random)), scenario, places_clients=family is _service)
    return {"name": family.__name__.strip("_"), "seed": random.randrange(1000), **scenario}


def _fork(random: Random) -> Random:
    """Return a generator for a new setting, whose draws leave the other settings of a scenario as they were."""
    return Random(str(random.getstate()))


def _vary_locations(random: Random, scenario: Node, *, places_clients: bool) -> None:
    """Draw where the first leaders run, and with ``places_clients`` the clients, which no batched model can place."""
    locations = [{"zone": "z1"}] if "zones" in scenario["cluster"] else [{"rack": "r1"}, {"machine": "r1/m0"}]
    services = [scenario[name] for name in ("nuwa", "pangu", "fuxi", "ecs", "odps", "ace", "dayu") if name in scenario]
    for service in (*services, *scenario.get("rds", {}).get("databases", ())):
        if random.random() < 0.15:
            service["first_leader"] = dict(random.choice(locations))
    for load in scenario.get("load", ()) if places_clients else ():
        if random.random() < 0.3:
            load["clients_on"] = random.choice(("servers", *locations))


def _vary_hardware(random: Random, scenario: Node) -> None:
    """Draw the settings that any family may have: unequal machines, tails of disks, caches, scrubbing, slow coding."""
    cluster, pangu = scenario["cluster"], scenario.get("pangu", {})
    if random.random() < 0.25:
        brief = {"spread": "5%", "interference": "20%", "slowdown": 1.5, "duration": "5s"}
        cluster["variation"] = random.choice(("dedicated", "shared", brief))
    if random.random() < 0.2 and isinstance(disk := cluster["machine"]["disk"], str):
        tails = {"constant_time": True}, {"reordering": 1}, {"seek_percentiles": [[0, 1], [90, 2], [100, 8]]}
        cluster["machine"]["disk"] = DISKS[disk].model_dump(mode="json", exclude_defaults=True) | random.choice(tails)
    if pangu.get("redundancy") in _CODES and random.random() < 0.3:
        pangu["coding"] = pangu.get("coding", {}) | {"core_rate": "500MB/s"}
    if "dataset" in pangu and random.random() < 0.15:
        pangu["scrub"] = {"every": "5m"}
    reads = [load for load in scenario.get("load", ()) if load["kind"] == "read"]
    if reads and random.random() < 0.3:
        pangu["page_cache"] = random.choice(("256MiB", "1GiB"))
        reads[0]["popularity"] = {"kind": "zipf", "exponent": random.choice((0.3, 0.6))}
    if "dataset" in pangu and random.random() < 0.2:
        # A newer generation in the first rack. It is no slower, so the loads still fit.
        newer = random.choice(({"disks": 2 * cluster["machine"]["disks"]}, {"nic": "40000Mbit/s"}))
        cluster["machines"] = [{"name": "new", "racks": 1, "machine": newer}, {"name": "old"}]
    if pangu and scenario.get("faults") and random.random() < 0.2:
        pangu["repair"] = pangu.get("repair", {}) | {
            "dispatch_cost": "500ms",
            "dispatch_spread": random.choice((0.2, 0.9)),
        }
    if "dataset" in pangu and (scenario.get("faults") or scenario.get("operations")) and random.random() < 0.25:
        # As in the presets of Ceph and HDFS.
        of_hdfs = {"starts_per_server": 1, "senders_only": True, "periodic_dispatch": True, "dispatch_cost": "500ms"}
        repair = random.choice((of_hdfs, {"delay": "20s", "delays_last_copy": True, "rack_needs_operator": True}))
        pangu["repair"] = pangu.get("repair", {}) | repair
        heartbeat = random.choice(({"detects_exit": True}, {"scan": "half-timeout", "avoids_stale": False}))
        pangu["heartbeat"] = pangu.get("heartbeat", {}) | heartbeat
    if pangu and random.random() < 0.25:
        # As in the presets of Ceph.
        pangu["client"] = pangu.get("client", {}) | {"via_primary": True}
    if pangu and "kuafu" not in scenario and random.random() < 0.15:
        scenario["kuafu"] = {"threads_per_disk": 3, "cpu_per_message": "45us"}
    if "dataset" in pangu and (scenario.get("faults") or scenario.get("operations")) and random.random() < 0.3:
        throttle = random.choice(({"disk_share": "20%"}, {"bandwidth": "80MB/s"}, {"target": "same-rack"}))
        pangu["repair"] = pangu.get("repair", {}) | throttle
        if scenario.get("operations"):
            pangu["drain"] = pangu.get("drain", {}) | {"rate": "30MB/s"}
            pangu["rebalance_defaults"] = {"rate": "30MB/s", "per_server": 3}
    if "dataset" in pangu and random.random() < 0.2:
        cluster["sharing"] = {"classes": random.random() < 0.3, "disk_quantum": random.choice(DISK_QUANTA)}


def _draw_second_fault(random: Random, cluster: Node, at_s: float) -> Node:
    """Return a fault on another machine than the last one: a slow device, a short outage, or a further loss."""
    machine = f"r{random.randrange(cluster['racks'] - 1)}/m0"
    duration = random.choice(("5s", "20s", "2m"))
    fault: Node = random.choice(
        (
            {"kind": "disk-slow", "factor": 100, "duration": duration, "target": {"machine": machine, "mode": "all"}},
            {"kind": "disk-slow", "factor": 5, "duration": "1h", "target": {"disk": f"{machine}/d0"}},
            {"kind": "machine-crash", "duration": duration, "target": {"machine": machine}},
            {"kind": "disk-fail", "target": {"disk": f"{machine}/d0"}},
        )
    )
    return fault | {"at": _seconds(at_s)}


def _seconds(value: float) -> str:
    return f"{round(value * 1e6)}us" if value < 1 else f"{value:.3f}".rstrip("0").rstrip(".") + "s"


def _mbit(rate: str) -> float:
    return float(rate.removesuffix("Mbit/s"))


def _cluster(random: Random, min_servers: int, disks: tuple[int, ...] = (1, 2, 4, 6), *, is_exact: bool = False) -> Node:
    per_rack = 1 if is_exact else random.choice((1, 2, 2, 3))
    racks = min_servers if is_exact else max(3, math.ceil(min_servers / per_rack)) + random.randrange(4)
    nic = random.choice((1000, 10_000, 10_000, 25_000))
    disk = random.choice(("hdd-2tb", "hdd-12tb", "ssd-1tb", "ssd-1tb"))
    disk = _fork(random).choice((disk, disk, *(("nvme-8tb", "cloud-ssd-1tb") if disk == "ssd-1tb" else ("hdd-20tb",))))
    cluster: Node = {
        "racks": racks,
        "machines_per_rack": per_rack,
        "machine": {"disks": random.choice(disks), "disk": disk, "nic": f"{nic}Mbit/s"},
        "clients": {"machines": random.choice((4, 8, 12))},
    }
    if random.random() < 0.4:
        cluster["network"] = {"kind": "tree", "uplink": f"{max(500, nic * per_rack // random.choice((4, 10)))}Mbit/s"}
    if not is_exact and random.random() < 0.25:
        cluster["racks"] = 3 * math.ceil(racks / 3)
        cluster["zones"] = {"count": 3, "latency": random.choice(("350us", "2ms"))}
        if random.random() < 0.5:
            cluster["zones"]["bandwidth"] = f"{random.choice((1000, 4000))}Mbit/s"
    return cluster


def _servers(cluster: Node) -> int:
    return int(cluster["racks"] * cluster["machines_per_rack"])


def _last_machine(cluster: Node) -> str:
    return f"r{cluster['racks'] - 1}/m{cluster['machines_per_rack'] - 1}"


def _max_rate(cluster: Node, size_bytes: int, copies: int) -> float:
    """Estimate the requests per second that saturate the cluster, if each moves ``copies`` times its size."""
    machine, servers = cluster["machine"], _servers(cluster)
    disk = DISKS[machine["disk"]]
    disk_s = (disk.seek + (disk.seek + disk.sync_latency) * (copies > 1)) / 1e9 + 8 * size_bytes / disk.write_bandwidth
    mbit = [_mbit(machine["nic"]) * min(servers, copies * cluster["clients"]["machines"])]
    if "network" in cluster:
        mbit.append(_mbit(cluster["network"]["uplink"]) * cluster["racks"])
    if "bandwidth" in cluster.get("zones", {}):
        mbit.append(_mbit(cluster["zones"]["bandwidth"]) * cluster["zones"]["count"])
    return float(min(servers * machine["disks"] / disk_s, min(mbit) * 1e6 / 8 / size_bytes, 2000 * servers)) / copies


def _max_read_rate(cluster: Node, pangu: Node, size_bytes: int) -> float:
    """Return :func:`_max_rate` for reads, each of which accesses every piece of which it covers a stripe unit."""
    unit = pangu.get("coding", {}).get("stripe_unit")
    pieces = min(parse_redundancy(pangu["redundancy"]).data_count, 1 + size_bytes // _UNITS[unit]) if unit else 1
    return _max_rate(cluster, size_bytes // pieces, 1) / pieces


def _storage(random: Random, coded_share: float) -> tuple[Node, int]:
    """Return a ``pangu`` section without a dataset, and the number of pieces of its scheme."""
    scheme = random.choice(_CODES if random.random() < coded_share else ("replicas-3", "replicas-3", "replicas-2"))
    pangu: Node = {"redundancy": scheme}
    if random.random() < 0.3:
        pangu["placement"] = random.choice(_PLACEMENTS if scheme not in _CODES else ("rack-spread", "random", "crush"))
    write_path = _fork(random)
    if scheme in _CODES and write_path.random() < 0.7:
        pangu["coding"] = {"on_write": True}
    if write_path.random() < 0.2:
        pangu["allocation_unit"] = write_path.choice(("64KiB", "3MiB"))
    if (room := _fork(write_path)).random() < 0.2:
        pangu["full_at"] = {
            "copies": room.choice(("45%", "90%")),
            "writes": "95%",
            "stops_all_writes": room.random() < 0.5,
        }
    if write_path.random() < 0.3:
        pangu["log"] = {"nvram": False}
    if pangu.get("placement") == "crush" and write_path.random() < 0.5:
        pangu["placement"] = {"kind": "crush", "balancer": True, "groups": _fork(random).choice((None, 32, 256))}
    if "coding" in pangu and write_path.random() < 0.5:
        pangu["coding"]["stripe_unit"] = write_path.choice(tuple(_UNITS))
    if write_path.random() < 0.15:
        pangu["commit_seeks"] = 2
    return pangu, parse_redundancy(scheme).width


def _dataset(pangu: Node, pieces: float, chunk_bytes: int = 64 * MIB) -> Node:
    scheme = parse_redundancy(pangu["redundancy"])
    files = math.ceil(pieces * scheme.data_count / scheme.width / 12)
    return {"bytes": f"{files * 12 * chunk_bytes // MIB}MiB", "file_size": f"{12 * chunk_bytes // MIB}MiB"}


def _requests(random: Random) -> Node:
    """Open reads and writes of mixed sizes, at 15 to 55 % of the estimated capacity."""
    pangu, width = _storage(random, 0.2)
    cluster = _cluster(random, width + 1)
    pangu["dataset"] = _dataset(pangu, 60 * _servers(cluster) * cluster["machine"]["disks"])
    small, large = random.choice((4, 64, 128, 1024)) * KIB, random.choice((4, 16, 64)) * MIB
    written = random.choice((256 * KIB, 4 * MIB, 16 * MIB, 64 * MIB))
    mixes = ({"small": small}, {"large": large}, {"small": small, "large": large}, {"writes": written})
    sizes = random.choice((*mixes, *mixes[2:], {"small": small, "writes": written}))
    busy = random.uniform(0.15, 0.55)
    pieces = width if "coding" in pangu else 3
    limits = {
        name: _max_rate(cluster, size, pieces) if name == "writes" else _max_read_rate(cluster, pangu, size)
        for name, size in sizes.items()
    }
    # Each load needs enough requests for a percentile, so none is over three times as frequent as another.
    shares = {name: min(limit, 3 * min(limits.values())) for name, limit in limits.items()}
    scale = busy / sum(shares[name] / limits[name] for name in sizes)
    loads, work_per_s = [], 0.0
    for name, size in sizes.items():
        load: Node = {"kind": "write", "file_size": f"{size // KIB}KiB"}
        if name != "writes":
            load = {"kind": "read", "read_size": f"{size // KIB}KiB"}
        else:
            load |= _fork(random).choice(({}, {}, {"overwrite_after": 20}, {"lifetime": "1s"}))
        if name == "small" and random.random() < 0.3:
            load["class"] = "online"
        arrival = {"kind": "poisson", "rate": f"{scale * shares[name]:.2f}/s"}
        loads.append(load | {"name": name, "start": f"{_START_S}s", "arrival": arrival})
        work_per_s += scale * shares[name] * (_WRITE_COST if name == "writes" else 1)
    scenario = _timed(_READS / work_per_s) | {"cluster": cluster, "pangu": pangu, "load": loads}
    if (rpc := _fork(random)).random() < 0.3:
        # Few and slow RPC threads, which small requests on SSDs can keep busy.
        scenario["kuafu"] = {"threads": rpc.choice((1, 2)), "cpu_per_message": f"{rpc.choice((100, 300))}us"}
    return scenario


def _timed(span_s: float, start_s: float = _START_S) -> Node:
    times_s = {"duration": start_s + span_s, "warmup": start_s + span_s / 8, "sample_every": (start_s + span_s) / 40}
    return {key: _seconds(value) for key, value in times_s.items()}


def _incident(random: Random) -> Node:
    """Reads while servers pause, crash or are repaired."""
    pangu, width = _storage(random, 0.3)
    if (degraded := _fork(random)).random() < 0.2:
        return _degraded_writes(degraded)
    if degraded.random() < 0.15:
        return _blocked_groups(degraded)
    cluster = _cluster(random, max(6, width + 2), (1, 2))
    pangu |= {"heartbeat": {"timeout": "30s"}, "dataset": _dataset(pangu, 50 * _servers(cluster))}
    size_bytes, machine = random.choice((64 * KIB, MIB, 8 * MIB, 32 * MIB)), _last_machine(cluster)
    fault = random.choice(
        (
            {"kind": "process-pause", "duration": "15s", "target": {"role": "pangu.chunkserver", "mode": "all"}},
            {"kind": "machine-crash", "duration": "20s", "target": {"machine": machine}},
            {"kind": "machine-loss", "target": {"machine": machine}},
            {"kind": "disk-fail", "target": {"disk": f"{machine}/d0"}},
            {"kind": "disk-slow", "factor": 2, "duration": "1m", "target": {"disk": f"{machine}/d0"}},
        )
    )
    rate = min(_READS / 120, random.uniform(0.1, 0.6) * _max_read_rate(cluster, pangu, size_bytes))
    arrival = {"kind": "poisson", "rate": f"{rate:.2f}/s"}
    load: Node = {"kind": "read", "name": "reads", "read_size": f"{size_bytes // KIB}KiB", "arrival": arrival}
    faults = [fault | {"at": "30s"}]
    if (variant := _fork(random)).random() < 0.3:
        del load["arrival"]
        load |= {"clients": 8, "think": _seconds(8 / rate)}
    if variant.random() < 0.25:
        faults.append(_draw_second_fault(variant, cluster, variant.uniform(35, 70)))
    return _timed(118) | {"cluster": cluster, "pangu": pangu, "load": [load], "faults": faults}


def _degraded_writes(random: Random) -> Node:
    """Writes while a server is down that has no spare, and the repair that completes them."""
    scheme = random.choice(("replicas-3", "rs-3-2", "rs-4-2"))
    cluster = _cluster(random, parse_redundancy(scheme).width, (2, 4), is_exact=True)
    pangu: Node = {"redundancy": scheme, "min_pieces": "k+1", "heartbeat": {"timeout": "10s"}}
    if scheme in _CODES:
        pangu["coding"] = {"on_write": True}
    load: Node = {
        "kind": "write",
        "name": "writes",
        "file_size": random.choice(("256KiB", "4MiB")),
        "start": f"{_START_S}s",
    }
    load["arrival"] = {"kind": "poisson", "rate": "2/s"}
    fault = {"kind": "machine-crash", "at": "30s", "duration": "40s", "target": {"machine": _last_machine(cluster)}}
    return _timed(118) | {"cluster": cluster, "pangu": pangu, "load": [load], "faults": [fault]}


def _blocked_groups(random: Random) -> Node:
    """Reads and writes while two servers are down, so that some placement groups are below their minimum."""
    scheme = random.choice(("replicas-3", "rs-2-2", "rs-3-2"))
    cluster = _cluster(random, parse_redundancy(scheme).width + 3, (1, 2), is_exact=True)
    pangu: Node = {
        "redundancy": scheme,
        "placement": {"kind": "crush", "balancer": True},
        "min_pieces": "k+1",
        "heartbeat": {"timeout": "10s"},
    }
    if scheme != "replicas-3":
        pangu["coding"] = {"on_write": True}
    pangu["dataset"] = _dataset(pangu, 200 * _servers(cluster))
    common: Node = {"start": f"{_START_S}s", "arrival": {"kind": "poisson", "rate": "4/s"}}
    reads = common | {"kind": "read", "name": "reads", "read_size": "64KiB"}
    writes = common | {"kind": "write", "name": "writes", "file_size": "256KiB"}
    machines = [f"r{cluster['racks'] - back}/m0" for back in (1, 2)]
    fault = {"kind": "machine-crash", "at": "20s", "duration": "70s", "target": {"machine": machines, "mode": "all"}}
    return _timed(118) | {"cluster": cluster, "pangu": pangu, "load": [reads, writes], "faults": [fault]}


def _saturation(random: Random) -> Node:
    """A closed loop of clients, which runs into whatever limits the cluster."""
    cluster = _cluster(random, 4, (1, 2, 4))
    pangu: Node = {"redundancy": "replicas-3"}
    pangu["dataset"] = _dataset(pangu, 40 * _servers(cluster) * cluster["machine"]["disks"])
    size_bytes, is_write = random.choice((32, 128, 128, 1024, 8192)) * KIB, random.random() < 0.25
    # A link that is bypassed shows only where it should be the limit, so most of these clusters have a narrow one.
    narrow_mbit = _max_rate(cluster, size_bytes, 1) * size_bytes * 8 / 1e6 / 4
    match random.choice(("none", "uplink", "uplink", "zone link")):
        case "uplink":
            cluster["network"] = {"kind": "tree", "uplink": f"{max(10, narrow_mbit / cluster['racks']):.0f}Mbit/s"}
        case "zone link":
            cluster["racks"] = 3 * math.ceil(cluster["racks"] / 3)
            cluster["zones"] = {"count": 3, "bandwidth": f"{max(10, narrow_mbit / 3):.0f}Mbit/s"}
    load = {
        "kind": "write" if is_write else "read",
        "name": "clients",
        "file_size" if is_write else "read_size": f"{size_bytes // KIB}KiB",
        "class": random.choice(("online", "normal")),
        "clients": random.choice((8, 16) if is_write else (16, 48)),
        "start": f"{_START_S}s",
    }
    span_s = _READS / (_WRITE_COST if is_write else 2) / _max_rate(cluster, size_bytes, 3 if is_write else 1)
    if is_write and _servers(cluster) >= 5 and _fork(random).random() < 0.4:
        pangu |= {"redundancy": "rs-3-2", "coding": {"on_write": True}}
    if "zones" in cluster and not is_write:
        # With a replica in each zone no read would leave its own.
        pangu["redundancy"] = "replicas-1"
    # New clients first open their sessions and connections, which takes a few syncs and round trips.
    disk = DISKS[cluster["machine"]["disk"]]
    startup_s = 0.03 + 12 * (disk.seek + disk.sync_latency) / 1e9
    if latency := cluster.get("zones", {}).get("latency"):
        # Seven round trips pass before a first reply, and three for each server that a client meets.
        startup_s += (7 + 3 * _servers(cluster)) * 2 * parse_duration(latency) / 1e9
    scenario = _timed(span_s, _START_S + startup_s) | {"cluster": cluster, "pangu": pangu, "load": [load]}
    if (slow := _fork(random)).random() < 0.3:
        fault = {"kind": "disk-slow", "factor": slow.choice((3, 10)), "target": {"disk": f"{_last_machine(cluster)}/d0"}}
        scenario["faults"] = [fault | {"at": _seconds(_START_S + startup_s + span_s / 3)}]
    return scenario


def _copies(random: Random) -> Node:
    """A repair, a replacement, a drain or an addition, without clients."""
    pangu, width = _storage(random, 0.5)
    event = random.choice(("machine-loss", "disk-fail", "replace", "replace", "drain", "drain", "add"))
    has_no_spare = event == "replace" and random.random() < 0.7
    disks = (1, 1, 1, 2, 4) if has_no_spare else (1, 4, 12, 24) if event == "drain" else (1, 2, 4, 12, 24)
    cluster = _cluster(random, max(3, width) if has_no_spare else max(6, width + 2), disks, is_exact=has_no_spare)
    if event == "disk-fail" and pangu["redundancy"] in _CODES and random.random() < 0.6:
        # Fewer hosts than pieces.
        cluster = _cluster(random, random.choice((3, 4)), (4, 6), is_exact=True)
    elif random.random() < 0.15:
        cluster["network"] = cluster.get("network", {"kind": "tree"}) | {"core": "1000Mbit/s"}
    machine, disk_count = _last_machine(cluster), cluster["machine"]["disks"]
    if disk_count >= 12 and random.random() < 0.7:
        # A dense server as it is usually built. A narrow network would hide how its disks are used.
        cluster["machine"] |= {"disk": "hdd-4tb", "nic": "25000Mbit/s"}
        cluster.pop("network", None)
    chunk_bytes = random.choice((64, 64, 256)) * MIB
    per_server = max(100, 20 * disk_count)
    scenario: Node = {"duration": "15m", "sample_every": "15s", "cluster": cluster, "pangu": pangu}
    if event == "drain":
        kind = random.choice(("machine-drain", "machine-decommission"))
        scenario["operations"] = [{"kind": kind, "at": "20s", "target": {"machine": machine}}]
    elif event == "add":
        scenario["operations"] = [{"kind": "machine-add", "at": "20s", "target": {"machine": machine}}]
        pangu["rebalance"] = random.choice(("threshold", "greedy", "two-choices"))
    else:
        fault: Node = {"kind": "machine-loss", "at": "20s", "target": {"machine": machine}}
        if event == "disk-fail" or (event == "replace" and random.random() < 0.7):
            fault |= {"kind": "disk-fail", "target": {"disk": f"{machine}/d0"}}
            per_server = 100 * disk_count
        if event == "replace":
            fault["replace_after"] = random.choice(("1s", "1m"))
        scenario["faults"] = [fault]
        tuned = ({"rate": "200MB/s"}, {"per_server": 4}, {"per_cluster": 100}, {"dispatch_cost": "100ms"})
        pangu["repair"] = random.choice(({}, {}, {}, *tuned))
        if _fork(_fork(random)).random() < 0.2:
            pangu["repair"] = pangu["repair"] | {"dispatch_cost": "100ms", "object_size": "4MiB"}
            if "crush" in str(pangu.get("placement")):
                pangu["repair"]["map_interval"] = "1s"
    if event == "add" or random.random() < 0.5:
        # Disks that are 40 % full, so that the choice of targets shows in their fill.
        model = DISKS[cluster["machine"]["disk"]].model_dump(mode="json", exclude_defaults=True)
        cluster["machine"]["disk"] = model | {"capacity": f"{per_server * chunk_bytes / 0.4 / disk_count / MIB:.0f}MiB"}
    pangu |= {"chunk_size": f"{chunk_bytes // MIB}MiB", "heartbeat": {"timeout": "30s"}}
    pangu["dataset"] = _dataset(pangu, per_server * _servers(cluster), chunk_bytes)
    if (second := _fork(random)).random() < 0.35:
        scenario.setdefault("faults", []).append(_draw_second_fault(second, cluster, second.uniform(22, 70)))
    return scenario


def _large(random: Random) -> Node:
    """A repair that is too large for the explicit model, often with fewer weighted rows than slots."""
    pangu, width = _storage(random, 0.5)
    # With one rack for each piece, a whole repair enters one rack.
    racks = random.choice((max(3, width), max(3, width), width + 3, 12, 18))
    machine: Node = {
        "disks": random.choice((4, 12)),
        "disk": random.choice(("hdd-12tb", "nvme-8tb")),
        "nic": random.choice(("10000Mbit/s", "25000Mbit/s")),
    }
    cluster: Node = {"racks": racks, "machines_per_rack": random.choice((4, 8, 12)), "machine": machine}
    cluster["network"] = {"kind": "tree", "uplink": f"{random.choice((4000, 20_000, 100_000))}Mbit/s"}
    if racks % 3 == 0 and random.random() < 0.3:
        cluster["zones"] = {"count": 3, "bandwidth": "10000Mbit/s"}
    disk_count = _servers(cluster) * machine["disks"]
    pangu |= {
        "model": "batched",
        "heartbeat": {"timeout": "30s"},
        "max_pieces": disk_count * random.choice((24, 64, 128)),
    }
    pangu["dataset"] = _dataset(pangu, max(700_000, disk_count * random.choice((1000, 4000))))
    pangu["repair"] = random.choice(({}, {}, {"rate": "200MB/s"}, {"per_server": 8}))
    lost = random.choice(({"disk": f"{_last_machine(cluster)}/d0"}, {"machine": _last_machine(cluster)}))
    faults = [{"kind": "disk-fail" if "disk" in lost else "machine-loss", "at": "20s", "target": lost}]
    if random.random() < 0.3:
        faults.append(_draw_second_fault(random, cluster, random.uniform(22, 70)))
    return {"duration": "1d", "sample_every": "30m", "cluster": cluster, "pangu": pangu, "faults": faults}


def _placement(random: Random) -> Node:
    """A large dataset, which is only placed."""
    pangu, width = _storage(random, 0.5)
    cluster = _cluster(random, max(10, width + 2), (12,))
    cluster["machine"]["disk"] = "hdd-12tb"
    pangu |= {"model": "batched", "dataset": _dataset(pangu, random.uniform(1e6, 5e6))}
    return {"duration": "1s", "cluster": cluster, "pangu": pangu}


def _shuffle(random: Random) -> Node:
    """One job whose time goes into its shuffle."""
    cluster = _cluster(random, 8, (2, 4))
    servers, task = _servers(cluster), {"time": "1s", "resources": {"cpu": 1, "memory": "1GiB"}}
    cluster["machine"]["cores"] = 4
    output = {"bytes": f"{random.choice((1, 2, 4))}GB"}
    tasks = {
        "map": task | {"instances": servers * random.choice((2, 3, 6)), "output": output},
        "reduce": task | {"instances": servers * random.choice((1, 2, 3)), "after": "map"},
    }
    load = {"kind": "fuxi-jobs", "name": "sort", "clients": 1, "limit": 1, "jobs": [{"name": "sort", "tasks": tasks}]}
    # Little, some or all of the output is cached.
    cluster["machine"]["memory"] = random.choice(("12GiB", "16GiB", "96GiB"))
    return {"duration": "20m", "sample_every": "20s", "cluster": cluster, "fuxi": {}, "load": [load]}


def _scheduling(random: Random) -> Node:
    """A stream of jobs under any scheduling policy: with spare capacity, in overload, or with a fault."""
    racks, per_rack, cores = random.choice((4, 5)), random.choice((2, 3, 4)), random.choice((8, 16))
    machine = {"cores": cores, "memory": f"{4 * cores}GiB", "disks": 2, "disk": "ssd-1tb"}
    cluster = {"racks": racks, "machines_per_rack": per_rack, "machine": machine, "clients": {"machines": 2}}
    total_cores = racks * per_rack * cores
    schedule: Node = {"fairness": random.choice(list(FAIRNESS))}
    schedule["backfill"] = random.choice(("easy", "easy", "none", "greedy"))
    options = {"master_share": (0.05, 1.0), "machine_choice": ("pack",)}
    options |= {"reserve_after": ("1s", "1m")} if schedule["backfill"] == "easy" else {}
    schedule |= {key: random.choice(values) for key, values in options.items() if random.random() < 0.35}
    if schedule["fairness"] == "quota-share" or random.random() < 0.3:
        capped = random.choice(({}, {"maximum": 0.7}))
        schedule["groups"] = [{"name": "g0", "minimum": 0.6}, {"name": "g1", "minimum": 0.3} | capped]
    gang_share, priorities = random.choice((0, 0, 0.3, 1)), random.choice(((0,), (0,), (0, 0, 1)))
    jobs, work_s = [], 0.0
    for number in range(6):
        tasks, core_s = _tasks(random, total_cores, gang_share)
        job = {"name": f"j{number}", "tasks": tasks, "priority": random.choice(priorities)}
        jobs.append(job | ({"group": f"g{number % 2}"} if "groups" in schedule else {}))
        work_s += core_s * _JOBS / 6 / total_cores
    state = random.choice(("spare", "spare", "overload", "fault"))
    span_s = work_s / random.uniform(*{"spare": (0.15, 0.5), "overload": (0.9, 2), "fault": (0.3, 1.2)}[state])
    load = {"kind": "fuxi-jobs", "name": "jobs", "start": "10s", "limit": _JOBS, "jobs": jobs}
    load["arrival"] = {"kind": "poisson", "rate": f"{_JOBS / span_s:.4f}/s"}
    # Long enough for all jobs to end.
    duration_s = round(2 * span_s + 4 * work_s + 1800)
    scenario: Node = {"duration": _seconds(duration_s), "sample_every": _seconds(duration_s / 40), "cluster": cluster}
    if state == "fault":
        one, rack = {"machine": _last_machine(cluster)}, {"rack": f"r{racks - 1}"}
        fault: Node = random.choice(
            (
                {"kind": "machine-loss", "target": one},
                {"kind": "machine-crash", "duration": "15s", "target": one},
                {"kind": "machine-slow", "factor": 5, "duration": "10m", "target": one},
                {"kind": "rack-power-loss", "duration": "3m", "target": rack},
                {"kind": "switch-loss", "duration": random.choice(("15s", "2m")), "target": rack},
            )
        )
        scenario["faults"] = [fault | {"at": _seconds(10 + span_s / 2)}]
    if schedule["backfill"] != "none" and random.random() < 0.3:
        schedule["backfill_every"] = random.choice(("1s", "30s"))
    if random.random() < 0.4:
        _add_checkpoints(random, jobs)
    retries = random.choice(({}, {}, {"backoff": "20s"}, {"backoff": "5s", "backoff_max": "1m"}))
    return scenario | {"fuxi": {"schedule": schedule, "jobs": retries}, "load": [load]}


def _add_checkpoints(random: Random, jobs: list[Node]) -> None:
    """Give each task checkpoints, at an interval below the shortest mean time of a task."""
    for job in jobs:
        for task in job["tasks"].values():
            task["checkpoint_every"] = _seconds(random.uniform(3, 4.5))
            task["checkpoint_cost"] = random.choice(("0s", "300ms"))
            task["restore_cost"] = random.choice(("0s", "2s"))


def _tasks(random: Random, total_cores: int, gang_share: float) -> tuple[Node, float]:
    """Return a graph of tasks, none wider than a third of the cluster, and their work in core-seconds."""
    tasks: Node = {}
    core_s = 0.0
    for name in "abcd"[: random.randint(1, 4)]:
        cpu, mean_s = random.choice((0.5, 1, 1, 2, 4)), random.uniform(5, 60)
        uniform = {"kind": "uniform", "low": _seconds(mean_s / 2), "high": _seconds(1.5 * mean_s)}
        tailed = {"kind": "lognormal", "median": _seconds(mean_s / math.exp(0.5**2 / 2)), "sigma": 0.5}
        task: Node = {
            "instances": random.randint(1, min(24, int(total_cores / 3 / cpu))),
            "time": random.choice((_seconds(mean_s), _seconds(mean_s), _seconds(mean_s), uniform, tailed)),
            "resources": {"cpu": cpu, "memory": f"{random.choice((1, 2, 6)) * cpu:g}GiB"},
            "after": random.sample(sorted(tasks), random.randint(0, min(2, len(tasks)))),
        }
        if random.random() < gang_share:
            task |= {"gang": True} | ({"requested_time": _seconds(2 * mean_s)} if random.random() < 0.7 else {})
        else:
            task |= random.choice(({}, {}, {}, {"workers": random.randint(2, 6)}, {"failures": 0.03}))
        tasks[name] = task
        core_s += task["instances"] * cpu * mean_s
    return tasks, core_s


def _service(random: Random, name: str) -> Node:
    """One service under an open or closed load, sometimes with a crash."""
    cluster = _cluster(random, 8, (2, 4))
    cluster["machine"] |= {"cores": 32, "memory": "128GiB"}
    start_s, span_s = 20, 40
    pace: Node = {"arrival": {"kind": "poisson", "rate": f"{random.randint(4, 8)}/s"}}
    if random.random() < 0.5:
        pace = {"clients": random.choice((2, 4)), "think": "400ms"}
    scenario: Node = _timed(span_s, start_s) | {"name": name, "cluster": cluster} | SERVICES[name](random, pace)
    for load in scenario.get("load", ()):
        load |= {"name": "users", "start": f"{start_s}s"}
    if random.random() < 0.4:
        machine = f"r{random.randrange(cluster['racks'])}/m{random.randrange(cluster['machines_per_rack'])}"
        scenario["faults"] = [{"kind": "machine-crash", "at": "30s", "duration": "15s", "target": {"machine": machine}}]
    return scenario


def _mix(random: Random, *operations: str) -> Node:
    return {name: random.randint(1, 4) for name in random.sample(operations, random.randint(1, 2))}


def _sections(*names: str) -> Node:
    return {name: {} for name in names}


def _ots(random: Random, pace: Node) -> Node:
    ots = {"workers": 2, "tables": [{"name": "usertable", "records": 5000, "partitions": 4}]}
    ots["storage"] = _fork(random).choice(({}, {"cache": "512KiB"}, {"cold_start": True}))
    load = {"kind": "ycsb", "workload": random.choice("abce")}
    return {
        "pangu": {"dataset": {"bytes": "256MiB", "file_size": "16MiB"}},
        "fuxi": {},
        "ots": ots,
        "load": [load | pace],
    }


def _oss(random: Random, pace: Node) -> Node:
    size = random.choice(("16kB", "500kB", "4MB"))
    load = {"kind": "objects", "size": size, "objects": 20, "ratios": _mix(random, "get", "put", "head")}
    return _sections("pangu", "fuxi", "ots", "oss") | {"load": [load | pace]}


def _rds(random: Random, pace: Node) -> Node:
    database = {"name": "db", "standby": random.random() < 0.7, "dataset": {"kind": "tpcc", "warehouses": 1}}
    database["storage"] = _fork(random).choice(({}, {"buffer": "16MiB"}, {"cold_start": True}))
    weights = _mix(random, "payment", "new_order", "order_status")
    load = {"kind": "rds-oltp", "database": "db", "terminal_waits": False, "weights": weights}
    variant = _fork(random)
    database["local_disk"] = variant.random() < 0.4
    if variant.random() < 0.25:
        database["dataset"] = {"kind": "records", "record": variant.choice(("1kB", "100kB"))}
        load["weights"] = {"insert_record": 1}
    return _sections("pangu", "fuxi", "ecs") | {"rds": {"databases": [database]}, "load": [load | pace]}


def _ecs(random: Random, _: Node) -> Node:
    load = {"kind": "ecs-instances", "clients": random.randint(2, 5), "lifetime": "1h", "disk_writes": 1}
    if random.random() < 0.5:
        load |= {"changes": {"migrate": 1}, "change_every": "15s"}
    return _sections("pangu", "fuxi", "ecs") | {"load": [load]}


def _odps(random: Random, _: Node) -> Node:
    odps, queries = draw_warehouse(random)
    load = {"kind": "odps-queries", "clients": 2, "limit": 4, "queries": queries}
    return _sections("pangu", "fuxi") | {"duration": "5m", "odps": odps, "load": [load]}


def _ace(random: Random, pace: Node) -> Node:
    steps = [{"kind": "compute", "time": {"kind": "exponential", "mean": f"{random.randint(20, 100)}ms"}}]
    application = {"name": "shop", "instances": 2, "pages": {"home": {"steps": steps}}}
    load = {"kind": "web", "application": "shop"} | pace
    return _sections("pangu", "fuxi", "ecs") | {"ace": {"applications": [application]}, "load": [load]}


def _nuwa(random: Random, pace: Node) -> Node:
    load = {"kind": "nuwa", "ratios": _mix(random, "get", "put"), "value_size": random.choice(("1KiB", "512KiB"))}
    # As in the presets of etcd and ZooKeeper.
    products: tuple[Node, ...] = (
        {},
        {"extends_sessions": True, "apply_cpu": "20us"},
        {"log": {"detects_exit": True, "election_delay": "400ms"}},
    )
    return {"nuwa": {"servers": random.choice((3, 5))} | _fork(random).choice(products), "load": [load | pace]}


def _draw_data_job(random: Random, input_bytes: int) -> Node:
    """Return a job that scans a part of the dataset, joins it, and stores the result."""
    worker = {
        "resources": {"cpu": random.choice((2, 6)), "memory": "2GB"},
        "time": {"kind": "uniform", "low": "1s", "high": "3s"},
    }
    scan: Node = {
        "input": {"bytes": f"{input_bytes}B", "split": random.choice(("64MiB", "256MiB"))},
        "rate": random.choice(("50MB/s", "400MB/s")),
        "output": {"ratio": random.choice((0.3, 1.0)), "to": random.choice(("local", "local", "local", "pangu"))},
    }
    edge = (
        random.choice(({}, {}, {"pattern": "one-to-one"}, {"mode": "stream"})) if scan["output"]["to"] == "local" else {}
    )
    join: Node = {
        "instances": random.choice((4, 8)),
        "after": {"scan": edge},
        "rate": "200MB/s",
        "output": {"ratio": 0.5},
    }
    tasks: Node = {"scan": scan, "join": join}
    if random.random() < 0.4:
        tasks["lookup"] = {"input": {"bytes": "128MiB"}, "output": {"ratio": 0.5}}
        join["after"]["lookup"] = {"pattern": "broadcast"}
    if random.random() < 0.3:
        join["sort"] = {"memory": "2%"}
    tasks["store"] = {"instances": 2, "after": "join", "output": {"to": "pangu", "ratio": 1.0}}
    return {"name": "etl", "tasks": {name: task | worker for name, task in tasks.items()}}


def _platform(random: Random) -> Node:
    """Draw jobs with data beside a repair, and sometimes readers and monitoring."""
    cluster = _cluster(random, 15, disks=(2, 4))
    pangu: Node = {
        "dataset": {"bytes": "48GiB", "file_size": "768MiB"},
        "heartbeat": {"timeout": "10s"},
        "repair": {"rate": random.choice(("25MB/s", "100MB/s"))},
    }
    if random.random() < 0.3:
        pangu |= {"redundancy": random.choice(_CODES[:2]), "coding": {"on_write": random.random() < 0.7}}
    else:
        pangu["placement"] = random.choice(("pangu", "rack-spread", "hdfs", "crush"))
    job = _draw_data_job(random, random.choice((1, 2)) << 30)
    loads: list[Node] = [{"kind": "fuxi-jobs", "name": "etl", "start": "2s", "clients": 5, "limit": 10, "jobs": [job]}]
    if random.random() < 0.4:
        pace = {"start": "2s", "stop": "40s", "arrival": {"kind": "poisson", "rate": "60/s"}}
        loads.append({"kind": "read", "name": "serving", "class": "online", "read_size": "64KiB"} | pace)
    machine = _last_machine(cluster)
    fault = random.choice(
        (
            {"kind": "machine-loss", "target": {"rack": machine.partition("/")[0], "mode": "all"}},
            {"kind": "machine-loss", "target": {"machine": machine}},
            {"kind": "disk-fail", "target": {"disk": f"{machine}/d1"}},
        )
    )
    scenario = {"duration": "20m", "sample_every": "20s", "cluster": cluster, "pangu": pangu, "fuxi": {}, "load": loads}
    if random.random() < 0.3:
        scenario["shennong"] = {}
    return scenario | {"faults": [fault | {"at": f"{random.randint(6, 20)}s"}]}


def _dayu(random: Random, _: Node) -> Node:
    release = {"module": "kuafu", "version": "1.1", "size": f"{random.choice((50, 400))}MB"}
    command = {"kind": "upgrade", "at": "25s", "versions": {"kuafu": "1.1"}}
    dayu = {"releases": [release], "commands": [command]}
    return _sections("pangu", "shennong") | {"duration": "15m", "sample_every": "20s", "dayu": dayu}


SERVICES: dict[str, Callable[[Random, Node], Node]] = {
    service.__name__.strip("_"): service for service in (_ots, _oss, _rds, _ecs, _odps, _ace, _nuwa, _dayu)
}
_FAMILIES: tuple[Callable[..., Node], ...] = (
    _requests, _copies, _service, _saturation, _copies, _requests, _incident, _service, _copies, _shuffle,
    _requests, _copies, _service, _saturation, _copies, _requests, _incident, _service, _copies, _placement,
    _scheduling, _scheduling, _large, _large, *[draw_load_scenario] * 10, _platform, draw_saturated_repair,
    draw_data_jobs, draw_repair_with_classes, draw_repair_without_classes,
)  # fmt: skip

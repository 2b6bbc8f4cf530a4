"""Roomy scenarios with a client load or jobs, for each system and model, and the settings that can bind them."""

from functools import partial
from random import Random
from typing import Any

from feitian_sim.kernel.measures.remedy import Remedy
from tests.tools.bottlenecks.planting import Family
from tests.tools.bottlenecks.settings import Node, set_value

_DISK = "cluster.machine.disk"
_READY_S = 25
_ECS: Node = {"images": {"linux": {"size": "16MiB", "boot_read": "4MiB", "boot_cpu": "500ms"}}}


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


def _draw_ssd_cluster(random: Random, **machine: Any) -> Node:
    cluster = _draw_cluster(random, **machine)
    cluster["machine"]["disk"]["half_duplex"] = False
    return cluster


def _draw_files(kind: str, model: str, random: Random) -> Node:
    size = {"read_size" if kind == "read" else "file_size": random.choice(("1MiB", "2MiB"))}
    return {
        "duration": "1300ms",
        "warmup": "1100ms",
        "cluster": random.choice((_draw_cluster, _draw_ssd_cluster))(random),
        "kuafu": {"threads": 4},
        "pangu": {"model": model, "dataset": {"bytes": "2GiB"}, "request": {f"{kind}_cost": "500us"}},
        "load": [{"kind": kind, "start": "1s", "clients": 16, "think": "500us"} | size],
    }


def _draw_small_reads(random: Random) -> Node:
    return {
        "duration": "1040ms",
        "warmup": "1020ms",
        "cluster": _draw_ssd_cluster(random) | {"machines_per_rack": 1},
        "kuafu": {"threads": 4},
        "pangu": {"dataset": {"bytes": "512MiB"}, "admission": {"threads": 16}},
        "load": [{"kind": "read", "start": "1010ms", "read_size": random.choice(("4KiB", "8KiB")), "clients": 16}],
    }


def _draw_calls(random: Random) -> Node:
    load = {
        "kind": "rpc",
        "callers": {"machines": ["r0/m0"]},
        "servers": {"machines": ["r1/m0"]},
        "outstanding": 16,
        "service": f"{random.choice((5, 10))}us",
        "think": "20us",
        "request_size": random.choice(("2KiB", "4KiB")),
    }
    return {
        "duration": "25ms",
        "warmup": "10ms",
        "cluster": _draw_cluster(random),
        "kuafu": {"threads": 8, "window": "128KiB", "cpu_per_message": "30us"},
        "load": [load],
    }


def _draw_nuwa(operation: str, random: Random) -> Node:
    load = {"kind": "nuwa", "start": "1s", "ratios": {operation: 1}, "clients": 8, "outstanding": 3, "files": 20}
    return {
        "duration": "1030ms" if operation == "get" else "1080ms",
        "warmup": "1010ms",
        "cluster": _draw_ssd_cluster(random),
        "kuafu": {"threads": 4},
        "nuwa": {"servers": 3, "read_cpu": "200us", "write_cpu": "200us", "log": {"batch_commands": 16, "window": 2}},
        "load": [load],
    }


def _draw_jobs(model: str, random: Random) -> Node:
    resources = {"cpu": 1, "memory": "4GiB", "virtual": {"slots": 1}}
    task = {
        "instances": random.choice((32, 48)),
        "time": f"{random.choice((4, 8))}s",
        "workers": 48,
        "resources": resources,
    }
    job = {"name": "job", "tasks": {"work": task}}
    return {
        "duration": "10m",
        "cluster": _draw_cluster(random, cores=32, memory="256GiB") | {"machines_per_rack": 1},
        "fuxi": {
            "model": model,
            "resources": {"virtual": {"slots": 32}},
            "schedule": {"groups": [{"name": "team", "maximum": 0.9}]},
        },
        "load": [{"kind": "fuxi-jobs", "start": "15s", "clients": 1, "limit": 1, "jobs": [job]}],
    }


def _draw_platform(random: Random, load: Node, *, seconds: float, **sections: Node) -> Node:
    """Return a scenario whose load runs for ``seconds`` once every service is ready."""
    return {
        "duration": f"{_READY_S + seconds:g}s",
        "warmup": f"{_READY_S + seconds / 5:g}s",
        "cluster": _draw_ssd_cluster(random, cores=32, memory="128GiB") | {"racks": 4, "machines_per_rack": 1},
        "nuwa": {"servers": 3},
        "kuafu": {"threads": 8},
        "pangu": {"dataset": {"bytes": "256MiB", "file_size": "16MiB"}},
        "fuxi": {},
        **sections,
        "load": [{"start": f"{_READY_S}s"} | load],
    }


def _draw_service(random: Random) -> Node:
    role = {"instances": 2, "threads": 8, "service": f"{random.choice((4, 8))}ms", "resources": {"cpu": 8}}
    service = {"name": "s", "roles": {"server": role}, "partitions": {"keys": 100, "count": 2}}
    load = {
        "kind": "fuxi-service",
        "service": service,
        "start": "0s",
        "warm": f"{_READY_S}s",
        "clients": 16,
        "think": "1ms",
    }
    return _draw_platform(random, load, seconds=0.3)


def _draw_tables(random: Random) -> Node:
    tables = [{"name": "usertable", "records": 400, "partitions": 4}]
    ots = {"workers": 2, "threads": 8, "tables": tables, "cost": {"read": "2ms", "write": "2ms"}}
    load = {"kind": "ycsb", "workload": random.choice("ab"), "clients": 16}
    return _draw_platform(random, load, seconds=0.15, ots=ots)


def _draw_objects(random: Random) -> Node:
    size = random.choice(("128kB", "256kB"))
    load = {"kind": "objects", "objects": 20, "size": size, "ratios": {"get": 3, "put": 1}, "clients": 12}
    oss = {"servers": 2, "request_cpu": "4ms", "digest_rate": "100MB/s", "admission": {"threads": 16}}
    return _draw_platform(random, load, seconds=0.25, ots={"workers": 2}, oss=oss)


def _draw_instances(random: Random) -> Node:
    load = {"kind": "ecs-instances", "arrival": {"kind": "constant", "rate": "1/s"}, "lifetime": "1m"}
    return _draw_platform(random, load, seconds=16, ecs=_ECS | {"quota": {"instances": 64, "cores": 128}})


def _draw_database(random: Random) -> Node:
    database = {
        "name": "db",
        "cores": 8,
        "dataset": {"kind": "records", "count": 1024},
        "transactions": {"statement_cpu": f"{random.choice((2, 3))}ms", "commit_cpu": "2ms"},
        "admission": {"threads": 16},
    }
    load = {"kind": "rds-oltp", "database": "db", "clients": 8, "terminal_waits": False, "weights": {"insert_record": 1}}
    return _draw_platform(random, load, seconds=0.25, ecs=_ECS, rds={"databases": [database]})


def _draw_queries(random: Random) -> Node:
    table = {"name": "t", "rows": random.choice((1, 2)) * 10**6, "columns": "k BIGINT", "files": 1}
    odps = {"tables": [table], "compile": "500ms", "projects": {"default": {"queries": 4}}}
    load = {"kind": "odps-queries", "queries": {"sum": "SELECT sum(k) FROM t"}, "clients": 5, "limit": 5}
    return _draw_platform(random, load, seconds=120, odps=odps) | {"warmup": "0s"}


def _draw_pages(random: Random) -> Node:
    steps = [{"kind": "compute", "time": f"{random.choice((3, 6))}ms"}, {"kind": "sleep", "time": "10ms"}]
    application = {"name": "app", "instances": 4, "threads": 16, "pages": {"home": {"steps": steps}}}
    application["versions"] = [{"version": "1", "slowdown": 1.0}]
    load = {"kind": "web", "application": "app", "clients": 16, "think": "2ms"}
    return _draw_platform(random, load, seconds=0.5, ecs=_ECS, ace={"applications": [application]})


def _draw_cached_reads(random: Random) -> Node:
    scenario = _draw_files("read", "batched", random)
    scenario["cluster"]["machine"]["disk"] |= {"seek": "8ms", "read_bandwidth": "100MB/s", "half_duplex": True}
    return set_value(scenario, "pangu.page_cache", "4GiB")


def _draw_single_writer(random: Random) -> Node:
    return set_value(_draw_files("write", "explicit", random), "load[0].clients", 1)


def _draw_committed_writes(model: str, random: Random) -> Node:
    scenario = _draw_files("write", model, random) | {"cluster": _draw_cluster(random)}
    scenario = set_value(scenario, f"{_DISK}.seek", "500us")
    return set_value(set_value(scenario, "load[0].file_size", "128KiB"), "pangu.commit_seeks", 1)


def _draw_inbox(random: Random) -> Node:
    return set_value(_draw_service(random), "kuafu.inbox", "16KiB")


def _draw_gpu_jobs(random: Random) -> Node:
    scenario = set_value(_draw_jobs("explicit", random), "cluster.machine.gpus", 16)
    return set_value(scenario, f"{_TASK}.resources.gpu", 1)


def _draw_shuffle(random: Random) -> Node:
    cluster: Node = _draw_cluster(random, cores=4, disks=1) | {"machines_per_rack": 3}
    cluster["machine"]["disk"]["read_bandwidth"] = "20MB/s"
    tasks = {
        "map": {"instances": 8, "time": "100ms", "resources": {"cpu": 3}, "output": {"bytes": "200MB"}},
        "reduce": {"instances": 1, "time": "100ms", "after": "map"},
    }
    scenario = set_value(_draw_jobs("explicit", random), "load[0].jobs[0].tasks", tasks)
    return scenario | {"cluster": cluster, "fuxi": {"jobs": {"shuffle": {"fetches": 8, "page_cache": False}}}}


def _draw_cached_rows(random: Random) -> Node:
    scenario = set_value(_draw_tables(random), "load[0].workload", "c")
    scenario["cluster"]["machine"]["disk"] |= {"seek": "8ms", "half_duplex": True}
    return set_value(scenario, "ots.storage", {"cache": "256KiB", "block": "4KiB"})


def _draw_flushed_rows(random: Random) -> Node:
    scenario = set_value(_draw_tables(random), "load[0].workload", "a")
    scenario["pangu"]["log"] = {"propose_cpu": "20ms"}
    scenario["ots"] |= {"cost": {"read": "10ms", "write": "10ms"}, "storage": {"memtable": "8KiB"}}
    return scenario | {"duration": f"{_READY_S + 0.6}s"}


def _draw_large_objects(random: Random) -> Node:
    load = {"kind": "objects", "objects": 2, "size": "2MiB", "ratios": {"put": 1}, "clients": 1}
    oss = {"servers": 2, "request_cpu": "1ms", "digest_rate": "10MB/s", "client": {"part": "256KiB", "parallel": 8}}
    return _draw_platform(random, load, seconds=1, ots={"workers": 2}, oss=oss)


def _draw_full_hosts(random: Random) -> Node:
    return set_value(_draw_instances(random), "load[0].arrival.rate", "2/s")


def _draw_commits(random: Random) -> Node:
    scenario = set_value(_draw_database(random), f"{_DISK}.sync_latency", "5ms")
    return set_value(scenario, "load[0].clients", 16)


def _draw_orders(transaction: str, random: Random) -> Node:
    scenario = set_value(_draw_database(random), "load[0].weights", {transaction: 1})
    scenario["rds"]["databases"][0] |= {"dataset": {"kind": "tpcc", "warehouses": 8}, "storage": {"buffer": "2GiB"}}
    return scenario


def _draw_cached_orders(random: Random) -> Node:
    scenario = set_value(_draw_orders("order_status", random), f"{_DATABASE}.dataset.warehouses", 1)
    scenario = set_value(scenario, f"{_DATABASE}.storage.buffer", "128MiB")
    scenario["cluster"]["machine"]["disk"] |= {"seek": "8ms", "half_duplex": True}
    return scenario


_LINKS = "cluster.machine.nic cluster.network.uplink cluster.clients.nic cluster.clients.uplink"
_TASK = "load[0].jobs[0].tasks.work"
_ROLE = "load[0].service.roles.server"
_DATABASE = "rds.databases[0]"
_APPLICATION = "ace.applications[0]"
_READS = _list_knobs(
    capacities=f"{_DISK}.read_bandwidth {_LINKS} load[0].clients", costs=f"{_DISK}.seek kuafu.cpu_per_message"
)
_WRITES = _list_knobs(
    capacities=f"{_DISK}.write_bandwidth {_LINKS} load[0].clients", costs=f"{_DISK}.seek {_DISK}.sync_latency"
)
_SMALL_READS = _list_knobs(
    capacities=f"{_DISK}.read_bandwidth pangu.admission.threads cluster.machine.nic load[0].clients",
    costs=f"{_DISK}.seek kuafu.cpu_per_message",
)
_CALLS = _list_knobs(
    capacities="kuafu.threads kuafu.window cluster.machine.nic cluster.network.uplink load[0].outstanding",
    costs="kuafu.cpu_per_message kuafu.send_cpu load[0].service",
)
_NUWA_READS = _list_knobs(
    capacities="cluster.machine.cores cluster.machine.nic load[0].clients", costs="kuafu.cpu_per_message"
)
_NUWA_WRITES = _list_knobs(
    capacities=f"nuwa.log.batch_commands nuwa.log.batch_bytes {_DISK}.write_bandwidth "
    "cluster.machine.nic load[0].clients",
    costs=f"{_DISK}.sync_latency nuwa.log.send_cpu",
)
_JOBS = _list_knobs(
    capacities="cluster.machine.cores cluster.machine.memory fuxi.resources.virtual.slots "
    f"fuxi.schedule.groups[0].maximum {_TASK}.workers",
)
_SERVICE = _list_knobs(
    capacities=f"{_ROLE}.threads load[0].clients",
)
_TABLES = _list_knobs(capacities="ots.threads cluster.clients.nic load[0].clients", costs=f"{_DISK}.sync_latency")
_OBJECTS = _list_knobs(
    capacities=f"oss.admission.threads cluster.machine.nic {_DISK}.read_bandwidth load[0].clients",
)
_INSTANCES = _list_knobs(capacities="ecs.quota.instances ecs.quota.cores")
_BOOTS = _list_knobs(
    capacities=f"{_DISK}.read_bandwidth",
)
_TRANSACTIONS = _list_knobs(
    capacities=f"{_DATABASE}.cores {_DATABASE}.admission.threads load[0].clients", costs=f"{_DISK}.sync_latency"
)
_QUERIES = _list_knobs(
    capacities=f"odps.projects.default.queries {_DISK}.read_bandwidth fuxi.schedule.master_share",
)
_PAGES = _list_knobs(
    capacities=f"{_APPLICATION}.threads {_APPLICATION}.instances cluster.clients.nic load[0].clients",
    costs=f"{_APPLICATION}.versions[0].slowdown",
)

FAMILIES = (
    Family("calls", _draw_calls, _CALLS, "kuafu.rpc_per_s"),
    Family("nuwa-reads", partial(_draw_nuwa, "get"), _NUWA_READS, "nuwa.reads_per_s"),
    Family("nuwa-writes", partial(_draw_nuwa, "put"), _NUWA_WRITES, "nuwa.writes_per_s"),
    Family("reads", partial(_draw_files, "read", "explicit"), _READS, "pangu.read_bytes_per_s"),
    Family("batched-reads", partial(_draw_files, "read", "batched"), _READS, "pangu.read_bytes_per_s"),
    Family("writes", partial(_draw_files, "write", "explicit"), _WRITES, "pangu.write_bytes_per_s"),
    Family("batched-writes", partial(_draw_files, "write", "batched"), _WRITES, "pangu.write_bytes_per_s"),
    *(
        Family(
            f"{prefix}committed-writes",
            partial(_draw_committed_writes, model),
            _list_knobs(costs="pangu.commit_seeks"),
            "pangu.write_bytes_per_s",
        )
        for model, prefix in (("explicit", ""), ("batched", "batched-"))
    ),
    Family("small-reads", _draw_small_reads, _SMALL_READS, "pangu.read_bytes_per_s"),
    Family("jobs", partial(_draw_jobs, "explicit"), _JOBS, "fuxi.job_completion_s.mean"),
    Family("batched-jobs", partial(_draw_jobs, "batched"), _JOBS, "fuxi.job_completion_s.mean"),
    Family("service", _draw_service, _SERVICE, "fuxi.requests_per_s"),
    Family("tables", _draw_tables, _TABLES, "ots.operations_per_s"),
    Family("objects", _draw_objects, _OBJECTS, "oss.operations_per_s"),
    Family("instances", _draw_instances, _INSTANCES, "ecs.start_s.count"),
    Family("boots", _draw_instances, _BOOTS, "ecs.start_s.mean"),
    Family("transactions", _draw_database, _TRANSACTIONS, "rds.transactions_per_s"),
    Family("queries", _draw_queries, _QUERIES, "odps.statement_s.mean"),
    Family("pages", _draw_pages, _PAGES, "ace.pages_per_s"),
    Family("cached-reads", _draw_cached_reads, _list_knobs(capacities="pangu.page_cache"), "pangu.read_bytes_per_s"),
    Family("inbox", _draw_inbox, _list_knobs(capacities="kuafu.inbox"), "fuxi.requests_per_s"),
    Family("gpu-jobs", _draw_gpu_jobs, _list_knobs(capacities="cluster.machine.gpus"), "fuxi.job_completion_s.mean"),
    Family("shuffle", _draw_shuffle, _list_knobs(capacities="fuxi.jobs.shuffle.fetches"), "fuxi.job_completion_s.mean"),
    Family("cached-rows", _draw_cached_rows, _list_knobs(capacities="ots.storage.cache"), "ots.operations_per_s"),
    Family("flushed-rows", _draw_flushed_rows, _list_knobs(capacities="ots.storage.memtable"), "ots.operations_per_s"),
    Family("large-objects", _draw_large_objects, _list_knobs(capacities="oss.client.parallel"), "oss.operations_per_s"),
    Family(
        "hosts",
        _draw_full_hosts,
        _list_knobs(capacities="cluster.machine.cores cluster.machine.memory"),
        "ecs.start_s.count",
    ),
    Family(
        "payments",
        partial(_draw_orders, "payment"),
        _list_knobs(capacities=f"{_DATABASE}.dataset.warehouses"),
        "rds.transactions_per_s",
    ),
    Family(
        "cached-orders",
        _draw_cached_orders,
        _list_knobs(capacities=f"{_DATABASE}.storage.buffer"),
        "rds.transactions_per_s",
    ),
    Family("commits", _draw_commits, (Remedy("enable", f"{_DATABASE}.storage.group_commit"),), "rds.transactions_per_s"),
    Family(
        "single-writer",
        _draw_single_writer,
        _list_knobs(capacities=f"{_DISK}.write_bandwidth", costs=f"{_DISK}.seek kuafu.cpu_per_message"),
        "pangu.write_bytes_per_s",
    ),
)

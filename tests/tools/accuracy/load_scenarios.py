"""Draws a small scenario without faults for any kind of load, with any pacing and any curve that the kind accepts.

A new kind of load needs a row in :data:`TEMPLATES`. Its pacing is drawn from the keys of its configuration.
"""

from collections.abc import Collection
from copy import deepcopy
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from typing import Any

from feitian_sim.scenario.load_kinds import KINDS

Node = dict[str, Any]

TRACES = Path(__file__).with_name("traces")
#: The arrival times of every trace in that folder.
TRACE_TIMES_S = (0, 4, 8, 12, 13, 14, 15, 16, 22, 28)
#: By then every service is ready. A load starts then, or with the run.
READY_S = 30
_DURATION_S = 90


@dataclass(frozen=True)
class Template:
    """The sections that a kind of load needs, its own keys, and a rate that is light and cheap to simulate."""

    sections: Node
    keys: Node = field(default_factory=dict)
    rate_per_s: float = 3


def _add_database(**keys: Any) -> Node:
    return _ECS | {"rds": {"databases": [{"name": "db", **keys}]}}


def _name_trace(file: str, **keys: Any) -> Node:
    return {"file": str(TRACES / file), **keys}


_NUWA: Node = {"nuwa": {}}
_PANGU: Node = {"pangu": {"dataset": {"bytes": "256MiB", "file_size": "16MiB"}}}
_FUXI: Node = _PANGU | {"fuxi": {}}
_OTS: Node = _FUXI | {"ots": {"workers": 2, "tables": [{"name": "usertable", "records": 1000, "partitions": 2}]}}
_OSS: Node = _FUXI | {"ots": {"workers": 2}, "oss": {}}
_ECS: Node = _FUXI | {"ecs": {"images": {"linux": {"size": "16MiB", "boot_read": "4MiB", "boot_cpu": "2s"}}}}
_ODPS: Node = _FUXI | {"odps": {"tables": [{"name": "t", "rows": 100_000, "columns": "k BIGINT", "files": 1}]}}
_STEPS = [{"kind": "compute", "time": "5ms"}, {"kind": "sleep", "time": "20ms"}]
_ACE: Node = _ECS | {"ace": {"applications": [{"name": "app", "instances": 2, "pages": {"home": {"steps": _STEPS}}}]}}
_BANK = _add_database(dataset={"kind": "bank"}, tables=[{"name": "items"}])
_JOB = {"name": "job", "tasks": {"work": {"instances": 2, "time": "1s"}}}
_SERVICE = {"name": "s", "roles": {"server": {"instances": 2, "service": "1ms"}}, "partitions": {"keys": 100, "count": 2}}

TEMPLATES = {
    "write": Template(_PANGU, {"file_size": "64KiB"}, rate_per_s=2),
    "read": Template(_PANGU, {"read_size": "64KiB"}),
    "append": Template(_PANGU, {"record_size": "4KiB"}),
    "mix": Template(_PANGU, {"ratios": {"read": 3, "write": 1}, "read_size": "64KiB", "file_size": "64KiB"}),
    "online": Template(_PANGU, {"processes": 2, "mix": {"append": 1, "append_size": "4KiB"}}),
    "block-trace": Template(_PANGU, _name_trace("blocks.csv", format="msr")),
    "file-history": Template(_PANGU),
    "log-history": Template(_PANGU, {"logs": 1, "stop": "80s"}),
    "block-history": Template(_PANGU, {"files": 1, "file_size": "32KiB"}),
    "key-rotation": Template(_NUWA, {"every": "5s"}),
    "fuxi-jobs": Template(_FUXI, {"jobs": [_JOB]}, rate_per_s=0.3),
    "fuxi-trace": Template(_FUXI, _name_trace("jobs.csv", format="alibaba-2018"), rate_per_s=0.2),
    "fuxi-service": Template(_FUXI, {"service": _SERVICE}),
    "table-history": Template(_OTS),
    "ycsb": Template(_OTS, {"workload": "a"}),
    "object-history": Template(_OSS),
    "objects": Template(_OSS, {"objects": 5, "size": "16kB", "ratios": {"get": 3, "put": 1}}, rate_per_s=2),
    "object-trace": Template(_OSS, _name_trace("objects.csv")),
    "instance-packing": Template({}, _name_trace("instances.csv", format="azure-vm")),
    "ecs-instances": Template(_ECS, {"lifetime": "10s"}, rate_per_s=0.2),
    "ecs-trace": Template(_ECS, _name_trace("instances.csv", format="azure-vm")),
    "rds-oltp": Template(
        _add_database(dataset={"kind": "tpcc", "warehouses": 1}),
        {"database": "db", "terminal_waits": False, "weights": {"payment": 1}},
        rate_per_s=1.5,
    ),
    "rds-bank": Template(_BANK, {"database": "db"}),
    "rds-append": Template(_BANK, {"database": "db", "table": "items"}),
    "rds-rows": Template(_BANK, {"database": "db", "table": "items"}),
    "odps-queries": Template(_ODPS, {"queries": {"sum": "SELECT sum(k) FROM t"}}, rate_per_s=0.2),
    "web": Template(_ACE, {"application": "app"}),
    "dashboard-history": Template({"shennong": {}}),
    "flows": Template({}, _name_trace("flows.csv")),
    "requests": Template({}, {"service": "1ms"}, rate_per_s=20),
    "nuwa": Template(_NUWA, {"ratios": {"get": 3, "put": 1}}),
    "nuwa-history": Template(_NUWA),
    "lock": Template(_NUWA, {"locks": 2, "hold": "10ms"}),
    "rpc": Template({}, {"service": "100us"}),
    "attack": Template(_NUWA, {"machine": "r3/m1"}, rate_per_s=2),
    "invalid-requests": Template(_OTS, {"service": "ots"}),
    "maintenance": Template(_ECS, {"role": "ecs.host", "duration": "2s"}, rate_per_s=0.2),
}


def draw_load_scenario(random: Random, kind: str) -> Node:
    """Return a scenario of 90 s on 4 racks of 2 machines, whose one load is of this kind and named ``users``."""
    template = TEMPLATES[kind]
    keys = next(known.config.model_fields for known in KINDS if known.name == kind)
    load: Node = {"kind": kind, "name": "users", "start": f"{random.choice((0, READY_S))}s", **template.keys}
    can_be_closed = bool(keys.keys() & {"clients", "outstanding", "think"})
    if "time_scale" in keys and ("arrival" not in keys or random.random() < 0.4):
        load["time_scale"] = random.choice((0.5, 1, 1.5))
    elif "arrival" in keys and (not can_be_closed or random.random() < 0.7):
        process = random.choice(("poisson", "constant"))
        load["arrival"] = {"kind": process, "rate": f"{template.rate_per_s}/s"}
        load |= _draw_curve(random)
    elif can_be_closed:
        load |= _draw_clients(random, keys, template.rate_per_s)
    if "stop" in keys and random.random() < 0.3:
        load["stop"] = f"{random.randint(65, 80)}s"
    if "limit" in keys and random.random() < 0.15:
        load["limit"] = 7 if "file" in load else round(40 * template.rate_per_s)
    sections = template.sections | ({"shennong": _draw_monitoring(random)} if "shennong" in template.sections else {})
    machine = {"cores": 32, "memory": "128GiB", "disks": 2, "disk": "ssd-1tb"}
    cluster = {"racks": 4, "machines_per_rack": 2, "machine": machine, "clients": {"machines": 2}}
    return deepcopy({"name": "loads", "duration": f"{_DURATION_S}s", "cluster": cluster, **sections, "load": [load]})


def _draw_monitoring(random: Random) -> Node:
    rule = {"name": "busy", "kind": "threshold", "metric": "machine.cpu_busy_ratio", "above": "90%"}
    window = random.choice(({}, {"window": "1m"}))
    return {"inspect": "5s", "aggregate_at": random.choice(("agent", "monitor")), "rules": [rule | window]}


def _draw_clients(random: Random, keys: Collection[str], rate_per_s: float) -> Node:
    """Return those settings of a closed load that are among ``keys``."""
    clients = random.choice((2, 4))
    pacing: Node = {"think": f"{round(1000 * clients / rate_per_s)}ms", "ramp": random.choice(("0s", "20s"))}
    if "clients_per_server" in keys and random.random() < 0.3:
        pacing["clients_per_server"] = clients / 8
    else:
        pacing["clients" if "clients" in keys else "outstanding"] = clients
    return {key: value for key, value in pacing.items() if key in keys}


def _draw_curve(random: Random) -> Node:
    """Return any combination of stages, a spike and a daily curve."""
    curve: Node = {}
    if random.random() < 0.5:
        curve["stages"] = [
            {"at": f"{at_s}s", "factor": factor, "rise": random.choice(("0s", "10s"))}
            for at_s, factor in zip((random.randint(35, 50), 70), random.sample((0, 0.5, 2, 3), 2), strict=True)
        ]
    if random.random() < 0.5:
        at_s = random.choice((1, READY_S + 1, 55, 60))
        rise = random.choice(("0s", "3s"))
        curve["crowds"] = [{"at": f"{at_s}s", "factor": random.choice((4, 8)), "rise": rise, "duration": "5s"}]
    if random.random() < 0.35:
        shapes: tuple[Node, ...] = ({}, {"factors": [0, 1, 4]}, _name_trace("day.csv"))
        curve["day"] = {"length": random.choice(("40s", "2m"))} | random.choice(shapes)
    return curve

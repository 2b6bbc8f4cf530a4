"""The cases: each closed load, on each configuration that applies to it."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from ruamel.yaml import YAML

from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.scenario.source.extends import PRESETS
from tests.tools.bottlenecks.settings import Node, set_value

CLIENT_COUNTS = (1, 64, 2000)
#: The name of the load in each scenario.
LOAD = "clients"


@dataclass(frozen=True)
class Workload:
    """A load without its number of clients, and the sections of the scenario that it needs."""

    name: str
    load: Node
    sections: Node = field(default_factory=dict)
    clients_key: str = "clients"
    #: Fewer for a load whose operations are whole jobs, each of which costs as much as a hundred requests.
    client_counts: tuple[int, ...] = CLIENT_COUNTS
    #: The system that can also serve it in the batched model.
    batched: str = ""
    #: Further settings on hard disks, by full key.
    on_hard_disks: Node = field(default_factory=dict)


@dataclass(frozen=True)
class Case:
    """A workload on one configuration, to be run with each of ``client_counts``."""

    workload: Workload
    configuration: str
    #: Values by full key.
    settings: Node
    client_counts: tuple[int, ...]

    @property
    def name(self) -> str:
        """A unique name."""
        return f"{self.workload.name}.{self.configuration}"

    def create_scenario(self, clients: int, seed: int) -> Node:
        """Return a scenario in which all clients start at once, and some continue with further operations."""
        load = {"name": LOAD, self.workload.clients_key: clients} | self.workload.load
        if "stop" not in load:
            load["limit"] = clients + min(clients + 8, 200)
        scenario = {
            "name": self.name,
            "seed": seed,
            "duration": "30m",
            "cluster": _CLUSTER,
            **self.workload.sections,
            "load": [load],
        }
        for key, value in self.settings.items():
            scenario = set_value(scenario, key, value)
        return scenario


# Few machines, so that all servers are each other's peers, and share their connections with the clients.
_CLUSTER = {
    "racks": 3,
    "machines_per_rack": 1,
    "machine": {"cores": 32, "memory": "128GiB", "disks": 4, "disk": "nvme-8tb", "nic": "25Gbit/s"},
}
#: The default disks and NICs, on which queues last longer than timeouts.
_SLOW_HARDWARE = {"cluster.machine": {"cores": 32, "memory": "128GiB", "disks": 4}}
#: With these, a handler that keeps out a request for which it waits deadlocks with few clients.
_NARROW = {"kuafu.inbox": "1KiB", "kuafu.window": "1KiB"}
#: The smallest code of the same kind, in place of one that needs 16 machines.
_PRESET_SETTINGS = {"minio": {"pangu.redundancy": "rs-2-1"}}
#: Of the presets of Pangu, the one that the services above it also run on: only Ceph changes the path of their writes.
_STORAGE_PRESET = "ceph-nvme"

_PANGU: Node = {"pangu": {}}
_FILES = {"pangu": {"dataset": {"bytes": "1GiB", "file_size": "16MiB"}}}
_ONE_FILE = {"pangu": {"dataset": {"bytes": "16MiB", "file_size": "16MiB"}}}
_NUWA: Node = {"nuwa": {}}
_FUXI: Node = {"fuxi": {}}
_PLATFORM = _FILES | _FUXI
_ECS = _PLATFORM | {"ecs": {"images": {"linux": {"size": "16MiB", "boot_read": "1MiB", "boot_cpu": "100ms"}}}}
_OSS = _PLATFORM | {"ots": {"workers": 2}, "oss": {"servers": 2}}
_ODPS = _PLATFORM | {"odps": {"tables": [{"name": "t", "rows": 1000, "columns": "k BIGINT", "files": 1}]}}
_PAGES = {"home": {"steps": [{"kind": "compute", "time": "1ms"}]}}
_ACE = _ECS | {"ace": {"applications": [{"name": "app", "instances": 2, "pages": _PAGES}]}}

_READY = "30s"
# On both sides of ``kuafu.bulk_above``, so that messages overtake each other.
_SIZES = {"kind": "empirical", "values": ["200KiB", "1MiB"], "weights": [1, 1]}
_READ = {"kind": "read", "start": "5s", "read_size": "1MiB"}
_MIX = {
    "kind": "mix",
    "start": "5s",
    "ratios": {"read": 2, "write": 1, "append": 2},
    "file_size": "64KiB",
    "record_size": "64KiB",
    "read_size": "64KiB",
    "files": 8,
}
_BLOCKS = {"kind": "online", "mix": {"write": 1, "write_size": "1MiB"}, "block_size": "1MiB"}
_BLOCK_MIX = {"read": 4, "write": 4, "flush": 1}
_LOGS = {"kind": "online", "mix": {"append": 1, "append_size": _SIZES}}
_KEYS = {"kind": "nuwa", "start": "15s", "ratios": {"get": 1, "linearizable_read": 1, "put": 2}}
_LOCKS = {"kind": "lock", "start": "15s", "stop": "15100ms", "hold": "10ms"}
_CALLS = {"kind": "rpc", "callers": {"machines": ["r0/m0"]}, "servers": {"machines": ["r1/m0"]}, "stop": "20ms"}
_JOBS = {
    "kind": "fuxi-jobs",
    "start": _READY,
    "jobs": [{"name": "job", "tasks": {"work": {"instances": 1, "time": "1s"}}}],
}
_TRACE = {
    "kind": "fuxi-trace",
    "start": _READY,
    "format": "alibaba-hour",
    "file": str(Path(__file__).with_name("jobs.csv.gz")),
}
_YCSB = {"kind": "ycsb", "start": _READY, "workload": "a"}
_OBJECTS = {"kind": "objects", "start": _READY, "ratios": {"get": 3, "put": 1}}
_OLTP = {"kind": "rds-oltp", "start": _READY, "database": "db", "terminal_waits": False}
_QUERIES = {"kind": "odps-queries", "start": _READY, "queries": {"sum": "SELECT sum(k) FROM t"}}


def _create_service(*, keys: int, partitions: int) -> Node:
    roles = {"server": {"instances": 2, "service": "1ms"}}
    service = {"name": "s", "roles": roles, "partitions": {"keys": keys, "count": partitions}}
    return {"kind": "fuxi-service", "service": service, "warm": _READY}


def _create_table(*, records: int, partitions: int) -> Node:
    return _PLATFORM | {
        "ots": {"workers": 2, "tables": [{"name": "usertable", "records": records, "partitions": partitions}]}
    }


def _create_database(**dataset: object) -> Node:
    return _ECS | {"rds": {"databases": [{"name": "db", "dataset": dataset}]}}


WORKLOADS = (
    Workload("write", {"kind": "write", "start": "5s", "file_size": "1MiB"}, _PANGU, batched="pangu"),
    Workload("read", _READ, _FILES, batched="pangu"),
    Workload("read-one-file", _READ, _ONE_FILE, batched="pangu"),
    Workload("append-one-file", {"kind": "append", "start": "5s", "record_size": "64KiB"}, _PANGU),
    Workload("mix", _MIX, _FILES),
    # Fewer writes would fit into the disks' caches, and so exceed the rate of the disks.
    Workload("blocks", _BLOCKS, _PANGU, on_hard_disks={"load[0].limit": 2200}),
    Workload("one-block", {"kind": "online", "mix": _BLOCK_MIX, "processes": 1, "file_size": "4KiB"}, _PANGU),
    Workload("logs", _LOGS, _PANGU),
    Workload("one-log", _LOGS | {"processes": 1}, _PANGU),
    Workload("keys", _KEYS, _NUWA),
    Workload("one-key", _KEYS | {"files": 1, "value_size": "64KiB"}, _NUWA),
    Workload("locks", _LOCKS | {"locks": 16}, _NUWA),
    Workload("one-lock", _LOCKS, _NUWA),
    Workload("calls", _CALLS | {"service": "50us", "request_size": "16KiB"}, clients_key="outstanding"),
    Workload("jobs", _JOBS, _FUXI, client_counts=(1, 64), batched="fuxi"),
    Workload("job-trace", _TRACE, _FUXI, client_counts=(1, 64), batched="fuxi"),
    Workload("service", _create_service(keys=1000, partitions=4), _PLATFORM),
    Workload("service-one-key", _create_service(keys=1, partitions=1), _PLATFORM),
    Workload("rows", _YCSB, _create_table(records=1000, partitions=4)),
    Workload("one-row", _YCSB, _create_table(records=1, partitions=1)),
    Workload("objects", _OBJECTS | {"objects": 50}, _OSS),
    Workload("one-object", _OBJECTS | {"objects": 1}, _OSS),
    Workload("instances", {"kind": "ecs-instances", "start": _READY, "lifetime": "1s"}, _ECS),
    Workload("inserts", _OLTP | {"weights": {"insert_record": 1}}, _create_database(kind="records", count=1024)),
    Workload("one-warehouse", _OLTP | {"weights": {"payment": 1}}, _create_database(kind="tpcc", warehouses=1)),
    Workload("queries", _QUERIES, _ODPS, client_counts=(1, 64)),
    Workload("pages", {"kind": "web", "start": _READY, "application": "app"}, _ACE),
)


@cache
def _list_configured_sections(preset: str) -> frozenset[str]:
    return frozenset(name for name, section in YAML(typ="safe").load(PRESETS[preset]).items() if section)


def _list_presets(workload: Workload) -> Iterator[str]:
    """Yield the presets that configure the system which serves the workload."""
    needs = next(kind.needs for kind in KINDS if kind.name == workload.load["kind"])
    system = needs[0] if needs else "kuafu"
    for preset in PRESETS:
        if system in _list_configured_sections(preset) or (preset == _STORAGE_PRESET and "pangu" in workload.sections):
            yield preset


def list_cases() -> Iterator[Case]:
    """Yield all cases, in a fixed order."""
    for workload in WORKLOADS:
        counts = workload.client_counts
        yield Case(workload, "defaults", {}, counts)
        yield Case(workload, "narrow", _NARROW, counts[:2])
        if workload.sections:
            yield Case(workload, "slow-hardware", _SLOW_HARDWARE | workload.on_hard_disks, counts)
        for preset in _list_presets(workload):
            yield Case(workload, preset, {"extends": preset} | _PRESET_SETTINGS.get(preset, {}), counts)
        if workload.batched:
            yield Case(workload, "batched", {f"{workload.batched}.model": "batched"}, CLIENT_COUNTS)

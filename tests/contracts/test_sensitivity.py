"""The sensitivity matrix: every kind of load and repair against every resource.

A cell says that the row's result responds to a slower resource, or why it does not. The test slows the resource and
checks. A path that skips its dominant cost fails here, and so does a new kind of load until it has a row.
"""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.kernel.facts import FactBus
from feitian_sim.operations.facts import VacatingEnded, VacatingStarted
from feitian_sim.scenario import Loaded, RunResult, build, load_text
from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.workloads.facts import Invoked, Returned

#: A result that responds grows by more than the first factor, and one that does not by less than the second.
MIN_RESPONSE, MAX_SIDE_EFFECT = 1.05, 1.15
SLOWER = {
    "seek": ["cluster.machine.disk.seek=60ms"],
    "bandwidth": ["cluster.machine.disk.read_bandwidth=10MB/s", "cluster.machine.disk.write_bandwidth=10MB/s"],
    "nic": ["cluster.machine.nic=80Mbit/s", "cluster.clients.nic=80Mbit/s"],
    "latency": ["cluster.network.latency.nic=2ms"],
    "cpu": ["faults[{faults}]={{kind: machine-slow, at: {start}s, factor: 30, target: {{machine: 'r*/m*', mode: all}}}}"],
}
BASE = """\
name: sensitivity
cluster:
  racks: 4
  machines_per_rack: 2
  machine: {cores: 16, memory: 64GiB, disks: 1, disk: {capacity: 2TB}, nic: 10Gbit/s}
  clients: {machines: 1, nic: 10Gbit/s}
"""
FILES = {
    "flows.csv": "id,start_s,src,dst,bytes\n0,1,0,7,1000000\n",
    "blocks.csv": "".join(f"{n}000000,h,0,Read,{n << 20},262144,0\n" for n in range(1, 20)),
    "jobs.csv": "M1,2,j_1,1,Terminated,100,102,100,0.5\n",
    "objects.csv": "unix_s,method,object,status,bytes\n" + "".join(f"{n},GET,o{n},200,500000\n" for n in range(1, 6)),
    "instances.csv": "vm_id,arrive_s,request_batch,vcpus,memory_gb,life_lo_s,life_hi_s,censored\n"
    + "".join(f"v{n},0,b,2,4,900,900,0\n" for n in range(6)),
}
RESPONDS = ""
SMALL = "its requests are so small that other costs dominate"
NO_DISK = "it touches no disk"
IN_MEMORY = "it is served from memory"
FEW_CALLS = "it makes so few calls that they are nothing beside its data"
LONG = "a few round trips are nothing beside its other costs"
MIGRATES = "vacating a host copies the memory of its instances over the network"
DECIDES = "it makes placement decisions at one instant, on no hardware"

Measure = Callable[[RunResult, list[float]], float]


def metric(name: str) -> Measure:
    return lambda result, _: result.metrics[name]


def recorded(_: RunResult, durations_s: list[float]) -> float:
    """The mean duration of the operations of a history, or of the vacating of a machine."""
    return float(np.mean(durations_s))


def operations(op: str) -> Measure:
    """The mean latency of one operation of Pangu."""

    def mean_s(result: RunResult, _: list[float]) -> float:
        table = result.tables.columns("pangu.operation")
        return float((table["time_s"] - table["start_s"])[np.char.endswith(table["op"].astype(str), op)].mean())

    return mean_s


def calls(*prefixes: str) -> Measure:
    """The mean latency of the calls whose method starts so, for loads whose own result is a verdict."""

    def mean_s(result: RunResult, _: list[float]) -> float:
        table = result.tables.columns("kuafu.method")
        rows = [method.startswith(prefixes) for method in table["method"].tolist()]
        return float(table["latency_s"][rows].sum() / table["answered"][rows].sum())

    return mean_s


@dataclass(frozen=True)
class Row:
    """A scenario, its result in seconds, and for each resource why the result does not respond to it."""

    scenario: str
    measure: Measure
    seek: str = RESPONDS
    bandwidth: str = RESPONDS
    nic: str = RESPONDS
    latency: str = RESPONDS
    cpu: str = RESPONDS
    #: When the platform is up and the CPUs are slowed, and when the run ends, in seconds.
    start: int = 0
    end: int = 3
    settings: tuple[str, ...] = ()


PANGU = "pangu: {dataset: {bytes: 1GiB, file_size: 64MiB}}\n"
FUXI = PANGU + "fuxi: {}\n"
OTS = (
    FUXI + "ots: {workers: 2, storage: {cold_start: true}, tables: [{name: usertable, records: 100000, partitions: 2}]}\n"
)
OSS = FUXI + "ots: {workers: 2}\noss: {}\n"
ECS = FUXI + "ecs: {placement: worst-fit, images: {linux: {size: 16MiB, boot_read: 4MiB, boot_cpu: 50ms}}}\n"
RDS = ECS + "rds: {databases: [{name: db, storage: {cold_start: true}, dataset: %s}]}\n"
ACE = OSS + ECS.removeprefix(FUXI) + "ace: {applications: [{name: app, instances: 1, pages: {home: {steps: %s}}}]}\n"
JOB = (
    "{kind: mapreduce, name: job, map: {input: {files: /dataset/000000000, split: 8MiB}, rate: 200MB/s, output: {ratio: 1}},"
    " reduce: {instances: 8, rate: 200MB/s}}"
)
TABLE = "odps: {tables: [{name: t, rows: 2000000, columns: 'k BIGINT, v STRING', files: 8}]}\n"
SERVICE = "{name: s, roles: {server: {instances: 2, service: 1ms}}, partitions: {keys: 100, count: 2}}"
REPAIR = (
    "pangu: {%s, chunk_size: 1MiB, dataset: {bytes: 48MiB, file_size: 6MiB}, heartbeat: {timeout: 6s},"
    " repair: {dispatch_cost: 0s, rate: 1GB/s, %s}}\n"
)
LOSS = "faults: [{kind: machine-loss, at: 2s, target: {machine: r3/m1}}]\n"
DRAIN = "operations: [{kind: machine-drain, at: 2s, target: {machine: r3/m1}}]\n"
REJECTED = "the model rejects the fault that slows it"
BATCHED = {"latency": "the batched model has no messages, and says so", "cpu": REJECTED}


def loading(platform: str, kind: str, options: str, measure: Measure, **cells: Any) -> tuple[str, Row]:
    return kind, Row(f"{platform}load: [{{kind: {kind}, {options}}}]\n", measure, **cells)


def repairing(name: str, model: str, limits: str = "per_server: 2", event: str = LOSS, **cells: Any) -> tuple[str, Row]:
    measure = metric("pangu.restore_after_detection_s" if event == LOSS else "pangu.drain_s.max")
    return name, Row(REPAIR % (model, limits) + event, measure, end=25, **cells)


TENANTS = "kind: ecs-instances, clients: 8, limit: 8, flavours: {tiny: 1}, lifetime: 1h, start: 6s"
ONE = "clients: 1, think: 100ms"
FEW = "clients: 1, operations: 15, think: 50ms"
COORDINATION = {"bandwidth": SMALL, "nic": SMALL}
MATRIX = dict([
    loading(PANGU, "read", f"{ONE}, read_size: 256KiB", metric("pangu.read_latency_s.mean")),
    loading(PANGU, "write", f"{ONE}, file_size: 1MiB", metric("pangu.write_latency_s.mean")),
    loading(PANGU, "append", f"{ONE}, record_size: 256KiB", metric("pangu.append_latency_s.mean")),
    loading(PANGU, "mix", f"{ONE}, ratios: {{read: 3, write: 1}}, read_size: 256KiB, file_size: 1MiB", metric("pangu.read_latency_s.mean")),
    loading(PANGU, "online", f"{ONE}, processes: 1, mix: {{append: 1, append_size: 64KiB}}",
            metric("pangu.append_latency_s.mean"), cpu=FEW_CALLS, end=15),
    loading(PANGU, "block-trace", "format: msr, file: blocks.csv", metric("pangu.block_read_latency_s.mean"),
            cpu=FEW_CALLS, end=15),
    loading("", "flows", "file: flows.csv", metric("hardware.flow_s.mean"), seek=NO_DISK, bandwidth=NO_DISK,
            cpu="it uses the network alone"),
    loading("", "requests", "arrival: {kind: poisson, rate: 20/s}, service: 1ms", metric("workloads.request_response_s.mean"),
            seek=NO_DISK, bandwidth=NO_DISK, nic="it stays on one machine", latency="it stays on one machine"),
    loading("", "rpc", "arrival: {kind: poisson, rate: 20/s}, request_size: 16KiB, service: 100us",
            metric("kuafu.rpc_latency_s.mean"), seek=NO_DISK, bandwidth=NO_DISK),
    loading("nuwa: {}\n", "nuwa", f"{ONE}, ratios: {{put: 1}}, value_size: 64KiB", metric("nuwa.write_latency_s.mean")),
    loading("nuwa: {}\n", "lock", f"{ONE}, locks: 1, hold: 10ms", metric("nuwa.lock_wait_s.mean"), **COORDINATION),
    loading("nuwa: {}\n", "nuwa-history", FEW, recorded, **COORDINATION),
    loading("nuwa: {}\n", "key-rotation", "start: 1s, every: 500ms", calls("authority.Rotate"), **COORDINATION),
    loading("nuwa: {}\n", "attack", "machine: r3/m1, arrival: {kind: poisson, rate: 20/s}", calls(""), **COORDINATION),
    # Its files are empty, so it reaches a disk only through the log of the masters.
    loading("pangu: {log: {nvram: false}}\n", "file-history", FEW, recorded, **COORDINATION),
    loading(PANGU, "log-history", "clients: 2, think: 100ms, logs: 1, record_size: 64KiB, stop: 2s", operations("append"), end=5),
    loading(PANGU, "block-history", f"{FEW}, files: 1, file_size: 32KiB", calls("pangu."), bandwidth=SMALL),
    loading("shennong: {}\n", "dashboard-history", f"{FEW}, start: 3s", recorded, seek=IN_MEMORY, bandwidth=IN_MEMORY, end=5),
    loading(FUXI, "fuxi-jobs", f"clients: 1, limit: 1, start: 2s, jobs: [{JOB}]", metric("fuxi.job_completion_s.mean"),
            latency=LONG, end=30),
    loading(FUXI, "fuxi-trace", "format: alibaba-2018, file: jobs.csv", metric("fuxi.job_completion_s.mean"),
            **dict.fromkeys(("seek", "bandwidth", "nic"), "the trace has no data"), latency=LONG, end=120),
    loading(FUXI, "fuxi-service", f"{ONE}, writes: 1, warm: 5s, service: {SERVICE}", metric("fuxi.request_latency_s.mean"),
            **COORDINATION, start=5, end=8),
    # Scans, because a single record is small and its block may be on the worker's own machine.
    loading(OTS, "ycsb", f"{ONE}, workload: e, start: 6s", metric("ots.latency_s.mean"), start=6, end=9),
    loading(OTS, "table-history", f"{FEW}, start: 6s", recorded, **COORDINATION, start=6, end=12),
    loading(OTS, "invalid-requests", "service: ots, start: 6s, think: 100ms", calls("fuxi.Request", "fuxi.ReadRequest"), **COORDINATION, start=6, end=12),
    loading(OSS, "objects", f"{ONE}, objects: 5, size: 500kB, ratios: {{get: 1}}, start: 6s", metric("oss.get_latency_s.mean"),
            start=6, end=14),
    loading(OSS, "object-trace", "file: objects.csv, start: 6s", metric("oss.get_latency_s.mean"), start=6, end=18),
    loading(OSS, "object-history", f"{FEW}, start: 6s", recorded, bandwidth=SMALL, start=6, end=14),
    loading(FUXI + TABLE, "odps-queries", "clients: 1, limit: 1, start: 3s, queries: {q: 'select v, count(*) from t group by v'}",
            metric("odps.statement_s.mean"), latency=LONG, end=60),
    loading("", "instance-packing", "format: azure-vm, file: instances.csv", metric("ecs.packing_placed_count"),
            **dict.fromkeys(SLOWER, DECIDES)),
    loading(ECS, "ecs-instances", "clients: 6, limit: 6, lifetime: 1h, start: 6s", metric("ecs.start_s.mean"), start=6, end=20),
    loading(ECS, "ecs-trace", "format: azure-vm, file: instances.csv, start: 6s", metric("ecs.start_s.mean"), start=6, end=20),
    loading(ECS.replace("images:", "flavours: {tiny: {cores: 1, memory: 32MiB}}, images:"), "maintenance", f"role: ecs.host, start: 9s, think: 100ms, duration: 100ms}}, {{{TENANTS}", recorded,
            bandwidth=MIGRATES, start=9, end=25),
    # The kinds of transactions differ 50-fold in length, so all runs must time the same ones.
    loading(RDS % "{kind: tpcc, warehouses: 10}", "rds-oltp", f"database: db, {ONE}, limit: 8, terminal_waits: false, start: 30s",
            metric("rds.transaction_latency_s.mean"), bandwidth=SMALL, nic=SMALL, start=30, end=36),
    loading(RDS % "{kind: bank}", "rds-bank", f"database: db, {FEW}, start: 30s", metric("rds.transaction_latency_s.mean"),
            **COORDINATION, start=30, end=36, settings=("cluster.machine.disk.constant_time=true",)),
    loading(RDS % "{kind: bank}, tables: [{name: lists}]", "rds-append", f"database: db, table: lists, pause: 0s, {FEW}, start: 30s",
            metric("rds.transaction_latency_s.mean"), **COORDINATION | {"nic": RESPONDS}, start=30, end=36),
    # It only reads, and misses a single page. A random seek time for that page would outweigh the slow NIC.
    loading(RDS % "{kind: bank}, tables: [{name: items}]", "rds-rows", f"database: db, table: items, read: 1, {FEW}, start: 30s",
            metric("rds.transaction_latency_s.mean"), **COORDINATION | {"nic": RESPONDS}, start=30, end=36,
            settings=("cluster.machine.disk.constant_time=true",)),
    loading(ACE % "[{kind: get-object, bucket: pictures, objects: 5, size: 200kB}, {kind: compute, time: 1ms}]", "web",
            "application: app, arrival: {kind: poisson, rate: 3/s}, visit: 1, start: 30s", metric("ace.page_latency_s.mean"),
            start=30, end=36),
    # One copy at a time, since chance meetings on a disk would hide the cost of the calls.
    repairing("repair of replicas", "replicas: 3", "per_cluster: 1"),
    repairing("repair of stripes", "redundancy: rs-2-1"),
    repairing("drain", "replicas: 3", "per_cluster: 1", event=DRAIN),
    repairing("batched repair of replicas", "model: batched", **BATCHED),
    repairing("batched repair of stripes", "model: batched, redundancy: rs-2-1", **BATCHED),
    repairing("batched drain", "model: batched", event=DRAIN, **BATCHED),
])  # fmt: skip


def load_row(row: Row, settings: list[str], folder: Path) -> Loaded:
    for name, text in FILES.items():
        (folder / name).write_text(text, encoding="utf-8")
    return load_text(f"{BASE}duration: {row.end}s\n{row.scenario}", folder, overrides=[*row.settings, *settings])


def result_of(row: Row, settings: list[str], folder: Path) -> float:
    started_ns: dict[object, int] = {}
    durations_s: list[float] = []

    def subscribe(bus: FactBus) -> None:
        def key(fact: Any) -> object:
            return (fact.client, fact.number) if isinstance(fact, Invoked | Returned) else fact.machine

        for start, end in ((Invoked, Returned), (VacatingStarted, VacatingEnded)):
            bus.subscribe(start, lambda now_ns, fact: started_ns.__setitem__(key(fact), now_ns))
            bus.subscribe(end, lambda now_ns, fact: durations_s.append((now_ns - started_ns[key(fact)]) / 1e9))

    settings = [setting.format(faults=int("faults:" in row.scenario), start=row.start) for setting in settings]
    return row.measure(build(load_row(row, settings, folder), subscribe=subscribe).run(), durations_s)


def test_every_kind_of_load_has_a_row():
    assert [kind.name for kind in KINDS if kind.name not in MATRIX] == []


@pytest.mark.slow
@pytest.mark.parametrize("name", MATRIX)
def test_a_row_responds_to_the_resources_that_it_uses(name: str, tmp_path: Path):
    row = MATRIX[name]
    usual = result_of(row, [], tmp_path)
    slower = {resource: settings for resource, settings in SLOWER.items() if getattr(row, resource) != REJECTED}
    ratios = {resource: result_of(row, settings, tmp_path) / usual for resource, settings in slower.items()}
    wrong = {
        resource: ratio
        for resource, ratio in ratios.items()
        if not (ratio > MIN_RESPONSE if getattr(row, resource) == RESPONDS else ratio < MAX_SIDE_EFFECT)
    }
    assert wrong == {}

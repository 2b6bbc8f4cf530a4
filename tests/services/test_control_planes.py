"""What stops and what continues while a control plane is away. The expected values are the table in the documentation."""

from __future__ import annotations

import pytest

from feitian_sim.scenario import RunResult, build, load_text
from feitian_sim.scenario.platform.requests import find_requests
from tests.support.paths import REPOSITORY

pytestmark = pytest.mark.slow

TEXT = """
name: control-planes
duration: 80s
cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 1, disk: ssd-1tb}}
nuwa: {servers: 3}
zhongkui: {}
pangu: {dataset: {bytes: 2GB, file_size: 8MiB}}
fuxi: {}
shennong: {}
dayu: {}
ecs: {}
ots: {workers: 2, tables: [{name: usertable, records: 100, partitions: 2}]}
oss: {servers: 2}
odps: {tables: [{name: shops, file: scenarios/services/shops.csv}]}
rds: {databases: [{name: orders, cores: 1, memory: 2GiB, dataset: {kind: records}}]}
ace: {applications: [{name: shop, instances: 1, pages: {home: {steps: [{kind: compute, time: 20ms}]}}}]}
load:
  - {kind: web, name: pages, application: shop, processes: 1, arrival: &rate {kind: constant, rate: 0.5/s}}
  - {kind: rds-oltp, name: commits, database: orders, weights: {insert_record: 1}, arrival: *rate}
  - {kind: ycsb, name: rows, workload: a, arrival: *rate}
  - {kind: objects, name: objects, objects: 20, size: 50kB, arrival: *rate}
  - {kind: read, name: files, read_size: 64KiB, arrival: *rate}
  - kind: fuxi-jobs
    name: jobs
    arrival: &rarely {kind: constant, rate: 0.1/s}
    jobs: [{name: job, tasks: {task: {instances: 1, time: 1s}}}]
  - {kind: odps-queries, name: queries, arrival: *rarely, queries: {count: SELECT count(*) AS shops FROM shops}}
  - {kind: ecs-instances, name: instances, flavours: {t-small: 1}, program: idle, lifetime: 1h, arrival: *rarely}
faults: [{kind: process-kill, at: 20s, restart_after: 45s, target: {role: ecs.master, mode: all}}]
"""
#: The load that measures each column of the table.
LOADS = {
    "Web pages that only compute": "pages",
    "Database commits": "commits",
    "Table requests": "rows",
    "Object requests": "objects",
    "File reads": "files",
    "New jobs": "jobs",
    "New queries": "queries",
    "New VMs": "instances",
}
#: Without a fault, the slowest requests are queries and the starts of VMs, with under 5 s.
STALL_S = 10


def read_table() -> dict[str, dict[str, str]]:
    """Return the cells of the documented table, by role and column."""
    lines = (REPOSITORY / "docs/explanation/control-planes.md").read_text(encoding="utf-8").splitlines()
    rows = [line.strip("|").split("|") for line in lines if line.startswith(("| Role", "| `"))]
    header, *body = [[cell.strip(" `*") for cell in row] for row in rows]
    return {role: dict(zip(header[1:], cells, strict=True)) for role, *cells in body}


def run_without(role: str, *overrides: str) -> RunResult:
    return build(load_text(TEXT, REPOSITORY, overrides=[f"faults[0].target.role={role}", *overrides])).run()


def classify(result: RunResult, load: str) -> str:
    """Return whether the requests of a load ``stop`` or ``continue``."""
    requests = find_requests(result.facts, result.tables, load, result.loaded.scenario.used)
    assert requests is not None
    assert requests.start_s.min() < 20, f"{load} must run before the fault"
    has_stalled = (requests.end_s - requests.start_s).max() > STALL_S
    return "stop" if has_stalled or requests.failed.any() else "continue"


def count_boots_lost(result: RunResult) -> int:
    return len(result.tables.column("ecs.instance_down", "time_s"))


@pytest.mark.parametrize("role", read_table())
def test_loads_stop_and_continue_as_documented_and_no_vm_reboots(role: str) -> None:
    result = run_without(role)
    assert {column: classify(result, load) for column, load in LOADS.items()} == read_table()[role]
    assert count_boots_lost(result) == 0


def test_vms_reboot_when_the_agents_of_their_hosts_restart() -> None:
    result = run_without("ecs.host", "faults[0].restart_after=1s", "duration=45s")
    assert count_boots_lost(result) >= 3, "the primary, the standby and the instance of the application"

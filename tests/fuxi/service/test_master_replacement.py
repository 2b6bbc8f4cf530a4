"""A service keeps serving while its ServiceMaster is replaced, and when a healthy worker's machine is declared lost.

By hand, with the default timeouts: a lease ends at least 15 s - 3 s = 12 s after a fault of the ServiceMaster. Its lock
ends after at most 6 s, and its successor starts in 1.2 s. So no lease ends, and no request waits.
"""

import pytest

from feitian_sim.fuxi.service.description import ServiceDescription
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import RunResult, build, load_text
from feitian_sim.scenario.platform.requests import find_requests
from tests.support.fuxi.service_harness import KEYS, ServiceHarness
from tests.support.paths import REPOSITORY

pytestmark = pytest.mark.slow

TEXT = """
name: master-replacement
duration: 60s
cluster: {racks: 4, machines_per_rack: 3, machine: {disks: 1, disk: ssd-1tb}}
nuwa: {first_leader: {rack: r2}}
pangu: {first_leader: {rack: r2}, dataset: {bytes: 256MiB, file_size: 16MiB}}
fuxi: {first_leader: {rack: r2}}
ots: {workers: 3, tables: [{name: usertable, records: 300, partitions: 3}]}
load:
  - {kind: ycsb, name: rows, workload: a, requestdistribution: uniform, arrival: {kind: constant, rate: 3/s}}
"""
MASTER = "target: {application: ots, role: fuxi.jobmaster, mode: one}"
#: The machine of the first ServiceMaster.
FIRST_MACHINE = "target: {machine: r0/m0}"
FUXI_MASTER_FAILS = "{{kind: process-kill, at: {}, target: {{leader: fuxi.master}}}}"


def run_with(faults: list[str], *overrides: str) -> RunResult:
    return build(load_text(f"{TEXT}faults: [{', '.join(faults)}]", REPOSITORY, overrides=list(overrides))).run()


def measure_longest_request_s(result: RunResult) -> float:
    """Return the longest time of a request that started once the service was up. No such request may fail."""
    requests = find_requests(result.facts, result.tables, "rows", result.loaded.scenario.used)
    assert requests is not None
    is_counted = requests.start_s > 10
    assert not requests.failed[is_counted].any()
    return float((requests.end_s - requests.start_s)[is_counted].max())


@pytest.mark.parametrize(
    "faults",
    [
        pytest.param([f"{{kind: machine-crash, at: 20s, {MASTER}}}"], id="crash"),
        pytest.param([f"{{kind: machine-crash, at: 21s, {MASTER}}}"], id="crash-1s-later"),
        pytest.param([f"{{kind: machine-crash, at: 22s, {MASTER}}}"], id="crash-2s-later"),
        pytest.param([f"{{kind: process-kill, at: 20s, restart_after: 1s, {MASTER}}}"], id="kill"),
        pytest.param([f"{{kind: process-pause, at: 20s, duration: 9s, {MASTER}}}"], id="pause-and-resume"),
        pytest.param([f"{{kind: process-pause, at: 20s, duration: 1h, {MASTER}}}"], id="pause"),
        pytest.param(
            [f"{{kind: network-partition, at: 20s, duration: 20s, split: one, {FIRST_MACHINE}}}"], id="partition"
        ),
        pytest.param(
            [FUXI_MASTER_FAILS.format("11s"), f"{{kind: process-pause, at: 22s, duration: 1h, {MASTER}}}"],
            id="failover-before",
        ),
        pytest.param(
            [FUXI_MASTER_FAILS.format("22s"), f"{{kind: process-pause, at: 20s, duration: 1h, {MASTER}}}"],
            id="failover-during",
        ),
    ],
)
def test_a_service_master_is_replaced_before_a_lease_ends(faults: list[str]) -> None:
    result = run_with(faults)
    assert measure_longest_request_s(result) < 1
    assert not len(result.tables.read_column("fuxi.partition_unloaded", "time_s"))
    assert len(result.tables.read_column("fuxi.service_started", "time_s")) == 2


def test_a_service_master_whose_proxy_is_dead_is_replaced_before_a_lease_ends() -> None:
    result = run_with(["{kind: process-kill, at: 20s, target: {role: kuafu.proxy, machine: r0/m0}}"])
    assert measure_longest_request_s(result) < 1
    assert len(result.tables.read_column("fuxi.service_started", "time_s")) == 2


def test_a_failover_of_the_fuxi_master_replaces_no_healthy_service_master() -> None:
    result = run_with([FUXI_MASTER_FAILS.format("11s")], "duration=35s")
    assert len(result.tables.read_column("fuxi.service_started", "time_s")) == 1


@pytest.mark.parametrize("lease", ["15s", "45s"])
def test_a_worker_whose_tubo_is_dead_hands_its_partitions_over_at_once(lease: str) -> None:
    fault = "{kind: process-kill, at: 15s, target: {role: fuxi.tubo, application: ots, mode: one}}"
    result = run_with([fault], f"fuxi.services.lease={lease}", "duration=65s")
    assert len(result.tables.read_column("fuxi.partition_unloaded", "time_s")) == 1
    assert measure_longest_request_s(result) < 1


def describe_service(workers: int) -> ServiceDescription:
    """Return a service with one partition for each worker. No two workers fit on one machine."""
    roles = {"server": {"instances": workers, "resources": {"cpu": 5}}}
    return ServiceDescription.model_validate(
        {"name": "kv", "roles": roles, "partitions": {"keys": KEYS, "count": workers}}
    )


def find_master_machine(harness: ServiceHarness) -> int:
    return next(
        host.machine.index for host in harness.fuxi.machines if "kv" in host.table.apps and host.table.apps["kv"].master
    )


@pytest.mark.parametrize("workers", [4, 12], ids=["alone", "beside-a-worker"])
def test_a_service_master_whose_tubo_is_dead_gives_way_to_its_successor(workers: int) -> None:
    harness = ServiceHarness(service=describe_service(workers))
    harness.up()
    first = harness.server
    harness.fuxi.machines[find_master_machine(harness)].tubo.daemon.kill()
    harness.run(45)
    assert harness.server is not first
    assert harness.server.core is not None, "the successor has got the lock"
    assert harness.owners.whole()
    assert all(row["reason"] != "lease" for row in harness.table("fuxi.partition_unloaded"))


def test_the_successor_of_a_service_master_starts_in_another_rack() -> None:
    harness = ServiceHarness()
    harness.up()
    first = harness.server
    rack = harness.datacenter.machines[find_master_machine(harness)].rack_name
    _, _, application_masters = harness.fuxi.machines[find_master_machine(harness)].daemons
    application_masters.pause()
    paused_ns = harness.sim.now
    harness.run_until(lambda: harness.server is not first)
    assert harness.sim.now - paused_ns < 8 * SECOND
    assert harness.datacenter.machines[find_master_machine(harness)].rack_name != rack

"""The waits of repair have their reasons, and the busiest resource of a load is found."""

from dataclasses import replace
from pathlib import Path

import pytest

from feitian_sim.experiments.bottleneck import Bottleneck, repair_bottleneck
from feitian_sim.hardware.resources import ResourceType
from feitian_sim.kernel.measures.metric import measure
from feitian_sim.pangu.metrics import bottleneck as bottleneck_metrics
from feitian_sim.pangu.recovery.repair_limits import LIMITS
from feitian_sim.pangu.subsystem import PANGU
from feitian_sim.runtime.subsystem import list_resource_types
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.platform.wiring import RunResult
from feitian_sim.scenario.reference.explain import explain
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.busiest_resource import load_bottleneck
from tests.support.paths import TEST_DATA
from tests.support.studies import durability
from tests.support.utilisation import find_most_utilised

CASE = TEST_DATA / "metrics" / "repair-bottleneck.yaml"
MODELS = ("explicit", "batched")
CLUSTER = "pangu.repair.per_cluster"
DISK, NIC, UPLINK = "cluster.machine.disk", "cluster.machine.nic", "cluster.network.uplink"


def repair(model: str, limits: dict[str, int], *overrides: str) -> tuple[Bottleneck | None, float]:
    """The bottleneck of the case with these limits, and the seconds from detection to the last repair."""
    settings = [f"{key}={number}" for key, number in limits.items()]
    tables = build(load(CASE, [f"pangu.model={model}", *settings, *overrides])).run().tables
    values = measure(bottleneck_metrics.METRICS, tables)
    repairs = tables.columns("pangu.repair")
    return repair_bottleneck(values), float(repairs["time_s"].max() - repairs["queued_s"].min()) if repairs else 0.0


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_waits_without_a_running_copy_have_their_reason(model: str) -> None:
    """Three replicas have no place on two servers. A delay of 600 s is that share of the whole repair."""
    three = ("cluster.racks=3", "cluster.machines_per_rack=1", "faults[0].target.machine=r2/m0")
    found, _ = repair(model, {}, *three)
    assert found is not None
    assert (found.resource, found.share) == ("too few servers", pytest.approx(1, abs=0.005))
    found, repair_s = repair(model, {}, "pangu.repair.delay=10m")
    assert found is not None
    assert (found.key, found.share) == ("pangu.repair.delay", pytest.approx(600 / repair_s, rel=0.01))
    assert repair(model, {}, "faults=[]")[0] is None
    assert repair(model, {CLUSTER: 2})[0] is None


def test_the_pause_after_failed_copies_is_named() -> None:
    """A server is away for less than its timeout. Copies to it fail, and wait for 5 minutes."""
    kill = "{kind: process-kill, at: 9s, restart_after: 10s, target: {role: pangu.chunkserver, machine: r2/m1}}"
    faults = f"faults=[{kill}, {{kind: disk-fail, at: 10s, target: {{disk: r3/m1/d0}}}}]"
    found, _ = repair("explicit", {CLUSTER: 500}, faults, "pangu.dataset.bytes=32GiB", "pangu.repair.retry_after=5m")
    assert found is not None
    assert found.key == "pangu.repair.retry_after"


def run(text: str, *overrides: str) -> RunResult:
    return build(load_text(text, overrides=overrides)).run()


REQUESTS = """
name: requests
duration: 20s
cluster: {racks: 1, machines_per_rack: 2, machine: {cores: 2}}
load: [{kind: requests, machine: r0/m1, arrival: {kind: constant, rate: 20/s}, service: 60ms, stop: 10s}]
"""


@pytest.mark.parametrize(("overrides", "expected"), [((), 0.4), (("sample_every=7s",), 0.4), (("warmup=5s",), 1 / 3)])
def test_cpu_utilisation_is_integrated_after_the_warmup(overrides: tuple[str, ...], expected: float) -> None:
    """20/s x 60 ms on 2 cores are 60 %, for 10 s or for 5 s after the warm-up. Then 20 ms are 20 %, for 10 s."""
    later = "load[1]={kind: requests, machine: r0/m1, arrival: {kind: constant, rate: 20/s}, service: 20ms, start: 10s}"
    ran = run(REQUESTS, later, *overrides)
    assert ran.metrics["hardware.busiest_cpu_ratio"] == pytest.approx(expected, rel=0.02)
    usage = find_most_utilised(ran, "load")
    assert (usage.mean_ratio, usage.busiest_ratio) == pytest.approx((expected / 2, expected), rel=0.02)


READS = """
name: reads
duration: 60s
cluster:
  racks: 3
  machines_per_rack: 1
  machine: {disks: 1, disk: {capacity: 2TB, read_bandwidth: 100MB/s, write_bandwidth: 100MB/s}, nic: 10Gbit/s}
  clients: {machines: 1, nic: 10Gbit/s, uplink: 40Gbit/s}
pangu: {dataset: {bytes: 2GiB, file_size: 64MiB}}
load: [{kind: read, read_size: 10MB, arrival: {kind: constant, rate: 4/s}}]
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("overrides", "key", "low", "high"),
    [
        ((), DISK, 0.133, 0.22),
        (("cluster.machine.nic=200Mbit/s",), NIC, 0.53, 0.7),
        (("cluster.network.uplink=200Mbit/s",), UPLINK, 0.53, 0.7),
        (("cluster.clients.nic=400Mbit/s",), "cluster.clients.nic", 0.78, 0.81),
    ],
)
def test_the_busiest_resource_of_reads(overrides: tuple[str, ...], key: str, low: float, high: float) -> None:
    """Each of three servers reads 13.3 MB/s on average: 13 % of a disk plus seeks, 53 % of 25 MB/s.

    The client receives 40 MB/s, which is 80 % of 50 MB/s.
    """
    found = load_bottleneck(run(READS, *overrides).metrics)
    assert found is not None
    assert found.key == key
    assert low <= found.share <= high


@pytest.mark.slow
def test_the_threads_of_an_ots_worker_can_be_the_busiest_resource() -> None:
    """100 reads a second of 5 ms each keep one thread busy for half of the time."""
    text = """
    name: threads
    duration: 8s
    warmup: 5s
    cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 2, disk: ssd-1tb}}
    pangu: {dataset: {bytes: 16MiB, file_size: 16MiB}}
    fuxi: {}
    ots: {workers: 1, threads: 1, cost: {read: 5ms}, tables: [{name: usertable, records: 100}]}
    load: [{kind: ycsb, workload: c, arrival: {kind: constant, rate: 100/s}}]
    """
    found = load_bottleneck(run(text).metrics)
    assert found is not None
    assert (found.key, found.share) == ("ots.threads", pytest.approx(0.5, rel=0.05))


CALLS = """
name: calls
duration: 10s
cluster: {racks: 2, machines_per_rack: 1}
load:
  - {kind: rpc, name: q, callers: {machines: [r0/m0]}, servers: {machines: [r1/m0]}, service: 10ms,
     arrival: {kind: constant, rate: 60/s}}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("overrides", "percent"),
    [
        ((), 60),
        (("load[0].arrival.rate=120/s",), 100),
        (("load[0].arrival.rate=120/s", "faults=[{kind: machine-crash, at: 5s, target: {machine: r1/m0}}]"), 100),
    ],
)
def test_the_thread_of_an_rpc_server_can_be_the_busiest_resource(overrides: tuple[str, ...], percent: int) -> None:
    """60/s x 10 ms are 60 %, and 120/s saturate the thread. It does not count after a crash."""
    ran = run(CALLS, *overrides)
    found = load_bottleneck(ran.metrics)
    assert found is not None
    assert (found.key, round(100 * found.share)) == ("load.rpc.service", percent)


@pytest.mark.slow
def test_the_read_threads_of_a_chunk_server_can_be_the_busiest_resource() -> None:
    """A read holds the only thread for as long as it uses any of the four disks."""
    reads = ("duration=10s", "cluster.machine.disks=4", "load[0].read_size=1MB", "load[0].arrival.rate=40/s")
    ran = run(READS, *reads, "pangu.admission={threads: 1}")
    found = load_bottleneck(ran.metrics)
    assert found is not None
    assert found.key == "pangu.admission.threads"
    assert 2 < found.share / ran.metrics["hardware.busiest_disk_ratio"] < 5


def test_every_key_exists() -> None:
    for key in (*(limit.key for limit in LIMITS if limit.key), *(kind.key for kind in list_resource_types(SUBSYSTEMS))):
        assert explain(key).description, key


def test_a_thread_pool_that_a_subsystem_declares_gets_a_metric() -> None:
    pool = ResourceType("indexer", "indexer threads", "pangu.admission.threads")
    assert build_metric_table((replace(PANGU, resources=(pool,)),)).find("hardware.busiest_indexer_ratio")
    assert build_metric_table().find("hardware.busiest_rds_member_ratio")
    assert not build_metric_table((PANGU,)).find("hardware.busiest_rds_member_ratio")


@pytest.mark.release
@pytest.mark.parametrize("method", ["plain", "counting", "biasing"])
def test_durability_names_slow_detection_and_no_wait_of_running_copies(method: str, tmp_path: Path) -> None:
    """96 replicas take 96 x 3.2 s / 2 = 155 s on two slots, far less than a heartbeat timeout of 15 minutes."""
    overrides = (
        "faults=[{kind: machine-loss, rate: 100%/year, replace_after: 1h, target: {role: pangu.chunkserver, mode: all}}]",
        "pangu.heartbeat.timeout=15m",
        "pangu.repair.per_server=1",
        f"durability={{method: {method}, cycles: 2000, precision: 0.2}}",
    )
    document = durability(CASE, overrides=overrides, axes={CLUSTER: ("2", "500")}, runs=1, output=tmp_path).document
    assert [variant["bottleneck"] for variant in document["variants"]] == [None, None]
    assert "of the time degraded (pangu.heartbeat.timeout)" in str(document["variants"])


@pytest.mark.slow
def test_durability_names_the_wait_for_a_replacement(tmp_path: Path) -> None:
    """On three servers, a lost replica has no target for the 7 days until its server is replaced."""
    overrides = (
        "faults=[{kind: machine-loss, rate: 20%/year, replace_after: 7d, target: {role: pangu.chunkserver, mode: all}}]",
        *("cluster.racks=3", "cluster.machines_per_rack=1", "pangu.dataset.bytes=1GiB", "pangu.heartbeat.timeout=15m"),
        "durability={cycles: 2000, precision: 0.2}",
    )
    document = durability(CASE, overrides=overrides, runs=1, output=tmp_path).document
    assert document["variants"][0]["bottleneck"]["key"] == "faults.replace_after"
    assert "heartbeat" not in str(document["variants"])

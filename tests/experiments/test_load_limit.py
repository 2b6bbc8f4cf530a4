"""The limit of a load: utilisation is a share of capacity, and pools, waits and serial costs are candidates."""

from __future__ import annotations

from random import Random

import pytest

from feitian_sim.experiments.bottleneck import compare_bottlenecks, load_bottleneck
from feitian_sim.kernel.metric import Tables
from feitian_sim.runtime.load_limits import LOAD_LIMITS
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.explain import explain
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.paths import TEST_DATA
from tests.tools.accuracy.load_scenarios import draw_load_scenario
from tests.tools.bottlenecks.settings import load_data

CALLS = """
name: calls
duration: 1s
cluster: {racks: 2, machines_per_rack: 1}
load: [{kind: rpc, callers: {machines: [r0/m0]}, servers: {machines: [r1/m0]}, outstanding: 2}]
"""
CELL = "name: cell\nduration: 3s\ncluster: {racks: 3, machines_per_rack: 1, machine: {disks: 2, disk: ssd-1tb}}\n"
UNSATURATED = "nothing is saturated on average; "
MORE = "; for more throughput, raise load[0].outstanding"


def describe(loaded):
    result = build(loaded).run()
    return load_bottleneck(result.metrics, result.tables, loaded.scenario).text, result.metrics


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_an_ssd_at_a_ninth_of_its_rate_is_not_the_limit(model):
    case = TEST_DATA / "statements" / "ssd-named-as-bottleneck-when-rpc-limits.yaml"
    text, metrics = describe(load(case, [f"pangu.model={model}"]))
    advice = "raise kuafu.threads or cluster.machine.cores or lower kuafu.cpu_per_message"
    assert text == f"RPC proxy r0/m0, 100 % busy ({advice})"
    assert metrics["hardware.busiest_disk_ratio"] == pytest.approx(0.111, abs=0.01)


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        (["load[0].think=90ms"], f"{UNSATURATED}think time, 100 % of the clients' time (lower load[0].think){MORE}"),
        (
            ["cluster.zones={count: 2, latency: 20ms}"],
            f"{UNSATURATED}latency between zones, 100 % of the service time (lower cluster.zones.latency){MORE}",
        ),
        # Two clients spend 40 ms of every 50 ms at the server, so a third one gains a quarter.
        (
            ["load[0].service=20ms", "load[0].think=30ms"],
            f"server thread rpc/server-0@r1/m0, 80 % busy (lower load[0].service){MORE}",
        ),
        # The window is always full, but only because the server is.
        (
            ["load[0].service=20ms", "load[0].outstanding=9", "kuafu.window=1KiB"],
            "server thread rpc/server-0@r1/m0, 100 % busy (lower load[0].service)",
        ),
    ],
)
def test_the_sentence_about_calls(settings, expected):
    assert describe(load_text(CALLS, overrides=settings))[0] == expected


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sections", "advice"),
    [
        (
            "nuwa: {servers: 3}\nload: [{kind: lock, clients: 4, hold: 100ms}]",
            "raise load[0].locks or lower load[0].hold",
        ),
        (
            "pangu: {request: {write_cost: 50ms}}\nload: [{kind: append, start: 1s, clients: 4, record_size: 1KiB}]",
            "raise load[0].files",
        ),
        (
            "pangu: {dataset: {bytes: 1MiB}, request: {read_cost: 200ms}}\n"
            "load: [{kind: read, read_size: 1KiB, arrival: {kind: constant, rate: 20/s}, max_in_flight: 1}]",
            "raise load[0].max_in_flight",
        ),
    ],
)
def test_contention_is_named_although_the_hardware_idles(sections, advice):
    assert f"({advice}" in describe(load_text(CELL + sections))[0]


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_access_time_of_an_ssd_limits_bulk_reads_without_using_capacity(model):
    sections = "pangu: {dataset: {bytes: 64MiB}}\nload: [{kind: read, start: 1s, read_size: 2MiB, clients: 1}]"
    text, _ = describe(load_text(CELL + sections, overrides=[f"pangu.model={model}", "cluster.machine.disk.seek=50ms"]))
    assert text.startswith(f"{UNSATURATED}disk access time")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("setting", "advice"),
    [
        ("load[0].clients=1", "); for more throughput, raise load[0].clients"),
        ("cluster.machine.disk.seek=40ms", "); for more throughput, raise load[0].clients"),
        ("load[0].clients=8", " or raise cluster.machine.disks)"),
    ],
)
def test_more_disks_are_advised_only_if_requests_queue(setting, advice):
    case = TEST_DATA / "statements" / "more-disks-advised-for-one-client.yaml"
    text, _ = describe(load(case, [setting, "duration=3s", "warmup=2s"]))
    assert text.endswith(f"(lower cluster.machine.disk.seek{advice}")


@pytest.mark.slow
@pytest.mark.parametrize(("clients", "advice"), [(1, "(lower kuafu.cpu_per_message)"), (4, "(raise kuafu.threads or")])
def test_more_threads_are_advised_only_if_requests_queue(clients, advice):
    settings = ["kuafu={threads: 1, cpu_per_message: 9ms}", f"load[0].outstanding={clients}"]
    assert advice in describe(load_text(CALLS, overrides=settings))[0]


@pytest.mark.slow
def test_more_disks_are_not_advised_for_a_hot_chunk():
    sections = "pangu: {dataset: {bytes: 1MiB}}\nload: [{kind: read, start: 2s, read_size: 4KiB, clients: 16}]"
    text, _ = describe(load_text(CELL + sections, overrides=["cluster.machine={disks: 4, disk: hdd-2tb}"]))
    assert text.endswith("busy (lower cluster.machine.disk.seek)")


@pytest.mark.slow
def test_the_setup_of_a_load_is_not_measured():
    """OTS takes seconds to start, and writes its records. From then on, four clients keep its only thread busy."""
    sections = """pangu: {}
fuxi: {}
ots: {workers: 1, threads: 1, cost: {read: 50ms}, tables: [{name: usertable}]}
load: [{kind: ycsb, workload: c, recordcount: 20, clients: 4}]
"""
    text, _ = describe(load_text(CELL + sections, overrides=["duration=8s"]))
    assert ", 100 % busy (raise ots.threads or lower ots.cost.read)" in text


@pytest.mark.parametrize(
    ("busy", "key"),
    [
        ({"disk": 0.95, "oss_server": 1.0}, "cluster.machine.disk"),
        ({"disk": 0.75, "oss_server": 1.0}, "oss.admission.threads"),
        ({"chunk_server": 0.95, "oss_server": 1.0, "window": 1.0}, "pangu.admission.threads"),
        ({"disk": 1.0, "nuwa_log": 0.9}, "nuwa.log.batch_commands"),
        ({"nic": 1.0, "nuwa_log": 0.9}, "cluster.machine.nic"),
    ],
)
def test_a_full_pool_is_named_only_if_it_does_not_wait_for_a_full_resource(busy, key):
    assert load_bottleneck({f"hardware.busiest_{name}_ratio": share for name, share in busy.items()}).key == key


def test_a_load_of_a_subsystem_that_does_not_run_has_no_limit():
    scenario = load_data(draw_load_scenario(Random(1), "instance-packing")).scenario
    assert load_bottleneck({}, Tables(lambda kind: {}, duration_s=1), scenario) is None


def test_a_comparison_names_only_saturated_resources():
    means = {"a": {"hardware.busiest_nic_ratio": 0.6}, "b": {"hardware.busiest_nic_ratio": 0.9}}
    assert compare_bottlenecks(means) == [
        "The load is limited by busiest NIC (90 % busy; raise cluster.machine.nic) in b."
    ]


@pytest.mark.slow
def test_every_remedy_is_a_key():
    for limit in (*LOAD_LIMITS, *(limit for subsystem in SUBSYSTEMS for limit in subsystem.load_limits)):
        for remedy in limit.remedies:
            assert explain(remedy.key).description, remedy.key

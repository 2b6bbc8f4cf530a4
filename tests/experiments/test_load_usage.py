"""What a load uses: utilisation is a share of capacity, and pools, waits and serial costs are candidates."""

from __future__ import annotations

from random import Random

import pytest

from feitian_sim.experiments.load_usage import measure_load
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.runtime.load_limits import LOAD_LIMITS
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.scenario import build, load, load_text
from feitian_sim.scenario.reference.explain import explain
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.busiest_resource import load_bottleneck
from tests.support.paths import TEST_DATA
from tests.support.utilisation import find_activity, format_utilisation, list_shown_keys
from tests.tools.accuracy.load_scenarios import draw_load_scenario
from tests.tools.bottlenecks.settings import load_data

CALLS = """
name: calls
duration: 1s
cluster: {racks: 2, machines_per_rack: 1}
load: [{kind: rpc, callers: {machines: [r0/m0]}, servers: {machines: [r1/m0]}, outstanding: 2}]
"""
CELL = "name: cell\nduration: 3s\ncluster: {racks: 3, machines_per_rack: 1, machine: {disks: 2, disk: ssd-1tb}}\n"


def describe(loaded):
    result = build(loaded).run()
    return find_activity(result, "load").usages[0], result


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_an_ssd_at_a_ninth_of_its_rate_is_not_the_limit(model):
    case = TEST_DATA / "statements" / "ssd-named-as-bottleneck-when-rpc-limits.yaml"
    usage, result = describe(load(case, [f"pangu.model={model}"]))
    assert (usage.name, usage.max_ratio) == ("proxy", pytest.approx(1, abs=0.01))
    assert result.metrics["hardware.busiest_disk_ratio"] == pytest.approx(0.111, abs=0.01)


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        (["load[0].think=90ms"], "think time 100 % of the clients' time: load[0].think = 90ms"),
        # One of 25 round trips opens the connection.
        (
            ["cluster.zones={count: 2, latency: 20ms}"],
            "latency between zones 96 % of a request's time: cluster.zones.latency = 20ms",
        ),
        # Two clients spend 40 ms of every 50 ms at the server.
        (
            ["load[0].service=20ms", "load[0].think=30ms"],
            "server threads 80 % busy: load[0].service = 20ms",
        ),
        # The window is always full, but only because the server is.
        (
            ["load[0].service=20ms", "load[0].outstanding=9", "kuafu.window=1KiB"],
            "server threads 100 % busy: load[0].service = 20ms",
        ),
    ],
)
def test_the_rows_for_calls(settings, expected):
    assert expected in format_utilisation(describe(load_text(CALLS, overrides=settings))[1]).splitlines()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sections", "key"),
    [
        (
            "nuwa: {servers: 3}\nload: [{kind: lock, clients: 4, hold: 100ms}]",
            "load[0].locks",
        ),
        (
            "pangu: {request: {write_cost: 50ms}}\nload: [{kind: append, start: 1s, clients: 4, record_size: 1KiB}]",
            "load[0].files",
        ),
        (
            "pangu: {dataset: {bytes: 1MiB}, request: {read_cost: 200ms}}\n"
            "load: [{kind: read, read_size: 1KiB, arrival: {kind: constant, rate: 20/s}, max_in_flight: 1}]",
            "load[0].max_in_flight",
        ),
    ],
)
def test_contention_is_named_although_the_hardware_idles(sections, key):
    assert key in list_shown_keys(describe(load_text(CELL + sections))[1], "load")


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_the_access_time_of_an_ssd_limits_bulk_reads_without_using_capacity(model):
    sections = "pangu: {dataset: {bytes: 64MiB}}\nload: [{kind: read, start: 1s, read_size: 2MiB, clients: 1}]"
    usage, _ = describe(load_text(CELL + sections, overrides=[f"pangu.model={model}", "cluster.machine.disk.seek=50ms"]))
    assert usage.name == "disk.seek"


@pytest.mark.slow
def test_the_setup_of_a_load_is_not_measured():
    """OTS takes seconds to start, and writes its records. From then on, four clients keep its only thread busy."""
    sections = """pangu: {}
fuxi: {}
ots: {workers: 1, threads: 1, cost: {read: 50ms}, tables: [{name: usertable}]}
load: [{kind: ycsb, workload: c, recordcount: 20, clients: 4}]
"""
    usage, _ = describe(load_text(CELL + sections, overrides=["duration=8s"]))
    assert (usage.keys, usage.max_ratio) == (("ots.threads", "ots.cost.read"), pytest.approx(1, abs=0.005))


@pytest.mark.parametrize(
    ("busy", "key"),
    [
        ({"disk": 0.95, "oss_server": 1.0}, "cluster.machine.disk"),
        ({"disk": 0.75, "oss_server": 1.0}, "oss.admission.threads"),
        ({"chunk_server": 0.95, "oss_server": 1.0, "window": 1.0}, "pangu.admission.threads"),
        ({"nic": 1.0, "nuwa_log": 0.9}, "cluster.machine.nic"),
    ],
)
def test_a_full_pool_is_named_only_if_it_does_not_wait_for_a_full_resource(busy, key):
    assert load_bottleneck({f"hardware.busiest_{name}_ratio": share for name, share in busy.items()}).key == key


def test_a_load_of_a_subsystem_that_does_not_run_has_no_limit():
    scenario = load_data(draw_load_scenario(Random(1), "instance-packing")).scenario
    assert not measure_load(
        MeasuredRun(scenario=scenario, values={}, tables=Tables(lambda kind: {}, duration_s=1))
    ).usages


@pytest.mark.slow
def test_every_key_exists():
    for limit in (*LOAD_LIMITS, *(limit for subsystem in SUBSYSTEMS for limit in subsystem.load_limits)):
        for key in limit.keys:
            assert explain(key).description, key

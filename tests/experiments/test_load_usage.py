"""What a load uses: utilisation is a share of capacity, and counts a resource only while it exists."""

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
from tests.support.utilisation import find_activity, find_most_utilised, format_utilisation, list_shown_keys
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
    return find_most_utilised(result, "load"), result


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_an_ssd_at_a_ninth_of_its_rate_is_not_the_limit(model):
    case = TEST_DATA / "statements" / "ssd-named-as-bottleneck-when-rpc-limits.yaml"
    usage, result = describe(load(case, [f"pangu.model={model}"]))
    assert (usage.name, usage.max_ratio) == ("proxy", pytest.approx(1, abs=0.01))
    assert result.metrics["hardware.busiest_disk_ratio"] == pytest.approx(0.111, abs=0.01)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        # Two clients spend 40 ms of every 50 ms at the server.
        (
            ["load[0].service=20ms", "load[0].think=30ms"],
            "RPC server threads 80 % load[0].service = 20ms",
        ),
        # The window is always full, but only because the server is.
        (
            ["load[0].service=20ms", "load[0].outstanding=9", "kuafu.window=1KiB"],
            "RPC server threads 100 % load[0].service = 20ms",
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


def find_usage(result, name):
    return next(usage for usage in find_activity(result, "load").usages if usage.name == name)


@pytest.mark.parametrize(
    "event",
    [
        "faults=[{kind: machine-crash, at: 5s, target: {machine: r0/m0}}]",
        "faults=[{kind: machine-crash, at: 2s, duration: 5s, target: {machine: r0/m0}}]",
    ],
)
def test_a_machine_counts_only_while_it_is_up(event):
    """One machine is 60 % busy for 10 s. The other one idles, and is down for 5 s."""
    text = """
    name: absent
    duration: 10s
    cluster: {racks: 1, machines_per_rack: 2, machine: {cores: 2}}
    load: [{kind: requests, machine: r0/m1, arrival: {kind: constant, rate: 20/s}, service: 60ms}]
    """
    cpus = find_usage(build(load_text(text, overrides=[event])).run(), "cpu")
    assert (cpus.mean_ratio, cpus.busiest_ratio) == pytest.approx((0.6 * 10 / 15, 0.6), rel=0.02)


@pytest.mark.slow
def test_an_instance_counts_only_while_it_exists():
    """Thirty clients saturate every instance that the autoscaler adds, from its boot on."""
    sections = """pangu: {}
fuxi: {}
ecs: {images: {linux: {size: 16MiB, boot_read: 4MiB, boot_cpu: 500ms}}}
ace:
  applications:
    - name: shop
      instances: 1
      pages: {home: {steps: [{kind: compute, time: 1s}]}}
      scale: {min: 1, max: 3, cpu: 50%, cool_down_out: 45s}
load: [{kind: web, application: shop, start: 30s, clients: 30, think: 0s}]
"""
    _, result = describe(load_text(CELL + sections, overrides=["duration=150s", "cluster.racks=4"]))
    assert result.metrics["ace.instances_count.max"] == 3
    assert find_usage(result, "ace_vcpu").mean_ratio > 0.9


@pytest.mark.slow
def test_the_reservation_of_idle_hosts_is_neither_use_nor_a_wait():
    sections = """pangu: {dataset: {bytes: 64MiB}}
fuxi: {}
ecs: {}
load:
  - {kind: read, read_size: 1MiB, arrival: {kind: poisson, rate: 2/s}}
  - {kind: fuxi-jobs, clients: 1, limit: 1, jobs: [{name: j, tasks: {t: {instances: 2, time: 5s}}}]}
faults: [{kind: machine-crash, at: 20s, target: {machine: r2/m1}}]
"""
    _, result = describe(load_text(CELL + sections, overrides=["duration=60s", "cluster.machines_per_rack=2"]))
    assert result.metrics["fuxi.cpu_planned_ratio"] > 0.5
    for name in ("cpu_used", "memory_used"):
        assert 0 < result.metrics[f"fuxi.{name}_ratio"] < 0.02
    assert not [usage for usage in find_activity(result, "load").usages if usage.name.startswith("fuxi_")]


@pytest.mark.slow
def test_the_download_of_a_package_is_not_blamed_on_the_workload():
    sections = """nuwa: {servers: 3}
dayu:
  releases: [{module: nuwa, version: '1.1'}]
  strategy: {canary: 0, soak: 1s}
  commands: [{kind: upgrade, at: 2s, versions: {nuwa: '1.1'}}]
load: [{kind: nuwa, ratios: {put: 1}, arrival: {kind: poisson, rate: 5/s}}]
"""
    _, result = describe(load_text(f"extends: etcd\n{CELL}{sections}", overrides=["duration=15s"]))
    assert find_usage(result, "disk").max_ratio < 0.5
    assert list_shown_keys(result, "load") == []


@pytest.mark.slow
def test_the_setup_of_a_load_is_not_measured():
    """OTS takes seconds to start, and writes its records. From then on, four clients keep its only thread busy."""
    sections = """pangu: {}
fuxi: {}
ots: {workers: 1, threads: 1, cost: {read: 50ms}, tables: [{name: usertable}]}
load: [{kind: ycsb, workload: c, recordcount: 20, clients: 4}]
"""
    usage, _ = describe(load_text(CELL + sections, overrides=["duration=8s"]))
    assert (usage.keys, usage.max_ratio) == (("ots.threads",), pytest.approx(1, abs=0.005))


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

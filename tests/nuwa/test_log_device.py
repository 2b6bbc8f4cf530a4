"""By default, a write to Nuwa waits for a hard disk only if the scenario gives Nuwa alone such a disk."""

import pytest

from feitian_sim.scenario import build, load_text

PUTS = """
name: puts
duration: 2s
cluster: {racks: 3, machines_per_rack: 1, machine: {%s}}
load: [{kind: nuwa, ratios: {put: 1}, clients: 1, limit: 20}]
"""
#: A sync of the default hard disk takes a seek of 12.7 ms, and half a rotation.
HARD_DISK, FAST = (0.008, 0.03), (0, 0.001)


@pytest.mark.parametrize(
    ("machine", "sections", "bounds_s"),
    [
        ("", "nuwa: {}", FAST),
        ("disks: 1", "extends: etcd", FAST),
        ("disk: hdd-2tb", "nuwa: {}", HARD_DISK),
        ("disk: {capacity: 1TB}", "extends: zookeeper", HARD_DISK),
        ("disk: hdd-2tb", "nuwa: {log: {nvram: true}}", FAST),
        ("", "pangu: {}", FAST),
        ("disk: hdd-12tb", "fuxi: {}\nnuwa: {log: {window: 2}}", FAST),
        ("", "pangu: {}\nnuwa: {log: {nvram: false}}", HARD_DISK),
        ("disk: {preset: ssd-1tb, sync_latency: 3ms}", "pangu: {}", (0.003, 0.004)),
    ],
)
def test_the_latency_of_a_write_follows_the_device_of_the_log(machine, sections, bounds_s):
    loaded = load_text(PUTS % machine + sections)
    result = build(loaded).run()
    assert bounds_s[0] < result.metrics["nuwa.write_latency_s.p50"] < bounds_s[1]
    assert build(load_text(loaded.format_resolved_yaml())).run().digest == result.digest


def test_an_override_changes_the_disk_that_the_file_would_have():
    loaded = load_text(PUTS % "" + "nuwa: {}", overrides=["cluster.machine.disk.capacity=4TB"])
    assert not loaded.scenario.cluster.machine.disk_configs[0].has_slow_seeks


def test_other_workloads_keep_the_hard_disks():
    text = (
        PUTS.replace("nuwa, ratios: {put: 1}, clients: 1", "requests, service: 1ms, arrival: {kind: poisson, rate: 1/s}")
        % ""
        + "nuwa: {}"
    )
    assert load_text(text).scenario.cluster.machine.disk_configs[0].has_slow_seeks

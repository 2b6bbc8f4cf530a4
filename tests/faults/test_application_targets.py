"""A fault that is meant for a service's workers must hit one."""

import pytest

from feitian_sim.scenario import build, load_text

CASE = """
name: case
duration: 50s
cluster: {racks: 4, machines_per_rack: 3}
pangu: {dataset: {bytes: 64MiB, file_size: 32MiB}}
fuxi: {}
ots: {workers: 2, tables: [{name: usertable, records: 1000, partitions: 2}]}
load: [{kind: ycsb, workload: c, arrival: {kind: poisson, rate: 5/s}}]
faults: [{kind: machine-crash, at: 25s, target: TARGET}]
"""


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_machine_of_a_worker_is_hit(seed: int):
    """Two of twelve machines serve a partition. Without one of them, half of the reads wait for a lease of seconds."""
    text = CASE.replace("TARGET", "{application: ots, mode: one}") + f"seed: {seed}"
    assert build(load_text(text)).run().metrics["ots.read_latency_s.p95"] > 2


@pytest.mark.slow
def test_an_unknown_application_is_reported():
    result = build(load_text(CASE.replace("TARGET", "{application: tables, mode: one}"))).run()
    assert result.metrics["faults.no_effect_count"] == 1
    assert any("applications with workers: ots" in warning for warning in result.warnings)


def test_the_role_of_all_machines_gets_a_warning():
    loaded = load_text(CASE.replace("TARGET", "{role: fuxi.worker, mode: one}"))
    assert any("add application: ots" in warning.message for warning in loaded.warnings)

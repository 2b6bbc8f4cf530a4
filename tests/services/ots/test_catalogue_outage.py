"""Loads on a table while the worker of the catalogue is lost."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text

_LOST_WORKER = """\
name: lost-worker
duration: 90s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: ssd-1tb}}
pangu: {dataset: {bytes: 1GiB, file_size: 32MiB}}
fuxi: {services: {lease: 60s}}
ots: {workers: 4, tables: [{name: usertable, records: 10000}]}
load: [{kind: ycsb, workload: a, arrival: {kind: poisson, rate: 4/s}}]
faults: [{kind: machine-crash, at: 30s, target: {application: ots, mode: one}}]
"""
_LOST_RACK = """\
name: lost-rack
duration: 80s
cluster: {racks: 5, machines_per_rack: 3}
pangu: {dataset: {bytes: 1GB, file_size: 64MiB}}
fuxi: {}
ots: {tables: [{name: usertable, records: 1000, partitions: 8}]}
load: [{kind: ycsb, workload: c, arrival: {kind: poisson, rate: 5/s}}]
faults: [{kind: rack-power-loss, at: 30s, target: {rack: r0}}]
"""


def run_operations(text: str) -> list[tuple[float, float, str]]:
    """Run a scenario; return the start and the end of each operation in seconds, and its error."""
    platform = build(load_text(text))
    operations: list[tuple[float, float, str]] = []
    platform.sim.facts.subscribe(
        "ots.operation", lambda now_ns, fact: operations.append((fact.start_ns / SECOND, now_ns / SECOND, fact.error))
    )
    platform.run()
    return operations


@pytest.mark.slow
def test_the_other_workers_serve_on_when_the_worker_of_the_catalogue_is_lost() -> None:
    """Three of four workers remain, so about three quarters of the 4 requests a second are answered."""
    answered = [end_s for _, end_s, error in run_operations(_LOST_WORKER) if not error and end_s >= 50]
    assert len(answered) / 40 == pytest.approx(3, rel=0.25)


@pytest.mark.slow
def test_no_request_times_out_before_its_deadline() -> None:
    """The deadline is 30 s, and a client does not start a last backoff of 1 s that would end after it."""
    operations = run_operations(_LOST_RACK)
    failed_after_s = [end_s - start_s for start_s, end_s, error in operations if error]
    assert 0 < len(failed_after_s) < 0.1 * len(operations)
    assert min(failed_after_s) >= 29

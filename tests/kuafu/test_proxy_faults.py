"""A dead or paused proxy, and other faults that elided heartbeats must not hide."""

import numpy as np
import pytest

from feitian_sim.runtime.load_requests import LoadRequests
from feitian_sim.scenario import RunResult, build, load_text
from feitian_sim.scenario.platform.requests import find_requests
from tests.tools.failovers.cell_runs import run_temporary
from tests.tools.failovers.cells import FAULT_AT_S, find_cell

pytestmark = pytest.mark.slow

TEXT = """
name: proxy-faults
duration: 30s
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}}
pangu: {dataset: {bytes: 1GB, file_size: 8MiB}, heartbeat: {timeout: 10s}}
load: [{kind: read, name: files, read_size: 64KiB, arrival: {kind: constant, rate: 1/s}}]
"""
EXPLICIT = ("pangu.heartbeat.elide=false", "pangu.log.elide=false", "nuwa.elide=false", "nuwa.log.elide=false")


def run_with(fault: str, *overrides: str) -> RunResult:
    return build(load_text(f"{TEXT}faults: [{{at: 5s, {fault}}}]", overrides=list(overrides))).run()


def find_reads(result: RunResult) -> LoadRequests:
    requests = find_requests(result.facts, result.tables, "files", result.loaded.scenario.used)
    assert requests is not None
    return requests


def list_times_s(result: RunResult, kind: str) -> list[float]:
    return [time_s for time_s in result.tables.read_column(kind, "time_s").tolist() if time_s > 0]


@pytest.mark.parametrize(
    "fault",
    [
        "kind: process-kill, target: {role: kuafu.proxy, leader: pangu.master}",
        "kind: process-pause, target: {role: kuafu.proxy, leader: pangu.master}",
        "kind: process-slow, factor: 10000000, target: {role: kuafu.proxy, leader: pangu.master}",
    ],
)
def test_a_master_without_a_working_proxy_is_replaced_as_with_explicit_heartbeats(fault: str) -> None:
    result = run_with(fault)
    (expected_s,) = list_times_s(run_with(fault, *EXPLICIT), "pangu.master_ready")
    assert list_times_s(result, "pangu.master_ready") == pytest.approx([expected_s], abs=0.1)
    assert not find_reads(result).failed.any()


@pytest.mark.parametrize(
    "fault",
    [
        "kind: process-kill, target: {role: kuafu.proxy, machine: r2/m1}",
        "kind: process-pause, target: {role: kuafu.proxy, machine: r2/m1}",
        "kind: machine-slow, factor: 10000000, target: {machine: r2/m1}",
        "kind: rpc-failure, message: pangu.Heartbeat, target: {leader: pangu.master}",
    ],
)
def test_a_server_whose_heartbeats_fail_is_declared_dead_as_with_explicit_heartbeats(fault: str) -> None:
    expected_s = list_times_s(run_with(fault, *EXPLICIT), "pangu.server_dead")
    assert expected_s
    assert list_times_s(run_with(fault), "pangu.server_dead") == pytest.approx(expected_s, abs=0.1)


def test_a_master_whose_proxy_restarts_at_once_stays_master() -> None:
    result = run_with("kind: process-kill, restart_after: 100ms, target: {role: kuafu.proxy, leader: pangu.master}")
    assert not list_times_s(result, "pangu.master_ready")
    assert not list_times_s(result, "pangu.server_dead")
    assert result.metrics["pangu.leaderless_s.max"] == pytest.approx(0.1)


def test_no_read_ends_while_all_proxies_are_paused() -> None:
    reads = find_reads(run_with("kind: process-pause, duration: 8s, target: {role: kuafu.proxy, mode: all}"))
    assert not ((reads.end_s > 5.01) & (reads.end_s < 13)).any()
    assert np.count_nonzero((reads.start_s > 5) & (reads.start_s < 13)) >= 7
    assert not reads.failed.any()
    assert (reads.end_s - reads.start_s)[reads.start_s > 25].max() < 0.1


@pytest.mark.release
@pytest.mark.parametrize(
    ("process", "state"), [("fuxi.worker of ots", "partitions unavailable"), ("ecs.host of shop", "VM down")]
)
def test_an_outage_starts_when_the_proxy_dies(process: str, state: str) -> None:
    run = run_temporary(find_cell("kill", f"kuafu.proxy beside {process}"))
    assert min(period.start_s for period in run.periods if period.state == state) == FAULT_AT_S

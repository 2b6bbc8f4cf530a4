"""Admission control in the FuxiMaster and in Pangu's chunk servers, in whole runs."""

import pytest

from feitian_sim.pangu.chunkserver.read_admission import ReadAdmission
from feitian_sim.scenario import build, load_text

JOBS = """
name: jobs
duration: 60s
cluster: {racks: 3, machines_per_rack: 2}
fuxi: {decision: 50ms, concurrent_decisions: 1, admission: {max_queue: 1, order: lifo}}
load: [{kind: fuxi-jobs, clients: 6, limit: 6, ramp: 0s, jobs: [{kind: wordcount, maps: 2, reduces: 1, time: 1s}]}]
"""
READS = """
name: reads
duration: 20s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1}}
pangu: {admission: {threads: 1, max_queue: 1}}
load: [{kind: online, mix: {read: 1}, processes: 12, warm: 2s, stop: 4s, arrival: {kind: poisson, rate: 100/s}}]
faults:
  - {kind: disk-fail, at: 3s, target: {machine: r1/m0}}
  - {kind: disk-fail, at: 3.5s, target: {machine: r2/m0}}
"""


def shed(result, service: str) -> int:
    totals = result.facts.view_columns("kuafu.service_totals")
    return max(count for name, count in zip(totals["service"], totals["shed"], strict=True) if name == service)


@pytest.mark.slow
def test_jobs_finish_although_the_master_rejects_requests():
    result = build(load_text(JOBS)).run()
    account = result.facts.read_row("fuxi.load_account", 0)
    assert shed(result, "fuxi") > 0
    assert account["finished"] == account["started"] >= 6


@pytest.mark.slow
def test_chunk_servers_shed_reads_and_lose_no_thread_with_a_disk(monkeypatch):
    gates, create = [], ReadAdmission.__init__

    def recorded(self, *args) -> None:
        create(self, *args)
        gates.append(self)

    monkeypatch.setattr(ReadAdmission, "__init__", recorded)
    assert shed(build(load_text(READS)).run(), "pangu") > 0
    assert [gate._threads.busy for gate in gates] == [0] * 4

"""Retry storms at 60 % load in OTS and ACE: without a cure goodput stays low after a spike, and each cure restores it."""

from __future__ import annotations

import numpy as np
import pytest

from feitian_sim.scenario import build, load_text

pytestmark = pytest.mark.slow

#: Two threads at 200 ms serve 10 reads per second.
TABLE = """\
name: table-storm
duration: 4m
cluster: {racks: 4, machines_per_rack: 2}
pangu: {dataset: {bytes: 1GiB}}
fuxi: {}
ots: {workers: 1, cost: {read: 200ms}, tables: [{name: usertable, records: 1000}], CURE}
load:
  - {kind: ycsb, name: base, workload: c, arrival: {kind: poisson, rate: 6/s}}
  - {kind: ycsb, name: spike, workload: c, start: 60s, stop: 80s, arrival: {kind: poisson, rate: 20/s}}
"""
#: Three cores at 200 ms serve 15 pages per second.
PAGES = """\
name: page-storm
duration: 4m
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
ace:
  applications:
    - {name: news, pages: {article: {steps: [{kind: compute, time: 200ms}]}}, flavour: t-small, instances: 3, CURE}
load:
  - kind: web
    application: news
    visit: 1
    arrival: {kind: poisson, rate: 9/s}
    crowds: [{at: 80s, factor: 3, rise: 1s, duration: 10s}]
"""
SHED = "admission: {drop_expired: predicted}"


def run(text: str, table: str) -> dict[str, np.ndarray]:
    platform = build(load_text(text))
    platform.run()
    assert platform.facts is not None
    return platform.facts.columns(table)


def late_goodput_per_s(ended: dict[str, np.ndarray]) -> float:
    """Successes per second in the last minute, which starts 90 s or more after the spike."""
    return float(np.sum((ended["time_s"] >= 180) & (ended["error"] == ""))) / 60


@pytest.mark.parametrize(
    ("cure", "recovers"), [("threads: 2", False), ("client: {retry_budget: 10%}", True), (SHED, True)]
)
def test_a_table_recovers_only_with_a_cure(cure: str, recovers: bool) -> None:
    ended = run(TABLE.replace("CURE", cure), "ots.operation")
    assert late_goodput_per_s(ended) > 0.85 * 6 if recovers else late_goodput_per_s(ended) < 0.5 * 6
    assert np.max(ended["time_s"] - ended["start_s"]) < 30 + 1e-9
    assert ("OTSServerBusy" in ended["error"]) == (cure == SHED)


@pytest.mark.parametrize(
    ("cure", "budget", "recovers"),
    [
        ("threads: 500", "100%", False),
        ("threads: 500", "10%", True),
        ("threads: 2", "100%", False),
        (f"threads: 2, {SHED}", "100%", True),
    ],
)
def test_an_application_recovers_only_with_a_cure(cure: str, budget: str, recovers: bool) -> None:
    """With two threads, six routers send an instance 2.4 s of work, so that its queue outlasts an attempt."""
    routing = f"routing: {{deadline: 8s, attempt_timeout: 2s, attempts: 3, retry_budget: {budget}}}"
    text = PAGES.replace("CURE", f"{cure}, {routing}")
    ended = run(text.replace("ace:\n", "ace:\n  routers: 6\n") if "threads: 2" in cure else text, "ace.page")
    assert late_goodput_per_s(ended) > 0.85 * 9 if recovers else late_goodput_per_s(ended) < 0.5 * 9
    # The user also waits for the way to the router and back.
    assert np.max(ended["time_s"] - ended["start_s"]) < 8.01


def test_shedding_in_the_routers_keeps_goodput_near_capacity_during_the_crowd() -> None:
    """Without it, the oldest queued page is sent just before its deadline, and misses it."""
    goodput_per_s = []
    for mode in ("passed", "predicted"):
        cure = f"threads: 2, routing: {{deadline: 2s, admission: {{drop_expired: {mode}}}}}"
        ended = run(PAGES.replace("CURE", cure).replace("4m", "100s"), "ace.page")
        goodput_per_s.append(np.sum((ended["time_s"] > 84) & (ended["time_s"] < 92) & (ended["error"] == "")) / 8)
    assert goodput_per_s[0] < 0.5 * 15
    assert goodput_per_s[1] > 0.85 * 15

"""Retry storms at 60 % load in OTS and ACE: without a cure goodput stays low after a spike, and each cure restores it."""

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
    return platform.facts.view_columns(table)


def goodput_per_s(ended: dict[str, np.ndarray], from_s: int = 180, to_s: int = 240) -> float:
    """Successes per second in a window, by default the last minute."""
    return float(np.sum((ended["time_s"] >= from_s) & (ended["time_s"] < to_s) & (ended["error"] == ""))) / (
        to_s - from_s
    )


@pytest.mark.release
@pytest.mark.parametrize(
    ("cure", "recovers"), [("threads: 2", False), ("client: {retry_budget: 10%}", True), (SHED, True)]
)
def test_a_table_recovers_only_with_a_cure(cure: str, recovers: bool) -> None:
    ended = run(TABLE.replace("CURE", cure), "ots.operation")
    assert goodput_per_s(ended) > 0.85 * 6 if recovers else goodput_per_s(ended) < 0.5 * 6
    assert np.max(ended["time_s"] - ended["start_s"]) < 30 + 1e-9
    assert ("OTSServerBusy" in ended["error"]) == (cure == SHED)


def pages(keys: str, budget: str = "100%", routers: int = 3) -> dict[str, np.ndarray]:
    routing = f"routing: {{deadline: 8s, attempt_timeout: 2s, attempts: 3, retry_budget: {budget}}}"
    ended = run(PAGES.replace("CURE", f"{keys}, {routing}").replace("ace:", f"ace:\n  routers: {routers}"), "ace.page")
    # The user also waits for the way to the router and back.
    assert np.max(ended["time_s"] - ended["start_s"]) < 8.01
    return ended


@pytest.mark.release
def test_an_application_recovers_only_with_a_retry_budget() -> None:
    assert goodput_per_s(pages("threads: 500")) == 0
    assert goodput_per_s(pages("threads: 500", budget="10%")) > 0.85 * 9


@pytest.mark.release
def test_shedding_in_the_instances_prevents_the_storm() -> None:
    """Six routers send an instance with two threads 2.4 s of work, so that its queue outlasts an attempt."""
    storm = pages("threads: 2", routers=6)
    assert goodput_per_s(storm, 95, 105) < 0.5 * 9
    cured = pages(f"threads: 2, {SHED}", routers=6)
    # Then the storm comes and goes, depending on the timing of single pages.
    assert goodput_per_s(storm, 95, 125) < goodput_per_s(cured, 95, 125)
    assert min(goodput_per_s(cured, 95, 125), goodput_per_s(cured)) > 0.85 * 9


def test_shedding_in_the_routers_keeps_goodput_near_capacity_during_the_crowd() -> None:
    """Without it, the oldest queued page is sent just before its deadline, and misses it."""
    text = PAGES.replace("4m", "100s").replace("CURE", "threads: 2, routing: {deadline: 2s, CURE}")
    assert goodput_per_s(run(text.replace("CURE", "admission: {}"), "ace.page"), 84, 92) < 0.5 * 15
    assert goodput_per_s(run(text.replace("CURE", SHED), "ace.page"), 84, 92) > 0.85 * 15

"""Pages come as the web load states: at its rate from the start, along its curve, or from its clients."""

from collections import defaultdict

import numpy as np
import pytest

from feitian_sim.scenario import build, load
from feitian_sim.scenario.load import load_text
from feitian_sim.services.ace.client import Browser
from tests.support.paths import TESTS

CASES = TESTS / "data" / "models"

SHOP = """
name: shop
duration: 30s
warmup: 20s
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
ace: {applications: [{name: shop, instances: 2, pages: {home: {steps: [{kind: compute, time: 5ms}]}}}]}
load: [{kind: web, application: shop, start: 20s, arrival: {kind: poisson, rate: 50/s}}]
"""


@pytest.mark.slow
def test_the_first_seconds_have_the_stated_rate():
    # If arrivals were the starts of visits, it would be 14 pages a second.
    assert build(load_text(SHOP)).run().metrics["ace.pages_per_s"] == pytest.approx(50, rel=0.2)


@pytest.mark.slow
def test_a_spike_arrives_at_its_stated_rate():
    """80 pages a second meet a capacity of 40 for 10 s, so the last of 400 queued pages waits 10 s."""
    result = build(load(CASES / "web-spike-is-smeared.yaml", ["duration=60s", "load[0].crowds[0].at=30s"])).run()
    start_s = result.tables.read_column("ace.page", "start_s")
    assert ((start_s >= 30) & (start_s < 40)).sum() == pytest.approx(800, rel=0.1)
    assert result.metrics["ace.page_latency_s.max"] == pytest.approx(10, rel=0.15)


@pytest.mark.slow
def test_closed_clients_of_a_waiting_page_get_an_instance_for_each_ten():
    # Ten times the wait, for a tenth of the cost.
    settings = ["ace.applications[0].pages.home.steps[0].time=1s", "duration=150s", "warmup=110s"]
    # 50 clients would be exactly on the border to a sixth instance.
    settings.append("load[0].clients=48")
    metrics = build(load(CASES / "web-has-no-wait-and-no-closed-loop.yaml", settings)).run().metrics
    assert metrics["ace.instances_count.mean"] == pytest.approx(5)
    assert metrics["ace.pages_per_s"] == pytest.approx(48, rel=0.03)


@pytest.mark.slow
@pytest.mark.parametrize("pacing", [["load[0].arrival=null", "load[0].clients=5"], []])
def test_the_pages_of_a_visit_have_one_user_who_thinks_between_them(pacing, monkeypatch):
    times_ns = defaultdict(list)
    get = Browser.get

    def record(browser, page, item, visitor, done):
        times_ns[visitor.user].append(browser._sim.now)
        get(browser, page, item, visitor, done)

    monkeypatch.setattr(Browser, "get", record)
    build(load_text(SHOP, overrides=[*pacing, "load[0].think=100ms", "load[0].users=1000000000"])).run()
    assert np.mean([len(visit) for visit in times_ns.values()]) == pytest.approx(5, rel=0.25)
    assert min(gap_ns for visit in times_ns.values() for gap_ns in np.diff(visit)) > 105e6


def test_a_spike_before_the_start_of_its_load_gets_a_warning():
    loaded = load_text(SHOP, overrides=["load[0].crowds=[{at: 5s, factor: 2, rise: 0s, duration: 5s}]"])
    assert any("before the load's start" in warning.message for warning in loaded.warnings)

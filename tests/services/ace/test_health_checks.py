"""A health check waits for a thread, so an instance with a long queue is taken out of service."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ace.wiring import AceCell

#: An instance serves 8 pages a second. From 30 s to 70 s, each of the three routers keeps 8 pages at each instance, so 16
#: wait there, for 2 s.
CROWD = """
name: crowd
duration: 100s
cluster: {racks: 3, machines_per_rack: 2, machine: {disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
ace: {applications: [{name: shop, threads: 8, pages: {home: {steps: [{kind: sleep, time: 1s}]}}}]}
load:
  - kind: web
    application: shop
    start: 20s
    arrival: {kind: poisson, rate: 4/s}
    crowds: [{at: 30s, factor: 10, rise: 0s, duration: 40s}]
"""


def count_healthy(*settings):
    """Return the healthy instances in the view of one router, at each second from 20 s on."""
    platform = build(load_text(CROWD, overrides=[f"ace.applications[0].{setting}" for setting in settings]))
    router, counts = platform.context.cell(AceCell).routers[0], []
    for second in range(20, 100):
        platform.sim.call_later(second * SECOND, lambda: counts.append(router.pools["shop"].count_healthy()))
    platform.run()
    return counts


@pytest.mark.slow
def test_instances_whose_queues_outlast_the_timeout_leave_the_service_and_return():
    counts = count_healthy("routing.health.timeout=1s")
    # The third check of the crowd fails after 10 to 16 s.
    assert set(counts[:20]) == {2}
    assert min(counts[20:30]) < 2
    assert set(counts[-10:]) == {2}


@pytest.mark.slow
def test_a_timeout_above_the_wait_keeps_them_in_service():
    assert set(count_healthy("routing.health.timeout=3s")) == {2}


@pytest.mark.slow
def test_a_check_that_a_full_queue_rejects_fails():
    assert min(count_healthy("routing.health.timeout=3s", "admission.max_queue=0", "routing.health.fall=1")) < 2

"""Scaling by load, with cool-down, and what theory says of servers that start when they are needed."""

from itertools import accumulate, pairwise

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.loads import set_up
from feitian_sim.services.ace.config import ScaleConfig
from feitian_sim.services.ace.control.autoscaler import Autoscaler, Load, sum_utilization
from feitian_sim.services.ace.loads.config import WebLoad
from feitian_sim.services.ace.messages import TargetReport
from tests.support.services.ace_harness import AceHarness


def test_the_number_follows_the_load_within_its_limits():
    autoscaler = Autoscaler(ScaleConfig(min=2, max=8, requests="10/s", cool_down_out="0s", cool_down_in="0s"))
    wanted = [autoscaler.wanted(0, 4, Load(4, 0, per_s, 0)) for per_s in (40, 43, 45, 61, 500, 5)]
    assert wanted == [4, 4, 5, 7, 8, 2], "a tenth more or less changes nothing"


def test_after_a_change_the_number_stays_for_a_while():
    autoscaler = Autoscaler(ScaleConfig(min=1, max=9, cpu="50%", cool_down_out="1m", cool_down_in="5m"))
    busy, idle = Load(2, 2.0, 0, 0), Load(4, 0.4, 0, 0)
    assert autoscaler.wanted(0, 2, busy) == 4
    assert autoscaler.wanted(59 * SECOND, 2, busy) == 2
    assert autoscaler.wanted(60 * SECOND, 2, busy) == 4
    assert autoscaler.wanted(359 * SECOND, 4, idle) == 4
    assert autoscaler.wanted(360 * SECOND, 4, idle) == 1


@pytest.mark.slow
def test_an_application_grows_with_its_load_and_shrinks_again():
    harness = AceHarness(
        ace={"report": "2s"},
        versions=[{"version": "1.0", "start": "3s"}],
        scale={"min": 2, "max": 6, "requests": "10/s", "cool_down_out": "10s", "cool_down_in": "30s"},
    )
    harness.run(8)
    harness.request_steadily(48, 60)
    harness.run(30)
    assert len(harness.reconciler.record.staying) == 5
    harness.run(100)
    assert len(harness.ecs.instances) == 2
    scaled = harness.facts("ace.scaled")
    assert max(fact["after"] for fact in scaled) == 5
    raised_s = [fact["time_s"] for fact in scaled if fact["after"] > fact["before"]]
    assert all(later - earlier >= 10 for earlier, later in pairwise(raised_s))
    assert min(fact["time_s"] for fact in scaled if fact["after"] < fact["before"]) >= 68 + 30, "the load ends at 68 s"
    assert not [page for page in harness.facts("ace.page") if page["error"]]


def test_each_instance_counts_with_its_latest_utilization():
    def report(address: str, busy_ratio: float, measured_ns: int, is_healthy: bool = True) -> TargetReport:
        return TargetReport(address, is_healthy, 0, 0, 0, busy_ratio, measured_ns)

    # The third router is new, and has measured nothing.
    assert sum_utilization([report("a", 0.25, 2), report("a", 0.75, 1), report("a", 0.0, 0)]) == 0.25
    assert sum_utilization([report("a", 0.25, 2), report("overloaded", 1.0, 1, is_healthy=False)]) == 1.25


SATURATED = """
name: saturated
duration: 85s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
ace:
  applications:
    - name: app
      instances: 1
      pages: {work: {steps: [{kind: compute, time: 5s}]}}
      scale: {min: 1, max: 8, cpu: 50%, cool_down_out: 25s}
load: [{kind: web, application: app, start: 20s, visit: 1, arrival: {kind: poisson, rate: 5/s}}]
"""


@pytest.mark.slow
def test_a_saturated_application_doubles_at_a_target_of_a_half():
    """Kubernetes issue 105579: ceil(instances * 100 % / 50 %)."""
    assert build(load_text(SATURATED)).run().facts.view_columns("ace.scaled")["after"].tolist()[:2] == [2, 4]


@pytest.mark.slow
def test_without_a_cool_down_the_steps_wait_for_the_metrics_of_the_new_instances():
    """A new instance is listed 1 s after it serves, and has a metric 15 s later, which is reported within 10 s."""
    settings = ["ace.applications[0].scale.cool_down_out=0s", "ace.applications[0].threads=10000", "duration=100s"]
    facts = build(load_text(SATURATED, overrides=settings)).run().facts
    scaled, serving = facts.view_columns("ace.scaled"), facts.view_columns("ace.instance_serving")
    assert scaled["after"].tolist()[:2] == [2, 4]
    assert 15 <= scaled["time_s"][1] - serving["time_s"][1] <= 26


@pytest.mark.slow
def test_an_instance_that_does_not_answer_adds_no_utilization():
    harness = AceHarness(scale={"min": 2, "max": 2, "cpu": "50%"})
    harness.run(8)
    harness.request_steadily(20, 60)
    harness.run(30)
    pool = harness.cell.routers[0].pools["app"]
    assert [target.measured_ns > 0 for target in pool.report().targets] == [True, True]
    next(iter(harness.ecs.instances.values())).owner.pause()
    harness.run(17.1)
    assert sorted(target.measured_ns > 0 for target in pool.report().targets) == [False, True]


# --- published ---------------------------------------------------------------------------------------

SECONDS = {"kind": "exponential", "mean": "1s"}
PATIENT = {"queue_timeout": "1h", "attempt_timeout": "1h", "reload": "0s", "health": {"every": "1h"}}


def responses(per_s: float, until_s: float, **application) -> float:
    """The mean response time of a queue: one request at a time in each instance, with exponential service of a second."""
    harness = AceHarness(
        nuwa_servers=1,
        ace={"routers": 1},
        threads=1,
        pages={"page": {"steps": [{"kind": "compute", "time": SECONDS}]}},
        **application,
    )
    config = {"kind": "web", "application": "app", "visit": 1, "arrival": {"kind": "poisson", "rate": f"{per_s}/s"}}
    (load,) = set_up(harness.context, [WebLoad.model_validate({**config, "timeout": "1h", "start": "8s"})])
    load.start()
    harness.run(until_s)
    took = [fact["time_s"] - fact["start_s"] for fact in harness.facts("ace.page") if fact["start_s"] > 40]
    assert not [fact for fact in harness.facts("ace.page") if fact["error"]]
    return sum(took) / len(took)


@pytest.mark.release
def test_a_router_and_ten_instances_are_a_queue_with_ten_servers():
    """M/M/10 with 8 requests/s: 1.2046 s (Erlang C)."""
    assert responses(8, 1500, instances=10, routing=PATIENT) == pytest.approx(1.2046, rel=0.05)


@pytest.mark.release
def test_instances_that_start_for_each_waiting_request_keep_it_as_long_as_published():
    """Gandhi, Harchol-Balter and Adan, "Server farms with setup costs", Performance Evaluation 67(11), 2010: with
    exponential starts of mean 1/a, m requests wait with a probability in proportion to the product of L / (L + l a)."""
    per_s, start_s = 10.0, 5.0
    weights = [1.0, *accumulate([per_s / (per_s + count / start_s) for count in range(1, 500)], lambda a, b: a * b)]
    waiting = sum(count * weight for count, weight in enumerate(weights)) / sum(weights)
    measured = responses(
        per_s,
        200,
        instances=0,
        versions=[{"version": "1.0", "start": {"kind": "exponential", "mean": f"{start_s:g}s"}}],
        scale={
            "min": 0,
            "max": 10_000,
            "in_flight": 1,
            "tolerance": 0,
            "cool_down_out": "0s",
            "cool_down_in": "0s",
            "immediate": True,
        },
        rollout={"soak": "0s", "drain": "0s", "healthy_within": "10h"},
        routing=PATIENT,
    )
    assert measured == pytest.approx(1 + waiting / per_s, rel=0.05)

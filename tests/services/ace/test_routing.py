"""Routers: health checks, balance, affinity, retries with a budget, queues and time limits."""

from __future__ import annotations

from collections import Counter

import pytest
from ace_bench import AceBench

from feitian_sim.services.ace.client import Visitor
from feitian_sim.services.ace.config import HealthConfig
from feitian_sim.services.ace.router.health import Health

#: A router that learns nothing of its instances.
BLIND = {"mark_down_on_error": False, "every": "1h"}
FAST = {"start": "1s", "version": "1.0"}


def bench(**application) -> AceBench:
    made = AceBench(**{"versions": [FAST], **application})
    made.run(5)
    return made


def served_by(bench: AceBench) -> Counter[str]:
    """Requests that each instance has answered, as routers count them."""
    found: Counter[str] = Counter()
    for router in bench.cell.routers:
        for target in router.pools["app"].report().targets:
            found[target.address] += target.requests
    return found


def test_health_rises_and_falls_after_checks_in_a_row():
    health = Health(HealthConfig(rise=2, fall=3))
    assert not health.is_healthy
    assert health.checked(True), "of a new instance one check is enough"
    assert [health.checked(ok) for ok in (False, False, True, False, False)] == [False] * 5
    assert health.checked(False)
    assert [health.checked(True), health.checked(True)] == [False, True]


def test_an_instance_that_rejects_gets_nothing_until_it_has_passed_its_checks():
    health = Health(HealthConfig(rise=2))
    health.checked(True)
    assert health.rejected()
    assert [health.checked(True), health.checked(True)] == [False, True]
    assert not Health(HealthConfig(mark_down_on_error=False)).rejected()


@pytest.mark.parametrize("balance", ["least-outstanding", "round-robin"])
def test_requests_are_balanced(balance):
    one = bench(instances=4, routing={"balance": balance}, ace={"report": "1h"})
    one.request_steadily(100, 4)
    one.run(5)
    assert not [page for page in one.facts("ace.page") if page["error"]]
    counts = served_by(one).values()
    assert len(counts) == 4
    assert max(counts) - min(counts) <= 6, "each of three routers has its own turns"


def test_a_visitor_with_affinity_stays_with_an_instance_until_it_is_gone():
    one = bench(instances=3, routing={"affinity": True})
    browser, visitor, seen = one.browser(), Visitor(1), []
    for _ in range(12):
        error, cookie = one.get(browser, visitor=visitor)
        assert not error
        visitor = Visitor(1, cookie)
        seen.append(cookie)
    assert len(set(seen)) == 1
    died = next(instance for instance in one.ecs.instances.values() if instance.machine.name in seen[0])
    died.owner.kill()
    error, cookie = one.get(browser, visitor=visitor)
    assert not error
    assert cookie != seen[0]


def test_a_page_is_requested_again_when_its_instance_dies_but_not_one_that_writes():
    one = bench(instances=2, pages={
        "read": {"steps": [{"kind": "compute", "time": "2s"}]},
        "write": {"steps": [{"kind": "compute", "time": "2s"}], "side_effects": True},
    })  # fmt: skip
    browser = one.browser()
    ended: dict[str, str] = {}
    for page in ("read", "write") * 4:
        browser.get(page, 0, Visitor(0), lambda error, _, page=page: ended.setdefault(page + error, error))
    one.run(1)
    next(iter(one.ecs.instances.values())).owner.kill()
    one.run(10)
    assert sorted(ended) == ["read", "write", "write502"]


def test_retries_have_a_budget():
    """Two of three instances refuse each request. Only so many are sent again as a fifth of all, and ten."""
    one = bench(instances=3, routing={"retry_budget": "20%", "health": BLIND}, ace={"routers": 1})
    for instance in list(one.ecs.instances.values())[:2]:
        instance.owner.kill()
    one.request_steadily(50, 10)
    one.run(12)
    pages = one.facts("ace.page")
    retries = sum(page["tries"] - 1 for page in pages)
    assert 100 <= retries <= 0.2 * 500 + 10
    assert Counter(page["error"] for page in pages)["502"] > 100


def test_requests_wait_for_a_free_thread_and_no_longer_than_they_may():
    slow = {"home": {"steps": [{"kind": "compute", "time": "1s"}]}}
    one = bench(
        instances=1,
        threads=1,
        pages=slow,
        routing={"admission": {"max_queue": 4}, "queue_timeout": "2500ms"},
        ace={"routers": 1},
    )
    browser = one.browser()
    for _ in range(7):
        browser.get("home", 0, Visitor(0), lambda error, cookie: None)
    one.run(10)
    ended = [(page["error"], round(page["time_s"] - page["start_s"], 1)) for page in one.facts("ace.page")]
    # One is served at once, four wait, and there is no room for two. After 2.5 s two still wait.
    assert ended == [("503", 0.0)] * 2 + [("", 1.0), ("", 2.0), ("503", 2.5), ("503", 2.5), ("", 3.0)]


def test_an_instance_that_does_not_answer_in_time_is_a_gateway_timeout():
    slow = {"home": {"steps": [{"kind": "compute", "time": "1m"}]}}
    one = bench(pages=slow, routing={"attempt_timeout": "2s", "attempts": 2})
    assert one.get(one.browser())[0] == "504"
    assert one.facts("ace.page")[0]["tries"] == 2


def test_a_page_or_an_application_that_is_not_there():
    one = bench()
    assert one.get(one.browser(), "nowhere")[0] == "404"


def test_an_instance_that_boots_elsewhere_is_found_again():
    one = bench(instances=1)
    one.ecs.reboot("i-app-1")
    one.run(5)
    assert one.get(one.browser())[0] == ""
    assert len(one.facts("ace.instance_serving")) == 1
